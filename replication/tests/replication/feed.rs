//! Tests that published objects reach every node's copy and sinks despite message loss.

use std::collections::BTreeMap;
use std::fs::OpenOptions;
use std::io::{Read, Seek, SeekFrom, Write};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use marquee_replication::feed::{
    FeedObject, FeedOptions, FeedState, FeedStore, FeedStoreOptions, FeedVersion,
};
use marquee_replication::transport::{
    LinkConditions, MemoryNetwork, NetworkConditions, TrafficKind, Transport as _, call,
};
use marquee_replication::{GroupId, NodeId, StorageKey};
use tokio::time::sleep;

use super::gossip_cluster::{
    GROUP_ID, Node, NodeOptions, RecordingSink, all_alive, become_leader, feed_key, feed_object, feed_state,
    feed_version, member_liveness, node_address, publish_object, start_cluster, start_node,
    start_node_with_store, wait_until,
};

const OTHER_GROUP: GroupId = GroupId(2);

fn have_converged(nodes: &BTreeMap<u64, Node>) -> bool {
    let first = nodes.values().next().unwrap();
    let same =
        |node: &Node| node.sink.bodies() == first.sink.bodies() && node.feed.heads() == first.feed.heads();
    nodes.values().all(same)
}

/// Returns a network with link delays, on which a cut delays all stream traffic.
fn delayed_network() -> MemoryNetwork {
    let link = LinkConditions {
        delay: Duration::from_millis(2),
        jitter: Duration::from_millis(1),
        ..LinkConditions::default()
    };
    MemoryNetwork::with_conditions(NetworkConditions::new(5, link))
}

fn isolate_node(network: &MemoryNetwork, node: u64, others: u64) {
    for other in (1..=others).filter(|other| *other != node) {
        network.cut_link(NodeId(node), NodeId(other));
        network.cut_link(NodeId(other), NodeId(node));
    }
}

#[tokio::test(start_paused = true)]
async fn changes_reach_all_nodes_in_order() {
    let network = MemoryNetwork::new();
    let nodes = start_cluster(&network, 5, &NodeOptions::default()).await;
    become_leader(&nodes[&1]);
    for index in 2..100 {
        publish_object(&nodes[&1], index, &format!("hall {}", index % 7), Some(&index.to_string()));
        sleep(Duration::from_millis(5)).await;
    }
    publish_object(&nodes[&1], 100, "hall 3", None);
    wait_until("all nodes have the change", 10, || {
        have_converged(&nodes) && nodes[&5].feed.heads().get(&GROUP_ID) == Some(&feed_version(0, 100))
    })
    .await;
    assert_eq!(nodes[&5].sink.bodies().len(), 6);
    assert_eq!(nodes[&5].feed.object(&feed_key("hall 3")).unwrap().body, None);
    assert_eq!(nodes[&5].feed.object(&feed_key("hall 9")), None);
    assert!(nodes[&5].feed.staleness(GROUP_ID).unwrap() < Duration::from_secs(3));
}

#[tokio::test(start_paused = true)]
async fn partitioned_node_reports_staleness_and_pulls_missed_changes() {
    let network = delayed_network();
    let nodes = start_cluster(&network, 5, &NodeOptions::default()).await;
    become_leader(&nodes[&1]);
    publish_object(&nodes[&1], 2, "a", Some("old"));
    publish_object(&nodes[&1], 2, "b", Some("old"));
    wait_until("all nodes have the objects", 10, || {
        have_converged(&nodes) && nodes[&5].sink.bodies().len() == 2
    })
    .await;
    wait_until("node 5 is up to date with the leader", 10, || nodes[&5].feed.staleness(GROUP_ID).is_some())
        .await;

    isolate_node(&network, 5, 5);
    for index in 3..50 {
        publish_object(&nodes[&1], index, "a", Some(&index.to_string()));
    }
    publish_object(&nodes[&1], 50, "b", None);
    sleep(Duration::from_secs(60)).await;
    assert_eq!(nodes[&5].sink.bodies()["a"], "old");
    assert!(nodes[&5].feed.staleness(GROUP_ID).unwrap() > Duration::from_secs(50));
    network.heal();
    wait_until("node 5 has pulled the changes", 60, || have_converged(&nodes)).await;
    assert_eq!(nodes[&5].sink.bodies(), BTreeMap::from([("a".to_owned(), "49".to_owned())]));
    assert!(nodes[&5].feed.metrics().pulls > 0);
    assert_eq!(nodes[&5].feed.metrics().snapshots, 0);
    wait_until("node 5 is up to date again", 60, || {
        nodes[&5].feed.staleness(GROUP_ID).unwrap() < Duration::from_secs(3)
    })
    .await;
}

