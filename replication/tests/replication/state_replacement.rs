//! Tests of power failures while a diverged replica replaces its state.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use marquee_replication::testing::{PowerSupply, SeededRng, SimulatedDisk};
use marquee_replication::transport::Dispatcher;
use marquee_replication::{DivergenceStatus, Group, GroupNetwork, NodeId, Store, StoreOptions};

use crate::cluster::{Cluster, GROUP_ID, with_timeout};
use crate::crash::FileContents;
use crate::journal::{CORRUPTED_COMMAND, JournalLine, JournalMachine, read_diverged_lines, read_lines};

/// A learner on simulated disks that can lose power.
struct CrashableLearner {
    log: SimulatedDisk,
    state: SimulatedDisk,
}

impl CrashableLearner {
    fn new(files: &FileContents, power: &PowerSupply) -> Self {
        Self {
            log: SimulatedDisk::new(files.log.clone(), power),
            state: SimulatedDisk::new(files.state.clone(), power),
        }
    }

    fn open_store(&self) -> Option<Store> {
        let options = StoreOptions {
            cache_bytes: 8 << 20,
            sync_interval: Duration::from_millis(5),
            ..StoreOptions::new("disks")
        };
        Store::open_with(self.log.clone(), self.state.clone(), options).ok()
    }

    /// Runs as node 2 until `is_done` holds or the power fails. Returns `true` in the first case.
    async fn run_until(
        &self,
        cluster: &Cluster,
        misreads: bool,
        is_done: impl Fn(&Group<JournalMachine>) -> bool,
    ) -> bool {
        let Some(store) = self.open_store() else { return false };
        let switch = Dispatcher::new();
        let transport = cluster.links.join(NodeId(2), Arc::clone(&switch));
        let network = GroupNetwork::new(transport, &switch);
        let journal = JournalMachine::with_divergence_flag(GROUP_ID, &Arc::new(AtomicBool::new(misreads)));
        let mut done = false;
        if let Ok(group) = Group::open(&store, &network, cluster.group_options(2), journal).await {
            with_timeout("waiting for a learner on failing disks", async {
                let waits = async {
                    while !is_done(&group) {
                        tokio::time::sleep(Duration::from_micros(200)).await;
                    }
                };
                tokio::select! {
                    () = waits => done = true,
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
        done
    }

    fn content(&self) -> FileContents {
        FileContents { log: self.log.content(), state: self.state.content() }
    }
}

/// Returns a node's current journal, and the journals of the diverged states that it set aside.
async fn read_journals(files: &FileContents, cluster: &Cluster) -> (Vec<JournalLine>, Vec<Vec<JournalLine>>) {
    let store = CrashableLearner::new(files, &PowerSupply::default()).open_store().unwrap();
    let network = GroupNetwork::standalone();
    let group =
        Group::open(&store, &network, cluster.group_options(2), JournalMachine::new(GROUP_ID)).await.unwrap();
    let state = group.snapshot().unwrap();
    let leftovers = group.diverged_states().unwrap();
    let leftovers =
        leftovers.iter().map(|leftover| read_diverged_lines(&state, GROUP_ID, leftover)).collect();
    let lines = read_lines(&state, GROUP_ID);
    drop(state);
    group.close().await;
    store.close().await.unwrap();
    (lines, leftovers)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn power_cut_during_state_replacement_leaves_the_old_or_the_new_state() {
    let mut cluster = Cluster::new();
    cluster.start_first_node(1).await;
    let learns = cluster.node(1).group.set_members([NodeId(1)].into(), [NodeId(2)].into());
    with_timeout("adding a learner", learns).await.unwrap();
    for number in 0..5 {
        cluster.write(&number.to_string()).await;
    }
    let right = cluster.node(1).journal_lines();
    let upto = cluster.node(1).group.metrics().last_index;

    // Stop the learner before it detects that it has diverged.
    let diverged = loop {
        let learner = CrashableLearner::new(&FileContents::default(), &PowerSupply::default());
        learner.run_until(&cluster, true, |group| *group.watch_applied_index().borrow() >= upto).await;
        let files = learner.content();
        if read_journals(&files, &cluster).await.1.is_empty() {
            break files;
        }
        // Restart the leader, because it does not replicate to a learner that lost acknowledged entries.
        cluster.stop(1).await;
        cluster.start_node(1).await;
    };
    let wrong = read_journals(&diverged, &cluster).await.0;
    assert_eq!(wrong[0].command, CORRUPTED_COMMAND);
    let agrees = |group: &Group<JournalMachine>| matches!(group.metrics().standing, DivergenceStatus::Agrees { upto: so_far } if so_far >= upto);

    let measured = PowerSupply::default();
    let learner = CrashableLearner::new(&diverged, &measured);
    assert!(learner.run_until(&cluster, false, agrees).await);
    assert_eq!(read_journals(&learner.content(), &cluster).await, (right.clone(), vec![wrong.clone()]));
    let operations = measured.operation_count();
    assert!(operations > 20, "{operations}");

    let renewed = AtomicBool::new(false);
    for cut in (0..operations).step_by(3) {
        let mut dice = SeededRng::new(cut + 1);
        // Restart the leader, because the learner's files are older than what it acknowledged in the previous
        // iteration.
        cluster.stop(1).await;
        cluster.start_node(1).await;
        let learner = CrashableLearner::new(&diverged, &PowerSupply::cut_at(cut));
        learner.run_until(&cluster, false, agrees).await;
        let files = FileContents {
            log: learner.log.content_after_crash(&mut dice),
            state: learner.state.content_after_crash(&mut dice),
        };
        let survived = read_journals(&files, &cluster).await;
        if survived.0 == right {
            assert_eq!(survived.1, std::slice::from_ref(&wrong), "cut at {cut}");
            renewed.store(true, Ordering::Relaxed);
        } else {
            assert_eq!(survived, (wrong.clone(), vec![]), "cut at {cut}");
        }
        let again = CrashableLearner::new(&files, &PowerSupply::default());
        assert!(again.run_until(&cluster, false, agrees).await);
        assert_eq!(
            read_journals(&again.content(), &cluster).await,
            (right.clone(), vec![wrong.clone()]),
            "cut at {cut}"
        );
    }
    assert!(renewed.into_inner(), "some cuts came after the state was replaced");
    cluster.stop_all().await;
}
