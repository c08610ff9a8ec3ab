//! Announcements from organizers to ticket holders. They are stored in the organization's shard, so the
//! leader of that shard's Raft group handles these requests.

use axum::extract::State;
use axum::http::StatusCode;
use marquee_cluster::replica::Failure;
use marquee_compile_once::compile_once;
use marquee_ledger::terms::PerformanceStatus;
use marquee_ledger::{AccountId, EventId, PerformanceId};
use marquee_services::access;
use marquee_services::messaging::announcements;
use marquee_state::accounts::EmailAddress;
use marquee_state::messages::announcements::TEXT_CHARS_MAX;
use marquee_state::messages::{Announcement, AnnouncementContent, Refusal};
use marquee_state::organizations::{OrganizationId, Permission, Resource};
use marquee_state::sanitize::strip_invisible;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::api::timestamps::format_timestamp;
use crate::extract::{Caller, Id, IdempotencyKey, Json, PagedList, VerifiedClaims};
use crate::problem::Problem;
use crate::routing::Routes;
use crate::routing::erased_handler::routes;
use crate::{App, kinds, routes};

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::PERFORMANCE_ANNOUNCEMENTS, routes!(list_announcements))
        .api_route(&routes::PERFORMANCE_ANNOUNCEMENTS_POST, routes!(announce_for_performance))
        .api_route(&routes::EVENT_ANNOUNCEMENTS_POST, routes!(announce_for_event))
}

/// An announcement to send to ticket holders.
#[derive(Debug, Clone, Default, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = AnnouncementForm)]
pub struct AnnouncementForm {
    /// Plain text.
    #[schema(example = "Doors open at 18:30.")]
    pub text: String,
    /// Reply-to e-mail address. Defaults to your account's.
    pub reply_to: Option<String>,
    /// Whether to send it to the ticket holders of all upcoming performances of the event.
    #[serde(default)]
    pub all_dates: bool,
}

/// An announcement that you sent.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Announcement)]
pub(crate) struct AnnouncementBody {
    /// Time at which it was submitted.
    at: String,
    /// Text of the announcement.
    text: String,
    /// Reply-to e-mail address.
    reply_to: String,
    /// Number of performances whose ticket holders receive it.
    dates: usize,
    /// Number of recipients; null while the announcement is being sent.
    recipients: Option<u32>,
}

impl From<Announcement> for AnnouncementBody {
    fn from(Announcement { at_ms, announced, recipients, .. }: Announcement) -> Self {
        Self {
            at: format_timestamp(at_ms),
            text: announced.text,
            reply_to: announced.reply_to.to_string(),
            dates: announced.performances.len(),
            recipients,
        }
    }
}

/// Checks that sending e-mail is configured.
///
/// # Errors
/// `not-found` if it is not.
pub fn require_email_enabled(app: &App) -> Result<(), Problem> {
    let nobody = || Problem::new(kinds::NOT_FOUND).detail("e-mail is disabled: no mail server is configured");
    app.settings.cluster.mail.is_enabled().then_some(()).ok_or_else(nobody)
}

/// Checks that the caller owns the performance's event, and validates the announcement.
///
/// # Errors
/// `forbidden` for other organizers; `invalid` with a pointer to the field; the errors of [`require_email_enabled`].
pub fn validate_announcement(
    app: &App,
    by: &VerifiedClaims,
    performance: PerformanceId,
    form: &AnnouncementForm,
) -> Result<AnnouncementContent, Problem> {
    require_email_enabled(app)?;
    let showing =
        app.selling.performance_details(performance).ok_or_else(|| Problem::not_found("performance"))?;
    let event = &showing.event;
    let resource =
        if form.all_dates { Resource::Event(event.id) } else { Resource::Performance(performance) };
    access::authorize(&app.replica, by, Permission::ContactCustomers, resource)?;
    let text = strip_invisible(&form.text).trim().to_owned();
    if !(1..=TEXT_CHARS_MAX).contains(&text.chars().count()) {
        return Err(Problem::invalid("/text", &format!("must have 1 to {TEXT_CHARS_MAX} characters")));
    }
    let reply_to = match form.reply_to.as_deref().map(str::trim).filter(|address| !address.is_empty()) {
        Some(address) => address
            .parse::<EmailAddress>()
            .map_err(|error| Problem::invalid("/reply_to", &error.to_string()))?,
        None => default_reply_to(app, by, event.id)?,
    };
    let mut performances = vec![performance];
    if form.all_dates {
        performances
            .extend(upcoming_performances(app, event.id).into_iter().filter(|other| *other != performance));
    }
    Ok(AnnouncementContent { event: event.id, performances, text, reply_to })
}

/// Returns the owner under which the caller's messages about a resource are stored.
pub(super) fn message_owner(app: &App, by: &VerifiedClaims, about: Resource) -> AccountId {
    about.message_owner(&app.replica.catalog_cache().read(), by.account)
}

