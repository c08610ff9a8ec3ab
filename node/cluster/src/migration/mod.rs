//! Moves venues between groups while they keep selling.
//!
//! A venue's placement in the directory requests the move, and the leader of the source group carries it out.
//! The next step depends only on the placement and on the venue's stage in the local ledger (`next_step`).
//! Every step is idempotent, so a new leader can resume the move. [`marquee_ledger::operations::migration`] describes the
//! steps and why two groups can never sell at once.
//!
//! | module | purpose |
//! |---|---|
//! | `next_step` | decides the leader's next action for a venue |
//! | `coordinator` | drives one attempt to move a venue |
//! | `cancellation` | ends a move whose destination may be unreachable |
//! | `pending_cancellations` | cancels or reverses a move once its source is reachable again |
//! | `arrival` | checks at the destination what a confined box office hands over |
//! | `batch` | reads the data to send, in batches |
//! | `progress` | tracks progress for operators |
//! | `pacing` | slows the copy to the speed of a box office's standbys |
//! | `standby` | waits until a box office's standby has the venue |
//! | `takeover` | takes a venue over from a replica when its box office is lost or offline |
//! | `conflicts` | resolves the sales that the box office made meanwhile, once it is back |
//! | `restored` | completes or undoes the moves that a restore finds in progress |
//! | `drill` | simulates takeover and reconciliation in memory |
//!
//! Buyers wait while a venue is frozen; see [`Failure::Moved`]. The freeze lasts for two commits at the
//! source and one each at the destination and the directory, plus the time to read and verify the last rows.

pub(crate) mod arrival;
pub(crate) mod batch;
pub mod cancellation;
pub mod conflicts;
mod coordinator;
pub mod drill;
pub mod next_step;
pub mod pacing;
pub mod pending_cancellations;
pub mod progress;
pub mod restored;
pub mod standby;
pub mod takeover;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::pin::pin;
use std::time::Duration;

use coordinator::MoveCoordinator;
use futures_util::future::BoxFuture;
use futures_util::stream::FuturesUnordered;
use futures_util::{FutureExt, StreamExt};
use marquee_ledger::operations::migration::{MigrationAction, MigrationPhase, MigrationState};
use marquee_replication::{GroupId, Level, NodeId};
use marquee_state::catalog::Refusal;
use marquee_state::directory::Placement;
use next_step::{NextStep, next_step};

use crate::replica::{Failure, Replica};
use crate::workers::Worker;

/// Interval between checks of all placements, even without changes.
const CHECK_INTERVAL: Duration = Duration::from_millis(500);
/// Retry delay for a move that was interrupted while its venue is frozen.
const FROZEN_RETRY_DELAY: Duration = Duration::from_millis(25);

