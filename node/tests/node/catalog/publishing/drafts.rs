//! Visibility of draft events.

use std::collections::BTreeSet;

use marquee_http::routes;
use marquee_ledger::OrganizationId;
use marquee_state::accounts::Role;
use serde_json::{Value, json};

use super::{create_as_organizer, import_with_update, movie_body, performance_body, send_as_organizer};
use crate::back_office::{expect_redirect, organizer_browser, signed_in_browser};
use crate::fixtures::sales_fixture::{ORGANIZER, STRANGER, SalesFixture};
use crate::search::queries::{result_titles, search_page, wait_for_index};
use crate::web::pages::body_text;

/// Tries every GET route as another organizer and returns those that reveal the event.
async fn routes_revealing_event(show: &SalesFixture, event: &str, date: &str) -> BTreeSet<&'static str> {
    let venue = show.house.app.selling.performance(show.performance).unwrap().venue.to_string();
    let mut stranger = signed_in_browser(&show.house, STRANGER, &[Role::Organizer]);
    let seller = OrganizationId::from_owner(ORGANIZER).to_string();
    let mut notifying = BTreeSet::new();
    for route in routes::ALL.iter().filter(|route| route.method == "GET" && !route.path.ends_with("/stream"))
    {
        let id = match route.path.split("/{id}").next().unwrap().rsplit('/').next().unwrap() {
            "performances" => date,
            "venues" | "theaters" => &venue,
            _events => event,
        };
        let path = route.path.replace("{slug}", &seller).replace("/{event}", &format!("/{event}"));
        let path = path.replace("{id}", id).replace("{part}", "0.xml").replace(['{', '}', '*'], "");
        let query = if path.ends_with("/search") || path.ends_with("/suggest") { "?q=zanzibar" } else { "" };
        let answer = stranger.get(&format!("{path}{query}")).await;
        // The caller's own message lists are empty for any id, so they reveal nothing.
        if answer.body.starts_with(br#"{"items":[]"#) {
            continue;
        }
        // A search that matches no title reads the word as a city.
        let reported =
            format!("{path} {}", String::from_utf8_lossy(&answer.body)).replace("Zanzibar, TZ", "");
        if reported.contains("Zanzibar")
            || reported.contains("/zanzibar-")
            || answer.status == 200 && (reported.contains(event) || reported.contains(date))
        {
            notifying.insert(route.path);
        }
    }
    notifying
}

#[tokio::test]
async fn draft_is_hidden_and_not_on_sale_until_published() {
    let show = SalesFixture::open().await;
    let event = create_as_organizer(&show, "/v1/drafts", movie_body()).await;
    let date = create_as_organizer(&show, "/v1/performances", performance_body(&show, &event)).await;
    let path = format!("/v1/performances/{date}");
    let later = json!({"starts_at": "2099-05-02T19:30"});
    assert_eq!(send_as_organizer(&show, "POST", &format!("{path}/reschedule"), later).await.status, 200);
    // Once the index contains a later event, it has processed the draft.
    create_as_organizer(&show, "/v1/events", json!({"kind": "talk", "title": "Afterword"})).await;
    wait_for_index(&show, async || !result_titles(&search_page(&show, "q=afterword").await).is_empty()).await;

    for path in [
        format!("/v1/events/{event}"),
        format!("/v1/events/{event}/performances"),
        path.clone(),
        format!("{path}/seats"),
        format!("{path}/seats/geometry"),
        format!("{path}/seats/status"),
    ] {
        let seen = send_as_organizer(&show, "GET", &path, Value::Null).await;
        assert_eq!(
            (seen.status.as_u16(), seen.header("cache-control")),
            (200, "private, no-store"),
            "{path}"
        );
        assert_eq!(show.get(&path, &[]).await.status, 404, "{path}");
    }
    assert_eq!(routes_revealing_event(&show, &event, &date).await, BTreeSet::new());
    assert_eq!(show.get(&format!("{path}/seats/stream"), &[]).await.status, 404);
    let holds = format!("{path}/holds");
    let wish = json!({"best_available": {"quantity": 1}});
    show.post(&holds, &[], &wish).await.assert_problem(404, "unknown-performance");
    let purchase = json!({
        "performance_id": date, "best_available": {"quantity": 1}, "email": "ada@example.com",
        "payment": {"method": "card_ok"},
    });
    show.post(&format!("/v1/events/{event}/bookings"), &[], &purchase)
        .await
        .assert_problem(404, "unknown-performance");

    let publication = json!({"events": [event]});
    let stranger = show.bearer(STRANGER, &[Role::Organizer]);
    assert_eq!(
        show.post("/v1/drafts/publication", &[("authorization", &stranger)], &publication).await.status,
        403
    );
    let with_unknown = json!({"events": [event, "evt_7zzzzzzzzzzzzzzzzzzzzzzzzz"]});
    send_as_organizer(&show, "POST", "/v1/drafts/publication", with_unknown)
        .await
        .assert_problem(404, "unknown-event");
    assert_eq!(
        send_as_organizer(&show, "GET", "/v1/drafts", Value::Null).await.json()["items"][0]["id"],
        event
    );

    assert_eq!(send_as_organizer(&show, "POST", "/v1/drafts/publication", publication).await.status, 200);
    wait_for_index(&show, async || !result_titles(&search_page(&show, "q=zanzibar").await).is_empty()).await;
    let reported = routes_revealing_event(&show, &event, &date).await;
    for route in [
        "/v1/events",
        "/v1/search",
        "/v1/suggest",
        "/feed.atom",
        "/calendar.ics",
        "/sitemap-{part}",
        "/events/{id}",
        "/s/{slug}",
        "/s/{slug}/search",
        "/s/{slug}/feed.atom",
        "/s/{slug}/{event}",
        "/performances/{id}",
        "/embed/venues/{id}",
    ] {
        assert!(reported.contains(route), "{route} is not among {reported:?}");
    }
    assert_eq!(show.post(&holds, &[], &wish).await.status, 201);
    let public = show.house.app.selling.performance(date.parse().unwrap()).unwrap();
    assert_eq!(public.moved_from_ms, None, "the original start was never public");
    show.close().await;
}

