//! Predicts the effect of an operator command, using the same rules as the rebalancer.
//!
//! A plan is accurate only as long as the nodes' status does not change. A [`PlanError`] is the reason a
//! command is rejected.

mod display;
pub mod rebalance;
pub(crate) mod repair;
mod rules;
mod takeover;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

pub(crate) use display::format_node;
use marquee_replication::{GroupId, NodeId};
use marquee_state::directory::{Change, DirectoryView, GroupKind, GroupRecord, NodeRecord, NodeStatus};
pub use takeover::{ReplicaPosition, ReplicaPositions, TakeoverTarget};

pub(crate) use self::rules::check_residency;
use super::rebalancer::rebalance_replicas;

/// Maximum number of replicas per group. The directory rejects more.
const REPLICAS_MAX: usize = 7;

/// A node's current view of the cluster.
pub struct ClusterPlanner<'s> {
    /// The directory.
    pub view: &'s DirectoryView,
    /// The leader of each group.
    pub homes: &'s BTreeMap<GroupId, NodeId>,
    /// The live nodes.
    pub alive: &'s BTreeSet<NodeId>,
    /// The target number of replicas per group.
    pub replicas_wanted: usize,
}

/// One change that a command will cause.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PlanStep {
    /// A node is drained and gets no new work.
    Rests(NodeId),
    /// A drained node becomes active again.
    Works(NodeId),
    /// A node is permanently removed.
    Goes(NodeId),
    /// The ticket key of a stolen box office is revoked.
    Distrusted(NodeId),
    /// A lost group is given up permanently.
    WritesOff(GroupId),
    /// A node gets a replica of a group.
    Copies {
        /// The group.
        group: GroupId,
        /// The node that gets the replica.
        to: NodeId,
    },
    /// A node's replica is removed from a group.
    Drops {
        /// The group.
        group: GroupId,
        /// The node that loses the replica.
        from: NodeId,
    },
    /// A group's leadership moves to another node.
    Moves {
        /// The group.
        group: GroupId,
        /// The current leader, if any.
        from: Option<NodeId>,
        /// The new leader.
        to: NodeId,
    },
    /// A replica replaces its diverged state with a copy of another replica's state.
    Reconciles {
        /// The group.
        group: GroupId,
        /// The node whose state is replaced.
        node: NodeId,
        /// The node with the correct state.
        right: NodeId,
    },
    /// A venue moves to another group.
    Transfers {
        /// The venue's number.
        venue: u32,
        /// The source group.
        from: GroupId,
        /// The destination group.
        to: GroupId,
    },
    /// A venue is taken over without the cooperation of its group.
    Seizes {
        /// The venue's number.
        venue: u32,
        /// The group that loses the venue.
        from: GroupId,
        /// The new owner.
        to: GroupId,
        /// The node whose replica supplies the data.
        by: NodeId,
    },
}

/// A consequence that the operator should know before confirming.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum PlanWarning {
    /// The command changes nothing.
    AlreadySo,
    /// No other replica can become the group's leader.
    HomeStays {
        /// The group.
        group: GroupId,
        /// The current leader.
        on: NodeId,
    },
    /// A solo group (a box office's group, with one voter) cannot change leader, so its venues must be moved.
    SoloStays {
        /// The group.
        group: GroupId,
        /// The group's leader.
        on: NodeId,
    },
    /// A solo group loses its leader, so its venues must be taken over.
    SoloLost {
        /// The group.
        group: GroupId,
    },
    /// The group has no quorum, so its membership cannot change.
    NoQuorum {
        /// The group.
        group: GroupId,
        /// Number of live replicas.
        there: usize,
        /// Total number of replicas.
        of: usize,
    },
    /// The group will have fewer replicas than configured.
    TooFew {
        /// The group.
        group: GroupId,
        /// Number of replicas afterwards.
        replicas: usize,
        /// Configured number of replicas.
        wanted: usize,
    },
    /// The group will have an even number of replicas, which tolerates no more failures than one fewer.
    Even {
        /// The group.
        group: GroupId,
        /// Number of replicas afterwards.
        replicas: usize,
    },
    /// All of the group's replicas will be in one region.
    OneRegion {
        /// The group.
        group: GroupId,
        /// The region's name.
        region: String,
    },
    /// The group has no leader.
    NobodyHome {
        /// The group.
        group: GroupId,
    },
    /// A takeover loses the changes that the group made after the last entry of the replica being used.
    Loss {
        /// The group.
        group: GroupId,
        /// The replica's log position.
        copy: ReplicaPosition,
    },
    /// An unreachable replica will compare its state with the others when it returns.
    ComparesLater {
        /// The group.
        group: GroupId,
        /// The unreachable node.
        node: NodeId,
    },
    /// Another node's replica is more up to date.
    BetterCopy {
        /// The node with the newer replica.
        on: NodeId,
        /// Number of log entries by which it is ahead.
        entries: u64,
    },
    /// The change must wait for an unreachable node.
    Waits {
        /// The group.
        group: GroupId,
        /// The unreachable node.
        node: NodeId,
    },
}

