//! A simulated network with distance-based latency and slight packet loss. It counts bytes by message kind.

use std::collections::BTreeMap;
use std::fmt;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use bytes::Bytes;
use futures_util::FutureExt as _;
use futures_util::future::BoxFuture;
use marquee_replication::NodeId;
use marquee_replication::transport::{
    DATAGRAM_BYTES_MAX, Dispatcher, DuplexStream, FrameReceiver, FrameSender, TrafficKind, Transport,
    TransportError,
};
use tokio::sync::{Notify, mpsc};
use tokio::time::{Instant, sleep_until};

use super::connections::{ConnectionCosts, Connections};
use super::geography;

/// Per-packet overhead of IP, UDP and QUIC (header, frame and tag).
const OVERHEAD_BYTES: usize = 60;
/// One in this many datagrams is lost.
const LOST_ONE_IN: u64 = 500;
/// Number of frames that a stream buffers before its sender blocks.
const FRAMES_IN_FLIGHT_MAX: usize = 16;

/// The network shared by all nodes. Clones refer to the same network.
#[derive(Clone)]
pub(crate) struct WorldNetwork(Arc<SharedNetwork>);

struct SharedNetwork {
    state: Mutex<State>,
    woken: Notify,
}

struct State {
    nodes: BTreeMap<NodeId, Arc<Dispatcher>>,
    under_way: BTreeMap<(Instant, u64), InFlightMessage>,
    sent: u64,
    random: u64,
    bytes: BTreeMap<TrafficKind, u64>,
    connections: Connections,
}

enum InFlightMessage {
    Datagram { from: NodeId, to: NodeId, kind: TrafficKind, payload: Bytes },
    Message { from: NodeId, to: NodeId, kind: TrafficKind, payload: Bytes },
    Stream { from: NodeId, to: NodeId, kind: TrafficKind, stream: DuplexStream },
}

impl fmt::Debug for WorldNetwork {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("WorldNetwork")
    }
}

impl WorldNetwork {
    /// Creates an empty network whose jitter and loss are determined by `seed`.
    #[must_use]
    pub(crate) fn new(seed: u64) -> Self {
        let state = State {
            nodes: BTreeMap::new(),
            under_way: BTreeMap::new(),
            sent: 0,
            random: seed,
            bytes: BTreeMap::new(),
            connections: Connections::new(),
        };
        Self(Arc::new(SharedNetwork { state: Mutex::new(state), woken: Notify::new() }))
    }

    /// Connects a node.
    #[must_use]
    pub(crate) fn join(&self, node: NodeId, switch: Arc<Dispatcher>) -> Arc<WorldTransport> {
        self.state().nodes.insert(node, switch);
        Arc::new(WorldTransport { node, network: self.clone() })
    }

    /// Disconnects a node, so that it receives nothing further.
    pub(crate) fn leave(&self, node: NodeId) {
        let mut state = self.state();
        state.nodes.remove(&node);
        state.connections.close_all_of(node);
    }

    /// Returns the bytes sent since the last call, by message kind.
    #[must_use]
    pub(crate) fn take_byte_counts(&self) -> BTreeMap<TrafficKind, u64> {
        std::mem::take(&mut self.state().bytes)
    }

    /// Returns the cost of connections since the last call.
    #[must_use]
    pub(crate) fn take_connection_costs(&self) -> ConnectionCosts {
        self.state().connections.take_costs()
    }

    /// Returns the number of open connections of each node that has any.
    #[must_use]
    pub(crate) fn connection_counts(&self) -> BTreeMap<NodeId, u64> {
        self.state().connections.count_by_node()
    }

    /// Counts a modeled message, which uses a connection but is not delivered.
    pub(super) fn count_message(&self, from: NodeId, to: NodeId, kind: TrafficKind, bytes: usize) {
        self.schedule_arrival(from, to, kind, bytes);
    }

