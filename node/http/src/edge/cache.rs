//! An edge node's shared HTTP cache, a subset of RFC 9111.
//!
//! It stores only 200 responses to `GET` that are marked `public` or `immutable` and have a lifetime or an `ETag`.
//! Concurrent misses wait for one request to a full node, and an expired response is revalidated with its `ETag`.

use std::collections::HashMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use axum::body::{Body, HttpBody};
use axum::extract::Request;
use axum::http::{HeaderMap, HeaderName, HeaderValue, Method, StatusCode, header};
use axum::response::Response;
use bytes::Bytes;
use futures_util::future::BoxFuture;
use futures_util::{StreamExt, stream};
use marquee_services::problem::{Problem, kinds};
use moka::sync::Cache;
use parking_lot::Mutex;
use tokio::sync::watch;
use tokio::time::Instant;

use super::{has_credentials, is_event_stream};
use crate::credentials::cookies;

/// Larger responses are streamed to the client and not stored.
const BODY_BYTES_MAX: usize = 8 << 20;
/// Maximum number of URLs whose `Vary` header is remembered.
const URLS_MAX: u64 = 100_000;
/// How long a request waits for an identical one while it is unknown whether the response can be shared.
const UNKNOWN_URL_WAIT: Duration = Duration::from_secs(1);
/// Response headers that describe one client's request.
const PER_REQUEST_HEADERS: [&str; 3] = ["ratelimit", "ratelimit-policy", "x-request-id"];

type Key = blake3::Hash;
/// The pending response of a full node.
pub(super) type Fetch<'f> = BoxFuture<'f, Result<Response, Problem>>;

pub(super) struct EdgeCache {
    /// The request headers that select a response, by URL.
    vary: Cache<Key, Arc<[HeaderName]>>,
    /// Responses by URL and the values of those headers.
    responses: Cache<Key, Arc<StoredResponse>>,
    /// Requests in flight. A channel closes when its request ends.
    fetches: Mutex<HashMap<Key, watch::Receiver<()>>>,
    /// Requests answered without contacting a full node.
    pub(super) hits: AtomicU64,
}

struct StoredResponse {
    headers: HeaderMap,
    body: Bytes,
    received: Instant,
}

/// Marks a request as in flight until dropped.
struct FetchGuard<'c> {
    cache: &'c EdgeCache,
    key: Key,
    _ended: watch::Sender<()>,
}

impl EdgeCache {
    pub(super) fn new(bytes_max: u64) -> Self {
        let weigh = |_key: &Key, stored: &Arc<StoredResponse>| {
            let headers: usize = stored.headers.values().map(|value| value.len() + 128).sum();
            u32::try_from(stored.body.len() + headers).unwrap_or(u32::MAX)
        };
        Self {
            vary: Cache::new(URLS_MAX),
            responses: Cache::builder().weigher(weigh).max_capacity(bytes_max).build(),
            fetches: Mutex::default(),
            hits: AtomicU64::new(0),
        }
    }

