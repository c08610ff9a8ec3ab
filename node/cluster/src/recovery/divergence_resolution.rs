//! Lets an operator select the correct replica when replicas have diverged and no state has a majority.
//!
//! The decision is sent to every replica. The other replicas save their own state and replace it with a copy
//! of the selected replica's. This restores a majority, and sales resume. Orders that only one of the other
//! replicas confirmed are restored as described in [`divergence_repair`](crate::recovery::divergence_repair).

use std::time::Duration;

use futures_util::future::join_all;
use marquee_compile_once::compile_once;
use marquee_replication::{GroupId, NodeId};
use tokio::time::{Instant, timeout};

use crate::context::NodeContext;
use crate::rpc::{Reply, RpcRequest, handlers};

/// Timeout for each replica's reply.
const REPLY_TIMEOUT: Duration = Duration::from_secs(5);

/// The reason the decision was not applied.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum ReconcileError {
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
/// See [`ReconcileError`]. Nothing was changed.
#[compile_once]
pub async fn reconcile(
    context: &NodeContext,
    group: GroupId,
    right: NodeId,
) -> Result<Vec<NodeId>, ReconcileError> {
    // Notify the selected replica first, so that it is ready to serve its state.
    match notify_replica(context, group, right, right).await {
        Some(true) => {}
        Some(false) => return Err(ReconcileError::Settled(group)),
        None => return Err(ReconcileError::Silent(right)),
    }
    let view = context.views.current();
    let others = view.replicas(group).iter().copied().filter(|node| *node != right);
    let requests =
        others.map(|node| async move { (node, notify_replica(context, group, node, right).await) });
    let silent = join_all(requests).await.into_iter().filter(|(_node, answer)| answer.is_none());
    Ok(silent.map(|(node, _silent)| node).collect())
}

/// Notifies one replica. Returns whether it had a divergence to resolve, or `None` if it did not answer.
async fn notify_replica(context: &NodeContext, group: GroupId, node: NodeId, right: NodeId) -> Option<bool> {
    let request = RpcRequest::Reconcile { right };
    let deadline = Instant::now() + REPLY_TIMEOUT;
    let asked = context.home_client.send_to_node(node, group, &request, deadline);
    let reply = timeout(REPLY_TIMEOUT, asked).await.ok()??;
    let Reply::Answer(answer) = &reply else {
        tracing::info!(%group, %node, ?reply, "replica did not accept the reconcile request");
        return None;
    };
    Some(answer == handlers::DIVERGENCE_RESOLVED_REPLY)
}
