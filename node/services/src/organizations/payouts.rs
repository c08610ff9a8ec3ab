//! Connecting an organization's own account at the payment gateway. Account ids come only from the gateway.

use std::collections::BTreeSet;

use futures_util::future::join_all;
use http::Uri;
use marquee_compile_once::compile_once;
use marquee_ledger::{OrganizationId, RequestKey};
use marquee_state::organizations::{Capability, Edit, Organization, PayoutAccount, Permission};

use super::use_cases::{confirm, load};
use crate::outbox::Onboarding;
use crate::{NodeServices, Problem, RequestContext, kinds};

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

/// Returns the organization's account, unless it is at another gateway than the configured one.
#[must_use]
pub fn payout_account<'r>(node: &dyn NodeServices, record: &'r Organization) -> Option<&'r PayoutAccount> {
    record.payout_account.as_ref().filter(|payout| payout.gateway == node.selling().gateway_name())
}

/// Asks the gateway for the account's state, and stores that onboarding has finished. Returns the stored state
/// if the gateway does not respond.
///
/// # Errors
/// If the change cannot be stored.
#[compile_once]
pub async fn check_payouts(context: &RequestContext, id: OrganizationId) -> Result<PayoutStatus, Problem> {
    let record = load(context, id, Permission::ManagePayouts).await?;
    let Some(payout) = payout_account(context.node(), &record) else { return Ok(PayoutStatus::NotConnected) };
    let accepts_charges = match context.outbox().is_account_ready(&payout.gateway, &payout.account).await {
        Ok(is_ready) => is_ready,
        Err(error) => {
            tracing::warn!(organization = %id, %error, "failed to check a payout account at the gateway");
            payout.is_ready && !error.is_account_unavailable()
        }
    };
    Ok(match (payout.is_ready, accepts_charges) {
        (false, false) => PayoutStatus::Onboarding,
        (true, false) => PayoutStatus::Restricted,
        (true, true) => PayoutStatus::Ready,
        (false, true) => {
            let ready = PayoutAccount { is_ready: true, ..payout.clone() };
            Box::pin(activate_account(context.node(), id, ready)).await?;
            PayoutStatus::Ready
        }
    })
}

/// Starts or resumes onboarding, and returns the URL of the gateway's page. It needs a one-time code,
/// because that page accepts bank details.
///
/// # Errors
/// `gateway-failed`, or `organization-conflict` if another member connected an account at the same time.
#[compile_once]
pub async fn start_onboarding(
    context: &RequestContext,
    key: Option<RequestKey>,
    id: OrganizationId,
    return_url: &str,
) -> Result<String, Problem> {
    let record = load(context, id, Permission::ManagePayouts).await?;
    context.require_capability(Capability::ConnectPayouts, id)?;
    confirm(context, key).await?;
    let by = context.account()?;
    let (replica, gateway) = (context.replica(), context.selling().gateway_name());
    let caller = Box::pin(replica.context().account(replica.id(), by.account)).await?;
    let email =
        caller.map_or_else(|| record.profile.contact_email.clone(), |caller| caller.email.to_string());
    let stored = payout_account(context.node(), &record).map(|payout| payout.account.as_str());
    // An expired link also leads to `return_url`, because another link needs another one-time code.
    let onboarding =
        Onboarding { account: stored, organization: id, email: &email, return_url, refresh_url: return_url };
    let (account, url) = Box::pin(context.outbox().start_onboarding(gateway, onboarding)).await?;
    if stored.is_none() {
        let payout = PayoutAccount { gateway: gateway.to_owned(), account: account.clone(), is_ready: false };
        let record =
            context.organizations().change(None, Some(by), id, Edit::PayoutAccount(Some(payout))).await?;
        if record.payout_account.as_ref().is_none_or(|payout| payout.account != account) {
            return Err(Problem::new(kinds::ORGANIZATION_CONFLICT)
                .detail("another member has just started onboarding; try again to resume it"));
        }
    }
    Ok(url)
}

/// Stores an account that has finished onboarding, and registers the nodes' domains for its payment wallets.
///
/// # Errors
/// If the change cannot be stored.
#[compile_once]
pub async fn activate_account(
    node: &dyn NodeServices,
    organization: OrganizationId,
    payout: PayoutAccount,
) -> Result<(), Problem> {
    let edit = Edit::PayoutAccount(Some(payout.clone()));
    Box::pin(node.organizations().change(None, None, organization, edit)).await?;
    tracing::info!(%organization, account = %payout.account, "payout account is ready");
    let mut domains: BTreeSet<String> =
        node.geo().all_nodes().iter().filter_map(|node| https_host(&node.url)).collect();
    domains.extend(https_host(node.public_url()));
    let mut calls = Vec::new();
    for domain in domains {
        calls.push(node.outbox().register_account_domain(&payout.gateway, &payout.account, domain));
    }
    for error in join_all(calls).await.into_iter().filter_map(Result::err) {
        tracing::warn!(%organization, %error, "failed to register a wallet domain; run `marquee payments domains`");
    }
    Ok(())
}

/// Returns the host of an HTTPS URL, or `None` for other schemes.
#[must_use]
pub fn https_host(url: &str) -> Option<String> {
    let uri: Uri = url.parse().ok()?;
    (uri.scheme_str() == Some("https")).then(|| uri.host().map(str::to_owned)).flatten()
}
