//! Paying with cards, and refunding to them. A refund to a card needs no gateway or till, so it is paid at once.

use super::draft::{Draft, LineId};
use crate::change::OrderNotice;
use crate::exchanges::Replacement;
use crate::gift_cards::{CardPayment, CardRefund, Visit};
use crate::ids::CardId;
use crate::money::{Item, Movement};
use crate::orders::history::OrderAction;
use crate::orders::order::{RefundId, RefundStatus};

impl Draft<'_> {
    /// Books the card payments of a sale.
    pub(super) fn debit_cards(&mut self, order: usize) {
        for (_payer, payment) in self.card_payments().into_iter().filter(|(payer, _payment)| *payer == order)
        {
            self.move_money(order, Movement::of_card(payment.card, payment.amount));
        }
    }

    /// Refunds up to `amount` for `order` to the gift cards of `payers`, starting with the last one. Returns the rest.
    pub(super) fn refund_to_cards(
        &mut self,
        payers: &[usize],
        order: usize,
        mut amount: i64,
        reason: &str,
    ) -> i64 {
        for (payer, payment) in self.card_payments().into_iter().rev() {
            let part = amount.min(self.state.purchase.unrefunded(&payment));
            let is_available = payers.contains(&payer) && !self.state.surrendered.contains(&payment.order);
            if part > 0 && payment.visits.is_empty() && is_available {
                amount -= part;
                self.return_to_card(payer, &payment, order, part, reason);
            }
        }
        amount
    }

    /// Returns the visits that paid for `lines` to their passes, and returns their value.
    pub(super) fn return_visits(&mut self, lines: &[LineId]) -> i64 {
        let mut returned = 0;
        for (payer, payment) in self.card_payments() {
            for own in lines.chunk_by(|first, second| first.0 == second.0) {
                let count = own.iter().filter(|id| self.pass_payment(**id) == Some(&payment)).count();
                let amount = payment.visit_value() * count as i64;
                if amount > 0 {
                    returned += amount;
                    self.return_to_card(payer, &payment, own[0].0, amount, self.context.reason);
                }
            }
        }
        returned
    }

    /// Moves the visits of replaced tickets to their successors in the order `new`, so that they do not return to the pass.
    pub(super) fn move_visits(&mut self, new: usize, replacement: &Replacement) {
        let order = &self.state.orders[new];
        for visit in self.state.purchase.card_payments.iter_mut().flat_map(|payment| &mut payment.visits) {
            for (index, old) in (0..=u8::MAX).zip(&replacement.tickets) {
                if visit.ticket == replacement.order.ticket(old.index) {
                    *visit = Visit { performance: order.performance, ticket: order.id.ticket(index) };
                }
            }
        }
    }

    /// Returns the open amount of a line without the value of a visit, which returns to its pass whole or not at all.
    pub(super) fn open_money(&self, id: LineId) -> i64 {
        self.line(id).open().gross() - self.pass_payment(id).map_or(0, CardPayment::visit_value)
    }

    /// Returns the sum that can still return to gift cards.
    pub(super) fn gift_card_funds(&self) -> i64 {
        let purchase = &self.state.purchase;
        let payments = purchase.card_payments.iter().filter(|payment| payment.visits.is_empty());
        payments.map(|payment| purchase.unrefunded(payment)).sum()
    }

    /// Pays a refund of `payer` into the new card `card`.
    pub(super) fn pay_as_credit(&mut self, payer: usize, refund: RefundId, card: CardId, amount: i64) {
        let order = self.order(payer).id;
        self.add_card_refund(payer, CardRefund { order, refund, card, amount, visits: 0, is_credit: true });
    }

    /// Notifies the buyer of the refunds to cards, without [the one](super::Plan::refund_of) that the notice of
    /// `except` names.
    pub(super) fn announce_card_refunds(&mut self, except: Option<usize>) {
        for payer in 0..self.changes.len() {
            let id = self.order(payer).id;
            let mut own: Vec<CardRefund> =
                self.card_refunds.iter().filter(|refund| refund.order == id).copied().collect();
            if except == Some(payer) && self.refunds.iter().all(|refund| refund.order != id) {
                own.pop();
            }
            for CardRefund { refund, .. } in own {
                self.notify(payer, OrderNotice::Refunded { refund });
            }
        }
    }

    fn return_to_card(
        &mut self,
        payer: usize,
        payment: &CardPayment,
        order: usize,
        amount: i64,
        reason: &str,
    ) {
        let refund = CardRefund {
            order: payment.order,
            refund: self.push_refund(payer, amount, RefundStatus::PaidOtherwise, reason),
            card: payment.card,
            amount,
            // The cast is safe: an order has at most 200 tickets.
            visits: amount.checked_div(payment.visit_value()).unwrap_or(0) as u16,
            is_credit: false,
        };
        self.add_card_refund(payer, refund);
        if payer != order {
            self.add_remark(order, OrderAction::RefundedThrough { order: payment.order, amount }, reason);
        }
    }

    fn add_card_refund(&mut self, payer: usize, refund: CardRefund) {
        self.move_money(payer, Movement::of_card(refund.card, -refund.amount));
        self.quote.amount += refund.amount;
        self.state.purchase.card_refunds.push(refund);
        self.card_refunds.push(refund);
    }

    /// Returns the payment of the pass whose visit a sold line is.
    pub(super) fn pass_payment(&self, id: LineId) -> Option<&CardPayment> {
        let line = self.line(id);
        let ticket = line.ticket.filter(|_ticket| line.is_sold && line.item == Item::Ticket)?;
        self.state.purchase.pass_payment(self.order(id.0).id.ticket(ticket))
    }

    /// Returns the purchase's card payments, each with the index of its order.
    fn card_payments(&self) -> Vec<(usize, CardPayment)> {
        let with_payer = |payment: &CardPayment| {
            Some((self.state.orders.iter().position(|order| order.id == payment.order)?, payment.clone()))
        };
        self.state.purchase.card_payments.iter().filter_map(with_payer).collect()
    }
}
