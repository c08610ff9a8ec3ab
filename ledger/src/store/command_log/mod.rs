//! The command log, or [`Journal`]: a hash-chained record of command responses, used for idempotency and auditing.
//!
//! Each applied log entry that changed state or stored a response becomes one record in a single table. The
//! record is keyed by log index and chunk number (large entries span several chunks). The table is therefore
//! append-only, and a batch of a thousand commands costs only a few inserts. Each row holds the idempotency
//! key, a hash of the request and the encoded response. The journal treats responses as opaque bytes, so any
//! component of the state machine can have its own journal.
//!
//! The last chunk of an entry ends with a *seal*: the entry's time, a memo in which the caller stores its
//! counters, and a BLAKE3 hash over the previous seal's hash and the entry's contents. The chain can be
//! recomputed from this table alone.
//!
//! **Retries**: an in-memory index holds the most recent keys (between `keys_max / 2` and `keys_max`) and is
//! rebuilt on open, from local checkpoints and the journal's tail. A command with an older key is applied again.
//! Only the domain rules protect it then: for example, a hold can be ordered only once and a payment settled only
//! once.
//!
//! For each entry, call [`begin`](Journal::begin). For each command, call [`find`](Journal::find) and, if the
//! key is new, [`record`](Journal::record) or [`record_unkeyed`](Journal::record_unkeyed). Then call
//! [`finish`](Journal::finish).

mod checkpoints;
pub(crate) mod chunk;
mod key_index;

use std::cmp::Ordering;

use checkpoints::Checkpoints;
use chunk::{CHUNK_LEN_MAX, EntrySeal, JournalRow};
use key_index::{KeyIndex, RowLocation, fingerprint};
use marquee_schema::Stored;
use redb::{ReadTransaction, ReadableTable, TableDefinition, WriteTransaction};
use serde::{Deserialize, Serialize};

use crate::command::RequestKey;
use crate::operations::migration::{Blob, StoredAnswer};
use crate::store::error::FatalError;
use crate::store::log_position::LogPosition;
use crate::store::record::encode_without_checksum;
use crate::store::visitor::TableVisitor;

/// Result of looking up an idempotency key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum KeyLookup {
    /// The key is unknown, so the command must be applied.
    Nothing,
    /// The same request was already applied.
    Answered {
        /// Log index of the entry that produced the response.
        index: u64,
        /// The stored response.
        answer: Vec<u8>,
    },
    /// The key was already used for a different request.
    Reused,
}

/// The state of the hash chain after an entry. A saved link proves later that no earlier entry was altered.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 3)]
pub struct ChainLink {
    /// The entry's log index.
    pub index: u64,
    /// Time of the entry, in Unix milliseconds.
    pub now_ms: u64,
    /// Hash of the journal up to and including this entry.
    pub hash: [u8; 32],
}

/// The hash before the first entry.
pub const GENESIS_HASH: [u8; 32] = [0; 32];

// Log index and chunk number, big-endian.
pub(crate) type ChunkKey = [u8; 12];

/// A hash-chained journal of responses. See the module documentation.
pub struct Journal {
    table: String,
    keys: KeyIndex,
    checkpoints: Checkpoints,
    head: ChainLink,
    memo: Vec<u8>,
    at: LogPosition,
    /// Rows of the current entry, split into chunks.
    chunks: Vec<Vec<u8>>,
}

impl Journal {
    /// Creates a journal stored in `table`. Its index holds at most `keys_max` keys, at about 12 bytes of
    /// memory each.
    #[must_use]
    pub fn new(table: &str, keys_max: usize) -> Self {
        Self {
            table: table.to_owned(),
            keys: KeyIndex::new(keys_max),
            checkpoints: Checkpoints::new(table),
            head: ChainLink { index: 0, now_ms: 0, hash: GENESIS_HASH },
            memo: Vec::new(),
            at: LogPosition { index: 0, now_ms: 0 },
            chunks: Vec::new(),
        }
    }

    /// Sets the capacity of the key index. Call [`open`](Self::open) afterwards to rebuild the index.
    pub(crate) fn set_key_capacity(&mut self, keys_max: u64) {
        self.keys = KeyIndex::new(usize::try_from(keys_max).unwrap_or(usize::MAX));
    }

    /// Creates the table if it is missing, reads the last seal and rebuilds the key index.
    ///
    /// # Errors
    /// Fails on a storage error or if the journal's tail is corrupt.
    pub fn open(&mut self, state: &WriteTransaction) -> Result<(), FatalError> {
        let table = state.open_table(table_definition(&self.table))?;
        (self.head, self.memo) = match last_seal(&table, u64::MAX)? {
            Some((link, seal)) => (link, seal.memo),
            None => (ChainLink { index: 0, now_ms: 0, hash: GENESIS_HASH }, Vec::new()),
        };
        self.checkpoints.rebuild_index(state, &table, &mut self.keys)
    }

