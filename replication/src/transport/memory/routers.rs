//! Simulated routers, which admit only the responses to outgoing traffic.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use super::connection::NodeInstance;
use super::{IDLE_TIMEOUT, Topology};
use crate::identity::NodeId;

#[derive(Default)]
pub(super) struct Routers {
    /// The nodes that are behind a router.
    pub(super) nodes: BTreeSet<NodeId>,
    /// The network time at which such a node last contacted a peer. A restart of either ends the connection.
    contacts: BTreeMap<(NodeInstance, NodeInstance), Duration>,
}

/// The effect of the routers on a packet.
#[derive(PartialEq, Eq)]
pub(super) enum Passage {
    Blocked,
    Open,
    /// The packet passed, and its receiver can now reach the sender.
    Opened,
}

impl Topology {
    pub(super) fn pass_routers(&mut self, from: NodeInstance, to: NodeId, now: Duration) -> Passage {
        let Some(to) = self.nodes.get(&to).map(|joined| joined.end) else { return Passage::Open };
        let is_recent = |at: &Duration| now < *at + IDLE_TIMEOUT;
        if self.routers.nodes.contains(&to.node)
            && !self.routers.contacts.get(&(to, from)).is_some_and(is_recent)
        {
            return Passage::Blocked;
        }
        if !self.routers.nodes.contains(&from.node) {
            return Passage::Open;
        }
        // Without responses, the sender has no connection.
        if !self.can_deliver(to, from) {
            return Passage::Blocked;
        }
        let before = self.routers.contacts.insert((from, to), now);
        if before.as_ref().is_some_and(is_recent) { Passage::Open } else { Passage::Opened }
    }
}
