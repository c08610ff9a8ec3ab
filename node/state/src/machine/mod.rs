//! The state machine that each Raft group runs, composed of components.
//!
//! A log entry holds commands for any component, in arrival order. Ledger commands go to the ledger, which tracks
//! its own idempotency keys. All other components share one journal: a command repeated with the same key gets its
//! original answer, and every action of an organizer or operator becomes a link in a hash chain.
//!
//! Answers depend only on the log, never on a node's settings, clock, memory or version. The group's [feature
//! level](levels) selects the rules that differ between versions.
//!
//! [`CommitListener`]s are notified of an entry's changes after it is committed, never before. Changes that are
//! shared with every node go to the [`ChangePublisher`].
//!
//! **Architecture invariant**: [components](crate::component) cannot access each other, and the ledger cannot access
//! them.

mod codec;
mod components;
mod erased_tables;
mod handover_check;
#[cfg(test)]
mod join_tests;
mod placements;
mod row_counters;
mod subscribers;

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use bytes::Bytes;
use components::Components;
pub use components::{Answer, Command, RegisteredCommand, RegisteredComponent, accepted_answer, news};
pub use handover_check::check_untrusted_step;
use marquee_ledger::gift_cards::products::CardProduct;
use marquee_ledger::holds::category_counts::SeatCounter;
use marquee_ledger::store::command_log;
use marquee_ledger::store::read::Reader;
use marquee_ledger::waitlist::Party;
use marquee_ledger::{
    EventId, FatalError, HoldPreview, Journal, Ledger, LedgerEntry, Options, OrganizationId, PerformanceId,
    Request,
};
use marquee_replication::{Digest, DigestLookup, GroupId, Level, MachineError, TableSet, TableVisitor};
use placements::PlacementTracker;
use redb::WriteTransaction;
pub use subscribers::{
    ChangePublisher, CommitListener, PublicChange, PublicSnapshot, PublicSupplements, Subscribers,
};

use crate::accounts::Accounts;
use crate::audit::Audit;
use crate::catalog::entity::Venue;
use crate::catalog::{Catalog, LedgerAccess};
use crate::component::EntryContext;
use crate::directory::{Directory, SHARD_COUNT, ShardOccupancy};
use crate::messages::Messages;
use crate::organizations::Organizations;
use crate::partition::Partition;
use crate::reviews::Reviews;
use crate::sales_index::IndexWriter;
use crate::shards::{ShardState, Shards};
use crate::support::Support;
use crate::wallets::Wallets;
use crate::webhooks::Webhooks;
use crate::{levels, rollback};

/// The number of idempotency keys remembered for the non-ledger components.
const IDEMPOTENCY_KEYS_MAX: usize = 1 << 17;

/// The state machine of one group.
pub struct GroupStateMachine {
    group: GroupId,
    level_max: Level,
    ledger: Ledger,
    sales_index: IndexWriter,
    parts: Components,
    /// A second handle to the accounts, so that the directory can check which shards are in use.
    residents: Accounts,
    /// A second handle to the messages, so that the directory can check which shards are in use.
    messages: Messages,
    /// A second handle to the support conversations, so that the directory can check which shards are in use.
    conversations: Support,
    /// A second handle to the webhooks, so that the directory can check which shards are in use.
    endpoints: Webhooks,
    /// A second handle to the audit logs, so that the directory can check which shards are in use.
    audit: Audit,
    placed: PlacementTracker,
    journal: Journal,
    listeners: Vec<Arc<dyn CommitListener>>,
    publisher: Arc<dyn ChangePublisher>,
    /// See [`clock_offset_ms`](Self::clock_offset_ms).
    ahead_ms: Arc<AtomicU64>,
    ledger_changes: Vec<marquee_ledger::Change>,
    public: Vec<(u64, PublicChange)>,
    /// The name prefixes, without the namespace, of the tables from which the components' commands have erased data.
    erased_tables: BTreeSet<&'static str>,
    /// Whether messages were queued since the last commit.
    is_written: bool,
    /// Whether support e-mails became due since the last commit.
    is_answered: bool,
    /// Whether webhook deliveries became due since the last commit.
    is_reported: bool,
}

