//! Correcting, paying out, exporting and writing off cards. A seat costs $45.00.

use serde_json::{Value, json};

use crate::back_office::organizer_browser;
use crate::checkout::page::assert_shows;
use crate::fixtures::sales_fixture::SalesFixture;
use crate::fixtures::test_node::TestResponse;
use crate::gift_cards::sales::{gift_card, offer};
use crate::gift_cards::spending::{import, issue, venue};
use crate::organizations::status::{Seller, id_of};
use crate::organizations::teams::wait_for_audit_entries;
use crate::web::pages::{body_text, field_value};

async fn purchase(show: &SalesFixture, hold: &Value, codes: &[&str]) -> Value {
    let body = json!({
        "holds": [{"hold_id": hold["id"], "hold_token": hold["token"]}], "gift_cards": codes,
        "payment": {"method": "card_ok"}, "email": "ada@example.com",
    });
    let paid = Box::pin(show.post("/v1/purchases", &[("prefer", "wait=30")], &body)).await;
    assert!(paid.status.is_success(), "{paid:?}");
    paid.json()["bookings"][0].take()
}

/// Sells a card of $30.00, and returns the ids of its booking and of the card.
async fn sell_card(show: &SalesFixture, seller: &Seller<'_>) -> (String, String) {
    let product = offer(show, &gift_card()).await;
    let hold =
        show.post(&format!("/v1/card-products/{product}/holds"), &[], &json!({"amount": 3000})).await.json();
    let booking = purchase(show, &hold, &[]).await;
    let cards =
        seller.ok("POST", &format!("venues/{}/gift-card-searches", venue(show)), json!({"code": ""})).await;
    (id_of(&booking), id_of(&cards["items"][0]))
}

async fn change(seller: &Seller<'_>, card: &str, mut body: Value) -> TestResponse {
    body["reason"] = json!("Asked at the counter");
    Box::pin(seller.call("POST", &format!("gift-cards/{card}/changes"), body)).await
}

#[tokio::test]
async fn corrections_and_payouts_are_checked_audited_and_end_the_refund_of_the_sale() {
    let show = Box::pin(SalesFixture::open()).await;
    let seller = Seller::of_fixture(&show);
    let (booking, card) = sell_card(&show, &seller).await;
    for (body, status, code) in [
        (json!({"action": "correct", "balance": -1, "expected_balance": 3000}), 422, "invalid"),
        (json!({"action": "correct", "balance": i64::MAX, "expected_balance": 3000}), 422, "invalid"),
        (json!({"action": "correct", "balance": 100}), 422, "invalid"),
        (json!({"action": "correct", "balance": 100, "expected_balance": 2000}), 409, "gift-card-changed"),
        (json!({"action": "pay_out", "amount": 3001, "expected_balance": 3000}), 422, "invalid"),
        (json!({"action": "write_off", "amount": 100}), 422, "invalid"),
        (json!({"action": "extend", "expires_at": "2099-01-01"}), 422, "invalid"),
    ] {
        change(&seller, &card, body).await.assert_problem(status, code);
    }
    let issued = id_of(&issue(&show, 500).await);
    let payout = json!({"action": "pay_out", "amount": 500, "expected_balance": 500});
    change(&seller, &issued, payout).await.assert_problem(409, "gift-card-not-adjustable");

    let mut staff = organizer_browser(&show.house);
    let path = format!("/organizer/gift-cards/{card}");
    let page = staff.get(&path).await;
    let form = |action, seen| {
        [
            ("change", action),
            ("balance", "40"),
            ("amount", "12.50"),
            ("expected_balance", seen),
            ("reason", "Typo"),
        ]
    };
    let mut mistyped = form("correct", "3000");
    mistyped[1].1 = "4000";
    let warned = staff.submit(&page, &path, &mistyped).await;
    assert!(body_text(&warned).contains("raises the balance from $30.00 to $4,000.00"), "{warned:?}");
    assert_eq!(field_value(&warned, "expected_balance"), "3000");
    assert_eq!(staff.submit(&warned, &path, &form("correct", "3000")).await.status, 303);
    let page = staff.get(&path).await;
    let outdated = staff.submit(&page, &path, &form("pay-out", "3000")).await;
    assert_shows(&outdated, 409, &["The balance has changed", "Up to $30.00"]);
    assert_eq!(field_value(&outdated, "expected_balance"), "4000");
    let paid = staff.submit(&outdated, &path, &form("pay-out", "4000")).await;
    assert_shows(&staff.follow(&paid).await, 200, &["$27.50", "Balance corrected", "Paid out"]);
    wait_for_audit_entries(&show).await;
    let log = staff.get("/organizer/audit.csv").await;
    for detail in ["corrected the balance of $30.00 on", "balance $40.00", "paid out $12.50 from"] {
        assert!(body_text(&log).contains(detail), "{detail} is not in {log:?}");
    }

    let refund = seller.call("POST", &format!("bookings/{booking}/cancellation"), json!({})).await;
    refund.assert_problem(409, "ticket-used");
    assert_eq!(refund.json()["card_use"], "adjusted");
    assert!(!body_text(&refund).contains("checked in"), "{refund:?}");
    show.close().await;
}

#[tokio::test]
async fn a_search_finds_a_card_behind_more_cards_than_one_query_examines() {
    let show = Box::pin(SalesFixture::open()).await;
    assert_eq!(import(&show, "", "Code,Balance\nK7QM-2XPA-9RTD,50\n").await.status, 200);
    let rows: Vec<String> = (0..20_000).map(|row| format!("K7QM-2XPA-{row:05},1")).collect();
    let file = format!("Code,Balance\n{}", rows.join("\n"));
    loop {
        let imported = import(&show, "", &file).await;
        assert_eq!(imported.status, 200, "{imported:?}");
        if imported.json()["complete"] == true {
            break;
        }
    }
    let path = format!("venues/{}/gift-card-searches", venue(&show));
    let found = Seller::of_fixture(&show).ok("POST", &path, json!({"code": "9RTD"})).await;
    assert_eq!(found["items"][0]["balance"], 5_000, "{found}");
    show.close().await;
}

