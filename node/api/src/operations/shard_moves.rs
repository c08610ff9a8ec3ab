//! Moving account shards between groups.

use std::time::Duration;

use axum::extract::State;
use marquee_cluster::placement::self_repair::pin_manual_change;
use marquee_http::extract::{Caller, Json};
use marquee_http::{App, routes};
use marquee_services::problem::{Problem, kinds};
use marquee_state::directory::{Command, Outcome, SHARD_COUNT};
use serde::Serialize;
use utoipa::ToSchema;

use super::venue_moves::VenueMoveForm;
use super::{OperatorContext, PathName};

/// Time reserved before the request's deadline for reporting that the move is still in progress.
const DEADLINE_MARGIN: Duration = Duration::from_secs(1);

/// An account shard and its owner.
#[derive(Debug, Serialize, ToSchema)]
pub(super) struct ShardBody {
    /// The shard's number.
    shard: u32,
    /// The group that owns the shard.
    #[schema(example = "g2")]
    group: String,
}

/// Move an account shard to another group
///
/// Responds when the move has completed or failed. Writes to the shard wait while it is copied. If the move
/// outlasts the request, it continues, and the response is `outcome-unknown`. Repeat the request to keep waiting.
#[utoipa::path(
    post, operation_id = "move_shard", path = routes::SHARD_MOVE.path, tag = "cluster", request_body = VenueMoveForm,
    params(("id" = String, Path, description = "The shard's number, from 0 to 63")),
    responses((status = 200, description = "The shard is in the requested group", body = ShardBody)),
)]
pub(super) async fn move_shard(
    State(app): State<App>,
    PathName(name): PathName,
    caller: Caller,
    Json(form): Json<VenueMoveForm>,
) -> Result<axum::Json<ShardBody>, Problem> {
    let deadline =
        tokio::time::Instant::now() + app.settings.limits.request_timeout.saturating_sub(DEADLINE_MARGIN);
    let mut operator = OperatorContext::authorize(&app, &caller)?;
    let shard = name.parse::<u32>().ok().filter(|shard| *shard < SHARD_COUNT).ok_or_else(|| {
        Problem::new(kinds::NOT_FOUND)
            .detail(format!("Account shards are numbered from 0 to {}.", SHARD_COUNT - 1))
    })?;
    let to = operator.resolve_group(&form.to).await?;
    let command = Command::BeginShardMove { shard, to };
    pin_manual_change(&app.replica, &command).await?;
    let begun = app.replica.submit_directory(None, command).await??;
    if let Outcome::ShardMoving(epoch) = begun {
        tracing::info!(account = %operator.by.account, shard, %to, epoch, "operator started an account shard move");
        let owner = tokio::time::timeout_at(deadline, wait_for_owner(&app, shard, epoch)).await;
        let Ok(Some(owner)) = owner else {
            return Err(Problem::new(kinds::OUTCOME_UNKNOWN)
                .detail("The move is still in progress. Repeat the request to keep waiting."));
        };
        if owner != to {
            return Err(
                Problem::new(kinds::SHARD_MOVE_FAILED).detail(format!("Shard {shard} is in group {owner}."))
            );
        }
    }
    Ok(axum::Json(ShardBody { shard, group: to.to_string() }))
}

/// Returns the shard's owner once the move at `epoch` has ended, or `None` if this node stops first.
async fn wait_for_owner(app: &App, shard: u32, epoch: u64) -> Option<marquee_replication::GroupId> {
    let views = &app.replica.context().views;
    let mut changes = views.subscribe();
    loop {
        let view = views.current();
        if view.shards().epoch >= epoch && view.shards().move_at(epoch).is_none() {
            return Some(view.group_of_shard(shard));
        }
        app.stopping.run_until_cancelled(changes.changed()).await?.ok()?;
    }
}
