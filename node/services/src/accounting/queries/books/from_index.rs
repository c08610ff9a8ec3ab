//! Replaces as much of a journal scan as possible by the [sales index](marquee_state::sales_index::views::books).
//! While the index is incomplete, the scan gives the same results.

use std::ops::{ControlFlow, Range};

use marquee_cluster::replica::{Failure, Replica, Snapshot};
use marquee_ledger::accounting::{Figure, JournalRow, JournalSelection};
use marquee_ledger::store::read::Reader;
use marquee_ledger::{FatalError, PerformanceId};
use marquee_state::sales_index::views::books::{SLOT_MS, UNKNOWN_SELLER, is_slot_boundary};
use marquee_state::sales_index::{SalesIndex, Scope, View};

use super::{BooksPage, BooksQuery, BooksReport, RowFilter, venue_owner};
use crate::accounting::queries::journal::{JournalFilter, PAGE_SIZE_MAX};

impl BooksQuery {
    /// Adds the sums that the index has for the first page. Returns the cursor from which the journal must still be
    /// scanned, if any.
    pub(super) fn add_indexed(
        &self,
        page: &mut BooksPage,
        rows: &mut RowFilter<'_>,
        state: &Snapshot,
    ) -> Result<Option<u64>, Failure> {
        let ledger = state.ledger()?;
        let index = state.sales_index()?;
        let filter = &self.filter;
        let venue = filter.venue.partition();
        let zone = self.zone();
        // A host's sums always include the money that it handles for guests.
        let omits_guests = rows.venue_owner == Some(filter.seller) && !filter.includes_guests_counter_sales;
        if filter.after > 0 || omits_guests || !index.covers(&[venue])? {
            return Ok(Some(filter.after));
        }
        let Some(IndexedPart { time, rest }) = self.indexed_part(&ledger)? else { return Ok(Some(0)) };
        let unsummed =
            index.guest_journal_rows(&[Scope::new(venue, UNKNOWN_SELLER)], &(0..=u64::MAX), PAGE_SIZE_MAX)?;
        if unsummed.len() == PAGE_SIZE_MAX {
            return Ok(Some(0));
        }
        let scope = Scope::new(venue, filter.seller);
        match self.report {
            BooksReport::Entries(_) => return Ok(Some(0)),
            BooksReport::Sums(_) => index.for_each_book_slot(scope, &time, &mut |start_ms, sums| {
                page.sums.add_figures(start_ms, &zone, sums.currency, &sums.figures);
            })?,
            BooksReport::Balances => {
                for sums in index.book_balances(scope, time.end)? {
                    page.balances.add_figures(scope.seller, sums.currency, &sums.figures);
                }
                self.add_advance_sales(page, &ledger, &index, time.end)?;
            }
            BooksReport::OperatorDebts => {
                for scope in index.scopes(View::BookBalances, &[venue], None)? {
                    for mut sums in index.book_balances(scope, time.end)? {
                        sums.figures.retain(|(figure, _amounts)| *figure == Figure::OperatorDebt);
                        page.balances.add_figures(scope.seller, sums.currency, &sums.figures);
                    }
                }
            }
        }
        for (number, _at_ms) in unsummed.into_iter().filter(|(_number, at_ms)| time.contains(at_ms)) {
            self.add(page, rows, &zone, number, ledger.journal_row(venue, number)?);
        }
        Ok(rest)
    }

    fn indexed_part(&self, ledger: &Reader<'_>) -> Result<Option<IndexedPart>, FatalError> {
        let is_balance = matches!(self.report, BooksReport::Balances | BooksReport::OperatorDebts);
        Ok(match &self.filter.selection {
            JournalSelection::Time(time) => {
                let has_start = if is_balance { time.start == 0 } else { is_slot_boundary(time.start) };
                (has_start && is_slot_boundary(time.end))
                    .then(|| IndexedPart { time: time.clone(), rest: None })
            }
            JournalSelection::Numbers(numbers) if is_balance && *numbers.start() == 0 => {
                let cut = ledger.journal_cut(self.filter.venue.partition(), *numbers.end())?;
                cut.map(|(until_ms, last)| IndexedPart { time: 0..until_ms, rest: Some(last) })
            }
            JournalSelection::Numbers(_) => None,
        })
    }

