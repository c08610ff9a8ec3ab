//! Plans the next steps of [self-repair](crate::placement::self_repair). The plan depends only on the planner's fields.
//!
//! A step exchanges one replica for another, so a replica list never shrinks. The group's leader keeps the old voter
//! until the new one has caught up.

mod balancing;
#[cfg(test)]
mod tests;

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use marquee_replication::{GroupId, NodeId};
use marquee_state::directory::{Change, DirectoryView, GroupKind, GroupRecord, NodeStatus};
use serde::{Deserialize, Serialize};

use crate::placement::rebalancer::rebalance_replicas;
use crate::placement::rules::best_candidate;
use crate::placement::self_repair::GroupObservation;
use crate::placement::self_repair::state::{RepairState, ReplicaReason, Step};

/// A node must stay up for this long, or for the grace period if that is shorter, before healthy data moves to it.
const STABLE_AFTER: Duration = Duration::from_secs(60);

/// A node's state, and how long it has lasted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Liveness {
    Up(Duration),
    /// The node is shutting down, or runs an older version.
    Unusable,
    Down(Duration),
}

/// A reason for postponing work. The names are sent between nodes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Wait {
    ManyNodesDown { down: usize, total: usize },
    GracePeriod { node: NodeId, seconds_left: u64 },
    NodeUnstable(NodeId),
    GroupUnavailable(GroupId),
    GroupChanging(GroupId),
    NoSpareNode(GroupId),
    WaitingRoom { venue: u32 },
    SalesPaused(GroupId),
    MoveInProgress,
    MoveFailed,
}

#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct RepairPlan {
    /// At most one step per group.
    pub(crate) steps: Vec<Step>,
    pub(crate) waits: Vec<Wait>,
}

impl RepairPlan {
    /// Returns the groups that the plan needs an observation of.
    pub(crate) fn unobserved_groups(&self) -> BTreeSet<GroupId> {
        let group = |wait: &Wait| if let Wait::GroupUnavailable(group) = wait { Some(*group) } else { None };
        self.waits.iter().filter_map(group).collect()
    }
}

pub(crate) struct RepairPlanner<'a> {
    pub(crate) view: &'a DirectoryView,
    pub(crate) state: &'a RepairState,
    pub(crate) nodes: &'a BTreeMap<NodeId, Liveness>,
    /// The groups that are known to have a quorum.
    pub(crate) groups: BTreeMap<GroupId, GroupObservation>,
    /// The venues in the catalog. The directory also has placements of deleted and half-created ones.
    pub(crate) venues: BTreeSet<u32>,
    pub(crate) replicas_wanted: usize,
    pub(crate) dead_after: Duration,
    pub(crate) now_ms: u64,
}

