//! Sales terms of a performance: times, prices, limits and refund policy.

use std::collections::BTreeSet;
use std::sync::Arc;

use marquee_schema::Stored;
use serde::Deserialize;

use crate::ids::{EventId, HallId};
use crate::money::currency::Currency;
use crate::pricing::{PriceList, SalesRules};
use crate::refusal::Refusal;

/// The terms under which a performance is sold. Timestamps are Unix milliseconds (UTC).
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 14)]
pub struct Terms {
    /// The event being shown.
    pub event: EventId,
    /// The hall in which the performance takes place.
    pub hall: HallId,
    /// Version of the hall's layout.
    pub layout_version: u32,
    /// Start time of the performance.
    pub starts_at_ms: u64,
    /// Start of sales. Holds are rejected before this time.
    pub on_sale_from_ms: u64,
    /// End of sales. Holds are rejected from this time on.
    pub on_sale_until_ms: u64,
    /// The currency of all prices.
    pub currency: Currency,
    /// Concession keys, such as `adult` and `child`. The first is the default.
    pub concessions: Vec<String>,
    /// Ticket prices by layout category and concession. Combinations that are not listed are not for sale.
    pub prices: Vec<Price>,
    /// The refund policy for new orders.
    pub refund: RefundPolicy,
    /// Maximum number of live (held or booked) tickets per customer, or 0 for no limit.
    pub ticket_limit: u16,
    /// Lifetime of a hold, in milliseconds.
    pub hold_ms: u64,
    /// Length of a hold's single extension, in milliseconds. 0 disables extensions.
    pub extension_ms: u64,
    /// Minimum time allowed for payment, in milliseconds. Placing an order extends its hold to at least this
    /// long.
    pub payment_ms: u64,
    /// The period during which the performance occupies its hall. Requires feature level 2.
    ///
    /// If this is `None`, the hall is not checked for overlaps, and these other rules of the same feature
    /// level are off too:
    ///
    /// - Sales end when the performance ends.
    /// - Refunds round half a minor unit up.
    /// - After a rescheduling, earlier buyers can get a full refund for a limited time.
    /// - Below feature level 13, other buyers cannot use up an account's ticket limit by entering its e-mail address.
    #[stored(since = 2)]
    #[serde(default)]
    pub occupancy: Option<HallOccupancy>,
    /// Tax, fees and other sales rules; see [`rules`](Self::rules).
    #[stored(since = 12)]
    #[serde(default)]
    pub rules: Option<Arc<SalesRules>>,
}

/// The period during which a performance occupies its hall.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 2, fields = 3)]
pub struct HallOccupancy {
    /// End of the period, which begins at the performance's start.
    pub until_ms: u64,
    /// Whether the performance may overlap with others in the same hall.
    pub is_shared: bool,
    /// Whether sales end at `until_ms`. False if the end time is only an estimate.
    pub ends_sale: bool,
    /// The most recent rescheduling, if any.
    #[stored(since = 2)]
    #[serde(default)]
    pub moved: Option<Rescheduling>,
}

impl HallOccupancy {
    /// Returns the time at which sales end regardless of the sales window, or `u64::MAX` if there is none.
    #[must_use]
    pub const fn sales_end_ms(&self) -> u64 {
        if self.ends_sale { self.until_ms } else { u64::MAX }
    }
}

/// A rescheduling. Existing buyers may be unable to attend, so they can get a full refund.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 2, fields = 2)]
pub struct Rescheduling {
    /// Time of the rescheduling, in Unix milliseconds. Orders placed earlier were made for the previous start
    /// time.
    pub bought_before_ms: u64,
    /// Deadline until which orders placed before the rescheduling get a full refund, in Unix milliseconds.
    pub whole_until_ms: u64,
}

/// Time for which a performance occupies its hall if no duration is given, in milliseconds.
pub const DEFAULT_DURATION_MS: u64 = 2 * 60 * 60 * 1_000;

/// The price of a ticket.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 3)]
pub struct Price {
    /// Index into the layout's categories.
    pub category: u8,
    /// Index into [`Terms::concessions`].
    pub concession: u8,
    /// Price in minor units of [`Terms::currency`]. Never negative.
    pub amount: i64,
}

/// The cancellation deadline and refund share for buyers. An order keeps the policy it was bought under. The
/// default is a full refund until one day before the start. Cancellations by the seller are always refunded
/// in full.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 2)]
pub struct RefundPolicy {
    /// Cancellation deadline, in milliseconds before the start.
    pub until_ms_before: u64,
    /// Refunded share of the price, in basis points. 10,000 is a full refund.
    pub share_basis_points: u16,
    /// Whether to round half a minor unit up, in the buyer's favor. Set on orders from feature level 2 on.
    #[stored(since = 2)]
    #[serde(default)]
    pub halves_up: bool,
}

