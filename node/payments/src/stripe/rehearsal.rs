//! Runs the adapter's calls against a Stripe account in test mode, to find what the account's setup lacks.
//!
//! The payments name no valid order id, so a node verifies their webhooks and then ignores them.

use std::sync::Arc;
use std::time::Duration;

use jiff::Timestamp;
use marquee_config::Payments;
use serde::Serialize;
use serde_json::Value;
use tokio::time::Instant;

use super::endpoints::{ACCOUNT_EVENTS, WEBHOOK_PATH};
use super::permissions::Need;
use super::wire::{ErrorBody, EventList};
use super::{Stripe, StripeOptions, error_for_status, minimum_charge, webhook};
use crate::{
    AccountOptions, AccountRequest, AccountScope, ChargeRequest, GatewayError, HOSTED_PAGE_METHOD, Intent,
    IntentStatus, InvalidOptions, Money, OnboardingRequest, PaymentGateway, RefundRequest, RefundStatus,
};

const TEST_CARD: &str = "pm_card_visa";
const DECLINED_CARD: &str = "pm_card_visa_chargeDeclined";
const THREE_D_SECURE_CARD: &str = "pm_card_threeDSecure2Required";
const EMAIL: &str = "rehearsal@example.com";
const RETURN_URL: &str = "https://example.com/";
const POLL_INTERVAL: Duration = Duration::from_secs(2);
/// The longest wait for Stripe itself, as opposed to a person who fills in its form.
const STRIPE_WAIT_MAX: Duration = Duration::from_secs(60);
/// The events that report a final result or a dispute.
const PAYMENT_EVENTS: [&str; 9] = [
    "payment_intent.succeeded",
    "payment_intent.payment_failed",
    "payment_intent.canceled",
    "refund.created",
    "refund.updated",
    "refund.failed",
    "charge.dispute.created",
    "charge.dispute.updated",
    "charge.dispute.closed",
];

/// The reason a rehearsal cannot start.
#[derive(Debug, thiserror::Error)]
pub enum RehearsalError {
    /// The key is a live key, or of an unknown kind.
    #[error("a rehearsal needs a test key, which begins with sk_test_ or rk_test_; nothing was sent")]
    NoTestKey,
    /// The URL or the key is malformed.
    #[error(transparent)]
    Options(#[from] InvalidOptions),
}

/// The result of one step of a [`Rehearsal`].
#[derive(Debug, Serialize)]
pub struct RehearsalStep {
    /// Such as `refund`, or `seller refund` on the connected account.
    pub name: String,
    /// Whether the step worked. The steps that depend on a failed one do not run.
    pub passed: bool,
    /// The result, or the cause of the failure and its remedy.
    pub detail: String,
}

/// A test of a Stripe account's setup. It reports each step as soon as it ends.
pub struct Rehearsal<'a> {
    stripe: Stripe,
    amount: Money,
    /// Distinguishes this run's idempotency keys and metadata.
    run: String,
    wait: Duration,
    report: &'a dyn Fn(RehearsalStep),
}

impl<'a> Rehearsal<'a> {
    /// Prepares a rehearsal without sending a request. `wait` limits each wait for onboarding, a webhook or a refund.
    pub fn new(
        options: &StripeOptions,
        currency: &str,
        wait: Duration,
        report: &'a dyn Fn(RehearsalStep),
    ) -> Result<Self, RehearsalError> {
        if !Payments::is_test_api_key(options.api_key.expose()) {
            return Err(RehearsalError::NoTestKey);
        }
        let minor = match minimum_charge(currency) {
            // The minimum is unknown.
            1 => 5_000_000,
            minimum => minimum * 20,
        };
        Ok(Self {
            stripe: Stripe {
                last_rejection: Some(Arc::default()),
                description: Some("Marquee rehearsal".to_owned()),
                ..Stripe::new(options)?
            },
            amount: Money { minor, currency: currency.to_owned() },
            run: format!("rehearsal-{}", Timestamp::now().as_nanosecond()),
            wait,
            report,
        })
    }

    /// Tests the key's permissions on the account, including those for Connect if `has_connect` is set.
    pub async fn test_permissions(&self, has_connect: bool) {
        let mut needs = vec![Need::Always, Need::Rehearsal];
        if has_connect {
            needs.extend([Need::Connect, Need::AccountsV2]);
        }
        self.finish("permissions", self.check_permissions(&needs).await);
    }