impl GroupStateMachine {
    /// Creates the state machine for a group.
    #[must_use]
    pub fn new(group: GroupId, options: Options, audience: Subscribers) -> Self {
        let namespace = group.table_prefix();
        let Subscribers { revocations, listeners, publisher } = audience;
        Self {
            group,
            level_max: levels::LATEST,
            ledger: Ledger::new(&namespace, options),
            sales_index: IndexWriter::new(&namespace, Arc::clone(&publisher)),
            parts: Components {
                catalog: Catalog::new(&namespace).into(),
                accounts: Accounts::new(&namespace, revocations).into(),
                audit: Audit::new(&namespace).into(),
                directory: Directory::new(&namespace).into(),
                reviews: Reviews::new(&namespace).into(),
                messages: Messages::new(&namespace).into(),
                organizations: Organizations::new(&namespace).into(),
                shards: Shards::new(&namespace).into(),
                support: Support::new(&namespace).into(),
                wallets: Wallets::new(&namespace).into(),
                webhooks: Webhooks::new(&namespace).into(),
            },
            residents: Accounts::new(&namespace, Arc::default()),
            messages: Messages::new(&namespace),
            conversations: Support::new(&namespace),
            endpoints: Webhooks::new(&namespace),
            audit: Audit::new(&namespace),
            placed: PlacementTracker::for_group(group),
            journal: Journal::new(&parts_journal_name(&namespace), IDEMPOTENCY_KEYS_MAX),
            listeners,
            publisher,
            ahead_ms: Arc::default(),
            ledger_changes: Vec::new(),
            public: Vec::new(),
            erased_tables: BTreeSet::new(),
            is_written: false,
            is_answered: false,
            is_reported: false,
        }
    }

    /// Returns a shared handle to the group's clock correction: how many milliseconds the log's timestamps
    /// are ahead of the real time. Code outside the state machine subtracts it from log timestamps.
    #[must_use]
    pub fn clock_offset_ms(&self) -> Arc<AtomicU64> {
        Arc::clone(&self.ahead_ms)
    }

    /// See [`Ledger::seat_counter`].
    #[must_use]
    pub fn seat_counter(&self) -> Arc<SeatCounter> {
        self.ledger.seat_counter()
    }

    /// Caps the supported feature level, to behave like an earlier version.
    #[must_use]
    pub fn with_max_level(self, level_max: Level) -> Self {
        Self { level_max, ..self }
    }

    /// Predicts the result of a ledger request; see [`Ledger::preview_hold`].
    #[must_use]
    pub fn preview_hold(&self, request: &Request, arrived_ms: u64) -> HoldPreview {
        let venue = request.command.partition();
        if venue.is_some_and(|venue| self.placed.is_venue_elsewhere(Partition::Venue(venue))) {
            return HoldPreview::Undecided;
        }
        self.ledger.preview_hold(request, arrived_ms)
    }

    /// See [`Ledger::can_seat_party`].
    #[must_use]
    pub fn can_seat_party(&self, performance: PerformanceId, party: &Party) -> bool {
        self.ledger.can_seat_party(performance, party)
    }

    /// Returns whether this group sells `venue` and its ledger has no response for `key`.
    #[must_use]
    pub fn is_key_unused(&self, venue: u32, key: marquee_ledger::RequestKey) -> bool {
        !self.placed.is_venue_elsewhere(Partition::Venue(venue)) && self.ledger.is_key_unused(venue, key)
    }

    fn open_parts(&mut self, state: &WriteTransaction) -> Result<(), FatalError> {
        self.ledger_changes.clear();
        self.public.clear();
        self.ledger.open(state)?;
        self.ahead_ms.store(self.ledger.clock_correction_ms(), Ordering::Release);
        self.journal.open(state)?;
        self.publish_opened_parts(state)?;
        self.sales_index.open(state, &self.ledger)
    }

    /// Loads the components, and passes all their public records to the publisher.
    fn publish_opened_parts(&mut self, state: &WriteTransaction) -> Result<(), FatalError> {
        self.parts.open(state)?;
        self.placed.clear();
        self.placed.apply_changes(&self.parts.directory.changes);
        let mut all = Vec::new();
        self.parts.publish(0, |news| all.push(news));
        // The buffer held the whole catalog.
        self.parts.catalog.changes.shrink_to_fit();
        // The journal has an entry for every change to the components, so its last index dates the public data.
        let index = self.journal.head().index;
        let catalog = &self.parts.catalog.part;
        let stamp = index + catalog.change_stamp_offset();
        let away = catalog.venues_elsewhere();
        let supplements = self.take_supplements();
        self.publisher.opened(self.group, PublicSnapshot { index, stamp, all, away }, &supplements);
        Ok(())
    }

    fn take_supplements(&mut self) -> PublicSupplements {
        self.parts
            .organizations
            .part
            .take_supplements()
            .with_records_of(self.parts.catalog.part.take_supplements())
    }

