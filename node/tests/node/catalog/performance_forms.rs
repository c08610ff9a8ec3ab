//! Creating single performances and series.

use marquee_config::CatalogQuotas;
use marquee_state::catalog::{Action, ActionRequest, Actor};
use serde_json::json;

use crate::back_office::{element_text, expect_redirect, invalid_fields, organizer_browser, override_fields};
use crate::fixtures::sales_fixture::{ORGANIZER, SalesFixture};
use crate::fixtures::test_node::TestResponse;
use crate::web::pages::{assert_page, body_text, field_value};

/// Returns the fields of a performance form for the fixture's hall, with the given start time.
fn performance_fields(starts_at: &str) -> Vec<(&str, &str)> {
    vec![
        ("starts_at", starts_at),
        ("doors_at", ""),
        ("on_sale_from", ""),
        ("on_sale_until", ""),
        ("currency", "USD"),
        ("concessions[]", "Adult"),
        ("concessions[]", "Child"),
        ("price-0-0", "45.50"),
        ("price-0-1", "20"),
        ("price-1-0", "15"),
        ("price-1-1", "-"),
        ("refund_hours", "48"),
        ("fee_percent", "10"),
        ("ticket_limit", "6"),
        ("hold_minutes", "8"),
        ("extension_minutes", "4"),
        ("payment_minutes", "9"),
    ]
}

