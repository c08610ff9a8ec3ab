//! The voters that each group actually has, according to Raft. The directory only lists the replicas that a group
//! should have.

use std::collections::BTreeSet;

use futures_util::future::join_all;
use futures_util::{StreamExt, stream};
use marquee_cluster::rpc::GroupStatus;
use marquee_compile_once::compile_once;
use marquee_replication::{GroupId, GroupNetwork, NodeId, Quorum, VoterCount};
use marquee_state::directory::{GroupKind, GroupRecord};

use super::status_collection::{LEADER_TIMEOUT, MAX_CONCURRENT_QUERIES};
use crate::{NodeServices, Problem, kinds};

/// A leader that no quorum has acknowledged for longer than this has lost its quorum.
const QUORUM_SILENCE_MS_MAX: u64 = 5_000;

/// The quorum of a shared group.
pub(super) struct GroupQuorum {
    /// The leader's view, or else that of each reachable replica. The worst one counts.
    views: Vec<Quorum>,
    alive: BTreeSet<NodeId>,
    /// Whether a replica's node is alive but did not respond, so the voters come from the directory and may be wrong.
    is_guess: bool,
}

impl GroupQuorum {
    /// Asks the group's replicas. `status` is the group's status, and whether it came from the leader. Returns `None`
    /// for a solo group, which needs only its own node, and on a standalone node.
    pub(super) async fn fetch(
        services: &dyn NodeServices,
        record: &GroupRecord,
        status: Option<&(GroupStatus, bool)>,
    ) -> Option<Self> {
        let net = services.cluster_network()?;
        let view = services.replica().context().views.current();
        let mut alive: BTreeSet<NodeId> =
            view.members().map(|node| node.id).filter(|node| services.is_peer_alive(*node)).collect();
        alive.insert(services.geo().local_node_id());
        // Other groups reject the Raft messages of a confined box office.
        let network = (!services.is_confined_box_office()).then_some(&*net.network);
        Self::fetch_with(network, alive, record, status).await
    }

    /// Like [`fetch`](Self::fetch). Without a `network`, the quorum is estimated from the status.
    pub(super) async fn fetch_with(
        network: Option<&GroupNetwork>,
        alive: BTreeSet<NodeId>,
        record: &GroupRecord,
        status: Option<&(GroupStatus, bool)>,
    ) -> Option<Self> {
        if record.kind != GroupKind::Shared {
            return None;
        }
        let leader =
            status.filter(|(_status, is_from_leader)| *is_from_leader).and_then(|(status, _)| status.home);
        let status = status.map(|(status, _)| status).filter(|status| !status.voters.is_empty());
        let Some(network) = network else { return Some(Self::estimate(record, status, alive)) };
        let is_asked = |node: &&NodeId| match leader {
            Some(leader) => **node == leader,
            None => {
                record.replicas.contains(node) || status.is_some_and(|status| status.voters.contains(node))
            }
        };
        let requests = alive
            .iter()
            .filter(is_asked)
            .map(|node| network.request_quorum(*node, record.id, LEADER_TIMEOUT));
        let responses = join_all(requests).await;
        let views: Vec<Quorum> =
            responses.into_iter().flatten().filter(|view| !view.voters().is_empty()).collect();
        Some(if views.is_empty() {
            Self::estimate(record, status, alive)
        } else {
            Self { views, alive, is_guess: false }
        })
    }

    /// Derives the quorum from the status, for replicas that are unreachable or run an older version.
    fn estimate(record: &GroupRecord, status: Option<&GroupStatus>, mut alive: BTreeSet<NodeId>) -> Self {
        let voters = match status {
            None => record.replicas.iter().copied().collect(),
            Some(status) if status.quorum_silent_ms > Some(QUORUM_SILENCE_MS_MAX) => {
                alive.retain(|node| Some(*node) == status.home);
                // The status lacks a membership change that cannot commit, so any learner may be a voter.
                &status.voters | &status.learners
            }
            Some(status) => status.voters.clone(),
        };
        let is_guess = status.is_none() && record.replicas.iter().any(|node| alive.contains(node));
        Self { views: vec![Quorum::new([voters].into())], alive, is_guess }
    }

    pub(super) fn count(&self) -> VoterCount {
        let counts = self.views.iter().map(|view| view.count(&|node| self.alive.contains(&node)));
        counts.min_by_key(|count| count.spare()).unwrap_or_default()
    }

