//! A buyer's consent to marketing e-mail from the organization that sells the event.
//!
//! Each order stores its own buyer's choice. Across a customer's orders, the [latest](MarketingChoice::latest) one
//! applies. An order that was placed without consent stores no choice, so it does not withdraw an earlier one.

use marquee_schema::Stored;
use serde::Deserialize;

use crate::ids::PerformanceId;

/// Maximum number of former e-mail addresses that an order stores. The oldest is dropped.
pub(crate) const MAX_ENDED_CONSENTS: usize = 20;

/// An explicit grant or withdrawal of marketing consent.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 11, fields = 2)]
pub struct MarketingChoice {
    /// `false` for a withdrawal.
    pub is_granted: bool,
    /// Time of the choice, in Unix milliseconds. The ledger sets it when it places the order.
    pub at_ms: u64,
}

/// Records that an order's choice no longer applies to an e-mail address, so that mailing lists can drop it.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 22, fields = 3)]
pub struct EndedConsent {
    /// A copy from the order, for indexes that read this record alone.
    pub performance: PerformanceId,
    /// Unix milliseconds.
    pub at_ms: u64,
    /// The buyer's former e-mail address. Empty once the order has lost that buyer, because no erasure could find it.
    pub email: String,
}

impl MarketingChoice {
    /// Returns the choice to send with a new order.
    #[must_use]
    pub fn at_checkout(is_ticked: bool) -> Option<Self> {
        is_ticked.then_some(Self::granted_at(0))
    }

    pub(crate) const fn granted_at(at_ms: u64) -> Self {
        Self { is_granted: true, at_ms }
    }

    /// Returns the time of the choice, or `None` if it was imported without one.
    #[must_use]
    pub fn known_at_ms(self) -> Option<u64> {
        (self.at_ms > 0).then_some(self.at_ms)
    }

    /// Returns the later of two choices. A withdrawal wins a tie.
    #[must_use]
    pub fn latest(first: Option<Self>, second: Option<Self>) -> Option<Self> {
        first.into_iter().chain(second).max_by_key(|choice| (choice.at_ms, !choice.is_granted))
    }
}
