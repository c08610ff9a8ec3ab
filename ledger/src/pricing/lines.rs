//! Order lines: the stored result of the price calculation.
//!
//! Lines never change after the order is placed. A ticket's lines are reversed when the ticket is canceled, and the
//! other lines when the order's last valid ticket is. A line therefore cannot be reversed twice.

use std::collections::BTreeMap;

use marquee_schema::Stored;
use serde::Deserialize;

use super::calculation::split_line;
use super::percent::Percent;
use super::sales_rules::{LineRefund, Tax};
use crate::catalog::terms::PRICE_MAX;
use crate::command::PricedSeat;
use crate::ids::TICKETS_PER_ORDER_MAX;
use crate::orders::order;
use crate::orders::order::{Order, TicketStatus};

/// Maximum sum of an order's list prices. It leaves room to add up many orders without overflow.
const LIST_TOTAL_MAX: i64 = PRICE_MAX * TICKETS_PER_ORDER_MAX as i64;

/// Maximum size of an order's lines, which are rewritten with every change to the order. A line counts as its name
/// plus `LINE_OVERHEAD_BYTES`.
const LINES_BYTES_MAX: usize = 128 << 10;
const LINE_OVERHEAD_BYTES: usize = 40;

/// The priced content of a hold or order.
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 12, fields = 5)]
pub struct Pricing {
    /// Each ticket followed by its fees, then add-ons, order fees and the donation.
    pub lines: Vec<OrderLine>,
    /// The tax rule that the lines were computed with.
    pub tax: Option<Tax>,
    /// The time that selected the tier, in Unix milliseconds. Repricing a hold keeps it.
    pub priced_at_ms: u64,
    /// The promo code that was entered. An exchange that carries it over takes no uses, and only the added discount.
    pub code: Option<Box<CodeUse>>,
    /// Whether a group discount keeps the buyer from canceling only some tickets.
    pub forbids_partial_returns: bool,
}

/// One item on a receipt. `list_price - discount == net + tax`.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 12, fields = 8)]
pub struct OrderLine {
    /// The item that is charged.
    pub kind: LineKind,
    /// The name of the fee, add-on or cause. For a ticket, the code or name of its discount or tier, if any. From
    /// feature level 15, every ticket that earned a group discount has its name, and a ticket that uses a code only
    /// for access or fees has the code unless it has another name.
    pub name: String,
    /// The amount before the discount, including tax.
    pub list_price: i64,
    /// The discount, including tax.
    pub discount: i64,
    /// The amount paid, without tax.
    pub net: i64,
    /// The tax paid.
    pub tax: i64,
    /// `None` if no tax applies, which differs from a rate of 0 %.
    pub tax_rate: Option<Percent>,
    /// The refund rule for a cancellation by the buyer.
    pub refund: LineRefund,
}

/// The item that an order line charges.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
pub enum LineKind {
    /// The ticket at this index of the order, or the seat at this index of the hold.
    #[stored(since = 12)]
    Ticket(u8),
    /// A fee on the ticket at this index.
    #[stored(since = 12)]
    TicketFee(u8),
    /// A fee on the whole order.
    #[stored(since = 12)]
    OrderFee,
    /// Some units of an add-on. The line's amounts cover all of them.
    #[stored(since = 12, fields = 2)]
    AddOn {
        /// See [`AddOn::key`](super::AddOn::key).
        key: String,
        /// Number of units.
        quantity: u16,
    },
    /// A donation.
    #[stored(since = 12)]
    Donation,
}

/// What a hold or order takes from a promo code's limits.
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 12, fields = 3)]
pub struct CodeUse {
    /// The code in its normalized spelling.
    pub code: String,
    /// Number of tickets that count as uses.
    pub tickets: u32,
    /// The discount that counts toward the code's budget, including tax.
    pub discount: i64,
}

