//! Where places are: postal codes and cities of the world, points and distances.
//!
//! A [`Reader`] says what somebody means by a text: a code finds the [`Listed`] venues that carry it, then the tables, then
//! its longest known prefix. An [`Address`] says what follows for a venue. The tables are part of the binary (`data/README.md`
//! credits them), are searched without being loaded, and are added to by [`geonames`].
//!
//! **Architecture invariant:** the tables differ between versions and nodes, so no rule of the replicated state asks them. What
//! follows from an address is found before the command is written.

mod address;
pub(crate) mod cities;
mod codes;
mod countries;
pub mod geonames;
mod reader;
mod regions;
mod table;
mod us;

pub use address::{Address, Unsure};
pub use cities::CityName;
pub use codes::PostalCode;
pub use countries::Country;
pub use reader::{Listed, Located, Reader, UnknownPlace, home};
pub use us::{City, NotAZip, Place, UnknownZip, Zip, all, by_city, by_zip, nearest, state_code, state_name};

/// The mean radius of the earth, in kilometres (IUGG).
const EARTH_RADIUS_KM: f64 = 6_371.008_8;

/// The sizes of a town whose people are not counted (2,000), and of one that is known abroad (50,000).
const TOWN_SIZE: u8 = 33;
const WELL_KNOWN_SIZE: u8 = 47;

/// So far apart may two tables, or a city and its codes, have the same place.
const BESIDE_KM: f64 = 50.0;

/// A point on the earth.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Point {
    lat_deg: f64,
    lon_deg: f64,
}

impl Point {
    /// The point at a latitude (−90 to 90) and longitude (−180 to 180), in degrees; `None` if they are no such.
    #[must_use]
    pub fn new(lat_deg: f64, lon_deg: f64) -> Option<Self> {
        let valid = (-90.0..=90.0).contains(&lat_deg) && (-180.0..=180.0).contains(&lon_deg);
        valid.then_some(Self { lat_deg, lon_deg })
    }

    /// The latitude in degrees, north positive.
    #[must_use]
    pub fn lat_deg(self) -> f64 {
        self.lat_deg
    }

    /// The longitude in degrees, east positive.
    #[must_use]
    pub fn lon_deg(self) -> f64 {
        self.lon_deg
    }

    /// The length of the great circle to `other`, by the haversine formula: exact to half a percent, as the earth is no
    /// sphere.
    #[must_use]
    pub fn distance_km(self, other: Self) -> f64 {
        let (lat_a, lat_b) = (self.lat_deg.to_radians(), other.lat_deg.to_radians());
        let half_lat = (lat_b - lat_a) / 2.0;
        let half_lon = (other.lon_deg - self.lon_deg).to_radians() / 2.0;
        let h = half_lat.sin().powi(2) + lat_a.cos() * lat_b.cos() * half_lon.sin().powi(2);
        // Rounding can lift antipodes a hair above 1, where the arcsine ends.
        2.0 * EARTH_RADIUS_KM * h.min(1.0).sqrt().asin()
    }
}

/// A city, or the area of a postal code, anywhere.
#[derive(Debug, Clone, PartialEq)]
pub struct Locality {
    /// The postal code as it was written; empty for a city.
    pub code: String,
    /// As venues there write it, else as the tables do.
    pub city: String,
    /// Empty unless addresses have it, or it tells namesakes apart.
    pub region: String,
    /// The territories that the post of the United States serves may count as that.
    pub country: Country,
    /// None for military post offices, and for venues that no table places.
    pub point: Option<Point>,
    /// Its name in the IANA database.
    pub zone: Option<String>,
    /// Ten times the logarithm of the population: 60 for a million.
    pub size: u8,
    /// How it is known.
    pub source: Source,
}

/// How a place is known, the surest first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Source {
    /// A listed venue is there.
    Venues,
    /// A table has it.
    Table,
    /// A table has a code that begins like it.
    Prefix,
}

impl Locality {
    fn new(city: &str, region: &str, country: Country, point: Option<Point>) -> Self {
        let (code, city, region) = (String::new(), city.to_owned(), region.to_owned());
        Self { code, city, region, country, point, zone: None, size: TOWN_SIZE, source: Source::Table }
    }

    /// `Chicago, IL`, `01067 Dresden, DE`: what a [`Reader`] reads as this place.
    #[must_use]
    pub fn label(&self) -> String {
        // `London, CA` would be read as California.
        let needs_region =
            matches!(self.country.code(), "US" | "CA") || self.code.is_empty() && !self.is_well_known();
        let wider = if needs_region && !self.region.is_empty() { &self.region } else { self.country.code() };
        format!("{} {}, {wider}", self.code, self.city.replace(',', "")).trim_start().to_owned()
    }

    pub(crate) fn is_well_known(&self) -> bool {
        self.size >= WELL_KNOWN_SIZE
    }

    /// Whether the tables count its people, as they do from 5,000 on.
    pub(crate) fn is_counted(&self) -> bool {
        self.size > TOWN_SIZE
    }

    fn is_beside(&self, other: &Self) -> bool {
        self.country == other.country
            && self.point.zip(other.point).is_some_and(|(a, b)| a.distance_km(b) <= BESIDE_KM)
    }

    /// Whether a folded text names its region or country.
    fn is_in(&self, said: &str) -> bool {
        cities::is_in(said, &self.region, Some(self.country))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn distances_are_those_of_the_globe() {
        let point = |lat, lon| Point::new(lat, lon).unwrap();
        let (new_york, los_angeles) = (point(40.7128, -74.0060), point(34.0522, -118.2437));
        assert!((new_york.distance_km(los_angeles) - 3_935.7).abs() < 1.0);
        assert!((point(0.0, 179.5).distance_km(point(0.0, -179.5)) - 111.19).abs() < 0.1);
        assert!((point(90.0, 0.0).distance_km(point(-90.0, 0.0)) - 20_015.1).abs() < 0.1);
        assert_eq!(new_york.distance_km(new_york), 0.0);
        assert_eq!(Point::new(90.1, 0.0), None);
        assert_eq!(Point::new(0.0, f64::NAN), None);
    }
}
