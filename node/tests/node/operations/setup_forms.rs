//! The forms of the operator's setup, on a cluster with replicated settings.

use std::path::Path;

use marquee_cluster::payments::payment_mode::PaymentMode;
use marquee_config::{GatewayKind, SettingsSource};
use marquee_http::App;
use marquee_ledger::AccountId;
use marquee_mail::MailCatcher;
use marquee_services::catalog::CatalogWriter;
use marquee_state::accounts::{Role, Roles, SessionId};
use marquee_state::catalog::command::Action;
use marquee_state::sandbox::PAYMENT_MODE_RECORD;
use serde_json::json;
use tokio::net::TcpSocket;

use super::administration::PASSWORD;
use super::cluster_settings::{ADOPTION, PATH, restart_with_file, wait_for_response};
use crate::accounts::two_factor::enroll;
use crate::back_office::invalid_fields;
use crate::fixtures::sales_fixture::venue_facts;
use crate::fixtures::test_cluster::TestCluster;
use crate::web::pages::{Browser, body_text, field_value};

const CHECKLIST: &str = "/cluster/setup";
const COMPANY: &str = "/cluster/setup/company";
const EMAIL: &str = "/cluster/setup/email";
const PAYMENTS: &str = "/cluster/setup/payments";
const ARCHIVE: &str = "/cluster/setup/archive";
const SMTP_PASSWORD: &str = "only-for-the-smtp-server";

async fn open_cluster() -> TestCluster {
    let mut cluster = TestCluster::open(1, 1).await;
    // The short delay also shortens the interval at which second factors are checked.
    restart_with_file(&mut cluster, 1, "mail.alert_after = '4s'").await;
    assert_eq!(cluster.send(1, "POST", ADOPTION, &json!({})).await.json()["version"], 1);
    cluster
}

/// Reserves a port that refuses connections.
fn closed_port() -> TcpSocket {
    let socket = TcpSocket::new_v4().unwrap();
    socket.bind(([127, 0, 0, 1], 0).into()).unwrap();
    socket
}

async fn fill_in_company(operator: &mut Browser<'_>) {
    let page = operator.get(COMPANY).await;
    assert!(body_text(&page).contains("[SELLER NAME AND LEGAL FORM]"), "the form starts from the templates");
    assert!(!body_text(&page).contains("cluster.seller"));
    let original = field_value(&page, "original");
    let fields = |name: &'static str| {
        [
            ("original", original.as_str()),
            ("name", name),
            ("address", "21 Bankside\r\nLondon"),
            ("email", "help@example.org"),
            ("terms", "You buy from [SELLER NAME], [POSTAL ADDRESS]."),
            ("privacy", "Write to [E-MAIL ADDRESS]."),
            ("imprint", "Imprint"),
        ]
    };
    assert_eq!(operator.submit(&page, COMPANY, &fields("Globe Ltd")).await.status, 303);
    assert_eq!(operator.submit_once(&page, COMPANY, &fields("Rose Ltd")).await.status, 412);
    assert!(
        body_text(&operator.get("/terms").await).contains("You buy from Globe Ltd, 21 Bankside, London.")
    );
    assert!(body_text(&operator.get(COMPANY).await).contains("launch-check-passed"));

    let page = operator.get(COMPANY).await;
    let terms = "You buy from [SELLER NAME], [POSTAL ADDRESS].";
    assert!(body_text(&page).contains(terms), "the stored page keeps these placeholders");
    let changed = [
        ("name", "Rose Ltd"),
        ("address", "56 Park Street \r\nLondon"),
        ("email", "help@example.org"),
        ("terms", terms),
        ("imprint", "Call [PHONE NUMBER]."),
    ];
    assert_eq!(operator.submit(&page, COMPANY, &changed).await.status, 303);
    let page = operator.get("/terms").await;
    assert!(body_text(&page).contains("You buy from Rose Ltd, 56 Park Street, London."));
    assert!(body_text(&operator.get(COMPANY).await).contains(">[PHONE NUMBER]<"));
}

async fn enter_unusable_smtp_servers(operator: &mut Browser<'_>, cluster: &TestCluster) {
    let socket = closed_port();
    let host = socket.local_addr().unwrap().to_string();
    let url = format!("smtp://{host}");
    let sender = "Kino Süß, München <tickets@example.org>";
    let page = operator.get(EMAIL).await;
    assert!(!body_text(&page).contains("cluster.mail"));
    for (from, url, field) in [
        (sender, host.as_str(), "url"),
        (sender, "smtps://127.0.0.1:port", "url"),
        ("Kino", url.as_str(), "from"),
        ("Kino tickets@example.org", url.as_str(), "from"),
    ] {
        let fields = [("from", from), ("url", url), ("signed_by_server", "true")];
        assert_eq!(invalid_fields(&operator.submit(&page, EMAIL, &fields).await), [field], "{from} {url}");
    }
    let fields = [("from", sender), ("url", url.as_str()), ("signed_by_server", "true")];
    assert_eq!(operator.submit(&page, EMAIL, &fields).await.status, 303);
    assert_eq!(cluster.app(1).settings().cluster.mail.from, "\"Kino Süß, München\" <tickets@example.org>");
    let checklist = operator.get(CHECKLIST).await;
    assert!(body_text(&checklist).contains("data-step=\"launch-mail\" data-done=\"false\""));
    assert!(!body_text(&checklist).contains("cluster.mail"));
}

