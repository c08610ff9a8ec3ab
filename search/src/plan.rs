//! Builds the tantivy query from the query words.
//!
//! Each word is searched in all fields, and the best-scoring field determines its score. Typed words weigh
//! more than synonyms, and synonyms more than spelling corrections. Tag filters do not affect the score.

use std::collections::BTreeMap;

use tantivy::query::{
    AllQuery, BooleanQuery, BoostQuery, ConstScoreQuery, DisjunctionMaxQuery, EmptyQuery, Occur, PhraseQuery,
    Query as TantivyQuery, TermQuery,
};
use tantivy::schema::{Field, IndexRecordOption};
use tantivy::{TantivyError, Term};

use crate::analysis::{is_optional, is_stop_word, is_word_by_itself, stem};
use crate::document::Kind;
use crate::expand::{Expansion, documents_with, expand};
use crate::index::Snapshot;
use crate::query::Effort;
use crate::schema::{Fields, tag};
use crate::snippet::Wanted;
use crate::synonyms;
use crate::text::Chunk;

/// Weights of a match in each field.
const TITLE_WEIGHT: f32 = 4.0;
const PEOPLE_WEIGHT: f32 = 3.2;
const VENUE_WEIGHT: f32 = 2.2;
const CITY_WEIGHT: f32 = 1.6;
const GENRES_WEIGHT: f32 = 1.8;
const DESCRIPTION_WEIGHT: f32 = 0.8;
/// Weight of an exact match, in addition to the stemmed match.
const EXACT_WEIGHT: f32 = 1.0;

/// Share of the score contributed by fields other than the best one.
const TIE_BREAKER: f32 = 0.15;

/// Weight of the whole query matching a complete name.
const NAME_WEIGHT: f32 = 4.0;
/// Weight of the whole query matching as a phrase, in addition to its words.
const PHRASE_WEIGHT: f32 = 0.6;
/// Weights of synonyms, prefix completions and spelling corrections.
const SYNONYM_WEIGHT: f32 = 0.5;
const LONGER_WEIGHT: f32 = 0.6;
const TYPO_WEIGHT: f32 = 0.4;
/// Base score of a match on a completed or corrected word. It is constant, because with frequency-based
/// scoring the rarest such word would always win.
const EXPANSION_SCORE: f32 = 5.0 * TITLE_WEIGHT;
/// Weight of optional words.
const OPTIONAL_WEIGHT: f32 = 0.3;
/// Bonus for documents of a kind that the query names.
const KIND_SCORE: f32 = 10.0;

type Clause = (Occur, Box<dyn TantivyQuery>);

/// The words of a query, classified by role.
#[derive(Debug, Clone, Default)]
pub(crate) struct Words {
    /// Words and phrases that must match, either as typed or through a completion or spelling correction.
    pub(crate) required: Vec<Unit>,
    /// Words that only raise the score.
    optional: Vec<String>,
    /// Kinds that raise the score.
    pub(crate) kinds: Vec<Kind>,
    /// All typed words, in order.
    pub(crate) all: Vec<String>,
    /// Whether the last required word ends the query, so that the user may still be typing it.
    is_last_open: bool,
}

/// A required part of a query.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Unit {
    Word(String),
    /// Words separated only by punctuation. Matches `ac dc` or `acdc`.
    Compound(Vec<String>),
    /// A quoted phrase, or text in a script without spaces.
    Phrase(Vec<String>),
}

/// Returns whether a chunk is in a script without spaces.
fn is_without_blanks(words: &[String]) -> bool {
    words.iter().any(|word| word.starts_with(is_word_by_itself))
}

impl Words {
    /// Classifies the words of chunks, some of which name an event kind.
    pub(crate) fn new(chunks: &[(Chunk, Option<Kind>)]) -> Self {
        let mut words = Self::default();
        let mut phrase: Option<usize> = None;
        for (chunk, kind) in chunks {
            words.all.extend(chunk.words.iter().cloned());
            words.kinds.extend(kind);
            match (chunk.phrase, words.required.last_mut()) {
                (Some(number), Some(Unit::Phrase(quoted))) if phrase == Some(number) => {
                    quoted.extend(chunk.words.iter().cloned());
                }
                (Some(_), _) => words.required.push(Unit::Phrase(chunk.words.clone())),
                (None, _) => match &chunk.words[..] {
                    [word] if kind.is_some() || is_optional(word) => words.optional.push(word.clone()),
                    [word] => words.required.push(Unit::Word(word.clone())),
                    [..] if is_without_blanks(&chunk.words) => {
                        words.required.push(Unit::Phrase(chunk.words.clone()));
                    }
                    [..] => words.required.push(Unit::Compound(chunk.words.clone())),
                },
            }
            phrase = chunk.phrase;
        }
        words.is_last_open = matches!(
            (chunks.last(), words.required.last()),
            (Some((chunk, None)), Some(Unit::Word(word))) if chunk.words.last() == Some(word)
        );
        if words.required.is_empty() && words.kinds.is_empty() {
            // A query such as "The Who" has only optional words, so require them.
            words.required.extend(words.optional.drain(..).map(Unit::Word));
        }
        words
    }

