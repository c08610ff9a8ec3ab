//! Compresses pages and small JSON responses with reused compressors.
//!
//! Most of these responses are sent once. For them, allocating a compressor and searching for long matches costs
//! more than the handler does. Streaming compressors handle all other responses.

use std::cell::RefCell;

use axum::body::{Body, to_bytes};
use axum::http::{HeaderMap, HeaderValue, header};
use axum::response::{IntoResponse, Response};
use flate2::{Compress, Compression, Crc, FlushCompress, Status};
use marquee_services::problem::Problem;
use zstd::zstd_safe::CParameter;

use crate::pipeline::request_pipeline::COMPRESS_BYTES_MIN;
use crate::responses::content_encoding::accepts_encoding;

/// For larger JSON bodies, a higher level saves many packets.
const JSON_BYTES_MAX: u64 = 32_768;
/// Limits the memory that each thread's Zstandard compressor keeps, and the time for which a page blocks the thread.
pub(super) const PAGE_BYTES_MAX: u64 = 131_072;
/// Each of Zstandard's two match tables has 2^13 entries. The default tables are several times as large: their cache
/// misses almost double the time for a page, and they save only 0.2 % of its size.
const ZSTD_TABLE_LOG: u32 = 13;
/// Level 1 uses only fixed Huffman codes, which makes JSON much larger.
pub(super) const FAST_GZIP: Compression = Compression::new(2);
/// The header of RFC 1952: deflate, no flags, no timestamp, no level hint, unknown operating system.
const GZIP_HEADER: [u8; 10] = [0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 255];

thread_local! {
    static JSON_GZIP: RefCell<Compress> = RefCell::new(Compress::new(FAST_GZIP, false));
    static PAGE_GZIP: RefCell<Compress> = RefCell::new(Compress::new(Compression::new(4), false));
    // The default level makes a page a tenth larger than gzip's default level does, in a fifth of the time.
    static PAGE_ZSTD: RefCell<zstd::bulk::Compressor<'static>> = RefCell::new(new_zstd_compressor());
}

/// The encodings that a client accepts.
#[derive(Clone, Copy)]
pub(crate) struct AcceptedEncodings {
    pub(crate) gzip: bool,
    zstd: bool,
}

/// Selects one of the compressors that each thread reuses.
#[derive(Clone, Copy)]
pub enum Encoder {
    /// Gzip at a fast level, for JSON.
    JsonGzip,
    /// Gzip at a medium level, for pages.
    PageGzip,
    /// Zstandard, for pages.
    PageZstd,
}

impl AcceptedEncodings {
    pub(crate) fn from_headers(headers: &HeaderMap) -> Self {
        Self { gzip: accepts_encoding(headers, "gzip"), zstd: accepts_encoding(headers, "zstd") }
    }

    /// Returns `None` unless the response is a complete, unencoded page or JSON document of a suitable size.
    pub(crate) fn encoder_for(self, response: &Response) -> Option<Encoder> {
        if !self.gzip && !self.zstd {
            return None;
        }
        let size = http_body::Body::size_hint(response.body()).exact()?;
        let headers = response.headers();
        if !(COMPRESS_BYTES_MIN..=PAGE_BYTES_MAX).contains(&size)
            || headers.contains_key(header::CONTENT_ENCODING)
            || headers.contains_key(header::CONTENT_RANGE)
        {
            return None;
        }
        let content_type = headers.get(header::CONTENT_TYPE)?.as_bytes();
        if content_type.starts_with(b"text/html") {
            return Some(if self.zstd { Encoder::PageZstd } else { Encoder::PageGzip });
        }
        let is_small_json = content_type.starts_with(b"application/json") && size <= JSON_BYTES_MAX;
        (self.gzip && is_small_json).then_some(Encoder::JsonGzip)
    }
}

impl Encoder {
    /// Returns `None` if compression does not make `plain` smaller.
    pub fn compress(self, plain: &[u8]) -> Option<Vec<u8>> {
        let compressed = match self {
            Self::JsonGzip => JSON_GZIP.with_borrow_mut(|compressor| gzip(compressor, plain)),
            Self::PageGzip => PAGE_GZIP.with_borrow_mut(|compressor| gzip(compressor, plain)),
            Self::PageZstd => PAGE_ZSTD.with_borrow_mut(|compressor| compressor.compress(plain).ok()),
        };
        compressed.filter(|compressed| compressed.len() < plain.len())
    }

    const fn content_encoding(self) -> &'static str {
        match self {
            Self::JsonGzip | Self::PageGzip => "gzip",
            Self::PageZstd => "zstd",
        }
    }
}

