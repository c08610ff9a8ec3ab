//! Buying tickets for a performance without seats, without JavaScript.

use marquee_config::Settings;
use marquee_state::accounts::Role;
use serde_json::json;

use crate::checkout::page::{add_performance, assert_shows, submit};
use crate::fixtures::sales_fixture::{HoldTerms, ORGANIZER, SalesFixture};
use crate::fixtures::test_node::TestResponse;
use crate::pricing::promo_codes::manage;
use crate::web::pages::{Browser, body_text, field_value};

/// Adds a performance with a floor for 4, a gallery for 3 and a limit of 6. The code `FANS` unlocks a ticket type.
async fn add_standing_night(show: &SalesFixture) -> String {
    let venue = show.house.app.selling.performance(show.performance).unwrap().venue;
    let hall = json!({"name": "Club", "seat_map": {
        "price_categories": [{"key": "all", "name": "Standing", "color": "#2f6fed"}],
        "sections": [{"key": "room", "name": "Room", "price_category": "all", "areas": [
            {"key": "floor", "name": "Floor", "capacity": 4, "outline": [[0, 0], [9, 0], [9, 9]]},
            {"key": "gallery", "name": "Gallery", "capacity": 3, "outline": [[20, 0], [29, 0], [29, 9]]},
        ]}],
    }});
    let bearer = show.bearer(ORGANIZER, &[Role::Organizer]);
    let hall = show.post(&format!("/v1/venues/{venue}/halls"), &[("authorization", &bearer)], &hall).await;
    assert_eq!(hall.status, 201, "{hall:?}");
    let fields = json!({
        "hall_id": hall.json()["id"], "ticket_limit": 6, "allows_exchange": true,
        "concessions": ["adult", {"key": "insider", "hidden": true}, "child"],
        "prices": [
            {"category": "all", "amount": 1_500}, {"category": "all", "concession": "insider", "amount": 1_100},
            {"category": "all", "concession": "child", "amount": 700},
        ],
    });
    let path = add_performance(show, &fields).await;
    assert_eq!(
        manage(show, "POST", "", json!({"code": "FANS", "concessions": ["insider"]})).await.status,
        201
    );
    path
}

#[track_caller]
fn assert_without_seats(page: &TestResponse, status: u16, parts: &[&str]) {
    assert_shows(page, status, parts);
    let body = body_text(page).split_once("<body").unwrap().1;
    let text: String = body.split('<').filter_map(|tag| Some(tag.split_once('>')?.1)).collect();
    assert!(!text.to_lowercase().contains("seat") && !body_text(page).contains("seat-map/"), "{text}");
}

#[tokio::test]
async fn tickets_are_bought_and_exchanged_by_quantity() {
    let show = Box::pin(SalesFixture::open()).await;
    let mut browser = Browser::new(&show.house);
    let path = Box::pin(add_standing_night(&show)).await;
    let page = browser.get(&path).await;
    let hold = format!("{path}/hold");
    assert_without_seats(&page, 200, &["poster.svg", "tickets.1.child", "$7.00", "4 left"]);
    assert!(!body_text(&page).contains("insider"));
    for field in [
        ("tickets.0.adult", "0"),
        ("tickets.0.adult", "-1"),
        ("tickets.0.adult", "99999"),
        ("tickets.0.insider", "1"),
        ("tickets.9.adult", "1"),
    ] {
        assert_without_seats(
            &browser.submit(&page, &hold, &[field]).await,
            422,
            &["data-testid=\"problem\""],
        );
    }
    let rejected = browser.submit(&page, &hold, &[("tickets.0.adult", "4"), ("tickets.1.child", "3")]).await;
    assert_without_seats(&rejected, 409, &["Ticket limit reached"]);
    assert_eq!(field_value(&rejected, "tickets.1.child"), "3");

    let fields = [("tickets.0.adult", "3"), ("tickets.0.child", "1"), ("tickets.1.adult", "")];
    let held = browser.submit(&rejected, &hold, &fields).await;
    let checkout = browser.follow(&held).await;
    assert_without_seats(&checkout, 200, &["$52.00"]);
    let paid = submit(&mut browser, &checkout, held.header("location"), &[]).await;
    let id = path.trim_start_matches("/performances/");
    let exchange = format!("{}/exchange?performance={id}&ticket=3&map=yes", paid.header("location"));
    let page = browser.get(&exchange).await;
    assert_without_seats(&page, 200, &["Choose one new ticket", "Sold out"]);
    assert!(!body_text(&page).contains("tickets.0.adult"));
    let held = browser.submit(&page, &exchange, &[("tickets.1.adult", "1")]).await;
    assert_without_seats(&browser.follow(&held).await, 200, &["You pay $8.00"]);
    show.close().await;
}

