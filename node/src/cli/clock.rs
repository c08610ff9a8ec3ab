//! `marquee clock confirm`.

use std::net::SocketAddr;
use std::process::ExitCode;
use std::time::Duration;

use marquee_config::Settings;
use marquee_ledger::plural::counted;
use marquee_server::control;
use marquee_server::node::{ClockCorrection, Node, confirm_clock};

use super::deadline::Deadline;
use super::{CliError, build_runtime, output};

pub(super) fn confirm(settings: Settings, json: bool) -> Result<ExitCode, CliError> {
    let set = build_runtime()?.block_on(request_confirmation(settings))?;
    if json {
        output::json(&set);
        return Ok(ExitCode::SUCCESS);
    }
    for ClockCorrection { group, was_ahead_ms } in &set {
        output::line(&match was_ahead_ms {
            0 => format!("{group} uses this machine's clock."),
            ahead => format!(
                "{group} was {} ahead and now uses this machine's clock.",
                counted(ahead.div_ceil(60_000), "minute", "minutes")
            ),
        });
    }
    if set.is_empty() {
        return Err(CliError::new(
            "this node leads no group; run this command on a leader (see `marquee cluster groups`)",
        ));
    }
    Ok(ExitCode::SUCCESS)
}

/// Sends the request to the running node, or opens the data directory if the node is stopped.
async fn request_confirmation(settings: Settings) -> Result<Vec<ClockCorrection>, CliError> {
    let mut answer = Vec::new();
    let asked = control::send_request(&settings.storage.data_dir, control::CONFIRM_CLOCK_ROUTE, |bytes| {
        answer.extend_from_slice(bytes);
        Ok::<(), std::io::Error>(())
    });
    let advice = "Check the node with `marquee doctor`, then run the command again";
    let deadline = Deadline::new("the confirmation", Duration::from_secs(60), advice);
    if deadline.run(asked, || (0, "the node has not responded".to_owned())).await??.is_some() {
        return Ok(serde_json::from_slice(&answer)?);
    }
    let node = Node::open(settings, SocketAddr::from(([127, 0, 0, 1], 0))).await?;
    let set = confirm_clock(node.app(), node.timekeeper()).await;
    node.close().await?;
    Ok(set?)
}
