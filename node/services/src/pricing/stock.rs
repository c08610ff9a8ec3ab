//! The counts of limited tiers and add-ons, and the prices that follow from them.

use std::borrow::Cow;
use std::sync::Arc;

use marquee_cluster::replica::Failure;
use marquee_compile_once::compile_once;
use marquee_ledger::pricing::QuantityLimits;
use marquee_ledger::pricing::stock::Stock;
use marquee_ledger::store::read::AreaCounts;
use marquee_ledger::{Hold, HoldId, PerformanceId};
use marquee_state::catalog::entity::Performance;
use marquee_state::partition::Partition;

use crate::reports::queries::sales::StockQuery;
use crate::sales::SalesService;

impl SalesService {
    /// Returns the held, sold and remaining units of a performance's tiers and add-ons, or `None` if it has no limits.
    /// The caller checks permissions.
    ///
    /// # Errors
    /// If storage fails or the venue's group does not respond.
    #[compile_once]
    pub async fn stock(&self, id: PerformanceId) -> Result<Option<Stock>, Failure> {
        let is_unlimited = self.0.replica.catalog_cache().read().quantity_limits(id).is_empty();
        if is_unlimited {
            return Ok(None);
        }
        self.0.replica.query_nearest(Partition::Venue(id.partition()), StockQuery(id)).await
    }

    /// Returns the performance without its sold-out tiers, for displaying prices.
    #[must_use]
    pub fn with_open_tiers(&self, performance: Arc<Performance>) -> Arc<Performance> {
        if !performance.rules().tiers.is_empty()
            && let Cow::Owned(current) = self.0.replica.catalog_cache().read().with_open_tiers(&performance)
        {
            return Arc::new(current);
        }
        performance
    }

    /// Returns the names of a performance's sold-out tiers, from the catalog copy.
    #[must_use]
    pub fn sold_out_tiers(&self, id: PerformanceId) -> Vec<String> {
        self.0.replica.catalog_cache().read().performance_supplement(id).sold_out_tiers.clone()
    }

    /// Returns the quantities that each ticket of a hold can choose from. It is empty if nothing is limited.
    pub fn available_per_ticket(
        &self,
        id: HoldId,
        hold: &Hold,
        performance: &Performance,
    ) -> Result<Vec<QuantityLimits>, Failure> {
        let rules = performance.rules();
        if rules.tiers.is_empty() && rules.add_ons.is_empty() {
            return Ok(Vec::new());
        }
        Ok(self.0.replica.snapshot()?.ledger()?.available_per_ticket(id, hold)?)
    }

    /// Returns the counts of a performance's areas, or none on a node that has no replica of the venue.
    pub fn area_availability(&self, id: PerformanceId) -> Result<Vec<AreaCounts>, Failure> {
        let Some(replica) = self.0.replica.replica_for(Partition::Venue(id.partition())) else {
            return Ok(Vec::new());
        };
        Ok(replica.snapshot()?.ledger()?.performance(id)?.map(|stored| stored.areas).unwrap_or_default())
    }
}
