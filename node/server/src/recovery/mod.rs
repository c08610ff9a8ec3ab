//! Repairs the groups that have lost their quorum, while the surviving nodes keep running.
//!
//! The node on which the operator runs `marquee cluster recover --lost` coordinates:
//!
//! 1. Every surviving full node confirms that it cannot reach the lost nodes, and reports its replicas.
//! 2. Every survivor bans the lost nodes durably, and reports again. No group without a quorum advances after that.
//! 3. The most advanced replica of each such group becomes its only voter, and records the rollback.
//! 4. The directory removes the lost nodes, and the rebalancer restores the number of voters.
//!
//! The coordinator stores nothing. A repaired group has a quorum, so a second run continues with the other groups.

mod plan;
mod survivor;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use futures_util::future::join_all;
use marquee_cluster::context::NodeContext;
use marquee_cluster::membership::net::ClusterNetwork;
use marquee_http::App;
use marquee_replication::NodeId;
use marquee_state::directory::{DirectoryView, NodeStatus};
use serde::{Deserialize, Serialize};

pub use self::plan::RecoveryPlan;
use self::survivor::SurvivorReport;
pub(crate) use self::survivor::SurvivorRequest;
use crate::node::remove_lost_nodes;

/// Timeout for removing the lost nodes from the repaired directory.
const REMOVAL_TIMEOUT: Duration = Duration::from_secs(60);

/// The operator's request, sent over the control socket.
#[derive(Serialize, Deserialize)]
pub struct RecoveryRequest {
    /// Ids or names of the lost nodes.
    pub lost: Vec<String>,
    /// Without this, the recovery is only planned.
    pub accept_loss: bool,
}

/// Plans a recovery and, if the loss is accepted, carries it out. The error is a message for the operator.
pub(crate) async fn recover(app: App, request: RecoveryRequest) -> Result<RecoveryPlan, String> {
    let net = app.net.as_deref().filter(|net| !net.belonging.is_confined());
    let net = net.ok_or("run this command on a full node of a cluster")?;
    let context = app.replica.context();
    let view = context.views.current();
    let lost = resolve_nodes(&view, &request.lost)?;
    if lost.contains(&net.belonging.node()) {
        return Err(format!("{} is this node, so it is not lost", net.belonging.node()));
    }
    let mut survivors: Vec<NodeId> = view.members().map(|node| node.id).collect();
    survivors.retain(|node| !lost.contains(node) && !view.offices().contains_key(node));
    let reports = collect_reports(net, context, &survivors, &SurvivorRequest::Probe(lost.clone())).await;
    let plan =
        RecoveryPlan::new(&view, &lost, &reports).map_err(|why| format!("{why}. Nothing was changed"))?;
    if !request.accept_loss {
        return Ok(plan);
    }

    let interrupted = |why: String| format!("{why}. The recovery is incomplete; run the command again");
    tracing::warn!(?lost, "operator started a recovery; banning the lost nodes");
    let ban = SurvivorRequest::Ban(lost.clone());
    // A replica can still advance until every survivor has banned the nodes, so only the second reports count.
    let fenced: Vec<NodeId> = collect_reports(net, context, &survivors, &ban).await.into_keys().collect();
    let reports = collect_reports(net, context, &fenced, &ban).await;
    let view = context.views.current();
    let plan = RecoveryPlan::new(&view, &lost, &reports).map_err(interrupted)?;
    let recovered: BTreeSet<_> = plan.repairs.iter().map(|repair| repair.group).collect();
    for repair in &plan.repairs {
        SurvivorRequest::Repair(repair.clone(), recovered.clone())
            .send(net, context, repair.node)
            .await
            .map_err(interrupted)?;
    }
    let removal = tokio::time::timeout(REMOVAL_TIMEOUT, remove_lost_nodes(app.replica.clone(), lost)).await;
    removal
        .map_err(|_elapsed| interrupted("the directory did not remove the lost nodes in time".to_owned()))?;
    Ok(plan)
}

/// Looks up nodes by id or name. Removed nodes count too, so that a recovery can be repeated.
fn resolve_nodes(view: &DirectoryView, names: &[String]) -> Result<BTreeSet<NodeId>, String> {
    let mut nodes = BTreeSet::new();
    for name in names {
        let by_id = view.nodes().values().find(|node| node.id.to_string() == *name);
        let by_name = view.nodes().values().filter(|node| node.facts.name == *name);
        let node = by_id.or_else(|| by_name.max_by_key(|node| node.status != NodeStatus::Removed));
        nodes.insert(node.ok_or_else(|| format!("the cluster has no node {name:?}"))?.id);
    }
    Ok(nodes)
}

/// Sends a request to all `nodes` at once, and returns the reports of those that carried it out.
async fn collect_reports(
    net: &ClusterNetwork,
    context: &NodeContext,
    nodes: &[NodeId],
    request: &SurvivorRequest,
) -> BTreeMap<NodeId, SurvivorReport> {
    let calls: Vec<_> = nodes.iter().map(|node| request.send(net, context, *node)).collect();
    let results = join_all(calls).await;
    let mut reports = BTreeMap::new();
    for (node, result) in nodes.iter().zip(results) {
        match result {
            Ok(report) => _ = reports.insert(*node, report),
            Err(error) => tracing::warn!(%node, %error, "a node did not take part in the recovery"),
        }
    }
    reports
}
