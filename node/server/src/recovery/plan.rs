//! Decides which groups a recovery repairs, and from which replicas.

use std::collections::{BTreeMap, BTreeSet};

use marquee_replication::{GroupId, NodeId, RecoveryPosition};
use marquee_state::directory::{DIRECTORY_GROUP, DirectoryView, GroupKind, NodeStatus};
use serde::{Deserialize, Serialize};

use super::survivor::SurvivorReport;

/// The effects of a recovery. Groups that it does not list keep their quorum.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct RecoveryPlan {
    /// The nodes that the operator has declared lost.
    pub lost: BTreeSet<NodeId>,
    /// In the order of the groups, so the directory comes first.
    pub repairs: Vec<GroupRepair>,
    /// Groups without a usable replica.
    pub missing: Vec<GroupId>,
    /// Solo groups whose only voter is lost. A promotion takes over their venues.
    pub to_promote: Vec<GroupId>,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct GroupRepair {
    pub group: GroupId,
    /// The node with the most advanced replica.
    pub node: NodeId,
    /// The last log entry that is kept.
    pub index: u64,
    pub(super) survivors: BTreeMap<NodeId, RecoveryPosition>,
}

impl RecoveryPlan {
    /// Plans from the reports of the nodes that responded, or returns why a recovery would be unsafe.
    pub(super) fn new(
        view: &DirectoryView,
        lost: &BTreeSet<NodeId>,
        reports: &BTreeMap<NodeId, SurvivorReport>,
    ) -> Result<Self, String> {
        for (node, report) in reports {
            if let Some(running) = report.responding.first() {
                return Err(format!("{running} responds to {node}, so it is not lost"));
            }
        }
        let require_report = |node: NodeId| {
            let is_removed = view.nodes().get(&node).is_some_and(|known| known.status == NodeStatus::Removed);
            if is_removed || lost.contains(&node) || reports.contains_key(&node) {
                return Ok(());
            }
            Err(format!("{node} does not respond; start it with this version, or add it to --lost"))
        };
        view.members()
            .map(|node| node.id)
            .filter(|node| !view.is_box_office(*node) && !view.offices().contains_key(node))
            .try_for_each(require_report)?;

        let mut plan = Self { lost: lost.clone(), ..Self::default() };
        for record in view.groups().values() {
            let group = record.id;
            let survivors: BTreeMap<NodeId, RecoveryPosition> = reports
                .iter()
                .filter_map(|(node, report)| Some((*node, report.replicas.get(&group)?.clone())))
                .collect();
            let usable =
                survivors.iter().filter(|(_node, replica)| replica.committed > 0 && !replica.is_diverged);
            let source = usable.map(|(node, replica)| (replica.committed, *node)).max();
            if record.kind == GroupKind::Solo {
                match (lost.contains(&record.preferred), source) {
                    (true, Some(_)) => plan.to_promote.push(group),
                    (true, None) => plan.missing.push(group),
                    (false, _) => {}
                }
                continue;
            }
            // The replica with the newest log has the membership that Raft obeys.
            if let Some(newest) =
                survivors.values().max_by_key(|replica| (replica.last_term, replica.last_index))
            {
                newest.quorum.voters().into_iter().try_for_each(require_report)?;
                if newest.quorum.count(&|node| reports.contains_key(&node)).spare().is_some()
                    || can_elect_leader(&survivors)
                {
                    continue;
                }
            }
            record.replicas.iter().copied().try_for_each(require_report)?;
            if let Some((node, _report)) =
                reports.iter().find(|(_node, report)| report.unopened.contains(&group))
            {
                return Err(format!(
                    "{node} has not opened its replica of {group}; wait, or check its log and restart it"
                ));
            }
            match source {
                Some((index, node)) => {
                    // Raft never replaces entries that a follower knows to be committed.
                    if let Some((ahead, _replica)) =
                        survivors.iter().find(|(_node, replica)| replica.committed > index)
                    {
                        return Err(format!(
                            "the replica of {group} on {ahead} has diverged and is ahead of the others; stop {ahead}, and add it to --lost"
                        ));
                    }
                    plan.repairs.push(GroupRepair { group, node, index, survivors });
                }
                None => plan.missing.push(group),
            }
        }
        if plan.missing.contains(&DIRECTORY_GROUP) {
            return Err(format!("no surviving node has the directory ({DIRECTORY_GROUP}); restore a backup"));
        }
        Ok(plan)
    }
}

