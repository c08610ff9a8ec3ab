//! Compresses streamed CSV downloads on the blocking pool.
//!
//! The pipeline's streaming compressor runs in the connection's task, where a large export would delay other requests.

use std::io::{self, Write};

use axum::body::{Body, BodyDataStream};
use axum::http::{HeaderValue, header};
use axum::response::Response;
use flate2::Compression;
use flate2::write::GzEncoder;
use futures_util::stream::{self, StreamExt};

type Progress = Option<(GzEncoder<Vec<u8>>, BodyDataStream)>;

pub(crate) fn is_streamed_csv(response: &Response) -> bool {
    let headers = response.headers();
    http_body::Body::size_hint(response.body()).exact().is_none()
        && headers.get(header::CONTENT_TYPE).is_some_and(|value| value.as_bytes().starts_with(b"text/csv"))
        && !headers.contains_key(header::CONTENT_ENCODING)
}

/// Encodes the body with gzip. If the body fails, so does the result, without gzip's trailer.
pub(crate) fn compress_download(mut response: Response) -> Response {
    let headers = response.headers_mut();
    headers.remove(header::CONTENT_LENGTH);
    headers.insert(header::CONTENT_ENCODING, HeaderValue::from_static("gzip"));
    headers.append(header::VARY, HeaderValue::from_static("accept-encoding"));
    response.map(|body| {
        let encoder = GzEncoder::new(Vec::new(), Compression::new(2));
        Body::from_stream(stream::try_unfold(Some((encoder, body.into_data_stream())), next_chunk))
    })
}

async fn next_chunk(progress: Progress) -> io::Result<Option<(Vec<u8>, Progress)>> {
    let Some((mut encoder, mut chunks)) = progress else { return Ok(None) };
    let Some(plain) = chunks.next().await else { return Ok(Some((encoder.finish()?, None))) };
    let plain = plain.map_err(io::Error::other)?;
    tokio::task::spawn_blocking(move || -> io::Result<Option<(Vec<u8>, Progress)>> {
        encoder.write_all(&plain)?;
        encoder.flush()?;
        Ok(Some((std::mem::take(encoder.get_mut()), Some((encoder, chunks)))))
    })
    .await?
}

#[cfg(test)]
mod tests {
    use axum::body::to_bytes;
    use flate2::read::GzDecoder;

    use super::*;

    fn compressed(last: io::Result<&'static str>) -> Body {
        compress_download(Response::new(Body::from_stream(stream::iter([Ok("a,"), last])))).into_body()
    }

    #[tokio::test]
    async fn compressed_download_ends_as_its_source_does() {
        let bytes = to_bytes(compressed(Ok("b")), usize::MAX).await.unwrap();
        assert_eq!(io::read_to_string(GzDecoder::new(&bytes[..])).unwrap(), "a,b");
        assert!(to_bytes(compressed(Err(io::Error::other("no leader"))), usize::MAX).await.is_err());
    }
}
