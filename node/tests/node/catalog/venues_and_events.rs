//! Creating, editing and deleting venues and events, including form validation.

use serde_json::{Value, json};

use crate::back_office::{expect_redirect, invalid_fields, organizer_browser, override_fields};
use crate::fixtures::sales_fixture::SalesFixture;
use crate::fixtures::test_node::TestNode;
use crate::web::pages::{assert_page, body_text, field_value};

const VENUE_FIELDS: [(&str, &str); 9] = [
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
    let house = TestNode::start().await;
    let mut browser = organizer_browser(&house);
    let first = browser.get("/organizer").await;
    assert_page(&first, 200, "Today");
    assert!(body_text(&first).contains("data-testid=\"first-steps\""));

    let form = browser.get("/organizer/venues/new").await;
    assert_page(&form, 200, "New venue");
    assert!(body_text(&form).contains("<option value=\"Europe/Berlin\">"), "the form lists time zones");
    let evil = "<script>alert(1)</script> 🎭";
    let wrong = [
        ("name", ""),
        ("address", evil),
        ("country", "Utopia"),
        ("time_zone", "America/Gotham"),
        ("lat", "91"),
        ("lon", "0"),
    ];
    let refused =
        browser.submit(&form, "/organizer/venues/new", &override_fields(&VENUE_FIELDS, &wrong)).await;
    assert_page(&refused, 422, "New venue");
    assert_eq!(invalid_fields(&refused), ["name", "country", "time_zone", "lat"]);
    assert!(
        body_text(&refused).contains("&#60;script&#62;alert(1)&#60;/script&#62; 🎭"),
        "the form keeps its input"
    );
    assert!(!body_text(&refused).contains("<script>alert"));
    let half = browser
        .submit(&form, "/organizer/venues/new", &override_fields(&VENUE_FIELDS, &[("lat", "37.8")]))
        .await;
    assert_eq!(invalid_fields(&half), ["lon"], "a latitude needs a longitude");
    assert_eq!(house.get("/v1/venues").await.json()["items"], json!([]), "invalid forms save nothing");

    let good =
        override_fields(&VENUE_FIELDS, &[("name", "Paramount 🎭"), ("lat", "37.8096"), ("lon", "-122,2686")]);
    let made = browser.submit(&form, "/organizer/venues/new", &good).await;
    let again = browser.submit(&form, "/organizer/venues/new", &good).await;
    assert_eq!(made.header("location"), again.header("location"), "a form submitted twice creates one venue");
    let other = browser
        .submit(&form, "/organizer/venues/new", &override_fields(&good, &[("name", "Paramount II")]))
        .await;
    assert_page(&other, 422, "New venue");
    assert!(
        body_text(&other).contains("data-code=\"sent-before\"") && body_text(&other).contains("Paramount II")
    );
    let page = browser.follow(&made).await;
    assert_page(&page, 200, "Paramount 🎭");
    let here = made.header("location").to_owned();
    assert!(body_text(&page).contains(&format!("href=\"{here}/halls/new\"")));

    let version = field_value(&page, "version");
    let renamed = override_fields(&good, &[("name", "The Paramount"), ("version", &version)]);
    let other_tab = browser.get(&here).await;
    expect_redirect(&browser.submit(&page, &here, &renamed).await);
    let stale = browser.submit(&other_tab, &here, &override_fields(&renamed, &[("name", "Old")])).await;
    assert_page(&stale, 412, "The Paramount");
    assert!(
        body_text(&stale).contains("data-code=\"precondition-failed\"")
            && body_text(&stale).contains("value=\"Old\"")
    );
    let venues = house.get("/v1/venues").await.json();
    assert_eq!(venues["items"][0]["name"], "The Paramount");
    assert_eq!(venues["items"][0]["point"], json!({"lat": 37.8096, "lon": -122.2686}));

    // The conflict page shows the current value. Submitting it again overwrites that value.
    assert!(body_text(&stale).contains("Current value: The Paramount"));
    let version = field_value(&stale, "version");
    let again = override_fields(&renamed, &[("name", "Old"), ("version", &version)]);
    expect_redirect(&browser.submit(&stale, &here, &again).await);
    assert_eq!(house.get("/v1/venues").await.json()["items"][0]["name"], "Old");

    let page = browser.get(&here).await;
    let deleted = browser.submit(&page, &format!("{here}/deletion"), &[]).await;
    assert_eq!(deleted.header("location"), "/organizer/venues");
    assert_eq!(house.get("/v1/venues").await.json()["items"], json!([]));
    house.close().await;
}

#[tokio::test]
async fn event_is_created_edited_and_deleted_unless_tickets_are_sold() {
    let show = SalesFixture::open().await;
    let mut browser = organizer_browser(&show.house);
    let form = browser.get("/organizer/events/new").await;
    assert_page(&form, 200, "New event");
    let long = "x".repeat(301);
    let wrong = [("title", ""), ("kind", "circus"), ("host", long.as_str()), ("duration_min", "two hours")];
    let refused = browser.submit(&form, "/organizer/events/new", &wrong).await;
    assert_page(&refused, 422, "New event");
    assert_eq!(invalid_fields(&refused), ["title", "kind", "duration_min", "host"]);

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
    let draft = [("title", "Figaro"), ("kind", "concert"), ("language", "en")];
    expect_redirect(&browser.submit(&refused, "/organizer/drafts", &draft).await);
    let made = browser.submit(&form, "/organizer/events/new", &good).await;
    let page = browser.follow(&made).await;
    assert_page(&page, 200, "Don Giovanni &#60;b&#62;🎶&#60;/b&#62;");
    let here = made.header("location").to_owned();
    let event = show.get(&here.replace("/organizer", "/v1"), &[]).await.json();
    assert_eq!(event["description"], "In two acts.\nWith an interval.");
    assert_eq!(event["performers"], json!(["Ann Adams", "Ben Brown"]));
    assert_eq!((&event["genres"], &event["duration_min"]), (&json!(["Opera", "Classical"]), &json!(170)));
    assert_eq!(event["subtitle_languages"], json!(["en", "de"]));
    let shown = browser.get(&here.replace("/organizer", "")).await;
    assert!(body_text(&shown).contains("English, German"), "the page shows language names");

    let edit = browser.get(&format!("{here}/edit")).await;
    let version = field_value(&edit, "version");
    let shorter = override_fields(&good, &[("duration_min", ""), ("version", &version)]);
    expect_redirect(&browser.submit(&edit, &format!("{here}/edit"), &shorter).await);
    let event = show.get(&here.replace("/organizer", "/v1"), &[]).await.json();
    assert_eq!(event["duration_min"], Value::Null);

    // The fixture's event has two performances. Once one has an order, neither the event nor any performance
    // is deleted.
    show.book(&show.hold(&[0]).await, "card_ok").await;
    let sold = format!("/organizer/events/{}", show.event);
    let edit = browser.get(&format!("{sold}/edit")).await;
    let refused = browser.submit(&edit, &format!("{sold}/deletion"), &[]).await;
    assert_page(&refused, 409, "Edit event");
    assert!(body_text(&refused).contains("data-code=\"has-orders\""));
    let dates = show.get(&format!("/v1/events/{}/performances", show.event), &[]).await.json();
    assert_eq!(dates["items"].as_array().unwrap().len(), 2, "a rejected deletion removes nothing");
    let gone = browser.submit(&edit, &format!("{here}/deletion"), &[]).await;
    assert_eq!(gone.header("location"), "/organizer/events");
    assert_eq!(show.get(&here.replace("/organizer", "/v1"), &[]).await.status, 404);
    show.close().await;
}
