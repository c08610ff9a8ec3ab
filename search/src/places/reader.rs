//! What somebody means who names a place. Search, lists, the feed and accounts all ask here.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use super::{CityName, Country, Locality, Point, PostalCode, Source, UnknownZip, by_zip, cities, codes};
use crate::fold::fold;

/// What is added to a city's [size](Locality::size): one with venues counts for a thousand times its people, one near the
/// reader for thirty times, one in the reader's country for twice.
const LISTED_GAIN: u32 = 30;
const NEAR_GAIN: u32 = 15;
const COUNTRY_GAIN: u32 = 3;
const NEAR_KM: f64 = 200.0;

/// The most other places that are named.
const OTHERS_MAX: usize = 3;
/// A text of more words is no place.
const WORDS_MAX: usize = 10;

/// Where the venues of a catalog are.
pub trait Listed {
    /// The places of venues that carry a code; at least one for each country.
    fn with_code(&self, code: &PostalCode) -> Vec<Locality>;
    /// The places of venues in the cities of a name; at least one for each city.
    fn in_city(&self, city: &CityName) -> Vec<Locality>;
    /// The countries that have venues.
    fn countries(&self) -> BTreeSet<Country>;
}

/// No venues: the tables alone.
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

/// What is known of who names a place. It only chooses among places of one name or code.
#[derive(Debug, Clone, Copy, Default)]
pub struct Reader {
    /// By their browser's language.
    pub country: Option<Country>,
    /// Where they probably are.
    pub near: Option<Point>,
}

/// What a text names.
#[derive(Debug, Clone, PartialEq)]
pub struct Located {
    /// The likeliest.
    pub place: Locality,
    /// Up to three others of that name or code; each is found by its [label](Locality::label).
    pub others: Vec<Locality>,
}

/// A text that names no place.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum UnknownPlace {
    /// Five digits that are no code of the United States, of the reader's country, or of one with venues.
    #[error("{0}; for another country name it, as in 10115 DE")]
    Zip(UnknownZip),
    /// Anything else with a digit.
    #[error("this postal code is not known; try a city")]
    Code,
    /// A text without a digit.
    #[error("this place is not known; try a postal code or a city near it")]
    City,
}

impl Reader {
    /// Reads a postal code or a city: `SW7 2AP`, `10115 Berlin`, `DE-10115`, `Londres`, `Portland, ME`.
    ///
    /// # Errors
    /// [`UnknownPlace`] says what the text looked like.
    pub fn read(self, text: &str, listed: &dyn Listed) -> Result<Located, UnknownPlace> {
        if text.contains(char::is_numeric) {
            return self.code(text, listed).or_else(|unknown| self.city(text, listed).ok_or(unknown));
        }
        // People leave the comma out.
        let parted = || text.trim().rsplit_once(' ').map(|(city, region)| format!("{city},{region}"));
        self.city(text, listed).or_else(|| self.city(&parted()?, listed)).ok_or(UnknownPlace::City)
    }

    /// Reads a postal code, with its country, state or city before or behind it if they are said.
    ///
    /// # Errors
    /// [`UnknownPlace::Zip`] with zip codes near it, or [`UnknownPlace::Code`].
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

    /// Reads a city, with its state or country behind a comma if that is said.
    #[must_use]
    pub fn city(self, text: &str, listed: &dyn Listed) -> Option<Located> {
        let (name, mut cities) = CityName::with_cities(text);
        for own in listed.in_city(&name) {
            let is_same = |city: &&mut Locality| {
                city.is_beside(&own)
                    && (own.country != Country::US || own.region.is_empty() || city.is_in(&fold(&own.region)))
            };
            match cities.iter_mut().find(is_same) {
                // The middle of the city serves better than one of its venues, whose spelling people see everywhere else.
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

    /// A postal code as an account keeps it: with its country, if [`home`] would not know the place without.
    #[must_use]
    pub fn for_home(self, text: &str, listed: &dyn Listed) -> String {
        let text = text.trim();
        let Ok(Located { place, others }) = self.code(text, listed) else { return text.to_owned() };
        // People live in their own country, whatever venue abroad has the same code.
        let meant = others.iter().find(|other| Some(other.country) == self.country).unwrap_or(&place);
        match home(text) {
            Some(home) if home.country == meant.country => text.to_owned(),
            Some(_) | None => format!("{} {}", meant.code, meant.country),
        }
    }

    /// The places of a code, the likeliest first.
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
            // Nearly any five digits are a code somewhere: a typing error would lead around the world.
            None if code.zip().is_some() => countries.retain(|country| is_likely(*country)),
            None => {}
        }
        let is_telling = code.countries().len() == 1
            || beside.is_some()
            || code.shape().contains('A')
            || code.as_str().len() > 6;
        let mut places: Vec<Locality> =
            countries.into_iter().filter_map(|country| code.place_in(country)).collect();
        // A few digits begin like some code of every country.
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
                // Only that table has the middle of each code.
                Some(place) if place.country == Country::US => place.source = Source::Venues,
                Some(place) => *place = Locality { zone: place.zone.take(), ..own },
                None => places.push(own),
            }
        }
        places.retain(|place| beside.as_ref().is_none_or(|beside| beside.fits(place)));
        // A zip code in a program or a subscription must not move when a venue abroad has the same digits.
        let keeps_zip = self.country.is_none() && beside.is_none() && with_venues.contains(&Country::US);
        places.sort_by_key(|place| {
            let is_kept = keeps_zip && place.country == Country::US && place.point.is_some();
            // A prefix at home is likelier than a whole code where nothing is on.
            (!is_kept, !is_likely(place.country), place.source, place.point.is_none(), rank(place.country))
        });
        places
    }
}

/// Where an account's postal code is: in the country that it names, else in the United States, else in the only country that
/// has it. It does not move when venues come and go.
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

/// What stands beside a code: a country, a state, a city, or a city and one of them.
struct Beside {
    /// Folded.
    first: String,
    /// What is behind a comma, folded.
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

/// The ways in which a text may be a code and something beside it, the likeliest first.
fn partings(text: &str) -> Vec<(String, String)> {
    let words: Vec<&str> = text.split_whitespace().take(WORDS_MAX + 1).collect();
    if words.len() > WORDS_MAX {
        return Vec::new();
    }
    let part = |code: &[&str], beside: &[&str]| {
        (code.join(" ").trim_matches(|c: char| !c.is_alphanumeric()).to_owned(), beside.join(" "))
    };
    let mut partings = Vec::new();
    // `1010 AT` is in Vienna, though it looks Dutch.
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
