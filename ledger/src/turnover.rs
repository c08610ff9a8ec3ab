//! What a performance sold: by day, by price category and concession, and what went back.
//!
//! A [`Turnover`] is the sum of what each order adds to it ([`add`](Turnover::add)), and nothing else but the views and
//! holds that there were: whoever changes an order takes out what it was and adds what it is. So a turnover can be begun at any time,
//! some orders at a step, while the performance sells on; and the [audit](crate::audit) can count it again.
//!
//! It has an entry for each day on which something was sold or given back, and for each price type: some kilobytes for a year.
//!
//! Amounts are minor units. All numbers can be negative on their way: an order is taken out before it is added again.

mod reading;

use std::collections::BTreeMap;
use std::num::NonZeroU64;

use marquee_schema::Stored;
pub(crate) use reading::read;
use serde::Deserialize;

use crate::ids::{COUNTER_MAX, HoldId, OrderId};
use crate::money::Currency;
use crate::order::{Order, OrderStatus, PaymentStatus, RefundStatus, TicketStatus};

/// How often a [`Clock`] can be set.
pub const CLOCK_CHANGES_MAX: usize = 64;

const DAY_MS: i64 = 24 * 60 * 60 * 1_000;

/// A day by its number: how many days it is after the first of 1970, where the venue is.
pub type Day = u32;

/// What a venue's clocks show: by how many seconds they are ahead of UTC, from each instant on (milliseconds since 1970).
///
/// Nodes may know different rules about time zones. Whoever begins a turnover says what the clocks show, and all replicas
/// go by that.
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 5)]
pub struct Clock(pub Vec<(u64, i32)>);

/// What a performance sold.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 5, fields = 11)]
pub struct Turnover {
    /// The last order that is counted; all are if it is [`EVERY_ORDER`].
    pub through: OrderId,
    /// Which day it is when.
    pub clock: Clock,
    /// The counter of the group's ids when holds began to be counted.
    pub holds_after: u64,
    /// Holds that were made since.
    pub holds: i64,
    /// Those of them whose places were bought.
    pub holds_bought: i64,
    /// Orders that are paid and have valid tickets.
    pub booked: i64,
    /// Orders whose payment is under way, or may come yet.
    pub waiting: i64,
    /// Orders of which every ticket was cancelled.
    pub cancelled: i64,
    /// Refunds that the gateway has not carried out.
    pub refunds_under_way: i64,
    /// Refunds that the gateway refused.
    pub refunds_failed: i64,
    /// What was sold in each currency: there may have been several, one after the other.
    pub sales: BTreeMap<Currency, Sales>,
    /// How often the seat map was seen. Of level 6.
    #[stored(since = 6)]
    #[serde(default)]
    pub views: Option<NonZeroU64>,
}

/// The [`through`](Turnover::through) of a turnover that is complete.
pub const EVERY_ORDER: OrderId = OrderId(u128::MAX);

/// What was sold in one currency.
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 5, fields = 3)]
pub struct Sales {
    /// What came and went.
    pub sums: Sums,
    /// What was sold and paid back on each day.
    pub days: BTreeMap<Day, DaySales>,
    /// Valid tickets by the indices of their category and concession.
    pub types: BTreeMap<(u8, u8), TypeSales>,
}

/// What came and went.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 5, fields = 3)]
pub struct Sums {
    /// What was captured, less what went back or is on its way.
    pub net: i64,
    /// What went back or is on its way.
    pub refunded: i64,
    /// What goes back if the seller cancels every valid ticket.
    pub at_stake: i64,
}

/// What happened on a day.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 5, fields = 4)]
pub struct DaySales {
    /// Tickets that were sold.
    pub tickets: i64,
    /// Those of them that were cancelled, then or later.
    pub cancelled: i64,
    /// What was paid for the tickets.
    pub sold: i64,
    /// What was given back, for tickets of whatever day.
    pub refunded: i64,
}

