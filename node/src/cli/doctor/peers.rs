//! Checks that the other nodes of the cluster are reachable.
//!
//! A running node reports which peers are alive. All other peers are probed without a handshake: a connection
//! with the node's certificate could be mistaken for a second copy of the node.

use std::collections::BTreeSet;
use std::io;
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr, UdpSocket};
use std::time::{Duration, Instant};

use marquee_cluster::membership::identity::ClusterMembership;
use marquee_cluster::membership::peer_names::resolve_peers;
use marquee_replication::NodeId;
use marquee_state::secret_files::SecretFiles;

use super::report::{Finding, Status};
use super::{Target, unreachable_status};

const RESOLVE_TIMEOUT: Duration = Duration::from_secs(2);
const PROBE_ATTEMPTS: usize = 3;
const PROBE_INTERVAL: Duration = Duration::from_millis(800);
/// Servers ignore a shorter first packet (RFC 9000, section 14.1).
const PROBE_BYTES: usize = 1_200;
/// A QUIC version that is reserved for provoking version negotiation (RFC 9000, section 15).
const RESERVED_VERSION: [u8; 4] = [0x1a, 0x2a, 0x3a, 0x4a];

pub(super) fn check_peers(target: &Target) -> Vec<Finding> {
    let files = SecretFiles::from_settings(&target.settings.storage);
    let Ok(Some(member)) = ClusterMembership::read_with(target.data_dir(), &files) else {
        return vec![Finding::skipped("the data directory has no usable cluster membership")];
    };
    let mut peers = resolve_peers(&member, RESOLVE_TIMEOUT);
    let lost = member.lost_nodes();
    peers.retain(|(peer, _address)| !lost.contains(peer));
    if member.is_confined() {
        peers.retain(|(peer, _address)| !member.is_confined_office(*peer));
    }
    if peers.is_empty() {
        return vec![Finding::skipped("the cluster has no other node")];
    }
    let node = target.running();
    let is_connected = |peer: NodeId| node.is_some_and(|node| node.live_peers.contains(&peer.0));
    let mut others: Vec<_> = peers.iter().copied().filter(|(peer, _address)| !is_connected(*peer)).collect();
    let is_unconnected = others.len() == peers.len();
    // A box office accepts no connections.
    others.retain(|(peer, _address)| !member.is_confined_office(*peer));
    let responded = probe(&others);
    // One missing peer is a warning, but a node that reaches none of the full nodes is isolated.
    let is_isolated = is_unconnected && responded.is_empty() && !others.is_empty();
    let missing = if is_isolated { unreachable_status(&target.settings) } else { Status::Warning };
    let describe = |&(peer, address): &(NodeId, SocketAddr)| {
        if is_connected(peer) {
            Finding::ok(format!("{peer} at {address} is connected"))
        } else if member.is_confined_office(peer) && node.is_none() {
            Finding::skipped(format!("the box office {peer} connects only to a running node"))
        } else if member.is_confined_office(peer) {
            let fix = "switch it on, and run the same check there";
            Finding::warning(format!("the box office {peer} is not connected"), fix)
        } else if !responded.contains(&peer) {
            let fix = format!(
                "start {peer}, and allow UDP port {} in the firewalls between the nodes",
                address.port()
            );
            Finding::problem(missing, format!("{peer} at {address} does not respond"), fix)
        } else if node.is_some() {
            Finding::warning(
                format!("{peer} at {address} responds, but is not connected to this node"),
                "check network.advertise, and look for rejected connections in both nodes' logs",
            )
        } else {
            Finding::ok(format!("{peer} at {address} responds"))
        }
    };
    peers.iter().map(describe).collect()
}

/// Returns the peers at whose socket address a QUIC server responds.
fn probe(peers: &[(NodeId, SocketAddr)]) -> BTreeSet<NodeId> {
    let probe_family = |local: SocketAddr| {
        let same = peers.iter().copied().filter(|(_peer, address)| address.is_ipv4() == local.is_ipv4());
        // A machine without IPv6 cannot bind the socket, and cannot reach those peers either.
        probe_from(local, &same.collect::<Vec<_>>()).unwrap_or_default()
    };
    std::thread::scope(|scope| {
        let ipv6 = scope.spawn(|| probe_family((Ipv6Addr::UNSPECIFIED, 0).into()));
        let mut responded = probe_family((Ipv4Addr::UNSPECIFIED, 0).into());
        responded.extend(ipv6.join().unwrap_or_default());
        responded
    })
}

fn probe_from(local: SocketAddr, peers: &[(NodeId, SocketAddr)]) -> io::Result<BTreeSet<NodeId>> {
    let mut responded = BTreeSet::new();
    if peers.is_empty() {
        return Ok(responded);
    }
    let socket = UdpSocket::bind(local)?;
    socket.set_read_timeout(Some(PROBE_INTERVAL / 8))?;
    let mut reply = [0; PROBE_BYTES];
    for _attempt in 0..PROBE_ATTEMPTS {
        for (peer, address) in peers.iter().filter(|(peer, _address)| !responded.contains(peer)) {
            // A peer without a route is reported like one that does not respond.
            _ = socket.send_to(&probe_packet(*peer), address);
        }
        let sent = Instant::now();
        while responded.len() < peers.len() && sent.elapsed() < PROBE_INTERVAL {
            let Ok((length, _from)) = socket.recv_from(&mut reply) else { continue };
            let mut ids = peers.iter().map(|(peer, _address)| *peer);
            responded.extend(ids.find(|peer| is_reply(&reply[..length], *peer)));
        }
    }
    Ok(responded)
}

/// Builds a long-header packet with the peer's id as both connection ids.
fn probe_packet(peer: NodeId) -> Vec<u8> {
    let mut packet = vec![0xc0];
    packet.extend(RESERVED_VERSION);
    for _connection_id in 0..2 {
        packet.push(8);
        packet.extend(peer.0.to_be_bytes());
    }
    packet.resize(PROBE_BYTES, 0);
    packet
}

/// Returns whether a datagram is a version negotiation packet, which has version 0 and echoes the connection ids.
fn is_reply(datagram: &[u8], peer: NodeId) -> bool {
    datagram
        .get(1..14)
        .is_some_and(|header| header[..5] == [0, 0, 0, 0, 8] && header[5..] == peer.0.to_be_bytes())
}
