//! Documents of the index: events, venues, people and help articles.
//!
//! An event has one document per venue, called an *engagement*. Its text, location and dates are therefore in
//! one document, and "jazz near 60601 this weekend" is answered exactly. An event without performances has
//! one document without a location. Documents with the same class and id form one result.

use std::fmt;
use std::ops::Range;

use jiff::Timestamp;

use crate::places::{Address, Point};

/// Maximum number of start times per document. The earliest are kept.
pub(crate) const START_TIMES_MAX: usize = 4_096;

/// Maximum length of a title or name, in characters.
pub(crate) const NAME_CHARS_MAX: usize = 300;

/// Maximum length of a description, in characters.
pub(crate) const DESCRIPTION_CHARS_MAX: usize = 10_000;

/// Maximum number of people, and of genres, per document.
pub(crate) const LIST_ITEMS_MAX: usize = 64;

macro_rules! kinds {
    ($($(#[$variant_doc:meta])* $variant:ident = $word:literal $class:ident),+ $(,)?) => {
        /// The user-facing type of a document.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub enum Kind {
            $($(#[$variant_doc])* $variant),+
        }

        impl Kind {
            /// All kinds.
            pub const ALL: &'static [Self] = &[$(Self::$variant),+];

            /// Returns the name used in URLs and in the index.
            #[must_use]
            pub const fn word(self) -> &'static str {
                match self {
                    $(Self::$variant => $word),+
                }
            }

            /// Returns the class of this kind.
            #[must_use]
            pub const fn class(self) -> EntityClass {
                match self {
                    $(Self::$variant => EntityClass::$class),+
                }
            }

            /// Parses a kind from its name.
            #[must_use]
            pub fn from_word(word: &str) -> Option<Self> {
                Self::ALL.iter().copied().find(|kind| kind.word() == word)
            }
        }
    };
}

kinds! {
    /// A movie.
    Movie = "movie" Event,
    /// A concert.
    Concert = "concert" Event,
    /// A play.
    Theatre = "theatre" Event,
    /// A musical.
    Musical = "musical" Event,
    /// An opera.
    Opera = "opera" Event,
    /// Ballet and dance.
    Dance = "dance" Event,
    /// A match or a race.
    Sport = "sport" Event,
    /// Stand-up and other comedy.
    Comedy = "comedy" Event,
    /// An event for children and families.
    Family = "family" Event,
    /// An event that spans several days or stages.
    Festival = "festival" Event,
    /// A lecture or a reading.
    Talk = "talk" Event,
    /// Any other event.
    Other = "other" Event,
    /// A venue.
    Venue = "venue" Venue,
    /// A performer.
    Person = "person" Person,
    /// A help article.
    Help = "help" Help,
}

impl Kind {
    /// Iterates over the kinds that belong to a class, such as all event kinds.
    pub(crate) fn all_in_class(class: EntityClass) -> impl Iterator<Item = Self> + Clone {
        Self::ALL.iter().copied().filter(move |kind| kind.class() == class)
    }

    /// Returns the numeric code stored in the index.
    pub(crate) fn code(self) -> u64 {
        // The cast is safe: there are only a few kinds.
        Self::ALL.iter().position(|kind| *kind == self).unwrap_or_default() as u64
    }

    pub(crate) fn from_code(code: u64) -> Option<Self> {
        Self::ALL.get(usize::try_from(code).ok()?).copied()
    }
}

impl fmt::Display for Kind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.word())
    }
}

/// The type of object that an id refers to.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[repr(u8)]
pub enum EntityClass {
    /// An event of any kind.
    Event = 1,
    /// A venue.
    Venue = 2,
    /// A performer.
    Person = 3,
    /// A help article.
    Help = 4,
}

/// Unique key of a document. Indexing a document replaces any with the same key.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct DocumentKey {
    /// The type of object that `id` refers to.
    pub class: EntityClass,
    /// Id of the event, venue, person or article. Documents with the same class and id form one result.
    pub id: u128,
    /// Id of the venue if the document describes an event at a venue, otherwise 0.
    pub at: u128,
}

impl DocumentKey {
    /// Returns the key of an event at a venue.
    #[must_use]
    pub fn event_at_venue(event: u128, venue: u128) -> Self {
        Self { class: EntityClass::Event, id: event, at: venue }
    }

    /// Returns the key of an object that has only one document.
    #[must_use]
    pub fn standalone(class: EntityClass, id: u128) -> Self {
        Self { class, id, at: 0 }
    }

