//! The storage format of objects and heads.
//!
//! ```text
//! object    CRC-32C of key and rest | format 1 | 0 or 1 (a tombstone) | group 8 | epoch 8 | index 8 | body
//! head      CRC-32C of group and rest | format 1 | epoch 8 | index 8 | watermark 8
//! ```
//!
//! Integers are little-endian. A key is the kind followed by the id.

use bytes::Bytes;

use super::object::{FeedKey, FeedObject, FeedVersion};
use crate::identity::GroupId;

const FORMAT_VERSION: u8 = 1;
const CHECKSUM_BYTES: usize = 4;

/// A record is corrupt.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("a record is damaged")]
pub(super) struct CorruptRecord;

/// How far the local copy of a group is complete, and how far its tombstones have been pruned.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct HeadRecord {
    /// All changes up to this position are stored.
    pub(super) head: FeedVersion,
    /// Tombstones up to this index may have been pruned.
    pub(super) watermark: u64,
}

impl FeedKey {
    pub(super) fn encode(&self) -> Vec<u8> {
        let mut bytes = Vec::with_capacity(1 + self.id.len());
        bytes.push(self.kind);
        bytes.extend_from_slice(&self.id);
        bytes
    }

    pub(super) fn decode(bytes: &[u8]) -> Result<Self, CorruptRecord> {
        let (kind, id) = bytes.split_first().ok_or(CorruptRecord)?;
        Ok(Self { kind: *kind, id: Bytes::copy_from_slice(id) })
    }
}

pub(super) fn encode_object(key: &[u8], object: &FeedObject) -> Vec<u8> {
    let body = object.body.as_deref().unwrap_or_default();
    let mut record = Vec::with_capacity(CHECKSUM_BYTES + 26 + body.len());
    record.extend_from_slice(&[0; CHECKSUM_BYTES]);
    record.push(FORMAT_VERSION);
    record.push(u8::from(object.body.is_none()));
    for number in [object.group.0, object.version.epoch, object.version.index] {
        record.extend_from_slice(&number.to_le_bytes());
    }
    record.extend_from_slice(body);
    write_checksum(key, record)
}

pub(super) fn decode_object(key: &[u8], record: &[u8]) -> Result<FeedObject, CorruptRecord> {
    let rest = verify_checksum(key, record)?;
    let ([FORMAT_VERSION, is_tombstone], rest) = rest.split_first_chunk::<2>().ok_or(CorruptRecord)? else {
        return Err(CorruptRecord);
    };
    let ([group, epoch, index], body) = read_three_u64(rest)?;
    Ok(FeedObject {
        key: FeedKey::decode(key)?,
        group: GroupId(group),
        version: FeedVersion { epoch, index },
        body: (*is_tombstone == 0).then(|| Bytes::copy_from_slice(body)),
    })
}

impl HeadRecord {
    pub(super) fn encode(self, group: u64) -> Vec<u8> {
        let mut record = vec![0; CHECKSUM_BYTES];
        record.push(FORMAT_VERSION);
        for number in [self.head.epoch, self.head.index, self.watermark] {
            record.extend_from_slice(&number.to_le_bytes());
        }
        write_checksum(&group.to_le_bytes(), record)
    }

    pub(super) fn decode(group: u64, record: &[u8]) -> Result<Self, CorruptRecord> {
        let rest = verify_checksum(&group.to_le_bytes(), record)?;
        let ([FORMAT_VERSION], rest) = rest.split_first_chunk::<1>().ok_or(CorruptRecord)? else {
            return Err(CorruptRecord);
        };
        let ([epoch, index, watermark], _rest) = read_three_u64(rest)?;
        Ok(Self { head: FeedVersion { epoch, index }, watermark })
    }
}

fn read_three_u64(bytes: &[u8]) -> Result<([u64; 3], &[u8]), CorruptRecord> {
    let (head, rest) = bytes.split_first_chunk::<24>().ok_or(CorruptRecord)?;
    let mut numbers = [0; 3];
    for (number, bytes) in numbers.iter_mut().zip(head.chunks_exact(8)) {
        *number = u64::from_le_bytes(bytes.try_into().map_err(|_never| CorruptRecord)?);
    }
    Ok((numbers, rest))
}

fn write_checksum(key: &[u8], mut record: Vec<u8>) -> Vec<u8> {
    let sum = checksum(key, &record[CHECKSUM_BYTES..]);
    record[..CHECKSUM_BYTES].copy_from_slice(&sum.to_le_bytes());
    record
}

fn verify_checksum<'a>(key: &[u8], record: &'a [u8]) -> Result<&'a [u8], CorruptRecord> {
    let (sum, rest) = record.split_first_chunk::<CHECKSUM_BYTES>().ok_or(CorruptRecord)?;
    if u32::from_le_bytes(*sum) == checksum(key, rest) { Ok(rest) } else { Err(CorruptRecord) }
}

fn checksum(key: &[u8], rest: &[u8]) -> u32 {
    crc32c::crc32c_append(crc32c::crc32c(key), rest)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_flipped_bit_is_detected() {
        let object = FeedObject {
            key: FeedKey { kind: 3, id: Bytes::from_static(b"hall") },
            group: GroupId(7),
            version: FeedVersion { epoch: 1, index: 900 },
            body: Some(Bytes::from_static(b"seats")),
        };
        let key = object.key.encode();
        let mut record = encode_object(&key, &object);
        assert_eq!(decode_object(&key, &record).unwrap(), object);
        for bit in 0..record.len() * 8 {
            record[bit / 8] ^= 1 << (bit % 8);
            assert_eq!(decode_object(&key, &record), Err(CorruptRecord));
            record[bit / 8] ^= 1 << (bit % 8);
        }
        assert_eq!(decode_object(b"\x03hail", &record), Err(CorruptRecord));

        let tombstone = FeedObject { body: None, ..object };
        assert_eq!(decode_object(&key, &encode_object(&key, &tombstone)).unwrap(), tombstone);
    }

    #[test]
    fn head_record_round_trips() {
        let head = HeadRecord { head: FeedVersion { epoch: 2, index: 3 }, watermark: 1 };
        assert_eq!(HeadRecord::decode(9, &head.encode(9)), Ok(head));
        assert_eq!(HeadRecord::decode(8, &head.encode(9)), Err(CorruptRecord));
    }
}
