//! Stripe Connect, with direct charges: <https://docs.stripe.com/connect/direct-charges>.
//!
//! A connected account has the full Stripe dashboard, pays Stripe's fees, and is not the operator's liability. Calls on
//! its behalf use the operator's key and the header `Stripe-Account`.

use axum::http::{HeaderMap, StatusCode};
use form_urlencoded::Serializer;
use jiff::Timestamp;
use marquee_outbound::{Secret, WebhookError};
use serde::Deserialize;
use serde_json::Value;

use super::webhook::{self, Event, EventError};
use super::wire::ErrorBody;
use super::{Stripe, amount, error_for_status};
use crate::accounts::{ACCOUNT_INVALID, PERMISSION_DENIED};
use crate::gateway::validate_path_segment;
use crate::http::HttpResponse;
use crate::{AccountPage, ConnectedAccount, GatewayError, Money, WebhookDelivery};

/// Accounts are large objects, and a page must fit the limit on a response's size.
const ACCOUNTS_PAGE_SIZE: &str = "25";

/// An Account. A new v2 Account lacks both flags, so it reads as not ready.
#[derive(Deserialize)]
pub(super) struct AccountObject {
    id: String,
    #[serde(default)]
    charges_enabled: bool,
    #[serde(default)]
    details_submitted: bool,
    #[serde(default)]
    metadata: Value,
}

/// A page of Accounts.
#[derive(Deserialize)]
struct AccountList {
    data: Vec<AccountObject>,
    has_more: bool,
}

impl From<AccountObject> for ConnectedAccount {
    fn from(object: AccountObject) -> Self {
        Self { id: object.id, is_ready: object.charges_enabled && object.details_submitted }
    }
}

/// The fields of an Event that identify its source.
#[derive(Deserialize)]
struct EventSource {
    object: Option<String>,
    #[serde(rename = "type")]
    kind: String,
    account: Option<String>,
    livemode: Option<bool>,
}

impl Stripe {
    /// Also accepts webhooks with the signing secret of the endpoint for connected accounts.
    #[must_use]
    pub fn with_connect_webhook_secret(self, secret: Secret) -> Self {
        Self { connect_webhook_secret: Some(secret), ..self }
    }

    pub(super) async fn fetch_account(&self, account: String) -> Result<ConnectedAccount, GatewayError> {
        let answer = self.get(&format!("/v1/accounts/{}", validate_path_segment(&account)?)).await?;
        Ok(error_for_status(reject_forbidden(&answer)?)?.json::<AccountObject>()?.into())
    }

    pub(super) async fn list_accounts(&self, after: Option<String>) -> Result<AccountPage, GatewayError> {
        let query = Serializer::new(String::new())
            .append_pair("limit", ACCOUNTS_PAGE_SIZE)
            .extend_pairs(after.iter().map(|last| ("starting_after", last.as_str())))
            .finish();
        let response = self.get(&format!("/v1/accounts?{query}")).await?;
        let AccountList { data, has_more } = error_for_status(reject_forbidden(&response)?)?.json()?;
        let accounts = data.into_iter().map(|object| {
            let organization = object.metadata["organization"].as_str().map(str::to_owned);
            (object.into(), organization)
        });
        Ok(AccountPage::new(accounts.collect(), has_more))
    }

    /// Returns the operator's fee in Stripe's units, or `None` if there is none. Stripe requires a positive amount.
    pub(super) fn application_fee(&self, total: &Money) -> Result<Option<String>, GatewayError> {
        let Some(minor) = self.fee_minor() else { return Ok(None) };
        Ok(Some(amount::to_stripe(&Money { minor, currency: total.currency.clone() })?.to_string()))
    }

    pub(super) fn fee_minor(&self) -> Option<i64> {
        self.scope.as_ref().map(|scope| scope.fee_minor).filter(|fee| *fee > 0)
    }

    pub(super) fn read_delivery(
        &self,
        headers: &HeaderMap,
        body: &[u8],
        now: Timestamp,
    ) -> Result<WebhookDelivery, WebhookError> {
        let is_connect_endpoint =
            match (webhook::verify(&self.webhook_secret, headers, body, now), &self.connect_webhook_secret) {
                (Err(WebhookError::Forged), Some(secret)) => {
                    webhook::verify(secret, headers, body, now).map(|()| true)?
                }
                (verified, _) => verified.map(|()| false)?,
            };
        let EventSource { object, kind, account, livemode } =
            serde_json::from_slice(body).map_err(WebhookError::Malformed)?;
        let mut delivery = WebhookDelivery::default();
        // Stripe sends its ping as a thin event to every kind of endpoint.
        if kind == "v2.core.event_destination.ping" {
            return Ok(delivery);
        }
        if object.as_deref() == Some("v2.core.event") {
            let reason = format!("the thin event {kind} does not include its object");
            return Err(WebhookError::Malformed(serde::de::Error::custom(reason)));
        }
        // A live Connect endpoint also receives the accounts' test events: <https://docs.stripe.com/connect/webhooks>.
        if (self.is_live && livemode == Some(false)) || (is_connect_endpoint && account.is_none()) {
            return Ok(delivery);
        }
        if kind == "account.updated" && account.is_some() {
            let event: Event<AccountObject> =
                serde_json::from_slice(body).map_err(WebhookError::Malformed)?;
            delivery.accounts.push(event.data.object.into());
            return Ok(delivery);
        }
        if kind == "account.application.deauthorized" {
            delivery.accounts.extend(account.map(|id| ConnectedAccount { id, is_ready: false }));
            return Ok(delivery);
        }
        match webhook::parse_event(body) {
            Ok(event) => delivery.events.extend(event.map(|event| (account, event))),
            Err(EventError::Malformed(error)) => return Err(WebhookError::Malformed(error)),
            // A redelivery would have the same status. It has been logged, and reconciliation lists the event.
            Err(EventError::UnknownStatus(_)) => {}
        }
        Ok(delivery)
    }
}

/// Returns whether the key lacks a permission, or access to the connected account.
pub(super) fn is_forbidden(answer: &HttpResponse) -> bool {
    let is_invalid = |body: ErrorBody| body.error.code() == ACCOUNT_INVALID;
    answer.status == StatusCode::FORBIDDEN
        || (answer.status.is_client_error() && answer.json::<ErrorBody>().is_ok_and(is_invalid))
}

/// Fails if Stripe denies access to a connected account. Unlike a rejected API key, this leaves other calls working,
/// so it must not open the circuit breaker.
pub(super) fn reject_forbidden(answer: &HttpResponse) -> Result<&HttpResponse, GatewayError> {
    if is_forbidden(answer)
        && let Ok(ErrorBody { error }) = answer.json::<ErrorBody>()
    {
        // Stripe's message quotes part of the key, and a buyer may see this error.
        let code = if error.code() == ACCOUNT_INVALID { ACCOUNT_INVALID } else { PERMISSION_DENIED };
        return Err(GatewayError::refused(code, "The seller's Stripe account is not accessible."));
    }
    Ok(answer)
}
