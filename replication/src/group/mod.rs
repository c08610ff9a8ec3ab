//! Raft groups: replicated logs with a state machine on top, sharing the node's store.

mod any_machine;
mod backup;
mod batch;
mod consensus;
mod deletion;
mod digest_majority;
mod digests;
mod disaster_recovery;
mod diverged_states;
mod divergence;
mod divergence_check;
mod election_backoff;
mod erasure;
mod error;
mod inspection;
mod leader;
mod leader_lease;
mod leader_transfer;
mod log;
mod log_replay;
mod maintenance;
mod members;
mod network;
mod offline_log;
mod options;
mod proposer;
mod quorum;
mod read_barrier;
mod restarts;
mod snapshot;
mod stalls;
mod startup;
mod state;
mod state_recovery;
mod state_replacement;
mod stateless;
mod time;
mod witnessed_read;

use std::any::Any;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::marker::PhantomData;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use arc_swap::ArcSwap;
use bytes::Bytes;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::{Instant, Raft};
use parking_lot::Mutex;
use redb::ReadTransaction;
use tokio::sync::{Notify, mpsc, oneshot, watch};
use tokio::task::JoinHandle;

pub use self::backup::{
    BackupHeader, BackupReader, GroupRestoration, Restoration, RestoreError, RestoredGroup,
};
use self::consensus::Consensus;
pub use self::deletion::{delete_group, stored_groups};
use self::digests::DigestReader;
pub use self::disaster_recovery::{RecoveryPosition, StrandedGroup, SurvivingNode};
pub use self::diverged_states::DivergedState;
use self::diverged_states::RemoveJob;
pub use self::divergence::DivergenceStatus;
pub use self::error::{GroupError, ProposeError};
pub use self::leader::LeaderView;
use self::leader::RemoteLeader;
use self::log::GroupLog;
pub use self::log_replay::CommittedEntry;
pub use self::members::{
    LeaderTransferError, Members, MembershipChangeError, applied_index, groups_with_voter,
};
pub use self::network::GroupNetwork;
#[cfg(feature = "testing")]
pub(crate) use self::network::fuzz;
pub use self::offline_log::{LogContents, OfflineEntry};
pub use self::options::{ClockStatus, GroupOptions, Timeouts, timeouts_for_round_trip};
use self::proposer::{ProposerCounters, QueuedCommand};
pub use self::quorum::{Quorum, VoterCount};
use self::read_barrier::BarrierWaiter;
use self::restarts::Restarts;
use self::snapshot::SnapshotReceiver;
pub use self::snapshot::TableSet;
use self::state::{GroupState, GroupStatus, WriteGate};
pub use self::witnessed_read::ObservedVote;
use crate::identity::{GroupId, Level, NodeId};
use crate::machine::{Machine, MachineError};
use crate::store::progress::ApplyProgress;
use crate::store::record::LogPoint;
use crate::store::{Store, StoreError};

/// The maximum size of a command, in bytes: the largest request body plus a margin.
const COMMAND_BYTES_MAX: usize = 16 << 20;

/// How long a command waits for this node's clock to be verified before the command is rejected.
const CLOCK_CHECK_TIMEOUT: Duration = Duration::from_secs(5);

/// A group's current status, and its counters since it was opened.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct GroupMetrics {
    /// The first index that the log may contain. Earlier entries have been purged.
    pub first_index: u64,
    /// The index of the last log entry.
    pub last_index: u64,
    /// The index of the last applied entry.
    pub applied_index: u64,
    /// The index of the last applied entry that is synced to disk.
    pub durable_index: u64,
    /// The number of queued commands.
    pub commands_waiting: usize,
    /// The number of commands applied.
    pub commands: u64,
    /// The number of entries proposed.
    pub entries: u64,
    /// The number of proposed entries that have completed.
    pub entries_answered: u64,
    /// The total time from proposal to response, summed over the completed entries.
    pub answering: Duration,
    /// The current Raft term.
    pub term: u64,
    /// The leader, as far as this node knows.
    pub home: Option<NodeId>,
    /// Whether this node is the leader.
    pub is_home: bool,
    /// Milliseconds since a quorum last acknowledged this leader. `None` on other replicas.
    pub quorum_silent_ms: Option<u64>,
    /// Whether this replica's state matches the other replicas.
    pub standing: DivergenceStatus,
}

