//! Keeps a node's master images in sync with the catalog: fetches the files that its replicas reference and
//! deletes unreferenced ones.

use std::collections::BTreeSet;
use std::io;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use futures_util::{StreamExt, stream};
use marquee_replication::{GroupId, NodeId};
use marquee_state::catalog::showcase::PictureHash;
use tokio::time::Instant;

use super::{PictureStore, groups_of};
use crate::replica::Replica;

/// Interval for checking whether images, placements, replicas or peers have changed.
const LOOK: Duration = Duration::from_millis(500);
/// Interval for comparing the stored image files with the catalog even if nothing has changed.
const COMPARE: Duration = Duration::from_secs(60);
const FETCHES_MAX: usize = 4;
/// Interval between garbage collections. Also the delay before the first, which gives a starting node time to
/// load the catalog.
const SWEEP: Duration = Duration::from_secs(60 * 60);
/// Interval at which each referenced file is read and verified, and its modification time is updated.
const SCRUB: Duration = Duration::from_secs(24 * 60 * 60);
/// An unreferenced file is deleted after being untouched for this long. Until then, its command may still be
/// in flight, or a backup may be copying a state that references it.
const GRACE: Duration = Duration::from_secs(3 * 24 * 60 * 60);

impl PictureStore {
    /// Fetches missing files and collects garbage. Runs until dropped.
    pub async fn keep_up(self: Arc<Self>) {
        let sweeping = async {
            loop {
                tokio::time::sleep(SWEEP).await;
                self.on_disk(|store| store.sweep(SystemTime::now())).await;
            }
        };
        tokio::join!(sweeping, self.follow_catalog());
    }

    /// Fetches the missing masters that this node's replicas reference. Returns how many are still missing.
    pub async fn replenish(self: &Arc<Self>) -> usize {
        let lacking = self.on_disk(Self::lacking).await.unwrap_or_default();
        let fetches = stream::iter(lacking).map(|hash| Arc::clone(self).obtain(hash));
        fetches.buffer_unordered(FETCHES_MAX).filter(|is_kept| std::future::ready(!is_kept)).count().await
    }

    /// Verifies the files that are due and deletes those that have long been unreferenced. Blocks.
    ///
    /// A file is kept while anything references it, even a venue that has left this node, because its new
    /// group may not have fetched the file yet.
    pub fn sweep(&self, now: SystemTime) -> io::Result<()> {
        for file in self.kept.list()? {
            let age = now.duration_since(file.touched).unwrap_or_default();
            let is_named = file.name.parse().is_ok_and(|hash| self.is_named(hash));
            let swept = if is_named && age >= SCRUB {
                self.kept.read(&file.name).and_then(|_master| self.kept.touch(&file.name, now))
            } else if !is_named && age >= GRACE {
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

    async fn follow_catalog(self: &Arc<Self>) {
        let Some(net) = &self.net else { return };
        let (mut seen, mut due, mut was_lacking) = (None, Instant::now(), 0);
        loop {
            tokio::time::sleep(LOOK).await;
            let circumstances = Some(self.circumstances(net.others()));
            if circumstances == seen && Instant::now() < due {
                continue;
            }
            let lacking = self.replenish().await;
            if lacking > was_lacking {
                tracing::warn!(lacking, "some image files are missing on all reachable nodes; will retry");
            }
            (seen, due, was_lacking) = (circumstances, Instant::now() + COMPARE, lacking);
        }
    }

    /// Returns the inputs that determine which files this node needs and whether it can fetch them.
    fn circumstances(&self, peers: Vec<NodeId>) -> (u64, u64, BTreeSet<GroupId>, Vec<NodeId>) {
        let pictures = self.context.copy.read().pictures().generation();
        let directory = *self.context.views.changes().borrow();
        (pictures, directory, self.groups_held(), peers)
    }

    fn groups_held(&self) -> BTreeSet<GroupId> {
        self.context.replicas().iter().map(Replica::id).collect()
    }

    fn lacking(&self) -> io::Result<BTreeSet<PictureHash>> {
        let (view, held) = (self.context.views.now(), self.groups_held());
        let mut uses: Vec<_> = self.context.copy.read().pictures().uses().collect();
        uses.retain(|(_hash, user)| groups_of(&view, *user).any(|group| held.contains(&group)));
        let kept: BTreeSet<PictureHash> =
            self.kept.list()?.iter().filter_map(|file| file.name.parse().ok()).collect();
        Ok(uses.into_iter().map(|(hash, _user)| hash).filter(|hash| !kept.contains(hash)).collect())
    }

    async fn obtain(self: Arc<Self>, hash: PictureHash) -> bool {
        let master = match self.read(hash).await {
            Some(cached) => Some(cached),
            None => self.fetch(hash, &self.groups_naming(hash)).await,
        };
        let Some(master) = master else { return false };
        self.keep(master).await
    }
}
