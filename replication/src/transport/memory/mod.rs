//! An in-memory network for nodes in one process, with partitions and simulated link conditions
//! ([`Weather`]).
//!
//! To its callers it behaves like the QUIC transport:
//!
//! * A cut link is silent. Stream data in flight waits, and arrives late if the link is restored soon. After
//!   [`IDLE_TIMEOUT`] without traffic, the connection between the two nodes breaks along with all its
//!   streams. Cutting one direction is enough, because nothing is acknowledged any longer.
//! * A node that [leaves](MemoryNetwork::leave) is silent too, until another with the same id joins. The new
//!   node does not know the old connections, and resets them.
//! * The frames of a stream stay in order. Datagrams do not.
//! * Nodes that [announce](MemoryNetwork::join_knowing) their restart counter are checked against their
//!   peers' [`Starts`]. An outdated node is rejected and notified. Two nodes with the same id cannot be
//!   present at once.
//!
//! Time comes from tokio. A node that runs on its own runtime, with its own clock, must
//! [specify](MemoryNetwork::join_at) the network time at which it joins.

mod connection;
mod meeting;
mod post;
mod stream;
mod weather;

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

use self::connection::{Connection, End};
use self::meeting::Memories;
use self::post::{Parcel, Post};
pub use self::weather::{Link, Weather};
use super::duplex::Duplex;
use super::error::TransportError;
use super::kind::Kind;
use super::quic::Barred;
use super::starts::Starts;
use super::switch::Switch;
use super::{DATAGRAM_BYTES_MAX, FRAME_BYTES_MAX, Transport};
use crate::identity::{NodeId, Start};

/// A connection breaks after this long without traffic from the peer.
pub const IDLE_TIMEOUT: Duration = Duration::from_secs(3);

/// The network shared by all nodes in a process. Clones are handles to the same network.
#[derive(Clone)]
pub struct MemoryNetwork(Arc<Network>);

struct Network {
    links: Mutex<Links>,
    /// Wakes tasks that are waiting for a link to change. The value is meaningless.
    changed: watch::Sender<u64>,
    /// The network's creation time, for nodes that share one clock.
    origin: Instant,
}

struct Links {
    nodes: BTreeMap<NodeId, Joined>,
    joined: u64,
    /// The blocked links, as (sender, receiver).
    cut: BTreeSet<(NodeId, NodeId)>,
    connections: BTreeMap<(NodeId, NodeId), Arc<Connection>>,
    weather: Option<Weather>,
}

/// A node that is currently on the network.
struct Joined {
    end: End,
    clock: Clock,
    switch: Arc<Switch>,
    memories: Arc<Memories>,
    /// The queue for delayed delivery. Only present with simulated link conditions.
    post: Option<Post>,
}

/// Maps between a node's clock and network time.
#[derive(Clone, Copy, Debug)]
struct Clock {
    began: Instant,
    /// The network time that corresponds to `began` on the node's clock.
    at: Duration,
}

impl Clock {
    fn now(self) -> Duration {
        self.at + self.began.elapsed()
    }

    fn instant(self, time: Duration) -> Instant {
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
        Self::make(None)
    }

    /// Creates an empty network with simulated link conditions. Nodes must join from within a runtime, which
    /// runs their delivery task.
    #[must_use]
    pub fn with_weather(weather: Weather) -> Self {
        Self::make(Some(weather))
    }

    fn make(weather: Option<Weather>) -> Self {
        let links = Links {
            nodes: BTreeMap::new(),
            joined: 0,
            cut: BTreeSet::new(),
            connections: BTreeMap::new(),
            weather,
        };
        let changed = watch::Sender::new(0);
        Self(Arc::new(Network { links: Mutex::new(links), changed, origin: Instant::now() }))
    }

    /// Adds a node, replacing any earlier node with the same id.
    #[must_use]
    pub fn join(&self, node: NodeId, switch: Arc<Switch>) -> Arc<MemoryTransport> {
        let clock = Clock { began: self.0.origin, at: Duration::ZERO };
        self.join_by(node, switch, clock, (None, Starts::new(BTreeMap::new())))
    }

