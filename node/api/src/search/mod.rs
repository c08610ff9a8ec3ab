//! Search, suggestions and the recommendation feed. Every node serves them from its own index.

mod feed_bodies;
mod index;
mod recommendations;

use axum::Extension;
use axum::extract::State;
use axum::http::request::Parts;
use axum::http::{HeaderMap, Uri};
use axum::response::Response;
use marquee_http::caches::shared_cache::{ListCache, private_response};
use marquee_http::extract::Query;
use marquee_http::routing::Routes;
use marquee_http::routing::erased_handler::routes;
use marquee_http::{App, routes};
use marquee_services::RequestContext;
use marquee_services::organizations::storefronts::Shop;
use marquee_services::problem::Problem;
use marquee_services::search::use_cases::{self, Search};
use marquee_views::search::body::{SearchOutcomeBody, SuggestionListBody};
use marquee_views::search::locations::LocationParams;
use marquee_views::search::params::{
    CallerLocation, ConditionParams, SearchParams, SearchRequest, parse_near,
};
use marquee_views::search::results::search;
pub(crate) use recommendations::{FEED_RADIUS_KM_RANGE, FEED_SIZE_RANGE};
use serde::Deserialize;

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::SEARCH, routes!(search))
        .api_route(&routes::SUGGEST, routes!(suggest))
        .with_extension(ListCache::new())
        .merge(recommendations::router(app))
        .merge(index::router(app))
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
    /// A storefront's slug. Only its events are suggested.
    storefront: Option<String>,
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
    shop: Shop,
    Query(typed): Query<SuggestParams>,
) -> Result<Response, Problem> {
    let near = parse_near(&typed.near)?;
    let text = typed.q.unwrap_or_default();
    let shop = match typed.storefront.filter(|slug| !slug.trim().is_empty()) {
        Some(slug) => shop.storefront(&app.replica, &slug)?,
        None => shop,
    };
    let make = async {
        let found = use_cases::suggest_for_seller(&app, shop.seller(), text, near).await;
        found.map(|found| SuggestionListBody::new(&app.replica.catalog_cache().read(), &shop, found))
    };
    if shop.seller().is_some() {
        return private_response(&make.await?);
    }
    lists.get_or_build_async(&app, app.finder.generation(), &uri, &client, make).await
}
