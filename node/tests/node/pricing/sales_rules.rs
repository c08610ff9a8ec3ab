//! Tax, fees and the other sales rules in the catalog, and the all-in prices that the public sees.

use std::time::Duration;

use marquee_ledger::{AccountId, PerformanceId, VenueId};
use marquee_state::catalog::{Action, ActionRequest, Actor, VENUE_UPDATE_BATCH_SIZE};
use marquee_views::holds::geometry_version::geometry_version_for;
use serde_json::{Value, json};

use crate::catalog::editing::{CatalogClient, CatalogFixture, performance_body, venue_body};
use crate::fixtures::test_node::{TestNode, TestResponse};

fn with_fields(mut body: Value, fields: &Value) -> Value {
    body.as_object_mut().unwrap().extend(fields.as_object().unwrap().clone());
    body
}

/// Sends the fixture's performance, which costs $45.00 for adults and $20.00 for children, with further `fields`.
async fn put_performance(host: &CatalogClient<'_>, made: &CatalogFixture, fields: Value) -> TestResponse {
    let body = with_fields(performance_body(&made.event, &made.hall), &fields);
    Box::pin(host.put(&format!("/v1/performances/{}", made.performance), "*", body)).await
}

async fn put_venue(host: &CatalogClient<'_>, made: &CatalogFixture, fields: Value) -> Value {
    let body = with_fields(venue_body("Fox Theater", "Oakland", "94612"), &fields);
    let response = Box::pin(host.put(&format!("/v1/venues/{}", made.venue), "*", body)).await;
    assert_eq!(response.status, 200, "{response:?}");
    response.json()
}

/// Returns the prices in the seats document, which is built from the ledger's terms.
async fn seat_prices(house: &TestNode, made: &CatalogFixture) -> Vec<i64> {
    let seats = Box::pin(house.get(&format!("/v1/performances/{}/seats", made.performance))).await.json();
    seats["prices"].as_array().unwrap().iter().map(|price| price["amount"].as_i64().unwrap()).collect()
}

#[tokio::test]
async fn performances_follow_the_venue_tax_unless_they_have_their_own() {
    let house = TestNode::start().await;
    let host = CatalogClient::organizer(&house, 1);
    let made = Box::pin(host.create_fixture()).await;
    assert_eq!(seat_prices(&house, &made).await, [4_500, 2_000]);

    let venue = put_venue(&host, &made, json!({"tax": {"rate_percent": 8.875, "included": false}})).await;
    let tax = json!({"rate_percent": "8.875", "included": false, "rounding": "line"});
    assert_eq!(venue["tax"], tax);
    assert_eq!(seat_prices(&house, &made).await, [4_899, 2_178]);
    assert_eq!(put_venue(&host, &made, json!({})).await["tax"], tax);

    let read = host.get(&format!("/v1/performances/{}", made.performance)).await.json();
    assert_eq!((&read["tax"], &read["effective_tax"]), (&Value::Null, &tax));
    let sent_back = json!({"tax": read["tax"], "prices": read["prices"], "fees": read["fees"]});
    assert_eq!(put_performance(&host, &made, sent_back).await.status, 200);
    put_venue(&host, &made, json!({"tax": {"rate_percent": "10", "included": false}})).await;
    assert_eq!(seat_prices(&house, &made).await, [4_950, 2_200]);

    let own = put_performance(&host, &made, json!({"tax": {"rate_percent": "19"}})).await.json();
    assert_eq!(own["tax"], json!({"rate_percent": "19", "included": true, "rounding": "line"}));
    put_venue(&host, &made, json!({"tax": {"rate_percent": "20", "included": false}})).await;
    assert_eq!(seat_prices(&house, &made).await, [4_500, 2_000]);

    put_performance(&host, &made, json!({"tax": null})).await;
    assert_eq!(seat_prices(&house, &made).await, [5_400, 2_400]);
    put_venue(&host, &made, json!({"tax": null})).await;
    assert_eq!(seat_prices(&house, &made).await, [4_500, 2_000]);
    house.close().await;
}

