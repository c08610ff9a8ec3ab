//! Edge nodes: stateless HTTP front ends that an orchestrator can add and remove.
//!
//! An [`Edge`] answers public reads from its `cache` and waiting visitors from its `queue`, and forwards all other
//! requests to a full node (`upstream`).
//!
//! Each request travels as HTTP/1.1 on its own QUIC stream, with the client's IP address in a header.
//! The full node ([`serve_edges`]) passes it to the same pipeline as a direct request.
//!
//! **Architecture invariant**: an edge node has no files and no cluster state, and the cluster stores nothing
//! about an individual edge node.

mod cache;
mod ingress;
mod queue;
mod unknown_hosts;
mod upstream;

use std::convert::Infallible;
use std::net::IpAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use axum::Router;
use axum::body::Body;
use axum::extract::{Request, State};
use axum::http::{Extensions, HeaderMap, HeaderName, StatusCode, Version, header};
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use futures_util::{FutureExt, StreamExt};
use marquee_cluster::load::Gauge;
use marquee_cluster::membership::edge_protocol::EdgeCredential;
use marquee_compile_once::compile_once;
use marquee_config::{Limits, Network, Settings};
use marquee_services::problem::{Problem, kinds};
use tokio::net::TcpListener;
use tokio_util::sync::CancellationToken;
use tower_http::compression::Compression;

use self::cache::EdgeCache;
pub use self::ingress::serve_edges;
use self::queue::EdgeQueues;
use self::upstream::Upstream;
use crate::credentials::cookies::has_own_except;
use crate::extract::campaigns::Landing;
use crate::limits::rate_limits::RateLimiter;
use crate::listener::connection_admission::ConnectionAdmission;
use crate::listener::server;
use crate::monitor::{Exposition, health_response, write_process_metrics};
use crate::pipeline::request_pipeline::{HttpService, PeerIp};
use crate::routes;

/// The client's IP address. An edge node sets it on every forwarded request, so a request without it is the edge
/// node's own. It has no meaning on other connections.
const CLIENT_IP_HEADER: HeaderName = HeaderName::from_static("marquee-client-ip");
/// Added to `limits.request_timeout`, so that the full node's own timeout response arrives first.
const TIMEOUT_MARGIN: Duration = Duration::from_secs(5);

/// An edge node.
pub struct Edge {
    /// Cancel this token to drain and stop the edge node.
    pub stopping: CancellationToken,
    limits: Limits,
    rate_limiter: RateLimiter,
    upstream: Upstream,
    cache: EdgeCache,
    connections: Gauge,
    queues: EdgeQueues,
    requests: AtomicU64,
    /// Requests that no full node answered.
    failures: AtomicU64,
}

impl Edge {
    /// Creates an edge node for the full nodes at `nodes`, each a `host:port`. Of the settings, it uses only
    /// `http.trusted_proxies` and `limits`.
    #[must_use]
    pub fn new(
        settings: &Settings,
        credential: EdgeCredential,
        nodes: Vec<String>,
        cache_bytes: u64,
    ) -> Arc<Self> {
        Arc::new(Self {
            stopping: CancellationToken::new(),
            limits: settings.limits.clone(),
            rate_limiter: RateLimiter::new(&settings.limits, &settings.http.trusted_proxies),
            upstream: Upstream::new(credential, nodes, &settings.limits),
            cache: EdgeCache::new(cache_bytes),
            connections: Gauge::default(),
            queues: EdgeQueues::new(settings.limits.per_address),
            requests: AtomicU64::new(0),
            failures: AtomicU64::new(0),
        })
    }

    /// Connects to the full nodes and serves until `stopping` is cancelled and the requests in flight have
    /// finished.
    pub async fn serve(self: Arc<Self>, listener: TcpListener, tls: Option<Arc<rustls::ServerConfig>>) {
        self.serve_with_proxy_protocol(listener, tls, Vec::new()).await;
    }

    /// Like [`serve`](Self::serve), but connections from `balancers` must start with a PROXY protocol header.
    #[compile_once]
    pub async fn serve_with_proxy_protocol(
        self: Arc<Self>,
        listener: TcpListener,
        tls: Option<Arc<rustls::ServerConfig>>,
        balancers: Vec<Network>,
    ) {
        let edge = Arc::clone(&self);
        let admission = ConnectionAdmission::new(balancers, move |client| {
            edge.rate_limiter.acquire_connection_slot(client)
        });
        let service = build_service(Arc::clone(&self));
        let stopping = self.stopping.clone();
        tokio::select! {
            () = server::serve_service(listener, tls, service, &self.limits, admission, &self.connections, stopping) => {}
            () = self.upstream.maintain() => {}
            () = self.queues.maintain(&self.upstream) => {}
        }
        self.upstream.disconnect();
    }

