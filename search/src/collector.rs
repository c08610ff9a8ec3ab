//! Collects matches: applies exact filters, computes ranks and keeps the best document of each result.

use std::collections::HashMap;
use std::hash::{BuildHasherDefault, Hasher};

use jiff::Timestamp;
use tantivy::query::{EnableScoring, Query as TantivyQuery, Scorer};
use tantivy::{DocId, Score, SegmentReader, TERMINATED, TantivyError};

use crate::audience::Audience;
use crate::columns::{ResultId, SegmentColumns};
use crate::cursor::Rank;
use crate::document::{Accessibility, DocumentKey, EntityClass, Kind};
use crate::index::Snapshot;
use crate::places::Point;
use crate::query::Sort;
use crate::venue_days::{ClockFilter, StartFilter, StartWindow};

/// Callback that returns whether tickets are available for an event at a venue and start time.
pub type AvailabilityCheck<'a> = &'a dyn Fn(DocumentKey, Timestamp) -> bool;

/// The number of matches whose values are [prefetched](SegmentColumns::prefetch) together.
const BATCH_DOCS: usize = 64;

const SECONDS_PER_DAY: f32 = 86_400.0;

/// This bit of [`Rank::sort`] puts all other results before finished and undated events.
pub(crate) const BEFORE_UNDATED: u64 = 1 << 32;
/// In a search for children, events that are made for them outrank those that only admit them.
const MADE_FOR_CHILDREN_FACTOR: f32 = 3.0;

/// A circle around a point.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) struct GeoCircle {
    pub(crate) middle: Point,
    pub(crate) radius_km: f64,
}

/// Exact filters, checked against each document's fast fields.
#[derive(Debug, Clone)]
pub(crate) struct ExactFilters {
    /// Bitmask of the allowed kind codes, or 0 for all.
    pub(crate) kinds: u64,
    pub(crate) starts: StartFilter,
    /// Whether to exclude documents without any start time.
    pub(crate) needs_start: bool,
    pub(crate) clock: Option<ClockFilter>,
    pub(crate) audience: Option<Audience>,
    pub(crate) area: Option<GeoCircle>,
    /// The numerically encoded currency, and the maximum price in minor units.
    pub(crate) price_max: Option<(u64, u64)>,
    pub(crate) language: Option<u64>,
    pub(crate) accessibility: Accessibility,
    /// The point from which distances are measured.
    pub(crate) origin: Option<Point>,
}

/// The values that ranking needs from a document that passed the filters.
struct FilterMatch {
    kind: Kind,
    group: ResultId,
    start: Option<i64>,
    distance_km: Option<f64>,
    /// Whether the search is for children, and the event is made for them.
    is_made_for_children: bool,
}

impl ExactFilters {
    fn match_document(
        &self,
        columns: &SegmentColumns,
        doc: DocId,
        is_available: Option<AvailabilityCheck<'_>>,
    ) -> Option<FilterMatch> {
        let kind = columns.kind(doc);
        if self.kinds != 0 && self.kinds >> kind.code() & 1 == 0 {
            return None;
        }
        let mut is_made_for_children = false;
        if let Some(audience) = self.audience {
            let suitability = columns.suitability(doc);
            if kind.class() != EntityClass::Event || !suitability.suits(audience) {
                return None;
            }
            is_made_for_children = audience.is_children() && suitability.is_made_for_children;
        }
        let distance_km = self.match_distance(columns, doc)?;
        let fits = self.price_max.is_none_or(|(currency, most)| {
            columns.min_price(doc).is_some_and(|(minor, of)| minor <= most && (of == currency || minor == 0))
        }) && self.language.is_none_or(|language| columns.language(doc) == Some(language))
            && (self.accessibility == Accessibility::NONE
                || columns.accessibility(doc).has(self.accessibility));
        if !fits {
            return None;
        }
        let group = columns.result_id(doc, kind);
        let start = self.match_start_time(columns, doc, group, is_available)?;
        Some(FilterMatch { kind, group, start, distance_km, is_made_for_children })
    }