#[tokio::test]
async fn performance_form_validates_amounts_and_times_per_field() {
    let show = SalesFixture::open().await;
    let mut browser = organizer_browser(&show.house);
    let path = format!("/organizer/events/{}/performances/new", show.event);
    let form = browser.get(&path).await;
    assert_page(&form, 200, "New performance");
    let chosen = body_text(&form)
        .split_once(" selected>")
        .map(|(before, _)| before.rsplit("value=\"").next().unwrap());
    let hall = chosen.unwrap().split('"').next().unwrap().to_owned();
    let grid = field_value(&form, "grid");
    assert!(grid.ends_with("/adult,child"), "defaults come from the last performance: {grid}");
    let base = override_fields(&performance_fields("2099-05-01T19:30"), &[("hall", &hall), ("grid", &grid)]);

    let wrong = [
        ("starts_at", "2021-05-01T19:30"),
        ("price-0-0", "-5"),
        ("price-0-1", "1.005"),
        ("price-1-0", "cheap"),
        ("fee_percent", "101"),
        ("refund_hours", "100000"),
        ("ticket_limit", "many"),
        ("hold_minutes", "0"),
    ];
    let refused = browser.submit(&form, &path, &override_fields(&base, &wrong)).await;
    assert_page(&refused, 422, "New performance");
    let reported = invalid_fields(&refused);
    for name in [
        "starts_at",
        "price-0-0",
        "price-0-1",
        "price-1-0",
        "fee_percent",
        "refund_hours",
        "ticket_limit",
        "hold_minutes",
    ] {
        assert!(reported.iter().any(|reported| reported == name), "{name}: {reported:?}");
    }
    for (instead, field) in [
        (vec![("currency", "XXQ")], "currency"),
        (vec![("currency", "dollars")], "currency"),
        (vec![("currency", "JPY")], "price-0-0"),
        (vec![("starts_at", "2099-03-08T02:30")], "starts_at"),
        (vec![("starts_at", "soon")], "starts_at"),
        (vec![("doors_at", "2099-05-01T20:00")], "doors_at"),
        (vec![("on_sale_from", "2099-05-02T10:00")], "on_sale_until"),
        (vec![("on_sale_until", "2099-05-09T10:00")], "on_sale_until"),
        (vec![("price-0-0", "-"), ("price-0-1", "-"), ("price-1-0", "-"), ("price-1-1", "-")], "prices"),
        (vec![("concessions[]", "Adult"), ("concessions[]", "Student")], "prices"),
    ] {
        let refused = browser.submit(&form, &path, &override_fields(&base, &instead)).await;
        assert_eq!(refused.status, 422, "{instead:?}: {}", body_text(&refused));
        assert!(
            invalid_fields(&refused).contains(&field.to_owned()),
            "{instead:?}: {:?}",
            invalid_fields(&refused)
        );
    }
    // An unparsable price is one error. It is not also reported as missing.
    let cheap = override_fields(&base, &[("price-0-0", "€45"), ("price-0-1", ""), ("price-1-0", "")]);
    assert_eq!(invalid_fields(&browser.submit(&form, &path, &cheap).await), ["price-0-0"]);
    let dates = show.get(&format!("/v1/events/{}/performances", show.event), &[]).await.json();
    assert_eq!(dates["items"].as_array().unwrap().len(), 2, "invalid forms save nothing");

    // Adding a concession adds a column to the price table and keeps the input.
    let three = override_fields(
        &base,
        &[
            ("concessions[]", "Adult"),
            ("concessions[]", "Senior"),
            ("concessions[]", "Child"),
            ("table", "yes"),
        ],
    );
    let table = browser.submit(&form, &path, &three).await;
    assert_page(&table, 200, "New performance");
    assert!(body_text(&table).contains("name=\"price-0-0\" value=\"45.50\""));
    assert!(
        body_text(&table).contains("name=\"price-0-2\" value=\"20\""),
        "the child price moves with its column"
    );
    assert!(body_text(&table).contains("name=\"price-0-1\" value=\"\""));

    // US date and amount formats are accepted for a US venue.
    let typed = override_fields(&base, &[("starts_at", "5/1/2099 7:30 PM"), ("price-0-0", "$45.50")]);
    let seen = browser
        .submit(&form, &path, &override_fields(&typed, &[("table", "yes"), ("doors_at", "5/1/2099 7:00")]))
        .await;
    for words in ["Fri, May 1, 2099", "Buyer pays $45.50 · Set here<", "7:00 could mean 07:00 or 19:00"] {
        assert!(
            body_text(&seen).contains(&format!("data-understood>{words}")),
            "{words}: {}",
            body_text(&seen)
        );
    }
    let made = browser.submit(&form, &path, &typed).await;
    let page = browser.follow(&made).await;
    assert_page(&page, 200, "Harbour Lights");
    let id = made.header("location").rsplit('/').next().unwrap().to_owned();
    let made = show.get(&format!("/v1/performances/{id}"), &[]).await.json();
    assert_eq!(made["local_starts_at"], "2099-05-01T19:30:00");
    assert_eq!(made["refund_policy"], json!({"until_hours_before": 48, "share_percent": 90}));
    assert_eq!((&made["ticket_limit"], &made["hold_minutes"]), (&json!(6), &json!(8)));
    assert_eq!(
        made["prices"],
        json!([
            {"category": "best", "concession": "adult", "amount": 4550},
            {"category": "best", "concession": "child", "amount": 2000},
            {"category": "floor", "concession": "adult", "amount": 1500},
        ])
    );

    // The edit form shows the stored prices and saves changes to them.
    let at = format!("/organizer/performances/{id}/edit");
    let edit = browser.get(&at).await;
    assert_page(&edit, 200, "Edit performance");
    assert!(body_text(&edit).contains("name=\"price-0-0\" value=\"45.50\""), "{}", body_text(&edit));
    let version = field_value(&edit, "version");
    let map = field_value(&edit, "seat_map_version");
    let dearer = override_fields(
        &base,
        &[("price-0-0", "50"), ("version", &version), ("seat_map_version", &map), ("grid", &grid)],
    );
    expect_redirect(&browser.submit(&edit, &at, &dearer).await);
    let changed = show.get(&format!("/v1/performances/{id}"), &[]).await.json();
    assert_eq!(changed["prices"][0]["amount"], 5_000);

    let edit = browser.get(&at).await;
    let gone = browser.submit(&edit, &format!("/organizer/performances/{id}/deletion"), &[]).await;
    assert_eq!(gone.header("location"), format!("/organizer/events/{}", show.event));
    show.close().await;
}

