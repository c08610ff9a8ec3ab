//! The seat page of a performance that has few or no tickets left, without JavaScript.

use marquee_state::accounts::Role;
use serde_json::{Value, json};

use crate::checkout::page::{add_performance, assert_shows};
use crate::fixtures::sales_fixture::{ORGANIZER, SalesFixture};
use crate::fixtures::test_node::TestResponse;
use crate::messaging::transactional_email::start_with_mail;
use crate::pricing::promo_codes::manage;
use crate::waitlist::{confirm, set_offers};
use crate::web::pages::{Browser, body_text, field_value};

const PARTY_FORM: &str = "data-testid=\"waitlist\"";

/// Adds a performance in a new hall. Only the code `FANS` unlocks a price for the category `rear`.
async fn add_night(show: &SalesFixture, sections: Value) -> String {
    let venue = show.house.app.selling.performance(show.performance).unwrap().venue;
    let hall = json!({"name": "Studio", "seat_map": {"sections": sections, "price_categories": [
        {"key": "front", "name": "Front", "color": "#2f6fed"}, {"key": "rear", "name": "Rear", "color": "#2f7d4f"},
    ]}});
    let bearer = show.bearer(ORGANIZER, &[Role::Organizer]);
    let hall = show.post(&format!("/v1/venues/{venue}/halls"), &[("authorization", &bearer)], &hall).await;
    assert_eq!(hall.status, 201, "{hall:?}");
    let fields = json!({
        "hall_id": hall.json()["id"], "concessions": ["adult", {"key": "insider", "hidden": true}],
        "prices": [{"category": "front", "amount": 1_500}, {"category": "rear", "concession": "insider", "amount": 900}],
    });
    let path = add_performance(show, &fields).await;
    let code = manage(show, "POST", "", json!({"code": "FANS", "concessions": ["insider"]})).await;
    assert_eq!(code.status, 201);
    Box::pin(set_offers(show, true)).await;
    path
}

/// Three standard seats beside a wheelchair space, two boxes of one seat each, and a balcony without a public price.
fn theater() -> Value {
    let stalls = json!({"rows": "A", "seats": 4, "at": [0, 0], "accessible": [{"rows": "A", "seats": "1"}]});
    json!([
        {"key": "stalls", "name": "Stalls", "price_category": "front", "blocks": [stalls]},
        {"key": "boxes", "name": "Boxes", "price_category": "front", "blocks": [{"rows": "B-C", "seats": 1, "at": [0, 4]}]},
        {"key": "balcony", "name": "Balcony", "price_category": "rear", "blocks": [{"rows": "D", "seats": 6, "at": [0, 9]}]},
    ])
}

