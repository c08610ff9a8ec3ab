//! Ephemeral objects: held in memory only, last write wins, and broadcast at most once a second.
//!
//! Each node decides by itself when an object [has expired](FeedSink::is_expired). Messages carry no expiry
//! time, so versions that never expire objects can be in the same cluster.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use tokio::time::Instant;

use super::object::{EphemeralObject, FeedKey, FeedSink};
use super::summary::key_bucket;
use crate::hash_buckets::{BucketHashes, FnvHasher, is_in_mask};
use crate::identity::GroupId;

/// The minimum interval between broadcasts of one object.
const BROADCAST_INTERVAL: Duration = Duration::from_secs(1);
/// The maximum number of objects held. A full table evicts the least recently updated quarter.
const OBJECTS_MAX: usize = 200_000;
/// The minimum interval between scans for expired objects.
const EXPIRY_SCAN_INTERVAL: Duration = Duration::from_secs(60);

type EphemeralKey = (GroupId, FeedKey);

struct EphemeralEntry {
    object: EphemeralObject,
    broadcast_at: Option<Instant>,
    /// The value of [`EphemeralObjects::updates`] when the object was stored.
    update: u64,
}

/// The ephemeral objects known to this node.
#[derive(Default)]
pub(super) struct EphemeralObjects {
    entries: BTreeMap<EphemeralKey, EphemeralEntry>,
    /// Locally published objects that have not been broadcast yet.
    unbroadcast: BTreeSet<EphemeralKey>,
    buckets: BucketHashes,
    /// The number of objects stored so far, including replacements.
    updates: u64,
    /// The sinks that decide which objects have expired.
    sinks: Vec<Arc<dyn FeedSink>>,
    scanned_at: Option<Instant>,
}

impl EphemeralObjects {
    /// Lets `sink` declare objects expired.
    pub(super) fn expire_by(&mut self, sink: Arc<dyn FeedSink>) {
        self.sinks.push(sink);
    }

    /// Removes expired objects, unless the last scan was recent.
    pub(super) fn remove_expired(&mut self, now: Instant) {
        if self.scanned_at.is_none_or(|at| at + EXPIRY_SCAN_INTERVAL <= now) {
            self.scanned_at = Some(now);
            let sinks = self.sinks.clone();
            self.remove_if(|entry| is_expired(&sinks, &entry.object));
        }
    }

    fn evict_oldest(&mut self) {
        let mut updates: Vec<u64> = self.entries.values().map(|entry| entry.update).collect();
        let evicted = updates.len() / 4;
        let oldest_kept = *updates.select_nth_unstable(evicted).1;
        self.remove_if(|entry| entry.update < oldest_kept);
        tracing::warn!(
            evicted,
            "the feed's table of ephemeral objects is full; evicted the oldest, which nodes that start \
             later may not receive"
        );
    }

    fn remove_if(&mut self, is_removed: impl Fn(&EphemeralEntry) -> bool) {
        let buckets = &mut self.buckets;
        self.entries.retain(|(group, key), entry| {
            let is_removed = is_removed(entry);
            if is_removed {
                buckets.toggle_hash(key_bucket(*group, key), hash_object(&entry.object));
            }
            !is_removed
        });
    }

    /// Stores and returns the objects that are newer than the known ones and have not expired.
    pub(super) fn insert_newer(&mut self, objects: Vec<EphemeralObject>) -> Vec<EphemeralObject> {
        objects
            .into_iter()
            .filter(|object| object.is_within_limits() && self.insert_if_newer(object))
            .collect()
    }

    fn insert_if_newer(&mut self, object: &EphemeralObject) -> bool {
        if is_expired(&self.sinks, object) {
            return false;
        }
        let place = (object.group, object.key.clone());
        let bucket = key_bucket(object.group, &object.key);
        if self.entries.len() >= OBJECTS_MAX && !self.entries.contains_key(&place) {
            self.evict_oldest();
        }
        let broadcast_at = match self.entries.get(&place) {
            Some(entry) if entry.object.seq >= object.seq => return false,
            Some(entry) => {
                self.buckets.toggle_hash(bucket, hash_object(&entry.object));
                entry.broadcast_at
            }
            None => None,
        };
        self.buckets.toggle_hash(bucket, hash_object(object));
        self.updates += 1;
        self.entries
            .insert(place, EphemeralEntry { object: object.clone(), broadcast_at, update: self.updates });
        true
    }

    /// Stores locally published objects and queues them for broadcast.
    pub(super) fn publish(&mut self, objects: Vec<EphemeralObject>) -> Vec<EphemeralObject> {
        let accepted = self.insert_newer(objects);
        self.unbroadcast.extend(accepted.iter().map(|object| (object.group, object.key.clone())));
        accepted
    }

    /// Dequeues the objects that are due for broadcast.
    pub(super) fn take_due_broadcasts(&mut self, now: Instant) -> Vec<EphemeralObject> {
        let mut due = Vec::new();
        self.unbroadcast.retain(|place| {
            let Some(entry) = self.entries.get_mut(place) else { return false };
            let is_due =
                entry.broadcast_at.is_none_or(|broadcast_at| broadcast_at + BROADCAST_INTERVAL <= now);
            if is_due {
                entry.broadcast_at = Some(now);
                due.push(entry.object.clone());
            }
            !is_due
        });
        due
    }

