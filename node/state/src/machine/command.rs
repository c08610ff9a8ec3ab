//! The encoding of commands in the log.

use bytes::Bytes;
use marquee_ledger::record::encode_without_checksum;

use super::{Answer, Command};

/// Encodes a command for the log as positional MessagePack.
#[must_use]
pub fn encode_command(command: &Command) -> Bytes {
    encode_without_checksum(command).into()
}

/// Decodes a command. Returns `None` if this version cannot read it, for example because a newer version
/// wrote it, and for an extended command, which needs [`LogCommand::decode`](super::LogCommand::decode).
#[must_use]
pub(crate) fn decode_command(command: &Bytes) -> Option<Command> {
    rmp_serde::from_slice(command).ok()
}

impl Answer {
    /// Decodes the response to a forwarded command.
    ///
    /// # Errors
    /// If this version cannot read it.
    #[inline(never)]
    pub fn decode(bytes: &[u8]) -> Result<Self, rmp_serde::decode::Error> {
        rmp_serde::from_slice(bytes)
    }
}
