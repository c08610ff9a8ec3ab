//! Selects one snapshot of every group for a backup.
//!
//! Each group's leader first confirms a log index, and a replica's snapshot is *current* if it includes that
//! index. All snapshots are opened within moments, before any row is copied. A venue move can still fall
//! between two of them, so they are checked against each other and reopened if they disagree.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use marquee_cluster::box_office::assignments::is_copy_of_closed_office;
use marquee_cluster::context::NodeContext;
use marquee_cluster::placement::check::{PlacementProblem, check_placements};
use marquee_cluster::rpc::GroupStatus;
use marquee_compile_once::compile_once;
use marquee_replication::{GroupId, NodeId};
use marquee_state::directory::DIRECTORY_GROUP;
use tokio::task::JoinSet;

use super::group_copy::CopyInfo;

/// How often the snapshots are opened before the backup accepts that they disagree.
const MAX_ATTEMPTS: u32 = 8;
/// Pause after the first attempt. Later pauses are multiples of it.
const RETRY_DELAY: Duration = Duration::from_millis(100);

/// A node's access to the snapshots of all replicas.
pub trait SnapshotOpener: Clone + Send + Sync + 'static {
    /// An open snapshot of one group.
    type Snapshot: Send + 'static;

    /// Opens a snapshot of the replica on `node` that includes entry `min_index`, or returns `None` if that
    /// replica cannot supply one in time.
    fn open(
        &self,
        node: NodeId,
        group: GroupId,
        min_index: u64,
    ) -> impl Future<Output = Option<Self::Snapshot>> + Send;

    /// Describes a snapshot.
    fn info(snapshot: &Self::Snapshot) -> &CopyInfo;

    /// Returns whether the node belongs to no cluster, so that its replica is always current.
    fn is_standalone(&self) -> bool {
        false
    }

    /// Returns whether the node is a confined box office, which may read only its own group.
    fn is_confined(&self) -> bool {
        false
    }
}

/// The snapshots that a backup copies.
pub struct Selection<O: SnapshotOpener> {
    /// The snapshot of each group that has one.
    pub copies: BTreeMap<GroupId, O::Snapshot>,
    /// The groups whose snapshot is not confirmed to be current.
    pub stale: BTreeSet<GroupId>,
    /// All groups of the cluster, including those without a snapshot.
    pub groups: BTreeSet<GroupId>,
    /// Disagreements among the current snapshots.
    pub problems: Vec<PlacementProblem>,
}

/// Opens the snapshots on behalf of one node.
#[derive(Clone)]
pub struct Selector<O> {
    /// The node that takes the backup.
    pub node: NodeId,
    /// That node's access to the groups' leaders.
    pub context: Arc<NodeContext>,
    /// That node's access to the replicas.
    pub opener: O,
}

impl<O: SnapshotOpener> Selector<O> {
    /// Returns the first snapshots that agree with each other, or those of the last attempt.
    #[compile_once]
    pub async fn select(self) -> Selection<O> {
        let mut groups: BTreeSet<GroupId> = self.context.views.current().groups().keys().copied().collect();
        groups.extend([DIRECTORY_GROUP, GroupId(self.node.0)]);
        let mut leaders = BTreeMap::new();
        let mut attempt = 1;
        loop {
            self.confirm(&groups, &mut leaders).await;
            let selection = self.open_all(&groups, &leaders).await;
            if attempt == MAX_ATTEMPTS || (selection.problems.is_empty() && selection.groups == groups) {
                return selection;
            }
            groups.clone_from(&selection.groups);
            drop(selection);
            tokio::time::sleep(RETRY_DELAY * attempt).await;
            attempt += 1;
        }
    }

    /// A confined box office may read only its own group.
    fn may_read(&self, group: GroupId) -> bool {
        group.0 == self.node.0 || !self.opener.is_confined()
    }

