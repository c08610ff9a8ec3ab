//! The records in `log.redb` and `state.redb`. Each has its own CRC32C, because the database does not verify
//! what it reads.
//!
//! ```text
//! record    crc32c (4, little endian) | bytes             the checksum covers the key and the bytes
//! entry     format (1) | kind (1) | term (8) | body
//! point     format (1) | term (8) | index (8)
//! ```

/// An entry's Raft log id: its term and index.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct LogPoint {
    pub(crate) term: u64,
    pub(crate) index: u64,
}

/// The stored form of a log entry.
#[derive(Clone, Debug)]
pub(crate) struct LogRecord<B> {
    pub(crate) at: LogPoint,
    /// The entry type: blank, commands or membership. The store does not interpret it.
    pub(crate) kind: u8,
    pub(crate) body: B,
}

/// The way in which a record is corrupt.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum RecordCorruption {
    #[error("its checksum does not match")]
    Checksum,
    #[error("it is too short")]
    Length,
    #[error("its format {0} is unknown")]
    Format(u8),
    #[error("its content is invalid")]
    Content,
}

const FORMAT_VERSION: u8 = 1;
const CHECKSUM_BYTES: usize = 4;
const ENTRY_HEADER_BYTES: usize = 1 + 1 + 8;

impl<B: AsRef<[u8]>> LogRecord<B> {
    pub(crate) fn encoded_length(&self) -> usize {
        CHECKSUM_BYTES + ENTRY_HEADER_BYTES + self.body.as_ref().len()
    }

    /// Writes the record into `out`, which must be [`encoded_length`](Self::encoded_length) bytes long.
    pub(crate) fn encode(&self, group: u64, out: &mut [u8]) {
        let (sum, bytes) = out.split_at_mut(CHECKSUM_BYTES);
        bytes[0] = FORMAT_VERSION;
        bytes[1] = self.kind;
        bytes[2..ENTRY_HEADER_BYTES].copy_from_slice(&self.at.term.to_le_bytes());
        bytes[ENTRY_HEADER_BYTES..].copy_from_slice(self.body.as_ref());
        sum.copy_from_slice(&checksum(group, self.at.index, bytes).to_le_bytes());
    }
}

impl<'a> LogRecord<&'a [u8]> {
    pub(crate) fn decode(group: u64, index: u64, stored: &'a [u8]) -> Result<Self, RecordCorruption> {
        let bytes = verify_checksum(group, index, stored)?;
        let (head, body) = bytes.split_at_checked(ENTRY_HEADER_BYTES).ok_or(RecordCorruption::Length)?;
        if head[0] != FORMAT_VERSION {
            return Err(RecordCorruption::Format(head[0]));
        }
        let term = read_u64(&head[2..])?;
        Ok(Self { at: LogPoint { term, index }, kind: head[1], body })
    }
}

impl LogPoint {
    pub(crate) fn encode(self) -> Vec<u8> {
        let mut bytes = vec![FORMAT_VERSION];
        bytes.extend_from_slice(&self.term.to_le_bytes());
        bytes.extend_from_slice(&self.index.to_le_bytes());
        bytes
    }

    pub(crate) fn decode(bytes: &[u8]) -> Result<Self, RecordCorruption> {
        let (format, numbers) = bytes.split_first().ok_or(RecordCorruption::Length)?;
        if *format != FORMAT_VERSION {
            return Err(RecordCorruption::Format(*format));
        }
        Ok(Self {
            term: read_u64(numbers)?,
            index: read_u64(numbers.get(8..).ok_or(RecordCorruption::Length)?)?,
        })
    }
}

/// Prefixes the bytes with their checksum.
pub(crate) fn add_checksum(group: u64, place: u64, bytes: &[u8]) -> Vec<u8> {
    let mut sealed = Vec::with_capacity(CHECKSUM_BYTES + bytes.len());
    sealed.extend_from_slice(&checksum(group, place, bytes).to_le_bytes());
    sealed.extend_from_slice(bytes);
    sealed
}

/// Verifies a record's checksum and returns the bytes after it.
pub(crate) fn verify_checksum(group: u64, place: u64, stored: &[u8]) -> Result<&[u8], RecordCorruption> {
    let (sum, bytes) = stored.split_at_checked(CHECKSUM_BYTES).ok_or(RecordCorruption::Length)?;
    if sum != checksum(group, place, bytes).to_le_bytes() {
        return Err(RecordCorruption::Checksum);
    }
    Ok(bytes)
}

/// Reads a little-endian `u64` from the start of the bytes.
pub(crate) fn read_u64(bytes: &[u8]) -> Result<u64, RecordCorruption> {
    let (number, _) = bytes.split_first_chunk::<8>().ok_or(RecordCorruption::Length)?;
    Ok(u64::from_le_bytes(*number))
}

/// Reads a little-endian `u16` from the start of the bytes.
pub(crate) fn read_u16(bytes: &[u8]) -> Result<u16, RecordCorruption> {
    let (number, _) = bytes.split_first_chunk::<2>().ok_or(RecordCorruption::Length)?;
    Ok(u16::from_le_bytes(*number))
}

/// Reads a little-endian `u32` from the start of the bytes.
pub(crate) fn read_u32(bytes: &[u8]) -> Result<u32, RecordCorruption> {
    let (number, _) = bytes.split_first_chunk::<4>().ok_or(RecordCorruption::Length)?;
    Ok(u32::from_le_bytes(*number))
}

/// Computes a record's checksum. It covers the key, so a record under the wrong key is detected too.
fn checksum(group: u64, place: u64, bytes: &[u8]) -> u32 {
    let sum = crc32c::crc32c(&group.to_le_bytes());
    let sum = crc32c::crc32c_append(sum, &place.to_le_bytes());
    crc32c::crc32c_append(sum, bytes)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_flipped_bit_in_an_entry_is_detected() {
        let record = LogRecord { at: LogPoint { term: 3, index: 9 }, kind: 1, body: b"seats".as_slice() };
        let mut stored = vec![0; record.encoded_length()];
        record.encode(7, &mut stored);
        assert_eq!(LogRecord::decode(7, 9, &stored).unwrap().body, b"seats");
        for bit in 0..stored.len() * 8 {
            stored[bit / 8] ^= 1 << (bit % 8);
            assert_eq!(LogRecord::decode(7, 9, &stored).unwrap_err(), RecordCorruption::Checksum);
            stored[bit / 8] ^= 1 << (bit % 8);
        }
    }

    #[test]
    fn entry_under_the_wrong_key_is_rejected() {
        let record = LogRecord { at: LogPoint { term: 3, index: 9 }, kind: 1, body: b"seats".as_slice() };
        let mut stored = vec![0; record.encoded_length()];
        record.encode(7, &mut stored);
        assert!(LogRecord::decode(7, 10, &stored).is_err());
        assert!(LogRecord::decode(8, 9, &stored).is_err());
    }

    #[test]
    fn log_point_round_trips() {
        let point = LogPoint { term: u64::MAX, index: 1 };
        assert_eq!(LogPoint::decode(&point.encode()), Ok(point));
    }
}