#[track_caller]
fn assert_lacks(page: &TestResponse, part: &str) {
    assert!(!body_text(page).contains(part), "{part}: {}", body_text(page));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn wheelchair_spaces_and_unlocked_seats_stay_on_sale_after_a_sell_out() {
    let (show, _catcher) = start_with_mail().await;
    let mut browser = Browser::new(&show.house);
    let path = Box::pin(add_night(&show, theater())).await;
    let page = browser.get(&path).await;
    let hold = format!("{path}/hold");
    assert_shows(&page, 200, &[">Boxes</option>", "data-party-max=\"10\""]);
    assert_lacks(&page, ">Balcony</option>");
    assert_lacks(&page, PARTY_FORM);
    for quantity in [3, 1, 1] {
        let best = json!({"best_available": {"quantity": quantity}});
        assert_eq!(show.post(&format!("/v1{path}/holds"), &[], &best).await.status, 201);
    }

    let page = browser.get(&path).await;
    assert_shows(&page, 200, &["except for wheelchair spaces", PARTY_FORM, "\"best-heading\">\n"]);
    let unlocked = browser.get(&format!("{path}?code=FANS")).await;
    assert_shows(&unlocked, 200, &[">Balcony</option>"]);
    assert_lacks(&unlocked, "Sold out");

    let held = browser.submit(&page, &hold, &[("quantity", "1"), ("accessible", "yes")]).await;
    assert_eq!(held.status, 303);
    let page = browser.get(&path).await;
    assert_shows(&page, 200, &[">Sold out</h2>", PARTY_FORM, "\"best-heading\" hidden>"]);
    show.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_party_that_cannot_sit_together_joins_the_waitlist() {
    let (show, catcher) = start_with_mail().await;
    let mut browser = Browser::new(&show.house);
    let path = Box::pin(add_night(&show, theater())).await;
    browser.get("/session").await;
    let page = browser.get(&path).await;
    let hold = format!("{path}/hold");
    // The list would reject this party, because it fits in the stalls.
    let in_boxes = browser.submit(&page, &hold, &[("quantity", "2"), ("where", "s1")]).await;
    assert_shows(&in_boxes, 409, &["Not enough seats together"]);
    assert_lacks(&in_boxes, PARTY_FORM);
    let anywhere = browser.submit(&page, &hold, &[("quantity", "4")]).await;
    assert_shows(&anywhere, 409, &[PARTY_FORM, "name=\"quantity\" value=\"4\""]);

    for (query, shown) in [("party=5&accessible=yes", "5"), ("party=0", "1"), ("party=99", "10")] {
        let linked = browser.get(&format!("{path}?{query}")).await;
        assert_shows(&linked, 200, &["Wait for tickets"]);
        assert_eq!(field_value(&linked, "quantity"), shown);
        assert_eq!(body_text(&linked).contains("value=\"yes\" checked"), query.contains("accessible"));
    }
    assert_lacks(&browser.get(&format!("{path}?party=many")).await, PARTY_FORM);

    let join = format!("{path}/waitlist");
    let mistyped = browser.submit(&anywhere, &join, &[("quantity", "4"), ("email", "bob@")]).await;
    assert_shows(&mistyped, 422, &["name=\"quantity\" value=\"4\"", "value=\"bob@\""]);
    browser.submit(&mistyped, &join, &[("quantity", "4"), ("email", "bob@example.com")]).await;
    Box::pin(confirm(&show, &catcher, "bob@example.com")).await;
    show.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_standing_area_with_too_few_tickets_links_to_the_waitlist() {
    let (show, catcher) = start_with_mail().await;
    let area =
        |key: &str| json!([{"key": key, "name": key, "capacity": 6, "outline": [[0, 0], [9, 0], [9, 9]]}]);
    let club = json!([
        {"key": "room", "name": "Room", "price_category": "front", "areas": area("floor")},
        {"key": "upstairs", "name": "Upstairs", "price_category": "rear", "areas": area("gallery")},
    ]);
    let mut browser = Browser::new(&show.house);
    let path = Box::pin(add_night(&show, club)).await;
    browser.get("/session").await;
    let page = browser.get(&path).await;
    let hold = format!("{path}/hold");
    assert_lacks(&page, "<h2>gallery");
    assert_shows(&page, 200, &["<h2>floor"]);
    assert_lacks(&page, "waitlist-link");
    assert_eq!(browser.submit(&page, &hold, &[("tickets.0.adult", "4")]).await.status, 303);

    let full = browser.submit(&page, &hold, &[("tickets.0.adult", "5")]).await;
    assert_shows(&full, 409, &[PARTY_FORM, "name=\"quantity\" value=\"5\""]);
    // The query bypasses the cached page.
    let page = browser.get(&format!("{path}?again")).await;
    assert_shows(&page, 200, &["2 left", "?party=3&amp;price_category=front#waitlist"]);
    let form = browser.get(&format!("{path}?party=3&price_category=front")).await;
    browser
        .submit(&form, &format!("{path}/waitlist"), &[("quantity", "3"), ("email", "bob@example.com")])
        .await;
    Box::pin(confirm(&show, &catcher, "bob@example.com")).await;
    show.close().await;
}
