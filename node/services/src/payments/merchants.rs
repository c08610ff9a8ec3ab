//! Selects the gateway account for each call, and checks that an event comes from its order's account.
//!
//! A seller can write any metadata in its own account. An order id in a payment or refund therefore proves nothing
//! until the account matches the one that the order stores.

use std::collections::BTreeMap;
use std::sync::Arc;

use marquee_cluster::replica::Failure;
use marquee_compile_once::compile_once;
use marquee_ledger::payments::connected_charge::ConnectedCharge;
use marquee_ledger::{OrderId, OrganizationId, PerformanceId};
use marquee_payments::{
    AccountOptions, AccountRequest, AccountScope, DomainStatus, FailureOutcome, GatewayError,
    OnboardingRequest, PaymentGateway,
};
use marquee_state::organizations::{Organization, PayoutAccount};

use crate::organizations::payouts::payment_blocks;
use crate::outbox::Outbox;
use crate::payments::payouts;

/// The error code for a gateway that this node has no client for.
pub(crate) const GATEWAY_UNKNOWN: &str = "gateway_unknown";

/// An account at a gateway.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Merchant<'a> {
    pub(crate) gateway: &'a str,
    /// The connected account, or `None` for the operator's.
    pub(crate) account: Option<&'a str>,
}

impl<'a> Merchant<'a> {
    pub(crate) const fn operator(gateway: &'a str) -> Self {
        Self { gateway, account: None }
    }
}

/// The parameters of [`Outbox::start_onboarding`].
pub struct Onboarding<'a> {
    /// The account that the organization already has, if any.
    pub account: Option<&'a str>,
    /// The seller.
    pub organization: OrganizationId,
    /// The e-mail address that the gateway suggests for a new account.
    pub email: &'a str,
    /// The absolute URL to which the seller returns, whether or not onboarding is complete.
    pub return_url: &'a str,
    /// The absolute URL to which an expired link redirects. It should start onboarding again.
    pub refresh_url: &'a str,
}

impl Outbox {
    /// Creates a connected account unless there is one, and returns its id and the URL of its onboarding page.
    ///
    /// # Errors
    /// If the gateway is not configured, rejects a request or does not respond. The call is safe to repeat.
    #[compile_once]
    pub async fn start_onboarding(
        &self,
        gateway: &str,
        onboarding: Onboarding<'_>,
    ) -> Result<(String, String), GatewayError> {
        self.start_onboarding_with(gateway, onboarding, AccountOptions::default()).await
    }

    pub(crate) async fn start_onboarding_with(
        &self,
        gateway: &str,
        onboarding: Onboarding<'_>,
        options: AccountOptions,
    ) -> Result<(String, String), GatewayError> {
        let client = self.require_client(Merchant::operator(gateway))?;
        let account = match onboarding.account {
            Some(account) => account.to_owned(),
            None => {
                let organization = onboarding.organization.to_string();
                let email = onboarding.email.to_owned();
                client.create_account_with(AccountRequest { organization, email }, options).await?.id
            }
        };
        let request = OnboardingRequest {
            account: account.clone(),
            return_url: onboarding.return_url.to_owned(),
            refresh_url: onboarding.refresh_url.to_owned(),
        };
        Ok((account, client.onboarding_link(request).await?))
    }

    /// Returns whether a connected account has completed onboarding and accepts charges.
    ///
    /// # Errors
    /// If the gateway is not configured, rejects the request or does not respond.
    pub(crate) async fn is_account_ready(&self, gateway: &str, account: &str) -> Result<bool, GatewayError> {
        let client = self.require_client(Merchant::operator(gateway))?;
        Ok(client.account(account.to_owned()).await?.is_ready)
    }

    /// Registers a domain with a gateway, so that payment wallets are offered on it. Each connected account needs
    /// its own registration, and a wallet is reported as unavailable if any account lacks it.
    ///
    /// # Errors
    /// If the gateway is not configured, or fails for the operator's account.
    #[compile_once]
    pub async fn register_domain(&self, gateway: &str, domain: String) -> Result<DomainStatus, GatewayError> {
        let client = self.require_client(Merchant::operator(gateway))?;
        let mut status = client.register_domain(domain.clone()).await?;
        for (_organization, PayoutAccount { account, is_ready, .. }) in self.payout_accounts(gateway) {
            if !is_ready {
                continue;
            }
            let registered = self.register_account_domain(gateway, &account, domain.clone()).await;
            for (name, state) in status.wallets.iter_mut().filter(|(_name, state)| state.is_ok()) {
                let problem = match &registered {
                    Ok(found) => found
                        .wallets
                        .iter()
                        .find(|wallet| wallet.0 == *name)
                        .and_then(|wallet| wallet.1.clone().err()),
                    Err(error) => Some(error.to_string()),
                };
                *state = problem.map_or(Ok(()), |problem| Err(format!("{account}: {problem}")));
            }
        }
        Ok(status)
    }

    /// Like [`register_domain`](Self::register_domain), for one connected account.
    ///
    /// # Errors
    /// If the gateway is not configured, rejects the request or does not respond.
    pub(crate) async fn register_account_domain(
        &self,
        gateway: &str,
        account: &str,
        domain: String,
    ) -> Result<DomainStatus, GatewayError> {
        let client = self.require_client(Merchant { gateway, account: Some(account) })?;
        client.register_domain(domain).await
    }

    /// Returns the client for lookups in an account, or `None` if the gateway is not configured.
    pub(crate) fn client(&self, merchant: Merchant<'_>) -> Option<Arc<dyn PaymentGateway>> {
        self.client_with_fee(merchant, 0)
    }

