//! Reads French and Portuguese queries, by giving their chunks a [gloss](QueryChunk::gloss) that the parsers know.
//!
//! A query gets the glosses of one language at most, so "pour" and "do" keep their meaning in an English one. The typed
//! words stay as they are, and still find titles.

use std::collections::HashMap;
use std::sync::LazyLock;

use crate::names::folded_words;
use crate::text::QueryChunk;

/// The gloss of a name whose words must not get one.
const NAME_GLOSS: &str = "=";
/// The glosses that "next" can follow: "samedi prochain", "semana que vem".
const PERIODS: &str = "week weekend month monday tuesday wednesday thursday friday saturday sunday";

/// The entries by their first word.
static ENTRIES: LazyLock<HashMap<&str, Vec<Entry>>> = LazyLock::new(load_entries);

/// A language whose words for conditions are recognized only in queries of that language. English, German and Spanish
/// ones are recognized in all queries.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum QueryLanguage {
    /// French.
    French,
    /// Portuguese, as written in Brazil.
    Portuguese,
}

impl QueryLanguage {
    /// Looks up the language of a BCP 47 tag such as `pt-BR`.
    #[must_use]
    pub fn from_tag(tag: &str) -> Option<Self> {
        match tag.split('-').next()? {
            "fr" => Some(Self::French),
            "pt" => Some(Self::Portuguese),
            _other => None,
        }
    }
}

struct Entry {
    phrase: &'static str,
    gloss: &'static str,
    language: QueryLanguage,
    /// Whether the phrase shows that the query is in this language.
    is_distinctive: bool,
}

impl Entry {
    /// Returns how many of the first chunks are the phrase. "Après-midi" is one chunk, and "après midi" two.
    fn matched_chunks(&self, chunks: &[QueryChunk]) -> Option<usize> {
        let mut words = self.phrase.split(' ').peekable();
        for (at, chunk) in chunks.iter().enumerate() {
            if chunk.phrase.is_some() || !chunk.words.iter().all(|word| words.next() == Some(word.as_str())) {
                return None;
            }
            if words.peek().is_none() {
                return Some(at + 1);
            }
        }
        None
    }
}

/// Returns the language of the distinctive phrases, or else that of the page. If both languages occur, one is probably
/// in a title, so the page decides, or else the last phrase.
pub(crate) fn detect_language(chunks: &[QueryChunk], page: Option<QueryLanguage>) -> Option<QueryLanguage> {
    let found: Vec<QueryLanguage> = (0..chunks.len())
        .flat_map(|at| entries_at(&chunks[at..]))
        .filter(|(_length, entry)| entry.is_distinctive)
        .map(|(_length, entry)| entry.language)
        .collect();
    page.filter(|language| found.contains(language)).or(found.last().copied()).or(page)
}

/// Sets the glosses. A phrase becomes one chunk, unless its gloss has a word for each of its chunks.
pub(crate) fn add_glosses(mut chunks: &[QueryChunk], language: QueryLanguage) -> Vec<QueryChunk> {
    let mut glossed: Vec<QueryChunk> = Vec::new();
    while !chunks.is_empty() {
        let entries = entries_at(chunks).filter(|(_length, entry)| entry.language == language);
        let longest = entries.max_by_key(|(length, _entry)| *length);
        let (length, gloss) = longest.map_or((1, NAME_GLOSS), |(length, entry)| (length, entry.gloss));
        let (phrase, rest) = chunks.split_at(length);
        if gloss == NAME_GLOSS {
            glossed.extend_from_slice(phrase);
        } else if gloss.split(' ').count() == length {
            for (chunk, word) in phrase.iter().zip(gloss.split(' ')) {
                glossed.push(QueryChunk { gloss: Some(word), ..chunk.clone() });
            }
        } else {
            let raw = phrase.iter().map(|chunk| chunk.raw.as_str()).collect::<Vec<_>>().join(" ");
            glossed.push(QueryChunk { raw, words: folded_words(phrase), phrase: None, gloss: Some(gloss) });
        }
        if let [.., period, next] = &mut glossed[..]
            && next.gloss == Some("next")
            && PERIODS.split(' ').any(|listed| period.gloss == Some(listed))
        {
            std::mem::swap(&mut period.gloss, &mut next.gloss);
        }
        chunks = rest;
    }
    glossed
}

/// Returns the entries that the chunks begin with, each with its length in chunks.
fn entries_at(chunks: &[QueryChunk]) -> impl Iterator<Item = (usize, &'static Entry)> {
    let first = chunks.first().and_then(|chunk| chunk.words.first());
    let entries: Option<&'static Vec<Entry>> = first.and_then(|word| ENTRIES.get(word.as_str()));
    entries.into_iter().flatten().filter_map(move |entry| Some((entry.matched_chunks(chunks)?, entry)))
}

fn load_entries() -> HashMap<&'static str, Vec<Entry>> {
    let mut entries: HashMap<&str, Vec<Entry>> = HashMap::new();
    let rows = include_str!("glossary.txt").lines().filter(|line| !line.starts_with('#'));
    for (gloss, columns) in rows.filter_map(|row| row.split_once(" |")) {
        for (column, language) in columns.split('|').zip([QueryLanguage::French, QueryLanguage::Portuguese]) {
            for listed in column.split(',').map(str::trim).filter(|listed| !listed.is_empty()) {
                let phrase = listed.trim_start_matches('?');
                let entry = Entry { phrase, gloss, language, is_distinctive: phrase == listed };
                entries.entry(phrase.split(' ').next().unwrap_or(phrase)).or_default().push(entry);
            }
        }
    }
    entries
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;
    use crate::fold::fold;

    #[test]
    fn every_phrase_is_folded_and_has_one_gloss() {
        let mut seen = BTreeSet::new();
        for entry in ENTRIES.values().flatten() {
            assert_eq!(fold(entry.phrase), entry.phrase);
            assert!(seen.insert((entry.language as u8, entry.phrase)), "{}", entry.phrase);
        }
    }
}
