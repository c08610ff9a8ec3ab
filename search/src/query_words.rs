//! Decides which words of a query must match.

use crate::analysis::{is_stop_word, is_unspaced_script};
use crate::document::Kind;
use crate::general_words::{is_function_word, is_general_after, is_general_word};
use crate::synonyms;
use crate::text::QueryChunk;

/// Titles rarely have this many articles, pronouns and prepositions.
const SENTENCE_FUNCTION_WORDS_MIN: usize = 3;

/// The words of a query, classified by role.
#[derive(Debug, Clone, Default)]
pub(crate) struct QueryWords {
    /// Words and phrases that must match, either as typed or through a completion or spelling correction.
    pub(crate) required: Vec<RequiredTerm>,
    /// Words that only raise the score.
    pub(crate) optional: Vec<String>,
    /// Kinds that raise the score.
    pub(crate) kinds: Vec<Kind>,
    /// Required words that name a genre in a query with conditions. They are never corrected, and a partial match needs one.
    pub(crate) genres: Vec<String>,
    /// All typed words, in order.
    pub(crate) all: Vec<String>,
    /// Whether the last required term is a word that may be the beginning of a longer one. Optional words after it do not
    /// change that, so "puppet show" finds what "puppet" finds.
    pub(crate) is_last_open: bool,
}

/// A required part of a query.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum RequiredTerm {
    Word(String),
    /// Words separated only by punctuation. Matches `ac dc` or `acdc`.
    Compound(Vec<String>),
    /// A quoted phrase, or text in a script without spaces.
    Phrase(Vec<String>),
}

impl RequiredTerm {
    /// Returns the folded words, joined by spaces.
    pub(crate) fn text(&self) -> String {
        match self {
            Self::Word(word) => word.clone(),
            Self::Compound(words) | Self::Phrase(words) => words.join(" "),
        }
    }
}

/// Returns whether a chunk is in a script without spaces.
pub(crate) fn has_unspaced_script(words: &[String]) -> bool {
    words.iter().any(|word| word.starts_with(is_unspaced_script))
}

/// Recognizes "2 tickets". Longer numbers are more often titles: "1917 tickets".
fn is_ticket_quantity(number: &QueryChunk, unit: &QueryChunk) -> bool {
    let number = number.unquoted_text();
    let is_number = matches!(number.parse::<u8>(), Ok(1..=9))
        || matches!(
            &*number,
            "two" | "three" | "four" | "zwei" | "drei" | "vier" | "dos" | "tres" | "cuatro"
        );
    is_number
        && matches!(
            &*unit.unquoted_text(),
            "ticket"
                | "tickets"
                | "seats"
                | "karten"
                | "entradas"
                | "boletos"
                | "adults"
                | "erwachsene"
                | "adultos"
        )
}

impl QueryWords {
    /// Classifies the words of chunks, some of which name an event kind.
    pub(crate) fn new(chunks: &[(QueryChunk, Option<Kind>)]) -> Self {
        let mut words = Self::default();
        let mut phrase: Option<usize> = None;
        for (at, (chunk, kind)) in chunks.iter().enumerate() {
            let is_quantity = chunks.get(at + 1).is_some_and(|(next, _)| is_ticket_quantity(chunk, next));
            let is_aside = is_quantity
                || words.all.last().is_some_and(|before| is_general_after(before, &chunk.unquoted_text()));
            words.all.extend(chunk.words.iter().cloned());
            words.kinds.extend(kind);
            match (chunk.phrase, words.required.last_mut()) {
                (Some(number), Some(RequiredTerm::Phrase(quoted))) if phrase == Some(number) => {
                    quoted.extend(chunk.words.iter().cloned());
                }
                (Some(_), _) => words.required.push(RequiredTerm::Phrase(chunk.words.clone())),
                (None, _) => match &chunk.words[..] {
                    [..] if chunk.gloss.is_some_and(|gloss| kind.is_some() || is_general_word(gloss)) => {
                        words.optional.extend(chunk.words.iter().cloned());
                    }
                    [word] if kind.is_some() || is_aside || is_general_word(word) => {
                        words.optional.push(word.clone())
                    }
                    [word] => words.required.push(RequiredTerm::Word(word.clone())),
                    [..] if has_unspaced_script(&chunk.words) => {
                        words.required.push(RequiredTerm::Phrase(chunk.words.clone()));
                    }
                    [..] => words.required.push(RequiredTerm::Compound(chunk.words.clone())),
                },
            }
            phrase = chunk.phrase;
        }
        words.is_last_open = matches!(words.required.last(), Some(RequiredTerm::Word(_)));
        if !words.has_search_words() {
            words.require(|word| synonyms::kind_for_word(word).is_some());
        }
        words
    }

    /// Returns the words of a query for all events, in which the kinds named here rank first.
    pub(crate) fn to_general(&self) -> Self {
        Self { kinds: self.kinds.clone(), ..Self::default() }
    }

    /// Makes some of the optional words required.
    pub(crate) fn require(&mut self, is_required: impl Fn(&str) -> bool) {
        let words = self.optional.extract_if(.., |word| is_required(word));
        // The last required word stays last, because it may be incomplete.
        self.required.splice(..0, words.map(RequiredTerm::Word));
    }

    /// Requires the words that the `first` reading of the query took for a location, date, price or kind. Otherwise a
    /// second reading of "jazz near me" or "movies boston" would match by ignoring them.
    pub(crate) fn require_constraints_of(&mut self, first: &Self) {
        let was_extracted = |word: &str| !is_stop_word(word) && !first.all.iter().any(|kept| kept == word);
        self.require(|word| was_extracted(word) || synonyms::kind_for_word(word).is_some());
    }

    /// Returns whether the query asks for more than kinds of event.
    pub(crate) fn has_search_words(&self) -> bool {
        self.required.iter().any(|term| match term {
            RequiredTerm::Word(word) => synonyms::kind_matched_by(word).is_none(),
            RequiredTerm::Compound(_) | RequiredTerm::Phrase(_) => true,
        })
    }

    /// Returns the only search term if it is a genre. In "a movie about jazz", it is a subject instead.
    pub(crate) fn only_genre(&self) -> Option<&str> {
        let [term] = &self.required[..] else { return None };
        let is_subject = self.all.iter().any(|word| matches!(word.as_str(), "about" | "uber" | "sobre"));
        let is_genre = self.has_search_words() && !is_subject && !matches!(term, RequiredTerm::Phrase(_));
        self.genres.first().filter(|_genre| is_genre).map(String::as_str)
    }

    /// Returns how many required terms a partial match needs: half, or a third in a sentence, which has many incidental
    /// words.
    pub(crate) fn partial_match_min(&self) -> usize {
        let function_words = self.optional.iter().filter(|word| is_function_word(word)).count();
        self.required.len().div_ceil(if function_words >= SENTENCE_FUNCTION_WORDS_MIN { 3 } else { 2 })
    }

    /// Returns whether the query has no words.
    pub(crate) fn is_empty(&self) -> bool {
        self.all.is_empty()
    }
}
