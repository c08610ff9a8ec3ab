//! Decides a group leader's next migration action for a venue.

use marquee_ledger::operations::migration::{HandoverPoint, MigrationPhase, MigrationState};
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
        base: HandoverPoint,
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
pub fn next_step(group: GroupId, placement: Placement, standing: MigrationState) -> NextStep {
    if let Some(owed) = step_after_takeover(group, placement, standing) {
        return owed;
    }
    let at = standing.epoch;
    match (placement.group == group, placement.moving_to, standing.stage) {
        // A takeover runs without this group's leader.
        (true, Some(_to), _stage) if placement.takeover_in_progress().is_some() => NextStep::Nothing,
        (true, Some(to), stage) => {
            let epoch = placement.epoch + 1;
            match stage {
                MigrationPhase::Owned if at < epoch => NextStep::Move { epoch, to },
                // The move was cancelled, but the leader failed before updating the directory.
                MigrationPhase::Owned if at == epoch => NextStep::CallOff { epoch, to },
                MigrationPhase::Copied(_) | MigrationPhase::Departed(_) if at == epoch => {
                    NextStep::Move { epoch, to }
                }
                MigrationPhase::Owned
                | MigrationPhase::Copied(_)
                | MigrationPhase::Departed(_)
                | MigrationPhase::Arriving(_)
                | MigrationPhase::Leaving
                | MigrationPhase::Gone
                | MigrationPhase::Yielded(_) => NextStep::Nothing,
            }
        }
        (true, None, _stage) => NextStep::Nothing,
        // The directory assigns an epoch to another group only after that group has the complete venue.
        (false, _, MigrationPhase::Departed(_)) if at <= placement.epoch => NextStep::Forget { epoch: at },
        // The venue has left, or a move to this group was cancelled.
        (false, _, MigrationPhase::Leaving) if at <= placement.epoch => NextStep::Forget { epoch: at },
        (
            false,
            _,
            MigrationPhase::Owned
            | MigrationPhase::Copied(_)
            | MigrationPhase::Departed(_)
            | MigrationPhase::Arriving(_)
            | MigrationPhase::Leaving
            | MigrationPhase::Gone
            | MigrationPhase::Yielded(_),
        ) => NextStep::Nothing,
    }
}

/// Returns the next action for a venue that was taken over from `group`, or `None` if no takeover applies.
fn step_after_takeover(group: GroupId, placement: Placement, standing: MigrationState) -> Option<NextStep> {
    let seizure = placement.unreconciled_takeover().filter(|seizure| seizure.from == group)?;
    let at = standing.epoch;
    let epoch = seizure.epoch;
    match standing.stage {
        // The venue may be in the middle of an abandoned move.
        MigrationPhase::Owned | MigrationPhase::Copied(_) | MigrationPhase::Departed(_) if at < epoch => {
            seizure.base.map(|base| NextStep::Yield { epoch, base })
        }
        MigrationPhase::Yielded(_) | MigrationPhase::Leaving | MigrationPhase::Gone if at == epoch => {
            Some(NextStep::Reconcile { epoch })
        }
        // The venue has moved back to this group since the takeover, so all conflicts were resolved. Only the
        // directory update is missing.
        MigrationPhase::Owned
        | MigrationPhase::Copied(_)
        | MigrationPhase::Departed(_)
        | MigrationPhase::Arriving(_)
        | MigrationPhase::Leaving
        | MigrationPhase::Gone
        | MigrationPhase::Yielded(_)
            if at > epoch =>
        {
            Some(NextStep::Reconcile { epoch })
        }
        MigrationPhase::Owned
        | MigrationPhase::Copied(_)
        | MigrationPhase::Departed(_)
        | MigrationPhase::Arriving(_)
        | MigrationPhase::Leaving
        | MigrationPhase::Gone
        | MigrationPhase::Yielded(_) => None,
    }
}

#[cfg(test)]
mod tests {
    use marquee_ledger::operations::migration::{DestinationProgress, Digest, SourceProgress};
    use marquee_ledger::store::command_log::ChainLink;
    use marquee_replication::NodeId;
    use marquee_state::directory::ForcedTakeover;

    use super::*;

    const LOCAL_GROUP: GroupId = GroupId(2);
    const OTHER_GROUP: GroupId = GroupId(3);

    fn placement_in(group: GroupId, epoch: u64, moving_to: Option<GroupId>) -> Placement {
        Placement { epoch, moving_to, ..Placement::initial(7, group) }
    }

    fn venue_state(epoch: u64, stage: MigrationPhase) -> MigrationState {
        MigrationState { epoch, stage }
    }

