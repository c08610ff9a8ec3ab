//! Tests an account by creating a payment intent without a payment method, and canceling it. The intent names no
//! order, so webhooks and reconciliation ignore it.

use axum::http::StatusCode;
use serde_json::Value;

use super::wire::ErrorBody;
use super::{Stripe, amount, excluded_method_fields};
use crate::accounts::{CHARGES_DISABLED, FEE_UNSUPPORTED};
use crate::gateway::validate_path_segment;
use crate::{GatewayError, Money};

/// The countries where Stripe has been reported to reject the fee of a foreign platform. The list only selects the
/// accounts to test before their first sale; Stripe's response decides.
const FEE_RESTRICTED_COUNTRIES: [&str; 6] = ["BR", "IN", "MX", "MY", "SG", "TH"];

/// Returns the error code for a fault of the account that Stripe names only in its message.
pub(super) fn account_fault(message: &str) -> Option<&'static str> {
    if message.contains("support application fees") {
        Some(FEE_UNSUPPORTED)
    } else {
        message.contains("cannot currently make").then_some(CHARGES_DISABLED)
    }
}

impl Stripe {
    pub(super) async fn probe(&self, total: Money, is_suspect: bool) -> Result<(), GatewayError> {
        // An amount that Stripe cannot represent says nothing about the account.
        let (Ok(units), Ok(fee)) = (amount::to_stripe(&total), self.application_fee(&total)) else {
            return Ok(());
        };
        if !is_suspect && !self.has_restricted_fee().await? {
            return Ok(());
        }
        // Test mode accepts charges on an account that was never activated.
        if self.is_live && self.scope.is_none() {
            let account: Value = self.get("/v1/account").await?.json()?;
            if account["charges_enabled"].as_bool() == Some(false) {
                return Err(GatewayError::refused(CHARGES_DISABLED, "charges are disabled on the account"));
            }
        }
        let units = units.to_string();
        let currency = total.currency.to_ascii_lowercase();
        let mut form = vec![
            ("amount", units.as_str()),
            ("currency", currency.as_str()),
            ("automatic_payment_methods[enabled]", "true"),
            ("description", "Marquee account check"),
        ];
        form.extend(excluded_method_fields());
        form.extend(fee.as_deref().map(|fee| ("application_fee_amount", fee)));
        let response = self.post("/v1/payment_intents", None, &form).await?;
        if response.status.is_success() {
            let intent: Value = response.json()?;
            if let Ok(id) = validate_path_segment(intent["id"].as_str().unwrap_or_default()) {
                // If this fails, nobody has the client secret that is needed to pay the intent.
                _ = self.post(&format!("/v1/payment_intents/{id}/cancel"), None, &[]).await;
            }
            return Ok(());
        }
        let error = response.json::<ErrorBody>()?.error;
        let code = error.code();
        let message = error.message();
        if response.status != StatusCode::BAD_REQUEST {
            Err(GatewayError::unknown(format!("status {} ({code})", response.status)))
        } else if code.starts_with("amount_too_") {
            Ok(())
        } else if let Some(fault) = account_fault(&message) {
            Err(GatewayError::refused(fault, message))
        } else {
            Err(GatewayError::Refused { code, message })
        }
    }

    async fn has_restricted_fee(&self) -> Result<bool, GatewayError> {
        let Some(scope) = self.scope.as_ref().filter(|scope| scope.fee_minor > 0) else { return Ok(false) };
        let path = format!("/v1/accounts/{}", validate_path_segment(&scope.account)?);
        let operator = Self { scope: None, ..self.clone() };
        let account: Value = operator.get(&path).await?.json()?;
        Ok(account["country"].as_str().is_some_and(|country| FEE_RESTRICTED_COUNTRIES.contains(&country)))
    }
}
