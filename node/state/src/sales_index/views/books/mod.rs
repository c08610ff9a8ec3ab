//! Sums of the accounting journal for each seller and host, and the rows that reports must find without a scan.
//!
//! A *slot* is a quarter of an hour, so a day consists of whole slots in every time zone. A key lists all
//! [figures](Figure) of a journal row, so a sale changes one row of each view, which it shares with similar sales.
//!
//! | view | key | value |
//! |---|---|---|
//! | `Books` | slot, currency, figures | the number of rows, and two sums for each figure |
//! | `BookBalances` | currency, the figures that are balances | the same |
//! | `PerformanceRevenue` | performance, slot, currency | net revenue |
//! | `JournalRows` | row number, unless the row is known to be for an order of the venue's owner | time |
//! | `Statements` | value time, the entry's key | none |
//!
//! The read methods require an index that [covers](SalesIndex::covers) the venue, and times that are
//! [slot boundaries](is_slot_boundary).

use std::collections::BTreeMap;
use std::ops::{Range, RangeInclusive};

use marquee_ledger::accounting::statement::StatementEntry;
use marquee_ledger::accounting::{Figure, JournalRow};
use marquee_ledger::store::record::decode;
use marquee_ledger::{Currency, FatalError, OrganizationId, PerformanceId};

use super::schedule;
use crate::sales_index::entries::Entries;
use crate::sales_index::{
    Direction, IndexRow, KeyRange, Sale, SalesIndex, Scope, View, bytes_at, currency_at, id_at,
};

/// The length of a slot.
pub const SLOT_MS: u64 = 900_000;
/// Stands for the seller of transactions that name none. Their figures depend on the catalog, so no sum includes them.
pub const UNKNOWN_SELLER: OrganizationId = OrganizationId(0);

const SLOT_BYTES: usize = 4;

/// The sums of some journal rows in one currency.
#[derive(Debug)]
pub struct FigureSums {
    /// Currency of the sums.
    pub currency: Currency,
    /// A figure can occur more than once.
    pub figures: Vec<(Figure, [i64; 2])>,
    rows: i64,
}

/// Returns whether the index has the sums before and from this time.
#[must_use]
pub const fn is_slot_boundary(at_ms: u64) -> bool {
    at_ms.is_multiple_of(SLOT_MS) || at_ms == u64::MAX
}

impl SalesIndex {
    /// Visits an organization's sums during `time`, each with the start of its slot.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt row.
    pub fn for_each_book_slot(
        &self,
        scope: Scope,
        time: &Range<u64>,
        visit: &mut dyn FnMut(u64, FigureSums),
    ) -> Result<(), FatalError> {
        let keys = KeyRange::default().starting_at(&slot(time.start)).below(&slot(time.end));
        for row in self.scan(View::Books, &[scope], &keys, Direction::Ascending)? {
            let row = row?;
            let start_ms = u64::from(u32::from_be_bytes(bytes_at(row.key(), 0)?)) * SLOT_MS;
            visit(start_ms, FigureSums::read(&row, SLOT_BYTES)?);
        }
        Ok(())
    }

    /// Returns an organization's balances before `until_ms`: the running sums minus the later slots.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt row.
    pub fn book_balances(&self, scope: Scope, until_ms: u64) -> Result<Vec<FigureSums>, FatalError> {
        let mut totals = BTreeMap::<(Currency, Figure), [i64; 3]>::new();
        let mut add = |sums: FigureSums, sign: i64| {
            for &(figure, [first, second]) in sums.figures.iter().filter(|(figure, _)| figure.is_balance()) {
                let total = totals.entry((sums.currency, figure)).or_default();
                for (sum, amount) in total.iter_mut().zip([sums.rows, first, second]) {
                    *sum = sum.wrapping_add(amount.wrapping_mul(sign));
                }
            }
        };
        for row in self.scan(View::BookBalances, &[scope], &KeyRange::default(), Direction::Ascending)? {
            add(FigureSums::read(&row?, 0)?, 1);
        }
        self.for_each_book_slot(scope, &(until_ms..u64::MAX), &mut |_start_ms, sums| add(sums, -1))?;
        let balances = totals.into_iter().map(|((currency, figure), [rows, first, second])| FigureSums {
            currency,
            figures: vec![(figure, [first, second])],
            rows,
        });
        // A debt that refunds have brought back to zero is still reported.
        Ok(balances.filter(|balance| balance.rows != 0).collect())
    }

