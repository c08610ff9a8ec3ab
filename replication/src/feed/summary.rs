//! Summaries of a node's feed contents, as hash [buckets](crate::hash_buckets).

use super::object::{FeedKey, FeedVersion};
use super::tables::GroupHeads;
use crate::hash_buckets::{BucketHashes, FnvHasher, bucket_of_hash};
use crate::identity::GroupId;

/// A node with at most this many groups sends each group's log position directly instead of a hash summary.
pub(super) const UNSUMMARIZED_HEADS_MAX: usize = 16;

pub(super) fn group_bucket(group: GroupId) -> usize {
    bucket_of_hash(FnvHasher::new().add_u64(group.0).finish_u32())
}

pub(super) fn key_bucket(group: GroupId, key: &FeedKey) -> usize {
    bucket_of_hash(FnvHasher::new().add_u64(group.0).add_bytes(&[key.kind]).add_bytes(&key.id).finish_u32())
}

pub(super) fn summarize_heads(heads: &GroupHeads) -> BucketHashes {
    let mut buckets = BucketHashes::default();
    for (group, record) in heads {
        if record.head != FeedVersion::default() {
            let hash =
                FnvHasher::new().add_u64(group.0).add_u64(record.head.epoch).add_u64(record.head.index);
            buckets.toggle_hash(group_bucket(*group), hash.finish_u32());
        }
    }
    buckets
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::feed::record::HeadRecord;

    #[test]
    fn a_differing_head_is_found_in_its_bucket() {
        let head = |index| HeadRecord { head: FeedVersion { epoch: 0, index }, watermark: 0 };
        let mut here: GroupHeads = (1..200).map(|group| (GroupId(group), head(group))).collect();
        let there = summarize_heads(&here).encode();
        assert_eq!(summarize_heads(&here).diff_mask(&there), Some(0));
        here.insert(GroupId(7), head(8));
        assert_eq!(summarize_heads(&here).diff_mask(&there), Some(1 << group_bucket(GroupId(7))));
        assert_eq!(summarize_heads(&here).diff_mask(&there[1..]), None);
    }
}