/// A replicated log with a state machine on top. Clones are handles to the same group.
pub struct Group<M: Machine> {
    inner: Arc<GroupInner>,
    machine: PhantomData<fn() -> M>,
}

struct GroupInner {
    lasting: GroupResources,
    /// The running Raft instance.
    engine: ArcSwap<RaftEngine>,
    /// Held while the Raft instance is being restarted or closed.
    changing: tokio::sync::Mutex<()>,
    restarts: Restarts,
    /// The task that compares this replica's state with the other replicas.
    comparing: Mutex<Option<JoinHandle<()>>>,
}

/// The parts of a group that are retained when its Raft instance is restarted.
struct GroupResources {
    store: Store,
    network: Arc<GroupNetwork>,
    /// The snapshot receiver, which also owns the state machine.
    receiver: Arc<SnapshotReceiver>,
    digests: DigestReader,
    marks: Arc<GroupStatus>,
    counts: Arc<ProposerCounters>,
    durable: watch::Receiver<ApplyProgress>,
    home: watch::Receiver<LeaderView>,
    /// The sender used by the task that tracks leadership. `None` once the group is closed.
    home_sender: Mutex<Option<watch::Sender<LeaderView>>>,
    elsewhere: Arc<RemoteLeader>,
    /// See [`Group::limit_log_entries`]. `u64::MAX` means no limit.
    log_entries_max: Arc<AtomicU64>,
}

/// A Raft instance and its supporting tasks.
struct RaftEngine {
    options: GroupOptions,
    raft: Raft<Consensus, GroupState>,
    queue: mpsc::Sender<QueuedCommand>,
    readers: mpsc::Sender<BarrierWaiter>,
    closing: Arc<Notify>,
    finished: watch::Receiver<bool>,
    log: GroupLog,
    gate: Arc<WriteGate>,
    /// The last entry of a log that this node deleted. It starts no election until it is back at that position.
    deleted_log_end: Option<LogPoint>,
}

impl RaftEngine {
    /// Stops accepting commands, responds to the queued ones, and shuts down.
    async fn close(&self) {
        self.closing.notify_one();
        let mut finished = self.finished.clone();
        // An error means that the runtime dropped the tasks, which also counts as finished.
        let _ = finished.wait_for(|finished| *finished).await;
    }
}

impl<M: Machine> Clone for Group<M> {
    fn clone(&self) -> Self {
        Self { inner: Arc::clone(&self.inner), machine: PhantomData }
    }
}

impl<M: Machine> fmt::Debug for Group<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Group({})", self.inner.engine.load().options.id)
    }
}

impl<M: Machine> Group<M> {
    /// Opens the group from disk, applies the log entries that are newer than the state, and starts Raft. A
    /// group that has no members yet waits for a leader to add this node. When this returns, the node is the
    /// leader only if it is the sole voter; otherwise watch [`watch_leader`](Self::watch_leader).
    ///
    /// # Errors
    /// Fails if the files are corrupt or from different points in time, if the state machine cannot be
    /// opened, or if the store fails.
    pub async fn open(
        store: &Store,
        network: &Arc<GroupNetwork>,
        options: GroupOptions,
        machine: M,
    ) -> Result<Self, GroupError> {
        let opened =
            startup::open_group(store, network, options, Box::new(machine), startup::OpenMode::Empty);
        Ok(Self { inner: opened.await?, machine: PhantomData })
    }

