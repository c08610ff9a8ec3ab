//! Converts CMYK JPEGs with their color profile. The `image` crate converts CMYK with a fixed formula, which
//! turns print colors neon, so this module uses its JPEG decoder directly.

use image::{RgbImage, RgbaImage};
use moxcms::{ColorProfile, DataColorSpace, Layout, TransformOptions};
use zune_jpeg::JpegDecoder;
use zune_jpeg::zune_core::bytestream::ZCursor;
use zune_jpeg::zune_core::colorspace::ColorSpace;
use zune_jpeg::zune_core::options::DecoderOptions;

use crate::pixels::{Pixels, fitted_size, resize_image};

/// Bits per pixel of the decoded inks.
pub(crate) const BITS_PER_PIXEL: u64 = 32;

/// Decodes a JPEG of the given size to sRGB and scales it down to fit `bounds`. Returns `None` unless both the
/// image and the profile are readable CMYK.
pub(crate) fn decode(jpeg: &[u8], profile: &[u8], size: (u32, u32), bounds: (u32, u32)) -> Option<Pixels> {
    let profile = ColorProfile::new_from_slice(profile).ok()?;
    if profile.color_space != DataColorSpace::Cmyk {
        return None;
    }
    // Four inks have the same layout as RGBA.
    let transform = profile
        .create_transform_8bit(
            Layout::Rgba,
            &ColorProfile::new_srgb(),
            Layout::Rgb,
            TransformOptions::default(),
        )
        .ok()?;
    let options = DecoderOptions::default()
        .jpeg_set_out_colorspace(ColorSpace::CMYK)
        .set_strict_mode(false)
        .set_max_width(size.0 as usize)
        .set_max_height(size.1 as usize);
    let samples = {
        let mut decoder = JpegDecoder::new_with_options(ZCursor::new(jpeg), options);
        decoder.decode_headers().ok()?;
        if !matches!(decoder.input_colorspace()?, ColorSpace::CMYK | ColorSpace::YCCK) {
            return None;
        }
        decoder.decode().ok()?
    };
    let mut inks = RgbaImage::from_raw(size.0, size.1, samples)?;
    if let Some((width, height)) = fitted_size(size, bounds) {
        inks = resize_image(inks, width, height);
    }
    // JPEG files store inks inverted: 255 means none.
    inks.iter_mut().for_each(|ink| *ink = 255 - *ink);
    let mut image = RgbImage::new(inks.width(), inks.height());
    transform.transform(inks.as_raw(), &mut image).ok()?;
    Some(Pixels::Opaque(image))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns a profile in which full cyan with full yellow prints middle gray, and other inks print white.
    fn profile() -> Vec<u8> {
        let ramp: Vec<u8> = (0..=255).collect();
        let mut table = b"mft1\0\0\0\0\x04\x03\x02\0".to_vec();
        table.extend((0..9).flat_map(|nth| [0, u8::from(nth % 4 == 0), 0, 0]));
        table.extend(ramp.repeat(4));
        table.extend((0..16).flat_map(|inks| [if inks == 0b1010 { 128_u8 } else { 255 }, 128, 128]));
        table.extend(ramp.repeat(3));
        let mut profile = vec![0; 128];
        profile[..4].copy_from_slice(&(144 + table.len() as u32).to_be_bytes());
        profile[8..30].copy_from_slice(b"\x02\x10\0\0prtrCMYKLab \x07\xea\0\x01\0\x01");
        profile[36..40].copy_from_slice(b"acsp");
        profile[68..80].copy_from_slice(b"\0\0\xf6\xd6\0\x01\0\0\0\0\xd3\x2d");
        profile.extend(b"\0\0\0\x01A2B0\0\0\0\x90");
        profile.extend((table.len() as u32).to_be_bytes());
        profile.extend(table);
        profile
    }

    /// Returns an 8 by 8 JPEG in full cyan and yellow.
    fn jpeg(profile: &[u8]) -> Vec<u8> {
        // A Huffman table whose only code is a single 0 bit.
        let huffman = |class: u8, symbol: u8| [vec![class, 1], vec![0; 15], vec![symbol]].concat();
        let mut file = vec![0xff, 0xd8];
        for (marker, data) in [
            (0xe2, [b"ICC_PROFILE\0\x01\x01".as_slice(), profile].concat()),
            (0xdb, [vec![0], vec![8; 64]].concat()),
            (0xc0, vec![8, 0, 8, 0, 8, 4, 1, 0x11, 0, 2, 0x11, 0, 3, 0x11, 0, 4, 0x11, 0]),
            (0xc4, huffman(0x00, 7)),
            (0xc4, huffman(0x10, 0)),
            (0xda, vec![4, 1, 0, 2, 0, 3, 0, 4, 0, 0, 63, 0]),
        ] {
            file.extend([0xff, marker]);
            file.extend((data.len() as u16 + 2).to_be_bytes());
            file.extend(data);
        }
        // Four flat blocks with the values 1, 255, 1 and 255.
        file.extend([0x00, 0x3f, 0x80, 0x0f, 0xef, 0xff, 0xd9]);
        file
    }

    #[test]
    fn cmyk_profile_determines_the_colors() {
        let Ok(Pixels::Opaque(image)) =
            crate::decoding::decode(&jpeg(&profile()), (4, 4), crate::DECODED_BYTES_MAX)
        else {
            panic!("the JPEG must decode to opaque pixels");
        };
        assert_eq!(image.dimensions(), (4, 4));
        assert!(image.iter().all(|channel| channel.abs_diff(120) < 12), "{:?}", image[(0, 0)]);
        assert!(decode(&jpeg(&profile()), b"damaged", (8, 8), (4, 4)).is_none());
    }
}
