//! Lets the full nodes that need the same names use one certificate.
//!
//! Each of them gossips a [`Status`], and derives its next [`Step`] from all of them. This needs no quorum. Nodes that
//! cannot see each other may both order a certificate, and later keep the newer one.

use std::collections::BTreeSet;

use marquee_http::listener::tls::Certificate;
use marquee_replication::NodeId;
use serde::{Deserialize, Serialize};

use super::Slot;

/// The longest wait between orders, in seconds: a day more than the week over which Let's Encrypt counts certificates.
pub(super) const WAIT_SECONDS_MAX: i64 = 8 * 86_400;

/// Sorts certificates by how well they serve a set of names. The default stands for no usable certificate.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) struct Rank {
    pub(super) covered_names: usize,
    valid_from: i64,
}

impl Rank {
    pub(super) fn of(certificate: &Certificate, names: &BTreeSet<String>, now: i64) -> Self {
        let covered_names = names.iter().filter(|name| certificate.covers(name)).count();
        let validity =
            certificate.validity().filter(|validity| covered_names > 0 && now < validity.end.as_second());
        validity.map_or_else(Self::default, |validity| Self {
            covered_names,
            valid_from: validity.start.as_second(),
        })
    }
}

/// A node's progress with one certificate. Times are in Unix seconds.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(super) struct Status {
    /// A hash of the ACME directory and the names. Only nodes with the same id cooperate.
    pub(super) id: String,
    pub(super) rank: Rank,
    pub(super) is_ordering: bool,
    /// The node's consecutive failed orders.
    pub(super) failures: u32,
    /// No node orders before this time, because the CA's limits apply to the names.
    pub(super) retry_at: i64,
}

/// Another node that needs the same certificate.
pub(super) struct Peer {
    pub(super) node: NodeId,
    pub(super) slot: Slot,
    pub(super) status: Status,
}

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Step {
    /// These peers have a better certificate. The best comes first.
    Fetch(Vec<(NodeId, Slot)>),
    /// It is this node's turn to order, if a certificate is due.
    Order,
    Wait,
}

/// The turn goes to the node with the fewest failures, so one that cannot reach the CA does not block the others.
pub(super) fn next_step(node: NodeId, own: &Status, peers: &[Peer], now: i64) -> Step {
    let mut better: Vec<&Peer> = peers.iter().filter(|peer| peer.status.rank > own.rank).collect();
    if !better.is_empty() {
        better.sort_by_key(|peer| peer.status.rank);
        return Step::Fetch(better.iter().rev().map(|peer| (peer.node, peer.slot.clone())).collect());
    }
    let has_priority = |peer: &Peer| (peer.status.failures, peer.node) < (own.failures, node);
    if may_order(own, peers, now) && !peers.iter().any(has_priority) { Step::Order } else { Step::Wait }
}

/// Returns whether no order is in progress and every retry time has passed.
pub(super) fn may_order(own: &Status, peers: &[Peer], now: i64) -> bool {
    // A later time comes from a wrong clock.
    let is_waiting = |status: &Status| now < status.retry_at && status.retry_at <= now + 2 * WAIT_SECONDS_MAX;
    !is_waiting(own) && !peers.iter().any(|peer| peer.status.is_ordering || is_waiting(&peer.status))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the steps of nodes 1 and 2 at time 100.
    fn steps(first: &Status, second: &Status) -> [Step; 2] {
        [(1, first, second), (2, second, first)].map(|(node, own, other)| {
            let peer = Peer { node: NodeId(3 - node), slot: Slot::Shared, status: other.clone() };
            next_step(NodeId(node), own, &[peer], 100)
        })
    }

    #[test]
    fn one_node_orders_and_all_respect_its_retry_time() {
        let idle = Status::default();
        let failed = |retry_at| Status { failures: 1, retry_at, ..Status::default() };
        assert_eq!(steps(&idle, &idle), [Step::Order, Step::Wait]);
        assert_eq!(steps(&idle, &Status { is_ordering: true, ..Status::default() })[0], Step::Wait);
        assert_eq!(steps(&failed(101), &idle), [Step::Wait, Step::Wait]);
        assert_eq!(steps(&failed(100), &idle), [Step::Wait, Step::Order]);
        assert_eq!(steps(&failed(i64::MAX), &idle), [Step::Wait, Step::Order]);
    }

    #[test]
    fn a_certificate_with_more_names_or_a_later_start_is_fetched() {
        let holding = |covered_names, valid_from| Status {
            rank: Rank { covered_names, valid_from },
            ..Status::default()
        };
        for worse in [Status::default(), holding(1, 90), holding(2, 40)] {
            let fetch = Step::Fetch(vec![(NodeId(2), Slot::Shared)]);
            assert_eq!(steps(&worse, &holding(2, 50)), [fetch, Step::Wait]);
        }
    }
}
