//! An in-memory network for nodes in one process, with partitions and simulated link conditions
//! ([`NetworkConditions`]).
//!
//! To its callers it behaves like the QUIC transport:
//!
//! * A cut link is silent. Stream data in flight waits, and arrives late if the link is restored soon. After
//!   [`IDLE_TIMEOUT`] without traffic, the connection between the two nodes breaks along with all its
//!   streams. Cutting one direction is enough, because nothing is acknowledged any longer.
//! * A node that [leaves](MemoryNetwork::leave) is silent too, until another with the same id joins. The new
//!   node does not know the old connections, and resets them.
//! * A node [behind a router](MemoryNetwork::put_behind_router) accepts no connections.
//! * The frames of a stream stay in order. Datagrams do not.
//! * Nodes that [announce](MemoryNetwork::join_with_starts) their restart counter are checked against their
//!   peers' [`PeerStarts`]. An outdated node is rejected and notified. Two nodes with the same id cannot be
//!   present at once.
//!
//! Time comes from tokio. A node that runs on its own runtime, with its own clock, must
//! [specify](MemoryNetwork::join_at) the network time at which it joins.

mod conditions;
mod connection;
mod delivery;
mod routers;
mod start_check;
mod stream;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use parking_lot::Mutex;
use tokio::sync::watch;
use tokio::time::Instant;

pub use self::conditions::{LinkConditions, NetworkConditions};
use self::connection::{Connection, NodeInstance};
use self::delivery::{DeliveryQueue, InFlightItem};
use self::routers::{Passage, Routers};
use self::start_check::StartCheckState;
use super::dispatcher::Dispatcher;
use super::duplex::DuplexStream;
use super::error::TransportError;
use super::kind::TrafficKind;
use super::quic::BanNotice;
use super::restart_tracking::PeerStarts;
use super::{DATAGRAM_BYTES_MAX, FRAME_BYTES_MAX, Transport};
use crate::identity::{NodeId, NodeStart};

/// A connection breaks after this long without traffic from the peer.
pub const IDLE_TIMEOUT: Duration = Duration::from_secs(3);

/// The network shared by all nodes in a process. Clones are handles to the same network.
#[derive(Clone)]
pub struct MemoryNetwork(Arc<NetworkInner>);

struct NetworkInner {
    links: Mutex<Topology>,
    /// Wakes tasks that are waiting for a link to change. The value is meaningless.
    changed: watch::Sender<u64>,
    /// The network's creation time, for nodes that share one clock.
    origin: Instant,
}

struct Topology {
    nodes: BTreeMap<NodeId, JoinedNode>,
    joined: u64,
    /// The blocked links, as (sender, receiver).
    cut: BTreeSet<(NodeId, NodeId)>,
    routers: Routers,
    connections: BTreeMap<(NodeId, NodeId), Arc<Connection>>,
    weather: Option<NetworkConditions>,
}

/// A node that is currently on the network.
struct JoinedNode {
    end: NodeInstance,
    clock: NodeClock,
    switch: Arc<Dispatcher>,
    memories: Arc<StartCheckState>,
    /// The queue for delayed delivery. Only present with simulated link conditions.
    post: Option<DeliveryQueue>,
}

/// Maps between a node's clock and network time.
#[derive(Clone, Copy, Debug)]
struct NodeClock {
    began: Instant,
    /// The network time that corresponds to `began` on the node's clock.
    at: Duration,
}

impl NodeClock {
    fn now(self) -> Duration {
        self.at + self.began.elapsed()
    }

    fn to_instant(self, time: Duration) -> Instant {
        self.began + time.saturating_sub(self.at)
    }
}

impl Default for MemoryNetwork {
    fn default() -> Self {
        Self::new()
    }
}

impl fmt::Debug for MemoryNetwork {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("MemoryNetwork")
    }
}

impl MemoryNetwork {
    /// Creates an empty network that delivers everything immediately.
    #[must_use]
    pub fn new() -> Self {
        Self::from_conditions(None)
    }

    /// Creates an empty network with simulated link conditions. Nodes must join from within a runtime, which
    /// runs their delivery task.
    #[must_use]
    pub fn with_conditions(weather: NetworkConditions) -> Self {
        Self::from_conditions(Some(weather))
    }

    fn from_conditions(weather: Option<NetworkConditions>) -> Self {
        let links = Topology {
            nodes: BTreeMap::new(),
            joined: 0,
            cut: BTreeSet::new(),
            routers: Routers::default(),
            connections: BTreeMap::new(),
            weather,
        };
        let changed = watch::Sender::new(0);
        Self(Arc::new(NetworkInner { links: Mutex::new(links), changed, origin: Instant::now() }))
    }

