//! Scheduled and unscheduled waiting rooms, through the API.

use std::time::Duration;

use marquee_cluster::load::WorkClass;
use marquee_http::App;
use marquee_replication::GroupId;
use marquee_state::accounts::Role;
use marquee_state::catalog::{Action, CreatedEntity};
use marquee_state::levels;
use serde_json::{Value, json};

use crate::fixtures::sales_fixture::{
    HoldTerms, ORGANIZER, SalesFixture, create_in_catalog, default_offer, default_seat_map, event_facts,
    venue_facts,
};
use crate::fixtures::test_cluster::{TestCluster, with_timeout};
use crate::fixtures::test_node::{build_request, send, with_json_body};
use crate::web::pages::body_text;

fn one_seat() -> Value {
    json!({"best_available": {"quantity": 1}})
}

/// Polls the queue until the token is admitted, and returns the pass.
async fn wait_for_pass(show: &SalesFixture, queue: &str, token: &Value) -> String {
    let body = json!({"token": token});
    let polling = async {
        loop {
            if let Some(pass) = show.post(queue, &[], &body).await.json()["pass"].as_str() {
                return pass.to_owned();
            }
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    };
    with_timeout("admission", polling).await
}

#[tokio::test]
async fn a_scheduled_room_admits_in_order_and_requires_a_pass() {
    let show = SalesFixture::without_webhooks().await;
    let bearer = show.bearer(ORGANIZER, &[Role::Organizer]);
    let organizer = [("authorization", bearer.as_str())];
    let [room, queue, holds] = ["waiting-room", "queue", "holds"].map(|path| show.performance_path(path));
    assert_eq!(show.post(&queue, &[], &Value::Null).await.json()["status"], "admitted");

    let created = show.send("PUT", &room, &organizer, &json!({})).await.json();
    show.post(&queue, &[], &json!({})).await.assert_problem(401, "unauthenticated");
    let ann = show.sign_up("ann@example.com", "Ann").await;
    show.post(&queue, &[("authorization", &ann)], &json!({})).await.assert_problem(403, "email-unconfirmed");
    let settings = json!({"admissions_per_minute": 1, "require_account": false});
    assert_eq!(
        show.send("PUT", &room, &organizer, &settings).await.json()["seed_hash"],
        created["seed_hash"]
    );
    let message = json!({"message": "Thank you for waiting"});
    assert_eq!(show.send("PATCH", &room, &organizer, &message).await.status, 200);
    assert_eq!(show.get(&queue, &[]).await.json()["message"], message["message"]);

    let key = ("idempotency-key", "a-key-that-is-long-enough");
    let refused = show.post(&holds, &[key], &one_seat()).await;
    refused.assert_problem(429, "waiting-room");
    assert!(!refused.header("retry-after").is_empty());
    let purchase = json!({
        "performance_id": show.performance, "best_available": {"quantity": 1}, "email": "ben@example.com",
        "payment": {"method": "card_ok"},
    });
    let bookings = format!("/v1/events/{}/bookings", show.event);
    show.post(&bookings, &[], &purchase).await.assert_problem(429, "waiting-room");

    let first = show.post(&queue, &[], &json!({})).await.json();
    // Arrivals within one millisecond are ordered at random.
    tokio::time::sleep(Duration::from_millis(5)).await;
    let second = show.post(&queue, &[], &json!({})).await.json();
    let pass = wait_for_pass(&show, &queue, &first["token"]).await;
    let again = show.post(&queue, &[], &json!({"token": second["token"]})).await.json();
    assert_eq!((&again["status"], &again["token"]), (&json!("waiting"), &second["token"]));
    show.post(&queue, &[], &json!({"token": pass})).await.assert_problem(403, "queue-token-invalid");
    let other_queue = format!("/v1/performances/{}/queue", show.other_performance);
    let foreign = show.post(&other_queue, &[], &json!({"token": first["token"]})).await;
    foreign.assert_problem(403, "queue-token-invalid");

    let held = show.post(&holds, &[key, ("x-queue-pass", &pass)], &one_seat()).await;
    assert_eq!(held.status, 201);
    assert_eq!(show.post(&holds, &[key], &one_seat()).await.json()["id"], held.json()["id"]);
    assert_eq!(show.post(&bookings, &[("x-queue-pass", &pass)], &purchase).await.status, 201);

    assert_eq!(show.get(&room, &organizer).await.json()["state"], "admitting");
    assert_eq!(show.send("DELETE", &room, &organizer, &Value::Null).await.status, 204);
    wait_for_pass(&show, &queue, &second["token"]).await;
    assert_eq!(show.post(&holds, &[], &one_seat()).await.status, 201);
    show.close().await;
}

/// Adds a performance with ten seats and standing room for two, and returns its path.
async fn add_small_performance(show: &SalesFixture, on_sale_from_ms: u64) -> String {
    let app = &show.house.app;
    let venue = app.selling.performance(show.performance).unwrap().venue;
    let mut seat_map = Box::new(default_seat_map());
    seat_map.areas[0].capacity = 2;
    let action = Action::CreateHall { venue, key: None, name: "Small".to_owned(), seat_map };
    let CreatedEntity::Hall(hall) = create_in_catalog(&show.house, action).await else { panic!() };
    let mut offer = default_offer(&HoldTerms { hold_ms: 600_000, ticket_limit: 0 }, app.now_ms());
    offer.schedule.on_sale_from_ms = on_sale_from_ms;
    let action = Action::CreatePerformance { key: None, event: show.event, event_owner: None, hall, offer };
    let CreatedEntity::Performance(id) = create_in_catalog(&show.house, action).await else { panic!() };
    format!("/performances/{id}")
}

async fn hold_everything(show: &SalesFixture, path: &str, headers: &[(&str, &str)]) {
    let map = show.get(&format!("/v1{path}/seats"), &[]).await.json();
    let seats: Vec<_> = map["seats"].as_array().unwrap().iter().map(|seat| seat["id"].clone()).collect();
    let areas = json!([{"area": map["areas"][0]["id"], "quantity": 2}]);
    for selection in [json!({"seats": seats}), json!({"areas": areas})] {
        assert_eq!(show.post(&format!("/v1{path}/holds"), headers, &selection).await.status, 201);
    }
}

async fn schedule_room(show: &SalesFixture, path: &str) {
    let room = format!("/v1{path}/waiting-room");
    let bearer = show.bearer(ORGANIZER, &[Role::Organizer]);
    assert_eq!(show.send("PUT", &room, &[("authorization", &bearer)], &json!({})).await.status, 200);
}

#[tokio::test]
async fn the_performance_page_offers_the_room_while_all_seats_are_held() {
    let show = SalesFixture::open().await;
    let path = add_small_performance(&show, 0).await;
    hold_everything(&show, &path, &[]).await;
    schedule_room(&show, &path).await;
    assert!(body_text(&show.get(&path, &[]).await).contains("data-testid=\"room-join\""));
    show.close().await;
}

#[tokio::test]
async fn before_the_sale_a_hold_without_a_pass_is_sent_to_the_draw() {
    let show = SalesFixture::open().await;
    let path = add_small_performance(&show, show.house.app.now_ms() + 3_600_000).await;
    let holds = format!("/v1{path}/holds");
    show.post(&holds, &[], &one_seat()).await.assert_problem(409, "not-on-sale-yet");
    schedule_room(&show, &path).await;
    show.post(&holds, &[], &one_seat()).await.assert_problem(429, "waiting-room");
    show.close().await;
}

#[tokio::test]
async fn under_overload_a_client_that_only_retries_gets_in() {
    let show = SalesFixture::open().await;
    let holds = show.performance_path("holds");
    let load = &show.house.app.replica.context().load;
    let retrying = async {
        let mut refusals = 0;
        loop {
            load.shed_up_to(Some(WorkClass::NewHolds));
            let response = show.post(&holds, &[], &one_seat()).await;
            match (response.status.as_u16(), refusals) {
                // The node's own measurement ended the simulated overload, or an admission was unclaimed.
                (201, 0) => continue,
                (201, _) => return,
                _ => {}
            }
            assert!(response.assert_problem(429, "waiting-room")["token"].is_string());
            refusals += 1;
            tokio::time::sleep(Duration::from_secs(response.header("retry-after").parse().unwrap())).await;
        }
    };
    with_timeout("a hold", retrying).await;
    show.close().await;
}

#[tokio::test]
async fn buyer_above_the_purchase_limit_gets_a_place_that_leads_to_seats() {
    let show = SalesFixture::open().await;
    let [holds, queue] = ["holds", "queue"].map(|path| show.performance_path(path));
    let app = &show.house.app;
    let load = &app.replica.context().load;
    let key = [("idempotency-key", "before-the-surge")];
    let first = show.post(&holds, &key, &one_seat()).await.json();
    let _surge: Vec<_> =
        (0..app.settings.limits.purchases_in_flight).map(|_| load.purchases.enter()).collect();

    let place = show.post(&holds, &[], &one_seat()).await.assert_problem(429, "waiting-room");
    assert_eq!(show.post(&holds, &key, &one_seat()).await.json(), first, "a retry gets the first response");
    assert_eq!(load.rejections(WorkClass::NewHolds), 1);
    let pass = wait_for_pass(&show, &queue, &place["token"]).await;
    assert_eq!(show.post(&holds, &[("x-queue-pass", &pass)], &one_seat()).await.status, 201);
    show.close().await;
}

#[tokio::test]
async fn an_unscheduled_room_gives_out_no_places_once_the_last_seat_is_held() {
    let show = SalesFixture::open().await;
    let path = add_small_performance(&show, 0).await;
    let [holds, queue] = ["holds", "queue"].map(|of| format!("/v1{path}/{of}"));
    let app = &show.house.app;
    let load = &app.replica.context().load;
    let _surge: Vec<_> =
        (0..app.settings.limits.purchases_in_flight).map(|_| load.purchases.enter()).collect();

    let place = show.post(&holds, &[], &one_seat()).await.assert_problem(429, "waiting-room");
    let pass = wait_for_pass(&show, &queue, &place["token"]).await;
    hold_everything(&show, &path, &[("x-queue-pass", &pass)]).await;
    assert_eq!(show.post(&holds, &[], &one_seat()).await.status, 409);
    show.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn nodes_without_a_replica_issue_tokens_and_passes() {
    let town = TestCluster::open(2, 1).await;
    let number = town.place_venue(1, GroupId(1)).await;
    let action = Action::CreateVenue { number: Some(number), key: None, facts: venue_facts("Fox") };
    let CreatedEntity::Venue(venue) = town.create_in_catalog(1, action).await else { panic!() };
    let seat_map = Box::new(default_seat_map());
    let action = Action::CreateHall { venue, key: None, name: "Main".to_owned(), seat_map };
    let CreatedEntity::Hall(hall) = town.create_in_catalog(1, action).await else { panic!() };
    let action = Action::CreateEvents { events: vec![(None, event_facts())] };
    let CreatedEntity::Event(event) = town.create_in_catalog(1, action).await else { panic!() };
    let offer = default_offer(&HoldTerms { hold_ms: 600_000, ticket_limit: 0 }, town.app(1).now_ms());
    let action = Action::CreatePerformance { key: None, event, event_owner: None, hall, offer };
    let CreatedEntity::Performance(id) = town.create_in_catalog(1, action).await else { panic!() };
    let [room, queue, holds] =
        ["waiting-room", "queue", "holds"].map(|path| format!("/v1/performances/{id}/{path}"));
    let is_upgraded = |app: &App| app.replica.group().level() >= levels::WAITING_ROOMS;
    town.wait_until("waiting rooms are enabled", 1, is_upgraded).await;
    assert_eq!(town.send(1, "PUT", &room, &json!({"require_account": false})).await.status, 200);
    let is_published = |app: &App| app.replica.context().spread.rooms.cached(id).is_some();
    town.wait_until("the feed has delivered the room", 2, is_published).await;

    town.send(2, "POST", &holds, &one_seat()).await.assert_problem(429, "waiting-room");
    let joined = town.send(2, "POST", &queue, &Value::Null).await.json();
    // The visitor does not poll the leader, so only the other node's report can raise the threshold.
    let has_advanced = |app: &App| app.replica.context().spread.rooms.cached(id).unwrap().threshold > 0;
    town.wait_until("the visitor is admitted", 2, has_advanced).await;
    for node in [2, 1] {
        let place = town.send(node, "POST", &queue, &json!({"token": joined["token"]})).await.json();
        let request = build_request("POST", &holds).header("x-queue-pass", place["pass"].as_str().unwrap());
        let request = with_json_body(request, &one_seat().to_string());
        assert_eq!(with_timeout("a hold", send(town.address(2), request)).await.status, 201);
    }
    town.stop_all().await;
}
