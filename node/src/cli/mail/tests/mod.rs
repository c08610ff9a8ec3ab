use std::collections::BTreeMap;

use hickory_resolver::proto::rr::rdata::{MX, TXT};
use hickory_resolver::proto::rr::{Name, RData};
use marquee_config::MailServer;
use marquee_mail::MailCatcher;

use super::*;

#[path = "../../../../tests/node/fixtures/mock_dns.rs"]
mod mock_dns;

/// Starts a mock DNS server on loopback with these records.
async fn start_mock_dns(names: BTreeMap<String, Vec<RData>>) -> SocketAddr {
    mock_dns::start(move |name| Some(names.get(name).cloned().unwrap_or_default())).await
}

/// Builds a TXT record split into chunks, as long records are.
fn txt_record(text: &str) -> RData {
    RData::TXT(TXT::try_new(text.as_bytes().chunks(200)).unwrap())
}

fn check_outcomes(findings: &[CheckResult]) -> Vec<(&str, bool)> {
    findings.iter().map(|finding| (&*finding.what, finding.right)).collect()
}

#[tokio::test]
async fn check_compares_dns_records_with_the_configuration() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("dkim.pem");
    write_key(&file, KeyKind::Ed25519, None).unwrap();
    assert!(write_key(&file, KeyKind::Ed25519, None).is_err(), "an existing key must not be overwritten");
    let catcher = MailCatcher::start().await.unwrap();
    let mail = Mail {
        from: "Marquee <tickets@shop.example.com>".to_owned(),
        servers: vec![MailServer { url: catcher.smtp_url(), ..MailServer::default() }],
        dkim: Some(Dkim { selector: "s1".to_owned(), key: SecretSource::File(file) }),
        returns: Some("bounces@back.example.com".to_owned()),
        ..Mail::default()
    };
    let record = load_dkim_signer(&mail, mail.dkim.as_ref().unwrap()).unwrap().record();
    let mx = RData::MX(MX::new(10, Name::from_ascii("mx.example.com.").unwrap()));
    let mut names = BTreeMap::from([
        (
            "back.example.com.".to_owned(),
            vec![txt_record("v=spf1 include:smtp.example.net -all"), txt_record("other"), mx],
        ),
        ("s1._domainkey.shop.example.com.".to_owned(), vec![txt_record(&record)]),
        ("_dmarc.example.com.".to_owned(), vec![txt_record("v=DMARC1; p=reject")]),
    ]);
    let dns = start_mock_dns(names.clone()).await;
    let findings = check(&mail, None, Some("ann@example.org".to_owned()), Some(dns)).await.unwrap();
    assert!(findings.iter().all(|finding| finding.right), "{}", format_results(&findings));
    assert_eq!(findings.len(), 6);
    assert_eq!(catcher.messages()[0].to, ["ann@example.org"]);

    names.insert("back.example.com.".to_owned(), vec![txt_record("v=spf1 +all")]);
    names
        .insert("s1._domainkey.shop.example.com.".to_owned(), vec![txt_record("v=DKIM1; k=ed25519; p=AAAA")]);
    names.remove("_dmarc.example.com.");
    let dns = start_mock_dns(names).await;
    let mut mail = mail;
    mail.servers[0].url = "smtp://127.0.0.1:1".to_owned();
    let findings = check(&mail, None, None, Some(dns)).await.unwrap();
    let wrong = [
        ("SPF", false),
        ("DKIM", false),
        ("DMARC", false),
        ("returns", false),
        ("smtp://127.0.0.1:1", false),
    ];
    assert_eq!(check_outcomes(&findings), wrong, "{}", format_results(&findings));
    assert!(
        findings[1].words.contains(&record),
        "the finding should include the expected record: {}",
        findings[1].words
    );
    assert_eq!(catcher.messages().len(), 1, "no e-mail is sent without a recipient");
}

/// Returns a checker whose DNS server has one record.
async fn checker_with(name: &str, record: RData) -> dns_checks::RecordChecker {
    let dns = start_mock_dns(BTreeMap::from([(format!("{name}."), vec![record])])).await;
    dns_checks::RecordChecker::new(Some(dns)).unwrap()
}

#[tokio::test]
async fn records_that_exist_but_cannot_work_are_reported() {
    for (record, is_valid) in [
        ("v=spf1 -all", false),
        ("v=spf1 -all mx", false),
        ("v=spf1 include:YOUR-MAIL-SERVERS -all", false),
        ("v=spf1 mx ipv4:192.0.2.1 -all", false),
        ("v=spf1 mx +ALL", false),
        ("v=spf1 a/24 ip6:2001:db8::/32 ~all exp=why.example.com", true),
        ("v=spf1 redirect=spf.example.net", true),
    ] {
        let result = checker_with("example.com", txt_record(record)).await.check_spf("example.com").await;
        assert_eq!(result.right, is_valid, "{record}: {result:?}");
    }
    for record in ["v=DMARC1; sp=reject", "v=DMARC1; p=refuse"] {
        let result =
            checker_with("_dmarc.example.com", txt_record(record)).await.check_dmarc("example.com").await;
        assert!(!result.right && result.words.contains("no valid policy"), "{result:?}");
    }
    let null_mx = RData::MX(MX::new(0, Name::root()));
    let result = checker_with("example.com", null_mx).await.check_mx("example.com").await;
    assert!(!result.right && result.words.contains("null MX"), "{result:?}");

    let signer = Signer::new("example.com", "s1", &new_key(KeyKind::Ed25519).unwrap()).unwrap();
    let untyped = txt_record(&signer.record().replace("k=ed25519; ", ""));
    let result = checker_with("s1._domainkey.example.com", untyped).await.check_dkim(Some(&signer)).await;
    assert!(!result.right && result.words.contains("key type"), "{result:?}");
}

#[test]
fn missing_dkim_setting_is_reported_with_an_example() {
    let refused = ensure_dkim_key(&Mail::default(), false, None).unwrap_err();
    assert!(refused.status == 2 && refused.words.contains("dkim = {"), "{}", refused.words);
}
