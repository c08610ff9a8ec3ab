//! Measures how far a person's name is from what staff typed. A lower cost is a closer match, and 0 is an exact one.

use std::collections::HashMap;

use marquee_state::sales_index::views::terms::{Person, join_words};
use rphonetic::{DoubleMetaphone, Encoder as _};
use strsim::osa_distance;

use super::keywords::{Keywords, names_seat};
use super::name_search::NameSearch;

/// The cost of every name that the exact search rejects, before that of its words.
const INEXACT: u32 = 1;
const PREFIX: u32 = 2;
/// One inserted, missing or wrong letter, or two that are swapped.
const EDIT: u32 = 4;
/// The cost of a name with one typo.
pub(super) const ONE_TYPO: u32 = INEXACT + EDIT;
/// The cost of a word that resembles nothing in the name or title, such as a nickname.
pub(crate) const UNMATCHED: u32 = 3 * EDIT;
const WORDS_MAX: usize = 6;
const WORD_CHARS_MAX: usize = 32;
/// Forms of address, folded. The stored hashes of erased people depend on this list.
pub(crate) const HONORIFICS: [&str; 12] =
    ["mr", "mrs", "ms", "miss", "mx", "dr", "prof", "herr", "frau", "sr", "sra", "senora"];

pub(crate) struct NameScorer {
    pub(crate) exact: NameSearch,
    /// The typed words that may be misspelled. Numbers, seats and e-mail addresses never are.
    pub(crate) words: Vec<String>,
    /// For each word of a name or title that was met, the cost of each of `words`.
    costs: HashMap<String, Vec<u32>>,
}

impl NameScorer {
    pub(crate) fn new(text: &str) -> Self {
        let is_name = |word: &&String| {
            !word.contains(char::is_numeric)
                && word.chars().count() <= WORD_CHARS_MAX
                && !HONORIFICS.contains(&word.as_str())
        };
        let keywords = Keywords::new(if text.contains('@') || names_seat(text) { "" } else { text });
        let words = keywords.words().iter().filter(is_name).take(WORDS_MAX).cloned().collect();
        Self { exact: NameSearch::new(text), words, costs: HashMap::new() }
    }

    /// Returns `None` if the name is not similar. A typed word may also be one of the folded `title`.
    pub(crate) fn cost(&mut self, person: &Person, title: &str) -> Option<u32> {
        if self.exact.check(person).is_some() {
            return Some(0);
        }
        let mut unused: Vec<&str> = person.name.split_whitespace().collect();
        // A mistyped space changes the number of words.
        let is_one_typo = unused.len() != self.words.len()
            && self.words.iter().any(|word| word.len() > 3)
            && osa_distance(&self.words.concat(), &unused.concat()) <= 1;
        let mut total = INEXACT;
        let mut has_name = false;
        for typed in 0..self.words.len() {
            let in_title = title.split_whitespace().map(|word| self.word_cost(typed, word)).min();
            let otherwise = in_title.filter(|cost| *cost <= EDIT).unwrap_or(UNMATCHED);
            let in_name = unused.iter().map(|word| self.word_cost(typed, word)).zip(0_usize..).min();
            match in_name.filter(|(cost, _position)| *cost < UNMATCHED && *cost <= otherwise) {
                Some((cost, position)) => {
                    unused.remove(position);
                    has_name |= self.words[typed].len() > 1;
                    total += cost;
                }
                None => total += otherwise,
            }
        }
        let by_words = (has_name && total <= UNMATCHED + ONE_TYPO).then_some(total);
        by_words.into_iter().chain(is_one_typo.then_some(ONE_TYPO)).min()
    }

    fn word_cost(&mut self, typed: usize, word: &str) -> u32 {
        if let Some(costs) = self.costs.get(word) {
            return costs[typed];
        }
        let costs = self.words.iter().map(|other| compare_words(other, word)).collect();
        self.costs.entry(word.to_owned()).or_insert(costs)[typed]
    }
}

fn compare_words(typed: &str, word: &str) -> u32 {
    // The second comparison gives `ü` and `ue` the same spelling.
    let edits = osa_distance(typed, word).min(osa_distance(&join_words(typed), &join_words(word))) as u32;
    let letters = typed.chars().count().max(word.chars().count()) as u32;
    match edits {
        0 => 0,
        _ if word.starts_with(typed) => PREFIX,
        _ if letters < 3 || 2 * edits > letters => UNMATCHED,
        _ if sound_alike(typed, word) => (edits * EDIT / 2 + 1).min(UNMATCHED),
        1 => EDIT,
        2 if letters >= 6 => 2 * EDIT,
        _ => UNMATCHED,
    }
}

fn sound_alike(first: &str, second: &str) -> bool {
    let encoder = DoubleMetaphone::new(None);
    // The encoder slices by bytes, so it panics on other letters.
    first.is_ascii() && second.is_ascii() && encoder.encode(first) == encoder.encode(second)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn cost(text: &str, name: &str, title: &str) -> Option<u32> {
        NameScorer::new(text).cost(&Person::new(name, ""), title)
    }

    #[test]
    fn closer_names_cost_less() {
        for (text, names) in [
            ("Jon Smyth", vec!["Jon Smyth", "Jon Smith", "John Smith", "Petra Smith"]),
            ("Mr Smith", vec!["John Smith", "John Smithers", "John Smyth", "John Smits"]),
            ("Kathryn Meyer", vec!["Kathryn Maier", "Catherine Meyer", "Bill Meyer"]),
            ("Mueler", vec!["Jörg Müller", "Anna Miller"]),
            ("Иванов Петр", vec!["Пётр Иванов", "Пётр Ивонов"]),
        ] {
            let costs: Vec<u32> = names.iter().map(|name| cost(text, name, "").expect(name)).collect();
            assert!(costs.is_sorted_by(|closer, farther| closer < farther), "{text}: {costs:?}");
        }
        assert_eq!(cost("JohnxSmith", "John Smith", ""), Some(ONE_TYPO));
    }

    #[test]
    fn a_title_explains_a_word_but_finds_nobody_alone() {
        assert_eq!(cost("Smith Hamlet", "John Smith", "hamlet"), Some(INEXACT));
        assert_eq!(cost("Smith Hamlet", "John Smith", "macbeth"), Some(INEXACT + UNMATCHED));
        assert_eq!(cost("Smith Hamlet", "Petra Novak", "hamlet"), None);
    }

    #[test]
    fn numbers_seats_and_email_addresses_are_never_misspelled() {
        for text in ["", "Mr", "smith@example.org", "Smyth C12", "5550199", "J Nobody"] {
            assert_eq!(cost(text, "John Smith", ""), None, "{text}");
        }
    }
}
