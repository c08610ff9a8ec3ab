//! The in-memory copy of the catalog, which serves all list and detail requests.
//!
//! The copy is loaded when a group is opened, or from the feed, and is then updated after every commit. The
//! commit thread only queues its changes ([`CatalogCache::publish`]), and the next reader applies them before
//! reading. A slow list query therefore never blocks a sale, and a reader sees every write acknowledged
//! before it started.
//!
//! A write costs a few index lookups, however large the catalog is. Performances of the same event share
//! their terms in memory when those are equal, as they usually are. Past performances are compressed, and reading one
//! decodes it, so a scan of past seasons should use [`CatalogIndex::performance_ids_at`] if it needs only ids.
//!
//! **Architecture invariant**: no lookup or list returns a draft or its performances unless the method's name
//! says so. The exceptions need input that only an owner has: the performances of an event that was already
//! looked up, lookups by external key, and hall occupancy checks. The lists in `ranges`, `unfinished` and `event_scopes` also
//! serve staff and workers, and include drafts too. All of these exceptions also return planned performances, so public
//! pages use [`CatalogIndex::listed_showtimes`].

mod drafts;
mod entities;
mod event_scopes;
mod gift_card_products;
mod guard;
mod hidden;
mod late_sales;
mod listings;
mod performances;
mod ranges;
mod slugs;
mod terms;
mod timelines;
mod unfinished;
mod usage;
mod words;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};

use fastbloom::AtomicBloomFilter;
use jiff::tz::TimeZone;
use marquee_ledger::catalog::terms::PerformanceStatus;
use marquee_ledger::store::packed_map::PackedMap;
use marquee_ledger::store::rows_read::{CATALOG_CACHE_SCOPE, RowCounter};
use marquee_ledger::{AccountId, EventId, HallId, OrganizationId, PerformanceId, VenueId};
use marquee_search::fold::fold;
use marquee_search::matching::Document;
use marquee_search::places::{Point, PostalCode};
use parking_lot::{Mutex, RwLock, RwLockReadGuard, RwLockWriteGuard};

use self::entities::EntityMap;
pub use self::event_scopes::EventScope;
use self::event_scopes::{EventIndexes, adjust_count, set_membership};
pub use self::guard::CatalogGuard;
pub(super) use self::late_sales::LateSaleScope;
use self::performances::Performances;
use self::timelines::Timelines;
pub use self::usage::{CatalogUsage, PastUsage, stored_size};
use super::command::Change;
use super::entity::{EntityMetadata, Event, Hall, Performance, Venue};
use super::images::ImageIndex;
use super::tables::EntityKind;
use super::terms::RecordSupplement;
use crate::machine::PublicSupplements;
use crate::organizations::{OrganizationIndex, OrganizationSupplement};
use crate::reviews::RatingSummary;

/// The number of ids that the Bloom filter is sized for. More ids raise the false positive rate, but never
/// cause false negatives.
const BLOOM_EXPECTED_IDS: usize = 2_000_000;
/// The Bloom filter's target false positive rate.
const BLOOM_FALSE_POSITIVE_RATE: f64 = 0.01;
const DAY_MS: u64 = 24 * 60 * 60 * 1_000;

/// A change with the supplement of its record.
type QueuedChange = (Change, Option<Arc<OrganizationSupplement>>, Option<Arc<RecordSupplement>>);

/// The in-memory copy of the catalog.
pub struct CatalogCache {
    /// A Bloom filter that rejects unknown ids and host names without locking the index. It can give false positives.
    ids: AtomicBloomFilter,
    index: RwLock<CatalogIndex>,
    door: Mutex<Vec<QueuedChange>>,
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

    /// Returns whether a seller may have verified this host name, now or earlier. `false` is definitive.
    #[must_use]
    pub fn may_contain_host(&self, name: &str) -> bool {
        self.ids.contains(name)
    }

    /// Queues the changes of a commit. Does not wait for readers.
    pub fn publish(&self, changes: impl IntoIterator<Item = Change>) {
        self.publish_with_supplements(changes, &PublicSupplements::default());
    }

