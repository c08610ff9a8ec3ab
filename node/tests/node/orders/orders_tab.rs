//! The Orders tab, its exports and the API's list of an organization's orders.

use futures_util::future::join_all;
use jiff::Timestamp;
use jiff::tz::TimeZone;
use marquee_ledger::{EventId, OrganizationId, PerformanceId, VenueId};
use marquee_state::accounts::Role;
use marquee_state::catalog::command::{Action, CreatedEntity};
use marquee_state::organizations::{MemberRole, Membership};
use serde_json::{Value, json};

use crate::accounts::access_matrix::add_member;
use crate::back_office::{organizer_browser, signed_in_browser};
use crate::fixtures::sales_fixture::{
    HoldTerms, ORGANIZER, STRANGER, SalesFixture, create_in_catalog, default_offer, event_facts,
    seat_map_with_rows, venue_facts,
};
use crate::web::pages::{Browser, body_text};

/// These zones are 25 hours apart, so they never have the same date.
const EAST: &str = "Pacific/Kiritimati";
const WEST: &str = "Pacific/Pago_Pago";

/// An event with one performance at its own venue.
struct Run {
    venue: VenueId,
    event: EventId,
    performance: PerformanceId,
}

async fn create_run(fixture: &SalesFixture, title: &str, zone: &str) -> Run {
    let node = &fixture.house;
    let mut facts = venue_facts(zone);
    let mut event = event_facts();
    facts.time_zone = zone.to_owned();
    event.title = title.to_owned();
    let action = Action::CreateVenue { number: None, key: None, facts };
    let CreatedEntity::Venue(venue) = create_in_catalog(node, action).await else { panic!("no venue") };
    let seat_map = Box::new(seat_map_with_rows(20));
    let action = Action::CreateHall { venue, key: None, name: "Main".to_owned(), seat_map };
    let CreatedEntity::Hall(hall) = create_in_catalog(node, action).await else { panic!("no hall") };
    let action = Action::CreateEvents { events: vec![(None, event)] };
    let CreatedEntity::Event(event) = create_in_catalog(node, action).await else { panic!("no event") };
    let offer = default_offer(&HoldTerms { hold_ms: 600_000, ticket_limit: 0 }, node.app.now_ms());
    let action = Action::CreatePerformance { key: None, event, event_owner: None, hall, offer };
    let CreatedEntity::Performance(performance) = create_in_catalog(node, action).await else {
        panic!("no performance")
    };
    Run { venue, event, performance }
}

async fn buy(fixture: &SalesFixture, run: &Run, name: &str) -> String {
    let body = json!({
        "performance_id": run.performance, "best_available": {"quantity": 1},
        "payment": {"method": "card_ok"}, "email": format!("{name}@example.org"), "name": name,
    });
    let response =
        fixture.post(&format!("/v1/events/{}/bookings", run.event), &[("prefer", "wait=30")], &body).await;
    assert_eq!(response.status, 201, "{response:?}");
    response.json()["id"].as_str().unwrap().to_owned()
}

fn api_path(query: &str) -> String {
    format!("/v1/organizations/{}/orders?{query}", OrganizationId::from_owner(ORGANIZER))
}

async fn api_items(fixture: &SalesFixture, bearer: &str, query: &str) -> Vec<Value> {
    let mut items = Vec::new();
    let mut path = api_path(query);
    loop {
        let page = fixture.get(&path, &[("authorization", bearer)]).await.json();
        assert_eq!(page["is_partial"], false, "{page}");
        items.extend(page["items"].as_array().unwrap().iter().cloned());
        let Some(cursor) = page["next"].as_str() else { return items };
        path = api_path(&format!("{query}&cursor={cursor}"));
    }
}

async fn tab_ids(browser: &mut Browser<'_>, query: &str) -> Vec<String> {
    let mut ids = Vec::new();
    let mut path = format!("/organizer/orders?{query}");
    loop {
        let page = browser.get(&path).await;
        assert_eq!(page.status, 200, "{path}");
        let rows = body_text(&page).split("data-testid=\"order\" data-id=\"").skip(1);
        ids.extend(rows.map(|rest| rest.split('"').next().unwrap().to_owned()));
        let Some((before, _)) = body_text(&page).split_once("\" rel=\"next\"") else { return ids };
        path = before.rsplit('"').next().unwrap().replace("&#38;", "&");
    }
}

/// Returns the ids on all pages, which must be the same in the tab, the export and the API.
async fn listed(fixture: &SalesFixture, bearer: &str, query: &str) -> Vec<String> {
    let mut browser = Browser::new(&fixture.house);
    browser.cookies.insert("marquee_access".to_owned(), bearer.trim_start_matches("Bearer ").to_owned());
    let ids = tab_ids(&mut browser, query).await;
    let export = browser.get(&format!("/organizer/orders.csv?per=order&{query}")).await;
    assert_eq!(export.status, 200, "{query}");
    let exported: Vec<&str> =
        body_text(&export).lines().skip(1).map(|line| line.split(',').next().unwrap()).collect();
    assert_eq!(exported, ids, "{query}");
    let items = api_items(fixture, bearer, query).await;
    assert_eq!(items.iter().map(|item| item["id"].as_str().unwrap()).collect::<Vec<_>>(), ids, "{query}");
    ids
}

