//! The public data cached on every node: the in-memory catalog and directory, filled from local replicas and
//! from the feed.
//!
//! An object may arrive through both paths, in any order. Only a higher version replaces the cached one, so a
//! lagging replica cannot undo an update from the feed. Local commits are cached before they are answered, so
//! callers can read their own writes.
//!
//! Every commit is published to the feed. A replica also publishes its whole public state each time it is
//! opened; only then does the feed treat the group's data as complete.
//!
//! A replica of a confined box office's group publishes only that box office's venues. A venue may appear in
//! the replica before the directory update that permits it. The feed then treats the group's data as
//! incomplete, and all of it is republished when the update arrives.

pub mod offline_copy;
#[cfg(test)]
mod tests;
mod versions;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};

use bytes::Bytes;
use marquee_ledger::{EventId, HallId, OrganizationId, PerformanceId, VenueId};
use marquee_replication::GroupId;
use marquee_replication::feed::{
    EphemeralObject, Feed, FeedKey, FeedObject, FeedSink, FeedState, FeedVersion,
};
use marquee_state::accounts::revocations::SessionRoles;
use marquee_state::accounts::{Revocations, Roles, SessionId};
use marquee_state::catalog::{self, CatalogCache, SeatMap};
use marquee_state::directory::{self, SharedDirectoryView};
use marquee_state::machine::{ChangePublisher, PublicChange, PublicSnapshot, PublicSupplements};
use marquee_state::organizations::{self, Organization, OrganizationSupplement};
use marquee_state::reviews::RatingSummary;
use parking_lot::{Mutex, RwLock};
use serde::Serialize;
use serde::de::{DeserializeOwned, IgnoredAny};
use tokio::sync::watch;

use self::versions::{CachedVersion, CachedVersions};
use crate::availability::{PublicAvailability, SeatReport};
use crate::waiting_room::{RoomBoard, StatusUpdate};

/// How long the feed keeps a sign-out after the session's last access token has expired. The margin covers
/// nodes whose clocks are behind.
const SIGN_OUT_RETENTION_MS: u64 = 3_600_000;
/// How long the feed keeps a performance's availability after it has started and its sale has ended.
const AVAILABILITY_RETENTION_MS: u64 = 30 * 24 * 3_600_000;

/// Object kinds in the feed. The numbers must never change.
mod kind {
    pub(super) const VENUE: u8 = 1;
    pub(super) const HALL: u8 = 2;
    pub(super) const SEAT_MAP: u8 = 3;
    pub(super) const EVENT: u8 = 4;
    pub(super) const PERFORMANCE: u8 = 5;
    pub(super) const RATING: u8 = 6;
    pub(super) const ORGANIZATION: u8 = 7;
    pub(super) const NODE: u8 = 20;
    pub(super) const GROUP: u8 = 21;
    pub(super) const PLACEMENT: u8 = 22;
    pub(super) const SHARDS: u8 = 23;
    pub(super) const OFFICE: u8 = 24;
    pub(super) const EDGE_CREDENTIAL: u8 = 25;
    pub(super) const PLACEMENT_RULES: u8 = 30;
    pub(super) const RETIRED_GROUP: u8 = 31;
    pub(super) const SIGNING_KEY: u8 = 28;
    pub(super) const AVAILABILITY: u8 = 40;
    pub(super) const WAITING_ROOM: u8 = 45;
    pub(super) const SESSION: u8 = 50;
    pub(super) const SESSION_ROLES: u8 = 51;
}

/// The counts of all seats of a performance. [`PublicAvailability`] has those that the public can buy.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, serde::Deserialize)]
pub struct SeatAvailability {
    /// Number of available seats.
    pub free: u32,
    /// Total capacity.
    pub capacity: u32,
    /// Whether the performance is still scheduled.
    pub is_scheduled: bool,
}

/// Keeps a node's caches of public data up to date, and publishes local commits to the feed.
pub struct PublicCache {
    /// The statuses of waiting rooms.
    pub rooms: RoomBoard,
    copy: Arc<CatalogCache>,
    views: Arc<SharedDirectoryView>,
    revocations: Arc<Revocations>,
    taken: Mutex<CachedVersions>,
    /// Counts the updates of `taken` that can affect the offline copy. It increases before an update becomes visible.
    updates: AtomicU64,
    free: RwLock<BTreeMap<PerformanceId, SeatReport>>,
    feed: OnceLock<Feed>,
    /// Set on box office nodes.
    offline: OnceLock<offline_copy::OfflineCopy>,
    /// Whether this node leads each group. Only a leader broadcasts its commits.
    homes: RwLock<BTreeMap<GroupId, bool>>,
    changed: watch::Sender<u64>,
    /// Whether the feed has delivered the objects that it had stored at startup.
    is_loaded: watch::Sender<bool>,
    openings: watch::Sender<BTreeMap<GroupId, ReplicaOpened>>,
    now_ms: Arc<dyn Fn() -> u64 + Send + Sync>,
}

