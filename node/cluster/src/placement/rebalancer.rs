//! The rebalancer: keeps each group's replicas and leader on the right nodes.
//!
//! Each leader manages its own group. It aligns the Raft membership with the directory, and transfers
//! leadership to the preferred node once that node is back and has caught up. It raises the group's [feature
//! level](marquee_state::levels) once every node that has or may get a replica supports it. The directory's
//! leader also assigns replicas to all groups that have too few, have some on removed nodes, or break a
//! [placement rule](crate::placement::rules). Assignments go through the directory's log, so two nodes that both
//! believe they lead it do no harm.
//!
//! A membership change waits for the new members to catch up. It is abandoned if one of them goes down or the
//! directory assigns other nodes. Otherwise, a node lost while joining would block its replacement.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use marquee_compile_once::compile_once;
use marquee_replication::NodeId;
use marquee_state::directory::{Command, DIRECTORY_GROUP, DirectoryView, GroupKind, GroupRecord, NodeStatus};
use tokio::sync::watch;
use tokio::time::Instant;

use crate::membership::net::PeerLiveness;
use crate::placement::rules::{best_candidate, enforce_rule};
use crate::replica::{Failure, Replica};
use crate::workers::Worker;

/// Interval between checks, even without changes.
const CHECK_INTERVAL: Duration = Duration::from_millis(500);
/// How long the preferred node must be available before it gets leadership back.
const FAILBACK_DELAY: Duration = Duration::from_secs(2);
/// Timeout for a membership change.
const MEMBERSHIP_CHANGE_TIMEOUT: Duration = Duration::from_secs(60);
/// Maximum lag, in log entries, of a replica that may receive leadership.
const MAX_SUCCESSOR_LAG: u64 = 64;

/// Manages a group while this node is its leader. Runs until dropped.
#[compile_once]
pub async fn run_rebalancer(peers: Arc<dyn PeerLiveness>, replica: Replica, replicas_wanted: usize) {
    // Run both loops concurrently: the directory's own membership change may be waiting for a node that must
    // be replaced.
    let naming = run_placement_worker(&*peers, &replica, replicas_wanted);
    let worker = replica.register_worker("membership");
    let own = worker.run(|| {
        GroupRebalancer {
            peers: Arc::clone(&peers),
            replica: replica.clone(),
            back_since: None,
            last_successor: None,
            level_blockers: BTreeSet::new(),
        }
        .run(&worker)
    });
    tokio::join!(naming, own);
}

/// Waits for a directory change or the next round. Returns `false` if the channel is closed.
async fn wait_for_next_check(changes: &mut watch::Receiver<u64>) -> bool {
    tokio::select! {
        changed = changes.changed() => changed.is_ok(),
        () = tokio::time::sleep(CHECK_INTERVAL) => true,
    }
}

/// On the directory's leader, assigns replicas to groups that have too few or have some on removed nodes.
async fn run_placement_worker(peers: &dyn PeerLiveness, replica: &Replica, wanted: usize) {
    if replica.id() != DIRECTORY_GROUP {
        return;
    }
    let worker = replica.register_worker("replica-placement");
    let place = || async {
        let mut changes = replica.context().views.subscribe();
        loop {
            let wanted = replica.context().setting_or(wanted, |cluster| cluster.replication.replicas.into());
            worker.run_round_if_leader(place_replicas(peers, replica, wanted)).await;
            if !wait_for_next_check(&mut changes).await {
                return;
            }
        }
    };
    worker.run(place).await;
}

async fn place_replicas(peers: &dyn PeerLiveness, replica: &Replica, wanted: usize) {
    let view = replica.context().views.current();
    // A former leader's commands would be forwarded, and its view of the nodes may be outdated.
    for group in view.groups().values().filter(|_group| replica.is_leader()) {
        let Some(replicas) =
            rebalance_replicas(group, &view, wanted, &|node| is_eligible_node(peers, replica, node))
        else {
            continue;
        };
        let command = Command::SetReplicas { group: group.id, replicas: replicas.clone() };
        match replica.submit_directory(None, command).await {
            Ok(Ok(_done)) => {
                tracing::info!(group = %group.id, ?replicas, "assigned new replicas to the group")
            }
            Ok(Err(refusal)) => {
                tracing::warn!(group = %group.id, %refusal, "the directory rejected a replica assignment")
            }
            Err(failure) => {
                tracing::debug!(group = %group.id, %failure, "failed to assign replicas; will retry")
            }
        }
    }
}

