//! Identifiers use the usual terms. A serialized name keeps its spelling in a `rename` attribute or another literal.

use std::collections::BTreeSet;
use std::sync::LazyLock;

use regex::Regex;

use super::{Source, assert_none, sources};

/// Words, or sequences of words, with their replacements.
const REPLACEMENTS: [(&str, &str); 12] = [
    ("lapse lapsed lapses lapsing", "expire"),
    ("programme", "schedule"),
    ("trade traded trades", "till_transaction"),
    ("duty", "role"),
    ("tell telling tells told untold", "notify, report or publish"),
    ("deed", "action"),
    ("parted", "diverged"),
    ("faulty unfit", "invalid, or errors"),
    ("usual", "default"),
    ("picture pictures", "image"),
    ("kept_date kept_dates kept_seat kept_seats", "reserved"),
    ("given_away given_by", "transferred"),
];

#[test]
fn identifiers_use_no_replaced_word() {
    assert_none("rename these identifiers", sources().iter().flat_map(unusual_identifiers));
}

#[test]
fn only_whole_words_of_identifiers_are_rejected() {
    let code =
        "struct KeptSeats; // told\n#[schema(as = Picture)] const ELAPSED: &str = \"lapsed\"; let is_told;";
    let found = unusual_identifiers(&Source::new("a.rs", code));
    assert_eq!(found, ["a.rs:1: KeptSeats: use reserved", "a.rs:2: is_told: use notify, report or publish"]);
}

fn unusual_identifiers(source: &Source) -> Vec<String> {
    // `as = Name` is the name of a schema in the OpenAPI document.
    static IDENTIFIER: LazyLock<Regex> = LazyLock::new(|| Regex::new(r"(?:\bas = )?\w+").unwrap());
    let mut seen = BTreeSet::new();
    let mut found = Vec::new();
    for identifier in IDENTIFIER.find_iter(&source.code) {
        let name = identifier.as_str();
        if !name.starts_with("as = ")
            && seen.insert(name)
            && let Some(replacement) = replacement(name)
        {
            found.push(format!("{}: {name}: use {replacement}", source.locate(identifier.start())));
        }
    }
    found
}

fn replacement(identifier: &str) -> Option<&'static str> {
    static WORDS: LazyLock<Regex> = LazyLock::new(|| {
        let groups = REPLACEMENTS.map(|(words, _replacement)| format!("({})", words.replace(' ', "|")));
        Regex::new(&format!("(?:^|_)(?:{})(?:_|$)", groups.join("|"))).unwrap()
    });
    let snake_case = to_snake_case(identifier);
    let group = WORDS.captures(&snake_case)?.iter().skip(1).position(|group| group.is_some())?;
    Some(REPLACEMENTS[group].1)
}

fn to_snake_case(identifier: &str) -> String {
    let mut words = String::new();
    let mut follows_lowercase = false;
    for character in identifier.chars() {
        if character.is_uppercase() && follows_lowercase {
            words.push('_');
        }
        follows_lowercase = character.is_lowercase();
        words.push(character.to_ascii_lowercase());
    }
    words
}
