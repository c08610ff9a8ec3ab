//! Routes for an organization's own account at the payment gateway.

use axum::http::StatusCode;
use marquee_services::organizations::payouts;
pub use marquee_services::organizations::payouts::PayoutStatus;
use marquee_state::organizations::Edit;
use serde::Serialize;
use utoipa::ToSchema;

use super::OrganizationRequest;
use crate::extract::{IdempotencyKey, StorefrontUrl};
use crate::problem::Problem;
use crate::routing::Routes;
use crate::routing::erased_handler::routes;
use crate::{App, routes};

pub(super) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::ORGANIZATION_PAYOUTS, routes!(read_payouts))
        .api_route(&routes::ORGANIZATION_PAYOUTS_DELETE, routes!(disconnect_payouts))
        .api_route(&routes::ORGANIZATION_ONBOARDING, routes!(start_payout_onboarding))
}

/// An organization's account at the payment gateway.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = OrganizationPayouts)]
struct PayoutsBody {
    /// With `not_connected` and `onboarding`, orders are charged on the operator's account. With `ready`, they are
    /// charged on this one. With `restricted`, the gateway declines them.
    status: &'static str,
    /// The gateway's id for the account.
    account: Option<String>,
}

/// A link to the payment gateway's onboarding page.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = OrganizationOnboarding)]
struct OnboardingBody {
    /// The URL to open in a browser. It expires within minutes; do not pass it on.
    url: String,
}

/// Get the state of an organization's payouts
///
/// Checks the account at the payment gateway.
#[utoipa::path(
    get, path = routes::ORGANIZATION_PAYOUTS.path, tag = "organizing",
    params(("id" = String, Path, description = "The organization")),
    responses((status = 200, description = "The account and its state", body = PayoutsBody)),
)]
async fn read_payouts(request: OrganizationRequest) -> Result<axum::Json<PayoutsBody>, Problem> {
    let status = payouts::check_payouts(&request.context, request.record.id).await?.name();
    let account =
        payouts::payout_account(request.context.node(), &request.record).map(|payout| payout.account.clone());
    Ok(axum::Json(PayoutsBody { status, account }))
}

/// Start or resume payout onboarding
///
/// The gateway's page collects the organization's details and bank account, then returns to `/organizer/payouts`.
#[utoipa::path(
    post, path = routes::ORGANIZATION_ONBOARDING.path, tag = "organizing",
    params(("id" = String, Path, description = "The organization")),
    responses((status = 200, description = "The link to the gateway's page", body = OnboardingBody)),
)]
async fn start_payout_onboarding(
    request: OrganizationRequest,
    StorefrontUrl(storefront_url): StorefrontUrl,
    key: IdempotencyKey,
) -> Result<axum::Json<OnboardingBody>, Problem> {
    let return_url = storefront_url + routes::ORGANIZER_PAYOUTS.path;
    let url = payouts::start_onboarding(&request.context, key.key(), request.record.id, &return_url).await?;
    Ok(axum::Json(OnboardingBody { url }))
}

/// Disconnect an organization's payout account
///
/// New orders are charged on the operator's account until the organization connects another. Existing orders keep
/// their account.
#[utoipa::path(
    delete, path = routes::ORGANIZATION_PAYOUTS_DELETE.path, tag = "organizing",
    params(("id" = String, Path, description = "The organization")),
    responses((status = 204, description = "The organization has no payout account")),
)]
async fn disconnect_payouts(request: OrganizationRequest) -> Result<StatusCode, Problem> {
    request.apply(None, Edit::PayoutAccount(None)).await?;
    Ok(StatusCode::NO_CONTENT)
}
