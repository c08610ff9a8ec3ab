//! Clerk permissions, returns of used tickets, invoices and old receipts.

use marquee_config::Settings;
use marquee_ledger::OfficeId;
use serde_json::{Value, json};

use super::{OfficeClient, best_seats_sale, expect_str, set_up_box_office, till_path};
use crate::back_office::organizer_browser;
use crate::fixtures::sales_fixture::PASSWORD;
use crate::web::pages::body_text;

async fn permissions_path(organizer: &OfficeClient, office: OfficeId) -> String {
    let members = format!("offices/{office}/members");
    let number = organizer.get(&members).await["items"][0]["number"].take();
    format!("{members}/{number}/permissions")
}

async fn assert_needs(clerk: &OfficeClient, permission: &str, method: &str, path: &str, body: Value) {
    let refused = clerk.send(method, path, body).await;
    refused.assert_problem(403, "permission-required");
    assert_eq!(refused.json()["permission"], permission);
}

async fn find_booking(clerk: &OfficeClient, office: OfficeId, booking: &Value) -> Value {
    let number = expect_str(&booking["number"]);
    clerk.get(&format!("offices/{office}/bookings?q={number}")).await["items"][0].take()
}

fn full_return(booking: &Value, tender: &str) -> Value {
    json!({"return": {"booking_id": booking["id"], "reason": "Changed their mind"}, "tender": tender})
}

#[tokio::test]
async fn clerk_may_do_only_what_the_organizer_permits() {
    let (show, office, organizer, clerk) = set_up_box_office(Settings::default()).await;
    let office_path = format!("offices/{office}");
    let till_transactions = till_path(office, "/trades");
    let defaults = json!(["refund", "void", "comp", "cash_out", "block"]);
    assert_eq!(clerk.get(&office_path).await["permissions"], defaults);
    assert_eq!(organizer.get(&office_path).await["permissions"][5], "return_used");

    let members = format!("{office_path}/members");
    let lee = json!({"name": "Lee", "duty": "clerk", "password": PASSWORD, "permissions": ["void"]});
    assert_eq!(organizer.post(&members, lee).await["permissions"], json!(["void"]));
    assert_eq!(organizer.get(&members).await["items"][1]["permissions"], json!(["void"]));
    let scanner = json!({"name": "North", "duty": "scanner", "permissions": []});
    organizer.send("POST", &members, scanner).await.assert_problem(422, "invalid");

    let path = permissions_path(&organizer, office).await;
    organizer.send("PUT", &path, json!({"permissions": ["all"]})).await.assert_problem(422, "invalid");
    let own_grant = clerk.send("PUT", &path, json!({"permissions": ["return_used"]})).await;
    assert!([401, 403].contains(&own_grant.status.as_u16()), "{own_grant:?}");
    organizer.send_ok("PUT", &path, json!({"permissions": []})).await;

    let booking = clerk.sell(office, show.performance, 1).await;
    assert_needs(&clerk, "void", "POST", &till_transactions, full_return(&booking, "cash")).await;
    let comp = json!({"sale": best_seats_sale(show.performance, 1), "tender": "free", "note": "Press"});
    assert_needs(&clerk, "comp", "POST", &till_transactions, comp).await;
    let cash_out = json!({"amount": -100, "reason": "Stamps"});
    assert_needs(&clerk, "cash_out", "POST", &till_path(office, "/movements"), cash_out).await;
    let note = format!("bookings/{}/note", expect_str(&booking["id"]));
    assert_needs(&clerk, "block", "PUT", &note, json!({"is_blocked": true})).await;
    clerk.send_ok("PUT", &note, json!({"note": "Needs the lift"})).await;

    clerk.post(&till_path(office, "/closing"), json!({"counted": 14_500})).await;
    clerk.post(&till_path(office, "/opening"), json!({"currency": "USD", "float": 14_500})).await;
    assert_needs(&clerk, "refund", "POST", &till_transactions, full_return(&booking, "cash")).await;
    organizer.send_ok("PUT", &path, json!({"permissions": ["refund"]})).await;
    assert_eq!(clerk.post(&till_transactions, full_return(&booking, "cash")).await["amount"], -4_500);
    show.close().await;
}

