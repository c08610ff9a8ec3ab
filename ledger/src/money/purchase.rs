//! The running totals of a purchase's transactions.

use marquee_schema::Stored;
use serde::Deserialize;

use super::{Amount, Item, Seller, Tender};
use crate::accounting::TaxClass;
use crate::gift_cards::{CardPayment, CardRefund};
use crate::ids::OrderId;
use crate::orders::order::Order;
use crate::recovery::lost_payments::extra_marker;

/// The lines and payments of one buyer's orders, within one venue, seller and currency. Any payment can pay for any
/// line.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 15, fields = 3)]
pub struct Purchase {
    /// The seller, which never changes once it is known.
    pub seller: Seller,
    /// One account for each order. The first order identifies the purchase.
    pub accounts: Vec<OrderAccount>,
    /// The payments, oldest first.
    pub payments: Vec<Payment>,
    /// The parts that cards paid, oldest first.
    #[stored(since = 20)]
    #[serde(default)]
    pub card_payments: Vec<CardPayment>,
    /// The refunds that went to cards, oldest first.
    #[stored(since = 20)]
    #[serde(default)]
    pub card_refunds: Vec<CardRefund>,
    /// Whether an order fee that is not [shared](Line::is_shared) belongs only to the tickets of its order and to their
    /// replacements. This is so in baskets from feature level 21 on.
    #[stored(since = 21)]
    #[serde(default)]
    pub has_separate_fees: bool,
}

/// The sums of one order's charges, and what the buyer has not paid of them. No amount is negative.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 15, fields = 6)]
pub struct OrderAccount {
    /// The order.
    pub order: OrderId,
    /// One line for each of the order's lines, or for each ticket if it has none.
    pub lines: Vec<Line>,
    /// Invoiced and not yet paid.
    pub receivable: i64,
    /// The part of chargebacks that no canceled ticket or dropped refund covers.
    pub charged_back: i64,
    /// Written off, or refunded at the gateway beyond the price.
    pub bad_debt: i64,
    /// Refunds that were written off.
    pub forfeited: i64,
    /// Whether staff decided to keep the [remainder](Self::remainder) of the latest chargeback.
    #[stored(since = 15)]
    #[serde(default)]
    pub keeps_remainder: bool,
    /// The cash rounding of [till settlements](super::TillSettlement). Unlike the other amounts, it may be negative.
    #[stored(since = 20)]
    #[serde(default)]
    pub cash_rounding: i64,
}

/// The sums of one line's charges. No amount is negative.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 15, fields = 5)]
pub struct Line {
    /// The item that is charged.
    pub item: Item,
    /// The index of the ticket that the line belongs to.
    pub ticket: Option<u8>,
    /// The tax rate, which never changes.
    pub rate: TaxClass,
    /// The price at which the line was ordered.
    pub price: Amount,
    /// Whether the line is sold and not reversed.
    pub is_sold: bool,
    /// The part that the seller kept when the line was reversed.
    #[stored(since = 15)]
    #[serde(default)]
    pub retained: Amount,
    /// Reductions of the price, or of the retained part once the line is reversed.
    #[stored(since = 15)]
    #[serde(default)]
    pub reduced: Amount,
    /// The part of `reduced` that was refunded at the gateway, which names no ticket. It moves to the next ticket that
    /// is canceled.
    #[stored(since = 15)]
    #[serde(default)]
    pub unassigned: i64,
    /// If a chargeback reversed the line, the amount that it returned.
    #[stored(since = 15)]
    #[serde(default)]
    pub charged_back: Option<i64>,
    /// The reductions of the tickets that this one replaced. They are already deducted from `price`, as far as it
    /// reaches, and pass on to the next exchange.
    #[stored(since = 15)]
    #[serde(default)]
    pub inherited: i64,
    /// The part of `retained` that repays the group discount of other tickets. It is refunded with the last of them.
    #[stored(since = 15)]
    #[serde(default)]
    pub withheld: i64,
    /// Whether the line is the fixed order fee of a basket with [separate fees](Purchase::has_separate_fees).
    #[stored(since = 21)]
    #[serde(default)]
    pub is_shared: bool,
    /// For a reversed donation, the part that was refunded by itself, before the purchase's last ticket was canceled.
    #[stored(since = 23)]
    #[serde(default)]
    pub refunded_separately: i64,
}

/// The money that moved through one tender for one checkout. A split payment at a till is two payments.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 15, fields = 3)]
pub struct Payment {
    /// The order that has the gateway's account and reference, and that numbers the payment's refunds and disputes.
    pub order: OrderId,
    /// The means of payment.
    pub tender: Tender,
    /// The sum of the movements: the money that arrived, minus refunds and chargebacks.
    pub held: i64,
    /// The amount that the checkout asks of this tender. It is stored as 0 if the order pays only for itself, so read
    /// it through [`Purchase::amount_due`].
    #[stored(since = 20)]
    #[serde(default)]
    pub due: i64,
}