    /// Returns why the edge node should not receive traffic, or `None` if it is ready.
    #[must_use]
    pub fn not_ready_reason(&self) -> Option<String> {
        if self.stopping.is_cancelled() {
            return Some("the edge node is shutting down".to_owned());
        }
        (self.upstream.connected_nodes() == 0)
            .then(|| "the edge node is not connected to a full node".to_owned())
    }

    /// Builds the router for `/healthz`, `/readyz` and `/metrics`, which require no authentication.
    pub fn monitor_router(self: Arc<Self>) -> Router {
        Router::new()
            .route("/healthz", get(|| async { health_response(None) }))
            .route(
                "/readyz",
                get(|State(edge): State<Arc<Self>>| async move { health_response(edge.not_ready_reason()) }),
            )
            .route("/metrics", get(|State(edge): State<Arc<Self>>| async move { edge.render_metrics() }))
            .with_state(self)
    }

    /// Returns the metrics in the Prometheus text format.
    #[must_use]
    pub fn render_metrics(&self) -> String {
        let read = |counter: &AtomicU64| counter.load(Ordering::Relaxed);
        let mut text = Exposition::default();
        text.gauge("edge_connected_nodes", "Connections to full nodes.", self.upstream.connected_nodes());
        text.gauge("edge_connections", "Open client connections.", self.connections.count());
        text.gauge("edge_queues", "Performances whose queue is served here.", self.queues.served_count());
        text.counter("edge_requests_total", "Requests received.", read(&self.requests));
        text.counter("edge_cache_hits_total", "Requests answered from the cache.", read(&self.cache.hits));
        text.counter("edge_failures_total", "Requests that no full node answered.", read(&self.failures));
        write_process_metrics(&mut text);
        text.into_text()
    }

    async fn handle(&self, mut request: Request) -> Response {
        if request.method().is_safe() && request.uri().path() == routes::HEALTH.path {
            return StatusCode::NO_CONTENT.into_response();
        }
        self.requests.fetch_add(1, Ordering::Relaxed);
        let peer = request.extensions().get::<PeerIp>().map_or(IpAddr::from([0, 0, 0, 0]), |peer| peer.0);
        let client = self.rate_limiter.client_ip(peer, request.headers());
        let landing = Landing::take(&mut request);
        let responding = match queue::requested_queue(&request) {
            Some(performance) => queue::serve_visitor(self, performance, request, client).boxed(),
            None => self
                .cache
                .respond(request, |request| self.upstream.forward(request, Some(client)).boxed())
                .boxed(),
        };
        let result = tokio::time::timeout(self.limits.request_timeout + TIMEOUT_MARGIN, responding).await;
        match result.unwrap_or_else(|_elapsed| Err(Problem::new(kinds::TIMED_OUT))) {
            // An event stream never ends by itself. Its client reconnects to another edge node.
            Ok(response) if is_event_stream(response.headers()) => {
                let stopping = self.stopping.clone().cancelled_owned();
                response.map(|body| Body::from_stream(body.into_data_stream().take_until(stopping)))
            }
            Ok(mut response) => {
                if let Some(landing) = landing {
                    // Only the full node knows the shop's public URL.
                    let is_https = response.headers().contains_key(header::STRICT_TRANSPORT_SECURITY);
                    landing.remember(&mut response, is_https);
                }
                response
            }
            Err(problem) => {
                self.failures.fetch_add(1, Ordering::Relaxed);
                problem.into_response()
            }
        }
    }
}

fn build_service(edge: Arc<Edge>) -> impl HttpService {
    let service = tower::service_fn(move |request: Request| {
        let edge = Arc::clone(&edge);
        async move { Ok::<Response, Infallible>(edge.handle(request).await) }.boxed()
    });
    // The full node compresses. This layer only provides the body type that the listener expects.
    Compression::new(service).compress_when(|_: StatusCode, _: Version, _: &HeaderMap, _: &Extensions| false)
}

fn has_credentials(request: &HeaderMap) -> bool {
    has_own_except(request, &[]) || request.contains_key(header::AUTHORIZATION)
}

fn is_event_stream(headers: &HeaderMap) -> bool {
    headers.get(header::CONTENT_TYPE).is_some_and(|kind| kind.as_bytes().starts_with(b"text/event-stream"))
}
