//! The member identity used by foca.

use std::net::SocketAddr;

use serde::{Deserialize, Serialize};

use super::{Liveness, Member, MembershipOptions};
use crate::identity::NodeId;

/// The number of low bits of an incarnation that count rejoins since the process started.
const REJOIN_COUNTER_BITS: u32 = 20;

/// One incarnation of a node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct MemberIdentity {
    pub(super) node: NodeId,
    pub(super) address: SocketAddr,
    pub(super) incarnation: u64,
    /// Whether the node is leaving. If this identity goes down, the node left gracefully.
    pub(super) is_leaving: bool,
}

impl MemberIdentity {
    pub(super) fn initial(node: NodeId, options: &MembershipOptions) -> Self {
        Self {
            node,
            address: options.address,
            incarnation: options.incarnation << REJOIN_COUNTER_BITS,
            is_leaving: false,
        }
    }

    /// Creates the identity of a node of which only the id and socket address are known.
    pub(super) const fn from_address(node: NodeId, address: SocketAddr) -> Self {
        Self { node, address, incarnation: 0, is_leaving: false }
    }

    pub(super) fn with_address(&self, address: SocketAddr) -> Self {
        Self { incarnation: self.incarnation + 1, address, ..self.clone() }
    }

    pub(super) fn to_leaving(&self) -> Self {
        Self { incarnation: self.incarnation + 1, is_leaving: true, ..self.clone() }
    }

    pub(super) fn to_member(&self, state: Liveness, is_box_office: bool) -> Member {
        Member { id: self.node, address: self.address, state, incarnation: self.incarnation, is_box_office }
    }
}

impl foca::Identity for MemberIdentity {
    type Addr = NodeId;

    fn renew(&self) -> Option<Self> {
        (!self.is_leaving).then(|| Self { incarnation: self.incarnation + 1, ..self.clone() })
    }

    fn addr(&self) -> NodeId {
        self.node
    }

    fn win_addr_conflict(&self, adversary: &Self) -> bool {
        // All nodes must pick the same winner, even between two identities that should never coexist.
        (self.incarnation, self.is_leaving, self.address)
            > (adversary.incarnation, adversary.is_leaving, adversary.address)
    }
}
