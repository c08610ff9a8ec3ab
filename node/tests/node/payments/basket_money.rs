//! The money that the back office reports for each performance of a basket.

use std::collections::BTreeMap;
use std::time::Duration;

use serde_json::json;

use crate::back_office::organizer_browser;
use crate::checkout::baskets::{add_play, hold, purchase};
use crate::checkout::page::assert_shows;
use crate::fixtures::sales_fixture::SalesFixture;
use crate::web::pages::{body_text, field_value};

#[tokio::test]
async fn a_canceled_performance_reports_the_refund_that_another_order_owes() {
    let show = Box::pin(SalesFixture::open()).await;
    let fee = json!({"fees": [{"name": "Service", "per": "order", "percent": "10"}]});
    let hamlet = add_play(&show, "Hamlet", 1, json!({})).await;
    let medea = add_play(&show, "Medea", 2, fee).await;
    let body = purchase(&[&hold(&show, &hamlet).await, &hold(&show, &medea).await], "card_refund_fails");
    let bought = show.post("/v1/purchases", &[("prefer", "wait=30")], &body).await.json();
    assert_eq!(bought["total"]["amount"], 9_450, "{bought}");

    let mut seller = organizer_browser(&show.house);
    let action = format!("/organizer{medea}/cancellation");
    let preview = seller.get(&action).await;
    assert_shows(&preview, 200, &["$49.50"]);
    let version = field_value(&preview, "version");
    seller.submit(&preview, &action, &[("version", &version), ("reason", "Illness")]).await;
    let app = &show.house.app;
    let payer = bought["id"].as_str().unwrap().parse().unwrap();
    let failed = async {
        while app.selling.order_with_receipt(payer).unwrap().unwrap().order.debts().is_empty() {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    };
    tokio::time::timeout(Duration::from_secs(30), failed).await.unwrap();

    assert_shows(&seller.get(&format!("/organizer{medea}")).await, 200, &["Refunds not yet paid: 1."]);
    let venue_id = app.selling.performance_details_or_draft(show.performance).unwrap().venue.id;
    let balances = format!("/organizer/venues/{venue_id}/balances");
    let venue = seller.get(&balances).await;
    assert_shows(&venue, 200, &["Medea", "$49.50"]);
    assert!(!body_text(&venue).contains("Hamlet"));
    for (path, owed, share) in [(&hamlet, "0.00", "-49.50"), (&medea, "49.50", "49.50")] {
        let id = path.trim_start_matches("/performances/");
        let listed = seller.get(&format!("{balances}?performance={id}")).await;
        assert_eq!(body_text(&listed).contains("$49.50"), *path == medea);
        let export = seller.get(&format!("/organizer{path}/orders.csv?per=order")).await;
        let mut rows =
            csv::Reader::from_reader(&export.body[..]).into_deserialize::<BTreeMap<String, String>>();
        let row = rows.next().unwrap().unwrap();
        assert_eq!([&row["refunds_owed"], &row["basket_share"]], [owed, share]);
    }
    show.close().await;
}
