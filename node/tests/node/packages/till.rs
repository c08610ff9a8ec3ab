//! Packages through the API, and the barcode of a series at the door.

use marquee_config::Settings;
use marquee_ledger::PerformanceId;
use marquee_services::door::old_barcodes::barcode_digest;
use serde_json::{Value, json};

use crate::box_office::{OfficeClient, expect_str, set_up_box_office};
use crate::fixtures::sales_fixture::SalesFixture;

/// Schedules two performances in `year`, and returns them with the definition of their series.
pub(crate) async fn season(
    show: &SalesFixture,
    organizer: &OfficeClient,
    year: u16,
) -> (Vec<PerformanceId>, Value) {
    let hall = show.house.app.selling.performance(show.performance).unwrap().hall;
    let mut dates: Vec<PerformanceId> = Vec::new();
    for month in ["01", "02"] {
        let performance = json!({
            "event_id": show.event, "hall_id": hall, "starts_at": format!("{year}-{month}-01T19:30"), "currency": "USD",
            "prices": [{"category": "best", "amount": 4_000}, {"category": "floor", "amount": 1_000}],
        });
        dates.push(expect_str(&organizer.post("performances", performance).await["id"]).parse().unwrap());
    }
    let prices = json!([{"category": "best", "concession": "adult", "amount": 6_001}]);
    let series = json!({"name": "Fridays", "performance_ids": dates, "prices": prices});
    (dates, series)
}

fn path_of(package: &Value) -> String {
    format!("packages/{}", expect_str(&package["id"]))
}

/// Buys one seat of a series, and returns the bookings.
pub(crate) async fn subscribe(guest: &OfficeClient, package: &Value) -> Value {
    let seats = json!({"performance_id": package["remaining_performance_ids"][0], "selection": {"best_available": {"quantity": 1}}});
    let held = guest.post(&format!("{}/holds", path_of(package)), json!({"performances": [seats]})).await;
    let holds = held["holds"].as_array().unwrap().iter();
    let holds: Vec<Value> =
        holds.map(|hold| json!({"hold_id": hold["id"], "hold_token": hold["token"]})).collect();
    let purchase = |holds: &[Value]| json!({"holds": holds, "email": "ada@example.com", "name": "Ada", "payment": {"method": "card_ok"}});
    assert_eq!(
        guest.send("POST", "purchases", purchase(&holds[..1])).await.json()["code"],
        "package-incomplete"
    );
    guest.post("purchases", purchase(&holds)).await["bookings"].take()
}

#[tokio::test]
async fn one_barcode_admits_once_to_each_performance() {
    let (show, _office, organizer, clerk) = Box::pin(set_up_box_office(Settings::default())).await;
    let (dates, series) = season(&show, &organizer, 2098).await;
    let bookings = subscribe(&organizer.anonymous(), &organizer.post("packages", series).await).await;
    let barcode = expect_str(&bookings[0]["tickets"][0]["series_barcode"]);
    assert_eq!(
        clerk.scan(json!({"code": barcode, "performance_ids": [show.performance]})).await,
        "other_date"
    );
    let never_stored = format!("S{}{}", "7".repeat(32), &barcode[33..]);
    assert_eq!(clerk.scan(json!({"code": never_stored})).await, "unknown", "its order may have been lost");
    let without_venue = organizer.post("checkins", json!({"code": barcode, "gate": "Main"})).await;
    assert_eq!(without_venue["reason"], "unknown");
    for (index, date) in dates.into_iter().enumerate() {
        let ticket = &bookings[index]["tickets"][0];
        for (code, result) in
            [(barcode, "admitted"), (barcode, "used"), (expect_str(&ticket["code"]), "used")]
        {
            assert_eq!(clerk.scan(json!({"code": code, "performance_ids": [date]})).await, result);
        }
        let listed = clerk.get(&format!("performances/{date}/door")).await["series_barcodes"].take();
        assert_eq!(listed["tickets"][barcode_digest(date, barcode)]["id"], ticket["id"]);
        let refresh = format!("performances/{date}/door?series_version={}", expect_str(&listed["version"]));
        assert_eq!(clerk.get(&refresh).await["series_barcodes"], json!({"version": listed["version"]}));
    }
    show.close().await;
}

#[tokio::test]
async fn a_seller_manages_a_renewal() {
    let (show, _office, organizer, _clerk) = Box::pin(set_up_box_office(Settings::default())).await;
    let guest = organizer.anonymous();
    let previous = organizer.post("packages", season(&show, &organizer, 2098).await.1).await;
    let venue = show.house.app.selling.performance(show.performance).unwrap().venue;
    assert_eq!(guest.get(&format!("venues/{venue}/packages")).await["items"], json!([previous]));
    assert_eq!(guest.get(&path_of(&previous)).await["current_prices"][0]["singles_amount"], 8_000);
    subscribe(&guest, &previous).await;

    let (_dates, mut series) = season(&show, &organizer, 2099).await;
    let next = path_of(&organizer.post("packages", series.clone()).await);
    series["renewal"] = json!({"previous_package_id": previous["id"], "until": "2098-12-01T00:00:00Z"});
    assert_eq!(
        organizer.send_ok("PUT", &next, series.clone()).await["definition"]["renewal"],
        series["renewal"]
    );
    organizer.post(&format!("{next}/invitations"), Value::Null).await;
    let renewal = organizer.get(&format!("{next}/renewals")).await["items"][0].take();
    assert_eq!([expect_str(&renewal["email"]), expect_str(&renewal["status"])], ["ada@example.com", "open"]);

    assert_eq!(organizer.send("DELETE", &next, Value::Null).await.json()["code"], "package-in-use");
    organizer
        .send_ok("DELETE", &format!("{next}/renewals/{}", expect_str(&renewal["id"])), Value::Null)
        .await;
    organizer.send_ok("DELETE", &next, Value::Null).await;
    assert_eq!(guest.send("GET", &next, Value::Null).await.status, 404);
    show.close().await;
}