#[tokio::test(start_paused = true)]
async fn gap_from_lost_broadcasts_is_filled_by_a_pull() {
    let network = MemoryNetwork::new();
    let nodes = start_cluster(&network, 3, &NodeOptions::default()).await;
    become_leader(&nodes[&1]);
    publish_object(&nodes[&1], 2, "a", Some("first"));
    wait_until("all nodes have the object", 10, || {
        have_converged(&nodes) && nodes[&3].sink.bodies().len() == 1
    })
    .await;

    // Node 3 drops all feed messages, including broadcasts.
    nodes[&3].switch.on_message(TrafficKind::FeedBroadcast, |_from, _payload| {});
    publish_object(&nodes[&1], 3, "b", Some("lost"));
    wait_until("node 3 has the object whose broadcast was lost", 20, || {
        nodes[&3].sink.bodies().contains_key("b")
    })
    .await;
    assert!(nodes[&3].feed.metrics().pulls > 0, "only a pull can have delivered it");
    wait_until("all heads match the leader's", 10, || have_converged(&nodes)).await;
}

#[tokio::test(start_paused = true)]
async fn broadcast_beyond_the_head_is_stored_without_advancing_the_head() {
    let network = delayed_network();
    let nodes = start_cluster(&network, 2, &NodeOptions::default()).await;
    become_leader(&nodes[&1]);
    publish_object(&nodes[&1], 2, "a", Some("first"));
    wait_until("both have it", 10, || have_converged(&nodes) && nodes[&2].sink.bodies().len() == 1).await;
    // Disable pulls from node 1.
    nodes[&1].switch.on_stream(TrafficKind::FeedPull, |_from, _stream| {});
    network.cut_link(NodeId(1), NodeId(2));
    publish_object(&nodes[&1], 3, "b", Some("waits"));
    sleep(Duration::from_millis(100)).await;
    network.heal();
    nodes[&1].feed.publish(
        GROUP_ID,
        feed_version(0, 4),
        vec![feed_object(GROUP_ID, feed_version(0, 4), "c", Some("came"))],
        true,
    );
    wait_until("the later object has arrived", 10, || nodes[&2].sink.bodies().contains_key("c")).await;
    let has_both = nodes[&2].sink.bodies().contains_key("b");
    assert_eq!(nodes[&2].feed.heads()[&GROUP_ID] == feed_version(0, 4), has_both);
}

