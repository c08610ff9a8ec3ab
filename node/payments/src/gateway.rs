//! The trait that every gateway implements, and its request, response and error types.

use std::{fmt, ops::Range, sync::Arc, time::Duration};

use axum::http::HeaderMap;
use futures_util::future::BoxFuture;
use jiff::{Timestamp, tz::TimeZone};
use marquee_outbound::WebhookError;
use marquee_retry::Backoff;
use serde::{Deserialize, Serialize};

use crate::{
    AccountOptions, AccountPage, AccountRequest, AccountScope, BalancePage, ConnectedAccount,
    OnboardingRequest, WebhookDelivery,
};

/// The result of a gateway call. The future is boxed so that gateways can be used as
/// `Arc<dyn PaymentGateway>`.
pub type GatewayFuture<'a, T> = BoxFuture<'a, Result<T, GatewayError>>;

/// A payment provider. Every call is bounded by the adapter's deadline and may be retried with the same
/// idempotency key.
pub trait PaymentGateway: Send + Sync + 'static {
    /// Returns the adapter's name for logs and metrics.
    fn name(&self) -> &'static str;

    /// Creates and confirms a payment intent. A retry with the same key returns the same intent and does not
    /// charge twice. Reusing the key with a different body is rejected. A declined card is a result
    /// ([`IntentStatus::Failed`]), not an error.
    fn charge(&self, request: ChargeRequest) -> GatewayFuture<'_, Intent>;

    /// Like [`charge`](Self::charge), with details for the gateway's hosted page. A retry must pass the same
    /// details.
    fn charge_with_details(
        &self,
        request: ChargeRequest,
        _details: PurchaseDetails,
    ) -> GatewayFuture<'_, Intent> {
        self.charge(request)
    }

    /// Like [`charge_with_details`](Self::charge_with_details), and stores `metadata` for
    /// [`payment_record`](Self::payment_record). The metadata is printable ASCII, and a retry must pass the same. If it
    /// is empty, the request equals one without metadata. A gateway may drop it.
    fn charge_with_metadata(
        &self,
        request: ChargeRequest,
        details: Option<PurchaseDetails>,
        _metadata: String,
    ) -> GatewayFuture<'_, Intent> {
        match details {
            Some(details) => self.charge_with_details(request, details),
            None => self.charge(request),
        }
    }

    /// Returns a gateway whose charges show `description` in the dashboard and request no receipt, or `None` if there are
    /// no descriptions. It can retry a charge that was first sent without a description, but the reverse is rejected.
    fn with_description(&self, _description: &str) -> Option<Arc<dyn PaymentGateway>> {
        None
    }

    /// Returns the delays between polls of an unfinished payment or refund. The default suits a gateway whose
    /// calls are cheap.
    fn poll_schedule(&self, _subject: PollSubject) -> Backoff {
        Backoff::exponential(Duration::from_millis(100), Duration::from_secs(30))
    }

    /// Returns the current state of an intent.
    fn intent(&self, intent: IntentId) -> GatewayFuture<'_, Intent>;

    /// Searches for an order's intent, for use when the response to its charge was lost. Prefers a succeeded
    /// intent if there are several.
    ///
    /// `None` does not prove that there is no charge, because a gateway's search may lag. If the order should
    /// still be paid, retry [`charge`](Self::charge) with the same key instead, which is reliable. Do that
    /// only within a day, because gateways expire idempotency keys.
    fn find(&self, order: String) -> GatewayFuture<'_, Option<Intent>>;

    /// Returns how long a new charge may remain invisible to [`find`](Self::find).
    fn search_lag(&self) -> Duration;

    /// Refunds up to the amount that an intent captured. A retry with the same key returns the same refund,
    /// but only within a day. After that, call [`find_refund`](Self::find_refund) first.
    fn refund(&self, request: RefundRequest) -> GatewayFuture<'_, Refund>;

    /// Like [`refund`](Self::refund), with metadata as in [`charge_with_metadata`](Self::charge_with_metadata).
    fn refund_with_metadata(&self, request: RefundRequest, _metadata: String) -> GatewayFuture<'_, Refund> {
        self.refund(request)
    }

    /// Returns a payment with all of its refunds and their metadata.
    fn payment_record(&self, _intent: IntentId) -> GatewayFuture<'_, PaymentRecord> {
        Box::pin(async { Err(GatewayError::refused("not_offered", "this gateway stores no metadata")) })
    }

    /// Returns a payment's refunds, oldest first. A failed refund is dated at its failure, and any other at its
    /// creation. The default suits a gateway whose refunds fail at once.
    fn refund_history(&self, intent: IntentId) -> GatewayFuture<'_, Vec<Refund>> {
        Box::pin(async move {
            let record = self.payment_record(intent).await?;
            Ok(record.refunds.into_iter().map(|(refund, _metadata)| refund).collect())
        })
    }

    /// Returns the intent's refund with the given idempotency key. Unlike [`find`](Self::find), this does not
    /// lag: once a refund call has returned or timed out, `None` means that it created no refund.
    fn find_refund(&self, intent: IntentId, key: String) -> GatewayFuture<'_, Option<Refund>>;

    /// Returns the current state of a refund.
    fn refund_status(&self, refund: RefundId) -> GatewayFuture<'_, Refund>;

    /// Cancels an intent that has not settled. If it has already settled, returns it unchanged, so the caller
    /// must check the status, which may be [`IntentStatus::Succeeded`].
    fn cancel_intent(&self, intent: IntentId) -> GatewayFuture<'_, Intent>;

    /// Returns whether a [`Processing`](IntentStatus::Processing) intent may be waiting for approval in the
    /// customer's app. If so, the caller cancels it when the seats are released.
    fn has_app_approvals(&self) -> bool {
        false
    }

    /// Returns the current state of a dispute.
    fn dispute(&self, _dispute: DisputeId) -> GatewayFuture<'_, Dispute> {
        Box::pin(async { Err(GatewayError::refused("not_offered", "this gateway has no disputes")) })
    }

    /// Lists the events since the given time, in any order, whether or not their webhooks arrived. `after` is
    /// the [`next`](EventPage::next) cursor of the previous page.
    fn events(&self, _since: Timestamp, _after: Option<EventId>) -> GatewayFuture<'_, EventPage> {
        Box::pin(async {
            Err(GatewayError::refused("not_offered", "this gateway does not support listing events"))
        })
    }

    /// Like [`events`](Self::events), but may omit those that concern neither a refund nor a dispute.
    fn reversal_events(&self, since: Timestamp, after: Option<EventId>) -> GatewayFuture<'_, EventPage> {
        self.events(since, after)
    }

    /// Lists the outcomes of payments, refunds and disputes in `time`, however long ago. A gateway that no longer has
    /// its events returns each object's current state, dated at the object's creation, and may add earlier disputes.
    /// Omits records that cannot be parsed.
    fn dated_events(
        &self,
        _time: Range<Timestamp>,
        _after: Option<EventId>,
    ) -> GatewayFuture<'_, DatedEventPage> {
        Box::pin(async {
            Err(GatewayError::refused("not_offered", "this gateway does not support listing events"))
        })
    }

    /// Lists the changes to a connected account's balance in `time`. Adjacent times neither repeat nor omit one.
    fn balance_transactions(
        &self,
        _time: Range<Timestamp>,
        _after: Option<String>,
    ) -> GatewayFuture<'_, BalancePage> {
        Box::pin(async {
            Err(GatewayError::refused("not_offered", "this gateway does not list its balance"))
        })
    }

    /// Returns how long a change may remain invisible to [`balance_transactions`](Self::balance_transactions).
    fn balance_lag(&self) -> Duration {
        Duration::ZERO
    }

    /// Registers a domain that displays the payment form. Wallets are offered only on registered domains.
    fn register_domain(&self, _domain: String) -> GatewayFuture<'_, DomainStatus> {
        Box::pin(async {
            Err(GatewayError::refused("not_offered", "this gateway does not support domain registration"))
        })
    }

    /// Returns the gateway's embeddable payment form, if it has one.
    fn form(&self, _amount: &Money) -> Option<PaymentForm> {
        None
    }

    /// Returns a gateway whose calls act on a connected account, or `None` if there are no connected accounts.
    fn for_account(&self, _scope: AccountScope) -> Option<Arc<dyn PaymentGateway>> {
        None
    }

    /// Creates a connected account. Repeating the request within a day returns the same account.
    fn create_account(&self, _request: AccountRequest) -> GatewayFuture<'_, ConnectedAccount> {
        Box::pin(async { Err(GatewayError::no_connected_accounts()) })
    }

    /// Like [`create_account`](Self::create_account). A request with another generation creates another account.
    fn create_account_with(
        &self,
        request: AccountRequest,
        _options: AccountOptions,
    ) -> GatewayFuture<'_, ConnectedAccount> {
        self.create_account(request)
    }

    /// Returns the URL of the gateway's onboarding page. It grants access to the seller's details and expires within
    /// minutes, so redirect to it and never store or e-mail it.
    fn onboarding_link(&self, _request: OnboardingRequest) -> GatewayFuture<'_, String> {
        Box::pin(async { Err(GatewayError::no_connected_accounts()) })
    }

    /// Returns the current state of a connected account.
    fn account(&self, _account: String) -> GatewayFuture<'_, ConnectedAccount> {
        Box::pin(async { Err(GatewayError::no_connected_accounts()) })
    }

    /// Lists the connected accounts that the operator can still access, in any order. `after` is the
    /// [`next`](AccountPage::next) cursor of the previous page. The default suits a gateway without connected accounts.
    fn connected_accounts(&self, _after: Option<String>) -> GatewayFuture<'_, AccountPage> {
        Box::pin(async { Ok(AccountPage::default()) })
    }

    /// Tests whether the account accepts a charge of `amount`, without a buyer's input and without moving money.
    /// [`GatewayError::Refused`] means that it does not. Unless `is_suspect` is set, a gateway tests only the accounts
    /// that it knows to be at risk.
    fn probe_charge(&self, _amount: Money, _is_suspect: bool) -> GatewayFuture<'_, ()> {
        Box::pin(async { Ok(()) })
    }

    /// Like [`webhook`](Self::webhook), and includes the events of connected accounts.
    fn webhook_delivery(
        &self,
        headers: &HeaderMap,
        body: &[u8],
        now: Timestamp,
    ) -> Result<WebhookDelivery, WebhookError> {
        let events = self.webhook(headers, body, now)?.into_iter().map(|event| (None, event)).collect();
        Ok(WebhookDelivery { events, accounts: Vec::new() })
    }

    /// Verifies a webhook's signature and its timestamp against `now`, then parses its events. Omits events
    /// of connected accounts, and those about payments that Marquee did not create. The caller must deduplicate by
    /// [`GatewayEvent::id`].
    fn webhook(
        &self,
        headers: &HeaderMap,
        body: &[u8],
        now: Timestamp,
    ) -> Result<Vec<GatewayEvent>, WebhookError>;
}