/// The predicted effect of a command.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Plan {
    /// The changes, in approximate order.
    pub steps: Vec<PlanStep>,
    /// Consequences to consider.
    pub warnings: Vec<PlanWarning>,
}

/// The reason a command is rejected. Nothing was changed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum PlanError {
    /// No such node.
    #[error("there is no such node")]
    UnknownNode,
    /// No such group.
    #[error("there is no such group")]
    UnknownGroup,
    /// No such venue.
    #[error("there is no such venue")]
    UnknownVenue,
    /// The venue is already moving.
    #[error("the venue is already moving to {0}")]
    AlreadyMoving(GroupId),
    /// The node was permanently removed.
    #[error("{0} was permanently removed; it can only join again as a new node")]
    Removed(NodeId),
    /// No other active node would remain.
    #[error("{0} is the only active node; add another node, or rejoin a drained one")]
    LastNode(NodeId),
    /// The node is still running.
    #[error("{0} is alive; drain and stop it first, or retry with force=true")]
    StillAlive(NodeId),
    /// The node has the only replica of some groups.
    #[error("{node} has the only replica of {}; add other replicas first", format_groups(.groups))]
    OnlyReplica {
        /// The node.
        node: NodeId,
        /// The groups that have no other replica.
        groups: Vec<GroupId>,
    },
    /// The leader of a solo group cannot change.
    #[error("{group} is a solo group: its leader {on} must be listed first")]
    HomeStays {
        /// The group.
        group: GroupId,
        /// The group's leader.
        on: NodeId,
    },
    /// All replicas of the group vote, so it fails over automatically and needs no takeover.
    #[error("{0} is a shared group: it fails over automatically")]
    NotSolo(GroupId),
    /// The leader is alive, so the venue can be moved without data loss.
    #[error("{home}, the leader of {group}, is alive; move the venue instead")]
    HomeAlive {
        /// The group.
        group: GroupId,
        /// The group's leader.
        home: NodeId,
    },
    /// Conflicts from the previous takeover are unresolved.
    #[error("venue {0} still has unresolved order conflicts from its last takeover")]
    InConflict(u32),
    /// No node is able to take over.
    #[error("no reachable node has both a replica of {0} and a shared group of its own")]
    NoCopy(GroupId),
    /// The requested node cannot take over.
    #[error("{node} is unreachable, has no replica of {group}, or has no shared group of its own")]
    InvalidSuccessor {
        /// The group to take over from.
        group: GroupId,
        /// The requested node.
        node: NodeId,
    },
    /// The node has no replica of the group.
    #[error("{node} has no replica of {group}")]
    NoReplica {
        /// The group.
        group: GroupId,
        /// The node.
        node: NodeId,
    },
    /// A confined box office cannot hold replicas of other groups.
    #[error("{0} is a confined box office and cannot hold a replica of another group")]
    Confined(NodeId),
    /// The node had the cluster's secrets, which one command cannot revoke.
    #[error(
        "{0} is not a confined box office, so it had all of the cluster's keys. Remove it, and see \"A \
         full node is stolen\" in docs/cluster.md"
    )]
    NotConfined(NodeId),
    /// The replica list contradicts the placement rule of the group's region.
    #[error(
        "these replicas break the placement rule of {region}, the region of {group}; change the rule first"
    )]
    BreaksRule {
        /// The group.
        group: GroupId,
        /// The region's name.
        region: String,
    },
    /// The move would take a venue out of a region whose data must stay there.
    #[error(
        "venue {venue} cannot leave {region}, whose placement rule is `local`; choose a group in that region, or \
         remove the rule first"
    )]
    LeavesRegion {
        /// The venue's number.
        venue: u32,
        /// The region's name.
        region: String,
    },
    /// The replica list is empty, too long or has duplicates.
    #[error("a group needs 1 to {REPLICAS_MAX} replicas, each on a different node")]
    Invalid,
}

