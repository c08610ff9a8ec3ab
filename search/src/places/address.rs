//! Derives the country, time zone and coordinates from a venue's street address.

use std::collections::{BTreeMap, BTreeSet};

use parking_lot::Mutex;

use super::{Country, Locality, LocalitySource, Point, PostalCode, cities, postal_codes, regions};
use crate::fold::fold;

/// A city name is unambiguous if the largest city's [size](Locality::size) exceeds the others' by more than
/// this, which means more than ten times the population.
const DECISIVE_SIZE_LEAD: u8 = 10;
/// Maximum distance between a venue and the center of its city.
const CITY_DISTANCE_KM_MAX: f64 = 100.0;
/// Maximum number of candidates listed in an ambiguity error.
const AMBIGUOUS_CANDIDATES_MAX: usize = 4;
/// Capacity of the address cache, about 10 MB. The index and the feed look up an address for every event.
const CACHE_CAPACITY: usize = 32_768;

/// A possibly incomplete street address. Unknown fields are empty.
#[derive(Debug, Clone, Copy, Default)]
pub struct Address<'a> {
    /// City name, in any language.
    pub city: &'a str,
    /// State or region.
    pub region: &'a str,
    /// Two-letter ISO 3166 code.
    pub country: &'a str,
    /// Postal code.
    pub zip: &'a str,
}

/// Error for an address whose country or time zone cannot be determined.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum AddressResolutionError {
    /// The city and postal code are unknown or do not match each other.
    #[error("is required: it cannot be determined from this city and postal code")]
    Unknown,
    /// The address matches places with different countries or time zones. Holds their labels.
    #[error("is required because the location could be {}", .0.join(" / "))]
    Several(Vec<String>),
}

