//! An account's notifications and e-mail preferences. The leader of the account's Raft group handles these
//! requests.

use axum::extract::{Path, State};
use axum::http::{HeaderMap, StatusCode};
use marquee_cluster::replica::Failure;
use marquee_ledger::{AccountId, OrderId};
use marquee_services::{choices, telling};
use marquee_state::messages::notifications::KEPT_MAX;
use marquee_state::messages::{About, Chooser, Held, Mailbox, MessageId, Notification, Topic, Unwanted};
use marquee_texts::{Language, Texts};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use utoipa_axum::routes;

use super::extract::{Caller, Idempotency, Json, List, Page, Signed};
use super::instant::instant;
use super::problem::Problem;
use super::routing::Routes;
use super::told::{Told, told};
use super::{App, routes};

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api(&routes::NOTIFICATIONS, routes!(list))
        .api(&routes::ACCOUNT_NOTIFICATIONS, routes!(list_of))
        .api(&routes::NOTIFICATIONS_READ, routes!(read))
        .api(&routes::NOTIFICATION_CHOICES, routes!(chosen))
        .api(&routes::NOTIFICATION_CHOICES_PUT, routes!(choose))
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
    /// `returned`, `dispute`, `conversation`, `question` or `password`.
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
        let Told { kind, title, lines, .. } = told(app, texts, &notification.noted);
        let about = &notification.noted.about;
        let disputed = if let About::Dispute { order, .. } = about { Some(*order) } else { None };
        let order = disputed.or_else(|| about.order());
        Self {
            id: notification.id.to_string(),
            at: instant(notification.at_ms),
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
pub(crate) struct NotificationsBody {
    /// Number of unread notifications across all pages.
    unread: usize,
    /// The notifications, newest first.
    items: Vec<NotificationBody>,
    /// The cursor of the next page.
    next: Option<String>,
}

/// Pagination position: the timestamp and id of the last notification returned.
pub type Position = (u64, u128);

/// Returns a page of an account's notifications and the position of the next page.
///
/// # Errors
/// If the storage fails.
pub fn page_of(
    app: &App,
    account: AccountId,
    before: Option<Position>,
    limit: usize,
) -> Result<(Vec<Notification>, Option<Position>), Failure> {
    let mut told = app.replica.snapshot()?.messages().told(account, before, limit + 1)?;
    let has_more = told.len() > limit;
    told.truncate(limit);
    let last = told.last().filter(|_last| has_more).map(|last| (last.at_ms, last.id.0));
    Ok((told, last))
}

/// Returns the number of an account's unread notifications.
///
/// # Errors
/// If the storage fails.
pub fn unread(app: &App, account: AccountId) -> Result<usize, Failure> {
    Ok(app.replica.snapshot()?.messages().unread(account)?)
}

/// Marks the notifications up to `id` as read, or all of them if `id` is `None`.
///
/// # Errors
/// `not-found` if `id` is not among the account's last 200 notifications.
pub async fn read_up_to(app: &App, account: AccountId, id: Option<MessageId>) -> Result<(), Problem> {
    let until_ms = match id {
        None => app.replica.now_ms(),
        Some(id) => {
            let told = app.replica.snapshot()?.messages().told(account, None, KEPT_MAX);
            let told = told.map_err(Failure::from)?;
            told.iter().find(|told| told.id == id).ok_or_else(|| Problem::not_found("notification"))?.at_ms
        }
    };
    Ok(telling::read(&app.replica, account, until_ms).await?)
}

/// List your notifications
///
/// Includes booking updates, reminders, announcements and new performances from your follows, newest first.
/// The last 200 are retained.
#[utoipa::path(
    operation_id = "list_notifications",
    get, path = routes::NOTIFICATIONS.path, tag = "accounts",
    params(Page),
    responses((status = 200, description = "A page of notifications", body = NotificationsBody)),
)]
async fn list(
    State(app): State<App>,
    caller: Caller,
    headers: HeaderMap,
    page: Page,
) -> Result<axum::Json<NotificationsBody>, Problem> {
    let by = caller.account()?;
    let texts = Texts::of(Language::of_visit(&headers, None));
    let (told, last) = page_of(&app, by.account, page.position()?, page.limit)?;
    Ok(axum::Json(NotificationsBody {
        unread: unread(&app, by.account)?,
        items: told.iter().map(|notification| NotificationBody::new(&app, texts, notification)).collect(),
        next: List::<()>::new(Vec::new(), last).next,
    }))
}