    /// Tests a charge, its webhook, its refund, a decline, 3-D Secure and the hosted page.
    pub async fn test_payments(&self) {
        match self.charge().await {
            Ok(intent) => {
                self.finish("charge", Ok(format!("{} succeeded.", intent.id)));
                self.finish("webhook", self.await_webhook(&intent).await);
                self.finish("refund", self.refund(&intent).await);
                self.finish("decline", self.decline().await);
                self.finish("3-D Secure", self.request_authentication().await);
                self.finish("hosted page", self.open_hosted_page().await);
            }
            Err(failure) => self.finish("charge", Err(failure)),
        }
    }

    /// Onboards a seller in `country`, or resumes with `account`. Then tests permissions, and payments with a fee, on
    /// that account.
    pub async fn test_seller(mut self, account: Option<String>, country: &str) {
        match self.onboard(account, country).await {
            Ok(account) => {
                self.finish("onboarding", Ok(format!("{account} accepts charges.")));
                self.stripe.scope = Some(AccountScope { account, fee_minor: self.amount.minor / 10 });
                self.run.push_str("-seller");
                self.test_permissions(true).await;
                self.test_payments().await;
            }
            Err(failure) => self.finish("onboarding", Err(failure)),
        }
    }

    fn finish(&self, name: &str, result: Result<String, String>) {
        let name = if self.stripe.scope.is_some() { format!("seller {name}") } else { name.to_owned() };
        let passed = result.is_ok();
        let (Ok(detail) | Err(detail)) = result;
        (self.report)(RehearsalStep { name, passed, detail });
    }

    async fn check_permissions(&self, needs: &[Need]) -> Result<String, String> {
        let missing = self.stripe.missing_permissions(needs).await;
        let missing = missing.map_err(|error| self.explain(&error, "Check the key and the URL."))?;
        if missing.is_empty() {
            return Ok("The key has every permission.".to_owned());
        }
        let lines = missing.iter().map(|permission| {
            let condition =
                if permission.is_only_for_accounts_v2 { " if onboarding fails without it" } else { "" };
            format!("Give the key {}{condition}. Stripe responded: {}", permission.name, permission.message)
        });
        let advice = lines.collect::<Vec<_>>().join("\n");
        if missing.iter().all(|permission| permission.is_only_for_accounts_v2) {
            Ok(advice)
        } else {
            Err(advice)
        }
    }

    async fn onboard(&self, account: Option<String>, country: &str) -> Result<String, String> {
        let explain = |error: GatewayError| {
            let advice = "Complete Connect's platform setup in the dashboard, and give the key write access to \
                          accounts and account links. If all sales use your own account, pass --no-connect.";
            self.explain(&error, advice)
        };
        let mut account = if let Some(account) = account {
            self.stripe.account(account).await.map_err(explain)?
        } else {
            let request = AccountRequest { organization: self.run.clone(), email: EMAIL.to_owned() };
            let options = AccountOptions::new(0, Some(country.to_owned()));
            self.stripe.create_account_with(request, options).await.map_err(explain)?
        };
        if account.is_ready {
            return Ok(account.id);
        }
        let request = OnboardingRequest {
            account: account.id.clone(),
            return_url: RETURN_URL.to_owned(),
            refresh_url: RETURN_URL.to_owned(),
        };
        let url = self.stripe.onboarding_link(request).await.map_err(explain)?;
        self.finish("onboarding link", Ok(format!("Complete this form with test data: {url}")));
        let started = Instant::now();
        loop {
            account = self.stripe.account(account.id).await.map_err(explain)?;
            if account.is_ready {
                return Ok(account.id);
            }
            if !pause_within(started, self.wait).await {
                return Err(format!(
                    "The account accepts no charges yet. Resume with --account {}.",
                    account.id
                ));
            }
        }
    }

    fn charge_request(&self, method: &str) -> ChargeRequest {
        ChargeRequest {
            key: format!("{}-{method}", self.run),
            order: self.run.clone(),
            amount: self.amount.clone(),
            method: method.to_owned(),
            email: EMAIL.to_owned(),
            return_url: RETURN_URL.to_owned(),
        }
    }

    /// Pays with a confirmation token, as the card form does.
    async fn pay_with(&self, card: &str) -> Result<Intent, String> {
        let token = self.create_token(card).await.map_err(|error| {
            self.explain(
                &error,
                "Give the test key write access to Confirmation Tokens (client), or use an sk_test_ key.",
            )
        })?;
        let advice = "Check that cards are enabled, and that the key has write access to PaymentIntents.";
        self.stripe.charge(self.charge_request(&token)).await.map_err(|error| self.explain(&error, advice))
    }

