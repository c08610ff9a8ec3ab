//! Inspecting and pausing self-repair.

use marquee_http::extract::Json;
use marquee_http::routes;
use marquee_services::RequestContext;
use marquee_services::operations::{RepairBody, read_repair, set_repair_paused};
use marquee_services::problem::Problem;
use marquee_texts::{Language, Texts};
use serde::Deserialize;
use utoipa::ToSchema;

/// The new state of self-repair.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct SelfRepairForm {
    /// True pauses self-repair, and false resumes it.
    paused: bool,
}

/// List the decisions of self-repair
///
/// Returns the recent decisions with their reasons, and the reasons why further work is postponed.
#[utoipa::path(
    get, operation_id = "read_self_repair", path = routes::SELF_REPAIR.path, tag = "cluster",
    responses((status = 200, description = "The state of self-repair", body = RepairBody)),
)]
pub(super) async fn read_self_repair(context: RequestContext) -> Result<axum::Json<RepairBody>, Problem> {
    Ok(axum::Json(read_repair(&context, Texts::for_language(Language::English)).await?))
}

/// Pause or resume self-repair
///
/// A pause lasts until it is ended, also across restarts. Changes that have already started still complete.
#[utoipa::path(
    put, operation_id = "update_self_repair", path = routes::SELF_REPAIR_PUT.path, tag = "cluster",
    request_body = SelfRepairForm,
    responses((status = 200, description = "The state of self-repair", body = RepairBody)),
)]
pub(super) async fn update_self_repair(
    context: RequestContext,
    Json(form): Json<SelfRepairForm>,
) -> Result<axum::Json<RepairBody>, Problem> {
    set_repair_paused(&context, form.paused).await?;
    read_self_repair(context).await
}
