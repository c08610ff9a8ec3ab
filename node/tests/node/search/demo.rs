//! Search and the feed over the demo catalog, which has venues on three continents.

use std::time::Duration;

use marquee_config::SalesDefaults;
use marquee_formats::import::{SourceFile, check};
use serde_json::Value;

use crate::fixtures::test_cluster::with_timeout;
use crate::fixtures::test_node::TestNode;
use crate::imports::demo_import::run_import;
use crate::search::queries::result_titles;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_newcomer_finds_the_demo_events() {
    let house = TestNode::start().await;
    let checked = check(&SourceFile::demo(), &SalesDefaults::default()).unwrap();
    run_import(&house, &checked, house.app.now_ms(), false).await;
    let changes = *house.app.replica.context().spread.changes().borrow();
    let is_indexed = async {
        while !house.app.finder.has_indexed(changes) {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    with_timeout("the catalog is indexed", is_indexed).await;

    check_queries(&house).await;
    check_days_at_the_venue(&house).await;
    check_feed_radius(&house).await;
    house.close().await;
}

async fn search(house: &TestNode, parameters: &[(&str, &str)]) -> Value {
    let query = form_urlencoded::Serializer::new(String::new()).extend_pairs(parameters).finish();
    house.get(&format!("/v1/search?{query}")).await.json()
}

async fn check_queries(house: &TestNode) {
    let mut wrong = Vec::new();
    for line in include_str!("demo_queries.txt").lines().filter(|line| !line.starts_with('#')) {
        let (text, answers) = line.split_once(" | ").unwrap();
        let found = search(house, &[("q", text.trim_start_matches("! ")), ("limit", "3")]).await;
        let titles = result_titles(&found);
        if answers.split(" | ").any(|answer| titles.contains(&answer)) == text.starts_with('!') {
            wrong.push(format!("{text}: {titles:?}"));
        }
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
}

async fn check_days_at_the_venue(house: &TestNode) {
    for title in ["Telegraph Soul Revue", "Wind in Bamboo"] {
        let next =
            search(house, &[("q", title), ("kind", "concert")]).await["items"][0]["performance"].take();
        let day = &next["local_starts_at"].as_str().unwrap()[..10];
        let in_text = search(house, &[("q", &format!("{title} {day}"))]).await;
        let in_filters = search(house, &[("q", title), ("from", day), ("to", day)]).await;
        for found in [in_text, in_filters] {
            assert_eq!(found["items"][0]["performance"]["id"], next["id"], "{title} on {day}");
        }
    }
}

/// The nearest venues are in Oakland, 110 km away.
async fn check_feed_radius(house: &TestNode) {
    let feed = house.get("/v1/feed?city=Sacramento").await.json();
    let items = feed["items"].as_array().unwrap();
    assert!(!items.is_empty());
    for item in items {
        assert_eq!(item["venue"]["city"], "Oakland");
        assert_eq!(item["because"]["reason"], "popular");
    }
}
