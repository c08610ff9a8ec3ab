//! Queries of one organization's books in a venue's journal: its own rows, and the money that it handles for guests.

mod from_index;

use std::collections::BTreeMap;
use std::ops::ControlFlow;

use jiff::tz::TimeZone;
use marquee_cluster::queries::ReadQuery;
use marquee_cluster::remote_query;
use marquee_cluster::replica::{Failure, Replica, Snapshot};
use marquee_ledger::accounting::{AccountLine, AccountingPeriod, Channel, JournalRow, JournalSelection};
use marquee_ledger::{EventId, OrganizationId, PerformanceId, VenueId};
use serde::{Deserialize, Serialize};

use super::journal::{JournalFilter, PAGE_SIZE_MAX, PeriodsQuery};
use crate::accounting::queries::book_sums::{BookBalances, BookSums};

/// Reads one page of a report.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct BooksQuery {
    /// The organization's rows. Only the venue's owner includes guests' counter sales.
    pub filter: JournalFilter,
    /// The part of the answer to fill.
    pub report: BooksReport,
}

/// The part of a [`BooksPage`] to fill.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub enum BooksReport {
    /// Up to this many entries, with their performances' starts.
    Entries(usize),
    /// The sums, by the days of this IANA time zone.
    Sums(String),
    /// The balances, with their performances' starts.
    Balances,
    /// The money that the operator owes each seller, whatever the filter's organization.
    OperatorDebts,
}

/// A page of a report. It can be short or empty without being the last.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct BooksPage {
    /// The entries, by number.
    pub entries: Vec<BookEntry>,
    /// The sums of the page's entries.
    pub sums: BookSums,
    /// The balances of the page's entries.
    pub balances: BookBalances,
    /// The performances' starts in Unix milliseconds. For a closed period, they are those of its closing.
    pub starts: BTreeMap<PerformanceId, u64>,
    /// The cursor of the next page, if there is one.
    pub next: Option<u64>,
    /// For the balances, the times at which performances were canceled, in Unix milliseconds.
    #[serde(default)]
    pub cancellations: BTreeMap<PerformanceId, u64>,
}

/// A journal row in one organization's books.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct BookEntry {
    /// The row's number in the venue's journal.
    pub number: u64,
    /// The row's seller.
    pub seller: OrganizationId,
    /// Whether the organization is the seller. Otherwise it is the host.
    pub is_own: bool,
    /// The stored row.
    pub row: JournalRow,
}

/// Lists a guest's closed periods, newest first.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct GuestPeriodsQuery {
    periods: PeriodsQuery,
    guest: OrganizationId,
}

/// Decides whose books a row belongs to.
pub(super) struct RowFilter<'a> {
    replica: &'a Replica,
    filter: &'a JournalFilter,
    venue_owner: Option<OrganizationId>,
    event_owners: BTreeMap<EventId, Option<OrganizationId>>,
}

impl BookEntry {
    /// Returns the lines in the organization's books. A guest's entry from before feature level 15 keeps the guest's
    /// lines in the host's journal, because closed periods were exported with them.
    #[must_use]
    pub fn lines(&self) -> Vec<AccountLine> {
        if self.is_own || self.row.transaction().is_none() { self.row.lines() } else { self.row.host_lines() }
    }
}

impl BooksPage {
    /// Adds the following page.
    pub fn append(&mut self, following: Self) {
        self.entries.extend(following.entries);
        self.sums.merge(following.sums);
        self.balances.merge(following.balances);
        self.starts.extend(following.starts);
        self.cancellations.extend(following.cancellations);
        self.next = following.next;
    }
}

impl BooksQuery {
    /// Creates a query.
    #[must_use]
    pub const fn new(filter: JournalFilter, report: BooksReport) -> Self {
        Self { filter, report }
    }

    fn zone(&self) -> TimeZone {
        let BooksReport::Sums(zone) = &self.report else { return TimeZone::UTC };
        TimeZone::get(zone).unwrap_or(TimeZone::UTC)
    }

    /// Returns the organization, unless it owns the venue.
    fn guest(&self) -> Option<OrganizationId> {
        (!self.filter.includes_guests_counter_sales).then_some(self.filter.seller)
    }

    /// Returns the last entry of the selected period.
    fn period(&self) -> Option<u64> {
        match &self.filter.selection {
            JournalSelection::Numbers(numbers) => Some(*numbers.end()),
            JournalSelection::Time(_) => None,
        }
    }

    fn add(
        &self,
        page: &mut BooksPage,
        rows: &mut RowFilter<'_>,
        zone: &TimeZone,
        number: u64,
        row: JournalRow,
    ) {
        let Some(entry) = rows.entry(number, row) else { return };
        match (&self.report, rows.includes(&entry)) {
            (BooksReport::OperatorDebts, _) => page.balances.add_operator_debt(&entry),
            (_, false) => {}
            (BooksReport::Entries(_), true) => page.entries.push(entry),
            (BooksReport::Sums(_), true) => page.sums.add(&entry, zone),
            (BooksReport::Balances, true) => page.balances.add(&entry),
        }
    }

