//! Snapshot queries for the accounting journal. They fail only on a storage error or a corrupt record.

use std::ops::{ControlFlow, Range, RangeInclusive};

use serde::{Deserialize, Serialize};

use super::{AccountingPeriod, DayBoundary, JournalEntry, JournalHead, JournalRow};
use crate::ids::OfficeId;
use crate::money::Transaction;
use crate::store::error::FatalError;
use crate::store::read::Reader;
use crate::store::rows::OfficeRows;

/// Maximum number of entries that one call of [`Reader::scan_journal_rows`] reads.
const SCANNED_ENTRIES_MAX: usize = 20_000;
const BATCH_SIZE: usize = 250;

/// A part of a venue's journal.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum JournalSelection {
    /// The entries with these numbers.
    Numbers(RangeInclusive<u64>),
    /// The entries of this time, in Unix milliseconds.
    Time(Range<u64>),
}

impl JournalSelection {
    /// Returns whether an entry among the [selected numbers](Reader::journal_numbers) with this time is selected.
    #[must_use]
    pub fn includes_time(&self, at_ms: u64) -> bool {
        match self {
            Self::Numbers(_) => true,
            Self::Time(time) => time.contains(&at_ms),
        }
    }
}

impl Reader<'_> {
    /// Returns a row that is known to exist.
    pub fn journal_row(&self, venue: u32, number: u64) -> Result<JournalRow, FatalError> {
        let row = self.with_office_table(|rows| read_row(rows, OfficeId::for_venue(venue).0, number))?;
        row.ok_or_else(|| {
            FatalError::contradiction(format!("the journal of venue {venue} lacks row {number}"))
        })
    }

    /// Returns numbers that include all selected entries, or `None` if there are none.
    pub fn journal_numbers(
        &self,
        venue: u32,
        selection: &JournalSelection,
    ) -> Result<Option<RangeInclusive<u64>>, FatalError> {
        match selection {
            JournalSelection::Numbers(numbers) => Ok(Some(numbers.clone())),
            JournalSelection::Time(time) => {
                self.with_office_table(|rows| numbers_around(rows, OfficeId::for_venue(venue).0, time))
            }
        }
    }

    /// Returns the latest UTC midnight in Unix milliseconds, and a number up to `last_entry`, such that the entries before
    /// that time are exactly those through that number.
    pub fn journal_cut(&self, venue: u32, last_entry: u64) -> Result<Option<(u64, u64)>, FatalError> {
        let keys = self
            .with_office_table(|rows| day_boundaries(rows, OfficeId::for_venue(venue).0, &(0..u64::MAX)))?;
        Ok(latest_cut(keys.into_iter().map(|key| (key as u64, (key >> 64) as u64)).collect(), last_entry))
    }

    /// Like [`scan_journal_rows`](Self::scan_journal_rows), for the rows that [convert](JournalRow::into_entry) to
    /// entries.
    pub fn scan_journal(
        &self,
        venue: u32,
        selection: &JournalSelection,
        after: u64,
        mut visit: impl FnMut(u64, JournalEntry) -> ControlFlow<()>,
    ) -> Result<Option<u64>, FatalError> {
        self.scan_journal_rows(venue, selection, after, |number, row| {
            row.into_entry().map_or(ControlFlow::Continue(()), |entry| visit(number, entry))
        })
    }

    /// Visits the selected entries whose numbers are above `after`, in order, until `visit` breaks or 20,000 entries
    /// have been read. Returns the `after` to continue with, or `None` at the end.
    pub fn scan_journal_rows(
        &self,
        venue: u32,
        selection: &JournalSelection,
        mut after: u64,
        mut visit: impl FnMut(u64, JournalRow) -> ControlFlow<()>,
    ) -> Result<Option<u64>, FatalError> {
        let Some(rows) = self.open_office_table()? else { return Ok(None) };
        let scope = OfficeId::for_venue(venue).0;
        let numbers = self.journal_numbers(venue, selection)?;
        let Some((first, last)) = numbers.map(RangeInclusive::into_inner) else { return Ok(None) };
        for _batch in 0..SCANNED_ENTRIES_MAX / BATCH_SIZE {
            let next = (u128::from(after) + 1).max(first.into());
            let limit = (u128::from(last) + 1).saturating_sub(next).min(BATCH_SIZE as u128);
            let entries = read_rows(rows, scope, next, limit as usize)?;
            let is_last_batch = entries.len() < BATCH_SIZE;
            for (number, entry) in entries {
                after = number;
                if after > last {
                    return Ok(None);
                }
                if selection.includes_time(entry.at_ms()) && visit(after, entry).is_break() {
                    return Ok((after < last).then_some(after));
                }
            }
            if is_last_batch {
                return Ok(None);
            }
        }
        Ok(Some(after))
    }

    /// Returns the highest number among the entries from before `until_ms`. Reads up to one day of entries.
    pub fn last_journal_entry_before(&self, venue: u32, until_ms: u64) -> Result<Option<u64>, FatalError> {
        let scope = OfficeId::for_venue(venue).0;
        self.with_office_table(|rows| {
            let mut last = numbers_around(rows, scope, &(0..until_ms))?.map_or(0, |numbers| *numbers.end());
            while let Some((number, row)) = last_row_through(rows, scope, last)? {
                if row.at_ms() < until_ms {
                    return Ok(Some(number));
                }
                last = number.saturating_sub(1);
            }
            Ok(None)
        })
    }

    /// Returns up to `limit` of the owner's closed periods, newest first, that end with the entry `last_entry` or earlier.
    pub fn accounting_periods(
        &self,
        venue: u32,
        last_entry: u64,
        limit: usize,
    ) -> Result<Vec<AccountingPeriod>, FatalError> {
        self.seller_periods(venue, None, last_entry, limit)
    }
}

