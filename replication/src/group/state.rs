//! The Raft state machine adapter for one group, backed by the store's state thread.
//!
//! No snapshot is ever built: the durable state is the snapshot, and is reported to Raft so that Raft purges
//! the log up to there. For a replica that lags too far, the current state is read and sent on demand; see
//! [`snapshot`](super::snapshot).

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU16, AtomicU64, Ordering};

use futures_util::{Stream, TryStreamExt};
use openraft::storage::{
    ApplyResponder, EntryResponder, RaftSnapshotBuilder, RaftStateMachine, Snapshot, SnapshotMeta,
};
use openraft::{EntryPayload, OptionalSend, StoredMembership};
use parking_lot::Mutex;
use redb::WriteTransaction;
use tokio::sync::{oneshot, watch};

use super::any_machine::AnyMachine;
use super::consensus::{
    CommittedLeaderId, Consensus, ConsensusEntry, ConsensusLogId, ConsensusMembers, ConsensusMembership,
    EntryResponses, decode_membership, encode_membership, to_log_id, to_log_point,
};
use super::divergence::DivergenceTracker;
use super::election_backoff::ElectionHistory;
use super::log::GroupLog;
use super::members::Members;
use super::snapshot::{GroupSnapshot, SnapshotExport, SnapshotInstaller, SnapshotTables};
use super::time::GroupTime;
use crate::identity::{GroupId, Level, NodeId};
use crate::machine::{EntryPosition, MachineError};
use crate::store::progress::ApplyProgress;
use crate::store::state::{GroupProgress, StateJob};
use crate::store::{ErasureMarks, InjectedBugs, Store, StoreError};

/// The state machine and its progress. Only jobs on the state thread hold the lock for long, and they run one
/// at a time, so it is not contended.
pub(super) struct RunningMachine {
    pub(super) machine: Box<dyn AnyMachine>,
    pub(super) progress: ApplyProgress,
}

/// A group's state, to which Raft applies entries.
pub(super) struct GroupState {
    pub(super) store: Store,
    pub(super) group: GroupId,
    pub(super) node: NodeId,
    pub(super) log: GroupLog,
    pub(super) running: Arc<Mutex<RunningMachine>>,
    pub(super) tables: SnapshotTables,
    pub(super) durable: watch::Receiver<ApplyProgress>,
    pub(super) marks: Arc<GroupStatus>,
    pub(super) gate: Arc<WriteGate>,
}

/// Guards all state writes of one Raft instance. Once the gate is shut, no write is in progress and none can
/// start, so another Raft instance can take over.
#[derive(Debug, Default)]
pub(super) struct WriteGate {
    is_shut: tokio::sync::RwLock<bool>,
    is_frozen: AtomicBool,
}

impl WriteGate {
    /// Admits a write, which counts as in progress while the guard is held.
    pub(super) async fn admit_write(&self) -> Result<tokio::sync::RwLockReadGuard<'_, bool>, io::Error> {
        let is_shut = self.is_shut.read().await;
        if *is_shut { Err(io::Error::other("the group is closed")) } else { Ok(is_shut) }
    }

    /// Stops applying entries to the state. Raft still considers them applied, so it keeps voting and
    /// accepting appends. The next Raft instance resumes from the end of the state.
    pub(super) fn freeze(&self) {
        self.is_frozen.store(true, Ordering::Release);
    }

    /// Waits for writes in progress, then rejects all further ones.
    pub(super) async fn close(&self) {
        *self.is_shut.write().await = true;
    }
}

