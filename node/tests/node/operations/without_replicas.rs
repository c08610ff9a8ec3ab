//! A node without a group's replica gives the same answers as a node with one.

use std::time::Duration;

use http_body_util::Full;
use marquee_http::App;
use marquee_ledger::{AccountId, OfficeId};
use marquee_replication::{GroupId, NodeId};
use marquee_services::accounts::{NewAccount, create_account};
use marquee_services::catalog::CatalogWriter;
use marquee_state::accounts::{Password, Role, Roles};
use marquee_state::catalog::{Action, CreatedEntity};
use marquee_state::reviews;
use serde_json::{Value, json};

use crate::fixtures::sales_fixture::{self, HoldTerms};
use crate::fixtures::test_cluster::{TestCluster, with_timeout};
use crate::fixtures::test_node::{build_request, send};
use crate::fixtures::three_nodes::{PerformanceOnSale, ThreeNodeCluster};
use crate::operations::administration::PASSWORD;

/// Node 1 has the events and node 2 the venue. Node 3 has only an outdated copy of the venue.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn nodes_with_and_without_replicas_give_the_same_answers() {
    let trio = ThreeNodeCluster::unreplicated().await;
    let on_sale = trio.put_on_sale_in(3, 1).await;
    let cluster = &trio.town;
    move_only_replica(cluster, 3, 2).await;
    Box::pin(check_bookings_and_seats(cluster, &on_sale)).await;
    Box::pin(check_reviews(cluster, &on_sale)).await;
    Box::pin(check_offices(cluster, &on_sale)).await;
    Box::pin(check_event_deletion(&trio, &on_sale)).await;
    send_ok(cluster, "PUT", "/v1/cluster/limits", json!({"places_per_hold": 7})).await;
    trio.wait_until("the hold limit is known", |app| app.selling.max_seats_per_hold() == 7).await;
    trio.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn new_venue_avoids_a_group_without_a_quorum() {
    let mut cluster = TestCluster::open(3, 1).await;
    move_only_replica(&cluster, 3, 2).await;
    move_only_replica(&cluster, 2, 3).await;
    assert_eq!(group_of_new_venue(cluster.app(3)).await, GroupId(3));
    cluster.stop(2).await;
    assert_eq!(group_of_new_venue(cluster.app(3)).await, GroupId(1));
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn availability_reaches_all_nodes_after_a_restart_of_the_cluster() {
    let mut trio = ThreeNodeCluster::unreplicated().await;
    let performance = trio.put_on_sale_in(2, 1).await.performance;
    let read = |app: &App| app.selling.public_availability(performance);
    let before = read(trio.town.app(2));
    // The standing area has no price.
    assert_eq!((before.left(), before.totals().unwrap().free), (Some(10), 110));
    for node in 1..=3 {
        trio.town.stop(node).await;
    }
    for node in 1..=3 {
        trio.town.start(node).await;
    }
    let is_known = |app: &App| read(app) == before;
    trio.wait_until("the available seats are known", is_known).await;
    trio.close().await;
}

async fn send_ok(cluster: &TestCluster, method: &str, path: &str, body: Value) -> Value {
    let response = cluster.send(1, method, path, &body).await;
    assert!(response.status.is_success(), "{path}: {response:?}");
    if response.body.is_empty() { Value::Null } else { response.json() }
}

async fn move_only_replica(cluster: &TestCluster, group: u64, to: u64) {
    let path = format!("/v1/cluster/groups/g{group}/replicas");
    send_ok(cluster, "PUT", &path, json!({"nodes": [format!("n{to}")]})).await;
    let is_only_voter = |app: &App| {
        app.replica.context().replica(GroupId(group)).is_some_and(|replica| {
            let members = replica.group().members();
            replica.is_leader() && !members.is_changing && members.voters.len() == 1
        })
    };
    cluster.wait_until("the replica has moved", to, is_only_voter).await;
    for node in 1..=3 {
        let knows =
            |app: &App| app.replica.context().views.current().replicas(GroupId(group)) == [NodeId(to)];
        cluster.wait_until("the directory shows the move", node, knows).await;
    }
}

async fn group_of_new_venue(app: &App) -> GroupId {
    let writer = CatalogWriter::new(app.replica.clone(), AccountId(1), true);
    let action = Action::CreateVenue { number: None, key: None, facts: sales_fixture::venue_facts("Annex") };
    let CreatedEntity::Venue(venue) = writer.create(None, action).await.unwrap() else { panic!() };
    app.replica.context().views.current().group_of_venue(venue.partition())
}

async fn check_bookings_and_seats(cluster: &TestCluster, on_sale: &PerformanceOnSale) {
    const BOOKINGS: &str = "/v1/accounts/me/bookings";
    let holds = format!("/v1/performances/{}/holds", on_sale.performance);
    let hold = send_ok(cluster, "POST", &holds, json!({"seats": on_sale.seats[..2]})).await;
    let purchase = json!({"hold_id": hold["id"], "payment": {"method": "card_ok"}, "attendees": ["Ida"]});
    let placed = send_ok(cluster, "POST", "/v1/bookings", purchase).await;
    let is_listed = async {
        while !send_ok(cluster, "GET", BOOKINGS, Value::Null).await["items"][0]["tickets"][0]["code"]
            .is_string()
        {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    with_timeout("the account lists the paid booking", is_listed).await;
    let booking = format!("/v1/bookings/{}", placed["id"].as_str().unwrap());
    send_ok(cluster, "PUT", &format!("{booking}/note"), json!({"note": "Stolen", "is_blocked": true})).await;
    send_ok(cluster, "POST", &holds, json!({"seats": [on_sale.seats[2]]})).await;

    let expected = send_ok(cluster, "GET", &booking, Value::Null).await;
    assert_eq!(expected["tickets"][0]["status"], "blocked");
    assert_eq!(expected["tickets"][0]["attendee"], "Ida");
    let statuses = format!("/v1/performances/{}/seats/status", on_sale.performance);
    let at_leader = cluster.send(2, "GET", &statuses, &Value::Null).await;
    assert_eq!(at_leader.status, 200);
    for node in 1..=3 {
        let list = cluster.send(node, "GET", BOOKINGS, &Value::Null).await.json();
        assert_eq!(list["items"][0]["tickets"], expected["tickets"], "node {node}");
        assert_eq!(
            cluster.send(node, "GET", &statuses, &Value::Null).await.body,
            at_leader.body,
            "node {node}"
        );
        let counts = cluster.app(node).selling.fetch_seat_counts(&[on_sale.performance]).await.unwrap();
        assert_eq!(counts[0].map(|seats| (seats.booked, seats.held)), Some((2, 1)), "node {node}");
    }
    let export = send_ok(cluster, "GET", "/v1/accounts/me/export", Value::Null).await;
    let exported = &export["bookings"][0];
    let ticket = &exported["tickets"][0];
    assert_eq!(
        [&ticket["status"], &ticket["attendee"], &exported["door_note"]],
        ["blocked", "Ida", "Stolen"]
    );
    assert!(ticket["code"].is_null());
}

async fn check_reviews(cluster: &TestCluster, on_sale: &PerformanceOnSale) {
    let event = cluster.app(1).selling.performance(on_sale.performance).unwrap().event;
    let review = reviews::Command::Write {
        event,
        account: AccountId(7),
        author: "Ada".to_owned(),
        stars: reviews::Stars::try_from(5u8).unwrap(),
        text: "Worth the trip".to_owned(),
    };
    cluster.app(1).replica.submit_reviews(review).await.unwrap().unwrap();
    for node in 1..=3 {
        let is_rated = |app: &App| app.replica.catalog_cache().read().rating(event).count() == 1;
        cluster.wait_until("the rating is known", node, is_rated).await;
        let request = build_request("GET", &format!("/events/{event}")).body(Full::default()).unwrap();
        let page = send(cluster.address(node), request).await;
        assert!(String::from_utf8_lossy(&page.body).contains("Worth the trip"), "node {node}: {page:?}");
    }
}

async fn check_offices(cluster: &TestCluster, on_sale: &PerformanceOnSale) {
    let app = cluster.app(1);
    let email = "clerk@example.com";
    let account = NewAccount {
        email: email.parse().unwrap(),
        name: "Clerk".parse().unwrap(),
        zip: None,
        password: Password::new(PASSWORD),
    };
    create_account(&app.replica, &app.passwords, None, account, Roles::default().with(Role::BoxOffice))
        .await
        .unwrap();
    let office = OfficeId::for_venue(on_sale.venue.partition()).to_string();
    let clerk = json!({"name": "Clerk", "duty": "clerk", "email": email});
    send_ok(cluster, "POST", &format!("/v1/offices/{office}/members"), clerk).await;
    let session =
        send_ok(cluster, "POST", "/v1/sessions", json!({"email": email, "password": PASSWORD})).await;
    let bearer = format!("Bearer {}", session["access_token"].as_str().unwrap());
    for node in 1..=3 {
        let request = build_request("GET", "/v1/offices").header("authorization", &bearer);
        let list = send(cluster.address(node), request.body(Full::default()).unwrap()).await.json();
        assert_eq!(list["items"][0]["id"], office, "node {node}: {list}");
    }
}

/// The event's leader has a replica only of a second performance, which has no orders.
async fn check_event_deletion(trio: &ThreeNodeCluster, on_sale: &PerformanceOnSale) {
    let other = trio.put_on_sale_in(1, 1).await;
    let app = trio.town.app(1);
    let event = app.selling.performance(on_sale.performance).unwrap().event;
    let hall = app.selling.performance(other.performance).unwrap().hall;
    let tomorrow_ms = app.now_ms() + 24 * 3_600_000;
    let mut offer =
        sales_fixture::default_offer(&HoldTerms { hold_ms: 600_000, ticket_limit: 0 }, tomorrow_ms);
    offer.prices.retain(|price| price.category == "best");
    let create = Action::CreatePerformance { key: None, event, event_owner: Some(AccountId(1)), hall, offer };
    let CreatedEntity::Performance(unsold) = trio.town.create_in_catalog(1, create).await else { panic!() };
    let path = format!("/v1/events/{event}?with_performances=true");
    assert_eq!(trio.send(3, "DELETE", &path, &Value::Null).await.json()["code"], "has-orders");
    app.replica.read_barrier().await.unwrap();
    assert!(app.selling.ledger_performance(unsold).unwrap().is_some());
}
