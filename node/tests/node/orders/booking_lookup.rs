//! Support agents and organizers find bookings without a number, correct names and e-mail addresses, and are
//! notified of questions.

use marquee_config::{Mail, MailServer, Settings};
use marquee_state::accounts::{Role, SessionId};
use serde_json::json;

use crate::fixtures::sales_fixture::{BUYER, HoldTerms, ORGANIZER, STRANGER, SalesFixture};
use crate::messaging::transactional_email::{first_link, start_with_mail, wait_for_email};
use crate::web::pages::{Browser, body_text, field_value};

/// Returns a browser signed in as a support agent who has a real account.
async fn support_agent_browser(show: &SalesFixture) -> Browser<'_> {
    let signed = show.sign_up("ben@example.com", "Ben Baker").await;
    let me = show.get("/v1/accounts/me", &[("authorization", &signed)]).await.json();
    let mut browser = Browser::new(&show.house);
    let now_ms = show.house.app.now_ms();
    let account = me["id"].as_str().unwrap().parse().unwrap();
    let roles = [Role::Support].into_iter().collect();
    let (token, _claims) = show.house.app.tokens.issue(account, SessionId::random(now_ms), roles, now_ms);
    browser.cookies.insert("marquee_access".to_owned(), token);
    browser
}

#[tokio::test]
async fn correcting_the_buyer_email_revokes_the_old_recipients_access() {
    let (show, catcher) = start_with_mail().await;
    let booked = show.book(&show.hold(&[0, 1]).await, "card_ok").await.json();
    let [order, token] = ["id", "token"].map(|name| booked[name].as_str().unwrap().to_owned());
    let stray = wait_for_email(&catcher, "ada@example.com", "Your tickets: Harbour Lights").await;

    let mut ben = support_agent_browser(&show).await;
    let found = ben.get("/support?q=ada%40example.com").await;
    assert!(body_text(&found).contains(&format!("/support/orders/{order}")), "{}", body_text(&found));
    let at = format!("/support/orders/{order}/buyer");
    let form = ben.get(&at).await;
    assert_eq!(field_value(&form, "email"), "ada@example.com");
    let wrong = ben.submit(&form, &at, &[("name", "Ada"), ("email", "ada@"), ("reason", "")]).await;
    assert_eq!(wrong.status, 422);
    let typed = [("name", "Ada L."), ("email", "ada.l@example.com"), ("reason", "It was <mistyped>")];
    let [name, email, reason] = typed;
    let undecided = ben.submit(&wrong, &at, &typed).await;
    assert_eq!(undecided.status, 422);
    assert!(body_text(&undecided).contains("Choose whether the same person or another person"));
    let kind = ("kind", "correction");
    let review = ben.submit(&undecided, &at, &[name, email, kind, reason]).await;
    assert!(body_text(&review).contains("data-testid=\"buyer-review\""), "{}", body_text(&review));
    show.get(&format!("/v1/bookings/{order}"), &[("x-order-token", &token)]).await.json();

    let seen = field_value(&review, "seen");
    let late = ben.submit(&review, &at, &[name, email, kind, reason, ("seen", "1")]).await;
    assert_eq!(late.status, 409, "a stale review is rejected");
    let done = ben.submit(&late, &at, &[name, email, kind, reason, ("seen", &seen)]).await;
    let page = ben.follow(&done).await;
    assert!(body_text(&page).contains("ada.l@example.com") && !body_text(&page).contains("<mistyped>"));
    assert!(body_text(&page).contains("Ben Baker"), "the page names the agent: {}", body_text(&page));

    let tickets = wait_for_email(&catcher, "ada.l@example.com", "Your tickets: Harbour Lights").await;
    let mut ada = Browser::new(&show.house);
    let opened = ada.get(&first_link(&tickets)).await;
    let opened = ada.follow(&opened).await;
    assert_eq!(body_text(&opened).matches("data-testid=\"qr\"").count(), 2, "{}", body_text(&opened));
    let mut stranger = Browser::new(&show.house);
    let former = stranger.get(&first_link(&stray)).await;
    assert_ne!(stranger.follow(&former).await.status, 200);
    let headers = [("x-order-token", &*token)];
    show.get(&format!("/v1/bookings/{order}"), &headers).await.assert_problem(404, "unknown-order");
    show.close().await;
}

