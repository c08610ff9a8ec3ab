//! The state shared by a QUIC transport's tasks.

use std::collections::BTreeSet;
use std::future::Future;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use bytes::Bytes;
use quinn::{ConnectionError, Endpoint, RecvStream, SendStream};
use tokio::sync::{Semaphore, watch};
use tokio::time::Instant;
use tokio_util::task::TaskTracker;

use super::frames::{Assembly, Receiver, Sender};
use super::link::{Half, Link};
use super::options::QuicOptions;
use super::peers::{Peers, Way};
use super::refusal::{Counters, Refusal};
use crate::identity::NodeId;
use crate::transport::FRAME_BYTES_MAX;
use crate::transport::duplex::{Duplex, FrameSender};
use crate::transport::error::TransportError;
use crate::transport::kind::Kind;
use crate::transport::starts::{Standing, Starts};
use crate::transport::switch::Switch;
use crate::trust::IdentityStore;

pub(super) struct Inner {
    pub(super) node: NodeId,
    pub(super) options: QuicOptions,
    pub(super) identity: Arc<IdentityStore>,
    pub(super) switch: Arc<Switch>,
    pub(super) endpoint: Endpoint,
    pub(super) client: quinn::ClientConfig,
    pub(super) peers: Peers,
    pub(super) counters: Arc<Counters>,
    pub(super) assembly: Arc<Assembly>,
    pub(super) handshakes: Arc<Semaphore>,
    pub(super) newcomers: Arc<Semaphore>,
    pub(super) tasks: TaskTracker,
    pub(super) is_closed: AtomicBool,
    pub(super) starts: Arc<Starts>,
    pub(super) barred: watch::Sender<Option<Barred>>,
    /// The peers whose certificates mark them as confined (nodes with restricted trust).
    pub(super) confined: parking_lot::RwLock<BTreeSet<NodeId>>,
    /// Whether an expired or not yet valid certificate has been logged.
    pub(super) is_time_told: AtomicBool,
}

/// A notice that the cluster no longer accepts this node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Barred {
    /// The peer that rejected this node.
    pub by: NodeId,
    /// The reason for the rejection.
    pub why: Refusal,
}

impl Inner {
    pub(super) fn spawn(&self, task: impl Future<Output = ()> + Send + 'static) {
        self.tasks.spawn(task);
    }

    pub(super) fn is_closed(&self) -> bool {
        self.is_closed.load(Ordering::Acquire)
    }

    pub(super) fn refuse(&self, refusal: Refusal, whom: &dyn std::fmt::Display) {
        self.counters.refuse(refusal);
        tracing::debug!(%whom, refusal = refusal.name(), "refused");
    }

    pub(super) fn sender(&self, stream: SendStream, link: &Arc<Link>, kind: Kind) -> Sender {
        Sender::new(stream, Half::of(link), kind)
    }

    pub(super) fn receiver(&self, stream: RecvStream, link: &Arc<Link>, frame_bytes_max: usize) -> Receiver {
        Receiver::new(stream, Half::of(link), &self.counters, &self.assembly, frame_bytes_max)
    }

    /// Returns a connection to the peer, establishing one if needed. Has no timeout of its own.
    pub(super) async fn link(self: &Arc<Self>, peer: NodeId) -> Result<Arc<Link>, TransportError> {
        loop {
            if self.is_closed() {
                return Err(TransportError::Closed);
            }
            let mut ended = match self.peers.way(peer) {
                Way::Link(link) => return Ok(link),
                Way::None(reason) => return Err(TransportError::Unreachable { peer, reason }),
                Way::Wait(ended) => ended,
                Way::Dial(address, ended) => {
                    self.spawn(super::dial::dial(Arc::clone(self), peer, address));
                    ended
                }
            };
            // An error means that the sender was dropped, so the connection attempt has ended.
            let _ = ended.changed().await;
        }
    }

    /// Opens a stream and writes its header before the deadline.
    pub(super) async fn open(
        self: &Arc<Self>,
        to: NodeId,
        kind: Kind,
        ends_at: Instant,
    ) -> Result<Duplex, TransportError> {
        let (link, (send, receive)) =
            self.stream(to, ends_at, |link| async move { link.connection.open_bi().await }).await?;
        let mut sender = self.sender(send, &link, kind);
        let receiver = self.receiver(receive, &link, FRAME_BYTES_MAX);
        within(to, ends_at, sender.begin(kind)).await?;
        Ok(Duplex { sender: Box::new(sender), receiver: Box::new(receiver) })
    }

    /// Sends one frame on its own stream before the deadline.
    pub(super) async fn message(
        self: &Arc<Self>,
        to: NodeId,
        kind: Kind,
        payload: Bytes,
        ends_at: Instant,
    ) -> Result<(), TransportError> {
        let (link, send) =
            self.stream(to, ends_at, |link| async move { link.connection.open_uni().await }).await?;
        let mut sender = self.sender(send, &link, kind);
        let sending = async {
            sender.begin(kind).await?;
            sender.send(payload).await?;
            sender.finish()
        };
        tokio::time::timeout_at(ends_at, sending).await.unwrap_or(Err(TransportError::Late { peer: to }))
    }

