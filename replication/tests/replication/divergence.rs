//! Tests of divergence: replicas with identical logs but different states.

use std::time::Duration;

use marquee_replication::{DivergenceStatus, InjectedBugs, NodeId, ProposeError};
use redb::TableHandle;
use tokio::time::Instant;

use crate::cluster::{Cluster, GROUP_ID, with_timeout};
use crate::groups_snapshot::write_until_purged;
use crate::journal::{CORRUPTED_COMMAND, lines_table_name, read_diverged_lines};

fn has_no_majority(standing: DivergenceStatus) -> bool {
    matches!(standing, DivergenceStatus::NoMajority { .. })
}

#[tokio::test(start_paused = true)]
async fn agreeing_replicas_stop_comparing_when_idle() {
    let cluster = Cluster::simulated(Duration::from_millis(1)).await;
    for number in 0..50 {
        cluster.write(&number.to_string()).await;
    }
    let home = cluster.wait_for_leader().await;
    let last = cluster.node(home).group.metrics().last_index;
    for node in cluster.running_nodes() {
        node.wait_for_divergence_status(|standing| standing == DivergenceStatus::Agrees { upto: last }).await;
    }
    let asked = || cluster.running_nodes().map(|node| node.network.metrics().digests_asked).sum::<u64>();
    let before = asked();
    tokio::time::sleep(Duration::from_millis(500)).await;
    assert_eq!(asked(), before, "nothing was applied meanwhile");
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn diverged_replica_replaces_its_state_and_keeps_the_old_one() {
    let cluster = Cluster::with_voters(3).await;
    cluster.write("before").await;
    cluster.assert_converged().await;
    let home = cluster.wait_for_leader().await;
    let other = cluster.node(home % 3 + 1);
    cluster.inject_divergence(other.id.0);
    let wrong = cluster.write("sold").await.line as usize;
    for number in 0..20 {
        cluster.write(&number.to_string()).await;
    }
    let last = cluster.node(home).group.metrics().last_index;
    other.wait_for_state_replacement(last).await;
    let lines = cluster.assert_converged().await;
    assert_eq!(lines.len(), 22);

    let kept = other.group.diverged_states().unwrap();
    let [leftover] = &kept[..] else { panic!("{kept:?}") };
    assert_eq!(leftover.since, lines[wrong].index, "the first entry that differs");
    assert!(leftover.applied >= leftover.since);
    let old = read_diverged_lines(&other.group.snapshot().unwrap(), GROUP_ID, leftover);
    assert_eq!(old[..wrong], lines[..wrong]);
    assert_eq!(old[wrong].command, CORRUPTED_COMMAND);

    // The repaired replica can vote and become the leader again.
    cluster.transfer_leadership(home, other.id.0).await;
    cluster.write("after").await;
    let number = leftover.number;
    other.group.remove_diverged_state(number).await.unwrap();
    other.group.remove_diverged_state(number).await.unwrap();
    assert_eq!(other.group.diverged_states().unwrap(), []);
    let name = leftover.table_name(&lines_table_name(GROUP_ID)).unwrap();
    let state = other.group.snapshot().unwrap();
    assert!(state.list_tables().unwrap().all(|table| table.name() != name), "its tables are gone");
    drop(state);
    assert_eq!(cluster.assert_converged().await.len(), 23);
    cluster.stop_all().await;
}

#[tokio::test(start_paused = true)]
async fn diverged_leader_is_replaced() {
    let cluster = Cluster::simulated(Duration::from_millis(1)).await;
    cluster.write("before").await;
    let old = cluster.wait_for_leader().await;
    let others: Vec<u64> = (1..=3).filter(|id| *id != old).collect();
    cluster.inject_divergence(old);
    // The leader's response to this command is wrong, but the other replicas apply it correctly.
    cluster.node(old).propose("in flight").await.unwrap();
    let begin = Instant::now();
    let new = cluster.wait_for_leader_among(&others).await;
    assert!(begin.elapsed() < Duration::from_secs(5), "{:?}", begin.elapsed());
    cluster.node(new).propose("elsewhere").await.unwrap();
    let lines = cluster.node(new).journal_lines();
    assert_eq!(
        lines.iter().map(|line| &line.command[..]).collect::<Vec<_>>(),
        [&b"before"[..], b"in flight", b"elsewhere"]
    );
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn no_replica_serves_until_a_divergence_tie_is_broken() {
    let mut cluster = Cluster::with_voters(3).await;
    cluster.write("before").await;
    cluster.assert_converged().await;
    let old = cluster.wait_for_leader().await;
    let others: Vec<u64> = (1..=3).filter(|id| *id != old).collect();
    // The leader dies before the diverged replica can request its digest, which would break the tie.
    cluster.links.cut_link(NodeId(others[0]), NodeId(old));
    cluster.inject_divergence(others[0]);
    cluster.node(old).propose("sold").await.unwrap();
    cluster.kill(old).await;
    cluster.links.heal();
    for id in &others {
        cluster.node(*id).wait_for_divergence_status(has_no_majority).await;
    }
    for id in &others {
        let refused =
            with_timeout("a command while no replica may serve", cluster.node(*id).propose("again")).await;
        assert!(matches!(refused, Err(ProposeError::NotHome { .. })), "{refused:?}");
        let refused =
            with_timeout("a read while no replica may serve", cluster.node(*id).group.read_barrier()).await;
        assert!(matches!(refused, Err(ProposeError::NotHome { .. })), "{refused:?}");
        assert!(!cluster.node(*id).group.watch_leader().borrow().is_home);
    }
    // The third replica breaks the tie.
    cluster.start_node(old).await;
    cluster.write("again").await;
    let home = cluster.wait_for_leader().await;
    assert_ne!(home, others[0]);
    let last = cluster.node(home).group.metrics().last_index;
    cluster.node(others[0]).wait_for_state_replacement(last).await;
    let lines = cluster.assert_converged().await;
    assert!(lines.iter().all(|line| line.command != CORRUPTED_COMMAND));
    assert_eq!(cluster.node(others[0]).group.diverged_states().unwrap().len(), 1);
    cluster.stop_all().await;
}

#[tokio::test(start_paused = true)]
async fn new_leader_serves_one_round_trip_after_its_first_entry() {
    const DELAY: Duration = Duration::from_millis(60);
    let cluster = Cluster::simulated(DELAY).await;
    cluster.write("before").await;
    let mut took = Vec::new();
    for _ in 0..5 {
        let home = cluster.wait_for_leader().await;
        let next = home % 3 + 1;
        let last = cluster.node(home).group.metrics().last_index;
        let serves = async {
            cluster.node(next).wait_until_applied(last + 1).await;
            let begin = Instant::now();
            cluster.node(next).wait_for_leader_view(|view| view.is_home).await;
            begin.elapsed()
        };
        let ((), elapsed) = tokio::join!(cluster.transfer_leadership(home, next), serves);
        took.push(elapsed);
    }
    // Followers learn of the commit immediately, so they respond to the digest request without waiting.
    assert!((2 * DELAY..4 * DELAY).contains(took.iter().min().unwrap()), "{took:?}");
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn sole_voter_requests_no_digests_but_learners_do() {
    let mut cluster = Cluster::with_voters(1).await;
    cluster.start_node(2).await;
    let learns = cluster.node(1).group.set_members([NodeId(1)].into(), [NodeId(2)].into());
    with_timeout("adding a learner", learns).await.unwrap();
    cluster.write("one").await;
    let last = cluster.node(1).group.metrics().last_index;
    cluster
        .node(2)
        .wait_for_divergence_status(|standing| standing == DivergenceStatus::Agrees { upto: last })
        .await;
    assert_eq!(cluster.node(1).network.metrics().digests_asked, 0);
    cluster.inject_divergence(2);
    cluster.write("two").await;
    let last = cluster.node(1).group.metrics().last_index;
    cluster.node(2).wait_for_state_replacement(last).await;
    assert_eq!(cluster.assert_converged().await.len(), 2);
    assert!(cluster.node(1).group.watch_leader().borrow().is_home);
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn divergence_caused_by_a_time_jump_is_detected() {
    let mut cluster = Cluster::new();
    cluster.start_first_node(1).await;
    cluster.start_node(2).await;
    cluster.start_with_bugs(3, InjectedBugs { time_jumps_at: Some(20), ..InjectedBugs::default() }).await;
    cluster.set_voters(1, 1..=3).await;
    for number in 0..30 {
        cluster.write(&number.to_string()).await;
    }
    let last = cluster.node(1).group.metrics().last_index;
    cluster.node(3).wait_for_state_replacement(last).await;
    assert_eq!(cluster.node(3).group.diverged_states().unwrap()[0].since, 20);
    assert_eq!(cluster.assert_converged().await.len(), 30);
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn diverged_state_is_kept_when_a_snapshot_replaces_it() {
    let mut cluster = Cluster::with_log_retention(2);
    cluster.start_voters(3).await;
    cluster.write("before").await;
    cluster.assert_converged().await;
    let home = cluster.wait_for_leader().await;
    let other = home % 3 + 1;
    cluster.inject_divergence(other);
    cluster.write("sold").await;
    let sold = cluster.node(home).group.metrics().last_index;
    cluster.node(other).wait_until_applied(sold).await;
    cluster.stop(other).await;
    write_until_purged(&cluster, "meanwhile").await;
    cluster.start_node(other).await;
    let last = cluster.node(cluster.wait_for_leader().await).group.metrics().last_index;
    cluster.node(other).wait_for_state_replacement(last).await;
    let kept = cluster.node(other).group.diverged_states().unwrap();
    assert_eq!(kept[0].since, sold);
    cluster.write("after").await;
    cluster.assert_converged().await;
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn without_a_majority_no_state_is_sent_until_an_operator_chooses() {
    let mut cluster = Cluster::with_log_retention(2);
    cluster.start_voters(3).await;
    cluster.write("before").await;
    cluster.assert_converged().await;
    let wrong = cluster.wait_for_leader().await;
    let right = wrong % 3 + 1;
    let away = (wrong + 1) % 3 + 1;
    cluster.stop(away).await;
    write_until_purged(&cluster, "meanwhile").await;
    cluster.inject_divergence(wrong);
    cluster.write("sold").await;
    for id in [wrong, right] {
        cluster.node(id).wait_for_divergence_status(has_no_majority).await;
    }
    // This replica needs entries that were purged, so it cannot break the tie.
    cluster.start_node(away).await;
    tokio::time::sleep(Duration::from_secs(1)).await;
    assert_eq!(cluster.node(away).journal_lines().len(), 1, "it must not receive a possibly diverged state");
    for id in [wrong, right] {
        assert!(has_no_majority(cluster.node(id).group.metrics().standing));
    }

    for (id, had_to_be_said) in [(right, true), (wrong, true), (away, false)] {
        assert_eq!(cluster.node(id).group.resolve_divergence(NodeId(right)), had_to_be_said, "{id}");
    }
    cluster.write("after").await;
    let lines = cluster.assert_converged().await;
    assert!(lines.iter().all(|line| line.command != CORRUPTED_COMMAND));
    let leftovers = |id| cluster.node(id).group.diverged_states().unwrap().len();
    assert_eq!([wrong, right, away].map(leftovers), [1, 0, 0]);
    cluster
        .node(right)
        .wait_for_divergence_status(|standing| matches!(standing, DivergenceStatus::Agrees { .. }))
        .await;
    assert!(
        !cluster.node(right).group.resolve_divergence(NodeId(wrong)),
        "there is no conflict left to resolve"
    );
    cluster.stop_all().await;
}
