//! Price lists and inherited terms through the API.

use std::sync::Arc;
use std::time::Duration;

use marquee_config::Settings;
use marquee_http::App;
use marquee_ledger::{OrganizationId, PerformanceId};
use marquee_server::backup;
use marquee_server::node::store_options;
use marquee_state::accounts::Role;
use marquee_state::catalog::terms::{TermsLayer, TermsScope};
use marquee_state::organizations::{Command, Edit};
use serde_json::{Value, json};

use crate::catalog::images::write_backup;
use crate::fixtures::sales_fixture::{ORGANIZER, STRANGER, SalesFixture};
use crate::fixtures::test_cluster::with_timeout;
use crate::fixtures::test_node::{TestNode, build_request, send, with_json_body};
use crate::fixtures::three_nodes::ThreeNodeCluster;
use crate::operations::administration::CERTIFICATE_LIFETIME;

/// Sends `METHOD PATH` as the organizer, and checks the status.
async fn call(fixture: &SalesFixture, request: &str, body: Value, status: u16) -> Value {
    let (method, path) = request.split_once(' ').unwrap();
    let bearer = fixture.bearer(ORGANIZER, &[Role::Organizer]);
    let headers = [("authorization", bearer.as_str()), ("if-match", "*")];
    let response = Box::pin(fixture.send(method, path, &headers, &body)).await;
    assert_eq!(response.status, status, "{request}: {response:?}");
    response.json()
}

async fn read(fixture: &SalesFixture, path: &str) -> Value {
    call(fixture, &format!("GET {path}"), Value::Null, 200).await
}

async fn create(fixture: &SalesFixture, path: &str, body: Value) -> String {
    let created = call(fixture, &format!("POST {path}"), body, 201).await;
    format!("{path}/{}", created["id"].as_str().unwrap())
}

/// Returns a performance without prices, on a Tuesday.
async fn new_performance(fixture: &SalesFixture) -> Value {
    let known = read(fixture, &format!("/v1/performances/{}", fixture.performance)).await;
    json!({"event_id": known["event"]["id"], "hall_id": known["hall"]["id"], "starts_at": "2099-12-01T19:30"})
}

fn list(name: &str, weekdays: &[&str], amount: i64) -> Value {
    json!({"name": name, "conditions": {"weekdays": weekdays}, "terms": {"currency": "USD", "prices": [{"amount": amount}]}})
}

fn amounts(prices: &Value) -> Vec<i64> {
    prices.as_array().unwrap().iter().map(|price| price["amount"].as_i64().unwrap()).collect()
}

fn counts(report: &Value) -> [u64; 3] {
    ["updated", "pending", "blocked"].map(|name| report[name].as_u64().unwrap())
}

#[tokio::test]
async fn changing_a_list_is_previewed_and_leaves_holds_and_other_performances_alone() {
    let fixture = Box::pin(SalesFixture::open()).await;
    let path = create(&fixture, "/v1/price-lists", list("Standard", &[], 1_000)).await;
    assert_eq!(amounts(&fixture.seat_map().await["prices"]), [4_500, 2_000, 1_500]);
    let hold = fixture.hold(&[0]).await;
    // The list lacks the type `child`, which cannot be removed while a seat is held.
    let attached =
        call(&fixture, &format!("PUT {}", fixture.performance_path("terms")), json!({}), 200).await;
    assert_eq!(
        (&attached["sources"]["prices"], &attached["outdated"]),
        (&json!("price_list"), &json!(false))
    );

    let preview =
        call(&fixture, &format!("PUT {path}?dry_run=true"), list("Standard", &[], 1_200), 200).await;
    assert_eq!(counts(&preview), [0, 1, 0]);
    let affected = &preview["performances"]["items"][0];
    assert_eq!(amounts(&affected["before"]["prices"]), [1_000, 1_000]);
    assert_eq!(amounts(&affected["after"]["prices"]), [1_200, 1_200]);
    assert_eq!(amounts(&read(&fixture, &path).await["terms"]["prices"]), [1_000]);
    assert_eq!(
        counts(&call(&fixture, &format!("PUT {path}"), list("Standard", &[], 1_200), 200).await),
        [1, 0, 0]
    );
    assert_eq!(fixture.book(&hold, "card_ok").await.json()["total"]["amount"], 4_500);

    let mut in_euros = list("Standard", &[], 900);
    in_euros["terms"]["currency"] = json!("EUR");
    assert_eq!(counts(&call(&fixture, &format!("PUT {path}?dry_run=true"), in_euros, 200).await), [0, 0, 1]);
    assert_eq!(counts(&call(&fixture, &format!("DELETE {path}"), Value::Null, 200).await), [0, 0, 1]);
    call(&fixture, &format!("DELETE {path}"), Value::Null, 404).await;
    assert_eq!(amounts(&fixture.seat_map().await["prices"]), [1_200, 1_200]);
    assert_eq!(counts(&read(&fixture, "/v1/terms-updates").await), [0, 0, 1]);
    fixture.close().await;
}

