//! Checks the ledgers against the requests of the clients and the records of the gateway.
//!
//! Periodically, on every leader that sells the venue:
//!
//! * No number names two documents or two journal entries, even across a rollback. Every committed document counts as
//!   delivered.
//! * An order's lines sum to its total and follow its tickets. Its documents equal its journal rows at each tax rate.
//! * A promo code counts the tickets that it benefits, and stays within its limit.
//! * No limited tier or add-on is oversold.
//! * Journal rows name their seller, and each seller's periods are consecutive and never change.
//! * An exchange leaves either the old or the new tickets valid.
//! * A basket is booked as a whole. No card has a negative balance, and the balances equal the liability account.
//! * No waiting party fits the free seats, or the seats that were offered to a later party.
//!
//! At the end, the journal's movements equal the money at the gateway, the tills and the bank, every acknowledged order
//! has the total that its buyer saw, and every [case](super::cases) has its expected result.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::ops::Range;
use std::sync::Arc;

use marquee_cluster::replica::{Failure, Replica};
use marquee_ledger::accounting::JournalRow;
use marquee_ledger::accounting::documents::{Document, DocumentKind, DocumentNumber};
use marquee_ledger::command::{CancellingParty, Secret};
use marquee_ledger::money::Tender;
use marquee_ledger::orders::order::{OrderStatus, TicketStatus};
use marquee_ledger::store::read::Reader;
use marquee_ledger::waitlist::PartyEntry;
use marquee_ledger::{FatalError, Order, OrderId, PerformanceId};
use marquee_services::box_office::read_ledger;
use parking_lot::Mutex;

