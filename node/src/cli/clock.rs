//! `marquee clock confirm`.

use std::net::SocketAddr;
use std::process::ExitCode;

use marquee_config::Settings;

use super::{Failed, output, runtime};
use crate::control;
use crate::node::{Node, TimeSet, confirm_clock};

pub(super) fn confirm(settings: Settings, json: bool) -> Result<ExitCode, Failed> {
    let set = runtime()?.block_on(ask(settings))?;
    if json {
        output::json(&set);
        return Ok(ExitCode::SUCCESS);
    }
    for TimeSet { group, was_ahead_ms } in &set {
        output::line(&match was_ahead_ms {
            0 => format!("{group} uses this machine's clock."),
            ahead => format!(
                "{group} was {} minutes ahead and now uses this machine's clock.",
                ahead.div_ceil(60_000)
            ),
        });
    }
    if set.is_empty() {
        return Err(Failed::new(
            "this node leads no group; run this command on a leader (see `marquee cluster groups`)",
        ));
    }
    Ok(ExitCode::SUCCESS)
}

/// Sends the request to the running node, or opens the data directory if the node is stopped.
async fn ask(settings: Settings) -> Result<Vec<TimeSet>, Failed> {
    let mut answer = Vec::new();
    let asked = control::ask(&settings.storage.data_dir, control::CLOCK, |bytes| {
        answer.extend_from_slice(bytes);
        Ok::<(), std::io::Error>(())
    });
    if asked.await?.is_some() {
        return Ok(serde_json::from_slice(&answer)?);
    }
    let node = Node::open(settings, SocketAddr::from(([127, 0, 0, 1], 0))).await?;
    let set = confirm_clock(node.app(), node.keeper()).await;
    node.close().await?;
    Ok(set?)
}