    async fn create_token(&self, card: &str) -> Result<String, GatewayError> {
        let form = [("payment_method", card)];
        let response = self.stripe.post("/v1/test_helpers/confirmation_tokens", None, &form).await?;
        let token: Value = error_for_status(&response)?.json()?;
        token["id"].as_str().map(str::to_owned).ok_or_else(|| GatewayError::unknown("the token has no id"))
    }

    async fn request_authentication(&self) -> Result<String, String> {
        let Intent { id, status, .. } = self.pay_with(THREE_D_SECURE_CARD).await?;
        if !matches!(status, IntentStatus::RequiresAction { .. }) {
            return Err(format!(
                "Stripe returned no redirect to the bank for {id}, which is {status:?}. Remove \
                 cluster.payments.publishable_key, so that buyers pay on the hosted page."
            ));
        }
        let advice = "Check the request log in the dashboard.";
        let intent = self.stripe.cancel_intent(id).await.map_err(|error| self.explain(&error, advice))?;
        if intent.status == IntentStatus::Canceled {
            return Ok(format!("{} redirected to the bank and was canceled.", intent.id));
        }
        Err(format!("Stripe did not cancel {}. {advice}", intent.id))
    }

    async fn charge(&self) -> Result<Intent, String> {
        let intent = self.pay_with(TEST_CARD).await?;
        if intent.status == IntentStatus::Succeeded {
            return Ok(intent);
        }
        Err(format!(
            "The test payment {} is {:?}. Check the account's Radar rules.",
            intent.id, intent.status
        ))
    }

    /// The code selects the text that a buyer reads.
    async fn decline(&self) -> Result<String, String> {
        let Intent { id, status, .. } = self.pay_with(DECLINED_CARD).await?;
        if matches!(&status, IntentStatus::Failed { code, .. } if code == "card_declined") {
            return Ok(format!("{id} was declined with the code card_declined."));
        }
        Err(format!(
            "Stripe did not decline {id} with the code card_declined; it is {status:?}. Check the request log in the \
             dashboard."
        ))
    }

    async fn open_hosted_page(&self) -> Result<String, String> {
        let advice =
            "Check that the account has a name, and that the key has write access to Checkout Sessions.";
        let explain = |error: GatewayError| self.explain(&error, advice);
        let session = self.stripe.charge(self.charge_request(HOSTED_PAGE_METHOD)).await.map_err(explain)?;
        let session = self.stripe.cancel_intent(session.id).await.map_err(explain)?;
        if session.status == IntentStatus::Canceled {
            return Ok(format!("{} was created and expired.", session.id));
        }
        Err(format!("Stripe did not expire {}. Check the request log in the dashboard.", session.id))
    }

    async fn refund(&self, intent: &Intent) -> Result<String, String> {
        let advice = "Check the account's balance, and that the key has write access to Charges and Refunds.";
        let explain = |error: GatewayError| self.explain(&error, advice);
        let request = RefundRequest {
            key: format!("{}-refund", self.run),
            order: self.run.clone(),
            intent: intent.id.clone(),
            amount: intent.amount.clone(),
            reason: "rehearsal".to_owned(),
        };
        let mut refund = self.stripe.refund(request).await.map_err(explain)?;
        let started = Instant::now();
        while refund.status == RefundStatus::Pending
            && pause_within(started, self.wait.min(STRIPE_WAIT_MAX)).await
        {
            refund = self.stripe.refund_status(refund.id).await.map_err(explain)?;
        }
        match refund.status {
            RefundStatus::Succeeded => Ok(format!("{} succeeded.", refund.id)),
            RefundStatus::Pending => {
                Err(format!("{} is still pending. Check the account's balance.", refund.id))
            }
            RefundStatus::Failed { code } => {
                Err(format!("{} failed with {code}. Look it up in the dashboard.", refund.id))
            }
        }
    }

    /// Waits until Stripe reports the payment's event as delivered. A node accepts only a valid signature.
    async fn await_webhook(&self, intent: &Intent) -> Result<String, String> {
        // Without an endpoint, no delivery would be pending either.
        let url = self.find_endpoint().await?;
        let setting = if self.stripe.scope.is_some() { "connect_webhook_secret" } else { "webhook_secret" };
        let started = Instant::now();
        loop {
            let events = list(&self.stripe, "/v1/events?type=payment_intent.succeeded&limit=25").await;
            let events =
                events.map_err(|error| self.explain(&error, "Give the key read access to events."))?;
            let failure = match events
                .iter()
                .find(|event| event["data"]["object"]["id"] == intent.id.as_str())
            {
                None => format!("Stripe lists no event for {} yet. Try again.", intent.id),
                Some(event) if !matches!(webhook::parse_event(event.to_string().as_bytes()), Ok(Some(_))) => {
                    return Err(format!("The event {} is unreadable. Check its API version.", event["id"]));
                }
                Some(event) if event["pending_webhooks"] == 0 => return Ok(format!("Delivered to {url}.")),
                Some(event) => format!(
                    "An endpoint has not accepted the event {}; the dashboard shows its response. Check that Stripe \
                     can reach {url}, and that cluster.payments.{setting} is that endpoint's signing secret.",
                    event["id"]
                ),
            };
            if !pause_within(started, self.wait.min(STRIPE_WAIT_MAX)).await {
                return Err(failure);
            }
        }
    }

