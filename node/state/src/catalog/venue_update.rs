//! The progress of passing a venue's change on to its performances.

use marquee_ledger::PerformanceId;
use marquee_ledger::change::VenueChange;
use marquee_schema::Stored;
use serde::Deserialize;

/// The number of performances that one command updates from feature level 17 on. It affects hashed state.
pub const VENUE_UPDATE_BATCH_SIZE: usize = 20;

/// The remaining work, in the order of performance ids. It is stored in the venue's row, so it moves with the venue.
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 17, fields = 3)]
pub struct VenueUpdate {
    /// The first performance that has yet to inherit the tax.
    pub tax_from: Option<PerformanceId>,
    /// The first performance whose ticket holders have yet to be notified.
    pub notice_from: Option<PerformanceId>,
    /// The subject of those notifications.
    pub notice: Option<VenueChange>,
}
