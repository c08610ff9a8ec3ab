//! Queries of the journal's entries without an order.

use std::ops::Range;

use marquee_cluster::queries::ReadQuery;
use marquee_cluster::remote_query;
use marquee_cluster::replica::{Failure, Replica, Snapshot};
use marquee_ledger::OrganizationId;
use marquee_ledger::accounting::statement::StatementEntry;
use marquee_state::sales_index::Scope;
use serde::{Deserialize, Serialize};

/// The number of entries that one query examines.
const SCAN_MAX: usize = 2_000;

/// Checks whether a seller has used a reference at a venue.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct HasStatementQuery {
    venue: u32,
    seller: OrganizationId,
    reference: String,
}

impl HasStatementQuery {
    /// Creates the query for the venue with this number.
    #[must_use]
    pub const fn new(venue: u32, seller: OrganizationId, reference: String) -> Self {
        Self { venue, seller, reference }
    }
}

remote_query!(HasStatement(HasStatementQuery));

impl ReadQuery for HasStatementQuery {
    type Answer = bool;

    fn sold(&self) -> Vec<u32> {
        vec![self.venue]
    }

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<bool, Failure> {
        Ok(state.ledger()?.statement_entry(self.venue, self.seller, None, &self.reference)?.is_some())
    }
}

/// Reads an organization's entries at a venue, and its payments to guests.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct StatementsQuery {
    venue: u32,
    organization: OrganizationId,
    selection: StatementSelection,
}

/// The entries that a [`StatementsQuery`] reads.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub enum StatementSelection {
    /// This seller's entry with this reference.
    Reference(OrganizationId, String),
    /// The entries with a value time in this range of Unix milliseconds, starting at this big-endian key.
    ValueTime(Range<u64>, [u8; 16]),
    /// The entries in the last millisecond of this range, and at least this many of the latest ones before it. Entries
    /// with the same value time stay together.
    Latest(Range<u64>, usize),
}

/// A page of entries. It can be empty without being the last.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct StatementsPage {
    /// The entries, in no useful order.
    pub entries: Vec<StatementEntry>,
    /// The selection of the next page, if there is one.
    pub next: Option<StatementSelection>,
}

impl StatementsQuery {
    /// Creates the query for the venue with this number.
    #[must_use]
    pub const fn new(venue: u32, organization: OrganizationId, selection: StatementSelection) -> Self {
        Self { venue, organization, selection }
    }
}

remote_query!(Statements(StatementsQuery));

impl ReadQuery for StatementsQuery {
    type Answer = StatementsPage;

    const READS_MANY: bool = true;

    fn sold(&self) -> Vec<u32> {
        vec![self.venue]
    }

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<StatementsPage, Failure> {
        let Self { venue, organization, selection } = self;
        let mut page = match selection {
            StatementSelection::Reference(seller, reference) => {
                let ledger = state.ledger()?;
                let mut page = StatementsPage::default();
                for host in [None, Some(organization)] {
                    page.entries.extend(ledger.statement_entry(venue, seller, host, &reference)?);
                }
                page
            }
            StatementSelection::ValueTime(time, first) => {
                read_period(state, venue, organization, &time, u128::from_be_bytes(first))?
            }
            StatementSelection::Latest(mut time, count) => {
                let index = state.sales_index()?;
                let earlier = time.start..time.end.saturating_sub(1);
                if index.covers(&[venue])? && !earlier.is_empty() {
                    let scope = Scope::new(venue, organization);
                    time.start = index.start_of_latest_statements(scope, &earlier, count)?;
                }
                read_period(state, venue, organization, &time, 0)?
            }
        };
        page.entries.retain(|entry| entry.parties().any(|party| party == organization));
        Ok(page)
    }
}

/// Reads the entries with a value time in `time`, starting at the key `first`.
fn read_period(
    state: &Snapshot,
    venue: u32,
    organization: OrganizationId,
    time: &Range<u64>,
    first: u128,
) -> Result<StatementsPage, Failure> {
    let ledger = state.ledger()?;
    let index = state.sales_index()?;
    let mut rows = Vec::new();
    if index.covers(&[venue])? {
        let mut keys = index.statement_keys(Scope::new(venue, organization), time)?;
        keys.sort_unstable();
        for key in keys.into_iter().filter(|key| *key >= first).take(SCAN_MAX + 1) {
            rows.append(&mut ledger.statement_entries(venue, key, 1)?);
        }
    } else {
        rows = ledger.statement_entries(venue, first, SCAN_MAX + 1)?;
    }
    let next = rows
        .get(SCAN_MAX)
        .map(|(key, _entry)| StatementSelection::ValueTime(time.clone(), key.to_be_bytes()));
    let entries = rows.into_iter().take(SCAN_MAX).map(|(_key, entry)| entry);
    Ok(StatementsPage { entries: entries.filter(|entry| time.contains(&entry.value_at_ms)).collect(), next })
}