    /// Delivers messages and maintains connections until the task is aborted.
    pub(crate) async fn deliver(self) {
        let round_interval = self.state().connections.round_interval();
        let mut rounds = tokio::time::interval(round_interval);
        loop {
            let next = self.state().under_way.first_key_value().map(|((due, _number), _parcel)| *due);
            let due = async {
                match next {
                    Some(due) => sleep_until(due).await,
                    None => std::future::pending().await,
                }
            };
            tokio::select! {
                biased;
                now = rounds.tick() => self.state().connections.run_round(now),
                () = self.0.woken.notified() => {}
                () = due => self.deliver_due(Instant::now()),
            }
        }
    }

    fn deliver_due(&self, now: Instant) {
        loop {
            let (parcel, switch) = {
                let mut state = self.state();
                let is_due = state.under_way.first_key_value().is_some_and(|((due, _), _)| *due <= now);
                let Some((_when, parcel)) = is_due.then(|| state.under_way.pop_first()).flatten() else {
                    return;
                };
                let to = match &parcel {
                    InFlightMessage::Datagram { to, .. }
                    | InFlightMessage::Message { to, .. }
                    | InFlightMessage::Stream { to, .. } => *to,
                };
                (parcel, state.nodes.get(&to).cloned())
            };
            let Some(switch) = switch else { continue };
            match parcel {
                InFlightMessage::Datagram { from, kind, payload, .. } => {
                    switch.dispatch_datagram(from, kind, payload)
                }
                InFlightMessage::Message { from, kind, payload, .. } => {
                    switch.dispatch_message(from, kind, payload)
                }
                InFlightMessage::Stream { from, kind, stream, .. } => {
                    switch.dispatch_stream(from, kind, stream)
                }
            }
        }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.0.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn send(&self, due: Instant, parcel: InFlightMessage) {
        let mut state = self.state();
        state.sent += 1;
        let key = (due, state.sent);
        let is_first = state.under_way.first_key_value().is_none_or(|(first, _)| key < *first);
        state.under_way.insert(key, parcel);
        drop(state);
        if is_first {
            self.0.woken.notify_one();
        }
    }

    /// Counts the bytes of a message and returns its arrival time.
    fn schedule_arrival(&self, from: NodeId, to: NodeId, kind: TrafficKind, bytes: usize) -> Instant {
        let mut state = self.state();
        let packets = bytes.div_ceil(DATAGRAM_BYTES_MAX).max(1);
        *state.bytes.entry(kind).or_default() += (bytes + packets * OVERHEAD_BYTES) as u64;
        let delay = geography::delay(from.0, to.0);
        // Add random jitter of up to a tenth of the delay plus one millisecond.
        let jitter = delay.mul_f64(0.1).saturating_add(Duration::from_millis(1));
        let share = (state.random() % 1_000) as f64 / 1_000.0;
        let mut departure = Instant::now();
        if state.nodes.contains_key(&from) && state.nodes.contains_key(&to) {
            departure = state.connections.record_use(from, to, delay * 2, departure);
        }
        departure + delay + jitter.mul_f64(share)
    }
}

impl State {
    /// Returns the next `SplitMix64` number.
    fn random(&mut self) -> u64 {
        self.random = self.random.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (self.random ^ (self.random >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        mixed ^ (mixed >> 31)
    }
}

/// A node's endpoint on the simulated network.
pub(crate) struct WorldTransport {
    node: NodeId,
    network: WorldNetwork,
}

impl fmt::Debug for WorldTransport {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "WorldTransport({})", self.node)
    }
}

impl Transport for WorldTransport {
    fn node(&self) -> NodeId {
        self.node
    }

    fn set_address(&self, _peer: NodeId, _address: SocketAddr) {}

    fn address(&self, _peer: NodeId) -> Option<SocketAddr> {
        None
    }

    fn forget(&self, _peer: NodeId) {}