/// List an account's notifications
///
/// Equivalent to `GET /v1/notifications`. Works only for your own account, by id or as `me`.
#[utoipa::path(
    get, path = routes::ACCOUNT_NOTIFICATIONS.path, tag = "accounts",
    params(("id" = String, Path, description = "The account, or `me`"), Page),
    responses((status = 200, description = "A page of notifications", body = NotificationsBody)),
)]
async fn list_of(
    app: State<App>,
    Path(account): Path<String>,
    caller: Caller,
    headers: HeaderMap,
    page: Page,
) -> Result<axum::Json<NotificationsBody>, Problem> {
    let own = caller.account()?.account;
    if account != "me" && account != own.to_string() {
        return Err(Problem::not_found("account"));
    }
    list(app, caller, headers, page).await
}

/// The notifications to mark as read.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct ReadForm {
    /// Id of the newest notification to mark as read. Defaults to all notifications.
    up_to: Option<String>,
}

/// Mark notifications as read
#[utoipa::path(
    operation_id = "mark_notifications_read",
    post, path = routes::NOTIFICATIONS_READ.path, tag = "accounts",
    request_body = ReadForm,
    responses((status = 204, description = "The notifications are marked as read")),
)]
async fn read(
    State(app): State<App>,
    caller: Caller,
    // Marking as read is idempotent, with or without a key.
    _key: Idempotency,
    Json(form): Json<ReadForm>,
) -> Result<StatusCode, Problem> {
    let by = caller.account()?;
    let id = form.up_to.map(|id| id.parse::<MessageId>()).transpose();
    let id = id.map_err(|error| Problem::invalid("/up_to", &error.to_string()))?;
    read_up_to(&app, by.account, id).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Your e-mail preferences. E-mails about your own purchases are always sent.
#[derive(Debug, Clone, Copy, Serialize, Deserialize, ToSchema)]
#[schema(as = LetterChoices)]
#[serde(deny_unknown_fields)]
pub(crate) struct ChoicesBody {
    /// The organizer's reminder before a performance for which you have tickets.
    reminders: bool,
    /// New performances of the events, venues and performers that you follow.
    news: bool,
    /// Announcements from organizers to ticket holders.
    announcements: bool,
    /// Waitlist alerts, sent when sales open or tickets become available. Defaults to true.
    #[serde(default = "wanted")]
    returns: bool,
}

const fn wanted() -> bool {
    true
}

impl From<Unwanted> for ChoicesBody {
    fn from(unwanted: Unwanted) -> Self {
        Self {
            reminders: !unwanted.has(Topic::Reminders),
            news: !unwanted.has(Topic::News),
            announcements: !unwanted.has(Topic::Announcements),
            returns: !unwanted.has(Topic::Returns),
        }
    }
}

impl From<ChoicesBody> for Unwanted {
    fn from(ChoicesBody { reminders, news, announcements, returns }: ChoicesBody) -> Self {
        let nothing = Self::default().with(Topic::Reminders, !reminders).with(Topic::News, !news);
        nothing.with(Topic::Announcements, !announcements).with(Topic::Returns, !returns)
    }
}

/// Returns the e-mail topics that the account has opted out of.
///
/// # Errors
/// If a leader is unavailable.
pub async fn unwanted(app: &App, by: &Signed) -> Result<Unwanted, Problem> {
    let at = Mailbox::of(&app.accounts().read(by, by.account)?.email);
    Ok(choices::unwanted(&app.replica, at, Some(by.account)).await?)
}

/// Stores the e-mail topics that the account opts out of.
///
/// # Errors
/// If a leader is unavailable.
pub async fn want(app: &App, by: &Signed, unwanted: Unwanted) -> Result<(), Problem> {
    let at = Mailbox::of(&app.accounts().read(by, by.account)?.email);
    Ok(choices::choose(&app.replica, at, Chooser::Account(by.account), unwanted).await?)
}

/// Get your e-mail preferences
#[utoipa::path(
    get, path = routes::NOTIFICATION_CHOICES.path, tag = "accounts",
    responses((status = 200, description = "Your e-mail preferences", body = ChoicesBody)),
)]
async fn chosen(State(app): State<App>, caller: Caller) -> Result<axum::Json<ChoicesBody>, Problem> {
    Ok(axum::Json(unwanted(&app, caller.account()?).await?.into()))
}

/// Set your e-mail preferences
#[utoipa::path(
    put, path = routes::NOTIFICATION_CHOICES_PUT.path, tag = "accounts",
    request_body = ChoicesBody,
    responses((status = 200, description = "Your e-mail preferences", body = ChoicesBody)),
)]
async fn choose(
    State(app): State<App>,
    caller: Caller,
    Json(body): Json<ChoicesBody>,
) -> Result<axum::Json<ChoicesBody>, Problem> {
    want(&app, caller.account()?, body.into()).await?;
    Ok(axum::Json(body))
}

/// Returns the path of the booking page, or of the ticket page for a transferred ticket.
#[must_use]
pub fn page_of_held(held: &Held) -> String {
    match held.given {
        None => format!("/bookings/{}", held.order),
        Some(index) => format!("/tickets/{}", held.order.ticket(index)),
    }
}
