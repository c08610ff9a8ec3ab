//! Sales and refund totals of a performance, by day and by price category and concession.
//!
//! Apart from the view and hold counters, a [`SalesTotals`] is the sum of each order's
//! [contribution](crate::store::read::Reader::add_to_sales_totals). Changing an order subtracts its old contribution
//! and adds the new one. Counting can therefore start at any time and proceed in batches while sales continue, and the
//! [audit](crate::audit) can recompute the totals. From feature level 15 on, a change affects only its own day.
//!
//! The totals have one entry per day with a sale or refund, and one per price type. A year of sales takes a
//! few kilobytes.
//!
//! Amounts are in minor units. All values are signed, because an order is subtracted before it is added
//! again.

mod fast_decoder;
mod order_sales;

use std::collections::BTreeMap;
use std::num::NonZeroU64;
use std::ops::AddAssign;

pub(crate) use fast_decoder::decode_sales_totals;
use marquee_schema::Stored;
pub(crate) use order_sales::OrderSales;
use serde::Deserialize;

use crate::ids::{COUNTER_MAX, HoldId, OrderId};
use crate::money::currency::Currency;
use crate::orders::order::{Order, OrderStatus, RefundStatus};

/// Maximum number of UTC offsets in a [`UtcOffsets`].
pub const MAX_UTC_OFFSETS: usize = 64;

const DAY_MS: i64 = 24 * 60 * 60 * 1_000;

/// A calendar day in the venue's time zone, as the number of days since 1970-01-01.
pub type Day = u32;

/// A venue's time zone, as pairs of a start time (in Unix milliseconds) and the UTC offset in seconds that
/// applies from then on.
///
/// Nodes may have different time zone databases. The command that creates a performance's sales totals
/// therefore carries the offsets, and all replicas use those.
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 5)]
pub struct UtcOffsets(pub Vec<(u64, i32)>);

/// Sales totals of one performance.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 5, fields = 11)]
pub struct SalesTotals {
    /// The last order counted so far, or [`ALL_ORDERS_COUNTED`] once all are counted.
    pub through: OrderId,
    /// The UTC offsets that assign timestamps to days.
    pub clock: UtcOffsets,
    /// Value of the group's id counter when these totals were created. Only holds with a higher counter are
    /// counted.
    pub holds_after: u64,
    /// Number of holds placed since these totals were created.
    pub holds: i64,
    /// Number of counted holds that led to a purchase.
    pub holds_bought: i64,
    /// Orders that are paid and have valid tickets.
    pub booked: i64,
    /// Orders whose payment is pending or may still arrive.
    pub waiting: i64,
    /// Orders whose tickets were all cancelled.
    pub cancelled: i64,
    /// Refunds that are still pending.
    pub refunds_under_way: i64,
    /// Refunds that the gateway rejected.
    pub refunds_failed: i64,
    /// Sales by currency. A performance's currency can change over time.
    pub sales: BTreeMap<Currency, CurrencySales>,
    /// Number of seat map views. Requires feature level 6.
    #[stored(since = 6)]
    #[serde(default)]
    pub views: Option<NonZeroU64>,
    /// Number of till, reseller and imported orders that are in both `holds` and `holds_bought`. Counted from
    /// feature level 11 on.
    #[stored(since = 11)]
    #[serde(default)]
    pub counter_sales: u64,
}

/// Value of [`through`](SalesTotals::through) once all orders are counted.
pub const ALL_ORDERS_COUNTED: OrderId = OrderId(u128::MAX);

/// Sales in one currency.
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 5, fields = 3)]
pub struct CurrencySales {
    /// Overall totals.
    pub sums: MoneyTotals,
    /// Sales and refunds by day.
    pub days: BTreeMap<Day, DaySales>,
    /// Valid tickets, keyed by category index and concession index.
    pub types: BTreeMap<(u8, u8), TicketTypeSales>,
}

/// Overall money totals in one currency.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 5, fields = 3)]
pub struct MoneyTotals {
    /// Captured or invoiced amount minus `refunded`.
    pub net: i64,
    /// Paid and owed refunds, chargebacks, and reductions of unpaid invoices.
    pub refunded: i64,
    /// The amount that would be refunded if the seller cancelled every valid ticket of the purchases, at all their
    /// performances. For single performances, see
    /// [`preview_performance_refunds`](crate::store::read::Reader::preview_performance_refunds).
    pub at_stake: i64,
}

/// Sales and refunds on one day. A figure is negative if the day undid more of earlier days than it added.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 5, fields = 4)]
pub struct DaySales {
    /// Number of tickets sold that day, minus exchanged ones and those of bank transfers that ended unpaid.
    pub tickets: i64,
    /// Number of tickets canceled that day. Below feature level 15, a cancellation counted on the day of the sale.
    pub cancelled: i64,
    /// Total of the orders sold that day, including order fees, add-ons and donations, minus exchange credit and bank
    /// transfers that ended unpaid.
    pub sold: i64,
    /// Amount refunded that day, regardless of when the tickets were sold.
    pub refunded: i64,
}

