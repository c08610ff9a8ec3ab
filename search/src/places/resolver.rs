//! Resolves user input to a place. Used by search, lists, the feed and accounts.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::sync::{Arc, LazyLock};

use super::cache::BoundedCache;
use super::{
    CityName, Country, Locality, LocalitySource, Point, PostalCode, UnknownZip, by_zip, cities, postal_codes,
    table,
};
use crate::fold::fold;

/// Bonuses added to a city's [size](Locality::size). They multiply its population by 1,000 if it has venues,
/// by 30 if it is near the user, and by 2 if it is in the user's country.
const HAS_VENUES_BONUS: u32 = 30;
const NEARBY_BONUS: u32 = 15;
const SAME_COUNTRY_BONUS: u32 = 3;
const NEARBY_RADIUS_KM: f64 = 200.0;

/// Maximum number of alternatives returned.
const ALTERNATIVES_MAX: usize = 3;
/// Maximum number of words in a place query.
const WORDS_MAX: usize = 10;

/// A [`PostalCodeCache`] holds up to twice as many results, a few megabytes.
const RECENT_CODES: usize = 4_096;
/// Results for longer texts are not cached.
const CACHED_TEXT_BYTES_MAX: usize = 64;

/// Recent results of [`PlaceResolver::resolve_postal_code`] for one version of a catalog.
#[derive(Default)]
pub struct PostalCodeCache(BoundedCache<PostalCodeQuery, Result<ResolvedPlace, UnknownPlace>, RECENT_CODES>);

/// All inputs of a postal code lookup except the catalog.
#[derive(PartialEq, Eq, Hash)]
struct PostalCodeQuery {
    text: String,
    country: Option<Country>,
    /// Increases when the operator's table is loaded.
    table_count: usize,
}

/// Provides the locations of a catalog's venues.
pub trait VenueLocations {
    /// Returns the localities of venues with this postal code, at least one per country.
    fn with_code(&self, code: &PostalCode) -> Vec<Locality>;
    /// Returns the localities of venues in cities with this name, at least one per city.
    fn in_city(&self, city: &CityName) -> Vec<Locality>;
    /// Returns the countries that have venues.
    fn countries(&self) -> BTreeSet<Country>;
    /// Returns the cache for the current venues, if there is one. It must be replaced when a venue changes.
    fn postal_code_cache(&self) -> Option<Arc<PostalCodeCache>> {
        None
    }
}

/// An empty catalog, for lookups that use only the tables.
impl VenueLocations for () {
    fn with_code(&self, _code: &PostalCode) -> Vec<Locality> {
        Vec::new()
    }

    fn in_city(&self, _city: &CityName) -> Vec<Locality> {
        Vec::new()
    }

    fn countries(&self) -> BTreeSet<Country> {
        BTreeSet::new()
    }

    fn postal_code_cache(&self) -> Option<Arc<PostalCodeCache>> {
        static CACHE: LazyLock<Arc<PostalCodeCache>> = LazyLock::new(Arc::default);
        Some(Arc::clone(&*CACHE))
    }
}

/// Resolves place names for one user. The user's context only disambiguates places with the same name or
/// code.
#[derive(Debug, Clone, Copy, Default)]
pub struct PlaceResolver {
    /// The user's country, derived from the browser language.
    pub country: Option<Country>,
    /// The user's approximate location.
    pub near: Option<Point>,
}

/// Result of resolving a place.
#[derive(Debug, Clone, PartialEq)]
pub struct ResolvedPlace {
    /// The most likely match.
    pub place: Locality,
    /// Up to three alternatives with the same name or code. Each can be selected by its
    /// [label](Locality::label).
    pub others: Vec<Locality>,
}

/// Error for text that matches no place.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum UnknownPlace {
    /// The text is five digits, but not a postal code in the United States, the user's country or any country
    /// with venues.
    #[error("{0}; for another country, add its code, as in 10115 DE")]
    Zip(UnknownZip),
    /// Any other unknown text that contains a digit.
    #[error("this postal code is not known; try a city")]
    Code,
    /// Unknown text without a digit.
    #[error("this place is not known; try a postal code or a city near it")]
    City,
}

impl PlaceResolver {
    /// Resolves a postal code or a city: `SW7 2AP`, `10115 Berlin`, `DE-10115`, `Londres`, `Portland, ME`.
    ///
    /// # Errors
    /// Returns the [`UnknownPlace`] variant that matches the form of the text.
    pub fn resolve(self, text: &str, listed: &dyn VenueLocations) -> Result<ResolvedPlace, UnknownPlace> {
        if text.contains(char::is_numeric) {
            return self
                .resolve_postal_code(text, listed)
                .or_else(|unknown| self.resolve_city(text, listed).ok_or(unknown));
        }
        // A town that only a venue names can be followed by its region too.
        let diverged = || text.trim().rsplit_once(' ').map(|(city, region)| format!("{city},{region}"));
        self.resolve_city(text, listed)
            .or_else(|| self.resolve_city(&diverged()?, listed))
            .ok_or(UnknownPlace::City)
    }

