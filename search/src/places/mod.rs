//! Geocoding for postal codes and cities worldwide, with points and distances.
//!
//! A [`PlaceResolver`] resolves user input to a place. A postal code is matched against [`VenueLocations`] venues first,
//! then the tables, then its longest known prefix. An [`Address`] derives a venue's country, time zone and
//! coordinates. The tables are embedded in the binary (credits are in `data/README.md`), are searched in
//! place, and can be extended with [`geonames`].
//!
//! **Architecture invariant:** the tables differ between versions and nodes, so the replicated state machine
//! never reads them. Values derived from a street address are computed before the command is proposed.

mod address;
mod cache;
pub(crate) mod cities;
mod countries;
pub mod geonames;
mod postal_codes;
mod regions;
mod resolver;
mod table;
mod us;

pub use address::{Address, AddressResolutionError};
pub use cities::CityName;
pub use countries::Country;
pub use postal_codes::PostalCode;
pub(crate) use resolver::PostalCodeCache;
pub use resolver::{PlaceResolver, ResolvedPlace, UnknownPlace, VenueLocations, resolve_account_postal_code};
pub use us::{City, UnknownZip, Zip, ZipLocation, all_zips, by_zip};
pub(crate) use us::{state_code, state_name};

/// Mean radius of the Earth, in kilometers (IUGG).
const EARTH_RADIUS_KM: f64 = 6_371.008_8;

/// Lower bound for the length of one degree of latitude, in kilometers.
const KM_PER_DEG_MIN: f64 = 110.5;

/// The [size](Locality::size) assumed for a town whose population is unknown: 2,000 inhabitants.
const DEFAULT_TOWN_SIZE: u8 = 33;
/// The [size](Locality::size) from which a city counts as internationally known: 50,000 inhabitants.
const WELL_KNOWN_CITY_SIZE: u8 = 47;

/// Maximum distance at which two entries, such as a city and one of its postal codes, count as the same
/// place.
const SAME_PLACE_KM_MAX: f64 = 50.0;

/// Geographic coordinates.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Point {
    lat_deg: f64,
    lon_deg: f64,
}

impl Point {
    /// Creates a point from a latitude (−90 to 90) and longitude (−180 to 180) in degrees. Returns `None` if
    /// either is out of range.
    #[must_use]
    pub fn new(lat_deg: f64, lon_deg: f64) -> Option<Self> {
        let valid = (-90.0..=90.0).contains(&lat_deg) && (-180.0..=180.0).contains(&lon_deg);
        valid.then_some(Self { lat_deg, lon_deg })
    }

    /// Returns the latitude in degrees, positive to the north.
    #[must_use]
    pub fn lat_deg(self) -> f64 {
        self.lat_deg
    }

    /// Returns the longitude in degrees, positive to the east.
    #[must_use]
    pub fn lon_deg(self) -> f64 {
        self.lon_deg
    }

    /// Returns the great-circle distance to `other`, using the haversine formula. The error is up to 0.5%,
    /// because the Earth is not a sphere.
    #[must_use]
    pub fn distance_km(self, other: Self) -> f64 {
        let lat_a = self.lat_deg.to_radians();
        let lat_b = other.lat_deg.to_radians();
        let half_lat = (lat_b - lat_a) / 2.0;
        let half_lon = (other.lon_deg - self.lon_deg).to_radians() / 2.0;
        let h = half_lat.sin().powi(2) + lat_a.cos() * lat_b.cos() * half_lon.sin().powi(2);
        // For antipodal points, rounding can push `h` just above 1, outside the domain of the arcsine.
        2.0 * EARTH_RADIUS_KM * h.min(1.0).sqrt().asin()
    }

    /// Returns the [distance](Self::distance_km) to `other` if it is at most `radius_km`. This is much faster for
    /// points at distant latitudes.
    #[must_use]
    pub fn distance_within_km(self, other: Self, radius_km: f64) -> Option<f64> {
        if (self.lat_deg - other.lat_deg).abs() * KM_PER_DEG_MIN > radius_km {
            return None;
        }
        Some(self.distance_km(other)).filter(|km| *km <= radius_km)
    }
}

