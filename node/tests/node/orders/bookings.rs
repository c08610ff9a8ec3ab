//! Orders and tickets, paid through the sandbox gateway.

use marquee_config::Settings;
use marquee_state::accounts::Role;
use serde_json::{Value, json};

use crate::fixtures::sales_fixture::{HoldTerms, ORGANIZER, STRANGER, SalesFixture};

const NO_BODY: Value = Value::Null;

fn booking_path(order: &Value) -> String {
    format!("/v1/bookings/{}", order["id"].as_str().unwrap())
}

fn ticket_path(order: &Value, index: usize) -> String {
    format!("/v1/tickets/{}", order["tickets"][index]["id"].as_str().unwrap())
}

fn ticket_statuses(order: &Value) -> Vec<&str> {
    order["tickets"].as_array().unwrap().iter().map(|ticket| ticket["status"].as_str().unwrap()).collect()
}

#[tokio::test]
async fn a_guest_holds_pays_and_has_tickets_with_a_code() {
    let show = SalesFixture::open().await;
    let hold = show.hold(&[0, 1]).await;
    let booked = show.book(&hold, "card_ok").await;
    assert_eq!(booked.status, 201);
    let order = booked.json();
    assert_eq!(booked.header("location"), booking_path(&order));
    assert_eq!((&order["status"], &order["payment"]["status"]), (&json!("booked"), &json!("captured")));
    assert_eq!(order["total"], json!({"amount": 9_000, "currency": "USD"}));
    assert_eq!(order["refund_if_cancelled_now"]["amount"], 4_500);
    assert_eq!(
        (&order["event_title"], &order["venue_name"]),
        (&json!("Harbour Lights"), &json!("Fox Theater"))
    );
    assert_eq!(order["refund_policy"], json!({"until_hours_before": 24, "share_percent": 50}));
    assert_eq!(order["receipt"]["chain"].as_str().unwrap().len(), 64);
    assert_eq!(
        (ticket_statuses(&order), show.seat_statuses().await.0),
        (vec!["valid"; 2], "bbffffffff".to_owned())
    );

    let code = order["tickets"][1]["code"].as_str().unwrap();
    let claims = show.house.app.selling.ticket_keys().verify(code, show.house.app.now_ms()).unwrap();
    assert_eq!(claims.ticket.to_string(), order["tickets"][1]["id"].as_str().unwrap());
    assert_eq!((claims.performance, claims.serial), (show.performance, 0));

    // Unauthorized callers cannot even tell that the order exists.
    let token = [("x-order-token", order["token"].as_str().unwrap())];
    assert_eq!(show.get(&booking_path(&order), &token).await.json()["tickets"], order["tickets"]);
    show.get(&booking_path(&order), &[]).await.assert_problem(404, "unknown-order");
    show.get(&ticket_path(&order, 0), &[]).await.assert_problem(404, "unknown-ticket");
    let wrong = [("x-order-token", "AAAAAAAAAAAAAAAAAAAAAA")];
    show.get(&booking_path(&order), &wrong).await.assert_problem(404, "unknown-order");
    show.post(&format!("{}/cancellation", booking_path(&order)), &wrong, &json!({}))
        .await
        .assert_problem(404, "unknown-order");
    let lone = show.get(&ticket_path(&order, 0), &token).await.json();
    assert_eq!((&lone["code"], &lone["order_id"]), (&order["tickets"][0]["code"], &order["id"]));
    let image = show.get(&format!("{}/qr.svg", ticket_path(&order, 0)), &token).await;
    assert_eq!(image.header("content-type"), "image/svg+xml");
    assert!(image.body.windows(4).any(|bytes| bytes == b"<svg"));
    let keys = show.get("/v1/tickets/keys", &[]).await.json();
    assert_eq!(keys["keys"][0]["public_key"].as_str().unwrap().len(), 43);
    show.close().await;
}

