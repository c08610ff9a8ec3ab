//! Shared venues and their terms.

use axum::http::StatusCode;
use marquee_http::extract::{IdempotencyKey, Json, PagedList};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::VenueId;
use marquee_services::organizations::shares;
use marquee_services::problem::{Problem, kinds};
use marquee_state::organizations::{Edit, TillConsent, VenueShare};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::{OrganizationBody, OrganizationRequest, OrganizationResult, ShareBody};

pub(super) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::ORGANIZATION_SHARES, api_handler!(list_shares))
        .api_route(&routes::ORGANIZATION_SHARES_POST, api_handler!(share_venue))
        .api_route(&routes::ORGANIZATION_SHARE_DELETE, api_handler!(unshare_venue))
        .api_route(&routes::ORGANIZATION_SHARE_PUT, api_handler!(set_share_terms))
        .api_route(&routes::ORGANIZATION_TILL_CONSENT_PUT, api_handler!(set_till_consent))
}

/// The host's terms for a guest.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct ShareTermsForm {
    /// Whether the guest may set `shares_hall` to overlap other performances.
    allows_overlap: bool,
}

/// The rights that a guest gives a venue's tills, beyond selling, scanning and taking back their own sales.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = TillConsent)]
struct TillConsentBody {
    /// Whether tills may refund and exchange the guest's other orders, regardless of the refund policy.
    refunds: bool,
    /// Whether tills may issue complimentary tickets.
    comps: bool,
}

/// A shared venue with its terms.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = ShareTerms)]
struct ShareTermsBody {
    /// The shared venue.
    venue_id: String,
    /// The guest organization.
    organization_id: String,
    /// Whether the host has ended the share.
    has_ended: bool,
    /// Whether the guest may overlap other performances.
    allows_overlap: bool,
    /// The guest's consent.
    till_consent: TillConsentBody,
}

/// List an organization's shares
///
/// Includes the venues at which it is a guest.
#[utoipa::path(
    get, path = routes::ORGANIZATION_SHARES.path, tag = "organizing",
    params(("id" = String, Path, description = "The organization")),
    responses((status = 200, description = "The shares with their terms", body = PagedList<ShareTermsBody>)),
)]
async fn list_shares(request: OrganizationRequest) -> Result<axum::Json<PagedList<ShareTermsBody>>, Problem> {
    let items =
        shares::list(&request.context, request.record.id)?.into_iter().map(|(share, terms)| ShareTermsBody {
            venue_id: share.venue.to_string(),
            organization_id: share.guest.to_string(),
            has_ended: terms.has_ended,
            allows_overlap: terms.allows_overlap,
            till_consent: TillConsentBody { refunds: terms.consent.refunds, comps: terms.consent.comps },
        });
    Ok(axum::Json(PagedList::new(items.collect(), None::<()>)))
}

/// Share a venue with another organization
///
/// The other organization can then schedule its own events in the venue's halls.
#[utoipa::path(
    post, path = routes::ORGANIZATION_SHARES_POST.path, tag = "organizing", request_body = ShareBody,
    params(("id" = String, Path, description = "The organization that owns the venue")),
    responses((status = 200, description = "The organization with its shares", body = OrganizationBody)),
)]
async fn share_venue(
    request: OrganizationRequest,
    key: IdempotencyKey,
    Json(form): Json<ShareBody>,
) -> OrganizationResult {
    let share = VenueShare { venue: form.venue_id, guest: form.organization_id };
    request.change_and_show(key.key(), Edit::Share(share)).await
}

/// Stop sharing a venue
///
/// Performances that are already scheduled stay on sale.
#[utoipa::path(
    delete, path = routes::ORGANIZATION_SHARE_DELETE.path, tag = "organizing",
    params(
        ("id" = String, Path, description = "The organization that owns the venue"),
        ("venue" = String, Path, description = "The venue"),
        ("guest" = String, Path, description = "The other organization"),
    ),
    responses((status = 204, description = "The venue is not shared with the other organization")),
)]
async fn unshare_venue(request: OrganizationRequest) -> Result<StatusCode, Problem> {
    request.apply(None, Edit::Unshare(share_in_path(&request)?)).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Allow or forbid a guest's overlaps
#[utoipa::path(
    put, path = routes::ORGANIZATION_SHARE_PUT.path, tag = "organizing", request_body = ShareTermsForm,
    params(
        ("id" = String, Path, description = "The organization that owns the venue"),
        ("venue" = String, Path, description = "The venue"),
        ("guest" = String, Path, description = "The other organization"),
    ),
    responses((status = 204, description = "The terms were saved")),
)]
async fn set_share_terms(
    request: OrganizationRequest,
    Json(form): Json<ShareTermsForm>,
) -> Result<StatusCode, Problem> {
    shares::allow_overlap(&request.context, request.record.id, share_in_path(&request)?, form.allows_overlap)
        .await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Give or withdraw consent for a host's tills
#[utoipa::path(
    put, path = routes::ORGANIZATION_TILL_CONSENT_PUT.path, tag = "organizing", request_body = TillConsentBody,
    params(
        ("id" = String, Path, description = "The guest organization"),
        ("venue" = String, Path, description = "The host's venue"),
    ),
    responses((status = 204, description = "The consent was saved")),
)]
async fn set_till_consent(
    request: OrganizationRequest,
    Json(form): Json<TillConsentBody>,
) -> Result<StatusCode, Problem> {
    let consent = TillConsent::new(form.refunds, form.comps);
    shares::set_till_consent(&request.context, request.record.id, venue_in_path(&request)?, consent).await?;
    Ok(StatusCode::NO_CONTENT)
}

fn venue_in_path(request: &OrganizationRequest) -> Result<VenueId, Problem> {
    request.parameter("venue").parse().map_err(|_no_id| Problem::new(kinds::UNKNOWN_VENUE))
}

fn share_in_path(request: &OrganizationRequest) -> Result<VenueShare, Problem> {
    let guest =
        request.parameter("guest").parse().map_err(|_no_id| Problem::new(kinds::UNKNOWN_ORGANIZATION));
    Ok(VenueShare { venue: venue_in_path(request)?, guest: guest? })
}
