//! Dispatch of incoming traffic to handlers.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use bytes::Bytes;
use parking_lot::RwLock;

use super::duplex::Duplex;
use super::kind::Kind;
use crate::identity::NodeId;

type OnFrame = Arc<dyn Fn(NodeId, Bytes) + Send + Sync>;
type OnStream = Arc<dyn Fn(NodeId, Duplex) + Send + Sync>;

/// A node's handlers for incoming traffic, by kind. Traffic without a handler is rejected and counted.
///
/// Handlers run on the transport's tasks and must not block. They should pass the work to their own task or
/// bounded queue.
#[derive(Default)]
pub struct Switch {
    datagrams: RwLock<BTreeMap<Kind, OnFrame>>,
    messages: RwLock<BTreeMap<Kind, OnFrame>>,
    streams: RwLock<BTreeMap<Kind, OnStream>>,
    refused: AtomicU64,
}

impl Switch {
    /// Creates a switch without handlers, which rejects everything.
    #[must_use]
    pub fn new() -> Arc<Self> {
        Arc::default()
    }

    /// Sets the handler for datagrams of a kind, replacing any previous one.
    pub fn on_datagram(&self, kind: Kind, take: impl Fn(NodeId, Bytes) + Send + Sync + 'static) {
        self.datagrams.write().insert(kind, Arc::new(take));
    }

    /// Sets the handler for messages of a kind, replacing any previous one.
    pub fn on_message(&self, kind: Kind, take: impl Fn(NodeId, Bytes) + Send + Sync + 'static) {
        self.messages.write().insert(kind, Arc::new(take));
    }

    /// Sets the handler for incoming streams of a kind, replacing any previous one.
    pub fn on_stream(&self, kind: Kind, take: impl Fn(NodeId, Duplex) + Send + Sync + 'static) {
        self.streams.write().insert(kind, Arc::new(take));
    }

    /// Drops all handlers, along with anything they hold. All further traffic is rejected.
    pub fn clear(&self) {
        self.datagrams.write().clear();
        self.messages.write().clear();
        self.streams.write().clear();
    }

    /// Dispatches a datagram. Called by transports.
    pub fn datagram(&self, from: NodeId, kind: Kind, payload: Bytes) {
        let take = self.datagrams.read().get(&kind).cloned();
        self.counted(take, |take| take(from, payload));
    }

    /// Dispatches a message. Called by transports.
    pub fn message(&self, from: NodeId, kind: Kind, payload: Bytes) {
        let take = self.messages.read().get(&kind).cloned();
        self.counted(take, |take| take(from, payload));
    }

    /// Dispatches a stream. If there is no handler, the peer sees the stream break. Called by transports.
    pub fn stream(&self, from: NodeId, kind: Kind, stream: Duplex) {
        let take = self.streams.read().get(&kind).cloned();
        self.counted(take, |take| take(from, stream));
    }

    /// Returns the number of datagrams, messages and streams that had no handler.
    #[must_use]
    pub fn refused(&self) -> u64 {
        self.refused.load(Ordering::Relaxed)
    }

    fn counted<T>(&self, take: Option<T>, hand_over: impl FnOnce(T)) {
        match take {
            Some(take) => hand_over(take),
            None => _ = self.refused.fetch_add(1, Ordering::Relaxed),
        }
    }
}

impl fmt::Debug for Switch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Switch")
    }
}
