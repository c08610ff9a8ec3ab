//! Sales totals. The leader makes the ledger [count](marquee_ledger::reports::sales_totals) each performance's sales.
//!
//! A performance is counted from its creation. A performance created by an older version, or moved from a
//! group at an older feature level, may already have uncounted orders. Those are backfilled in small batches,
//! so that buyers are not delayed. If a venue's time zone changes, its daily totals are recounted.
//! The same worker records the sellers of such performances.
//!
//! A new leader checks the unfinished performances, and asks the sales index which others need counting. After that, it
//! reads only those that change.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use futures_util::{StreamExt, stream};
use jiff::Timestamp;
use jiff::tz::TimeZone;
use marquee_cluster::replica::{Failure, Replica};
use marquee_cluster::workers::Worker;
use marquee_ledger::reports::sales_totals::{MAX_UTC_OFFSETS, UtcOffsets};
use marquee_ledger::{Change, Command, Outcome, PerformanceId, Refusal, Request, VenueId};
use marquee_state::machine::CommitListener;
use marquee_state::partition::Partition;
use marquee_state::sales_index::offset_table_start_ms;
use parking_lot::Mutex;
use tokio::sync::Notify;
use tokio::time::Instant;

use crate::sales::sellers;

/// The number of orders that one command counts, which takes about a millisecond.
const ORDERS_PER_COMMAND: u32 = 200;
/// The number of performances counted concurrently.
const MAX_CONCURRENT_COUNTS: usize = 4;
/// The batch size for scanning performances.
const SCAN_BATCH_SIZE: usize = 200;
/// The interval for looking for corrected time zones, and for retrying postponed performances.
const RECHECK_INTERVAL: Duration = Duration::from_secs(600);
/// The retry delay when the ledger does not respond.
const RETRY_DELAY: Duration = Duration::from_secs(1);
/// The period covered by a venue's table of UTC offsets. Later times use its last offset.
const OFFSET_TABLE_SPAN_MS: u64 = 10 * 366 * 24 * 3_600_000;

/// Collects the performances that were created, changed or moved here with their venue.
#[derive(Default)]
pub struct ChangedPerformances {
    named: Mutex<BTreeSet<PerformanceId>>,
    notify: Notify,
}

impl CommitListener for ChangedPerformances {
    fn ledger_changed(&self, changes: &[Change]) {
        let changed = changes.iter().filter_map(|change| match change {
            Change::Performance(id) => Some(*id),
            Change::Seats(_)
            | Change::Order { .. }
            | Change::Task { .. }
            | Change::Venue { .. }
            | Change::NextExpiry(_) => None,
        });
        let mut changed = changed.peekable();
        if changed.peek().is_some() {
            self.named.lock().extend(changed);
            self.notify.notify_one();
        }
    }
}

/// Keeps a group's sales totals complete whenever this node is its leader. Runs until the replica closes.
pub async fn run_sales_count_worker(replica: Replica, arrivals: Arc<ChangedPerformances>) {
    let worker = replica.register_worker("sales-counts");
    worker.run_on_leader(|| count_sales(&worker, &replica, &arrivals)).await;
}

async fn count_sales(worker: &Worker, replica: &Replica, arrivals: &ChangedPerformances) {
    // The new backlog covers the changes that this node saw as a follower.
    arrivals.named.lock().clear();
    let mut backlog = Backlog::new(replica);
    loop {
        backlog.pending.extend(std::mem::take(&mut *arrivals.named.lock()));
        if let Err(failure) = worker.try_round(backlog.count_next_batch(replica)).await {
            tracing::debug!(%failure, "failed to count sales; will retry");
            tokio::time::sleep(RETRY_DELAY).await;
        }
        tokio::select! {
            biased;
            () = arrivals.notify.notified() => {}
            () = tokio::time::sleep_until(backlog.due_at()) => {}
        }
        tokio::task::yield_now().await;
    }
}

/// The performances that a leader has yet to check.
struct Backlog {
    pending: BTreeSet<PerformanceId>,
    /// Performances that the catalog copy lacked, or whose venue was moving.
    postponed: BTreeSet<PerformanceId>,
    /// The time zone with which each venue was checked.
    zones: BTreeMap<VenueId, TimeZone>,
    recheck_at: Instant,
    /// The venues whose past performances are yet to be checked, or `None` until they are listed.
    unchecked_venues: Option<Vec<VenueId>>,
}