    /// Returns `None` if the document is filtered out, and otherwise its distance if known.
    fn match_distance(&self, columns: &SegmentColumns, doc: DocId) -> Option<Option<f64>> {
        let Some(area) = self.area else {
            return Some(self.origin.and_then(|origin| Some(origin.distance_km(columns.point(doc)?))));
        };
        let point = columns.point(doc)?;
        let from_middle = area.middle.distance_within_km(point, area.radius_km)?;
        let elsewhere = self.origin.filter(|origin| *origin != area.middle);
        Some(Some(elsewhere.map_or(from_middle, |origin| origin.distance_km(point))))
    }

    /// Returns `None` if the document is filtered out, and otherwise its first matching start if it has any.
    fn match_start_time(
        &self,
        columns: &SegmentColumns,
        doc: DocId,
        group: ResultId,
        is_available: Option<AvailabilityCheck<'_>>,
    ) -> Option<Option<i64>> {
        let is_available = is_available.filter(|_| group.class == EntityClass::Event);
        if !columns.has_starts(doc) {
            // An event without performances has no tickets.
            return (!self.needs_start && is_available.is_none()).then_some(None);
        }
        let StartWindow { from, to, is_from_now } = self.starts.window_at(|| columns.key(doc, group).at);
        let has_late_sales = is_from_now && columns.has_late_sales(doc);
        if is_available.is_none() && self.clock.is_none() && !has_late_sales {
            return columns.next_start(doc, from, to).map(Some);
        }
        let started = columns.started_on_sale(doc, from).filter(|_start| has_late_sales);
        let key = columns.key(doc, group);
        let mut starts: Vec<i64> =
            columns.start_times(doc).filter(|start| (from..to).contains(start)).chain(started).collect();
        starts.sort_unstable();
        let clock = self.clock.as_ref().map(|clock| (clock.times, clock.zone_at(key.at)));
        let is_wanted = |start: &i64| {
            clock.is_none_or(|(times, zone)| times.contains(*start, zone))
                && is_available
                    .is_none_or(|check| Timestamp::from_second(*start).is_ok_and(|start| check(key, start)))
        };
        starts.into_iter().find(is_wanted).map(Some)
    }
}

/// The highest-ranked document of one search result. An event has one document per venue.
#[derive(Debug, Clone, Copy)]
pub(crate) struct RankedDocument {
    pub(crate) rank: Rank,
    pub(crate) kind: Kind,
    /// Index of the segment in the searcher.
    pub(crate) segment: u32,
    pub(crate) doc: DocId,
    pub(crate) start: Option<i64>,
    pub(crate) distance_km: Option<f32>,
}

impl RankedDocument {
    pub(crate) fn score(&self) -> f32 {
        f32::from_bits(self.rank.relevance)
    }

    /// Returns whether this is an event that has finished or has no dates yet.
    pub(crate) fn is_undated(&self) -> bool {
        self.start.is_none() && self.kind.class() == EntityClass::Event
    }
}

/// The highest-ranked document of each search result, by result id.
pub(crate) type GroupedResults = HashMap<ResultId, RankedDocument, BuildHasherDefault<IdHasher>>;

/// Accumulates results during collection.
#[derive(Debug, Default)]
pub(crate) struct ResultCollector {
    groups: GroupedResults,
    /// The result of the latest documents, not yet in `groups`. An event's documents are usually adjacent.
    latest: Option<(ResultId, RankedDocument)>,
    /// Number of top results needed, or `None` for all.
    wanted: Option<usize>,
    /// Results that rank below this cannot be among the top results.
    least: Option<Rank>,
}

/// The collector drops low-ranked results once it holds this many times the requested number.
const PRUNE_FACTOR: usize = 4;

impl ResultCollector {
    /// Keeps all results.
    pub(crate) fn unbounded() -> Self {
        Self::default()
    }

    /// Keeps at least the `wanted` best results.
    pub(crate) fn top_n(wanted: usize) -> Self {
        Self { wanted: Some(wanted.max(1)), ..Self::default() }
    }

    pub(crate) fn into_groups(mut self) -> GroupedResults {
        self.store_latest();
        self.groups
    }

    fn insert_if_better(&mut self, group: ResultId, document: RankedDocument) {
        match &mut self.latest {
            Some((latest, best)) if *latest == group => {
                if document.rank > best.rank {
                    *best = document;
                }
            }
            Some(_) | None => {
                self.store_latest();
                self.latest = Some((group, document));
            }
        }
    }

