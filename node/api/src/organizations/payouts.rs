//! Routes for an organization's own account at the payment gateway.

use axum::http::StatusCode;
use marquee_formats::timestamps::format_timestamp;
use marquee_http::extract::{IdempotencyKey, Json, Query, StorefrontUrl};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::VenueId;
use marquee_services::organizations::credentials::{Creators, CredentialCreator};
use marquee_services::organizations::{payouts, record_or_implicit};
use marquee_services::problem::Problem;
use marquee_state::organizations::Edit;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::OrganizationRequest;
use crate::constraints::constraints;

pub(super) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::ORGANIZATION_PAYOUTS, api_handler!(read_payouts))
        .api_route(&routes::ORGANIZATION_PAYOUTS_DELETE, api_handler!(disconnect_payouts))
        .api_route(&routes::ORGANIZATION_ONBOARDING, api_handler!(start_payout_onboarding))
        .api_route(&routes::ORGANIZATION_PAYOUTS_IMPORT, api_handler!(import_payouts))
        .api_route(&routes::ORGANIZATION_PAYOUTS_CONFIRMATION, api_handler!(confirm_payout_account))
        .api_route(&routes::ORGANIZATION_PAYOUTS_REPLACEMENT, api_handler!(replace_payout_account))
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
    /// The member who connected the account; null if unknown.
    created_by: Option<CredentialCreator>,
    /// Whether someone who set up the account no longer manages payouts, so an owner should confirm or replace it.
    needs_confirmation: bool,
    /// The gateway's id for the account that takes over once its onboarding is complete.
    replacement: Option<String>,
    /// The import of fees and payouts into the journal; null without an account to import.
    import: Option<PayoutImportBody>,
}

/// The import of the gateway's fees and payouts into the journal.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = PayoutImport)]
struct PayoutImportBody {
    /// The venue whose journal takes the next payout; null if the organization sells nowhere.
    venue_id: Option<String>,
    /// The payouts before this time are imported; null before the first import.
    imported_until: Option<String>,
    /// Whether the last attempt failed.
    has_failed: bool,
}

/// A request to import fees and payouts.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = PayoutImportRequest)]
struct PayoutImportForm {
    /// The venue whose journal takes them from now on. Defaults to the current one.
    #[schema(value_type = Option<String>)]
    venue_id: Option<VenueId>,
    /// Whether to also import the operator's account, which suits an installation with one seller. Only an operator can
    /// set it. Defaults to the current choice.
    operator_account: Option<bool>,
}

constraints!(PayoutImportForm { venue_id: prefixed_id(VenueId::PREFIX) });

/// A link to the payment gateway's onboarding page.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = OrganizationOnboarding)]
struct OnboardingBody {
    /// The URL to open in a browser. It expires within minutes; do not pass it on.
    url: String,
}

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
struct OnboardingQuery {
    /// For a new account: the ISO 3166-1 alpha-2 code of the country in which the organization is established. Defaults to
    /// the country that all of its venues are in.
    #[param(pattern = "^[A-Z]{2}$", example = "US")]
    country: Option<String>,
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
    let node = request.context.node();
    let id = request.record.id;
    let record = record_or_implicit(&node.replica().catalog_cache().read(), id);
    let origin = payouts::payout_origin(node, id);
    let created_by = Creators::load_one(node.replica(), origin.creator).await;
    let import = payouts::import_status(node, &record).await.map(|import| PayoutImportBody {
        venue_id: import.venue.map(|venue| venue.id.to_string()),
        imported_until: import.imported_until_ms.map(format_timestamp),
        has_failed: import.has_failed,
    });
    Ok(axum::Json(PayoutsBody {
        import,
        status,
        account: payouts::payout_account(node, &record).map(|payout| payout.account.clone()),
        created_by,
        needs_confirmation: origin.needs_confirmation(&record),
        replacement: origin.replacement.map(|(payout, _owner)| payout.account),
    }))
}

/// Start or resume payout onboarding
///
/// The gateway's page collects the organization's details and bank account, then returns to `/organizer/payouts`.
#[utoipa::path(
    post, path = routes::ORGANIZATION_ONBOARDING.path, tag = "organizing",
    params(("id" = String, Path, description = "The organization"), OnboardingQuery),
    responses((status = 200, description = "The link to the gateway's page", body = OnboardingBody)),
)]
async fn start_payout_onboarding(
    request: OrganizationRequest,
    StorefrontUrl(storefront_url): StorefrontUrl,
    Query(query): Query<OnboardingQuery>,
    key: IdempotencyKey,
) -> Result<axum::Json<OnboardingBody>, Problem> {
    let return_url = storefront_url + routes::ORGANIZER_PAYOUTS.path;
    let url = payouts::start_onboarding(
        &request.context,
        key.key(),
        request.record.id,
        &return_url,
        query.country.as_deref(),
    )
    .await?;
    Ok(axum::Json(OnboardingBody { url }))
}

/// Import fees and payouts
///
/// Starts the import into the journal now, instead of within six hours, and optionally changes its venue.
#[utoipa::path(
    post, path = routes::ORGANIZATION_PAYOUTS_IMPORT.path, tag = "organizing",
    params(("id" = String, Path, description = "The organization")),
    request_body = PayoutImportForm,
    responses((status = 202, description = "The import is queued")),
)]
async fn import_payouts(
    request: OrganizationRequest,
    key: IdempotencyKey,
    Json(form): Json<PayoutImportForm>,
) -> Result<StatusCode, Problem> {
    payouts::request_import(
        &request.context,
        key.key(),
        request.record.id,
        form.venue_id,
        form.operator_account,
    )
    .await?;
    Ok(StatusCode::ACCEPTED)
}

/// Confirm the payout account
///
/// An owner confirms that the account belongs to the organization. This also cancels an unfinished replacement.
#[utoipa::path(
    post, path = routes::ORGANIZATION_PAYOUTS_CONFIRMATION.path, tag = "organizing",
    params(("id" = String, Path, description = "The organization")),
    responses((status = 204, description = "The account is confirmed")),
)]
async fn confirm_payout_account(
    request: OrganizationRequest,
    key: IdempotencyKey,
) -> Result<StatusCode, Problem> {
    payouts::confirm_account(&request.context, key.key(), request.record.id).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Replace the payout account
///
/// An owner starts or resumes the onboarding of another account. The current one stays in use until a read of the
/// payouts finds the new one ready.
#[utoipa::path(
    post, path = routes::ORGANIZATION_PAYOUTS_REPLACEMENT.path, tag = "organizing",
    params(("id" = String, Path, description = "The organization"), OnboardingQuery),
    responses((status = 200, description = "The link to the gateway's page", body = OnboardingBody)),
)]
async fn replace_payout_account(
    request: OrganizationRequest,
    StorefrontUrl(storefront_url): StorefrontUrl,
    Query(query): Query<OnboardingQuery>,
    key: IdempotencyKey,
) -> Result<axum::Json<OnboardingBody>, Problem> {
    let return_url = storefront_url + routes::ORGANIZER_PAYOUTS.path;
    let url = payouts::start_replacement(
        &request.context,
        key.key(),
        request.record.id,
        &return_url,
        query.country.as_deref(),
    )
    .await?;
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
