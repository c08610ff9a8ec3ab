//! A purchase's payments from cards and refunds to them. They divide its [stored value](Tender::StoredValue) by card.

use std::collections::BTreeMap;

use marquee_schema::Stored;
use serde::Deserialize;

use super::CardEvent;
use crate::accounting::Method;
use crate::catalog::terms::PRICE_MAX;
use crate::ids::{CardId, OrderId, PerformanceId, TICKETS_PER_ORDER_MAX, TicketId};
use crate::money::currency::PostingAccount;
use crate::money::{Item, Purchase, Tender};
use crate::orders::order::{Order, RefundId};
use crate::store::error::FatalError;
use crate::store::rows::OfficeRows;

/// The most that one order can cost, in minor units.
const AMOUNT_MAX: i64 = PRICE_MAX * TICKETS_PER_ORDER_MAX as i64;

/// The amount that one card paid in one checkout.
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 20, fields = 5)]
pub struct CardPayment {
    /// The order that has the checkout's payments.
    pub order: OrderId,
    /// The card that paid.
    pub card: CardId,
    /// The card's [suffix](super::Card::suffix) at the time.
    pub suffix: String,
    /// Minor units. Refunds do not lower it.
    pub amount: i64,
    /// The tickets that a pass paid for, in equal parts. Empty for other cards.
    pub visits: Vec<Visit>,
}

/// A ticket that a pass paid for.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 20, fields = 2)]
pub struct Visit {
    /// The ticket's performance.
    pub performance: PerformanceId,
    /// The ticket.
    pub ticket: TicketId,
}

/// A refund that went to a card. In its order, it has the status `PaidOtherwise`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 20, fields = 6)]
pub struct CardRefund {
    /// The order whose payment was refunded.
    pub order: OrderId,
    /// The refund's number in that order.
    pub refund: RefundId,
    /// The card that got the amount.
    pub card: CardId,
    /// Minor units.
    pub amount: i64,
    /// The number of visits that returned to a pass, or 0.
    pub visits: u16,
    /// Whether the card is new, and took the place of money.
    pub is_credit: bool,
}

/// The card payments of an order that is not sold yet. They stay after a decline, because a capture can still follow.
#[derive(Default, Stored, Deserialize)]
#[stored(since = 20)]
pub(crate) struct ReservedCards(pub(crate) Vec<CardPayment>);

impl ReservedCards {
    /// A plain order needs no read.
    pub(crate) fn read(rows: &impl OfficeRows, payer: &Order) -> Result<Vec<CardPayment>, FatalError> {
        if payer.purchase.is_none() {
            return Ok(Vec::new());
        }
        Ok(rows.one::<Self>(payer.performance.office().0, payer.id.0)?.unwrap_or_default().0)
    }
}

impl CardPayment {
    /// Returns the value of each visit, or 0 unless a pass paid.
    pub(crate) fn visit_value(&self) -> i64 {
        self.amount.checked_div(self.visits.len() as i64).unwrap_or(0)
    }
}

impl Purchase {
    /// Returns whether the purchase sold, spent or refunded to a card.
    pub(crate) fn has_cards(&self) -> bool {
        self.payments.iter().any(|payment| payment.tender == Tender::StoredValue)
            || self
                .accounts
                .iter()
                .flat_map(|account| &account.lines)
                .any(|line| line.item == Item::StoredValue)
    }

    /// Returns the sum that cards paid in the checkout of `order`, before refunds.
    #[must_use]
    pub fn paid_by_cards(&self, order: OrderId) -> i64 {
        self.card_payments.iter().filter(|payment| payment.order == order).map(|payment| payment.amount).sum()
    }

    /// Returns the method that reports use for the members of a basket, if cards paid for it.
    pub(crate) fn method_with_cards(&self, payer: OrderId) -> Option<Method> {
        let has_rest = self.payments.iter().any(|payment| payment.order == payer && payment.due > 0);
        (self.paid_by_cards(payer) > 0).then_some(if has_rest { Method::Split } else { Method::StoredValue })
    }

