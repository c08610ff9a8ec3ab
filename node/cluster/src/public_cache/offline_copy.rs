//! A box office's durable copy of the other groups' data that it needs to sell offline.
//!
//! `feed.redb` is a cache: it is synced rarely, and deleted if it is corrupt. This copy has the directory, the revoked
//! sessions, and the catalog objects and organizations of the box office's venues and branches. Objects keep their
//! versions, so neither copy can undo a revocation that the other has.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use marquee_compile_once::compile_once;
use marquee_ledger::operations::migration::{MigrationAction, MigrationStep};
use marquee_ledger::store::rows_read;
use marquee_ledger::{OrganizationId, PerformanceId, VenueId};
use marquee_replication::GroupId;
use marquee_replication::feed::{EphemeralObject, Feed, FeedKey, FeedObject, FeedSink, FeedVersion};
use marquee_replication::trust::Fingerprint;
use marquee_state::directory::{Change, DIRECTORY_GROUP, Placement};
use parking_lot::Mutex;
use tokio::sync::Notify;
use tokio::time::{Instant, sleep};

use super::{PublicCache, belongs_to_venues, feed_key, id_from_key, kind};
use crate::local_records::LocalRecords;
use crate::replica::{Failure, Replica};

const OBJECTS_RECORD: &str = "catalog";
const SESSIONS_RECORD: &str = "sessions";
/// The minimum pause between two saves.
const SAVE_PAUSE: Duration = Duration::from_millis(200);
/// The maximum pause between two saves. A new branch changes no public data, so nothing signals it.
const IDLE_INTERVAL: Duration = Duration::from_secs(5);
/// How long a venue move waits for the feed. It is shorter than the timeout of the move's request.
const FEED_TIMEOUT: Duration = Duration::from_secs(3);
const FEED_POLL_INTERVAL: Duration = Duration::from_millis(20);

pub(super) struct OfflineCopy {
    records: LocalRecords,
    /// The box office's own group, whose objects are in its state.
    group: GroupId,
    /// The fingerprint of the cluster's CA. A restore replaces the CA and reuses versions, which outdates the copy.
    cluster: [u8; 32],
    /// The content of the records. It stays locked while they are written.
    saved: Mutex<SavedObjects>,
    /// The venues of the last save, and the cached keys that are [in their scope](is_in_scope).
    scope: Mutex<Option<(BTreeSet<u32>, BTreeSet<FeedKey>)>>,
    /// The revoked sessions and changed roles.
    sessions: Mutex<BTreeMap<FeedKey, EphemeralObject>>,
    session_changed: Notify,
}

struct SavedObjects {
    objects: BTreeMap<FeedKey, FeedObject>,
    sessions: Vec<EphemeralObject>,
    /// The cache's version, the venues and `may_prune` of the last save, unless the feed lacked an object.
    inputs: Option<(u64, BTreeSet<u32>, bool)>,
}

/// Makes the node keep an offline copy, and loads the stored one. Call it before connecting the cache to the feed.
pub fn open(cache: &PublicCache, feed: &Feed, records: LocalRecords, cluster: Fingerprint) {
    let group = GroupId(feed.node().0);
    let objects = match records.read::<(([u8; 32], GroupId), Vec<FeedObject>)>(OBJECTS_RECORD) {
        // A box office that has enrolled again has a new group, and starts without a copy.
        Some((owner, objects)) if owner == (cluster.0, group) => objects,
        Some(_) | None => Vec::new(),
    };
    // Up to its heads the feed is complete, so an older object that it lacks was deleted.
    let heads = feed.heads();
    let mut lost = objects.clone();
    lost.retain(|object| heads.get(&object.group).is_none_or(|head| *head < object.version));
    FeedSink::take(cache, &lost);
    for object in lost {
        // The feed reports a deletion whose tombstone has been pruned only if it has the object.
        feed.publish(object.group, FeedVersion::default(), vec![object], false);
    }
    let sessions: Vec<EphemeralObject> = records.read(SESSIONS_RECORD).unwrap_or_default();
    let objects = objects.into_iter().map(|object| (object.key.clone(), object)).collect();
    cache.offline.get_or_init(|| OfflineCopy {
        records,
        group,
        cluster: cluster.0,
        saved: Mutex::new(SavedObjects { objects, sessions: sessions.clone(), inputs: None }),
        scope: Mutex::default(),
        sessions: Mutex::default(),
        session_changed: Notify::new(),
    });
    cache.take_fleeting(&sessions);
}

/// Returns whether the replica is the own group of a box office node.
#[must_use]
pub fn is_enabled(replica: &Replica) -> bool {
    replica.context().spread.offline.get().is_some_and(|copy| copy.group == replica.id())
}

