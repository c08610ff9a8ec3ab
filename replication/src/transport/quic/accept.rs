//! Accepts incoming connections and dispatches their streams, messages and datagrams.

use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use bytes::Bytes;
use futures_util::FutureExt;
use quinn::{Connection, Incoming, RecvStream, SendStream, VarInt};
use rustls::pki_types::CertificateDer;
use tokio::sync::OwnedSemaphorePermit;

use super::connection::PeerConnection;
use super::edge::EdgeConnection;
use super::frames::PROTOCOL_VERSION;
use super::options::MEMBER_WINDOW_BYTES;
use super::rejection::{QuicCounters, RejectionReason, code};
use super::shared_state::TransportState;
use super::unused::RETIRE_NOTICE;
use crate::identity::{NodeId, NodeStart};
use crate::transport::FRAME_BYTES_MAX;
use crate::transport::duplex::{DuplexStream, FrameReceiver};
use crate::transport::kind::TrafficKind;
use crate::trust::tls::{self, node_from_certificate};

/// The maximum frame size for a joining node, which only sends a secret, a name and a socket address.
const JOIN_FRAME_BYTES_MAX: usize = 64 << 10;
/// The node id used for peers without a certificate.
const ANONYMOUS_NODE: NodeId = NodeId(0);

/// Accepts connections until the endpoint is closed.
pub(super) async fn accept_connections(inner: Arc<TransportState>) {
    while let Some(incoming) = inner.endpoint.accept().await {
        if inner.is_behind_router.load(Ordering::Relaxed) {
            incoming.ignore();
            continue;
        }
        let from = incoming.remote_address();
        if inner.endpoint.open_connections() >= inner.options.connections_max {
            inner.record_rejection(RejectionReason::Connections, &from);
            incoming.refuse();
            continue;
        }
        let Ok(permit) = Arc::clone(&inner.handshakes).try_acquire_owned() else {
            inner.record_rejection(RejectionReason::Handshakes, &from);
            incoming.refuse();
            continue;
        };
        let is_busy = inner.handshakes.available_permits() < inner.options.handshakes_max / 2;
        if is_busy && !incoming.remote_address_validated() && incoming.may_retry() {
            // This only fails if the connection may not be retried, which was checked above.
            let _ = incoming.retry();
            continue;
        }
        inner.spawn(handshake(Arc::clone(&inner), incoming, permit));
    }
}

async fn handshake(inner: Arc<TransportState>, incoming: Incoming, permit: OwnedSemaphorePermit) {
    let from = incoming.remote_address();
    let shaken = async { incoming.accept()?.await };
    let connection = match tokio::time::timeout(inner.options.handshake_timeout, shaken).await {
        Ok(Ok(connection)) => connection,
        Ok(Err(error)) => return inner.record_handshake_failure(&error, &from),
        Err(_late) => return inner.record_rejection(RejectionReason::HandshakeLate, &from),
    };
    drop(permit);
    if let Some(edge) = EdgeConnection::identify(&connection) {
        let is_queued = inner.edges.lock().as_ref().is_some_and(|edges| edges.try_send(edge).is_ok());
        if !is_queued {
            inner.record_rejection(RejectionReason::Connections, &from);
            connection.close(RejectionReason::Connections.quic_error_code(), b"not accepting edge nodes");
        }
        return;
    }
    match peer_identity(&connection) {
        None => serve_joining_node(&inner, connection),
        Some((node, _)) if node == inner.node => {
            inner.record_rejection(RejectionReason::OwnName, &from);
            connection.close(RejectionReason::OwnName.quic_error_code(), b"this is my own name");
        }
        Some((node, _)) if inner.peers.is_forgotten(node) => {
            inner.record_rejection(RejectionReason::Forgotten, &node);
            connection.close(RejectionReason::Forgotten.quic_error_code(), b"left the cluster");
        }
        Some((node, start)) => {
            connection.set_receive_window(VarInt::from_u32(MEMBER_WINDOW_BYTES));
            connection.set_max_concurrent_bi_streams(VarInt::from_u32(inner.options.streams_per_peer_max));
            connection.set_max_concurrent_uni_streams(VarInt::from_u32(inner.options.messages_per_peer_max));
            QuicCounters::increment(&inner.counters.accepted);
            tracing::debug!(peer = %node, %from, "a peer connected");
            inner.admit_connection(PeerConnection::new((node, start), connection, false));
        }
    }
}