/// Returns the last entry of the journal in the office `scope`.
pub(crate) fn read_head(rows: &impl OfficeRows, scope: u128) -> Result<Option<JournalHead>, FatalError> {
    Ok(last_row_through(rows, scope, u64::MAX)?.map(|(number, row)| JournalHead::new(number, row.at_ms())))
}

pub(crate) fn read_row(
    rows: &impl OfficeRows,
    scope: u128,
    number: u64,
) -> Result<Option<JournalRow>, FatalError> {
    match rows.one(scope, number.into())? {
        Some(transaction) => Ok(Some(JournalRow::Transaction(transaction))),
        None => Ok(rows.one(scope, number.into())?.map(JournalRow::Entry)),
    }
}

/// Returns up to `limit` rows with their numbers, starting at the number `first`.
pub(crate) fn read_rows(
    rows: &impl OfficeRows,
    scope: u128,
    first: u128,
    limit: usize,
) -> Result<Vec<(u64, JournalRow)>, FatalError> {
    let entries = rows.some::<JournalEntry>(scope, first, limit)?.into_iter();
    let mut found: Vec<_> =
        entries.map(|(number, entry)| (number as u64, JournalRow::Entry(entry))).collect();
    let transactions = rows.some::<Transaction>(scope, first, limit)?.into_iter();
    found.extend(
        transactions.map(|(number, transaction)| (number as u64, JournalRow::Transaction(transaction))),
    );
    found.sort_by_key(|(number, _row)| *number);
    found.truncate(limit);
    Ok(found)
}

/// Returns the row with the highest number that is at most `last`.
fn last_row_through(
    rows: &impl OfficeRows,
    scope: u128,
    last: u64,
) -> Result<Option<(u64, JournalRow)>, FatalError> {
    let entry = rows.items_down_from::<JournalEntry>(scope, last.into(), 1)?.pop();
    let transaction = rows.items_down_from::<Transaction>(scope, last.into(), 1)?.pop();
    let Some(number) = entry.max(transaction) else { return Ok(None) };
    Ok(read_row(rows, scope, number as u64)?.map(|row| (number as u64, row)))
}

/// Returns numbers that include all entries of the UTC days that `time` touches.
fn numbers_around(
    rows: &impl OfficeRows,
    scope: u128,
    time: &Range<u64>,
) -> Result<Option<RangeInclusive<u64>>, FatalError> {
    let keys = day_boundaries(rows, scope, time)?;
    let numbers = || keys.iter().map(|key| *key as u64);
    Ok(numbers().min().zip(numbers().max()).map(|(first, last)| first..=last))
}

/// Returns the [`DayBoundary`] keys of the UTC days that `time` touches.
fn day_boundaries(rows: &impl OfficeRows, scope: u128, time: &Range<u64>) -> Result<Vec<u128>, FatalError> {
    let first = JournalHead::new(0, time.start).boundary_key();
    let last = JournalHead::new(u64::MAX, time.end).boundary_key().max(first);
    let mut keys = rows.items_between::<DayBoundary>(scope, first, last)?;
    // The last entry has no boundary until an entry of another day follows it.
    keys.extend(
        read_head(rows, scope)?.map(JournalHead::boundary_key).filter(|key| (first..=last).contains(key)),
    );
    Ok(keys)
}

/// Finds [`Reader::journal_cut`] from the number and day of each boundary.
fn latest_cut(mut boundaries: Vec<(u64, u64)>, last_entry: u64) -> Option<(u64, u64)> {
    boundaries.sort_unstable();
    let mut cuts = Vec::<(u64, u64)>::new();
    let mut next_day = 0_u64;
    for (number, day) in boundaries {
        // This entry has a higher number than every cut so far, so it must not be earlier.
        while cuts.pop_if(|cut| cut.0 > day).is_some() {}
        next_day = next_day.max(day + 1);
        if number <= last_entry {
            cuts.push((next_day, number));
        }
    }
    cuts.pop().map(|(day, number)| (day.saturating_mul(86_400_000), number))
}

#[cfg(test)]
mod tests {
    use super::latest_cut;

    #[test]
    fn a_cut_avoids_the_days_that_a_clock_correction_mixed() {
        let boundaries = [(1, 10), (3, 10), (4, 11), (5, 12), (6, 12), (7, 11), (8, 13), (9, 13)];
        let cut =
            |last| latest_cut(boundaries.to_vec(), last).map(|(at_ms, number)| (at_ms / 86_400_000, number));
        assert_eq!(
            [2, 3, 6, 7, 8, 9].map(cut),
            [None, Some((11, 3)), Some((11, 3)), Some((13, 7)), Some((13, 7)), Some((14, 9))]
        );
    }
}
