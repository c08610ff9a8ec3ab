//! Shortens the failover when a leader's process has died but its machine is still up.
//!
//! When a heartbeat is overdue, a follower sends an empty datagram to the leader's cluster port. If no process has
//! that port open, the leader's operating system responds with ICMP "port unreachable". The follower then
//! [ends the lease](marquee_replication::Group::end_leader_lease) instead of waiting for it to expire.
//!
//! A slow, paused or unreachable leader causes no such response, so it keeps its whole lease. So does a dead one
//! behind a firewall that drops ICMP.

use std::collections::BTreeMap;
use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use marquee_replication::NodeId;
use tokio::net::UdpSocket;

use crate::context::NodeContext;
use crate::membership::net::ClusterNetwork;
use crate::replica::Replica;

const CHECK_INTERVAL: Duration = Duration::from_millis(25);

/// Watches the leaders of this node's replicas. Runs until dropped.
pub async fn run_dead_leader_detector(net: Arc<ClusterNetwork>, context: Arc<NodeContext>) {
    loop {
        tokio::time::sleep(CHECK_INTERVAL).await;
        let mut followers: BTreeMap<NodeId, Vec<(Replica, u64)>> = BTreeMap::new();
        for replica in context.replicas() {
            if let Some((leader, term)) = overdue_leader(&replica, net.belonging.node()) {
                followers.entry(leader).or_default().push((replica, term));
            }
        }
        let mut probes = Vec::new();
        for (leader, followers) in followers {
            probes.push(end_leases_if_dead(&net, leader, followers));
        }
        join_all(probes).await;
    }
}

/// Returns the leader and its term, if its heartbeat is overdue and its lease still delays an election.
fn overdue_leader(replica: &Replica, own: NodeId) -> Option<(NodeId, u64)> {
    let group = replica.group();
    let timeouts = group.timeouts();
    let silence = group.leader_silence()?;
    let has_lease = silence < timeouts.election_max || group.is_lease_extended();
    if silence < timeouts.heartbeat * 3 / 2 || !has_lease {
        return None;
    }
    let view = group.leader_view();
    let leader = view.home.filter(|leader| *leader != own)?;
    group.members().voters.contains(&own).then_some((leader, view.term))
}

async fn end_leases_if_dead(net: &ClusterNetwork, leader: NodeId, followers: Vec<(Replica, u64)>) {
    // The heartbeat interval is longer than a round trip.
    let timeout = followers.first().map(|(replica, _term)| replica.group().timeouts().heartbeat);
    let Some((address, timeout)) = net.transport.address(leader).zip(timeout) else { return };
    if !is_port_closed(address, timeout).await {
        return;
    }
    for (replica, term) in followers {
        tracing::debug!(group = %replica.id(), %leader, "the leader's cluster port is closed; ending its lease");
        replica.group().end_leader_lease(leader, term).await;
    }
}

/// Returns whether the machine at `address` reports within `timeout` that no process has the UDP port open.
async fn is_port_closed(address: SocketAddr, timeout: Duration) -> bool {
    let probed = tokio::time::timeout(timeout, send_probe(address)).await;
    matches!(probed, Ok(Err(error)) if error.kind() == io::ErrorKind::ConnectionRefused)
}

/// Sends an empty datagram, which a running node ignores, and waits for an error.
async fn send_probe(address: SocketAddr) -> io::Result<usize> {
    let any: IpAddr =
        if address.is_ipv4() { Ipv4Addr::UNSPECIFIED.into() } else { Ipv6Addr::UNSPECIFIED.into() };
    // Only a connected socket receives ICMP errors.
    let socket = UdpSocket::bind(SocketAddr::new(any, 0)).await?;
    socket.connect(address).await?;
    socket.send(&[]).await?;
    let mut response = [0_u8; 1];
    socket.recv(&mut response).await
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn closed_port_is_distinguished_from_a_silent_one() {
        let silent = std::net::UdpSocket::bind("127.0.0.1:0").unwrap();
        let address = silent.local_addr().unwrap();
        assert!(!is_port_closed(address, Duration::from_millis(50)).await);
        // Once connected, the socket keeps its port, but is closed to every other sender.
        silent.connect(address).unwrap();
        assert!(is_port_closed(address, Duration::from_secs(10)).await);
    }
}
