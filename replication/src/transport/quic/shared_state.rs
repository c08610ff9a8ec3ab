//! The state shared by a QUIC transport's tasks.

use std::collections::BTreeSet;
use std::future::Future;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use bytes::Bytes;
use quinn::{ConnectionError, Endpoint, RecvStream, SendStream};
use tokio::sync::{Semaphore, mpsc, watch};
use tokio::time::Instant;
use tokio_util::task::TaskTracker;

use super::connection::{PeerConnection, StreamHalfGuard};
use super::edge::EdgeConnection;
use super::frames::{QuicReceiver, QuicSender, ReassemblyBudget};
use super::options::QuicOptions;
use super::peers::{PeerRoute, PeerTable};
use super::rejection::{QuicCounters, RejectionReason};
use crate::identity::NodeId;
use crate::transport::FRAME_BYTES_MAX;
use crate::transport::dispatcher::Dispatcher;
use crate::transport::duplex::{DuplexStream, FrameSender};
use crate::transport::error::TransportError;
use crate::transport::kind::TrafficKind;
use crate::transport::restart_tracking::{PeerStarts, StartComparison};
use crate::trust::IdentityStore;

pub(super) struct TransportState {
    pub(super) node: NodeId,
    pub(super) options: QuicOptions,
    pub(super) identity: Arc<IdentityStore>,
    pub(super) switch: Arc<Dispatcher>,
    pub(super) endpoint: Endpoint,
    pub(super) client: quinn::ClientConfig,
    pub(super) peers: PeerTable,
    pub(super) counters: Arc<QuicCounters>,
    pub(super) assembly: Arc<ReassemblyBudget>,
    pub(super) handshakes: Arc<Semaphore>,
    pub(super) newcomers: Arc<Semaphore>,
    /// Receives the connections of edge nodes, if this node serves them.
    pub(super) edges: parking_lot::Mutex<Option<mpsc::Sender<EdgeConnection>>>,
    pub(super) tasks: TaskTracker,
    pub(super) is_closed: AtomicBool,
    pub(super) is_behind_router: AtomicBool,
    pub(super) starts: Arc<PeerStarts>,
    pub(super) barred: watch::Sender<Option<BanNotice>>,
    /// The peers whose certificates mark them as confined (nodes with restricted trust).
    pub(super) confined: parking_lot::RwLock<BTreeSet<NodeId>>,
    /// Whether an expired or not yet valid certificate has been logged.
    pub(super) is_time_error_logged: AtomicBool,
}

/// A notice that the cluster no longer accepts this node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct BanNotice {
    /// The peer that rejected this node.
    pub by: NodeId,
    /// The reason for the rejection.
    pub why: RejectionReason,
}

impl TransportState {
    pub(super) fn spawn(&self, task: impl Future<Output = ()> + Send + 'static) {
        self.tasks.spawn(task);
    }

    pub(super) fn is_closed(&self) -> bool {
        self.is_closed.load(Ordering::Acquire)
    }

    pub(super) fn record_rejection(&self, refusal: RejectionReason, whom: &dyn std::fmt::Display) {
        self.counters.count_rejection(refusal);
        tracing::debug!(%whom, refusal = refusal.name(), "refused");
    }

    pub(super) fn new_sender(
        &self,
        stream: SendStream,
        link: &Arc<PeerConnection>,
        kind: TrafficKind,
    ) -> QuicSender {
        QuicSender::new(stream, StreamHalfGuard::acquire(link), kind)
    }

    pub(super) fn new_receiver(
        &self,
        stream: RecvStream,
        link: &Arc<PeerConnection>,
        frame_bytes_max: usize,
    ) -> QuicReceiver {
        QuicReceiver::new(
            stream,
            StreamHalfGuard::acquire(link),
            &self.counters,
            &self.assembly,
            frame_bytes_max,
        )
    }

