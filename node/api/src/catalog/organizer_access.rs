//! Helpers shared by the organizer routes.

use axum::http::{HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use marquee_http::extract::{ETag, IfMatch};
use marquee_services::problem::Problem;
use marquee_services::problem::kinds::INVALID;
use marquee_state::catalog::validation::FieldFaults;
use serde::Serialize;

/// Returns the version in an optional `If-Match` header.
pub(crate) fn expected_version(if_match: Option<IfMatch>) -> Option<u64> {
    if_match.and_then(IfMatch::version)
}

/// Runs a form validation, and returns its result or all of its errors.
///
/// # Errors
/// `invalid` with a pointer to every invalid field.
pub(crate) fn validate_form<T>(read: impl FnOnce(&mut FieldFaults) -> Option<T>) -> Result<T, Problem> {
    let mut faults = FieldFaults::default();
    let made = read(&mut faults);
    faults.finish().map_err(Problem::invalid_fields)?;
    made.ok_or_else(|| Problem::new(INVALID))
}

/// Records an error if an update changes the item's key, which is immutable.
pub(crate) fn check_key_unchanged(written: Option<&str>, known: Option<&str>, faults: &mut FieldFaults) {
    if written.is_some() && written != known {
        faults.add("/key", "cannot be changed");
    }
}

/// Builds a 201 response with `Location`, `ETag` and the new resource.
pub(crate) fn created_response<T: Serialize>(location: &str, version: u64, body: T) -> Response {
    let mut response = (StatusCode::CREATED, axum::Json(body)).into_response();
    if let Ok(location) = HeaderValue::try_from(location) {
        response.headers_mut().insert(header::LOCATION, location);
    }
    response.headers_mut().insert(header::ETAG, ETag::from_version(version).to_header_value());
    response
}

/// Builds a 200 response with `ETag` and the updated resource.
pub(crate) fn updated_response<T: Serialize>(version: u64, body: T) -> Response {
    let mut response = axum::Json(body).into_response();
    response.headers_mut().insert(header::ETAG, ETag::from_version(version).to_header_value());
    response
}
