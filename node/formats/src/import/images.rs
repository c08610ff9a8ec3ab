//! Imports images by URL. They are downloaded after everything else is written, so an unreachable site does
//! not fail the rest of the import.

use std::collections::BTreeMap;

use crate::json_document::JsonValue;

/// The first image URL found for each event or venue.
#[derive(Debug, Default)]
pub struct ImageUrls(pub BTreeMap<ImportedItem, String>);

/// An index into the events or venues of a `CheckedImport`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum ImportedItem {
    /// An index into `CheckedImport::events`.
    Event(usize),
    /// An index into `CheckedImport::venues`.
    Venue(usize),
}

impl ImageUrls {
    /// Records an item's image URL, unless the URL is blank or the item already has one.
    pub fn add(&mut self, of: ImportedItem, url: &str) {
        if !url.trim().is_empty() {
            self.0.entry(of).or_insert_with(|| url.trim().to_owned());
        }
    }
}

/// Extracts the URL from a schema.org `image`: a string, an `ImageObject` or a list. Only the first URL of a
/// list is used, because the others are usually crops of it.
pub(crate) fn extract_image_url(image: JsonValue<'_>) -> Option<&str> {
    let member = |name: &str| image.get(name)?.as_str();
    image
        .as_str()
        .or_else(|| member("contentUrl"))
        .or_else(|| member("url"))
        .or_else(|| image.items().find_map(extract_image_url))
}
