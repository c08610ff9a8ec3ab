//! Writing off a group whose data is permanently lost.

use std::time::Duration;

use axum::extract::State;
use marquee_cluster::migration::takeover::replica_lacks_venue;
use marquee_cluster::placement::planning::{Plan, PlanStep};
use marquee_cluster::queries::venues::VenueStateQuery;
use marquee_cluster::queries::{CopyStatus, Query as GroupQuery};
use marquee_cluster::rpc::RpcRequest;
use marquee_http::extract::{Caller, Json, Query};
use marquee_http::{App, routes};
use marquee_replication::{GroupId, NodeId};
use marquee_services::problem::{Problem, kinds};
use marquee_state::directory::{Command, DIRECTORY_GROUP, DirectoryView, GroupKind, SHARD_COUNT};
use serde::Deserialize;
use tokio::time::Instant;
use utoipa::ToSchema;

use crate::operations::rebalance::group_step;
use crate::operations::status_types::ChangePlanBody;
use crate::operations::{OperatorContext, PathName, PlanOnlyQuery, parse_group_id};

/// How long the group's leader and each of its replicas have to respond.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(2);

/// Confirmation of a write-off.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct WriteOffForm {
    /// Confirms that the group's venues, orders and accounts are given up permanently.
    #[serde(default)]
    accept_loss: bool,
}

/// Write off a lost group
///
/// Permanently removes a group whose replicas are all lost. Its venues leave the catalog, and requests for them
/// return 404. Its account shards go to `g1` without their accounts, so that customers can sign up again.
#[utoipa::path(
    operation_id = "write_off_group",
    post, path = routes::GROUP_WRITE_OFF.path, tag = "cluster", request_body = WriteOffForm,
    params(("id" = String, Path, description = "The group's number"), PlanOnlyQuery),
    responses((status = 200, description = "The resulting steps and warnings", body = ChangePlanBody)),
)]
pub(crate) async fn write_off_group(
    State(app): State<App>,
    PathName(name): PathName,
    caller: Caller,
    Query(query): Query<PlanOnlyQuery>,
    Json(form): Json<WriteOffForm>,
) -> Result<axum::Json<ChangePlanBody>, Problem> {
    let operator = OperatorContext::authorize(&app, &caller)?;
    let group = parse_group_id(&name)?;
    // The removal of a box office may already have written off its group.
    if !operator.view.is_written_off(group) {
        operator.check_group_is_lost(group).await?;
    }
    if !query.plan {
        if !form.accept_loss {
            return Err(Problem::invalid(
                "/accept_loss",
                "must be true, because a write-off cannot be undone",
            ));
        }
        operator.finish_handovers(group).await?;
        app.replica.submit_directory(None, Command::WriteOff { group }).await??;
        tracing::warn!(account = %operator.by.account, %group, "operator wrote off a lost group");
    }
    let plan = Plan { steps: vec![PlanStep::WritesOff(group)], warnings: Vec::new() };
    Ok(axum::Json(ChangePlanBody::new(&plan, &operator, !query.plan)))
}

/// Returns the groups whose only voter is `node`, because it is a box office or has adopted the group of one.
pub(crate) fn solo_groups_of(view: &DirectoryView, node: NodeId) -> Vec<GroupId> {
    let groups =
        view.groups().values().filter(|group| group.kind == GroupKind::Solo && group.preferred == node);
    groups.map(|group| group.id).collect()
}

/// Returns whether a group owns or is receiving a venue, or has an unresolved takeover.
fn is_in_use(view: &DirectoryView, group: GroupId) -> bool {
    view.placements().values().any(|placement| {
        placement.group == group
            || placement.moving_to == Some(group)
            || placement.seizure.is_some_and(|takeover| takeover.from == group)
    })
}

