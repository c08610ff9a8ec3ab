//! Moves venues from one group to another while they sell.
//!
//! The directory's placement says that a venue is to move; the home of the group that it leaves does it. Whoever becomes
//! home next looks at the placement and at where the venue stands with its own ledger, and goes on from there: what is to
//! be done follows from these two (`next_step`), and every step may be repeated. The steps themselves, and why no order of
//! them lets two groups sell, are told in [`marquee_ledger::migration`].
//!
//! | module | what it does |
//! |---|---|
//! | `next_step` | what a home owes a venue |
//! | `coordinator` | one attempt to move a venue |
//! | `batch` | reads what is to be sent, cut into pieces |
//! | `progress` | how far moves are, for operators |
//! | `takeover` | takes a venue over from a copy, when its box office is lost or cut off |
//! | `reconciling` | settles what the box office sold meanwhile, once it is back |
//! | `drill` | plays both through on a copy in memory |
//!
//! Buyers of a frozen venue wait: see [`Failure::Moved`]. They wait for one commit at the
//! source, one at the destination and one in the directory, and for the last rows to be read and compared.

mod batch;
mod coordinator;
pub mod drill;
pub mod next_step;
pub mod progress;
pub mod reconciling;
pub mod takeover;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::time::Duration;

use coordinator::Coordinator;
use marquee_ledger::migration::{Act, Stage, Standing};
use marquee_replication::{GroupId, Level};
use marquee_state::catalog::Refusal;
use marquee_state::directory::Placement;
use next_step::{NextStep, next_step};

use crate::replica::{Failure, Replica};
use crate::workers::Worker;

/// How often everything is looked at, whatever happens in between.
const ROUND: Duration = Duration::from_millis(500);
/// How soon a move is tried again that stopped while its venue was frozen.
const FROZEN_ROUND: Duration = Duration::from_millis(25);

/// Why a move does not go on. Whoever is home looks again and goes on from what is there.
#[derive(Debug, thiserror::Error)]
enum Halt {
    /// A group did not answer.
    #[error(transparent)]
    Failed(#[from] Failure),
    /// A step was refused.
    #[error("a step was refused: {0}")]
    Refused(#[from] Refusal),
    /// The directory refused.
    #[error("the directory refused: {0}")]
    Directory(#[from] marquee_state::directory::Refusal),
    /// The replica has no copy of the venue.
    #[error("this node's copy of the group does not have the venue")]
    NoCopy,
    /// Another attempt, or another home, is at work.
    #[error("another attempt is under way")]
    Overtaken,
    /// The destination could not read what this group wrote.
    #[error(
        "group {to} goes by the rules of level {there}, earlier ones than this group's, which are of level {here}"
    )]
    EarlierRules {
        /// The destination.
        to: GroupId,
        /// This group's level.
        here: Level,
        /// The destination's.
        there: Level,
    },
}

impl From<marquee_ledger::Broken> for Halt {
    fn from(broken: marquee_ledger::Broken) -> Self {
        Self::Failed(broken.into())
    }
}

/// Moves a group's venues whenever this node is its home. Runs until it is dropped.
pub async fn look_after(replica: Replica) {
    let worker = replica.worker("venue-moves");
    worker.run(|| move_venues(&worker, &replica)).await;
}

async fn move_venues(worker: &Worker, replica: &Replica) {
    let context = replica.context().clone();
    let mut changes = context.views.changes();
    let mut homes = replica.watch();
    loop {
        let mut pause = ROUND;
        if worker.leader_round(tend(replica)).await == Some(true) {
            pause = FROZEN_ROUND;
        }
        tokio::select! {
            changed = changes.changed() => if changed.is_err() { return },
            changed = homes.changed() => if changed.is_err() { return },
            () = tokio::time::sleep(pause) => {}
        }
    }
}

/// Does what is owed; tells whether a venue waits for it, frozen.
async fn tend(replica: &Replica) -> bool {
    let view = replica.context().views.now();
    let standings = match standings(replica) {
        Ok(standings) => standings,
        Err(failure) => {
            tracing::warn!(group = %replica.id(), %failure, "it is not known where venues stand");
            return false;
        }
    };
    let mut is_frozen = false;
    for placement in view.placements().values() {
        let standing = standings.get(&placement.venue).copied().unwrap_or(Standing::FIRST);
        let next_step = next_step(replica.id(), *placement, standing);
        if let Err(halt) = fulfil(replica, *placement, next_step).await {
            let venue = placement.venue;
            replica.context().moves.halted(venue, &halt.to_string());
            tracing::info!(group = %replica.id(), venue, %halt, ?next_step, "a move goes on later");
            is_frozen |= standing_now(replica, venue).is_some_and(|standing| {
                matches!(standing.stage, Stage::Departed(_)) && placement.group == replica.id()
            });
        }
    }
    is_frozen
}

async fn fulfil(replica: &Replica, placement: Placement, next_step: NextStep) -> Result<(), Halt> {
    match next_step {
        NextStep::Nothing => Ok(()),
        NextStep::Move { epoch, to } => Coordinator::new(replica, placement.venue, epoch, to).run().await,
        NextStep::CallOff { epoch, to } => {
            Coordinator::new(replica, placement.venue, epoch, to).call_off().await
        }
        NextStep::Yield { epoch, base } => {
            let to = placement.group;
            Coordinator::new(replica, placement.venue, epoch, to).here(Act::Yield { base }).await?;
            tracing::warn!(group = %replica.id(), venue = placement.venue, %to, epoch, "a venue was taken over from here");
            Ok(())
        }
        NextStep::Reconcile { epoch } => reconciling::reconcile(replica, placement, epoch).await,
        NextStep::Forget { epoch } => {
            Coordinator::new(replica, placement.venue, epoch, placement.group).forget().await
        }
    }
}

fn standings(replica: &Replica) -> Result<BTreeMap<u32, Standing>, Failure> {
    Ok(replica.snapshot()?.ledger()?.standings()?)
}

fn standing_now(replica: &Replica, venue: u32) -> Option<Standing> {
    replica.snapshot().ok()?.ledger().ok()?.standing(venue).ok()
}
