//! The presentation of events and venues: images and promotion.
//!
//! Images and promotion have their own commands. An API client that replaces an entity's descriptive fields
//! therefore cannot erase them by accident.

use std::fmt;

use bytes::Bytes;
use data_encoding::HEXLOWER;
use marquee_schema::Stored;
use serde::Deserialize;

use super::publication::DraftState;

/// The widths at which images are served, in pixels.
pub const IMAGE_WIDTHS: [u32; 7] = [160, 320, 480, 640, 960, 1280, 1920];

/// The presentation and publication state of an event.
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 8, fields = 4)]
pub struct EventPresentation {
    /// The event's images, in gallery order.
    #[serde(rename = "pictures")]
    pub images: Vec<CatalogImage>,
    /// Whether the organizer promotes the event. Lists mark promoted events.
    pub is_promoted: bool,
    /// The draft state; `None` once the event is published.
    pub draft: Option<DraftState>,
    /// When the event was published, in Unix milliseconds; `None` unless it started as a draft.
    pub published_ms: Option<u64>,
}

/// An image's replicated metadata. The image data is stored in a file named after the hash.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 8, fields = 8)]
pub struct CatalogImage {
    /// The hash that names the file.
    pub hash: ImageHash,
    /// The file size in bytes.
    pub bytes: u32,
    /// The width in pixels, after rotating upright.
    pub width: u32,
    /// The height in pixels, after rotating upright.
    pub height: u32,
    /// Where pages display the image.
    pub role: ImageRole,
    /// The alt text. May be empty.
    pub alt: String,
    /// The point that cropping must keep visible.
    pub focus: CropFocus,
    /// A WebP placeholder of at most a few hundred bytes, shown blurred while the image loads.
    pub preview: Bytes,
}

/// The BLAKE3 hash of an image file, written as 64 hexadecimal digits.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Stored, Deserialize)]
#[stored(since = 8)]
pub struct ImageHash(pub [u8; 32]);

/// Where pages display an image.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum ImageRole {
    /// In 2:3 portrait format, in lists and beside the title.
    #[stored(since = 8)]
    Poster,
    /// Wide, behind the title.
    #[stored(since = 8)]
    Hero,
    /// In the gallery, uncropped.
    #[stored(since = 8)]
    Gallery,
    /// A square portrait of the named performer.
    #[stored(since = 8)]
    Portrait(String),
}

/// A point in an image, in percent from its top left corner.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 8, fields = 2)]
pub struct CropFocus {
    /// The horizontal position, from 0 to 100.
    pub x: u8,
    /// The vertical position, from 0 to 100.
    pub y: u8,
}

impl EventPresentation {
    /// Returns whether this is the default value, which is omitted when serializing.
    #[must_use]
    pub fn is_default(&self) -> bool {
        *self == Self::default()
    }
}

impl fmt::Display for ImageHash {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        HEXLOWER.encode_write(&self.0, f)
    }
}
