//! Edits to the images of events and venues, and an index of references to image files.
//!
//! An edit describes a change rather than the resulting list, so concurrent uploads do not overwrite each
//! other.

use std::collections::{BTreeMap, BTreeSet};
use std::str::FromStr;

use data_encoding::HEXLOWER;
use marquee_ledger::{EventId, OrganizationId, VenueId};
use marquee_schema::Stored;
use serde::Deserialize;

use super::command::{Change, Refusal};
use super::presentation::{CatalogImage, CropFocus, ImageHash, ImageRole};
use super::validation::FieldFaults;
use crate::sanitize::strip_invisible_in_place;

/// The maximum number of images per event or venue: enough for a portrait of each performer and as many
/// others.
pub const IMAGES_MAX: usize = 100;

/// An entity that can have images.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Stored, Deserialize)]
pub enum ImageOwner {
    /// An event, with the portraits of its performers.
    #[stored(since = 8)]
    Event(EventId),
    /// A venue.
    #[stored(since = 8)]
    Venue(VenueId),
    /// An organization, whose only image is its logo. It is changed through the profile.
    #[stored(since = 11)]
    Organization(OrganizationId),
}

/// An edit to a list of images. Only one image can have a given role, such as poster. Assigning the role to
/// another image moves the previous one to the gallery.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum ImageEdit {
    /// Appends an image unless it is already listed. A majority of the group's replicas must already store
    /// the image file.
    #[stored(since = 8)]
    Add(CatalogImage),
    /// Updates the fields that the caption sets.
    #[stored(since = 8, fields = 2)]
    Describe(ImageHash, ImageMetadataEdit),
    /// Moves these images to the front, in this order. The others keep their relative order.
    #[stored(since = 8)]
    Order(Vec<ImageHash>),
    /// Removes an image. Its file is garbage-collected later.
    #[stored(since = 8)]
    Remove(ImageHash),
}

/// The editable metadata of an image. Fields that are `None` stay unchanged.
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 8, fields = 3)]
pub struct ImageMetadataEdit {
    /// Where pages display the image.
    pub role: Option<ImageRole>,
    /// The alt text, on one line.
    pub alt: Option<String>,
    /// The point that cropping must keep visible.
    pub focus: Option<CropFocus>,
}

/// An index of which events and venues reference which image files.
#[derive(Default)]
pub struct ImageIndex {
    uses: BTreeSet<(ImageHash, ImageOwner)>,
    hashes: BTreeMap<ImageOwner, Vec<ImageHash>>,
    generation: u64,
}

/// The error for text that is not 64 lowercase hexadecimal digits.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("must be the hash of a picture")]
pub struct InvalidImageHash;

impl ImageOwner {
    /// Returns the venue number, or 0 for an event or organization, which belongs to no venue.
    #[must_use]
    pub fn partition(self) -> u32 {
        match self {
            Self::Event(_) | Self::Organization(_) => 0,
            Self::Venue(venue) => venue.partition(),
        }
    }
}

impl ImageEdit {
    /// Returns the list with this edit applied.
    pub(super) fn apply_to(&self, before: &[CatalogImage]) -> Result<Vec<CatalogImage>, Refusal> {
        let place = |hash: &ImageHash| {
            before.iter().position(|image| image.hash == *hash).ok_or(Refusal::UnknownImage)
        };
        let mut images = before.to_vec();
        match self {
            Self::Add(image) if place(&image.hash).is_ok() => {}
            Self::Add(_) if before.len() >= IMAGES_MAX => return Err(Refusal::TooManyImages),
            Self::Add(image) => {
                unassign_role(&mut images, &image.role);
                images.push(image.clone());
            }
            Self::Describe(hash, ImageMetadataEdit { role, alt, focus }) => {
                let place = place(hash)?;
                if let Some(role) = role {
                    unassign_role(&mut images, role);
                    images[place].role = role.clone();
                }
                if let Some(alt) = alt {
                    images[place].alt.clone_from(alt);
                }
                if let Some(focus) = focus {
                    images[place].focus = *focus;
                }
            }
            Self::Order(hashes) => {
                hashes.iter().try_for_each(|hash| place(hash).map(drop))?;
                images.sort_by_key(|image| hashes.iter().take_while(|hash| **hash != image.hash).count());
            }
            Self::Remove(hash) => _ = images.remove(place(hash)?),
        }
        Ok(images)
    }
}

