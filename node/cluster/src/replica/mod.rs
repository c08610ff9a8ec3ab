//! A group as the services see it: they ask it for changes and read its state.
//!
//! A change is a command, proposed to the group's log, applied, committed and only then answered; so whoever was answered
//! reads what they wrote. A command whose owner is another group goes to that group's home. A [`Failure`] says what is
//! known of a command without an answer. Reads come from a [`Snapshot`]: everything in it was so at one moment.

mod failure;
mod snapshot;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use bytes::Bytes;
pub use failure::Failure;
use failure::{failure, misplaced};
use marquee_ledger::migration::Stage;
use marquee_ledger::{Broken, Key, Limits, Request};
use marquee_replication::{
    Group, GroupError, GroupId, GroupNetwork, GroupOptions, HomeView, Level, NodeId, Store,
};
use marquee_state::accounts::{self, Accounts};
use marquee_state::catalog::{self, Catalog, CatalogCopy, SeatMap};
use marquee_state::directory::{self, Directory};
use marquee_state::levels;
use marquee_state::machine::{
    Answer, Audience, Command, Listed, Listener, Machine, decode_command, encode_command,
};
use marquee_state::messages::{self, Messages};
use marquee_state::part::{Decision, Part};
use marquee_state::partition::Partition;
use marquee_state::reviews::{self, Reviews};
use marquee_state::support::{self, Support};
use marquee_state::webhooks::{self, Webhooks};
pub use snapshot::Snapshot;
use tokio::sync::watch;

use crate::context::NodeContext;
use crate::following::{self, Asked, follow};
use crate::rpc::GroupStatus;
use crate::spread::Told;
use crate::workers::Worker;

/// How long a home may take to tell how its group does.
const HOME_MAX: Duration = Duration::from_millis(800);

/// A time that is no further ahead of the clock is right.
const TIME_SAME_MS: u64 = 5_000;

/// Tells the time in milliseconds since 1970.
pub type Clock = Arc<dyn Fn() -> u64 + Send + Sync>;

/// A replica of a group; where it is the group's home, changes are made here. Cheap to clone.
#[derive(Clone)]
pub struct Replica(Arc<Parts>);

struct Parts {
    group: Group<Machine>,
    id: GroupId,
    namespace: Arc<str>,
    context: Arc<NodeContext>,
    clock: Clock,
    /// How far the log's time is ahead of the right one.
    ahead_ms: Arc<AtomicU64>,
    ledger: marquee_ledger::Options,
    level_max: Level,
}

/// How a replica is opened.
#[derive(Clone)]
pub struct ReplicaOptions {
    /// How the group runs.
    pub group: GroupOptions,
    /// The way to its other replicas.
    pub network: Arc<GroupNetwork>,
    /// Whether this node founds the group, if it has no members yet.
    pub founds: bool,
    /// What the ledger keeps in memory, and the limits that a group begins with.
    pub ledger: marquee_ledger::Options,
    /// The highest level whose rules this node knows: [`levels::LATEST`], unless it stands for an earlier version.
    pub level_max: Level,
    /// Tells the time that commands are stamped with.
    pub clock: Clock,
    /// What the node's homes share.
    pub context: Arc<NodeContext>,
}

impl Replica {
    /// Opens this node's replica of a group. What it commits is told to `listeners`.
    ///
    /// # Errors
    /// When the storage failed or holds something else.
    pub async fn open(
        store: &Store,
        options: ReplicaOptions,
        listeners: Vec<Arc<dyn Listener>>,
    ) -> Result<Self, GroupError> {
        let ReplicaOptions { mut group, network, founds, ledger, level_max, clock, context } = options;
        let id = group.id;
        let audience = Audience {
            revocations: Arc::clone(&context.revocations),
            listeners,
            publisher: Arc::clone(&context.spread) as _,
        };
        let machine = Machine::new(id, ledger, audience).knowing(level_max);
        let ahead_ms = machine.ahead_ms();
        let (ahead, now_ms) = (Arc::clone(&ahead_ms), group.clock);
        group.clock = Arc::new(move || now_ms().saturating_add(ahead.load(Ordering::Acquire)));
        let group = match founds {
            true => Group::found(store, &network, group, machine).await?,
            false => Group::open(store, &network, group, machine).await?,
        };
        let namespace = id.namespace().into();
        let replica =
            Self(Arc::new(Parts { group, id, namespace, context, clock, ahead_ms, ledger, level_max }));
        replica.0.context.add(replica.clone());
        Ok(replica)
    }

