//! Autocompletion for names, cities and genres.
//!
//! Every typed word must be a prefix of a word in the name, in any order. Names are ranked by popularity and
//! distance, and those that start with the typed text come first. If there are too few, words of four or more
//! letters may have one typo.

use std::collections::BTreeMap;

use jiff::Timestamp;
use tantivy::query::{BooleanQuery, EnableScoring, FuzzyTermQuery, Query as TantivyQuery, TermQuery};
use tantivy::schema::{Field, IndexRecordOption};
use tantivy::{DocAddress, DocId, DocSet as _, TERMINATED, TantivyDocument, TantivyError, Term};

use crate::analysis::{PREFIX_LENGTHS, split_words};
use crate::columns::{ResultId, SegmentColumns};
use crate::document::{DocumentKey, EntityClass, Kind};
use crate::expand::typos_max;
use crate::fold::fold;
use crate::index::{Index, Snapshot};
use crate::places::{CityName, Point, PostalCode, VenueLocations as _, cities};
use crate::query::{Refusal, SearchError};
use crate::schema::tag;
use crate::scope::any_event_query;
use crate::text;

/// Maximum number of suggestions.
pub const SUGGESTIONS_MAX: usize = 10;

/// Number of top candidates that are loaded and rescored.
const NAME_CANDIDATES_MAX: usize = 24;

/// Maximum number of cities, and of genres, among the suggestions.
const TAG_SUGGESTIONS_MAX: usize = 3;

/// Maximum number of tags scanned per segment for one prefix.
const TAGS_SCANNED_MAX: usize = 2_000;

/// Minimum prefix length for alternate city names. Shorter prefixes match too many cities.
const ALTERNATE_PREFIX_BYTES_MIN: usize = 4;

/// If fewer names than this match exactly, the lookup is repeated with typo tolerance.
const EXACT_MATCHES_MIN: usize = 3;

/// Maximum number of corrections for one misspelled prefix.
const FUZZY_PREFIXES_MAX: usize = 24;

/// An autocomplete suggestion.
#[derive(Debug, Clone, PartialEq)]
pub struct Suggestion {
    /// Display text.
    pub text: String,
    /// The type of the suggestion.
    pub what: SuggestionTarget,
}

/// The object that a suggestion refers to.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum SuggestionTarget {
    /// An event, a venue, a person or an article.
    Named(Kind, DocumentKey),
    /// A city with venues.
    City,
    /// A genre. The suggested text is in lowercase.
    Genre,
}

impl Index {
    /// Returns up to [`SUGGESTIONS_MAX`] distinct completions for `typed`.
    ///
    /// # Errors
    /// Returns [`SearchError::Refused`] if the text is too long, and [`SearchError::Index`] if the index
    /// fails.
    pub fn suggest(
        &self,
        typed: &str,
        near: Option<Point>,
        now: Timestamp,
    ) -> Result<Vec<Suggestion>, SearchError> {
        self.suggest_among(None, typed, near, now)
    }

    /// Like [`suggest`](Self::suggest). With the ids of `events`, only their titles are suggested.
    ///
    /// # Errors
    /// See [`suggest`](Self::suggest).
    pub fn suggest_among(
        &self,
        events: Option<&[u128]>,
        typed: &str,
        near: Option<Point>,
        now: Timestamp,
    ) -> Result<Vec<Suggestion>, SearchError> {
        // Apply the same length limits as for a query.
        text::parse(typed).map_err(Refusal::from)?;
        let beginnings = split_words(typed);
        if beginnings.is_empty() {
            return Ok(Vec::new());
        }
        let snapshot = self.snapshot();
        let suggesting = Suggester { snapshot: &snapshot, events, near, now: now.as_second() };
        let exactly: Vec<Vec<String>> = beginnings.iter().map(|word| vec![indexed_prefix(word)]).collect();
        let mut found = suggesting.suggest_names(&exactly, &beginnings)?;
        if found.len() < EXACT_MATCHES_MIN && beginnings.iter().any(|word| typos_max(word) > 0) {
            let near: Result<Vec<Vec<String>>, TantivyError> =
                beginnings.iter().map(|word| suggesting.fuzzy_prefixes(word)).collect();
            found.extend(suggesting.suggest_names(&near?, &beginnings)?);
        }
        if events.is_none() {
            found.extend(suggesting.suggest_cities_and_genres(&beginnings.join(" "))?);
            found.extend(suggesting.suggest_places(typed)?);
        }
        found.sort_by(|a, b| b.0.total_cmp(&a.0).then_with(|| a.1.text.cmp(&b.1.text)));
        let mut seen: Vec<String> = Vec::new();
        let mut suggestions = Vec::new();
        for (_, suggestion) in found {
            let folded = split_words(&suggestion.text).join(" ");
            if suggestions.len() < SUGGESTIONS_MAX && !folded.is_empty() && !seen.contains(&folded) {
                seen.push(folded);
                suggestions.push(suggestion);
            }
        }
        Ok(suggestions)
    }
}

