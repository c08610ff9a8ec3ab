//! The entry point for commands: opens the ledger, and passes each command to its feature's rules in `FEATURE/rules`.
//! `state_updates` has the updates that several features share.
//!
//! A [`Ledger`] is opened once. Each log entry is applied through a [`LedgerEntry`]:
//! [`begin`](Ledger::begin), one [`apply`](LedgerEntry::apply) per command, then
//! [`finish`](LedgerEntry::finish). Each command sees the effects of earlier commands in the same entry.
//!
//! Every command handler validates first and writes afterwards. The comment "All checks passed" marks the
//! boundary. A rejected command therefore leaves no partial changes and needs no rollback. The one earlier write
//! is `count_by_mailbox`, which upgrades a performance's ticket counts and is valid whatever the command's result.
//!
//! **Invariant**: the in-memory state matches the tables after `finish`. If any call returns [`FatalError`],
//! memory may be ahead of the tables. The caller must then abort the transaction and reopen the ledger before
//! using it again.

pub(crate) mod state_updates;

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::sync::Arc;

use marquee_schema::Level;
use redb::WriteTransaction;

use crate::change::Change;
use crate::checkout::order_input::NewOrder;
use crate::command::{Answer, Cancellation, Command, Outcome, Request, Secret};
use crate::holds::category_counts::SeatCounter;
use crate::holds::limits::{self, Limits};
use crate::ids::{CardId, PerformanceId};
use crate::legacy::Steps;
use crate::levels;
use crate::operations::migration::{ChangeTracker, MigrationAction, MigrationState};
use crate::orders::eligibility::Prohibition;
use crate::orders::history::Actor;
use crate::orders::rules::history::Cause;
use crate::packages::rules;
use crate::payments::rules::gateway_updates::GatewayUpdate;
use crate::pricing::PricingRefusal;
use crate::pricing::rules::stock;
use crate::refusal::Refusal;
use crate::store::cache::LedgerCache;
use crate::store::codec;
use crate::store::codec::AsLogged;
use crate::store::command_log::{ChainLink, Journal, KeyLookup, hash_command};
use crate::store::error::FatalError;
use crate::store::log_position::LogPosition;
use crate::store::sources::{SourceChanges, SourceTables};
use crate::store::tables::{TableNames, Tables};
use crate::store::visitor::TableVisitor;
use crate::waitlist::WaitlistRefusal;

/// Cache size, and the default [`Limits`] that apply until a command sets them.
///
/// Until then, all replicas of a group must use the same `keys_max`, `places_per_hold_max` and
/// `holds_per_holder_max`, because these values affect responses.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Options {
    /// Maximum number of idempotency keys remembered. At least half this many are always retained.
    pub keys_max: usize,
    /// Maximum total number of seats in cached performances. Each takes about 20 bytes.
    pub seats_cached_max: usize,
    /// Maximum number of seats per hold. Capped at
    /// [`TICKETS_PER_ORDER_MAX`](crate::ids::TICKETS_PER_ORDER_MAX).
    pub places_per_hold_max: u32,
    /// Maximum number of open holds per holder across all performances, or 0 for no limit.
    pub holds_per_holder_max: u32,
}

impl Default for Options {
    /// 1.8 million keys (about 21 MB), 4 million cached seats (about 80 MB), 100 seats per hold and unlimited
    /// holds.
    fn default() -> Self {
        // The key index has two hash maps. This value fills each one's 2^20 buckets to the maximum load
        // factor of 7/8.
        Self {
            keys_max: 2 * 7 * (1 << 20) / 8,
            seats_cached_max: 4_000_000,
            places_per_hold_max: 100,
            holds_per_holder_max: 0,
        }
    }
}

/// The ledger of one Raft group, with its in-memory caches and indexes.
pub struct Ledger {
    names: TableNames,
    pub(crate) options: Options,
    pub(crate) limits: Limits,
    pub(crate) journal: Journal,
    pub(crate) memory: LedgerCache,
    seat_counter: Arc<SeatCounter>,
    pub(crate) numbers: IdCounters,
}

