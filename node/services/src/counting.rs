//! Counting: the home has the ledger [count](marquee_ledger::turnover) what each performance sells.
//!
//! A performance is counted from when it is made. Those of earlier versions, and of venues that came from where nobody counted, have sold
//! already: their orders are added a few at a time, so that nobody who buys meanwhile waits for that. When a venue's clocks turn out
//! to show something else, its days are counted again.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use futures_util::{StreamExt, stream};
use jiff::Timestamp;
use jiff::tz::TimeZone;
use marquee_cluster::replica::{Failure, Replica};
use marquee_cluster::workers::Worker;
use marquee_ledger::turnover::{CLOCK_CHANGES_MAX, Clock};
use marquee_ledger::{Change, Command, Outcome, PerformanceId, Refusal, Request, VenueId};
use marquee_state::levels;
use marquee_state::machine::Listener;
use parking_lot::Mutex;
use tokio::sync::Notify;

/// How many orders one command counts: about a millisecond.
const ORDERS_AT_ONCE: u32 = 200;
/// How many performances are counted at a time.
const AT_ONCE: usize = 4;
/// How many performances are looked at in one go.
const LOOKED: usize = 200;
/// How many performances are named; when there are more, all are looked at.
const NAMED_MAX: usize = 10_000;
/// How often all performances are looked at: time zones are corrected, and change by law.
const AGAIN: Duration = Duration::from_secs(600);
/// How often it is looked whether the group may count.
const LEVEL_AGAIN: Duration = Duration::from_secs(5);
/// How long to wait when the ledger does not answer.
const PAUSE: Duration = Duration::from_secs(1);
const YEAR_MS: u64 = 366 * 24 * 3_600_000;
/// For how long a clock is set: what is later is told by the last time.
const CLOCK_MS: u64 = 10 * YEAR_MS;

/// The performances that are new, or came with their venue.
#[derive(Default)]
pub struct Arrivals {
    named: Mutex<BTreeSet<PerformanceId>>,
    notify: Notify,
}

impl Listener for Arrivals {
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
            // One more than are looked at one by one says that there were too many.
            let mut named = self.named.lock();
            let left = (NAMED_MAX + 1).saturating_sub(named.len());
            named.extend(changed.take(left));
            drop(named);
            self.notify.notify_one();
        }
    }
}

/// Has everything counted that a group sells, as long as this node is its home. Never ends.
pub async fn count_all(replica: Replica, arrivals: Arc<Arrivals>) {
    let worker = replica.worker("sales-counts");
    worker.run_on_leader(|| count_sales(&worker, &replica, &arrivals)).await;
}

async fn count_sales(worker: &Worker, replica: &Replica, arrivals: &Arrivals) {
    loop {
        if replica.group().level() < levels::COUNTS {
            tokio::time::sleep(LEVEL_AGAIN).await;
            continue;
        }
        let mut again = std::pin::pin!(tokio::time::sleep(AGAIN));
        let mut counted = worker.try_round(count_every(replica)).await;
        loop {
            if let Err(failure) = &counted {
                tracing::debug!(%failure, "what was sold is counted later");
                tokio::time::sleep(PAUSE).await;
                break;
            }
            tokio::select! {
                () = arrivals.notify.notified() => {}
                () = &mut again => break,
            }
            let named = std::mem::take(&mut *arrivals.named.lock());
            if named.len() > NAMED_MAX {
                break;
            }
            counted = worker.try_round(count_some(replica, named.into_iter().collect())).await;
        }
    }
}

/// Looks at all performances, some at a time.
async fn count_every(replica: &Replica) -> Result<(), Failure> {
    let mut after = None;
    loop {
        let performances = replica.snapshot()?.ledger()?.performances(after, LOOKED)?;
        after = performances.last().copied();
        let is_end = performances.len() < LOOKED;
        count_some(replica, performances).await?;
        if is_end {
            return Ok(());
        }
        // When all are counted, nothing above waits for anything.
        tokio::task::yield_now().await;
    }
}

