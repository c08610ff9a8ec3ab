//! Carries a forwarding node's vote to the leader's read barrier, which can then skip its quorum round.
//!
//! The sender observes its vote again for each attempt, so the vote is more recent than every client request
//! that the attempt answers, including coalesced ones. The vote travels in the RPC envelope, which a client
//! cannot influence, and the witness is the authenticated peer. Votes from confined box offices are
//! discarded.
//!
//! See [`Group::witnessed_read_barrier`](marquee_replication::Group::witnessed_read_barrier) for the leader's
//! side.

use std::cell::Cell;

use marquee_replication::{GroupId, NodeId, ObservedVote};
use tokio::task::futures::TaskLocalFuture;

use crate::queries::Query;
use crate::rpc::RpcRequest;

/// The node that forwarded a read, and the vote that it held in `group`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct ReadWitness {
    pub(crate) group: GroupId,
    pub(crate) node: NodeId,
    pub(crate) vote: ObservedVote,
}

type WitnessSlot = Cell<Option<ReadWitness>>;

tokio::task_local! {
    static WITNESS: WitnessSlot;
}

/// Returns whether the leader begins this request with a read barrier.
pub(crate) fn begins_with_barrier(request: &RpcRequest) -> bool {
    match request {
        RpcRequest::Http(request) => matches!(request.method.as_str(), "GET" | "HEAD"),
        RpcRequest::Query(query) => !query.is_status(),
        RpcRequest::WatchSeats { .. } => true,
        RpcRequest::Command(request) => Query::is_in(request),
        RpcRequest::WhoIsHome
        | RpcRequest::Reconcile { .. }
        | RpcRequest::Gateway { .. }
        | RpcRequest::Drill { .. } => false,
    }
}

/// Runs a request's handler with `witness` available to its first read barrier.
pub(crate) fn scope<F: Future>(witness: Option<ReadWitness>, handler: F) -> TaskLocalFuture<WitnessSlot, F> {
    WITNESS.scope(Cell::new(witness), handler)
}

/// Takes the current request's witness, if it is for `group`. Only the first barrier gets it: a later barrier
/// must also cover whatever the handler has learned since the vote was observed.
pub(crate) fn take(group: GroupId) -> Option<ReadWitness> {
    WITNESS.try_with(Cell::take).ok().flatten().filter(|witness| witness.group == group)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn witness_serves_only_the_first_barrier_of_its_own_group() {
        let group = GroupId(7);
        let vote = ObservedVote { leader: NodeId(1), term: 5 };
        let witness = Some(ReadWitness { group, node: NodeId(2), vote });
        assert_eq!(scope(witness, async { (take(group), take(group)) }).await, (witness, None));
        assert_eq!(scope(witness, async { take(GroupId(8)) }).await, None);
        assert_eq!(take(group), None);
    }
}
