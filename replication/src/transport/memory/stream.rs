//! Simulated bidirectional streams.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use tokio::sync::mpsc;

use super::super::duplex::{DuplexStream, FrameReceiver, FrameSender};
use super::super::error::TransportError;
use super::connection::{Connection, ConnectionBroken, NodeInstance};
use super::{MemoryNetwork, NodeClock, check_frame_size};

/// The number of frames that a stream buffers before its sender waits.
const FRAMES_IN_FLIGHT_MAX: usize = 64;

/// An item sent on a stream.
enum StreamItem {
    Frame(Bytes),
    Finish,
    /// The sender was dropped without finishing.
    Reset,
}

/// An item with its arrival time, which is `None` if the network delivers immediately.
type TimedItem = (StreamItem, Option<Duration>);

/// The remote end of a stream, in transit to the node that accepts it.
pub(super) struct RemoteHalves {
    sender: MemorySender,
    receiver: MemoryReceiver,
}

impl RemoteHalves {
    /// Converts the halves into a `DuplexStream`, on the accepting node's runtime.
    pub(super) fn into_duplex(self) -> DuplexStream {
        DuplexStream { sender: Box::new(self.sender), receiver: Box::new(self.receiver) }
    }
}

/// Creates a stream opened by `from`. Returns the local end and the remote end.
pub(super) fn create_pair(
    network: &MemoryNetwork,
    connection: &Arc<Connection>,
    from: NodeInstance,
    clock: NodeClock,
) -> (DuplexStream, RemoteHalves) {
    let to = connection.opposite_end(from);
    let clock_there = network.0.links.lock().nodes.get(&to.node).map_or(clock, |there| there.clock);
    let way = |from: NodeInstance, to: NodeInstance, clock_from: NodeClock, clock_to: NodeClock| {
        let (sender, receiver) = mpsc::channel(FRAMES_IN_FLIGHT_MAX);
        let way = |here: NodeInstance, clock: NodeClock| StreamDirection {
            network: network.clone(),
            connection: Arc::clone(connection),
            from,
            to,
            here,
            clock,
        };
        let sender =
            MemorySender { way: way(from, clock_from), frames: Some(sender), last_due: Duration::ZERO };
        let receiver = MemoryReceiver { way: way(to, clock_to), frames: receiver, next: None, ended: None };
        (sender, receiver)
    };
    let (to_there, at_there) = way(from, to, clock, clock_there);
    let (to_here, at_here) = way(to, from, clock_there, clock);
    let here = DuplexStream { sender: Box::new(to_there), receiver: Box::new(at_here) };
    (here, RemoteHalves { sender: to_here, receiver: at_there })
}

/// One direction of a stream, seen from one of its ends.
struct StreamDirection {
    network: MemoryNetwork,
    connection: Arc<Connection>,
    from: NodeInstance,
    to: NodeInstance,
    here: NodeInstance,
    clock: NodeClock,
}

impl StreamDirection {
    fn peer(&self) -> crate::identity::NodeId {
        if self.here == self.from { self.to.node } else { self.from.node }
    }

    fn broken_error(&self, reason: &str) -> TransportError {
        TransportError::Broken { peer: self.peer(), reason: reason.to_owned() }
    }

    async fn wait_until_broken(&self) -> TransportError {
        self.connection.wait_until_broken(&self.network, self.clock).await;
        ConnectionBroken.into_transport_error(self.peer())
    }

    /// Returns whether the node incarnation that owns this end is still on the network.
    fn is_alive(&self) -> bool {
        self.network.0.links.lock().is_present(self.here)
    }
}

struct MemorySender {
    way: StreamDirection,
    frames: Option<mpsc::Sender<TimedItem>>,
    /// The arrival time of the last frame, which keeps frames in order.
    last_due: Duration,
}

impl MemorySender {
    fn arrival_time(&mut self, bytes: usize) -> Option<Duration> {
        let way = &self.way;
        let due = way.network.frame_arrival_time(way.from.node, way.to.node, bytes, way.clock.now())?;
        self.last_due = self.last_due.max(due);
        Some(self.last_due)
    }

