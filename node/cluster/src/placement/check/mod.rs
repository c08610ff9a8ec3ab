//! The invariant across groups: each venue and each account shard is in exactly one group, the one that the
//! directory names.
//!
//! [`check_placements`] is the only implementation. The cluster status runs it on the leaders' states, a
//! backup on the snapshots that it is about to copy, and a restore on the restored groups. It accepts every
//! intermediate state from which a [venue move](crate::migration) or [shard move](crate::placement::shard_moves) can
//! resume.

#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::time::Duration;

use futures_util::{StreamExt, stream};
use marquee_ledger::FatalError;
use marquee_ledger::operations::migration::{MigrationPhase, MigrationState};
use marquee_ledger::store::read::Reader;
use marquee_replication::{GroupId, NodeId};
use marquee_state::directory::{self, Change, DIRECTORY_GROUP, Placement, ShardMap};
use marquee_state::shards::{ShardPhase, ShardState, ShardStates};
use marquee_state::{accounts, catalog};
use redb::ReadTransaction;
use serde::{Deserialize, Serialize};

use crate::context::NodeContext;
use crate::queries::ReadQuery;
use crate::remote_query;
use crate::replica::{Failure, Replica, Snapshot};

/// Number of a group's newest accounts that a running node examines. Accounts are not indexed by shard.
pub const ACCOUNT_SAMPLE_SIZE: usize = 1_000;
/// Timeout for a leader's holdings.
const QUERY_TIMEOUT: Duration = Duration::from_secs(2);
const MAX_CONCURRENT_QUERIES: usize = 64;

/// The venues and account shards that one group has data for.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct GroupHoldings {
    /// The state of each venue that the group has or had, by venue number.
    pub venues: BTreeMap<u32, MigrationState>,
    /// The shards that contain one of the examined accounts.
    pub shards: BTreeSet<u32>,
    /// The state of each account shard that has moved in or out of the group.
    pub shard_states: BTreeMap<u32, ShardState>,
    /// The directory, which only [`DIRECTORY_GROUP`] has.
    pub directory: Option<Assignments>,
}

/// The directory's assignment of replicas to nodes, and of venues and account shards to groups.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Assignments {
    /// The nodes that should hold each group's replicas. The map is empty on a standalone node, and
    /// a group that was written off has no nodes.
    pub replicas: BTreeMap<GroupId, Vec<NodeId>>,
    /// Placements by venue number.
    pub placements: BTreeMap<u32, Placement>,
    /// The owner of each account shard.
    pub shards: ShardMap,
}

/// A disagreement between the directory and a group's data.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PlacementProblem {
    /// The venue's assigned group does not have it, so it cannot sell.
    VenueMissing {
        /// The venue's number.
        venue: u32,
        /// The group that the directory names.
        assigned: GroupId,
    },
    /// A group other than the assigned one considers the venue its own.
    VenueMisplaced {
        /// The venue's number.
        venue: u32,
        /// The group that the directory names.
        assigned: GroupId,
        /// The group that has the venue.
        found: GroupId,
    },
    /// The groups' copies of a shard are at steps of a move that contradict the directory.
    ShardIncomplete {
        /// The shard's number.
        shard: u32,
        /// The group that the directory names.
        assigned: GroupId,
    },
    /// A group has accounts of another group's shard, and their owners cannot sign in.
    ShardMisplaced {
        /// The shard's number.
        shard: u32,
        /// The group that the directory names.
        assigned: GroupId,
        /// The group that has the accounts.
        found: GroupId,
    },
}

impl fmt::Display for PlacementProblem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::VenueMissing { venue, assigned } => {
                write!(f, "the directory assigns venue {venue} to {assigned}, which does not have it")
            }
            Self::VenueMisplaced { venue, assigned, found } => {
                write!(f, "the directory assigns venue {venue} to {assigned}, but {found} sells it")
            }
            Self::ShardIncomplete { shard, assigned } => {
                write!(
                    f,
                    "the directory assigns account shard {shard} to {assigned}, but the groups are at other steps of its move"
                )
            }
            Self::ShardMisplaced { shard, assigned, found } => {
                write!(
                    f,
                    "the directory assigns account shard {shard} to {assigned}, but {found} has its accounts"
                )
            }
        }
    }
}

