//! A place in a text: a postal code, "near me", "in Chicago", "Portland, ME", "cerca de Londres".

use super::{Gazetteer, Meaning, Typed};
use crate::analysis::{is_stop_word, is_word_by_itself};
use crate::places::{Country, Source, state_code};
use crate::synonyms;

/// The most words of a city's name.
const CITY_WORDS_MAX: usize = 4;
/// The most words of a postal code with its city and country.
const CODE_WORDS_MAX: usize = 5;
/// What is shorter may as well be a year or a band: "1984", "M83".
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
/// Words that only a place follows.
const NEAR: &[&str] =
    &["near", "around", "close to", "bei", "nahe", "in der nahe von", "rund um", "cerca de", "alrededor de"];
const IN: &[&str] = &["in", "en", "at"];

/// What the chunks from `at` on say about a place, and how many of them do.
pub(super) fn read(typed: &Typed<'_>, at: usize, places: &dyn Gazetteer) -> Option<(usize, Meaning)> {
    let near = typed.phrase(at, NEAR);
    if let Some(length) = typed.phrase(at, NEAR_ME).filter(|length| Some(*length) > near) {
        return Some((length, Meaning::NearMe));
    }
    let lead = near.or_else(|| typed.phrase(at, IN)).unwrap_or(0);
    // Shows are at a venue, not at a city.
    let as_city = || (typed.word(at) != "at").then(|| city(typed, at + lead, lead > 0, places)).flatten();
    let (length, meaning) = code(typed, at + lead, near.is_some(), places).or_else(as_city)?;
    Some((lead + length, meaning))
}

/// A postal code, with as much of what follows as belongs to it.
fn code(typed: &Typed<'_>, at: usize, is_led: bool, places: &dyn Gazetteer) -> Option<(usize, Meaning)> {
    let first = typed.word(at);
    if !first.contains(|c: char| c.is_ascii_digit()) {
        return None;
    }
    // In small letters "in" is not India, and "am" no part of a Dutch code.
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

/// A city, the longest name that is known. Without a word such as "in" before it, its state or country must follow after a
/// comma, or the name must be one that finds nothing as words.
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
        // If "Central Park" does not mean the village, "Central" does not mean the town.
        if is_led && places.is_any_town(&name) {
            return None;
        }
    }
    None
}

/// A name of words that say nothing, or that name what is looked for, is no city here, even if some hamlet has it.
fn could_be_city(words: &[&str]) -> bool {
    match words {
        [word] => !is_stop_word(word) && synonyms::kind(word).is_none(),
        [..] => !words.iter().all(|word| is_stop_word(word)),
    }
}

/// A state's code, a country, or any word behind a comma, folded; and how many chunks it takes.
fn region(typed: &Typed<'_>, at: usize, has_comma: bool) -> Option<(usize, String)> {
    let known = |name: &str| {
        state_code(name)
            .map(str::to_ascii_lowercase)
            .or_else(|| Country::named(name).map(|_| name.to_owned()))
    };
    let (first, second) = (typed.word(at), typed.word(at + 1));
    // "in English in Chicago" is not in Indiana.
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
