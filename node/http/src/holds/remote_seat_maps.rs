//! Coalesces requests for seat maps whose leader is on another node.
//!
//! During an on-sale, thousands of clients request the same map from one node. Each client gets a map that
//! was fetched after its request arrived, so the map includes the client's own earlier changes. Clients that
//! arrive during a fetch all share the next fetch. The leader therefore serves one request at a time per map
//! and node, whatever the number of clients. If the leader is unreachable, the last map is returned with an
//! `Age` header. A failed fetch answers all clients that waited for it, and until a fetch succeeds again, only
//! the client that makes the next attempt waits.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use axum::body::Body;
use axum::http::{HeaderMap, HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use http_body_util::BodyExt;
use marquee_ledger::PerformanceId;
use marquee_services::problem::{Problem, kinds};
use moka::sync::Cache;
use tokio::sync::Mutex;
use tokio::time::Instant;

use crate::extract::DraftAccess;
use crate::pipeline::dispatch::{STALE_WARNING, WARNING_HEADER};

/// Maximum total size of the cached maps.
const CACHE_BYTES_MAX: u64 = 64 << 20;
/// Approximate maximum number of per-performance fetch locks that are cached.
const FETCH_LOCKS_MAX: u64 = 10_000;
/// Maximum size of one map. A larger response fails with 502.
const MAP_BYTES_MAX: usize = 32 << 20;
/// The `Retry-After` time for clients whose shared fetch failed.
const RETRY_AFTER: Duration = Duration::from_secs(1);

type CacheKey = (PerformanceId, bool);

/// Cache and request coalescing for seat maps from remote leaders.
pub struct RemoteSeatMapCache {
    /// Each lock is held during a fetch, and holds the time at which a fetch last failed.
    turns: Cache<CacheKey, Arc<Mutex<Option<Instant>>>>,
    latest: Cache<CacheKey, Arc<CachedSeatMap>>,
}

/// A cached seat map response from the leader.
struct CachedSeatMap {
    asked_at: Instant,
    headers: HeaderMap,
    body: Bytes,
    /// Whether a later fetch found the leader unavailable.
    is_stale: AtomicBool,
}

impl Default for RemoteSeatMapCache {
    fn default() -> Self {
        let bytes =
            |_key: &CacheKey, kept: &Arc<CachedSeatMap>| u32::try_from(kept.body.len()).unwrap_or(u32::MAX);
        Self {
            turns: Cache::new(FETCH_LOCKS_MAX),
            latest: Cache::builder().weigher(bytes).max_capacity(CACHE_BYTES_MAX).build(),
        }
    }
}

impl RemoteSeatMapCache {
    /// Returns a seat map that was fetched from the leader, by calling `ask`, after this call began. If the
    /// leader is unavailable, returns the last cached map.
    pub async fn get<F>(
        &self,
        performance: PerformanceId,
        client: &HeaderMap,
        ask: impl FnOnce(HeaderMap) -> F,
    ) -> Response
    where
        F: Future<Output = Response>,
    {
        let came_at = Instant::now();
        let is_gzip = accepts_gzip(client);
        let key = (performance, is_gzip);
        let turn = self.turns.get_with(key, Arc::default);
        let mut failed_at = if let Ok(free) = turn.try_lock() {
            free
        } else if let Some(kept) = self.latest.get(&key).filter(|kept| kept.is_stale.load(Ordering::Relaxed))
        {
            return kept.to_stale_response(client);
        } else {
            turn.lock().await
        };
        if let Some(kept) = self.latest.get(&key).filter(|kept| kept.asked_at >= came_at) {
            return kept.to_response(client);
        }
        if failed_at.is_some_and(|failed_at| failed_at > came_at) {
            let unavailable = || Problem::new(kinds::NOT_HOME).retry_after(RETRY_AFTER).into_response();
            return self.stale(performance, client).unwrap_or_else(unavailable);
        }
        let asked_at = Instant::now();
        let mut headers = client.clone();
        headers.remove(header::IF_NONE_MATCH);
        let coding = if is_gzip { "gzip" } else { "identity" };
        headers.insert(header::ACCEPT_ENCODING, HeaderValue::from_static(coding));
        let answer = ask(headers).await;
        if answer.status() == StatusCode::SERVICE_UNAVAILABLE {
            *failed_at = Some(Instant::now());
            let Some(kept) = self.latest.get(&key) else { return answer };
            kept.is_stale.store(true, Ordering::Relaxed);
            return kept.to_stale_response(client);
        }
        let is_draft = answer
            .headers()
            .get(header::CACHE_CONTROL)
            .is_some_and(|kept| kept == DraftAccess::CACHE_CONTROL);
        if answer.status() != StatusCode::OK || is_draft {
            // The leader is back, so clients must wait for its responses again.
            if let Some(kept) = self.latest.get(&key) {
                kept.is_stale.store(false, Ordering::Relaxed);
            }
            return answer;
        }
        let (head, body) = answer.into_parts();
        let body = match http_body_util::Limited::new(body, MAP_BYTES_MAX).collect().await {
            Ok(body) => body.to_bytes(),
            Err(_broken) => {
                let mut broken = Response::new(Body::empty());
                *broken.status_mut() = StatusCode::BAD_GATEWAY;
                return broken;
            }
        };
        let kept = Arc::new(CachedSeatMap {
            asked_at,
            headers: head.headers,
            body,
            is_stale: AtomicBool::new(false),
        });
        self.latest.insert(key, Arc::clone(&kept));
        kept.to_response(client)
    }

    /// Returns the last cached map, marked as stale, without contacting the leader.
    pub(crate) fn stale(&self, performance: PerformanceId, client: &HeaderMap) -> Option<Response> {
        self.latest.get(&(performance, accepts_gzip(client))).map(|kept| kept.to_stale_response(client))
    }
}

fn accepts_gzip(client: &HeaderMap) -> bool {
    let encodings = client.get(header::ACCEPT_ENCODING);
    encodings.is_some_and(|list| list.to_str().is_ok_and(|list| list.contains("gzip")))
}

impl CachedSeatMap {
    fn to_response(&self, client: &HeaderMap) -> Response {
        let tag = self.headers.get(header::ETAG);
        let known = client.get_all(header::IF_NONE_MATCH).iter().filter_map(|tags| tags.to_str().ok());
        let mut known = known.flat_map(|tags| tags.split(',')).map(str::trim);
        let is_known =
            tag.and_then(|tag| tag.to_str().ok()).is_some_and(|tag| known.any(|known| known == tag));
        let mut response = Response::new(if is_known { Body::empty() } else { self.body.clone().into() });
        *response.headers_mut() = self.headers.clone();
        if is_known {
            *response.status_mut() = StatusCode::NOT_MODIFIED;
            for name in [header::CONTENT_LENGTH, header::CONTENT_ENCODING, header::CONTENT_TYPE] {
                response.headers_mut().remove(name);
            }
        }
        response
    }

    fn to_stale_response(&self, client: &HeaderMap) -> Response {
        let mut response = self.to_response(client);
        let headers = response.headers_mut();
        headers.insert(WARNING_HEADER, STALE_WARNING);
        headers.insert(header::AGE, self.asked_at.elapsed().as_secs().into());
        response
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::AtomicU32;

    use super::*;

    /// Simulates a slow leader that numbers its responses.
    async fn slow_leader_response(asked: &AtomicU32) -> Response {
        tokio::time::sleep(Duration::from_millis(100)).await;
        let number = asked.fetch_add(1, Ordering::Relaxed) + 1;
        let mut response = Response::new(Body::from(number.to_string()));
        let tag = HeaderValue::from_str(&format!("\"{number}\"")).unwrap();
        response.headers_mut().insert(header::ETAG, tag);
        response
    }

    async fn body_text(response: Response) -> String {
        let body = response.into_body().collect().await.unwrap().to_bytes();
        String::from_utf8(body.to_vec()).unwrap()
    }

    #[tokio::test(start_paused = true)]
    async fn concurrent_requests_share_a_fetch_that_starts_after_they_arrive() {
        let maps = RemoteSeatMapCache::default();
        let asked = AtomicU32::new(0);
        let id = PerformanceId(7);
        let none = HeaderMap::new();
        let first = async { body_text(maps.get(id, &none, |_| slow_leader_response(&asked)).await).await };
        let later = (0..50).map(|_| async {
            // The first fetch is in flight and may miss these clients' latest changes.
            tokio::time::sleep(Duration::from_millis(50)).await;
            body_text(maps.get(id, &none, |_| slow_leader_response(&asked)).await).await
        });
        let (first, later) = tokio::join!(first, futures_util::future::join_all(later));
        assert_eq!(first, "1");
        assert!(later.iter().all(|answer| answer == "2"), "{later:?}");
        assert_eq!(asked.load(Ordering::Relaxed), 2);
    }

    #[tokio::test(start_paused = true)]
    async fn matching_etag_gives_304_and_unavailable_leader_gives_stale_map() {
        let maps = RemoteSeatMapCache::default();
        let asked = AtomicU32::new(0);
        let id = PerformanceId(7);
        let mut client = HeaderMap::new();
        maps.get(id, &client, |_| slow_leader_response(&asked)).await;
        client.insert(header::IF_NONE_MATCH, HeaderValue::from_static("\"0\", \"2\""));
        let answer = maps.get(id, &client, |_| slow_leader_response(&asked)).await;
        assert_eq!(answer.status(), StatusCode::NOT_MODIFIED);
        tokio::time::sleep(Duration::from_secs(9)).await;
        client.clear();
        let nobody = |_headers| async {
            let mut response = Response::new(Body::empty());
            *response.status_mut() = StatusCode::SERVICE_UNAVAILABLE;
            response
        };
        let answer = maps.get(id, &client, nobody).await;
        assert_eq!(answer.status(), StatusCode::OK);
        assert_eq!(answer.headers()[header::AGE], "9");
        assert_eq!(
            (answer.headers()[WARNING_HEADER].clone(), body_text(answer).await),
            (STALE_WARNING, "2".to_owned())
        );
    }

    /// Simulates a leader that times out.
    async fn unreachable_leader(asked: &AtomicU32) -> Response {
        asked.fetch_add(1, Ordering::Relaxed);
        tokio::time::sleep(Duration::from_secs(6)).await;
        StatusCode::SERVICE_UNAVAILABLE.into_response()
    }

    #[tokio::test(start_paused = true)]
    async fn waiting_clients_share_a_failed_fetch_and_later_ones_do_not_wait() {
        let maps = RemoteSeatMapCache::default();
        let asked = AtomicU32::new(0);
        let id = PerformanceId(7);
        let none = HeaderMap::new();
        // Returns the status and the virtual seconds waited by each of three simultaneous clients.
        let crowd = || {
            futures_util::future::join_all((0..3).map(|_| async {
                let began = Instant::now();
                let response = maps.get(id, &none, |_| unreachable_leader(&asked)).await;
                (response.status().as_u16(), began.elapsed().as_secs())
            }))
        };
        assert_eq!(crowd().await, [(503, 6); 3]);
        maps.get(id, &none, |_| slow_leader_response(&asked)).await;
        assert_eq!(crowd().await, [(200, 6); 3]);
        assert_eq!(crowd().await, [(200, 6), (200, 0), (200, 0)]);
        assert_eq!(asked.load(Ordering::Relaxed), 4);
    }
}
