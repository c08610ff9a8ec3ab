//! Builds the [sales indexes](marquee_state::sales_index) that lack older rows, while sales go on.

use std::collections::BTreeMap;
use std::time::Duration;

use marquee_cluster::replica::Replica;
use marquee_http::App;
use marquee_replication::GroupId;
use tokio::time::{Instant, sleep};

/// How often to look for an incomplete index, which a new replica or an installed snapshot leaves.
const CHECK_INTERVAL: Duration = Duration::from_secs(2);
/// The most checks between two attempts at rows whose seller stays unknown. Each attempt writes a transaction.
const BACKOFF_CHECKS_MAX: u64 = 32;

/// Runs until dropped.
pub(crate) async fn run_sales_index_worker(app: App) {
    let context = app.replica.context();
    let worker = context.workers.register(None, "sales-index");
    let rounds = || async {
        let mut incomplete_checks = BTreeMap::<GroupId, u64>::new();
        loop {
            let mut replicas = context.replicas();
            // Leaders answer the queries.
            replicas.sort_by_key(|replica| !replica.is_leader());
            replicas.retain(is_incomplete);
            incomplete_checks.retain(|group, _checks| replicas.iter().any(|replica| replica.id() == *group));
            for replica in replicas {
                let checks = incomplete_checks.entry(replica.id()).or_default();
                *checks += 1;
                if checks.is_power_of_two() || checks.is_multiple_of(BACKOFF_CHECKS_MAX) {
                    build(&replica).await;
                }
            }
            sleep(CHECK_INTERVAL).await;
        }
    };
    worker.run(rounds).await;
}

fn is_incomplete(replica: &Replica) -> bool {
    let index = replica.snapshot().and_then(|state| state.sales_index());
    index.is_ok_and(|index| matches!(index.is_complete(), Ok(false)))
}

/// Returns when no further row can be indexed. A failure of the store stops the node, so it needs no report here.
async fn build(replica: &Replica) {
    let group = replica.id();
    let begun = Instant::now();
    let mut step_begun = begun;
    while matches!(replica.group().maintain().await, Ok(true)) {
        if step_begun == begun {
            tracing::info!(%group, "building the sales index; searches and reports are incomplete until it is done");
        }
        // Leaves at least half of the state thread's time to sales, and more when they queue up.
        sleep(step_begun.elapsed()).await;
        step_begun = Instant::now();
    }
    if !is_incomplete(replica) {
        tracing::info!(%group, seconds = begun.elapsed().as_secs(), "built the sales index");
    }
}
