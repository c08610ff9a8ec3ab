//! The steps of a shard move, and the state that they change.

use marquee_ledger::operations::migration::{Blob, StoredAnswer};
use marquee_ledger::store::record::encode_without_checksum;
use marquee_schema::Stored;
use serde::Deserialize;

/// The state of an account shard in one group.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Stored, Deserialize)]
pub enum ShardPhase {
    /// No move affects the shard.
    #[default]
    #[stored(since = 10)]
    Serving,
    /// Reads and writes continue, but workers start no new deliveries.
    #[stored(since = 10)]
    Draining,
    /// Only reads continue.
    #[stored(since = 10)]
    Frozen,
    /// The group has some of the shard's rows.
    #[stored(since = 10)]
    Receiving,
    /// The group has all rows, and waits for the source to stop serving.
    #[stored(since = 10)]
    Received,
    /// The group's rows are obsolete.
    #[stored(since = 10)]
    Deleting,
    /// The group has no rows of the shard.
    #[stored(since = 10)]
    Absent,
}

/// A shard's state in one group.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 10, fields = 5)]
pub struct ShardState {
    /// The epoch of the last move that involved this group.
    pub epoch: u64,
    /// The group's progress in that move.
    pub phase: ShardPhase,
    /// The log index at which the last deletion began. It fences off the batches of earlier attempts.
    pub attempt: u64,
    /// The number of batches stored in this attempt.
    pub batches: u64,
    /// The [hash chain](ShardBatch::extend_digest) over those batches.
    pub digest: [u8; 32],
}

/// Some of a shard's data.
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 10, fields = 3)]
pub struct ShardBatch {
    /// The name of the table that `rows` belong to, without the group's namespace.
    #[stored(level = super::rows::table_level)]
    pub table: String,
    /// Keys and values, as stored.
    pub rows: Vec<(Blob, Blob)>,
    /// Idempotency records.
    pub answers: Vec<StoredAnswer>,
}

impl ShardBatch {
    /// Returns the hash of this batch and all earlier ones. The chain starts with zeros.
    #[must_use]
    pub fn extend_digest(&self, earlier: &[u8; 32]) -> [u8; 32] {
        *blake3::Hasher::new().update(earlier).update(&encode_without_checksum(self)).finalize().as_bytes()
    }
}

/// One step of a move. It is idempotent, and returns the shard's new state.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 10, fields = 3)]
pub struct Command {
    /// The shard's number.
    pub shard: u32,
    /// The move's epoch.
    pub epoch: u64,
    /// The change to make.
    pub step: Step,
}

/// A change to a shard's state.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum Step {
    /// Makes the destination delete leftovers and incomplete copies. A verified copy of this epoch stays.
    #[stored(since = 10, fields = 1)]
    Prepare {
        /// The source's feature level. A group at a lower level may be unable to read the rows.
        level: u16,
    },
    /// Pauses the source's workers.
    #[stored(since = 10)]
    Drain,
    /// Stops writes at the source.
    #[stored(since = 10)]
    Freeze,
    /// Stores a batch at the destination.
    #[stored(since = 10, fields = 3)]
    Store {
        /// The destination's [`ShardState::attempt`].
        attempt: u64,
        /// The zero-based number of the batch within the attempt.
        number: u64,
        /// The data to store.
        batch: ShardBatch,
    },
    /// Checks that the destination has stored exactly the batches that the source read.
    #[stored(since = 10, fields = 2)]
    Verify {
        /// The destination's [`ShardState::attempt`].
        attempt: u64,
        /// The source's hash chain over all batches.
        digest: [u8; 32],
    },
    /// Serves a complete copy: the destination's after the switch, or the source's after a canceled move.
    #[stored(since = 10)]
    Serve,
    /// Gives up a copy, because the directory has chosen another group.
    #[stored(since = 10)]
    Release,
    /// Deletes rows of an obsolete copy.
    #[stored(since = 10, fields = 3)]
    Delete {
        /// The group's [`ShardState::attempt`].
        attempt: u64,
        /// The table's name, without the group's namespace.
        table: String,
        /// The keys, as stored.
        keys: Vec<Blob>,
    },
    /// Records that all rows are deleted.
    #[stored(since = 10, fields = 1)]
    FinishDeletion {
        /// The group's [`ShardState::attempt`].
        attempt: u64,
    },
    /// Serves an absent shard without its data, after its group was written off.
    #[stored(since = 10)]
    ServeEmpty,
}

/// The reason why a command was refused. A refused command changes nothing.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize, thiserror::Error)]
pub enum Refusal {
    /// The answer to any other component's write to a shard that is frozen or in another group. Retryable.
    #[error("the account shard is moving or has moved to another group")]
    #[stored(since = 10)]
    Moved,
    /// The step belongs to another epoch, attempt or phase.
    #[error("the step does not match the shard's state")]
    #[stored(since = 10)]
    Outdated,
    /// The destination's feature level is below the source's.
    #[error("the destination's feature level is below the source's")]
    #[stored(since = 10)]
    LevelTooLow,
    /// The shard or table is unknown, or a row does not fit its table.
    #[error("the step has an unknown shard or table, or a malformed row")]
    #[stored(since = 10)]
    Malformed,
    /// The stored batches differ from those that the source read.
    #[error("the hash of the copy differs from the source's")]
    #[stored(since = 10)]
    DigestMismatch,
}