/// A log entry that is being applied.
pub struct LedgerEntry<'a> {
    pub(crate) state: &'a WriteTransaction,
    pub(crate) tables: Tables<'a>,
    pub(crate) at: LogPosition,
    pub(crate) level: Level,
    pub(crate) steps: Steps,
    pub(crate) options: Options,
    pub(crate) names: &'a TableNames,
    pub(crate) limits: &'a mut Limits,
    /// Limits set by this entry. They take effect with the next entry.
    pub(crate) next_limits: Option<Limits>,
    pub(crate) journal: &'a mut Journal,
    pub(crate) memory: &'a mut LedgerCache,
    seat_counter: &'a SeatCounter,
    pub(crate) numbers: &'a mut IdCounters,
    pub(crate) notebook: Rc<ChangeTracker>,
    next_expiry_ms: u64,
    pub(crate) changes: Vec<Change>,
    /// The performances with waiting parties that the current command may have changed.
    pub(crate) waitlisted: BTreeSet<PerformanceId>,
    /// The performances with waiting seat claims that the current command may have changed.
    pub(crate) contested: BTreeSet<PerformanceId>,
    pub(crate) package_changes: rules::PackageChanges,
    pub(crate) released_claims: Vec<stock::ReleasedClaim>,
    /// The new card that takes the current command's refunds, with the secret of its code.
    pub(crate) credit: Option<(CardId, Secret)>,
    /// The tiers that were sold out before a performance's stock changed. `None` if the limits changed.
    pub(crate) sold_out_before: BTreeMap<PerformanceId, Option<Vec<String>>>,
    emits_webhook_events: bool,
    pub(crate) writes_to_all: bool,
    pub(crate) guards_counter_sales: bool,
}

/// The ledger's id and task counters. They are stored with each journal entry, in its `memo` bytes.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct IdCounters {
    /// Counter of the last id issued.
    pub(crate) id: u64,
    /// Number of the last outbox task.
    pub(crate) task: u64,
}

/// Reason for an early return from a command: a rejection or a fatal error.
pub(crate) enum ApplyError {
    Refused(Refusal),
    Broken(FatalError),
}

/// Result of a command handler.
pub(crate) type CommandResult = Result<Outcome, ApplyError>;

impl Ledger {
    /// Creates a ledger whose tables are in `namespace`. Call [`open`](Self::open) before use.
    #[must_use]
    pub fn new(namespace: &str, options: Options) -> Self {
        let names = TableNames::new(namespace);
        let journal = Journal::new(&names.journal, options.keys_max);
        let memory = LedgerCache::default();
        let numbers = IdCounters::default();
        let limits = options.into();
        Self { names, options, limits, journal, memory, seat_counter: Arc::default(), numbers }
    }

    /// Returns a shared handle through which readers get the free seats by category.
    #[must_use]
    pub fn seat_counter(&self) -> Arc<SeatCounter> {
        Arc::clone(&self.seat_counter)
    }

