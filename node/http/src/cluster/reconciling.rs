//! Reconciliation of diverged replicas by choosing the authoritative one.

use axum::extract::State;
use marquee_cluster::reconciling;
use serde::Deserialize;
use utoipa::ToSchema;

use super::document::ChangeBody;
use super::{Named, Office, PlanQuery, group_called};
use crate::extract::{Caller, Json, Query};
use crate::problem::Problem;
use crate::{App, routes};

/// The replica whose state is authoritative.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct ReconciliationForm {
    /// The number or name of a node that has a replica of the group.
    #[schema(example = "london-1")]
    right: String,
}

/// Reconcile a group's diverged replicas
///
/// Use this when replicas have diverged and no state has a majority (the `replicas-differ` finding), which
/// stops sales. The other replicas set their own state aside and copy this node's. Sales that only a
/// discarded replica had are resolved: each buyer gets the seats or a refund.
#[utoipa::path(
    operation_id = "reconcile_group",
    post, path = routes::GROUP_RECONCILIATION.path, tag = "cluster", request_body = ReconciliationForm,
    params(("id" = String, Path, description = "The group's number"), PlanQuery),
    responses((status = 200, description = "The resulting steps and warnings", body = ChangeBody)),
)]
pub(super) async fn reconcile(
    State(app): State<App>,
    Named(name): Named,
    caller: Caller,
    Query(query): Query<PlanQuery>,
    Json(form): Json<ReconciliationForm>,
) -> Result<axum::Json<ChangeBody>, Problem> {
    let office = Office::open(&app, &caller)?;
    let group = group_called(&name)?;
    let place = |problem: Problem| problem.error("/right", format!("there is no node {:?}", form.right));
    let right = office.node(&form.right).map_err(place)?;
    let plan = office.plan(|situation| situation.reconcile(group, right))?;
    if !query.plan {
        reconciling::reconcile(app.replica.context(), group, right).await?;
        tracing::warn!(account = %office.by.account, %group, %right, "operator chose the authoritative replica of a diverged group");
    }
    Ok(axum::Json(ChangeBody::new(&plan, &office.view, !query.plan)))
}
