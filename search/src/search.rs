//! Runs a query and returns one page of results.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use jiff::Timestamp;
use tantivy::query::Query as TantivyQuery;
use tantivy::{DocAddress, TantivyDocument, TantivyError};

use crate::collector::{
    AvailabilityCheck, ExactFilters, GroupedResults, RankedDocument, ResultCollector, collect_matches,
};
use crate::columns::ResultId;
use crate::cursor::{Cursor, Rank, query_fingerprint};
use crate::document::DocumentKey;
use crate::facets::{self, CityFacetCollector};
use crate::index::{Index, Snapshot};
use crate::interpret::{Extraction, InterpretedQuery, interpret_query};
use crate::named_kinds::kind_mask;
use crate::names::words_in_name_filter;
use crate::namesakes::{add_namesakes, lift_undated_namesakes};
use crate::plan::{Planner, with_tag_filters};
use crate::price_order::{PriceLookup, rank_by_shown_price};
use crate::query::{
    Hit, MatchStrictness, PAGE_SIZE_MAX, Query, Refusal, Results, Scope, SearchError, SearchOutcome, Sort,
};
use crate::query_words::RequiredTerm;
use crate::snippet::Highlighter;

/// If a strict search finds fewer results than this, it is repeated with spelling corrections for words that
/// are not in the index.
const STRICT_RESULTS_MIN: usize = 3;

impl Index {
    /// Runs `query` against the last commit. `is_available` is called for the starts of every matching event,
    /// so it must be fast. Without it, everything counts as available.
    ///
    /// # Errors
    /// Returns [`SearchError::Refused`] for an invalid query, and [`SearchError::Index`] if the index fails.
    pub fn search(
        &self,
        query: &Query,
        is_available: Option<AvailabilityCheck<'_>>,
    ) -> Result<Results, SearchError> {
        self.search_among(None, query, is_available)
    }

    /// Like [`search`](Self::search). With the ids of `events`, only these are matched, counted and ranked.
    ///
    /// # Errors
    /// See [`search`](Self::search).
    pub(crate) fn search_among(
        &self,
        events: Option<&[u128]>,
        query: &Query,
        is_available: Option<AvailabilityCheck<'_>>,
    ) -> Result<Results, SearchError> {
        let scope = Scope { events: events.map(Vec::from), ..Scope::default() };
        Ok(self.search_in(&scope, query, is_available)?.results)
    }

    /// Like [`search`](Self::search), within a scope, and with alternatives to an empty result.
    ///
    /// # Errors
    /// See [`search`](Self::search).
    pub fn search_in(
        &self,
        scope: &Scope,
        query: &Query,
        is_available: Option<AvailabilityCheck<'_>>,
    ) -> Result<SearchOutcome, SearchError> {
        self.search_with_prices(scope, query, is_available, None)
    }

