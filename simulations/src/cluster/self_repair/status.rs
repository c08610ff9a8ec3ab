//! Probe writes, and the audit of the status against them.
//!
//! A probe goes straight to every replica that considers itself the leader, so it depends on neither routing nor
//! failure detection. A group is stalled from the first probe after its last successful one.

use std::collections::BTreeMap;
use std::sync::Arc;

use marquee_ledger::{Command as LedgerCommand, Request};
use marquee_replication::{GroupId, NodeId};
use marquee_services::operations::{DETECTION_TIME, check_group_commits};
use marquee_state::machine::Command;

use super::Scenario;
use super::node::NodeServices;
use crate::cluster::trace::now_ms;
use crate::cluster::world::World;

const DETECTION_MS: u64 = DETECTION_TIME.as_millis() as u64;
/// Interval between the probes of a group that commits, in milliseconds.
const PROBE_INTERVAL_MS: u64 = 2_000;
/// Interval between the probes and status checks of a stalled group, in milliseconds.
const STALLED_INTERVAL_MS: u64 = 200;
/// The status may notice a recovery before a probe does, so probes must keep failing for this many milliseconds.
const CONFIRMATION_MS: u64 = 2_000;

#[derive(Default)]
pub(super) struct StatusAudit {
    stalls: BTreeMap<GroupId, Stall>,
    /// A planted bug: the status lacks the findings with this code.
    pub(super) dropped_finding: Option<&'static str>,
}

#[derive(Clone, Copy)]
struct Stall {
    since_ms: u64,
    /// The first node without a finding after the detection time, and the time of its response.
    healthy: Option<(NodeId, u64)>,
}

/// Returns the duration, in milliseconds, of an outage that starts now and exposes a wrong status.
pub(super) const fn long_outage_ms(world: &World) -> u64 {
    let until_probe_ms = PROBE_INTERVAL_MS - world.now_ms % PROBE_INTERVAL_MS;
    until_probe_ms + DETECTION_MS + CONFIRMATION_MS + 5 * STALLED_INTERVAL_MS
}

impl Scenario {
    pub(super) fn audit_status(self: &Arc<Self>, world: &World) {
        let now_ms = world.now_ms;
        if now_ms.is_multiple_of(PROBE_INTERVAL_MS) {
            for group in self.controller.lock().view.groups().keys() {
                self.status.lock().stalls.entry(*group).or_insert(Stall { since_ms: now_ms, healthy: None });
            }
        }
        if !now_ms.is_multiple_of(STALLED_INTERVAL_MS) {
            return;
        }
        let stalls = self.status.lock().stalls.clone();
        for (group, Stall { since_ms, healthy }) in stalls {
            if let Some((node, at_ms)) = healthy.filter(|(_node, at_ms)| at_ms + CONFIRMATION_MS <= now_ms) {
                self.fail(format!(
                    "at {at_ms} ms, the status on {node} is healthy although {group} has committed no probe from {since_ms} to {now_ms} ms"
                ));
            }
            for node in self.running_nodes() {
                self.send_probe(&node, group);
                if since_ms + DETECTION_MS < now_ms {
                    node.runtime.spawn(Arc::clone(self).check_stall(Arc::clone(&node), group, since_ms));
                }
            }
        }
    }

    /// Waits until a node has no finding. Otherwise, a status that is never healthy would pass the audit.
    pub(super) async fn wait_until_healthy(self: Arc<Self>, id: NodeId) {
        loop {
            let node = self.nodes.lock().get(&id).cloned();
            if let Some(node) = node {
                let runtime = node.runtime.clone();
                if runtime.spawn(is_healthy(node)).await.unwrap_or(false) {
                    return;
                }
            }
            tokio::time::sleep(std::time::Duration::from_millis(STALLED_INTERVAL_MS)).await;
        }
    }

    fn send_probe(self: &Arc<Self>, node: &NodeServices, group: GroupId) {
        let Some(replica) = node.context().replica(group).filter(|replica| replica.is_leader()) else {
            return;
        };
        let command = LedgerCommand::FinishTasks { tasks: Vec::new() };
        let scenario = Arc::clone(self);
        let command = Command::Ledger(Request { key: None, command }).encode();
        node.runtime.spawn(async move {
            if replica.propose_locally(command).await.is_ok() {
                scenario.status.lock().stalls.remove(&group);
            }
        });
    }

    async fn check_stall(self: Arc<Self>, node: Arc<NodeServices>, group: GroupId, since_ms: u64) {
        let Some(mut codes) = finding_codes(&node, group).await else { return };
        let mut audit = self.status.lock();
        codes.retain(|code| Some(code.as_str()) != audit.dropped_finding);
        let Some(stall) = audit.stalls.get_mut(&group).filter(|stall| stall.since_ms == since_ms) else {
            return;
        };
        if codes.is_empty() && stall.healthy.is_none() {
            stall.healthy = Some((node.id, now_ms()));
        }
        for code in codes {
            self.reach(&format!("status-{code}"));
        }
    }
}

async fn is_healthy(node: Arc<NodeServices>) -> bool {
    let groups: Vec<GroupId> = node.context().views.current().groups().keys().copied().collect();
    for group in groups {
        if finding_codes(&node, group).await.is_none_or(|codes| !codes.is_empty()) {
            return false;
        }
    }
    true
}

/// Returns `None` if the node has not learned of the group yet.
async fn finding_codes(node: &NodeServices, group: GroupId) -> Option<Vec<String>> {
    let record = node.context().views.current().groups().get(&group).cloned()?;
    let findings =
        check_group_commits(node.context(), Some(&*node.groups.network), node.reachable_nodes(), &record)
            .await;
    Some(findings.into_iter().map(|finding| finding.code).collect())
}
