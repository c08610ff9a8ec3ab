//! Keeps a node's master images in sync with the catalog: fetches the files that its replicas reference and
//! deletes unreferenced ones.

use std::collections::BTreeSet;
use std::io;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use futures_util::{StreamExt, stream};
use marquee_replication::{GroupId, NodeId};
use marquee_state::catalog::presentation::ImageHash;
use tokio::time::Instant;

use super::{ImageStore, SITE_LOGO_OWNER, owning_groups};
use crate::replica::Replica;

/// Interval for checking whether images, placements, replicas or peers have changed.
const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// Interval for comparing the stored image files with the catalog even if nothing has changed.
const FULL_SYNC_INTERVAL: Duration = Duration::from_secs(60);
/// While no file is missing, the interval is at least this long per image, so that the comparison has a fixed rate.
const SYNC_PAUSE_PER_IMAGE: Duration = Duration::from_millis(100);
/// The number of nodes without a replica that a periodic retry asks for a file. A lost file would otherwise cost
/// a connection to every node each time.
const RETRY_PEERS_MAX: usize = 16;
const MAX_CONCURRENT_FETCHES: usize = 4;
/// Interval between garbage collections. Also the delay before the first, which gives a starting node time to
/// load the catalog.
const GC_INTERVAL: Duration = Duration::from_secs(60 * 60);
/// Interval at which each referenced file is read and verified, and its modification time is updated.
const SCRUB_INTERVAL: Duration = Duration::from_secs(24 * 60 * 60);
/// An unreferenced file is deleted after being untouched for this long. Until then, its command may still be
/// in flight, or a backup may be copying a state that references it.
const GC_GRACE_PERIOD: Duration = Duration::from_secs(3 * 24 * 60 * 60);

impl ImageStore {
    /// Fetches missing files and collects garbage. Runs until dropped.
    pub async fn run_maintenance(self: Arc<Self>) {
        let sweeping = async {
            loop {
                tokio::time::sleep(GC_INTERVAL).await;
                self.run_disk_io(|store| store.sweep(SystemTime::now())).await;
            }
        };
        tokio::join!(sweeping, self.sync_with_catalog());
    }

    async fn fetch_missing_from(self: &Arc<Self>, others_max: usize) -> usize {
        let lacking = self.run_disk_io(Self::missing_hashes).await.unwrap_or_default();
        let fetches = stream::iter(lacking).map(|hash| Arc::clone(self).fetch_and_store(hash, others_max));
        fetches
            .buffer_unordered(MAX_CONCURRENT_FETCHES)
            .filter(|is_kept| std::future::ready(!is_kept))
            .count()
            .await
    }

    /// Verifies the files that are due and deletes those that have long been unreferenced. Blocks.
    ///
    /// A file is kept while anything references it, even a venue that has left this node, because its new
    /// group may not have fetched the file yet.
    pub fn sweep(&self, now: SystemTime) -> io::Result<()> {
        for file in self.kept.list()? {
            let age = now.duration_since(file.touched).unwrap_or_default();
            let is_named = file.name.parse().is_ok_and(|hash| self.is_referenced(hash));
            let swept = if is_named && age >= SCRUB_INTERVAL {
                self.kept.read(&file.name).and_then(|_master| self.kept.touch(&file.name, now))
            } else if !is_named && age >= GC_GRACE_PERIOD {
                self.kept.remove_untouched(&file.name, file.touched)
            } else {
                continue;
            };
            // Continue on error. Otherwise the remaining files would never be touched and would lose their
            // grace period.
            if let Err(error) = swept {
                tracing::error!(file = %file.name, %error, "failed to verify or delete an image file");
            }
        }
        Ok(())
    }

    async fn sync_with_catalog(self: &Arc<Self>) {
        let Some(net) = &self.net else { return };
        let mut seen = None;
        let mut due = Instant::now();
        let mut was_lacking = 0;
        loop {
            tokio::time::sleep(POLL_INTERVAL).await;
            let circumstances = Some(self.sync_inputs(net.live_peers()));
            if circumstances == seen && Instant::now() < due {
                continue;
            }
            let others_max = if circumstances == seen { RETRY_PEERS_MAX } else { usize::MAX };
            let lacking = self.fetch_missing_from(others_max).await;
            if lacking > was_lacking {
                tracing::warn!(lacking, "some image files are missing on all reachable nodes; will retry");
            }
            let images =
                if lacking == 0 { self.context.copy.read().images().references().count() } else { 0 };
            let pause =
                FULL_SYNC_INTERVAL.max(SYNC_PAUSE_PER_IMAGE * u32::try_from(images).unwrap_or(u32::MAX));
            seen = circumstances;
            due = Instant::now() + pause;
            was_lacking = lacking;
        }
    }

    /// Returns the inputs that determine which files this node needs and whether it can fetch them.
    fn sync_inputs(&self, peers: Vec<NodeId>) -> (u64, u64, BTreeSet<GroupId>, Vec<NodeId>) {
        let images = self.context.copy.read().images().generation();
        let directory = *self.context.views.subscribe().borrow();
        (images, directory, self.local_groups(), peers)
    }

    fn local_groups(&self) -> BTreeSet<GroupId> {
        self.context.replicas().iter().map(Replica::id).collect()
    }

    fn missing_hashes(&self) -> io::Result<BTreeSet<ImageHash>> {
        let view = self.context.views.current();
        let held = self.local_groups();
        let mut uses: Vec<_> = self.context.copy.read().images().references().collect();
        uses.extend(self.site_logo().map(|hash| (hash, SITE_LOGO_OWNER)));
        uses.retain(|(_hash, user)| owning_groups(&view, *user).any(|group| held.contains(&group)));
        let kept: BTreeSet<ImageHash> =
            self.kept.list()?.iter().filter_map(|file| file.name.parse().ok()).collect();
        Ok(uses.into_iter().map(|(hash, _user)| hash).filter(|hash| !kept.contains(hash)).collect())
    }

    async fn fetch_and_store(self: Arc<Self>, hash: ImageHash, others_max: usize) -> bool {
        let master = match self.read(hash).await {
            Some(cached) => Some(cached),
            None => self.fetch(hash, &self.referencing_groups(hash), others_max).await,
        };
        let Some(master) = master else { return false };
        self.store_locally(master).await
    }
}
