//! Viewing: how often seat maps are seen, for the organizer's conversion.
//!
//! A view must not cost an entry of the log, so views gather in memory and reach the ledger twice a minute, a command for each
//! performance. They are counted at most once: what a node had gathered when it stopped, or could not hand over, is left out.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures_util::{StreamExt, stream};
use marquee_cluster::replica::Replica;
use marquee_ledger::{Command, PerformanceId, Request};
use parking_lot::Mutex;

const GATHERED: Duration = Duration::from_secs(30);
/// How many commands wait for the log at a time.
const AT_ONCE: usize = 32;

/// Views that the ledger has not counted yet: at most a number for each performance of the catalog.
#[derive(Default)]
pub struct Views(Mutex<BTreeMap<PerformanceId, u32>>);

impl Views {
    /// Somebody looks at the seats of a performance that exists.
    pub fn note(&self, performance: PerformanceId) {
        let mut all = self.0.lock();
        let views = all.entry(performance).or_default();
        *views = views.saturating_add(1);
    }

    /// Hands the ledger what has gathered.
    pub async fn count(&self, replica: &Replica) {
        let gathered = std::mem::take(&mut *self.0.lock());
        let counted =
            stream::iter(gathered).for_each_concurrent(AT_ONCE, |(performance, views)| async move {
                let command = Command::CountViews { performance, views };
                if let Err(failure) = replica.ledger(Request { key: None, command }).await {
                    tracing::debug!(%performance, views, %failure, "views are not counted");
                }
            });
        counted.await;
    }
}

/// Has views counted as they gather. Never ends.
pub async fn count_all(replica: Replica, views: Arc<Views>) {
    let worker = replica.worker("view-counts");
    let start = || async {
        loop {
            tokio::time::sleep(GATHERED).await;
            worker.round(views.count(&replica)).await;
        }
    };
    worker.run(start).await;
}
