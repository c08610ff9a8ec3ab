//! Publishes the ledger's sold-out tiers, so that every node displays current prices.

use std::sync::Arc;

use marquee_ledger::{FatalError, PerformanceId};
use redb::WriteTransaction;

use super::Catalog;
use crate::catalog::command::Change;
use crate::catalog::entity::Performance;
use crate::catalog::tables::Tables;

impl Catalog {
    /// Stores a performance's sold-out tiers, and returns the change to publish. The performance keeps its version, so
    /// a sale never conflicts with an organizer's edit.
    pub(crate) fn set_sold_out_tiers(
        &mut self,
        state: &WriteTransaction,
        id: PerformanceId,
        tiers: Vec<String>,
    ) -> Result<Option<Change>, FatalError> {
        if self.migrations.get(&id.partition()).is_some_and(|migration| !migration.stage.publishes_changes())
        {
            return Ok(None);
        }
        let mut tables = Tables::open(state, &self.names)?;
        let mut supplement = tables.performances.supplement(id.0)?.unwrap_or_default();
        if supplement.sold_out_tiers == tiers {
            return Ok(None);
        }
        let Some(performance) = tables.performances.get::<Performance>(id.0)? else { return Ok(None) };
        supplement.sold_out_tiers = tiers;
        tables.performances.put_supplement(id.0, &supplement)?;
        let change = Change::Performance(Arc::new(performance));
        self.supplements.set_record(&change, supplement);
        Ok(Some(change))
    }
}
