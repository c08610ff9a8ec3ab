//! Customer support conversations through the API, the pages and e-mail.

use std::time::Duration;

use marquee_ledger::{BookingNumber, OrderId};
use marquee_state::accounts::{Role, SessionId};
use serde_json::{Value, json};

use crate::fixtures::sales_fixture::{BUYER, ORGANIZER, PASSWORD, STRANGER, SalesFixture};
use crate::messaging::transactional_email::{first_link, start_with_mail, wait_for_email};
use crate::privacy::guest_links::data_link;
use crate::web::pages::{Browser, body_text, field_value};

/// Returns a browser signed in with the given staff roles.
pub(crate) fn staff_browser<'s>(show: &'s SalesFixture, roles: &[Role]) -> Browser<'s> {
    let mut browser = Browser::new(&show.house);
    let now_ms = show.house.app.now_ms();
    let roles = roles.iter().copied().collect();
    let (token, _claims) = show.house.app.tokens.issue(STRANGER, SessionId::random(now_ms), roles, now_ms);
    browser.cookies.insert("marquee_access".to_owned(), token);
    browser
}

#[tokio::test]
async fn guest_gets_the_answer_by_email_and_replies_from_any_browser() {
    let (show, catcher) = start_with_mail().await;
    let booked = show.book(&show.hold(&[0]).await, "card_ok").await.json();
    let order = booked["id"].as_str().unwrap();

    let mut ada = Browser::new(&show.house);
    let form = ada.get(&format!("/conversations/new?order={order}")).await;
    let number = booked["number"].as_str().unwrap();
    assert_eq!([field_value(&form, "order"), field_value(&form, "order_id")], [number, order]);
    let subject = "A <b>lamp</b>";
    let mut asked = vec![
        ("email", "ada@example.com"),
        ("name", "Ada"),
        ("order", order),
        ("subject", subject),
        ("message", ""),
    ];
    let wrong = ada.submit(&form, "/conversations/new", &asked).await;
    assert_eq!(wrong.status, 422);
    assert!(body_text(&wrong).contains("Write your message.") && body_text(&wrong).contains("lamp"));
    assert!(!body_text(&wrong).contains("<b>lamp"), "{}", body_text(&wrong));
    (asked[2].1, asked[4].1) = (number, "Where do I sit?\n\nAda");
    let sent = ada.submit(&wrong, "/conversations/new", &asked).await;
    let again = ada.submit(&wrong, "/conversations/new", &asked).await;
    assert_eq!(sent.status, 303, "{}", body_text(&sent));
    assert_eq!(
        sent.header("location"),
        again.header("location"),
        "a repeated submission creates one conversation"
    );
    let page = ada.follow(&sent).await;
    assert!(
        body_text(&page).contains("data-status=\"open\"") && body_text(&page).contains("Where do I sit?")
    );
    assert!(body_text(&page).contains(number), "{}", body_text(&page));

    let asked = wait_for_email(&catcher, "ada@example.com", "We have received your question").await;
    assert!(!asked.contains("Where do I sit"), "the form must not relay arbitrary text by e-mail: {asked}");

    let mut helper = staff_browser(&show, &[Role::Support]);
    let queue = helper.get("/support").await;
    assert_eq!(body_text(&queue).matches("data-testid=\"waiting\"").count(), 1, "{}", body_text(&queue));
    for (words, count) in [("ADA", 1), (order, 1), ("lamp", 1), ("nobody", 0)] {
        let found = helper.get(&format!("/support?q={words}")).await;
        assert_eq!(body_text(&found).matches("data-testid=\"waiting\"").count(), count, "{words}");
    }
    let id = sent.header("location").rsplit('/').next().unwrap().to_owned();
    let at = format!("/support/{id}");
    let desk = helper.get(&at).await;
    let insert = [("do", "insert"), ("seen", "1"), ("canned", "no-email"), ("message", "Dear Ada,")];
    let desk = helper.submit(&desk, &at, &insert).await;
    assert_eq!(desk.status, 200);
    let (_before, answer) = body_text(&desk).split_once(">Dear Ada,\n\n").unwrap();
    assert!(answer.contains("Check your spam folder"), "{answer}");
    assert!(
        body_text(&desk).contains("data-testid=\"desk-order\"")
            && body_text(&desk).contains("Harbour Lights")
    );
    assert!(!body_text(&desk).contains("data-testid=\"others-order\""), "the order belongs to the requester");
    let note = [("do", "note"), ("seen", "1"), ("message", "She is nice")];
    let noted = helper.submit(&desk, &at, &note).await;
    let desk = helper.follow(&noted).await;
    let answer = [("do", "answer"), ("seen", "2"), ("message", "In row A.\n\nBen")];
    assert_eq!(helper.submit(&desk, &at, &answer).await.status, 303);
    assert!(body_text(&helper.get("/support").await).contains("data-testid=\"queue-empty\""));

    // Open the answer in a browser that has never seen the conversation.
    let answered = wait_for_email(&catcher, "ada@example.com", "The answer to your question").await;
    assert!(answered.contains("In row A.\n\nBen"), "{answered}");
    let mut other = Browser::new(&show.house);
    let unproved = other.get(&format!("/conversations/{id}")).await;
    assert!(unproved.header("location").starts_with("/sign-in?then="), "{unproved:?}");
    let page = other.get(&first_link(&answered)).await;
    let page = other.follow(&page).await;
    assert!(
        body_text(&page).contains("In row A.") && !body_text(&page).contains("She is nice"),
        "{}",
        body_text(&page)
    );
    let more = [("seen", "3"), ("message", "Thank you! And the lamp?")];
    assert_eq!(other.submit(&page, &format!("/conversations/{id}"), &more).await.status, 303);

    // The agent has not seen the latest message, so closing is rejected.
    let late = helper.submit(&desk, &at, &[("do", "close"), ("seen", "3")]).await;
    assert_eq!(late.status, 409);
    assert!(
        body_text(&late).contains("data-code=\"asked-meanwhile\"")
            && body_text(&late).contains("And the lamp?")
    );
    assert_eq!(helper.submit(&late, &at, &[("do", "close"), ("seen", "4")]).await.status, 303);
    let closed = other.get(&format!("/conversations/{id}")).await;
    assert!(body_text(&closed).contains("data-status=\"closed\""));
    let emails = catcher.messages().iter().filter(|email| email.subject.contains("question")).count();
    assert_eq!(emails, 2, "notes and the requester's own messages are not e-mailed");

    // A guest has no account whose deletion would remove the conversation, so an operator removes it.
    assert_eq!(helper.submit(&late, &at, &[("do", "remove")]).await.status, 403);
    let mut operator = staff_browser(&show, &[Role::Operator]);
    let desk = operator.get(&at).await;
    assert_eq!(operator.submit_once(&desk, &at, &[("do", "remove")]).await.header("location"), "/support");
    assert_eq!(operator.get(&at).await.status, 404);
    show.close().await;
}

