//! Best-available seat selection, from the seat map drawing to the checkout page.

use marquee_state::accounts::Role;
use serde_json::{Value, json};

use crate::fixtures::sales_fixture::{ORGANIZER, SalesFixture};
use crate::web::pages::{Browser, assert_page, body_text};

/// Draws ten rows of ten seats facing a stage of the given shape. `block` and `drawing` supply extra fields.
fn auditorium_drawing(shape: &str, mut block: Value, mut drawing: Value) -> Value {
    block["rows"] = json!("A-J");
    block["seats"] = json!(10);
    block["at"] = json!([0, 5]);
    drawing["stage"] = json!({"shape": shape, "outline": [[-4, 0], [4, 0], [4, 1], [-4, 1]]});
    drawing["sections"] = json!([{"key": "s", "name": "Stalls", "price_category": "a", "blocks": [block]}]);
    drawing
}

/// Creates a venue with a hall from the seat map drawing, and puts a performance on sale there. Returns the
/// hall id and the performance id.
async fn put_on_sale(show: &SalesFixture, country: &str, mut drawing: Value) -> (String, String) {
    let bearer = show.bearer(ORGANIZER, &[Role::Organizer]);
    let make = async |path: &str, body: Value| {
        let made = show.post(path, &[("authorization", &bearer)], &body).await;
        assert_eq!(made.status, 201, "{made:?}");
        made.json()["id"].as_str().unwrap().to_owned()
    };
    let venue = json!({"kind": "theater", "name": "Rex", "address": "1 Main Street", "city": "Dublin",
                       "country": country, "zip": "94568", "time_zone": "UTC"});
    let venue = make("/v1/venues", venue).await;
    drawing["price_categories"] = json!([{"key": "a", "name": "Standard", "color": "#aa0000"}]);
    let hall = make(&format!("/v1/venues/{venue}/halls"), json!({"name": "One", "seat_map": drawing})).await;
    let date = json!({"event_id": show.event, "hall_id": hall, "starts_at": "2099-06-05T19:30",
                      "currency": "USD", "prices": [{"category": "a", "amount": 1000}]});
    (hall, make("/v1/performances", date).await)
}

/// Holds seats for each party in turn and returns the first seat of each, such as `G5 F4`.
async fn seat_parties(show: &SalesFixture, performance: &str, parties: &[u32]) -> String {
    let mut firsts = Vec::new();
    for quantity in parties {
        let wish = json!({"best_available": {"quantity": quantity}});
        let held = show.post(&format!("/v1/performances/{performance}/holds"), &[], &wish).await.json();
        firsts.push(["row", "number"].map(|part| held["seats"][0][part].as_str().unwrap()).concat());
    }
    firsts.join(" ")
}

#[tokio::test]
async fn best_seats_surround_the_focal_point_and_survive_a_seat_map_round_trip() {
    let show = SalesFixture::open().await;
    let none = || json!({});
    let hidden = |rows: &str, seats: &str| json!({"restricted_view": [{"rows": rows, "seats": seats}]});
    let mut ranked = auditorium_drawing("screen", json!({"rank": 5}), none());
    ranked["sections"][0]["rows"] =
        json!([{"label": "Z", "rank": 0, "seats": [{"number": "1", "x": 0, "y": 20}]}]);
    let mut club = auditorium_drawing("stage", none(), json!({"focal_point": [-21, 5]}));
    club["sections"][0]["tables"] =
        json!([{"labels": "1", "prefix": "T", "chairs": 4, "at": [-20, 5], "columns": 1}]);
    let halls: [(&str, Value, &[u32], &str); 8] = [
        ("three at a table for four", club, &[3], "T11"),
        (
            "a cinema fills from the middle",
            auditorium_drawing("screen", none(), none()),
            &[2, 2, 2, 2],
            "G5 F5 H5 G3",
        ),
        ("a theater fills from the front", auditorium_drawing("stage", none(), none()), &[2, 2], "A5 A3"),
        (
            "explicit focal point",
            auditorium_drawing("screen", none(), json!({"focal_point": [2, 7.4]})),
            &[2],
            "C7",
        ),
        (
            "focal point outside the hall",
            auditorium_drawing("stage", none(), json!({"focal_point": [0, 900]})),
            &[2],
            "J5",
        ),
        (
            "restricted view behind a pillar",
            auditorium_drawing("screen", hidden("F-G", "5"), none()),
            &[4],
            "H4",
        ),
        (
            "restricted-view seats come last",
            auditorium_drawing("stage", hidden("A-I", "1-10"), none()),
            &[8, 4, 2],
            "J1 A4 J9",
        ),
        ("explicit ranks in a cinema", ranked, &[1], "Z1"),
    ];
    for (what, drawing, parties, expected) in halls {
        let (hall, performance) = put_on_sale(&show, "US", drawing).await;
        assert_eq!(seat_parties(&show, &performance, parties).await, expected, "{what}");
        let traced = show.get(&format!("/v1/halls/{hall}/seat-map"), &[]).await.json();
        let (_hall, again) = put_on_sale(&show, "US", traced).await;
        assert_eq!(seat_parties(&show, &again, parties).await, expected, "{what}, traced");
    }
    show.close().await;
}

#[tokio::test]
async fn checkout_shows_table_and_legal_button_text_and_links_back_after_expiry() {
    let show = SalesFixture::open().await;
    let tables = json!([{"labels": "1-2", "chairs": 4, "at": [0, 0], "columns": 2}]);
    let club = json!({"sections": [{"key": "r", "name": "Room", "price_category": "a", "tables": tables}]});
    for (country, language, place, button) in [
        ("US", "en", "Room, Table 1, seat 2", ">Pay $20.00<"),
        ("IE", "en", "Room, Table 1, seat 2", ">Order with obligation to pay · $20.00<"),
        ("US", "es", "Room, mesa 1, asiento 2", ">Pagar 20,00"),
        ("ES", "es", "Room, mesa 1, asiento 2", ">Pedido con obligación de pago"),
        ("US", "de", "Room, Tisch 1, Platz 2", ">Zahlungspflichtig bestellen"),
    ] {
        let (_hall, performance) = put_on_sale(&show, country, club.clone()).await;
        let mut browser = Browser::new(&show.house);
        let path = format!("/performances/{performance}");
        let map = browser.get(&path).await;
        browser.submit(&map, "/language", &[("lang", language), ("back", "/")]).await;
        let held = browser.submit(&map, &format!("{path}/hold"), &[("quantity", "2")]).await;
        let checkout = browser.follow(&held).await;
        assert!(
            body_text(&checkout).contains(place) && body_text(&checkout).contains(button),
            "{}",
            body_text(&checkout)
        );

        browser.submit(&checkout, &format!("{}/release", held.header("location")), &[]).await;
        browser.submit(&map, "/language", &[("lang", "en"), ("back", "/")]).await;
        let over = browser.follow(&held).await;
        assert_page(&over, 410, "Your reservation has expired");
        assert!(body_text(&over).contains(&format!("href=\"{path}#again\"")), "{}", body_text(&over));
    }
    show.close().await;
}
