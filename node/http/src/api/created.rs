//! The `201 Created` response for holds and orders.

use std::io;

use axum::body::Body;
use axum::http::{HeaderMap, HeaderValue, StatusCode, header};
use axum::response::Response;
use serde::Serialize;

use crate::problem::Problem;

/// Fits an order with a few tickets.
const BODY_BYTES_TYPICAL: usize = 2_048;
/// Fits the headers that the router and the request pipeline add.
const HEADER_COUNT_TYPICAL: usize = 12;

/// Returns a 201 response with a JSON body and a `Location` header. Unlike [`axum::Json`], it sizes the body
/// and the header map in advance, because every purchase sends two of these responses.
pub(crate) fn created_response(location: String, body: &impl Serialize) -> Result<Response, Problem> {
    let mut json = JsonBuffer(Vec::with_capacity(BODY_BYTES_TYPICAL));
    serde_json::to_writer(&mut json, body).map_err(|error| Problem::unexpected(&error))?;
    let location = HeaderValue::try_from(location).map_err(|error| Problem::unexpected(&error))?;
    let mut headers = HeaderMap::with_capacity(HEADER_COUNT_TYPICAL);
    headers.insert(header::CONTENT_TYPE, HeaderValue::from_static("application/json"));
    headers.insert(header::LOCATION, location);
    let mut response = Response::new(Body::from(json.0));
    *response.status_mut() = StatusCode::CREATED;
    *response.headers_mut() = headers;
    Ok(response)
}

/// The serializer's output. Most writes are single punctuation marks, for which a plain `Vec` would call `memcpy`.
struct JsonBuffer(Vec<u8>);

impl io::Write for JsonBuffer {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.write_all(bytes).map(|()| bytes.len())
    }

    #[inline]
    fn write_all(&mut self, bytes: &[u8]) -> io::Result<()> {
        match bytes {
            [byte] => self.0.push(*byte),
            _ => self.0.extend_from_slice(bytes),
        }
        Ok(())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
