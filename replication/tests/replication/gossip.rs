//! Tests that gossiped values reach other nodes.

use std::time::Duration;

use bytes::Bytes;
use marquee_replication::NodeId;
use marquee_replication::gossip::{find_leader_hint, leader_hint_key, leader_hint_value};
use marquee_replication::membership::Liveness;
use marquee_replication::transport::{MemoryNetwork, TrafficKind, Transport as _};
use tokio::time::sleep;

use super::gossip_cluster::{
    GROUP_ID, Node, NodeOptions, member_liveness, node_address, start_cluster, start_node, wait_until,
};

fn gossiped_value(node: &Node, of: u64, key: &str) -> Option<String> {
    let gossiped = node.gossip.watch_values();
    let gossiped = gossiped.borrow();
    gossiped.get(&NodeId(of)).and_then(|values| values.get(key)).cloned()
}

#[tokio::test(start_paused = true)]
async fn set_changed_and_removed_values_spread() {
    let network = MemoryNetwork::new();
    let nodes = start_cluster(&network, 5, &NodeOptions::default()).await;
    for node in nodes.values() {
        node.gossip.set("region", format!("r{}", node.id.0));
    }
    let spread = |key: &'static str, value: fn(u64) -> Option<String>| {
        let nodes = &nodes;
        move || nodes.values().all(|node| (1..=5).all(|of| gossiped_value(node, of, key) == value(of)))
    };
    wait_until("all regions are everywhere", 20, spread("region", |of| Some(format!("r{of}")))).await;
    for node in nodes.values() {
        node.gossip.set("region", format!("s{}", node.id.0));
        node.gossip.set("load", "3".to_owned());
    }
    wait_until("the change is everywhere", 20, spread("region", |of| Some(format!("s{of}")))).await;
    wait_until("the load is everywhere", 20, spread("load", |_of| Some("3".to_owned()))).await;
    nodes.values().for_each(|node| node.gossip.remove("load"));
    wait_until("the load is removed everywhere", 20, spread("load", |_of| None)).await;
    assert_eq!(gossiped_value(&nodes[&1], 5, "region"), Some("s5".to_owned()));
}

#[tokio::test(start_paused = true)]
async fn leader_hint_with_the_highest_term_wins() {
    let network = MemoryNetwork::new();
    let nodes = start_cluster(&network, 4, &NodeOptions::default()).await;
    nodes[&1].gossip.set(&leader_hint_key(GROUP_ID), leader_hint_value(3, 100));
    nodes[&2].gossip.set(&leader_hint_key(GROUP_ID), leader_hint_value(4, 90));
    let follows =
        |node: &Node| find_leader_hint(&node.gossip.watch_values().borrow(), GROUP_ID).map(|hint| hint.home);
    wait_until("all nodes use the hint", 20, || nodes.values().all(|node| follows(node) == Some(NodeId(2))))
        .await;
}

#[tokio::test(start_paused = true)]
async fn values_of_a_dead_node_are_ignored() {
    let network = MemoryNetwork::new();
    let mut nodes = start_cluster(&network, 3, &NodeOptions::default()).await;
    nodes[&3].gossip.set("region", "eu".to_owned());
    wait_until("heard", 20, || gossiped_value(&nodes[&1], 3, "region").is_some()).await;
    network.leave(NodeId(3));
    drop(nodes.remove(&3));
    wait_until("down", 20, || member_liveness(&nodes[&1])[&3] == Liveness::Down).await;
    wait_until("the dead node's values are gone", 5, || gossiped_value(&nodes[&1], 3, "region").is_none())
        .await;

    let node = start_node(&network, 3, &NodeOptions { incarnation: 2, ..NodeOptions::default() });
    node.membership.announce(&[(NodeId(1), node_address(1))]);
    node.gossip.set("region", "us".to_owned());
    wait_until("the restarted node's value has arrived", 20, || {
        gossiped_value(&nodes[&1], 3, "region") == Some("us".to_owned())
    })
    .await;
    assert_eq!(node.gossip.metrics().restarts, 0);
}

#[tokio::test(start_paused = true)]
async fn nodes_of_another_cluster_are_ignored() {
    let network = MemoryNetwork::new();
    let here = start_node(&network, 1, &NodeOptions::default());
    let there =
        start_node(&network, 2, &NodeOptions { cluster: "other".to_owned(), ..NodeOptions::default() });
    there.membership.announce(&[(NodeId(1), node_address(1))]);
    here.gossip.set("region", "eu".to_owned());
    wait_until("they are members", 5, || member_liveness(&here).len() == 2).await;
    sleep(Duration::from_secs(30)).await;
    assert_eq!(gossiped_value(&there, 1, "region"), None);
}

#[tokio::test(start_paused = true)]
async fn malformed_messages_are_rejected_and_counted() {
    let network = MemoryNetwork::new();
    let nodes = start_cluster(&network, 2, &NodeOptions::default()).await;
    for payload in [b"".as_slice(), b"\x02\x00abc", b"\x01\x00abc", b"\x01\x01abc", b"\x01\x05abc"] {
        let payload = Bytes::copy_from_slice(payload);
        let sent =
            nodes[&2].transport.send_message(NodeId(1), TrafficKind::Gossip, payload, Duration::from_secs(1));
        sent.await.unwrap();
    }
    wait_until("counted", 1, || nodes[&1].gossip.metrics().refused == 5).await;
    nodes[&2].gossip.set("region", "eu".to_owned());
    wait_until("gossip still works", 20, || gossiped_value(&nodes[&1], 2, "region").is_some()).await;
}