#[tokio::test]
async fn a_venue_tax_reaches_later_batches_with_or_without_its_request() {
    let house = TestNode::start().await;
    let host = CatalogClient::organizer(&house, 1);
    let mut made = Box::pin(host.create_fixture()).await;
    for day in 1..=VENUE_UPDATE_BATCH_SIZE {
        let times = json!({"starts_at": format!("2099-07-{day:02}T19:30"), "doors_at": format!("2099-07-{day:02}T18:30")});
        let body = with_fields(performance_body(&made.event, &made.hall), &times);
        let created = Box::pin(host.post("/v1/performances", body)).await.json();
        created["id"].as_str().unwrap().clone_into(&mut made.performance);
    }
    put_venue(&host, &made, json!({"tax": {"rate_percent": "10", "included": false}})).await;
    assert_eq!(seat_prices(&house, &made).await, [4_950, 2_200]);
    let venue: VenueId = made.venue.parse().unwrap();
    let facts = house.app.replica.catalog_cache().read().venue(venue).unwrap().facts.clone();
    put_venue(&host, &made, json!({"tax": null})).await;
    assert_eq!(seat_prices(&house, &made).await, [4_500, 2_000]);

    // As after a failover, no request continues this change.
    let by = Actor { account: AccountId(1), operator: true };
    let command = ActionRequest { by, action: Action::UpdateVenue { venue, version: None, facts } };
    house.app.replica.submit_catalog(None, command).await.unwrap().unwrap();
    let finished = async {
        while !house.app.replica.snapshot().unwrap().catalog().updating_venues().unwrap().is_empty() {
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    };
    tokio::time::timeout(Duration::from_secs(30), finished).await.unwrap();
    assert_eq!(seat_prices(&house, &made).await, [4_950, 2_200]);
    house.close().await;
}

#[tokio::test]
async fn public_reads_show_all_in_prices_and_omit_hidden_ticket_types() {
    let house = TestNode::start().await;
    let host = CatalogClient::organizer(&house, 1);
    let guest = CatalogClient::guest(&house);
    let made = Box::pin(host.create_fixture()).await;
    let price = |concession: &str, amount: i64| json!({"category": "stalls", "concession": concession, "amount": amount});
    let prices = json!([price("adult", 4_500), price("child", 2_000), price("insider", 1_000)]);
    let rules = json!({
        "concessions": ["adult", "child", {"key": "insider", "hidden": true}], "prices": prices,
        "fees": [
            {"name": "ticket fee", "per": "ticket", "amount": 150},
            {"name": "service fee", "per": "order", "amount": 200},
        ],
        "tiers": [{"name": "Early bird", "hours_before": 720, "percent_off": "20"}],
    });
    assert_eq!(put_performance(&host, &made, rules).await.status, 200);
    // An update that mentions no rule keeps them all, although the hidden type gets another index.
    let reordered = json!({"concessions": ["adult", "insider", "child"], "prices": prices});
    assert_eq!(put_performance(&host, &made, reordered).await.status, 200);

    let path = format!("/v1/performances/{}", made.performance);
    let own = host.get(&path).await;
    assert_eq!(own.json()["concessions"], json!(["adult", {"key": "insider", "hidden": true}, "child"]));
    assert_eq!(own.header("cache-control"), "private, no-store");
    let public = guest.get(&path).await.json();
    assert_eq!(public["prices"], json!([price("adult", 4_500), price("child", 2_000)]));
    assert_eq!(public["all_in_prices"], json!([price("adult", 3_750), price("child", 1_750)]));
    assert_eq!(seat_prices(&house, &made).await, [3_750, 1_750]);
    assert_eq!(guest.get(&format!("{path}/seats/geometry")).await.json()["prices"], public["all_in_prices"]);
    let event = guest.get(&format!("/v1/events/{}", made.event)).await.json();
    assert_eq!(event["next_performance"]["from_price"]["amount"], 3_750);
    for page in [
        format!("/venues/{}", made.venue),
        format!("/events/{}", made.event),
        format!("/performances/{}", made.performance),
    ] {
        let html = String::from_utf8_lossy(&guest.get(&page).await.body).into_owned();
        for text in ["$37.50", "plus $2.00 service fee per order", "Early bird until"] {
            assert!(html.contains(text), "{page} lacks {text}");
        }
        assert!(!html.to_lowercase().contains("insider"), "{page}");
        for claim in ["Includes all fees", "price you pay", "pay what you see"] {
            assert!(!html.contains(claim), "{page} contradicts its fee with {claim}");
        }
    }

    let cards = guest.get("/").await;
    assert!(String::from_utf8_lossy(&cards.body).contains("$37.50</b> plus $2.00 service fee per order"));

    // The end of the tier changes the prices and the version of the cached geometry.
    let performance =
        house.app.selling.performance(made.performance.parse::<PerformanceId>().unwrap()).unwrap();
    let ends_ms = performance.current_tier(house.app.now_ms()).unwrap().1;
    assert_eq!(performance.price_range(ends_ms), Some((4_650, 4_650)));
    let version = |at_ms: u64| geometry_version_for(&performance, &performance.price_table(at_ms, &[]));
    assert_ne!(version(ends_ms - 1), version(ends_ms));
    assert_eq!(performance.price_table(ends_ms, &[1]).concessions, ["adult", "insider", "child"]);
    house.close().await;
}

#[tokio::test]
async fn invalid_rules_are_rejected_at_their_fields_and_change_nothing() {
    let house = TestNode::start().await;
    let host = CatalogClient::organizer(&house, 1);
    let made = Box::pin(host.create_fixture()).await;
    let fee = |fields: Value| json!([with_fields(json!({"name": "Fee", "per": "ticket"}), &fields)]);
    assert_eq!(put_performance(&host, &made, json!({"fees": fee(json!({"amount": 100}))})).await.status, 200);
    let add_on = json!({"key": "parking", "name": "Parking", "amount": 500});
    for (fields, pointer) in [
        (json!({"tax": {"rate_percent": "8.87501"}}), "/tax/rate_percent"),
        (json!({"tax": {"rate_percent": -1}}), "/tax/rate_percent"),
        (json!({"fees": fee(json!({"amount": -1}))}), "/fees/0/amount"),
        (json!({"fees": fee(json!({"amount": 100, "currency": "EUR"}))}), "/fees/0/currency"),
        (json!({"fees": fee(json!({"percent": 101}))}), "/fees/0/percent"),
        (json!({"currency": "KWD", "fees": fee(json!({"amount": 105}))}), "/fees/0/amount"),
        (json!({"currency": "EUR"}), "/currency"),
        (json!({"tiers": [{"name": "Early bird", "price": 100}]}), "/tiers/0/until"),
        (json!({"add_ons": [add_on, add_on]}), "/add_ons/1/key"),
        (json!({"concessions": [{"key": "adult", "hidden": true}, "child"]}), "/concessions/0"),
    ] {
        let problem = put_performance(&host, &made, fields).await.assert_problem(422, "invalid");
        assert_eq!(problem["errors"][0]["pointer"], pointer, "{problem}");
    }
    assert_eq!(seat_prices(&house, &made).await, [4_600, 2_100]);
    house.close().await;
}
