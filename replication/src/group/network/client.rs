//! The client side of Raft RPCs.

use std::future::Future;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use futures_util::future::BoxFuture;
use futures_util::stream::{self, BoxStream};
use futures_util::{FutureExt, Stream, StreamExt};
use openraft::errors::{RPCError, ReplicationClosed, StreamingError, Timeout, Unreachable};
use openraft::network::{Backoff, RPCOption, RaftNetworkFactory, RaftNetworkV2};
use openraft::raft::{
    AppendEntriesRequest, AppendError, AppendResult, SnapshotResponse, TransferLeaderError,
    TransferLeaderRequest, TransferLeaderResponse, VoteRequest, VoteResponse,
};
use openraft::storage::Snapshot;
use openraft::{BasicNode, OptionalSend, RPCTypes};
use parking_lot::Mutex;

use super::super::GroupOptions;
use super::super::consensus::{
    CommittedLeaderId, Consensus, ConsensusLogId, ConsensusMembers, ConsensusVote,
};
use super::super::snapshot::{GroupSnapshot, SendError, send_snapshot};
use super::super::state::GroupStatus;
use super::wire::{
    CALL_STREAM_TAG, GroupRequest, GroupResponse, InvalidMessage, RequestBody, SentAppend, WireLogId,
    WireVote, decode_message, encode_first_frame,
};
use super::{GroupNetwork, PeerCallError, appends};
use crate::identity::{GroupId, NodeId};
use crate::transport::TransportError;

/// Creates a group's Raft clients, one for each peer.
pub(in crate::group) struct PeerClientFactory {
    network: Arc<GroupNetwork>,
    group: GroupId,
    node: NodeId,
    /// How long an append may stay unanswered before its stream is reopened.
    patience: Duration,
    /// The delay before retrying an unreachable peer.
    pause: Duration,
    lease: Duration,
    marks: Arc<GroupStatus>,
}

/// A group's Raft client for one peer.
pub(in crate::group) struct PeerClient {
    network: Arc<GroupNetwork>,
    group: GroupId,
    node: NodeId,
    peer: NodeId,
    patience: Duration,
    pause: Duration,
    lease: Duration,
    marks: Arc<GroupStatus>,
    way: AppendMode,
    /// The last entry that the peer acknowledged.
    acked: Mutex<Option<ConsensusLogId>>,
    /// Whether the loss of acknowledged entries by this peer has been logged.
    is_loss_logged: AtomicBool,
}

/// How appends are sent.
#[derive(Clone, Copy, PartialEq, Eq)]
enum AppendMode {
    /// On a dedicated stream.
    Stream,
    /// Batched with the heartbeats of other groups.
    Beats,
}

impl PeerClientFactory {
    pub(in crate::group) fn new(
        network: &Arc<GroupNetwork>,
        marks: &Arc<GroupStatus>,
        options: &GroupOptions,
    ) -> Self {
        Self {
            network: Arc::clone(network),
            group: options.id,
            node: options.node,
            patience: options.response_timeout(),
            pause: options.timeouts.heartbeat,
            lease: options.timeouts.election_max,
            marks: Arc::clone(marks),
        }
    }

    fn create_client(&self, peer: NodeId, way: AppendMode) -> PeerClient {
        PeerClient {
            network: Arc::clone(&self.network),
            group: self.group,
            node: self.node,
            peer,
            patience: self.patience,
            pause: self.pause,
            lease: self.lease,
            marks: Arc::clone(&self.marks),
            way,
            acked: Mutex::default(),
            is_loss_logged: AtomicBool::new(false),
        }
    }
}

impl RaftNetworkFactory<Consensus> for PeerClientFactory {
    type Network = PeerClient;

    async fn new_client(&mut self, target: NodeId, _node: &BasicNode) -> PeerClient {
        self.create_client(target, AppendMode::Stream)
    }

    async fn new_heartbeat_client(&mut self, target: NodeId, _node: &BasicNode) -> PeerClient {
        self.create_client(target, AppendMode::Beats)
    }
}

impl PeerClient {
    fn to_rpc_error(&self, why: &PeerCallError, action: RPCTypes, timeout: Duration) -> RPCError<Consensus> {
        if let PeerCallError::Transport(TransportError::Late { .. }) = why {
            return Timeout { action, id: self.node, target: self.peer, timeout }.into();
        }
        Unreachable::new(why).into()
    }

