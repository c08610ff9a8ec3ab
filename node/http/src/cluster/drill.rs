//! The takeover drill, which simulates the loss of a box office.

use std::time::Duration;

use axum::extract::State;
use marquee_cluster::migration::drill::Played;
use marquee_cluster::planning::{Objection, Situation};
use marquee_cluster::rpc::{self, Reply, RpcRequest};
use marquee_replication::NodeId;
use tokio::time::Instant;

use super::conflicts::conflict_body;
use super::document::{ChangeBody, DrillBody};
use super::moves::number_of;
use super::{Named, Office};
use crate::extract::Caller;
use crate::problem::Problem;
use crate::{App, routes};

/// Time reserved before the request's deadline for reporting that the drill timed out.
const LAST_WORDS: Duration = Duration::from_secs(3);

/// Run a takeover drill
///
/// Simulates the loss of the venue's box office. The node that would take over does so in memory, from its
/// copy. Both simulated sides sell to test buyers, and the conflicts are listed and resolved. The cluster is
/// not changed, and the box office keeps selling.
#[utoipa::path(
    post, path = routes::VENUE_DRILL.path, tag = "cluster",
    params(("id" = String, Path, description = "The venue's number, id or unique name")),
    responses((status = 200, description = "The result of the drill", body = DrillBody)),
)]
pub(super) async fn drill(
    State(app): State<App>,
    Named(name): Named,
    caller: Caller,
) -> Result<axum::Json<DrillBody>, Problem> {
    let office = Office::open(&app, &caller)?;
    let deadline = Instant::now() + app.settings.limits.request_timeout.saturating_sub(LAST_WORDS);
    let venue = number_of(&app, &name)?;
    let group = office.view.group_of_venue(venue);
    let (lost, mut copies) = (NodeId(group.0), office.copies(group).await);
    let original = copies.remove(&lost);
    let (plan, by) = office.situated(|situation| {
        let alive = situation.alive.iter().copied().filter(|node| *node != lost).collect();
        let (plan, succession) = Situation { alive: &alive, ..*situation }.promote(venue, None, &copies)?;
        Ok((plan, succession.ok_or(Objection::InConflict(venue))?.by))
    })?;
    let entries_behind =
        original.zip(copies.get(&by)).map(|(original, copy)| original.index.saturating_sub(copy.index));

    let request = RpcRequest::Drill { venue };
    let asked = app.replica.context().home_client.ask(by, group, &request, deadline);
    let played = match tokio::time::timeout_at(deadline, asked).await.ok().flatten() {
        Some(Reply::Answer(played)) => {
            rpc::read(&played).ok_or_else(|| "its response could not be decoded".to_owned())
        }
        Some(Reply::Failed(why)) => Err(why),
        Some(_) | None => Err("it timed out, or runs an older version".to_owned()),
    };
    let Played { orders, tickets, takeover_ms, conflicts, owners, violations } =
        played.unwrap_or_else(|why| Played {
            violations: vec![format!("{by} did not complete the drill: {why}")],
            ..Played::default()
        });
    let conflicts = conflicts
        .iter()
        .zip(owners)
        .map(|((conflict, order), owners)| conflict_body(&app, conflict, order, &owners.unwrap_or_default()));
    tracing::info!(account = %office.by.account, venue, %by, ?violations, "operator ran a takeover drill");
    Ok(axum::Json(DrillBody {
        plan: ChangeBody::new(&plan, &office.view, false),
        entries_behind,
        orders,
        tickets,
        takeover_ms,
        conflicts: conflicts.collect(),
        failures: violations,
    }))
}