    /// Returns a connection to the peer, establishing one if needed. Has no timeout of its own.
    pub(super) async fn get_or_connect(
        self: &Arc<Self>,
        peer: NodeId,
    ) -> Result<Arc<PeerConnection>, TransportError> {
        loop {
            if self.is_closed() {
                return Err(TransportError::Closed);
            }
            let mut ended = match self.peers.route(peer) {
                PeerRoute::Link(link) => return Ok(link),
                PeerRoute::None(reason) => return Err(TransportError::Unreachable { peer, reason }),
                PeerRoute::Wait(ended) => ended,
                PeerRoute::Dial(address, ended) => {
                    self.spawn(super::dial::dial(Arc::clone(self), peer, address));
                    ended
                }
            };
            // An error means that the sender was dropped, so the connection attempt has ended.
            let _ = ended.changed().await;
        }
    }

    /// Opens a stream and writes its header before the deadline.
    pub(super) async fn open_duplex(
        self: &Arc<Self>,
        to: NodeId,
        kind: TrafficKind,
        ends_at: Instant,
    ) -> Result<DuplexStream, TransportError> {
        let (link, (send, receive)) =
            self.open_raw_stream(to, ends_at, |link| async move { link.connection.open_bi().await }).await?;
        let mut sender = self.new_sender(send, &link, kind);
        let receiver = self.new_receiver(receive, &link, FRAME_BYTES_MAX);
        with_deadline(to, ends_at, sender.write_header(kind)).await?;
        Ok(DuplexStream { sender: Box::new(sender), receiver: Box::new(receiver) })
    }

    /// Sends one frame on its own stream before the deadline.
    pub(super) async fn send_message(
        self: &Arc<Self>,
        to: NodeId,
        kind: TrafficKind,
        payload: Bytes,
        ends_at: Instant,
    ) -> Result<(), TransportError> {
        let (link, send) =
            self.open_raw_stream(to, ends_at, |link| async move { link.connection.open_uni().await }).await?;
        let mut sender = self.new_sender(send, &link, kind);
        let sending = async {
            sender.write_header(kind).await?;
            sender.send(payload).await?;
            sender.finish()
        };
        tokio::time::timeout_at(ends_at, sending).await.unwrap_or(Err(TransportError::Late { peer: to }))
    }

    /// Connects to the peer if needed and opens a new stream, without writing to it.
    async fn open_raw_stream<S, F>(
        self: &Arc<Self>,
        to: NodeId,
        ends_at: Instant,
        open: impl Fn(Arc<PeerConnection>) -> F,
    ) -> Result<(Arc<PeerConnection>, S), TransportError>
    where
        F: Future<Output = Result<S, ConnectionError>>,
    {
        loop {
            let link = with_deadline(to, ends_at, self.get_or_connect(to)).await?;
            // An error means that the connection just broke, so retry.
            let opened = with_deadline(to, ends_at, async { Ok(open(Arc::clone(&link)).await.ok()) }).await?;
            if let Some(stream) = opened {
                return Ok((link, stream));
            }
        }
    }

    pub(super) fn send_datagram(&self, link: &PeerConnection, datagram: Bytes) {
        link.mark_used();
        if link.connection.send_datagram(datagram).is_err() {
            QuicCounters::increment(&self.counters.datagrams_dropped);
        }
    }

    /// Installs an authenticated connection, unless the peer is an outdated or duplicate copy of its node.
    pub(super) fn admit_connection(self: &Arc<Self>, link: Arc<PeerConnection>) {
        if super::accept::is_confined(&link.connection) {
            self.confined.write().insert(link.peer);
        }
        match self.starts.compare(link.peer, link.start) {
            StartComparison::Same => self.activate_connection(&link),
            StartComparison::Outdated => self.reject_connection(&link, RejectionReason::Outdated),
            StartComparison::Later => {
                let earlier = self.peers.stale_connections(&link);
                if earlier.is_empty() {
                    return self.activate_connection(&link);
                }
                let inner = Arc::clone(self);
                self.spawn(async move {
                    for earlier in earlier {
                        if !earlier.wait_for_close(inner.options.keep_alive).await {
                            return inner.reject_connection(&link, RejectionReason::Twin);
                        }
                    }
                    inner.activate_connection(&link);
                });
            }
        }
    }

