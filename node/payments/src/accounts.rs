//! Connected accounts: sellers' own gateway accounts, on which the operator's key makes charges.

use crate::stripe::PAYMENT_FAILED_MESSAGE;
use crate::{GatewayError, GatewayEvent};

/// The error code for a connected account that does not exist or has revoked the operator's access.
pub(super) const ACCOUNT_INVALID: &str = "account_invalid";
/// The error code for an API key that lacks a permission for refunds or connected accounts.
pub(super) const PERMISSION_DENIED: &str = "permission_denied";
/// The error code for an account that accepts no charges.
pub(super) const CHARGES_DISABLED: &str = "account_not_ready";
/// The error code for a platform fee that the gateway does not allow.
pub(super) const FEE_UNSUPPORTED: &str = "fee_unsupported";

/// The parameters of [`PaymentGateway::for_account`](crate::PaymentGateway::for_account).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AccountScope {
    /// The gateway's id for the connected account.
    pub account: String,
    /// The operator's fee on the payment, in minor units. A charge collects it, and a refund returns it pro rata.
    pub fee_minor: i64,
}

/// The parameters of [`PaymentGateway::create_account`](crate::PaymentGateway::create_account).
#[derive(Clone, PartialEq, Eq)]
pub struct AccountRequest {
    /// The id of the seller's organization.
    pub organization: String,
    /// The e-mail address that onboarding suggests.
    pub email: String,
}

impl AccountRequest {
    pub(super) fn idempotency_key(&self, options: &AccountOptions) -> String {
        let hash = data_encoding::HEXLOWER.encode(&blake3::hash(self.email.as_bytes()).as_bytes()[..8]);
        match options.generation {
            0 => format!("account-{}-{hash}", self.organization),
            generation => format!("account-{}-{hash}-{generation}", self.organization),
        }
    }
}

/// The further parameters of [`PaymentGateway::create_account_with`](crate::PaymentGateway::create_account_with).
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct AccountOptions {
    /// Distinguishes a seller's successive accounts. A retry must pass the same number.
    pub generation: u64,
    /// The seller's ISO 3166-1 alpha-2 country code, for a gateway whose onboarding page does not ask for it.
    pub country: Option<String>,
}

impl AccountOptions {
    /// Creates the options for one account.
    pub const fn new(generation: u64, country: Option<String>) -> Self {
        Self { generation, country }
    }
}

/// The parameters of [`PaymentGateway::onboarding_link`](crate::PaymentGateway::onboarding_link).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OnboardingRequest {
    /// The gateway's id for the connected account.
    pub account: String,
    /// The absolute URL to which the seller returns, whether or not onboarding is complete.
    pub return_url: String,
    /// The absolute URL to which an expired or used link redirects. It should create another link.
    pub refresh_url: String,
}

/// The state of a connected account.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConnectedAccount {
    /// The gateway's id.
    pub id: String,
    /// Whether onboarding is complete and the account accepts charges.
    pub is_ready: bool,
}

/// One page of the operator's connected accounts.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct AccountPage {
    /// Each account with the organization id in its metadata, or `None` if it has none. An organization can have several
    /// accounts, and the id can be that of another cluster.
    pub accounts: Vec<(ConnectedAccount, Option<String>)>,
    /// The cursor of the next page; `None` on the last page.
    pub next: Option<String>,
}

impl AccountPage {
    pub(super) fn new(accounts: Vec<(ConnectedAccount, Option<String>)>, has_more: bool) -> Self {
        let next =
            accounts.last().filter(|_last| has_more).map(|(account, _organization)| account.id.clone());
        Self { accounts, next }
    }
}

/// The verified contents of a webhook request.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct WebhookDelivery {
    /// Each event with its connected account, or with `None` for the operator's account. A seller controls the
    /// metadata in its account, so an event counts only for an order that was placed on the same account.
    pub events: Vec<(Option<String>, GatewayEvent)>,
    /// The connected accounts that changed, with their state at the time of the change.
    pub accounts: Vec<ConnectedAccount>,
}

impl WebhookDelivery {
    pub(super) fn into_operator_events(self) -> Vec<GatewayEvent> {
        self.events.into_iter().filter_map(|(account, event)| account.is_none().then_some(event)).collect()
    }
}

impl GatewayError {
    /// Returns whether the connected account does not exist or has revoked the operator's access.
    pub fn is_account_unavailable(&self) -> bool {
        matches!(self, Self::Refused { code, .. } if code == ACCOUNT_INVALID)
    }

    /// Returns whether the API key lacks a permission for refunds or connected accounts. The call works once the
    /// operator grants it.
    pub fn is_permission_denied(&self) -> bool {
        matches!(self, Self::Refused { code, .. } if code == PERMISSION_DENIED)
    }

    /// Returns whether an account was not created because its country is missing or unsupported.
    pub fn is_country_rejected(&self) -> bool {
        matches!(self, Self::Refused { code, .. } if code.contains("country") || code.starts_with("cross_border"))
    }

    /// Returns whether the account accepts no charges at all.
    pub fn is_account_disabled(&self) -> bool {
        matches!(self, Self::Refused { code, .. } if code == CHARGES_DISABLED || code == "testmode_charges_only")
    }

    /// Returns whether a charge or [probe](crate::PaymentGateway::probe_charge) was rejected because of the platform
    /// fee.
    pub fn is_fee_unsupported(&self) -> bool {
        matches!(self, Self::Refused { code, .. } if code == FEE_UNSUPPORTED)
    }

    /// Returns whether a charge was rejected for a reason other than a decline. An unknown token counts, because a
    /// wrong publishable key causes it too.
    pub fn may_be_merchant_fault(&self) -> bool {
        self.is_account_unavailable()
            || self.is_permission_denied()
            || self.is_account_disabled()
            || self.is_fee_unsupported()
            || matches!(self, Self::Refused { message, .. } if message == PAYMENT_FAILED_MESSAGE)
    }

    pub(super) fn no_connected_accounts() -> Self {
        Self::refused("not_offered", "this gateway has no connected accounts")
    }
}