#[tokio::test]
async fn moved_performance_gets_the_new_list_and_keeps_its_overrides() {
    let fixture = Box::pin(SalesFixture::open()).await;
    let mut body = new_performance(&fixture).await;
    assert_eq!(
        call(&fixture, "POST /v1/performances", body.clone(), 422).await["errors"][0]["pointer"],
        "/prices"
    );
    create(&fixture, "/v1/price-lists", list("Tuesday", &["tue"], 600)).await;
    let weekend = create(&fixture, "/v1/price-lists", list("Weekend", &["sat", "sun"], 1_400)).await;
    let path = create(&fixture, "/v1/performances", body.clone()).await;
    body["currency"] = json!("USD");
    body["prices"] = json!([{"category": "best", "amount": 600}, {"category": "floor", "amount": 500}]);
    call(&fixture, &format!("PUT {path}"), body, 200).await;

    // No list applies on the Monday.
    for (starts_at, choice) in
        [("2099-12-05T19:30", "auto"), ("2099-12-07T19:30", weekend.rsplit('/').next().unwrap())]
    {
        let moved =
            call(&fixture, &format!("POST {path}/reschedule"), json!({"starts_at": starts_at}), 200).await;
        assert_eq!(amounts(&moved["prices"]), [1_400, 500], "{starts_at}");
        let terms = read(&fixture, &format!("{path}/terms")).await;
        assert_eq!((&terms["price_list"], &terms["prices"][1]["source"]), (&json!(choice), &json!("own")));
    }
    fixture.close().await;
}

/// Stores a ticket limit of 3 without updating any performance. Returns the path of an inheriting one.
async fn interrupt_change(fixture: &SalesFixture) -> String {
    create(fixture, "/v1/price-lists", list("Standard", &[], 1_000)).await;
    let path = create(fixture, "/v1/performances", new_performance(fixture).await).await;
    let mut layer = TermsLayer::default();
    layer.terms.ticket_limit = Some(3);
    let edit =
        Box::new(Edit::Terms { scope: TermsScope::Organization, version: 0, layer: Some(Arc::new(layer)) });
    let organization = OrganizationId::from_owner(ORGANIZER);
    let command = Command::Change { organization, implicit_name: None, by: None, edit };
    let replica = &fixture.house.app.replica;
    replica.submit(None, command.clone()).await.unwrap().unwrap();
    assert!(replica.submit(None, command).await.unwrap().is_err(), "the version is outdated");
    path
}