#[tokio::test]
async fn only_the_seller_or_support_changes_the_buyer() {
    let show = SalesFixture::open().await;
    let booked = show.book(&show.hold(&[0]).await, "card_ok").await.json();
    let path = format!("/v1/bookings/{}", booked["id"].as_str().unwrap());
    let [organizer, stranger, buyer] =
        [(ORGANIZER, Role::Organizer), (STRANGER, Role::Organizer), (BUYER, Role::Customer)]
            .map(|(account, role)| show.bearer(account, &[role]));
    let wish = json!({"name": "Eve", "reason": "Ada is ill"});
    let before = show.get(&path, &[("authorization", &organizer)]).await.json();
    for others in [&stranger, &buyer] {
        let refused = show.send("PATCH", &path, &[("authorization", others)], &wish).await;
        refused.assert_problem(404, "unknown-order");
    }
    let own = [("authorization", &*buyer), ("x-order-token", booked["token"].as_str().unwrap())];
    show.send("PATCH", &path, &own, &wish).await.assert_problem(403, "forbidden");
    let signed = [("authorization", &*organizer)];
    show.send("PATCH", &path, &signed, &json!({"name": "Eve", "reason": " "}))
        .await
        .assert_problem(422, "invalid");

    let keyed = [("authorization", &*organizer), ("idempotency-key", "an-exchange-of-names")];
    let after = show.send("PATCH", &path, &keyed, &wish).await.json();
    assert_eq!(show.send("PATCH", &path, &keyed, &wish).await.json(), after, "once");
    let remark = &after["remarks"][0];
    assert_eq!((&remark["what"], &remark["reason"]), (&json!("buyer_changed"), &json!("Ada is ill")));
    assert_eq!(remark["by"], json!(ORGANIZER.to_string()));
    assert!(before["tickets"][0]["code"].is_string());
    assert_ne!(before["tickets"][0]["code"], after["tickets"][0]["code"]);
    show.close().await;
}

#[tokio::test]
async fn booking_search_respects_permissions() {
    let (show, catcher) = start_with_mail().await;
    let booked = show.book(&show.hold(&[0]).await, "card_ok").await.json();
    wait_for_email(&catcher, "ada@example.com", "Your tickets: Harbour Lights").await;
    let order = booked["id"].as_str().unwrap();
    for (account, is_found) in [(ORGANIZER, true), (STRANGER, false)] {
        let mut browser = Browser::new(&show.house);
        let bearer = show.bearer(account, &[Role::Organizer]);
        let token = bearer.trim_start_matches("Bearer ").to_owned();
        browser.cookies.insert("marquee_access".to_owned(), token);
        for words in ["ADA", "ada%40example.com", "A1"] {
            for page in ["/organizer/orders", "/support"] {
                let found = browser.get(&format!("{page}?q={words}")).await;
                let at = format!("/organizer/orders/{order}");
                assert_eq!(
                    body_text(&found).contains(&at),
                    is_found,
                    "{account} {page} {words}: {}",
                    body_text(&found)
                );
            }
        }
        let nobody = browser.get("/organizer/orders?q=nobody").await;
        assert!(body_text(&nobody).contains("data-testid=\"no-orders\""));
    }

    // If a guest's question names no booking, the agent still sees that guest's bookings.
    let question = json!({"subject": "Ill", "message": "I cannot come", "email": "ada@example.com"});
    let asked = show.post("/v1/support", &[], &question).await.json();
    let mut ben = support_agent_browser(&show).await;
    let desk = ben.get(&format!("/support/{}", asked["id"].as_str().unwrap())).await;
    let (_before, others) = body_text(&desk).split_once("data-testid=\"other-orders\"").unwrap();
    assert!(others.contains(&format!("/support/orders/{order}")), "{others}");
    show.close().await;
}