#[tokio::test]
async fn a_preview_link_shows_a_draft_until_it_is_renewed() {
    let show = SalesFixture::open().await;
    let event = create_as_organizer(&show, "/v1/drafts", movie_body()).await;
    let link_by = async |method, path: &str| {
        let event =
            send_as_organizer(&show, method, &format!("/v1/events/{event}{path}"), Value::Null).await.json();
        event["draft"]["preview_path"].as_str().unwrap().to_owned()
    };
    let first = link_by("GET", "").await;
    let page = show.get(&first, &[]).await;
    assert_eq!(page.header("cache-control"), "no-store");
    for part in ["Zanzibar Nights", "data-testid=\"preview\"", "content=\"noindex\""] {
        assert!(body_text(&page).contains(part), "{part}");
    }
    let second = link_by("POST", "/preview").await;
    for (link, status) in [(&first[..], 404), (&second[..second.len() - 1], 404), (&second, 200)] {
        assert_eq!(show.get(link, &[]).await.status, status, "{link}");
    }

    let mut browser = organizer_browser(&show.house);
    let path = "/organizer/programme";
    assert_eq!(
        browser.get("/organizer/drafts").await.status,
        200,
        "the URL of a rejected draft form can be reloaded"
    );
    for (at, status) in [("2001-01-01T10:00", 422), ("soon", 422), ("2098-07-01T10:00", 303)] {
        let page = browser.get(path).await;
        let fields =
            [("events", &*event), ("act", "schedule"), ("publish_at", at), ("time_zone", "Europe/Berlin")];
        assert_eq!(browser.submit(&page, path, &fields).await.status, status, "{at}");
    }
    let drafts = send_as_organizer(&show, "GET", "/v1/drafts", Value::Null).await.json();
    assert_eq!(drafts["items"][0]["draft"]["publish_at"], "2098-07-01T08:00:00Z");
    let page = browser.get(path).await;
    expect_redirect(&browser.submit(&page, path, &[("events", &event), ("act", "publish")]).await);
    assert_eq!(expect_redirect(&show.get(&second, &[]).await), format!("/events/{event}"));
    show.close().await;
}

#[tokio::test]
async fn an_import_of_drafts_makes_nothing_public() {
    let show = SalesFixture::open().await;
    let season = json!({"marquee_catalog": 1, "events": [{"key": "zanzibar", "kind": "movie", "title": "Zanzibar Nights"}]}).to_string();
    assert_eq!(import_with_update(&show, "season.json", &season, true).await.unwrap().created.events, 1);
    assert_eq!(import_with_update(&show, "season.json", &season, false).await.unwrap().unchanged.events, 1);
    let hall = show.house.app.selling.performance(show.performance).unwrap().hall;
    let dates = |event: &str| {
        format!("event,hall,starts_at,currency,prices\n{event},{hall},2099-05-01T19:30,USD,best=9\n")
    };
    let refused =
        import_with_update(&show, "dates.csv", &dates(&show.event.to_string()), true).await.unwrap_err();
    assert!(refused.contains("is already public"), "{refused}");
    assert_eq!(
        import_with_update(&show, "dates.csv", &dates("Zanzibar Nights"), true)
            .await
            .unwrap()
            .created
            .performances,
        1
    );
    assert_eq!(show.get("/v1/movies", &[]).await.json()["items"], json!([]));
    show.close().await;
}
