//! Search, suggestions and the recommendation feed. Every node serves them from its own index.

pub mod body;
mod index;
pub mod locations;
pub mod params;
mod recommendations;

use axum::Extension;
use axum::extract::State;
use axum::http::{HeaderMap, Uri};
use axum::response::Response;
pub use body::performer_path;
use jiff::Timestamp;
use marquee_compile_once::compile_once;
use marquee_search::query::{Refusal, SearchError};
pub(crate) use recommendations::{FEED_RADIUS_KM_RANGE, FEED_SIZE_RANGE};
pub use recommendations::{FeedRequest, build_feed};
use serde::Deserialize;

use self::body::{SearchResultsBody, SuggestionListBody};
use self::params::{CallerLocation, SearchParams, SearchRequest, parse_near};
use super::extract::{Caller, ClientIp, Query};
use super::problem::Problem;
use super::routing::Routes;
use super::web::shared_cache::{ListCache, private_response};
use super::{App, kinds, routes};
#[doc(hidden)]
pub use crate::compat::search::*;
use crate::routing::erased_handler::routes;

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::SEARCH, routes!(search))
        .api_route(&routes::SUGGEST, routes!(suggest))
        .with_extension(ListCache::new())
        .merge(recommendations::router(app))
        .merge(index::router(app))
}

/// Search
///
/// Searches events, venues, performers and help articles. The text can contain words in any order, typos,
/// word prefixes and quoted phrases. It can also contain locations, dates and prices, as in
/// `jazz near 60601 this weekend under $50`. The response shows how the text was interpreted, and explicit
/// parameters override the text. Each event appears once, with its best matching performance.
#[utoipa::path(
    get, path = routes::SEARCH.path, tag = "catalog", params(SearchParams),
    responses((status = 200, description = "A page of results", body = SearchResultsBody)),
)]
async fn search(
    State(app): State<App>,
    Extension(lists): Extension<ListCache>,
    caller: Caller,
    ClientIp(address): ClientIp,
    uri: Uri,
    client: HeaderMap,
    Query(asked): Query<SearchParams>,
) -> Result<Response, Problem> {
    let asker = CallerLocation::infer(&app, caller.account_id(), address).await;
    let sought = SearchRequest::from_params(&app, &asked, &asker)?;
    // Results that do not depend on the caller's own location are cached and shared.
    match sought.is_shared {
        true => {
            lists
                .get_or_build_async(&app, app.finder.generation(), &uri, &client, run_search(&app, sought))
                .await
        }
        false => private_response(&run_search(&app, sought).await?),
    }
}

/// Runs a search and builds the response body.
#[compile_once]
pub async fn run_search(app: &App, sought: SearchRequest) -> Result<SearchResultsBody, Problem> {
    let (query, wants_free) = (sought.query, sought.wants_free);
    let zone = query.zone.clone();
    let availability = body::AvailabilityLookup::new(app);
    let mut found = app
        .finder
        .run_search(move |index| {
            let is_free = |key, start| availability.is_available_at(key, start);
            index.search(&query, wants_free.then_some(&is_free as marquee_search::AvailabilityCheck<'_>))
        })
        .await
        .ok_or_else(shutting_down_problem)?
        .map_err(search_error_problem)?;
    found.understood.place = sought.place.or(found.understood.place);
    let zone = found.understood.zone.take().unwrap_or(zone);
    Ok(SearchResultsBody::new(app, found, &zone))
}

/// Autocomplete parameters.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct SuggestParams {
    /// The text typed so far.
    #[param(example = "ham")]
    q: Option<String>,
    /// The user's coordinates, such as `40.7,-74.0`. Nearer suggestions come first.
    near: Option<String>,
}

/// Get autocomplete suggestions
///
/// Returns up to ten names of events, performers, venues, cities and genres that start with the text,
/// allowing for typos.
#[utoipa::path(
    get, path = routes::SUGGEST.path, tag = "catalog", params(SuggestParams),
    responses((status = 200, description = "The suggestions", body = SuggestionListBody)),
)]
async fn suggest(
    State(app): State<App>,
    Extension(lists): Extension<ListCache>,
    uri: Uri,
    client: HeaderMap,
    Query(typed): Query<SuggestParams>,
) -> Result<Response, Problem> {
    let near = parse_near(&typed.near)?;
    let text = typed.q.unwrap_or_default();
    let now = Timestamp::now();
    let make = async {
        let found = app.finder.run_search(move |index| index.suggest(&text, near, now)).await;
        Ok(SuggestionListBody::new(found.ok_or_else(shutting_down_problem)?.map_err(search_error_problem)?))
    };
    lists.get_or_build_async(&app, app.finder.generation(), &uri, &client, make).await
}

fn shutting_down_problem() -> Problem {
    Problem::new(kinds::STOPPING)
}

/// Converts a search error into a problem.
pub(crate) fn search_error_problem(error: SearchError) -> Problem {
    let detail = error.to_string();
    let of = |parameter: &str| super::catalog::venues::invalid_param(parameter, &detail);
    match error {
        SearchError::Index(failed) => Problem::internal(&failed),
        SearchError::Refused(refusal) => match refusal {
            Refusal::Text(_) => of("q"),
            Refusal::UnknownZip(unknown) => {
                let near: Vec<_> = unknown.near.iter().map(ToString::to_string).collect();
                Problem::new(kinds::UNKNOWN_ZIP).detail(detail).with_extension("near", near)
            }
            Refusal::NowhereZip(_) => of("zip"),
            Refusal::Radius => of("radius_km"),
            Refusal::Dates => of("to"),
            Refusal::Cursor => Problem::new(kinds::INVALID_CURSOR),
            Refusal::SortWithoutPlace => of("sort"),
        },
    }
}
