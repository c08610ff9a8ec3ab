//! Tests of image decoding, rendering, storage and caching.

#![allow(clippy::unwrap_used, reason = "tests report failures by panicking")]

use std::fs;
use std::io::Cursor;

use image::codecs::jpeg::JpegEncoder;
use image::codecs::png::PngEncoder;
use image::{DynamicImage, ImageEncoder, ImageFormat, Rgb, RgbImage, Rgba, RgbaImage};
use marquee_images::{DiskCache, Encoding, FileStore, InvalidImage, create_master, render};

const RED: [u8; 3] = [200, 60, 60];
const BLUE: [u8; 3] = [40, 40, 200];

/// Returns an image that is red on the left and blue on the right.
fn red_blue_image(width: u32, height: u32) -> RgbImage {
    RgbImage::from_fn(width, height, |x, _y| Rgb(if x < width / 2 { RED } else { BLUE }))
}

fn encode_image(image: impl Into<DynamicImage>, format: ImageFormat) -> Vec<u8> {
    let mut file = Cursor::new(Vec::new());
    image.into().write_to(&mut file, format).unwrap();
    file.into_inner()
}

fn encode_jpeg(image: &RgbImage, describe: impl FnOnce(&mut JpegEncoder<&mut Vec<u8>>)) -> Vec<u8> {
    let mut file = Vec::new();
    let mut encoder = JpegEncoder::new_with_quality(&mut file, 95);
    describe(&mut encoder);
    encoder.encode_image(image).unwrap();
    drop(encoder);
    file
}

fn decode_rgba(file: &[u8]) -> RgbaImage {
    image::load_from_memory(file).unwrap().into_rgba8()
}

#[track_caller]
fn assert_color(image: &RgbaImage, at: (u32, u32), expected: [u8; 3]) {
    let found = image[at].0;
    assert!(found.iter().zip(expected).all(|(one, other)| one.abs_diff(other) < 8), "{found:?}");
}

#[test]
fn every_format_is_read_and_rendered_without_being_enlarged() {
    let formats = [ImageFormat::Jpeg, ImageFormat::Png, ImageFormat::WebP, ImageFormat::Gif];
    let deep = encode_image(DynamicImage::from(red_blue_image(96, 64)).into_rgb16(), ImageFormat::Png);
    for upload in formats.map(|format| encode_image(red_blue_image(96, 64), format)).into_iter().chain([deep])
    {
        let master = create_master(&upload).unwrap();
        assert!(master.preview.len() < 200 && decode_rgba(&master.preview).dimensions() == (16, 11));
        for (width, encoding, size) in [(48, Encoding::Jpeg, (48, 32)), (640, Encoding::WebP, (96, 64))] {
            let image = decode_rgba(&render(&master.file, width, encoding).unwrap());
            assert_eq!(image.dimensions(), size);
            assert_color(&image, (4, 4), RED);
        }
    }
}

#[test]
fn a_photo_is_turned_upright_and_loses_its_metadata() {
    // One entry: orientation 6, a quarter turn clockwise.
    let exif = b"MM\0*\0\0\0\x08\0\x01\x01\x12\0\x03\0\0\0\x01\0\x06\0\0\0\0\0\0GPS 51.05N";
    let upload =
        encode_jpeg(&red_blue_image(4_000, 50), |encoder| encoder.set_exif_metadata(exif.to_vec()).unwrap());
    let master = create_master(&upload).unwrap();
    assert_eq!((master.width, master.height), (48, 3_840));
    assert_color(&decode_rgba(&master.file), (40, 10), RED);
    let has_place = |file: &[u8]| file.windows(6).any(|bytes| bytes == b"51.05N");
    assert!(has_place(&upload) && !has_place(&master.file));
}

#[test]
fn display_p3_colors_are_converted_to_srgb() {
    let profile = moxcms::ColorProfile::new_display_p3().encode().unwrap();
    let upload = encode_jpeg(&red_blue_image(64, 64), |encoder| encoder.set_icc_profile(profile).unwrap());
    assert_color(&decode_rgba(&create_master(&upload).unwrap().file), (4, 4), [217, 42, 52]);
}