/// Saves the copy after every change. Runs until dropped.
#[compile_once]
pub async fn run_save_worker(replica: Replica) {
    let Some(copy) = replica.context().spread.offline.get() else { return };
    let worker = replica.context().workers.register(None, "offline-copy");
    let start = || async {
        let mut changes = replica.context().spread.changes();
        loop {
            if save(&replica).await {
                worker.record_success();
            } else {
                worker.record_error();
            }
            sleep(SAVE_PAUSE).await;
            tokio::select! {
                _changed = changes.changed() => {}
                () = copy.session_changed.notified() => {}
                () = sleep(IDLE_INTERVAL) => {}
            }
        }
    };
    worker.run(start).await;
}

/// Brings the copy up to date, if it [is enabled](is_enabled). Logs a failure and returns `false`.
#[compile_once]
pub async fn save(replica: &Replica) -> bool {
    if !is_enabled(replica) {
        return true;
    }
    let result = try_save(replica).await;
    if let Err(error) = &result {
        tracing::error!(%error, "failed to save the data for selling offline; will retry");
    }
    result.is_ok()
}

/// Saves the copy before a step begins or completes a venue's move to this box office.
pub(crate) async fn prepare_for_step(replica: &Replica, step: &MigrationStep) {
    if !is_enabled(replica) {
        return;
    }
    if matches!(step.act, MigrationAction::Await { .. }) {
        // The source still sells during this step, so no buyer waits.
        let deadline = Instant::now() + FEED_TIMEOUT;
        while !has_received_move(replica, step.venue, step.epoch) && Instant::now() < deadline {
            sleep(FEED_POLL_INTERVAL).await;
        }
    }
    if matches!(step.act, MigrationAction::Await { .. } | MigrationAction::Settle(_)) {
        save(replica).await;
    }
}

/// Returns whether the feed has delivered a move, the earlier events and organizations, and the source's catalog.
fn has_received_move(replica: &Replica, venue: u32, epoch: u64) -> bool {
    let view = replica.context().views.current();
    let feed = replica.context().spread.feed();
    let (Some(placement), Some(feed)) = (view.placements().get(&venue), feed) else { return false };
    let heads = feed.heads();
    let object = feed.object(&feed_key(kind::PLACEMENT, venue.into()));
    let is_complete = heads.contains_key(&placement.group)
        && object.is_some_and(|object| heads.get(&DIRECTORY_GROUP) >= Some(&object.version));
    placement.epoch >= epoch || (placement.moving_to.is_some() && is_complete)
}

async fn try_save(replica: &Replica) -> io::Result<()> {
    let cache = Arc::clone(&replica.context().spread);
    cache.wait_until_loaded().await;
    // Until the replica has replayed its log, it may lack venues and performances whose objects must be kept.
    let may_prune = replica.is_leader();
    let venues = finish_arrivals(replica).and_then(|()| served_venues(replica)).map_err(io::Error::other)?;
    let write = move || cache.offline.get().map_or(Ok(()), |copy| copy.write(&cache, &venues, may_prune));
    tokio::task::spawn_blocking(rows_read::inherit(write)).await.map_err(io::Error::other)?
}

/// Routes a venue to this box office as soon as its ledger owns it. The source can no longer sell it, and the
/// directory's record of the finished move may not arrive before the box office goes offline.
fn finish_arrivals(replica: &Replica) -> Result<(), Failure> {
    let views = &replica.context().views;
    let group = replica.id();
    let view = views.current();
    for placement in view.placements().values() {
        if placement.moving_to == Some(group) && placement.takeover_in_progress().is_none() {
            let epoch = placement.epoch + 1;
            let state = replica.snapshot()?.ledger()?.migration_state(placement.venue)?;
            if state.ownership_epoch() == Some(epoch) {
                // Updates of the view hold this lock, so a newer placement cannot be overwritten.
                let _updates = replica.context().spread.taken.lock();
                if views.current().epoch_of_venue(placement.venue) < epoch {
                    let arrived = Placement { group, epoch, moving_to: None, ..*placement };
                    views.apply_changes(&[Change::Placement(arrived)]);
                }
            }
        }
    }
    Ok(())
}

/// Returns the venues that the group owns, is receiving, or runs a branch of.
fn served_venues(replica: &Replica) -> Result<BTreeSet<u32>, Failure> {
    let view = replica.context().views.current();
    let group = replica.id();
    let branches = replica.snapshot()?.ledger()?.hosted_branches(group.0 as u32)?;
    let mut venues: BTreeSet<u32> = branches.iter().map(|(branch, _name)| branch.venue()).collect();
    let placements = view.placements().values();
    let own = placements.filter(|placement| placement.group == group || placement.moving_to == Some(group));
    venues.extend(own.map(|placement| placement.venue));
    Ok(venues)
}

