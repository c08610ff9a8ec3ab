//! List queries on the in-memory catalog.
//!
//! Events are ordered by their next matching performance. A query resumes from its cursor, so its cost
//! depends on the page size, not the catalog size. A location filter first narrows the scan to the
//! performances of matching venues. A rare search word narrows it to the events that have the word. Full-text
//! search uses a separate index.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;

use jiff::Timestamp;
use jiff::civil::Date;
use jiff::tz::TimeZone;
use marquee_ledger::catalog::terms::PerformanceStatus;
use marquee_ledger::{EventId, OrganizationId, PerformanceId, VenueId};
use marquee_search::matching::{Document, Query};
use marquee_search::places::{CityName, Point};

use super::cache::{CatalogIndex, EventScope, IndexedVenue, LateSaleScope};
use super::entity::{Event, EventKind, Performance, Venue};

/// An upper bound on any time zone's offset from UTC.
const ZONE_OFFSET_MAX_MS: u64 = 26 * 60 * 60 * 1_000;
const DAY_MS: u64 = 24 * 60 * 60 * 1_000;

/// The filter for an event list.
#[derive(Debug, Clone, Default)]
pub struct EventFilter {
    /// Only events of this kind.
    pub kind: Option<EventKind>,
    /// Only events where each query word is a prefix of a word in the event or its venue.
    pub query: Query,
    /// Only events with a performance in this area.
    pub place: LocationFilter,
    /// Only events with a performance at this venue.
    pub venue: Option<VenueId>,
    /// Only events with a performance from this time on.
    pub from: Option<TimeBound>,
    /// Only events with a performance up to this time.
    pub to: Option<TimeBound>,
}

/// The filter for a list of performances.
#[derive(Debug, Clone, Copy, Default)]
pub struct PerformanceFilter {
    /// Only performances of this event.
    pub event: Option<EventId>,
    /// Only performances at this venue.
    pub venue: Option<VenueId>,
    /// Only performances of this organization's events.
    pub seller: Option<OrganizationId>,
    /// The earliest start.
    pub from: Option<TimeBound>,
    /// The latest start.
    pub to: Option<TimeBound>,
}

/// A location filter.
#[derive(Debug, Clone, Default)]
pub struct LocationFilter {
    /// In this city.
    pub city: Option<CityName>,
    /// At or near this postal code.
    pub zip: Option<PostalCodeArea>,
}

/// The area at and around a postal code.
#[derive(Debug, Clone)]
pub struct PostalCodeArea {
    /// The postal code; venues that have it always match. Empty for the area around a city.
    pub zip: String,
    /// The center of the area, if known.
    pub centre: Option<Point>,
    /// The maximum distance of a venue from the center.
    pub radius_km: f64,
}

/// One end of a time range.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum TimeBound {
    /// A time in Unix milliseconds. Exclusive as an upper bound.
    Instant(u64),
    /// A day in each venue's time zone. Inclusive.
    Day(Date),
}

/// The pagination cursor of an event list.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct EventCursor {
    /// The time at which the first page was requested, in Unix milliseconds. Later pages use it to determine
    /// each event's next performance.
    pub from_ms: u64,
    /// The last item of the previous page.
    pub after: CursorPosition,
}

/// The last entry of a page.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CursorPosition {
    /// An event, identified by the start time and id of its next performance.
    Performance(u64, PerformanceId),
    /// An event with no upcoming performance.
    Event(EventId),
}

/// A page of a list.
#[derive(Debug, Clone)]
pub struct Page<T, C> {
    /// The items on this page.
    pub items: Vec<T>,
    /// The cursor for the next page, if there is one.
    pub next: Option<C>,
}

/// An event in a list.
#[derive(Debug, Clone)]
pub struct ListedEvent {
    /// The event.
    pub event: Arc<Event>,
    /// The event's next matching performance.
    pub next: Option<Arc<Performance>>,
}

/// A venue in a list.
#[derive(Debug, Clone)]
pub struct ListedVenue {
    /// The venue.
    pub venue: Arc<Venue>,
    /// The distance from the requested postal code.
    pub distance_km: Option<f64>,
}