    /// Sends the final item without waiting for buffer space.
    fn send_final(&mut self, last: StreamItem) {
        let Some(frames) = self.frames.take() else { return };
        let due = self.arrival_time(0);
        match frames.try_send((last, due)) {
            Ok(()) | Err(mpsc::error::TrySendError::Closed(_)) => {}
            Err(mpsc::error::TrySendError::Full(last)) => {
                // There is no runtime only during shutdown, when no receiver is waiting either.
                if let Ok(runtime) = tokio::runtime::Handle::try_current() {
                    runtime.spawn(async move {
                        // The receiver may have been dropped.
                        let _ = frames.send(last).await;
                    });
                }
            }
        }
    }
}

impl FrameSender for MemorySender {
    fn send(&mut self, frame: Bytes) -> BoxFuture<'_, Result<(), TransportError>> {
        async move {
            check_frame_size(&frame)?;
            if self.way.connection.is_broken() {
                return Err(ConnectionBroken.into_transport_error(self.way.peer()));
            }
            let due = self.arrival_time(frame.len());
            let frames = self
                .frames
                .as_ref()
                .ok_or_else(|| self.way.broken_error("the stream is already finished"))?;
            let sent = tokio::select! {
                biased;
                sent = frames.send((StreamItem::Frame(frame), due)) => sent,
                broke = self.way.wait_until_broken() => return Err(broke),
            };
            if sent.is_ok() {
                return Ok(());
            }
            // The receiver was dropped. A live peer reports that immediately; a crashed one stays silent.
            if self.way.network.0.links.lock().is_present(self.way.to) {
                return Err(self.way.broken_error("the peer dropped the stream"));
            }
            Err(self.way.wait_until_broken().await)
        }
        .boxed()
    }

    fn finish(&mut self) -> Result<(), TransportError> {
        self.send_final(StreamItem::Finish);
        Ok(())
    }
}

impl Drop for MemorySender {
    fn drop(&mut self) {
        // A crashed node sends no reset.
        if self.way.is_alive() {
            self.send_final(StreamItem::Reset);
        }
    }
}

struct MemoryReceiver {
    way: StreamDirection,
    frames: mpsc::Receiver<TimedItem>,
    /// An item that was dequeued but has not arrived yet. Storing it makes `receive` cancel-safe.
    next: Option<TimedItem>,
    ended: Option<EndReason>,
}

#[derive(Clone, Copy)]
enum EndReason {
    Finished,
    Broken,
}

impl FrameReceiver for MemoryReceiver {
    fn receive(&mut self) -> BoxFuture<'_, Result<Option<Bytes>, TransportError>> {
        async move {
            match self.ended {
                Some(EndReason::Finished) => return Ok(None),
                Some(EndReason::Broken) => return Err(self.way.broken_error("the stream is already broken")),
                None => {}
            }
            let received = self.wait_for_frame().await;
            match &received {
                Ok(Some(_frame)) => {}
                Ok(None) => self.ended = Some(EndReason::Finished),
                Err(_broken) => self.ended = Some(EndReason::Broken),
            }
            received
        }
        .boxed()
    }
}

impl MemoryReceiver {
    async fn wait_for_frame(&mut self) -> Result<Option<Bytes>, TransportError> {
        if self.next.is_none() {
            self.next = tokio::select! {
                biased;
                next = self.frames.recv() => next,
                broke = self.way.wait_until_broken() => return Err(broke),
            };
        }
        let Some((_passing, due)) = &self.next else {
            // The sender is gone: either its node crashed silently, or its node is alive and dropped it.
            if self.way.network.0.links.lock().is_present(self.way.from) {
                return Err(self.way.broken_error("the peer dropped the stream"));
            }
            return Err(self.way.wait_until_broken().await);
        };
        if let Some(due) = *due {
            tokio::select! {
                biased;
                () = tokio::time::sleep_until(self.way.clock.to_instant(due)) => {}
                broke = self.way.wait_until_broken() => return Err(broke),
            }
        }
        let network = &self.way.network;
        let clock = self.way.clock;
        let from = self.way.from;
        if !network.0.links.lock().can_deliver(from, self.way.to) {
            let passes = self.way.connection.wait_until_deliverable(network, clock, from).await;
            passes.map_err(|broke| broke.into_transport_error(self.way.peer()))?;
        }
        match self.next.take() {
            Some((StreamItem::Frame(frame), _due)) => Ok(Some(frame)),
            Some((StreamItem::Finish, _due)) => Ok(None),
            Some((StreamItem::Reset, _)) | None => Err(self.way.broken_error("the peer reset the stream")),
        }
    }
}
