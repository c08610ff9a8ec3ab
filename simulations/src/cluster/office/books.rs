//! Records the responses that staff receive and checks each one as it arrives.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use marquee_ledger::command::Place;
use marquee_ledger::migration::Conflict;
use marquee_ledger::office::OfficeOutcome;
use marquee_ledger::office::door::{Denial, Scan};
use marquee_ledger::office::till::Lines;
use marquee_ledger::{AllotmentId, OrderId, TicketId, TillId};
use marquee_replication::testing::Dice;

use super::ambush::AllotmentStep;
use super::counter::{Answered, Decision};
use super::{PRICE, SOLO};
use crate::cluster::auditor::Auditor;

/// Counts of what happened at the offices during a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Tally {
    counts: [(usize, &'static str); 9],
    crashed_in: BTreeSet<AllotmentStep>,
}

pub(super) struct Books {
    auditor: Auditor,
    pub(super) sales: BTreeMap<OrderId, Sold>,
    /// Entries through the gates, by ticket and scan key.
    pub(super) entries: BTreeMap<TicketId, BTreeMap<u128, Entered>>,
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
}

/// An acknowledged sale.
#[derive(Debug)]
pub(super) struct Sold {
    pub(super) till: TillId,
    pub(super) by: Decision,
    pub(super) places: Vec<Place>,
    /// The tills and log entries that refunded the sale.
    pub(super) returns: Vec<(TillId, Decision)>,
    /// Number of returns requested. `returns_refused` counts those that were rejected.
    pub(super) returns_asked: u32,
    returns_refused: u32,
}

/// An entry through a gate.
#[derive(Clone, Copy, Debug)]
pub(super) struct Entered {
    pub(super) by: Decision,
    /// Whether the ledger accepted the scan.
    pub(super) is_admitted: bool,
}

impl Sold {
    pub(super) const fn price(&self) -> i64 {
        PRICE * self.places.len() as i64
    }

    /// Returns whether the buyer still expects to have the seats.
    const fn stands(&self) -> bool {
        self.returns_asked == self.returns_refused
    }
}

impl Books {
    pub(super) fn new(auditor: Auditor) -> Self {
        let (sales, entries, seized, conflicts, clashes) = Default::default();
        Self { auditor, sales, entries, seized, promoted: None, copied_upto: u64::MAX, conflicts, clashes }
    }

    pub(super) fn sold(&mut self, till: TillId, by: Decision, lines: &Lines) {
        let (id, places) = (lines.order, lines.places.iter().map(|priced| priced.place).collect());
        let sold = Sold { till, by, places, returns: Vec::new(), returns_asked: 0, returns_refused: 0 };
        if let Some(other) = self.sales.insert(id, sold) {
            self.auditor.violated(format!("order id {id} was already used for {other:?}"));
        }
        for other in self.rivals(id).filter(|other| !self.is_at_risk(id) && !self.is_at_risk(*other)) {
            self.auditor.violated(format!("a seat was sold twice, in {other} and {id}"));
        }
    }

    /// Picks a sale for a till to refund. The other office may already have refunded it.
    pub(super) fn begin_return(&mut self, till: TillId, dice: &mut Dice) -> Option<OrderId> {
        let office = till.office();
        let fits = |sold: &Sold| {
            (office.is_own() || sold.till == till)
                && sold.returns.iter().all(|(at, _by)| at.office() != office)
        };
        let ids: Vec<_> =
            self.sales_of(office.venue()).filter(|(_id, sold)| fits(sold)).map(|(id, _sold)| id).collect();
        // A branch can void only recent sales.
        let id = *dice.pick(if office.is_own() { &ids } else { &ids[ids.len().saturating_sub(3)..] })?;
        self.sales.get_mut(&id)?.returns_asked += 1;
        Some(id)
    }

    pub(super) fn end_return(&mut self, id: OrderId, paid: Option<(TillId, Decision)>) {
        if let Some(sold) = self.sales.get_mut(&id) {
            sold.returns.extend(paid);
            sold.returns_refused += u32::from(paid.is_none());
        }
    }

    pub(super) fn some_ticket(&self, venue: u32, dice: &mut Dice) -> Option<TicketId> {
        let (id, sold) = *dice.pick(&self.sales_of(venue).collect::<Vec<_>>())?;
        Some(id.ticket(dice.roll(sold.places.len() as u64) as u8))
    }

    pub(super) fn scanned(&mut self, scan: &Scan, answered: &Answered) {
        let (ticket, order) = (scan.ticket, scan.ticket.order());
        let Ok(Some(OfficeOutcome::Scanned(verdict))) = &answered.result else {
            return self.auditor.violated(format!("unexpected response to a scan of {ticket}: {answered:?}"));
        };
        let has_reason = match verdict.denial {
            None => true,
            Some(Denial::Used) => verdict.first.is_some(),
            Some(_) => self.is_at_risk(order) || !self.sales[&order].stands(),
        };
        if !has_reason {
            self.auditor.violated(format!("{ticket} is valid but was denied: {verdict:?}"));
        }
        if verdict.denial.is_none() || scan.passed_at_ms.is_some() {
            let entered = Entered { by: answered.by, is_admitted: verdict.denial.is_none() };
            let known = self.entries.entry(ticket).or_default().entry(scan.key).or_insert(entered);
            // A repeated scan keeps its first decision, unless the venue has changed groups in between.
            if known.by.group != entered.by.group {
                *known = entered;
            }
        }
    }

    pub(super) fn sales_of(&self, venue: u32) -> impl Iterator<Item = (OrderId, &Sold)> {
        self.sales.iter().filter(move |(id, _sold)| id.partition() == venue).map(|(id, sold)| (*id, sold))
    }

    /// Returns the other active sales that share a seat with this one.
    pub(super) fn rivals(&self, id: OrderId) -> impl Iterator<Item = OrderId> {
        let sold = &self.sales[&id];
        self.sales_of(id.partition()).filter_map(move |(other, theirs)| {
            let shares = theirs.places.iter().any(|place| sold.places.contains(place));
            (other != id && shares && sold.stands() && theirs.stands()).then_some(other)
        })
    }

    /// Returns whether an operator or manager has accepted that the order's seats may be sold again.
    pub(super) fn is_at_risk(&self, order: OrderId) -> bool {
        self.promoted == Some(order.partition())
            || self.seized.iter().any(|(id, seats)| id.has_order(order, *seats))
    }

    /// Returns whether the box office committed the log entry `by` too late for it to be replicated before
    /// the forced failover.
    pub(super) fn is_past_copy(&self, venue: u32, by: Decision) -> bool {
        self.promoted == Some(venue) && by.group == SOLO && by.index > self.copied_upto
    }

    pub(super) fn tally(&self, crashed_in: BTreeSet<AllotmentStep>) -> Tally {
        let sales = || self.sales.values();
        let admissions =
            || self.entries.values().map(|all| all.values().filter(|one| one.is_admitted).count());
        let entries: usize = self.entries.values().map(BTreeMap::len).sum();
        let counts = [
            (sales().count(), "sales"),
            (sales().filter(|sold| !sold.till.office().is_own()).count(), "at branches"),
            (sales().map(|sold| sold.returns.len()).sum(), "voids"),
            (admissions().sum(), "admitted"),
            (entries - admissions().sum::<usize>(), "offline scan conflicts"),
            (self.sales.keys().flat_map(|id| self.rivals(*id)).count() / 2, "double sales"),
            (self.conflicts.len(), "conflicts"),
            (self.clashes.len(), "clashes"),
            (admissions().filter(|times| *times > 1).count(), "admitted on both sides of a promotion"),
        ];
        Tally { counts, crashed_in }
    }
}

impl fmt::Display for Tally {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.counts.iter().try_for_each(|(count, what)| write!(f, "{count} {what}, "))?;
        write!(f, "crashes in {:?}", self.crashed_in)
    }
}
