//! The in-memory copy of the catalog, which serves all list and detail requests.
//!
//! The copy is loaded when a group is opened, or from the feed, and is then updated after every commit. The
//! commit thread only queues its changes ([`CatalogCache::publish`]), and the next reader applies them before
//! reading. A slow list query therefore never blocks a sale, and a reader sees every write acknowledged
//! before it started.
//!
//! A write costs a few B-tree lookups, however large the catalog is. Performances of the same event share
//! their terms in memory when those are equal, as they usually are.
//!
//! **Architecture invariant**: no lookup or list returns a draft or its performances unless the method's name
//! says so. The exceptions need input that only an owner has: the performances of an event that was already
//! looked up, lookups by external key, and hall occupancy checks. The `…schedule` and `organization_…` methods
//! serve staff and workers, and include drafts too.

mod drafts;
mod entities;
mod guard;
mod listings;
mod ranges;
mod unfinished;
mod usage;

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};

use fastbloom::AtomicBloomFilter;
use jiff::tz::TimeZone;
use marquee_ledger::terms::PerformanceStatus;
use marquee_ledger::{AccountId, EventId, HallId, PerformanceId, VenueId};
use marquee_search::fold::fold;
use marquee_search::matching::Document;
use marquee_search::places::{Point, PostalCode};
use parking_lot::{Mutex, RwLock, RwLockReadGuard, RwLockWriteGuard};

use self::entities::EntityMap;
pub use self::guard::CatalogGuard;
pub use self::usage::{CatalogUsage, stored_size};
use super::command::Change;
use super::entity::{EntityMetadata, Event, Hall, Performance, Venue};
use super::images::ImageIndex;
use super::tables::EntityKind;
use crate::machine::PublicExtensions;
use crate::organizations::{OrganizationExtension, OrganizationIndex};
use crate::reviews::RatingSummary;

/// The number of ids that the Bloom filter is sized for. More ids raise the false positive rate, but never
/// cause false negatives.
const BLOOM_EXPECTED_IDS: usize = 2_000_000;
/// The Bloom filter's target false positive rate.
const BLOOM_FALSE_POSITIVE_RATE: f64 = 0.01;

/// The in-memory copy of the catalog.
pub struct CatalogCache {
    /// A Bloom filter that rejects unknown ids without locking the index. It can give false positives.
    ids: AtomicBloomFilter,
    index: RwLock<CatalogIndex>,
    door: Mutex<Vec<(Change, Option<Arc<OrganizationExtension>>)>>,
    waiting: AtomicBool,
}

impl Default for CatalogCache {
    fn default() -> Self {
        Self {
            // A fixed seed is safe: crafting a collision only gains an attacker one lookup.
            ids: AtomicBloomFilter::with_false_pos(BLOOM_FALSE_POSITIVE_RATE)
                .seed(&0)
                .expected_items(BLOOM_EXPECTED_IDS),
            index: RwLock::default(),
            door: Mutex::default(),
            waiting: AtomicBool::default(),
        }
    }
}

impl CatalogCache {
    /// Returns whether a venue, hall, event or performance with this id may exist. `false` is definitive.
    #[must_use]
    pub fn may_contain(&self, id: u128) -> bool {
        self.ids.contains(&id)
    }

    /// Queues the changes of a commit. Does not wait for readers.
    pub fn publish(&self, changes: impl IntoIterator<Item = Change>) {
        self.publish_extended(changes, &PublicExtensions::default());
    }

    /// Like [`publish`](Self::publish). Readers see a record and its extension change together.
    pub fn publish_extended(&self, changes: impl IntoIterator<Item = Change>, extensions: &PublicExtensions) {
        let mut door = self.door.lock();
        for change in changes {
            match &change {
                Change::Venue(venue) => _ = self.ids.insert(&venue.id.0),
                Change::Hall(hall) => _ = self.ids.insert(&hall.id.0),
                Change::Event(event) => _ = self.ids.insert(&event.id.0),
                Change::Performance(performance) => _ = self.ids.insert(&performance.id.0),
                Change::VenueGone(_)
                | Change::HallGone(_)
                | Change::EventGone(_)
                | Change::PerformanceGone(_)
                | Change::SeatMap(..)
                | Change::SeatMapGone(..)
                | Change::Rating(..)
                | Change::Organization(_)
                | Change::OrganizationGone(_) => {}
            }
            let extension = extensions.organization(&change).cloned();
            door.push((change, extension));
        }
        self.waiting.store(!door.is_empty(), Ordering::Release);
    }

