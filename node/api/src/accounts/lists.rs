//! An account's watchlist and other event lists. The leader of the account's Raft group handles these
//! requests.

use axum::extract::{Path, State};
use axum::http::StatusCode;
use marquee_cluster::replica::Failure;
use marquee_http::extract::{Caller, PagedList};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_services::RequestContext;
use marquee_services::accounts::interests;
use marquee_services::problem::Problem;
use marquee_state::accounts::event_lists::ListEdit;
use marquee_views::accounts::bodies::EventListBody;
use marquee_views::accounts::event_lists::{new_share_edit, parse_event_id};

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::LISTS, api_handler!(read_my_lists))
        .api_route(&routes::LIST_DELETE, api_handler!(delete_list))
        .api_route(&routes::LIST_ADD, api_handler!(add_to_list))
        .api_route(&routes::LIST_REMOVE, api_handler!(remove_from_list))
        .api_route(&routes::LIST_SHARE, api_handler!(share_list))
        .api_route(&routes::LIST_UNSHARE, api_handler!(unshare_list))
}

/// Get your watchlist and other lists
#[utoipa::path(
    get, operation_id = "own_lists", path = routes::LISTS.path, tag = "accounts",
    responses((status = 200, description = "All your lists", body = PagedList<EventListBody>)),
)]
async fn read_my_lists(
    State(app): State<App>,
    caller: Caller,
) -> Result<axum::Json<PagedList<EventListBody>>, Problem> {
    let account = caller.account()?.account;
    let lists = app.replica.snapshot()?.accounts().lists(account).map_err(Failure::from)?;
    let items = lists.into_iter().map(|list| EventListBody::new(account, list)).collect();
    Ok(axum::Json(PagedList::new(items, None::<()>)))
}

/// Add an event to a list
///
/// Creates the list if it does not exist. The watchlist is named `watchlist`. You can have up to 30 lists of
/// 500 events each.
#[utoipa::path(
    put, path = routes::LIST_ADD.path, tag = "accounts",
    params(("list" = String, Path, description = "The list's name"), ("event" = String, Path, description = "The event")),
    responses((status = 204, description = "The event is on the list")),
)]
async fn add_to_list(
    context: RequestContext,
    Path((list, event)): Path<(String, String)>,
) -> Result<StatusCode, Problem> {
    interests::edit_list(&context, &list, ListEdit::Add(parse_event_id(&event)?)).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Remove an event from a list
#[utoipa::path(
    delete, path = routes::LIST_REMOVE.path, tag = "accounts",
    params(("list" = String, Path, description = "The list's name"), ("event" = String, Path, description = "The event")),
    responses((status = 204, description = "The event is not on the list")),
)]
async fn remove_from_list(
    context: RequestContext,
    Path((list, event)): Path<(String, String)>,
) -> Result<StatusCode, Problem> {
    interests::edit_list(&context, &list, ListEdit::Remove(parse_event_id(&event)?)).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Share a list
///
/// Gives the list a `shared_path`, or keeps the existing one. The shared page does not show your name.
#[utoipa::path(
    put, path = routes::LIST_SHARE.path, tag = "accounts",
    params(("list" = String, Path, description = "The list's name")),
    responses((status = 204, description = "The list is shared")),
)]
async fn share_list(context: RequestContext, Path(list): Path<String>) -> Result<StatusCode, Problem> {
    interests::edit_list(&context, &list, new_share_edit()).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Make a list private
///
/// The shared link stops working permanently.
#[utoipa::path(
    delete, path = routes::LIST_UNSHARE.path, tag = "accounts",
    params(("list" = String, Path, description = "The list's name")),
    responses((status = 204, description = "The list is private")),
)]
async fn unshare_list(context: RequestContext, Path(list): Path<String>) -> Result<StatusCode, Problem> {
    interests::edit_list(&context, &list, ListEdit::Unshare).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Delete a list
#[utoipa::path(
    delete, path = routes::LIST_DELETE.path, tag = "accounts",
    params(("list" = String, Path, description = "The list's name")),
    responses((status = 204, description = "The list was deleted")),
)]
async fn delete_list(context: RequestContext, Path(list): Path<String>) -> Result<StatusCode, Problem> {
    interests::edit_list(&context, &list, ListEdit::Delete).await?;
    Ok(StatusCode::NO_CONTENT)
}
