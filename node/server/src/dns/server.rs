//! The DNS sockets. Packets are rate-limited before parsing, and TCP connections are limited in number and
//! duration.
//!
//! On a host with several IP addresses, the response is sent from the one that was queried. Resolvers would
//! discard it otherwise.

use std::io::{self, IoSliceMut};
use std::net::{IpAddr, SocketAddr};
use std::panic::AssertUnwindSafe;
use std::sync::Arc;
use std::time::Duration;

use marquee_cluster::geo::GeoRouter;
use marquee_compile_once::compile_once;
use marquee_config::{Dns, RateLimit};
use marquee_http::limits::rate_limits::TokenBuckets;
use marquee_services::holds::unpaid_limit::ClientNetwork;
use quinn_udp::{RecvMeta, Transmit, UdpSocketState};
use tokio::io::{AsyncReadExt, AsyncWriteExt, Interest};
use tokio::net::{TcpListener, TcpStream, UdpSocket};
use tokio::sync::Semaphore;
use tokio_util::sync::CancellationToken;

use super::message::{DnsTransport, reply};
use super::zone::Zone;

/// Maximum query size. Real queries are rarely above 100 bytes.
const QUERY_BYTES_MAX: usize = 4_096;
/// Receive buffer size. The kernel may deliver several datagrams from one sender at once, up to the maximum
/// datagram size.
const BUFFER_BYTES: usize = 1 << 16;
/// Maximum concurrent TCP connections. Further ones are closed immediately. Resolvers use TCP only after a
/// truncated response.
const CONNECTIONS_MAX: usize = 256;
/// Maximum queries per connection.
const QUERIES_PER_CONNECTION: usize = 64;
/// Timeout for each query on a connection, measured from its opening or from the previous response.
const QUERY_TIMEOUT: Duration = Duration::from_secs(5);
/// Pause after a failed accept, which most likely means that file descriptors are exhausted.
const ACCEPT_RETRY_DELAY: Duration = Duration::from_millis(50);

/// The DNS server for the cluster's zone, on UDP and TCP.
pub struct Responder {
    udp: DatagramSocket,
    tcp: TcpListener,
    address: SocketAddr,
    answering: Arc<QueryHandler>,
}

/// Error returned when a DNS socket cannot be bound.
#[derive(Debug, thiserror::Error)]
#[error("dns.listen: cannot listen on {address} ({by})")]
pub struct BindError {
    /// The configured listen address.
    pub address: SocketAddr,
    /// `UDP` or `TCP`.
    pub by: &'static str,
    /// The underlying I/O error.
    #[source]
    pub source: io::Error,
}

/// A UDP socket that reports the local IP address of each query and responds from it.
struct DatagramSocket {
    socket: UdpSocket,
    state: UdpSocketState,
}

struct QueryHandler {
    zone: Zone,
    geo: Arc<GeoRouter>,
    addresses: TokenBuckets,
    everybody: TokenBuckets,
}

impl Responder {
    /// Binds the configured address. For port 0, the operating system chooses one port for both UDP and TCP.
    ///
    /// # Errors
    /// `BindError` if the port is in use or the process lacks permission.
    #[compile_once]
    pub async fn bind(settings: &Dns, zone: Zone, geo: Arc<GeoRouter>) -> Result<Self, BindError> {
        let wanted = settings.listen.socket_addr();
        let failed = |by| move |source| BindError { address: wanted, by, source };
        let tcp = TcpListener::bind(wanted).await.map_err(failed("TCP"))?;
        let address = tcp.local_addr().map_err(failed("TCP"))?;
        let udp = DatagramSocket::bind(address).await.map_err(failed("UDP"))?;
        let per_second = settings.per_second;
        let everybody = RateLimit { per_minute: per_second.saturating_mul(60), burst: per_second };
        let answering = Arc::new(QueryHandler {
            zone,
            geo,
            addresses: TokenBuckets::new("dns-address", settings.per_address),
            everybody: TokenBuckets::new("dns", everybody),
        });
        Ok(Self { udp, tcp, address, answering })
    }

    /// Returns the bound address.
    #[must_use]
    pub const fn local_addr(&self) -> SocketAddr {
        self.address
    }

    /// Serves queries until `stopping` is cancelled.
    #[compile_once]
    pub async fn serve(self, stopping: CancellationToken) {
        let Self { udp, tcp, address, answering } = self;
        tracing::info!(%address, "serving DNS");
        let datagrams = serve_udp(&udp, &answering);
        let connections = serve_tcp(&tcp, &answering, &stopping);
        tokio::select! {
            () = stopping.cancelled() => {}
            () = async { tokio::join!(datagrams, connections); } => {}
        }
    }
}

impl QueryHandler {
    /// Returns the response, if any. The limit per IP address is checked first, so that one noisy client
    /// cannot use up the global limit.
    fn reply(&self, packet: &[u8], peer: SocketAddr, carrier: DnsTransport) -> Option<Vec<u8>> {
        if peer.port() == 0 || !is_unicast(peer.ip()) {
            return None;
        }
        if !self.addresses.try_acquire(ClientNetwork::from_ip(peer.ip())) || !self.everybody.try_acquire(()) {
            tracing::trace!(%peer, "dropped a DNS query: rate limit exceeded");
            return None;
        }
        // A panic here leaves no inconsistent state, and one packet must not take down the server.
        let read = AssertUnwindSafe(|| reply(&self.zone, &self.geo, packet, peer, carrier));
        std::panic::catch_unwind(read).unwrap_or_else(|_panic| {
            tracing::error!(%peer, packet = data_encoding::HEXLOWER.encode(packet), "panic while handling a DNS packet; dropped it");
            None
        })
    }
}

