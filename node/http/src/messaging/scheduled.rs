//! Scheduled messages, sent to ticket holders at a set time before or after each performance. They are stored
//! in the organization's shard, so the leader of that shard's Raft group handles these requests.

use std::collections::BTreeSet;

use axum::extract::{Path, State};
use axum::http::StatusCode;
use marquee_cluster::replica::Failure;
use marquee_compile_once::compile_once;
use marquee_formats::datetime;
use marquee_ledger::{EventId, PerformanceId};
use marquee_services::access;
use marquee_services::messaging::scheduled;
use marquee_state::accounts::EmailAddress;
use marquee_state::catalog::cache::CatalogIndex;
use marquee_state::catalog::entity::PriceCategory;
use marquee_state::messages::announcements::TEXT_CHARS_MAX;
use marquee_state::messages::scheduled::{DAY_OFFSET_RANGE, PRICE_CATEGORIES_MAX};
use marquee_state::messages::{MessageAudience, MessageId, Refusal, ScheduledMessage, ScheduledMessageSpec};
use marquee_state::organizations::{Denial, Permission, Resource};
use marquee_state::sanitize::strip_invisible;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::api::timestamps::format_timestamp;
use crate::extract::{Caller, Id, IdempotencyKey, Json, PagedList, VerifiedClaims};
use crate::messaging::announcements::{default_reply_to, message_owner, require_email_enabled};
use crate::problem::Problem;
use crate::routing::Routes;
use crate::routing::erased_handler::routes;
use crate::{App, kinds, routes};

/// Maximum number of an event's performances scanned for price categories.
const SCANNED_PERFORMANCES_MAX: usize = 500;

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::EVENT_MESSAGES, routes!(list_scheduled_messages))
        .api_route(&routes::EVENT_MESSAGES_POST, routes!(create_scheduled_message))
        .api_route(&routes::EVENT_MESSAGE_PUT, routes!(update_scheduled_message))
        .api_route(&routes::EVENT_MESSAGE_DELETE, routes!(delete_scheduled_message))
}

/// A message to ticket holders and its schedule.
#[derive(Debug, Clone, Default, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = TimedMessageForm)]
pub struct ScheduledMessageForm {
    /// Plain text.
    #[schema(example = "Doors open at 18:30.")]
    pub text: String,
    /// Reply-to e-mail address. Defaults to your account's.
    pub reply_to: Option<String>,
    /// Days after the performance on which to send the message; negative for days before.
    #[schema(example = -3)]
    pub days: i16,
    /// Time of day in the venue's time zone.
    #[schema(example = "10:00")]
    pub time: String,
    /// `holders` (the default) for current ticket holders, or `buyers`, even after a transfer.
    pub readers: Option<String>,
    /// Keys of the price categories whose tickets are included. Defaults to all.
    #[serde(default)]
    pub categories: Vec<String>,
    /// Send the message only for this performance. Defaults to all performances, including those added later.
    pub performance_id: Option<String>,
}

/// A scheduled message.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = TimedMessage)]
pub(crate) struct ScheduledMessageBody {
    /// Unique id of the message.
    #[schema(example = "msg_8f0000000000000000000000000000a1")]
    id: String,
    /// Text of the message.
    text: String,
    /// Reply-to e-mail address.
    reply_to: String,
    /// Days after the performance on which the message is sent; negative for days before.
    days: i16,
    /// Time of day in the venue's time zone.
    time: String,
    /// `holders` or `buyers`.
    readers: &'static str,
    /// Keys of the price categories whose tickets are included; empty for all.
    categories: Vec<String>,
    /// The only performance for which the message is sent; null for all.
    performance_id: Option<String>,
    /// Time at which the message is next sent; null if no performance remains.
    next_at: Option<String>,
    /// The performance for which the message is next sent.
    next_performance_id: Option<String>,
    /// Number of performances for which the message has been sent.
    dates: u32,
    /// Number of recipients, counting each person once per performance.
    recipients: u32,
}

