//! Takeover of venues from a box office that is lost or offline.

use std::collections::BTreeMap;

use axum::extract::State;
use marquee_cluster::planning::{Copies, CopyState, Plan, Succession, Warning};
use marquee_cluster::queries::{Found, Query as Question};
use marquee_cluster::rpc::{Reply, RpcRequest};
use marquee_replication::{GroupId, NodeId};
use marquee_state::directory::Command;
use serde::Deserialize;
use tokio::time::Instant;
use utoipa::ToSchema;

use super::document::ChangeBody;
use super::gather::HOME_MAX;
use super::moves::number_of;
use super::{Named, Office, PlanQuery};
use crate::extract::{Caller, Json, Query};
use crate::problem::Problem;
use crate::{App, kinds, routes};

/// Options for a takeover.
#[derive(Debug, Default, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct PromotionForm {
    /// Number or name of the node that takes over. Defaults to the node with the most recent replica.
    #[schema(example = "london-1")]
    to: Option<String>,
    /// Confirms that changes that the box office has not replicated yet may be lost.
    #[serde(default)]
    accept_loss: bool,
}

/// Take over a venue from a box office
///
/// Use this when the box office node is lost or has been offline for too long. Another node resumes sales
/// from its copy. The box office stops selling the venue as soon as it learns of the takeover, and
/// `GET /v1/cluster/venues/{id}/conflicts` then lists its sales in between. If the box office is reachable,
/// move the venue instead.
#[utoipa::path(
    post, path = routes::VENUE_PROMOTION.path, tag = "cluster", request_body = PromotionForm,
    params(("id" = String, Path, description = "The venue's number, id or unique name"), PlanQuery),
    responses((status = 200, description = "The resulting steps and warnings", body = ChangeBody)),
)]
pub(super) async fn promote_venue(
    State(app): State<App>,
    Named(name): Named,
    caller: Caller,
    Query(query): Query<PlanQuery>,
    Json(form): Json<PromotionForm>,
) -> Result<axum::Json<ChangeBody>, Problem> {
    let office = Office::open(&app, &caller)?;
    let venue = number_of(&app, &name)?;
    office.promote(&[venue], &form, query.plan).await
}

/// Take over all venues of a box office
///
/// Runs a takeover for every venue in the box office's group.
#[utoipa::path(
    post, path = routes::NODE_PROMOTION.path, tag = "cluster", request_body = PromotionForm,
    params(("id" = String, Path, description = "The box office's number or name"), PlanQuery),
    responses((status = 200, description = "The resulting steps and warnings", body = ChangeBody)),
)]
pub(super) async fn promote_node(
    State(app): State<App>,
    Named(name): Named,
    caller: Caller,
    Query(query): Query<PlanQuery>,
    Json(form): Json<PromotionForm>,
) -> Result<axum::Json<ChangeBody>, Problem> {
    let office = Office::open(&app, &caller)?;
    let group = GroupId(office.node(&name)?.0);
    let placements = office.view.placements().values();
    let venues: Vec<_> =
        placements.filter(|placement| placement.group == group).map(|placement| placement.venue).collect();
    office.promote(&venues, &form, query.plan).await
}

impl Office<'_> {
    async fn promote(
        &self,
        venues: &[u32],
        form: &PromotionForm,
        is_plan: bool,
    ) -> Result<axum::Json<ChangeBody>, Problem> {
        let place =
            |problem: Problem| problem.error("/to", format!("there is no node {:?}", form.to.as_deref()));
        let wanted = form.to.as_deref().map(|called| self.node(called).map_err(place)).transpose()?;
        let mut copies = BTreeMap::<GroupId, Copies>::new();
        let mut plan = Plan::default();
        let mut decided: Vec<(u32, Succession)> = Vec::new();
        for venue in venues {
            let group = self.view.group_of_venue(*venue);
            if let std::collections::btree_map::Entry::Vacant(unknown) = copies.entry(group) {
                unknown.insert(self.copies(group).await);
            }
            let (of_venue, succession) =
                self.situated(|situation| situation.promote(*venue, wanted, &copies[&group]))?;
            plan.steps.extend(of_venue.steps);
            for warning in of_venue.warnings {
                if !plan.warnings.contains(&warning) {
                    plan.warnings.push(warning);
                }
            }
            decided.extend(succession.map(|succession| (*venue, succession)));
        }
        if venues.is_empty() {
            plan.warnings.push(Warning::AlreadySo);
        }
        if is_plan {
            return Ok(axum::Json(ChangeBody::new(&plan, &self.view, false)));
        }
        if !form.accept_loss && !decided.is_empty() {
            let losses = plan.warnings.iter().filter(|warning| matches!(warning, Warning::Loss { .. }));
            let words: Vec<_> = losses.map(|warning| warning.words(&self.view)).collect();
            return Err(Problem::new(kinds::LOSS_NOT_ACCEPTED).detail(words.join(" ")));
        }
        // Each command is idempotent, so an interrupted request can be repeated.
        for (venue, Succession { to, by }) in decided {
            self.app.replica.directory(None, Command::Seize { venue, to, by }).await??;
            tracing::warn!(account = %self.by.account, venue, %to, %by, "operator started a venue takeover");
        }
        Ok(axum::Json(ChangeBody::new(&plan, &self.view, true)))
    }

    /// Returns the log position of the group's replica on each reachable node.
    pub(super) async fn copies(&self, group: GroupId) -> Copies {
        let context = self.app.replica.context();
        let asked = self.view.replicas(group).iter().map(|node| async move {
            let (request, deadline) = (RpcRequest::Query(Question::CopyStatus), Instant::now() + HOME_MAX);
            let asked = context.home_client.ask(*node, group, &request, deadline);
            let reply = tokio::time::timeout(HOME_MAX, asked).await.ok().flatten()?;
            copy_state(*node, &reply)
        });
        futures_util::future::join_all(asked).await.into_iter().flatten().collect()
    }
}

fn copy_state(node: NodeId, reply: &Reply) -> Option<(NodeId, CopyState)> {
    let Reply::Found(Found::CopyStatus { index, at_ms }) = reply else { return None };
    Some((node, CopyState { index: *index, at_ms: *at_ms }))
}
