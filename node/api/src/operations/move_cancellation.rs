//! Canceling a venue move, or ending it as a takeover.

use std::sync::Arc;
use std::time::Duration;

use marquee_cluster::migration::cancellation::decide_move;
use marquee_cluster::migration::pending_cancellations;
use marquee_cluster::migration::standby::has_cutover;
use marquee_cluster::placement::planning::PlanError;
use marquee_cluster::queries::venues::VenueStateQuery;
use marquee_cluster::replica::Failure;
use marquee_http::App;
use marquee_ledger::operations::migration::{HandoverPoint, MoveDecision};
use marquee_replication::{GroupId, NodeId};
use marquee_services::problem::{Problem, kinds};
use marquee_state::directory::{Change, Command, GroupKind, Placement};
use tokio::time::{Instant, sleep};

use super::OperatorContext;
use super::status_types::{ChangePlanBody, PlanStepBody};
use super::venue_moves::VenueMoveQuery;
use super::venue_names::venue_label;
use crate::recovery::takeover::TakeoverForm;

/// How long a response waits for the source to take a venue back. The source continues afterward.
const TAKE_BACK_WAIT: Duration = Duration::from_secs(30);
const POLL_INTERVAL: Duration = Duration::from_millis(100);

impl OperatorContext<'_> {
    /// Cancels the move of a venue to `destination`.
    pub(super) async fn cancel_move(
        self,
        placement: Placement,
        destination: GroupId,
        query: &VenueMoveQuery,
    ) -> Result<ChangePlanBody, Problem> {
        let Placement { venue, group, .. } = placement;
        // Proposing `Pending` returns the decision without making one.
        let proposed = if query.plan { MoveDecision::Pending } else { MoveDecision::Cancel };
        let can_defer = self.view.is_box_office(NodeId(group.0)) && self.has_pending_cancellations();
        if can_defer && self.app.is_box_office_only(venue) {
            return self.defer_cancellation(placement, destination, query).await;
        }
        let decision = match decide_move(&self.app.replica, group, venue, placement.epoch + 1, proposed).await
        {
            Err(Failure::NotHome { .. } | Failure::OutcomeUnknown) if can_defer => {
                return self.defer_cancellation(placement, destination, query).await;
            }
            result => result?,
        };
        if let Some(MoveDecision::HandOver(handover)) = decision {
            self.check_is_offline_office(placement, destination)?;
            if query.plan {
                return Ok(takeover_body(self.app, placement, destination, false));
            }
            if !query.accept_loss {
                return Err(Problem::new(kinds::LOSS_NOT_ACCEPTED).detail(format!(
                    "The box office of {destination} may already be selling venue {venue}. The move finishes when it \
                     reconnects. To take the venue over instead, run \
                     `marquee cluster move {venue} --to {group} --accept-loss`."
                )));
            }
            return self.end_move_as_takeover(placement, destination, handover).await;
        }
        if !query.plan {
            decision.ok_or_else(|| too_late_to_cancel(destination))?;
            tracing::info!(account = %self.by.account, venue, "operator canceled a venue move");
        }
        let words = format!(
            "The move of venue {} to {destination} is canceled, and the venue stays in {group}.",
            venue_label(self.app, venue)
        );
        let step =
            PlanStepBody { to: Some(group.to_string()), ..PlanStepBody::with_text("move-canceled", words) };
        Ok(ChangePlanBody { decided: !query.plan, steps: vec![step], warnings: Vec::new() })
    }

    /// Returns whether this node may record a pending cancellation.
    pub(super) fn has_pending_cancellations(&self) -> bool {
        !self.app.is_confined_box_office()
    }

    /// Records the cancellation as pending, because the source cannot decide now.
    async fn defer_cancellation(
        &self,
        placement: Placement,
        destination: GroupId,
        query: &VenueMoveQuery,
    ) -> Result<ChangePlanBody, Problem> {
        let Placement { venue, group, .. } = placement;
        if !query.plan {
            pending_cancellations::request(&self.app.replica, placement).await?;
            tracing::info!(account = %self.by.account, venue, "operator canceled a venue move; waiting for its source");
        }
        let words = format!(
            "The box office of {group} is offline, so the cancellation is pending. When it reconnects, the move of venue \
             {} to {destination} is canceled. If the venue is handed over first, it moves back to {group}.",
            venue_label(self.app, venue)
        );
        // The step has no destination, because clients wait for the venue to arrive there.
        let step = PlanStepBody {
            group: Some(group.to_string()),
            ..PlanStepBody::with_text("move-cancel-pending", words)
        };
        Ok(ChangePlanBody { decided: !query.plan, steps: vec![step], warnings: Vec::new() })
    }

    /// Fails if the destination will finish the move by itself, or if the venue cannot be taken over.
    fn check_is_offline_office(&self, placement: Placement, destination: GroupId) -> Result<(), Problem> {
        let is_offline_office = self.with_cluster_state(|cluster| {
            let group = cluster.view.groups().get(&destination).ok_or(PlanError::UnknownGroup)?;
            Ok(group.kind == GroupKind::Solo && !cluster.alive.contains(&group.preferred))
        })?;
        if !is_offline_office {
            return Err(too_late_to_cancel(destination));
        }
        if placement.seizure.is_some() {
            return Err(PlanError::InConflict(placement.venue).into());
        }
        Ok(())
    }

    /// Continues from a standby that has the cutover, because it may also have later sales. Otherwise, the source
    /// takes the venue back.
    async fn end_move_as_takeover(
        mut self,
        placement: Placement,
        destination: GroupId,
        mut base: HandoverPoint,
    ) -> Result<ChangePlanBody, Problem> {
        let replica = &self.app.replica;
        let venue = placement.venue;
        let epoch = placement.epoch + 1;
        // The base is a position in the destination's log, at which it did not own the venue yet.
        base.link.index = 0;
        let positions = self.query_copy_positions(destination).await;
        for (node, position) in positions {
            let has_venue = has_cutover(replica, node, destination, venue, epoch).await;
            if has_venue.ok_or(PlanError::InvalidSuccessor { group: destination, node })? {
                replica
                    .submit_directory(None, Command::FinishMove { venue, epoch, to: destination })
                    .await??;
                let moved = Placement { group: destination, epoch, moving_to: None, ..placement };
                self.view = Arc::new(self.view.with_change(&Change::Placement(moved)));
                let form = TakeoverForm { to: None, accept_loss: true };
                return Ok(self.take_over_venues(&[venue], &form, false).await?.0);
            }
            base.link.index = base.link.index.max(position.index);
        }
        // Naming a confined box office would mark the takeover as a re-enrollment.
        let by =
            self.view.replicas(placement.group).iter().find(|node| !self.view.offices().contains_key(*node));
        let by = *by.ok_or(PlanError::NoCopy(placement.group))?;
        let command = Command::TakeBackVenue { venue, epoch, by, base };
        let result = replica.submit(None, command).await?;
        result.map_err(|refusal| Problem::new(kinds::CLUSTER_REFUSES).detail(refusal.to_string()))?;
        tracing::warn!(account = %self.by.account, venue, %destination, "operator ended a venue move as a takeover");
        // The operator's next commands need the pause that the source records.
        let deadline = Instant::now() + TAKE_BACK_WAIT;
        while Instant::now() < deadline {
            let state = replica.context().query(placement.group, VenueStateQuery(venue)).await;
            if state.is_ok_and(|state| state.epoch > epoch) {
                break;
            }
            sleep(POLL_INTERVAL).await;
        }
        Ok(takeover_body(self.app, placement, destination, true))
    }
}

fn too_late_to_cancel(destination: GroupId) -> Problem {
    Problem::from(PlanError::AlreadyMoving(destination)).detail(format!(
        "The move can no longer be canceled, because {destination} may already own the venue. It finishes once that \
         group is available; see `marquee cluster status`."
    ))
}

fn takeover_body(app: &App, placement: Placement, destination: GroupId, decided: bool) -> ChangePlanBody {
    let words = format!(
        "Venue {} is taken over from {destination}, which may already have sold tickets. Its online sales are paused.",
        venue_label(app, placement.venue)
    );
    let step = PlanStepBody {
        from: Some(destination.to_string()),
        to: Some(placement.group.to_string()),
        ..PlanStepBody::with_text("venue-taken-over", words)
    };
    ChangePlanBody { decided, steps: vec![step], warnings: Vec::new() }
}
