//! Runs the steps of a removal through the routes of the individual commands, and waits for each result.

use std::time::Duration;

use marquee_api::operations::status_types::{ChangePlanBody, PlanStepBody, VenueMoveBody};
use marquee_services::operations::status_types::ClusterStatusBody;
use serde_json::json;
use tokio::time::sleep;

use super::plan::{RemovalPlan, Step, has_replica};
use crate::cli::CliError;
use crate::cli::cluster::client::{OperatorClient, is_refusal};
use crate::cli::cluster::rebalance::empty_and_retire;
use crate::cli::cluster::venue_move::{format_progress, move_deadline};
use crate::cli::deadline::Deadline;

const POLL_INTERVAL: Duration = Duration::from_millis(200);
/// How long a change of replicas may take, including the copy of a group.
const MEMBERSHIP_TIMEOUT: Duration = Duration::from_secs(600);
/// How long a running node has to finish its pending work.
const REMOVAL_TIMEOUT: Duration = Duration::from_secs(60);

pub(super) struct StepRunner<'r> {
    pub(super) client: &'r mut OperatorClient,
    pub(super) plan: &'r RemovalPlan,
    pub(super) accept_loss: bool,
}

impl StepRunner<'_> {
    /// Sends the request of a step that does not depend on earlier ones. The result is empty for other steps.
    pub(super) async fn submit(&mut self, step: &Step, is_plan: bool) -> Result<ChangePlanBody, CliError> {
        let accept_loss = self.accept_loss;
        let (method, path, body) = match step {
            Step::Drain => ("POST", format!("nodes/{}/drain?", self.plan.node), None),
            Step::CancelMove { venue, source: to } | Step::MoveVenue { venue, to } => {
                ("POST", format!("venues/{venue}/move?accept_loss={accept_loss}&"), Some(json!({"to": to})))
            }
            Step::Promote { venue } => {
                ("POST", format!("venues/{venue}/promotion?"), Some(json!({"accept_loss": accept_loss})))
            }
            Step::SetReplicas { group, nodes } => {
                ("PUT", format!("groups/{group}/replicas?unpinned=true&"), Some(json!({"nodes": nodes})))
            }
            Step::Remove | Step::WriteOff { .. } | Step::Retire { .. } => {
                return Ok(ChangePlanBody::default());
            }
        };
        self.client.request_json(method, &format!("/v1/cluster/{path}plan={is_plan}"), body.as_ref()).await
    }

    /// Completes a step, and returns its warnings.
    pub(super) async fn run(&mut self, step: &Step) -> Result<Vec<PlanStepBody>, CliError> {
        let plan = self.plan;
        let node = plan.node.as_str();
        match step {
            Step::Drain => {
                self.submit(step, false).await?;
            }
            Step::CancelMove { venue, .. } | Step::MoveVenue { venue, .. } | Step::Promote { venue } => {
                self.relocate_venue(step, venue).await?;
            }
            Step::SetReplicas { group: id, nodes } => {
                self.submit(step, false).await?;
                let stays = nodes.contains(&plan.node);
                self.wait_for(&format!("the new replicas of {id}"), &|cluster| {
                    cluster.groups.iter().filter(|group| group.id == *id).all(|group| {
                        nodes.iter().all(|listed| has_replica(group, listed))
                            && (stays || (group.reported_by == "home" && !has_replica(group, node)))
                    })
                })
                .await?;
            }
            Step::Remove => return self.remove().await,
            Step::WriteOff { group } => self.write_off(group).await?,
            Step::Retire { group } => return empty_and_retire(self.client, group).await,
        }
        Ok(Vec::new())
    }

    async fn relocate_venue(&mut self, step: &Step, venue: &str) -> Result<(), CliError> {
        let path = format!("/v1/cluster/venues/{venue}/move");
        let before: VenueMoveBody = self.client.request_json("GET", &path, None).await?;
        let started = self.submit(step, false).await?;
        if started.steps.is_empty() && before.moving_to.is_none() {
            return Ok(());
        }
        if let Some(pending) = started.steps.iter().find(|step| step.kind == "move-cancel-pending") {
            return Err(CliError::new(format!("{} Then run this command again", pending.words)));
        }
        let destination = started.steps.into_iter().find_map(|step| step.to).or(before.moving_to);
        let mut deadline = move_deadline(venue);
        loop {
            sleep(POLL_INTERVAL).await;
            let now: VenueMoveBody = self.client.request_json("GET", &path, None).await?;
            let has_ended = now.epoch > before.epoch && now.moving_to.is_none();
            if has_ended && destination.as_ref() == Some(&now.group) {
                return Ok(());
            }
            if has_ended && matches!(step, Step::MoveVenue { .. }) {
                return Err(CliError::new(format!(
                    "the move was canceled, and the venue is in {}",
                    now.group
                )));
            }
            deadline.check(now.rows_sent, &format_progress(&now))?;
        }
    }

    async fn remove(&mut self) -> Result<Vec<PlanStepBody>, CliError> {
        let plan = self.plan;
        let node = plan.node.as_str();
        self.wait_for("the transfer of leadership", &|cluster| {
            cluster.groups.iter().all(|group| group.kind == "solo" || group.home.as_deref() != Some(node))
        })
        .await?;
        // A box office that has come back since the plan was made is refused, so that its sales can be merged.
        let force = plan.is_running;
        let only_if_empty = force && !self.accept_loss;
        let accept_loss = self.accept_loss;
        let path = format!(
            "/v1/cluster/nodes/{node}/removal?force={force}&only_if_empty={only_if_empty}&accept_loss={accept_loss}"
        );
        let advice = "If a box office hosts a branch, recall its allotments. Then add --accept-loss, which gives up \
                      its branches and pending work";
        let mut deadline = Deadline::new(format!("the removal of {node}"), REMOVAL_TIMEOUT, advice);
        let temporary = ["cluster-refuses", "needed-for-quorum", "timed-out"];
        let removal: ChangePlanBody = loop {
            match self.client.request_json("POST", &path, None).await {
                Err(error) if temporary.iter().any(|code| is_refusal(&error, code)) => {
                    deadline.check(0, &error.words)?
                }
                result => break result?,
            }
            sleep(POLL_INTERVAL).await;
        };
        self.wait_for(&format!("the replacement of the replicas on {node}"), &|cluster| {
            cluster.nodes.iter().all(|member| member.id != node)
                && cluster.groups.iter().all(|group| group.kind == "solo" || !has_replica(group, node))
        })
        .await?;
        let is_obsolete = |warning: &PlanStepBody| {
            matches!(warning.kind.as_str(), "solo-lost" | "sales-lost")
                || warning.group.clone().is_some_and(|group| plan.steps.contains(&Step::Retire { group }))
        };
        Ok(removal.warnings.into_iter().filter(|warning| !is_obsolete(warning)).collect())
    }

    /// Ends an emptied solo group that the removal has left, with the takeovers that wait for it.
    async fn write_off(&mut self, id: &str) -> Result<(), CliError> {
        let cluster = self.client.fetch_status(0).await?;
        let Some(group) = cluster.groups.iter().find(|group| group.id == id) else { return Ok(()) };
        if group.venues > 0 {
            return Err(CliError::new(format!("{id} has received a venue since the plan was made")));
        }
        let path = format!("/v1/cluster/groups/{id}/write-off");
        self.client.send_ignoring_body("POST", &path, &json!({"accept_loss": true})).await
    }

    async fn wait_for(
        &mut self,
        subject: &str,
        is_done: &dyn Fn(&ClusterStatusBody) -> bool,
    ) -> Result<(), CliError> {
        let mut deadline = Deadline::new(subject, MEMBERSHIP_TIMEOUT, "See `marquee cluster status`");
        loop {
            let cluster = self.client.fetch_status(0).await?;
            if is_done(&cluster) {
                return Ok(());
            }
            deadline
                .check(0, cluster.findings.first().map_or("in progress", |finding| finding.words.as_str()))?;
            sleep(POLL_INTERVAL).await;
        }
    }
}
