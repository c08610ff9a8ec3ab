//! A per-order log of payment gateway calls and events.
//!
//! The order itself records the amount requested and the time of capture. This log adds what is needed to
//! diagnose a payment that took more than one successful call: the number of attempts, the gateway's last
//! response, and the events that the gateway sent.
//!
//! An order has at most [`MAX_CALLS_PER_ORDER`] log records. They are deleted two years after the order was placed.

use marquee_schema::Stored;
use serde::Deserialize;

use crate::orders::order::RefundId;

/// Maximum number of calls stored per order. The oldest are dropped first.
pub const MAX_CALLS_PER_ORDER: usize = 16;
/// Maximum length of a stored gateway response, in bytes. Longer text is truncated.
pub const MAX_RESPONSE_BYTES: usize = 200;

/// One request to a gateway, including its retries, or one event sent by the gateway.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 6, fields = 7)]
pub struct GatewayCall {
    /// The refund that the call concerns, or `None` for the payment.
    pub refund: Option<RefundId>,
    /// The gateway's name for the event. Empty for an outgoing request.
    pub event: String,
    /// Time of the first attempt, in Unix milliseconds.
    pub from_ms: u64,
    /// Time of this response or event, in Unix milliseconds.
    pub at_ms: u64,
    /// Number of attempts so far.
    pub tries: u32,
    /// Time of the next retry, in Unix milliseconds, or 0 if none is scheduled.
    pub next_ms: u64,
    /// The gateway's response, or the reason there was none.
    pub said: String,
}

impl GatewayCall {
    /// Returns whether both records describe the same request or the same event.
    #[must_use]
    pub fn is_same(&self, other: &Self) -> bool {
        let is_one = if self.event.is_empty() { self.from_ms == other.from_ms } else { true };
        self.refund == other.refund && self.event == other.event && is_one
    }
}
