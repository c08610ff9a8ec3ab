//! Announcements from organizers to ticket holders. They are stored in the organization's shard, so the
//! leader of that shard's Raft group handles these requests.

use axum::http::StatusCode;
use marquee_http::extract::{Id, IdempotencyKey, Json, PagedList};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::{EventId, PerformanceId};
use marquee_services::RequestContext;
use marquee_services::messaging::organizer_messages;
use marquee_services::messaging::organizer_messages::AnnouncementForm;
use marquee_services::problem::Problem;
use marquee_state::messages::announcements::TEXT_CHARS_MAX as ANNOUNCEMENT_CHARS_MAX;
use marquee_views::messaging::bodies::AnnouncementBody;

use crate::constraints::constraints;

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::PERFORMANCE_ANNOUNCEMENTS, api_handler!(list_announcements))
        .api_route(&routes::PERFORMANCE_ANNOUNCEMENTS_POST, api_handler!(announce_for_performance))
        .api_route(&routes::EVENT_ANNOUNCEMENTS_POST, api_handler!(announce_for_event))
}

constraints!(AnnouncementForm { text: non_blank_text(ANNOUNCEMENT_CHARS_MAX), reply_to: email_constraint() });

/// List your announcements for a performance
#[utoipa::path(
    operation_id = "list_announcements",
    get, path = routes::PERFORMANCE_ANNOUNCEMENTS.path, tag = "organizing",
    params(("id" = String, Path, description = "The performance")),
    responses((status = 200, description = "The announcements, newest first", body = PagedList<AnnouncementBody>)),
)]
async fn list_announcements(
    context: RequestContext,
    Id(performance): Id<PerformanceId>,
) -> Result<axum::Json<PagedList<AnnouncementBody>>, Problem> {
    let items = organizer_messages::list_announcements(&context, performance)?
        .into_iter()
        .map(AnnouncementBody::from)
        .collect();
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
    context: RequestContext,
    Id(performance): Id<PerformanceId>,
    idempotency: IdempotencyKey,
    Json(form): Json<AnnouncementForm>,
) -> Result<StatusCode, Problem> {
    let mut id = [0; 16];
    id.copy_from_slice(&idempotency.derive_secret("announcement")[..16]);
    organizer_messages::announce(&context, u128::from_be_bytes(id), performance, &form).await?;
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
    context: RequestContext,
    Id(event): Id<EventId>,
    idempotency: IdempotencyKey,
    Json(form): Json<AnnouncementForm>,
) -> Result<StatusCode, Problem> {
    let next = organizer_messages::upcoming_performances(&context, event).first().copied();
    let next = next.ok_or_else(|| Problem::not_found("event with a coming date"))?;
    announce_for_performance(
        context,
        Id(next),
        idempotency,
        Json(AnnouncementForm { all_dates: true, ..form }),
    )
    .await
}
