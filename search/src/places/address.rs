//! What follows from a venue's address: country, time zone, and a place on the map.

use std::collections::{BTreeMap, BTreeSet};

use parking_lot::Mutex;

use super::{Country, Locality, Point, PostalCode, Source, cities, codes, regions};
use crate::fold::fold;

/// A city is taken without asking if it has more than ten times the people of its namesakes.
const SURE_LEAD: u8 = 10;
/// How far from the middle of its city a venue may be.
const REACH_KM: f64 = 100.0;
/// The most places that a question names.
const RIVALS_MAX: usize = 4;
/// Of so many addresses the place is remembered, some 10 MB: the index and the feed ask for each event.
const REMEMBERED_MAX: usize = 32_768;

/// An address as far as it was said; the rest is empty.
#[derive(Debug, Clone, Copy, Default)]
pub struct Address<'a> {
    /// In any language.
    pub city: &'a str,
    /// State or region.
    pub region: &'a str,
    /// Two letters, ISO 3166.
    pub country: &'a str,
    /// Postal code.
    pub zip: &'a str,
}

/// Why nothing follows from an address.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Unsure {
    /// The tables have neither city nor code, or not together.
    #[error("must be said: it does not follow from this city and postal code")]
    Unknown,
    /// The labels of places that differ in country or time zone.
    #[error("must be said, as the place may be {}", .0.join(" / "))]
    Several(Vec<String>),
}

impl Address<'_> {
    /// The place, if all that it may be agree in country and time zone. A point or a zone that was said rules others out. Where
    /// only the country is known, and has one zone, the place has no name.
    ///
    /// # Errors
    /// [`Unsure`]: a wrong zone would print wrong times on tickets, so nothing is guessed.
    pub fn complete(&self, point: Option<Point>, zone: &str) -> Result<Locality, Unsure> {
        let mut places = self.places();
        places.retain(|place| point.zip(place.point).is_none_or(|(a, b)| a.distance_km(b) <= REACH_KM));
        prefer(&mut places, |place| place.zone.as_deref() == Some(zone));
        let Some(first) = places.first().cloned() else {
            let country = Country::new(self.country).ok_or(Unsure::Unknown)?;
            let zone = country.only_zone().ok_or(Unsure::Unknown)?.to_owned();
            return Ok(Locality { zone: Some(zone), ..Locality::new("", "", country, None) });
        };
        // Size does not outweigh a code or a region that may be a namesake's: Perth, Scotland.
        if self.zip.is_empty() {
            let region = fold(self.region);
            let is_first = region.is_empty() || first.is_in(&region) || region == fold(self.city);
            let is_open = !regions::may_hold(&region, &first);
            let is_possible = |place: &Locality| {
                // Parys goes by the name Paris, but not in its addresses.
                let is_called_so = fold(&place.city) == fold(self.city) || place.is_in(&region);
                !is_first && (is_open || is_called_so && regions::may_hold(&region, place))
            };
            places.retain(|place| place.size.saturating_add(SURE_LEAD) >= first.size || is_possible(place));
        }
        if places.iter().all(|place| (place.country, &place.zone) == (first.country, &first.zone)) {
            return Ok(if cities::is_zone_disputed(&first) {
                Locality { zone: None, ..first }
            } else {
                first
            });
        }
        Err(Unsure::Several(places.iter().take(RIVALS_MAX).map(Locality::label).collect()))
    }

    /// The middle of the postal code, else of the city.
    #[must_use]
    pub fn point(&self) -> Option<Point> {
        let zip = self.zip.parse().ok().filter(|_| self.country.eq_ignore_ascii_case("US"));
        zip.and_then(|zip| super::by_zip(zip).ok()?.point).or_else(|| self.remembered().1)
    }

    /// The city's first name in the tables, folded: `munich` for München. As it is written, if they lack it.
    #[must_use]
    pub fn first_name(&self) -> String {
        Self { zip: "", ..*self }.remembered().0
    }

    /// As the place of a listed venue; none without a country.
    #[must_use]
    pub fn listed(&self, point: Option<Point>) -> Option<Locality> {
        let country = Country::new(self.country)?;
        let region = if country == Country::US { self.region } else { "" };
        let place = Locality::new(self.city, region, country, point);
        Some(Locality { code: self.zip.to_owned(), source: Source::Venues, ..place })
    }

    fn remembered(&self) -> (String, Option<Point>) {
        static KNOWN: Mutex<BTreeMap<String, (String, Option<Point>)>> = Mutex::new(BTreeMap::new());
        let key = [self.city, self.region, self.country, self.zip].join("\n");
        if let Some(found) = KNOWN.lock().get(&key) {
            return found.clone();
        }
        let found = self
            .places()
            .first()
            .map_or_else(|| (fold(self.city), None), |place| (fold(&place.city), place.point));
        let mut known = KNOWN.lock();
        if known.len() >= REMEMBERED_MAX {
            known.clear();
        }
        known.insert(key, found.clone());
        found
    }

    /// The postal code and the countries that may have it: only one, if that stands before it as in `CH-8001`.
    fn code(&self) -> Option<(PostalCode, BTreeSet<Country>)> {
        let prefixed = codes::prefixed(self.zip).and_then(|(country, code)| {
            let (country, code) = (Country::new(country)?, PostalCode::new(code)?);
            code.countries().contains(&country).then(|| (code, BTreeSet::from([country])))
        });
        prefixed.or_else(|| {
            let code = PostalCode::new(self.zip)?;
            let countries = code.countries();
            Some((code, countries))
        })
    }

    /// Where it may be, the likeliest first.
    fn places(&self) -> Vec<Locality> {
        let (country, region) = (Country::new(self.country), fold(self.region));
        let is_possible = |other: Country| country.is_none_or(|country| country == other);
        let (_, mut cities) = cities::CityName::with_cities(self.city);
        cities.retain(|city| is_possible(city.country));
        // Only the states of the United States are written in one way.
        cities.retain(|city| {
            city.country != Country::US || super::state_code(&region).is_none() || city.is_in(&region)
        });
        prefer(&mut cities, |city| {
            !region.is_empty() && cities::is_in(&region, &city.region, None)
                || regions::is_same(&region, &city.region, city.country)
        });
        let Some((code, countries)) = self.code() else { return cities };
        let countries = countries.into_iter().filter(|country| is_possible(*country));
        let mut coded: Vec<Locality> = countries.filter_map(|country| code.place_in(country)).collect();
        let both = cities.iter().filter_map(|city| {
            let coded = coded.iter().find(|coded| coded.is_beside(city))?;
            let point = if coded.source == Source::Table { coded.point } else { city.point };
            Some(Locality { point, ..city.clone() })
        });
        let both: Vec<Locality> = both.collect();
        if !both.is_empty() {
            return both;
        }
        prefer(&mut coded, |place| !region.is_empty() && place.is_in(&region));
        // A village that the tables lack may have a namesake far away. The code knows better, once its country is known.
        match (cities.is_empty() || country.is_some(), coded.is_empty()) {
            (true, false) => {
                prefer(&mut coded, |place| place.source == Source::Table);
                coded.sort_by_key(|place| place.country != Country::US);
                // Or the code is mistyped.
                coded.extend(cities.into_iter().filter(Locality::is_well_known));
                coded
            }
            (false, false) if !cities.iter().any(Locality::is_well_known) => Vec::new(),
            (false, false) | (_, true) => cities,
        }
    }
}

/// Keeps those that fit, if any does.
fn prefer(places: &mut Vec<Locality>, fits: impl Fn(&Locality) -> bool) {
    if places.iter().any(&fits) {
        places.retain(fits);
    }
}
