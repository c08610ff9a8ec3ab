//! Makes a title find its event, even if the title reads like a condition ("Matinee") or the event has no dates.

use jiff::Timestamp;
use tantivy::TantivyError;
use tantivy::query::Query as TantivyQuery;

use crate::collector::{
    AvailabilityCheck, BEFORE_UNDATED, GroupedResults, RankedDocument, ResultCollector, collect_matches,
};
use crate::document::EntityClass;
use crate::index::Snapshot;
use crate::interpret::{Extraction, InterpretedQuery, interpret_query};
use crate::names::{phrase_filter, whole_name_filter};
use crate::query::{MatchStrictness, Query, Scope, Sort};
use crate::search::{QueryMatches, find_matches};

/// A whole title or name in a query, whose words were also extracted as a condition.
pub(crate) struct Namesake {
    /// The folded words, joined by spaces.
    pub(crate) name: String,
    /// The extraction that leaves these words in the text.
    pub(crate) extraction: Extraction,
}

/// Puts the results that have the query's [`Namesake`] as their name before those that meet the condition.
pub(crate) fn add_namesakes(
    snapshot: &Snapshot,
    query: &Query,
    scope: &Scope,
    now: Timestamp,
    is_available: Option<AvailabilityCheck<'_>>,
    asked: &mut InterpretedQuery,
    found: &mut QueryMatches,
) -> Result<(), TantivyError> {
    let Some(Namesake { name, extraction }) = asked.namesake.take() else { return Ok(()) };
    // Without a location in the text, the query is invalid if it sorts by distance.
    let Ok(mut as_name) = interpret_query(snapshot, query, scope, now, extraction) else { return Ok(()) };
    as_name.name_filters.push(whole_name_filter(&snapshot.fields, &name));
    let mut named = find_matches(snapshot, query, &as_name, is_available)?;
    named.groups.retain(|group, _best| group.class != EntityClass::Help);
    if named.groups.is_empty() {
        return Ok(());
    }
    if found.groups.is_empty() || found.effort != MatchStrictness::Strict {
        *asked = as_name;
        *found = named;
        return Ok(());
    }
    for (group, best) in named.groups {
        // The response must not claim that the film "Kids" is for children.
        if !found.groups.contains_key(&group) && asked.conditions.audience != as_name.conditions.audience {
            asked.conditions.audience = as_name.conditions.audience;
            asked.understood.text.clone_from(&as_name.understood.text);
        }
        let best = found.groups.entry(group).or_insert(best);
        if query.sort == Sort::Relevance && !best.is_undated() {
            best.rank.sort = u64::MAX;
        }
    }
    Ok(())
}

/// Ranks an undated event by its score, instead of last, if the query's words are its whole name. It stays behind
/// current events whose name contains those words, as "Dune" does behind "Dune: Part Three".
pub(crate) fn lift_undated_namesakes(
    snapshot: &Snapshot,
    asked: &InterpretedQuery,
    groups: &mut GroupedResults,
) -> Result<(), TantivyError> {
    if asked.order.sort != Sort::Relevance || asked.exact.needs_start || !asked.words.has_search_words() {
        return Ok(());
    }
    let matching = |filter: &dyn TantivyQuery| {
        let kept = ResultCollector::unbounded();
        collect_matches(snapshot, filter, &asked.exact, asked.order, None, kept, |_, _, _| {})
    };
    let fields = &snapshot.fields;
    let named = matching(&*whole_name_filter(fields, &asked.words.all.join(" ")))?;
    if !named.values().any(RankedDocument::is_undated) {
        return Ok(());
    }
    let similar = matching(&*phrase_filter(&[fields.title, fields.people], &asked.words.all))?;
    let current = similar.keys().filter_map(|group| groups.get(group)).filter(|best| best.start.is_some());
    let ceiling = current.map(|best| best.rank.sort.saturating_sub(1)).min().unwrap_or(u64::MAX);
    for group in named.keys() {
        if let Some(best) = groups.get_mut(group).filter(|best| best.is_undated()) {
            best.rank.sort = (best.rank.sort | BEFORE_UNDATED).min(ceiling);
        }
    }
    Ok(())
}
