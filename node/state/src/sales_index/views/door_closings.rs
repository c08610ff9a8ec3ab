//! Door rules by how long they admit, so that a box office knows how far back to look for open performances.
//!
//! The key is the closing time after the start, followed by the id of the performance or office. Door rules belong to
//! the venue, so the scope has no seller.

use marquee_ledger::{FatalError, OrganizationId};

use crate::sales_index::entries::Entries;
use crate::sales_index::{Direction, KeyRange, SalesIndex, Scope, View, bytes_at};

impl SalesIndex {
    /// Returns the longest time after a start for which any of a venue's stored door rules admits, in milliseconds.
    /// It is 0 without rules, and `None` while the index is incomplete.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt row.
    pub fn longest_admission_ms(&self, venue: u32) -> Result<Option<u64>, FatalError> {
        if !self.covers(&[venue])? {
            return Ok(None);
        }
        let mut rows =
            self.scan(View::DoorClosings, &[scope(venue)], &KeyRange::default(), Direction::Descending)?;
        let Some(longest) = rows.next().transpose()? else { return Ok(Some(0)) };
        Ok(Some(u64::from_be_bytes(bytes_at(longest.key(), 0)?)))
    }
}

pub(super) fn post(entries: &mut Entries, venue: u32, subject: u128, closes_ms_after: u64) {
    let closing = closes_ms_after.to_be_bytes();
    let subject = subject.to_be_bytes();
    entries.post(View::DoorClosings, scope(venue), &[closing.as_slice(), subject.as_slice()], Vec::new());
}

const fn scope(venue: u32) -> Scope {
    Scope::new(venue, OrganizationId(0))
}
