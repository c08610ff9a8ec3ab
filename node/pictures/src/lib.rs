//! Pictures that people bring: read, made safe, scaled, and kept as files.
//!
//! An upload is never kept or served. [`prepare`] decodes it and encodes its pixels as the *master*: an upright WebP in sRGB, without
//! metadata, no larger than pages show it. [`render`] makes a *rendition* of a master, in one width and encoding. Masters are kept
//! in a [`Folder`]; what can be made or fetched again, in a [`DiskCache`].
//!
//! **Architecture invariant**: everything here blocks, and nothing here knows of nodes or of the catalog. Callers bound how much of
//! it runs at once.

mod cache;
mod decoding;
mod folder;
mod pixels;

pub use cache::DiskCache;
pub use folder::{Folder, Listed};
use pixels::Pixels;

/// The longest upload. A photo of 50 megapixels has 10 to 25 MB.
pub const UPLOAD_BYTES_MAX: usize = 64 << 20;
/// The most pixels of an upload, in millions.
pub const MEGAPIXELS_MAX: u64 = 128;
/// Width and height that a master fits into.
pub const MASTER_SIZE_MAX: (u32, u32) = (1_920, 3_840);
/// No master is longer, not even one of translucent noise.
pub const MASTER_BYTES_MAX: usize = 16 << 20;

const PREVIEW_SIZE_MAX: (u32, u32) = (16, 16);
/// Qualities, of 100. The master's is high because every rendition is encoded from it once more.
const MASTER_QUALITY: u8 = 92;
const WEBP_QUALITY: u8 = 78;
const JPEG_QUALITY: u8 = 80;
const PREVIEW_QUALITY: u8 = 40;

/// What is kept of an upload.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Master {
    /// A WebP; the same for the same upload.
    pub file: Vec<u8>,
    /// In pixels, upright.
    pub width: u32,
    /// In pixels, upright.
    pub height: u32,
    /// A WebP of at most 16 by 16 pixels.
    pub preview: Vec<u8>,
}

/// The format of a rendition.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Encoding {
    /// For browsers; keeps transparency.
    WebP,
    /// For mail programs and link previews; what is transparent becomes white.
    Jpeg,
}

/// Why a file is not taken as a picture. The same file is always refused.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum Unfit {
    /// It could run scripts under the node's origin.
    #[error("SVG drawings are not taken: export it as PNG")]
    Svg,
    /// Their decoders are video codecs.
    #[error("HEIC and AVIF are not read: export it as JPEG")]
    Heif,
    /// A web page, a PDF, a TIFF, or nothing.
    #[error("this is no JPEG, PNG, WebP or GIF: export it as one of them")]
    Unknown,
    /// Its header says so; nothing was decoded.
    #[error("it is too large, at most {MEGAPIXELS_MAX} megapixels of 8-bit colour are read: scale it down")]
    TooManyPixels,
    /// It only begins like a picture.
    #[error("the picture is damaged or cut short: export it again")]
    Damaged,
}

/// Makes the master of a JPEG, PNG, WebP or GIF, whatever its file is called; of an animation, of its first frame.
pub fn prepare(upload: &[u8]) -> Result<Master, Unfit> {
    let pixels = decoding::decode(upload, MASTER_SIZE_MAX)?;
    let (width, height) = pixels.size();
    let file = pixels.webp(MASTER_QUALITY)?;
    Ok(Master { file, width, height, preview: pixels.fit(PREVIEW_SIZE_MAX).webp(PREVIEW_QUALITY)? })
}

/// A master in a width, uncropped and never enlarged.
pub fn render(master: &[u8], width: u32, encoding: Encoding) -> Result<Vec<u8>, Unfit> {
    let pixels = Pixels::of_master(master).ok_or(Unfit::Damaged)?.fit((width, u32::MAX));
    match encoding {
        Encoding::WebP => pixels.webp(WEBP_QUALITY),
        Encoding::Jpeg => pixels.jpeg(JPEG_QUALITY),
    }
}

impl Encoding {
    /// How the names of its files end, without the dot.
    #[must_use]
    pub const fn extension(self) -> &'static str {
        match self {
            Self::WebP => "webp",
            Self::Jpeg => "jpg",
        }
    }
}
