//! The services' interface to a Raft group: propose commands and read state.
//!
//! A command is appended to the group's log, applied and committed before it is answered, so callers can read
//! their own writes. A command for a partition of another group is forwarded to that group's leader. A
//! [`Failure`] describes what is known about a command that got no response. Reads use a [`Snapshot`], a
//! consistent point-in-time view.

use marquee_state::component::{CommandResult, Component};
mod failure;
mod feature_level;
pub mod follow_leader;
mod local_reads;
mod pending_keys;
pub mod request_writes;
mod seat_reports;
mod snapshot;
mod unindexed_orders;

use std::any::{Any, TypeId};
use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use bytes::Bytes;
pub use failure::Failure;
use failure::{from_propose_error, unexpected_answer};
use marquee_compile_once::compile_once;
use marquee_ledger::holds::category_counts::SeatCounter;
use marquee_ledger::operations::migration::MigrationPhase;
use marquee_ledger::store::tables::AreaCount;
use marquee_ledger::{AccountId, FatalError, LedgerNamespace, LedgerSnapshot, Limits, Request, RequestKey};
use marquee_replication::{
    Group, GroupError, GroupId, GroupNetwork, GroupOptions, LeaderView, Level, NodeId, Store,
};
use marquee_state::catalog::{self, Catalog, CatalogCache, CatalogSource, SeatMap};
use marquee_state::directory::{self, GroupKind, Placement};
use marquee_state::machine::{
    Answer, Command, CommitListener, GroupStateMachine, RegisteredCommand, RegisteredComponent, Subscribers,
};
use marquee_state::partition::Partition;
use marquee_state::shards::{self, Shards};
use marquee_state::{accounts, levels, messages, reviews, support, webhooks};
use parking_lot::{Mutex, RwLock};
pub use snapshot::Snapshot;
pub(crate) use snapshot::SnapshotId;
use tokio::sync::watch;

use crate::context::NodeContext;
use crate::load::pacing::Lane;
use crate::opaque_arc::OpaqueArc;
use crate::public_cache::PublicState;
use crate::rpc::move_retry::{AttemptOutcome, retry_while_moving};
use crate::rpc::{GroupStatus, move_retry, read_witness};
use crate::workers::Worker;

/// Timeout for fetching a group's status from its leader.
const LEADER_STATUS_TIMEOUT: Duration = Duration::from_millis(800);

/// How far the group's time may be ahead of the clock and still count as correct.
const CLOCK_TOLERANCE_MS: u64 = 5_000;

/// A function that returns the current time in Unix milliseconds.
pub type Clock = Arc<dyn Fn() -> u64 + Send + Sync>;

/// A handle to this node's replica of a group. Cheap to clone.
#[derive(Clone)]
pub struct Replica(OpaqueArc<ReplicaInner>);

struct ReplicaInner {
    group: Group<GroupStateMachine>,
    id: GroupId,
    namespace: LedgerNamespace,
    context: Arc<NodeContext>,
    clock: Clock,
    /// How far the log's timestamps are ahead of the true time, after an operator has corrected a clock that
    /// ran fast.
    ahead_ms: Arc<AtomicU64>,
    ledger: marquee_ledger::Options,
    seat_counter: Arc<SeatCounter>,
    level_max: Level,
    /// Held while the level is raised, so that a second raise does not set outdated limits.
    raising: tokio::sync::Mutex<()>,
    /// The leader's last reported feature level and limits, if this replica was ever replaced.
    leader_rules: RwLock<(Level, Option<Limits>)>,
    /// The values of [`Replica::cache`].
    caches: Mutex<HashMap<TypeId, Arc<dyn Any + Send + Sync>>>,
    operators: Mutex<accounts::OperatorCache>,
    pending_keys: pending_keys::PendingKeys,
    key_lookups: pending_keys::KeyLookups,
    index_tasks: Arc<unindexed_orders::IndexTasks>,
}

/// Options for opening a replica.
#[derive(Clone)]
pub struct ReplicaOptions {
    /// Options of the Raft group.
    pub group: GroupOptions,
    /// The network to the group's other replicas.
    pub network: Arc<GroupNetwork>,
    /// Whether this node creates the group, if the group has no members yet.
    pub founds: bool,
    /// The ledger's cache sizes, and the initial limits of a new group.
    pub ledger: marquee_ledger::Options,
    /// The highest feature level that this node supports: [`levels::LATEST`], unless it emulates an older
    /// version.
    pub level_max: Level,
    /// The clock used to timestamp commands.
    pub clock: Clock,
    /// State shared by the node's replicas.
    pub context: Arc<NodeContext>,
}

