//! Edits the images of one event or venue on behalf of an authorized account.

use std::sync::Arc;
use std::time::Duration;

use marquee_cluster::images::ImageStore;
use marquee_compile_once::compile_once;
use marquee_images::MasterImage;
use marquee_ledger::{AccountId, RequestKey};
use marquee_state::catalog::cache::CatalogUsage;
use marquee_state::catalog::images::{IMAGES_MAX, ImageEdit, ImageMetadataEdit, ImageOwner};
use marquee_state::catalog::presentation::{CatalogImage, CropFocus, ImageHash, ImageRole};
use marquee_state::catalog::validation::FieldFaults;
use marquee_state::catalog::{Action, Outcome, Refusal};

use super::AddImageError;
use crate::catalog::{CatalogWriter, WriteError};

/// How long to wait for this node's catalog copy to reflect a write on another node.
const CATALOG_SYNC_TIMEOUT: Duration = Duration::from_secs(2);
/// The default focal point: slightly above the center, where faces usually are.
const DEFAULT_FOCUS: CropFocus = CropFocus { x: 50, y: 40 };

/// The images of an event or venue. Holding an `Album` proves authorization, so nothing is downloaded,
/// decoded or stored for an unauthorized caller.
pub struct Album {
    writer: CatalogWriter,
    of: ImageOwner,
    copied: AlbumSnapshot,
}

/// The event's or venue's data in this node's catalog copy.
struct AlbumSnapshot {
    owner: AccountId,
    version: u64,
    images: Vec<CatalogImage>,
    performers: Vec<String>,
}

impl Album {
    /// Opens an event's or venue's images. Fails if it does not exist or the caller is neither its owner nor
    /// an operator.
    #[compile_once]
    pub async fn open(writer: CatalogWriter, of: ImageOwner) -> Result<Self, WriteError> {
        let copied = AlbumSnapshot::await_version(&writer, of, 1).await.ok_or(match of {
            ImageOwner::Event(_) => Refusal::UnknownEvent,
            ImageOwner::Venue(_) => Refusal::UnknownVenue,
            ImageOwner::Organization(_) => Refusal::UnknownImage,
        })?;
        if copied.owner != writer.actor().account && !writer.actor().operator {
            return Err(Refusal::NotYours.into());
        }
        Ok(Self { writer, of, copied })
    }

    /// Returns the images in gallery order, including the edits made through this album.
    #[must_use]
    pub fn images(&self) -> &[CatalogImage] {
        &self.copied.images
    }

    /// Returns the image with this hash.
    #[must_use]
    pub fn image(&self, hash: ImageHash) -> Option<&CatalogImage> {
        self.images().iter().find(|artwork| artwork.hash == hash)
    }

    /// Returns the role that suits an image's shape: poster for an event's portrait or square image,
    /// otherwise hero.
    #[must_use]
    pub const fn role_by_shape(&self, master: &MasterImage) -> ImageRole {
        match self.of {
            ImageOwner::Event(_) if master.height >= master.width => ImageRole::Poster,
            ImageOwner::Event(_) | ImageOwner::Venue(_) | ImageOwner::Organization(_) => ImageRole::Hero,
        }
    }