/// A summary of the group's state that other tasks read without locking the state machine.
#[derive(Debug, Default)]
pub(super) struct GroupStatus {
    /// The index of the last applied entry.
    pub(super) applied: watch::Sender<u64>,
    /// The latest applied timestamp. Later entries never have a lower one.
    pub(super) now_ms: AtomicU64,
    pub(super) time: GroupTime,
    level: AtomicU16,
    pub(super) commands: AtomicU64,
    pub(super) members: Mutex<Arc<Members>>,
    pub(super) accord: DivergenceTracker,
    /// When the last append or heartbeat arrived.
    pub(super) last_append: Mutex<Option<tokio::time::Instant>>,
    /// When the leader was last found dead.
    pub(super) lease_ended: Mutex<Option<tokio::time::Instant>>,
    pub(super) elections: Mutex<ElectionHistory>,
    has_replicas: AtomicBool,
}

impl GroupStatus {
    /// Returns whether the group has members other than this node.
    pub(super) fn has_replicas(&self) -> bool {
        self.has_replicas.load(Ordering::Acquire)
    }

    /// Returns whether this node is the only voter.
    pub(super) fn is_sole_voter(&self, node: NodeId) -> bool {
        self.members.lock().voters.iter().eq([&node])
    }

    /// Returns whether another node is the only voter.
    pub(super) fn is_standby(&self, node: NodeId) -> bool {
        let members = self.members.lock();
        members.voters.len() == 1 && !members.voters.contains(&node)
    }

    /// Returns the feature level for the group's next entries.
    pub(super) fn level(&self) -> Level {
        Level(self.level.load(Ordering::Acquire))
    }

    /// Records the timestamp and feature level of the last applied entry. Later entries never have lower
    /// values.
    pub(super) fn record_progress(&self, progress: &ApplyProgress) {
        self.now_ms.store(progress.now_ms, Ordering::Release);
        self.level.store(progress.level.0, Ordering::Release);
    }

    /// Records the group's members according to the applied state.
    pub(super) fn record_members(&self, members: Members, node: NodeId) {
        let has_replicas = members.voters.iter().chain(&members.learners).any(|member| *member != node);
        self.has_replicas.store(has_replicas, Ordering::Release);
        *self.members.lock() = Arc::new(members);
    }
}

/// The state machine did not return exactly one response per command.
#[derive(Debug, thiserror::Error)]
#[error("the state machine returned {answers} responses for the {commands} commands of entry {index}")]
struct ResponseCountMismatch {
    answers: usize,
    commands: usize,
    index: u64,
}

/// An entry's commands cannot be decoded.
#[derive(Debug, thiserror::Error)]
#[error("entry {index} cannot be read: {reason}")]
struct CorruptEntry {
    index: u64,
    reason: String,
}

/// The group is at a feature level that this version does not support.
#[derive(Debug, thiserror::Error)]
#[error(
    "group {group} is at feature level {level}, but this version of the node only supports levels up to \
     {known}: install the version that the group's other replicas run; no data is lost"
)]
struct UnsupportedLevel {
    group: GroupId,
    level: Level,
    known: Level,
}

/// Fails if the state machine does not support `level`.
fn check_level(machine: &dyn AnyMachine, group: GroupId, level: Level) -> Result<(), MachineError> {
    let known = machine.level_max();
    if level > known { Err(UnsupportedLevel { group, level, known }.into()) } else { Ok(()) }
}

/// Opens the state machine on the state thread.
pub(super) async fn open_machine(
    store: &Store,
    group: GroupId,
    machine: Box<dyn AnyMachine>,
) -> Result<(Arc<Mutex<RunningMachine>>, ApplyProgress, SnapshotTables), StoreError> {
    let running = Arc::new(Mutex::new(RunningMachine { machine, progress: ApplyProgress::default() }));
    let (done, opened) = oneshot::channel();
    let job = OpenJob { group, running: Arc::clone(&running), tables: None, had_staged_rows: false, done };
    store.submit_state_job(Box::new(job))?;
    let (progress, tables) = opened.await.map_err(|_dropped| store.stopped_error())?;
    // Sync first, because the returned progress is treated as durable.
    store.sync_state().await?;
    Ok((running, progress, tables))
}

