//! Handles peer requests for a group's local replica.

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::BoxFuture;
use futures_util::stream::BoxStream;
use futures_util::{FutureExt, StreamExt};
use openraft::async_runtime::watch::WatchReceiver;
use openraft::raft::{AppendEntriesRequest, TransferLeaderRequest, VoteRequest, VoteResponse};
use openraft::storage::RaftStateMachine;
use openraft::{Instant, Raft, ServerState};
use tokio::sync::Semaphore;

use super::super::consensus::{Consensus, to_log_point};
use super::super::digests::DigestReader;
use super::super::log::GroupLog;
use super::super::quorum::Quorum;
use super::super::snapshot::{SnapshotHeader, SnapshotReceiver, SnapshotResult};
use super::super::stalls::{ALLOWANCE_MAX, StallTracker};
use super::super::state::{GroupState, GroupStatus};
use super::super::state_replacement::find_divergence;
use super::GroupNetwork;
use super::wire::{AppendResponse, PeerRejection};
use crate::identity::NodeId;
use crate::machine::Digest;
use crate::store::InjectedBugs;
use crate::store::record::LogPoint;
use crate::transport::{DuplexStream, Transport};

/// The requests that peers can send to a replica, independent of its state machine type.
pub(in crate::group) trait Replica: Send + Sync {
    /// Processes appends in order. The stream ends after the first unsuccessful one.
    fn appends(
        &self,
        requests: BoxStream<'static, AppendEntriesRequest<Consensus>>,
    ) -> BoxStream<'static, AppendResponse>;

    fn append(&self, request: AppendEntriesRequest<Consensus>) -> BoxFuture<'static, AppendResponse> {
        let mut answers = self.appends(futures_util::stream::once(async { request }).boxed());
        async move { answers.next().await.unwrap_or(AppendResponse::Refused(PeerRejection::Stopped)) }.boxed()
    }

    fn vote(
        &self,
        request: VoteRequest<Consensus>,
        is_transfer: bool,
    ) -> BoxFuture<'static, Result<VoteResponse<Consensus>, PeerRejection>>;

    fn pre_vote(
        &self,
        request: VoteRequest<Consensus>,
    ) -> BoxFuture<'static, Result<VoteResponse<Consensus>, PeerRejection>>;

    /// Handles a leadership transfer. Every follower receives the request, not only the target. Returns
    /// whether this replica accepted it.
    fn hand_over(
        &self,
        request: TransferLeaderRequest<Consensus>,
    ) -> BoxFuture<'static, Result<bool, PeerRejection>>;

    /// Returns the state digest at `index`, waiting briefly for that entry to be applied.
    fn digest(
        &self,
        from: NodeId,
        index: u64,
    ) -> BoxFuture<'static, Result<Result<Digest, LaggingReplica>, PeerRejection>>;

    /// Starts sending a snapshot to a diverged peer, if this replica has the majority's state and has applied
    /// `index`. Waits briefly for that entry, but not for the transfer. Returns whether the transfer started.
    fn renew(
        &self,
        transport: Arc<dyn Transport>,
        to: NodeId,
        index: u64,
    ) -> BoxFuture<'static, Result<bool, PeerRejection>>;

    /// Receives the snapshot whose header is `head`.
    fn receive<'s>(
        &'s self,
        network: &'s GroupNetwork,
        from: NodeId,
        head: SnapshotHeader,
        stream: &'s mut DuplexStream,
    ) -> BoxFuture<'s, SnapshotResult>;

    fn quorum(&self) -> Result<Quorum, PeerRejection>;

    /// Sends a heartbeat if this replica is the leader.
    fn beat(&self) -> BoxFuture<'static, ()>;
}

/// The last applied index of a replica that has not reached the requested one.
pub(in crate::group) struct LaggingReplica {
    pub(super) applied: u64,
}