    /// Like [`search_in`](Self::search_in). With `shown_price`, [`Sort::Price`] uses that instead of the indexed price.
    ///
    /// # Errors
    /// See [`search`](Self::search).
    pub fn search_with_prices(
        &self,
        scope: &Scope,
        query: &Query,
        is_available: Option<AvailabilityCheck<'_>>,
        shown_price: Option<PriceLookup<'_>>,
    ) -> Result<SearchOutcome, SearchError> {
        let shown_price = shown_price.filter(|_lookup| query.sort == Sort::Price);
        let snapshot = self.snapshot();
        let print = query_fingerprint(&cursor_fingerprint_input(scope, query));
        let cursor = match &query.cursor {
            None => None,
            Some(text) => {
                let cursor = Cursor::decode(text).filter(|cursor| cursor.query == print);
                Some(cursor.ok_or(Refusal::Cursor)?)
            }
        };
        let now = match cursor {
            Some(cursor) => Timestamp::from_second(cursor.now).map_err(|_range| Refusal::Cursor)?,
            None => query.now,
        };
        let (mut asked, mut found) = interpret_and_match(&snapshot, query, scope, now, is_available)?;
        add_namesakes(&snapshot, query, scope, now, is_available, &mut asked, &mut found)?;
        // "John Goodman matinee" asks for the film "Matinee", not for an afternoon with any John.
        let is_weak = found.effort == MatchStrictness::Partial && !asked.condition_words.is_empty();
        if (found.groups.is_empty() || is_weak)
            && let Some(literal) = match_literally(&snapshot, query, scope, now, is_available, &asked)?
        {
            (asked, found) = literal;
        }
        if found.groups.values().any(RankedDocument::is_undated) {
            lift_undated_namesakes(&snapshot, &asked, &mut found.groups)?;
        }
        let facets = match found.cities {
            Some(cities) => Some(facets::count_facets(&snapshot, &found.groups, cities)?),
            None => None,
        };
        if let Some(shown_price) = shown_price {
            let count = query.limit.clamp(1, PAGE_SIZE_MAX);
            rank_by_shown_price(&snapshot, &asked.exact, shown_price, &mut found.groups, cursor, count);
        }
        let page = Page::select(&found.groups, cursor, query.limit);
        let hits = page.to_hits(&snapshot, &found.wanted)?;
        let next = page.best.last().filter(|_| page.has_more).map(|(group, best)| {
            Cursor { query: print, now: now.as_second(), rank: best.rank, group: *group }.encode()
        });
        let alternatives = if found.groups.is_empty() {
            find_alternatives(&snapshot, query, &asked, is_available, shown_price)?
        } else {
            Vec::new()
        };
        if let Some(first) = hits.first().or(alternatives.first()) {
            asked.report_dates_at(first.key.at);
        }
        let results = Results {
            hits,
            total: found.groups.len(),
            facets,
            understood: asked.understood,
            effort: found.effort,
            // Corrections come from the words of the whole index.
            did_you_mean: found.did_you_mean.filter(|_text| scope.events.is_none()),
            next,
        };
        Ok(SearchOutcome { results, alternatives, conditions: asked.conditions })
    }
}

/// Serializes everything that a query's results depend on, except its time and cursor.
fn cursor_fingerprint_input(scope: &Scope, query: &Query) -> String {
    let Query {
        text,
        understand,
        now: _,
        zone,
        near,
        currency,
        currency_by_place,
        country,
        radius_km,
        filters,
        sort,
        facets: _,
        limit: _,
        cursor: _,
    } = query;
    let reader = (currency_by_place, country, radius_km);
    let zone = zone.iana_name();
    let days = [scope.first_day, scope.last_day];
    let days = if days == [None, None] { String::new() } else { format!(" {days:?}") };
    let audience = scope.audience.map(|audience| format!(" {audience}")).unwrap_or_default();
    let times = scope.time_of_day.map(|times| format!(" {times}")).unwrap_or_default();
    let language = scope.language.map(|language| format!(" {language:?}")).unwrap_or_default();
    format!(
        "{text:?} {understand} {zone:?} {near:?} {currency:?} {reader:?} {filters:?} {sort:?}{days}{audience}{times}{language}"
    )
}

/// All results of a query, before pagination.
pub(crate) struct QueryMatches {
    pub(crate) groups: GroupedResults,
    pub(crate) effort: MatchStrictness,
    did_you_mean: Option<String>,
    wanted: Highlighter,
    /// Present only if facets were requested.
    cities: Option<CityFacetCollector>,
}

/// Runs the query. A city name without a preposition is a location, unless it matches better as plain words.
fn interpret_and_match(
    snapshot: &Snapshot,
    query: &Query,
    scope: &Scope,
    now: Timestamp,
    is_available: Option<AvailabilityCheck<'_>>,
) -> Result<(InterpretedQuery, QueryMatches), SearchError> {
    let extraction = if !query.understand {
        Extraction::Nothing
    } else if query.filters.place.is_some() || query.filters.venue.is_some() {
        Extraction::Explicit
    } else {
        Extraction::WithBareCity
    };
    let asked = interpret_query(snapshot, query, scope, now, extraction)?;
    let mut found = find_matches(snapshot, query, &asked, is_available)?;
    let Some(city) = &asked.bare_city else { return Ok((asked, found)) };
    // Without the city, the query is invalid if it sorts by distance and has no other location.
    if (found.groups.is_empty() || found.effort != MatchStrictness::Strict)
        && let Ok(mut as_words) = interpret_query(snapshot, query, scope, now, Extraction::Explicit)
    {
        as_words.words.require_constraints_of(&asked.words);
        let other = find_matches(snapshot, query, &as_words, is_available)?;
        let is_better = found.groups.is_empty() || other.effort < found.effort;
        if is_better && !other.groups.is_empty() && other.effort <= MatchStrictness::Tolerant {
            return Ok((as_words, other));
        }
    }
    city.add_namesakes(snapshot, &asked, is_available, &mut found.groups)?;
    Ok((asked, found))
}

