//! The time zones and coordinates of all venues, copied from the catalog so that a search need not walk through it.

use std::sync::Arc;

use marquee_ledger::VenueId;
use marquee_search::places::Point;
use marquee_search::query::VenueZones;
use marquee_state::catalog::cache::CatalogIndex;

/// Where the venues of one catalog generation are.
pub(super) struct VenuePlaces {
    pub(super) zones: Arc<VenueZones>,
    points: Vec<(VenueId, Point)>,
}

impl VenuePlaces {
    pub(super) fn read(catalog: &CatalogIndex) -> Self {
        let ids = || catalog.venues_all().map(|venue| venue.id);
        Self {
            zones: Arc::new(ids().map(|id| (id.0, catalog.time_zone(id))).collect()),
            points: ids().filter_map(|id| Some((id, catalog.venue_point(id)?))).collect(),
        }
    }

    /// Returns the venue nearest to `point`, or the first of several at the same distance.
    pub(super) fn nearest(&self, point: Point) -> Option<VenueId> {
        let mut nearest = None;
        let mut nearest_km = f64::INFINITY;
        for (venue, at) in &self.points {
            if let Some(km) = point.distance_within_km(*at, nearest_km).filter(|km| *km < nearest_km) {
                nearest = Some(*venue);
                nearest_km = km;
            }
        }
        nearest
    }
}
