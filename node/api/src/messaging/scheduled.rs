//! Scheduled messages, sent to ticket holders at a set time before or after each performance. They are stored
//! in the organization's shard, so the leader of that shard's Raft group handles these requests.

use axum::extract::Path;
use axum::http::StatusCode;
use marquee_http::extract::{Id, IdempotencyKey, Json, PagedList};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::{EventId, PerformanceId};
use marquee_services::RequestContext;
use marquee_services::messaging::organizer_messages;
use marquee_services::messaging::organizer_messages::ScheduledMessageForm;
use marquee_services::problem::Problem;
use marquee_state::catalog::validation::TEXT_CHARS_MAX;
use marquee_state::messages::ScheduledMessage;
use marquee_state::messages::announcements::TEXT_CHARS_MAX as ANNOUNCEMENT_CHARS_MAX;
use marquee_state::messages::scheduled::{DAY_OFFSET_RANGE, PRICE_CATEGORIES_MAX};
use marquee_views::messaging::bodies::ScheduledMessageBody;

use crate::constraints::constraints;

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::EVENT_MESSAGES, api_handler!(list_scheduled_messages))
        .api_route(&routes::EVENT_MESSAGES_POST, api_handler!(create_scheduled_message))
        .api_route(&routes::EVENT_MESSAGE_PUT, api_handler!(update_scheduled_message))
        .api_route(&routes::EVENT_MESSAGE_DELETE, api_handler!(delete_scheduled_message))
}

constraints!(ScheduledMessageForm {
    text: non_blank_text(ANNOUNCEMENT_CHARS_MAX),
    reply_to: email_constraint(),
    days: number_range(DAY_OFFSET_RANGE),
    time: time_of_day("10:00"),
    readers: one_of(["holders", "buyers"]),
    categories: array_of(0..=PRICE_CATEGORIES_MAX, non_blank_line(TEXT_CHARS_MAX)),
    performance_id: prefixed_id(PerformanceId::PREFIX)
});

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