    /// Connects to the peer if needed and opens a new stream, without writing to it.
    async fn stream<S, F>(
        self: &Arc<Self>,
        to: NodeId,
        ends_at: Instant,
        open: impl Fn(Arc<Link>) -> F,
    ) -> Result<(Arc<Link>, S), TransportError>
    where
        F: Future<Output = Result<S, ConnectionError>>,
    {
        loop {
            let link = within(to, ends_at, self.link(to)).await?;
            // An error means that the connection just broke, so retry.
            let opened = within(to, ends_at, async { Ok(open(Arc::clone(&link)).await.ok()) }).await?;
            if let Some(stream) = opened {
                return Ok((link, stream));
            }
        }
    }

    pub(super) fn send_datagram(&self, link: &Link, datagram: Bytes) {
        if link.connection.send_datagram(datagram).is_err() {
            Counters::add(&self.counters.datagrams_dropped);
        }
    }

    /// Installs an authenticated connection, unless the peer is an outdated or duplicate copy of its node.
    pub(super) fn install(self: &Arc<Self>, link: Arc<Link>) {
        if super::accept::is_confined(&link.connection) {
            self.confined.write().insert(link.peer);
        }
        match self.starts.compare(link.peer, link.start) {
            Standing::Same => self.take_into_use(&link),
            Standing::Outdated => self.turn_away(&link, Refusal::Outdated),
            Standing::Later => {
                let earlier = self.peers.earlier(&link);
                if earlier.is_empty() {
                    return self.take_into_use(&link);
                }
                let inner = Arc::clone(self);
                self.spawn(async move {
                    for earlier in earlier {
                        if !earlier.ends(inner.options.keep_alive).await {
                            return inner.turn_away(&link, Refusal::Twin);
                        }
                    }
                    inner.take_into_use(&link);
                });
            }
        }
    }

    fn turn_away(&self, link: &Link, refusal: Refusal) {
        self.refuse(refusal, &link.peer);
        tracing::warn!(
            peer = %link.peer, start = ?link.start, refusal = refusal.name(),
            "rejected a node: it runs from an older copy of its data folder, or is a second instance"
        );
        link.connection.close(refusal.code(), refusal.name().as_bytes());
        if link.is_dialled {
            let address = link.connection.remote_address();
            self.peers.dial_failed(link.peer, address, format!("the peer was rejected: {}", refusal.name()));
        }
    }

    fn take_into_use(self: &Arc<Self>, link: &Arc<Link>) {
        // Record the peer's restart counter first, so that a second connection from the same process is not
        // mistaken for a duplicate node.
        self.starts.meet(link.peer, link.start);
        let Some(waiting) = self.peers.install(link) else {
            self.refuse(Refusal::Forgotten, &link.peer);
            link.connection.close(Refusal::Forgotten.code(), b"left the cluster");
            return;
        };
        for datagram in waiting {
            self.send_datagram(link, datagram);
        }
        super::accept::serve(self, link);
        let (inner, link) = (Arc::clone(self), Arc::clone(link));
        self.spawn(async move {
            let error = link.connection.closed().await;
            Counters::add(&inner.counters.lost);
            tracing::debug!(peer = %link.peer, %error, "a peer connection closed");
            inner.note_barred(link.peer, &error);
            inner.peers.lost(&link, error.to_string());
        });
    }

    /// Records that a peer closed the connection because it no longer accepts this node.
    fn note_barred(&self, by: NodeId, error: &ConnectionError) {
        let ConnectionError::ApplicationClosed(closed) = error else { return };
        // Ignore rejections from confined peers. Such a machine could be stolen, and must not be able to stop
        // other nodes.
        if self.confined.read().contains(&by) {
            return;
        }
        let barring = [Refusal::Forgotten, Refusal::Outdated, Refusal::Twin];
        if let Some(why) = barring.into_iter().find(|refusal| refusal.code() == closed.error_code) {
            self.barred.send_replace(Some(Barred { by, why }));
        }
    }

    /// Logs a failed handshake, and counts it if it was rejected rather than interrupted.
    pub(super) fn handshake_failed(&self, error: &ConnectionError, whom: &dyn std::fmt::Display) {
        match error {
            ConnectionError::TransportError(_)
            | ConnectionError::ConnectionClosed(_)
            | ConnectionError::VersionMismatch => {
                self.counters.refuse(Refusal::Handshake);
                tracing::debug!(%whom, %error, refusal = Refusal::Handshake.name(), "refused");
                let words = error.to_string().to_lowercase();
                let is_of_time = words.contains("expired") || words.contains("not valid yet");
                if is_of_time && !self.is_time_told.swap(true, Ordering::Relaxed) {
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
async fn within<T>(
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
