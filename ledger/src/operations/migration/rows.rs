//! The transfer encoding of a migrating venue's rows.
//!
//! Values are sent as stored, including their checksums. The exception is an order's `changed_at_index`,
//! which refers to the source's log and is reset to 0. Outbox tasks keep the source's numbers until the
//! cutover.

use std::fmt;

use marquee_schema::Stored;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::command::RequestKey;
use crate::orders::order::Order;
use crate::store::error::FatalError;
use crate::store::record;

/// The table that a row belongs to. The index of orders by performance is not sent, because the destination
/// rebuilds it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Stored, Deserialize)]
#[repr(u8)]
pub enum TableKind {
    /// Hall layouts.
    #[stored(since = 0)]
    Layout = 1,
    /// Performances with their terms.
    #[stored(since = 0)]
    Offer = 2,
    /// Seat counts of performances.
    #[stored(since = 0)]
    Header = 3,
    /// Blocks of seats.
    #[stored(since = 0)]
    Seats = 4,
    /// Killed seats.
    #[stored(since = 0)]
    Kill = 5,
    /// Open holds.
    #[stored(since = 0)]
    Hold = 6,
    /// Orders.
    #[stored(since = 0)]
    Order = 7,
    /// Live ticket counts by customer.
    #[stored(since = 0)]
    Customer = 8,
    /// Outbox tasks.
    #[stored(since = 0)]
    Task = 9,
    /// Sales totals of performances.
    #[stored(since = 5)]
    Turnover = 10,
    /// Gateway call logs of orders.
    #[stored(since = 6)]
    Calls = 11,
    /// Tills, doors and allotments.
    #[stored(since = 7)]
    Office = 12,
}

/// Identifies a row by table and key.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Stored, Deserialize)]
#[stored(since = 0, fields = 2)]
pub struct RowKey {
    /// The row's table.
    pub shelf: TableKind,
    /// The row's key within that table.
    pub key: Blob,
}

impl RowKey {
    /// Identifies the row with `key` in table `shelf`.
    #[must_use]
    pub fn new(shelf: TableKind, key: &[u8]) -> Self {
        Self { shelf, key: Blob(key.to_vec()) }
    }

    /// Returns the key as an array, or fails if it is not `N` bytes long.
    pub(crate) fn key<const N: usize>(&self) -> Result<&[u8; N], FatalError> {
        self.key.0.as_slice().try_into().map_err(|_length| {
            FatalError::damaged(format!("a key of {:?} has {} bytes", self.shelf, self.key.0.len()))
        })
    }
}

/// A row update or deletion.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 2)]
pub struct RowUpdate {
    /// The row's table and key.
    pub name: RowKey,
    /// The encoded record, or `None` if the row was deleted.
    pub value: Option<Blob>,
}

/// A response that the source stored for an idempotency key.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 2)]
pub struct StoredAnswer {
    /// The idempotency key.
    pub key: RequestKey,
    /// The response, encoded as in the journal.
    pub answer: Blob,
}

/// A batch of rows and responses sent to the destination.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 6)]
pub struct RowBatch {
    /// The migration attempt that this batch belongs to.
    pub attempt: u64,
    /// Zero-based sequence number within the attempt.
    pub number: u64,
    /// Row updates and deletions.
    pub rows: Vec<RowUpdate>,
    /// Stored responses for idempotency keys.
    pub answers: Vec<StoredAnswer>,
    /// If set, the destination has all of the source's changes up to this log index once it has stored this
    /// batch.
    pub through: Option<u64>,
    /// BLAKE3 hash of the other fields.
    pub checksum: [u8; 32],
}

impl RowBatch {
    /// Creates a batch and computes its checksum.
    #[must_use]
    pub fn new(
        attempt: u64,
        number: u64,
        rows: Vec<RowUpdate>,
        answers: Vec<StoredAnswer>,
        through: Option<u64>,
    ) -> Self {
        let mut piece = Self { attempt, number, rows, answers, through, checksum: [0; 32] };
        piece.checksum = piece.compute_checksum();
        piece
    }

    /// Returns whether the checksum matches the contents.
    #[must_use]
    pub fn has_valid_checksum(&self) -> bool {
        self.checksum == self.compute_checksum()
    }

    fn compute_checksum(&self) -> [u8; 32] {
        let content = (self.attempt, self.number, &self.rows, &self.answers, self.through);
        *blake3::hash(&record::encode_without_checksum(&content)).as_bytes()
    }
}

/// Converts a stored order record to its transfer encoding.
pub(crate) fn encode_order_for_transfer(bytes: &[u8]) -> Result<Vec<u8>, FatalError> {
    let order: Order = record::decode(bytes)?;
    Ok(record::encode(&Order { changed_at_index: 0, ..order }))
}

/// Bytes that serialize as a binary string instead of a sequence of integers.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Blob(pub Vec<u8>);

impl fmt::Debug for Blob {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} bytes", self.0.len())
    }
}

marquee_schema::scalar!(Blob);

impl Serialize for Blob {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_bytes(&self.0)
    }
}

impl<'de> Deserialize<'de> for Blob {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_bytes(BlobVisitor).map(Self)
    }
}

struct BlobVisitor;

impl serde::de::Visitor<'_> for BlobVisitor {
    type Value = Vec<u8>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("bytes")
    }

    fn visit_bytes<E: serde::de::Error>(self, bytes: &[u8]) -> Result<Vec<u8>, E> {
        Ok(bytes.to_vec())
    }

    fn visit_byte_buf<E: serde::de::Error>(self, bytes: Vec<u8>) -> Result<Vec<u8>, E> {
        Ok(bytes)
    }
}
