//! Selects the peers with which a node [compares its clock](crate::timekeeper).
//!
//! A leader must have checked a quorum of its group, so a node polls the members of all its groups. A fixed-size
//! sample of other nodes outvotes a wrong clock even in a group with one or two voters. In a cluster of up to nine
//! nodes, that is every peer.

use std::collections::BTreeSet;
use std::hash::{DefaultHasher, Hash as _, Hasher as _};

use marquee_replication::NodeId;

use crate::context::NodeContext;
use crate::membership::net::ClusterNetwork;

/// The number of peers outside its own groups that a node polls.
const SAMPLE_SIZE: usize = 8;

/// Returns the live peers whose clocks this node polls.
#[must_use]
pub fn clock_peers(net: &ClusterNetwork, context: &NodeContext) -> Vec<NodeId> {
    let mut group_members = BTreeSet::new();
    for replica in context.replicas() {
        let members = replica.group().members();
        // Learners are checked in advance, so that their promotion does not delay writes.
        group_members.extend(members.voters.into_iter().chain(members.learners));
    }
    let view = context.views.current();
    let is_box_office = |peer: NodeId| view.is_box_office(peer) || net.transport.is_confined(peer);
    select_clock_peers(net.belonging.node(), net.live_peers(), &group_members, is_box_office)
}

/// Returns the `live` peers that are among `group_members` or in the sample of node `own`.
///
/// The sample is chosen by rendezvous hashing. It therefore changes only when nodes come or go, and each node is
/// in about as many samples as any other. Box offices come last, because a confined one's time is ignored.
#[must_use]
pub fn select_clock_peers(
    own: NodeId,
    mut live: Vec<NodeId>,
    group_members: &BTreeSet<NodeId>,
    is_box_office: impl Fn(NodeId) -> bool,
) -> Vec<NodeId> {
    let mut others: Vec<NodeId> = live.iter().copied().filter(|peer| !group_members.contains(peer)).collect();
    others.sort_by_cached_key(|peer| {
        let mut hasher = DefaultHasher::new();
        (own.0, peer.0).hash(&mut hasher);
        (is_box_office(*peer), hasher.finish())
    });
    others.truncate(SAMPLE_SIZE);
    live.retain(|peer| group_members.contains(peer) || others.contains(peer));
    live
}

#[cfg(test)]
mod tests {
    use super::*;

    fn peers_of(own: u64, nodes: u64) -> Vec<NodeId> {
        (1..=nodes).filter(|node| *node != own).map(NodeId).collect()
    }

    #[test]
    fn small_cluster_polls_every_peer() {
        let polled = select_clock_peers(NodeId(4), peers_of(4, 9), &BTreeSet::new(), |peer| peer.0 > 5);
        assert_eq!(polled, peers_of(4, 9));
    }

    #[test]
    fn large_cluster_polls_live_group_members_and_a_sample_of_full_nodes() {
        let members = BTreeSet::from([1, 500, 900, 2_000].map(NodeId));
        let polled = select_clock_peers(NodeId(1), peers_of(1, 1_000), &members, |peer| peer.0 > 20);
        let (sample, rest) = polled.split_at(SAMPLE_SIZE);
        assert!(sample.iter().all(|peer| peer.0 <= 20), "{sample:?}");
        assert_eq!(rest, [NodeId(500), NodeId(900)]);
    }

    #[test]
    fn no_node_is_polled_by_a_large_part_of_the_cluster() {
        let mut polls = [0_usize; 201];
        for own in 1..=200 {
            for peer in select_clock_peers(NodeId(own), peers_of(own, 200), &BTreeSet::new(), |_peer| false) {
                polls[peer.0 as usize] += 1;
            }
        }
        assert!(polls.iter().all(|count| *count <= 4 * SAMPLE_SIZE), "{polls:?}");
    }
}
