//! The `201 Created` response for holds and orders.

use axum::body::Body;
use axum::http::{HeaderMap, HeaderValue, StatusCode, header};
use axum::response::Response;
use marquee_ledger::store::record::EncodingBuffer;
use marquee_services::problem::Problem;
use serde::Serialize;

/// Fits an order with a few tickets.
const BODY_BYTES_TYPICAL: usize = 2_048;
/// Fits the headers that the router and the request pipeline add.
const HEADER_COUNT_TYPICAL: usize = 12;

/// Returns a 201 response with a JSON body and a `Location` header. Unlike [`axum::Json`], it sizes the body
/// and the header map in advance, because every purchase sends two of these responses.
pub(crate) fn created_response(location: String, body: &impl Serialize) -> Result<Response, Problem> {
    let mut json = EncodingBuffer::with_capacity(BODY_BYTES_TYPICAL);
    serde_json::to_writer(&mut json, body).map_err(|error| Problem::unexpected(&error))?;
    let location = HeaderValue::try_from(location).map_err(|error| Problem::unexpected(&error))?;
    let mut headers = HeaderMap::with_capacity(HEADER_COUNT_TYPICAL);
    headers.insert(header::CONTENT_TYPE, HeaderValue::from_static("application/json"));
    headers.insert(header::LOCATION, location);
    let mut response = Response::new(Body::from(json.into_bytes()));
    *response.status_mut() = StatusCode::CREATED;
    *response.headers_mut() = headers;
    Ok(response)
}
