//! An account's notifications and e-mail preferences. The leader of the account's Raft group handles these
//! requests.

use axum::extract::{Path, State};
use axum::http::{HeaderMap, StatusCode};
use marquee_ledger::OrderId;
use marquee_services::RequestContext;
pub use marquee_services::messaging::inbox::NotificationCursor;
use marquee_services::messaging::{inbox, preferences};
use marquee_state::messages::{HeldTickets, MessageId, MessageSubject, Notification, OptOuts, Topic};
use marquee_texts::{Locale, Texts};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::api::timestamps::format_timestamp;
use crate::extract::{Caller, IdempotencyKey, Json, PagedList, Pagination};
use crate::messaging::notification_text::{RenderedNotification, render_notification};
use crate::problem::Problem;
use crate::routing::Routes;
use crate::routing::erased_handler::routes;
use crate::{App, routes};

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::NOTIFICATIONS, routes!(list_notifications))
        .api_route(&routes::ACCOUNT_NOTIFICATIONS, routes!(list_account_notifications))
        .api_route(&routes::NOTIFICATIONS_READ, routes!(mark_notifications_read))
        .api_route(&routes::NOTIFICATION_CHOICES, routes!(read_email_preferences))
        .api_route(&routes::NOTIFICATION_CHOICES_PUT, routes!(set_email_preferences))
}

/// A notification.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Notification)]
pub(crate) struct NotificationBody {
    /// Unique id of the notification.
    #[schema(example = "msg_8f0000000000000000000000000000a1")]
    id: String,
    /// Time of the notification.
    at: String,
    /// Whether you have read it.
    read: bool,
    /// `booked`, `unfulfilled`, `unpaid`, `cancelled`, `refunded`, `moved`, `offered`, `given`, `reminder`, `announcement`, `news`,
    /// `returned`, `waitlist`, `payment_due`, `expired`,
    /// `venue_changed`, `refund_failed`, `refund_sent`, `charged_back`, `reissued`, `blocked`, `valid_again`,
    /// `exchanged`, `dispute`, `refund_alert`, `conversation`, `question` or `password`.
    #[schema(example = "reminder")]
    kind: &'static str,
    /// Title, in the first supported language of `Accept-Language`.
    #[schema(example = "Reminder: Nosferatu")]
    title: String,
    /// Lines of the body.
    words: Vec<String>,
    /// The related order, if any.
    booking_id: Option<String>,
    /// The related performance, if any.
    performance_id: Option<String>,
}

impl NotificationBody {
    pub(crate) fn new(app: &App, texts: Texts, notification: &Notification) -> Self {
        let RenderedNotification { kind, title, lines, .. } =
            render_notification(app, texts, &notification.noted);
        let about = &notification.noted.about;
        let order = if let MessageSubject::Dispute { order, .. } | MessageSubject::RefundAlert { order, .. } =
            about
        {
            Some(*order)
        } else {
            about.order()
        };
        Self {
            id: notification.id.to_string(),
            at: format_timestamp(notification.at_ms),
            read: notification.is_read,
            kind,
            title,
            words: lines.into_iter().map(|line| line.words).collect(),
            booking_id: order.map(|order: OrderId| order.to_string()),
            performance_id: notification.noted.performance.map(|performance| performance.to_string()),
        }
    }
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

/// Your e-mail preferences. E-mails about your own purchases are always sent.
#[derive(Debug, Clone, Copy, Serialize, Deserialize, ToSchema)]
#[schema(as = LetterChoices)]
#[serde(deny_unknown_fields)]
pub(crate) struct EmailPreferencesBody {
    /// The organizer's reminder before a performance for which you have tickets.
    reminders: bool,
    /// New performances of the events, venues and performers that you follow.
    news: bool,
    /// Announcements from organizers to ticket holders.
    announcements: bool,
    /// Waitlist alerts, sent when sales open or tickets become available. Defaults to true.
    #[serde(default = "default_true")]
    returns: bool,
}

const fn default_true() -> bool {
    true
}

impl From<OptOuts> for EmailPreferencesBody {
    fn from(unwanted: OptOuts) -> Self {
        Self {
            reminders: !unwanted.has(Topic::Reminders),
            news: !unwanted.has(Topic::News),
            announcements: !unwanted.has(Topic::Announcements),
            returns: !unwanted.has(Topic::Returns),
        }
    }
}

impl From<EmailPreferencesBody> for OptOuts {
    fn from(EmailPreferencesBody { reminders, news, announcements, returns }: EmailPreferencesBody) -> Self {
        let nothing = Self::default().with(Topic::Reminders, !reminders).with(Topic::News, !news);
        nothing.with(Topic::Announcements, !announcements).with(Topic::Returns, !returns)
    }
}

/// Get your e-mail preferences
#[utoipa::path(
    get, operation_id = "chosen", path = routes::NOTIFICATION_CHOICES.path, tag = "accounts",
    responses((status = 200, description = "Your e-mail preferences", body = EmailPreferencesBody)),
)]
async fn read_email_preferences(
    context: RequestContext,
) -> Result<axum::Json<EmailPreferencesBody>, Problem> {
    Ok(axum::Json(preferences::load_email_opt_outs(&context).await?.into()))
}

/// Set your e-mail preferences
#[utoipa::path(
    put, operation_id = "choose", path = routes::NOTIFICATION_CHOICES_PUT.path, tag = "accounts",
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

/// Returns the path of the booking page, or of the ticket page for a transferred ticket.
#[must_use]
pub(crate) fn ticket_page_path(held: &HeldTickets) -> String {
    match held.given {
        None => format!("/bookings/{}", held.order),
        Some(index) => format!("/tickets/{}", held.order.ticket(index)),
    }
}
