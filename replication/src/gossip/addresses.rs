//! Synthetic socket addresses that encode node ids.
//!
//! chitchat identifies peers by socket address, while our transport routes by node id. A node's address here
//! therefore *is* its id: an IPv4 address if the id fits in 32 bits, which keeps digests short, and otherwise
//! the low half of `fd6d:7100::/64`. The port identifies which code started an exchange. chitchat's own loop
//! sends to port 1, and the messages with which it starts an exchange are dropped. Exchanges that the gossip
//! task starts use port 2.

use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};

use crate::identity::NodeId;

/// The port that nodes advertise.
const ADVERTISED_PORT: u16 = 1;
/// The port that marks an exchange as started by the gossip task rather than by chitchat's own loop.
const CHOSEN_PEER_PORT: u16 = 2;

const IPV6_PREFIX: u64 = 0xfd6d_7100_0000_0000;

pub(super) fn advertised_address(node: NodeId) -> SocketAddr {
    encode_address(node, ADVERTISED_PORT)
}

pub(super) fn chosen_peer_address(node: NodeId) -> SocketAddr {
    encode_address(node, CHOSEN_PEER_PORT)
}

/// Returns the node id in an address, and whether the gossip task, rather than chitchat's own loop, selected
/// that peer.
pub(super) fn decode_address(address: SocketAddr) -> (NodeId, bool) {
    let number = match address {
        SocketAddr::V4(v4) => u64::from(u32::from(*v4.ip())),
        // Take the low 64 bits.
        SocketAddr::V6(v6) => u128::from(*v6.ip()) as u64,
    };
    (NodeId(number), address.port() == CHOSEN_PEER_PORT)
}

fn encode_address(node: NodeId, port: u16) -> SocketAddr {
    match u32::try_from(node.0) {
        Ok(number) => SocketAddr::from((Ipv4Addr::from(number), port)),
        Err(_wide) => {
            let bits = (u128::from(IPV6_PREFIX) << 64) | u128::from(node.0);
            SocketAddr::from((Ipv6Addr::from(bits), port))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn address_round_trips_to_its_node_id() {
        for number in [0, 1, u64::from(u32::MAX), u64::from(u32::MAX) + 1, u64::MAX] {
            assert_eq!(decode_address(advertised_address(NodeId(number))), (NodeId(number), false));
            assert_eq!(decode_address(chosen_peer_address(NodeId(number))), (NodeId(number), true));
        }
    }
}
