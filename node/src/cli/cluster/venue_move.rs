//! `marquee cluster move`.

use std::process::ExitCode;
use std::time::Duration;

use marquee_api::operations::status_types::{ChangePlanBody, VenueMoveBody};
use marquee_ledger::plural::counted;
use serde_json::json;

use super::changes::format_change;
use super::client::OperatorClient;
use super::encode_path_segment;
use super::recovery_steps::FIRST_STEP;
use crate::cli::deadline::Deadline;
use crate::cli::{CliError, output};

const POLL_INTERVAL: Duration = Duration::from_millis(250);
/// How long to wait for a move that makes no progress.
const STALL_TIMEOUT: Duration = Duration::from_secs(120);
pub(super) const MOVE_ADVICE: &str = "The cluster keeps retrying the move. Run `marquee cluster status`, and resolve the findings of both groups";

/// Moves the venues in turn, and stops at the first failure.
pub(super) async fn move_venues(
    client: &mut OperatorClient,
    venues: &[String],
    to: &str,
    accept_loss: bool,
    plan: bool,
    json: bool,
) -> Result<ExitCode, CliError> {
    // A mistake in a later name must not leave the earlier venues moved.
    for venue in venues.iter().skip(1) {
        let path = format!("/v1/cluster/venues/{}/move?plan=true", encode_path_segment(venue));
        client.send_ignoring_body("POST", &path, &json!({ "to": to })).await?;
    }
    for venue in venues {
        let exit_code = move_venue(client, venue, to, accept_loss, plan, json).await?;
        if exit_code != ExitCode::SUCCESS {
            return Ok(exit_code);
        }
    }
    Ok(ExitCode::SUCCESS)
}

/// Starts a venue move and shows its progress until it ends, or prints the plan.
async fn move_venue(
    client: &mut OperatorClient,
    venue: &str,
    to: &str,
    accept_loss: bool,
    plan: bool,
    json: bool,
) -> Result<ExitCode, CliError> {
    let path = format!("/v1/cluster/venues/{}/move", encode_path_segment(venue));
    let before: Option<VenueMoveBody> =
        if plan || json { None } else { Some(client.request_json("GET", &path, None).await?) };
    let query = format!("plan={plan}{}", if accept_loss { "&accept_loss=true" } else { "" });
    let started: ChangePlanBody =
        client.request_json("POST", &format!("{path}?{query}"), Some(&json!({ "to": to }))).await?;
    if json {
        output::json(&started);
        return Ok(ExitCode::SUCCESS);
    }
    output::text(&client.options.complete(&format_change(&started)));
    let destination = started.steps.iter().find_map(|step| step.to.as_deref());
    let Some((before, destination)) = before.zip(destination) else { return Ok(ExitCode::SUCCESS) };
    let mut last = String::new();
    let mut deadline = move_deadline(venue);
    loop {
        tokio::time::sleep(POLL_INTERVAL).await;
        let status: VenueMoveBody = client.request_json("GET", &path, None).await?;
        if let Some((text, exit_code)) = describe_outcome(&status, before.epoch, destination) {
            let is_takeover = started.steps.iter().any(|step| step.kind == "venue-taken-over");
            if is_takeover && (status.moving_to.is_some() || status.group != destination) {
                deadline.check(status.rows_sent, "the takeover has not finished")?;
                continue;
            }
            output::text(&client.options.complete(if is_takeover { FIRST_STEP } else { &text }));
            return Ok(exit_code);
        }
        let text = format_progress(&status);
        if text != last {
            output::text(&text);
            last = text;
        }
        deadline.check(status.rows_sent, &last)?;
    }
}

pub(super) fn move_deadline(venue: &str) -> Deadline {
    Deadline::new(format!("the move of venue {venue}"), STALL_TIMEOUT, MOVE_ADVICE)
}

/// Returns the result of a move that has ended. It follows from the placement alone, because the phase does not
/// survive a change of leader. Both a completed and a canceled move advance the epoch.
fn describe_outcome(
    status: &VenueMoveBody,
    epoch_before: u64,
    destination: &str,
) -> Option<(String, ExitCode)> {
    let VenueMoveBody { group, epoch, moving_to, frozen_ms, halted, .. } = status;
    if *epoch <= epoch_before || moving_to.as_deref() == Some(destination) {
        return None;
    }
    if group != destination {
        let cause = halted.as_ref().map(|reason| format!(" Its last error: {reason}.")).unwrap_or_default();
        return Some((
            format!("The move was canceled, and the venue is in {group}.{cause}\n"),
            ExitCode::FAILURE,
        ));
    }
    let pause = frozen_ms.map(|ms| format!(" Sales were paused for {ms} ms.")).unwrap_or_default();
    Some((format!("The venue now sells in {group}.{pause}\n"), ExitCode::SUCCESS))
}

pub(super) fn format_progress(status: &VenueMoveBody) -> String {
    let VenueMoveBody { moving_to, phase, rows_sent, halted, .. } = status;
    let Some(to) = moving_to else { return "Waiting for the move to start.\n".to_owned() };
    let step = match phase.as_deref() {
        None => format!("Waiting to move the venue to {to}."),
        Some("copying") => {
            format!("Copying the venue to {to}: {} so far.", counted(rows_sent, "row", "rows"))
        }
        Some("frozen") => format!("Sales are paused while {to} receives the last changes."),
        Some(_other) => format!("Moving the venue to {to}."),
    };
    match halted {
        Some(reason) => format!("{step} The move is waiting and continues automatically: {reason}.\n"),
        None => format!("{step}\n"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn placed(group: &str, epoch: u64) -> VenueMoveBody {
        VenueMoveBody { group: group.to_owned(), epoch, ..VenueMoveBody::default() }
    }

    #[test]
    fn progress_is_reported_for_each_phase() {
        let mut status = VenueMoveBody { moving_to: Some("g2".to_owned()), ..placed("g1", 0) };
        assert_eq!(format_progress(&status), "Waiting to move the venue to g2.\n");
        status.phase = Some("copying".to_owned());
        status.rows_sent = 1_200;
        assert_eq!(format_progress(&status), "Copying the venue to g2: 1200 rows so far.\n");
        status.halted = Some("no leader".to_owned());
        assert!(
            format_progress(&status)
                .ends_with("The move is waiting and continues automatically: no leader.\n")
        );
    }

    #[test]
    fn outcome_follows_the_placement_whatever_the_phase() {
        for phase in [None, Some("frozen"), Some("done"), Some("called-off")] {
            let outcome =
                |now| describe_outcome(&VenueMoveBody { phase: phase.map(str::to_owned), ..now }, 4, "g2");
            assert_eq!(outcome(placed("g1", 4)), None, "this node has yet to learn of the move");
            assert_eq!(outcome(VenueMoveBody { moving_to: Some("g2".to_owned()), ..placed("g1", 4) }), None);
            assert_eq!(
                outcome(VenueMoveBody { frozen_ms: Some(41), ..placed("g2", 5) }),
                Some((
                    "The venue now sells in g2. Sales were paused for 41 ms.\n".to_owned(),
                    ExitCode::SUCCESS
                ))
            );
            for group in ["g1", "g3"] {
                let text = format!("The move was canceled, and the venue is in {group}.\n");
                assert_eq!(outcome(placed(group, 5)), Some((text, ExitCode::FAILURE)));
            }
        }
    }
}
