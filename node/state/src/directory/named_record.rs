//! Values that nodes store in the directory by name, such as the settings.

use bytes::Bytes;
use marquee_schema::Stored;
use serde::Deserialize;

/// A versioned value that the state machine does not interpret. Unlike the directory's other records, it is not
/// published to the feed, so it stays on the replicas of the directory's group.
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 14, fields = 3)]
pub struct NamedRecord {
    /// The number of writes; 0 if the record does not exist. A restore or recovery can set it back.
    pub version: u64,
    /// The log time of the last write, in Unix milliseconds.
    pub changed_ms: u64,
    /// The value, in an encoding of the writer's choice.
    pub value: Bytes,
}
