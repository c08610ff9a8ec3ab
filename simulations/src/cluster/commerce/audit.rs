//! Checks the ledgers against the requests of the clients and the records of the gateway.
//!
//! Periodically, on every leader that sells the venue:
//!
//! * No number names two documents or two journal entries, even across a rollback. Every committed document counts as
//!   delivered.
//! * An order's lines sum to its total, each line is reversed at most once, and its documents bill the rest.
//! * No promo code covers more tickets than its limit.
//! * An exchange leaves either the old or the new tickets valid.
//! * No waiting party fits the free seats, or the seats that were offered to a later party.
//!
//! At the end, each order's journal entries sum to its money at the gateway, every acknowledged order has the total that
//! its buyer saw, and the acknowledged periods are consecutive.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::ops::{ControlFlow, Range};
use std::sync::Arc;

use marquee_ledger::accounting::{JournalAccount, JournalEntry, JournalSelection};
use marquee_ledger::command::Secret;
use marquee_ledger::documents::{Document, DocumentKind, DocumentNumber};
use marquee_ledger::money::PostingAccount;
use marquee_ledger::order::{OrderStatus, TicketStatus};
use marquee_ledger::read::Reader;
use marquee_ledger::waitlist::PartyEntry;
use marquee_ledger::{FatalError, Order, OrderId, PerformanceId};
use marquee_node::replica::{Failure, Replica};
use marquee_services::office::read_ledger;
use parking_lot::Mutex;

use super::buyers::Cart;
use super::venue::{LIMITED_PREFIX, USES_PER_CODE};
use crate::cluster::auditor::{Auditor, sells_performance, valid_amount};
use crate::cluster::gateway::PaymentTotals;
use crate::cluster::world::World;

/// The number of times that each outcome occurred.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct CommerceStats(BTreeMap<&'static str, u32>);

impl fmt::Display for CommerceStats {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let counts: Vec<_> = self.0.iter().map(|(outcome, count)| format!("{count} {outcome}")).collect();
        f.write_str(&counts.join(", "))
    }
}

/// The audit. Clones share the same records.
#[derive(Clone)]
pub(in crate::cluster) struct CommerceAudit {
    auditor: Auditor,
    records: Arc<Mutex<Records>>,
}

#[derive(Default)]
struct Records {
    /// The watched performances by venue.
    venues: BTreeMap<u32, Vec<PerformanceId>>,
    /// Whether no history is ever lost. Otherwise only the numbers of documents and journal entries are checked.
    keeps_history: bool,
    documents: BTreeMap<DocumentNumber, Document>,
    /// Journal entries by venue and number.
    journal: BTreeMap<(u32, u64), JournalEntry>,
    /// The total that the buyer of each acknowledged order saw.
    totals: BTreeMap<OrderId, i64>,
    cancel_requests: BTreeSet<(OrderId, usize)>,
    /// The time from each join request to its response, by the entry's secret.
    joins: BTreeMap<u128, Range<u64>>,
    /// The offers by the entry's secret.
    offers: BTreeMap<u128, Cart>,
    /// The last entries of the periods whose closing was acknowledged.
    closings: BTreeSet<u64>,
    stats: CommerceStats,
    violations: Vec<String>,
}

impl CommerceAudit {
    pub(in crate::cluster) fn new(auditor: Auditor) -> Self {
        Self { auditor, records: Arc::default() }
    }

    /// Starts auditing performances. `keeps_history` is `false` if the run has rollbacks.
    pub(in crate::cluster) fn watch(
        &self,
        performances: impl IntoIterator<Item = PerformanceId>,
        keeps_history: bool,
    ) {
        let mut records = self.records.lock();
        records.keeps_history = keeps_history;
        for performance in performances {
            records.venues.entry(performance.partition()).or_default().push(performance);
        }
    }

    pub(in crate::cluster) fn stats(&self) -> CommerceStats {
        self.records.lock().stats.clone()
    }

    /// Checks the venues that a replica sells. A deposed leader passes too, because its state was committed.
    pub(in crate::cluster) fn check_leader(&self, replica: &Replica) -> Result<(), Failure> {
        for (venue, performances) in self.venues_of(replica) {
            read_ledger(replica, |ledger| self.records.lock().check_venue(ledger, venue, &performances))?;
        }
        self.report_violations();
        Ok(())
    }

