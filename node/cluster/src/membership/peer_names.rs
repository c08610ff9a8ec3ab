//! Finds peers by their host names, so that a cluster survives a change of all its IP addresses.
//!
//! Each node gossips the name that it advertises, and stores those of its peers in `cluster.json`, which needs no quorum.
//! A name only suggests where to dial: the peer's certificate still proves its identity.
//!
//! The system's resolver cannot be interrupted. Each lookup therefore gets a detached thread, which delays neither the
//! runtime nor its shutdown.

use std::collections::BTreeMap;
use std::io;
use std::net::{SocketAddr, ToSocketAddrs};
use std::sync::Arc;
use std::sync::mpsc::{self, Receiver, TryRecvError};
use std::time::{Duration, Instant};

use marquee_config::PeerName;
use marquee_replication::NodeId;
use parking_lot::RwLock;

use crate::membership::identity::ClusterMembership;
use crate::membership::net::ClusterNetwork;

/// Gossip key for a node's `host:port`. The value is empty if the node advertises no host name.
const NAME_GOSSIP_KEY: &str = "host";
const NAME_MAC_GOSSIP_KEY: &str = "host-proof";
const CHECK_INTERVAL: Duration = Duration::from_millis(500);
/// Interval between lookups of an unreachable peer.
const RETRY_INTERVAL: Duration = Duration::from_secs(2);
/// Maximum number of concurrent lookups. Further peers wait, and the longest waiting one goes first.
const LOOKUPS_MAX: usize = 32;

/// A blocking function that resolves `host:port`.
pub type Resolver = fn(&str) -> io::Result<Vec<SocketAddr>>;

static RESOLVER: RwLock<Resolver> = RwLock::new(resolve_with_system as Resolver);

/// Replaces the system's resolver for the peers of all nodes in this process.
pub fn set_resolver(resolver: Resolver) {
    *RESOLVER.write() = resolver;
}

/// Exchanges host names with peers, and passes their socket addresses to the transport. Runs until dropped.
pub async fn run_name_resolution(net: Arc<ClusterNetwork>) {
    let name = net.belonging.advertised_name(net.belonging.node()).unwrap_or_default();
    if let Some(mac) = net.own_gossip_mac(&mac_input(&name)) {
        net.gossip.set(NAME_MAC_GOSSIP_KEY, mac);
    }
    net.gossip.set(NAME_GOSSIP_KEY, name);
    let mut lookups = BTreeMap::new();
    loop {
        save_gossiped_names(&net);
        advance_lookups(&net, &mut lookups);
        tokio::time::sleep(CHECK_INTERVAL).await;
    }
}

/// Returns one socket address for each peer: the stored one, unless its host name resolves to others within `timeout`.
/// Blocks the thread.
#[must_use]
pub fn resolve_peers(membership: &ClusterMembership, timeout: Duration) -> Vec<(NodeId, SocketAddr)> {
    let started = Instant::now();
    let mut peers = membership.peers();
    for batch in peers.chunks_mut(LOOKUPS_MAX).take_while(|_batch| started.elapsed() < timeout) {
        let pending: Vec<_> =
            batch.iter().map(|(peer, _stored)| membership.advertised_name(*peer).map(start_lookup)).collect();
        for ((_peer, address), pending) in batch.iter_mut().zip(pending) {
            let remaining = timeout.saturating_sub(started.elapsed());
            let resolved =
                pending.and_then(|pending| pending.recv_timeout(remaining).ok()?.ok()).unwrap_or_default();
            if !resolved.contains(address) {
                *address = resolved.into_iter().min().unwrap_or(*address);
            }
        }
    }
    peers
}

fn mac_input(name: &str) -> String {
    format!("{NAME_GOSSIP_KEY} {name}")
}