/// Returns whether a survivor can win an election among the voters in its own log. It would discard another survivor's
/// uncommitted membership change, so forcing that one would give the group two leaders.
fn can_elect_leader(survivors: &BTreeMap<NodeId, RecoveryPosition>) -> bool {
    let log_end = |replica: &RecoveryPosition| (replica.last_term, replica.last_index);
    survivors.iter().any(|(node, candidate)| {
        let grants_vote = |voter: NodeId| {
            survivors.get(&voter).is_some_and(|replica| log_end(replica) <= log_end(candidate))
        };
        candidate.quorum.voters().contains(node) && candidate.quorum.count(&grants_vote).spare().is_some()
    })
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use marquee_state::directory::{Change, GroupRecord};
    use serde_json::json;

    use super::*;

    /// A replica's group, node, commit index and sets of voters.
    type TestReplica<'a> = (u64, u64, u64, &'a [&'a [u64]]);

    fn reports(replicas: &[TestReplica<'_>]) -> BTreeMap<NodeId, SurvivorReport> {
        let mut reports = BTreeMap::<NodeId, SurvivorReport>::new();
        for (group, node, index, voters) in replicas {
            let position = json!({
                "committed": index, "last_term": 1, "last_index": index, "term": 1, "is_diverged": false,
                "quorum": {"configurations": voters, "unresponsive": []},
            });
            let report = reports.entry(NodeId(*node)).or_default();
            report.replicas.insert(GroupId(*group), serde_json::from_value(position).unwrap());
        }
        reports
    }

    /// Plans the loss of nodes 7, 8 and 9. The directory wants each of its four groups on node 1.
    fn plan(reports: &BTreeMap<NodeId, SurvivorReport>) -> Result<RecoveryPlan, String> {
        let view = (1..=4).map(GroupId).fold(DirectoryView::default(), |view, id| {
            let record =
                GroupRecord { id, kind: GroupKind::Shared, preferred: NodeId(1), replicas: vec![NodeId(1)] };
            view.with_change(&Change::Group(Arc::new(record)))
        });
        RecoveryPlan::new(&view, &BTreeSet::from([7, 8, 9].map(NodeId)), reports)
    }

    #[test]
    fn only_groups_without_a_quorum_are_repaired_from_their_best_replica() {
        let plan = plan(&reports(&[
            (1, 1, 10, &[&[1, 2, 7, 8, 9]]),
            (1, 2, 12, &[&[1, 2, 7, 8, 9]]),
            // Node 2 has not yet learned of an earlier repair.
            (2, 1, 20, &[&[1]]),
            (2, 2, 15, &[&[1, 2, 7, 8, 9]]),
            (3, 1, 31, &[&[1, 2, 7], &[1, 7, 8]]),
            (3, 2, 30, &[&[1, 2, 7]]),
            (4, 1, 0, &[]),
        ]))
        .unwrap();
        let repairs: Vec<_> =
            plan.repairs.iter().map(|repair| (repair.group.0, repair.node.0, repair.index)).collect();
        assert_eq!(repairs, [(1, 2, 12), (3, 1, 31)]);
        assert_eq!(plan.missing, [GroupId(4)]);
    }

    #[test]
    fn group_is_not_forced_if_survivors_can_discard_a_membership_change() {
        let reports = reports(&[
            (1, 1, 31, &[&[1, 2, 3], &[1, 7, 8]]),
            (1, 2, 30, &[&[1, 2, 3]]),
            (1, 3, 30, &[&[1, 2, 3]]),
        ]);
        assert!(plan(&reports).unwrap().repairs.is_empty());
    }

    #[test]
    fn diverged_replica_that_is_ahead_cannot_follow() {
        let mut reports = reports(&[(1, 1, 10, &[&[1, 2, 7, 8, 9]]), (1, 2, 12, &[&[1, 2, 7, 8, 9]])]);
        reports.get_mut(&NodeId(2)).unwrap().replicas.get_mut(&GroupId(1)).unwrap().is_diverged = true;
        assert!(plan(&reports).unwrap_err().contains("on n2 has diverged"));
    }

    #[test]
    fn unsafe_recoveries_are_refused() {
        assert!(plan(&reports(&[(1, 1, 5, &[&[1, 2, 7]])])).unwrap_err().contains("n2 does not respond"));
        assert!(plan(&reports(&[(2, 1, 5, &[&[1]])])).unwrap_err().contains("restore a backup"));
        let mut reports = reports(&[(1, 1, 5, &[&[1, 7, 8]])]);
        reports.entry(NodeId(2)).or_default().unopened.insert(GroupId(1));
        assert!(plan(&reports).unwrap_err().contains("n2 has not opened"));
        reports.entry(NodeId(2)).or_default().responding.insert(NodeId(8));
        assert!(plan(&reports).unwrap_err().contains("n8 responds to n2"));
    }
}
