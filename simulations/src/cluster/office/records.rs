//! Records the responses that staff receive and checks each one as it arrives.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use marquee_ledger::box_office::OfficeOutcome;
use marquee_ledger::box_office::till::ReceiptLines;
use marquee_ledger::command::SeatOrArea;
use marquee_ledger::door::{Denial, Scan};
use marquee_ledger::operations::migration::Conflict;
use marquee_ledger::{AllotmentId, OrderId, TicketId, TillId};
use marquee_replication::testing::SeededRng;

use super::after_sales::Records;
use super::allotment_crashes::AllotmentStep;
use super::routing::{LogPosition, OfficeResponse};
use super::{BOX_OFFICE_GROUP, PRICE};
use crate::cluster::auditor::Auditor;

/// Counts of what happened at the offices during a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OfficeStats {
    counts: [(usize, &'static str); 10],
    /// Number of actions that the after-sales workloads completed, by name.
    after_sales: BTreeMap<&'static str, u32>,
    crashed_in: BTreeSet<AllotmentStep>,
}

pub(super) struct OfficeRecords {
    auditor: Auditor,
    pub(super) sales: BTreeMap<OrderId, TillSale>,
    /// Entries through the gates, by ticket and scan key.
    pub(super) entries: BTreeMap<TicketId, BTreeMap<u128, GateEntry>>,
    /// The tickets and keys of all answered scans, including the denied ones.
    pub(super) scans: BTreeSet<(TicketId, u128)>,
    /// Allotments that a manager took back without the branch's confirmation, each with the number of seats
    /// requested.
    pub(super) seized: Vec<(AllotmentId, u32)>,
    /// The venue that an operator took over, accepting possible loss.
    pub(super) promoted: Option<u32>,
    /// Index of the last box office log entry that was replicated before the forced failover.
    pub(super) copied_upto: u64,
    /// Conflicts that the box office listed after the forced failover, as last observed.
    pub(super) conflicts: BTreeMap<OrderId, Conflict>,
    /// Branch sales that conflict with their venue's ledger, as listed at the end of the run.
    pub(super) clashes: BTreeSet<OrderId>,
    /// Number of the season's orders that were refunded because of a clash.
    pub(super) season_refunds: usize,
}

/// An acknowledged sale.
#[derive(Debug)]
pub(super) struct TillSale {
    pub(super) till: TillId,
    pub(super) by: LogPosition,
    pub(super) places: Vec<SeatOrArea>,
    /// The tills and log entries that refunded the sale.
    pub(super) returns: Vec<(TillId, LogPosition)>,
    /// Number of returns requested. `returns_refused` counts those that were rejected.
    pub(super) returns_asked: u32,
    returns_refused: u32,
}

/// An entry through a gate.
#[derive(Clone, Copy, Debug)]
pub(super) struct GateEntry {
    pub(super) by: LogPosition,
    /// Whether the ledger accepted the scan.
    pub(super) is_admitted: bool,
}

impl TillSale {
    pub(super) const fn price(&self) -> i64 {
        PRICE * self.places.len() as i64
    }

    /// Returns whether the buyer still expects to have the seats.
    const fn is_active(&self) -> bool {
        self.returns_asked == self.returns_refused
    }
}

impl OfficeRecords {
    pub(super) fn new(auditor: Auditor) -> Self {
        let (sales, entries, seized, conflicts, clashes) = Default::default();
        Self {
            auditor,
            sales,
            entries,
            scans: BTreeSet::new(),
            seized,
            promoted: None,
            copied_upto: u64::MAX,
            conflicts,
            clashes,
            season_refunds: 0,
        }
    }

    pub(super) fn record_sale(&mut self, till: TillId, by: LogPosition, lines: &ReceiptLines) {
        let id = lines.order;
        let places = lines.places.iter().map(|priced| priced.place).collect();
        let sold = TillSale { till, by, places, returns: Vec::new(), returns_asked: 0, returns_refused: 0 };
        if let Some(other) = self.sales.insert(id, sold) {
            self.auditor.record_violation(format!("order id {id} was already used for {other:?}"));
        }
        for other in
            self.overlapping_sales(id).filter(|other| !self.may_be_resold(id) && !self.may_be_resold(*other))
        {
            self.auditor.record_violation(format!("a seat was sold twice, in {other} and {id}"));
        }
    }

    /// Picks a sale for a till to refund. The other office may already have refunded it.
    pub(super) fn begin_return(&mut self, till: TillId, dice: &mut SeededRng) -> Option<OrderId> {
        let office = till.office();
        let fits = |sold: &TillSale| {
            (office.is_venue_office() || sold.till == till)
                && sold.returns.iter().all(|(at, _by)| at.office() != office)
        };
        let ids: Vec<_> =
            self.venue_sales(office.venue()).filter(|(_id, sold)| fits(sold)).map(|(id, _sold)| id).collect();
        // A branch can void only recent sales.
        let id =
            *dice.pick(if office.is_venue_office() { &ids } else { &ids[ids.len().saturating_sub(3)..] })?;
        self.sales.get_mut(&id)?.returns_asked += 1;
        Some(id)
    }

    pub(super) fn end_return(&mut self, id: OrderId, paid: Option<(TillId, LogPosition)>) {
        if let Some(sold) = self.sales.get_mut(&id) {
            sold.returns.extend(paid);
            sold.returns_refused += u32::from(paid.is_none());
        }
    }

    pub(super) fn random_ticket(&self, venue: u32, dice: &mut SeededRng) -> Option<TicketId> {
        let (id, sold) = *dice.pick(&self.venue_sales(venue).collect::<Vec<_>>())?;
        Some(id.ticket(dice.next_below(sold.places.len() as u64) as u8))
    }

    pub(super) fn record_scan(&mut self, scan: &Scan, answered: &OfficeResponse) {
        let ticket = scan.ticket;
        let order = scan.ticket.order();
        let Ok(Some(OfficeOutcome::Scanned(verdict))) = &answered.result else {
            return self
                .auditor
                .record_violation(format!("unexpected response to a scan of {ticket}: {answered:?}"));
        };
        self.scans.insert((ticket, scan.key));
        let has_reason = match verdict.denial {
            None => true,
            Some(Denial::Used) => verdict.first.is_some(),
            Some(_) => self.may_be_resold(order) || !self.sales[&order].is_active(),
        };
        if !has_reason {
            self.auditor.record_violation(format!("{ticket} is valid but was denied: {verdict:?}"));
        }
        if verdict.denial.is_none() || scan.passed_at_ms.is_some() {
            let entered = GateEntry { by: answered.by, is_admitted: verdict.denial.is_none() };
            let known = self.entries.entry(ticket).or_default().entry(scan.key).or_insert(entered);
            // A repeated scan keeps its first decision, unless the venue has changed groups in between.
            if known.by.group != entered.by.group {
                *known = entered;
            }
        }
    }

    pub(super) fn venue_sales(&self, venue: u32) -> impl Iterator<Item = (OrderId, &TillSale)> {
        self.sales.iter().filter(move |(id, _sold)| id.partition() == venue).map(|(id, sold)| (*id, sold))
    }

    /// Returns the other active sales that share a seat with this one.
    pub(super) fn overlapping_sales(&self, id: OrderId) -> impl Iterator<Item = OrderId> {
        let sold = &self.sales[&id];
        self.venue_sales(id.partition()).filter_map(move |(other, theirs)| {
            let shares = theirs.places.iter().any(|place| sold.places.contains(place));
            (other != id && shares && sold.is_active() && theirs.is_active()).then_some(other)
        })
    }

    /// Returns whether an operator or manager has accepted that the order's seats may be sold again.
    pub(super) fn may_be_resold(&self, order: OrderId) -> bool {
        self.promoted == Some(order.partition())
            || self.seized.iter().any(|(id, seats)| id.has_order(order, *seats))
    }

    /// Returns whether the box office committed the log entry `by` too late for it to be replicated before
    /// the forced failover.
    pub(super) fn is_unreplicated(&self, venue: u32, by: LogPosition) -> bool {
        self.promoted == Some(venue) && by.group == BOX_OFFICE_GROUP && by.index > self.copied_upto
    }

    pub(super) fn stats(&self, crashed_in: BTreeSet<AllotmentStep>, workloads: &[Records]) -> OfficeStats {
        let sales = || self.sales.values();
        let admissions =
            || self.entries.values().map(|all| all.values().filter(|one| one.is_admitted).count());
        let entries: usize = self.entries.values().map(BTreeMap::len).sum();
        let counts = [
            (sales().count(), "sales"),
            (sales().filter(|sold| !sold.till.office().is_venue_office()).count(), "at branches"),
            (sales().map(|sold| sold.returns.len()).sum(), "voids"),
            (admissions().sum(), "admitted"),
            (entries - admissions().sum::<usize>(), "offline scan conflicts"),
            (self.sales.keys().flat_map(|id| self.overlapping_sales(*id)).count() / 2, "double sales"),
            (self.conflicts.len(), "conflicts"),
            (self.clashes.len(), "clashes"),
            (admissions().filter(|times| *times > 1).count(), "admitted on both sides of a promotion"),
            (self.season_refunds, "season refunds"),
        ];
        let mut after_sales = BTreeMap::<&'static str, u32>::new();
        for (action, count) in workloads.iter().flat_map(|records| &records.counts) {
            *after_sales.entry(*action).or_default() += *count;
        }
        OfficeStats { counts, after_sales, crashed_in }
    }
}

impl fmt::Display for OfficeStats {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.counts.iter().try_for_each(|(count, what)| write!(f, "{count} {what}, "))?;
        self.after_sales.iter().try_for_each(|(action, count)| write!(f, "{count} {action}, "))?;
        write!(f, "crashes in {:?}", self.crashed_in)
    }
}