    /// Adds a node, replacing any earlier node with the same id.
    #[must_use]
    pub fn join(&self, node: NodeId, switch: Arc<Dispatcher>) -> Arc<MemoryTransport> {
        let clock = NodeClock { began: self.0.origin, at: Duration::ZERO };
        self.add_node(node, switch, clock, (None, PeerStarts::new(BTreeMap::new())))
    }

    /// Adds a node whose runtime has its own clock. `at` is the current network time, measured from the
    /// network's creation.
    #[must_use]
    pub fn join_at(&self, node: NodeId, switch: Arc<Dispatcher>, at: Duration) -> Arc<MemoryTransport> {
        let clock = NodeClock { began: Instant::now(), at };
        self.add_node(node, switch, clock, (None, PeerStarts::new(BTreeMap::new())))
    }

    /// Like `join_at`, for a node that announces its restart counter (`start`) and checks those of its peers
    /// against `starts`.
    #[must_use]
    pub fn join_with_starts(
        &self,
        node: NodeId,
        switch: Arc<Dispatcher>,
        at: Duration,
        start: NodeStart,
        starts: PeerStarts,
    ) -> Arc<MemoryTransport> {
        self.add_node(node, switch, NodeClock { began: Instant::now(), at }, (Some(start), starts))
    }

    fn add_node(
        &self,
        node: NodeId,
        switch: Arc<Dispatcher>,
        clock: NodeClock,
        (start, starts): (Option<NodeStart>, PeerStarts),
    ) -> Arc<MemoryTransport> {
        let mut links = self.0.links.lock();
        links.joined += 1;
        let end = NodeInstance { node, joined: links.joined, start };
        let memories = Arc::new(StartCheckState::new(starts));
        let post = links
            .weather
            .is_some()
            .then(|| DeliveryQueue::start(self.clone(), end, Arc::clone(&switch), clock));
        links.nodes.insert(node, JoinedNode { end, clock, switch, memories: Arc::clone(&memories), post });
        drop(links);
        self.notify_changed();
        Arc::new(MemoryTransport { end, clock, memories, network: self.clone() })
    }

    /// Removes a node without notifying its peers. It can no longer send or receive.
    pub fn leave(&self, node: NodeId) {
        self.0.links.lock().nodes.remove(&node);
        self.notify_changed();
    }

    /// Blocks traffic from one node to another. The opposite direction is unaffected.
    pub fn cut_link(&self, from: NodeId, to: NodeId) {
        self.0.links.lock().cut.insert((from, to));
        self.notify_changed();
    }

    /// Unblocks traffic from one node to another.
    pub fn restore_link(&self, from: NodeId, to: NodeId) {
        self.0.links.lock().cut.remove(&(from, to));
        self.notify_changed();
    }

    /// Makes a node unreachable for every peer that it has not contacted itself, as a NAT or a firewall does. Two such
    /// nodes cannot reach each other.
    pub fn put_behind_router(&self, node: NodeId) {
        self.0.links.lock().routers.nodes.insert(node);
    }

    /// Unblocks all links.
    pub fn heal(&self) {
        self.0.links.lock().cut.clear();
        self.notify_changed();
    }

    /// Changes the simulated link conditions, if the network has any.
    pub fn change_conditions(&self, change: impl FnOnce(&mut NetworkConditions)) {
        if let Some(weather) = &mut self.0.links.lock().weather {
            change(weather);
        }
    }

    fn notify_changed(&self) {
        self.0.changed.send_modify(|turn| *turn = turn.wrapping_add(1));
    }

    /// Returns the arrival time of a frame sent now, or `None` if the network delivers immediately.
    fn frame_arrival_time(&self, from: NodeId, to: NodeId, bytes: usize, now: Duration) -> Option<Duration> {
        let weather = &mut self.0.links.lock().weather;
        weather.as_mut().map(|weather| weather.frame_arrival_time(from, to, bytes, now))
    }

    /// Delivers a datagram, message or new stream to a node, immediately or at `due`.
    fn deliver(&self, from: NodeInstance, to: NodeId, parcel: InFlightItem, due: Option<Duration>) {
        let links = self.0.links.lock();
        let Some(joined) = links.nodes.get(&to) else { return };
        if let (Some(post), Some(due)) = (&joined.post, due) {
            post.enqueue(from, parcel, due);
            return;
        }
        if matches!(parcel, InFlightItem::Datagram { .. }) && !links.exchange_starts(from, joined.end) {
            return;
        }
        let switch = Arc::clone(&joined.switch);
        drop(links);
        parcel.dispatch(from.node, &switch);
    }
}

impl Topology {
    fn is_present(&self, end: NodeInstance) -> bool {
        self.nodes.get(&end.node).is_some_and(|joined| joined.end == end)
    }

