//! Ephemeral objects: held in memory only, last write wins, and broadcast at most once a second.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use tokio::time::Instant;

use super::object::{EphemeralObject, FeedKey};
use super::summary::key_bucket;
use crate::hash_buckets::{BucketHashes, FnvHasher, is_in_mask};
use crate::identity::GroupId;

/// The minimum interval between broadcasts of one object.
const BROADCAST_INTERVAL: Duration = Duration::from_secs(1);
/// The maximum number of objects held.
const OBJECTS_MAX: usize = 200_000;

type EphemeralKey = (GroupId, FeedKey);

struct EphemeralEntry {
    object: EphemeralObject,
    told_at: Option<Instant>,
}

/// The ephemeral objects known to this node.
#[derive(Default)]
pub(super) struct EphemeralObjects {
    entries: BTreeMap<EphemeralKey, EphemeralEntry>,
    /// Locally published objects that have not been broadcast yet.
    untold: BTreeSet<EphemeralKey>,
    buckets: BucketHashes,
}

impl EphemeralObjects {
    /// Stores and returns the objects that are newer than the known ones.
    pub(super) fn insert_newer(&mut self, objects: Vec<EphemeralObject>) -> Vec<EphemeralObject> {
        objects
            .into_iter()
            .filter(|object| object.is_within_limits() && self.insert_if_newer(object))
            .collect()
    }

    fn insert_if_newer(&mut self, object: &EphemeralObject) -> bool {
        let place = (object.group, object.key.clone());
        let bucket = key_bucket(object.group, &object.key);
        let told_at = match self.entries.get(&place) {
            Some(entry) if entry.object.seq >= object.seq => return false,
            Some(entry) => {
                self.buckets.toggle_hash(bucket, hash_object(&entry.object));
                entry.told_at
            }
            None if self.entries.len() >= OBJECTS_MAX => return false,
            None => None,
        };
        self.buckets.toggle_hash(bucket, hash_object(object));
        self.entries.insert(place, EphemeralEntry { object: object.clone(), told_at });
        true
    }

    /// Stores locally published objects and queues them for broadcast.
    pub(super) fn publish(&mut self, objects: Vec<EphemeralObject>) -> Vec<EphemeralObject> {
        let accepted = self.insert_newer(objects);
        self.untold.extend(accepted.iter().map(|object| (object.group, object.key.clone())));
        accepted
    }

    /// Dequeues the objects that are due for broadcast.
    pub(super) fn take_due_broadcasts(&mut self, now: Instant) -> Vec<EphemeralObject> {
        let mut due = Vec::new();
        self.untold.retain(|place| {
            let Some(entry) = self.entries.get_mut(place) else { return false };
            let is_due = entry.told_at.is_none_or(|told_at| told_at + BROADCAST_INTERVAL <= now);
            if is_due {
                entry.told_at = Some(now);
                due.push(entry.object.clone());
            }
            !is_due
        });
        due
    }

    /// Returns when the next broadcast is due.
    pub(super) fn next_broadcast_at(&self) -> Option<Instant> {
        let told_at = |place: &EphemeralKey| self.entries.get(place)?.told_at;
        self.untold
            .iter()
            .map(|place| told_at(place).map_or_else(Instant::now, |at| at + BROADCAST_INTERVAL))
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
    use bytes::Bytes;

    use super::*;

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
}
