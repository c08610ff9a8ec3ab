//! `marquee cluster recover --lost`. Works through the control socket of a running node.

use std::path::Path;
use std::process::ExitCode;
use std::time::Duration;

use axum::http::{Request, header};
use http_body_util::{BodyExt, Full};
use marquee_server::control;
use marquee_server::recovery::{RecoveryPlan, RecoveryRequest};
use serde_json::json;

use super::ConnectionArgs;
use super::client::OperatorClient;
use super::printed_commands::ConnectionOptions;
use super::recovery::{AFTER_RECOVERY, to_strings};
use super::rollback_report::RollbackReport;
use crate::cli::{CliError, build_runtime, load_settings, output};

/// Timeout for the whole recovery. Each of its steps has a shorter one.
const RECOVERY_TIMEOUT: Duration = Duration::from_secs(300);

pub(super) fn recover(
    config: &Path,
    lost: &[String],
    accept_loss: bool,
    json: bool,
) -> Result<ExitCode, CliError> {
    let data_dir = load_settings(config)?.storage.data_dir;
    let runtime = build_runtime()?;
    let request = |accept_loss: bool| {
        let request = RecoveryRequest { lost: lost.to_vec(), accept_loss };
        let response = runtime
            .block_on(async { tokio::time::timeout(RECOVERY_TIMEOUT, send(&data_dir, &request)).await });
        response.unwrap_or_else(|_elapsed| {
            Err(CliError::new("the node did not respond in time; run the command again"))
        })
    };
    let mut plan = request(false)?;
    if !json {
        print_plan(&plan);
    }
    let mut report = None;
    if accept_loss {
        let mut client = OperatorClient::new(&ConnectionArgs::local(config))?;
        plan = request(true)?;
        report = Some(runtime.block_on(RollbackReport::fetch(&mut client)));
    }
    let groups = to_strings(plan.repairs.iter().map(|repair| repair.group));
    if json {
        let sources: Vec<_> = plan
            .repairs
            .iter()
            .map(|repair| json!({"group": repair.group.to_string(), "node": repair.node.to_string(), "index": repair.index}))
            .collect();
        output::json(&json!({
            "groups": groups, "sources": sources, "lost": to_strings(&plan.lost), "recovered": accept_loss,
            "missing": to_strings(&plan.missing), "to_promote": to_strings(&plan.to_promote),
            "report": report,
        }));
    } else if let Some(report) = report {
        let groups = if groups.is_empty() { "none".to_owned() } else { groups.join(", ") };
        let text = format!(
            "\nThe lost nodes are removed. Repaired groups: {groups}.\n{}\n{AFTER_RECOVERY}",
            report.to_text()
        );
        output::text(&ConnectionOptions::new(&ConnectionArgs::local(config)).complete(&text));
    } else {
        output::text("\nNothing was changed. If these nodes are shut down for good, add --accept-loss.\n");
    }
    Ok(if accept_loss { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

async fn send(data_dir: &Path, request: &RecoveryRequest) -> Result<RecoveryPlan, CliError> {
    let request = Request::post(control::RECOVERY_ROUTE)
        .header(header::CONTENT_TYPE, "application/json")
        .body(Full::from(serde_json::to_vec(request)?))?;
    let response = control::exchange(data_dir, request).await?.ok_or_else(|| {
        CliError::new(format!(
            "no node is running on {}; --lost needs all surviving nodes to run",
            data_dir.display()
        ))
    })?;
    let body = response.into_body().collect().await?.to_bytes();
    let result: Result<RecoveryPlan, String> = serde_json::from_slice(&body).map_err(|_other| {
        CliError::new("the running node does not support --lost; restart it with this version")
    })?;
    result.map_err(CliError::new)
}

fn print_plan(plan: &RecoveryPlan) {
    output::text(&format!("Plan:\n  Permanently ban and remove {}.\n", to_strings(&plan.lost).join(", ")));
    for repair in &plan.repairs {
        output::line(&format!(
            "  {} has no quorum, and continues from entry {} on {}. Later writes are lost.",
            repair.group, repair.index, repair.node
        ));
    }
    for group in &plan.to_promote {
        output::line(&format!(
            "  {group} is a solo group and stays unavailable. Afterward, the cluster status shows how to take over its venues."
        ));
    }
    for group in &plan.missing {
        output::line(&format!(
            "  {group} has no usable replica and stays unavailable. Restore a backup, or give it up with `marquee cluster write-off {group} --accept-loss`."
        ));
    }
    output::line("  Groups that have a quorum keep selling and lose nothing.");
}