#[tokio::test]
async fn agents_are_warned_when_an_account_claims_a_guest_buyers_email() {
    let show = SalesFixture::without_webhooks().await;
    let booked = show.book(&show.hold(&[0]).await, "card_ok").await.json();
    let question = json!({
        "subject": "New address", "message": "Please resend", "email": "ada@example.com", "order_id": booked["id"],
    });
    let agent = show.bearer(STRANGER, &[Role::Support]);
    for (email, warning) in [("max@example.com", "others-order"), ("ada@example.com", "claimed-order")] {
        let account = show.sign_up(email, "Ada").await;
        let asked = show.post("/v1/support", &[("authorization", &account)], &question).await.json();
        let id = asked["id"].as_str().unwrap();
        let desk = staff_browser(&show, &[Role::Support]).get(&format!("/support/{id}")).await;
        for test_id in [warning, "unverified-email"] {
            assert!(body_text(&desk).contains(&format!("data-testid=\"{test_id}\"")), "{email}: {test_id}");
        }
        let read = show.get(&format!("/v1/support/{id}"), &[("authorization", &agent)]).await.json();
        assert_eq!(read["requester"]["email"], email);
        assert_eq!(read["requester"]["is_email_verified"], false);
    }
    show.close().await;
}

#[tokio::test]
async fn support_sees_all_conversations_and_organizers_only_their_own() {
    let (show, _catcher) = start_with_mail().await;
    let booked = show.book(&show.hold(&[0, 1]).await, "card_ok").await.json();
    let ask = |order: Value| json!({"subject": "Ill", "message": "I cannot come", "email": "ada@example.com", "order_id": order});
    let about = show
        .post("/v1/support", &[("idempotency-key", "a-key-of-a-guest-12345")], &ask(booked["id"].clone()))
        .await;
    assert_eq!(about.status, 201, "{about:?}");
    let again = show
        .post("/v1/support", &[("idempotency-key", "a-key-of-a-guest-12345")], &ask(booked["id"].clone()))
        .await;
    assert_eq!(again.json(), about.json());
    let other = show.post("/v1/support", &[], &ask(Value::Null)).await.json();
    show.post("/v1/support", &[], &ask(json!("12"))).await.assert_problem(422, "invalid-body");
    show.post("/v1/support", &[], &ask(json!("ord_01kc0000000000000000000000")))
        .await
        .assert_problem(404, "unknown-order");

    let about = about.json();
    let path = |conversation: &Value| format!("/v1/support/{}", conversation["id"].as_str().unwrap());
    let about_path = path(&about);
    let other_path = path(&other);
    let token = about["token"].as_str().unwrap();
    show.get(&about_path, &[]).await.assert_problem(404, "unknown-conversation");
    let own = show.get(&about_path, &[("x-conversation-token", token)]).await.json();
    assert!(own["requester"].is_null() && own["messages"][0]["text"] == "I cannot come", "{own}");

    let [organizer, stranger, customer, helper] = [
        (ORGANIZER, Role::Organizer),
        (STRANGER, Role::Organizer),
        (BUYER, Role::Customer),
        (BUYER, Role::Support),
    ]
    .map(|(account, role)| show.bearer(account, &[role]));
    for (who, count) in [(&organizer, 1), (&stranger, 0), (&helper, 2)] {
        let listed = show.get("/v1/support?all=true", &[("authorization", who)]).await.json();
        assert_eq!(listed["items"].as_array().unwrap().len(), count, "{listed}");
    }
    show.get("/v1/support?all=true", &[("authorization", &customer)]).await.assert_problem(403, "forbidden");
    show.get(&other_path, &[("authorization", &organizer)]).await.assert_problem(404, "unknown-conversation");
    let mine = json!({"assignee": "me"});
    let taken = show.send("PATCH", &other_path, &[("authorization", &helper)], &mine).await.json();
    assert_eq!(taken["assignee"], json!(BUYER.to_string()));
    let answer = json!({"message": "Give them back", "seen": 1});
    let messages = format!("{about_path}/messages");
    let answered = show.post(&messages, &[("authorization", &organizer)], &answer).await;
    assert_eq!(answered.status, 201, "{answered:?}");
    assert_eq!(answered.json()["state"], "answered");
    let note = json!({"message": "x", "note": true});
    show.post(&messages, &[("x-conversation-token", token)], &note).await.assert_problem(403, "forbidden");
    show.post(&messages, &[("authorization", &helper)], &answer).await.assert_problem(409, "asked-meanwhile");
    assert_eq!(show.post(&messages, &[("authorization", &helper)], &note).await.status, 201);
    for (who, count) in [(&organizer, 2), (&helper, 3)] {
        let read = show.get(&about_path, &[("authorization", who)]).await.json();
        assert_eq!(read["messages"].as_array().unwrap().len(), count, "{read}");
    }

    // Support manages the booking on its own pages and has no access to the organizer's.
    let order = booked["id"].as_str().unwrap();
    let mut ben = staff_browser(&show, &[Role::Support]);
    assert_eq!(ben.get(&format!("/organizer/orders/{order}")).await.status, 403);
    let number = booked["number"].as_str().unwrap();
    let found = ben.get(&format!("/support?q={number}")).await;
    assert_eq!(found.header("location"), format!("/support/orders/{order}"), "{number}");
    let page = ben.get(&format!("/support/orders/{order}")).await;
    assert!(body_text(&page).contains(&format!("/support/orders/{order}/refund")), "{}", body_text(&page));
    let review = ben.get(&format!("/support/orders/{order}/refund?what=all&reason=Ill&review=yes")).await;
    let [tickets, expected] = ["tickets", "expected"].map(|name| field_value(&review, name));
    let done = [("what", "all"), ("reason", "Ill"), ("tickets", &*tickets), ("expected", &*expected)];
    let done = ben.submit(&review, &format!("/support/orders/{order}/refund"), &done).await;
    assert_eq!(done.header("location"), format!("/support/orders/{order}"), "{}", body_text(&done));
    assert!(body_text(&ben.follow(&done).await).contains("data-status=\"cancelled\""));
    show.close().await;
}