/// The complete public state of a replica.
pub struct PublicState<'s> {
    /// The version to publish the objects with, derived from the index of the replica's last entry.
    pub stamp: u64,
    /// All objects except seat maps.
    pub all: &'s [PublicChange],
    /// The hall and version of each seat map.
    pub seat_maps: Vec<(HallId, u32)>,
    /// Venues that belong to another group but may still have data here.
    pub away: BTreeSet<u32>,
}

/// Signals that a replica's complete public state must be published, as after the replica was opened or its
/// state was replaced.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ReplicaOpened {
    /// Number of times the replica's complete state has needed publishing.
    pub count: u64,
    /// Index of the last entry in the state.
    pub index: u64,
}

/// Wraps a draft event in the feed so that older versions cannot decode it. They would otherwise ignore the
/// unknown draft field and show the event.
#[derive(Serialize, serde::Deserialize)]
struct DraftEnvelope {
    draft: Arc<catalog::Event>,
}

impl PublicCache {
    /// Creates an instance that has received no data yet.
    #[must_use]
    pub fn new(
        copy: Arc<CatalogCache>,
        views: Arc<SharedDirectoryView>,
        revocations: Arc<Revocations>,
        now_ms: Arc<dyn Fn() -> u64 + Send + Sync>,
    ) -> Arc<Self> {
        Arc::new(Self {
            rooms: RoomBoard::default(),
            copy,
            views,
            revocations,
            taken: Mutex::default(),
            updates: AtomicU64::new(0),
            free: RwLock::default(),
            feed: OnceLock::new(),
            offline: OnceLock::new(),
            homes: RwLock::default(),
            changed: watch::Sender::new(0),
            is_loaded: watch::Sender::new(false),
            openings: watch::Sender::default(),
            now_ms,
        })
    }

    /// Connects to the feed. Call it once; a standalone node has no feed.
    pub fn connect_feed(self: &Arc<Self>, feed: Feed) {
        feed.subscribe(Arc::clone(self) as Arc<dyn FeedSink>);
        // A second call is a programming error, but harmless, so it is ignored.
        let _ = self.feed.set(feed);
    }

    /// Waits until the caches have the objects in the feed's local copy. Returns at once if there is no feed.
    pub async fn wait_until_loaded(&self) {
        if self.feed.get().is_some() {
            let mut is_loaded = self.is_loaded.subscribe();
            // This cannot fail, because `self` owns the sender.
            let _ = is_loaded.wait_for(|is_loaded| *is_loaded).await;
        }
    }

    /// Returns the feed, if connected.
    #[must_use]
    pub fn feed(&self) -> Option<&Feed> {
        self.feed.get()
    }

    /// Records whether this node is a group's leader.
    pub fn set_leader(&self, group: GroupId, is_home: bool) {
        self.homes.write().insert(group, is_home);
        if let Some(feed) = self.feed.get() {
            feed.set_leader(group, is_home);
        }
    }

    /// Subscribes to cache updates.
    #[must_use]
    pub fn changes(&self) -> watch::Receiver<u64> {
        self.changed.subscribe()
    }

    /// Returns a version of a hall's seat map, if the feed or the offline copy has it.
    #[must_use]
    pub fn seat_map(&self, hall: HallId, version: u32) -> Option<SeatMap> {
        let key = seat_map_key(hall, version);
        let object = self.feed.get()?.object(&key).or_else(|| self.offline.get()?.object(&key))?;
        decode(object.body.as_ref()?)
    }

    /// Returns a receiver that changes whenever a local replica's complete state must be published, as after
    /// it is opened or replaced.
    #[must_use]
    pub fn watch_replica_opens(&self) -> watch::Receiver<BTreeMap<GroupId, ReplicaOpened>> {
        self.openings.subscribe()
    }