#[tokio::test(start_paused = true)]
async fn node_behind_the_watermark_pulls_a_snapshot_and_drops_deleted_objects() {
    let network = delayed_network();
    let feed =
        FeedOptions { tombstone_steps: 10, tombstone_age: Duration::from_secs(60), ..FeedOptions::default() };
    let manner = NodeOptions { feed, ..NodeOptions::default() };
    let nodes = start_cluster(&network, 4, &manner).await;
    become_leader(&nodes[&1]);
    for (index, id) in [(2, "kept"), (3, "deleted"), (4, "moved")] {
        publish_object(&nodes[&1], index, id, Some("x"));
    }
    wait_until("all nodes have the objects", 10, || {
        have_converged(&nodes) && nodes[&4].sink.bodies().len() == 3
    })
    .await;

    isolate_node(&network, 4, 4);
    publish_object(&nodes[&1], 5, "deleted", None);
    nodes[&2].feed.replace_all(OTHER_GROUP, feed_state(feed_version(0, 1), Vec::new()), true);
    let moved = feed_object(OTHER_GROUP, feed_version(1, 2), "moved", Some("elsewhere"));
    nodes[&2].feed.publish(OTHER_GROUP, feed_version(0, 2), vec![moved], true);
    publish_object(&nodes[&1], 200, "kept", Some("y"));
    // Wait longer than tombstones are retained.
    sleep(Duration::from_secs(180)).await;
    network.heal();
    wait_until("node 4 has pulled the changes", 60, || have_converged(&nodes)).await;
    let expected = [("kept", "y"), ("moved", "elsewhere")].map(|(id, body)| (id.to_owned(), body.to_owned()));
    assert_eq!(nodes[&4].sink.bodies(), BTreeMap::from(expected));
    assert_eq!(nodes[&4].feed.metrics().snapshots, 1);
    // The moved object was never deleted, although the group's snapshot lacked it.
    let taken = nodes[&4].sink.taken.lock();
    assert!(!taken.iter().any(|object| object.key == feed_key("moved") && object.body.is_none()));
}

#[tokio::test(start_paused = true)]
async fn after_a_move_between_groups_the_higher_epoch_wins() {
    let network = MemoryNetwork::new();
    let nodes = start_cluster(&network, 3, &NodeOptions::default()).await;
    become_leader(&nodes[&1]);
    nodes[&2].feed.replace_all(OTHER_GROUP, feed_state(feed_version(0, 1), Vec::new()), true);
    publish_object(&nodes[&1], 900, "venue", Some("before"));
    wait_until("all nodes have the object", 10, || {
        have_converged(&nodes) && nodes[&3].sink.bodies().len() == 1
    })
    .await;
    let moved = feed_object(OTHER_GROUP, feed_version(1, 5), "venue", Some("after"));
    nodes[&2].feed.publish(OTHER_GROUP, feed_version(0, 5), vec![moved.clone()], true);
    // The old group publishes its deletion later, at a higher index.
    publish_object(&nodes[&1], 1_000, "venue", None);
    wait_until("all nodes have the latest heads", 10, || {
        have_converged(&nodes) && nodes[&3].feed.heads().get(&GROUP_ID) == Some(&feed_version(0, 1_000))
    })
    .await;
    for node in nodes.values() {
        assert_eq!(node.feed.object(&feed_key("venue")), Some(moved.clone()));
        assert_eq!(node.sink.bodies()["venue"], "after");
    }
}

#[tokio::test(start_paused = true)]
async fn replace_all_keeps_unchanged_objects_and_deletes_missing_ones() {
    let network = MemoryNetwork::new();
    let nodes = start_cluster(&network, 3, &NodeOptions::default()).await;
    become_leader(&nodes[&1]);
    publish_object(&nodes[&1], 2, "same", Some("s"));
    publish_object(&nodes[&1], 3, "gone", Some("g"));
    publish_object(&nodes[&1], 4, "other", Some("o"));
    wait_until("all nodes have the objects", 10, || {
        have_converged(&nodes) && nodes[&3].sink.bodies().len() == 3
    })
    .await;
    let at = feed_version(0, 9);
    let state = vec![
        feed_object(GROUP_ID, at, "same", Some("s")),
        feed_object(GROUP_ID, at, "other", Some("p")),
        feed_object(GROUP_ID, at, "fresh", Some("f")),
    ];
    nodes[&1].feed.replace_all(GROUP_ID, feed_state(at, state), true);
    wait_until("all nodes have the new state", 10, || {
        have_converged(&nodes) && nodes[&3].sink.bodies().contains_key("fresh")
    })
    .await;
    let expected =
        [("fresh", "f"), ("other", "p"), ("same", "s")].map(|(id, body)| (id.to_owned(), body.to_owned()));
    assert_eq!(nodes[&3].sink.bodies(), BTreeMap::from(expected));
    assert_eq!(nodes[&3].feed.object(&feed_key("same")).unwrap().version, feed_version(0, 2));
    assert_eq!(nodes[&3].feed.object(&feed_key("gone")).unwrap().version, feed_version(0, 9));

    // Publishing the same state again causes no pulls.
    let pulls = nodes[&3].feed.metrics().pulls;
    let state = ["same", "other", "fresh"].map(|id| nodes[&1].feed.object(&feed_key(id)).unwrap());
    nodes[&1].feed.replace_all(GROUP_ID, feed_state(feed_version(0, 5_000), state.to_vec()), true);
    sleep(Duration::from_secs(10)).await;
    assert_eq!(nodes[&3].feed.metrics().pulls, pulls);
    publish_object(&nodes[&1], 5_001, "fresh", Some("g"));
    wait_until("the next change arrives without a gap", 10, || nodes[&3].sink.bodies()["fresh"] == "g").await;
    assert_eq!(nodes[&3].feed.metrics().pulls, pulls);
}

