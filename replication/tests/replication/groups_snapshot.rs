//! Tests of snapshot transfer to replicas that need purged log entries.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use marquee_replication::testing::{PowerSupply, SeededRng, SimulatedDisk};
use marquee_replication::transport::{Dispatcher, TrafficKind, call};
use marquee_replication::{Group, GroupNetwork, NodeId, Store, StoreOptions};
use serde::Serialize;

use crate::cluster::{Cluster, GROUP_ID, TEST_TIMEOUT, with_timeout};
use crate::journal::{JournalLine, JournalMachine, read_lines};

/// Writes commands until the leader has purged every entry that its log had before the call.
pub(crate) async fn write_until_purged(cluster: &Cluster, name: &str) {
    let home = cluster.wait_for_leader().await;
    let begin = cluster.node(home).group.metrics().last_index;
    let mut number = 0;
    with_timeout("purging", async {
        while cluster.node(home).group.metrics().first_index <= begin {
            cluster.write(&format!("{name} {number}")).await;
            number += 1;
        }
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn learner_joins_through_a_snapshot_under_load() {
    let mut cluster = Cluster::with_log_retention(2);
    cluster.start_first_node(1).await;
    // Write enough for several chunks, in several tables.
    for number in 0..12_u8 {
        let long = vec![b'a' + number; 100 << 10];
        cluster.node(1).group.propose(Bytes::from(long)).await.unwrap();
    }
    write_until_purged(&cluster, "before").await;
    cluster.start_node(2).await;
    let joins = cluster.node(1).group.set_members([NodeId(1), NodeId(2)].into(), BTreeSet::new());
    let works = async {
        for number in 0..100 {
            cluster.node(1).propose(&format!("meanwhile {number}")).await.unwrap();
        }
    };
    let (joined, ()) = tokio::join!(with_timeout("joining by a snapshot", joins), works);
    joined.unwrap();
    cluster.write("after").await;
    let lines = cluster.assert_converged().await;
    assert!(lines.len() > 113);
    assert!(cluster.node(2).group.metrics().first_index > 0, "the snapshot's entries are not in the log");
    // The state machine continues from the snapshot, including as the leader and after a restart.
    cluster.transfer_leadership(1, 2).await;
    let written = cluster.write("at the new home").await;
    assert_eq!(written.line, lines.len() as u64);
    cluster.stop(2).await;
    cluster.start_node(2).await;
    cluster.write("after a restart").await;
    assert_eq!(cluster.assert_converged().await.len(), lines.len() + 2);
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn lagging_replica_gets_a_snapshot_over_its_old_state() {
    let mut cluster = Cluster::with_log_retention(2);
    cluster.start_voters(3).await;
    cluster.write("before").await;
    cluster.assert_converged().await;
    cluster.stop(3).await;
    write_until_purged(&cluster, "meanwhile").await;
    cluster.start_node(3).await;
    let lines = cluster.assert_converged().await;
    cluster.stop(3).await;
    cluster.start_node(3).await;
    cluster.write("after").await;
    assert_eq!(cluster.assert_converged().await.len(), lines.len() + 1);
    cluster.stop_all().await;
}

/// Encodes the first frame of a snapshot from node 1, with the fields that released versions send.
fn snapshot_header(term: u64, index: u64) -> Bytes {
    #[derive(Serialize)]
    struct Vote {
        term: u64,
        node: u64,
        committed: bool,
    }
    #[derive(Serialize)]
    struct LogId {
        term: u64,
        index: u64,
    }
    #[derive(Serialize)]
    struct Header {
        group: u64,
        vote: Vote,
        at: LogId,
        now_ms: u64,
        membership: Bytes,
        tables: Vec<()>,
    }
    let vote = Vote { term, node: 1, committed: true };
    let at = LogId { term, index };
    let header =
        Header { group: GROUP_ID.0, vote, at, now_ms: 0, membership: Bytes::new(), tables: Vec::new() };
    [vec![1], rmp_serde::to_vec_named(&header).unwrap()].concat().into()
}

#[tokio::test(start_paused = true)]
async fn a_skipped_snapshot_is_acknowledged_only_once_its_entries_are_durable() {
    let cluster = Cluster::simulated(Duration::from_millis(1)).await;
    cluster.assert_converged().await;
    cluster.stall_log(3, true);
    cluster.write("committed by the other two").await;
    let leader = cluster.node(1).group.metrics();
    cluster.write("carries the commit index").await;
    {
        let header = snapshot_header(leader.term, leader.last_index);
        let transport = &*cluster.node(1).transport;
        let mut response =
            std::pin::pin!(call(transport, NodeId(3), TrafficKind::Snapshot, header, TEST_TIMEOUT));
        let early = tokio::time::timeout(Duration::from_secs(10), &mut response).await;
        assert!(early.is_err(), "responded before the log was synced: {early:?}");
        cluster.stall_log(3, false);
        assert!(response.await.unwrap().starts_with(b"\x81\xa4Done"));
    }
    cluster.stop_all().await;
}

/// A node on simulated disks that can lose power.
struct CrashableNode {
    log: SimulatedDisk,
    state: SimulatedDisk,
}

impl CrashableNode {
    fn new(log: Vec<u8>, state: Vec<u8>, power: &PowerSupply) -> Self {
        Self { log: SimulatedDisk::new(log, power), state: SimulatedDisk::new(state, power) }
    }

    fn open_store(&self) -> Option<Store> {
        let options = StoreOptions {
            cache_bytes: 8 << 20,
            sync_interval: Duration::from_millis(5),
            ..StoreOptions::new("disks")
        };
        Store::open_with(self.log.clone(), self.state.clone(), options).ok()
    }

    /// Runs as node 2 until it has applied `upto`, and returns its journal. The power must stay on.
    async fn catch_up(&self, cluster: &Cluster, upto: u64) -> Option<Vec<JournalLine>> {
        self.run(cluster, upto, |group| read_lines(&group.snapshot().unwrap(), GROUP_ID)).await
    }

    /// Runs as node 2 until the power fails, or until it has applied `upto` and called `read`.
    async fn run<T>(&self, cluster: &Cluster, upto: u64, read: fn(&Group<JournalMachine>) -> T) -> Option<T> {
        let store = self.open_store()?;
        let switch = Dispatcher::new();
        let transport = cluster.links.join(NodeId(2), Arc::clone(&switch));
        let network = GroupNetwork::new(transport, &switch);
        let opened =
            Group::open(&store, &network, cluster.group_options(2), JournalMachine::new(GROUP_ID)).await;
        let mut result = None;
        if let Ok(group) = opened {
            let mut applied = group.watch_applied_index();
            let wait = applied.wait_for(|applied| *applied >= upto);
            with_timeout("waiting for a replica on failing disks", async {
                tokio::select! {
                    _ = wait => result = Some(read(&group)),
                    _ = store.wait_for_failure() => {}
                }
            })
            .await;
            cluster.links.leave(NodeId(2));
            group.close().await;
        }
        cluster.links.leave(NodeId(2));
        // The power may also fail while closing.
        let _ = store.close().await;
        result
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_power_cut_while_a_snapshot_arrives_leaves_the_old_state_or_the_new_one() {
    let mut cluster = Cluster::with_log_retention(2);
    cluster.start_first_node(1).await;
    cluster.write("first").await;
    // Create a replica that has only the first entries.
    let power = PowerSupply::default();
    let young = CrashableNode::new(Vec::new(), Vec::new(), &power);
    let learners = BTreeSet::from([NodeId(2)]);
    let set = cluster.node(1).group.set_members([NodeId(1)].into(), learners.clone());
    with_timeout("adding a learner", set).await.unwrap();
    let upto = cluster.node(1).group.metrics().last_index;
    let old = young.catch_up(&cluster, upto).await.unwrap();
    assert_eq!(old.len(), 1);
    let log = young.log.content();
    let state = young.state.content();

    write_until_purged(&cluster, "meanwhile").await;
    let new = cluster.node(1).journal_lines();
    let upto = cluster.node(1).group.metrics().last_index;
    cluster.stop(1).await;
    cluster.start_node(1).await;
    let measured = PowerSupply::default();
    let whole = CrashableNode::new(log.clone(), state.clone(), &measured).catch_up(&cluster, upto).await;
    assert_eq!(whole.unwrap(), new);
    let operations = measured.operation_count();
    assert!(operations > 20, "{operations}");

    let mut was_new = 0;
    for cut in (0..operations).step_by(2) {
        let mut dice = SeededRng::new(cut + 1);
        // Restart the leader, because the replica's files are older than what it acknowledged in the previous
        // iteration.
        cluster.stop(1).await;
        cluster.start_node(1).await;
        let fragile = CrashableNode::new(log.clone(), state.clone(), &PowerSupply::cut_at(cut));
        fragile.run(&cluster, upto, |_group| ()).await;
        let log = fragile.log.content_after_crash(&mut dice);
        let state = fragile.state.content_after_crash(&mut dice);

        // The surviving files must open on their own, with either the old or the new state.
        let survived = CrashableNode::new(log.clone(), state.clone(), &PowerSupply::default());
        let store = survived.open_store().unwrap();
        let network = GroupNetwork::standalone();
        let group = Group::open(&store, &network, cluster.group_options(2), JournalMachine::new(GROUP_ID))
            .await
            .unwrap();
        let lines = read_lines(&group.snapshot().unwrap(), GROUP_ID);
        assert!(lines == old || new.starts_with(&lines), "cut at {cut}: {} lines", lines.len());
        was_new += u64::from(lines == new);
        group.close().await;
        store.close().await.unwrap();

        let again = CrashableNode::new(log, state, &PowerSupply::default()).catch_up(&cluster, upto).await;
        assert_eq!(again.unwrap(), new, "cut at {cut}");
    }
    assert!(was_new > 0, "some cuts came after the installation");
    cluster.stop_all().await;
}