/// Returns whether a node is alive and supports the group's feature level.
pub(crate) fn is_eligible_node(peers: &dyn PeerLiveness, replica: &Replica, node: NodeId) -> bool {
    peers.is_alive(node) && peers.level_of(node).is_some_and(|known| known >= replica.group().level())
}

struct GroupRebalancer {
    peers: Arc<dyn PeerLiveness>,
    replica: Replica,
    /// The intended leader, and since when it has been continuously available.
    back_since: Option<(NodeId, Instant)>,
    /// The node to which this one last tried to transfer leadership.
    last_successor: Option<NodeId>,
    /// The nodes that were last logged as down and holding back the feature level.
    level_blockers: BTreeSet<NodeId>,
}

impl GroupRebalancer {
    async fn run(mut self, worker: &Worker) {
        let mut changes = self.replica.context().views.subscribe();
        loop {
            worker.run_round_if_leader(self.rebalance_once()).await;
            if !wait_for_next_check(&mut changes).await {
                return;
            }
        }
    }

    async fn rebalance_once(&mut self) {
        let view = self.replica.context().views.current();
        match self.raise_feature_level(&view).await {
            Ok(()) => {
                if let Some(group) = view.groups().get(&self.replica.id()) {
                    self.adopt_if_restored(group, &view).await;
                    self.sync_membership(group).await;
                    self.transfer_leadership(group, &view).await;
                }
            }
            // Skip membership changes in this round: the feature level must be raised before members are
            // added.
            Err(failure) => {
                tracing::debug!(group = %self.replica.id(), %failure, "failed to raise the group's feature level; will retry");
            }
        }
    }

    /// Raises the group to this node's feature level, if every node that has or may get a replica supports
    /// it.
    async fn raise_feature_level(&mut self, view: &DirectoryView) -> Result<(), Failure> {
        let replica = &self.replica;
        let level = self.replica.max_feature_level();
        replica.raise_to_served_level().await?;
        if replica.group().level() >= level {
            return Ok(());
        }
        let members = replica.group().members();
        let named = view.groups().get(&replica.id()).map(|group| group.replicas.clone()).unwrap_or_default();
        let there = view.members().map(|node| node.id).filter(|node| self.peers.is_alive(*node));
        let mut outdated: BTreeSet<NodeId> =
            members.voters.into_iter().chain(members.learners).chain(named).chain(there).collect();
        outdated.retain(|node| self.peers.level_of(*node).is_none_or(|known| known < level));
        if !outdated.is_empty() {
            if outdated != self.level_blockers && outdated.iter().all(|node| !self.peers.is_alive(*node)) {
                tracing::warn!(
                    group = %replica.id(),
                    nodes = ?outdated,
                    "nodes that are down hold back the group's feature level; start them with this version, or remove them"
                );
                self.level_blockers = outdated;
            }
            return Ok(());
        }
        replica.raise_feature_level().await
    }

    /// Makes this node the preferred leader of a solo group that it leads in place of a removed node. Only a restore
    /// produces that state.
    async fn adopt_if_restored(&self, record: &GroupRecord, view: &DirectoryView) {
        let group = record.id;
        let node = self.peers.own();
        let is_removed =
            view.nodes().get(&record.preferred).is_some_and(|old| old.status == NodeStatus::Removed);
        if record.kind != GroupKind::Solo
            || record.is_written_off()
            || record.preferred == node
            || !is_removed
        {
            return;
        }
        match self.replica.submit_directory(None, Command::AdoptGroup { group, node }).await {
            Ok(Ok(_done)) => tracing::info!(%group, "adopted the restored group of a lost box office"),
            Ok(Err(refusal)) => {
                tracing::warn!(%group, %refusal, "the directory rejected adopting a restored group")
            }
            Err(failure) => tracing::debug!(%group, %failure, "failed to adopt a restored group; will retry"),
        }
    }