#[tokio::test]
async fn filters_select_the_same_orders_everywhere() {
    let fixture = SalesFixture::open().await;
    let mut browser = organizer_browser(&fixture.house);
    let bearer = fixture.bearer(ORGANIZER, &[Role::Organizer]);
    assert!(body_text(&browser.get("/organizer/orders").await).contains("No orders yet"));
    let east = create_run(&fixture, "Café Sunrise", EAST).await;
    let west = create_run(&fixture, "Café Sunset", WEST).await;
    let ada = buy(&fixture, &east, "ada").await;
    let bob = buy(&fixture, &west, "bob").await;
    let ada = ada.as_str();
    let bob = bob.as_str();
    let items = api_items(&fixture, &bearer, "").await;
    let day = |item: &Value, zone: &str| {
        let placed_at: Timestamp = item["placed_at"].as_str().unwrap().parse().unwrap();
        TimeZone::get(zone).unwrap().to_datetime(placed_at).date()
    };
    let west_day = day(&items[0], WEST);
    let east_day = day(&items[1], EAST);
    for (query, expected) in [
        ("q=&status=&from=".to_owned(), vec![bob, ada]),
        ("q=ADA".to_owned(), vec![ada]),
        ("status=booked&channel=online".to_owned(), vec![bob, ada]),
        ("status=cancelled".to_owned(), vec![]),
        ("channel=box_office".to_owned(), vec![]),
        (format!("event_id={}", east.event), vec![ada]),
        (format!("venue_id={}", west.venue), vec![bob]),
        (format!("from={east_day}&to={east_day}"), vec![ada]),
        (format!("to={west_day}"), vec![bob]),
        (format!("from={west_day}&to={east_day}&limit=1"), vec![bob, ada]),
    ] {
        assert_eq!(listed(&fixture, &bearer, &query).await, expected, "{query}");
    }
    assert!(!body_text(&browser.get("/organizer/orders?status=cancelled").await).contains("No orders yet"));
    assert!(browser.get("/organizer/orders.xlsx").await.body.starts_with(b"PK"));

    // A changed title replaces the selected event, and an empty one clears it.
    assert_eq!(tab_ids(&mut browser, &format!("event_id={}&title=sunset", east.event)).await, [bob]);
    assert_eq!(tab_ids(&mut browser, &format!("event_id={}&title=", east.event)).await, [bob, ada]);
    let choices = browser.get("/organizer/orders?title=cafe&status=booked").await;
    for run in [&east, &west] {
        assert!(body_text(&choices).contains(&format!("?status=booked&#38;event_id={}", run.event)));
    }

    let mut stranger = signed_in_browser(&fixture.house, STRANGER, &[Role::Organizer]);
    let foreign =
        stranger.get(&format!("/organizer/orders?event_id={}&venue_id={}", east.event, east.venue)).await;
    assert!(body_text(&foreign).contains("Nothing found") && !body_text(&foreign).contains("Sunrise"));

    for query in ["status=paid", "channel=fax", "venue_id=7", "from=soon", "from=2027-02-02&to=2027-02-01"] {
        fixture
            .get(&api_path(query), &[("authorization", &bearer)])
            .await
            .assert_problem(400, "invalid-query");
        for path in ["/organizer/orders", "/organizer/orders.csv"] {
            assert_eq!(browser.get(&format!("{path}?{query}")).await.status, 400, "{path}?{query}");
        }
    }
    fixture.close().await;
}

#[tokio::test]
async fn long_lists_are_complete_and_a_venue_limit_applies_first() {
    let fixture = SalesFixture::open().await;
    let quiet = create_run(&fixture, "Quiet", EAST).await;
    let busy = create_run(&fixture, "Busy", WEST).await;
    let oldest = buy(&fixture, &quiet, "ada").await;
    let mut bought = vec![oldest.clone()];
    let names: Vec<String> = (0..130).map(|number| format!("guest{number}")).collect();
    for names in names.chunks(10) {
        bought.extend(join_all(names.iter().map(|name| buy(&fixture, &busy, name))).await);
    }
    let mut all = listed(&fixture, &fixture.bearer(ORGANIZER, &[Role::Organizer]), "from=2020-01-01").await;
    assert_eq!(all.last(), Some(&oldest));
    all.sort();
    bought.sort();
    assert_eq!(all, bought);

    let membership = Membership { role: MemberRole::Manager, venues: vec![quiet.venue] };
    let token = add_member(&fixture.house.app, OrganizationId::from_owner(ORGANIZER), 101, membership).await;
    let bearer = format!("Bearer {token}");
    let first = fixture.get(&api_path("limit=1"), &[("authorization", &bearer)]).await.json();
    assert_eq!((&first["items"][0]["id"], &first["next"]), (&json!(oldest), &Value::Null));
    assert_eq!(listed(&fixture, &bearer, "").await, [oldest]);
    assert!(listed(&fixture, &bearer, &format!("venue_id={}", busy.venue)).await.is_empty());
    fixture.close().await;
}
