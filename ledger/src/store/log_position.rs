//! The log position and time at which a command is applied.

/// Index and timestamp of a log entry.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct LogPosition {
    /// Index in the Raft log.
    pub index: u64,
    /// Time at which the leader proposed the entry, in Unix milliseconds.
    pub now_ms: u64,
}
