//! Opaque pagination cursors.
//!
//! A cursor holds the query's fingerprint and time, and the last result's rank and id. The next page
//! therefore continues after that result even if documents were added or removed. A checksum rejects
//! malformed cursors.

use data_encoding::BASE64URL_NOPAD;

use crate::columns::ResultId;
use crate::document::EntityClass;

/// Increment this whenever the layout changes.
const VERSION: u8 = 1;
const CURSOR_BYTES: usize = 1 + 4 + 8 + 8 + 4 + 1 + 16 + 4;

/// Sort key of a result. Greater ranks come first, and ties are ordered by ascending result id.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Rank {
    /// Value of the selected sort criterion.
    pub(crate) sort: u64,
    /// Relevance score, as the bits of a non-negative `f32`.
    pub(crate) relevance: u32,
}

/// Position of the last result on a page.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Cursor {
    /// The query's [`query_fingerprint`].
    pub(crate) query: u32,
    /// Time of the first page's request, in Unix seconds. Ranks depend on it.
    pub(crate) now: i64,
    pub(crate) rank: Rank,
    pub(crate) group: ResultId,
}

impl Cursor {
    pub(crate) fn encode(self) -> String {
        let mut bytes = Vec::with_capacity(CURSOR_BYTES);
        bytes.push(VERSION);
        bytes.extend(self.query.to_be_bytes());
        bytes.extend(self.now.to_be_bytes());
        bytes.extend(self.rank.sort.to_be_bytes());
        bytes.extend(self.rank.relevance.to_be_bytes());
        bytes.push(self.group.class as u8);
        bytes.extend(self.group.id.to_be_bytes());
        bytes.extend(crc32c::crc32c(&bytes).to_be_bytes());
        BASE64URL_NOPAD.encode(&bytes)
    }

    /// Decodes the output of [`encode`](Self::encode). Returns `None` for any other text.
    pub(crate) fn decode(text: &str) -> Option<Self> {
        // Reject oversized input before decoding it.
        if text.len() > 2 * CURSOR_BYTES {
            return None;
        }
        let bytes =
            BASE64URL_NOPAD.decode(text.as_bytes()).ok().filter(|bytes| bytes.len() == CURSOR_BYTES)?;
        let (checked, checksum) = bytes.split_at(CURSOR_BYTES - 4);
        if crc32c::crc32c(checked).to_be_bytes() != *checksum || checked[0] != VERSION {
            return None;
        }
        let mut rest = &checked[1..];
        let query = u32::from_be_bytes(take_bytes(&mut rest)?);
        let now = i64::from_be_bytes(take_bytes(&mut rest)?);
        let sort = u64::from_be_bytes(take_bytes(&mut rest)?);
        let relevance = u32::from_be_bytes(take_bytes(&mut rest)?);
        let [class] = take_bytes(&mut rest)?;
        let class = [EntityClass::Event, EntityClass::Venue, EntityClass::Person, EntityClass::Help]
            .into_iter()
            .find(|known| *known as u8 == class)?;
        let id = u128::from_be_bytes(take_bytes(&mut rest)?);
        Some(Self { query, now, rank: Rank { sort, relevance }, group: ResultId { id, class } })
    }
}

fn take_bytes<const N: usize>(rest: &mut &[u8]) -> Option<[u8; N]> {
    let (taken, left) = rest.split_first_chunk()?;
    *rest = left;
    Some(*taken)
}

/// Hashes the text form of everything that a query's results depend on.
pub(crate) fn query_fingerprint(query: &str) -> u32 {
    crc32c::crc32c(query.as_bytes())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cursor_round_trips_and_rejects_other_text() {
        let cursor = Cursor {
            query: 7,
            now: 1_795_000_000,
            rank: Rank { sort: u64::MAX - 3, relevance: 4.5_f32.to_bits() },
            group: ResultId { id: u128::MAX / 3, class: EntityClass::Venue },
        };
        let text = cursor.encode();
        assert_eq!(Cursor::decode(&text), Some(cursor));
        for other in
            ["", "abc", "…", &text[1..], &format!("{text}A"), &"A".repeat(10_000), &"A".repeat(text.len())]
        {
            assert_eq!(Cursor::decode(other), None, "for {other:?}");
        }
        let mut broken = text.into_bytes();
        broken[10] = if broken[10] == b'A' { b'B' } else { b'A' };
        assert_eq!(Cursor::decode(std::str::from_utf8(&broken).unwrap()), None);
    }
}