impl CatalogIndex {
    /// Returns a page of events. Those with a matching performance come first, by start time. Unless the
    /// filter has a location or time, those without one follow, newest first.
    #[must_use]
    pub fn events(
        &self,
        filter: &EventFilter,
        cursor: Option<EventCursor>,
        now_ms: u64,
        limit: usize,
    ) -> Page<ListedEvent, EventCursor> {
        self.events_of(None, filter, cursor, now_ms, limit)
    }

    /// Like [`events`](Self::events), for one seller or for all. A seller's list omits past events.
    #[must_use]
    pub fn events_of(
        &self,
        seller: Option<OrganizationId>,
        filter: &EventFilter,
        cursor: Option<EventCursor>,
        now_ms: u64,
        limit: usize,
    ) -> Page<ListedEvent, EventCursor> {
        let from_ms = cursor.map_or(now_ms, |cursor| cursor.from_ms);
        let mut search = EventSearch::new(self, seller, filter, from_ms);
        let mut items = Vec::new();
        let mut last = None;
        let after = cursor.map(|cursor| cursor.after);
        if !matches!(after, Some(CursorPosition::Event(_))) {
            for performance in search.first_matches(after, limit.saturating_add(1)) {
                let Some(event) = self.listed_event(performance.event) else { continue };
                if items.len() == limit {
                    return Page { items, next: last.map(|after| EventCursor { from_ms, after }) };
                }
                last = Some(CursorPosition::Performance(performance.schedule.starts_at_ms, performance.id));
                items.push(ListedEvent { event: Arc::clone(event), next: Some(Arc::clone(performance)) });
            }
        }
        if filter.requires_performance() {
            return Page { items, next: None };
        }
        let older = match after {
            Some(CursorPosition::Event(id)) => Some(id),
            Some(CursorPosition::Performance(..)) | None => None,
        };
        for event in search.events_before(older) {
            let Some(known) = self.events.get(&event.id) else { continue };
            if !search.matches_event(&known.event, &known.words)
                || search.first_match(event.id).is_some()
                || self.listed_event(event.id).is_none()
            {
                continue;
            }
            if items.len() == limit {
                return Page { items, next: last.map(|after| EventCursor { from_ms, after }) };
            }
            last = Some(CursorPosition::Event(event.id));
            items.push(ListedEvent { event: Arc::clone(&known.event), next: None });
        }
        Page { items, next: None }
    }

    /// Returns the `limit` most recently announced events that match, of one seller or of all.
    #[must_use]
    pub fn newest_events_of(
        &self,
        seller: Option<OrganizationId>,
        filter: &EventFilter,
        now_ms: u64,
        limit: usize,
    ) -> Vec<ListedEvent> {
        if seller.is_some() || filter.requires_performance() || !filter.query.is_empty() {
            let mut events = self.events_of(seller, filter, None, now_ms, usize::MAX).items;
            events.sort_unstable_by_key(|listed| {
                std::cmp::Reverse((listed.event.announced_ms(), listed.event.id))
            });
            events.truncate(limit);
            return events;
        }
        let events =
            self.events_by_announcement(filter.kind, 0).rev().filter_map(|event| self.listed_event(event.id));
        let events = events.take(limit).map(|event| ListedEvent {
            event: Arc::clone(event),
            next: self.next_performance(event.id, now_ms).cloned(),
        });
        events.collect()
    }

    /// Returns a page of an event's performances by start time, including canceled but not planned ones.
    #[must_use]
    pub fn performances(
        &self,
        event: EventId,
        from: Option<TimeBound>,
        to: Option<TimeBound>,
        after: Option<(u64, PerformanceId)>,
        limit: usize,
    ) -> Page<Arc<Performance>, (u64, PerformanceId)> {
        let filter = PerformanceFilter { event: Some(event), from, to, ..PerformanceFilter::default() };
        self.performance_page(filter, after, limit, false)
    }

