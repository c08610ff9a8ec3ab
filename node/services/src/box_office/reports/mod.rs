//! A venue's box office report for a period, computed from its till receipts and its journal.
//!
//! The tills are those of the venue's own box office; a branch stores its receipts in its own ledger. Amounts are in
//! minor units. A *seller* is the organization that owns an event, which in a shared hall need not own the venue.

mod resellers;
mod reversals;

use std::collections::BTreeMap;
use std::ops::Range;

use marquee_ledger::box_office::till::{Receipt, ReceiptEvent, Session, Tender};
use marquee_ledger::store::read::Reader;
use marquee_ledger::{Currency, FatalError, OfficeId, OrganizationId, PerformanceId, TillId};

pub use self::reversals::Reversals;

/// Maximum number of receipts and orders that one report reads.
pub(crate) const RECORDS_MAX: usize = 500_000;
const BATCH_SIZE: usize = 100;

/// A branch's name and id, a seller and a currency.
pub type ResellerKey = (String, OfficeId, OrganizationId, Currency);

/// Returns a performance's seller, unless the performance has left the catalog.
type SellerLookup<'a> = &'a dyn Fn(PerformanceId) -> Option<OrganizationId>;

/// Returns the number and time of a till's last receipt up to a number.
type ReceiptLookup<'a> = &'a dyn Fn(u64) -> Result<Option<(u64, u64)>, FatalError>;

/// The figures of one venue and period.
#[derive(Debug, Default)]
pub struct OfficeReport {
    /// The closed till sessions, oldest first.
    pub closings: Vec<TillClosing>,
    /// Voids, returns and comps by the clerk's name.
    pub clerks: BTreeMap<(String, Currency), ClerkTotals>,
    /// The [owed refunds](Reversals::paid_out) that those clerks paid, if any.
    pub payouts: BTreeMap<(String, Currency), i64>,
    /// The tills' sales minus returns, by seller. The seller is `None` if the performance has left the catalog.
    pub takings: BTreeMap<(Option<OrganizationId>, Currency), Takings>,
    /// Reported sales by the branch's name and id, and by seller.
    pub resellers: BTreeMap<(String, OfficeId, OrganizationId, Currency), ResellerTotals>,
    reseller_balances: BTreeMap<ResellerKey, ResellerBalance>,
    records_read: usize,
}

/// A closed till session.
#[derive(Debug)]
pub struct TillClosing {
    /// The till that was closed.
    pub till: TillId,
    /// The closing receipt. Its amount is the counted cash.
    pub receipt: Receipt,
    /// The session's final totals.
    pub session: Session,
}

impl TillClosing {
    /// Returns the counted minus the expected cash, which is negative if the drawer was short.
    #[must_use]
    pub const fn difference(&self) -> i64 {
        self.receipt.amount.saturating_sub(self.session.drawer_balance())
    }
}

/// The tickets that a clerk took back or gave away.
#[derive(Debug, Clone, Copy, Default)]
pub struct ClerkTotals {
    /// Tickets that were returned in the till session that sold them.
    pub voided_tickets: i64,
    /// The price of the voided tickets, gift cards and passes.
    pub voided: i64,
    /// All other returned tickets, including exchanges.
    pub returned_tickets: i64,
    /// The price of the returned tickets, gift cards and passes.
    pub returned: i64,
    /// Complimentary tickets.
    pub comps: i64,
}

/// Sales minus returns, by payment method.
#[derive(Debug, Clone, Copy, Default)]
pub struct Takings {
    /// Paid through the drawer, before cash rounding.
    pub cash: i64,
    /// Paid by card.
    pub card: i64,
    /// Invoiced, whether or not it has been paid since.
    pub invoice: i64,
}

/// A branch's sales and refunds in the period.
#[derive(Debug, Clone, Copy, Default)]
pub struct ResellerTotals {
    /// Tickets sold, including those that were canceled later.
    pub tickets: i64,
    /// The price of those tickets.
    pub sold: i64,
    /// The part of `sold` that a till invoiced, which the buyers owe directly.
    pub invoiced: i64,
    /// The amount that the branch refunded itself, or that the venue's till credited to it.
    pub voided: i64,
}

impl ResellerTotals {
    /// Returns the money that the branch collected and kept, before any commission.
    #[must_use]
    pub const fn owed(&self) -> i64 {
        self.sold - self.invoiced - self.voided
    }
}

/// The settlement of a branch's [`ResellerTotals`] in the period.
#[derive(Debug, Clone, Copy, Default)]
pub struct ResellerBalance {
    /// The recorded commissions that the branch kept.
    pub commission: i64,
    /// The recorded payments from the branch.
    pub remitted: i64,
    /// The change in the branch's debt. It is negative if the branch paid more than it collected in the period.
    pub owed: i64,
}

impl OfficeReport {
    /// Reads the report for `period`, in Unix milliseconds. `sellers` lists all of the venue's performances. Returns
    /// `None` if the period has more than `RECORDS_MAX` receipts and orders.
    ///
    /// # Errors
    /// If reading the ledger fails.
    pub fn read(
        ledger: &Reader<'_>,
        venue: u32,
        sellers: &BTreeMap<PerformanceId, OrganizationId>,
        period: &Range<u64>,
    ) -> Result<Option<Self>, FatalError> {
        let performances: Vec<PerformanceId> = sellers.keys().copied().collect();
        Self::read_with(ledger, venue, &|id| sellers.get(&id).copied(), &performances, period)
    }