#[tokio::test]
async fn account_conversations_are_listed_exported_and_deleted_with_it() {
    let show = SalesFixture::without_webhooks().await;
    let ann = show.sign_up("ann@example.com", "Ann Archer").await;
    let signed = [("authorization", &*ann)];
    let question = json!({"subject": "My data", "message": "What do you know?"});
    let id = show.post("/v1/support", &signed, &question).await.json()["id"].clone();
    for nth in 0..2 {
        let more = json!({"subject": format!("Nth {nth}"), "message": "?"});
        assert_eq!(show.post("/v1/support", &signed, &more).await.status, 201);
    }
    let first = show.get("/v1/support?limit=2", &signed).await.json();
    let rest = format!("/v1/support?limit=2&cursor={}", first["next"].as_str().unwrap());
    assert_eq!(show.get(&rest, &signed).await.json()["items"][0]["id"], id);
    let export = show.get("/v1/accounts/me/export", &signed).await.json();
    assert_eq!(export["conversations"][2]["messages"][0]["text"], "What do you know?", "{export}");

    let goes = show.send("DELETE", "/v1/accounts/me", &signed, &json!({"current_password": PASSWORD})).await;
    assert_eq!(goes.status, 204, "{goes:?}");
    let helper = show.bearer(BUYER, &[Role::Support]);
    let left = show.get("/v1/support?all=true", &[("authorization", &helper)]).await.json();
    assert_eq!(left["items"], json!([]));
    show.close().await;
}

