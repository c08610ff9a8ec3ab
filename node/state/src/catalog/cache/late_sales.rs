//! Performances that are sold after their start, such as club nights. The shop lists a performance until the later
//! of its start and its end of sales.

use std::sync::Arc;

use marquee_ledger::catalog::terms::PerformanceStatus;
use marquee_ledger::{EventId, PerformanceId, VenueId};

use super::CatalogIndex;
use super::timelines::Timelines;
use crate::catalog::entity::Performance;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::catalog) enum LateSaleScope {
    All,
    Event(EventId),
    Venue(VenueId),
}

/// Performances by their end of sales. They are grouped by the time from their start to that end, rounded up to a
/// power of two, so that a lookup skips both the finished ones and those far in the future.
#[derive(Default)]
pub(super) struct LateSales(Timelines<(LateSaleScope, u64)>);

impl LateSales {
    pub(super) fn set_indexed(&mut self, performance: &Performance, is_present: bool) {
        let Performance { id, event, venue, schedule, status, .. } = *performance;
        let length_ms = schedule.sold_until_ms().saturating_sub(schedule.starts_at_ms);
        if length_ms == 0 || schedule.is_planned() || status != PerformanceStatus::Scheduled {
            return;
        }
        for scope in [LateSaleScope::All, LateSaleScope::Event(event), LateSaleScope::Venue(venue)] {
            let key = (scope, length_ms.checked_next_power_of_two().unwrap_or(u64::MAX));
            self.0.set(key, (schedule.sold_until_ms(), id), is_present);
        }
    }
}

impl CatalogIndex {
    /// Iterates over the [showtimes](Self::showtimes) of an event or draft that are upcoming or still on sale.
    pub fn listed_showtimes(
        &self,
        event: EventId,
        now_ms: u64,
    ) -> impl DoubleEndedIterator<Item = &Arc<Performance>> {
        self.started_on_sale(LateSaleScope::Event(event), now_ms)
            .into_iter()
            .chain(self.showtimes(event, now_ms))
    }

    /// Like [`listed_showtimes`](Self::listed_showtimes), for one venue.
    pub fn listed_showtimes_at(
        &self,
        event: EventId,
        venue: VenueId,
        now_ms: u64,
    ) -> impl Iterator<Item = &Arc<Performance>> {
        let mut started = self.started_on_sale(LateSaleScope::Event(event), now_ms);
        started.retain(|performance| performance.venue == venue);
        started.into_iter().chain(self.showtimes_at(event, venue, now_ms))
    }

    /// Iterates over a venue's published performances that are upcoming or still on sale, by start time.
    pub fn listed_at_venue(&self, venue: VenueId, now_ms: u64) -> impl Iterator<Item = &Arc<Performance>> {
        let mut started = self.started_on_sale(LateSaleScope::Venue(venue), now_ms);
        started.retain(|performance| self.is_published(performance));
        started.into_iter().chain(self.upcoming_at_venue(venue, now_ms))
    }

    /// Returns the performances that have started and are still on sale, by start time. Includes those of drafts.
    pub(in crate::catalog) fn started_on_sale(
        &self,
        scope: LateSaleScope,
        now_ms: u64,
    ) -> Vec<&Arc<Performance>> {
        let mut started: Vec<&Arc<Performance>> = Vec::new();
        for (_, length_ms) in self.late_sales.0.parents((scope, 0)..=(scope, u64::MAX)) {
            let first = (now_ms.saturating_add(1), PerformanceId(0));
            let last = (now_ms.saturating_add(length_ms), PerformanceId(u128::MAX));
            let ending = self.late_sales.0.span((scope, length_ms), first, last);
            started.extend(ending.filter_map(|(_, id)| self.performances.get(&id)));
        }
        started.retain(|performance| performance.schedule.starts_at_ms < now_ms);
        started.sort_unstable_by_key(|performance| (performance.schedule.starts_at_ms, performance.id));
        started
    }
}