async fn enter_unreachable_bucket(operator: &mut Browser<'_>) {
    let socket = closed_port();
    let endpoint = format!("http://{}", socket.local_addr().unwrap());
    let fields = [
        ("location", "s3://backups/marquee"),
        ("endpoint", endpoint.as_str()),
        ("access_key_id", "marquee"),
        ("secret_access_key", "only-for-the-bucket"),
    ];
    let page = operator.get(ARCHIVE).await;
    let rejected = operator.submit(&page, ARCHIVE, &fields).await;
    assert_eq!(invalid_fields(&rejected), ["endpoint", "secret_access_key"]);
    assert!(body_text(&rejected).contains("The S3 server cannot be reached."));
}

async fn set_up_email(operator: &mut Browser<'_>, cluster: &TestCluster) {
    let catcher = MailCatcher::start().await.unwrap();
    let url = catcher.smtp_url();
    let page = operator.get(EMAIL).await;
    let server =
        [("from", "Globe <tickets@example.org>"), ("url", url.as_str()), ("signed_by_server", "true")];
    let with_password = [&server[..], &[("user", "globe"), ("password", SMTP_PASSWORD)]].concat();
    assert_eq!(operator.submit(&page, EMAIL, &with_password).await.status, 303);
    let page = operator.get(EMAIL).await;
    assert!(body_text(&page).contains("_dmarc.example.org") && !body_text(&page).contains(SMTP_PASSWORD));
    let other_user = [&server[..], &[("user", "rose")]].concat();
    assert_eq!(invalid_fields(&operator.submit(&page, EMAIL, &other_user).await), ["password"]);

    assert_eq!(operator.submit(&page, EMAIL, &server[..2]).await.status, 303);
    assert!(cluster.app(1).settings().cluster.mail.dkim.is_some());
    let original = field_value(&page, "original");
    let stale = [&with_password[..], &[("original", original.as_str())]].concat();
    let rejected = operator.submit_once(&page, EMAIL, &stale).await;
    assert_eq!(rejected.status, 412, "the account has changed since the form was opened");
    assert!(!body_text(&rejected).contains(SMTP_PASSWORD));
    assert_eq!(invalid_fields(&rejected), ["password"]);
    let page = operator.get(EMAIL).await;
    let html = body_text(&page);
    assert!(
        html.contains("marquee._domainkey.example.org") && html.contains("accepted the connection"),
        "{html}"
    );
    assert!(!html.contains("PRIVATE KEY") && !html.contains("cluster.mail"));
    let checklist = operator.get(CHECKLIST).await;
    assert!(body_text(&checklist).contains("data-step=\"launch-mail\" data-done=\"true\""));
    let sent = operator.submit(&page, "/cluster/setup/email/test", &[("to", "ann@example.org")]).await;
    assert!(body_text(&sent).contains("test e-mail sent"), "{}", body_text(&sent));
    assert!(catcher.messages().iter().any(|message| message.to == ["ann@example.org"]));
}