fn unassign_role(images: &mut [CatalogImage], role: &ImageRole) {
    for image in images.iter_mut().filter(|image| image.role == *role) {
        image.role = ImageRole::Gallery;
    }
}

impl ImageMetadataEdit {
    /// Strips invisible characters and validates the caption. A portrait must name one of `performers`.
    pub fn check(&mut self, performers: &[String], faults: &mut FieldFaults) {
        if let Some(alt) = &mut self.alt {
            strip_invisible_in_place(alt);
            faults.check_optional_line("/alt", alt);
        }
        if self.focus.is_some_and(|focus| focus.x.max(focus.y) > 100) {
            faults.add("/focus", "must be between 0 and 100 percent");
        }
        if let Some(ImageRole::Portrait(name)) = &self.role
            && !performers.contains(name)
        {
            faults.add("/performer", "a portrait must name one of the event's performers");
        }
    }
}

impl ImageIndex {
    /// Returns a counter that is incremented whenever a file gains or loses a reference.
    #[must_use]
    pub const fn generation(&self) -> u64 {
        self.generation
    }

    /// Iterates over all references to all files.
    pub fn references(&self) -> impl Iterator<Item = (ImageHash, ImageOwner)> {
        self.uses.iter().copied()
    }

    /// Iterates over the events and venues that reference a file.
    pub fn owners(&self, hash: ImageHash) -> impl Iterator<Item = ImageOwner> {
        let all = (hash, ImageOwner::Event(EventId(0)))
            ..=(hash, ImageOwner::Organization(OrganizationId(u128::MAX)));
        self.uses.range(all).map(|(_hash, user)| *user)
    }

    pub(super) fn apply_change(&mut self, change: &Change) {
        let (user, images): (_, &[CatalogImage]) = match change {
            Change::Event(event) => (ImageOwner::Event(event.id), &event.showcase.images),
            Change::Venue(venue) => (ImageOwner::Venue(venue.id), &venue.images),
            Change::EventGone(id) => (ImageOwner::Event(*id), &[]),
            Change::VenueGone(id) => (ImageOwner::Venue(*id), &[]),
            Change::Organization(record) => {
                (ImageOwner::Organization(record.id), record.profile.logo.as_slice())
            }
            Change::OrganizationGone(id) => (ImageOwner::Organization(*id), &[]),
            Change::Hall(_)
            | Change::HallGone(_)
            | Change::SeatMap(..)
            | Change::SeatMapGone(..)
            | Change::Performance(_)
            | Change::PerformanceGone(_)
            | Change::Rating(..) => return,
        };
        let before = self.hashes.remove(&user).unwrap_or_default();
        let hashes: Vec<_> = images.iter().map(|image| image.hash).collect();
        self.generation += u64::from(before != hashes);
        for hash in before {
            self.uses.remove(&(hash, user));
        }
        self.uses.extend(hashes.iter().map(|hash| (*hash, user)));
        if !hashes.is_empty() {
            self.hashes.insert(user, hashes);
        }
    }
}

impl ImageHash {
    /// Hashes a file's content.
    #[must_use]
    pub fn from_content(file: &[u8]) -> Self {
        Self(blake3::hash(file).into())
    }
}

impl FromStr for ImageHash {
    type Err = InvalidImageHash;

    fn from_str(text: &str) -> Result<Self, InvalidImageHash> {
        HEXLOWER
            .decode(text.as_bytes())
            .ok()
            .and_then(|bytes| bytes.try_into().ok())
            .map(Self)
            .ok_or(InvalidImageHash)
    }
}