    /// Publishes a replica's complete public state to the feed. Seat maps are immutable, so those already in
    /// the feed are not read again.
    ///
    /// # Errors
    /// Any error from `read_map`.
    pub(crate) fn publish_all<E>(
        &self,
        group: GroupId,
        public: PublicState<'_>,
        supplements: &PublicSupplements,
        read_map: impl Fn(HallId, u32) -> Result<Option<SeatMap>, E>,
    ) -> Result<(), E> {
        let Some(feed) = self.feed.get() else { return Ok(()) };
        let PublicState { stamp, all, seat_maps, away } = public;
        let head = feed_version(stamp);
        let object = |key, body| FeedObject { key, group, version: head, body: Some(body) };
        let objects = all.iter().filter_map(|change| {
            Some(object(key_for_change(change)?, encode_with_supplements(change, supplements)?))
        });
        let mut state = FeedState { head, objects: objects.collect(), kept: Vec::new() };
        // Keep the objects of venues that left this group. They were not deleted, and the new group's updates
        // are on their way.
        let ours: Vec<FeedKey> = {
            let taken = self.taken.lock();
            taken
                .keys_where(|cached| cached.group == group)
                .filter(|key| belongs_to_venues(key, &away))
                .collect()
        };
        state.kept.extend(ours.into_iter().filter(|key| {
            feed.object(key).is_some_and(|object| object.group == group && object.body.is_some())
        }));
        for (hall, version) in seat_maps {
            let key = seat_map_key(hall, version);
            if feed.object(&key).is_some_and(|object| object.body.is_some()) {
                state.kept.push(key);
            } else if let Some(map) = read_map(hall, version)? {
                state.objects.push(object(key, encode(&map)));
            }
        }
        if state.objects.iter().all(|object| self.may_publish(group, &object.key)) {
            feed.replace_all(group, state, self.is_leader(group));
        }
        Ok(())
    }

    /// Returns a performance's availability, as last published by its home node.
    #[must_use]
    pub fn availability(&self, performance: PerformanceId) -> Option<SeatAvailability> {
        self.free.read().get(&performance).map(SeatReport::totals)
    }

    /// Returns a performance's free seats, as last published by its home node.
    #[must_use]
    pub fn seat_report(&self, performance: PerformanceId) -> Option<SeatReport> {
        self.free.read().get(&performance).cloned()
    }

    /// Returns the tickets that the public can buy. This reads only memory, so it suits lists and searches, but the
    /// counts may be a second old. The caller may have locked the catalog.
    #[must_use]
    pub fn public_availability(&self, performance: &catalog::Performance, now_ms: u64) -> PublicAvailability {
        let report = self.seat_report(performance.id);
        PublicAvailability::new(&self.copy.read(), performance, report.as_ref(), &[], now_ms)
    }

    /// Like [`publish_seat_report`](Self::publish_seat_report), without the counts by category.
    pub fn publish_availability(
        &self,
        group: GroupId,
        performance: PerformanceId,
        term: u64,
        seq: u64,
        free: SeatAvailability,
    ) {
        self.publish_seat_report(group, performance, (term, seq), SeatReport::new(free, None));
    }

    /// Publishes a performance's free seats to all nodes. `version`, a term and a sequence number, orders the updates.
    pub fn publish_seat_report(
        &self,
        group: GroupId,
        performance: PerformanceId,
        version: (u64, u64),
        report: SeatReport,
    ) {
        if !self.may_publish(group, &feed_key(kind::PERFORMANCE, performance.0)) {
            return;
        }
        let body = self.feed.get().map(|feed| (feed, encode(&report)));
        self.free.write().insert(performance, report);
        if let Some((feed, body)) = body {
            feed.publish_ephemeral(group, feed_key(kind::AVAILABILITY, performance.0), version, body);
        }
    }

    /// Publishes the status of a waiting room to all nodes, once for each of its performances.
    pub(crate) fn publish_room(&self, group: GroupId, update: &StatusUpdate) {
        let body = encode(update);
        let (term, _index, at_ms) = update.version;
        for performance in &update.status.performances {
            self.rooms.store(*performance, update.clone(), true);
            if let Some(feed) = self.feed.get() {
                let key = feed_key(kind::WAITING_ROOM, performance.0);
                feed.publish_ephemeral(group, key, (term, at_ms), body.clone());
            }
        }
    }

    /// Returns whether a group may publish an object. A confined box office trusts its own group, because its
    /// directory may be stale.
    fn may_publish(&self, group: GroupId, key: &FeedKey) -> bool {
        self.feed.get().is_some_and(|feed| feed.node().0 == group.0)
            || self
                .views
                .current()
                .office_of(group)
                .is_none_or(|office| belongs_to_venues(key, &office.venues))
    }

    /// Triggers republishing of a local replica's complete public state.
    fn request_republish(&self, group: GroupId) {
        self.openings.send_modify(|openings| {
            if let Some(opening) = openings.get_mut(&group) {
                opening.count += 1;
            }
        });
    }

    fn is_leader(&self, group: GroupId) -> bool {
        self.homes.read().get(&group).copied().unwrap_or(false)
    }