    /// Opens the group, or creates it with this node as its only voter if it does not exist on disk.
    ///
    /// # Errors
    /// Same as [`open`](Self::open). Also fails if the group exists and this node is not a member.
    pub async fn open_or_create(
        store: &Store,
        network: &Arc<GroupNetwork>,
        options: GroupOptions,
        machine: M,
    ) -> Result<Self, GroupError> {
        let opened =
            startup::open_group(store, network, options, Box::new(machine), startup::OpenMode::Found);
        Ok(Self { inner: opened.await?, machine: PhantomData })
    }

    /// Proposes a command and waits for its response. Dropping the future does not cancel the command.
    ///
    /// # Errors
    /// See [`ProposeError`].
    pub async fn propose(&self, command: Bytes) -> Result<M::Answer, ProposeError> {
        self.enqueue(command, None).await
    }

    /// Proposes a command that raises the group's feature level, and is the first to be applied at that
    /// level. A replica that does not support the level stops, so all replicas must support it beforehand;
    /// see [`Machine::level_max`].
    ///
    /// # Errors
    /// See [`ProposeError`].
    pub async fn raise_level(&self, level: Level, command: Bytes) -> Result<M::Answer, ProposeError> {
        self.enqueue(command, Some(level)).await
    }

    /// Waits until this node's clock has been verified.
    async fn wait_for_clock_check(&self) -> Result<(), ProposeError> {
        let mut timing = self.inner.engine.load().options.timing.clone();
        let clock_checked = timing.wait_for(|timing| *timing != ClockStatus::Comparing);
        match tokio::time::timeout(CLOCK_CHECK_TIMEOUT, clock_checked).await {
            Ok(Ok(timing)) if *timing == ClockStatus::Sure => Ok(()),
            Ok(_) | Err(_) => Err(ProposeError::Untimed),
        }
    }

    /// Waits until this node has checked its clock against a majority of the voters. Until then it must not
    /// act as the leader, so the wait ends like a wait for an election.
    async fn wait_for_clock_quorum(&self) -> Result<(), ProposeError> {
        let (node, mut checked, patience) = {
            let engine = self.inner.engine.load();
            let Some(checked) = &engine.options.checked_clocks else { return Ok(()) };
            (engine.options.node, checked.clone(), engine.options.response_timeout())
        };
        let is_quorum = |checked: &BTreeSet<NodeId>| self.is_clock_quorum(node, checked);
        if is_quorum(&checked.borrow()) {
            return Ok(());
        }
        self.time_without_clock();
        let reached = async { checked.wait_for(is_quorum).await.is_ok() };
        if tokio::time::timeout(patience, reached).await.unwrap_or(false) {
            return Ok(());
        }
        Err(ProposeError::NotHome { home: self.inner.lasting.elsewhere.leader_id() })
    }

    fn is_clock_quorum(&self, node: NodeId, checked: &BTreeSet<NodeId>) -> bool {
        let members = self.inner.lasting.marks.members.lock();
        let known = members.voters.iter().filter(|voter| **voter == node || checked.contains(*voter));
        // Raft rejects the commands of a node that is not a voter.
        !members.voters.contains(&node) || 2 * known.count() > members.voters.len()
    }

    /// Returns how long an unverified clock has blocked commands. The first call that finds it so starts the count.
    fn time_without_clock(&self) -> Duration {
        let engine = self.inner.engine.load();
        let GroupOptions { node, timing, checked_clocks, .. } = &engine.options;
        let is_sure = *timing.borrow() == ClockStatus::Sure;
        let is_verified = is_sure
            && checked_clocks.as_ref().is_none_or(|checked| self.is_clock_quorum(*node, &checked.borrow()));
        let mut since = self.inner.lasting.counts.untimed_since.lock();
        if is_verified {
            *since = None;
            return Duration::ZERO;
        }
        let since = *since.get_or_insert_with(tokio::time::Instant::now);
        since.elapsed()
    }

