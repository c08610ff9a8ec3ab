//! Looks up cities by name, in any language in the tables.

use std::cmp::Reverse;

use jiff::Timestamp;
use jiff::tz::TimeZone;

use super::{Country, Locality, regions, state_code, table, us};
use crate::fold::fold;

/// Subtracted from a city's logarithmic [size](Locality::size) if only an alternate name matches. The city
/// then ranks as if it had a third of its population.
const ALTERNATE_NAME_PENALTY: u8 = 5;

/// Timestamps in January and July at which the offsets of two time zones are compared.
const OFFSET_SAMPLE_TIMES_MS: [i64; 2] = [1_800_000_000_000, 1_815_000_000_000];

/// Maximum number of words in the name of a state or country that follows a city without a comma.
const REGION_WORDS_MAX: usize = 3;

/// Folded everyday names that the tables lack, each with a city and its state.
const NICKNAMES: &[(&[&str], &str)] = &[
    (&["nyc", "ny", "big apple"], "new york,ny"),
    (&["la"], "los angeles,ca"),
    (&["sf", "san fran", "bay area", "sf bay area", "san francisco bay area"], "san francisco,ca"),
    (&["east bay"], "oakland,ca"),
    (&["dc"], "washington,dc"),
    (&["philly"], "philadelphia,pa"),
    (&["vegas"], "las vegas,nv"),
    (&["atl"], "atlanta,ga"),
    (&["slc", "salt lake"], "salt lake city,ut"),
    (&["twin cities", "mpls"], "minneapolis,mn"),
    (&["beantown"], "boston,ma"),
    (&["mile high city"], "denver,co"),
    (&["windy city", "chi town"], "chicago,il"),
    (&["motor city"], "detroit,mi"),
    (&["big easy"], "new orleans,la"),
    (&["cdmx"], "mexico city,mx"),
];

/// A city name as entered by a user: `Portland, ME`, `Londres`, `Paris, France`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CityName {
    /// The folded name.
    pub(crate) name: String,
    /// The folded state, region or country, if given.
    region: Option<String>,
    /// Folded primary name and country of the largest city with this name.
    pub(crate) known_as: Option<(String, Country)>,
}

impl CityName {
    /// Parses a city name, optionally followed by a state, region or country.
    #[must_use]
    pub fn new(text: &str) -> Self {
        Self::parse_as_typed(text).0
    }

    /// Like [`parse_with_matches`](Self::parse_with_matches), but also reads a nickname, and a region without a comma.
    pub(super) fn parse_as_typed(text: &str) -> (Self, Vec<Locality>) {
        let folded = fold(text);
        if let Some((_, city)) = NICKNAMES.iter().find(|(names, _)| names.contains(&folded.as_str())) {
            return Self::parse_with_matches(city);
        }
        let whole = Self::parse_with_matches(text);
        if !whole.1.is_empty() || text.contains(',') {
            return whole;
        }
        let spaces = folded.rmatch_indices(' ').take(REGION_WORDS_MAX);
        let mut readings =
            spaces.map(|(at, _)| Self::parse_with_matches(&format!("{},{}", &folded[..at], &folded[at..])));
        readings.find(|(_, cities)| !cities.is_empty()).unwrap_or(whole)
    }

    /// Parses a name, with any region after a comma, and also returns the matching cities, largest first.
    pub(super) fn parse_with_matches(text: &str) -> (Self, Vec<Locality>) {
        let mut parts = text.split(',').map(fold);
        let name = parts.next().unwrap_or_default();
        let region = parts.find(|part| !part.is_empty());
        let mut cities = find_by_name(&name);
        cities.retain(|city| region.as_ref().is_none_or(|said| city.is_in_region_or_country(said)));
        let known_as = cities.first().map(|city| (fold(&city.city), city.country));
        (Self { name, region, known_as }, cities)
    }

