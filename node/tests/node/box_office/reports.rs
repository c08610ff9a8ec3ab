//! Box office reports and order exports after a day at the till.

use marquee_config::Settings;
use serde_json::{Value, json};

use super::{best_seats_sale, expect_str, set_up_box_office, till_path};
use crate::organizer::organizer_browser;
use crate::pages::body_text;

#[tokio::test]
async fn reports_and_exports_account_for_counter_sales() {
    let (show, office, organizer, clerk) = set_up_box_office(Settings::default()).await;
    let (performance, trades) = (show.performance, till_path(office, "/trades"));
    let booking = clerk.sell(office, performance, 4).await;
    let return_ticket = |index: usize| {
        let tickets = [&booking["tickets"][index]["id"]];
        json!({"return": {"booking_id": booking["id"], "ticket_ids": tickets, "reason": "Ill"}, "tender": "cash"})
    };
    clerk.post(&trades, return_ticket(0)).await;
    for (tender, quantity) in [("invoice", 1), ("free", 2)] {
        let sale =
            json!({"sale": best_seats_sale(performance, quantity), "tender": tender, "note": "School"});
        clerk.post(&trades, sale).await;
    }
    clerk.post(&till_path(office, "/closing"), json!({"counted": 23_000})).await;
    clerk.post(&till_path(office, "/opening"), json!({"currency": "USD", "float": 10_000})).await;
    clerk.post(&trades, return_ticket(1)).await;
    assert_eq!(clerk.scan(json!({"code": booking["tickets"][2]["code"]})).await, "admitted");

    let venue = show.house.app.selling.performance_details(performance).unwrap().venue.id;
    let report = organizer.get(&format!("venues/{venue}/reports?from=2020-01-01")).await;
    let figures = |table: &str, names: &[&str]| -> Value {
        names.iter().map(|name| report[table][0][*name].clone()).collect()
    };
    assert_eq!(figures("closings", &["expected", "counted", "difference"]), json!([23_500, 23_000, -500]));
    assert_eq!(figures("takings", &["cash", "card", "invoice"]), json!([9_000, 0, 4_500]));
    let earlier = organizer.get(&format!("venues/{venue}/reports?to=2020-01-31")).await;
    assert_eq!((&earlier["from"], &earlier["closings"]), (&json!("2020-01-01"), &json!([])));
    let backward = format!("venues/{venue}/reports?from=2020-02-01&to=2020-01-31");
    organizer.send("GET", &backward, Value::Null).await.assert_problem(400, "invalid-query");

    let mut browser = organizer_browser(&show.house);
    let (reports, orders) = (
        format!("/organizer/venues/{venue}/reports"),
        format!("/organizer/performances/{performance}/orders"),
    );
    let number = expect_str(&booking["number"]);
    for (path, expected) in [
        (format!("{reports}?from=2020-01-01"), "$235.00"),
        (format!("{reports}.csv?report=clerks&from=2020-01-01"), "\r\nKim,1,45.00,1,45.00,2,USD\r\n"),
        (orders.clone(), "$90.00"),
        (orders.clone(), "data-status=\"unpaid_invoice\""),
        (format!("{orders}.csv"), number),
        (format!("{orders}.csv"), ",admitted,20"),
        (format!("{orders}.csv"), ",box_office,invoice,0.00,45.00,"),
        (format!("{orders}.csv?per=order"), ",box_office,cash,90.00,0.00,180.00,90.00,USD,4,2,1,"),
    ] {
        let response = browser.get(&path).await;
        assert!(body_text(&response).contains(expected), "{path}: {}", body_text(&response));
    }
    assert!(browser.get(&format!("{orders}.xlsx")).await.body.starts_with(b"PK"));
    show.close().await;
}
