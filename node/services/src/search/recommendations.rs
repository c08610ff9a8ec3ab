//! Personalized recommendations: a user's interests and a varied feed based on them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use jiff::Timestamp;
use marquee_ledger::catalog::terms::PerformanceStatus;
use marquee_ledger::{EventId, PerformanceId, VenueId};
use marquee_search::document::{DocumentKey, Kind};
use marquee_search::feed::{Candidate, Interests};
use marquee_search::fold::fold;
use marquee_search::places::Point;
use marquee_state::accounts::FollowTarget;
use marquee_state::catalog::cache::{CatalogIndex, EventScope};
use marquee_state::catalog::entity::{Event, Performance};

use super::feed::DEFAULT_RADIUS_KM;

/// The number of candidates considered per feed item.
const CANDIDATES_PER_ITEM: usize = 8;
/// The factors by which a candidate's score drops for each earlier feed item with the same kind, performers
/// or venue.
const SAME_KIND_PENALTY: f32 = 0.92;
const SAME_PERFORMER_PENALTY: f32 = 0.5;
const SAME_VENUE_PENALTY: f32 = 0.75;
/// The maximum number of events added per followed venue or performer, regardless of distance.
const MAX_EVENTS_PER_FOLLOW: usize = 3;
/// The relative change in score per star above or below a rating of 3.
const SCORE_BOOST_PER_STAR: f32 = 0.15;

/// A user's interests, derived from their follows and bookings.
#[derive(Debug, Clone, Default)]
pub(crate) struct TasteProfile {
    events: BTreeSet<EventId>,
    venues: BTreeSet<VenueId>,
    /// Followed performers: the display name by normalized name.
    people: BTreeMap<String, String>,
    kinds: BTreeSet<Kind>,
    genres: BTreeSet<String>,
    /// Booked performances, which are not recommended again.
    booked: BTreeSet<PerformanceId>,
    booked_titles: Vec<(EventId, String)>,
}

/// The location and search radius of a feed.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) struct SearchArea {
    /// The user's location, if known.
    pub point: Option<Point>,
    /// The radius in kilometers; 0 means unlimited.
    pub radius_km: f64,
}

/// The reason an event is recommended.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum RecommendationReason {
    /// The user follows the event, performer or venue with this name.
    Followed(String),
    /// It is similar to the booked event with this title.
    LikeBooked(String),
    /// It is nearby.
    Near,
    /// It is popular.
    Popular,
}

/// An item in a recommendation feed.
#[derive(Debug, Clone)]
pub struct Recommendation {
    /// The recommended event.
    pub event: Arc<Event>,
    /// Its next available performance at the best-matching venue.
    pub performance: Arc<Performance>,
    /// The distance from the user in kilometers, if known.
    pub distance_km: Option<f64>,
    /// The reason for the recommendation.
    pub because: RecommendationReason,
}

impl TasteProfile {
    /// Derives a user's interests from their follows and bookings.
    #[must_use]
    pub(crate) fn new(
        catalog: &CatalogIndex,
        follows: &[FollowTarget],
        booked: &[(EventId, PerformanceId)],
    ) -> Self {
        let mut taste = Self::default();
        for followed in follows {
            match followed {
                FollowTarget::Event(id) => _ = taste.events.insert(*id),
                FollowTarget::Venue(id) => _ = taste.venues.insert(*id),
                FollowTarget::Performer(name) => {
                    taste.people.insert(name.folded(), name.to_string());
                }
            }
        }
        for (event, performance) in booked {
            taste.booked.insert(*performance);
            let Some(event) = catalog.event(*event) else { continue };
            taste.kinds.extend(Kind::from_word(event.facts.kind.word()));
            taste.genres.extend(event.facts.genres.iter().cloned());
            if !taste.booked_titles.iter().any(|(id, _title)| *id == event.id) {
                taste.booked_titles.push((event.id, event.facts.title.clone()));
            }
        }
        taste
    }

