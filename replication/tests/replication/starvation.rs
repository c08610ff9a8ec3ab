//! Tests of elections and failure detection on starved machines, in virtual time. `advance` stalls all nodes at once.

use std::time::Duration;

use marquee_replication::NodeId;
use marquee_replication::membership::Liveness;
use marquee_replication::transport::{LinkConditions, MemoryNetwork, NetworkConditions};
use tokio::time::{Instant, advance, sleep};

use crate::cluster::{Cluster, with_timeout};
use crate::gossip_cluster::{NodeOptions, all_alive, member_liveness, start_cluster, wait_until};

const LINK_DELAY: Duration = Duration::from_millis(5);
const STALL: Duration = Duration::from_millis(1_200);

/// Returns a cluster that has stalled five times, and the number of terms that this cost.
async fn starved_cluster(tolerates_stalls: bool) -> (Cluster, u64) {
    let cluster = Cluster::simulated(LINK_DELAY).await;
    if tolerates_stalls {
        cluster.running_nodes().for_each(|node| node.network.tolerate_stalls());
    }
    sleep(STALL).await;
    let before = cluster.node(1).group.leader_view().term;
    for _stall in 0..5 {
        advance(STALL).await;
        sleep(STALL).await;
    }
    let terms = cluster.node(1).group.leader_view().term - before;
    (cluster, terms)
}

#[tokio::test(start_paused = true)]
async fn stalls_cause_no_election() {
    for tolerates_stalls in [false, true] {
        let (cluster, terms) = starved_cluster(tolerates_stalls).await;
        assert_eq!(terms == 0, tolerates_stalls, "{terms} new terms");
        cluster.write("after the stalls").await;
        cluster.stop_all().await;
    }
}

#[tokio::test(start_paused = true)]
async fn starved_followers_wait_for_a_silent_leader_but_not_for_a_dead_one() {
    for is_known_dead in [false, true] {
        let (mut cluster, _terms) = starved_cluster(true).await;
        let term = cluster.node(1).group.leader_view().term;
        let killed_at = Instant::now();
        cluster.kill(1).await;
        sleep(LINK_DELAY * 2).await;
        for node in cluster.running_nodes() {
            if is_known_dead {
                node.group.end_leader_lease(NodeId(1), term).await;
            }
            assert_eq!(node.group.is_lease_extended(), !is_known_dead);
        }
        cluster.wait_for_leader().await;
        let took = killed_at.elapsed();
        assert!(
            took < Duration::from_secs(10) && (is_known_dead || took > Duration::from_secs(2)),
            "{took:?}"
        );
        cluster.stop_all().await;
    }
}

#[tokio::test(start_paused = true)]
async fn disks_slower_than_the_election_timeout_still_elect_a_leader() {
    let mut cluster = Cluster::simulated(LINK_DELAY).await;
    sleep(STALL).await;
    cluster.kill(1).await;
    let stall_logs = |is_stalled| (2..=3).for_each(|id| cluster.stall_log(id, is_stalled));
    let slow_disks = async {
        loop {
            stall_logs(true);
            sleep(Duration::from_millis(400)).await;
            stall_logs(false);
            sleep(Duration::from_millis(1)).await;
        }
    };
    let election = async {
        let mut has_backed_off = false;
        while !cluster.running_nodes().any(|node| node.group.leader_view().is_home) {
            sleep(Duration::from_secs(1)).await;
            for node in cluster.running_nodes() {
                has_backed_off |= node.group.back_off_elections().await.unwrap();
            }
        }
        has_backed_off
    };
    tokio::select! {
        () = slow_disks => {}
        has_backed_off = with_timeout("an election", election) => assert!(has_backed_off),
    }
    stall_logs(false);
    cluster.write("after the election").await;
    cluster.stop_all().await;
}

#[tokio::test(start_paused = true)]
async fn a_starved_leader_backs_off_when_all_responses_are_late() {
    let (cluster, _terms) = starved_cluster(true).await;
    assert!(!cluster.node(1).group.back_off_heartbeats().await.unwrap());
    // The round trip exceeds the timeouts of both heartbeats and votes.
    let link = LinkConditions { delay: Duration::from_millis(200), ..LinkConditions::default() };
    cluster.links.change_conditions(|conditions| conditions.set_all(link));
    sleep(Duration::from_secs(4)).await;
    assert!(cluster.node(1).propose("without a lease").await.is_err());
    assert!(!cluster.node(2).group.back_off_heartbeats().await.unwrap());
    assert!(cluster.node(1).group.back_off_heartbeats().await.unwrap());
    cluster.write("with longer timeouts").await;
    cluster.stop_all().await;
}

#[tokio::test(start_paused = true)]
async fn stalled_nodes_suspect_only_a_dead_peer() {
    let link = LinkConditions { delay: LINK_DELAY, ..LinkConditions::default() };
    let network = MemoryNetwork::with_conditions(NetworkConditions::new(1, link));
    let mut nodes = start_cluster(&network, 3, &NodeOptions::default()).await;
    nodes.values().for_each(|node| node.membership.tolerate_stalls());
    sleep(STALL * 2).await;
    for _stall in 0..5 {
        advance(STALL * 2).await;
        sleep(Duration::from_millis(1)).await;
        assert!(nodes.values().all(all_alive));
    }
    network.leave(NodeId(3));
    drop(nodes.remove(&3));
    wait_until("down", 10, || nodes.values().all(|node| member_liveness(node)[&3] == Liveness::Down)).await;
    assert!(nodes.values().all(|node| node.membership.metrics().rejoined == 0));
}