    /// Which group.
    #[must_use]
    pub fn id(&self) -> GroupId {
        self.0.id
    }

    /// The group, for who looks after its replicas.
    #[must_use]
    pub fn group(&self) -> &Group<Machine> {
        &self.0.group
    }

    /// What the node's homes share.
    #[must_use]
    pub fn context(&self) -> &Arc<NodeContext> {
        &self.0.context
    }

    /// Who is home, as it changes.
    #[must_use]
    pub fn watch(&self) -> watch::Receiver<HomeView> {
        self.0.group.home()
    }

    /// Whether this node is home.
    #[must_use]
    pub fn is_home(&self) -> bool {
        self.0.group.home().borrow().is_home
    }

    /// Registers a background worker of this group.
    #[must_use]
    pub fn worker(&self, name: &'static str) -> Worker {
        self.0.context.workers.register(Some(self.0.id), name).following(self.watch())
    }

    /// Asks the ledger.
    ///
    /// # Errors
    /// When there is no answer; a refusal is an answer.
    pub async fn ledger(&self, request: Request) -> Result<marquee_ledger::Answer, Failure> {
        let again = request.key.is_some();
        let answered = self.propose(&Command::Ledger(request), again).await?;
        if answered.is_transient() {
            return Err(Failure::Moved { group: self.0.id });
        }
        if let Answer::Ledger(answer) = answered { Ok(answer) } else { Err(misplaced(&answered, self.0.id)) }
    }

    /// Asks a part of the state. With a key, the command can be repeated and gets its first answer.
    ///
    /// # Errors
    /// When there is no answer; a refusal is an answer.
    pub async fn ask<P: Listed>(
        &self,
        key: Option<Key>,
        command: P::Command,
    ) -> Result<Decision<P>, Failure> {
        let again = key.is_some() || P::may_repeat(&command);
        let answer = self.propose(&P::command(key, command), again).await?;
        if answer.is_transient() {
            return Err(Failure::Moved { group: self.0.id });
        }
        P::decision(answer).map_err(|other| misplaced(&other, self.0.id))
    }

    /// Asks the catalog, and waits until this node's copy has what was made.
    ///
    /// # Errors
    /// When there is no answer; a refusal is an answer.
    pub async fn catalog(
        &self,
        key: Option<Key>,
        command: catalog::Command,
    ) -> Result<Result<catalog::Outcome, catalog::Refusal>, Failure> {
        let owner = Catalog::partition(&command);
        let is_elsewhere = self.0.context.group(owner, self.0.id) != self.0.id;
        let result = self.ask::<Catalog>(key, command).await?;
        if is_elsewhere && let Ok(outcome) = &result {
            self.0.context.await_copy(outcome).await;
        }
        Ok(result)
    }

    /// Asks the accounts.
    ///
    /// # Errors
    /// As [`ask`](Self::ask).
    pub async fn accounts(
        &self,
        key: Option<Key>,
        command: accounts::Command,
    ) -> Result<Result<accounts::Outcome, accounts::Refusal>, Failure> {
        self.ask::<Accounts>(key, command).await
    }

    /// Asks the directory.
    ///
    /// # Errors
    /// As [`ask`](Self::ask).
    pub async fn directory(
        &self,
        key: Option<Key>,
        command: directory::Command,
    ) -> Result<Result<directory::Outcome, directory::Refusal>, Failure> {
        self.ask::<Directory>(key, command).await
    }

    /// Asks the reviews.
    ///
    /// # Errors
    /// As [`ask`](Self::ask).
    pub async fn reviews(
        &self,
        command: reviews::Command,
    ) -> Result<Result<reviews::Outcome, reviews::Refusal>, Failure> {
        self.ask::<Reviews>(None, command).await
    }

    /// Asks the messages.
    ///
    /// # Errors
    /// As [`ask`](Self::ask).
    pub async fn messages(
        &self,
        command: messages::Command,
    ) -> Result<Result<messages::Outcome, messages::Refusal>, Failure> {
        self.ask::<Messages>(None, command).await
    }

