//! Quotas on the free bookings and e-mails that one visitor can cause.

use marquee_config::Settings;
use marquee_state::accounts::Role;
use marquee_state::catalog::{Action, CreatedEntity};
use serde_json::{Value, json};

use crate::fixtures::sales_fixture::{BUYER, HoldTerms, PASSWORD, create_in_catalog, default_offer};
use crate::messaging::transactional_email::start_with_mail_settings;

const STRANGER: (&str, &str) = ("x-forwarded-for", "203.0.113.9");
const NEIGHBOR: (&str, &str) = ("x-forwarded-for", "203.0.113.10");

pub(crate) fn behind_proxy() -> Settings {
    let mut settings = Settings::default();
    settings.http.trusted_proxies = vec!["127.0.0.0/8".parse().unwrap()];
    settings
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn free_bookings_are_limited_by_network_and_recipient() {
    let mut settings = behind_proxy();
    settings.cluster.visitor_quotas.free_bookings_per_recipient = 2;
    let (show, _catcher) = start_with_mail_settings(settings).await;
    // A week later, the standing area is free and the seats are not.
    let terms = HoldTerms { hold_ms: 600_000, ticket_limit: 0 };
    let mut offer = default_offer(&terms, show.house.app.now_ms() + 7 * 86_400_000);
    offer.prices.iter_mut().filter(|price| price.category == "floor").for_each(|price| price.amount = 0);
    let hall = show.house.app.selling.performance(show.performance).unwrap().hall;
    let action = Action::CreatePerformance { key: None, event: show.event, event_owner: None, hall, offer };
    let CreatedEntity::Performance(id) = create_in_catalog(&show.house, action).await else { panic!() };
    let map = show.get(&format!("/v1/performances/{id}/seats"), &[]).await.json();
    let floor = |quantity: u32| json!({"areas": [{"area": map["areas"][0]["id"], "quantity": quantity}]});
    let bookings = format!("/v1/events/{}/bookings", show.event);
    let buy = async |by: &[(&str, &str)], email: &str, mut wish: Value| {
        wish["performance_id"] = json!(id.to_string());
        wish["payment"] = json!({"method": "card_ok"});
        wish["email"] = json!(email);
        show.post(&bookings, by, &wish).await
    };

    // The limit is 55 of the 110 seats and standing places.
    assert_eq!(buy(&[STRANGER], "a@example.com", floor(50)).await.json()["status"], "booked");
    let refused = buy(&[STRANGER], "b@example.com", floor(6)).await;
    assert_eq!(refused.assert_problem(429, "free-seat-limit")["max"], 55);
    let hold = show.post(&format!("/v1/performances/{id}/holds"), &[STRANGER], &floor(6)).await.json();
    let order = json!({
        "hold_id": hold["id"], "hold_token": hold["token"], "payment": {"method": "card_ok"},
        "email": "b@example.com",
    });
    show.post("/v1/bookings", &[STRANGER], &order).await.assert_problem(429, "free-seat-limit");
    assert_eq!(buy(&[STRANGER], "b@example.com", floor(5)).await.status, 201);
    let seat = json!({"seats": [map["seats"][0]["id"]]});
    assert_eq!(buy(&[STRANGER], "b@example.com", seat).await.status, 201, "paid seats are not limited");
    let best = json!({"best_available": {"quantity": 2}});
    let paid = buy(&[STRANGER], "b@example.com", best).await;
    assert_eq!(paid.status, 201, "the best seats cost money, although another category is free: {paid:?}");
    let staff = show.bearer(BUYER, &[Role::BoxOffice]);
    let counter = [STRANGER, ("authorization", staff.as_str())];
    assert_eq!(buy(&counter, "c@example.com", floor(1)).await.status, 201, "staff are exempt");

    // Too few places are left for this booking, so it must not count.
    buy(&[NEIGHBOR], "a@example.com", floor(50)).await.assert_problem(409, "area-full");
    assert_eq!(buy(&[NEIGHBOR], "a+1@example.com", floor(6)).await.status, 201);
    let refused = buy(&[NEIGHBOR], "A@example.com", floor(1)).await;
    assert_eq!(refused.assert_problem(429, "message-quota")["limit"], "free_bookings_per_recipient");
    assert_eq!(buy(&[], "a@example.com", floor(1)).await.status, 201, "loopback is exempt in this test");
    show.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn free_best_available_seats_are_released_if_over_the_limit() {
    let mut settings = behind_proxy();
    settings.cluster.visitor_quotas.free_seats_per_network = Some(5);
    let (show, _catcher) = start_with_mail_settings(settings).await;
    let terms = HoldTerms { hold_ms: 600_000, ticket_limit: 0 };
    let mut offer = default_offer(&terms, show.house.app.now_ms() + 7 * 86_400_000);
    offer.prices.iter_mut().for_each(|price| price.amount = 0);
    let hall = show.house.app.selling.performance(show.performance).unwrap().hall;
    let action = Action::CreatePerformance { key: None, event: show.event, event_owner: None, hall, offer };
    let CreatedEntity::Performance(id) = create_in_catalog(&show.house, action).await else { panic!() };
    let bookings = format!("/v1/events/{}/bookings", show.event);
    // The hall has two rows of five seats.
    let row = json!({
        "performance_id": id.to_string(), "best_available": {"quantity": 5},
        "payment": {"method": "card_ok"}, "email": "a@example.com",
    });
    assert_eq!(show.post(&bookings, &[STRANGER], &row).await.status, 201);
    show.post(&bookings, &[STRANGER], &row).await.assert_problem(429, "free-seat-limit");
    assert_eq!(show.post(&bookings, &[NEIGHBOR], &row).await.status, 201);
    show.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn paid_best_available_seats_are_released_if_the_order_is_rejected() {
    let mut settings = behind_proxy();
    settings.cluster.visitor_quotas.free_seats_per_network = Some(1);
    let (show, _catcher) = start_with_mail_settings(settings).await;
    let terms = HoldTerms { hold_ms: 600_000, ticket_limit: 5 };
    let mut offer = default_offer(&terms, show.house.app.now_ms() + 7 * 86_400_000);
    offer.prices.iter_mut().filter(|price| price.category == "floor").for_each(|price| price.amount = 0);
    let hall = show.house.app.selling.performance(show.performance).unwrap().hall;
    let action = Action::CreatePerformance { key: None, event: show.event, event_owner: None, hall, offer };
    let CreatedEntity::Performance(id) = create_in_catalog(&show.house, action).await else { panic!() };
    let bookings = format!("/v1/events/{}/bookings", show.event);
    // The hall has two rows of five seats. Five free tickets would exceed the quota, so each purchase first
    // holds a row to learn its price.
    let row = |email: &str| {
        json!({
            "performance_id": id.to_string(), "best_available": {"quantity": 5},
            "payment": {"method": "card_ok"}, "email": email,
        })
    };
    assert_eq!(show.post(&bookings, &[STRANGER], &row("a@example.com")).await.status, 201);
    // A guest's hold has no e-mail address, so only the order exceeds the ticket limit.
    show.post(&bookings, &[STRANGER], &row("a@example.com")).await.assert_problem(409, "ticket-limit");
    assert_eq!(show.post(&bookings, &[NEIGHBOR], &row("b@example.com")).await.status, 201);
    show.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn emails_to_strangers_are_limited_by_sender_and_network() {
    let mut settings = behind_proxy();
    let quotas = &mut settings.cluster.visitor_quotas;
    quotas.transfers_per_ticket = 2;
    quotas.email_changes_per_account = 1;
    quotas.emails_per_network = 1;
    let (show, _catcher) = start_with_mail_settings(settings).await;

    let order = show.book(&show.hold(&[0]).await, "card_ok").await.json();
    let ticket = format!("/v1/tickets/{}", order["tickets"][0]["id"].as_str().unwrap());
    let mut header = "x-order-token";
    let mut token = order["token"].clone();
    for expected in [200, 200, 429] {
        let by = [(header, token.as_str().unwrap())];
        let to = json!({"email": "ada@example.com", "name": "Ada"});
        let offered = show.post(&format!("{ticket}/transfer"), &by, &to).await.json();
        let wish = json!({"token": offered["offer"]["token"], "email": "bob@example.com", "name": "Bob"});
        let accepted = show.post(&format!("{ticket}/acceptance"), &[], &wish).await;
        assert_eq!(accepted.status, expected, "{accepted:?}");
        header = "x-ticket-token";
        token = accepted.json()["token"].clone();
    }

    // The second account with this e-mail address inherits the count of the deleted one.
    for expected in [200, 429] {
        let ann = show.sign_up("ann@example.com", "Ann").await;
        let by = [("authorization", ann.as_str()), ("if-match", "*")];
        let change = json!({"email": format!("to{expected}@example.com"), "current_password": PASSWORD});
        assert_eq!(show.send("PATCH", "/v1/accounts/me", &by, &change).await.status, expected);
        let proof = json!({"current_password": PASSWORD});
        assert_eq!(show.send("DELETE", "/v1/accounts/me", &by, &proof).await.status, 204);
    }

    for (by, name, expected) in [(STRANGER, "cy", 201), (STRANGER, "di", 429), (NEIGHBOR, "di", 201)] {
        let account = json!({"email": format!("{name}@example.com"), "password": PASSWORD, "name": name});
        assert_eq!(show.post("/v1/accounts", &[by], &account).await.status, expected);
    }
    show.close().await;
}
