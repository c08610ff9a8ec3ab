use std::collections::BTreeMap;

use super::archive::ArchiveInput;
use super::company::CompanyInput;
use super::email::EmailInput;
use super::payments::PaymentsInput;
use super::*;

const STORED: &str = r#"
[cluster.mail]
from = "tickets@example.com"
servers = [
    { url = "smtps://one.example.com", user = "ann", password = { text = "first" }, per_second = 5 },
    { url = "smtps://bob:second@two.example.com" },
]
[cluster.payments]
gateway = "stripe"
api_key = { text = "sk_test_1" }
webhook_secret = { text = "whsec_1" }
[cluster.archive]
location = "s3://bucket/marquee"
key_file = "/etc/marquee/archive.key"
access_key_id = "AKIA"
secret_access_key = { text = "s3-secret" }
session_token = { text = "token" }
"#;

fn stored() -> SharedSettings {
    SharedSettings::parse_file(STORED, "node.toml").unwrap()
}

fn resolve(values: &SharedSettings) -> Settings {
    values.resolve(&Settings::default(), Path::new("")).unwrap()
}

fn applied(change: &SettingsChange) -> SharedSettings {
    stored().merged(&change.values().unwrap(), &change.unset)
}

/// Checks that a change which keeps a secret does not undo a concurrent change of the secret's recipient.
#[track_caller]
fn assert_keeps_newer_url(change: &SettingsChange, key: &str) {
    let mut newer = stored();
    newer.assign(key, "https://newer.example.com").unwrap();
    assert_eq!(newer.merged(&change.values().unwrap(), &change.unset), newer);
}

#[track_caller]
fn assert_needs_secret(result: Result<SettingsChange, Problem>, pointer: &str) {
    let problem = result.err().expect("the stored secret must not be kept");
    assert_eq!(
        [problem.errors()[0].pointer.as_str(), problem.errors()[0].detail.as_str()],
        [pointer, SECRET_AGAIN]
    );
}

#[tokio::test]
async fn smtp_password_is_kept_only_for_the_same_server_and_user() {
    let mail = resolve(&stored()).cluster.mail;
    let input = |url: &str, user: &str| EmailInput {
        from: "shop@example.com".to_owned(),
        url: url.to_owned(),
        user: user.to_owned(),
        password: String::new(),
        is_signed_by_server: true,
    };
    let change = email::change(&mail, input("smtps://one.example.com", "ann")).await.unwrap();
    assert_eq!(resolve(&applied(&change)).cluster.mail.servers, mail.servers);
    for (url, user) in [("smtps://other.example.com", "ann"), ("smtps://one.example.com", "eve")] {
        assert_needs_secret(email::change(&mail, input(url, user)).await, "/password");
    }
    assert_eq!(email::public_url(&mail.servers[1]), "smtps://two.example.com");
}

#[test]
fn stripe_secrets_are_kept_only_for_the_same_url_and_mode() {
    let current = resolve(&stored()).cluster.payments;
    let stripe = || PaymentsInput { gateway: "stripe".to_owned(), ..PaymentsInput::default() };
    assert_eq!(applied(&payments::change(&current, &stripe()).unwrap()), stored());
    assert_keeps_newer_url(&payments::change(&current, &stripe()).unwrap(), "cluster.payments.url");
    let moved = PaymentsInput { url: "https://other.example.com".to_owned(), ..stripe() };
    assert_needs_secret(payments::change(&current, &moved), "/api_key");
    for (input, keeps_webhook_secret) in [
        (PaymentsInput { api_key: "sk_test_2".to_owned(), ..stripe() }, true),
        (PaymentsInput { api_key: "sk_live_2".to_owned(), ..stripe() }, false),
        (PaymentsInput { api_key: "sk_test_2".to_owned(), ..moved }, false),
        (PaymentsInput { gateway: "sandbox".to_owned(), ..stripe() }, false),
    ] {
        let values = applied(&payments::change(&current, &input).unwrap());
        assert_eq!(values.keys().any(|key| key == "cluster.payments.webhook_secret"), keeps_webhook_secret);
        assert!(
            !values.canonical_value("cluster.payments.api_key").unwrap_or_default().contains("sk_test_1")
        );
    }
}

#[test]
fn bucket_secrets_are_kept_only_for_the_same_bucket_and_account() {
    let current = resolve(&stored()).cluster.archive;
    let same = || ArchiveInput {
        location: "s3://bucket/marquee".to_owned(),
        region: "us-east-1".to_owned(),
        access_key_id: "AKIA".to_owned(),
        ..ArchiveInput::default()
    };
    let moved = || ArchiveInput { endpoint: "https://other.example.com".to_owned(), ..same() };
    assert_eq!(resolve(&applied(&archive::change(&current, &same()).unwrap())).cluster.archive, current);
    assert_keeps_newer_url(&archive::change(&current, &same()).unwrap(), "cluster.archive.endpoint");
    for input in [
        moved(),
        ArchiveInput { location: "s3://other".to_owned(), ..same() },
        ArchiveInput { region: "eu-west-1".to_owned(), ..same() },
        ArchiveInput { access_key_id: "OTHER".to_owned(), ..same() },
    ] {
        assert_needs_secret(archive::change(&current, &input), "/secret_access_key");
    }
    let input = ArchiveInput { secret_access_key: "new".to_owned(), ..moved() };
    let changed = resolve(&applied(&archive::change(&current, &input).unwrap())).cluster.archive;
    assert_eq!(changed.session_token, None);
    assert_eq!(changed.key_file, current.key_file);
}

#[test]
fn translated_legal_pages_outlast_the_company_form() {
    let page = |name: &str, text: &str| (name.to_owned(), text.to_owned());
    let pages = BTreeMap::from([page("terms.de.md", "AGB"), page("imprint.md", "Old")]);
    let input = CompanyInput {
        name: "Globe".to_owned(),
        address: "Bankside".to_owned(),
        email: "help@example.com".to_owned(),
        pages: vec![page("terms.md", "Terms"), page("imprint.md", "")],
    };
    let values = applied(&company::change(pages, input).unwrap());
    let mut texts: Vec<&str> = values.files().into_iter().map(|(_path, text)| text).collect();
    texts.sort_unstable();
    assert_eq!(texts, ["AGB", "Terms"]);
}