    fn apply_entry(
        &mut self,
        state: &WriteTransaction,
        at: marquee_replication::EntryPosition,
        commands: &[Bytes],
        answers: &mut Vec<Answer>,
    ) -> Result<(), FatalError> {
        let level = at.level;
        let at = marquee_ledger::LogPosition { index: at.index, now_ms: at.now_ms };
        let ahead_ms = self.ledger.clock_correction_ms();
        let mut ledger = self.ledger.begin_at_level(state, at, level)?;
        let sources = ledger.collect_sources();
        let parts_at = self.journal.begin(at)?;
        // Apply the same time correction as the ledger.
        let parts_at =
            marquee_ledger::LogPosition { now_ms: parts_at.now_ms.saturating_sub(ahead_ms), ..parts_at };
        let residents = ShardedParts {
            accounts: &self.residents,
            messages: &self.messages,
            conversations: &self.conversations,
            endpoints: &self.endpoints,
            audit: &self.audit,
            state,
        };
        let mut followed = 0;
        let mut is_recovery = false;
        for command in commands {
            let command = Command::decode(command);
            let _attribution = command.as_ref().map(|command| row_counters::for_command(command).enter());
            let answer = match command {
                Some(command) if self.placed.is_venue_elsewhere(command.partition()) => Answer::Elsewhere,
                Some(Command::Ledger(request)) => {
                    is_recovery |= rollback::republishes(&request.command, level);
                    Answer::Ledger(ledger.apply(&request)?)
                }
                Some(Command::Sandbox(rows)) => {
                    rows.apply(state, &self.group.table_prefix())?;
                    self.journal.record_unkeyed(command_log::hash_command(&rows), &[]);
                    self.erased_tables.extend(erased_tables::SANDBOX_TABLES);
                    // `Answer` has no variant for a command without a component.
                    Answer::Shards(Ok(ShardState::default()))
                }
                Some(command) => {
                    let mut sales = LedgerAdapter(&mut ledger);
                    let mut entry =
                        EntryContext { state, at: parts_at, level, sales: &mut sales, residents: &residents };
                    let answer = self.parts.apply(&mut self.journal, &self.placed, &mut entry, &command)?;
                    self.erased_tables.extend(erased_tables::erased_by(&command, &answer));
                    answer
                }
                None if level >= levels::STOP_ON_UNREADABLE => {
                    return Err(unreadable_command_error(at.index));
                }
                None => {
                    tracing::error!(index = at.index, "a command of the log cannot be read");
                    Answer::Unreadable
                }
            };
            for (performance, tiers) in ledger.take_sold_out_tiers()? {
                if let Some(change) = self.parts.catalog.part.set_sold_out_tiers(state, performance, tiers)? {
                    self.parts.catalog.changes.push(change);
                    // The journal's last entry dates the public data.
                    self.journal.record_unkeyed(performance.0, &[]);
                }
            }
            let directory = &self.parts.directory.changes;
            self.placed.apply_changes(&directory[followed..]);
            followed = directory.len();
            answers.push(answer);
        }
        if is_recovery {
            self.parts.catalog.part.skip_change_stamps(state, rollback::CHANGE_STAMP_GAP)?;
            self.journal.record_unkeyed(0, &[]);
        }
        self.journal.finish(state, &[])?;
        ledger.finish(&mut self.ledger_changes)?;
        self.sales_index.update(state, &self.ledger, &sources)?;
        self.ahead_ms.store(self.ledger.clock_correction_ms(), Ordering::Release);
        let stamp = at.index + self.parts.catalog.part.change_stamp_offset();
        let has_new_shard = !self.parts.shards.changes.is_empty();
        self.is_written |= has_new_shard || !self.parts.messages.changes.is_empty();
        self.is_answered |= has_new_shard || !self.parts.support.changes.is_empty();
        self.is_reported |= has_new_shard || !self.parts.webhooks.changes.is_empty();
        self.parts.publish(parts_at.now_ms, |news| self.public.push((stamp, news)));
        if is_recovery {
            // The complete state deletes lost records from the feed. The changes replace lost versions that only
            // another node has.
            self.publish_opened_parts(state)?;
            self.parts.open(state)?;
            self.parts.publish(0, |news| self.public.push((stamp, news)));
        }
        Ok(())
    }
}

impl marquee_replication::Machine for GroupStateMachine {
    type Answer = Answer;

    fn level_max(&self) -> Level {
        self.level_max
    }

