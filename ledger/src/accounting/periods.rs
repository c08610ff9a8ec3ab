//! Each seller's closed periods at a venue.
//!
//! The venue's own series of [`AccountingPeriod`]s belongs to its owner, and each guest has another. The periods that
//! were closed before the first [`SellerClosing`] apply to all sellers.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;

use marquee_schema::Stored;
use serde::Deserialize;

use super::{AccountingPeriod, JournalSelection, PeriodClosing};
use crate::ids::{OfficeId, OrganizationId, PerformanceId};
use crate::store::error::FatalError;
use crate::store::read::Reader;
use crate::store::rows::OfficeRows;

/// Maximum number of start times in one closing, which bounds the size of its log entry.
pub(crate) const PERIOD_PERFORMANCES_MAX: usize = 20_000;

/// Closes one seller's period. [`Reader::prepare_closing`] creates it.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 15, fields = 3)]
pub struct SellerClosing {
    /// The end of the period.
    pub period: PeriodClosing,
    /// The seller, unless it owns the venue.
    pub guest: Option<OrganizationId>,
    /// The start in Unix milliseconds of each performance that has entries in the period or is still to come. With
    /// the journal, they fix the period's deferred revenue and performance dates.
    pub starts: Vec<(PerformanceId, u64)>,
}

/// Locates a guest's periods. An item key has no room for both an organization's id and an entry number.
#[derive(Clone, Copy, Stored, Deserialize)]
#[stored(since = 15, fields = 2)]
pub(crate) struct GuestNumberSequence {
    /// Counts from 1. The owner's series is 0.
    pub(crate) number: u64,
    /// The owner's periods that end with this entry or earlier are also the guest's.
    pub(crate) shared_through: u64,
}

#[derive(Stored, Deserialize)]
#[stored(since = 15)]
pub(crate) struct GuestPeriod(pub(crate) AccountingPeriod);

/// See [`SellerClosing::starts`].
#[derive(Stored, Deserialize)]
#[stored(since = 15)]
pub(crate) struct PeriodStarts(pub(crate) Vec<(PerformanceId, u64)>);

impl Reader<'_> {
    /// Like [`accounting_periods`](Self::accounting_periods), for a guest or else for the venue's owner.
    pub fn seller_periods(
        &self,
        venue: u32,
        guest: Option<OrganizationId>,
        last_entry: u64,
        limit: usize,
    ) -> Result<Vec<AccountingPeriod>, FatalError> {
        self.with_office_table(|rows| {
            read_periods(rows, OfficeId::for_venue(venue).0, guest, last_entry, limit)
        })
    }

    /// Returns the [start times](SellerClosing::starts) that a period was closed with, if it has any.
    pub fn period_starts(
        &self,
        venue: u32,
        guest: Option<OrganizationId>,
        last_entry: u64,
    ) -> Result<Option<BTreeMap<PerformanceId, u64>>, FatalError> {
        let scope = OfficeId::for_venue(venue).0;
        let starts: Option<PeriodStarts> = self.with_office_table(|rows| {
            let series = guest.map(|guest| read_series(rows, scope, guest)).transpose()?;
            rows.one(scope, period_key(series.map_or(0, |series| series.number), last_entry))
        })?;
        Ok(starts.map(|starts| starts.0.into_iter().collect()))
    }

    /// Returns a performance's current start in Unix milliseconds, unless it is undated.
    pub fn performance_start_ms(&self, id: PerformanceId) -> Result<Option<u64>, FatalError> {
        Ok(self.performance_record(id)?.and_then(|record| record.terms.start_ms()))
    }

    /// Returns the time of a performance's cancellation in Unix milliseconds. One from below feature level 22 has none.
    pub fn performance_canceled_at_ms(&self, id: PerformanceId) -> Result<Option<u64>, FatalError> {
        Ok(self.performance_record(id)?.and_then(|record| record.called_off.as_ref()?.at_ms))
    }

    /// Collects the start times for a closing. It reads the whole period, so that applying the command need not.
    pub fn prepare_closing(
        &self,
        period: PeriodClosing,
        guest: Option<OrganizationId>,
    ) -> Result<SellerClosing, FatalError> {
        self.prepare_closing_with(period, guest, |_from_ms| Ok(None))
    }

    /// Like [`prepare_closing`](Self::prepare_closing). `list_later` lists at least the venue's performances that start
    /// after a time. If it returns `None`, all performances are read.
    pub fn prepare_closing_with(
        &self,
        period: PeriodClosing,
        guest: Option<OrganizationId>,
        list_later: impl FnOnce(u64) -> Result<Option<Vec<PerformanceId>>, FatalError>,
    ) -> Result<SellerClosing, FatalError> {
        let venue = period.venue.partition();
        let selection = JournalSelection::Numbers(0..=period.last_entry);
        let previous = self.seller_periods(venue, guest, u64::MAX, 1)?.pop();
        let mut cursor = Some(previous.map_or(0, |previous| previous.last_entry));
        let mut journaled = BTreeSet::new();
        let mut last_ms = u64::MAX;
        while let Some(after) = cursor {
            cursor = self.scan_journal_rows(venue, &selection, after, |_number, row| {
                if let Some(order) = row.order() {
                    journaled.insert(order.performance);
                }
                last_ms = row.at_ms();
                ControlFlow::Continue(())
            })?;
        }
        let later = list_later(last_ms)?.map_or_else(|| self.performances(None, usize::MAX), Ok)?;
        let mut candidates = journaled.clone();
        let mut starts = Vec::new();
        candidates.extend(later.into_iter().filter(|id| id.partition() == venue));
        for id in candidates {
            let Some(performance) = self.performance(id)? else { continue };
            let Some(starts_at_ms) = performance.terms.start_ms() else { continue };
            if journaled.contains(&id) || (performance.has_orders && starts_at_ms > last_ms) {
                starts.push((id, starts_at_ms));
            }
        }
        Ok(SellerClosing { period, guest, starts })
    }
}

