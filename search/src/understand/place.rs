//! Extracts a location from query text: a postal code, "near me", "in Chicago", "Portland, ME", "cerca de
//! Londres".

use super::{Gazetteer, Meaning, Typed};
use crate::analysis::{is_stop_word, is_word_by_itself};
use crate::places::{Country, Source, state_code};
use crate::synonyms;

/// Maximum number of words in a city name.
const CITY_WORDS_MAX: usize = 4;
/// Maximum number of words in a postal code with its city and country.
const CODE_WORDS_MAX: usize = 5;
/// Minimum length of an unambiguous postal code. Shorter ones could be a year or a band: "1984", "M83".
const CODE_CHARS_SURE: usize = 5;

const NEAR_ME: &[&str] = &[
    "nearby",
    "near me",
    "around me",
    "close to me",
    "in der nahe",
    "in meiner nahe",
    "bei mir",
    "cerca de mi",
    "cerca de aqui",
];
/// Words that always introduce a location.
const NEAR: &[&str] =
    &["near", "around", "close to", "bei", "nahe", "in der nahe von", "rund um", "cerca de", "alrededor de"];
const IN: &[&str] = &["in", "en", "at"];

/// Parses a location at `at`. Returns the number of chunks consumed and their meaning.
pub(super) fn read(typed: &Typed<'_>, at: usize, places: &dyn Gazetteer) -> Option<(usize, Meaning)> {
    let near = typed.phrase(at, NEAR);
    if let Some(length) = typed.phrase(at, NEAR_ME).filter(|length| Some(*length) > near) {
        return Some((length, Meaning::NearMe));
    }
    let lead = near.or_else(|| typed.phrase(at, IN)).unwrap_or(0);
    // "at" introduces a venue, not a city.
    let as_city = || (typed.word(at) != "at").then(|| city(typed, at + lead, lead > 0, places)).flatten();
    let (length, meaning) = code(typed, at + lead, near.is_some(), places).or_else(as_city)?;
    Some((lead + length, meaning))
}

/// Parses a postal code together with any following words that belong to it.
fn code(typed: &Typed<'_>, at: usize, is_led: bool, places: &dyn Gazetteer) -> Option<(usize, Meaning)> {
    let first = typed.word(at);
    if !first.contains(|c: char| c.is_ascii_digit()) {
        return None;
    }
    // Stop at prepositions, so that "in" is not parsed as India, nor "am" as the letters of a Dutch postal
    // code.
    let ends = |raw: &str| raw.is_empty() || is_stop_word(raw) || matches!(raw, "am" | "im" | "en" | "el");
    let raws: Vec<&str> =
        (at..at + CODE_WORDS_MAX).map(|nth| typed.raw(nth)).take_while(|raw| !ends(raw)).collect();
    let number = first.parse::<u32>().ok();
    let is_year = first.len() == 4 && number.is_some_and(|number| (1900..2100).contains(&number));
    for length in (1..=raws.len()).rev() {
        let text = raws[..length].join(" ");
        let Some(source) = places.code(&text) else { continue };
        let is_long = text.chars().filter(|c| c.is_alphanumeric()).count() >= CODE_CHARS_SURE;
        let is_sure = match source {
            Source::Venues => is_long || !is_year,
            Source::Table => is_long,
            Source::Prefix => {
                is_long && !is_year && (number.is_none() || length > 1 || typed.chunks.len() == 1)
            }
        };
        if is_led || is_sure {
            return Some((length, Meaning::Code(text)));
        }
    }
    let zip = typed.raw(at).trim_matches([',', '.', ';', '?', '!', '(', ')']).parse().ok()?;
    Some((1, Meaning::UnknownZip(zip)))
}

/// Parses the longest known city name. Without a preposition such as "in", the name must be followed by a
/// comma and its state or country, or be an alternate name, such as "Londres", that no indexed document
/// contains.
fn city(typed: &Typed<'_>, at: usize, is_led: bool, places: &dyn Gazetteer) -> Option<(usize, Meaning)> {
    for length in (1..=CITY_WORDS_MAX).rev() {
        let words: Vec<&str> = (at..at + length).map(|nth| typed.word(nth)).collect();
        if words.contains(&"") || !could_be_city(&words) {
            continue;
        }
        let spaced = words.join(" ");
        let name = if spaced.starts_with(is_word_by_itself) { spaced.replace(' ', "") } else { spaced };
        let has_comma = typed.raw(at + length - 1).ends_with(',');
        if (is_led || has_comma)
            && let Some((more, region)) = region(typed, at + length, has_comma)
            && places.knows_city(&name, Some(&region))
        {
            return Some((length + more, Meaning::City { name, region: Some(region) }));
        }
        let is_city = if is_led { places.knows_city(&name, None) } else { places.is_other_name(&name) };
        if is_city {
            return Some((length, Meaning::City { name, region: None }));
        }
        // If "Central Park" is rejected as a village, do not fall back to the town "Central".
        if is_led && places.is_any_town(&name) {
            return None;
        }
    }
    None
}

/// Rejects names that are only stop words or an event kind, even if a village has that name.
fn could_be_city(words: &[&str]) -> bool {
    match words {
        [word] => !is_stop_word(word) && synonyms::kind(word).is_none(),
        [..] => !words.iter().all(|word| is_stop_word(word)),
    }
}

/// Parses a state, a country or any word after a comma. Returns the number of chunks consumed and the folded
/// region.
fn region(typed: &Typed<'_>, at: usize, has_comma: bool) -> Option<(usize, String)> {
    let known = |name: &str| {
        state_code(name)
            .map(str::to_ascii_lowercase)
            .or_else(|| Country::named(name).map(|_| name.to_owned()))
    };
    let (first, second) = (typed.word(at), typed.word(at + 1));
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