/// The replica of an open group.
pub(in crate::group) struct ActiveReplica {
    pub(in crate::group) raft: Raft<Consensus, GroupState>,
    pub(in crate::group) log: GroupLog,
    pub(in crate::group) receiver: Arc<SnapshotReceiver>,
    pub(in crate::group) marks: Arc<GroupStatus>,
    pub(in crate::group) digests: DigestReader,
    pub(in crate::group) node: NodeId,
    /// Held while a snapshot is being sent to a diverged peer.
    pub(in crate::group) renewing: Arc<Semaphore>,
    pub(in crate::group) sabotage: InjectedBugs,
    /// The leader lease: how long followers stay with a leader after its last message.
    pub(in crate::group) lease: Duration,
    pub(in crate::group) stalls: Arc<StallTracker>,
    /// The last entry that this node had when it deleted an earlier replica of the group.
    pub(in crate::group) deleted_log_end: Option<LogPoint>,
}

impl ActiveReplica {
    /// Returns whether this node's stalls can explain the silence of its leader or, on the leader, of its followers.
    fn is_lease_extended(&self) -> bool {
        let acked = self.raft.data_metrics().borrow_watched().last_quorum_acked;
        acked.is_some_and(|acked| self.stalls.explains(acked.elapsed(), self.lease))
            || self.marks.is_lease_extended(&self.stalls, self.lease)
    }

    /// Returns whether the deleted log would have denied this candidate the vote.
    fn predates_deletion(&self, request: &VoteRequest<Consensus>) -> bool {
        request.last_log_id.as_ref().map(to_log_point) < self.deleted_log_end
    }
}

/// Returns whether a leader should send heartbeats after `silence` without a response from a quorum. A leader
/// that can send but not receive would prevent the others from electing a working one. After two lease
/// periods without a response, the leader therefore alternates between three periods without heartbeats,
/// which allow an election, and one period with heartbeats, in case the followers were only paused.
fn should_send_heartbeats(silence: Duration, lease: Duration) -> bool {
    let lease_ns = lease.as_nanos().max(1);
    let leases = silence.as_nanos() / lease_ns;
    leases < 2 || leases % 4 == 1
}