impl Backlog {
    fn new(replica: &Replica) -> Self {
        let is_owned = |id: &PerformanceId| {
            replica.context().owning_group(Partition::Venue(id.partition()), replica.id()) == replica.id()
        };
        let catalog = replica.catalog_cache().read();
        let unfinished = catalog.unfinished_schedule(replica.now_ms()).map(|performance| performance.id);
        Self {
            pending: unfinished.filter(is_owned).collect(),
            postponed: BTreeSet::new(),
            zones: BTreeMap::new(),
            recheck_at: Instant::now() + RECHECK_INTERVAL,
            unchecked_venues: None,
        }
    }

    fn due_at(&self) -> Instant {
        let is_idle = self.pending.is_empty() && self.unchecked_venues.as_ref().is_some_and(Vec::is_empty);
        if is_idle { self.recheck_at } else { Instant::now() }
    }

    async fn count_next_batch(&mut self, replica: &Replica) -> Result<(), Failure> {
        if self.recheck_at <= Instant::now() {
            self.queue_rechecks(replica);
        }
        if !self.pending.is_empty() {
            let batch: Vec<PerformanceId> = self.pending.iter().copied().take(SCAN_BATCH_SIZE).collect();
            count_outdated(replica, self.select_countable(replica, &batch)?).await?;
            for id in &batch {
                self.pending.remove(id);
            }
        } else if let Some(venues) = &mut self.unchecked_venues {
            if let Some(&venue) = venues.last() {
                let zone = replica.catalog_cache().read().time_zone(venue);
                self.pending.extend(outdated_performances(replica, venue, &zone)?);
                self.zones.entry(venue).or_insert(zone);
                venues.pop();
            }
        } else {
            let numbers = replica.snapshot()?.catalog().venue_numbers()?;
            let catalog = replica.catalog_cache().read();
            let venues = catalog.venues_all().map(|venue| venue.id);
            self.unchecked_venues =
                Some(venues.filter(|venue| numbers.contains(&venue.partition())).collect());
        }
        Ok(())
    }

    fn queue_rechecks(&mut self, replica: &Replica) {
        self.recheck_at = Instant::now() + RECHECK_INTERVAL;
        self.pending.append(&mut self.postponed);
        let catalog = replica.catalog_cache().read();
        for (venue, zone) in &mut self.zones {
            let current = catalog.time_zone(*venue);
            if current.iana_name() != zone.iana_name() {
                *zone = current;
                self.pending.extend(catalog.performance_ids_at(*venue).map(|(_event, id)| id));
            }
        }
    }

    /// Returns the performances that this ledger sells, and postpones those that need another check.
    fn select_countable(
        &mut self,
        replica: &Replica,
        batch: &[PerformanceId],
    ) -> Result<Vec<PerformanceId>, Failure> {
        let state = replica.snapshot()?;
        let ledger = state.ledger()?;
        let mut countable = Vec::new();
        for &id in batch {
            if ledger.performance(id)?.is_none_or(|known| known.terms.is_undated()) {
                continue;
            }
            let is_selling = ledger.migration_state(id.partition())?.is_selling();
            let catalog = replica.catalog_cache().read();
            let Some(performance) = catalog.performance_or_draft(id).filter(|_performance| is_selling) else {
                self.postponed.insert(id);
                continue;
            };
            // Recording the seller needs the owners of both.
            if catalog.event_or_draft(performance.event).is_none()
                || catalog.venue(performance.venue).is_none()
            {
                self.postponed.insert(id);
            }
            self.zones.entry(performance.venue).or_insert_with(|| catalog.time_zone(performance.venue));
            countable.push(id);
        }
        Ok(countable)
    }
}

/// Returns a venue's performances with uncounted orders, and one for each event without a recorded seller. Returns all
/// if some have outdated UTC offsets, or if the index is incomplete.
fn outdated_performances(
    replica: &Replica,
    venue: VenueId,
    zone: &TimeZone,
) -> Result<Vec<PerformanceId>, Failure> {
    let state = replica.snapshot()?;
    let number = venue.partition();
    let ledger = state.ledger()?;
    let index = state.sales_index()?;
    let schedule: Vec<_> = replica.catalog_cache().read().performance_ids_at(venue).collect();
    if !index.covers(&[number])?
        || !index.uses_offsets(number, &|start_ms| utc_offset_table(zone, start_ms))?
    {
        return Ok(schedule.into_iter().map(|(_event, id)| id).collect());
    }
    let uncounted = index.uncounted_performances(&[number], None)?;
    let mut outdated: Vec<PerformanceId> = uncounted.into_iter().map(|(_event, id, _orders)| id).collect();
    let mut events = BTreeSet::new();
    for (event, id) in schedule {
        if events.insert(event) && ledger.event_seller(number, event)?.organization.is_none() {
            outdated.push(id);
        }
    }
    Ok(outdated)
}

