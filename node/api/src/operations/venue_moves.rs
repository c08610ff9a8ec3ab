//! Moving venues between groups.

use std::time::Duration;

use axum::extract::State;
use marquee_cluster::migration::pending_cancellations;
use marquee_cluster::migration::progress::{MovePhase, MoveProgress};
use marquee_cluster::placement::self_repair::pin_manual_change;
use marquee_cluster::queries::venues::MoveProgressQuery;
use marquee_http::extract::{Caller, IdempotencyKey, Json, Query};
use marquee_http::{App, routes};
use marquee_replication::{GroupId, NodeId};
use marquee_services::operations::{LEADER_TIMEOUT, waiting_cancellations};
use marquee_services::problem::{Problem, kinds};
use marquee_state::directory::{Command, DirectoryView, Placement};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::status_types::{ChangePlanBody, PlanStepBody, VenueMoveBody};
use super::venue_names::resolve_venue_number;
use super::{OperatorContext, PathName};
use crate::box_office::assignments::suspend_assignment;

/// How long a request waits for a new node's group. The node creates it within moments of its first start.
const NEW_GROUP_TIMEOUT: Duration = Duration::from_secs(10);

/// The destination of a move.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = MoveForm)]
pub(super) struct VenueMoveForm {
    /// A group number such as `g2`, or the number or name of the node that founded the group.
    #[schema(example = "london-1")]
    pub(crate) to: String,
}

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
pub(super) struct VenueMoveQuery {
    /// Return the plan without changing anything.
    #[serde(default)]
    pub(crate) plan: bool,
    /// When canceling a move: take the venue over if an offline box office may already be selling it.
    #[serde(default)]
    pub(crate) accept_loss: bool,
    /// Leave the venue where it is if a box office sells it or it has an active waiting room. The response then has
    /// no steps, and a warning with the reason.
    #[serde(default)]
    only_if_idle: bool,
}

/// Progress of a venue move.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = VenueMove)]
pub(super) struct MoveStatusBody {
    /// The venue's placement and the move's progress.
    #[serde(flatten)]
    #[schema(inline)]
    progress: VenueMoveBody,
    /// The group of the box office that a pending cancellation waits for. The venue stays in that group or moves back
    /// to it. Null if no cancellation is pending, or if the directory has no leader.
    #[schema(example = "g3")]
    cancellation_waits_for: Option<String>,
}

/// Move a venue to another group
///
/// Sales continue during the move, apart from the final handover, which takes longer with more orders. The move
/// resumes automatically after a failure, or times out. To cancel it, move the venue to its current group. If that
/// is an offline box office, the cancellation stays pending until it reconnects, or until you request another move.
#[utoipa::path(
    post, path = routes::VENUE_MOVE_POST.path, tag = "cluster", request_body = VenueMoveForm,
    params(("id" = String, Path, description = "The venue's number, id or unique name"), VenueMoveQuery),
    responses((status = 200, description = "The resulting steps and warnings", body = ChangePlanBody)),
)]
pub(super) async fn move_venue(
    State(app): State<App>,
    PathName(name): PathName,
    caller: Caller,
    key: IdempotencyKey,
    Query(query): Query<VenueMoveQuery>,
    Json(form): Json<VenueMoveForm>,
) -> Result<axum::Json<ChangePlanBody>, Problem> {
    let mut office = OperatorContext::authorize(&app, &caller)?;
    let venue = resolve_venue_number(&app, &name)?;
    let to = office.resolve_group(&form.to).await?;
    let placement = office.view.placements().get(&venue).copied();
    if let Some(placement) = placement.filter(|placement| placement.group == to && !query.only_if_idle)
        && let Some(destination) = placement.moving_to
        && placement.takeover_in_progress().is_none()
    {
        let mut body = office.cancel_move(placement, destination, &query).await?;
        // A rejected cancellation suspends nothing. The opening is not retried at once, so it cannot overtake this.
        body.warnings.extend(suspend_assignment(&app, venue, query.plan).await?);
        return Ok(axum::Json(body));
    }
    let plan = office.make_plan(|situation| situation.move_venue(venue, to))?;
    if !query.plan && !query.only_if_idle && office.has_pending_cancellations() {
        pending_cancellations::withdraw(&app.replica, venue).await?;
    }
    // Rebalancing moves a closed venue between regional groups, which its assignment follows.
    let suspension =
        if query.only_if_idle { None } else { suspend_assignment(&app, venue, query.plan).await? };
    if plan.steps.is_empty() {
        let mut body = ChangePlanBody::new(&plan, &office, !query.plan);
        body.warnings.extend(suspension);
        return Ok(axum::Json(body));
    }
    if query.only_if_idle
        && let Some(reason) = office.check_venue_is_idle(venue).await?
    {
        return Ok(axum::Json(ChangePlanBody { decided: false, steps: Vec::new(), warnings: vec![reason] }));
    }
    let command = Command::BeginMove { venue, to };
    if !query.plan && !query.only_if_idle {
        pin_manual_change(&app.replica, &command).await?;
    }
    let source = office.view.group_of_venue(venue);
    let mut body =
        office.submit_change(&plan, query.plan, &key, command, "operator started a venue move").await?;
    body.0.warnings.extend(suspension);
    if app.is_box_office_only(venue) {
        let words = format!(
            "The box office of {source} is offline, so the move starts when it reconnects, even if you stop waiting. To \
             cancel the move, run `marquee cluster move {venue} --to {source}`."
        );
        body.0.warnings.push(PlanStepBody::with_text("source-offline", words));
    }
    Ok(body)
}

