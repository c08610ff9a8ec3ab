//! Connecting an organization's own account at the payment gateway. Account ids come only from the gateway.

use std::collections::BTreeSet;

use axum::http::{HeaderMap, StatusCode};
use futures_util::future::join_all;
use marquee_compile_once::compile_once;
use marquee_ledger::OrganizationId;
use marquee_services::outbox::Onboarding;
use marquee_state::organizations::{Edit, PayoutAccount};
use serde::Serialize;
use utoipa::ToSchema;

use super::OrganizationRequest;
use crate::extract::{IdempotencyKey, StorefrontUrl};
use crate::problem::Problem;
use crate::routing::Routes;
use crate::routing::erased_handler::routes;
use crate::selling::payments::https_host;
use crate::{App, kinds, routes};

pub(super) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::ORGANIZATION_PAYOUTS, routes!(read_payouts))
        .api_route(&routes::ORGANIZATION_PAYOUTS_DELETE, routes!(disconnect_payouts))
        .api_route(&routes::ORGANIZATION_ONBOARDING, routes!(start_payout_onboarding))
}

/// The state of an organization's account at the configured gateway.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PayoutStatus {
    /// There is no account, so the organization sells on the operator's.
    NotConnected,
    /// Onboarding is incomplete, so the organization still sells on the operator's account.
    Onboarding,
    /// New orders are charged on the account.
    Ready,
    /// New orders are charged on the account, but the gateway no longer accepts them.
    Restricted,
}

impl PayoutStatus {
    /// Returns the name of the status in the API.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::NotConnected => "not_connected",
            Self::Onboarding => "onboarding",
            Self::Ready => "ready",
            Self::Restricted => "restricted",
        }
    }
}

impl OrganizationRequest {
    /// Returns the organization's account, unless it is at another gateway than the configured one.
    #[must_use]
    pub fn payout_account(&self) -> Option<&PayoutAccount> {
        self.record.payout_account.as_ref().filter(|payout| payout.gateway == self.app.selling.gateway_name())
    }

    /// Asks the gateway for the account's state, and stores that onboarding has finished. Returns the stored state
    /// if the gateway does not respond.
    ///
    /// # Errors
    /// If the change cannot be stored.
    #[compile_once]
    pub async fn check_payouts(&self) -> Result<PayoutStatus, Problem> {
        let Some(payout) = self.payout_account() else { return Ok(PayoutStatus::NotConnected) };
        let accepts_charges = match self.app.outbox.is_account_ready(&payout.gateway, &payout.account).await {
            Ok(is_ready) => is_ready,
            Err(error) => {
                tracing::warn!(organization = %self.record.id, %error, "failed to check a payout account at the gateway");
                payout.is_ready && !error.is_account_unavailable()
            }
        };
        Ok(match (payout.is_ready, accepts_charges) {
            (false, false) => PayoutStatus::Onboarding,
            (true, false) => PayoutStatus::Restricted,
            (true, true) => PayoutStatus::Ready,
            (false, true) => {
                let ready = PayoutAccount { is_ready: true, ..payout.clone() };
                Box::pin(activate_account(&self.app, self.record.id, ready)).await?;
                PayoutStatus::Ready
            }
        })
    }

    /// Starts or resumes onboarding, and returns the URL of the gateway's page. Call
    /// [`confirm_code`](Self::confirm_code) first, because that page accepts bank details.
    ///
    /// # Errors
    /// `gateway-failed`, or `organization-conflict` if another member connected an account at the same time.
    #[compile_once]
    pub async fn start_onboarding(&self, storefront_url: &str) -> Result<String, Problem> {
        let (replica, gateway) = (&self.app.replica, self.app.selling.gateway_name());
        let caller = Box::pin(replica.context().account(replica.id(), self.by.account)).await?;
        let email = caller
            .map_or_else(|| self.record.profile.contact_email.clone(), |caller| caller.email.to_string());
        let stored = self.payout_account().map(|payout| payout.account.as_str());
        // An expired link also leads to the page, because another link needs another one-time code.
        let page = format!("{storefront_url}{}", routes::ORGANIZER_PAYOUTS.path);
        let onboarding = Onboarding {
            account: stored,
            organization: self.record.id,
            email: &email,
            return_url: &page,
            refresh_url: &page,
        };
        let (account, url) = Box::pin(self.app.outbox.start_onboarding(gateway, onboarding)).await?;
        if stored.is_none() {
            let payout =
                PayoutAccount { gateway: gateway.to_owned(), account: account.clone(), is_ready: false };
            let record = self.change(None, Edit::PayoutAccount(Some(payout))).await?;
            if record.payout_account.as_ref().is_none_or(|payout| payout.account != account) {
                return Err(Problem::new(kinds::ORGANIZATION_CONFLICT)
                    .detail("another member has just started onboarding; try again to resume it"));
            }
        }
        Ok(url)
    }
}

/// Stores an account that has finished onboarding, and registers the nodes' domains for its payment wallets.
pub(crate) async fn activate_account(
    app: &App,
    organization: OrganizationId,
    payout: PayoutAccount,
) -> Result<(), Problem> {
    let edit = Edit::PayoutAccount(Some(payout.clone()));
    Box::pin(app.organizations().change(None, None, organization, edit)).await?;
    tracing::info!(%organization, account = %payout.account, "payout account is ready");
    let mut domains: BTreeSet<String> =
        app.geo.all_nodes().iter().filter_map(|node| https_host(&node.url)).collect();
    domains.extend(https_host(&app.public_url));
    let mut calls = Vec::new();
    for domain in domains {
        calls.push(app.outbox.register_account_domain(&payout.gateway, &payout.account, domain));
    }
    for error in join_all(calls).await.into_iter().filter_map(Result::err) {
        tracing::warn!(%organization, %error, "failed to register a wallet domain; run `marquee payments domains`");
    }
    Ok(())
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
    request.refuse_api_key()?;
    let status = request.check_payouts().await?.name();
    let account = request.payout_account().map(|payout| payout.account.clone());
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
    headers: HeaderMap,
    key: IdempotencyKey,
) -> Result<axum::Json<OnboardingBody>, Problem> {
    request.confirm(&headers, key.key()).await?;
    Ok(axum::Json(OnboardingBody { url: request.start_onboarding(&storefront_url).await? }))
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
async fn disconnect_payouts(request: OrganizationRequest, headers: HeaderMap) -> Result<StatusCode, Problem> {
    request.confirm(&headers, None).await?;
    request.change(None, Edit::PayoutAccount(None)).await?;
    Ok(StatusCode::NO_CONTENT)
}
