//! Helpers shared by the organizer routes.

use axum::http::{HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use marquee_services::catalog::Writer;
use marquee_state::accounts::Role;
use marquee_state::catalog::checks::Faults;
use serde::Serialize;

use super::App;
use super::extract::{Caller, ETag, IfMatch};
use super::problem::Problem;

/// Returns a catalog writer for the caller. Organizers can change their own items, operators all items.
///
/// # Errors
/// `unauthenticated` for guests; `forbidden` for accounts without the organizer role.
pub fn writer(app: &App, caller: &Caller) -> Result<Writer, Problem> {
    let signed = caller.require(Role::Organizer)?;
    Ok(Writer::new(app.replica.clone(), signed.account, signed.roles.contains(Role::Operator)))
}

/// Returns the version in an optional `If-Match` header.
pub(crate) fn version(if_match: Option<IfMatch>) -> Option<u64> {
    if_match.and_then(IfMatch::version)
}

/// Runs a form validation, and returns its result or all of its errors.
///
/// # Errors
/// `invalid` with a pointer to every invalid field.
pub(crate) fn sound<T>(read: impl FnOnce(&mut Faults) -> Option<T>) -> Result<T, Problem> {
    let mut faults = Faults::default();
    let made = read(&mut faults);
    faults.finish().map_err(Problem::faulty)?;
    made.ok_or_else(|| Problem::new(super::kinds::INVALID))
}

/// Records an error if an update changes the item's key, which is immutable.
pub(crate) fn key_stays(written: Option<&str>, known: Option<&str>, faults: &mut Faults) {
    if written.is_some() && written != known {
        faults.add("/key", "cannot be changed");
    }
}

/// Builds a 201 response with `Location`, `ETag` and the new resource.
pub(crate) fn made<T: Serialize>(location: &str, version: u64, body: T) -> Response {
    let mut response = (StatusCode::CREATED, axum::Json(body)).into_response();
    if let Ok(location) = HeaderValue::try_from(location) {
        response.headers_mut().insert(header::LOCATION, location);
    }
    response.headers_mut().insert(header::ETAG, ETag::version(version).header());
    response
}

/// Builds a 200 response with `ETag` and the updated resource.
pub(crate) fn changed<T: Serialize>(version: u64, body: T) -> Response {
    let mut response = axum::Json(body).into_response();
    response.headers_mut().insert(header::ETAG, ETag::version(version).header());
    response
}