    /// Returns the search index query for these interests.
    #[must_use]
    pub(crate) fn interests(&self, from: SearchArea, since: Timestamp, limit: usize) -> Interests {
        Interests {
            near: from.point,
            radius_km: from.radius_km,
            from: since,
            kinds: self.kinds.clone(),
            genres: self.genres.iter().cloned().collect(),
            people: self.people.values().cloned().collect(),
            venues: self.venues.iter().map(|venue| venue.0).collect(),
            limit: limit * CANDIDATES_PER_ITEM,
        }
    }

    /// Returns `candidates` plus the followed events that they lack, each at its nearest upcoming venue,
    /// however far away.
    #[must_use]
    pub(crate) fn with_followed(
        &self,
        catalog: &CatalogIndex,
        candidates: &[Candidate],
        near: Option<Point>,
        is_free: impl Fn(PerformanceId) -> bool,
        now_ms: u64,
    ) -> Vec<Candidate> {
        if self.events.is_empty() && self.people.is_empty() && self.venues.is_empty() {
            return candidates.to_vec();
        }
        let takes_place = |shown: &&Arc<Performance>| self.can_recommend(shown, &is_free);
        let km = |shown: &Performance| Some(near?.distance_km(catalog.venue_point(shown.venue)?));
        let nearest = |event: EventId| {
            let firsts = catalog
                .event_venues(event)
                .filter_map(|venue| catalog.listed_showtimes_at(event, venue, now_ms).find(takes_place));
            firsts.min_by_key(|shown| {
                (km(shown).map_or(u64::MAX, |km| km as u64), shown.schedule.starts_at_ms, shown.id)
            })
        };
        let mut known: BTreeSet<_> =
            candidates.iter().map(|candidate| (candidate.key.id, candidate.key.at)).collect();
        let mut is_new = |shown: &&Arc<Performance>| known.insert((shown.event.0, shown.venue.0));
        let mut followed: Vec<_> =
            self.events.iter().copied().filter_map(nearest).filter(&mut is_new).collect();
        for name in self.people.values() {
            let events: BTreeSet<EventId> =
                catalog.current_events(EventScope::performer(name), now_ms).map(|event| event.id).collect();
            let dates =
                events.into_iter().rev().filter(|id| catalog.listed_event(*id).is_some()).filter_map(nearest);
            followed.extend(dates.filter(&mut is_new).take(MAX_EVENTS_PER_FOLLOW));
        }
        for venue in &self.venues {
            let dates = catalog.listed_at_venue(*venue, now_ms).filter(takes_place);
            followed.extend(dates.filter(&mut is_new).take(MAX_EVENTS_PER_FOLLOW));
        }
        let score = candidates.first().map_or(1.0, |best| best.score);
        let followed = followed.into_iter().filter_map(|shown| {
            Some(Candidate {
                key: DocumentKey::event_at_venue(shown.event.0, shown.venue.0),
                kind: Kind::from_word(catalog.event(shown.event)?.facts.kind.word())?,
                next_start: Timestamp::from_millisecond(shown.schedule.starts_at_ms.try_into().ok()?).ok(),
                distance_km: km(shown),
                score,
            })
        });
        candidates.iter().copied().chain(followed).collect()
    }

    /// Selects a varied feed, starting with followed events. Each step takes the best remaining candidate and
    /// lowers the scores of similar ones.
    #[must_use]
    pub(crate) fn recommend(
        &self,
        catalog: &CatalogIndex,
        candidates: &[Candidate],
        from: SearchArea,
        is_free: impl Fn(PerformanceId) -> bool,
        limit: usize,
    ) -> Vec<Recommendation> {
        let weighed = candidates
            .iter()
            .filter_map(|candidate| self.score_candidate(catalog, candidate, from, &is_free));
        let mut left: Vec<(f32, Recommendation)> = weighed.collect();
        let mut picked: Vec<Recommendation> = Vec::new();
        while picked.len() < limit {
            // Reserve the second half of the feed for events that the user does not follow.
            let is_due = |nth: &usize| {
                matches!(left[*nth].1.because, RecommendationReason::Followed(_))
                    == (picked.len() < limit.div_ceil(2))
            };
            let best = (0..left.len())
                .max_by(|a, b| is_due(a).cmp(&is_due(b)).then(left[*a].0.total_cmp(&left[*b].0)));
            let Some(best) = best else { break };
            let (_worth, best) = left.swap_remove(best);
            left.retain(|(_worth, one)| one.event.id != best.event.id);
            for (worth, one) in &mut left {
                *worth *= similarity_penalty(&best, one);
            }
            picked.push(best);
        }
        picked
    }