    /// Returns whether the query has no words.
    pub(crate) fn is_empty(&self) -> bool {
        self.all.is_empty()
    }
}

/// The tantivy query for one level of relaxation ([`Effort`]).
pub(crate) struct Plan {
    pub(crate) query: Box<dyn TantivyQuery>,
    /// The terms to highlight in results.
    pub(crate) wanted: Wanted,
}

/// Plans queries over one snapshot.
pub(crate) struct Planner<'a> {
    snapshot: &'a Snapshot,
    fields: Fields,
    words: &'a Words,
    /// Whether each required word occurs in the index.
    known: BTreeMap<String, bool>,
    /// Cache of each word's completions and spelling corrections.
    expansions: BTreeMap<String, Vec<Expansion>>,
}

impl<'a> Planner<'a> {
    pub(crate) fn new(snapshot: &'a Snapshot, words: &'a Words) -> Result<Self, TantivyError> {
        let mut known = BTreeMap::new();
        for unit in &words.required {
            if let Unit::Word(word) = unit {
                known.insert(word.clone(), documents_with(snapshot, word)? > 0);
            }
        }
        Ok(Self { snapshot, fields: snapshot.fields, words, known, expansions: BTreeMap::new() })
    }

    /// Returns whether any required word is missing from the index.
    pub(crate) fn has_unknown(&self) -> bool {
        self.known.values().any(|known| !known)
    }

    /// Builds the query for one level of relaxation. Returns `None` if that level cannot match more documents
    /// than a stricter one.
    pub(crate) fn plan(&mut self, effort: Effort) -> Result<Option<Plan>, TantivyError> {
        let mut wanted = Wanted::default();
        let mut alone = self.words.all.clone();
        for unit in &self.words.required {
            if let Unit::Phrase(words) = unit
                && is_without_blanks(words)
            {
                alone.retain(|word| !words.contains(word));
                wanted.add_phrase(words);
            }
        }
        alone.iter().filter(|word| !is_stop_word(word)).for_each(|word| wanted.add(word));
        if self.words.all.iter().all(|word| is_stop_word(word)) {
            self.words.all.iter().for_each(|word| wanted.add(word));
        }
        let mut units = Vec::new();
        let last = self.words.required.len().saturating_sub(1);
        for (nth, unit) in self.words.required.iter().enumerate() {
            let is_open = self.words.is_last_open && nth == last;
            if let Some(query) = self.unit(unit, effort, is_open, &mut wanted)? {
                units.push(query);
            }
        }
        let required = self.words.required.len();
        let can_grow = match effort {
            Effort::Strict => true,
            Effort::Tolerant => self.has_unknown() || self.words.is_last_open,
            Effort::Fuzzy => required > 0,
            Effort::Partial => required > 1,
        };
        if !can_grow {
            return Ok(None);
        }
        let mut clauses: Vec<Clause> = Vec::new();
        match effort {
            Effort::Strict | Effort::Tolerant | Effort::Fuzzy => {
                clauses.extend(units.into_iter().map(|unit| (Occur::Must, unit)));
            }
            Effort::Partial => {
                let least = (2 * required).div_ceil(3).min(required - 1);
                if units.len() < least {
                    return Ok(None);
                }
                let shoulds = units.into_iter().map(|unit| (Occur::Should, unit)).collect();
                let most = BooleanQuery::with_minimum_required_clauses(shoulds, least);
                clauses.push((Occur::Must, Box::new(most)));
            }
        }
        if required == 0 {
            clauses.push((Occur::Must, self.optional_alone()));
        }
        clauses.extend(self.shoulds());
        Ok(Some(Plan { query: Box::new(BooleanQuery::new(clauses)), wanted }))
    }

    /// Returns the query text with unknown words corrected, or `None` if there are no corrections.
    pub(crate) fn did_you_mean(&self) -> Option<String> {
        let mut corrections: BTreeMap<&str, &str> = BTreeMap::new();
        for (word, known) in &self.known {
            let best = self.expansions.get(word).and_then(|expansions| expansions.first());
            if let Some(best) = best.filter(|best| !known && best.typos > 0) {
                corrections.insert(word, &best.word);
            }
        }
        if corrections.is_empty() {
            return None;
        }
        let corrected =
            |word: &'_ String| (*corrections.get(word.as_str()).unwrap_or(&word.as_str())).to_owned();
        Some(self.words.all.iter().map(corrected).collect::<Vec<_>>().join(" "))
    }

