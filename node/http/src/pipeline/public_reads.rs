//! Cross-origin access to the API's public reads, so that any website can show the program.
//!
//! The allowed origin is `*`. A browser then hides the response to a request with cookies, and the preflight allows no
//! header with a credential, so a script reads only what a guest can. The headers are the same for every origin, so a
//! shared cache needs one copy. The cluster's own pages get the headers of [`siblings`](super::siblings) instead.

use axum::extract::Request;
use axum::http::{HeaderMap, HeaderValue, Method, StatusCode, header};
use axum::response::{IntoResponse, Response};

use super::siblings::{EXPOSED_HEADERS, PREFLIGHT_MAX_AGE};
use crate::routing::{self, AccessRule, Route, RouteFlag};

const ALLOWED_HEADERS: HeaderValue =
    HeaderValue::from_static("cache-control, content-type, if-none-match, last-event-id");
const ALLOWED_METHODS: HeaderValue = HeaderValue::from_static("GET, HEAD");

/// Returns whether a script of any origin may call the route.
pub(super) fn allows_any_origin(route: &Route) -> bool {
    route.method == Method::GET
        && route.who == AccessRule::Anyone
        && route.path.starts_with("/v1/")
        && !route.has(RouteFlag::OwnOrigin)
}

/// Returns whether the request is the CORS preflight of a public read.
pub(super) fn is_preflight(request: &Request) -> bool {
    if request.method() != Method::OPTIONS {
        return false;
    }
    let method = request.headers().get(header::ACCESS_CONTROL_REQUEST_METHOD);
    method
        .and_then(|method| Method::from_bytes(method.as_bytes()).ok())
        .and_then(|method| routing::find_route(&method, request.uri().path()))
        .is_some_and(|found| allows_any_origin(found.route))
}

pub(super) fn preflight_response() -> Response {
    let allowed = [
        (header::ACCESS_CONTROL_ALLOW_METHODS, ALLOWED_METHODS),
        (header::ACCESS_CONTROL_ALLOW_HEADERS, ALLOWED_HEADERS),
        (header::ACCESS_CONTROL_MAX_AGE, PREFLIGHT_MAX_AGE),
    ];
    (StatusCode::NO_CONTENT, allowed).into_response()
}

pub(super) fn add_cors_headers(headers: &mut HeaderMap) {
    headers.insert(header::ACCESS_CONTROL_ALLOW_ORIGIN, HeaderValue::from_static("*"));
    headers.insert(header::ACCESS_CONTROL_EXPOSE_HEADERS, EXPOSED_HEADERS);
}