    fn can_recommend(&self, shown: &Performance, is_free: &impl Fn(PerformanceId) -> bool) -> bool {
        shown.status == PerformanceStatus::Scheduled && !self.booked.contains(&shown.id) && is_free(shown.id)
    }

    fn score_candidate(
        &self,
        catalog: &CatalogIndex,
        candidate: &Candidate,
        from: SearchArea,
        is_free: &impl Fn(PerformanceId) -> bool,
    ) -> Option<(f32, Recommendation)> {
        let event = Arc::clone(catalog.listed_event(EventId(candidate.key.id))?);
        let start_ms = u64::try_from(candidate.next_start?.as_millisecond()).ok()?;
        let performance = catalog
            .showtimes_at(event.id, VenueId(candidate.key.at), start_ms)
            .find(|shown| self.can_recommend(shown, is_free))?;
        let at = catalog.venue_point(performance.venue);
        let distance_km = from.point.zip(at).map(|(from, at)| from.distance_km(at));
        let is_near = distance_km.is_some_and(|km| km <= DEFAULT_RADIUS_KM);
        let because = self.reason_for(catalog, &event, performance.venue, is_near);
        let is_far = from.radius_km > 0.0 && distance_km.is_some_and(|km| km > from.radius_km);
        if is_far && !matches!(because, RecommendationReason::Followed(_)) {
            return None;
        }
        let stars = catalog.score(event.id) as f32 - 3.0;
        let worth = candidate.score.max(f32::MIN_POSITIVE) * (1.0 + SCORE_BOOST_PER_STAR * stars).max(0.1);
        let performance = Arc::clone(performance);
        Some((worth, Recommendation { event, performance, distance_km, because }))
    }

    fn reason_for(
        &self,
        catalog: &CatalogIndex,
        event: &Event,
        venue: VenueId,
        is_near: bool,
    ) -> RecommendationReason {
        if self.events.contains(&event.id) {
            return RecommendationReason::Followed(event.facts.title.clone());
        }
        let mut people = event.facts.performers.iter().filter(|_name| !self.people.is_empty());
        if let Some(name) = people.find(|name| self.people.contains_key(&fold(name))) {
            return RecommendationReason::Followed(name.clone());
        }
        if self.venues.contains(&venue)
            && let Some(venue) = catalog.venue(venue)
        {
            return RecommendationReason::Followed(venue.facts.name.clone());
        }
        let shares_genre = event.facts.genres.iter().any(|genre| self.genres.contains(genre));
        let like = self.booked_titles.iter().find(|(id, _title)| {
            let booked = catalog.event(*id);
            *id != event.id
                && shares_genre
                && booked.is_some_and(|booked| {
                    booked.facts.genres.iter().any(|genre| event.facts.genres.contains(genre))
                })
        });
        match like {
            Some((_id, title)) => RecommendationReason::LikeBooked(title.clone()),
            None if is_near => RecommendationReason::Near,
            None => RecommendationReason::Popular,
        }
    }
}

fn similarity_penalty(before: &Recommendation, one: &Recommendation) -> f32 {
    let mut factor = 1.0;
    if before.event.facts.kind == one.event.facts.kind {
        factor *= SAME_KIND_PENALTY;
    }
    if before.performance.venue == one.performance.venue {
        factor *= SAME_VENUE_PENALTY;
    }
    let people = &one.event.facts.performers;
    if before.event.facts.performers.iter().any(|name| people.contains(name)) {
        factor *= SAME_PERFORMER_PENALTY;
    }
    factor
}
