//! Group membership and membership changes.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use openraft::async_runtime::watch::WatchReceiver;
use openraft::errors::{ChangeMembershipError, ClientWriteError, Fatal, RaftError};
use openraft::{
    BasicNode, ChangeMembers, EntryPayload, Instant, Membership, Precondition, Raft, RaftMetrics,
};

use redb::ReadTransaction;

use super::consensus::{Consensus, ConsensusMembership, decode_membership};
use super::options::GroupOptions;
use super::state::GroupState;
use crate::identity::{GroupId, NodeId};
use crate::machine::MachineError;
use crate::store::progress::ApplyProgress;
use crate::store::{Store, StoreError};

/// The maximum lag, in entries, at which a learner can be promoted to voter.
const PROMOTION_LAG_MAX: u64 = 64;

/// The members of a Raft group.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Members {
    /// The nodes that elect the leader. A command is acknowledged once a majority of them has it. During a
    /// change, this includes both old and new voters.
    pub voters: BTreeSet<NodeId>,
    /// The nodes that replicate the state but never count toward a quorum.
    pub learners: BTreeSet<NodeId>,
    /// Whether a change of voters is in progress (joint consensus). Until it completes, a majority of the old
    /// voters is required too.
    pub is_changing: bool,
}

impl Members {
    pub(super) fn new(membership: &ConsensusMembership) -> Self {
        let voters: BTreeSet<_> = membership.membership().voter_ids().collect();
        let nodes = membership.membership().nodes().map(|(id, _)| *id);
        let learners = nodes.filter(|node| !voters.contains(node)).collect();
        let is_changing = membership.membership().get_joint_config().len() > 1;
        Self { voters, learners, is_changing }
    }

    pub(super) fn contains(&self, node: NodeId) -> bool {
        self.voters.contains(&node) || self.learners.contains(&node)
    }
}

/// An error changing a group's members. Completed steps are not rolled back: learners that were added remain
/// learners.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum MembershipChangeError {
    /// A group needs at least one voter.
    #[error("a group needs at least one voter; nothing was done")]
    NoVoters,
    /// A node is listed as both a voter and a learner.
    #[error("{node} cannot be both a voter and a learner; nothing was done")]
    VoterAndLearner {
        /// The node that is listed twice.
        node: NodeId,
    },
    /// The change would remove the leader from the voters.
    #[error(
        "this node is the leader and cannot be removed from the voters; transfer leadership first; nothing \
     was done"
    )]
    HomeWouldLeave,
    /// Another change is in progress.
    #[error("a membership change is already in progress; try again in a moment")]
    Busy,
    /// This node is not the leader, or lost leadership.
    #[error("this node is not the group's leader; send the request to the leader")]
    NotHome {
        /// The leader, if known.
        home: Option<NodeId>,
    },
    /// The group has stopped.
    #[error("the group has stopped")]
    Stopped,
    /// Raft rejected the change.
    #[error("Raft rejected the membership change: {reason}")]
    Refused {
        /// Raft's error message.
        reason: String,
    },
}

/// An error transferring leadership.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum LeaderTransferError {
    /// Only a voter can become the leader.
    #[error("{to} is not a voter of this group")]
    NotVoter {
        /// The transfer target.
        to: NodeId,
    },
    /// The target is lagging or unresponsive.
    #[error("{to} is {entries} entries behind or not responding; try again when it has caught up")]
    Behind {
        /// The transfer target.
        to: NodeId,
        /// The number of log entries that the target is behind the leader.
        entries: u64,
    },
    /// The target did not become the leader in time. The old leader may still lead, or an election follows.
    #[error("{to} did not become the leader in time")]
    NotTaken {
        /// The transfer target.
        to: NodeId,
    },
    /// This node is not the leader, or lost leadership.
    #[error("this node is not the group's leader; send the request to the leader")]
    NotHome {
        /// The leader, if known.
        home: Option<NodeId>,
    },
    /// The group has stopped.
    #[error("the group has stopped")]
    Stopped,
}