    /// Asks the conversations with support.
    ///
    /// # Errors
    /// As [`ask`](Self::ask).
    pub async fn support(
        &self,
        key: Option<Key>,
        command: support::Command,
    ) -> Result<Result<support::Outcome, support::Refusal>, Failure> {
        self.ask::<Support>(key, command).await
    }

    /// Asks the webhooks.
    ///
    /// # Errors
    /// As [`ask`](Self::ask).
    pub async fn webhooks(
        &self,
        command: webhooks::Command,
    ) -> Result<Result<webhooks::Outcome, webhooks::Refusal>, Failure> {
        self.ask::<Webhooks>(None, command).await
    }

    /// Proposes a command here, or sends it to its owner's home. `again` says that it may be sent more than once.
    ///
    /// One for a venue on the move is sent to its next home as soon as that is known; but what is refused here goes back
    /// to who asks, who may have read here what is not so any more.
    async fn propose(&self, command: &Command, again: bool) -> Result<Answer, Failure> {
        let context = &self.0.context;
        let encoded = encode_command(command);
        let ask = || async {
            let group = context.group(Partition::of(command), self.0.id);
            if group == self.0.id && (self.is_home() || context.home_client.is_lone()) {
                return Asked::Answered(match self.check_level(command) {
                    Ok(()) => self.propose_here(encoded.clone()).await,
                    Err(too_new) => Err(too_new),
                });
            }
            match context.command(group, encoded.clone(), again).await {
                Ok(answer) if answer.is_transient() => Asked::Moved(Ok(answer)),
                answered => Asked::Answered(answered),
            }
        };
        follow(&context.views, following::deadline(), ask).await
    }

    /// Whether this group sells a venue's seats, as far as this replica has come.
    ///
    /// # Errors
    /// When the storage failed.
    pub fn sells(&self, venue: u32) -> Result<bool, Failure> {
        Ok(self.snapshot()?.ledger()?.standing(venue)?.sells())
    }

    /// Proposes a command that came encoded from another node, if this one can read it: what cannot be read never reaches
    /// the log.
    ///
    /// # Errors
    /// When there is no answer.
    pub async fn propose_sent(&self, command: Bytes) -> Result<Answer, Failure> {
        match decode_command(&command) {
            Some(read) => self.check_level(&read)?,
            None => return Err(Failure::TooNew { group: self.0.id, level: self.0.group.level() }),
        }
        self.propose_here(command).await
    }

    /// Raises this group to the level that this node knows, if it is lower. To be called at home, once every replica knows
    /// the level. The group's limits become those given, unless a command has set any.
    ///
    /// # Errors
    /// When there is no answer.
    pub async fn raise(&self, limits: Limits) -> Result<(), Failure> {
        let (group, level_max) = (&self.0.group, self.0.level_max);
        if group.level() >= level_max {
            return Ok(());
        }
        let limits = self.snapshot()?.ledger()?.limits()?.unwrap_or(limits);
        let raised = group.raise(level_max, encode_command(&levels::raising(limits))).await;
        raised.map_err(|error| failure(self.0.id, error))?;
        tracing::info!(group = %self.0.id, level = %level_max, ?limits, "a group goes by later rules");
        Ok(())
    }

    /// The highest level whose rules this node knows.
    #[must_use]
    pub fn level_max(&self) -> Level {
        self.0.level_max
    }

    /// Asks a group's ledger for something that concerns all of it.
    ///
    /// # Errors
    /// When there is no answer; a refusal is an answer.
    pub async fn ledger_of(
        &self,
        group: GroupId,
        command: marquee_ledger::Command,
    ) -> Result<marquee_ledger::Answer, Failure> {
        let command = Command::Ledger(Request { key: None, command });
        let context = &self.0.context;
        let replica =
            context.replica(group).filter(|replica| replica.is_home() || context.home_client.is_lone());
        let answer = match replica {
            Some(replica) => {
                replica.check_level(&command)?;
                replica.propose_here(encode_command(&command)).await?
            }
            None => context.command(group, encode_command(&command), true).await?,
        };
        if let Answer::Ledger(answer) = answer { Ok(answer) } else { Err(misplaced(&answer, group)) }
    }

