//! Events by organization, venue, kind, title and performer, so that a list skips past and unrelated events.
//!
//! Each scope also orders its events by the UTC day of their last performance. A day is coarse enough that most new
//! performances do not move their event. All lists include drafts, unless stated otherwise.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::ops::Bound;
use std::sync::Arc;

use marquee_ledger::{EventId, OrganizationId, VenueId};
use marquee_search::fold::fold;

use super::{CatalogIndex, DAY_MS, LateSaleScope};
use crate::catalog::entity::{Event, EventKind};
use crate::catalog::presentation::ImageRole;

/// An indexed set of events.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum EventScope {
    /// The whole catalog.
    All,
    /// The events that an organization owns.
    Organization(OrganizationId),
    /// The promoted events of all organizations.
    Promoted,
    /// See [`Self::kind`].
    Kind(&'static str),
    /// See [`Self::title`].
    Title(u64),
    /// See [`Self::performer`].
    Performer(u64),
    /// See [`Self::portrait`].
    Portrait(u64),
}

impl EventScope {
    /// Selects the events of one kind, or all events.
    #[must_use]
    pub fn kind(kind: Option<EventKind>) -> Self {
        kind.map_or(Self::All, |kind| Self::Kind(kind.word()))
    }

    /// Selects the events with this title, ignoring case and accents.
    #[must_use]
    pub fn title(title: &str) -> Self {
        Self::Title(name_hash(title.trim()))
    }

    /// Selects a performer's events, ignoring case and accents.
    #[must_use]
    pub fn performer(name: &str) -> Self {
        Self::Performer(name_hash(name))
    }

    /// Selects the events that have a portrait of a performer.
    #[must_use]
    pub fn portrait(name: &str) -> Self {
        Self::Portrait(name_hash(name))
    }

    fn containing(event: &Event) -> Vec<Self> {
        let facts = &event.facts;
        let owner = OrganizationId::from_owner(event.stamp.owner);
        let mut scopes = vec![
            Self::All,
            Self::Organization(owner),
            Self::kind(Some(facts.kind)),
            Self::title(&facts.title),
        ];
        scopes.extend(event.showcase.is_promoted.then_some(Self::Promoted));
        scopes.extend(facts.performers.iter().map(|name| Self::performer(name)));
        for image in &event.showcase.images {
            if let ImageRole::Portrait(name) = &image.role {
                scopes.push(Self::portrait(name));
            }
        }
        scopes
    }
}

#[derive(Default)]
pub(super) struct EventIndexes {
    by_creation: BTreeSet<(EventScope, EventId)>,
    by_last_day: BTreeSet<(EventScope, u64, EventId)>,
    by_last_day_at_venue: BTreeSet<(VenueId, u64, EventId)>,
    without_performances: BTreeSet<(OrganizationId, EventId)>,
    /// Published events, in the scopes of [`EventScope::kind`].
    by_announcement: BTreeSet<(EventScope, u64, EventId)>,
    /// Each organization's events by the [`word_key`] of each word in their title.
    by_title_word: BTreeSet<(EventScope, u64, EventId)>,
    /// The number of each organization's events that have a performance at each venue.
    pub(super) seller_venues: BTreeMap<(OrganizationId, VenueId), usize>,
}

/// The days of an event's last performance anywhere and at one venue.
#[derive(Clone, Copy)]
pub(super) struct LastDays {
    anywhere: Option<u64>,
    at_venue: Option<u64>,
}

impl CatalogIndex {
    /// Iterates over a scope's events and drafts in creation order, up to but excluding `before`.
    pub fn events_in(
        &self,
        scope: EventScope,
        before: Option<EventId>,
    ) -> impl DoubleEndedIterator<Item = &Arc<Event>> {
        let end =
            before.map_or(Bound::Included((scope, EventId(u128::MAX))), |id| Bound::Excluded((scope, id)));
        let keys = self.scopes.by_creation.range((Bound::Included((scope, EventId(0))), end));
        keys.filter_map(|(_, id)| self.event_or_draft(*id))
    }

    /// Iterates over a scope's events and drafts with a performance on or after the UTC day of `from_ms`. That
    /// performance may be canceled, or earlier on that day.
    pub fn current_events(&self, scope: EventScope, from_ms: u64) -> impl Iterator<Item = &Arc<Event>> {
        let days = (scope, from_ms / DAY_MS, EventId(0))..(scope, u64::MAX, EventId(0));
        self.scopes.by_last_day.range(days).filter_map(|(_, _, id)| self.event_or_draft(*id))
    }

    /// Like [`current_events`](Self::current_events), for the performances at one venue.
    pub fn current_events_at(&self, venue: VenueId, from_ms: u64) -> impl Iterator<Item = &Arc<Event>> {
        self.event_ids_at(venue, from_ms).filter_map(|id| self.event_or_draft(id))
    }

