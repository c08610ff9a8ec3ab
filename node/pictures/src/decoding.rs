//! Decodes untrusted uploads into upright pixels. All decoders that see an upload are written in Rust.

use std::io::Cursor;

use image::metadata::Orientation;
use image::{DynamicImage, ImageDecoder, ImageError, ImageFormat, ImageReader, Limits};

use crate::pixels::Pixels;
use crate::{InvalidImage, MEGAPIXELS_MAX};

const PIXELS_MAX: u64 = MEGAPIXELS_MAX * 1_000_000;
const DECODED_BYTES_MAX: u64 = 4 * PIXELS_MAX;
/// Maximum width and height, which is the limit of JPEG and GIF. It keeps row buffers small.
const DIMENSION_MAX: u32 = 65_535;
/// Number of leading bytes searched for an SVG root element.
const SVG_SNIFF_BYTES: usize = 4_096;

/// Decodes an image and scales it down to fit the given size.
pub(crate) fn decode(upload: &[u8], (width_max, height_max): (u32, u32)) -> Result<Pixels, InvalidImage> {
    let mut limits = Limits::default();
    limits.max_alloc = Some(DECODED_BYTES_MAX);
    (limits.max_image_width, limits.max_image_height) = (Some(DIMENSION_MAX), Some(DIMENSION_MAX));
    let mut reader = ImageReader::with_format(Cursor::new(upload), detect_format(upload)?);
    reader.limits(limits);
    let mut decoder = reader.into_decoder()?;
    let (width, height) = decoder.dimensions();
    if u64::from(width) * u64::from(height) > PIXELS_MAX || decoder.total_bytes() > DECODED_BYTES_MAX {
        return Err(InvalidImage::TooManyPixels);
    }
    if width == 0 || height == 0 {
        return Err(InvalidImage::Damaged);
    }

    // Unreadable metadata is no reason to reject the image.
    let orientation = decoder.orientation().unwrap_or(Orientation::NoTransforms);
    let profile = decoder.icc_profile().ok().flatten();
    let is_on_its_side = matches!(
        orientation,
        Orientation::Rotate90
            | Orientation::Rotate270
            | Orientation::Rotate90FlipH
            | Orientation::Rotate270FlipH
    );
    // Scale before rotating, so that only the small image is copied.
    let bounds = if is_on_its_side { (height_max, width_max) } else { (width_max, height_max) };
    let mut pixels =
        Pixels::new(DynamicImage::from_decoder(decoder)?).shrink_to_fit(bounds).with_orientation(orientation);
    if let Some(profile) = profile {
        pixels.convert_to_srgb(&profile);
    }
    Ok(pixels)
}

fn detect_format(upload: &[u8]) -> Result<ImageFormat, InvalidImage> {
    match image::guess_format(upload) {
        Ok(ImageFormat::Jpeg) if is_truncated_jpeg(upload) => return Err(InvalidImage::Damaged),
        Ok(format @ (ImageFormat::Jpeg | ImageFormat::Png | ImageFormat::WebP | ImageFormat::Gif)) => {
            return Ok(format);
        }
        Ok(_) | Err(_) => {}
    }
    if let Some(
        b"ftypheic" | b"ftypheix" | b"ftyphevc" | b"ftypmif1" | b"ftypmsf1" | b"ftypavif" | b"ftypavis",
    ) = upload.get(4..12)
    {
        return Err(InvalidImage::Heif);
    }
    let prologue = String::from_utf8_lossy(&upload[..upload.len().min(SVG_SNIFF_BYTES)]).to_lowercase();
    Err(if prologue.contains("<svg") && !prologue.contains("<html") {
        InvalidImage::Svg
    } else {
        InvalidImage::Unknown
    })
}

/// Returns whether a JPEG lacks its end marker, in which case the decoder would fill the rest with gray.
/// Skips the segments before the first scan, because an embedded thumbnail has its own end marker (ITU-T
/// T.81, B.1.1).
fn is_truncated_jpeg(jpeg: &[u8]) -> bool {
    const START_OF_SCAN: u8 = 0xda;
    let mut rest = jpeg.get(2..).unwrap_or_default();
    while let [0xff, marker, high, low, ..] = *rest
        && !matches!(marker, START_OF_SCAN | 0xff)
    {
        rest = rest.get(2 + usize::from(u16::from_be_bytes([high, low]))..).unwrap_or_default();
    }
    !rest.windows(2).rev().any(|pair| pair == [0xff, 0xd9])
}

impl From<ImageError> for InvalidImage {
    fn from(error: ImageError) -> Self {
        if matches!(error, ImageError::Limits(_)) { Self::TooManyPixels } else { Self::Damaged }
    }
}