    /// Returns the card payments of `order`, followed by its refunds to cards as negative amounts.
    pub(crate) fn card_amounts(&self, order: OrderId) -> Vec<i64> {
        let paid = self.card_payments.iter().filter(|payment| payment.order == order);
        let refunded = self.card_refunds.iter().filter(|refund| refund.order == order);
        paid.map(|payment| payment.amount).chain(refunded.map(|refund| -refund.amount)).collect()
    }

    /// Returns the details of a refund, if it went to a card.
    #[must_use]
    pub fn card_refund(&self, order: OrderId, refund: RefundId) -> Option<&CardRefund> {
        self.card_refunds.iter().find(|known| known.order == order && known.refund == refund)
    }

    /// Returns the payment of the pass that paid for a ticket.
    #[must_use]
    pub(crate) fn pass_payment(&self, ticket: TicketId) -> Option<&CardPayment> {
        self.card_payments.iter().find(|payment| payment.visits.iter().any(|visit| visit.ticket == ticket))
    }

    /// Returns the part of a payment that has not returned to its card.
    pub(crate) fn unrefunded(&self, payment: &CardPayment) -> i64 {
        let is_own = |refund: &&CardRefund| {
            refund.order == payment.order && refund.card == payment.card && !refund.is_credit
        };
        payment.amount - self.card_refunds.iter().filter(is_own).map(|refund| refund.amount).sum::<i64>()
    }

    /// Returns whether the card payments and refunds of an untrusted record equal its stored value, within its venue.
    pub(crate) fn has_consistent_cards(&self) -> bool {
        let paid =
            self.card_payments.iter().map(|payment| (payment.order, payment.card, payment.amount, 1_i128));
        let refunded = self.card_refunds.iter().map(|refund| (refund.order, refund.card, refund.amount, -1));
        let stored = self.payments.iter().filter(|payment| payment.tender == Tender::StoredValue);
        let mut rest: i128 = stored.map(|payment| i128::from(payment.held)).sum();
        for (order, card, amount, sign) in paid.chain(refunded) {
            if self.account(order).is_none()
                || card.partition() != order.partition()
                || !(1..=AMOUNT_MAX).contains(&amount)
            {
                return false;
            }
            rest -= i128::from(amount) * sign;
        }
        rest == 0
    }

    /// Returns the amounts that the purchase has added to the balances of cards.
    pub(crate) fn card_totals(&self) -> BTreeMap<(CardEvent, CardId, OrderId), i64> {
        let mut totals = BTreeMap::new();
        for account in &self.accounts {
            for line in account.lines.iter().filter(|line| line.item == Item::StoredValue) {
                let card = CardId::sold_as(account.order.ticket(line.ticket.unwrap_or(0)));
                totals.insert((CardEvent::Issued, card, account.order), line.open().gross());
            }
        }
        for payment in &self.card_payments {
            *totals.entry((CardEvent::Spent, payment.card, payment.order)).or_default() -= payment.amount;
        }
        for refund in &self.card_refunds {
            let event = if refund.is_credit { CardEvent::Issued } else { CardEvent::Refunded };
            *totals.entry((event, refund.card, refund.order)).or_default() += refund.amount;
        }
        totals
    }
}

impl Order {
    /// Returns the part of the [amount due](Self::amount_due) that cards paid at the order's sale. It needs no read.
    #[must_use]
    pub fn paid_by_cards(&self) -> i64 {
        let Some(sale) = self.purchase.as_ref().and_then(|_part| self.capture_posting()) else { return 0 };
        let line = |account| sale.lines.iter().find(|line| line.0 == account).map_or(0_i64, |line| line.1);
        if line(PostingAccount::Sales) < 0 { line(PostingAccount::Bank) } else { 0 }
    }
}

impl CardId {
    /// Returns the id of the card that was sold as this ticket.
    #[must_use]
    pub const fn sold_as(ticket: TicketId) -> Self {
        Self(ticket.0)
    }
}
