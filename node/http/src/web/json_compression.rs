//! Compresses small JSON responses with a reused compressor.
//!
//! Most API responses have a few kilobytes and are sent once. For them, allocating a compressor and searching
//! for long matches costs more than the handler does. The pipeline's streaming compressor handles all other
//! responses.

use std::cell::RefCell;
use std::ops::RangeInclusive;

use axum::body::{Body, to_bytes};
use axum::http::{HeaderMap, HeaderValue, header};
use axum::response::{IntoResponse, Response};
use flate2::{Compress, Compression, Crc, FlushCompress, Status};

use crate::problem::Problem;
use crate::web::request_pipeline::COMPRESS_BYTES_MIN;

/// Body sizes that are compressed here. For larger bodies, a higher level saves many packets.
const BODY_BYTES: RangeInclusive<u64> = COMPRESS_BYTES_MIN..=32_768;
/// The header of RFC 1952: deflate, no flags, no timestamp, fastest level, unknown operating system.
const GZIP_HEADER: [u8; 10] = [0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 4, 255];

thread_local! {
    static COMPRESSOR: RefCell<Compress> = RefCell::new(Compress::new(Compression::fast(), false));
}

/// Compresses the response if it is small, unencoded JSON. The client must accept gzip.
pub(super) async fn compress_small_json(response: Response) -> Response {
    let size = http_body::Body::size_hint(response.body()).exact();
    if !size.is_some_and(|size| BODY_BYTES.contains(&size)) || !is_plain_json(response.headers()) {
        return response;
    }
    let (mut parts, body) = response.into_parts();
    let plain = match to_bytes(body, usize::MAX).await {
        Ok(plain) => plain,
        Err(error) => return Problem::internal(&error).into_response(),
    };
    let Some(compressed) = gzip(&plain) else { return Response::from_parts(parts, Body::from(plain)) };
    let headers = &mut parts.headers;
    headers.remove(header::ACCEPT_RANGES);
    headers.insert(header::CONTENT_LENGTH, HeaderValue::from(compressed.len()));
    headers.insert(header::CONTENT_ENCODING, HeaderValue::from_static("gzip"));
    let mut varies_by = headers.get_all(header::VARY).iter().filter_map(|names| names.to_str().ok());
    if !varies_by.any(|names| names.contains("accept-encoding")) {
        headers.append(header::VARY, HeaderValue::from_static("accept-encoding"));
    }
    Response::from_parts(parts, Body::from(compressed))
}

fn is_plain_json(headers: &HeaderMap) -> bool {
    headers.get(header::CONTENT_TYPE).is_some_and(|kind| kind.as_bytes().starts_with(b"application/json"))
        && !headers.contains_key(header::CONTENT_ENCODING)
        && !headers.contains_key(header::CONTENT_RANGE)
}

/// Returns `None` if compression does not make `plain` smaller.
fn gzip(plain: &[u8]) -> Option<Vec<u8>> {
    let mut compressed = Vec::with_capacity(plain.len());
    compressed.extend_from_slice(&GZIP_HEADER);
    let status = COMPRESSOR.with_borrow_mut(|compressor| {
        compressor.reset();
        compressor.compress_vec(plain, &mut compressed, FlushCompress::Finish)
    });
    if !matches!(status, Ok(Status::StreamEnd)) {
        return None;
    }
    let mut checksum = Crc::new();
    checksum.update(plain);
    compressed.extend_from_slice(&checksum.sum().to_le_bytes());
    compressed.extend_from_slice(&u32::try_from(plain.len()).ok()?.to_le_bytes());
    (compressed.len() < plain.len()).then_some(compressed)
}

#[cfg(test)]
mod tests {
    use std::io::Read as _;

    use flate2::read::GzDecoder;

    use super::*;

    fn build_response(content_type: &'static str, text: &str) -> Response {
        ([(header::CONTENT_TYPE, content_type)], text.to_owned()).into_response()
    }

    #[tokio::test]
    async fn consecutive_responses_are_independent_gzip_streams() {
        for count in [5_000, 400, 2_000] {
            let json = format!("{:?}", (0..count).collect::<Vec<u32>>());
            let (parts, body) =
                compress_small_json(build_response("application/json", &json)).await.into_parts();
            let compressed = to_bytes(body, usize::MAX).await.unwrap();
            assert_eq!(parts.headers[header::CONTENT_ENCODING], "gzip");
            assert_eq!(parts.headers[header::VARY], "accept-encoding");
            assert_eq!(parts.headers[header::CONTENT_LENGTH], HeaderValue::from(compressed.len()));
            let mut text = String::new();
            GzDecoder::new(&compressed[..]).read_to_string(&mut text).unwrap();
            assert_eq!(text, json);
        }
    }

    #[tokio::test]
    async fn other_sizes_and_types_are_unchanged() {
        for (content_type, size) in
            [("application/json", 100), ("application/json", 40_000), ("text/html", 5_000)]
        {
            let response = compress_small_json(build_response(content_type, &"1".repeat(size))).await;
            assert!(!response.headers().contains_key(header::CONTENT_ENCODING));
        }
    }
}
