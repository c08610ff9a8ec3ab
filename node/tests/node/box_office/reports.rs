//! Box office reports and order exports after a day at the till.

use marquee_config::Settings;
use marquee_ledger::pricing::FeeScope;
use marquee_state::catalog::program_day;
use serde_json::{Value, json};

use super::{best_seats_sale, expect_str, set_up_box_office, till_path};
use crate::back_office::organizer_browser;
use crate::pricing::order_lines::set_rules_with_fee;
use crate::web::pages::body_text;

#[tokio::test]
async fn distributor_report_has_the_valid_tickets_of_seven_program_days() {
    let (show, office, _organizer, clerk) = set_up_box_office(Settings::default()).await;
    set_rules_with_fee(&show, "10", FeeScope::Ticket).await;
    let purchase = json!({
        "performance_id": show.performance, "seats": [show.seat_id(0).await], "donation": 300,
        "email": "ada@example.com", "payment": {"method": "card_ok"}, "answers": {"diet": "Vegan"},
    });
    let booked =
        show.post(&format!("/v1/events/{}/bookings", show.event), &[("prefer", "wait=30")], &purchase).await;
    assert_eq!(booked.status, 201);
    let till_transactions = till_path(office, "/trades");
    let booking = clerk.sell(office, show.performance, 2).await;
    let returned =
        json!({"booking_id": booking["id"], "ticket_ids": [booking["tickets"][0]["id"]], "reason": "Ill"});
    clerk.post(&till_transactions, json!({"return": returned, "tender": "cash"})).await;
    clerk
        .post(
            &till_transactions,
            json!({"sale": best_seats_sale(show.performance, 2), "tender": "free", "note": "Press"}),
        )
        .await;

    let details = show.house.app.selling.performance_details(show.performance).unwrap();
    let day = program_day::at(&details.zone, details.performance.schedule.starts_at_ms);
    let report = format!("/organizer/venues/{}/reports/distributor", details.venue.id);
    let expected = [
        format!("Fox Theater,Harbour Lights,{day},Adult,2,103.40,9.40,4.00,90.00,USD"),
        format!("Fox Theater,Harbour Lights,{day},Adult (free),2,0.00,0.00,0.00,0.00,USD"),
    ];
    let mut browser = organizer_browser(&show.house);
    for (offset, rows) in [(-7, 0), (-6, 2), (0, 2), (1, 0)] {
        let from = day.saturating_add(jiff::Span::new().days(offset));
        let export = browser.get(&format!("{report}.csv?from={from}&event={}", show.event)).await;
        assert_eq!(export.status, 200);
        assert_eq!(body_text(&export).lines().skip(1).collect::<Vec<_>>(), expected[..rows]);
    }
    let page = browser.get(&format!("{report}?from={day}")).await;
    assert_eq!(body_text(&page).matches("$90.00").count(), 2, "one row and the total");
    assert_eq!(browser.get(&format!("{report}?from=soon")).await.status, 400);
    show.close().await;
}

#[tokio::test]
async fn reports_and_exports_account_for_counter_sales() {
    let (show, office, organizer, clerk) = set_up_box_office(Settings::default()).await;
    let performance = show.performance;
    let till_transactions = till_path(office, "/trades");
    let booking = clerk.sell(office, performance, 4).await;
    let return_ticket = |index: usize| {
        let tickets = [&booking["tickets"][index]["id"]];
        json!({"return": {"booking_id": booking["id"], "ticket_ids": tickets, "reason": "Ill"}, "tender": "cash"})
    };
    clerk.post(&till_transactions, return_ticket(0)).await;
    for (tender, quantity) in [("invoice", 1), ("free", 2)] {
        let sale =
            json!({"sale": best_seats_sale(performance, quantity), "tender": tender, "note": "School"});
        clerk.post(&till_transactions, sale).await;
    }
    clerk.post(&till_path(office, "/closing"), json!({"counted": 23_000})).await;
    clerk.post(&till_path(office, "/opening"), json!({"currency": "USD", "float": 10_000})).await;
    clerk.post(&till_transactions, return_ticket(1)).await;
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
    let reports = format!("/organizer/venues/{venue}/reports");
    let orders = format!("/organizer/performances/{performance}/orders");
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
