//! The takeover drill, which simulates the loss of a box office.

use std::time::Duration;

use axum::extract::State;
use marquee_cluster::migration::drill::DrillReport;
use marquee_cluster::placement::planning::{ClusterPlanner, PlanError};
use marquee_cluster::rpc::{self, Reply, RpcRequest};
use marquee_http::extract::Caller;
use marquee_http::{App, routes};
use marquee_replication::NodeId;
use marquee_services::problem::Problem;
use tokio::time::Instant;

use super::conflicts::render_conflict;
use crate::operations::status_types::{ChangePlanBody, TakeoverDrillBody};
use crate::operations::venue_names::resolve_venue_number;
use crate::operations::{OperatorContext, PathName};

/// Time reserved before the request's deadline for reporting that the drill timed out.
const DEADLINE_MARGIN: Duration = Duration::from_secs(3);

/// Run a takeover drill
///
/// Simulates the loss of the venue's box office. The node that would take over does so in memory, from its
/// copy. Both simulated sides sell to test buyers, and the conflicts are listed and resolved. The cluster is
/// not changed, and the box office keeps selling.
#[utoipa::path(
    post, operation_id = "run_takeover_drill", path = routes::VENUE_DRILL.path, tag = "cluster",
    params(("id" = String, Path, description = "The venue's number, id or unique name")),
    responses((status = 200, description = "The result of the drill", body = TakeoverDrillBody)),
)]
pub(crate) async fn run_takeover_drill(
    State(app): State<App>,
    PathName(name): PathName,
    caller: Caller,
) -> Result<axum::Json<TakeoverDrillBody>, Problem> {
    let office = OperatorContext::authorize(&app, &caller)?;
    let deadline = Instant::now() + app.settings.limits.request_timeout.saturating_sub(DEADLINE_MARGIN);
    let venue = resolve_venue_number(&app, &name)?;
    let group = office.view.group_of_venue(venue);
    let lost = NodeId(group.0);
    let mut copies = office.query_copy_positions(group).await;
    let original = copies.remove(&lost);
    let (plan, by) = office.with_cluster_state(|situation| {
        let alive = situation.alive.iter().copied().filter(|node| *node != lost).collect();
        let (plan, succession) =
            ClusterPlanner { alive: &alive, ..*situation }.promote(venue, None, &copies)?;
        Ok((plan, succession.ok_or(PlanError::InConflict(venue))?.by))
    })?;
    let entries_behind =
        original.zip(copies.get(&by)).map(|(original, copy)| original.index.saturating_sub(copy.index));

    let request = RpcRequest::Drill { venue };
    let asked = app.replica.context().home_client.send_to_node(by, group, &request, deadline);
    let played = match tokio::time::timeout_at(deadline, asked).await.ok().flatten() {
        Some(Reply::Answer(played)) => {
            rpc::decode_message(&played).ok_or_else(|| "its response could not be decoded".to_owned())
        }
        Some(Reply::Failed(why)) => Err(why),
        Some(_) | None => Err("it timed out, or runs an older version".to_owned()),
    };
    let DrillReport { orders, tickets, takeover_ms, conflicts, owners, violations } =
        played.unwrap_or_else(|why| DrillReport {
            violations: vec![format!("{by} did not complete the drill: {why}")],
            ..DrillReport::default()
        });
    let conflicts = conflicts.iter().zip(owners).map(|((conflict, order), owners)| {
        render_conflict(&app, conflict, order, &owners.unwrap_or_default())
    });
    tracing::info!(account = %office.by.account, venue, %by, ?violations, "operator ran a takeover drill");
    Ok(axum::Json(TakeoverDrillBody {
        plan: ChangePlanBody::new(&plan, &office, false),
        entries_behind,
        orders,
        tickets,
        takeover_ms,
        conflicts: conflicts.collect(),
        failures: violations,
    }))
}