    /// Caches the changes whose version is higher than the known one, or equal to it if `or_equal` is set.
    fn apply_newer(
        &self,
        group: GroupId,
        changes: impl IntoIterator<Item = (FeedKey, FeedVersion, PublicChange)>,
        supplements: &PublicSupplements,
        or_equal: bool,
    ) {
        let mut directory = Vec::new();
        let mut catalog = Vec::new();
        {
            let mut taken = self.taken.lock();
            if self.views.current().is_written_off(group) {
                return;
            }
            for (key, version, change) in changes {
                let known = taken.get(&key).map(|known| known.version);
                if known.is_some_and(|known| known > version || (known == version && !or_equal)) {
                    continue;
                }
                if self.offline.get().is_some_and(|copy| copy.track_change(&key)) {
                    self.updates.fetch_add(1, Ordering::Release);
                }
                taken.insert(key, CachedVersion { version, group, is_gone: is_deletion(&change) });
                match change {
                    PublicChange::Catalog(change) => catalog.push(change),
                    PublicChange::Directory(change) => directory.push(change),
                    PublicChange::SessionEnded { .. } | PublicChange::SessionRoles(_) => {}
                }
            }
            for change in &directory {
                if let directory::Change::Group(record) = change
                    && record.is_written_off()
                {
                    catalog.extend(forget_group(&mut taken, record.id));
                }
            }
            // Publish while holding the lock, so that higher versions are published last.
            catalog.retain(|change| {
                !matches!(change, catalog::Change::SeatMap(..) | catalog::Change::SeatMapGone(..))
            });
            self.copy.publish_with_supplements(catalog, supplements);
            self.views.apply_changes(&directory);
        }
        for change in &directory {
            if let directory::Change::Office(office) = change {
                self.request_republish(office.group());
            }
        }
        self.changed.send_modify(|generation| *generation += 1);
    }
}

impl ChangePublisher for PublicCache {
    fn event_of(&self, performance: PerformanceId) -> Option<EventId> {
        Some(self.copy.read().performance_or_draft(performance)?.event)
    }

    fn owner_of(&self, event: EventId) -> Option<OrganizationId> {
        Some(OrganizationId::from_owner(self.copy.read().event_or_draft(event)?.stamp.owner))
    }

    fn opened(&self, group: GroupId, opened: PublicSnapshot, supplements: &PublicSupplements) {
        let PublicSnapshot { index, stamp, all, away } = opened;
        let version = feed_version(stamp);
        let key_of =
            |change: &PublicChange| key_for_change(change).filter(|key| self.may_publish(group, key));
        // Objects that the group no longer has were deleted while this node was not following it.
        let mut gone: BTreeSet<FeedKey> = self
            .taken
            .lock()
            .keys_where(|cached| cached.group == group && !cached.is_gone && cached.version < version)
            // A moved venue is published by its new group, whose stamps may be lower than this group's.
            .filter(|key| key.kind != kind::SEAT_MAP && !belongs_to_venues(key, &away))
            .collect();
        for key in all.iter().filter_map(key_of) {
            gone.remove(&key);
        }
        let stored = all.into_iter().filter_map(|change| Some((key_of(&change)?, version, change)));
        let deleted =
            gone.into_iter().filter_map(|key| decode_change(&key, None).map(|change| (key, version, change)));
        // Deletions come first, because a new record may have the external key of a deleted one.
        self.apply_newer(group, deleted.chain(stored), supplements, true);
        if let Some(feed) = self.feed.get() {
            feed.mark_state_replaced(group);
        }
        self.openings.send_modify(|openings| {
            let count = openings.get(&group).map_or(0, |opening| opening.count) + 1;
            openings.insert(group, ReplicaOpened { count, index });
        });
    }

    fn committed(&self, group: GroupId, changes: Vec<(u64, PublicChange)>, supplements: &PublicSupplements) {
        let head = feed_version(changes.last().map_or(0, |(index, _)| *index));
        for (index, change) in &changes {
            // A box office's group has no accounts, and must not be able to grant roles.
            if let PublicChange::SessionRoles(changed) = change
                && self.views.current().office_of(group).is_none()
            {
                self.revocations.replace_roles(*changed, (self.now_ms)());
                if let Some(feed) = self.feed.get().filter(|_feed| self.is_leader(group)) {
                    let key = feed_key(kind::SESSION_ROLES, changed.session.0);
                    let body = encode(&(changed.until_ms, changed.roles.bits()));
                    feed.publish_ephemeral(group, key, (changed.until_ms, *index), body);
                }
            }
            if let PublicChange::SessionEnded { session, until_ms } = change
                && let Some(feed) = self.feed.get()
                && self.is_leader(group)
            {
                feed.publish_ephemeral(
                    group,
                    feed_key(kind::SESSION, session.0),
                    (*until_ms, 0),
                    encode(until_ms),
                );
            }
        }
        let versioned = |(index, change): (u64, PublicChange)| {
            Some((key_for_change(&change)?, feed_version(index), change))
        };
        let changes = dedup_keep_last(changes.into_iter().filter_map(versioned).collect());
        let (changes, foreign): (Vec<_>, Vec<_>) =
            changes.into_iter().partition(|(key, ..)| self.may_publish(group, key));
        if let Some((key, ..)) = foreign.first() {
            tracing::warn!(%group, ?key, "withheld a box office's change: it does not belong to one of its known venues");
            if let Some(feed) = self.feed.get() {
                feed.mark_state_replaced(group);
            }
            self.request_republish(group);
        }
        if changes.is_empty() {
            return;
        }
        self.publish(group, head, &changes, supplements);
        self.apply_newer(group, changes, supplements, false);
    }
}