    /// Resolves a postal code, optionally preceded or followed by its country, state or city.
    ///
    /// # Errors
    /// Returns [`UnknownPlace::Zip`] with similar ZIP codes, or [`UnknownPlace::Code`].
    pub fn resolve_postal_code(
        self,
        text: &str,
        listed: &dyn VenueLocations,
    ) -> Result<ResolvedPlace, UnknownPlace> {
        let resolve = || self.resolve_postal_code_uncached(text, listed);
        let Some(cache) = listed.postal_code_cache().filter(|_| text.len() <= CACHED_TEXT_BYTES_MAX) else {
            return resolve();
        };
        let query = PostalCodeQuery {
            text: text.to_owned(),
            country: self.country,
            table_count: table::all_tables().count(),
        };
        cache.0.get_or_compute(query, resolve)
    }

    fn resolve_postal_code_uncached(
        self,
        text: &str,
        listed: &dyn VenueLocations,
    ) -> Result<ResolvedPlace, UnknownPlace> {
        for (written, beside) in split_code_and_qualifier(text) {
            let Some(code) = PostalCode::new(&written) else { continue };
            let mut places = self.localities_for_code(&code, &beside, listed);
            let written =
                if code.to_us_zip().is_some() { code.as_str().to_owned() } else { written.to_uppercase() };
            places
                .iter_mut()
                .filter(|place| place.code.is_empty())
                .for_each(|place| place.code.clone_from(&written));
            if let Some(located) =
                ResolvedPlace::from_candidates(places, |other| other.source != LocalitySource::Prefix)
            {
                return Ok(located);
            }
        }
        let unknown = PostalCode::new(text).and_then(|code| by_zip(code.to_us_zip()?).err());
        Err(unknown.map_or(UnknownPlace::Code, UnknownPlace::Zip))
    }

    /// Resolves a city, optionally followed by its state or country.
    #[must_use]
    pub fn resolve_city(self, text: &str, listed: &dyn VenueLocations) -> Option<ResolvedPlace> {
        let (name, mut cities) = CityName::parse_as_typed(text);
        for own in listed.in_city(&name) {
            let is_same = |city: &&mut Locality| {
                city.is_near(&own)
                    && (own.country != Country::US
                        || own.region.is_empty()
                        || city.is_in_region_or_country(&fold(&own.region)))
            };
            match cities.iter_mut().find(is_same) {
                // Keep the city center as the location, but use the venue's spelling, which users see
                // everywhere else.
                Some(city) => (city.city, city.source) = (own.city, LocalitySource::Venues),
                None => cities.push(Locality { code: String::new(), ..own }),
            }
        }
        cities.sort_by_cached_key(|city| {
            let is_near =
                self.near.zip(city.point).is_some_and(|(a, b)| a.distance_km(b) <= NEARBY_RADIUS_KM);
            let gains = HAS_VENUES_BONUS * u32::from(city.source == LocalitySource::Venues)
                + NEARBY_BONUS * u32::from(is_near)
                + SAME_COUNTRY_BONUS * u32::from(self.country == Some(city.country));
            Reverse(u32::from(city.size) + gains)
        });
        ResolvedPlace::from_candidates(cities, |other| {
            other.source == LocalitySource::Venues || other.is_well_known() && fold(&other.city) == name.name
        })
    }

    /// Returns the postal code to store in an account. Appends the country if [`resolve_account_postal_code`] would not resolve the
    /// code correctly without it.
    #[must_use]
    pub fn qualify_account_postal_code(self, text: &str, listed: &dyn VenueLocations) -> String {
        let text = text.trim();
        let Ok(ResolvedPlace { place, others }) = self.resolve_postal_code(text, listed) else {
            return text.to_owned();
        };
        // Prefer the user's own country, even if a venue abroad has the same code.
        let meant = others.iter().find(|other| Some(other.country) == self.country).unwrap_or(&place);
        match resolve_account_postal_code(text) {
            Some(home) if home.country == meant.country => text.to_owned(),
            Some(_) | None => format!("{} {}", meant.code, meant.country),
        }
    }

