//! Completes or undoes the venue moves that are in progress in restored groups.
//!
//! The groups' copies are from different moments, so a move may be at different stages in the source, the
//! destination and the directory. The complete copy with the highest epoch is the venue's latest state. Its
//! group becomes the owner, the other copies are deleted, and the directory follows. All of this uses the steps
//! of an ordinary move, so the journals record it.

use std::collections::BTreeMap;

use bytes::Bytes;
use marquee_ledger::operations::migration::{
    HandoverPoint, MigrationAction, MigrationPhase, MigrationState, MigrationStep,
};
use marquee_replication::GroupId;
use marquee_state::directory::{self, DIRECTORY_GROUP, Directory, Placement};
use marquee_state::machine::{Answer, RegisteredComponent};

use super::batch::Batch;
use super::coordinator::{DELETE_BATCH_SIZE, encode_migration_step, extract_row_count, extract_venue_state};
use crate::placement::check::{GroupHoldings, directory_of};

/// Leaves each venue in one group, with no move in progress, and returns the owner of each venue that needed a
/// change. `apply` applies an encoded command to a group.
///
/// A venue is left as it is if it has no usable copy, or if a forced takeover is unfinished. Run
/// [`check_placements`](crate::placement::check::check_placements) afterward.
///
/// # Errors
/// The first error of `apply`.
pub fn resolve_moves<E>(
    groups: &BTreeMap<GroupId, GroupHoldings>,
    apply: &mut dyn FnMut(GroupId, Bytes) -> Result<Answer, E>,
) -> Result<BTreeMap<u32, GroupId>, E> {
    let mut owners = BTreeMap::new();
    let Some(directory) = directory_of(groups) else { return Ok(owners) };
    for placement in directory.placements.values().filter(|placement| placement.seizure.is_none()) {
        let states: Vec<(GroupId, MigrationState)> = groups
            .iter()
            .filter_map(|(group, holdings)| Some((*group, *holdings.venues.get(&placement.venue)?)))
            .collect();
        let Some(owner) = choose_owner(*placement, &states) else { continue };
        let mut resolver = VenueResolver { venue: placement.venue, apply: &mut *apply, has_changed: false };
        for &(group, state) in &states {
            match group == owner {
                true => resolver.resume_sales(group, state)?,
                false => resolver.delete_copy(group, state)?,
            }
        }
        resolver.update_directory(*placement, owner, &states)?;
        if resolver.has_changed {
            owners.insert(placement.venue, owner);
        }
    }
    Ok(owners)
}

/// The directory's decision about a venue of a [re-enrolled](crate::box_office::reenrollment) box office.
#[derive(Clone, Copy)]
pub(crate) enum VenueFate {
    Own { epoch: u64 },
    Yield { epoch: u64, base: HandoverPoint },
    Delete,
}

/// Carries out that decision in a group that has not started yet.
pub(crate) fn align_venue<E>(
    group: GroupId,
    venue: u32,
    state: MigrationState,
    fate: VenueFate,
    apply: &mut dyn FnMut(GroupId, Bytes) -> Result<Answer, E>,
) -> Result<(), E> {
    let mut resolver = VenueResolver { venue, apply, has_changed: false };
    match fate {
        VenueFate::Own { epoch } => {
            resolver.resume_sales(group, state)?;
            resolver.raise_epoch(group, epoch)
        }
        VenueFate::Yield { epoch, base } => {
            resolver.step(group, epoch, MigrationAction::Yield { base }).map(drop)
        }
        VenueFate::Delete => resolver.delete_copy(group, state),
    }
}

/// Returns the group with the venue's latest complete copy, unless that copy is a leftover from before a move
/// that it knows nothing about.
fn choose_owner(placement: Placement, states: &[(GroupId, MigrationState)]) -> Option<GroupId> {
    let latest = states.iter().filter_map(|(_group, state)| state.ownership_epoch()).max()?;
    let mut copies = states.iter().filter(|(_group, state)| state.ownership_epoch() == Some(latest));
    let (&(group, state), None) = (copies.next()?, copies.next()) else { return None };
    (group == placement.group || state.epoch >= placement.epoch).then_some(group)
}