    /// Runs the checks that need empty outboxes.
    pub(super) fn check_final_state(&self, world: &World) {
        let (gateway, mut owners) = (world.gateway.totals_by_order(), 0);
        for leader in world.leaders().values() {
            for (venue, performances) in self.venues_of(&leader.replica) {
                let checked = read_ledger(&leader.replica, |ledger| {
                    let mut records = self.records.lock();
                    records.check_venue(ledger, venue, &performances)?;
                    records.check_books(ledger, venue, &gateway)
                });
                owners += usize::from(checked.is_ok());
            }
        }
        self.report_violations();
        if owners != 1 {
            self.auditor.record_violation(format!("the venue was audited in {owners} groups instead of one"));
        }
    }

    pub(super) fn count(&self, outcome: &'static str) {
        self.records.lock().count(outcome);
    }

    pub(super) fn has_counted(&self, outcome: &str) -> bool {
        self.records.lock().stats.0.contains_key(outcome)
    }

    pub(super) fn record_order(&self, order: OrderId, total: i64) {
        self.records.lock().totals.insert(order, total);
    }

    pub(super) fn record_cancel_request(&self, order: OrderId, index: u8) {
        self.records.lock().cancel_requests.insert((order, index.into()));
    }

    pub(super) fn record_join(&self, entry: Secret, pending_ms: Range<u64>) {
        self.records.lock().joins.insert(entry.0, pending_ms);
        self.count("waiting parties");
    }

    pub(super) fn record_closing(&self, last_entry: u64) {
        self.records.lock().closings.insert(last_entry);
        self.count("closed periods");
    }

    pub(super) fn offer(&self, entry: Secret) -> Option<Cart> {
        self.records.lock().offers.get(&entry.0).copied()
    }

    pub(super) fn last_journal_entry(&self) -> Option<u64> {
        self.records.lock().journal.last_key_value().map(|(key, _entry)| key.1)
    }

    fn venues_of(&self, replica: &Replica) -> BTreeMap<u32, Vec<PerformanceId>> {
        let mut venues = self.records.lock().venues.clone();
        venues.retain(|_venue, performances| performances.iter().all(|id| sells_performance(replica, *id)));
        venues
    }

    fn report_violations(&self) {
        let violations = std::mem::take(&mut self.records.lock().violations);
        violations.into_iter().for_each(|what| self.auditor.record_violation(what));
    }
}

impl Records {
    fn count(&mut self, outcome: &'static str) {
        *self.stats.0.entry(outcome).or_default() += 1;
    }

    fn check_venue(
        &mut self,
        ledger: &Reader<'_>,
        venue: u32,
        performances: &[PerformanceId],
    ) -> Result<(), FatalError> {
        let mut orders = Vec::new();
        for performance in performances {
            orders.extend(ledger.performance_orders(*performance, None, usize::MAX)?);
            self.check_waitlist(ledger, *performance)?;
        }
        for order in &orders {
            self.check_documents(order, ledger.order_documents(order.id)?);
        }
        for (number, entry) in read_journal(ledger, venue)? {
            let first = self.journal.entry((venue, number)).or_insert_with(|| entry.clone());
            if *first != entry {
                self.violations.push(format!("journal entry {number} was {first:?} and is now {entry:?}"));
            }
            if entry.lines.iter().map(|line| line.amount).sum::<i64>() != 0 {
                self.violations.push(format!("journal entry {number} does not balance: {entry:?}"));
            }
        }
        if self.keeps_history {
            let flaws = orders.iter().filter_map(|order| Some(format!("{}: {order:?}", check_lines(order)?)));
            self.violations.extend(flaws);
            self.check_codes(&orders);
            self.check_exchanges(&orders);
        }
        Ok(())
    }

