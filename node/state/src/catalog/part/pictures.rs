//! Applies edits to [images](crate::catalog::pictures). An edit that changes nothing does not increment the
//! version.

use std::sync::Arc;

use super::{Step, Stop};
use crate::catalog::command::{Change, Outcome};
use crate::catalog::entity::Stamp;
use crate::catalog::pictures::{PictureEdit, Pictured};
use crate::catalog::showcase::Picture;

impl Step<'_, '_> {
    pub(super) fn edit_pictures(&mut self, of: Pictured, edit: &PictureEdit) -> Result<Outcome, Stop> {
        let version;
        match of {
            Pictured::Event(id) => {
                let mut event = self.event(id)?;
                version = self.edit_list(&mut event.stamp, &mut event.showcase.pictures, edit)?;
                self.tables.events.put(id.0, &event)?;
                self.changes.push(Change::Event(Arc::new(event)));
            }
            Pictured::Venue(id) => {
                let mut venue = self.venue(id)?;
                version = self.edit_list(&mut venue.stamp, &mut venue.pictures, edit)?;
                self.tables.venues.put(id.0, &venue)?;
                self.changes.push(Change::Venue(Arc::new(venue)));
            }
        }
        Ok(Outcome::Updated { version })
    }

    fn edit_list(
        &self,
        stamp: &mut Stamp,
        pictures: &mut Vec<Picture>,
        edit: &PictureEdit,
    ) -> Result<u64, Stop> {
        self.may_write(stamp, None)?;
        let edited = edit.applied(pictures)?;
        if edited != *pictures {
            *pictures = edited;
            self.touch(stamp);
        }
        Ok(stamp.version)
    }
}