#[tokio::test]
async fn cancelling_after_a_reschedule_is_refunded_in_full() {
    let show = SalesFixture::open().await;
    let hold = show.hold(&[0, 1]).await;
    let order = show.book(&hold, "card_ok").await.json();
    let token = [("x-order-token", order["token"].as_str().unwrap())];
    let organizer = show.bearer(ORGANIZER, &[Role::Organizer]);
    let as_organizer = [("authorization", organizer.as_str()), ("if-match", "*")];
    let start = json!({"starts_at": "2099-06-06T20:00"});
    assert_eq!(show.post(&show.performance_path("reschedule"), &as_organizer, &start).await.status, 200);

    let moved = show.get(&booking_path(&order), &token).await.json();
    assert_eq!(
        (&moved["refund_if_cancelled_now"], &moved["refund_policy"]),
        (&order["total"], &order["refund_policy"])
    );
    let here = format!("/bookings/{}", order["id"].as_str().unwrap());
    let linked = show.get(&format!("{here}?key={}", token[0].1), &[]).await;
    let cookie = linked.header("set-cookie").split(';').next().unwrap().to_owned();
    let page = show.get(&here, &[("cookie", &cookie)]).await;
    let page = String::from_utf8(page.body.to_vec()).unwrap();
    assert!(page.contains("data-testid=\"moved\"") && page.contains("for a full refund"), "{page}");
    let bought_later = show.book(&show.hold(&[2]).await, "card_ok").await.json();
    assert_eq!(
        bought_later["refund_if_cancelled_now"]["amount"], 4_500,
        "an order placed after the reschedule gets the normal refund"
    );

    let cancelled =
        show.post(&format!("{}/cancellation", booking_path(&order)), &token, &json!({})).await.json();
    assert_eq!(cancelled["refunds"][0]["amount"], order["total"]);
    show.close().await;
}

#[tokio::test]
async fn declined_payment_keeps_the_hold_and_slow_payment_is_awaited() {
    let show = SalesFixture::open().await;
    let hold = show.hold(&[0]).await;
    let declined = show.book(&hold, "card_declined").await;
    assert_eq!(declined.status, 201);
    let declined = declined.json();
    assert_eq!(
        (&declined["status"], &declined["payment"]["status"]),
        (&json!("declined"), &json!("declined"))
    );
    assert!(declined["payment"]["code"].is_string() && declined["tickets"][0]["code"].is_null());
    assert_eq!(show.seat_statuses().await.0, "hfffffffff");
    let booked = show.book(&hold, "card_slow").await.json();
    assert_eq!((&booked["status"], &booked["payment"]["status"]), (&json!("booked"), &json!("captured")));
    let again = show.book(&hold, "card_ok").await.assert_problem(409, "hold-ordered");
    assert_eq!(again["order"], booked["id"], "a second payment attempt points to the existing booking");
    let other = show.hold(&[1]).await;
    let stepping = show.book(&other, "card_two_step").await.json();
    assert_eq!(
        (&stepping["status"], &stepping["payment"]["status"]),
        (&json!("awaiting_payment"), &json!("action_required"))
    );
    assert!(stepping["payment"]["url"].as_str().unwrap().starts_with("http"));
    show.book(&other, "card_ok").await.assert_problem(409, "hold-ordered");
    show.close().await;
}

