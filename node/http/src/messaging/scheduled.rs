//! Scheduled messages, sent to ticket holders at a set time before or after each performance. They are stored
//! in the organization's shard, so the leader of that shard's Raft group handles these requests.

use axum::extract::Path;
use axum::http::StatusCode;
use marquee_ledger::EventId;
use marquee_services::RequestContext;
pub use marquee_services::messaging::organizer_messages::{ScheduledMessageForm, event_price_categories};
use marquee_services::messaging::{organizer_messages, scheduled};
use marquee_state::catalog::cache::CatalogIndex;
use marquee_state::messages::{MessageAudience, MessageId, ScheduledMessage, ScheduledMessageSpec};
use serde::Serialize;
use utoipa::ToSchema;

use crate::api::timestamps::format_timestamp;
use crate::extract::{Id, IdempotencyKey, Json, PagedList};
use crate::problem::Problem;
use crate::routing::Routes;
use crate::routing::erased_handler::routes;
use crate::{App, routes};

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::EVENT_MESSAGES, routes!(list_scheduled_messages))
        .api_route(&routes::EVENT_MESSAGES_POST, routes!(create_scheduled_message))
        .api_route(&routes::EVENT_MESSAGE_PUT, routes!(update_scheduled_message))
        .api_route(&routes::EVENT_MESSAGE_DELETE, routes!(delete_scheduled_message))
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

fn render_message(context: &RequestContext, message: &ScheduledMessage) -> ScheduledMessageBody {
    ScheduledMessageBody::new(&context.replica().catalog_cache().read(), message, context.now_ms())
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
    context: RequestContext,
    Id(event): Id<EventId>,
) -> Result<axum::Json<PagedList<ScheduledMessageBody>>, Problem> {
    let messages = organizer_messages::list_messages(&context, event)?;
    let items = messages.iter().map(|message| render_message(&context, message)).collect();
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
    context: RequestContext,
    Id(event): Id<EventId>,
    idempotency: IdempotencyKey,
    Json(form): Json<ScheduledMessageForm>,
) -> Result<(StatusCode, axum::Json<ScheduledMessageBody>), Problem> {
    let mut id = [0; 16];
    id.copy_from_slice(&idempotency.derive_secret("timed message")[..16]);
    let message =
        organizer_messages::schedule_message(&context, event, u128::from_be_bytes(id), &form).await?;
    Ok((StatusCode::CREATED, axum::Json(render_message(&context, &message))))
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
    context: RequestContext,
    path: Path<(String, String)>,
    Json(form): Json<ScheduledMessageForm>,
) -> Result<axum::Json<ScheduledMessageBody>, Problem> {
    let (event, id) = parse_message_path(path)?;
    let id = organizer_messages::find_message(&context, event, &id)?.id;
    let message = organizer_messages::schedule_message(&context, event, id, &form).await?;
    Ok(axum::Json(render_message(&context, &message)))
}

/// Delete a scheduled message
#[utoipa::path(
    operation_id = "delete_scheduled_message",
    delete, path = routes::EVENT_MESSAGE_DELETE.path, tag = "organizing",
    params(("id" = String, Path, description = "The event"), ("message" = String, Path, description = "The message")),
    responses((status = 204, description = "The message was deleted")),
)]
async fn delete_scheduled_message(
    context: RequestContext,
    path: Path<(String, String)>,
) -> Result<StatusCode, Problem> {
    let (event, id) = parse_message_path(path)?;
    organizer_messages::delete_message(&context, event, &id).await?;
    Ok(StatusCode::NO_CONTENT)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_time_of_day_has_two_digits_in_each_part() {
        assert_eq!([0, 605, 1_439].map(format_time_of_day), ["00:00", "10:05", "23:59"]);
    }
}
