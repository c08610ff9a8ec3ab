//! Detects outdated copies of a simulated node by comparing restart counters when two nodes make contact.

use tokio::sync::watch;

use super::super::quic::{BanNotice, RejectionReason};
use super::super::restart_tracking::{PeerStarts, StartComparison};
use super::Topology;
use super::connection::NodeInstance;

/// The latest restart counter that a node knows for each peer, and whether a peer has rejected the node.
#[derive(Debug)]
pub(super) struct StartCheckState {
    pub(super) starts: PeerStarts,
    pub(super) barred: watch::Sender<Option<BanNotice>>,
}

impl StartCheckState {
    pub(super) fn new(starts: PeerStarts) -> Self {
        Self { starts, barred: watch::Sender::new(None) }
    }
}

impl Topology {
    /// Lets each of two nodes check the other's restart counter. A node that has already left the network
    /// checks nothing. Returns `false` if either is outdated, in which case no traffic flows and the outdated
    /// node is notified.
    pub(super) fn exchange_starts(&self, one: NodeInstance, other: NodeInstance) -> bool {
        let takes = self.accepts_peer(one, other);
        let is_taken = self.accepts_peer(other, one);
        takes && is_taken
    }

    fn accepts_peer(&self, host: NodeInstance, guest: NodeInstance) -> bool {
        let there = |end: NodeInstance| self.nodes.get(&end.node).filter(|joined| joined.end == end);
        let Some(host_there) = there(host) else { return true };
        let starts = &host_there.memories.starts;
        match starts.compare(guest.node, guest.start) {
            StartComparison::Same => true,
            StartComparison::Later => {
                starts.record(guest.node, guest.start);
                true
            }
            StartComparison::Outdated => {
                if let Some(guest) = there(guest) {
                    let barred = BanNotice { by: host.node, why: RejectionReason::Outdated };
                    guest.memories.barred.send_replace(Some(barred));
                }
                false
            }
        }
    }
}
