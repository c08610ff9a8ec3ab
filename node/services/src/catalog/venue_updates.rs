//! Passes a venue's new tax, street address or time zone on to its performances, in paced commands.
//!
//! The request that changes the venue does this for a few seconds. A worker finishes the rest, also after a failover
//! or a venue move.

use std::time::Duration;

use marquee_cluster::replica::{Failure, Replica};
use marquee_cluster::workers::Worker;
use marquee_compile_once::compile_once;
use marquee_ledger::VenueId;
use marquee_state::catalog::{Command, Outcome, VENUE_UPDATE_BATCH_SIZE};

/// How long a request or a round works on one venue.
const UPDATE_TIME_MAX: Duration = Duration::from_secs(5);
/// The pause between rounds that find no work, or fail.
const ROUND_INTERVAL: Duration = Duration::from_secs(5);

/// Continues the update of a venue that was just changed, unless one batch has covered it.
pub(super) async fn continue_after_change(replica: &Replica, venue: VenueId) {
    let now_ms = replica.now_ms();
    let count = replica.catalog_cache().read().unfinished_at_venue(venue, now_ms).count();
    if count > VENUE_UPDATE_BATCH_SIZE
        && let Err(failure) = continue_update(replica, venue).await
    {
        tracing::debug!(%venue, %failure, "failed to continue a venue's update; the worker finishes any rest");
    }
}

/// Finishes venue updates whenever this node leads the group. Runs until the replica closes.
pub async fn run_venue_update_worker(replica: Replica) {
    let worker = replica.register_worker("venue-updates");
    worker.run_on_leader(|| run_rounds(&worker, &replica)).await;
}

async fn run_rounds(worker: &Worker, replica: &Replica) {
    loop {
        match worker.try_round(continue_all(replica)).await {
            Ok(true) => continue,
            Ok(false) => {}
            Err(failure) => tracing::warn!(%failure, "failed to update a venue's performances; will retry"),
        }
        tokio::time::sleep(ROUND_INTERVAL).await;
    }
}

/// Returns whether a venue needs more time.
async fn continue_all(replica: &Replica) -> Result<bool, Failure> {
    let venues = replica.snapshot()?.catalog().updating_venues()?;
    let mut has_more = false;
    let mut failed = None;
    for venue in venues {
        match continue_update(replica, venue).await {
            // The update continues after the move.
            Err(Failure::Moved { .. }) => {}
            // One venue's failure must not hold up the others.
            Err(failure) => failed = Some(failure),
            Ok(is_unfinished) => has_more |= is_unfinished,
        }
    }
    failed.map_or(Ok(has_more), Err)
}

/// Returns whether the time ran out.
#[compile_once]
async fn continue_update(replica: &Replica, venue: VenueId) -> Result<bool, Failure> {
    let deadline = tokio::time::Instant::now() + UPDATE_TIME_MAX;
    loop {
        let batch = replica.submit(None, Command::ContinueVenueUpdate { venue });
        let Ok(answer) = tokio::time::timeout_at(deadline, batch).await else { return Ok(true) };
        if !matches!(answer?, Ok(Outcome::Updated { .. })) {
            return Ok(false);
        }
    }
}