impl OperatorContext<'_> {
    /// Adds the end of a node's unused solo groups to its `removal`, and carries that out unless it is a plan. The status
    /// reports a group that remains.
    pub(crate) async fn retire_empty_solo_groups(&self, node: NodeId, removal: &mut ChangePlanBody) {
        for group in solo_groups_of(&self.view, node) {
            if is_in_use(&self.view, group) || (removal.decided && !self.retire_solo_group(node, group).await)
            {
                continue;
            }
            let step = group_step("group-retired", group, format!("{group} has no venues, and is retired."));
            removal.warnings.retain(|warning| warning.group != step.group);
            removal.steps.push(step);
        }
    }

    /// Returns whether the group was retired. It is written off, because its standbys then keep their copies.
    async fn retire_solo_group(&self, removed: NodeId, group: GroupId) -> bool {
        let views = &self.app.replica.context().views;
        let mut changes = views.subscribe();
        let deadline = Instant::now() + RESPONSE_TIMEOUT;
        // A view that has the removal also has every venue that the node received before it.
        let is_member = || views.current().members().any(|member| member.id == removed);
        while is_member() {
            if !matches!(tokio::time::timeout_at(deadline, changes.changed()).await, Ok(Ok(()))) {
                return false;
            }
        }
        if is_in_use(&views.current(), group) {
            return false;
        }
        matches!(self.app.replica.submit_directory(None, Command::WriteOff { group }).await, Ok(Ok(_)))
    }

    /// Fails if the group has a leader, or if a reachable replica could still save its venues or accounts.
    async fn check_group_is_lost(&self, group: GroupId) -> Result<(), Problem> {
        let context = self.app.replica.context();
        let view = &self.view;
        let record = view.groups().get(&group).ok_or_else(|| Problem::new(kinds::UNKNOWN_GROUP))?;
        let not_lost = |detail: String| Problem::new(kinds::GROUP_NOT_LOST).detail(detail);
        if group == DIRECTORY_GROUP {
            return Err(not_lost(format!("{group} holds the directory and cannot be written off")));
        }
        if let Some((_status, true)) = context.group_status(group, RESPONSE_TIMEOUT).await {
            return Err(not_lost(format!("{group} has a leader")));
        }
        let owns_shards = (0..SHARD_COUNT).any(|shard| view.group_of_shard(shard) == group);
        let owns_data = owns_shards || view.placements().values().any(|placement| placement.group == group);
        if !owns_data {
            return Ok(());
        }
        let request = RpcRequest::Query(GroupQuery::COPY_STATUS);
        for &node in &record.replicas {
            let reply = context
                .home_client
                .send_to_node(node, group, &request, Instant::now() + RESPONSE_TIMEOUT)
                .await;
            if reply.as_ref().and_then(CopyStatus::from_reply).is_some_and(|copy| copy.index > 0) {
                let is_standby = record.kind != GroupKind::Shared && node != record.preferred;
                if is_standby && !owns_shards && self.replica_lacks_all_venues(group, node).await {
                    continue;
                }
                return Err(not_lost(format!("{node} has a copy of {group}")));
            }
        }
        Ok(())
    }

    /// Returns whether `node` confirms that its replica has none of the group's venues.
    async fn replica_lacks_all_venues(&self, group: GroupId, node: NodeId) -> bool {
        for placement in self.view.placements().values() {
            if placement.group == group
                && !replica_lacks_venue(self.app.replica.context(), node, *placement).await
            {
                return false;
            }
        }
        true
    }

    /// Records the moves whose destination had taken ownership when `group`, their source, was lost.
    async fn finish_handovers(&self, group: GroupId) -> Result<(), Problem> {
        for placement in self.view.placements().values() {
            let Some(to) = placement.moving_to else { continue };
            let venue = placement.venue;
            let epoch = placement.epoch + 1;
            if placement.group != group || self.view.is_written_off(to) {
                continue;
            }
            let state = self.app.replica.context().query(to, VenueStateQuery(venue)).await?;
            if state.ownership_epoch() == Some(epoch) {
                self.app.replica.submit_directory(None, Command::FinishMove { venue, epoch, to }).await??;
            }
        }
        Ok(())
    }
}
