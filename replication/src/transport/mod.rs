//! Node-to-node communication: datagrams, one-way messages and bidirectional streams between mutually
//! authenticated nodes.
//!
//! | type | guarantee | used for |
//! |---|---|---|
//! | datagram | may be lost, duplicated or reordered; at most [`DATAGRAM_BYTES_MAX`] | membership |
//! | message | one frame on its own stream; delivered whole or not at all, in any order | gossip, broadcasts |
//! | stream | frames in both directions, in order, with backpressure | consensus, pulls, subscriptions, forwarded requests |
//!
//! All traffic is tagged with a [`TrafficKind`], which also sets its priority. A node registers its handlers in a
//! [`Dispatcher`] before starting its transport. Two implementations pass the same test suite: one over
//! [QUIC](QuicTransport), and one [in memory](MemoryNetwork) for simulation.
//!
//! **Architecture invariant**: the transport never interprets frame contents, and no call waits longer than
//! its deadline.

mod call;
mod dispatcher;
mod duplex;
mod error;
mod kind;
mod memory;
mod quic;
mod restart_tracking;

use std::fmt;
use std::net::SocketAddr;
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::BoxFuture;

pub use self::call::{call, serve_call};
pub use self::dispatcher::Dispatcher;
pub use self::duplex::{DuplexStream, FrameReceiver, FrameSender};
pub use self::error::TransportError;
pub use self::kind::TrafficKind;
pub use self::memory::{IDLE_TIMEOUT, LinkConditions, MemoryNetwork, MemoryTransport, NetworkConditions};
pub use self::quic::{
    BanNotice, BindError, EdgeAdmission, EdgeConnection, EdgeStream, EdgeUplink, QuicOptions, QuicTransport,
    RejectionReason, send_join_request,
};
pub use self::restart_tracking::{PeerStarts, StartComparison};
use crate::identity::NodeId;

/// The maximum size of a datagram in bytes, excluding its kind. This fits in a QUIC datagram on any path.
pub const DATAGRAM_BYTES_MAX: usize = 1_150;
/// The maximum size of a message or stream frame, in bytes. A stream that declares a larger frame is
/// rejected.
pub const FRAME_BYTES_MAX: usize = 32 << 20;

/// A node's means of communicating with its peers.
pub trait Transport: fmt::Debug + Send + Sync + 'static {
    /// Returns this node's id.
    fn node(&self) -> NodeId;

    /// Sets a peer's socket address. Connections are established on demand and reestablished when they break.
    fn set_address(&self, peer: NodeId, address: SocketAddr);

    /// Returns a peer's socket address, if one was set.
    fn address(&self, peer: NodeId) -> Option<SocketAddr>;

    /// Closes the connection to a peer that has left permanently, and rejects its future connections.
    fn forget(&self, peer: NodeId);

    /// Sends a datagram on a best-effort basis. Never blocks; a datagram that cannot be sent is dropped and
    /// counted.
    fn send_datagram(&self, to: NodeId, kind: TrafficKind, payload: Bytes);

    /// Sends one frame on its own stream. Resolves when the transport has accepted it.
    fn send_message(
        &self,
        to: NodeId,
        kind: TrafficKind,
        payload: Bytes,
        deadline: Duration,
    ) -> BoxFuture<'static, Result<(), TransportError>>;

    /// Opens a bidirectional stream. The deadline only covers opening; later operations need their own.
    fn open(
        &self,
        to: NodeId,
        kind: TrafficKind,
        deadline: Duration,
    ) -> BoxFuture<'static, Result<DuplexStream, TransportError>>;

    /// Returns the measured round-trip time to a peer, or `None` if there is no connection.
    fn round_trip(&self, peer: NodeId) -> Option<Duration>;

    /// Returns whether a peer's certificate marks it as [confined](crate::trust): a node with restricted
    /// trust, because it could be stolen. The result is valid before any data from the peer is delivered, and
    /// as soon as a stream to the peer is open. Always `false` for transports without certificates.
    fn is_confined(&self, _peer: NodeId) -> bool {
        false
    }

    /// Closes all connections gracefully. Nothing is delivered afterward.
    fn close(&self) -> BoxFuture<'static, ()>;
}
