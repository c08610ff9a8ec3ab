//! An account's notifications and e-mail preferences. The leader of the account's Raft group handles these
//! requests.

use axum::extract::{Path, State};
use axum::http::{HeaderMap, StatusCode};
use marquee_cluster::replica::Failure;
use marquee_compile_once::compile_once;
use marquee_ledger::{AccountId, OrderId};
use marquee_services::{messaging::email_preferences, messaging::queueing};
use marquee_state::messages::notifications::RETAINED_PER_ACCOUNT_MAX;
use marquee_state::messages::{
    HeldTickets, MailboxId, MessageId, MessageSubject, Notification, OptOutScope, OptOuts, Topic,
};
use marquee_texts::{Language, Texts};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::api::timestamps::format_timestamp;
use crate::extract::{Caller, IdempotencyKey, Json, PagedList, Pagination, VerifiedClaims};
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

/// Pagination position: the timestamp and id of the last notification returned.
pub type NotificationCursor = (u64, u128);

/// Returns a page of an account's notifications and the position of the next page.
///
/// # Errors
/// If the storage fails.
pub fn load_page(
    app: &App,
    account: AccountId,
    before: Option<NotificationCursor>,
    limit: usize,
) -> Result<(Vec<Notification>, Option<NotificationCursor>), Failure> {
    let mut told = app.replica.snapshot()?.messages().notifications(account, before, limit + 1)?;
    let has_more = told.len() > limit;
    told.truncate(limit);
    let last = told.last().filter(|_last| has_more).map(|last| (last.at_ms, last.id.0));
    Ok((told, last))
}

/// Returns the number of an account's unread notifications.
///
/// # Errors
/// If the storage fails.
pub fn unread_count(app: &App, account: AccountId) -> Result<usize, Failure> {
    Ok(app.replica.snapshot()?.messages().unread_count(account)?)
}

/// Marks the notifications up to `id` as read, or all of them if `id` is `None`.
///
/// # Errors
/// `not-found` if `id` is not among the account's last 200 notifications.
#[compile_once]
pub async fn mark_read_up_to(app: &App, account: AccountId, id: Option<MessageId>) -> Result<(), Problem> {
    let until_ms = match id {
        None => app.replica.now_ms(),
        Some(id) => {
            let told =
                app.replica.snapshot()?.messages().notifications(account, None, RETAINED_PER_ACCOUNT_MAX);
            let told = told.map_err(Failure::from)?;
            told.iter().find(|told| told.id == id).ok_or_else(|| Problem::not_found("notification"))?.at_ms
        }
    };
    Ok(queueing::mark_notifications_read(&app.replica, account, until_ms).await?)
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
    let texts = Texts::for_language(Language::negotiate(&headers, None));
    let (told, last) = load_page(&app, by.account, page.decode_cursor()?, page.limit)?;
    Ok(axum::Json(NotificationPageBody {
        unread: unread_count(&app, by.account)?,
        items: told.iter().map(|notification| NotificationBody::new(&app, texts, notification)).collect(),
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
    State(app): State<App>,
    caller: Caller,
    // Marking as read is idempotent, with or without a key.
    _key: IdempotencyKey,
    Json(form): Json<MarkReadForm>,
) -> Result<StatusCode, Problem> {
    let by = caller.account()?;
    let id = form.up_to.map(|id| id.parse::<MessageId>()).transpose();
    let id = id.map_err(|error| Problem::invalid("/up_to", &error.to_string()))?;
    mark_read_up_to(&app, by.account, id).await?;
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

/// Returns the e-mail topics that the account has opted out of.
///
/// # Errors
/// If a leader is unavailable.
pub async fn load_email_opt_outs(app: &App, by: &VerifiedClaims) -> Result<OptOuts, Problem> {
    let at = MailboxId::from_email(&app.accounts().read(by, by.account)?.email);
    Ok(email_preferences::fetch_opt_outs(&app.replica, at, Some(by.account)).await?)
}

/// Stores the e-mail topics that the account opts out of.
///
/// # Errors
/// If a leader is unavailable.
pub async fn save_email_opt_outs(app: &App, by: &VerifiedClaims, unwanted: OptOuts) -> Result<(), Problem> {
    let at = MailboxId::from_email(&app.accounts().read(by, by.account)?.email);
    Ok(email_preferences::set_opt_outs(&app.replica, at, OptOutScope::Account(by.account), unwanted).await?)
}

/// Get your e-mail preferences
#[utoipa::path(
    get, operation_id = "chosen", path = routes::NOTIFICATION_CHOICES.path, tag = "accounts",
    responses((status = 200, description = "Your e-mail preferences", body = EmailPreferencesBody)),
)]
async fn read_email_preferences(
    State(app): State<App>,
    caller: Caller,
) -> Result<axum::Json<EmailPreferencesBody>, Problem> {
    Ok(axum::Json(load_email_opt_outs(&app, caller.account()?).await?.into()))
}

/// Set your e-mail preferences
#[utoipa::path(
    put, operation_id = "choose", path = routes::NOTIFICATION_CHOICES_PUT.path, tag = "accounts",
    request_body = EmailPreferencesBody,
    responses((status = 200, description = "Your e-mail preferences", body = EmailPreferencesBody)),
)]
async fn set_email_preferences(
    State(app): State<App>,
    caller: Caller,
    Json(body): Json<EmailPreferencesBody>,
) -> Result<axum::Json<EmailPreferencesBody>, Problem> {
    save_email_opt_outs(&app, caller.account()?, body.into()).await?;
    Ok(axum::Json(body))
}

/// Returns the path of the booking page, or of the ticket page for a transferred ticket.
#[must_use]
pub fn ticket_page_path(held: &HeldTickets) -> String {
    match held.given {
        None => format!("/bookings/{}", held.order),
        Some(index) => format!("/tickets/{}", held.order.ticket(index)),
    }
}
