//! Raft and feed messages between nodes. Their types are private, so the checks are in `marquee-replication`.

use marquee_replication::testing::{
    check_feed_frame, check_group_frame, sample_feed_frames, sample_group_frames,
};

pub(crate) fn run(input: &[u8]) -> bool {
    let is_group_frame = check_group_frame(input);
    let is_feed_frame = check_feed_frame(input);
    is_group_frame || is_feed_frame
}

pub(crate) fn seeds() -> Vec<Vec<u8>> {
    sample_group_frames().into_iter().chain(sample_feed_frames()).map(Vec::from).collect()
}