impl PublicCache {
    fn publish(
        &self,
        group: GroupId,
        head: FeedVersion,
        changes: &[(FeedKey, FeedVersion, PublicChange)],
        supplements: &PublicSupplements,
    ) {
        let Some(feed) = self.feed.get() else { return };
        let object = |(key, version, change): &(FeedKey, FeedVersion, PublicChange)| FeedObject {
            key: key.clone(),
            group,
            version: *version,
            body: encode_with_supplements(change, supplements),
        };
        feed.publish(group, head, changes.iter().map(object).collect(), self.is_leader(group));
    }
}

impl FeedSink for PublicCache {
    fn take(&self, objects: &[FeedObject]) {
        let mut by_group: BTreeMap<GroupId, Vec<_>> = BTreeMap::new();
        let mut supplements = PublicSupplements::default();
        for object in objects {
            match decode_with_supplements(object, &mut supplements) {
                Some(change) => {
                    let changes = by_group.entry(object.group).or_default();
                    changes.push((object.key.clone(), object.version, change));
                }
                None => tracing::debug!(key = ?object.key, "failed to decode a feed object"),
            }
        }
        for (group, changes) in by_group {
            self.apply_newer(group, changes, &supplements, false);
        }
    }

    fn take_fleeting(&self, objects: &[EphemeralObject]) {
        if let Some(copy) = self.offline.get() {
            copy.record_sessions(objects);
        }
        for EphemeralObject { key, body, .. } in objects {
            match (key.kind, id_from_key(key)) {
                (kind::AVAILABILITY, Some(performance)) => {
                    if let Some(free) = decode(body) {
                        self.free.write().insert(PerformanceId(performance), free);
                    }
                }
                (kind::WAITING_ROOM, Some(performance)) => {
                    if let Some(update) = decode(body) {
                        self.rooms.store(PerformanceId(performance), update, false);
                    }
                }
                (kind::SESSION_ROLES, Some(session)) => {
                    if let Some((until_ms, bits)) = decode::<(u64, u8)>(body) {
                        let session = SessionId(session);
                        let roles = Roles::from_token_bits(bits);
                        self.revocations
                            .replace_roles(SessionRoles { session, roles, until_ms }, (self.now_ms)());
                    }
                }
                (kind::SESSION, Some(session)) => {
                    if let Some(until_ms) = decode(body) {
                        self.revocations.add(SessionId(session), until_ms, (self.now_ms)());
                    }
                }
                _ => {}
            }
        }
    }

    fn finish_full_send(&self) {
        self.is_loaded.send_replace(true);
    }

    fn is_expired(&self, object: &EphemeralObject) -> bool {
        let is_past = |ms: u64, retention_ms: u64| ms.saturating_add(retention_ms) <= (self.now_ms)();
        match (object.key.kind, id_from_key(&object.key)) {
            (kind::AVAILABILITY | kind::WAITING_ROOM, Some(id)) => {
                let ends_ms = self.copy.read().performance_or_draft(PerformanceId(id)).map(|performance| {
                    performance.schedule.starts_at_ms.max(performance.schedule.on_sale_until_ms)
                });
                // An unknown performance may still be on its way here, so it expires only if it was deleted.
                let is_deleted = || {
                    self.taken.lock().get(&feed_key(kind::PERFORMANCE, id)).is_some_and(|known| known.is_gone)
                };
                ends_ms.map_or_else(is_deleted, |ends_ms| is_past(ends_ms, AVAILABILITY_RETENTION_MS))
            }
            (kind::SESSION_ROLES, _) => decode::<(u64, u8)>(&object.body)
                .is_some_and(|(until_ms, _roles)| is_past(until_ms, SIGN_OUT_RETENTION_MS)),
            (kind::SESSION, _) => {
                decode::<u64>(&object.body).is_some_and(|until_ms| is_past(until_ms, SIGN_OUT_RETENTION_MS))
            }
            _ => false,
        }
    }
}

