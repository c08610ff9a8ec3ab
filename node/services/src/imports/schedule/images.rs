//! Imports images by URL. They are downloaded after everything else is written, so an unreachable site does not fail
//! the rest of the import.

use futures_util::{StreamExt, stream};
use marquee_formats::import::check::CheckedImport;
use marquee_formats::import::images::ImportedItem;
use marquee_ledger::{EventId, VenueId};
use marquee_state::catalog::EntityKind;
use marquee_state::catalog::images::{ImageMetadataEdit, ImageOwner};
use marquee_state::catalog::presentation::ImageHash;
use marquee_state::quoted::QuotedText;

use crate::catalog::CatalogWriter;
use crate::catalog::images::{AddImageError, Album, ImageService, MAX_CONCURRENT_UPLOADS};

/// Result of importing images.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct ImageImportReport {
    /// Number of images added.
    pub added: usize,
    /// One message per failed image, with its URL, its event or venue, and the reason.
    pub failed: Vec<String>,
}

/// Downloads and adds the images after the plan has been applied. Events and venues that already have
/// images are skipped unless `update` is set.
pub async fn import_images(
    checked: &CheckedImport,
    writer: &CatalogWriter,
    images: &ImageService,
    update: bool,
) -> ImageImportReport {
    let imports = checked.images.0.iter().map(|(of, url)| async move {
        let (key, found) = resolve_image_owner(checked, *of, writer);
        let imported = match found {
            Some(of) => {
                import_image(writer, images, of, url, update).await.map_err(|error| error.to_string())
            }
            None => Err("it has not reached this node yet; run the import again".to_owned()),
        };
        imported.map_err(|why| format!("skipped the image {} of {}: {why}", QuotedText(url), QuotedText(key)))
    });
    // Collect the futures first: a stream that holds the closure would not be `Send`.
    let imports: Vec<_> = imports.collect();
    let mut report = ImageImportReport::default();
    for imported in stream::iter(imports).buffered(MAX_CONCURRENT_UPLOADS).collect::<Vec<_>>().await {
        match imported {
            Ok(is_added) => report.added += usize::from(is_added),
            Err(words) => report.failed.push(words),
        }
    }
    report
}

/// Reports every image as skipped.
pub(super) fn skip_images(checked: &CheckedImport) -> ImageImportReport {
    let skip =
        |url: &String| format!("skipped the image {}: this import downloads no images", QuotedText(url));
    ImageImportReport { added: 0, failed: checked.images.0.values().map(skip).collect() }
}

/// Returns the key of the event or venue, and its id if it is in the catalog.
fn resolve_image_owner<'c>(
    checked: &'c CheckedImport,
    of: ImportedItem,
    writer: &CatalogWriter,
) -> (&'c str, Option<ImageOwner>) {
    let keyed = |kind, key: &str| {
        writer.replica().catalog_cache().read().id_by_external_key(writer.actor().account, kind, key)
    };
    match of {
        ImportedItem::Event(nth) => {
            let event = &checked.events[nth];
            let id = event.known.or_else(|| keyed(EntityKind::Event, &event.key).map(EventId));
            (&event.key, id.map(ImageOwner::Event))
        }
        ImportedItem::Venue(nth) => {
            let key = &checked.venues[nth].key;
            (key, keyed(EntityKind::Venue, key).map(VenueId).map(ImageOwner::Venue))
        }
    }
}

/// Imports one image and returns whether it was added.
async fn import_image(
    writer: &CatalogWriter,
    images: &ImageService,
    of: ImageOwner,
    url: &str,
    update: bool,
) -> Result<bool, AddImageError> {
    let mut album = Album::open(writer.clone(), of).await?;
    // An exported URL points to a resized copy of an existing image. Its hash would differ after download, so
    // look for the hash in the URL.
    if album.images().iter().any(|image| !update || url.contains(&image.hash.to_string())) {
        return Ok(false);
    }
    let master = images.download(url).await?;
    if album.image(ImageHash::from_content(&master.file)).is_some() {
        return Ok(false);
    }
    let caption =
        ImageMetadataEdit { role: Some(album.role_by_shape(&master)), ..ImageMetadataEdit::default() };
    album.add(&images.store, None, master, caption).await?;
    Ok(true)
}
