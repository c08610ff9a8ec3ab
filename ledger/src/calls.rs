//! What was said between a gateway and the home about an order's money.
//!
//! An order says itself what it was asked for and when its money came. Here stands what else there is to know when something went
//! otherwise than by one call that was answered: how often the gateway was asked, what it said last, and what it told by itself.
//!
//! An order has at most [`CALLS_MAX`] of these, and none any more two years after it was placed.

use marquee_schema::Stored;
use serde::Deserialize;

use crate::order::RefundId;

/// How many of an order's calls are kept; the oldest go first.
pub const CALLS_MAX: usize = 16;
/// How long what was said can be, in bytes; what is longer is cut.
pub const SAID_BYTES_MAX: usize = 200;

/// A question that a gateway was asked as often as it took; or something that it told by itself.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 6, fields = 7)]
pub struct Call {
    /// Which of the order's refunds it is about; none for the payment.
    pub refund: Option<RefundId>,
    /// The gateway's name for what it told by itself; empty if it was asked.
    pub event: String,
    /// When it was asked for the first time, in milliseconds since 1970.
    pub from_ms: u64,
    /// When it said this, in milliseconds since 1970.
    pub at_ms: u64,
    /// How many times it was asked by then.
    pub tries: u32,
    /// When it is asked again, in milliseconds since 1970; 0 if it is not.
    pub next_ms: u64,
    /// What it said, or why there was no answer.
    pub said: String,
}

impl Call {
    /// Whether both are of the same question, or tell of the same event.
    #[must_use]
    pub fn is_same(&self, other: &Self) -> bool {
        let is_one = if self.event.is_empty() { self.from_ms == other.from_ms } else { true };
        self.refund == other.refund && self.event == other.event && is_one
    }
}
