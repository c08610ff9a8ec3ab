//! The controls on clerks who handle gift cards and refunds. A seat costs $45.00.

use marquee_config::Settings;
use marquee_ledger::OfficeId;
use marquee_state::accounts::Role;
use serde_json::{Value, json};

use super::baskets::{printed_code, printout};
use super::{OfficeClient, best_seats_sale, expect_str, set_up_box_office, till_path};
use crate::back_office::organizer_browser;
use crate::fixtures::sales_fixture::SalesFixture;
use crate::gift_cards::sales::{gift_card, offer};
use crate::web::pages::body_text;

async fn offer_at_till(show: &SalesFixture, clerk: &OfficeClient, office: OfficeId) -> String {
    let product = offer(show, &gift_card()).await;
    clerk.poll_until(&till_path(office, "/products"), "/cards/0/id", json!(product)).await;
    product
}

fn card_sale(product: &str, amount: i64, code: Option<&str>) -> Value {
    json!({"basket": {"sale": {"cards": [{"product_id": product, "amount": amount, "code": code}]}}, "tender": "cash"})
}

#[tokio::test]
async fn voids_returns_and_payouts_without_seats_reach_the_report_and_the_closing() {
    let (show, office, organizer, clerk) = set_up_box_office(Settings::default()).await;
    let product = offer_at_till(&show, &clerk, office).await;
    let till_transactions = till_path(office, "/trades");
    let earlier = clerk.post(&till_transactions, card_sale(&product, 3_000, None)).await;
    let booking = clerk.sell(office, show.performance, 1).await;
    let closing = clerk.post(&till_path(office, "/closing"), json!({"counted": 17_500})).await;
    assert_eq!(closing["reversals"], Value::Null);

    clerk.post(&till_path(office, "/opening"), json!({"currency": "USD", "float": 10_000})).await;
    let sale = clerk.post(&till_transactions, card_sale(&product, 20_000, None)).await;
    let void = json!({"void": {"receipt": sale["number"], "reason": "Mistake"}});
    clerk.post(&till_transactions, json!({"basket": void, "tender": "cash"})).await;
    let back = |booking: &Value| json!({"booking_id": booking["id"], "reason": "Unwanted"});
    clerk
        .post(&till_transactions, json!({"basket": {"credit": back(&earlier["booking"])}, "tender": "cash"}))
        .await;
    organizer.post(&format!("bookings/{}/cancellation", expect_str(&booking["id"])), json!({})).await;
    clerk.post(&till_transactions, json!({"return": back(&booking), "tender": "cash"})).await;
    let closing = clerk.post(&till_path(office, "/closing"), json!({"counted": 5_500})).await;
    assert_eq!(
        closing["reversals"],
        json!({"voided": 20_000, "returned": 3_000, "returned_cards": 23_000, "paid_out": 4_500})
    );
    let slip = printout(&clerk, office, closing["number"].as_u64().unwrap()).await;
    for expected in ["Refunds, same session", "$200.00", "$230.00", "Owed refunds paid out"] {
        assert!(slip.contains(expected), "{expected} is not in {slip}");
    }

    let venue = show.house.app.selling.performance(show.performance).unwrap().venue;
    let report = organizer.get(&format!("venues/{venue}/reports?from=2020-01-01")).await;
    assert_eq!(report["clerks"][0]["paid_out"], 4_500);
    let [takings] = report["takings"].as_array().unwrap().as_slice() else { panic!("{report}") };
    assert!(takings["seller_id"].is_string() && takings["cash"] == 3_000, "{takings}");
    let path = format!("/organizer/venues/{venue}/reports.csv?report=clerks&from=2020-01-01");
    let export = organizer_browser(&show.house).get(&path).await;
    assert!(
        body_text(&export).contains(",refunds_paid_out\r\nKim,0,200.00,0,30.00,0,USD,45.00\r\n"),
        "{export:?}"
    );
    show.close().await;
}