impl Replica for ActiveReplica {
    fn appends(
        &self,
        requests: BoxStream<'static, AppendEntriesRequest<Consensus>>,
    ) -> BoxStream<'static, AppendResponse> {
        let marks = Arc::clone(&self.marks);
        let requests =
            requests.inspect(move |_request| *marks.last_append.lock() = Some(tokio::time::Instant::now()));
        forward_appends(&self.raft, requests.boxed())
    }

    /// Raft acknowledges a heartbeat while earlier entries still wait for the disk. The response waits for them here,
    /// so that a replica whose disk hangs does not count as an available voter or receive the leadership.
    fn append(&self, request: AppendEntriesRequest<Consensus>) -> BoxFuture<'static, AppendResponse> {
        let log = self.log.clone();
        let last = log.last_index();
        let patience = self.lease * 4;
        let mut answers = self.appends(futures_util::stream::iter([request]).boxed());
        let answer = async move {
            let answer = answers.next().await?;
            if answer == AppendResponse::Done && last > 0 {
                tokio::time::timeout(patience, log.wait_until_flushed(last)).await.ok()?.ok()?;
            }
            Some(answer)
        };
        answer.map(|answer| answer.unwrap_or(AppendResponse::Refused(PeerRejection::Stopped))).boxed()
    }

    fn vote(
        &self,
        request: VoteRequest<Consensus>,
        is_transfer: bool,
    ) -> BoxFuture<'static, Result<VoteResponse<Consensus>, PeerRejection>> {
        if self.sabotage.term_ignored {
            return grant_any_vote(&request);
        }
        if self.predates_deletion(&request) {
            return async { Err(PeerRejection::UnknownGroup) }.boxed();
        }
        forward_vote(self.raft.clone(), request, is_transfer).boxed()
    }

    fn pre_vote(
        &self,
        request: VoteRequest<Consensus>,
    ) -> BoxFuture<'static, Result<VoteResponse<Consensus>, PeerRejection>> {
        if self.sabotage.term_ignored {
            return grant_any_vote(&request);
        }
        if self.predates_deletion(&request) {
            return async { Err(PeerRejection::UnknownGroup) }.boxed();
        }
        if self.is_lease_extended() {
            let vote = self.raft.server_metrics().borrow_watched().vote;
            let response = VoteResponse::<Consensus>::new(vote, None, false);
            return async move { Ok(response) }.boxed();
        }
        let raft = self.raft.clone();
        async move { raft.pre_vote(request).await.map_err(|_stopped| PeerRejection::Stopped) }.boxed()
    }

    fn hand_over(
        &self,
        request: TransferLeaderRequest<Consensus>,
    ) -> BoxFuture<'static, Result<bool, PeerRejection>> {
        // A diverged replica must not become the leader.
        if *request.to_node_id() == self.node && !self.marks.accord.matches_majority() {
            return async { Ok(false) }.boxed();
        }
        let raft = self.raft.clone();
        async move {
            let taken =
                raft.handle_transfer_leader(request).await.map_err(|_stopped| PeerRejection::Stopped)?;
            Ok(taken.is_ok())
        }
        .boxed()
    }

    fn digest(
        &self,
        from: NodeId,
        index: u64,
    ) -> BoxFuture<'static, Result<Result<Digest, LaggingReplica>, PeerRejection>> {
        let marks = Arc::clone(&self.marks);
        let digests = self.digests.clone();
        let patience = self.lease;
        async move {
            if !marks.members.lock().contains(from) {
                return Err(PeerRejection::UnknownGroup);
            }
            let mut applied = marks.applied.subscribe();
            let is_there = applied.wait_for(|applied| *applied >= index);
            if !matches!(tokio::time::timeout(patience, is_there).await, Ok(Ok(_))) {
                return Ok(Err(LaggingReplica { applied: *marks.applied.borrow() }));
            }
            digests.digest_at(index).ok().flatten().map(Ok).ok_or(PeerRejection::Stopped)
        }
        .boxed()
    }

    fn renew(
        &self,
        transport: Arc<dyn Transport>,
        to: NodeId,
        index: u64,
    ) -> BoxFuture<'static, Result<bool, PeerRejection>> {
        let marks = Arc::clone(&self.marks);
        let patience = self.lease;
        let node = self.node;
        let receiver = Arc::clone(&self.receiver);
        let renewing = Arc::clone(&self.renewing);
        let raft = self.raft.clone();
        async move {
            if !marks.members.lock().contains(to) {
                return Err(PeerRejection::UnknownGroup);
            }
            let mut applied = marks.applied.subscribe();
            let is_there = applied.wait_for(|applied| *applied >= index);
            let is_there = matches!(tokio::time::timeout(patience, is_there).await, Ok(Ok(_)));
            let Ok(permit) = renewing.try_acquire_owned() else { return Ok(false) };
            if !is_there || !marks.accord.may_send_state(node) {
                return Ok(false);
            }
            tokio::spawn(async move {
                let mut server = raft.server_metrics();
                tokio::select! {
                    sent = receiver.send_replacement(transport.as_ref(), node, to, patience) => {
                        if let Err(error) = sent {
                            let group = receiver.group;
                            tracing::warn!(%group, peer = %to, %error, "failed to send the state to a peer that requested it");
                        }
                    }
                    // Abort the transfer when Raft stops, so that it does not keep the database files open.
                    () = async { while server.changed().await.is_ok() {} } => {}
                }
                drop(permit);
            });
            Ok(true)
        }
        .boxed()
    }

    fn receive<'s>(
        &'s self,
        network: &'s GroupNetwork,
        from: NodeId,
        head: SnapshotHeader,
        stream: &'s mut DuplexStream,
    ) -> BoxFuture<'s, SnapshotResult> {
        if head.is_replacement() {
            return self.receiver.receive_replacement(from, head, stream).boxed();
        }
        async move {
            // Reject the snapshot, because it would overwrite a diverged state that must be retained. This
            // replica is already fetching a replacement state.
            if self.marks.accord.is_frozen() {
                return SnapshotResult::Refused(PeerRejection::Stopped);
            }
            let diverged = find_divergence(network, &self.digests, &self.marks, from, self.lease * 4).await;
            self.receiver.receive(&self.raft, &self.marks, from, head, stream, diverged).await
        }
        .boxed()
    }

    fn quorum(&self) -> Result<Quorum, PeerRejection> {
        Ok(Quorum::from_metrics(&self.raft.metrics().borrow_watched(), self.lease))
    }

    fn beat(&self) -> BoxFuture<'static, ()> {
        let raft = self.raft.clone();
        let lease = self.lease;
        let marks = Arc::clone(&self.marks);
        let stalls = Arc::clone(&self.stalls);
        async move {
            // A diverged leader sends no heartbeats, so that the other replicas elect a leader that has the
            // majority's state.
            if marks.accord.is_diverged() {
                return;
            }
            let is_home = raft.server_metrics().borrow_watched().state == ServerState::Leader;
            let acked = raft.data_metrics().borrow_watched().last_quorum_acked;
            let silence = acked.map_or(Duration::ZERO, |acked| acked.elapsed());
            // If short pauses have caused no election, the followers may be starved. Outlast their extended leases.
            let is_prolonged = silence > ALLOWANCE_MAX * 2 && stalls.is_enabled();
            let period = if is_prolonged { lease + ALLOWANCE_MAX / 2 } else { lease };
            if is_home && should_send_heartbeats(silence.saturating_sub(stalls.allowance(silence)), period) {
                // An error means that Raft has stopped, so no heartbeat is needed.
                let _ = raft.trigger().heartbeat().await;
            }
        }
        .boxed()
    }
}

