//! Opening and restarting a group.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use arc_swap::ArcSwap;
use futures_util::future::BoxFuture;
use marquee_compile_once::compile_once;
use openraft::errors::{ClientWriteError, RaftError};
use openraft::{BasicNode, Raft};
use parking_lot::Mutex;
use tokio::sync::{Notify, Semaphore, mpsc, oneshot, watch};

use super::any_machine::AnyMachine;
use super::consensus::{Consensus, decode_membership};
use super::digests::DigestReader;
use super::leader::LeaderView;
use super::log::GroupLog;
use super::members::Members;
use super::network::{ActiveReplica, GroupNetwork, PeerClientFactory};
use super::proposer::{Proposer, ResponseDispatcher};
use super::restarts::Restarts;
use super::snapshot::{SnapshotInstaller, SnapshotReceiver};
use super::state::{GroupState, GroupStatus, WriteGate, open_machine};
use super::{
    GroupError, GroupInner, GroupOptions, GroupResources, RaftEngine, Timeouts, divergence_check, leader,
    read_barrier, state_recovery,
};
use crate::identity::{GroupId, NodeId};
use crate::store::Store;
use crate::store::log::{LogChange, LogJob, LogMetadata};
use crate::store::progress::ApplyProgress;
use crate::store::record::LogPoint;

/// The delay between attempts to write the first entry while a group opens.
const FIRST_WRITE_RETRY_DELAY: Duration = Duration::from_millis(1);
/// How long a purge waits for Raft to register a sync. After that, the next sync completes the purge.
const PURGE_WAIT: Duration = Duration::from_secs(1);

/// The action to take if the group has no members yet.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum OpenMode {
    /// Wait for a leader to add this node.
    Empty,
    /// Make this node the only voter.
    Found,
}

/// Opens a group. This is a plain function, so that this crate compiles Raft and no caller does.
#[inline(never)]
pub(super) fn open_group<'a>(
    store: &'a Store,
    network: &'a Arc<GroupNetwork>,
    options: GroupOptions,
    machine: Box<dyn AnyMachine>,
    when: OpenMode,
) -> BoxFuture<'a, Result<Arc<GroupInner>, GroupError>> {
    Box::pin(open(store, network, options, machine, when))
}

async fn open(
    store: &Store,
    network: &Arc<GroupNetwork>,
    options: GroupOptions,
    machine: Box<dyn AnyMachine>,
    when: OpenMode,
) -> Result<Arc<GroupInner>, GroupError> {
    let group = options.id;
    let store_error = |source| GroupError::Store { group, source };
    options.raft_config()?;
    let (running, mut progress, tables) = open_machine(store, group, machine).await.map_err(store_error)?;
    let mut found = load_log_metadata(store, &options, &progress).await?;
    let marks = Arc::new(GroupStatus::default());
    let receiver = Arc::new(SnapshotReceiver {
        store: store.clone(),
        group,
        tables,
        running,
        busy: Arc::default(),
        expected: Mutex::default(),
    });
    if state_recovery::is_needed(&progress, &found)
        && network.has_peers()
        && state_recovery::recover_state(&receiver, network, &marks, &options, &found).await?
    {
        progress = receiver.running.lock().progress.clone();
        found = load_log_metadata(store, &options, &progress).await?;
    }
    check_files(&options, &progress, &found, when)?;

    marks.record_progress(&progress);
    marks.applied.send_replace(progress.applied.map_or(0, |at| at.index));
    let members = decode_membership(&progress);
    let members =
        members.map_err(|damage| stopped_error(group, format!("its membership is damaged: {damage}")))?;
    marks.record_members(Members::new(&members), options.node);
    let durable = store.watch_durable_progress(group.0, progress);
    let digests = DigestReader { store: store.clone(), group, at: receiver.running.lock().machine.digests() };
    let (home_sender, home) = watch::channel(LeaderView::default());
    let lasting = GroupResources {
        store: store.clone(),
        network: Arc::clone(network),
        receiver,
        digests,
        marks,
        counts: Arc::default(),
        durable,
        home,
        home_sender: Mutex::new(Some(home_sender)),
        elsewhere: Arc::default(),
        log_entries_max: Arc::new(AtomicU64::new(u64::MAX)),
    };
    match start_engine(&lasting, options, &found, Some(when)).await {
        Ok(engine) => {
            let inner = Arc::new(GroupInner {
                lasting,
                engine: ArcSwap::from_pointee(engine),
                changing: tokio::sync::Mutex::default(),
                restarts: Restarts::default(),
                comparing: Mutex::default(),
            });
            *inner.comparing.lock() =
                Some(tokio::spawn(divergence_check::run_comparisons(Arc::downgrade(&inner))));
            Ok(inner)
        }
        Err(error) => {
            store.unwatch_durable_progress(group.0);
            Err(error)
        }
    }
}