    fn send_datagram(&self, to: NodeId, kind: TrafficKind, payload: Bytes) {
        let due = self.network.schedule_arrival(self.node, to, kind, payload.len());
        let is_lost = self.network.state().random().is_multiple_of(LOST_ONE_IN);
        if !is_lost && payload.len() <= DATAGRAM_BYTES_MAX {
            self.network.send(due, InFlightMessage::Datagram { from: self.node, to, kind, payload });
        }
    }

    fn send_message(
        &self,
        to: NodeId,
        kind: TrafficKind,
        payload: Bytes,
        _deadline: Duration,
    ) -> BoxFuture<'static, Result<(), TransportError>> {
        let due = self.network.schedule_arrival(self.node, to, kind, payload.len());
        self.network.send(due, InFlightMessage::Message { from: self.node, to, kind, payload });
        async { Ok(()) }.boxed()
    }

    fn open(
        &self,
        to: NodeId,
        kind: TrafficKind,
        _deadline: Duration,
    ) -> BoxFuture<'static, Result<DuplexStream, TransportError>> {
        let half = |from: NodeId, to: NodeId| {
            let (frames, receiver) = mpsc::channel(FRAMES_IN_FLIGHT_MAX);
            let sender = WorldSender { network: self.network.clone(), from, to, kind, frames };
            (Box::new(sender), Box::new(WorldReceiver { from, frames: receiver }))
        };
        let (to_there, from_here) = half(self.node, to);
        let (to_here, from_there) = half(to, self.node);
        let due = self.network.schedule_arrival(self.node, to, kind, 1);
        let stream = DuplexStream { sender: to_here, receiver: from_here };
        self.network.send(due, InFlightMessage::Stream { from: self.node, to, kind, stream });
        async { Ok(DuplexStream { sender: to_there, receiver: from_there }) }.boxed()
    }

    fn round_trip(&self, peer: NodeId) -> Option<Duration> {
        let is_connected = self.network.state().connections.is_open(self.node, peer);
        is_connected.then(|| geography::delay(self.node.0, peer.0) * 2)
    }

    fn close(&self) -> BoxFuture<'static, ()> {
        self.network.leave(self.node);
        async {}.boxed()
    }
}

/// An arrival time and a frame. `None` marks the end of the stream.
type InFlightFrame = (Instant, Option<Bytes>);

struct WorldSender {
    network: WorldNetwork,
    from: NodeId,
    to: NodeId,
    kind: TrafficKind,
    frames: mpsc::Sender<InFlightFrame>,
}

impl FrameSender for WorldSender {
    fn send(&mut self, frame: Bytes) -> BoxFuture<'_, Result<(), TransportError>> {
        async move {
            let due = self.network.schedule_arrival(self.from, self.to, self.kind, frame.len());
            let gone =
                |_gone| TransportError::Broken { peer: self.to, reason: "the peer is gone".to_owned() };
            self.frames.send((due, Some(frame))).await.map_err(gone)
        }
        .boxed()
    }

    fn finish(&mut self) -> Result<(), TransportError> {
        let due = self.network.schedule_arrival(self.from, self.to, self.kind, 0);
        let frames = self.frames.clone();
        tokio::spawn(async move {
            // Ignore errors: the receiver may have been dropped.
            let _ = frames.send((due, None)).await;
        });
        Ok(())
    }
}

struct WorldReceiver {
    from: NodeId,
    frames: mpsc::Receiver<InFlightFrame>,
}

impl FrameReceiver for WorldReceiver {
    fn receive(&mut self) -> BoxFuture<'_, Result<Option<Bytes>, TransportError>> {
        async move {
            match self.frames.recv().await {
                Some((due, frame)) => {
                    sleep_until(due).await;
                    Ok(frame)
                }
                None => {
                    Err(TransportError::Broken { peer: self.from, reason: "the peer is gone".to_owned() })
                }
            }
        }
        .boxed()
    }
}
