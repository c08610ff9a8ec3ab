//! The timetable on a venue's page.

use serde_json::json;

use crate::checkout::page::{add_performance, assert_shows};
use crate::fixtures::sales_fixture::SalesFixture;
use crate::web::pages::{Browser, body_text};

#[tokio::test]
async fn sparse_days_are_listed_together_and_busy_days_get_tabs() {
    let show = Box::pin(SalesFixture::open()).await;
    let venue = show.house.app.selling.performance(show.performance).unwrap().venue;
    let mut browser = Browser::new(&show.house);
    let path = format!("/venues/{venue}");
    // With the fixture's day, these fill the first period.
    let mut sparse = Vec::new();
    for day in (1..=12).map(|month| format!("2098-{month:02}-05")).chain(["2099-01-05".to_owned()]) {
        sparse.push(add_performance(&show, &json!({"starts_at": format!("{day}T19:30")})).await);
    }
    let mut busy = Vec::new();
    for start in ["01T14:00", "01T17:00", "02T05:59", "03T06:00", "03T17:00"] {
        busy.push(add_performance(&show, &json!({"starts_at": format!("2099-06-{start}")})).await);
    }

    let page = browser.get(&path).await;
    let event_link = format!("/events/{}?at={venue}", show.event);
    assert_shows(
        &page,
        200,
        &[event_link.as_str(), "December 5, 2098", "?day=2099-06-01#timetable\">Later dates"],
    );
    let html = body_text(&page);
    assert!(sparse.iter().all(|link| html.contains(link)) && !html.contains(&busy[0]), "{html}");
    assert!(!html.contains("data-testid=\"day-tab\""));

    for (day, expected) in [("01", &busy[..3]), ("03", &busy[3..])] {
        let page = browser.get(&format!("{path}?day=2099-06-{day}")).await;
        let current = format!("?day=2099-06-{day}#timetable\" aria-current");
        assert_shows(&page, 200, &[current.as_str(), "Earlier dates"]);
        assert_eq!(body_text(&page).contains("night from Mon to Tue"), day == "01");
        assert!(page.header("cache-control").starts_with("public"));
        assert!(
            busy.iter().chain(&sparse).filter(|link| body_text(&page).contains(link.as_str())).eq(expected)
        );
    }
    for (day, query) in [("2099-06-02", "?day=2099-06-03"), ("9999-12-31", "")] {
        assert_eq!(
            browser.get(&format!("{path}?day={day}")).await.header("location"),
            format!("{path}{query}")
        );
    }
    assert_shows(&browser.get(&busy[2]).await, 200, &["Jun 2, 2099", "(night from Mon to Tue)"]);
    let malformed = browser.get(&format!("{path}?day=soon")).await;
    assert_shows(&browser.follow(&malformed).await, 200, &[sparse[0].as_str()]);
    show.close().await;
}
