//! Removing a node from the cluster.

use axum::extract::State;
use marquee_http::extract::{Caller, IdempotencyKey, Query};
use marquee_http::{App, routes};
use marquee_replication::NodeId;
use marquee_services::operations::{UnreplicatedSales, check_removal, find_unreplicated_sales};
use marquee_services::problem::{Problem, kinds};
use marquee_state::directory::{Command, NodeStatus};
use serde::Deserialize;

use super::status_types::{ChangePlanBody, PlanStepBody};
use super::venue_names::venue_label;
use super::{OperatorContext, PathName};
use crate::recovery::write_off;

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
pub(super) struct NodeRemovalQuery {
    /// Return the plan without changing anything.
    #[serde(default)]
    plan: bool,
    /// Remove the node even if it is running.
    #[serde(default)]
    force: bool,
    /// For a stolen confined box office: remove it even if it is running, and revoke its ticket signing key.
    #[serde(default)]
    stolen: bool,
    /// For a running box office: refuse while its group has venues, branches or pending work.
    #[serde(default)]
    only_if_empty: bool,
    /// Required for a box office that owns a venue or an allotment, whose latest sales no other node may have. Not
    /// required with `stolen`.
    #[serde(default)]
    accept_loss: bool,
}

/// Remove a node permanently
///
/// For a node that is lost, or that was drained and stopped. Its replicas are rebuilt on other nodes, and its
/// number is never reused. A box office's group is retired if it has no venues and no unresolved takeover.
/// The warnings of the kind `sales-lost` name the sales that need `accept_loss`.
#[utoipa::path(
    operation_id = "remove_node",
    post, path = routes::NODE_REMOVAL.path, tag = "cluster",
    params(("id" = String, Path, description = "The node's number or name"), NodeRemovalQuery),
    responses((status = 200, description = "The resulting steps and warnings", body = ChangePlanBody)),
)]
pub(super) async fn remove_node(
    State(app): State<App>,
    PathName(name): PathName,
    caller: Caller,
    key: IdempotencyKey,
    Query(query): Query<NodeRemovalQuery>,
) -> Result<axum::Json<ChangePlanBody>, Problem> {
    let office = OperatorContext::authorize(&app, &caller)?;
    let node = office.resolve_node(&name)?;
    if query.stolen {
        let plan = office.make_plan(|situation| situation.lock_out_office(node))?;
        let what = "operator removed a stolen box office";
        let losses = describe_losses(&app, node).await;
        let mut body = office.submit_change(&plan, query.plan, &key, Command::ShutOut { node }, what).await?;
        body.warnings.extend(losses.into_iter().map(|words| PlanStepBody::with_text("sales-stolen", words)));
        return Ok(body);
    }
    let plan = office.make_plan(|situation| situation.remove(node, query.force))?;
    check_removal(&app, node).await?;
    let mut losses = Vec::new();
    if query.only_if_empty {
        for group in write_off::solo_groups_of(&office.view, node) {
            office.check_group_is_empty(group).await?;
        }
    } else {
        losses = describe_losses(&app, node).await;
    }
    if !losses.is_empty() && !query.accept_loss && !query.plan {
        return Err(Problem::new(kinds::LOSS_NOT_ACCEPTED).detail(format!(
            "{} If the box office may return, wait for it. Otherwise, repeat the request with accept_loss=true, or run \
             `marquee cluster remove {node} --accept-loss`.",
            losses.join(" ")
        )));
    }
    let command = Command::SetStatus { node, status: NodeStatus::Removed };
    let mut body = office.submit_change(&plan, query.plan, &key, command, "operator removed a node").await?;
    office.retire_empty_solo_groups(node, &mut body.0).await;
    body.warnings.extend(losses.into_iter().map(|words| PlanStepBody::with_text("sales-lost", words)));
    Ok(body)
}

async fn describe_losses(app: &App, node: NodeId) -> Vec<String> {
    let mut losses = Vec::new();
    for (venue, reason) in find_unreplicated_sales(app.replica.context(), node).await {
        let venue = venue_label(app, venue);
        let fact = match reason {
            UnreplicatedSales::Owner => format!("{node} owns venue {venue}"),
            UnreplicatedSales::Takeover => {
                format!("The sales of {node} for venue {venue} are not merged yet")
            }
            UnreplicatedSales::Allotment => format!("{node} has an allotment of venue {venue}"),
            UnreplicatedSales::UnknownAllotments => {
                format!(
                    "{node} may have an allotment of venue {venue}, whose home node did not report its allotments"
                )
            }
        };
        losses.push(format!("{fact}. The sales, returns and scans that only {node} has would be lost."));
    }
    losses
}