/// Records missing sellers, and counts the performances with incomplete totals or stock, or outdated UTC offsets.
async fn count_outdated(replica: &Replica, performances: Vec<PerformanceId>) -> Result<(), Failure> {
    sellers::record_missing(replica, &performances).await?;
    let wanted = {
        let state = replica.snapshot()?;
        let ledger = state.ledger()?;
        let catalog = replica.catalog_cache().read();
        let mut clocks: BTreeMap<(VenueId, u64), UtcOffsets> = BTreeMap::new();
        let mut wanted = Vec::new();
        for id in performances {
            let Some(performance) = catalog.performance_or_draft(id) else { continue };
            let venue = performance.venue;
            let start_ms = offset_table_start_ms(id);
            let clock = clocks
                .entry((venue, start_ms))
                .or_insert_with(|| utc_offset_table(&catalog.time_zone(venue), start_ms));
            let counted = ledger.sales_totals(id)?;
            if !counted.is_some_and(|turnover| turnover.is_complete() && turnover.clock == *clock)
                || ledger.stock(id)?.is_some_and(|stock| stock.is_counting())
            {
                wanted.push((id, clock.clone()));
            }
        }
        wanted
    };
    let counts = stream::iter(wanted).map(|(id, clock)| count_performance(replica, id, clock));
    let mut counts = counts.buffer_unordered(MAX_CONCURRENT_COUNTS);
    while let Some(counted) = counts.next().await {
        counted?;
    }
    Ok(())
}

async fn count_performance(
    replica: &Replica,
    performance: PerformanceId,
    clock: UtcOffsets,
) -> Result<(), Failure> {
    loop {
        let command = Command::CountTurnover { performance, clock: clock.clone(), limit: ORDERS_PER_COMMAND };
        match replica.submit_ledger(Request { key: None, command }).await?.result {
            Ok(Outcome::Treated { count: ORDERS_PER_COMMAND }) => {}
            // Counting is complete, or the performance was removed or moved with its venue.
            Ok(_) | Err(Refusal::UnknownPerformance | Refusal::Moved) => return Ok(()),
            Err(refusal) => {
                tracing::error!(%performance, %refusal, "the ledger rejected counting a performance's sales");
                return Ok(());
            }
        }
    }
}

/// Returns a time zone's table of UTC offsets from `from_ms` on.
pub(crate) fn utc_offset_table(zone: &TimeZone, from_ms: u64) -> UtcOffsets {
    let instant = |ms: u64| {
        i64::try_from(ms).ok().and_then(|ms| Timestamp::from_millisecond(ms).ok()).unwrap_or(Timestamp::MAX)
    };
    let from = instant(from_ms);
    let until = instant(from_ms.saturating_add(OFFSET_TABLE_SPAN_MS));
    let mut changes = vec![(0, zone.to_offset(from).seconds())];
    for change in zone.following(from).take_while(|change| change.timestamp() <= until) {
        let ahead_s = change.offset().seconds();
        // Some transitions change only the zone's abbreviation.
        if changes.last().is_some_and(|(_from, before_s)| *before_s != ahead_s) {
            changes.push((u64::try_from(change.timestamp().as_millisecond()).unwrap_or(0), ahead_s));
        }
    }
    changes.truncate(MAX_UTC_OFFSETS);
    UtcOffsets(changes)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn clock_follows_daylight_saving_transitions() {
        // July 1, 2026 in Berlin. Daylight saving time ends on October 25 at 01:00 UTC.
        let from_ms = 1_782_864_000_000;
        let clock = utc_offset_table(&TimeZone::get("Europe/Berlin").unwrap(), from_ms);
        assert_eq!(clock.0[..2], [(0, 7_200), (1_792_890_000_000, 3_600)]);
        assert_eq!(clock.0.len(), 21, "ten years, two changes each");
        // That day has 25 hours: it ends at 23:00 UTC, while the previous day ended at 22:00.
        let midnight = 1_792_969_200_000;
        assert_eq!(clock.day(midnight - 1), clock.day(midnight - 25 * 3_600_000));
        assert_eq!(clock.day(midnight), clock.day(midnight - 1) + 1);
        assert_eq!(utc_offset_table(&TimeZone::UTC, from_ms), UtcOffsets(vec![(0, 0)]));
    }
}
