//! Tests of discovery, failure detection, refutation and rejoining.

use std::time::Duration;

use bytes::Bytes;
use marquee_replication::NodeId;
use marquee_replication::membership::Liveness;
use marquee_replication::transport::{
    LinkConditions, MemoryNetwork, NetworkConditions, TrafficKind, Transport as _,
};
use tokio::time::{Instant, sleep};

use super::gossip_cluster::{
    Node, NodeOptions, all_alive, member_liveness, node_address, start_cluster, start_node, wait_until,
};

fn wan_options() -> NodeOptions {
    NodeOptions { wan: true, ..NodeOptions::default() }
}

/// Returns an intercontinental link: a 300 ms round trip, up to 100 ms of jitter, and 2% packet loss.
fn intercontinental_conditions() -> NetworkConditions {
    let link = LinkConditions {
        delay: Duration::from_millis(150),
        jitter: Duration::from_millis(50),
        loss_per_mille: 20,
        doubled_per_mille: 5,
        ..LinkConditions::default()
    };
    NetworkConditions::new(11, link)
}

fn liveness_of(node: &Node, of: u64) -> Liveness {
    member_liveness(node)[&of]
}

#[tokio::test(start_paused = true)]
async fn a_dead_node_is_suspected_and_then_down_within_the_documented_time() {
    let network = MemoryNetwork::new();
    let mut nodes = start_cluster(&network, 5, &NodeOptions::default()).await;
    network.leave(NodeId(3));
    drop(nodes.remove(&3));
    let not_alive = |node: &Node| liveness_of(node, 3) != Liveness::Alive;
    let suspected = wait_until("suspected", 10, || nodes.values().any(not_alive)).await;
    assert!(suspected <= Duration::from_millis(1_000 + 60), "suspected after {suspected:?}");
    let down =
        wait_until("down", 10, || nodes.values().all(|node| liveness_of(node, 3) == Liveness::Down)).await;
    assert!(down <= Duration::from_millis(2_000 + 1_000), "down {down:?} later");
    let others_live =
        |node: &Node| member_liveness(node).iter().all(|(id, state)| *id == 3 || *state == Liveness::Alive);
    assert!(nodes.values().all(others_live));
}

#[tokio::test(start_paused = true)]
async fn no_node_is_declared_down_in_ten_minutes_on_a_lossy_wan() {
    let network = MemoryNetwork::with_conditions(intercontinental_conditions());
    let nodes = start_cluster(&network, 5, &wan_options()).await;
    let start = Instant::now();
    while start.elapsed() < Duration::from_secs(600) {
        sleep(Duration::from_millis(100)).await;
        for node in nodes.values() {
            assert!(
                member_liveness(node).values().all(|state| state.is_active()),
                "after {:?}",
                start.elapsed()
            );
            assert_eq!(node.membership.metrics().rejoined, 0, "{} after {:?}", node.id, start.elapsed());
        }
    }
}

#[tokio::test(start_paused = true)]
async fn dead_neighbor_is_suspected_quickly_in_a_wan_cluster() {
    let mut weather = intercontinental_conditions();
    let near = LinkConditions { delay: Duration::from_millis(1), ..LinkConditions::default() };
    weather.set(NodeId(1), NodeId(2), near);
    weather.set(NodeId(2), NodeId(1), near);
    let network = MemoryNetwork::with_conditions(weather);
    let mut nodes = start_cluster(&network, 5, &wan_options()).await;
    // Wait for the neighbors to select each other.
    sleep(Duration::from_secs(2)).await;
    network.leave(NodeId(2));
    drop(nodes.remove(&2));
    let suspected = wait_until("suspected", 10, || liveness_of(&nodes[&1], 2) != Liveness::Alive).await;
    assert!(suspected <= Duration::from_millis(1_000 + 60), "suspected after {suspected:?}");
}

#[tokio::test(start_paused = true)]
async fn partitioned_node_rejoins_with_a_new_incarnation() {
    let network = MemoryNetwork::new();
    let nodes = start_cluster(&network, 4, &NodeOptions::default()).await;
    let before = nodes[&1].membership.members().borrow()[&NodeId(4)].incarnation;
    for other in 1..4 {
        network.cut_link(NodeId(4), NodeId(other));
        network.cut_link(NodeId(other), NodeId(4));
    }
    wait_until("down", 30, || (1..4).all(|other| liveness_of(&nodes[&other], 4) == Liveness::Down)).await;
    wait_until("alone", 30, || (1..4).all(|other| liveness_of(&nodes[&4], other) == Liveness::Down)).await;
    network.heal();
    wait_until("back", 60, || nodes.values().all(all_alive)).await;
    let after = nodes[&1].membership.members().borrow()[&NodeId(4)].incarnation;
    assert!(after > before);
    assert!(nodes[&4].membership.metrics().rejoined > 0);
}