/// Starts Raft and its supporting tasks over the group's long-lived parts.
async fn start_engine(
    lasting: &GroupResources,
    options: GroupOptions,
    found: &LogMetadata,
    when: Option<OpenMode>,
) -> Result<RaftEngine, GroupError> {
    let group = options.id;
    let GroupResources { store, network, receiver, marks, .. } = lasting;
    let config = options.raft_config()?;
    let mut log = GroupLog::new(store.clone(), group, found)
        .map_err(|damage| stopped_error(group, damage.to_string()))?;
    let gate = Arc::<WriteGate>::default();
    if marks.accord.is_frozen() {
        gate.freeze();
    } else if marks.is_standby(options.node) {
        // The only voter may never return to repeat its commit index. Entries after the stored index stay
        // unapplied, because a leader sends entries before it has synced them.
        let committed = found.last.map(|last| last.index.min(found.committed));
        log.replay_through = committed.filter(|index| *index > *marks.applied.borrow());
    }
    let state = GroupState {
        store: store.clone(),
        group,
        node: options.node,
        log: log.clone(),
        running: Arc::clone(&receiver.running),
        tables: Arc::clone(&receiver.tables),
        durable: lasting.durable.clone(),
        marks: Arc::clone(marks),
        gate: Arc::clone(&gate),
    };
    let peers = PeerClientFactory::new(network, marks, &options);
    let raft = Raft::new(options.node, Arc::new(config), peers, log.clone(), state)
        .await
        .map_err(|error| stopped_error(group, error.to_string()))?;
    let has_caught_up = found.last >= found.deleted;
    if let Some(when) = when
        && has_caught_up
        && let Err(reason) = elect_sole_voter(&raft, options.node, when).await
    {
        // Ignore shutdown errors and report the original failure.
        let _ = raft.shutdown().await;
        return Err(store.failure().map_or_else(
            || stopped_error(group, reason),
            |source| GroupError::Store { group, source: source.into() },
        ));
    }
    raft.runtime_config().elect(has_caught_up && !marks.accord.is_diverged());
    let replica = ActiveReplica {
        raft: raft.clone(),
        log: log.clone(),
        receiver: Arc::clone(receiver),
        marks: Arc::clone(marks),
        digests: lasting.digests.clone(),
        node: options.node,
        renewing: Arc::new(Semaphore::new(1)),
        lease: options.timeouts.election_max,
        stalls: Arc::clone(&network.stalls),
        deleted_log_end: found.deleted,
        sabotage: store.injected_bugs(),
    };
    network.register_group(group, Arc::new(replica), options.timeouts.heartbeat);
    Ok(spawn_tasks(lasting, options, raft, log, gate, found.deleted))
}

/// Starts the tasks that support Raft.
fn spawn_tasks(
    lasting: &GroupResources,
    options: GroupOptions,
    raft: Raft<Consensus, GroupState>,
    log: GroupLog,
    gate: Arc<WriteGate>,
    deleted_log_end: Option<LogPoint>,
) -> RaftEngine {
    let GroupResources { network, marks, counts, durable, elsewhere, .. } = lasting;
    let (queue, waiting) = mpsc::channel(options.commands_waiting_max.max(1));
    let (in_flight, answering) = mpsc::unbounded_channel();
    let (readers, reading) = mpsc::channel(read_barrier::READERS_MAX);
    let (finished_sender, finished) = watch::channel(false);
    let closing = Arc::new(Notify::new());
    let readers_closing = Arc::new(Notify::new());
    let proposer = Proposer {
        raft: raft.clone(),
        options: options.clone(),
        marks: Arc::clone(marks),
        counts: Arc::clone(counts),
        queue: waiting,
        closing: Arc::clone(&closing),
        in_flight,
    };
    let answerer = ResponseDispatcher {
        raft: raft.clone(),
        gate: Arc::clone(&gate),
        marks: Arc::clone(marks),
        counts: Arc::clone(counts),
        network: Arc::clone(network),
        options: options.clone(),
        in_flight: answering,
        readers_closing: Arc::clone(&readers_closing),
        finished: finished_sender,
    };
    tokio::spawn(proposer.run());
    tokio::spawn(answerer.run());
    tokio::spawn(read_barrier::serve_read_barriers(raft.clone(), options.node, reading, readers_closing));
    // A group that is closing no longer publishes leadership changes.
    let home_sender = lasting.home_sender.lock().clone();
    if let Some(sender) = home_sender {
        let elsewhere = Arc::clone(elsewhere);
        let marks = Arc::clone(marks);
        tokio::spawn(leader::track_leader(raft.clone(), options.node, sender, elsewhere, marks));
    }
    tokio::spawn(purge_log_on_sync(raft.clone(), durable.clone(), Arc::clone(&lasting.log_entries_max)));
    RaftEngine { options, raft, queue, readers, closing, finished, log, gate, deleted_log_end }
}

