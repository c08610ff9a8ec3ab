//! Performances by id, with those of past weeks in compressed blocks.
//!
//! [`CatalogCache::compact`] moves past performances and their supplements into blocks, ordered by venue and start
//! time. A lookup decodes the whole block, and a later compaction drops the decoded form once it is unused. Blocks
//! never change: a write first moves its performance out. No answer depends on which performances are in blocks.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};

use marquee_ledger::PerformanceId;
use marquee_ledger::store::packed_map::PackedMap;
use marquee_ledger::store::record::encode_without_checksum;
use marquee_ledger::store::rows_read;

use super::{CatalogCache, CatalogIndex, DAY_MS};
use crate::catalog::entity::Performance;
use crate::catalog::shared_terms::SharedTerms;
use crate::catalog::terms::RecordSupplement;

/// Larger blocks compress better, but make the first lookup slower.
const BLOCK_LEN: usize = 64;
const COMPRESSION_LEVEL: i32 = 1;
const WEEK_MS: u64 = 7 * DAY_MS;

type Record = (Arc<Performance>, Option<Arc<RecordSupplement>>);

/// All dated performances. Each visited one is reported to [`rows_read`](marquee_ledger::store::rows_read).
#[derive(Default)]
pub(in crate::catalog) struct Performances {
    slots: PackedMap<PerformanceId, Slot>,
    blocks: BTreeMap<u64, Block>,
}

enum Slot {
    Plain(Arc<Performance>),
    Compressed { block: u64, position: u8 },
}

struct Block {
    compressed: Box<[u8]>,
    encoded_len: usize,
    /// The number of slots that refer to the block.
    references: usize,
    decoded: OnceLock<Vec<Record>>,
    /// Whether the block was read since the last compaction.
    was_read: AtomicBool,
}

#[expect(clippy::expect_used, reason = "the bytes never leave this process's memory")]
impl Block {
    fn new(records: &[Record]) -> Self {
        let encoded = encode_without_checksum(records);
        let compressed = zstd::bulk::compress(&encoded, COMPRESSION_LEVEL).expect("a block compresses");
        Self {
            compressed: compressed.as_slice().into(),
            encoded_len: encoded.len(),
            references: records.len(),
            decoded: OnceLock::new(),
            was_read: AtomicBool::new(false),
        }
    }

    fn record(&self, position: u8) -> &Record {
        self.was_read.store(true, Ordering::Relaxed);
        &self.decoded.get_or_init(|| self.decode())[usize::from(position)]
    }

    fn decode(&self) -> Vec<Record> {
        let encoded =
            zstd::bulk::decompress(&self.compressed, self.encoded_len).expect("a block decompresses");
        let stored: Vec<(Performance, Option<Arc<RecordSupplement>>)> =
            rmp_serde::from_slice(&encoded).expect("a block decodes");
        let mut terms = SharedTerms::default();
        let mut records: Vec<Record> = Vec::with_capacity(stored.len());
        for (performance, supplement) in stored {
            let equal = records.iter().find(|other| other.1 == supplement).map(|other| other.1.clone());
            records.push((terms.share(performance), equal.unwrap_or(supplement)));
        }
        records
    }
}

impl Performances {
    pub(in crate::catalog) fn get(&self, id: &PerformanceId) -> Option<&Arc<Performance>> {
        rows_read::count(1);
        Some(match self.slots.get(id)? {
            Slot::Plain(performance) => performance,
            Slot::Compressed { block, position } => &self.blocks[block].record(*position).0,
        })
    }

    /// Looks up a performance unless it is in a block.
    pub(super) fn get_plain(&self, id: PerformanceId) -> Option<&Arc<Performance>> {
        if let Slot::Plain(performance) = self.slots.get(&id)? { Some(performance) } else { None }
    }

    /// Looks up a performance and its supplement if they are in a block.
    pub(super) fn get_compressed(&self, id: PerformanceId) -> Option<&Record> {
        let Slot::Compressed { block, position } = self.slots.get(&id)? else { return None };
        Some(self.blocks[block].record(*position))
    }