    /// Creates missing tables and loads the in-memory state: counters, recent idempotency keys and hold
    /// expiry times.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn open(&mut self, state: &WriteTransaction) -> Result<(), FatalError> {
        // Open the tables last: redb aborts the process if it finds a corrupt table list while tables are
        // open.
        self.limits =
            limits::read_in_transaction(state, &self.names.limits)?.unwrap_or_else(|| self.options.into());
        self.journal.set_key_capacity(self.limits.keys_max);
        self.journal.open(state)?;
        self.numbers = IdCounters::from_memo(self.journal.memo())?;
        self.seat_counter.clear();
        self.memory.reload(&Tables::open(state, &self.names, &Rc::default())?)
    }

    /// Passes every table to `visitor`, in a fixed order.
    ///
    /// # Errors
    /// Returns the visitor's error.
    pub fn visit_tables<V: TableVisitor>(&self, visitor: &mut V) -> Result<(), V::Error> {
        self.names.visit(visitor)
    }

    /// Begins a log entry of a group at [`Level::FIRST`]; see [`begin_at_level`](Self::begin_at_level).
    ///
    /// # Errors
    /// If the storage failed, or this entry or a later one was already applied.
    pub fn begin<'a>(
        &'a mut self,
        state: &'a WriteTransaction,
        at: LogPosition,
    ) -> Result<LedgerEntry<'a>, FatalError> {
        self.begin_at_level(state, at, Level::FIRST)
    }

    /// Begins a log entry under the rules of the group's feature level. The entry's time is `at.now_ms`, or
    /// the previous entry's time if that is later, minus the clock correction.
    ///
    /// # Errors
    /// Fails on a storage error, or if this entry or a later one was already applied.
    pub fn begin_at_level<'a>(
        &'a mut self,
        state: &'a WriteTransaction,
        at: LogPosition,
        level: Level,
    ) -> Result<LedgerEntry<'a>, FatalError> {
        let at = self.journal.begin(at)?;
        let at = LogPosition { now_ms: at.now_ms.saturating_sub(self.limits.ahead_ms), ..at };
        let notebook = ChangeTracker::new(self.memory.tracked_venues());
        Ok(LedgerEntry {
            state,
            tables: Tables::open(state, &self.names, &notebook)?,
            notebook,
            at,
            level,
            steps: Steps::at(level),
            options: self.options,
            names: &self.names,
            limits: &mut self.limits,
            next_limits: None,
            next_expiry_ms: self.memory.next_expiry_ms(),
            journal: &mut self.journal,
            memory: &mut self.memory,
            seat_counter: &self.seat_counter,
            numbers: &mut self.numbers,
            changes: Vec::new(),
            waitlisted: BTreeSet::new(),
            contested: BTreeSet::new(),
            package_changes: rules::PackageChanges::default(),
            released_claims: Vec::new(),
            credit: None,
            sold_out_before: BTreeMap::new(),
            emits_webhook_events: level >= levels::WEBHOOKS,
            writes_to_all: level >= levels::HOLDER_NOTIFICATIONS,
            guards_counter_sales: level >= levels::COUNTER_SALES,
        })
    }

    /// Opens the tables from which indexes are derived.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn source_tables<'t>(&self, state: &'t WriteTransaction) -> Result<SourceTables<'t>, FatalError> {
        SourceTables::open(state, &self.names)
    }

    /// Returns the number of performances whose seats are in memory.
    #[must_use]
    pub fn cached_performance_count(&self) -> usize {
        self.memory.inventory_count()
    }

    /// Returns the clock correction: how far log time is ahead of real time, in milliseconds.
    #[must_use]
    pub const fn clock_correction_ms(&self) -> u64 {
        self.limits.ahead_ms
    }

    /// Returns the last link of the hash chain. It is identical on replicas that applied the same entries.
    #[must_use]
    pub const fn chain_head(&self) -> ChainLink {
        self.journal.head()
    }

    /// Returns the venue's migration state in this group.
    #[must_use]
    pub fn migration_state(&self, venue: u32) -> MigrationState {
        self.memory.migration_state(venue).unwrap_or(MigrationState::NEVER_MIGRATED)
    }
}