#[tokio::test]
async fn new_question_starts_a_conversation_and_answers_go_to_the_current_email() {
    let (show, catcher) = start_with_mail().await;
    let bearer = show.sign_up("ann@example.com", "Ann Archer").await;
    let mut ann = Browser::new(&show.house);
    ann.cookies.insert("marquee_access".to_owned(), bearer.trim_start_matches("Bearer ").to_owned());
    let form = ann.get("/conversations/new").await;
    let asks = |message| [("order", ""), ("subject", "Lost"), ("message", message)];
    let first = ann.submit(&form, "/conversations/new", &asks("My glove?")).await;
    let refused = ann.submit(&form, "/conversations/new", &asks("")).await;
    assert_eq!((first.status.as_u16(), refused.status.as_u16()), (303, 422));
    let second = ann.submit(&refused, "/conversations/new", &asks("My glove?")).await;
    assert_ne!(first.header("location"), second.header("location"));

    let page = ann.follow(&second).await;
    let closes = [("closes", "true"), ("seen", "1"), ("message", "I found it.")];
    let closed = ann.submit(&page, second.header("location"), &closes).await;
    let closed = ann.follow(&closed).await;
    assert!(
        body_text(&closed).contains("I found it.") && body_text(&closed).contains("data-status=\"closed\"")
    );

    let moved = json!({"email": "ann@other.example", "current_password": PASSWORD});
    let headers = [("authorization", &*bearer), ("if-match", "*")];
    assert_eq!(show.send("PATCH", "/v1/accounts/me", &headers, &moved).await.status, 200);
    let proof = wait_for_email(&catcher, "ann@other.example", "Confirm your address").await;
    let path = first_link(&proof);
    let page = ann.get("/account").await;
    let token = [("token", path.split_once("token=").unwrap().1)];
    assert_eq!(ann.submit(&page, "/account/address/proof", &token).await.status, 303);
    let helper = show.bearer(BUYER, &[Role::Support]);
    let messages = format!("/v1/support/{}/messages", first.header("location").rsplit('/').next().unwrap());
    let answer = json!({"message": "It is at the box office."});
    assert_eq!(show.post(&messages, &[("authorization", &helper)], &answer).await.status, 201);
    wait_for_email(&catcher, "ann@other.example", "The answer to your question").await;
    show.close().await;
}

