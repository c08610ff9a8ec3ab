//! `marquee cluster remove`: the command for a node that leaves or is lost.
//!
//! A stopped node that no quorum needs is removed without a prompt. All other steps need a confirmation.

mod plan;
mod steps;

use std::io::IsTerminal;
use std::process::ExitCode;

use clap::Args;
use marquee_http::cluster::status_types::{ChangePlanBody, ClusterStatusBody};
use plan::{RemovalPlan, Step};
use serde_json::json;
use steps::StepRunner;

use super::changes::{format_change, submit_change};
use super::client::{OperatorClient, is_refusal};
use super::printed_commands::fill_in_config;
use super::rollback_report::RollbackReport;
use super::show::ALL_VENUES_LIMIT;
use super::{ChangeArgs, encode_path_segment, with_client};
use crate::cli::{CliError, output};

/// The refusals of a plain removal that further steps may overcome.
const RESOLVABLE_REFUSALS: [&str; 5] =
    ["node-alive", "only-replica", "needed-for-quorum", "node-removed", "timed-out"];

#[derive(Debug, Args)]
pub(in crate::cli) struct RemoveArgs {
    /// Node id or name.
    of: String,
    /// Run all steps without asking for confirmation.
    #[arg(long, conflicts_with_all = ["force", "stolen"])]
    yes: bool,
    /// Confirm that sales that only this box office has are given up.
    #[arg(long, conflicts_with_all = ["force", "stolen"])]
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
    let ChangeArgs { plan: is_plan, asking } = &args.change;
    let path = format!(
        "nodes/{}/removal?force={}&stolen={}",
        encode_path_segment(&args.of),
        args.force,
        args.stolen
    );
    if args.force || args.stolen {
        return submit_change(client, ("POST", &path), None, *is_plan, asking.json).await;
    }
    let preview =
        client.request_json::<ChangePlanBody>("POST", &format!("/v1/cluster/{path}&plan=true"), None).await;
    let refusal = match preview {
        Ok(_accepted) => None,
        Err(error) if RESOLVABLE_REFUSALS.iter().any(|code| is_refusal(&error, code)) => Some(error),
        Err(error) => return Err(error),
    };
    let cluster = client.fetch_status(ALL_VENUES_LIMIT).await?;
    let plan = RemovalPlan::new(&cluster, &node_id(&cluster, &args.of))
        .map_err(|advice| fill_in_config(&advice, asking.config.as_deref()));
    if refusal.is_none() && !args.yes && !args.accept_loss {
        let result = submit_change(client, ("POST", &path), None, *is_plan, asking.json).await;
        match plan {
            Ok(plan) if result.is_ok() => suggest_other_steps(&plan, &cluster),
            Ok(_plan) => {}
            Err(advice) => output::notice(&advice),
        }
        return result;
    }
    let plan = plan.map_err(|advice| CliError::new(format!("nothing was changed: {advice}")))?;
    if let Some(refusal) = refusal.filter(|_refusal| plan.steps.is_empty()) {
        return Err(refusal);
    }
    run_plan(client, &plan, &cluster, args).await
}

/// Returns the id of a node that the cluster has recognized by its number or name. The status lacks removed nodes.
fn node_id(cluster: &ClusterStatusBody, name: &str) -> String {
    let id = format!("n{}", name.strip_prefix('n').unwrap_or(name));
    let member = cluster.nodes.iter().find(|node| node.id == id);
    let member = member.or_else(|| cluster.nodes.iter().find(|node| node.name == name));
    member.map_or(id, |node| node.id.clone())
}

fn suggest_other_steps(plan: &RemovalPlan, cluster: &ClusterStatusBody) {
    let is_left =
        |step: &&Step| **step != Step::Remove && (plan.risks_loss || !matches!(step, Step::WriteOff { .. }));
    let steps: Vec<String> =
        plan.steps.iter().filter(is_left).map(|step| plan.describe(step, cluster).words).collect();
    if !steps.is_empty() {
        let flag = if plan.risks_loss { "--accept-loss" } else { "--yes" };
        output::notice(&format!(
            "For these further steps, run `marquee cluster remove {} {flag}`:\n  {}",
            plan.node,
            steps.join("\n  ")
        ));
    }
}

async fn run_plan(
    client: &mut OperatorClient,
    plan: &RemovalPlan,
    cluster: &ClusterStatusBody,
    args: &RemoveArgs,
) -> Result<ExitCode, CliError> {
    let is_json = args.change.asking.json;
    let mut runner = StepRunner { client, plan, accept_loss: args.accept_loss };
    let mut change = ChangePlanBody::default();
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
    if args.change.plan {
        if is_json {
            output::json(&change);
        } else {
            output::text(&format_change(&change));
        }
        return Ok(ExitCode::SUCCESS);
    }
    let flag = if risks_loss || args.accept_loss { " --accept-loss" } else { "" };
    let command = format!("marquee cluster remove {}{flag} --yes", plan.node);
    confirm(&change, risks_loss, &command, args)?;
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

/// Shows the plan on standard error, and fails unless the operator agrees to it.
fn confirm(
    change: &ChangePlanBody,
    risks_loss: bool,
    command: &str,
    args: &RemoveArgs,
) -> Result<(), CliError> {
    output::notice("Planned changes:");
    for step in &change.steps {
        output::notice(&format!("  {}", step.words));
    }
    for warning in &change.warnings {
        output::notice(&format!("! {}", warning.words));
    }
    if risks_loss {
        output::notice(
            "! Sales that only this box office has are never merged after its removal. If it may return, wait for it, \
             or use `marquee cluster promote`.",
        );
    }
    let is_loss_accepted = args.accept_loss || !risks_loss;
    if is_loss_accepted && (args.yes || prompt()?) {
        return Ok(());
    }
    Err(CliError::new(format!("nothing was changed. To make these changes, run `{command}`")))
}

fn prompt() -> std::io::Result<bool> {
    if !std::io::stdin().is_terminal() {
        return Ok(false);
    }
    output::notice("Continue? [y/N]");
    let mut answer = String::new();
    std::io::stdin().read_line(&mut answer)?;
    Ok(matches!(answer.trim().to_lowercase().as_str(), "y" | "yes"))
}