    /// Passes the journal's table to `visitor`.
    ///
    /// # Errors
    /// Returns the visitor's error.
    pub fn visit_tables<V: TableVisitor>(&self, visitor: &mut V) -> Result<(), V::Error> {
        visitor.table(table_definition(&self.table))
    }

    /// Returns the caller-defined bytes stored with the last entry, or an empty slice if there is no entry
    /// yet.
    #[must_use]
    pub(crate) fn memo(&self) -> &[u8] {
        &self.memo
    }

    /// Returns the last link of the hash chain.
    #[must_use]
    pub const fn head(&self) -> ChainLink {
        self.head
    }

    /// Begins an entry. Returns the position to use, with the time clamped so that it never decreases.
    ///
    /// # Errors
    /// Returns [`FatalError::Contradiction`] if an entry with this or a later index was already applied.
    pub fn begin(&mut self, at: LogPosition) -> Result<LogPosition, FatalError> {
        if at.index <= self.head.index {
            let last = self.head.index;
            return Err(FatalError::contradiction(format!("entry {} comes after entry {last}", at.index)));
        }
        self.at = LogPosition { index: at.index, now_ms: at.now_ms.max(self.head.now_ms) };
        self.chunks.clear();
        Ok(self.at)
    }

    /// Looks up the response stored for `key`, including responses recorded earlier in the current entry.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt row.
    pub fn find(&self, state: &WriteTransaction, key: RequestKey) -> Result<KeyLookup, FatalError> {
        for start in self.keys.candidates(key.id) {
            match self.find_in_span(state, start, key)? {
                KeyLookup::Nothing => {}
                found @ (KeyLookup::Answered { .. } | KeyLookup::Reused) => return Ok(found),
            }
        }
        Ok(KeyLookup::Nothing)
    }

    /// Searches the span of the key index that begins at `start`. It may continue into the current entry.
    fn find_in_span(
        &self,
        state: &WriteTransaction,
        start: RowLocation,
        key: RequestKey,
    ) -> Result<KeyLookup, FatalError> {
        let mut search = SpanSearch { start, key, rows_left: self.keys.span_len(), result: None };
        let table = state.open_table(table_definition(&self.table))?;
        for entry in table.range::<&ChunkKey>(&chunk_key(start.index, start.chunk)..)? {
            let (position, bytes) = entry?;
            let (rows, _seal) = chunk::decode_chunk(bytes.value())?;
            search.scan(split_key(position.value()), rows)?;
            if search.rows_left == 0 {
                break;
            }
        }
        for (chunk, rows) in (0..).zip(&self.chunks) {
            search.scan((self.at.index, chunk), rows)?;
        }
        search.result.ok_or_else(|| {
            FatalError::contradiction(format!("the index of keys names a wrong row in entry {}", start.index))
        })
    }

    /// Returns whether [`find`](Self::find) may return a response or a conflict for `key`. `false` is definitive.
    /// With a full index, about one new key in 150 million gives `true`, so `apply` must not use this.
    pub(crate) fn knows_key(&self, key: RequestKey) -> bool {
        self.keys.candidates(key.id).next().is_some()
    }

    /// Records the response for a key that [`find`](Self::find) reported as unknown. `owner` is the number of
    /// the venue that the command concerns, or 0 for none. It lets a venue's responses migrate with the
    /// venue.
    pub fn record(&mut self, key: RequestKey, owner: u32, answer: &[u8]) {
        let (chunk, offset) = self.push_row(&JournalRow { id: Some(key.id), owner, body: key.body, answer });
        self.keys.push(key.id, RowLocation { index: self.at.index, chunk, offset });
    }

    /// Records the response to a command without an idempotency key. `body` is a hash of the command.
    pub fn record_unkeyed(&mut self, body: u128, answer: &[u8]) {
        self.push_row(&JournalRow { id: None, owner: 0, body, answer });
    }

    /// Returns whether the current entry has no rows.
    #[must_use]
    pub(crate) const fn is_entry_empty(&self) -> bool {
        self.chunks.is_empty()
    }

