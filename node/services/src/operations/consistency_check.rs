//! The background consistency check. Every replica slowly compares the orders, order index and seats of
//! upcoming performances.
//!
//! Checksums detect disk corruption. This detects memory errors and bugs that occurred before a page was
//! checksummed. Past performances are left to backups and `marquee ledger verify`, because reading a corrupt
//! page that cannot be repaired stops the node, and old orders are not worth that risk.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use marquee_cluster::replica::{Failure, Replica};
use marquee_cluster::workers::Worker;
use marquee_ledger::PerformanceId;
use marquee_ledger::audit::IncrementalCheck;
use marquee_state::partition::Partition;

/// The number of orders checked per step. With `STEP_DELAY` after each step, at most 1,000 are checked per second.
const ORDERS_PER_STEP: usize = 100;
const STEP_DELAY: Duration = Duration::from_millis(100);
/// The pause before each pass over the upcoming performances.
const ROUND_DELAY: Duration = Duration::from_mins(10);

/// Runs the consistency check forever, and counts the problems found in `violations`.
pub async fn run_consistency_worker(replica: Replica, violations: Arc<AtomicU64>) {
    let worker = replica.register_worker("consistency-check");
    worker.run(|| check_ledger(&worker, &replica, &violations)).await;
}

async fn check_ledger(worker: &Worker, replica: &Replica, violations: &AtomicU64) {
    loop {
        tokio::time::sleep(ROUND_DELAY).await;
        for performance in upcoming_performances(replica) {
            let mut patrol = IncrementalCheck::for_performance(performance);
            let report = |violation: &str| {
                violations.fetch_add(1, Ordering::Relaxed);
                tracing::error!(
                    group = %replica.id(), %performance, violation,
                    "the ledger is inconsistent: stop this node and run `marquee ledger verify`"
                );
            };
            loop {
                match worker.try_round(async { check_next_batch(replica, &mut patrol) }).await {
                    Ok(Some(wrong)) => wrong.iter().for_each(|violation| report(violation)),
                    Err(Failure::Broken(damage)) => break report(&damage.to_string()),
                    Ok(None) | Err(_) => break,
                }
                tokio::time::sleep(STEP_DELAY).await;
            }
        }
    }
}

fn check_next_batch(
    replica: &Replica,
    patrol: &mut IncrementalCheck,
) -> Result<Option<Vec<String>>, Failure> {
    Ok(patrol.step(&replica.group().snapshot()?, &replica.id().table_prefix(), ORDERS_PER_STEP)?)
}

/// Returns this group's upcoming performances, soonest first.
fn upcoming_performances(replica: &Replica) -> Vec<PerformanceId> {
    let is_own = |id: &PerformanceId| {
        replica.context().owning_group(Partition::Venue(id.partition()), replica.id()) == replica.id()
    };
    let catalog = replica.catalog_cache().read();
    catalog
        .performances_between(replica.now_ms(), u64::MAX)
        .map(|performance| performance.id)
        .filter(is_own)
        .collect()
}