impl Purchase {
    pub(crate) const fn new(seller: Seller, accounts: Vec<OrderAccount>, payments: Vec<Payment>) -> Self {
        Self {
            seller,
            accounts,
            payments,
            card_payments: Vec::new(),
            card_refunds: Vec::new(),
            has_separate_fees: false,
        }
    }

    /// Returns the account of one of the purchase's orders.
    #[must_use]
    pub fn account(&self, order: OrderId) -> Option<&OrderAccount> {
        self.accounts.iter().find(|account| account.order == order)
    }

    /// Returns what chargebacks left of the lines that they canceled. [`Order::postings`] count
    /// it as a fee, but a recovery must not, because replaying the dispute retains it again.
    pub(crate) fn retained_by_chargebacks(&self, order: OrderId) -> i64 {
        let lines = self.account(order).into_iter().flat_map(|account| &account.lines);
        lines.filter(|line| line.charged_back.is_some()).map(|line| line.retained.gross()).sum()
    }

    /// Returns the markers of the extras that were canceled, unless all tickets were too. Extras end with the last ticket
    /// that a chargeback leaves, but a recovery books their refund while the charged-back tickets are still valid.
    ///
    /// An extra that a chargeback canceled counts only if its account `is_final`, so that no win can restore it.
    pub(crate) fn ended_extras(&self, is_final: impl Fn(&OrderAccount) -> bool) -> Vec<u8> {
        let lines = |item: Item| {
            let lines = self
                .accounts
                .iter()
                .flat_map(|account| account.lines.iter().map(move |line| (account, line)));
            lines.filter(move |(_account, line)| line.item == item)
        };
        let has_ended = |item: &Item| {
            lines(*item).next().is_some()
                && lines(*item).all(|(account, line)| {
                    !line.is_sold
                        && (line.charged_back.is_none() || (*item != Item::Ticket && is_final(account)))
                })
        };
        if has_ended(&Item::Ticket) {
            return Vec::new();
        }
        [Item::OrderFee, Item::AddOn, Item::Donation]
            .into_iter()
            .filter(has_ended)
            .filter_map(extra_marker)
            .collect()
    }

    /// Returns the charges minus the movements. The buyer owes a positive balance, and is owed a negative one.
    #[must_use]
    pub fn balance(&self) -> i64 {
        self.accounts.iter().map(OrderAccount::charged).sum::<i64>()
            - self.payments.iter().map(|payment| payment.held).sum::<i64>()
    }
}

impl OrderAccount {
    /// Returns the sum of the lines' [open amounts](Line::open).
    #[must_use]
    pub fn open(&self) -> Amount {
        self.lines.iter().map(Line::open).sum()
    }

    /// Sums `amount` over the line and the fees of a ticket.
    pub(crate) fn sum_for_ticket(&self, ticket: u8, amount: fn(&Line) -> i64) -> i64 {
        self.lines.iter().filter(|line| line.ticket == Some(ticket)).map(amount).sum()
    }

    /// Returns what the seller still has for lines that a chargeback canceled but only partly returned, until staff
    /// refund or keep it.
    #[must_use]
    pub fn remainder(&self) -> i64 {
        if self.keeps_remainder { 0 } else { self.lines.iter().map(Line::remainder).sum() }
    }

    /// Returns whether a chargeback left an amount, in either direction, that staff must decide about.
    #[must_use]
    pub fn has_chargeback_balance(&self) -> bool {
        self.charged_back > 0 || self.remainder() > 0
    }

    /// Returns whether a ticket of `order` that a chargeback canceled can no longer be reissued.
    pub(crate) fn is_final(&self, order: &Order) -> bool {
        let mut tickets = self.lines.iter().filter_map(|line| line.charged_back.and(line.ticket));
        tickets.any(|ticket| !order.tickets[usize::from(ticket)].is_charged_back)
    }

    /// Returns the sum of all charges, with tax.
    #[must_use]
    pub fn charged(&self) -> i64 {
        self.open().gross() + self.forfeited - self.bad_debt
    }
}

impl Line {
    /// Returns the sum of the line's charges. No more than this can be refunded.
    #[must_use]
    pub fn open(&self) -> Amount {
        (if self.is_sold { self.price } else { Amount::ZERO }) + self.retained - self.reduced
    }

    /// Sets [`refunded_separately`](Self::refunded_separately). Call it before the reversal clears the reductions.
    pub(crate) fn record_separate_refund(&mut self, ends_with_tickets: bool) {
        if self.item == Item::Donation {
            self.refunded_separately =
                if ends_with_tickets { self.reduced.gross() } else { self.price.gross() };
        }
    }

    pub(super) fn remainder(&self) -> i64 {
        self.charged_back.map_or(0, |paid| self.open().gross().min(self.price.gross() - paid))
    }
}