/// A replacement state that has been received and staged next to the current one.
pub(super) struct StagedState {
    pub(super) progress: ApplyProgress,
    /// The first index at which the two states differ.
    pub(super) since: u64,
    /// The last index applied to the current state.
    pub(super) own: u64,
}

/// Restarts Raft with the given timeouts over the same state machine, installing the `renewed` state first if
/// there is one.
#[compile_once]
pub(super) async fn restart_engine(
    inner: &GroupInner,
    timeouts: Timeouts,
    renewed: Option<StagedState>,
) -> Result<(), GroupError> {
    let engine = inner.engine.load_full();
    let options = GroupOptions { timeouts, ..engine.options.clone() };
    let group = options.id;
    options.raft_config()?;
    let _restart = inner.restarts.begin();
    stop_engine(&engine).await?;
    let lasting = &inner.lasting;
    if let Some(StagedState { progress, since, own }) = renewed {
        let GroupResources { store, marks, receiver, .. } = lasting;
        // Install the replacement only if the applied index is unchanged. If it changed, Raft has already
        // installed the leader's snapshot and archived the diverged state.
        if *marks.applied.borrow() == own {
            let running = &receiver.running;
            let tables = &receiver.tables;
            let place = SnapshotInstaller { store, group, node: options.node, running, tables, marks };
            let installed = place.install(progress, Some(since)).await;
            installed.map_err(|error| stopped_error(group, error.to_string()))?;
        }
        marks.accord.mark_replaced();
    }
    resume_engine(inner, options, None).await
}

pub(super) async fn stop_engine(engine: &RaftEngine) -> Result<(), GroupError> {
    engine.close().await;
    // Wait for pending appends to be flushed, because Raft treats whatever it finds in the log as durable.
    let group = engine.options.id;
    let last = engine.log.last_index();
    if last > 0 {
        engine.log.wait_until_flushed(last).await.map_err(|source| GroupError::Store { group, source })?;
    }
    Ok(())
}

/// Starts Raft again after [`stop_engine`]. With `when`, a sole voter is the leader when this returns.
pub(super) async fn resume_engine(
    inner: &GroupInner,
    options: GroupOptions,
    when: Option<OpenMode>,
) -> Result<(), GroupError> {
    let lasting = &inner.lasting;
    let progress = lasting.receiver.running.lock().progress.clone();
    let found = load_log_metadata(&lasting.store, &options, &progress).await?;
    let engine = start_engine(lasting, options, &found, when).await?;
    inner.engine.store(Arc::new(engine));
    Ok(())
}

fn stopped_error(group: GroupId, reason: String) -> GroupError {
    GroupError::Stopped { group, reason }
}

/// Makes this node the leader if it is the sole voter or is creating the group. Then waits until an entry of
/// the new term has been applied, and with it all earlier entries. Does nothing if there are other voters.
async fn elect_sole_voter(
    raft: &Raft<Consensus, GroupState>,
    node: NodeId,
    when: OpenMode,
) -> Result<(), String> {
    let is_founded = raft.is_initialized().await.map_err(|error| error.to_string())?;
    if is_founded {
        let members = raft.with_raft_state(|state| Members::new(state.membership_state.effective()));
        let members = members.await.map_err(|error| error.to_string())?;
        if !members.voters.iter().eq([&node]) {
            return Ok(());
        }
        // No other node can be the leader, so skip the election timeout.
        raft.trigger().elect(false).await.map_err(|error| error.to_string())?;
    } else if when == OpenMode::Found {
        let founder = BTreeMap::from([(node, BasicNode::new(""))]);
        raft.initialize(founder).await.map_err(|error| error.to_string())?;
    } else {
        return Ok(());
    }
    loop {
        match raft.write_blank().await {
            Ok(_) => return Ok(()),
            Err(RaftError::APIError(ClientWriteError::ForwardToLeader(_))) => {
                tokio::time::sleep(FIRST_WRITE_RETRY_DELAY).await;
            }
            Err(error) => return Err(error.to_string()),
        }
    }
}