#[tokio::test]
async fn assigned_agent_is_notified_of_follow_up_messages() {
    let (show, catcher) = start_with_mail().await;
    let question = json!({"subject": "A lamp", "message": "Is it yours?", "email": "ada@example.com"});
    // The agent's e-mail must not follow the requester's language.
    let asked = show.post("/v1/support", &[("accept-language", "pt-BR")], &question).await.json();
    let [id, token] = ["id", "token"].map(|name| asked[name].as_str().unwrap());
    let mut ben = support_agent_browser(&show).await;
    let waiting = ben.get("/v1/support/waiting").await.json();
    assert_eq!(waiting, json!({"open": 1}));
    let at = format!("/support/{id}");
    let desk = ben.get(&at).await;
    assert_eq!(
        ben.submit(&desk, &at, &[("do", "answer"), ("seen", "1"), ("message", "No.")]).await.status,
        303
    );
    let more = json!({"message": "Whose is it?"});
    let path = format!("/v1/support/{id}/messages");
    let said = show.post(&path, &[("x-conversation-token", token)], &more).await;
    assert_eq!(said.status, 201);
    let email = wait_for_email(&catcher, "ben@example.com", "New support question").await;
    assert!(email.contains("A lamp") && !email.contains("Whose is it?"), "{email}");
    assert_eq!(first_link(&email), at);
    let notifications = ben.get("/account/notifications").await;
    assert!(body_text(&notifications).contains(&at), "{}", body_text(&notifications));
    let customer = show.bearer(BUYER, &[Role::Customer]);
    assert_eq!(show.get("/v1/support/waiting", &[("authorization", &customer)]).await.json()["open"], 0);
    show.close().await;
}

#[tokio::test]
async fn queued_email_can_be_stopped() {
    let mut settings = Settings::default();
    // Nothing listens on this port.
    let url = "smtp://127.0.0.1:1".to_owned();
    let server = MailServer { url, user: None, password: None, per_second: None };
    let from = "Marquee <tickets@example.com>".to_owned();
    settings.cluster.mail = Mail { from, servers: vec![server], ..Mail::default() };
    let show = SalesFixture::open_with(HoldTerms { hold_ms: 600_000, ticket_limit: 0 }, settings).await;
    let booked = show.book(&show.hold(&[0]).await, "card_ok").await.json();
    let at = format!("/organizer/orders/{}", booked["id"].as_str().unwrap());
    let mut browser = Browser::new(&show.house);
    let bearer = show.bearer(ORGANIZER, &[Role::Organizer]);
    browser.cookies.insert("marquee_access".to_owned(), bearer.trim_start_matches("Bearer ").to_owned());
    let waits = async {
        loop {
            let page = browser.get(&at).await;
            // Wait until the first attempt has failed, so that no delivery is in progress.
            if body_text(&page).contains("data-testid=\"letter-stop\"")
                && body_text(&page).contains("127.0.0.1")
            {
                return page;
            }
            tokio::time::sleep(std::time::Duration::from_millis(20)).await;
        }
    };
    let page = tokio::time::timeout(std::time::Duration::from_secs(30), waits).await.unwrap();
    let stop = [("letter", &*field_value(&page, "letter")), ("do", "stop")];
    let stopped = browser.submit(&page, &format!("{at}/letters"), &stop).await;
    let page = browser.follow(&stopped).await;
    assert!(body_text(&page).contains("data-status=\"stopped\""), "{}", body_text(&page));
    assert!(!body_text(&page).contains("data-testid=\"letter-stop\""));
    show.close().await;
}
