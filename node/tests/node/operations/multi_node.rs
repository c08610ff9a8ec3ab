//! Multi-node clusters: catalog propagation, leadership, joining, and a node that lost its files.

use std::fs;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use marquee_cluster::membership::identity::MembershipFileError;
use marquee_cluster::membership::join_key::JoinKey;
use marquee_cluster::membership::join_protocol::JoinError;
use marquee_http::App;
use marquee_ledger::{AccountId, PerformanceId, VenueId};
use marquee_replication::{GroupId, NodeId};
use marquee_server::node::{Node, OpenError};
use marquee_state::accounts::shard_of;
use marquee_state::catalog::{Action, CreatedEntity};
use marquee_state::levels;
use marquee_state::partition::Partition;
use serde_json::{Value, json as value};
use tempfile::TempDir;

use crate::fixtures::sales_fixture::{
    HoldTerms, PASSWORD, SeatStream, default_offer, default_seat_map, event_facts, venue_facts,
};
use crate::fixtures::test_cluster::{TestCluster, prepare_data_dir, with_timeout};
use crate::fixtures::test_node::{build_request, send, wait_until_ready, with_json_body};

/// Creates a venue in `group` through `node`.
async fn create_venue(town: &TestCluster, node: u64, group: u64, name: &str) -> VenueId {
    let number = town.place_venue(node, GroupId(group)).await;
    town.app(node).replica.context().await_placement(number).await.unwrap();
    let facts = venue_facts(name);
    let made =
        town.create_in_catalog(node, Action::CreateVenue { number: Some(number), key: None, facts }).await;
    let CreatedEntity::Venue(venue) = made else { panic!("{made:?}") };
    venue
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn node_without_a_replica_gets_the_catalog_even_after_downtime() {
    let mut town = TestCluster::open(3, 1).await;
    let kept = create_venue(&town, 2, 2, "Kept").await;
    let gone = create_venue(&town, 2, 2, "Gone").await;
    for node in [1, 3] {
        assert!(town.app(node).replica.context().replica(GroupId(2)).is_none(), "{node} holds no replica");
        let knows = |app: &App| {
            let index = app.replica.catalog_cache().read();
            index.venue(kept).is_some() && index.venue(gone).is_some()
        };
        town.wait_until("the venues are known", node, knows).await;
    }

    // Node 3 misses the broadcasts while it is stopped, so it must pull the changes later.
    town.stop(3).await;
    let seat_map = Box::new(default_seat_map());
    let action = Action::CreateHall { venue: kept, key: None, name: "Main".to_owned(), seat_map };
    let made = town.create_in_catalog(2, action).await;
    let CreatedEntity::Hall(hall) = made else { panic!("{made:?}") };
    town.apply_catalog_action(2, Action::DeleteVenue { venue: gone, version: None }).await;
    // A restarted leader republishes its complete catalog.
    town.stop(2).await;
    town.start(2).await;
    town.start(3).await;
    let has_kept = town.app(3).replica.catalog_cache().read().venue(kept).is_some();
    assert!(has_kept, "a node loads its stored catalog before it serves");
    wait_until_ready(town.app(3)).await;
    for node in [1, 3] {
        let knows = |app: &App| {
            let index = app.replica.catalog_cache().read();
            index.hall(hall).is_some() && index.venue(kept).is_some() && index.venue(gone).is_none()
        };
        town.wait_until("the changes have propagated", node, knows).await;
        let has_map =
            |app: &App| app.replica.seat_map(hall, 1).unwrap().as_ref() == Some(&default_seat_map());
        town.wait_until("the seat map has propagated", node, has_map).await;
    }
    let later = create_venue(&town, 2, 2, "Later").await;
    let knows = |app: &App| app.replica.catalog_cache().read().venue(later).is_some();
    town.wait_until("the later venue has propagated", 3, knows).await;
    town.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn changed_email_signs_in_at_every_node() {
    let mut town = TestCluster::open(3, 1).await;
    let context = Arc::clone(town.app(1).replica.context());
    let group_of =
        |email: &str| context.owning_group(Partition::Shard(shard_of(&email.parse().unwrap())), GroupId(1));
    let mut emails = (0..100).map(|nth| (format!("ann{nth}@example.com"), format!("ann{nth}@example.org")));
    let (first, now) = emails.find(|(first, now)| group_of(first) != group_of(now)).unwrap();

    let person = |email: &str| value!({"email": email, "password": PASSWORD, "name": "Ann"});
    let made = town.send(1, "POST", "/v1/accounts", &person(&first)).await.json();
    let path = format!("/v1/accounts/{}", made["id"].as_str().unwrap());
    let change = build_request("PATCH", &path).header("if-match", "*");
    let change = change.header("authorization", format!("Bearer {}", town.operator_token()));
    let change = with_json_body(change, &value!({"email": now}).to_string());
    assert_eq!(with_timeout("an answer", send(town.address(2), change)).await.status, 200);
    for node in 1..=3 {
        let session = value!({"email": now, "password": PASSWORD});
        assert_eq!(town.send(node, "POST", "/v1/sessions", &session).await.status, 201, "at {node}");
        let session = value!({"email": first, "password": PASSWORD});
        town.send(node, "POST", "/v1/sessions", &session).await.assert_problem(401, "credentials-wrong");
    }
    town.send(3, "POST", "/v1/accounts", &person(&now)).await.assert_problem(409, "email-taken");

    // A group without a leader does not block sign-ups in other groups.
    town.stop(3).await;
    let mut emails = (0..100).map(|nth| format!("bob{nth}@example.com"));
    let bob = emails.find(|email| group_of(email) == GroupId(1)).unwrap();
    assert_eq!(town.send(1, "POST", "/v1/accounts", &person(&bob)).await.status, 201);
    town.stop_all().await;
}

fn venue_form(number: usize) -> Value {
    value!({
        "kind": "theater", "name": format!("Theater {number}"), "address": "1 Main Street", "city": "Oakland",
        "region": "CA", "country": "US", "zip": "94612", "time_zone": "America/Los_Angeles",
        "point": {"lat": 37.808, "lon": -122.27},
    })
}

/// Any node handles these routes itself, and the client sends no idempotency key.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn locally_handled_requests_succeed_while_leadership_moves() {
    let town = TestCluster::open(3, 3).await;
    let directory = |app: &App| app.replica.context().replica(GroupId(1));
    for node in 1..=2 {
        let is_whole = |app: &App| directory(app).is_some_and(|at| at.group().members().voters.len() == 3);
        town.wait_until("the directory has three voters", node, is_whole).await;
    }
    let is_done = AtomicBool::new(false);
    let transfer = async {
        for to in [2, 1, 2] {
            while !directory(town.app(to)).unwrap().is_leader() {
                // Only the leader accepts the transfer, and only if the target has caught up.
                for replica in town.members().filter_map(|(_id, node)| directory(&node.app)) {
                    _ = replica.group().transfer_leadership(NodeId(to)).await;
                }
                tokio::time::sleep(Duration::from_millis(100)).await;
            }
        }
        is_done.store(true, Ordering::Relaxed);
    };
    let send_until_done = async |path: &str, body: &Value| {
        let mut count = 0;
        while count == 0 || !is_done.load(Ordering::Relaxed) {
            let response = town.send(1, "POST", path, body).await;
            assert!(response.status.is_success(), "{path}: {response:?}");
            count += 1;
        }
        count
    };
    let venue = venue_form(1);
    let ((), venues, _drains) = tokio::join!(
        with_timeout("the transfers", transfer),
        send_until_done("/v1/venues", &venue),
        send_until_done("/v1/cluster/nodes/n3/drain", &Value::Null),
    );
    let placed = |app: &App| app.replica.context().views.current().placements().len();
    town.wait_until("every venue is placed", 1, |app| placed(app) >= venues).await;
    assert_eq!(placed(town.app(1)), venues, "no command was applied twice");
    town.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn node_joins_drains_and_rejoins() {
    let mut town = TestCluster::open(3, 3).await;
    for group in 1..=3 {
        town.wait_for_leader(group, group).await;
        let is_whole = |app: &App| {
            app.replica
                .context()
                .replica(GroupId(group))
                .is_some_and(|at| at.group().members().voters.len() == 3)
        };
        town.wait_until("the group has three voters", group, is_whole).await;
    }
    let drained = town.send(3, "POST", "/v1/cluster/nodes/node-2/drain", &Value::Null).await;
    assert_eq!(drained.status, 200, "{drained:?}");
    let elsewhere = |app: &App| {
        let status = app.replica.context().replica(GroupId(2)).map(|replica| replica.status());
        status.is_some_and(|status| status.home.is_some_and(|home| home.0 != 2))
    };
    town.wait_until("another node leads the drained node's group", 2, elsewhere).await;
    let is_routable = |app: &App, node: u64| {
        app.geo.all_nodes().iter().any(|known| known.node == NodeId(node) && known.healthy)
    };
    town.wait_until("the drained node takes itself out of service", 2, |app| !is_routable(app, 2)).await;
    let readiness = axum::http::Request::get("/readyz").body(axum::body::Body::empty()).unwrap();
    let monitor = marquee_http::monitor::router(town.app(2).clone());
    assert_eq!(tower::ServiceExt::oneshot(monitor, readiness).await.unwrap().status(), 503);
    // The drained node's group still accepts writes, including through the drained node.
    let name = create_venue(&town, 2, 2, "Meanwhile").await;
    let knows = |app: &App| app.replica.catalog_cache().read().venue(name).is_some();
    for node in 1..=3 {
        town.wait_until("the venue is known", node, knows).await;
    }
    // A follower's catalog copy lags behind the leader's answer. Several writes make that race likely.
    for nth in 0..10 {
        let created = town.send(2, "POST", "/v1/venues", &venue_form(nth)).await;
        assert_eq!(created.status, 201, "{created:?}");
    }
    let again = town.send(1, "POST", "/v1/cluster/nodes/n2/rejoin", &Value::Null).await;
    assert_eq!(again.status, 200, "{again:?}");
    town.wait_for_leader(2, 2).await;
    town.wait_until("the node is back in service", 2, |app| is_routable(app, 2)).await;
    let cluster = town.send(2, "GET", "/v1/cluster", &Value::Null).await.json();
    assert_eq!(cluster["nodes"].as_array().unwrap().len(), 3, "{cluster}");
    assert_eq!(cluster["answered_by"], value!("n2"));

    assert_eq!(drained.json()["warnings"], value!([]));
    town.stop(3).await;
    let has_noticed = |app: &App| app.net.as_ref().is_some_and(|net| !net.is_alive(NodeId(3)));
    town.wait_until("the third node is down", 1, has_noticed).await;
    let plan = town.send(1, "POST", "/v1/cluster/nodes/n2/drain?plan=true", &Value::Null).await.json();
    assert_eq!(plan["warnings"][0]["kind"], "needed-for-quorum", "{plan}");
    town.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn join_token_admits_only_one_node() {
    let mut town = TestCluster::open(1, 1).await;
    let knows_newcomers = |app: &App| app.replica.group().level() >= levels::JOIN_KEYS;
    town.wait_until("the directory's feature level has risen", 1, knows_newcomers).await;
    let token = town.issue_join_token().await;
    // Three directories share one node's key: its first attempt, whose response is lost, its retry, and a
    // late retry after it has started. The fourth is a different node with the same name.
    let [lost, newcomer, late, stranger] = [(); 4].map(|()| prepare_data_dir(2, 1));
    JoinKey::open(lost.0.path()).unwrap();
    for same in [&newcomer, &late] {
        fs::create_dir(same.0.path().join("joining")).unwrap();
        let key = "joining/newcomer.key";
        fs::copy(lost.0.path().join(key), same.0.path().join(key)).unwrap();
    }
    let refused = |answer: Result<NodeId, JoinError>, folder: &TempDir| {
        assert!(matches!(answer, Err(JoinError::Refused(_))), "{answer:?}");
        assert!(!folder.path().join("keys").exists() && !folder.path().join("cluster").exists());
    };

    assert_eq!(town.request_join(&lost.1, &token).await.unwrap(), NodeId(2));
    refused(town.request_join(&stranger.1, &token).await, &stranger.0);
    assert_eq!(town.request_join(&newcomer.1, &token).await.unwrap(), NodeId(2));
    assert!(!newcomer.0.path().join("joining").exists(), "the join key is deleted after use");
    town.start_admitted(2, newcomer).await;
    let has_started =
        |app: &App| !app.replica.context().views.current().nodes()[&NodeId(2)].facts.http.ends_with(":80");
    town.wait_until("the node has published its HTTP address", 1, has_started).await;
    refused(town.request_join(&late.1, &token).await, &late.0);
    town.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn node_that_lost_its_files_must_join_again() {
    let mut town = TestCluster::open(2, 1).await;
    town.stop(2).await;
    let settings = town.settings(2);
    for file in ["log.redb", "state.redb"] {
        fs::remove_file(settings.storage.data_dir.join(file)).unwrap();
    }
    for _try in 0..2 {
        let refused = Node::open(settings.clone(), "127.0.0.1:0".parse().unwrap()).await.err().unwrap();
        let OpenError::Belonging(MembershipFileError::ForeignFiles { node, .. }) = &refused else {
            panic!("{refused}")
        };
        assert_eq!(node.0, 2);
        assert!(refused.to_string().contains("marquee cluster remove n2"), "{refused}");
    }
    town.stop_all().await;
}

/// Puts a performance on sale at `venue` through `node`.
async fn create_performance(town: &TestCluster, node: u64, venue: VenueId) -> PerformanceId {
    let seat_map = Box::new(default_seat_map());
    let action = Action::CreateHall { venue, key: None, name: "Main".to_owned(), seat_map };
    let made = town.create_in_catalog(node, action).await;
    let CreatedEntity::Hall(hall) = made else { panic!("{made:?}") };
    let events = vec![(None, event_facts())];
    let made = town.create_in_catalog(node, Action::CreateEvents { events }).await;
    let CreatedEntity::Event(event) = made else { panic!("{made:?}") };
    let offer = default_offer(&HoldTerms { hold_ms: 600_000, ticket_limit: 0 }, town.app(node).now_ms());
    let event_owner = Some(AccountId(1));
    let made = town
        .create_in_catalog(node, Action::CreatePerformance { key: None, event, event_owner, hall, offer })
        .await;
    let CreatedEntity::Performance(performance) = made else { panic!("{made:?}") };
    performance
}

/// Holds the seat with the given index through `node`.
async fn hold_seat(town: &TestCluster, node: u64, performance: PerformanceId, seat: usize) {
    let path = format!("/v1/performances/{performance}");
    let map = town.send(node, "GET", &format!("{path}/seats"), &Value::Null).await.json();
    let body = value!({"seats": [map["seats"][seat]["id"]]});
    let held = town.send(node, "POST", &format!("{path}/holds"), &body).await;
    assert_eq!(held.status, 201, "{held:?}");
    // A read from the same node reflects the write it just acknowledged.
    let map = town.send(node, "GET", &format!("{path}/seats"), &Value::Null).await.json();
    assert_eq!(map["seats"][seat]["status"], "held");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn remote_seat_streams_see_every_change_across_a_leader_failure() {
    let mut town = TestCluster::open(4, 3).await;
    town.wait_for_leader(2, 2).await;
    let is_whole = |app: &App| {
        app.replica.context().replica(GroupId(2)).is_some_and(|at| at.group().members().voters.len() == 3)
    };
    town.wait_until("the group has three voters", 2, is_whole).await;
    let voters = town.app(2).replica.context().replica(GroupId(2)).unwrap().group().members().voters;
    let stranger = (1..=4).find(|node| !voters.iter().any(|voter| voter.0 == *node)).unwrap();
    let replica = voters.iter().map(|voter| voter.0).find(|node| *node != 2).unwrap();
    let venue = create_venue(&town, 2, 2, "Far away").await;
    let performance = create_performance(&town, 2, venue).await;
    // The event comes from a different group's feed than the performance and may arrive later.
    let knows = |app: &App| {
        let index = app.replica.catalog_cache().read();
        index.performance(performance).is_some_and(|shown| {
            let hall = index.hall(shown.hall).is_some() && index.venue(shown.venue).is_some();
            hall && index.event(shown.event).is_some()
        })
    };
    for node in [stranger, replica, 2] {
        town.wait_until("the performance is known", node, knows).await;
    }
    // The catalog may be ahead of the replica.
    let sells = |app: &App| {
        let state = app.replica.context().replica(GroupId(2)).map(|at| at.snapshot().unwrap());
        state.is_some_and(|state| state.ledger().unwrap().performance(performance).unwrap().is_some())
    };
    town.wait_until("the replica has the performance", replica, sells).await;

    let path = format!("/v1/performances/{performance}/seats/stream");
    let mut watches = Vec::new();
    for node in [stranger, stranger, replica] {
        watches.push(SeatStream::open(town.address(node), &path, None).await);
    }
    hold_seat(&town, stranger, performance, 0).await;
    for watch in &mut watches {
        with_timeout("the first seat", watch.wait_for_status(0, "h")).await;
    }
    for node in [stranger, replica] {
        let status = town.send(node, "GET", &path.replace("stream", "status"), &Value::Null).await.json();
        assert!(status["packed_seats"].as_str().unwrap().starts_with("AQ"), "seat 0 is held: {status}");
        let geometry = town.send(node, "GET", &path.replace("stream", "geometry"), &Value::Null).await.json();
        assert_eq!(geometry["geometry_version"], status["geometry_version"]);
    }
    assert_eq!(
        town.app(stranger).mirror.subscription_count(),
        1,
        "watchers on one node share a subscription"
    );
    assert_eq!(town.app(replica).mirror.subscription_count(), 0, "a replica needs no subscription");

    town.stop(2).await;
    hold_seat(&town, replica, performance, 3).await;
    for watch in &mut watches {
        with_timeout("a hold at the new leader, on the same stream", watch.wait_for_status(3, "h")).await;
    }
    // A client that reconnects resumes from its last event.
    let mut resumed = SeatStream::open(town.address(stranger), &path, Some(watches[0].seen)).await;
    hold_seat(&town, stranger, performance, 7).await;
    let (_id, name, _data) = with_timeout("the next event", resumed.next()).await.unwrap();
    assert_eq!(name, "seats", "a resumed stream needs no snapshot");
    town.stop_all().await;
}