/// A city or a postal code area.
#[derive(Debug, Clone, PartialEq)]
pub struct Locality {
    /// The postal code as entered, or empty for a city.
    pub code: String,
    /// City name as spelled by venues there, or else by the tables.
    pub city: String,
    /// State or region. Empty unless street addresses use it or it distinguishes cities with the same name.
    pub region: String,
    /// Country. Territories served by the US Postal Service may count as the United States.
    pub country: Country,
    /// `None` for military post offices and for venues that no table can locate.
    pub point: Option<Point>,
    /// IANA time zone name.
    pub zone: Option<String>,
    /// Ten times the base-10 logarithm of the population: 60 for a million.
    pub size: u8,
    /// Origin of this entry.
    pub source: LocalitySource,
}

/// Origin of a locality, from most to least reliable.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum LocalitySource {
    /// The locality comes from the street address of a venue in the catalog.
    Venues,
    /// A geographic table has an exact entry.
    Table,
    /// A geographic table only has a postal code with the same prefix.
    Prefix,
}

impl Locality {
    fn new(city: &str, region: &str, country: Country, point: Option<Point>) -> Self {
        let code = String::new();
        let city = city.to_owned();
        let region = region.to_owned();
        Self {
            code,
            city,
            region,
            country,
            point,
            zone: None,
            size: DEFAULT_TOWN_SIZE,
            source: LocalitySource::Table,
        }
    }

    /// Returns a label that a [`PlaceResolver`] resolves back to this place: `Chicago, IL`, `01067 Dresden, DE`.
    #[must_use]
    pub fn label(&self) -> String {
        // Use the province for Canada, because `London, CA` would be parsed as a city in California.
        let needs_region =
            matches!(self.country.code(), "US" | "CA") || self.code.is_empty() && !self.is_well_known();
        let wider = if needs_region && !self.region.is_empty() { &self.region } else { self.country.code() };
        format!("{} {}, {wider}", self.code, self.city.replace(',', "")).trim_start().to_owned()
    }

    pub(crate) fn is_well_known(&self) -> bool {
        self.size >= WELL_KNOWN_CITY_SIZE
    }

    /// Returns whether the tables have a population figure, as they do for towns of 5,000 or more.
    pub(crate) fn has_known_population(&self) -> bool {
        self.size > DEFAULT_TOWN_SIZE
    }

    fn is_near(&self, other: &Self) -> bool {
        self.country == other.country
            && self.point.zip(other.point).is_some_and(|(a, b)| a.distance_km(b) <= SAME_PLACE_KM_MAX)
    }

    /// Returns whether a folded text names this locality's region or country.
    fn is_in_region_or_country(&self, said: &str) -> bool {
        cities::matches_region_or_country(said, &self.region, Some(self.country))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn distances_are_great_circle_distances() {
        let point = |lat, lon| Point::new(lat, lon).unwrap();
        let new_york = point(40.7128, -74.0060);
        let los_angeles = point(34.0522, -118.2437);
        assert!((new_york.distance_km(los_angeles) - 3_935.7).abs() < 1.0);
        assert!((point(0.0, 179.5).distance_km(point(0.0, -179.5)) - 111.19).abs() < 0.1);
        assert!((point(90.0, 0.0).distance_km(point(-90.0, 0.0)) - 20_015.1).abs() < 0.1);
        assert_eq!(new_york.distance_km(new_york), 0.0);
        for other in [los_angeles, point(-33.0, new_york.lon_deg())] {
            let km = new_york.distance_km(other);
            assert_eq!(new_york.distance_within_km(other, km), Some(km));
            assert_eq!(new_york.distance_within_km(other, km - 1.0), None);
        }
        assert_eq!(Point::new(90.1, 0.0), None);
        assert_eq!(Point::new(0.0, f64::NAN), None);
    }
}