#[tokio::test(start_paused = true)]
async fn kept_keys_are_retained_and_a_missing_one_triggers_a_rebuild() {
    let network = MemoryNetwork::new();
    let nodes = start_cluster(&network, 2, &NodeOptions::default()).await;
    become_leader(&nodes[&1]);
    publish_object(&nodes[&1], 2, "map", Some("large"));
    publish_object(&nodes[&1], 3, "gone", Some("g"));
    wait_until("both have it", 10, || have_converged(&nodes) && nodes[&2].sink.bodies().len() == 2).await;
    let kept = FeedState { kept: vec![feed_key("map")], ..feed_state(feed_version(0, 9), Vec::new()) };
    nodes[&1].feed.replace_all(GROUP_ID, kept, true);
    wait_until("the new head has spread", 10, || nodes[&2].feed.heads()[&GROUP_ID] == feed_version(0, 9))
        .await;
    wait_until("only the map remains", 10, || have_converged(&nodes) && nodes[&2].sink.bodies().len() == 1)
        .await;
    assert_eq!(nodes[&2].feed.object(&feed_key("map")).unwrap().version, feed_version(0, 2));

    let rebuild = nodes[&1].feed.watch_rebuilds();
    let asked = *rebuild.borrow();
    let lost = FeedState {
        kept: vec![feed_key("map"), feed_key("lost")],
        ..feed_state(feed_version(0, 20), Vec::new())
    };
    nodes[&1].feed.replace_all(GROUP_ID, lost, true);
    wait_until("a rebuild is requested for the missing object", 10, || *rebuild.borrow() > asked).await;
    assert_eq!(
        nodes[&1].feed.heads()[&GROUP_ID],
        feed_version(0, 9),
        "an incomplete state must not advance the head"
    );
    let again = vec![feed_object(GROUP_ID, feed_version(0, 20), "lost", Some("l"))];
    let whole = FeedState { kept: vec![feed_key("map")], ..feed_state(feed_version(0, 20), again) };
    nodes[&1].feed.replace_all(GROUP_ID, whole, true);
    wait_until("both have it", 10, || have_converged(&nodes) && nodes[&2].sink.bodies().len() == 2).await;
}

#[tokio::test(start_paused = true)]
async fn head_does_not_advance_between_reopen_and_replace_all() {
    let network = MemoryNetwork::new();
    let nodes = start_cluster(&network, 2, &NodeOptions::default()).await;
    become_leader(&nodes[&1]);
    publish_object(&nodes[&1], 2, "a", Some("first"));
    wait_until("both have it", 10, || have_converged(&nodes) && nodes[&2].sink.bodies().len() == 1).await;
    // A snapshot replaced the state. It includes "b" at index 5, which the feed copy does not have yet.
    nodes[&1].feed.mark_state_replaced(GROUP_ID);
    publish_object(&nodes[&1], 7, "c", Some("later"));
    wait_until("the change is stored", 10, || nodes[&1].sink.bodies().contains_key("c")).await;
    assert_eq!(nodes[&1].feed.heads()[&GROUP_ID], feed_version(0, 2));
    // The state was read at index 6. The change at index 8 is queued with it, but is not part of it.
    publish_object(&nodes[&1], 8, "d", Some("last"));
    let objects = [("a", "first"), ("b", "jumped")]
        .map(|(id, body)| feed_object(GROUP_ID, feed_version(0, 6), id, Some(body)));
    nodes[&1].feed.replace_all(GROUP_ID, feed_state(feed_version(0, 6), objects.to_vec()), true);
    wait_until("both nodes have all objects", 10, || {
        have_converged(&nodes) && nodes[&2].sink.bodies().len() == 4
    })
    .await;
    assert_eq!(nodes[&2].feed.heads()[&GROUP_ID], feed_version(0, 8));
}

