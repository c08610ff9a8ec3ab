//! Handles peer requests for a replica that is still waiting for its state.

use std::sync::Arc;

use futures_util::future::BoxFuture;
use futures_util::stream::BoxStream;
use futures_util::{FutureExt, StreamExt};
use openraft::Raft;
use openraft::raft::{AppendEntriesRequest, TransferLeaderRequest, VoteRequest, VoteResponse};
use tokio::sync::watch;

use super::super::consensus::Consensus;
use super::super::snapshot::{Head, Receiver, SnapshotAnswer};
use super::super::stateless::Stateless;
use super::GroupNetwork;
use super::replica::{Behind, Replica, appended};
use super::wire::{AppendAnswer, Refusal};
use crate::identity::NodeId;
use crate::machine::{Digest, Machine};
use crate::transport::{Duplex, Transport};

/// A replica without a state. It votes and accepts appends, which need no state, records the current leader
/// or candidate, and receives the snapshot that it requested. It rejects everything else as if it were
/// stopped.
pub(in crate::group) struct WaitingReplica<M: Machine> {
    pub(in crate::group) raft: Raft<Consensus, Stateless>,
    pub(in crate::group) receiver: Arc<Receiver<M>>,
    pub(in crate::group) home: watch::Sender<Option<NodeId>>,
}

fn refused<T: Send + 'static>() -> BoxFuture<'static, Result<T, Refusal>> {
    std::future::ready(Err(Refusal::Stopped)).boxed()
}

impl<M: Machine> Replica for WaitingReplica<M> {
    fn appends(
        &self,
        requests: BoxStream<'static, AppendEntriesRequest<Consensus>>,
    ) -> BoxStream<'static, AppendAnswer> {
        let home = self.home.clone();
        let noted = requests.inspect(move |request| {
            home.send_replace(Some(request.vote.leader_id.voted_for));
        });
        appended(&self.raft, noted.boxed())
    }

    fn vote(
        &self,
        request: VoteRequest<Consensus>,
    ) -> BoxFuture<'static, Result<VoteResponse<Consensus>, Refusal>> {
        self.home.send_replace(Some(request.vote.leader_id.voted_for));
        let raft = self.raft.clone();
        async move { raft.vote(request).await.map_err(|_stopped| Refusal::Stopped) }.boxed()
    }

    fn pre_vote(
        &self,
        request: VoteRequest<Consensus>,
    ) -> BoxFuture<'static, Result<VoteResponse<Consensus>, Refusal>> {
        self.home.send_replace(Some(request.vote.leader_id.voted_for));
        let raft = self.raft.clone();
        async move { raft.pre_vote(request).await.map_err(|_stopped| Refusal::Stopped) }.boxed()
    }

    fn hand_over(
        &self,
        _request: TransferLeaderRequest<Consensus>,
    ) -> BoxFuture<'static, Result<bool, Refusal>> {
        refused()
    }

    fn digest(
        &self,
        _from: NodeId,
        _index: u64,
    ) -> BoxFuture<'static, Result<Result<Digest, Behind>, Refusal>> {
        refused()
    }

    fn renew(
        &self,
        _transport: Arc<dyn Transport>,
        _to: NodeId,
        _index: u64,
    ) -> BoxFuture<'static, Result<bool, Refusal>> {
        refused()
    }

    fn receive<'s>(
        &'s self,
        _network: &'s GroupNetwork,
        from: NodeId,
        head: Head,
        stream: &'s mut Duplex,
    ) -> BoxFuture<'s, SnapshotAnswer> {
        if head.is_renewal() {
            return self.receiver.receive_renewal(from, head, stream).boxed();
        }
        std::future::ready(SnapshotAnswer::Refused(Refusal::Stopped)).boxed()
    }

    fn beat(&self) -> BoxFuture<'static, ()> {
        std::future::ready(()).boxed()
    }
}
