//! The version of every cached object, including deleted ones.

use std::collections::BTreeMap;

use marquee_ledger::store::packed_map::PackedMap;
use marquee_replication::GroupId;
use marquee_replication::feed::{FeedKey, FeedVersion};

use super::{feed_key, id_from_key, kind};

#[derive(Clone, Copy)]
pub(super) struct CachedVersion {
    pub(super) version: FeedVersion,
    pub(super) group: GroupId,
    pub(super) is_gone: bool,
}

#[derive(Default)]
pub(super) struct CachedVersions {
    /// Most objects are performances. Their ids take much less memory than their feed keys.
    performances: PackedMap<u128, CachedVersion>,
    others: BTreeMap<FeedKey, CachedVersion>,
}

impl CachedVersions {
    pub(super) fn get(&self, key: &FeedKey) -> Option<&CachedVersion> {
        match performance_id(key) {
            Some(id) => self.performances.get(&id),
            None => self.others.get(key),
        }
    }

    pub(super) fn insert(&mut self, key: FeedKey, cached: CachedVersion) {
        match performance_id(&key) {
            Some(id) => self.performances.insert(id, cached),
            None => self.others.insert(key, cached),
        };
    }

    pub(super) fn remove(&mut self, key: &FeedKey) -> Option<CachedVersion> {
        match performance_id(key) {
            Some(id) => self.performances.remove(&id),
            None => self.others.remove(key),
        }
    }

    /// Iterates over the keys whose version matches, with those of performances last.
    pub(super) fn keys_where(
        &self,
        matches: impl Fn(&CachedVersion) -> bool + Copy,
    ) -> impl Iterator<Item = FeedKey> {
        let others = self.others.iter().filter(move |entry| matches(entry.1));
        let performances = self.performances.iter().filter(move |entry| matches(&entry.1));
        others
            .map(|entry| entry.0.clone())
            .chain(performances.map(|entry| feed_key(kind::PERFORMANCE, entry.0)))
    }
}

fn performance_id(key: &FeedKey) -> Option<u128> {
    id_from_key(key).filter(|_id| key.kind == kind::PERFORMANCE)
}
