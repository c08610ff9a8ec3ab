//! Payment gateway adapters: charges, refunds and their status.
//!
//! This crate does not depend on seats, orders or the ledger. The outbox on a group's leader calls a
//! [`PaymentGateway`] at least once, with the order's id as the idempotency key, and reports the result to
//! the ledger as a command. The protocol is the same for every gateway:
//!
//! 1. [`charge`](PaymentGateway::charge) creates *and* confirms a payment intent. The result may be final
//!    (succeeded or failed), may require the customer to visit a page ([`IntentStatus::RequiresAction`]), or
//!    may be pending ([`IntentStatus::Processing`]).
//! 2. Later changes arrive as signed webhooks, which [`webhook`](PaymentGateway::webhook) verifies and parses
//!    into [`GatewayEvent`]s. They may arrive early, late, out of order, twice or never, so an event is a
//!    notification, not an instruction.
//! 3. The caller therefore also polls [`intent`](PaymentGateway::intent) while a payment is open, and uses
//!    [`find`](PaymentGateway::find) if the response to the charge was lost.
//! 4. [`refund`](PaymentGateway::refund) returns money under its own idempotency key. Its result also arrives
//!    by response, webhook or polling.
//!
//! In a browser, customers enter their payment details in the gateway's embedded [form](PaymentForm), or on
//! the gateway's hosted page if the form is unavailable.
//!
//! A seller can have its own connected account. [`for_account`](PaymentGateway::for_account) returns a gateway that
//! makes the same calls on that account, and [`RelayedGateway`] has another node make them.
//!
//! Every error reports what is known about the call's outcome ([`GatewayError::outcome`]): *unknown* must be
//! retried with the same key, *not done* may be retried later, and *refused* is final.
//!
//! | module | contents |
//! |---|---|
//! | [`gateway`](PaymentGateway) | the trait and its types |
//! | [`sandbox`] | the built-in test gateway: an HTTP server with test cards, and its client |
//! | [`stripe`] | the adapter for Stripe's payment intents and refunds |
//! | [`GuardedGateway`] | a concurrency limit, rate limits per endpoint and a circuit breaker around any gateway |
//!
//! **Invariants.** Every gateway call has a deadline. No lock is held across a call. Card data never passes
//! through Marquee: `method` is a token issued by the gateway. Secrets are kept in
//! [`Secret`](marquee_outbound::Secret), which cannot be printed.

mod accounts;
mod balance;
mod call_metrics;
mod currency;
mod gateway;
mod guarded;
pub mod http;
mod rate_limiter;
mod relay;
pub mod sandbox;
pub mod stripe;
mod trace_headers;

#[cfg(test)]
mod contract_tests;

pub use accounts::{
    AccountOptions, AccountPage, AccountRequest, AccountScope, ConnectedAccount, OnboardingRequest,
    WebhookDelivery,
};
pub use balance::{BalanceKind, BalancePage, BalanceTransaction};
pub(crate) use gateway::DatedEventPage;
pub use gateway::{
    ChargeRequest, DatedEvent, Dispute, DisputeId, DisputeStatus, DomainStatus, EventId, EventKind,
    EventPage, FailureOutcome, FormCspSources, GatewayError, GatewayEvent, GatewayFuture, HOSTED_PAGE_METHOD,
    Intent, IntentId, IntentStatus, Money, PaymentForm, PaymentGateway, PaymentRecord, PollSubject,
    PurchaseDetails, Refund, RefundId, RefundRequest, RefundStatus,
};
pub use guarded::{GuardOptions, GuardedGateway};
pub use http::InvalidOptions;
pub use relay::{RelayTransport, RelayedCall, RelayedGateway};
pub use trace_headers::TraceHeaders;

/// Returns the function that gives the named gateway's lowest charge for a currency code, in minor units, or `None` if
/// the gateway charges any amount. It takes a name, because a box office sells without the gateway's key.
#[must_use]
pub fn minimum_charge_of(gateway: &str) -> Option<fn(&str) -> i64> {
    (gateway == "stripe").then_some(stripe::minimum_charge as fn(&str) -> i64)
}