    /// Like [`performances`](Self::performances), but can include planned ones, which only their seller may see. The
    /// filter must name an event that the caller may see.
    #[must_use]
    pub fn performance_page(
        &self,
        filter: PerformanceFilter,
        after: Option<(u64, PerformanceId)>,
        limit: usize,
        with_planned: bool,
    ) -> Page<Arc<Performance>, (u64, PerformanceId)> {
        let visible = self
            .scan_performances(filter, after)
            .filter(|performance| with_planned || !performance.schedule.is_planned());
        self.paginate_performances(visible, filter, after, limit)
    }

    /// Returns a page of the published performances of listed events by start time, including canceled ones. Without
    /// `from`, the list has those that are upcoming or still on sale.
    #[must_use]
    pub fn listed_performances(
        &self,
        filter: PerformanceFilter,
        after: Option<(u64, PerformanceId)>,
        now_ms: u64,
        limit: usize,
    ) -> Page<Arc<Performance>, (u64, PerformanceId)> {
        let mut started = Vec::new();
        if filter.from.is_none() {
            let scope = filter.venue.map(LateSaleScope::Venue).or(filter.event.map(LateSaleScope::Event));
            started = self.started_on_sale(scope.unwrap_or(LateSaleScope::All), now_ms);
        }
        let from = filter.from.or(Some(TimeBound::Instant(now_ms)));
        let later = self.scan_performances(PerformanceFilter { from, ..filter }, after);
        let listed = started.into_iter().chain(later).filter(|performance| {
            self.is_published(performance) && self.listed_event(performance.event).is_some()
        });
        self.paginate_performances(listed, filter, after, limit)
    }

    /// Iterates over a superset of the filter's performances, starting at the cursor.
    fn scan_performances(
        &self,
        filter: PerformanceFilter,
        after: Option<(u64, PerformanceId)>,
    ) -> impl Iterator<Item = &Arc<Performance>> {
        let zones: Vec<&TimeZone> = match filter.venue {
            Some(venue) => self.venues.get(&venue).map(|known| &known.zone).into_iter().collect(),
            None => self.time_zones.values().collect(),
        };
        let first = (filter.from.map_or(0, |from| from.earliest_in(&zones)), PerformanceId(0));
        let last = (filter.to.map_or(u64::MAX, |to| to.latest_in(&zones)), PerformanceId(0));
        self.schedule_span(filter, after.map_or(first, |after| after.max(first)), last)
    }

