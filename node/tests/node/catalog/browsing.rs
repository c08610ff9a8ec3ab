//! Home page shelves, showtimes, performer pages, and followed items that are far away.

use marquee_ledger::{EventId, HallId, PerformanceId, VenueId};
use marquee_services::search::themed_lists::ThemedLists;
use marquee_state::catalog::Action;
use marquee_state::catalog::entity::{EventDetails, Point, VenueDetails};
use serde_json::{Value, json};

use crate::fixtures::sales_fixture::{
    HoldTerms, SalesFixture, create_in_catalog, default_offer, event_facts, seat_map_with_rows, venue_facts,
};
use crate::web::pages::{Browser, assert_page, body_text};

const HOUR_MS: u64 = 3_600_000;

/// Creates a ten-seat venue in Tokyo.
async fn create_distant_venue(show: &SalesFixture) -> (VenueId, HallId) {
    let point = Point::from_degrees(35.7, 139.7);
    let time_zone = "Asia/Tokyo".to_owned();
    let facts = VenueDetails { point, time_zone, ..venue_facts("Kabuki-za") };
    let venue = create_in_catalog(&show.house, Action::CreateVenue { number: None, key: None, facts })
        .await
        .venue()
        .unwrap();
    let hall = Action::CreateHall {
        venue,
        key: None,
        name: "Main".to_owned(),
        seat_map: Box::new(seat_map_with_rows(1)),
    };
    (venue, create_in_catalog(&show.house, hall).await.hall().unwrap())
}

async fn create_event(show: &SalesFixture, title: &str, performer: &str) -> EventId {
    let facts =
        EventDetails { title: title.to_owned(), performers: vec![performer.to_owned()], ..event_facts() };
    create_in_catalog(&show.house, Action::CreateEvents { events: vec![(None, facts)] })
        .await
        .event()
        .unwrap()
}

async fn create_performance(
    show: &SalesFixture,
    event: EventId,
    hall: HallId,
    hours_later: u64,
) -> PerformanceId {
    let terms = HoldTerms { hold_ms: 600_000, ticket_limit: 0 };
    let offer = default_offer(&terms, show.house.app.now_ms() + hours_later * HOUR_MS);
    let action = Action::CreatePerformance { key: None, event, event_owner: None, hall, offer };
    create_in_catalog(&show.house, action).await.performance().unwrap()
}

/// Returns the text between each occurrence of `before` and the next quotation mark.
fn values_after<'p>(page: &'p str, before: &str) -> Vec<&'p str> {
    page.split(before).skip(1).filter_map(|rest| rest.split('"').next()).collect()
}

#[tokio::test]
async fn day_picker_lists_each_performance_once_across_time_zones() {
    let show = SalesFixture::open().await;
    let (venue, hall) = create_distant_venue(&show).await;
    let mut dates = Vec::new();
    for nth in 0..40 {
        dates.push(create_performance(&show, show.event, hall, nth * 12).await.to_string());
    }
    let mut browser = Browser::new(&show.house);
    let path = format!("/events/{}", show.event);
    for (filter, others) in [(format!("?at={venue}"), 0), (String::new(), 2)] {
        let mut next = Some(format!("{path}{filter}"));
        let mut listed = Vec::new();
        while let Some(url) = next {
            let page = browser.get(&url).await;
            assert_page(&page, 200, "Harbour Lights");
            listed.extend(
                values_after(body_text(&page), "href=\"/performances/").into_iter().map(str::to_owned),
            );
            let later_tabs = body_text(&page).split_once("aria-current=\"date\"").unwrap().1;
            let later = values_after(later_tabs.split_once("</nav>").unwrap().0, "href=\"");
            next = later.first().map(|href| href.replace("&#38;", "&").replace("#performances", ""));
        }
        assert_eq!(listed.len(), dates.len() + others);
        listed.retain(|id| dates.contains(id));
        assert_eq!(listed, dates);
    }
    show.close().await;
}