    /// Writes the entry and extends the hash chain. Does nothing if the entry has no rows. `memo` must not
    /// exceed 65,535 bytes.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn finish(&mut self, state: &WriteTransaction, memo: &[u8]) -> Result<(), FatalError> {
        if self.is_entry_empty() {
            return Ok(());
        }
        let rows_keyed = self.keys.keyed_row_count();
        let mut seal =
            EntrySeal { now_ms: self.at.now_ms, rows_keyed, memo: memo.to_vec(), hash: GENESIS_HASH };
        seal.compute_hash(&self.head.hash, self.at.index, self.chunks.iter());
        let mut table = state.open_table(table_definition(&self.table))?;
        let last = self.chunks.len() - 1;
        for (number, mut rows) in self.chunks.drain(..).enumerate() {
            chunk::append_trailer(&mut rows, (number == last).then_some(&seal));
            // The cast is safe: an entry has a few thousand rows, which fill a few hundred chunks.
            table.insert(&chunk_key(self.at.index, number as u32), rows.as_slice())?;
        }
        self.head = ChainLink { index: self.at.index, now_ms: seal.now_ms, hash: seal.hash };
        self.memo = seal.memo;
        self.checkpoints.save_if_due(state, &mut self.keys, self.head)
    }

    fn push_row(&mut self, row: &JournalRow<'_>) -> (u32, u32) {
        let full = self.chunks.last().is_none_or(|chunk| chunk.len() + row.len() > CHUNK_LEN_MAX);
        if full {
            self.chunks.push(Vec::with_capacity(CHUNK_LEN_MAX.min(4 * row.len())));
        }
        let number = self.chunks.len() - 1;
        let chunk = &mut self.chunks[number];
        let offset = chunk.len();
        row.write(chunk);
        (number as u32, offset as u32)
    }
}

/// Returns the chain link of the entry at `index`, or `None` if that entry is not in the journal.
///
/// # Errors
/// Fails on a storage error or a corrupt record.
pub fn link_at(state: &ReadTransaction, table: &str, index: u64) -> Result<Option<ChainLink>, FatalError> {
    Ok(link_upto(state, table, index)?.filter(|link| link.index == index))
}

/// Returns the last chain link at or before `index`, if any. Replicas that return different links for the
/// same index have diverged.
///
/// # Errors
/// Fails on a storage error or a corrupt record.
pub fn link_upto(state: &ReadTransaction, table: &str, index: u64) -> Result<Option<ChainLink>, FatalError> {
    let table = state.open_table(table_definition(table))?;
    Ok(last_seal(&table, index)?.map(|(link, _seal)| link))
}

/// Returns the last link of the hash chain.
///
/// # Errors
/// Fails on a storage error or a corrupt record.
pub fn head(state: &ReadTransaction, table: &str) -> Result<Option<ChainLink>, FatalError> {
    link_upto(state, table, u64::MAX)
}

/// Returns the caller-defined bytes stored with the last entry, or an empty vector if there is no entry yet.
pub(crate) fn last_memo(state: &ReadTransaction, table: &str) -> Result<Vec<u8>, FatalError> {
    let table = state.open_table(table_definition(table))?;
    Ok(last_seal(&table, u64::MAX)?.map_or_else(Vec::new, |(_link, seal)| seal.memo))
}

/// Returns the response that entry `index` stored for a command. There is none for a retry, for a command whose owner
/// is in another group, or for a rejected command without a key.
///
/// # Errors
/// Fails on a storage error or a corrupt record.
pub fn answer_at(
    state: &ReadTransaction,
    table: &str,
    index: u64,
    key: Option<RequestKey>,
    command_hash: u128,
) -> Result<Option<Vec<u8>>, FatalError> {
    let wanted = key.map_or((None, command_hash), |key| (Some(key.id), key.body));
    let table = state.open_table(table_definition(table))?;
    let first = chunk_key(index, 0);
    let last = chunk_key(index, u32::MAX);
    for chunk in table.range::<&ChunkKey>(&first..=&last)? {
        let (_key, bytes) = chunk?;
        let (mut rows, _seal) = chunk::decode_chunk(bytes.value())?;
        while !rows.is_empty() {
            let (row, rest) = chunk::decode_first_row(rows)?;
            if (row.id, row.body) == wanted {
                return Ok(Some(row.answer.to_vec()));
            }
            rows = rest;
        }
    }
    Ok(None)
}

/// Returns the hash under which a command without an idempotency key is recorded.
#[must_use]
pub fn hash_command(command: &impl Serialize) -> u128 {
    let mut hash = [0; 16];
    blake3::Hasher::new().update(&encode_without_checksum(command)).finalize_xof().fill(&mut hash);
    u128::from_le_bytes(hash)
}

