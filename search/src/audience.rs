//! The audience that a search asks for, and the rule for the events that suit it.

use std::fmt;

use crate::age_rating::AgeRating;
use crate::document::{Document, Kind};
use crate::fold::fold;
use crate::general_words::is_general_word;
use crate::synonyms;

/// An event with a higher minimum age never matches a search for children.
pub(crate) const CHILD_AGE_MAX: u8 = 12;
/// The highest minimum age that any venue requires.
pub(crate) const AGE_MAX: u8 = 25;
/// A rating up to this age is a rating for children.
const CHILDRENS_RATING_AGE_MAX: u8 = 8;
const ADULT_AGE: u8 = 18;

/// Folded words that make a genre one for families.
const FAMILY_WORDS: &str = "family families kid kids child children childrens toddler toddlers kinder familie \
    familien infantil infantiles familiar familia ninos";
/// These genres indicate a children's event only together with a low rating or PG.
const LIGHT_GENRES: &str = "animation animated cartoon cartoons adventure fantasy puppets zeichentrick \
    trickfilm animationsfilm abenteuer marchen animacion aventura aventuras fantasia";
/// One of these outweighs a light genre: "Jaws" is an adventure that is rated PG.
const DARK_GENRES: &str = "horror thriller crime war krimi krieg terror suspense";

/// The people whom an event must suit.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Audience {
    /// Children of any age.
    Children,
    /// A person of this age. Up to 12, the event must also be one for children.
    Aged(u8),
    /// Excludes the events that are made for children.
    Adults,
    /// The minimum age is at least 18.
    AdultsOnly,
    /// The minimum age is exactly this.
    Rated(u8),
    /// The rating is PG.
    ParentalGuidance,
}

impl Audience {
    /// Parses the form that [`Display`](fmt::Display) writes: `children`, `age-5`, `adults`, `adults-only`, `rated-16`
    /// or `rated-pg`.
    #[must_use]
    pub fn from_word(word: &str) -> Option<Self> {
        let age = |prefix: &str| word.strip_prefix(prefix)?.parse::<u8>().ok().filter(|age| *age <= AGE_MAX);
        match word {
            "children" => Some(Self::Children),
            "adults" => Some(Self::Adults),
            "adults-only" => Some(Self::AdultsOnly),
            "rated-pg" => Some(Self::ParentalGuidance),
            _ => age("age-").map(Self::Aged).or_else(|| age("rated-").map(Self::Rated)),
        }
    }

    /// Returns whether the search is one for children.
    pub(crate) const fn is_children(self) -> bool {
        match self {
            Self::Children => true,
            Self::Aged(age) => age <= CHILD_AGE_MAX,
            Self::Rated(age) => age <= CHILDRENS_RATING_AGE_MAX,
            Self::Adults | Self::AdultsOnly | Self::ParentalGuidance => false,
        }
    }

    /// Of two audiences in one query, the youngest decides: "kids and adults".
    pub(crate) fn youngest(self, other: Self) -> Self {
        let order = |audience: Self| match audience {
            Self::Aged(age) | Self::Rated(age) => (!audience.is_children(), age),
            Self::Children => (false, u8::MAX),
            Self::ParentalGuidance => (true, 0),
            Self::AdultsOnly => (true, u8::MAX - 1),
            Self::Adults => (true, u8::MAX),
        };
        if order(other) < order(self) { other } else { self }
    }
}

impl fmt::Display for Audience {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Children => f.write_str("children"),
            Self::Aged(age) => write!(f, "age-{age}"),
            Self::Adults => f.write_str("adults"),
            Self::AdultsOnly => f.write_str("adults-only"),
            Self::Rated(age) => write!(f, "rated-{age}"),
            Self::ParentalGuidance => f.write_str("rated-pg"),
        }
    }
}

/// The indexed facts that decide which audiences an event suits.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Suitability {
    rating: Option<AgeRating>,
    /// Whether the kind or a genre addresses children, and the rating admits them.
    pub(crate) is_made_for_children: bool,
}

impl Suitability {
    pub(crate) fn of(document: &Document, age_rating: &str) -> Self {
        let rating = AgeRating::parse(age_rating, document.place.as_ref().map_or("", |place| &place.country));
        let genres: Vec<String> = document.genres.iter().map(|genre| fold(genre)).collect();
        let has_genre = |list| genres.iter().any(|genre| genre.split(' ').any(|word| is_in(list, word)));
        let is_family = document.kind == Kind::Family || genres.iter().any(|genre| is_family_genre(genre));
        let is_made_for_children = match rating.map(AgeRating::minimum_age) {
            None => is_family,
            Some(age) if is_family => age <= CHILD_AGE_MAX,
            Some(age) => {
                age <= CHILDRENS_RATING_AGE_MAX && has_genre(LIGHT_GENRES) && !has_genre(DARK_GENRES)
            }
        };
        Self { rating, is_made_for_children }
    }

    pub(crate) fn suits(self, audience: Audience) -> bool {
        let minimum_age = self.rating.map_or(0, AgeRating::minimum_age);
        let has_childrens_rating =
            matches!(self.rating, Some(AgeRating::From(age)) if age <= CHILDRENS_RATING_AGE_MAX);
        let is_for_children = self.is_made_for_children || has_childrens_rating;
        match audience {
            Audience::Children => is_for_children,
            // A rating such as "10+" is one for a child of that age.
            Audience::Aged(age) => {
                minimum_age <= age && (is_for_children || minimum_age > 0 || age > CHILD_AGE_MAX)
            }
            Audience::Adults => !self.is_made_for_children,
            Audience::AdultsOnly => minimum_age >= ADULT_AGE,
            Audience::Rated(age) => self.rating == Some(AgeRating::From(age)),
            Audience::ParentalGuidance => self.rating == Some(AgeRating::ParentalGuidance),
        }
    }

    /// Encodes the value for a fast field.
    pub(crate) fn to_number(self) -> u64 {
        let rating = match self.rating {
            None => 0,
            Some(AgeRating::ParentalGuidance) => 1,
            Some(AgeRating::From(age)) => 2 + u64::from(age),
        };
        rating * 2 + u64::from(self.is_made_for_children)
    }

    pub(crate) fn from_number(number: u64) -> Self {
        let rating = match number / 2 {
            0 => None,
            1 => Some(AgeRating::ParentalGuidance),
            code => Some(AgeRating::From(u8::try_from(code - 2).unwrap_or(u8::MAX))),
        };
        Self { rating, is_made_for_children: number % 2 == 1 }
    }
}

/// Accepts "kids & family", "children's theatre" and "Familienfilm", but not "family drama".
fn is_family_genre(genre: &str) -> bool {
    let is_neutral = |word: &str| is_general_word(word) || synonyms::kind_matched_by(word).is_some();
    let is_family = |word: &str| {
        let last_part = word.strip_prefix("kinder").or_else(|| word.strip_prefix("familien"));
        is_in(FAMILY_WORDS, word) || last_part.is_some_and(is_neutral)
    };
    genre.split(' ').any(is_family)
        && genre.split(' ').all(|word| is_family(word) || is_neutral(word) || is_in(LIGHT_GENRES, word))
}

fn is_in(list: &str, word: &str) -> bool {
    list.split(' ').any(|listed| listed == word)
}