#[tokio::test]
async fn account_books_without_tokens_and_lists_its_bookings() {
    let show = SalesFixture::open().await;
    let person = json!({"email": "ada@example.com", "password": "a long enough one", "name": "Ada"});
    let account = show.post("/v1/accounts", &[], &person).await.json();
    let account = account["id"].as_str().unwrap().parse().unwrap();
    let buyer = show.bearer(account, &[]);
    let stranger = show.bearer(STRANGER, &[]);
    let headers = [("authorization", &*buyer), ("idempotency-key", "book")];
    let wish = json!({"best_available": {"quantity": 2}});
    let hold = show.post(&show.performance_path("holds"), &headers[..1], &wish).await.json();
    let body = json!({"hold_id": hold["id"], "payment": {"method": "card_ok", "gateway": "sandbox"}});
    let others = [("authorization", &*stranger)];
    show.post("/v1/bookings", &others, &body).await.assert_problem(410, "hold-lapsed");
    show.post("/v1/bookings", &[], &body).await.assert_problem(422, "invalid");
    let order = show.post("/v1/bookings", &headers, &body).await.json();
    assert_eq!((&order["status"], &order["token"]), (&json!("booked"), &NO_BODY));
    // The hold no longer exists, but a retry still gets the original response.
    let again = show.post("/v1/bookings", &headers, &body).await;
    assert_eq!((again.status.as_u16(), &again.json()["id"]), (201, &order["id"]));
    let elsewhere = [("authorization", &*buyer), ("idempotency-key", "another-tab")];
    let known = show.post("/v1/bookings", &elsewhere, &body).await.assert_problem(409, "hold-ordered");
    assert_eq!(known["order"], order["id"]);
    show.post("/v1/bookings", &others, &body).await.assert_problem(410, "hold-lapsed");

    let bought = show
        .post(
            &format!("/v1/events/{}/bookings", show.event),
            &[("authorization", &buyer)],
            &json!({"performance_id": show.performance.to_string(), "best_available": {"quantity": 1},
                    "payment": {"method": "card_ok"}}),
        )
        .await;
    assert_eq!((bought.status.as_u16(), &bought.json()["status"]), (201, &json!("booked")));
    show.get(&booking_path(&order), &others).await.assert_problem(404, "unknown-order");
    for roles in [&[Role::Support][..], &[Role::Operator]] {
        let helper = show.bearer(STRANGER, roles);
        assert_eq!(show.get(&booking_path(&order), &[("authorization", &helper)]).await.status, 200);
    }
    let other_organizer = show.bearer(STRANGER, &[Role::Organizer]);
    show.get(&booking_path(&order), &[("authorization", &other_organizer)])
        .await
        .assert_problem(404, "unknown-order");
    let list = "/v1/accounts/me/bookings";
    let page = show.get(&format!("{list}?limit=1"), &headers[..1]).await.json();
    assert_eq!(page["items"][0]["id"], bought.json()["id"]);
    let next = format!("{list}?limit=1&cursor={}", page["next"].as_str().unwrap());
    let rest = show.get(&next, &headers[..1]).await.json();
    assert_eq!((&rest["items"][0]["id"], &rest["next"]), (&order["id"], &NO_BODY));
    show.get(list, &[]).await.assert_problem(401, "unauthenticated");
    assert_eq!(show.get(list, &others).await.json()["items"], json!([]));
    show.close().await;
}

#[tokio::test]
async fn bookings_are_listed_before_the_outbox_has_indexed_them() {
    let show = SalesFixture::open().await;
    let bearer = show.sign_up("ada@example.com", "Ada").await;
    let headers = [("authorization", bearer.as_str()), ("prefer", "wait=0")];
    show.house.app.outbox.stop().await;
    let mut placed = Vec::new();
    for _order in 0..3 {
        let seat = json!({"best_available": {"quantity": 1}});
        let hold = show.post(&show.performance_path("holds"), &headers, &seat).await.json();
        let body = json!({"hold_id": hold["id"], "payment": {"method": "card_ok"}});
        placed.insert(0, show.post("/v1/bookings", &headers, &body).await.json()["id"].clone());
    }
    let ids =
        |orders: &Value| Vec::from_iter(orders.as_array().unwrap().iter().map(|order| order["id"].clone()));
    let list = "/v1/accounts/me/bookings?limit=2";
    let first = show.get(list, &headers).await.json();
    let rest = show.get(&format!("{list}&cursor={}", first["next"].as_str().unwrap()), &headers).await.json();
    assert_eq!([ids(&first["items"]), ids(&rest["items"])], [&placed[..2], &placed[2..]]);
    assert_eq!(ids(&show.get("/v1/accounts/me/export", &headers).await.json()["bookings"]), placed);
    let other = show.sign_up("bob@example.com", "Bob").await;
    assert_eq!(show.get(list, &[("authorization", &other)]).await.json()["items"], json!([]));
    show.close().await;
}