    /// Returns the performances whose current start applies if no closing has stored one. The entries of a closed
    /// period get none, because their export must not change.
    fn unfixed_performances(&self, page: &BooksPage) -> Vec<PerformanceId> {
        if self.period().is_some() && !page.entries.is_empty() { Vec::new() } else { performances_in(page) }
    }
}

remote_query!(Books(BooksQuery));

impl ReadQuery for BooksQuery {
    type Answer = BooksPage;

    const READS_MANY: bool = true;

    fn sold(&self) -> Vec<u32> {
        vec![self.filter.venue.partition()]
    }

    fn read(self, replica: &Replica, state: &Snapshot) -> Result<BooksPage, Failure> {
        let ledger = state.ledger()?;
        let filter = &self.filter;
        let venue = self.filter.venue.partition();
        let mut page = BooksPage::default();
        let mut rows = RowFilter::new(replica, filter);
        let zone = self.zone();
        let limit =
            if let BooksReport::Entries(limit) = self.report { limit.min(PAGE_SIZE_MAX) } else { usize::MAX };
        if let Some(after) = self.add_indexed(&mut page, &mut rows, state)? {
            let visit: &mut dyn FnMut(u64, JournalRow) -> ControlFlow<()> = &mut |number, row| {
                self.add(&mut page, &mut rows, &zone, number, row);
                if page.entries.len() < limit { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
            };
            let next = if matches!(self.report, BooksReport::OperatorDebts) {
                ledger.scan_journal_rows(venue, &filter.selection, after, visit)?
            } else {
                filter.scan_rows(replica, state, after, visit)?
            };
            page.next = next;
        }
        for &(id, _currency) in page.balances.performances.keys() {
            page.cancellations.extend(ledger.performance_canceled_at_ms(id)?.map(|at_ms| (id, at_ms)));
        }
        if let Some(last_entry) = self.period()
            && let Some(starts) = ledger.period_starts(venue, self.guest(), last_entry)?
        {
            page.starts =
                performances_in(&page).into_iter().filter_map(|id| Some((id, *starts.get(&id)?))).collect();
            return Ok(page);
        }
        for id in self.unfixed_performances(&page) {
            if !page.starts.contains_key(&id) {
                page.starts.extend(ledger.performance_start_ms(id)?.map(|start_ms| (id, start_ms)));
            }
        }
        Ok(page)
    }
}

impl GuestPeriodsQuery {
    /// Creates a query.
    #[must_use]
    pub const fn new(periods: PeriodsQuery, guest: OrganizationId) -> Self {
        Self { periods, guest }
    }
}

remote_query!(GuestPeriods(GuestPeriodsQuery));

impl ReadQuery for GuestPeriodsQuery {
    type Answer = Vec<AccountingPeriod>;

    fn sold(&self) -> Vec<u32> {
        vec![self.periods.venue]
    }

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let PeriodsQuery { venue, last_entry, limit } = self.periods;
        Ok(state.ledger()?.seller_periods(venue, Some(self.guest), last_entry, limit.min(PAGE_SIZE_MAX))?)
    }
}

impl<'a> RowFilter<'a> {
    pub(crate) fn new(replica: &'a Replica, filter: &'a JournalFilter) -> Self {
        Self {
            replica,
            filter,
            venue_owner: venue_owner(replica, filter.venue),
            event_owners: BTreeMap::new(),
        }
    }

    /// Finds a row's seller. The catalog decides only for a row that stores none.
    pub(crate) fn entry(&mut self, number: u64, mut row: JournalRow) -> Option<BookEntry> {
        let seller = match row.seller().organization {
            Some(stored) => stored,
            None => {
                // The entries of a deleted event stay with the venue's owner.
                let owner =
                    row.order().and_then(|order| self.event_owner(order.event)).or(self.venue_owner)?;
                row.assume_seller(owner, self.venue_owner);
                owner
            }
        };
        Some(BookEntry { number, seller, is_own: seller == self.filter.seller, row })
    }

    fn includes(&self, entry: &BookEntry) -> bool {
        let is_hosted = || match entry.row.transaction() {
            Some(transaction) => {
                transaction.seller.host == Some(self.filter.seller) && !entry.row.host_lines().is_empty()
            }
            None => entry.row.order().is_some_and(|order| order.channel != Channel::Online),
        };
        entry.is_own || (self.filter.includes_guests_counter_sales && is_hosted())
    }

    fn event_owner(&mut self, event: EventId) -> Option<OrganizationId> {
        let replica = self.replica;
        *self.event_owners.entry(event).or_insert_with(|| {
            let catalog = replica.catalog_cache().read();
            catalog.event_or_draft(event).map(|event| OrganizationId::from_owner(event.stamp.owner))
        })
    }
}

fn venue_owner(replica: &Replica, venue: VenueId) -> Option<OrganizationId> {
    replica.catalog_cache().read().venue(venue).map(|venue| OrganizationId::from_owner(venue.stamp.owner))
}

fn performances_in(page: &BooksPage) -> Vec<PerformanceId> {
    let listed = page.entries.iter().filter_map(|entry| entry.row.order()).map(|order| order.performance);
    let mut ids: Vec<PerformanceId> =
        listed.chain(page.balances.performances.keys().map(|key| key.0)).collect();
    ids.sort_unstable();
    ids.dedup();
    ids
}
