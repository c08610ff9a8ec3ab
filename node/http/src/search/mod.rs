//! Search, suggestions and the recommendation feed. Every node serves them from its own index.

pub mod asked;
pub mod body;
mod feed;
mod index;

use axum::Extension;
use axum::extract::State;
use axum::http::Uri;
use axum::response::Response;
pub use body::person_path;
pub(crate) use feed::{FEED_ITEMS, FEED_KM};
pub use feed::{FeedRequest, feed_of};
use jiff::Timestamp;
use marquee_search::query::{Refusal, SearchError};
use serde::Deserialize;
use utoipa_axum::routes;

use self::asked::{Asked, Asker, Sought, near_of};
use self::body::{SearchBody, SuggestBody};
use super::extract::{Caller, Client, IfNoneMatch, Query};
use super::problem::Problem;
use super::routing::Routes;
use super::shared_cache::{Lists, encoded_private};
use super::{App, kinds, routes};

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api(&routes::SEARCH, routes!(search))
        .api(&routes::SUGGEST, routes!(suggest))
        .with(Lists::new())
        .merge(feed::router(app))
        .merge(index::router(app))
}

/// Search
///
/// Searches events, venues, performers and help articles. The text can contain words in any order, typos,
/// word prefixes and quoted phrases. It can also contain locations, dates and prices, as in
/// `jazz near 60601 this weekend under $50`. The response shows how the text was interpreted, and explicit
/// parameters override the text. Each event appears once, with its best matching performance.
#[utoipa::path(
    get, path = routes::SEARCH.path, tag = "catalog", params(Asked),
    responses((status = 200, description = "A page of results", body = SearchBody)),
)]
async fn search(
    State(app): State<App>,
    Extension(lists): Extension<Lists>,
    caller: Caller,
    Client(address): Client,
    uri: Uri,
    has: IfNoneMatch,
    Query(asked): Query<Asked>,
) -> Result<Response, Problem> {
    let asker = Asker::find(&app, caller.account_id(), address).await;
    let sought = Sought::read(&app, &asked, &asker)?;
    // Results that do not depend on the caller's own location are cached and shared.
    match sought.is_shared {
        true => lists.answer_by(&app, app.finder.generation(), &uri, &has, answer(&app, sought)).await,
        false => encoded_private(&answer(&app, sought).await?),
    }
}

/// Runs a search and builds the response body.
pub async fn answer(app: &App, sought: Sought) -> Result<SearchBody, Problem> {
    let (query, wants_free) = (sought.query, sought.wants_free);
    let zone = query.zone.clone();
    let availability = body::Availability::new(app);
    let mut found = app
        .finder
        .run(move |index| {
            let is_free = |key, start| availability.is_free(key, start);
            index.search(&query, wants_free.then_some(&is_free as marquee_search::IsAvailable<'_>))
        })
        .await
        .ok_or_else(stopping)?
        .map_err(refused)?;
    found.understood.place = sought.place.or(found.understood.place);
    let zone = found.understood.zone.take().unwrap_or(zone);
    Ok(SearchBody::new(app, found, &zone))
}

/// Autocomplete parameters.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct Typed {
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
    get, path = routes::SUGGEST.path, tag = "catalog", params(Typed),
    responses((status = 200, description = "The suggestions", body = SuggestBody)),
)]
async fn suggest(
    State(app): State<App>,
    Extension(lists): Extension<Lists>,
    uri: Uri,
    has: IfNoneMatch,
    Query(typed): Query<Typed>,
) -> Result<Response, Problem> {
    let near = near_of(&typed.near)?;
    let text = typed.q.unwrap_or_default();
    let now = Timestamp::now();
    let make = async {
        let found = app.finder.run(move |index| index.suggest(&text, near, now)).await;
        Ok(SuggestBody::new(found.ok_or_else(stopping)?.map_err(refused)?))
    };
    lists.answer_by(&app, app.finder.generation(), &uri, &has, make).await
}

fn stopping() -> Problem {
    Problem::new(kinds::STOPPING)
}

/// Converts a search error into a problem.
pub(crate) fn refused(error: SearchError) -> Problem {
    let detail = error.to_string();
    let of = |parameter: &str| super::venues::strange(parameter, &detail);
    match error {
        SearchError::Index(failed) => Problem::internal(&failed),
        SearchError::Refused(refusal) => match refusal {
            Refusal::Text(_) => of("q"),
            Refusal::UnknownZip(unknown) => {
                let near: Vec<_> = unknown.near.iter().map(ToString::to_string).collect();
                Problem::new(kinds::UNKNOWN_ZIP).detail(detail).with("near", near)
            }
            Refusal::NowhereZip(_) => of("zip"),
            Refusal::Radius => of("radius_km"),
            Refusal::Dates => of("to"),
            Refusal::Cursor => Problem::new(kinds::INVALID_CURSOR),
            Refusal::SortWithoutPlace => of("sort"),
        },
    }
}
