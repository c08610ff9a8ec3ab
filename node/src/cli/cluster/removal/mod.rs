//! `marquee cluster remove`: the command for a node that leaves or is lost.
//!
//! On a terminal, it asks before any change. A script needs `--yes`, unless it names a single step with `--force` or
//! `--stolen`, or the node is stopped and nothing can be lost.

mod plan;
mod steps;

use std::process::ExitCode;

use clap::Args;
use marquee_api::operations::status_types::{ChangePlanBody, PlanStepBody};
use marquee_services::operations::status_types::ClusterStatusBody;
use plan::{RemovalPlan, Step};
use serde_json::json;
use steps::StepRunner;

use super::changes::{format_change, format_steps, submit_change};
use super::client::{OperatorClient, is_refusal};
use super::rollback_report::RollbackReport;
use super::show::ALL_VENUES_LIMIT;
use super::{ChangeArgs, encode_path_segment, with_client};
use crate::cli::{CliError, output, prompt};

/// The refusals of a plain removal that further steps may overcome.
const RESOLVABLE_REFUSALS: [&str; 5] =
    ["node-alive", "only-replica", "needed-for-quorum", "node-removed", "timed-out"];

#[derive(Debug, Args)]
pub(in crate::cli) struct RemoveArgs {
    /// Node id or name.
    of: String,
    /// Run all steps without asking for confirmation.
    #[arg(long)]
    yes: bool,
    /// Confirm that sales that only this box office has are given up. Required if it owns a venue or an allotment.
    #[arg(long, conflicts_with = "stolen")]
    accept_loss: bool,
    /// Remove a running node at once, without draining it.
    #[arg(long)]
    force: bool,
    /// For a stolen confined box office: lock it out immediately and revoke its ticket key.
    #[arg(long)]
    stolen: bool,
    #[command(flatten)]
    change: ChangeArgs,
}

pub(super) fn run(args: &RemoveArgs) -> Result<ExitCode, CliError> {
    with_client(&args.change.asking, async |client| Box::pin(remove(client, args)).await)
}

async fn remove(client: &mut OperatorClient, args: &RemoveArgs) -> Result<ExitCode, CliError> {
    let RemoveArgs { of, force, stolen, accept_loss, .. } = args;
    let node = encode_path_segment(of);
    let path = format!("nodes/{node}/removal?force={force}&stolen={stolen}&accept_loss={accept_loss}");
    let preview =
        client.request_json::<ChangePlanBody>("POST", &format!("/v1/cluster/{path}&plan=true"), None).await;
    if *force || *stolen {
        return remove_at_once(client, &path, &preview?, args).await;
    }
    let preview = match preview {
        Err(error) if !RESOLVABLE_REFUSALS.iter().any(|code| is_refusal(&error, code)) => return Err(error),
        preview => preview,
    };
    let cluster = client.fetch_status(ALL_VENUES_LIMIT).await?;
    let plan = RemovalPlan::new(&cluster, &node_id(&cluster, of));
    let losses = preview.as_ref().map(lost_sales).unwrap_or_default();
    let wants_all_steps =
        args.yes || *accept_loss || !losses.is_empty() || (prompt::is_interactive() && plan.is_ok());
    if let Some(preview) = preview.as_ref().ok().filter(|_preview| !wants_all_steps) {
        let status = remove_at_once(client, &path, preview, args).await?;
        let advice = plan.map_or_else(|advice| advice, |plan| suggest_other_steps(&plan, &cluster));
        if !advice.is_empty() {
            output::notice(&client.options.complete(&advice));
        }
        return Ok(status);
    }
    let mut plan = plan.map_err(|advice| CliError::new(format!("nothing was changed: {advice}")))?;
    if let Some(refusal) = preview.err().filter(|_refusal| plan.steps.is_empty()) {
        return Err(refusal);
    }
    plan.risks_loss |= !losses.is_empty();
    run_plan(client, &plan, losses, &cluster, args).await
}

/// Sends only the request that removes the node.
async fn remove_at_once(
    client: &mut OperatorClient,
    path: &str,
    preview: &ChangePlanBody,
    args: &RemoveArgs,
) -> Result<ExitCode, CliError> {
    let ChangeArgs { plan: is_plan, asking } = &args.change;
    if !is_plan && !args.accept_loss && !lost_sales(preview).is_empty() {
        show_changes(preview);
        return Err(CliError::new(
            "nothing was changed. To give up these sales, repeat the command with --accept-loss",
        ));
    }
    if !is_plan && !args.yes && prompt::is_interactive() {
        show_changes(preview);
        if !prompt::ask("Continue?")? {
            return Err(CliError::new("nothing was changed"));
        }
    }
    submit_change(client, ("POST", path), None, *is_plan, asking.json).await
}

fn lost_sales(preview: &ChangePlanBody) -> Vec<PlanStepBody> {
    preview.warnings.iter().filter(|warning| warning.kind == "sales-lost").cloned().collect()
}

