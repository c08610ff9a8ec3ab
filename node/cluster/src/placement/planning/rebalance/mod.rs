//! Plans `marquee cluster rebalance`: the fewest moves that even out account shards and venues, followed by the
//! retirement of the groups of removed nodes.
//!
//! Shards are balanced across the cluster, and venues within each region, both by count. Box offices and the groups
//! of drained nodes neither give nor receive. The plan depends only on its arguments and stores no progress, so an
//! interrupted run continues with a new plan.

#[cfg(test)]
mod tests;

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use marquee_replication::GroupId;
use marquee_state::directory::{DIRECTORY_GROUP, DirectoryView, GroupKind, NodeStatus, SHARD_COUNT};

/// The smallest difference between two groups' counts for which the status suggests rebalancing.
const NOTABLE_DIFFERENCE_MIN: usize = 4;

/// The move of one account shard or venue.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Move {
    /// The number of the shard or venue.
    pub number: u32,
    /// The source group.
    pub from: GroupId,
    /// The destination group.
    pub to: GroupId,
}

/// The steps of a rebalance, in the order of the fields.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct RebalancePlan {
    /// The account shards to move.
    pub shards: Vec<Move>,
    /// The venues to move.
    pub venues: Vec<Move>,
    /// The groups that are empty after these moves and those in progress.
    pub retirements: Vec<GroupId>,
    /// The groups of removed nodes that cannot be emptied.
    pub blocked: BTreeMap<GroupId, Obstacle>,
}

/// The reason why a removed node's group cannot be emptied.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Obstacle {
    /// This venue must not move now.
    VenuePinned(u32),
    /// The region has no other group for this venue.
    NoGroupInRegion(u32),
    /// All other groups belong to drained nodes or box offices.
    NoGroupForShards,
}

impl fmt::Display for Obstacle {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::VenuePinned(venue) => {
                write!(f, "venue {venue} cannot move now, or has an unfinished move or takeover")
            }
            Self::NoGroupInRegion(venue) => write!(
                f,
                "no active node in its region can take venue {venue}; add one, or use `marquee cluster move {venue} --to NODE`"
            ),
            Self::NoGroupForShards => f.write_str("no active node can take its account shards"),
        }
    }
}

/// Plans a rebalance that leaves the `pinned` venues where they are.
#[must_use]
pub fn plan_rebalance(view: &DirectoryView, pinned: &BTreeSet<u32>) -> RebalancePlan {
    plan_constrained(view, &Constraints { pinned_venues: pinned.clone(), ..Constraints::default() })
}

#[derive(Default)]
pub(super) struct Constraints {
    pub(super) pinned_venues: BTreeSet<u32>,
    pub(super) pinned_shards: BTreeSet<u32>,
    /// The groups that take no part, unless they are to be emptied.
    pub(super) excluded: BTreeSet<GroupId>,
    /// Among equally empty groups, the newest of these receives first.
    pub(super) favored: BTreeSet<GroupId>,
}

pub(super) fn plan_constrained(view: &DirectoryView, constraints: &Constraints) -> RebalancePlan {
    let Pools { shards, venues, retiring, mut blocked } = Pools::collect(view, constraints);
    let mut plan = RebalancePlan::default();
    blocked.extend(shards.stranded().map(|(_shard, group)| (group, Obstacle::NoGroupForShards)));
    plan.shards = shards.balance(&constraints.favored);
    for pool in venues.into_values() {
        blocked.extend(pool.stranded().map(|(venue, group)| (group, Obstacle::NoGroupInRegion(venue))));
        plan.venues.extend(pool.balance(&constraints.favored));
    }
    blocked.retain(|group, _obstacle| retiring.contains(group));
    plan.retirements = retiring.into_iter().filter(|group| !blocked.contains_key(group)).collect();
    plan.blocked = blocked;
    plan
}

/// Returns whether the status should suggest a rebalance: a removed node still has its group, or a group has more
/// than twice or less than half its share. Smaller differences are not worth an operator's attention.
#[must_use]
pub fn is_rebalance_advisable(view: &DirectoryView) -> bool {
    if view.members().count() < 2 {
        return false;
    }
    let pools = Pools::collect(view, &Constraints::default());
    !pools.retiring.is_empty() || pools.shards.is_skewed() || pools.venues.values().any(Pool::is_skewed)
}

/// The directory's assignments, divided into sets that are balanced separately.
#[derive(Default)]
struct Pools<'v> {
    shards: Pool,
    /// By region.
    venues: BTreeMap<&'v str, Pool>,
    retiring: BTreeSet<GroupId>,
    blocked: BTreeMap<GroupId, Obstacle>,
}

