//! Runs a search, and renders its results.

use marquee_http::App;
use marquee_services::organizations::storefronts::Shop;
use marquee_services::problem::Problem;
use marquee_services::search::use_cases;
use marquee_services::search::use_cases::Search;

use crate::search::body::SearchOutcomeBody;
use crate::search::params::SearchRequest;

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
