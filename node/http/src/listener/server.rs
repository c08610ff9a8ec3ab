//! The HTTP listener: accepts connections, serves HTTP/1.1 and HTTP/2, and shuts down gracefully.

use std::io;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use axum::body::Body;
use axum::http::{HeaderMap, HeaderValue, header};
use futures_util::TryFutureExt;
use futures_util::future::Either;
use hyper::body::Incoming;
use hyper_util::rt::{TokioExecutor, TokioIo, TokioTimer};
use hyper_util::server::conn::auto;
use marquee_cluster::load::Gauge;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpListener, TcpSocket, TcpStream};
use tokio::sync::Semaphore;
use tokio::task::JoinSet;
use tokio_rustls::TlsAcceptor;
use tokio_util::sync::CancellationToken;

use crate::listener::connection_admission::{AdmittedConnection, ConnectionAdmission};
use crate::listener::header_timeout::HeaderTimeout;
use crate::listener::idle_connections::{ConnectionTracker, SCAN_INTERVAL, TrackedConnection};
use crate::pipeline::group_servers::{GroupServer, GroupServers};
use crate::pipeline::request_pipeline;
use crate::pipeline::request_pipeline::{HttpService, PeerIp, ResponseBody};

/// Timeout for the TLS handshake.
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(10);
/// How long an idle HTTP/1 connection stays open, at least. Load balancers commonly reuse one for 60 seconds, and
/// return 502 if the node closes it just then.
const IDLE_TIMEOUT: Duration = Duration::from_secs(75);
/// Maximum number of concurrent requests on one HTTP/2 connection.
const HTTP2_STREAMS_MAX: u32 = 200;
/// Bounds a request's headers, and the part of a body that is read before the memory budget applies.
const HTTP1_BUFFER_BYTES_MAX: usize = 128 << 10;
/// Maximum number of connections that wait to be accepted. Linux caps it at `net.core.somaxconn`.
const LISTEN_BACKLOG: u32 = 4_096;

/// Binds a listener whose backlog holds the burst of connections at the start of an on-sale. Must be called on a
/// Tokio runtime.
///
/// # Errors
/// If the port is in use or not permitted.
pub fn bind(address: SocketAddr) -> io::Result<TcpListener> {
    let socket = if address.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() }?;
    // A restarted node must be able to bind while its earlier connections are in `TIME_WAIT`.
    socket.set_reuseaddr(true)?;
    socket.bind(address)?;
    socket.listen(LISTEN_BACKLOG)
}

/// Serves until the app's `stopping` token is cancelled. Then returns when all requests in flight have
/// finished, or after `limits.shutdown_timeout`. At most `limits.connections` connections are open. Near that
/// limit, idle ones are closed; if none is idle, further ones wait in the listen backlog.
pub async fn serve(
    listener: TcpListener,
    tls: Option<Arc<rustls::ServerConfig>>,
    front: GroupServer,
    servers: Arc<GroupServers>,
) {
    let app = front.app.clone();
    let service = request_pipeline::build_service(front, servers);
    let open = &app.replica.context().load.connections;
    let stopping = app.stopping.clone();
    let balancers = app.replica.context().settings().http.proxy_protocol_from.clone();
    let shared = Arc::clone(&app.shared);
    let admission =
        ConnectionAdmission::new(balancers, move |client| shared.limits.acquire_connection_slot(client));
    serve_service(listener, tls, service, &app.settings.limits, admission, open, stopping).await;
}

/// Returns a router with the same routes and processing as [`serve`], for a Unix socket. Its clients count as
/// the loopback IP address.
pub fn local_router(front: GroupServer, servers: Arc<GroupServers>) -> axum::Router {
    axum::Router::new()
        .fallback_service(request_pipeline::build_service(front, servers))
        .layer(axum::Extension(PeerIp(IpAddr::from([127, 0, 0, 1]))))
}

