//! `marquee cluster rebalance` and placement rules on a running cluster.

use marquee_http::App;
use marquee_replication::GroupId;
use marquee_state::directory::SHARD_COUNT;
use marquee_state::levels;
use redb::TableHandle;
use serde_json::{Value, json};
use tokio::process::Command;

use crate::fixtures::test_cluster::{TestCluster, with_timeout};
use crate::fixtures::three_nodes::ThreeNodeCluster;

const RETIRED: GroupId = GroupId(3);

/// Runs a `marquee cluster` command against node 1, requires success and returns its JSON output.
pub(crate) async fn run_command(cluster: &TestCluster, arguments: &[&str]) -> Value {
    let mut command = Command::new(env!("CARGO_BIN_EXE_marquee"));
    command.arg("cluster").args(arguments).args(["--node", &format!("http://{}", cluster.address(1))]);
    command.args(["--access-token", cluster.operator_token(), "--json"]).kill_on_drop(true);
    let output = with_timeout("the command's exit", command.output()).await.unwrap();
    assert!(output.status.success(), "{output:?}");
    serde_json::from_slice(&output.stdout).unwrap()
}

async fn has_finding(trio: &ThreeNodeCluster, list: &str, code: &str) -> bool {
    let status = trio.send(1, "GET", "/v1/cluster", &Value::Null).await.json();
    status[list].as_array().unwrap().iter().any(|finding| finding["code"] == code)
}

fn has_tables_of_retired_group(app: &App) -> bool {
    let snapshot = app.replica.snapshot().unwrap();
    let tables: Vec<_> = snapshot.parts_journal().0.list_tables().unwrap().collect();
    tables.iter().any(|table| table.name().starts_with("g3/"))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn rebalance_evens_out_shards_and_retires_the_group_of_a_removed_node() {
    let mut trio = ThreeNodeCluster::open().await;
    trio.wait_until("all groups are at the latest feature level", |app| {
        let replica = |group| app.replica.context().replica(GroupId(group));
        (1..=3).all(|group| replica(group).is_some_and(|replica| replica.group().level() == levels::LATEST))
    })
    .await;
    let on_sale = trio.put_on_sale_in(RETIRED.0, 1).await;
    assert!(!has_finding(&trio, "notices", "unbalanced").await);

    // A waiting room that is scheduled after the plan was made still prevents the move.
    let room = format!("/v1/performances/{}/waiting-room", on_sale.performance);
    assert!(trio.send(1, "PUT", &room, &json!({})).await.status.is_success());
    let path = format!("/v1/cluster/venues/{}/move?only_if_idle=true", on_sale.venue);
    let kept = trio.send(1, "POST", &path, &json!({"to": "g1"})).await.json();
    assert_eq!((&kept["steps"], &kept["warnings"][0]["kind"]), (&json!([]), &json!("waiting-room")));
    assert!(trio.send(1, "DELETE", &room, &Value::Null).await.status.is_success());

    trio.town.stop(3).await;
    // A new leader counts a voter only once it has heard from it, which a confirmed read proves.
    trio.town.app(1).replica.context().confirmed_group_status(RETIRED).await.unwrap();
    let removed = trio.send(1, "POST", "/v1/cluster/nodes/n3/removal?force=true", &Value::Null).await;
    assert_eq!(removed.status, 200, "{removed:?}");
    trio.wait_until("the node is removed", |app| {
        app.replica.context().views.current().replicas(RETIRED).len() == 2
    })
    .await;
    let leader = trio.town.app(1).replica.context().views.current().replicas(RETIRED)[0];
    trio.town.wait_for_leader(RETIRED.0, leader.0).await;
    assert!(has_finding(&trio, "notices", "unbalanced").await);
    assert!(has_tables_of_retired_group(trio.town.app(1)));
    let early = trio.send(1, "POST", "/v1/cluster/groups/g3/retirement", &Value::Null).await;
    early.assert_problem(409, "cluster-refuses");

    assert_eq!(run_command(&trio.town, &["rebalance"]).await["finished"], true);
    assert_eq!(run_command(&trio.town, &["rebalance", "--plan"]).await["steps"], json!([]));
    let view = trio.town.app(1).replica.context().views.current();
    let shards =
        |group| (0..SHARD_COUNT).filter(|shard| view.group_of_shard(*shard) == GroupId(group)).count();
    assert_eq!([1, 2, 3].map(shards), [32, 32, 0]);
    trio.wait_until("the retired group is closed and deleted", |app| {
        app.replica.context().replica(RETIRED).is_none() && !has_tables_of_retired_group(app)
    })
    .await;
    assert!(!has_finding(&trio, "notices", "unbalanced").await);
    let holds = format!("/v1/performances/{}/holds", on_sale.performance);
    let held = trio.send(2, "POST", &holds, &json!({"seats": [on_sale.seats[0]]})).await;
    assert_eq!(held.status, 201, "{held:?}");

    // All nodes are in the default region, so replicas cannot be spread.
    run_command(&trio.town, &["placement-rule", "local", "spread"]).await;
    trio.wait_until("the rule is known", |app| {
        app.replica.context().views.current().rule_of_group(GroupId(1)).is_some()
    })
    .await;
    assert!(has_finding(&trio, "findings", "rule-unmet").await);
    trio.close().await;
}
