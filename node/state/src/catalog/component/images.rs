//! Applies edits to [images](crate::catalog::images). An edit that changes nothing does not increment the
//! version.

use std::sync::Arc;

use super::{ApplyContext, ApplyError};
use crate::catalog::command::{Change, Outcome};
use crate::catalog::entity::EntityMetadata;
use crate::catalog::images::{ImageEdit, ImageOwner};
use crate::catalog::presentation::CatalogImage;

impl ApplyContext<'_, '_> {
    pub(super) fn edit_images(&mut self, of: ImageOwner, edit: &ImageEdit) -> Result<Outcome, ApplyError> {
        let version;
        match of {
            ImageOwner::Event(id) => {
                let mut event = self.event(id)?;
                version = self.edit_image_list(&mut event.stamp, &mut event.showcase.images, edit)?;
                self.tables.events.put(id.0, &event)?;
                self.changes.push(Change::Event(Arc::new(event)));
            }
            ImageOwner::Venue(id) => {
                let mut venue = self.venue(id)?;
                version = self.edit_image_list(&mut venue.stamp, &mut venue.images, edit)?;
                self.tables.venues.put(id.0, &venue)?;
                self.changes.push(Change::Venue(Arc::new(venue)));
            }
            ImageOwner::Organization(_) => return Err(crate::catalog::Refusal::UnknownImage.into()),
        }
        Ok(Outcome::Updated { version })
    }

    fn edit_image_list(
        &self,
        stamp: &mut EntityMetadata,
        images: &mut Vec<CatalogImage>,
        edit: &ImageEdit,
    ) -> Result<u64, ApplyError> {
        self.check_owner_and_version(stamp, None)?;
        let edited = edit.apply_to(images)?;
        if edited != *images {
            *images = edited;
            self.bump_version(stamp);
        }
        Ok(stamp.version)
    }
}
