//! Following events, venues and performers. The leader of the account's Raft group handles these requests.

use axum::extract::{Path, State};
use axum::http::StatusCode;
use marquee_cluster::replica::Failure;
use marquee_http::extract::{Caller, Id, IdempotencyKey, PagedList};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::EventId;
use marquee_services::RequestContext;
use marquee_services::accounts::interests::{self, parse_follow_target};
use marquee_services::problem::Problem;
use marquee_state::accounts::FollowTarget;
use marquee_views::accounts::bodies::FollowBody;

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::FOLLOWS, api_handler!(list_follows))
        .api_route(&routes::FOLLOW_PUT, api_handler!(follow))
        .api_route(&routes::FOLLOW_DELETE, api_handler!(unfollow))
        .api_route(&routes::EVENT_NOTIFY, api_handler!(subscribe_to_event))
        .api_route(&routes::EVENT_NOTIFY_DELETE, api_handler!(unsubscribe_from_event))
        .api_route(&routes::MOVIE_NOTIFY, api_handler!(subscribe_to_movie))
        .api_route(&routes::MOVIE_NOTIFY_DELETE, api_handler!(unsubscribe_from_movie))
}

/// List your follows
#[utoipa::path(
    operation_id = "list_follows",
    get, path = routes::FOLLOWS.path, tag = "accounts",
    responses((status = 200, description = "All followed events, venues and performers", body = PagedList<FollowBody>)),
)]
async fn list_follows(
    State(app): State<App>,
    caller: Caller,
) -> Result<axum::Json<PagedList<FollowBody>>, Problem> {
    let by = caller.account()?;
    let follows = app.replica.snapshot()?.accounts().follows(by.account).map_err(Failure::from)?;
    let index = app.replica.catalog_cache().read();
    let items = follows.into_iter().map(|follow| FollowBody::new(&index, follow)).collect();
    Ok(axum::Json(PagedList::new(items, None::<()>)))
}

/// Follow an event, venue or performer
///
/// Followed items come first in your feed. You can follow up to 500.
#[utoipa::path(
    operation_id = "create_follow",
    put, path = routes::FOLLOW_PUT.path, tag = "accounts",
    params(
        ("kind" = String, Path, description = "`event`, `venue` or `performer`"),
        ("id" = String, Path, description = "An id, or a performer's name"),
    ),
    responses((status = 204, description = "Followed")),
)]
async fn follow(
    context: RequestContext,
    Path((kind, id)): Path<(String, String)>,
) -> Result<StatusCode, Problem> {
    interests::follow(&context, parse_follow_target(&kind, &id)?).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Subscribe to an event's new performances
///
/// Equivalent to following the event. You get an e-mail when performances near you are announced, at most
/// once a day.
#[utoipa::path(
    post, operation_id = "subscribe_to_event", path = routes::EVENT_NOTIFY.path, tag = "accounts",
    params(("id" = String, Path, description = "The event")),
    responses((status = 204, description = "Subscribed")),
)]
async fn subscribe_to_event(
    context: RequestContext,
    Id(event): Id<EventId>,
    // Following is idempotent, with or without a key.
    _key: IdempotencyKey,
) -> Result<StatusCode, Problem> {
    interests::follow(&context, FollowTarget::Event(event)).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Unsubscribe from an event's new performances
#[utoipa::path(
    delete, operation_id = "notify_no_more", path = routes::EVENT_NOTIFY_DELETE.path, tag = "accounts",
    params(("id" = String, Path, description = "The event")),
    responses((status = 204, description = "Unsubscribed")),
)]
async fn unsubscribe_from_event(
    context: RequestContext,
    Id(event): Id<EventId>,
) -> Result<StatusCode, Problem> {
    interests::unfollow(&context, FollowTarget::Event(event)).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Subscribe to a movie's new performances
///
/// Equivalent to following the movie. You get an e-mail when performances near you are announced, at most
/// once a day.
#[utoipa::path(
    post, operation_id = "notify_of_movie", path = routes::MOVIE_NOTIFY.path, tag = "accounts",
    params(("id" = String, Path, description = "The movie")),
    responses((status = 204, description = "Subscribed")),
)]
async fn subscribe_to_movie(
    context: RequestContext,
    movie: Id<EventId>,
    key: IdempotencyKey,
) -> Result<StatusCode, Problem> {
    subscribe_to_event(context, movie, key).await
}

/// Unsubscribe from a movie's new performances
#[utoipa::path(
    delete, operation_id = "notify_of_movie_no_more", path = routes::MOVIE_NOTIFY_DELETE.path, tag = "accounts",
    params(("id" = String, Path, description = "The movie")),
    responses((status = 204, description = "Unsubscribed")),
)]
async fn unsubscribe_from_movie(context: RequestContext, movie: Id<EventId>) -> Result<StatusCode, Problem> {
    unsubscribe_from_event(context, movie).await
}

/// Unfollow an event, venue or performer
#[utoipa::path(
    operation_id = "delete_follow",
    delete, path = routes::FOLLOW_DELETE.path, tag = "accounts",
    params(
        ("kind" = String, Path, description = "`event`, `venue` or `performer`"),
        ("id" = String, Path, description = "An id, or a performer's name"),
    ),
    responses((status = 204, description = "Unfollowed")),
)]
async fn unfollow(
    context: RequestContext,
    Path((kind, id)): Path<(String, String)>,
) -> Result<StatusCode, Problem> {
    interests::unfollow(&context, parse_follow_target(&kind, &id)?).await?;
    Ok(StatusCode::NO_CONTENT)
}
