//! The public list of performances across events, from which a website builds its program.

use axum::Extension;
use axum::extract::State;
use axum::http::{HeaderMap, Uri};
use axum::response::Response;
use marquee_http::caches::shared_cache::ListCache;
use marquee_http::extract::{PagedList, Pagination, Query};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::PerformanceId;
use marquee_services::organizations::branding::single_seller;
use marquee_services::problem::Problem;
use marquee_services::reports::params::parse_param;
use marquee_state::catalog::query::PerformanceFilter;
use marquee_views::search::coordinates_and_times::parse_time_param;
use serde::Deserialize;

use crate::catalog::performances::PerformanceBody;

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::PERFORMANCE_LIST, api_handler!(list_performances))
        .with_extension(ListCache::default())
}

/// Filters for the list of performances.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
struct PerformanceQuery {
    /// Only performances at this venue.
    venue_id: Option<String>,
    /// Only performances of this event.
    event_id: Option<String>,
    /// Earliest start, as a date in the venue's time zone or a timestamp. Without it, the list has the performances
    /// that are upcoming or still on sale.
    #[param(example = "2026-12-01")]
    from: Option<String>,
    /// Latest start, as a date (inclusive) or a timestamp (exclusive).
    to: Option<String>,
}

/// List performances
///
/// Sorted by start time, each with its prices, its availability and the `url` at which the shop sells it. Includes
/// canceled performances, but no unpublished ones. A single-seller installation lists only that seller's.
#[utoipa::path(
    get, operation_id = "list_performances", path = routes::PERFORMANCE_LIST.path, tag = "catalog",
    params(PerformanceQuery, Pagination),
    responses((status = 200, description = "A page of performances", body = PagedList<PerformanceBody>)),
)]
async fn list_performances(
    State(app): State<App>,
    Extension(lists): Extension<ListCache>,
    uri: Uri,
    client: HeaderMap,
    Query(query): Query<PerformanceQuery>,
    page: Pagination,
) -> Result<Response, Problem> {
    lists.get_or_build(&app, &uri, &client, || build_page(&app, &query, &page)).await
}

fn build_page(
    app: &App,
    query: &PerformanceQuery,
    page: &Pagination,
) -> Result<PagedList<PerformanceBody>, Problem> {
    let filter = PerformanceFilter {
        event: parse_param("event_id", &query.event_id)?,
        venue: parse_param("venue_id", &query.venue_id)?,
        seller: single_seller(&app.replica),
        from: parse_time_param("from", &query.from)?,
        to: parse_time_param("to", &query.to)?,
    };
    let after = page.decode_cursor::<(u64, PerformanceId)>()?;
    let found =
        app.replica.catalog_cache().read().listed_performances(filter, after, app.now_ms(), page.limit);
    Ok(PagedList::new(PerformanceBody::from_performances(app, &found.items), found.next))
}
