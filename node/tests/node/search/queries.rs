//! Search, suggestions and the feed over real sockets, from the node's own index.

use std::time::Duration;

use marquee_ledger::EventId;
use marquee_ledger::catalog::layout::SeatKind;
use marquee_state::accounts::Role;
use marquee_state::catalog::entity::EventDetails;
use marquee_state::catalog::seat_map::SeatFlags;
use marquee_state::catalog::{Action, ActionRequest, Actor, CreatedEntity, EventKind, Outcome};
use serde_json::{Value, json};

use crate::checkout::page::assert_shows;
use crate::fixtures::sales_fixture::{
    HoldTerms, ORGANIZER, STRANGER, SalesFixture, default_offer, default_seat_map, event_facts,
};
use crate::fixtures::test_cluster::with_timeout;
use crate::fixtures::test_node::TestNode;
use crate::web::pages::body_text;

const HOLD_TERMS: HoldTerms = HoldTerms { hold_ms: 600_000, ticket_limit: 0 };

/// Returns one page of search results.
pub(crate) async fn search_page(show: &SalesFixture, query: &str) -> Value {
    let answer = show.get(&format!("/v1/search?{query}"), &[]).await;
    assert_eq!(answer.status, 200, "{answer:?}");
    answer.json()
}

pub(crate) fn result_titles(found: &Value) -> Vec<&str> {
    found["items"].as_array().unwrap().iter().map(|item| item["title"]["text"].as_str().unwrap()).collect()
}

