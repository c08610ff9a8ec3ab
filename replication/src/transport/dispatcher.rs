//! Dispatch of incoming traffic to handlers.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use bytes::Bytes;
use parking_lot::RwLock;

use super::duplex::DuplexStream;
use super::kind::TrafficKind;
use crate::identity::NodeId;

type FrameHandler = Arc<dyn Fn(NodeId, Bytes) + Send + Sync>;
type StreamHandler = Arc<dyn Fn(NodeId, DuplexStream) + Send + Sync>;

/// A node's handlers for incoming traffic, by kind. Traffic without a handler is rejected and counted.
///
/// Handlers run on the transport's tasks and must not block. They should pass the work to their own task or
/// bounded queue.
#[derive(Default)]
pub struct Dispatcher {
    datagrams: RwLock<BTreeMap<TrafficKind, FrameHandler>>,
    messages: RwLock<BTreeMap<TrafficKind, FrameHandler>>,
    streams: RwLock<BTreeMap<TrafficKind, StreamHandler>>,
    refused: AtomicU64,
}

impl Dispatcher {
    /// Creates a switch without handlers, which rejects everything.
    #[must_use]
    pub fn new() -> Arc<Self> {
        Arc::default()
    }

    /// Sets the handler for datagrams of a kind, replacing any previous one.
    pub fn on_datagram(&self, kind: TrafficKind, take: impl Fn(NodeId, Bytes) + Send + Sync + 'static) {
        self.datagrams.write().insert(kind, Arc::new(take));
    }

    /// Sets the handler for messages of a kind, replacing any previous one.
    pub fn on_message(&self, kind: TrafficKind, take: impl Fn(NodeId, Bytes) + Send + Sync + 'static) {
        self.messages.write().insert(kind, Arc::new(take));
    }

    /// Sets the handler for incoming streams of a kind, replacing any previous one.
    pub fn on_stream(&self, kind: TrafficKind, take: impl Fn(NodeId, DuplexStream) + Send + Sync + 'static) {
        self.streams.write().insert(kind, Arc::new(take));
    }

    /// Drops all handlers, along with anything they hold. All further traffic is rejected.
    pub fn clear(&self) {
        self.datagrams.write().clear();
        self.messages.write().clear();
        self.streams.write().clear();
    }

    /// Dispatches a datagram. Called by transports.
    pub fn dispatch_datagram(&self, from: NodeId, kind: TrafficKind, payload: Bytes) {
        let take = self.datagrams.read().get(&kind).cloned();
        self.dispatch_or_count(take, |take| take(from, payload));
    }

    /// Dispatches a message. Called by transports.
    pub fn dispatch_message(&self, from: NodeId, kind: TrafficKind, payload: Bytes) {
        let take = self.messages.read().get(&kind).cloned();
        self.dispatch_or_count(take, |take| take(from, payload));
    }

    /// Dispatches a stream. If there is no handler, the peer sees the stream break. Called by transports.
    pub fn dispatch_stream(&self, from: NodeId, kind: TrafficKind, stream: DuplexStream) {
        let take = self.streams.read().get(&kind).cloned();
        self.dispatch_or_count(take, |take| take(from, stream));
    }

    /// Returns the number of datagrams, messages and streams that had no handler.
    #[must_use]
    pub fn unhandled_count(&self) -> u64 {
        self.refused.load(Ordering::Relaxed)
    }

    fn dispatch_or_count<T>(&self, take: Option<T>, hand_over: impl FnOnce(T)) {
        match take {
            Some(take) => hand_over(take),
            None => _ = self.refused.fetch_add(1, Ordering::Relaxed),
        }
    }
}

impl fmt::Debug for Dispatcher {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Switch")
    }
}