impl ScheduledMessageBody {
    pub(crate) fn new(catalog: &CatalogIndex, message: &ScheduledMessage, now_ms: u64) -> Self {
        let ScheduledMessageSpec { text, reply_to, days, minute, readers, categories, performance, .. } =
            &message.timed;
        let next = scheduled::next_send(catalog, message, now_ms);
        Self {
            id: MessageId(message.id).to_string(),
            text: text.clone(),
            reply_to: reply_to.to_string(),
            days: *days,
            time: format_time_of_day(*minute),
            readers: audience_name(*readers),
            categories: categories.clone(),
            performance_id: performance.map(|performance| performance.to_string()),
            next_at: next.map(|(_performance, at_ms)| format_timestamp(at_ms)),
            next_performance_id: next.map(|(performance, _at_ms)| performance.to_string()),
            dates: message.dates,
            recipients: message.recipients,
        }
    }
}

/// Formats a minute of the day as `09:30`.
#[must_use]
pub fn format_time_of_day(minute: u16) -> String {
    format!("{:02}:{:02}", minute / 60, minute % 60)
}

/// Returns the API name of a message's audience.
#[must_use]
pub const fn audience_name(readers: MessageAudience) -> &'static str {
    match readers {
        MessageAudience::Holders => "holders",
        MessageAudience::Buyers => "buyers",
    }
}

/// Returns the distinct price categories of an event's performances.
#[must_use]
pub fn event_price_categories(catalog: &CatalogIndex, event: EventId) -> Vec<PriceCategory> {
    let (mut maps, mut keys, mut found) = (BTreeSet::new(), BTreeSet::new(), Vec::new());
    for performance in catalog.performances_of(event).take(SCANNED_PERFORMANCES_MAX) {
        let (hall, version) = (performance.hall, performance.seat_map_version);
        let map = catalog.hall(hall).and_then(|hall| hall.map_summary(version));
        if let Some(map) = map.filter(|_map| maps.insert((hall, version))) {
            found.extend(map.categories.iter().filter(|category| keys.insert(category.key.clone())).cloned());
        }
    }
    found
}

/// Validates a scheduled message, and checks that the caller owns the event.
///
/// # Errors
/// `forbidden` for other organizers; `invalid` with a pointer to the field; `not-found` if e-mail is
/// disabled.
pub fn validate_message(
    app: &App,
    by: &VerifiedClaims,
    event: EventId,
    form: &ScheduledMessageForm,
) -> Result<ScheduledMessageSpec, Problem> {
    require_email_enabled(app)?;
    let text = strip_invisible(&form.text).trim().to_owned();
    if !(1..=TEXT_CHARS_MAX).contains(&text.chars().count()) {
        return Err(Problem::invalid("/text", &format!("must have 1 to {TEXT_CHARS_MAX} characters")));
    }
    if !DAY_OFFSET_RANGE.contains(&form.days) {
        let (before, after) = (-DAY_OFFSET_RANGE.start(), DAY_OFFSET_RANGE.end());
        let detail = format!("must be from {before} days before to {after} days after the performance");
        return Err(Problem::invalid("/days", &detail));
    }
    let minute = parse_time_of_day(&form.time).map_err(|words| Problem::invalid("/time", &words))?;
    let readers = match form.readers.as_deref() {
        None | Some("holders") => MessageAudience::Holders,
        Some("buyers") => MessageAudience::Buyers,
        Some(_other) => return Err(Problem::invalid("/readers", "must be holders or buyers")),
    };
    let reply_to = match form.reply_to.as_deref().map(str::trim).filter(|address| !address.is_empty()) {
        Some(address) => address
            .parse::<EmailAddress>()
            .map_err(|error| Problem::invalid("/reply_to", &error.to_string()))?,
        None => default_reply_to(app, by, event)?,
    };
    let performance = form.performance_id.as_deref().map(str::parse::<PerformanceId>).transpose();
    let performance = performance.map_err(|error| Problem::invalid("/performance_id", &error.to_string()))?;
    match access::authorize(&app.replica, by, Permission::ContactCustomers, Resource::Event(event)) {
        Err(Denial::UnknownResource) => return Err(Problem::not_found("event")),
        decided => decided?,
    };
    let catalog = app.replica.catalog_cache().read();
    let is_ours = |id| catalog.performance_or_draft(id).is_some_and(|performance| performance.event == event);
    if !performance.is_none_or(is_ours) {
        return Err(Problem::not_found("performance"));
    }
    if form.categories.len() > PRICE_CATEGORIES_MAX {
        return Err(Problem::invalid("/categories", &format!("must be at most {PRICE_CATEGORIES_MAX}")));
    }
    let known = event_price_categories(&catalog, event);
    let unknown = form.categories.iter().position(|key| known.iter().all(|known| known.key != *key));
    if let Some(nth) = unknown {
        let detail = "is not a price category of the event's performances";
        return Err(Problem::invalid(&format!("/categories/{nth}"), detail));
    }
    let (days, categories) = (form.days, form.categories.clone());
    Ok(ScheduledMessageSpec { event, performance, days, minute, readers, categories, text, reply_to })
}