#[tokio::test]
async fn partial_and_full_cancellation_use_the_refund_policy_at_purchase() {
    let show = SalesFixture::open().await;
    let hold = show.hold(&[0, 1, 2]).await;
    let order = show.book(&hold, "card_ok").await.json();
    let token = [("x-order-token", order["token"].as_str().unwrap())];
    let path = format!("{}/cancellation", booking_path(&order));
    show.post(&path, &token, &json!({"tickets": []})).await.assert_problem(422, "empty-selection");
    show.post(&path, &token, &json!({"tickets": ["tkt_x"]})).await.assert_problem(422, "invalid-body");
    let foreign = format!("{}z", &order["id"].as_str().unwrap().replace("ord_", "tkt_")[..29]);
    show.post(&path, &token, &json!({"tickets": [foreign]})).await.assert_problem(404, "unknown-ticket");
    assert_eq!(show.seat_statuses().await.0, "bbbfffffff");

    let first = order["tickets"][0]["id"].clone();
    let some = show.post(&path, &token, &json!({"tickets": [first], "reason": "ill"})).await;
    assert_eq!(some.status, 200);
    let some = some.json();
    assert_eq!(
        (&some["status"], ticket_statuses(&some)),
        (&json!("booked"), vec!["cancelled", "valid", "valid"])
    );
    assert_eq!(
        (&some["refunds"][0]["amount"]["amount"], &some["refunds"][0]["reason"]),
        (&json!(2_250), &json!("ill"))
    );
    assert_eq!(
        (&some["tickets"][0]["code"], show.seat_statuses().await.0),
        (&NO_BODY, "fbbfffffff".to_owned())
    );
    show.get(&format!("{}/qr.svg", ticket_path(&order, 0)), &token)
        .await
        .assert_problem(404, "unknown-ticket");
    show.post(&path, &token, &json!({"tickets": [first]})).await.assert_problem(404, "unknown-ticket");

    let all = show.post(&path, &token, &json!({})).await.json();
    assert_eq!((&all["status"], ticket_statuses(&all)), (&json!("cancelled"), vec!["cancelled"; 3]));
    assert_eq!(
        (&all["refunds"][1]["amount"]["amount"], show.seat_statuses().await.0),
        (&json!(4_500), "ffffffffff".to_owned())
    );
    show.post(&path, &token, &json!({})).await.assert_problem(409, "not-booked");
    show.close().await;
}

#[tokio::test]
async fn only_the_seller_issues_refunds() {
    let show = SalesFixture::open().await;
    let hold = show.hold(&[0, 1]).await;
    let order = show.book(&hold, "card_ok").await.json();
    let path = format!("{}/refunds", booking_path(&order));
    let wish = json!({"amount": 1_000, "reason": "a broken seat"});
    let token = [("x-order-token", order["token"].as_str().unwrap())];
    show.post(&path, &token, &wish).await.assert_problem(403, "forbidden");
    show.post(&path, &[], &wish).await.assert_problem(404, "unknown-order");
    let organizer = show.bearer(ORGANIZER, &[Role::Organizer]);
    let other = show.bearer(STRANGER, &[Role::Organizer]);
    show.post(&path, &[("authorization", &other)], &wish).await.assert_problem(404, "unknown-order");
    let seller = [("authorization", &*organizer)];
    for (amount, status, code) in [(0, 422, "invalid"), (-1, 422, "invalid"), (9_001, 422, "refund-too-high")]
    {
        let wrong = json!({"amount": amount, "reason": "x"});
        show.post(&path, &seller, &wrong).await.assert_problem(status, code);
    }
    show.post(&path, &seller, &json!({"amount": 1})).await.assert_problem(422, "invalid-body");
    show.post(&path, &seller, &json!({"amount": 1.5, "reason": "x"}))
        .await
        .assert_problem(422, "invalid-body");
    let refunded = show.post(&path, &seller, &wish).await.json();
    assert_eq!((&refunded["status"], ticket_statuses(&refunded)), (&json!("booked"), vec!["valid"; 2]));
    assert_eq!(refunded["refunds"][0]["amount"], json!({"amount": 1_000, "currency": "USD"}));
    assert_eq!(refunded["refunds"][0]["by"], ORGANIZER.to_string());
    let seen_by_buyer = show.get(&booking_path(&order), &token).await.json();
    assert_eq!(seen_by_buyer["refunds"][0]["by"], NO_BODY);
    // The seller may cancel at any time, which refunds the full remaining amount.
    let cancelled =
        show.post(&format!("{}/cancellation", booking_path(&order)), &seller, &json!({})).await.json();
    assert_eq!(
        (&cancelled["status"], &cancelled["refunds"][1]["amount"]["amount"]),
        (&json!("cancelled"), &json!(8_000))
    );
    show.close().await;
}