/// Maximum ticket price in minor units, low enough that order totals cannot overflow.
pub const PRICE_MAX: i64 = 1_000_000_000_000;

impl Terms {
    /// Returns the sales rules, which are empty if none are set.
    #[must_use]
    pub fn rules(&self) -> &SalesRules {
        self.rules.as_deref().unwrap_or_else(|| SalesRules::none())
    }

    /// Returns the input of the price calculation.
    #[must_use]
    pub fn price_list(&self) -> PriceList<'_> {
        PriceList { rules: self.rules(), currency: self.currency, starts_at_ms: self.starts_at_ms }
    }

    /// Returns the buyer's cancellation deadline under `policy`, based on the start time in these terms.
    #[must_use]
    pub const fn cancel_until_ms(&self, policy: RefundPolicy) -> u64 {
        self.starts_at_ms.saturating_sub(policy.until_ms_before)
    }

    /// Returns the time at which sales end: the end of the sales window or of the performance, whichever is
    /// earlier.
    #[must_use]
    pub fn sales_end_ms(&self) -> u64 {
        self.occupancy.map_or(u64::MAX, |occupancy| occupancy.sales_end_ms()).min(self.on_sale_until_ms)
    }

    /// Returns whether the performance has ended. Always false if the end time is unknown or estimated.
    #[must_use]
    pub fn has_ended(&self, now_ms: u64) -> bool {
        self.occupancy.is_some_and(|occupancy| now_ms >= occupancy.sales_end_ms())
    }

    /// Returns the most recent rescheduling, if any.
    #[must_use]
    pub fn last_rescheduling(&self) -> Option<Rescheduling> {
        self.occupancy.and_then(|occupancy| occupancy.moved)
    }

    /// Returns the full-refund deadline for an order placed at `placed_at_ms`, or 0 if the performance was
    /// not rescheduled after that.
    #[must_use]
    pub fn full_refund_deadline_ms(&self, placed_at_ms: u64) -> u64 {
        self.last_rescheduling()
            .filter(|moved| placed_at_ms < moved.bought_before_ms)
            .map_or(0, |moved| moved.whole_until_ms)
    }

    /// Returns the time until which the performance occupies its hall.
    #[must_use]
    pub fn occupancy_end_ms(&self) -> u64 {
        let default_end_ms = self.starts_at_ms.saturating_add(DEFAULT_DURATION_MS);
        self.occupancy.map_or(default_end_ms, |occupancy| occupancy.until_ms)
    }

    /// Validates the terms against a layout with `categories` price categories.
    pub(crate) fn check(&self, categories: u16) -> Result<(), Refusal> {
        let wrong = |what: &str| Err(Refusal::Invalid(what.to_owned()));
        if self.concessions.is_empty() || self.concessions.len() > 1 + usize::from(u8::MAX) {
            return wrong("there is at least one concession, and at most 256");
        }
        let mut sold = BTreeSet::new();
        for price in &self.prices {
            if u16::from(price.category) >= categories
                || usize::from(price.concession) >= self.concessions.len()
            {
                return wrong("a price is for a category or concession that does not exist");
            }
            if !(0..=PRICE_MAX).contains(&price.amount) {
                return wrong("a price is negative or too high");
            }
            if !sold.insert((price.category, price.concession)) {
                return wrong("there are two prices for one category and concession");
            }
        }
        if self.on_sale_from_ms > self.on_sale_until_ms {
            return wrong("the sale ends before it begins");
        }
        if self.occupancy_end_ms() < self.starts_at_ms {
            return wrong("it ends before it starts");
        }
        if self.hold_ms == 0 {
            return wrong("a hold lasts for some time");
        }
        if self.refund.share_basis_points > 10_000 {
            return wrong("more than the price cannot come back");
        }
        self.rules.as_ref().map_or(Ok(()), |rules| rules.check(self.concessions.len()))
    }
}

impl RefundPolicy {
    /// Returns the refunded share of `amount`, in whole minor units.
    #[must_use]
    pub(crate) fn refunded_amount(&self, amount: i64) -> i64 {
        // Compute in `i128` to avoid overflow.
        let share = i128::from(amount) * i128::from(self.share_basis_points.min(10_000));
        (if self.halves_up { share + 5_000 } else { share } / 10_000) as i64
    }
}

/// Whether a performance is scheduled or cancelled.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum PerformanceStatus {
    /// The performance will take place.
    #[stored(since = 0)]
    Scheduled,
    /// The performance was cancelled and all buyers are refunded.
    #[stored(since = 0)]
    Cancelled,
}
