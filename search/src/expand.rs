//! Expands a misspelled or incomplete query word to words in the index.

use std::collections::BTreeMap;

use tantivy::query::FuzzyTermQuery;
use tantivy::schema::Field;
use tantivy::{TantivyError, Term};

use crate::analysis::{SUFFIX_CHARS_MIN, is_stop_word, stem};
use crate::index::Snapshot;
use crate::names::is_genre;
use crate::synonyms;

/// Maximum number of expansions per word.
const EXPANSIONS_MAX: usize = 16;

/// Maximum number of terms scanned per segment for one prefix.
const PREFIX_TERMS_MAX: usize = 4_000;

/// Minimum prefix length. Shorter prefixes match too many words.
const PREFIX_CHARS_MIN: usize = 2;

/// A word in at most this many names leaves room for its completions on the first page.
const RARE_WORD_NAMES_MAX: u64 = 20;
/// Minimum length of a word for [`rare_word_completions`].
const RARE_WORD_CHARS_MIN: usize = 4;

/// Minimum length of a word for [`distant_terms`].
const DISTANT_CHARS_MIN: usize = 7;

/// An indexed word that the user may have meant.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Expansion {
    pub(crate) word: String,
    /// Edit distance from the typed word.
    pub(crate) typos: u8,
    /// Whether the typed word is a prefix of this word.
    pub(crate) is_longer: bool,
    /// Number of documents that contain the word.
    pub(crate) documents: u64,
}

/// Returns the number of typos allowed in a word. Words under four letters allow none, because every short
/// word is close to another one.
pub(crate) fn typos_max(word: &str) -> u8 {
    match word.chars().count() {
        0..4 => 0,
        4..8 => 1,
        8.. => 2,
    }
}

/// Returns the document frequency of a folded word in names or descriptions, whichever is higher.
pub(crate) fn document_frequency(snapshot: &Snapshot, word: &str) -> Result<u64, TantivyError> {
    let fields = &snapshot.fields;
    let plain = snapshot.searcher.doc_freq(&Term::from_field_text(fields.words, word))?;
    let prose = snapshot.searcher.doc_freq(&Term::from_field_text(fields.description, &stem(word)))?;
    Ok(plain.max(prose))
}

/// Returns the indexed terms in which `word` is part of a compound: as its ending, or joined with a neighbor in
/// `query`.
pub(crate) fn compound_terms(
    snapshot: &Snapshot,
    word: &str,
    query: &[String],
) -> Result<Vec<(Field, String)>, TantivyError> {
    let ending =
        (word.chars().count() >= SUFFIX_CHARS_MIN).then(|| (snapshot.fields.endings, word.to_owned()));
    let joined = query
        .windows(2)
        .filter(|pair| pair.iter().any(|part| part == word) && !pair.iter().any(|part| is_stop_word(part)))
        .map(|pair| (snapshot.fields.words, pair.concat()));
    let mut terms = Vec::new();
    for (field, text) in joined.chain(ending) {
        if snapshot.searcher.doc_freq(&Term::from_field_text(field, &text))? > 0 {
            terms.push((field, text));
        }
    }
    Ok(terms)
}

/// Returns the longer words in names that begin with a known but rare word, so that "star" also finds "Stargazers". A
/// genre or a kind is complete: "opera" does not find "Operation".
pub(crate) fn rare_word_completions(
    snapshot: &Snapshot,
    word: &str,
) -> Result<Vec<(Field, String)>, TantivyError> {
    let field = snapshot.fields.words;
    if word.chars().count() < RARE_WORD_CHARS_MIN
        || snapshot.searcher.doc_freq(&Term::from_field_text(field, word))? > RARE_WORD_NAMES_MAX
    {
        return Ok(Vec::new());
    }
    let mut completions = prefix_completions(snapshot, word)?;
    completions.retain(|(longer, _documents)| longer != word);
    if completions.is_empty() || synonyms::is_listed(word) || is_genre(snapshot, word)? {
        return Ok(Vec::new());
    }
    Ok(completions.into_iter().map(|(longer, _documents)| (field, longer)).collect())
}