#[test]
fn an_oversized_color_profile_is_ignored() {
    for (padding, color) in [(0, [217, 42, 52]), (17 << 20, RED)] {
        let mut profile = moxcms::ColorProfile::new_display_p3().encode().unwrap();
        profile.resize(profile.len() + padding, 0);
        let mut upload = Vec::new();
        let mut encoder = PngEncoder::new(&mut upload);
        encoder.set_icc_profile(profile).unwrap();
        red_blue_image(64, 64).write_with_encoder(encoder).unwrap();
        assert_color(&decode_rgba(&create_master(&upload).unwrap().file), (4, 4), color);
    }
}

#[test]
fn a_progressive_jpeg_is_rejected_if_its_coefficients_exceed_the_memory_limit() {
    let mut upload = encode_image(red_blue_image(96, 64), ImageFormat::Jpeg);
    let frame = upload.windows(2).position(|marker| marker == [0xff, 0xc0]).unwrap();
    upload[frame + 1] = 0xc2;
    // The first scan of a progressive JPEG ends at coefficient 0.
    let scan = upload.windows(2).position(|marker| marker == [0xff, 0xda]).unwrap();
    upload[scan + 12] = 0;
    // 8,224 pixels per side, or 68 megapixels.
    upload[frame + 5..frame + 9].fill(0x20);
    assert_eq!(create_master(&upload), Err(InvalidImage::TooManyPixels));
}

#[test]
fn transparency_stays_without_a_dark_edge_and_is_white_in_jpeg() {
    let logo = RgbaImage::from_fn(64, 64, |x, _y| Rgba([if x < 31 { 255 } else { 0 }; 4]));
    let master = create_master(&encode_image(logo, ImageFormat::Png)).unwrap();
    let kept = decode_rgba(&render(&master.file, 32, Encoding::WebP).unwrap());
    assert_eq!((kept[(2, 2)].0[3], kept[(30, 2)].0[3]), (255, 0));
    let flat = decode_rgba(&render(&master.file, 32, Encoding::Jpeg).unwrap());
    (0..32).for_each(|x| assert_color(&flat, (x, 9), [255; 3]));
}

#[test]
fn invalid_uploads_are_rejected_with_their_cause() {
    let [jpeg, png, mut bomb] = [ImageFormat::Jpeg, ImageFormat::Png, ImageFormat::Gif]
        .map(|format| encode_image(red_blue_image(96, 64), format));
    bomb[6..10].fill(0xf0);
    let cases: [(&[u8], InvalidImage); 8] = [
        (b"", InvalidImage::Unknown),
        (b"%PDF-1.7", InvalidImage::Unknown),
        (b"<!doctype html><html><svg></svg>", InvalidImage::Unknown),
        (b"<?xml version='1.0'?>\n<svg><script>alert(1)</script></svg>", InvalidImage::Svg),
        (b"\0\0\0\x18ftypheic\0\0\0\0mif1heic", InvalidImage::Heif),
        (&jpeg[..jpeg.len() - 40], InvalidImage::Damaged),
        (&png[..png.len() / 2], InvalidImage::Damaged),
        (&bomb, InvalidImage::TooManyPixels),
    ];
    for (nth, (upload, cause)) in cases.into_iter().enumerate() {
        assert_eq!(create_master(upload), Err(cause), "case {nth}");
    }
}

#[test]
fn corrupt_or_misplaced_files_are_never_returned() {
    for key in [None, Some(&[7; 32])] {
        let place = tempfile::tempdir().unwrap();
        let folder = FileStore::new(place.path().to_owned(), key);
        folder.write("a", b"curtain").unwrap();
        assert_eq!(folder.read("a").unwrap().unwrap(), b"curtain");
        let mut stored = fs::read(place.path().join("a")).unwrap();
        assert_eq!(stored.starts_with(b"curtain"), key.is_none());

        fs::write(place.path().join("misplaced"), &stored).unwrap();
        stored[3] ^= 1;
        fs::write(place.path().join("a"), &stored).unwrap();
        assert_eq!((folder.read("a").unwrap(), folder.read("misplaced").unwrap()), (None, None));
        assert!(folder.list().unwrap().is_empty());
    }
}

#[test]
fn cache_stays_within_its_limit_and_keeps_used_files() {
    let place = tempfile::tempdir().unwrap();
    let cache = DiskCache::new(FileStore::new(place.path().to_owned(), None), 100_000);
    for nth in 0..40 {
        cache.write(&nth.to_string(), &[0; 10_000]);
        assert!(cache.read("0").is_some() && fs::read_dir(place.path()).unwrap().count() < 10);
    }
    assert!(cache.read("1").is_none() && cache.read("39").is_some());
}
