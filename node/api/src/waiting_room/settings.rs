//! The organizer's side of a waiting room: scheduling, watching, pausing and deleting it.

use axum::http::StatusCode;
use marquee_cluster::waiting_room::publish_status;
use marquee_cluster::waiting_room::queue::{RoomMode, RoomStatus};
use marquee_http::extract::{Id, IdempotencyKey, Json};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::waiting_room::{
    ADMISSIONS_PER_MINUTE_RANGE, MESSAGE_CHARS_MAX, SHARING_PERFORMANCES_MAX,
};
use marquee_ledger::{PerformanceId, Refusal};
use marquee_services::RequestContext;
use marquee_services::orders::access::authorize_performance;
use marquee_services::problem::Problem;
use marquee_services::waiting_room::settings;
use marquee_services::waiting_room::settings::{WaitingRoomForm, WaitingRoomPatch};
use marquee_state::organizations::Permission;

use super::queue::WaitingRoomBody;
use crate::constraints::constraints;

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::WAITING_ROOM, api_handler!(read_room))
        .api_route(&routes::WAITING_ROOM_PUT, api_handler!(put_room))
        .api_route(&routes::WAITING_ROOM_PATCH, api_handler!(patch_room))
        .api_route(&routes::WAITING_ROOM_DELETE, api_handler!(delete_room))
}

constraints!(WaitingRoomForm {
    admissions_per_minute: number_range(ADMISSIONS_PER_MINUTE_RANGE),
    performance_ids: array_of(0..=SHARING_PERFORMANCES_MAX, prefixed_id(PerformanceId::PREFIX))
});

constraints!(WaitingRoomPatch { message: optional_line(MESSAGE_CHARS_MAX) });

/// Get a waiting room
///
/// Returns the settings and the live numbers of a scheduled room.
#[utoipa::path(
    get, operation_id = "read_waiting_room", path = routes::WAITING_ROOM.path, tag = "organizing",
    params(("id" = String, Path, description = "The performance")),
    responses((status = 200, description = "The waiting room", body = WaitingRoomBody)),
)]
async fn read_room(
    context: RequestContext,
    Id(id): Id<PerformanceId>,
) -> Result<axum::Json<WaitingRoomBody>, Problem> {
    authorize_performance(&context, Permission::View, id)?;
    render_room(&context, id, publish_status(context.replica(), id)?)
}

/// Schedule a waiting room
///
/// From now on, online holds need a pass. Visitors who join before the sale opens are ordered by a draw, and later
/// ones by arrival. Repeating the request changes the settings, and keeps the draw and the queue.
#[utoipa::path(
    put, operation_id = "schedule_waiting_room", path = routes::WAITING_ROOM_PUT.path, tag = "organizing",
    params(("id" = String, Path, description = "The performance")),
    request_body = WaitingRoomForm,
    responses((status = 200, description = "The waiting room", body = WaitingRoomBody)),
)]
async fn put_room(
    context: RequestContext,
    Id(id): Id<PerformanceId>,
    Json(form): Json<WaitingRoomForm>,
) -> Result<axum::Json<WaitingRoomBody>, Problem> {
    render_room(&context, id, settings::schedule_room(&context, id, form).await?)
}

/// Pause a waiting room or set its message
#[utoipa::path(
    patch, operation_id = "update_waiting_room", path = routes::WAITING_ROOM_PATCH.path, tag = "organizing",
    params(("id" = String, Path, description = "The performance")),
    request_body = WaitingRoomPatch,
    responses((status = 200, description = "The waiting room", body = WaitingRoomBody)),
)]
async fn patch_room(
    context: RequestContext,
    Id(id): Id<PerformanceId>,
    Json(patch): Json<WaitingRoomPatch>,
) -> Result<axum::Json<WaitingRoomBody>, Problem> {
    render_room(&context, id, settings::control_room(&context, id, patch).await?)
}

/// Delete a waiting room
///
/// Deletes the room for all performances that share it. Everybody can then buy without a pass.
#[utoipa::path(
    delete, operation_id = "delete_waiting_room", path = routes::WAITING_ROOM_DELETE.path, tag = "organizing",
    params(("id" = String, Path, description = "The performance")),
    responses((status = 204, description = "The waiting room was deleted")),
)]
async fn delete_room(
    context: RequestContext,
    Id(id): Id<PerformanceId>,
    key: IdempotencyKey,
) -> Result<StatusCode, Problem> {
    settings::close_room(&context, id, key.key()).await?;
    Ok(StatusCode::NO_CONTENT)
}

fn render_room(
    context: &RequestContext,
    id: PerformanceId,
    status: Option<RoomStatus>,
) -> Result<axum::Json<WaitingRoomBody>, Problem> {
    let status = status.filter(|status| status.mode == RoomMode::Scheduled).ok_or(Refusal::NoWaitingRoom)?;
    Ok(axum::Json(WaitingRoomBody::new(context.replica(), id, &status, false)))
}