/// Returns the index of a group's last applied entry, or 0 if there is none.
///
/// # Errors
/// Fails if the state cannot be read.
pub fn applied_index(state: &ReadTransaction, group: GroupId) -> Result<u64, StoreError> {
    let progress = ApplyProgress::read_from_snapshot(state, group.0);
    let progress = progress
        .map_err(|error| StoreError::Damaged { file: "state.redb".into(), damage: error.format_chain() })?;
    Ok(progress.applied.map_or(0, |at| at.index))
}

/// Returns the groups in which a node is a voter according to its own state. The node must open these groups
/// even if they were since assigned to other nodes: until the membership change completes, a quorum may need
/// its vote.
///
/// # Errors
/// Fails if the state cannot be read.
pub fn groups_with_voter(store: &Store, node: NodeId) -> Result<BTreeSet<GroupId>, MachineError> {
    let mut groups = BTreeSet::new();
    for (group, progress) in ApplyProgress::read_all(&store.snapshot()?)? {
        if Members::new(&decode_membership(&progress)?).voters.contains(&node) {
            groups.insert(GroupId(group));
        }
    }
    Ok(groups)
}

type GroupRaft = Raft<Consensus, GroupState>;

/// See [`Group::set_members`](crate::Group::set_members).
pub(super) async fn set_members(
    raft: &GroupRaft,
    options: &GroupOptions,
    voters: BTreeSet<NodeId>,
    learners: BTreeSet<NodeId>,
) -> Result<(), MembershipChangeError> {
    if voters.is_empty() {
        return Err(MembershipChangeError::NoVoters);
    }
    if let Some(node) = voters.intersection(&learners).next() {
        return Err(MembershipChangeError::VoterAndLearner { node: *node });
    }
    if !voters.contains(&options.node) {
        return Err(MembershipChangeError::HomeWouldLeave);
    }
    let current = effective_members(raft);
    let known: BTreeSet<NodeId> = current.voters.union(&current.learners).copied().collect();
    for node in voters.union(&learners).filter(|node| !known.contains(node)) {
        let joined = raft.add_learner(*node, BasicNode::new(""), false).await;
        wait_for_metrics(raft, joined.map_err(to_membership_error)?.log_id.index).await?;
    }
    let joining: BTreeSet<NodeId> = voters.difference(&current.voters).copied().collect();
    wait_for_catch_up(raft, options, &voters, &joining).await?;
    let current = effective_members(raft);
    if current.is_changing || current.voters != voters {
        enter_joint_configuration(raft, &voters).await?;
        let changed = raft.change_membership(ChangeMembers::ReplaceAllVoters(voters.clone()), true).await;
        wait_for_metrics(raft, changed.map_err(to_membership_error)?.log_id.index).await?;
    }
    let leaving: BTreeSet<NodeId> =
        effective_members(raft).learners.into_iter().filter(|node| !learners.contains(node)).collect();
    if !leaving.is_empty() {
        let changed = raft.change_membership(ChangeMembers::RemoveNodes(leaving), true).await;
        wait_for_metrics(raft, changed.map_err(to_membership_error)?.log_id.index).await?;
    }
    Ok(())
}

/// Waits until the metrics include the membership entry at `index`. Raft can acknowledge a change before it publishes
/// them, and both the next step and the caller read the members from there.
async fn wait_for_metrics(raft: &GroupRaft, index: u64) -> Result<(), MembershipChangeError> {
    let mut metrics = raft.metrics();
    while replicated_log_length(metrics.borrow_and_update().membership_config.log_id().as_ref()) <= index {
        metrics.changed().await.map_err(|_stopped| MembershipChangeError::Stopped)?;
    }
    Ok(())
}

/// Commits the joint configuration of the newest set of voters and `voters`, unless `voters` is already one of the
/// sets. Raft itself would keep both sets of an interrupted change, and stall if the outgoing one has lost its
/// majority. It would also skip the joint configuration for small changes.
async fn enter_joint_configuration(
    raft: &GroupRaft,
    voters: &BTreeSet<NodeId>,
) -> Result<(), MembershipChangeError> {
    let current = raft.with_raft_state(|state| Arc::clone(state.membership_state.effective())).await;
    let current = current.map_err(|_stopped| MembershipChangeError::Stopped)?;
    let sets = current.membership().get_joint_config();
    if sets.contains(voters) {
        return Ok(());
    }
    let sets = sets.last().into_iter().chain([voters]).cloned().collect();
    let nodes: BTreeMap<_, _> = current.nodes().map(|(id, node)| (*id, node.clone())).collect();
    let joint = Membership::new(sets, nodes)
        .map_err(|error| MembershipChangeError::Refused { reason: error.to_string() })?;
    let unchanged = Precondition::LastMembershipLogId { last_membership_log_id: *current.log_id() };
    raft.append_membership(joint, EntryPayload::Blank, [unchanged]).await.map_err(to_membership_error)?;
    Ok(())
}

