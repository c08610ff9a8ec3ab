//! Decides a group leader's next migration action for a venue.

use marquee_ledger::migration::{Departure, Stage, Standing};
use marquee_replication::GroupId;
use marquee_state::directory::Placement;

/// The next migration action.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum NextStep {
    /// Nothing to do for now. This node's view of the placement may lag behind its own ledger.
    Nothing,
    /// Move the venue.
    Move {
        /// The venue's epoch after the move.
        epoch: u64,
        /// The destination group.
        to: GroupId,
    },
    /// Record in the directory that the move was cancelled.
    CallOff {
        /// The epoch of the cancelled move.
        epoch: u64,
        /// The destination of the cancelled move.
        to: GroupId,
    },
    /// Delete the venue's rows.
    Forget {
        /// The epoch at which the rows became obsolete in this group.
        epoch: u64,
    },
    /// Stop selling, because the venue was taken over.
    Yield {
        /// The epoch of the takeover.
        epoch: u64,
        /// The snapshot that the takeover was based on.
        base: Departure,
    },
    /// Resolve the sales that this group made after the takeover's snapshot, then delete the venue's rows and
    /// update the directory.
    Reconcile {
        /// The epoch of the takeover.
        epoch: u64,
    },
}

/// Returns the next action for `group`, given a venue's placement and its stage in the group's ledger.
#[must_use]
pub fn next_step(group: GroupId, placement: Placement, standing: Standing) -> NextStep {
    if let Some(owed) = after_seizure(group, placement, standing) {
        return owed;
    }
    let at = standing.epoch;
    match (placement.group == group, placement.moving_to, standing.stage) {
        // A takeover runs without this group's leader.
        (true, Some(_to), _stage) if placement.under_seizure().is_some() => NextStep::Nothing,
        (true, Some(to), stage) => {
            let epoch = placement.epoch + 1;
            match stage {
                Stage::Owned if at < epoch => NextStep::Move { epoch, to },
                // The move was cancelled, but the leader failed before updating the directory.
                Stage::Owned if at == epoch => NextStep::CallOff { epoch, to },
                Stage::Copied(_) | Stage::Departed(_) if at == epoch => NextStep::Move { epoch, to },
                Stage::Owned
                | Stage::Copied(_)
                | Stage::Departed(_)
                | Stage::Arriving(_)
                | Stage::Leaving
                | Stage::Gone
                | Stage::Yielded(_) => NextStep::Nothing,
            }
        }
        (true, None, _stage) => NextStep::Nothing,
        // The directory assigns an epoch to another group only after that group has the complete venue.
        (false, _, Stage::Departed(_)) if at <= placement.epoch => NextStep::Forget { epoch: at },
        // The venue has left, or a move to this group was cancelled.
        (false, _, Stage::Leaving) if at <= placement.epoch => NextStep::Forget { epoch: at },
        (
            false,
            _,
            Stage::Owned
            | Stage::Copied(_)
            | Stage::Departed(_)
            | Stage::Arriving(_)
            | Stage::Leaving
            | Stage::Gone
            | Stage::Yielded(_),
        ) => NextStep::Nothing,
    }
}

/// Returns the next action for a venue that was taken over from `group`, or `None` if no takeover applies.
fn after_seizure(group: GroupId, placement: Placement, standing: Standing) -> Option<NextStep> {
    let seizure = placement.seized().filter(|seizure| seizure.from == group)?;
    let (at, epoch) = (standing.epoch, seizure.epoch);
    match standing.stage {
        // The venue may be in the middle of an abandoned move.
        Stage::Owned | Stage::Copied(_) | Stage::Departed(_) if at < epoch => {
            seizure.base.map(|base| NextStep::Yield { epoch, base })
        }
        Stage::Yielded(_) | Stage::Leaving | Stage::Gone if at == epoch => {
            Some(NextStep::Reconcile { epoch })
        }
        // The venue has moved back to this group since the takeover, so all conflicts were resolved. Only the
        // directory update is missing.
        Stage::Owned
        | Stage::Copied(_)
        | Stage::Departed(_)
        | Stage::Arriving(_)
        | Stage::Leaving
        | Stage::Gone
        | Stage::Yielded(_)
            if at > epoch =>
        {
            Some(NextStep::Reconcile { epoch })
        }
        Stage::Owned
        | Stage::Copied(_)
        | Stage::Departed(_)
        | Stage::Arriving(_)
        | Stage::Leaving
        | Stage::Gone
        | Stage::Yielded(_) => None,
    }
}

#[cfg(test)]
mod tests {
    use marquee_ledger::journal::ChainLink;
    use marquee_ledger::migration::{Arrival, Copying, Digest};
    use marquee_replication::NodeId;
    use marquee_state::directory::Seizure;

    use super::*;