impl LedgerEntry<'_> {
    /// Returns the group's feature level at this log entry. Any new rule that changes a response or a stored
    /// record must be gated on a feature level.
    #[must_use]
    pub const fn level(&self) -> Level {
        self.level
    }

    /// Collects the source rows that this entry writes from now on.
    #[must_use]
    pub fn collect_sources(&self) -> SourceChanges {
        self.notebook.collect_sources()
    }

    /// Turns webhook events ([`levels::WEBHOOKS`]) on or off for this entry, regardless of its feature level.
    pub const fn set_webhook_events(&mut self, sends_webhooks: bool) {
        self.emits_webhook_events = sends_webhooks;
    }

    /// Turns notifications about ticket transfers and late payment declines ([`levels::HOLDER_NOTIFICATIONS`]) on or off
    /// for this entry, regardless of its feature level.
    pub const fn set_holder_notifications(&mut self, writes: bool) {
        self.writes_to_all = writes;
    }

    /// Turns the safeguards for branch sales and reservations ([`levels::COUNTER_SALES`]) on or off for this
    /// entry, regardless of its feature level.
    pub const fn guard_counter_sales(&mut self, guards: bool) {
        self.guards_counter_sales = guards;
    }

    /// Applies a command. If its idempotency key is known, returns the stored response instead.
    ///
    /// # Errors
    /// Fails on a storage error or inconsistent records. See the module's invariant for how to recover.
    pub fn apply(&mut self, request: &Request) -> Result<Answer, FatalError> {
        let Request { key, command } = request;
        let index = self.at.index;
        if let Some(key) = key {
            match self.journal.find(self.state, *key)? {
                KeyLookup::Nothing => {}
                KeyLookup::Answered { index, answer } => {
                    return Ok(Answer { index, result: codec::decode_result(&answer)? });
                }
                KeyLookup::Reused => return Ok(Answer { index, result: Err(Refusal::KeyReused) }),
            }
        }
        if !self.owns_command_venues(command) {
            return Ok(Answer { index, result: Err(Refusal::Moved) });
        }
        self.released_claims.clear();
        let result = match self.dispatch_command(command) {
            Ok(outcome) => Ok(outcome),
            Err(ApplyError::Refused(refusal)) => Err(refusal),
            Err(ApplyError::Broken(broken)) => return Err(broken),
        };
        if !self.package_changes.is_empty() {
            self.finish_package_changes()?;
        }
        if !self.contested.is_empty() {
            self.fill_seat_claims()?;
        }
        if !self.waitlisted.is_empty() {
            self.offer_freed_seats()?;
        }
        match (key, &result) {
            // The client will repeat the request with a pass and the same key.
            (Some(_), Err(Refusal::PassRequired | Refusal::Waitlist(WaitlistRefusal::OffersPending))) => {}
            (Some(key), _) => {
                self.journal.record(*key, command.partition().unwrap_or(0), &codec::encode_result(&result));
            }
            // A rejected command without a key changed nothing and cannot be looked up, so it is not
            // journaled.
            (None, Err(_)) => {}
            (None, Ok(_)) => {
                self.journal.record_unkeyed(hash_command(&AsLogged(command)), &codec::encode_result(&result));
            }
        }
        Ok(Answer { index, result })
    }

    /// Writes the entry's buffered state and journal record, and appends its change events to `changes`.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn finish(mut self, changes: &mut Vec<Change>) -> Result<(), FatalError> {
        let first_change = changes.len();
        for performance in self.memory.take_changed_performances() {
            if let Some(inventory) = self.memory.cached_inventory(performance) {
                changes.extend(inventory.write_changes(&mut self.tables, performance)?.map(Change::Seats));
            }
        }
        self.write_sales_totals()?;
        self.tables.outbox.flush()?;
        changes.append(&mut self.changes);
        self.seat_counter.record(&changes[first_change..], |id| self.memory.peek_inventory(id));
        let next_expiry_ms = self.memory.next_expiry_ms();
        if next_expiry_ms != self.next_expiry_ms {
            changes.push(Change::NextExpiry(next_expiry_ms));
        }
        self.tables.write_tracked_changes(&self.notebook, self.at.index)?;
        self.memory.evict_past_performances(self.at);
        self.memory.evict_to_limit(self.options.seats_cached_max);
        self.journal.finish(self.state, &self.numbers.to_memo())?;
        if let Some(limits) = self.next_limits {
            limits::write(self.state, &self.names.limits, limits)?;
            if limits.keys_max != self.limits.keys_max {
                // Rebuild the key index, so that its contents depend only on the journal and `keys_max`.
                self.journal.set_key_capacity(limits.keys_max);
                self.journal.open(self.state)?;
            }
            *self.limits = limits;
        }
        Ok(())
    }

    fn dispatch_command(&mut self, command: &Command) -> CommandResult {
        match command {
            Command::DefineLayout { hall, version, layout } => self.define_layout(*hall, *version, layout),
            Command::OpenPerformance { performance, terms } => self.open_performance(*performance, terms),
            Command::AmendPerformance { performance, terms, keeps_kinds } => {
                self.amend_performance(*performance, terms, *keeps_kinds)
            }
            Command::WithdrawPerformance { performance } => self.withdraw_performance(*performance),
            Command::CancelPerformance { performance, reason } => {
                self.cancel_performance(*performance, reason)
            }
            Command::CancelOrders { performance, limit } => self.cancel_orders(*performance, *limit),
            Command::Announce { performance, from_ms } => self.announce_rescheduling(*performance, *from_ms),
            Command::AnnounceVenueChange { performances, change, .. } => {
                self.announce_venue_change(performances, *change)
            }
            Command::Kill { performance, seats, reason } => self.kill_seats(*performance, seats, reason),
            Command::Revive { performance, seats } => self.revive_seats(*performance, seats),
            Command::Promo(command) => self.apply_promo_command(command),
            Command::Hold(request) => self.place_hold(request, None),
            Command::WithPass { pass, hold, purchase: None } => self.place_hold(hold, Some(&**pass)),
            Command::Room(performance, command) => self.apply_room_command(*performance, command),
            Command::Waitlist(performance, command) => self.apply_waitlist_command(*performance, command),
            Command::ReleaseHold { hold, secret } => self.release_hold(*hold, *secret),
            Command::ExtendHold { hold, secret } => self.extend_hold(*hold, *secret),
            Command::Reprice(request) => self.reprice_hold(request, None),
            Command::ExpireHolds { limit } => self.expire_holds(*limit),
            Command::PlaceOrder(_) | Command::Buy { .. } | Command::WithPass { purchase: Some(_), .. } => {
                self.place_order(&NewOrder::from_command(command).ok_or(Refusal::UnknownHold)?)
            }
            Command::IssueComps(request) => self.issue_comps(request),
            Command::SettlePayment { order, result } => self.settle_payment(*order, result),
            Command::CancelTickets { order, tickets, ground, reason, by } => {
                let order = *order;
                let tickets = tickets.clone();
                let ground = *ground;
                let reason = reason.clone();
                let request =
                    Cancellation { order, tickets, ground, reason, by: *by, frees_used_seats: false };
                self.cancel_tickets(&request, false, None)
            }
            Command::Cancel(request) => self.cancel_tickets(request, true, None),
            Command::Exchange(request) => self.place_exchange_hold(request),
            Command::SettleDebt(settlement) => self.settle_debt(settlement),
            Command::ClosePeriod(closing) => self.close_period(closing),
            Command::CorrectBuyer(change) => self.correct_buyer(change),
            Command::ChangeBuyer(change) => self.change_buyer(change),
            Command::Document(command) => self.apply_document_command(command),
            Command::WithdrawMarketingConsent { order, by } => self.withdraw_marketing_consent(*order, *by),
            Command::RefundOrder { order, amount, reason, by } => {
                self.refund_order(*order, *amount, &[], &Cause::account(reason, *by, Actor::System))
            }
            Command::SettleRefund { order, refund, result } => self.settle_refund(*order, *refund, result),
            Command::NoteAtGateway { order, intent, name, amount, act } => {
                self.record_gateway_update(*order, GatewayUpdate { intent, name, amount: *amount, act: *act })
            }
            Command::NoteCall { order, call } => self.log_gateway_call(*order, call),
            Command::TransferTicket { ticket, to } => self.transfer_ticket(*ticket, to),
            Command::AcceptTicket { ticket, serial, holder, secret } => {
                self.accept_ticket(*ticket, *serial, holder, *secret)
            }
            Command::CallBackTicket { ticket } => self.cancel_ticket_transfer(*ticket),
            Command::Anonymise { orders, account, erasure } => {
                self.anonymize_orders(orders, *account, *erasure)
            }
            Command::JoinAccount { orders, email, account } => {
                self.link_guest_orders(orders, email, *account)
            }
            Command::FinishTasks { tasks } => self.finish_tasks(tasks),
            Command::Transfer(step) => self.apply_migration_step(step),
            Command::SetLimits(limits) => self.set_limits(*limits),
            Command::Restore(lost) => self.restore_order(lost),
            Command::RecordRollback { cause, clock_ms } => self.record_group_rollback(*cause, *clock_ms),
            Command::ReopenSales => self.reopen_sales(None),
            Command::RecoverPayment(lost) => self.recover_payment(lost),
            Command::RecoverRefunds { order, intent, refunds } => {
                self.recover_refunds(*order, intent, refunds)
            }
            Command::CountTurnover { performance, clock, limit } => {
                self.backfill_sales_totals(*performance, clock, *limit)
            }
            Command::CountViews { performance, views } => self.add_seat_map_views(*performance, *views),
            Command::RecordOnSale(record) => self.record_on_sale(record),
            Command::Office(office, act) => self.apply_office_command(*office, act),
            Command::AwaitTurn { order } => self.extend_hold_for_payment(*order),
            Command::NoteComing { order } => self.confirm_attendance(*order),
            Command::WithCreator { office, command, creator, team_version } => {
                self.enroll_with_creator(*office, command, *creator, *team_version)
            }
            Command::Card(command) => self.apply_card_command(command),
            Command::RefundToCredit { source, secret } => self.refund_to_credit(source, *secret),
            Command::Statement(command) => self.apply_statement(command),
            Command::PauseSales { venue, lost_since_ms } => self.record_divergence(*venue, *lost_since_ms),
            Command::RecordSellers { venue, venue_owner, events } => {
                self.record_sellers(*venue, *venue_owner, events)
            }
            Command::WithCampaign { command, campaign } => {
                let Some(mut placement) = NewOrder::from_command(command) else {
                    return Err(Refusal::UnexpectedCampaign.into());
                };
                placement.campaign = Some(campaign.clone());
                self.place_order(&placement)
            }
            Command::WithContact { command, contact } => self.apply_with_contact(command, None, contact),
            Command::WithCustomer { command, customer, contact } => {
                self.apply_with_contact(command, Some(*customer), contact)
            }
            Command::Customer(command) => self.apply_customer_command(command).map(Outcome::Customer),
            Command::ChangeAccountEmail(change) => self.change_account_email(change).map(Outcome::Customer),
            Command::CorrectContact(correction) => self.correct_contact(correction),
            Command::Order(placement) => self.place_order(placement),
            Command::JoinHolds { holds, extend } => self.join_holds(holds, *extend),
            Command::OrderHolds(request) => self.order_holds(request),
            Command::AddGuests(addition) => self.add_guests(addition),
            Command::IssuePaymentLink(request) => self.issue_payment_link(request),
            Command::RecordPayment(payment) => self.record_dated_payment(payment),
            Command::ReversePayment(reversal) => self.reverse_payment(reversal),
            Command::MarkRefundsPaid(payment) => self.mark_refunds_paid(payment),
            Command::TransactAtTill(request) => self.transact_at_till(request),
            Command::SettleAtTill(settlement) => self.settle_at_till(settlement),
            Command::CorrectAnswers(correction) => self.correct_answers(correction),
            Command::NameTickets(change) => self.name_tickets(change),
            Command::MoveSubscriber(request) => self.move_subscriber(request),
            Command::TransferTickets(transfer) => self.transfer_for_holder(transfer),
            Command::Invoice(request) => self.request_invoice(request),
            Command::Recovery(command) => self.apply_recovery(command),
            Command::AdoptPurchase { venue, orders, record, rows } => {
                self.adopt_purchase(*venue, orders, record.as_deref(), rows)
            }
            Command::ImportOrders(batch) => self.import_orders(batch),
            Command::UndoImport { import, by } => self.undo_import(*import, *by),
            Command::DecideMove { venue, epoch, decision } => self.decide_move(*venue, *epoch, *decision),
            Command::OfferCards { performance, product } => self.offer_cards(*performance, product),
            Command::HoldCards(request) => self.hold_cards(request),
            Command::Package(command) => self.apply_package_command(command),
            Command::EditCode(edit) => self.edit_code(edit),
            Command::LimitQuantities { performance, limits } => self.limit_quantities(*performance, limits),
            Command::SetCapacity(change) => self.set_capacity(change),
            Command::Refund(command) => self.apply_refund_command(command),
            Command::RemoveSandboxSales(step) => self.remove_sandbox_sales(step),
            Command::Discarded(command) => self.apply_discarded(command),
            Command::Merge { venue, step } => self.apply_merge_step(*venue, step),
            Command::ResizeHold(resize) => self.reprice_hold(&resize.repricing, Some(&resize.areas)),
            Command::CloseSellerPeriod(closing) => self.close_seller_period(closing),
            Command::ReportOpenCards { branch, allotment, open, decided } => {
                self.record_open_cards(*branch, *allotment, open, *decided)
            }
            Command::RecoverBranchSales(sales) => self.recover_branch_sales(sales),
            Command::ReopenVenueSales { venue } => self.reopen_sales(Some(*venue)),
        }
    }

    /// Returns whether this group sells every venue that the command concerns.
    fn owns_command_venues(&self, command: &Command) -> bool {
        if let Command::Anonymise { orders, .. } | Command::JoinAccount { orders, .. } = command {
            return orders.iter().all(|order| self.memory.sells_venue(order.partition()));
        }
        if let Command::Transfer(step) = command
            && matches!(step.act, MigrationAction::Adopt(_))
        {
            return self.memory.sells_venue(step.venue);
        }
        command.partition().is_none_or(|venue| self.memory.sells_venue(venue))
    }

    /// Returns the venue's migration state in this group.
    #[must_use]
    pub fn migration_state(&self, venue: u32) -> MigrationState {
        self.memory.migration_state(venue).unwrap_or(MigrationState::NEVER_MIGRATED)
    }

    fn set_limits(&mut self, limits: Limits) -> CommandResult {
        if let Some(mistake) = limits.validation_error() {
            return Err(Refusal::Invalid(mistake).into());
        }
        // All checks passed; no rejection past this point.
        self.apply_clock_correction(limits.ahead_ms)?;
        self.next_limits = Some(limits);
        Ok(Outcome::Done)
    }
}

