//! Exchanges at a till.

use marquee_config::Settings;
use serde_json::{Value, json};

use super::{best_seats_sale, set_up_box_office, till_path};
use crate::back_office::organizer_browser;

#[tokio::test]
async fn till_charges_only_the_difference_for_an_online_ticket() {
    let (show, office, _organizer, clerk) = Box::pin(set_up_box_office(Settings::default())).await;
    let path = |rest: &str| till_path(office, rest);
    let child = json!({"best_available": {"quantity": 1, "concessions": ["child"]}});
    let hold = show.post(&show.performance_path("holds"), &[], &child).await.json();
    let old = show.book(&hold, "card_ok").await.json();

    let dates = clerk.get(&format!("offices/{office}/performances?limit=1")).await;
    let ticket = json!({"price_category": dates["items"][0]["prices"][0]["price_category"]});
    let quoted = json!({"performance_id": show.performance, "tickets": [ticket]});
    let form =
        json!({"is_exchange": true, "sale": quoted, "return": {"booking_id": old["id"]}, "tender": "card"});
    let quote = clerk.post(&path("/quotes"), form).await;
    assert_eq!(
        json!([quote["amount"], quote["credit"], quote["refund_tender"]]),
        json!([2_500, 2_000, null])
    );

    let mut form =
        json!({"is_exchange": true, "sale": best_seats_sale(show.performance, 1), "tender": "card"});
    clerk.send("POST", &path("/trades"), form.clone()).await.assert_problem(422, "invalid");
    form["return"] = json!({"booking_id": old["id"], "reason": "An adult comes instead"});
    let declined = clerk.post(&path("/trades"), form.clone()).await;
    assert_eq!(declined["is_exchange_pending"], true);
    let ticket = &declined["booking"]["tickets"][0];
    assert!(ticket["code"].is_string(), "{declined}");
    let mut void = json!({"return": {"booking_id": declined["sold"]["booking_id"]}, "tender": "card"});
    assert_eq!(clerk.post(&path("/quotes"), void.clone()).await["amount"], -2_500);
    void["return"]["ticket_ids"] = json!([ticket["id"]]);
    void["return"]["reason"] = json!("Declined");
    let voided = clerk.post(&path("/trades"), void).await;
    assert_eq!(json!([voided["amount"], voided["card_due"]]), json!([-2_500, null]));

    let receipt = clerk.post(&path("/trades"), form).await;
    let amounts =
        json!([receipt["kind"], receipt["amount"], receipt["card_due"], receipt["returned"]["amount"]]);
    assert_eq!(amounts, json!(["exchange", 2_500, 2_500, 2_000]));
    let receipt_path = path(&format!("/receipts/{}", receipt["number"]));
    clerk.post(&format!("{receipt_path}/card"), json!({"is_confirmed": true})).await;
    let printed = clerk.send("GET", &format!("{receipt_path}/print.pdf"), Value::Null).await;
    assert!(printed.body.starts_with(b"%PDF"), "{printed:?}");

    // The gateway refunds the first 20.00.
    let form = json!({"return": {"booking_id": receipt["booking"]["id"]}, "tender": "cash"});
    let quote = clerk.post(&path("/quotes"), form).await;
    assert_eq!(json!([quote["amount"], quote["refund_tender"]]), json!([-2_500, "card"]));
    show.close().await;
}

#[tokio::test]
async fn exports_show_the_money_of_each_tender() {
    let (show, office, organizer, clerk) = Box::pin(set_up_box_office(Settings::default())).await;
    let child = json!({"best_available": {"quantity": 1, "concessions": ["child"]}});
    let hold = show.post(&show.performance_path("holds"), &[], &child).await.json();
    let old = show.book(&hold, "card_ok").await.json();
    let sale = best_seats_sale(show.performance, 1);
    let back = json!({"booking_id": old["id"], "reason": "Upgrade"});
    let form = json!({"is_exchange": true, "sale": sale, "return": back, "tender": "cash"});
    clerk.post(&till_path(office, "/trades"), form).await;

    // The new ticket costs 45.00, of which the old ticket's credit pays 20.00.
    let settlement = organizer.get("accounting/settlement?from=2020-01-01&to=2999-01-01").await;
    let payments = json!([
        {"currency": "USD", "payment_method": "gateway", "received": 2_000, "refunded": 0, "amount": 2_000},
        {"currency": "USD", "payment_method": "cash", "received": 2_500, "refunded": 0, "amount": 2_500},
    ]);
    assert_eq!(settlement["payments"], payments);

    let mut browser = organizer_browser(&show.house);
    for (per, prefix) in [("order", ""), ("ticket", "order_")] {
        let export = browser.get(&format!("/organizer/events/{}/orders.csv?per={per}", show.event)).await;
        let mut reader = csv::Reader::from_reader(&export.body[..]);
        let names = reader.headers().unwrap().clone();
        let column = |name: &str| names.iter().position(|known| known == name).unwrap();
        let amounts = ["paid_gateway", "paid_cash", "exchange_credit", "refunded"]
            .map(|name| column(&format!("{prefix}{name}")));
        let mut rows: Vec<csv::StringRecord> = reader.records().map(Result::unwrap).collect();
        rows.sort_by_key(|row| &row[column("channel")] != "online");
        assert_eq!(amounts.map(|index| &rows[0][index]), ["20.00", "0.00", "-20.00", "0.00"]);
        assert_eq!(amounts.map(|index| &rows[1][index]), ["0.00", "25.00", "20.00", "0.00"]);
        assert_eq!(&rows[1][column("payment_method")], "split");
    }
    show.close().await;
}
