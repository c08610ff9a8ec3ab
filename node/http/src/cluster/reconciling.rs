//! Saying whose state of a group is right.

use axum::extract::State;
use marquee_cluster::reconciling;
use serde::Deserialize;
use utoipa::ToSchema;

use super::document::ChangeBody;
use super::{Named, Office, PlanQuery, group_called};
use crate::extract::{Caller, Json, Query};
use crate::problem::Problem;
use crate::{App, routes};

/// Whose state is right.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct ReconciliationForm {
    /// The number or name of a node that has a replica of the group.
    #[schema(example = "london-1")]
    right: String,
}

/// Say whose state of a group is right
///
/// For replicas that differ when none has a majority (`replicas-differ` among the findings): nobody sells then. The other
/// replicas take this node's state and put their own aside. What one of them alone had sold is settled: each buyer gets the
/// seats, or the money back.
#[utoipa::path(
    operation_id = "reconcile_group",
    post, path = routes::GROUP_RECONCILIATION.path, tag = "cluster", request_body = ReconciliationForm,
    params(("id" = String, Path, description = "The group's number"), PlanQuery),
    responses((status = 200, description = "What comes of it", body = ChangeBody)),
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
        tracing::warn!(account = %office.by.account, %group, %right, "an operator says whose state is right");
    }
    Ok(axum::Json(ChangeBody::new(&plan, &office.view, !query.plan)))
}