    fn reject_connection(&self, link: &PeerConnection, refusal: RejectionReason) {
        self.record_rejection(refusal, &link.peer);
        tracing::warn!(
            peer = %link.peer, start = ?link.start, refusal = refusal.name(),
            "rejected a node: it runs from an older copy of its data folder, or is a second instance"
        );
        link.connection.close(refusal.quic_error_code(), refusal.name().as_bytes());
        if link.is_dialled {
            let address = link.connection.remote_address();
            self.peers.record_dial_failure(
                link.peer,
                address,
                format!("the peer was rejected: {}", refusal.name()),
            );
        }
    }

    fn activate_connection(self: &Arc<Self>, link: &Arc<PeerConnection>) {
        // Record the peer's restart counter first, so that a second connection from the same process is not
        // mistaken for a duplicate node.
        self.starts.record(link.peer, link.start);
        let Some(waiting) = self.peers.add_connection(link) else {
            self.record_rejection(RejectionReason::Forgotten, &link.peer);
            link.connection.close(RejectionReason::Forgotten.quic_error_code(), b"left the cluster");
            return;
        };
        for datagram in waiting {
            self.send_datagram(link, datagram);
        }
        super::accept::serve_connection(self, link);
        let inner = Arc::clone(self);
        let link = Arc::clone(link);
        self.spawn(async move {
            let error = link.connection.closed().await;
            QuicCounters::increment(&inner.counters.lost);
            tracing::debug!(peer = %link.peer, %error, "a peer connection closed");
            inner.record_ban(link.peer, &error);
            inner.peers.remove_connection(&link, error.to_string());
        });
    }

    /// Records that a peer closed the connection because it no longer accepts this node.
    fn record_ban(&self, by: NodeId, error: &ConnectionError) {
        let ConnectionError::ApplicationClosed(closed) = error else { return };
        // Ignore rejections from confined peers. Such a machine could be stolen, and must not be able to stop
        // other nodes.
        if self.confined.read().contains(&by) {
            return;
        }
        let barring = [RejectionReason::Forgotten, RejectionReason::Outdated, RejectionReason::Twin];
        if let Some(why) = barring.into_iter().find(|refusal| refusal.quic_error_code() == closed.error_code)
        {
            self.barred.send_replace(Some(BanNotice { by, why }));
        }
    }

    /// Logs a failed handshake, and counts it if it was rejected rather than interrupted.
    pub(super) fn record_handshake_failure(&self, error: &ConnectionError, whom: &dyn std::fmt::Display) {
        match error {
            ConnectionError::TransportError(_)
            | ConnectionError::ConnectionClosed(_)
            | ConnectionError::VersionMismatch => {
                self.counters.count_rejection(RejectionReason::Handshake);
                tracing::debug!(%whom, %error, refusal = RejectionReason::Handshake.name(), "refused");
                let words = error.to_string().to_lowercase();
                let is_of_time = words.contains("expired") || words.contains("not valid yet");
                if is_of_time && !self.is_time_error_logged.swap(true, Ordering::Relaxed) {
                    tracing::error!(%whom, %error, "a handshake failed because a certificate is expired or not yet valid; check this \
                     machine's clock");
                }
            }
            ConnectionError::ApplicationClosed(_)
            | ConnectionError::Reset
            | ConnectionError::TimedOut
            | ConnectionError::LocallyClosed
            | ConnectionError::CidsExhausted => tracing::debug!(%whom, %error, "a handshake was interrupted"),
        }
    }
}

/// Runs a connection setup step with a deadline. No payload has been sent yet, so a timeout is reported as
/// `Unreachable`.
async fn with_deadline<T>(
    peer: NodeId,
    ends_at: Instant,
    step: impl Future<Output = Result<T, TransportError>>,
) -> Result<T, TransportError> {
    let late = |_late| {
        let reason = "timed out waiting for a connection or a free stream".to_owned();
        Err(TransportError::Unreachable { peer, reason })
    };
    tokio::time::timeout_at(ends_at, step).await.unwrap_or_else(late)
}
