//! A corrected duration or time zone reaches the existing performances, and is not a rescheduling.

use std::sync::Arc;

use jiff::SignedDuration;
use marquee_formats::file_format::ImportParams;
use marquee_ledger::PerformanceId;
use marquee_services::catalog::CatalogWriter;
use marquee_services::imports::schedule::importer::{ImportOptions, Importer};
use marquee_state::accounts::Role;
use marquee_state::catalog::Action;
use marquee_state::catalog::entity::Performance;
use serde_json::json;

use crate::accounting::documents::parse_import;
use crate::back_office::{expect_redirect, organizer_browser, override_fields};
use crate::box_office::open_till;
use crate::fixtures::sales_fixture::{ORGANIZER, SalesFixture, create_in_catalog, event_facts};
use crate::web::pages::{body_text, field_value};

const MINUTE_MS: u64 = 60_000;

fn stored(show: &SalesFixture, id: PerformanceId) -> Arc<Performance> {
    Arc::clone(show.house.app.replica.catalog_cache().read().performance(id).unwrap())
}

/// Adds a performance of the fixture's event to its first hall.
async fn add_performance(show: &SalesFixture, starts_at: &str) -> PerformanceId {
    let by = show.bearer(ORGANIZER, &[Role::Organizer]);
    let form = json!({
        "event_id": show.event.to_string(), "hall_id": stored(show, show.performance).hall.to_string(),
        "starts_at": starts_at, "currency": "USD", "prices": [{"category": "best", "amount": 4_500}],
    });
    let created = show.post("/v1/performances", &[("authorization", &by)], &form).await;
    assert_eq!(created.status, 201, "{created:?}");
    created.json()["id"].as_str().unwrap().parse().unwrap()
}

