//! Decoding, sanitizing, scaling and storage of uploaded images.
//!
//! An upload is never stored or served as is. [`create_master`] decodes it and re-encodes the pixels as the
//! *master*: an upright sRGB WebP without metadata, no larger than pages display it. [`render`] makes a
//! *rendition* of a master in one width and encoding. Masters are stored in a [`FileStore`], and files that can
//! be regenerated or refetched in a [`DiskCache`].
//!
//! **Architecture invariant**: all functions here block, and the crate does not depend on nodes or the
//! catalog. Callers must limit concurrency.

mod cache;
mod cmyk;
mod containers;
mod decoding;
mod file_store;
mod pixels;

pub use cache::DiskCache;
pub use file_store::FileStore;
use image::codecs::png::PngEncoder;
use image::{ImageFormat, Rgb, RgbImage, imageops};
use pixels::Pixels;

/// Maximum upload size. A 50-megapixel photo takes 10 to 25 MB.
pub const UPLOAD_BYTES_MAX: usize = 64 << 20;
/// Maximum upload resolution, in megapixels.
pub const MEGAPIXELS_MAX: u64 = 128;
/// Resolution, in megapixels, up to which every format is accepted. Progressive JPEG, WebP and 16-bit PNG
/// need up to 12 bytes per pixel, so they reach the memory limit below [`MEGAPIXELS_MAX`].
pub const MEGAPIXELS_ANY_FORMAT: u64 = DECODED_BYTES_MAX / 12 / 1_000_000;
/// Maximum memory for an upload's pixels and the decoder's working buffers.
const DECODED_BYTES_MAX: u64 = 512_000_000;
/// Maximum width and height of a master image, the stored form of an upload.
pub(crate) const MASTER_SIZE_MAX: (u32, u32) = (1_920, 3_840);
/// Upper bound on the file size of a stored master image. It holds even for the worst case, random pixels
/// with transparency.
pub const MASTER_BYTES_MAX: usize = 16 << 20;

/// Like [`DECODED_BYTES_MAX`], for a logo. It fits a PNG of 4,096 by 4,096 pixels with transparency.
const LOGO_DECODED_BYTES_MAX: u64 = 64 << 20;
const LOGO_MEGAPIXELS_ANY_FORMAT: u64 = LOGO_DECODED_BYTES_MAX / 12 / 1_000_000;
/// Maximum size of a logo's master: four times the width at which it is displayed.
const LOGO_SIZE_MAX: (u32, u32) = (640, 640);
const PREVIEW_SIZE_MAX: (u32, u32) = (16, 16);
/// Encoder quality, out of 100. The stored master image uses a high quality, because every served image is
/// re-encoded from it.
const MASTER_QUALITY: u8 = 92;
const WEBP_QUALITY: u8 = 78;
const JPEG_QUALITY: u8 = 80;
const PREVIEW_QUALITY: u8 = 40;

/// The stored form of an upload.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MasterImage {
    /// The WebP file. The same upload always yields the same bytes.
    pub file: Vec<u8>,
    /// Width in pixels, after rotation.
    pub width: u32,
    /// Height in pixels, after rotation.
    pub height: u32,
    /// A placeholder WebP of at most 16 by 16 pixels.
    pub preview: Vec<u8>,
}

/// The format of a rendition.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Encoding {
    /// For browsers. Preserves transparency.
    WebP,
    /// For mail clients and link previews. Transparent pixels become white.
    Jpeg,
}

/// The reason an upload is rejected. Retrying with the same file gives the same result.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum InvalidImage {
    /// SVG, which could run scripts under the node's origin.
    #[error("SVG images are not supported: export it as PNG")]
    Svg,
    /// HEIC or AVIF, which would require a video codec to decode.
    #[error("HEIC and AVIF images are not supported: export it as JPEG")]
    Heif,
    /// Any other format, such as HTML, PDF or TIFF, or an empty file.
    #[error("this is not a JPEG, PNG, WebP or GIF image: export it in one of these formats")]
    Unknown,
    /// The header declares too many pixels for the image's format. Nothing was decoded.
    #[error(
        "the image is too large to decode: scale it down to {MEGAPIXELS_ANY_FORMAT} megapixels or less, or a logo to {LOGO_MEGAPIXELS_ANY_FORMAT}"
    )]
    TooManyPixels,
    /// The format is recognized, but the data is corrupt or truncated.
    #[error("the image is damaged or truncated: export it again")]
    Damaged,
}

/// Creates the master of a JPEG, PNG, WebP or GIF, detecting the format from the content. For an animation,
/// uses the first frame.
pub fn create_master(upload: &[u8]) -> Result<MasterImage, InvalidImage> {
    encode_master(decoding::decode(upload, MASTER_SIZE_MAX, DECODED_BYTES_MAX)?)
}

/// Like [`create_master`], with the lower pixel limits of a logo.
pub fn create_logo_master(upload: &[u8]) -> Result<MasterImage, InvalidImage> {
    encode_master(decoding::decode(upload, LOGO_SIZE_MAX, LOGO_DECODED_BYTES_MAX)?)
}

fn encode_master(pixels: Pixels) -> Result<MasterImage, InvalidImage> {
    let (width, height) = pixels.size();
    let file = pixels.encode_webp(MASTER_QUALITY)?;
    Ok(MasterImage {
        file,
        width,
        height,
        preview: pixels.shrink_to_fit(PREVIEW_SIZE_MAX).encode_webp(PREVIEW_QUALITY)?,
    })
}

/// Renders a master at the given width, without cropping or enlarging it.
pub fn render(master: &[u8], width: u32, encoding: Encoding) -> Result<Vec<u8>, InvalidImage> {
    let pixels = Pixels::decode_master(master).ok_or(InvalidImage::Damaged)?.shrink_to_fit((width, u32::MAX));
    match encoding {
        Encoding::WebP => pixels.encode_webp(WEBP_QUALITY),
        Encoding::Jpeg => pixels.encode_jpeg(JPEG_QUALITY),
    }
}

/// Shrinks a JPEG rendition to fit the given size, and centers it on a white PNG of that size.
pub fn jpeg_to_png(jpeg: &[u8], (width, height): (u32, u32)) -> Result<Vec<u8>, InvalidImage> {
    let decoded = image::load_from_memory_with_format(jpeg, ImageFormat::Jpeg)?.into_rgb8();
    let (inner_width, inner_height) =
        pixels::fitted_size(decoded.dimensions(), (width, height)).unwrap_or(decoded.dimensions());
    let scaled = pixels::resize_image(decoded, inner_width, inner_height);
    let mut canvas = RgbImage::from_pixel(width, height, Rgb([0xff; 3]));
    let left = i64::from(width - inner_width) / 2;
    let top = i64::from(height - inner_height) / 2;
    imageops::replace(&mut canvas, &scaled, left, top);
    let mut file = Vec::new();
    canvas.write_with_encoder(PngEncoder::new(&mut file))?;
    Ok(file)
}

impl Encoding {
    /// Returns the file extension, without the dot.
    #[must_use]
    pub const fn extension(self) -> &'static str {
        match self {
            Self::WebP => "webp",
            Self::Jpeg => "jpg",
        }
    }
}
