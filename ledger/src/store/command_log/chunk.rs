//! Binary format of a journal chunk.
//!
//! A chunk consists of the concatenated rows, the seal (only in an entry's last chunk), one byte that flags
//! whether the seal is present, and a CRC-32C of all preceding bytes. Integers are little-endian.
//!
//! ```text
//! row:  flags u8 (1: keyed, 2: owned) | owner u32, if owned | key id u128 | body hash u128 | length u32 | answer
//! seal: memo | memo length u16 | now_ms u64 | keyed rows so far u64 | hash [u8; 32]
//! ```

use crate::store::error::FatalError;
use crate::store::record;

/// Maximum size of a chunk's rows in bytes, chosen so that a chunk and its key fit in a 16 KiB page. A larger
/// row gets its own chunk.
pub(super) const CHUNK_LEN_MAX: usize = 16_000;

const ROW_HEADER_LEN: usize = 1 + 16 + 16 + 4;
const OWNER_LEN: usize = 4;
const SEAL_TAIL_LEN: usize = 2 + 8 + 8 + 32;
const HAS_KEY_FLAG: u8 = 1;
const HAS_OWNER_FLAG: u8 = 2;
const CONTINUED_MARKER: u8 = 0;
const LAST_CHUNK_MARKER: u8 = 1;

/// One command's row in the journal.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct JournalRow<'a> {
    /// Id of the idempotency key, if the command had one.
    pub(crate) id: Option<u128>,
    /// Number of the venue that the command concerns, or 0 for none.
    pub(crate) owner: u32,
    pub(crate) body: u128,
    pub(crate) answer: &'a [u8],
}

/// The trailer that ends an entry and links it into the hash chain.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct EntrySeal {
    pub(crate) now_ms: u64,
    /// Number of rows with an idempotency key in the journal, up to and including this entry.
    pub(crate) rows_keyed: u64,
    pub(crate) memo: Vec<u8>,
    pub(crate) hash: [u8; 32],
}

impl JournalRow<'_> {
    pub(super) const fn len(&self) -> usize {
        let owner_len = if self.owner == 0 { 0 } else { OWNER_LEN };
        ROW_HEADER_LEN + owner_len + self.answer.len()
    }

    pub(super) fn write(&self, chunk: &mut Vec<u8>) {
        let keyed = if self.id.is_some() { HAS_KEY_FLAG } else { 0 };
        chunk.push(keyed | if self.owner == 0 { 0 } else { HAS_OWNER_FLAG });
        if self.owner != 0 {
            chunk.extend_from_slice(&self.owner.to_le_bytes());
        }
        chunk.extend_from_slice(&self.id.unwrap_or(0).to_le_bytes());
        chunk.extend_from_slice(&self.body.to_le_bytes());
        // The cast is safe: the largest response lists all seats of a hall, a few hundred kilobytes.
        chunk.extend_from_slice(&(self.answer.len() as u32).to_le_bytes());
        chunk.extend_from_slice(self.answer);
    }
}

impl EntrySeal {
    /// Computes and stores the entry's hash: BLAKE3 over the previous hash, the log index, the seal's other
    /// fields and all row bytes.
    pub(crate) fn compute_hash(
        &mut self,
        before: &[u8; 32],
        index: u64,
        rows: impl Iterator<Item = impl AsRef<[u8]>>,
    ) {
        let mut hasher = blake3::Hasher::new();
        hasher.update(before).update(&index.to_le_bytes()).update(&self.now_ms.to_le_bytes());
        hasher.update(&self.rows_keyed.to_le_bytes());
        hasher.update(&(self.memo.len() as u64).to_le_bytes()).update(&self.memo);
        for bytes in rows {
            hasher.update(bytes.as_ref());
        }
        self.hash = *hasher.finalize().as_bytes();
    }
}

/// Appends the chunk trailer and checksum. `seal` must be set for the last chunk of a journal entry, and only
/// for that chunk.
pub(super) fn append_trailer(rows: &mut Vec<u8>, seal: Option<&EntrySeal>) {
    match seal {
        None => rows.push(CONTINUED_MARKER),
        Some(seal) => {
            rows.extend_from_slice(&seal.memo);
            // The cast is safe: `memo` holds only a few counters.
            rows.extend_from_slice(&(seal.memo.len() as u16).to_le_bytes());
            rows.extend_from_slice(&seal.now_ms.to_le_bytes());
            rows.extend_from_slice(&seal.rows_keyed.to_le_bytes());
            rows.extend_from_slice(&seal.hash);
            rows.push(LAST_CHUNK_MARKER);
        }
    }
    record::append_checksum(rows);
}

/// Verifies a stored chunk and splits it into its row bytes and, for an entry's last chunk, the seal.
pub(crate) fn decode_chunk(chunk: &[u8]) -> Result<(&[u8], Option<EntrySeal>), FatalError> {
    let content = record::verify_checksum(chunk)?;
    let short = || FatalError::damaged("a chunk of the journal is too short");
    let (kind, content) = content.split_last().ok_or_else(short)?;
    if *kind == CONTINUED_MARKER {
        return Ok((content, None));
    }
    let (content, tail) = content.split_last_chunk::<SEAL_TAIL_LEN>().ok_or_else(short)?;
    let (memo_len, tail) = tail.split_first_chunk::<2>().ok_or_else(short)?;
    let (now_ms, tail) = tail.split_first_chunk::<8>().ok_or_else(short)?;
    let (rows_keyed, tail) = tail.split_first_chunk::<8>().ok_or_else(short)?;
    let hash = *tail.first_chunk::<32>().ok_or_else(short)?;
    let rows_len = content.len().checked_sub(usize::from(u16::from_le_bytes(*memo_len))).ok_or_else(short)?;
    let (rows, memo) = content.split_at(rows_len);
    let now_ms = u64::from_le_bytes(*now_ms);
    let rows_keyed = u64::from_le_bytes(*rows_keyed);
    Ok((rows, Some(EntrySeal { now_ms, rows_keyed, memo: memo.to_vec(), hash })))
}

/// Decodes the first row of `rows` and returns it with the remaining bytes.
pub(crate) fn decode_first_row(rows: &[u8]) -> Result<(JournalRow<'_>, &[u8]), FatalError> {
    let short = || FatalError::damaged("a row of the journal is cut off");
    let (flags, mut rest) = rows.split_first().ok_or_else(short)?;
    let mut owner = 0;
    if *flags & HAS_OWNER_FLAG != 0 {
        let (bytes, after) = rest.split_first_chunk::<OWNER_LEN>().ok_or_else(short)?;
        owner = u32::from_le_bytes(*bytes);
        rest = after;
    }
    let (id, rest) = rest.split_first_chunk::<16>().ok_or_else(short)?;
    let (body, rest) = rest.split_first_chunk::<16>().ok_or_else(short)?;
    let (len, rest) = rest.split_first_chunk::<4>().ok_or_else(short)?;
    let (answer, rest) = rest.split_at_checked(u32::from_le_bytes(*len) as usize).ok_or_else(short)?;
    let id = (*flags & HAS_KEY_FLAG != 0).then(|| u128::from_le_bytes(*id));
    Ok((JournalRow { id, owner, body: u128::from_le_bytes(*body), answer }, rest))
}