    fn can_deliver(&self, from: NodeInstance, to: NodeInstance) -> bool {
        self.is_present(from) && self.is_present(to) && !self.cut.contains(&(from.node, to.node))
    }
}

/// A node's transport on a [`MemoryNetwork`].
pub struct MemoryTransport {
    end: NodeInstance,
    clock: NodeClock,
    memories: Arc<StartCheckState>,
    network: MemoryNetwork,
}

impl MemoryTransport {
    /// Returns the latest restart counter that this node knows for each peer.
    #[must_use]
    pub fn peer_starts(&self) -> &PeerStarts {
        &self.memories.starts
    }

    /// Returns a watch that is set when a peer rejects this node.
    #[must_use]
    pub fn watch_ban(&self) -> watch::Receiver<Option<BanNotice>> {
        self.memories.barred.subscribe()
    }
}

impl fmt::Debug for MemoryTransport {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "MemoryTransport({})", self.end.node)
    }
}

impl Transport for MemoryTransport {
    fn node(&self) -> NodeId {
        self.end.node
    }

    fn set_address(&self, _peer: NodeId, _address: SocketAddr) {}

    fn address(&self, _peer: NodeId) -> Option<SocketAddr> {
        None
    }

    fn forget(&self, _peer: NodeId) {}

    fn send_datagram(&self, to: NodeId, kind: TrafficKind, payload: Bytes) {
        if payload.len() > DATAGRAM_BYTES_MAX {
            return;
        }
        let now = self.clock.now();
        let bytes = payload.len();
        let from = self.end;
        let copies = {
            let mut links = self.network.0.links.lock();
            if !links.is_present(from) || links.cut.contains(&(from.node, to)) {
                return;
            }
            match links.pass_routers(from, to, now) {
                Passage::Blocked => return,
                Passage::Opened => self.network.notify_changed(),
                Passage::Open => {}
            }
            links.weather.as_mut().map(|weather| weather.datagram_arrival_times(from.node, to, bytes, now))
        };
        let Some(copies) = copies else {
            self.network.deliver(from, to, InFlightItem::Datagram { kind, payload }, None);
            return;
        };
        for due in copies.into_iter().flatten() {
            let parcel = InFlightItem::Datagram { kind, payload: payload.clone() };
            self.network.deliver(from, to, parcel, Some(due));
        }
    }

    fn send_message(
        &self,
        to: NodeId,
        kind: TrafficKind,
        payload: Bytes,
        deadline: Duration,
    ) -> BoxFuture<'static, Result<(), TransportError>> {
        let network = self.network.clone();
        let from = self.end;
        let clock = self.clock;
        async move {
            check_frame_size(&payload)?;
            let connection = connection::get_or_connect(&network, from, to, clock, deadline).await?;
            let due = network.frame_arrival_time(from.node, to, payload.len(), clock.now());
            network.deliver(from, to, InFlightItem::Message { kind, payload, connection }, due);
            Ok(())
        }
        .boxed()
    }

    fn open(
        &self,
        to: NodeId,
        kind: TrafficKind,
        deadline: Duration,
    ) -> BoxFuture<'static, Result<DuplexStream, TransportError>> {
        let network = self.network.clone();
        let from = self.end;
        let clock = self.clock;
        async move {
            let connection = connection::get_or_connect(&network, from, to, clock, deadline).await?;
            let due = network.frame_arrival_time(from.node, to, 1, clock.now());
            let (here, there) = stream::create_pair(&network, &connection, from, clock);
            network.deliver(from, to, InFlightItem::Stream { kind, ends: Box::new(there), connection }, due);
            Ok(here)
        }
        .boxed()
    }

    fn round_trip(&self, peer: NodeId) -> Option<Duration> {
        let here = self.end;
        let links = self.network.0.links.lock();
        let there = links.nodes.get(&peer)?.end;
        if !links.can_deliver(here, there) || !links.can_deliver(there, here) {
            return None;
        }
        let typical = |from: NodeId, to: NodeId| {
            let link =
                links.weather.as_ref().map_or_else(LinkConditions::default, |weather| weather.link(from, to));
            link.delay + link.jitter / 2
        };
        Some(typical(here.node, peer) + typical(peer, here.node))
    }

    fn close(&self) -> BoxFuture<'static, ()> {
        let is_there = self.network.0.links.lock().is_present(self.end);
        if is_there {
            connection::close_all(&self.network, self.end);
            self.network.leave(self.end.node);
        }
        async {}.boxed()
    }
}

fn check_frame_size(frame: &Bytes) -> Result<(), TransportError> {
    let bytes = frame.len();
    if bytes <= FRAME_BYTES_MAX {
        Ok(())
    } else {
        Err(TransportError::TooLarge { bytes, bytes_max: FRAME_BYTES_MAX })
    }
}