#[tokio::test]
async fn expired_cards_are_listed_exported_extended_and_written_off() {
    let show = Box::pin(SalesFixture::open()).await;
    let file = "Code,Balance,Valid until\nK7QM-2XPA-1001,5,2020-01-01\nK7QM-2XPA-1002,7,2020-01-01\n\
        K7QM-2XPA-1003,9,2020-01-01\nK7QM-2XPA-1004,11,\n";
    assert_eq!(import(&show, "", file).await.status, 200);
    let seller = Seller::of_fixture(&show);
    let found = seller
        .ok("POST", &format!("venues/{}/gift-card-searches", venue(&show)), json!({"code": "1003"}))
        .await;
    let extension = json!({"action": "extend", "expires_at": "2099-01-01"});
    assert_eq!(change(&seller, &id_of(&found["items"][0]), extension).await.json()["status"], "active");

    assert_eq!(import(&show, "", "Code,Balance,Visits left\n04,3,1\n").await.status, 200);
    let found = seller
        .ok("POST", &format!("venues/{}/gift-card-searches", venue(&show)), json!({"code": "04"}))
        .await;
    assert_eq!([&found["items"][0]["balance"], &found["items"][1]["balance"]], [&json!(300), &json!(1100)]);

    let mut staff = organizer_browser(&show.house);
    for (query, count) in [("status=expired", 2), ("status=active&kind=imported", 3), ("kind=pass", 1)] {
        let list = staff.get(&format!("/organizer/gift-cards?{query}")).await;
        assert_eq!(body_text(&list).matches("data-testid=\"card-row\"").count(), count, "{query}");
    }
    let cards = format!("/organizer/venues/{}/gift-cards", venue(&show));
    let export = staff.get(&format!("{cards}.csv?status=expired")).await;
    let text = body_text(&export);
    assert!(
        text.lines().count() == 3
            && text.contains(",2020-01-01T23:59,7.00,0.00,USD,")
            && !text.contains("2XPA"),
        "{text}"
    );

    let path = format!("{cards}/write-off");
    let page = staff.get(&path).await;
    assert_shows(&page, 200, &["2 expired cards", "$12.00"]);
    let done = staff.submit(&page, &path, &[("reason", "Year end")]).await;
    assert_shows(&staff.follow(&done).await, 200, &["No expired card is left"]);
    wait_for_audit_entries(&show).await;
    let log = staff.get("/organizer/audit.csv").await;
    for detail in ["cards imported: 4, worth $32.00", "expired cards written off: 2, worth $12.00"] {
        assert!(body_text(&log).contains(detail), "{detail} is not in {log:?}");
    }
    show.close().await;
}

#[tokio::test]
async fn a_suspended_seller_cannot_end_the_claims_of_its_buyers() {
    let show = Box::pin(SalesFixture::open()).await;
    let seller = Seller::of_fixture(&show);
    let (_booking, card) = sell_card(&show, &seller).await;
    let tickets = id_of(&purchase(&show, &show.hold(&[0]).await, &[]).await);
    seller.set_status("suspended").await;
    for body in [
        json!({"action": "write_off"}),
        json!({"action": "replace"}),
        json!({"action": "correct", "balance": 0, "expected_balance": 3000}),
        json!({"action": "pay_out", "amount": 3000, "expected_balance": 3000}),
    ] {
        assert_eq!(change(&seller, &card, body).await.json()["restriction"], "suspended");
    }
    assert_eq!(change(&seller, &card, json!({"action": "block"})).await.status, 200);
    let cancellation = format!("bookings/{tickets}/cancellation");
    let refused = seller.call("POST", &cancellation, json!({"as_credit": true})).await;
    assert_eq!(refused.json()["restriction"], "suspended");

    seller.set_status("active").await;
    seller.ok("POST", &cancellation, json!({"as_credit": true})).await;
    wait_for_audit_entries(&show).await;
    let log = organizer_browser(&show.house).get("/organizer/audit.csv").await;
    assert!(body_text(&log).contains("refunded as credit: $45.00"), "{log:?}");
    show.close().await;
}

#[tokio::test]
async fn the_distributor_report_separates_pass_visits() {
    let show = Box::pin(SalesFixture::open()).await;
    let seller = Seller::of_fixture(&show);
    let pass =
        json!({"venue_id": venue(&show), "currency": "USD", "amount": 800, "visits": 2, "reason": "Prize"});
    let pass = seller.ok("POST", "gift-cards", pass).await;
    purchase(&show, &show.hold(&[0, 1, 2]).await, &[pass["code"].as_str().unwrap()]).await;
    let starts_at_ms = show.house.app.selling.performance(show.performance).unwrap().schedule.starts_at_ms;
    let earlier = jiff::Timestamp::from_millisecond(starts_at_ms as i64 - 3 * 86_400_000).unwrap();
    let path =
        format!("/organizer/venues/{}/reports/distributor.csv?from={}", venue(&show), earlier.strftime("%F"));
    let report = organizer_browser(&show.house).get(&path).await;
    for row in [",Adult,1,45.00,", ",Adult (pass),2,16.00,"] {
        assert!(body_text(&report).contains(row), "{row} is not in {report:?}");
    }
    show.close().await;
}