/// Returns whether `address` identifies a single host. A query with a forged broadcast or multicast source
/// must get no response.
fn is_unicast(address: IpAddr) -> bool {
    let broadcast = match address {
        IpAddr::V4(address) => address.is_broadcast(),
        IpAddr::V6(_) => false,
    };
    !address.is_unspecified() && !address.is_multicast() && !broadcast
}

impl DatagramSocket {
    async fn bind(address: SocketAddr) -> io::Result<Self> {
        let socket = UdpSocket::bind(address).await?;
        let state = UdpSocketState::new((&socket).into())?;
        Ok(Self { socket, state })
    }

    /// Receives datagrams, and returns their length, sender and local destination address.
    async fn receive(&self, buffer: &mut [u8]) -> io::Result<RecvMeta> {
        let read = || {
            let mut received = [RecvMeta::default()];
            self.state.recv((&self.socket).into(), &mut [IoSliceMut::new(buffer)], &mut received)?;
            Ok(received[0])
        };
        self.socket.async_io(Interest::READABLE, read).await
    }

    /// Sends a response from the queried IP address, unless the send buffer is full.
    fn send_response(&self, contents: &[u8], asked: &RecvMeta) -> io::Result<()> {
        let answer = Transmit {
            destination: asked.addr,
            ecn: None,
            contents,
            segment_size: None,
            src_ip: asked.dst_ip,
        };
        self.socket.try_io(Interest::WRITABLE, || self.state.try_send((&self.socket).into(), &answer))
    }
}

async fn serve_udp(socket: &DatagramSocket, answering: &QueryHandler) {
    let mut buffer = vec![0; BUFFER_BYTES];
    loop {
        let asked = match socket.receive(&mut buffer).await {
            Ok(received) => received,
            Err(error) => {
                // On some systems, a receive error only means that an earlier response could not be
                // delivered.
                tracing::debug!(%error, "failed to receive a DNS datagram");
                tokio::task::yield_now().await;
                continue;
            }
        };
        for packet in buffer[..asked.len].chunks(asked.stride.max(1)) {
            // An oversized packet is truncated and then fails to parse.
            let packet = &packet[..packet.len().min(QUERY_BYTES_MAX)];
            if let Some(answer) = answering.reply(packet, asked.addr, DnsTransport::Udp) {
                // If the buffer is full, drop the response as the network might. Resolvers retry.
                if let Err(error) = socket.send_response(&answer, &asked) {
                    tracing::debug!(peer = %asked.addr, %error, "failed to send a DNS response");
                }
            }
        }
    }
}

async fn serve_tcp(listener: &TcpListener, answering: &Arc<QueryHandler>, stopping: &CancellationToken) {
    let places = Arc::new(Semaphore::new(CONNECTIONS_MAX));
    loop {
        let (stream, peer) = match listener.accept().await {
            Ok(accepted) => accepted,
            Err(error) => {
                tracing::warn!(%error, "failed to accept a DNS connection");
                tokio::time::sleep(ACCEPT_RETRY_DELAY).await;
                continue;
            }
        };
        let Ok(place) = Arc::clone(&places).try_acquire_owned() else {
            tracing::debug!(%peer, "closed a DNS connection: too many connections");
            continue;
        };
        let answering = Arc::clone(answering);
        let stopping = stopping.clone();
        tokio::spawn(async move {
            tokio::select! {
                () = stopping.cancelled() => {}
                ended = serve_connection(stream, peer, &answering) => {
                    if let Err(error) = ended {
                        tracing::debug!(%peer, %error, "DNS connection failed");
                    }
                }
            }
            drop(place);
        });
    }
}

/// Serves the length-prefixed queries of one TCP connection (RFC 1035, 4.2.2).
async fn serve_connection(
    mut stream: TcpStream,
    peer: SocketAddr,
    answering: &QueryHandler,
) -> io::Result<()> {
    for _question in 0..QUERIES_PER_CONNECTION {
        let Some(question) = tokio::time::timeout(QUERY_TIMEOUT, read_query(&mut stream)).await?? else {
            return Ok(());
        };
        let Some(answer) = answering.reply(&question, peer, DnsTransport::Tcp) else { return Ok(()) };
        // The encoder limits responses to `u16::MAX` bytes.
        let length = u16::try_from(answer.len()).unwrap_or(0);
        let mut message = length.to_be_bytes().to_vec();
        message.extend_from_slice(&answer[..usize::from(length)]);
        tokio::time::timeout(QUERY_TIMEOUT, stream.write_all(&message)).await??;
    }
    Ok(())
}

/// Reads the next query. Returns `None` at the end of the stream or if the query is too long.
async fn read_query(stream: &mut TcpStream) -> io::Result<Option<Vec<u8>>> {
    let mut length = [0; 2];
    match stream.read_exact(&mut length).await {
        Ok(_read) => {}
        Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => return Ok(None),
        Err(error) => return Err(error),
    }
    let length = usize::from(u16::from_be_bytes(length));
    if length > QUERY_BYTES_MAX {
        return Ok(None);
    }
    let mut question = vec![0; length];
    stream.read_exact(&mut question).await?;
    Ok(Some(question))
}
