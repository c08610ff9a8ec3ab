//! Matches what staff type against orders, reservations and conversations.
//!
//! An offline scanner applies the same rules in `node/pages/assets/door/keywords.js`.

use marquee_search::fold::fold;
use marquee_state::sales_index::views::phones::{PHONE_DIGITS_MIN, share_phone_number};
use marquee_state::sales_index::views::terms::{
    Person, is_unspaced_script, join_words, spells_umlaut, word_suffixes,
};
use serde::{Deserialize, Serialize};

/// Keywords up to this length usually denote a row or seat. As substrings, they would match almost any order
/// number.
pub(super) const SHORT_KEYWORD_CHARS_MAX: usize = 2;
/// Minimum length at which another spelling matches part of a word. Otherwise `Joe` would find `John`.
const PARTIAL_SPELLING_CHARS_MIN: usize = 4;
/// The number of keywords that are tried as the start of a name. The others must match all the same.
pub(super) const NAME_KEYWORDS_MAX: usize = 8;
/// The length of a seat such as `C112`. The second part of a booking number is longer.
const SEAT_CHARS_MAX: usize = 4;

/// Normalized search keywords.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Keywords(Vec<String>);

impl Keywords {
    /// Normalizes `text` and splits it into keywords.
    #[must_use]
    pub fn new(text: &str) -> Self {
        Self(fold(text).split(' ').filter(|word| !word.is_empty()).map(str::to_owned).collect())
    }

    /// Returns whether there are no keywords.
    #[must_use]
    pub const fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns whether the folded `text` contains every keyword. A keyword of one or two characters must match
    /// a whole word, except in scripts that are written without spaces.
    #[must_use]
    pub fn matches(&self, text: &str) -> bool {
        self.matches_with_names(text, &[])
    }

    /// Like [`matches`](Self::matches), but a short keyword may also be an initial in one of the folded
    /// `names`, provided that another keyword matches the same name. `C 12` therefore still means a seat.
    /// Hyphens and spaces in a name do not matter.
    #[must_use]
    pub(crate) fn matches_with_names(&self, text: &str, names: &[String]) -> bool {
        let is_initial = |keyword: &str| {
            names.iter().any(|name| {
                name.split(' ').any(|word| word.starts_with(keyword))
                    && self.0.iter().any(|other| contains_keyword(name, other))
            })
        };
        let is_in_name = |phrase: &str| {
            names.iter().any(|name| word_suffixes(name).any(|rest| starts_with_joined(rest, phrase)))
        };
        self.0
            .iter()
            .all(|keyword| contains_keyword(text, keyword) || is_initial(keyword) || is_in_name(keyword))
            || (self.0.len() > 1 && self.rotations().any(|phrase| is_in_name(&phrase)))
    }

    /// Returns whether the keywords match the folded `text` together with these people's names and e-mail addresses.
    pub(crate) fn matches_people(&self, mut text: String, people: &[Person]) -> bool {
        for person in people {
            text.extend([" ", person.email.as_str(), " ", person.name.as_str()]);
        }
        let names: Vec<String> = people.iter().map(|person| person.name.clone()).collect();
        self.matches_with_names(&text, &names)
            || people.iter().any(|person| starts_with_joined(&person.email, &self.0.concat()))
    }

    pub(crate) fn words(&self) -> &[String] {
        &self.0
    }

    /// Returns all keywords as one word, starting with each of them in turn.
    pub(super) fn rotations(&self) -> impl Iterator<Item = String> {
        (0..self.0.len().min(NAME_KEYWORDS_MAX)).map(move |first| {
            self.0[first..].iter().chain(&self.0[..first]).map(String::as_str).collect::<String>()
        })
    }

    /// Returns whether the keywords match a name and telephone number, both as entered. The number may be
    /// grouped differently, and either side may lack the country code.
    #[must_use]
    pub(crate) fn matches_contact(&self, name: &str, phone: &str) -> bool {
        let is_same_number = share_phone_number(&self.0.join(" "), phone);
        let name = fold(name);
        let phone = fold(phone);
        let stored: String = phone.chars().filter(char::is_ascii_digit).collect();
        let text = format!("{name} {phone} {stored}");
        let (numbers, mut words): (Vec<String>, Vec<String>) =
            self.0.iter().cloned().partition(|keyword| keyword.bytes().all(|byte| byte.is_ascii_digit()));
        words.retain(|word| !is_same_number || !["x", "ext"].contains(&word.trim_matches(char::is_numeric)));
        let typed = numbers.concat();
        // Leading zeros are a trunk or international prefix.
        let typed = typed.trim_start_matches('0');
        let stored = stored.trim_start_matches('0');
        let is_part_of_number = typed.len() >= PHONE_DIGITS_MIN && stored.contains(typed);
        let names = [name];
        self.matches_with_names(&text, &names)
            || ((is_same_number || is_part_of_number) && Self(words).matches_with_names(&text, &names))
    }
}