impl Replica {
    /// Opens this node's replica of a group. `listeners` are notified of its commits.
    ///
    /// # Errors
    /// If the storage fails or has incompatible contents.
    #[compile_once]
    pub async fn open(
        store: &Store,
        options: ReplicaOptions,
        mut listeners: Vec<Arc<dyn CommitListener>>,
    ) -> Result<Self, GroupError> {
        let ReplicaOptions { mut group, network, founds, ledger, level_max, clock, context } = options;
        let id = group.id;
        let index_tasks = Arc::<unindexed_orders::IndexTasks>::default();
        // This listener runs first, because another can notify the buyer.
        listeners.insert(0, Arc::clone(&index_tasks) as _);
        let audience = Subscribers {
            revocations: Arc::clone(&context.revocations),
            listeners,
            publisher: Arc::clone(&context.spread) as _,
        };
        let machine = GroupStateMachine::new(id, ledger, audience).with_max_level(level_max);
        let ahead_ms = machine.clock_offset_ms();
        let seat_counter = machine.seat_counter();
        let ahead = Arc::clone(&ahead_ms);
        let now_ms = group.clock;
        group.clock = Arc::new(move || now_ms().saturating_add(ahead.load(Ordering::Acquire)));
        let group = match founds {
            true => Group::open_or_create(store, &network, group, machine).await?,
            false => Group::open(store, &network, group, machine).await?,
        };
        let namespace = LedgerNamespace::new(&id.table_prefix());
        let replica = Self(OpaqueArc::new(ReplicaInner {
            group,
            id,
            namespace,
            context,
            clock,
            ahead_ms,
            ledger,
            seat_counter,
            level_max,
            raising: tokio::sync::Mutex::default(),
            leader_rules: RwLock::new((Level::FIRST, None)),
            caches: Mutex::default(),
            operators: Mutex::default(),
            pending_keys: pending_keys::PendingKeys::default(),
            key_lookups: Mutex::default(),
            index_tasks,
        }));
        replica.0.context.add_replica(replica.clone());
        Ok(replica)
    }

    /// Returns the group's id.
    #[must_use]
    pub fn id(&self) -> GroupId {
        self.0.id
    }

    /// Returns the underlying Raft group, for managing membership and leadership.
    #[must_use]
    pub fn group(&self) -> &Group<GroupStateMachine> {
        &self.0.group
    }

    /// Returns the state shared by the node's replicas.
    #[must_use]
    pub fn context(&self) -> &Arc<NodeContext> {
        &self.0.context
    }