/// The valid tickets of a price category and concession.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 5, fields = 2)]
pub struct TypeSales {
    /// How many.
    pub tickets: i64,
    /// Their prices.
    pub amount: i64,
}

impl Clock {
    /// The day that it is at an instant.
    #[must_use]
    pub fn day(&self, at_ms: u64) -> Day {
        let later = self.0.partition_point(|(from_ms, _ahead)| *from_ms <= at_ms);
        // The first holds for what was before it, too.
        let ahead_s = self.0.get(later.saturating_sub(1)).map_or(0, |(_from_ms, ahead_s)| *ahead_s);
        let at_ms = i64::try_from(at_ms).unwrap_or(i64::MAX);
        let day = at_ms.saturating_add(i64::from(ahead_s) * 1_000).div_euclid(DAY_MS);
        Day::try_from(day.max(0)).unwrap_or(Day::MAX)
    }

    /// Whether it runs forwards, and is set few times enough.
    pub(crate) fn is_sound(&self) -> bool {
        self.0.len() <= CLOCK_CHANGES_MAX && self.0.is_sorted_by(|(before, _), (after, _)| before < after)
    }
}

impl Turnover {
    /// One that has not counted anything.
    #[must_use]
    pub fn new(clock: Clock, holds_after: u64) -> Self {
        Self {
            through: OrderId(0),
            clock,
            holds_after: holds_after & COUNTER_MAX,
            holds: 0,
            holds_bought: 0,
            booked: 0,
            waiting: 0,
            cancelled: 0,
            refunds_under_way: 0,
            refunds_failed: 0,
            sales: BTreeMap::new(),
            views: None,
        }
    }

    /// The same before its first order was counted; views and holds cannot be counted again.
    #[must_use]
    pub fn begun_again(&self, clock: Clock) -> Self {
        Self { holds: self.holds, views: self.views, ..Self::new(clock, self.holds_after) }
    }

    /// How often the seat map was seen.
    #[must_use]
    pub fn views(&self) -> u64 {
        self.views.map_or(0, NonZeroU64::get)
    }

    /// Whether all orders are counted.
    #[must_use]
    pub fn is_complete(&self) -> bool {
        self.through == EVERY_ORDER
    }

    /// Whether a hold was made since holds are counted.
    pub(crate) const fn has_seen(&self, hold: HoldId) -> bool {
        (hold.0 >> 8) as u64 & COUNTER_MAX > self.holds_after
    }

    /// Adds what an order brought.
    pub fn add(&mut self, order: &Order) {
        self.count(order, 1);
    }

    /// Takes an order out that was added, as it was then.
    pub fn take(&mut self, order: &Order) {
        self.count(order, -1);
    }

    fn count(&mut self, order: &Order, sign: i64) {
        let is_sale = match order.status {
            OrderStatus::AwaitingPayment | OrderStatus::Lapsed => {
                self.waiting += sign;
                return;
            }
            OrderStatus::Declined => return,
            OrderStatus::Unfulfilled => false,
            OrderStatus::Booked => {
                self.booked += sign;
                true
            }
            OrderStatus::Cancelled => {
                self.cancelled += sign;
                true
            }
        };
        if is_sale && self.has_seen(order.hold) {
            self.holds_bought += sign;
        }
        for refund in &order.refunds {
            match refund.status {
                RefundStatus::Requested => self.refunds_under_way += sign,
                RefundStatus::Settled | RefundStatus::AtGateway { .. } => {}
                RefundStatus::Failed { .. } => self.refunds_failed += sign,
            }
        }
        let clock = &self.clock;
        change(&mut self.sales, order.currency, |sales| sales.count(order, is_sale, clock, sign));
    }
}

