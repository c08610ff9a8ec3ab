//! Cluster-wide hold limits.

use std::ops::RangeInclusive;

use axum::extract::State;
use marquee_cluster::limits::{self, LimitsChange, LimitsChangeError};
use marquee_http::extract::{Caller, Json, Query};
use marquee_http::{App, routes};
use marquee_replication::{GroupId, NodeId};
use marquee_services::problem::Problem;
use marquee_state::accounts::Role;
use serde::Deserialize;
use utoipa::ToSchema;

use super::PlanOnlyQuery;
use super::status_types::{GroupLimitsBody, LimitsChangeBody};
use crate::constraints::constraints;

/// Allowed range of the seats-per-hold limit.
const SEATS_PER_HOLD_RANGE: RangeInclusive<u32> = 1..=1_000;

/// Limits to change. Omitted fields are unchanged.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = LimitsForm)]
pub(super) struct HoldLimitsForm {
    /// Maximum number of seats in one hold.
    #[schema(example = 20)]
    places_per_hold: Option<u32>,
    /// Maximum number of concurrent holds per buyer; 0 for no limit.
    #[schema(example = 3)]
    holds_per_buyer: Option<u32>,
}

constraints!(HoldLimitsForm { places_per_hold: number_range(SEATS_PER_HOLD_RANGE) });

/// Change the cluster's hold limits
///
/// The change is sent to the leader of every group. An unreachable group keeps its old limits, and the
/// response gives the reason. Repeat the request when the group is back, unless the settings are replicated.
#[utoipa::path(
    put, operation_id = "set_hold_limits", path = routes::CLUSTER_LIMITS.path, tag = "cluster", params(PlanOnlyQuery), request_body = HoldLimitsForm,
    responses((status = 200, description = "The groups with their limits", body = LimitsChangeBody)),
)]
pub(super) async fn set_hold_limits(
    State(app): State<App>,
    caller: Caller,
    Query(query): Query<PlanOnlyQuery>,
    Json(form): Json<HoldLimitsForm>,
) -> Result<axum::Json<LimitsChangeBody>, Problem> {
    let by = *caller.require(Role::Operator)?;
    let HoldLimitsForm { places_per_hold, holds_per_buyer } = form;
    if places_per_hold.is_some_and(|places| !SEATS_PER_HOLD_RANGE.contains(&places)) {
        let words =
            format!("must be from {} to {}", SEATS_PER_HOLD_RANGE.start(), SEATS_PER_HOLD_RANGE.end());
        return Err(Problem::invalid("/places_per_hold", &words));
    }
    let change = LimitsChange { places_per_hold, holds_per_buyer };
    // The settings come first, because each leader reverts limits that differ from them.
    if let Some(store) = app.replica.context().settings_store().filter(|_store| !query.plan) {
        store.change_hold_limits(&app.replica, change).await?;
    }
    let view = app.replica.context().views.current();
    let mut groups: Vec<GroupId> = match view.groups().is_empty() {
        true => vec![app.replica.id()],
        false => view.groups().keys().copied().collect(),
    };
    // A box office that is switched off adopts the limits from the settings when it starts.
    let closed = app.replica.context().assignments().closed_offices(&view);
    groups.retain(|group| !closed.contains(&NodeId(group.0)) || app.is_peer_alive(NodeId(group.0)));
    let changed = limits::change_limits(&app.replica, groups, change, query.plan).await;
    if !query.plan {
        tracing::info!(account = %by.account, ?change, "operator changed the cluster's hold limits");
    }
    let describe_group = |(group, result): (GroupId, Result<_, LimitsChangeError>)| {
        let (limits, why) = match result {
            Ok(limits) => (Some(limits), None),
            Err(unchanged) => (None, Some(unchanged.to_string())),
        };
        GroupLimitsBody { group: group.to_string(), limits: limits.map(Into::into), unchanged_because: why }
    };
    let groups = changed.into_iter().map(describe_group).collect();
    Ok(axum::Json(LimitsChangeBody { decided: !query.plan, groups }))
}
