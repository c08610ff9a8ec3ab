//! The socket addresses and connections of peers.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use marquee_retry::Backoff;
use parking_lot::Mutex;
use tokio::sync::watch;
use tokio::time::Instant;

use super::connection::PeerConnection;
use crate::identity::NodeId;

/// The maximum number of datagrams queued while a connection is being established.
const DATAGRAMS_WAITING_MAX: usize = 16;

/// The table of peers, with their socket addresses and connections.
#[derive(Debug)]
pub(super) struct PeerTable {
    node: NodeId,
    backoff: (Duration, Duration),
    table: Mutex<BTreeMap<NodeId, PeerEntry>>,
}

#[derive(Debug, Default)]
struct PeerEntry {
    /// The socket address to dial: `advertised`, or one of `resolved`.
    address: Option<SocketAddr>,
    advertised: Option<SocketAddr>,
    /// The socket addresses of the peer's host name, without duplicates.
    resolved: Vec<SocketAddr>,
    is_forgotten: bool,
    links: Vec<Arc<PeerConnection>>,
    /// Dropped when the connection attempt ends.
    dialling: Option<watch::Sender<()>>,
    failures: u32,
    not_before: Option<Instant>,
    failure: String,
    datagrams: Vec<Bytes>,
}

/// How to reach a peer.
pub(super) enum PeerRoute {
    /// Use this connection.
    Link(Arc<PeerConnection>),
    /// Wait for the connection attempt in progress. The receiver resolves when it ends.
    Wait(watch::Receiver<()>),
    /// The caller must start a connection attempt.
    Dial(SocketAddr, watch::Receiver<()>),
    /// The peer is unreachable, for this reason.
    None(String),
}

impl PeerEntry {
    fn usable_connection(&self) -> Option<&Arc<PeerConnection>> {
        self.links.iter().rev().find(|link| link.is_usable())
    }

    fn route(&mut self) -> PeerRoute {
        if self.is_forgotten {
            return PeerRoute::None("it has left the cluster".to_owned());
        }
        if let Some(link) = self.usable_connection() {
            return PeerRoute::Link(Arc::clone(link));
        }
        if let Some(dialling) = &self.dialling {
            return PeerRoute::Wait(dialling.subscribe());
        }
        let Some(address) = self.address else {
            return PeerRoute::None("its address is not known".to_owned());
        };
        if self.not_before.is_some_and(|instant| Instant::now() < instant) {
            return PeerRoute::None(format!("{}; will retry shortly", self.failure));
        }
        let (dialling, ended) = watch::channel(());
        self.dialling = Some(dialling);
        PeerRoute::Dial(address, ended)
    }

    fn record_failure(&mut self, reason: String, (first, last): (Duration, Duration)) {
        let wait = Backoff::exponential(first, last).delay(self.failures.min(10));
        self.failures = self.failures.saturating_add(1);
        self.not_before = Some(Instant::now() + wait);
        self.failure = reason;
        self.datagrams.clear();
    }

    /// Returns the socket addresses in the order in which they are tried.
    fn candidates(&self) -> impl Iterator<Item = SocketAddr> {
        let advertised = self.advertised.filter(|address| !self.resolved.contains(address));
        self.resolved.iter().copied().chain(advertised)
    }

    /// Selects the socket address of the current connection if it is a candidate, and the first one otherwise.
    fn select_address(&mut self) {
        let canonical = |address: SocketAddr| (address.ip().to_canonical(), address.port());
        let remote = self.usable_connection().map(|link| canonical(link.connection.remote_address()));
        let connected = self.candidates().find(|address| Some(canonical(*address)) == remote);
        let first = self.candidates().next();
        self.address = connected.or(first);
    }

    fn select_next_address(&mut self) {
        let next = self.candidates().skip_while(|address| Some(*address) != self.address).nth(1);
        let first = self.candidates().next();
        self.address = next.or(first);
    }

    fn reset_backoff(&mut self) {
        self.failures = 0;
        self.not_before = None;
    }
}

impl PeerTable {
    pub(super) fn new(node: NodeId, backoff: (Duration, Duration)) -> Self {
        Self { node, backoff, table: Mutex::default() }
    }

    pub(super) fn set_address(&self, peer: NodeId, address: SocketAddr) {
        let mut table = self.table.lock();
        let peer = table.entry(peer).or_default();
        if peer.is_forgotten || peer.advertised.replace(address) == Some(address) {
            return;
        }
        if peer.resolved.is_empty() {
            peer.address = Some(address);
            peer.reset_backoff();
            // The old socket address no longer belongs to this peer, so retire connections to it.
            for link in peer.links.iter().filter(|link| link.is_dialled) {
                if link.connection.remote_address() != address {
                    link.retire();
                }
            }
        } else {
            peer.select_address();
        }
    }

    pub(super) fn set_resolved(&self, peer: NodeId, mut addresses: Vec<SocketAddr>) {
        // Resolvers shuffle their records, which must not restart the rotation.
        addresses.sort_unstable();
        addresses.dedup();
        let mut table = self.table.lock();
        let peer = table.entry(peer).or_default();
        if !peer.is_forgotten && peer.resolved != addresses {
            peer.resolved = addresses;
            peer.select_address();
            peer.reset_backoff();
        }
    }

    pub(super) fn resolved(&self, peer: NodeId) -> Vec<SocketAddr> {
        self.table.lock().get(&peer).map(|peer| peer.resolved.clone()).unwrap_or_default()
    }

