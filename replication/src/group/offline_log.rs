//! Reading and extending the log of a stopped node.

use bytes::Bytes;

use super::batch::{CommandBatch, EntryMetadata};
use super::consensus::COMMANDS_ENTRY_KIND;
use crate::identity::{GroupId, Level};
use crate::machine::EntryPosition;
use crate::store::record::{LogPoint, LogRecord};
use crate::store::{LogInspection, StoreError};

/// A group's entries in the log of a stopped node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LogContents {
    /// The first index that the log may contain: 0 if nothing was purged.
    pub first: u64,
    /// The entries that carry commands, in order. Raft's internal entries leave gaps. The last entries may be
    /// uncommitted, which only the other replicas can determine.
    pub entries: Vec<LoggedEntry>,
}

/// An entry that carries commands.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LoggedEntry {
    /// The term of the leader that proposed it.
    pub term: u64,
    /// The entry's position. Its time and feature level are those that a state machine would see when
    /// replaying the log from the start.
    pub at: EntryPosition,
    /// The commands, exactly as proposed.
    pub commands: Vec<Bytes>,
}

/// An entry that is appended to the log of a stopped node that is its group's only voter. The node applies it when it
/// starts, before it accepts any command.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OfflineEntry {
    /// The entry's time, in milliseconds since the Unix epoch. The group's time never decreases.
    pub now_ms: u64,
    /// The feature level at which to apply the entry, unless the group has reached a higher one.
    pub level: Level,
    /// The encoded commands.
    pub commands: Vec<Bytes>,
}

impl OfflineEntry {
    /// Encodes the entry as the successor of `last`.
    pub(super) fn to_record_after(&self, last: LogPoint) -> LogRecord<Bytes> {
        let stamp = EntryMetadata { now_ms: self.now_ms, level: self.level, home: None };
        let body = CommandBatch::new(stamp, self.commands.iter()).as_bytes().clone();
        LogRecord { at: LogPoint { term: last.term, index: last.index + 1 }, kind: COMMANDS_ENTRY_KIND, body }
    }
}

impl LogInspection {
    /// Reads a group's log. The result is empty if this node never had a replica of the group.
    ///
    /// # Errors
    /// Fails if the log cannot be read or an entry is corrupt.
    pub fn read_group(&self, group: GroupId) -> Result<LogContents, StoreError> {
        let (first, records) = self.records(group.0)?;
        let mut now_ms = 0;
        let mut level = Level::FIRST;
        let mut entries = Vec::new();
        for record in records.into_iter().filter(|record| record.kind == COMMANDS_ENTRY_KIND) {
            let term = record.at.term;
            let index = record.at.index;
            let batch = CommandBatch::from_bytes(record.body).decode();
            let (stamp, commands) = batch.map_err(|damage| self.corruption_error(group.0, index, damage))?;
            now_ms = stamp.now_ms.max(now_ms);
            level = stamp.level.max(level);
            entries.push(LoggedEntry { term, at: EntryPosition { index, now_ms, level }, commands });
        }
        Ok(LogContents { first, entries })
    }
}