    /// Returns when the next broadcast is due.
    pub(super) fn next_broadcast_at(&self) -> Option<Instant> {
        let broadcast_at = |place: &EphemeralKey| self.entries.get(place)?.broadcast_at;
        self.unbroadcast
            .iter()
            .map(|place| broadcast_at(place).map_or_else(Instant::now, |at| at + BROADCAST_INTERVAL))
            .min()
    }

    pub(super) fn all(&self) -> Vec<EphemeralObject> {
        self.entries.values().map(|entry| entry.object.clone()).collect()
    }

    /// Returns the objects in the buckets selected by this bitmask.
    pub(super) fn objects_in_buckets(&self, buckets: u64) -> Vec<EphemeralObject> {
        let is_asked = |object: &&EphemeralObject| is_in_mask(buckets, key_bucket(object.group, &object.key));
        self.entries.values().map(|entry| &entry.object).filter(is_asked).cloned().collect()
    }

    pub(super) fn bucket_hashes(&self) -> &BucketHashes {
        &self.buckets
    }
}

fn is_expired(sinks: &[Arc<dyn FeedSink>], object: &EphemeralObject) -> bool {
    sinks.iter().any(|sink| sink.is_expired(object))
}

fn hash_object(object: &EphemeralObject) -> u32 {
    let (term, number) = object.seq;
    FnvHasher::new()
        .add_u64(object.group.0)
        .add_bytes(&object.key.id)
        .add_u64(term)
        .add_u64(number)
        .finish_u32()
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicU64, Ordering};

    use bytes::Bytes;

    use super::*;
    use crate::feed::FeedObject;

    /// Expires the objects whose sequence number is below its own.
    struct ExpiresBelow(AtomicU64);

    impl FeedSink for ExpiresBelow {
        fn take(&self, _objects: &[FeedObject]) {}

        fn take_fleeting(&self, _objects: &[EphemeralObject]) {}

        fn is_expired(&self, object: &EphemeralObject) -> bool {
            object.seq.1 < self.0.load(Ordering::Relaxed)
        }
    }

    fn sample_object(id: &'static str, number: u64) -> EphemeralObject {
        EphemeralObject {
            group: GroupId(1),
            key: FeedKey { kind: 9, id: Bytes::from_static(id.as_bytes()) },
            seq: (1, number),
            body: Bytes::from(number.to_string()),
        }
    }

    #[test]
    fn last_write_wins_and_is_broadcast_once_a_second() {
        let start = Instant::now();
        let mut objects = EphemeralObjects::default();
        assert_eq!(objects.publish(vec![sample_object("a", 2)]).len(), 1);
        assert_eq!(objects.publish(vec![sample_object("a", 1)]).len(), 0);
        assert_eq!(objects.take_due_broadcasts(start), [sample_object("a", 2)]);
        objects.publish(vec![sample_object("a", 3)]);
        objects.publish(vec![sample_object("a", 4)]);
        assert_eq!(objects.take_due_broadcasts(start), []);
        assert_eq!(objects.next_broadcast_at(), Some(start + BROADCAST_INTERVAL));
        assert_eq!(objects.take_due_broadcasts(start + BROADCAST_INTERVAL), [sample_object("a", 4)]);
    }

    #[test]
    fn nodes_with_the_same_objects_have_the_same_buckets() {
        let mut here = EphemeralObjects::default();
        here.insert_newer(vec![sample_object("a", 1), sample_object("b", 1), sample_object("a", 2)]);
        let mut there = EphemeralObjects::default();
        there.insert_newer(vec![sample_object("b", 1), sample_object("a", 2)]);
        assert_eq!(here.bucket_hashes(), there.bucket_hashes());
        there.insert_newer(vec![sample_object("b", 2)]);
        let differing = here.bucket_hashes().diff_mask(&there.bucket_hashes().encode()).unwrap();
        assert_eq!(there.objects_in_buckets(differing), [sample_object("b", 2)]);
    }

    #[test]
    fn expired_object_is_removed_and_a_peer_cannot_bring_it_back() {
        let sink = Arc::new(ExpiresBelow(AtomicU64::new(0)));
        let mut objects = EphemeralObjects::default();
        objects.expire_by(Arc::clone(&sink) as _);
        objects.insert_newer(vec![sample_object("a", 1), sample_object("b", 5)]);
        sink.0.store(2, Ordering::Relaxed);
        objects.remove_expired(Instant::now());
        assert_eq!(objects.insert_newer(vec![sample_object("a", 1)]), []);
        assert_eq!(objects.all(), [sample_object("b", 5)]);
        let mut restarted = EphemeralObjects::default();
        restarted.insert_newer(vec![sample_object("b", 5)]);
        assert_eq!(objects.bucket_hashes(), restarted.bucket_hashes());
    }

    #[test]
    fn full_table_evicts_the_least_recently_updated_objects() {
        let nth = |nth: usize, number| EphemeralObject {
            key: FeedKey { kind: 9, id: Bytes::from(nth.to_string()) },
            ..sample_object("", number)
        };
        let mut objects = EphemeralObjects::default();
        objects.insert_newer((0..OBJECTS_MAX).map(|id| nth(id, 1)).collect());
        assert_eq!(objects.insert_newer(vec![nth(0, 2), nth(OBJECTS_MAX, 1)]).len(), 2);
        let has = |id| objects.entries.contains_key(&(GroupId(1), nth(id, 1).key));
        assert_eq!((has(0), has(1), has(OBJECTS_MAX)), (true, false, true));
    }
}
