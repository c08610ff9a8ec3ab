//! Pictures of events and venues: taken in, described, and rendered for pages.
//!
//! An upload is decoded by the node that it comes to, so only its master travels. Memory is bounded by places: a few uploads are held
//! at once, one is decoded, and the others wait unread.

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

/// How many uploads and downloads a node holds in memory.
pub const UPLOADS_MAX: usize = 4;
/// Image servers choose the format by this.
const ACCEPT: &str = "image/jpeg, image/png, image/webp, image/gif, */*;q=0.1";

/// A node's pictures.
pub struct Pictures {
    /// The files.
    pub store: Arc<PictureStore>,
    /// What is served.
    pub renditions: Renditions,
    downloader: Option<Downloader>,
    uploads: Arc<Semaphore>,
    decoding: Arc<Semaphore>,
}

/// Why a picture was not added. Only after a [`WriteError`] without an answer may it have been.
#[derive(Debug, thiserror::Error)]
pub enum AddError {
    /// The file is no picture that is taken.
    #[error(transparent)]
    Unfit(#[from] Unfit),
    /// Its address gives no file.
    #[error(transparent)]
    Download(#[from] DownloadError),
    /// The settings let the node ask no address.
    #[error("this node fetches nothing from addresses")]
    NoDownloads,
    /// Too few nodes have the file.
    #[error(transparent)]
    Replicate(#[from] ReplicateError),
    /// The catalog does not take it.
    #[error(transparent)]
    Write(#[from] WriteError),
}

impl Pictures {
    /// Without a downloader, pictures can only be uploaded.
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

    /// The master of an upload, which is not read before there is a place for it.
    pub async fn receive<E: From<Unfit>>(
        &self,
        upload: impl Future<Output = Result<Bytes, E>>,
    ) -> Result<Master, E> {
        let _held = place(&self.uploads).await;
        let upload = upload.await?;
        let prepared = compute(&self.decoding, move || marquee_pictures::prepare(&upload)).await;
        Ok(prepared.unwrap_or(Err(Unfit::Damaged))?)
    }

    /// The master of the picture at an address.
    pub async fn download(&self, url: &str) -> Result<Master, AddError> {
        let downloader = self.downloader.as_ref().ok_or(AddError::NoDownloads)?;
        self.receive(async { Ok(downloader.download(url, ACCEPT, UPLOAD_BYTES_MAX).await?) }).await
    }
}

/// Works off the async threads; none if the work panics. It keeps its place to its end, also when nobody waits for it any more.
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
    // Only a closed semaphore refuses.
    Arc::clone(places).acquire_owned().await.expect("nobody closes the places")
}
