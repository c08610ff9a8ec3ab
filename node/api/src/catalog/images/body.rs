//! JSON request and response types for images.

use data_encoding::BASE64;
use marquee_services::problem::Problem;
use marquee_state::catalog::images::{IMAGES_MAX, ImageMetadataEdit};
use marquee_state::catalog::presentation::{CatalogImage, CropFocus, IMAGE_WIDTHS, ImageRole};
use marquee_state::catalog::validation::TEXT_CHARS_MAX;
use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};

use crate::constraints::constraints;

/// API names of the image roles.
const IMAGE_ROLES: [&str; 4] = ["poster", "hero", "gallery", "portrait"];

/// An image of an event or a venue.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Picture)]
pub(crate) struct ImageBody {
    /// Content hash, which identifies the image.
    hash: String,
    /// Path of the full-size image, valid on any node.
    /// Replace `1920` with 160, 320, 480, 640, 960 or 1280 for other widths, and `webp` with `jpg` for JPEG.
    pub(super) url: String,
    /// Width in pixels.
    width: u32,
    /// Height in pixels.
    height: u32,
    /// `poster`, `hero`, `gallery` or `portrait`.
    role: &'static str,
    /// The performer shown in a portrait.
    #[serde(skip_serializing_if = "Option::is_none")]
    performer: Option<String>,
    /// Alt text.
    alt: String,
    /// The focal point, which stays visible when the image is cropped.
    focus: ImageFocalPoint,
    /// A tiny `data:` URL image to show blurred while the full image loads.
    preview: String,
}

/// A point in an image.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = PictureFocus)]
pub(crate) struct ImageFocalPoint {
    /// Percent from the left.
    x: u8,
    /// Percent from the top.
    y: u8,
}

constraints!(ImageFocalPoint { x: at_most(100), y: at_most(100) });

/// Image fields to update.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = PicturePatch)]
pub(super) struct ImagePatch {
    /// The image's role on pages. An image that previously had this role moves to the gallery.
    role: Option<String>,
    /// The performer shown in a portrait; one of the event's performers.
    performer: Option<String>,
    /// Alt text.
    alt: Option<String>,
    /// The focal point, which stays visible when the image is cropped.
    focus: Option<ImageFocalPoint>,
}

constraints!(ImagePatch { role: one_of(IMAGE_ROLES), alt: optional_line(TEXT_CHARS_MAX) });

/// Metadata for an uploaded image.
#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub(super) struct ImageUploadQuery {
    /// `poster`, `hero`, `gallery` or `portrait`. Defaults to poster or hero by aspect ratio, or to gallery
    /// if that role is taken.
    role: Option<String>,
    /// The performer shown in a portrait; one of the event's performers.
    performer: Option<String>,
    /// Alt text.
    alt: Option<String>,
}

/// An image to import from a URL.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = PictureImport)]
pub(super) struct ImageImportForm {
    /// Public URL of the image.
    pub(super) url: String,
    /// Defaults to poster or hero by aspect ratio, or to gallery if that role is taken.
    role: Option<String>,
    /// The performer shown in a portrait; one of the event's performers.
    performer: Option<String>,
    /// Alt text.
    alt: Option<String>,
    /// The focal point, which stays visible when the image is cropped.
    focus: Option<ImageFocalPoint>,
}

constraints!(ImageImportForm { role: one_of(IMAGE_ROLES), alt: optional_line(TEXT_CHARS_MAX) });

/// The order of a gallery.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = PictureOrder)]
pub(super) struct ImageOrderForm {
    /// Hashes of the images to put first. The other images follow in their current order.
    pub(super) hashes: Vec<String>,
}

constraints!(ImageOrderForm { hashes: max_items(IMAGES_MAX) });

impl ImageBody {
    pub(crate) fn from_images(images: &[CatalogImage]) -> Vec<Self> {
        images.iter().map(Self::new).collect()
    }

    pub(super) fn new(image: &CatalogImage) -> Self {
        let (role, performer) = match &image.role {
            ImageRole::Poster => ("poster", None),
            ImageRole::Hero => ("hero", None),
            ImageRole::Gallery => ("gallery", None),
            ImageRole::Portrait(name) => ("portrait", Some(name.clone())),
        };
        let [.., widest] = IMAGE_WIDTHS;
        Self {
            hash: image.hash.to_string(),
            url: format!("/pictures/{}/{widest}.webp", image.hash),
            width: image.width,
            height: image.height,
            role,
            performer,
            alt: image.alt.clone(),
            focus: ImageFocalPoint { x: image.focus.x, y: image.focus.y },
            preview: format!("data:image/webp;base64,{}", BASE64.encode(&image.preview)),
        }
    }
}

impl ImagePatch {
    pub(super) fn into_metadata(self) -> Result<ImageMetadataEdit, Problem> {
        let role = match (self.role.as_deref(), self.performer) {
            (None, None) => None,
            (Some("portrait") | None, name) => Some(ImageRole::Portrait(name.unwrap_or_default())),
            (Some("poster"), None) => Some(ImageRole::Poster),
            (Some("hero"), None) => Some(ImageRole::Hero),
            (Some("gallery"), None) => Some(ImageRole::Gallery),
            (Some(_), Some(_)) => {
                return Err(Problem::invalid("/role", "must be portrait if a performer is given"));
            }
            (Some(_), None) => {
                return Err(Problem::invalid(
                    "/role",
                    &format!("must be one of: {}", IMAGE_ROLES.join(", ")),
                ));
            }
        };
        Ok(ImageMetadataEdit {
            role,
            alt: self.alt,
            focus: self.focus.map(|ImageFocalPoint { x, y }| CropFocus { x, y }),
        })
    }
}

impl ImageUploadQuery {
    pub(super) fn into_metadata(self) -> Result<ImageMetadataEdit, Problem> {
        ImagePatch { role: self.role, performer: self.performer, alt: self.alt, focus: None }.into_metadata()
    }
}

impl ImageImportForm {
    pub(super) fn into_metadata(self) -> Result<ImageMetadataEdit, Problem> {
        ImagePatch { role: self.role, performer: self.performer, alt: self.alt, focus: self.focus }
            .into_metadata()
    }
}
