//! The availability and prices of single performances, which the search index lacks.

use std::sync::Arc;

use jiff::Timestamp;
use marquee_cluster::public_cache::PublicCache;
use marquee_ledger::terms::PerformanceStatus;
use marquee_ledger::{EventId, PerformanceId};
use marquee_search::document::DocumentKey;
use marquee_search::query::Money;
use marquee_state::catalog::CatalogCache;
use marquee_state::catalog::cache::CatalogIndex;
use marquee_state::catalog::entity::Performance;

use crate::NodeServices;
use crate::selling::SalesService;

/// Ticket availability lookup for searches that run on another thread.
pub(super) struct AvailabilityLookup {
    copy: Arc<CatalogCache>,
    spread: Arc<PublicCache>,
    selling: SalesService,
}

impl AvailabilityLookup {
    pub(super) fn new(node: &dyn NodeServices) -> Self {
        Self {
            copy: Arc::clone(node.replica().catalog_cache()),
            spread: Arc::clone(&node.replica().context().spread),
            selling: node.selling().clone(),
        }
    }

    /// Returns whether the performance of the indexed event and venue (`key`) that starts at `start` has
    /// available tickets. Unknown availability counts as available.
    pub(super) fn is_available_at(&self, key: DocumentKey, start: Timestamp) -> bool {
        let catalog = self.copy.read();
        find_performance_by_start(&catalog, key, start)
            .is_none_or(|performance| self.has_available_seats(performance.id))
    }

    /// Returns whether a performance at `start` has a starting price of at most `max`. The index has checked the
    /// currency.
    pub(super) fn is_affordable_at(
        &self,
        key: DocumentKey,
        start: Timestamp,
        max: Money,
        now_ms: u64,
    ) -> bool {
        let catalog = self.copy.read();
        find_performance_by_start(&catalog, key, start)
            .and_then(|performance| lowest_price_at_start(&catalog, performance, now_ms))
            .is_none_or(|lowest| lowest.unsigned_abs() <= max.minor)
    }

    pub(super) fn has_available_seats(&self, performance: PerformanceId) -> bool {
        has_free_seats(&self.spread, performance) && !self.selling.is_online_sale_stopped(performance)
    }
}

/// Returns whether a performance is scheduled and not sold out. Unknown availability counts as available.
pub(super) fn has_free_seats(spread: &PublicCache, performance: PerformanceId) -> bool {
    spread
        .availability(performance)
        .is_none_or(|availability| availability.is_scheduled && availability.free > 0)
}

/// Returns the lowest starting price of a performance and of those of its event in the venue's other halls at that time.
#[must_use]
pub fn lowest_price_at_start(catalog: &CatalogIndex, performance: &Performance, now_ms: u64) -> Option<i64> {
    let start_ms = performance.schedule.starts_at_ms;
    catalog
        .showtimes_at(performance.event, performance.venue, start_ms)
        .take_while(|shown| shown.schedule.starts_at_ms == start_ms)
        .filter(|shown| {
            shown.status == PerformanceStatus::Scheduled && shown.sale.currency == performance.sale.currency
        })
        .filter_map(|shown| Some(catalog.with_open_tiers(shown).price_range(now_ms)?.0))
        .min()
}

/// Finds the performance of an indexed event and venue that starts at `start`.
#[must_use]
pub fn find_performance_by_start(
    catalog: &CatalogIndex,
    key: DocumentKey,
    start: Timestamp,
) -> Option<&Arc<Performance>> {
    let start_s = u64::try_from(start.as_second()).ok()?;
    let ahead = catalog.showtimes(EventId(key.id), start_s * 1_000);
    // The search index stores times in seconds.
    ahead
        .take_while(|shown| shown.schedule.starts_at_ms / 1_000 == start_s)
        .find(|shown| shown.venue.0 == key.at)
}
