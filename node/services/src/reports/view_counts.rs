//! Counts seat map views, for organizers' conversion rates.
//!
//! A view must not cost a log entry, so views accumulate in memory and are flushed to the ledger every 30
//! seconds, in one command per performance. Each view is counted at most once: unflushed views are lost if
//! the node stops or a flush fails.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures_util::{StreamExt, stream};
use marquee_cluster::replica::Replica;
use marquee_compile_once::compile_once;
use marquee_ledger::{Command, PerformanceId, Request};
use parking_lot::Mutex;

const FLUSH_INTERVAL: Duration = Duration::from_secs(30);
/// The maximum number of concurrent commands.
const MAX_CONCURRENT_COMMANDS: usize = 32;

/// The unflushed view counts, at most one per performance in the catalog.
#[derive(Default)]
pub struct ViewCounter(Mutex<BTreeMap<PerformanceId, u32>>);

impl ViewCounter {
    /// Records a view of a seat map. The caller must have checked that the performance exists.
    pub fn record(&self, performance: PerformanceId) {
        let mut all = self.0.lock();
        let views = all.entry(performance).or_default();
        *views = views.saturating_add(1);
    }

    /// Flushes the accumulated views to the ledger.
    #[compile_once]
    pub async fn flush(&self, replica: &Replica) {
        let gathered = std::mem::take(&mut *self.0.lock());
        let counted =
            stream::iter(gathered).for_each_concurrent(MAX_CONCURRENT_COMMANDS, |(performance, views)| async move {
                let command = Command::CountViews { performance, views };
                if let Err(failure) = replica.submit_ledger(Request { key: None, command }).await {
                    tracing::debug!(%performance, views, %failure, "failed to record seat map views; dropping them");
                }
            });
        counted.await;
    }
}

/// Flushes views periodically. Never returns.
pub async fn run_view_count_worker(replica: Replica, views: Arc<ViewCounter>) {
    let worker = replica.register_worker("view-counts");
    let start = || async {
        loop {
            tokio::time::sleep(FLUSH_INTERVAL).await;
            worker.run_round(views.flush(&replica)).await;
        }
    };
    worker.run(start).await;
}