    fn open(&mut self, state: &WriteTransaction) -> Result<(), MachineError> {
        self.open_parts(state).map_err(MachineError::from)
    }

    fn visit_tables<V: TableVisitor>(&self, visitor: &mut V) -> Result<(), MachineError> {
        let mut shown = TableVisitorAdapter(visitor);
        self.ledger.visit_tables(&mut shown)?;
        self.journal.visit_tables(&mut shown)?;
        self.parts.visit_tables(&mut shown)
    }

    #[inline(never)]
    fn table_set(&self) -> Result<TableSet, MachineError> {
        TableSet::collect(self)
    }

    /// Returns a function that computes the state's digest at a log index, from the hash chains of the
    /// ledger's journal and the components' journal. Each chain has a permanent link for every entry that changed
    /// its state or recorded an answer.
    fn digests(&self) -> DigestLookup {
        let namespace = self.group.table_prefix();
        Arc::new(move |state, index| {
            let ledger = Reader::open(state, &namespace)?.chain_link_up_to(index)?;
            let parts = command_log::link_upto(state, &parts_journal_name(&namespace), index)?;
            let mut hasher = blake3::Hasher::new();
            for link in [ledger, parts] {
                let (index, hash) =
                    link.map_or((0, command_log::GENESIS_HASH), |link| (link.index, link.hash));
                hasher.update(&index.to_le_bytes()).update(&hash);
            }
            Ok(Digest(*hasher.finalize().as_bytes()))
        })
    }

    fn apply(
        &mut self,
        state: &WriteTransaction,
        at: marquee_replication::EntryPosition,
        commands: &[Bytes],
        answers: &mut Vec<Answer>,
    ) -> Result<(), MachineError> {
        let _attribution = row_counters::for_step("entry").enter();
        self.apply_entry(state, at, commands, answers).map_err(MachineError::from)
    }

    fn maintain(&mut self, state: &WriteTransaction) -> Result<bool, MachineError> {
        let _attribution = row_counters::for_step("maintenance").enter();
        Ok(self.sales_index.build_step(state, &self.ledger)?)
    }

    fn take_erased_tables(&mut self) -> Vec<String> {
        self.take_erased_prefixes()
    }

    fn local_tables(&self) -> Vec<String> {
        vec![crate::sales_index::table_name(&self.group.table_prefix())]
    }

    fn committed(&mut self) {
        let _attribution = row_counters::for_step("commit").enter();
        if !self.public.is_empty() {
            let supplements = self.take_supplements();
            self.publisher.committed(self.group, std::mem::take(&mut self.public), &supplements);
        }
        if !self.ledger_changes.is_empty() {
            for listener in &self.listeners {
                listener.ledger_changed(&self.ledger_changes);
            }
            self.ledger_changes.clear();
        }
        if std::mem::take(&mut self.is_written) {
            self.listeners.iter().for_each(|listener| listener.messages_written());
        }
        if std::mem::take(&mut self.is_answered) {
            self.listeners.iter().for_each(|listener| listener.conversations_answered());
        }
        if std::mem::take(&mut self.is_reported) {
            self.listeners.iter().for_each(|listener| listener.webhooks_waiting());
        }
    }
}

/// Returns the name of the journal shared by the non-ledger components.
#[must_use]
pub fn parts_journal_name(namespace: &str) -> String {
    format!("{namespace}/parts_journal")
}

/// Adapts the replication layer's table visitor to the one that the components use.
struct TableVisitorAdapter<'v, V>(&'v mut V);

impl<V: TableVisitor> marquee_ledger::TableVisitor for TableVisitorAdapter<'_, V> {
    type Error = MachineError;

    fn table<K: redb::Key + 'static, W: redb::Value + 'static>(
        &mut self,
        definition: redb::TableDefinition<'_, K, W>,
    ) -> Result<(), MachineError> {
        self.0.table(definition)
    }
}

/// Lets the directory check which account shards contain data in the other components.
struct ShardedParts<'a> {
    accounts: &'a Accounts,
    messages: &'a Messages,
    conversations: &'a Support,
    endpoints: &'a Webhooks,
    audit: &'a Audit,
    state: &'a WriteTransaction,
}

