//! The signals and outcomes of past on-sales, from which the demand forecast learns. They affect no sale.
//!
//! An *on-sale* is the set of performances of one event at one venue whose sales open at the same time. The rows are
//! in the record table, so they move with their venue.

use marquee_schema::Stored;
use serde::Deserialize;

use crate::ids::{EventId, PerformanceId};
use crate::recovery::rollback;
use crate::store::error::FatalError;
use crate::store::read::Reader;
use crate::store::rows::{OfficeRows, group_scope};

/// Maximum number of records per venue. The on-sales that opened first are deleted first.
pub const RECORDS_PER_VENUE_MAX: usize = 100;

/// The signals of an on-sale just before it opened, and its outcome. A signal is `None` if it was unknown.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 10, fields = 9)]
pub struct OnSaleRecord {
    /// One of the performances, which identifies the venue.
    pub performance: PerformanceId,
    /// The event of the performances.
    pub event: EventId,
    /// The start of the sale, in Unix milliseconds.
    pub opens_at_ms: u64,
    /// Total capacity of the performances.
    pub seats: u64,
    /// Follows of the event, its performers and the venue.
    pub followers: Option<u64>,
    /// Requests for a reminder when the sale opens.
    pub reminders: Option<u64>,
    /// Seat map views of the event's performances that went on sale earlier.
    pub views: Option<u64>,
    /// Visits that the performances already had, which do not count toward `visitors`.
    pub earlier_visits: u64,
    /// Visitors in the first minutes of the sale. `None` until they are measured.
    pub visitors: Option<u64>,
}

/// Returns a record's item key, which orders a venue's records by time. The low half of an event's id is unique.
pub(crate) fn record_item(event: EventId, opens_at_ms: u64) -> u128 {
    (u128::from(opens_at_ms) << 64) | (event.0 & u128::from(u64::MAX))
}

impl Reader<'_> {
    /// Returns the record of an on-sale.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn on_sale(
        &self,
        venue: u32,
        event: EventId,
        opens_at_ms: u64,
    ) -> Result<Option<OnSaleRecord>, FatalError> {
        let Some(rows) = self.open_office_table()? else { return Ok(None) };
        rows.one(group_scope(venue), record_item(event, opens_at_ms))
    }

    /// Returns the on-sales with an outcome among at most `limit` records of the venues that this group sells. The
    /// records of the venues in `preferred` are read first.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn past_on_sales(&self, preferred: &[u32], limit: usize) -> Result<Vec<OnSaleRecord>, FatalError> {
        let Some(rows) = self.open_office_table()? else { return Ok(Vec::new()) };
        let mut venues: Vec<u32> = rollback::office_partitions(rows)?.into_iter().collect();
        venues.sort_by_cached_key(|venue| !preferred.contains(venue));
        // Leave room for every preferred venue.
        let per_venue = (limit / preferred.len().max(1)).max(1);
        let mut records = Vec::new();
        for venue in venues {
            let scope = group_scope(venue);
            let count = per_venue.min(limit - records.len());
            if count == 0 {
                break;
            }
            if self.migration_state(venue)?.is_selling() {
                for item in rows.items_down_from::<OnSaleRecord>(scope, u128::MAX, count)? {
                    records.extend(rows.one::<OnSaleRecord>(scope, item)?);
                }
            }
        }
        records.retain(|record| record.visitors.is_some());
        Ok(records)
    }
}
