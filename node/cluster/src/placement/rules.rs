//! Applies a region's [`PlacementRule`] to the replica lists of its groups.
//!
//! A rule never reduces the number of replicas. A misplaced replica is only ever exchanged for one on a live node,
//! which catches up before it votes. If there is no such node, the replica stays and the rule is reported as unmet.

use marquee_replication::{GroupId, NodeId};
use marquee_state::directory::{DirectoryView, GroupKind, GroupRecord, NodeStatus, PlacementRule};

/// The way in which a group fails its region's rule.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RuleViolation {
    /// The rule is `local`, but this node outside the region has a replica.
    ReplicaOutside(NodeId),
    /// The rule is `local`, and the region has too few nodes for the configured number of replicas.
    TooFewNodes,
    /// The rule is `spread`, but the loss of one region would leave the group without a quorum.
    DependsOnOneRegion,
}

/// Returns how a group fails its rule, or `None` if it meets the rule or has none.
#[must_use]
pub fn find_violation(view: &DirectoryView, group: &GroupRecord, wanted: usize) -> Option<RuleViolation> {
    let replicas = &group.replicas;
    match view.rule_of_group(group.id)?.1 {
        PlacementRule::Local => {
            if let Some(node) = replicas.iter().find(|node| !permits_replica(view, group.id, **node)) {
                return Some(RuleViolation::ReplicaOutside(*node));
            }
            let is_usable =
                |node| permits_replica(view, group.id, node) && view.may_hold_replica(node, group.id);
            let nodes = view.members().filter(|node| is_usable(node.id)).count();
            (nodes < wanted).then_some(RuleViolation::TooFewNodes)
        }
        PlacementRule::Spread => {
            let is_critical = |node: &NodeId| 2 * count_in_region_of(view, replicas, *node) >= replicas.len();
            // A solo group has one voter, wherever its other replicas are.
            (group.kind == GroupKind::Shared && replicas.iter().any(is_critical))
                .then_some(RuleViolation::DependsOnOneRegion)
        }
    }
}

/// Returns whether the group's rule lets a node have a replica.
pub(crate) fn permits_replica(view: &DirectoryView, group: GroupId, node: NodeId) -> bool {
    let Some((region, PlacementRule::Local)) = view.rule_of_group(group) else { return true };
    region_of(view, node) == Some(region)
}

/// Exchanges misplaced `replicas` of a group for live nodes, as far as possible.
pub(crate) fn enforce_rule(
    view: &DirectoryView,
    group: &GroupRecord,
    replicas: &mut [NodeId],
    is_alive: &dyn Fn(NodeId) -> bool,
) {
    let Some((_region, rule)) = view.rule_of_group(group.id) else { return };
    // The preferred leader stays, unless it is outside a local region and the group can change its leader.
    let first = usize::from(rule == PlacementRule::Spread || group.kind == GroupKind::Solo);
    for index in first..replicas.len() {
        let old = replicas[index];
        let current = &*replicas;
        let is_better = |new: NodeId| match rule {
            PlacementRule::Local => !permits_replica(view, group.id, old),
            PlacementRule::Spread => {
                count_in_region_of(view, current, new) + 1 < count_in_region_of(view, current, old)
            }
        };
        // A box office may be offline, so it does not replace a working replica.
        let is_usable = |new: NodeId| is_better(new) && !view.is_box_office(new) && is_alive(new);
        let new = best_candidate(view, group.id, current, &is_usable);
        replicas[index] = new.unwrap_or(old);
    }
}

/// Returns the best usable node for another replica of a group. Box offices come last, because they may be offline.
/// Otherwise a new region is preferred, then a new zone, then the node with the fewest replicas.
pub(crate) fn best_candidate(
    view: &DirectoryView,
    group: GroupId,
    replicas: &[NodeId],
    is_usable: &dyn Fn(NodeId) -> bool,
) -> Option<NodeId> {
    let candidates = view.members().filter(|node| {
        node.status == NodeStatus::Active
            && !replicas.contains(&node.id)
            && is_usable(node.id)
            && view.may_hold_replica(node.id, group)
            && permits_replica(view, group, node.id)
    });
    let best = candidates.min_by_key(|node| {
        let others = replicas.iter().filter_map(|replica| view.nodes().get(replica));
        let in_region: Vec<_> = others.filter(|other| other.facts.region == node.facts.region).collect();
        let is_zone_used = in_region.iter().any(|other| other.facts.zone == node.facts.zone);
        let load = view.groups().values().filter(|other| other.replicas.contains(&node.id)).count();
        (view.is_box_office(node.id), !in_region.is_empty(), is_zone_used, load, node.id)
    });
    best.map(|node| node.id)
}

fn region_of(view: &DirectoryView, node: NodeId) -> Option<&str> {
    view.nodes().get(&node).map(|node| node.facts.region.as_str())
}

fn count_in_region_of(view: &DirectoryView, replicas: &[NodeId], node: NodeId) -> usize {
    replicas.iter().filter(|replica| region_of(view, **replica) == region_of(view, node)).count()
}