    /// Builds the query for one required word or phrase. With [`Effort::Partial`], returns `None` for a word
    /// that resembles nothing in the index.
    fn unit(
        &mut self,
        unit: &Unit,
        effort: Effort,
        is_open: bool,
        wanted: &mut Wanted,
    ) -> Result<Option<Box<dyn TantivyQuery>>, TantivyError> {
        let word = match unit {
            Unit::Word(word) => word,
            Unit::Compound(words) => {
                let all = words.iter().map(|word| self.word(word)).collect();
                let joined = self.term(self.fields.words, &words.concat(), TITLE_WEIGHT);
                let mut queries: Vec<Box<dyn TantivyQuery>> =
                    vec![Box::new(BooleanQuery::intersection(all)), joined];
                queries.extend(self.synonyms(&words.join(" ")));
                return Ok(Some(any(queries)));
            }
            Unit::Phrase(words) => return Ok(Some(self.quoted(words))),
        };
        let is_known = self.known.get(word).copied().unwrap_or(true);
        let is_stretched = match effort {
            Effort::Strict => false,
            Effort::Tolerant => !is_known || is_open,
            Effort::Fuzzy | Effort::Partial => true,
        };
        let mut queries = vec![self.word(word)];
        if is_stretched {
            if !self.expansions.contains_key(word) {
                self.expansions.insert(word.clone(), expand(self.snapshot, word, is_open)?);
            }
            for expansion in self.expansions.get(word).into_iter().flatten() {
                // `Tolerant` only completes a known word and does not correct it. `Partial` only corrects
                // words and does not complete them.
                let is_left_out = match effort {
                    Effort::Tolerant => is_known && !expansion.is_longer,
                    Effort::Partial => expansion.is_longer,
                    Effort::Strict | Effort::Fuzzy => false,
                };
                if is_left_out {
                    continue;
                }
                let weight = if expansion.is_longer {
                    LONGER_WEIGHT
                } else {
                    TYPO_WEIGHT / f32::from(expansion.typos.max(1))
                };
                let term = self.term(self.fields.words, &expansion.word, 1.0);
                queries.push(Box::new(ConstScoreQuery::new(term, EXPANSION_SCORE * weight)));
                wanted.add(&expansion.word);
            }
        }
        if effort == Effort::Partial && !is_known && queries.len() == 1 {
            return Ok(None);
        }
        Ok(Some(any(queries)))
    }

    /// Matches a word or its synonyms in any field.
    fn word(&self, word: &str) -> Box<dyn TantivyQuery> {
        let mut queries = self.in_all_fields(word, 1.0);
        queries.push(self.term(self.fields.words, word, EXACT_WEIGHT));
        queries.extend(self.synonyms(word));
        any(queries)
    }

    fn synonyms(&self, word: &str) -> Vec<Box<dyn TantivyQuery>> {
        let mut queries = Vec::new();
        for synonym in synonyms::of(word) {
            let parts: Vec<String> = synonym.split(' ').map(str::to_owned).collect();
            match &parts[..] {
                [one] => queries.extend(self.in_all_fields(one, SYNONYM_WEIGHT)),
                [..] => queries.extend(self.phrases(&parts, SYNONYM_WEIGHT)),
            }
        }
        queries
    }

    fn in_all_fields(&self, word: &str, weight: f32) -> Vec<Box<dyn TantivyQuery>> {
        let stem = stem(word);
        self.weights()
            .into_iter()
            .map(|(field, by_field)| self.term(field, &stem, by_field * weight))
            .collect()
    }

    /// Matches a quoted phrase in any field.
    fn quoted(&self, words: &[String]) -> Box<dyn TantivyQuery> {
        match words {
            [word] => any(vec![
                self.term(self.fields.words, word, TITLE_WEIGHT),
                self.term(self.fields.description, &stem(word), DESCRIPTION_WEIGHT),
            ]),
            [..] => any(self.phrases(words, 1.0)),
        }
    }