/// Defines opaque ids issued by a gateway.
macro_rules! gateway_ids {
    ($($(#[$doc:meta])* $name:ident),+ $(,)?) => {$(
        $(#[$doc])*
        #[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize)]
        #[serde(transparent)]
        pub struct $name(String);

        impl $name {
            /// Wraps an id from a gateway response or from storage.
            pub fn new(id: impl Into<String>) -> Self {
                Self(id.into())
            }

            /// Returns the id as the gateway issued it.
            pub fn as_str(&self) -> &str {
                &self.0
            }
        }

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str(&self.0)
            }
        }
    )+};
}

gateway_ids! {
    /// A payment intent's id at its gateway.
    IntentId,
    /// A refund's id at its gateway.
    RefundId,
    /// An event's id at its gateway, the same in every delivery.
    EventId,
    /// A dispute's id at its gateway.
    DisputeId,
}

/// An amount in the ISO 4217 minor units of its currency (JPY 500 is ¥500, USD 500 is $5.00).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Money {
    /// The amount in minor units.
    pub minor: i64,
    /// The uppercase ISO 4217 code, such as `EUR`.
    pub currency: String,
}

/// The [method](ChargeRequest::method) that sends the customer to the gateway's hosted payment page.
pub const HOSTED_PAGE_METHOD: &str = "hosted";