    fn check_documents(&mut self, order: &Order, documents: Vec<Document>) {
        let billed: i64 = documents.iter().flat_map(|one| &one.lines).map(|line| line.net + line.tax).sum();
        let worth = valid_amount(order) - order.balance(PostingAccount::Fees);
        if self.keeps_history && !documents.is_empty() && billed != worth {
            self.violations.push(format!("{} is worth {worth}, but its documents bill {billed}", order.id));
        }
        for document in documents {
            let number = document.number;
            if document.order != order.id {
                self.violations.push(format!("{} lists document {number} of {}", order.id, document.order));
            }
            if let Some(first) = self.documents.get(&number) {
                if *first != document {
                    self.violations.push(format!("{number} names two documents: {first:?} and {document:?}"));
                }
                continue;
            }
            self.count(match document.kind {
                DocumentKind::Receipt => "receipts",
                DocumentKind::Invoice => "invoices",
                DocumentKind::CreditNote => "credit notes",
            });
            if number.epoch > 0 {
                self.count("documents after a rollback");
            }
            self.documents.insert(number, document);
        }
    }

    /// A code covers every ticket of its order. Canceled tickets keep their uses, and exchanges need none.
    fn check_codes(&mut self, orders: &[Order]) {
        let mut uses = BTreeMap::<&str, u32>::new();
        for order in orders.iter().filter(|order| was_booked(order) && order.replacement().is_none()) {
            if let Some(used) = order.pricing.as_ref().and_then(|pricing| pricing.code.as_ref()) {
                *uses.entry(used.code.as_str()).or_default() += order.tickets.len() as u32;
            }
        }
        for (code, tickets) in uses {
            if code.starts_with(LIMITED_PREFIX) && tickets > USES_PER_CODE {
                self.violations.push(format!("{code} has {USES_PER_CODE} uses but covers {tickets} tickets"));
            }
        }
    }

    fn check_exchanges(&mut self, orders: &[Order]) {
        let mut replaced = BTreeSet::new();
        for order in orders.iter().filter(|order| was_booked(order)) {
            let Some(old) = order.replacement() else { continue };
            for index in old.indices() {
                if !replaced.insert((old.order, index)) {
                    self.violations.push(format!("ticket {index} of {} was exchanged twice", old.order));
                }
            }
        }
        for order in orders {
            for (index, ticket) in order.tickets.iter().enumerate() {
                let (id, is_valid) = (order.id, ticket.status == TicketStatus::Valid);
                let should_be_valid = was_booked(order) && !replaced.contains(&(id, index));
                if is_valid && !should_be_valid {
                    self.violations
                        .push(format!("ticket {index} of {id} is valid but replaced or not booked"));
                } else if !is_valid && should_be_valid && !self.cancel_requests.contains(&(id, index)) {
                    self.violations
                        .push(format!("ticket {index} of {id} is void but not canceled or replaced"));
                }
            }
        }
    }

    /// Also collects the offers for their parties.
    fn check_waitlist(&mut self, ledger: &Reader<'_>, performance: PerformanceId) -> Result<(), FatalError> {
        let (offered, waiting): (Vec<PartyEntry>, Vec<PartyEntry>) =
            ledger.party_entries(performance)?.into_iter().partition(|entry| entry.offer.is_some());
        for entry in &offered {
            if let Some(id) = entry.offer
                && let Some(hold) = ledger.hold(id)?
            {
                let (secret, total, quantity) = (hold.secret, hold.total(), hold.places.len());
                self.offers.insert(entry.secret.0, Cart { performance, hold: id, secret, total, quantity });
            }
        }
        let free = ledger.performance(performance)?.map_or(0, |found| found.seats.free);
        let is_behind = ledger.waitlist(performance)?.is_behind;
        for entry in &waiting {
            if !is_behind && entry.party.may_sit_apart && u32::from(entry.party.size) <= free {
                self.violations.push(format!("{entry:?} waits although {free} seats are free"));
            }
            let fits_instead = |later: &PartyEntry| {
                entry.party == later.party
                    || (entry.party.may_sit_apart && entry.party.size <= later.party.size)
            };
            if let Some(later) =
                offered.iter().find(|later| self.is_earlier(entry, later) && fits_instead(later))
            {
                self.violations.push(format!("{entry:?} was passed over for {later:?}"));
            }
        }
        Ok(())
    }