    /// Locks the index for reading, with all previously published changes applied. Hold the guard briefly,
    /// and never across an await. A thread that already holds a guard gets the same view again.
    pub fn read(&self) -> CatalogGuard<'_> {
        CatalogGuard::acquire(&self.index, || self.lock_up_to_date())
    }

    fn lock_up_to_date(&self) -> RwLockReadGuard<'_, CatalogIndex> {
        if !self.waiting.load(Ordering::Acquire) {
            return self.index.read();
        }
        let mut index = self.index.write();
        let changes = {
            let mut door = self.door.lock();
            self.waiting.store(false, Ordering::Release);
            std::mem::take(&mut *door)
        };
        for (change, extension) in changes {
            if let Change::Organization(record) = &change {
                index.mark_listings_dirty(record, extension.as_deref());
                index.organizations.set_extension(record.id, extension);
            }
            index.apply_change(change);
        }
        RwLockWriteGuard::downgrade(index)
    }

    /// Returns the events and venues that changed since the last call.
    pub fn drain_dirty(&self) -> DirtyEntities {
        drop(self.read());
        std::mem::take(&mut self.index.write().dirty)
    }
}

/// All entities except seat maps, indexed by id and by each listing order.
#[derive(Default)]
pub struct CatalogIndex {
    pub(super) organizations: OrganizationIndex,
    pub(super) venues: EntityMap<VenueId, IndexedVenue>,
    pub(super) events: EntityMap<EventId, IndexedEvent>,
    pub(super) performances: EntityMap<PerformanceId, Arc<Performance>>,
    pub(super) by_start: BTreeSet<(u64, PerformanceId)>,
    pub(super) by_event: BTreeSet<(EventId, u64, PerformanceId)>,
    pub(super) by_venue: BTreeSet<(VenueId, u64, PerformanceId)>,
    /// Performances by the owner of their event.
    by_seller: BTreeSet<(AccountId, u64, PerformanceId)>,
    /// The venues at which an owner has had performances since this node started.
    seller_venues: BTreeSet<(AccountId, VenueId)>,
    owner_events: BTreeSet<(AccountId, EventId)>,
    owner_venues: BTreeSet<(AccountId, VenueId)>,
    /// Performances by the start of their sale, except those that were on sale from their creation.
    by_sale_start: BTreeSet<(u64, PerformanceId)>,
    /// Events by performer. The key is the [`name_hash`], because full names would take several times as much
    /// memory.
    by_performer: BTreeSet<(u64, EventId)>,
    /// Published events by [`Event::announced_ms`].
    by_announcement: BTreeSet<(u64, EventId)>,
    long_sales: unfinished::LongSales,
    drafts: drafts::Drafts,
    halls: EntityMap<HallId, Arc<Hall>>,
    venue_halls: BTreeSet<(VenueId, HallId)>,
    /// Entity ids by owner, kind and external key.
    keys: BTreeMap<(AccountId, EntityKind, String), u128>,
    ratings: BTreeMap<EventId, RatingSummary>,
    /// The sum of all events' ratings.
    everybody: RatingSummary,
    pictures: ImageIndex,
    usage: BTreeMap<AccountId, CatalogUsage>,
    stored_bytes: BTreeMap<AccountId, u64>,
    generation: u64,
    dirty: DirtyEntities,
}

/// The events and venues that changed since the last drain.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct DirtyEntities {
    /// Events whose details, ratings, performances or venues changed.
    pub events: BTreeSet<EventId>,
    /// Venues whose details or performances changed.
    pub venues: BTreeSet<VenueId>,
}

pub(super) struct IndexedVenue {
    pub(super) venue: Arc<Venue>,
    pub(super) zone: TimeZone,
    // The city name, normalized for comparison.
    pub(super) city: String,
    // The city's primary name and the venue's coordinates, looked up in the geographic tables on first use.
    pub(super) first_name: OnceLock<String>,
    pub(super) point: OnceLock<Option<Point>>,
    pub(super) code: Option<PostalCode>,
    pub(super) words: Document,
}

pub(super) struct IndexedEvent {
    pub(super) event: Arc<Event>,
    pub(super) words: Document,
}