/// The valid tickets of a price category and concession.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 5, fields = 2)]
pub struct TicketTypeSales {
    /// Number of tickets.
    pub tickets: i64,
    /// Sum of the tickets' prices, in minor units.
    pub amount: i64,
}

impl UtcOffsets {
    /// Returns the local day that contains `at_ms`.
    #[must_use]
    pub fn day(&self, at_ms: u64) -> Day {
        let ahead_s = self.offset_s(at_ms).unwrap_or(0);
        let at_ms = i64::try_from(at_ms).unwrap_or(i64::MAX);
        let day = at_ms.saturating_add(i64::from(ahead_s) * 1_000).div_euclid(DAY_MS);
        Day::try_from(day.max(0)).unwrap_or(Day::MAX)
    }

    /// Returns the first instant after a local day, in Unix milliseconds.
    pub(crate) fn day_end_ms(&self, day: Day) -> u64 {
        let local_ms = (i64::from(day) + 1) * DAY_MS;
        let unsigned = |ms: i64| u64::try_from(ms).unwrap_or(0);
        // The offset can change around midnight, so try the one before and the one after.
        let [before_ms, after_ms] = [local_ms - DAY_MS, local_ms + DAY_MS]
            .map(|at_ms| unsigned(local_ms - i64::from(self.offset_s(unsigned(at_ms)).unwrap_or(0)) * 1_000));
        let earlier_ms = before_ms.min(after_ms);
        if self.day(earlier_ms) > day { earlier_ms } else { before_ms.max(after_ms) }
    }

    /// Returns the offset at `at_ms` in seconds, unless the table is empty. The first also applies to earlier times.
    pub(crate) fn offset_s(&self, at_ms: u64) -> Option<i32> {
        let later = self.0.partition_point(|(from_ms, _ahead)| *from_ms <= at_ms);
        self.0.get(later.saturating_sub(1)).map(|(_from_ms, ahead_s)| *ahead_s)
    }

    /// Returns whether the start times strictly increase and there are at most `MAX_UTC_OFFSETS` of them.
    pub(crate) fn is_valid(&self) -> bool {
        self.0.len() <= MAX_UTC_OFFSETS && self.0.is_sorted_by(|(before, _), (after, _)| before < after)
    }
}

impl SalesTotals {
    /// Creates totals in which no order has been counted.
    #[must_use]
    pub fn new(clock: UtcOffsets, holds_after: u64) -> Self {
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
            counter_sales: 0,
        }
    }

    /// Returns a copy with the order totals reset for a recount. View and hold counts are kept, because they
    /// cannot be recomputed.
    #[must_use]
    pub(crate) fn reset_for_recount(&self, clock: UtcOffsets) -> Self {
        Self {
            holds: self.holds,
            views: self.views,
            counter_sales: self.counter_sales,
            ..Self::new(clock, self.holds_after)
        }
    }

    /// Returns the number of seat map views.
    #[must_use]
    pub fn views(&self) -> u64 {
        self.views.map_or(0, NonZeroU64::get)
    }

    /// Returns the number of online holds, and how many of them were bought.
    #[must_use]
    pub fn online_holds(&self) -> (u64, u64) {
        let online = |count: i64| u64::try_from(count).unwrap_or(0).saturating_sub(self.counter_sales);
        (online(self.holds), online(self.holds_bought))
    }

    /// Returns whether all orders are counted.
    #[must_use]
    pub fn is_complete(&self) -> bool {
        self.through == ALL_ORDERS_COUNTED
    }

    /// Returns whether `hold` was placed after counting of holds started.
    pub(crate) const fn counts_hold(&self, hold: HoldId) -> bool {
        (hold.0 >> 8) as u64 & COUNTER_MAX > self.holds_after
    }

    /// Adds the contribution that an order's present state implies. From feature level 15 on, only
    /// [`Reader::add_to_sales_totals`](crate::store::read::Reader::add_to_sales_totals) knows the days of its changes.
    pub fn add(&mut self, order: &Order) {
        self.tally_order(order, &OrderSales::derive(order), 1);
    }

    /// Subtracts an order's contribution. Pass the order in the state in which it was added.
    pub fn subtract(&mut self, order: &Order) {
        self.tally_order(order, &OrderSales::derive(order), -1);
    }

    /// Like [`subtract`](Self::subtract) for an order that awaits payment, whose other fields do not matter.
    pub(crate) const fn subtract_waiting(&mut self) {
        self.waiting -= 1;
    }

    /// Adds or subtracts an order with its figures, depending on `sign`.
    pub(crate) fn tally_order(&mut self, order: &Order, sales: &OrderSales, sign: i64) {
        // A card is neither revenue nor attendance until it is spent.
        if !order.kind().is_admission() {
            return;
        }
        let is_sale = match order.status {
            OrderStatus::AwaitingPayment | OrderStatus::Expired => {
                self.waiting += sign;
                false
            }
            OrderStatus::Declined | OrderStatus::Unfulfilled => false,
            OrderStatus::Booked => {
                self.booked += sign;
                true
            }
            OrderStatus::Cancelled => {
                if order.is_in_order_counts() {
                    self.cancelled += sign;
                }
                true
            }
        };
        if order.is_unbooked() && order.capture_posting().is_none() && sales.changes.is_empty() {
            return;
        }
        if is_sale && self.counts_hold(order.hold) {
            self.holds_bought += sign;
        }
        for refund in &order.refunds {
            match refund.status {
                RefundStatus::Requested | RefundStatus::Held => self.refunds_under_way += sign,
                RefundStatus::Failed { .. } | RefundStatus::Unpaid { .. } => self.refunds_failed += sign,
                RefundStatus::Settled
                | RefundStatus::AtGateway { .. }
                | RefundStatus::Retried
                | RefundStatus::Dropped
                | RefundStatus::PaidOtherwise
                | RefundStatus::WrittenOff => {}
            }
        }
        let clock = &self.clock;
        update_map_entry(&mut self.sales, order.currency, |all| all.tally_order(order, sales, clock, sign));
    }
}

