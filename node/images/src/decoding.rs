//! Decodes untrusted uploads into upright pixels. All decoders that see an upload are written in Rust.

use std::borrow::Cow;
use std::io::Cursor;

use image::metadata::Orientation;
use image::{ColorType, DynamicImage, ImageDecoder, ImageError, ImageFormat, ImageReader, Limits};

use crate::pixels::Pixels;
use crate::{InvalidImage, MEGAPIXELS_MAX, cmyk, containers};

const PIXELS_MAX: u64 = MEGAPIXELS_MAX * 1_000_000;
/// Maximum size of metadata after decompression. A larger color profile is ignored.
const METADATA_BYTES_MAX: u64 = 16 << 20;
/// Maximum width and height, which is the limit of JPEG and GIF. It keeps row buffers small.
const DIMENSION_MAX: u32 = 65_535;
/// Number of leading bytes searched for an SVG root element.
const SVG_SNIFF_BYTES: usize = 4_096;

/// Decodes an image and scales it down to fit the given size.
pub(crate) fn decode(
    upload: &[u8],
    (width_max, height_max): (u32, u32),
    decoded_bytes_max: u64,
) -> Result<Pixels, InvalidImage> {
    let format = detect_format(upload)?;
    let file =
        if format == ImageFormat::Png { containers::without_png_text(upload) } else { Cow::Borrowed(upload) };
    let mut limits = Limits::default();
    // The PNG decoder decompresses the color profile as soon as it is created, up to this limit.
    limits.max_alloc = Some(METADATA_BYTES_MAX);
    limits.max_image_width = Some(DIMENSION_MAX);
    limits.max_image_height = Some(DIMENSION_MAX);
    let mut reader = ImageReader::with_format(Cursor::new(&*file), format);
    reader.limits(limits.clone());
    let mut decoder = reader.into_decoder()?;
    let (width, height) = decoder.dimensions();
    let pixel_count = u64::from(width) * u64::from(height);
    let working_bits = containers::working_bits_per_pixel(format, upload);
    let bits = peak_bits_per_pixel(decoder.color_type(), working_bits);
    if pixel_count > PIXELS_MAX || pixel_count * bits / 8 > decoded_bytes_max {
        return Err(InvalidImage::TooManyPixels);
    }
    if width == 0 || height == 0 {
        return Err(InvalidImage::Damaged);
    }
    // The GIF decoder needs a second buffer if the first frame does not span the image.
    limits.max_alloc = Some(decoded_bytes_max.saturating_sub(decoder.total_bytes()));
    decoder.set_limits(limits)?;

    // Unreadable metadata is no reason to reject the image.
    let (orientation, profile) =
        if format != ImageFormat::WebP || containers::has_bounded_webp_metadata(upload) {
            (decoder.orientation().ok(), decoder.icc_profile().ok().flatten())
        } else {
            (None, None)
        };
    let orientation = orientation.unwrap_or(Orientation::NoTransforms);
    let profile = profile.filter(|profile| profile.len() as u64 <= METADATA_BYTES_MAX);
    let is_on_its_side = matches!(
        orientation,
        Orientation::Rotate90
            | Orientation::Rotate270
            | Orientation::Rotate90FlipH
            | Orientation::Rotate270FlipH
    );
    // Scale before rotating, so that only the small image is copied.
    let bounds = if is_on_its_side { (height_max, width_max) } else { (width_max, height_max) };
    if format == ImageFormat::Jpeg
        && pixel_count * (cmyk::BITS_PER_PIXEL + working_bits) / 8 <= decoded_bytes_max
        && let Some(profile) = &profile
        && let Some(pixels) = cmyk::decode(upload, profile, (width, height), bounds)
    {
        return Ok(pixels.with_orientation(orientation));
    }
    let image = DynamicImage::from_decoder(decoder)?;
    drop(file);
    let mut pixels = Pixels::new(image).shrink_to_fit(bounds).with_orientation(orientation);
    if let Some(profile) = profile {
        pixels.convert_to_srgb(&profile);
    }
    Ok(pixels)
}

/// Returns the most bits per pixel that are in memory at once: the decoder's output, plus first its working
/// buffers and then the copy that [`Pixels::new`] converts to 8-bit color.
fn peak_bits_per_pixel(color: ColorType, working_bits: u64) -> u64 {
    let converted = if color.has_alpha() { ColorType::Rgba8 } else { ColorType::Rgb8 };
    let copy_bits = if color == converted { 0 } else { u64::from(converted.bits_per_pixel()) };
    u64::from(color.bits_per_pixel()) + working_bits.max(copy_bits)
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

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{DECODED_BYTES_MAX, MEGAPIXELS_ANY_FORMAT};

    #[test]
    fn stated_resolutions_fit_the_memory_limit() {
        let megapixels = |color, working_bits| {
            DECODED_BYTES_MAX * 8 / peak_bits_per_pixel(color, working_bits) / 1_000_000
        };
        let unknown = |format| containers::working_bits_per_pixel(format, &[]);
        assert_eq!(megapixels(ColorType::Rgba8, 0), MEGAPIXELS_MAX);
        assert_eq!(megapixels(ColorType::L8, 0), MEGAPIXELS_MAX);
        assert_eq!(megapixels(ColorType::Rgba16, 0), MEGAPIXELS_ANY_FORMAT);
        assert_eq!(megapixels(ColorType::Rgba8, unknown(ImageFormat::WebP)), MEGAPIXELS_ANY_FORMAT);
        assert!(megapixels(ColorType::Rgb8, unknown(ImageFormat::Jpeg)) >= MEGAPIXELS_ANY_FORMAT);
    }
}
