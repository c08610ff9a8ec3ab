//! The QUIC endpoint: a UDP socket that counts stray datagrams, and connection ids that stay recognizable
//! after a restart.

use std::io::{self, IoSliceMut};
use std::net::{SocketAddr, UdpSocket};
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll, ready};
use std::time::Duration;

use quinn::crypto::{CryptoError, HmacKey};
use quinn::udp::{RecvMeta, Transmit};
use quinn::{
    AsyncUdpSocket, ConnectionId, ConnectionIdGenerator, Endpoint, EndpointConfig, Runtime, ServerConfig,
    TokioRuntime, UdpPoller,
};
use zeroize::Zeroizing;

use super::rejection::{QuicCounters, RejectionReason};
use crate::trust::NodeIdentity;

/// A connection id is a four-byte nonce followed by a four-byte checksum of it.
const NONCE_BYTES: usize = 4;
const CONNECTION_ID_BYTES: usize = 8;
/// The minimum size of a packet: first byte, connection id, packet number, and the shortest authenticated
/// payload.
const PACKET_BYTES_MIN: usize = 21;
const QUIC_VERSION_1: [u8; 4] = [0, 0, 0, 1];

/// Binds the socket and creates the endpoint on it. The socket drops all datagrams while `is_offline` is set.
pub(super) fn open(
    listen: SocketAddr,
    identity: &NodeIdentity,
    server: ServerConfig,
    counters: &Arc<QuicCounters>,
    is_offline: Arc<AtomicBool>,
) -> io::Result<Endpoint> {
    let ids = ConnectionIds::from_identity(identity);
    // Derive the stateless reset key from the node's key. A restarted node can then reset its peers' old
    // connections, so they need not wait for the idle timeout.
    let mut config =
        EndpointConfig::new(Arc::new(StatelessResetKey(identity.derived_key("marquee 2026 QUIC resets"))));
    config.cid_generator(move || Box::new(ids));
    let runtime = Arc::new(TokioRuntime);
    let socket = runtime.wrap_udp_socket(UdpSocket::bind(listen)?)?;
    let socket = Arc::new(CountingSocket { socket, ids, counters: Arc::clone(counters), is_offline });
    Endpoint::new_with_abstract_socket(config, Some(server), socket, runtime)
}

/// Generates connection ids that this node can recognize. This is a cheap way to distinguish garbage from
/// packets, not a security measure; TLS provides that.
#[derive(Clone, Copy, Debug)]
struct ConnectionIds {
    key: u32,
}

impl ConnectionIds {
    fn from_identity(identity: &NodeIdentity) -> Self {
        let key = identity.derived_key("marquee 2026 QUIC connection names");
        Self { key: u32::from_be_bytes([key[0], key[1], key[2], key[3]]) }
    }

    fn checksum(self, nonce: &[u8]) -> [u8; CONNECTION_ID_BYTES - NONCE_BYTES] {
        crc32c::crc32c_append(self.key, nonce).to_be_bytes()
    }

    /// Returns whether a datagram could be a QUIC packet for this node.
    fn recognizes_packet(self, datagram: &[u8]) -> bool {
        let Some((first, rest)) = datagram.split_first() else {
            return false;
        };
        if datagram.len() < PACKET_BYTES_MIN {
            return false;
        }
        if first & 0x80 != 0 {
            return rest[..QUIC_VERSION_1.len()] == QUIC_VERSION_1;
        }
        let (nonce, tail) = rest[..CONNECTION_ID_BYTES].split_at(NONCE_BYTES);
        self.checksum(nonce) == tail
    }
}

impl ConnectionIdGenerator for ConnectionIds {
    fn generate_cid(&mut self) -> ConnectionId {
        let mut name = [0; CONNECTION_ID_BYTES];
        let (nonce, tail) = name.split_at_mut(NONCE_BYTES);
        // Ids only have to be unique. If randomness fails, quinn detects the collision and requests another.
        let _ = getrandom::fill(nonce);
        tail.copy_from_slice(&self.checksum(nonce));
        ConnectionId::new(&name)
    }

    fn cid_len(&self) -> usize {
        CONNECTION_ID_BYTES
    }

    fn cid_lifetime(&self) -> Option<Duration> {
        None
    }
}

struct StatelessResetKey(Zeroizing<[u8; 32]>);

impl HmacKey for StatelessResetKey {
    fn sign(&self, data: &[u8], signature_out: &mut [u8]) {
        signature_out.copy_from_slice(blake3::keyed_hash(&self.0, data).as_bytes());
    }

    fn signature_len(&self) -> usize {
        blake3::OUT_LEN
    }

    fn verify(&self, data: &[u8], signature: &[u8]) -> Result<(), CryptoError> {
        // This comparison is constant-time.
        if blake3::keyed_hash(&self.0, data) == *signature { Ok(()) } else { Err(CryptoError) }
    }
}

/// A socket wrapper that counts stray datagrams. They are still passed to quinn, which drops them.
#[derive(Debug)]
struct CountingSocket {
    socket: Arc<dyn AsyncUdpSocket>,
    ids: ConnectionIds,
    counters: Arc<QuicCounters>,
    is_offline: Arc<AtomicBool>,
}

impl AsyncUdpSocket for CountingSocket {
    fn create_io_poller(self: Arc<Self>) -> Pin<Box<dyn UdpPoller>> {
        Arc::clone(&self.socket).create_io_poller()
    }

    fn try_send(&self, transmit: &Transmit<'_>) -> io::Result<()> {
        if self.is_offline.load(Ordering::Relaxed) { Ok(()) } else { self.socket.try_send(transmit) }
    }

    fn poll_recv(
        &self,
        cx: &mut Context<'_>,
        bufs: &mut [IoSliceMut<'_>],
        meta: &mut [RecvMeta],
    ) -> Poll<io::Result<usize>> {
        while self.is_offline.load(Ordering::Relaxed) {
            ready!(self.socket.poll_recv(cx, bufs, meta))?;
        }
        let received = self.socket.poll_recv(cx, bufs, meta);
        if let Poll::Ready(Ok(count)) = received {
            let stray = bufs.iter().zip(meta.iter()).take(count).map(|(buffer, meta)| {
                let datagrams = buffer[..meta.len].chunks(meta.stride.max(1));
                datagrams.filter(|datagram| !self.ids.recognizes_packet(datagram)).count()
            });
            let stray: usize = stray.sum();
            if stray > 0 {
                self.counters.count_rejections(RejectionReason::StrayDatagram, stray as u64);
                tracing::debug!(count = stray, from = %meta[0].addr, "received datagrams that belong to no connection");
            }
        }
        received
    }

    fn local_addr(&self) -> io::Result<SocketAddr> {
        self.socket.local_addr()
    }

    fn max_transmit_segments(&self) -> usize {
        self.socket.max_transmit_segments()
    }

    fn max_receive_segments(&self) -> usize {
        self.socket.max_receive_segments()
    }

    fn may_fragment(&self) -> bool {
        self.socket.may_fragment()
    }
}
