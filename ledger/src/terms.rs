//! The terms on which a performance is sold.

use std::collections::BTreeSet;

use marquee_schema::Stored;
use serde::Deserialize;

use crate::ids::{EventId, HallId};
use crate::money::Currency;
use crate::refusal::Refusal;

/// What is fixed before a performance goes on sale. All instants are milliseconds since 1970, UTC.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 14)]
pub struct Terms {
    /// What is shown.
    pub event: EventId,
    /// Where.
    pub hall: HallId,
    /// Which version of the hall's layout.
    pub layout_version: u32,
    /// When it starts.
    pub starts_at_ms: u64,
    /// No hold before this instant.
    pub on_sale_from_ms: u64,
    /// No hold from this instant on.
    pub on_sale_until_ms: u64,
    /// The currency of all prices.
    pub currency: Currency,
    /// Keys of the concessions, the first being the default: `adult`, `child`, ....
    pub concessions: Vec<String>,
    /// What a ticket costs, by category of the layout and concession. A pair that is not listed is not sold.
    pub prices: Vec<Price>,
    /// Under which conditions a buyer gets money back.
    pub refund: RefundPolicy,
    /// The most live tickets (held and booked) one customer may have; 0 for no limit.
    pub ticket_limit: u16,
    /// How long a hold lasts.
    pub hold_ms: u64,
    /// By how much a hold can be extended, once; 0 for not at all.
    pub extension_ms: u64,
    /// The least time that an order's hold still lasts from the moment it is placed, for the payment to be made.
    pub payment_ms: u64,
    /// How long it has its hall: nobody else can have it then. Of level 2. Without it that is not looked at, and neither is what
    /// came with it: sales end with the performance, halves of a minor unit are rounded up, whoever bought before it was moved
    /// gets the price back for a while, and an account's ticket limit is not used up by others who name its address.
    #[stored(since = 2)]
    #[serde(default)]
    pub occupancy: Option<Occupancy>,
}

/// How long a performance has its hall.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 2, fields = 3)]
pub struct Occupancy {
    /// From its start until then.
    pub until_ms: u64,
    /// Whether it is meant to be there at the same time as others.
    pub is_shared: bool,
    /// Whether the sale ends with it. It does not where the end is guessed.
    pub ends_sale: bool,
    /// The last time that its start was moved.
    #[stored(since = 2)]
    #[serde(default)]
    pub moved: Option<Moved>,
}

impl Occupancy {
    /// From when on nobody can buy, whatever else is said of the sale.
    #[must_use]
    pub const fn sold_until_ms(&self) -> u64 {
        if self.ends_sale { self.until_ms } else { u64::MAX }
    }
}

/// A start that was moved: whoever had bought before may be unable to come.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 2, fields = 2)]
pub struct Moved {
    /// Who bought before then had the earlier start in mind.
    pub bought_before_ms: u64,
    /// Until when they get the whole price back.
    pub whole_until_ms: u64,
}

/// How long a performance has its hall if nobody has said how long it is.
pub const LENGTH_USUAL_MS: u64 = 2 * 60 * 60 * 1_000;

/// The price of a ticket.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 3)]
pub struct Price {
    /// Index into the layout's categories.
    pub category: u8,
    /// Index into [`Terms::concessions`].
    pub concession: u8,
    /// Minor units of [`Terms::currency`], not negative.
    pub amount: i64,
}

/// Until when a buyer may cancel, and what comes back. An order keeps the policy that it was bought under. Unless the organizer says
/// otherwise, everything comes back until a day before the start; what the seller cancels is always paid back whole.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 0, fields = 2)]
pub struct RefundPolicy {
    /// How long before the start a buyer can last cancel.
    pub until_ms_before: u64,
    /// The share of the price that comes back, in hundredths of a percent: 10,000 is everything.
    pub share_basis_points: u16,
    /// Whether half a minor unit is the buyer's. Orders say so from level 2 on.
    #[stored(since = 2)]
    #[serde(default)]
    pub halves_up: bool,
}

/// The most that a ticket can cost, in minor units: sums of an order's tickets stay far from overflowing.
pub const PRICE_MAX: i64 = 1_000_000_000_000;

impl Terms {
    /// Until when a buyer can cancel under a policy, if the performance starts when these terms say.
    #[must_use]
    pub const fn cancel_until_ms(&self, policy: RefundPolicy) -> u64 {
        self.starts_at_ms.saturating_sub(policy.until_ms_before)
    }

    /// From when on nobody can buy: the sale is over, or the performance is.
    #[must_use]
    pub fn sold_until_ms(&self) -> u64 {
        self.occupancy.map_or(u64::MAX, |occupancy| occupancy.sold_until_ms()).min(self.on_sale_until_ms)
    }

    /// Whether the performance is over, as far as that is known.
    #[must_use]
    pub fn is_over(&self, now_ms: u64) -> bool {
        self.occupancy.is_some_and(|occupancy| now_ms >= occupancy.sold_until_ms())
    }

    /// The last time that its start was moved.
    #[must_use]
    pub fn moved(&self) -> Option<Moved> {
        self.occupancy.and_then(|occupancy| occupancy.moved)
    }

    /// Until when the whole price comes back of what was bought then, because the start was moved afterwards; 0 if it was not.
    #[must_use]
    pub fn whole_until_ms(&self, placed_at_ms: u64) -> u64 {
        self.moved()
            .filter(|moved| placed_at_ms < moved.bought_before_ms)
            .map_or(0, |moved| moved.whole_until_ms)
    }

    /// Until when it has its hall.
    #[must_use]
    pub fn hall_until_ms(&self) -> u64 {
        let usual_ms = self.starts_at_ms.saturating_add(LENGTH_USUAL_MS);
        self.occupancy.map_or(usual_ms, |occupancy| occupancy.until_ms)
    }

    /// Refuses terms that cannot be sold under, for a layout of so many categories.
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
        if self.hall_until_ms() < self.starts_at_ms {
            return wrong("it ends before it starts");
        }
        if self.hold_ms == 0 {
            return wrong("a hold lasts for some time");
        }
        if self.refund.share_basis_points > 10_000 {
            return wrong("more than the price cannot come back");
        }
        Ok(())
    }
}

impl RefundPolicy {
    /// What comes back of a price, in whole minor units.
    #[must_use]
    pub fn share_of(&self, amount: i64) -> i64 {
        // Widened, so that no amount overflows.
        let share = i128::from(amount) * i128::from(self.share_basis_points.min(10_000));
        (if self.halves_up { share + 5_000 } else { share } / 10_000) as i64
    }
}

/// Whether a performance is for sale.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum PerformanceStatus {
    /// It will take place.
    #[stored(since = 0)]
    Scheduled,
    /// It was called off; everyone is refunded.
    #[stored(since = 0)]
    Cancelled,
}