    /// Returns whether `node` is a voter, and the other available voters are not a quorum.
    fn needs(&self, node: NodeId) -> bool {
        let remains = |other: NodeId| other != node && self.alive.contains(&other);
        self.views.iter().any(|view| view.voters().contains(&node) && view.count(&remains).spare().is_none())
    }
}

/// Fails if a group has no quorum without `node`. A removed node can never reconnect, and a group needs a quorum to
/// replace a voter, so the removal could stop that group permanently.
#[compile_once]
pub async fn check_removal(services: &dyn NodeServices, node: NodeId) -> Result<(), Problem> {
    let context = services.replica().context();
    let records: Vec<GroupRecord> =
        context.views.current().groups().values().map(|record| GroupRecord::clone(record)).collect();
    let checks = stream::iter(records).map(|record| async move {
        let status = context.group_status(record.id, LEADER_TIMEOUT).await;
        Some((record.id, GroupQuorum::fetch(services, &record, status.as_ref()).await?))
    });
    let quorums: Vec<_> =
        checks.buffered(MAX_CONCURRENT_QUERIES).filter_map(std::future::ready).collect().await;
    check_quorums(&quorums, node)
}

fn check_quorums(quorums: &[(GroupId, GroupQuorum)], node: NodeId) -> Result<(), Problem> {
    let needing = quorums.iter().filter(|(_group, quorum)| quorum.needs(node));
    let groups: Vec<String> = needing.map(|(group, _quorum)| group.to_string()).collect();
    if groups.is_empty() {
        let Some((group, _quorum)) = quorums.iter().find(|(_group, quorum)| quorum.is_guess) else {
            return Ok(());
        };
        let detail = format!(
            "no replica of {group} reported its voters, so {node} was not removed; try again, and \
             restart the nodes that hold {group} if this persists"
        );
        return Err(Problem::new(kinds::TIMED_OUT).detail(detail));
    }
    let detail = format!(
        "without {node}, there is no quorum in {}; start the voters that are down, or move the replicas off {node} \
         while it runs. If a majority is permanently lost, see `marquee cluster recover --help`",
        groups.join(", ")
    );
    Err(Problem::new(kinds::NEEDED_FOR_QUORUM).detail(detail).with_extension("groups", groups))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn nodes(ids: &[u64]) -> BTreeSet<NodeId> {
        ids.iter().copied().map(NodeId).collect()
    }

    fn needed(quorum: &GroupQuorum) -> Vec<u64> {
        (1..=5).filter(|id| quorum.needs(NodeId(*id))).collect()
    }

    #[test]
    fn a_joint_configuration_needs_a_majority_of_both_halves() {
        let views = vec![Quorum::new([nodes(&[1, 2]), nodes(&[1, 2, 3])].into())];
        assert_eq!(needed(&GroupQuorum { views, alive: nodes(&[1, 2, 3, 4]), is_guess: false }), [1, 2]);
    }

    #[test]
    fn a_running_replica_that_does_not_respond_postpones_a_removal() {
        let replicas = vec![NodeId(2)];
        let record = GroupRecord { id: GroupId(2), kind: GroupKind::Shared, preferred: NodeId(2), replicas };
        let check =
            |alive| check_quorums(&[(record.id, GroupQuorum::estimate(&record, None, alive))], NodeId(3));
        assert!(check(nodes(&[1, 2])).is_err());
        assert!(check(nodes(&[1])).is_ok(), "a group that is lost anyway does not block the removal");
    }

    #[test]
    fn an_older_leader_is_judged_by_its_voters_and_its_quorum_contact() {
        let replicas = nodes(&[1, 2, 3]).into_iter().collect();
        let record = GroupRecord { id: GroupId(1), kind: GroupKind::Shared, preferred: NodeId(1), replicas };
        let mut status = GroupStatus {
            home: Some(NodeId(1)),
            voters: nodes(&[1, 2]),
            learners: nodes(&[3]),
            ..GroupStatus::default()
        };
        assert_eq!(needed(&GroupQuorum::estimate(&record, Some(&status), nodes(&[1, 2, 3]))), [1, 2]);
        status.quorum_silent_ms = Some(QUORUM_SILENCE_MS_MAX + 1);
        let silent = GroupQuorum::estimate(&record, Some(&status), nodes(&[1, 2, 3]));
        assert_eq!((needed(&silent), silent.count().spare()), (vec![1, 2, 3], None));
    }
}
