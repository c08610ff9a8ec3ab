//! Transactional e-mail and the links in it.

use std::time::Duration;

use marquee_config::{Mail, MailServer, Settings};
use marquee_mail::MailCatcher;
use marquee_services::accounts::signed_links::{AccountLink, LinkAction};
use marquee_state::accounts::{Role, SessionId};
use serde_json::json;

use crate::back_office::signed_in_browser;
use crate::fixtures::sales_fixture::{HoldTerms, ORGANIZER, PASSWORD, STRANGER, SalesFixture};
use crate::web::pages::{Browser, body_text};

/// Starts a node that sends e-mail to a mail catcher.
pub(crate) async fn start_with_mail() -> (SalesFixture, MailCatcher) {
    start_with_mail_settings(Settings::default()).await
}

/// Like `open`, with custom settings.
pub(crate) fn start_with_mail_settings(
    settings: Settings,
) -> impl Future<Output = (SalesFixture, MailCatcher)> {
    start_with_mail_in(tempfile::tempdir().unwrap(), settings)
}

pub(crate) async fn start_with_mail_in(
    data: tempfile::TempDir,
    mut settings: Settings,
) -> (SalesFixture, MailCatcher) {
    let catcher = MailCatcher::start().await.unwrap();
    let server = MailServer { url: catcher.smtp_url(), ..MailServer::default() };
    let from = "Marquee <tickets@example.com>".to_owned();
    settings.cluster.mail = Mail { from, servers: vec![server], ..Mail::default() };
    let hold_ms = u64::try_from(settings.cluster.selling.hold.as_millis()).unwrap();
    (SalesFixture::open_in(data, HoldTerms { hold_ms, ticket_limit: 0 }, settings).await, catcher)
}

