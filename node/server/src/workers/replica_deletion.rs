//! Decides when a node may delete the data of a replica that it has closed.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::{fs, io};

use marquee_cluster::context::NodeContext;
use marquee_cluster::rpc::GroupStatus;
use marquee_replication::{DivergenceStatus, GroupId, NodeId};
use marquee_state::directory::DIRECTORY_GROUP;

/// Records in a file whether an open replica has diverged. Only its state has the orders that it confirmed
/// meanwhile, and the status is lost when the replica closes.
pub(crate) fn record_divergence(data_dir: &Path, group: GroupId, status: DivergenceStatus) -> io::Result<()> {
    let path = divergence_marker(data_dir, group);
    match (status, path.try_exists()?) {
        (DivergenceStatus::Diverged { .. } | DivergenceStatus::NoMajority { .. }, false) => {
            fs::write(path, [])?;
            fs::File::open(data_dir)?.sync_all()
        }
        // At index 0, nothing has been compared since the replica was opened.
        (DivergenceStatus::Agrees { upto: 1.. }, true) => fs::remove_file(path),
        _ => Ok(()),
    }
}

/// Protects the data of a standalone node that has joined another cluster. The data looks like a replica of that
/// cluster's first group, which has none of it.
pub fn keep_standalone_data(data_dir: &Path) -> io::Result<()> {
    if data_dir.join("state.redb").try_exists()? {
        record_divergence(data_dir, DIRECTORY_GROUP, DivergenceStatus::Diverged { since: 0 })?;
    }
    Ok(())
}

/// Returns whether a replica was diverged when it was last compared, or whether that is unknown.
pub(crate) fn was_diverged(data_dir: &Path, group: GroupId) -> bool {
    divergence_marker(data_dir, group).try_exists().unwrap_or(true)
}

fn divergence_marker(data_dir: &Path, group: GroupId) -> PathBuf {
    data_dir.join(format!("{group}.diverged"))
}

/// Returns whether a group was retired, or has fully replaced this node's copy, which ends at index `applied`. The
/// directory must not assign the group to this node.
pub(crate) async fn is_unneeded(context: &NodeContext, group: GroupId, applied: u64) -> bool {
    let view = context.views.current();
    if view.retired_groups().contains(&group) {
        return true;
    }
    // The copy of a group that was written off may be the last one, and a takeover may read this copy.
    let is_taken_over =
        view.takeovers().any(|placement| placement.seizure.is_some_and(|at| at.from == group));
    if view.is_written_off(group) || is_taken_over {
        return false;
    }
    let status = Box::pin(context.confirmed_group_status(group)).await;
    status.is_some_and(|status| is_replaced(&status, view.replicas(group), applied))
}

/// Returns whether the leader's members are exactly the `assigned` nodes, and each has the log up to `applied`.
fn is_replaced(status: &GroupStatus, assigned: &[NodeId], applied: u64) -> bool {
    let members: BTreeSet<NodeId> = status.voters.union(&status.learners).copied().collect();
    let has_caught_up = |node: &NodeId| {
        let lag = if status.home == Some(*node) { Some(0) } else { status.lags.get(node).copied() };
        lag.is_some_and(|lag| status.log_index.saturating_sub(lag) >= applied)
    };
    members == assigned.iter().copied().collect::<BTreeSet<NodeId>>() && members.iter().all(has_caught_up)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;

    #[test]
    fn divergence_is_remembered_until_the_replica_matches_again() {
        let dir = tempfile::tempdir().unwrap();
        let group = GroupId(2);
        for (status, expected) in [
            (DivergenceStatus::Agrees { upto: 5 }, false),
            (DivergenceStatus::Diverged { since: 6 }, true),
            (DivergenceStatus::Agrees { upto: 0 }, true),
            (DivergenceStatus::Agrees { upto: 7 }, false),
        ] {
            record_divergence(dir.path(), group, status).unwrap();
            assert_eq!(was_diverged(dir.path(), group), expected, "{status}");
        }
    }

    #[test]
    fn copy_is_kept_until_every_assigned_replica_has_its_entries() {
        let [leader, learner, other] = [1, 2, 3].map(NodeId);
        let status = GroupStatus {
            home: Some(leader),
            voters: BTreeSet::from([leader]),
            learners: BTreeSet::from([learner]),
            lags: BTreeMap::from([(learner, 10)]),
            log_index: 100,
            ..GroupStatus::default()
        };
        assert!(is_replaced(&status, &[leader, learner], 90));
        assert!(!is_replaced(&status, &[leader, learner], 91), "the learner lags");
        assert!(!is_replaced(&status, &[leader, learner, other], 90), "a replica is still to be added");
        assert!(!is_replaced(&status, &[leader], 90), "a replica is still to be removed");
    }
}