pub(crate) const fn period_key(series: u64, last_entry: u64) -> u128 {
    ((series as u128) << 64) | last_entry as u128
}

/// Returns a guest's series, or the one that its first closing would get.
pub(crate) fn read_series(
    rows: &impl OfficeRows,
    scope: u128,
    guest: OrganizationId,
) -> Result<GuestNumberSequence, FatalError> {
    if let Some(series) = rows.one(scope, guest.0)? {
        return Ok(series);
    }
    let highest = rows.items_down_from::<GuestPeriod>(scope, u128::MAX, 1)?.pop().unwrap_or(0);
    let first_unshared =
        rows.some::<PeriodStarts>(scope, 0, 1)?.pop().map_or(u128::MAX, |(key, _starts)| key);
    let shared = rows.items_down_from::<AccountingPeriod>(scope, first_unshared.saturating_sub(1), 1)?.pop();
    Ok(GuestNumberSequence { number: (highest >> 64) as u64 + 1, shared_through: shared.unwrap_or(0) as u64 })
}

/// See [`Reader::seller_periods`].
pub(crate) fn read_periods(
    rows: &impl OfficeRows,
    scope: u128,
    guest: Option<OrganizationId>,
    mut last_entry: u64,
    limit: usize,
) -> Result<Vec<AccountingPeriod>, FatalError> {
    let mut periods: Vec<AccountingPeriod> = Vec::new();
    if let Some(guest) = guest {
        let series = read_series(rows, scope, guest)?;
        let keys =
            rows.items_down_from::<GuestPeriod>(scope, period_key(series.number, last_entry), limit)?;
        for key in keys.into_iter().take_while(|key| *key >= period_key(series.number, 0)) {
            periods.extend(rows.one::<GuestPeriod>(scope, key)?.map(|period| period.0));
        }
        last_entry = last_entry.min(series.shared_through);
    }
    for key in rows.items_down_from::<AccountingPeriod>(scope, last_entry.into(), limit - periods.len())? {
        periods.extend(rows.one::<AccountingPeriod>(scope, key)?);
    }
    Ok(periods)
}