#[tokio::test]
async fn a_payout_is_reported_even_if_its_return_gives_back_no_more_than_the_price() {
    let (show, office, organizer, clerk) = set_up_box_office(Settings::default()).await;
    let booking = clerk.sell(office, show.performance, 1).await;
    let refunds = format!("bookings/{}/refunds", expect_str(&booking["id"]));
    organizer.post(&refunds, json!({"amount": 1_000, "reason": "Bad view"})).await;
    let back = json!({"booking_id": booking["id"], "reason": "Unwanted"});
    let receipt = clerk.post(&till_path(office, "/trades"), json!({"return": back, "tender": "cash"})).await;
    assert_eq!(receipt["amount"], -4_500);
    let closing = clerk.post(&till_path(office, "/closing"), json!({"counted": 10_000})).await;
    assert_eq!(closing["reversals"]["paid_out"], 1_000);
    show.close().await;
}

#[tokio::test]
async fn a_clerk_can_neither_print_nor_guess_the_codes_of_others() {
    let (show, office, organizer, clerk) = set_up_box_office(Settings::default()).await;
    let product = offer_at_till(&show, &clerk, office).await;
    let till_transactions = till_path(office, "/trades");
    organizer.post(&till_transactions, card_sale(&product, 5_000, Some("245"))).await;
    let receipt = organizer.post(&till_transactions, card_sale(&product, 5_000, None)).await["number"]
        .as_u64()
        .unwrap();
    let own = printout(&organizer, office, receipt).await;
    let generated = printed_code(&own).unwrap();
    let other = printout(&clerk, office, receipt).await;
    assert!(printed_code(&other).is_none() && other.contains("The code prints only"), "{other}");

    // Balance checks and quotes share one limit.
    let checks = till_path(office, "/balance-checks");
    let quotes = till_path(office, "/quotes");
    let tickets = [best_seats_sale(show.performance, 1)];
    let pay = |code: &str| json!({"basket": {"sale": {"tickets": tickets, "gift_cards": [code]}}, "tender": "cash"});
    for guess in 0..10 {
        clerk.post(&checks, json!({"code": "245"})).await;
        let checked = clerk.send("POST", &checks, json!({"code": format!("3{guess}")})).await;
        checked.assert_problem(422, "gift-card-unknown");
        clerk.send("POST", &quotes, pay(&format!("4{guess}"))).await.assert_problem(422, "gift-card-unknown");
    }
    clerk.send("POST", &checks, json!({"code": "245"})).await.assert_problem(429, "gift-card-guesses");
    clerk.send("POST", &till_transactions, pay("245")).await.assert_problem(429, "gift-card-guesses");
    clerk.post(&till_transactions, pay(generated)).await;
    organizer.post(&till_transactions, pay("245")).await;
    show.close().await;
}

#[tokio::test]
async fn an_operators_exchange_in_the_session_of_the_sale_is_a_return_under_their_name() {
    let (show, office, _organizer, clerk) = set_up_box_office(Settings::default()).await;
    // The fixture's organizer has no account, and so no name.
    let session = show.sign_up("olga@example.com", "Olga").await;
    let account = show.get("/v1/accounts/me", &[("authorization", &session)]).await.json();
    let bearer = show.bearer(expect_str(&account["id"]).parse().unwrap(), &[Role::Operator]);
    let operator = OfficeClient { bearer, ..clerk.clone() };
    let booking = clerk.sell(office, show.performance, 1).await;
    let back = json!({"booking_id": booking["id"], "reason": "Another seat"});
    let sale = best_seats_sale(show.performance, 1);
    let exchange = json!({"is_exchange": true, "sale": sale, "return": back, "tender": "cash"});
    operator.post(&till_path(office, "/trades"), exchange).await;
    let venue = show.house.app.selling.performance(show.performance).unwrap().venue;
    let path = format!("/organizer/venues/{venue}/reports.csv?report=clerks&from=2020-01-01");
    let export = body_text(&organizer_browser(&show.house).get(&path).await).to_owned();
    assert!(export.contains("Olga,0,0.00,1,45.00,0,USD"), "{export}");
    show.close().await;
}