/// Returns whether a query seems to name a seat, such as `C12`, `C 12` or `row C`. The sales index has no seats.
pub(crate) fn names_seat(text: &str) -> bool {
    let is_seat = |word: &str| {
        let number = word.trim_start_matches(|letter: char| letter.is_ascii_alphabetic());
        word.len() <= SEAT_CHARS_MAX
            && (1..=SHORT_KEYWORD_CHARS_MAX).contains(&(word.len() - number.len()))
            && number.parse::<u32>().is_ok()
    };
    let Keywords(words) = Keywords::new(text);
    !text.contains('@')
        && (words.iter().any(|word| is_seat(word))
            || words
                .windows(2)
                .any(|pair| matches!(pair[0].as_str(), "row" | "seat") || is_seat(&pair.concat())))
}

/// Compares two folded texts without their spaces.
fn starts_with_joined(text: &str, prefix: &str) -> bool {
    // Most texts fail here, which saves the allocations.
    if text.chars().next() != prefix.chars().next() {
        return false;
    }
    let prefix = join_words(prefix);
    prefix.chars().count() >= PARTIAL_SPELLING_CHARS_MIN && join_words(text).starts_with(&prefix)
}

fn contains_keyword(text: &str, keyword: &str) -> bool {
    if keyword.chars().any(is_unspaced_script) {
        return text.replace(' ', "").contains(keyword);
    }
    if keyword.chars().count() <= SHORT_KEYWORD_CHARS_MAX {
        return text.split(' ').any(|word| word == keyword);
    }
    if text.contains(keyword) {
        return true;
    }
    if !keyword.bytes().all(|byte| byte.is_ascii_alphabetic()) {
        return false;
    }
    let text = contract_umlauts(text);
    let keyword = contract_umlauts(keyword);
    if keyword.len() >= PARTIAL_SPELLING_CHARS_MIN {
        text.contains(keyword.as_str())
    } else {
        text.split(' ').any(|word| word == keyword)
    }
}

/// Replaces the ASCII spellings of ä, ö, ø, ü and å (`ae`, `oe`, `ue`, `aa`) with the letters that these fold
/// to.
fn contract_umlauts(text: &str) -> String {
    let mut contracted = String::with_capacity(text.len());
    let mut previous = ' ';
    for letter in text.chars() {
        if !spells_umlaut(previous, letter) {
            contracted.push(letter);
        }
        previous = letter;
    }
    contracted
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_found_in_their_common_spellings() {
        // `tests/browser/tests/door-search.test.js` checks the scanner's offline search with the same rows.
        let rows: Vec<(String, String, bool)> =
            serde_json::from_str(include_str!("name_queries.json")).unwrap();
        for (name, query, is_found) in rows {
            let text = format!("{} stalls row a seat 12 a12", fold(&name));
            let matches = Keywords::new(&query).matches_with_names(&text, &[fold(&name)]);
            assert_eq!(matches, is_found, "{query} for {name}");
        }
    }

    #[test]
    fn seats_are_distinguished_from_names_and_numbers() {
        for text in ["C12", "Ada AA 7", "stalls row C"] {
            assert!(names_seat(text), "{text}");
        }
        for text in ["Wei Li", "Buyer 12", "c12@example.com", "7-AB123", "A-12345", "7-1-2027-00012"] {
            assert!(!names_seat(text), "{text}");
        }
    }

    #[test]
    fn telephone_numbers_are_found_in_any_grouping() {
        for (phone, query, is_found) in [
            ("0171 555 01 23", "01715550123", true),
            ("0171 555 01 23", "0123", true),
            ("01715550123", "0171 555 01 23", true),
            ("+49 171 5550123", "0171/5550123", true),
            ("0171 5550123", "Jörg +49 171 5550123", true),
            ("+49 (0)171 5550123", "0171 5550123 ext. 4", true),
            ("0171 5550123", "Anna 01715550123", false),
            ("0171 5550123", "01715550124", false),
            ("", "01715550123", false),
        ] {
            let matches = Keywords::new(query).matches_contact("Jörg Müller", phone);
            assert_eq!(matches, is_found, "{query} for {phone}");
        }
    }
}