    /// How a group does, as its home tells.
    ///
    /// # Errors
    /// When the home does not answer.
    pub async fn status_of(&self, group: GroupId) -> Result<GroupStatus, Failure> {
        let told = self.0.context.group_status(group, HOME_MAX).await;
        let told = told.filter(|(_status, is_homes)| *is_homes);
        told.map(|(status, _is_homes)| status).ok_or(Failure::NotHome { group, home: None })
    }

    /// What the group allows just now.
    #[must_use]
    pub fn limits_now(&self) -> Limits {
        self.limits().ok().flatten().unwrap_or_else(|| self.first_limits())
    }

    /// The limits that this node's settings name, which a group begins with.
    #[must_use]
    pub fn first_limits(&self) -> Limits {
        self.0.ledger.into()
    }

    fn check_level(&self, command: &Command) -> Result<(), Failure> {
        let level = self.0.group.level();
        if levels::needed(command) > level {
            return Err(Failure::TooNew { group: self.0.id, level });
        }
        Ok(())
    }

    /// Proposes an encoded command of this node's to this group.
    ///
    /// # Errors
    /// When there is no answer.
    pub async fn propose_here(&self, command: Bytes) -> Result<Answer, Failure> {
        self.0.group.propose(command).await.map_err(|error| failure(self.0.id, error))
    }

    /// Resolves when reads from this node see everything that was answered before the call, by whatever node.
    ///
    /// # Errors
    /// When this node is not home.
    pub async fn read_barrier(&self) -> Result<(), Failure> {
        self.0.group.read_barrier().await.map_err(|error| failure(self.0.id, error))
    }

    /// How the group does, as this replica sees it.
    #[must_use]
    pub fn status(&self) -> GroupStatus {
        let (metrics, members) = (self.0.group.metrics(), self.0.group.members());
        GroupStatus {
            home: metrics.home,
            term: metrics.term,
            voters: members.voters,
            learners: members.learners,
            lags: self.0.group.lags(),
            log_index: metrics.last_index,
            applied_index: metrics.applied_index,
            durable_index: metrics.durable_index,
            commands_waiting: metrics.commands_waiting as u64,
            commands: metrics.commands,
            quorum_silent_ms: metrics.quorum_silent_ms,
            conflicts: self.open_conflicts().unwrap_or_default(),
            level: self.0.group.level(),
            limits: self.limits().unwrap_or_default(),
            time_ahead_ms: self.time_ahead_ms(),
        }
    }

    /// What the group allows, if a command has set it.
    fn limits(&self) -> Result<Option<Limits>, Failure> {
        Ok(self.snapshot()?.ledger()?.limits()?)
    }

    /// How many orders are in conflict, of each venue that was taken over from this group.
    fn open_conflicts(&self) -> Result<BTreeMap<u32, u64>, Failure> {
        let snapshot = self.snapshot()?;
        let ledger = snapshot.ledger()?;
        let mut open = BTreeMap::new();
        for (venue, standing) in ledger.standings()? {
            if let Stage::Yielded(_) = standing.stage {
                open.insert(venue, ledger.conflicts_open(venue)?);
            }
        }
        Ok(open)
    }

    /// The state just now: whatever this node answered before this call is in it.
    ///
    /// # Errors
    /// When the storage failed.
    pub fn snapshot(&self) -> Result<Snapshot, Failure> {
        let state = self.0.group.snapshot()?;
        Ok(Snapshot { state, namespace: Arc::clone(&self.0.namespace) })
    }

    /// The replica on this node that has a venue's things: this one, or that of the venue's group; none if this node has
    /// no replica of it.
    #[must_use]
    pub fn replica_for(&self, owner: Partition) -> Option<Self> {
        let group = self.0.context.group(owner, self.0.id);
        if group == self.0.id { Some(self.clone()) } else { self.0.context.replica(group) }
    }

    /// A version of a hall's seat map, from a replica or from the feed.
    ///
    /// # Errors
    /// When the storage failed.
    pub fn seat_map(&self, hall: marquee_ledger::HallId, version: u32) -> Result<Option<SeatMap>, Failure> {
        if let Some(replica) = self.replica_for(Partition::Venue(hall.partition()))
            && let Some(map) = replica.snapshot()?.catalog().seat_map(hall, version)?
        {
            return Ok(Some(map));
        }
        Ok(self.0.context.spread.seat_map(hall, version))
    }