impl<'v> Pools<'v> {
    fn collect(view: &'v DirectoryView, constraints: &Constraints) -> Self {
        let mut emptying = BTreeSet::new();
        let mut pools = Self::default();
        for group in view.groups().values().filter(|group| group.kind == GroupKind::Shared) {
            let Some(founder) = view.founder(group.id) else { continue };
            match founder.status {
                NodeStatus::Draining => {}
                _ if group.id != DIRECTORY_GROUP && view.is_founder_gone(group.id) => {
                    emptying.insert(group.id);
                    pools.retiring.extend((founder.status == NodeStatus::Removed).then_some(group.id));
                }
                _ if constraints.excluded.contains(&group.id) => {}
                NodeStatus::Active | NodeStatus::Removed => {
                    pools.shards.loads.insert(group.id, Load::default());
                    let pool = pools.venues.entry(founder.facts.region.as_str()).or_default();
                    pool.loads.insert(group.id, Load::default());
                }
            }
        }
        for shard in 0..SHARD_COUNT {
            let group = view.group_of_shard(shard);
            let is_movable = !constraints.pinned_shards.contains(&shard);
            if emptying.contains(&group) && is_movable {
                pools.shards.evacuees.push((shard, group));
            } else {
                pools.shards.add(shard, group, is_movable);
            }
        }
        for placement in view.placements().values() {
            // A move in progress finishes by itself, so the venue counts for its destination.
            let venue = placement.venue;
            let group = placement.moving_to.unwrap_or(placement.group);
            let Some(region) = view.region_of_group(group) else { continue };
            let is_movable = placement.moving_to.is_none()
                && placement.seizure.is_none()
                && !constraints.pinned_venues.contains(&venue);
            let pool = pools.venues.entry(region).or_default();
            match (emptying.contains(&group), is_movable) {
                (true, true) => pool.evacuees.push((venue, group)),
                (true, false) => _ = pools.blocked.insert(group, Obstacle::VenuePinned(venue)),
                (false, _) => pool.add(venue, group, is_movable),
            }
        }
        pools
    }
}

/// Shards or venues, with the groups among which they may move.
#[derive(Default)]
struct Pool {
    loads: BTreeMap<GroupId, Load>,
    /// The items that must leave a group whose founder is gone.
    evacuees: Vec<(u32, GroupId)>,
}

#[derive(Default)]
struct Load {
    count: usize,
    movable: Vec<u32>,
}

impl Pool {
    /// Counts an item, unless its group takes no part in the rebalance.
    fn add(&mut self, number: u32, group: GroupId, is_movable: bool) {
        if let Some(load) = self.loads.get_mut(&group) {
            load.count += 1;
            load.movable.extend(is_movable.then_some(number));
        }
    }

    /// Iterates over the evacuees if no group can take them.
    fn stranded(&self) -> impl Iterator<Item = (u32, GroupId)> {
        self.evacuees.iter().copied().filter(move |_evacuee| self.loads.is_empty())
    }

    fn is_skewed(&self) -> bool {
        let counts = || self.loads.values().map(|load| load.count);
        let least = counts().min().unwrap_or(0);
        let most = counts().max().unwrap_or(0);
        let total = counts().sum::<usize>();
        let groups = self.loads.len();
        most - least >= NOTABLE_DIFFERENCE_MIN && (2 * least * groups < total || most * groups > 2 * total)
    }

    /// Moves the evacuees, and then items of the fullest group, to the emptiest group. No group both gives and
    /// receives, so no shorter sequence reaches an even distribution.
    fn balance(mut self, favored: &BTreeSet<GroupId>) -> Vec<Move> {
        let mut moves = Vec::new();
        while let Some((count, _rank, to)) = self
            .loads
            .iter()
            .map(|(group, load)| (load.count, Reverse(favored.get(group).copied()), *group))
            .min()
        {
            let Some((number, from)) = self.evacuees.pop().or_else(|| self.take_from_fullest(count + 2))
            else {
                break;
            };
            self.add(number, to, false);
            moves.push(Move { number, from, to });
        }
        moves
    }

    /// Removes a movable item from the fullest group that has one and has at least `count_min` items.
    fn take_from_fullest(&mut self, count_min: usize) -> Option<(u32, GroupId)> {
        let donors = self
            .loads
            .iter_mut()
            .filter(|(_group, load)| load.count >= count_min && !load.movable.is_empty());
        let (group, load) = donors.min_by_key(|(_group, load)| Reverse(load.count))?;
        load.count -= 1;
        Some((load.movable.pop()?, *group))
    }
}
