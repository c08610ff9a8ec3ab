//! An ordered map for the in-memory indexes that have an entry for every performance.
//!
//! Ids and times mostly arrive in ascending order, which leaves the nodes of a `BTreeMap` half empty. This map stores
//! sorted chunks with little spare capacity, so it needs about half the memory.

use std::ops::{Bound, RangeBounds};

/// An insertion moves at most this many entries.
const CHUNK_LEN_MAX: usize = 128;

/// The index of a chunk, and an index within it.
type Position = (usize, usize);

/// An ordered map that uses little more memory than its entries.
#[derive(Debug, Clone)]
pub struct PackedMap<K, V> {
    /// In key order. No chunk is empty.
    chunks: Vec<Vec<(K, V)>>,
}

impl<K, V> Default for PackedMap<K, V> {
    fn default() -> Self {
        Self { chunks: Vec::new() }
    }
}

impl<K: Ord, V> PackedMap<K, V> {
    /// Returns whether the map has no entries.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.chunks.is_empty()
    }

    /// Looks up the value of a key.
    #[must_use]
    pub fn get(&self, key: &K) -> Option<&V> {
        let (chunk, index) = self.find(key).ok()?;
        Some(&self.chunks[chunk][index].1)
    }

    /// Stores a value, and returns the one that it replaces.
    pub fn insert(&mut self, key: K, value: V) -> Option<V> {
        let (chunk, index) = match self.find(&key) {
            Ok((chunk, index)) => return Some(std::mem::replace(&mut self.chunks[chunk][index].1, value)),
            Err(position) => position,
        };
        let Some(entries) = self.chunks.get_mut(chunk) else {
            self.chunks = vec![vec![(key, value)]];
            return None;
        };
        if entries.len() == entries.capacity() {
            entries.reserve_exact(entries.len() / 8 + 1);
        }
        entries.insert(index, (key, value));
        if entries.len() == CHUNK_LEN_MAX {
            let upper = entries.split_off(CHUNK_LEN_MAX / 2);
            // `shrink_to_fit` would let the allocator keep the whole allocation.
            let mut lower = Vec::with_capacity(entries.len());
            lower.append(entries);
            *entries = lower;
            self.chunks.insert(chunk + 1, upper);
        }
        None
    }

    /// Removes an entry, and returns its value.
    pub fn remove(&mut self, key: &K) -> Option<V> {
        let (chunk, index) = self.find(key).ok()?;
        let (_key, value) = self.chunks[chunk].remove(index);
        if self.chunks[chunk].is_empty() {
            self.chunks.remove(chunk);
        }
        Some(value)
    }

    /// Iterates over all entries in key order.
    pub fn iter(&self) -> impl DoubleEndedIterator<Item = &(K, V)> {
        self.chunks.iter().flatten()
    }

    /// Iterates over all keys in order.
    pub fn keys(&self) -> impl DoubleEndedIterator<Item = &K> {
        self.iter().map(|(key, _value)| key)
    }

    /// Iterates over the entries in a range of keys. A reversed range is empty.
    pub fn range(&self, keys: impl RangeBounds<K>) -> impl DoubleEndedIterator<Item = &(K, V)> {
        let start = match keys.start_bound() {
            Bound::Included(first) => self.partition_point(|key| key < first),
            Bound::Excluded(before) => self.partition_point(|key| key <= before),
            Bound::Unbounded => (0, 0),
        };
        let end = start.max(match keys.end_bound() {
            Bound::Included(last) => self.partition_point(|key| key <= last),
            Bound::Excluded(after) => self.partition_point(|key| key < after),
            Bound::Unbounded => self.partition_point(|_key| true),
        });
        (start.0..self.chunks.len().min(end.0 + 1)).flat_map(move |chunk| {
            let entries = &self.chunks[chunk];
            let from = if chunk == start.0 { start.1 } else { 0 };
            let until = if chunk == end.0 { end.1 } else { entries.len() };
            &entries[from..until]
        })
    }

    /// Returns the position of a key, or else the position at which to insert it.
    fn find(&self, key: &K) -> Result<Position, Position> {
        let (chunk, index) = self.partition_point(|other| other < key);
        let entry = self.chunks.get(chunk).and_then(|entries| entries.get(index));
        if entry.is_some_and(|entry| entry.0 == *key) { Ok((chunk, index)) } else { Err((chunk, index)) }
    }

    /// Returns the position of the first key for which `is_before` is false, or else the end of the last chunk.
    fn partition_point(&self, is_before: impl Fn(&K) -> bool) -> Position {
        let ends_before = |entries: &Vec<(K, V)>| is_before(&entries[entries.len() - 1].0);
        let Some((last, others)) = self.chunks.split_last() else { return (0, 0) };
        if ends_before(last) {
            return (others.len(), last.len());
        }
        let chunk = others.partition_point(ends_before);
        (chunk, self.chunks[chunk].partition_point(|entry| is_before(&entry.0)))
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;
    use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};

    use super::*;

    fn random_key(seed: u64) -> u64 {
        BuildHasherDefault::<DefaultHasher>::new().hash_one(seed) % 1_000
    }

    #[test]
    fn behaves_like_a_btree_map_while_growing_and_emptying() {
        let mut packed = PackedMap::default();
        let mut model = BTreeMap::new();
        let bounds = |key| [Bound::Included(key), Bound::Excluded(key), Bound::Unbounded];
        for step in 0..4_000 {
            let key = if step < 3_000 { random_key(step) } else { step * 7 % 1_000 };
            assert_eq!(packed.get(&key), model.get(&key));
            if step < 3_000 && step % 4 > 0 {
                assert_eq!(packed.insert(key, step), model.insert(key, step));
            } else {
                assert_eq!(packed.remove(&key), model.remove(&key));
            }
            let range = (bounds(key)[step as usize % 3], bounds(random_key(!step))[step as usize / 3 % 3]);
            let expected = model.keys().filter(|key| range.contains(*key));
            assert!(packed.range(range).map(|entry| &entry.0).eq(expected.clone()), "step {step}");
            assert_eq!(packed.range(range).next_back().map(|entry| &entry.0), expected.max());
        }
        assert!(packed.is_empty());
    }

    #[test]
    fn spare_capacity_is_small_in_any_insertion_order() {
        let orders: [fn(u64) -> u64; 3] = [|step| step, |step| !step, random_key];
        for key_at in orders {
            let mut packed = PackedMap::default();
            for step in 0..2_000 {
                packed.insert(key_at(step), ());
            }
            let capacity: usize = packed.chunks.iter().map(Vec::capacity).sum();
            assert!(capacity <= packed.keys().count() * 9 / 8);
        }
    }
}