/// Passes appends to Raft and converts its responses.
pub(super) fn forward_appends<S: RaftStateMachine<Consensus>>(
    raft: &Raft<Consensus, S>,
    requests: BoxStream<'static, AppendEntriesRequest<Consensus>>,
) -> BoxStream<'static, AppendResponse> {
    let answers = raft.stream_append(requests).map(|answer| match answer {
        Ok(result) => AppendResponse::new(&result),
        Err(_stopped) => AppendResponse::Refused(PeerRejection::Stopped),
    });
    answers.boxed()
}

/// Passes a vote request to Raft. A leadership transfer overrides only the lease of the leader that ordered it. The
/// message does not name that leader, but it is the only one of the term before the candidate's.
pub(super) async fn forward_vote<S: RaftStateMachine<Consensus>>(
    raft: Raft<Consensus, S>,
    mut request: VoteRequest<Consensus>,
    is_transfer: bool,
) -> Result<VoteResponse<Consensus>, PeerRejection> {
    if is_transfer {
        let own = raft.with_raft_state(|state| *state.vote_ref()).await;
        let own = own.map_err(|_stopped| PeerRejection::Stopped)?;
        let is_predecessor = own.committed && own.leader_id.term + 1 == request.vote.leader_id.term;
        request.leadership_transfer_from = is_predecessor.then_some(own);
    }
    raft.vote(request).await.map_err(|_stopped| PeerRejection::Stopped)
}

/// Grants any vote request. Used for fault injection.
fn grant_any_vote(
    request: &VoteRequest<Consensus>,
) -> BoxFuture<'static, Result<VoteResponse<Consensus>, PeerRejection>> {
    let response = VoteResponse::new(request.vote, request.last_log_id, true);
    async move { Ok(response) }.boxed()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn leader_without_quorum_pauses_its_heartbeats() {
        let lease = Duration::from_millis(250);
        let heard = |ms| should_send_heartbeats(Duration::from_millis(ms), lease);
        let at: Vec<_> = (0..=2_400).step_by(125).filter(|ms| heard(*ms)).collect();
        assert_eq!(at, [0, 125, 250, 375, 1_250, 1_375, 2_250, 2_375]);
    }
}