/// Returns words from names that are within the allowed typos of `word` or, if `is_unfinished`, begin with
/// it. The most likely come first.
pub(crate) fn expand_word(
    snapshot: &Snapshot,
    word: &str,
    is_unfinished: bool,
) -> Result<Vec<Expansion>, TantivyError> {
    let mut found: BTreeMap<String, Expansion> = BTreeMap::new();
    if is_unfinished && word.chars().count() >= PREFIX_CHARS_MIN {
        for (longer, documents) in prefix_completions(snapshot, word)? {
            let expansion = Expansion { word: longer.clone(), typos: 0, is_longer: true, documents };
            found.insert(longer, expansion);
        }
    }
    if typos_max(word) > 0 {
        for (near, documents) in fuzzy_matches(snapshot, snapshot.fields.words, word, typos_max(word))? {
            let typos = if strsim::osa_distance(word, &near) <= 1 { 1 } else { 2 };
            let expansion = Expansion { word: near.clone(), typos, is_longer: false, documents };
            found.entry(near).or_insert(expansion);
        }
    }
    let mut all: Vec<Expansion> = found.into_values().collect();
    // Typos in the first letter are rare.
    let begins_alike = |expansion: &Expansion| expansion.word.chars().next() == word.chars().next();
    all.sort_by_key(|e| (e.typos, !begins_alike(e), std::cmp::Reverse(e.documents)));
    all.truncate(EXPANSIONS_MAX);
    Ok(all)
}

/// Returns terms that begin like a long word and differ by two edits: a name written by ear ("betoven"), or a
/// description's word in another language ("Astronomie"). This is a last resort for a word without expansions.
pub(crate) fn distant_terms(snapshot: &Snapshot, word: &str) -> Result<Vec<(Field, String)>, TantivyError> {
    let mut terms = Vec::new();
    if word.chars().count() < DISTANT_CHARS_MIN {
        return Ok(terms);
    }
    let start: String = word.chars().take(PREFIX_CHARS_MIN).collect();
    for field in [snapshot.fields.words, snapshot.fields.description] {
        let similar = fuzzy_matches(snapshot, field, word, 2)?.into_keys();
        let similar = similar.filter(|term| term.starts_with(&start) && term.len() + 1 >= DISTANT_CHARS_MIN);
        terms.extend(similar.take(EXPANSIONS_MAX).map(|term| (field, term)));
    }
    Ok(terms)
}

/// Returns the most frequent words with the prefix `beginning`, with their document counts.
fn prefix_completions(snapshot: &Snapshot, beginning: &str) -> Result<Vec<(String, u64)>, TantivyError> {
    let mut found: BTreeMap<String, u64> = BTreeMap::new();
    for segment in snapshot.searcher.segment_readers() {
        let index = segment.inverted_index(snapshot.fields.words)?;
        let mut stream = index.terms().range().ge(beginning).into_stream()?;
        let mut looked_at = 0;
        while stream.advance()
            && stream.key().starts_with(beginning.as_bytes())
            && looked_at < PREFIX_TERMS_MAX
        {
            looked_at += 1;
            if let Ok(word) = std::str::from_utf8(stream.key()) {
                *found.entry(word.to_owned()).or_default() += u64::from(stream.value().doc_freq);
            }
        }
    }
    let mut found: Vec<(String, u64)> = found.into_iter().collect();
    found.sort_by_key(|(_, documents)| std::cmp::Reverse(*documents));
    found.truncate(EXPANSIONS_MAX);
    Ok(found)
}

/// Returns the words within edit distance `typos` of `word`. A transposition counts as one edit.
fn fuzzy_matches(
    snapshot: &Snapshot,
    field: Field,
    word: &str,
    typos: u8,
) -> Result<BTreeMap<String, u64>, TantivyError> {
    let automaton = FuzzyTermQuery::new(Term::from_field_text(field, word), typos, true).automaton()?;
    let mut found: BTreeMap<String, u64> = BTreeMap::new();
    for segment in snapshot.searcher.segment_readers() {
        let index = segment.inverted_index(field)?;
        let mut stream = index.terms().search(&automaton).into_stream()?;
        while stream.advance() {
            if let Ok(near) = std::str::from_utf8(stream.key()) {
                *found.entry(near.to_owned()).or_default() += u64::from(stream.value().doc_freq);
            }
        }
    }
    Ok(found)
}
