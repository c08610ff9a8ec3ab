//! The organizer's side of a waiting room: scheduling, watching, pausing and deleting it.

use axum::extract::State;
use axum::http::StatusCode;
use marquee_cluster::queue::{RoomMode, RoomStatus};
use marquee_cluster::replica::Failure;
use marquee_cluster::waiting_room::publish_status;
use marquee_compile_once::compile_once;
use marquee_ledger::command::Secret;
use marquee_ledger::waiting_room::{
    ADMISSIONS_PER_MINUTE_RANGE, MESSAGE_CHARS_MAX, RoomCommand, RoomSettings, SHARING_PERFORMANCES_MAX,
};
use marquee_ledger::{Command, PerformanceId, Refusal, Request, RequestKey};
use marquee_services::selling::use_cases::authorize_performance;
use marquee_state::organizations::Permission;
use serde::Deserialize;
use utoipa::ToSchema;

use super::queue::WaitingRoomBody;
use crate::extract::{Caller, Id, IdempotencyKey, Json};
use crate::problem::Problem;
use crate::routing::Routes;
use crate::routing::erased_handler::routes;
use crate::{App, kinds, routes};

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::WAITING_ROOM, routes!(read_room))
        .api_route(&routes::WAITING_ROOM_PUT, routes!(put_room))
        .api_route(&routes::WAITING_ROOM_PATCH, routes!(patch_room))
        .api_route(&routes::WAITING_ROOM_DELETE, routes!(delete_room))
}

/// The settings of a waiting room.
#[derive(Debug, Default, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct WaitingRoomForm {
    /// Upper limit on admissions. By default, only the measured capacity limits them.
    pub admissions_per_minute: Option<u32>,
    /// Whether joining requires an account with a confirmed e-mail address. Defaults to true.
    pub require_account: Option<bool>,
    /// Other performances at the same venue that share the room. If omitted, the list is unchanged.
    #[schema(value_type = Option<Vec<String>>)]
    pub performance_ids: Option<Vec<PerformanceId>>,
}

/// A change to a running waiting room. Omitted fields are unchanged.
#[derive(Debug, Default, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct WaitingRoomPatch {
    /// Whether admissions are stopped. Visitors keep their places and passes.
    pub paused: Option<bool>,
    /// One line for the waiting visitors. An empty string removes it.
    pub message: Option<String>,
}

/// Get a waiting room
///
/// Returns the settings and the live numbers of a scheduled room.
#[utoipa::path(
    get, operation_id = "read_waiting_room", path = routes::WAITING_ROOM.path, tag = "organizing",
    params(("id" = String, Path, description = "The performance")),
    responses((status = 200, description = "The waiting room", body = WaitingRoomBody)),
)]
async fn read_room(
    State(app): State<App>,
    Id(id): Id<PerformanceId>,
    caller: Caller,
) -> Result<axum::Json<WaitingRoomBody>, Problem> {
    authorize_performance(&app.context(&caller), Permission::View, id)?;
    render_room(&app, publish_status(&app.replica, id)?)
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
    State(app): State<App>,
    Id(id): Id<PerformanceId>,
    caller: Caller,
    Json(form): Json<WaitingRoomForm>,
) -> Result<axum::Json<WaitingRoomBody>, Problem> {
    render_room(&app, schedule_room(&app, &caller, id, form).await?)
}

