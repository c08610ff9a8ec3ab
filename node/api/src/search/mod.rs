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
use marquee_http::{App, api_handler, routes};
use marquee_services::RequestContext;
use marquee_services::organizations::storefronts::Shop;
use marquee_services::problem::Problem;
use marquee_services::search::use_cases;
use marquee_views::search::body::{SearchOutcomeBody, SuggestionListBody};
use marquee_views::search::locations::LocationParams;
use marquee_views::search::params::{
    CallerLocation, ConditionParams, SearchParams, SearchRequest, parse_near,
};
use marquee_views::search::results::search_with_alternatives;
pub(crate) use recommendations::{FEED_RADIUS_KM_RANGE, FEED_SIZE_RANGE};
use serde::Deserialize;

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::SEARCH, api_handler!(search))
        .api_route(&routes::SUGGEST, api_handler!(suggest))
        .with_extension(ListCache::default())
        .merge(recommendations::router(app))
        .merge(index::router(app))
}

/// Search
///
/// Searches events, venues, performers and help articles. The text can contain words in any order, typos,
/// word prefixes and quoted phrases. It can also contain locations, dates, times, audiences and prices, as in
/// `jazz near 60601 this weekend under $50`. The response shows how the text was interpreted, and explicit
/// parameters override the text. Each event appears once, with its best matching performance.
#[utoipa::path(
    operation_id = "search_catalog",
    get, path = routes::SEARCH.path, tag = "catalog", params(SearchParams, LocationParams, ConditionParams),
    responses((status = 200, description = "A page of results", body = SearchOutcomeBody)),
)]
async fn search(
    State(app): State<App>,
    Extension(lists): Extension<ListCache>,
    context: RequestContext,
    Parts { uri, headers, .. }: Parts,
    Query(params): Query<SearchParams>,
    Query(named): Query<LocationParams>,
    Query(conditions): Query<ConditionParams>,
) -> Result<Response, Problem> {
    let location = CallerLocation::from(use_cases::locate_caller(&context).await);
    let request = SearchRequest::parse(&app, &params, &named, &location)?.with_conditions(
        &conditions.audience.unwrap_or_default(),
        &conditions.time_of_day.unwrap_or_default(),
    )?;
    let shop = Shop::at_root(&app.replica, context.seller_host.as_ref());
    let is_shared = request.is_shared && shop.seller().is_none();
    let near = request.query.near;
    let search = search_with_alternatives(&app, &shop, request);
    if is_shared {
        lists.get_or_build_async(&app, app.finder.generation(), &uri, &headers, search).await
    } else if shop.seller().is_none() {
        // Only callers with the same inferred location get these results.
        let key = format!("{near:?} {uri}");
        lists.get_or_build_private(&app, app.finder.generation(), key, &headers, search).await
    } else {
        private_response(&search.await?)
    }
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
    operation_id = "list_suggestions",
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
