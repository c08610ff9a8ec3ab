//! Imports images by URL. They are downloaded after everything else is written, so an unreachable site does
//! not fail the rest of the import.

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

/// The first image URL found for each event or venue.
#[derive(Debug, Default)]
pub(super) struct Images(BTreeMap<ImageOf, String>);

/// An index into the events or venues of a `Checked`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum ImageOf {
    Event(usize),
    Venue(usize),
}

/// Result of importing images.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct PictureReport {
    /// Number of images added.
    pub added: usize,
    /// One message per failed image, with its URL, its event or venue, and the reason.
    pub failed: Vec<String>,
}

impl Images {
    pub(super) fn note(&mut self, of: ImageOf, url: &str) {
        if !url.trim().is_empty() {
            self.0.entry(of).or_insert_with(|| url.trim().to_owned());
        }
    }
}

/// Extracts the URL from a schema.org `image`: a string, an `ImageObject` or a list. Only the first URL of a
/// list is used, because the others are usually crops of it.
pub(crate) fn address_in(image: &Value) -> Option<&str> {
    match image.as_array() {
        Some(list) => list.iter().find_map(address_in),
        None => [image, &image["contentUrl"], &image["url"]].into_iter().find_map(Value::as_str),
    }
}

impl Checked {
    /// Downloads and adds the images after the plan has been applied. Events and venues that already have
    /// images are skipped unless `update` is set.
    pub async fn import_pictures(&self, writer: &Writer, pictures: &Pictures, update: bool) -> PictureReport {
        let imports = stream::iter(&self.images.0).map(|(of, url)| async move {
            let (key, found) = self.pictured(*of, writer);
            let imported = match found {
                Some(of) => {
                    import(writer, pictures, of, url, update).await.map_err(|error| error.to_string())
                }
                None => Err("it has not reached this node yet; run the import again".to_owned()),
            };
            imported.map_err(|why| format!("skipped the image {} of {}: {why}", Quoted(url), Quoted(key)))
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

    /// Returns the key of the event or venue, and its id if it is in the catalog.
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

/// Imports one image and returns whether it was added.
async fn import(
    writer: &Writer,
    pictures: &Pictures,
    of: Pictured,
    url: &str,
    update: bool,
) -> Result<bool, AddError> {
    let mut album = Album::open(writer.clone(), of).await?;
    // An exported URL points to a resized copy of an existing image. Its hash would differ after download, so
    // look for the hash in the URL.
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
