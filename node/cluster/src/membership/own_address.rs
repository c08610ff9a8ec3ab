//! Tracks the socket address at which peers reach this node.
//!
//! A node that listens on a wildcard advertises the source IP address of its route to a peer. That route can be missing
//! at startup, and can return with another IP address.

use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use marquee_replication::membership::Membership;
use marquee_replication::transport::Transport;
use tokio::sync::watch;

use crate::membership::identity::ClusterMembership;
use crate::membership::net::advertised_address;

/// A reserved documentation address (RFC 5737), used to find the default route.
const ROUTE_PROBE_ADDRESS: SocketAddr = SocketAddr::new(IpAddr::V4(Ipv4Addr::new(192, 0, 2, 1)), 9);
const ROUTE_CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// Returns the socket address to advertise at startup. Without a route, that is the wildcard itself.
///
/// `has_name` means that `network.advertise` is a host name, by which peers find this node without a default route.
pub(crate) fn initial_address(listen: SocketAddr, peers: Vec<SocketAddr>, has_name: bool) -> SocketAddr {
    let warning = no_route_warning(has_name, &peers);
    source_addresses(listen, peers).next().unwrap_or_else(|| {
        if let Some(warning) = warning {
            tracing::warn!("{warning}");
        }
        listen
    })
}

fn no_route_warning(has_name: bool, peers: &[SocketAddr]) -> Option<String> {
    let offline = "no network route to other nodes; starting offline, and will connect when there is one";
    if !has_name {
        return Some(format!("{offline}. On a network without a default IPv4 route, set network.advertise"));
    }
    // Without a peer's IP address, only the default route was tried.
    peers.iter().any(|peer| !peer.ip().is_unspecified()).then(|| offline.to_owned())
}

/// Advertises the source IP address of the first route to a peer, as a restart would. A machine with two interfaces thus
/// returns to its usual IP address after an outage of one. Runs until dropped.
pub(crate) async fn follow_routes(
    listen: SocketAddr,
    advertised: watch::Sender<SocketAddr>,
    cluster: Arc<ClusterMembership>,
    transport: Arc<dyn Transport>,
    membership: Membership,
) {
    loop {
        tokio::time::sleep(ROUTE_CHECK_INTERVAL).await;
        let current = *advertised.borrow();
        let peers =
            cluster.peers().into_iter().map(|(peer, stored)| transport.address(peer).unwrap_or(stored));
        // The route to a peer on this machine does not show how other machines reach this node.
        let source = source_addresses(listen, peers.collect())
            .find(|source| !source.ip().is_loopback() || current.ip().is_unspecified());
        if let Some(address) = source.filter(|source| *source != current) {
            tracing::info!(%address, "this node has a new IP address; announcing it to the cluster");
            membership.set_address(address).await;
            advertised.send_replace(address);
        }
    }
}

/// Returns this node's end of each route to a peer, or of the default route if no peer has an IP address.
fn source_addresses(listen: SocketAddr, mut peers: Vec<SocketAddr>) -> impl Iterator<Item = SocketAddr> {
    peers.retain(|peer| !peer.ip().is_unspecified());
    if peers.is_empty() {
        peers.push(ROUTE_PROBE_ADDRESS);
    }
    let sources = peers.into_iter().filter_map(move |peer| advertised_address(None, listen, peer).ok());
    sources.filter(|source| !source.ip().is_unspecified())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_node_that_advertises_a_name_needs_no_default_route() {
        assert!(no_route_warning(false, &[]).unwrap().ends_with("set network.advertise"));
        assert_eq!(no_route_warning(true, &[]), None);
        let warning = no_route_warning(true, &["192.0.2.10:7400".parse().unwrap()]).unwrap();
        assert!(warning.contains("starting offline") && !warning.contains("network.advertise"), "{warning}");
    }
}
