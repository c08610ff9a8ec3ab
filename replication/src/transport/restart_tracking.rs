//! Detects outdated and duplicate copies of a node by tracking each peer's restart counter.
//!
//! A node restored from an older copy of its data folder has forgotten its votes and acknowledgments, and a
//! copy of a running node would vote twice. Both use the original node id. Each node therefore announces its
//! current [`NodeStart`], and its peers remember the latest one that they have seen.

use std::collections::BTreeMap;

use tokio::sync::watch;

use crate::identity::{NodeId, NodeStart};

/// The latest known restart counter and nonce ([`NodeStart`]) of each peer.
#[derive(Debug)]
pub struct PeerStarts(watch::Sender<BTreeMap<NodeId, NodeStart>>);

/// How the restart counter and nonce that a peer announces compare with the latest ones known for that peer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StartComparison {
    /// The peer is the same process as before, or announces no restart counter.
    Same,
    /// The peer has restarted since it was last seen, or is new.
    Later,
    /// The peer runs from an older copy of its data folder, or is a second copy of the node.
    Outdated,
}

impl PeerStarts {
    /// Creates the record from previously stored restart counters.
    #[must_use]
    pub fn new(known: BTreeMap<NodeId, NodeStart>) -> Self {
        Self(watch::Sender::new(known))
    }

    /// Returns a watch on the known restart counters, so that the caller can persist them.
    #[must_use]
    pub fn watch(&self) -> watch::Receiver<BTreeMap<NodeId, NodeStart>> {
        self.0.subscribe()
    }

    /// Compares the restart counter that a peer announced with the latest known one. Nodes on older versions
    /// announce none.
    #[must_use]
    pub fn compare(&self, node: NodeId, said: Option<NodeStart>) -> StartComparison {
        match (self.0.borrow().get(&node), said) {
            // Match on the nonce, because a long-running node increases its counter without restarting.
            (Some(known), Some(said)) if said.nonce == known.nonce => StartComparison::Same,
            (Some(known), Some(said)) if said.number <= known.number => StartComparison::Outdated,
            (_, Some(_)) => StartComparison::Later,
            (_, None) => StartComparison::Same,
        }
    }

    /// Records a peer's restart counter and nonce if the counter is higher than the known one.
    pub fn record(&self, node: NodeId, said: Option<NodeStart>) {
        let Some(said) = said else { return };
        self.0.send_if_modified(|known| {
            let is_news = known.get(&node).is_none_or(|known| known.number < said.number);
            if is_news {
                known.insert(node, said);
            }
            is_news
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_latest_start_and_later_ones_are_accepted() {
        let node = NodeId(2);
        let start = |number, nonce| Some(NodeStart { number, nonce });
        let starts = PeerStarts::new(BTreeMap::from([(node, NodeStart { number: 4, nonce: 40 })]));
        for (said, standing) in [
            (start(4, 40), StartComparison::Same),
            (start(4, 41), StartComparison::Outdated),
            (start(3, 40), StartComparison::Same),
            (start(3, 41), StartComparison::Outdated),
            (start(5, 40), StartComparison::Same),
            (start(5, 41), StartComparison::Later),
            (None, StartComparison::Same),
        ] {
            assert_eq!(starts.compare(node, said), standing, "{said:?}");
        }
        assert_eq!(starts.compare(NodeId(3), start(1, 1)), StartComparison::Later);
        starts.record(node, start(5, 50));
        starts.record(node, start(5, 51));
        starts.record(node, start(4, 40));
        assert_eq!(starts.compare(node, start(5, 50)), StartComparison::Same);
        // The node keeps running, which outdates any copy of its data folder made in the meantime.
        starts.record(node, start(7, 50));
        assert_eq!(starts.compare(node, start(6, 60)), StartComparison::Outdated);
    }
}