impl ShardOccupancy for ShardedParts<'_> {
    fn occupied(&self) -> Result<BTreeSet<u32>, FatalError> {
        let mut empty: BTreeSet<u32> = (0..SHARD_COUNT).collect();
        self.retain_empty(&mut empty)?;
        Ok((0..SHARD_COUNT).filter(|shard| !empty.contains(shard)).collect())
    }

    fn retain_empty(&self, shards: &mut BTreeSet<u32>) -> Result<(), FatalError> {
        self.accounts.retain_empty(self.state, shards)?;
        let mut occupied = self.messages.shards(self.state)?;
        occupied.extend(self.conversations.shards(self.state)?);
        occupied.extend(self.endpoints.shards(self.state)?);
        // The other components take one lookup per shard, but the audit logs take one per organization.
        if !occupied.is_superset(shards) {
            occupied.extend(self.audit.shards(self.state)?);
        }
        shards.retain(|shard| !occupied.contains(shard));
        Ok(())
    }
}

/// Lets the catalog apply ledger commands within the current log entry.
struct LedgerAdapter<'e, 'l>(&'e mut LedgerEntry<'l>);

impl LedgerAccess for LedgerAdapter<'_, '_> {
    fn ask(
        &mut self,
        command: marquee_ledger::Command,
    ) -> Result<Result<marquee_ledger::Outcome, marquee_ledger::Refusal>, FatalError> {
        Ok(self.0.apply(&Request { key: None, command })?.result)
    }

    fn may_hide(&self, performance: PerformanceId) -> Result<bool, FatalError> {
        self.0.may_hide(performance)
    }

    fn may_have_tickets(&self, performance: PerformanceId) -> Result<bool, FatalError> {
        self.0.may_have_tickets(performance)
    }

    fn limit_quantities(
        &mut self,
        performance: PerformanceId,
        limits: &marquee_ledger::pricing::QuantityLimits,
    ) -> Result<(), FatalError> {
        let limits = limits.clone();
        let command = marquee_ledger::Command::LimitQuantities { performance, limits };
        self.ask(command).map(drop)
    }

    fn offer_cards(&mut self, performance: PerformanceId, product: &CardProduct) -> Result<bool, FatalError> {
        let product = Box::new(product.clone());
        let command = marquee_ledger::Command::OfferCards { performance, product };
        Ok(self.ask(command)?.is_ok())
    }

    fn record_seller(
        &mut self,
        venue: &Venue,
        event: EventId,
        seller: OrganizationId,
    ) -> Result<(), FatalError> {
        if self.0.level() >= levels::TRANSACTIONS {
            let command = marquee_ledger::Command::RecordSellers {
                venue: venue.id.partition(),
                venue_owner: OrganizationId::from_owner(venue.stamp.owner),
                events: vec![(event, seller)],
            };
            self.0.apply(&Request { key: None, command })?;
        }
        Ok(())
    }
}

fn unreadable_command_error(index: u64) -> FatalError {
    let what = format!(
        "entry {index} has a command that this version cannot read; install the version that the other nodes run"
    );
    FatalError::Contradiction { what }
}

#[cfg(test)]
mod tests {
    use marquee_ledger::RequestKey;
    use marquee_ledger::recovery::rollback::RollbackCause;
    use marquee_replication::{EntryPosition, Machine as _};
    use redb::Database;
    use redb::backends::InMemoryBackend;

    use super::*;
    use crate::directory::{self, NodeDescription};

    fn open_machine(state: &WriteTransaction) -> GroupStateMachine {
        let mut machine =
            GroupStateMachine::new(directory::DIRECTORY_GROUP, Options::default(), Subscribers::empty());
        machine.open(state).unwrap();
        machine
    }

    fn apply(
        machine: &mut GroupStateMachine,
        state: &WriteTransaction,
        index: u64,
        command: &Command,
    ) -> Answer {
        let at = EntryPosition { index, now_ms: index, level: Level::FIRST };
        let mut answers = Vec::new();
        machine.apply(state, at, &[command.encode()], &mut answers).unwrap();
        answers.remove(0)
    }

    fn node_description(name: &str) -> NodeDescription {
        NodeDescription {
            name: name.to_owned(),
            region: "eu".to_owned(),
            zone: "a".to_owned(),
            location: None,
            http: String::new(),
            quic: ([127, 0, 0, 1], 1).into(),
        }
    }

