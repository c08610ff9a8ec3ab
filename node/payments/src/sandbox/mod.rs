//! The built-in payment gateway for demos, tests and load tests. It uses real HTTP but moves no money.
//!
//! [`Server`] implements payment intents, captures, refunds and signed webhooks. It runs in the same binary
//! on its own port and keeps all state in memory. [`Client`] is the [`PaymentGateway`](super::PaymentGateway)
//! adapter for it.
//!
//! # Test cards
//!
//! | `method` | behavior |
//! |---|---|
//! | `card_ok` | succeeds immediately |
//! | `card_declined` | fails immediately |
//! | `card_two_step` | the customer approves or declines on a sandbox page, which redirects to `return_url` |
//! | `card_slow` | `processing`; succeeds after [`Delays::slow`] |
//! | `card_late` | `processing`; succeeds after [`Delays::late`], by default after the hold has expired |
//! | `card_twice` | succeeds immediately; its webhook is delivered twice |
//! | `card_lost` | succeeds, but responds `processing` and sends no webhook; only polling reveals it |
//! | `card_refund_fails` | succeeds immediately; its refunds fail, which is reported by webhook |
//!
//! `hosted` behaves like `card_two_step`. Any other method is rejected with `unknown_method`.
//!
//! # HTTP
//!
//! Requests and responses are JSON, authenticated with `Authorization: Bearer <api key>`. Creating an intent
//! or a refund requires an `Idempotency-Key`. A retry returns the object's *current* state; the same key with
//! a different body gets a 409. Errors are `{"error": {"code", "message"}}`.
//!
//! | route | description |
//! |---|---|
//! | `POST /v1/intents` | `{order, amount_minor, currency, method, email, return_url, capture?: "automatic" \| "manual"}` |
//! | `GET /v1/intents/{id}`, `GET /v1/intents?order=` | one intent; an order's intents, newest first, at most 100 |
//! | `GET /v1/intents/{id}/record` | an intent and its refunds, each with the `X-Metadata` header of the request that created it |
//! | `POST /v1/intents/{id}/capture` | `{amount_minor?}`; for `capture: "manual"` |
//! | `POST /v1/intents/{id}/cancel` | cancels an open intent; returns a settled one unchanged |
//! | `POST /v1/refunds` | `{intent, order, amount_minor, currency, reason}`; at most the captured amount |
//! | `GET /v1/refunds/{id}`, `GET /v1/refunds?key=` | one refund, by id or by idempotency key |
//! | `GET /v1/events?after=&limit=` | recent events, oldest first |
//! | `POST /v1/accounts`, `GET /v1/accounts/{id}` | creates a connected account; returns it |
//! | `GET /v1/accounts?after=` | 100 connected accounts, oldest first; `organization` is the `X-Metadata` header of the creating request |
//! | `POST /v1/accounts/{id}/link` | `{return_url}`: returns the `url` of the onboarding page |
//! | `POST /control/accounts/{id}` | `{status: "onboarding" \| "ready" \| "disconnected"}`: changes a connected account |
//! | `POST /control/intents/{id}/complete` | settles a `processing` or `requires_action` intent immediately |
//! | `POST /control/intents/{id}/dispute`, `GET /v1/disputes/{id}` | `{status: "open" \| "won" \| "lost", amount_minor?}`: simulates a dispute over all or part of a payment, with any order of statuses; returns it |
//! | `POST /control/intents/{id}/refund` | `{amount_minor?}`: simulates a refund made in the gateway's dashboard |
//! | `POST /control/refunds/{id}/fail` | fails a pending or succeeded refund |
//! | `GET /v1/balance_transactions?from_ms=&until_ms=&after=` | recent changes to a connected account's balance, newest first |
//! | `POST /control/fees` | `{charge_minor?, dispute_minor?}`: sets the fees of connected accounts, which start at 0 |
//! | `POST /control/accounts/{id}/payouts` | `{currency, arrives_as?: {minor, currency}}`: pays out the balance; returns `{id, amount_minor}` |
//! | `POST /control/payouts/{id}/fail` | returns a payout to the balance |
//! | `POST /control/faults` | replaces the `Faults` |
//! | `GET /control/stats` | counters |
//! | `GET /pay/{id}/{token}` | the approval page of `card_two_step` |
//! | `GET /form.js`, `GET /form` | the embeddable card form |
//!
//! # Connected accounts
//!
//! With the header `X-Account`, a request acts on a connected account. No account sees the intents, refunds, disputes,
//! events or idempotency keys of another. `X-Application-Fee` is the operator's fee on a charge, in minor units; on a
//! refund, it returns the fee pro rata. An account from before a restart counts as ready.
//!
//! # Webhooks
//!
//! Webhooks are signed per [Standard Webhooks](https://www.standardwebhooks.com). One delivery contains *all*
//! queued events, up to [`Limits::batch_events`]:
//!
//! ```text
//! {"type": "events", "timestamp": …, "data": [
//!   {"id", "type": "intent.updated" | "refund.updated" | "dispute.updated" | "account.updated",
//!    "created_ms", "account"?, "object": {…}}, …]}
//! ```
//!
//! An event is emitted when an intent settles or is authorized and awaits capture, and at each step of a
//! refund or dispute. A delivery is retried with exponential backoff until it gets a 2xx or
//! [`Limits::attempts`] is reached. [`Limits::deliveries_in_flight`] limits concurrent deliveries.
//!
//! # Limits
//!
//! The newest [`Limits::intents`] intents and refunds are retained. Older ones are evicted with their
//! idempotency keys; an open intent is canceled first, which emits an event. The queue of undelivered events
//! is bounded too: the oldest event is dropped and counted. Stopping the server discards all state, including
//! undelivered events. A refund of an intent from before a restart therefore succeeds without a check of its amount.

mod approval_page;
mod bounded_store;
mod client;
mod deliveries;
mod faults;
mod form;
mod handlers;
mod onboarding;
mod records;
mod server;
mod settings;
mod state;
mod wire;

#[cfg(test)]
mod tests;

pub use client::{Client, ClientOptions};
pub(crate) use faults::Faults;
pub use server::{SandboxOptions, Server, WebhookTarget};
pub use settings::{DEFAULT_API_KEY, DEFAULT_WEBHOOK_SECRET, Delays, Limits};
