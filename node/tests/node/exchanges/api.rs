//! Exchanges through the API, paid through the sandbox gateway.

use marquee_state::accounts::Role;
use serde_json::{Value, json};

use crate::fixtures::sales_fixture::{ORGANIZER, STRANGER, SalesFixture};

fn booking_path(order: &Value) -> String {
    format!("/v1/bookings/{}", order["id"].as_str().unwrap())
}

fn order_token(order: &Value) -> [(&'static str, &str); 1] {
    [("x-order-token", order["token"].as_str().unwrap())]
}

/// Selects the best seat for one adult (45.00) or child (20.00).
fn one_seat(concession: &str) -> Value {
    json!({"best_available": {"quantity": 1, "concessions": [concession]}})
}

async fn buy_one_seat(show: &SalesFixture, concession: &str) -> Value {
    let hold = show.post(&show.performance_path("holds"), &[], &one_seat(concession)).await.json();
    let unpaid = json!({"hold_id": hold["id"], "hold_token": hold["token"], "email": "ada@example.com"});
    show.post("/v1/bookings", &[], &unpaid).await.assert_problem(422, "invalid-body");
    show.book(&hold, "card_ok").await.json()
}

#[tokio::test]
async fn the_buyer_pays_only_the_difference_of_an_exchange_that_support_starts() {
    let show = Box::pin(SalesFixture::open()).await;
    let old = buy_one_seat(&show, "child").await;
    let path = format!("{}/exchanges", booking_path(&old));
    let form = json!({"performance_id": show.other_performance, "selection": one_seat("adult")});
    show.post(&path, &order_token(&old), &form).await.assert_problem(409, "exchange-not-allowed");
    let support = show.bearer(STRANGER, &[Role::Support]);
    let hold = show.post(&path, &[("authorization", &support)], &form).await.json();
    assert_eq!(hold["exchange"]["difference"]["amount"], 2_500, "{hold}");

    let mut checkout = json!({"hold_id": hold["id"], "hold_token": hold["token"]});
    show.post("/v1/bookings", &[], &checkout).await.assert_problem(422, "payment-method-required");
    checkout["payment"] = json!({"method": "card_ok"});
    let new = show.post("/v1/bookings", &[("prefer", "wait=30")], &checkout).await.json();
    assert_eq!((&new["status"], &new["total"]["amount"]), (&json!("booked"), &json!(4_500)), "{new}");
    assert_eq!((&new["token"], &new["tickets"][0]["code"]), (&Value::Null, &Value::Null));
    assert_eq!(show.get(&booking_path(&new), &order_token(&hold)).await.status, 404);
    let payments = new["purchase"]["payments"].as_array().unwrap();
    let paid: Vec<_> = payments.iter().map(|payment| payment["amount"]["amount"].as_i64().unwrap()).collect();
    assert_eq!(paid, [2_000, 2_500]);
    let replaced = show.get(&booking_path(&old), &order_token(&old)).await.json();
    assert_eq!(replaced["tickets"][0]["exchanged_for"], new["id"]);
    assert_eq!(replaced["tickets"][0]["code"], Value::Null);
    show.close().await;
}

#[tokio::test]
async fn an_exchange_for_a_cheaper_ticket_needs_no_checkout_data_and_can_be_retried() {
    let show = Box::pin(SalesFixture::open()).await;
    let old = buy_one_seat(&show, "adult").await;
    let path = format!("{}/exchanges", booking_path(&old));
    let waiver = json!({"selection": one_seat("child"), "waive_difference": true});
    show.post(&path, &order_token(&old), &waiver).await.assert_problem(403, "forbidden");
    let organizer = show.bearer(ORGANIZER, &[Role::Organizer]);
    let seller = [("authorization", organizer.as_str())];
    let too_many = json!({"selection": {"best_available": {"quantity": 2}}});
    show.post(&path, &seller, &too_many).await.assert_problem(422, "exchange-ticket-count");
    let hold = show.post(&path, &seller, &json!({"selection": one_seat("child")})).await.json();
    assert_eq!(hold["exchange"]["difference"]["amount"], -2_500, "{hold}");

    let checkout = json!({"hold_id": hold["id"], "hold_token": hold["token"]});
    let key = [("idempotency-key", "5f0c2f0e-7a51-4c0b-9d53-0b6f3f1c9a11")];
    let new = show.post("/v1/bookings", &key, &checkout).await.json();
    assert_eq!(new["status"], "booked", "{new}");
    assert_eq!(show.post("/v1/bookings", &key, &checkout).await.json()["id"], new["id"]);
    let replaced = show.get(&booking_path(&old), &seller).await.json();
    assert_eq!(replaced["refunds"][0]["amount"]["amount"], 2_500);
    let history = replaced["history"].as_array().unwrap();
    assert!(history.iter().any(|entry| entry["what"] == "exchanged_for" && entry["booking_id"] == new["id"]));
    show.close().await;
}

#[tokio::test]
async fn seats_that_name_no_ticket_type_keep_the_old_one() {
    let show = Box::pin(SalesFixture::open()).await;
    let old = buy_one_seat(&show, "child").await;
    let path = format!("{}/exchanges", booking_path(&old));
    let support = show.bearer(STRANGER, &[Role::Support]);
    let form = json!({"selection": {"best_available": {"quantity": 1}}});
    let hold = show.post(&path, &[("authorization", &support)], &form).await.json();
    assert_eq!(hold["exchange"]["difference"]["amount"], 0, "{hold}");
    show.close().await;
}
