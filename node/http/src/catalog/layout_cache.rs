//! Cache of serialized hall layouts.
//!
//! A seat map version is immutable, so the `ETag` can be checked before anything is read. Serializing a
//! stadium takes a quarter of a second and many megabytes, so concurrency is limited and waiting requests
//! share the result.

use std::sync::Arc;

use axum::http::{HeaderMap, HeaderName, HeaderValue, header};
use axum::response::{IntoResponse, Response};
use marquee_ledger::HallId;
use marquee_services::problem::{Problem, kinds};
use marquee_state::catalog::SeatMap;
use moka::sync::Cache;
use tokio::sync::Semaphore;

use crate::App;
use crate::caches::shared_cache::SHORT_CACHE_CONTROL;
use crate::catalog::hall_body::{HallBody, run_blocking};
use crate::extract::{ETag, IfNoneMatch};
use crate::responses::precompressed::CachedBody;

/// Maximum number of halls serialized concurrently.
const MAX_CONCURRENT_ENCODES: usize = 2;
/// Cache capacity in bytes. The largest possible hall takes a third of it.
const CACHE_BYTES_MAX: u64 = 64 << 20;

/// The output format of a hall.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum LayoutFormat {
    /// The author's original drawing, if it was stored.
    Drawn,
    /// Every seat listed individually.
    Traced,
    /// A pretix seating plan.
    Pretix,
}

/// A newly serialized hall.
pub struct SerializedLayout {
    /// The uncompressed response body.
    pub json: Vec<u8>,
    /// An additional response header.
    pub said: Option<(HeaderName, HeaderValue)>,
}

impl From<Vec<u8>> for SerializedLayout {
    fn from(json: Vec<u8>) -> Self {
        Self { json, said: None }
    }
}

/// Hall id, hall version, seat map version and output format.
type CacheKey = (HallId, u64, u32, LayoutFormat);

/// Cache of serialized hall layouts.
pub struct HallLayoutCache {
    permits: Semaphore,
    written: Cache<CacheKey, Arc<CachedBody>>,
}

impl Default for HallLayoutCache {
    fn default() -> Self {
        let weigh = |_key: &CacheKey, written: &Arc<CachedBody>| written.cache_weight();
        Self {
            permits: Semaphore::new(MAX_CONCURRENT_ENCODES),
            written: Cache::builder().weigher(weigh).max_capacity(CACHE_BYTES_MAX).build(),
        }
    }
}

impl HallLayoutCache {
    /// Returns a hall's seat map, serialized by `write` from the map and the hall's name. Uses the latest
    /// seat map unless a version is given. The `ETag` carries the hall's version.
    pub async fn respond(
        app: App,
        id: HallId,
        (version, form): (Option<u32>, LayoutFormat),
        (has, client): (IfNoneMatch, HeaderMap),
        write: impl FnOnce(&SeatMap, &str) -> serde_json::Result<SerializedLayout> + Send + 'static,
    ) -> Result<Response, Problem> {
        let hall = HallBody::load(&app, id)?;
        let version = version.unwrap_or(hall.seat_map_version);
        if !(1..=hall.seat_map_version).contains(&version) {
            return Err(Problem::new(kinds::UNKNOWN_SEAT_MAP));
        }
        // Another software version may serialize the hall differently.
        let tag = format!("{form:?} {version} {}", env!("CARGO_PKG_VERSION"));
        let tag = ETag::from_version_and_body(hall.version, tag.as_bytes());
        if has.matches(&tag) {
            return Ok(
                ([(header::CACHE_CONTROL, SHORT_CACHE_CONTROL)], has.respond(&tag, || ())).into_response()
            );
        }
        let replica = app.replica.clone();
        let key = (id, hall.version, version, form);
        // Serialization is slow, so run it on the blocking pool.
        let write = run_blocking(move || {
            let map = replica.seat_map(id, version)?.ok_or_else(|| Problem::new(kinds::UNKNOWN_SEAT_MAP))?;
            write(&map, &hall.name).map_err(|error| Problem::internal(&error))
        });
        // Spawn a task, so that the result is still computed and cached if the client disconnects.
        let halls = app.clone();
        let written = tokio::spawn(async move { halls.drawn_halls.get_or_serialize(key, tag, write).await });
        let written = written.await.map_err(|error| Problem::internal(&error))??;
        written.respond(&has, &client, SHORT_CACHE_CONTROL).await
    }

    async fn get_or_serialize(
        &self,
        key: CacheKey,
        tag: ETag,
        write: impl Future<Output = Result<SerializedLayout, Problem>>,
    ) -> Result<Arc<CachedBody>, Problem> {
        if let Some(known) = self.written.get(&key) {
            return Ok(known);
        }
        let _permit = self.permits.acquire().await.map_err(|closed| Problem::internal(&closed))?;
        // An earlier request may have filled the cache while this one waited.
        if let Some(known) = self.written.get(&key) {
            return Ok(known);
        }
        let SerializedLayout { json, said } = write.await?;
        let written = Arc::new(CachedBody::new(tag, json.into()).with_header(said));
        self.written.insert(key, Arc::clone(&written));
        Ok(written)
    }
}
