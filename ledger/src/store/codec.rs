//! The prefix with which feature levels 13 to 22 wrote their new commands, results and records.
//!
//! Those bytes are hashed, so they cannot change. A variant that has the prefix is marked `#[stored(prefixed)]`, and only
//! this module and the state machine's codec act on the mark. A new variant needs no prefix.

use marquee_schema::Stored;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize, Serializer};

use crate::store::record::{
    append_checksum, decode_without_checksum, encode_without_checksum, verify_checksum,
};
use crate::{Command, FatalError, Outcome, Refusal};

/// No `MessagePack` value starts with this byte.
pub const PREFIX: u8 = 0xc1;

/// Returns whether the bytes start with [`PREFIX`].
#[must_use]
pub const fn has_prefix(bytes: &[u8]) -> bool {
    matches!(bytes, [PREFIX, ..])
}

/// Encodes a value behind the prefix, without a checksum.
#[must_use]
pub fn encode_prefixed<T: Serialize>(value: &T) -> Vec<u8> {
    let mut bytes = encode_without_checksum(value);
    bytes.insert(0, PREFIX);
    bytes
}

/// Decodes the output of [`encode_prefixed`].
///
/// # Errors
/// Returns [`FatalError::Damaged`] if the bytes lack the prefix or have another type.
pub fn decode_prefixed<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, FatalError> {
    let content = bytes.strip_prefix(&[PREFIX]);
    decode_without_checksum(content.ok_or_else(|| FatalError::damaged("the prefix is missing"))?)
}

/// Encodes a record that shares its table with another type. [`has_prefix`] tells them apart.
#[must_use]
pub fn encode_prefixed_record<T: Serialize>(value: &T) -> Vec<u8> {
    let mut record = encode_prefixed(value);
    append_checksum(&mut record);
    record
}

/// Verifies and decodes the output of [`encode_prefixed_record`].
///
/// # Errors
/// Returns [`FatalError::Damaged`] if the record is corrupt or has another type.
pub fn decode_prefixed_record<T: DeserializeOwned>(record: &[u8]) -> Result<T, FatalError> {
    decode_prefixed(verify_checksum(record)?)
}

/// Encodes a command's result for the journal.
pub(crate) fn encode_result(result: &Result<Outcome, Refusal>) -> Vec<u8> {
    if result.is_prefixed() { encode_prefixed(result) } else { encode_without_checksum(result) }
}

/// Decodes the output of [`encode_result`].
pub(crate) fn decode_result(bytes: &[u8]) -> Result<Result<Outcome, Refusal>, FatalError> {
    let result: Result<Outcome, Refusal> =
        decode_without_checksum(bytes.strip_prefix(&[PREFIX]).unwrap_or(bytes))?;
    if result.is_prefixed() != has_prefix(bytes) {
        return Err(FatalError::damaged("the result is in the wrong frame"));
    }
    Ok(result)
}

/// Serializes a command under the name that it has in the log and in the hash chain.
#[derive(Debug)]
pub struct AsLogged<'c>(pub &'c Command);

impl Serialize for AsLogged<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        if let Command::ReopenVenueSales { venue } = *self.0 {
            VenueReopening::ReopenSales { venue }.serialize(serializer)
        } else {
            self.0.serialize(serializer)
        }
    }
}

/// The logged form of [`Command::ReopenVenueSales`]. Only its prefix distinguishes it from [`Command::ReopenSales`].
#[derive(Debug, Stored, Deserialize)]
pub enum VenueReopening {
    /// The only variant.
    #[stored(since = 14, fields = 1)]
    ReopenSales {
        /// The venue's number.
        venue: u32,
    },
}

impl From<VenueReopening> for Command {
    fn from(VenueReopening::ReopenSales { venue }: VenueReopening) -> Self {
        Self::ReopenVenueSales { venue }
    }
}
