//! Takeover of venues from a box office that is lost or offline.

use std::collections::BTreeMap;

use axum::extract::State;
use marquee_cluster::migration::takeover::replica_lacks_venue;
use marquee_cluster::placement::planning::{
    Plan, PlanWarning, ReplicaPosition, ReplicaPositions, TakeoverTarget,
};
use marquee_cluster::queries::venues::VenueStateQuery;
use marquee_cluster::queries::{CopyStatus, Query as GroupQuery};
use marquee_cluster::rpc::{Reply, RpcRequest};
use marquee_http::extract::{Caller, Json, Query};
use marquee_http::{App, routes};
use marquee_replication::{GroupId, NodeId};
use marquee_services::operations::LEADER_TIMEOUT;
use marquee_services::problem::{Problem, kinds};
use marquee_state::directory::{Command, NodeStatus, Placement};
use serde::Deserialize;
use tokio::time::Instant;
use utoipa::ToSchema;

use crate::operations::status_types::ChangePlanBody;
use crate::operations::venue_names::resolve_venue_number;
use crate::operations::{OperatorContext, PathName, PlanOnlyQuery};

/// Options for a takeover.
#[derive(Debug, Default, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = PromotionForm)]
pub(crate) struct TakeoverForm {
    /// Number or name of the node that takes over. Defaults to the node with the most recent replica.
    #[schema(example = "london-1")]
    pub(crate) to: Option<String>,
    /// Confirms that changes that the box office has not replicated yet may be lost.
    #[serde(default)]
    pub(crate) accept_loss: bool,
}

/// Take over a venue from a box office
///
/// Use this when the box office node is lost or has been offline for too long. Another node continues from its copy,
/// with online sales paused until you reopen them.
/// The box office stops selling the venue as soon as it learns of the takeover, and
/// `GET /v1/cluster/venues/{id}/conflicts` then lists its sales in between. If the box office is reachable,
/// move the venue instead.
#[utoipa::path(
    post, operation_id = "promote_venue", path = routes::VENUE_PROMOTION.path, tag = "cluster", request_body = TakeoverForm,
    params(("id" = String, Path, description = "The venue's number, id or unique name"), PlanOnlyQuery),
    responses((status = 200, description = "The resulting steps and warnings", body = ChangePlanBody)),
)]
pub(crate) async fn take_over_venue(
    State(app): State<App>,
    PathName(name): PathName,
    caller: Caller,
    Query(query): Query<PlanOnlyQuery>,
    Json(form): Json<TakeoverForm>,
) -> Result<axum::Json<ChangePlanBody>, Problem> {
    let office = OperatorContext::authorize(&app, &caller)?;
    let venue = resolve_venue_number(&app, &name)?;
    office.take_over_venues(&[venue], &form, query.plan).await
}

/// Take over all venues of a box office
///
/// Runs a takeover for every venue in the box office's group.
#[utoipa::path(
    post, operation_id = "promote_node", path = routes::NODE_PROMOTION.path, tag = "cluster", request_body = TakeoverForm,
    params(("id" = String, Path, description = "The box office's number or name"), PlanOnlyQuery),
    responses((status = 200, description = "The resulting steps and warnings", body = ChangePlanBody)),
)]
pub(crate) async fn take_over_node(
    State(app): State<App>,
    PathName(name): PathName,
    caller: Caller,
    Query(query): Query<PlanOnlyQuery>,
    Json(form): Json<TakeoverForm>,
) -> Result<axum::Json<ChangePlanBody>, Problem> {
    let office = OperatorContext::authorize(&app, &caller)?;
    let group = GroupId(office.resolve_node(&name)?.0);
    let placements = office.view.placements().values();
    let venues: Vec<_> =
        placements.filter(|placement| placement.group == group).map(|placement| placement.venue).collect();
    office.take_over_venues(&venues, &form, query.plan).await
}

