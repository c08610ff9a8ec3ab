//! A bounded cache for place lookups.

use std::collections::HashMap;
use std::hash::Hash;

use parking_lot::Mutex;

/// Holds at most `2 * GENERATION_SIZE` entries. When the recent generation is full, it replaces the older
/// one, which evicts the entries that were not used in the meantime.
pub(super) struct BoundedCache<K, V, const GENERATION_SIZE: usize> {
    /// The recent generation, then the older one.
    generations: Mutex<[HashMap<K, V>; 2]>,
}

impl<K, V, const GENERATION_SIZE: usize> Default for BoundedCache<K, V, GENERATION_SIZE> {
    fn default() -> Self {
        Self { generations: Mutex::new([HashMap::new(), HashMap::new()]) }
    }
}

impl<K: Eq + Hash, V: Clone, const GENERATION_SIZE: usize> BoundedCache<K, V, GENERATION_SIZE> {
    /// Returns the value for `key`. On a miss, calls `compute` without holding the lock.
    pub(super) fn get_or_compute(&self, key: K, compute: impl FnOnce() -> V) -> V {
        let older = {
            let mut generations = self.generations.lock();
            if let Some(value) = generations[0].get(&key) {
                return value.clone();
            }
            generations[1].remove(&key)
        };
        let value = older.unwrap_or_else(compute);
        let mut generations = self.generations.lock();
        if generations[0].len() >= GENERATION_SIZE {
            generations.swap(0, 1);
            generations[0].clear();
        }
        generations[0].insert(key, value.clone());
        value
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn entries_in_use_stay_and_others_are_evicted() {
        let cache: BoundedCache<u32, &str, 4> = BoundedCache::default();
        assert_eq!(cache.get_or_compute(0, || "first"), "first");
        for key in 1..20 {
            assert_eq!(cache.get_or_compute(key, || "first"), "first");
            assert_eq!(cache.get_or_compute(0, || "second"), "first");
        }
        assert_eq!(cache.get_or_compute(1, || "second"), "second");
    }
}