    pub(super) fn is_unreachable(&self, peer: NodeId) -> bool {
        self.table
            .lock()
            .get(&peer)
            .is_some_and(|peer| peer.failures > 0 && peer.usable_connection().is_none())
    }

    pub(super) fn address(&self, peer: NodeId) -> Option<SocketAddr> {
        self.table.lock().get(&peer)?.address
    }

    /// Marks a peer as permanently removed, and returns its connections for the caller to close.
    pub(super) fn forget(&self, peer: NodeId) -> Vec<Arc<PeerConnection>> {
        let mut table = self.table.lock();
        let peer = table.entry(peer).or_default();
        std::mem::replace(peer, PeerEntry { is_forgotten: true, ..PeerEntry::default() }).links
    }

    pub(super) fn is_forgotten(&self, peer: NodeId) -> bool {
        self.table.lock().get(&peer).is_some_and(|peer| peer.is_forgotten)
    }

    pub(super) fn usable_connection(&self, peer: NodeId) -> Option<Arc<PeerConnection>> {
        self.table.lock().get(&peer)?.usable_connection().cloned()
    }

    pub(super) fn connections(&self) -> Vec<Arc<PeerConnection>> {
        self.table.lock().values().flat_map(|peer| peer.links.iter().cloned()).collect()
    }

    pub(super) fn route(&self, peer: NodeId) -> PeerRoute {
        if peer == self.node {
            return PeerRoute::None("it is this node".to_owned());
        }
        match self.table.lock().get_mut(&peer) {
            Some(peer) => peer.route(),
            None => PeerRoute::None("its address is not known".to_owned()),
        }
    }

    /// Like [`route`](Self::route), but queues the datagram if a connection is being established.
    pub(super) fn route_datagram(&self, peer: NodeId, datagram: &Bytes) -> PeerRoute {
        let mut table = self.table.lock();
        let Some(peer) = table.get_mut(&peer).filter(|_known| peer != self.node) else {
            return PeerRoute::None(String::new());
        };
        let way = peer.route();
        if matches!(way, PeerRoute::Wait(_) | PeerRoute::Dial(..)) {
            if peer.datagrams.len() >= DATAGRAMS_WAITING_MAX {
                return PeerRoute::None(String::new());
            }
            peer.datagrams.push(datagram.clone());
        }
        way
    }

    /// Returns the open connections to the same peer that belong to another run of its process.
    pub(super) fn stale_connections(&self, link: &PeerConnection) -> Vec<Arc<PeerConnection>> {
        let table = self.table.lock();
        let links = table.get(&link.peer).into_iter().flat_map(|peer| &peer.links);
        let is_open = |other: &&Arc<PeerConnection>| other.connection.close_reason().is_none();
        links.filter(|other| other.start != link.start).filter(is_open).cloned().collect()
    }

    /// Registers a connection and returns the datagrams queued for it. Returns `None` if the peer was
    /// permanently removed.
    pub(super) fn add_connection(&self, link: &Arc<PeerConnection>) -> Option<Vec<Bytes>> {
        let mut table = self.table.lock();
        let peer = table.entry(link.peer).or_default();
        if peer.is_forgotten {
            return None;
        }
        for other in peer.links.iter().filter(|other| other.is_usable()) {
            if other.is_replaced_by(link, self.node) {
                other.retire();
            } else {
                link.retire();
            }
        }
        peer.links.push(Arc::clone(link));
        peer.select_address();
        peer.dialling = None;
        if !link.is_dialled {
            peer.reset_backoff();
        }
        Some(std::mem::take(&mut peer.datagrams))
    }

    /// Records a failed connection attempt.
    pub(super) fn record_dial_failure(&self, peer: NodeId, address: SocketAddr, reason: String) {
        if let Some(peer) = self.table.lock().get_mut(&peer) {
            peer.dialling = None;
            // Ignore the failure if the peer's socket address has changed since.
            if peer.address == Some(address) {
                peer.select_next_address();
                peer.record_failure(reason, self.backoff);
            }
        }
    }

    /// Records that a connection has closed.
    pub(super) fn remove_connection(&self, link: &Arc<PeerConnection>, reason: String) {
        if let Some(peer) = self.table.lock().get_mut(&link.peer) {
            peer.links.retain(|other| !Arc::ptr_eq(other, link));
            if link.was_rejected() && !link.is_retired() {
                peer.record_failure(reason, self.backoff);
            } else if link.is_dialled {
                peer.reset_backoff();
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn failed_dials_try_the_resolved_addresses_and_then_the_advertised_one() {
        let table = PeerTable::new(NodeId(1), (Duration::from_millis(50), Duration::from_secs(1)));
        let peer = NodeId(2);
        let at = |host: u8| SocketAddr::from(([127, 0, 0, host], 7400));
        table.set_resolved(peer, vec![at(2), at(3)]);
        table.set_address(peer, at(1));
        for host in [2, 3, 1, 2] {
            assert_eq!(table.address(peer), Some(at(host)));
            table.record_dial_failure(peer, at(host), String::new());
            table.set_resolved(peer, vec![at(3), at(2), at(3)]);
            assert!(table.is_unreachable(peer));
        }
        table.set_resolved(peer, Vec::new());
        assert_eq!(table.address(peer), Some(at(1)));
    }
}
