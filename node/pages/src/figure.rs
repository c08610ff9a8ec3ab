//! Selects images for pages. It prefers an upload with the requested role (such as poster), then another
//! suitable upload, then generated artwork.

use data_encoding::BASE64;
use marquee_print::art::{BACKDROP, POSTER};
use marquee_search::fold::fold;
use marquee_state::catalog::entity::{Event, Venue};
use marquee_state::catalog::showcase::{Focus, Picture, PictureRole, WIDTHS};

/// View model of the `figure` macro.
pub(crate) struct Figure {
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

impl Figure {
    pub(crate) fn poster(event: &Event) -> Self {
        let art = || Self::art(art_path(event, "poster"), POSTER);
        Self::first(&event.showcase.pictures, &[PictureRole::Poster, PictureRole::Hero]).unwrap_or_else(art)
    }

    pub(crate) fn backdrop(event: &Event) -> Self {
        let art = || Self::art(art_path(event, "backdrop"), BACKDROP);
        Self::wide(&event.showcase.pictures).unwrap_or_else(art)
    }

    pub(crate) fn of_venue(venue: &Venue) -> Self {
        let art =
            || Self::art(format!("/venues/{}/backdrop.svg?v={}", venue.id, venue.stamp.version), BACKDROP);
        Self::wide(&venue.pictures).unwrap_or_else(art)
    }

    pub(crate) fn portrait(event: &Event, name: &str) -> Option<Self> {
        let is_theirs =
            |picture: &&Picture| matches!(&picture.role, PictureRole::Portrait(of) if fold(of) == fold(name));
        event.showcase.pictures.iter().find(is_theirs).map(Self::new)
    }

    pub(crate) fn gallery(pictures: &[Picture]) -> Vec<Self> {
        pictures.iter().filter(|picture| picture.role == PictureRole::Gallery).map(Self::new).collect()
    }

    /// Returns the full width of the image when scaled to cover a box, in the box's unit.
    pub(crate) fn covering(&self, width: u32, height: u32) -> u32 {
        width.max(height * self.width / self.height.max(1))
    }

    /// Selects a wide image. If there is only a poster, uses its blurred colors, because its lettering would
    /// clash with the title.
    fn wide(pictures: &[Picture]) -> Option<Self> {
        Self::first(pictures, &[PictureRole::Hero, PictureRole::Gallery]).or_else(|| {
            let poster = Self::first(pictures, &[PictureRole::Poster])?;
            Some(Self { focus: "haze".to_owned(), ..Self::art(poster.preview, BACKDROP) })
        })
    }

    fn first(pictures: &[Picture], roles: &[PictureRole]) -> Option<Self> {
        roles.iter().find_map(|role| pictures.iter().find(|picture| picture.role == *role)).map(Self::new)
    }

    fn new(picture: &Picture) -> Self {
        let Picture { hash, width, height, focus: Focus { x, y }, .. } = *picture;
        // Offer the standard widths up to the first one that is at least as wide as the original.
        let widths = &WIDTHS[..=WIDTHS.partition_point(|served| *served < width).min(WIDTHS.len() - 1)];
        let sources =
            widths.iter().map(|served| format!("/pictures/{hash}/{served}.webp {}w", width.min(*served)));
        Self {
            src: format!("/pictures/{hash}/{}.jpg", widths[widths.len() - 1]),
            srcset: sources.collect::<Vec<_>>().join(","),
            preview: format!("data:image/webp;base64,{}", BASE64.encode(&picture.preview)),
            focus: format!("x{} y{}", x.saturating_add(5) / 10, y.saturating_add(5) / 10),
            alt: picture.alt.clone(),
            width,
            height,
        }
    }

    fn art(src: String, (width, height): (u16, u16)) -> Self {
        let (srcset, preview, alt) = Default::default();
        Self { src, srcset, preview, focus: "x9".to_owned(), alt, width: width.into(), height: height.into() }
    }
}

/// Returns the path of an event's generated artwork. A draft's artwork reveals its title, so its path
/// includes the preview key.
fn art_path(event: &Event, shape: &str) -> String {
    let key = event.showcase.draft.map(|draft| format!("&key={}", draft.preview)).unwrap_or_default();
    format!("/events/{}/{shape}.svg?v={}{key}", event.id, event.stamp.version)
}
