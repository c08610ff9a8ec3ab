//! A summary of a set as 64 hash buckets. Two nodes compare the hashes, then exchange only the contents of
//! the buckets that differ.

use bytes::Bytes;

pub(crate) const BUCKET_COUNT: usize = 64;
/// The size of an encoded summary, in bytes.
pub(crate) const SUMMARY_BYTES: usize = BUCKET_COUNT * 4;

/// The FNV-1a hash, which is stable across machines and versions.
#[derive(Clone, Copy)]
pub(crate) struct FnvHasher(u64);

impl FnvHasher {
    pub(crate) const fn new() -> Self {
        Self(0xcbf2_9ce4_8422_2325)
    }

    pub(crate) fn add_bytes(self, bytes: &[u8]) -> Self {
        bytes
            .iter()
            .fold(self, |Self(hash), byte| Self((hash ^ u64::from(*byte)).wrapping_mul(0x0100_0000_01b3)))
    }

    pub(crate) fn add_u64(self, number: u64) -> Self {
        self.add_bytes(&number.to_le_bytes())
    }

    /// Folds the hash into 32 bits.
    pub(crate) fn finish_u32(self) -> u32 {
        (self.0 ^ (self.0 >> 32)) as u32
    }
}

/// One hash per bucket, independent of the order in which items are added.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct BucketHashes([u32; BUCKET_COUNT]);

impl Default for BucketHashes {
    fn default() -> Self {
        Self([0; BUCKET_COUNT])
    }
}

impl BucketHashes {
    /// Adds or removes an item's hash. With XOR, both are the same operation.
    pub(crate) fn toggle_hash(&mut self, bucket: usize, hash: u32) {
        self.0[bucket % BUCKET_COUNT] ^= hash;
    }

    pub(crate) fn encode(&self) -> Bytes {
        self.0.iter().flat_map(|hash| hash.to_le_bytes()).collect()
    }

    /// Returns a bitmask of the buckets that differ from the encoded summary `other`, or `None` if it is
    /// malformed.
    pub(crate) fn diff_mask(&self, other: &[u8]) -> Option<u64> {
        if other.len() != SUMMARY_BYTES {
            return None;
        }
        let mut differing = 0;
        for (bucket, (own, other)) in self.0.iter().zip(other.chunks_exact(4)).enumerate() {
            if own.to_le_bytes() != other {
                differing |= 1 << bucket;
            }
        }
        Some(differing)
    }
}

/// Returns the bucket that a hash belongs to.
pub(crate) const fn bucket_of_hash(hash: u32) -> usize {
    hash as usize % BUCKET_COUNT
}

/// Returns whether `bucket` is set in the bitmask `buckets`.
pub(crate) const fn is_in_mask(buckets: u64, bucket: usize) -> bool {
    buckets >> (bucket % BUCKET_COUNT) & 1 == 1
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn difference_is_located_in_its_bucket() {
        let mut here = BucketHashes::default();
        here.toggle_hash(7, 1);
        here.toggle_hash(9, 2);
        let there = here.encode();
        assert_eq!(here.diff_mask(&there), Some(0));
        here.toggle_hash(9, 3);
        assert_eq!(here.diff_mask(&there), Some(1 << 9));
        assert!(is_in_mask(1 << 9, 9) && !is_in_mask(1 << 9, 8));
        here.toggle_hash(9, 3);
        assert_eq!(here.diff_mask(&there), Some(0));
        assert_eq!(here.diff_mask(&there[1..]), None);
    }
}
