//! Anti-entropy for member lists. Updates piggybacked on probes spread only for a limited time, so a node
//! periodically sends a peer a summary of its list, and the peer replies with the members that differ.

use bytes::{BufMut, Bytes, BytesMut};
use foca::{Codec, Member, PostcardCodec, State};

use super::identity::Identity;
use super::settings::HEAD_BYTES;
use crate::buckets::{Buckets, Fnv, bucket, is_within};
use crate::identity::NodeId;
use crate::transport::DATAGRAM_BYTES_MAX;

/// The maximum number of datagrams in one reply.
const ANSWER_MAX: usize = 128;

fn place(node: NodeId) -> usize {
    bucket(Fnv::new().number(node.0).short())
}

/// Summarizes the member list. Suspicions are transient, so they are left out.
pub(super) fn summary<'a>(members: impl Iterator<Item = &'a Member<Identity>>) -> Buckets {
    let mut buckets = Buckets::default();
    for member in members {
        let identity = member.id();
        let is_down = u64::from(member.state() == State::Down);
        let hash = Fnv::new().number(identity.node.0).number(identity.incarnation).number(is_down);
        buckets.turn(place(identity.node), hash.short());
    }
    buckets
}

/// Encodes the members in the given buckets as datagrams.
pub(super) fn answer<'a>(members: impl Iterator<Item = &'a Member<Identity>>, buckets: u64) -> Vec<Bytes> {
    let mut datagrams = Vec::new();
    let mut datagram = BytesMut::new();
    for member in members.filter(|member| is_within(buckets, place(member.id().node))) {
        let mut encoded = BytesMut::new();
        // Encoding into a growable buffer cannot run out of space.
        if PostcardCodec.encode_member(member, &mut encoded).is_err() {
            continue;
        }
        if datagram.len() + encoded.len() > DATAGRAM_BYTES_MAX - HEAD_BYTES {
            datagrams.push(datagram.split().freeze());
        }
        datagram.put(encoded);
    }
    if !datagram.is_empty() {
        datagrams.push(datagram.freeze());
    }
    datagrams.truncate(ANSWER_MAX);
    datagrams
}

/// Decodes the members in a datagram. Returns `None` if it is malformed.
pub(super) fn members(mut datagram: &[u8]) -> Option<Vec<Member<Identity>>> {
    let mut members = Vec::new();
    while !datagram.is_empty() {
        members.push(PostcardCodec.decode_member(&mut datagram).ok()?);
    }
    Some(members)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn list(count: u64) -> Vec<Member<Identity>> {
        let member = |node: u64| {
            let address = std::net::SocketAddr::from(([10, 0, 0, 1], 4_433));
            Member::alive(Identity::unknown(NodeId(node), address))
        };
        (1..=count).map(member).collect()
    }

    #[test]
    fn reply_contains_the_missing_member() {
        let (here, there) = (list(500), list(499));
        let differing = summary(here.iter()).differing(&summary(there.iter()).encode()).unwrap();
        assert_eq!(differing.count_ones(), 1);
        let answer = answer(here.iter(), differing);
        let answered: Vec<_> = answer.iter().flat_map(|datagram| members(datagram).unwrap()).collect();
        assert!(answered.contains(&here[499]) && answered.len() < 50);
    }

    #[test]
    fn a_long_list_takes_several_datagrams() {
        let here = list(500);
        let answer = answer(here.iter(), u64::MAX);
        assert!(answer.len() > 1 && answer.iter().all(|datagram| datagram.len() <= DATAGRAM_BYTES_MAX));
        let answered: Vec<_> = answer.iter().flat_map(|datagram| members(datagram).unwrap()).collect();
        assert_eq!(answered, here);
        assert!(members(&answer[0][..answer[0].len() - 1]).is_none());
    }
}