fn save_gossiped_names(net: &ClusterNetwork) {
    let membership = &net.belonging;
    let nodes = Arc::clone(&net.gossip.watch_values().borrow());
    let changed = membership.peers().into_iter().filter_map(|(peer, _address)| {
        let values = nodes.get(&peer)?;
        let stored = membership.advertised_name(peer).unwrap_or_default();
        let name = values.get(NAME_GOSSIP_KEY).filter(|name| **name != stored)?;
        // A confined box office has no key for MACs, and must not be able to separate the full nodes.
        let is_trusted = membership.is_confined()
            || membership.is_confined_office(peer)
            || net.verify_gossip_mac(peer, &mac_input(name), values.get(NAME_MAC_GOSSIP_KEY));
        let is_valid = name.is_empty() || PeerName::try_from(name.clone()).is_ok();
        (is_trusted && is_valid).then(|| (peer, name.clone()))
    });
    if let Err(error) = membership.save_peer_names(&changed.collect::<Vec<_>>()) {
        tracing::warn!(%error, "failed to save the host names of peers");
    }
}

/// The latest lookup of one peer's host name.
#[derive(Default)]
struct Lookup {
    name: Option<String>,
    /// The peer's socket address in the directory at the time. If it changes, the name has probably moved too.
    registered: Option<SocketAddr>,
    started: Option<Instant>,
    pending: Option<Receiver<io::Result<Vec<SocketAddr>>>>,
    has_failed: bool,
}

impl Lookup {
    /// Passes a finished lookup to the transport. After a failure, the previous socket addresses stay in use.
    fn collect_result(&mut self, net: &ClusterNetwork, peer: NodeId) {
        let result = match self.pending.as_ref().map(Receiver::try_recv) {
            None | Some(Err(TryRecvError::Empty)) => return,
            Some(Err(TryRecvError::Disconnected)) => Err(io::Error::other("cannot start a thread")),
            Some(Ok(result)) => result,
        };
        self.pending = None;
        let had_failed = std::mem::replace(&mut self.has_failed, result.is_err());
        match result {
            Ok(addresses) => net.quic.set_resolved_addresses(peer, addresses),
            Err(_logged) if had_failed => {}
            Err(error) => {
                let host = self.name.as_deref().unwrap_or_default();
                tracing::warn!(%peer, host, %error, "failed to resolve a peer's host name; will retry");
            }
        }
    }
}

fn advance_lookups(net: &ClusterNetwork, lookups: &mut BTreeMap<NodeId, Lookup>) {
    for (peer, lookup) in lookups.iter_mut() {
        lookup.collect_result(net, *peer);
    }
    let mut due = Vec::new();
    for (peer, registered) in net.belonging.peers() {
        let name = net.belonging.advertised_name(peer);
        let lookup = lookups.entry(peer).or_default();
        if lookup.pending.is_some() || lookup.started.is_some_and(|at| at.elapsed() < RETRY_INTERVAL) {
            continue;
        }
        if lookup.name != name {
            net.quic.set_resolved_addresses(peer, Vec::new());
            *lookup = Lookup { name, ..Lookup::default() };
        }
        let is_outdated = lookup.has_failed || lookup.registered != Some(registered);
        if lookup.name.is_some() && (is_outdated || !net.is_alive(peer) || net.quic.is_unreachable(peer)) {
            due.push((lookup.started, peer, registered));
        }
    }
    due.sort_unstable();
    let running = lookups.values().filter(|lookup| lookup.pending.is_some()).count();
    for (_started, peer, registered) in due.into_iter().take(LOOKUPS_MAX.saturating_sub(running)) {
        let lookup = lookups.entry(peer).or_default();
        lookup.started = Some(Instant::now());
        lookup.registered = Some(registered);
        lookup.pending = lookup.name.clone().map(start_lookup);
    }
}

fn start_lookup(name: String) -> Receiver<io::Result<Vec<SocketAddr>>> {
    let (sender, receiver) = mpsc::channel();
    let resolver = *RESOLVER.read();
    // If the thread does not start, the receiver reports that the sender was dropped.
    let _ = std::thread::Builder::new()
        .name("peer-lookup".to_owned())
        .spawn(move || sender.send(resolver(&name)));
    receiver
}

fn resolve_with_system(name: &str) -> io::Result<Vec<SocketAddr>> {
    Ok(name.to_socket_addrs()?.collect())
}
