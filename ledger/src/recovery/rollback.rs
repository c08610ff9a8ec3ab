//! Rollbacks: points at which a venue's history continues from an older copy.
//!
//! A restore, a disaster recovery and a takeover all discard log entries whose results have already left the
//! system. Buyers have the booking numbers, and the payment gateway remembers the idempotency keys. Each rollback
//! is therefore recorded before anything else is issued, with an *epoch* that comes from a clock and not from
//! the restored data. Two restores of one backup get different epochs.
//!
//! | identifier | after a rollback |
//! |---|---|
//! | order, ticket and hold ids, booking numbers, payment keys | The id counter skips to [`Rollback::next_counter`]. |
//! | receipt numbers | Each till starts a new series after [`Rollback::next_counter`]. |
//! | invoice and credit note numbers | New [series](crate::accounting::documents::DocumentNumber) start, labeled with the epoch. |
//! | accounting journal entries | The numbers continue from [`accounting::sequence_start`](crate::accounting::sequence_start). |
//! | ticket codes, transfer tokens, till session numbers | The next serial or session number is above [`sequence_start`]. |
//! | venue numbers, which begin every booking number | The cluster's directory skips to [`sequence_start`]. |
//! | refund keys | They include [`Refund::epoch`](crate::orders::order::Refund::epoch). |
//! | message and webhook ids | The epoch is added to the log index from which they are derived. |
//! | ids reserved for a branch | The branch stops selling its allotments, because it cannot know which ids it has used. |
//!
//! The entry that records a rollback also [pauses](SalesPause) the venue's online sales, so no lost seat is sold first.
//! Below feature level 14, only a restore does.
//!
//! A venue's rollbacks are rows of the record table, so they move with the venue. The branches that a group hosts
//! share one list, under the owner field of their ids.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;

use marquee_schema::Stored;
use serde::Deserialize;

use crate::ids::{COUNTER_MAX, GROUP_PARTITION_FLAG, OrderId, PerformanceId, pack};
use crate::operations::migration::venue_from_key;
use crate::operations::sandbox::LastSandboxCounter;
use crate::orders::order::TicketStatus;
use crate::store::error::FatalError;
use crate::store::read::Reader;
use crate::store::rows::{OfficeRows, group_scope};
use crate::store::rows_read::count_key;
use crate::store::tables::{PairKey, order_key, pair_key, split_pair};

/// The time at which [`counter_at`] is zero: 2024-01-01, in Unix milliseconds.
const COUNTER_ORIGIN_MS: u64 = 1_704_067_200_000;
/// Milliseconds per id in [`counter_at`].
const MS_PER_ID: u64 = 4;
/// Number of ids skipped if the clock is not later than the restored data, so that the lost time is unknown.
const BLIND_COUNTER_GAP: u64 = 1 << 28;

/// Upper bound of [`sequence_start`]. It leaves room for venue numbers, which have 31 bits.
const SEQUENCE_START_MAX: u32 = 2_000_000_000;

/// The operation that discarded history.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum RollbackCause {
    /// The group was restored from a backup.
    #[stored(since = 9)]
    Restore,
    /// One replica continued alone after the group lost its quorum, or a diverged replica's sales were discarded.
    #[stored(since = 9)]
    Recovery,
    /// Another group took over the venue from a replica.
    #[stored(since = 9)]
    Takeover,
}

/// A rollback of one venue.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 9, fields = 6)]
pub struct Rollback {
    /// Time of the rollback in Unix milliseconds, raised if necessary to exceed the venue's previous epoch.
    pub epoch: u64,
    /// The operation that discarded history.
    pub cause: RollbackCause,
    /// Time of the last log entry that survived, in Unix milliseconds.
    pub lost_since_ms: u64,
    /// The id counter in the surviving data.
    pub last_counter: u64,
    /// The id counter after the rollback. Lost ids have a counter above `last_counter` and up to this value.
    pub next_counter: u64,
    /// Whether online sales wait for [`ReopenSales`](crate::Command::ReopenSales). Only the value in a venue's
    /// latest rollback counts.
    pub are_sales_paused: bool,
}

/// A pause of a venue's online sales. It covers all rollbacks since sales were last open.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 14, fields = 3)]
pub struct SalesPause {
    /// The venue's number.
    pub venue: u32,
    /// The earliest [`Rollback::lost_since_ms`].
    pub lost_since_ms: u64,
    /// Whether one of the rollbacks is a restore.
    pub follows_restore: bool,
}