/// Keeps only the last change of each object, preserving order. Several commands in one entry may change the
/// same object, and they all share the entry's version.
fn dedup_keep_last(
    mut changes: Vec<(FeedKey, FeedVersion, PublicChange)>,
) -> Vec<(FeedKey, FeedVersion, PublicChange)> {
    tracing::trace!(target: "probe", record_changed_twice_in_entry = {
        changes.iter().map(|(key, version, _)| (key, version)).collect::<BTreeSet<_>>().len() < changes.len()
    });
    let mut seen = BTreeSet::new();
    changes.reverse();
    changes.retain(|(key, ..)| seen.insert(key.clone()));
    changes.reverse();
    changes
}

/// Forgets the objects of a group that was written off, and returns the changes that delete them.
fn forget_group(taken: &mut CachedVersions, group: GroupId) -> Vec<catalog::Change> {
    let mut deletions = Vec::new();
    let keys: Vec<FeedKey> = taken.keys_where(|cached| cached.group == group).collect();
    for key in keys {
        if taken.remove(&key).is_some_and(|cached| !cached.is_gone)
            && let Some(PublicChange::Catalog(deletion)) = decode_change(&key, None)
        {
            deletions.push(deletion);
        }
    }
    deletions
}

/// Packs a venue's epoch and a Raft term into one number that orders ephemeral updates. Updates from the venue's
/// previous group are then older regardless of their term. Terms stay far below 2^40.
#[must_use]
pub const fn ephemeral_term(epoch: u64, term: u64) -> u64 {
    (epoch << 40) | term
}

fn feed_version(index: u64) -> FeedVersion {
    FeedVersion { epoch: 0, index }
}

/// Returns whether an object belongs to one of `venues`.
fn belongs_to_venues(key: &FeedKey, venues: &BTreeSet<u32>) -> bool {
    let is_venues = matches!(key.kind, kind::VENUE | kind::HALL | kind::SEAT_MAP | kind::PERFORMANCE);
    let id = key.id.get(..16).and_then(|id| id.try_into().ok()).map(u128::from_be_bytes);
    is_venues && id.is_some_and(|id| venues.contains(&PerformanceId(id).partition()))
}

/// Returns whether replacing a feed object can remove a person's name or contact details.
pub(crate) fn erases_personal_data(old: &FeedObject, new: &FeedObject) -> bool {
    if old.key.kind != kind::ORGANIZATION {
        return matches!(old.key.kind, kind::VENUE | kind::EVENT);
    }
    let [Some(old), Some(new)] = [old, new].map(decode_organization) else { return true };
    organizations::erases_data((&old.0, &old.1), (&new.0, &new.1))
}

fn decode_organization(object: &FeedObject) -> Option<(Organization, OrganizationSupplement)> {
    let mut rest = object.body.as_deref()?;
    rmp_serde::from_read::<_, IgnoredAny>(&mut rest).ok()?;
    let supplement =
        if rest.is_empty() { OrganizationSupplement::default() } else { rmp_serde::from_slice(rest).ok()? };
    Some((decode(object.body.as_ref()?)?, supplement))
}

fn feed_key(kind: u8, id: u128) -> FeedKey {
    FeedKey { kind, id: Bytes::copy_from_slice(&id.to_be_bytes()) }
}

fn seat_map_key(hall: HallId, version: u32) -> FeedKey {
    let mut id = hall.0.to_be_bytes().to_vec();
    id.extend_from_slice(&version.to_be_bytes());
    FeedKey { kind: kind::SEAT_MAP, id: id.into() }
}

fn id_from_key(key: &FeedKey) -> Option<u128> {
    Some(u128::from_be_bytes(key.id.as_ref().try_into().ok()?))
}