#[tokio::test]
async fn transferred_ticket_gets_a_new_code() {
    let show = SalesFixture::open().await;
    let hold = show.hold(&[0, 1]).await;
    let order = show.book(&hold, "card_ok").await.json();
    let path = format!("{}/transfer", ticket_path(&order, 1));
    let token = [("x-order-token", order["token"].as_str().unwrap())];
    let to = json!({"email": "grace@example.com", "name": "Grace"});
    show.post(&path, &[], &to).await.assert_problem(404, "unknown-ticket");
    show.post(&path, &token, &json!({"email": "grace", "name": "G"})).await.assert_problem(422, "invalid");
    let offered = show.post(&path, &token, &to).await.json();
    assert_eq!((&offered["code"], &offered["holder"]), (&NO_BODY, &NO_BODY));
    let wish = json!({"token": offered["offer"]["token"], "name": "Grace", "email": "grace@example.com"});
    let acceptance = format!("{}/acceptance", ticket_path(&order, 1));
    let passed_on = show.post(&acceptance, &[], &wish).await.json();
    assert_eq!(passed_on["holder"], to);
    let organizer = show.bearer(ORGANIZER, &[Role::Organizer]);
    show.post(&path, &[("authorization", &organizer)], &to).await.assert_problem(403, "forbidden");
    let verify = |code: &Value| {
        let now_ms = show.house.app.now_ms();
        show.house.app.selling.ticket_keys().verify(code.as_str().unwrap(), now_ms).unwrap()
    };
    assert_ne!(passed_on["code"], order["tickets"][1]["code"]);
    assert_eq!((verify(&order["tickets"][1]["code"]).serial, verify(&passed_on["code"]).serial), (0, 2));
    let unknown = format!("{}/transfer", ticket_path(&order, 1).replace("tkt_0", "tkt_1"));
    show.post(&unknown, &token, &to).await.assert_problem(404, "unknown-ticket");
    show.close().await;
}

#[tokio::test]
async fn invalid_bookings_are_rejected_and_change_nothing() {
    let show =
        SalesFixture::open_with(HoldTerms { hold_ms: 600_000, ticket_limit: 3 }, Settings::default()).await;
    let hold = show.hold(&[0]).await;
    let with = |change: fn(&mut Value)| {
        let mut body = json!({
            "hold_id": hold["id"], "hold_token": hold["token"], "email": "ada@example.com",
            "payment": {"method": "card_ok"},
        });
        change(&mut body);
        body
    };
    let cases: [(Value, u16, &str); 10] = [
        (with(|body| body["hold_id"] = json!("hld_00000000000000000000000000")), 410, "hold-lapsed"),
        (with(|body| body["hold_id"] = json!("x")), 422, "invalid-body"),
        (with(|body| body["hold_token"] = json!("AAAAAAAAAAAAAAAAAAAAAA")), 410, "hold-lapsed"),
        (with(|body| body["hold_token"] = json!("short")), 410, "hold-lapsed"),
        (with(|body| body["hold_token"] = NO_BODY), 401, "hold-token-needed"),
        (with(|body| body["email"] = NO_BODY), 422, "invalid"),
        (with(|body| body["email"] = json!("ada@")), 422, "invalid"),
        (with(|body| body["payment"]["gateway"] = json!("cash")), 422, "payment-method-unknown"),
        (with(|body| body["payment"]["method"] = json!("x".repeat(201))), 422, "invalid"),
        (with(|body| body["payment"]["card"] = json!("4242424242424242")), 422, "invalid-body"),
    ];
    for (body, status, code) in cases {
        let refused = show.post("/v1/bookings", &[], &body).await;
        assert_eq!(refused.assert_problem(status, code)["code"], code, "{body}");
    }
    for unknown in ["ord_00000000000000000000000000", "x"] {
        show.get(&format!("/v1/bookings/{unknown}"), &[]).await.assert_problem(404, "unknown-order");
        let path = format!("/v1/bookings/{unknown}/cancellation");
        show.post(&path, &[], &json!({})).await.assert_problem(404, "unknown-order");
    }
    show.get("/v1/tickets/tkt_00000000000000000000000000", &[]).await.assert_problem(404, "unknown-ticket");

    // The single-call purchase creates both the hold and the order, or neither.
    let path = format!("/v1/events/{}/bookings", show.event);
    let purchase = |quantity: u64, email: &str| {
        json!({"performance_id": show.performance.to_string(), "best_available": {"quantity": quantity},
               "payment": {"method": "card_ok"}, "email": email})
    };
    let above_limit = show.post(&path, &[], &purchase(4, "ada@example.com")).await;
    assert!(above_limit.json().to_string().contains("/find-bookings"), "{above_limit:?}");
    above_limit.assert_problem(409, "ticket-limit");
    show.post("/v1/events/evt_00000000000000000000000000/bookings", &[], &purchase(1, "ada@example.com"))
        .await
        .assert_problem(404, "unknown-performance");
    assert_eq!(show.seat_statuses().await, ("hfffffffff".to_owned(), 100));
    show.close().await;
}