/// Truncates a word to the longest indexed prefix length.
fn indexed_prefix(word: &str) -> String {
    word.chars().take(*PREFIX_LENGTHS.end()).collect()
}

/// Returns a suggestion's base score, which grows logarithmically with popularity.
fn popularity_score(popularity: u64) -> f32 {
    1.0 + (1.0 + popularity as f32).ln()
}

/// The top-scoring candidates, with at most one document per event, venue, person or article.
struct TopCandidates {
    /// Sorted by descending score.
    names: Vec<Candidate>,
    /// Documents with a lower popularity cannot enter the list.
    popularity_min: u64,
}

impl TopCandidates {
    /// Returns the score that a new candidate must exceed.
    fn score_threshold(&self) -> f32 {
        if self.names.len() < NAME_CANDIDATES_MAX {
            0.0
        } else {
            self.names.last().map_or(0.0, |last| last.score)
        }
    }

    fn put(&mut self, candidate: Candidate) {
        match self.names.iter().position(|known| known.group == candidate.group) {
            Some(known) if self.names[known].score >= candidate.score => return,
            Some(known) => {
                self.names.remove(known);
            }
            None if self.names.len() >= NAME_CANDIDATES_MAX => {
                self.names.pop();
            }
            None => {}
        }
        let at = self.names.partition_point(|known| known.score >= candidate.score);
        self.names.insert(at, candidate);
        // Invert `score`, with a small margin for rounding errors.
        self.popularity_min = (((self.score_threshold() - 1.0).exp() - 1.0) * 0.999) as u64;
    }
}

struct Suggester<'a> {
    snapshot: &'a Snapshot,
    events: Option<&'a [u128]>,
    near: Option<Point>,
    /// Current time, in Unix seconds.
    now: i64,
}

/// A document that may be suggested.
#[derive(Clone, Copy)]
struct Candidate {
    score: f32,
    group: ResultId,
    kind: Kind,
    address: DocAddress,
}

