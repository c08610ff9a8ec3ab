//! Baskets and gift cards in a till's API and printouts.

use marquee_config::Settings;
use marquee_ledger::OfficeId;
use marquee_ledger::gift_cards::CardCode;
use serde_json::{Value, json};

use super::{OfficeClient, best_seats_sale, set_up_box_office, till_path};
use crate::gift_cards::sales::{gift_card, offer, pdf_text};
use crate::web::pages::body_text;

pub(super) async fn printout(clerk: &OfficeClient, office: OfficeId, receipt: u64) -> String {
    pdf_text(
        &clerk.send("GET", &till_path(office, &format!("/receipts/{receipt}/print.pdf")), Value::Null).await,
    )
}

pub(super) fn printed_code(text: &str) -> Option<&str> {
    text.split_whitespace().find(|word| word.len() == 19 && CardCode::parse(word).is_some())
}

#[tokio::test]
async fn a_cards_code_prints_only_from_its_payment_until_the_closing() {
    let (show, office, _organizer, clerk) = set_up_box_office(Settings::default()).await;
    let product = offer(&show, &gift_card()).await;
    clerk.poll_until(&till_path(office, "/products"), "/cards/0/id", json!(product)).await;
    let till_transactions = till_path(office, "/trades");
    let tickets = json!([best_seats_sale(show.performance, 1)]);
    let sale = json!({"tickets": tickets, "cards": [{"product_id": product, "amount": 20_000}]});
    let request = json!({"basket": {"sale": sale}, "tender": "card"});
    let quote = clerk.post(&till_path(office, "/quotes"), request.clone()).await;
    for _attempt in 0..2 {
        let receipt = clerk
            .send_with_key(Some("a-basket-is-sold-once"), "POST", &till_transactions, request.clone())
            .await
            .json();
        assert_eq!((&receipt["number"], &receipt["card_due"]), (&json!(3), &quote["amount"]), "{receipt}");
        assert_eq!(receipt["basket"]["amount"], quote["amount"]);
        assert_eq!(receipt["booking"]["card_product"], "Gift card");
    }
    assert_eq!(printed_code(&printout(&clerk, office, 3).await), None);
    clerk.post(&till_path(office, "/receipts/3/card"), json!({"is_confirmed": true})).await;
    let paper = printout(&clerk, office, 2).await;
    assert!(paper.contains("receipt 2–3") && !paper.contains(", 9000"), "{paper}");
    let code = printed_code(&paper).unwrap();

    let pay = |code: &str| json!({"basket": {"sale": {"tickets": tickets, "gift_cards": [code]}}, "tender": "cash"});
    let wrong = clerk.send("POST", &till_transactions, pay("NO-SUCH-CARD")).await;
    assert_eq!(wrong.json()["code"], "gift-card-unknown");
    let price = quote["ticket_prices"][0].as_i64().unwrap();
    let paid = clerk.post(&till_transactions, pay(code)).await;
    assert_eq!((&paid["amount"], &paid["gift_cards"]), (&json!(0), &json!(price)));
    let balance = clerk.post(&till_path(office, "/balance-checks"), json!({"code": code})).await;
    assert_eq!(balance["balance"], 20_000 - price);
    assert_eq!(paid["balances"], json!([balance]));

    let closing = clerk.post(&till_path(office, "/closing"), json!({"counted": 10_000})).await;
    assert_eq!((&closing["difference"], &closing["gift_cards"]), (&json!(0), &json!(price)));
    assert_eq!(closing["sums"]["tickets_sold"], 2);
    assert_eq!(closing["gift_cards_sold"], 20_000);
    assert!(printout(&clerk, office, 5).await.contains("Gift cards and passes sold"));
    assert_eq!(printed_code(&printout(&clerk, office, 3).await), None);
    let export = clerk.send("GET", &till_path(office, "/receipts/5/session.csv"), Value::Null).await;
    assert!(body_text(&export).contains(",tax,gift_cards") && !body_text(&export).contains(code));
}
