//! A standalone node whose clock has jumped since its last run.

use std::sync::Arc;

use axum::body::Body;
use axum::http::Request;
use jiff::{SignedDuration, Timestamp};
use marquee_cluster::context::NodeContext;
use marquee_cluster::replica::{Clock, Replica, ReplicaOptions};
use marquee_config::Settings;
use marquee_http::monitor;
use marquee_replication::{GroupId, GroupNetwork, GroupOptions, Level, NodeId, Store, StoreOptions};
use marquee_server::node::confirm_clock;
use marquee_services::tickets::codes::TicketKeys;
use marquee_state::keys::KeyFolder;
use marquee_state::levels;
use tower::ServiceExt;

use crate::fixtures::test_node::{TestNode, wait_until_ready};

const SIGN_UP_BODY: &str = r#"{"email": "ann@example.com", "password": "correct horse", "name": "Ann"}"#;

/// Opens a node whose last log entry is dated `hours` from now, and has feature level 21.
async fn start_after_clock_jump(hours: i64) -> TestNode {
    let folder = tempfile::tempdir().unwrap();
    let then_ms = (Timestamp::now() + SignedDuration::from_hours(hours)).as_millisecond().unsigned_abs();
    let clock: Clock = Arc::new(move || then_ms);
    TicketKeys::open(&KeyFolder::open(folder.path()).unwrap()).unwrap();
    let store = Store::open(StoreOptions::new(folder.path())).unwrap();
    let options = ReplicaOptions {
        group: GroupOptions::new(GroupId(1), NodeId(1), Arc::clone(&clock)),
        network: GroupNetwork::standalone(),
        founds: true,
        ledger: marquee_ledger::Options::default(),
        level_max: Level(21),
        clock: Arc::clone(&clock),
        context: NodeContext::standalone(clock),
    };
    let replica = Replica::open(&store, options, Vec::new()).await.unwrap();
    replica.raise_feature_level().await.unwrap();
    replica.close().await;
    store.close().await.unwrap();
    TestNode::start_in(folder, Settings::default(), None, |_app, router| router).await
}

async fn is_ready(house: &TestNode) -> bool {
    let request = Request::get("/readyz").body(Body::empty()).unwrap();
    monitor::router(house.app.clone()).oneshot(request).await.unwrap().status().is_success()
}

#[tokio::test]
async fn node_is_read_only_after_a_long_gap_until_the_clock_is_confirmed() {
    let house = start_after_clock_jump(-31 * 24).await;
    assert_eq!(house.get("/v1/events").await.status, 200);
    house.post("/v1/accounts", SIGN_UP_BODY).await.assert_problem(503, "clock-unconfirmed");
    assert!(!is_ready(&house).await);
    confirm_clock(&house.app, &house.app.keeper).await.unwrap();
    assert_eq!(house.post("/v1/accounts", SIGN_UP_BODY).await.status, 201);
    assert_eq!(house.app.replica.group().level(), levels::LATEST);
    wait_until_ready(&house.app).await;
    house.close().await;
}

#[tokio::test]
async fn confirming_the_clock_resets_log_time_that_ran_ahead() {
    let house = start_after_clock_jump(12).await;
    let hours_ahead = || house.app.replica.time_ahead_ms().saturating_add(1_800_000) / 3_600_000;
    assert_eq!(hours_ahead(), 12);
    confirm_clock(&house.app, &house.app.keeper).await.unwrap();
    assert_eq!(hours_ahead(), 0);
    house.close().await;
}
