//! Resized images for pages. They come from memory, then from the disk cache, or are rendered once for all
//! concurrent requests.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use marquee_cluster::images::ImageStore;
use marquee_images::Encoding;
use marquee_state::catalog::presentation::ImageHash;
use moka::future::Cache;
use tokio::sync::Semaphore;

use super::{acquire_permit, run_blocking};
use crate::organizations::seller_branding::Logo;

const MEMORY_BYTES_MAX: u64 = 64 << 20;
/// The maximum number of concurrent reads from the disk cache.
const MAX_CONCURRENT_READS: usize = 16;
/// The maximum number of master images being fetched or waiting to be rendered.
const MAX_PENDING_MASTERS: usize = 8;
/// The maximum number of concurrent renders. At most half of the cores are used, leaving the rest for sales.
const MAX_CONCURRENT_RENDERS: usize = 4;
/// How long a ticket waits for a logo that is not in memory. The nodes that store it may be unreachable.
const LOGO_TIMEOUT: Duration = Duration::from_secs(1);

/// A node's cache of resized images.
pub struct RenditionCache {
    store: Arc<ImageStore>,
    memory: Cache<String, Bytes>,
    reads: Arc<Semaphore>,
    masters: Arc<Semaphore>,
    renders: Arc<Semaphore>,
}

impl RenditionCache {
    pub(super) fn new(store: Arc<ImageStore>) -> Self {
        let weigh = |name: &String, file: &Bytes| u32::try_from(name.len() + file.len()).unwrap_or(u32::MAX);
        let memory = Cache::builder().weigher(weigh).max_capacity(MEMORY_BYTES_MAX).build();
        let cores = std::thread::available_parallelism().map_or(1, usize::from);
        let places =
            [MAX_CONCURRENT_READS, MAX_PENDING_MASTERS, (cores / 2).clamp(1, MAX_CONCURRENT_RENDERS)];
        let [reads, masters, renders] = places.map(|places| Arc::new(Semaphore::new(places)));
        Self { store, memory, reads, masters, renders }
    }

    /// Returns an image at the given width, or `None` if no reachable node has its master.
    pub async fn get_or_render(&self, hash: ImageHash, width: u32, encoding: Encoding) -> Option<Bytes> {
        let name = format!("{hash}-{width}.{}", encoding.extension());
        self.memory.optionally_get_with(name.clone(), self.load(name, hash, width, encoding)).await
    }

    /// Returns a logo as a JPEG, or `None` if it is not available within a second.
    pub async fn logo_jpeg(&self, logo: &Logo) -> Option<Bytes> {
        let (hash, width) = logo.rendition()?;
        let jpeg = Box::pin(self.get_or_render(hash, width, Encoding::Jpeg));
        tokio::time::timeout(LOGO_TIMEOUT, jpeg).await.ok()?
    }

    /// Like [`logo_jpeg`](Self::logo_jpeg), but returns a PNG of the given width and height.
    pub async fn logo_png(&self, logo: &Logo, size: (u32, u32)) -> Option<Bytes> {
        let jpeg = self.logo_jpeg(logo).await?;
        let convert = move || marquee_images::jpeg_to_png(&jpeg, size).ok().map(Bytes::from);
        let png = async { run_blocking(&self.renders, convert).await.flatten() };
        self.memory.optionally_get_with(format!("{}-{size:?}", logo.path), png).await
    }

    async fn load(&self, name: String, hash: ImageHash, width: u32, encoding: Encoding) -> Option<Bytes> {
        let store = Arc::clone(&self.store);
        let cached = name.clone();
        if let Some(file) = run_blocking(&self.reads, move || store.cache().read(&cached)).await? {
            return Some(file.into());
        }
        let _held = acquire_permit(&self.masters).await;
        let store = Arc::clone(&self.store);
        let master = self.store.load_master(hash).await?;
        let render = move || {
            let file = marquee_images::render(&master, width, encoding);
            let file = file
                .inspect_err(
                    |error| tracing::error!(%hash, %error, "failed to render an image from its master"),
                )
                .ok()?;
            store.cache().write(&name, &file);
            Some(Bytes::from(file.into_boxed_slice()))
        };
        run_blocking(&self.renders, render).await?
    }
}
