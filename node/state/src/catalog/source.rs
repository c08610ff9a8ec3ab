//! Read access to the catalog, for code below the cluster layer.

use marquee_ledger::store::tables::AreaCount;
use marquee_ledger::{HallId, PerformanceId};

use super::CatalogCache;
use super::seat_map::SeatMap;

/// A node's view of the catalog.
pub trait CatalogSource: Sync {
    /// Returns the node's copy of the catalog.
    fn catalog(&self) -> &CatalogCache;

    /// Returns one version of a hall's seat map, or `None` if this node lacks it.
    ///
    /// # Errors
    /// Returns a message if reading the state fails.
    fn stored_seat_map(&self, hall: HallId, version: u32) -> Result<Option<SeatMap>, String>;

    /// Returns the counts of a performance's areas, or `None` if this node has no replica of its venue.
    ///
    /// # Errors
    /// Returns a message if reading the state fails.
    fn stored_area_counts(&self, id: PerformanceId) -> Result<Option<Vec<AreaCount>>, String>;
}
