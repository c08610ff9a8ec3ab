//! Builds the tantivy query from the query words.
//!
//! Each word is searched in all fields, and the best-scoring field determines its score. Typed words weigh
//! more than synonyms, and synonyms more than spelling corrections. Tag filters do not affect the score.

use std::collections::BTreeMap;

use tantivy::query::{
    AllQuery, BooleanQuery, BoostQuery, ConstScoreQuery, EmptyQuery, Occur, PhraseQuery,
    Query as TantivyQuery, TermQuery,
};
use tantivy::schema::{Field, IndexRecordOption};
use tantivy::{TantivyError, Term};

use crate::analysis::{is_stop_word, stem};
use crate::any_of::AnyOf;
use crate::document::{EntityClass, Kind};
use crate::expand::{
    Expansion, compound_terms, distant_terms, document_frequency, expand_word, rare_word_completions,
};
use crate::general_words::is_function_word;
use crate::index::Snapshot;
use crate::places::Country;
use crate::query::MatchStrictness;
use crate::query_words::{QueryWords, RequiredTerm, has_unspaced_script};
use crate::schema::{Fields, tag};
use crate::snippet::Highlighter;
use crate::synonyms;

/// Weights of a match in each field.
const TITLE_WEIGHT: f32 = 4.0;
const PEOPLE_WEIGHT: f32 = 3.2;
const VENUE_WEIGHT: f32 = 2.2;
const CITY_WEIGHT: f32 = 1.6;
const GENRES_WEIGHT: f32 = 1.8;
const DESCRIPTION_WEIGHT: f32 = 0.8;
/// Weight of an exact match, in addition to the stemmed match.
const EXACT_WEIGHT: f32 = 1.0;

/// Weight of a match on part of a compound word.
const COMPOUND_WEIGHT: f32 = 1.5;

/// Share of the score contributed by fields other than the best one.
const TIE_BREAKER: f32 = 0.15;

/// Weight of the whole query matching a complete name.
const NAME_WEIGHT: f32 = 4.0;
/// Weight of the whole query matching as a phrase, in addition to its words.
const PHRASE_WEIGHT: f32 = 0.6;
/// Weights of synonyms, prefix completions and spelling corrections.
const SYNONYM_WEIGHT: f32 = 0.5;
const COMPLETION_WEIGHT: f32 = 0.6;
const TYPO_WEIGHT: f32 = 0.4;
/// Base score of a match on a completed or corrected word. It is constant, because with frequency-based
/// scoring the rarest such word would always win.
const EXPANSION_SCORE: f32 = 5.0 * TITLE_WEIGHT;
/// Weight of optional words.
const OPTIONAL_WEIGHT: f32 = 0.3;
/// Bonus for documents of a kind that the query names.
const KIND_SCORE: f32 = 10.0;
/// Bonus for documents of a genre that the query names.
const GENRE_SCORE: f32 = 8.0;

type Clause = (Occur, Box<dyn TantivyQuery>);

/// The tantivy query for one level of relaxation ([`MatchStrictness`]).
pub(crate) struct Plan {
    pub(crate) query: Box<dyn TantivyQuery>,
    /// The terms to highlight in results.
    pub(crate) wanted: Highlighter,
}

/// Plans queries over one snapshot.
pub(crate) struct Planner<'a> {
    snapshot: &'a Snapshot,
    fields: Fields,
    words: &'a QueryWords,
    /// Whether each required word occurs in the index.
    known: BTreeMap<String, bool>,
    /// The terms of which each required word is a part: compounds, and completions of a rare word.
    compounds: BTreeMap<String, Vec<(Field, String)>>,
    /// Cache of each word's completions and spelling corrections.
    expansions: BTreeMap<String, Vec<Expansion>>,
}

impl<'a> Planner<'a> {
    pub(crate) fn new(snapshot: &'a Snapshot, words: &'a QueryWords) -> Result<Self, TantivyError> {
        let mut known = BTreeMap::new();
        let mut compounds = BTreeMap::new();
        for unit in &words.required {
            if let RequiredTerm::Word(word) = unit {
                let mut terms = compound_terms(snapshot, word, &words.all)?;
                let is_known = !terms.is_empty() || is_known_word(snapshot, word)?;
                // An unknown word is completed by `MatchStrictness::Tolerant`.
                if is_known && words.is_last_open && words.required.len() == 1 {
                    terms.extend(rare_word_completions(snapshot, word)?);
                }
                known.insert(word.clone(), is_known);
                compounds.insert(word.clone(), terms);
            }
        }
        Ok(Self { snapshot, fields: snapshot.fields, words, known, compounds, expansions: BTreeMap::new() })
    }

