//! Lists of orders.

use marquee_state::accounts::Role;
use serde_json::json;

use crate::back_office::{organizer_browser, signed_in_browser};
use crate::fixtures::sales_fixture::{STRANGER, SalesFixture};
use crate::fixtures::test_node::TestResponse;
use crate::web::pages::{Browser, body_text};

#[tokio::test]
async fn orders_are_paginated_and_search_covers_all_pages() {
    const ORDERS: usize = 63;
    let show = SalesFixture::open().await;
    let event = show.event;
    let seats = show.seat_map().await;
    let floor = seats["areas"][0]["id"].as_str().unwrap().to_owned();
    for (performance, count) in [(show.performance, ORDERS - 10), (show.other_performance, 10)] {
        let map = show.get(&format!("/v1/performances/{performance}/seats"), &[]).await.json();
        let floor = map["areas"][0]["id"].as_str().unwrap_or(&floor).to_owned();
        for nth in 0..count {
            let body = json!({
                "performance_id": performance, "areas": [{"area": floor, "quantity": 1}],
                "payment": {"method": "card_ok"}, "email": format!("guest{nth}@example.org"),
                "name": format!("=Guest {nth}"),
            });
            let bought =
                show.post(&format!("/v1/events/{event}/bookings"), &[("prefer", "wait=0")], &body).await;
            assert_eq!(bought.status, 201, "{bought:?}");
        }
    }
    let mut browser = organizer_browser(&show.house);
    let walk = async |browser: &mut Browser<'_>, path: String| {
        let mut ids = Vec::new();
        let mut pages = 0;
        let mut path = path;
        loop {
            let page = browser.get(&path).await;
            let shown = body_text(&page).split("data-testid=\"order\" data-id=\"").skip(1);
            ids.extend(shown.map(|rest| rest.split('"').next().unwrap().to_owned()));
            pages += 1;
            let Some((before, _)) = body_text(&page).split_once("rel=\"next\"") else { return (ids, pages) };
            let next = before.rsplit("href=\"").next().unwrap().split('"').next().unwrap();
            path = next.replace("&#38;", "&");
        }
    };
    let of_one = format!("/organizer/performances/{}/orders", show.performance);
    let (one, pages) = walk(&mut browser, of_one.clone()).await;
    assert_eq!((one.len(), pages), (ORDERS - 10, 2));
    assert!(one.is_sorted(), "orders are listed oldest first");
    let (all, pages) = walk(&mut browser, format!("/organizer/events/{event}/orders")).await;
    let distinct: std::collections::BTreeSet<_> = all.iter().collect();
    assert_eq!((all.len(), distinct.len(), pages), (ORDERS, ORDERS, 2));
    let (found, pages) = walk(&mut browser, format!("{of_one}?q=guest52")).await;
    assert_eq!((found.len(), pages), (1, 1));
    let (found, _) = walk(&mut browser, format!("/organizer/events/{event}/orders?q=guest7+floor")).await;
    assert_eq!(found.len(), 2, "one order per performance");
    let table = browser.get(&format!("{of_one}.csv")).await;
    assert_eq!(table.header("content-type"), "text/csv; charset=utf-8");
    assert!(table.body.starts_with("\u{feff}order,".as_bytes()), "Excel needs the byte order mark");
    assert_eq!(check_ticket_csv(&table), one, "one ticket per order");
    let table = browser.get(&format!("/organizer/events/{event}/orders.csv")).await;
    assert_eq!(check_ticket_csv(&table), all);
    show.close().await;
}

/// Checks the rows of a ticket CSV and returns their order ids. Each order has one ticket.
fn check_ticket_csv(table: &TestResponse) -> Vec<String> {
    let mut lines = csv::Reader::from_reader(&table.body[..]);
    let names = lines.headers().unwrap().clone();
    let column = |name: &str| names.iter().position(|known| known == name).unwrap();
    let read = |line: csv::StringRecord| {
        assert_eq!((&line[column("area")], &line[column("seat")]), ("Floor", ""), "{line:?}");
        assert_eq!((&line[column("price")], &line[column("currency")]), ("15.00", "USD"), "{line:?}");
        assert_eq!(line[column("buyer")], line[column("holder")], "{line:?}");
        assert!(
            line[column("buyer")].starts_with("'=Guest "),
            "spreadsheet formulas must be escaped: {line:?}"
        );
        line[column("order")].to_owned()
    };
    lines.records().map(|line| read(line.unwrap())).collect()
}

#[tokio::test]
async fn order_is_found_by_its_booking_number() {
    let show = SalesFixture::open().await;
    let booked = show.book(&show.hold(&[2]).await, "card_ok").await.json();
    let number = booked["number"].as_str().unwrap();
    assert!(number.len() <= 8, "{number}");
    let mut browser = organizer_browser(&show.house);
    for written in [number.to_owned(), number.to_lowercase().replace('-', "+")] {
        let found = browser.get(&format!("/organizer/orders?q={written}")).await;
        let order = booked["id"].as_str().unwrap();
        assert_eq!(found.header("location"), format!("/organizer/orders/{order}"), "{written}");
    }
    let mut stranger = signed_in_browser(&show.house, STRANGER, &[Role::Organizer]);
    let hidden = stranger.get(&format!("/organizer/orders?q={number}")).await;
    assert_eq!(hidden.status, 200);
    assert!(body_text(&hidden).contains("data-testid=\"no-orders\""));
    assert!(!body_text(&hidden).contains(booked["id"].as_str().unwrap()));
    // A mistyped number matches nothing and does not lead to another booking.
    let slip = format!("{number}0");
    assert_eq!(browser.get(&format!("/organizer/orders?q={slip}")).await.status, 200);
    // The number alone does not grant access to the booking.
    assert_eq!(show.get(&format!("/v1/bookings/{number}"), &[]).await.status, 404);
    show.close().await;
}