#[tokio::test]
async fn a_new_duration_reaches_the_performances_that_it_does_not_make_overlap() {
    let mut show = SalesFixture::open().await;
    let events = vec![(Some("lights".to_owned()), event_facts())];
    let created = create_in_catalog(&show.house, Action::CreateEvents { events }).await;
    show.event = created.event().unwrap();
    let matinee = add_performance(&show, "2099-06-05T15:00").await;
    let evening = add_performance(&show, "2099-06-05T19:00").await;
    let minutes = || {
        [matinee, evening].map(|id| {
            let performance = stored(&show, id);
            assert_eq!(performance.terms().last_rescheduling(), None);
            (performance.schedule.known_end_ms().unwrap() - performance.schedule.starts_at_ms) / MINUTE_MS
        })
    };

    let mut browser = organizer_browser(&show.house);
    let path = format!("/organizer/events/{}/edit", show.event);
    let form = browser.get(&path).await;
    let longer =
        [("title", "Harbour Lights"), ("kind", "concert"), ("duration_min", "300"), ("version", "1")];
    let warned = browser.submit(&form, &path, &longer).await;
    assert_eq!(body_text(&warned).matches("keeps its current end").count(), 1, "{}", body_text(&warned));
    assert_eq!(minutes(), [90, 90]);
    let digest = field_value(&warned, "confirmed_warnings");
    let confirmed = override_fields(&longer, &[("confirmed_warnings", &digest)]);
    expect_redirect(&browser.submit(&warned, &path, &confirmed).await);
    assert_eq!(minutes(), [90, 300]);
    let week = browser.get("/organizer/calendar?from=2099-06-05").await;
    assert!(body_text(&week).contains("Harbour Lights"), "{}", body_text(&week));
    assert!(!body_text(&week).contains("Overlap"), "{}", body_text(&week));
    let end =
        marquee_formats::timestamps::format_timestamp(stored(&show, matinee).schedule.occupied_until_ms());
    let feed = browser.get(&format!("/events/{}/calendar.ics", show.event)).await;
    let line = format!("DTEND:{}", end.replace(['-', ':'], ""));
    assert!(body_text(&feed).contains(&line), "{}", body_text(&feed));
    let page = browser.get(&format!("/events/{}", show.event)).await;
    assert!(body_text(&page).contains(r#""endDate":"2099-06-05T16:30:00"#), "{}", body_text(&page));

    let by = show.bearer(ORGANIZER, &[Role::Organizer]);
    for (version, duration, overlapping, expected) in
        [("\"2\"", 241, json!([matinee.to_string()]), [90, 241]), ("\"3\"", 240, json!(null), [240, 240])]
    {
        let body = json!({"title": "Harbour Lights", "kind": "concert", "duration_min": duration});
        let headers = [("authorization", by.as_str()), ("if-match", version)];
        let updated = show.send("PUT", &format!("/v1/events/{}", show.event), &headers, &body).await;
        assert_eq!(updated.status, 200, "{updated:?}");
        assert_eq!(updated.json()["overlapping_performance_ids"], overlapping);
        assert_eq!(minutes(), expected);
    }

    let file = json!({"marquee_catalog": 1,
        "events": [{"key": "lights", "kind": "concert", "title": "Harbour Lights", "duration_min": 400}]});
    let checked = parse_import(&show.house, "a.json", &file.to_string(), &ImportParams::default()).unwrap();
    let app = &show.house.app;
    let writer = CatalogWriter::new(app.replica.clone(), ORGANIZER, false);
    let importer = Importer {
        writer: &writer,
        sales: &app.selling,
        selling: &app.settings.cluster.selling,
        images: None,
    };
    let options = ImportOptions { update: true, ..ImportOptions::default() };
    let outcome = importer.run(&checked, &options, &|_progress| ()).await.unwrap();
    assert!(
        matches!(&outcome.duration_overlaps[..], [note] if note.contains("2099-06-05T15:00")),
        "{outcome:?}"
    );
    assert_eq!(minutes(), [240, 400]);
    show.close().await;
}

#[tokio::test]
async fn a_corrected_time_zone_keeps_local_times_and_tickets() {
    let show = SalesFixture::open().await;
    let (_office, _organizer, clerk) = open_till(&show).await;
    let order = show.book(&show.hold(&[0]).await, "card_ok").await.json();
    // These need two batches, and each moves into the time of a later one.
    let mut ids = vec![show.performance];
    let first: jiff::civil::DateTime = "2099-06-05T08:00".parse().unwrap();
    for nth in 0..22 {
        let start = first.saturating_add(SignedDuration::from_mins(90 * nth));
        ids.push(add_performance(&show, &start.strftime("%Y-%m-%dT%H:%M").to_string()).await);
    }
    let venue = stored(&show, show.performance).venue;
    let local_times = || {
        let zone = show.house.app.replica.catalog_cache().read().time_zone(venue);
        let times = ids.iter().map(|id| {
            let performance = stored(&show, *id);
            let schedule = performance.schedule;
            assert_eq!(performance.terms().last_rescheduling(), None, "buyers get no right to a refund");
            assert!(!schedule.shares_hall());
            [schedule.starts_at_ms, schedule.on_sale_until_ms, schedule.occupied_until_ms()].map(|at_ms| {
                zone.to_datetime(jiff::Timestamp::from_millisecond(at_ms as i64).unwrap()).to_string()
            })
        });
        times.collect::<Vec<_>>()
    };
    let before = local_times();

    let mut browser = organizer_browser(&show.house);
    let path = format!("/organizer/venues/{venue}");
    let place = [("name", "Fox Theater"), ("kind", "theater"), ("city", "Oakland"), ("country", "US")];
    let form = browser.get(&path).await;
    let corrected = override_fields(&place, &[("time_zone", "Pacific/Honolulu"), ("version", "1")]);
    expect_redirect(&browser.submit(&form, &path, &corrected).await);
    // The fixture's own performance may span a change of clocks, so only its start is compared.
    let after = local_times();
    assert_eq!(after[0][0], before[0][0]);
    assert_eq!(after[1..], before[1..]);
    assert_eq!(clerk.scan(json!({"code": order["tickets"][0]["code"]})).await, "admitted");

    let schedule = stored(&show, ids[1]).schedule;
    let form = browser.get(&path).await;
    let converted = [("time_zone", "America/Denver"), ("version", "2"), ("convert_times", "true")];
    expect_redirect(&browser.submit(&form, &path, &override_fields(&place, &converted)).await);
    assert_eq!(stored(&show, ids[1]).schedule, schedule);
    show.close().await;
}