impl Address<'_> {
    /// Resolves the address if all candidates agree on country and time zone. A given point or time zone
    /// narrows the candidates. If only the country is known and it has a single time zone, the result has no
    /// city name.
    ///
    /// # Errors
    /// Returns [`AddressResolutionError`] instead of guessing, because a wrong time zone would print wrong times on tickets.
    pub fn resolve(&self, point: Option<Point>, zone: &str) -> Result<Locality, AddressResolutionError> {
        let mut places = self.candidate_localities();
        places.retain(|place| {
            point.zip(place.point).is_none_or(|(a, b)| a.distance_km(b) <= CITY_DISTANCE_KM_MAX)
        });
        retain_if_any_match(&mut places, |place| place.zone.as_deref() == Some(zone));
        let Some(first) = places.first().cloned() else {
            let country = Country::new(self.country).ok_or(AddressResolutionError::Unknown)?;
            let zone = country.sole_time_zone().ok_or(AddressResolutionError::Unknown)?.to_owned();
            return Ok(Locality { zone: Some(zone), ..Locality::new("", "", country, None) });
        };
        // Drop much smaller cities with the same name, unless the address has a postal code or a region that
        // may refer to one of them, as in "Perth, Scotland".
        if self.zip.is_empty() {
            let region = fold(self.region);
            let is_first =
                region.is_empty() || first.is_in_region_or_country(&region) || region == fold(self.city);
            let is_open = !regions::could_be_region_of(&region, &first);
            let is_possible = |place: &Locality| {
                // Ignore towns that match only by an alternate name: the tables list "Paris" for Parys, but
                // no address there uses it.
                let is_called_so =
                    fold(&place.city) == fold(self.city) || place.is_in_region_or_country(&region);
                !is_first && (is_open || is_called_so && regions::could_be_region_of(&region, place))
            };
            places.retain(|place| {
                place.size.saturating_add(DECISIVE_SIZE_LEAD) >= first.size || is_possible(place)
            });
        }
        if places.iter().all(|place| (place.country, &place.zone) == (first.country, &first.zone)) {
            return Ok(if cities::has_conflicting_time_zones(&first) {
                Locality { zone: None, ..first }
            } else {
                first
            });
        }
        Err(AddressResolutionError::Several(
            places.iter().take(AMBIGUOUS_CANDIDATES_MAX).map(Locality::label).collect(),
        ))
    }

    /// Returns the center of the postal code area, or else of the city.
    #[must_use]
    pub fn point(&self) -> Option<Point> {
        let zip = self.zip.parse().ok().filter(|_| self.country.eq_ignore_ascii_case("US"));
        zip.and_then(|zip| super::by_zip(zip).ok()?.point).or_else(|| self.cached_lookup().1)
    }

    /// Returns the city's folded primary name from the tables: `munich` for München. An unknown city keeps
    /// its own name, folded.
    #[must_use]
    pub fn primary_city_name(&self) -> String {
        Self { zip: "", ..*self }.cached_lookup().0
    }

    /// Converts the address to the locality of a catalog venue. Returns `None` without a country.
    #[must_use]
    pub fn to_venue_locality(&self, point: Option<Point>) -> Option<Locality> {
        let country = Country::new(self.country)?;
        let region = if country == Country::US { self.region } else { "" };
        let place = Locality::new(self.city, region, country, point);
        Some(Locality { code: self.zip.to_owned(), source: LocalitySource::Venues, ..place })
    }

    fn cached_lookup(&self) -> (String, Option<Point>) {
        static KNOWN: Mutex<BTreeMap<String, (String, Option<Point>)>> = Mutex::new(BTreeMap::new());
        let key = [self.city, self.region, self.country, self.zip].join("\n");
        if let Some(found) = KNOWN.lock().get(&key) {
            return found.clone();
        }
        let found = self
            .candidate_localities()
            .first()
            .map_or_else(|| (fold(self.city), None), |place| (fold(&place.city), place.point));
        let mut known = KNOWN.lock();
        if known.len() >= CACHE_CAPACITY {
            known.clear();
        }
        known.insert(key, found.clone());
        found
    }

    /// Returns the postal code and the countries whose format it matches. A prefix, as in `CH-8001`, selects
    /// one country.
    fn parse_postal_code(&self) -> Option<(PostalCode, BTreeSet<Country>)> {
        let prefixed = postal_codes::split_country_prefix(self.zip).and_then(|(country, code)| {
            let country = Country::new(country)?;
            let code = PostalCode::new(code)?;
            code.candidate_countries().contains(&country).then(|| (code, BTreeSet::from([country])))
        });
        prefixed.or_else(|| {
            let code = PostalCode::new(self.zip)?;
            let countries = code.candidate_countries();
            Some((code, countries))
        })
    }

    /// Returns the candidate localities, most likely first.
    #[must_use]
    pub fn candidate_localities(&self) -> Vec<Locality> {
        let country = Country::new(self.country);
        let region = fold(self.region);
        let is_possible = |other: Country| country.is_none_or(|country| country == other);
        let (_, mut cities) = cities::CityName::parse_with_matches(self.city);
        cities.retain(|city| is_possible(city.country));
        // Filter strictly only by US state: other regions have no standard spelling.
        cities.retain(|city| {
            city.country != Country::US
                || super::state_code(&region).is_none()
                || city.is_in_region_or_country(&region)
        });
        retain_if_any_match(&mut cities, |city| {
            !region.is_empty() && cities::matches_region_or_country(&region, &city.region, None)
                || regions::is_same_region(&region, &city.region, city.country)
        });
        let Some((code, countries)) = self.parse_postal_code() else { return cities };
        let countries = countries.into_iter().filter(|country| is_possible(*country));
        let mut coded: Vec<Locality> =
            countries.filter_map(|country| code.locate_in_country(country)).collect();
        let both = cities.iter().filter_map(|city| {
            let coded = coded.iter().find(|coded| coded.is_near(city))?;
            let point = if coded.source == LocalitySource::Table { coded.point } else { city.point };
            Some(Locality { point, ..city.clone() })
        });
        let both: Vec<Locality> = both.collect();
        if !both.is_empty() {
            return both;
        }
        retain_if_any_match(&mut coded, |place| !region.is_empty() && place.is_in_region_or_country(&region));
        // A village missing from the tables may share its name with a distant place, so prefer the postal
        // code if the country is known.
        match (cities.is_empty() || country.is_some(), coded.is_empty()) {
            (true, false) => {
                retain_if_any_match(&mut coded, |place| place.source == LocalitySource::Table);
                coded.sort_by_key(|place| place.country != Country::US);
                // Keep well-known cities as candidates in case the postal code is mistyped.
                coded.extend(cities.into_iter().filter(Locality::is_well_known));
                coded
            }
            (false, false) if !cities.iter().any(Locality::is_well_known) => Vec::new(),
            (false, false) | (_, true) => cities,
        }
    }
}

/// Keeps only the matching places, unless none match.
fn retain_if_any_match(places: &mut Vec<Locality>, fits: impl Fn(&Locality) -> bool) {
    if places.iter().any(&fits) {
        places.retain(fits);
    }
}
