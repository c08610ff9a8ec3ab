//! The controller's decisions and its reasons for waiting, for operators.

use std::collections::BTreeSet;

use marquee_compile_once::compile_once;
use marquee_replication::NodeId;
use marquee_state::directory::{DIRECTORY_GROUP, DirectoryView};
use marquee_state::partition::Partition;
use serde::{Deserialize, Serialize};

use super::state::{MoveReason, RECORD_NAME, RepairState, ReplicaReason, Step};
use crate::context::NodeContext;
use crate::placement::planning::format_node;
use crate::placement::planning::repair::Wait;
use crate::queries::ReadQuery;
use crate::remote_query;
use crate::replica::{Failure, Replica, Snapshot};

/// Fetches the report from the directory's leader.
///
/// # Errors
/// If the leader does not respond.
#[compile_once]
pub async fn fetch_report(context: &NodeContext) -> Result<RepairReport, Failure> {
    context.query_owner(DIRECTORY_GROUP, Partition::Directory, RepairReportQuery).await
}

/// The query of [`fetch_report`].
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct RepairReportQuery;

/// The state of the controller.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct RepairReport {
    /// `cluster.repair.enabled` on the directory's leader.
    pub is_enabled: bool,
    state: RepairState,
    waits: Vec<Wait>,
}

/// A translatable decision or reason for waiting.
#[derive(Debug, Clone)]
pub struct RepairMessage {
    /// The time of a decision, in Unix milliseconds.
    pub at_ms: Option<u64>,
    /// The key in the translation files: `repair-` and a stable code.
    pub key: &'static str,
    /// Names and values of the message's arguments.
    pub arguments: Vec<(&'static str, String)>,
}

remote_query!(RepairReport(RepairReportQuery));

impl ReadQuery for RepairReportQuery {
    type Answer = RepairReport;

    fn read(self, replica: &Replica, state: &Snapshot) -> Result<Self::Answer, Failure> {
        let state = RepairState::decode(&state.directory().named_record(RECORD_NAME)?)?;
        let waits = if state.is_paused { Vec::new() } else { replica.context().repair_waits.lock().clone() };
        Ok(RepairReport { is_enabled: replica.context().settings().cluster.repair.enabled, state, waits })
    }
}

impl RepairReport {
    /// Returns whether an operator has paused the controller.
    #[must_use]
    pub const fn is_paused(&self) -> bool {
        self.state.is_paused
    }

    /// Returns the codes of the reasons for waiting that block a repair until a node is started or added.
    #[must_use]
    pub fn blocking_codes(&self, view: &DirectoryView) -> BTreeSet<&'static str> {
        let blocking = self.waits.iter().copied().filter(|wait| {
            if let Wait::GroupUnavailable(group) = *wait {
                return view.replicas(group).iter().any(|node| self.state.dead.contains(node));
            }
            matches!(wait, Wait::ManyNodesDown { .. } | Wait::NoSpareNode(_))
        });
        blocking.map(|wait| describe_wait(view, wait).key.trim_start_matches("repair-")).collect()
    }

    /// Returns the recent decisions, newest first.
    #[must_use]
    pub fn decisions(&self, view: &DirectoryView) -> Vec<RepairMessage> {
        let decisions = self.state.decisions.iter().rev();
        decisions.map(|decision| describe_step(view, &decision.step, decision.at_ms)).collect()
    }

    /// Returns the reasons why the latest round postponed work.
    #[must_use]
    pub fn waits(&self, view: &DirectoryView) -> Vec<RepairMessage> {
        self.waits.iter().map(|wait| describe_wait(view, *wait)).collect()
    }
}

fn describe_step(view: &DirectoryView, step: &Step, at_ms: u64) -> RepairMessage {
    let name = |node: &NodeId| format_node(view, *node);
    let (key, arguments) = match step {
        Step::DeclareDead { node, down_seconds } => {
            ("repair-node-dead", vec![("node", name(node)), ("seconds", down_seconds.to_string())])
        }
        Step::Readmit { node } => ("repair-node-returned", vec![("node", name(node))]),
        Step::MoveReplica { group, from, to, reason, .. } => {
            let key = match reason {
                ReplicaReason::NodeDead => "repair-replica-replaced",
                ReplicaReason::FounderReturned => "repair-replica-returned",
                ReplicaReason::Uneven => "repair-replica-balanced",
            };
            (key, vec![("group", group.to_string()), ("from", name(from)), ("to", name(to))])
        }
        Step::MoveShard { shard, from, to, reason } => {
            let key = match reason {
                MoveReason::FounderGone => "repair-shard-evacuated",
                MoveReason::Uneven => "repair-shard-balanced",
            };
            (key, vec![("shard", shard.to_string()), ("from", from.to_string()), ("to", to.to_string())])
        }
        Step::MoveVenue { venue, from, to, reason } => {
            let key = match reason {
                MoveReason::FounderGone => "repair-venue-evacuated",
                MoveReason::Uneven => "repair-venue-balanced",
            };
            (key, vec![("venue", venue.to_string()), ("from", from.to_string()), ("to", to.to_string())])
        }
        Step::FinishBalancing { nodes } => (
            "repair-balancing-finished",
            vec![("nodes", nodes.iter().map(name).collect::<Vec<_>>().join(", "))],
        ),
    };
    RepairMessage { at_ms: Some(at_ms), key, arguments }
}

fn describe_wait(view: &DirectoryView, wait: Wait) -> RepairMessage {
    let (key, arguments) = match wait {
        Wait::ManyNodesDown { down, total } => {
            ("repair-many-nodes-down", vec![("down", down.to_string()), ("total", total.to_string())])
        }
        Wait::GracePeriod { node, seconds_left } => (
            "repair-grace-period",
            vec![("node", format_node(view, node)), ("seconds", seconds_left.to_string())],
        ),
        Wait::NodeUnstable(node) => ("repair-node-unstable", vec![("node", format_node(view, node))]),
        Wait::GroupUnavailable(group) => ("repair-group-unavailable", vec![("group", group.to_string())]),
        Wait::GroupChanging(group) => ("repair-group-changing", vec![("group", group.to_string())]),
        Wait::NoSpareNode(group) => ("repair-no-spare-node", vec![("group", group.to_string())]),
        Wait::WaitingRoom { venue } => ("repair-waiting-room", vec![("venue", venue.to_string())]),
        Wait::SalesPaused(group) => ("repair-sales-paused", vec![("group", group.to_string())]),
        Wait::MoveInProgress => ("repair-move-in-progress", Vec::new()),
        Wait::MoveFailed => ("repair-move-failed", Vec::new()),
    };
    RepairMessage { at_ms: None, key, arguments }
}