/// A gateway's payment form, embedded in a page. The payment details go directly to the gateway, which
/// returns a token to use as the [method](ChargeRequest::method).
///
/// Its script defines a function with the same interface as Stripe.js: `elements`, `create("payment")`,
/// `submit` and `createConfirmationToken`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PaymentForm {
    /// The URL of the form's script.
    pub script: String,
    /// The name of the function that the script defines.
    pub function: &'static str,
    /// The publishable key to pass to the function.
    pub key: String,
    /// The amount to charge, in the gateway's units.
    pub amount: i64,
    /// The lowercase currency code.
    pub currency: String,
    /// The payment methods to hide, by the gateway's names.
    pub excluded: &'static [&'static str],
    /// The sources that the page's content security policy must allow.
    pub sources: FormCspSources,
}

/// The content security policy sources that a [`PaymentForm`] needs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FormCspSources {
    /// For `script-src`.
    pub scripts: String,
    /// For `frame-src` and `img-src`.
    pub frames: String,
    /// For `connect-src`.
    pub connections: String,
}

/// The parameters of [`PaymentGateway::charge`].
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ChargeRequest {
    /// The idempotency key: the order's id, or a value derived from it for a further attempt. At most 255
    /// characters.
    pub key: String,
    /// The id of the order being paid.
    pub order: String,
    /// The amount to charge.
    pub amount: Money,
    /// The gateway's token for the payment method (`card_ok` in the sandbox, `ctoken_…` or `pm_…` at Stripe),
    /// or [`HOSTED_PAGE_METHOD`].
    pub method: String,
    /// The e-mail address for the gateway's receipt.
    pub email: String,
    /// The absolute HTTP or HTTPS URL to which the gateway's page redirects the customer.
    pub return_url: String,
}

