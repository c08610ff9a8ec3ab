//! Processing common to every request: request ids, rate limits, the deadline, security headers and
//! compression.
//!
//! These are plain steps in one future rather than a stack of tower layers. The hot path therefore costs two
//! boxed futures (this one and the router's), one extension map and one trace context.

use std::any::Any;
use std::convert::Infallible;
use std::net::IpAddr;
use std::ops::ControlFlow;
use std::panic::AssertUnwindSafe;
use std::pin::pin;
use std::sync::Arc;
use std::time::Instant;

use axum::body::Body;
use axum::extract::Request;
use axum::http::{HeaderMap, HeaderName, HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use futures_util::FutureExt;
use marquee_cluster::trace;
use marquee_config::Settings;
use marquee_services::problem::{Problem, kinds};
use tower::Service;
use tower_http::CompressionLevel;
use tower_http::compression::predicate::{NotForContentType, Predicate, SizeAbove};
use tower_http::compression::{Compression, CompressionBody};
use tracing::Instrument;

use crate::App;
use crate::caches::page_cache;
use crate::caches::page_cache::PublicPage;
use crate::credentials::api_keys;
use crate::credentials::cookies::restrict_to_box_office;
use crate::extract::campaigns::Landing;
use crate::extract::headers::parse_member_key;
use crate::limits::rate_limits::Allowance;
use crate::limits::shedding;
use crate::pipeline::dispatch::dispatch;
use crate::pipeline::group_servers::{GroupServer, GroupServers};
use crate::pipeline::seller_hosts::{HostGuard, SELLER_HOST_HEADER};
use crate::pipeline::trace_headers::X_REQUEST_ID;
use crate::pipeline::{public_reads, siblings, trace_headers};
use crate::responses::compression::{AcceptedEncodings, compress_response};
use crate::responses::download_compression::{compress_download, is_streamed_csv};
use crate::routing::{self, AccessRule, Caching, Route, RouteKind};

/// Smaller bodies are not compressed, because they fit in one packet anyway.
pub(crate) const COMPRESS_BYTES_MIN: u64 = 1_024;
/// The gzip level of large and streamed responses.
const COMPRESSION_LEVEL: CompressionLevel = CompressionLevel::Precise(6);
/// A workbook is a compressed archive already.
const NOT_FOR_WORKBOOKS: NotForContentType = NotForContentType::const_new("application/vnd.openxmlformats-");

const OPENER_POLICY_HEADER: HeaderName = HeaderName::from_static("cross-origin-opener-policy");
const RATE_LIMIT_HEADER: HeaderName = HeaderName::from_static("ratelimit");
const RATE_LIMIT_POLICY_HEADER: HeaderName = HeaderName::from_static("ratelimit-policy");

/// Content security policy for non-HTML responses, in case a browser renders one as a page.
const NON_HTML_CSP: HeaderValue = HeaderValue::from_static("default-src 'none'; frame-ancestors 'none'");

pub(super) const HSTS_FOR_HOST: HeaderValue = HeaderValue::from_static("max-age=63072000");

/// Request extension with the client's IP address, which rate limits are counted against.
#[derive(Debug, Clone, Copy)]
pub(crate) struct PeerIp(pub(crate) IpAddr);

/// The response body type.
pub(crate) type ResponseBody = CompressionBody<Body>;

/// The complete HTTP service: common processing followed by the router.
pub(crate) trait HttpService:
    Service<Request, Response = Response<ResponseBody>, Error = Infallible, Future: Send + 'static>
    + Clone
    + Send
    + 'static
{
}

impl<S> HttpService for S where
    S: Service<Request, Response = Response<ResponseBody>, Error = Infallible, Future: Send + 'static>
        + Clone
        + Send
        + 'static
{
}

/// Builds the HTTP service. The request's [`PeerIp`] must be the TCP peer; it is replaced by the forwarded
/// client IP address if the peer is a trusted proxy.
pub(crate) fn build_service(front: GroupServer, servers: Arc<GroupServers>) -> impl HttpService {
    let worth_it = SizeAbove::new(COMPRESS_BYTES_MIN)
        .and(NotForContentType::SSE)
        .and(NotForContentType::IMAGES)
        .and(NOT_FOR_WORKBOOKS);
    let answer = tower::service_fn(move |request| {
        let front = front.clone();
        let servers = Arc::clone(&servers);
        // Unboxed, each layer would copy the future, and each open connection would keep memory of that size.
        Box::pin(async move { Ok(handle_request(&front, &servers, request).await) })
    });
    Compression::new(answer).quality(COMPRESSION_LEVEL).compress_when(worth_it)
}

async fn handle_request(front: &GroupServer, servers: &Arc<GroupServers>, mut request: Request) -> Response {
    let app = &front.app;
    let _in_flight = app.replica.context().load.begin_request();
    let trace = trace_headers::read(request.headers());
    let id = trace_headers::to_value(trace.request_id());
    let peer = request.extensions().get::<PeerIp>().map_or(IpAddr::from([0, 0, 0, 0]), |peer| peer.0);
    let client = app.limits.client_ip(peer, request.headers());
    if client != peer {
        request.extensions_mut().insert(PeerIp(client));
    }
    if let Some(uri) = routing::normalized_uri(request.method(), request.uri()) {
        *request.uri_mut() = uri;
    }
    let landing = Landing::take(&mut request);
    let route = routing::find_route(request.method(), request.uri().path()).map(|found| found.route);
    request.headers_mut().remove(SELLER_HOST_HEADER);
    let host_guard = HostGuard::for_request(app, &request);
    let is_image = route.is_some_and(|route| route.policy().kind == RouteKind::Image);
    let origin = app.siblings.allowed_origin(app, request.headers()).filter(|_origin| !is_image);
    let is_public_preflight = public_reads::is_preflight(&request);
    let encodings = AcceptedEncodings::from_headers(request.headers());
    let started = Instant::now();
    let span = tracing::debug_span!(
        "request",
        id = trace.request_id(),
        method = %request.method(),
        path = request.uri().path(),
        %client,
    );
    let answered = async {
        let allowance = Allowance::for_request(app, servers, route, request.headers());
        let standing = match app.limits.count_request(client, allowance, route.map_or(1, Route::cost)) {
            Ok(standing) => standing,
            Err(problem) if route.is_some_and(Route::is_api) => return problem.into_response(),
            Err(problem) => return shedding::page_rejection(problem, request.headers()),
        };
        let preflight = origin
            .as_ref()
            .and_then(|_origin| siblings::preflight_response(request.method(), request.headers()));
        let is_members = parse_member_key(request.headers()).is_some()
            && route.is_some_and(|route| route.who == AccessRule::Staff);
        let is_write = !request.method().is_safe();
        let writer = is_write.then(|| routing::claimed_account(app, request.headers())).flatten();
        let mut response = match preflight {
            Some(response) => response,
            None if is_public_preflight => public_reads::preflight_response(),
            None => run_handler(front, servers, route, host_guard.as_ref(), request).await,
        };
        // The handler may have run on another node. A forged token only costs its account a cache miss.
        if let Some(account) = writer {
            app.finder.record_write(account);
        }
        if is_members && response.status().is_success() {
            app.limits.uncount_key_request(client, allowance);
        }
        // A CDN would show one client's remaining quota to all others.
        let standing = standing.filter(|_standing| response.extensions().get::<PublicPage>().is_none());
        if let Some((policy, standing)) = standing.and_then(|standing| standing.headers()) {
            response.headers_mut().insert(RATE_LIMIT_POLICY_HEADER, policy);
            response.headers_mut().insert(RATE_LIMIT_HEADER, standing);
        }
        tracing::debug!(status = response.status().as_u16(), elapsed = ?started.elapsed(), "answered");
        response
    };
    let mut response = trace::scope(Some(trace), answered.instrument(span)).await;
    if let Some(encoder) = encodings.encoder_for(&response) {
        response = compress_response(response, encoder).await;
    } else if encodings.gzip && is_streamed_csv(&response) {
        response = compress_download(response);
    }
    app.answered.record(&response);
    app.metrics.record_request(route, started.elapsed());
    if let Some(route) = route {
        route.policy().caching.restrict(response.headers_mut());
    }
    if let Some(landing) = landing {
        landing.remember(&mut response, app.settings.http.is_https());
    }
    let is_kept = response.status() == StatusCode::NOT_MODIFIED;
    add_common_headers(app, response.headers_mut(), is_kept, id);
    if let Some(guard) = &host_guard {
        guard.restrict(app, response.headers_mut());
    }
    restrict_to_box_office(app, response.headers_mut());
    if !is_image && app.siblings.has_peers(&app.geo) {
        // A shared cache must not serve one origin's CORS response to another origin.
        response.headers_mut().append(header::VARY, HeaderValue::from_static("origin"));
    }
    if let Some(origin) = origin {
        siblings::add_cors_headers(response.headers_mut(), origin);
    } else if is_public_preflight || route.is_some_and(public_reads::allows_any_origin) {
        public_reads::add_cors_headers(response.headers_mut());
    }
    response
}

/// Runs the handler, turning a timeout or a panic into a problem response.
async fn run_handler(
    front: &GroupServer,
    servers: &Arc<GroupServers>,
    route: Option<&'static Route>,
    host_guard: Option<&HostGuard>,
    mut request: Request,
) -> Response {
    // Pinned here, so that the wrappers below move a pointer instead of the whole future.
    let handler = pin!(async move {
        if let Some(guard) = host_guard {
            request = match Box::pin(guard.admit(&front.app, route, request)).await {
                ControlFlow::Break(refusal) => return refusal,
                ControlFlow::Continue(request) => request,
            };
        }
        if let Some(key) = api_keys::find_key(request.headers()).map(str::to_owned) {
            match Box::pin(api_keys::exchange(&front.app, route, &key)).await {
                Ok(token) => _ = request.headers_mut().insert(header::AUTHORIZATION, token),
                Err(problem) => return problem.into_response(),
            }
        }
        if route.is_some_and(|route| route.policy().caching == Caching::Guests) {
            request = match page_cache::serve(front, request).await {
                ControlFlow::Break(page) => return page,
                ControlFlow::Continue(request) => request,
            };
        }
        dispatch(front, servers, route, request).await
    });
    // Unwinding is safe: the locks do not poison, and writes are atomic commands.
    let handler = AssertUnwindSafe(handler).catch_unwind();
    match tokio::time::timeout(front.app.settings.limits.request_timeout, handler).await {
        Ok(Ok(response)) => response,
        Ok(Err(panic)) => {
            tracing::error!(panic = panic_message(&*panic), "request handler panicked; returning 500");
            Problem::new(kinds::INTERNAL).into_response()
        }
        Err(_elapsed) => Problem::new(kinds::TIMED_OUT).into_response(),
    }
}

fn panic_message(panic: &(dyn Any + Send)) -> &str {
    let text = panic.downcast_ref::<&str>().copied();
    text.or_else(|| panic.downcast_ref::<String>().map(String::as_str)).unwrap_or("no panic message")
}

/// Adds the request id, the security headers and the default `Cache-Control`.
fn add_common_headers(app: &App, headers: &mut HeaderMap, is_kept: bool, id: HeaderValue) {
    headers.insert(X_REQUEST_ID, id);
    headers.insert(header::X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff"));
    if is_kept {
        // The headers of a 304 replace those of the cached response, which already has the right policy.
        return;
    }
    let content = headers.get(header::CONTENT_TYPE).map_or(&b""[..], HeaderValue::as_bytes);
    if content.starts_with(b"text/html") {
        let policy = app.siblings.page_csp(&app.geo).unwrap_or(NON_HTML_CSP);
        let policy = headers.entry(header::CONTENT_SECURITY_POLICY).or_insert(policy);
        let is_embedded = policy.as_bytes().ends_with(b"frame-ancestors *");
        headers.entry(header::REFERRER_POLICY).or_insert(HeaderValue::from_static("same-origin"));
        if !is_embedded {
            headers.insert(header::X_FRAME_OPTIONS, HeaderValue::from_static("DENY"));
        }
        headers.entry(OPENER_POLICY_HEADER).or_insert(HeaderValue::from_static("same-origin"));
        headers
            .entry("permissions-policy")
            .or_insert(HeaderValue::from_static("camera=(), geolocation=(), microphone=()"));
    } else {
        headers.entry(header::CONTENT_SECURITY_POLICY).or_insert(NON_HTML_CSP);
    }
    // Treat a response as private unless its handler allows caching.
    headers.entry(header::CACHE_CONTROL).or_insert(HeaderValue::from_static("no-store"));
    if app.settings.http.is_https() {
        headers.insert(header::STRICT_TRANSPORT_SECURITY, hsts_header(&app.settings()));
    }
}

/// Returns the two-year HSTS header. It includes subdomains only if the cluster serves the whole DNS zone,
/// because otherwise a subdomain may belong to a service without HTTPS.
fn hsts_header(settings: &Settings) -> HeaderValue {
    let zone = settings.dns.zone.as_ref().zip(settings.http.public_url.as_ref());
    match zone.is_some_and(|(zone, url)| zone.contains_host(url.host())) {
        true => HeaderValue::from_static("max-age=63072000; includeSubDomains"),
        false => HSTS_FOR_HOST,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn hsts_includes_subdomains_only_within_the_own_dns_zone() {
        for (more, bound) in [
            ("", false),
            ("dns.zone = \"tickets.example.com\"", true),
            ("dns.zone = \"other.example.com\"", false),
        ] {
            let text = format!("http.public_url = \"https://tickets.example.com\"\n{more}");
            let header = hsts_header(&Settings::parse(&text, "x.toml").unwrap());
            assert_eq!(header.to_str().unwrap().contains("includeSubDomains"), bound, "{more}");
        }
    }
}
