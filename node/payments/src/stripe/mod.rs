//! The adapter for Stripe's Payment Intents and Refunds APIs, over HTTPS with form-encoded bodies.
//!
//! **This adapter has not been run against the live service.** It is tested against a local server that
//! replays requests and responses modeled on Stripe's public API reference. Run a [`Rehearsal`] before
//! using it for real payments.
//!
//! The trait maps to Stripe as follows:
//!
//! | Marquee | Stripe |
//! |---|---|
//! | form | Stripe.js with the Payment Element, which returns a confirmation token; needs a publishable key |
//! | charge | `POST /v1/payment_intents` with `confirm=true`, automatic payment methods and the order in `metadata[order]` |
//! | charge by [`HOSTED_PAGE_METHOD`] | `POST /v1/checkout/sessions`: see `checkout` |
//! | `Processing` | `processing`, `requires_confirmation`, `requires_capture`, `requires_payment_method` before any attempt, and `requires_action` while an app approval is awaited |
//! | `RequiresAction` | `requires_action` with a redirect or hosted instructions |
//! | `Failed` | `requires_payment_method` after an attempt (`last_payment_error`), a 402 with its intent, and a `requires_action` that needs Stripe.js |
//! | `Succeeded`, `Canceled` | `succeeded`, `canceled` |
//! | find | `GET /v1/payment_intents/search`, which lags by up to a minute, or longer in an outage |
//! | refund | `POST /v1/refunds` with `metadata[order]`, `[key]` and `[reason]`; `requires_action` is `Pending`, `canceled` is `Failed` |
//! | metadata | `metadata[recovery_0]` and following: see `metadata` |
//! | find a refund | `GET /v1/refunds` of the intent, by `metadata[key]` |
//! | refund history | `GET /v1/refunds` of the intent, and `/v1/balance_transactions` for the time of a failure |
//! | settlement | `GET /v1/payment_intents`, `/v1/refunds` and `/v1/disputes` by creation time: see `history` |
//! | connected accounts | the same calls with `Stripe-Account`: see `connect` and `onboarding` |
//!
//! Cards, wallets and instant bank payments are offered as enabled in the Stripe account. Methods that settle
//! days later, such as vouchers and direct debits, are excluded (see `methods`), because seats cannot be held
//! that long. A bank that authenticates its customer does so on its own page.
//!
//! In Marquee `Failed` is final, and a new attempt is a new charge with a new key. At Stripe, anyone with the
//! intent's client secret could still pay it. Only the customer sees that secret, in the URL that their bank
//! redirects to. If money arrives that way, the ledger books or refunds it.
//!
//! **Idempotency keys.** Stripe keeps a key for at least 24 hours together with the first response, *even a
//! 500*. A retry therefore returns the intent's original state; call [`intent`](PaymentGateway::intent) for
//! the current one. A retry after a 500 remains [`FailureOutcome::Unknown`](super::FailureOutcome::Unknown) until a
//! webhook or `find` reveals the outcome. After the key expires, a retry creates a second charge or refund, so a late
//! retry must search first.
//!
//! **Amounts.** Stripe uses ISO 4217 minor units with some exceptions; see `amount`.
//!
//! **Webhooks.** The endpoint must send snapshot events; `webhook` lists their types. Other types are verified and
//! ignored, as are the account's intents that have no Marquee order. `endpoints` creates such an endpoint.
//!
//! **Permissions.** Every request needs a probe in `permissions`.

mod amount;
mod balance;
mod checkout;
mod connect;
mod endpoints;
mod history;
mod metadata;
mod methods;
mod onboarding;
mod permissions;
mod probe;
mod refunds;
mod rehearsal;
mod webhook;
mod wire;

pub use amount::{amount_step, check_price, minimum_charge};
pub use endpoints::{CreatedEndpoint, EndpointKind, ListedEndpoint};
pub use permissions::KeyCheck;
pub use rehearsal::{Rehearsal, RehearsalStep};

#[cfg(test)]
mod tests;

use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use axum::http::{HeaderMap, HeaderValue, Method, Request, StatusCode, header};
use bytes::Bytes;
use form_urlencoded::Serializer;
use http_body_util::Full;
use jiff::Timestamp;
use marquee_config::Payments;
use marquee_outbound::{Secret, WebhookError};
use marquee_retry::Backoff;
use parking_lot::Mutex;