/// Applies the steps for one venue. A rejected step is skipped, and the check that follows reports the result.
struct VenueResolver<'a, E> {
    venue: u32,
    apply: &'a mut dyn FnMut(GroupId, Bytes) -> Result<Answer, E>,
    has_changed: bool,
}

impl<E> VenueResolver<'_, E> {
    fn resume_sales(&mut self, group: GroupId, state: MigrationState) -> Result<(), E> {
        if state.stage != MigrationPhase::Owned {
            self.step(group, state.epoch, MigrationAction::Stay)?;
        }
        Ok(())
    }

    /// A canceled move raises the epoch and changes nothing else.
    fn raise_epoch(&mut self, group: GroupId, epoch: u64) -> Result<(), E> {
        self.step(group, epoch, MigrationAction::Prepare)?;
        self.step(group, epoch, MigrationAction::Stay).map(drop)
    }

    fn delete_copy(&mut self, group: GroupId, state: MigrationState) -> Result<(), E> {
        let limit = DELETE_BATCH_SIZE;
        let mut epoch = state.epoch;
        let delete = match state.stage {
            MigrationPhase::Arriving(_) => MigrationAction::Discard { limit },
            MigrationPhase::Departed(_) => MigrationAction::Forget { limit },
            MigrationPhase::Owned | MigrationPhase::Copied(_) => {
                // Only a frozen venue can be deleted.
                epoch += u64::from(state.stage == MigrationPhase::Owned);
                let prepared = extract_venue_state(self.step(group, epoch, MigrationAction::Prepare)?);
                let Ok(MigrationState { stage: MigrationPhase::Copied(progress), .. }) = prepared else {
                    return Ok(());
                };
                self.step(group, epoch, MigrationAction::Depart { attempt: progress.attempt })?;
                MigrationAction::Forget { limit }
            }
            // The group's leader finishes a deletion by itself.
            MigrationPhase::Leaving | MigrationPhase::Gone | MigrationPhase::Yielded(_) => return Ok(()),
        };
        while extract_row_count(self.step(group, epoch, delete.clone())?).is_ok_and(|count| count == limit) {}
        Ok(())
    }

    /// Places the venue in `owner`, at an epoch that no group is ahead of. Each finished or aborted move
    /// advances the epoch by one.
    fn update_directory(
        &mut self,
        mut placement: Placement,
        owner: GroupId,
        states: &[(GroupId, MigrationState)],
    ) -> Result<(), E> {
        let venue = self.venue;
        let epoch_min = states.iter().map(|(_group, state)| state.epoch).max().unwrap_or(0);
        let other = states.iter().map(|(group, _state)| *group).find(|group| *group != owner);
        while placement.moving_to.is_some() || placement.group != owner || placement.epoch < epoch_min {
            let next = if placement.group == owner { other.unwrap_or(DIRECTORY_GROUP) } else { owner };
            let to = placement.moving_to.unwrap_or(next);
            let epoch = placement.epoch + 1;
            let end = match to == owner {
                true => directory::Command::FinishMove { venue, epoch, to },
                false => directory::Command::AbortMove { venue, epoch },
            };
            if !self.submit(directory::Command::BeginMove { venue, to })? || !self.submit(end)? {
                break;
            }
            let group = if to == owner { owner } else { placement.group };
            placement = Placement { group, epoch, moving_to: None, ..placement };
        }
        // A promotion takes a gap of two epochs for a replica that missed the venue's departure and return.
        if placement.group == owner
            && states
                .iter()
                .any(|(group, state)| *group == owner && placement.epoch.saturating_sub(state.epoch) >= 2)
        {
            self.raise_epoch(owner, placement.epoch)?;
        }
        Ok(())
    }

    fn step(&mut self, group: GroupId, epoch: u64, act: MigrationAction) -> Result<Answer, E> {
        self.has_changed = true;
        let step = MigrationStep { venue: self.venue, epoch, act };
        (self.apply)(group, encode_migration_step(step, Batch::default(), None))
    }

    /// Returns whether the directory accepted the command.
    fn submit(&mut self, command: directory::Command) -> Result<bool, E> {
        let answer = (self.apply)(DIRECTORY_GROUP, Directory::command(None, command).encode())?;
        let is_accepted = matches!(Directory::decision(answer), Ok(Ok(_)));
        self.has_changed |= is_accepted;
        Ok(is_accepted)
    }
}