    /// Adds the revenue from before `until_ms` of the performances that start after the selection.
    fn add_advance_sales(
        &self,
        page: &mut BooksPage,
        ledger: &Reader<'_>,
        index: &SalesIndex,
        until_ms: u64,
    ) -> Result<(), FatalError> {
        let scope = Scope::new(self.filter.venue.partition(), self.filter.seller);
        let guest = self.guest();
        let (from_ms, fixed_starts) = match &self.filter.selection {
            // The caller may have rounded its time up to a slot boundary.
            JournalSelection::Time(time) => (time.end.saturating_sub(SLOT_MS), None),
            JournalSelection::Numbers(numbers) => {
                let period = ledger.seller_periods(scope.venue, guest, *numbers.end(), 1)?.pop();
                (
                    period.map_or(0, |period| period.until_ms),
                    ledger.period_starts(scope.venue, guest, *numbers.end())?,
                )
            }
        };
        let candidates: Vec<PerformanceId> = match &fixed_starts {
            Some(starts) => starts.keys().copied().collect(),
            None => index.deferral_candidates(scope, from_ms)?,
        };
        for id in candidates {
            let mut changes = index.revenue_changes(scope, id, until_ms)?.peekable();
            if changes.peek().is_none() {
                continue;
            }
            let start_ms = match &fixed_starts {
                Some(starts) => starts.get(&id).copied(),
                None => ledger.performance_start_ms(id)?,
            };
            let Some(start_ms) = start_ms.filter(|start_ms| *start_ms >= from_ms) else { continue };
            page.starts.insert(id, start_ms);
            for change in changes {
                let (currency, net) = change?;
                page.balances.add_revenue(id, currency, net);
            }
        }
        Ok(())
    }
}

/// The rows of a selection whose sums the index has.
struct IndexedPart {
    time: Range<u64>,
    /// The cursor of the other rows.
    rest: Option<u64>,
}

impl JournalFilter {
    /// Like [`Reader::scan_journal_rows`], but can skip the rows of a guest's host and of other guests.
    pub(crate) fn scan_rows(
        &self,
        replica: &Replica,
        state: &Snapshot,
        after: u64,
        visit: &mut dyn FnMut(u64, JournalRow) -> ControlFlow<()>,
    ) -> Result<Option<u64>, Failure> {
        let ledger = state.ledger()?;
        let index = state.sales_index()?;
        let venue = self.venue.partition();
        let is_guest = venue_owner(replica, self.venue).is_some_and(|owner| owner != self.seller);
        if !is_guest || self.includes_guests_counter_sales || !index.covers(&[venue])? {
            return Ok(ledger.scan_journal_rows(venue, &self.selection, after, visit)?);
        }
        let Some(numbers) = ledger.journal_numbers(venue, &self.selection)? else { return Ok(None) };
        let numbers = after.saturating_add(1).max(*numbers.start())..=*numbers.end();
        let scopes = [self.seller, UNKNOWN_SELLER].map(|seller| Scope::new(venue, seller));
        let found = index.guest_journal_rows(&scopes, &numbers, PAGE_SIZE_MAX + 1)?;
        for (position, &(number, at_ms)) in found.iter().enumerate() {
            let is_full = self.selection.includes_time(at_ms)
                && visit(number, ledger.journal_row(venue, number)?).is_break();
            if is_full || position + 1 == PAGE_SIZE_MAX {
                return Ok((position + 1 < found.len()).then_some(number));
            }
        }
        Ok(None)
    }
}