    /// Returns the first `limit` of the sorted `candidates` that follow the cursor and match the filter.
    fn paginate_performances<'a>(
        &self,
        candidates: impl Iterator<Item = &'a Arc<Performance>>,
        filter: PerformanceFilter,
        after: Option<(u64, PerformanceId)>,
        limit: usize,
    ) -> Page<Arc<Performance>, (u64, PerformanceId)> {
        let mut items: Vec<Arc<Performance>> = Vec::new();
        for performance in candidates {
            if Some(position(performance)) <= after || !self.is_in_filter(performance, filter) {
                continue;
            }
            if items.len() == limit {
                let next = items.last().map(|last| (last.schedule.starts_at_ms, last.id));
                return Page { items, next };
            }
            items.push(Arc::clone(performance));
        }
        Page { items, next: None }
    }

    fn is_in_filter(&self, performance: &Performance, filter: PerformanceFilter) -> bool {
        let owner = || self.event_or_draft(performance.event).map(|event| event.stamp.owner);
        filter.event.is_none_or(|event| performance.event == event)
            && filter.venue.is_none_or(|venue| performance.venue == venue)
            && filter.seller.is_none_or(|seller| owner() == Some(seller.owner()))
            && self.starts_between(performance, filter.from, filter.to)
    }

    /// Returns a page of venues, ordered by distance if the filter has a known postal code, and otherwise by
    /// creation. The cursor is an offset, so a venue created nearby between requests may shift the next page
    /// by one.
    #[must_use]
    pub fn venues(
        &self,
        place: &LocationFilter,
        query: &Query,
        skip: usize,
        limit: usize,
    ) -> Page<ListedVenue, usize> {
        self.venues_among(None, place, query, skip, limit)
    }

    /// Returns the venues of a seller's upcoming performances, followed by its other venues.
    #[must_use]
    pub fn storefront_venues(&self, seller: OrganizationId, now_ms: u64) -> Vec<VenueId> {
        let mut played = BTreeSet::<VenueId>::new();
        for event in self.current_listed_events_of(Some(seller), now_ms) {
            let venues = self.event_venues(event.id);
            played.extend(
                venues.filter(|venue| self.listed_showtimes_at(event.id, *venue, now_ms).next().is_some()),
            );
        }
        let own = self.organization_venues(seller).map(|venue| venue.id);
        played.iter().copied().chain(own.filter(|id| !played.contains(id))).collect()
    }

    /// Like [`venues`](Self::venues), for the venues in `ids` or for all.
    #[must_use]
    pub fn venues_among(
        &self,
        ids: Option<&[VenueId]>,
        place: &LocationFilter,
        query: &Query,
        skip: usize,
        limit: usize,
    ) -> Page<ListedVenue, usize> {
        let candidates: Vec<_> = match ids {
            Some(ids) => ids.iter().filter_map(|id| self.venues.get(id)).collect(),
            None => self.venues.values().collect(),
        };
        let mut fitting: Vec<ListedVenue> = candidates
            .into_iter()
            .filter(|known| query.matches(&known.words))
            .filter_map(|known| place.match_venue(known))
            .filter(|found| self.listed_venue(found.venue.id).is_some())
            .collect();
        fitting.sort_by(|a, b| {
            let distance = |listed: &ListedVenue| listed.distance_km.unwrap_or(0.0);
            distance(a).total_cmp(&distance(b)).then(a.venue.id.cmp(&b.venue.id))
        });
        let more = fitting.len() > skip.saturating_add(limit);
        let items: Vec<_> = fitting.into_iter().skip(skip).take(limit).collect();
        Page { items, next: more.then(|| skip + limit) }
    }

    fn starts_between(
        &self,
        performance: &Performance,
        from: Option<TimeBound>,
        to: Option<TimeBound>,
    ) -> bool {
        let start = performance.schedule.starts_at_ms;
        let day = || {
            let zone = self.venues.get(&performance.venue).map(|known| known.zone.clone());
            let at = Timestamp::from_millisecond(i64::try_from(start).ok()?).ok()?;
            Some(zone?.to_datetime(at).date())
        };
        let late_enough = match from {
            None => true,
            Some(TimeBound::Instant(from)) => start >= from,
            Some(TimeBound::Day(from)) => day().is_some_and(|day| day >= from),
        };
        late_enough
            && match to {
                None => true,
                Some(TimeBound::Instant(to)) => start < to,
                Some(TimeBound::Day(to)) => day().is_some_and(|day| day <= to),
            }
    }
}

impl EventFilter {
    // Whether only events with a matching performance can pass the filter.
    fn requires_performance(&self) -> bool {
        self.from.is_some()
            || self.to.is_some()
            || self.venue.is_some()
            || self.place.city.is_some()
            || self.place.zip.is_some()
    }
}

impl LocationFilter {
    fn is_unrestricted(&self) -> bool {
        self.city.is_none() && self.zip.is_none()
    }

    fn match_venue(&self, known: &IndexedVenue) -> Option<ListedVenue> {
        let facts = &known.venue.facts;
        if self.city.as_ref().is_some_and(|city| !known.is_in_city(city)) {
            return None;
        }
        let Some(near) = &self.zip else {
            return Some(ListedVenue { venue: Arc::clone(&known.venue), distance_km: None });
        };
        let distance_km = near.centre.zip(known.point()).map(|(centre, point)| centre.distance_km(point));
        let is_near = distance_km.is_some_and(|distance| distance <= near.radius_km);
        if !is_near && (near.zip.is_empty() || facts.zip != near.zip) {
            return None;
        }
        Some(ListedVenue { venue: Arc::clone(&known.venue), distance_km })
    }
}