fn key_for_change(change: &PublicChange) -> Option<FeedKey> {
    use marquee_state::catalog::Change as Of;
    Some(match change {
        PublicChange::Catalog(change) => match change {
            Of::Venue(venue) => feed_key(kind::VENUE, venue.id.0),
            Of::VenueGone(id) => feed_key(kind::VENUE, id.0),
            Of::Hall(hall) => feed_key(kind::HALL, hall.id.0),
            Of::HallGone(id) => feed_key(kind::HALL, id.0),
            Of::SeatMap(hall, version, _) | Of::SeatMapGone(hall, version) => seat_map_key(*hall, *version),
            Of::Event(event) => feed_key(kind::EVENT, event.id.0),
            Of::EventGone(id) => feed_key(kind::EVENT, id.0),
            Of::Performance(performance) => feed_key(kind::PERFORMANCE, performance.id.0),
            Of::PerformanceGone(id) => feed_key(kind::PERFORMANCE, id.0),
            Of::Rating(event, _) => feed_key(kind::RATING, event.0),
            Of::Organization(record) => feed_key(kind::ORGANIZATION, record.id.0),
            Of::OrganizationGone(id) => feed_key(kind::ORGANIZATION, id.0),
        },
        PublicChange::Directory(change) => match change {
            directory::Change::Node(node) => feed_key(kind::NODE, u128::from(node.id.0)),
            directory::Change::Group(group) => feed_key(kind::GROUP, u128::from(group.id.0)),
            directory::Change::Placement(placement) => feed_key(kind::PLACEMENT, u128::from(placement.venue)),
            directory::Change::Rules(_) => feed_key(kind::PLACEMENT_RULES, 0),
            directory::Change::Retired(group) => feed_key(kind::RETIRED_GROUP, u128::from(group.0)),
            directory::Change::Office(office) => feed_key(kind::OFFICE, u128::from(office.node.0)),
            directory::Change::EdgeCredential(record) => {
                feed_key(kind::EDGE_CREDENTIAL, u128::from(record.id()))
            }
            directory::Change::SigningKey(key) => {
                feed_key(kind::SIGNING_KEY, u128::from(key.kind.record_id(key.number)))
            }
            directory::Change::Shards(_) => feed_key(kind::SHARDS, 0),
        },
        PublicChange::SessionEnded { .. } | PublicChange::SessionRoles(_) => return None,
    })
}

fn is_deletion(change: &PublicChange) -> bool {
    use marquee_state::catalog::Change as Of;
    match change {
        PublicChange::Catalog(change) => match change {
            Of::VenueGone(_)
            | Of::HallGone(_)
            | Of::SeatMapGone(..)
            | Of::EventGone(_)
            | Of::OrganizationGone(_)
            | Of::PerformanceGone(_) => true,
            Of::Venue(_)
            | Of::Hall(_)
            | Of::SeatMap(..)
            | Of::Event(_)
            | Of::Performance(_)
            | Of::Organization(_)
            | Of::Rating(..) => false,
        },
        PublicChange::Directory(_) | PublicChange::SessionEnded { .. } | PublicChange::SessionRoles(_) => {
            false
        }
    }
}

/// Encodes a record, followed by its supplement. They form one feed object, so they arrive together. Older versions
/// decode the record and ignore the rest, but store and relay all of it.
fn encode_with_supplements(change: &PublicChange, supplements: &PublicSupplements) -> Option<Bytes> {
    let record = encode_change(change)?;
    if let PublicChange::Catalog(change) = change
        && let Some(supplement) = supplements.organization(change)
    {
        return Some([record, encode(&**supplement)].concat().into());
    }
    if let PublicChange::Catalog(change) = change
        && let Some(supplement) = supplements.record(change)
    {
        return Some([record, encode(&**supplement)].concat().into());
    }
    Some(record)
}

/// Decodes a feed object, and adds its supplement to `supplements`.
fn decode_with_supplements(object: &FeedObject, supplements: &mut PublicSupplements) -> Option<PublicChange> {
    let change = decode_change(&object.key, object.body.as_ref())?;
    if let PublicChange::Catalog(change) = &change
        && (matches!(change, catalog::Change::Organization(_)) || change.extensible_record().is_some())
    {
        let mut rest = object.body.as_deref()?;
        rmp_serde::from_read::<_, IgnoredAny>(&mut rest).ok()?;
        if !rest.is_empty() {
            if let catalog::Change::Organization(record) = change {
                supplements.set_organization(record, rmp_serde::from_slice(rest).ok()?);
            } else {
                supplements.set_record(change, rmp_serde::from_slice(rest).ok()?);
            }
        }
    }
    Some(change)
}

