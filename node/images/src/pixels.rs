//! Scaling, rotation and encoding of images with eight bits per channel.

use image::codecs::jpeg::JpegEncoder;
use image::imageops::{self, FilterType};
use image::metadata::Orientation;
use image::{DynamicImage, ImageBuffer, Pixel, Rgb, RgbImage, RgbaImage};
use moxcms::{ColorProfile, DataColorSpace, Layout, TransformOptions};

use crate::{InvalidImage, MASTER_SIZE_MAX};

pub(crate) enum Pixels {
    Opaque(RgbImage),
    Translucent(RgbaImage),
}

impl Pixels {
    pub(crate) fn new(image: DynamicImage) -> Self {
        match image.color().has_alpha() {
            true => Self::Translucent(image.into_rgba8()),
            false => Self::Opaque(image.into_rgb8()),
        }
    }

    /// Decodes a master, or returns `None` if it is invalid. The size is checked first, because the file may
    /// come from an untrusted box office node.
    pub(crate) fn decode_master(master: &[u8]) -> Option<Self> {
        let header = webp::BitstreamFeatures::new(master)?;
        let width = header.width();
        let height = header.height();
        if width > MASTER_SIZE_MAX.0 || height > MASTER_SIZE_MAX.1 {
            return None;
        }
        let decoded = webp::Decoder::new(master).decode()?;
        match decoded.is_alpha() {
            true => RgbaImage::from_raw(width, height, decoded.to_vec()).map(Self::Translucent),
            false => RgbImage::from_raw(width, height, decoded.to_vec()).map(Self::Opaque),
        }
    }

    pub(crate) fn size(&self) -> (u32, u32) {
        match self {
            Self::Opaque(image) => image.dimensions(),
            Self::Translucent(image) => image.dimensions(),
        }
    }

    /// Scales the image down to fit the given size.
    pub(crate) fn shrink_to_fit(self, bounds: (u32, u32)) -> Self {
        let Some((width, height)) = fitted_size(self.size(), bounds) else { return self };
        match self {
            Self::Opaque(image) => Self::Opaque(resize_image(image, width, height)),
            Self::Translucent(mut image) => {
                // Premultiply alpha, or the color of transparent pixels would bleed into the edges.
                map_color_channels(&mut image, |colour, alpha| (colour * alpha + 127) / 255);
                let mut image = resize_image(image, width, height);
                map_color_channels(&mut image, |colour, alpha| colour * 255 / alpha.max(1));
                Self::Translucent(image)
            }
        }
    }

    pub(crate) fn with_orientation(self, orientation: Orientation) -> Self {
        let mut image = match self {
            Self::Opaque(image) => DynamicImage::from(image),
            Self::Translucent(image) => DynamicImage::from(image),
        };
        image.apply_orientation(orientation);
        Self::new(image)
    }

    /// Converts to sRGB. Phones use Display P3, which looks washed out if its ICC profile is just dropped.
    /// Unreadable and non-RGB profiles are ignored.
    pub(crate) fn convert_to_srgb(&mut self, profile: &[u8]) {
        let (samples, layout): (&mut [u8], _) = match self {
            Self::Opaque(image) => (&mut **image, Layout::Rgb),
            Self::Translucent(image) => (&mut **image, Layout::Rgba),
        };
        let mut converted = vec![0; samples.len()];
        if let Ok(profile) = ColorProfile::new_from_slice(profile)
            && profile.color_space == DataColorSpace::Rgb
            && let Ok(transform) = profile.create_transform_8bit(
                layout,
                &ColorProfile::new_srgb(),
                layout,
                TransformOptions::default(),
            )
            && transform.transform(samples, &mut converted).is_ok()
        {
            samples.copy_from_slice(&converted);
        }
    }

    pub(crate) fn encode_webp(&self, quality: u8) -> Result<Vec<u8>, InvalidImage> {
        let (width, height) = self.size();
        let encoder = match self {
            Self::Opaque(image) => webp::Encoder::from_rgb(image, width, height),
            Self::Translucent(image) => webp::Encoder::from_rgba(image, width, height),
        };
        encoder
            .encode_simple(false, quality.into())
            .map(|file| file.to_vec())
            .map_err(|_refused| InvalidImage::Damaged)
    }

    pub(crate) fn encode_jpeg(self, quality: u8) -> Result<Vec<u8>, InvalidImage> {
        let image = match self {
            Self::Opaque(image) => image,
            Self::Translucent(mut image) => {
                map_color_channels(&mut image, |colour, alpha| colour * alpha / 255 + (255 - alpha));
                RgbImage::from_fn(image.width(), image.height(), |x, y| {
                    let [red, green, blue, _alpha] = image.get_pixel(x, y).0;
                    Rgb([red, green, blue])
                })
            }
        };
        let mut file = Vec::new();
        JpegEncoder::new_with_quality(&mut file, quality).encode_image(&image)?;
        Ok(file)
    }
}

/// Returns the size at which an image fits the bounds, or `None` if it already does.
pub(crate) fn fitted_size(
    (width, height): (u32, u32),
    (width_max, height_max): (u32, u32),
) -> Option<(u32, u32)> {
    let scale = (f64::from(width_max) / f64::from(width)).min(f64::from(height_max) / f64::from(height));
    let scaled = |side: u32| ((f64::from(side) * scale).round() as u32).max(1);
    (scale < 1.0).then(|| (scaled(width), scaled(height)))
}

/// Resizes an image. The Catmull-Rom filter needs 16 bytes per pixel, so a large image is first averaged down
/// to twice the target size.
pub(crate) fn resize_image<P: Pixel<Subpixel = u8> + 'static>(
    mut image: ImageBuffer<P, Vec<u8>>,
    width: u32,
    height: u32,
) -> ImageBuffer<P, Vec<u8>> {
    if image.width() >= 3 * width && image.height() >= 3 * height {
        image = imageops::thumbnail(&image, 2 * width, 2 * height);
    }
    imageops::resize(&image, width, height, FilterType::CatmullRom)
}

/// Replaces each color channel with `map(channel, alpha)`.
fn map_color_channels(image: &mut RgbaImage, map: impl Fn(u32, u32) -> u32) {
    for pixel in image.pixels_mut() {
        let [colours @ .., alpha] = &mut pixel.0;
        for colour in colours {
            *colour = map((*colour).into(), (*alpha).into()).min(255) as u8;
        }
    }
}