    /// Like [`read`](Self::read). `performances` lists at least those that a branch sold during the period.
    pub(super) fn read_with(
        ledger: &Reader<'_>,
        venue: u32,
        seller_of: SellerLookup<'_>,
        performances: &[PerformanceId],
        period: &Range<u64>,
    ) -> Result<Option<Self>, FatalError> {
        let mut report = Self::default();
        for (till, _state) in ledger.tills(OfficeId::for_venue(venue))? {
            report.add_till(ledger, till, seller_of, period)?;
        }
        report.closings.sort_by_key(|closing| (closing.receipt.at_ms, closing.till, closing.receipt.number));
        report.add_branches(ledger, venue, seller_of, performances, period)?;
        Ok((report.records_read <= RECORDS_MAX).then_some(report))
    }

    /// Reads a till's receipts from the end of the period back to its start.
    fn add_till(
        &mut self,
        ledger: &Reader<'_>,
        till: TillId,
        seller_of: SellerLookup<'_>,
        period: &Range<u64>,
    ) -> Result<(), FatalError> {
        let mut last = last_receipt_before(period.end, &|last| {
            let Some(number) = ledger.receipt_numbers(till, last, 1)?.pop() else { return Ok(None) };
            Ok(ledger.till_receipt(till, number)?.map(|(receipt, _notes)| (number, receipt.at_ms)))
        })?;
        while self.records_read <= RECORDS_MAX {
            let numbers = ledger.receipt_numbers(till, last, BATCH_SIZE)?;
            let Some(&oldest) = numbers.last() else { break };
            last = oldest.saturating_sub(1);
            if ledger.till_receipt(till, oldest)?.is_some_and(|(receipt, _notes)| receipt.at_ms >= period.end)
            {
                continue;
            }
            for number in numbers {
                let Some((receipt, _notes)) = ledger.till_receipt(till, number)? else { continue };
                if receipt.at_ms < period.start {
                    return Ok(());
                }
                if receipt.at_ms < period.end {
                    self.add_receipt(ledger, till, &receipt, seller_of)?;
                }
            }
        }
        Ok(())
    }

    fn add_receipt(
        &mut self,
        ledger: &Reader<'_>,
        till: TillId,
        receipt: &Receipt,
        seller_of: SellerLookup<'_>,
    ) -> Result<(), FatalError> {
        self.records_read += 1;
        if let ReceiptEvent::Closed { session } = receipt.event {
            self.closings.push(TillClosing { till, receipt: receipt.clone(), session });
        }
        let ReceiptEvent::Transacted { sold, returned, tender, .. } = &receipt.event else { return Ok(()) };
        for (lines, sign) in [(sold, 1), (returned, -1)] {
            let Some(lines) = lines.as_ref().filter(|lines| lines.amount != 0) else { continue };
            let seller = seller_of(lines.performance);
            let takings = self.takings.entry((seller, receipt.currency)).or_default();
            let totals = tender.totals(sign * lines.amount, &lines.payments);
            takings.cash += totals.cash;
            takings.card += totals.card;
            if let Tender::Invoice { .. } = tender {
                takings.invoice += sign * lines.amount;
            }
        }
        if let (Some(lines), Tender::Free { .. }) = (sold, tender) {
            self.clerk_totals(receipt).comps += lines.places.len() as i64;
        }
        let mut sums = Reversals::default();
        let is_void = sums.add(ledger, till, receipt)?;
        let tickets = returned.as_ref().map_or(0, |lines| lines.places.len() as i64);
        if tickets > 0 || sums != Reversals::default() {
            let totals = self.clerk_totals(receipt);
            *(if is_void { &mut totals.voided_tickets } else { &mut totals.returned_tickets }) += tickets;
            totals.voided += sums.voided;
            totals.returned += sums.returned;
        }
        if sums.paid_out > 0 {
            *self.payouts.entry((receipt.clerk.clone(), receipt.currency)).or_default() += sums.paid_out;
        }
        Ok(())
    }

    fn clerk_totals(&mut self, receipt: &Receipt) -> &mut ClerkTotals {
        self.clerks.entry((receipt.clerk.clone(), receipt.currency)).or_default()
    }
}

/// Finds by bisection a number above which a till's receipts are from `end_ms` or later.
fn last_receipt_before(end_ms: u64, lookup: ReceiptLookup<'_>) -> Result<u64, FatalError> {
    let later = |last: u64| lookup(last).map(|found| found.filter(|(_number, at_ms)| *at_ms >= end_ms));
    let Some((newest, _at_ms)) = later(u64::MAX)? else { return Ok(u64::MAX) };
    let mut low = 0_u64;
    let mut high = newest;
    while low < high {
        let middle = low.midpoint(high);
        match later(middle)? {
            Some((number, _at_ms)) => high = number,
            None => low = middle + 1,
        }
    }
    // After a clock correction, earlier times can follow. The caller then has to start at the newest receipt.
    let probes = (0..u64::BITS).map(|power| high.saturating_add(1_u64 << power));
    for probe in probes.take_while(|probe| *probe < newest) {
        if later(probe)?.is_none() {
            return Ok(u64::MAX);
        }
    }
    Ok(high.saturating_sub(1))
}

#[cfg(test)]
mod tests {
    use super::last_receipt_before;

    #[test]
    fn later_receipts_are_skipped_unless_the_clock_went_back() {
        let find = |receipts: &[(u64, u64)], end_ms: u64| {
            last_receipt_before(end_ms, &|last| {
                Ok(receipts.iter().copied().rfind(|receipt| receipt.0 <= last))
            })
            .unwrap()
        };
        let two_series = [(1, 10), (2, 20), (1_001, 30), (1_002, 40)];
        assert_eq!(
            [10, 20, 25, 40, 41].map(|end_ms| find(&two_series, end_ms)),
            [0, 1, 1_000, 1_001, u64::MAX]
        );
        assert_eq!(find(&[(1, 10), (2, 90), (3, 20), (4, 40)], 30), u64::MAX);
    }
}