    /// Answers a request from the cache, or with `fetch`.
    pub(super) async fn respond<'f>(
        &self,
        mut request: Request,
        fetch: impl FnOnce(Request) -> Fetch<'f>,
    ) -> Result<Response, Problem> {
        if !may_use_cache(&request) {
            return fetch(request).await;
        }
        let url = url_key(&request);
        let headers = request.headers().clone();
        let mut expired = None;
        let mut guard = None;
        // The first wait may only reveal the `Vary` header, and the second fetches this request's variant.
        for may_wait in [true, true, false] {
            let vary = self.vary.get(&url);
            let Some(key) = variant_key(url, vary.as_deref().unwrap_or_default(), &headers) else { break };
            expired = self.responses.get(&key);
            if let Some(stored) = expired.as_ref().filter(|stored| stored.is_fresh()) {
                self.hits.fetch_add(1, Ordering::Relaxed);
                return Ok(stored.to_response(&headers));
            }
            let is_known = vary.is_some();
            // Waiting is pointless if each request must be revalidated.
            let is_reusable = expired.as_ref().is_none_or(|stored| stored.lifetime_s() > 0);
            if !may_wait || !is_reusable || (!is_known && has_credentials(&headers)) {
                break;
            }
            match self.begin_fetch(key) {
                Ok(begun) => {
                    guard = Some(begun);
                    break;
                }
                Err(mut other) if is_known => _ = other.changed().await,
                Err(mut other) => {
                    _ = tokio::time::timeout(UNKNOWN_URL_WAIT, other.changed()).await;
                    if !self.vary.contains_key(&url) {
                        break;
                    }
                }
            }
        }
        if self.vary.contains_key(&url) && guard.is_some() {
            // Other requests wait for this response, so a 304 for this client's copy would not do.
            request.headers_mut().remove(header::IF_NONE_MATCH);
            request.headers_mut().remove(header::IF_MODIFIED_SINCE);
        }
        let tag = expired.as_ref().and_then(|stored| stored.headers.get(header::ETAG).cloned());
        let expired = expired.filter(|_stored| tag.is_some());
        if let Some(tag) = tag {
            request.headers_mut().insert(header::IF_NONE_MATCH, tag);
        }
        let response = self.store(url, &headers, expired, fetch(request).await?).await;
        drop(guard);
        response
    }

    /// Registers a request, or returns the channel of the one that is already in flight.
    fn begin_fetch(&self, key: Key) -> Result<FetchGuard<'_>, watch::Receiver<()>> {
        let mut fetches = self.fetches.lock();
        if let Some(other) = fetches.get(&key) {
            return Err(other.clone());
        }
        let (sender, receiver) = watch::channel(());
        fetches.insert(key, receiver);
        Ok(FetchGuard { cache: self, key, _ended: sender })
    }

    /// Stores a full node's response if it can be shared, and returns the response for the client.
    async fn store(
        &self,
        url: Key,
        request: &HeaderMap,
        revalidated: Option<Arc<StoredResponse>>,
        response: Response,
    ) -> Result<Response, Problem> {
        let (parts, body) = response.into_parts();
        let (mut headers, body) = match revalidated {
            Some(old) if parts.status == StatusCode::NOT_MODIFIED => {
                let mut headers = old.headers.clone();
                headers.remove(header::AGE);
                headers.remove(header::WARNING);
                for name in [header::AGE, header::CACHE_CONTROL, header::DATE, header::WARNING] {
                    if let Some(value) = parts.headers.get(&name) {
                        headers.insert(name, value.clone());
                    }
                }
                (headers, old.body.clone())
            }
            _ if parts.status == StatusCode::OK && shared_lifetime_s(&parts.headers).is_some() => {
                let mut chunks = body.into_data_stream();
                let mut bytes = Vec::new();
                while let Some(chunk) = chunks.next().await {
                    bytes.extend_from_slice(&chunk.map_err(|_interrupted| Problem::new(kinds::NOT_HOME))?);
                    if bytes.len() > BODY_BYTES_MAX {
                        let start = stream::iter([Ok::<Bytes, axum::Error>(bytes.into())]);
                        return Ok(Response::from_parts(parts, Body::from_stream(start.chain(chunks))));
                    }
                }
                (parts.headers, Bytes::from(bytes.into_boxed_slice()))
            }
            _ => {
                if parts.status == StatusCode::OK && !has_credentials(request) {
                    // The URL is not public, so later requests should not wait for each other.
                    self.vary.invalidate(&url);
                }
                return Ok(Response::from_parts(parts, body));
            }
        };
        for name in PER_REQUEST_HEADERS {
            headers.remove(name);
        }
        // Copy the values, which would otherwise keep the stream's whole read buffer in memory.
        for value in headers.values_mut() {
            if let Ok(copy) = HeaderValue::from_bytes(value.as_bytes()) {
                *value = copy;
            }
        }
        let vary: Arc<[HeaderName]> =
            list_items(&headers, &header::VARY).iter().filter_map(|name| name.parse().ok()).collect();
        let stored = Arc::new(StoredResponse { headers, body, received: Instant::now() });
        if let Some(key) = variant_key(url, &vary, request) {
            self.responses.insert(key, Arc::clone(&stored));
            self.vary.insert(url, vary);
        }
        Ok(stored.to_response(request))
    }
}

impl StoredResponse {
    fn age_s(&self) -> u64 {
        let initial = self.headers.get(header::AGE).and_then(|age| age.to_str().ok()?.parse::<u64>().ok());
        self.received.elapsed().as_secs().saturating_add(initial.unwrap_or(0))
    }

    fn lifetime_s(&self) -> u64 {
        shared_lifetime_s(&self.headers).unwrap_or(0)
    }

    fn is_fresh(&self) -> bool {
        self.age_s() < self.lifetime_s()
    }