/// Returns the node id and restart counter from the peer's verified certificate, or `None` if the peer
/// presented no certificate.
pub(super) fn peer_identity(connection: &Connection) -> Option<(NodeId, Option<NodeStart>)> {
    let chain = connection.peer_identity()?.downcast::<Vec<CertificateDer<'static>>>().ok()?;
    node_from_certificate(chain.first()?).ok()
}

/// Returns whether the peer's certificate marks it as confined (a node with restricted trust).
pub(super) fn is_confined(connection: &Connection) -> bool {
    let chain =
        connection.peer_identity().and_then(|chain| chain.downcast::<Vec<CertificateDer<'static>>>().ok());
    chain.is_some_and(|chain| chain.first().is_some_and(tls::is_confined))
}

/// Spawns the tasks that receive on a peer's connection until it closes.
pub(super) fn serve_connection(inner: &Arc<TransportState>, link: &Arc<PeerConnection>) {
    let streams = accept_streams;
    let messages = accept_messages;
    let datagrams = receive_datagrams;
    inner.spawn(streams(Arc::clone(inner), Arc::clone(link)));
    inner.spawn(messages(Arc::clone(inner), Arc::clone(link)));
    inner.spawn(datagrams(Arc::clone(inner), Arc::clone(link)));
}

async fn accept_streams(inner: Arc<TransportState>, link: Arc<PeerConnection>) {
    while let Ok((send, receive)) = link.connection.accept_bi().await {
        link.mark_data_received();
        poll_or_spawn(&inner, Box::pin(handle_stream(Arc::clone(&inner), Arc::clone(&link), send, receive)));
    }
}

async fn accept_messages(inner: Arc<TransportState>, link: Arc<PeerConnection>) {
    while let Ok(receive) = link.connection.accept_uni().await {
        link.mark_data_received();
        poll_or_spawn(&inner, Box::pin(handle_message(Arc::clone(&inner), Arc::clone(&link), receive)));
    }
}

async fn receive_datagrams(inner: Arc<TransportState>, link: Arc<PeerConnection>) {
    while let Ok(datagram) = link.connection.read_datagram().await {
        link.mark_data_received();
        if link.is_dialled && datagram.as_ref() == RETIRE_NOTICE {
            link.retire();
            continue;
        }
        link.mark_used();
        match datagram.first().copied().and_then(TrafficKind::from_number) {
            Some(kind) if !inner.is_closed() => {
                inner.switch.dispatch_datagram(link.peer, kind, datagram.slice(1..))
            }
            Some(_) => return,
            None => inner.record_rejection(RejectionReason::Kind, &link.peer),
        }
    }
}

/// Polls a future once and spawns it only if it is pending. The future usually completes at once, because the
/// stream header that it reads arrives in the stream's first packet.
fn poll_or_spawn(inner: &Arc<TransportState>, mut task: Pin<Box<impl Future<Output = ()> + Send + 'static>>) {
    if task.as_mut().now_or_never().is_none() {
        inner.spawn(task);
    }
}

async fn handle_stream(
    inner: Arc<TransportState>,
    link: Arc<PeerConnection>,
    send: SendStream,
    receive: RecvStream,
) {
    let mut receiver = inner.new_receiver(receive, &link, FRAME_BYTES_MAX);
    let Some(kind) = read_stream_kind(&inner, &mut receiver).await else {
        return reset_stream(send);
    };
    let sender = inner.new_sender(send, &link, kind);
    if !inner.is_closed() {
        let stream = DuplexStream { sender: Box::new(sender), receiver: Box::new(receiver) };
        inner.switch.dispatch_stream(link.peer, kind, stream);
    }
}

async fn handle_message(inner: Arc<TransportState>, link: Arc<PeerConnection>, receive: RecvStream) {
    let mut receiver = inner.new_receiver(receive, &link, FRAME_BYTES_MAX);
    let Some(kind) = read_stream_kind(&inner, &mut receiver).await else { return };
    let frame: Option<Bytes> =
        match tokio::time::timeout(inner.options.arrival_timeout, receiver.receive()).await {
            Ok(received) => received.ok().flatten(),
            Err(_late) => {
                receiver.reject_stream(RejectionReason::Late);
                None
            }
        };
    if let Some(frame) = frame
        && !inner.is_closed()
    {
        inner.switch.dispatch_message(link.peer, kind, frame);
    }
}

/// Reads a stream's version and kind. Returns `None` if they are unsupported, missing or late.
async fn read_stream_kind(
    inner: &TransportState,
    receiver: &mut super::frames::QuicReceiver,
) -> Option<TrafficKind> {
    match tokio::time::timeout(inner.options.arrival_timeout, receiver.read_header()).await {
        Ok(Ok(Some((PROTOCOL_VERSION, number)))) => {
            let kind = TrafficKind::from_number(number);
            if kind.is_none() {
                receiver.reject_stream(RejectionReason::Kind);
            }
            kind
        }
        Ok(Ok(Some((_unknown, _)))) => {
            receiver.reject_stream(RejectionReason::Version);
            None
        }
        Ok(Ok(None) | Err(_)) => None,
        Err(_late) => {
            receiver.reject_stream(RejectionReason::Late);
            None
        }
    }
}

fn reset_stream(mut send: SendStream) {
    // Reset explicitly, because quinn would finish the stream on drop. This fails if it has already ended.
    let _ = send.reset(code::STREAM_DROPPED);
}

/// Serves a connection without a certificate. It may only send join requests, and only for a limited time.
fn serve_joining_node(inner: &Arc<TransportState>, connection: Connection) {
    let Ok(permit) = Arc::clone(&inner.newcomers).try_acquire_owned() else {
        inner.record_rejection(RejectionReason::Connections, &connection.remote_address());
        return connection.close(RejectionReason::Connections.quic_error_code(), b"too many newcomers");
    };
    let link = PeerConnection::new((ANONYMOUS_NODE, None), connection, false);
    let inner = Arc::clone(inner);
    inner.clone().spawn(async move {
        let _permit = permit;
        let patience = inner.options.arrival_timeout * 3;
        let asking = async {
            while let Ok((send, receive)) = link.connection.accept_bi().await {
                poll_or_spawn(
                    &inner,
                    Box::pin(handle_join_stream(Arc::clone(&inner), Arc::clone(&link), send, receive)),
                );
            }
        };
        if tokio::time::timeout(patience, asking).await.is_err() {
            inner.record_rejection(RejectionReason::Late, &link.connection.remote_address());
            link.connection.close(RejectionReason::Late.quic_error_code(), b"took too long to join");
        }
    });
}

async fn handle_join_stream(
    inner: Arc<TransportState>,
    link: Arc<PeerConnection>,
    send: SendStream,
    receive: RecvStream,
) {
    let mut receiver = inner.new_receiver(receive, &link, JOIN_FRAME_BYTES_MAX);
    let Some(kind) = read_stream_kind(&inner, &mut receiver).await else {
        return reset_stream(send);
    };
    if kind != TrafficKind::Join {
        receiver.reject_stream(RejectionReason::NoCertificate);
        return reset_stream(send);
    }
    let sender = inner.new_sender(send, &link, kind);
    if !inner.is_closed() {
        let stream = DuplexStream { sender: Box::new(sender), receiver: Box::new(receiver) };
        inner.switch.dispatch_stream(ANONYMOUS_NODE, kind, stream);
    }
}
