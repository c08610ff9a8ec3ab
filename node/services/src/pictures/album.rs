//! Edits the images of one event or venue on behalf of an authorized account.

use std::sync::Arc;
use std::time::Duration;

use marquee_cluster::pictures::PictureStore;
use marquee_ledger::{AccountId, Key};
use marquee_pictures::Master;
use marquee_state::catalog::checks::Faults;
use marquee_state::catalog::pictures::{Caption, PICTURES_MAX, PictureEdit, Pictured};
use marquee_state::catalog::showcase::{Focus, Picture, PictureHash, PictureRole};
use marquee_state::catalog::{Action, Outcome, Refusal};

use super::AddError;
use crate::catalog::{WriteError, Writer};

/// How long to wait for this node's catalog copy to reflect a write on another node.
const COPY_MAX: Duration = Duration::from_secs(2);
/// The default focal point: slightly above the center, where faces usually are.
const FOCUS_USUAL: Focus = Focus { x: 50, y: 40 };

/// The images of an event or venue. Holding an `Album` proves authorization, so nothing is downloaded,
/// decoded or stored for an unauthorized caller.
pub struct Album {
    writer: Writer,
    of: Pictured,
    copied: Copied,
}

/// The event's or venue's data in this node's catalog copy.
struct Copied {
    owner: AccountId,
    version: u64,
    pictures: Vec<Picture>,
    performers: Vec<String>,
}

impl Album {
    /// Opens an event's or venue's images. Fails if it does not exist or the caller is neither its owner nor
    /// an operator.
    pub async fn open(writer: Writer, of: Pictured) -> Result<Self, WriteError> {
        let copied = Copied::at_least(&writer, of, 1).await.ok_or(match of {
            Pictured::Event(_) => Refusal::UnknownEvent,
            Pictured::Venue(_) => Refusal::UnknownVenue,
        })?;
        if copied.owner != writer.by().account && !writer.by().operator {
            return Err(Refusal::NotYours.into());
        }
        Ok(Self { writer, of, copied })
    }

    /// Returns the images in gallery order, including the edits made through this album.
    #[must_use]
    pub fn pictures(&self) -> &[Picture] {
        &self.copied.pictures
    }

    /// Returns the image with this hash.
    #[must_use]
    pub fn picture(&self, hash: PictureHash) -> Option<&Picture> {
        self.pictures().iter().find(|picture| picture.hash == hash)
    }

    /// Returns the role that suits an image's shape: poster for an event's portrait or square image,
    /// otherwise hero.
    #[must_use]
    pub const fn role_by_shape(&self, master: &Master) -> PictureRole {
        match self.of {
            Pictured::Event(_) if master.height >= master.width => PictureRole::Poster,
            Pictured::Event(_) | Pictured::Venue(_) => PictureRole::Hero,
        }
    }

    /// Replicates the file to a majority of the group, then adds the image through the log. Without an
    /// explicit role, the image gets the role for its shape if that role is vacant. For an existing image,
    /// only updates the caption and replicates the file again.
    pub async fn add(
        &mut self,
        store: &Arc<PictureStore>,
        key: Option<Key>,
        master: Master,
        mut caption: Caption,
    ) -> Result<Picture, AddError> {
        self.check(&mut caption)?;
        // Other images may have been added during the upload.
        self.refresh(1).await;
        let is_vacant = |role: &PictureRole| self.pictures().iter().all(|picture| picture.role != *role);
        let suggested = Some(self.role_by_shape(&master)).filter(is_vacant);
        let picture = Picture {
            hash: PictureHash::of(&master.file),
            bytes: master.file.len() as u32,
            width: master.width,
            height: master.height,
            role: caption.role.clone().or(suggested).unwrap_or(PictureRole::Gallery),
            alt: caption.alt.clone().unwrap_or_default(),
            focus: caption.focus.unwrap_or(FOCUS_USUAL),
            preview: master.preview.into(),
        };
        let edit = match self.picture(picture.hash) {
            Some(_known) => PictureEdit::Describe(picture.hash, caption),
            None if self.pictures().len() < PICTURES_MAX => PictureEdit::Add(picture.clone()),
            None => return Err(WriteError::from(Refusal::TooManyPictures).into()),
        };
        store.replicate(self.of, master.file.into()).await?;
        self.write(key, edit).await?;
        Ok(self.picture(picture.hash).cloned().unwrap_or(picture))
    }

    /// Updates the fields that are set in `caption`.
    pub async fn describe(
        &mut self,
        key: Option<Key>,
        hash: PictureHash,
        mut caption: Caption,
    ) -> Result<(), WriteError> {
        self.check(&mut caption)?;
        self.write(key, PictureEdit::Describe(hash, caption)).await
    }

    /// Moves these images to the front, in the given order.
    pub async fn order(&mut self, key: Option<Key>, hashes: Vec<PictureHash>) -> Result<(), WriteError> {
        if hashes.len() > PICTURES_MAX {
            return Err(Refusal::TooManyPictures.into());
        }
        self.write(key, PictureEdit::Order(hashes)).await
    }

    /// Removes an image.
    pub async fn remove(&mut self, key: Option<Key>, hash: PictureHash) -> Result<(), WriteError> {
        self.write(key, PictureEdit::Remove(hash)).await
    }

    fn check(&self, caption: &mut Caption) -> Result<(), WriteError> {
        let mut faults = Faults::default();
        caption.check(&self.copied.performers, &mut faults);
        faults.finish().map_err(WriteError::Invalid)
    }

    async fn write(&mut self, key: Option<Key>, edit: PictureEdit) -> Result<(), WriteError> {
        let outcome = self.writer.write(key, Action::EditPictures { of: self.of, edit }).await?;
        if let Outcome::Updated { version } = outcome {
            self.refresh(version).await;
        }
        Ok(())
    }

    async fn refresh(&mut self, version: u64) {
        if let Some(copied) = Copied::at_least(&self.writer, self.of, version).await {
            self.copied = copied;
        }
    }
}

impl Copied {
    /// Reads the catalog copy, waiting briefly for the feed to deliver at least `version`.
    async fn at_least(writer: &Writer, of: Pictured, version: u64) -> Option<Self> {
        let context = writer.home().context();
        let (mut changes, deadline) = (context.spread.changes(), tokio::time::Instant::now() + COPY_MAX);
        loop {
            let copied = Self::read(writer, of).filter(|copied| copied.version >= version);
            if copied.is_some() || context.home_client.is_lone() {
                return copied;
            }
            tokio::time::timeout_at(deadline, changes.changed()).await.ok()?.ok()?;
        }
    }

    fn read(writer: &Writer, of: Pictured) -> Option<Self> {
        let index = writer.home().catalog_copy().read();
        let (stamp, pictures, performers) = match of {
            Pictured::Event(id) => {
                let event = index.event_or_draft(id)?;
                (&event.stamp, &event.showcase.pictures, event.facts.performers.clone())
            }
            Pictured::Venue(id) => {
                let venue = index.venue(id)?;
                (&venue.stamp, &venue.pictures, Vec::new())
            }
        };
        Some(Self { owner: stamp.owner, version: stamp.version, pictures: pictures.clone(), performers })
    }
}