impl CatalogIndex {
    /// Returns a counter that is incremented on every change, so equal values imply equal content.
    #[must_use]
    pub const fn generation(&self) -> u64 {
        self.generation
    }

    /// Returns the stored organizations.
    #[must_use]
    pub const fn organizations(&self) -> &OrganizationIndex {
        &self.organizations
    }

    /// Looks up a venue by id.
    #[must_use]
    pub fn venue(&self, id: VenueId) -> Option<&Arc<Venue>> {
        self.venues.get(&id).map(|known| &known.venue)
    }

    /// Iterates over all venues in creation order.
    pub fn venues_all(&self) -> impl Iterator<Item = &Arc<Venue>> {
        self.venues.values().map(|known| &known.venue)
    }

    /// Returns the number of published events.
    #[must_use]
    pub fn event_count(&self) -> usize {
        self.events.len()
    }

    /// Iterates over all published events in creation order.
    pub fn events_all(&self) -> impl Iterator<Item = &Arc<Event>> {
        self.events.values().map(|known| &known.event)
    }

    /// Returns an event's review summary.
    #[must_use]
    pub fn rating(&self, id: EventId) -> RatingSummary {
        self.ratings.get(&id).copied().unwrap_or_default()
    }

    /// Returns an event's ranking score, from 1 to 5; see [`RatingSummary::score`].
    #[must_use]
    pub fn score(&self, id: EventId) -> f64 {
        self.rating(id).score(&self.everybody)
    }

    /// Returns a venue's time zone, or UTC if the venue does not exist or this node does not know the zone.
    #[must_use]
    pub fn time_zone(&self, id: VenueId) -> TimeZone {
        self.venues.get(&id).map_or(TimeZone::UTC, |known| known.zone.clone())
    }

    /// Returns the index of referenced image files.
    #[must_use]
    pub const fn images(&self) -> &ImageIndex {
        &self.pictures
    }

    /// Looks up a hall by id.
    #[must_use]
    pub fn hall(&self, id: HallId) -> Option<&Arc<Hall>> {
        self.halls.get(&id)
    }

    /// Iterates over all halls.
    pub fn halls(&self) -> impl Iterator<Item = &Arc<Hall>> {
        self.halls.values()
    }

    /// Iterates over a venue's halls in creation order.
    pub fn halls_of(&self, venue: VenueId) -> impl Iterator<Item = &Arc<Hall>> {
        let halls = self.venue_halls.range((venue, HallId(0))..=(venue, HallId(u128::MAX)));
        halls.filter_map(|(_, hall)| self.halls.get(hall))
    }

    /// Looks up a published event by id.
    #[must_use]
    pub fn event(&self, id: EventId) -> Option<&Arc<Event>> {
        self.events.get(&id).map(|known| &known.event)
    }

    /// Looks up a performance by id, unless its event is a draft.
    #[must_use]
    pub fn performance(&self, id: PerformanceId) -> Option<&Arc<Performance>> {
        self.performances.get(&id).filter(|performance| self.draft(performance.event).is_none())
    }

    /// Iterates over an event's performances by start time.
    pub fn performances_of(&self, event: EventId) -> impl Iterator<Item = &Arc<Performance>> {
        let shown =
            self.by_event.range((event, 0, PerformanceId(0))..=(event, u64::MAX, PerformanceId(u128::MAX)));
        shown.filter_map(|(_, _, performance)| self.performances.get(performance))
    }

    /// Iterates over an event's performances that start at or after `from_ms`, by start time. Earlier ones
    /// are not scanned.
    pub fn upcoming_for_event(
        &self,
        event: EventId,
        from_ms: u64,
    ) -> impl Iterator<Item = &Arc<Performance>> {
        let ahead = (event, from_ms, PerformanceId(0))..=(event, u64::MAX, PerformanceId(u128::MAX));
        self.by_event.range(ahead).filter_map(|(_, _, performance)| self.performances.get(performance))
    }

    /// Iterates over the performances that start in `from_ms..until_ms`, by start time.
    pub fn performances_between(
        &self,
        from_ms: u64,
        until_ms: u64,
    ) -> impl Iterator<Item = &Arc<Performance>> {
        let within = (from_ms, PerformanceId(0))..(until_ms, PerformanceId(0));
        self.by_start.range(within).filter_map(|(_, performance)| self.performance(*performance))
    }