struct OpenJob {
    group: GroupId,
    running: Arc<Mutex<RunningMachine>>,
    tables: Option<SnapshotTables>,
    had_staged_rows: bool,
    done: oneshot::Sender<(ApplyProgress, SnapshotTables)>,
}

impl StateJob for OpenJob {
    fn apply(&mut self, state: &WriteTransaction) -> Result<GroupProgress, MachineError> {
        let progress = ApplyProgress::read(state, self.group.0)?;
        let mut running = self.running.lock();
        check_level(&*running.machine, self.group, progress.level)?;
        running.machine.open(state)?;
        running.progress = progress.clone();
        let tables = running.machine.tables()?;
        for table in tables.iter() {
            // Remove any incomplete snapshot left by a crash.
            self.had_staged_rows |= table.clear_incoming(state)?;
        }
        self.tables = Some(tables);
        Ok(GroupProgress { group: self.group.0, progress })
    }

    fn mark_erasures(&self, state: &WriteTransaction) -> Result<(), redb::Error> {
        let mut running = self.running.lock();
        let prefixes = running.machine.take_erased_tables();
        let is_new = running.progress.applied.is_none();
        if is_new {
            ErasureMarks::create(state, self.group.0)?;
        }
        // Below the latest level, an earlier version may have run in the meantime and erased data without marking it.
        let is_unknown = !is_new && running.progress.level < running.machine.level_max();
        ErasureMarks::update(state, self.group.0, &|marks| {
            if is_unknown {
                marks.mark(&[String::new()]);
            } else if self.had_staged_rows || !prefixes.is_empty() {
                marks.mark(&prefixes);
            }
        })
    }

    fn committed(self: Box<Self>) {
        let progress = self.running.lock().progress.clone();
        if let Some(tables) = self.tables {
            // The caller may have stopped waiting.
            let _ = self.done.send((progress, tables));
        }
    }
}

/// Applies committed entries on the state thread.
struct ApplyJob {
    group: GroupId,
    node: NodeId,
    members: Option<Members>,
    running: Arc<Mutex<RunningMachine>>,
    marks: Arc<GroupStatus>,
    entries: Vec<EntryResponder<Consensus>>,
    answered: Vec<(ApplyResponder<Consensus>, EntryResponses)>,
    sabotage: InjectedBugs,
    done: oneshot::Sender<()>,
}

impl StateJob for ApplyJob {
    fn apply(&mut self, state: &WriteTransaction) -> Result<GroupProgress, MachineError> {
        let mut running = self.running.lock();
        for (entry, responder) in self.entries.drain(..) {
            if let EntryPayload::Membership(members) = &entry.payload {
                self.members = Some(Members::new(&StoredMembership::new(None, members.clone())));
            }
            if self.sabotage.time_jumps_at == Some(entry.log_id.index) {
                running.progress.now_ms += 15 * 60 * 1_000;
            }
            let leaves_out = responder.is_none()
                && self.sabotage.leaves_out_at == Some(entry.log_id.index)
                && self.marks.members.lock().voters.len() >= 3;
            let at = (self.group, self.node);
            let repeats = self.sabotage.applied_twice;
            let answers = running.apply(state, at, &entry, &self.marks, leaves_out, repeats)?;
            if let Some(responder) = responder {
                self.answered.push((responder, answers));
            }
        }
        let applied = running.progress.applied.map_or(0, |at| at.index);
        // Fault injection: skip the progress write at every third index.
        if !(self.sabotage.progress_unwritten && applied.is_multiple_of(3)) {
            running.progress.write(state, self.group.0)?;
        }
        Ok(GroupProgress { group: self.group.0, progress: running.progress.clone() })
    }

    fn mark_erasures(&self, state: &WriteTransaction) -> Result<(), redb::Error> {
        mark_erased_tables(&self.running, self.group, state)
    }