use self::wire::{
    DisputeObject, DomainObject, ErrorBody, EventList, IntentObject, RefundList, RefundObject, SearchResult,
};
use super::gateway::validate_path_segment;
use super::http::{HttpClient, HttpResponse, bearer_header, parse_base_url};
use super::{
    AccountOptions, AccountPage, AccountRequest, AccountScope, BalancePage, ChargeRequest, ConnectedAccount,
    DatedEventPage, Dispute, DisputeId, DomainStatus, EventId, EventPage, FormCspSources, GatewayError,
    GatewayEvent, GatewayFuture, HOSTED_PAGE_METHOD, Intent, IntentId, IntentStatus, InvalidOptions, Money,
    OnboardingRequest, PaymentForm, PaymentGateway, PaymentRecord, PollSubject, PurchaseDetails, Refund,
    RefundId, RefundRequest, WebhookDelivery,
};

/// The API version that the adapter targets. It is the first in which payment methods can be excluded in
/// every flow:
/// <https://docs.stripe.com/changelog/clover/2025-09-30/exclude-payment-methods-checkout-sessions>.
const API_VERSION: HeaderValue = HeaderValue::from_static("2025-09-30.clover");
/// The API version for paths below `/v2/`, because [`API_VERSION`] has no Accounts v2.
const API_VERSION_V2: HeaderValue = HeaderValue::from_static("2026-12-16.endive");
/// The Stripe.js release that matches the API version.
const STRIPE_JS_URL: &str = "https://js.stripe.com/clover/stripe.js";
/// The hosts of Link, Stripe's wallet, in content security policy syntax.
const LINK_SOURCES: &str = "https://link.com https://*.link.com";
/// The delays between polls of a pending refund. The first ones serve deployments without webhooks.
const REFUND_POLL_DELAYS: &[Duration] = &[
    Duration::from_secs(10),
    Duration::from_secs(60),
    Duration::from_secs(10 * 60),
    Duration::from_secs(60 * 60),
];
/// The message for the buyer if Stripe provides no suitable one.
pub(crate) const PAYMENT_FAILED_MESSAGE: &str = "The payment did not work.";
/// The error code for an idempotency key that was first used with other parameters.
const KEY_REUSED: &str = "idempotency_key_reused";
/// The prefix of a confirmation token.
const CONFIRMATION_TOKEN_PREFIX: &str = "ctoken_";
/// The assumed search lag. It is normally under a minute, but longer in an outage:
/// <https://docs.stripe.com/search#data-freshness>.
const SEARCH_LAG: Duration = Duration::from_secs(60 * 60);
/// The events that report the status of a refund or dispute.
const REVERSAL_EVENTS: &[&str] = &[
    "refund.created",
    "refund.updated",
    "refund.failed",
    "charge.dispute.created",
    "charge.dispute.updated",
    "charge.dispute.funds_withdrawn",
    "charge.dispute.funds_reinstated",
    "charge.dispute.closed",
];
/// Stripe's maximum page size.
const PAGE_SIZE_MAX: &str = "100";
/// Stripe's maximum length of a metadata value.
const METADATA_CHARS_MAX: usize = 500;

/// Settings of the Stripe adapter.
#[derive(Clone, Debug)]
pub struct StripeOptions {
    /// A secret key (`sk_…`) or, preferably, a restricted key (`rk_…`) that passes [`Stripe::check_key`].
    pub api_key: Secret,
    /// The endpoint's signing secret, `whsec_…`. If it is empty, the endpoint's webhooks are rejected.
    pub webhook_secret: Secret,
    /// The publishable key (`pk_…`) for the embedded form. Without it, all customers pay on Stripe Checkout.
    pub publishable_key: Option<String>,
    /// `https://api.stripe.com`, or the URL of a mock.
    pub base_url: String,
    /// The timeout of each call. Banks are slow, and charges often take ten seconds.
    pub deadline: Duration,
}

impl StripeOptions {
    /// Returns options for the live service, with a 30-second timeout.
    pub fn new(api_key: Secret, webhook_secret: Secret) -> Self {
        let base_url = "https://api.stripe.com".to_owned();
        Self { api_key, webhook_secret, publishable_key: None, base_url, deadline: Duration::from_secs(30) }
    }
}