    /// Includes events whose performances have arrived first.
    pub(super) fn event_ids_at(&self, venue: VenueId, from_ms: u64) -> impl Iterator<Item = EventId> {
        let days = (venue, from_ms / DAY_MS, EventId(0))..(venue, u64::MAX, EventId(0));
        self.scopes.by_last_day_at_venue.range(days).map(|(_, _, id)| *id)
    }

    /// Iterates over the listed events of one seller or of all, in creation order, except those whose performances are
    /// all over. An event stays for up to two days after its last start.
    pub fn current_listed_events_of(
        &self,
        seller: Option<OrganizationId>,
        now_ms: u64,
    ) -> impl DoubleEndedIterator<Item = &Arc<Event>> {
        let first = (seller.unwrap_or(OrganizationId(0)), EventId(0));
        let last = (seller.unwrap_or(OrganizationId(u128::MAX)), EventId(u128::MAX));
        let mut ids: BTreeSet<EventId> =
            self.scopes.without_performances.range(first..=last).map(|(_, id)| *id).collect();
        let scope = seller.map_or(EventScope::All, EventScope::Organization);
        ids.extend(self.current_events(scope, now_ms.saturating_sub(DAY_MS)).map(|event| event.id));
        let venues: Vec<VenueId> = match seller {
            Some(seller) => self.venues_played_by(seller).collect(),
            None => self.long_running.keys().copied().collect(),
        };
        for venue in venues {
            ids.extend(self.still_running(venue, now_ms).iter().map(|performance| performance.event));
        }
        ids.into_iter()
            .filter_map(|id| self.listed_event(id))
            .filter(move |event| seller.is_none_or(|seller| event.stamp.owner == seller.owner()))
    }

    /// Iterates over a scope's events and drafts by their next performance. Those without one follow, newest first.
    pub fn events_by_next_performance(
        &self,
        scope: EventScope,
        now_ms: u64,
    ) -> impl Iterator<Item = &Arc<Event>> {
        let mut upcoming = BTreeMap::new();
        let started = self.started_on_sale(LateSaleScope::All, now_ms);
        let running = started
            .iter()
            .filter(|performance| self.scopes.by_creation.contains(&(scope, performance.event)))
            .filter_map(|performance| self.event_or_draft(performance.event));
        for event in running.chain(self.current_events(scope, now_ms)) {
            if let Some(next) = self.next_performance(event.id, now_ms) {
                upcoming.insert((next.schedule.starts_at_ms, std::cmp::Reverse(event.id)), event);
            }
        }
        let newest = self.events_in(scope, None).rev();
        upcoming
            .into_values()
            .chain(newest.filter(move |event| self.next_performance(event.id, now_ms).is_none()))
    }

    /// Iterates over an organization's events and drafts that have a title word starting with a folded `prefix`, newest
    /// first. Only the first eight bytes are compared.
    pub fn events_by_title_word(
        &self,
        organization: OrganizationId,
        prefix: &str,
    ) -> impl Iterator<Item = &Arc<Event>> {
        let scope = EventScope::Organization(organization);
        let keys =
            (scope, word_key(prefix, 0), EventId(0))..(scope, word_key(prefix, u8::MAX), EventId(u128::MAX));
        let ids: BTreeSet<EventId> = self.scopes.by_title_word.range(keys).map(|(_, _, id)| *id).collect();
        ids.into_iter().rev().filter_map(|id| self.event_or_draft(id))
    }

    /// Iterates over the published events of one kind or of all kinds by their announcement, from `from_ms` on.
    pub(in crate::catalog) fn events_by_announcement(
        &self,
        kind: Option<EventKind>,
        from_ms: u64,
    ) -> impl DoubleEndedIterator<Item = &Arc<Event>> {
        let scope = EventScope::kind(kind);
        let keys =
            self.scopes.by_announcement.range((scope, from_ms, EventId(0))..(scope, u64::MAX, EventId(0)));
        keys.filter_map(|(_, _, id)| self.event(*id))
    }

    /// Iterates over the venues where an organization has past or upcoming performances.
    pub fn venues_played_by(&self, seller: OrganizationId) -> impl Iterator<Item = VenueId> {
        let pairs = self.scopes.seller_venues.range((seller, VenueId(0))..=(seller, VenueId(u128::MAX)));
        pairs.map(|((_, venue), _events)| *venue)
    }

    /// Returns the country of the venues that a seller owns or plays at. It is empty if they have none, or several.
    #[must_use]
    pub fn seller_country(&self, seller: OrganizationId) -> String {
        let played = self.venues_played_by(seller).filter_map(|id| self.venue(id));
        let mut countries = self.organization_venues(seller).chain(played).map(|venue| &venue.facts.country);
        countries.next().filter(|first| countries.all(|other| other == *first)).cloned().unwrap_or_default()
    }

