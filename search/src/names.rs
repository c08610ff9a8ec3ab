//! Recognizes indexed names in a query, so that their words are not taken for conditions.

use std::ops::Range;

use tantivy::query::{
    BooleanQuery, ConstScoreQuery, EnableScoring, PhraseQuery, Query as TantivyQuery, TermQuery,
};
use tantivy::schema::{Field, IndexRecordOption};
use tantivy::{TERMINATED, TantivyError, Term};

use crate::analysis::{split_words, stem};
use crate::constraints::{ConstraintSpan, QueryConstraint, is_leading_word};
use crate::general_words::is_general_word;
use crate::index::Snapshot;
use crate::schema::{Fields, tag};
use crate::synonyms;
use crate::text::QueryChunk;

/// Minimum length of a phrase, in words, that counts as a name if it occurs in a title.
const TITLE_PHRASE_WORDS_MIN: usize = 3;

/// Returns whether folded words, joined by spaces, are a whole title or name.
pub(crate) fn is_name(snapshot: &Snapshot, words: &str) -> Result<bool, TantivyError> {
    Ok(snapshot.searcher.doc_freq(&Term::from_field_text(snapshot.fields.name, words))? > 0)
}

/// Returns whether the words occur, in order, in a title or in a performer's name.
pub(crate) fn is_in_a_name(snapshot: &Snapshot, words: &[String]) -> Result<bool, TantivyError> {
    Ok(has_phrase(snapshot, snapshot.fields.title, words)?
        || has_phrase(snapshot, snapshot.fields.people, words)?)
}

/// Like [`is_in_a_name`], and also looks in the names of venues.
pub(crate) fn is_in_any_name(snapshot: &Snapshot, words: &[String]) -> Result<bool, TantivyError> {
    Ok(is_in_a_name(snapshot, words)? || has_phrase(snapshot, snapshot.fields.venue, words)?)
}