    pub(crate) fn to_bytes(self) -> [u8; 33] {
        let mut bytes = [self.class as u8; 33];
        bytes[1..17].copy_from_slice(&self.id.to_be_bytes());
        bytes[17..].copy_from_slice(&self.at.to_be_bytes());
        bytes
    }

    pub(crate) fn from_bytes(bytes: &[u8]) -> Option<Self> {
        let (class, ids) = bytes.split_first()?;
        let (id, at) = ids.split_at_checked(16)?;
        let class = match class {
            1 => EntityClass::Event,
            2 => EntityClass::Venue,
            3 => EntityClass::Person,
            4 => EntityClass::Help,
            0 | 5.. => return None,
        };
        let number = |bytes: &[u8]| bytes.try_into().map(u128::from_be_bytes).ok();
        Some(Self { class, id: number(id)?, at: number(at)? })
    }
}

/// Location of a venue, or of an event at a venue.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct VenueLocation {
    /// The venue's name.
    pub venue: String,
    /// City name in its original spelling.
    pub city: String,
    /// State or region as in street addresses: a two-letter code in the United States.
    pub region: String,
    /// Two-letter ISO 3166 code.
    pub country: String,
    /// The postal code.
    pub zip: String,
    /// Geographic coordinates.
    pub point: Option<Point>,
}

impl VenueLocation {
    pub(crate) fn address(&self) -> Address<'_> {
        Address { city: &self.city, region: &self.region, country: &self.country, zip: &self.zip }
    }
}

/// A three-letter ISO 4217 currency code.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Currency([u8; 3]);

impl Currency {
    /// The US dollar.
    pub const USD: Self = Self(*b"USD");
    /// The euro.
    pub const EUR: Self = Self(*b"EUR");
    /// The pound sterling.
    pub const GBP: Self = Self(*b"GBP");

    /// Parses a three-letter code, ignoring case.
    #[must_use]
    pub fn new(code: &str) -> Option<Self> {
        let letters: [u8; 3] = code.as_bytes().try_into().ok()?;
        letters.iter().all(u8::is_ascii_alphabetic).then(|| Self(letters.map(|b| b.to_ascii_uppercase())))
    }

    /// Returns the uppercase code.
    #[must_use]
    pub fn code(&self) -> &str {
        // The constructor accepts only ASCII letters.
        std::str::from_utf8(&self.0).unwrap_or_default()
    }

    /// Returns the number of decimal places: 2 for cents, 0 for yen.
    #[must_use]
    pub fn minor_digits(self) -> u32 {
        match &self.0 {
            b"JPY" | b"KRW" | b"VND" | b"CLP" | b"ISK" | b"PYG" | b"UGX" | b"XAF" | b"XOF" | b"XPF" => 0,
            b"KWD" | b"BHD" | b"OMR" | b"JOD" | b"TND" | b"IQD" | b"LYD" => 3,
            [..] => 2,
        }
    }

    pub(crate) fn to_number(self) -> u64 {
        let [a, b, c] = self.0;
        u64::from(u32::from_be_bytes([0, a, b, c]))
    }

    pub(crate) fn from_number(number: u64) -> Option<Self> {
        let [.., a, b, c] = number.to_be_bytes();
        Self::new(std::str::from_utf8(&[a, b, c]).ok()?)
    }
}

impl fmt::Debug for Currency {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.code())
    }
}

/// Range of ticket prices, in minor units.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PriceRange {
    /// Currency of both prices.
    pub currency: Currency,
    /// The lowest price.
    pub min_minor: u64,
    /// The highest price.
    pub max_minor: u64,
}

/// A set of accessibility features.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Accessibility(u64);

impl Accessibility {
    /// The empty set.
    pub const NONE: Self = Self(0);
    /// Wheelchair spaces.
    pub const WHEELCHAIR: Self = Self(1);
    /// A hearing loop or headsets.
    pub const HEARING: Self = Self(1 << 1);
    /// Captions or surtitles.
    pub const CAPTIONS: Self = Self(1 << 2);
    /// Sign language.
    pub const SIGN_LANGUAGE: Self = Self(1 << 3);
    /// Audio description.
    pub const AUDIO_DESCRIPTION: Self = Self(1 << 4);
    /// A relaxed performance.
    pub const RELAXED: Self = Self(1 << 5);

    /// Returns the union of both sets.
    #[must_use]
    pub const fn with(self, other: Self) -> Self {
        Self(self.0 | other.0)
    }

    /// Returns whether this set contains all of `other`.
    #[must_use]
    pub const fn has(self, other: Self) -> bool {
        self.0 & other.0 == other.0
    }

    pub(crate) const fn bits(self) -> u64 {
        self.0
    }

    pub(crate) const fn from_bits(bits: u64) -> Self {
        Self(bits)
    }
}

