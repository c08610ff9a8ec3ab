//! Venue locations in the in-memory catalog. Used only for listings: the geographic tables can differ between
//! nodes, so commands must not depend on them.

use std::collections::{BTreeMap, BTreeSet};

use marquee_ledger::VenueId;
use marquee_search::places::{
    Address, CityName, Country, Listed, Locality, Point, PostalCode, Reader, UnknownPlace,
};

use super::copy::{CatalogIndex, KnownVenue};
use super::entity::VenueFacts;
use super::query::{NearZip, PlaceFilter};

impl VenueFacts {
    /// Returns the postal address to look up in the geographic tables.
    #[must_use]
    pub fn postal_address(&self) -> Address<'_> {
        Address { city: &self.city, region: &self.region, country: &self.country, zip: &self.zip }
    }

    /// Returns the venue's coordinates, falling back to the center of its postal code or city.
    #[must_use]
    pub fn on_the_map(&self) -> Option<Point> {
        self.point
            .and_then(|point| Point::new(point.lat(), point.lon()))
            .or_else(|| self.postal_address().point())
    }
}

impl CatalogIndex {
    /// Returns a venue's position [on the map](VenueFacts::on_the_map). The result is cached, so prefer this
    /// in loops over venues.
    #[must_use]
    pub fn venue_point(&self, venue: VenueId) -> Option<Point> {
        self.venues.get(&venue)?.point()
    }

    /// Builds a filter for the area around a postal code or city entered by a user.
    ///
    /// # Errors
    /// [`UnknownPlace`] if it matches neither a venue nor the geographic tables.
    pub fn around(&self, text: &str, reader: Reader, radius_km: f64) -> Result<PlaceFilter, UnknownPlace> {
        let place = reader.read(text, self)?.place;
        Ok(match place.point {
            None if place.code.is_empty() => {
                PlaceFilter { city: Some(CityName::new(&place.label())), zip: None }
            }
            None => {
                PlaceFilter { city: None, zip: Some(NearZip { zip: place.code, centre: None, radius_km }) }
            }
            centre => {
                // The same postal code can exist in several countries, so match on the code itself only if no
                // country is known.
                let is_open = reader.country.is_none() && place.code == text;
                let zip = if is_open { place.code } else { String::new() };
                PlaceFilter { city: None, zip: Some(NearZip { zip, centre, radius_km }) }
            }
        })
    }

    /// Returns one locality per country and region: that of the oldest venue for which `fits` is true.
    fn localities(&self, fits: impl Fn(&KnownVenue) -> bool) -> Vec<Locality> {
        let fitting = self.venues.values().rev().filter(|known| fits(known));
        let firsts: BTreeMap<_, _> =
            fitting.map(|known| ((&known.venue.facts.country, &known.venue.facts.region), known)).collect();
        firsts.values().filter_map(|known| known.venue.facts.postal_address().listed(known.point())).collect()
    }
}

impl Listed for CatalogIndex {
    fn with_code(&self, code: &PostalCode) -> Vec<Locality> {
        self.localities(|known| known.code.as_ref() == Some(code))
    }

    fn in_city(&self, city: &CityName) -> Vec<Locality> {
        self.localities(|known| known.is_in(city))
    }

    fn countries(&self) -> BTreeSet<Country> {
        self.venues.values().filter_map(|known| Country::new(&known.venue.facts.country)).collect()
    }
}

impl KnownVenue {
    pub(super) fn point(&self) -> Option<Point> {
        *self.point.get_or_init(|| self.venue.facts.on_the_map())
    }

    pub(super) fn is_in(&self, city: &CityName) -> bool {
        let facts = &self.venue.facts;
        let first_name = self.first_name.get_or_init(|| facts.postal_address().first_name());
        city.fits(&[&self.city, first_name], &facts.region, &facts.country)
    }
}
