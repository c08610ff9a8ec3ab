//! A leader's work for the on-sales of its venues: forecasting them, and recording their signals and outcomes.
//!
//! The due records follow from the catalog and the ledger, so a new leader continues where the previous one stopped.
//! A record that cannot be written on time is skipped, because a late one would teach the model wrong numbers.
//!
//! Reminders and views are counted for up to 50 performances each, and a group with more than 100,000 follows
//! extrapolates. A forecast uses up to 1,000 past on-sales from each group.
//!
//! The outcome is the largest of three counts: seat map views, holds and the longest queue. A new leader does not know
//! how long the queue was, so a failover during the rush can understate it.

use std::collections::{BTreeMap, BTreeSet};

use marquee_cluster::load::WorkClass;
use marquee_cluster::replica::{Failure, Replica};
use marquee_compile_once::compile_once;
use marquee_ledger::waiting_room::on_sales::OnSaleRecord;
use marquee_ledger::{Command, Request, VenueId};
use marquee_state::partition::Partition;

use super::model::{DemandModel, DemandRange, Signals};
use super::{MINUTE_MS, OnSale, OnSaleKey, RUSH_MS, collect_forecast, list_all_on_sales, recorded_signals};
use crate::operations::queries::demand::ON_SALES_MAX;

/// How far ahead on-sales are forecast.
const LOOKAHEAD_MS: u64 = 60 * MINUTE_MS;
/// The interval at which signals are counted again.
const REFRESH_MS: u64 = 5 * MINUTE_MS;
/// A newly found on-sale waits this long after the last count, unless it is about to open.
const REFRESH_MIN_MS: u64 = MINUTE_MS;
/// Signals are recorded within this time before the sale opens.
const SIGNALS_WINDOW_MS: u64 = 2 * MINUTE_MS;
/// The outcome is recorded within this time after the rush.
const OUTCOME_WINDOW_MS: u64 = 5 * MINUTE_MS;

/// The memory of one group's leader.
#[derive(Default)]
pub struct OnSaleRecorder {
    signals: BTreeMap<OnSaleKey, Signals>,
    model: Option<DemandModel>,
    refreshed_at_ms: u64,
    /// The longest queue that this leader has seen in each on-sale's waiting rooms.
    longest_queues: BTreeMap<OnSaleKey, u64>,
}

impl OnSaleRecorder {
    /// Writes the records that are due. Returns the on-sales that open within an hour or are in their rush, each with
    /// its forecast.
    ///
    /// # Errors
    /// If storage fails or the group does not respond. The next call retries.
    #[compile_once]
    pub async fn run_round(
        &mut self,
        replica: &Replica,
        now_ms: u64,
    ) -> Result<Vec<(OnSale, DemandRange)>, Failure> {
        let is_ours = |venue: VenueId| {
            replica.context().owning_group(Partition::Venue(venue.partition()), replica.id()) == replica.id()
        };
        let from_ms = now_ms.saturating_sub(RUSH_MS + OUTCOME_WINDOW_MS);
        let until_ms = now_ms.saturating_add(LOOKAHEAD_MS);
        let mut sales = list_all_on_sales(&replica.catalog_cache().read(), from_ms, until_ms, &is_ours);
        sales.iter_mut().for_each(|sale| sale.use_reported_capacity(replica));
        if self.is_refresh_due(&sales, now_ms, replica.context().load.is_shedding(WorkClass::Background)) {
            self.signals.clear();
            // The batch with the largest on-sales comes last, so that its model is kept.
            for batch in sales.chunks(ON_SALES_MAX).rev() {
                let forecast = Box::pin(collect_forecast(replica, batch)).await;
                self.signals.extend(batch.iter().map(OnSale::key).zip(forecast.signals));
                self.model = Some(forecast.model);
            }
            self.refreshed_at_ms = now_ms;
            self.longest_queues.retain(|key, _visitors| self.signals.contains_key(key));
        }
        let rooms = replica.context().rooms.statuses();
        let mut forecasts = Vec::new();
        for sale in sales {
            let (Some(model), Some(&current)) = (&self.model, self.signals.get(&sale.key())) else {
                continue;
            };
            let queues =
                rooms.iter().filter(|room| room.performances.iter().any(|id| sale.performances.contains(id)));
            let queue = queues.fold(0_u64, |sum, room| sum.saturating_add(room.waiting));
            let longest = self.longest_queues.entry(sale.key()).or_default();
            *longest = queue.max(*longest);
            let (stored, due) = find_records(replica, &sale, current, now_ms, *longest)?;
            if let Some(record) = due {
                let command = Command::RecordOnSale(Box::new(record));
                // A rejection means that the performance was just deleted.
                let _answer = replica.submit_ledger(Request { key: None, command }).await?;
            }
            if now_ms < sale.opens_at_ms.saturating_add(RUSH_MS) {
                // Reminder requests are removed once the sale is open, so prefer the recorded signals.
                let range = model.predict(&stored.as_ref().map_or(current, recorded_signals));
                forecasts.push((sale, range));
            }
        }
        Ok(forecasts)
    }