    fn committed(self: Box<Self>) {
        let mut running = self.running.lock();
        running.machine.committed();
        self.marks.record_progress(&running.progress);
        let applied = running.progress.applied.map_or(0, |at| at.index);
        drop(running);
        if let Some(members) = self.members {
            self.marks.record_members(members, self.node);
        }
        self.marks.applied.send_replace(applied);
        for (responder, answers) in self.answered {
            responder.send(answers);
        }
        // Raft may have stopped waiting if it is shutting down.
        let _ = self.done.send(());
    }
}

/// Marks the tables from which the machine has erased data since the last call.
pub(super) fn mark_erased_tables(
    running: &Mutex<RunningMachine>,
    group: GroupId,
    state: &WriteTransaction,
) -> Result<(), redb::Error> {
    let prefixes = running.lock().machine.take_erased_tables();
    if prefixes.is_empty() {
        return Ok(());
    }
    ErasureMarks::update(state, group.0, &|marks| marks.mark(&prefixes))
}

impl RunningMachine {
    fn apply(
        &mut self,
        state: &WriteTransaction,
        (group, node): (GroupId, NodeId),
        entry: &ConsensusEntry,
        marks: &GroupStatus,
        leaves_out: bool,
        repeats: bool,
    ) -> Result<EntryResponses, MachineError> {
        let at = to_log_point(&entry.log_id);
        let answers = match &entry.payload {
            EntryPayload::Blank => EntryResponses::empty(),
            EntryPayload::Membership(members) => {
                let membership = StoredMembership::new(Some(to_log_id(at)), members.clone());
                self.progress.membership = encode_membership(&membership);
                EntryResponses::empty()
            }
            EntryPayload::Normal(batch) => {
                let (stamp, mut commands) = batch
                    .decode()
                    .map_err(|damage| CorruptEntry { index: at.index, reason: damage.to_string() })?;
                check_level(&*self.machine, group, stamp.level)?;
                // The timestamp and feature level must never decrease. The leader already ensures this, but
                // every replica enforces it too.
                self.progress.now_ms = self.progress.now_ms.max(stamp.now_ms);
                self.progress.level = self.progress.level.max(stamp.level);
                if stamp.home.is_none_or(|home| home == node) {
                    self.progress.answered = at.index;
                }
                if leaves_out {
                    commands.pop();
                }
                let callers = commands.len();
                if repeats {
                    commands.extend_from_within(..);
                }
                let ApplyProgress { now_ms, level, .. } = self.progress;
                let position = EntryPosition { index: at.index, now_ms, level };
                let answers = self.machine.apply(state, position, &commands)?;
                if answers.len() != commands.len() {
                    let answers = answers.len();
                    let commands = commands.len();
                    return Err(ResponseCountMismatch { answers, commands, index: at.index }.into());
                }
                marks.commands.fetch_add(commands.len() as u64, Ordering::Relaxed);
                EntryResponses::new(if repeats { Box::new(answers.take(callers)) } else { answers })
            }
        };
        self.progress.applied = Some(at);
        Ok(answers)
    }
}

impl GroupState {
    pub(super) fn stopped_error(&self) -> io::Error {
        io::Error::other(self.store.stopped_error())
    }
}

impl RaftStateMachine<Consensus> for GroupState {
    type SnapshotData = GroupSnapshot;
    type SnapshotBuilder = DurableSnapshotBuilder;

    async fn applied_state(&mut self) -> Result<(Option<ConsensusLogId>, ConsensusMembership), io::Error> {
        let running = self.running.lock();
        let membership = decode_membership(&running.progress).map_err(io::Error::other)?;
        Ok((running.progress.applied.map(to_log_id), membership))
    }