    /// Iterates over the performances whose sale opens in `from_ms..until_ms`, by that time. Omits those that were on
    /// sale from their creation.
    pub fn going_on_sale(&self, from_ms: u64, until_ms: u64) -> impl Iterator<Item = &Arc<Performance>> {
        let within = (from_ms, PerformanceId(0))..(until_ms, PerformanceId(0));
        self.by_sale_start.range(within).filter_map(|(_, performance)| self.performance(*performance))
    }

    /// Iterates over the performances created at or after `from_ms`, in creation order.
    pub fn performances_created_since(&self, from_ms: u64) -> impl Iterator<Item = &Arc<Performance>> {
        self.performances
            .range(PerformanceId::from_parts(from_ms, 0, 0)..)
            .map(|(_id, performance)| performance)
            .filter(|performance| self.draft(performance.event).is_none())
    }

    /// Iterates over a venue's performances that start at or after `from_ms`, by start time.
    pub fn upcoming_at_venue(&self, venue: VenueId, from_ms: u64) -> impl Iterator<Item = &Arc<Performance>> {
        let ahead = (venue, from_ms, PerformanceId(0))..=(venue, u64::MAX, PerformanceId(u128::MAX));
        self.by_venue.range(ahead).filter_map(|(_, _, performance)| self.performance(*performance))
    }

    /// Iterates over a performer's listed events, newest first. The name is matched ignoring case and accents.
    pub fn events_by_performer(&self, name: &str) -> impl Iterator<Item = &Arc<Event>> {
        let hash = name_hash(name);
        let events = self.by_performer.range((hash, EventId(0))..=(hash, EventId(u128::MAX)));
        events.rev().filter_map(|(_, event)| self.listed_event(*event))
    }

    /// Counts a venue's performances that start at or after `from_ms`, up to 1,000.
    #[must_use]
    pub fn count_upcoming(&self, venue: VenueId, from_ms: u64) -> usize {
        let ahead = (venue, from_ms, PerformanceId(0))..=(venue, u64::MAX, PerformanceId(u128::MAX));
        self.by_venue.range(ahead).filter_map(|(_, _, id)| self.performance(*id)).take(1_000).count()
    }

    /// Returns a performance other than `but` that occupies the hall during the given period. Ignores those
    /// that started more than a day earlier; the ledger makes the final check.
    #[must_use]
    pub fn find_hall_conflict(
        &self,
        hall: &Hall,
        but: Option<PerformanceId>,
        from_ms: u64,
        until_ms: u64,
    ) -> Option<&Arc<Performance>> {
        const DAY_MS: u64 = 24 * 60 * 60 * 1_000;
        let first = (hall.venue, from_ms.saturating_sub(DAY_MS), PerformanceId(0));
        let shown = self.by_venue.range(first..(hall.venue, until_ms, PerformanceId(0)));
        let mut shown = shown.filter_map(|(_, _, id)| self.performances.get(id));
        shown.find(|shown| {
            shown.hall == hall.id
                && Some(shown.id) != but
                && shown.status == PerformanceStatus::Scheduled
                && shown.schedule.occupied_until_ms() > from_ms
        })
    }

    /// Returns whether a scheduled performance starts in the hall within `from_ms..=to_ms`.
    #[must_use]
    pub fn is_hall_taken(&self, hall: &Hall, from_ms: u64, to_ms: u64) -> bool {
        let window = (hall.venue, from_ms, PerformanceId(0))..=(hall.venue, to_ms, PerformanceId(u128::MAX));
        let mut shown = self.by_venue.range(window).filter_map(|(_, _, id)| self.performances.get(id));
        shown.any(|shown| shown.hall == hall.id && shown.status == PerformanceStatus::Scheduled)
    }

    /// Returns an event's next performance that is not canceled.
    #[must_use]
    pub fn next_performance(&self, event: EventId, now_ms: u64) -> Option<&Arc<Performance>> {
        let coming = (event, now_ms, PerformanceId(0))..=(event, u64::MAX, PerformanceId(u128::MAX));
        let coming = self.by_event.range(coming).filter_map(|(_, _, id)| self.performances.get(id));
        coming.into_iter().find(|performance| performance.status == PerformanceStatus::Scheduled)
    }

    /// Returns the id of the entity with this owner, kind and external key.
    #[must_use]
    pub fn id_by_external_key(&self, owner: AccountId, kind: EntityKind, key: &str) -> Option<u128> {
        self.keys.get(&(owner, kind, key.to_owned())).copied()
    }

