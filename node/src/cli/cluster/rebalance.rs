//! `marquee cluster rebalance`, which runs a plan's steps one at a time, and the list of placement rules.

use std::collections::{BTreeMap, BTreeSet};
use std::process::ExitCode;
use std::time::Duration;

use marquee_api::operations::placement_rules::PlacementRulesBody;
use marquee_api::operations::rebalance::{RebalanceMoveBody, RebalancePlanBody};
use marquee_api::operations::status_types::{ChangePlanBody, PlanStepBody, VenueMoveBody};
use serde::Serialize;
use serde_json::{Value, json};
use tokio::time::sleep;

use super::client::{OperatorClient, is_refusal};
use super::show::{ALL_VENUES_LIMIT, venue_names};
use super::venue_move::{MOVE_ADVICE, format_progress, move_deadline};
use crate::cli::deadline::Deadline;
use crate::cli::{CliError, output};

const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// The pause before planning again, in which the node learns of the last step's result.
const REPLAN_DELAY: Duration = Duration::from_secs(1);
const RETRY_DELAY: Duration = Duration::from_millis(500);
const SHARD_MOVE_TIMEOUT: Duration = Duration::from_secs(600);
/// How long an emptied group has to delete the moved rows and finish its pending work.
const RETIREMENT_TIMEOUT: Duration = Duration::from_secs(30);
/// Maximum number of plans to run. A later plan makes up for venues that were skipped.
const ROUNDS_MAX: usize = 3;

/// The steps that were planned or attempted.
#[derive(Default, Serialize)]
struct Report {
    steps: Vec<Step>,
    warnings: Vec<PlanStepBody>,
    /// Whether a further run would have no steps.
    finished: bool,
}

#[derive(Serialize)]
struct Step {
    #[serde(flatten)]
    action: Action,
    state: StepState,
    /// The reason why the step was skipped or has failed.
    reason: Option<String>,
}

#[derive(Serialize)]
#[serde(tag = "kind", rename_all = "kebab-case")]
enum Action {
    MoveShard(RebalanceMoveBody),
    MoveVenue(RebalanceMoveBody),
    RetireGroup { group: String },
}

#[derive(Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
enum StepState {
    Planned,
    Done,
    Skipped,
    Failed,
}