impl fmt::Debug for ChargeRequest {
    /// Omits personal data: the e-mail address and the payment method.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ChargeRequest")
            .field("key", &self.key)
            .field("order", &self.order)
            .field("amount", &self.amount)
            .finish_non_exhaustive()
    }
}

/// The description of an order on a gateway's hosted page.
#[derive(Clone, Debug)]
pub struct PurchaseDetails {
    /// The event's title, or the name of a season ticket.
    pub title: String,
    /// The start of the performance, in Unix milliseconds.
    pub starts_at_ms: u64,
    /// The venue's time zone.
    pub zone: TimeZone,
    /// The booking number, as printed on the tickets.
    pub booking_number: String,
    /// The buyer's language as a BCP 47 tag, or empty if it is unknown.
    pub language: String,
}

/// The state that a poll waits to see change; see [`PaymentGateway::poll_schedule`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PollSubject {
    /// A payment is being processed while the customer waits on the booking page.
    ProcessingPayment,
    /// The customer is on the bank's or the gateway's page. Their return triggers a poll.
    CustomerAction,
    /// A refund is pending or blocked by a dispute, which can last for days.
    Refund,
}

/// The parameters of [`PaymentGateway::refund`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RefundRequest {
    /// The refund's idempotency key, which also identifies it in events.
    pub key: String,
    /// The id of the order, so that the refund's events can be routed to it.
    pub order: String,
    /// The intent that captured the money.
    pub intent: IntentId,
    /// The amount to refund.
    pub amount: Money,
    /// A free-text reason, which the gateway stores for its dashboard.
    pub reason: String,
}

/// A payment intent: the gateway's record of a payment.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Intent {
    /// The gateway's id.
    pub id: IntentId,
    /// The id of the order being paid.
    pub order: String,
    /// The requested amount.
    pub amount: Money,
    /// The payment's status.
    pub status: IntentStatus,
}

/// The result of [`PaymentGateway::payment_record`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PaymentRecord {
    /// The payment's current state.
    pub intent: Intent,
    /// The metadata of the charge; empty if it had none.
    pub metadata: String,
    /// The payment's refunds, oldest first, each with its metadata.
    pub refunds: Vec<(Refund, String)>,
}

/// The status of a payment. `Succeeded`, `Failed` and `Canceled` are final.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum IntentStatus {
    /// The payment is being processed, or is authorized but not captured. Poll again later.
    Processing,
    /// The customer must approve the payment.
    RequiresAction {
        /// The URL of the gateway's approval page.
        url: String,
    },
    /// The money was captured.
    Succeeded,
    /// The payment failed. This intent will never move money.
    Failed {
        /// The gateway's error code, such as `card_declined`.
        code: String,
        /// The gateway's message for the customer.
        message: String,
    },
    /// The payment was canceled before any money moved.
    Canceled,
}