    /// Iterates over all pairs of an organization and a venue where it has past or upcoming performances.
    pub fn sellers_and_venues(&self) -> impl Iterator<Item = (OrganizationId, VenueId)> {
        self.scopes.seller_venues.keys().copied()
    }

    /// Adds an event to the indexes after it was stored, or removes it before it is replaced or deleted.
    pub(super) fn set_event_indexed(&mut self, id: EventId, is_present: bool) {
        let Some(event) = self.event_or_draft(id).cloned() else { return };
        if let Some(published) = self.events.get(&id) {
            self.words.set_indexed(id, &published.words, is_present);
        }
        for scope in EventScope::containing(&event) {
            set_membership(&mut self.scopes.by_creation, (scope, id), is_present);
        }
        for kind in [None, Some(event.facts.kind)] {
            let key = (EventScope::kind(kind), event.announced_ms(), id);
            set_membership(&mut self.scopes.by_announcement, key, is_present && !event.is_draft());
        }
        let seller = OrganizationId::from_owner(event.stamp.owner);
        self.slug_codes.set_event(seller, id, is_present);
        for word in fold(&event.facts.title).split_whitespace() {
            let key = (EventScope::Organization(seller), word_key(word, 0), id);
            set_membership(&mut self.scopes.by_title_word, key, is_present);
        }
        for venue in self.event_venues(id).collect::<Vec<_>>() {
            adjust_count(&mut self.scopes.seller_venues, (seller, venue), is_present);
        }
        self.set_last_day(&event, self.last_day(id), is_present);
    }

    pub(super) fn last_days(&self, event: EventId, venue: VenueId) -> LastDays {
        LastDays {
            anywhere: self.last_day(event),
            at_venue: self.by_run.last((event, venue)).map(|(start, _id)| start / DAY_MS),
        }
    }

    /// Moves an event in the indexes after one of its performances at `venue` was added or removed.
    pub(super) fn update_last_days(&mut self, id: EventId, venue: VenueId, before: LastDays) {
        let after = self.last_days(id, venue);
        if before.at_venue != after.at_venue {
            if let Some(day) = before.at_venue {
                self.scopes.by_last_day_at_venue.remove(&(venue, day, id));
            }
            self.scopes.by_last_day_at_venue.extend(after.at_venue.map(|day| (venue, day, id)));
        }
        let Some(event) = self.event_or_draft(id).cloned() else { return };
        if before.at_venue.is_some() != after.at_venue.is_some() {
            let seller = OrganizationId::from_owner(event.stamp.owner);
            adjust_count(&mut self.scopes.seller_venues, (seller, venue), after.at_venue.is_some());
        }
        if before.anywhere != after.anywhere {
            self.set_last_day(&event, before.anywhere, false);
            self.set_last_day(&event, after.anywhere, true);
        }
    }

    fn last_day(&self, event: EventId) -> Option<u64> {
        self.by_event.last(event).map(|(start, _id)| start / DAY_MS)
    }

    fn set_last_day(&mut self, event: &Event, day: Option<u64>, is_present: bool) {
        let Some(day) = day else {
            let key = (OrganizationId::from_owner(event.stamp.owner), event.id);
            set_membership(&mut self.scopes.without_performances, key, is_present);
            return;
        };
        for scope in EventScope::containing(event) {
            set_membership(&mut self.scopes.by_last_day, (scope, day, event.id), is_present);
        }
        self.date_event_usage(event, day, is_present);
    }
}

pub(super) fn set_membership<K: Ord>(set: &mut BTreeSet<K>, key: K, is_present: bool) {
    if is_present {
        set.insert(key);
    } else {
        set.remove(&key);
    }
}

/// Counts one more or one fewer, and removes a count that reaches zero.
pub(super) fn adjust_count<K: Copy + Ord>(counts: &mut BTreeMap<K, usize>, key: K, is_added: bool) {
    let count = counts.entry(key).or_default();
    *count = if is_added { *count + 1 } else { count.saturating_sub(1) };
    if *count == 0 {
        counts.remove(&key);
    }
}

/// Returns a word's first eight bytes as a number that sorts like them.
fn word_key(word: &str, padding: u8) -> u64 {
    u64::from_be_bytes(std::array::from_fn(|index| word.as_bytes().get(index).copied().unwrap_or(padding)))
}

/// Hashes a name, ignoring case and accents, because full names would take several times as much memory. A name
/// without letters is hashed as is.
fn name_hash(name: &str) -> u64 {
    let folded = fold(name);
    BuildHasherDefault::<DefaultHasher>::new().hash_one(if folded.is_empty() { name } else { &folded })
}
