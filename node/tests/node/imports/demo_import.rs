//! The demo catalog, imported into a running node.

use std::sync::Mutex;

use marquee_config::SalesDefaults;
use marquee_formats::import::{CheckedImport, SourceFile, check};
use marquee_ledger::AccountId;
use marquee_services::catalog::CatalogWriter;
use marquee_services::imports::schedule::plan::{ObjectCounts, Plan, Progress, Report};

use crate::fixtures::test_node::TestNode;

const OWNER: AccountId = AccountId(77);

fn plan_import<'c>(house: &TestNode, checked: &'c CheckedImport, now_ms: u64, update: bool) -> Plan<'c> {
    Plan::new(checked, &house.app.replica, OWNER, now_ms, &SalesDefaults::default(), update).unwrap()
}

pub(crate) async fn run_import(
    house: &TestNode,
    checked: &CheckedImport,
    now_ms: u64,
    update: bool,
) -> Report {
    let writer = CatalogWriter::new(house.app.replica.clone(), OWNER, false);
    plan_import(house, checked, now_ms, update).execute(&writer, &|_progress| ()).await.unwrap()
}

#[tokio::test]
async fn demo_catalog_import_is_idempotent() {
    let house = TestNode::start().await;
    let checked = check(&SourceFile::demo(), &SalesDefaults::default()).unwrap();
    let now_ms = house.app.now_ms();
    let all = ObjectCounts { venues: 12, halls: 14, events: 60, performances: 300 };

    let first = plan_import(&house, &checked, now_ms, false);
    assert_eq!(first.preview(), Report { created: all, ..Report::default() });
    // Planning alone writes nothing.
    assert_eq!(house.get("/v1/venues").await.json()["items"].as_array().unwrap().len(), 0);
    let reported = Mutex::new(Vec::new());
    let writer = CatalogWriter::new(house.app.replica.clone(), OWNER, false);
    let notify = |progress: Progress| reported.lock().unwrap().push(progress.done);
    assert_eq!(first.execute(&writer, &notify).await.unwrap().created, all);
    let reported = reported.into_inner().unwrap();
    assert!(reported.is_sorted() && reported.last() == Some(&386), "{reported:?}");

    let again = run_import(&house, &checked, now_ms, true).await;
    assert_eq!(again, Report { unchanged: all, ..Report::default() });
    let venues = house.get("/v1/venues?limit=200").await.json();
    assert_eq!(venues["items"].as_array().unwrap().len(), 12);
    let stadium =
        venues["items"].as_array().unwrap().iter().find(|venue| venue["key"] == "rice-eccles").unwrap();
    assert!(stadium["halls"][0]["capacity"].as_u64().unwrap() > 49_000, "{stadium}");
    let movies = house.get("/v1/theaters?q=grand%20lake").await.json();
    let path = format!("/v1/theaters/{}/movies?limit=200", movies["items"][0]["id"].as_str().unwrap());
    assert_eq!(house.get(&path).await.json()["items"].as_array().unwrap().len(), 9);
    // A venue search by postal code includes each theater's movies.
    let near = house.get("/v1/venues?zip=94610").await.json();
    let shown = near["items"].as_array().unwrap().iter().find(|venue| venue["key"] == "grand-lake").unwrap();
    assert_eq!(shown["movies"].as_array().unwrap().len(), 9, "{shown}");
    assert!(shown["movies"][0]["title"].is_string() && shown["movies"][0]["next_starts_at"].is_string());
    assert!(movies["items"][0].get("movies").is_none());
    house.close().await;
}

#[tokio::test]
async fn changes_need_the_update_flag_and_past_performances_are_replaced() {
    let text = |title: &str, amount: u32| {
        format!(
            r##"{{"marquee_catalog": 1,
            "venues": [{{"key": "v", "kind": "club", "name": "V", "city": "C", "country": "US", "time_zone": "UTC",
              "halls": [{{"key": "h", "name": "H", "seat_map": {{
                "price_categories": [{{"key": "a", "name": "A", "color": "#000000"}}],
                "sections": [{{"key": "s", "name": "S", "price_category": "a",
                               "blocks": [{{"rows": "A", "seats": 3, "at": [0, 0]}}]}}]}}}}]}}],
            "offers": [{{"key": "o", "currency": "USD", "prices": [{{"category": "a", "amount": {amount}}}]}}],
            "events": [{{"key": "e", "kind": "talk", "title": "{title}"}}],
            "performances": [{{"event": "e", "hall": "h", "offer": "o", "starts": ["+1d 20:00"]}}]}}"##
        )
    };
    let read = |title: &str, amount: u32| {
        let source = SourceFile { name: "test.json".to_owned(), text: text(title, amount) };
        check(&[source], &SalesDefaults::default()).unwrap()
    };
    let house = TestNode::start().await;
    let now_ms = house.app.now_ms();
    let one = ObjectCounts { events: 1, performances: 1, ..ObjectCounts::default() };
    run_import(&house, &read("First", 100), now_ms, false).await;

    let changed = read("Second", 200);
    assert_eq!(run_import(&house, &changed, now_ms, false).await.left, one);
    let title = async || house.get("/v1/events").await.json()["items"][0]["title"].clone();
    assert_eq!(title().await, "First");
    assert_eq!(run_import(&house, &changed, now_ms, true).await.updated, one);
    assert_eq!(title().await, "Second");

    // A week later, the "+1d" performance is over, so the import creates exactly one new one.
    let later_ms = now_ms + 7 * 24 * 60 * 60 * 1_000;
    let created = ObjectCounts { performances: 1, ..ObjectCounts::default() };
    assert_eq!(run_import(&house, &changed, later_ms, false).await.created, created);
    assert_eq!(run_import(&house, &changed, later_ms, false).await.created, ObjectCounts::default());
    house.close().await;
}