    /// Returns how long this leader has been unable to complete a command, for example because a disk or the state
    /// machine hangs, or its clock is unverified. Heartbeats reveal none of these. Zero on other replicas.
    #[must_use]
    pub fn stalled_for(&self) -> Duration {
        let lasting = &self.inner.lasting;
        let untimed = self.time_without_clock();
        if !lasting.home.borrow().is_home {
            return Duration::ZERO;
        }
        let awaited_since = *lasting.counts.awaited_since.lock();
        awaited_since.map_or(Duration::ZERO, |since| since.elapsed()).max(untimed)
    }

    /// Returns this replica's view of the quorum.
    #[must_use]
    pub fn quorum(&self) -> Quorum {
        let engine = self.inner.engine.load();
        let receiver = engine.raft.metrics();
        let metrics = receiver.borrow_watched();
        Quorum::from_metrics(&metrics, engine.options.timeouts.election_max)
    }

    /// Returns the timestamp that an entry would get now, in milliseconds since the Unix epoch.
    #[must_use]
    pub fn now_ms(&self) -> u64 {
        let marks = &self.inner.lasting.marks;
        let engine = self.inner.engine.load();
        marks.time.now_ms((engine.options.clock)(), marks.now_ms.load(Ordering::Acquire))
    }

    /// Returns the latest timestamp that this replica has applied, or 0 if there is none.
    #[must_use]
    pub fn last_timestamp_ms(&self) -> u64 {
        self.inner.lasting.marks.now_ms.load(Ordering::Acquire)
    }

    /// Returns the group's feature level, as of the last entry that this replica has applied.
    #[must_use]
    pub fn level(&self) -> Level {
        self.inner.lasting.marks.level()
    }

    async fn enqueue(&self, command: Bytes, raises_to: Option<Level>) -> Result<M::Answer, ProposeError> {
        let bytes = command.len();
        if bytes > COMMAND_BYTES_MAX {
            return Err(ProposeError::TooLarge { bytes, bytes_max: COMMAND_BYTES_MAX });
        }
        self.check_leader()?;
        if *self.inner.engine.load().options.timing.borrow() != ClockStatus::Sure {
            self.time_without_clock();
            self.wait_for_clock_check().await?;
        }
        self.wait_for_clock_quorum().await?;
        let (answer, answered) = oneshot::channel();
        let explain = self.inner.restarts.error_mapper();
        self.push_command(QueuedCommand { command, raises_to, answer }).map_err(explain)?;
        // The proposer always responds, unless the runtime shuts down first.
        let answer = answered.await.unwrap_or(Err(ProposeError::OutcomeUnknown)).map_err(explain)?;
        Ok(*answer.downcast().expect("the group was opened with an `M`"))
    }

    fn push_command(&self, command: QueuedCommand) -> Result<(), ProposeError> {
        let engine = self.inner.engine.load();
        let slot = engine.queue.try_reserve().map_err(|refused| match refused {
            mpsc::error::TrySendError::Full(()) => ProposeError::Overloaded,
            mpsc::error::TrySendError::Closed(()) => ProposeError::Stopped,
        })?;
        self.inner.lasting.counts.commands_accepted.fetch_add(1, Ordering::SeqCst);
        slot.send(command);
        Ok(())
    }

    /// Confirms that this node was the leader at some point after the call, then waits until its state
    /// includes everything that any leader acknowledged before the call. A [`snapshot`](Self::snapshot) taken
    /// afterward is linearizable. A sole voter does not wait.
    ///
    /// # Errors
    /// [`ProposeError::NotHome`] if another node is the leader or too few voters respond;
    /// [`ProposeError::Overloaded`] if too many readers are waiting.
    pub async fn read_barrier(&self) -> Result<(), ProposeError> {
        self.check_leader()?;
        // Skip the quorum check: the group has no other replicas, so no other node can be the leader.
        let GroupResources { marks, home, store, .. } = &self.inner.lasting;
        if !marks.has_replicas() && home.borrow().is_home {
            return Ok(());
        }
        if store.injected_bugs().epoch_unchecked && home.borrow().is_home {
            return Ok(());
        }
        let (reader, read) = oneshot::channel();
        let explain = self.inner.restarts.error_mapper();
        self.inner.engine.load().readers.try_send(reader).map_err(|refused| match refused {
            mpsc::error::TrySendError::Full(_) => ProposeError::Overloaded,
            mpsc::error::TrySendError::Closed(_) => explain(ProposeError::Stopped),
        })?;
        read.await.unwrap_or(Err(ProposeError::Stopped)).map_err(explain)?;
        self.wait_until_confirmed().await
    }