#[tokio::test]
async fn series_is_previewed_and_created_once() {
    let show = SalesFixture::open().await;
    let mut browser = organizer_browser(&show.house);
    let path = format!("/organizer/events/{}/series", show.event);
    let form = browser.get(&path).await;
    assert_page(&form, 200, "Repeat");
    let hall = {
        let before = body_text(&form).split_once(" selected").unwrap().0;
        before.rsplit("value=\"").next().unwrap().split('"').next().unwrap().to_owned()
    };
    let grid = field_value(&form, "grid");
    let mut base = override_fields(&performance_fields(""), &[("hall", &hall), ("grid", &grid)]);
    base.retain(|(name, _)| !["starts_at", "doors_at", "on_sale_until"].contains(name));
    base.extend([
        ("from", "2099-03-01"),
        ("until", "2099-03-31"),
        ("weekdays", "sat"),
        ("weekdays", "sun"),
        ("times", "02:30, 19:30"),
        ("except", ""),
        ("doors_before", "45"),
        ("sale_ends_before", "30"),
    ]);
    // In Los Angeles, daylight saving time starts in the night after Saturday, March 7, 2099.
    let gap = browser.submit(&form, &path, &base).await;
    assert_page(&gap, 422, "Repeat");
    assert_eq!(invalid_fields(&gap), ["times"]);
    assert!(body_text(&gap).contains("The clocks change in the night after"), "{}", body_text(&gap));
    let backwards = browser.submit(&form, &path, &override_fields(&base, &[("until", "2099-02-01")])).await;
    assert_eq!(invalid_fields(&backwards), ["until"]);
    let past = override_fields(&base, &[("from", "2020-03-01"), ("until", "2020-03-31"), ("times", "19:30")]);
    assert_eq!(invalid_fields(&browser.submit(&form, &path, &past).await), ["from"]);

    let half = override_fields(&base, &[("times", "7:30")]);
    assert_eq!(invalid_fields(&browser.submit(&form, &path, &half).await), ["times"], "7:30 is ambiguous");
    let american =
        [("from", "3/1/2099"), ("until", "3/31/2099"), ("times", "2:30 AM, 7:30 PM"), ("except", "3/7/2099")];
    let seen = browser.submit(&form, &path, &override_fields(&base, &american)).await;
    assert_eq!(element_text(&seen, "preview-count"), "16 performances will be created");

    let good = override_fields(&base, &[("except", "2099-03-07")]);
    let mut closed = good.clone();
    closed.push(("except_ranges", "3/9/2099 to 3/20/2099"));
    let seen = browser.submit(&form, &path, &closed).await;
    assert_eq!(element_text(&seen, "preview-count"), "12 performances will be created");
    let mistyped = override_fields(&base, &[("times", "19:30"), ("except", "2098-03-08")]);
    assert_eq!(invalid_fields(&browser.submit(&form, &path, &mistyped).await), ["except"]);

    let seen = browser.submit(&form, &path, &good).await;
    assert_page(&seen, 200, "Repeat");
    assert_eq!(element_text(&seen, "preview-count"), "16 performances will be created");
    assert!(!body_text(&seen).contains("Mar 7, 2099"));
    assert!(body_text(&seen).contains("(night from Sun to Mon)"));
    let count = async || {
        let dates = show.get(&format!("/v1/events/{}/performances?limit=200", show.event), &[]).await.json();
        dates["items"].as_array().unwrap().len()
    };
    assert_eq!(count().await, 2, "a preview creates nothing");

    let create = {
        let rest = body_text(&seen).split_once("name=\"create\" value=\"").unwrap().1;
        rest.split('"').next().unwrap().to_owned()
    };
    // If the form changed since the preview, a new preview is shown instead of creating the series.
    let other = override_fields(&good, &[("times", "20:00"), ("create", &create)]);
    let shown = browser.submit(&seen, &path, &other).await;
    assert_eq!(element_text(&shown, "preview-count"), "8 performances will be created");
    assert_eq!(count().await, 2);

    let confirmed = override_fields(&good, &[("create", &create)]);
    let made = browser.submit(&seen, &path, &confirmed).await;
    assert_eq!(made.header("location"), format!("/organizer/events/{}?made=16", show.event));
    let again = browser.submit(&seen, &path, &confirmed).await;
    assert_eq!(again.header("location"), made.header("location"));
    assert_eq!(count().await, 18, "a repeated submission creates nothing more");
    let page = browser.follow(&made).await;
    assert_eq!(element_text(&page, "made"), "16 performances were created.");
    let dates =
        show.get(&format!("/v1/events/{}/performances?from=2099-01-01", show.event), &[]).await.json();
    assert_eq!(dates["items"][0]["local_starts_at"], "2099-03-01T19:30:00");
    let late = &dates["items"][1];
    assert_eq!(late["local_starts_at"], "2099-03-02T02:30:00");
    assert_eq!(late["doors_at"], "2099-03-02T09:45:00Z");
    assert_eq!(late["on_sale_until"], "2099-03-02T10:00:00Z");
    show.close().await;
}

/// Submits the series form for slots on March 1 and 2, 2099. `extra` replaces or adds fields.
async fn submit_series(show: &SalesFixture, extra: &[(&str, &str)]) -> TestResponse {
    let mut browser = organizer_browser(&show.house);
    let path = format!("/organizer/events/{}/series", show.event);
    let hall =
        show.house.app.replica.catalog_cache().read().performance(show.performance).unwrap().hall.to_string();
    let form = browser.get(&format!("{path}?hall={hall}")).await;
    let grid = field_value(&form, "grid");
    let mut fields = performance_fields("");
    fields.extend([
        ("hall", hall.as_str()),
        ("grid", &grid),
        ("from", "2099-03-01"),
        ("until", "2099-03-02"),
    ]);
    browser.submit(&form, &path, &override_fields(&fields, extra)).await
}