    /// Like [`publish`](Self::publish). Readers see a record and its supplement change together.
    pub fn publish_with_supplements(
        &self,
        changes: impl IntoIterator<Item = Change>,
        supplements: &PublicSupplements,
    ) {
        let changes = changes.into_iter();
        let mut door = self.door.lock();
        door.reserve(changes.size_hint().0);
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
            let supplement = supplements.organization(&change).cloned();
            if let Some(hosts) = supplement.as_ref().map(|supplement| &supplement.host_names) {
                for name in &hosts.used {
                    self.ids.insert(name.as_str());
                }
            }
            let record_extension = supplements.record(&change).cloned();
            door.push((change, supplement, record_extension));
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
        for (change, supplement, record_extension) in changes {
            // Timing decides which reader applies a change, so its rows must not count for that reader.
            let _attribution = row_counter(&change).enter();
            if index.apply_product_change(&change, record_extension.as_deref())
                || index.apply_hiding(&change, record_extension.as_deref())
            {
                continue;
            }
            if let Change::Organization(record) = &change {
                index.mark_listings_dirty(record, supplement.as_deref());
                index.organizations.set_supplement(record.id, supplement);
            }
            index.set_supplement(&change, record_extension);
            index.apply_change(change);
        }
        RwLockWriteGuard::downgrade(index)
    }

    /// Returns the events and venues that changed since the last call.
    pub fn drain_dirty(&self) -> DirtyEntities {
        drop(self.read());
        let mut index = self.index.write();
        let mut dirty = std::mem::take(&mut index.dirty);
        let organizations = std::mem::take(&mut index.dirty_organizations);
        let index = RwLockWriteGuard::downgrade(index);
        for id in organizations {
            dirty.events.extend(index.organization_events(id).map(|event| event.id));
            dirty.venues.extend(index.organization_venues(id).map(|venue| venue.id));
        }
        drop(index);
        dirty
    }
}

/// Each kind of change has its own counter, so that frequent cheap changes do not hide a rare expensive one.
fn row_counter(change: &Change) -> &'static RowCounter {
    let name = match change {
        Change::Venue(_) | Change::VenueGone(_) => "venue",
        Change::Hall(_) | Change::HallGone(_) => "hall",
        Change::SeatMap(..) | Change::SeatMapGone(..) => "seat-map",
        Change::Event(_) | Change::EventGone(_) => "event",
        Change::Performance(_) | Change::PerformanceGone(_) => "performance",
        Change::Rating(..) => "rating",
        Change::Organization(_) | Change::OrganizationGone(_) => "organization",
    };
    RowCounter::named(CATALOG_CACHE_SCOPE, name)
}

/// Identifies an external key in less memory than its text. The hash is cryptographic, so keys do not collide.
fn external_key_hash(owner: AccountId, kind: EntityKind, key: &str) -> [u8; 16] {
    let mut hasher = blake3::Hasher::new();
    let hash = hasher.update(&owner.0.to_be_bytes()).update(&[kind as u8]).update(key.as_bytes()).finalize();
    std::array::from_fn(|index| hash.as_bytes()[index])
}

