//! The ticket scanner for door staff: an HTML shell that any node can serve. It is the only page allowed to
//! use the camera.
//!
//! It contains no venue or personal data, because its service worker caches it on the phone. See
//! `assets/door/page.js` for how it works.

use askama::Template;
use axum::http::HeaderValue;
use axum::response::Response;
use marquee_http::extract::IfNoneMatch;
use marquee_search::fold::SPELLINGS;
use marquee_services::problem::Problem;

use crate::site::assets;
use crate::site::page_context::{NavItem, PageContext, PageLayout};

const PERMISSIONS_POLICY: HeaderValue =
    HeaderValue::from_static("camera=(self), geolocation=(), microphone=()");

#[derive(Template)]
#[template(path = "door/door.html")]
struct ScannerPage {
    frame: PageLayout,
    is_box_office: bool,
    /// [`SPELLINGS`] as JSON, for the offline search.
    spellings: String,
}

pub(crate) async fn show_scanner(page_context: PageContext) -> Result<Response, Problem> {
    let frame = page_context.layout(NavItem::Elsewhere);
    let spellings = serde_json::to_string(SPELLINGS).map_err(|error| Problem::internal(&error))?;
    let page = ScannerPage { frame, is_box_office: page_context.app.is_box_office(), spellings };
    let mut response = page_context.render(&page)?;
    response.headers_mut().insert("permissions-policy", PERMISSIONS_POLICY);
    Ok(response)
}

/// Serves the scanner's service worker. It may contact only this node, because the phone's key and unsent
/// scans are stored under this origin.
pub(crate) async fn serve_scanner_worker(has: IfNoneMatch) -> Result<Response, Problem> {
    assets::serve_worker_script("door/worker.js", "default-src 'none'; connect-src 'self'", &has)
}