pub(crate) async fn compress_response(response: Response, encoder: Encoder) -> Response {
    let (mut parts, body) = response.into_parts();
    let plain = match to_bytes(body, usize::MAX).await {
        Ok(plain) => plain,
        Err(error) => return Problem::internal(&error).into_response(),
    };
    let Some(compressed) = encoder.compress(&plain) else {
        return Response::from_parts(parts, Body::from(plain));
    };
    let headers = &mut parts.headers;
    headers.remove(header::ACCEPT_RANGES);
    headers.insert(header::CONTENT_LENGTH, HeaderValue::from(compressed.len()));
    headers.insert(header::CONTENT_ENCODING, HeaderValue::from_static(encoder.content_encoding()));
    let mut varies_by = headers.get_all(header::VARY).iter().filter_map(|names| names.to_str().ok());
    if !varies_by.any(|names| names.contains("accept-encoding")) {
        headers.append(header::VARY, HeaderValue::from_static("accept-encoding"));
    }
    Response::from_parts(parts, Body::from(compressed))
}

fn new_zstd_compressor() -> zstd::bulk::Compressor<'static> {
    let mut compressor = zstd::bulk::Compressor::default();
    for parameter in [CParameter::HashLog(ZSTD_TABLE_LOG), CParameter::ChainLog(ZSTD_TABLE_LOG)] {
        let result = compressor.set_parameter(parameter);
        debug_assert!(result.is_ok(), "invalid Zstandard parameter: {result:?}");
    }
    compressor
}

/// Returns `None` if the result does not fit into a buffer of the size of `plain`.
fn gzip(compressor: &mut Compress, plain: &[u8]) -> Option<Vec<u8>> {
    let mut compressed = Vec::with_capacity(plain.len());
    compressed.extend_from_slice(&GZIP_HEADER);
    compressor.reset();
    let status = compressor.compress_vec(plain, &mut compressed, FlushCompress::Finish);
    if !matches!(status, Ok(Status::StreamEnd)) {
        return None;
    }
    let mut checksum = Crc::new();
    checksum.update(plain);
    compressed.extend_from_slice(&checksum.sum().to_le_bytes());
    compressed.extend_from_slice(&u32::try_from(plain.len()).ok()?.to_le_bytes());
    Some(compressed)
}

#[cfg(test)]
mod tests {
    use std::io::Read as _;

    use flate2::read::GzDecoder;

    use super::*;

    fn build_response(content_type: &'static str, text: &str) -> Response {
        ([(header::CONTENT_TYPE, content_type)], text.to_owned()).into_response()
    }

    fn accepting(encodings: &'static str) -> AcceptedEncodings {
        let header = (header::ACCEPT_ENCODING, HeaderValue::from_static(encodings));
        AcceptedEncodings::from_headers(&HeaderMap::from_iter([header]))
    }

    #[tokio::test]
    async fn consecutive_responses_are_independent_streams_in_an_accepted_encoding() {
        for (content_type, accepted, expected) in [
            ("application/json", "gzip, deflate, br, zstd", "gzip"),
            ("text/html; charset=utf-8", "gzip, deflate, br, zstd", "zstd"),
            ("text/html; charset=utf-8", "gzip, zstd;q=0", "gzip"),
        ] {
            for count in [5_000, 400, 2_000] {
                let plain = format!("{:?}", (0..count).collect::<Vec<u32>>());
                let response = build_response(content_type, &plain);
                let encoder = accepting(accepted).encoder_for(&response).unwrap();
                let (parts, body) = compress_response(response, encoder).await.into_parts();
                let compressed = to_bytes(body, usize::MAX).await.unwrap();
                assert_eq!(parts.headers[header::CONTENT_ENCODING], expected);
                assert_eq!(parts.headers[header::VARY], "accept-encoding");
                assert_eq!(parts.headers[header::CONTENT_LENGTH], HeaderValue::from(compressed.len()));
                let mut text = String::new();
                if expected == "zstd" {
                    zstd::Decoder::new(&compressed[..]).unwrap().read_to_string(&mut text).unwrap();
                } else {
                    GzDecoder::new(&compressed[..]).read_to_string(&mut text).unwrap();
                }
                assert_eq!(text, plain);
            }
        }
    }

    #[test]
    fn other_sizes_types_and_encodings_are_unchanged() {
        for (content_type, size, accepted) in [
            ("application/json", 100, "gzip"),
            ("application/json", 40_000, "gzip"),
            ("application/json", 5_000, "zstd"),
            ("text/html", 200_000, "gzip, zstd"),
            ("text/html", 5_000, "br"),
            ("text/csv", 5_000, "gzip, zstd"),
        ] {
            let response = build_response(content_type, &"1".repeat(size));
            assert!(accepting(accepted).encoder_for(&response).is_none(), "{content_type} {size} {accepted}");
        }
    }
}