/// Returns the reply-to e-mail address for a message that names none: an organizer's own, or for other members
/// the organization's contact.
///
/// # Errors
/// `invalid` if the organization has no contact e-mail address.
pub fn default_reply_to(app: &App, by: &VerifiedClaims, event: EventId) -> Result<EmailAddress, Problem> {
    let owner = message_owner(app, by, Resource::Event(event));
    if owner == by.account {
        return Ok(app.accounts().read(by, by.account)?.email);
    }
    let record =
        app.replica.catalog_cache().read().organizations().get(OrganizationId::from_owner(owner)).cloned();
    record.and_then(|record| record.profile.contact_email.parse().ok()).ok_or_else(|| {
        Problem::invalid("/reply_to", "is required, because the organization has no contact e-mail address")
    })
}

/// Queues the announcement. Repeating the call with the same id sends it only once.
///
/// # Errors
/// `announced-enough` if the daily limit is reached.
#[compile_once]
pub async fn queue_announcement(
    app: &App,
    by: &VerifiedClaims,
    id: u128,
    announced: AnnouncementContent,
) -> Result<(), Problem> {
    let owner = message_owner(app, by, Resource::Event(announced.event));
    announcements::announce(&app.replica, owner, id, announced).await?.map_err(|refusal| match refusal {
        Refusal::EnoughToday => Problem::new(kinds::ANNOUNCED_ENOUGH).detail(refusal.to_string()),
        Refusal::TooMany
        | Refusal::TooLong
        | Refusal::BeyondBounds
        | Refusal::EnoughTimed
        | Refusal::EnoughCodes
        | Refusal::OverQuota { .. }
        | Refusal::LongLine => Problem::new(kinds::INVALID).detail(refusal.to_string()),
    })
}

/// Returns the caller's announcements for a performance, newest first.
///
/// # Errors
/// If the storage fails.
pub fn load_announcements(
    app: &App,
    by: &VerifiedClaims,
    performance: PerformanceId,
) -> Result<Vec<Announcement>, Failure> {
    let owner = message_owner(app, by, Resource::Performance(performance));
    let mut written = app.replica.snapshot()?.messages().announcements(owner)?;
    written.retain(|announcement| announcement.announced.performances.contains(&performance));
    Ok(written)
}

/// List your announcements for a performance
#[utoipa::path(
    operation_id = "list_announcements",
    get, path = routes::PERFORMANCE_ANNOUNCEMENTS.path, tag = "organizing",
    params(("id" = String, Path, description = "The performance")),
    responses((status = 200, description = "The announcements, newest first", body = PagedList<AnnouncementBody>)),
)]
async fn list_announcements(
    State(app): State<App>,
    Id(performance): Id<PerformanceId>,
    caller: Caller,
) -> Result<axum::Json<PagedList<AnnouncementBody>>, Problem> {
    let by = caller.account()?;
    let items = load_announcements(&app, by, performance)?.into_iter().map(AnnouncementBody::from).collect();
    Ok(axum::Json(PagedList::new(items, None::<()>)))
}

/// Send an announcement to ticket holders
///
/// Everyone with a valid ticket receives it by e-mail and as a notification. You can send three announcements
/// per performance per day, and 20 per day in total.
#[utoipa::path(
    operation_id = "send_performance_announcement",
    post, path = routes::PERFORMANCE_ANNOUNCEMENTS_POST.path, tag = "organizing",
    params(("id" = String, Path, description = "The performance")),
    request_body = AnnouncementForm,
    responses((status = 202, description = "The announcement is queued")),
)]
async fn announce_for_performance(
    State(app): State<App>,
    Id(performance): Id<PerformanceId>,
    caller: Caller,
    idempotency: IdempotencyKey,
    Json(form): Json<AnnouncementForm>,
) -> Result<StatusCode, Problem> {
    let by = caller.account()?;
    let announced = validate_announcement(&app, by, performance, &form)?;
    let mut id = [0; 16];
    id.copy_from_slice(&idempotency.derive_secret("announcement")[..16]);
    queue_announcement(&app, by, u128::from_be_bytes(id), announced).await?;
    Ok(StatusCode::ACCEPTED)
}

/// Send an announcement for all upcoming performances
///
/// Equivalent to an announcement for the event's next performance with `all_dates` set. The value of
/// `all_dates` in the body is ignored.
#[utoipa::path(
    post, operation_id = "write_for_event", path = routes::EVENT_ANNOUNCEMENTS_POST.path, tag = "organizing",
    params(("id" = String, Path, description = "The event")),
    request_body = AnnouncementForm,
    responses((status = 202, description = "The announcement is queued")),
)]
async fn announce_for_event(
    State(app): State<App>,
    Id(event): Id<EventId>,
    caller: Caller,
    idempotency: IdempotencyKey,
    Json(form): Json<AnnouncementForm>,
) -> Result<StatusCode, Problem> {
    let next = upcoming_performances(&app, event).first().copied();
    let next = next.ok_or_else(|| Problem::not_found("event with a coming date"))?;
    announce_for_performance(
        State(app),
        Id(next),
        caller,
        idempotency,
        Json(AnnouncementForm { all_dates: true, ..form }),
    )
    .await
}

/// Returns an event's upcoming scheduled performances, earliest first.
fn upcoming_performances(app: &App, event: EventId) -> Vec<PerformanceId> {
    let catalog = app.replica.catalog_cache().read();
    let ahead = catalog.upcoming_for_event(event, app.now_ms());
    ahead.filter(|date| date.status == PerformanceStatus::Scheduled).map(|date| date.id).collect()
}