/// Counts those of the performances that are not counted by their venue's clock.
async fn count_some(replica: &Replica, performances: Vec<PerformanceId>) -> Result<(), Failure> {
    let wanted = {
        let state = replica.snapshot()?;
        let ledger = state.ledger()?;
        let catalog = replica.catalog_copy().read();
        let mut clocks: BTreeMap<(VenueId, u64), Clock> = BTreeMap::new();
        let mut wanted = Vec::new();
        for id in performances {
            // What the catalog does not know yet is named again when it is all looked at.
            let Some(performance) = catalog.performance_or_draft(id) else { continue };
            // What a venue puts on within a year has one clock.
            let (venue, year) = (performance.venue, id.millis() / YEAR_MS);
            let clock =
                clocks.entry((venue, year)).or_insert_with(|| clock_of(&catalog.zone(venue), year * YEAR_MS));
            let counted = ledger.turnover(id)?;
            if !counted.is_some_and(|turnover| turnover.is_complete() && turnover.clock == *clock) {
                wanted.push((id, clock.clone()));
            }
        }
        wanted
    };
    let counts = stream::iter(wanted).map(|(id, clock)| count(replica, id, clock));
    let mut counts = counts.buffer_unordered(AT_ONCE);
    while let Some(counted) = counts.next().await {
        counted?;
    }
    Ok(())
}

async fn count(replica: &Replica, performance: PerformanceId, clock: Clock) -> Result<(), Failure> {
    loop {
        let command = Command::CountTurnover { performance, clock: clock.clone(), limit: ORDERS_AT_ONCE };
        match replica.ledger(Request { key: None, command }).await?.result {
            Ok(Outcome::Treated { count: ORDERS_AT_ONCE }) => {}
            // It was removed meanwhile, or left with its venue.
            Ok(_) | Err(Refusal::UnknownPerformance | Refusal::Moved) => return Ok(()),
            Err(refusal) => {
                tracing::error!(%performance, %refusal, "what a performance sells is not counted");
                return Ok(());
            }
        }
    }
}

/// What the clocks of a zone show from an instant on.
fn clock_of(zone: &TimeZone, from_ms: u64) -> Clock {
    let instant = |ms: u64| {
        i64::try_from(ms).ok().and_then(|ms| Timestamp::from_millisecond(ms).ok()).unwrap_or(Timestamp::MAX)
    };
    let (from, until) = (instant(from_ms), instant(from_ms.saturating_add(CLOCK_MS)));
    let mut changes = vec![(0, zone.to_offset(from).seconds())];
    for change in zone.following(from).take_while(|change| change.timestamp() <= until) {
        let ahead_s = change.offset().seconds();
        // Some changes are of the name only.
        if changes.last().is_some_and(|(_from, before_s)| *before_s != ahead_s) {
            changes.push((u64::try_from(change.timestamp().as_millisecond()).unwrap_or(0), ahead_s));
        }
    }
    changes.truncate(CLOCK_CHANGES_MAX);
    Clock(changes)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_clock_is_set_when_the_zone_says_so() {
        // The first of July 2026 in Berlin; the clocks go back on 25 October at 01:00 UTC.
        let from_ms = 1_782_864_000_000;
        let clock = clock_of(&TimeZone::get("Europe/Berlin").unwrap(), from_ms);
        assert_eq!(clock.0[..2], [(0, 7_200), (1_792_890_000_000, 3_600)]);
        assert_eq!(clock.0.len(), 21, "ten years, two changes each");
        // That day has 25 hours: it ends at 23:00 UTC, not at 22:00 as the one before.
        let midnight = 1_792_969_200_000;
        assert_eq!(clock.day(midnight - 1), clock.day(midnight - 25 * 3_600_000));
        assert_eq!(clock.day(midnight), clock.day(midnight - 1) + 1);
        assert_eq!(clock_of(&TimeZone::UTC, from_ms), Clock(vec![(0, 0)]));
    }
}
