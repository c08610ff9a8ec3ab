//! Determines the client of a new connection, and applies the limit on connections per network.

use std::io::{self, Write};
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use marquee_config::Network;
use marquee_services::problem::Problem;
use parking_lot::Mutex;
use tokio::net::TcpStream;
use tokio::time::Instant;

use crate::limits::concurrency_limits::ConcurrencyPermit;
use crate::listener::proxy_protocol;

/// Minimum time between two warnings about invalid PROXY headers.
const WARNING_INTERVAL: Duration = Duration::from_secs(60);

type SlotResult = Result<Option<ConcurrencyPermit>, Problem>;

/// A listener's rules for new connections.
pub(crate) struct ConnectionAdmission {
    proxy_protocol_from: Vec<Network>,
    acquire_slot: Box<dyn Fn(IpAddr) -> SlotResult + Send + Sync>,
    last_warning: Mutex<Option<Instant>>,
}

/// A connection that counts toward its client's limit until `slot` is dropped.
pub(crate) struct AdmittedConnection {
    pub(crate) stream: TcpStream,
    pub(crate) client: IpAddr,
    pub(super) slot: Option<ConcurrencyPermit>,
}

impl ConnectionAdmission {
    pub(crate) fn new(
        proxy_protocol_from: Vec<Network>,
        acquire_slot: impl Fn(IpAddr) -> SlotResult + Send + Sync + 'static,
    ) -> Arc<Self> {
        Arc::new(Self {
            proxy_protocol_from,
            acquire_slot: Box::new(acquire_slot),
            last_warning: Mutex::new(None),
        })
    }

    /// The header is never optional: a client could otherwise send its own through a load balancer that adds none.
    pub(super) fn requires_proxy_header(&self, peer: IpAddr) -> bool {
        self.proxy_protocol_from.iter().any(|network| network.contains(peer))
    }

    /// Closes the connection if the client's network has too many.
    pub(crate) fn admit(
        &self,
        stream: TcpStream,
        client: IpAddr,
        is_tls: bool,
    ) -> Option<AdmittedConnection> {
        let Ok(slot) = (self.acquire_slot)(client) else {
            tracing::debug!(%client, "connection rejected: too many connections from its network");
            reject_connection(stream, is_tls);
            return None;
        };
        Some(AdmittedConnection { stream, client, slot })
    }

    /// Like [`admit`](Self::admit), for the client that the connection's PROXY header names.
    pub(super) async fn admit_proxied(
        self: Arc<Self>,
        mut stream: TcpStream,
        peer: IpAddr,
        is_tls: bool,
        timeout: Duration,
    ) -> Option<AdmittedConnection> {
        let header = tokio::time::timeout(timeout, proxy_protocol::read_client_ip(&mut stream)).await;
        match header {
            Ok(Ok(client)) => return self.admit(stream, client.unwrap_or(peer).to_canonical(), is_tls),
            Ok(Err(error)) if error.kind() == io::ErrorKind::InvalidData && self.is_warning_due() => {
                tracing::warn!(
                    %error,
                    %peer,
                    "connection rejected; enable the PROXY protocol on this load balancer, or remove it from \
                     http.proxy_protocol_from"
                );
            }
            // A TCP health check connects and sends nothing.
            Ok(Err(error)) => tracing::debug!(%error, %peer, "failed to read the PROXY header"),
            Err(_elapsed) => tracing::debug!(%peer, "the PROXY header timed out"),
        }
        None
    }

    fn is_warning_due(&self) -> bool {
        let mut last_warning = self.last_warning.lock();
        let is_due = last_warning.is_none_or(|time| time.elapsed() >= WARNING_INTERVAL);
        if is_due {
            *last_warning = Some(Instant::now());
        }
        is_due
    }
}

/// Closes a connection immediately. A plain HTTP client gets a best-effort 429. A TLS client gets nothing,
/// because the handshake would cost the resources that the limit protects.
fn reject_connection(stream: TcpStream, is_tls: bool) {
    const ANSWER: &[u8] = b"HTTP/1.1 429 Too Many Requests\r\ncontent-type: text/plain\r\nretry-after: 5\r\n\
        connection: close\r\n\r\nYour network has too many connections open. Close some, or wait until they end.\n";
    if !is_tls && let Ok(mut stream) = stream.into_std() {
        // The socket is non-blocking and its send buffer is empty.
        _ = stream.write(ANSWER);
    }
}
