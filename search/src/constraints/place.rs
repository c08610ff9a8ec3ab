//! Extracts a location from query text: a postal code, "near me", "in Chicago", "Portland, ME", "cerca de
//! Londres".

use std::ops::Range;

use super::{ChunkedInput, Gazetteer, QueryConstraint};
use crate::analysis::{is_stop_word, is_unspaced_script};
use crate::general_words::is_function_word;
use crate::names::folded_words;
use crate::places::{Country, LocalitySource, state_code};
use crate::synonyms;
use crate::text::QueryChunk;

/// Maximum number of words in a city name.
pub(crate) const CITY_WORDS_MAX: usize = 4;
/// Maximum number of words in a postal code with its city and country.
const POSTAL_CODE_WORDS_MAX: usize = 5;
/// Minimum length of an unambiguous postal code. Shorter ones could be a year or a band: "1984", "M83".
const UNAMBIGUOUS_CODE_CHARS_MIN: usize = 5;

const NEAR_ME_PHRASES: &[&str] = &[
    "nearby",
    "near me",
    "around me",
    "close to me",
    "close by",
    "near here",
    "around here",
    "in my area",
    "in meiner umgebung",
    "en mi zona",
    "in der nahe",
    "in meiner nahe",
    "bei mir",
    "cerca de mi",
    "cerca de aqui",
];
/// Words that always introduce a location.
const NEAR_PREPOSITIONS: &[&str] =
    &["near", "around", "close to", "bei", "nahe", "in der nahe von", "rund um", "cerca de", "alrededor de"];
const IN_PREPOSITIONS: &[&str] = &["in", "en", "at"];

/// Parses a location at `at`. Returns the number of chunks consumed and their meaning.
pub(super) fn parse_location(
    typed: &ChunkedInput<'_>,
    at: usize,
    places: &dyn Gazetteer,
) -> Option<(usize, QueryConstraint)> {
    let near = typed.match_phrase(at, NEAR_PREPOSITIONS);
    if let Some(length) = typed.match_phrase(at, NEAR_ME_PHRASES).filter(|length| Some(*length) > near) {
        return Some((length, QueryConstraint::NearMe));
    }
    let lead = near.or_else(|| typed.match_phrase(at, IN_PREPOSITIONS)).unwrap_or(0);
    // "at" introduces a venue, not a city.
    let as_city =
        || (typed.word(at) != "at").then(|| parse_city(typed, at + lead, lead > 0, places)).flatten();
    let (length, meaning) = parse_postal_code(typed, at + lead, near.is_some(), places).or_else(as_city)?;
    Some((lead + length, meaning))
}

/// Parses a postal code together with any following words that belong to it.
fn parse_postal_code(
    typed: &ChunkedInput<'_>,
    at: usize,
    is_led: bool,
    places: &dyn Gazetteer,
) -> Option<(usize, QueryConstraint)> {
    let first = typed.word(at);
    if !first.contains(|c: char| c.is_ascii_digit()) {
        return None;
    }
    // Stop at prepositions, so that "in" is not parsed as India, nor "am" as the letters of a Dutch postal
    // code.
    let ends = |raw: &str| raw.is_empty() || is_stop_word(raw) || matches!(raw, "am" | "im" | "en" | "el");
    let raws: Vec<&str> =
        (at..at + POSTAL_CODE_WORDS_MAX).map(|nth| typed.raw(nth)).take_while(|raw| !ends(raw)).collect();
    let number = first.parse::<u32>().ok();
    let is_year = first.len() == 4 && number.is_some_and(|number| (1900..2100).contains(&number));
    for length in (1..=raws.len()).rev() {
        let text = raws[..length].join(" ");
        let Some(source) = places.code(&text) else { continue };
        let is_long = text.chars().filter(|c| c.is_alphanumeric()).count() >= UNAMBIGUOUS_CODE_CHARS_MIN;
        let is_sure = match source {
            LocalitySource::Venues => is_long || !is_year,
            LocalitySource::Table => is_long,
            LocalitySource::Prefix => {
                is_long && !is_year && (number.is_none() || length > 1 || typed.chunks.len() == 1)
            }
        };
        if is_led || is_sure {
            return Some((length, QueryConstraint::Code(text)));
        }
    }
    let zip = typed.raw(at).trim_matches([',', '.', ';', '?', '!', '(', ')']).parse().ok()?;
    Some((1, QueryConstraint::UnknownZip(zip)))
}

/// Parses the longest known city name. Without a preposition such as "in", the name must be followed by a
/// comma and its state or country, or be an alternate name, such as "Londres", that no indexed document
/// contains.
fn parse_city(
    typed: &ChunkedInput<'_>,
    at: usize,
    is_led: bool,
    places: &dyn Gazetteer,
) -> Option<(usize, QueryConstraint)> {
    for length in (1..=CITY_WORDS_MAX).rev() {
        if (at..at + length).any(|nth| typed.word(nth).is_empty())
            || !could_be_city(typed.chunks, &(at..at + length))
        {
            continue;
        }
        // A gloss would rename "Le Havre".
        let spaced = folded_words(&typed.chunks[at..at + length]).join(" ");
        let name = if spaced.starts_with(is_unspaced_script) { spaced.replace(' ', "") } else { spaced };
        let has_comma = typed.raw(at + length - 1).ends_with(',');
        if (is_led || has_comma)
            && let Some((more, region)) = parse_region(typed, at + length, has_comma)
            && places.knows_city(&name, Some(&region))
        {
            return Some((length + more, QueryConstraint::City { name, region: Some(region) }));
        }
        let is_city = if is_led { places.knows_city(&name, None) } else { places.is_other_name(&name) };
        if is_city {
            return Some((length, QueryConstraint::City { name, region: None }));
        }
        // If "Central Park" is rejected as a village, do not fall back to the town "Central".
        if is_led && places.is_any_town(&name) {
            return None;
        }
    }
    None
}

/// Rejects event kinds, and names that end in a function word, even if a village has that name. "LA" and "Portland OR"
/// pass in capitals, after "in", or at the end of a longer query.
pub(crate) fn could_be_city(chunks: &[QueryChunk], range: &Range<usize>) -> bool {
    let last = &chunks[range.end - 1];
    let word = last.unquoted_text();
    if range.len() == 1 && (is_stop_word(&word) || synonyms::kind_matched_by(&word).is_some()) {
        return false;
    }
    let follows_in =
        range.len() == 1 && chunks[..range.start].last().is_some_and(|before| before.words == ["in"]);
    let ends_query = range.end == chunks.len() && chunks.len() > 1;
    !is_function_word(&word)
        || word.len() == 2 && (ends_query || follows_in || !last.raw.contains(char::is_lowercase))
}

/// Parses a state, a country or any word after a comma. Returns the number of chunks consumed and the folded
/// region.
fn parse_region(typed: &ChunkedInput<'_>, at: usize, has_comma: bool) -> Option<(usize, String)> {
    let known = |name: &str| {
        state_code(name)
            .map(str::to_ascii_lowercase)
            .or_else(|| Country::from_name(name).map(|_| name.to_owned()))
    };
    let first = typed.word(at);
    let second = typed.word(at + 1);
    // In "in English in Chicago", the second "in" is not Indiana.
    if typed.raw(at) == "in" && !has_comma && !second.is_empty() {
        return None;
    }
    if let Some(region) =
        known(&format!("{first} {second}")).filter(|_| !first.is_empty() && !second.is_empty())
    {
        return Some((2, region));
    }
    known(first)
        .or_else(|| (has_comma && !first.is_empty()).then(|| first.to_owned()))
        .map(|region| (1, region))
}
