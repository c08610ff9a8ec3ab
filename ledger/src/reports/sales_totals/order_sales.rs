//! The dated figures that one order contributes to its performance's sales totals.
//!
//! From feature level 15 on, every change is appended with the time of its [transaction](crate::money), so only an
//! import or its undo changes a past day. The journal cannot replace this record in a recount: it has no rows for free
//! tickets or for older orders, and no index by performance.

use std::collections::BTreeMap;

use marquee_schema::Stored;
use serde::Deserialize;

use super::{Day, DaySales, MoneyTotals, SalesTotals, UtcOffsets, update_map_entry};
use crate::ids::OrderId;
use crate::legacy::quotes::full_refund_quote;
use crate::money::currency::PostingAccount;
use crate::money::{Item, Line, OrderAccount, Purchase};
use crate::orders::order::{Order, OrderStatus, PaymentStatus, TicketStatus};
use crate::reports::campaigns::CampaignSales;
use crate::store::error::FatalError;
use crate::store::read::Reader;
use crate::store::rows::OfficeRows;

/// An order's part of the sales totals. It is stored only once it differs from the [derived](Self::derive) value, so a
/// plain purchase needs no row.
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 15, fields = 3)]
pub(crate) struct OrderSales {
    pub(super) sums: MoneyTotals,
    /// The changes to the order's figures, by time in Unix milliseconds.
    pub(super) changes: BTreeMap<u64, DaySales>,
    /// The part of the refunded amount that the rules below feature level 15 counted on no day.
    undated_refunds: i64,
    /// The changes to the order's [carried extras](Purchase::carried_extras), by time in Unix milliseconds.
    #[stored(since = 22)]
    #[serde(default)]
    pub(super) carried: BTreeMap<u64, i64>,
}

impl OrderSales {
    /// Derives the figures from the order's present state. This is the rule below feature level 15, so it is frozen.
    pub(crate) fn derive(order: &Order) -> Self {
        let mut sales = Self::default();
        if order.is_unbooked() {
            return sales;
        }
        sales.sums.net = order.net_revenue();
        let figures = order.sales_figures();
        let is_sale = order.status != OrderStatus::Unfulfilled;
        sales.undated_refunds = figures.refunded;
        for (at_ms, refunded) in order.returned_amounts() {
            sales.sums.refunded += refunded;
            if is_sale {
                sales.add_change(at_ms, DaySales { refunded, ..DaySales::default() });
                sales.undated_refunds -= refunded;
            }
        }
        if is_sale {
            sales.sums.at_stake = full_refund_quote(order).amount;
            sales.add_change(sold_at_ms(order), DaySales { refunded: 0, ..figures });
        }
        sales
    }

    /// Returns the stored figures of an order, or else the derived ones.
    pub(crate) fn read(rows: Option<&impl OfficeRows>, order: &Order) -> Result<Self, FatalError> {
        let stored = rows.map(|rows| Self::read_stored(rows, order)).transpose()?.flatten();
        Ok(stored.unwrap_or_else(|| Self::derive(order)))
    }

    pub(crate) fn read_stored(rows: &impl OfficeRows, order: &Order) -> Result<Option<Self>, FatalError> {
        rows.one(order.performance.office().0, order.id.0)
    }

    /// Appends the difference to the order's present figures.
    pub(crate) fn update(&mut self, order: &Order, at_stake: i64, now_ms: u64) {
        let mut change = order.sales_figures();
        change.tally(self.total(), -1);
        self.add_change(now_ms, change);
        self.sums = MoneyTotals { net: order.net_revenue(), refunded: order.refunded_total(), at_stake: 0 };
        self.set_at_stake(order, at_stake);
    }

    pub(crate) fn set_at_stake(&mut self, order: &Order, at_stake: i64) {
        self.sums.at_stake = if order.status == OrderStatus::Booked { at_stake } else { 0 };
    }

    pub(crate) fn set_carried(&mut self, amount: i64, now_ms: u64) {
        let change = amount - self.carried.values().sum::<i64>();
        update_map_entry(&mut self.carried, now_ms, |known| *known += change);
    }

    /// Returns the refund for each order with sold lines, if the seller cancels the whole purchase. An unpaid amount
    /// lowers the refund of its own order first, and then those of the others.
    pub(crate) fn amounts_at_stake(accounts: &[OrderAccount]) -> BTreeMap<OrderId, i64> {
        let mut amounts = BTreeMap::<OrderId, i64>::new();
        let mut unpaid = 0_i64;
        for account in accounts {
            let sold = account.lines.iter().filter(|line| line.is_sold);
            let open: i64 = sold.map(|line| line.open().gross()).sum();
            let paid = open - account.receivable - account.charged_back - account.bad_debt;
            unpaid += (-paid).max(0);
            if open > 0 {
                amounts.insert(account.order, paid.max(0));
            }
        }
        for amount in amounts.values_mut() {
            let offset = unpaid.min(*amount);
            *amount -= offset;
            unpaid -= offset;
        }
        amounts
    }

    /// Returns whether the changes add up to the order's present figures.
    pub(crate) fn matches(&self, order: &Order) -> bool {
        self.total() == order.sales_figures() && self.sums.net == order.net_revenue()
    }

    /// Returns the figures of a campaign report. The order itself counts while any of its tickets counts as sold.
    pub(crate) fn campaign_days(&self, clock: &UtcOffsets) -> BTreeMap<Day, CampaignSales> {
        let mut days = BTreeMap::<Day, CampaignSales>::new();
        let mut tickets = 0_i64;
        for (at_ms, change) in &self.changes {
            let orders = i64::from(tickets + change.tickets > 0) - i64::from(tickets > 0);
            tickets += change.tickets;
            let sales = CampaignSales::new(orders, change.tickets, change.sold - change.refunded);
            update_map_entry(&mut days, clock.day(*at_ms), |day| *day += sales);
        }
        days
    }