fn count_series_performances(show: &SalesFixture) -> usize {
    let year_2099_ms = 4_070_908_800_000;
    show.house.app.replica.catalog_cache().read().event_schedule(show.event, year_2099_ms..u64::MAX).count()
}

#[tokio::test]
async fn overlapping_series_creates_nothing_until_it_shares_the_hall_and_then_only_once() {
    let show = SalesFixture::open().await;
    let times = ("times", "10:00, 10:30, 11:00");
    let rejected = submit_series(&show, &[times]).await;
    assert_eq!(rejected.status, 422);
    assert!(body_text(&rejected).contains("4 performances would overlap"), "{}", body_text(&rejected));
    assert!(body_text(&rejected).contains("series-share") && !body_text(&rejected).contains("series-create"));

    let shared = ("shares_hall", "yes");
    let create = field_value(&submit_series(&show, &[times, shared]).await, "create");
    assert_eq!(count_series_performances(&show), 0);
    // Each form has its own idempotency key.
    let confirmed = [times, shared, ("create", &create)];
    let (first, second) = tokio::join!(submit_series(&show, &confirmed), submit_series(&show, &confirmed));
    assert_eq!(expect_redirect(&first), expect_redirect(&second));
    assert_eq!(count_series_performances(&show), 6);
    assert!(!body_text(&submit_series(&show, &[times, shared]).await).contains("series-create"));

    let title = show.house.app.replica.catalog_cache().read().event(show.event).unwrap().facts.title.clone();
    let clashing = submit_series(&show, &[("times", "10:15")]).await;
    assert!(body_text(&clashing).contains(&format!(" · {title}</li>")), "{}", body_text(&clashing));

    let longer = ("until", "2099-03-03");
    let preview = submit_series(&show, &[times, shared, longer]).await;
    assert_eq!(element_text(&preview, "preview-count"), "3 performances will be created");
    assert!(element_text(&preview, "series-existing").starts_with("6 performances"));
    expect_redirect(
        &submit_series(&show, &[times, shared, longer, ("create", &field_value(&preview, "create"))]).await,
    );
    assert_eq!(count_series_performances(&show), 9);
    show.close().await;
}

#[tokio::test]
async fn series_is_checked_again_when_it_is_confirmed() {
    let show = SalesFixture::open().await;
    let replica = &show.house.app.replica;
    let preview = async |fields: &[(&str, &str)]| field_value(&submit_series(&show, fields).await, "create");
    let week = [("times", "19:00"), ("until", "2099-03-07")];
    let create = preview(&week).await;
    let confirmed = [week[0], week[1], ("create", &create)];

    replica.context().set_catalog_quotas(CatalogQuotas { performances: 8, ..CatalogQuotas::default() });
    assert!(body_text(&submit_series(&show, &confirmed).await).contains("data-code=\"quota-exceeded\""));
    assert_eq!(count_series_performances(&show), 0);

    // A festival that began two days earlier still occupies the hall on the first day.
    let later = [("times", "19:00")];
    let create = preview(&later).await;
    let set_duration = async |duration_min| {
        let mut facts = replica.catalog_cache().read().event(show.event).unwrap().facts.clone();
        facts.duration_min = Some(duration_min);
        let action = Action::UpdateEvent { event: show.event, version: None, facts };
        // This changes only the event, so the festival keeps its length.
        let by = Actor { account: ORGANIZER, operator: false };
        replica.submit_catalog(None, ActionRequest { by, action }).await.unwrap().unwrap();
    };
    set_duration(60 * 60).await;
    let festival = [("times", "19:00"), ("from", "2099-02-27"), ("until", "2099-02-27")];
    let create_festival = preview(&festival).await;
    expect_redirect(
        &submit_series(&show, &override_fields(&festival, &[("create", &create_festival)])).await,
    );
    set_duration(90).await;
    let rejected = submit_series(&show, &[later[0], ("create", &create)]).await;
    assert!(body_text(&rejected).contains("One performance would overlap"), "{}", body_text(&rejected));
    assert_eq!(count_series_performances(&show), 1);
    show.close().await;
}