impl GroupHoldings {
    fn shard_state(&self, shard: u32) -> ShardState {
        self.shard_states.get(&shard).copied().unwrap_or_default()
    }

    /// Reads a group's holdings, examining its newest `accounts_max` accounts.
    ///
    /// # Errors
    /// If reading the state fails.
    pub fn read(state: &ReadTransaction, group: GroupId, accounts_max: usize) -> Result<Self, FatalError> {
        let namespace = group.table_prefix();
        let mut venues = Reader::open(state, &namespace)?.migration_states()?;
        for venue in catalog::Snapshot::new(state, &namespace).venue_numbers()? {
            venues.entry(venue).or_insert(MigrationState::NEVER_MIGRATED);
        }
        let shards = accounts::Snapshot::new(state, &namespace).shards(accounts_max)?;
        let directory = (group == DIRECTORY_GROUP).then(|| Assignments::read(state)).transpose()?;
        let shard_states = ShardStates::read(state, &namespace)?.0;
        Ok(Self { venues, shards, shard_states, directory })
    }
}

impl Assignments {
    fn read(state: &ReadTransaction) -> Result<Self, FatalError> {
        let mut all = Self::default();
        for change in directory::Snapshot::new(state, &DIRECTORY_GROUP.table_prefix()).all_as_changes()? {
            match change {
                Change::Group(group) => _ = all.replicas.insert(group.id, group.replicas.clone()),
                Change::Placement(placement) => _ = all.placements.insert(placement.venue, placement),
                Change::Shards(shards) => all.shards = ShardMap::clone(&shards),
                Change::Node(_)
                | Change::Office(_)
                | Change::EdgeCredential(_)
                | Change::SigningKey(_)
                | Change::Rules(_)
                | Change::Retired(_) => {}
            }
        }
        Ok(all)
    }

    /// Returns a venue's placement. A venue without one belongs to the directory's group.
    #[must_use]
    pub fn placement(&self, venue: u32) -> Placement {
        self.placements.get(&venue).copied().unwrap_or(Placement::initial(venue, DIRECTORY_GROUP))
    }
}

/// Returns the directory among the holdings of several groups, if it is there.
#[must_use]
pub fn directory_of(groups: &BTreeMap<GroupId, GroupHoldings>) -> Option<&Assignments> {
    groups.get(&DIRECTORY_GROUP)?.directory.as_ref()
}

/// Compares the groups' holdings with the directory. Nothing is assumed about a group that is not in
/// `groups`, so the result is empty without the directory's group.
#[must_use]
pub fn check_placements(groups: &BTreeMap<GroupId, GroupHoldings>) -> Vec<PlacementProblem> {
    let Some(directory) = directory_of(groups) else { return Vec::new() };
    let mut problems = Vec::new();
    for placement in directory.placements.values() {
        if groups.get(&placement.group).is_some_and(|assigned| !has_venue(assigned, *placement)) {
            let venue = placement.venue;
            let assigned = placement.group;
            problems.push(PlacementProblem::VenueMissing { venue, assigned });
        }
    }
    for (&found, holdings) in groups {
        for (&venue, state) in holdings.venues.iter().filter(|(_venue, state)| state.is_selling()) {
            let placement = directory.placement(venue);
            if !may_sell(groups, placement, found, *state) {
                problems.push(PlacementProblem::VenueMisplaced { venue, assigned: placement.group, found });
            }
        }
        for &shard in &holdings.shards {
            let assigned = directory.shards.group(shard);
            // The rows of a shard in any other phase belong to a move.
            if assigned != found && holdings.shard_state(shard).phase == ShardPhase::Serving {
                problems.push(PlacementProblem::ShardMisplaced { shard, assigned, found });
            }
        }
    }
    for shard in
        (0..directory::SHARD_COUNT).filter(|shard| !can_serve_shard(groups, &directory.shards, *shard))
    {
        problems.push(PlacementProblem::ShardIncomplete { shard, assigned: directory.shards.group(shard) });
    }
    problems
}

