//! Spreads replicas, account shards and venues after a node has joined or returned, one move at a time.
//!
//! Every move narrows a difference of at least two or empties the group of a lost node, so balancing ends. It does
//! not start again until the next node arrives.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::time::Duration;

use marquee_replication::{GroupId, NodeId};
use marquee_state::directory::{DIRECTORY_GROUP, GroupKind, GroupRecord, Placement};

use super::{RepairPlan, RepairPlanner, Wait, exchange};
use crate::placement::planning::rebalance::{Constraints, Move, plan_constrained};
use crate::placement::rules::permits_replica;
use crate::placement::self_repair::state::{MoveReason, ReplicaReason, Step};

impl RepairPlanner<'_> {
    pub(super) fn plan_balancing(&self, plan: &mut RepairPlan) {
        let mut usable = self.regional_nodes();
        usable.retain(|node| self.is_usable(*node));
        let new_nodes = &usable - &self.state.balanced;
        if new_nodes.is_empty() || usable.len() < 2 {
            return;
        }
        let waits = self.balancing_obstacles();
        if !waits.is_empty() {
            plan.waits.extend(waits);
            return;
        }
        let mut busy_nodes = BTreeSet::<NodeId>::new();
        let mut rooms = Vec::new();
        for group in self.shared_groups() {
            if let Some(venue) = self.groups.get(&group.id).and_then(|observed| observed.busy_venue) {
                busy_nodes.extend(&group.replicas);
                rooms.push(Wait::WaitingRoom { venue });
            }
        }
        let next_move = |avoided: &BTreeSet<NodeId>| {
            self.next_replica_move(&usable, avoided).or_else(|| self.next_data_move(&new_nodes, avoided))
        };
        if let Some(step) = next_move(&busy_nodes) {
            plan.steps.push(step);
        } else if next_move(&BTreeSet::new()).is_some() {
            plan.waits.extend(rooms);
        } else {
            plan.steps.push(Step::FinishBalancing { nodes: new_nodes });
        }
    }

    fn has_replica_on(&self, group: GroupId, nodes: &BTreeSet<NodeId>) -> bool {
        self.view.replicas(group).iter().any(|node| nodes.contains(node))
    }

    fn balancing_obstacles(&self) -> Vec<Wait> {
        let mut unstable = self.regional_nodes();
        unstable.retain(|node| !self.is_stable(*node) && !self.is_dead(*node));
        if !unstable.is_empty() {
            return unstable.into_iter().map(Wait::NodeUnstable).collect();
        }
        if self.is_move_in_progress() {
            return vec![Wait::MoveInProgress];
        }
        if self.has_move_just_failed() {
            return vec![Wait::MoveFailed];
        }
        let obstacle = |group: &GroupRecord| match self.observe_settled(group) {
            Err(wait) => Some(wait),
            Ok(observed) if observed.is_upgrading => Some(Wait::GroupChanging(group.id)),
            Ok(observed) => observed.has_paused_sales.then_some(Wait::SalesPaused(group.id)),
        };
        self.shared_groups().filter_map(obstacle).collect()
    }

    /// Ignores moves from and to box offices, which last for as long as the box office is offline.
    fn is_move_in_progress(&self) -> bool {
        let is_shared = |group: GroupId| self.is_regional(NodeId(group.0));
        let is_moving =
            |placement: &Placement| placement.moving_to.is_some_and(is_shared) && is_shared(placement.group);
        self.view.shards().moving.is_some() || self.view.placements().values().any(is_moving)
    }

    /// Every attempt pauses writes to the shard or venue, so a canceled move is not retried at once.
    fn has_move_just_failed(&self) -> bool {
        let Some(last) = self.state.decisions.back() else { return false };
        let manual = self.state.manual_moves(self.view);
        let has_failed = match last.step {
            Step::MoveShard { shard, from, .. } => {
                self.view.group_of_shard(shard) == from && !manual.shards.contains(&shard)
            }
            Step::MoveVenue { venue, from, .. } => {
                self.view.group_of_venue(venue) == from && !manual.venues.contains(&venue)
            }
            Step::DeclareDead { .. }
            | Step::Readmit { .. }
            | Step::MoveReplica { .. }
            | Step::FinishBalancing { .. } => false,
        };
        has_failed && Duration::from_millis(self.now_ms.saturating_sub(last.at_ms)) < self.dead_after
    }

    /// Moves a replica to the emptiest node that can take one, from the fullest that can give it.
    fn next_replica_move(&self, usable: &BTreeSet<NodeId>, avoided: &BTreeSet<NodeId>) -> Option<Step> {
        let mut loads: Vec<_> =
            usable.difference(avoided).map(|node| (self.replica_count(*node), *node)).collect();
        loads.sort_by_key(|(count, node)| (*count, Reverse(*node)));
        for &(least, to) in &loads {
            for &(_count, from) in loads.iter().rev().take_while(|(count, _node)| *count >= least + 2) {
                if let Some(group) = self.shared_groups().find(|group| {
                    !self.has_replica_on(group.id, avoided) && self.may_move_replica(group, from, to)
                }) {
                    let replicas = exchange(&group.replicas, from, to);
                    let reason = ReplicaReason::Uneven;
                    return Some(Step::MoveReplica { group: group.id, from, to, replicas, reason });
                }
            }
        }
        None
    }

    fn may_move_replica(&self, group: &GroupRecord, from: NodeId, to: NodeId) -> bool {
        let replicas = exchange(&group.replicas, from, to);
        group.replicas[1..].contains(&from)
            && from.0 != group.id.0
            && !group.replicas.contains(&to)
            && !self.state.pinned_groups.contains(&group.id)
            && permits_replica(self.view, group.id, to)
            && self.failure_domains(&replicas) >= self.failure_domains(&group.replicas)
            && self.is_final(group, &replicas)
    }

    fn next_data_move(&self, new_nodes: &BTreeSet<NodeId>, avoided: &BTreeSet<NodeId>) -> Option<Step> {
        let view = self.view;
        let mut pinned = self.state.manual_moves(view);
        pinned.venues.extend(view.placements().keys().filter(|venue| !self.venues.contains(*venue)));
        let offices = view.members().filter_map(|node| view.offices().get(&node.id));
        pinned.venues.extend(offices.flat_map(|office| office.venues.iter().copied()));
        let under_replicated =
            self.shared_groups().filter(|group| group.replicas.len() < self.replicas_wanted);
        let constraints = Constraints {
            pinned_venues: pinned.venues,
            pinned_shards: pinned.shards,
            excluded: under_replicated.map(|group| group.id).collect(),
            favored: new_nodes.iter().map(|node| GroupId(node.0)).collect(),
        };
        let mut moves = plan_constrained(view, &constraints);
        for list in [&mut moves.shards, &mut moves.venues] {
            list.retain(|step| {
                !self.has_replica_on(step.from, avoided) && !self.has_replica_on(step.to, avoided)
            });
        }
        let reason = |from: GroupId| match from != DIRECTORY_GROUP && view.is_founder_gone(from) {
            true => MoveReason::FounderGone,
            false => MoveReason::Uneven,
        };
        if let Some(&Move { number: shard, from, to }) = moves.shards.first() {
            return Some(Step::MoveShard { shard, from, to, reason: reason(from) });
        }
        let &Move { number: venue, from, to } = moves.venues.first()?;
        Some(Step::MoveVenue { venue, from, to, reason: reason(from) })
    }

    fn shared_groups(&self) -> impl Iterator<Item = &GroupRecord> {
        self.view.groups().values().map(|group| &**group).filter(|group| group.kind == GroupKind::Shared)
    }
}
