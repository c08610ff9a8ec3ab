//! The status document: at most two bits per seat. Any node serves it without contacting a quorum.

use axum::extract::State;
use axum::http::{HeaderMap, HeaderValue};
use axum::response::Response;
use marquee_http::extract::{DraftAccess, Id, IfNoneMatch};
use marquee_http::holds::status_cache::StatusBody;
use marquee_http::{App, routes};
use marquee_ledger::PerformanceId;
use marquee_services::problem::Problem;
use marquee_views::holds::geometry_version::geometry_version_for;

use super::geometry::visible_performance;

/// A CDN may keep the document for a second. Browsers revalidate it, so that a reload shows the buyer's own hold.
const CACHE_CONTROL: HeaderValue = HeaderValue::from_static("public, max-age=0, s-maxage=1");

/// Get a performance's seat status
///
/// Returns the status of every seat and area in compact form, for use with the geometry. Any node answers from
/// its own data, which is usually less than a second old. Pass `seq` to the event stream to catch up.
#[utoipa::path(
    get, operation_id = "read_seat_status", path = routes::PERFORMANCE_SEATS_STATUS.path, tag = "selling",
    params(("id" = String, Path, description = "The performance")),
    responses((status = 200, description = "The status", body = StatusBody)),
)]
pub(crate) async fn read_seat_status(
    State(app): State<App>,
    Id(id): Id<PerformanceId>,
    own: DraftAccess,
    has: IfNoneMatch,
    headers: HeaderMap,
) -> Result<Response, Problem> {
    let performance = visible_performance(&app, id, own)?;
    let version = geometry_version_for(&performance, &performance.price_table(app.now_ms(), &[]));
    let status = app.seat_maps.statuses.get(&app, id, version).await?;
    Ok(own.prevent_caching(status.json.respond(&has, &headers, CACHE_CONTROL).await?))
}
