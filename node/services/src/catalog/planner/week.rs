//! Reads the use of a venue's halls.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;

use jiff::civil::Date;
use marquee_formats::performance_end::performance_end_ms;
use marquee_ledger::catalog::terms::PerformanceStatus;
use marquee_ledger::{EventId, HallId};
use marquee_state::catalog::entity::{Event, Performance};
use marquee_state::catalog::terms::{Resolver, TermsRequest, TermsScope};

use super::Planner;

/// The number of days that the planner shows and publishes.
pub const WEEK_DAYS: i64 = 7;
/// The minutes of a day in which a start is suggested.
const SUGGESTED_MINUTES: Range<i64> = 12 * 60..24 * 60;
const STEP_MINUTES: usize = 5;

/// A performance in the planner.
pub struct Entry {
    /// Unless it is the seller's own, only its hall and times may be shown.
    pub performance: Arc<Performance>,
    /// `None` for another seller's performance.
    pub event: Option<Arc<Event>>,
    /// The name of the price list that applies to the seller's own performance.
    pub price_list: Option<String>,
    /// The end of the performance, or of the hall's reservation if that is unknown.
    pub ends_at_ms: u64,
    /// The time since the hall's previous performance ended, which is negative if they overlap. `None` if there is
    /// no previous one, or this one is canceled or shares its hall.
    pub gap_ms: Option<i64>,
}

impl Planner {
    /// Returns the performances that take place during a week, by start time.
    #[must_use]
    pub fn week(&self, first: Date) -> Vec<Entry> {
        let catalog = self.catalog();
        let settings = self.context.settings();
        let resolver = Resolver::new(&catalog, &settings.cluster.selling);
        let mut entries = Vec::new();
        let mut hall_ends_ms = BTreeMap::<HallId, u64>::new();
        for performance in self.running(self.clock.period_ms(first, WEEK_DAYS)) {
            let schedule = performance.schedule;
            let is_scheduled = performance.status == PerformanceStatus::Scheduled;
            let event = catalog
                .event_or_draft(performance.event)
                .filter(|event| event.stamp.owner == self.seller().owner())
                .cloned();
            let ends_at_ms = event
                .as_ref()
                .and_then(|event| performance_end_ms(event, &performance))
                .unwrap_or_else(|| schedule.occupied_until_ms());
            let mut gap_ms = None;
            if is_scheduled && !schedule.shares_hall() {
                let previous_ms = hall_ends_ms.get(&performance.hall).copied();
                gap_ms = previous_ms.map(|previous_ms| schedule.starts_at_ms as i64 - previous_ms as i64);
                hall_ends_ms.insert(performance.hall, ends_at_ms.max(previous_ms.unwrap_or(0)));
            }
            let price_list = event.as_ref().and_then(|_own| {
                let id = resolver.price_list(&TermsRequest::for_performance(&catalog, &performance)?)?;
                Some(catalog.terms_layer(self.seller(), TermsScope::List(id))?.name.clone())
            });
            if is_scheduled || event.is_some() {
                entries.push(Entry { performance, event, price_list, ends_at_ms, gap_ms });
            }
        }
        entries
    }

    /// Returns the seller's planned performances of a week that can still go on sale.
    #[must_use]
    pub fn unpublished(&self, first: Date) -> Vec<Arc<Performance>> {
        let mut performances = self.own_performances(first, WEEK_DAYS);
        let now_ms = self.context.now_ms();
        performances.retain(|known| known.schedule.is_planned() && known.schedule.on_sale_until_ms > now_ms);
        performances
    }

    /// Returns the events of the seller's performances on `days` days from `first`, by title.
    #[must_use]
    pub fn scheduled_events(&self, first: Date, days: i64) -> Vec<Arc<Event>> {
        let ids: BTreeSet<EventId> =
            self.own_performances(first, days).iter().map(|known| known.event).collect();
        let catalog = self.catalog();
        let mut events: Vec<Arc<Event>> =
            ids.into_iter().filter_map(|id| catalog.event_or_draft(id).cloned()).collect();
        events.sort_by_cached_key(|event| event.facts.title.to_lowercase());
        events
    }

    /// Suggests a minute at which a hall is free on all `days`, and that follows the minutes `chosen` so far. Prefers
    /// the time after the last performance to an earlier gap.
    #[must_use]
    pub fn next_free_minute(
        &self,
        hall: HallId,
        event: &Event,
        days: &[Date],
        chosen: &[i64],
        turnaround_minutes: i64,
    ) -> Option<i64> {
        let needed = (event.facts.length_ms() / 60_000) as i64 + turnaround_minutes;
        let mut busy: Vec<Range<i64>> = chosen.iter().map(|start| *start..start + needed).collect();
        for &day in days {
            busy.push(0..self.clock.minute(day, self.context.now_ms()) + 1);
            for other in self.running(self.clock.period_ms(day, 1)) {
                if other.hall == hall && other.status == PerformanceStatus::Scheduled {
                    let end = self.clock.minute(day, other.schedule.occupied_until_ms());
                    busy.push(self.clock.minute(day, other.schedule.starts_at_ms)..end + turnaround_minutes);
                }
            }
        }
        let mut starts = SUGGESTED_MINUTES.step_by(STEP_MINUTES);
        let last = starts.clone().find(|start| busy.iter().all(|period| period.end <= *start));
        last.or_else(|| {
            starts.find(|start| {
                busy.iter().all(|period| period.end <= *start || start + needed <= period.start)
            })
        })
    }

    /// Returns the seller's performances that start on some days, except canceled ones.
    pub(super) fn own_performances(&self, first: Date, days: i64) -> Vec<Arc<Performance>> {
        let catalog = self.catalog();
        let all = catalog.venue_schedule(self.venue.id, self.clock.period_ms(first, days));
        all.filter(|known| known.status == PerformanceStatus::Scheduled && self.is_own(&catalog, known))
            .cloned()
            .collect()
    }

    fn running(&self, period_ms: Range<u64>) -> Vec<Arc<Performance>> {
        self.catalog()
            .unfinished_at_venue(self.venue.id, period_ms.start)
            .take_while(|known| known.schedule.starts_at_ms < period_ms.end)
            .filter(|known| known.schedule.occupied_until_ms() > period_ms.start)
            .cloned()
            .collect()
    }
}

/// Identifies performances and their versions, so that a caller publishes only what they saw.
#[must_use]
pub fn fingerprint(performances: &[Arc<Performance>]) -> String {
    let mut hasher = blake3::Hasher::new();
    for performance in performances {
        hasher.update(&performance.id.0.to_le_bytes()).update(&performance.stamp.version.to_le_bytes());
    }
    hasher.finalize().to_hex().as_str()[..16].to_owned()
}