/// The Stripe gateway adapter.
#[derive(Clone)]
pub struct Stripe {
    http: HttpClient,
    base_url: String,
    authorization: HeaderValue,
    webhook_secret: Secret,
    publishable_key: Option<String>,
    /// Whether Stripe has rejected `managed_payments` as an unknown parameter.
    lacks_managed_payments: Arc<AtomicBool>,
    connect_webhook_secret: Option<Secret>,
    /// Whether the API key moves real money.
    is_live: bool,
    /// The connected account that calls act on; `None` for the operator's.
    scope: Option<AccountScope>,
    /// The description of new payments.
    description: Option<String>,
    /// In a rehearsal, the body of the latest rejection, whose message the adapter's errors hide from buyers.
    last_rejection: Option<Arc<Mutex<Bytes>>>,
}

impl Stripe {
    /// Creates the adapter. Connections are opened on first use.
    pub fn new(options: &StripeOptions) -> Result<Self, InvalidOptions> {
        Ok(Self {
            http: HttpClient::new(options.deadline),
            base_url: parse_base_url(&options.base_url)?,
            authorization: bearer_header(&options.api_key)?,
            webhook_secret: options.webhook_secret.clone(),
            publishable_key: options.publishable_key.clone(),
            lacks_managed_payments: Arc::default(),
            connect_webhook_secret: None,
            is_live: !Payments::is_test_api_key(options.api_key.expose()),
            scope: None,
            description: None,
            last_rejection: None,
        })
    }

    async fn get(&self, path: &str) -> Result<HttpResponse, GatewayError> {
        self.call(Method::GET, path, None, String::new()).await
    }

    /// Posts a form; `key` makes the call idempotent.
    async fn post(
        &self,
        path: &str,
        key: Option<&str>,
        form: &[(&str, &str)],
    ) -> Result<HttpResponse, GatewayError> {
        let body = Serializer::new(String::new()).extend_pairs(form).finish();
        self.call(Method::POST, path, key, body).await
    }

    /// Like [`send`](Self::send), and handles the rejections that any request can get.
    async fn call(
        &self,
        method: Method,
        path: &str,
        key: Option<&str>,
        body: String,
    ) -> Result<HttpResponse, GatewayError> {
        let answer = self.send(method.clone(), path, key, body).await?;
        if let Some(last) = &self.last_rejection
            && answer.status.is_client_error()
        {
            *last.lock() = answer.body.clone();
        }
        if connect::is_forbidden(&answer) {
            self.log_forbidden(&method, path, &answer);
        }
        if self.scope.is_some() {
            connect::reject_forbidden(&answer)?;
        } else if answer.status == StatusCode::FORBIDDEN && path.starts_with("/v1/refunds") {
            // The key can still charge, so this must not open the circuit breaker.
            return Err(GatewayError::refused(
                crate::accounts::PERMISSION_DENIED,
                "The API key has no permission for refunds.",
            ));
        }
        Ok(answer)
    }

    async fn send(
        &self,
        method: Method,
        path: &str,
        key: Option<&str>,
        body: String,
    ) -> Result<HttpResponse, GatewayError> {
        let (version, content_type) = if path.starts_with("/v2/") {
            (API_VERSION_V2, "application/json")
        } else {
            (API_VERSION, "application/x-www-form-urlencoded")
        };
        let mut request = Request::builder()
            .method(method)
            .uri(format!("{}{path}", self.base_url))
            .header(header::AUTHORIZATION, self.authorization.clone())
            .header("stripe-version", version);
        if let Some(key) = key {
            request = request.header("idempotency-key", key);
        }
        if let Some(scope) = &self.scope {
            request = request.header("stripe-account", validate_path_segment(&scope.account)?);
        }
        if !body.is_empty() {
            request = request.header(header::CONTENT_TYPE, HeaderValue::from_static(content_type));
        }
        let request = request
            .body(Full::new(Bytes::from(body)))
            .map_err(|error| GatewayError::refused("invalid_request", error.to_string()))?;
        self.http.call_gateway(request).await
    }

