//! The client side of a join request, sent by a node that has no certificate yet.

use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use quinn::crypto::rustls::QuicClientConfig;
use quinn::{ClientConfig, Endpoint};

use super::frames::{Assembly, Receiver, Sender};
use super::link::{Half, Link};
use super::options::QuicOptions;
use super::refusal::{Counters, code};
use crate::identity::NodeId;
use crate::transport::FRAME_BYTES_MAX;
use crate::transport::duplex::{FrameReceiver, FrameSender};
use crate::transport::error::TransportError;
use crate::transport::kind::Kind;
use crate::trust::{Fingerprint, tls};

/// The placeholder id of the contacted member, whose real id the joining node does not know.
const MEMBER: NodeId = NodeId(0);

/// Sends a request to a cluster member from a node that has not joined yet, and waits for the response.
/// `deadline` limits the whole call. The member must present a certificate from the authority with this
/// fingerprint. It receives the request as [`Kind::Join`] from node 0.
///
/// # Errors
/// Use [`TransportError::may_have_arrived`] to check whether the member may have acted on the request. Errors
/// name the peer as node 0.
pub async fn join_call(
    address: SocketAddr,
    authority: Fingerprint,
    question: Bytes,
    deadline: Duration,
) -> Result<Bytes, TransportError> {
    let unreachable = |reason: &dyn std::fmt::Display| TransportError::Unreachable {
        peer: MEMBER,
        reason: reason.to_string(),
    };
    let local: SocketAddr = match address {
        SocketAddr::V4(_) => (Ipv4Addr::UNSPECIFIED, 0).into(),
        SocketAddr::V6(_) => (Ipv6Addr::UNSPECIFIED, 0).into(),
    };
    let tls = tls::joiner_config(authority).map_err(|error| unreachable(&error))?;
    let tls = QuicClientConfig::try_from(tls).map_err(|error| unreachable(&error))?;
    let mut config = ClientConfig::new(Arc::new(tls));
    config.transport_config(QuicOptions::new(local).dialled());
    let endpoint = Endpoint::client(local).map_err(|error| unreachable(&error))?;

    let exchange = async {
        let connecting = endpoint.connect_with(config, address, tls::JOIN_NAME);
        let connection =
            connecting.map_err(|error| unreachable(&error))?.await.map_err(|error| unreachable(&error))?;
        ask(connection, question).await
    };
    let answer = tokio::time::timeout(deadline, exchange).await;
    endpoint.close(code::CLOSING, b"done");
    // Wait briefly for the close to reach the member, which may already be gone.
    let _ = tokio::time::timeout(Duration::from_millis(200), endpoint.wait_idle()).await;
    answer.unwrap_or(Err(TransportError::Late { peer: MEMBER }))
}

async fn ask(connection: quinn::Connection, question: Bytes) -> Result<Bytes, TransportError> {
    let (send, receive) = connection
        .open_bi()
        .await
        .map_err(|error| TransportError::Unreachable { peer: MEMBER, reason: error.to_string() })?;
    let link = Link::new((MEMBER, None), connection, true);
    let (counters, assembly) = (Arc::new(Counters::default()), Assembly::new(FRAME_BYTES_MAX));
    let mut sender = Sender::new(send, Half::of(&link), Kind::Join);
    let mut receiver = Receiver::new(receive, Half::of(&link), &counters, &assembly, FRAME_BYTES_MAX);
    sender.begin(Kind::Join).await?;
    sender.send(question).await?;
    sender.finish()?;
    receiver.receive().await?.ok_or_else(|| TransportError::Broken {
        peer: MEMBER,
        reason: "the stream ended without a response".to_owned(),
    })
}