    /// Returns this replica's one value of type `T`, in which a service caches what it has read.
    ///
    /// # Panics
    /// Never: each value is stored under the id of its type.
    #[must_use]
    #[expect(clippy::expect_used, reason = "see the doc comment")]
    pub fn cache<T: Default + Send + Sync + 'static>(&self) -> Arc<T> {
        let mut caches = self.0.caches.lock();
        let cache = caches.entry(TypeId::of::<T>()).or_insert_with(|| Arc::new(T::default()));
        Arc::clone(cache).downcast().expect("the key is the id of the value's type")
    }

    /// Returns the operators whose accounts are in this group. Blocks, because it may scan all accounts.
    ///
    /// # Errors
    /// If reading the state fails.
    pub fn operators(&self) -> Result<Vec<AccountId>, Failure> {
        let mut cache = self.0.operators.lock();
        let level = self.feature_level();
        let state = self.snapshot()?;
        Ok(state.accounts().cached_operators(&mut cache, level)?)
    }

    /// Subscribes to leadership changes.
    #[must_use]
    pub fn watch_leader(&self) -> watch::Receiver<LeaderView> {
        self.0.group.watch_leader()
    }

    /// Returns whether this node is the leader.
    #[must_use]
    pub fn is_leader(&self) -> bool {
        self.0.group.leader_view().is_home
    }

    /// Registers a background worker of this group.
    #[must_use]
    pub fn register_worker(&self, name: &'static str) -> Worker {
        self.0.context.workers.register(Some(self.0.id), name).with_leadership(self.watch_leader())
    }

    /// Submits a ledger command.
    ///
    /// # Errors
    /// If there is no response. A rejected command is returned as `Ok`.
    #[compile_once]
    pub async fn submit_ledger(&self, request: Request) -> Result<marquee_ledger::Answer, Failure> {
        self.submit(request.key, request.command).await
    }

    /// Submits a command of the ledger or of a part. With an idempotency key, a retry returns the original response.
    /// `key` must be `None` for a part whose commands have no keys.
    ///
    /// # Errors
    /// If there is no response. A rejected command is returned as `Ok`.
    pub async fn submit<C: RegisteredCommand>(
        &self,
        key: Option<RequestKey>,
        command: C,
    ) -> Result<C::Answer, Failure> {
        request_writes::note_proposal();
        let result = self.propose(&command.with_key(key)).await;
        request_writes::note_result(&result);
        let answer = result?;
        if answer.is_transient() {
            return Err(Failure::Moved { group: self.0.id });
        }
        C::answer(answer).map_err(|other| unexpected_answer(&other, self.0.id))
    }

    /// Submits a catalog command, and waits for the created entities to reach this node's catalog.
    ///
    /// # Errors
    /// If there is no response. A rejected command is returned as `Ok`.
    #[compile_once]
    pub async fn submit_catalog(
        &self,
        key: Option<RequestKey>,
        request: catalog::ActionRequest,
    ) -> Result<Result<catalog::Outcome, catalog::Refusal>, Failure> {
        let command = catalog::Command::Act(request);
        let owner = Catalog::partition(&command);
        let is_elsewhere = self.0.context.owning_group(owner, self.0.id) != self.0.id;
        let result = self.submit(key, command).await?;
        if is_elsewhere && let Ok(outcome) = &result {
            self.0.context.await_catalog_update(outcome).await;
        }
        Ok(result)
    }

    /// Submits an accounts command.
    ///
    /// # Errors
    /// See [`submit`](Self::submit).
    pub async fn submit_accounts(
        &self,
        key: Option<RequestKey>,
        command: accounts::Command,
    ) -> Result<Result<accounts::Outcome, accounts::Refusal>, Failure> {
        self.submit(key, command).await
    }

    /// Submits a directory command.
    ///
    /// # Errors
    /// See [`submit`](Self::submit).
    pub async fn submit_directory(
        &self,
        key: Option<RequestKey>,
        command: directory::Command,
    ) -> Result<Result<directory::Outcome, directory::Refusal>, Failure> {
        self.submit(key, command).await
    }

    /// Submits a reviews command.
    ///
    /// # Errors
    /// See [`submit`](Self::submit).
    pub async fn submit_reviews(
        &self,
        command: reviews::Command,
    ) -> Result<Result<reviews::Outcome, reviews::Refusal>, Failure> {
        self.submit(None, command).await
    }

    /// Submits a messages command.
    ///
    /// # Errors
    /// See [`submit`](Self::submit).
    pub async fn submit_messages(
        &self,
        command: messages::Command,
    ) -> Result<Result<messages::Outcome, messages::Refusal>, Failure> {
        self.submit(None, command).await
    }

    /// Submits a support command.
    ///
    /// # Errors
    /// See [`submit`](Self::submit).
    pub async fn submit_support(
        &self,
        key: Option<RequestKey>,
        command: support::Command,
    ) -> Result<Result<support::Outcome, support::Refusal>, Failure> {
        self.submit(key, command).await
    }

    /// Submits a webhooks command.
    ///
    /// # Errors
    /// See [`submit`](Self::submit).
    pub async fn submit_webhooks(
        &self,
        command: webhooks::Command,
    ) -> Result<Result<webhooks::Outcome, webhooks::Refusal>, Failure> {
        self.submit(None, command).await
    }

    /// Proposes a command locally, or forwards it to the leader of the owning group.
    ///
    /// A forwarded command follows a moving venue to its new group. A local rejection is returned to the
    /// caller instead, because the command may be based on local reads that are now stale.
    #[compile_once]
    async fn propose(&self, command: &Command) -> Result<Answer, Failure> {
        let again = command.may_repeat();
        crate::audit_notes::note_command();
        let context = &self.0.context;
        let encoded = command.encode();
        let partition = command.partition();
        // Most commands are local, and need not allocate the much larger future that forwards them.
        if self.leads(context.owning_group(partition, self.0.id)) {
            self.require_level(command.level()).await?;
            let pending = self.0.pending_keys.insert(command);
            if let Some(cost) = context.pacer.observe(command) {
                context.pacer.admit(Lane::Commands, cost).await;
            }
            return pending.finish(self.propose_as_leader(encoded, again).await);
        }
        self.forward(command, partition, encoded, again).await
    }

    /// Proposes a command to this replica, which was the leader a moment ago; see [`follow_leader`].
    async fn propose_as_leader(&self, encoded: Bytes, again: bool) -> Result<Answer, Failure> {
        if !follow_leader::is_on() {
            return self.propose_locally(encoded).await;
        }
        let resend = || Box::pin(self.0.context.send_command(self.0.id, encoded.clone(), again));
        match self.propose_locally(encoded.clone()).await {
            Err(Failure::NotHome { .. }) => resend().await,
            // If the second attempt fails too, the first may still commit.
            Err(Failure::OutcomeUnknown) if again => resend().await.or(Err(Failure::OutcomeUnknown)),
            result => result,
        }
    }

    #[compile_once]
    async fn forward(
        &self,
        command: &Command,
        partition: Partition,
        encoded: Bytes,
        again: bool,
    ) -> Result<Answer, Failure> {
        let context = &self.0.context;
        let ask = || async {
            let group = context.owning_group(partition, self.0.id);
            if self.leads(group) || self.has_taken_over(partition, group) {
                return AttemptOutcome::Answered(match self.require_level(command.level()).await {
                    Ok(()) => {
                        let pending = self.0.pending_keys.insert(command);
                        pending.finish(self.propose_as_leader(encoded.clone(), again).await)
                    }
                    Err(failure) => Err(failure),
                });
            }
            match context.send_command(group, encoded.clone(), again).await {
                Ok(answer) if answer.is_transient() => AttemptOutcome::Moved(Ok(answer)),
                answered => AttemptOutcome::Answered(answered),
            }
        };
        let traces = context.traces.to_attach(command);
        let deadline = move_retry::default_deadline();
        crate::trace::with_attached_traces(traces, retry_while_moving(&context.views, deadline, ask)).await
    }

    /// Returns whether commands for `group` are proposed to this replica instead of being forwarded.
    fn leads(&self, group: GroupId) -> bool {
        group == self.0.id && (self.is_leader() || self.0.context.home_client.is_standalone())
    }

    /// Returns whether this leader already owns a venue that the directory still places in the solo group `listed`.
    /// The venue's outbox tasks resume at the cutover. A shared group redirects their commands, but a lost box office
    /// never responds.
    fn has_taken_over(&self, partition: Partition, listed: GroupId) -> bool {
        let Partition::Venue(venue) = partition else { return false };
        let view = self.0.context.views.current();
        let is_outdated = |placement: &Placement| {
            let state = self.snapshot().and_then(|state| Ok(state.ledger()?.migration_state(venue)?));
            state.is_ok_and(|state| state.is_selling() && state.ownership_epoch() > Some(placement.epoch))
        };
        self.leads(self.0.id)
            && view.groups().get(&listed).is_some_and(|group| group.kind == GroupKind::Solo)
            && view.placements().get(&venue).is_some_and(is_outdated)
    }

    /// Returns whether this group sells a venue, according to this replica's state.
    ///
    /// # Errors
    /// If reading the state fails.
    pub fn sells_venue(&self, venue: u32) -> Result<bool, Failure> {
        Ok(self.snapshot()?.ledger()?.migration_state(venue)?.is_selling())
    }

    /// Proposes an encoded command from another node. A command that this node cannot decode never reaches the log.
    pub(crate) async fn check_and_propose(&self, command: Bytes) -> Result<Answer, Failure> {
        let pacer = &self.0.context.pacer;
        let (cost, pending) = match Command::decode(&command) {
            Some(read) => {
                self.require_level(read.level()).await?;
                (pacer.observe(&read), self.0.pending_keys.insert(&read))
            }
            None => return Err(Failure::TooNew { group: self.0.id, level: self.0.group.level() }),
        };
        if let Some(cost) = cost {
            pacer.admit(Lane::Commands, cost).await;
        }
        pending.finish(self.propose_locally(command).await)
    }

    /// Submits a ledger command directly to `group`, without routing by partition.
    ///
    /// # Errors
    /// If there is no response. A rejected command is returned as `Ok`.
    pub async fn submit_ledger_to_group(
        &self,
        group: GroupId,
        command: marquee_ledger::Command,
    ) -> Result<marquee_ledger::Answer, Failure> {
        let answer = self.propose_to_group(group, Command::Ledger(Request { key: None, command })).await?;
        if let Answer::Ledger(answer) = answer { Ok(answer) } else { Err(unexpected_answer(&answer, group)) }
    }

    /// Submits a step of a shard move directly to `group`.
    pub(crate) async fn submit_shard_step(
        &self,
        group: GroupId,
        command: shards::Command,
    ) -> Result<CommandResult<Shards>, Failure> {
        let answer = self.propose_to_group(group, Command::Shards(command)).await?;
        Shards::decision(answer).map_err(|other| unexpected_answer(&other, group))
    }

    /// Proposes a command that is safe to retry to `group`, without routing by partition.
    async fn propose_to_group(&self, group: GroupId, command: Command) -> Result<Answer, Failure> {
        let context = &self.0.context;
        let replica = context
            .replica(group)
            .filter(|replica| replica.is_leader() || context.home_client.is_standalone());
        match replica {
            Some(replica) => {
                replica.require_level(command.level()).await?;
                replica.propose_as_leader(command.encode(), true).await
            }
            None => context.send_command(group, command.encode(), true).await,
        }
    }

    /// Fetches a group's status from its leader.
    ///
    /// # Errors
    /// If the leader does not respond.
    pub async fn fetch_group_status(&self, group: GroupId) -> Result<GroupStatus, Failure> {
        let reported = self.0.context.group_status(group, LEADER_STATUS_TIMEOUT).await;
        let reported = reported.filter(|(_status, is_homes)| *is_homes);
        reported.map(|(status, _is_homes)| status).ok_or(Failure::NotHome { group, home: None })
    }

    /// Returns the group's current sales limits, such as the maximum seats per hold.
    #[must_use]
    pub fn current_limits(&self) -> Limits {
        let (_level, reported) = *self.0.leader_rules.read();
        reported
            .filter(|_limits| self.is_replaced())
            .or_else(|| self.limits().ok().flatten())
            .unwrap_or_else(|| self.initial_limits())
    }

    /// Returns the sales limits in this node's configuration, which a new group starts with.
    #[must_use]
    pub fn initial_limits(&self) -> Limits {
        self.0.ledger.into()
    }

    /// Proposes a locally encoded command to this group, without forwarding.
    ///
    /// # Errors
    /// If there is no response.
    #[compile_once]
    pub async fn propose_locally(&self, command: Bytes) -> Result<Answer, Failure> {
        if self.0.context.pacer.take_sync_request() {
            self.0.group.request_early_sync();
        }
        self.0.group.propose(command).await.map_err(|error| from_propose_error(self.0.id, error))
    }

    /// Resolves once local reads reflect every command that any node answered before this call. The first
    /// barrier of a read that another node forwarded covers the commands answered before that node sent it.
    ///
    /// # Errors
    /// If this node is not the leader.
    #[compile_once]
    pub async fn read_barrier(&self) -> Result<(), Failure> {
        let passed = match read_witness::take(self.0.id) {
            Some(witness) => self.0.group.witnessed_read_barrier(witness.node, witness.vote).await,
            None => self.0.group.read_barrier().await,
        };
        passed.map_err(|error| from_propose_error(self.0.id, error))
    }

    /// Returns the group's status as this replica sees it.
    #[must_use]
    pub fn status(&self) -> GroupStatus {
        let metrics = self.0.group.metrics();
        let members = self.0.group.members();
        let stalled_ms = u64::try_from(self.0.group.stalled_for().as_millis()).ok();
        let stalled_ms = stalled_ms.filter(|ms| *ms > crate::rpc::COMMIT_STALL_MS_MAX);
        GroupStatus {
            home: metrics.home,
            term: metrics.term,
            voters: members.voters,
            learners: members.learners,
            lags: self.0.group.replica_lags(),
            log_index: metrics.last_index,
            applied_index: metrics.applied_index,
            durable_index: metrics.durable_index,
            commands_waiting: metrics.commands_waiting as u64,
            commands: metrics.commands,
            quorum_silent_ms: metrics.quorum_silent_ms.max(stalled_ms),
            conflicts: self.open_conflicts().unwrap_or_default(),
            paused_venues: self.paused_venues().map_or(0, |venues| venues.len()),
            restore_point_ms: self.restore_point_ms().unwrap_or_default(),
            level: self.0.group.level(),
            limits: self.limits().unwrap_or_default(),
            time_ahead_ms: self.time_ahead_ms(),
        }
    }

    /// Returns the group's sales limits, if a command has set them.
    fn limits(&self) -> Result<Option<Limits>, Failure> {
        Ok(self.snapshot()?.ledger()?.limits()?)
    }

    fn restore_point_ms(&self) -> Result<Option<u64>, Failure> {
        Ok(self.snapshot()?.ledger()?.paused_restore_point_ms()?)
    }

    /// Returns the groups that may have orders. A box office without venues is left out, because after a takeover it
    /// may never respond again.
    #[must_use]
    pub fn selling_groups(&self) -> Vec<GroupId> {
        let view = self.0.context.views.current();
        // A standalone node's group is not in the directory.
        if view.groups().is_empty() {
            return vec![self.0.id];
        }
        let has_venues = |id: GroupId| {
            id == directory::DIRECTORY_GROUP
                || view.placements().values().any(|placement| placement.group == id)
        };
        let groups = view.groups().values().filter(|group| !group.is_written_off());
        groups
            .filter(|group| group.kind != GroupKind::Solo || has_venues(group.id))
            .map(|group| group.id)
            .collect()
    }

    /// Returns the numbers of this group's venues whose online sales are paused after a rollback.
    ///
    /// # Errors
    /// If reading the state fails.
    pub fn paused_venues(&self) -> Result<Vec<u32>, Failure> {
        Ok(self.snapshot()?.ledger()?.paused_venues()?)
    }

    /// Returns the number of unresolved conflicts for each venue taken over from this group.
    fn open_conflicts(&self) -> Result<BTreeMap<u32, u64>, Failure> {
        let snapshot = self.snapshot()?;
        let ledger = snapshot.ledger()?;
        let mut open = BTreeMap::new();
        for (venue, standing) in ledger.migration_states()? {
            if let MigrationPhase::Yielded(_) = standing.stage {
                open.insert(venue, ledger.open_conflict_count(venue)?);
            }
        }
        Ok(open)
    }

    /// Returns a snapshot that includes every command this node answered before the call. Callers share it
    /// until the next commit, so this is cheap.
    ///
    /// # Errors
    /// If reading the state fails.
    pub fn snapshot(&self) -> Result<Snapshot, Failure> {
        let wrap = |state| LedgerSnapshot::new(state, self.0.namespace.clone());
        Ok(Snapshot(self.0.group.shared_snapshot(wrap)?))
    }

    /// Returns a version of a hall's seat map, from a local replica or else from the feed.
    ///
    /// # Errors
    /// If reading the state fails.
    pub fn seat_map(&self, hall: marquee_ledger::HallId, version: u32) -> Result<Option<SeatMap>, Failure> {
        if let Some(replica) = self.replica_for(Partition::Venue(hall.partition()))
            && let Some(map) = replica.snapshot()?.catalog().seat_map(hall, version)?
        {
            return Ok(Some(map));
        }
        Ok(self.0.context.spread.seat_map(hall, version))
    }

    /// Publishes all public data in this replica's state to the feed.
    ///
    /// # Errors
    /// If reading the state fails.
    pub fn publish_all(&self) -> Result<(), Failure> {
        let snapshot = self.snapshot()?;
        let all = snapshot.public_changes()?;
        let catalog = snapshot.catalog();
        let read_map = |hall, version| catalog.seat_map(hall, version);
        let spread = &self.0.context.spread;
        let stamp = snapshot.index()? + catalog.change_stamp_offset()?;
        let public_state = PublicState {
            stamp,
            all: &all,
            seat_maps: catalog.seat_maps()?,
            away: catalog.venues_elsewhere()?,
        };
        let mut supplements = snapshot.organizations().supplements()?;
        catalog.collect_supplements(&all, &mut supplements)?;
        Ok(spread.publish_all(self.0.id, public_state, &supplements, read_map)?)
    }

    /// Returns the time that a command proposed now would be evaluated at, in Unix milliseconds.
    #[must_use]
    pub fn now_ms(&self) -> u64 {
        self.0.group.now_ms().saturating_sub(self.0.ahead_ms.load(Ordering::Acquire))
    }

    /// Returns the node's clock, in Unix milliseconds.
    #[must_use]
    pub fn clock_ms(&self) -> u64 {
        (self.0.clock)()
    }

    /// Returns the time of the last command applied here, in Unix milliseconds, or 0 if there is none.
    #[must_use]
    pub fn last_command_ms(&self) -> u64 {
        self.0.group.last_timestamp_ms().saturating_sub(self.0.ahead_ms.load(Ordering::Acquire))
    }

    /// Returns how far the group's time is ahead of the clock, in milliseconds. This happens after a clock
    /// has run fast, and makes sales end early by that amount.
    #[must_use]
    pub fn time_ahead_ms(&self) -> u64 {
        let ahead_ms = self.now_ms().saturating_sub(self.clock_ms());
        if ahead_ms > CLOCK_TOLERANCE_MS { ahead_ms } else { 0 }
    }

    /// Resets the group's time to the clock, after an operator has confirmed the clock. Call this on the
    /// leader. Returns how far the time was ahead, in milliseconds.
    ///
    /// # Errors
    /// If there is no response.
    pub async fn reset_time_to_clock(&self) -> Result<u64, Failure> {
        let ahead_ms = self.time_ahead_ms();
        let limits = self.current_limits();
        // Write the entry even if nothing changes, to record the time of the confirmation.
        let limits = Limits { ahead_ms: limits.ahead_ms + ahead_ms, ..limits };
        let command = marquee_ledger::Command::SetLimits(limits);
        let answer = self.submit_ledger_to_group(self.0.id, command).await?;
        answer
            .result
            .map_err(|refusal| Failure::Broken(FatalError::Contradiction { what: refusal.to_string() }))?;
        Ok(ahead_ms)
    }

    /// Returns the in-memory catalog.
    #[must_use]
    pub fn catalog_cache(&self) -> &Arc<CatalogCache> {
        &self.0.context.copy
    }

    /// Stops accepting commands, and resolves once those in flight are answered.
    pub async fn close(self) {
        self.0.context.remove_replica(self.0.id);
        self.0.group.clone().close().await;
    }
}