/// Returns the value from which a 32-bit counter continues after a rollback with this epoch: the number of seconds
/// since 2024, or 0 for epoch 0. A counter that advances less than once per second has not reached it.
#[must_use]
pub fn sequence_start(epoch: u64) -> u32 {
    let seconds = epoch.saturating_sub(COUNTER_ORIGIN_MS) / 1_000;
    u32::try_from(seconds).unwrap_or(u32::MAX).min(SEQUENCE_START_MAX)
}

/// Returns the value of an id counter that has issued 250 ids per second since 2024. Real counters are slower on
/// average, so no history that was lost before `at_ms` has reached it. Half of the counter's range stays unused,
/// whatever the clock says.
pub(crate) fn counter_at(at_ms: u64) -> u64 {
    (at_ms.saturating_sub(COUNTER_ORIGIN_MS) / MS_PER_ID).min(COUNTER_MAX / 2)
}

/// Returns the id counter to continue from, if `counter` was the value at `since_ms` and everything until `now_ms`
/// is lost.
pub(crate) fn counter_after_loss(counter: u64, since_ms: u64, now_ms: u64) -> u64 {
    let skipped = match counter_at(now_ms).saturating_sub(counter_at(since_ms)) {
        0 => BLIND_COUNTER_GAP,
        elapsed => elapsed,
    };
    // A takeover can have moved the counter ahead of the clock.
    counter.saturating_add(skipped).max(counter_at(now_ms))
}

/// Returns the owner fields that have office-level rows: venues, and groups that host branches. The scopes of
/// these rows have no timestamp, so they come first in the table.
pub(crate) fn office_partitions(rows: &impl OfficeRows) -> Result<BTreeSet<u32>, FatalError> {
    let mut partitions = BTreeSet::new();
    let mut next = Some(0);
    let end = pair_key(pack(1, 0, 0, 0), 0);
    while let Some(first) = next {
        let Some(row) = rows.range::<&PairKey>(&pair_key(group_scope(first), 0)..&end)?.next() else { break };
        let partition = venue_from_key(row?.0.value());
        partitions.insert(partition);
        next = partition.checked_add(1);
    }
    Ok(partitions)
}

/// Returns the latest rollback of a venue, or of the branches of a group.
pub(crate) fn read_latest(rows: &impl OfficeRows, partition: u32) -> Result<Option<Rollback>, FatalError> {
    Ok(read_all(rows, partition)?.pop())
}

/// Returns the rollbacks of a venue, or of the branches of a group, oldest first.
pub(crate) fn read_all(rows: &impl OfficeRows, partition: u32) -> Result<Vec<Rollback>, FatalError> {
    Ok(rows.all::<Rollback>(group_scope(partition))?.into_iter().map(|(_epoch, rollback)| rollback).collect())
}

/// Returns `None` if the venue's online sales are open.
fn read_pause(rows: &impl OfficeRows, venue: u32) -> Result<Option<SalesPause>, FatalError> {
    let rollbacks = read_all(rows, venue)?;
    let covered = || rollbacks.iter().rev().take_while(|rollback| rollback.are_sales_paused);
    let follows_restore = covered().any(|rollback| rollback.cause == RollbackCause::Restore);
    let earliest = covered().map(|rollback| rollback.lost_since_ms).min();
    Ok(earliest.map(|lost_since_ms| SalesPause { venue, lost_since_ms, follows_restore }))
}

