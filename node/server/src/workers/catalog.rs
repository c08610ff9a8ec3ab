//! Keeps past seasons compressed in this node's in-memory catalog.

use std::time::Duration;

use marquee_cluster::blocking::run_in_place;
use marquee_cluster::replica::Replica;

/// A past performance stays decoded for one to two intervals after it was last read.
const INTERVAL: Duration = Duration::from_secs(30);
/// Leaves the CPU to the rest of the startup.
const FIRST_DELAY: Duration = Duration::from_secs(5);

/// Runs until dropped.
pub(crate) async fn run_catalog_compaction(replica: Replica) {
    tokio::time::sleep(FIRST_DELAY).await;
    loop {
        run_in_place(|| replica.catalog_cache().compact(replica.now_ms()));
        tokio::time::sleep(INTERVAL).await;
    }
}