#[tokio::test]
async fn last_seats_show_on_the_button_and_on_the_home_page() {
    let show = SalesFixture::without_webhooks().await;
    let mut browser = Browser::new(&show.house);
    let path = format!("/events/{}", show.event);
    let home = browser.get("/").await;
    assert!(body_text(&home).contains("event-card"));
    assert!(!body_text(&home).contains("wall shelf"), "one event fills no shelf");
    let area = show.seat_map().await["areas"][0]["id"].clone();
    for _buyer in 0..10 {
        let places = json!({"areas": [{"area": area, "quantity": 10}]});
        let held = show.post(&show.performance_path("holds"), &[], &places).await;
        assert_eq!(held.status, 201, "{held:?}");
    }
    assert_eq!(values_after(body_text(&browser.get(&path).await), "class=\"showing "), ["few", "open"]);
    let app = &show.house.app;
    let shelved = || {
        let free = |id| app.selling.availability(&[id]).unwrap()[0];
        ThemedLists::for_location(&app.replica.catalog_cache().read(), None, app.now_ms(), free)
            .last_seats
            .len()
    };
    assert_eq!(shelved(), 1);
    show.hold(&[0, 1, 2, 3, 4, 5, 6, 7, 8, 9]).await;
    // A sale does not change the catalog, so guests see it when the cached page expires.
    tokio::time::sleep(std::time::Duration::from_secs(1)).await;
    assert_eq!(values_after(body_text(&browser.get(&path).await), "class=\"showing "), ["full", "open"]);
    assert_eq!(body_text(&browser.get(&path).await).matches("#waitlist\"").count(), 1);
    assert_eq!(shelved(), 0);
    show.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn followed_items_come_first_regardless_of_distance() {
    let show = SalesFixture::without_webhooks().await;
    let (venue, hall) = create_distant_venue(&show).await;
    let far = create_event(&show, "Drums", "Kodō").await;
    create_performance(&show, far, hall, 900).await;
    let ann = show.sign_up("ann@example.com", "Ann").await;
    let by = [("authorization", ann.as_str())];
    for what in [format!("event/{far}"), format!("venue/{venue}"), "performer/KODO".to_owned()] {
        let path = format!("/v1/accounts/me/follows/{what}");
        show.send("PUT", &path, &by, &Value::Null).await;
        let feed = show.get("/v1/feed?zip=94612", &by).await.json();
        let first = &feed["items"][0];
        assert_eq!([&first["title"], &first["because"]["reason"]], ["Drums", "followed"], "{what}");
        assert_ne!(feed["items"][1]["title"], "Drums");
        show.send("DELETE", &path, &by, &Value::Null).await;
    }
    show.close().await;
}

#[tokio::test]
async fn performer_names_link_to_their_pages_and_images_load() {
    let show = SalesFixture::open().await;
    let mut browser = Browser::new(&show.house);
    for name in ["Beyoncé", "AC/DC", "Florence + the Machine", "100% ?#", "!!!", "坂本 龍一"] {
        let page = browser.get(&format!("/events/{}", create_event(&show, "Live", name).await)).await;
        let person =
            browser.get(&format!("/people/{}", values_after(body_text(&page), "href=\"/people/")[0])).await;
        assert_page(&person, 200, name);
        assert_eq!(body_text(&person).matches("data-testid=\"event-card\"").count(), 1, "{name}");
        let images = values_after(body_text(&person), " src=\"/events/");
        assert_eq!(images.len(), 2);
        for image in images {
            assert_eq!(
                show.house.get(&format!("/events/{image}")).await.header("content-type"),
                "image/svg+xml"
            );
        }
    }
    assert_page(&browser.get("/people/BEYONCE").await, 200, "Beyoncé");
    assert_eq!(browser.get("/people/Nobody").await.status, 404);
    show.close().await;
}

#[tokio::test]
async fn a_sandbox_installation_has_no_demo_page() {
    let show = SalesFixture::without_webhooks().await;
    let mut browser = Browser::new(&show.house);
    let home = browser.get("/").await;
    assert!(body_text(&home).contains("sandbox-notice") && !body_text(&home).contains("/demo"));
    assert_eq!(browser.get("/demo").await.status, 404);
    let form = browser.get("/sign-in").await;
    assert_eq!(browser.submit(&form, "/demo", &[("disconnect", "true")]).await.status, 404);
    show.close().await;
}
