//! Resolves user input to a place. Used by search, lists, the feed and accounts.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use super::{CityName, Country, Locality, Point, PostalCode, Source, UnknownZip, by_zip, cities, codes};
use crate::fold::fold;

/// Bonuses added to a city's [size](Locality::size). They multiply its population by 1,000 if it has venues,
/// by 30 if it is near the user, and by 2 if it is in the user's country.
const LISTED_GAIN: u32 = 30;
const NEAR_GAIN: u32 = 15;
const COUNTRY_GAIN: u32 = 3;
const NEAR_KM: f64 = 200.0;

/// Maximum number of alternatives returned.
const OTHERS_MAX: usize = 3;
/// Maximum number of words in a place query.
const WORDS_MAX: usize = 10;

/// Provides the locations of a catalog's venues.
pub trait Listed {
    /// Returns the localities of venues with this postal code, at least one per country.
    fn with_code(&self, code: &PostalCode) -> Vec<Locality>;
    /// Returns the localities of venues in cities with this name, at least one per city.
    fn in_city(&self, city: &CityName) -> Vec<Locality>;
    /// Returns the countries that have venues.
    fn countries(&self) -> BTreeSet<Country>;
}

/// An empty catalog, for lookups that use only the tables.
impl Listed for () {
    fn with_code(&self, _code: &PostalCode) -> Vec<Locality> {
        Vec::new()
    }

    fn in_city(&self, _city: &CityName) -> Vec<Locality> {
        Vec::new()
    }

    fn countries(&self) -> BTreeSet<Country> {
        BTreeSet::new()
    }
}

/// Resolves place names for one user. The user's context only disambiguates places with the same name or
/// code.
#[derive(Debug, Clone, Copy, Default)]
pub struct Reader {
    /// The user's country, derived from the browser language.
    pub country: Option<Country>,
    /// The user's approximate location.
    pub near: Option<Point>,
}

/// Result of resolving a place.
#[derive(Debug, Clone, PartialEq)]
pub struct Located {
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

impl Reader {
    /// Resolves a postal code or a city: `SW7 2AP`, `10115 Berlin`, `DE-10115`, `Londres`, `Portland, ME`.
    ///
    /// # Errors
    /// Returns the [`UnknownPlace`] variant that matches the form of the text.
    pub fn read(self, text: &str, listed: &dyn Listed) -> Result<Located, UnknownPlace> {
        if text.contains(char::is_numeric) {
            return self.code(text, listed).or_else(|unknown| self.city(text, listed).ok_or(unknown));
        }
        // Users often omit the comma before the region.
        let parted = || text.trim().rsplit_once(' ').map(|(city, region)| format!("{city},{region}"));
        self.city(text, listed).or_else(|| self.city(&parted()?, listed)).ok_or(UnknownPlace::City)
    }

    /// Resolves a postal code, optionally preceded or followed by its country, state or city.
    ///
    /// # Errors
    /// Returns [`UnknownPlace::Zip`] with similar ZIP codes, or [`UnknownPlace::Code`].
    pub fn code(self, text: &str, listed: &dyn Listed) -> Result<Located, UnknownPlace> {
        for (written, beside) in partings(text) {
            let Some(code) = PostalCode::new(&written) else { continue };
            let mut places = self.places_of(&code, &beside, listed);
            let written =
                if code.zip().is_some() { code.as_str().to_owned() } else { written.to_uppercase() };
            places
                .iter_mut()
                .filter(|place| place.code.is_empty())
                .for_each(|place| place.code.clone_from(&written));
            if let Some(located) = Located::of(places, |other| other.source != Source::Prefix) {
                return Ok(located);
            }
        }
        let unknown = PostalCode::new(text).and_then(|code| by_zip(code.zip()?).err());
        Err(unknown.map_or(UnknownPlace::Code, UnknownPlace::Zip))
    }

    /// Resolves a city, optionally followed by a comma and its state or country.
    #[must_use]
    pub fn city(self, text: &str, listed: &dyn Listed) -> Option<Located> {
        let (name, mut cities) = CityName::with_cities(text);
        for own in listed.in_city(&name) {
            let is_same = |city: &&mut Locality| {
                city.is_beside(&own)
                    && (own.country != Country::US || own.region.is_empty() || city.is_in(&fold(&own.region)))
            };
            match cities.iter_mut().find(is_same) {
                // Keep the city center as the location, but use the venue's spelling, which users see
                // everywhere else.
                Some(city) => (city.city, city.source) = (own.city, Source::Venues),
                None => cities.push(Locality { code: String::new(), ..own }),
            }
        }
        cities.sort_by_cached_key(|city| {
            let is_near = self.near.zip(city.point).is_some_and(|(a, b)| a.distance_km(b) <= NEAR_KM);
            let gains = LISTED_GAIN * u32::from(city.source == Source::Venues)
                + NEAR_GAIN * u32::from(is_near)
                + COUNTRY_GAIN * u32::from(self.country == Some(city.country));
            Reverse(u32::from(city.size) + gains)
        });
        Located::of(cities, |other| {
            other.source == Source::Venues || other.is_well_known() && fold(&other.city) == name.name
        })
    }

