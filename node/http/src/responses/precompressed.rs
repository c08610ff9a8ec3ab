//! Large responses that are serialized once and compressed once for all clients.

use std::io::Write;
use std::sync::OnceLock;

use axum::http::{HeaderMap, HeaderName, HeaderValue, header};
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use flate2::Compression;
use flate2::write::GzEncoder;
use marquee_services::problem::Problem;
use tokio::sync::OnceCell;

use crate::extract::{ETag, IfNoneMatch};
use crate::responses::compression::{Encoder, FAST_GZIP, PAGE_BYTES_MAX};
use crate::responses::content_encoding::accepts_encoding;

/// A response body with its `ETag` and lazily compressed copies.
pub struct CachedBody {
    tag: ETag,
    content_type: &'static str,
    plain: Bytes,
    level: Compression,
    gzip: OnceCell<Bytes>,
    /// Set only for pages. They expire within a second, so that most of them are compressed for few clients.
    zstd: Option<OnceLock<Option<Bytes>>>,
    said: Option<(HeaderName, HeaderValue)>,
}

impl CachedBody {
    /// Wraps a JSON document that may have megabytes, and so is compressed at a fast level.
    pub const fn new(tag: ETag, json: Bytes) -> Self {
        let content_type = "application/json";
        let level = FAST_GZIP;
        Self { tag, content_type, plain: json, level, gzip: OnceCell::const_new(), zstd: None, said: None }
    }

    /// Wraps a web page.
    pub(crate) fn html(tag: ETag, html: Bytes) -> Self {
        let zstd = (html.len() as u64 <= PAGE_BYTES_MAX).then(OnceLock::new);
        Self { content_type: "text/html; charset=utf-8", zstd, ..Self::new(tag, html).with_default_level() }
    }

    /// Compresses as well as the request pipeline does.
    pub fn with_default_level(self) -> Self {
        Self { level: Compression::default(), ..self }
    }

    /// Replaces the default content type, `application/json`.
    pub fn with_content_type(self, content_type: &'static str) -> Self {
        Self { content_type, ..self }
    }

    /// Sets an additional response header.
    pub fn with_header(self, said: Option<(HeaderName, HeaderValue)>) -> Self {
        Self { said, ..self }
    }

    /// Returns the cache weight in bytes, with an allowance of a quarter for each compressed copy.
    pub fn cache_weight(&self) -> u32 {
        u32::try_from(self.plain.len() * (5 + usize::from(self.zstd.is_some())) / 4).unwrap_or(u32::MAX)
    }

    /// Returns the document, or 304 if the client already has it.
    pub async fn respond(
        &self,
        has: &IfNoneMatch,
        client: &HeaderMap,
        kept: HeaderValue,
    ) -> Result<Response, Problem> {
        let (body, encoding) = if has.matches(&self.tag) {
            (Bytes::new(), None)
        } else if let Some(compressed) = self.zstd_for(client) {
            (compressed, Some("zstd"))
        } else if accepts_encoding(client, "gzip") {
            (self.gzipped().await?, Some("gzip"))
        } else {
            (self.plain.clone(), None)
        };
        let mut response =
            has.respond(&self.tag, || ([(header::CONTENT_TYPE, self.content_type)], body).into_response());
        let headers = response.headers_mut();
        headers.insert(header::CACHE_CONTROL, kept);
        headers.insert(header::VARY, HeaderValue::from_static("accept-encoding"));
        if let Some((name, value)) = &self.said {
            headers.insert(name.clone(), value.clone());
        }
        if let Some(encoding) = encoding {
            headers.insert(header::CONTENT_ENCODING, HeaderValue::from_static(encoding));
        }
        Ok(response)
    }

    fn zstd_for(&self, client: &HeaderMap) -> Option<Bytes> {
        let copy = self.zstd.as_ref().filter(|_copy| accepts_encoding(client, "zstd"))?;
        // The compressor's buffer is as large as the page, so the cache keeps only its content.
        copy.get_or_init(|| Encoder::PageZstd.compress(&self.plain).as_deref().map(Bytes::copy_from_slice))
            .clone()
    }

    /// Returns the gzipped document, compressing it on first use.
    pub async fn gzipped(&self) -> Result<Bytes, Problem> {
        let compress = || async {
            let plain = self.plain.clone();
            let level = self.level;
            let compressed = tokio::task::spawn_blocking(move || compress(&plain, level)).await;
            compressed.map_err(|error| Problem::internal(&error))?.map_err(|error| Problem::internal(&error))
        };
        self.gzip.get_or_try_init(compress).await.cloned()
    }
}

fn compress(plain: &[u8], level: Compression) -> std::io::Result<Bytes> {
    let mut encoder = GzEncoder::new(Vec::with_capacity(plain.len() / 8), level);
    encoder.write_all(plain)?;
    Ok(encoder.finish()?.into())
}
