//! `marquee cluster status` on a confined box office, which may not read the cluster's status and reports its own.

use std::path::Path;
use std::process::ExitCode;

use serde_json::json;

use super::client::RESPONSE_TIMEOUT;
use super::show::CommandOutput;
use crate::cli::deadline::Deadline;
use crate::cli::{CliError, build_runtime};
use crate::control;
use crate::diagnostics::{BoxOfficeStatus, Diagnostics};

/// Prints the status of the box office that runs on `data_dir`. Exits with 1 if it is offline.
pub(super) fn print(data_dir: &Path, json: bool) -> Result<ExitCode, CliError> {
    let mut body = Vec::new();
    let request = control::send_request(data_dir, control::DIAGNOSTICS_ROUTE, |bytes| {
        body.extend_from_slice(bytes);
        Ok::<(), std::io::Error>(())
    });
    let deadline = Deadline::new("the box office", RESPONSE_TIMEOUT, "Run `marquee doctor`");
    let response = build_runtime()?.block_on(deadline.run(request, || (0, "no response".to_owned())))??;
    if response.is_none() {
        return Err(CliError::new(format!("no node is running on {}; start it", data_dir.display())));
    }
    let status = serde_json::from_slice::<Diagnostics>(&body)?.box_office;
    let status =
        status.ok_or_else(|| CliError::new("the running node is an older version; restart it".to_owned()))?;
    Ok(render(&status).print(json))
}

fn render(status: &BoxOfficeStatus) -> CommandOutput {
    let mut words = if status.is_connected {
        "This box office is connected. For the status of the cluster, run this command on a full node.\n"
    } else {
        "This box office is offline: it reaches no full node. The tills and doors of its venues keep working, and their \
         online sales resume when it reconnects. `marquee doctor` checks the connection.\n"
    }
    .to_owned();
    for (number, name) in &status.venues {
        // Organizers choose the name, so control characters are escaped.
        words.push_str(&format!("  venue {number} {name:?}\n"));
    }
    CommandOutput { words, value: json!({ "box_office": status }), is_well: status.is_connected }
}
