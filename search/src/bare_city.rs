//! Recognizes a city name without a preposition at either end of a query: "jazz brooklyn", "Oakland CA movies".
//!
//! Cities share their names with events and performers, so this reading is tentative. The
//! [search](crate::search) compares its results with those of the plain words.

use std::ops::Range;

use tantivy::query::{Query as TantivyQuery, TermQuery};
use tantivy::schema::IndexRecordOption;
use tantivy::{TantivyError, Term};

use crate::collector::{AvailabilityCheck, ExactFilters, GroupedResults, ResultCollector, collect_matches};
use crate::constraints::{CITY_WORDS_MAX, ConstraintSpan, QueryConstraint, could_be_city};
use crate::general_words::{is_function_word, is_general_word};
use crate::index::Snapshot;
use crate::interpret::InterpretedQuery;
use crate::names::{folded_words, is_in_a_name, phrase_query};
use crate::places::LocalitySource;
use crate::plan::with_tag_filters;
use crate::query::Sort;
use crate::synonyms;
use crate::text::QueryChunk;
use crate::venue_locations::IndexGazetteer;

/// A city name that begins or ends the search words of a query.
pub(crate) struct BareCity {
    chunks: Range<usize>,
    /// The folded words of the name.
    words: Vec<String>,
    has_venues: bool,
    /// The query's tag filters, without those for its area.
    pub(crate) tags: Vec<Box<dyn TantivyQuery>>,
}

impl BareCity {
    /// Finds the longest city name, with its state or country if one follows. The last one wins a tie.
    /// `spans` are the constraints that were parsed from `chunks`.
    pub(crate) fn find(
        places: &IndexGazetteer<'_>,
        chunks: &[QueryChunk],
        spans: &[ConstraintSpan],
    ) -> Result<Option<Self>, TantivyError> {
        if spans.iter().any(|span| span.meaning.is_location()) {
            return Ok(None);
        }
        let is_free =
            |at: usize| chunks[at].phrase.is_none() && !spans.iter().any(|span| span.chunks.contains(&at));
        let has_search_word = |mut range: Range<usize>| range.any(|at| is_search_word(chunks, spans, at));
        let lengths = (1..=chunks.len().min(CITY_WORDS_MAX + 1)).rev();
        let ranges =
            lengths.flat_map(|length| (length..=chunks.len()).rev().map(move |end| end - length..end));
        // If "Central Park" is rejected as a village, "Central" is not a town either.
        let mut rejected = 0..0;
        for range in ranges.filter(|range| range.clone().all(is_free) && could_be_city(chunks, range)) {
            let is_first = !has_search_word(0..range.start);
            let is_last = !has_search_word(range.end..chunks.len());
            if !(is_first || is_last) || rejected.contains(&range.start) {
                continue;
            }
            let words = folded_words(&chunks[range.clone()]);
            let name = words.join(" ");
            let Some(city) = places.reader.resolve_city(&name, places.snapshot) else { continue };
            let has_venues = city.place.source == LocalitySource::Venues;
            let is_filler = is_general_word(&name) && !is_function_word(&name) && chunks.len() > 1;
            // "Coro" is a choir before it is a city in Venezuela.
            let is_known_word = synonyms::is_listed(&name)
                || matches!(&chunks[range.clone()], [chunk] if chunk.gloss.is_some());
            if (has_venues || !(is_filler || is_known_word))
                && places.is_city_without_preposition(&name, &city.place, is_first && is_last)
                && !continues_a_name(places.snapshot, chunks, &range)?
            {
                return Ok(Some(Self { chunks: range, words, has_venues, tags: Vec::new() }));
            }
            rejected = range;
        }
        Ok(None)
    }

    pub(crate) fn to_span(&self) -> ConstraintSpan {
        let meaning = QueryConstraint::City { name: self.words.join(" "), region: None };
        ConstraintSpan { chunks: self.chunks.clone(), meaning }
    }

    /// Adds the events, performers and venues that are named like the city, at any distance, and ranks them first.
    /// If the city has no venues of its own, names that only contain the city's name follow them.
    pub(crate) fn add_namesakes(
        &self,
        snapshot: &Snapshot,
        asked: &InterpretedQuery,
        is_available: Option<AvailabilityCheck<'_>>,
        groups: &mut GroupedResults,
    ) -> Result<(), TantivyError> {
        if asked.words.has_search_words() {
            return Ok(());
        }
        let mut names: Vec<(u64, Box<dyn TantivyQuery>)> = Vec::new();
        if !self.has_venues {
            for field in [snapshot.fields.title, snapshot.fields.people] {
                names.push((u64::MAX - 1, phrase_query(field, &self.words)));
            }
        }
        let name = Term::from_field_text(snapshot.fields.name, &self.words.join(" "));
        names.push((u64::MAX, Box::new(TermQuery::new(name, IndexRecordOption::Basic))));
        let kinds: Vec<_> =
            asked.words.all.iter().filter_map(|word| synonyms::kind_matched_by(word)).collect();
        let anywhere = ExactFilters { area: None, ..asked.exact.clone() };
        for (sort, name) in names {
            let query = with_tag_filters(Some(name), self.tags.iter().map(|tag| tag.box_clone()).collect());
            let found = collect_matches(
                snapshot,
                &*query,
                &anywhere,
                asked.order,
                is_available,
                ResultCollector::unbounded(),
                |_segment, _doc, _group| {},
            )?;
            for (group, best) in found {
                if kinds.is_empty() || kinds.contains(&best.kind) {
                    let best = groups.entry(group).or_insert(best);
                    if asked.order.sort == Sort::Relevance {
                        best.rank.sort = sort;
                    }
                }
            }
        }
        Ok(())
    }
}

/// Returns whether a chunk has a search word: one that is neither general nor part of a constraint.
fn is_search_word(chunks: &[QueryChunk], spans: &[ConstraintSpan], at: usize) -> bool {
    !is_general_word(&chunks[at].unquoted_text()) && !spans.iter().any(|span| span.chunks.contains(&at))
}

/// Returns whether the chunks in `range` and a neighbor are part of a name: "Queen Elizabeth", "Chicago Bulls".
fn continues_a_name(
    snapshot: &Snapshot,
    chunks: &[QueryChunk],
    range: &Range<usize>,
) -> Result<bool, TantivyError> {
    let with_previous = range.start.checked_sub(1).map(|start| &chunks[start..range.end]);
    for wider in with_previous.into_iter().chain(chunks.get(range.start..=range.end)) {
        if is_in_a_name(snapshot, &folded_words(wider))? {
            return Ok(true);
        }
    }
    Ok(false)
}