/// All entities except seat maps, indexed by id and by each listing order.
#[derive(Default)]
pub struct CatalogIndex {
    pub(super) organizations: OrganizationIndex,
    pub(super) venues: EntityMap<VenueId, IndexedVenue>,
    pub(super) events: EntityMap<EventId, IndexedEvent>,
    pub(super) performances: Performances,
    pub(super) by_start: Timelines<()>,
    by_event: Timelines<EventId>,
    pub(super) by_venue: Timelines<VenueId>,
    /// Performances by the owner of their event.
    by_seller: Timelines<AccountId>,
    /// Performances by *run*: one event at one venue.
    by_run: Timelines<(EventId, VenueId)>,
    /// The performances that last or sell for more than a day after their start, by their end.
    long_running: BTreeMap<VenueId, BTreeSet<(u64, PerformanceId)>>,
    /// The number of each event's performances by hall and seat map version.
    seat_map_uses: BTreeMap<(EventId, HallId, u32), usize>,
    owner_venues: BTreeSet<(AccountId, VenueId)>,
    numbered_venues: BTreeSet<(u32, VenueId)>,
    /// Every time zone that a venue has or had, by name. It narrows the scan for a local date.
    pub(super) time_zones: BTreeMap<String, TimeZone>,
    /// Performances by the start of their sale, except those that were on sale from their creation.
    by_sale_start: Timelines<()>,
    late_sales: late_sales::LateSales,
    scopes: EventIndexes,
    slug_codes: slugs::SlugCodes,
    pub(super) words: words::WordIndex,
    card_products: gift_card_products::CardProducts,
    drafts: drafts::Drafts,
    hidden: BTreeMap<PerformanceId, Arc<Performance>>,
    /// The supplements of events and uncompressed performances, by id.
    supplements: BTreeMap<u128, Arc<RecordSupplement>>,
    halls: EntityMap<HallId, Arc<Hall>>,
    venue_halls: BTreeSet<(VenueId, HallId)>,
    /// Entity ids by [`external_key_hash`].
    keys: PackedMap<[u8; 16], u128>,
    ratings: BTreeMap<EventId, RatingSummary>,
    /// The sum of all events' ratings.
    everybody: RatingSummary,
    images: ImageIndex,
    usage: BTreeMap<AccountId, CatalogUsage>,
    stored_bytes: BTreeMap<AccountId, u64>,
    /// Usage by owner and by the UTC day of its last performance or change, whichever is later.
    usage_by_day: BTreeMap<(AccountId, u64), PastUsage>,
    generation: u64,
    dirty: DirtyEntities,
    /// The organizations whose status changed since the last drain. Only the drain lists their events and venues,
    /// because any request may be the reader that applies a change.
    dirty_organizations: BTreeSet<OrganizationId>,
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