/// Get the progress of a venue move
///
/// A move has ended when `epoch` has increased and `moving_to` is null. It has succeeded if `group` is its destination.
/// The phase and the counters come from the leader that runs the move, and may be missing after a change of leader.
#[utoipa::path(
    get, operation_id = "read_move", path = routes::VENUE_MOVE.path, tag = "cluster",
    params(("id" = String, Path, description = "The venue's number, id or unique name")),
    responses((status = 200, description = "The progress of the move", body = MoveStatusBody)),
)]
pub(super) async fn read_move_progress(
    State(app): State<App>,
    PathName(name): PathName,
    caller: Caller,
) -> Result<axum::Json<MoveStatusBody>, Problem> {
    let office = OperatorContext::authorize(&app, &caller)?;
    let venue = resolve_venue_number(&app, &name)?;
    let placement = office.view.placements().get(&venue);
    let placement = *placement.ok_or_else(|| Problem::new(kinds::UNKNOWN_VENUE))?;
    let context = app.replica.context();
    // The source group has the progress. After the move the directory no longer records that group, so query
    // every group.
    let groups: Vec<GroupId> = match placement.moving_to {
        // A takeover runs in the destination group.
        Some(to) if placement.takeover_in_progress().is_some() => vec![to],
        Some(_) => vec![placement.group],
        None => office.view.groups().keys().copied().collect(),
    };
    let asked = groups.into_iter().map(|group| async move {
        tokio::time::timeout(LEADER_TIMEOUT, context.query(group, MoveProgressQuery(venue)))
            .await
            .ok()?
            .ok()?
    });
    let (reports, pending) = tokio::join!(futures_util::future::join_all(asked), waiting_cancellations(&app));
    let current = reports.into_iter().flatten().filter(|progress| is_current(progress, placement));
    // Only the source knows that it is still deleting rows.
    let progress = current
        .max_by_key(|progress| (progress.epoch, progress.attempt, progress.phase == MovePhase::Clearing));
    let mut progress = VenueMoveBody::new(placement, progress);
    if placement.moving_to.is_some()
        && placement.takeover_in_progress().is_none()
        && app.is_box_office_only(venue)
    {
        progress.halted = Some(format!("the box office of {} is offline", placement.group));
    }
    Ok(axum::Json(MoveStatusBody {
        progress,
        cancellation_waits_for: pending.get(&venue).map(ToString::to_string),
    }))
}

/// Returns whether `progress` agrees with the directory. A node keeps its last record of a move after it has lost
/// leadership, so it may report an earlier move, or a phase that another leader has completed.
fn is_current(progress: &MoveProgress, placement: Placement) -> bool {
    let has_ended = match progress.phase {
        MovePhase::Copying | MovePhase::Frozen => false,
        MovePhase::Clearing | MovePhase::Done | MovePhase::CalledOff => true,
    };
    progress.epoch > placement.epoch
        || (progress.epoch == placement.epoch && placement.moving_to.is_none() && has_ended)
}

impl OperatorContext<'_> {
    /// Resolves a group given as `g2`, or as the number or name of the node that founded it.
    pub(super) async fn resolve_group(&mut self, called: &str) -> Result<GroupId, Problem> {
        let number = called.strip_prefix('g').and_then(|number| number.parse().ok());
        let is_known = |number: &u64| {
            self.view.groups().contains_key(&GroupId(*number)) || lacks_group(&self.view, NodeId(*number))
        };
        let node = match number.filter(is_known) {
            Some(number) => NodeId(number),
            None => self.resolve_node(called).map_err(|problem| {
                problem.with_field_error("/to", format!("there is no node or group {called:?}"))
            })?,
        };
        self.await_group_of(node).await?;
        Ok(GroupId(node.0))
    }

    /// Waits for the group of a node that has just joined, and updates the view.
    pub(crate) async fn await_group_of(&mut self, node: NodeId) -> Result<(), Problem> {
        let views = &self.app.replica.context().views;
        let mut changes = views.subscribe();
        let created =
            async { while lacks_group(&views.current(), node) && changes.changed().await.is_ok() {} };
        _ = tokio::time::timeout(NEW_GROUP_TIMEOUT, created).await;
        self.view = views.current();
        if lacks_group(&self.view, node) {
            return Err(Problem::new(kinds::UNKNOWN_GROUP).detail(format!(
                "{node} has joined, but creates its group only when it first runs. Start it, and try again."
            )));
        }
        Ok(())
    }
}

/// Returns whether a member has yet to create its group. A group is retired only after its founder's removal.
fn lacks_group(view: &DirectoryView, node: NodeId) -> bool {
    !view.groups().contains_key(&GroupId(node.0)) && view.members().any(|member| member.id == node)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn progress_of_a_former_leader_or_an_earlier_move_is_ignored() {
        let settled = Placement { venue: 7, group: GroupId(2), epoch: 3, moving_to: None, seizure: None };
        let moving = Placement { moving_to: Some(GroupId(1)), ..settled };
        for (placement, epoch, phase, expected) in [
            (settled, 3, MovePhase::Done, true),
            (settled, 3, MovePhase::CalledOff, true),
            (settled, 3, MovePhase::Frozen, false),
            (settled, 3, MovePhase::Copying, false),
            (settled, 2, MovePhase::CalledOff, false),
            (moving, 4, MovePhase::Frozen, true),
            (moving, 3, MovePhase::Done, false),
        ] {
            let progress = MoveProgress { epoch, phase, ..MoveProgress::default() };
            assert_eq!(is_current(&progress, placement), expected, "{progress:?} for {placement:?}");
        }
    }
}