#[tokio::test(start_paused = true)]
async fn restarted_node_rejoins_under_its_id() {
    let network = MemoryNetwork::new();
    let mut nodes = start_cluster(&network, 3, &NodeOptions::default()).await;
    network.leave(NodeId(2));
    drop(nodes.remove(&2));
    wait_until("down", 30, || nodes.values().all(|node| liveness_of(node, 2) == Liveness::Down)).await;
    let node = start_node(&network, 2, &NodeOptions { incarnation: 2, ..NodeOptions::default() });
    node.membership.announce(&[(NodeId(1), node_address(1))]);
    nodes.insert(2, node);
    wait_until("back", 10, || nodes.values().all(|node| member_liveness(node).len() == 3 && all_alive(node)))
        .await;
}

#[tokio::test(start_paused = true)]
async fn node_retries_its_seeds_until_one_responds() {
    let network = MemoryNetwork::new();
    let first = start_node(&network, 1, &NodeOptions::default());
    first.membership.announce(&[(NodeId(2), node_address(2))]);
    sleep(Duration::from_secs(60)).await;
    assert_eq!(member_liveness(&first).len(), 1);
    let second = start_node(&network, 2, &NodeOptions::default());
    wait_until("found", 2, || member_liveness(&first).len() == 2 && member_liveness(&second).len() == 2)
        .await;
}

#[tokio::test(start_paused = true)]
async fn partitions_that_started_separately_merge() {
    let network = MemoryNetwork::new();
    for (one, other) in [(1, 3), (1, 4), (2, 3), (2, 4)] {
        network.cut_link(NodeId(one), NodeId(other));
        network.cut_link(NodeId(other), NodeId(one));
    }
    let nodes: Vec<Node> = (1..=4).map(|id| start_node(&network, id, &NodeOptions::default())).collect();
    for node in &nodes {
        node.membership.announce(&(1..=4).map(|id| (NodeId(id), node_address(id))).collect::<Vec<_>>());
    }
    sleep(Duration::from_secs(30)).await;
    assert!(nodes.iter().all(|node| member_liveness(node).len() == 2));
    network.heal();
    wait_until("together", 20, || {
        nodes.iter().all(|node| member_liveness(node).len() == 4 && all_alive(node))
    })
    .await;
}

#[tokio::test(start_paused = true)]
async fn graceful_leave_is_reported_as_left() {
    let network = MemoryNetwork::new();
    let mut nodes = start_cluster(&network, 5, &NodeOptions::default()).await;
    let leaving = nodes.remove(&5).unwrap();
    leaving.membership.leave().await;
    let left =
        wait_until("left", 5, || nodes.values().all(|node| liveness_of(node, 5) == Liveness::Left)).await;
    assert!(left <= Duration::from_secs(2), "left after {left:?}");
    // Later suspicions change nothing.
    network.leave(NodeId(5));
    sleep(Duration::from_secs(30)).await;
    assert!(nodes.values().all(|node| liveness_of(node, 5) == Liveness::Left));
}

#[tokio::test(start_paused = true)]
async fn malformed_datagrams_are_rejected_and_counted() {
    let network = MemoryNetwork::new();
    let nodes = start_cluster(&network, 3, &NodeOptions::default()).await;
    let stranger = start_node(&network, 9, &NodeOptions::default());
    let before = nodes[&1].membership.metrics().refused;
    let nonsense: [&[u8]; 5] = [b"", b"\x01", b"\x02\x00abc", b"\x01\x07", b"\x01\x00\xff\xff\xff\xff\xff"];
    for payload in nonsense {
        let payload = Bytes::from_static(payload);
        stranger.transport.send_datagram(NodeId(1), TrafficKind::Membership, payload);
    }
    wait_until("counted", 1, || nodes[&1].membership.metrics().refused == before + 5).await;
    sleep(Duration::from_secs(5)).await;
    assert!(nodes.values().all(|node| member_liveness(node).len() == 3 && all_alive(node)));
}