fn encode_change(change: &PublicChange) -> Option<Bytes> {
    use marquee_state::catalog::Change as Of;
    match change {
        PublicChange::Catalog(change) => match change {
            Of::Venue(venue) => Some(encode(&**venue)),
            Of::Hall(hall) => Some(encode(&**hall)),
            Of::SeatMap(_, _, map) => Some(encode(&**map)),
            Of::Event(event) if event.is_draft() => Some(encode(&DraftEnvelope { draft: Arc::clone(event) })),
            Of::Event(event) => Some(encode(&**event)),
            Of::Performance(performance) => Some(encode(&**performance)),
            Of::Rating(_, summary) => Some(encode(summary)),
            Of::Organization(record) => Some(encode(&**record)),
            Of::VenueGone(_)
            | Of::HallGone(_)
            | Of::SeatMapGone(..)
            | Of::EventGone(_)
            | Of::OrganizationGone(_)
            | Of::PerformanceGone(_) => None,
        },
        PublicChange::Directory(change) => Some(match change {
            directory::Change::Node(node) => encode(&**node),
            directory::Change::Group(group) => encode(&**group),
            directory::Change::Placement(placement) => encode(placement),
            directory::Change::Rules(rules) => encode(&**rules),
            directory::Change::Retired(group) => encode(group),
            directory::Change::Office(office) => encode(&**office),
            directory::Change::EdgeCredential(record) => encode(&**record),
            directory::Change::SigningKey(key) => encode(key),
            directory::Change::Shards(shards) => encode(&**shards),
        }),
        PublicChange::SessionEnded { .. } | PublicChange::SessionRoles(_) => None,
    }
}

/// Decodes a feed object into a change. Returns `None` if it is malformed or of an unknown kind.
fn decode_change(key: &FeedKey, body: Option<&Bytes>) -> Option<PublicChange> {
    use marquee_state::catalog::Change as Of;
    let catalog = |change| Some(PublicChange::Catalog(change));
    let directory = |change| Some(PublicChange::Directory(change));
    match (key.kind, body) {
        (kind::VENUE, Some(body)) => catalog(Of::Venue(Arc::new(decode(body)?))),
        (kind::VENUE, None) => catalog(Of::VenueGone(VenueId(id_from_key(key)?))),
        (kind::HALL, Some(body)) => catalog(Of::Hall(Arc::new(decode(body)?))),
        (kind::HALL, None) => catalog(Of::HallGone(HallId(id_from_key(key)?))),
        // Seat maps are not decoded here. They stay in the feed's store until requested.
        (kind::SEAT_MAP, _) => {
            let (hall, version) = key.id.split_at_checked(16)?;
            let hall = HallId(u128::from_be_bytes(hall.try_into().ok()?));
            catalog(Of::SeatMapGone(hall, u32::from_be_bytes(version.try_into().ok()?)))
        }
        (kind::EVENT, Some(body)) => {
            let draft = || decode(body).map(|DraftEnvelope { draft }| draft);
            catalog(Of::Event(decode(body).or_else(draft)?))
        }
        (kind::EVENT, None) => catalog(Of::EventGone(EventId(id_from_key(key)?))),
        (kind::PERFORMANCE, Some(body)) => catalog(Of::Performance(Arc::new(decode(body)?))),
        (kind::PERFORMANCE, None) => catalog(Of::PerformanceGone(PerformanceId(id_from_key(key)?))),
        (kind::RATING, Some(body)) => catalog(Of::Rating(EventId(id_from_key(key)?), decode(body)?)),
        (kind::RATING, None) => catalog(Of::Rating(EventId(id_from_key(key)?), RatingSummary::default())),
        (kind::ORGANIZATION, Some(body)) => catalog(Of::Organization(Arc::new(decode(body)?))),
        (kind::ORGANIZATION, None) => catalog(Of::OrganizationGone(OrganizationId(id_from_key(key)?))),
        (kind::NODE, Some(body)) => directory(directory::Change::Node(Arc::new(decode(body)?))),
        (kind::GROUP, Some(body)) => directory(directory::Change::Group(Arc::new(decode(body)?))),
        (kind::PLACEMENT, Some(body)) => directory(directory::Change::Placement(decode(body)?)),
        (kind::PLACEMENT_RULES, Some(body)) => directory(directory::Change::Rules(Arc::new(decode(body)?))),
        (kind::RETIRED_GROUP, Some(body)) => directory(directory::Change::Retired(decode(body)?)),
        (kind::OFFICE, Some(body)) => directory(directory::Change::Office(Arc::new(decode(body)?))),
        (kind::EDGE_CREDENTIAL, Some(body)) => {
            directory(directory::Change::EdgeCredential(Arc::new(decode(body)?)))
        }
        (kind::SIGNING_KEY, Some(body)) => directory(directory::Change::SigningKey(decode(body)?)),
        (kind::SHARDS, Some(body)) => directory(directory::Change::Shards(Arc::new(decode(body)?))),
        (_, _) => None,
    }
}

/// Encodes with named fields, so that different versions can read each other's objects.
#[expect(
    clippy::expect_used,
    reason = "writing to memory cannot fail, and objects have no maps of unknown length"
)]
fn encode<T: Serialize>(object: &T) -> Bytes {
    rmp_serde::to_vec_named(object).expect("encoding an object cannot fail").into()
}

fn decode<T: DeserializeOwned>(body: &Bytes) -> Option<T> {
    rmp_serde::from_slice(body).ok()
}