    /// Aligns the group's Raft membership with the directory.
    async fn sync_membership(&self, record: &GroupRecord) {
        let id = self.replica.id();
        let group = self.replica.group();
        let wanted = desired_members(record, self.peers.own());
        let members = group.members();
        let (voters, mut learners) = wanted.clone();
        if !members.learners.is_subset(&learners) && self.is_any_catching_up(&learners) {
            // A departing standby stays until its replacement has the data.
            let view = self.replica.context().views.current();
            let is_member = |node: &NodeId| view.members().any(|member| member.id == *node);
            learners.extend(members.learners.difference(&voters).copied().filter(is_member));
        }
        let is_done = !members.is_changing && members.voters == voters && members.learners == learners;
        if is_done || wanted.0.is_empty() {
            return;
        }
        // An unreachable node would block the change, and a node running an older version cannot join.
        if !self.are_members_available(&wanted) {
            return;
        }
        tracing::info!(group = %id, ?voters, ?learners, "changing the group's membership");
        tokio::select! {
            biased;
            changed = tokio::time::timeout(MEMBERSHIP_CHANGE_TIMEOUT, group.set_members(voters, learners)) => match changed {
                Ok(Ok(())) => {}
                Ok(Err(error)) => tracing::warn!(group = %id, %error, "membership change failed; will retry"),
                Err(_elapsed) => tracing::warn!(group = %id, "membership change timed out; will retry"),
            },
            () = self.wait_until_superseded(&wanted) => {
                tracing::info!(group = %id, "membership change abandoned: a new member is down, or the directory assigned other nodes");
            }
        }
    }

    /// Returns whether one of these standbys is alive, and is still empty or far behind.
    fn is_any_catching_up(&self, standbys: &BTreeSet<NodeId>) -> bool {
        let group = self.replica.group();
        // An empty replica lags by the whole log, however short that is.
        let lag_max = MAX_SUCCESSOR_LAG.min(group.metrics().last_index / 2);
        let lags = group.replica_lags();
        standbys
            .iter()
            .any(|node| self.peers.is_alive(*node) && lags.get(node).is_none_or(|lag| *lag > lag_max))
    }

    /// Returns whether each of these nodes is available, is already a voter, or stays a learner.
    fn are_members_available(&self, (voters, learners): &(BTreeSet<NodeId>, BTreeSet<NodeId>)) -> bool {
        let members = self.replica.group().members();
        let is_there = |node: &NodeId| {
            is_eligible_node(&*self.peers, &self.replica, *node) || members.voters.contains(node)
        };
        voters.iter().chain(learners.difference(&members.learners)).all(is_there)
    }

    /// Waits until the directory assigns different members, or one of `wanted` goes down before becoming a
    /// voter.
    async fn wait_until_superseded(&self, wanted: &(BTreeSet<NodeId>, BTreeSet<NodeId>)) {
        let views = &self.replica.context().views;
        let mut changes = views.subscribe();
        while wait_for_next_check(&mut changes).await {
            let view = views.current();
            let record = view.groups().get(&self.replica.id());
            if record.is_none_or(|record| desired_members(record, self.peers.own()) != *wanted)
                || !self.are_members_available(wanted)
            {
                return;
            }
        }
    }

    /// Transfers leadership to the intended leader, once it has caught up and stayed available.
    async fn transfer_leadership(&mut self, record: &GroupRecord, view: &DirectoryView) {
        let own = self.peers.own();
        let group = self.replica.group();
        let target = self.intended_leader(record, view).filter(|target| *target != own);
        let is_near =
            |target: &NodeId| group.replica_lags().get(target).is_some_and(|lag| *lag <= MAX_SUCCESSOR_LAG);
        let target = target.filter(|target| group.members().voters.contains(target)).filter(is_near);
        let Some(target) = target else {
            self.back_since = None;
            return;
        };
        match self.back_since {
            _ if self.peers.is_shutting_down(own) => {}
            Some((node, since)) if node == target && since.elapsed() >= FAILBACK_DELAY => {}
            Some((node, _since)) if node == target => return,
            Some(_) | None => {
                self.back_since = Some((target, Instant::now()));
                return;
            }
        }
        self.back_since = None;
        self.last_successor = Some(target);
        let id = self.replica.id();
        let workers = &self.replica.context().workers;
        match workers.pause_sending_during(id, group.transfer_leadership(target)).await {
            Ok(()) => tracing::info!(group = %id, %target, "leadership transferred"),
            Err(error) => tracing::debug!(group = %id, %error, "leadership transfer failed; will retry"),
        }
    }

