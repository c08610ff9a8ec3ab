//! Patrolling: every replica compares orders, their index and their seats, slowly, for the performances that are still to come.
//!
//! Checksums find what a disk did; this finds what memory or a mistake did before a page got its checksum. What is over is left to
//! backups and `marquee ledger verify`: a page that cannot be mended stops the node that reads it, and need not for last year's orders.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use marquee_cluster::replica::{Failure, Replica};
use marquee_cluster::workers::Worker;
use marquee_ledger::PerformanceId;
use marquee_ledger::audit::Patrol;
use marquee_state::partition::Partition;

/// How many orders a step reads, and the pause after it: 1,000 a second at most.
const ORDERS_AT_ONCE: usize = 100;
const PAUSE: Duration = Duration::from_millis(100);
/// The pause before each round.
const REST: Duration = Duration::from_mins(10);

/// Walks round after round, and counts what is wrong. Never ends.
pub async fn patrol_all(replica: Replica, violations: Arc<AtomicU64>) {
    let worker = replica.worker("consistency-check");
    worker.run(|| check_ledger(&worker, &replica, &violations)).await;
}

async fn check_ledger(worker: &Worker, replica: &Replica, violations: &AtomicU64) {
    loop {
        tokio::time::sleep(REST).await;
        for performance in coming(replica) {
            let mut patrol = Patrol::of(performance);
            let report = |violation: &str| {
                violations.fetch_add(1, Ordering::Relaxed);
                tracing::error!(
                    group = %replica.id(), %performance, violation,
                    "the ledger contradicts itself: stop this node, and see `marquee ledger verify`"
                );
            };
            loop {
                match worker.round(async { step(replica, &mut patrol) }).await {
                    Ok(Some(wrong)) => wrong.iter().for_each(|violation| report(violation)),
                    Err(Failure::Broken(damage)) => break report(&damage.to_string()),
                    Ok(None) | Err(_) => break,
                }
                tokio::time::sleep(PAUSE).await;
            }
        }
    }
}

fn step(replica: &Replica, patrol: &mut Patrol) -> Result<Option<Vec<String>>, Failure> {
    Ok(patrol.step(&replica.group().snapshot()?, &replica.id().namespace(), ORDERS_AT_ONCE)?)
}

/// Those of this group, the next first.
fn coming(replica: &Replica) -> Vec<PerformanceId> {
    let is_own = |id: &PerformanceId| {
        replica.context().group(Partition::Venue(id.partition()), replica.id()) == replica.id()
    };
    let catalog = replica.catalog_copy().read();
    catalog.starting(replica.now_ms(), u64::MAX).map(|performance| performance.id).filter(is_own).collect()
}
