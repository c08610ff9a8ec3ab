//! In-memory index from recent idempotency keys to their approximate position in the journal.
//!
//! The index holds a 48-bit fingerprint of each key and the number of its *span*, a run of consecutive keyed
//! rows. The journal compares the full key with the rows of that span, so fingerprint collisions cannot affect
//! results.

use std::collections::hash_map::Entry;
use std::collections::{BTreeSet, HashMap};

/// Position of a row in the journal.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct RowLocation {
    pub(super) index: u64,
    pub(super) chunk: u32,
    pub(super) offset: u32,
}

pub(super) type Fingerprint = [u8; 6];

/// Hashes a key's id. Checkpoints store the result, so a change needs a new name for their table.
pub(super) const fn fingerprint(id: u128) -> Fingerprint {
    const MULTIPLIER: u64 = 0x9e37_79b9_7f4a_7c15;
    let folded = id as u64 ^ ((id >> 64) as u64).wrapping_mul(MULTIPLIER);
    let [a, b, c, d, e, f, _, _] = folded.wrapping_mul(MULTIPLIER).to_be_bytes();
    [a, b, c, d, e, f]
}

/// The key index: two fixed-size generations. When the young generation fills up, the old one is dropped.
///
/// The set of indexed keys depends only on the number of keyed rows in the journal, not on when the process
/// started, because all replicas must agree on whether a request is a retry. The maps are never iterated, so
/// hash order cannot affect results.
pub(super) struct KeyIndex {
    generation_len: u64,
    young: Generation,
    old: Generation,
    /// Total number of journal rows that have an idempotency key.
    rows: u64,
    /// The keys since the last checkpoint: each one's fingerprint, and its location if it starts a span.
    unsaved: Vec<u8>,
    /// Zero-based number of the first key in `unsaved`.
    unsaved_from: u64,
}

#[derive(Default)]
struct Generation {
    /// The keys from checkpoints.
    restored: RestoredKeys,
    /// The first span that contains each fingerprint, among the keys that were added later.
    spans: HashMap<Fingerprint, u16>,
    /// Later spans that contain a fingerprint of `spans`.
    collisions: BTreeSet<(Fingerprint, u16)>,
    /// The first row of each span.
    starts: Vec<RowLocation>,
}

impl Generation {
    /// Clears instead of replacing, so that the next generation reuses the allocations. Only startup needs
    /// `restored`, so it is freed.
    fn clear(&mut self) {
        self.restored = RestoredKeys::default();
        self.spans.clear();
        self.collisions.clear();
        self.starts.clear();
    }

    fn candidates(&self, key: Fingerprint) -> impl Iterator<Item = RowLocation> {
        let later = self.collisions.range((key, 0)..=(key, u16::MAX)).map(|(_key, span)| span);
        let added = self.spans.get(&key).into_iter().chain(later).copied();
        self.restored.spans(key).chain(added).map(move |span| self.starts[usize::from(span)])
    }

    /// Returns the span of the next key. `start` is its location if it starts a new span.
    fn next_span(&mut self, start: Option<RowLocation>) -> u16 {
        self.starts.extend(start);
        // The cast is safe: see `KeyIndex::span_len`.
        (self.starts.len() - 1) as u16
    }
}

/// A read-only set of keys that is several times faster to build than a hash map, which shortens startup.
#[derive(Default)]
struct RestoredKeys {
    /// Values of [`pack`]. They are in ascending order after [`sort`](Self::sort).
    keys: Vec<u64>,
    /// The position of each bucket in `keys`, followed by the end of the last bucket.
    offsets: Vec<usize>,
}

impl RestoredKeys {
    /// Average number of keys in a bucket.
    const BUCKET_LEN: usize = 16;

    /// Maps a key to one of `buckets` equal ranges of fingerprints.
    const fn bucket(packed: u64, buckets: usize) -> usize {
        (((packed >> u16::BITS) as u128 * buckets as u128) >> (u64::BITS - u16::BITS)) as usize
    }