#[tokio::test]
async fn help_center_shows_the_users_own_bookings() {
    let (show, catcher) = start_with_mail().await;
    let mut ann = Browser::new(&show.house);
    assert!(body_text(&ann.get("/help/no-ticket").await).contains("/find-bookings"));
    assert_eq!(ann.get("/help/nothing").await.status, 404);
    let found = ann.get("/help?q=I+paid+but+got+nothing").await;
    let first = body_text(&found).split("href=\"/help/").nth(1).unwrap();
    assert!(first.starts_with("no-ticket"), "{first}");

    let bearer = show.sign_up("ann@example.com", "Ann Archer").await;
    ann.cookies.insert("marquee_access".to_owned(), bearer.trim_start_matches("Bearer ").to_owned());
    assert!(!body_text(&ann.get("/help/no-email").await).contains("data-testid=\"own-booking\""));
    let signed = [("authorization", &*bearer), ("prefer", "wait=30")];
    let buy = json!({
        "performance_id": show.performance, "best_available": {"quantity": 1}, "payment": {"method": "card_ok"},
    });
    let booked = show.post(&format!("/v1/events/{}/bookings", show.event), &signed, &buy).await;
    assert_eq!(booked.status, 201, "{booked:?}");
    wait_for_email(&catcher, "ann@example.com", "Your tickets: Harbour Lights").await;
    let page = ann.get("/help/no-email").await;
    assert!(body_text(&page).contains("data-testid=\"send-again\""), "{}", body_text(&page));
    let order = booked.json()["id"].as_str().unwrap().to_owned();
    let sent = ann.submit(&page, &format!("/bookings/{order}/letters"), &[]).await;
    assert!(body_text(&ann.follow(&sent).await).contains("data-testid=\"tickets-sent\""));
    let comes = async {
        while catcher.messages().iter().filter(|email| email.subject.starts_with("Your tickets")).count() < 2
        {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    };
    tokio::time::timeout(Duration::from_secs(30), comes).await.unwrap();
    let away = ann.get("/help/cannot-come").await;
    assert!(body_text(&away).contains(&format!("/bookings/{order}/cancel")), "{}", body_text(&away));

    // Support agents cannot use the support pages for their own purchases.
    let me = show.get("/v1/accounts/me", &signed).await.json()["id"].as_str().unwrap().parse().unwrap();
    let helper = show.bearer(me, &[Role::Support]);
    ann.cookies.insert("marquee_access".to_owned(), helper.trim_start_matches("Bearer ").to_owned());
    for page in ["", "/refund"] {
        assert_eq!(ann.get(&format!("/support/orders/{order}{page}")).await.status, 403, "{page}");
    }
    show.close().await;
}

#[tokio::test]
async fn nobody_is_the_agent_in_their_own_conversation() {
    let show = SalesFixture::without_webhooks().await;
    let bearer = show.bearer(STRANGER, &[Role::Support]);
    let headers = [("authorization", bearer.as_str())];
    let question = json!({"subject": "Refund", "message": "Please", "email": "sam@example.com"});
    let opened = show.post("/v1/support", &headers, &question).await.json();
    let id = opened["id"].as_str().unwrap();
    let note = json!({"message": "Approved", "note": true});
    show.post(&format!("/v1/support/{id}/messages"), &headers, &note).await.assert_problem(403, "forbidden");

    let mut browser = staff_browser(&show, &[Role::Support]);
    let path = format!("/support/{id}");
    let redirect = browser.get(&path).await;
    assert_eq!(redirect.header("location"), format!("/conversations/{id}"));
    let page = browser.follow(&redirect).await;
    for action in ["note", "answer", "take", "insert"] {
        let fields = [("do", action), ("seen", "1"), ("message", "Approved")];
        assert_eq!(browser.submit(&page, &path, &fields).await.status, 403, "{action}");
    }
    show.close().await;
}

#[tokio::test]
async fn a_requester_cannot_learn_whether_a_booking_exists() {
    let (show, _catcher) = start_with_mail().await;
    let booked = show.book(&show.hold(&[0]).await, "card_ok").await.json();
    let real: OrderId = booked["id"].as_str().unwrap().parse().unwrap();
    let missing =
        OrderId::from_parts(real.millis(), real.partition(), BookingNumber::from(real).counter() + 99);
    for order in [real, missing] {
        let number = BookingNumber::from(order).to_string();
        let mut guest = Browser::new(&show.house);
        let form = guest.get("/conversations/new").await;
        let fields = [
            ("email", "max@example.com"),
            ("order", number.as_str()),
            ("subject", "Hi"),
            ("message", "Hello"),
        ];
        let sent = guest.submit(&form, "/conversations/new", &fields).await;
        let page = guest.follow(&sent).await;
        let html = body_text(&page);
        assert!(html.contains(&format!("<code>{number}</code>")) && !html.contains("UTC</time>"), "{html}");
        let token = html.split("?key=").nth(1).unwrap().split('"').next().unwrap();
        let path = sent.header("location").replace("/conversations", "/v1/support");
        let own = show.get(&path, &[("x-conversation-token", token)]).await.json();
        assert_eq!((&own["subject"], &own["order_id"]), (&json!(format!("Hi [{number}]")), &Value::Null));
        let download =
            guest.get(&format!("{}/export.json", data_link(&show, "max@example.com"))).await.json();
        let newest = &download["conversations"][0];
        assert_eq!((&newest["subject"], &newest["order_id"]), (&own["subject"], &Value::Null));

        // A booking number does not give away the rest of an id.
        let guess =
            OrderId::from_parts(order.millis() - 1, order.partition(), BookingNumber::from(order).counter());
        let body = json!({"subject": "Hi", "message": "Hello", "email": "max@example.com", "order_id": guess.to_string()});
        show.post("/v1/support", &[], &body).await.assert_problem(404, "unknown-order");
    }
    show.close().await;
}

#[tokio::test]
async fn a_question_names_the_prefilled_order_unless_its_number_was_changed() {
    let (show, _catcher) = start_with_mail().await;
    let booked = show.book(&show.hold(&[0]).await, "card_ok").await.json();
    let order = booked["id"].as_str().unwrap();
    let number = booked["number"].as_str().unwrap();
    for (typed, expected) in [(number, json!(order)), ("", Value::Null)] {
        let mut guest = Browser::new(&show.house);
        let form = guest.get(&format!("/conversations/new?order={order}")).await;
        let fields = [
            ("email", "max@example.com"),
            ("order", typed),
            ("order_id", order),
            ("subject", "Hi"),
            ("message", "Hello"),
        ];
        let sent = guest.submit(&form, "/conversations/new", &fields).await;
        let page = guest.follow(&sent).await;
        let token = body_text(&page).split("?key=").nth(1).unwrap().split('"').next().unwrap();
        let path = sent.header("location").replace("/conversations", "/v1/support");
        let own = show.get(&path, &[("x-conversation-token", token)]).await.json();
        assert_eq!(own["order_id"], expected, "{own}");
    }
    show.close().await;
}
