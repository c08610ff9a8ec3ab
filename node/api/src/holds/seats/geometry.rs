//! The geometry document: everything in a seat map that sales do not change.
//!
//! Its *version* is a hash of all that the document is built from, so a URL with the version can be cached forever.
//! Any node serves it from its catalog copy.

use std::sync::Arc;

use axum::extract::State;
use axum::http::{HeaderMap, HeaderValue};
use axum::response::Response;
use marquee_http::extract::{DraftAccess, Id, IfNoneMatch, Query};
use marquee_http::{App, routes};
use marquee_ledger::PerformanceId;
use marquee_services::problem::Problem;
use marquee_state::catalog::entity::Performance;
use marquee_views::holds::geometry_version::geometry_version_for;
use serde::Deserialize;

#[derive(Debug, Deserialize)]
pub(crate) struct GeometryQuery {
    version: Option<String>,
}

/// Returns the version of a performance's public geometry document by the system clock. Handlers use
/// [`geometry_version_for`](marquee_views::holds::geometry_version::geometry_version_for) with the node's clock.
#[must_use]
pub fn geometry_version(performance: &Performance) -> String {
    let now_ms = u64::try_from(jiff::Timestamp::now().as_millisecond()).unwrap_or(0);
    geometry_version_for(performance, &performance.price_table(now_ms, &[]))
}

/// Returns the performance without its sold-out tiers, if the caller may see it.
pub(super) fn visible_performance(
    app: &App,
    id: PerformanceId,
    own: DraftAccess,
) -> Result<Arc<Performance>, Problem> {
    let found = if own.0 { app.selling.performance_or_draft(id) } else { app.selling.performance(id) };
    found.map(|found| app.selling.with_open_tiers(found)).ok_or_else(|| Problem::not_found("performance"))
}

/// Get a performance's seat geometry
///
/// Returns the seats, areas and prices as `GET /v1/performances/{id}/seats` does, with `geometry_version` and
/// without `performance_id`, `seq`, the seats' `status` and the areas' `free`. An area's `capacity` is the
/// seat map's, which a performance can override. If `version` is the current
/// version, the response may be cached forever. Otherwise the current geometry is returned and must be
/// revalidated. The version changes with the seat map and with the prices, also when an early-bird tier ends.
#[utoipa::path(
    get, operation_id = "read_seat_geometry", path = routes::PERFORMANCE_SEATS_GEOMETRY.path, tag = "selling",
    params(
        ("id" = String, Path, description = "The performance"),
        ("version" = Option<String>, Query, description = "The `geometry_version` of the seat status"),
    ),
    responses((status = 200, description = "The geometry", body = Object)),
)]
pub(crate) async fn read_seat_geometry(
    State(app): State<App>,
    Id(id): Id<PerformanceId>,
    own: DraftAccess,
    Query(query): Query<GeometryQuery>,
    has: IfNoneMatch,
    headers: HeaderMap,
) -> Result<Response, Problem> {
    let performance = visible_performance(&app, id, own)?;
    let prices = performance.price_table(app.now_ms(), &[]);
    let version = geometry_version_for(&performance, &prices);
    let is_current = query.version.as_ref() == Some(&version);
    let caching = if is_current { "public, max-age=31536000, immutable" } else { "no-cache" };
    let document = app.seat_maps.geometry(&app.selling, performance, prices, version).await?;
    let response = document.respond(&has, &headers, HeaderValue::from_static(caching)).await?;
    Ok(own.prevent_caching(response))
}