fn parse_time_of_day(text: &str) -> Result<u16, String> {
    let time = datetime::parse_time(text).map_err(|unclear| unclear.to_string())?;
    if time.second() != 0 {
        return Err("must be a whole minute, such as 10:00".to_owned());
    }
    Ok(u16::from(time.hour().unsigned_abs()) * 60 + u16::from(time.minute().unsigned_abs()))
}

/// Creates or replaces the scheduled message with this id.
///
/// # Errors
/// `messages-enough` if the limit is reached.
#[compile_once]
pub async fn save_message(
    app: &App,
    by: &VerifiedClaims,
    id: u128,
    timed: ScheduledMessageSpec,
) -> Result<(), Problem> {
    let owner = message_owner(app, by, Resource::Event(timed.event));
    scheduled::save_scheduled_message(&app.replica, owner, id, timed).await?.map_err(
        |refusal| match refusal {
            Refusal::EnoughTimed => Problem::new(kinds::MESSAGES_ENOUGH).detail(refusal.to_string()),
            Refusal::TooMany
            | Refusal::TooLong
            | Refusal::EnoughToday
            | Refusal::BeyondBounds
            | Refusal::EnoughCodes
            | Refusal::OverQuota { .. }
            | Refusal::LongLine => Problem::new(kinds::INVALID).detail(refusal.to_string()),
        },
    )
}

/// Returns the caller's scheduled messages for an event, in sending order.
///
/// # Errors
/// If the storage fails.
pub fn load_messages(
    app: &App,
    by: &VerifiedClaims,
    event: EventId,
) -> Result<Vec<ScheduledMessage>, Failure> {
    let owner = message_owner(app, by, Resource::Event(event));
    let mut written = app.replica.snapshot()?.messages().scheduled_messages(owner)?;
    written.retain(|message| message.timed.event == event);
    written.sort_by_key(|message| (message.timed.days, message.timed.minute, message.id));
    Ok(written)
}

/// Returns one of the caller's scheduled messages for an event.
///
/// # Errors
/// `not-found` if it does not exist.
pub fn find_message(
    app: &App,
    by: &VerifiedClaims,
    event: EventId,
    id: &str,
) -> Result<ScheduledMessage, Problem> {
    let unknown = || Problem::not_found("message");
    let id: MessageId = id.parse().map_err(|_no_id| unknown())?;
    load_messages(app, by, event)?.into_iter().find(|message| message.id == id.0).ok_or_else(unknown)
}

/// Deletes a scheduled message. Messages already sent are unaffected.
///
/// # Errors
/// If the leader is unavailable.
pub async fn remove_message(
    app: &App,
    by: &VerifiedClaims,
    message: &ScheduledMessage,
) -> Result<(), Problem> {
    let owner = message_owner(app, by, Resource::Event(message.timed.event));
    Ok(scheduled::delete_scheduled_message(&app.replica, owner, message.id).await?)
}

fn render_message(app: &App, message: &ScheduledMessage) -> ScheduledMessageBody {
    ScheduledMessageBody::new(&app.replica.catalog_cache().read(), message, app.now_ms())
}

fn parse_message_path(Path((event, message)): Path<(String, String)>) -> Result<(EventId, String), Problem> {
    Ok((event.parse().map_err(|_no_id| Problem::not_found("event"))?, message))
}

