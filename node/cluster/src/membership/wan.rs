//! A transport wrapper that adds latency, to simulate a worldwide cluster on one machine.
//!
//! Each frame and datagram is held for the one-way delay to its peer's region, then delivered in order. Each
//! stream has its own delivery task, which allows many frames in flight at once.

use std::collections::BTreeMap;
use std::fmt;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use marquee_replication::NodeId;
use marquee_replication::transport::{
    DuplexStream, FrameReceiver, FrameSender, TrafficKind, Transport, TransportError,
};
use marquee_state::directory::SharedDirectoryView;
use tokio::sync::mpsc;
use tokio::time::Instant;

/// Maximum frames in flight per stream before the sender waits.
const MAX_FRAMES_IN_FLIGHT: usize = 256;

/// A transport that delays traffic by the peer's region.
pub(crate) struct DelayedTransport {
    near: Arc<dyn Transport>,
    views: Arc<SharedDirectoryView>,
    /// The one-way delay by region.
    delays: BTreeMap<String, Duration>,
}

impl DelayedTransport {
    /// Wraps the transport `near`. Regions not listed in `delays` have no delay.
    #[must_use]
    pub(crate) const fn new(
        near: Arc<dyn Transport>,
        views: Arc<SharedDirectoryView>,
        delays: BTreeMap<String, Duration>,
    ) -> Self {
        Self { near, views, delays }
    }

    fn delay(&self, peer: NodeId) -> Duration {
        let view = self.views.current();
        let region = view.nodes().get(&peer).map(|node| node.facts.region.as_str());
        region.and_then(|region| self.delays.get(region)).copied().unwrap_or_default()
    }
}

impl fmt::Debug for DelayedTransport {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Distant({:?})", self.near)
    }
}

impl Transport for DelayedTransport {
    fn node(&self) -> NodeId {
        self.near.node()
    }

    fn set_address(&self, peer: NodeId, address: SocketAddr) {
        self.near.set_address(peer, address);
    }

    fn address(&self, peer: NodeId) -> Option<SocketAddr> {
        self.near.address(peer)
    }

    fn forget(&self, peer: NodeId) {
        self.near.forget(peer);
    }

    fn send_datagram(&self, to: NodeId, kind: TrafficKind, payload: Bytes) {
        let near = Arc::clone(&self.near);
        let delay = self.delay(to);
        if delay.is_zero() {
            return near.send_datagram(to, kind, payload);
        }
        tokio::spawn(async move {
            tokio::time::sleep(delay).await;
            near.send_datagram(to, kind, payload);
        });
    }

    fn send_message(
        &self,
        to: NodeId,
        kind: TrafficKind,
        payload: Bytes,
        deadline: Duration,
    ) -> BoxFuture<'static, Result<(), TransportError>> {
        let near = Arc::clone(&self.near);
        let delay = self.delay(to);
        async move {
            tokio::time::sleep(delay).await;
            near.send_message(to, kind, payload, deadline).await
        }
        .boxed()
    }

    fn open(
        &self,
        to: NodeId,
        kind: TrafficKind,
        deadline: Duration,
    ) -> BoxFuture<'static, Result<DuplexStream, TransportError>> {
        let opening = self.near.open(to, kind, deadline);
        let delay = self.delay(to);
        async move {
            let DuplexStream { sender, receiver } = opening.await?;
            if delay.is_zero() {
                return Ok(DuplexStream { sender, receiver });
            }
            // The opening side delays both directions, because the other side does not know about the delay.
            Ok(DuplexStream {
                sender: Box::new(StreamDelay::wrap_sender(to, sender, delay)),
                receiver: Box::new(StreamDelay::wrap_receiver(receiver, delay)),
            })
        }
        .boxed()
    }

    fn is_confined(&self, peer: NodeId) -> bool {
        self.near.is_confined(peer)
    }

    fn round_trip(&self, peer: NodeId) -> Option<Duration> {
        self.near.round_trip(peer).map(|near| near + self.delay(peer) * 2)
    }

    fn close(&self) -> BoxFuture<'static, ()> {
        self.near.close()
    }
}

/// An item in flight and its delivery time: a frame, `None` for a clean end, or an error.
type InFlightFrame = (Instant, Result<Option<Bytes>, TransportError>);

struct StreamDelay;

impl StreamDelay {
    fn wrap_sender(to: NodeId, mut far: Box<dyn FrameSender>, delay: Duration) -> DelayedSender {
        let (frames, mut passing) = mpsc::channel::<InFlightFrame>(MAX_FRAMES_IN_FLIGHT);
        tokio::spawn(async move {
            while let Some((arrives, frame)) = passing.recv().await {
                tokio::time::sleep_until(arrives).await;
                let sent = match frame {
                    Ok(Some(frame)) => far.send(frame).await,
                    Ok(None) => far.finish(),
                    Err(error) => Err(error),
                };
                if sent.is_err() {
                    return;
                }
            }
        });
        DelayedSender { to, delay, frames }
    }

    fn wrap_receiver(mut far: Box<dyn FrameReceiver>, delay: Duration) -> DelayedReceiver {
        let (passing, frames) = mpsc::channel::<InFlightFrame>(MAX_FRAMES_IN_FLIGHT);
        tokio::spawn(async move {
            loop {
                let frame = far.receive().await;
                let is_end = !matches!(frame, Ok(Some(_)));
                if passing.send((Instant::now() + delay, frame)).await.is_err() || is_end {
                    return;
                }
            }
        });
        DelayedReceiver { frames }
    }
}

struct DelayedSender {
    to: NodeId,
    delay: Duration,
    frames: mpsc::Sender<InFlightFrame>,
}

impl FrameSender for DelayedSender {
    fn send(&mut self, frame: Bytes) -> BoxFuture<'_, Result<(), TransportError>> {
        async move {
            let sent = self.frames.send((Instant::now() + self.delay, Ok(Some(frame)))).await;
            sent.map_err(|_gone| TransportError::Broken {
                peer: self.to,
                reason: "the stream ended".to_owned(),
            })
        }
        .boxed()
    }

    fn finish(&mut self) -> Result<(), TransportError> {
        let frames = self.frames.clone();
        let end = (Instant::now() + self.delay, Ok(None));
        match frames.try_send(end) {
            Ok(()) | Err(mpsc::error::TrySendError::Closed(_)) => {}
            Err(mpsc::error::TrySendError::Full(end)) => {
                tokio::spawn(async move {
                    // The receiver may be gone.
                    let _ = frames.send(end).await;
                });
            }
        }
        Ok(())
    }
}

struct DelayedReceiver {
    frames: mpsc::Receiver<InFlightFrame>,
}

impl FrameReceiver for DelayedReceiver {
    fn receive(&mut self) -> BoxFuture<'_, Result<Option<Bytes>, TransportError>> {
        async move {
            let Some((arrives, frame)) = self.frames.recv().await else { return Ok(None) };
            tokio::time::sleep_until(arrives).await;
            frame
        }
        .boxed()
    }
}