impl TimeBound {
    // A lower bound on this moment across all time zones.
    fn earliest_ms(self) -> u64 {
        match self {
            Self::Instant(ms) => ms,
            Self::Day(day) => midnight_ms(day, &TimeZone::UTC).saturating_sub(ZONE_OFFSET_MAX_MS),
        }
    }

    // An upper bound on this moment across all time zones.
    fn latest_ms(self) -> u64 {
        match self {
            Self::Instant(ms) => ms,
            Self::Day(day) => midnight_ms(day, &TimeZone::UTC).saturating_add(DAY_MS + ZONE_OFFSET_MAX_MS),
        }
    }

    // A lower bound on this moment across these time zones.
    fn earliest_in(self, zones: &[&TimeZone]) -> u64 {
        let Self::Day(day) = self else { return self.earliest_ms() };
        zones.iter().map(|zone| midnight_ms(day, zone)).min().unwrap_or(0)
    }

    // An upper bound on this moment across these time zones.
    fn latest_in(self, zones: &[&TimeZone]) -> u64 {
        let Self::Day(day) = self else { return self.latest_ms() };
        let Ok(next) = day.tomorrow() else { return u64::MAX };
        zones.iter().map(|zone| midnight_ms(next, zone)).max().unwrap_or(0)
    }
}

/// Returns a performance's sort key in all lists.
const fn position(performance: &Performance) -> (u64, PerformanceId) {
    (performance.schedule.starts_at_ms, performance.id)
}

/// Returns the start of a day in Unix milliseconds. It saturates for days before 1970 or beyond the last timestamp.
fn midnight_ms(day: Date, zone: &TimeZone) -> u64 {
    let out_of_range = if day.year() < 0 { 0 } else { u64::MAX };
    let midnight = zone.to_timestamp(day.at(0, 0, 0, 0));
    midnight.map_or(out_of_range, |at| u64::try_from(at.as_millisecond()).unwrap_or(0))
}

/// The state of one event list query.
struct EventSearch<'a> {
    index: &'a CatalogIndex,
    seller: Option<OrganizationId>,
    filter: &'a EventFilter,
    // A time window that contains every matching start time.
    from_ms: u64,
    to_ms: u64,
    // The matching venues, if the filter has a location or venue.
    venues: Option<BTreeSet<VenueId>>,
    // The query's rarest word and the events that may have it, unless all words are common.
    rare_word: Option<(&'a str, BTreeSet<EventId>)>,
    // For each venue and event, a bit mask of the query words it matches.
    venue_words: HashMap<VenueId, u32>,
    event_words: HashMap<EventId, u32>,
}

impl<'a> EventSearch<'a> {
    fn new(
        index: &'a CatalogIndex,
        seller: Option<OrganizationId>,
        filter: &'a EventFilter,
        now_ms: u64,
    ) -> Self {
        let by_place = || {
            // This includes unlisted venues, where a guest's events may play.
            let near = index.venues.values().filter_map(|known| filter.place.match_venue(known));
            near.map(|listed| listed.venue.id).collect::<BTreeSet<_>>()
        };
        let venues = match filter.venue {
            Some(venue) if filter.place.is_unrestricted() => Some(BTreeSet::from([venue])),
            Some(venue) => Some(by_place().into_iter().filter(|near| *near == venue).collect()),
            None => (!filter.place.is_unrestricted()).then(by_place),
        };
        Self {
            index,
            seller,
            filter,
            from_ms: filter.from.map_or(now_ms, TimeBound::earliest_ms),
            to_ms: filter.to.map_or(u64::MAX, TimeBound::latest_ms),
            venues,
            rare_word: index.words.rarest(&filter.query),
            venue_words: HashMap::new(),
            event_words: HashMap::new(),
        }
    }