    /// Distributes the keys to their buckets with a counting sort, then sorts each bucket.
    fn sort(&mut self) {
        let buckets = self.keys.len().div_ceil(Self::BUCKET_LEN);
        let mut offsets = vec![0; buckets + 1];
        for packed in &self.keys {
            offsets[Self::bucket(*packed, buckets)] += 1;
        }
        let mut end = 0;
        for offset in &mut offsets {
            end += *offset;
            *offset = end;
        }
        // Filling a bucket from its end moves its offset to its start.
        let mut keys = vec![0; self.keys.len()];
        for packed in &self.keys {
            let offset = &mut offsets[Self::bucket(*packed, buckets)];
            *offset -= 1;
            keys[*offset] = *packed;
        }
        for bounds in offsets.windows(2) {
            keys[bounds[0]..bounds[1]].sort_unstable();
        }
        *self = Self { keys, offsets };
    }

    /// Returns the spans that contain a fingerprint, in ascending order.
    fn spans(&self, key: Fingerprint) -> impl Iterator<Item = u16> {
        let first = pack(key, 0);
        let last = pack(key, u16::MAX);
        let bucket = Self::bucket(first, self.offsets.len().saturating_sub(1));
        let keys: &[u64] = match self.offsets.get(bucket..bucket + 2) {
            Some(bounds) => &self.keys[bounds[0]..bounds[1]],
            None => &[],
        };
        let from = keys.partition_point(|packed| *packed < first);
        keys[from..].iter().take_while(move |packed| **packed <= last).map(|packed| *packed as u16)
    }
}

/// Combines a fingerprint, in the high bits, with a span number.
const fn pack(key: Fingerprint, span: u16) -> u64 {
    let [a, b, c, d, e, f] = key;
    let [g, h] = span.to_be_bytes();
    u64::from_be_bytes([a, b, c, d, e, f, g, h])
}

impl KeyIndex {
    /// Creates an index that retains between `keys_max / 2` and `keys_max` of the most recent keys.
    pub(super) fn new(keys_max: usize) -> Self {
        Self {
            generation_len: (keys_max as u64 / 2).max(1),
            young: Generation::default(),
            old: Generation::default(),
            rows: 0,
            unsaved: Vec::new(),
            unsaved_from: 0,
        }
    }

    pub(super) const fn keyed_row_count(&self) -> u64 {
        self.rows
    }

    pub(super) const fn generation_len(&self) -> u64 {
        self.generation_len
    }

    /// Returns the number of keyed rows in a span, chosen so that span numbers fit in 16 bits.
    pub(super) const fn span_len(&self) -> u64 {
        self.generation_len.div_ceil(1 << u16::BITS)
    }

    /// Returns the zero-based number of the oldest indexed key.
    pub(super) const fn oldest(&self) -> u64 {
        (self.rows / self.generation_len).saturating_sub(1) * self.generation_len
    }

    /// Returns the first row of each span that contains a key with the fingerprint of `id`.
    pub(super) fn candidates(&self, id: u128) -> impl Iterator<Item = RowLocation> {
        let key = fingerprint(id);
        self.young.candidates(key).chain(self.old.candidates(key))
    }

    /// Indexes the idempotency key of the journal's next keyed row.
    pub(super) fn push(&mut self, id: u128, at: RowLocation) {
        let key = fingerprint(id);
        let start = self.starts_span(self.rows).then_some(at);
        self.unsaved.extend_from_slice(&key);
        if start.is_some() {
            self.unsaved.extend_from_slice(&at.index.to_le_bytes());
            self.unsaved.extend_from_slice(&at.chunk.to_le_bytes());
            self.unsaved.extend_from_slice(&at.offset.to_le_bytes());
        }
        let span = self.young.next_span(start);
        match self.young.spans.entry(key) {
            Entry::Vacant(slot) => _ = slot.insert(span),
            Entry::Occupied(_) => _ = self.young.collisions.insert((key, span)),
        }
        self.count_row();
    }