    /// Fails if another node is known to be the leader, or if this node must not serve as leader.
    fn check_leader(&self) -> Result<(), ProposeError> {
        let GroupResources { marks, elsewhere, .. } = &self.inner.lasting;
        let home = elsewhere.leader_id();
        if home.is_some() || !marks.accord.matches_majority() || self.has_lost_quorum() {
            return Err(ProposeError::NotHome { home });
        }
        Ok(())
    }

    /// Returns whether this node is a leader that has lost contact with its quorum. Such a leader rejects new
    /// commands, which would only queue behind entries that it cannot commit.
    fn has_lost_quorum(&self) -> bool {
        let marks = &self.inner.lasting.marks;
        let engine = self.inner.engine.load();
        if !marks.has_replicas() || marks.is_sole_voter(engine.options.node) {
            return false;
        }
        let acked = engine.raft.data_metrics().borrow_watched().last_quorum_acked;
        acked.is_some_and(|acked| acked.elapsed() > engine.options.response_timeout() * 2)
    }

    /// Waits until this leader's state is confirmed to match the majority.
    async fn wait_until_confirmed(&self) -> Result<(), ProposeError> {
        let mut home = self.watch_leader();
        if home.borrow().is_home {
            return Ok(());
        }
        let patience = self.inner.engine.load().options.response_timeout();
        let is_home = home.wait_for(|view| view.is_home);
        match tokio::time::timeout(patience, is_home).await {
            Ok(Ok(_)) => Ok(()),
            Ok(Err(_closed)) => Err(ProposeError::Stopped),
            Err(_elapsed) => Err(ProposeError::NotHome { home: self.inner.lasting.elsewhere.leader_id() }),
        }
    }

    /// Returns this node's current view of the group's leadership.
    #[must_use]
    pub fn leader_view(&self) -> LeaderView {
        *self.inner.lasting.home.borrow()
    }

    /// Returns a watch on the group's leader.
    #[must_use]
    pub fn watch_leader(&self) -> watch::Receiver<LeaderView> {
        self.inner.lasting.home.clone()
    }

    /// Returns a watch on the index of the last entry that this node has applied.
    #[must_use]
    pub fn watch_applied_index(&self) -> watch::Receiver<u64> {
        self.inner.lasting.marks.applied.subscribe()
    }

    /// Returns the group's members, according to this node's applied state.
    #[must_use]
    pub fn members(&self) -> Members {
        self.inner.lasting.marks.members.lock().as_ref().clone()
    }

    /// Changes the group's members. Must be called on the leader. New nodes join as learners, and this waits
    /// for them to catch up before promoting them to voters. Nodes in neither set are removed. Drop the
    /// future to give up; calling again resumes an interrupted change.
    ///
    /// # Errors
    /// See [`MembershipChangeError`].
    pub async fn set_members(
        &self,
        voters: BTreeSet<NodeId>,
        learners: BTreeSet<NodeId>,
    ) -> Result<(), MembershipChangeError> {
        let engine = self.inner.engine.load_full();
        members::set_members(&engine.raft, &engine.options, voters, learners).await
    }

    /// Transfers leadership to another voter. Must be called on the leader. Commands that arrive during the
    /// transfer wait, and are then rejected with the id of the new leader.
    ///
    /// # Errors
    /// See [`LeaderTransferError`].
    pub async fn transfer_leadership(&self, to: NodeId) -> Result<(), LeaderTransferError> {
        let engine = self.inner.engine.load_full();
        leader_transfer::transfer_leadership(&engine.raft, &engine.options, self.watch_leader(), to).await
    }

