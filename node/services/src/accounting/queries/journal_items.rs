//! Queries of the donations and the ticket revenue in a venue's journal. They cover only the seller's own rows.

use std::collections::BTreeMap;
use std::ops::ControlFlow;

use marquee_cluster::queries::ReadQuery;
use marquee_cluster::remote_query;
use marquee_cluster::replica::{Failure, Replica, Snapshot};
use marquee_ledger::accounting::{DonationChange, JournalRow, TicketRevenue};
use marquee_ledger::money::TransactionCause;
use marquee_ledger::pricing::LineKind;
use marquee_ledger::{Currency, EventId, FatalError, OrderId};
use serde::{Deserialize, Serialize};

use super::books::RowFilter;
use super::journal::{JournalFilter, PAGE_SIZE_MAX};

/// Reads one page of donations. It can be short or empty without being the last.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct DonationsQuery {
    filter: JournalFilter,
    limit: usize,
}

/// A journal row that changes a donation.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct DonationEntry {
    /// The row's number in the venue's journal.
    pub number: u64,
    /// Time of the row, in Unix milliseconds.
    pub at_ms: u64,
    /// The order that has the donation.
    pub order: OrderId,
    /// The name of the buyer, or of the former buyer if the order was handed over. May be empty.
    pub donor: String,
    /// That person's e-mail address. May be empty.
    pub donor_email: String,
    /// The name of the appeal at the time of the order.
    pub cause: String,
    /// `None` for a row from below feature level 15.
    pub transaction: Option<TransactionCause>,
    /// Currency of the amounts.
    pub currency: Currency,
    /// The amounts.
    pub change: DonationChange,
}

/// Sums one page of the journal by event.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct TicketRevenueQuery(JournalFilter);

impl DonationsQuery {
    /// Creates a query for up to `limit` entries.
    #[must_use]
    pub const fn new(filter: JournalFilter, limit: usize) -> Self {
        Self { filter, limit }
    }
}

remote_query!(Donations(DonationsQuery));

impl ReadQuery for DonationsQuery {
    /// The entries, and the cursor of the next page.
    type Answer = (Vec<DonationEntry>, Option<u64>);

    const READS_MANY: bool = true;

    fn sold(&self) -> Vec<u32> {
        vec![self.filter.venue.partition()]
    }

    fn read(self, replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let ledger = state.ledger()?;
        let mut entries = Vec::new();
        let next = scan_own_rows(&self.filter, replica, state, &mut |number, row| {
            let Some((reference, change)) = row.order().zip(row.donation_change()) else {
                return Ok(ControlFlow::Continue(()));
            };
            let order = ledger.order(reference.id)?;
            let mut lines = order.iter().flat_map(|order| order.lines());
            let cause = lines.find(|line| line.kind == LineKind::Donation).map(|line| line.name.clone());
            let former_buyer = ledger.donor(reference.id)?.map(|donor| donor.person);
            let donor = former_buyer.or_else(|| order.map(|order| order.buyer)).unwrap_or_default();
            entries.push(DonationEntry {
                number,
                at_ms: row.at_ms(),
                order: reference.id,
                donor: donor.name,
                donor_email: donor.email,
                cause: cause.unwrap_or_default(),
                transaction: row.transaction().map(|transaction| transaction.cause),
                currency: row.currency(),
                change,
            });
            let is_full = entries.len() >= self.limit.min(PAGE_SIZE_MAX);
            Ok(if is_full { ControlFlow::Break(()) } else { ControlFlow::Continue(()) })
        })?;
        Ok((entries, next))
    }
}

impl TicketRevenueQuery {
    /// Creates a query.
    #[must_use]
    pub const fn new(filter: JournalFilter) -> Self {
        Self(filter)
    }
}

remote_query!(TicketRevenue(TicketRevenueQuery));

impl ReadQuery for TicketRevenueQuery {
    /// The sums, and the cursor of the next page.
    type Answer = (BTreeMap<(EventId, Currency), TicketRevenue>, Option<u64>);

    const READS_MANY: bool = true;

    fn sold(&self) -> Vec<u32> {
        vec![self.0.venue.partition()]
    }

    fn read(self, replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let ledger = state.ledger()?;
        let mut events = BTreeMap::<(EventId, Currency), TicketRevenue>::new();
        let next = scan_own_rows(&self.0, replica, state, &mut |_number, row| {
            let revenue = ledger.ticket_revenue(row)?;
            if let Some(order) = row.order().filter(|_order| revenue != TicketRevenue::default()) {
                *events.entry((order.event, row.currency())).or_default() += revenue;
            }
            Ok(ControlFlow::Continue(()))
        })?;
        Ok((events, next))
    }
}

type RowVisitor<'v> = dyn FnMut(u64, &JournalRow) -> Result<ControlFlow<()>, FatalError> + 'v;

/// Visits one page of the seller's rows, and returns the cursor of the next page.
fn scan_own_rows(
    filter: &JournalFilter,
    replica: &Replica,
    state: &Snapshot,
    visit: &mut RowVisitor<'_>,
) -> Result<Option<u64>, Failure> {
    let mut rows = RowFilter::new(replica, filter);
    let mut failure = None;
    let next = filter.scan_rows(replica, state, filter.after, &mut |number, row| {
        let Some(entry) = rows.entry(number, row).filter(|entry| entry.is_own) else {
            return ControlFlow::Continue(());
        };
        visit(number, &entry.row).unwrap_or_else(|error| {
            failure = Some(error);
            ControlFlow::Break(())
        })
    })?;
    failure.map_or(Ok(next), |error| Err(error.into()))
}
