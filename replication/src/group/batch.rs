//! The encoding of an entry's commands as one buffer, which the log stores unchanged.
//!
//! ```text
//! 1 (1)                          | now_ms (8) | count (4) | length (4) × count | commands, concatenated
//! 2 (1) | level (2) | leader (8) | now_ms (8) | …
//! ```
//!
//! Format 1 is used at the first feature level and has no level field. A replica that only supports that
//! level cannot read format 2, and stops. Integers are little-endian. Decoding returns slices of the buffer
//! without copying.

use std::fmt;

use bytes::{BufMut, Bytes, BytesMut};

use crate::identity::{Level, NodeId};
use crate::store::record::{RecordCorruption, read_u16, read_u32, read_u64};

const FORMAT_WITHOUT_LEVEL: u8 = 1;
const FORMAT_WITH_LEVEL: u8 = 2;
const HEADER_BYTES: usize = 8 + 4;
const LEVEL_HEADER_BYTES: usize = 1 + 2 + 8;
const LENGTH_FIELD_BYTES: usize = 4;

/// The encoded payload of a log entry.
#[derive(Clone, PartialEq, Eq)]
pub(crate) struct CommandBatch(Bytes);

/// The timestamp, feature level and leader id that the leader records in a log entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct EntryMetadata {
    /// Milliseconds since the Unix epoch.
    pub(crate) now_ms: u64,
    /// The feature level at which to apply the entry, unless the group has reached a higher one by then.
    pub(crate) level: Level,
    /// The leader that proposed the entry and responds to its callers. Not recorded at the first feature
    /// level.
    pub(crate) home: Option<NodeId>,
}

impl CommandBatch {
    /// Encodes an entry's metadata and commands. [`propose`](crate::Group::propose) ensures that their
    /// lengths fit in 32 bits.
    pub(crate) fn new<'a>(
        stamp: EntryMetadata,
        commands: impl ExactSizeIterator<Item = &'a Bytes> + Clone,
    ) -> Self {
        let bytes: usize = commands.clone().map(Bytes::len).sum();
        let count = commands.len();
        let mut frame =
            BytesMut::with_capacity(LEVEL_HEADER_BYTES + HEADER_BYTES + count * LENGTH_FIELD_BYTES + bytes);
        if stamp.level == Level::FIRST {
            frame.put_u8(FORMAT_WITHOUT_LEVEL);
        } else {
            frame.put_u8(FORMAT_WITH_LEVEL);
            frame.put_u16_le(stamp.level.0);
            frame.put_u64_le(stamp.home.map_or(0, |home| home.0));
        }
        frame.put_u64_le(stamp.now_ms);
        frame.put_u32_le(length_as_u32(count));
        for command in commands.clone() {
            frame.put_u32_le(length_as_u32(command.len()));
        }
        for command in commands {
            frame.put_slice(command);
        }
        Self(frame.freeze())
    }

    /// Wraps bytes read from the log, without validating them.
    pub(crate) fn from_bytes(frame: Bytes) -> Self {
        Self(frame)
    }

    pub(crate) fn as_bytes(&self) -> &Bytes {
        &self.0
    }

    /// Decodes the entry's metadata and its commands, in order.
    pub(crate) fn decode(&self) -> Result<(EntryMetadata, Vec<Bytes>), RecordCorruption> {
        let (format, rest) = self.0.split_first().ok_or(RecordCorruption::Length)?;
        let (level, home, head) = match *format {
            FORMAT_WITHOUT_LEVEL => (Level::FIRST, 0, rest),
            FORMAT_WITH_LEVEL => (Level(read_u16(rest)?), read_u64(&rest[2..])?, &rest[10..]),
            other => return Err(RecordCorruption::Format(other)),
        };
        let now_ms = read_u64(head)?;
        let count = read_u32(&head[8..])? as usize;
        let lengths_begin = self.0.len() - head.len() + HEADER_BYTES;
        let lengths_end = count
            .checked_mul(LENGTH_FIELD_BYTES)
            .and_then(|all| all.checked_add(lengths_begin))
            .ok_or(RecordCorruption::Length)?;
        let lengths = self.0.get(lengths_begin..lengths_end).ok_or(RecordCorruption::Length)?;
        let mut commands = Vec::with_capacity(count);
        let mut begin = lengths_end;
        for length in lengths.chunks_exact(LENGTH_FIELD_BYTES) {
            let end = begin + read_u32(length)? as usize;
            if end > self.0.len() {
                return Err(RecordCorruption::Length);
            }
            commands.push(self.0.slice(begin..end));
            begin = end;
        }
        if begin != self.0.len() {
            return Err(RecordCorruption::Length);
        }
        let home = (home != 0).then_some(NodeId(home));
        Ok((EntryMetadata { now_ms, level, home }, commands))
    }
}

impl fmt::Debug for CommandBatch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Batch({} bytes)", self.0.len())
    }
}

impl fmt::Display for CommandBatch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "batch of {} bytes", self.0.len())
    }
}

fn length_as_u32(number: usize) -> u32 {
    // Command sizes and batch counts are checked when commands are proposed.
    u32::try_from(number).expect("sizes within a batch fit 32 bits")
}

#[cfg(test)]
mod tests {
    use super::*;

    const SAMPLE_METADATA: [EntryMetadata; 2] = [
        EntryMetadata { now_ms: 5, level: Level::FIRST, home: None },
        EntryMetadata { now_ms: 5, level: Level(300), home: Some(NodeId(7)) },
    ];

    #[test]
    fn commands_read_back_in_order() {
        for (stamp, count) in
            SAMPLE_METADATA.into_iter().flat_map(|stamp| [0, 1, 2, 300].map(|count| (stamp, count)))
        {
            let commands: Vec<_> = (0..count).map(|n| Bytes::from(vec![n as u8; n])).collect();
            let batch = CommandBatch::new(stamp, commands.iter());
            assert_eq!(batch.decode(), Ok((stamp, commands)));
        }
    }

    #[test]
    fn truncated_batch_is_rejected() {
        let commands = [Bytes::from_static(b"one"), Bytes::from_static(b"two")];
        for whole in SAMPLE_METADATA.map(|stamp| CommandBatch::new(stamp, commands.iter())) {
            for end in 0..whole.0.len() {
                assert!(CommandBatch(whole.0.slice(..end)).decode().is_err());
            }
        }
    }

    #[test]
    fn first_level_encoding_is_stable() {
        let batch = CommandBatch::new(SAMPLE_METADATA[0], [Bytes::from_static(b"a")].iter());
        assert_eq!(batch.0[..], [1, 5, 0, 0, 0, 0, 0, 0, 0, 1, 0, 0, 0, 1, 0, 0, 0, b'a']);
    }
}