/// Returns whether folded words, or a synonym, are the genre of an event.
pub(crate) fn is_genre(snapshot: &Snapshot, words: &str) -> Result<bool, TantivyError> {
    for genre in synonyms::lookup(words).map(tag::genre).chain([tag::genre(words)]) {
        if snapshot.searcher.doc_freq(&Term::from_field_text(snapshot.fields.tags, &genre))? > 0 {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Matches the documents whose whole title, or one of whose performers, is `name`. It does not affect the score.
pub(crate) fn whole_name_filter(fields: &Fields, name: &str) -> Box<dyn TantivyQuery> {
    without_score(Box::new(TermQuery::new(
        Term::from_field_text(fields.name, name),
        IndexRecordOption::Basic,
    )))
}

/// Matches the documents that have all words in their title and performers, or all in their genres: "free jazz".
pub(crate) fn words_in_name_filter(fields: &Fields, words: &[String]) -> Box<dyn TantivyQuery> {
    let all_in = |fields: &[Field]| -> Box<dyn TantivyQuery> {
        Box::new(BooleanQuery::intersection(
            words.chunks(1).map(|word| phrase_filter(fields, word)).collect(),
        ))
    };
    without_score(Box::new(BooleanQuery::union(vec![
        all_in(&[fields.title, fields.people]),
        all_in(&[fields.genres]),
    ])))
}

/// Matches the documents that have a genre, or its words in a name. A description that mentions jazz makes no jazz concert.
pub(crate) fn genre_filter(fields: &Fields, genre: &str) -> Box<dyn TantivyQuery> {
    let mut queries =
        vec![phrase_filter(&[fields.genres, fields.title, fields.people, fields.venue], &split_words(genre))];
    queries.extend(synonyms::lookup(genre).map(|synonym| phrase_query(fields.genres, &split_words(synonym))));
    without_score(Box::new(BooleanQuery::union(queries)))
}

/// Matches the documents that have a phrase in one of `fields`. It does not affect the score.
pub(crate) fn phrase_filter(fields: &[Field], words: &[String]) -> Box<dyn TantivyQuery> {
    without_score(Box::new(BooleanQuery::union(
        fields.iter().map(|field| phrase_query(*field, words)).collect(),
    )))
}

fn without_score(query: Box<dyn TantivyQuery>) -> Box<dyn TantivyQuery> {
    Box::new(ConstScoreQuery::new(query, 0.0))
}

/// `words` must not be empty.
pub(crate) fn phrase_query(field: Field, words: &[String]) -> Box<dyn TantivyQuery> {
    let term = |word: &String| Term::from_field_text(field, &stem(word));
    match words {
        [word] => Box::new(TermQuery::new(term(word), IndexRecordOption::Basic)),
        [..] => Box::new(PhraseQuery::new(words.iter().map(term).collect())),
    }
}

pub(crate) fn folded_words(chunks: &[QueryChunk]) -> Vec<String> {
    chunks.iter().flat_map(|chunk| chunk.words.iter().cloned()).collect()
}

/// The names in which a query's words for a time or an audience occur.
#[derive(Default)]
pub(crate) struct NamesInQuery {
    /// Results must have these names. Otherwise "Family Plot" would find any thriller about a family.
    pub(crate) filters: Vec<Box<dyn TantivyQuery>>,
    /// A whole name that also makes sense as a condition: "Kid Rock", "Late Night Jazz", "The Family Man".
    pub(crate) ambiguous: Option<WholeName>,
}

/// A title or name that a query contains, possibly without its article.
pub(crate) struct WholeName {
    pub(crate) chunks: Range<usize>,
    /// The folded words as they are indexed, joined by spaces.
    pub(crate) name: String,
}

/// Removes the times and audiences that form a part of a name with the nearest search word: "Children of Men".
pub(crate) fn drop_times_and_audiences_in_names(
    snapshot: &Snapshot,
    chunks: &[QueryChunk],
    spans: &mut Vec<ConstraintSpan>,
) -> Result<NamesInQuery, TantivyError> {
    let all = std::mem::take(spans);
    let is_search_word = |at: &usize| {
        let word = chunks[*at].glossed_text();
        let is_condition = all.iter().any(|span| span.chunks.contains(at) && !span.meaning.is_location());
        !is_condition
            && !is_general_word(&word)
            && !is_leading_word(&word)
            && synonyms::kind_matched_by(&word).is_none()
    };
    let mut names = NamesInQuery::default();
    'spans: for span in &all {
        if span.meaning.is_time_or_audience() {
            if is_title_word_alone(snapshot, chunks)? {
                continue;
            }
            let Range { start, end } = span.chunks;
            let whole_name = whole_name_around(snapshot, chunks, span, &all)?;
            let is_for_children =
                matches!(span.meaning, QueryConstraint::Audience(audience) if audience.is_children());
            let before = (0..start).rfind(is_search_word).map(|at| (at, at..end));
            let behind = (end..chunks.len()).find(is_search_word).map(|at| (at, start..at + 1));
            for (neighbor, range) in before.into_iter().chain(behind) {
                let words = folded_words(&chunks[range]);
                // "Family Christmas" is too little of "A Dysfunctional Family Christmas" to give up the audience.
                let is_enough = !is_for_children
                    || whole_name.as_ref().is_some_and(|name| name.chunks.contains(&neighbor))
                    || neighbor >= end && words.len() >= TITLE_PHRASE_WORDS_MIN;
                if is_enough
                    && !is_genre(snapshot, &chunks[neighbor].words.join(" "))?
                    && is_in_any_name(snapshot, &words)?
                {
                    let fields = &snapshot.fields;
                    names.filters.push(phrase_filter(&[fields.title, fields.people, fields.venue], &words));
                    continue 'spans;
                }
            }
            names.ambiguous = names.ambiguous.take().or(whole_name);
        }
        spans.push(span.clone());
    }
    Ok(names)
}

/// On its own, "midnight" more often begins a title than asks for a time.
fn is_title_word_alone(snapshot: &Snapshot, chunks: &[QueryChunk]) -> Result<bool, TantivyError> {
    let [chunk] = chunks else { return Ok(false) };
    let is_ambiguous = matches!(&*chunk.unquoted_text(), "midnight" | "noon" | "mitternacht" | "medianoche");
    Ok(is_ambiguous && is_in_a_name(snapshot, &chunk.words)?)
}

/// Finds a whole name that contains `span` and a word outside all spans.
fn whole_name_around(
    snapshot: &Snapshot,
    chunks: &[QueryChunk],
    span: &ConstraintSpan,
    all: &[ConstraintSpan],
) -> Result<Option<WholeName>, TantivyError> {
    for from in 0..=span.chunks.start {
        // "Movies for little children" does not ask for "Little Children".
        let is_for_people = from > 0
            && matches!(&*chunks[from - 1].unquoted_text(), "for" | "with" | "fur" | "mit" | "para" | "con");
        for to in (span.chunks.end..=chunks.len()).rev() {
            let has_own_word = (from..to).any(|at| {
                let is_leading = is_for_people && is_leading_word(&chunks[at].unquoted_text());
                !is_leading && !all.iter().any(|other| other.chunks.contains(&at))
            });
            for article in ["", "the ", "a "] {
                let name = format!("{article}{}", folded_words(&chunks[from..to]).join(" "));
                if has_own_word && is_name(snapshot, &name)? {
                    return Ok(Some(WholeName { chunks: from..to, name }));
                }
            }
        }
    }
    Ok(None)
}

/// Returns the extracted constraints that are not part of an indexed name. For example, drops the location in
/// "Midnight in Paris".
pub(crate) fn drop_spans_in_names(
    snapshot: &Snapshot,
    chunks: &[QueryChunk],
    all: &[ConstraintSpan],
) -> Result<Vec<ConstraintSpan>, TantivyError> {
    let mut said = Vec::new();
    for reading in all {
        if matches!(reading.meaning, QueryConstraint::Kind(_)) || reading.meaning.is_time_or_audience() {
            said.push(reading.clone());
            continue;
        }
        let others = all.iter().filter(|other| *other != reading);
        let mut first = 0;
        let mut end = chunks.len();
        for other in others {
            if other.chunks.end <= reading.chunks.start {
                first = first.max(other.chunks.end);
            } else {
                end = end.min(other.chunks.start);
            }
        }
        if !is_part_of_name(snapshot, chunks, reading, first, end)? {
            said.push(reading.clone());
        }
    }
    Ok(said)
}

/// Returns whether the words of an extracted constraint, together with adjacent chunks in `first..end`, form
/// a complete indexed name or a phrase in a title.
fn is_part_of_name(
    snapshot: &Snapshot,
    chunks: &[QueryChunk],
    reading: &ConstraintSpan,
    first: usize,
    end: usize,
) -> Result<bool, TantivyError> {
    for from in first..=reading.chunks.start {
        for to in (reading.chunks.end..=end).rev() {
            if from == reading.chunks.start && to == reading.chunks.end {
                continue;
            }
            let words = folded_words(&chunks[from..to]);
            if is_name(snapshot, &words.join(" "))? {
                return Ok(true);
            }
            if words.len() >= TITLE_PHRASE_WORDS_MIN && has_phrase(snapshot, snapshot.fields.title, &words)? {
                return Ok(true);
            }
        }
    }
    Ok(false)
}

fn has_phrase(snapshot: &Snapshot, field: Field, words: &[String]) -> Result<bool, TantivyError> {
    let weight =
        phrase_query(field, words).weight(EnableScoring::disabled_from_searcher(&snapshot.searcher))?;
    for segment in snapshot.searcher.segment_readers() {
        if weight.scorer(segment, 1.0)?.doc() != TERMINATED {
            return Ok(true);
        }
    }
    Ok(false)
}
