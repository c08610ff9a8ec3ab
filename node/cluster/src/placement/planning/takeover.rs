//! Plans the takeover of venues from a solo group.

use std::collections::BTreeMap;

use marquee_replication::{GroupId, NodeId};
use marquee_state::directory::{GroupKind, GroupRecord};

use super::{ClusterPlanner, Plan, PlanError, PlanStep, PlanWarning};

/// The log position of a node's replica.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ReplicaPosition {
    /// Index of the last ledger entry.
    pub index: u64,
    /// Time of that entry, in Unix milliseconds.
    pub at_ms: u64,
}

/// The positions of a group's reachable replicas, by node.
pub type ReplicaPositions = BTreeMap<NodeId, ReplicaPosition>;

/// The group and node that take over a venue.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct TakeoverTarget {
    /// The new owner.
    pub to: GroupId,
    /// The node whose replica supplies the data.
    pub by: NodeId,
}

impl ClusterPlanner<'_> {
    /// Plans taking a venue over from its solo group, using node `wanted` or else the most up-to-date
    /// replica. Returns no successor if the takeover is already in progress or complete.
    ///
    /// # Errors
    /// If a takeover is unnecessary or impossible.
    pub fn promote(
        &self,
        venue: u32,
        wanted: Option<NodeId>,
        copies: &ReplicaPositions,
    ) -> Result<(Plan, Option<TakeoverTarget>), PlanError> {
        let placement = self.view.placements().get(&venue).ok_or(PlanError::UnknownVenue)?;
        let group = self.view.groups().get(&placement.group).ok_or(PlanError::UnknownGroup)?;
        let under_way = placement.takeover_in_progress();
        let is_so = match (under_way, placement.unreconciled_takeover()) {
            (Some(seizure), _) => wanted.is_none_or(|wanted| wanted == seizure.by),
            (None, Some(_)) => group.kind == GroupKind::Shared,
            (None, None) => false,
        };
        if is_so {
            return Ok((Plan { steps: Vec::new(), warnings: vec![PlanWarning::AlreadySo] }, None));
        }
        if group.kind == GroupKind::Shared {
            return Err(PlanError::NotSolo(group.id));
        }
        if placement.unreconciled_takeover().is_some() {
            return Err(PlanError::InConflict(venue));
        }
        if self.alive.contains(&group.preferred) {
            return Err(PlanError::HomeAlive { group: group.id, home: group.preferred });
        }
        let (succession, copy) = self.select_successor(group, placement.moving_to, wanted, copies)?;
        let TakeoverTarget { to, by } = succession;
        let steps = vec![PlanStep::Seizes { venue, from: group.id, to, by }];
        let mut warnings = vec![PlanWarning::Loss { group: group.id, copy }];
        let best = copies.iter().max_by_key(|(_node, copy)| copy.index);
        if let Some((best, state)) = best.filter(|(_node, best)| best.index > copy.index) {
            warnings.push(PlanWarning::BetterCopy { on: *best, entries: state.index - copy.index });
        }
        if !self.homes.contains_key(&to) {
            warnings.push(PlanWarning::NobodyHome { group: to });
        }
        Ok((Plan { steps, warnings }, Some(succession)))
    }

    /// Selects the successor, and returns it with its replica's position.
    fn select_successor(
        &self,
        group: &GroupRecord,
        moving_to: Option<GroupId>,
        wanted: Option<NodeId>,
        copies: &ReplicaPositions,
    ) -> Result<(TakeoverTarget, ReplicaPosition), PlanError> {
        let is_copy = |node: &NodeId| group.replicas.contains(node) && *node != group.preferred;
        // Prefer the destination of an interrupted move, which may already have some or all of the data.
        let heir = |node: NodeId| moving_to.or_else(|| self.shared_group_founded_by(node));
        let candidates = copies.iter().filter(|(node, _copy)| is_copy(node)).filter_map(|(node, copy)| {
            let to = heir(*node)?;
            wanted.is_none_or(|wanted| wanted == *node).then_some((TakeoverTarget { to, by: *node }, *copy))
        });
        // Break ties by the order in the directory.
        let order = |node: &NodeId| group.replicas.iter().position(|replica| replica == node);
        let best = candidates
            .max_by_key(|(succession, copy)| (copy.index, std::cmp::Reverse(order(&succession.by))));
        best.ok_or(match wanted {
            Some(node) => PlanError::InvalidSuccessor { group: group.id, node },
            None => PlanError::NoCopy(group.id),
        })
    }

    /// Returns the group that a node founded, if it is a shared group.
    fn shared_group_founded_by(&self, node: NodeId) -> Option<GroupId> {
        let own = self.view.groups().get(&GroupId(node.0))?;
        (own.kind == GroupKind::Shared).then_some(own.id)
    }
}