    /// Adds the confirmed status of each group that is not in `leaders` yet, or `None` if it has no leader.
    async fn confirm(
        &self,
        groups: &BTreeSet<GroupId>,
        leaders: &mut BTreeMap<GroupId, Option<GroupStatus>>,
    ) {
        let mut tasks = JoinSet::new();
        for &group in groups {
            if self.may_read(group) && !leaders.contains_key(&group) {
                let context = Arc::clone(&self.context);
                let is_standalone = self.opener.is_standalone();
                tasks.spawn(async move {
                    let status = match is_standalone {
                        true => context.replica(group).map(|replica| replica.status()),
                        false => context.confirmed_group_status(group).await,
                    };
                    (group, status)
                });
            }
        }
        leaders.extend(tasks.join_all().await);
    }

    async fn open_all(
        &self,
        groups: &BTreeSet<GroupId>,
        leaders: &BTreeMap<GroupId, Option<GroupStatus>>,
    ) -> Selection<O> {
        let mut selection = Selection::<O> {
            copies: BTreeMap::new(),
            stale: BTreeSet::new(),
            groups: BTreeSet::new(),
            problems: Vec::new(),
        };
        // Groups without a leader come first, because their unreachable replicas cause delays. The directory
        // comes last, because it assigns a venue or shard before its group stores it.
        let mut rounds = [Vec::new(), Vec::new(), Vec::new()];
        for &group in groups {
            let Some(leader) = leaders.get(&group) else { continue };
            let round = if group == DIRECTORY_GROUP { 2 } else { usize::from(leader.is_some()) };
            rounds[round].push((group, leader.clone()));
        }
        for round in rounds {
            let mut tasks = JoinSet::new();
            for (group, leader) in round {
                let selector = self.clone();
                tasks.spawn(async move { (group, selector.open_best(group, leader).await) });
            }
            for (group, opened) in tasks.join_all().await {
                let Some((copy, is_current)) = opened else { continue };
                let is_current = is_current
                    || is_copy_of_closed_office(&self.context, group, &O::info(&copy).holdings.venues).await;
                selection.copies.insert(group, copy);
                selection.stale.extend((!is_current).then_some(group));
            }
        }
        selection.compare_with_directory(groups);
        selection
    }

    /// Opens a current snapshot, or else the newest one that any replica has. Also returns whether it is
    /// current.
    async fn open_best(&self, group: GroupId, leader: Option<GroupStatus>) -> Option<(O::Snapshot, bool)> {
        let mut nodes = self.context.views.current().replicas(group).to_vec();
        if let Some(status) = leader {
            nodes = status.voters.union(&status.learners).copied().collect();
            nodes.sort_by_key(|node| (*node != self.node, Some(*node) != status.home));
            for &node in &nodes {
                if let Some(copy) = self.opener.open(node, group, status.applied_index).await {
                    return Some((copy, true));
                }
            }
        }
        nodes.retain(|node| *node != self.node);
        let mut newest = self.opener.open(self.node, group, 0).await;
        for node in nodes {
            if let Some(copy) = self.opener.open(node, group, 0).await
                && newest.as_ref().is_none_or(|newest| O::info(newest).index < O::info(&copy).index)
            {
                newest = Some(copy);
            }
        }
        newest.map(|copy| (copy, false))
    }
}

impl<O: SnapshotOpener> Selection<O> {
    /// Sets the cluster's groups, which are `expected` unless the directory's snapshot lists them, and checks
    /// the current snapshots.
    fn compare_with_directory(&mut self, expected: &BTreeSet<GroupId>) {
        let mut groups = expected.clone();
        let directory =
            self.copies.get(&DIRECTORY_GROUP).and_then(|copy| O::info(copy).holdings.directory.as_ref());
        for (group, replicas) in directory.iter().flat_map(|directory| &directory.replicas) {
            // A group without replicas was written off.
            _ = if replicas.is_empty() { groups.remove(group) } else { groups.insert(*group) };
        }
        let current = self.copies.iter().filter(|(group, _copy)| !self.stale.contains(*group));
        let holdings: BTreeMap<_, _> =
            current.map(|(group, copy)| (*group, O::info(copy).holdings.clone())).collect();
        self.problems = check_placements(&holdings);
        self.groups = groups;
    }
}
