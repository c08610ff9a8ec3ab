//! The QUIC transport: one endpoint per node, one connection per peer, and mutual TLS.
//!
//! # Wire format
//!
//! * A stream starts with a version byte (1) and the number of its [`TrafficKind`]. Frames follow, each a four-byte
//!   big-endian length and a payload. A message is a unidirectional stream with one frame.
//! * A datagram starts with the number of its kind.
//! * The handshake authenticates both nodes; see [`trust`](crate::trust).
//!
//! # Connections
//!
//! Either side connects when it has something to send and there is no connection. Concurrent callers share
//! one attempt. If both sides dial simultaneously, the connection dialed by the lower node id is kept, and
//! the other closes once its streams have finished. After a failed attempt there is a short backoff, during
//! which calls fail immediately. A silent peer is disconnected after
//! [`idle_timeout`](QuicOptions::idle_timeout). A peer that restarted at the same socket address resets its
//! old connections itself. Beyond [`connections_kept`](QuicOptions::connections_kept), unused connections close.
//!
//! # Limits
//!
//! [`QuicOptions`] limits every resource that a peer or an unauthenticated client can use. Anything beyond a
//! limit is rejected, logged at debug level and counted as a [`RejectionReason`]. An unread stream blocks its sender
//! after 1 MiB.

mod accept;
mod connection;
mod dial;
mod edge;
mod endpoint;
mod frames;
mod join;
mod options;
mod peers;
mod rejection;
mod shared_state;
mod unused;

use std::collections::BTreeMap;
use std::fmt;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use bytes::{BufMut, Bytes, BytesMut};
use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use quinn::crypto::rustls::{QuicClientConfig, QuicServerConfig};
use tokio::sync::{Semaphore, mpsc, watch};
use tokio::time::Instant;
use tokio_util::task::TaskTracker;

pub use self::edge::{EdgeAdmission, EdgeConnection, EdgeStream, EdgeUplink};
use self::frames::{ReassemblyBudget, check_length};
pub use self::join::send_join_request;
pub use self::options::QuicOptions;
use self::peers::{PeerRoute, PeerTable};
pub(crate) use self::rejection::QuicMetrics;
pub use self::rejection::RejectionReason;
use self::rejection::{QuicCounters, code};
pub use self::shared_state::BanNotice;
use self::shared_state::TransportState;
use super::dispatcher::Dispatcher;
use super::duplex::DuplexStream;
use super::error::TransportError;
use super::kind::TrafficKind;
use super::restart_tracking::PeerStarts;
use super::{DATAGRAM_BYTES_MAX, Transport};
use crate::identity::NodeId;
use crate::trust::{IdentityStore, TrustError, tls};

/// The timeout for closing all connections.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(1);

