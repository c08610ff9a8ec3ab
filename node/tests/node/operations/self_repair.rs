//! Self-repair on a running cluster.

use std::time::{Duration, Instant};

use marquee_http::App;
use marquee_replication::{GroupId, NodeId};
use marquee_state::accounts::Role;
use serde_json::{Value, json};

use crate::fixtures::test_cluster::{TEST_TIMEOUT, TestCluster, with_timeout};
use crate::fixtures::three_nodes::ThreeNodeCluster;
use crate::operations::administration::{create_and_sign_in, start_first_node};
use crate::operations::rebalance::run_command;
use crate::web::pages::{Browser, body_text};

const REPAIR: &str = "/v1/cluster/repair";

fn enable_repair(cluster: &TestCluster) {
    for (_node, member) in cluster.members() {
        let context = member.app.replica.context();
        context.change_settings(|settings| {
            settings.cluster.repair.enabled = true;
            settings.cluster.repair.dead_after = Duration::from_secs(1);
        });
    }
}

/// Polls node 1 until a list in the response has an entry with this code.
async fn wait_for_code(cluster: &TestCluster, path: &str, list: &str, code: &str) {
    let poll = async {
        loop {
            let body = cluster.send(1, "GET", path, &Value::Null).await.json();
            if body[list].as_array().is_some_and(|entries| entries.iter().any(|entry| entry["code"] == code))
            {
                return;
            }
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    };
    with_timeout(code, poll).await;
}

/// Waits for a decision with this code after the first `skipped` decisions, and returns the number of all decisions.
/// Balancing takes dozens of moves, so the timeout applies to each. No shard has a reason to move twice.
async fn wait_for_decision(cluster: &TestCluster, skipped: usize, code: &str) -> usize {
    let mut count = skipped;
    let mut decided_at = Instant::now();
    loop {
        let report = cluster.send(1, "GET", REPAIR, &Value::Null).await.json();
        if let Some(decisions) = report["decisions"].as_array().filter(|all| all.len() > count) {
            count = decisions.len();
            decided_at = Instant::now();
            assert!(count - skipped <= 64, "balancing does not end: {report}");
            if decisions[..count - skipped].iter().any(|decision| decision["code"] == code) {
                return count;
            }
        }
        assert!(decided_at.elapsed() < TEST_TIMEOUT, "self-repair is stuck before {code}: {report}");
        tokio::time::sleep(Duration::from_millis(250)).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn dead_node_is_replaced_and_rejoins_by_itself() {
    let mut trio = ThreeNodeCluster::open().await;
    let on_sale = trio.put_on_sale_from(3, 1, trio.town.app(1).now_ms()).await;
    let cluster = &mut trio.town;
    let room = format!("/v1/performances/{}/waiting-room", on_sale.performance);
    assert!(cluster.send(1, "PUT", &room, &json!({})).await.status.is_success());
    assert_eq!(run_command(cluster, &["repair"]).await["enabled"], false);
    assert_eq!(run_command(cluster, &["repair", "pause"]).await["paused"], true);
    enable_repair(cluster);
    wait_for_code(cluster, "/v1/cluster", "notices", "repair-paused").await;
    cluster.stop(3).await;
    assert_eq!(cluster.send(2, "PUT", REPAIR, &json!({"paused": false})).await.json()["paused"], false);
    wait_for_code(cluster, REPAIR, "waiting", "no-spare-node").await;
    wait_for_code(cluster, "/v1/cluster", "findings", "repair-blocked").await;

    // The waiting room postpones only the balancing.
    Box::pin(cluster.join(4, 3)).await;
    enable_repair(cluster);
    let is_repaired = |app: &App| {
        (1..=4).all(|group| {
            let replica = app.replica.context().replica(GroupId(group));
            replica
                .is_some_and(|replica| replica.group().members().voters.into_iter().eq([1, 2, 4].map(NodeId)))
        })
    };
    cluster.wait_until("every group has three live voters", 4, is_repaired).await;
    wait_for_code(cluster, REPAIR, "waiting", "waiting-room").await;
    wait_for_code(cluster, "/v1/cluster", "notices", "node-replaced").await;
    assert!(cluster.send(1, "DELETE", &room, &Value::Null).await.status.is_success());
    let decision_count = wait_for_decision(cluster, 0, "balancing-finished").await;
    let view = cluster.app(1).replica.context().views.current();
    assert!(!view.shards().groups.contains(&GroupId(3)));
    assert_eq!(view.group_of_venue(on_sale.venue.partition()), GroupId(4));

    cluster.start(3).await;
    enable_repair(cluster);
    wait_for_code(cluster, REPAIR, "decisions", "replica-returned").await;
    // The node receives its replicas one at a time, and only then an account shard.
    wait_for_decision(cluster, decision_count, "shard-balanced").await;
    let has_accounts = |app: &App| {
        let view = app.replica.context().views.current();
        view.groups().len() == 4 && view.shards().groups.contains(&GroupId(3))
    };
    cluster.wait_until("the node has accounts", 3, has_accounts).await;
    let has_no_stale_replica = |app: &App| {
        let context = app.replica.context();
        let view = app.replica.context().views.current();
        context.replicas().iter().all(|replica| view.replicas(replica.id()).contains(&NodeId(3)))
    };
    cluster.wait_until("the node has no stale replica", 3, has_no_stale_replica).await;
    cluster.wait_until("the node leads its group", 3, |app| app.replica.is_leader()).await;
    let holds = format!("/v1/performances/{}/holds", on_sale.performance);
    let held = cluster.send(3, "POST", &holds, &json!({"seats": [on_sale.seats[0]]})).await;
    assert_eq!(held.status, 201, "{held:?}");
    trio.close().await;
}

#[tokio::test]
async fn operator_pauses_and_resumes_on_the_page() {
    let node = start_first_node().await;
    let replica = &node.app.replica;
    let is_upgraded = async {
        while replica.group().level() < replica.max_feature_level() {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    with_timeout("the feature level is raised", is_upgraded).await;
    replica.context().change_settings(|settings| settings.cluster.repair.enabled = true);
    let mut browser = Browser::new(&node);
    let token = create_and_sign_in(&node, "ops@example.com", Some(Role::Operator)).await;
    browser.cookies.insert("marquee_access".to_owned(), token);
    let mut page = browser.get("/operator").await;
    for (paused, button) in [("true", "Resume self-repair"), ("false", "Pause self-repair")] {
        assert_eq!(browser.submit(&page, "/operator/repair", &[("paused", paused)]).await.status, 303);
        page = browser.get("/operator").await;
        assert!(body_text(&page).contains(button), "{page:?}");
    }
    node.close().await;
}
