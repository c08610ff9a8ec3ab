//! `marquee cluster drain`.

use std::collections::BTreeSet;
use std::process::ExitCode;
use std::time::Duration;

use marquee_api::operations::status_types::ChangePlanBody;
use marquee_services::operations::status_types::GroupStatusBody;

use super::changes::{format_change, format_steps};
use super::client::OperatorClient;
use super::encode_path_segment;
use super::show::{ClusterStatus, leader_label};
use crate::cli::deadline::Deadline;
use crate::cli::{CliError, output};

const POLL_INTERVAL: Duration = Duration::from_millis(200);
/// How long to wait for the next group's new leader.
const STALL_TIMEOUT: Duration = Duration::from_secs(60);
const ADVICE: &str = "The cluster keeps trying, so do not stop the node yet. Run `marquee cluster status`";

/// Drains a node and waits until other nodes lead its groups, or prints the plan.
pub(super) async fn drain(
    client: &mut OperatorClient,
    node: &str,
    is_plan: bool,
    json: bool,
) -> Result<ExitCode, CliError> {
    let path = format!("/v1/cluster/nodes/{}/drain?plan={is_plan}", encode_path_segment(node));
    let change: ChangePlanBody = client.request_json("POST", &path, None).await?;
    if json {
        output::json(&change);
    } else {
        output::text(&if is_plan { format_change(&change) } else { format_steps(&change) });
    }
    if is_plan {
        return Ok(ExitCode::SUCCESS);
    }
    let planned = change.steps.iter().filter(|step| step.kind == "home-moves");
    let mut moving: BTreeSet<String> = planned.filter_map(|step| step.group.clone()).collect();
    let mut deadline = Deadline::new("the transfer of leadership", STALL_TIMEOUT, ADVICE);
    loop {
        let cluster = client.fetch_status(0).await?;
        let id = resolve_node(&cluster, node);
        // The plan of a repeated drain has no steps.
        moving.extend(
            cluster
                .groups
                .iter()
                .filter(|group| can_leave(&cluster, group, id))
                .map(|group| group.id.clone()),
        );
        let groups = cluster.groups.iter().filter(|group| moving.contains(&group.id));
        let (moved, waiting): (Vec<_>, Vec<_>) = groups.partition(|group| has_other_leader(group, id));
        let Some(next) = waiting.first() else {
            for group in moved.iter().filter(|_group| !json) {
                output::line(&format!("{} is now led by {}.", group.id, leader_label(&cluster, &group.id)));
            }
            return Ok(ExitCode::SUCCESS);
        };
        deadline.check(moved.len() as u64, &format!("{} has no new leader yet", next.id))?;
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

/// Returns the id of a node that is given as `n2`, `2` or its name. As in the API, numbers take precedence.
fn resolve_node<'c>(cluster: &'c ClusterStatus, called: &'c str) -> &'c str {
    let numbered = cluster.node(called).or_else(|| cluster.node(&format!("n{called}")));
    numbered.or_else(|| cluster.nodes.iter().find(|node| node.name == called)).map_or(called, |node| &node.id)
}

/// Returns whether `node` leads the group, and another replica can take over.
fn can_leave(cluster: &ClusterStatus, group: &GroupStatusBody, node: &str) -> bool {
    let voters = group.replicas.iter().filter(|replica| replica.role == "voter" && replica.node != node);
    let mut others = voters.filter_map(|replica| cluster.node(&replica.node));
    group.kind != "solo"
        && group.home.as_deref() == Some(node)
        && others.any(|other| other.liveness == "alive" && other.status == "active")
}

/// Only the new leader's own report counts, because a replica may name a candidate or an earlier leader.
fn has_other_leader(group: &GroupStatusBody, node: &str) -> bool {
    group.reported_by == "home" && group.home.as_deref().is_some_and(|home| home != node)
}