/// Returns whether the assigned group has the shard's latest complete copy, and the directory knows all its moves.
pub(crate) fn can_serve_shard(groups: &BTreeMap<GroupId, GroupHoldings>, map: &ShardMap, shard: u32) -> bool {
    if groups.values().any(|holdings| holdings.shard_state(shard).epoch > map.epoch) {
        return false;
    }
    let assigned = map.group(shard);
    let Some(state) = groups.get(&assigned).map(|holdings| holdings.shard_state(shard)) else { return true };
    match state.phase {
        ShardPhase::Serving | ShardPhase::Draining | ShardPhase::Frozen | ShardPhase::Received => {
            state.epoch >= map.arrival(shard)
        }
        // After a write-off, the directory's group starts the shard again without data.
        ShardPhase::Receiving | ShardPhase::Deleting | ShardPhase::Absent => {
            assigned == DIRECTORY_GROUP && map.move_at(state.epoch).is_none()
        }
    }
}

/// Returns whether the assigned group sells the venue, or has frozen it for the move in progress.
fn has_venue(assigned: &GroupHoldings, placement: Placement) -> bool {
    // A venue is placed before it is created, and its placement outlives its deletion.
    let Some(state) = assigned.venues.get(&placement.venue) else { return placement.epoch == 0 };
    let is_being_taken_back = state.epoch + 1 == placement.epoch
        && placement.seizure.is_some_and(|takeover| takeover.epoch == placement.epoch);
    let is_frozen = matches!(state.stage, MigrationPhase::Departed(_))
        && (is_being_taken_back
            || placement.takeover_in_progress().is_some()
            || (placement.moving_to.is_some() && state.epoch == placement.epoch + 1));
    state.is_selling() || is_frozen
}

fn may_sell(
    groups: &BTreeMap<GroupId, GroupHoldings>,
    placement: Placement,
    group: GroupId,
    state: MigrationState,
) -> bool {
    // After a forced takeover, the former owner sells until it learns of it. The conflict list covers that.
    if group == placement.group || placement.seizure.is_some_and(|takeover| takeover.from == group) {
        return true;
    }
    // The destination of a move starts selling before the directory is updated.
    let source = groups.get(&placement.group).and_then(|source| source.venues.get(&placement.venue));
    let has_source_stopped =
        placement.takeover_in_progress().is_some() || source.is_none_or(|source| !source.is_selling());
    placement.moving_to == Some(group) && state.epoch == placement.epoch + 1 && has_source_stopped
}

/// Fetches a group's [`GroupHoldings`].
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct HoldingsQuery;

remote_query!(Holdings(HoldingsQuery) -> Holdings);

impl ReadQuery for HoldingsQuery {
    type Answer = Box<GroupHoldings>;

    const READS_MANY: bool = true;

    fn read(self, replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        Ok(Box::new(GroupHoldings::read(state.transaction(), replica.id(), ACCOUNT_SAMPLE_SIZE)?))
    }
}

/// Checks the leaders of `groups` in a running cluster, skipping those that do not respond. The leaders are
/// read at slightly different times, so a problem counts only if a second pass finds it too.
pub async fn check_running_cluster(context: &NodeContext, groups: &[GroupId]) -> Vec<PlacementProblem> {
    let mut problems = check_placements(&fetch_holdings(context, groups).await);
    if !problems.is_empty() {
        let again = check_placements(&fetch_holdings(context, groups).await);
        problems.retain(|problem| again.contains(problem));
    }
    problems
}

async fn fetch_holdings(context: &NodeContext, groups: &[GroupId]) -> BTreeMap<GroupId, GroupHoldings> {
    let fetch = |group: GroupId| async move {
        let fetched = tokio::time::timeout(QUERY_TIMEOUT, context.query(group, HoldingsQuery)).await;
        Some((group, *fetched.ok()?.ok()?))
    };
    let others: Vec<GroupId> = groups.iter().copied().filter(|group| *group != DIRECTORY_GROUP).collect();
    let mut all: Vec<_> =
        stream::iter(others).map(fetch).buffer_unordered(MAX_CONCURRENT_QUERIES).collect().await;
    // The directory assigns a venue or shard before its group stores it, so read the directory last.
    if groups.contains(&DIRECTORY_GROUP) {
        all.push(fetch(DIRECTORY_GROUP).await);
    }
    all.into_iter().flatten().collect()
}