/// Returns whether an object belongs to the directory or to one of `venues`.
fn is_in_scope(key: &FeedKey, venues: &BTreeSet<u32>) -> bool {
    !(kind::VENUE..=kind::ORGANIZATION).contains(&key.kind) || belongs_to_venues(key, venues)
}

/// Adds the events and organizations of the venues and performances among `keys`.
fn needed_keys(cache: &PublicCache, mut keys: BTreeSet<FeedKey>) -> BTreeSet<FeedKey> {
    let catalog = cache.copy.read();
    let mut events = BTreeSet::new();
    let mut owners = BTreeSet::new();
    for key in &keys {
        match (key.kind, id_from_key(key)) {
            (kind::VENUE, Some(id)) => {
                owners.extend(catalog.venue(VenueId(id)).map(|venue| venue.stamp.owner))
            }
            (kind::PERFORMANCE, Some(id)) => {
                events.extend(
                    catalog.performance_or_draft(PerformanceId(id)).map(|performance| performance.event),
                );
            }
            _ => {}
        }
    }
    for id in events {
        owners.extend(catalog.event_or_draft(id).map(|event| event.stamp.owner));
        keys.insert(feed_key(kind::EVENT, id.0));
    }
    keys.extend(
        owners.into_iter().map(|owner| feed_key(kind::ORGANIZATION, OrganizationId::from_owner(owner).0)),
    );
    keys
}

impl OfflineCopy {
    pub(super) fn object(&self, key: &FeedKey) -> Option<FeedObject> {
        self.saved.lock().objects.get(key).cloned()
    }

    /// Records a changed object, and returns whether it can affect the copy. The caller holds the cache's lock.
    pub(super) fn track_change(&self, key: &FeedKey) -> bool {
        if let Some((venues, keys)) = self.scope.lock().as_mut()
            && is_in_scope(key, venues)
        {
            keys.insert(key.clone());
            return true;
        }
        matches!(key.kind, kind::EVENT | kind::ORGANIZATION)
    }

    /// Scans the cache only if the venues have changed.
    fn keys_in_scope(&self, cache: &PublicCache, venues: &BTreeSet<u32>) -> BTreeSet<FeedKey> {
        let cached = cache.taken.lock();
        let mut scope = self.scope.lock();
        if let Some((known, keys)) = scope.as_ref()
            && known == venues
        {
            return keys.clone();
        }
        let keys: BTreeSet<FeedKey> =
            cached.keys_where(|_any| true).filter(|key| is_in_scope(key, venues)).collect();
        *scope = Some((venues.clone(), keys.clone()));
        keys
    }

    /// Adds the objects about sessions to the next save.
    pub(super) fn record_sessions(&self, objects: &[EphemeralObject]) {
        let mut sessions = self.sessions.lock();
        for object in objects {
            if matches!(object.key.kind, kind::SESSION | kind::SESSION_ROLES)
                && sessions.get(&object.key).is_none_or(|known| known.seq < object.seq)
            {
                sessions.insert(object.key.clone(), object.clone());
                self.session_changed.notify_one();
            }
        }
    }

    /// Writes the records whose content has changed.
    fn write(&self, cache: &PublicCache, venues: &BTreeSet<u32>, may_prune: bool) -> io::Result<()> {
        let mut saved = self.saved.lock();
        self.sessions.lock().retain(|_key, object| !cache.is_expired(object));
        let sessions: Vec<EphemeralObject> = self.sessions.lock().values().cloned().collect();
        if sessions != saved.sessions {
            self.records.write(SESSIONS_RECORD, &sessions)?;
            saved.sessions = sessions;
        }
        let mut inputs = Some((cache.updates.load(Ordering::Acquire), venues.clone(), may_prune));
        if inputs == saved.inputs {
            return Ok(());
        }
        saved.inputs = None;
        let mut objects = if may_prune { BTreeMap::new() } else { saved.objects.clone() };
        for key in needed_keys(cache, self.keys_in_scope(cache, venues)) {
            let cached = cache.taken.lock().get(&key).copied();
            let Some(cached) = cached.filter(|cached| cached.group != self.group) else { continue };
            let previous = saved.objects.get(&key).cloned();
            let is_current = previous.as_ref().is_some_and(|object| object.version >= cached.version);
            let received = if is_current { None } else { cache.feed().and_then(|feed| feed.object(&key)) };
            // The feed stores a local replica's commit shortly after the cache has it.
            if !is_current && received.as_ref().is_none_or(|object| object.version < cached.version) {
                inputs = None;
            }
            if let Some(newest) = previous.into_iter().chain(received).max_by_key(|object| object.version) {
                objects.insert(key, newest);
            }
        }
        if objects != saved.objects {
            self.records
                .write(OBJECTS_RECORD, &((self.cluster, self.group), objects.values().collect::<Vec<_>>()))?;
            saved.objects = objects;
        }
        saved.inputs = inputs;
        Ok(())
    }
}