/// Retries a query that found nothing with its conditions as plain words, because they may have been meant literally.
/// The audience stays a condition.
fn match_literally(
    snapshot: &Snapshot,
    query: &Query,
    scope: &Scope,
    now: Timestamp,
    is_available: Option<AvailabilityCheck<'_>>,
    asked: &InterpretedQuery,
) -> Result<Option<(InterpretedQuery, QueryMatches)>, SearchError> {
    // "In Paris" could be part of a title, but "events tonight" and "after midnight" ask only for a time.
    let could_be_name =
        asked.words.has_search_words() || asked.words.is_empty() && asked.condition_words.is_empty();
    if !asked.has_understood || !could_be_name || !query.text.contains(char::is_whitespace) {
        return Ok(None);
    }
    let extraction =
        if asked.conditions.audience.is_some() { Extraction::Audience } else { Extraction::Nothing };
    let mut literally = interpret_query(snapshot, query, scope, now, extraction)?;
    literally.words.require_constraints_of(&asked.words);
    literally.conditions.are_searched_as_words = true;
    // A description can name the place of a story, but its "tonight" or "free" does not make the event a match.
    if !asked.condition_words.is_empty() {
        let terms: Vec<String> = asked.words.required.iter().map(RequiredTerm::text).collect();
        let mut words = asked.condition_words.clone();
        words.extend(terms.iter().flat_map(|term| term.split(' ')).map(str::to_owned));
        literally.name_filters.push(words_in_name_filter(&snapshot.fields, &words));
    }
    let found = find_matches(snapshot, query, &literally, is_available)?;
    let is_match = !found.groups.is_empty()
        && found.effort == MatchStrictness::Strict
        && literally.words.has_search_words();
    Ok(is_match.then_some((literally, found)))
}

/// Runs the query, relaxing it step by step (see [`MatchStrictness`]) until it finds enough results.
pub(crate) fn find_matches(
    snapshot: &Snapshot,
    query: &Query,
    asked: &InterpretedQuery,
    is_available: Option<AvailabilityCheck<'_>>,
) -> Result<QueryMatches, TantivyError> {
    let run = |text: Option<Box<dyn TantivyQuery>>| {
        let mut cities = query.facets.then(CityFacetCollector::default);
        let tags = asked.tags.iter().chain(&asked.name_filters).map(|tag| tag.box_clone()).collect();
        let groups = collect_matches(
            snapshot,
            &*with_tag_filters(text, tags),
            &asked.exact,
            asked.order,
            is_available,
            ResultCollector::unbounded(),
            |segment, doc, group| {
                if let Some(cities) = &mut cities {
                    cities.record_match(snapshot, segment, doc, group);
                }
            },
        )?;
        Ok::<_, TantivyError>((groups, cities))
    };
    if asked.words.is_empty() {
        let (groups, cities) = run(None)?;
        let effort = MatchStrictness::Strict;
        let did_you_mean = None;
        let wanted = Highlighter::default();
        return Ok(QueryMatches { groups, effort, did_you_mean, wanted, cities });
    }
    let mut planner = Planner::new(snapshot, &asked.words)?;
    let mut found: Option<QueryMatches> = None;
    for effort in
        [MatchStrictness::Strict, MatchStrictness::Tolerant, MatchStrictness::Fuzzy, MatchStrictness::Partial]
    {
        let enough = match &found {
            None => false,
            Some(found) if found.effort == MatchStrictness::Strict && planner.has_unknown_word() => {
                found.groups.len() >= STRICT_RESULTS_MIN
            }
            Some(found) => !found.groups.is_empty(),
        };
        if enough {
            break;
        }
        if let Some(plan) = planner.plan(effort)? {
            let (groups, cities) = run(Some(plan.query))?;
            found = Some(QueryMatches { groups, effort, did_you_mean: None, wanted: plan.wanted, cities });
        }
    }
    let mut found = found.unwrap_or_else(|| QueryMatches {
        groups: GroupedResults::default(),
        effort: MatchStrictness::Strict,
        did_you_mean: None,
        wanted: Highlighter::default(),
        cities: query.facets.then(CityFacetCollector::default),
    });
    if found.effort != MatchStrictness::Strict {
        found.did_you_mean = planner.did_you_mean();
    }
    Ok(found)
}

