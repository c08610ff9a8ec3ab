//! Record encoding: positional `MessagePack` followed by a CRC-32C.
//!
//! The storage engine does not verify data on read. The checksum turns a flipped bit into an error instead of
//! a wrong seat or amount.
//!
//! The functions that call rmp-serde are `#[inline(never)]`, so that other crates reuse their instances.

use std::io;

use serde::Serialize;
use serde::de::{DeserializeOwned, IgnoredAny};

use crate::FatalError;
use crate::store::rows_read::count;

/// Length of the checksum in bytes.
pub(crate) const CHECKSUM_BYTES: usize = 4;

/// Initial size of the encoding buffer in bytes. A typical order fits without reallocation.
const INITIAL_CAPACITY: usize = 512;

/// Encodes a value with its checksum.
#[must_use]
pub fn encode<T: Serialize + ?Sized>(value: &T) -> Vec<u8> {
    let mut record = encode_without_checksum(value);
    append_checksum(&mut record);
    record
}

/// Verifies the checksum and decodes the value.
///
/// # Errors
/// Returns [`FatalError::Damaged`] if the bytes were not produced by [`encode`] for a value of this type.
pub fn decode<T: DeserializeOwned>(record: &[u8]) -> Result<T, FatalError> {
    decode_without_checksum(verify_checksum(record)?)
}

/// Joins an encoded value and a trailer under one checksum. [`decode`] ignores the trailer.
#[must_use]
pub fn join_trailer(value: &[u8], trailer: &[u8]) -> Vec<u8> {
    let mut record = [value, trailer].concat();
    append_checksum(&mut record);
    record
}

/// Splits a record into its encoded value and its trailer, which is empty for a record from [`encode`].
///
/// # Errors
/// Returns [`FatalError::Damaged`] if the record is corrupt.
pub fn split_trailer(record: &[u8]) -> Result<(&[u8], &[u8]), FatalError> {
    let content = verify_checksum(record)?;
    let mut trailer = content;
    rmp_serde::from_read::<_, IgnoredAny>(&mut trailer)
        .map_err(|error| FatalError::damaged(error.to_string()))?;
    Ok(content.split_at(content.len() - trailer.len()))
}

/// Encodes without a checksum, for commands and for values that are embedded in a larger record.
#[must_use]
#[inline(never)]
pub fn encode_without_checksum<T: Serialize + ?Sized>(value: &T) -> Vec<u8> {
    let mut buffer = EncodingBuffer::with_capacity(INITIAL_CAPACITY);
    // Cannot fail: writing to a `Vec` always succeeds, and no record contains a map of unknown length.
    #[expect(clippy::expect_used, reason = "see above")]
    rmp_serde::encode::write(&mut buffer, value).expect("a record encodes");
    buffer.0
}

/// A serializer's output. Most writes are single bytes, for which a plain `Vec` would call `memcpy`.
#[derive(Debug)]
pub struct EncodingBuffer(Vec<u8>);

impl EncodingBuffer {
    /// Returns an empty buffer that holds `bytes` without reallocation.
    #[must_use]
    pub fn with_capacity(bytes: usize) -> Self {
        Self(Vec::with_capacity(bytes))
    }

    /// Returns the bytes that were written.
    #[must_use]
    pub fn into_bytes(self) -> Vec<u8> {
        self.0
    }
}

impl io::Write for EncodingBuffer {
    #[inline]
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.write_all(bytes).map(|()| bytes.len())
    }

    #[inline]
    fn write_all(&mut self, bytes: &[u8]) -> io::Result<()> {
        match bytes {
            [byte] => self.0.push(*byte),
            _ => self.0.extend_from_slice(bytes),
        }
        Ok(())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Decodes the output of [`encode_without_checksum`].
///
/// # Errors
/// Returns [`FatalError::Damaged`] if the bytes have another type.
#[inline(never)]
pub fn decode_without_checksum<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, FatalError> {
    rmp_serde::from_slice(bytes).map_err(|error| FatalError::damaged(error.to_string()))
}

/// Appends the checksum of `bytes`.
pub(crate) fn append_checksum(bytes: &mut Vec<u8>) {
    let checksum = crc32c::crc32c(bytes);
    bytes.extend_from_slice(&checksum.to_le_bytes());
}

/// Verifies and strips the checksum.
pub(crate) fn verify_checksum(record: &[u8]) -> Result<&[u8], FatalError> {
    count(1);
    let (content, checksum) = record
        .split_last_chunk::<CHECKSUM_BYTES>()
        .ok_or_else(|| FatalError::damaged("it is shorter than a checksum"))?;
    if crc32c::crc32c(content) == u32::from_le_bytes(*checksum) {
        Ok(content)
    } else {
        Err(FatalError::damaged("its checksum does not fit"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn record_round_trips_and_every_bit_flip_is_detected() {
        let value = ("text".to_owned(), 7u64, vec![1u8, 2, 3]);
        let record = encode(&value);
        assert_eq!(decode::<(String, u64, Vec<u8>)>(&record).unwrap(), value);
        for bit in 0..record.len() * 8 {
            let mut flipped = record.clone();
            flipped[bit / 8] ^= 1 << (bit % 8);
            assert!(decode::<(String, u64, Vec<u8>)>(&flipped).is_err(), "bit {bit}");
        }
        assert!(decode::<u64>(&record).is_err(), "decoding as a different type fails");
        assert!(decode::<u64>(&[]).is_err());
    }
}
