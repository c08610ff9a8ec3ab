//! Cache of serialized hall layouts.
//!
//! A seat map version is immutable, so the `ETag` can be checked before anything is read. Serializing a
//! stadium takes a quarter of a second and many megabytes, so concurrency is limited and waiting requests
//! share the result.

use std::sync::Arc;

use axum::http::{HeaderMap, HeaderName, HeaderValue, header};
use axum::response::{IntoResponse, Response};
use marquee_ledger::HallId;
use marquee_state::catalog::SeatMap;
use moka::sync::Cache;
use tokio::sync::Semaphore;

use super::extract::{ETag, IfNoneMatch};
use super::halls::{HallBody, blocking};
use super::problem::Problem;
use super::shared_cache::FOR_A_MOMENT;
use super::written::Written;
use super::{App, kinds};

/// Maximum number of halls serialized concurrently.
const AT_ONCE: usize = 2;
/// Cache capacity in bytes. The largest possible hall takes a third of it.
const KEPT_BYTES_MAX: u64 = 64 << 20;

/// The output format of a hall.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum Form {
    /// The author's original drawing, if it was stored.
    Drawn,
    /// Every seat listed individually.
    Traced,
    /// A pretix seating plan.
    Pretix,
}

/// A newly serialized hall.
pub(crate) struct Draft {
    pub(crate) json: Vec<u8>,
    /// An additional response header.
    pub(crate) said: Option<(HeaderName, HeaderValue)>,
}

impl From<Vec<u8>> for Draft {
    fn from(json: Vec<u8>) -> Self {
        Self { json, said: None }
    }
}

/// Hall id, hall version, seat map version and output format.
type Key = (HallId, u64, u32, Form);

/// Cache of serialized hall layouts.
pub struct DrawnHalls {
    permits: Semaphore,
    written: Cache<Key, Arc<Written>>,
}

impl Default for DrawnHalls {
    fn default() -> Self {
        let weigh = |_key: &Key, written: &Arc<Written>| written.weight();
        Self {
            permits: Semaphore::new(AT_ONCE),
            written: Cache::builder().weigher(weigh).max_capacity(KEPT_BYTES_MAX).build(),
        }
    }
}

impl DrawnHalls {
    /// Returns a hall's seat map, serialized by `write` from the map and the hall's name. Uses the latest
    /// seat map unless a version is given. The `ETag` carries the hall's version.
    pub(crate) async fn answer(
        app: App,
        id: HallId,
        (version, form): (Option<u32>, Form),
        (has, client): (IfNoneMatch, HeaderMap),
        write: impl FnOnce(&SeatMap, &str) -> serde_json::Result<Draft> + Send + 'static,
    ) -> Result<Response, Problem> {
        let hall = HallBody::of(&app, id)?;
        let version = version.unwrap_or(hall.seat_map_version);
        if !(1..=hall.seat_map_version).contains(&version) {
            return Err(Problem::new(kinds::UNKNOWN_SEAT_MAP));
        }
        // Another software version may serialize the hall differently.
        let tag = format!("{form:?} {version} {}", env!("CARGO_PKG_VERSION"));
        let tag = ETag::of_version(hall.version, tag.as_bytes());
        if has.has(&tag) {
            return Ok(([(header::CACHE_CONTROL, FOR_A_MOMENT)], has.answer(&tag, || ())).into_response());
        }
        let (replica, key) = (app.replica.clone(), (id, hall.version, version, form));
        // Serialization is slow, so run it on the blocking pool.
        let write = blocking(move || {
            let map = replica.seat_map(id, version)?.ok_or_else(|| Problem::new(kinds::UNKNOWN_SEAT_MAP))?;
            write(&map, &hall.name).map_err(|error| Problem::internal(&error))
        });
        // Spawn a task, so that the result is still computed and cached if the client disconnects.
        let halls = app.clone();
        let written = tokio::spawn(async move { halls.drawn_halls.written(key, tag, write).await });
        let written = written.await.map_err(|error| Problem::internal(&error))??;
        written.answer(&has, &client, FOR_A_MOMENT).await
    }

    async fn written(
        &self,
        key: Key,
        tag: ETag,
        write: impl Future<Output = Result<Draft, Problem>>,
    ) -> Result<Arc<Written>, Problem> {
        if let Some(known) = self.written.get(&key) {
            return Ok(known);
        }
        let _permit = self.permits.acquire().await.map_err(|closed| Problem::internal(&closed))?;
        // An earlier request may have filled the cache while this one waited.
        if let Some(known) = self.written.get(&key) {
            return Ok(known);
        }
        let Draft { json, said } = write.await?;
        let written = Arc::new(Written::new(tag, json.into()).saying(said));
        self.written.insert(key, Arc::clone(&written));
        Ok(written)
    }
}
