//! The client side of a join request, sent by a node that has no certificate yet.

use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use quinn::crypto::rustls::QuicClientConfig;
use quinn::{ClientConfig, Endpoint};

use super::connection::{PeerConnection, StreamHalfGuard};
use super::frames::{QuicReceiver, QuicSender, ReassemblyBudget};
use super::options::QuicOptions;
use super::rejection::{QuicCounters, code};
use crate::identity::NodeId;
use crate::transport::FRAME_BYTES_MAX;
use crate::transport::duplex::{FrameReceiver, FrameSender};
use crate::transport::error::TransportError;
use crate::transport::kind::TrafficKind;
use crate::trust::{Fingerprint, tls};

/// The placeholder id of the contacted member, whose real id the joining node does not know.
const UNKNOWN_MEMBER_ID: NodeId = NodeId(0);

/// Sends a request to a cluster member from a node that has not joined yet, and waits for the response.
/// `deadline` limits the whole call. The member must present a certificate from the authority with this
/// fingerprint. It receives the request as [`TrafficKind::Join`] from node 0.
///
/// # Errors
/// Use [`TransportError::may_have_arrived`] to check whether the member may have acted on the request. Errors
/// name the peer as node 0.
pub async fn send_join_request(
    address: SocketAddr,
    authority: Fingerprint,
    question: Bytes,
    deadline: Duration,
) -> Result<Bytes, TransportError> {
    let unreachable = |reason: &dyn std::fmt::Display| TransportError::Unreachable {
        peer: UNKNOWN_MEMBER_ID,
        reason: reason.to_string(),
    };
    let local: SocketAddr = match address {
        SocketAddr::V4(_) => (Ipv4Addr::UNSPECIFIED, 0).into(),
        SocketAddr::V6(_) => (Ipv6Addr::UNSPECIFIED, 0).into(),
    };
    let tls = tls::joiner_config(authority).map_err(|error| unreachable(&error))?;
    let tls = QuicClientConfig::try_from(tls).map_err(|error| unreachable(&error))?;
    let mut config = ClientConfig::new(Arc::new(tls));
    config.transport_config(QuicOptions::new(local).outgoing_config());
    let endpoint = Endpoint::client(local).map_err(|error| unreachable(&error))?;

    let exchange = async {
        let connecting = endpoint.connect_with(config, address, tls::JOIN_SERVER_NAME);
        let connection =
            connecting.map_err(|error| unreachable(&error))?.await.map_err(|error| unreachable(&error))?;
        exchange_frames(connection, question).await
    };
    let answer = tokio::time::timeout(deadline, exchange).await;
    endpoint.close(code::NODE_SHUTDOWN, b"done");
    // Wait briefly for the close to reach the member, which may already be gone.
    let _ = tokio::time::timeout(Duration::from_millis(200), endpoint.wait_idle()).await;
    answer.unwrap_or(Err(TransportError::Late { peer: UNKNOWN_MEMBER_ID }))
}

async fn exchange_frames(connection: quinn::Connection, question: Bytes) -> Result<Bytes, TransportError> {
    let (send, receive) = connection.open_bi().await.map_err(|error| TransportError::Unreachable {
        peer: UNKNOWN_MEMBER_ID,
        reason: error.to_string(),
    })?;
    let link = PeerConnection::new((UNKNOWN_MEMBER_ID, None), connection, true);
    let counters = Arc::new(QuicCounters::default());
    let assembly = ReassemblyBudget::new(FRAME_BYTES_MAX);
    let mut sender = QuicSender::new(send, StreamHalfGuard::acquire(&link), TrafficKind::Join);
    let mut receiver =
        QuicReceiver::new(receive, StreamHalfGuard::acquire(&link), &counters, &assembly, FRAME_BYTES_MAX);
    sender.write_header(TrafficKind::Join).await?;
    sender.send(question).await?;
    sender.finish()?;
    receiver.receive().await?.ok_or_else(|| TransportError::Broken {
        peer: UNKNOWN_MEMBER_ID,
        reason: "the stream ended without a response".to_owned(),
    })
}