    const HERE: GroupId = GroupId(2);
    const THERE: GroupId = GroupId(3);

    fn placed(group: GroupId, epoch: u64, moving_to: Option<GroupId>) -> Placement {
        Placement { epoch, moving_to, ..Placement::first(7, group) }
    }

    fn at(epoch: u64, stage: Stage) -> Standing {
        Standing { epoch, stage }
    }

    #[test]
    fn next_step_follows_from_placement_and_stage() {
        let copying = Copying { from: 0, attempt: 3, since: 9 };
        let arrival = Arrival { attempt: 1, pieces: 0, through: 0, digest: Digest::default() };
        let moving = placed(HERE, 4, Some(THERE));
        let go = NextStep::Move { epoch: 5, to: THERE };
        for (placement, standing, owed) in [
            (placed(HERE, 4, None), at(4, Stage::Owned), NextStep::Nothing),
            (placed(HERE, 0, Some(THERE)), Standing::FIRST, NextStep::Move { epoch: 1, to: THERE }),
            (moving, at(4, Stage::Owned), go),
            (moving, at(5, Stage::Copied(copying)), go),
            (moving, at(5, Stage::Departed(copying)), go),
            (moving, at(5, Stage::Owned), NextStep::CallOff { epoch: 5, to: THERE }),
            // The local view of the directory lags behind the local ledger.
            (moving, at(6, Stage::Owned), NextStep::Nothing),
            (moving, at(6, Stage::Departed(copying)), NextStep::Nothing),
            (moving, at(5, Stage::Leaving), NextStep::Nothing),
            (moving, at(5, Stage::Gone), NextStep::Nothing),
            (placed(THERE, 5, None), at(5, Stage::Departed(copying)), NextStep::Forget { epoch: 5 }),
            (placed(THERE, 4, None), at(5, Stage::Departed(copying)), NextStep::Nothing),
            (placed(THERE, 5, Some(HERE)), at(5, Stage::Leaving), NextStep::Forget { epoch: 5 }),
            (placed(THERE, 5, Some(HERE)), at(6, Stage::Arriving(arrival)), NextStep::Nothing),
            (placed(THERE, 5, None), at(5, Stage::Gone), NextStep::Nothing),
            (placed(THERE, 6, None), at(6, Stage::Leaving), NextStep::Forget { epoch: 6 }),
            (placed(THERE, 0, None), Standing::FIRST, NextStep::Nothing),
        ] {
            assert_eq!(next_step(HERE, placement, standing), owed, "{placement:?} {standing:?}");
        }
    }

    #[test]
    fn group_yields_and_reconciles_after_a_takeover() {
        let base = Departure { counter: 4, link: ChainLink { index: 9, now_ms: 9, hash: [9; 32] } };
        let seizure =
            |from, epoch| Seizure { from, by: NodeId(3), epoch, base: Some(base), is_overtaking: false };
        let taken = |placement: Placement, from| Placement { seizure: Some(seizure(from, 5)), ..placement };
        let copying = Copying { from: 0, attempt: 3, since: 9 };
        let arrival = Arrival { attempt: 1, pieces: 0, through: 0, digest: Digest::default() };
        let (lost, settle) = (NextStep::Yield { epoch: 5, base }, NextStep::Reconcile { epoch: 5 });
        let under_way = taken(placed(HERE, 4, Some(THERE)), HERE);
        let over = taken(placed(THERE, 5, None), HERE);
        let back = taken(placed(HERE, 6, None), HERE);
        for (placement, standing, owed) in [
            // The group keeps selling until the takeover completes, and starts no move of its own.
            (under_way, Standing::FIRST, NextStep::Nothing),
            (under_way, at(4, Stage::Copied(copying)), NextStep::Nothing),
            (over, Standing::FIRST, lost),
            (over, at(4, Stage::Owned), lost),
            (over, at(4, Stage::Copied(copying)), lost),
            // A move that the takeover aborted did not transfer ownership.
            (over, at(4, Stage::Departed(copying)), lost),
            (over, at(5, Stage::Yielded(base)), settle),
            (over, at(5, Stage::Leaving), settle),
            (over, at(5, Stage::Gone), settle),
            (back, at(6, Stage::Owned), settle),
            (taken(placed(THERE, 5, Some(HERE)), HERE), at(6, Stage::Arriving(arrival)), settle),
            // A takeover from another group needs no action here.
            (taken(placed(THERE, 5, None), THERE), Standing::FIRST, NextStep::Nothing),
            (taken(placed(HERE, 5, None), THERE), at(5, Stage::Owned), NextStep::Nothing),
            (placed(THERE, 5, None), at(5, Stage::Yielded(base)), NextStep::Nothing),
        ] {
            assert_eq!(next_step(HERE, placement, standing), owed, "{placement:?} {standing:?}");
        }
    }
}