/// Downloads the recovery file and moves the archive, with a token that predates the second factor.
async fn outdate_recovery_file(
    operator: &mut Browser<'_>,
    cluster: &TestCluster,
    folder: &Path,
    codes: &[String],
) {
    const DOWNLOAD: &str = "/operator/recovery-file";
    let app = cluster.app(1).clone();
    let config = app.settings().storage.data_dir.join("node.toml");
    app.replica.context().set_settings_source(SettingsSource::load(&config).unwrap());
    let now_ms = app.now_ms();
    let account = app.tokens.check(cluster.operator_token(), now_ms).unwrap().account;
    let roles = Roles::default().with(Role::Operator);
    let (token, _claims) = app.tokens.issue(account, SessionId::random(now_ms), roles, now_ms);
    operator.cookies.insert("marquee_access".to_owned(), token);

    let page = operator.get(DOWNLOAD).await;
    assert!(body_text(&page).contains("download-recovery-file"), "{page:?}");
    let fields = [("current_password", PASSWORD), ("code", codes[0].as_str())];
    assert_eq!(operator.submit_once(&page, DOWNLOAD, &fields).await.status, 200);
    let page = operator.get(ARCHIVE).await;
    assert!(body_text(&page).contains(r#"name="code""#), "{page:?}");
    assert!(!body_text(&page).contains("recovery-file-needed"), "{page:?}");

    let moved = folder.join("moved").display().to_string();
    let fields = [("location", moved.as_str()), ("code", codes[1].as_str())];
    assert_eq!(operator.submit_once(&page, ARCHIVE, &fields).await.status, 303);
    assert!(body_text(&operator.get(ARCHIVE).await).contains("recovery-file-needed"));
    wait_for_response(cluster, "/v1/cluster", |status| {
        status["findings"].to_string().contains("recovery-file-outdated")
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn forms_change_the_settings_and_going_live_needs_a_second_factor() {
    let cluster = open_cluster().await;
    let app = cluster.app(1).clone();
    app.health.set_setup_checker(marquee_node::cli::run_setup_check);
    let address = cluster.address(1);
    let mut operator = Browser::on_host(&address, "localhost");
    operator.cookies.insert("marquee_access".to_owned(), cluster.operator_token().to_owned());
    Box::pin(fill_in_company(&mut operator)).await;
    Box::pin(enter_unusable_smtp_servers(&mut operator, &cluster)).await;
    Box::pin(set_up_email(&mut operator, &cluster)).await;
    Box::pin(enter_unreachable_bucket(&mut operator)).await;

    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("file"), "").unwrap();
    let [unusable, usable] =
        ["file/archive", "archive"].map(|name| folder.path().join(name).display().to_string());
    let page = operator.get(ARCHIVE).await;
    let rejected = operator.submit(&page, ARCHIVE, &[("location", unusable.as_str())]).await;
    assert_eq!(invalid_fields(&rejected), ["location"]);
    assert_eq!(app.settings().cluster.archive.location, None);
    assert_eq!(operator.submit(&page, ARCHIVE, &[("location", usable.as_str())]).await.status, 303);
    assert!(app.settings().cluster.archive.key().is_some());

    // Opening the payments form would check the sandbox gateway, which this test does not run.
    let rejected = operator.submit(&page, PAYMENTS, &[("gateway", "none")]).await;
    assert_eq!(invalid_fields(&rejected), ["gateway"]);
    let bearer = format!("Bearer {}", cluster.operator_token());
    let (code, recovery_codes) = enroll(address, &bearer, PASSWORD, app.now_ms()).await;
    let warned = operator.submit(&page, PAYMENTS, &[("gateway", "none")]).await;
    assert!(body_text(&warned).contains("ends test mode for good"), "{}", body_text(&warned));
    let digest = field_value(&warned, "confirmed_warnings");
    let fields = [("gateway", "none"), ("confirmed_warnings", digest.as_str()), ("code", code.as_str())];
    assert!(body_text(&operator.submit(&page, PAYMENTS, &fields[..2]).await).contains("code-required"));
    assert_eq!(app.settings().cluster.payments.gateway, GatewayKind::Sandbox);
    assert_eq!(operator.submit(&page, PAYMENTS, &fields).await.status, 303);
    assert!(app.settings().cluster.payments.is_off());
    Box::pin(outdate_recovery_file(&mut operator, &cluster, folder.path(), &recovery_codes)).await;
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn payments_form_refers_to_the_command_once_there_may_be_test_sales() {
    let cluster = open_cluster().await;
    let replica = &cluster.app(1).replica;
    let record = replica.context().named_record(PAYMENT_MODE_RECORD).await.unwrap();
    PaymentMode::Sandbox.store(replica, record.version).await.unwrap();
    let venue = Action::CreateVenue { number: None, key: None, facts: venue_facts("Globe") };
    CatalogWriter::new(replica.clone(), AccountId(1), true).create(None, venue).await.unwrap();
    let has_venue = |app: &App| app.replica.catalog_cache().read().venues_all().next().is_some();
    cluster.wait_until("the venue", 1, has_venue).await;
    let address = cluster.address(1);
    let mut operator = Browser::on_host(&address, "localhost");
    operator.cookies.insert("marquee_access".to_owned(), cluster.operator_token().to_owned());
    let page = operator.get(PAYMENTS).await;
    assert!(body_text(&page).contains("ends test mode at once"));
    let rejected = operator.submit(&page, PAYMENTS, &[("gateway", "none")]).await;
    assert_eq!(invalid_fields(&rejected), ["gateway"]);
    let html = body_text(&rejected);
    assert!(html.contains("marquee go-live") && !html.contains("configuration file"), "{html}");
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn live_installation_reports_operators_without_a_second_factor() {
    let cluster = open_cluster().await;
    let change = json!({"set": {"cluster.payments.gateway": "none"}});
    assert_eq!(cluster.send(1, "PUT", PATH, &change).await.status, 200);
    // Unlike a finding, a notice does not stall a procedure that waits for a healthy cluster.
    wait_for_response(&cluster, "/v1/cluster", |status| {
        status["notices"].to_string().contains("second-factor-missing")
    })
    .await;
    cluster.stop_all().await;
}