/// An error starting a QUIC transport.
#[derive(Debug, thiserror::Error)]
pub enum BindError {
    /// The socket address cannot be bound.
    #[error(
        "cannot listen at {address} (UDP); check that the port is free and that the IP address belongs to \
     this machine"
    )]
    Listen {
        /// The requested socket address.
        address: SocketAddr,
        /// The underlying I/O error.
        #[source]
        source: std::io::Error,
    },
    /// The node's certificate cannot be used.
    #[error(transparent)]
    Trust(#[from] TrustError),
    /// The TLS provider lacks the cipher suite that QUIC requires.
    #[error("the TLS provider lacks the cipher suite that QUIC requires")]
    Cipher(#[from] quinn::crypto::rustls::NoInitialCipherSuite),
}

/// The QUIC implementation of [`Transport`].
pub struct QuicTransport {
    inner: Arc<TransportState>,
    address: SocketAddr,
    is_offline: Arc<AtomicBool>,
}

impl QuicTransport {
    /// Binds the socket and starts dispatching incoming traffic to `switch`. Must be called within a tokio
    /// runtime.
    ///
    /// # Errors
    /// Fails if the socket address is in use or the identity is unusable.
    pub fn bind(
        options: QuicOptions,
        switch: Arc<Dispatcher>,
        identity: Arc<IdentityStore>,
    ) -> Result<Arc<Self>, BindError> {
        Self::bind_with_starts(options, switch, identity, PeerStarts::new(BTreeMap::new()))
    }

    /// Like `bind`, with the peers' last known restart counters, which are used to reject outdated copies of
    /// a peer.
    ///
    /// # Errors
    /// Same as [`bind`](Self::bind).
    pub fn bind_with_starts(
        options: QuicOptions,
        switch: Arc<Dispatcher>,
        identity: Arc<IdentityStore>,
        starts: PeerStarts,
    ) -> Result<Arc<Self>, BindError> {
        let mut server = quinn::ServerConfig::with_crypto(Arc::new(QuicServerConfig::try_from(
            tls::server_config(&identity)?,
        )?));
        server.transport_config(options.incoming_config());
        // Limit the number of pending connections, and the data buffered for each.
        server.max_incoming(options.handshakes_max).incoming_buffer_size(64 << 10);
        let mut client =
            quinn::ClientConfig::new(Arc::new(QuicClientConfig::try_from(tls::client_config(&identity)?)?));
        client.transport_config(options.outgoing_config());

        let counters = Arc::new(QuicCounters::default());
        let listen = |source| BindError::Listen { address: options.listen, source };
        let is_offline = Arc::new(AtomicBool::new(false));
        let endpoint =
            endpoint::open(options.listen, &identity.identity(), server, &counters, Arc::clone(&is_offline))
                .map_err(listen)?;
        let address = endpoint.local_addr().map_err(listen)?;
        let inner = Arc::new(TransportState {
            node: identity.node(),
            peers: PeerTable::new(identity.node(), options.backoff),
            assembly: ReassemblyBudget::new(options.assembly_bytes_max),
            handshakes: Arc::new(Semaphore::new(options.handshakes_max)),
            newcomers: Arc::new(Semaphore::new(options.newcomers_max)),
            edges: parking_lot::Mutex::new(None),
            tasks: TaskTracker::new(),
            is_closed: AtomicBool::new(false),
            is_behind_router: AtomicBool::new(false),
            starts: Arc::new(starts),
            barred: watch::Sender::new(None),
            confined: parking_lot::RwLock::default(),
            is_time_error_logged: AtomicBool::new(false),
            options,
            identity,
            switch,
            endpoint,
            client,
            counters,
        });
        inner.spawn(accept::accept_connections(Arc::clone(&inner)));
        // Not a tracked task: closing the transport must not wait for its next round.
        tokio::spawn(unused::retire_unused_connections(Arc::downgrade(&inner), inner.options.keep_alive));
        Ok(Arc::new(Self { inner, address, is_offline }))
    }

    /// Returns the socket address that the transport listens on.
    #[must_use]
    pub const fn local_addr(&self) -> SocketAddr {
        self.address
    }

    /// Simulates an outage of this node's network link: while offline, the socket silently drops all datagrams in both
    /// directions.
    pub fn simulate_outage(&self, is_offline: bool) {
        self.is_offline.store(is_offline, Ordering::Relaxed);
    }

    /// Simulates a router in front of this node, by ignoring all connection attempts from now on.
    pub fn simulate_router(&self) {
        self.inner.is_behind_router.store(true, Ordering::Relaxed);
    }

    /// Sets the socket addresses of a peer's host name. Connection attempts try them in turn, and then the one from
    /// [`Transport::set_address`]. Open connections are unaffected.
    pub fn set_resolved_addresses(&self, peer: NodeId, mut addresses: Vec<SocketAddr>) {
        addresses.retain(|address| address.is_ipv4() || self.address.is_ipv6());
        self.inner.peers.set_resolved(peer, addresses);
    }

    /// Returns the usable socket addresses of a peer's host name.
    #[must_use]
    pub fn resolved_addresses(&self, peer: NodeId) -> Vec<SocketAddr> {
        self.inner.peers.resolved(peer)
    }

    /// Returns whether there is no connection to a peer, and an attempt has failed.
    #[must_use]
    pub fn is_unreachable(&self, peer: NodeId) -> bool {
        self.inner.peers.is_unreachable(peer)
    }

    /// Returns the connections of edge nodes as they arrive. Edge nodes are rejected before this call and after
    /// the receiver is dropped.
    #[must_use]
    pub fn accept_edges(&self) -> mpsc::Receiver<EdgeConnection> {
        let (sender, receiver) = mpsc::channel(self.inner.options.handshakes_max.max(1));
        *self.inner.edges.lock() = Some(sender);
        receiver
    }

    /// Returns the latest restart counter that this node knows for each peer.
    #[must_use]
    pub fn peer_starts(&self) -> &PeerStarts {
        &self.inner.starts
    }

    /// Returns a watch that is set when a peer no longer accepts this node.
    #[must_use]
    pub fn watch_ban(&self) -> watch::Receiver<Option<BanNotice>> {
        self.inner.barred.subscribe()
    }

    /// Records that a peer no longer accepts this node. The transport detects this itself if the peer closes
    /// the connection; call this if the rejection arrived in another way.
    pub fn record_ban(&self, barred: BanNotice) {
        self.inner.barred.send_replace(Some(barred));
    }

    /// Returns the current counters.
    #[must_use]
    pub fn metrics(&self) -> QuicMetrics {
        self.inner.counters.metrics(self.inner.endpoint.open_connections())
    }
}

impl Transport for QuicTransport {
    fn node(&self) -> NodeId {
        self.inner.node
    }

    fn set_address(&self, peer: NodeId, address: SocketAddr) {
        self.inner.peers.set_address(peer, address);
    }

    fn address(&self, peer: NodeId) -> Option<SocketAddr> {
        self.inner.peers.address(peer)
    }

    fn forget(&self, peer: NodeId) {
        for link in self.inner.peers.forget(peer) {
            link.connection.close(RejectionReason::Forgotten.quic_error_code(), b"left the cluster");
        }
    }

    fn send_datagram(&self, to: NodeId, kind: TrafficKind, payload: Bytes) {
        if payload.len() > DATAGRAM_BYTES_MAX || self.inner.is_closed() {
            return QuicCounters::increment(&self.inner.counters.datagrams_dropped);
        }
        let mut datagram = BytesMut::with_capacity(1 + payload.len());
        datagram.put_u8(kind.number());
        datagram.put_slice(&payload);
        let datagram = datagram.freeze();
        match self.inner.peers.route_datagram(to, &datagram) {
            PeerRoute::Link(link) => self.inner.send_datagram(&link, datagram),
            PeerRoute::Wait(_) => {}
            PeerRoute::Dial(address, _) => self.inner.spawn(dial::dial(Arc::clone(&self.inner), to, address)),
            PeerRoute::None(_) => QuicCounters::increment(&self.inner.counters.datagrams_dropped),
        }
    }

    fn send_message(
        &self,
        to: NodeId,
        kind: TrafficKind,
        payload: Bytes,
        deadline: Duration,
    ) -> BoxFuture<'static, Result<(), TransportError>> {
        let inner = Arc::clone(&self.inner);
        let ends_at = Instant::now() + deadline;
        async move {
            check_length(&payload)?;
            inner.send_message(to, kind, payload, ends_at).await
        }
        .boxed()
    }

    fn open(
        &self,
        to: NodeId,
        kind: TrafficKind,
        deadline: Duration,
    ) -> BoxFuture<'static, Result<DuplexStream, TransportError>> {
        let inner = Arc::clone(&self.inner);
        let ends_at = Instant::now() + deadline;
        async move { inner.open_duplex(to, kind, ends_at).await }.boxed()
    }

    fn round_trip(&self, peer: NodeId) -> Option<Duration> {
        self.inner.peers.usable_connection(peer).map(|link| link.connection.rtt())
    }

    fn is_confined(&self, peer: NodeId) -> bool {
        self.inner.confined.read().contains(&peer)
    }

    fn close(&self) -> BoxFuture<'static, ()> {
        let inner = Arc::clone(&self.inner);
        async move {
            inner.is_closed.store(true, Ordering::Release);
            inner.endpoint.close(code::NODE_SHUTDOWN, b"the node closes");
            inner.tasks.close();
            let ended = async {
                inner.tasks.wait().await;
                inner.endpoint.wait_idle().await;
            };
            if tokio::time::timeout(CLOSE_TIMEOUT, ended).await.is_err() {
                tracing::debug!("some connections did not close in time");
            }
        }
        .boxed()
    }
}

impl Drop for QuicTransport {
    fn drop(&mut self) {
        // Closing the endpoint ends the tasks, which hold the remaining references.
        self.inner.is_closed.store(true, Ordering::Release);
        self.inner.endpoint.close(code::NODE_SHUTDOWN, b"the node closes");
    }
}

impl fmt::Debug for QuicTransport {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "QuicTransport({}, {})", self.inner.node, self.address)
    }
}