    /// Returns the heartbeat and election timeouts that this replica uses.
    #[must_use]
    pub fn timeouts(&self) -> Timeouts {
        self.inner.engine.load().options.timeouts
    }

    /// Changes the timeouts. Raft cannot change them while running, so this restarts it over the same state
    /// machine, which takes a few milliseconds. Call it while another node is the leader, on one replica at a
    /// time. The replicas of a group may use different timeouts.
    ///
    /// # Errors
    /// [`GroupError::NotFollowing`] if no other node is the leader; nothing is changed. After any other error
    /// the group has stopped.
    pub async fn set_timeouts(&self, timeouts: Timeouts) -> Result<(), GroupError> {
        let inner = &self.inner;
        let _changing = inner.changing.lock().await;
        let engine = inner.engine.load_full();
        let group = engine.options.id;
        if engine.options.timeouts == timeouts {
            return Ok(());
        }
        if inner.lasting.home_sender.lock().is_none() {
            return Err(GroupError::Stopped { group, reason: "the group is closed".to_owned() });
        }
        if inner.lasting.elsewhere.leader_id().is_none() {
            return Err(GroupError::NotFollowing { group });
        }
        startup::restart_engine(inner, timeouts, None).await
    }

    /// Keeps at most `count` synced entries in the log, from the next sync on. Raft cannot change
    /// [`GroupOptions::log_entries_kept`] while running, so that option remains the upper bound.
    pub fn limit_log_entries(&self, count: u64) {
        self.inner.lasting.log_entries_max.store(count, Ordering::Relaxed);
    }

    /// Returns how many entries each other replica is behind. Empty unless this node is the leader.
    #[must_use]
    pub fn replica_lags(&self) -> BTreeMap<NodeId, u64> {
        let engine = self.inner.engine.load();
        let mut lags = members::replica_lags(&engine.raft.metrics().borrow_watched()).unwrap_or_default();
        lags.remove(&engine.options.node);
        lags
    }

    /// Makes the applied state durable now, instead of at the next periodic sync.
    ///
    /// # Errors
    /// Fails if the store is closed or has failed.
    pub async fn sync_state(&self) -> Result<(), StoreError> {
        self.inner.lasting.store.sync_state().await
    }

    /// Brings the store's next periodic sync forward, without waiting for it. No group applies entries during a sync,
    /// so frequent small syncs delay a command less than one large sync. Early syncs take about a quarter of the time
    /// at most.
    pub fn request_early_sync(&self) {
        self.inner.lasting.store.request_early_sync();
    }

    /// Returns a read transaction on the current state. On the leader, it includes every command that this
    /// node has acknowledged.
    ///
    /// # Errors
    /// [`StoreError::Closed`] if the store is closed.
    pub fn snapshot(&self) -> Result<ReadTransaction, StoreError> {
        self.inner.lasting.store.snapshot()
    }

    /// Like [`snapshot`](Self::snapshot), but callers share one `T` until the store's next commit, so `T` can cache
    /// its reads. `wrap` must not call the store, and `T` must not own a handle to it.
    ///
    /// # Errors
    /// [`StoreError::Closed`] if the store is closed.
    pub fn shared_snapshot<T: Any + Send + Sync>(
        &self,
        wrap: impl FnOnce(ReadTransaction) -> T,
    ) -> Result<Arc<T>, StoreError> {
        let GroupResources { store, receiver, .. } = &self.inner.lasting;
        store.shared_snapshot(receiver.group.0, wrap)
    }

