//! The periodic exchanges of an idle node besides membership, gossip and the feed.
//!
//! Clock comparisons run the production code. Raft heartbeats are modeled, because a thousand groups with their
//! storage do not fit in one process: every node leads one group, whose followers are the next two nodes.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use marquee_cluster::replica::Clock;
use marquee_cluster::timekeeper::peers::select_clock_peers;
use marquee_cluster::timekeeper::{Timekeeper, run_clock_sync, serve_time};
use marquee_replication::gossip::Gossip;
use marquee_replication::transport::{Dispatcher, TrafficKind, Transport};
use marquee_replication::{NodeId, timeouts_for_round_trip};
use tokio::time::{Instant, sleep};

use super::geography;
use super::network::WorldNetwork;

/// Sizes of a heartbeat frame for one group, and of its response.
const HEARTBEAT_BYTES: usize = 110;
const HEARTBEAT_RESPONSE_BYTES: usize = 26;
/// The interval at which a node gossips its load.
const LOAD_INTERVAL: Duration = Duration::from_secs(5);
/// The number of load updates between two updates of the node's run id.
const LOADS_PER_RUN_ID: u64 = 12;

/// Returns the node that is `steps` after `node` in a ring of `count` nodes.
const fn ring_node(node: NodeId, steps: u64, count: u64) -> NodeId {
    NodeId((node.0 - 1 + steps) % count + 1)
}

/// Changes the gossip values that change on an idle node: its load, and its run id with a MAC. Never returns.
pub(super) async fn change_gossip_values(node: NodeId, gossip: Gossip) {
    // Starting at the node's number spreads the run id updates over the minute.
    let mut round = node.0;
    loop {
        let noise = blake3::hash(format!("{node} {round}").as_bytes());
        gossip.set("load", noise.as_bytes()[0].to_string());
        if round.is_multiple_of(LOADS_PER_RUN_ID) {
            gossip.set("start", noise.to_hex()[..52].to_owned());
        }
        round += 1;
        sleep(LOAD_INTERVAL).await;
    }
}

/// Counts the heartbeats of the group that `leader` leads in a cluster of `count` nodes. Never returns.
pub(super) async fn send_heartbeats(network: WorldNetwork, leader: NodeId, count: u64) {
    let followers: Vec<NodeId> = (1..count.min(3)).map(|steps| ring_node(leader, steps, count)).collect();
    let farthest = followers.iter().map(|follower| geography::delay(leader.0, follower.0)).max();
    let interval = timeouts_for_round_trip(farthest.unwrap_or_default() * 2).heartbeat;
    loop {
        for follower in &followers {
            network.count_message(leader, *follower, TrafficKind::Consensus, HEARTBEAT_BYTES);
            network.count_message(*follower, leader, TrafficKind::Consensus, HEARTBEAT_RESPONSE_BYTES);
        }
        sleep(interval).await;
    }
}

/// Serves a node's time and compares its clock, in a cluster of `count` live nodes. Never returns.
pub(super) async fn compare_clocks(transport: Arc<dyn Transport>, switch: Arc<Dispatcher>, count: u64) {
    let node = transport.node();
    let start = Instant::now();
    let clock: Clock = Arc::new(move || start.elapsed().as_millis() as u64);
    serve_time(&switch, Arc::clone(&clock));
    // The node leads one group and follows in the groups of the two nodes before it.
    let group_members: BTreeSet<NodeId> =
        [1, 2, count - 1, count - 2].into_iter().map(|steps| ring_node(node, steps, count)).collect();
    let live = (1..=count).map(NodeId).filter(|peer| *peer != node).collect();
    let peers = select_clock_peers(node, live, &group_members, |_peer| false);
    run_clock_sync(Timekeeper::new(clock, true), transport, move || peers.clone()).await;
}