/// Notifies Raft whenever more of the state is durable, so that it purges the log up to there.
async fn purge_log_on_sync(
    raft: Raft<Consensus, GroupState>,
    mut durable: watch::Receiver<ApplyProgress>,
    entries_max: Arc<AtomicU64>,
) {
    while durable.changed().await.is_ok() {
        let synced = durable.borrow().applied.map_or(0, |at| at.index);
        if raft.trigger().snapshot().await.is_err() {
            return;
        }
        if let Some(last) = synced.checked_sub(entries_max.load(Ordering::Relaxed)) {
            // Raft purges only entries that its snapshot covers. If it has stopped, the next trigger fails.
            let wait = raft.wait(Some(PURGE_WAIT));
            _ = wait.metrics(|now| now.snapshot.as_ref().is_some_and(|at| at.index >= last), "sync").await;
            _ = raft.trigger().purge_log(last).await;
        }
    }
}

/// Reads the stored vote and the first and last positions of the log. If a crash occurred between installing
/// a snapshot and purging the log, completes the purge first: the old entries are obsolete, and there may be
/// a gap after them.
async fn load_log_metadata(
    store: &Store,
    options: &GroupOptions,
    progress: &ApplyProgress,
) -> Result<LogMetadata, GroupError> {
    let group = options.id;
    let store_error = |source| GroupError::Store { group, source };
    let found = store.log_metadata(group.0).map_err(store_error)?;
    let Some(upto) = progress.arrived.filter(|arrived| found.purged < Some(*arrived)) else {
        return Ok(found);
    };
    // A different entry at the snapshot's index was never committed, and neither were the entries after it.
    let index = upto.index;
    let there = store.read_log(group.0, index, index + 1, usize::MAX);
    if there.is_ok_and(|there| there.iter().any(|record| record.at != upto)) {
        write_log_change(store, group, LogChange::Truncate { from: index }).await?;
    }
    write_log_change(store, group, LogChange::Purge { upto }).await?;
    store.log_metadata(group.0).map_err(store_error)
}

pub(super) async fn write_log_change(
    store: &Store,
    group: GroupId,
    change: LogChange,
) -> Result<(), GroupError> {
    let store_error = |source| GroupError::Store { group, source };
    let (done, changed) = oneshot::channel();
    let done = Box::new(move |result| {
        // The caller may have stopped waiting.
        let _ = done.send(result);
    });
    store.submit_log_job(LogJob { group: group.0, change, done }).map_err(store_error)?;
    let changed = changed.await.map_err(|_dropped| store_error(store.stopped_error()))?;
    changed.map_err(|error| GroupError::Stopped { group, reason: error.to_string() })
}

/// Checks that the log and the state are from the same point in time. With [`OpenMode::Found`], also checks that
/// an existing group includes this node. With [`OpenMode::Empty`] that check is skipped, because the node may
/// have been removed and may be added again.
fn check_files(
    options: &GroupOptions,
    progress: &ApplyProgress,
    found: &LogMetadata,
    when: OpenMode,
) -> Result<(), GroupError> {
    let group = options.id;
    let applied = progress.applied.map_or(0, |at| at.index);
    let disagree = |log: String| Err(GroupError::FilesDisagree { group, applied, log });
    if progress.applied > found.last {
        return disagree(
            found.last.map_or("is empty".to_owned(), |last| format!("ends at entry {}", last.index)),
        );
    }
    if let Some(purged) = found.purged.filter(|purged| Some(*purged) > progress.applied) {
        return disagree(format!("begins after entry {}", purged.index));
    }
    if when == OpenMode::Empty {
        return Ok(());
    }
    let membership = decode_membership(progress).map_err(|damage| GroupError::Stopped {
        group,
        reason: format!("its membership is damaged: {damage}"),
    })?;
    let members: Vec<_> = membership.nodes().map(|(id, _)| *id).collect();
    if !members.is_empty() && !members.contains(&options.node) {
        let members = members.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ");
        return Err(GroupError::NotMember { group, node: options.node, members });
    }
    Ok(())
}
