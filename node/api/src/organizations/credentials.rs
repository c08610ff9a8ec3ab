//! The list of all credentials of an organization.

use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_services::organizations::credentials::{self, CredentialCreator};
use marquee_services::problem::Problem;
use serde::Serialize;
use utoipa::ToSchema;

use super::OrganizationRequest;

pub(super) fn router(app: &App) -> Routes {
    Routes::new(app).api_route(&routes::ORGANIZATION_CREDENTIALS, api_handler!(list_credentials))
}

/// The credentials of an organization.
#[derive(Debug, Serialize, ToSchema)]
struct OrganizationCredentials {
    /// The credentials that have not been revoked.
    items: Vec<OrganizationCredential>,
    /// Whether some may be missing, for example because a box office is offline.
    is_partial: bool,
}

/// An API key, office member, webhook endpoint or payout account.
#[derive(Debug, Serialize, ToSchema)]
struct OrganizationCredential {
    /// `api_key`, `clerk`, `scanner`, `reseller`, `webhook`, `payout_account` or `host_name`.
    kind: &'static str,
    /// The name, the endpoint's URL, or the gateway's id for the account.
    name: String,
    /// The venue of an office member.
    venue_id: Option<String>,
    /// The creator; null if unknown.
    created_by: Option<CredentialCreator>,
    /// Whether someone who set it up or saw its secret no longer has the role for it.
    needs_review: bool,
}

/// List an organization's credentials with their creators
#[utoipa::path(
    get, path = routes::ORGANIZATION_CREDENTIALS.path, tag = "organizing",
    params(("id" = String, Path, description = "The organization")),
    responses((status = 200, description = "The credentials", body = OrganizationCredentials)),
)]
async fn list_credentials(
    request: OrganizationRequest,
) -> Result<axum::Json<OrganizationCredentials>, Problem> {
    let (list, creators) = credentials::list(&request.context, request.record.id).await?;
    let items = list.items.iter().map(|credential| OrganizationCredential {
        kind: credential.kind,
        name: credential.name.clone(),
        venue_id: credential.venue.map(|venue| venue.to_string()),
        created_by: creators.get(credential.creator),
        needs_review: credential.needs_review(&request.record),
    });
    Ok(axum::Json(OrganizationCredentials { items: items.collect(), is_partial: list.is_partial }))
}
