//! Detects outdated copies of a simulated node by comparing restart counters when two nodes make contact.

use tokio::sync::watch;

use super::super::quic::{Barred, Refusal};
use super::super::starts::{Standing, Starts};
use super::Links;
use super::connection::End;

/// The latest restart counter that a node knows for each peer, and whether a peer has rejected the node.
#[derive(Debug)]
pub(super) struct Memories {
    pub(super) starts: Starts,
    pub(super) barred: watch::Sender<Option<Barred>>,
}

impl Memories {
    pub(super) fn new(starts: Starts) -> Self {
        Self { starts, barred: watch::Sender::new(None) }
    }
}

impl Links {
    /// Lets each of two nodes check the other's restart counter. A node that has already left the network
    /// checks nothing. Returns `false` if either is outdated, in which case no traffic flows and the outdated
    /// node is notified.
    pub(super) fn meet(&self, one: End, other: End) -> bool {
        let (takes, is_taken) = (self.takes(one, other), self.takes(other, one));
        takes && is_taken
    }

    fn takes(&self, host: End, guest: End) -> bool {
        let there = |end: End| self.nodes.get(&end.node).filter(|joined| joined.end == end);
        let Some(host_there) = there(host) else { return true };
        let starts = &host_there.memories.starts;
        match starts.compare(guest.node, guest.start) {
            Standing::Same => true,
            Standing::Later => {
                starts.meet(guest.node, guest.start);
                true
            }
            Standing::Outdated => {
                if let Some(guest) = there(guest) {
                    let barred = Barred { by: host.node, why: Refusal::Outdated };
                    guest.memories.barred.send_replace(Some(barred));
                }
                false
            }
        }
    }
}
