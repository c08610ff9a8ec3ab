//! Creating, editing and deleting venues and events, including form validation.

use serde_json::{Value, json};

use super::{faulty, filled, led_on, organizer};
use crate::house::House;
use crate::pages::{check_page, field, text};
use crate::show::Show;

const VENUE: [(&str, &str); 9] = [
    ("name", "Paramount"),
    ("kind", "theater"),
    ("address", "2025 Broadway"),
    ("city", "Oakland"),
    ("zip", "94612"),
    ("region", "CA"),
    ("country", "US"),
    ("time_zone", "America/Los_Angeles"),
    ("lat", ""),
];

#[tokio::test]
async fn venue_form_creates_edits_and_reports_field_errors() {
    let house = House::open().await;
    let mut browser = organizer(&house);
    let first = browser.get("/organizer").await;
    check_page(&first, 200, "Dashboard");
    assert!(text(&first).contains("data-testid=\"first-steps\""));

    let form = browser.get("/organizer/venues/new").await;
    check_page(&form, 200, "New venue");
    assert!(text(&form).contains("<option value=\"Europe/Berlin\">"), "the form lists time zones");
    let evil = "<script>alert(1)</script> 🎭";
    let wrong = [
        ("name", ""),
        ("address", evil),
        ("country", "Utopia"),
        ("time_zone", "America/Gotham"),
        ("lat", "91"),
        ("lon", "0"),
    ];
    let refused = browser.submit(&form, "/organizer/venues/new", &filled(&VENUE, &wrong)).await;
    check_page(&refused, 422, "New venue");
    assert_eq!(faulty(&refused), ["name", "country", "time_zone", "lat"]);
    assert!(
        text(&refused).contains("&#60;script&#62;alert(1)&#60;/script&#62; 🎭"),
        "the form keeps its input"
    );
    assert!(!text(&refused).contains("<script>alert"));
    let half = browser.submit(&form, "/organizer/venues/new", &filled(&VENUE, &[("lat", "37.8")])).await;
    assert_eq!(faulty(&half), ["lon"], "a latitude needs a longitude");
    assert_eq!(house.get("/v1/venues").await.json()["items"], json!([]), "invalid forms save nothing");

    let good = filled(&VENUE, &[("name", "Paramount 🎭"), ("lat", "37.8096"), ("lon", "-122,2686")]);
    let made = browser.submit(&form, "/organizer/venues/new", &good).await;
    let again = browser.submit(&form, "/organizer/venues/new", &good).await;
    assert_eq!(made.header("location"), again.header("location"), "a form submitted twice creates one venue");
    let other =
        browser.submit(&form, "/organizer/venues/new", &filled(&good, &[("name", "Paramount II")])).await;
    check_page(&other, 422, "New venue");
    assert!(text(&other).contains("data-code=\"sent-before\"") && text(&other).contains("Paramount II"));
    let page = browser.follow(&made).await;
    check_page(&page, 200, "Paramount 🎭");
    let here = made.header("location").to_owned();
    assert!(text(&page).contains(&format!("href=\"{here}/halls/new\"")));

    let version = field(&page, "version");
    let renamed = filled(&good, &[("name", "The Paramount"), ("version", &version)]);
    let other_tab = browser.get(&here).await;
    led_on(&browser.submit(&page, &here, &renamed).await);
    let stale = browser.submit(&other_tab, &here, &filled(&renamed, &[("name", "Old")])).await;
    check_page(&stale, 412, "The Paramount");
    assert!(
        text(&stale).contains("data-code=\"precondition-failed\"") && text(&stale).contains("value=\"Old\"")
    );
    let venues = house.get("/v1/venues").await.json();
    assert_eq!(venues["items"][0]["name"], "The Paramount");
    assert_eq!(venues["items"][0]["point"], json!({"lat": 37.8096, "lon": -122.2686}));

    // The conflict page shows the current value. Submitting it again overwrites that value.
    assert!(text(&stale).contains("Current value: The Paramount"));
    let version = field(&stale, "version");
    let again = filled(&renamed, &[("name", "Old"), ("version", &version)]);
    led_on(&browser.submit(&stale, &here, &again).await);
    assert_eq!(house.get("/v1/venues").await.json()["items"][0]["name"], "Old");

    let page = browser.get(&here).await;
    let deleted = browser.submit(&page, &format!("{here}/deletion"), &[]).await;
    assert_eq!(deleted.header("location"), "/organizer/venues");
    assert_eq!(house.get("/v1/venues").await.json()["items"], json!([]));
    house.close().await;
}

