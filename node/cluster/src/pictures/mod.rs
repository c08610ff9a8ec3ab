//! The files of pictures, on this node and among its peers.
//!
//! The log names a picture by the hash of its master, and does so only after [`PictureStore::replicate`] has brought the file to the
//! disks of a majority of the group: a picture survives whatever its entry survives. Every other replica finds the name in the
//! catalog and fetches the file (`upkeep`), however it came by the name: by the log, a snapshot or a venue's move. Nodes without a
//! replica fetch a file when it is asked for, and cache it. A file proves itself by its hash, so any peer may give it (`exchange`).

mod exchange;
mod upkeep;

use std::io;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;
use marquee_pictures::{DiskCache, Folder};
use marquee_replication::{GroupId, StoreOptions};
use marquee_state::catalog::pictures::Pictured;
use marquee_state::catalog::showcase::PictureHash;
use marquee_state::directory::View;
use marquee_state::levels;

use crate::context::NodeContext;
use crate::net::Net;
use crate::replica::Failure;

/// Below the data folder: the masters that this node answers for.
pub const KEPT: &str = "pictures";
/// Below the data folder: renditions, and the masters of other groups.
const CACHED: &str = "picture-cache";
const CACHED_BYTES_MAX: u64 = 1 << 30;
/// What the files' key is derived from the storage's with.
const KEY_PURPOSE: &str = "marquee 2026 pictures";
/// How long a home may take to name its voters; an election fits.
const STATUS_MAX: Duration = Duration::from_secs(6);

/// A node's files of pictures.
pub struct PictureStore {
    kept: Folder,
    cache: DiskCache,
    context: Arc<NodeContext>,
    net: Option<Arc<Net>>,
}

/// Why a file is not safe. No command may name it; the copies that were made are swept.
#[derive(Debug, thiserror::Error)]
pub enum ReplicateError {
    /// Nodes are down, or their disks are full. A retry is useful.
    #[error("only {copies} of the group's {voters} nodes could store the picture")]
    NoMajority {
        /// How many have it.
        copies: usize,
        /// How many were asked.
        voters: usize,
    },
    /// The group cannot be asked, or takes no pictures yet.
    #[error(transparent)]
    Failed(#[from] Failure),
}

/// The masters of the node that has this store, encrypted if the store is.
#[must_use]
pub fn kept_folder(options: &StoreOptions) -> Folder {
    folder(options, KEPT)
}

impl PictureStore {
    /// The files beside a node's store. Peers are answered from here on.
    #[must_use]
    pub fn open(options: &StoreOptions, context: Arc<NodeContext>, net: Option<Arc<Net>>) -> Arc<Self> {
        let cache = DiskCache::new(folder(options, CACHED), CACHED_BYTES_MAX);
        let store = Arc::new(Self { kept: kept_folder(options), cache, context, net });
        store.answer_peers();
        store
    }

    /// The masters that this node answers for, named by their hashes.
    #[must_use]
    pub const fn kept(&self) -> &Folder {
        &self.kept
    }

    /// What can be made or fetched again.
    #[must_use]
    pub const fn cache(&self) -> &DiskCache {
        &self.cache
    }

    /// Whether the catalog names a file. Asks neither disk nor peers.
    #[must_use]
    pub fn is_named(&self, hash: PictureHash) -> bool {
        self.context.copy.read().pictures().users(hash).next().is_some()
    }

    /// Resolves when a master is durable at more than half of the voters of the group that decides about `of`.
    pub async fn replicate(self: &Arc<Self>, of: Pictured, master: Bytes) -> Result<(), ReplicateError> {
        let group = self.context.views.now().group_of_venue(of.partition());
        if self
            .net
            .as_ref()
            .is_some_and(|net| net.belonging.is_confined() && net.belonging.node().0 != group.0)
        {
            return Err(Failure::Confined.into());
        }
        let Some((status, true)) = self.context.group_status(group, STATUS_MAX).await else {
            return Err(Failure::NotHome { group, home: None }.into());
        };
        if status.level < levels::SHOWCASE {
            return Err(Failure::TooNew { group, level: status.level }.into());
        }
        // Tasks of their own: slower voters still get the file after the majority has it.
        let sends =
            status.voters.iter().map(|voter| tokio::spawn(Arc::clone(self).send(*voter, master.clone())));
        let mut sends: FuturesUnordered<_> = sends.collect();
        let (mut copies, voters) = (0, status.voters.len());
        while let Some(is_kept) = sends.next().await {
            copies += usize::from(is_kept.unwrap_or(false));
            if 2 * copies > voters {
                return Ok(());
            }
        }
        Err(ReplicateError::NoMajority { copies, voters })
    }

    /// A master from this node's disk, or else from a peer; none if nobody who answers has it.
    pub async fn master(self: &Arc<Self>, hash: PictureHash) -> Option<Bytes> {
        if let Some(master) = self.read(hash).await {
            return Some(master);
        }
        let groups = self.groups_naming(hash);
        let master = self.fetch(hash, &groups).await?;
        let copy = master.clone();
        if groups.iter().any(|group| self.context.replica(*group).is_some()) {
            self.keep(copy).await;
        } else {
            let cache = move |store: &Self| {
                store.cache.write(&hash.to_string(), &copy);
                Ok(())
            };
            self.on_disk(cache).await;
        }
        Some(master)
    }

    fn groups_naming(&self, hash: PictureHash) -> Vec<GroupId> {
        let (view, index) = (self.context.views.now(), self.context.copy.read());
        index.pictures().users(hash).flat_map(|user| groups_of(&view, user)).collect()
    }

    async fn read(self: &Arc<Self>, hash: PictureHash) -> Option<Bytes> {
        let name = hash.to_string();
        let read = move |store: &Self| Ok(store.kept.read(&name)?.or_else(|| store.cache.read(&name)));
        self.on_disk(read).await?.map(Bytes::from)
    }

    /// Tells whether the master is durable here.
    async fn keep(self: &Arc<Self>, master: Bytes) -> bool {
        self.on_disk(move |store| store.kept.write(&PictureHash::of(&master).to_string(), &master))
            .await
            .is_some()
    }

    /// Works off the async threads. A failure is logged and does not stop the node: it sells without pictures.
    async fn on_disk<T: Send + 'static>(
        self: &Arc<Self>,
        work: impl FnOnce(&Self) -> io::Result<T> + Send + 'static,
    ) -> Option<T> {
        let store = Arc::clone(self);
        let done = tokio::task::spawn_blocking(move || work(&store)).await.ok()?;
        done.inspect_err(|error| tracing::error!(%error, "the folder of pictures cannot be used")).ok()
    }
}

/// The group that has an event or a venue, and the one that it is moving to.
fn groups_of(view: &View, user: Pictured) -> impl Iterator<Item = GroupId> {
    let next = view.placements().get(&user.partition()).and_then(|placement| placement.moving_to);
    std::iter::once(view.group_of_venue(user.partition())).chain(next)
}

fn folder(options: &StoreOptions, name: &str) -> Folder {
    let key = options.key.as_ref().map(|key| key.derive(KEY_PURPOSE));
    Folder::new(options.data_dir.join(name), key.as_deref())
}