    async fn send_request(
        &self,
        ask: RequestBody,
        deadline: Duration,
    ) -> Result<GroupResponse, PeerCallError> {
        let question = GroupRequest { group: self.group.0, ask };
        let answer =
            self.network.call(self.peer, encode_first_frame(CALL_STREAM_TAG, &question), deadline).await?;
        match decode_message(&answer)? {
            GroupResponse::Refused(refusal) => Err(refusal.into()),
            answer @ (GroupResponse::Vote { .. }
            | GroupResponse::HandOver { .. }
            | GroupResponse::Digest(_)
            | GroupResponse::Renewal { .. }
            | GroupResponse::Quorum(_)
            | GroupResponse::Behind { .. }) => Ok(answer),
        }
    }

    async fn request_vote(
        &self,
        ask: RequestBody,
        deadline: Duration,
    ) -> Result<VoteResponse<Consensus>, RPCError<Consensus>> {
        let answer = self.send_request(ask, deadline).await.and_then(|answer| match answer {
            GroupResponse::Vote { vote, last, granted } => {
                Ok(VoteResponse::new(vote.to_vote()?, last.map(WireLogId::to_log_id), granted))
            }
            GroupResponse::HandOver { .. }
            | GroupResponse::Digest(_)
            | GroupResponse::Renewal { .. }
            | GroupResponse::Quorum(_)
            | GroupResponse::Behind { .. }
            | GroupResponse::Refused(_) => Err(InvalidMessage::Contradiction.into()),
        });
        answer.map_err(|why| self.to_rpc_error(&why, RPCTypes::Vote, deadline))
    }

    /// Passes a response through, unless it shows that the peer lost entries that it had acknowledged. Raft
    /// relies on replicas keeping their entries, so such a peer is treated as unreachable.
    fn check_log_loss(
        &self,
        answer: AppendResult<Consensus>,
    ) -> Result<AppendResult<Consensus>, PeerCallError> {
        let mut acked = self.acked.lock();
        match &answer {
            Ok(upto) => *acked = (*acked).max(*upto),
            // A conflict at an acknowledged entry means that the peer lost it. This holds for any conflict on
            // a heartbeat, because heartbeats refer only to acknowledged entries.
            Err(AppendError::Conflict { log_id: at, .. })
                if self.way == AppendMode::Beats || Some(*at) <= *acked =>
            {
                if !self.is_loss_logged.swap(true, Ordering::Relaxed) {
                    let group = self.group;
                    let peer = self.peer;
                    tracing::error!(%group, %peer, "{}", PeerCallError::Reverted);
                }
                return Err(PeerCallError::Reverted);
            }
            Err(AppendError::Conflict { .. } | AppendError::HigherVote(_)) => {}
        }
        Ok(answer)
    }

    /// Sends one append, batched with the heartbeats of other groups.
    async fn send_heartbeat(
        &self,
        request: &AppendEntriesRequest<Consensus>,
        deadline: Duration,
    ) -> Result<AppendResult<Consensus>, RPCError<Consensus>> {
        let said = self
            .network
            .send_heartbeat(self.peer, self.group, super::wire::encode_append(request), deadline)
            .await;
        let answer =
            said.and_then(|answer| self.check_log_loss(answer.to_append_result(&SentAppend::new(request))??));
        answer.map_err(|why| self.to_rpc_error(&why, RPCTypes::AppendEntries, deadline))
    }
}

impl RaftNetworkV2<Consensus> for PeerClient {
    type SnapshotData = GroupSnapshot;

    async fn append_entries(
        &mut self,
        rpc: AppendEntriesRequest<Consensus>,
        option: RPCOption,
    ) -> Result<AppendResult<Consensus>, RPCError<Consensus>> {
        self.send_heartbeat(&rpc, option.soft_ttl()).await
    }

