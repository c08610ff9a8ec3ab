//! The own host name of an organization's storefront.

use axum::http::StatusCode;
use marquee_formats::timestamps::format_timestamp;
use marquee_http::extract::{IdempotencyKey, Json};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_services::organizations::host_checks::DnsRecord;
use marquee_services::organizations::host_claims;
use marquee_services::problem::Problem;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::OrganizationRequest;

pub(super) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::ORGANIZATION_HOST_NAME, api_handler!(read_host_name))
        .api_route(&routes::ORGANIZATION_HOST_NAME_PUT, api_handler!(claim_host_name))
        .api_route(&routes::ORGANIZATION_HOST_NAME_DELETE, api_handler!(remove_host_name))
        .api_route(&routes::ORGANIZATION_HOST_NAME_VERIFICATION, api_handler!(verify_host_name))
}

/// A claim to a host name.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct HostNameForm {
    /// A name in a domain that the organization controls, in Unicode or Punycode.
    #[schema(example = "tickets.riverside.example")]
    name: String,
}

/// A storefront's host name, and the state of its setup.
#[derive(Debug, Default, Serialize, ToSchema)]
#[schema(as = HostName)]
struct HostNameBody {
    /// The claimed name in lowercase ASCII, or null.
    name: Option<String>,
    /// The storefront's URL, once the name works and links use it.
    url: Option<String>,
    /// The earlier name, which stays in service until `name` is verified; otherwise null.
    replaces: Option<String>,
    /// The records to create and keep. The first proves ownership, and the second leads to the platform.
    records: Vec<DnsRecord>,
    /// Whether ownership is proven.
    is_verified: bool,
    /// Set while the TXT record of a verified name is missing: the time at which the name stops working.
    expires_at: Option<String>,
    /// Whether the name resolves to the platform.
    is_routed: bool,
    /// Whether browsers get a valid certificate for the name.
    has_certificate: bool,
    /// Whether the payment gateway has enabled all wallets on the name. Null until it responds.
    has_wallets: Option<bool>,
    /// Whether a DNS lookup of this request failed, so that a step shows its earlier state.
    lookup_failed: bool,
}

/// Get a storefront's host name
#[utoipa::path(
    get, path = routes::ORGANIZATION_HOST_NAME.path, tag = "organizing",
    params(("id" = String, Path, description = "The organization")),
    responses((status = 200, description = "The name and the state of its setup", body = HostNameBody)),
)]
async fn read_host_name(request: OrganizationRequest) -> Result<axum::Json<HostNameBody>, Problem> {
    let setup = host_claims::read(&request.context, request.record.id).await?;
    Ok(axum::Json(setup.map_or_else(HostNameBody::default, |setup| HostNameBody {
        name: Some(setup.claim.name),
        url: setup.url,
        replaces: setup.replaces,
        records: vec![setup.ownership_record, setup.routing_record],
        is_verified: setup.claim.is_verified,
        expires_at: setup.claim.expires_ms.map(format_timestamp),
        is_routed: setup.claim.is_routed,
        has_certificate: setup.claim.has_certificate,
        has_wallets: setup.claim.has_wallets,
        lookup_failed: false,
    })))
}

/// Claim a host name for a storefront
///
/// An earlier name works until the new one is verified, and claiming it again cancels the change.
/// An organization can verify 10 different names in total. API keys
/// cannot claim a name, and an account with two-factor authentication must send a one-time code in `Marquee-OTP`.
#[utoipa::path(
    put, path = routes::ORGANIZATION_HOST_NAME_PUT.path, tag = "organizing", request_body = HostNameForm,
    params(("id" = String, Path, description = "The organization")),
    responses((status = 200, description = "The name and the DNS records to create", body = HostNameBody)),
)]
async fn claim_host_name(
    request: OrganizationRequest,
    Json(form): Json<HostNameForm>,
) -> Result<axum::Json<HostNameBody>, Problem> {
    host_claims::claim(&request.context, None, request.record.id, &form.name).await?;
    read_host_name(request).await
}

/// Check the DNS records of a storefront's host name
///
/// The platform also checks them every hour, and more often after a change.
#[utoipa::path(
    post, path = routes::ORGANIZATION_HOST_NAME_VERIFICATION.path, tag = "organizing",
    params(("id" = String, Path, description = "The organization")),
    responses((status = 200, description = "The state after the check", body = HostNameBody)),
)]
async fn verify_host_name(
    request: OrganizationRequest,
    _idempotency: IdempotencyKey,
) -> Result<axum::Json<HostNameBody>, Problem> {
    let lookup_failed = !host_claims::verify(&request.context, request.record.id).await?;
    let axum::Json(body) = read_host_name(request).await?;
    Ok(axum::Json(HostNameBody { lookup_failed, ..body }))
}

/// Remove a storefront's host name
#[utoipa::path(
    delete, path = routes::ORGANIZATION_HOST_NAME_DELETE.path, tag = "organizing",
    params(("id" = String, Path, description = "The organization")),
    responses((status = 204, description = "The storefront has no host name of its own")),
)]
async fn remove_host_name(request: OrganizationRequest) -> Result<StatusCode, Problem> {
    host_claims::remove(&request.context, None, request.record.id).await?;
    Ok(StatusCode::NO_CONTENT)
}
