//! An incrementally updatable digest of a set of rows.
//!
//! The digest is the sum of the rows' BLAKE3 hashes, so row order does not matter and a row can be subtracted
//! again. It detects rows lost or corrupted in transit. It does not resist deliberate collisions, which is
//! acceptable because both groups belong to the same cluster.

use marquee_schema::Stored;
use serde::Deserialize;

use super::rows::RowKey;

/// An order-independent digest of a set of rows.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0)]
pub struct Digest([u64; 4]);

impl Digest {
    /// Adds a row. `value` must be in its transfer encoding.
    pub fn add(&mut self, name: &RowKey, value: &[u8]) {
        for (sum, part) in self.0.iter_mut().zip(hash_row(name, value)) {
            *sum = sum.wrapping_add(part);
        }
    }

    /// Subtracts a row that was added earlier.
    pub fn subtract(&mut self, name: &RowKey, value: &[u8]) {
        for (sum, part) in self.0.iter_mut().zip(hash_row(name, value)) {
            *sum = sum.wrapping_sub(part);
        }
    }
}

fn hash_row(name: &RowKey, value: &[u8]) -> [u64; 4] {
    let mut hasher = blake3::Hasher::new();
    // All keys of a table have the same length, so key and value need no separator.
    hasher.update(&[name.shelf as u8]).update(&name.key.0).update(value);
    let hash = hasher.finalize();
    let (parts, _rest) = hash.as_bytes().as_chunks::<8>();
    let mut sums = [0; 4];
    sums.iter_mut().zip(parts).for_each(|(sum, part)| *sum = u64::from_le_bytes(*part));
    sums
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::operations::migration::TableKind;

    #[test]
    fn digest_ignores_row_order_and_supports_removal() {
        let name = |n: u8| RowKey::new(TableKind::Hold, &[n; 16]);
        let mut one = Digest::default();
        let mut other = Digest::default();
        one.add(&name(1), b"a");
        one.add(&name(2), b"b");
        other.add(&name(2), b"b");
        other.add(&name(3), b"c");
        other.add(&name(1), b"a");
        assert_ne!(one, other);
        other.subtract(&name(3), b"c");
        assert_eq!(one, other);
        other.subtract(&name(1), b"a");
        other.add(&name(1), b"A");
        assert_ne!(one, other, "a different value changes the digest");
        let mut third = Digest::default();
        third.add(&name(1), b"b");
        third.add(&name(2), b"a");
        assert_ne!(one, third, "swapping two values changes the digest");
    }
}
