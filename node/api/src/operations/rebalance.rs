//! Planning a rebalance and retiring groups. The client runs the plan's steps through the ordinary move routes.

use std::collections::BTreeSet;
use std::time::Duration;

use axum::extract::State;
use futures_util::{FutureExt, StreamExt, stream};
use marquee_cluster::placement::planning::rebalance::{Move, plan_rebalance};
use marquee_cluster::queries::rebalancing::{ActiveRoomsQuery, RemainingWorkQuery};
use marquee_http::extract::Caller;
use marquee_http::{App, routes};
use marquee_replication::GroupId;
use marquee_services::problem::{Problem, kinds};
use marquee_state::directory::{Command, GroupKind, PlacementRule};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::status_types::{ChangePlanBody, PlanStepBody};
use super::venue_names::venue_label;
use super::{OperatorContext, PathName, parse_group_id};

/// How long a leader has to list its waiting rooms.
const ROOMS_TIMEOUT: Duration = Duration::from_secs(3);
const MAX_CONCURRENT_QUERIES: usize = 64;

/// The steps that would balance the cluster. Run them in the order of the fields.
#[derive(Debug, Clone, Default, Serialize, Deserialize, ToSchema)]
#[serde(default)]
#[schema(as = RebalancePlan)]
pub struct RebalancePlanBody {
    /// The account shards to move.
    pub shards: Vec<RebalanceMoveBody>,
    /// The venues to move, each with `only_if_idle`.
    pub venues: Vec<RebalanceMoveBody>,
    /// The groups to retire.
    pub retirements: Vec<String>,
    /// The parts of the cluster that the plan leaves unchanged, and why.
    pub warnings: Vec<PlanStepBody>,
}

/// The move of an account shard or a venue.
#[derive(Debug, Clone, Default, Serialize, Deserialize, ToSchema)]
#[serde(default)]
#[schema(as = RebalanceMove)]
pub struct RebalanceMoveBody {
    /// The number of the shard or venue.
    pub number: u32,
    /// The source group.
    #[schema(example = "g2")]
    pub from: String,
    /// The destination group.
    #[schema(example = "g5")]
    pub to: String,
}

impl From<&Move> for RebalanceMoveBody {
    fn from(step: &Move) -> Self {
        Self { number: step.number, from: step.from.to_string(), to: step.to.to_string() }
    }
}

/// Plan a rebalance
///
/// Returns the fewest moves that even out account shards across the cluster and venues within each region, and the
/// groups of removed nodes that can then be retired. Venues of box offices and venues with an active waiting room
/// stay. Nothing is changed; `marquee cluster rebalance` runs the steps.
#[utoipa::path(
    get, operation_id = "read_rebalance_plan", path = routes::REBALANCE_PLAN.path, tag = "cluster",
    responses((status = 200, description = "The plan", body = RebalancePlanBody)),
)]
pub(super) async fn read_rebalance_plan(
    State(app): State<App>,
    caller: Caller,
) -> Result<axum::Json<RebalancePlanBody>, Problem> {
    let operator = OperatorContext::authorize(&app, &caller)?;
    let (pinned, mut warnings) = operator.find_pinned_venues().boxed().await;
    let plan = plan_rebalance(&operator.view, &pinned);
    for (group, obstacle) in &plan.blocked {
        let words = format!("{group} cannot be retired: {obstacle}.");
        warnings.push(group_step("not-retired", *group, words));
    }
    let has_residency =
        operator.view.placement_rules().regions.iter().any(|entry| entry.rule == PlacementRule::Local);
    if has_residency && !plan.shards.is_empty() {
        let words = "Account shards move between regions despite `local` rules, because each shard holds customers \
                     from all regions.";
        warnings.push(PlanStepBody::with_text("shards-cross-regions", words.to_owned()));
    }
    Ok(axum::Json(RebalancePlanBody {
        shards: plan.shards.iter().map(RebalanceMoveBody::from).collect(),
        venues: plan.venues.iter().map(RebalanceMoveBody::from).collect(),
        retirements: plan.retirements.iter().map(ToString::to_string).collect(),
        warnings,
    }))
}