impl RepairPlanner<'_> {
    pub(crate) fn plan(&self) -> RepairPlan {
        let mut plan = RepairPlan::default();
        if self.state.is_paused {
            return plan;
        }
        if let Some(wait) = self.detect_mass_outage() {
            plan.waits.push(wait);
            return plan;
        }
        self.plan_nodes(&mut plan);
        let mut is_degraded = !plan.waits.is_empty();
        // Includes the steps so far, so that replacements go to the least loaded nodes.
        let mut planned: Option<DirectoryView> = None;
        for group in self.view.groups().values() {
            let view = planned.as_ref().unwrap_or(self.view);
            match self.repair_group(view, group) {
                Ok(None) => {}
                Ok(Some(step)) => {
                    if let Step::MoveReplica { replicas, .. } = &step {
                        planned =
                            Some(view.with_change(&Change::Group(Arc::new(with_replicas(group, replicas)))));
                    }
                    plan.steps.push(step);
                }
                Err(wait) => {
                    // A box office may be offline for days.
                    is_degraded |= group.kind == GroupKind::Shared;
                    plan.waits.push(wait);
                }
            }
        }
        if plan.steps.is_empty() && !is_degraded {
            self.plan_balancing(&mut plan);
        }
        plan
    }

    /// Detects that several nodes, and more than a third, have disappeared within one grace period. That is more
    /// likely a network fault than a loss of machines, and copying their data would overload the remaining nodes.
    fn detect_mass_outage(&self) -> Option<Wait> {
        let is_down = |node: &NodeId| matches!(self.liveness(*node), Liveness::Down(_));
        let mut nodes = self.regional_nodes();
        nodes.retain(|node| !(is_down(node) && self.state.dead.contains(node)));
        let down = nodes.iter().copied().filter(is_down).count();
        let total = nodes.len();
        (down > 1 && 3 * down > total).then_some(Wait::ManyNodesDown { down, total })
    }

    fn plan_nodes(&self, plan: &mut RepairPlan) {
        for node in self.regional_nodes() {
            match (self.liveness(node), self.state.dead.contains(&node)) {
                (Liveness::Down(duration), false) if duration >= self.dead_after => {
                    plan.steps.push(Step::DeclareDead { node, down_seconds: duration.as_secs() });
                }
                (Liveness::Down(duration), false) => {
                    let seconds_left = self.dead_after.saturating_sub(duration).as_secs();
                    plan.waits.push(Wait::GracePeriod { node, seconds_left });
                }
                (Liveness::Down(_), true) | (_, false) => {}
                (_, true) if self.is_stable(node) => plan.steps.push(Step::Readmit { node }),
                (_, true) => plan.waits.push(Wait::NodeUnstable(node)),
            }
        }
    }

    fn repair_group(&self, view: &DirectoryView, group: &GroupRecord) -> Result<Option<Step>, Wait> {
        // Replacing the only voter of a solo group could lose sales, which takes an operator.
        let replaceable = group.replicas.iter().skip(usize::from(group.kind == GroupKind::Solo));
        let dead: Vec<NodeId> = replaceable.copied().filter(|node| self.is_dead(*node)).collect();
        if dead.is_empty() {
            return self.return_to_founder(group);
        }
        let observed = self.groups.get(&group.id).ok_or(Wait::GroupUnavailable(group.id))?;
        // A dead node that does not vote blocks any change in progress, so it cannot wait for that change.
        let non_voters = dead.iter().copied().filter(|node| !observed.voters.contains(node));
        // A standby that never joined goes first, because it also blocks the replacement of other standbys.
        let non_voter = non_voters.min_by_key(|node| observed.learners.contains(node));
        if non_voter.is_none() {
            self.observe_settled(group)?;
        }
        let from = non_voter.unwrap_or(dead[0]);
        if observed.leader == Some(from) {
            return Err(Wait::NodeUnstable(from));
        }
        let survivors: Vec<NodeId> = group.replicas.iter().copied().filter(|node| *node != from).collect();
        let replicas_with = |to: NodeId| {
            let mut replicas = exchange(&group.replicas, from, to);
            if from == group.preferred {
                // Keep the leader near the group's venues, and otherwise avoid another change of leader.
                replicas.sort_by_key(|node| {
                    let region = view.nodes().get(node).map(|node| node.facts.region.as_str());
                    (
                        !self.is_usable(*node),
                        region != view.region_of_group(group.id),
                        observed.leader != Some(*node),
                    )
                });
            }
            replicas
        };
        let choose = |is_suitable: &dyn Fn(NodeId) -> bool| {
            best_candidate(view, group.id, &survivors, &|node| self.is_usable(node) && is_suitable(node))
        };
        // A voter that was about to leave already has the data.
        let to = choose(&|node| observed.voters.contains(&node))
            .or_else(|| choose(&|node| self.is_final(group, &replicas_with(node))))
            .or_else(|| choose(&|_node| true))
            .ok_or(Wait::NoSpareNode(group.id))?;
        let replicas = replicas_with(to);
        let reason = ReplicaReason::NodeDead;
        Ok(Some(Step::MoveReplica { group: group.id, from, to, replicas, reason }))
    }

    /// Gives a group back to its returned founder, which serves its HTTP requests with that replica.
    fn return_to_founder(&self, group: &GroupRecord) -> Result<Option<Step>, Wait> {
        let to = NodeId(group.id.0);
        if !self.state.displaced.contains(&group.id) || !self.is_usable(to) {
            return Ok(None);
        }
        self.observe_settled(group)?;
        let has_replica = group.replicas.contains(&to);
        let choices = group.replicas.iter().copied().filter(|from| !has_replica || *from == to).map(|from| {
            let mut replicas = exchange(&group.replicas, from, to);
            replicas.sort_by_key(|node| *node != to);
            (from, replicas)
        });
        let best = choices.min_by_key(|(from, replicas)| {
            let merit =
                (self.is_final(group, replicas), self.failure_domains(replicas), self.replica_count(*from));
            (self.is_up(*from), Reverse(merit))
        });
        let reason = ReplicaReason::FounderReturned;
        Ok(best.map(|(from, replicas)| Step::MoveReplica { group: group.id, from, to, replicas, reason }))
    }

    /// Returns a group's observation if it has a quorum, and no change of its replicas is in progress or due.
    fn observe_settled(&self, group: &GroupRecord) -> Result<&GroupObservation, Wait> {
        let observed = self.groups.get(&group.id).ok_or(Wait::GroupUnavailable(group.id))?;
        let assigned: BTreeSet<NodeId> = group.replicas.iter().copied().collect();
        let is_settled = !observed.is_changing
            && observed.voters == assigned
            && observed.learners.is_empty()
            && self.is_final(group, &group.replicas);
        if is_settled { Ok(observed) } else { Err(Wait::GroupChanging(group.id)) }
    }

    /// Returns whether the rebalancer would leave a replica list as it is.
    fn is_final(&self, group: &GroupRecord, replicas: &[NodeId]) -> bool {
        let group = with_replicas(group, replicas);
        rebalance_replicas(&group, self.view, self.replicas_wanted, &|node| self.is_up(node)).is_none()
    }

    /// Counts the regions, and then the zones, that the nodes are in.
    fn failure_domains(&self, nodes: &[NodeId]) -> [usize; 2] {
        let records = nodes.iter().filter_map(|node| self.view.nodes().get(node));
        let zones: BTreeSet<_> = records.map(|node| (&node.facts.region, &node.facts.zone)).collect();
        let regions: BTreeSet<_> = zones.iter().map(|(region, _zone)| *region).collect();
        [regions.len(), zones.len()]
    }

    fn replica_count(&self, node: NodeId) -> usize {
        self.view.groups().values().filter(|group| group.replicas.contains(&node)).count()
    }

    /// Returns the members that have started at least once and are not box offices.
    fn regional_nodes(&self) -> BTreeSet<NodeId> {
        self.view.members().map(|node| node.id).filter(|node| self.is_regional(*node)).collect()
    }

    fn is_regional(&self, node: NodeId) -> bool {
        self.view.groups().get(&GroupId(node.0)).is_some_and(|group| group.kind == GroupKind::Shared)
    }

    fn liveness(&self, node: NodeId) -> Liveness {
        self.nodes.get(&node).copied().unwrap_or(Liveness::Unusable)
    }

    fn is_up(&self, node: NodeId) -> bool {
        matches!(self.liveness(node), Liveness::Up(_))
    }

    fn is_stable(&self, node: NodeId) -> bool {
        matches!(self.liveness(node), Liveness::Up(duration) if duration >= STABLE_AFTER.min(self.dead_after))
    }

    fn is_dead(&self, node: NodeId) -> bool {
        let Liveness::Down(duration) = self.liveness(node) else { return false };
        duration >= self.dead_after || self.state.dead.contains(&node)
    }

    /// Returns whether a node may receive a replica.
    fn is_usable(&self, node: NodeId) -> bool {
        self.is_up(node)
            && self.is_regional(node)
            && !self.state.dead.contains(&node)
            && self.view.nodes().get(&node).is_some_and(|node| node.status == NodeStatus::Active)
    }
}

fn exchange(replicas: &[NodeId], from: NodeId, to: NodeId) -> Vec<NodeId> {
    replicas.iter().map(|node| if *node == from { to } else { *node }).collect()
}

fn with_replicas(group: &GroupRecord, replicas: &[NodeId]) -> GroupRecord {
    GroupRecord { id: group.id, kind: group.kind, preferred: replicas[0], replicas: replicas.to_vec() }
}
