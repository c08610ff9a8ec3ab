//! Checkpoints of the key index, so that opening a journal does not read the responses to a million commands.
//!
//! Checkpoints are a local cache, not replicated state: no visitor sees their table, so they are in no snapshot,
//! backup or digest. Each one names the chain link at which it was written, and is used only if the journal still
//! has that link. Missing, corrupt or outdated checkpoints are rebuilt from the journal.
//!
//! ```text
//! key:   number of keyed rows up to the link
//! value: generation length u64 | number of the first key u64 | link index u64 | link hash | keys | CRC-32C
//! ```

use redb::{ReadableTable, TableDefinition, TableHandle, WriteTransaction};

use super::key_index::{KeyIndex, RowLocation, take_array};
use super::{ChainLink, ChunkKey, chunk, chunk_key, keyed_rows, last_seal, split_key};
use crate::store::error::FatalError;
use crate::store::record;

/// Size of the encoded keys at which a checkpoint is written. It holds about 4,000 keys and fits a 32 KiB page.
const CHECKPOINT_BYTES: usize = if cfg!(test) { 100 } else { 28_000 };

/// The table that holds one journal's checkpoints. It is created with the first checkpoint. The replication
/// layer recognizes the prefix `local/` when it deletes a group.
pub(super) struct Checkpoints {
    table: String,
}

impl Checkpoints {
    pub(super) fn new(journal_table: &str) -> Self {
        Self { table: format!("local/{journal_table}.keys") }
    }

    pub(super) fn definition(&self) -> TableDefinition<'_, u64, &'static [u8]> {
        TableDefinition::new(&self.table)
    }

    /// Writes a checkpoint if enough keys were added since the last one, and deletes checkpoints of expired keys.
    /// The index must end with the entry `link`.
    pub(super) fn save_if_due(
        &self,
        state: &WriteTransaction,
        keys: &mut KeyIndex,
        link: ChainLink,
    ) -> Result<(), FatalError> {
        let Some((first, encoded)) = keys.take_unsaved(CHECKPOINT_BYTES) else { return Ok(()) };
        let mut value = [keys.generation_len(), first, link.index].map(u64::to_le_bytes).concat();
        value.extend_from_slice(&link.hash);
        value.extend_from_slice(&encoded);
        record::append_checksum(&mut value);
        let mut table = state.open_table(self.definition())?;
        table.insert(keys.keyed_row_count(), value.as_slice())?;
        loop {
            let oldest = table.first()?.map(|(end, _value)| end.value());
            let Some(expired) = oldest.filter(|end| *end <= keys.oldest()) else { return Ok(()) };
            table.remove(expired)?;
        }
    }

    /// Rebuilds the index from the checkpoints and the journal entries after them.
    pub(super) fn rebuild_index(
        &self,
        state: &WriteTransaction,
        journal: &impl ReadableTable<&'static ChunkKey, &'static [u8]>,
        keys: &mut KeyIndex,
    ) -> Result<(), FatalError> {
        let (head, rows) =
            last_seal(journal, u64::MAX)?.map_or((0, 0), |(link, seal)| (link.index, seal.rows_keyed));
        keys.reset(rows);
        self.load(state, journal, keys)?;
        keys.finish_restore();

        let (after, mut number) = last_entry_within(journal, head, keys.keyed_row_count())?;
        for entry in journal.range::<&ChunkKey>(&chunk_key(after.saturating_add(1), 0)..)? {
            let (key, bytes) = entry?;
            let (index, chunk) = split_key(key.value());
            let (content, seal) = chunk::decode_chunk(bytes.value())?;
            for (id, offset) in keyed_rows(content)? {
                if number == keys.keyed_row_count() {
                    keys.push(id, RowLocation { index, chunk, offset });
                }
                number += 1;
            }
            let Some(seal) = seal else { continue };
            if seal.rows_keyed != number {
                return Err(FatalError::contradiction(format!(
                    "entry {index} of the journal counts {} keyed rows, but there are {number}",
                    seal.rows_keyed
                )));
            }
            self.save_if_due(state, keys, ChainLink { index, now_ms: seal.now_ms, hash: seal.hash })?;
        }
        Ok(())
    }

    /// Adds the keys of all usable checkpoints to the index, and deletes the other checkpoints.
    fn load(
        &self,
        state: &WriteTransaction,
        journal: &impl ReadableTable<&'static ChunkKey, &'static [u8]>,
        keys: &mut KeyIndex,
    ) -> Result<(), FatalError> {
        if !state.list_tables()?.any(|table| table.name() == self.table) {
            return Ok(());
        }
        let mut table = state.open_table(self.definition())?;
        let mut unusable = Vec::new();
        for row in table.iter()? {
            let (end, value) = row?;
            let next = keys.keyed_row_count();
            let checkpoint = Checkpoint::decode(value.value()).filter(|checkpoint| {
                checkpoint.generation_len == keys.generation_len()
                    && (checkpoint.first..end.value()).contains(&next)
            });
            let is_used = match checkpoint {
                Some(checkpoint) => {
                    last_seal(journal, checkpoint.index)?
                        .is_some_and(|(link, _seal)| link.hash == checkpoint.hash)
                        && keys.restore(checkpoint.first, checkpoint.keys).is_some()
                }
                None => false,
            };
            if !is_used {
                unusable.push(end.value());
            }
        }
        for end in unusable {
            table.remove(end)?;
        }
        Ok(())
    }
}

struct Checkpoint<'a> {
    generation_len: u64,
    first: u64,
    index: u64,
    hash: [u8; 32],
    keys: &'a [u8],
}

impl<'a> Checkpoint<'a> {
    /// Returns `None` if the value is corrupt.
    fn decode(value: &'a [u8]) -> Option<Self> {
        let mut bytes = record::verify_checksum(value).ok()?;
        let generation_len = u64::from_le_bytes(take_array(&mut bytes)?);
        let first = u64::from_le_bytes(take_array(&mut bytes)?);
        let index = u64::from_le_bytes(take_array(&mut bytes)?);
        let hash = take_array(&mut bytes)?;
        Some(Self { generation_len, first, index, hash, keys: bytes })
    }
}

/// Finds the highest log index, at most `head`, up to which the journal has at most `rows_max` keyed rows. Returns
/// it with that number of rows.
fn last_entry_within(
    journal: &impl ReadableTable<&'static ChunkKey, &'static [u8]>,
    head: u64,
    rows_max: u64,
) -> Result<(u64, u64), FatalError> {
    let mut low = 0;
    let mut high = head;
    let mut rows_at_low = 0;
    while low < high {
        let middle = high - (high - low) / 2;
        let rows = last_seal(journal, middle)?.map_or(0, |(_link, seal)| seal.rows_keyed);
        if rows <= rows_max {
            low = middle;
            rows_at_low = rows;
        } else {
            high = middle - 1;
        }
    }
    Ok((low, rows_at_low))
}
