//! Tests of power failures while a diverged replica replaces its state.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use marquee_replication::testing::{Dice, Disk, Power};
use marquee_replication::transport::Switch;
use marquee_replication::{Group, GroupNetwork, NodeId, Standing, Store, StoreOptions};

use crate::cluster::{Cluster, GROUP, guarded};
use crate::crash::Files;
use crate::journal::{Journal, Line, MISREAD, read_leftover, read_lines};

/// A learner on simulated disks that can lose power.
struct Learner {
    log: Disk,
    state: Disk,
}

impl Learner {
    fn new(files: &Files, power: &Power) -> Self {
        Self { log: Disk::new(files.log.clone(), power), state: Disk::new(files.state.clone(), power) }
    }

    fn open(&self) -> Option<Store> {
        let options = StoreOptions {
            cache_bytes: 8 << 20,
            sync_interval: Duration::from_millis(5),
            ..StoreOptions::new("disks")
        };
        Store::open_with(self.log.clone(), self.state.clone(), options).ok()
    }

    /// Runs as node 2 until `is_done` holds or the power fails. Returns `true` in the first case.
    async fn run(
        &self,
        cluster: &Cluster,
        misreads: bool,
        is_done: impl Fn(&Group<Journal>) -> bool,
    ) -> bool {
        let Some(store) = self.open() else { return false };
        let switch = Switch::new();
        let transport = cluster.links.join(NodeId(2), Arc::clone(&switch));
        let network = GroupNetwork::new(transport, &switch);
        let journal = Journal::misreading(GROUP, &Arc::new(AtomicBool::new(misreads)));
        let mut done = false;
        if let Ok(group) = Group::open(&store, &network, cluster.options(2), journal).await {
            guarded("waiting for a learner on failing disks", async {
                let waits = async {
                    while !is_done(&group) {
                        tokio::time::sleep(Duration::from_micros(200)).await;
                    }
                };
                tokio::select! {
                    () = waits => done = true,
                    _ = store.failed() => {}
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

    fn content(&self) -> Files {
        Files { log: self.log.content(), state: self.state.content() }
    }
}

/// Returns a node's current journal, and the journals of the diverged states that it set aside.
async fn states(files: &Files, cluster: &Cluster) -> (Vec<Line>, Vec<Vec<Line>>) {
    let store = Learner::new(files, &Power::default()).open().unwrap();
    let network = GroupNetwork::alone();
    let group = Group::open(&store, &network, cluster.options(2), Journal::new(GROUP)).await.unwrap();
    let state = group.snapshot().unwrap();
    let leftovers = group.leftovers().unwrap();
    let leftovers = leftovers.iter().map(|leftover| read_leftover(&state, GROUP, leftover)).collect();
    let lines = read_lines(&state, GROUP);
    drop(state);
    group.close().await;
    store.close().await.unwrap();
    (lines, leftovers)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn power_cut_during_state_replacement_leaves_the_old_or_the_new_state() {
    let mut cluster = Cluster::new();
    cluster.found(1).await;
    let learns = cluster.node(1).group.set_members([NodeId(1)].into(), [NodeId(2)].into());
    guarded("adding a learner", learns).await.unwrap();
    for number in 0..5 {
        cluster.write(&number.to_string()).await;
    }
    let right = cluster.node(1).lines();
    let upto = cluster.node(1).group.metrics().last_index;

    // Stop the learner before it detects that it has diverged.
    let parted = loop {
        let learner = Learner::new(&Files::default(), &Power::default());
        learner.run(&cluster, true, |group| *group.applied().borrow() >= upto).await;
        let files = learner.content();
        if states(&files, &cluster).await.1.is_empty() {
            break files;
        }
    };
    let wrong = states(&parted, &cluster).await.0;
    assert_eq!(wrong[0].command, MISREAD);
    let agrees = |group: &Group<Journal>| matches!(group.metrics().standing, Standing::Agrees { upto: so_far } if so_far >= upto);

    let measured = Power::default();
    let learner = Learner::new(&parted, &measured);
    assert!(learner.run(&cluster, false, agrees).await);
    assert_eq!(states(&learner.content(), &cluster).await, (right.clone(), vec![wrong.clone()]));
    let operations = measured.operations();
    assert!(operations > 20, "{operations}");

    let renewed = AtomicBool::new(false);
    for cut in (0..operations).step_by(3) {
        let mut dice = Dice::new(cut + 1);
        // Restart the leader, because the learner's files are older than what it acknowledged in the previous
        // iteration.
        cluster.stop(1).await;
        cluster.open(1).await;
        let learner = Learner::new(&parted, &Power::cut_at(cut));
        learner.run(&cluster, false, agrees).await;
        let files =
            Files { log: learner.log.survivors(&mut dice), state: learner.state.survivors(&mut dice) };
        let survived = states(&files, &cluster).await;
        if survived.0 == right {
            assert_eq!(survived.1, std::slice::from_ref(&wrong), "cut at {cut}");
            renewed.store(true, Ordering::Relaxed);
        } else {
            assert_eq!(survived, (wrong.clone(), vec![]), "cut at {cut}");
        }
        let again = Learner::new(&files, &Power::default());
        assert!(again.run(&cluster, false, agrees).await);
        assert_eq!(
            states(&again.content(), &cluster).await,
            (right.clone(), vec![wrong.clone()]),
            "cut at {cut}"
        );
    }
    assert!(renewed.into_inner(), "some cuts came after the state was replaced");
    cluster.stop_all().await;
}