/// Like [`serve`], for any service. `open` counts the open connections.
pub(crate) async fn serve_service(
    listener: TcpListener,
    tls: Option<Arc<rustls::ServerConfig>>,
    service: impl HttpService,
    limits: &marquee_config::Limits,
    admission: Arc<ConnectionAdmission>,
    open: &Gauge,
    stopping: CancellationToken,
) {
    let is_tls = tls.is_some();
    let acceptor = tls.map(TlsAcceptor::from);
    let permits = Arc::new(Semaphore::new(limits.connections as usize));
    let mut connections = JoinSet::new();
    let mut tracker = ConnectionTracker::new(limits.connections as usize);
    loop {
        tracker.close_excess();
        let permit = tokio::select! {
            permit = Arc::clone(&permits).acquire_owned() => permit,
            () = tokio::time::sleep(SCAN_INTERVAL) => continue,
            () = stopping.cancelled() => break,
        };
        let Some((stream, peer)) = accept(&listener, &stopping, &mut connections).await else { break };
        let admitting = if admission.requires_proxy_header(peer.ip()) {
            // The connection's task waits for the header.
            Either::Left(Arc::clone(&admission).admit_proxied(
                stream,
                peer.ip(),
                is_tls,
                limits.header_timeout,
            ))
        } else {
            let Some(admitted) = admission.admit(stream, peer.ip(), is_tls) else { continue };
            Either::Right(std::future::ready(Some(admitted)))
        };
        let service = service.clone();
        let acceptor = acceptor.clone();
        let head_timeout = limits.header_timeout;
        let stopping = stopping.clone();
        let tracked = Arc::new(tracker.track());
        let counted = open.enter();
        connections.spawn(async move {
            let admitted = stopping.run_until_cancelled(admitting).await.flatten();
            let Some(AdmittedConnection { stream, client, slot }) = admitted else { return };
            handle_connection(stream, client, acceptor, service, head_timeout, &tracked).await;
            drop((tracked, permit, slot, counted));
        });
    }
    drop(listener);
    tracker.close_all();
    let finished = async { while connections.join_next().await.is_some() {} };
    if tokio::time::timeout(limits.shutdown_timeout, finished).await.is_err() {
        tracing::warn!(
            connections = connections.len(),
            "shutdown timeout reached; dropping requests in flight"
        );
    }
}

/// Accepts the next connection. Returns `None` on shutdown.
async fn accept(
    listener: &TcpListener,
    stopping: &CancellationToken,
    connections: &mut JoinSet<()>,
) -> Option<(TcpStream, SocketAddr)> {
    loop {
        let accepted = tokio::select! {
            accepted = listener.accept() => accepted,
            Some(_ended) = connections.join_next() => continue,
            () = stopping.cancelled() => return None,
        };
        match accepted {
            Ok(accepted) => return Some(accepted),
            Err(error) => {
                // A client that has already disconnected is not worth logging. If file descriptors ran out,
                // the only remedy is to wait for connections to close.
                if !matches!(error.kind(), io::ErrorKind::ConnectionAborted | io::ErrorKind::ConnectionReset)
                {
                    tracing::warn!(%error, "failed to accept a connection; will retry");
                    tokio::time::sleep(Duration::from_millis(100)).await;
                }
            }
        }
    }
}

async fn handle_connection<S>(
    stream: TcpStream,
    peer: IpAddr,
    acceptor: Option<TlsAcceptor>,
    service: S,
    head_timeout: Duration,
    tracked: &Arc<TrackedConnection>,
) where
    S: HttpService,
{
    // Otherwise Nagle's algorithm delays a small response until the previous one is acknowledged.
    if let Err(error) = stream.set_nodelay(true) {
        tracing::debug!(%error, "failed to set TCP_NODELAY");
    }
    let Some(acceptor) = acceptor else {
        return serve_requests(stream, peer, service, head_timeout, tracked).await;
    };
    match tokio::time::timeout(HANDSHAKE_TIMEOUT, acceptor.accept(stream)).await {
        Ok(Ok(stream)) => serve_requests(stream, peer, service, head_timeout, tracked).await,
        Ok(Err(error)) => tracing::debug!(%error, %peer, "the TLS handshake failed"),
        Err(_elapsed) => tracing::debug!(%peer, "the TLS handshake timed out"),
    }
}