impl Reader<'_> {
    /// Returns a venue's rollbacks, oldest first.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn rollbacks(&self, venue: u32) -> Result<Vec<Rollback>, FatalError> {
        let Some(rows) = self.open_office_table()? else { return Ok(Vec::new()) };
        read_all(rows, venue)
    }

    /// Returns the pauses of the venues that this group sells.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn sales_pauses(&self) -> Result<Vec<SalesPause>, FatalError> {
        let Some(rows) = self.open_office_table()? else { return Ok(Vec::new()) };
        let mut pauses = Vec::new();
        for venue in office_partitions(rows)?.into_iter().filter(|venue| *venue < GROUP_PARTITION_FLAG) {
            if let Some(pause) = read_pause(rows, venue)?
                && self.migration_state(venue)?.is_selling()
            {
                pauses.push(pause);
            }
        }
        Ok(pauses)
    }

    /// Returns the venues of [`sales_pauses`](Self::sales_pauses).
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn paused_venues(&self) -> Result<Vec<u32>, FatalError> {
        Ok(self.sales_pauses()?.iter().map(|pause| pause.venue).collect())
    }

    /// Returns the time of the oldest data from which a venue with paused sales was restored, in Unix milliseconds.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn paused_restore_point_ms(&self) -> Result<Option<u64>, FatalError> {
        let restored = self.sales_pauses()?.into_iter().filter(|pause| pause.follows_restore);
        Ok(restored.map(|pause| pause.lost_since_ms).min())
    }

    /// Returns the id counters of the orders that a rollback may have lost and that have no tickets for this
    /// performance, as disjoint ranges in ascending order. Such tickets have valid signatures but must not admit.
    ///
    /// The orders that [going live](crate::operations::sandbox) has removed count too.
    /// The ids reserved for an allotment count once it is closed. Until then, its branch may be selling offline.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn lost_counters(&self, performance: PerformanceId) -> Result<Vec<RangeInclusive<u64>>, FatalError> {
        let ranges = self.possibly_lost_counters(performance)?;
        if ranges.is_empty() {
            return Ok(ranges);
        }
        let mut existing = BTreeSet::new();
        let index = self.state.open_table(self.names.performance_orders())?;
        let first = order_key(performance, OrderId(0));
        let last = order_key(performance, OrderId(u128::MAX));
        for row in index.range::<&PairKey>(&first..=&last)?.inspect(count_key) {
            let id = OrderId(split_pair(row?.0.value()).1);
            if ranges.iter().any(|range| range.contains(&id.counter()))
                && let Some(order) = self.order(id)?
                && order.tickets.iter().any(|ticket| ticket.status != TicketStatus::Pending)
            {
                existing.insert(id.counter());
            }
        }
        Ok(subtract(ranges, &existing))
    }

    /// Like [`lost_counters`](Self::lost_counters), but reads no order. The ranges can therefore overlap, and include
    /// orders that exist.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn possibly_lost_counters(
        &self,
        performance: PerformanceId,
    ) -> Result<Vec<RangeInclusive<u64>>, FatalError> {
        let rollbacks = self.rollbacks(performance.partition())?;
        let sandbox = self.with_office_table(|rows| rows.one::<LastSandboxCounter>(performance.0, 0))?;
        let mut ranges = Vec::from_iter(sandbox.map(|LastSandboxCounter(last)| 0..=last));
        ranges.extend(rollbacks.iter().map(|lost| lost.last_counter.saturating_add(1)..=lost.next_counter));
        if ranges.is_empty() {
            return Ok(ranges);
        }
        for allotment in self.allotments(performance)? {
            let first = allotment.id.order(0).counter();
            if !allotment.is_open()
                && allotment.seats > 0
                && rollbacks.last().is_some_and(|latest| first <= latest.next_counter)
            {
                ranges.push(first..=allotment.id.order(allotment.seats - 1).counter());
            }
        }
        Ok(ranges)
    }
}

/// Returns the numbers of `ranges` that are not in `except`, as disjoint ranges in ascending order.
fn subtract(mut ranges: Vec<RangeInclusive<u64>>, except: &BTreeSet<u64>) -> Vec<RangeInclusive<u64>> {
    ranges.sort_by_key(|range| *range.start());
    let mut result = Vec::new();
    let mut next = 0_u64;
    for range in ranges {
        let mut first = next.max(*range.start());
        let last = *range.end();
        if first > last {
            continue;
        }
        for gap in except.range(first..=last) {
            if first < *gap {
                result.push(first..=gap - 1);
            }
            first = gap + 1;
        }
        if first <= last {
            result.push(first..=last);
        }
        next = last.saturating_add(1);
    }
    result
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn overlapping_ranges_lose_their_exceptions() {
        let left = subtract(vec![20..=25, 1..=9, 5..=12, 6..=7], &BTreeSet::from([1, 4, 5, 15, 25]));
        assert_eq!(left, [2..=3, 6..=9, 10..=12, 20..=24]);
    }

    #[test]
    fn counter_advances_with_the_clock_even_if_it_is_ahead() {
        let since_ms = 1_800_000_000_000;
        let minute_ms = 60_000;
        for counter in [7, counter_at(since_ms) + BLIND_COUNTER_GAP] {
            let [first, second] =
                [1, 2].map(|minutes| counter_after_loss(counter, since_ms, since_ms + minutes * minute_ms));
            assert!(first >= counter + 15_000);
            assert_eq!(second - first, 15_000);
            assert!(counter_after_loss(counter, since_ms, 0) >= counter + BLIND_COUNTER_GAP);
        }
    }
}