/// Returns the id of a node that the cluster has recognized by its number or name. The status lacks removed nodes.
fn node_id(cluster: &ClusterStatusBody, name: &str) -> String {
    let id = format!("n{}", name.strip_prefix('n').unwrap_or(name));
    let member = cluster.nodes.iter().find(|node| node.id == id);
    let member = member.or_else(|| cluster.nodes.iter().find(|node| node.name == name));
    member.map_or(id, |node| node.id.clone())
}

/// Returns an empty string if no step remains.
fn suggest_other_steps(plan: &RemovalPlan, cluster: &ClusterStatusBody) -> String {
    let is_left =
        |step: &&Step| **step != Step::Remove && (plan.risks_loss || !matches!(step, Step::WriteOff { .. }));
    let steps: Vec<String> =
        plan.steps.iter().filter(is_left).map(|step| plan.describe(step, cluster).words).collect();
    if steps.is_empty() {
        return String::new();
    }
    let flag = if plan.risks_loss { "--accept-loss" } else { "--yes" };
    format!(
        "For these further steps, run `marquee cluster remove {} {flag}`:\n  {}",
        plan.node,
        steps.join("\n  ")
    )
}

/// `losses` are the warnings about sales that only the node has.
async fn run_plan(
    client: &mut OperatorClient,
    plan: &RemovalPlan,
    losses: Vec<PlanStepBody>,
    cluster: &ClusterStatusBody,
    args: &RemoveArgs,
) -> Result<ExitCode, CliError> {
    let is_json = args.change.asking.json;
    let mut runner = StepRunner { client, plan, accept_loss: args.accept_loss };
    let mut change = ChangePlanBody { warnings: losses, ..ChangePlanBody::default() };
    let mut risks_loss = plan.risks_loss;
    // The cluster checks the steps before the first one changes anything.
    for step in &plan.steps {
        let preview = runner.submit(step, true).await?;
        risks_loss |= preview.steps.iter().any(|step| step.kind == "venue-taken-over");
        change.steps.push(plan.describe(step, cluster));
        if *step != Step::Drain {
            change.warnings.extend(preview.warnings);
        }
    }
    change.warnings.dedup();
    change.warnings.extend(plan.branch_warning());
    let flag = if risks_loss || args.accept_loss { " --accept-loss" } else { "" };
    let command = format!("marquee cluster remove {}{flag} --yes", plan.node);
    if args.change.plan {
        if is_json {
            output::json(&change);
        } else {
            let text = format!(
                "{}Nothing was changed. To make these changes, run `{command}`.\n",
                format_steps(&change)
            );
            output::text(&runner.client.options.complete(&text));
        }
        return Ok(ExitCode::SUCCESS);
    }
    show_changes(&change);
    if risks_loss {
        let mut advice =
            "! Sales that only this box office has are never merged after its removal. If it may return, wait for it".to_owned();
        if plan.steps.iter().any(|step| matches!(step, Step::Promote { .. })) {
            advice += &format!(
                ", or run `marquee cluster promote {} --accept-loss`, after which they are merged",
                plan.node
            );
        }
        output::notice(&runner.client.options.complete(&format!("{advice}.")));
    }
    let is_loss_accepted = args.accept_loss || !risks_loss;
    if !is_loss_accepted || !(args.yes || prompt::ask("Continue?")?) {
        return Err(CliError::new(format!("nothing was changed. To make these changes, run `{command}`")));
    }
    let mut warnings = Vec::new();
    for (step, description) in plan.steps.iter().zip(&change.steps) {
        let result = runner.run(step).await;
        warnings.extend(result.map_err(|error| {
            CliError::new(format!("{}. To continue, run `{command}`", error.words.trim_end_matches('.')))
        })?);
        output::notice(&format!("Done: {}", description.words));
    }
    let report = if risks_loss { Some(RollbackReport::fetch(runner.client).await) } else { None };
    if is_json {
        output::json(
            &json!({"decided": true, "steps": change.steps, "warnings": warnings, "report": report}),
        );
    } else {
        output::text(&format_change(&ChangePlanBody { warnings, ..ChangePlanBody::default() }));
        output::line(&format!("{} is removed. If its machine still runs, disable the service.", plan.node));
        let report = report.map(|report| report.to_text()).unwrap_or_default();
        output::text(
            &runner.client.options.complete(&(report + &plan.replacement_advice().unwrap_or_default())),
        );
    }
    Ok(ExitCode::SUCCESS)
}

/// Shows a plan on standard error.
fn show_changes(change: &ChangePlanBody) {
    output::notice("Planned changes:");
    for step in &change.steps {
        output::notice(&format!("  {}", step.words));
    }
    for warning in &change.warnings {
        output::notice(&format!("! {}", warning.words));
    }
}