#[tokio::test]
async fn interrupted_change_finishes_by_itself_after_a_restore() {
    let fixture = Box::pin(SalesFixture::open()).await;
    let terms = json!({"terms": {"hold_minutes": 7}});
    call(&fixture, &format!("PUT /v1/events/{}/terms", fixture.event), terms, 200).await;
    let id: PerformanceId = interrupt_change(&fixture).await.rsplit('/').next().unwrap().parse().unwrap();
    let [safe, data] = [(); 2].map(|()| tempfile::tempdir().unwrap());
    let key = write_backup(&fixture.house.app, safe.path()).await;
    fixture.close().await;

    let mut settings = Settings::default();
    settings.storage.data_dir = data.path().to_owned();
    let options = store_options(&settings).unwrap();
    backup::restore(&[(safe.path().join("backup"), key)], &options, CERTIFICATE_LIFETIME).unwrap();
    backup::confirm_restore(&options.data_dir).unwrap();
    let node = TestNode::start_in(data, settings, None, |_app, router| router).await;
    let stored = || node.app.replica.catalog_cache().read().performance(id).cloned().unwrap();
    with_timeout("the worker updates the performance", async {
        while stored().sale.ticket_limit != 3 {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    })
    .await;
    assert_eq!((stored().sale.pace.hold_ms, stored().sale.prices[0].amount), (420_000, 1_000));
    node.close().await;
}

#[tokio::test]
async fn interrupted_change_can_be_finished_on_request() {
    let fixture = Box::pin(SalesFixture::open()).await;
    let path = interrupt_change(&fixture).await;
    assert_eq!(counts(&call(&fixture, "POST /v1/terms-updates", json!({}), 200).await)[1..], [0, 0]);
    assert_eq!(read(&fixture, &path).await["ticket_limit"], 3);
    assert_eq!(counts(&read(&fixture, "/v1/terms-updates").await), [0, 0, 0]);
    fixture.close().await;
}

#[tokio::test]
async fn quantities_are_inherited_and_reach_the_ledger() {
    let fixture = Box::pin(SalesFixture::open()).await;
    let tiers = json!([{"name": "First", "quantity": 1, "price": 500}]);
    let add_ons = json!([{"key": "parking", "name": "Parking", "amount": 700, "stock": 30}]);
    let terms = json!({"currency": "USD", "prices": [{"amount": 1_000}], "tiers": tiers, "add_ons": add_ons});
    call(&fixture, &format!("PUT /v1/events/{}/terms", fixture.event), json!({"terms": terms}), 200).await;
    call(&fixture, &format!("PUT {}", fixture.performance_path("terms")), json!({}), 200).await;
    let order = fixture.book(&fixture.hold(&[0]).await, "card_ok").await.json();
    assert_eq!(order["total"]["amount"], 500);
    let order = fixture.book(&fixture.hold(&[1]).await, "card_ok").await.json();
    assert_eq!(order["total"]["amount"], 1_000);

    let mut body = new_performance(&fixture).await;
    body["currency"] = json!("USD");
    body["prices"] = json!([{"category": "best", "amount": 900}]);
    let path = create(&fixture, "/v1/performances", body.clone()).await;
    assert_eq!(read(&fixture, &path).await["tiers"], json!([]), "a request with prices inherits nothing");
    for (field, value) in [("tiers", &tiers), ("add_ons", &add_ons)] {
        let mut update = body.clone();
        update[field] = value.clone();
        call(&fixture, &format!("PUT {path}"), update, 200).await;
    }
    let kept = call(&fixture, &format!("PUT {path}"), body, 200).await;
    assert_eq!((&kept["tiers"], &kept["add_ons"][0]["stock"]), (&tiers, &json!(30)));
    fixture.close().await;
}

#[tokio::test]
async fn an_end_date_without_a_time_includes_its_day() {
    let fixture = Box::pin(SalesFixture::open()).await;
    let mut body = new_performance(&fixture).await;
    body["currency"] = json!("USD");
    body["prices"] = json!([{"category": "best", "amount": 2_500}]);
    body["on_sale_until"] = json!("2099-11-30");
    body["tiers"] = json!([{"name": "Early bird", "until": "2099-06-01", "percent_off": 10}]);
    let created = read(&fixture, &create(&fixture, "/v1/performances", body).await).await;
    // Both end at the following midnight in Los Angeles.
    assert_eq!(created["on_sale_until"], "2099-12-01T08:00:00Z");
    assert_eq!(created["tiers"][0]["until"], "2099-06-02T07:00:00Z");
    fixture.close().await;
}

fn warning_codes(response: &Value) -> String {
    let warnings = response["warnings"].as_array().into_iter().flatten();
    warnings.map(|warning| warning["code"].as_str().unwrap()).collect::<Vec<_>>().join(" ")
}

#[tokio::test]
async fn implausible_terms_are_accepted_with_warnings() {
    let fixture = Box::pin(SalesFixture::open()).await;
    let tier = |name: &str, until: &str| json!({"name": name, "until": until, "percent_off": 10});
    let group = |size: u16, percent: u8| json!({"name": size.to_string(), "min_tickets": size, "percent_off": percent});
    let june = "2099-06-01T00:00";
    let first = json!({"name": "First", "quantity": 5, "price": 900});
    let mut base = new_performance(&fixture).await;
    base["currency"] = json!("USD");
    base["prices"] = json!([{"category": "best", "amount": 2_500}]);
    base["ticket_limit"] = json!(10);
    for (field, value, expected) in [
        ("tiers", json!([first, tier("A", june), tier("B", "2099-07-01T00:00")]), ""),
        ("tiers", json!([tier("A", "2020-01-01T00:00")]), "tier-ended"),
        ("tiers", json!([tier("A", "2100-01-01T00:00")]), "tier-late"),
        ("tiers", json!([tier("A", june), tier("B", june)]), "tier-shadowed"),
        ("tiers", json!([{"name": "A", "until": june, "amount_off": 3_000}]), "reduction-above-price"),
        ("tiers", json!([{"name": "A", "until": june, "price": 3_000}]), "no-reduction"),
        ("group_discounts", json!([group(4, 10), group(10, 20)]), ""),
        (
            "group_discounts",
            json!([group(4, 20), group(8, 10), group(11, 30)]),
            "group-dominated group-above-limit",
        ),
        ("prices", json!([{"category": "best", "amount": 250_000}]), "price-high"),
        ("fees", json!([{"name": "A", "per": "ticket", "amount": 15_000}]), "fee-high"),
        ("tax", json!({"rate_percent": "0.19"}), "tax-unusual"),
        ("donation", json!({"name": "Roof", "suggested_amounts": [5_010_025_000_i64]}), "donation-high"),
        (
            "questions",
            json!([{"key": "meal", "label": "Meal", "choices": ["Fish, Meat, Vegan"]}]),
            "choice-list",
        ),
        ("questions", json!([{"key": "meal", "label": "Meal", "choices": ["Yes, please", "No"]}]), ""),
    ] {
        let mut body = base.clone();
        body["shares_hall"] = json!(true);
        body[field] = value;
        let created = call(&fixture, "POST /v1/performances", body, 201).await;
        assert_eq!(warning_codes(&created), expected, "{created}");
    }

    create(&fixture, "/v1/price-lists", list("Saturday", &["sat"], 1_000)).await;
    let preview =
        || call(&fixture, "POST /v1/price-lists?dry_run=true", list("Weekend", &["sat", "sun"], 900), 200);
    assert_eq!(warning_codes(&preview().await), "");
    create(&fixture, "/v1/price-lists", list("Sunday", &["sun"], 1_000)).await;
    assert_eq!(warning_codes(&preview().await), "list-shadowed");
    fixture.close().await;
}

#[tokio::test]
async fn venue_terms_are_validated_and_a_guest_has_its_own() {
    let fixture = Box::pin(SalesFixture::open()).await;
    let known = read(&fixture, &format!("/v1/performances/{}", fixture.performance)).await;
    let path = format!("/v1/venues/{}/terms", known["venue"]["id"].as_str().unwrap());
    for (terms, pointer) in [
        (json!({"prices": [{"amount": 900}]}), "/terms/currency"),
        (json!({"tax": {"rate_percent": 7}}), "/terms/tax"),
        (json!({"hold_minutes": 0}), "/terms/hold_minutes"),
        (json!({"currency": "USD", "prices": [{"amount": 900}, {"amount": 800}]}), "/terms/prices/1"),
    ] {
        let problem = call(&fixture, &format!("PUT {path}"), json!({"terms": terms}), 422).await;
        assert_eq!(problem["errors"][0]["pointer"], pointer);
    }
    call(&fixture, &format!("PUT {path}"), json!({"terms": {"ticket_limit": 2}}), 200).await;

    let bearer = fixture.bearer(STRANGER, &[Role::Organizer]);
    let guest = [("authorization", bearer.as_str()), ("if-match", "*")];
    assert_eq!(fixture.get(&path, &guest).await.status, 403);
    let event =
        fixture.post("/v1/events", &guest, &json!({"kind": "concert", "title": "On tour"})).await.json();
    let host_id = OrganizationId::from_owner(ORGANIZER);
    let guest_id = OrganizationId::from_owner(STRANGER);
    let share = json!({"venue_id": known["venue"]["id"], "organization_id": guest_id});
    let host = fixture.bearer(ORGANIZER, &[Role::Organizer]);
    let shared = fixture
        .post(&format!("/v1/organizations/{host_id}/shares"), &[("authorization", &host)], &share)
        .await;
    assert!(shared.status.is_success(), "{shared:?}");
    let terms = json!({"terms": {"currency": "USD", "prices": [{"amount": 3_000}]}});
    assert_eq!(fixture.send("PUT", &path, &guest, &terms).await.status, 200);
    let mut body = new_performance(&fixture).await;
    body["event_id"] = event["id"].clone();
    let created = fixture.post("/v1/performances", &guest, &body).await.json();
    assert_eq!((amounts(&created["prices"]), &created["ticket_limit"]), (vec![3_000, 3_000], &json!(10)));
    assert_eq!(read(&fixture, &path).await, json!({"terms": {"ticket_limit": 2}}));
    fixture.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn inheritance_reaches_every_node_and_survives_a_venue_move() {
    let cluster = Box::pin(ThreeNodeCluster::unreplicated()).await;
    let on_sale = cluster.put_on_sale(1).await;
    let id = on_sale.performance;
    let event = cluster.town.app(1).replica.catalog_cache().read().performance(id).unwrap().event;
    let put = async |path: String, body: Value| {
        let bearer = format!("Bearer {}", cluster.town.operator_token());
        let request = build_request("PUT", &path).header("authorization", bearer).header("if-match", "*");
        let response = send(cluster.town.address(2), with_json_body(request, &body.to_string())).await;
        assert_eq!(response.status, 200, "{response:?}");
        response.json()
    };
    let await_limit = async |limit: u16| {
        for node in 1..=3 {
            let has_it = |app: &App| {
                let catalog = app.replica.catalog_cache().read();
                catalog.performance_supplement(id).inheritance.is_some()
                    && catalog.performance(id).is_some_and(|known| known.sale.ticket_limit == limit)
            };
            cluster.town.wait_until("the terms have propagated", node, has_it).await;
        }
    };
    let overrides = json!({"overrides": {"currency": "USD", "prices": [{"amount": 800}]}});
    put(format!("/v1/performances/{id}/terms"), overrides).await;
    await_limit(10).await;
    cluster.move_venue(&on_sale, 3).await;
    let report = put(format!("/v1/events/{event}/terms"), json!({"terms": {"ticket_limit": 3}})).await;
    assert_eq!(counts(&report), [1, 0, 0]);
    await_limit(3).await;
    cluster.close().await;
}
