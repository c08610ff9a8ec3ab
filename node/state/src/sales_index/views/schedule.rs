//! A venue's performances by the time at which their sales close, so that reports can skip the past ones.
//!
//! The key is that time, followed by the performance's id. The scope has no seller.

use marquee_ledger::{FatalError, OrganizationId, PerformanceId};

use crate::sales_index::entries::Entries;
use crate::sales_index::{Direction, IndexRow, IndexRows, KeyRange, SalesIndex, Scope, View, id_at};

impl SalesIndex {
    /// Returns a venue's performances that start or can still be sold at `from_ms` or later, or `None` while the index
    /// is incomplete.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt row.
    pub fn performances_open_from(
        &self,
        venue: u32,
        from_ms: u64,
    ) -> Result<Option<Vec<PerformanceId>>, FatalError> {
        if !self.covers(&[venue])? {
            return Ok(None);
        }
        rows_from(self, venue, from_ms)?
            .map(|row| performance_in(&row?))
            .collect::<Result<Vec<_>, _>>()
            .map(Some)
    }
}

pub(super) fn post(entries: &mut Entries, id: PerformanceId, closes_at_ms: u64) {
    let key: [&[u8]; 2] = [&closes_at_ms.to_be_bytes(), &id.0.to_be_bytes()];
    entries.post(View::Schedule, scope(id.partition()), &key, Vec::new());
}

pub(super) fn rows_from(index: &SalesIndex, venue: u32, from_ms: u64) -> Result<IndexRows, FatalError> {
    let keys = KeyRange::default().starting_at(&from_ms.to_be_bytes());
    index.scan(View::Schedule, &[scope(venue)], &keys, Direction::Ascending)
}

pub(super) fn performance_in(row: &IndexRow) -> Result<PerformanceId, FatalError> {
    id_at(row.key(), 8).map(PerformanceId)
}

const fn scope(venue: u32) -> Scope {
    Scope::new(venue, OrganizationId(0))
}
