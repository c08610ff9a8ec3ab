//! Images of events and venues: upload, captions and resizing for pages.
//!
//! The node that receives an upload decodes it, so only the master image is replicated. Semaphores bound
//! memory use: a few uploads are buffered, one is decoded at a time, and the rest wait unread.

mod album;
mod logo;
mod renditions;

use std::sync::Arc;

pub use album::Album;
use arc_swap::ArcSwapOption;
use bytes::Bytes;
use marquee_cluster::images::{ImageStore, ReplicateError};
use marquee_images::{InvalidImage, MasterImage, UPLOAD_BYTES_MAX};
use marquee_webhooks::{DownloadError, Downloader};
pub(crate) use renditions::RenditionCache;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use crate::catalog::WriteError;

/// How long a client should wait when an image is temporarily unavailable.
pub const RETRY_AFTER: std::time::Duration = std::time::Duration::from_secs(5);

/// The maximum number of downloads that a node buffers in memory. The budget for request bodies bounds uploads.
pub(crate) const MAX_CONCURRENT_UPLOADS: usize = 4;
/// The `Accept` header for downloads, by which image servers choose the format.
const ACCEPT_HEADER: &str = "image/jpeg, image/png, image/webp, image/gif, */*;q=0.1";

/// A node's image service.
pub struct ImageService {
    /// The storage of image files.
    pub store: Arc<ImageStore>,
    /// The resized images that are served to browsers.
    pub renditions: RenditionCache,
    downloader: ArcSwapOption<Downloader>,
    downloads: Arc<Semaphore>,
    decoding: Arc<Semaphore>,
}

/// The reason adding an image failed. The image may have been added only if a [`WriteError`] has an unknown
/// outcome.
#[derive(Debug, thiserror::Error)]
pub enum AddImageError {
    /// The file is not an accepted image.
    #[error(transparent)]
    Invalid(#[from] InvalidImage),
    /// The download failed.
    #[error(transparent)]
    Download(#[from] DownloadError),
    /// Downloads are disabled in the settings.
    #[error("downloading images from URLs is disabled on this node")]
    NoDownloads,
    /// The file could not be replicated to enough nodes.
    #[error(transparent)]
    Replicate(#[from] ReplicateError),
    /// The catalog write failed.
    #[error(transparent)]
    Write(#[from] WriteError),
}

impl ImageService {
    /// Creates the service. Without a downloader, images can only be uploaded.
    #[must_use]
    pub fn new(store: Arc<ImageStore>, downloader: Option<Downloader>) -> Self {
        Self {
            renditions: RenditionCache::new(Arc::clone(&store)),
            store,
            downloader: ArcSwapOption::new(downloader.map(Arc::new)),
            downloads: Arc::new(Semaphore::new(MAX_CONCURRENT_UPLOADS)),
            decoding: Arc::new(Semaphore::new(1)),
        }
    }

    /// Replaces the downloader. Downloads in progress finish with the previous one.
    pub fn set_downloader(&self, downloader: Option<Downloader>) {
        self.downloader.store(downloader.map(Arc::new));
    }

    /// Reads an upload and converts it to a master image.
    pub async fn receive_upload<E: From<InvalidImage>>(
        &self,
        upload: impl Future<Output = Result<Bytes, E>>,
    ) -> Result<MasterImage, E> {
        self.receive_with(upload, marquee_images::create_master).await
    }

    /// Like [`Self::receive_upload`], with the lower pixel limits of a logo.
    pub(crate) async fn receive_logo<E: From<InvalidImage>>(
        &self,
        upload: impl Future<Output = Result<Bytes, E>>,
    ) -> Result<MasterImage, E> {
        self.receive_with(upload, marquee_images::create_logo_master).await
    }

    async fn receive_with<E: From<InvalidImage>>(
        &self,
        upload: impl Future<Output = Result<Bytes, E>>,
        convert: fn(&[u8]) -> Result<MasterImage, InvalidImage>,
    ) -> Result<MasterImage, E> {
        let upload = upload.await?;
        let prepared = run_blocking(&self.decoding, move || convert(&upload)).await;
        Ok(prepared.unwrap_or(Err(InvalidImage::Damaged))?)
    }

    /// Downloads the image at `url` and converts it to a master image.
    pub async fn download(&self, url: &str) -> Result<MasterImage, AddImageError> {
        let downloader = self.downloader.load_full().ok_or(AddImageError::NoDownloads)?;
        let _held = acquire_permit(&self.downloads).await;
        self.receive_upload(async { Ok(downloader.download(url, ACCEPT_HEADER, UPLOAD_BYTES_MAX).await?) })
            .await
    }
}

/// Runs `work` on a blocking thread. Returns `None` if it panics. The permit is held until the work ends,
/// even if the caller is dropped.
async fn run_blocking<T: Send + 'static>(
    places: &Arc<Semaphore>,
    work: impl FnOnce() -> T + Send + 'static,
) -> Option<T> {
    let place = acquire_permit(places).await;
    let work = move || {
        let _place = place;
        work()
    };
    tokio::task::spawn_blocking(work).await.ok()
}

async fn acquire_permit(places: &Arc<Semaphore>) -> OwnedSemaphorePermit {
    // Acquiring fails only on a closed semaphore.
    Arc::clone(places).acquire_owned().await.expect("the semaphore is never closed")
}