    fn stream_append<'s, S>(
        &'s mut self,
        mut input: S,
        option: RPCOption,
    ) -> BoxFuture<
        's,
        Result<BoxStream<'s, Result<AppendResult<Consensus>, RPCError<Consensus>>>, RPCError<Consensus>>,
    >
    where
        S: Stream<Item = AppendEntriesRequest<Consensus>> + OptionalSend + Unpin + 'static,
    {
        let peer = &*self;
        if peer.way == AppendMode::Beats {
            // Raft sends the peer no further heartbeat until this one ends, and never cancels it.
            let deadline = option.hard_ttl();
            let answers = stream::once(async move {
                let request = input.next().await?;
                Some(peer.send_heartbeat(&request, deadline).await)
            });
            let answers: BoxStream<'s, _> = answers.filter_map(async |answer| answer).boxed();
            return async move { Ok(answers) }.boxed();
        }
        async move {
            let error = |why: &PeerCallError| peer.to_rpc_error(why, RPCTypes::AppendEntries, peer.patience);
            // Wait for the first request before connecting, because Raft may have nothing to send.
            let Some(first) = input.next().await else { return Ok(stream::empty().boxed()) };
            let input = stream::iter([first]).chain(input);
            peer.network.count_append_stream();
            let opened = appends::open_stream(&peer.network, peer.peer, peer.group, peer.patience).await;
            let stream = opened.map_err(|why| error(&why))?;
            let answers = appends::pipeline_appends(stream, peer.peer, input, peer.patience);
            let answers: BoxStream<'s, _> = answers
                .map(move |answer| {
                    answer.and_then(|answer| peer.check_log_loss(answer)).map_err(|why| error(&why))
                })
                .boxed();
            Ok(answers)
        }
        .boxed()
    }

    async fn vote(
        &mut self,
        rpc: VoteRequest<Consensus>,
        option: RPCOption,
    ) -> Result<VoteResponse<Consensus>, RPCError<Consensus>> {
        self.request_vote(RequestBody::from_vote(&rpc), option.soft_ttl()).await
    }

    async fn pre_vote(
        &mut self,
        rpc: VoteRequest<Consensus>,
        option: RPCOption,
    ) -> Result<VoteResponse<Consensus>, RPCError<Consensus>> {
        if self.marks.is_lease_extended(&self.network.stalls, self.lease) {
            return Err(
                Unreachable::from_string("this node has stalled, and still waits for its leader").into()
            );
        }
        self.request_vote(RequestBody::from_pre_vote(&rpc), option.soft_ttl()).await
    }

    async fn full_snapshot(
        &mut self,
        vote: ConsensusVote,
        snapshot: Snapshot<CommittedLeaderId, ConsensusMembers, GroupSnapshot>,
        cancel: impl Future<Output = ReplicationClosed> + OptionalSend + 'static,
        _option: RPCOption,
    ) -> Result<SnapshotResponse<Consensus>, StreamingError<Consensus>> {
        let unreachable = |why: &PeerCallError| StreamingError::Unreachable(Unreachable::new(why));
        let GroupSnapshot::Export(export) = snapshot.snapshot else {
            return Err(Unreachable::from_string("there is no snapshot to send").into());
        };
        let transport = Arc::clone(self.network.transport().map_err(|why| unreachable(&why))?);
        let accord = &self.marks.accord;
        let at = snapshot.meta.last_log_id.map_or(0, |at| at.index);
        let send_right = async {
            // Wait until this state has been compared with the other voters. The receiver lacks the log and
            // cannot verify the state, so sending a diverged state could give that state a majority. If too
            // few voters respond in time, send the state anyway, because no other is available.
            let _ = tokio::time::timeout(self.patience, accord.wait_until_compared(at)).await;
            if !accord.may_send_state(self.node) {
                tracing::trace!(target: "probe", snapshot_withheld = true);
                return None;
            }
            Some(send_snapshot(transport.as_ref(), self.peer, self.group, &vote, export, self.patience).await)
        };
        let sent = tokio::select! {
            biased;
            closed = cancel => return Err(closed.into()),
            sent = send_right => sent,
        };
        let Some(sent) = sent else {
            return Err(Unreachable::from_string("this replica's state differs from the majority's").into());
        };
        sent.map(SnapshotResponse::new).map_err(|error: SendError| {
            tracing::warn!(group = %self.group, peer = %self.peer, %error, "failed to send a snapshot; will retry");
            Unreachable::new(&error).into()
        })
    }

    async fn transfer_leader(
        &mut self,
        req: TransferLeaderRequest<Consensus>,
        option: RPCOption,
    ) -> Result<TransferLeaderResponse<Consensus>, RPCError<Consensus>> {
        let ask = RequestBody::HandOver {
            from_leader: WireVote::new(req.from_leader()),
            to: req.to_node_id().0,
            last: req.last_log_id().map(WireLogId::new),
        };
        let deadline = option.soft_ttl();
        let answer = self.send_request(ask, deadline).await.and_then(|answer| match answer {
            GroupResponse::HandOver { taken } => Ok(taken),
            GroupResponse::Vote { .. }
            | GroupResponse::Digest(_)
            | GroupResponse::Renewal { .. }
            | GroupResponse::Quorum(_)
            | GroupResponse::Behind { .. }
            | GroupResponse::Refused(_) => Err(InvalidMessage::Contradiction.into()),
        });
        let taken = answer.map_err(|why| self.to_rpc_error(&why, RPCTypes::TransferLeader, deadline))?;
        let refused =
            || TransferLeaderError::LogNotFlushed { expected: req.last_log_id().copied(), actual: None };
        Ok(if taken { Ok(()) } else { Err(refused()) })
    }

    fn backoff(&self) -> Option<Backoff> {
        Some(Backoff::new(std::iter::repeat(self.pause)))
    }
}