    /// Returns whether a venue is in this city. `names` are the folded names of the venue's city: its own
    /// spelling and [the primary name](super::Address::primary_city_name).
    #[must_use]
    pub fn matches_venue(&self, names: &[&str], region: &str, country: &str) -> bool {
        let country = Country::new(country);
        let is_known =
            |(name, of): &(String, Country)| names.contains(&name.as_str()) && country == Some(*of);
        let is_known = self.known_as.as_ref().is_some_and(is_known);
        // A venue's region is optional.
        let is_there =
            |said: &String| matches_region_or_country(said, region, country) || is_known && region.is_empty();
        (is_known || names.contains(&self.name.as_str())) && self.region.as_ref().is_none_or(is_there)
    }
}

/// Returns the cities with a folded name, largest first.
pub(crate) fn find_by_name(name: &str) -> Vec<Locality> {
    let mut cities: Vec<Locality> = Vec::new();
    let spellings = saint_spellings(name);
    let of_tables =
        table::all_tables().flat_map(|table| spellings.iter().flat_map(move |name| table.rows_for_key(name)));
    for mut city in of_tables.chain(us::city_localities(name)) {
        if !spellings.contains(&fold(&city.city)) {
            city.size = city.size.saturating_sub(ALTERNATE_NAME_PENALTY);
        }
        cities.push(city);
    }
    cities.sort_by_key(|city| Reverse(city.size));
    let mut distinct: Vec<Locality> = Vec::new();
    for city in cities {
        let is_same = |known: &Locality| {
            known.is_near(&city) && (known.region == city.region || city.country != Country::US)
        };
        if !distinct.iter().any(is_same) {
            distinct.push(city);
        }
    }
    distinct
}

/// Returns whether the tables disagree on the time zone of a US town. Each table has errors near zone
/// boundaries.
pub(super) fn has_conflicting_time_zones(place: &Locality) -> bool {
    let clocks = |town: &Locality| {
        let zone = TimeZone::get(town.zone.as_ref()?).ok()?;
        Some(
            OFFSET_SAMPLE_TIMES_MS
                .map(|ms| Timestamp::from_millisecond(ms).ok().map(|at| zone.to_offset(at))),
        )
    };
    if place.country != Country::US {
        return false;
    }
    let name = fold(&place.city);
    let own = clocks(place);
    let towns =
        table::all_tables().flat_map(|table| table.rows_for_key(&name)).chain(us::city_localities(&name));
    let same = towns.filter(|town| town.region == place.region && town.is_near(place));
    same.filter_map(|town| clocks(&town)).any(|other| Some(other) != own)
}

/// Returns the largest cities that have a name with this prefix, labeled with that name.
pub(crate) fn find_by_prefix(folded: &str, most: usize) -> Vec<String> {
    let mut found: Vec<_> = table::all_tables().flat_map(|table| table.rows_with_prefix(folded)).collect();
    found.retain(|(_, city)| city.is_well_known());
    found.sort_by_key(|(_, city)| Reverse(city.size));
    found.dedup_by(|(_, a), (_, b)| a.point == b.point);
    found.into_iter().take(most).map(|(name, city)| format!("{name}, {}", city.country)).collect()
}

/// Returns whether `said`, which is folded user input, is a name or code of `region` or `country`.
pub(super) fn matches_region_or_country(said: &str, region: &str, country: Option<Country>) -> bool {
    fold(region) == said
        || state_code(said).is_some_and(|state| state_code(region) == Some(state))
        || country.is_some_and(|country| regions::is_same_region(said, region, country))
        || country.is_some() && Country::from_name(said) == country
}

fn saint_spellings(name: &str) -> Vec<String> {
    match name.split_once(' ') {
        Some(("st" | "saint" | "sankt", rest)) => {
            ["st", "saint", "sankt"].map(|saint| format!("{saint} {rest}")).into()
        }
        Some(_) | None => vec![name.to_owned()],
    }
}