    /// Returns the postal code to store in an account. Appends the country if [`home`] would not resolve the
    /// code correctly without it.
    #[must_use]
    pub fn for_home(self, text: &str, listed: &dyn Listed) -> String {
        let text = text.trim();
        let Ok(Located { place, others }) = self.code(text, listed) else { return text.to_owned() };
        // Prefer the user's own country, even if a venue abroad has the same code.
        let meant = others.iter().find(|other| Some(other.country) == self.country).unwrap_or(&place);
        match home(text) {
            Some(home) if home.country == meant.country => text.to_owned(),
            Some(_) | None => format!("{} {}", meant.code, meant.country),
        }
    }

    /// Returns the localities for a code, most likely first.
    fn places_of(self, code: &PostalCode, beside: &str, listed: &dyn Listed) -> Vec<Locality> {
        let with_venues = listed.countries();
        let rank = |country: Country| {
            (self.country != Some(country), country != Country::US, !with_venues.contains(&country))
        };
        let is_likely = |country: Country| rank(country) != (true, true, true);
        let beside = Beside::read(beside);
        let mut countries = code.countries();
        match &beside {
            Some(beside) => countries.retain(|country| beside.may_be_in(*country)),
            // Almost any five digits are a valid code somewhere, so a typo would otherwise resolve to a
            // distant country.
            None if code.zip().is_some() => countries.retain(|country| is_likely(*country)),
            None => {}
        }
        let is_telling = code.countries().len() == 1
            || beside.is_some()
            || code.shape().contains('A')
            || code.as_str().len() > 6;
        let mut places: Vec<Locality> =
            countries.into_iter().filter_map(|country| code.place_in(country)).collect();
        // A short numeric code shares a prefix with some code in every country, so keep a prefix match only
        // if other evidence points to that country.
        places.retain(|place| {
            let has_venues =
                || !listed.in_city(&CityName::new(&format!("{},{}", place.city, place.country))).is_empty();
            place.source == Source::Table
                || is_telling
                || self.country == Some(place.country)
                || with_venues.contains(&place.country) && has_venues()
        });
        for own in listed.with_code(code) {
            match places.iter_mut().find(|place| place.country == own.country) {
                Some(place) if place.source == Source::Venues => {}
                // For the US, keep the table's coordinates, which are the center of the ZIP code. Elsewhere,
                // use the venue's.
                Some(place) if place.country == Country::US => place.source = Source::Venues,
                Some(place) => *place = Locality { zone: place.zone.take(), ..own },
                None => places.push(own),
            }
        }
        places.retain(|place| beside.as_ref().is_none_or(|beside| beside.fits(place)));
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
pub fn home(code: &str) -> Option<Locality> {
    let Located { place, others } = Reader::default().code(code, &()).ok()?;
    others.is_empty().then_some(place)
}

impl Located {
    fn of(places: Vec<Locality>, is_worth_naming: impl Fn(&Locality) -> bool) -> Option<Self> {
        let mut places = places.into_iter();
        let place = places.next()?;
        let others = places.filter(|other| {
            other.point.is_some() && is_worth_naming(other) && other.label() != place.label()
        });
        let others = others.take(OTHERS_MAX).collect();
        Some(Self { place, others })
    }
}

/// The qualifier next to a postal code: a country, a state, a city, or a city with a state or country.
struct Beside {
    /// The first part, folded.
    first: String,
    /// The part after a comma, folded.
    wider: Option<String>,
    cities: Vec<Locality>,
}

impl Beside {
    fn read(text: &str) -> Option<Self> {
        let mut parts = text.split(',').map(fold).filter(|part| !part.is_empty());
        let first = parts.next()?;
        Some(Self { cities: cities::named(&first), wider: parts.next(), first })
    }

    fn may_be_in(&self, country: Country) -> bool {
        matches!(country.code(), "US" | "CA")
            || self.wider.iter().chain([&self.first]).any(|said| Country::named(said) == Some(country))
            || self.cities.iter().any(|city| city.country == country)
    }

    fn fits(&self, place: &Locality) -> bool {
        let is_named =
            fold(&place.city) == self.first || self.cities.iter().any(|city| city.is_beside(place));
        match (&self.wider, Country::named(&self.first)) {
            (Some(wider), _) => is_named && place.is_in(wider),
            (None, Some(_)) => place.is_in(&self.first) || fold(&place.city) == self.first,
            (None, None) => is_named || place.is_in(&self.first),
        }
    }
}

/// Returns the possible splits of a text into a postal code and a qualifier, most likely first.
fn partings(text: &str) -> Vec<(String, String)> {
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
        && Country::named(country).is_some()
    {
        partings.push(part(code, &[country]));
    }
    for length in (1..=words.len().min(2)).rev() {
        partings.push(part(&words[..length], &words[length..]));
        partings.push(part(&words[words.len() - length..], &words[..words.len() - length]));
    }
    if let Some((country, code)) = words.first().and_then(|word| codes::prefixed(word)) {
        partings.push((code.to_owned(), format!("{},{country}", words[1..].join(" "))));
    }
    partings.dedup();
    partings
}