    /// Adds a node whose runtime has its own clock. `at` is the current network time, measured from the
    /// network's creation.
    #[must_use]
    pub fn join_at(&self, node: NodeId, switch: Arc<Switch>, at: Duration) -> Arc<MemoryTransport> {
        let clock = Clock { began: Instant::now(), at };
        self.join_by(node, switch, clock, (None, Starts::new(BTreeMap::new())))
    }

    /// Like `join_at`, for a node that announces its restart counter (`start`) and checks those of its peers
    /// against `starts`.
    #[must_use]
    pub fn join_knowing(
        &self,
        node: NodeId,
        switch: Arc<Switch>,
        at: Duration,
        start: Start,
        starts: Starts,
    ) -> Arc<MemoryTransport> {
        self.join_by(node, switch, Clock { began: Instant::now(), at }, (Some(start), starts))
    }

    fn join_by(
        &self,
        node: NodeId,
        switch: Arc<Switch>,
        clock: Clock,
        (start, starts): (Option<Start>, Starts),
    ) -> Arc<MemoryTransport> {
        let mut links = self.0.links.lock();
        links.joined += 1;
        let end = End { node, joined: links.joined, start };
        let memories = Arc::new(Memories::new(starts));
        let post =
            links.weather.is_some().then(|| Post::start(self.clone(), end, Arc::clone(&switch), clock));
        links.nodes.insert(node, Joined { end, clock, switch, memories: Arc::clone(&memories), post });
        drop(links);
        self.tell();
        Arc::new(MemoryTransport { end, clock, memories, network: self.clone() })
    }

    /// Removes a node without notifying its peers. It can no longer send or receive.
    pub fn leave(&self, node: NodeId) {
        self.0.links.lock().nodes.remove(&node);
        self.tell();
    }

    /// Blocks traffic from one node to another. The opposite direction is unaffected.
    pub fn cut(&self, from: NodeId, to: NodeId) {
        self.0.links.lock().cut.insert((from, to));
        self.tell();
    }

    /// Unblocks traffic from one node to another.
    pub fn mend(&self, from: NodeId, to: NodeId) {
        self.0.links.lock().cut.remove(&(from, to));
        self.tell();
    }

    /// Unblocks all links.
    pub fn heal(&self) {
        self.0.links.lock().cut.clear();
        self.tell();
    }

    /// Changes the simulated link conditions, if the network has any.
    pub fn change_weather(&self, change: impl FnOnce(&mut Weather)) {
        if let Some(weather) = &mut self.0.links.lock().weather {
            change(weather);
        }
    }

    fn tell(&self) {
        self.0.changed.send_modify(|turn| *turn = turn.wrapping_add(1));
    }

    /// Returns the arrival time of a frame sent now, or `None` if the network delivers immediately.
    fn frame_arrives(&self, from: NodeId, to: NodeId, bytes: usize, now: Duration) -> Option<Duration> {
        let weather = &mut self.0.links.lock().weather;
        weather.as_mut().map(|weather| weather.frame(from, to, bytes, now))
    }

    /// Delivers a datagram, message or new stream to a node, immediately or at `due`.
    fn deliver(&self, from: End, to: NodeId, parcel: Parcel, due: Option<Duration>) {
        let links = self.0.links.lock();
        let Some(joined) = links.nodes.get(&to) else { return };
        if let (Some(post), Some(due)) = (&joined.post, due) {
            post.take(from, parcel, due);
            return;
        }
        if matches!(parcel, Parcel::Datagram { .. }) && !links.meet(from, joined.end) {
            return;
        }
        let switch = Arc::clone(&joined.switch);
        drop(links);
        parcel.hand_over(from.node, &switch);
    }
}

impl Links {
    fn is_there(&self, end: End) -> bool {
        self.nodes.get(&end.node).is_some_and(|joined| joined.end == end)
    }

