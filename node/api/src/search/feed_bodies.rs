//! Caches compressed feeds, because encoding one costs more than all its other steps on a repeated request.
//!
//! The key identifies the recommendations themselves, and not a caller. An entry therefore needs no invalidation,
//! and reaches only callers who have just been given the same recommendations.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use axum::http::{HeaderValue, header};
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use marquee_cluster::availability::PublicAvailability;
use marquee_http::App;
use marquee_http::caches::shared_cache::{CACHE_BYTES_MAX, LIST_TTL_MS, PRIVATE_JSON_HEADERS, encode_json};
use marquee_http::responses::compression::Encoder;
use marquee_services::problem::Problem;
use marquee_services::search::feed::Recommendations;
use moka::sync::Cache;

use super::recommendations::FeedBody;

const IDLE_TIMEOUT: Duration = Duration::from_secs(60);

/// The revision of the recommendations, and the source of their location.
type Key = (u64, Option<&'static str>);
/// The parts of an item that change without a new revision: its availability and price range.
type Figures = (PublicAvailability, Option<(i64, i64)>);

#[derive(Clone)]
pub(super) struct FeedBodies(Cache<Key, Arc<CompressedFeed>>);

struct CompressedFeed {
    gzip: Bytes,
    /// The last time at which the figures were current.
    checked_ms: AtomicU64,
    figures: Vec<Figures>,
}

impl FeedBodies {
    pub(super) fn new() -> Self {
        let weigh = |_key: &Key, feed: &Arc<CompressedFeed>| {
            u32::try_from(512 + feed.gzip.len() + size_of_val(feed.figures.as_slice())).unwrap_or(u32::MAX)
        };
        Self(Cache::builder().weigher(weigh).max_capacity(CACHE_BYTES_MAX).time_to_idle(IDLE_TIMEOUT).build())
    }

    /// Responds with gzip. Availability and prices are at most as old as those of a list.
    pub(super) fn respond(&self, app: &App, feed: Recommendations) -> Result<Response, Problem> {
        let key = (feed.revision, feed.near.map(|(_point, by)| by));
        let now_ms = app.now_ms();
        let cached = self.0.get(&key);
        if let Some(cached) = &cached
            && now_ms.abs_diff(cached.checked_ms.load(Ordering::Relaxed)) < LIST_TTL_MS
        {
            return Ok(gzip_response(cached.gzip.clone()));
        }
        let figures = read_figures(app, &feed);
        if let Some(cached) = cached.filter(|cached| cached.figures == figures) {
            cached.checked_ms.store(now_ms, Ordering::Relaxed);
            return Ok(gzip_response(cached.gzip.clone()));
        }
        let json = encode_json(&FeedBody::new(app, feed))?;
        let Some(gzip) = Encoder::JsonGzip.compress(&json) else {
            return Ok((PRIVATE_JSON_HEADERS, json).into_response());
        };
        // The compressor's buffer is as large as the JSON, so the cache keeps only its content.
        let gzip = Bytes::copy_from_slice(&gzip);
        let checked_ms = AtomicU64::new(now_ms);
        self.0.insert(key, Arc::new(CompressedFeed { gzip: gzip.clone(), checked_ms, figures }));
        Ok(gzip_response(gzip))
    }
}

fn read_figures(app: &App, feed: &Recommendations) -> Vec<Figures> {
    let catalog = app.replica.catalog_cache().read();
    let spread = &app.replica.context().spread;
    let now_ms = app.now_ms();
    let performances = feed.picked.iter().map(|picked| &picked.performance);
    performances
        .map(|shown| {
            (spread.public_availability(shown, now_ms), catalog.with_open_tiers(shown).price_range(now_ms))
        })
        .collect()
}

fn gzip_response(gzip: Bytes) -> Response {
    let encoding = [
        (header::CONTENT_ENCODING, HeaderValue::from_static("gzip")),
        (header::VARY, HeaderValue::from_static("accept-encoding")),
    ];
    (PRIVATE_JSON_HEADERS, encoding, gzip).into_response()
}