#[tokio::test]
async fn used_ticket_needs_a_permission_and_frees_its_seat_only_on_request() {
    let (show, office, organizer, clerk) = set_up_box_office(Settings::default()).await;
    let till_transactions = till_path(office, "/trades");
    let booking = clerk.sell(office, show.performance, 2).await;
    let tickets = &booking["tickets"];
    for index in 0..2_usize {
        assert_eq!(clerk.scan(json!({"ticket_id": tickets[index]["id"]})).await, "admitted");
    }
    assert_needs(&clerk, "return_used", "POST", &till_transactions, full_return(&booking, "cash")).await;

    let path = permissions_path(&organizer, office).await;
    organizer.send_ok("PUT", &path, json!({"permissions": ["void", "return_used"]})).await;
    for (index, frees) in [(0_usize, false), (1, true)] {
        let back = json!({
            "booking_id": booking["id"], "ticket_ids": [tickets[index]["id"]],
            "reason": "Left early", "free_used_seats": frees,
        });
        assert_eq!(
            clerk.post(&till_transactions, json!({"return": back, "tender": "cash"})).await["returned"]["used"],
            1
        );
        let seats = json!({"seats": [{"id": tickets[index]["place_id"]}]});
        let sale = json!({"performance_id": show.performance, "selection": seats});
        let resold = clerk.send("POST", &till_transactions, json!({"sale": sale, "tender": "cash"})).await;
        assert_eq!(resold.status.as_u16(), if frees { 201 } else { 409 }, "{resold:?}");
    }
    let table = clerk.send("GET", &till_path(office, "/receipts/3/session.csv"), Value::Null).await;
    let lines = str::from_utf8(&table.body).unwrap().lines();
    let used: Vec<_> = lines.map(|line| line.rsplit(',').nth(4).unwrap()).collect();
    assert_eq!(used, ["used_tickets_returned", "", "", "1"]);
    show.close().await;
}

#[tokio::test]
async fn return_credits_an_unpaid_invoice_and_pays_nothing_out() {
    let (show, office, organizer, clerk) = set_up_box_office(Settings::default()).await;
    let till_transactions = till_path(office, "/trades");
    let sale = json!({"sale": best_seats_sale(show.performance, 2), "tender": "invoice", "note": "School"});
    let booking = clerk.post(&till_transactions, sale).await["booking"].take();
    assert_eq!((&booking["invoice_due"], &booking["payout"]), (&json!(9_000), &json!("bank_transfer")));

    let payments = format!("bookings/{}/invoice-payments", expect_str(&booking["id"]));
    organizer.post(&payments, json!({"amount": 6_000, "reason": "Bank statement 12"})).await;
    let found = find_booking(&clerk, office, &booking).await;
    assert_eq!((&found["invoice_due"], &found["return_amount"]), (&json!(3_000), &json!(3_000)));
    clerk
        .send("POST", &till_transactions, full_return(&booking, "cash"))
        .await
        .assert_problem(409, "other-tender");
    assert_eq!(clerk.post(&till_transactions, full_return(&booking, "invoice")).await["amount"], -3_000);
    let found = find_booking(&clerk, office, &booking).await;
    assert_eq!((&found["invoice_due"], &found["owed"]), (&json!(0), &json!(0)));
    assert_eq!(clerk.get(&till_path(office, "")).await["session"]["drawer"], 10_000);
    show.close().await;
}

