//! Anti-entropy for member lists. Updates piggybacked on probes spread only for a limited time, so a node
//! periodically sends a peer a summary of its list, and the peer replies with the members that differ.

use bytes::{BufMut, Bytes, BytesMut};
use foca::{Codec, Member, PostcardCodec, State};

use super::identity::MemberIdentity;
use super::settings::HEADER_BYTES;
use crate::hash_buckets::{BucketHashes, FnvHasher, bucket_of_hash, is_in_mask};
use crate::identity::NodeId;
use crate::transport::DATAGRAM_BYTES_MAX;

/// The maximum number of datagrams in one reply.
const REPLY_DATAGRAMS_MAX: usize = 128;

fn node_bucket(node: NodeId) -> usize {
    bucket_of_hash(FnvHasher::new().add_u64(node.0).finish_u32())
}

/// Summarizes the member list. Suspicions are transient, so they are left out.
pub(super) fn summarize_members<'a>(
    members: impl Iterator<Item = &'a Member<MemberIdentity>>,
) -> BucketHashes {
    let mut buckets = BucketHashes::default();
    for member in members {
        let identity = member.id();
        let is_down = u64::from(member.state() == State::Down);
        let hash = FnvHasher::new().add_u64(identity.node.0).add_u64(identity.incarnation).add_u64(is_down);
        buckets.toggle_hash(node_bucket(identity.node), hash.finish_u32());
    }
    buckets
}

/// Encodes the members in the given buckets as datagrams.
pub(super) fn encode_members<'a>(
    members: impl Iterator<Item = &'a Member<MemberIdentity>>,
    buckets: u64,
) -> Vec<Bytes> {
    let mut datagrams = Vec::new();
    let mut datagram = BytesMut::new();
    for member in members.filter(|member| is_in_mask(buckets, node_bucket(member.id().node))) {
        let mut encoded = BytesMut::new();
        // Encoding into a growable buffer cannot run out of space.
        if PostcardCodec.encode_member(member, &mut encoded).is_err() {
            continue;
        }
        if datagram.len() + encoded.len() > DATAGRAM_BYTES_MAX - HEADER_BYTES {
            datagrams.push(datagram.split().freeze());
        }
        datagram.put(encoded);
    }
    if !datagram.is_empty() {
        datagrams.push(datagram.freeze());
    }
    datagrams.truncate(REPLY_DATAGRAMS_MAX);
    datagrams
}

/// Decodes the members in a datagram. Returns `None` if it is malformed.
pub(super) fn decode_members(mut datagram: &[u8]) -> Option<Vec<Member<MemberIdentity>>> {
    let mut members = Vec::new();
    while !datagram.is_empty() {
        members.push(PostcardCodec.decode_member(&mut datagram).ok()?);
    }
    Some(members)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sample_members(count: u64) -> Vec<Member<MemberIdentity>> {
        let member = |node: u64| {
            let address = std::net::SocketAddr::from(([10, 0, 0, 1], 4_433));
            Member::alive(MemberIdentity::from_address(NodeId(node), address))
        };
        (1..=count).map(member).collect()
    }

    #[test]
    fn reply_contains_the_missing_member() {
        let here = sample_members(500);
        let there = sample_members(499);
        let differing =
            summarize_members(here.iter()).diff_mask(&summarize_members(there.iter()).encode()).unwrap();
        assert_eq!(differing.count_ones(), 1);
        let answer = encode_members(here.iter(), differing);
        let answered: Vec<_> = answer.iter().flat_map(|datagram| decode_members(datagram).unwrap()).collect();
        assert!(answered.contains(&here[499]) && answered.len() < 50);
    }

    #[test]
    fn a_long_list_takes_several_datagrams() {
        let here = sample_members(500);
        let answer = encode_members(here.iter(), u64::MAX);
        assert!(answer.len() > 1 && answer.iter().all(|datagram| datagram.len() <= DATAGRAM_BYTES_MAX));
        let answered: Vec<_> = answer.iter().flat_map(|datagram| decode_members(datagram).unwrap()).collect();
        assert_eq!(answered, here);
        assert!(decode_members(&answer[0][..answer[0].len() - 1]).is_none());
    }
}