    async fn create_payment(
        &self,
        request: &ChargeRequest,
        details: Option<&PurchaseDetails>,
        text: &str,
    ) -> Result<Intent, GatewayError> {
        if request.method == HOSTED_PAGE_METHOD {
            return self.create_checkout_session(request, details, text).await;
        }
        let parts = metadata::to_fields("metadata", text);
        let amount = amount::to_stripe(&request.amount)?.to_string();
        let currency = request.amount.currency.to_ascii_lowercase();
        let fee = self.application_fee(&request.amount)?;
        let description_or_receipt = match &self.description {
            Some(description) => ("description", description.as_str()),
            None => ("receipt_email", request.email.as_str()),
        };
        let mut form = vec![
            ("amount", amount.as_str()),
            ("currency", &currency),
            ("confirm", "true"),
            ("automatic_payment_methods[enabled]", "true"),
            ("return_url", &request.return_url),
            description_or_receipt,
            ("metadata[order]", &request.order),
        ];
        if request.method.starts_with(CONFIRMATION_TOKEN_PREFIX) {
            // With a confirmation token, Stripe by default expects Stripe.js to authenticate the
            // customer. The customer has left the page that loads Stripe.js by now, so request a redirect
            // instead.
            form.extend([("confirmation_token", request.method.as_str()), ("use_stripe_sdk", "false")]);
        } else {
            form.push(("payment_method", &request.method));
        }
        form.extend(excluded_method_fields());
        form.extend(fee.as_deref().map(|fee| ("application_fee_amount", fee)));
        form.extend(parts.iter().map(|(key, value)| (key.as_str(), value.as_str())));
        let answer = self.post("/v1/payment_intents", Some(&request.key), &form).await?;
        // A decline is an error response that includes the failed intent.
        if answer.status == StatusCode::PAYMENT_REQUIRED {
            let error = answer.json::<ErrorBody>()?.error;
            if let Some(object) = &error.payment_intent {
                let mut intent = Intent::try_from((**object).clone())?;
                intent.status = IntentStatus::Failed { code: error.code(), message: error.message() };
                return Ok(intent);
            }
        }
        self.convert_or_cancel_intent(error_for_charge(request, &answer)?.json()?).await
    }

    /// Converts Stripe's payment intent to an [`Intent`]. If it requires a customer action that Marquee
    /// cannot present, it is canceled first. Otherwise it could still be paid after the seats were sold to
    /// someone else.
    async fn convert_or_cancel_intent(&self, object: IntentObject) -> Result<Intent, GatewayError> {
        if !object.needs_unsupported_action() {
            return object.try_into();
        }
        let mut intent = self.cancel_intent(IntentId::new(object.id)).await?;
        if intent.status == IntentStatus::Canceled {
            intent.status = IntentStatus::Failed {
                code: "action_not_supported".to_owned(),
                message: "This means of payment asks for a step that cannot be done here.".to_owned(),
            };
        }
        Ok(intent)
    }

    /// Returns one page of the events of these types, or of all types if there are none.
    async fn list_events(
        &self,
        since: Timestamp,
        after: Option<EventId>,
        types: &[&str],
    ) -> Result<EventPage, GatewayError> {
        let query = Serializer::new(String::new())
            .append_pair("created[gte]", &since.as_second().to_string())
            .append_pair("limit", PAGE_SIZE_MAX)
            .extend_pairs(after.iter().map(|last| ("starting_after", last.as_str())))
            .extend_pairs(types.iter().map(|kind| ("types[]", *kind)))
            .finish();
        let answer = self.get(&format!("/v1/events?{query}")).await?;
        let EventList { data, has_more } = error_for_status(&answer)?.json()?;
        let last = data.last().and_then(|event| Some(EventId::new(event.get("id")?.as_str()?)));
        let next = last.filter(|_last| has_more);
        let mut page = EventPage { next, ..EventPage::default() };
        for event in data {
            match webhook::parse_event(event.to_string().as_bytes()) {
                Ok(parsed) => page.events.extend(parsed),
                Err(error) => {
                    let id = event["id"].as_str().unwrap_or("an event without an id");
                    page.unreadable.push(format!("{id}: {error}"));
                }
            }
        }
        Ok(page)
    }
}

