//! In-memory index from recent idempotency keys to their journal rows.

use std::collections::HashMap;

/// Position of a row in the journal.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct RowLocation {
    pub(super) index: u64,
    pub(super) chunk: u32,
    pub(super) offset: u32,
}

/// The key index: two fixed-size generations. When the young generation fills up, the old one is dropped.
///
/// The set of indexed keys depends only on the number of keyed rows in the journal, not on when the process
/// started, because all replicas must agree on whether a request is a retry. The maps are never iterated, so
/// hash order cannot affect results.
pub(super) struct KeyIndex {
    generation_len: u64,
    young: HashMap<SplitKey, RowLocation>,
    old: HashMap<SplitKey, RowLocation>,
    /// Total number of journal rows that have an idempotency key.
    rows: u64,
}

// A `u128` split in halves. With 8-byte alignment, a map entry takes 32 bytes instead of 48.
type SplitKey = (u64, u64);

const fn split_u128(id: u128) -> SplitKey {
    ((id >> 64) as u64, id as u64)
}

impl KeyIndex {
    /// Creates an index that retains between `keys_max / 2` and `keys_max` of the most recent keys.
    pub(super) fn new(keys_max: usize) -> Self {
        let generation_len = (keys_max as u64 / 2).max(1);
        Self { generation_len, young: HashMap::new(), old: HashMap::new(), rows: 0 }
    }

    pub(super) const fn keyed_row_count(&self) -> u64 {
        self.rows
    }

    pub(super) fn find(&self, id: u128) -> Option<RowLocation> {
        let id = split_u128(id);
        self.young.get(&id).or_else(|| self.old.get(&id)).copied()
    }

    /// Indexes the idempotency key of a row that was just appended to the journal.
    pub(super) fn push(&mut self, id: u128, at: RowLocation) {
        self.young.insert(split_u128(id), at);
        self.rows += 1;
        if self.rows.is_multiple_of(self.generation_len) {
            std::mem::swap(&mut self.young, &mut self.old);
            // Clear instead of replacing, so the next generation reuses the allocation.
            self.young.clear();
        }
    }

    /// Empties the index for a journal in which `rows` rows have an idempotency key. Returns the zero-based
    /// number of the first such row that the caller must reinsert.
    pub(super) fn reset(&mut self, rows: u64) -> u64 {
        self.young.clear();
        self.old.clear();
        self.rows = rows;
        (rows / self.generation_len).saturating_sub(1) * self.generation_len
    }

    /// Reinserts a key while the index is rebuilt. `number` is the row's zero-based position among all rows
    /// that have a key.
    pub(super) fn restore(&mut self, number: u64, id: u128, at: RowLocation) {
        let young = number / self.generation_len == self.rows / self.generation_len;
        let generation = if young { &mut self.young } else { &mut self.old };
        generation.insert(split_u128(id), at);
    }
}
