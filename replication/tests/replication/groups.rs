//! Tests of three-node groups under node failures and partitions.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use futures_util::future::join_all;
use marquee_replication::transport::LinkConditions;
use marquee_replication::{GroupError, GroupId, NodeId, ProposeError, timeouts_for_round_trip};

use crate::cluster::{Cluster, with_timeout};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn three_nodes_have_the_same_state() {
    let cluster = Cluster::with_voters(3).await;
    let home = cluster.node(1);
    let callers = (0..32).map(|caller| async move {
        for number in 0..20 {
            home.propose(&format!("{caller}/{number}")).await.unwrap();
        }
    });
    join_all(callers).await;
    let lines = cluster.assert_converged().await;
    assert_eq!(lines.len(), 32 * 20);
    let metrics = home.group.metrics();
    assert!(metrics.entries < metrics.commands, "concurrent commands are batched");
    assert_eq!(metrics.home, Some(NodeId(1)));
    assert!(metrics.is_home);
    cluster.stop_all().await;
}

#[tokio::test(start_paused = true)]
async fn an_idle_leader_keeps_its_lease_while_responses_take_longer_than_a_heartbeat_interval() {
    let cluster = Cluster::simulated(Duration::from_millis(1)).await;
    let leader = cluster.node(cluster.wait_for_leader().await);
    let timeouts = leader.group.timeouts();
    let term = leader.group.metrics().term;
    let round_trip = timeouts.heartbeat * 5 / 4;
    let slow = LinkConditions { delay: round_trip / 2, ..LinkConditions::default() };
    cluster.links.change_conditions(|conditions| conditions.set_all(slow));
    tokio::time::sleep(timeouts.election_max * 20).await;
    leader.propose("after a pause").await.unwrap();
    assert_eq!(leader.group.metrics().term, term);
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn only_a_sole_voter_stamps_entries_before_it_has_checked_a_quorum_of_clocks() {
    // Node 9 is not a voter, so its clock does not count.
    let checked = tokio::sync::watch::Sender::new(BTreeSet::from([NodeId(9)]));
    let mut cluster = Cluster::new();
    cluster.checked_clocks = Some(checked.subscribe());
    cluster.start_first_node(1).await;
    cluster.write("alone").await;
    cluster.start_node(2).await;
    cluster.set_voters(1, 1..=2).await;
    let unchecked = cluster.node(1).propose("unchecked").await;
    assert!(matches!(unchecked, Err(ProposeError::NotHome { .. })));
    checked.send_replace(BTreeSet::from([NodeId(1), NodeId(2)]));
    cluster.write("checked").await;
    assert_eq!(cluster.assert_converged().await.len(), 2);
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn dead_leader_is_replaced_and_rejoins_as_a_follower() {
    let mut cluster = Cluster::with_voters(3).await;
    for number in 0..20 {
        cluster.write(&format!("before {number}")).await;
    }
    cluster.kill(1).await;
    let home = cluster.wait_for_leader().await;
    assert_ne!(home, 1);
    for number in 0..20 {
        cluster.write(&format!("meanwhile {number}")).await;
    }
    cluster.start_node(1).await;
    cluster.write("after").await;
    let lines = cluster.assert_converged().await;
    assert_eq!(lines.len(), 41);
    let view = cluster.node(1).wait_for_leader_view(|view| view.home.is_some()).await;
    assert!(view.term > 1);
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn group_without_a_quorum_stalls_and_then_recovers() {
    let mut cluster = Cluster::with_voters(3).await;
    cluster.write("first").await;
    cluster.kill(2).await;
    cluster.kill(3).await;
    let unanswered =
        with_timeout("a write without a quorum", cluster.node(1).propose("alone")).await.unwrap_err();
    assert!(
        matches!(unanswered, ProposeError::OutcomeUnknown | ProposeError::NotHome { .. }),
        "{unanswered}"
    );
    let barrier = with_timeout("a barrier without a quorum", cluster.node(1).group.read_barrier()).await;
    assert_eq!(barrier, Err(ProposeError::NotHome { home: None }));
    cluster.start_node(2).await;
    cluster.write("second").await;
    cluster.start_node(3).await;
    let lines = cluster.assert_converged().await;
    assert!(lines.iter().any(|line| line.command == "second"));
    cluster.stop_all().await;
}

#[tokio::test(start_paused = true)]
async fn a_leader_measures_how_long_its_disk_stalls_a_command() {
    let cluster = Cluster::simulated(Duration::from_millis(1)).await;
    cluster.set_voters(1, [1]).await;
    tokio::time::sleep(Duration::from_secs(20)).await;
    {
        let leader = cluster.node(1);
        assert_eq!(leader.group.stalled_for(), Duration::ZERO, "an idle group is not stalled");
        cluster.stall_log(1, true);
        let mut write = std::pin::pin!(leader.propose("stalled"));
        assert!(tokio::time::timeout(Duration::from_secs(20), &mut write).await.is_err());
        assert_eq!(leader.group.quorum().count(&|_node| true).spare(), Some(0));
        assert!(leader.group.stalled_for() > Duration::from_secs(19));
        cluster.stall_log(1, false);
        write.await.unwrap();
        assert_eq!(leader.group.stalled_for(), Duration::ZERO);
    }
    cluster.stop_all().await;
}

/// Partitions the leader with a command in flight, then checks its response and the failover.
async fn check_leader_partition(cut: impl Fn(&Cluster, u64, u64)) {
    let cluster = Cluster::with_voters(3).await;
    cluster.write("before").await;
    let old = cluster.wait_for_leader().await;
    let others: Vec<u64> = [1, 2, 3].into_iter().filter(|id| *id != old).collect();
    for other in &others {
        cut(&cluster, old, *other);
    }
    let in_flight = cluster.node(old).propose("in flight");
    let go_on = async {
        let new = cluster.wait_for_leader_among(&others).await;
        cluster.node(new).propose("elsewhere").await.unwrap();
        cluster.node(new).group.read_barrier().await.unwrap();
    };
    let (in_flight, ()) = tokio::join!(with_timeout("a command in flight", in_flight), go_on);
    // A command may be reported as not applied only if that is certain.
    let barrier =
        with_timeout("a barrier on a partitioned leader", cluster.node(old).group.read_barrier()).await;
    assert!(matches!(barrier, Err(ProposeError::NotHome { .. })), "{barrier:?}");

    cluster.links.heal();
    cluster.write("after").await;
    let lines = cluster.assert_converged().await;
    let is_there = |command: &str| lines.iter().filter(|line| line.command == command).count();
    match in_flight {
        Ok(_) => assert_eq!(is_there("in flight"), 1, "an acknowledged command is applied"),
        Err(ProposeError::NotHome { .. }) => {
            assert_eq!(is_there("in flight"), 0, "a rejected command is not applied")
        }
        Err(ProposeError::OutcomeUnknown) => assert!(is_there("in flight") <= 1),
        Err(other) => panic!("{other}"),
    }
    for command in ["before", "elsewhere", "after"] {
        assert_eq!(is_there(command), 1, "{command}");
    }
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn partitioned_leader_is_replaced_and_gives_no_wrong_response() {
    check_leader_partition(|cluster, home, other| {
        cluster.links.cut_link(NodeId(home), NodeId(other));
        cluster.links.cut_link(NodeId(other), NodeId(home));
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn leader_that_cannot_send_is_replaced() {
    check_leader_partition(|cluster, home, other| cluster.links.cut_link(NodeId(home), NodeId(other))).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn leader_that_cannot_receive_is_replaced() {
    check_leader_partition(|cluster, home, other| cluster.links.cut_link(NodeId(other), NodeId(home))).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn partitioned_follower_does_not_disturb_the_leader() {
    let cluster = Cluster::with_voters(3).await;
    let home = cluster.wait_for_leader().await;
    let term = cluster.node(home).group.metrics().term;
    let other = if home == 3 { 2 } else { 3 };
    for peer in (1..=3).filter(|peer| *peer != other) {
        cluster.links.cut_link(NodeId(peer), NodeId(other));
        cluster.links.cut_link(NodeId(other), NodeId(peer));
    }
    for number in 0..200 {
        cluster.node(home).propose(&number.to_string()).await.unwrap();
    }
    cluster.links.heal();
    assert_eq!(cluster.assert_converged().await.len(), 200);
    assert_eq!(cluster.node(home).group.metrics().term, term, "there was no needless election");
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn replicas_restart_one_by_one_and_all_together() {
    let mut cluster = Cluster::with_voters(3).await;
    for id in 1..=3 {
        cluster.write(&format!("with {id}")).await;
        cluster.stop(id).await;
        cluster.write(&format!("without {id}")).await;
        cluster.start_node(id).await;
    }
    let before = cluster.assert_converged().await;
    assert_eq!(before.len(), 6);
    for id in 1..=3 {
        cluster.stop(id).await;
    }
    for id in 1..=3 {
        cluster.start_node(id).await;
    }
    cluster.write("again").await;
    let after = cluster.assert_converged().await;
    assert_eq!(after[..6], before);
    assert_eq!(after.len(), 7);
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn witness_replaces_the_quorum_round_but_not_for_a_deposed_leader() {
    let cluster = Cluster::with_voters(3).await;
    cluster.write("before").await;
    cluster.assert_converged().await;
    let old = cluster.wait_for_leader().await;
    let others: Vec<u64> = [1, 2, 3].into_iter().filter(|id| *id != old).collect();
    let observe = async |id: u64| loop {
        if let Some(vote) = cluster.node(id).group.observe_vote().await {
            break vote;
        }
        tokio::task::yield_now().await;
    };
    let vote = with_timeout("a vote", observe(others[0])).await;
    for other in &others {
        cluster.links.cut_link(NodeId(old), NodeId(*other));
        cluster.links.cut_link(NodeId(*other), NodeId(old));
    }
    // No quorum round can succeed, but this read began before the partition.
    let isolated = &cluster.node(old).group;
    isolated.witnessed_read_barrier(NodeId(others[0]), vote).await.unwrap();
    let by_stranger = isolated.witnessed_read_barrier(NodeId(9), vote);

    let after_failover = async {
        let new = cluster.wait_for_leader_among(&others).await;
        cluster.node(new).propose("elsewhere").await.unwrap();
        let witness = if others[0] == new { others[1] } else { others[0] };
        let vote = observe(witness).await;
        cluster.node(new).group.witnessed_read_barrier(NodeId(witness), vote).await.unwrap();
        isolated.witnessed_read_barrier(NodeId(witness), vote).await
    };
    let barriers = with_timeout("two barriers", async { tokio::join!(by_stranger, after_failover) }).await;
    assert!(
        matches!(barriers, (Err(ProposeError::NotHome { .. }), Err(ProposeError::NotHome { .. }))),
        "{barriers:?}"
    );
    cluster.links.heal();
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn read_barrier_is_linearizable_on_the_leader_and_rejected_elsewhere() {
    let cluster = Cluster::with_voters(3).await;
    for number in 0..50 {
        let home = cluster.wait_for_leader().await;
        let written = cluster.write(&number.to_string()).await;
        cluster.node(home).group.read_barrier().await.unwrap();
        assert!(cluster.node(home).journal_lines().len() as u64 > written.line);
        if number % 10 == 9 {
            let next = home % 3 + 1;
            cluster.transfer_leadership(home, next).await;
            let new = cluster.wait_for_leader().await;
            cluster.node(new).group.read_barrier().await.unwrap();
            assert!(
                cluster.node(new).journal_lines().len() as u64 > written.line,
                "reads include writes acknowledged by earlier leaders"
            );
        }
    }
    let home = cluster.wait_for_leader().await;
    for node in cluster.running_nodes().filter(|node| node.id != NodeId(home)) {
        node.wait_for_leader_view(|view| view.home == Some(NodeId(home))).await;
        let refused = Err(ProposeError::NotHome { home: Some(NodeId(home)) });
        assert_eq!(node.group.read_barrier().await, refused);
        assert_eq!(node.propose("there").await.map(|_| ()), refused);
    }
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn retried_commands_survive_repeated_leader_failures() {
    let mut cluster = Cluster::with_voters(3).await;
    let mut asked = BTreeMap::new();
    for round in 0..4 {
        for number in 0..5 {
            let command = format!("{round}/{number}");
            cluster.write(&command).await;
            asked.insert(command, ());
        }
        let home = cluster.wait_for_leader().await;
        cluster.kill(home).await;
        let command = format!("{round}/without {home}");
        cluster.write(&command).await;
        asked.insert(command, ());
        cluster.start_node(home).await;
    }
    let lines = cluster.assert_converged().await;
    for command in asked.keys() {
        assert!(lines.iter().any(|line| line.command == *command), "{command} was acknowledged");
    }
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn unreachable_peer_is_retried_with_backoff() {
    let mut cluster = Cluster::with_voters(3).await;
    cluster.write("before").await;
    let home = cluster.wait_for_leader().await;
    let down = home % 3 + 1;
    cluster.kill(down).await;
    let network = &cluster.node(home).network;
    let begin = network.metrics();
    let beats = 40;
    let writing = async {
        while network.metrics().beats < begin.beats + 2 * beats {
            cluster.write("meanwhile").await;
        }
    };
    with_timeout("beating", writing).await;
    let tried = network.metrics().append_streams - begin.append_streams;
    // Allow one attempt per heartbeat interval and peer. A loop without backoff would make thousands.
    assert!(tried <= 4 * beats, "{tried} streams in {beats} heartbeats");
    cluster.stop_all().await;
}

#[tokio::test]
async fn heartbeats_of_many_groups_share_frames() {
    const GROUPS: u64 = 16;
    let cluster = Cluster::with_voters(2).await;
    let mut groups = Vec::new();
    for id in (2..2 + GROUPS).map(GroupId) {
        let home = cluster.node(1).create_group(id).await;
        let replica = cluster.node(2).open_group(id).await;
        home.set_members([NodeId(1), NodeId(2)].into(), [].into()).await.unwrap();
        groups.extend([home, replica]);
    }
    let begin = cluster.node(1).network.metrics();
    for _round in 0..20 {
        // A read barrier sends a heartbeat on demand.
        let barriers = groups.iter().step_by(2).map(|home| home.read_barrier());
        for barrier in with_timeout("beating", join_all(barriers)).await {
            barrier.unwrap();
        }
    }
    let end = cluster.node(1).network.metrics();
    let beats = end.beats - begin.beats;
    let frames = end.beat_frames - begin.beat_frames;
    assert!(beats >= 20 * GROUPS);
    // A busy machine splits some heartbeats that could share a frame.
    assert!(frames * 2 < beats, "{beats} heartbeats in {frames} frames");
    for group in groups {
        group.close().await;
    }
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn timeouts_can_be_changed_replica_by_replica_under_load() {
    let mut cluster = Cluster::with_voters(3).await;
    let home = cluster.node(1);
    let other = timeouts_for_round_trip(Duration::from_millis(40));
    let refused = home.group.set_timeouts(other).await.unwrap_err();
    assert!(matches!(refused, GroupError::NotFollowing { .. }), "{refused}");

    let is_done = AtomicBool::new(false);
    let writing = async {
        let mut count = 0;
        while !is_done.load(Ordering::Relaxed) {
            home.propose(&format!("meanwhile {count}")).await.unwrap();
            count += 1;
        }
        count
    };
    let changing = async {
        for round in 0..10 {
            for id in [2, 3] {
                let timeouts = timeouts_for_round_trip(Duration::from_millis(100 + round));
                let set = async {
                    // On a busy machine, a replica may briefly not know its leader. Nothing was changed, so
                    // retry.
                    while let Err(error) = cluster.node(id).group.set_timeouts(timeouts).await {
                        assert!(matches!(error, GroupError::NotFollowing { .. }), "{error}");
                        cluster.node(id).wait_for_leader_view(|view| view.home == Some(NodeId(1))).await;
                    }
                };
                with_timeout("changing the timeouts", set).await;
                cluster.node(id).wait_for_leader_view(|view| view.home == Some(NodeId(1))).await;
            }
        }
        is_done.store(true, Ordering::Relaxed);
    };
    let (count, ()) = tokio::join!(writing, changing);
    assert_eq!(cluster.assert_converged().await.len(), count);

    // The leader transfers leadership before changing its own timeouts.
    cluster.transfer_leadership(1, 2).await;
    cluster.node(1).wait_for_leader_view(|view| view.home == Some(NodeId(2))).await;
    cluster.node(1).group.set_timeouts(other).await.unwrap();
    assert_eq!(cluster.node(1).group.timeouts(), other);
    cluster.write("after").await;
    assert_eq!(cluster.assert_converged().await.len(), count + 1);

    // Node 1 can still vote and become the leader after changing its timeouts.
    cluster.kill(3).await;
    cluster.transfer_leadership(2, 1).await;
    cluster.write("home again").await;
    assert_eq!(cluster.assert_converged().await.len(), count + 2);
    cluster.stop_all().await;
}