    fn insert_external_key(&mut self, kind: EntityKind, stamp: &EntityMetadata, id: u128) {
        if let Some(key) = &stamp.key {
            self.keys.insert((stamp.owner, kind, key.clone()), id);
        }
    }

    fn remove_external_key(&mut self, kind: EntityKind, stamp: &EntityMetadata) {
        if let Some(key) = &stamp.key {
            self.keys.remove(&(stamp.owner, kind, key.clone()));
        }
    }

    fn update_entities(&mut self, change: Change) {
        self.pictures.apply_change(&change);
        self.generation += 1;
        self.mark_dirty(&change);
        match change {
            Change::Venue(venue) => self.insert_venue(&venue),
            Change::VenueGone(id) => {
                if let Some(known) = self.venues.remove(&id) {
                    self.remove_external_key(EntityKind::Venue, &known.venue.stamp);
                    self.owner_venues.remove(&(known.venue.stamp.owner, id));
                }
            }
            Change::Hall(hall) => {
                self.insert_external_key(EntityKind::Hall, &hall.stamp, hall.id.0);
                self.venue_halls.insert((hall.venue, hall.id));
                self.halls.insert(hall.id, hall);
            }
            Change::HallGone(id) => {
                if let Some(hall) = self.halls.remove(&id) {
                    self.remove_external_key(EntityKind::Hall, &hall.stamp);
                    self.venue_halls.remove(&(hall.venue, id));
                }
            }
            // Seat maps are loaded on demand.
            Change::SeatMap(..) | Change::SeatMapGone(..) => {}
            Change::Event(event) => self.insert_event(event),
            Change::EventGone(id) => {
                self.unindex_announcement(id);
                self.unindex_performers(id);
                self.unindex_owner(id);
                if let Some(known) = self.events.remove(&id) {
                    self.remove_external_key(EntityKind::Event, &known.event.stamp);
                }
                if let Some(draft) = self.drafts.remove(id) {
                    self.remove_external_key(EntityKind::Event, &draft.stamp);
                }
                self.set_rating(id, RatingSummary::default());
            }
            Change::Performance(performance) => {
                self.remove_performance(performance.id);
                self.insert_performance(performance);
            }
            Change::PerformanceGone(id) => self.remove_performance(id),
            Change::Rating(event, summary) => self.set_rating(event, summary),
            Change::Organization(organization) => self.organizations.insert(organization),
            Change::OrganizationGone(id) => self.organizations.remove(id),
        }
    }

    fn mark_dirty(&mut self, change: &Change) {
        match change {
            Change::Venue(venue) => {
                self.dirty.venues.insert(venue.id);
                self.mark_venue_events_dirty(venue.id, venue.stamp.updated_ms);
            }
            // Performances may arrive before their hall.
            Change::Hall(hall) => self.mark_venue_events_dirty(hall.venue, hall.stamp.updated_ms),
            Change::VenueGone(id) => _ = self.dirty.venues.insert(*id),
            Change::Event(event) => _ = self.dirty.events.insert(event.id),
            Change::EventGone(id) | Change::Rating(id, _) => _ = self.dirty.events.insert(*id),
            Change::Performance(performance) => {
                self.dirty.events.insert(performance.event);
                self.dirty.venues.insert(performance.venue);
                // The performance may have belonged to a different event before.
                if let Some(before) = self.performances.get(&performance.id) {
                    self.dirty.events.insert(before.event);
                }
            }
            Change::PerformanceGone(id) => {
                if let Some(gone) = self.performances.get(id) {
                    self.dirty.events.insert(gone.event);
                    self.dirty.venues.insert(gone.venue);
                }
            }
            Change::HallGone(_)
            | Change::SeatMap(..)
            | Change::SeatMapGone(..)
            | Change::Organization(_)
            | Change::OrganizationGone(_) => {}
        }
    }

    /// Skips the performances that had started by `changed_ms`, because the search index omits them.
    fn mark_venue_events_dirty(&mut self, venue: VenueId, changed_ms: u64) {
        let shown = (venue, changed_ms, PerformanceId(0))..=(venue, u64::MAX, PerformanceId(u128::MAX));
        let shown = self.by_venue.range(shown).filter_map(|(_, _, id)| self.performances.get(id));
        self.dirty.events.extend(shown.map(|shown| shown.event));
    }