impl Sales {
    /// `is_sale` is whether the order ever had tickets: if not, its money only came and went.
    fn count(&mut self, order: &Order, is_sale: bool, clock: &Clock, sign: i64) {
        let is_back = |status: &RefundStatus| status.is_paid_back() || *status == RefundStatus::Requested;
        let refunds = order.refunds.iter().filter(|refund| is_back(&refund.status));
        for refund in refunds {
            self.sums.refunded += sign * refund.amount;
            if is_sale {
                let day = clock.day(refund.requested_at_ms);
                change(&mut self.days, day, |day| day.refunded += sign * refund.amount);
            }
        }
        let net = order.refundable();
        self.sums.net += sign * net;
        if is_sale {
            let (valid, cancelled) = self.count_tickets(order, sign);
            self.sums.at_stake += sign * valid.min(net).max(0);
            change(&mut self.days, clock.day(sold_at_ms(order)), |day| {
                // At most `TICKETS_PER_ORDER_MAX`.
                day.tickets += sign * order.tickets.len() as i64;
                day.cancelled += sign * cancelled;
                day.sold += sign * order.total;
            });
        }
    }

    /// Gives the price of the valid tickets, and how many are cancelled.
    fn count_tickets(&mut self, order: &Order, sign: i64) -> (i64, i64) {
        let (mut valid, mut cancelled) = (0, 0);
        for ticket in &order.tickets {
            let place = &ticket.place;
            match ticket.status {
                TicketStatus::Valid => {
                    valid += place.price;
                    // Nobody comes in with a ticket whose money the bank took back.
                    if !order.is_blocked() {
                        change(&mut self.types, (place.category, place.concession), |sales| {
                            sales.tickets += sign;
                            sales.amount += sign * place.price;
                        });
                    }
                }
                TicketStatus::Cancelled => cancelled += 1,
                TicketStatus::Pending => {}
            }
        }
        (valid, cancelled)
    }
}

/// When an order's tickets became valid: with the payment, or at once.
const fn sold_at_ms(order: &Order) -> u64 {
    match order.payment {
        PaymentStatus::Captured { at_ms } => at_ms,
        PaymentStatus::Free
        | PaymentStatus::Pending
        | PaymentStatus::ActionRequired { .. }
        | PaymentStatus::Declined { .. } => order.placed_at_ms,
    }
}

/// Changes an entry. One that says nothing is not kept, so that equal sums have equal records.
fn change<K: Ord, V: Default + PartialEq>(entries: &mut BTreeMap<K, V>, key: K, change: impl FnOnce(&mut V)) {
    use std::collections::btree_map::Entry;
    match entries.entry(key) {
        Entry::Occupied(mut known) => {
            change(known.get_mut());
            if *known.get() == V::default() {
                known.remove();
            }
        }
        Entry::Vacant(unknown) => {
            let mut value = V::default();
            change(&mut value);
            if value != V::default() {
                unknown.insert(value);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_day_begins_at_midnight_where_the_venue_is() {
        const HOUR_MS: u64 = 3_600_000;
        let utc = Clock::default();
        assert_eq!((utc.day(0), utc.day(24 * HOUR_MS - 1), utc.day(24 * HOUR_MS)), (0, 0, 1));
        // An hour ahead, and two from the hundredth hour on.
        let berlin = Clock(vec![(10, 3_600), (100 * HOUR_MS, 7_200)]);
        assert_eq!(berlin.day(0), 0, "what was before the first time is as after it");
        assert_eq!((berlin.day(23 * HOUR_MS - 1), berlin.day(23 * HOUR_MS)), (0, 1));
        assert_eq!((berlin.day(118 * HOUR_MS - 1), berlin.day(118 * HOUR_MS)), (4, 5));
        let chicago = Clock(vec![(0, -21_600)]);
        assert_eq!((chicago.day(0), chicago.day(30 * HOUR_MS - 1), chicago.day(30 * HOUR_MS)), (0, 0, 1));
        assert!(berlin.is_sound() && !Clock(vec![(5, 0), (5, 1)]).is_sound());
        assert!(!Clock((0..65).map(|at| (at, 0)).collect()).is_sound());
    }
}