impl PaymentGateway for Stripe {
    fn name(&self) -> &'static str {
        "stripe"
    }

    fn charge(&self, request: ChargeRequest) -> GatewayFuture<'_, Intent> {
        self.charge_with_metadata(request, None, String::new())
    }

    fn charge_with_details(
        &self,
        request: ChargeRequest,
        details: PurchaseDetails,
    ) -> GatewayFuture<'_, Intent> {
        self.charge_with_metadata(request, Some(details), String::new())
    }

    fn charge_with_metadata(
        &self,
        request: ChargeRequest,
        details: Option<PurchaseDetails>,
        text: String,
    ) -> GatewayFuture<'_, Intent> {
        Box::pin(async move {
            let result = self.create_payment(&request, details.as_ref(), &text).await;
            let is_key_reused =
                matches!(&result, Err(GatewayError::Refused { code, .. }) if code == KEY_REUSED);
            if !is_key_reused || self.description.is_none() {
                return result;
            }
            // An attempt before an upgrade had no description. Only the same parameters return its result.
            let plain = Self { description: None, ..self.clone() };
            plain.create_payment(&request, details.as_ref(), &text).await
        })
    }

    fn with_description(&self, description: &str) -> Option<Arc<dyn PaymentGateway>> {
        Some(Arc::new(Self { description: Some(description.to_owned()), ..self.clone() }))
    }

    /// Polls count toward Stripe's rate limits, and webhooks report every result, so polls are rare.
    fn poll_schedule(&self, subject: PollSubject) -> Backoff {
        let seconds = Duration::from_secs;
        match subject {
            PollSubject::ProcessingPayment => Backoff::exponential(seconds(1), seconds(30)),
            PollSubject::CustomerAction => Backoff::exponential(seconds(30), seconds(120)),
            PollSubject::Refund => Backoff::Steps(REFUND_POLL_DELAYS),
        }
    }

    fn has_app_approvals(&self) -> bool {
        true
    }

    fn intent(&self, intent: IntentId) -> GatewayFuture<'_, Intent> {
        Box::pin(async move {
            if checkout::is_checkout_session(&intent) {
                return self.fetch_checkout_session(&intent).await;
            }
            let answer =
                self.get(&format!("/v1/payment_intents/{}", validate_path_segment(intent.as_str())?)).await?;
            self.convert_or_cancel_intent(error_for_status(&answer)?.json()?).await
        })
    }

    fn find(&self, order: String) -> GatewayFuture<'_, Option<Intent>> {
        Box::pin(async move {
            let order = order.replace('\\', "\\\\").replace('\'', "\\'");
            let query = Serializer::new(String::new())
                .append_pair("query", &format!("metadata['order']:'{order}'"))
                .append_pair("limit", "100")
                .finish();
            let answer = self.get(&format!("/v1/payment_intents/search?{query}")).await?;
            let mut found = error_for_status(&answer)?.json::<SearchResult>()?.data;
            // Prefer a succeeded intent, then the newest.
            found.sort_by_key(|object| (object.status == "succeeded", object.created));
            match found.pop() {
                Some(object) => self.convert_or_cancel_intent(object).await.map(Some),
                None => Ok(None),
            }
        })
    }

    fn refund(&self, request: RefundRequest) -> GatewayFuture<'_, Refund> {
        self.refund_with_metadata(request, String::new())
    }

    fn refund_with_metadata(&self, request: RefundRequest, text: String) -> GatewayFuture<'_, Refund> {
        Box::pin(async move {
            let parts = metadata::to_fields("metadata", &text);
            let amount = amount::to_stripe(&request.amount)?.to_string();
            let reason: String = request.reason.chars().take(METADATA_CHARS_MAX).collect();
            let mut form = vec![
                ("payment_intent", request.intent.as_str()),
                ("amount", &amount),
                ("metadata[order]", &request.order),
                ("metadata[key]", &request.key),
                ("metadata[reason]", &reason),
            ];
            if self.fee_minor().is_some() {
                form.push(("refund_application_fee", "true"));
            }
            form.extend(parts.iter().map(|(key, value)| (key.as_str(), value.as_str())));
            let answer = self.post("/v1/refunds", Some(&request.key), &form).await?;
            error_for_status(&answer)?.json::<RefundObject>()?.try_into()
        })
    }

    fn search_lag(&self) -> Duration {
        SEARCH_LAG
    }

    fn find_refund(&self, intent: IntentId, key: String) -> GatewayFuture<'_, Option<Refund>> {
        Box::pin(async move {
            let mut after: Option<String> = None;
            loop {
                let RefundList { data, has_more } = self.list_refunds(&intent, after.as_deref()).await?;
                after = data.last().map(|last| last.id.clone());
                let ours = data.into_iter().find(|refund| refund.metadata.key.as_deref() == Some(&key));
                if let Some(ours) = ours {
                    return ours.try_into().map(Some);
                }
                if !has_more || after.is_none() {
                    return Ok(None);
                }
            }
        })
    }

    fn payment_record(&self, intent: IntentId) -> GatewayFuture<'_, PaymentRecord> {
        Box::pin(async move {
            let answer =
                self.get(&format!("/v1/payment_intents/{}", validate_path_segment(intent.as_str())?)).await?;
            let object: IntentObject = error_for_status(&answer)?.json()?;
            let text = metadata::join(&object.metadata);
            let mut record =
                PaymentRecord { intent: object.try_into()?, metadata: text, refunds: Vec::new() };
            for refund in self.all_refunds(&intent).await? {
                let text = metadata::join(&refund.metadata);
                record.refunds.push((refund.try_into()?, text));
            }
            Ok(record)
        })
    }

    fn refund_history(&self, intent: IntentId) -> GatewayFuture<'_, Vec<Refund>> {
        Box::pin(self.list_refund_history(intent))
    }

    fn refund_status(&self, refund: RefundId) -> GatewayFuture<'_, Refund> {
        Box::pin(async move {
            let answer =
                self.get(&format!("/v1/refunds/{}", validate_path_segment(refund.as_str())?)).await?;
            error_for_status(&answer)?.json::<RefundObject>()?.try_into()
        })
    }

    fn cancel_intent(&self, intent: IntentId) -> GatewayFuture<'_, Intent> {
        Box::pin(async move {
            if checkout::is_checkout_session(&intent) {
                return self.expire_checkout(&intent).await;
            }
            let path = format!("/v1/payment_intents/{}/cancel", validate_path_segment(intent.as_str())?);
            let answer = self.post(&path, None, &[]).await?;
            if answer.status.is_success() {
                return answer.json::<IntentObject>()?.try_into();
            }
            // If the intent has settled or can no longer be canceled, the error includes it.
            let error = answer.json::<ErrorBody>()?.error;
            match &error.payment_intent {
                Some(object) if error.code() == "payment_intent_unexpected_state" => {
                    (**object).clone().try_into()
                }
                _ => Err(error.into_gateway_error(answer.status)),
            }
        })
    }

    fn dispute(&self, dispute: DisputeId) -> GatewayFuture<'_, Dispute> {
        Box::pin(async move {
            let answer =
                self.get(&format!("/v1/disputes/{}", validate_path_segment(dispute.as_str())?)).await?;
            error_for_status(&answer)?.json::<DisputeObject>()?.try_into()
        })
    }

    /// Lists the events since `since`. Stripe keeps events for only 30 days.
    fn events(&self, since: Timestamp, after: Option<EventId>) -> GatewayFuture<'_, EventPage> {
        Box::pin(self.list_events(since, after, &[]))
    }

    fn reversal_events(&self, since: Timestamp, after: Option<EventId>) -> GatewayFuture<'_, EventPage> {
        Box::pin(self.list_events(since, after, REVERSAL_EVENTS))
    }

    fn balance_transactions(
        &self,
        time: Range<Timestamp>,
        after: Option<String>,
    ) -> GatewayFuture<'_, BalancePage> {
        Box::pin(self.list_balance(time, after))
    }

    /// Stripe can create a charge's balance transaction asynchronously.
    fn balance_lag(&self) -> Duration {
        Duration::from_secs(2 * 3_600)
    }

    fn dated_events(
        &self,
        time: Range<Timestamp>,
        after: Option<EventId>,
    ) -> GatewayFuture<'_, DatedEventPage> {
        Box::pin(self.list_history(time, after))
    }

    /// Registers the domain, which is idempotent, then revalidates it, which may activate a wallet.
    fn register_domain(&self, domain: String) -> GatewayFuture<'_, DomainStatus> {
        Box::pin(async move {
            let form = [("domain_name", domain.as_str())];
            let answer = self.post("/v1/payment_method_domains", None, &form).await?;
            let known: DomainObject = error_for_status(&answer)?.json()?;
            let path = format!("/v1/payment_method_domains/{}/validate", validate_path_segment(&known.id)?);
            Ok(error_for_status(&self.post(&path, None, &[]).await?)?.json::<DomainObject>()?.into())
        })
    }

    /// The sources follow Stripe's guide: <https://docs.stripe.com/security/guide#content-security-policy>.
    fn form(&self, amount: &Money) -> Option<PaymentForm> {
        let key = self.publishable_key.clone()?;
        let units = amount::to_stripe(amount).ok()?;
        Some(PaymentForm {
            script: STRIPE_JS_URL.to_owned(),
            function: "Stripe",
            key,
            amount: units,
            currency: amount.currency.to_ascii_lowercase(),
            excluded: methods::excluded(),
            sources: FormCspSources {
                scripts: "https://js.stripe.com https://*.js.stripe.com".to_owned(),
                frames: format!(
                    "https://js.stripe.com https://*.js.stripe.com https://hooks.stripe.com {LINK_SOURCES}"
                ),
                connections: format!("https://api.stripe.com {LINK_SOURCES}"),
            },
        })
    }

    fn for_account(&self, scope: AccountScope) -> Option<Arc<dyn PaymentGateway>> {
        Some(Arc::new(Self { scope: Some(scope), ..self.clone() }))
    }

    fn create_account(&self, request: AccountRequest) -> GatewayFuture<'_, ConnectedAccount> {
        self.create_account_with(request, AccountOptions::default())
    }

    fn create_account_with(
        &self,
        request: AccountRequest,
        options: AccountOptions,
    ) -> GatewayFuture<'_, ConnectedAccount> {
        Box::pin(self.post_account(request, options))
    }

    fn onboarding_link(&self, request: OnboardingRequest) -> GatewayFuture<'_, String> {
        Box::pin(self.post_account_link(request))
    }

    fn account(&self, account: String) -> GatewayFuture<'_, ConnectedAccount> {
        Box::pin(self.fetch_account(account))
    }

    fn connected_accounts(&self, after: Option<String>) -> GatewayFuture<'_, AccountPage> {
        Box::pin(self.list_accounts(after))
    }

    fn probe_charge(&self, amount: Money, is_suspect: bool) -> GatewayFuture<'_, ()> {
        Box::pin(self.probe(amount, is_suspect))
    }

    fn webhook_delivery(
        &self,
        headers: &HeaderMap,
        body: &[u8],
        now: Timestamp,
    ) -> Result<WebhookDelivery, WebhookError> {
        self.read_delivery(headers, body, now)
    }

    fn webhook(
        &self,
        headers: &HeaderMap,
        body: &[u8],
        now: Timestamp,
    ) -> Result<Vec<GatewayEvent>, WebhookError> {
        Ok(self.read_delivery(headers, body, now)?.into_operator_events())
    }
}