    fn set_rating(&mut self, event: EventId, summary: RatingSummary) {
        let before = match summary.count() {
            0 => self.ratings.remove(&event),
            _ => self.ratings.insert(event, summary),
        };
        self.everybody = self.everybody.without(&before.unwrap_or_default()).merged_with(&summary);
    }

    fn insert_venue(&mut self, venue: &Arc<Venue>) {
        let facts = &venue.facts;
        let known = IndexedVenue {
            // Zones are validated on input. If the time zone database has dropped one since, fall back to
            // UTC.
            zone: TimeZone::get(&facts.time_zone).unwrap_or(TimeZone::UTC),
            city: fold(&facts.city),
            first_name: OnceLock::new(),
            point: OnceLock::new(),
            code: PostalCode::new(&facts.zip),
            words: Document::new([facts.name.as_str(), &facts.city]),
            venue: Arc::clone(venue),
        };
        self.insert_external_key(EntityKind::Venue, &venue.stamp, venue.id.0);
        self.owner_venues.insert((venue.stamp.owner, venue.id));
        self.venues.insert(venue.id, known);
    }

    fn unindex_performers(&mut self, id: EventId) {
        for name in self.events.get(&id).into_iter().flat_map(|known| &known.event.facts.performers) {
            self.by_performer.remove(&(name_hash(name), id));
        }
    }

    fn insert_event(&mut self, event: Arc<Event>) {
        self.insert_external_key(EntityKind::Event, &event.stamp, event.id.0);
        self.index_owner(&event);
        self.unindex_announcement(event.id);
        if event.is_draft() {
            self.events.remove(&event.id);
            return self.drafts.insert(event);
        }
        if self.drafts.remove(event.id).is_some() {
            let venues: Vec<_> = self.performances_of(event.id).map(|shown| shown.venue).collect();
            self.dirty.venues.extend(venues);
        }
        self.unindex_performers(event.id);
        self.by_announcement.insert((event.announced_ms(), event.id));
        self.by_performer.extend(event.facts.performers.iter().map(|name| (name_hash(name), event.id)));
        let facts = &event.facts;
        let people = facts.performers.iter().chain(&facts.genres).map(String::as_str);
        let words = Document::new([facts.title.as_str(), &facts.host].into_iter().chain(people));
        self.events.insert(event.id, IndexedEvent { event, words });
    }

    fn insert_performance(&mut self, mut performance: Arc<Performance>) {
        let like = self.performances_of(performance.event).next().map(|other| Arc::clone(&other.sale));
        if let Some(sale) = like
            && sale == performance.sale
        {
            Arc::make_mut(&mut performance).sale = sale;
        }
        let start = performance.schedule.starts_at_ms;
        self.insert_external_key(EntityKind::Performance, &performance.stamp, performance.id.0);
        self.long_sales.insert(&performance);
        self.by_start.insert((start, performance.id));
        if performance.schedule.on_sale_from_ms > performance.id.millis() {
            self.by_sale_start.insert((performance.schedule.on_sale_from_ms, performance.id));
        }
        self.by_event.insert((performance.event, start, performance.id));
        self.by_venue.insert((performance.venue, start, performance.id));
        if let Some(seller) = self.event_or_draft(performance.event).map(|event| event.stamp.owner) {
            self.by_seller.insert((seller, start, performance.id));
            self.seller_venues.insert((seller, performance.venue));
        }
        self.performances.insert(performance.id, performance);
    }

    fn remove_performance(&mut self, id: PerformanceId) {
        let Some(known) = self.performances.remove(&id) else { return };
        self.remove_external_key(EntityKind::Performance, &known.stamp);
        let start = known.schedule.starts_at_ms;
        self.long_sales.remove(&known);
        self.by_start.remove(&(start, id));
        self.by_sale_start.remove(&(known.schedule.on_sale_from_ms, id));
        self.by_event.remove(&(known.event, start, id));
        self.by_venue.remove(&(known.venue, start, id));
        if let Some(seller) = self.event_or_draft(known.event).map(|event| event.stamp.owner) {
            self.by_seller.remove(&(seller, start, id));
        }
    }
}

/// Hashes a name, ignoring case and accents. A name without letters is hashed as is.
fn name_hash(name: &str) -> u64 {
    let folded = fold(name);
    BuildHasherDefault::<DefaultHasher>::new().hash_one(if folded.is_empty() { name } else { &folded })
}