    /// Returns whether any required word is missing from the index.
    pub(crate) fn has_unknown_word(&self) -> bool {
        self.known.values().any(|known| !known)
    }

    /// Builds the query for one level of relaxation. Returns `None` if that level cannot match more documents
    /// than a stricter one.
    pub(crate) fn plan(&mut self, effort: MatchStrictness) -> Result<Option<Plan>, TantivyError> {
        let mut wanted = Highlighter::default();
        let mut alone = self.words.all.clone();
        for unit in &self.words.required {
            if let RequiredTerm::Phrase(words) = unit
                && has_unspaced_script(words)
            {
                alone.retain(|word| !words.contains(word));
                wanted.add_phrase(words);
            }
        }
        alone.iter().filter(|word| !is_stop_word(word)).for_each(|word| wanted.add_word(word));
        if self.words.all.iter().all(|word| is_stop_word(word)) {
            self.words.all.iter().for_each(|word| wanted.add_word(word));
        }
        let mut units = Vec::new();
        let mut genres = Vec::new();
        let last = self.words.required.len().saturating_sub(1);
        for (nth, unit) in self.words.required.iter().enumerate() {
            let is_open = self.words.is_last_open && nth == last;
            if let Some(query) = self.required_term_query(unit, effort, is_open, &mut wanted)? {
                if effort == MatchStrictness::Partial && self.words.genres.contains(&unit.text()) {
                    genres.push(query.box_clone());
                }
                units.push(query);
            }
        }
        let required = self.words.required.len();
        let can_grow = match effort {
            MatchStrictness::Strict => true,
            MatchStrictness::Tolerant => self.has_unknown_word() || self.words.is_last_open,
            MatchStrictness::Fuzzy => required > 0,
            MatchStrictness::Partial => required > 1,
        };
        if !can_grow {
            return Ok(None);
        }
        let mut clauses: Vec<Clause> = Vec::new();
        if !genres.is_empty() {
            clauses.push((Occur::Must, disjunction_max(genres)));
        }
        match effort {
            MatchStrictness::Strict | MatchStrictness::Tolerant | MatchStrictness::Fuzzy => {
                clauses.extend(units.into_iter().map(|unit| (Occur::Must, unit)));
            }
            MatchStrictness::Partial => {
                let least = self.words.partial_match_min();
                // Among several words, the right kind counts like one matching word.
                if least > 1 && self.words.optional.iter().any(|word| synonyms::kind_for_word(word).is_some())
                {
                    units.push(disjunction_max(
                        self.words.kinds.iter().map(|kind| self.kind_query(*kind)).collect(),
                    ));
                }
                if units.len() < least {
                    return Ok(None);
                }
                let shoulds = units.into_iter().map(|unit| (Occur::Should, unit)).collect();
                let most = BooleanQuery::with_minimum_required_clauses(shoulds, least);
                clauses.push((Occur::Must, Box::new(most)));
            }
        }
        if required == 0 {
            clauses.push((Occur::Must, self.general_query()));
        }
        clauses.push((Occur::Should, Box::new(AnyOf { queries: self.bonus_queries(), tie_breaker: 1.0 })));
        Ok(Some(Plan { query: Box::new(BooleanQuery::new(clauses)), wanted }))
    }