    /// Returns the URL of an enabled endpoint that sends the account's events to Marquee.
    async fn find_endpoint(&self) -> Result<String, String> {
        let is_seller = self.stripe.scope.is_some();
        let operator = Stripe { scope: None, ..self.stripe.clone() };
        let endpoints = list(&operator, "/v1/webhook_endpoints?limit=100").await;
        let endpoints = endpoints
            .map_err(|error| self.explain(&error, "Give the test key read access to webhook endpoints."))?;
        let source = if is_seller { "connected accounts" } else { "your account" };
        let further: &[&str] = if is_seller { &ACCOUNT_EVENTS } else { &[] };
        let mut failure = format!(
            "Create a test webhook endpoint at https://ANY-NODE{WEBHOOK_PATH} for events on {source}, with \
             snapshot payloads. Marquee cannot use thin events."
        );
        for endpoint in &endpoints {
            let url = endpoint["url"].as_str().unwrap_or_default();
            // Only an endpoint for connected accounts names the Connect application.
            if !url.ends_with(WEBHOOK_PATH)
                || endpoint["status"] != "enabled"
                || endpoint["application"].is_string() != is_seller
            {
                continue;
            }
            let enabled: Vec<&str> = endpoint["enabled_events"]
                .as_array()
                .into_iter()
                .flatten()
                .filter_map(Value::as_str)
                .collect();
            let missing: Vec<&str> = PAYMENT_EVENTS
                .iter()
                .chain(further)
                .copied()
                .filter(|name| !enabled.contains(name))
                .collect();
            if missing.is_empty() || enabled.contains(&"*") {
                return Ok(url.to_owned());
            }
            failure = format!("Subscribe {url} to these events on {source}: {}.", missing.join(", "));
        }
        Err(failure)
    }

    /// Describes an error and its remedy. `advice` is the step's remedy for a rejection without a more specific one.
    fn explain(&self, error: &GatewayError, advice: &str) -> String {
        let (code, message) = match error {
            GatewayError::Unknown { .. } | GatewayError::Unreachable { .. } | GatewayError::Busy { .. } => {
                return format!(
                    "The call failed: {error}. Check outbound HTTPS and Stripe's status, then try again."
                );
            }
            GatewayError::Unauthorized { message } => {
                return format!(
                    "Stripe rejected the key: {message}\nCheck that the key is current. {advice}"
                );
            }
            GatewayError::Refused { code, message } => (code, message),
        };
        let hidden = self.stripe.last_rejection.as_ref().filter(|_body| error.may_be_merchant_fault());
        let hidden = hidden.and_then(|body| serde_json::from_slice::<ErrorBody>(&body.lock()).ok());
        let message = hidden.map_or_else(|| message.clone(), |body| body.error.message());
        let advice = if error.is_permission_denied() {
            "Grant that permission. A restricted key has separate permissions for connected accounts."
        } else if error.is_account_unavailable() {
            "Check that the account is connected to this key's platform."
        } else if error.is_account_disabled() {
            "Complete the account's requirements in the dashboard."
        } else if error.is_fee_unsupported() {
            "Set the fee of sellers in this country to 0, and bill them separately."
        } else if error.is_country_rejected() {
            "Pass a --country in which your platform can have connected accounts."
        } else if code.contains("account_token") {
            "Marquee creates no account tokens. Turn on Accounts v1 support in the dashboard."
        } else {
            advice
        };
        format!("Stripe rejected the request ({code}): {message}\n{advice}")
    }
}

async fn list(stripe: &Stripe, path: &str) -> Result<Vec<Value>, GatewayError> {
    let response = stripe.get(path).await?;
    Ok(error_for_status(&response)?.json::<EventList>()?.data)
}

/// Sleeps until the next poll. Returns `false` instead if `limit` has passed.
async fn pause_within(started: Instant, limit: Duration) -> bool {
    let has_time = started.elapsed() < limit;
    if has_time {
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    has_time
}
