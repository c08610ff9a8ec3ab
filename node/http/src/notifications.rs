//! What an account was told, and what it wants to be written about. Answered at the account's home.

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

/// Something that you were told.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Notification)]
pub(crate) struct NotificationBody {
    /// Its id.
    #[schema(example = "msg_8f0000000000000000000000000000a1")]
    id: String,
    /// The time at which you were told.
    at: String,
    /// Whether you have read it.
    read: bool,
    /// `booked`, `unfulfilled`, `unpaid`, `cancelled`, `refunded`, `moved`, `offered`, `given`, `reminder`, `announcement`, `news`,
    /// `returned`, `dispute`, `conversation`, `question` or `password`.
    #[schema(example = "reminder")]
    kind: &'static str,
    /// What it is, in the first language of `Accept-Language` that we have.
    #[schema(example = "Reminder: Nosferatu")]
    title: String,
    /// What there is to know, line by line.
    words: Vec<String>,
    /// The order, if it is about one.
    booking_id: Option<String>,
    /// The performance, if it is about one.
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

/// A page of what you were told.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Notifications)]
pub(crate) struct NotificationsBody {
    /// How many you have not read, on all pages together.
    unread: usize,
    /// The latest first.
    items: Vec<NotificationBody>,
    /// The cursor of the next page.
    next: Option<String>,
}

/// Where a list of notifications goes on: the instant and the id of the last one.
pub type Position = (u64, u128);

/// A page of what an account was told, and where it goes on.
///
/// # Errors
/// When the storage failed.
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

/// How many notifications an account has not read.
///
/// # Errors
/// When the storage failed.
pub fn unread(app: &App, account: AccountId) -> Result<usize, Failure> {
    Ok(app.replica.snapshot()?.messages().unread(account)?)
}

/// Notes that an account has read everything up to one notification, or all if none is named.
///
/// # Errors
/// `not-found` if the account was never told that, or the last 200 things are all later.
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

/// List what you were told
///
/// What happened to your bookings, reminders, announcements and news of what you follow, the latest first. The last 200 are kept.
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

/// List what an account was told
///
/// The same for your own account, by its id or as `me`.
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

/// How far you have read.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct ReadForm {
    /// The latest notification that you have read; all if none is named.
    up_to: Option<String>,
}

/// Mark notifications as read
#[utoipa::path(
    operation_id = "mark_notifications_read",
    post, path = routes::NOTIFICATIONS_READ.path, tag = "accounts",
    request_body = ReadForm,
    responses((status = 204, description = "They are read")),
)]
async fn read(
    State(app): State<App>,
    caller: Caller,
    // What is read stays read, with a key or without.
    _key: Idempotency,
    Json(form): Json<ReadForm>,
) -> Result<StatusCode, Problem> {
    let by = caller.account()?;
    let id = form.up_to.map(|id| id.parse::<MessageId>()).transpose();
    let id = id.map_err(|error| Problem::invalid("/up_to", &error.to_string()))?;
    read_up_to(&app, by.account, id).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// What you are written about by e-mail. Letters about your own purchases always come.
#[derive(Debug, Clone, Copy, Serialize, Deserialize, ToSchema)]
#[schema(as = LetterChoices)]
#[serde(deny_unknown_fields)]
pub(crate) struct ChoicesBody {
    /// A day before a performance that you have tickets for.
    reminders: bool,
    /// Dates of what you follow.
    news: bool,
    /// What organizers have to say to you as a ticket holder.
    announcements: bool,
    /// That a date which you wait for has tickets: its sale has begun, or some came back. They are wanted unless it is said.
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

/// What somebody who is signed in does not want to be written about at their address.
///
/// # Errors
/// When a home does not answer.
pub async fn unwanted(app: &App, by: &Signed) -> Result<Unwanted, Problem> {
    let at = Mailbox::of(&app.accounts().read(by, by.account)?.email);
    Ok(choices::unwanted(&app.replica, at, Some(by.account)).await?)
}

/// Notes what somebody who is signed in does not want to be written about.
///
/// # Errors
/// When a home does not answer.
pub async fn want(app: &App, by: &Signed, unwanted: Unwanted) -> Result<(), Problem> {
    let at = Mailbox::of(&app.accounts().read(by, by.account)?.email);
    Ok(choices::choose(&app.replica, at, Chooser::Account(by.account), unwanted).await?)
}

/// Read what you are written about
#[utoipa::path(
    get, path = routes::NOTIFICATION_CHOICES.path, tag = "accounts",
    responses((status = 200, description = "Your choices", body = ChoicesBody)),
)]
async fn chosen(State(app): State<App>, caller: Caller) -> Result<axum::Json<ChoicesBody>, Problem> {
    Ok(axum::Json(unwanted(&app, caller.account()?).await?.into()))
}

/// Choose what you are written about
#[utoipa::path(
    put, path = routes::NOTIFICATION_CHOICES_PUT.path, tag = "accounts",
    request_body = ChoicesBody,
    responses((status = 200, description = "Your choices", body = ChoicesBody)),
)]
async fn choose(
    State(app): State<App>,
    caller: Caller,
    Json(body): Json<ChoicesBody>,
) -> Result<axum::Json<ChoicesBody>, Problem> {
    want(&app, caller.account()?, body.into()).await?;
    Ok(axum::Json(body))
}

/// The page of what somebody has.
#[must_use]
pub fn page_of_held(held: &Held) -> String {
    match held.given {
        None => format!("/bookings/{}", held.order),
        Some(index) => format!("/tickets/{}", held.order.ticket(index)),
    }
}