#[tokio::test]
async fn event_is_created_edited_and_deleted_unless_tickets_are_sold() {
    let show = Show::open().await;
    let mut browser = organizer(&show.house);
    let form = browser.get("/organizer/events/new").await;
    check_page(&form, 200, "New event");
    let long = "x".repeat(301);
    let wrong = [("title", ""), ("kind", "circus"), ("host", long.as_str()), ("duration_min", "two hours")];
    let refused = browser.submit(&form, "/organizer/events/new", &wrong).await;
    check_page(&refused, 422, "New event");
    assert_eq!(faulty(&refused), ["title", "kind", "host", "duration_min"]);

    let good = [
        ("title", "Don Giovanni <b>🎶</b>"),
        ("kind", "opera"),
        ("genres", "Opera, Classical"),
        ("description", "In two acts.\r\nWith an interval."),
        ("performers", "Ann Adams\r\n\r\nBen Brown"),
        ("host", "City Opera"),
        ("language", "it"),
        ("subtitle_languages", "en, de"),
        ("duration_min", "170"),
        ("age_rating", "12+"),
    ];
    let made = browser.submit(&form, "/organizer/events/new", &good).await;
    let page = browser.follow(&made).await;
    check_page(&page, 200, "Don Giovanni &#60;b&#62;🎶&#60;/b&#62;");
    let here = made.header("location").to_owned();
    let event = show.get(&here.replace("/organizer", "/v1"), &[]).await.json();
    assert_eq!(event["description"], "In two acts.\nWith an interval.");
    assert_eq!(event["performers"], json!(["Ann Adams", "Ben Brown"]));
    assert_eq!((&event["genres"], &event["duration_min"]), (&json!(["Opera", "Classical"]), &json!(170)));
    assert_eq!(event["subtitle_languages"], json!(["en", "de"]));
    let shown = browser.get(&here.replace("/organizer", "")).await;
    assert!(text(&shown).contains("English, German"), "the page shows language names");

    let edit = browser.get(&format!("{here}/edit")).await;
    let version = field(&edit, "version");
    let shorter = filled(&good, &[("duration_min", ""), ("version", &version)]);
    led_on(&browser.submit(&edit, &format!("{here}/edit"), &shorter).await);
    let event = show.get(&here.replace("/organizer", "/v1"), &[]).await.json();
    assert_eq!(event["duration_min"], Value::Null);

    // The fixture's event has two performances. Once one has an order, neither the event nor any performance
    // is deleted.
    show.book(&show.hold(&[0]).await, "card_ok").await;
    let sold = format!("/organizer/events/{}", show.event);
    let edit = browser.get(&format!("{sold}/edit")).await;
    let refused = browser.submit(&edit, &format!("{sold}/deletion"), &[]).await;
    check_page(&refused, 409, "Edit event");
    assert!(text(&refused).contains("data-code=\"has-orders\""));
    let dates = show.get(&format!("/v1/events/{}/performances", show.event), &[]).await.json();
    assert_eq!(dates["items"].as_array().unwrap().len(), 2, "a rejected deletion removes nothing");
    let gone = browser.submit(&edit, &format!("{here}/deletion"), &[]).await;
    assert_eq!(gone.header("location"), "/organizer");
    assert_eq!(show.get(&here.replace("/organizer", "/v1"), &[]).await.status, 404);
    show.close().await;
}
