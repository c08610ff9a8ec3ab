//! Queries of a venue's accounting journal.
//!
//! They return transactions [as entries](JournalRow::into_entry). Reports use [`books`](super::books) instead.

use std::collections::BTreeMap;
use std::ops::ControlFlow;

use marquee_cluster::queries::ReadQuery;
use marquee_cluster::remote_query;
use marquee_cluster::replica::{Failure, Replica, Snapshot};
use marquee_ledger::accounting::{
    AccountingPeriod, Channel, JournalAccount, JournalEntry, JournalRow, JournalSelection, PaymentMethod,
    TaxClass,
};
use marquee_ledger::{Currency, OrganizationId, VenueId};
use serde::{Deserialize, Serialize};

use super::books::RowFilter;

/// Maximum number of entries or periods in one answer.
pub const PAGE_SIZE_MAX: usize = 2_000;

/// The journal entries that one organization may read.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct JournalFilter {
    /// The venue whose journal is read.
    pub venue: VenueId,
    /// The organization whose events are included.
    pub seller: OrganizationId,
    /// Whether other organizations' sales through the venue's tills, branches and resellers are included too.
    pub includes_guests_counter_sales: bool,
    /// The period or time.
    pub selection: JournalSelection,
    /// The cursor: only entries with higher numbers are included.
    pub after: u64,
}

impl JournalFilter {
    /// Visits one page of entries, and returns the cursor of the next page.
    fn scan(
        &self,
        replica: &Replica,
        state: &Snapshot,
        mut visit: impl FnMut(u64, JournalEntry) -> ControlFlow<()>,
    ) -> Result<Option<u64>, Failure> {
        let mut rows = RowFilter::new(replica, self);
        let mut visit_permitted = |number: u64, row: JournalRow| {
            let entry = rows.entry(number, row).and_then(|found| {
                let is_own = found.is_own;
                let entry = found.row.into_entry()?;
                (is_own || (self.includes_guests_counter_sales && entry.channel != Channel::Online))
                    .then_some(entry)
            });
            entry.map_or(ControlFlow::Continue(()), |entry| visit(number, entry))
        };
        self.scan_rows(replica, state, self.after, &mut visit_permitted)
    }
}

/// Reads up to this many entries.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct JournalQuery(pub JournalFilter, pub usize);

/// A page of journal entries. It can be short or empty without being the last.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct JournalPage {
    /// The entries with their numbers, in ascending order.
    pub entries: Vec<(u64, JournalEntry)>,
    /// The cursor of the next page, if there is one.
    pub next: Option<u64>,
}

remote_query!(JournalEntries(JournalQuery) -> JournalEntries);

impl ReadQuery for JournalQuery {
    type Answer = JournalPage;

    const READS_MANY: bool = true;

    fn sold(&self) -> Vec<u32> {
        vec![self.0.venue.partition()]
    }

    fn read(self, replica: &Replica, state: &Snapshot) -> Result<JournalPage, Failure> {
        let mut entries = Vec::new();
        let limit = self.1.min(PAGE_SIZE_MAX);
        let next = self.0.scan(replica, state, |number, entry| {
            entries.push((number, entry));
            if entries.len() < limit { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
        })?;
        Ok(JournalPage { entries, next })
    }
}

/// Sums one page of entries.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct JournalTotalsQuery(pub JournalFilter);

/// Sums of journal entries, in minor units.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct JournalTotals {
    /// Net revenue and tax. Sales are positive, and cancellations negative.
    pub sales: BTreeMap<(Currency, Channel, PaymentMethod, TaxClass), (i64, i64)>,
    /// Debits and credits, both positive.
    pub accounts: BTreeMap<(Currency, JournalAccount), (i64, i64)>,
}

impl JournalTotals {
    /// Adds the sums of other entries.
    pub fn merge(&mut self, other: Self) {
        other.sales.into_iter().for_each(|(key, sums)| add_pair(self.sales.entry(key).or_default(), sums));
        other
            .accounts
            .into_iter()
            .for_each(|(key, sums)| add_pair(self.accounts.entry(key).or_default(), sums));
    }

    fn add(&mut self, entry: &JournalEntry) {
        for line in &entry.lines {
            let sides = (line.amount.max(0), (-line.amount).max(0));
            add_pair(self.accounts.entry((entry.currency, line.account)).or_default(), sides);
            let is_tax = line.account == JournalAccount::Tax;
            if is_tax || line.account.is_revenue() {
                let sums = self.sales.entry((entry.currency, entry.channel, entry.method, line.tax));
                add_pair(sums.or_default(), if is_tax { (0, -line.amount) } else { (-line.amount, 0) });
            }
        }
    }
}

const fn add_pair(sums: &mut (i64, i64), more: (i64, i64)) {
    *sums = (sums.0.saturating_add(more.0), sums.1.saturating_add(more.1));
}

remote_query!(JournalTotals(JournalTotalsQuery) -> JournalTotals);

impl ReadQuery for JournalTotalsQuery {
    /// The sums, and the cursor of the next page.
    type Answer = (JournalTotals, Option<u64>);

    const READS_MANY: bool = true;

    fn sold(&self) -> Vec<u32> {
        vec![self.0.venue.partition()]
    }

    fn read(self, replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let mut totals = JournalTotals::default();
        let next = self.0.scan(replica, state, |_number, entry| {
            totals.add(&entry);
            ControlFlow::Continue(())
        })?;
        Ok((totals, next))
    }
}

/// Lists a venue's closed periods, newest first.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct PeriodsQuery {
    /// The venue's number.
    pub venue: u32,
    /// The highest entry number that a listed period may end with.
    pub last_entry: u64,
    /// Maximum number of periods.
    pub limit: usize,
}

remote_query!(AccountingPeriods(PeriodsQuery) -> AccountingPeriods);

impl ReadQuery for PeriodsQuery {
    type Answer = Vec<AccountingPeriod>;

    fn sold(&self) -> Vec<u32> {
        vec![self.venue]
    }

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        Ok(state.ledger()?.accounting_periods(self.venue, self.last_entry, self.limit.min(PAGE_SIZE_MAX))?)
    }
}