#[tokio::test]
async fn changing_quantities_keeps_the_expiry_the_code_and_the_input() {
    let show = Box::pin(SalesFixture::open()).await;
    let mut browser = Browser::new(&show.house);
    let path = Box::pin(add_standing_night(&show)).await;
    let page = browser.get(&path).await;
    let fields = [("tickets.1.child", "2"), ("code", "fans"), ("apply_code", "yes")];
    let applied = browser.submit(&page, &format!("{path}/hold"), &fields).await;
    let page = browser.follow(&applied).await;
    assert_eq!(field_value(&page, "tickets.1.child"), "2");
    assert_without_seats(&page, 200, &["tickets.0.insider", "name=\"code\" value=\"FANS\""]);
    let fields = [("tickets.0.insider", "2"), ("tickets.1.child", "1"), ("code", "FANS")];
    let held = browser.submit(&page, &format!("{path}/hold"), &fields).await;
    let checkout = held.header("location");
    let page = browser.follow(&held).await;
    let id = checkout.trim_start_matches("/checkout/").parse().unwrap();
    let expiry_ms = || show.house.app.selling.find_hold(id).unwrap().unwrap().expires_at_ms;
    let first_expiry_ms = expiry_ms();
    let changes = format!("{checkout}/changes");
    for (fields, status, total) in [
        ([("quantity.0", "4"), ("type.1.0", "child")], 200, "$51.00"),
        // The floor is full, but the type changes.
        ([("quantity.0", "5"), ("type.1.0", "adult")], 409, "$59.00"),
        ([("quantity.0", "4"), ("quantity.1", "3")], 409, "$59.00"),
        ([("quantity.0", "0"), ("quantity.1", "0")], 422, "$59.00"),
        ([("quantity.0", "many"), ("quantity.1", "0")], 422, "$59.00"),
        ([("quantity.0", "3"), ("quantity.1", "0")], 200, "$33.00"),
    ] {
        let changed = submit(&mut browser, &page, &changes, &fields).await;
        assert_without_seats(&changed, status, &[total, "applied-code", "value=\"ada@example.com\""]);
    }
    assert_eq!(expiry_ms(), first_expiry_ms);
    let page = submit(&mut browser, &page, checkout, &[("quantity.0", "2")]).await;
    assert_shows(&page, 200, &["data-testid=\"review\"", "$22.00"]);
    let paid = submit(&mut browser, &page, checkout, &[("quantity.0", "2")]).await;
    assert_shows(&browser.follow(&paid).await, 200, &["$22.00"]);
    show.close().await;
}

#[tokio::test]
async fn a_hold_counts_toward_the_unpaid_limit_with_its_largest_size() {
    let mut settings = Settings::default();
    settings.http.trusted_proxies = vec!["127.0.0.0/8".parse().unwrap()];
    let show =
        Box::pin(SalesFixture::open_with(HoldTerms { hold_ms: 600_000, ticket_limit: 0 }, settings)).await;
    let mut browser = Browser::behind_proxy(&show.house, "203.0.113.9");
    let path = format!("/performances/{}", show.performance);
    let form = browser.get(&path).await;
    let hold = format!("{path}/hold");
    let held = browser.submit(&form, &hold, &[("tickets.0.adult", "1")]).await;
    let changes = format!("{}/changes", held.header("location"));
    let page = browser.follow(&held).await;
    assert_eq!(browser.submit(&form, &hold, &[("tickets.0.adult", "10")]).await.status, 303);
    // The limit is 55 of the hall's 110 tickets.
    for (quantity, status, free) in [("46", 429, 89), ("45", 200, 45), ("1", 200, 89), ("40", 200, 50)] {
        assert_eq!(submit(&mut browser, &page, &changes, &[("quantity.0", quantity)]).await.status, status);
        assert_eq!(show.seat_statuses().await.1, free);
    }
    assert_eq!(browser.submit(&form, &hold, &[("tickets.0.adult", "2")]).await.status, 429);
    show.close().await;
}
