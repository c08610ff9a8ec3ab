//! The steps of a recovery that each surviving full node carries out.
//!
//! Requests use [`TrafficKind::Backup`], which confined box offices may neither send nor serve.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::join_all;
use marquee_cluster::context::NodeContext;
use marquee_cluster::membership::net::ClusterNetwork;
use marquee_cluster::rpc::{decode_message, encode_message};
use marquee_replication::transport::{TrafficKind, call};
use marquee_replication::{GroupId, NodeId, RecoveryPosition};
use marquee_state::directory::DIRECTORY_GROUP;
use marquee_state::rollback;
use serde::{Deserialize, Serialize};

use super::plan::GroupRepair;
use crate::groups::groups_to_open;

/// How long a node that was named as lost gets to respond.
const PROBE_TIMEOUT: Duration = Duration::from_secs(3);
/// Timeout for a survivor's response.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(20);
/// Timeout for repairing a group. A surviving leader first waits up to a minute for a stalled membership change.
const REPAIR_TIMEOUT: Duration = Duration::from_secs(90);

#[derive(Serialize, Deserialize)]
pub(crate) enum SurvivorRequest {
    /// Checks whether these nodes respond. Changes nothing.
    Probe(BTreeSet<NodeId>),
    /// Disconnects these nodes permanently.
    Ban(BTreeSet<NodeId>),
    /// Makes the receiver the only voter of a group. The set has all groups that the recovery repairs.
    Repair(GroupRepair, BTreeSet<GroupId>),
}

/// A node's replicas after it has carried out a request.
#[derive(Default, Serialize, Deserialize)]
pub(crate) struct SurvivorReport {
    pub(super) replicas: BTreeMap<GroupId, RecoveryPosition>,
    /// The groups that the node has yet to open. Their replicas may be the most advanced ones.
    pub(super) unopened: BTreeSet<GroupId>,
    /// The probed nodes that responded.
    pub(super) responding: BTreeSet<NodeId>,
}

impl SurvivorRequest {
    pub(super) async fn send(
        &self,
        net: &ClusterNetwork,
        context: &NodeContext,
        node: NodeId,
    ) -> Result<SurvivorReport, String> {
        if node == net.belonging.node() {
            return self.handle(net, context).await;
        }
        let timeout = if matches!(self, Self::Repair(..)) { REPAIR_TIMEOUT } else { REQUEST_TIMEOUT };
        let response = call(&*net.transport, node, TrafficKind::Backup, encode_message(self), timeout).await;
        let response = response.map_err(|error| error.to_string())?;
        decode_message(&response).unwrap_or_else(|| Err(format!("cannot decode the response of {node}")))
    }

    pub(crate) async fn handle(
        &self,
        net: &ClusterNetwork,
        context: &NodeContext,
    ) -> Result<SurvivorReport, String> {
        let mut report = SurvivorReport::default();
        match self {
            Self::Probe(lost) => {
                let probes: Vec<_> = lost.iter().map(|node| probe(net, *node)).collect();
                report.responding = join_all(probes).await.into_iter().flatten().collect();
            }
            Self::Ban(lost) => {
                net.belonging.mark_lost(lost).map_err(|error| error.to_string())?;
                for node in lost {
                    net.transport.forget(*node);
                }
            }
            Self::Repair(repair, recovered) => repair_group(context, repair, recovered).await?,
        }
        let replicas = context.replicas();
        for replica in &replicas {
            let position = replica.group().recovery_position().map_err(|error| error.to_string())?;
            report.replicas.insert(replica.id(), position);
        }
        let votes = replicas.first().ok_or("the node is stopping")?.group().voting_groups();
        let votes = votes.map_err(|error| error.format_chain())?;
        let mut unopened = groups_to_open(&context.views.current(), &votes, net.belonging.node());
        unopened.retain(|group| !report.replicas.contains_key(group));
        Ok(SurvivorReport { unopened, ..report })
    }
}

/// Returns `node` if it responds to a request for its time, which box offices and earlier versions serve too.
async fn probe(net: &ClusterNetwork, node: NodeId) -> Option<NodeId> {
    let response =
        call(&*net.transport, node, TrafficKind::Admin, Bytes::from_static(b"time"), PROBE_TIMEOUT).await;
    response.is_ok().then_some(node)
}

async fn repair_group(
    context: &NodeContext,
    repair: &GroupRepair,
    recovered: &BTreeSet<GroupId>,
) -> Result<(), String> {
    let group = repair.group;
    let replica = context.replica(group).ok_or_else(|| format!("{} has closed {group}", repair.node))?;
    let records = if group == DIRECTORY_GROUP {
        // The view must include the whole log, or its records would replace newer ones.
        if replica.group().metrics().applied_index < repair.index {
            return Err(format!("{} is still applying the log of {group}", repair.node));
        }
        let state = replica.snapshot().map_err(|failure| failure.to_string())?;
        let stored = state.directory().all_as_changes().map_err(|error| error.to_string())?;
        context.views.current().records_to_recover(&stored, recovered)
    } else {
        Vec::new()
    };
    let last_node = context.views.current().nodes().keys().copied().fold(repair.node, NodeId::max);
    let entry =
        rollback::recovery_entry(group, replica.group().level(), replica.clock_ms(), last_node, records);
    let forced = replica.group().force_sole_voter(&repair.survivors, &entry).await;
    if !forced.map_err(|error| error.to_string())? {
        return Err(format!("{group} has had another leader since the recovery was planned"));
    }
    tracing::warn!(%group, index = repair.index, "recovered the group from this replica");
    Ok(())
}
