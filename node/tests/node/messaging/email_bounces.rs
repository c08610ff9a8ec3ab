//! E-mail bounces and spam complaints.

use std::time::Duration;

use data_encoding::BASE64;
use http_body_util::Full;
use marquee_config::{Mail, MailServer, Secret, SecretSource, Settings};
use marquee_mail::MailCatcher;
use marquee_state::accounts::{Role, SessionId};
use marquee_state::messages::{MailboxId, Topic};

use crate::fixtures::sales_fixture::{HoldTerms, ORGANIZER, SalesFixture};
use crate::fixtures::test_node::{TestResponse, build_request};
use crate::messaging::transactional_email::wait_for_email;
use crate::web::pages::{Browser, body_text};

/// Starts a node with a dedicated bounce address.
async fn start_with_bounces() -> (SalesFixture, MailCatcher) {
    let catcher = MailCatcher::start().await.unwrap();
    let mut settings = Settings::default();
    settings.cluster.mail = Mail {
        from: "Marquee <tickets@example.com>".to_owned(),
        servers: vec![MailServer { url: catcher.smtp_url(), ..MailServer::default() }],
        returns: Some("bounces@example.com".to_owned()),
        webhook_secret: Some(SecretSource::Text(Secret::new("back again".to_owned()))),
        ..Mail::default()
    };
    (SalesFixture::open_with(HoldTerms { hold_ms: 600_000, ticket_limit: 0 }, settings).await, catcher)
}

/// Builds the multipart report that a mail server sends back to the sender.
fn multipart_report(to: &str, kind: &str, fields: &str) -> String {
    format!(
        "From: MAILER-DAEMON@mx.example.com\r\nTo: {to}\r\nMIME-Version: 1.0\r\nContent-Type: multipart/report; \
         boundary=x\r\n\r\n--x\r\nContent-Type: text/plain\r\n\r\nSorry.\r\n--x\r\nContent-Type: message/{kind}\r\n\r\n\
         {fields}\r\n--x--\r\n"
    )
}

fn bounce_message(to: &str) -> String {
    let fields = "Reporting-MTA: dns; mx.example.com\r\n\r\nFinal-Recipient: rfc822; ada@example.com\r\nAction: failed\r\n\
                  Status: 5.1.1\r\nDiagnostic-Code: smtp; 550 5.1.1 no such user\r\n";
    multipart_report(to, "delivery-status", fields)
}

async fn post_mail_webhook(show: &SalesFixture, password: &str, message: &str) -> TestResponse {
    let basic = format!("Basic {}", BASE64.encode(format!("mail:{password}").as_bytes()));
    post_raw_email(show, build_request("POST", "/v1/webhooks/mail").header("authorization", basic), message)
        .await
}

async fn post_raw_email(
    show: &SalesFixture,
    request: axum::http::request::Builder,
    message: &str,
) -> TestResponse {
    let request = request.header("content-type", "message/rfc822");
    show.house.send(request.body(Full::from(message.to_owned())).unwrap()).await
}

/// Polls the organizer's order page until an e-mail has the given status.
async fn wait_for_email_status(browser: &mut Browser<'_>, path: &str, status: &str) -> String {
    let looks = async {
        loop {
            let page = body_text(&browser.get(path).await).to_owned();
            if page.contains(&format!("data-testid=\"letter\" data-status=\"{status}\"")) {
                return page;
            }
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    tokio::time::timeout(Duration::from_secs(30), looks).await.unwrap()
}

#[tokio::test]
async fn bounce_is_shown_to_the_organizer() {
    let (show, catcher) = start_with_bounces().await;
    let booked = show.book(&show.hold(&[0]).await, "card_ok").await.json();
    wait_for_email(&catcher, "ada@example.com", "Your tickets: Harbour Lights").await;
    let back = catcher.messages()[0].returns_to.clone();
    assert!(back.starts_with("bounces+") && back.ends_with("@example.com"), "{back}");
    let mut organizer = Browser::new(&show.house);
    let now_ms = show.house.app.now_ms();
    let roles = std::iter::once(Role::Organizer).collect();
    let (token, _claims) = show.house.app.tokens.issue(ORGANIZER, SessionId::random(now_ms), roles, now_ms);
    organizer.cookies.insert("marquee_access".to_owned(), token);
    let path = format!("/organizer/orders/{}", booked["id"].as_str().unwrap());
    wait_for_email_status(&mut organizer, &path, "sent").await;

    post_mail_webhook(&show, "back then", &bounce_message(&back))
        .await
        .assert_problem(400, "webhook-not-believed");
    let unsigned =
        post_raw_email(&show, build_request("POST", "/v1/webhooks/mail"), &bounce_message(&back)).await;
    unsigned.assert_problem(400, "webhook-not-believed");
    let other = format!("bounces+{}@example.com", "a".repeat(40));
    let delay = bounce_message(&back).replace("failed", "delayed");
    let away = format!("To: {back}\r\nAuto-Submitted: auto-replied\r\nSubject: Away\r\n\r\nBack on Monday.");
    for harmless in [&bounce_message(&other), &delay, &away, "", "\u{0}"] {
        assert_eq!(post_mail_webhook(&show, "back again", harmless).await.status, 204, "{harmless}");
    }
    wait_for_email_status(&mut organizer, &path, "sent").await;

    for _again in 0..2 {
        assert_eq!(post_mail_webhook(&show, "back again", &bounce_message(&back)).await.status, 204);
    }
    let page = wait_for_email_status(&mut organizer, &path, "bounced").await;
    assert!(page.contains("Bounced") && page.contains("550 5.1.1 no such user"), "{page}");
    show.close().await;
}

#[tokio::test]
async fn complaint_unsubscribes_from_all_optional_email() {
    let (show, catcher) = start_with_bounces().await;
    show.book(&show.hold(&[0]).await, "card_ok").await;
    wait_for_email(&catcher, "ada@example.com", "Your tickets: Harbour Lights").await;
    let back = catcher.messages()[0].returns_to.clone();
    // Complaints go to a different e-mail address and quote the original headers.
    let complaint =
        multipart_report("abuse@example.com", "feedback-report", "Feedback-Type: abuse\r\nVersion: 1\r\n");
    let head = format!("--x\r\nContent-Type: text/rfc822-headers\r\n\r\nX-Returns-To: {back}\r\n--x--\r\n");
    assert_eq!(
        post_mail_webhook(&show, "back again", &complaint.replace("--x--\r\n", &head)).await.status,
        204
    );
    let at = MailboxId::from_email(&"ada@example.com".parse().unwrap());
    let unwanted = show.house.app.replica.snapshot().unwrap().messages().opt_outs(at, None).unwrap();
    assert!(Topic::ALL.into_iter().all(|topic| unwanted.has(topic)));
    show.close().await;
}

#[tokio::test]
async fn bounce_webhook_is_disabled_without_a_password() {
    let show = SalesFixture::open().await;
    post_mail_webhook(&show, "", &bounce_message("bounces@example.com"))
        .await
        .assert_problem(404, "not-found");
    show.close().await;
}