    #[test]
    fn recovery_publishes_every_record_again_above_the_lost_stamps() {
        let cause = RollbackCause::Recovery;
        for (level, is_republished) in [(Level(13), false), (levels::CLUSTER_CONTROL, true)] {
            let database = Database::builder().create_with_backend(InMemoryBackend::new()).unwrap();
            let state = database.begin_write().unwrap();
            let mut machine = open_machine(&state);
            let found = Directory::command(None, directory::Command::Found(node_description("one")));
            apply(&mut machine, &state, 1, &found);
            let records = std::mem::take(&mut machine.public).len();
            let entry = rollback::log_entry(directory::DIRECTORY_GROUP, cause, level, 2);
            let at = EntryPosition { index: 2, now_ms: 2, level };
            machine.apply(&state, at, &entry.commands, &mut Vec::new()).unwrap();
            let republished =
                machine.public.iter().filter(|(stamp, _change)| *stamp > rollback::CHANGE_STAMP_GAP);
            assert_eq!(republished.count(), if is_republished { records } else { 0 });
            assert_eq!(open_machine(&state).parts.catalog.part.change_stamp_offset() > 0, is_republished);
        }
    }

    #[test]
    fn directory_group_answers_elsewhere_for_venue_in_another_group() {
        let database = Database::builder().create_with_backend(InMemoryBackend::new()).unwrap();
        let state = database.begin_write().unwrap();
        let mut machine = open_machine(&state);
        let token = [7; 32];
        let steps = [
            directory::Command::Found(node_description("one")),
            directory::Command::IssueToken { hash: token, expires_ms: 1_000 },
            directory::Command::Join {
                token,
                facts: node_description("two"),
                group: directory::GroupKind::Shared,
            },
            directory::Command::PlaceVenue { group: GroupId(2) },
        ];
        let mut placed = Answer::Unreadable;
        for (index, command) in (1..).zip(steps) {
            placed = apply(&mut machine, &state, index, &Command::Directory { key: None, command });
        }
        let Answer::Directory(Ok(directory::Outcome::Placed(venue))) = placed else { panic!("{placed:?}") };

        let of = |owner| {
            let performance = PerformanceId::from_parts(1, owner, 1);
            let command = marquee_ledger::Command::CancelOrders { performance, limit: 1 };
            Command::Ledger(Request { key: Some(RequestKey { id: u128::from(owner), body: 1 }), command })
        };
        assert_eq!(apply(&mut machine, &state, 5, &of(venue)), Answer::Elsewhere);
        let unknown = apply(&mut machine, &state, 6, &of(venue + 1));
        assert!(
            matches!(unknown, Answer::Ledger(answer) if answer.result.is_err()),
            "no group has this venue"
        );

        let mut again = open_machine(&state);
        assert_eq!(
            apply(&mut again, &state, 7, &of(venue)),
            Answer::Elsewhere,
            "the placement is reloaded after a restart"
        );
    }

    #[test]
    fn join_is_idempotent_at_the_first_feature_level() {
        let database = Database::builder().create_with_backend(InMemoryBackend::new()).unwrap();
        let state = database.begin_write().unwrap();
        let mut machine = open_machine(&state);
        let token = [7; 32];
        let join = |body| {
            let group = directory::GroupKind::Shared;
            let command = directory::Command::Join { token, facts: node_description("two"), group };
            Command::Directory { key: Some(RequestKey { id: 7, body }), command }
        };
        let issue = directory::Command::IssueToken { hash: token, expires_ms: 1_000 };
        apply(&mut machine, &state, 1, &Command::Directory { key: None, command: issue });
        let first = join(1);
        let joined = apply(&mut machine, &state, 2, &first);
        assert!(matches!(joined, Answer::Directory(Ok(directory::Outcome::Joined(_)))), "{joined:?}");
        assert_eq!(
            apply(&mut machine, &state, 3, &first),
            joined,
            "a member's retry after a leader failure gets the same answer"
        );
        assert_eq!(
            apply(&mut machine, &state, 4, &join(2)),
            Answer::KeyReused,
            "the key is reused for a different request"
        );
    }

    #[test]
    fn unreadable_command_is_skipped_only_at_the_first_feature_level() {
        let database = Database::builder().create_with_backend(InMemoryBackend::new()).unwrap();
        let state = database.begin_write().unwrap();
        let mut machine = open_machine(&state);
        let mut apply = |index, level| {
            let at = EntryPosition { index, now_ms: index, level };
            let mut answers = Vec::new();
            let applied = machine.apply(&state, at, &[Bytes::from_static(b"?")], &mut answers);
            applied.map(|()| answers).map_err(|error| error.format_chain())
        };
        assert_eq!(apply(1, Level::FIRST), Ok(vec![Answer::Unreadable]));
        let stopped = apply(2, levels::STOP_ON_UNREADABLE).unwrap_err();
        assert!(stopped.contains("entry 2") && stopped.contains("install"), "{stopped}");
    }
}
