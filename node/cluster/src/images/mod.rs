//! Stores image files and replicates them between nodes.
//!
//! The log refers to an image by the hash of its master file. It does so only after
//! [`ImageStore::replicate`] has stored the file on a majority of the group, so an image is as durable as
//! its log entry. The remaining replicas fetch the file once their catalog references it (`maintenance`),
//! whether through the log, a snapshot or a venue move. Nodes without a replica fetch it on demand and cache
//! it. Files are verified by hash, so any peer may serve them (`transfer`).

mod maintenance;
mod transfer;

use std::collections::BTreeSet;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;
use marquee_compile_once::compile_once;
use marquee_images::{DiskCache, FileStore};
use marquee_ledger::OrganizationId;
use marquee_replication::{GroupId, StorageKey, StoreOptions};
use marquee_state::catalog::images::ImageOwner;
use marquee_state::catalog::presentation::ImageHash;
use marquee_state::directory::DirectoryView;

pub(crate) use self::transfer::request_assets;
use crate::context::NodeContext;
use crate::membership::net::ClusterNetwork;
use crate::replica::Failure;

/// Subdirectory of the data directory for the master (full-size) images that this node must store durably.
pub const MASTERS_DIRECTORY: &str = "pictures";
/// Stands for the settings as the owner of the site's logo, which is replicated like the organizations' logos.
pub const SITE_LOGO_OWNER: ImageOwner = ImageOwner::Organization(OrganizationId(0));
/// Subdirectory of the data directory for cached resized images and for other groups' master images.
const CACHE_DIRECTORY: &str = "picture-cache";
const MAX_CACHE_BYTES: u64 = 1 << 30;
/// Context string for deriving the image encryption key from the storage key.
const KEY_DERIVATION_CONTEXT: &str = "marquee 2026 pictures";
/// Timeout for getting the voter list from the leader. Long enough for an election.
const GROUP_STATUS_TIMEOUT: Duration = Duration::from_secs(6);

/// A node's image files.
pub struct ImageStore {
    kept: FileStore,
    cache: DiskCache,
    context: Arc<NodeContext>,
    net: Option<Arc<ClusterNetwork>>,
}

/// Error returned when a file could not be made durable. No command may reference it; partial copies are
/// garbage-collected.
#[derive(Debug, thiserror::Error)]
pub enum ReplicateError {
    /// Too many nodes are down or out of disk space. Retrying may help.
    #[error("only {copies} of the group's {} could store the image", marquee_ledger::plural::counted(.voters, "node", "nodes"))]
    NoMajority {
        /// Number of nodes that stored the file.
        copies: usize,
        /// Number of voters in the group.
        voters: usize,
    },
    /// The group is unreachable, or its feature level does not support images yet.
    #[error(transparent)]
    Failed(#[from] Failure),
}

/// Returns the directory of master images for a store. Its files are encrypted if the store is.
#[must_use]
pub fn masters_folder(options: &StoreOptions) -> FileStore {
    open_folder(options, MASTERS_DIRECTORY)
}

/// Encrypts a stopped node's master images with the key in `options`, and deletes its image cache.
///
/// # Errors
/// If a file cannot be read or written. Calling it again continues the work.
pub fn encrypt_images(options: &StoreOptions) -> io::Result<()> {
    remove_cache(options)?;
    masters_folder(options).encrypt_plain_files()
}

/// Like [`encrypt_images`], for images that were written with the key in `old`.
///
/// # Errors
/// If a file cannot be read or written. Calling it again continues the work.
pub fn reencrypt_images(old: &StoreOptions, key: &StorageKey) -> io::Result<()> {
    remove_cache(old)?;
    let new = StoreOptions { key: Some(key.clone()), ..old.clone() };
    masters_folder(&new).reencrypt_files(&masters_folder(old))
}

fn remove_cache(options: &StoreOptions) -> io::Result<()> {
    let cache = options.data_dir.join(CACHE_DIRECTORY);
    if cache.exists() { std::fs::remove_dir_all(cache) } else { Ok(()) }
}

impl ImageStore {
    /// Opens the image files in the store's data directory and starts serving peers.
    #[must_use]
    pub fn open(
        options: &StoreOptions,
        context: Arc<NodeContext>,
        net: Option<Arc<ClusterNetwork>>,
    ) -> Arc<Self> {
        let cache = DiskCache::new(open_folder(options, CACHE_DIRECTORY), MAX_CACHE_BYTES);
        let store = Arc::new(Self { kept: masters_folder(options), cache, context, net });
        store.serve_peers();
        store
    }

    /// Returns the directory of master images that this node stores durably, named by their hashes.
    #[must_use]
    pub const fn masters(&self) -> &FileStore {
        &self.kept
    }

    /// Returns the cache of files that can be regenerated or fetched again.
    #[must_use]
    pub const fn cache(&self) -> &DiskCache {
        &self.cache
    }