/// Summary of user ratings.
#[derive(Debug, Clone, Copy, PartialEq, Default)]
pub struct Rating {
    /// Arithmetic mean of all ratings, 1 to 5. Ignored if `count` is 0.
    pub mean: f64,
    /// Number of ratings.
    pub count: u64,
}

impl Rating {
    /// The rating assumed for an unrated object.
    pub const PRIOR_MEAN: f64 = 3.5;
    /// Weight of the assumed rating, as a number of ratings.
    pub(crate) const PRIOR_COUNT: f64 = 10.0;

    /// Returns the mean after adding [`PRIOR_COUNT`](Self::PRIOR_COUNT) ratings of
    /// [`PRIOR_MEAN`](Self::PRIOR_MEAN), which limits the influence of a few ratings.
    #[must_use]
    pub(crate) fn bayesian_mean(self) -> f64 {
        if self.count == 0 || !self.mean.is_finite() {
            return Self::PRIOR_MEAN;
        }
        let count = self.count as f64;
        let sum = Self::PRIOR_MEAN * Self::PRIOR_COUNT + self.mean.clamp(1.0, 5.0) * count;
        sum / (Self::PRIOR_COUNT + count)
    }
}

/// A searchable document.
///
/// Names are truncated to 300 characters and descriptions to 10,000. Callers should reject longer text
/// beforehand.
#[derive(Debug, Clone, PartialEq)]
pub struct Document {
    /// Unique key.
    pub key: DocumentKey,
    /// Type of the document. Its class must match the key's.
    pub kind: Kind,
    /// The event's title, the venue's or the person's name, the article's heading.
    pub title: String,
    /// Names of the performers.
    pub people: Vec<String>,
    /// Genres in everyday words: `jazz`, `science fiction`.
    pub genres: Vec<String>,
    /// Description as plain text.
    pub description: String,
    /// Location, if any.
    pub place: Option<VenueLocation>,
    /// Start times, in any order.
    pub starts: Vec<Timestamp>,
    /// Range of ticket prices.
    pub prices: Option<PriceRange>,
    /// A BCP 47 tag such as `en` or `pt-BR`, or empty if not applicable.
    pub language: String,
    /// Accessibility features.
    pub accessibility: Accessibility,
    /// Popularity in any unit that is consistent across documents, such as recent ticket sales.
    pub popularity: u64,
    /// User ratings.
    pub rating: Rating,
}

impl Document {
    /// Creates a document that has only a title.
    #[must_use]
    pub fn new(key: DocumentKey, kind: Kind, title: impl Into<String>) -> Self {
        Self {
            key,
            kind,
            title: title.into(),
            people: Vec::new(),
            genres: Vec::new(),
            description: String::new(),
            place: None,
            starts: Vec::new(),
            prices: None,
            language: String::new(),
            accessibility: Accessibility::NONE,
            popularity: 0,
            rating: Rating::default(),
        }
    }
}

/// Indexed facts beyond those of a [`Document`].
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub struct DocumentSupplement {
    /// Each late sale lasts from one of the document's starts to its end of sales. Until then, searches from the current
    /// time on still find that start.
    pub late_sales: Vec<Range<Timestamp>>,
    /// The age rating as the seller entered it: `PG-13`, `FSK 12`, `21+`.
    pub age_rating: String,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_kinds_and_currencies_round_trip() {
        let key = DocumentKey::event_at_venue(u128::MAX - 1, 7);
        assert_eq!(DocumentKey::from_bytes(&key.to_bytes()), Some(key));
        assert_eq!(DocumentKey::from_bytes(&key.to_bytes()[1..]), None);
        assert_eq!(DocumentKey::from_bytes(&[]), None);
        for kind in Kind::ALL {
            assert_eq!(Kind::from_code(kind.code()), Some(*kind));
            assert_eq!(Kind::from_word(kind.word()), Some(*kind));
        }
        assert_eq!(Currency::from_number(Currency::GBP.to_number()), Some(Currency::GBP));
        assert_eq!(Currency::new("usd"), Some(Currency::USD));
        assert_eq!(Currency::new("US1"), None);
    }

    #[test]
    fn few_ratings_move_the_mean_little() {
        let rated = |mean, count| Rating { mean, count }.bayesian_mean();
        assert_eq!(rated(5.0, 0), Rating::PRIOR_MEAN);
        assert!(rated(5.0, 2) < rated(4.6, 200));
        assert!((rated(4.0, 10) - 3.75).abs() < 1e-9);
        assert_eq!(rated(f64::NAN, 3), Rating::PRIOR_MEAN);
    }
}