/// Waits until the index has all earlier catalog changes and `is_so` holds. The condition alone is not enough, because
/// a search can find an event before its performances are indexed.
pub(crate) async fn wait_for_index(show: &SalesFixture, is_so: impl AsyncFn() -> bool) {
    let app = &show.house.app;
    let mut commits = app.finder.watch_commits();
    let changes = *app.replica.context().spread.changes().borrow();
    let waiting = async {
        while !app.finder.has_indexed(changes) {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
        while !is_so().await {
            commits.changed().await.unwrap();
        }
    };
    tokio::time::timeout(Duration::from_secs(30), waiting)
        .await
        .expect("the index catches up with the catalog");
}

pub(crate) async fn apply_catalog_action(house: &TestNode, action: Action) -> Outcome {
    let by = Actor { account: ORGANIZER, operator: false };
    house.app.replica.submit_catalog(None, ActionRequest { by, action }).await.unwrap().unwrap()
}

/// Creates an event with one performance in the fixture's first hall.
pub(crate) async fn create_event_on_sale(show: &SalesFixture, facts: EventDetails) -> EventId {
    let house = &show.house;
    let events = vec![(None, facts)];
    let Outcome::Created(made) = apply_catalog_action(house, Action::CreateEvents { events }).await else {
        panic!()
    };
    let [CreatedEntity::Event(event)] = made[..] else { panic!() };
    let hall = house.app.replica.catalog_cache().read().performance(show.performance).unwrap().hall;
    let mut offer = default_offer(&HOLD_TERMS, house.app.now_ms());
    // Use the next evening, when the hall is free.
    offer.schedule.starts_at_ms += 24 * 3_600_000;
    let action = Action::CreatePerformance { key: None, event, event_owner: None, hall, offer };
    assert!(matches!(apply_catalog_action(house, action).await, Outcome::Created(_)));
    event
}

pub(crate) fn build_event_facts(
    title: &str,
    kind: EventKind,
    performers: &[&str],
    genres: &[&str],
) -> EventDetails {
    let listed = |words: &[&str]| words.iter().map(|word| (*word).to_owned()).collect();
    EventDetails {
        kind,
        title: title.to_owned(),
        performers: listed(performers),
        genres: listed(genres),
        ..event_facts()
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn search_follows_catalog_changes() {
    let show = SalesFixture::open().await;
    wait_for_index(&show, async || {
        result_titles(&search_page(&show, "q=harbour").await) == ["Harbour Lights"]
    })
    .await;

    let jazz = create_event_on_sale(
        &show,
        build_event_facts("Midnight Quartet", EventKind::Concert, &["Ana Björk"], &["jazz"]),
    )
    .await;
    wait_for_index(&show, async || !result_titles(&search_page(&show, "q=midnight").await).is_empty()).await;
    for (query, wanted) in [
        ("q=midnite%20quartet", vec!["Midnight Quartet"]),
        ("q=bjork", vec!["Midnight Quartet", "Ana Björk"]),
        ("q=jazz%20near%2094612", vec!["Midnight Quartet"]),
        ("q=jazz&city=Oakland", vec!["Midnight Quartet"]),
        ("q=jazz&zip=10036", vec![]),
        ("q=jazz&price_max=10", vec![]),
        ("q=jazz&price_max=15.00", vec!["Midnight Quartet"]),
        ("q=fox%20theater&kind=venue", vec!["Fox Theater"]),
        ("q=how%20do%20I%20get%20a%20refund&kind=help", vec!["Cancelling and refunds"]),
        ("q=%22lights%20harbour%22", vec![]),
    ] {
        let found = search_page(&show, query).await;
        let mut got = result_titles(&found);
        got.sort_unstable();
        let mut wanted = wanted;
        wanted.sort_unstable();
        assert_eq!(got, wanted, "{query}: {found}");
    }

    let item = search_page(&show, "q=midnight&facets=true").await;
    assert_eq!(item["facets"]["kinds"]["concert"], 1);
    let item = &item["items"][0];
    assert_eq!((&item["class"], &item["kind"]), (&json!("event"), &json!("concert")));
    assert_eq!(item["venue"]["city"], "Oakland");
    assert_eq!(item["prices"], json!({"min": 1_500, "max": 4_500, "currency": "USD"}));
    assert_eq!(item["title"]["marks"], json!([[0, 8]]));
    assert!(item["performance"]["local_starts_at"].is_string());

    let renamed = build_event_facts("Noon Quartet", EventKind::Concert, &[], &["jazz"]);
    apply_catalog_action(&show.house, Action::UpdateEvent { event: jazz, version: None, facts: renamed })
        .await;
    wait_for_index(&show, async || result_titles(&search_page(&show, "q=quartet").await) == ["Noon Quartet"])
        .await;
    assert!(
        result_titles(&search_page(&show, "q=bjork").await).is_empty(),
        "a performer without events is no longer found"
    );
    show.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn canceled_and_just_finished_events_are_found_and_labeled() {
    let show = SalesFixture::open().await;
    let page = async || show.get("/search?q=harbour", &[("accept", "text/html")]).await;
    let is_undated = async || {
        let found = search_page(&show, "q=harbour").await;
        found["total"] == 1 && found["items"][0]["performance"].is_null()
    };
    let first = show.house.app.selling.performance(show.performance).unwrap();
    for performance in [show.performance, show.other_performance] {
        let cancel = Action::CancelPerformance { performance, version: None, reason: "Storm".to_owned() };
        apply_catalog_action(&show.house, cancel).await;
    }
    wait_for_index(&show, is_undated).await;
    assert_shows(&page().await, 200, &["Canceled"]);

    // No catalog change follows the start of this performance.
    let mut offer = default_offer(&HOLD_TERMS, show.house.app.now_ms());
    offer.schedule.starts_at_ms = show.house.app.now_ms() + 1_000;
    offer.schedule.on_sale_until_ms = offer.schedule.starts_at_ms;
    let action = Action::CreatePerformance {
        key: None,
        event: first.event,
        event_owner: None,
        hall: first.hall,
        offer,
    };
    apply_catalog_action(&show.house, action).await;
    wait_for_index(&show, is_undated).await;
    show.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn wheelchair_filter_finds_halls_with_accessible_seats() {
    let show = SalesFixture::open().await;
    let event = create_event_on_sale(
        &show,
        build_event_facts("Midnight Quartet", EventKind::Concert, &[], &["jazz"]),
    )
    .await;
    wait_for_index(&show, async || !result_titles(&search_page(&show, "q=midnight").await).is_empty()).await;
    assert_eq!(result_titles(&search_page(&show, "q=midnight&accessibility=wheelchair").await), [""; 0]);

    let venue = show.house.app.replica.catalog_cache().read().performance(show.performance).unwrap().venue;
    let mut seat_map = Box::new(default_seat_map());
    seat_map.seats.flags[4] = SeatFlags::new(SeatKind::Accessible, false);
    let action = Action::CreateHall { venue, key: None, name: "Studio".to_owned(), seat_map };
    let Outcome::Created(made) = apply_catalog_action(&show.house, action).await else { panic!() };
    let [CreatedEntity::Hall(hall)] = made[..] else { panic!() };
    let offer = default_offer(&HOLD_TERMS, show.house.app.now_ms());
    let action = Action::CreatePerformance { key: None, event, event_owner: None, hall, offer };
    assert!(matches!(apply_catalog_action(&show.house, action).await, Outcome::Created(_)));
    let wanted = "q=midnight&accessibility=wheelchair";
    wait_for_index(&show, async || result_titles(&search_page(&show, wanted).await) == ["Midnight Quartet"])
        .await;

    let in_words = search_page(&show, "q=wheelchair+accessible+jazz").await;
    assert_eq!(in_words["conditions"]["accessibility"], "wheelchair");
    assert_eq!(result_titles(&in_words), ["Midnight Quartet"]);
    let page = show.get("/search?q=wheelchair+accessible+jazz", &[("accept", "text/html")]).await;
    assert_shows(&page, 200, &["value=\"wheelchair\" selected", "chip\">Wheelchair spaces<"]);
    show.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn sold_out_events_are_found_unless_filtered_by_availability() {
    let show = SalesFixture::open().await;
    wait_for_index(&show, async || !result_titles(&search_page(&show, "q=harbour").await).is_empty()).await;
    assert_eq!(result_titles(&search_page(&show, "q=harbour&available=true").await), ["Harbour Lights"]);
    let spread = &show.house.app.replica.context().spread;
    let group = show.house.app.replica.id();
    // The node publishes the real counts once, which must not replace the ones below.
    let is_published = async {
        while [show.performance, show.other_performance].iter().any(|id| spread.availability(*id).is_none()) {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    };
    with_timeout("the availability is published", is_published).await;
    for performance in [show.performance, show.other_performance] {
        let free =
            marquee_cluster::public_cache::SeatAvailability { free: 0, capacity: 110, is_scheduled: true };
        spread.publish_availability(group, performance, 9, 9, free);
    }
    assert_eq!(result_titles(&search_page(&show, "q=harbour&available=1").await), [""; 0]);
    let all = search_page(&show, "q=harbour&limit=1").await;
    assert_eq!((&all["items"][0]["performance"]["free"], all["total"].as_u64()), (&json!(0), Some(1)));

    // A card is sold out only with its whole run. Each query differs, because pages are cached.
    let is_card_sold_out = async |words: &str| {
        let page = show.get(&format!("/search?q={words}"), &[("accept", "text/html")]).await;
        let html = String::from_utf8(page.body.to_vec()).unwrap();
        html.split_once("data-testid=\"result\"").unwrap().1.contains("Sold out")
    };
    assert!(is_card_sold_out("harbour").await);
    let app = &show.house.app;
    let hall = app.replica.catalog_cache().read().performance(show.performance).unwrap().hall;
    let offer = default_offer(&HOLD_TERMS, app.now_ms() + 24 * 3_600_000);
    let action = Action::CreatePerformance { key: None, event: show.event, event_owner: None, hall, offer };
    assert!(matches!(apply_catalog_action(&show.house, action).await, Outcome::Created(_)));
    assert!(!is_card_sold_out("lights").await);
    show.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn names_are_suggested_as_one_types() {
    let show = SalesFixture::open().await;
    create_event_on_sale(&show, build_event_facts("Hamlet", EventKind::Theatre, &["Hanna Ham"], &["drama"]))
        .await;
    let suggested = async |q: &str| {
        let answer = show.get(&format!("/v1/suggest?q={q}"), &[]).await.json();
        let items = answer["items"].as_array().unwrap().iter();
        items
            .map(|item| format!("{} {}", item["what"].as_str().unwrap(), item["text"].as_str().unwrap()))
            .collect::<Vec<_>>()
    };
    wait_for_index(&show, async || suggested("haml").await.contains(&"theatre Hamlet".to_owned())).await;
    assert!(suggested("ha").await.contains(&"concert Harbour Lights".to_owned()));
    assert!(suggested("hanna").await.contains(&"performer Hanna Ham".to_owned()));
    assert!(
        suggested("oakl").await.contains(&"city Oakland, CA".to_owned()),
        "{:?}",
        suggested("oakl").await
    );
    assert!(suggested("").await.is_empty());
    show.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn invalid_queries_get_helpful_errors() {
    let show = SalesFixture::open().await;
    for (query, code) in [
        (format!("q={}", "x".repeat(10_000)), "invalid-query"),
        ("zip=94600".to_owned(), "unknown-zip"),
        ("zip=abcde".to_owned(), "invalid-query"),
        ("zip=94612&radius_km=-5".to_owned(), "invalid-query"),
        ("zip=94612&radius_km=far".to_owned(), "invalid-query"),
        ("zip=94612&radius_km=NaN".to_owned(), "invalid-query"),
        ("zip=94612&city=Oakland".to_owned(), "invalid-query"),
        ("near=91,0".to_owned(), "invalid-query"),
        ("from=2099-02-01&to=2099-01-01".to_owned(), "invalid-query"),
        ("from=2099-02-30".to_owned(), "invalid-query"),
        ("kind=circus".to_owned(), "invalid-query"),
        ("price_max=-1".to_owned(), "invalid-query"),
        ("price_max=1.234".to_owned(), "invalid-query"),
        ("price_max=99999999999999999999".to_owned(), "invalid-query"),
        ("currency=DOLLARS".to_owned(), "invalid-query"),
        ("audience=dogs".to_owned(), "invalid-query"),
        ("time_of_day=20:00-25:00".to_owned(), "invalid-query"),
        ("sort=best".to_owned(), "invalid-query"),
        ("limit=0".to_owned(), "invalid-query"),
        ("limit=101".to_owned(), "invalid-query"),
        ("available=maybe".to_owned(), "invalid-query"),
        ("q=x&cursor=nonsense".to_owned(), "invalid-cursor"),
    ] {
        let status = if code == "unknown-zip" { 422 } else { 400 };
        let problem = show.get(&format!("/v1/search?{query}"), &[]).await.assert_problem(status, code);
        if code == "unknown-zip" {
            assert!(!problem["near"].as_array().unwrap().is_empty(), "{problem}");
        }
    }
    for q in [
        "%22unbalanced",
        "a%22b%22c%22",
        "%28%5B%2A%3F%5C",
        "AND%20OR%20NOT%20title%3Ax",
        "%00%01",
        "%F0%9F%8E%AD",
        "%27%3B--",
    ] {
        assert_eq!(show.get(&format!("/v1/search?q={q}"), &[]).await.status, 200, "{q}");
        assert_eq!(show.get(&format!("/v1/suggest?q={q}"), &[]).await.status, 200, "{q}");
    }
    let page = show.get(&format!("/search?q={}", "x".repeat(400)), &[("accept", "text/html")]).await;
    let html = String::from_utf8(page.body.to_vec()).unwrap();
    assert_eq!(page.status, 200);
    assert!(html.contains("The query has 400 characters; use at most 256."), "{html}");
    assert!(html.contains("<h1>Search</h1>"), "an overlong query is not used as the heading");
    show.get("/v1/suggest?q=x&near=here", &[]).await.assert_problem(400, "invalid-query");
    show.get("/v1/feed?zip=94600", &[]).await.assert_problem(422, "unknown-zip");
    show.get("/v1/search?q=jazz&accessibility=lift", &[]).await.assert_problem(400, "invalid-query");
    show.get("/v1/feed?limit=1000", &[]).await.assert_problem(400, "invalid-query");
    show.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn feed_ranks_followed_items_first() {
    let show = SalesFixture::open().await;
    create_event_on_sale(
        &show,
        build_event_facts("Midnight Quartet", EventKind::Concert, &["Ana Björk"], &["jazz"]),
    )
    .await;
    let feed = async |headers: &[(&str, &str)]| show.get("/v1/feed?zip=94612", headers).await.json();
    let names = |feed: &Value| -> Vec<String> {
        feed["items"]
            .as_array()
            .unwrap()
            .iter()
            .map(|item| item["title"].as_str().unwrap().to_owned())
            .collect()
    };
    wait_for_index(&show, async || names(&feed(&[]).await).len() == 2).await;
    let anonymous = feed(&[]).await;
    assert_eq!((&anonymous["personal"], &anonymous["near"]["by"]), (&json!(false), &json!("zip")));
    assert_eq!(anonymous["items"][0]["because"]["reason"], "near");

    let account =
        json!({"email": "ann@example.com", "password": "correct horse", "name": "Ann", "zip": "94612"});
    assert_eq!(show.post("/v1/accounts", &[], &account).await.status, 201);
    let session = json!({"email": "ann@example.com", "password": "correct horse"});
    let session = show.post("/v1/sessions", &[], &session).await.json();
    let bearer = format!("Bearer {}", session["access_token"].as_str().unwrap());
    let by = [("authorization", bearer.as_str())];
    let follow = "/v1/accounts/me/follows/performer/ana%20bjork";
    assert_eq!(show.send("PUT", follow, &by, &Value::Null).await.status, 204);
    let answer = show.get("/v1/feed", &by).await;
    assert!(answer.header("cache-control").contains("no-store"), "{answer:?}");
    // Search also uses the signed-in user's postal code.
    let answer = show.get("/v1/search?q=midnight", &by).await;
    assert!(answer.header("cache-control").contains("no-store"), "{answer:?}");
    let found = answer.json();
    assert!(found["items"][0]["distance_km"].as_f64().unwrap() < 20.0, "{found}");
    assert_eq!(show.get("/v1/search?q=midnight", &[]).await.json()["items"][0]["distance_km"], Value::Null);
    let answer = show.get("/v1/feed", &by).await;
    let personal = answer.json();
    assert_eq!((&personal["personal"], &personal["near"]["by"]), (&json!(true), &json!("account")));
    assert_eq!(names(&personal)[0], "Midnight Quartet");
    assert_eq!(personal["items"][0]["because"], json!({"reason": "followed", "name": "Ana Björk"}));
    show.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn index_is_rebuilt_while_serving_queries() {
    let show = SalesFixture::open().await;
    wait_for_index(&show, async || !result_titles(&search_page(&show, "q=harbour").await).is_empty()).await;
    let path = "/v1/search/index/rebuild";
    let support = show.bearer(STRANGER, &[Role::Support]);
    show.post(path, &[("authorization", &support)], &Value::Null).await.assert_problem(403, "forbidden");
    let operator = show.bearer(ORGANIZER, &[Role::Operator]);
    let mut commits = show.house.app.finder.watch_commits();
    let before = *commits.borrow_and_update();
    assert_eq!(show.post(path, &[("authorization", &operator)], &Value::Null).await.status, 202);
    assert!(!result_titles(&search_page(&show, "q=harbour").await).is_empty());
    tokio::time::timeout(Duration::from_secs(30), commits.wait_for(|now| *now > before))
        .await
        .unwrap()
        .unwrap();
    assert!(!result_titles(&search_page(&show, "q=harbour").await).is_empty());
    // The rebuilt index still follows catalog changes.
    create_event_on_sale(&show, build_event_facts("Midnight Quartet", EventKind::Concert, &[], &[])).await;
    wait_for_index(&show, async || !result_titles(&search_page(&show, "q=midnight").await).is_empty()).await;
    let standing = show.get("/v1/search/index", &[("authorization", &operator)]).await.json();
    assert!(standing["documents"].as_u64().unwrap() >= 8, "{standing}");
    show.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn unmatched_words_offer_the_events_at_the_location() {
    let show = SalesFixture::open().await;
    wait_for_index(&show, async || !result_titles(&search_page(&show, "q=harbour").await).is_empty()).await;
    let found = search_page(&show, "q=xyzzy+in+Berkeley").await;
    assert_eq!((&found["items"], &found["total"]), (&json!([]), &json!(0)));
    assert_eq!(found["alternatives"][0]["title"]["text"], "Harbour Lights");
    let page = show.get("/search?q=xyzzy+in+Berkeley", &[("accept", "text/html")]).await;
    assert_shows(&page, 200, &["Nothing matches “xyzzy” near Berkeley, CA", "Harbour Lights"]);
    show.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_page_shows_its_conditions_and_asks_for_an_unknown_location() {
    let show = SalesFixture::open().await;
    let facts = build_event_facts("Paper Boats", EventKind::Family, &[], &[]);
    let event = create_event_on_sale(&show, facts.clone()).await;
    wait_for_index(&show, async || result_titles(&search_page(&show, "q=for+kids").await) == ["Paper Boats"])
        .await;
    let page = async |query: &str| show.get(&format!("/search?{query}"), &[("accept", "text/html")]).await;

    let chosen = ["value=\"age-5\" selected", "value=\"21:00-05:59\" selected", "name=\"q\" value=\"boats\""];
    let late = page("q=boats+for+a+5+year+old+after+9pm").await;
    assert_shows(&late, 200, &chosen);
    assert_shows(&late, 200, &["chip\">for age 5<", "chip\">9:00 PM or later<"]);
    assert_shows(&page("q=harbour&audience=children").await, 200, &["for this audience", "Paper Boats"]);
    assert_shows(&page("q=paper+lights").await, 200, &["These results match some of them."]);
    assert_shows(&page("q=boats+near+me").await, 200, &["Where are you?", "name=\"q\" value=\"boats\""]);
    assert_eq!(search_page(&show, "q=boats+near+me").await["conditions"]["needs_location"], true);
    assert_eq!(search_page(&show, "q=boats+near+me&zip=94612").await["conditions"]["needs_location"], false);

    let in_portuguese = [("accept", "text/html"), ("accept-language", "pt-BR")];
    assert_shows(
        &show.get("/search?q=boats+sexta", &in_portuguese).await,
        200,
        &["name=\"q\" value=\"boats\""],
    );

    let facts = EventDetails { title: "Waiting Room".to_owned(), age_rating: "PG-13".to_owned(), ..facts };
    apply_catalog_action(&show.house, Action::UpdateEvent { event, version: None, facts }).await;
    wait_for_index(&show, async || search_page(&show, "audience=children").await["total"] == 0).await;
    assert_eq!(result_titles(&search_page(&show, "q=waiting+room").await)[0], "Waiting Room");
    let titled = page("q=waiting+room").await;
    let position = |id: &str| body_text(&titled).find(&format!("data-testid=\"{id}\"")).unwrap();
    assert!(position("result") < position("search-help"));
    show.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_search_for_a_day_uses_its_prices_and_links_to_it() {
    let show = SalesFixture::open().await;
    let first = show.house.app.selling.performance(show.performance).unwrap();
    let mut offer = default_offer(&HOLD_TERMS, show.house.app.now_ms() + 72 * 3_600_000);
    offer.prices.iter_mut().for_each(|price| price.amount = 5_500);
    let start = jiff::Timestamp::from_millisecond(offer.schedule.starts_at_ms.cast_signed()).unwrap();
    let day = jiff::tz::TimeZone::get("America/Los_Angeles").unwrap().to_datetime(start).date();
    let action = Action::CreatePerformance {
        key: None,
        event: first.event,
        event_owner: None,
        hall: first.hall,
        offer,
    };
    let Outcome::Created(made) = apply_catalog_action(&show.house, action).await else { panic!() };
    let [CreatedEntity::Performance(later)] = made[..] else { panic!() };
    wait_for_index(&show, async || search_page(&show, &format!("q={day}")).await["total"] == 1).await;

    for (price, total) in [("+under+30", 0), ("&price_max=30", 0), ("+under+60", 1)] {
        assert_eq!(search_page(&show, &format!("q={day}{price}")).await["total"], total, "{price}");
    }
    let page = show.get(&format!("/search?q={day}"), &[("accept", "text/html")]).await;
    let link_end = format!("date={later}#linked-day\"");
    let search_box = format!("type=\"search\" name=\"q\" value=\"{day}\"");
    assert_shows(&page, 200, &["$55.00", &link_end, &search_box]);

    let event = show.get(&format!("/events/{}?date={later}", first.event), &[("accept", "text/html")]).await;
    assert_shows(&event, 200, &["href=\"#linked-day\""]);
    let html = body_text(&event);
    let (earlier_days, linked_day) = html.split_once("id=\"linked-day\"").unwrap();
    assert!(earlier_days.contains(&format!("href=\"/performances/{}\"", first.id)));
    assert!(linked_day.contains(&format!("href=\"/performances/{later}\"")));

    // Both events have earlier performances for $15, which do not count.
    let other = create_event_on_sale(&show, build_event_facts("Hamlet", EventKind::Theatre, &[], &[])).await;
    let mut offer = default_offer(&HOLD_TERMS, show.house.app.now_ms() + 96 * 3_600_000);
    offer.prices.iter_mut().for_each(|price| price.amount = 3_000);
    let action =
        Action::CreatePerformance { key: None, event: other, event_owner: None, hall: first.hall, offer };
    apply_catalog_action(&show.house, action).await;
    wait_for_index(&show, async || search_page(&show, &format!("from={day}")).await["total"] == 2).await;
    let by_price = show.get(&format!("/search?from={day}&sort=price"), &[("accept", "text/html")]).await;
    let position = |price: &str| body_text(&by_price).find(price).unwrap();
    assert!(position("$30.00") < position("$55.00"));
    show.close().await;
}