    /// Looks up a venue by the number that the ids of its offices, performances and orders contain.
    #[must_use]
    pub fn venue_by_number(&self, number: u32) -> Option<&Arc<Venue>> {
        let (_, id) =
            self.numbered_venues.range((number, VenueId(0))..=(number, VenueId(u128::MAX))).next()?;
        self.venue(*id)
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
        &self.images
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

    /// Looks up a performance by id, unless it is planned or its event is a draft.
    #[must_use]
    pub fn performance(&self, id: PerformanceId) -> Option<&Arc<Performance>> {
        self.performances.get(&id).filter(|performance| self.is_published(performance))
    }

    /// Iterates over an event's performances by start time.
    pub fn performances_of(&self, event: EventId) -> impl Iterator<Item = &Arc<Performance>> {
        self.upcoming_for_event(event, 0)
    }

    /// Iterates over an event's performances that start at or after `from_ms`, by start time. Earlier ones
    /// are not scanned.
    pub fn upcoming_for_event(
        &self,
        event: EventId,
        from_ms: u64,
    ) -> impl Iterator<Item = &Arc<Performance>> {
        self.event_schedule(event, from_ms..u64::MAX)
    }

    /// Iterates over the performances that start in `from_ms..until_ms`, by start time.
    pub fn performances_between(
        &self,
        from_ms: u64,
        until_ms: u64,
    ) -> impl Iterator<Item = &Arc<Performance>> {
        self.by_start.between((), from_ms..until_ms).filter_map(|(_, id)| self.performance(id))
    }

    /// Iterates over the performances whose sale opens in `from_ms..until_ms`, by that time. Omits those that were on
    /// sale from their creation.
    pub fn going_on_sale(&self, from_ms: u64, until_ms: u64) -> impl Iterator<Item = &Arc<Performance>> {
        self.by_sale_start.between((), from_ms..until_ms).filter_map(|(_, id)| self.performance(id))
    }

    /// Iterates over the performances created at or after `from_ms`, in creation order.
    pub fn performances_created_since(&self, from_ms: u64) -> impl Iterator<Item = &Arc<Performance>> {
        self.performances
            .ids_from(PerformanceId::from_parts(from_ms, 0, 0))
            .filter_map(|id| self.performance(id))
    }

    /// Iterates over a venue's performances that start at or after `from_ms`, by start time.
    pub fn upcoming_at_venue(&self, venue: VenueId, from_ms: u64) -> impl Iterator<Item = &Arc<Performance>> {
        self.by_venue.between(venue, from_ms..u64::MAX).filter_map(|(_, id)| self.performance(id))
    }

    /// Iterates over a performer's listed events, newest first. The name is matched ignoring case and accents.
    pub fn events_by_performer(&self, name: &str) -> impl Iterator<Item = &Arc<Event>> {
        self.events_in(EventScope::performer(name), None)
            .rev()
            .filter_map(|event| self.listed_event(event.id))
    }

    /// Counts a venue's performances that start at or after `from_ms`, up to 1,000.
    #[must_use]
    pub fn count_upcoming(&self, venue: VenueId, from_ms: u64) -> usize {
        self.upcoming_at_venue(venue, from_ms).take(1_000).count()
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
        let recent = self.venue_schedule(hall.venue, from_ms.saturating_sub(DAY_MS)..until_ms);
        recent.chain(self.still_running(hall.venue, from_ms)).find(|shown| {
            shown.hall == hall.id
                && Some(shown.id) != but
                && shown.status == PerformanceStatus::Scheduled
                && shown.schedule.occupied_until_ms() > from_ms
        })
    }

    /// Returns whether a scheduled performance starts in the hall within `from_ms..=to_ms`.
    #[must_use]
    pub fn is_hall_taken(&self, hall: &Hall, from_ms: u64, to_ms: u64) -> bool {
        let mut shown = self.venue_schedule(hall.venue, from_ms..to_ms.saturating_add(1));
        shown.any(|shown| shown.hall == hall.id && shown.status == PerformanceStatus::Scheduled)
    }

    /// Returns an event's next performance that is neither canceled nor planned. It may have started, if it is still
    /// on sale.
    #[must_use]
    pub fn next_performance(&self, event: EventId, now_ms: u64) -> Option<&Arc<Performance>> {
        self.listed_showtimes(event, now_ms)
            .find(|performance| performance.status == PerformanceStatus::Scheduled)
    }

    /// Returns the id of the entity with this owner, kind and external key.
    #[must_use]
    pub fn id_by_external_key(&self, owner: AccountId, kind: EntityKind, key: &str) -> Option<u128> {
        self.keys.get(&external_key_hash(owner, kind, key)).copied()
    }

    fn insert_external_key(&mut self, kind: EntityKind, stamp: &EntityMetadata, id: u128) {
        if let Some(key) = &stamp.key {
            self.keys.insert(external_key_hash(stamp.owner, kind, key), id);
        }
    }

    fn remove_external_key(&mut self, kind: EntityKind, stamp: &EntityMetadata) {
        if let Some(key) = &stamp.key {
            self.keys.remove(&external_key_hash(stamp.owner, kind, key));
        }
    }

    fn update_entities(&mut self, change: Change) {
        self.images.apply_change(&change);
        self.generation += 1;
        self.mark_dirty(&change);
        match change {
            Change::Venue(venue) => self.insert_venue(&venue),
            Change::VenueGone(id) => {
                if let Some(known) = self.venues.remove(&id) {
                    self.remove_external_key(EntityKind::Venue, &known.venue.stamp);
                    self.numbered_venues.remove(&(id.partition(), id));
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
            Change::Event(event) => {
                let id = event.id;
                self.set_event_indexed(id, false);
                self.set_seller(id, Some(event.stamp.owner));
                self.insert_event(event);
                self.set_event_indexed(id, true);
            }
            Change::EventGone(id) => {
                self.set_event_indexed(id, false);
                self.set_seller(id, None);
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
            Change::Organization(organization) => {
                self.slug_codes.add_seller(organization.id);
                self.organizations.insert(organization);
            }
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

    /// Skips events that had left the venue well before the change: search covers only upcoming performances.
    fn mark_venue_events_dirty(&mut self, venue: VenueId, changed_ms: u64) {
        let from_ms = changed_ms.saturating_sub(7 * DAY_MS);
        let events: Vec<_> = self.current_events_at(venue, from_ms).map(|event| event.id).collect();
        self.dirty.events.extend(events);
    }

    fn set_rating(&mut self, event: EventId, summary: RatingSummary) {
        let before = match summary.count() {
            0 => self.ratings.remove(&event),
            _ => self.ratings.insert(event, summary),
        };
        self.everybody = self.everybody.without(&before.unwrap_or_default()).merged_with(&summary);
    }

    fn insert_venue(&mut self, venue: &Arc<Venue>) {
        self.slug_codes.add_seller(OrganizationId::from_owner(venue.stamp.owner));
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
        self.numbered_venues.insert((venue.id.partition(), venue.id));
        self.owner_venues.insert((venue.stamp.owner, venue.id));
        self.time_zones.insert(facts.time_zone.clone(), known.zone.clone());
        self.venues.insert(venue.id, known);
    }

    fn insert_event(&mut self, event: Arc<Event>) {
        self.insert_external_key(EntityKind::Event, &event.stamp, event.id.0);
        if event.is_draft() {
            self.events.remove(&event.id);
            return self.drafts.insert(event);
        }
        if self.drafts.remove(event.id).is_some() {
            let venues: Vec<_> = self.event_venues(event.id).collect();
            self.dirty.venues.extend(venues);
        }
        let facts = &event.facts;
        let people = facts.performers.iter().chain(&facts.genres).map(String::as_str);
        let words = Document::new([facts.title.as_str(), &facts.host].into_iter().chain(people));
        self.events.insert(event.id, IndexedEvent { event, words });
    }

    fn insert_performance(&mut self, mut performance: Arc<Performance>) {
        if let Some((_start, last)) = self.by_event.last(performance.event)
            && let Some(other) = self.performances.get_plain(last)
            && other.sale == performance.sale
        {
            Arc::make_mut(&mut performance).sale = Arc::clone(&other.sale);
        }
        self.insert_external_key(EntityKind::Performance, &performance.stamp, performance.id.0);
        self.performances.insert(Arc::clone(&performance));
        self.set_performance_indexed(&performance, true);
    }

    fn remove_performance(&mut self, id: PerformanceId) {
        let Some(performance) = self.performances.get(&id).cloned() else { return };
        self.remove_external_key(EntityKind::Performance, &performance.stamp);
        self.set_performance_indexed(&performance, false);
        self.performances.remove(id);
    }

    /// Adds a stored performance to all indexes, or removes it from them.
    fn set_performance_indexed(&mut self, performance: &Performance, is_present: bool) {
        let Performance { id, event, venue, hall, seat_map_version, schedule, .. } = *performance;
        let start = schedule.starts_at_ms;
        let last_days = self.last_days(event, venue);
        self.by_start.set((), (start, id), is_present);
        self.by_event.set(event, (start, id), is_present);
        self.by_venue.set(venue, (start, id), is_present);
        self.by_run.set((event, venue), (start, id), is_present);
        if let Some(seller) = self.event_or_draft(event).map(|event| event.stamp.owner) {
            self.by_seller.set(seller, (start, id), is_present);
        }
        if schedule.on_sale_from_ms > id.millis() {
            self.by_sale_start.set((), (schedule.on_sale_from_ms, id), is_present);
        }
        let end = schedule.on_sale_until_ms.max(schedule.ticket_expiry_ms());
        if end > start.saturating_add(DAY_MS) {
            set_membership(self.long_running.entry(venue).or_default(), (end, id), is_present);
        }
        self.late_sales.set_indexed(performance, is_present);
        adjust_count(&mut self.seat_map_uses, (event, hall, seat_map_version), is_present);
        self.update_last_days(event, venue, last_days);
    }
}