/// The sum of the lines that have one tax rate.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct TaxTotal {
    /// `None` for the lines that are not taxed.
    pub rate: Option<Percent>,
    /// The sum without tax.
    pub net: i64,
    /// The sum of the tax.
    pub tax: i64,
}

/// Sums lines by tax rate, in ascending order of the rates.
#[must_use]
pub fn tax_totals<'l>(lines: impl IntoIterator<Item = &'l OrderLine>) -> Vec<TaxTotal> {
    let mut totals = BTreeMap::new();
    for line in lines {
        let total = totals.entry(line.tax_rate).or_insert(TaxTotal { rate: line.tax_rate, net: 0, tax: 0 });
        total.net += line.net;
        total.tax += line.tax;
    }
    totals.into_values().collect()
}

/// Returns whether lines with non-negative list prices are small enough for one order.
pub(super) fn are_within_limits(lines: &[OrderLine]) -> bool {
    lines.iter().map(|line| line.name.len() + LINE_OVERHEAD_BYTES).sum::<usize>() <= LINES_BYTES_MAX
        && lines.iter().fold(0, |sum, line| line.list_price.saturating_add(sum)) <= LIST_TOTAL_MAX
}

impl LineKind {
    /// Returns the name that the API and webhooks use.
    #[must_use]
    pub const fn name(&self) -> &'static str {
        match self {
            Self::Ticket(_) => "ticket",
            Self::TicketFee(_) => "ticket_fee",
            Self::OrderFee => "order_fee",
            Self::AddOn { .. } => "add_on",
            Self::Donation => "donation",
        }
    }
}

impl OrderLine {
    /// Returns the key and quantity of an add-on's line.
    #[must_use]
    pub fn add_on(&self) -> Option<(&str, u16)> {
        let LineKind::AddOn { key, quantity } = &self.kind else { return None };
        Some((key, *quantity))
    }

    /// Returns what the buyer pays for the line.
    #[must_use]
    pub const fn amount(&self) -> i64 {
        self.net + self.tax
    }

    /// Returns the index of the ticket that the line belongs to, or `None` if it belongs to the whole order.
    #[must_use]
    pub fn ticket(&self) -> Option<usize> {
        match self.kind {
            LineKind::Ticket(index) | LineKind::TicketFee(index) => Some(index.into()),
            LineKind::OrderFee | LineKind::AddOn { .. } | LineKind::Donation => None,
        }
    }
}

impl Pricing {
    /// Returns the [plain](Self::is_plain) lines of `seats`.
    pub(crate) fn plain(seats: &[PricedSeat], priced_at_ms: u64) -> Self {
        let line = |(index, seat): (u8, &PricedSeat)| {
            split_line(LineKind::Ticket(index), "", seat.price, seat.price, None)
        };
        Self { lines: (0..=u8::MAX).zip(seats).map(line).collect(), priced_at_ms, ..Self::default() }
    }

    /// Returns the sum of all lines.
    #[must_use]
    pub fn total(&self) -> i64 {
        self.lines.iter().map(OrderLine::amount).sum()
    }

    /// Returns the tax in all lines.
    #[must_use]
    pub fn tax_amount(&self) -> i64 {
        self.lines.iter().map(|line| line.tax).sum()
    }

    /// Returns the sum of the lines that belong to no ticket: order fees, add-ons and the donation.
    #[must_use]
    pub fn extras(&self) -> i64 {
        self.lines.iter().filter(|line| line.ticket().is_none()).map(OrderLine::amount).sum()
    }