    fn passes(&self, from: End, to: End) -> bool {
        self.is_there(from) && self.is_there(to) && !self.cut.contains(&(from.node, to.node))
    }
}

/// A node's transport on a [`MemoryNetwork`].
pub struct MemoryTransport {
    end: End,
    clock: Clock,
    memories: Arc<Memories>,
    network: MemoryNetwork,
}

impl MemoryTransport {
    /// Returns the latest restart counter that this node knows for each peer.
    #[must_use]
    pub fn starts(&self) -> &Starts {
        &self.memories.starts
    }

    /// Returns a watch that is set when a peer rejects this node.
    #[must_use]
    pub fn barred(&self) -> watch::Receiver<Option<Barred>> {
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

    fn send_datagram(&self, to: NodeId, kind: Kind, payload: Bytes) {
        if payload.len() > DATAGRAM_BYTES_MAX {
            return;
        }
        let now = self.clock.now();
        let (bytes, from) = (payload.len(), self.end);
        let copies = {
            let mut links = self.network.0.links.lock();
            if !links.is_there(from) || links.cut.contains(&(from.node, to)) {
                return;
            }
            links.weather.as_mut().map(|weather| weather.datagram(from.node, to, bytes, now))
        };
        let Some(copies) = copies else {
            self.network.deliver(from, to, Parcel::Datagram { kind, payload }, None);
            return;
        };
        for due in copies.into_iter().flatten() {
            let parcel = Parcel::Datagram { kind, payload: payload.clone() };
            self.network.deliver(from, to, parcel, Some(due));
        }
    }

    fn send_message(
        &self,
        to: NodeId,
        kind: Kind,
        payload: Bytes,
        deadline: Duration,
    ) -> BoxFuture<'static, Result<(), TransportError>> {
        let (network, from, clock) = (self.network.clone(), self.end, self.clock);
        async move {
            check(&payload)?;
            let connection = connection::reach(&network, from, to, clock, deadline).await?;
            let due = network.frame_arrives(from.node, to, payload.len(), clock.now());
            network.deliver(from, to, Parcel::Message { kind, payload, connection }, due);
            Ok(())
        }
        .boxed()
    }

    fn open(
        &self,
        to: NodeId,
        kind: Kind,
        deadline: Duration,
    ) -> BoxFuture<'static, Result<Duplex, TransportError>> {
        let (network, from, clock) = (self.network.clone(), self.end, self.clock);
        async move {
            let connection = connection::reach(&network, from, to, clock, deadline).await?;
            let due = network.frame_arrives(from.node, to, 1, clock.now());
            let (here, there) = stream::pair(&network, &connection, from, clock);
            network.deliver(from, to, Parcel::Stream { kind, ends: Box::new(there), connection }, due);
            Ok(here)
        }
        .boxed()
    }

    fn round_trip(&self, peer: NodeId) -> Option<Duration> {
        let (here, links) = (self.end, self.network.0.links.lock());
        let there = links.nodes.get(&peer)?.end;
        if !links.passes(here, there) || !links.passes(there, here) {
            return None;
        }
        let typical = |from: NodeId, to: NodeId| {
            let link = links.weather.as_ref().map_or_else(Link::default, |weather| weather.link(from, to));
            link.delay + link.jitter / 2
        };
        Some(typical(here.node, peer) + typical(peer, here.node))
    }

    fn close(&self) -> BoxFuture<'static, ()> {
        let is_there = self.network.0.links.lock().is_there(self.end);
        if is_there {
            connection::break_all(&self.network, self.end);
            self.network.leave(self.end.node);
        }
        async {}.boxed()
    }
}

fn check(frame: &Bytes) -> Result<(), TransportError> {
    let bytes = frame.len();
    if bytes <= FRAME_BYTES_MAX {
        Ok(())
    } else {
        Err(TransportError::TooLarge { bytes, bytes_max: FRAME_BYTES_MAX })
    }
}