/// The gateway's record of a refund.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Refund {
    /// The gateway's id.
    pub id: RefundId,
    /// The intent being refunded.
    pub intent: IntentId,
    /// The idempotency key; `None` if the refund was made in the gateway's dashboard.
    pub key: Option<String>,
    /// The refunded amount.
    pub amount: Money,
    /// The refund's status.
    pub status: RefundStatus,
}

/// The status of a refund. `Succeeded` can still become `Failed`, because a bank may return the money days
/// later.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum RefundStatus {
    /// The refund is in progress.
    Pending,
    /// The money was sent to the customer.
    Succeeded,
    /// The refund failed, and the customer is still owed the money.
    Failed {
        /// The gateway's error code.
        code: String,
    },
}

/// A dispute (chargeback) that a buyer raised with their bank.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Dispute {
    /// The gateway's id.
    pub id: DisputeId,
    /// The disputed payment.
    pub intent: IntentId,
    /// The disputed amount.
    pub amount: Money,
    /// The dispute's status.
    pub status: DisputeStatus,
}

/// The status of a dispute.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DisputeStatus {
    /// The bank has asked about the payment. No money has been withdrawn, and the inquiry may end without a
    /// chargeback.
    Inquiry,
    /// The money was withdrawn pending a decision.
    Open,
    /// Decided for the seller, who keeps the money.
    Won,
    /// Decided for the buyer, who keeps the money. The bank can still change this to `Won`.
    Lost,
}

/// One page of a gateway's event list.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct EventPage {
    /// The events about payments that Marquee created.
    pub events: Vec<GatewayEvent>,
    /// The events that could not be parsed, each as its id followed by the reason.
    pub unreadable: Vec<String>,
    /// The cursor of the next page; `None` on the last page.
    pub next: Option<EventId>,
}

/// The result of [`PaymentGateway::dated_events`].
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct DatedEventPage {
    /// The events about payments that Marquee created.
    pub events: Vec<DatedEvent>,
    /// The cursor of the next page; `None` on the last page.
    pub next: Option<EventId>,
}

/// An event with the details that a settlement needs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DatedEvent {
    /// The event as a webhook reports it.
    pub event: GatewayEvent,
    /// The time of the event, or else of its object's creation, by the gateway's clock, in Unix milliseconds.
    pub created_ms: i64,
    /// The amount of the intent, for [`EventKind::Intent`].
    pub intent_amount: Option<Money>,
}

/// The availability of payment wallets on a domain.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DomainStatus {
    /// The domain name.
    pub domain: String,
    /// Each wallet's name, with the reason if it is unavailable.
    pub wallets: Vec<(&'static str, Result<(), String>)>,
}

/// An event reported by a gateway.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GatewayEvent {
    /// The event's id, the same in every delivery.
    pub id: EventId,
    /// The payment that the event concerns.
    pub intent: IntentId,
    /// The id of the order, or `None` if the event does not include it, as for a refund made in the gateway's
    /// dashboard. In that case, look it up with [`PaymentGateway::intent`].
    pub order: Option<String>,
    /// The event's type and payload.
    pub kind: EventKind,
}

/// The payload of a [`GatewayEvent`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum EventKind {
    /// The intent's status when the event was created. It may be out of date.
    Intent(IntentStatus),
    /// The refund's state when the event was created.
    Refund(Refund),
    /// The dispute's state when the event was created.
    Dispute(Dispute),
}

/// The reason a gateway call failed. Each variant indicates whether money may have moved.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error, Serialize, Deserialize)]
pub enum GatewayError {
    /// The request may have been executed (timeout, lost connection or 5xx). Retry with the same key.
    #[error("no valid response from the gateway, so the outcome is unknown: {reason}")]
    Unknown {
        /// The underlying error.
        reason: String,
    },
    /// Connecting failed, so nothing was sent. Retry later.
    #[error("the gateway cannot be reached: {reason}")]
    Unreachable {
        /// The underlying error.
        reason: String,
    },
    /// Rate limited by the gateway (429) or by [`GuardedGateway`](super::GuardedGateway). Nothing was executed. Retry
    /// later.
    #[error("the gateway is busy or rate limiting requests")]
    Busy {
        /// How long to wait before retrying, if known.
        retry_after: Option<Duration>,
    },
    /// The gateway rejected the credentials. Nothing was executed. Retry after an operator has fixed them.
    #[error("the gateway rejected the API key: {message}")]
    Unauthorized {
        /// The gateway's error message.
        message: String,
    },
    /// The gateway rejected the request. Nothing was executed, and a retry would fail the same way,
    /// unless the error [`is_payment_disputed`](Self::is_payment_disputed) or
    /// [`is_permission_denied`](Self::is_permission_denied).
    #[error("the gateway refused ({code}): {message}")]
    Refused {
        /// A stable error code, such as `idempotency_key_reused`.
        code: String,
        /// The gateway's error message.
        message: String,
    },
}

