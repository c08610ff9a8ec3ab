//! Runs a search, and renders its results.

use axum::Extension;
use axum::extract::State;
use axum::http::request::Parts;
use axum::response::Response;
use marquee_http::caches::shared_cache::{ListCache, private_response};
use marquee_http::extract::Query;
use marquee_http::{App, routes};
use marquee_services::RequestContext;
use marquee_services::organizations::storefronts::Shop;
use marquee_services::problem::Problem;
use marquee_services::search::use_cases;
use marquee_services::search::use_cases::Search;

use crate::search::body::SearchOutcomeBody;
use crate::search::locations::LocationParams;
use crate::search::params::{CallerLocation, ConditionParams, SearchParams, SearchRequest};
use crate::search::{body, params};

/// Search
///
/// Searches events, venues, performers and help articles. The text can contain words in any order, typos,
/// word prefixes and quoted phrases. It can also contain locations, dates, times, audiences and prices, as in
/// `jazz near 60601 this weekend under $50`. The response shows how the text was interpreted, and explicit
/// parameters override the text. Each event appears once, with its best matching performance.
#[utoipa::path(
    get, path = routes::SEARCH.path, tag = "catalog", params(SearchParams, LocationParams, ConditionParams),
    responses((status = 200, description = "A page of results", body = SearchOutcomeBody)),
)]
pub async fn search(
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

/// Searches a shop and builds the response body.
pub async fn search_with_alternatives(
    app: &App,
    shop: &Shop,
    request: SearchRequest,
) -> Result<SearchOutcomeBody, Problem> {
    let search = Search::from(request).for_seller(shop.seller());
    let (outcome, filter) = use_cases::search_with_filter(app, search).await?;
    Ok(SearchOutcomeBody::new(app, shop, outcome, &filter))
}
