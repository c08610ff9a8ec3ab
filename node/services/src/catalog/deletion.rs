//! Deleting an event, optionally with its performances.

use futures_util::future::try_join_all;
use marquee_cluster::replica::Failure;
use marquee_compile_once::compile_once;
use marquee_ledger::{EventId, PerformanceId, RequestKey};
use marquee_state::catalog::cache::CatalogIndex;
use marquee_state::catalog::command::Action;
use marquee_state::partition::Partition;

use super::{CatalogWriter, WriteError};
use crate::reports::queries::sales::InventoryQuery;
use crate::{Problem, kinds};

/// Maximum number of performances deleted along with their event.
const PERFORMANCES_MAX: usize = 5_000;
/// Maximum number of deletions in flight. The Raft leader paces and batches them.
const IN_FLIGHT_MAX: usize = 128;

impl CatalogWriter {
    /// Deletes an event, and first its performances if `with_performances` is set.
    ///
    /// # Errors
    /// `has-orders` if one of those ever had an order. See also [`write`](Self::write).
    #[compile_once]
    pub async fn delete_event(
        &self,
        key: Option<RequestKey>,
        event: EventId,
        version: Option<u64>,
        with_performances: bool,
    ) -> Result<(), Problem> {
        let action = Action::DeleteEvent { event, version };
        if with_performances {
            self.authorize(&action).map_err(WriteError::Refused)?;
            let performances = self.deletable_performances(event, version).await?;
            for batch in performances.chunks(IN_FLIGHT_MAX) {
                let mut writes = Vec::new();
                for &performance in batch {
                    writes.push(self.write(None, Action::DeletePerformance { performance, version: None }));
                }
                try_join_all(writes).await?;
            }
            if !performances.is_empty() {
                // The event's deletion checks this node's catalog, which lags behind other groups.
                let are_gone = |catalog: &CatalogIndex| !has_performances(catalog, event);
                self.replica.context().await_catalog(&are_gone).await;
            }
        }
        self.write(key, action).await?;
        Ok(())
    }

    /// Checks that an event can be deleted with its performances, and changes nothing.
    ///
    /// # Errors
    /// See [`delete_event`](Self::delete_event).
    #[compile_once]
    pub async fn check_event_deletion(&self, event: EventId) -> Result<(), Problem> {
        self.authorize(&Action::DeleteEvent { event, version: None }).map_err(WriteError::Refused)?;
        self.deletable_performances(event, None).await.map(drop)
    }

    /// Checks all performances in advance, so that a refusal does not leave the event half deleted. Returns none for
    /// an outdated `version`, which the event's deletion then reports.
    async fn deletable_performances(
        &self,
        event: EventId,
        version: Option<u64>,
    ) -> Result<Vec<PerformanceId>, Problem> {
        let performances: Vec<PerformanceId> = {
            let catalog = self.replica.catalog_cache().read();
            if version.is_some() && version != catalog.event_or_draft(event).map(|known| known.stamp.version)
            {
                return Ok(Vec::new());
            }
            let listed = catalog.performances_of(event).map(|performance| performance.id);
            listed.chain(catalog.hidden_performances(event)).collect()
        };
        if performances.len() > PERFORMANCES_MAX {
            return Err(Problem::new(kinds::HAS_PERFORMANCES));
        }
        for batch in performances.chunks(IN_FLIGHT_MAX) {
            let mut checks = Vec::new();
            for &performance in batch {
                checks.push(self.has_orders(performance));
            }
            if try_join_all(checks).await?.contains(&true) {
                return Err(Problem::new(kinds::HAS_ORDERS));
            }
            // Local checks never yield.
            tokio::task::yield_now().await;
        }
        Ok(performances)
    }

    /// Asks the venue's leader, so that an unreachable venue also fails the request before anything is deleted.
    pub(crate) async fn has_orders(&self, id: PerformanceId) -> Result<bool, Failure> {
        let context = self.replica.context();
        let venue = Partition::Venue(id.partition());
        if !context.home_client.is_standalone() {
            let inventories =
                context.query_owner(self.replica.id(), venue, InventoryQuery::new(vec![id])).await?;
            return Ok(inventories.iter().flatten().any(|inventory| inventory.has_orders));
        }
        let Some(replica) = self.replica.replica_for(venue) else { return Ok(false) };
        let performance = replica.snapshot()?.ledger()?.performance(id)?;
        Ok(performance.is_some_and(|performance| performance.has_orders))
    }
}

pub(super) fn has_performances(catalog: &CatalogIndex, event: EventId) -> bool {
    catalog.performances_of(event).next().is_some() || catalog.hidden_performances(event).next().is_some()
}
