//! Detects outdated and duplicate copies of a node by tracking each peer's restart counter.
//!
//! A node restored from an older copy of its data folder has forgotten its votes and acknowledgments, and a
//! copy of a running node would vote twice. Both use the original node id. Each node therefore announces its
//! current [`Start`], and its peers remember the latest one that they have seen.

use std::collections::BTreeMap;

use tokio::sync::watch;

use crate::identity::{NodeId, Start};

/// The latest known restart counter and nonce ([`Start`]) of each peer.
#[derive(Debug)]
pub struct Starts(watch::Sender<BTreeMap<NodeId, Start>>);

/// How the restart counter and nonce that a peer announces compare with the latest ones known for that peer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Standing {
    /// The peer is the same process as before, or announces no restart counter.
    Same,
    /// The peer has restarted since it was last seen, or is new.
    Later,
    /// The peer runs from an older copy of its data folder, or is a second copy of the node.
    Outdated,
}

impl Starts {
    /// Creates the record from previously stored restart counters.
    #[must_use]
    pub fn new(known: BTreeMap<NodeId, Start>) -> Self {
        Self(watch::Sender::new(known))
    }

    /// Returns a watch on the known restart counters, so that the caller can persist them.
    #[must_use]
    pub fn watch(&self) -> watch::Receiver<BTreeMap<NodeId, Start>> {
        self.0.subscribe()
    }

    /// Compares the restart counter that a peer announced with the latest known one. Nodes on older versions
    /// announce none.
    #[must_use]
    pub fn compare(&self, node: NodeId, said: Option<Start>) -> Standing {
        match (self.0.borrow().get(&node), said) {
            // Match on the nonce, because a long-running node increases its counter without restarting.
            (Some(known), Some(said)) if said.nonce == known.nonce => Standing::Same,
            (Some(known), Some(said)) if said.number <= known.number => Standing::Outdated,
            (_, Some(_)) => Standing::Later,
            (_, None) => Standing::Same,
        }
    }

    /// Records a peer's restart counter and nonce if the counter is higher than the known one.
    pub fn meet(&self, node: NodeId, said: Option<Start>) {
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
        let (node, start) = (NodeId(2), |number, nonce| Some(Start { number, nonce }));
        let starts = Starts::new(BTreeMap::from([(node, Start { number: 4, nonce: 40 })]));
        for (said, standing) in [
            (start(4, 40), Standing::Same),
            (start(4, 41), Standing::Outdated),
            (start(3, 40), Standing::Same),
            (start(3, 41), Standing::Outdated),
            (start(5, 40), Standing::Same),
            (start(5, 41), Standing::Later),
            (None, Standing::Same),
        ] {
            assert_eq!(starts.compare(node, said), standing, "{said:?}");
        }
        assert_eq!(starts.compare(NodeId(3), start(1, 1)), Standing::Later);
        starts.meet(node, start(5, 50));
        starts.meet(node, start(5, 51));
        starts.meet(node, start(4, 40));
        assert_eq!(starts.compare(node, start(5, 50)), Standing::Same);
        // The node keeps running, which outdates any copy of its data folder made in the meantime.
        starts.meet(node, start(7, 50));
        assert_eq!(starts.compare(node, start(6, 60)), Standing::Outdated);
    }
}