    /// Returns the intended leader, or `None` to keep the current one. This is the preferred node unless it
    /// is down, drained or stopping, or has lost leadership before and is starved.
    /// A solo group's leader is always its preferred node.
    fn intended_leader(&self, record: &GroupRecord, view: &DirectoryView) -> Option<NodeId> {
        let fit = |node: &NodeId| {
            self.peers.is_alive(*node)
                && !self.peers.is_shutting_down(*node)
                && view.nodes().get(node).is_some_and(|node| node.status == NodeStatus::Active)
        };
        let own = self.peers.own();
        let can_stay = fit(&own) && record.replicas.contains(&own);
        let would_lose_again =
            self.last_successor == Some(record.preferred) && self.peers.is_starved(record.preferred);
        if record.kind == GroupKind::Solo || (fit(&record.preferred) && !(can_stay && would_lose_again)) {
            return Some(record.preferred);
        }
        // The current leader stays, unless it is drained, is stopping or is leaving the group.
        if can_stay {
            return None;
        }
        tracing::trace!(target: "probe", removed_leader_without_preferred_node = fit(&own));
        record.replicas.iter().copied().find(|node| *node != own && fit(node))
    }
}

/// Returns the voters and learners that give a group the replicas listed in the directory.
fn desired_members(record: &GroupRecord, home: NodeId) -> (BTreeSet<NodeId>, BTreeSet<NodeId>) {
    let mut wanted: BTreeSet<NodeId> = record.replicas.iter().copied().collect();
    match record.kind {
        GroupKind::Shared => {
            // A departing leader stays a voter until it has transferred leadership, which it can only do to
            // another voter.
            if !wanted.is_empty() {
                wanted.insert(home);
            }
            (wanted, BTreeSet::new())
        }
        GroupKind::Solo => {
            wanted.remove(&record.preferred);
            (BTreeSet::from([record.preferred]), wanted)
        }
    }
}

/// Returns an improved replica list for a group, if there is one: up to `wanted` replicas, none on removed
/// nodes, placed by the region's rule or else spread across regions and zones, with the preferred node first.
pub(super) fn rebalance_replicas(
    group: &GroupRecord,
    view: &DirectoryView,
    wanted: usize,
    is_alive: &dyn Fn(NodeId) -> bool,
) -> Option<Vec<NodeId>> {
    let status = |node: &NodeId| view.nodes().get(node).map(|node| node.status);
    let mut kept: Vec<NodeId> = group.replicas.clone();
    // A solo group's leader is never replaced. Its other replicas are only copies of that node's data.
    let is_lasting = |node: &NodeId| group.kind == GroupKind::Solo && *node == group.preferred;
    kept.retain(|node| {
        is_lasting(node) || matches!(status(node), Some(NodeStatus::Active | NodeStatus::Draining))
    });
    // A confined box office needs a second replica to publish its changes.
    let wanted = if view.office_of(group.id).is_some() { wanted.max(2) } else { wanted };
    let retained = kept.len();
    // Misplaced replicas get the available nodes first. Otherwise a group could grow and keep them.
    enforce_rule(view, group, &mut kept, is_alive);
    while kept.len() < wanted {
        let Some(node) = best_candidate(view, group.id, &kept, is_alive) else { break };
        kept.push(node);
    }
    // An even number of voters adds no fault tolerance, so the last new node waits until there is another.
    let is_shared = group.kind == GroupKind::Shared;
    if is_shared && kept.len().is_multiple_of(2) && kept.len() > retained {
        kept.pop();
    }
    (kept != group.replicas && !kept.is_empty()).then_some(kept)
}

#[cfg(test)]
mod tests {
    use marquee_replication::GroupId;
    use marquee_state::directory::{NodeDescription, NodeRecord};
    use parking_lot::Mutex;

    use super::*;

    fn group_record(kind: GroupKind, replicas: &[u64]) -> GroupRecord {
        let replicas: Vec<NodeId> = replicas.iter().copied().map(NodeId).collect();
        GroupRecord { id: GroupId(8), kind, preferred: replicas[0], replicas }
    }

    fn node_set(of: &[u64]) -> BTreeSet<NodeId> {
        of.iter().copied().map(NodeId).collect()
    }