    fn store_latest(&mut self) {
        let Some((group, best)) = self.latest.take() else { return };
        if self.least.is_some_and(|least| best.rank < least) {
            return;
        }
        self.groups
            .entry(group)
            .and_modify(|known| {
                if best.rank > known.rank {
                    *known = best;
                }
            })
            .or_insert(best);
        if let Some(wanted) = self.wanted
            && self.groups.len() > wanted.saturating_mul(PRUNE_FACTOR)
        {
            self.prune(wanted);
        }
    }

    fn prune(&mut self, wanted: usize) {
        let mut ranks: Vec<Rank> = self.groups.values().map(|best| best.rank).collect();
        let (_, least, _) = ranks.select_nth_unstable_by(wanted - 1, |one, other| other.cmp(one));
        let least = *least;
        self.groups.retain(|_group, best| best.rank >= least);
        self.least = Some(least);
    }
}

/// Runs `query` and calls `seen` for every document that passes the filters.
pub(crate) fn collect_matches(
    snapshot: &Snapshot,
    query: &dyn TantivyQuery,
    exact: &ExactFilters,
    order: RankingParams,
    is_available: Option<AvailabilityCheck<'_>>,
    mut kept: ResultCollector,
    mut seen: impl FnMut(usize, DocId, ResultId),
) -> Result<GroupedResults, TantivyError> {
    let searcher = &snapshot.searcher;
    let scoring = if order.has_text {
        EnableScoring::enabled_from_searcher(searcher)
    } else {
        EnableScoring::disabled_from_searcher(searcher)
    };
    let weight = query.weight(scoring)?;
    let mut batch = Vec::with_capacity(BATCH_DOCS);
    for (nth, (segment, columns)) in searcher.segment_readers().iter().zip(&snapshot.columns).enumerate() {
        let mut scorer = weight.scorer(segment, 1.0)?;
        while scorer.doc() != TERMINATED {
            fill_batch(&mut batch, &mut *scorer, segment, order.has_text);
            columns.prefetch(batch.iter().map(|(doc, _text)| *doc));
            for (doc, text) in batch.drain(..) {
                let Some(fit) = exact.match_document(columns, doc, is_available) else { continue };
                seen(nth, doc, fit.group);
                let best = RankedDocument {
                    rank: order.rank(columns, doc, &fit, text),
                    kind: fit.kind,
                    // The number of segments always fits in a `u32`.
                    segment: u32::try_from(nth).unwrap_or(u32::MAX),
                    doc,
                    start: fit.start,
                    distance_km: fit.distance_km.map(|km| km as f32),
                };
                kept.insert_if_better(fit.group, best);
            }
        }
    }
    Ok(kept.into_groups())
}

/// Adds the scorer's next documents to `batch`, with their text scores. Deleted documents are skipped.
fn fill_batch(
    batch: &mut Vec<(DocId, Score)>,
    scorer: &mut dyn Scorer,
    segment: &SegmentReader,
    has_text: bool,
) {
    let mut doc = scorer.doc();
    while doc != TERMINATED && batch.len() < BATCH_DOCS {
        if !segment.is_deleted(doc) {
            batch.push((doc, if has_text { scorer.score() } else { 0.0 }));
        }
        doc = scorer.advance();
    }
}

/// Ranking parameters.
#[derive(Debug, Clone, Copy)]
pub(crate) struct RankingParams {
    pub(crate) sort: Sort,
    /// Whether matches have a text score.
    pub(crate) has_text: bool,
    /// Constant added to the text score.
    pub(crate) base: f32,
    /// Weight of the logarithm of popularity.
    pub(crate) by_popularity: f32,
    /// Current time, in Unix seconds.
    pub(crate) now: i64,
    /// Whether distance affects the rank.
    pub(crate) has_origin: bool,
}

impl RankingParams {
    /// Weight of popularity in queries that have search words.
    pub(crate) const POPULARITY_WEIGHT_WITH_TEXT: f32 = 0.05;
    /// Weight of popularity in queries without search words.
    pub(crate) const POPULARITY_WEIGHT_NO_TEXT: f32 = 0.5;

