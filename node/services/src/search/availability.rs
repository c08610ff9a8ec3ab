//! The availability, prices and accessibility of single performances, which the search index lacks.

use std::sync::Arc;

use jiff::Timestamp;
use marquee_cluster::public_cache::PublicCache;
use marquee_ledger::catalog::terms::PerformanceStatus;
use marquee_ledger::{EventId, PerformanceId, VenueId};
use marquee_search::PricedResult;
use marquee_search::document::{Accessibility, DocumentKey};
use marquee_search::query::Money;
use marquee_state::catalog::CatalogCache;
use marquee_state::catalog::cache::CatalogIndex;
use marquee_state::catalog::entity::Performance;

use super::documents::accessibility_flags;
use crate::NodeServices;
use crate::sales::SalesService;

/// Maximum number of an event's performances among which its lowest price is sought.
const PERFORMANCES_MAX: usize = 60;

/// The conditions of a search that one and the same performance must meet. It can be used on another thread.
#[derive(Clone)]
pub struct PerformanceFilter {
    copy: Arc<CatalogCache>,
    spread: Arc<PublicCache>,
    selling: SalesService,
    now_ms: u64,
    pub(super) only_available: bool,
    pub(super) price_max: Option<Money>,
    /// Whether `price_max` and the order by price apply to the tickets that are left, instead of all public prices.
    pub(super) uses_prices_left: bool,
    pub(super) accessibility: Accessibility,
}

impl PerformanceFilter {
    /// Creates a filter that every scheduled performance passes.
    #[must_use]
    pub fn new(node: &dyn NodeServices) -> Self {
        Self {
            copy: Arc::clone(node.replica().catalog_cache()),
            spread: Arc::clone(&node.replica().context().spread),
            selling: node.selling().clone(),
            now_ms: node.replica().now_ms(),
            only_available: false,
            price_max: None,
            uses_prices_left: false,
            accessibility: Accessibility::NONE,
        }
    }

    /// Finds the matching performance of an indexed event and venue at `start`. If several halls have one, it prefers
    /// one that is not sold out.
    #[must_use]
    pub fn find<'c>(
        &self,
        catalog: &'c CatalogIndex,
        key: DocumentKey,
        start: Timestamp,
    ) -> Option<&'c Arc<Performance>> {
        let matching = performances_at(catalog, key, start).filter(|shown| self.accepts(catalog, shown));
        matching.min_by_key(|shown| self.spread.public_availability(shown, self.now_ms).has_none_left())
    }

    pub(super) fn has_conditions(&self) -> bool {
        self.only_available || self.price_max.is_some() || self.accessibility != Accessibility::NONE
    }

    pub(super) fn has_match_at(&self, key: DocumentKey, start: Timestamp) -> bool {
        let catalog = self.copy.read();
        performances_at(&catalog, key, start).any(|shown| self.accepts(&catalog, shown))
    }

    /// Returns the "from" price that a page shows for a result.
    pub(super) fn shown_price(&self, result: PricedResult) -> Option<u64> {
        let catalog = self.copy.read();
        let shown = self.find(&catalog, result.key, result.start)?;
        let own = self.spread.public_availability(shown, self.now_ms).starting_price();
        let of_run = if result.is_for_performance {
            None
        } else {
            lowest_price_of_run(&self.spread, &catalog, shown, self.now_ms)
        };
        own.into_iter().chain(of_run).min().map(i64::unsigned_abs)
    }

    /// Returns whether a performance is on sale and not sold out. Wheelchair spaces alone are no reason to recommend it.
    pub(super) fn can_recommend(&self, id: PerformanceId) -> bool {
        let has_seats =
            |shown: &Arc<Performance>| !self.spread.public_availability(shown, self.now_ms).has_none_left();
        self.copy.read().performance(id).is_some_and(has_seats) && !self.selling.is_online_sale_stopped(id)
    }

    fn accepts(&self, catalog: &CatalogIndex, shown: &Performance) -> bool {
        let availability = || self.spread.public_availability(shown, self.now_ms);
        let is_affordable = |max: Money| {
            let lowest = if self.uses_prices_left {
                availability().starting_price()
            } else {
                catalog.with_open_tiers(shown).starting_price(self.now_ms)
            };
            let is_comparable = lowest == Some(0) || shown.sale.currency.code() == max.currency.code();
            is_comparable && lowest.is_some_and(|lowest| lowest.unsigned_abs() <= max.minor)
        };
        shown.status == PerformanceStatus::Scheduled
            && (self.accessibility == Accessibility::NONE
                || accessibility_flags(catalog, &[shown]).has(self.accessibility))
            && self.price_max.is_none_or(is_affordable)
            && (!self.only_available
                || availability().has_tickets() && !self.selling.is_online_sale_stopped(shown.id))
    }
}

/// Returns the lowest "from" price among a performance and the next ones of its event at its venue.
#[must_use]
pub fn lowest_price_of_run(
    spread: &PublicCache,
    catalog: &CatalogIndex,
    first: &Performance,
    now_ms: u64,
) -> Option<i64> {
    catalog
        .listed_showtimes_at(first.event, first.venue, now_ms)
        .take(PERFORMANCES_MAX)
        .filter(|shown| {
            shown.status == PerformanceStatus::Scheduled && shown.sale.currency == first.sale.currency
        })
        .filter_map(|shown| spread.public_availability(shown, now_ms).starting_price())
        .min()
}

fn performances_at(
    catalog: &CatalogIndex,
    key: DocumentKey,
    start: Timestamp,
) -> impl Iterator<Item = &Arc<Performance>> {
    // The search index stores times in seconds.
    let start_s = u64::try_from(start.as_second()).unwrap_or(0);
    catalog
        .showtimes_at(EventId(key.id), VenueId(key.at), start_s * 1_000)
        .take_while(move |shown| shown.schedule.starts_at_ms / 1_000 == start_s)
}
