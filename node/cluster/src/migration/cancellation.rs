//! Ends a move whose destination may be unreachable.
//!
//! The source's log holds one [`MoveDecision`] per move, and the coordinator sends the cutover only after
//! `HandOver`. A timeout or an operator can record `Cancel` first. After `HandOver`, the move waits, unless an operator
//! ends it as a takeover. Either way, the destination cleans up once it sees the directory.

use std::time::Duration;

use marquee_ledger::operations::migration::{MigrationPhase, MigrationState, MoveDecision};
use marquee_ledger::{Command, Outcome};
use marquee_replication::GroupId;
use marquee_state::directory::Placement;
use marquee_state::machine::RegisteredCommand as _;

use super::MoveError;
use super::coordinator::MoveCoordinator;
use crate::replica::{Failure, Replica};

/// How long a move may keep failing while its venue sells.
const COPY_TIMEOUT: Duration = Duration::from_secs(60);
/// How long a move may keep failing while its venue is frozen. A failover of the destination takes less.
const FREEZE_TIMEOUT: Duration = Duration::from_secs(10);

/// Proposes a decision to the `source` group, and returns the one in force. Returns `None` if the move has ended there,
/// or froze the venue without a decision.
///
/// # Errors
/// If the source's leader does not respond.
pub async fn decide_move(
    replica: &Replica,
    source: GroupId,
    venue: u32,
    epoch: u64,
    decision: MoveDecision,
) -> Result<Option<MoveDecision>, Failure> {
    let command = Command::DecideMove { venue, epoch, decision }.with_key(None);
    let answer = replica.context().send_command(source, command.encode(), true).await?;
    let result = Command::answer(answer).map(|answer| answer.result);
    let Ok(Ok(Outcome::MoveDecided(decision))) = result else { return Ok(None) };
    Ok(Some(decision))
}

/// Returns whether a move is canceled. Cancels it first if it has timed out.
pub(super) async fn is_canceled(replica: &Replica, venue: u32, epoch: u64) -> Result<bool, MoveError> {
    let (state, decision) = read_decision(replica, venue)?;
    if state.epoch != epoch {
        return Ok(false);
    }
    let is_undecided = decision.map_or(state.is_selling(), |decision| decision == MoveDecision::Pending);
    let timeout = if state.is_selling() { COPY_TIMEOUT } else { FREEZE_TIMEOUT };
    if !is_undecided || replica.context().moves.failing_for(venue, epoch) < timeout {
        return Ok(decision == Some(MoveDecision::Cancel));
    }
    tracing::warn!(venue, epoch, "venue move timed out; canceling it");
    let decision = decide_move(replica, replica.id(), venue, epoch, MoveDecision::Cancel).await?;
    Ok(decision == Some(MoveDecision::Cancel))
}

/// Updates this group after the directory has ended a move that is still open in the group's ledger.
pub(super) async fn follow_directory(
    replica: &Replica,
    placement: Placement,
    state: MigrationState,
) -> Result<(), MoveError> {
    let here = replica.id();
    let coordinator = |epoch| MoveCoordinator::new(replica, placement.venue, epoch, here);
    if placement.group == here {
        let is_taken_back = matches!(state.stage, MigrationPhase::Departed(_))
            && state.epoch + 1 == placement.epoch
            && placement.takeover_in_progress().is_none();
        if is_taken_back {
            coordinator(placement.epoch).take_back().await?;
        }
    } else if matches!(state.stage, MigrationPhase::Arriving(_)) && state.epoch <= placement.epoch {
        if replica.context().views.current().is_written_off(placement.group) {
            // These rows may be all that is left of the venue.
            return Ok(());
        }
        // Discarding at a takeover's epoch reports that this group sold nothing.
        let takeover = placement.unreconciled_takeover().filter(|takeover| takeover.from == here);
        let epoch = takeover.map_or(state.epoch, |takeover| takeover.epoch.max(state.epoch));
        coordinator(epoch).discard_at_destination().await?;
    }
    Ok(())
}

fn read_decision(replica: &Replica, venue: u32) -> Result<(MigrationState, Option<MoveDecision>), Failure> {
    let snapshot = replica.snapshot()?;
    let ledger = snapshot.ledger()?;
    Ok((ledger.migration_state(venue)?, ledger.move_decision(venue)?))
}
