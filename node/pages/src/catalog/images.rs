//! Selects images for pages. It prefers an upload with the requested role (such as poster), then another
//! suitable upload, then generated artwork.

use data_encoding::BASE64;
use marquee_print::art::{BACKDROP_SIZE, POSTER_SIZE};
use marquee_search::fold::fold;
use marquee_state::catalog::entity::{Event, Venue};
use marquee_state::catalog::presentation::{CatalogImage, CropFocus, IMAGE_WIDTHS, ImageRole};

/// View model of the `figure` macro.
pub(crate) struct ImageView {
    pub(crate) src: String,
    /// Empty for generated artwork, which is scalable.
    pub(crate) srcset: String,
    /// `data:` URL of the blurred placeholder. May be empty.
    pub(crate) preview: String,
    /// CSS classes that keep the focal point visible when cropping. The content security policy forbids
    /// `style` attributes.
    pub(crate) focus: String,
    pub(crate) alt: String,
    pub(crate) width: u32,
    pub(crate) height: u32,
}

impl ImageView {
    pub(crate) fn poster(event: &Event) -> Self {
        let art = || Self::from_artwork(artwork_path(event, "poster"), POSTER_SIZE);
        Self::first_with_role(&event.showcase.images, &[ImageRole::Poster, ImageRole::Hero])
            .unwrap_or_else(art)
    }

    pub(crate) fn backdrop(event: &Event) -> Self {
        let art = || Self::from_artwork(artwork_path(event, "backdrop"), BACKDROP_SIZE);
        Self::select_main(&event.showcase.images).unwrap_or_else(art)
    }

    pub(crate) fn venue_backdrop(venue: &Venue) -> Self {
        let art = || {
            Self::from_artwork(
                format!("/venues/{}/backdrop.svg?v={}", venue.id, venue.stamp.version),
                BACKDROP_SIZE,
            )
        };
        Self::select_main(&venue.images).unwrap_or_else(art)
    }

    pub(crate) fn portrait(event: &Event, name: &str) -> Option<Self> {
        let is_theirs =
            |image: &&CatalogImage| matches!(&image.role, ImageRole::Portrait(of) if fold(of) == fold(name));
        event.showcase.images.iter().find(is_theirs).map(Self::new)
    }

    pub(crate) fn gallery(images: &[CatalogImage]) -> Vec<Self> {
        images.iter().filter(|image| image.role == ImageRole::Gallery).map(Self::new).collect()
    }

    /// Returns the full width of the image when scaled to cover a box, in the box's unit.
    pub(crate) fn cover_width(&self, width: u32, height: u32) -> u32 {
        width.max(height * self.width / self.height.max(1))
    }

    /// Returns whether this is a seller's image. It may have lettering, so no text is placed on it.
    pub(crate) const fn is_upload(&self) -> bool {
        !self.srcset.is_empty()
    }

    fn select_main(images: &[CatalogImage]) -> Option<Self> {
        Self::first_with_role(images, &[ImageRole::Hero, ImageRole::Poster, ImageRole::Gallery])
    }

    fn first_with_role(images: &[CatalogImage], roles: &[ImageRole]) -> Option<Self> {
        roles.iter().find_map(|role| images.iter().find(|image| image.role == *role)).map(Self::new)
    }

    fn new(image: &CatalogImage) -> Self {
        let CatalogImage { hash, width, height, focus: CropFocus { x, y }, .. } = *image;
        // Offer the standard widths up to the first one that is at least as wide as the original.
        let widths = &IMAGE_WIDTHS
            [..=IMAGE_WIDTHS.partition_point(|served| *served < width).min(IMAGE_WIDTHS.len() - 1)];
        let sources =
            widths.iter().map(|served| format!("/pictures/{hash}/{served}.webp {}w", width.min(*served)));
        Self {
            src: format!("/pictures/{hash}/{}.jpg", widths[widths.len() - 1]),
            srcset: sources.collect::<Vec<_>>().join(","),
            preview: format!("data:image/webp;base64,{}", BASE64.encode(&image.preview)),
            focus: format!("x{} y{}", x.saturating_add(5) / 10, y.saturating_add(5) / 10),
            alt: image.alt.clone(),
            width,
            height,
        }
    }

    fn from_artwork(src: String, (width, height): (u16, u16)) -> Self {
        let (srcset, preview, alt) = Default::default();
        Self { src, srcset, preview, focus: "x9".to_owned(), alt, width: width.into(), height: height.into() }
    }
}

/// Returns the path of an event's generated artwork. A draft's artwork reveals its title, so its path
/// includes the preview key.
fn artwork_path(event: &Event, shape: &str) -> String {
    let key = event.showcase.draft.map(|draft| format!("&key={}", draft.preview)).unwrap_or_default();
    format!("/events/{}/{shape}.svg?v={}{key}", event.id, event.stamp.version)
}