/// Pause a waiting room or set its message
#[utoipa::path(
    patch, operation_id = "update_waiting_room", path = routes::WAITING_ROOM_PATCH.path, tag = "organizing",
    params(("id" = String, Path, description = "The performance")),
    request_body = WaitingRoomPatch,
    responses((status = 200, description = "The waiting room", body = WaitingRoomBody)),
)]
async fn patch_room(
    State(app): State<App>,
    Id(id): Id<PerformanceId>,
    caller: Caller,
    Json(patch): Json<WaitingRoomPatch>,
) -> Result<axum::Json<WaitingRoomBody>, Problem> {
    render_room(&app, control_room(&app, &caller, id, patch).await?)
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
    State(app): State<App>,
    Id(id): Id<PerformanceId>,
    caller: Caller,
    key: IdempotencyKey,
) -> Result<StatusCode, Problem> {
    close_room(&app, &caller, id, key.key()).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Creates a room or changes its settings, and returns its status. Call it on the venue's leader.
///
/// # Errors
/// If the caller does not own every affected performance, the form is invalid, or the ledger rejects the command.
#[compile_once]
pub async fn schedule_room(
    app: &App,
    caller: &Caller,
    id: PerformanceId,
    form: WaitingRoomForm,
) -> Result<Option<RoomStatus>, Problem> {
    let WaitingRoomForm { admissions_per_minute, require_account, performance_ids: shared_with } = form;
    if admissions_per_minute.is_some_and(|rate| !ADMISSIONS_PER_MINUTE_RANGE.contains(&rate)) {
        let (min, max) = ADMISSIONS_PER_MINUTE_RANGE.into_inner();
        return Err(Problem::invalid("/admissions_per_minute", &format!("must be from {min} to {max}")));
    }
    let others = shared_with.as_deref().unwrap_or_default();
    if others.len() > SHARING_PERFORMANCES_MAX {
        let detail = format!("must have at most {SHARING_PERFORMANCES_MAX} items");
        return Err(Problem::invalid("/performance_ids", &detail));
    }
    for (index, other) in others.iter().enumerate() {
        authorize_performance(&app.context(caller), Permission::EditCatalog, *other)?;
        if other.partition() != id.partition() {
            return Err(Problem::invalid(&format!("/performance_ids/{index}"), "must be at the same venue"));
        }
    }
    let settings = RoomSettings { admissions_per_minute, require_account: require_account.unwrap_or(true) };
    let command = RoomCommand::Schedule { settings, shared_with, seed: Secret(app.random()) };
    submit_room_command(app, caller, id, None, command).await
}

/// Pauses or resumes a room or sets its message, and returns its status. Call it on the venue's leader.
///
/// # Errors
/// If the caller does not own the room's performances, the message is invalid, or there is no room.
#[compile_once]
pub async fn control_room(
    app: &App,
    caller: &Caller,
    id: PerformanceId,
    WaitingRoomPatch { paused, message }: WaitingRoomPatch,
) -> Result<Option<RoomStatus>, Problem> {
    let is_invalid =
        |text: &str| text.chars().count() > MESSAGE_CHARS_MAX || text.chars().any(char::is_control);
    if message.as_deref().is_some_and(is_invalid) {
        let detail = format!("must be one line of at most {MESSAGE_CHARS_MAX} characters");
        return Err(Problem::invalid("/message", &detail));
    }
    submit_room_command(app, caller, id, None, RoomCommand::Control { is_paused: paused, message }).await
}

/// Deletes a room. Call it on the venue's leader.
///
/// # Errors
/// If the caller does not own the room's performances, or there is no room.
pub async fn close_room(
    app: &App,
    caller: &Caller,
    id: PerformanceId,
    key: Option<RequestKey>,
) -> Result<(), Problem> {
    submit_room_command(app, caller, id, key, RoomCommand::Close).await?;
    Ok(())
}

/// Submits a command, and publishes the new status of every performance that it affects.
async fn submit_room_command(
    app: &App,
    caller: &Caller,
    id: PerformanceId,
    key: Option<RequestKey>,
    command: RoomCommand,
) -> Result<Option<RoomStatus>, Problem> {
    authorize_performance(&app.context(caller), Permission::EditCatalog, id)?;
    let room = app.replica.snapshot()?.ledger()?.waiting_room(id).map_err(Failure::from)?;
    let mut others = room.map(|room| room.performances).unwrap_or_default();
    others.retain(|other| *other != id);
    for other in &others {
        authorize_performance(&app.context(caller), Permission::EditCatalog, *other)?;
    }
    let request = Request { key, command: Command::Room(id, Box::new(command)) };
    let result = app.replica.submit_ledger(request).await?.result;
    if result == Err(Refusal::AlreadyExists) {
        return Err(
            Problem::new(kinds::ALREADY_EXISTS).detail("one of the performances is in another waiting room")
        );
    }
    result?;
    for other in others {
        publish_status(&app.replica, other)?;
    }
    Ok(publish_status(&app.replica, id)?)
}

fn render_room(app: &App, status: Option<RoomStatus>) -> Result<axum::Json<WaitingRoomBody>, Problem> {
    let status = status.filter(|status| status.mode == RoomMode::Scheduled).ok_or(Refusal::NoWaitingRoom)?;
    Ok(axum::Json(WaitingRoomBody::new(&status, false, app.now_ms())))
}
