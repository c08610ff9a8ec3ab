//! State replacement for a replica that has diverged from the majority.
//!
//! The replica requests a snapshot from a replica in the majority, preferably the leader. The snapshot is
//! staged next to its own state while Raft keeps voting. Raft then stops, the states are swapped in one
//! transaction, and Raft restarts with the new state and the existing log and vote. Raft cannot do this
//! itself, because it ignores snapshots of entries that it has already committed.
//!
//! **Architecture invariant**: the replaced state is retained; see [`diverged_states`](super::diverged_states). A crash
//! leaves either the complete old state or the complete new one.

use std::time::Duration;

use tokio::sync::oneshot;

use super::digest_majority::DigestReply;
use super::digests::DigestReader;
use super::network::GroupNetwork;
use super::snapshot::{SnapshotReceiver, StagedSnapshot};
use super::state::GroupStatus;
use super::{GroupError, GroupInner, GroupResources, diverged_states, startup};
use crate::identity::{GroupId, NodeId};

/// The maximum number of diverged states that a group retains before it waits for an operator. Without a
/// limit, a state machine that keeps diverging would fill the disk.
const DIVERGED_STATES_MAX: usize = 8;

/// An error replacing a diverged state. The state is unchanged.
#[derive(Debug, thiserror::Error)]
pub(super) enum ReplacementError {
    #[error(
        "{DIVERGED_STATES_MAX} diverged states have already been set aside; resolve and remove them first"
    )]
    TooMany,
    #[error("cannot read the diverged states that were set aside: {0}")]
    Leftovers(String),
    #[error("{0} did not send its state")]
    Refused(NodeId),
    #[error("the state transfer from {0} was incomplete")]
    Incomplete(NodeId),
    #[error("the state of {from} ends at entry {arrived}, before this replica's last entry {own}")]
    Older { from: NodeId, arrived: u64, own: u64 },
    #[error("failed to restart Raft: {0}")]
    Stopped(#[from] GroupError),
}

impl GroupInner {
    /// Replaces this replica's state with that of node `from`, from which it differs at `index`.
    pub(super) async fn replace_state(&self, from: NodeId, index: u64) -> Result<(), ReplacementError> {
        let GroupResources { store, network, receiver, digests, marks, .. } = &self.lasting;
        let options = self.engine.load().options.clone();
        let group = options.id;
        let patience = options.response_timeout();
        let state = store.snapshot().map_err(|closed| ReplacementError::Leftovers(closed.to_string()))?;
        let kept = diverged_states::list_states(&state, group);
        drop(state);
        if kept.map_err(|error| ReplacementError::Leftovers(error.format_chain()))?.len()
            >= DIVERGED_STATES_MAX
        {
            return Err(ReplacementError::TooMany);
        }
        let since = first_difference(network, digests, group, from, index, patience).await;
        let own = *marks.applied.borrow();
        let arrived = fetch_snapshot(receiver, network, from, own, patience).await?;
        self.restart_raft(Some(startup::StagedState { progress: arrived.progress, since, own })).await?;
        Ok(())
    }

    /// Restarts Raft over the current state.
    pub(super) async fn resume_raft(&self) -> Result<(), GroupError> {
        self.restart_raft(None).await
    }

    async fn restart_raft(&self, renewed: Option<startup::StagedState>) -> Result<(), GroupError> {
        let _changing = self.changing.lock().await;
        if self.lasting.home_sender.lock().is_none() {
            // The group is closing.
            return Ok(());
        }
        let timeouts = self.engine.load().options.timeouts;
        startup::restart_engine(self, timeouts, renewed).await
    }
}

/// Requests a snapshot at index `own` or later from a replica, and waits until it is staged next to this
/// replica's state.
pub(super) async fn fetch_snapshot(
    receiver: &SnapshotReceiver,
    network: &GroupNetwork,
    from: NodeId,
    own: u64,
    patience: Duration,
) -> Result<StagedSnapshot, ReplacementError> {
    let begun = receiver.expect_replacement(from);
    if !network.request_replacement(from, receiver.group, own, patience).await {
        receiver.stop_expecting();
        return Err(ReplacementError::Refused(from));
    }
    let arriving = tokio::time::timeout(patience, begun).await;
    receiver.stop_expecting();
    let arriving: oneshot::Receiver<StagedSnapshot> =
        arriving.ok().and_then(Result::ok).ok_or(ReplacementError::Refused(from))?;
    // No overall timeout is needed: the transfer fails if any chunk is late.
    let arrived = arriving.await.map_err(|_given_up| ReplacementError::Incomplete(from))?;
    let last = arrived.progress.applied.map_or(0, |at| at.index);
    if last < own {
        return Err(ReplacementError::Older { from, arrived: last, own });
    }
    Ok(arrived)
}

/// Finds the first index at which this replica's state differs from a peer's, given that it differs at
/// `index`. Diverged states never converge, so a binary search works. If the peer stops responding, returns
/// the earliest difference found so far.
async fn first_difference(
    network: &GroupNetwork,
    digests: &DigestReader,
    group: GroupId,
    peer: NodeId,
    index: u64,
    patience: Duration,
) -> u64 {
    let mut same = 0;
    let mut differs = index;
    while differs - same > 1 {
        let middle = same + (differs - same) / 2;
        let Ok(own) = digests.digest_at(middle) else { break };
        match network.request_digest(peer, group, middle, patience).await {
            Some(DigestReply::Digest(digest)) if own == Some(digest) => same = middle,
            Some(DigestReply::Digest(_)) => differs = middle,
            Some(DigestReply::Mute) | None => break,
        }
    }
    differs
}

/// Returns the index at which this replica's state diverged from a peer's, if it did. Called before the
/// peer's snapshot replaces the state.
pub(super) async fn find_divergence(
    network: &GroupNetwork,
    digests: &DigestReader,
    marks: &GroupStatus,
    peer: NodeId,
    patience: Duration,
) -> Option<u64> {
    let applied = *marks.applied.borrow();
    if applied == 0 {
        return None;
    }
    let own = digests.digest_at(applied).ok()?;
    match network.request_digest(peer, digests.group, applied, patience).await {
        Some(DigestReply::Digest(digest)) if own != Some(digest) => {
            Some(first_difference(network, digests, digests.group, peer, applied, patience).await)
        }
        Some(DigestReply::Digest(_) | DigestReply::Mute) | None => None,
    }
}