    /// Counting queries every group, so it is limited however many on-sales appear, and yields to sales.
    fn is_refresh_due(&self, sales: &[OnSale], now_ms: u64, is_shedding: bool) -> bool {
        let age_ms = now_ms.abs_diff(self.refreshed_at_ms);
        let is_needed = |sale: &OnSale| {
            let is_urgent = (now_ms..=now_ms.saturating_add(SIGNALS_WINDOW_MS)).contains(&sale.opens_at_ms);
            !self.signals.contains_key(&sale.key()) && (is_urgent || age_ms >= REFRESH_MIN_MS)
        };
        (age_ms >= REFRESH_MS && !is_shedding) || sales.iter().any(is_needed)
    }
}

/// Returns an on-sale's stored record, and the record that must be written now.
fn find_records(
    replica: &Replica,
    sale: &OnSale,
    signals: Signals,
    now_ms: u64,
    longest_queue: u64,
) -> Result<(Option<OnSaleRecord>, Option<OnSaleRecord>), Failure> {
    let is_near = now_ms.saturating_add(SIGNALS_WINDOW_MS) >= sale.opens_at_ms;
    let Some(&performance) = sale.performances.first().filter(|_first| is_near) else {
        return Ok((None, None));
    };
    let state = replica.snapshot()?;
    let ledger = state.ledger()?;
    // API clients view no seat map page, so a performance with more holds than views counts its holds.
    let count_visits = || -> Result<u64, Failure> {
        let mut visits = 0_u64;
        for id in &sale.performances {
            if let Some(totals) = ledger.sales_totals(*id)? {
                visits = visits.saturating_add(totals.views().max(u64::try_from(totals.holds).unwrap_or(0)));
            }
        }
        Ok(visits)
    };
    let stored = ledger.on_sale(performance.partition(), sale.event, sale.opens_at_ms)?;
    let due = match stored {
        None if now_ms < sale.opens_at_ms => Some(OnSaleRecord {
            performance,
            event: sale.event,
            opens_at_ms: sale.opens_at_ms,
            seats: sale.seats,
            followers: signals.followers,
            reminders: signals.reminders,
            views: signals.views,
            earlier_visits: count_visits()?,
            visitors: None,
        }),
        Some(record) if record.visitors.is_none() && now_ms >= sale.opens_at_ms.saturating_add(RUSH_MS) => {
            let visitors = count_visits()?.saturating_sub(record.earlier_visits).max(longest_queue);
            Some(OnSaleRecord { performance, visitors: Some(visitors), ..record })
        }
        None | Some(_) => None,
    };
    Ok((stored, due))
}

/// Returns the most visitors to plan for at one time. On-sales whose rushes overlap add up, but their margins add
/// like independent errors, because they are unlikely all to reach the top of their range.
#[must_use]
pub fn peak_visitors(forecasts: &[(OnSale, DemandRange)]) -> u64 {
    let visitors_at = |at_ms: u64| {
        let mut expected = 0;
        let mut margin = 0.0_f64;
        for (sale, range) in forecasts {
            if at_ms.checked_sub(sale.opens_at_ms).is_some_and(|open_ms| open_ms < RUSH_MS) {
                expected += range.expected;
                margin = margin.hypot((range.high - range.expected) as f64);
            }
        }
        expected + margin.round() as u64
    };
    let openings: BTreeSet<u64> = forecasts.iter().map(|(sale, _range)| sale.opens_at_ms).collect();
    openings.into_iter().map(visitors_at).max().unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use marquee_ledger::EventId;

    use super::*;

    #[test]
    fn only_an_imminent_on_sale_is_counted_at_once() {
        let recorder = OnSaleRecorder::default();
        let is_due = |opens_at_ms: u64, now_ms: u64| {
            let performances = Vec::new();
            let sale = OnSale { opens_at_ms, event: EventId(1), venue: VenueId(1), performances, seats: 0 };
            recorder.is_refresh_due(&[sale], now_ms, false)
        };
        assert!(is_due(MINUTE_MS, 15_000) && !is_due(LOOKAHEAD_MS, 15_000));
        assert!(is_due(LOOKAHEAD_MS, REFRESH_MIN_MS));
        assert!(recorder.is_refresh_due(&[], REFRESH_MS, false));
        assert!(!recorder.is_refresh_due(&[], REFRESH_MS, true));
    }

    #[test]
    fn only_overlapping_on_sales_add_up() {
        let sale = |minute: u64, high| {
            let opens_at_ms = minute * MINUTE_MS;
            let performances = Vec::new();
            let sale = OnSale { opens_at_ms, event: EventId(1), venue: VenueId(1), performances, seats: 0 };
            (sale, DemandRange { low: 0, expected: 1_000, high })
        };
        assert_eq!(peak_visitors(&[]), 0);
        assert_eq!(peak_visitors(&[sale(0, 4_000), sale(15, 5_000)]), 5_000);
        assert_eq!(peak_visitors(&[sale(0, 4_000), sale(14, 5_000)]), 7_000);
    }
}
