//! The caches behind feeds and searches: what they may keep, and what must show at once.

use std::io::Read as _;
use std::time::Duration;

use flate2::read::GzDecoder;
use marquee_ledger::{AccountId, EventId, PerformanceId};
use marquee_state::accounts::{Command, FollowTarget};
use marquee_state::catalog::{Action, EventKind};
use serde_json::{Value, json};

use crate::fixtures::sales_fixture::{PASSWORD, SalesFixture};
use crate::fixtures::test_cluster::with_timeout;
use crate::search::queries::{apply_catalog_action, build_event_facts, create_event_on_sale, wait_for_index};

struct Visitor<'s> {
    show: &'s SalesFixture,
    bearer: String,
}

impl<'s> Visitor<'s> {
    async fn sign_up(show: &'s SalesFixture, name: &str, zip: &str) -> Self {
        let visitor = Self { show, bearer: show.sign_up(&format!("{name}@example.com"), name).await };
        visitor.write("PATCH", "/v1/accounts/me", json!({"zip": zip})).await;
        visitor
    }

    async fn write(&self, method: &str, path: &str, body: Value) -> Value {
        let mut headers = vec![("authorization", self.bearer.as_str()), ("prefer", "wait=30")];
        let account = self.show.get("/v1/accounts/me", &headers).await;
        if method == "PATCH" {
            headers.push(("if-match", account.header("etag")));
        }
        let answer = self.show.send(method, path, &headers, &body).await;
        assert!(answer.status.is_success(), "{answer:?}");
        serde_json::from_slice(&answer.body).unwrap_or_default()
    }

    /// Reads a private document in compressed form, as browsers do.
    async fn read(&self, path: &str) -> Value {
        let answer =
            self.show.get(path, &[("authorization", &self.bearer), ("accept-encoding", "gzip")]).await;
        assert_eq!(answer.status, 200, "{answer:?}");
        assert_eq!(answer.header("cache-control"), "private, no-store");
        if !answer.headers.contains_key("content-encoding") {
            return answer.json();
        }
        let mut json = Vec::new();
        GzDecoder::new(&answer.body[..]).read_to_end(&mut json).unwrap();
        serde_json::from_slice(&json).unwrap()
    }

    async fn id(&self) -> AccountId {
        let account = self.show.get("/v1/accounts/me", &[("authorization", &self.bearer)]).await.json();
        account["id"].as_str().unwrap().parse().unwrap()
    }

    /// Returns the feed's item for an event, or null.
    async fn item(&self, event: EventId) -> Value {
        let feed = self.read("/v1/feed").await;
        let mut items = feed["items"].as_array().unwrap().iter();
        items.find(|item| item["id"] == event.to_string()).cloned().unwrap_or_default()
    }
}