    #[test]
    fn departing_leader_stays_a_voter_until_it_hands_over() {
        let shared = group_record(GroupKind::Shared, &[9, 3, 10]);
        assert_eq!(desired_members(&shared, NodeId(8)), (node_set(&[3, 8, 9, 10]), node_set(&[])));
        assert_eq!(desired_members(&shared, NodeId(9)), (node_set(&[3, 9, 10]), node_set(&[])));
    }

    /// A mock set of live nodes, as seen from node 1. Node 3 is starved.
    struct MockLiveness(Mutex<BTreeSet<NodeId>>);

    impl PeerLiveness for MockLiveness {
        fn own(&self) -> NodeId {
            NodeId(1)
        }

        fn is_alive(&self, node: NodeId) -> bool {
            self.0.lock().contains(&node)
        }

        fn is_starved(&self, peer: NodeId) -> bool {
            peer == NodeId(3)
        }

        fn level_of(&self, _node: NodeId) -> Option<marquee_replication::Level> {
            Some(marquee_state::levels::LATEST)
        }
    }

    #[tokio::test]
    async fn current_leader_stays_while_the_preferred_node_is_drained_or_starved() {
        let (replica, _store) = Replica::in_memory().await;
        let peers = Arc::new(MockLiveness(Mutex::new(node_set(&[1, 2, 3]))));
        let steward = GroupRebalancer {
            peers,
            replica: replica.clone(),
            back_since: None,
            last_successor: None,
            level_blockers: BTreeSet::new(),
        };
        for (id, status) in [(1, NodeStatus::Active), (2, NodeStatus::Draining), (3, NodeStatus::Active)] {
            let node = node_record(NodeId(id), status);
            replica.context().views.apply_changes(&[marquee_state::directory::Change::Node(Arc::new(node))]);
        }
        let view = replica.context().views.current();
        let rightful =
            |replicas: &[u64]| steward.intended_leader(&group_record(GroupKind::Shared, replicas), &view);
        assert_eq!(rightful(&[2, 1, 3]), None, "node 1 stays");
        assert_eq!(rightful(&[2, 3]), Some(NodeId(3)), "node 1 is leaving the group");
        assert_eq!(rightful(&[3, 2]), Some(NodeId(3)), "the preferred node is available");
        assert_eq!(rightful(&[3, 1, 2]), Some(NodeId(3)), "a starved node gets one attempt");

        let steward = GroupRebalancer { last_successor: Some(NodeId(3)), ..steward };
        let rightful =
            |replicas: &[u64]| steward.intended_leader(&group_record(GroupKind::Shared, replicas), &view);
        assert_eq!(rightful(&[3, 1, 2]), None, "but no second one");
        assert_eq!(rightful(&[3, 2]), Some(NodeId(3)), "unless node 1 must leave");
    }

    fn node_record(id: NodeId, status: NodeStatus) -> NodeRecord {
        let facts = NodeDescription {
            name: id.to_string(),
            region: id.to_string(),
            zone: "a".to_owned(),
            location: None,
            http: String::new(),
            quic: ([127, 0, 0, 1], 1).into(),
        };
        NodeRecord { id, facts, status, joined_ms: 0, founds: None }
    }

    #[tokio::test]
    async fn membership_change_is_abandoned_when_a_new_member_goes_down() {
        let (replica, _store) = Replica::in_memory().await;
        let group = GroupRecord { id: DIRECTORY_GROUP, ..group_record(GroupKind::Shared, &[1, 2, 3]) };
        replica
            .context()
            .views
            .apply_changes(&[marquee_state::directory::Change::Group(Arc::new(group.clone()))]);
        let peers = Arc::new(MockLiveness(Mutex::new(node_set(&[1, 2, 3]))));
        let steward = GroupRebalancer {
            peers: Arc::clone(&peers) as _,
            replica: replica.clone(),
            back_since: None,
            last_successor: None,
            level_blockers: BTreeSet::new(),
        };
        let leaving = async {
            // Nothing replicates in this test, so the change would wait for both learners forever.
            while replica.group().members().learners != node_set(&[2, 3]) {
                tokio::time::sleep(Duration::from_millis(1)).await;
            }
            peers.0.lock().remove(&NodeId(3));
        };
        let changing = async { tokio::join!(steward.sync_membership(&group), leaving) };
        tokio::time::timeout(MEMBERSHIP_CHANGE_TIMEOUT / 2, changing).await.unwrap();
    }