/// Returns the members according to the latest membership entry in the log.
fn effective_members(raft: &GroupRaft) -> Members {
    Members::new(&raft.server_metrics().borrow_watched().membership_config)
}

/// Waits until the joining nodes respond and have nearly caught up, and a majority of the new voters
/// responds. Otherwise the change could not commit, and would stall a group that currently has a quorum.
async fn wait_for_catch_up(
    raft: &GroupRaft,
    options: &GroupOptions,
    voters: &BTreeSet<NodeId>,
    joining: &BTreeSet<NodeId>,
) -> Result<(), MembershipChangeError> {
    let mut metrics = raft.metrics();
    let began = tokio::time::Instant::now();
    loop {
        {
            let metrics = metrics.borrow_and_update();
            let Some(lags) = replica_lags(&metrics) else {
                let home = metrics.current_leader;
                return Err(MembershipChangeError::NotHome { home });
            };
            let is_near = |node: &NodeId| lags.get(node).is_some_and(|entries| *entries <= PROMOTION_LAG_MAX);
            let answers = |node: &NodeId| {
                *node == options.node || !is_unresponsive(&metrics, options.timeouts.election_max, *node)
            };
            let answering = voters.iter().filter(|node| answers(node)).count();
            if joining.iter().all(|node| is_near(node) && answers(node)) && answering * 2 > voters.len() {
                return Ok(());
            }
            tracing::trace!(target: "probe", voter_change_blocked = {
                joining.iter().all(is_near) && began.elapsed() > options.timeouts.election_max
            });
        }
        metrics.changed().await.map_err(|_stopped| MembershipChangeError::Stopped)?;
    }
}

/// Returns whether a replica has not responded to this leader within `timeout`.
pub(super) fn is_unresponsive(metrics: &RaftMetrics<Consensus>, timeout: Duration, node: NodeId) -> bool {
    let heard = metrics.heartbeat.as_ref().and_then(|heard| heard.get(&node).copied().flatten());
    heard.is_none_or(|heard| heard.elapsed() > timeout)
}

/// Returns each replica's lag in entries, or `None` if this node is not the leader.
pub(super) fn replica_lags(metrics: &RaftMetrics<Consensus>) -> Option<BTreeMap<NodeId, u64>> {
    let end = metrics.last_log_index.map_or(0, |last| last + 1);
    let replication = metrics.replication.as_ref()?;
    let lag = |matched: &Option<_>| end.saturating_sub(replicated_log_length(matched.as_ref()));
    Some(replication.iter().map(|(node, matched)| (*node, lag(matched))).collect())
}

fn replicated_log_length(matched: Option<&super::consensus::ConsensusLogId>) -> u64 {
    matched.map_or(0, |at| at.index + 1)
}

fn to_membership_error(error: RaftError<Consensus, ClientWriteError<Consensus>>) -> MembershipChangeError {
    match error {
        RaftError::Fatal(Fatal::Stopped | Fatal::StorageError(_) | Fatal::Panicked) => {
            MembershipChangeError::Stopped
        }
        RaftError::APIError(error) => match error {
            ClientWriteError::ForwardToLeader(to) | ClientWriteError::LogEntryDiscarded(to) => {
                MembershipChangeError::NotHome { home: to.leader_id }
            }
            ClientWriteError::ChangeMembershipError(
                ChangeMembershipError::InProgress(_) | ChangeMembershipError::UncommittedLeaderLog(_),
            )
            | ClientWriteError::PreconditionFailed(_) => MembershipChangeError::Busy,
            other @ ClientWriteError::ChangeMembershipError(_) => {
                MembershipChangeError::Refused { reason: other.to_string() }
            }
        },
    }
}