    async fn apply<Strm>(&mut self, mut entries: Strm) -> Result<(), io::Error>
    where
        Strm: Stream<Item = Result<EntryResponder<Consensus>, io::Error>> + Unpin + OptionalSend,
    {
        let mut waiting = Vec::new();
        while let Some(entry) = entries.try_next().await? {
            waiting.push(entry);
        }
        let Some(last) = waiting.last().map(|(entry, _)| entry.log_id.index) else {
            return Ok(());
        };
        let _passing = self.gate.admit_write().await?;
        if self.gate.is_frozen.load(Ordering::Acquire) {
            // Dropping the responders signals to waiting callers that no response will come.
            drop(waiting);
            self.log.mark_applied(last, self.marks.has_replicas());
            return Ok(());
        }
        // The state must never be ahead of the durable log; see `wait_until_flushed`.
        self.log.wait_until_flushed(last).await.map_err(|_closed| self.stopped_error())?;
        let (done, applied) = oneshot::channel();
        let job = ApplyJob {
            group: self.group,
            node: self.node,
            members: None,
            running: Arc::clone(&self.running),
            marks: Arc::clone(&self.marks),
            answered: Vec::with_capacity(waiting.len()),
            entries: waiting,
            sabotage: self.store.injected_bugs(),
            done,
        };
        self.store.submit_state_job(Box::new(job)).map_err(|_closed| self.stopped_error())?;
        applied.await.map_err(|_dropped| self.stopped_error())?;
        self.log.mark_applied(last, self.marks.has_replicas());
        Ok(())
    }

    async fn try_create_snapshot_builder(&mut self, force: bool) -> Option<Self::SnapshotBuilder> {
        let nothing = self.durable.borrow().applied.is_none();
        (force || !nothing).then(|| DurableSnapshotBuilder(self.durable.clone()))
    }

    async fn get_snapshot_builder(&mut self) -> Self::SnapshotBuilder {
        DurableSnapshotBuilder(self.durable.clone())
    }

    async fn install_snapshot(
        &mut self,
        meta: &SnapshotMeta<CommittedLeaderId, ConsensusMembers>,
        snapshot: GroupSnapshot,
    ) -> Result<(), io::Error> {
        match snapshot {
            GroupSnapshot::Arrived(progress, diverged) => {
                let gate = Arc::clone(&self.gate);
                let _passing = gate.admit_write().await?;
                let Self { store, group, node, running, tables, marks, .. } = self;
                let place = SnapshotInstaller { store, group: *group, node: *node, running, tables, marks };
                place.install(progress, diverged).await
            }
            GroupSnapshot::Durable | GroupSnapshot::Export(_) => Err(io::Error::other(format!(
                "cannot install the snapshot at {meta}: it is this replica's own"
            ))),
        }
    }

    async fn get_current_snapshot(
        &mut self,
    ) -> Result<Option<Snapshot<CommittedLeaderId, ConsensusMembers, GroupSnapshot>>, io::Error> {
        let state = self.store.snapshot().map_err(io::Error::other)?;
        let chain = |error: MachineError| io::Error::other(error.format_chain());
        let export = SnapshotExport::new(state, self.group, &self.tables).map_err(chain)?;
        export
            .map(|export| {
                Ok(Snapshot { meta: export.meta().map_err(chain)?, snapshot: GroupSnapshot::Export(export) })
            })
            .transpose()
    }
}

/// A snapshot builder that only reports the durable state to Raft.
pub(super) struct DurableSnapshotBuilder(pub(super) watch::Receiver<ApplyProgress>);

impl RaftSnapshotBuilder<Consensus> for DurableSnapshotBuilder {
    type SnapshotData = GroupSnapshot;

    async fn build_snapshot(
        &mut self,
    ) -> Result<Snapshot<CommittedLeaderId, ConsensusMembers, GroupSnapshot>, io::Error> {
        let progress = self.0.borrow().clone();
        let Some(applied) = progress.applied else {
            return Err(io::Error::other("none of this group's state has been synced to disk yet"));
        };
        let last_membership = decode_membership(&progress).map_err(io::Error::other)?;
        let meta = SnapshotMeta { last_log_id: Some(to_log_id(applied)), last_membership };
        Ok(Snapshot { meta, snapshot: GroupSnapshot::Durable })
    }
}