    pub(super) fn ids_from(&self, first: PerformanceId) -> impl Iterator<Item = PerformanceId> {
        self.slots.range(first..).map(|(id, _slot)| *id)
    }

    pub(super) fn insert(&mut self, performance: Arc<Performance>) {
        let replaced = self.slots.insert(performance.id, Slot::Plain(performance));
        self.release(replaced.as_ref());
    }

    pub(super) fn remove(&mut self, id: PerformanceId) {
        let removed = self.slots.remove(&id);
        self.release(removed.as_ref());
    }

    fn release(&mut self, slot: Option<&Slot>) {
        if let Some(Slot::Compressed { block: number, .. }) = slot
            && let Some(block) = self.blocks.get_mut(number)
        {
            block.references -= 1;
            if block.references == 0 {
                self.blocks.remove(number);
            }
        }
    }

    /// Returns the uncompressed performances that were over before `before_ms`, by venue and start time.
    fn compressible(&self, before_ms: u64) -> Vec<PerformanceId> {
        let mut past = Vec::new();
        for (id, slot) in self.slots.iter() {
            if let Slot::Plain(performance) = slot
                && performance.schedule.sold_until_ms().max(performance.schedule.occupied_until_ms())
                    < before_ms
            {
                past.push((id.partition(), performance.schedule.starts_at_ms, *id));
            }
        }
        past.sort_unstable();
        past.into_iter().map(|(_venue, _start, id)| id).collect()
    }

    /// Returns the decoded blocks that were not read since the previous call.
    fn idle_blocks(&self) -> Vec<u64> {
        let decoded = self.blocks.iter().filter(|(_number, block)| block.decoded.get().is_some());
        let idle = decoded.filter(|(_number, block)| !block.was_read.swap(false, Ordering::Relaxed));
        idle.map(|(number, _block)| *number).collect()
    }
}

impl CatalogIndex {
    /// Moves a performance and its supplement out of their block, if they are in one.
    pub(super) fn decompress_performance(&mut self, id: PerformanceId) {
        if let Some((performance, supplement)) = self.performances.get_compressed(id).cloned() {
            self.performances.insert(performance);
            self.store_supplement(id.0, supplement);
        }
    }

    fn plain_record(&self, id: PerformanceId) -> Option<Record> {
        Some((Arc::clone(self.performances.get_plain(id)?), self.supplements.get(&id.0).cloned()))
    }

    /// Replaces `records` with their block, unless one of them has changed since it was read.
    fn store_block(&mut self, records: &[Record], block: Block) {
        if records.iter().any(|record| self.plain_record(record.0.id).as_ref() != Some(record)) {
            return;
        }
        let number = self.performances.blocks.last_key_value().map_or(0, |(last, _block)| last + 1);
        self.performances.blocks.insert(number, block);
        for (position, (performance, _extension)) in (0..).zip(records) {
            self.performances.slots.insert(performance.id, Slot::Compressed { block: number, position });
            self.supplements.remove(&performance.id.0);
        }
    }
}

impl CatalogCache {
    /// Compresses the performances that were over before the previous week began, and drops the decoded form of those
    /// that were not read since the last call.
    ///
    /// The first call on a large catalog can take seconds, but locks out readers only for one block at a time. The
    /// calling thread must not hold a guard.
    pub fn compact(&self, now_ms: u64) {
        let idle = self.read().performances.idle_blocks();
        for number in &idle {
            let decoded =
                self.index.write().performances.blocks.get_mut(number).map(|block| block.decoded.take());
            // Freeing the records is the slow part, and needs no lock.
            drop(decoded);
        }
        // Advancing by whole weeks keeps a venue's performances together.
        let past = self.read().performances.compressible((now_ms / WEEK_MS).saturating_sub(1) * WEEK_MS);
        for ids in past.as_chunks::<BLOCK_LEN>().0 {
            let index = self.read();
            let records: Option<Vec<Record>> = ids.iter().map(|id| index.plain_record(*id)).collect();
            drop(index);
            if let Some(records) = records {
                let block = Block::new(&records);
                self.index.write().store_block(&records, block);
            }
        }
    }
}

#[cfg(test)]
mod tests;
