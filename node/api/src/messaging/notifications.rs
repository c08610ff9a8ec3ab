//! An account's notifications and e-mail preferences. The leader of the account's Raft group handles these
//! requests.

use axum::extract::{Path, State};
use axum::http::{HeaderMap, StatusCode};
use marquee_http::extract::{Caller, IdempotencyKey, Json, PagedList, Pagination};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_services::RequestContext;
use marquee_services::messaging::{inbox, preferences};
use marquee_services::problem::Problem;
use marquee_state::messages::MessageId;
use marquee_texts::{Locale, Texts};
use marquee_views::messaging::bodies::NotificationBody;
use marquee_views::messaging::preferences::EmailPreferencesBody;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::constraints::constraints;

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::NOTIFICATIONS, api_handler!(list_notifications))
        .api_route(&routes::ACCOUNT_NOTIFICATIONS, api_handler!(list_account_notifications))
        .api_route(&routes::NOTIFICATIONS_READ, api_handler!(mark_notifications_read))
        .api_route(&routes::NOTIFICATION_CHOICES, api_handler!(read_email_preferences))
        .api_route(&routes::NOTIFICATION_CHOICES_PUT, api_handler!(set_email_preferences))
}

/// A page of notifications.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Notifications)]
pub(crate) struct NotificationPageBody {
    /// Number of unread notifications across all pages.
    unread: usize,
    /// The notifications, newest first.
    items: Vec<NotificationBody>,
    /// The cursor of the next page.
    next: Option<String>,
}

/// List your notifications
///
/// Includes booking updates, reminders, announcements and new performances from your follows, newest first.
/// The last 200 are retained.
#[utoipa::path(
    operation_id = "list_notifications",
    get, path = routes::NOTIFICATIONS.path, tag = "accounts",
    params(Pagination),
    responses((status = 200, description = "A page of notifications", body = NotificationPageBody)),
)]
async fn list_notifications(
    State(app): State<App>,
    caller: Caller,
    headers: HeaderMap,
    page: Pagination,
) -> Result<axum::Json<NotificationPageBody>, Problem> {
    let by = caller.account()?;
    let texts = Texts::for_locale(Locale::negotiate(&headers, None));
    let (items, last) = inbox::load_page(&app, by.account, page.decode_cursor()?, page.limit)?;
    Ok(axum::Json(NotificationPageBody {
        unread: inbox::unread_count(&app, by.account)?,
        items: items.iter().map(|notification| NotificationBody::new(&app, texts, notification)).collect(),
        next: PagedList::<()>::new(Vec::new(), last).next,
    }))
}

/// List an account's notifications
///
/// Equivalent to `GET /v1/notifications`. Works only for your own account, by id or as `me`.
#[utoipa::path(
    get, operation_id = "list_of", path = routes::ACCOUNT_NOTIFICATIONS.path, tag = "accounts",
    params(("id" = String, Path, description = "The account, or `me`"), Pagination),
    responses((status = 200, description = "A page of notifications", body = NotificationPageBody)),
)]
async fn list_account_notifications(
    app: State<App>,
    Path(account): Path<String>,
    caller: Caller,
    headers: HeaderMap,
    page: Pagination,
) -> Result<axum::Json<NotificationPageBody>, Problem> {
    let own = caller.account()?.account;
    if account != "me" && account != own.to_string() {
        return Err(Problem::not_found("account"));
    }
    list_notifications(app, caller, headers, page).await
}

/// The notifications to mark as read.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = ReadForm)]
struct MarkReadForm {
    /// Id of the newest notification to mark as read. Defaults to all notifications.
    up_to: Option<String>,
}

constraints!(MarkReadForm {
    up_to: matching_pattern("msg_[0-9a-f]{32}", "msg_8f0000000000000000000000000000a1")
});

/// Mark notifications as read
#[utoipa::path(
    operation_id = "mark_notifications_read",
    post, path = routes::NOTIFICATIONS_READ.path, tag = "accounts",
    request_body = MarkReadForm,
    responses((status = 204, description = "The notifications are marked as read")),
)]
async fn mark_notifications_read(
    context: RequestContext,
    // Marking as read is idempotent, with or without a key.
    _key: IdempotencyKey,
    Json(form): Json<MarkReadForm>,
) -> Result<StatusCode, Problem> {
    let id = form.up_to.map(|id| id.parse::<MessageId>()).transpose();
    let id = id.map_err(|error| Problem::invalid("/up_to", &error.to_string()))?;
    inbox::mark_read_up_to(&context, id).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Get your e-mail preferences
#[utoipa::path(
    get, operation_id = "read_email_preferences", path = routes::NOTIFICATION_CHOICES.path, tag = "accounts",
    responses((status = 200, description = "Your e-mail preferences", body = EmailPreferencesBody)),
)]
async fn read_email_preferences(
    context: RequestContext,
) -> Result<axum::Json<EmailPreferencesBody>, Problem> {
    Ok(axum::Json(preferences::load_email_opt_outs(&context).await?.into()))
}

/// Set your e-mail preferences
#[utoipa::path(
    put, operation_id = "set_email_preferences", path = routes::NOTIFICATION_CHOICES_PUT.path, tag = "accounts",
    request_body = EmailPreferencesBody,
    responses((status = 200, description = "Your e-mail preferences", body = EmailPreferencesBody)),
)]
async fn set_email_preferences(
    context: RequestContext,
    Json(body): Json<EmailPreferencesBody>,
) -> Result<axum::Json<EmailPreferencesBody>, Problem> {
    preferences::save_email_opt_outs(&context, body.into()).await?;
    Ok(axum::Json(body))
}