/// Serves the requests of one connection until it closes.
async fn serve_requests<I, S>(
    stream: I,
    peer: IpAddr,
    service: S,
    head_timeout: Duration,
    tracked: &Arc<TrackedConnection>,
) where
    I: AsyncRead + AsyncWrite + Unpin + 'static,
    S: HttpService,
{
    let requests = Arc::clone(tracked);
    let handler = hyper::service::service_fn(move |request: hyper::Request<Incoming>| {
        let in_flight = requests.begin_request(request.version());
        let mut request = request.map(Body::new);
        request.extensions_mut().insert(PeerIp(peer));
        service.clone().call(request).map_ok(move |mut response: hyper::Response<ResponseBody>| {
            join_vary_lines(response.headers_mut());
            response.map(|body| in_flight.attach_to(body))
        })
    });
    let mut builder = auto::Builder::new(TokioExecutor::new());
    builder
        .http1()
        .max_buf_size(HTTP1_BUFFER_BYTES_MAX)
        .timer(TokioTimer::new())
        .header_read_timeout(IDLE_TIMEOUT + head_timeout);
    builder
        .http2()
        .timer(TokioTimer::new())
        .max_concurrent_streams(HTTP2_STREAMS_MAX)
        .keep_alive_interval(head_timeout)
        .keep_alive_timeout(head_timeout);
    let stream = HeaderTimeout::new(stream, Arc::clone(tracked), head_timeout);
    let mut connection = std::pin::pin!(builder.serve_connection(TokioIo::new(stream), handler));
    // The headers of the first request are due from the start, in either protocol.
    let mut silence = std::pin::pin!(tokio::time::sleep(head_timeout));
    let mut is_silent = true;
    let mut is_stopping = false;
    let ended = loop {
        tokio::select! {
            ended = connection.as_mut() => break ended,
            () = silence.as_mut(), if is_silent => {
                if !tracked.is_used() {
                    return;
                }
                is_silent = false;
            }
            () = tracked.close_requested(), if !is_stopping => {
                connection.as_mut().graceful_shutdown();
                is_stopping = true;
            }
        }
    };
    if let Err(error) = ended {
        // Clients disconnect in many ways, and none of them is a server fault.
        tracing::debug!(%error, "connection closed with an error");
    }
}

/// Joins the `Vary` lines of the handler and the layers around it. nginx before 1.23 caches by the last line only.
fn join_vary_lines(headers: &mut HeaderMap) {
    let lines = headers.get_all(header::VARY);
    if lines.iter().nth(1).is_none() {
        return;
    }
    let lines: Vec<_> = lines.iter().map(HeaderValue::as_bytes).collect();
    if let Ok(joined) = HeaderValue::from_bytes(&lines.join(&b", "[..])) {
        headers.insert(header::VARY, joined);
    }
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncReadExt, AsyncWriteExt, DuplexStream};
    use tokio::time::{Instant, sleep};
    use tower_http::compression::Compression;

    use super::*;

    const HEADER_TIMEOUT: Duration = Duration::from_secs(10);

    /// Returns a connection that has served three slow requests, with a minute between them.
    async fn reused_connection() -> DuplexStream {
        let (mut client, server) = tokio::io::duplex(1_024);
        tokio::spawn(async {
            let handler = axum::routing::get(|| sleep(2 * HEADER_TIMEOUT));
            let service = Compression::new(axum::Router::new().route("/", handler));
            let peer = [127, 0, 0, 1].into();
            let tracked = Arc::new(ConnectionTracker::new(1).track());
            serve_requests(server, peer, service, HEADER_TIMEOUT, &tracked).await;
        });
        for idle_s in [0, 61, 61] {
            sleep(Duration::from_secs(idle_s)).await;
            client.write_all(b"GET / HTTP/1.1\r\n").await.unwrap();
            sleep(HEADER_TIMEOUT / 2).await;
            client.write_all(b"host: x\r\n\r\n").await.unwrap();
            let mut response = [0; 1_024];
            let length = client.read(&mut response).await.unwrap();
            assert!(response[..length].starts_with(b"HTTP/1.1 200"));
        }
        client
    }

    #[tokio::test(start_paused = true)]
    async fn idle_connection_outlasts_a_load_balancer() {
        let mut client = reused_connection().await;
        let since = Instant::now();
        client.read_to_end(&mut Vec::new()).await.unwrap();
        assert_eq!(since.elapsed().as_secs(), 85);
    }

    #[tokio::test(start_paused = true)]
    async fn slow_headers_are_cut_off_on_a_reused_connection() {
        let mut client = reused_connection().await;
        let since = Instant::now();
        client.write_all(b"GET / HTTP/1.1\r\nhost: ").await.unwrap();
        while client.write_all(b"x").await.is_ok() {
            sleep(Duration::from_secs(3)).await;
        }
        assert_eq!(since.elapsed().as_secs(), 12);
    }
}