    /// Returns the localities for a code, most likely first.
    fn localities_for_code(
        self,
        code: &PostalCode,
        beside: &str,
        listed: &dyn VenueLocations,
    ) -> Vec<Locality> {
        let with_venues = listed.countries();
        let rank = |country: Country| {
            (self.country != Some(country), country != Country::US, !with_venues.contains(&country))
        };
        let is_likely = |country: Country| rank(country) != (true, true, true);
        let beside = PostalCodeQualifier::parse(beside);
        let mut countries = code.candidate_countries();
        match &beside {
            Some(beside) => countries.retain(|country| beside.allows_country(*country)),
            // Almost any five digits are a valid code somewhere, so a typo would otherwise resolve to a
            // distant country.
            None if code.to_us_zip().is_some() => countries.retain(|country| is_likely(*country)),
            None => {}
        }
        let is_notifying = code.candidate_countries().len() == 1
            || beside.is_some()
            || code.format_pattern().contains('A')
            || code.as_str().len() > 6;
        let mut places: Vec<Locality> =
            countries.into_iter().filter_map(|country| code.locate_in_country(country)).collect();
        // A short numeric code shares a prefix with some code in every country, so keep a prefix match only
        // if other evidence points to that country.
        places.retain(|place| {
            let has_venues =
                || !listed.in_city(&CityName::new(&format!("{},{}", place.city, place.country))).is_empty();
            place.source == LocalitySource::Table
                || is_notifying
                || self.country == Some(place.country)
                || with_venues.contains(&place.country) && has_venues()
        });
        for own in listed.with_code(code) {
            match places.iter_mut().find(|place| place.country == own.country) {
                Some(place) if place.source == LocalitySource::Venues => {}
                // For the US, keep the table's coordinates, which are the center of the ZIP code. Elsewhere,
                // use the venue's.
                Some(place) if place.country == Country::US => place.source = LocalitySource::Venues,
                Some(place) => *place = Locality { zone: place.zone.take(), ..own },
                None => places.push(own),
            }
        }
        places.retain(|place| beside.as_ref().is_none_or(|beside| beside.matches_locality(place)));
        // Without a user's country, as for API clients and subscriptions, prefer the US ZIP code. Otherwise a
        // new venue abroad with the same digits would change the results.
        let keeps_zip = self.country.is_none() && beside.is_none() && with_venues.contains(&Country::US);
        places.sort_by_key(|place| {
            let is_kept = keeps_zip && place.country == Country::US && place.point.is_some();
            // A prefix match in a likely country beats an exact match in a country without venues.
            (!is_kept, !is_likely(place.country), place.source, place.point.is_none(), rank(place.country))
        });
        places
    }
}

/// Resolves an account's postal code: in the country that it names, else in the United States, else in the
/// only country that has it. The result does not depend on the catalog's venues.
#[must_use]
pub fn resolve_account_postal_code(code: &str) -> Option<Locality> {
    let ResolvedPlace { place, others } = PlaceResolver::default().resolve_postal_code(code, &()).ok()?;
    others.is_empty().then_some(place)
}

impl ResolvedPlace {
    fn from_candidates(places: Vec<Locality>, is_worth_naming: impl Fn(&Locality) -> bool) -> Option<Self> {
        let mut places = places.into_iter();
        let place = places.next()?;
        let others = places.filter(|other| {
            other.point.is_some() && is_worth_naming(other) && other.label() != place.label()
        });
        let others = others.take(ALTERNATIVES_MAX).collect();
        Some(Self { place, others })
    }
}

/// The qualifier next to a postal code: a country, a state, a city, or a city with a state or country.
struct PostalCodeQualifier {
    /// The first part, folded.
    first: String,
    /// The part after a comma, folded.
    wider: Option<String>,
    cities: Vec<Locality>,
}

impl PostalCodeQualifier {
    fn parse(text: &str) -> Option<Self> {
        let mut parts = text.split(',').map(fold).filter(|part| !part.is_empty());
        let first = parts.next()?;
        Some(Self { cities: cities::find_by_name(&first), wider: parts.next(), first })
    }

    fn allows_country(&self, country: Country) -> bool {
        matches!(country.code(), "US" | "CA")
            || self.wider.iter().chain([&self.first]).any(|said| Country::from_name(said) == Some(country))
            || self.cities.iter().any(|city| city.country == country)
    }

    fn matches_locality(&self, place: &Locality) -> bool {
        let is_named = fold(&place.city) == self.first || self.cities.iter().any(|city| city.is_near(place));
        match (&self.wider, Country::from_name(&self.first)) {
            (Some(wider), _) => is_named && place.is_in_region_or_country(wider),
            (None, Some(_)) => place.is_in_region_or_country(&self.first) || fold(&place.city) == self.first,
            (None, None) => is_named || place.is_in_region_or_country(&self.first),
        }
    }
}

/// Returns the possible splits of a text into a postal code and a qualifier, most likely first.
fn split_code_and_qualifier(text: &str) -> Vec<(String, String)> {
    let words: Vec<&str> = text.split_whitespace().take(WORDS_MAX + 1).collect();
    if words.len() > WORDS_MAX {
        return Vec::new();
    }
    let part = |code: &[&str], beside: &[&str]| {
        (code.join(" ").trim_matches(|c: char| !c.is_alphanumeric()).to_owned(), beside.join(" "))
    };
    let mut partings = Vec::new();
    // `1010 AT` is in Vienna, although it looks like a Dutch code.
    if let [code @ .., country] = &words[..]
        && Country::from_name(country).is_some()
    {
        partings.push(part(code, &[country]));
    }
    for length in (1..=words.len().min(2)).rev() {
        partings.push(part(&words[..length], &words[length..]));
        partings.push(part(&words[words.len() - length..], &words[..words.len() - length]));
    }
    if let Some((country, code)) = words.first().and_then(|word| postal_codes::split_country_prefix(word)) {
        partings.push((code.to_owned(), format!("{},{country}", words[1..].join(" "))));
    }
    partings.dedup();
    partings
}