    /// Returns one phrase query per field.
    fn phrases(&self, words: &[String], weight: f32) -> Vec<Box<dyn TantivyQuery>> {
        let mut queries: Vec<Box<dyn TantivyQuery>> = Vec::new();
        for (field, by_field) in self.weights() {
            let is_prose = field == self.fields.description;
            let terms: Vec<(usize, Term)> = (0..)
                .zip(words)
                .filter(|(_, word)| !is_prose || !is_stop_word(word))
                .map(|(at, word)| (at, Term::from_field_text(field, &stem(word))))
                .collect();
            match &terms[..] {
                // A phrase of only stop words cannot match a description.
                [] => {}
                [(_, term)] => queries.push(boosted(
                    Box::new(TermQuery::new(term.clone(), IndexRecordOption::WithFreqs)),
                    by_field * weight,
                )),
                [..] => queries.push(boosted(
                    Box::new(PhraseQuery::new_with_offset_and_slop(terms, 0)),
                    by_field * weight,
                )),
            }
        }
        queries
    }

    /// Returns the optional clauses, which only raise the score.
    fn shoulds(&self) -> Vec<Clause> {
        let mut clauses: Vec<Clause> = Vec::new();
        let name = self.words.all.join(" ");
        clauses.push((Occur::Should, self.term(self.fields.name, &name, NAME_WEIGHT)));
        if self.words.all.len() > 1 {
            clauses.push((Occur::Should, any(self.phrases(&self.words.all, PHRASE_WEIGHT))));
        }
        for word in &self.words.optional {
            clauses.push((Occur::Should, any(self.in_all_fields(word, OPTIONAL_WEIGHT))));
        }
        for kind in &self.words.kinds {
            clauses.push((Occur::Should, self.of_kind(*kind)));
        }
        clauses
    }

    /// Builds the query for text without required words, such as "movie tickets". It matches documents of the
    /// named kinds, and documents that contain all the words.
    fn optional_alone(&self) -> Box<dyn TantivyQuery> {
        let mut queries: Vec<Box<dyn TantivyQuery>> =
            self.words.kinds.iter().map(|kind| self.of_kind(*kind)).collect();
        let words = self.words.optional.iter().map(|word| self.word(word)).collect();
        queries.push(Box::new(BooleanQuery::intersection(words)));
        any(queries)
    }

    fn of_kind(&self, kind: Kind) -> Box<dyn TantivyQuery> {
        Box::new(ConstScoreQuery::new(self.term(self.fields.tags, &tag::kind(kind), 1.0), KIND_SCORE))
    }

    fn weights(&self) -> [(Field, f32); 6] {
        [
            (self.fields.title, TITLE_WEIGHT),
            (self.fields.people, PEOPLE_WEIGHT),
            (self.fields.venue, VENUE_WEIGHT),
            (self.fields.city, CITY_WEIGHT),
            (self.fields.genres, GENRES_WEIGHT),
            (self.fields.description, DESCRIPTION_WEIGHT),
        ]
    }

    fn term(&self, field: Field, text: &str, weight: f32) -> Box<dyn TantivyQuery> {
        let term = Term::from_field_text(field, text);
        boosted(Box::new(TermQuery::new(term, IndexRecordOption::WithFreqs)), weight)
    }
}

/// Matches documents with any of these tags, without affecting the score.
pub(crate) fn any_tag(fields: &Fields, tags: impl IntoIterator<Item = String>) -> Box<dyn TantivyQuery> {
    let terms = tags.into_iter().map(|tag| Term::from_field_text(fields.tags, &tag));
    let queries: Vec<Box<dyn TantivyQuery>> = terms
        .map(|term| Box::new(TermQuery::new(term, IndexRecordOption::Basic)) as Box<dyn TantivyQuery>)
        .collect();
    if queries.is_empty() {
        return Box::new(EmptyQuery);
    }
    Box::new(ConstScoreQuery::new(Box::new(BooleanQuery::union(queries)), 0.0))
}

/// Matches documents that match all of `tags`, and `text` if given.
pub(crate) fn filtered(
    text: Option<Box<dyn TantivyQuery>>,
    tags: Vec<Box<dyn TantivyQuery>>,
) -> Box<dyn TantivyQuery> {
    let mut clauses: Vec<Box<dyn TantivyQuery>> = tags;
    clauses.extend(text);
    match clauses.len() {
        0 => Box::new(AllQuery),
        _ => Box::new(BooleanQuery::intersection(clauses)),
    }
}

/// Matches any of the queries and scores by the best one.
fn any(mut queries: Vec<Box<dyn TantivyQuery>>) -> Box<dyn TantivyQuery> {
    match queries.len() {
        0 => Box::new(EmptyQuery),
        1 => queries.swap_remove(0),
        _ => Box::new(DisjunctionMaxQuery::with_tie_breaker(queries, TIE_BREAKER)),
    }
}

fn boosted(query: Box<dyn TantivyQuery>, weight: f32) -> Box<dyn TantivyQuery> {
    Box::new(BoostQuery::new(query, weight))
}