    /// Builds the response to a request with these headers: 304 if the client has this version.
    fn to_response(&self, request: &HeaderMap) -> Response {
        let tag = self.headers.get(header::ETAG).and_then(|tag| tag.to_str().ok());
        let is_current = tag.is_some_and(|tag| {
            let known = list_items(request, &header::IF_NONE_MATCH);
            known.iter().any(|known| known.trim_start_matches("W/") == tag.trim_start_matches("W/"))
        });
        let mut response =
            Response::new(if is_current { Body::empty() } else { Body::from(self.body.clone()) });
        *response.headers_mut() = self.headers.clone();
        response.headers_mut().insert(header::AGE, self.age_s().into());
        if is_current {
            *response.status_mut() = StatusCode::NOT_MODIFIED;
            response.headers_mut().remove(header::CONTENT_LENGTH);
        }
        response
    }
}

impl Drop for FetchGuard<'_> {
    fn drop(&mut self) {
        self.cache.fetches.lock().remove(&self.key);
    }
}

/// A request with a body could stall those that wait for it, by never sending that body. An authenticated API
/// client must read its own writes, for example to get the `ETag` for its next update.
fn may_use_cache(request: &Request) -> bool {
    request.method() == Method::GET
        && request.body().size_hint().upper() == Some(0)
        && !request.headers().contains_key(header::RANGE)
        && !request.headers().contains_key(header::AUTHORIZATION)
}

/// Returns how many seconds a shared cache may serve a response with these headers, or `None` if it is not stored.
fn shared_lifetime_s(headers: &HeaderMap) -> Option<u64> {
    let directives = list_items(headers, &header::CACHE_CONTROL);
    let has = |name: &str| directives.iter().any(|directive| directive.split('=').next() == Some(name));
    let seconds = |prefix: &str| {
        directives.iter().find_map(|directive| directive.strip_prefix(prefix)?.parse::<u64>().ok())
    };
    let is_shared = (has("public") || has("immutable"))
        && !(has("private") || has("no-store") || has("no-cache"))
        && !headers.contains_key(header::SET_COOKIE)
        && !list_items(headers, &header::VARY).contains(&"*")
        && !is_event_stream(headers);
    let lifetime_s = seconds("s-maxage=").or_else(|| seconds("max-age="))?;
    (is_shared && (lifetime_s > 0 || headers.contains_key(header::ETAG))).then_some(lifetime_s)
}

/// Returns the comma-separated items of all lines of a header.
fn list_items<'h>(headers: &'h HeaderMap, name: &HeaderName) -> Vec<&'h str> {
    let lines = headers.get_all(name).into_iter().filter_map(|line| line.to_str().ok());
    lines.flat_map(|line| line.split(',')).map(str::trim).collect()
}

fn url_key(request: &Request) -> Key {
    let host = request.headers().get(header::HOST);
    blake3::hash(format!("{host:?} {}", request.uri()).as_bytes())
}

