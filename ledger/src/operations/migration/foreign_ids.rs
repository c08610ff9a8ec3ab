//! Finds the ids of other venues in a record.
//!
//! All venues of a group share its tables, and commands follow the ids in a record without checking their venue. Ids are
//! therefore observed while they are decoded, which covers every field of every record type.

use std::cell::Cell;

use crate::ids::{
    AllotmentId, CardId, CustomerId, HallId, HoldId, OfficeId, OrderId, PackageId, PerformanceId, TicketId,
    TillId,
};
use crate::store::error::FatalError;

thread_local! {
    /// Set during [`decode_for_venue`].
    static SEARCH: Cell<Option<Search>> = const { Cell::new(None) };
}

#[derive(Clone, Copy)]
struct Search {
    venue: u32,
    /// The venue of a foreign id, once one was decoded.
    found: Option<u32>,
}

/// Runs `decode`, and checks that every id that it decodes belongs to `venue` or to no venue.
///
/// # Errors
/// Returns the reason if decoding fails or meets an id of another venue.
pub fn decode_for_venue<T>(venue: u32, decode: impl FnOnce() -> Result<T, FatalError>) -> Result<T, String> {
    SEARCH.set(Some(Search { venue, found: None }));
    let decoded = decode();
    match SEARCH.take().and_then(|search| search.found) {
        Some(other) => Err(format!("it refers to venue {other}")),
        None => decoded.map_err(|error| error.to_string()),
    }
}

pub(crate) fn observe_decoded_id(prefix: &'static str, id: u128) {
    let Some(Search { venue, found: None }) = SEARCH.get() else { return };
    let owner = match prefix {
        // A branch's office is stored in another group, but sells for the venue.
        OfficeId::PREFIX | TillId::PREFIX if OfficeId(id).group().is_some() => OfficeId(id).venue(),
        AllotmentId::PREFIX
        | CardId::PREFIX
        | CustomerId::PREFIX
        | HallId::PREFIX
        | HoldId::PREFIX
        | OfficeId::PREFIX
        | OrderId::PREFIX
        | PackageId::PREFIX
        | PerformanceId::PREFIX
        | TicketId::PREFIX
        | TillId::PREFIX => OrderId(id).partition(),
        // This includes `VenueId`: every venue has a copy of a promo code that is valid at only one.
        _ => return,
    };
    // Cursors and placeholders use the lowest and the highest id.
    if ![venue, 0, u32::MAX].contains(&owner) {
        SEARCH.set(Some(Search { venue, found: Some(owner) }));
    }
}