    fn total(&self) -> DaySales {
        let mut total = DaySales { refunded: self.undated_refunds, ..DaySales::default() };
        self.changes.values().for_each(|change| total.tally(*change, 1));
        total
    }

    fn add_change(&mut self, at_ms: u64, change: DaySales) {
        update_map_entry(&mut self.changes, at_ms, |known| known.tally(change, 1));
    }
}

impl Purchase {
    /// Returns the revenue that each order with sold lines gains or loses in the sales totals. The amounts sum to zero.
    ///
    /// An order fee or donation can outlive the tickets of its order. It then counts for the oldest order that still has
    /// a ticket, so that a canceled performance does not keep it. The journal leaves it with its own order.
    pub(crate) fn carried_extras(&self) -> Vec<(OrderId, i64)> {
        let is_sold_ticket = |line: &Line| line.is_sold && line.item == Item::Ticket;
        let mut amounts: Vec<(OrderId, i64)> = Vec::new();
        let mut heir = None;
        for account in self.accounts.iter().filter(|account| account.lines.iter().any(|line| line.is_sold)) {
            let mut outliving = 0;
            if account.lines.iter().any(is_sold_ticket) {
                heir = heir.or(Some(amounts.len()));
            } else if account.lines.iter().any(|line| line.item == Item::Ticket) {
                let extras = account
                    .lines
                    .iter()
                    .filter(|line| line.is_sold && matches!(line.item, Item::OrderFee | Item::Donation));
                outliving = extras.map(|line| line.open().gross()).sum();
            }
            amounts.push((account.order, -outliving));
        }
        let Some(heir) = heir else { return Vec::new() };
        amounts[heir].1 = -amounts.iter().map(|(_order, amount)| amount).sum::<i64>();
        amounts
    }
}

impl Order {
    /// Returns how far refunds, chargebacks and write-offs have lowered the [revenue](Self::net_revenue), in minor
    /// units. A refund counts for the order that granted it, whichever payment of the purchase it draws on.
    #[must_use]
    pub fn refunded_total(&self) -> i64 {
        let refunded = self.sales_figures().refunded;
        if self.is_sold() {
            return refunded;
        }
        // A captured payment that got no seats was never sold, but is refunded.
        let lines = self.capture_posting().into_iter().flat_map(|posting| &posting.lines);
        refunded + lines.filter(|line| line.0 == PostingAccount::Gateway).map(|line| line.1).sum::<i64>()
    }

    /// Returns whether the order has no money yet, or was sold at `now_ms` and is unchanged. A bank transfer never
    /// qualifies, because it is sold while it awaits its payment.
    pub(crate) fn is_plain_purchase(&self, now_ms: u64) -> bool {
        if self.is_paid_by_transfer() {
            return false;
        }
        let postings = self.postings.iter().filter(|posting| !posting.lines.is_empty()).count();
        if self.is_unbooked() {
            return postings == 0;
        }
        postings <= 1
            && sold_at_ms(self) == now_ms
            && !self.has_other_orders()
            && self.tickets.iter().all(|ticket| ticket.status == TicketStatus::Valid)
    }

    pub(super) const fn is_unbooked(&self) -> bool {
        matches!(self.status, OrderStatus::AwaitingPayment | OrderStatus::Expired | OrderStatus::Declined)
    }

    /// Returns whether the order got its tickets, or is charged and awaits a bank transfer.
    fn is_sold(&self) -> bool {
        matches!(self.status, OrderStatus::Booked | OrderStatus::Cancelled)
            || (self.is_unbooked() && self.balance(PostingAccount::Sales) != 0)
    }

    /// Returns the order's figures over all days. `sold - refunded` is the sum of its charges, less the chargebacks that
    /// reversed none. An exchanged ticket and its credit are sold only in the order that replaced it.
    fn sales_figures(&self) -> DaySales {
        let mut figures = DaySales::default();
        if self.is_sold() && !self.is_undone_import() {
            // The casts are safe: an order has at most 200 tickets.
            let exchanged = self.exchanged_ticket_count() as i64;
            let canceled = self.tickets.iter().filter(|ticket| ticket.status == TicketStatus::Cancelled);
            figures.tickets = self.tickets.len() as i64 - exchanged;
            figures.cancelled = canceled.count() as i64 - exchanged;
            figures.sold = self.total - self.exchanged_amount();
        }
        DaySales { refunded: figures.sold - self.net_revenue(), ..figures }
    }
}

impl Reader<'_> {
    /// Adds a stored order to `totals`, exactly as the ledger counts it.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn add_to_sales_totals(&self, totals: &mut SalesTotals, order: &Order) -> Result<(), FatalError> {
        totals.tally_order(order, &OrderSales::read(self.open_office_table()?, order)?, 1);
        Ok(())
    }
}

/// Returns the time at which an order's tickets became valid: the capture time, or the order time for a free
/// or imported order, or one on invoice.
fn sold_at_ms(order: &Order) -> u64 {
    match order.payment {
        PaymentStatus::Captured { at_ms } if !order.is_on_invoice() && !order.is_imported() => at_ms,
        PaymentStatus::Captured { .. }
        | PaymentStatus::Invoiced
        | PaymentStatus::Free
        | PaymentStatus::Pending
        | PaymentStatus::ActionRequired { .. }
        | PaymentStatus::Declined { .. } => order.placed_at_ms,
    }
}