/// Returns the responses stored under idempotency keys for venue `owner` after log index `after` and no
/// earlier than `since_ms`. The result holds the most recent `max` responses, oldest first.
///
/// # Errors
/// Fails on a storage error or a corrupt record.
pub fn venue_answers(
    state: &ReadTransaction,
    table: &str,
    owner: u32,
    after: u64,
    since_ms: u64,
    max: usize,
) -> Result<Vec<StoredAnswer>, FatalError> {
    let table = state.open_table(table_definition(table))?;
    let mut answers = Vec::new();
    // Iterate backwards, because an entry's time is in the seal of its last chunk.
    for chunk in table.range::<&ChunkKey>(&chunk_key(after.saturating_add(1), 0)..)?.rev() {
        let (_key, bytes) = chunk?;
        let (mut rows, seal) = chunk::decode_chunk(bytes.value())?;
        if answers.len() >= max || seal.is_some_and(|seal| seal.now_ms < since_ms) {
            break;
        }
        let mut found = Vec::new();
        while !rows.is_empty() {
            let (row, rest) = chunk::decode_first_row(rows)?;
            if let Some(id) = row.id.filter(|_id| row.owner == owner) {
                let key = RequestKey { id, body: row.body };
                found.push(StoredAnswer { key, answer: Blob(row.answer.to_vec()) });
            }
            rows = rest;
        }
        answers.extend(found.into_iter().rev());
    }
    answers.truncate(max);
    answers.reverse();
    Ok(answers)
}

pub(crate) const fn table_definition(table: &str) -> TableDefinition<'_, &'static ChunkKey, &'static [u8]> {
    TableDefinition::new(table)
}

pub(crate) fn split_key(key: &ChunkKey) -> (u64, u32) {
    let [a, b, c, d, e, f, g, h, i, j, k, l] = *key;
    (u64::from_be_bytes([a, b, c, d, e, f, g, h]), u32::from_be_bytes([i, j, k, l]))
}

fn chunk_key(index: u64, chunk: u32) -> ChunkKey {
    let mut key = [0; 12];
    key[..8].copy_from_slice(&index.to_be_bytes());
    key[8..].copy_from_slice(&chunk.to_be_bytes());
    key
}

fn last_seal(
    table: &impl ReadableTable<&'static ChunkKey, &'static [u8]>,
    index_max: u64,
) -> Result<Option<(ChainLink, EntrySeal)>, FatalError> {
    let Some(entry) = table.range::<&ChunkKey>(..=&chunk_key(index_max, u32::MAX))?.next_back() else {
        return Ok(None);
    };
    let (key, bytes) = entry?;
    let (index, _chunk) = split_key(key.value());
    let (_rows, seal) = chunk::decode_chunk(bytes.value())?;
    let seal =
        seal.ok_or_else(|| FatalError::contradiction(format!("entry {index} of the journal has no seal")))?;
    Ok(Some((ChainLink { index, now_ms: seal.now_ms, hash: seal.hash }, seal)))
}

fn keyed_rows(mut rows: &[u8]) -> Result<Vec<(u128, u32)>, FatalError> {
    let mut found = Vec::new();
    let len = rows.len();
    while !rows.is_empty() {
        let offset = len - rows.len();
        let (row, rest) = chunk::decode_first_row(rows)?;
        if let Some(id) = row.id {
            found.push((id, offset as u32));
        }
        rows = rest;
    }
    Ok(found)
}

/// The search for a key among the rows of one span of the key index.
struct SpanSearch {
    start: RowLocation,
    key: RequestKey,
    /// Number of keyed rows that remain to be compared.
    rows_left: u64,
    /// `None` until a row with the key's fingerprint is found.
    result: Option<KeyLookup>,
}

impl SpanSearch {
    /// Compares the span's rows in one chunk with the key.
    fn scan(&mut self, (index, chunk): (u64, u32), mut rows: &[u8]) -> Result<(), FatalError> {
        match (index, chunk).cmp(&(self.start.index, self.start.chunk)) {
            Ordering::Less => return Ok(()),
            Ordering::Equal => rows = rows.get(self.start.offset as usize..).unwrap_or_default(),
            Ordering::Greater => {}
        }
        while self.rows_left > 0 && !rows.is_empty() {
            let (row, rest) = chunk::decode_first_row(rows)?;
            rows = rest;
            let Some(id) = row.id else { continue };
            self.rows_left -= 1;
            if id == self.key.id {
                self.rows_left = 0;
                self.result = Some(if row.body == self.key.body {
                    KeyLookup::Answered { index, answer: row.answer.to_vec() }
                } else {
                    KeyLookup::Reused
                });
            } else if fingerprint(id) == fingerprint(self.key.id) {
                self.result = Some(KeyLookup::Nothing);
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests;