/// List scheduled messages
///
/// Lists your scheduled messages for an event, each with its next sending time and its number of recipients.
#[utoipa::path(
    operation_id = "list_scheduled_messages",
    get, path = routes::EVENT_MESSAGES.path, tag = "organizing",
    params(("id" = String, Path, description = "The event")),
    responses((status = 200, description = "The messages, in sending order", body = PagedList<ScheduledMessageBody>)),
)]
async fn list_scheduled_messages(
    State(app): State<App>,
    Id(event): Id<EventId>,
    caller: Caller,
) -> Result<axum::Json<PagedList<ScheduledMessageBody>>, Problem> {
    let by = caller.account()?;
    let items = load_messages(&app, by, event)?.iter().map(|message| render_message(&app, message)).collect();
    Ok(axum::Json(PagedList::new(items, None::<()>)))
}

/// Schedule a message to ticket holders
///
/// The message is sent a set number of days before or after one performance, or every performance of the
/// event, including those added later. It follows a rescheduled performance and is not sent for a cancelled
/// one. Each person gets it at most once per performance. People who opted out of announcements do not get
/// it.
#[utoipa::path(
    operation_id = "create_scheduled_message",
    post, path = routes::EVENT_MESSAGES_POST.path, tag = "organizing",
    params(("id" = String, Path, description = "The event")),
    request_body = ScheduledMessageForm,
    responses((status = 201, description = "The message", body = ScheduledMessageBody)),
)]
async fn create_scheduled_message(
    State(app): State<App>,
    Id(event): Id<EventId>,
    caller: Caller,
    idempotency: IdempotencyKey,
    Json(form): Json<ScheduledMessageForm>,
) -> Result<(StatusCode, axum::Json<ScheduledMessageBody>), Problem> {
    let by = caller.account()?;
    let timed = validate_message(&app, by, event, &form)?;
    let mut id = [0; 16];
    id.copy_from_slice(&idempotency.derive_secret("timed message")[..16]);
    let id = MessageId(u128::from_be_bytes(id));
    save_message(&app, by, id.0, timed).await?;
    let message = find_message(&app, by, event, &id.to_string())?;
    Ok((StatusCode::CREATED, axum::Json(render_message(&app, &message))))
}

/// Update a scheduled message
///
/// It is not sent again for performances for which it was already sent.
#[utoipa::path(
    operation_id = "update_scheduled_message",
    put, path = routes::EVENT_MESSAGE_PUT.path, tag = "organizing",
    params(("id" = String, Path, description = "The event"), ("message" = String, Path, description = "The message")),
    request_body = ScheduledMessageForm,
    responses((status = 200, description = "The message", body = ScheduledMessageBody)),
)]
async fn update_scheduled_message(
    State(app): State<App>,
    path: Path<(String, String)>,
    caller: Caller,
    Json(form): Json<ScheduledMessageForm>,
) -> Result<axum::Json<ScheduledMessageBody>, Problem> {
    let by = caller.account()?;
    let (event, id) = parse_message_path(path)?;
    let timed = validate_message(&app, by, event, &form)?;
    let message = find_message(&app, by, event, &id)?;
    save_message(&app, by, message.id, timed).await?;
    Ok(axum::Json(render_message(&app, &find_message(&app, by, event, &id)?)))
}

/// Delete a scheduled message
#[utoipa::path(
    operation_id = "delete_scheduled_message",
    delete, path = routes::EVENT_MESSAGE_DELETE.path, tag = "organizing",
    params(("id" = String, Path, description = "The event"), ("message" = String, Path, description = "The message")),
    responses((status = 204, description = "The message was deleted")),
)]
async fn delete_scheduled_message(
    State(app): State<App>,
    path: Path<(String, String)>,
    caller: Caller,
) -> Result<StatusCode, Problem> {
    let by = caller.account()?;
    let (event, id) = parse_message_path(path)?;
    remove_message(&app, by, &find_message(&app, by, event, &id)?).await?;
    Ok(StatusCode::NO_CONTENT)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_time_is_written_as_it_is_read() {
        for (time, minute) in [("00:00", Some(0)), ("10:05", Some(605)), ("23:59", Some(1_439))] {
            assert_eq!(
                (parse_time_of_day(time).ok(), minute.map(format_time_of_day).as_deref()),
                (minute, Some(time))
            );
        }
        assert_eq!(parse_time_of_day("7:30 PM"), Ok(1_170));
        for wrong in ["", "10", "24:00", "10:60", "1:30", "+1:30", "10:00:30"] {
            assert_eq!(parse_time_of_day(wrong).ok(), None, "{wrong}");
        }
    }
}
