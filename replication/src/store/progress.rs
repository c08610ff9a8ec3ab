//! The apply progress of each group: one row per group in `state.redb`, written in the same transaction as
//! the state that it describes.
//!
//! ```text
//! table   replication.progress      group (u64) → checksummed record
//! record  1 (1)                            | now_ms (8) | points (1) | applied point (17, if any) | arrived point (17, if any) | membership
//!         2 (1) | level (2) | answered (8) | now_ms (8) | …
//! ```
//!
//! A group at the first feature level uses format 1. A version that only supports that level cannot read
//! format 2, and does not open the group.
//!
//! A point is a log position (term and index). Bit 0 of `points` is set if the record has the position of the
//! last applied entry, and bit 1 if it has that of the last installed snapshot.

use bytes::Bytes;
use redb::{ReadTransaction, ReadableTable, TableDefinition, TableError, WriteTransaction};

use super::log::RECOVERY_ADVICE;
use super::record::{LogPoint, RecordCorruption, add_checksum, read_u16, read_u64, verify_checksum};
use crate::identity::Level;
use crate::machine::MachineError;

const PROGRESS_TABLE: TableDefinition<'_, u64, &[u8]> = TableDefinition::new("replication.progress");
const FORMAT_WITHOUT_LEVEL: u8 = 1;
const FORMAT_WITH_LEVEL: u8 = 2;
const LOG_POINT_BYTES: usize = 17;

/// The apply progress of a group's state.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct ApplyProgress {
    /// The last applied entry.
    pub(crate) applied: Option<LogPoint>,
    /// The last applied timestamp. Later timestamps are never lower.
    pub(crate) now_ms: u64,
    /// The highest feature level of any applied entry.
    pub(crate) level: Level,
    /// The last applied membership, encoded by the group.
    pub(crate) membership: Bytes,
    /// The position of the last installed snapshot. Log entries up to there are obsolete.
    pub(crate) arrived: Option<LogPoint>,
    /// The last applied index for which this node may have responded to callers from this state. Entries at
    /// the first feature level do not record their leader, so this node is assumed to have responded to all
    /// of them.
    pub(crate) answered: u64,
}

/// A group's progress row is corrupt.
#[derive(Debug, thiserror::Error)]
#[error("the progress of group g{group} is damaged: {damage}; {RECOVERY_ADVICE}")]
pub(crate) struct CorruptProgress {
    group: u64,
    damage: RecordCorruption,
}

impl ApplyProgress {
    /// Reads a group's progress. Returns the initial progress if it has no row.
    pub(crate) fn read(state: &WriteTransaction, group: u64) -> Result<Self, MachineError> {
        Self::read_from_table(&state.open_table(PROGRESS_TABLE)?, group)
    }

    /// Like [`read`](Self::read), but from a read transaction.
    pub(crate) fn read_from_snapshot(state: &ReadTransaction, group: u64) -> Result<Self, MachineError> {
        match state.open_table(PROGRESS_TABLE) {
            Err(TableError::TableDoesNotExist(_)) => Ok(Self::default()),
            table => Self::read_from_table(&table?, group),
        }
    }

    /// Reads the progress of all groups.
    pub(crate) fn read_all(state: &ReadTransaction) -> Result<Vec<(u64, Self)>, MachineError> {
        let table = match state.open_table(PROGRESS_TABLE) {
            Err(TableError::TableDoesNotExist(_)) => return Ok(Vec::new()),
            table => table?,
        };
        let mut all = Vec::new();
        for row in table.iter()? {
            let (group, row) = row?;
            all.push((group.value(), Self::decode_row(group.value(), row.value())?));
        }
        Ok(all)
    }

    fn read_from_table(
        table: &impl ReadableTable<u64, &'static [u8]>,
        group: u64,
    ) -> Result<Self, MachineError> {
        let Some(row) = table.get(group)? else {
            return Ok(Self::default());
        };
        Ok(Self::decode_row(group, row.value())?)
    }

    fn decode_row(group: u64, row: &[u8]) -> Result<Self, CorruptProgress> {
        let progress = verify_checksum(group, 0, row).and_then(Self::decode);
        progress.map_err(|damage| CorruptProgress { group, damage })
    }

    pub(crate) fn write(&self, state: &WriteTransaction, group: u64) -> Result<(), MachineError> {
        let mut table = state.open_table(PROGRESS_TABLE)?;
        table.insert(group, add_checksum(group, 0, &self.encode()).as_slice())?;
        Ok(())
    }

    pub(crate) fn delete(state: &WriteTransaction, group: u64) -> Result<(), MachineError> {
        state.open_table(PROGRESS_TABLE)?.remove(group)?;
        Ok(())
    }

    fn encode(&self) -> Vec<u8> {
        let mut bytes =
            if self.level == Level::FIRST { vec![FORMAT_WITHOUT_LEVEL] } else { vec![FORMAT_WITH_LEVEL] };
        if self.level != Level::FIRST {
            bytes.extend_from_slice(&self.level.0.to_le_bytes());
            bytes.extend_from_slice(&self.answered.to_le_bytes());
        }
        bytes.extend_from_slice(&self.now_ms.to_le_bytes());
        bytes.push(u8::from(self.applied.is_some()) | u8::from(self.arrived.is_some()) << 1);
        for point in self.applied.iter().chain(&self.arrived) {
            bytes.extend_from_slice(&point.encode());
        }
        bytes.extend_from_slice(&self.membership);
        bytes
    }

    fn decode(bytes: &[u8]) -> Result<Self, RecordCorruption> {
        let (format, rest) = bytes.split_first().ok_or(RecordCorruption::Length)?;
        let (level, answered, bytes) = match *format {
            FORMAT_WITHOUT_LEVEL => (Level::FIRST, None, rest),
            FORMAT_WITH_LEVEL => (Level(read_u16(rest)?), Some(read_u64(&rest[2..])?), &rest[10..]),
            other => return Err(RecordCorruption::Format(other)),
        };
        let now_ms = read_u64(bytes)?;
        let (points, mut rest) = bytes[8..].split_first().ok_or(RecordCorruption::Length)?;
        if *points > 3 {
            return Err(RecordCorruption::Content);
        }
        let mut take_point = |has: bool| -> Result<Option<LogPoint>, RecordCorruption> {
            if !has {
                return Ok(None);
            }
            let (point, after) = rest.split_at_checked(LOG_POINT_BYTES).ok_or(RecordCorruption::Length)?;
            rest = after;
            LogPoint::decode(point).map(Some)
        };
        let applied = take_point(points & 1 != 0)?;
        let arrived = take_point(points & 2 != 0)?;
        let answered = answered.unwrap_or_else(|| applied.map_or(0, |at| at.index));
        Ok(Self { applied, now_ms, level, membership: Bytes::copy_from_slice(rest), arrived, answered })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn progress_round_trips() {
        let point = Some(LogPoint { term: 2, index: 40 });
        for (applied, arrived, level, answered) in
            [(None, None, 0, 0), (point, None, 0, 40), (point, None, 1, 0), (point, point, 300, 39)]
        {
            let membership = Bytes::from_static(b"who");
            let level = Level(level);
            let progress = ApplyProgress { applied, now_ms: 17, level, membership, arrived, answered };
            assert_eq!(ApplyProgress::decode(&progress.encode()), Ok(progress));
        }
    }
}
