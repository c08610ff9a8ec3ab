//! `marquee cluster status` on a confined box office, which may not read the cluster's status and reports its own.

use std::path::Path;
use std::process::ExitCode;
use std::time::{Duration, Instant};

use marquee_server::control;
use marquee_server::diagnostics::{BoxOfficeStatus, Diagnostics};
use serde_json::json;

use super::client::RESPONSE_TIMEOUT;
use super::show::{CommandOutput, format_finding};
use crate::cli::deadline::Deadline;
use crate::cli::{CliError, build_runtime};

/// A node checks its clock and conditions within seconds of its start, even if it is offline.
const FIRST_CHECKS_TIMEOUT: Duration = Duration::from_secs(20);
const POLL_INTERVAL: Duration = Duration::from_millis(200);

/// Prints the status of the box office that runs on `data_dir`. Exits with 1 if it is offline or has a problem.
pub(super) fn print(data_dir: &Path, json: bool) -> Result<ExitCode, CliError> {
    let deadline = Instant::now() + FIRST_CHECKS_TIMEOUT;
    let mut status = fetch(data_dir)?;
    while status.is_starting {
        if Instant::now() >= deadline {
            return Err(CliError::new("the box office is still starting; run `marquee doctor`".to_owned()));
        }
        std::thread::sleep(POLL_INTERVAL);
        status = fetch(data_dir)?;
    }
    Ok(render(&status).print(json))
}

fn fetch(data_dir: &Path) -> Result<BoxOfficeStatus, CliError> {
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
    status.ok_or_else(|| CliError::new("the running node is an older version; restart it".to_owned()))
}

fn render(status: &BoxOfficeStatus) -> CommandOutput {
    let (notices, problems): (Vec<_>, Vec<_>) =
        status.findings.iter().partition(|finding| finding.severity == "notice");
    let mut words = String::new();
    if status.is_connected {
        words.push_str(
            "This box office is connected. For the status of the cluster, run this command on a full node.\n",
        );
    } else {
        words.push_str(
            "This box office is offline: it reaches no full node. `marquee doctor` checks the connection.\n",
        );
        if status.venues.is_empty() {
            words.push_str("No venue is open here, so only branches with an allotment can sell offline.\n");
        } else if problems.iter().all(|problem| problem.severity != "critical") {
            words.push_str("The tills and doors of its venues keep working, and their online sales resume when it reconnects.\n");
        }
    }
    for (number, name) in &status.venues {
        // Organizers choose the name, so control characters are escaped.
        words.push_str(&format!("  venue {number} {name:?}\n"));
    }
    let is_well = status.is_connected && problems.is_empty();
    for (heading, findings) in [("DEGRADED:\n", problems), ("Notices:\n", notices)] {
        if !findings.is_empty() {
            words.push_str(heading);
            words.extend(findings.into_iter().map(format_finding));
        }
    }
    CommandOutput { words, value: json!({ "box_office": status }), is_well }
}

#[cfg(test)]
mod tests {
    use marquee_services::operations::status_types::HealthFinding;

    use super::*;

    #[test]
    fn problems_decide_the_exit_status_and_whether_tills_are_said_to_work() {
        for (is_connected, severity, is_well, tills_work) in [
            (true, "notice", true, false),
            (true, "warning", false, false),
            (false, "notice", false, true),
            (false, "warning", false, true),
            (false, "critical", false, false),
        ] {
            let finding = HealthFinding {
                code: "a-code".to_owned(),
                severity: severity.to_owned(),
                ..HealthFinding::default()
            };
            let venues = [(1, "Globe".to_owned())].into();
            let output = render(&BoxOfficeStatus {
                is_connected,
                venues,
                findings: vec![finding],
                is_starting: false,
            });
            assert!(output.words.contains("a-code"), "{}", output.words);
            assert_eq!(
                (output.is_well, output.words.contains("keep working")),
                (is_well, tills_work),
                "{severity}"
            );
        }
    }
}
