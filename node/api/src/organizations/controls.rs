//! The operator's settings for one organization.

use marquee_http::extract::Json;
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_services::organizations::moderation;
use marquee_state::organizations::OperatorControls;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::{OrganizationBody, OrganizationRequest, OrganizationResult};
use crate::constraints::constraints;

pub(super) fn router(app: &App) -> Routes {
    Routes::new(app).api_route(&routes::ORGANIZATION_CONTROLS_PUT, api_handler!(set_organization_controls))
}

/// The operator's settings for an organization.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = OrganizationControls)]
pub(super) struct ControlsBody {
    /// Bars members and API keys from refunding. Buyers, support agents and operators still can.
    #[serde(default)]
    refunds_frozen: bool,
    /// Bars members and API keys from the customer list and from exports of personal data.
    #[serde(default)]
    exports_frozen: bool,
    /// Allows paid sales without a connected account, even if the cluster requires one.
    #[serde(default)]
    may_use_operator_account: bool,
    /// The quota on `catalog_bytes`. Null means the configured quota, and 0 means no limit.
    #[serde(default)]
    catalog_bytes_max: Option<u64>,
    /// The allowance of imported orders with an e-mail address. Null means the configured one, and 0 means no limit.
    #[serde(default)]
    imported_emails_max: Option<u64>,
}

constraints!(ControlsBody { catalog_bytes_max: at_most(u64::MAX), imported_emails_max: at_most(u64::MAX) });

impl From<OperatorControls> for ControlsBody {
    fn from(controls: OperatorControls) -> Self {
        let OperatorControls {
            refunds_frozen,
            exports_frozen,
            may_use_operator_account,
            catalog_bytes_max,
            imported_emails_max,
            ..
        } = controls;
        Self {
            refunds_frozen,
            exports_frozen,
            may_use_operator_account,
            catalog_bytes_max,
            imported_emails_max,
        }
    }
}

/// Set an organization's freezes and quota
///
/// An omitted field returns to its default.
#[utoipa::path(
    put, path = routes::ORGANIZATION_CONTROLS_PUT.path, tag = "organizing", request_body = ControlsBody,
    params(("id" = String, Path, description = "The organization")),
    responses((status = 200, description = "The updated organization", body = OrganizationBody)),
)]
async fn set_organization_controls(
    request: OrganizationRequest,
    Json(form): Json<ControlsBody>,
) -> OrganizationResult {
    let controls = OperatorControls {
        refunds_frozen: form.refunds_frozen,
        exports_frozen: form.exports_frozen,
        may_use_operator_account: form.may_use_operator_account,
        catalog_bytes_max: form.catalog_bytes_max,
        imported_emails_max: form.imported_emails_max,
    };
    moderation::set_controls(&request.context, request.record.id, controls).await?;
    Ok(axum::Json(OrganizationBody::new(&request.context, &request.record)))
}
