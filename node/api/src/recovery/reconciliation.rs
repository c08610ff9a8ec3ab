//! Reconciliation of diverged replicas by choosing the authoritative one.

use axum::extract::State;
use marquee_cluster::recovery::divergence_resolution;
use marquee_http::extract::{Caller, Json, Query};
use marquee_http::{App, routes};
use marquee_services::problem::Problem;
use serde::Deserialize;
use utoipa::ToSchema;

use crate::operations::status_types::ChangePlanBody;
use crate::operations::{OperatorContext, PathName, PlanOnlyQuery, parse_group_id};

/// The replica whose state is authoritative.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct ReconciliationForm {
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
    params(("id" = String, Path, description = "The group's number"), PlanOnlyQuery),
    responses((status = 200, description = "The resulting steps and warnings", body = ChangePlanBody)),
)]
pub(crate) async fn reconcile_group(
    State(app): State<App>,
    PathName(name): PathName,
    caller: Caller,
    Query(query): Query<PlanOnlyQuery>,
    Json(form): Json<ReconciliationForm>,
) -> Result<axum::Json<ChangePlanBody>, Problem> {
    let office = OperatorContext::authorize(&app, &caller)?;
    let group = parse_group_id(&name)?;
    let place =
        |problem: Problem| problem.with_field_error("/right", format!("there is no node {:?}", form.right));
    let right = office.resolve_node(&form.right).map_err(place)?;
    let plan = office.make_plan(|situation| situation.reconcile(group, right))?;
    if !query.plan {
        divergence_resolution::reconcile(app.replica.context(), group, right).await?;
        tracing::warn!(account = %office.by.account, %group, %right, "operator chose the authoritative replica of a diverged group");
    }
    Ok(axum::Json(ChangePlanBody::new(&plan, &office, !query.plan)))
}