/// Opens the fixture with a second event, which has one performance.
async fn open() -> (SalesFixture, EventId, PerformanceId) {
    let show = SalesFixture::without_webhooks().await;
    let event = create_event_on_sale(&show, build_event_facts("Quartet", EventKind::Concert, &[], &[])).await;
    wait_for_index(&show, async || true).await;
    let performance = show.house.app.replica.catalog_cache().read().next_performance(event, 0).unwrap().id;
    (show, event, performance)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn own_changes_show_at_once_and_only_in_the_own_feed() {
    let (show, event, performance) = open().await;
    let ann = Visitor::sign_up(&show, "ann", "94612").await;
    let bob = Visitor::sign_up(&show, "bob", "94612").await;
    let plain = bob.item(event).await;
    assert_eq!(plain["because"]["reason"], "near");
    assert_eq!(ann.item(event).await["because"], plain["because"]);

    let follow = format!("/v1/accounts/me/follows/event/{event}");
    ann.write("PUT", &follow, Value::Null).await;
    bob.write("PUT", &format!("/v1/accounts/me/follows/event/{}", show.event), Value::Null).await;
    assert_eq!(ann.item(event).await["because"]["reason"], "followed");
    assert_eq!(bob.item(event).await["because"], plain["because"]);
    assert_eq!(show.get("/v1/feed?zip=94612", &[]).await.json()["personal"], false);
    ann.write("DELETE", &follow, Value::Null).await;
    assert_eq!(ann.item(event).await["because"], plain["because"]);

    let order = json!({
        "performance_id": performance.to_string(), "best_available": {"quantity": 1}, "payment": {"method": "card_ok"},
    });
    let booking = ann.write("POST", &format!("/v1/events/{event}/bookings"), order).await;
    let id = booking["id"].as_str().unwrap();
    assert_eq!(ann.item(event).await, Value::Null);
    assert_eq!(bob.item(event).await["title"], "Quartet");
    ann.write("POST", &format!("/v1/bookings/{id}/cancellation"), json!({})).await;
    assert_eq!(ann.item(event).await["title"], "Quartet");

    let search = "/v1/search?q=quartet";
    let near = ann.read(search).await["items"][0]["distance_km"].as_f64().unwrap();
    ann.write("PATCH", "/v1/accounts/me", json!({"zip": "10001"})).await;
    assert!(ann.item(event).await["distance_km"].as_f64().unwrap() > 4_000.0);
    assert!(ann.read(search).await["items"][0]["distance_km"].as_f64().unwrap() > 4_000.0);
    assert_eq!(bob.read(search).await["items"][0]["distance_km"], near);

    ann.write("DELETE", "/v1/accounts/me", json!({"current_password": PASSWORD})).await;
    assert_eq!(show.get("/v1/feed", &[("authorization", &ann.bearer)]).await.status, 401);
    show.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_feed_is_cached_but_notices_an_order_that_is_indexed_late() {
    let (show, event, _performance) = open().await;
    let booking = show.book(&show.hold(&[0]).await, "card_ok").await.json();
    let ann = Visitor::sign_up(&show, "ann", "94612").await;
    assert_eq!(ann.read("/v1/feed").await["personal"], false);

    // Like a request to another node, these commands bypass this node's request pipeline.
    let account = ann.id().await;
    let follow = Command::Follow { account, what: FollowTarget::Event(event), language: String::new() };
    show.house.app.replica.submit_accounts(None, follow).await.unwrap().unwrap();
    assert_eq!(ann.read("/v1/feed").await["personal"], false);
    let index = Command::IndexOrder { account, order: booking["id"].as_str().unwrap().parse().unwrap() };
    show.house.app.replica.submit_accounts(None, index).await.unwrap().unwrap();
    assert_eq!(ann.read("/v1/feed").await["personal"], true);
    show.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn sold_out_and_canceled_events_leave_a_cached_feed() {
    let (show, event, performance) = open().await;
    let ann = Visitor::sign_up(&show, "ann", "94612").await;
    assert_eq!(ann.item(event).await["title"], "Quartet");

    let path = format!("/v1/performances/{performance}");
    let map = show.get(&format!("{path}/seats"), &[]).await.json();
    let seats: Vec<&Value> = map["seats"].as_array().unwrap().iter().map(|seat| &seat["id"]).collect();
    let standing = json!({"areas": [{"area": map["areas"][0]["id"], "quantity": 10}]});
    for selection in std::iter::repeat_n(&standing, 10).chain([&json!({"seats": seats})]) {
        let held = show.post(&format!("{path}/holds"), &[], selection).await;
        assert_eq!(held.status, 201, "{held:?}");
    }
    let spread = &show.house.app.replica.context().spread;
    let published = async {
        while spread.availability(performance).is_none_or(|seats| seats.free > 0) {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    with_timeout("the availability", published).await;
    assert_eq!(ann.item(event).await, Value::Null);

    assert_eq!(ann.item(show.event).await["title"], "Harbour Lights");
    for performance in [show.performance, show.other_performance] {
        let action = Action::CancelPerformance { performance, version: None, reason: "Storm".to_owned() };
        apply_catalog_action(&show.house, action).await;
    }
    assert_eq!(ann.item(show.event).await, Value::Null);
    show.close().await;
}