#[tokio::test(start_paused = true)]
async fn large_bodies_are_pulled_in_chunks() {
    let network = MemoryNetwork::new();
    let nodes = start_cluster(&network, 5, &NodeOptions::default()).await;
    become_leader(&nodes[&1]);
    let body = Bytes::from(vec![b'm'; 2 << 20]);
    let maps: Vec<FeedObject> = (0..5)
        .map(|number| FeedObject {
            body: Some(body.clone()),
            ..feed_object(GROUP_ID, feed_version(0, 2), &format!("map {number}"), None)
        })
        .collect();
    nodes[&1].feed.publish(GROUP_ID, feed_version(0, 2), maps, true);
    wait_until("all nodes have the maps", 30, || {
        nodes.values().all(|node| node.feed.heads().get(&GROUP_ID) == Some(&feed_version(0, 2)))
    })
    .await;
    assert_eq!(nodes[&5].feed.object(&feed_key("map 4")).unwrap().body, Some(body));
    wait_until("all sinks have the maps", 5, || have_converged(&nodes) && nodes[&5].sink.bodies().len() == 5)
        .await;
}

#[tokio::test(start_paused = true)]
async fn ephemeral_objects_reach_existing_and_new_nodes() {
    let network = MemoryNetwork::new();
    let mut nodes = start_cluster(&network, 4, &NodeOptions::default()).await;
    let free =
        |node: &Node| node.sink.fleeting.lock().get(&feed_key("free")).map(|object| object.body.clone());
    for number in 1..=50 {
        nodes[&1].feed.publish_ephemeral(
            GROUP_ID,
            feed_key("free"),
            (1, number),
            Bytes::from(number.to_string()),
        );
        sleep(Duration::from_millis(20)).await;
    }
    wait_until("all nodes have the last value", 10, || {
        nodes.values().all(|node| free(node) == Some(Bytes::from_static(b"50")))
    })
    .await;
    nodes[&1].feed.publish_ephemeral(GROUP_ID, feed_key("free"), (1, 49), Bytes::from_static(b"old"));
    let node = start_node(&network, 5, &NodeOptions::default());
    node.membership.announce(&[(NodeId(1), node_address(1))]);
    nodes.insert(5, node);
    wait_until("the new node has the value", 60, || free(&nodes[&5]) == Some(Bytes::from_static(b"50")))
        .await;
}

#[tokio::test(start_paused = true)]
async fn late_sink_gets_all_objects_and_then_changes() {
    let network = MemoryNetwork::new();
    let nodes = start_cluster(&network, 2, &NodeOptions::default()).await;
    become_leader(&nodes[&1]);
    for index in 2..300 {
        publish_object(&nodes[&1], index, &format!("id {index}"), Some("x"));
    }
    let late = Arc::<RecordingSink>::default();
    nodes[&2].feed.subscribe(late.clone());
    publish_object(&nodes[&1], 300, "id 2", Some("y"));
    wait_until("the late sink has all objects", 20, || {
        late.bodies().len() == 298 && late.bodies().get("id 2").is_some_and(|body| body == "y")
    })
    .await;
    // `RecordingSink` itself asserts that versions increase.
}