    /// Returns the query text with unknown words corrected, or `None` if there are no corrections.
    pub(crate) fn did_you_mean(&self) -> Option<String> {
        let mut corrections: BTreeMap<&str, &str> = BTreeMap::new();
        for (word, known) in &self.known {
            let best = self.expansions.get(word).and_then(|expansions| expansions.first());
            // A word in the synonym tables is spelled correctly, and a function word such as "your" is a useless suggestion.
            let is_misspelled = !known && !synonyms::is_listed(word);
            if let Some(best) =
                best.filter(|best| is_misspelled && best.typos > 0 && !is_function_word(&best.word))
            {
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

    /// Builds the query for one required word or phrase. With [`MatchStrictness::Partial`], returns `None` for a word
    /// that resembles nothing in the index.
    fn required_term_query(
        &mut self,
        unit: &RequiredTerm,
        effort: MatchStrictness,
        is_open: bool,
        wanted: &mut Highlighter,
    ) -> Result<Option<Box<dyn TantivyQuery>>, TantivyError> {
        let word = match unit {
            RequiredTerm::Word(word) => word,
            RequiredTerm::Compound(words) => {
                let all = words.iter().map(|word| self.word_query(word)).collect();
                let joined = self.term_query(self.fields.words, &words.concat(), TITLE_WEIGHT);
                let mut queries: Vec<Box<dyn TantivyQuery>> =
                    vec![Box::new(BooleanQuery::intersection(all)), joined];
                queries.extend(self.synonym_queries(&words.join(" ")));
                return Ok(Some(disjunction_max(queries)));
            }
            RequiredTerm::Phrase(words) => return Ok(Some(self.quoted_phrase_query(words))),
        };
        if let Some(kind) = synonyms::kind_for_word(word).filter(|kind| self.words.kinds.contains(kind)) {
            return Ok(Some(self.kind_word_query(word, kind)));
        }
        let is_known = self.known.get(word).copied().unwrap_or(true);
        let is_stretched = match effort {
            MatchStrictness::Strict => false,
            MatchStrictness::Tolerant => !is_known || is_open,
            MatchStrictness::Fuzzy | MatchStrictness::Partial => true,
        };
        let mut queries = vec![self.word_query(word)];
        for (field, text) in self.compounds.get(word).into_iter().flatten() {
            queries.push(self.term_query(*field, text, COMPOUND_WEIGHT));
            wanted.add_word(text);
        }
        if is_stretched && !self.words.genres.contains(word) {
            queries.extend(
                synonyms::misspelled_kind(word).filter(|_| !is_known).map(|kind| self.kind_query(kind)),
            );
            if !self.expansions.contains_key(word) {
                self.expansions.insert(word.clone(), expand_word(self.snapshot, word, is_open)?);
            }
            for expansion in self.expansions.get(word).into_iter().flatten() {
                // `Tolerant` only completes a known word and does not correct it. `Partial` only corrects
                // words and does not complete them.
                let is_left_out = match effort {
                    MatchStrictness::Tolerant => is_known && !expansion.is_longer,
                    MatchStrictness::Partial => expansion.is_longer,
                    MatchStrictness::Strict | MatchStrictness::Fuzzy => false,
                };
                if is_left_out {
                    continue;
                }
                let weight = if expansion.is_longer {
                    COMPLETION_WEIGHT
                } else {
                    TYPO_WEIGHT / f32::from(expansion.typos.max(1))
                };
                let term = self.term_query(self.fields.words, &expansion.word, 1.0);
                queries.push(Box::new(ConstScoreQuery::new(term, EXPANSION_SCORE * weight)));
                wanted.add_word(&expansion.word);
            }
        }
        if effort >= MatchStrictness::Fuzzy && !is_known && queries.len() == 1 {
            for (field, text) in distant_terms(self.snapshot, word)? {
                queries.push(self.term_query(field, &text, DESCRIPTION_WEIGHT));
                wanted.add_word(&text);
            }
        }
        if effort == MatchStrictness::Partial && !is_known && queries.len() == 1 {
            return Ok(None);
        }
        Ok(Some(disjunction_max(queries)))
    }

    /// Matches a word or its synonyms in any field, and the kind or country that it names.
    fn word_query(&self, word: &str) -> Box<dyn TantivyQuery> {
        let mut queries = self.per_field_queries(word, 1.0);
        queries.push(self.term_query(self.fields.words, word, EXACT_WEIGHT));
        queries.extend(self.synonym_queries(word));
        if let Some(kind) = synonyms::kind_matched_by(word) {
            queries.push(self.kind_query(kind));
            queries.push(self.tag_query(&tag::genre(kind.word()), GENRES_WEIGHT));
        }
        if let Some(country) = country_named(word) {
            queries.push(self.tag_query(&tag::country(country.code()), CITY_WEIGHT));
        }
        disjunction_max(queries)
    }

    /// Matches a kind, and names and genres that contain its word. A description that mentions movies is no movie.
    fn kind_word_query(&self, word: &str, kind: Kind) -> Box<dyn TantivyQuery> {
        let words = synonyms::lookup(word)
            .map(|synonym| self.term_query(self.fields.genres, &stem(synonym), GENRES_WEIGHT));
        let mut queries: Vec<_> = words.collect();
        queries.push(self.term_query(self.fields.words, word, GENRES_WEIGHT));
        // Of two kinds, as in "music festivals", the rarer one scores higher.
        let by_rarity = self.tag_query(&tag::kind(kind), TITLE_WEIGHT);
        queries.push(Box::new(BooleanQuery::intersection(vec![self.kind_query(kind), by_rarity])));
        disjunction_max(queries)
    }

    fn synonym_queries(&self, word: &str) -> Vec<Box<dyn TantivyQuery>> {
        let mut queries = Vec::new();
        for synonym in synonyms::lookup(word) {
            let parts: Vec<String> = synonym.split(' ').map(str::to_owned).collect();
            match &parts[..] {
                [one] => queries.extend(self.per_field_queries(one, SYNONYM_WEIGHT)),
                [..] => queries.extend(self.phrase_queries(&parts, SYNONYM_WEIGHT)),
            }
        }
        queries
    }

    fn per_field_queries(&self, word: &str, weight: f32) -> Vec<Box<dyn TantivyQuery>> {
        let stem = stem(word);
        self.field_weights()
            .into_iter()
            .map(|(field, by_field)| self.term_query(field, &stem, by_field * weight))
            .collect()
    }

    /// Matches a quoted phrase in any field.
    fn quoted_phrase_query(&self, words: &[String]) -> Box<dyn TantivyQuery> {
        match words {
            [word] => disjunction_max(vec![
                self.term_query(self.fields.words, word, TITLE_WEIGHT),
                self.term_query(self.fields.description, &stem(word), DESCRIPTION_WEIGHT),
            ]),
            [..] => disjunction_max(self.phrase_queries(words, 1.0)),
        }
    }

    /// Returns one phrase query per field.
    fn phrase_queries(&self, words: &[String], weight: f32) -> Vec<Box<dyn TantivyQuery>> {
        let mut queries: Vec<Box<dyn TantivyQuery>> = Vec::new();
        for (field, by_field) in self.field_weights() {
            let is_prose = field == self.fields.description;
            let terms: Vec<(usize, Term)> = (0..)
                .zip(words)
                .filter(|(_, word)| !is_prose || !is_stop_word(word))
                .map(|(at, word)| (at, Term::from_field_text(field, &stem(word))))
                .collect();
            match &terms[..] {
                // A phrase of only stop words cannot match a description.
                [] => {}
                [(_, term)] => queries.push(with_boost(
                    Box::new(TermQuery::new(term.clone(), IndexRecordOption::WithFreqs)),
                    by_field * weight,
                )),
                [..] => queries.push(with_boost(
                    Box::new(PhraseQuery::new_with_offset_and_slop(terms, 0)),
                    by_field * weight,
                )),
            }
        }
        queries
    }

    /// Returns the queries that only raise the score.
    fn bonus_queries(&self) -> Vec<Box<dyn TantivyQuery>> {
        let name = self.words.all.join(" ");
        let mut bonuses = vec![self.term_query(self.fields.name, &name, NAME_WEIGHT)];
        if self.words.all.len() > 1 {
            bonuses.push(disjunction_max(self.phrase_queries(&self.words.all, PHRASE_WEIGHT)));
        }
        // Without search words, "things" or "to" in a description says nothing about an event.
        for word in self.words.optional.iter().filter(|_| self.words.has_search_words()) {
            let mut queries = self.per_field_queries(word, OPTIONAL_WEIGHT);
            queries.extend(
                self.synonym_queries(word).into_iter().map(|query| with_boost(query, OPTIONAL_WEIGHT)),
            );
            bonuses.push(disjunction_max(queries));
        }
        // The genre "classical" is a better match than a title with the same stem, such as "Summit Classic".
        let genres = self.words.all.iter().filter(|word| synonyms::kind_matched_by(word).is_none());
        let genres = genres.flat_map(|word| synonyms::lookup(word).map(tag::genre).chain([tag::genre(word)]));
        bonuses.push(Box::new(ConstScoreQuery::new(any_tag_query(&self.fields, genres), GENRE_SCORE)));
        bonuses.extend(self.words.kinds.iter().map(|kind| self.kind_query(*kind)));
        bonuses
    }

    /// Builds the query for general words alone, such as "things to do". It matches all events, and whatever else
    /// contains all the words. Names with these words rank first: "The Who tickets".
    fn general_query(&self) -> Box<dyn TantivyQuery> {
        let events = any_tag_query(&self.fields, Kind::all_in_class(EntityClass::Event).map(tag::kind));
        let words = &self.words.all;
        let with_all_words =
            BooleanQuery::intersection(words.iter().map(|word| self.word_query(word)).collect());
        let queries: Vec<Box<dyn TantivyQuery>> =
            vec![Box::new(ConstScoreQuery::new(events, KIND_SCORE)), Box::new(with_all_words)];
        let mut clauses = vec![(Occur::Must, disjunction_max(queries))];
        for part in (1..words.len()).flat_map(|length| words.windows(length)) {
            clauses.push((Occur::Should, self.term_query(self.fields.name, &part.join(" "), NAME_WEIGHT)));
        }
        for word in words.iter().filter(|word| !is_function_word(word)) {
            clauses.push((Occur::Should, self.term_query(self.fields.title, &stem(word), TITLE_WEIGHT)));
        }
        Box::new(BooleanQuery::new(clauses))
    }

    fn kind_query(&self, kind: Kind) -> Box<dyn TantivyQuery> {
        Box::new(ConstScoreQuery::new(self.term_query(self.fields.tags, &tag::kind(kind), 1.0), KIND_SCORE))
    }

    /// Scores a tag by its rarity alone. BM25 would penalize a long run, which has a tag for each of its days.
    fn tag_query(&self, tag: &str, weight: f32) -> Box<dyn TantivyQuery> {
        let term = Term::from_field_text(self.fields.tags, tag);
        // If the index is unreadable, running the query reports that.
        let tagged = self.snapshot.searcher.doc_freq(&term).unwrap_or(0) as f32;
        let others = (self.snapshot.searcher.num_docs() as f32 - tagged).max(0.0);
        let rarity = ((others + 0.5) / (tagged + 0.5)).ln_1p();
        Box::new(ConstScoreQuery::new(
            Box::new(TermQuery::new(term, IndexRecordOption::Basic)),
            weight * rarity,
        ))
    }

    fn field_weights(&self) -> [(Field, f32); 6] {
        [
            (self.fields.title, TITLE_WEIGHT),
            (self.fields.people, PEOPLE_WEIGHT),
            (self.fields.venue, VENUE_WEIGHT),
            (self.fields.city, CITY_WEIGHT),
            (self.fields.genres, GENRES_WEIGHT),
            (self.fields.description, DESCRIPTION_WEIGHT),
        ]
    }

    fn term_query(&self, field: Field, text: &str, weight: f32) -> Box<dyn TantivyQuery> {
        let term = Term::from_field_text(field, text);
        with_boost(Box::new(TermQuery::new(term, IndexRecordOption::WithFreqs)), weight)
    }
}

/// Returns whether a word has a meaning here, so that it is probably not misspelled.
fn is_known_word(snapshot: &Snapshot, word: &str) -> Result<bool, TantivyError> {
    if document_frequency(snapshot, word)? > 0 {
        return Ok(true);
    }
    for synonym in synonyms::lookup(word) {
        if document_frequency(snapshot, synonym)? > 0 {
            return Ok(true);
        }
    }
    Ok(synonyms::kind_matched_by(word).is_some() || country_named(word).is_some())
}

/// Ignores two-letter codes, most of which are also words or states.
fn country_named(word: &str) -> Option<Country> {
    Country::from_name(word).filter(|country| !country.code().eq_ignore_ascii_case(word))
}

/// Matches documents with any of these tags, without affecting the score.
pub(crate) fn any_tag_query(
    fields: &Fields,
    tags: impl IntoIterator<Item = String>,
) -> Box<dyn TantivyQuery> {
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
pub(crate) fn with_tag_filters(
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
fn disjunction_max(mut queries: Vec<Box<dyn TantivyQuery>>) -> Box<dyn TantivyQuery> {
    match queries.len() {
        0 => Box::new(EmptyQuery),
        1 => queries.swap_remove(0),
        _ => Box::new(AnyOf { queries, tie_breaker: TIE_BREAKER }),
    }
}

fn with_boost(query: Box<dyn TantivyQuery>, weight: f32) -> Box<dyn TantivyQuery> {
    Box::new(BoostQuery::new(query, weight))
}