    /// Returns whether an entry precedes another one, according to the ledger or to the parties themselves.
    fn is_earlier(&self, entry: &PartyEntry, other: &PartyEntry) -> bool {
        let joins = self.joins.get(&entry.secret.0).zip(self.joins.get(&other.secret.0));
        entry.place < other.place || joins.is_some_and(|(first, second)| first.end < second.start)
    }

    fn check_books(
        &mut self,
        ledger: &Reader<'_>,
        venue: u32,
        gateway: &BTreeMap<String, PaymentTotals>,
    ) -> Result<(), FatalError> {
        for (id, total) in &self.totals {
            let stored = ledger.order(*id)?.map(|order| order.total);
            if stored != Some(*total) {
                self.violations.push(format!("{id} was ordered for {total}, but the ledger has {stored:?}"));
            }
        }
        let mut differences: BTreeMap<String, i64> =
            gateway.iter().map(|(order, moved)| (order.clone(), moved.captured - moved.refunded)).collect();
        let mut balances = BTreeMap::<JournalAccount, i64>::new();
        for (_number, entry) in read_journal(ledger, venue)? {
            for line in &entry.lines {
                *balances.entry(line.account).or_default() += line.amount;
                if line.account == JournalAccount::Gateway {
                    *differences.entry(entry.order.to_string()).or_default() -= line.amount;
                }
            }
        }
        for (order, difference) in differences.into_iter().filter(|(_order, difference)| *difference != 0) {
            self.violations.push(format!("the gateway has {difference} more than the journal for {order}"));
        }
        for account in [JournalAccount::ExchangeClearing, JournalAccount::RefundsOwed] {
            if let Some(balance) = balances.get(&account).filter(|balance| **balance != 0) {
                self.violations.push(format!("the journal's account {account:?} ends at {balance}"));
            }
        }
        let periods = ledger.accounting_periods(venue, u64::MAX, usize::MAX)?;
        let stored: Vec<_> =
            periods.iter().rev().map(|period| (period.first_entry, period.last_entry)).collect();
        let firsts = std::iter::once(1).chain(self.closings.iter().map(|last| last + 1));
        let closed: Vec<(u64, u64)> = firsts.zip(self.closings.iter().copied()).collect();
        if stored != closed {
            self.violations
                .push(format!("the periods {closed:?} were closed, but the ledger has {stored:?}"));
        }
        Ok(())
    }
}

/// Describes the first flaw in an order's lines or their reversals.
fn check_lines(order: &Order) -> Option<String> {
    let sum = |ticket: Option<usize>| -> i64 {
        let lines = order.lines().iter().filter(|line| ticket.is_none() || line.ticket() == ticket);
        lines.map(|line| line.net + line.tax).sum()
    };
    if sum(None) != order.total
        || order.lines().iter().any(|line| line.list_price - line.discount != line.net + line.tax)
        || order.tickets.iter().enumerate().any(|(index, ticket)| sum(Some(index)) != ticket.place.price)
    {
        return Some("the lines do not sum to the total".to_owned());
    }
    let (mut sold, mut reversed) = (0, 0);
    for &(account, amount) in order.postings.iter().flat_map(|posting| &posting.lines) {
        if account == PostingAccount::Sales {
            sold -= amount.min(0);
            reversed += amount.max(0);
        }
    }
    let total = if was_booked(order) { order.total } else { 0 };
    let void = total - valid_amount(order);
    ((sold, reversed) != (total, void))
        .then(|| format!("{sold} was sold and {reversed} reversed, instead of {total} and {void}"))
}

const fn was_booked(order: &Order) -> bool {
    matches!(order.status, OrderStatus::Booked | OrderStatus::Cancelled)
}

fn read_journal(ledger: &Reader<'_>, venue: u32) -> Result<Vec<(u64, JournalEntry)>, FatalError> {
    let (mut entries, mut next) = (Vec::new(), Some(0));
    while let Some(after) = next {
        next = ledger.scan_journal(
            venue,
            &JournalSelection::Numbers(1..=u64::MAX),
            after,
            |number, entry| {
                entries.push((number, entry));
                ControlFlow::Continue(())
            },
        )?;
    }
    Ok(entries)
}
