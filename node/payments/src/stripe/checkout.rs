//! Stripe Checkout, the hosted payment page for browsers that cannot show the embedded form.
//!
//! A Checkout session creates its payment intent only when the customer pays. It lasts a day unless it is
//! expired, which Marquee does when the order's hold ends. Until then a declined card is not final, because
//! the customer can try another. The adapter therefore uses the session (`cs_…`) as the intent until it is
//! paid, and the session's payment intent (`pi_…`, with `metadata[page]`) afterwards.

use std::sync::atomic::Ordering;

use marquee_texts::{Locale, Texts, closest_tag};
use serde::Deserialize;

use super::{
    PAYMENT_FAILED_MESSAGE, Stripe, error_for_charge, error_for_status, excluded_method_fields,
    wire::{ErrorBody, IntentObject, Metadata, null_as_default},
};
use crate::{
    ChargeRequest, GatewayError, Intent, IntentId, IntentStatus, PurchaseDetails,
    gateway::validate_path_segment,
    http::HttpResponse,
    stripe::amount::{from_stripe, to_stripe},
};

/// The value of `metadata[page]` on an intent created by a Checkout session.
pub(super) const CHECKOUT_MARKER: &str = "checkout";
/// The values of a session's `locale`.
const CHECKOUT_LOCALES: &str = "bg cs da de el en en-GB es es-419 et fi fil fr fr-CA hr hu id it ja ko lt lv ms mt nb nl \
    pl pt pt-BR ro ru sk sl sv th tr vi zh zh-HK zh-TW";

/// A Checkout Session.
#[derive(Debug, Deserialize)]
struct SessionObject {
    id: String,
    amount_total: Option<i64>,
    currency: Option<String>,
    status: Option<String>,
    payment_intent: Option<String>,
    url: Option<String>,
    #[serde(default, deserialize_with = "null_as_default")]
    metadata: Metadata,
}

/// Returns whether the id belongs to a Checkout session.
pub(super) fn is_checkout_session(intent: &IntentId) -> bool {
    intent.as_str().starts_with("cs_")
}

/// Marks the return after paying. A website's return URL already has a query.
fn success_url(return_url: &str) -> String {
    let separator = if return_url.contains('?') { '&' } else { '?' };
    format!("{return_url}{separator}back=yes")
}

impl Stripe {
    /// Creates a session, or returns the one already created with the same key.
    pub(super) async fn create_checkout_session(
        &self,
        request: &ChargeRequest,
        details: Option<&PurchaseDetails>,
        metadata: &str,
    ) -> Result<Intent, GatewayError> {
        let parts = super::metadata::to_fields("payment_intent_data[metadata]", metadata);
        let amount = to_stripe(&request.amount)?.to_string();
        let currency = request.amount.currency.to_ascii_lowercase();
        let name = details.map_or(&request.order, |details| &details.title);
        let description = details.map(describe);
        let fee = self.application_fee(&request.amount)?;
        let come_back = success_url(&request.return_url);
        let mut form = vec![
            ("mode", "payment"),
            ("line_items[0][quantity]", "1"),
            ("line_items[0][price_data][unit_amount]", &amount),
            ("line_items[0][price_data][currency]", &currency),
            ("line_items[0][price_data][product_data][name]", name),
            ("success_url", &come_back),
            ("cancel_url", &request.return_url),
            ("customer_email", &request.email),
            ("metadata[order]", &request.order),
            ("payment_intent_data[metadata][order]", &request.order),
            ("payment_intent_data[metadata][page]", CHECKOUT_MARKER),
        ];
        if let Some(description) = &description {
            form.push(("line_items[0][price_data][product_data][description]", description.as_str()));
        }
        form.extend(details.and_then(|details| stripe_locale(&details.language)).map(|tag| ("locale", tag)));
        form.extend(self.description.as_deref().map(|text| ("payment_intent_data[description]", text)));
        form.extend(excluded_method_fields());
        form.extend(fee.as_deref().map(|fee| ("payment_intent_data[application_fee_amount]", fee)));
        form.extend(parts.iter().map(|(key, value)| (key.as_str(), value.as_str())));
        let answer = self.post_session(&request.key, &form).await?;
        self.session_to_intent(error_for_charge(request, &answer)?.json()?).await
    }

    /// Creates a session with Managed Payments turned off. An account can have it on by default, which makes
    /// Stripe the seller and rejects products without a tax code. The parameter is newer than the pinned API
    /// version, so it is left out once Stripe has rejected it as unknown.
    async fn post_session(&self, key: &str, form: &[(&str, &str)]) -> Result<HttpResponse, GatewayError> {
        const PATH: &str = "/v1/checkout/sessions";
        if !self.lacks_managed_payments.load(Ordering::Relaxed) {
            let mut form = form.to_vec();
            form.push(("managed_payments[enabled]", "false"));
            let answer = self.post(PATH, Some(key), &form).await?;
            let is_unknown = |body: ErrorBody| body.error.is_unknown_parameter("managed_payments");
            if answer.status.is_success() || !answer.json::<ErrorBody>().is_ok_and(is_unknown) {
                return Ok(answer);
            }
            self.lacks_managed_payments.store(true, Ordering::Relaxed);
        }
        // A different body needs its own key. Every node derives the same one, so a retry finds the session.
        let key = format!("{key}-plain");
        self.post(PATH, Some(&key), form).await
    }

