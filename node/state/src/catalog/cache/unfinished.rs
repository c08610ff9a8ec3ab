//! Unfinished performances: those that have yet to start or whose sale has not ended.
//!
//! The lists include drafts and canceled performances, and are unordered. They read no performance that finished more
//! than a day ago.

use std::collections::BTreeSet;
use std::ops::Range;
use std::sync::Arc;

use marquee_ledger::{EventId, OrganizationId, PerformanceId};

use super::CatalogIndex;
use crate::catalog::entity::Performance;

/// Almost every sale ends within this time after the start, so the indexes by start time find it.
const SALE_MARGIN_MS: u64 = 24 * 3_600_000;

/// The performances that are sold for longer than that, such as exhibitions, by the end of their sale.
#[derive(Default)]
pub(super) struct LongSales {
    by_end: BTreeSet<(u64, PerformanceId)>,
    by_event: BTreeSet<(EventId, u64, PerformanceId)>,
}

impl LongSales {
    pub(super) fn insert(&mut self, performance: &Performance) {
        let end_ms = performance.schedule.sold_until_ms();
        if end_ms.saturating_sub(performance.schedule.starts_at_ms) > SALE_MARGIN_MS {
            self.by_end.insert((end_ms, performance.id));
            self.by_event.insert((performance.event, end_ms, performance.id));
        }
    }

    pub(super) fn remove(&mut self, performance: &Performance) {
        let end_ms = performance.schedule.sold_until_ms();
        self.by_end.remove(&(end_ms, performance.id));
        self.by_event.remove(&(performance.event, end_ms, performance.id));
    }
}

impl CatalogIndex {
    /// Iterates over the performances that start, or are sold, after `at_ms`.
    pub fn unfinished_schedule(&self, at_ms: u64) -> impl Iterator<Item = &Arc<Performance>> {
        let candidates = self.older_long_sales(at_ms).chain(self.schedule(recent_starts(at_ms)));
        candidates.filter(move |performance| is_unfinished(performance, at_ms))
    }

    /// Like [`unfinished_schedule`](Self::unfinished_schedule), for one event.
    pub fn unfinished_event_schedule(
        &self,
        event: EventId,
        at_ms: u64,
    ) -> impl Iterator<Item = &Arc<Performance>> {
        let keys = (event, at_ms, PerformanceId(0))..=(event, u64::MAX, PerformanceId(u128::MAX));
        let older =
            self.long_sales.by_event.range(keys).filter_map(move |(_, _, id)| self.get_if_older(*id, at_ms));
        let candidates = older.chain(self.event_schedule(event, recent_starts(at_ms)));
        candidates.filter(move |performance| is_unfinished(performance, at_ms))
    }

    /// Like [`unfinished_schedule`](Self::unfinished_schedule), for the events of one organization.
    pub fn unfinished_organization_schedule(
        &self,
        organization: OrganizationId,
        at_ms: u64,
    ) -> impl Iterator<Item = &Arc<Performance>> {
        let older = self.older_long_sales(at_ms).filter(move |performance| {
            self.owner_events.contains(&(organization.owner(), performance.event))
        });
        let candidates = older.chain(self.organization_schedule(organization, recent_starts(at_ms)));
        candidates.filter(move |performance| is_unfinished(performance, at_ms))
    }

    fn older_long_sales(&self, at_ms: u64) -> impl Iterator<Item = &Arc<Performance>> {
        let keys = self.long_sales.by_end.range((at_ms, PerformanceId(0))..);
        keys.filter_map(move |(_, id)| self.get_if_older(*id, at_ms))
    }

    /// Returns a performance unless [`recent_starts`] covers it.
    fn get_if_older(&self, id: PerformanceId, at_ms: u64) -> Option<&Arc<Performance>> {
        self.performances
            .get(&id)
            .filter(|performance| performance.schedule.starts_at_ms < recent_starts(at_ms).start)
    }
}

const fn recent_starts(at_ms: u64) -> Range<u64> {
    at_ms.saturating_sub(SALE_MARGIN_MS)..u64::MAX
}

fn is_unfinished(performance: &Performance, at_ms: u64) -> bool {
    performance.schedule.starts_at_ms.max(performance.schedule.sold_until_ms()) > at_ms
}
