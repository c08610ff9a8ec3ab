//! Plans a change of a placement rule, and checks other changes against the rules.

use std::sync::Arc;

use marquee_replication::{GroupId, NodeId};
use marquee_state::directory::{Change, DirectoryView, GroupRecord, PlacementRule};

use super::{ClusterPlanner, Plan, PlanError};
use crate::placement::rebalancer::rebalance_replicas;
use crate::placement::rules::{RuleViolation, enforce_rule, find_violation, permits_replica};

impl ClusterPlanner<'_> {
    /// Plans setting a region's rule, or removing it. Also returns the groups that will not meet the rule.
    #[must_use]
    pub fn set_placement_rule(
        &self,
        region: &str,
        rule: Option<PlacementRule>,
    ) -> (Plan, Vec<(GroupId, RuleViolation)>) {
        let rules = self.view.placement_rules().with_rule(region, rule);
        let mut view = self.view.with_change(&Change::Rules(Arc::new(rules)));
        let mut plan = Plan::default();
        let mut unmet = Vec::new();
        let is_alive = |node: NodeId| self.alive.contains(&node);
        let groups = self.view.groups().values();
        for group in groups.filter(|group| self.view.region_of_group(group.id) == Some(region)) {
            let mut after = GroupRecord::clone(group);
            if let Some(replicas) = rebalance_replicas(group, &view, self.replicas_wanted, &is_alive) {
                self.plan_replica_change(group, &replicas, &mut plan);
                after = GroupRecord { preferred: replicas[0], replicas, ..after };
                // Update the view, so that the next group's replicas go to the least loaded nodes.
                view = view.with_change(&Change::Group(Arc::new(after.clone())));
            }
            unmet.extend(find_violation(&view, &after, self.replicas_wanted).map(|found| (group.id, found)));
        }
        (plan, unmet)
    }

    /// Rejects a replica list that adds a forbidden node, or that the rebalancer would change again.
    pub(super) fn check_replicas_obey_rule(
        &self,
        group: &GroupRecord,
        replicas: &[NodeId],
    ) -> Result<(), PlanError> {
        let Some((region, _rule)) = self.view.rule_of_group(group.id) else { return Ok(()) };
        let mut enforced = replicas.to_vec();
        enforce_rule(self.view, group, &mut enforced, &|node| self.alive.contains(&node));
        let is_allowed =
            |node: &NodeId| group.replicas.contains(node) || permits_replica(self.view, group.id, *node);
        if enforced == replicas && replicas.iter().all(is_allowed) {
            return Ok(());
        }
        Err(PlanError::BreaksRule { group: group.id, region: region.to_owned() })
    }
}

/// Rejects moving a venue out of a region whose rule is `local`.
pub(crate) fn check_residency(
    view: &DirectoryView,
    venue: u32,
    from: GroupId,
    to: GroupId,
) -> Result<(), PlanError> {
    let Some((region, PlacementRule::Local)) = view.rule_of_group(from) else { return Ok(()) };
    if view.region_of_group(to) == Some(region) {
        return Ok(());
    }
    Err(PlanError::LeavesRegion { venue, region: region.to_owned() })
}