impl CurrencySales {
    fn tally_order(&mut self, order: &Order, sales: &OrderSales, clock: &UtcOffsets, sign: i64) {
        self.sums.net += sign * sales.sums.net;
        self.sums.refunded += sign * sales.sums.refunded;
        self.sums.at_stake += sign * sales.sums.at_stake;
        for (at_ms, change) in &sales.changes {
            update_map_entry(&mut self.days, clock.day(*at_ms), |day| day.tally(*change, sign));
        }
        for (at_ms, amount) in &sales.carried {
            self.sums.net += sign * amount;
            update_map_entry(&mut self.days, clock.day(*at_ms), |day| day.sold += sign * amount);
        }
        // Disputed or charged-back tickets do not grant entry, so leave them out.
        if order.is_blocked() {
            return;
        }
        for (_index, ticket) in order.valid_tickets() {
            let place = &ticket.place;
            update_map_entry(&mut self.types, (place.category, place.concession), |sold| {
                sold.tickets += sign;
                sold.amount += sign * place.price;
            });
        }
    }
}

impl DaySales {
    const fn tally(&mut self, change: Self, sign: i64) {
        self.tickets += sign * change.tickets;
        self.cancelled += sign * change.cancelled;
        self.sold += sign * change.sold;
        self.refunded += sign * change.refunded;
    }
}

impl AddAssign for DaySales {
    fn add_assign(&mut self, other: Self) {
        self.tally(other, 1);
    }
}

impl Order {
    /// Returns whether the sales totals count the order as waiting, booked or canceled.
    #[must_use]
    pub fn is_in_order_counts(&self) -> bool {
        if !self.kind().is_admission() {
            return false;
        }
        match self.status {
            OrderStatus::AwaitingPayment | OrderStatus::Expired | OrderStatus::Booked => true,
            OrderStatus::Cancelled => {
                self.exchanged_ticket_count() < self.tickets.len() && !self.is_undone_import()
            }
            OrderStatus::Declined | OrderStatus::Unfulfilled => false,
        }
    }
}

/// Updates a map entry and drops it if it is all zero, so that equal totals encode to identical records.
fn update_map_entry<K: Ord, V: Default + PartialEq>(
    entries: &mut BTreeMap<K, V>,
    key: K,
    change: impl FnOnce(&mut V),
) {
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
    fn days_start_at_local_midnight() {
        const HOUR_MS: u64 = 3_600_000;
        let utc = UtcOffsets::default();
        assert_eq!((utc.day(0), utc.day(24 * HOUR_MS - 1), utc.day(24 * HOUR_MS)), (0, 0, 1));
        // UTC+1, then UTC+2 from hour 100 on.
        let berlin = UtcOffsets(vec![(10, 3_600), (100 * HOUR_MS, 7_200)]);
        assert_eq!(berlin.day(0), 0, "the first offset also applies to earlier times");
        assert_eq!((berlin.day(23 * HOUR_MS - 1), berlin.day(23 * HOUR_MS)), (0, 1));
        assert_eq!((berlin.day(118 * HOUR_MS - 1), berlin.day(118 * HOUR_MS)), (4, 5));
        let chicago = UtcOffsets(vec![(0, -21_600)]);
        assert_eq!((chicago.day(0), chicago.day(30 * HOUR_MS - 1), chicago.day(30 * HOUR_MS)), (0, 0, 1));
        assert!(berlin.is_valid() && !UtcOffsets(vec![(5, 0), (5, 1)]).is_valid());
        assert!(!UtcOffsets((0..65).map(|at| (at, 0)).collect()).is_valid());
    }
}