    /// Returns the client that charges and refunds on the account that an order stores.
    pub(crate) fn order_client(
        &self,
        gateway: &str,
        connected: Option<&ConnectedCharge>,
    ) -> Option<Arc<dyn PaymentGateway>> {
        let account = connected.map(|connected| connected.account.as_str());
        self.client_with_fee(Merchant { gateway, account }, connected.map_or(0, |connected| connected.fee))
    }

    pub(super) fn client_with_fee(
        &self,
        merchant: Merchant<'_>,
        fee_minor: i64,
    ) -> Option<Arc<dyn PaymentGateway>> {
        let providers = self.0.providers.load();
        let name = merchant.gateway;
        let gateway = providers.gateways.get(name).or_else(|| providers.former_gateways.get(name))?;
        match merchant.account {
            Some(account) => gateway.for_account(AccountScope { account: account.to_owned(), fee_minor }),
            None => Some(Arc::clone(gateway)),
        }
    }

    pub(crate) fn require_client(
        &self,
        merchant: Merchant<'_>,
    ) -> Result<Arc<dyn PaymentGateway>, GatewayError> {
        self.client(merchant).ok_or_else(|| unknown_gateway(merchant.gateway))
    }

    /// Returns the organizations' accounts at a gateway, ordered by organization id.
    pub(super) fn payout_accounts(&self, gateway: &str) -> Vec<(OrganizationId, PayoutAccount)> {
        let catalog = self.0.replica.catalog_cache().read();
        let of_gateway = |organization: &Arc<Organization>| {
            let payout = organization.payout_account.as_ref().filter(|payout| payout.gateway == gateway)?;
            Some((organization.id, payout.clone()))
        };
        catalog.organizations().all().filter_map(of_gateway).collect()
    }

    /// Returns whether new orders for the performance are charged on the merchant's account.
    pub(super) fn sells_performance(&self, merchant: Merchant<'_>, performance: PerformanceId) -> bool {
        payouts::seller_of(&self.0.replica, performance).is_some_and(|seller| {
            seller.as_deref().and_then(|seller| payouts::ready_account(seller, merchant.gateway))
                == merchant.account
        })
    }

    /// Returns whether an organization's new orders are charged on this connected account.
    #[must_use]
    pub fn is_account_linked(&self, gateway: &str, account: &str) -> bool {
        self.payout_accounts(gateway).iter().any(|(_id, payout)| payout.is_ready && payout.account == account)
    }

    /// Lists the connected accounts that are not [linked](Self::is_account_linked), each with the organization that it
    /// was created for. A rollback may have lost the link, or the organization may have replaced the account.
    pub(super) async fn unlinked_accounts(
        &self,
        gateway: &str,
    ) -> Result<BTreeMap<String, String>, GatewayError> {
        let client = self.require_client(Merchant::operator(gateway))?;
        let mut accounts = BTreeMap::new();
        let mut after = None;
        loop {
            let page = client.connected_accounts(after).await?;
            accounts.extend(
                page.accounts
                    .into_iter()
                    .filter_map(|(account, organization)| Some((account.id, organization?))),
            );
            after = page.next;
            if after.is_none() {
                break;
            }
        }
        for (_id, payout) in self.payout_accounts(gateway) {
            if payout.is_ready {
                accounts.remove(&payout.account);
            }
        }
        Ok(accounts)
    }

    /// Returns whether the account is the operator's, or is or was that of the performance's seller.
    pub(crate) async fn may_have_sold(
        &self,
        merchant: Merchant<'_>,
        performance: PerformanceId,
    ) -> Result<bool, GatewayError> {
        let Some(account) = merchant.account else { return Ok(true) };
        if self.is_account_linked(merchant.gateway, account) {
            return Ok(self.sells_performance(merchant, performance));
        }
        // An organization has no record before its first change, which may have been the lost link.
        let Some(seller) = self.seller_id(performance) else {
            return Ok(false);
        };
        let accounts = self.unlinked_accounts(merchant.gateway).await?;
        Ok(accounts.get(account) == Some(&seller.to_string()))
    }

    pub(crate) fn seller_id(&self, performance: PerformanceId) -> Option<OrganizationId> {
        payment_blocks::seller_id(&self.0.replica.catalog_cache().read(), performance)
    }

    /// Returns whether the merchant's events count for an order. The operator's events about an unknown order are left
    /// to the ledger.
    pub(super) async fn is_merchant_of(&self, merchant: Merchant<'_>, id: OrderId) -> Result<bool, Failure> {
        // An order's account never changes, so any copy of the order will do.
        let mut order = self.0.replica.snapshot().and_then(|state| Ok(state.ledger()?.order(id)?))?;
        if order.is_none() {
            order = Box::pin(self.fetch_order(id)).await?;
        }
        let is_merchant = order.as_ref().and_then(|order| order.choice.account()) == merchant.account;
        if !is_merchant {
            tracing::warn!(order = %id, account = ?merchant.account, "ignoring a gateway event: its account has no such order");
        }
        Ok(is_merchant)
    }
}

pub(crate) fn unknown_gateway(name: &str) -> GatewayError {
    let message = if name == marquee_config::NO_GATEWAY {
        "this installation has no payment gateway".to_owned()
    } else {
        format!("the gateway {name} is not configured")
    };
    GatewayError::Refused { code: GATEWAY_UNKNOWN.to_owned(), message }
}

/// Returns whether the gateway does not know the object or the kind of lookup. An inaccessible account proves neither.
pub(crate) fn is_unknown_to_gateway(error: &GatewayError) -> bool {
    error.outcome() == FailureOutcome::Refused && !error.is_account_unavailable()
}
