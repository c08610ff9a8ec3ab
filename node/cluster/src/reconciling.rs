//! Lets an operator select the correct replica when replicas have diverged and no state has a majority.
//!
//! The decision is sent to every replica. The other replicas save their own state and replace it with a copy
//! of the selected replica's. This restores a majority, and sales resume. Orders that only one of the other
//! replicas confirmed are restored as described in [`parted`](crate::parted).

use std::time::Duration;

use futures_util::future::join_all;
use marquee_replication::{GroupId, NodeId};
use tokio::time::{Instant, timeout};

use crate::answering;
use crate::context::NodeContext;
use crate::rpc::{Reply, RpcRequest};

/// Timeout for each replica's reply.
const ANSWER_MAX: Duration = Duration::from_secs(5);

/// The reason the decision was not applied.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum Undecided {
    /// The selected replica is unreachable.
    #[error("{0} is unreachable, so the other replicas cannot copy its state")]
    Silent(NodeId),
    /// A majority exists, or the replicas have not diverged.
    #[error("a majority of the replicas of {0} agree; there is nothing to decide")]
    Settled(GroupId),
}

/// Notifies all replicas of a group that node `right` has the correct state. Returns the unreachable ones,
/// which compare their state when they return.
///
/// # Errors
/// See [`Undecided`]. Nothing was changed.
pub async fn reconcile(
    context: &NodeContext,
    group: GroupId,
    right: NodeId,
) -> Result<Vec<NodeId>, Undecided> {
    // Notify the selected replica first, so that it is ready to serve its state.
    match tell(context, group, right, right).await {
        Some(true) => {}
        Some(false) => return Err(Undecided::Settled(group)),
        None => return Err(Undecided::Silent(right)),
    }
    let view = context.views.now();
    let others = view.replicas(group).iter().copied().filter(|node| *node != right);
    let told = others.map(|node| async move { (node, tell(context, group, node, right).await) });
    let silent = join_all(told).await.into_iter().filter(|(_node, answer)| answer.is_none());
    Ok(silent.map(|(node, _silent)| node).collect())
}

/// Notifies one replica. Returns whether it had a divergence to resolve, or `None` if it did not answer.
async fn tell(context: &NodeContext, group: GroupId, node: NodeId, right: NodeId) -> Option<bool> {
    let (request, deadline) = (RpcRequest::Reconcile { right }, Instant::now() + ANSWER_MAX);
    let asked = context.home_client.ask(node, group, &request, deadline);
    let reply = timeout(ANSWER_MAX, asked).await.ok()??;
    let Reply::Answer(answer) = &reply else {
        tracing::info!(%group, %node, ?reply, "replica did not accept the reconcile request");
        return None;
    };
    Some(answer == answering::DECIDED)
}