    /// Tells the feed everything of this replica's state that every node may know.
    ///
    /// # Errors
    /// When the storage failed.
    pub fn publish_all(&self) -> Result<(), Failure> {
        let snapshot = self.snapshot()?;
        let (all, catalog) = (snapshot.news()?, snapshot.catalog());
        let read_map = |hall, version| catalog.seat_map(hall, version);
        let spread = &self.0.context.spread;
        let stamp = snapshot.index()? + catalog.news_lead()?;
        let told = Told { stamp, all: &all, seat_maps: catalog.seat_maps()?, away: catalog.away()? };
        Ok(spread.publish_all(self.0.id, told, read_map)?)
    }

    /// The time by which commands proposed just now are decided, in milliseconds since 1970.
    #[must_use]
    pub fn now_ms(&self) -> u64 {
        self.0.group.now_ms().saturating_sub(self.0.ahead_ms.load(Ordering::Acquire))
    }

    /// What the node's clock says, in milliseconds since 1970.
    #[must_use]
    pub fn clock_ms(&self) -> u64 {
        (self.0.clock)()
    }

    /// When the latest command in this replica's state was decided, in milliseconds since 1970; 0 before the first.
    #[must_use]
    pub fn decided_ms(&self) -> u64 {
        self.0.group.stamped_ms().saturating_sub(self.0.ahead_ms.load(Ordering::Acquire))
    }

    /// How far the group's time is ahead of the clock, in milliseconds: a clock that was ahead once did that. Sales end so much
    /// too early.
    #[must_use]
    pub fn time_ahead_ms(&self) -> u64 {
        let ahead_ms = self.now_ms().saturating_sub(self.clock_ms());
        if ahead_ms > TIME_SAME_MS { ahead_ms } else { 0 }
    }

    /// Sets the group's time to that of the clock, which an operator says is right; to be asked at home. Tells by how much it was
    /// ahead, in milliseconds.
    ///
    /// # Errors
    /// When there is no answer.
    pub async fn set_time(&self) -> Result<u64, Failure> {
        let (ahead_ms, limits) = (self.time_ahead_ms(), self.limits_now());
        // Written also when nothing changes: then it is known when this was.
        let limits = Limits { ahead_ms: limits.ahead_ms + ahead_ms, ..limits };
        let command = marquee_ledger::Command::SetLimits(limits);
        let answer = self.ledger_of(self.0.id, command).await?;
        answer
            .result
            .map_err(|refusal| Failure::Broken(Broken::Contradiction { what: refusal.to_string() }))?;
        Ok(ahead_ms)
    }

    /// The catalog in memory.
    #[must_use]
    pub fn catalog_copy(&self) -> &Arc<CatalogCopy> {
        &self.0.context.copy
    }

    /// Takes no more commands; resolves when those under way are answered.
    pub async fn close(self) {
        self.0.context.remove(self.0.id);
        self.0.group.clone().close().await;
    }
}

impl Replica {
    /// The directory's home on a node without peers, and the store below it, in memory: for tests of what uses a home.
    ///
    /// # Panics
    /// When the group does not open.
    pub async fn in_memory() -> (Self, Store) {
        Self::in_memory_at(Arc::new(|| 1)).await
    }

    /// The same by a clock of the test's.
    ///
    /// # Panics
    /// When the group does not open.
    #[allow(clippy::unwrap_used, reason = "a test that cannot go on says so by a panic")]
    pub async fn in_memory_at(clock: Clock) -> (Self, Store) {
        use redb::backends::InMemoryBackend;

        let memory = InMemoryBackend::new;
        let options = marquee_replication::StoreOptions::new("memory");
        let store = Store::open_with(memory(), memory(), options).unwrap();
        let options = ReplicaOptions {
            group: GroupOptions::new(directory::DIRECTORY, NodeId(1), Arc::clone(&clock)),
            network: GroupNetwork::alone(),
            founds: true,
            ledger: marquee_ledger::Options::default(),
            level_max: levels::LATEST,
            clock: Arc::clone(&clock),
            context: NodeContext::alone(clock),
        };
        (Self::open(&store, options, Vec::new()).await.unwrap(), store)
    }
}
