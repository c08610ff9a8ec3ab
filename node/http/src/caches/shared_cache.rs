//! Public responses that shared caches may store briefly.
//!
//! Each response has an `ETag`. Encoded catalog lists are also cached here until the catalog changes, but
//! only for a few seconds, because the next performance depends on the current time.

use std::sync::Arc;

use axum::http::{HeaderMap, HeaderName, HeaderValue, Uri, header};
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use marquee_services::problem::Problem;
use moka::sync::Cache;
use serde::Serialize;

use crate::App;
use crate::extract::{ETag, IfNoneMatch};
use crate::responses::precompressed::CachedBody;

/// Maximum total size of one cache of lists or pages.
pub const CACHE_BYTES_MAX: u64 = 32 << 20;
/// Maximum time that a list is cached while the catalog is unchanged.
pub const LIST_TTL_MS: u64 = 5_000;

/// Fresh for five seconds; a cache may then serve it for 30 more seconds while it revalidates.
pub(crate) const SHORT_CACHE_CONTROL: HeaderValue =
    HeaderValue::from_static("public, max-age=5, stale-while-revalidate=30");

const PRIVATE_CACHE_CONTROL: HeaderValue = HeaderValue::from_static("private, no-store");
/// The headers of a JSON response that no cache may store.
pub const PRIVATE_JSON_HEADERS: [(HeaderName, HeaderValue); 2] = [
    (header::CONTENT_TYPE, HeaderValue::from_static("application/json")),
    (header::CACHE_CONTROL, PRIVATE_CACHE_CONTROL),
];

/// Builds a cacheable response for a versioned resource.
pub fn versioned_response<T: Serialize>(
    has: &IfNoneMatch,
    version: u64,
    body: &T,
) -> Result<Response, Problem> {
    let bytes = encode_json(body)?;
    let tag = ETag::from_version_and_body(version, &bytes);
    Ok(public_response(has, &tag, bytes))
}

/// Builds a cacheable response for unversioned data.
pub fn unversioned_response<T: Serialize>(has: &IfNoneMatch, body: &T) -> Result<Response, Problem> {
    let bytes = encode_json(body)?;
    let tag = ETag::from_parts(&[&bytes]);
    Ok(public_response(has, &tag, bytes))
}

/// Cache of encoded and compressed lists, keyed by URL, catalog generation and time slot.
#[derive(Clone)]
pub struct ListCache(Cache<(String, u64, u64), Arc<CachedBody>>);

impl Default for ListCache {
    /// Creates an empty cache, which is bounded by the total size of its lists.
    fn default() -> Self {
        let weigh = |key: &(String, u64, u64), list: &Arc<CachedBody>| {
            u32::try_from(key.0.len() + 256).unwrap_or(u32::MAX).saturating_add(list.cache_weight())
        };
        Self(Cache::builder().weigher(weigh).max_capacity(CACHE_BYTES_MAX).build())
    }
}

impl ListCache {
    /// Returns the cached list for this URL, calling `make` on a miss.
    pub async fn get_or_build<T: Serialize>(
        &self,
        app: &App,
        uri: &Uri,
        client: &HeaderMap,
        make: impl FnOnce() -> Result<T, Problem>,
    ) -> Result<Response, Problem> {
        let generation = app.replica.catalog_cache().read().generation();
        self.get_or_build_async(app, generation, uri, client, async move { make() }).await
    }

    /// Like `get_or_build`, for a list that is built asynchronously. `generation` must increase whenever the
    /// result may change.
    pub async fn get_or_build_async<T: Serialize>(
        &self,
        app: &App,
        generation: u64,
        uri: &Uri,
        client: &HeaderMap,
        make: impl Future<Output = Result<T, Problem>>,
    ) -> Result<Response, Problem> {
        let address = uri.path_and_query().map_or_else(String::new, ToString::to_string);
        let list = self.load(app, generation, address, make).await?;
        list.respond(&IfNoneMatch::from_headers(client), client, SHORT_CACHE_CONTROL).await
    }

    /// Like `get_or_build_async`, for a list that also depends on the caller. Other caches must not store it.
    /// `key` must cover every input, and must not start with `/`.
    pub async fn get_or_build_private<T: Serialize>(
        &self,
        app: &App,
        generation: u64,
        key: String,
        client: &HeaderMap,
        make: impl Future<Output = Result<T, Problem>>,
    ) -> Result<Response, Problem> {
        let list = self.load(app, generation, key, make).await?;
        list.respond(&IfNoneMatch::from_headers(client), client, PRIVATE_CACHE_CONTROL).await
    }

    async fn load<T: Serialize>(
        &self,
        app: &App,
        generation: u64,
        key: String,
        make: impl Future<Output = Result<T, Problem>>,
    ) -> Result<Arc<CachedBody>, Problem> {
        let key = (key, generation, app.now_ms() / LIST_TTL_MS);
        if let Some(list) = self.0.get(&key) {
            return Ok(list);
        }
        let bytes = encode_json(&make.await?)?;
        let list = Arc::new(CachedBody::new(ETag::from_parts(&[&bytes]), bytes).with_default_level());
        self.0.insert(key, Arc::clone(&list));
        Ok(list)
    }
}

/// Builds a private response that must not be cached.
pub fn private_response<T: Serialize>(body: &T) -> Result<Response, Problem> {
    Ok((PRIVATE_JSON_HEADERS, encode_json(body)?).into_response())
}

/// Serializes a response body. A failure becomes an internal error.
pub fn encode_json<T: Serialize>(body: &T) -> Result<Bytes, Problem> {
    serde_json::to_vec(body).map(Bytes::from).map_err(|error| Problem::internal(&error))
}

fn public_response(has: &IfNoneMatch, tag: &ETag, bytes: Bytes) -> Response {
    let mut response =
        has.respond(tag, || ([(header::CONTENT_TYPE, "application/json")], bytes).into_response());
    response.headers_mut().insert(header::CACHE_CONTROL, SHORT_CACHE_CONTROL);
    response
}