/// Retire a removed node's group
///
/// Ends a shared group that has no venues, account shards or pending work. Its replicas close and delete their data.
/// `g1` is never retired.
#[utoipa::path(
    post, operation_id = "retire_group", path = routes::GROUP_RETIREMENT.path, tag = "cluster",
    params(("id" = String, Path, description = "The group's number")),
    responses((status = 200, description = "The resulting step", body = ChangePlanBody)),
)]
pub(super) async fn retire_group(
    State(app): State<App>,
    PathName(name): PathName,
    caller: Caller,
) -> Result<axum::Json<ChangePlanBody>, Problem> {
    let operator = OperatorContext::authorize(&app, &caller)?;
    let group = parse_group_id(&name)?;
    if operator.view.groups().contains_key(&group) {
        operator.check_group_is_empty(group).await?;
    } else if !operator.view.retired_groups().contains(&group) {
        return Err(Problem::new(kinds::UNKNOWN_GROUP));
    }
    app.replica.submit_directory(None, Command::RetireGroup { group }).await??;
    tracing::info!(account = %operator.by.account, %group, "operator retired a group");
    let step =
        group_step("group-retired", group, format!("{group} is retired, and its replicas are deleted."));
    Ok(axum::Json(ChangePlanBody { decided: true, steps: vec![step], warnings: Vec::new() }))
}

impl OperatorContext<'_> {
    /// Fails if a group has data or pending work.
    pub(super) async fn check_group_is_empty(&self, group: GroupId) -> Result<(), Problem> {
        let remaining = self.app.replica.context().query(group, RemainingWorkQuery).boxed().await?;
        if remaining.is_empty() {
            return Ok(());
        }
        Err(Problem::new(kinds::CLUSTER_REFUSES)
            .detail(format!("{group} still has {}.", remaining.join(", "))))
    }

    /// Returns the reason why a rebalance must not move a venue now, if there is one.
    pub(super) async fn check_venue_is_idle(&self, venue: u32) -> Result<Option<PlanStepBody>, Problem> {
        let group = self.view.group_of_venue(venue);
        if self.view.groups().get(&group).is_some_and(|record| record.kind == GroupKind::Solo) {
            let words = format!(
                "Venue {} stays in {group}, because a box office sells it.",
                venue_label(self.app, venue)
            );
            return Ok(Some(group_step("box-office", group, words)));
        }
        let active = self.app.replica.context().query(group, ActiveRoomsQuery).boxed().await?;
        Ok(active.contains(&venue).then(|| waiting_room_warning(self.app, venue, group)))
    }

    /// Returns the venues of shared groups that have or may have an active waiting room, with a warning for each.
    async fn find_pinned_venues(&self) -> (BTreeSet<u32>, Vec<PlanStepBody>) {
        let context = self.app.replica.context();
        let view = &self.view;
        let mut groups: BTreeSet<GroupId> =
            view.placements().values().map(|placement| placement.group).collect();
        groups
            .retain(|group| view.groups().get(group).is_some_and(|record| record.kind == GroupKind::Shared));
        let fetch = |group: GroupId| async move {
            let active = tokio::time::timeout(ROOMS_TIMEOUT, context.query(group, ActiveRoomsQuery)).await;
            (group, active.ok().and_then(Result::ok))
        };
        let responses: Vec<_> =
            stream::iter(groups).map(fetch).buffered(MAX_CONCURRENT_QUERIES).collect().await;
        let mut pinned = BTreeSet::new();
        let mut warnings = Vec::new();
        for (group, active) in responses {
            if let Some(active) = active {
                warnings.extend(active.iter().map(|venue| waiting_room_warning(self.app, *venue, group)));
                pinned.extend(active);
            } else {
                let placements = view.placements().values().filter(|placement| placement.group == group);
                pinned.extend(placements.map(|placement| placement.venue));
                let words = format!(
                    "The venues of {group} stay, because its leader did not report its waiting rooms."
                );
                warnings.push(group_step("leader-silent", group, words));
            }
        }
        (pinned, warnings)
    }
}

fn waiting_room_warning(app: &App, venue: u32, group: GroupId) -> PlanStepBody {
    group_step(
        "waiting-room",
        group,
        format!("Venue {} stays in {group}, because it has an active waiting room.", venue_label(app, venue)),
    )
}

pub(crate) fn group_step(kind: &str, group: GroupId, words: String) -> PlanStepBody {
    PlanStepBody { group: Some(group.to_string()), ..PlanStepBody::with_text(kind, words) }
}