    fn rank(&self, columns: &SegmentColumns, doc: DocId, fit: &FilterMatch, text: f32) -> Rank {
        let relevance = self.relevance(columns, doc, fit, text).max(0.0).to_bits();
        let is_undated = fit.start.is_none() && fit.group.class == EntityClass::Event;
        let tier = if is_undated { 0 } else { BEFORE_UNDATED };
        let sort = match self.sort {
            Sort::Relevance => tier | u64::from(relevance),
            // Flipping the sign bit preserves the order as an unsigned number. Inverting all bits then gives
            // the earliest start the highest rank.
            Sort::Date => fit.start.map_or(0, |start| !((start as u64) ^ (1 << 63))),
            Sort::Distance => fit.distance_km.map_or(0, |km| !((km * 1_000.0) as u64)),
            Sort::Price => columns.min_price(doc).map_or(0, |(minor, _)| !minor),
            Sort::Rating => tier | (columns.rating(doc) * 1_000.0).round() as u64,
        };
        Rank { sort, relevance }
    }

    /// Multiplies the text score by factors for popularity, rating, time until the start, and distance.
    fn relevance(&self, columns: &SegmentColumns, doc: DocId, fit: &FilterMatch, text: f32) -> f32 {
        let popularity = columns.log_popularity(doc);
        let rating = (columns.rating(doc) as f32 - 3.5) * 0.05;
        let soon = fit.start.map_or(0.9, |start| {
            let days = (start - self.now).max(0) as f32 / SECONDS_PER_DAY;
            0.8 + 0.2 * (-days / 45.0).exp()
        });
        // Venues and people get a low fixed factor, because a match on their name already has a high text
        // score.
        let soon = if fit.group.class == EntityClass::Event { soon } else { 0.75 };
        let near = match fit.distance_km {
            Some(km) => 0.55 + 0.45 * (-km as f32 / 60.0).exp(),
            None if self.has_origin => 0.7,
            None => 1.0,
        };
        let audience = if fit.is_made_for_children { MADE_FOR_CHILDREN_FACTOR } else { 1.0 };
        (self.base + text) * (1.0 + self.by_popularity * popularity + rating) * soon * near * audience
    }
}

/// A fast, non-cryptographic hasher. Ids are well distributed and come from the catalog, so hash flooding is
/// not a risk.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct IdHasher(u64);

impl Hasher for IdHasher {
    fn finish(&self) -> u64 {
        self.0
    }

    fn write(&mut self, bytes: &[u8]) {
        for byte in bytes {
            self.write_u64(u64::from(*byte));
        }
    }

    fn write_u64(&mut self, number: u64) {
        self.0 = (self.0.rotate_left(5) ^ number).wrapping_mul(0x9E37_79B9_7F4A_7C15);
        self.0 ^= self.0 >> 32;
    }

    fn write_u32(&mut self, number: u32) {
        self.write_u64(u64::from(number));
    }

    fn write_u128(&mut self, number: u128) {
        self.write_u64(number as u64);
        self.write_u64((number >> 64) as u64);
    }

    fn write_isize(&mut self, number: isize) {
        self.write_u64(number as u64);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ranked_document(sort: u64) -> RankedDocument {
        let rank = Rank { sort, relevance: 0 };
        RankedDocument { rank, kind: Kind::Concert, segment: 0, doc: 0, start: None, distance_km: None }
    }

    #[test]
    fn top_results_are_kept_in_any_input_order() {
        let group = |id: u64| ResultId { class: EntityClass::Event, id: u128::from(id) };
        for factor in [1, 7, 999] {
            let mut kept = ResultCollector::top_n(10);
            let mut all = ResultCollector::unbounded();
            for nth in 0..1_000_u64 {
                // Offer each group twice, once with a lower rank.
                let number = nth * factor % 1_000;
                for rank in [number / 2, number] {
                    kept.insert_if_better(group(number), ranked_document(rank));
                    all.insert_if_better(group(number), ranked_document(rank));
                }
            }
            let kept = kept.into_groups();
            assert!(kept.len() <= 10 * PRUNE_FACTOR, "{}", kept.len());
            assert!((990..1_000).all(|number| kept[&group(number)].rank == ranked_document(number).rank));
            assert_eq!(all.into_groups().len(), 1_000);
        }
    }
}