/// Returns the key of the response that `vary` selects for a request, or `None` if that response depends on the
/// user's cookies. No response depends on the cookies of other sites.
fn variant_key(url: Key, vary: &[HeaderName], request: &HeaderMap) -> Option<Key> {
    let mut hasher = blake3::Hasher::new();
    hasher.update(url.as_bytes());
    for name in vary {
        // Header values contain neither of the separators.
        hasher.update(b"\n").update(name.as_str().as_bytes());
        if *name == header::COOKIE {
            if cookies::has_own_except(request, &[]) {
                return None;
            }
            continue;
        }
        for value in request.get_all(name) {
            hasher.update(b"\r").update(value.as_bytes());
        }
    }
    Some(hasher.finalize())
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt;

    use super::*;

    type Headers = &'static [(&'static str, &'static str)];

    /// A cache in front of a node that takes 10 ms and echoes `Accept-Language`.
    struct Fixture {
        cache: EdgeCache,
        response_headers: Headers,
        /// The status of each response of the node.
        fetched: Mutex<Vec<u16>>,
    }

    impl Fixture {
        fn new(response_headers: Headers) -> Self {
            Self { cache: EdgeCache::new(1 << 20), response_headers, fetched: Mutex::default() }
        }

        async fn get(&self, headers: Headers) -> (u16, Bytes) {
            let mut request = Request::new(Body::empty());
            for (name, value) in headers {
                request.headers_mut().append(*name, HeaderValue::from_static(value));
            }
            let response = self.cache.respond(request, |request| self.fetch(request).boxed()).await.unwrap();
            (response.status().as_u16(), axum::body::to_bytes(response.into_body(), 100).await.unwrap())
        }

        async fn fetch(&self, request: Request) -> Result<Response, Problem> {
            tokio::time::sleep(Duration::from_millis(10)).await;
            let status: u16 = if request.headers().contains_key(header::IF_NONE_MATCH) { 304 } else { 200 };
            self.fetched.lock().push(status);
            let mut response = axum::http::Response::builder().status(status);
            for (name, value) in self.response_headers {
                response = response.header(*name, *value);
            }
            let language = list_items(request.headers(), &header::ACCEPT_LANGUAGE).concat();
            Ok(response.body(Body::from(language)).unwrap())
        }
    }

    #[tokio::test(start_paused = true)]
    async fn misses_are_coalesced_per_variant_and_revalidated() {
        let edge = Fixture::new(&[
            ("cache-control", "public, max-age=0, s-maxage=5"),
            ("vary", "Accept-Language, cookie"),
            ("etag", "\"1\""),
        ]);
        let german: Headers = &[("accept-language", "de")];
        let french: Headers = &[("accept-language", "fr")];
        let responses =
            futures_util::future::join_all([german, french, german, french].map(|of| edge.get(of))).await;
        let bodies: Vec<Bytes> = responses.into_iter().map(|(_status, body)| body).collect();
        assert_eq!(bodies, ["de", "fr", "de", "fr"]);
        assert_eq!(edge.get(&[("accept-language", "de"), ("if-none-match", "W/\"1\"")]).await.0, 304);
        assert_eq!(edge.get(&[("accept-language", "de"), ("cookie", "_ga=1")]).await.1, "de");
        assert_eq!(*edge.fetched.lock(), [200, 200]);

        tokio::time::sleep(Duration::from_secs(5)).await;
        for _again in 0..2 {
            assert_eq!(edge.get(german).await, (200, Bytes::from("de")));
            edge.get(&[("accept-language", "de"), ("cookie", "a=b; marquee_guest=c")]).await;
        }
        assert_eq!(*edge.fetched.lock(), [200, 200, 304, 200, 200]);
        assert!(edge.cache.fetches.lock().is_empty());
    }

    #[tokio::test(start_paused = true)]
    async fn a_counted_page_is_revalidated_for_each_visitor_without_waiting() {
        let edge =
            Fixture::new(&[("cache-control", "public, max-age=0, must-revalidate"), ("etag", "\"1\"")]);
        let german: Headers = &[("accept-language", "de")];
        edge.get(german).await;
        let started = Instant::now();
        let (first, second) = tokio::join!(edge.get(german), edge.get(german));
        assert_eq!([first, second], [(200, Bytes::from("de")), (200, Bytes::from("de"))]);
        assert_eq!(*edge.fetched.lock(), [200, 304, 304]);
        assert!(started.elapsed() < Duration::from_millis(20));
    }

    #[test]
    fn requests_with_a_body_or_authorization_bypass_the_cache() {
        let mut request = Request::new(Body::empty());
        assert!(may_use_cache(&request));
        request.headers_mut().insert(header::AUTHORIZATION, HeaderValue::from_static("Bearer a"));
        assert!(!may_use_cache(&request));
        let endless = Body::from_stream(stream::pending::<Result<Bytes, axum::Error>>());
        assert!(!may_use_cache(&Request::new(endless)) && !may_use_cache(&Request::new(Body::from("a"))));
    }

    #[tokio::test(start_paused = true)]
    async fn only_public_responses_are_stored() {
        let cases: [(Headers, usize); 7] = [
            (&[("cache-control", "public, max-age=5")], 1),
            (&[("cache-control", "max-age=5, immutable")], 1),
            (&[("cache-control", "max-age=5")], 2),
            (&[("cache-control", "private, max-age=5, immutable")], 2),
            (&[("cache-control", "public, max-age=5"), ("set-cookie", "a=b")], 2),
            (&[("cache-control", "public, max-age=5"), ("vary", "*")], 2),
            (&[("cache-control", "public, max-age=5"), ("vary", "cookie")], 2),
        ];
        for (headers, fetches) in cases {
            let edge = Fixture::new(headers);
            edge.get(&[("cookie", "a=b; marquee_guest=c")]).await;
            edge.get(&[("cookie", "a=b; marquee_guest=c")]).await;
            assert_eq!(edge.fetched.lock().len(), fetches, "{headers:?}");
        }
    }
}
