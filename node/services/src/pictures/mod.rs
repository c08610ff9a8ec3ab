//! Images of events and venues: upload, captions and resizing for pages.
//!
//! The node that receives an upload decodes it, so only the master image is replicated. Semaphores bound
//! memory use: a few uploads are buffered, one is decoded at a time, and the rest wait unread.

mod album;
mod renditions;

use std::sync::Arc;

pub use album::Album;
use bytes::Bytes;
use marquee_cluster::pictures::{PictureStore, ReplicateError};
use marquee_pictures::Master;
pub use marquee_pictures::{Encoding, MEGAPIXELS_MAX, UPLOAD_BYTES_MAX, Unfit};
use marquee_webhooks::{DownloadError, Downloader};
pub use renditions::Renditions;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use crate::catalog::WriteError;

/// The maximum number of uploads and downloads that a node buffers in memory.
pub const UPLOADS_MAX: usize = 4;
/// The `Accept` header for downloads, by which image servers choose the format.
const ACCEPT: &str = "image/jpeg, image/png, image/webp, image/gif, */*;q=0.1";

/// A node's image service.
pub struct Pictures {
    /// The storage of image files.
    pub store: Arc<PictureStore>,
    /// The resized images that are served to browsers.
    pub renditions: Renditions,
    downloader: Option<Downloader>,
    uploads: Arc<Semaphore>,
    decoding: Arc<Semaphore>,
}

/// The reason adding an image failed. The image may have been added only if a [`WriteError`] has an unknown
/// outcome.
#[derive(Debug, thiserror::Error)]
pub enum AddError {
    /// The file is not an accepted image.
    #[error(transparent)]
    Unfit(#[from] Unfit),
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

impl Pictures {
    /// Creates the service. Without a downloader, images can only be uploaded.
    #[must_use]
    pub fn new(store: Arc<PictureStore>, downloader: Option<Downloader>) -> Self {
        Self {
            renditions: Renditions::new(Arc::clone(&store)),
            store,
            downloader,
            uploads: Arc::new(Semaphore::new(UPLOADS_MAX)),
            decoding: Arc::new(Semaphore::new(1)),
        }
    }

    /// Reads an upload once a buffer slot is free, and converts it to a master image.
    pub async fn receive<E: From<Unfit>>(
        &self,
        upload: impl Future<Output = Result<Bytes, E>>,
    ) -> Result<Master, E> {
        let _held = place(&self.uploads).await;
        let upload = upload.await?;
        let prepared = compute(&self.decoding, move || marquee_pictures::prepare(&upload)).await;
        Ok(prepared.unwrap_or(Err(Unfit::Damaged))?)
    }

    /// Downloads the image at `url` and converts it to a master image.
    pub async fn download(&self, url: &str) -> Result<Master, AddError> {
        let downloader = self.downloader.as_ref().ok_or(AddError::NoDownloads)?;
        self.receive(async { Ok(downloader.download(url, ACCEPT, UPLOAD_BYTES_MAX).await?) }).await
    }
}

/// Runs `work` on a blocking thread. Returns `None` if it panics. The permit is held until the work ends,
/// even if the caller is dropped.
async fn compute<T: Send + 'static>(
    places: &Arc<Semaphore>,
    work: impl FnOnce() -> T + Send + 'static,
) -> Option<T> {
    let place = place(places).await;
    let work = move || {
        let _place = place;
        work()
    };
    tokio::task::spawn_blocking(work).await.ok()
}

async fn place(places: &Arc<Semaphore>) -> OwnedSemaphorePermit {
    // Acquiring fails only on a closed semaphore.
    Arc::clone(places).acquire_owned().await.expect("the semaphore is never closed")
}