impl OperatorContext<'_> {
    pub(crate) async fn take_over_venues(
        &self,
        venues: &[u32],
        form: &TakeoverForm,
        is_plan: bool,
    ) -> Result<axum::Json<ChangePlanBody>, Problem> {
        let place = |problem: Problem| {
            problem.with_field_error("/to", format!("there is no node {:?}", form.to.as_deref()))
        };
        let wanted = form.to.as_deref().map(|called| self.resolve_node(called).map_err(place)).transpose()?;
        let mut copies = BTreeMap::<GroupId, ReplicaPositions>::new();
        let mut plan = Plan::default();
        let mut decided: Vec<(u32, TakeoverTarget)> = Vec::new();
        for venue in venues {
            let group = self.view.group_of_venue(*venue);
            if let std::collections::btree_map::Entry::Vacant(unknown) = copies.entry(group) {
                unknown.insert(self.query_copy_positions(group).await);
            }
            let (of_venue, succession) =
                self.with_cluster_state(|situation| situation.promote(*venue, wanted, &copies[&group]))?;
            if let Some(target) = succession {
                self.check_replica_has_venue(*venue, target.by, wanted.is_some()).await?;
            }
            plan.steps.extend(of_venue.steps);
            for warning in of_venue.warnings {
                if !plan.warnings.contains(&warning) {
                    plan.warnings.push(warning);
                }
            }
            decided.extend(succession.map(|succession| (*venue, succession)));
        }
        if venues.is_empty() {
            plan.warnings.push(PlanWarning::AlreadySo);
        }
        if is_plan {
            return Ok(axum::Json(ChangePlanBody::new(&plan, self, false)));
        }
        if !form.accept_loss && !decided.is_empty() {
            let losses = plan.warnings.iter().filter(|warning| matches!(warning, PlanWarning::Loss { .. }));
            let words: Vec<_> = losses.map(|warning| warning.describe(&self.view)).collect();
            return Err(Problem::new(kinds::LOSS_NOT_ACCEPTED).detail(words.join(" ")));
        }
        // Each command is idempotent, so an interrupted request can be repeated.
        for (venue, TakeoverTarget { to, by }) in decided {
            self.app.replica.submit_directory(None, Command::Seize { venue, to, by }).await??;
            tracing::warn!(account = %self.by.account, venue, %to, %by, "operator started a venue takeover");
        }
        Ok(axum::Json(ChangePlanBody::new(&plan, self, true)))
    }

    /// Fails if the replica on `node` lacks the venue, because the takeover would wait for the box office.
    async fn check_replica_has_venue(
        &self,
        venue: u32,
        node: NodeId,
        has_named_target: bool,
    ) -> Result<(), Problem> {
        let context = self.app.replica.context();
        let Some(placement) = self.view.placements().get(&venue).copied() else { return Ok(()) };
        if !replica_lacks_venue(context, node, placement).await {
            return Ok(());
        }
        // No replica is needed if the destination of an interrupted move already owns the venue.
        if let Some(to) = placement.moving_to
            && context.query(to, VenueStateQuery(venue)).await?.ownership_epoch() == Some(placement.epoch + 1)
        {
            return Ok(());
        }
        let group = placement.group;
        // Canceled moves and restores also leave a replica at an earlier epoch, so the operator must be able to use it.
        if !replica_lacks_venue(context, node, Placement { epoch: placement.epoch.min(1), ..placement }).await
        {
            let office =
                self.view.groups().get(&group).and_then(|record| self.view.nodes().get(&record.preferred));
            if has_named_target && office.is_some_and(|office| office.status == NodeStatus::Removed) {
                tracing::warn!(venue, %node, "accepting a replica that may have missed moves of the venue");
                return Ok(());
            }
            return Err(Problem::new(kinds::INVALID_SUCCESSOR).detail(format!(
                "The replica of {group} on {node} has missed moves of venue {venue}, so no takeover was started. \
                 Reconnect the box office, or use a node with a newer replica. To use this replica anyway, remove \
                 the box office and promote with `--to`. Unless the moves were canceled, that loses all sales \
                 since the venue left."
            )));
        }
        Err(Problem::new(kinds::INVALID_SUCCESSOR).detail(format!(
            "The replica of {group} on {node} ends before venue {venue} arrived at the box office, so no takeover \
             was started. Reconnect the box office, or use a node with a newer replica. Otherwise, restore a \
             backup, or promote the other venues one by one and give this one up with \
             `marquee cluster write-off {group} --accept-loss`."
        )))
    }

    /// Returns the log position of the group's replica on each reachable node.
    pub(crate) async fn query_copy_positions(&self, group: GroupId) -> ReplicaPositions {
        let context = self.app.replica.context();
        let asked = self.view.replicas(group).iter().map(|node| async move {
            // A node that is only slow may have the newest replica, and choosing another one would lose sales.
            let timeout = if self.net.is_alive(*node) { LEADER_TIMEOUT * 5 } else { LEADER_TIMEOUT };
            let request = RpcRequest::Query(GroupQuery::COPY_STATUS);
            let deadline = Instant::now() + timeout;
            let asked = context.home_client.send_to_node(*node, group, &request, deadline);
            let reply = tokio::time::timeout(timeout, asked).await.ok().flatten()?;
            parse_copy_status(*node, &reply)
        });
        futures_util::future::join_all(asked).await.into_iter().flatten().collect()
    }
}

fn parse_copy_status(node: NodeId, reply: &Reply) -> Option<(NodeId, ReplicaPosition)> {
    let CopyStatus { index, at_ms } = CopyStatus::from_reply(reply)?;
    Some((node, ReplicaPosition { index, at_ms }))
}
