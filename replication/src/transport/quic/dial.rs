//! Outgoing connections.

use std::net::SocketAddr;
use std::sync::Arc;

use super::accept::peer_identity;
use super::connection::PeerConnection;
use super::rejection::QuicCounters;
use super::shared_state::TransportState;
use crate::identity::NodeId;

/// Connects to a peer and installs the connection. Runs as its own task, so that later callers benefit even
/// if the first one gives up.
pub(super) async fn dial(inner: Arc<TransportState>, peer: NodeId, address: SocketAddr) {
    QuicCounters::increment(&inner.counters.dials);
    match handshake(&inner, peer, address).await {
        Ok(connection) => {
            tracing::debug!(%peer, %address, "connected");
            let start = peer_identity(&connection).and_then(|(_node, start)| start);
            inner.admit_connection(PeerConnection::new((peer, start), connection, true));
        }
        Err(reason) => {
            tracing::debug!(%peer, %address, reason, "failed to connect to a peer");
            QuicCounters::increment(&inner.counters.dials_failed);
            inner.peers.record_dial_failure(peer, address, reason);
        }
    }
}

async fn handshake(
    inner: &TransportState,
    peer: NodeId,
    address: SocketAddr,
) -> Result<quinn::Connection, String> {
    // The handshake succeeds only if the peer's certificate has this name.
    let name = inner.identity.node_dns_name(peer);
    let connecting = inner.endpoint.connect_with(inner.client.clone(), address, &name);
    let connecting = connecting.map_err(|error| error.to_string())?;
    match tokio::time::timeout(inner.options.handshake_timeout, connecting).await {
        Ok(Ok(connection)) => Ok(connection),
        Ok(Err(error)) => {
            inner.record_handshake_failure(&error, &peer);
            Err(error.to_string())
        }
        Err(_late) => Err("no answer".to_owned()),
    }
}