    /// Returns whether every line adds up, and the lines sum to each ticket's price and to `total`. The input may be
    /// untrusted: no value causes an overflow.
    #[must_use]
    pub fn is_consistent_with(&self, ticket_prices: impl IntoIterator<Item = i64>, total: i64) -> bool {
        let adds_up = |line: &OrderLine| {
            let parts = [line.discount, line.net, line.tax];
            parts.iter().all(|part| *part >= 0)
                && parts.into_iter().map(i128::from).sum::<i128>() == i128::from(line.list_price)
        };
        if !self.lines.iter().all(adds_up) || !are_within_limits(&self.lines) {
            return false;
        }
        let prices: Vec<i64> = ticket_prices.into_iter().collect();
        let mut sums = vec![0; prices.len()];
        for line in &self.lines {
            let Some(index) = line.ticket() else { continue };
            let Some(sum) = sums.get_mut(index) else { return false };
            *sum += line.amount();
        }
        let is_in_range = |used: &CodeUse| {
            used.tickets as usize <= prices.len() && (0..=LIST_TOTAL_MAX).contains(&used.discount)
        };
        sums == prices && self.total() == total && self.code.as_deref().is_none_or(is_in_range)
    }

    /// Returns whether the lines add nothing to the tickets' prices: there is no tax, discount, code or further line.
    #[must_use]
    pub fn is_plain(&self) -> bool {
        let is_plain = |line: &OrderLine| {
            matches!(line.kind, LineKind::Ticket(_)) && line.discount == 0 && line.name.is_empty()
        };
        self.tax.is_none() && self.code.is_none() && self.lines.iter().all(is_plain)
    }
}

impl Order {
    /// Returns the order's lines. An order from before feature level 12 has none, and its tax is not recorded.
    #[must_use]
    pub fn lines(&self) -> &[OrderLine] {
        self.pricing.as_ref().map_or(&[], |pricing| &pricing.lines)
    }

    /// See [`Pricing::extras`].
    #[must_use]
    pub fn extras(&self) -> i64 {
        self.pricing.as_ref().map_or(0, |pricing| pricing.extras())
    }

    /// Returns the lines that are sold and not reversed.
    pub fn live_lines(&self) -> impl Iterator<Item = &OrderLine> {
        let has_ticket = self.valid_tickets().next().is_some();
        let is_valid = |index| {
            self.tickets.get(index).is_some_and(|ticket: &order::Ticket| ticket.status == TicketStatus::Valid)
        };
        self.lines().iter().filter(move |line| line.ticket().map_or(has_ticket, is_valid))
    }

    /// Returns the lines that canceling the tickets at these indices would reverse.
    pub(crate) fn lines_reversed_by<'o>(
        &'o self,
        tickets: &'o [usize],
    ) -> impl Iterator<Item = &'o OrderLine> {
        let is_last = self.is_ended_by(tickets);
        self.lines()
            .iter()
            .filter(move |line| line.ticket().map_or(is_last, |index| tickets.contains(&index)))
    }

    /// Returns the amount that canceling the tickets at these indices would reverse.
    #[must_use]
    pub(crate) fn price_of(&self, tickets: &[usize]) -> i64 {
        let prices =
            tickets.iter().filter_map(|index| self.tickets.get(*index)).map(|ticket| ticket.place.price);
        prices.sum::<i64>() + if self.is_ended_by(tickets) { self.extras() } else { 0 }
    }

    /// Returns the price of everything that is sold and not reversed.
    #[must_use]
    pub fn live_amount(&self) -> i64 {
        self.price_of(&self.valid_ticket_indices())
    }

    /// Returns whether the order's group discount lets the buyer cancel the tickets at these indices without the
    /// others.
    #[must_use]
    pub fn allows_return_of(&self, tickets: &[usize]) -> bool {
        !self.forbids_partial_returns() || self.is_ended_by(tickets)
    }

    pub(crate) fn forbids_partial_returns(&self) -> bool {
        self.pricing.as_ref().is_some_and(|pricing| pricing.forbids_partial_returns)
    }

    /// Returns whether there are `tickets`, and the order has no valid ticket besides them.
    #[must_use]
    pub(crate) fn is_ended_by(&self, tickets: &[usize]) -> bool {
        !tickets.is_empty() && self.valid_tickets().all(|(index, _ticket)| tickets.contains(&index))
    }
}
