//! Scheduled publishing. The leader of the group that owns the events publishes drafts when they are due.
//!
//! The schedule is replicated and this task keeps no state, so a restarted or newly elected leader catches up
//! on its first check.

use std::collections::BTreeSet;
use std::time::Duration;

use marquee_cluster::replica::Replica;
use marquee_cluster::workers::Worker;
use marquee_compile_once::compile_once;
use marquee_ledger::AccountId;
use marquee_state::catalog::command::{Action, EVENT_BATCH_MAX};
use marquee_state::catalog::publication::PublicationAction;
use marquee_state::partition::Partition;

use crate::catalog::{CatalogWriter, WriteError};

/// The maximum interval between checks.
const MAX_CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// Publishes due drafts whenever this node is the leader. Returns immediately if the group does not own the
/// events.
pub async fn run_publishing_worker(replica: Replica) {
    if replica.context().owning_group(Partition::Venue(0), replica.id()) != replica.id() {
        return;
    }
    let worker = replica.register_worker("scheduled-publishing");
    worker.run_on_leader(|| publish_on_time(&worker, &replica)).await;
}

async fn publish_on_time(worker: &Worker, replica: &Replica) {
    loop {
        let looked_ms = replica.now_ms();
        if let Err(error) = worker.try_round(publish_due(replica)).await {
            tracing::warn!(%error, "failed to publish scheduled drafts; will retry");
        }
        let next = replica
            .catalog_cache()
            .read()
            .scheduled_publications()
            .find(|(at_ms, _event)| *at_ms > looked_ms);
        let pause = next.map_or(MAX_CHECK_INTERVAL, |(at_ms, _event)| {
            Duration::from_millis(at_ms.saturating_sub(replica.now_ms()))
        });
        tokio::time::sleep(pause.min(MAX_CHECK_INTERVAL)).await;
    }
}

/// Publishes the earliest due drafts, at most [`EVENT_BATCH_MAX`], in one commit.
///
/// # Errors
/// If the group does not respond. It is safe to retry.
#[compile_once]
pub async fn publish_due(replica: &Replica) -> Result<(), WriteError> {
    let now_ms = replica.now_ms();
    let due: BTreeSet<_> = {
        let catalog = replica.catalog_cache().read();
        let due = catalog.scheduled_publications().take_while(|(at_ms, _event)| *at_ms <= now_ms);
        due.map(|(_at_ms, event)| event).take(EVENT_BATCH_MAX).collect()
    };
    if !due.is_empty() {
        // Not attributed to any account: the owners authorized this when they scheduled it.
        let writer = CatalogWriter::new(replica.clone(), AccountId(0), true);
        writer.write(None, Action::Programme(PublicationAction::PublishDue(due))).await?;
    }
    Ok(())
}