impl Replica {
    /// Opens an in-memory, single-node directory group at the latest feature level, and its store, for tests.
    ///
    /// # Panics
    /// If the group fails to open.
    pub async fn in_memory() -> (Self, Store) {
        Self::in_memory_with_clock(Arc::new(|| 1)).await
    }

    /// Like [`in_memory`](Self::in_memory), but with a custom clock.
    ///
    /// # Panics
    /// If the group fails to open.
    #[allow(clippy::unwrap_used, reason = "test helper that panics on failure")]
    pub async fn in_memory_with_clock(clock: Clock) -> (Self, Store) {
        let (replica, store) = Self::in_memory_at_first_level(clock).await;
        replica.raise_feature_level().await.unwrap();
        (replica, store)
    }

    /// Like [`in_memory_with_clock`](Self::in_memory_with_clock), for tests of what happens before an upgrade ends.
    ///
    /// # Panics
    /// If the group fails to open.
    #[allow(clippy::unwrap_used, reason = "test helper that panics on failure")]
    #[compile_once]
    pub async fn in_memory_at_first_level(clock: Clock) -> (Self, Store) {
        use redb::backends::InMemoryBackend;

        let memory = InMemoryBackend::new;
        let options = marquee_replication::StoreOptions::new("memory");
        let store = Store::open_with(memory(), memory(), options).unwrap();
        let options = ReplicaOptions {
            group: GroupOptions::new(directory::DIRECTORY_GROUP, NodeId(1), Arc::clone(&clock)),
            network: GroupNetwork::standalone(),
            founds: true,
            ledger: marquee_ledger::Options::default(),
            level_max: levels::LATEST,
            clock: Arc::clone(&clock),
            context: NodeContext::standalone(clock),
        };
        (Self::open(&store, options, Vec::new()).await.unwrap(), store)
    }
}

impl CatalogSource for Replica {
    fn catalog(&self) -> &CatalogCache {
        self.catalog_cache()
    }

    fn stored_seat_map(&self, hall: marquee_ledger::HallId, version: u32) -> Result<Option<SeatMap>, String> {
        self.seat_map(hall, version).map_err(|failure| failure.to_string())
    }

    fn stored_area_counts(
        &self,
        id: marquee_ledger::PerformanceId,
    ) -> Result<Option<Vec<AreaCount>>, String> {
        let Some(replica) = self.replica_for(Partition::Venue(id.partition())) else { return Ok(None) };
        let counts = replica.snapshot().and_then(|state| Ok(state.ledger()?.area_counts(id)?));
        counts.map(Some).map_err(|failure| failure.to_string())
    }
}