#[tokio::test]
async fn till_settles_an_invoice_whose_mistyped_payment_was_reversed() {
    let (show, office, organizer, clerk) = set_up_box_office(Settings::default()).await;
    let sale = json!({"sale": best_seats_sale(show.performance, 2), "tender": "invoice", "note": "School"});
    let booking = clerk.post(&till_path(office, "/trades"), sale).await["booking"].take();
    let path = |action: &str| format!("bookings/{}/{action}", expect_str(&booking["id"]));
    organizer.post(&path("invoice-payments"), json!({"amount": 90_000, "reason": "Statement 12"})).await;
    for (action, body) in [
        ("payment-reversals", json!({"amount": 90_001, "reason": "Typo"})),
        ("refunds", json!({"lines": [2], "reason": "Sightline"})),
    ] {
        assert_eq!(organizer.send("POST", &path(action), body).await.status.as_u16(), 422);
    }
    let mut browser = organizer_browser(&show.house);
    let form = format!("/organizer/orders/{}/settlement?reverse=payment", expect_str(&booking["id"]));
    let page = browser.get(&form).await;
    let rejected = browser.submit(&page, &form, &[("amount", "901"), ("reason", "Typo")]).await;
    assert!(body_text(&rejected).contains("at most $900.00"), "{}", body_text(&rejected));
    let order = organizer.post(&path("payment-reversals"), json!({"reason": "Typo"})).await;
    assert_eq!(order["payment"]["status"], "invoiced");

    let settlements = till_path(office, "/settlements");
    let cash = |amount: i64| json!({"booking_id": booking["id"], "amount": amount, "tender": "cash"});
    clerk.send("POST", &settlements, cash(9_001)).await.assert_problem(409, "other-amount");
    assert_eq!(clerk.post(&settlements, cash(9_000)).await["kind"], "payment");
    organizer.post(&path("refunds"), json!({"lines": [0], "amount": 500, "reason": "Sightline"})).await;
    assert_eq!(clerk.post(&settlements, cash(-500)).await["cash"], -500);
    assert_eq!(clerk.get(&till_path(office, "")).await["session"]["drawer"], 18_500);

    let summary = find_booking(&clerk, office, &booking).await["purchase"].take();
    let expected = [
        ("Payment", "By bank transfer"),
        ("Payment recorded by mistake", "By bank transfer"),
        ("Payment", "At the box office"),
        ("Refund", "At the box office"),
    ];
    for (index, (label, method)) in expected.into_iter().enumerate() {
        let row = &summary["payments"][index];
        assert!(row["label"] == label && expect_str(&row["detail"]).starts_with(method), "{summary}");
    }
    assert_eq!(summary["totals"][0]["amount"], "$85.00");
    show.close().await;
}

#[tokio::test]
async fn repeated_receipt_omits_a_replaced_code() {
    let (show, office, organizer, clerk) = set_up_box_office(Settings::default()).await;
    let till_transactions = till_path(office, "/trades");
    let handouts = till_path(office, "/handouts");
    let sale = json!({"sale": best_seats_sale(show.performance, 1), "tender": "cash"});
    let booking =
        clerk.send_with_key(Some("sale"), "POST", &till_transactions, sale.clone()).await.json()["booking"]
            .take();
    let handout = json!({"booking_id": booking["id"]});
    let first = clerk.send_with_key(Some("handout"), "POST", &handouts, handout.clone()).await.json();
    assert_eq!(first["booking"], booking);

    let change = json!({"email": "new@example.com", "reason": "The code was photographed"});
    organizer.send_ok("PATCH", &format!("bookings/{}", expect_str(&booking["id"])), change).await;
    for (key, path, body) in [("sale", &till_transactions, sale), ("handout", &handouts, handout.clone())] {
        let repeated = clerk.send_with_key(Some(key), "POST", path, body).await.json();
        let ticket = &repeated["booking"]["tickets"][0];
        assert_eq!((&ticket["is_valid"], &ticket["code"]), (&json!(true), &Value::Null), "{key}");
    }
    let fresh = clerk.post(&handouts, handout).await;
    assert_eq!(clerk.scan(json!({"code": fresh["booking"]["tickets"][0]["code"]})).await, "admitted");
    show.close().await;
}