    /// Returns the first matching performances of the next `count` listed events.
    ///
    /// Scanning performances suits many events with few performances each. A cinema chain is the opposite, so every
    /// performance that adds nothing also collects one current event. Once all of those are known, they are looked up
    /// directly. The cost is thus about that of the cheaper method.
    fn first_matches(&mut self, after: Option<CursorPosition>, count: usize) -> Vec<&'a Arc<Performance>> {
        let index = self.index;
        if let Some(seller) = self.seller {
            let after = if let Some(CursorPosition::Performance(start, id)) = after {
                Some((start, id))
            } else {
                None
            };
            let mut firsts = BTreeMap::new();
            for event in index.current_listed_events_of(Some(seller), self.from_ms) {
                let first = self.first_match(event.id).filter(|first| Some(position(first)) > after);
                firsts.extend(first.map(|first| (position(first), first)));
            }
            return firsts.into_values().take(count).collect();
        }
        let mut matches = Vec::new();
        let mut seen = BTreeSet::new();
        let mut current = BTreeSet::new();
        let mut uncollected = self.candidate_events();
        let mut started = self.started(self.filter.venue.map_or(LateSaleScope::All, LateSaleScope::Venue));
        if let Some(CursorPosition::Performance(start, id)) = after {
            started.retain(|performance| position(performance) > (start, id));
        }
        current.extend(started.iter().map(|performance| performance.event));
        let started = started.into_iter().map(|performance| position(performance));
        for (start, id) in started.chain(self.candidate_performances(after)) {
            if matches.len() == count {
                break;
            }
            let Some(performance) = index.performances.get(&id) else { continue };
            if self.matches_performance(performance)
                && seen.insert(performance.event)
                && index.listed_event(performance.event).is_some()
                && (after.is_none()
                    || self.first_match(performance.event).is_some_and(|first| first.id == id))
            {
                matches.push(performance);
            } else if let Some(event) = uncollected.next() {
                current.insert(event.id);
            } else {
                let mut remaining = BTreeMap::new();
                for &event in current.difference(&seen) {
                    if index.listed_event(event).is_some()
                        && let Some(first) = self.first_match(event)
                        && position(first) > (start, id)
                    {
                        remaining.insert(position(first), first);
                    }
                }
                matches.extend(remaining.into_values());
                matches.truncate(count);
                break;
            }
        }
        matches
    }

    /// Iterates over the events that may match without a performance, newest first.
    fn events_before(&self, before: Option<EventId>) -> Box<dyn Iterator<Item = &'a Arc<Event>> + 'a> {
        let index = self.index;
        if self.seller.is_some() {
            let newest = index.current_listed_events_of(self.seller, self.from_ms).rev();
            return Box::new(newest.filter(move |event| {
                before.is_none_or(|before| event.id < before) && index.showtimes(event.id, 0).next().is_none()
            }));
        }
        let Some((_prefix, events)) = self.rare_word.clone() else {
            return Box::new(index.events_in(EventScope::kind(self.filter.kind), before).rev());
        };
        let older = events.into_iter().rev().filter(move |id| before.is_none_or(|before| *id < before));
        Box::new(older.filter_map(move |id| index.event(id)))
    }

    /// Iterates over the events that may have a matching performance. An event can occur several times.
    fn candidate_events(&self) -> Box<dyn Iterator<Item = &'a Arc<Event>> + 'a> {
        let index = self.index;
        let from_ms = self.from_ms;
        if self.venues.is_none()
            && let Some((prefix, _)) = self.rare_word
        {
            let venues = index
                .venues
                .values()
                .filter(move |known| known.words.words().any(|word| word.starts_with(prefix)));
            let at_venues = venues.flat_map(move |known| index.current_events_at(known.venue.id, from_ms));
            return Box::new(self.events_before(None).chain(at_venues));
        }
        match self.venues.clone() {
            Some(venues) => {
                Box::new(venues.into_iter().flat_map(move |venue| index.current_events_at(venue, from_ms)))
            }
            None => Box::new(index.current_events(EventScope::kind(self.filter.kind), from_ms)),
        }
    }

    /// Iterates over the candidate performances by start time.
    fn candidate_performances(
        &self,
        after: Option<CursorPosition>,
    ) -> Box<dyn Iterator<Item = (u64, PerformanceId)> + 'a> {
        let begin = match after {
            Some(CursorPosition::Performance(start, id)) => (start, PerformanceId(id.0.saturating_add(1))),
            Some(CursorPosition::Event(_)) | None => (self.from_ms, PerformanceId(0)),
        };
        let begin = begin.max((self.from_ms, PerformanceId(0)));
        let end = (self.to_ms, PerformanceId(u128::MAX));
        if begin > end {
            return Box::new(std::iter::empty());
        }
        let Some(venues) = &self.venues else {
            return Box::new(self.index.by_start.span((), begin, end));
        };
        // Merges the venues' schedules by keeping the next performance of each.
        let index = self.index;
        let first_from = move |venue: VenueId, first: (u64, PerformanceId)| {
            index.by_venue.span(venue, first, end).next().map(|found| (found, venue))
        };
        let mut heads: BTreeSet<_> = venues.iter().filter_map(|venue| first_from(*venue, begin)).collect();
        Box::new(std::iter::from_fn(move || {
            let ((start, id), venue): ((u64, PerformanceId), VenueId) = heads.pop_first()?;
            heads.extend(first_from(venue, (start, PerformanceId(id.0.saturating_add(1)))));
            Some((start, id))
        }))
    }

    /// Returns the started performances that are still on sale, unless the filter has its own earliest start.
    fn started(&self, scope: LateSaleScope) -> Vec<&'a Arc<Performance>> {
        if self.filter.from.is_some() { Vec::new() } else { self.index.started_on_sale(scope, self.from_ms) }
    }

    /// Returns an event's first matching performance.
    fn first_match(&mut self, event: EventId) -> Option<&'a Arc<Performance>> {
        let started = self.started(LateSaleScope::Event(event));
        if let Some(first) = started.into_iter().find(|performance| self.matches_performance(performance)) {
            return Some(first);
        }
        let index = self.index;
        let window = self.from_ms..self.to_ms;
        let first =
            index.event_schedule(event, window.clone()).next().filter(|_first| self.matches_kind(event))?;
        if self.matches_performance(first) {
            return Some(first);
        }
        let venues: Vec<VenueId> =
            self.filter.venue.map_or_else(|| index.event_venues(event).collect(), |venue| vec![venue]);
        let firsts = venues.into_iter().filter_map(|venue| {
            if !self.matches_venue(venue) || !self.matches_words(event, venue) {
                return None;
            }
            index
                .run_schedule(event, venue, window.clone())
                .find(|performance| self.matches_performance(performance))
        });
        firsts.min_by_key(|performance| position(performance))
    }

    fn matches_venue(&self, venue: VenueId) -> bool {
        self.venues.as_ref().is_none_or(|venues| venues.contains(&venue))
    }

    fn matches_performance(&mut self, performance: &Performance) -> bool {
        performance.status == PerformanceStatus::Scheduled
            && !performance.schedule.is_planned()
            && self.matches_venue(performance.venue)
            && self.matches_kind(performance.event)
            && self.index.starts_between(performance, self.filter.from, self.filter.to)
            && self.matches_words(performance.event, performance.venue)
    }

    // Whether an event matches on its own, without a performance.
    fn matches_event(&self, event: &Event, words: &Document) -> bool {
        self.filter.kind.is_none_or(|kind| event.facts.kind == kind) && self.filter.query.matches(words)
    }

    fn matches_kind(&self, event: EventId) -> bool {
        let Some(kind) = self.filter.kind else { return true };
        self.index.event(event).is_some_and(|event| event.facts.kind == kind)
    }

    fn matches_words(&mut self, event: EventId, venue: VenueId) -> bool {
        let query = &self.filter.query;
        if query.is_empty() {
            return true;
        }
        let index = self.index;
        let in_event = self.event_words.entry(event).or_insert_with_key(|event| {
            index.events.get(event).map_or(0, |known| query.matched_word_mask(&known.words))
        });
        if *in_event == query.full_word_mask() {
            return true;
        }
        let in_venue = self.venue_words.entry(venue).or_insert_with_key(|venue| {
            index.venues.get(venue).map_or(0, |known| query.matched_word_mask(&known.words))
        });
        *in_event | *in_venue == query.full_word_mask()
    }
}