pub(super) async fn rebalance(
    client: &mut OperatorClient,
    is_plan: bool,
    json: bool,
) -> Result<ExitCode, CliError> {
    let mut report = Report::default();
    for round in 0..=ROUNDS_MAX {
        let plan: RebalancePlanBody = client.request_json("GET", "/v1/cluster/rebalance", None).await?;
        let mut steps = planned_steps(&plan);
        report.warnings = plan.warnings;
        report.finished = steps.is_empty();
        if report.finished || round == ROUNDS_MAX {
            break;
        }
        let venue_names = if json || plan.venues.is_empty() {
            BTreeMap::new()
        } else {
            venue_names(&client.fetch_status(ALL_VENUES_LIMIT).await?)
        };
        let mut obstacles = Obstacles::default();
        for step in &mut steps {
            if !is_plan {
                obstacles.run(client, step).await;
            }
            if !json {
                output::text(&step.describe(&venue_names));
            }
        }
        let has_failed = steps.iter().any(|step| step.state == StepState::Failed);
        report.steps.extend(steps);
        if is_plan || has_failed {
            break;
        }
        sleep(REPLAN_DELAY).await;
    }
    if json {
        output::json(&report);
    } else {
        output::text(&report.summarize(is_plan));
    }
    Ok(if is_plan || report.finished { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

/// Runs only the steps that retire a removed node's group. Returns the reasons if the group must stay.
pub(super) async fn empty_and_retire(
    client: &mut OperatorClient,
    group: &str,
) -> Result<Vec<PlanStepBody>, CliError> {
    let mut plan: RebalancePlanBody = client.request_json("GET", "/v1/cluster/rebalance", None).await?;
    if !plan.retirements.iter().any(|retired| retired == group) {
        plan.warnings.retain(|warning| warning.group.as_deref() == Some(group));
        return Ok(plan.warnings);
    }
    for planned in plan.shards.iter().filter(|planned| planned.from == group) {
        move_shard(client, planned).await?;
    }
    for planned in plan.venues.iter().filter(|planned| planned.from == group) {
        // Self-repair may be moving the venue. If it stays, the retirement fails.
        if let Some(reason) = move_venue(client, planned).await? {
            output::notice(&reason);
        }
    }
    retire_group(client, group).await?;
    Ok(Vec::new())
}

pub(super) async fn list_rules(client: &mut OperatorClient, json: bool) -> Result<ExitCode, CliError> {
    let rules: PlacementRulesBody = client.request_json("GET", "/v1/cluster/placement-rules", None).await?;
    if json {
        output::json(&rules);
    } else if rules.regions.is_empty() {
        output::text("No region has a placement rule.\n");
    } else {
        for entry in &rules.regions {
            output::text(&format!("{}: {}\n", entry.region, entry.rule));
        }
    }
    Ok(ExitCode::SUCCESS)
}

fn planned_steps(plan: &RebalancePlanBody) -> Vec<Step> {
    let shards = plan.shards.iter().cloned().map(Action::MoveShard);
    let venues = plan.venues.iter().cloned().map(Action::MoveVenue);
    let retirements = plan.retirements.iter().cloned().map(|group| Action::RetireGroup { group });
    let actions = shards.chain(venues).chain(retirements);
    actions.map(|action| Step { action, state: StepState::Planned, reason: None }).collect()
}

impl Report {
    fn summarize(&self, is_plan: bool) -> String {
        let warnings: String = self.warnings.iter().map(|warning| format!("! {}\n", warning.words)).collect();
        let summary = match (self.finished, is_plan) {
            (true, _) if self.steps.is_empty() => "There is nothing to move or retire.",
            (true, _) => "The rebalance is complete.",
            (false, true) => "Nothing was changed. Run without --plan to apply.",
            (false, false) => "The rebalance is incomplete. Run the command again to continue.",
        };
        format!("{warnings}{summary}\n")
    }
}

impl Step {
    fn describe(&self, venue_names: &BTreeMap<u32, String>) -> String {
        let action = match &self.action {
            Action::MoveShard(RebalanceMoveBody { number, from, to }) => {
                format!("Move account shard {number} from {from} to {to}")
            }
            Action::MoveVenue(RebalanceMoveBody { number, from, to }) => {
                let name = venue_names.get(number).map(|name| format!(" {name:?}")).unwrap_or_default();
                format!("Move venue {number}{name} from {from} to {to}")
            }
            Action::RetireGroup { group } => format!("Retire {group}"),
        };
        let reason = self.reason.as_deref().unwrap_or_default();
        match self.state {
            StepState::Planned => format!("{action}.\n"),
            StepState::Done => format!("{action}: done.\n"),
            StepState::Skipped => format!("{action}: skipped. {reason}\n"),
            StepState::Failed => format!("{action}: failed: {reason}\n"),
        }
    }
}

/// The unsuccessful steps of one plan, which make some later steps pointless.
#[derive(Default)]
struct Obstacles {
    /// The source and destination of each failed move.
    failed: BTreeSet<(String, String)>,
    /// The groups that still have a shard or venue that should have left.
    not_emptied: BTreeSet<String>,
}

impl Obstacles {
    async fn run(&mut self, client: &mut OperatorClient, step: &mut Step) {
        // `Ok(Some(reason))` means that the step was skipped.
        let result = match &step.action {
            Action::MoveShard(planned) | Action::MoveVenue(planned)
                if self.failed.contains(&(planned.from.clone(), planned.to.clone())) =>
            {
                Ok(Some("An earlier move between these groups failed.".to_owned()))
            }
            Action::RetireGroup { group } if self.not_emptied.contains(group) => {
                Ok(Some("The group is not empty.".to_owned()))
            }
            Action::MoveShard(planned) => move_shard(client, planned).await.map(|()| None),
            Action::MoveVenue(planned) => move_venue(client, planned).await,
            Action::RetireGroup { group } => retire_group(client, group).await.map(|()| None),
        };
        (step.state, step.reason) = match result {
            Ok(None) => (StepState::Done, None),
            Ok(Some(reason)) => (StepState::Skipped, Some(reason)),
            Err(error) => (StepState::Failed, Some(error.words)),
        };
        if let Action::MoveShard(planned) | Action::MoveVenue(planned) = &step.action {
            if step.state != StepState::Done {
                self.not_emptied.insert(planned.from.clone());
            }
            if step.state == StepState::Failed {
                self.failed.insert((planned.from.clone(), planned.to.clone()));
            }
        }
    }
}

async fn move_shard(client: &mut OperatorClient, planned: &RebalanceMoveBody) -> Result<(), CliError> {
    let path = format!("/v1/cluster/shards/{}/move", planned.number);
    let form = json!({"to": planned.to});
    let subject = format!("the move of account shard {}", planned.number);
    let mut deadline = Deadline::new(subject, SHARD_MOVE_TIMEOUT, MOVE_ADVICE);
    loop {
        // A large shard outlasts the request, and the last move of an interrupted run may still be in progress.
        let is_in_progress =
            |error: &CliError| ["outcome-unknown", "shard-moving"].iter().any(|code| is_refusal(error, code));
        match client.send_ignoring_body("POST", &path, &form).await {
            Err(error) if is_in_progress(&error) => {
                deadline.check(0, &error.words)?;
                sleep(RETRY_DELAY).await;
            }
            result => return result,
        }
    }
}

/// Moves a venue and waits for the result. Returns the reason if the venue must stay.
async fn move_venue(
    client: &mut OperatorClient,
    planned: &RebalanceMoveBody,
) -> Result<Option<String>, CliError> {
    let path = format!("/v1/cluster/venues/{}/move", planned.number);
    let before: VenueMoveBody = client.request_json("GET", &path, None).await?;
    if before.group != planned.from || before.moving_to.is_some() {
        return Ok(Some("Another move has started since the plan was made.".to_owned()));
    }
    let form = json!({"to": planned.to});
    let started: ChangePlanBody =
        client.request_json("POST", &format!("{path}?only_if_idle=true"), Some(&form)).await?;
    if started.steps.is_empty() {
        return Ok(Some(started.warnings.into_iter().map(|warning| warning.words).collect()));
    }
    let mut deadline = move_deadline(&planned.number.to_string());
    loop {
        sleep(POLL_INTERVAL).await;
        let now: VenueMoveBody = client.request_json("GET", &path, None).await?;
        // Both a completed and a canceled move advance the epoch.
        if now.epoch > before.epoch && now.group == planned.to {
            return Ok(None);
        } else if now.epoch > before.epoch {
            return Err(CliError::new(format!("the move was canceled, and the venue is in {}", now.group)));
        }
        deadline.check(now.rows_sent, &format_progress(&now))?;
    }
}

async fn retire_group(client: &mut OperatorClient, group: &str) -> Result<(), CliError> {
    let path = format!("/v1/cluster/groups/{group}/retirement");
    let advice = "Run the command again once the group has finished its pending work";
    let mut deadline = Deadline::new(format!("the retirement of {group}"), RETIREMENT_TIMEOUT, advice);
    loop {
        match client.request_json::<Value>("POST", &path, None).await {
            Ok(_retired) => return Ok(()),
            Err(error) if is_refusal(&error, "cluster-refuses") => {
                deadline.check(0, &error.words)?;
                sleep(RETRY_DELAY).await;
            }
            Err(error) => return Err(error),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn groups_are_retired_after_all_moves() {
        let planned = RebalanceMoveBody { number: 7, from: "g3".to_owned(), to: "g1".to_owned() };
        let steps = planned_steps(&RebalancePlanBody {
            shards: vec![planned.clone()],
            venues: vec![planned],
            retirements: vec!["g3".to_owned()],
            warnings: Vec::new(),
        });
        assert_eq!(
            steps.iter().map(|step| step.describe(&[(7, "Fox".to_owned())].into())).collect::<String>(),
            "Move account shard 7 from g3 to g1.\nMove venue 7 \"Fox\" from g3 to g1.\nRetire g3.\n"
        );
        assert_eq!(
            json!(steps[1]),
            json!({"kind": "move-venue", "number": 7, "from": "g3", "to": "g1", "state": "planned", "reason": null})
        );
    }
}
