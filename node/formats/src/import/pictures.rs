//! The pictures that files name by their addresses. They are fetched after everything else is written, so that a site that is down
//! costs a picture and not the programme.

use std::collections::BTreeMap;

use futures_util::{StreamExt, stream};
use marquee_ledger::{EventId, VenueId};
use marquee_services::catalog::Writer;
use marquee_services::pictures::{AddError, Album, Pictures, UPLOADS_MAX};
use marquee_state::catalog::EntityKind;
use marquee_state::catalog::pictures::{Caption, Pictured};
use marquee_state::catalog::showcase::PictureHash;
use marquee_state::quoted::Quoted;
use serde_json::Value;

use super::check::Checked;

/// The first address that a file gives for each event or venue.
#[derive(Debug, Default)]
pub(super) struct Images(BTreeMap<ImageOf, String>);

/// An index into the events or the venues of what was checked.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum ImageOf {
    Event(usize),
    Venue(usize),
}

/// What came of an import's pictures.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct PictureReport {
    /// How many were added.
    pub added: usize,
    /// A sentence for each that was not: whose it is, its address, and why.
    pub failed: Vec<String>,
}

impl Images {
    pub(super) fn note(&mut self, of: ImageOf, url: &str) {
        if !url.trim().is_empty() {
            self.0.entry(of).or_insert_with(|| url.trim().to_owned());
        }
    }
}

/// The address in an `image` of schema.org: a text, an `ImageObject`, or the first of a list, whose others are mostly its crops.
pub(crate) fn address_in(image: &Value) -> Option<&str> {
    match image.as_array() {
        Some(list) => list.iter().find_map(address_in),
        None => [image, &image["contentUrl"], &image["url"]].into_iter().find_map(Value::as_str),
    }
}

impl Checked {
    /// Adds the pictures, once the plan is carried out. What has pictures is left alone, unless it is to be updated.
    pub async fn import_pictures(&self, writer: &Writer, pictures: &Pictures, update: bool) -> PictureReport {
        let imports = stream::iter(&self.images.0).map(|(of, url)| async move {
            let (key, found) = self.pictured(*of, writer);
            let imported = match found {
                Some(of) => {
                    import(writer, pictures, of, url, update).await.map_err(|error| error.to_string())
                }
                None => Err("this node has not heard of it yet; import again".to_owned()),
            };
            imported
                .map_err(|why| format!("the picture {} of {} is left out: {why}", Quoted(url), Quoted(key)))
        });
        let mut report = PictureReport::default();
        for imported in imports.buffered(UPLOADS_MAX).collect::<Vec<_>>().await {
            match imported {
                Ok(is_added) => report.added += usize::from(is_added),
                Err(words) => report.failed.push(words),
            }
        }
        report
    }

    /// Its key, and what it is in the catalog.
    fn pictured(&self, of: ImageOf, writer: &Writer) -> (&str, Option<Pictured>) {
        let keyed =
            |kind, key: &str| writer.home().catalog_copy().read().keyed(writer.by().account, kind, key);
        match of {
            ImageOf::Event(nth) => {
                let event = &self.events[nth];
                let id = event.known.or_else(|| keyed(EntityKind::Event, &event.key).map(EventId));
                (&event.key, id.map(Pictured::Event))
            }
            ImageOf::Venue(nth) => {
                let key = &self.venues[nth].key;
                (key, keyed(EntityKind::Venue, key).map(VenueId).map(Pictured::Venue))
            }
        }
    }
}

/// Tells whether a picture was added.
async fn import(
    writer: &Writer,
    pictures: &Pictures,
    of: Pictured,
    url: &str,
    update: bool,
) -> Result<bool, AddError> {
    let mut album = Album::open(writer.clone(), of).await?;
    // An export names a rendition of a picture that is there, whose master would be another.
    if album.pictures().iter().any(|picture| !update || url.contains(&picture.hash.to_string())) {
        return Ok(false);
    }
    let master = pictures.download(url).await?;
    if album.picture(PictureHash::of(&master.file)).is_some() {
        return Ok(false);
    }
    let caption = Caption { role: Some(album.role_by_shape(&master)), ..Caption::default() };
    album.add(&pictures.store, None, master, caption).await?;
    Ok(true)
}
