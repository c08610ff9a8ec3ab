//! Creates a placeholder for each lost event that has orders.
//!
//! Events are stored in the directory's group and performances in their venues' groups, so a rollback can lose an event
//! and leave its performances. Their bookings cannot be displayed or refunded without it. Only the leader of the
//! directory's group creates placeholders, and it takes no text from a box office.

use std::sync::Arc;
use std::time::Duration;

use marquee_compile_once::compile_once;
use marquee_ledger::money::Seller;
use marquee_ledger::{OrganizationId, PerformanceId};
use marquee_state::catalog::Command;
use marquee_state::catalog::entity::Performance;
use marquee_state::catalog::publication::PreviewKey;
use marquee_state::partition::Partition;
use serde::{Deserialize, Serialize};

use crate::queries::ReadQuery;
use crate::remote_query;
use crate::replica::{Failure, Replica, Snapshot};
use crate::workers::Worker;

const CHECK_INTERVAL: Duration = Duration::from_secs(2);

/// Fetches the seller of a performance's first order. The answer is `None` if it has no orders.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct OrderSellerQuery(PerformanceId);

remote_query!(OrderSeller(OrderSellerQuery));

impl ReadQuery for OrderSellerQuery {
    type Answer = Option<Seller>;

    fn sold(&self) -> Vec<u32> {
        vec![self.0.partition()]
    }

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let ledger = state.ledger()?;
        let first = ledger.performance_orders(self.0, None, 1)?.pop();
        Ok(first.map(|order| ledger.event_seller(self.0.partition(), order.event)).transpose()?)
    }
}

/// Runs on a replica of the directory's group, until dropped. Only the leader acts.
#[compile_once]
pub async fn run_placeholder_worker(replica: Replica) {
    let worker = replica.register_worker("placeholder-events");
    worker.run(|| watch_catalog(&worker, &replica)).await;
}

async fn watch_catalog(worker: &Worker, replica: &Replica) {
    let mut complete_generation = None;
    loop {
        worker.run_round_if_leader(create_placeholders(replica, &mut complete_generation)).await;
        tokio::time::sleep(CHECK_INTERVAL).await;
    }
}

/// `complete_generation` is the generation at which the catalog last lacked no event.
async fn create_placeholders(replica: &Replica, complete_generation: &mut Option<u64>) {
    let generation = Some(replica.catalog_cache().read().generation());
    if generation == *complete_generation {
        return;
    }
    let performances: Vec<Arc<Performance>> = replica.catalog_cache().read().performances_without_event();
    if performances.is_empty() {
        *complete_generation = generation;
    }
    // Each request for an offline box office's venue would wait for its timeout.
    let mut unreachable_venues = Vec::new();
    for performance in performances {
        if !unreachable_venues.contains(&performance.venue)
            && let Err(failure) = create_placeholder(replica, &performance).await
        {
            tracing::info!(event = %performance.event, %failure, "failed to create a placeholder event; will retry");
            unreachable_venues.push(performance.venue);
        }
    }
}

async fn create_placeholder(replica: &Replica, performance: &Performance) -> Result<(), Failure> {
    let event = performance.event;
    let exists = replica.catalog_cache().read().event_or_draft(event).is_some();
    if exists {
        return Ok(());
    }
    let venue = Partition::Venue(performance.id.partition());
    let seller = replica.context().query_owner(replica.id(), venue, OrderSellerQuery(performance.id)).await?;
    let Some(seller) = seller else { return Ok(()) };
    let owner = seller.organization.map_or(performance.stamp.owner, OrganizationId::owner);
    let command = Command::CreatePlaceholderEvent { event, owner, preview: PreviewKey::random() };
    if replica.submit(None, command).await?.is_ok() {
        tracing::warn!(%event, %owner, "created a draft in place of a lost event; its seller must edit and publish it");
    }
    Ok(())
}