#[tokio::test(start_paused = true)]
async fn malformed_messages_are_rejected_and_counted() {
    let network = MemoryNetwork::new();
    let nodes = start_cluster(&network, 2, &NodeOptions::default()).await;
    for payload in [b"".as_slice(), b"\x02\x80", b"\x01\xc1", b"\x01abc"] {
        let payload = Bytes::copy_from_slice(payload);
        let deadline = Duration::from_secs(1);
        let sent = nodes[&2].transport.send_message(
            NodeId(1),
            TrafficKind::FeedBroadcast,
            payload.clone(),
            deadline,
        );
        sent.await.unwrap();
        let asked =
            call(nodes[&2].transport.as_ref(), NodeId(1), TrafficKind::FeedPull, payload, deadline).await;
        assert!(asked.is_err());
    }
    wait_until("counted", 1, || nodes[&1].feed.metrics().refused == 8).await;
    become_leader(&nodes[&1]);
    publish_object(&nodes[&1], 2, "a", Some("x"));
    wait_until("the feed still works", 10, || nodes[&2].sink.bodies().len() == 1).await;
}

fn feed_store_options(folder: &std::path::Path, key: Option<StorageKey>) -> FeedStoreOptions {
    FeedStoreOptions { data_dir: folder.to_owned(), cache_bytes: 4 << 20, key }
}

fn storage_key() -> StorageKey {
    let mut bytes = [7; StorageKey::LENGTH];
    bytes[0] = 8;
    StorageKey::new(bytes).unwrap()
}

/// Uses real files and threads, and therefore real time.
#[tokio::test(flavor = "multi_thread")]
async fn copy_survives_a_restart_and_is_rebuilt_when_corrupt() {
    let folder = tempfile::tempdir().unwrap();
    let open = || FeedStore::open(&feed_store_options(folder.path(), Some(storage_key()))).unwrap();
    let network = MemoryNetwork::new();
    let home = start_node(&network, 1, &NodeOptions::default());
    become_leader(&home);
    publish_object(&home, 2, "a", Some("stays"));
    let follow = |incarnation, store| {
        let manner = NodeOptions { incarnation, ..NodeOptions::default() };
        let node = start_node_with_store(&network, 2, &manner, store);
        node.membership.announce(&[(NodeId(1), node_address(1))]);
        node
    };
    let node = follow(1, open());
    wait_until("node 2 has the object", 20, || node.sink.bodies().len() == 1).await;
    wait_until("complete", 20, || node.feed.heads().get(&GROUP_ID) == Some(&feed_version(0, 2))).await;
    node.feed.close().await;
    drop(node);

    // Disconnect the node, so that the object can only come from its file.
    network.cut_link(NodeId(1), NodeId(2));
    network.cut_link(NodeId(2), NodeId(1));
    let node = follow(2, open());
    wait_until("the sink has the stored object", 20, || node.sink.bodies().len() == 1).await;
    assert_eq!(node.feed.heads(), BTreeMap::from([(GROUP_ID, FeedVersion { epoch: 0, index: 2 })]));
    assert_eq!(node.feed.staleness(GROUP_ID), None);
    node.feed.close().await;
    drop(node);

    let file = folder.path().join("feed.redb");
    let mut content = Vec::new();
    let mut handle = OpenOptions::new().read(true).write(true).open(&file).unwrap();
    handle.read_to_end(&mut content).unwrap();
    assert!(!content.windows(5).any(|window| window == b"stays"), "the file should be encrypted");
    for at in (4_096..content.len()).step_by(512) {
        handle.seek(SeekFrom::Start(at as u64)).unwrap();
        handle.write_all(&[content[at] ^ 0x55]).unwrap();
    }
    drop(handle);
    network.heal();
    let node = follow(3, open());
    wait_until("node 2 has pulled the object again", 30, || node.sink.bodies().len() == 1).await;
    node.feed.close().await;
    drop(node);

    // A wrong or missing key is treated like corruption.
    let node = follow(4, FeedStore::open(&feed_store_options(folder.path(), None)).unwrap());
    wait_until("node 2 has pulled the object again", 30, || node.sink.bodies().len() == 1).await;
    assert!(all_alive(&node) && member_liveness(&node).len() == 2);
    node.feed.close().await;
}