use super::books::{Books, FinalState};
use super::buyers::Cart;
use super::order_checks::{TicketSet, check_billed, check_codes, check_purchases, was_booked};
use super::stock::StockAudit;
use super::venue::GUEST_EVENT;
use crate::cluster::auditor::{Auditor, sells_performance};
use crate::cluster::convergence::check_confirmation_emails;
use crate::cluster::gateway::PaymentTotals;
use crate::cluster::journal::{VenueJournal, check_row};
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
    /// Whether no history is ever lost. Otherwise the ledger is not compared with the requests of clients.
    keeps_history: bool,
    documents: BTreeMap<DocumentNumber, Document>,
    /// Journal entries by venue and number.
    journal: BTreeMap<(u32, u64), JournalRow>,
    /// The total that the buyer of each acknowledged order saw.
    totals: BTreeMap<OrderId, i64>,
    cancel_requests: TicketSet,
    /// The part of `cancel_requests` that came from the seller.
    seller_requests: TicketSet,
    /// The time from each join request to its response, by the entry's secret.
    joins: BTreeMap<u128, Range<u64>>,
    /// The offers by the entry's secret.
    offers: BTreeMap<u128, Cart>,
    books: Books,
    stock: StockAudit,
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
        let gateway = world.gateway.totals_by_order();
        let mut owners = 0;
        for leader in world.leaders().values() {
            for (venue, performances) in self.venues_of(&leader.replica) {
                let checked = read_ledger(&leader.replica, |ledger| {
                    let mut records = self.records.lock();
                    let orders = records.check_venue(ledger, venue, &performances)?;
                    records.check_books(ledger, venue, &gateway)?;
                    Ok(orders)
                });
                owners += usize::from(checked.is_ok());
                // Only declined card sales are canceled at a till, and their buyers must get no confirmation.
                for order in checked.iter().flatten().filter(|order| order.is_paid_at_counter()) {
                    check_confirmation_emails(world, order, (order.status == OrderStatus::Booked).into());
                }
            }
        }
        self.report_violations();
        if owners != 1 {
            self.auditor.record_violation(format!("the venue was audited in {owners} groups instead of one"));
        }
    }

    pub(in crate::cluster) fn count(&self, outcome: &'static str) {
        self.records.lock().count(outcome);
    }

    pub(super) fn has_counted(&self, outcome: &str) -> bool {
        self.records.lock().stats.0.contains_key(outcome)
    }

    pub(super) fn record_order(&self, order: OrderId, total: i64) {
        self.records.lock().totals.insert(order, total);
    }

    pub(super) fn record_cancel_request(&self, order: OrderId, index: u8, party: CancellingParty) {
        let mut records = self.records.lock();
        records.cancel_requests.insert((order, index.into()));
        if party == CancellingParty::Seller {
            records.seller_requests.insert((order, index.into()));
        }
    }

    pub(super) fn record_join(&self, entry: Secret, pending_ms: Range<u64>) {
        self.records.lock().joins.insert(entry.0, pending_ms);
        self.count("waiting parties");
    }

    pub(super) fn update_books<T>(&self, update: impl FnOnce(&mut Books) -> T) {
        update(&mut self.records.lock().books);
    }

    /// Records money that the seller received, or with a negative amount paid.
    pub(super) fn record_movement(&self, order: Option<OrderId>, tender: Tender, amount: i64) {
        self.update_books(|books| books.movements.entry(order).or_default().push((tender, amount)));
    }

    pub(super) fn expect_state(&self, order: OrderId, state: FinalState) {
        self.update_books(|books| books.expected.insert(order, state));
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

    /// Returns the orders that it checked.
    fn check_venue(
        &mut self,
        ledger: &Reader<'_>,
        venue: u32,
        performances: &[PerformanceId],
    ) -> Result<Vec<Order>, FatalError> {
        let mut orders = Vec::new();
        for performance in performances {
            orders.extend(ledger.performance_orders(*performance, None, usize::MAX)?);
            self.check_waitlist(ledger, *performance)?;
            self.violations.extend(self.stock.check(ledger, *performance, &orders)?);
        }
        let journal = VenueJournal::read(ledger, venue)?;
        self.check_rows(venue, &journal);
        for order in &orders {
            let documents = ledger.order_documents(order.id)?;
            self.violations.extend(check_billed(order.id, &documents, &journal));
            self.check_documents(order, documents);
        }
        self.violations.extend(check_purchases(ledger, &orders, &journal)?);
        if self.keeps_history {
            self.violations.extend(check_codes(ledger, venue, &orders, &journal, &self.seller_requests)?);
            self.violations.extend(self.books.check(ledger, venue, &journal)?);
            self.check_exchanges(&orders);
        }
        Ok(orders)
    }

    fn check_rows(&mut self, venue: u32, journal: &VenueJournal) {
        for (number, row) in &journal.rows {
            if let Some(first) = self.journal.get(&(venue, *number)) {
                if first != row {
                    self.violations.push(format!("journal entry {number} was {first:?} and is now {row:?}"));
                }
                continue;
            }
            self.violations.extend(check_row(row));
            self.journal.insert((venue, *number), row.clone());
        }
    }

    fn check_documents(&mut self, order: &Order, documents: Vec<Document>) {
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
                let id = order.id;
                let is_valid = ticket.status == TicketStatus::Valid;
                let should_be_valid = was_booked(order) && !replaced.contains(&(id, index));
                // The guest's orders must end with the exact number of tickets that their case expects.
                let may_be_void = self.cancel_requests.contains(&(id, index))
                    || (order.event == GUEST_EVENT
                        && (order.is_paid_at_counter() || self.books.expected.contains_key(&id)));
                if is_valid && !should_be_valid {
                    self.violations
                        .push(format!("ticket {index} of {id} is valid but replaced or not booked"));
                } else if !is_valid && should_be_valid && !may_be_void {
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
                let secret = hold.secret;
                let total = hold.total();
                let quantity = hold.places.len();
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
        let journal = VenueJournal::read(ledger, venue)?;
        let stored = journal.rows.len();
        let seen = self.journal.len();
        if stored != seen {
            self.violations.push(format!("the journal has {stored} of its {seen} entries"));
        }
        self.violations.extend(self.books.check_final_money(ledger, &journal, gateway)?);
        self.violations.extend(self.books.check_final_periods(ledger, venue)?);
        Ok(())
    }
}