    /// Empties the index for a journal in which `rows` rows have an idempotency key. The caller must then add
    /// all keys from number [`keyed_row_count`](Self::keyed_row_count) on, in order.
    pub(super) fn reset(&mut self, rows: u64) {
        self.young.clear();
        self.old.clear();
        self.unsaved.clear();
        self.rows = rows;
        self.rows = self.oldest();
        self.unsaved_from = self.rows;
        let missing = rows - self.rows;
        self.young.restored.keys.reserve_exact(missing.min(self.generation_len) as usize);
    }

    /// Returns the number of the first key since the last checkpoint and the encoded keys, if they take at least
    /// `bytes_min` bytes.
    pub(super) fn take_unsaved(&mut self, bytes_min: usize) -> Option<(u64, Vec<u8>)> {
        (self.unsaved.len() >= bytes_min).then(|| {
            (std::mem::replace(&mut self.unsaved_from, self.rows), std::mem::take(&mut self.unsaved))
        })
    }

    /// Adds keys from [`take_unsaved`](Self::take_unsaved), except those that are too old or already indexed.
    /// `first` must not exceed [`keyed_row_count`](Self::keyed_row_count). Returns `None` if the bytes are cut off.
    /// Call [`finish_restore`](Self::finish_restore) before the next lookup.
    pub(super) fn restore(&mut self, first: u64, mut bytes: &[u8]) -> Option<()> {
        let mut number = first;
        while !bytes.is_empty() {
            let key: Fingerprint = take_array(&mut bytes)?;
            let mut start = None;
            if self.starts_span(number) {
                start = Some(RowLocation {
                    index: u64::from_le_bytes(take_array(&mut bytes)?),
                    chunk: u32::from_le_bytes(take_array(&mut bytes)?),
                    offset: u32::from_le_bytes(take_array(&mut bytes)?),
                });
            }
            if number == self.rows {
                let span = self.young.next_span(start);
                self.young.restored.keys.push(pack(key, span));
                self.count_row();
                self.unsaved_from = self.rows;
            }
            number += 1;
        }
        Some(())
    }

    /// Makes the restored keys searchable.
    pub(super) fn finish_restore(&mut self) {
        self.young.restored.sort();
        self.old.restored.sort();
    }

    const fn starts_span(&self, number: u64) -> bool {
        (number % self.generation_len).is_multiple_of(self.span_len())
    }

    fn count_row(&mut self) {
        self.rows += 1;
        if self.rows.is_multiple_of(self.generation_len) {
            std::mem::swap(&mut self.young, &mut self.old);
            self.young.clear();
        }
    }
}

/// Removes the first `N` bytes from `bytes` and returns them.
pub(super) fn take_array<const N: usize>(bytes: &mut &[u8]) -> Option<[u8; N]> {
    let (first, rest) = bytes.split_first_chunk::<N>()?;
    *bytes = rest;
    Some(*first)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn restored_index_has_the_same_candidates() {
        // Ids repeat, and the counts cover an empty index, a partial generation and dropped generations.
        for count in [0_u64, 1, 499, 500, 501, 1_700] {
            let mut live = KeyIndex::new(1_000);
            let mut restored = KeyIndex::new(1_000);
            let add = |index: &mut KeyIndex, row: u64| {
                index.push(u128::from(row % 300), RowLocation { index: row, chunk: 0, offset: 0 });
            };
            (0..count).for_each(|row| add(&mut live, row));
            let (first, bytes) = live.take_unsaved(0).unwrap();
            restored.reset(count);
            restored.restore(first, &bytes).unwrap();
            restored.finish_restore();
            for row in count..count + 100 {
                add(&mut live, row);
                add(&mut restored, row);
            }
            for id in 0..400 {
                assert!(restored.candidates(id).eq(live.candidates(id)), "id {id} after {count} rows");
            }
        }
    }
}
