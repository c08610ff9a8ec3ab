//! The sandbox's settings and counters.

use std::time::Duration;

use serde::Serialize;

/// The default API key of the sandbox and its clients. It is not secret, because the sandbox moves no money.
pub const DEFAULT_API_KEY: &str = "sk_sandbox";
/// The default webhook secret of the sandbox and its clients. It is not secret either.
pub const DEFAULT_WEBHOOK_SECRET: &str = "whsec_bWFycXVlZS1zYW5kYm94LXdlYmhvb2tzLXNlY3JldA==";

/// The delays of the test cards.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Delays {
    /// The time until `card_slow` succeeds.
    pub slow: Duration,
    /// The time until `card_late` succeeds.
    pub late: Duration,
    /// The time until the webhook of `card_twice` is delivered again.
    pub twice: Duration,
    /// The time until a refund completes; zero completes it in the response. `card_refund_fails` always takes
    /// at least 100 ms.
    pub refund: Duration,
}

impl Default for Delays {
    fn default() -> Self {
        Self {
            slow: Duration::from_secs(3),
            late: Duration::from_secs(20 * 60),
            twice: Duration::from_millis(500),
            refund: Duration::ZERO,
        }
    }
}

/// The sandbox's storage and delivery limits.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Limits {
    /// The number of intents retained, and also of refunds. Each takes about 400 bytes.
    pub intents: usize,
    /// The number of events retained for `GET /v1/events`.
    pub events: usize,
    /// The maximum number of undelivered events. The oldest is dropped on overflow.
    pub undelivered_events: usize,
    /// The maximum number of events in one delivery.
    pub batch_events: usize,
    /// The maximum number of concurrent deliveries, including those waiting for a retry.
    pub deliveries_in_flight: usize,
    /// The maximum number of attempts per delivery.
    pub attempts: u32,
    /// The delay before the first retry. It doubles with each retry, up to a minute.
    pub backoff: Duration,
}

impl Default for Limits {
    fn default() -> Self {
        Self {
            intents: 1_000_000,
            events: 10_000,
            undelivered_events: 200_000,
            batch_events: 512,
            deliveries_in_flight: 4,
            attempts: 12,
            backoff: Duration::from_millis(200),
        }
    }
}

/// The values that are fixed while the server runs.
pub(super) struct RunConfig {
    /// A random string generated at startup and included in every id. A ledger may still hold ids from before
    /// a restart, and those must not match new records.
    pub(super) run: String,
    /// The base URL of the hosted pages, such as `http://127.0.0.1:8081/pay`.
    pub(super) pages: String,
    /// The key that makes page URLs unguessable.
    pub(super) page_key: [u8; 32],
    pub(super) delays: Delays,
    pub(super) limits: Limits,
    /// Whether events are delivered as webhooks in addition to being listed.
    pub(super) webhooks: bool,
}

/// Counters for `GET /control/stats`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub(super) struct Stats {
    pub(super) intents: u64,
    pub(super) succeeded: u64,
    pub(super) captured_minor: i64,
    pub(super) refunds: u64,
    pub(super) refunded_minor: i64,
    pub(super) events: u64,
    pub(super) events_dropped: u64,
    pub(super) deliveries: u64,
    pub(super) deliveries_given_up: u64,
}
