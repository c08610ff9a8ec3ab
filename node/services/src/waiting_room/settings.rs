//! Scheduling, pausing and deleting a waiting room.

use marquee_cluster::replica::Failure;
use marquee_cluster::waiting_room::publish_status;
use marquee_cluster::waiting_room::queue::RoomStatus;
use marquee_compile_once::compile_once;
use marquee_ledger::waiting_room::{
    ADMISSIONS_PER_MINUTE_RANGE, MESSAGE_CHARS_MAX, RoomCommand, RoomSettings, SHARING_PERFORMANCES_MAX,
};
use marquee_ledger::{Command, PerformanceId, Refusal, Request, RequestKey};
use marquee_state::organizations::Permission;
use serde::Deserialize;
use utoipa::ToSchema;

use crate::holds::use_cases::random_secret;
use crate::orders::access::authorize_performance;
use crate::{Problem, RequestContext, kinds};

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

/// Creates a room or changes its settings, and returns its status. Call it on the venue's leader.
///
/// # Errors
/// If the caller does not own every affected performance, the form is invalid, or the ledger rejects the command.
#[compile_once]
pub async fn schedule_room(
    context: &RequestContext,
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
        authorize_performance(context, Permission::EditCatalog, *other)?;
        if other.partition() != id.partition() {
            return Err(Problem::invalid(&format!("/performance_ids/{index}"), "must be at the same venue"));
        }
    }
    let settings = RoomSettings { admissions_per_minute, require_account: require_account.unwrap_or(true) };
    let command = RoomCommand::Schedule { settings, shared_with, seed: random_secret() };
    submit_room_command(context, id, None, command).await
}

/// Pauses or resumes a room or sets its message, and returns its status. Call it on the venue's leader.
///
/// # Errors
/// If the caller does not own the room's performances, the message is invalid, or there is no room.
#[compile_once]
pub async fn control_room(
    context: &RequestContext,
    id: PerformanceId,
    WaitingRoomPatch { paused, message }: WaitingRoomPatch,
) -> Result<Option<RoomStatus>, Problem> {
    let is_invalid =
        |text: &str| text.chars().count() > MESSAGE_CHARS_MAX || text.chars().any(char::is_control);
    if message.as_deref().is_some_and(is_invalid) {
        let detail = format!("must be one line of at most {MESSAGE_CHARS_MAX} characters");
        return Err(Problem::invalid("/message", &detail));
    }
    submit_room_command(context, id, None, RoomCommand::Control { is_paused: paused, message }).await
}

/// Deletes a room. Call it on the venue's leader.
///
/// # Errors
/// If the caller does not own the room's performances, or there is no room.
pub async fn close_room(
    context: &RequestContext,
    id: PerformanceId,
    key: Option<RequestKey>,
) -> Result<(), Problem> {
    submit_room_command(context, id, key, RoomCommand::Close).await?;
    Ok(())
}

/// Submits a command, and publishes the new status of every performance that it affects.
async fn submit_room_command(
    context: &RequestContext,
    id: PerformanceId,
    key: Option<RequestKey>,
    command: RoomCommand,
) -> Result<Option<RoomStatus>, Problem> {
    authorize_performance(context, Permission::EditCatalog, id)?;
    let room = context.replica().snapshot()?.ledger()?.waiting_room(id).map_err(Failure::from)?;
    let mut others = room.map(|room| room.performances).unwrap_or_default();
    others.retain(|other| *other != id);
    for other in &others {
        authorize_performance(context, Permission::EditCatalog, *other)?;
    }
    let request = Request { key, command: Command::Room(id, Box::new(command)) };
    let result = context.replica().submit_ledger(request).await?.result;
    if result == Err(Refusal::AlreadyExists) {
        return Err(
            Problem::new(kinds::ALREADY_EXISTS).detail("one of the performances is in another waiting room")
        );
    }
    result?;
    for other in others {
        publish_status(context.replica(), other)?;
    }
    Ok(publish_status(context.replica(), id)?)
}