/// Waits for the e-mail with this recipient and subject, and returns its text.
pub(crate) async fn wait_for_email(catcher: &MailCatcher, to: &str, subject: &str) -> String {
    let comes = async {
        loop {
            let mut caught = catcher.messages().into_iter();
            if let Some(email) = caught.find(|email| email.to == [to] && email.subject == subject) {
                return email.text.replace('\r', "");
            }
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    };
    let come = tokio::time::timeout(Duration::from_secs(30), comes).await;
    come.unwrap_or_else(|_elapsed| {
        panic!("no e-mail with subject {subject:?} arrived: {:?}", catcher.messages())
    })
}

/// Returns the path of the first URL in an e-mail.
pub(crate) fn first_link(email: &str) -> String {
    let address = email.lines().find(|line| line.starts_with("http://")).unwrap();
    address.splitn(4, '/').nth(3).map(|path| format!("/{path}")).unwrap()
}

#[tokio::test]
async fn buyer_is_emailed_the_tickets_and_every_change() {
    let (show, catcher) = start_with_mail().await;
    let booked = show.book(&show.hold(&[0, 1]).await, "card_ok").await.json();
    let tickets = wait_for_email(&catcher, "ada@example.com", "Your tickets: Harbour Lights").await;
    assert!(tickets.contains("row A, seat 2") && tickets.contains("Fox Theater"), "{tickets}");
    assert!(
        tickets.contains(&format!("Booking number: {}", booked["number"].as_str().unwrap())),
        "{tickets}"
    );
    let files: Vec<_> = catcher.messages()[0].attachments.iter().map(|file| file.name.clone()).collect();
    assert_eq!(files, ["tickets.pdf", "calendar.ics"]);
    let html = catcher.messages()[0].html.clone();
    assert_eq!(html.matches("src=\"data:image/png;base64,").count(), 2, "{html}");
    for body in [&tickets, &html] {
        let parts =
            ["TEST: this sale will be deleted", "row A, seat 2", "attached as a PDF", "Order summary"];
        assert!(parts.map(|part| body.find(part).unwrap()).is_sorted(), "{body}");
    }
    // Open the link in a browser that has never seen the booking.
    let mut browser = Browser::new(&show.house);
    let page = browser.get(&first_link(&tickets)).await;
    let page = if page.status == 303 { browser.follow(&page).await } else { page };
    assert!(body_text(&page).contains("data-testid=\"qr\""), "{}", body_text(&page));

    let organizer = show.bearer(ORGANIZER, &[Role::Organizer]);
    let asks = [("authorization", &*organizer)];
    let performance = format!("/v1/performances/{}", show.performance);
    let known = show.get(&performance, &[]).await.json();
    let starts_at: jiff::Timestamp = known["starts_at"].as_str().unwrap().parse().unwrap();
    let later = (starts_at + jiff::SignedDuration::from_hours(24)).to_string();
    let moved = show.post(&format!("{performance}/reschedule"), &asks, &json!({ "starts_at": later })).await;
    assert_eq!(moved.status, 200, "{moved:?}");
    let notified = wait_for_email(&catcher, "ada@example.com", "New time: Harbour Lights").await;
    assert!(notified.contains("It was originally scheduled for"), "{notified}");

    let cancel = format!("/v1/bookings/{}/cancellation", booked["id"].as_str().unwrap());
    let first = json!({"tickets": [booked["tickets"][0]["id"]], "reason": "A lamp stands there"});
    assert_eq!(show.post(&cancel, &asks, &first).await.status, 200);
    let notified =
        wait_for_email(&catcher, "ada@example.com", "Booking partly canceled: Harbour Lights").await;
    assert!(notified.contains("refunding $45.00"), "{notified}");
    for (label, ticket) in [("Canceled: ", 0), ("Still valid: ", 1)] {
        let line = notified.lines().find(|line| line.starts_with(label)).unwrap_or_default();
        let seat = format!("seat {}", booked["tickets"][ticket]["number"].as_str().unwrap());
        assert!(line.contains(&seat), "{notified}");
    }
    let off = show.post(&format!("{performance}/cancellation"), &asks, &json!({"reason": "Storm"})).await;
    assert_eq!(off.status, 200, "{off:?}");
    let notified = wait_for_email(&catcher, "ada@example.com", "Performance canceled: Harbour Lights").await;
    assert!(notified.contains("Storm"), "{notified}");
    assert_eq!(catcher.messages().len(), 4, "each e-mail is sent once");

    // The organizer checks the delivery status and resends one e-mail.
    let mut support = Browser::new(&show.house);
    let (token, _claims) = {
        let roles = std::iter::once(Role::Organizer).collect();
        let now_ms = show.house.app.now_ms();
        show.house.app.tokens.issue(ORGANIZER, SessionId::random(now_ms), roles, now_ms)
    };
    support.cookies.insert("marquee_access".to_owned(), token);
    let at = format!("/organizer/orders/{}", booked["id"].as_str().unwrap());
    // An e-mail is marked as sent only after the server has accepted it.
    let all_are_sent = async {
        loop {
            let page = support.get(&at).await;
            if body_text(&page).matches("data-testid=\"letter\" data-status=\"sent\"").count() == 4 {
                return page;
            }
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    let page = tokio::time::timeout(Duration::from_secs(30), all_are_sent).await.unwrap();
    let last = body_text(&page).rsplit_once("name=\"letter\" value=\"").unwrap().1.split('"').next().unwrap();
    let again = support.submit(&page, &format!("{at}/letters"), &[("letter", last)]).await;
    assert_eq!(again.status, 303, "{}", body_text(&again));
    let comes = async {
        while catcher.messages().len() < 5 {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    };
    tokio::time::timeout(Duration::from_secs(30), comes).await.unwrap();
    let unknown = support.submit(&page, &format!("{at}/letters"), &[("letter", "msg_0")]).await;
    assert_eq!(unknown.status, 404);

    let mut agent = signed_in_browser(&show.house, STRANGER, &[Role::Support]);
    let at = at.replace("/organizer/", "/support/");
    let page = agent.get(&at).await;
    assert_eq!(agent.submit(&page, &format!("{at}/letters"), &[("letter", last)]).await.status, 303);
    show.close().await;
}

#[tokio::test]
async fn password_reset_link_works_once() {
    let (show, catcher) = start_with_mail().await;
    show.sign_up("ann@example.com", "Ann Archer").await;
    let mut browser = Browser::new(&show.house);
    for address in ["nobody@example.com", "ANN@example.com", "ann@example.com"] {
        let form = browser.get("/forgotten-password").await;
        let sent = browser.submit(&form, "/forgotten-password", &[("email", address)]).await;
        assert!(body_text(&sent).contains("data-testid=\"mail-sent\""), "{address}: {}", body_text(&sent));
    }
    let path = first_link(&wait_for_email(&catcher, "ann@example.com", "Choose a new password").await);
    let form = browser.get(&path).await;
    let token = path.split_once("token=").unwrap().1;
    let short = browser.submit(&form, "/new-password", &[("token", token), ("password", "short")]).await;
    assert_eq!(short.status, 422, "{}", body_text(&short));
    let chosen = [("token", token), ("password", "a staple of horses")];
    let signed_in = browser.submit(&form, "/new-password", &chosen).await;
    assert!(body_text(&browser.follow(&signed_in).await).contains("Ann Archer"));

    let mut other = Browser::new(&show.house);
    let form = other.get(&path).await;
    let again = other.submit(&form, "/new-password", &chosen).await;
    assert_eq!(again.status, 410);
    assert!(body_text(&again).contains("data-code=\"link-over\""), "{}", body_text(&again));
    let session = |password: &str| json!({"email": "ann@example.com", "password": password});
    show.post("/v1/sessions", &[], &session(PASSWORD)).await.assert_problem(401, "credentials-wrong");
    assert_eq!(show.post("/v1/sessions", &[], &session("a staple of horses")).await.status, 201);
    let links = catcher.messages().into_iter().filter(|email| email.subject == "Choose a new password");
    assert_eq!(links.count(), 1, "repeated requests send one e-mail");
    wait_for_email(&catcher, "ann@example.com", "Your password was changed").await;
    show.close().await;
}

#[tokio::test]
async fn a_password_change_notifies_the_account() {
    let (show, catcher) = start_with_mail().await;
    let ann = show.sign_up("ann@example.com", "Ann Archer").await;
    let change = json!({"current_password": PASSWORD, "password": "a staple of horses"});
    let headers = [("authorization", ann.as_str()), ("if-match", "*")];
    assert_eq!(show.send("PATCH", "/v1/accounts/me", &headers, &change).await.status, 200);
    wait_for_email(&catcher, "ann@example.com", "Your password was changed").await;
    show.close().await;
}

#[tokio::test]
async fn guest_recovers_bookings_by_email() {
    let (show, catcher) = start_with_mail().await;
    let order = show.book(&show.hold(&[0]).await, "card_ok").await.json();
    wait_for_email(&catcher, "ada@example.com", "Your tickets: Harbour Lights").await;
    let mut browser = Browser::new(&show.house);
    let returned = browser.get(&format!("/bookings/{}?back=yes", order["id"].as_str().unwrap())).await;
    assert!(body_text(&returned).contains("We will e-mail your tickets"), "{returned:?}");
    assert!(body_text(&returned).contains(r#"class="button" href="/find-bookings""#), "{returned:?}");
    let form = browser.get("/find-bookings").await;
    let wrong = browser.submit(&form, "/find-bookings", &[("email", "ada")]).await;
    assert_eq!(wrong.status, 422);
    for address in ["eve@example.com", "Ada@example.com"] {
        let sent = browser.submit(&form, "/find-bookings", &[("email", address)]).await;
        assert!(body_text(&sent).contains("data-testid=\"mail-sent\""), "{}", body_text(&sent));
    }
    let found = wait_for_email(&catcher, "Ada@example.com", "Your bookings").await;
    assert!(found.contains("Harbour Lights"), "{found}");
    let page = browser.get(&first_link(&found)).await;
    let page = if page.status == 303 { browser.follow(&page).await } else { page };
    assert!(body_text(&page).contains("data-testid=\"qr\""), "{}", body_text(&page));
    show.close().await;
}

#[tokio::test]
async fn email_pages_are_hidden_without_a_mail_server() {
    let show = SalesFixture::open().await;
    let mut browser = Browser::new(&show.house);
    assert!(!body_text(&browser.get("/sign-in").await).contains("/forgotten-password"));
    for path in ["/forgotten-password", "/find-bookings", "/new-password?token=x"] {
        assert_eq!(browser.get(path).await.status, 404, "{path}");
    }
    show.close().await;
}

#[tokio::test]
async fn user_input_is_escaped_in_email() {
    let (show, catcher) = start_with_mail().await;
    let hold = show.hold(&[0]).await;
    let markup = "<img src=x onerror=alert(1)>";
    let book = async |name: &str| {
        let order = json!({
            "hold_id": hold["id"], "hold_token": hold["token"], "payment": {"method": "card_ok"},
            "email": "ada@example.com", "name": name,
        });
        show.post("/v1/bookings", &[("prefer", "wait=30")], &order).await
    };
    book("Ada\r\nBcc: eve@example.com").await.assert_problem(422, "invalid");
    let order = book(markup).await.json();
    let transferred = format!("/v1/tickets/{}/transfer", order["tickets"][0]["id"].as_str().unwrap());
    let ada = [("x-order-token", order["token"].as_str().unwrap())];
    show.post(&transferred, &ada, &json!({"email": "gus@example.com", "name": markup})).await;
    assert!(
        wait_for_email(&catcher, "gus@example.com", "A ticket for you: Harbour Lights")
            .await
            .contains(markup)
    );
    let organizer = show.bearer(ORGANIZER, &[Role::Organizer]);
    show.post(
        &show.performance_path("cancellation"),
        &[("authorization", &organizer)],
        &json!({"reason": markup}),
    )
    .await;
    assert!(
        wait_for_email(&catcher, "ada@example.com", "Performance canceled: Harbour Lights")
            .await
            .contains(markup)
    );
    assert!(catcher.messages().iter().all(|email| !email.html.contains("<img src=x")));
    show.close().await;
}

#[tokio::test]
async fn password_reset_link_expires_after_an_hour() {
    let (show, _catcher) = start_with_mail().await;
    let ann = show.sign_up("ann@example.com", "Ann Archer").await;
    let id = show.get("/v1/accounts/me", &[("authorization", &ann)]).await.json()["id"]
        .as_str()
        .unwrap()
        .parse()
        .unwrap();
    let app = &show.house.app;
    let number = app.replica.snapshot().unwrap().accounts().credential(id).unwrap().unwrap().number;
    let mut browser = Browser::new(&show.house);
    let form = browser.get("/sign-in").await;
    for (minutes, status) in [(61, 410), (50, 303)] {
        let to = "ann@example.com".parse().unwrap();
        let written_ms = app.now_ms() - minutes * 60_000;
        let token =
            AccountLink::new(id, LinkAction::Password(number), &to, written_ms).token(&app.request_secret);
        let chosen = [("token", &*token), ("password", "a staple of horses")];
        assert_eq!(
            browser.submit(&form, "/new-password", &chosen).await.status,
            status,
            "after {minutes} minutes"
        );
    }
    show.close().await;
}