    /// Returns a list that includes all of a seller's performances that have revenue and start at `from_ms` or later.
    /// It is the shorter of two: the seller's performances with revenue, and the venue's later ones.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt row.
    pub fn deferral_candidates(&self, scope: Scope, from_ms: u64) -> Result<Vec<PerformanceId>, FatalError> {
        let mut own = Vec::<PerformanceId>::new();
        let mut later = Vec::new();
        for row in schedule::rows_from(self, scope.venue, from_ms)? {
            later.push(schedule::performance_in(&row?)?);
            let first = own.last().map_or(0_u128, |last| last.0.saturating_add(1));
            let keys = KeyRange::default().starting_at(&first.to_be_bytes());
            let Some(next) =
                self.scan(View::PerformanceRevenue, &[scope], &keys, Direction::Ascending)?.next()
            else {
                return Ok(own);
            };
            own.push(PerformanceId(id_at(next?.key(), 0)?));
        }
        Ok(later)
    }

    /// Returns the changes to a performance's [net revenue](JournalRow::performance_revenue) before `until_ms`.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt row.
    pub fn revenue_changes(
        &self,
        scope: Scope,
        performance: PerformanceId,
        until_ms: u64,
    ) -> Result<impl Iterator<Item = Result<(Currency, i64), FatalError>>, FatalError> {
        let id = performance.0.to_be_bytes();
        let keys = KeyRange::prefixed(&id).below(&[id.as_slice(), slot(until_ms).as_slice()].concat());
        let rows = self.scan(View::PerformanceRevenue, &[scope], &keys, Direction::Ascending)?;
        Ok(rows.map(|row| -> Result<(Currency, i64), FatalError> {
            let row = row?;
            Ok((currency_at(row.key(), 16 + SLOT_BYTES)?, row.sums::<1>()?[0]))
        }))
    }

    /// Returns the number and time of the first `limit` journal rows among `numbers`, for guests and the
    /// [`UNKNOWN_SELLER`].
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt row.
    pub fn guest_journal_rows(
        &self,
        scopes: &[Scope],
        numbers: &RangeInclusive<u64>,
        limit: usize,
    ) -> Result<Vec<(u64, u64)>, FatalError> {
        let keys = KeyRange::default().starting_at(&numbers.start().to_be_bytes());
        let keys = keys.below(&numbers.end().saturating_add(1).to_be_bytes());
        let mut found = Vec::new();
        for row in self.scan(View::JournalRows, scopes, &keys, Direction::Ascending)?.take(limit) {
            let row = row?;
            found.push((
                u64::from_be_bytes(bytes_at(row.key(), 0)?),
                u64::from_be_bytes(bytes_at(row.value(), 0)?),
            ));
        }
        Ok(found)
    }

    /// Returns the keys of the statement entries that an organization may see, for any range of value times.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt row.
    pub fn statement_keys(&self, scope: Scope, time: &Range<u64>) -> Result<Vec<u128>, FatalError> {
        let keys = KeyRange::default().starting_at(&time.start.to_be_bytes()).below(&time.end.to_be_bytes());
        self.scan(View::Statements, &[scope], &keys, Direction::Ascending)?
            .map(|row| id_at(row?.key(), 8))
            .collect()
    }

