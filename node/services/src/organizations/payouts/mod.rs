//! Connecting an organization's own account at the payment gateway. Account ids come only from the gateway.

pub mod payment_blocks;
pub mod payment_checks;

use futures_util::future::join_all;
use http::Uri;
use marquee_compile_once::compile_once;
use marquee_ledger::{OrganizationId, RequestKey, VenueId};
use marquee_payments::{AccountOptions, GatewayError};
use marquee_search::places::Country;
use marquee_state::accounts::Role;
use marquee_state::messages::DirectSubject;
use marquee_state::organizations::{Capability, Edit, Organization, PayoutAccount, PayoutOrigin, Permission};

use super::audit_detail::describe_edit;
use super::owner_notices::{OwnerNotice, notify_owners};
use super::use_cases::{confirm, load};
use crate::accounting::books::Books;
use crate::payments::merchants::Onboarding;
use crate::payments::payout_import::PayoutImportStatus;
use crate::payments::wallet_domains::wallet_domains;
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

/// Returns the record of the members who set up the organization's payout account.
#[must_use]
pub fn payout_origin(node: &dyn NodeServices, id: OrganizationId) -> PayoutOrigin {
    node.replica().catalog_cache().read().organizations().supplement(id).payout.clone()
}

/// Asks the gateway for the account's state, and stores that onboarding or a replacement has finished. Returns the
/// stored state if the gateway does not respond.
///
/// # Errors
/// If the change cannot be stored.
#[compile_once]
pub async fn check_payouts(context: &RequestContext, id: OrganizationId) -> Result<PayoutStatus, Problem> {
    let record = load(context, id, Permission::ManagePayouts).await?;
    if let Some((next, _owner)) = payout_origin(context.node(), id).replacement
        && matches!(context.outbox().is_account_ready(&next.gateway, &next.account).await, Ok(true))
    {
        let edit = Edit::FinishPayoutReplacement(next.account.clone());
        let detail = format!("payout_account={} ready=true", next.account);
        context.organizations().apply_validated(None, context.account()?, id, edit, detail).await?;
        announce_account(context.node(), id, &next).await;
        return Ok(PayoutStatus::Ready);
    }
    let Some(payout) = payout_account(context.node(), &record) else { return Ok(PayoutStatus::NotConnected) };
    let accepts_charges = match context.outbox().is_account_ready(&payout.gateway, &payout.account).await {
        Ok(is_ready) => is_ready,
        Err(error) => {
            tracing::warn!(organization = %id, %error, "failed to check a payout account at the gateway");
            payout.is_ready && !error.is_account_unavailable()
        }
    };
    let is_blocked = context.replica().catalog_cache().read().organizations().payment_block(id).is_some();
    if payout.is_ready && (is_blocked || !accepts_charges) {
        context.replica().context().merchants.request_check(id, false);
    }
    Ok(match (payout.is_ready, accepts_charges) {
        (true, true) if is_blocked => PayoutStatus::Restricted,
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
/// because that page accepts bank details. `country` is that of a new account, and defaults to the venues'.
///
/// # Errors
/// `gateway-failed`, or `organization-conflict` if another member connected an account at the same time.
#[compile_once]
pub async fn start_onboarding(
    context: &RequestContext,
    key: Option<RequestKey>,
    id: OrganizationId,
    return_url: &str,
    country: Option<&str>,
) -> Result<String, Problem> {
    let record = load(context, id, Permission::ManagePayouts).await?;
    context.require_capability(Capability::ConnectPayouts, id)?;
    let country = account_country(context, id, country)?;
    confirm(context, key).await?;
    let by = context.account()?;
    let service = context.organizations();
    let (payout, url) =
        open_gateway_form(context, &record, payout_account(context.node(), &record), return_url, country)
            .await?;
    let edit = Edit::PayoutAccount(Some(payout.clone()));
    let detail = describe_edit(&edit);
    let edit = Edit::WithCreator { edit: Box::new(edit), creator: by.account };
    let record = service.changed_record(&service.apply_validated(None, by, id, edit, detail).await?)?;
    if record.payout_account.as_ref().is_none_or(|stored| stored.account != payout.account) {
        return Err(Problem::new(kinds::ORGANIZATION_CONFLICT)
            .detail("another member has just started onboarding; try again to resume it"));
    }
    OwnerNotice::PayoutChanged.send(context.node(), id, &record.version.to_be_bytes()).await;
    Ok(url)
}

/// Starts or resumes the onboarding of another account, and returns the URL of the gateway's page. The current account
/// stays in use until [`check_payouts`] finds the new one ready.
///
/// # Errors
/// If the caller is no owner or lacks the one-time code, the organization has no account, or the gateway fails.
#[compile_once]
pub async fn start_replacement(
    context: &RequestContext,
    key: Option<RequestKey>,
    id: OrganizationId,
    return_url: &str,
    country: Option<&str>,
) -> Result<String, Problem> {
    let record = load(context, id, Permission::ManageTeam).await?;
    context.require_capability(Capability::ConnectPayouts, id)?;
    require_account(context, &record)?;
    let country = account_country(context, id, country)?;
    confirm(context, key).await?;
    let by = context.account()?;
    let service = context.organizations();
    let pending = payout_origin(context.node(), id)
        .replacement
        .and_then(|(payout, owner)| (owner == by.account).then_some(payout));
    let (payout, url) = open_gateway_form(context, &record, pending.as_ref(), return_url, country).await?;
    let detail = format!("replacement payout_account={}", payout.account);
    let edit = Edit::StartPayoutReplacement(payout, by.account);
    let changed = service.changed_record(&service.apply_validated(None, by, id, edit, detail).await?)?;
    OwnerNotice::PayoutChanged.send(context.node(), id, &changed.version.to_be_bytes()).await;
    Ok(url)
}

/// Confirms that the current account is the organization's, and cancels its replacement.
///
/// # Errors
/// If the caller is no owner or lacks the one-time code, or the organization has no account.
#[compile_once]
pub async fn confirm_account(
    context: &RequestContext,
    key: Option<RequestKey>,
    id: OrganizationId,
) -> Result<(), Problem> {
    let record = load(context, id, Permission::ManageTeam).await?;
    let detail = format!("confirmed payout_account={}", require_account(context, &record)?.account);
    confirm(context, key).await?;
    context
        .organizations()
        .apply_validated(key, context.account()?, id, Edit::ConfirmPayoutAccount, detail)
        .await?;
    Ok(())
}

/// Returns the state of the import of fees and payouts, or `None` if the organization has no account to import or the
/// directory does not respond. The caller must have been authorized.
#[compile_once]
pub async fn import_status(node: &dyn NodeServices, record: &Organization) -> Option<PayoutImportStatus> {
    if node.outbox().operator_account_importer() != Some(record.id) {
        payout_account(node, record).filter(|payout| payout.is_ready)?;
    }
    node.outbox().payout_import_status(record.id).await.ok()
}

/// Has the fees and payouts imported soon. If `venue` is set, its journal takes them from now on.
/// `operator_account` starts or stops the import of the operator's account, which only one organization can have.
///
/// # Errors
/// If the caller may not manage payouts, or `unknown-venue` if the organization does not sell at the venue.
/// Only an operator may set `operator_account`.
#[compile_once]
pub async fn request_import(
    context: &RequestContext,
    key: Option<RequestKey>,
    id: OrganizationId,
    venue: Option<VenueId>,
    operator_account: Option<bool>,
) -> Result<(), Problem> {
    load(context, id, Permission::ManagePayouts).await?;
    if let Some(is_on) = operator_account {
        context.require(Role::Operator)?;
        if let Some(other) =
            context.outbox().operator_account_importer().filter(|other| is_on && *other != id)
        {
            let detail = format!("{other} already imports the operator's account");
            return Err(Problem::new(kinds::ORGANIZATION_CONFLICT).detail(detail));
        }
    }
    if let Some(venue) = venue {
        if Books::of_seller(context.replica(), id).venues.iter().all(|listed| listed.id != venue) {
            return Err(Problem::not_found("venue"));
        }
        let edit = Edit::PayoutVenue(venue);
        let detail = format!("payout_venue={venue}");
        context.organizations().apply_validated(key, context.account()?, id, edit, detail).await?;
    }
    if let Some(is_on) = operator_account {
        let edit = Edit::ImportOperatorAccount(is_on);
        let detail = format!("imports_operator_account={is_on}");
        context.organizations().apply_validated(None, context.account()?, id, edit, detail).await?;
    }
    Ok(context.outbox().request_payout_import(id).await?)
}

fn require_account<'r>(
    context: &RequestContext,
    record: &'r Organization,
) -> Result<&'r PayoutAccount, Problem> {
    payout_account(context.node(), record).ok_or_else(|| {
        Problem::new(kinds::ORGANIZATION_CONFLICT).detail("the organization has no payout account")
    })
}

/// Returns the `existing` account or a new one, with the URL of its onboarding page.
async fn open_gateway_form(
    context: &RequestContext,
    record: &Organization,
    existing: Option<&PayoutAccount>,
    return_url: &str,
    country: Option<Country>,
) -> Result<(PayoutAccount, String), Problem> {
    let replica = context.replica();
    let gateway = context.selling().gateway_name();
    if !replica.context().has_gateway() {
        return Err(Problem::new(kinds::NO_PAYMENT_GATEWAY)
            .detail("there is no gateway at which to connect an account"));
    }
    let caller = Box::pin(replica.context().account(replica.id(), context.account()?.account)).await?;
    let email =
        caller.map_or_else(|| record.profile.contact_email.clone(), |caller| caller.email.to_string());
    let account = existing.map(|payout| payout.account.as_str());
    // An expired link also leads to `return_url`, because another link needs another one-time code.
    let onboarding =
        Onboarding { account, organization: record.id, email: &email, return_url, refresh_url: return_url };
    // Storing or removing an account changes the version, so the gateway never returns a former account.
    let options = AccountOptions::new(record.version, country.map(|country| country.code().to_owned()));
    let started = Box::pin(context.outbox().start_onboarding_with(gateway, onboarding, options)).await;
    let (account, url) = started.map_err(|error| onboarding_problem(record.id, error))?;
    let is_ready = existing.is_some_and(|payout| payout.is_ready);
    Ok((PayoutAccount { gateway: gateway.to_owned(), account, is_ready }, url))
}

/// Returns the `chosen` country, or else the one that all of the organization's venues are in.
fn account_country(
    context: &RequestContext,
    id: OrganizationId,
    chosen: Option<&str>,
) -> Result<Option<Country>, Problem> {
    if let Some(code) = chosen.filter(|code| !code.trim().is_empty()) {
        return Country::new(code)
            .filter(|country| country.code() == code)
            .map(Some)
            .ok_or_else(invalid_country);
    }
    let catalog = context.replica().catalog_cache().read();
    let venues = catalog.organization_venues(id);
    let mut countries = venues.filter_map(|venue| Country::new(&venue.facts.country));
    let first = countries.next();
    Ok(first.filter(|first| countries.all(|other| other == *first)))
}

fn invalid_country() -> Problem {
    Problem::invalid("/country", "must be a country code that the gateway supports, such as US")
}

/// Logs the gateway's message, which is meant for the operator and can quote part of the API key.
fn onboarding_problem(organization: OrganizationId, error: GatewayError) -> Problem {
    tracing::warn!(%organization, %error, "failed to start payout onboarding; test the gateway's setup with `marquee payments rehearse`");
    if error.is_country_rejected() {
        invalid_country()
    } else if matches!(error, GatewayError::Refused { .. } | GatewayError::Unauthorized { .. }) {
        Problem::new(kinds::GATEWAY_FAILED)
            .detail("the gateway rejected the onboarding; ask the operator to check the node's log")
    } else {
        error.into()
    }
}

/// Stores an account that has finished onboarding.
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
    announce_account(node, organization, &payout).await;
    Ok(())
}

/// Notifies the owners of a ready account, and registers the domains for its payment wallets.
async fn announce_account(node: &dyn NodeServices, organization: OrganizationId, payout: &PayoutAccount) {
    notify_owners(node, organization, DirectSubject::PayoutConnected(organization), &payout.account).await;
    tracing::info!(%organization, account = %payout.account, "payout account is ready");
    let mut calls = Vec::new();
    for domain in wallet_domains(node) {
        calls.push(node.outbox().register_account_domain(&payout.gateway, &payout.account, domain));
    }
    for error in join_all(calls).await.into_iter().filter_map(Result::err) {
        tracing::warn!(%organization, %error, "failed to register a wallet domain; run `marquee payments domains`");
    }
}

/// Returns the host of an HTTPS URL, or `None` for other schemes.
#[must_use]
pub fn https_host(url: &str) -> Option<String> {
    let uri: Uri = url.parse().ok()?;
    (uri.scheme_str() == Some("https")).then(|| uri.host().map(str::to_owned)).flatten()
}
