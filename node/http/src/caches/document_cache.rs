//! Large public documents that are rendered and compressed once for each `ETag`.

use std::sync::Arc;
use std::time::Duration;

use axum::body::Body;
use axum::http::{HeaderMap, HeaderValue};
use axum::response::Response;
use marquee_compile_once::compile_once;
use marquee_services::problem::Problem;
use moka::future::Cache;
use moka::policy::EvictionPolicy;
use tokio::sync::Semaphore;

use crate::caches::shared_cache::CACHE_BYTES_MAX;
use crate::extract::{ETag, IfNoneMatch};
use crate::responses::precompressed::CachedBody;

/// Bounds the memory of documents that are not yet in the cache.
const CONCURRENT_RENDERS_MAX: usize = 2;
const IDLE_TIMEOUT: Duration = Duration::from_secs(3_600);

/// Documents of one media type, limited in total size.
pub struct DocumentCache {
    content_type: &'static str,
    cache_control: &'static str,
    documents: Cache<HeaderValue, Arc<CachedBody>>,
    render_permits: Semaphore,
}

impl DocumentCache {
    /// Creates a cache whose responses have these header values.
    #[must_use]
    pub fn new(content_type: &'static str, cache_control: &'static str) -> Self {
        let weigh =
            |_tag: &HeaderValue, document: &Arc<CachedBody>| document.cache_weight().saturating_add(512);
        let cache = Cache::builder().eviction_policy(EvictionPolicy::lru()).time_to_idle(IDLE_TIMEOUT);
        let documents = cache.weigher(weigh).max_capacity(CACHE_BYTES_MAX).build();
        Self {
            content_type,
            cache_control,
            documents,
            render_permits: Semaphore::new(CONCURRENT_RENDERS_MAX),
        }
    }

    /// Responds with the document that `tag` identifies. The streamed `body` is read only on a miss, and the caller
    /// must bound its size.
    ///
    /// # Errors
    /// If rendering or compressing fails.
    #[compile_once]
    pub async fn respond(&self, tag: ETag, body: Body, request: &HeaderMap) -> Result<Response, Problem> {
        let key = tag.to_header_value();
        let render = async move {
            let _permit = self.render_permits.acquire().await;
            let bytes = axum::body::to_bytes(body, usize::MAX).await;
            bytes.map(|bytes| Arc::new(CachedBody::new(tag, bytes).with_content_type(self.content_type)))
        };
        let document =
            self.documents.try_get_with(key, render).await.map_err(|error| Problem::internal(&*error))?;
        let cache_control = HeaderValue::from_static(self.cache_control);
        document.respond(&IfNoneMatch::from_headers(request), request, cache_control).await
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_document_is_rendered_once_per_tag() {
        let cache = DocumentCache::new("text/plain", "public");
        for (tag, body, expected) in [("a", "one", "one"), ("a", "two", "one"), ("b", "three", "three")] {
            let tag = ETag::from_parts(&[tag.as_bytes()]);
            let response = cache.respond(tag, Body::from(body), &HeaderMap::new()).await.unwrap();
            assert_eq!(axum::body::to_bytes(response.into_body(), 100).await.unwrap(), expected);
        }
    }
}