/// Returns the events that meet the query's conditions, whatever its words. Returns none unless it has a location, date,
/// time or audience.
fn find_alternatives(
    snapshot: &Snapshot,
    query: &Query,
    asked: &InterpretedQuery,
    is_available: Option<AvailabilityCheck<'_>>,
    shown_price: Option<PriceLookup<'_>>,
) -> Result<Vec<Hit>, TantivyError> {
    let has_location = asked.exact.area.is_some() || query.filters.place.is_some();
    if asked.words.required.is_empty()
        || !(has_location || asked.exact.needs_start || asked.exact.audience.is_some())
    {
        return Ok(Vec::new());
    }
    let plan = Planner::new(snapshot, &asked.words.to_general())?.plan(MatchStrictness::Strict)?;
    let tags = asked.tags.iter().map(|tag| tag.box_clone()).collect();
    let mut groups = collect_matches(
        snapshot,
        &*with_tag_filters(plan.map(|plan| plan.query), tags),
        &ExactFilters { kinds: kind_mask(query.filters.kinds.iter().copied()), ..asked.exact.clone() },
        asked.order,
        is_available,
        if shown_price.is_some() {
            ResultCollector::unbounded()
        } else {
            ResultCollector::top_n(query.limit)
        },
        |_segment, _doc, _group| {},
    )?;
    if let Some(shown_price) = shown_price {
        let count = query.limit.clamp(1, PAGE_SIZE_MAX);
        rank_by_shown_price(snapshot, &asked.exact, shown_price, &mut groups, None, count);
    }
    Page::select(&groups, None, query.limit).to_hits(snapshot, &Highlighter::default())
}

/// The results of one page, in order.
struct Page {
    best: Vec<(ResultId, RankedDocument)>,
    has_more: bool,
}

impl Page {
    fn select(groups: &GroupedResults, after: Option<Cursor>, limit: usize) -> Self {
        let limit = limit.clamp(1, PAGE_SIZE_MAX);
        // The smallest position is the first result.
        let position = |group: &ResultId, rank: Rank| (Reverse(rank), *group);
        let after = after.map(|cursor| position(&cursor.group, cursor.rank));
        let mut first: BinaryHeap<(Reverse<Rank>, ResultId)> = BinaryHeap::with_capacity(limit + 2);
        for (group, best) in groups {
            let at = position(group, best.rank);
            let is_wanted = after.is_none_or(|after| at > after)
                && (first.len() <= limit || first.peek().is_none_or(|last| at < *last));
            if is_wanted {
                first.push(at);
                if first.len() > limit + 1 {
                    first.pop();
                }
            }
        }
        let has_more = first.len() > limit;
        let in_order = first.into_sorted_vec().into_iter().take(limit);
        let best = in_order.filter_map(|(_, group)| Some((group, *groups.get(&group)?))).collect();
        Self { best, has_more }
    }

    fn to_hits(&self, snapshot: &Snapshot, wanted: &Highlighter) -> Result<Vec<Hit>, TantivyError> {
        self.best.iter().map(|(group, best)| build_hit(snapshot, *group, best, wanted)).collect()
    }
}

/// Builds a hit from the document's stored fields and columns.
fn build_hit(
    snapshot: &Snapshot,
    group: ResultId,
    best: &RankedDocument,
    wanted: &Highlighter,
) -> Result<Hit, TantivyError> {
    let stored: TantivyDocument = snapshot.searcher.doc(DocAddress::new(best.segment, best.doc))?;
    let stored = snapshot.fields.read_stored(&stored);
    let columns = &snapshot.columns[best.segment as usize];
    let mut place = stored.place;
    if let Some(place) = &mut place {
        place.point = columns.point(best.doc);
    }
    Ok(Hit {
        key: stored.key.unwrap_or(DocumentKey { class: group.class, id: group.id, at: 0 }),
        kind: best.kind,
        title: wanted.highlight(&stored.title),
        people: stored.people,
        genres: stored.genres,
        place,
        next_start: best.start.and_then(|start| Timestamp::from_second(start).ok()),
        distance_km: best.distance_km.map(f64::from),
        prices: columns.prices(best.doc),
        rating: columns.rating(best.doc),
        score: best.score(),
        snippet: wanted.snippet(&stored.description),
    })
}
