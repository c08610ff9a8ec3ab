//! The ticket scanner for door staff: an HTML shell that any node can serve. It is the only page allowed to
//! use the camera.
//!
//! It contains no venue or personal data, because its service worker caches it on the phone. See
//! `assets/door/page.js` for how it works.

use askama::Template;
use axum::http::HeaderValue;
use axum::response::Response;
use marquee_http::Problem;
use marquee_http::extract::IfNoneMatch;

use super::assets;
use super::visit::{Frame, Here, Visit};

const PERMISSIONS: HeaderValue = HeaderValue::from_static("camera=(self), geolocation=(), microphone=()");

#[derive(Template)]
#[template(path = "door.html")]
struct DoorPage {
    frame: Frame,
}

pub(super) async fn door(visit: Visit) -> Result<Response, Problem> {
    let mut response = visit.show(&DoorPage { frame: visit.frame(Here::Elsewhere) })?;
    response.headers_mut().insert("permissions-policy", PERMISSIONS);
    Ok(response)
}

/// Serves the scanner's service worker. It may contact only this node, because the phone's key and unsent
/// scans are stored under this origin.
pub(super) async fn worker(has: IfNoneMatch) -> Result<Response, Problem> {
    assets::worker("door/worker.js", "default-src 'none'; connect-src 'self'", &has)
}