    #[test]
    fn next_step_follows_from_placement_and_stage() {
        let copying = SourceProgress { from: 0, attempt: 3, since: 9 };
        let arrival = DestinationProgress { attempt: 1, pieces: 0, through: 0, digest: Digest::default() };
        let moving = placement_in(LOCAL_GROUP, 4, Some(OTHER_GROUP));
        let go = NextStep::Move { epoch: 5, to: OTHER_GROUP };
        for (placement, standing, owed) in [
            (placement_in(LOCAL_GROUP, 4, None), venue_state(4, MigrationPhase::Owned), NextStep::Nothing),
            (
                placement_in(LOCAL_GROUP, 0, Some(OTHER_GROUP)),
                MigrationState::NEVER_MIGRATED,
                NextStep::Move { epoch: 1, to: OTHER_GROUP },
            ),
            (moving, venue_state(4, MigrationPhase::Owned), go),
            (moving, venue_state(5, MigrationPhase::Copied(copying)), go),
            (moving, venue_state(5, MigrationPhase::Departed(copying)), go),
            (moving, venue_state(5, MigrationPhase::Owned), NextStep::CallOff { epoch: 5, to: OTHER_GROUP }),
            // The local view of the directory lags behind the local ledger.
            (moving, venue_state(6, MigrationPhase::Owned), NextStep::Nothing),
            (moving, venue_state(6, MigrationPhase::Departed(copying)), NextStep::Nothing),
            (moving, venue_state(5, MigrationPhase::Leaving), NextStep::Nothing),
            (moving, venue_state(5, MigrationPhase::Gone), NextStep::Nothing),
            (
                placement_in(OTHER_GROUP, 5, None),
                venue_state(5, MigrationPhase::Departed(copying)),
                NextStep::Forget { epoch: 5 },
            ),
            (
                placement_in(OTHER_GROUP, 4, None),
                venue_state(5, MigrationPhase::Departed(copying)),
                NextStep::Nothing,
            ),
            (
                placement_in(OTHER_GROUP, 5, Some(LOCAL_GROUP)),
                venue_state(5, MigrationPhase::Leaving),
                NextStep::Forget { epoch: 5 },
            ),
            (
                placement_in(OTHER_GROUP, 5, Some(LOCAL_GROUP)),
                venue_state(6, MigrationPhase::Arriving(arrival)),
                NextStep::Nothing,
            ),
            (placement_in(OTHER_GROUP, 5, None), venue_state(5, MigrationPhase::Gone), NextStep::Nothing),
            (
                placement_in(OTHER_GROUP, 6, None),
                venue_state(6, MigrationPhase::Leaving),
                NextStep::Forget { epoch: 6 },
            ),
            (placement_in(OTHER_GROUP, 0, None), MigrationState::NEVER_MIGRATED, NextStep::Nothing),
        ] {
            assert_eq!(next_step(LOCAL_GROUP, placement, standing), owed, "{placement:?} {standing:?}");
        }
    }

    #[test]
    fn group_yields_and_reconciles_after_a_takeover() {
        let base = HandoverPoint { counter: 4, link: ChainLink { index: 9, now_ms: 9, hash: [9; 32] } };
        let seizure = |from, epoch| ForcedTakeover {
            from,
            by: NodeId(3),
            epoch,
            base: Some(base),
            is_overtaking: false,
        };
        let taken = |placement: Placement, from| Placement { seizure: Some(seizure(from, 5)), ..placement };
        let copying = SourceProgress { from: 0, attempt: 3, since: 9 };
        let arrival = DestinationProgress { attempt: 1, pieces: 0, through: 0, digest: Digest::default() };
        let lost = NextStep::Yield { epoch: 5, base };
        let settle = NextStep::Reconcile { epoch: 5 };
        let under_way = taken(placement_in(LOCAL_GROUP, 4, Some(OTHER_GROUP)), LOCAL_GROUP);
        let over = taken(placement_in(OTHER_GROUP, 5, None), LOCAL_GROUP);
        let back = taken(placement_in(LOCAL_GROUP, 6, None), LOCAL_GROUP);
        for (placement, standing, owed) in [
            // The group keeps selling until the takeover completes, and starts no move of its own.
            (under_way, MigrationState::NEVER_MIGRATED, NextStep::Nothing),
            (under_way, venue_state(4, MigrationPhase::Copied(copying)), NextStep::Nothing),
            (over, MigrationState::NEVER_MIGRATED, lost),
            (over, venue_state(4, MigrationPhase::Owned), lost),
            (over, venue_state(4, MigrationPhase::Copied(copying)), lost),
            // A move that the takeover aborted did not transfer ownership.
            (over, venue_state(4, MigrationPhase::Departed(copying)), lost),
            (over, venue_state(5, MigrationPhase::Yielded(base)), settle),
            (over, venue_state(5, MigrationPhase::Leaving), settle),
            (over, venue_state(5, MigrationPhase::Gone), settle),
            (back, venue_state(6, MigrationPhase::Owned), settle),
            (
                taken(placement_in(OTHER_GROUP, 5, Some(LOCAL_GROUP)), LOCAL_GROUP),
                venue_state(6, MigrationPhase::Arriving(arrival)),
                settle,
            ),
            // A takeover from another group needs no action here.
            (
                taken(placement_in(OTHER_GROUP, 5, None), OTHER_GROUP),
                MigrationState::NEVER_MIGRATED,
                NextStep::Nothing,
            ),
            (
                taken(placement_in(LOCAL_GROUP, 5, None), OTHER_GROUP),
                venue_state(5, MigrationPhase::Owned),
                NextStep::Nothing,
            ),
            (
                placement_in(OTHER_GROUP, 5, None),
                venue_state(5, MigrationPhase::Yielded(base)),
                NextStep::Nothing,
            ),
        ] {
            assert_eq!(next_step(LOCAL_GROUP, placement, standing), owed, "{placement:?} {standing:?}");
        }
    }
}