fn format_groups(groups: &[GroupId]) -> String {
    groups.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ")
}

impl ClusterPlanner<'_> {
    /// Plans draining a node.
    ///
    /// # Errors
    /// If the node is unknown, removed or the only active one.
    pub fn drain(&self, node: NodeId) -> Result<Plan, PlanError> {
        let mut plan = Plan::default();
        if self.member(node)?.status == NodeStatus::Draining {
            plan.warnings.push(PlanWarning::AlreadySo);
            return Ok(plan);
        }
        let works = |other: &Arc<NodeRecord>| other.id != node && other.status == NodeStatus::Active;
        if !self.view.members().any(works) {
            return Err(PlanError::LastNode(node));
        }
        plan.steps.push(PlanStep::Rests(node));
        for group in self.view.groups().values() {
            if self.homes.get(&group.id) != Some(&node) {
                continue;
            }
            if group.kind == GroupKind::Solo {
                plan.warnings.push(PlanWarning::SoloStays { group: group.id, on: node });
                continue;
            }
            let fit = |other: &NodeId| *other != node && self.is_alive_and_active(*other);
            match group.replicas.iter().copied().find(fit) {
                Some(to) => plan.steps.push(PlanStep::Moves { group: group.id, from: Some(node), to }),
                None => plan.warnings.push(PlanWarning::HomeStays { group: group.id, on: node }),
            }
        }
        Ok(plan)
    }

    /// Returns the replicated groups that would have no quorum if `node` stopped.
    #[must_use]
    pub fn groups_that_need(&self, node: NodeId) -> Vec<GroupId> {
        let needy = self.view.groups().values().filter(|group| {
            let others = group.replicas.iter().filter(|other| **other != node && self.alive.contains(other));
            group.kind != GroupKind::Solo
                && group.replicas.contains(&node)
                && others.count() <= group.replicas.len() / 2
        });
        needy.map(|group| group.id).collect()
    }

    /// Plans reactivating a drained node.
    ///
    /// # Errors
    /// If the node is unknown or removed.
    pub fn rejoin(&self, node: NodeId) -> Result<Plan, PlanError> {
        let mut plan = Plan::default();
        if self.member(node)?.status == NodeStatus::Active {
            plan.warnings.push(PlanWarning::AlreadySo);
            return Ok(plan);
        }
        plan.steps.push(PlanStep::Works(node));
        for group in self.view.groups().values().filter(|group| group.preferred == node) {
            let from = self.homes.get(&group.id).copied();
            if from == Some(node) {
                continue;
            }
            plan.steps.push(PlanStep::Moves { group: group.id, from, to: node });
            if !self.alive.contains(&node) {
                plan.warnings.push(PlanWarning::Waits { group: group.id, node });
            }
        }
        Ok(plan)
    }

    /// Plans permanently removing a node. A live node is removed only with `force`.
    ///
    /// # Errors
    /// If the node is not a member or removing it is unsafe.
    pub fn remove(&self, node: NodeId, force: bool) -> Result<Plan, PlanError> {
        let record = self.member(node)?;
        if self.view.members().all(|other| other.id == node) {
            return Err(PlanError::LastNode(node));
        }
        let alone = self.view.groups().values().filter(|group| group.replicas == [node]);
        let groups: Vec<_> = alone.map(|group| group.id).collect();
        if !groups.is_empty() {
            return Err(PlanError::OnlyReplica { node, groups });
        }
        if self.alive.contains(&node) && !force {
            return Err(PlanError::StillAlive(node));
        }
        let mut plan = Plan { steps: vec![PlanStep::Goes(node)], warnings: Vec::new() };
        let gone = NodeRecord { status: NodeStatus::Removed, ..NodeRecord::clone(record) };
        let mut view = self.view.with_change(&Change::Node(Arc::new(gone)));
        for group in self.view.groups().values().filter(|group| group.replicas.contains(&node)) {
            if group.kind == GroupKind::Solo && group.preferred == node {
                plan.warnings.push(PlanWarning::SoloLost { group: group.id });
            }
            let is_alive = |other: NodeId| other != node && self.alive.contains(&other);
            let Some(replicas) = rebalance_replicas(group, &view, self.replicas_wanted, &is_alive) else {
                continue;
            };
            self.plan_replica_change(group, &replicas, &mut plan);
            // Update the view, so that the next group's replicas go to the least loaded nodes.
            let group = GroupRecord { preferred: replicas[0], replicas, ..GroupRecord::clone(group) };
            view = view.with_change(&Change::Group(Arc::new(group)));
        }
        Ok(plan)
    }

    /// Plans locking out a stolen box office, even if it is alive or has data that no other node has.
    ///
    /// # Errors
    /// If the node is not a confined box office.
    pub fn lock_out_office(&self, node: NodeId) -> Result<Plan, PlanError> {
        let office = self.view.offices().get(&node).ok_or(PlanError::NotConfined(node))?;
        if office.stolen_ms.is_some() {
            return Ok(Plan { steps: Vec::new(), warnings: vec![PlanWarning::AlreadySo] });
        }
        let group = office.group();
        let has_venues = self.view.placements().values().any(|placement| placement.group == group);
        let warnings = has_venues.then_some(PlanWarning::SoloLost { group }).into_iter().collect();
        Ok(Plan { steps: vec![PlanStep::Goes(node), PlanStep::Distrusted(node)], warnings })
    }

    /// Plans setting a group's replicas. The first one becomes the leader.
    ///
    /// # Errors
    /// If the group is unknown or the replica list is invalid.
    pub fn set_replicas(&self, group: GroupId, replicas: &[NodeId]) -> Result<Plan, PlanError> {
        let group = self.view.groups().get(&group).ok_or(PlanError::UnknownGroup)?;
        let different: BTreeSet<_> = replicas.iter().collect();
        if replicas.is_empty() || replicas.len() > REPLICAS_MAX || different.len() != replicas.len() {
            return Err(PlanError::Invalid);
        }
        for node in replicas {
            if !self.view.may_hold_replica(*node, group.id) {
                return Err(PlanError::Confined(*node));
            }
            if group.kind == GroupKind::Shared || *node != group.preferred {
                self.member(*node)?;
            }
        }
        if group.kind == GroupKind::Solo && replicas[0] != group.preferred {
            return Err(PlanError::HomeStays { group: group.id, on: group.preferred });
        }
        let mut plan = Plan::default();
        if group.replicas == replicas {
            plan.warnings.push(PlanWarning::AlreadySo);
            return Ok(plan);
        }
        self.check_replicas_obey_rule(group, replicas)?;
        self.plan_replica_change(group, replicas, &mut plan);
        let newcomers = replicas.iter().filter(|node| !group.replicas.contains(node));
        let away = newcomers.filter(|node| !self.alive.contains(node));
        plan.warnings.extend(away.map(|node| PlanWarning::Waits { group: group.id, node: *node }));
        Ok(plan)
    }

    /// Plans selecting the state of node `right` as the correct one for a group.
    ///
    /// # Errors
    /// If the group is unknown or the node has no replica of it.
    pub fn reconcile(&self, group: GroupId, right: NodeId) -> Result<Plan, PlanError> {
        let replicas = &self.view.groups().get(&group).ok_or(PlanError::UnknownGroup)?.replicas;
        if !replicas.contains(&right) {
            return Err(PlanError::NoReplica { group, node: right });
        }
        let (there, away): (Vec<NodeId>, Vec<_>) =
            replicas.iter().filter(|node| **node != right).partition(|node| self.alive.contains(node));
        Ok(Plan {
            steps: there.into_iter().map(|node| PlanStep::Reconciles { group, node, right }).collect(),
            warnings: away.into_iter().map(|node| PlanWarning::ComparesLater { group, node }).collect(),
        })
    }

    /// Plans moving a venue to another group.
    ///
    /// # Errors
    /// If the venue or group is unknown, or another move or an unresolved takeover prevents it.
    pub fn move_venue(&self, venue: u32, to: GroupId) -> Result<Plan, PlanError> {
        let placement = self.view.placements().get(&venue).ok_or(PlanError::UnknownVenue)?;
        if !self.view.groups().contains_key(&to) {
            return Err(PlanError::UnknownGroup);
        }
        if placement.unreconciled_takeover().is_some_and(|seizure| seizure.from == to) {
            // The destination keeps the venue's old rows until all conflicts are resolved.
            return Err(PlanError::InConflict(venue));
        }
        let mut plan = Plan::default();
        match placement.moving_to {
            Some(moving_to) if moving_to != to => return Err(PlanError::AlreadyMoving(moving_to)),
            None if placement.group == to => {
                plan.warnings.push(PlanWarning::AlreadySo);
                return Ok(plan);
            }
            Some(_) | None => {}
        }
        if placement.moving_to.is_none() {
            check_residency(self.view, venue, placement.group, to)?;
        }
        plan.steps.push(PlanStep::Transfers { venue, from: placement.group, to });
        let away = [placement.group, to].into_iter().filter(|group| !self.homes.contains_key(group));
        plan.warnings.extend(away.map(|group| PlanWarning::NobodyHome { group }));
        Ok(plan)
    }

    /// Adds the steps and warnings for changing a group's replicas to `replicas`.
    fn plan_replica_change(&self, group: &GroupRecord, replicas: &[NodeId], plan: &mut Plan) {
        let id = group.id;
        let copies = replicas.iter().filter(|node| !group.replicas.contains(node));
        plan.steps.extend(copies.map(|node| PlanStep::Copies { group: id, to: *node }));
        let replica = self.homes.get(&id).copied();
        let to = replicas[0];
        if replica != Some(to)
            && (to != group.preferred || replica.is_none_or(|replica| !replicas.contains(&replica)))
        {
            plan.steps.push(PlanStep::Moves { group: id, from: replica, to });
        }
        let drops = group.replicas.iter().filter(|node| !replicas.contains(node));
        plan.steps.extend(drops.map(|node| PlanStep::Drops { group: id, from: *node }));

        if group.kind == GroupKind::Solo {
            // A solo group's other replicas do not vote, so the quorum warnings do not apply.
            return;
        }
        let there = group.replicas.iter().filter(|node| self.alive.contains(node)).count();
        let of = group.replicas.len();
        if there <= of / 2 {
            plan.warnings.push(PlanWarning::NoQuorum { group: id, there, of });
        }
        if replicas.len() < self.replicas_wanted {
            let replicas = replicas.len();
            let wanted = self.replicas_wanted;
            plan.warnings.push(PlanWarning::TooFew { group: id, replicas, wanted });
        }
        if replicas.len().is_multiple_of(2) {
            plan.warnings.push(PlanWarning::Even { group: id, replicas: replicas.len() });
        }
        let regions: BTreeSet<_> = replicas.iter().filter_map(|node| self.region(*node)).collect();
        let others = self.view.members().any(|node| !regions.contains(node.facts.region.as_str()));
        if let (Some(region), 1, true) = (regions.first(), regions.len(), others && replicas.len() > 1) {
            plan.warnings.push(PlanWarning::OneRegion { group: id, region: (*region).to_owned() });
        }
    }

    fn region(&self, node: NodeId) -> Option<&str> {
        self.view.nodes().get(&node).map(|node| node.facts.region.as_str())
    }

    fn is_alive_and_active(&self, node: NodeId) -> bool {
        self.alive.contains(&node)
            && self.view.nodes().get(&node).is_some_and(|node| node.status == NodeStatus::Active)
    }

    fn member(&self, node: NodeId) -> Result<&NodeRecord, PlanError> {
        let record = self.view.nodes().get(&node).ok_or(PlanError::UnknownNode)?;
        if record.status == NodeStatus::Removed { Err(PlanError::Removed(node)) } else { Ok(record) }
    }
}
