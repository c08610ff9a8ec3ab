//! Venue locations in the in-memory catalog. Used only for listings: the geographic tables can differ between
//! nodes, so commands must not depend on them.

use std::collections::{BTreeMap, BTreeSet};

use marquee_ledger::VenueId;
use marquee_search::places::{
    Address, CityName, Country, Locality, PlaceResolver, Point, PostalCode, UnknownPlace, VenueLocations,
};

use super::cache::{CatalogIndex, IndexedVenue};
use super::entity::VenueDetails;
use super::query::{LocationFilter, PostalCodeArea};
use crate::organizations::{Capability, Resource};

impl VenueDetails {
    /// Returns the postal address to look up in the geographic tables.
    #[must_use]
    pub fn postal_address(&self) -> Address<'_> {
        Address { city: &self.city, region: &self.region, country: &self.country, zip: &self.zip }
    }

    /// Returns the venue's coordinates, falling back to the center of its postal code or city.
    #[must_use]
    pub fn coordinates(&self) -> Option<Point> {
        self.point
            .and_then(|point| Point::new(point.lat(), point.lon()))
            .or_else(|| self.postal_address().point())
    }
}

impl CatalogIndex {
    /// Returns a venue's position [on the map](VenueDetails::coordinates). The result is cached, so prefer this
    /// in loops over venues.
    #[must_use]
    pub fn venue_point(&self, venue: VenueId) -> Option<Point> {
        self.venues.get(&venue)?.point()
    }

    /// Builds a filter for the area around a postal code or city entered by a user.
    ///
    /// # Errors
    /// [`UnknownPlace`] if it matches neither a venue nor the geographic tables.
    pub fn location_filter(
        &self,
        text: &str,
        reader: PlaceResolver,
        radius_km: f64,
    ) -> Result<LocationFilter, UnknownPlace> {
        let place = reader.resolve(text, self)?.place;
        Ok(match place.point {
            None if place.code.is_empty() => {
                LocationFilter { city: Some(CityName::new(&place.label())), zip: None }
            }
            None => LocationFilter {
                city: None,
                zip: Some(PostalCodeArea { zip: place.code, centre: None, radius_km }),
            },
            centre => {
                // The same postal code can exist in several countries, so match on the code itself only if no
                // country is known.
                let is_open = reader.country.is_none() && place.code == text;
                let zip = if is_open { place.code } else { String::new() };
                LocationFilter { city: None, zip: Some(PostalCodeArea { zip, centre, radius_km }) }
            }
        })
    }

    /// Returns one locality per country and region: that of the oldest venue for which `fits` is true.
    fn localities(&self, fits: impl Fn(&IndexedVenue) -> bool) -> Vec<Locality> {
        let fitting = self.venues.values().rev().filter(|known| {
            fits(known) && self.allows(Capability::BePublic, Resource::Venue(known.venue.id))
        });
        let firsts: BTreeMap<_, _> =
            fitting.map(|known| ((&known.venue.facts.country, &known.venue.facts.region), known)).collect();
        firsts
            .values()
            .filter_map(|known| known.venue.facts.postal_address().to_venue_locality(known.point()))
            .collect()
    }
}

impl VenueLocations for CatalogIndex {
    fn with_code(&self, code: &PostalCode) -> Vec<Locality> {
        self.localities(|known| known.code.as_ref() == Some(code))
    }

    fn in_city(&self, city: &CityName) -> Vec<Locality> {
        self.localities(|known| known.is_in_city(city))
    }

    fn countries(&self) -> BTreeSet<Country> {
        self.venues.values().filter_map(|known| Country::new(&known.venue.facts.country)).collect()
    }
}

impl IndexedVenue {
    pub(super) fn point(&self) -> Option<Point> {
        *self.point.get_or_init(|| self.venue.facts.coordinates())
    }

    pub(super) fn is_in_city(&self, city: &CityName) -> bool {
        let facts = &self.venue.facts;
        let first_name = self.first_name.get_or_init(|| facts.postal_address().primary_city_name());
        city.matches_venue(&[&self.city, first_name], &facts.region, &facts.country)
    }
}