    #[tokio::test]
    async fn old_standby_stays_while_its_replacement_is_empty() {
        use marquee_state::directory::Change;
        let (replica, _store) = Replica::in_memory().await;
        let group = GroupRecord { id: DIRECTORY_GROUP, ..group_record(GroupKind::Solo, &[1, 3]) };
        replica.context().views.apply_changes(&[
            Change::Node(Arc::new(node_record(NodeId(2), NodeStatus::Active))),
            Change::Group(Arc::new(group.clone())),
        ]);
        replica.group().set_members(node_set(&[1]), node_set(&[2])).await.unwrap();
        let peers = Arc::new(MockLiveness(Mutex::new(node_set(&[1, 2, 3]))));
        let rebalancer = GroupRebalancer {
            peers,
            replica: replica.clone(),
            back_since: None,
            last_successor: None,
            level_blockers: BTreeSet::new(),
        };
        // Nothing replicates in this test. The first round adds node 3, and the second finds it empty.
        for learner in [2, 3] {
            while !replica.group().members().learners.contains(&NodeId(learner)) {
                tokio::time::sleep(Duration::from_millis(1)).await;
            }
            rebalancer.sync_membership(&group).await;
        }
        assert_eq!(replica.group().members().learners, node_set(&[2, 3]));
    }

    #[tokio::test]
    async fn dead_standby_does_not_block_the_replacement_of_another() {
        let (replica, _store) = Replica::in_memory().await;
        replica.group().set_members(node_set(&[1]), node_set(&[2, 3])).await.unwrap();
        while replica.group().members().learners != node_set(&[2, 3]) {
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
        let peers = Arc::new(MockLiveness(Mutex::new(node_set(&[1, 4]))));
        let rebalancer = GroupRebalancer {
            peers,
            replica,
            back_since: None,
            last_successor: None,
            level_blockers: BTreeSet::new(),
        };
        assert!(rebalancer.are_members_available(&(node_set(&[1]), node_set(&[3, 4]))));
        assert!(
            !rebalancer.are_members_available(&(node_set(&[1]), node_set(&[4, 5]))),
            "a dead new learner"
        );
        assert!(
            !rebalancer.are_members_available(&(node_set(&[1, 3, 4]), node_set(&[]))),
            "a dead new voter"
        );
    }

    #[test]
    fn only_the_preferred_node_of_a_solo_group_votes() {
        let solo = group_record(GroupKind::Solo, &[2, 3]);
        assert_eq!(desired_members(&solo, NodeId(2)), (node_set(&[2]), node_set(&[3])));
    }

    #[test]
    fn solo_group_keeps_its_leader_and_gets_learners() {
        let mut view = DirectoryView::default();
        for (id, status) in [(1, NodeStatus::Active), (2, NodeStatus::Active), (3, NodeStatus::Removed)] {
            let node = node_record(NodeId(id), status);
            view = view.with_change(&marquee_state::directory::Change::Node(Arc::new(node)));
        }
        let better = |kind, replicas: &[u64], wanted| {
            rebalance_replicas(&group_record(kind, replicas), &view, wanted, &|node| node != NodeId(3))
        };
        let named = |replicas: &[u64]| Some(replicas.iter().copied().map(NodeId).collect::<Vec<_>>());
        assert_eq!(better(GroupKind::Solo, &[3], 3), named(&[3, 1, 2]), "a lost solo leader is not replaced");
        assert_eq!(better(GroupKind::Solo, &[3, 1, 2], 3), None);
        assert_eq!(
            better(GroupKind::Solo, &[3], 2),
            named(&[3, 1]),
            "learners do not vote, so an even number is fine"
        );
        assert_eq!(better(GroupKind::Shared, &[3, 1], 3), named(&[1]));

        // Node 1 is a box office, so it gets a replica only as a last resort.
        let solo = GroupRecord { id: GroupId(1), ..group_record(GroupKind::Solo, &[1]) };
        let view = view.with_change(&marquee_state::directory::Change::Group(Arc::new(solo)));
        let group = GroupRecord { id: GroupId(9), ..group_record(GroupKind::Solo, &[9]) };
        let first = |wanted| rebalance_replicas(&group, &view, wanted, &|_node| true);
        assert_eq!((first(2), first(3)), (named(&[9, 2]), named(&[9, 2, 1])));
    }
}
