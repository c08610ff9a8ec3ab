//! Home page shelves, showtimes, performer pages, and followed items that are far away.

use marquee_ledger::{EventId, HallId, PerformanceId, VenueId};
use marquee_node::catalog::Action;
use marquee_node::catalog::entity::{EventFacts, Point, VenueFacts};
use marquee_services::finding::shelves::Shelves;
use serde_json::{Value, json};

use crate::pages::{Browser, check_page, text};
use crate::show::{Show, Terms, create, event_facts, offer, rows_of_ten, venue_facts};

const HOUR_MS: u64 = 3_600_000;

/// Creates a ten-seat venue in Tokyo.
async fn far_away(show: &Show) -> (VenueId, HallId) {
    let (point, time_zone) = (Point::from_degrees(35.7, 139.7), "Asia/Tokyo".to_owned());
    let facts = VenueFacts { point, time_zone, ..venue_facts("Kabuki-za") };
    let venue =
        create(&show.house, Action::CreateVenue { number: None, key: None, facts }).await.venue().unwrap();
    let hall =
        Action::CreateHall { venue, key: None, name: "Main".to_owned(), seat_map: Box::new(rows_of_ten(1)) };
    (venue, create(&show.house, hall).await.hall().unwrap())
}

async fn event(show: &Show, title: &str, performer: &str) -> EventId {
    let facts =
        EventFacts { title: title.to_owned(), performers: vec![performer.to_owned()], ..event_facts() };
    create(&show.house, Action::CreateEvents { events: vec![(None, facts)] }).await.event().unwrap()
}

async fn date(show: &Show, event: EventId, hall: HallId, hours_later: u64) -> PerformanceId {
    let terms = Terms { hold_ms: 600_000, ticket_limit: 0 };
    let offer = offer(&terms, show.house.app.now_ms() + hours_later * HOUR_MS);
    let action = Action::CreatePerformance { key: None, event, event_owner: None, hall, offer };
    create(&show.house, action).await.performance().unwrap()
}

/// Returns the text between each occurrence of `before` and the next quotation mark.
fn all<'p>(page: &'p str, before: &str) -> Vec<&'p str> {
    page.split(before).skip(1).filter_map(|rest| rest.split('"').next()).collect()
}

#[tokio::test]
async fn event_page_has_a_tab_per_day_and_lists_each_performance_once() {
    let show = Show::open().await;
    let (venue, hall) = far_away(&show).await;
    let mut dates = Vec::new();
    for nth in 0..40 {
        dates.push(date(&show, show.event, hall, nth * 12).await.to_string());
    }
    let (mut browser, path) = (Browser::new(&show.house), format!("/events/{}", show.event));
    let first = browser.get(&format!("{path}?at={venue}")).await;
    check_page(&first, 200, "Harbour Lights");
    assert_eq!(text(&first).matches("name=\"day\"").count(), 14);
    let later = all(text(&first), "href=\"?cursor=")[0].replace("&#38;", "&").replace("#performances", "");
    let second = browser.get(&format!("{path}?cursor={later}")).await;
    assert_eq!([&first, &second].map(|page| all(text(page), "href=\"/performances/")).concat(), dates);
    let third_day = browser.get(&format!("{path}?at={venue}&date={}", dates[4])).await;
    assert_eq!(text(&third_day).split(" checked>").next().unwrap().matches("name=\"day\"").count(), 3);
    assert!(text(&browser.get(&path).await).contains(&format!("href=\"/performances/{}", show.performance)));
    show.close().await;
}

#[tokio::test]
async fn last_seats_show_on_the_button_and_on_the_home_page() {
    let show = Show::for_people().await;
    let (mut browser, path) = (Browser::new(&show.house), format!("/events/{}", show.event));
    let home = browser.get("/").await;
    assert!(text(&home).contains("shelf-announced") && !text(&home).contains("shelf-last-seats"));
    let area = show.seats().await["areas"][0]["id"].clone();
    for _buyer in 0..10 {
        let places = json!({"areas": [{"area": area, "quantity": 10}]});
        let held = show.post(&show.path("holds"), &[], &places).await;
        assert_eq!(held.status, 201, "{held:?}");
    }
    assert_eq!(all(text(&browser.get(&path).await), "class=\"showing "), ["few", "open"]);
    let app = &show.house.app;
    let shelved = || {
        let free = |id| app.selling.free(&[id]).unwrap()[0];
        Shelves::around(&app.replica.catalog_copy().read(), None, app.now_ms(), free).last_seats.len()
    };
    assert_eq!(shelved(), 1);
    show.hold(&[0, 1, 2, 3, 4, 5, 6, 7, 8, 9]).await;
    assert_eq!(all(text(&browser.get(&path).await), "class=\"showing "), ["full", "open"]);
    assert_eq!(shelved(), 0);
    show.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn followed_items_come_first_regardless_of_distance() {
    let show = Show::for_people().await;
    let (venue, hall) = far_away(&show).await;
    let far = event(&show, "Drums", "Kodō").await;
    date(&show, far, hall, 900).await;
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
    let show = Show::open().await;
    let mut browser = Browser::new(&show.house);
    for name in ["Beyoncé", "AC/DC", "Florence + the Machine", "100% ?#", "!!!", "坂本 龍一"] {
        let page = browser.get(&format!("/events/{}", event(&show, "Live", name).await)).await;
        let person = browser.get(&format!("/people/{}", all(text(&page), "href=\"/people/")[0])).await;
        check_page(&person, 200, name);
        assert_eq!(text(&person).matches("data-testid=\"event-card\"").count(), 1, "{name}");
        let pictures = all(text(&person), " src=\"/events/");
        assert_eq!(pictures.len(), 2);
        for picture in pictures {
            assert_eq!(
                show.house.get(&format!("/events/{picture}")).await.header("content-type"),
                "image/svg+xml"
            );
        }
    }
    check_page(&browser.get("/people/BEYONCE").await, 200, "Beyoncé");
    assert_eq!(browser.get("/people/Nobody").await.status, 404);
    show.close().await;
}