impl IdCounters {
    fn to_memo(self) -> [u8; 16] {
        let mut memo = [0; 16];
        memo[..8].copy_from_slice(&self.id.to_le_bytes());
        memo[8..].copy_from_slice(&self.task.to_le_bytes());
        memo
    }

    fn from_memo(memo: &[u8]) -> Result<Self, FatalError> {
        if memo.is_empty() {
            return Ok(Self::default());
        }
        let ([id, task], []) = memo.as_chunks::<8>() else {
            return Err(FatalError::damaged("the counters in the journal are not two"));
        };
        Ok(Self { id: u64::from_le_bytes(*id), task: u64::from_le_bytes(*task) })
    }
}

/// Extracts the id counter from the `memo` bytes of a journal entry.
pub(crate) fn id_counter_from_memo(memo: &[u8]) -> Result<u64, FatalError> {
    Ok(IdCounters::from_memo(memo)?.id)
}

impl From<Refusal> for ApplyError {
    fn from(refusal: Refusal) -> Self {
        Self::Refused(refusal)
    }
}

impl From<PricingRefusal> for ApplyError {
    fn from(refusal: PricingRefusal) -> Self {
        Self::Refused(refusal.into())
    }
}

impl From<Prohibition> for ApplyError {
    fn from(prohibition: Prohibition) -> Self {
        Self::Refused(prohibition.into())
    }
}

impl<E: Into<FatalError>> From<E> for ApplyError {
    fn from(error: E) -> Self {
        Self::Broken(error.into())
    }
}