    /// Returns the file in `cluster.site.logo`, the only reference outside the catalog.
    #[must_use]
    pub fn site_logo(&self) -> Option<ImageHash> {
        self.context.settings().cluster.site.logo.map(|logo| ImageHash(logo.hash))
    }

    /// Returns whether the catalog or the settings reference a file. Does no disk or network I/O.
    #[must_use]
    pub fn is_referenced(&self, hash: ImageHash) -> bool {
        self.context.copy.read().images().owners(hash).next().is_some() || self.site_logo() == Some(hash)
    }

    /// Returns every file that the catalog or the settings reference. Does no disk or network I/O.
    #[must_use]
    pub fn referenced_hashes(&self) -> BTreeSet<ImageHash> {
        let index = self.context.copy.read();
        index.images().references().map(|(hash, _owner)| hash).chain(self.site_logo()).collect()
    }

    /// Resolves once `master` is durable on a majority of the voters of the group that owns `of`.
    pub async fn replicate(self: &Arc<Self>, of: ImageOwner, master: Bytes) -> Result<(), ReplicateError> {
        let group = self.context.views.current().group_of_venue(of.partition());
        if self
            .net
            .as_ref()
            .is_some_and(|net| net.belonging.is_confined() && net.belonging.node().0 != group.0)
        {
            return Err(Failure::Confined.into());
        }
        let Some((status, true)) = self.context.group_status(group, GROUP_STATUS_TIMEOUT).await else {
            return Err(Failure::NotHome { group, home: None }.into());
        };
        // Use separate tasks so that slower voters still get the file after a majority has it.
        let sends =
            status.voters.iter().map(|voter| tokio::spawn(Arc::clone(self).send(*voter, master.clone())));
        let mut sends: FuturesUnordered<_> = sends.collect();
        let mut copies = 0;
        let voters = status.voters.len();
        while let Some(is_kept) = sends.next().await {
            copies += usize::from(is_kept.unwrap_or(false));
            if 2 * copies > voters {
                return Ok(());
            }
        }
        Err(ReplicateError::NoMajority { copies, voters })
    }

    /// Returns a master image from the local disk or else from a peer, or `None` if no reachable node has it.
    #[compile_once]
    pub async fn load_master(self: &Arc<Self>, hash: ImageHash) -> Option<Bytes> {
        if let Some(master) = self.read(hash).await {
            return Some(master);
        }
        let groups = self.referencing_groups(hash);
        let master = self.fetch(hash, &groups, usize::MAX).await?;
        let copy = master.clone();
        if groups.iter().any(|group| self.context.replica(*group).is_some()) {
            self.store_locally(copy).await;
        } else {
            let cache = move |store: &Self| {
                store.cache.write(&hash.to_string(), &copy);
                Ok(())
            };
            self.run_disk_io(cache).await;
        }
        Some(master)
    }

    fn referencing_groups(&self, hash: ImageHash) -> Vec<GroupId> {
        let view = self.context.views.current();
        let index = self.context.copy.read();
        let site = (self.site_logo() == Some(hash)).then_some(SITE_LOGO_OWNER);
        index.images().owners(hash).chain(site).flat_map(|user| owning_groups(&view, user)).collect()
    }

    async fn read(self: &Arc<Self>, hash: ImageHash) -> Option<Bytes> {
        let name = hash.to_string();
        let read = move |store: &Self| Ok(store.kept.read(&name)?.or_else(|| store.cache.read(&name)));
        self.run_disk_io(read).await?.map(Bytes::from)
    }

    /// Stores a master image on this node's disk. Returns whether the write succeeded.
    async fn store_locally(self: &Arc<Self>, master: Bytes) -> bool {
        self.run_disk_io(move |store| {
            store.kept.write(&ImageHash::from_content(&master).to_string(), &master)
        })
        .await
        .is_some()
    }

    /// Runs disk I/O on a blocking thread. Errors are only logged, because the node can sell without images.
    async fn run_disk_io<T: Send + 'static>(
        self: &Arc<Self>,
        work: impl FnOnce(&Self) -> io::Result<T> + Send + 'static,
    ) -> Option<T> {
        let store = Arc::clone(self);
        let done = tokio::task::spawn_blocking(move || work(&store)).await.ok()?;
        done.inspect_err(|error| tracing::error!(%error, "I/O error in the image directory")).ok()
    }
}

/// Returns the group that owns an event or a venue, and the group it is moving to, if any.
fn owning_groups(view: &DirectoryView, user: ImageOwner) -> impl Iterator<Item = GroupId> {
    let next = view.placements().get(&user.partition()).and_then(|placement| placement.moving_to);
    std::iter::once(view.group_of_venue(user.partition())).chain(next)
}

fn open_folder(options: &StoreOptions, name: &str) -> FileStore {
    let key = options.key.as_ref().map(|key| key.derive(KEY_DERIVATION_CONTEXT));
    FileStore::new(options.data_dir.join(name), key.as_deref())
}