impl Suggester<'_> {
    /// Returns the names that match at least one prefix from each list in `beginnings`.
    fn suggest_names(
        &self,
        beginnings: &[Vec<String>],
        typed: &[String],
    ) -> Result<Vec<(f32, Suggestion)>, TantivyError> {
        let field = self.snapshot.fields.beginnings;
        let of_word = |any: &Vec<String>| -> Box<dyn TantivyQuery> {
            let mut terms: Vec<Box<dyn TantivyQuery>> =
                any.iter().map(|text| term_query(field, text)).collect();
            if terms.len() == 1 { terms.swap_remove(0) } else { Box::new(BooleanQuery::union(terms)) }
        };
        let scope = self.events.map(|events| any_event_query(&self.snapshot.fields, events));
        let query = BooleanQuery::intersection(beginnings.iter().map(of_word).chain(scope).collect());
        let mut names = Vec::new();
        for candidate in self.top_candidates(&query)? {
            let stored: TantivyDocument = self.snapshot.searcher.doc(candidate.address)?;
            let stored = self.snapshot.fields.read_stored(&stored);
            let name = split_words(&stored.title).join(" ");
            let score = candidate.score * name_match_boost(&name, &typed.join(" "));
            let key = DocumentKey { at: 0, class: candidate.group.class, id: candidate.group.id };
            let what = SuggestionTarget::Named(candidate.kind, key);
            names.push((score, Suggestion { text: stored.title, what }));
        }
        Ok(names)
    }

    /// Returns the top-scoring documents, at most one per event, venue, person or article.
    fn top_candidates(&self, query: &dyn TantivyQuery) -> Result<Vec<Candidate>, TantivyError> {
        let weight = query.weight(EnableScoring::disabled_from_searcher(&self.snapshot.searcher))?;
        let mut best = TopCandidates { names: Vec::with_capacity(NAME_CANDIDATES_MAX), popularity_min: 0 };
        let segments = self.snapshot.searcher.segment_readers().iter().zip(&self.snapshot.columns);
        for (nth, (segment, columns)) in (0..).zip(segments) {
            let alive = segment.alive_bitset();
            let mut scorer = weight.scorer(segment, 1.0)?;
            let mut doc = scorer.doc();
            while doc != TERMINATED {
                if alive.is_none_or(|alive| alive.is_alive(doc)) {
                    self.consider_document(columns, DocAddress::new(nth, doc), &mut best);
                }
                doc = scorer.advance();
            }
        }
        Ok(best.names)
    }

    /// Adds a document to `best` if its score is high enough.
    fn consider_document(&self, columns: &SegmentColumns, address: DocAddress, best: &mut TopCandidates) {
        let doc = address.doc_id;
        let popularity = columns.popularity(doc);
        // Distance can only lower the score, so this cheap check rejects most documents.
        if popularity < best.popularity_min {
            return;
        }
        let score = popularity_score(popularity) * self.distance_factor(columns, doc);
        if score <= best.score_threshold() || self.is_past_event(columns, doc) {
            return;
        }
        let kind = columns.kind(doc);
        let group = columns.result_id(doc, kind);
        best.put(Candidate { score, group, kind, address });
    }

    fn distance_factor(&self, columns: &SegmentColumns, doc: DocId) -> f32 {
        match (self.near, columns.point(doc)) {
            (Some(near), Some(point)) => 0.5 + 0.5 * (-near.distance_km(point) as f32 / 100.0).exp(),
            (Some(_), None) => 0.75,
            (None, _) => 1.0,
        }
    }

    fn is_past_event(&self, columns: &SegmentColumns, doc: DocId) -> bool {
        columns.has_starts(doc)
            && columns.next_start(doc, self.now, i64::MAX).is_none()
            && columns.started_on_sale(doc, self.now).next().is_none()
    }

    /// Returns `word`, truncated to the longest indexed prefix, followed by the indexed prefixes within one
    /// typo of it.
    fn fuzzy_prefixes(&self, word: &str) -> Result<Vec<String>, TantivyError> {
        let word = indexed_prefix(word);
        let mut found: BTreeMap<String, u32> = BTreeMap::new();
        if typos_max(&word) > 0 {
            let field = self.snapshot.fields.beginnings;
            let query = FuzzyTermQuery::new(Term::from_field_text(field, &word), 1, true);
            for segment in self.snapshot.searcher.segment_readers() {
                let index = segment.inverted_index(field)?;
                let mut stream = index.terms().search(query.automaton()?).into_stream()?;
                while stream.advance() {
                    if let Ok(near) = std::str::from_utf8(stream.key()) {
                        *found.entry(near.to_owned()).or_default() += stream.value().doc_freq;
                    }
                }
            }
        }
        let mut near: Vec<(String, u32)> = found.into_iter().filter(|(near, _)| *near != word).collect();
        near.sort_by_key(|(_, documents)| std::cmp::Reverse(*documents));
        near.truncate(FUZZY_PREFIXES_MAX);
        Ok(std::iter::once(word).chain(near.into_iter().map(|(near, _)| near)).collect())
    }

    /// Returns the cities and genres that start with `typed`, with scores comparable to those of popular
    /// names.
    fn suggest_cities_and_genres(&self, typed: &str) -> Result<Vec<(f32, Suggestion)>, TantivyError> {
        let mut tagged = Vec::new();
        for (prefix, what) in [("w:", SuggestionTarget::City), ("g:", SuggestionTarget::Genre)] {
            for (tag, documents) in self.most_frequent_tags(&format!("{prefix}{typed}"))? {
                let text = match what {
                    SuggestionTarget::City => self.city_label_for_tag(&tag)?,
                    SuggestionTarget::Genre | SuggestionTarget::Named(..) => self.genre_for_tag(&tag)?,
                };
                let score = (1.0 + (1.0 + documents as f32).ln()) * name_match_boost(&fold(&text), typed);
                tagged.push((score, Suggestion { text, what }));
            }
        }
        Ok(tagged)
    }

    /// Returns places with venues that match by postal code, or by a prefix of an alternate city name.
    fn suggest_places(&self, typed: &str) -> Result<Vec<(f32, Suggestion)>, TantivyError> {
        let coded = PostalCode::new(typed).map(|code| self.snapshot.with_code(&code)).unwrap_or_default();
        let mut labels: Vec<String> = coded.iter().map(|place| place.label()).collect();
        let folded = fold(typed);
        if folded.len() >= ALTERNATE_PREFIX_BYTES_MIN {
            for name in cities::find_by_prefix(&folded, TAG_SUGGESTIONS_MAX) {
                if let Some(tag) = self.snapshot.city_tags(&CityName::new(&name))?.keys().next() {
                    labels.push(self.city_label_for_tag(tag)?);
                }
            }
        }
        Ok(labels
            .into_iter()
            .map(|text| (popularity_score(0), Suggestion { text, what: SuggestionTarget::City }))
            .collect())
    }

    /// Returns the most frequent tags with this prefix, with their document counts.
    fn most_frequent_tags(&self, beginning: &str) -> Result<Vec<(String, u64)>, TantivyError> {
        let mut found: BTreeMap<Vec<u8>, u64> = BTreeMap::new();
        for segment in self.snapshot.searcher.segment_readers() {
            let index = segment.inverted_index(self.snapshot.fields.tags)?;
            let mut stream = index.terms().range().ge(beginning).into_stream()?;
            let mut seen = 0;
            while stream.advance()
                && stream.key().starts_with(beginning.as_bytes())
                && seen < TAGS_SCANNED_MAX
            {
                seen += 1;
                *found.entry(stream.key().to_owned()).or_default() += u64::from(stream.value().doc_freq);
            }
        }
        let mut found: Vec<(Vec<u8>, u64)> = found.into_iter().collect();
        found.sort_by_key(|(_, documents)| std::cmp::Reverse(*documents));
        found.truncate(TAG_SUGGESTIONS_MAX);
        Ok(found.into_iter().filter_map(|(tag, count)| Some((String::from_utf8(tag).ok()?, count))).collect())
    }

    /// Returns the city label of a document that has this tag.
    fn city_label_for_tag(&self, tag: &str) -> Result<String, TantivyError> {
        let term = Term::from_field_text(self.snapshot.fields.tags, tag);
        let mut label = String::new();
        for (segment, columns) in self.snapshot.searcher.segment_readers().iter().zip(&self.snapshot.columns)
        {
            let index = segment.inverted_index(self.snapshot.fields.tags)?;
            if let Some(postings) = index.read_postings(&term, IndexRecordOption::Basic)?
                && let Some(cities) = &columns.cities
                && postings.doc() != TERMINATED
                && let Some(city) = cities.ords().first(postings.doc())
            {
                cities.ord_to_str(city, &mut label)?;
                break;
            }
        }
        Ok(label)
    }

    /// Returns the genre as a document with this tag spells it, in lowercase. The tag itself has no accents.
    /// Returns an empty string, which is never suggested, if only deleted documents have the tag.
    fn genre_for_tag(&self, wanted: &str) -> Result<String, TantivyError> {
        let term = Term::from_field_text(self.snapshot.fields.tags, wanted);
        for (nth, segment) in (0..).zip(self.snapshot.searcher.segment_readers()) {
            let index = segment.inverted_index(self.snapshot.fields.tags)?;
            let Some(mut postings) = index.read_postings(&term, IndexRecordOption::Basic)? else { continue };
            while postings.doc() != TERMINATED && segment.is_deleted(postings.doc()) {
                postings.advance();
            }
            if postings.doc() != TERMINATED {
                let stored: TantivyDocument =
                    self.snapshot.searcher.doc(DocAddress::new(nth, postings.doc()))?;
                let mut genres = self.snapshot.fields.read_stored(&stored).genres.into_iter();
                return Ok(genres
                    .find(|genre| tag::genre(genre) == wanted)
                    .unwrap_or_default()
                    .to_lowercase());
            }
        }
        Ok(String::new())
    }
}

/// Returns a score multiplier for an exact, prefix or substring match of a folded name.
fn name_match_boost(name: &str, typed: &str) -> f32 {
    if name == typed {
        3.0
    } else if name.starts_with(typed) {
        2.0
    } else if name.contains(typed) {
        1.2
    } else {
        1.0
    }
}

fn term_query(field: Field, text: &str) -> Box<dyn TantivyQuery> {
    Box::new(TermQuery::new(Term::from_field_text(field, text), IndexRecordOption::Basic))
}

impl SuggestionTarget {
    /// Returns the class of a named object, or `None` for cities and genres.
    #[must_use]
    pub fn class(self) -> Option<EntityClass> {
        match self {
            Self::Named(kind, _) => Some(kind.class()),
            Self::City | Self::Genre => None,
        }
    }
}