/// The reason a move was interrupted. The leader resumes it from the stored state.
#[derive(Debug, thiserror::Error)]
enum MoveError {
    /// A request to a group failed.
    #[error(transparent)]
    Failed(#[from] Failure),
    /// A step was rejected.
    #[error("a move step was rejected: {0}")]
    Refused(#[from] Refusal),
    /// The directory rejected a command.
    #[error("the directory rejected the command: {0}")]
    Directory(#[from] marquee_state::directory::Refusal),
    /// This node's replica of the source group does not contain the venue.
    #[error("this node's replica of the group does not contain the venue")]
    NoCopy,
    /// The destination is a box office whose standbys are down or lagging.
    #[error("no standby replica of group {to} has stored the venue yet")]
    NoStandbyCopy {
        /// The destination group.
        to: GroupId,
    },
    /// The destination is still deleting the rows of an earlier move.
    #[error("group {to} is still deleting its earlier copy of the venue")]
    OldCopy {
        /// The destination group.
        to: GroupId,
    },
    /// The move was canceled during the copy.
    #[error("the move was canceled")]
    Canceled,
    /// Another attempt or another leader has superseded this one.
    #[error("another attempt is in progress")]
    Overtaken,
    /// The destination's feature level is too low to read this group's data.
    #[error("group {to} is at feature level {there}, below this group's feature level {here}")]
    EarlierRules {
        /// The destination group.
        to: GroupId,
        /// This group's feature level.
        here: Level,
        /// The destination's feature level.
        there: Level,
    },
}

impl From<marquee_ledger::FatalError> for MoveError {
    fn from(broken: marquee_ledger::FatalError) -> Self {
        Self::Failed(broken.into())
    }
}

/// Drives the group's venue moves while this node is the leader. Runs until dropped.
pub async fn run_move_worker(replica: Replica) {
    let worker = replica.register_worker("venue-moves");
    worker.run(|| move_venues(&worker, &replica)).await;
}

async fn move_venues(worker: &Worker, replica: &Replica) {
    let context = replica.context().clone();
    let mut changes = context.views.subscribe();
    let mut homes = replica.watch_leader();
    let mut background = BackgroundMoves::default();
    loop {
        let busy = background.venues.clone();
        let mut round = pin!(worker.run_round_if_leader(advance_moves(replica, &busy)));
        let round = loop {
            tokio::select! {
                biased;
                round = &mut round => break round.unwrap_or_default(),
                () = background.drive() => {}
            }
        };
        for (placement, state) in round.box_office_moves {
            background.venues.insert(placement.venue);
            background.attempts.push(advance_until_thawed(worker, replica, placement, state).boxed());
        }
        let pause = if round.is_frozen { FROZEN_RETRY_DELAY } else { CHECK_INTERVAL };
        tokio::select! {
            changed = changes.changed() => if changed.is_err() { return },
            changed = homes.changed() => if changed.is_err() { return },
            () = tokio::time::sleep(pause) => {}
            () = background.drive() => {}
        }
    }
}

/// The attempts to move venues to or from box offices. Over a venue's own link they can take minutes, so each runs
/// beside the group's other moves.
#[derive(Default)]
struct BackgroundMoves<'w> {
    venues: BTreeSet<u32>,
    /// Each returns its venue.
    attempts: FuturesUnordered<BoxFuture<'w, u32>>,
}

impl BackgroundMoves<'_> {
    /// Drives the attempts, and never returns.
    async fn drive(&mut self) {
        while let Some(venue) = self.attempts.next().await {
            self.venues.remove(&venue);
        }
        std::future::pending().await
    }
}

/// Runs a venue's next step, and repeats it for as long as it leaves the venue frozen, whatever else the group is moving.
/// Returns the venue's number.
async fn advance_until_thawed(
    worker: &Worker,
    replica: &Replica,
    mut placement: Placement,
    mut state: MigrationState,
) -> u32 {
    let venue = placement.venue;
    while worker.run_round_if_leader(advance_venue(replica, placement, state)).await == Some(true) {
        tokio::time::sleep(FROZEN_RETRY_DELAY).await;
        let placed = replica.context().views.current().placements().get(&venue).copied();
        let Some(current) = placed.zip(read_venue_state(replica, venue)) else { break };
        (placement, state) = current;
    }
    venue
}

/// The result of one pass over all venues.
#[derive(Default)]
struct Round {
    /// Whether an interrupted move left a venue frozen.
    is_frozen: bool,
    /// The moves that are left to [`BackgroundMoves`].
    box_office_moves: Vec<(Placement, MigrationState)>,
}

/// Runs the next step for each venue that is not `busy`.
async fn advance_moves(replica: &Replica, busy: &BTreeSet<u32>) -> Round {
    let view = replica.context().views.current();
    let mut round = Round::default();
    let states = match read_venue_states(replica) {
        Ok(states) => states,
        Err(failure) => {
            tracing::warn!(group = %replica.id(), %failure, "failed to read the migration state of venues; will retry");
            return round;
        }
    };
    let is_box_office = |group: GroupId| view.is_box_office(NodeId(group.0));
    for placement in view.placements().values().filter(|placement| !busy.contains(&placement.venue)) {
        let state = states.get(&placement.venue).copied().unwrap_or(MigrationState::NEVER_MIGRATED);
        let step = next_step(replica.id(), *placement, state);
        if matches!(step, NextStep::Move { to, .. } if is_box_office(to) || is_box_office(replica.id())) {
            round.box_office_moves.push((*placement, state));
        } else {
            round.is_frozen |= advance_venue(replica, *placement, state).await;
        }
    }
    round
}

/// Runs a venue's next step. Returns whether an interrupted move left the venue frozen.
async fn advance_venue(replica: &Replica, placement: Placement, state: MigrationState) -> bool {
    let next_step = next_step(replica.id(), placement, state);
    let Err(halt) = execute_step(replica, placement, state, next_step).await else { return false };
    let venue = placement.venue;
    replica.context().moves.record_interruption(venue, &halt.to_string());
    tracing::info!(group = %replica.id(), venue, %halt, ?next_step, "venue move interrupted; will retry");
    read_venue_state(replica, venue).is_some_and(|state| {
        matches!(state.stage, MigrationPhase::Departed(_)) && placement.group == replica.id()
    })
}

async fn execute_step(
    replica: &Replica,
    placement: Placement,
    state: MigrationState,
    next_step: NextStep,
) -> Result<(), MoveError> {
    let is_written_off = |group| replica.context().views.current().is_written_off(group);
    match next_step {
        NextStep::Nothing => {
            cancellation::follow_directory(replica, placement, state).await?;
            conflicts::end_remaining_claims(replica, placement, state).await
        }
        NextStep::Move { epoch, to } | NextStep::CallOff { epoch, to } if is_written_off(to) => {
            MoveCoordinator::new(replica, placement.venue, epoch, to).abandon().await
        }
        NextStep::Move { epoch, to } => {
            let coordinator = MoveCoordinator::new(replica, placement.venue, epoch, to);
            if cancellation::is_canceled(replica, placement.venue, epoch).await? {
                coordinator.resume_at_source().await
            } else {
                coordinator.run().await
            }
        }
        // The destination deletes its copy by itself.
        NextStep::CallOff { epoch, to } => {
            MoveCoordinator::new(replica, placement.venue, epoch, to).resume_at_source().await
        }
        NextStep::Yield { epoch, base } => {
            let to = placement.group;
            MoveCoordinator::new(replica, placement.venue, epoch, to)
                .step_at_source(MigrationAction::Yield { base })
                .await?;
            tracing::warn!(group = %replica.id(), venue = placement.venue, %to, epoch, "venue was taken over by another group; sales stopped here");
            // The new owner can sell this group's sold seats until they are claimed.
            conflicts::reconcile(replica, placement, epoch).await
        }
        NextStep::Reconcile { epoch } => conflicts::reconcile(replica, placement, epoch).await,
        NextStep::Forget { epoch } => {
            MoveCoordinator::new(replica, placement.venue, epoch, placement.group).delete_source_rows().await
        }
    }
}

fn read_venue_states(replica: &Replica) -> Result<BTreeMap<u32, MigrationState>, Failure> {
    Ok(replica.snapshot()?.ledger()?.migration_states()?)
}

fn read_venue_state(replica: &Replica, venue: u32) -> Option<MigrationState> {
    replica.snapshot().ok()?.ledger().ok()?.migration_state(venue).ok()
}