    /// Returns the latest start of `time` that leaves `count` statement entries in it, or all if it has fewer.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt row.
    pub fn start_of_latest_statements(
        &self,
        scope: Scope,
        time: &Range<u64>,
        count: usize,
    ) -> Result<u64, FatalError> {
        let keys = KeyRange::default().starting_at(&time.start.to_be_bytes()).below(&time.end.to_be_bytes());
        let mut start = time.end;
        for row in self.scan(View::Statements, &[scope], &keys, Direction::Descending)?.take(count) {
            start = u64::from_be_bytes(bytes_at(row?.key(), 0)?);
        }
        Ok(start)
    }
}

impl FigureSums {
    /// Reads a row whose key has the currency at `offset`.
    fn read(row: &IndexRow, offset: usize) -> Result<Self, FatalError> {
        let currency = currency_at(row.key(), offset)?;
        let mut sums = decode::<Vec<i64>>(row.value())?.into_iter();
        let mut next_sum = || sums.next().unwrap_or(0);
        let rows = next_sum();
        let mut key = &row.key()[offset + 3..];
        let mut figures = Vec::new();
        while !key.is_empty() {
            figures.push((Figure::read_key(&mut key).ok_or_else(invalid_key)?, [next_sum(), next_sum()]));
        }
        Ok(Self { currency, figures, rows })
    }
}

pub(super) fn add_row(entries: &mut Entries, venue: u32, number: u64, row: &JournalRow, sale: Option<Sale>) {
    let stored = row.seller();
    let order = row.order();
    let seller =
        if row.transaction().is_some() { stored.organization } else { sale.map(|sale| sale.scope.seller) };
    let scope = Scope::new(venue, seller.unwrap_or(UNKNOWN_SELLER));
    if stored.organization.is_none() || stored.host.is_some() || order.is_none() {
        entries.post(View::JournalRows, scope, &[&number.to_be_bytes()], row.at_ms().to_be_bytes().to_vec());
    }
    if scope.seller == UNKNOWN_SELLER {
        return;
    }
    let slot = slot(row.at_ms());
    let currency = row.currency();
    for party in [scope.seller].into_iter().chain(stored.host) {
        let books = Scope::new(venue, party);
        let mut figures = row.figures(party == scope.seller);
        add_figures(entries, View::Books, books, &slot, currency, &figures);
        figures.retain(|(figure, _amounts)| figure.is_balance());
        add_figures(entries, View::BookBalances, books, &[], currency, &figures);
    }
    if let Some(order) = order {
        let key: [&[u8]; 3] = [&order.performance.0.to_be_bytes(), &slot, currency.code().as_bytes()];
        entries.add(View::PerformanceRevenue, scope, &key, &[row.performance_revenue()]);
    }
}

pub(super) fn post_statement(entries: &mut Entries, venue: u32, key: u128, entry: &StatementEntry) {
    let key: [&[u8]; 2] = [&entry.value_at_ms.to_be_bytes(), &key.to_be_bytes()];
    for party in entry.parties() {
        entries.post(View::Statements, Scope::new(venue, party), &key, Vec::new());
    }
}

fn add_figures(
    entries: &mut Entries,
    view: View,
    scope: Scope,
    prefix: &[u8],
    currency: Currency,
    figures: &[(Figure, [i64; 2])],
) {
    if figures.is_empty() {
        return;
    }
    let mut key = Vec::with_capacity(8 * figures.len());
    let mut sums = Vec::with_capacity(1 + 2 * figures.len());
    sums.push(1_i64);
    for (figure, amounts) in figures {
        figure.write_key(&mut key);
        sums.extend_from_slice(amounts);
    }
    entries.add(view, scope, &[prefix, currency.code().as_bytes(), key.as_slice()], &sums);
}

fn slot(at_ms: u64) -> [u8; SLOT_BYTES] {
    u32::try_from(at_ms / SLOT_MS).unwrap_or(u32::MAX).to_be_bytes()
}

fn invalid_key() -> FatalError {
    FatalError::Damaged { what: "a key of the sales index has an invalid figure".to_owned() }
}

#[cfg(test)]
mod tests;