    pub(super) async fn fetch_checkout_session(&self, session: &IntentId) -> Result<Intent, GatewayError> {
        let answer =
            self.get(&format!("/v1/checkout/sessions/{}", validate_path_segment(session.as_str())?)).await?;
        self.session_to_intent(error_for_status(&answer)?.json()?).await
    }

    /// Expires a session so that it can no longer be paid. A session that was already paid is returned
    /// unchanged.
    pub(super) async fn expire_checkout(&self, session: &IntentId) -> Result<Intent, GatewayError> {
        let path = format!("/v1/checkout/sessions/{}/expire", validate_path_segment(session.as_str())?);
        let answer = self.post(&path, None, &[]).await?;
        if answer.status.is_success() {
            return self.session_to_intent(answer.json()?).await;
        }
        let refused = answer.json::<ErrorBody>()?.error.into_gateway_error(answer.status);
        if matches!(refused, GatewayError::Refused { .. }) {
            return self.fetch_checkout_session(session).await;
        }
        Err(refused)
    }

    /// Fetches the payment intent of a completed Checkout session. The inner result is `Ok` with the intent
    /// if it succeeded or was canceled. Otherwise it is `Err` with the status to report for the session.
    async fn fetch_session_payment(
        &self,
        payment: &str,
    ) -> Result<Result<Intent, IntentStatus>, GatewayError> {
        let answer = self.get(&format!("/v1/payment_intents/{}", validate_path_segment(payment)?)).await?;
        let object: IntentObject = error_for_status(&answer)?.json()?;
        // The session is complete, so the customer cannot try another payment method.
        let is_over = object.status == "requires_payment_method";
        let intent = Intent::try_from(object)?;
        Ok(match intent.status {
            IntentStatus::Succeeded | IntentStatus::Canceled => Ok(intent),
            _ if is_over => Err(IntentStatus::Failed {
                code: "payment_failed".to_owned(),
                message: PAYMENT_FAILED_MESSAGE.to_owned(),
            }),
            IntentStatus::Processing | IntentStatus::RequiresAction { .. } | IntentStatus::Failed { .. } => {
                Err(IntentStatus::Processing)
            }
        })
    }

    async fn session_to_intent(&self, session: SessionObject) -> Result<Intent, GatewayError> {
        let status = match (session.status.as_deref(), session.payment_intent, session.url) {
            (Some("complete"), Some(payment), _) => match self.fetch_session_payment(&payment).await? {
                Ok(intent) => return Ok(intent),
                Err(status) => status,
            },
            (Some("expired"), _, _) => IntentStatus::Canceled,
            (Some("open"), _, Some(url)) => IntentStatus::RequiresAction { url },
            (status, _, _) => {
                let reason =
                    format!("a Checkout session with status {status:?} lacks the fields for that status");
                return Err(GatewayError::unknown(reason));
            }
        };
        let (Some(order), Some(amount), Some(currency)) =
            (session.metadata.order, session.amount_total, session.currency)
        else {
            return Err(GatewayError::refused(
                "not_ours",
                format!("{} is not a Checkout session created by Marquee", session.id),
            ));
        };
        Ok(Intent { id: IntentId::new(session.id), order, amount: from_stripe(amount, &currency), status })
    }
}

/// Returns the line below the event's title: the start of the performance and the booking number.
fn describe(details: &PurchaseDetails) -> String {
    // A retry must send the same text from any node and at any time. The built-in texts do not depend on the node, and
    // with 1970 as the current time, the text always includes the year.
    let texts = Texts::for_locale(Locale::closest_built_in(&details.language));
    let start = texts.format_time(details.starts_at_ms, &details.zone, 0);
    format!("{} · {}", start.text, details.booking_number)
}

/// Returns Checkout's `locale` for a language tag. Stripe rejects one that it does not offer, and without any it uses
/// the browser's.
fn stripe_locale(tag: &str) -> Option<&'static str> {
    closest_tag(tag, CHECKOUT_LOCALES.split(' '))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_success_url_keeps_a_websites_query() {
        let url = success_url("https://cinema.example/?booking=ord_1");
        assert_eq!(url, "https://cinema.example/?booking=ord_1&back=yes");
    }

    #[test]
    fn only_a_locale_that_stripe_offers_is_sent() {
        let locales = ["fr", "pt-BR", "de-CH", "cy", ""].map(stripe_locale);
        assert_eq!(locales, [Some("fr"), Some("pt-BR"), Some("de"), None, None]);
        let locales = ["zh-Hant", "zh-Hans", "pt-PT", "es-MX", "no"].map(stripe_locale);
        assert_eq!(locales, ["zh-TW", "zh", "pt", "es-419", "nb"].map(Some));
    }
}
