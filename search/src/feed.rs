//! Selects candidate events for a recommendation feed by popularity, start time, distance and the user's
//! interests.
//!
//! The caller decides which candidates to show and how to diversify them.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use jiff::Timestamp;
use tantivy::query::{BooleanQuery, ConstScoreQuery, Occur, Query as TantivyQuery, TermQuery};
use tantivy::schema::IndexRecordOption;
use tantivy::{TantivyError, Term};

use crate::collector::{
    AvailabilityCheck, ExactFilters, GeoCircle, RankingParams, ResultCollector, collect_matches,
};
use crate::document::{Accessibility, DocumentKey, EntityClass, Kind};
use crate::index::Index;
use crate::named_kinds::kind_mask;
use crate::places::Point;
use crate::plan::{any_tag_query, with_tag_filters};
use crate::query::{RADIUS_KM_MAX, Sort};
use crate::schema::tag;
use crate::venue_days::{StartFilter, StartWindow};
use crate::venue_locations::grid_cell_tags;

/// Amounts that a matching interest adds to the base score of 1.
const KIND_BOOST: f32 = 0.3;
const GENRE_BOOST: f32 = 0.6;
const VENUE_BOOST: f32 = 0.6;
const PERFORMER_BOOST: f32 = 1.5;

/// Maximum number of interests considered per type.
const INTERESTS_PER_TYPE_MAX: usize = 100;

/// A user's interests, location and time range.
#[derive(Debug, Clone, PartialEq)]
pub struct Interests {
    /// The user's location.
    pub near: Option<Point>,
    /// Maximum distance. Ignored without a location.
    pub radius_km: f64,
    /// Earliest start time.
    pub from: Timestamp,
    /// Preferred event kinds.
    pub kinds: BTreeSet<Kind>,
    /// Preferred genres.
    pub genres: Vec<String>,
    /// Names of followed performers.
    pub people: Vec<String>,
    /// Ids of followed venues.
    pub venues: Vec<u128>,
    /// Maximum number of candidates.
    pub limit: usize,
}

/// An event that could be recommended.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Candidate {
    /// Key of the event's document at the best matching venue.
    pub key: DocumentKey,
    /// Kind of the event.
    pub kind: Kind,
    /// First matching start time.
    pub next_start: Option<Timestamp>,
    /// Distance from the user.
    pub distance_km: Option<f64>,
    /// Higher is better. Comparable only within one response.
    pub score: f32,
}

impl Index {
    /// Returns the events that best match `interests`, best first.
    ///
    /// # Errors
    /// Fails on an index error, after which the index should be rebuilt.
    pub fn feed_candidates(
        &self,
        interests: &Interests,
        is_available: Option<AvailabilityCheck<'_>>,
    ) -> Result<Vec<Candidate>, TantivyError> {
        let snapshot = self.snapshot();
        let fields = &snapshot.fields;
        let like = |tag: String, score: f32| -> (Occur, Box<dyn TantivyQuery>) {
            let term = TermQuery::new(Term::from_field_text(fields.tags, &tag), IndexRecordOption::Basic);
            (Occur::Should, Box::new(ConstScoreQuery::new(Box::new(term), score)))
        };
        let events = Kind::all_in_class(EntityClass::Event);
        let area = interests.near.map(|middle| GeoCircle {
            middle,
            radius_km: if interests.radius_km > 0.0 {
                interests.radius_km.min(RADIUS_KM_MAX)
            } else {
                RADIUS_KM_MAX
            },
        });
        // The exact filter also checks the kind, and is faster than kind tags when the area leaves few
        // documents.
        let places = area.and_then(grid_cell_tags).map(|cells| any_tag_query(fields, cells));
        let tags = vec![places.unwrap_or_else(|| any_tag_query(fields, events.clone().map(tag::kind)))];
        let mut clauses = vec![(Occur::Must, with_tag_filters(None, tags))];
        clauses.extend(interests.kinds.iter().map(|kind| like(tag::kind(*kind), KIND_BOOST)));
        let genres = interests.genres.iter().take(INTERESTS_PER_TYPE_MAX);
        clauses.extend(genres.map(|genre| like(tag::genre(genre), GENRE_BOOST)));
        let venues = interests.venues.iter().take(INTERESTS_PER_TYPE_MAX);
        clauses.extend(venues.map(|venue| like(tag::venue(*venue), VENUE_BOOST)));
        let people = interests.people.iter().take(INTERESTS_PER_TYPE_MAX);
        clauses.extend(people.map(|person| like(tag::person(person), PERFORMER_BOOST)));

        let exact = ExactFilters {
            kinds: kind_mask(events),
            starts: StartFilter::everywhere(StartWindow::between(None, None, interests.from)),
            needs_start: true,
            clock: None,
            audience: None,
            area,
            price_max: None,
            language: None,
            accessibility: Accessibility::NONE,
            origin: interests.near,
        };
        let order = RankingParams {
            sort: Sort::Relevance,
            has_text: clauses.len() > 1,
            base: 1.0,
            by_popularity: RankingParams::POPULARITY_WEIGHT_NO_TEXT,
            now: interests.from.as_second(),
            has_origin: interests.near.is_some(),
        };
        let query = BooleanQuery::new(clauses);
        let kept = ResultCollector::top_n(interests.limit);
        let groups = collect_matches(&snapshot, &query, &exact, order, is_available, kept, |_, _, _| {})?;
        let mut best: Vec<_> =
            groups.into_iter().map(|(group, best)| (Reverse(best.rank), group, best)).collect();
        let limit = interests.limit.min(best.len());
        if limit < best.len() {
            best.select_nth_unstable_by_key(limit, |(rank, group, _)| (*rank, *group));
            best.truncate(limit);
        }
        best.sort_unstable_by_key(|(rank, group, _)| (*rank, *group));
        let candidates = best.into_iter().map(|(_, group, best)| Candidate {
            key: snapshot.columns[best.segment as usize].key(best.doc, group),
            kind: best.kind,
            next_start: best.start.and_then(|start| Timestamp::from_second(start).ok()),
            distance_km: best.distance_km.map(f64::from),
            score: best.score(),
        });
        Ok(candidates.collect())
    }
}