/// The outcome of a failed call, as far as it is known.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FailureOutcome {
    /// The call may have been executed. Retry with the same key until there is a response.
    Unknown,
    /// The call was not executed. It is safe to retry with the same key or to give up.
    NotDone,
    /// The call was not executed and never will be.
    Refused,
}

impl GatewayError {
    /// Returns the outcome of the failed call, as far as it is known.
    pub fn outcome(&self) -> FailureOutcome {
        match self {
            Self::Unknown { .. } => FailureOutcome::Unknown,
            Self::Unreachable { .. } | Self::Busy { .. } | Self::Unauthorized { .. } => {
                FailureOutcome::NotDone
            }
            Self::Refused { .. } if self.is_payment_disputed() || self.is_permission_denied() => {
                FailureOutcome::NotDone
            }
            Self::Refused { .. } => FailureOutcome::Refused,
        }
    }

    /// Returns whether a refund was rejected because its payment is disputed. The refund becomes possible
    /// if the seller wins the dispute.
    pub fn is_payment_disputed(&self) -> bool {
        matches!(self, Self::Refused { code, .. } if code == "charge_disputed" || code == "refund_disputed_payment")
    }

    /// Returns whether a refund was rejected because of its payment or amount, so that no retry can succeed. Stripe's
    /// `resource_missing` does not count, because the key of another account causes it too.
    pub fn is_refund_impossible(&self) -> bool {
        let Self::Refused { code, .. } = self else { return false };
        matches!(
            code.as_str(),
            "amount_not_expressible"
                | "amount_too_large"
                | "amount_too_small"
                | "charge_already_refunded"
                | "charge_not_refundable"
                | "currency_mismatch"
                | "invalid_amount"
                | "invalid_id"
                | "no_such_intent"
                | "not_captured"
                | "other_order"
        )
    }

    /// Returns whether the gateway does not have the payment that the request names.
    pub fn is_unknown_payment(&self) -> bool {
        let Self::Refused { code, .. } = self else { return false };
        matches!(code.as_str(), "no_such_intent" | "resource_missing" | "invalid_id")
    }

    pub(super) fn refused(code: &str, message: impl Into<String>) -> Self {
        Self::Refused { code: code.to_owned(), message: message.into() }
    }

    pub(super) fn unknown(reason: impl Into<String>) -> Self {
        Self::Unknown { reason: reason.into() }
    }
}

/// Checks that an id is safe to use as a URL path segment.
pub(super) fn validate_path_segment(id: &str) -> Result<&str, GatewayError> {
    let clean =
        !id.is_empty() && id.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_-".contains(&byte));
    if clean {
        Ok(id)
    } else {
        Err(GatewayError::refused("invalid_id", format!("{id:?} is not a valid gateway id")))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_request_does_not_print_personal_data() {
        let request = ChargeRequest {
            key: "k".into(),
            order: "o".into(),
            amount: Money { minor: 1, currency: "EUR".into() },
            method: "pm_private".into(),
            email: "ada@example.org".into(),
            return_url: "https://example.org/".into(),
        };
        let printed = format!("{request:?}");
        assert!(!printed.contains("ada@") && !printed.contains("pm_private"), "{printed}");
    }

    #[test]
    fn id_cannot_escape_its_path_segment() {
        assert!(validate_path_segment("pi_3Mtw-0").is_ok());
        for id in ["", "../refunds", "a?b", "a b", "a/b", "%2e"] {
            assert_eq!(validate_path_segment(id).unwrap_err().outcome(), FailureOutcome::Refused, "{id}");
        }
    }
}