    /// Replicates the file to a majority of the group, then adds the image through the log. Without an
    /// explicit role, the image gets the role for its shape if that role is vacant. For an existing image,
    /// only updates the caption and replicates the file again.
    #[compile_once]
    pub async fn add(
        &mut self,
        store: &Arc<ImageStore>,
        key: Option<RequestKey>,
        master: MasterImage,
        mut caption: ImageMetadataEdit,
    ) -> Result<CatalogImage, AddImageError> {
        self.writer.require_editing(self.of.into())?;
        self.validate_caption(&mut caption)?;
        // Other images may have been added during the upload.
        self.refresh(1).await;
        let is_vacant =
            |role: &ImageRole| self.images().iter().all(|catalog_image| catalog_image.role != *role);
        let suggested = Some(self.role_by_shape(&master)).filter(is_vacant);
        let catalog_image = CatalogImage {
            hash: ImageHash::from_content(&master.file),
            bytes: master.file.len() as u32,
            width: master.width,
            height: master.height,
            role: caption.role.clone().or(suggested).unwrap_or(ImageRole::Gallery),
            alt: caption.alt.clone().unwrap_or_default(),
            focus: caption.focus.unwrap_or(DEFAULT_FOCUS),
            preview: master.preview.into(),
        };
        let edit = match self.image(catalog_image.hash) {
            Some(_known) => ImageEdit::Describe(catalog_image.hash, caption),
            None if self.images().len() < IMAGES_MAX => {
                let added =
                    CatalogUsage { image_bytes: catalog_image.bytes.into(), ..CatalogUsage::default() };
                self.writer.check_quotas(added)?;
                ImageEdit::Add(catalog_image.clone())
            }
            None => return Err(WriteError::from(Refusal::TooManyImages).into()),
        };
        store.replicate(self.of, master.file.into()).await?;
        self.submit_edit(key, edit).await?;
        Ok(self.image(catalog_image.hash).cloned().unwrap_or(catalog_image))
    }

    /// Updates the fields that are set in `caption`.
    pub async fn update_caption(
        &mut self,
        key: Option<RequestKey>,
        hash: ImageHash,
        mut caption: ImageMetadataEdit,
    ) -> Result<(), WriteError> {
        self.validate_caption(&mut caption)?;
        self.submit_edit(key, ImageEdit::Describe(hash, caption)).await
    }

    /// Moves these images to the front, in the given order.
    pub async fn reorder(
        &mut self,
        key: Option<RequestKey>,
        hashes: Vec<ImageHash>,
    ) -> Result<(), WriteError> {
        if hashes.len() > IMAGES_MAX {
            return Err(Refusal::TooManyImages.into());
        }
        self.submit_edit(key, ImageEdit::Order(hashes)).await
    }

    /// Removes an image.
    pub async fn remove(&mut self, key: Option<RequestKey>, hash: ImageHash) -> Result<(), WriteError> {
        self.submit_edit(key, ImageEdit::Remove(hash)).await
    }

    fn validate_caption(&self, caption: &mut ImageMetadataEdit) -> Result<(), WriteError> {
        let mut faults = FieldFaults::default();
        caption.check(&self.copied.performers, &mut faults);
        faults.finish().map_err(WriteError::Invalid)
    }

    async fn submit_edit(&mut self, key: Option<RequestKey>, edit: ImageEdit) -> Result<(), WriteError> {
        let outcome = self.writer.write(key, Action::EditImages { of: self.of, edit }).await?;
        if let Outcome::Updated { version } = outcome {
            self.refresh(version).await;
        }
        Ok(())
    }

    async fn refresh(&mut self, version: u64) {
        if let Some(copied) = AlbumSnapshot::await_version(&self.writer, self.of, version).await {
            self.copied = copied;
        }
    }
}

impl AlbumSnapshot {
    /// Reads the catalog copy, waiting briefly for the feed to deliver at least `version`.
    async fn await_version(writer: &CatalogWriter, of: ImageOwner, version: u64) -> Option<Self> {
        let context = writer.replica().context();
        let mut changes = context.spread.changes();
        let deadline = tokio::time::Instant::now() + CATALOG_SYNC_TIMEOUT;
        loop {
            let copied = Self::read(writer, of).filter(|copied| copied.version >= version);
            if copied.is_some() || context.home_client.is_standalone() {
                return copied;
            }
            tokio::time::timeout_at(deadline, changes.changed()).await.ok()?.ok()?;
        }
    }

    fn read(writer: &CatalogWriter, of: ImageOwner) -> Option<Self> {
        let index = writer.replica().catalog_cache().read();
        let (stamp, images, performers) = match of {
            ImageOwner::Event(id) => {
                let event = index.event_or_draft(id)?;
                (&event.stamp, &event.showcase.images, event.facts.performers.clone())
            }
            ImageOwner::Venue(id) => {
                let venue = index.venue(id)?;
                (&venue.stamp, &venue.images, Vec::new())
            }
            ImageOwner::Organization(_) => return None,
        };
        Some(Self { owner: stamp.owner, version: stamp.version, images: images.clone(), performers })
    }
}