    /// Applies an operator's choice of the authoritative node when the replicas have diverged and no state
    /// has a majority. If this is the chosen node, it sends its state to the others. Otherwise it sets its
    /// own state aside and takes the chosen node's. Must be called on every replica. Returns `false`, and
    /// changes nothing, if there is no such conflict.
    #[must_use]
    pub fn resolve_divergence(&self, right: NodeId) -> bool {
        self.inner.lasting.marks.accord.set_authoritative_node(right)
    }

    /// Returns the groups in which this node is a voter according to its stored state, whether they are open
    /// or not.
    ///
    /// # Errors
    /// Fails if the state cannot be read.
    pub fn voting_groups(&self) -> Result<BTreeSet<GroupId>, MachineError> {
        groups_with_voter(&self.inner.lasting.store, self.inner.engine.load().options.node)
    }

    /// Returns the diverged states that this node has set aside. They are the only record of operations that
    /// this replica alone acknowledged.
    ///
    /// # Errors
    /// Fails if the store is closed or has failed.
    pub fn diverged_states(&self) -> Result<Vec<DivergedState>, MachineError> {
        diverged_states::list_states(&self.snapshot()?, self.inner.engine.load().options.id)
    }

    /// Deletes an archived diverged state. Call this after an operator has resolved the operations that only
    /// that state recorded. Succeeds if the state does not exist.
    ///
    /// # Errors
    /// Fails if the store is closed or has failed.
    pub async fn remove_diverged_state(&self, number: u64) -> Result<(), StoreError> {
        let GroupResources { store, receiver, .. } = &self.inner.lasting;
        let (done, removed) = oneshot::channel();
        let group = receiver.group;
        let running = Arc::clone(&receiver.running);
        store.submit_state_job(Box::new(RemoveJob { group, number, running, done }))?;
        removed.await.map_err(|_dropped| store.stopped_error())
    }

    /// Returns the group's current metrics.
    #[must_use]
    pub fn metrics(&self) -> GroupMetrics {
        let lasting = &self.inner.lasting;
        let engine = self.inner.engine.load();
        let home = *lasting.home.borrow();
        let acked = engine.raft.data_metrics().borrow_watched().last_quorum_acked;
        // A sole voter is its own quorum, and gets no acknowledgements.
        let is_sole_voter = !lasting.marks.has_replicas() || lasting.marks.is_sole_voter(engine.options.node);
        let silent = acked.map(|acked| if is_sole_voter { Duration::ZERO } else { acked.elapsed() });
        GroupMetrics {
            first_index: engine.log.first_index(),
            last_index: engine.log.last_index(),
            applied_index: *lasting.marks.applied.borrow(),
            durable_index: lasting.durable.borrow().applied.map_or(0, |at| at.index),
            commands_waiting: engine.queue.max_capacity() - engine.queue.capacity(),
            commands: lasting.marks.commands.load(Ordering::Relaxed),
            entries: lasting.counts.entries.load(Ordering::Relaxed),
            entries_answered: lasting.counts.answered.load(Ordering::Relaxed),
            answering: Duration::from_micros(lasting.counts.answering_us.load(Ordering::Relaxed)),
            term: home.term,
            home: home.home,
            is_home: home.is_home,
            quorum_silent_ms: silent.map(|silent| u64::try_from(silent.as_millis()).unwrap_or(u64::MAX)),
            standing: lasting.marks.accord.status(),
        }
    }

    /// Stops accepting commands, responds to the queued ones, and shuts down. The group can be reopened.
    pub async fn close(self) {
        let _changing = self.inner.changing.lock().await;
        let comparing = self.inner.comparing.lock().take();
        if let Some(comparing) = comparing {
            comparing.abort();
            // Wait for the aborted task to release the store.
            let _ = comparing.await;
        }
        let lasting = &self.inner.lasting;
        // Drop this sender so that the channel closes, which tells tasks that watch the leader that the group
        // has stopped.
        let followed = lasting.home_sender.lock().take();
        drop(followed);
        let engine = self.inner.engine.load_full();
        engine.close().await;
        lasting.store.unwatch_durable_progress(engine.options.id.0);
    }
}
