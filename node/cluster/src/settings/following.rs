//! The loop that keeps a node's settings current, on real and on simulated nodes.

use std::time::Duration;

use marquee_compile_once::compile_once;
use marquee_replication::gossip::Gossip;
use tokio::time::Instant;

use super::{SettingsError, SettingsStore};
use crate::replica::Replica;

/// Interval at which the node looks for a later version in its gossip.
const CHECK_INTERVAL: Duration = Duration::from_millis(500);
/// Interval at which it asks the directory regardless, in case a node failed right after it made a change.
const REFRESH_INTERVAL: Duration = Duration::from_secs(30);
/// Delay after the node failed to apply a version.
const RETRY_DELAY: Duration = Duration::from_secs(2);

impl SettingsStore {
    /// Applies each new version, until dropped. After each attempt, `report` gets whether this node cannot apply it.
    #[compile_once]
    pub async fn follow_directory(&self, replica: &Replica, gossip: &Gossip, report: &(dyn Fn(bool) + Sync)) {
        let mut refresh_at = Instant::now();
        let mut problem = None::<String>;
        loop {
            if Instant::now() >= refresh_at
                || self.is_behind(gossip)
                || self.has_local_changes(replica.context())
            {
                match self.sync(replica).await {
                    Ok(()) => problem = None,
                    // The status has its own findings for a directory without a leader.
                    Err(error @ (SettingsError::Unavailable(_) | SettingsError::Conflict)) => {
                        tracing::debug!(%error, "failed to fetch the cluster settings; will retry");
                    }
                    Err(error) => {
                        if problem.replace(error.to_string()) != problem {
                            tracing::error!(%error, "failed to apply the cluster settings; keeping the current ones");
                        }
                    }
                }
                refresh_at = Instant::now() + REFRESH_INTERVAL;
                report(problem.is_some());
            }
            tokio::time::sleep(if problem.is_some() { RETRY_DELAY } else { CHECK_INTERVAL }).await;
        }
    }
}
