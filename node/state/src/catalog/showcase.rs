//! How events and venues are presented, beside their facts: pictures, promotion.
//!
//! It is written by commands of its own, so that a program that writes facts as a whole, and knows nothing of it, leaves it alone.

use std::fmt;

use bytes::Bytes;
use data_encoding::HEXLOWER;
use marquee_schema::Stored;
use serde::Deserialize;

use super::programme::Draft;

/// The widths in which pictures are served, in pixels.
pub const WIDTHS: [u32; 7] = [160, 320, 480, 640, 960, 1280, 1920];

/// How an event is presented.
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 8, fields = 4)]
pub struct Showcase {
    /// In the order of the gallery.
    pub pictures: Vec<Picture>,
    /// Whether its organizer features it. Lists say so.
    pub is_promoted: bool,
    /// Until it is published.
    pub draft: Option<Draft>,
    /// When it was published, if it was a draft before.
    pub published_ms: Option<u64>,
}

/// What the log knows of a picture. Its pixels are a file, named by the hash.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 8, fields = 8)]
pub struct Picture {
    /// The name of its file.
    pub hash: PictureHash,
    /// The length of its file.
    pub bytes: u32,
    /// In pixels, upright.
    pub width: u32,
    /// In pixels, upright.
    pub height: u32,
    /// Where pages put it.
    pub role: PictureRole,
    /// What it shows, for people who do not see it. May be empty.
    pub alt: String,
    /// What no crop cuts away.
    pub focus: Focus,
    /// A WebP of a few hundred bytes at most, which pages show blurred until the picture has come.
    pub preview: Bytes,
}

/// The BLAKE3 hash of a picture's file; in text, 64 hexadecimal digits.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Stored, Deserialize)]
#[stored(since = 8)]
pub struct PictureHash(pub [u8; 32]);

/// Where pages put a picture.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum PictureRole {
    /// Upright, 2:3, in lists and beside the title.
    #[stored(since = 8)]
    Poster,
    /// Wide, behind the title.
    #[stored(since = 8)]
    Hero,
    /// One of several, uncropped.
    #[stored(since = 8)]
    Gallery,
    /// Square, of the performer with this name.
    #[stored(since = 8)]
    Portrait(String),
}

/// A point of a picture, in percent from its upper left corner.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 8, fields = 2)]
pub struct Focus {
    /// 0 to 100.
    pub x: u8,
    /// 0 to 100.
    pub y: u8,
}

impl Showcase {
    /// Whether nothing is said; it is not stored then.
    #[must_use]
    pub fn is_plain(&self) -> bool {
        *self == Self::default()
    }
}

impl fmt::Display for PictureHash {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        HEXLOWER.encode_write(&self.0, f)
    }
}
