//! A bounded store of records, indexed by number and by idempotency key.

use std::{
    collections::{HashMap, VecDeque},
    sync::Arc,
};

/// Records numbered in arrival order. When the store is full, the oldest is evicted with its key.
pub(super) struct BoundedStore<T> {
    /// The number of the oldest retained record.
    first: u64,
    records: VecDeque<(Arc<str>, T)>,
    by_key: HashMap<Arc<str>, u64>,
    capacity: usize,
}

impl<T> BoundedStore<T> {
    pub(super) fn new(capacity: usize) -> Self {
        Self { first: 0, records: VecDeque::new(), by_key: HashMap::new(), capacity: capacity.max(1) }
    }

    /// Returns the number of the next record.
    pub(super) fn next_number(&self) -> u64 {
        self.first + self.records.len() as u64
    }

    pub(super) fn number_for_key(&self, key: &str) -> Option<u64> {
        self.by_key.get(key).copied()
    }

    pub(super) fn get(&self, number: u64) -> Option<&T> {
        let place = usize::try_from(number.checked_sub(self.first)?).ok()?;
        self.records.get(place).map(|(_, record)| record)
    }

    pub(super) fn get_mut(&mut self, number: u64) -> Option<&mut T> {
        let place = usize::try_from(number.checked_sub(self.first)?).ok()?;
        self.records.get_mut(place).map(|(_, record)| record)
    }

    /// Returns the number of the record to evict, if the store is full.
    pub(super) fn next_to_evict(&self) -> Option<u64> {
        (self.records.len() == self.capacity).then_some(self.first)
    }

    /// Removes the oldest record and its key.
    pub(super) fn remove_oldest(&mut self) -> Option<T> {
        let (key, record) = self.records.pop_front()?;
        self.by_key.remove(&key);
        self.first += 1;
        Some(record)
    }

    /// Adds a record. The caller must have made room and checked that the key is unused.
    pub(super) fn push(&mut self, key: Arc<str>, record: T) -> u64 {
        assert!(self.next_to_evict().is_none(), "the caller must evict a record first");
        debug_assert!(!self.by_key.contains_key(&key), "the key is already in use");
        let number = self.next_number();
        self.by_key.insert(Arc::clone(&key), number);
        self.records.push_back((key, record));
        number
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn eviction_frees_key_and_numbers_are_not_reused() {
        let mut shelf = BoundedStore::new(2);
        for (number, key) in ["a", "b", "c"].into_iter().enumerate() {
            shelf.next_to_evict().and_then(|_| shelf.remove_oldest());
            assert_eq!(shelf.push(key.into(), key), number as u64);
        }
        assert_eq!((shelf.number_for_key("a"), shelf.get(0)), (None, None));
        assert_eq!((shelf.number_for_key("b"), shelf.get(1)), (Some(1), Some(&"b")));
        assert_eq!((shelf.next_to_evict(), shelf.next_number()), (Some(1), 3));
        assert_eq!(shelf.get(3), None);
        assert_eq!(shelf.remove_oldest(), Some("b"));
        assert_eq!(shelf.push("a".into(), "again"), 3);
        assert_eq!(shelf.number_for_key("a"), Some(3));
    }
}
