//! Inspects the structure of image files before they are decoded, to bound memory that the decoders allocate
//! without a limit.

use std::borrow::Cow;

use image::ImageFormat;

/// Bits that the JPEG decoder buffers per sample: a 16-bit coefficient, and a flag for whether it is zero.
const JPEG_COEFFICIENT_BITS: u64 = 17;
/// Number of components of a CMYK image, the most that the JPEG decoder supports.
const JPEG_COMPONENTS_MAX: u8 = 4;
const PNG_SIGNATURE_BYTES: usize = 8;
const RIFF_HEADER_BYTES: usize = 12;

/// Returns an upper bound on the bits per pixel that the decoder needs in addition to its output.
pub(crate) fn working_bits_per_pixel(format: ImageFormat, file: &[u8]) -> u64 {
    if format == ImageFormat::Jpeg {
        JPEG_COEFFICIENT_BITS * u64::from(buffered_jpeg_components(file).unwrap_or(JPEG_COMPONENTS_MAX))
    } else if format == ImageFormat::WebP {
        // A plain lossy file needs its YUV planes. Other kinds need up to two RGBA copies.
        if matches!(file.get(RIFF_HEADER_BYTES..), Some([b'V', b'P', b'8', b' ', ..])) { 16 } else { 64 }
    } else {
        0
    }
}

/// Returns the number of components whose coefficients the decoder buffers for the whole image: all of them
/// if the image has several scans, and otherwise none (ITU-T T.81, B.2). Returns `None` for irregular headers,
/// which the decoder may interpret differently.
fn buffered_jpeg_components(jpeg: &[u8]) -> Option<u8> {
    let mut rest = jpeg.get(2..)?;
    let mut frame = None;
    loop {
        let [0xff, marker, high, low, ..] = *rest else { return None };
        if marker == 0xff {
            // A fill byte.
            rest = &rest[1..];
            continue;
        }
        let (segment, next) = rest.split_at_checked(2 + usize::from(u16::from_be_bytes([high, low])))?;
        match marker {
            // Start of a baseline, extended or progressive frame.
            0xc0..=0xc2 if frame.is_none() => frame = Some((marker == 0xc2, *segment.get(9)?)),
            // Start of the first scan.
            0xda => {
                let (is_progressive, components) = frame?;
                return Some(if is_progressive || *segment.get(4)? != components { components } else { 0 });
            }
            // Tables, restart interval, application data and comments.
            0xc4 | 0xdb | 0xdd | 0xe0..=0xef | 0xfe => {}
            _ => return None,
        }
        rest = next;
    }
}

/// Removes a PNG's text chunks. They are never used, and the decoder would keep all of them in memory.
pub(crate) fn without_png_text(png: &[u8]) -> Cow<'_, [u8]> {
    let mut stripped: Option<Vec<u8>> = None;
    let mut rest = png.get(PNG_SIGNATURE_BYTES..).unwrap_or_default();
    // A chunk consists of its length, type, data and checksum.
    while let Some(length) = rest.first_chunk::<4>()
        && let Some((chunk, next)) =
            rest.split_at_checked((u32::from_be_bytes(*length) as usize).saturating_add(12))
    {
        if matches!(&chunk[4..8], b"tEXt" | b"zTXt" | b"iTXt") {
            stripped.get_or_insert_with(|| png[..png.len() - rest.len()].to_vec());
        } else if let Some(stripped) = &mut stripped {
            stripped.extend_from_slice(chunk);
        }
        rest = next;
    }
    stripped.map_or(Cow::Borrowed(png), |mut stripped| {
        stripped.extend_from_slice(rest);
        Cow::Owned(stripped)
    })
}

/// Returns whether a WebP's metadata is safe to read. The decoder allocates the size that a chunk declares,
/// even if the file is shorter, and also accepts metadata chunks inside an animation frame.
pub(crate) fn has_bounded_webp_metadata(webp: &[u8]) -> bool {
    let mut rest = webp.get(RIFF_HEADER_BYTES..).unwrap_or_default();
    while let Some((name, after_name)) = rest.split_first_chunk::<4>()
        && let Some((length, data)) = after_name.split_first_chunk::<4>()
    {
        let length = u32::from_le_bytes(*length) as usize;
        if name == b"ANMF" || (length > data.len() && matches!(name, b"ICCP" | b"EXIF")) {
            return false;
        }
        rest = data.get(length.saturating_add(length % 2)..).unwrap_or_default();
    }
    true
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn jpegs_with_several_scans_buffer_every_component() {
        let buffered = |before: &[u8], frame: u8, scanned: u8| {
            let headers = [0xff, frame, 0, 8, 8, 0, 1, 0, 1, 3, 0xff, 0xda, 0, 3, scanned];
            buffered_jpeg_components(&[[0xff, 0xd8].as_slice(), before, headers.as_slice()].concat())
        };
        assert_eq!(buffered(&[], 0xc0, 3), Some(0));
        assert_eq!(buffered(&[0xff, 0xff, 0xe1, 0, 4, 0xff, 0xc2], 0xc0, 3), Some(0));
        assert_eq!(buffered(&[], 0xc0, 1), Some(3));
        assert_eq!(buffered(&[], 0xc2, 3), Some(3));
        assert_eq!(buffered(&[7], 0xc0, 3), None);
    }

    #[test]
    fn only_text_chunks_are_removed_from_a_png() {
        let png = b"signatur\0\0\0\x01IHDRx....\0\0\0\x02tEXtxy....\0\0\0\0IEND....rest";
        assert_eq!(&*without_png_text(png), b"signatur\0\0\0\x01IHDRx....\0\0\0\0IEND....rest");
    }

    #[test]
    fn webp_metadata_must_fit_in_the_file() {
        assert!(has_bounded_webp_metadata(b"RIFF....WEBPVP8X\x01\0\0\0x\0EXIF\x02\0\0\0xy"));
        assert!(!has_bounded_webp_metadata(b"RIFF....WEBPVP8X\x01\0\0\0x\0EXIF\0\0\0\x7fxy"));
    }
}