/// Returns the form fields that exclude unsupported payment methods.
fn excluded_method_fields<'a>() -> impl Iterator<Item = (&'a str, &'a str)> {
    methods::excluded().iter().map(|kind| ("excluded_payment_method_types[]", *kind))
}

/// Returns the response if it succeeded, or else the error in its body.
fn error_for_status(answer: &HttpResponse) -> Result<&HttpResponse, GatewayError> {
    if answer.status.is_success() {
        return Ok(answer);
    }
    Err(answer.json::<ErrorBody>()?.error.into_gateway_error(answer.status))
}

/// Like [`error_for_status`], for the response to a charge. A rejection other than a decline is logged,
/// and its message is replaced because the buyer sees it.
fn error_for_charge<'a>(
    request: &ChargeRequest,
    answer: &'a HttpResponse,
) -> Result<&'a HttpResponse, GatewayError> {
    if answer.status.is_success() {
        return Ok(answer);
    }
    let object = answer.json::<ErrorBody>()?.error;
    let is_decline = object.is_decline();
    let error = object.into_gateway_error(answer.status);
    if let GatewayError::Refused { code, message } = &error
        && !is_decline
        && code != KEY_REUSED
    {
        // Stripe quotes an invalid e-mail address, which must stay out of the log.
        let reason = message.split(' ').filter(|word| !word.contains('@')).collect::<Vec<_>>().join(" ");
        tracing::error!(order = %request.order, %code, ?reason, "Stripe rejected a payment request; check the Stripe account's settings and keys");
        let code = probe::account_fault(message).unwrap_or(code.as_str());
        return Err(GatewayError::refused(code, PAYMENT_FAILED_MESSAGE));
    }
    Err(error)
}
