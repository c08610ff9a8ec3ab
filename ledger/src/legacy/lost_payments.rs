//! Payments and refunds that a rollback lost. The refunds of one command are posted together:
//!
//! | event | Gateway | Sales | Fees | Goodwill | Owed |
//! |---|---|---|---|---|---|
//! | refunds paid | −amount | | | +amount | |
//! | their tickets canceled | | +price | −fee | −already returned | −rest of the price |
//! | a refund was the retry of a debt | | | | −debt | +debt |

use std::collections::BTreeSet;

use crate::apply::{CommandResult, LedgerEntry};
use crate::change::OrderNotice;
use crate::command::{Outcome, PricedSeat};
use crate::ids::OrderId;
use crate::legacy::quotes::full_refund_quote;
use crate::money::currency::PostingAccount::{Fees, Gateway, Goodwill, Owed, Sales};
use crate::orders::order::{
    GatewayRefundState, Order, OrderStatus, REFUNDS_MAX, RefundId, RefundStatus, TicketStatus,
};
use crate::orders::rules::history::Cause;
use crate::recovery::lost_payments::{GatewayRefund, PaymentRecovery, UNSENT_REFUND_MESSAGE};
use crate::recovery::rules::lost_payments::{LOST_ORDER_REASON, LOST_REFUND_REASON};
use crate::refusal::Refusal;

impl LedgerEntry<'_> {
    pub(super) fn post_recovered_refunds(
        &mut self,
        id: OrderId,
        intent: &str,
        refunds: &[GatewayRefund],
    ) -> CommandResult {
        let mut order = self.load_paid_order(id, intent)?;
        let known = order.refunds.len();
        let tickets = self.post_lost_refunds(&mut order, refunds)?;
        // All checks passed; no rejection past this point.
        if order.refunds.len() == known {
            return Ok(Outcome::Done);
        }
        if !tickets.is_empty() {
            let cause = Cause::system(LOST_REFUND_REASON);
            let occupied = self.record_used_returns(&mut order, &tickets, false, &cause)?;
            self.revoke_tickets(&mut order, &tickets, &occupied)?;
            self.add_cancellation_remark(&mut order, &tickets, &cause);
            let last_paid = order.refunds.iter().rposition(|entry| entry.status.is_refunded());
            // The cast is safe: every entry got a `RefundId` when it was added.
            let refund = last_paid.map(|index| RefundId(index as u16));
            self.notify_buyer(&order, OrderNotice::Cancelled { refund })?;
        }
        self.reclaim_credit(&mut order)?;
        self.save_order(&mut order)?;
        Ok(Outcome::Done)
    }

    pub(super) fn post_lost_payment(&mut self, lost: &PaymentRecovery) -> CommandResult {
        let mut order = self.rebuild_order(lost, None)?;
        self.add_posting(&mut order, &[(Gateway, lost.paid.amount), (Sales, -lost.paid.amount)]);
        for index in self.post_lost_refunds(&mut order, &lost.refunds)? {
            order.tickets[index].status = TicketStatus::Cancelled;
        }
        let seats: Vec<PricedSeat> = order.valid_tickets().map(|(_index, ticket)| ticket.place).collect();
        let rebooked: &[PricedSeat] = if lost.rebooks { &seats } else { &[] };
        let hold = self.check_lost_seats(&lost.purchase, rebooked)?;
        // All checks passed; no rejection past this point.
        self.take_lost_seats(&mut order, hold.as_ref(), rebooked)?;
        let notice = if rebooked.is_empty() {
            let quote = full_refund_quote(&order);
            order.tickets.iter_mut().for_each(|ticket| ticket.status = TicketStatus::Cancelled);
            order.status = OrderStatus::Cancelled;
            let refund = self.post_quote(&mut order, &quote, &Cause::system(LOST_ORDER_REASON))?;
            OrderNotice::Cancelled { refund }
        } else {
            OrderNotice::Booked
        };
        self.save_lost_order(order, (!seats.is_empty()).then_some(notice))
    }

    /// Adds and posts the refunds that the order lacks, and returns the indices of the valid tickets that they were
    /// for. Changes nothing but `order`. The caller must cancel the tickets.
    ///
    /// A refund that names no tickets cancels them only if the buyer has the whole payment back. A refund also names
    /// the tickets of earlier refunds. If one of those was never paid, its amount becomes a debt.
    fn post_lost_refunds(&self, order: &mut Order, refunds: &[GatewayRefund]) -> Result<Vec<usize>, Refusal> {
        let mut paid: Vec<&GatewayRefund> = Vec::new();
        for refund in refunds {
            if !order.lacks_refund(refund) {
                continue;
            }
            if !(1..=order.total).contains(&refund.amount) {
                return Err(Refusal::AmountMismatch);
            }
            if order.refunds.len() >= 2 * REFUNDS_MAX {
                return Err(Refusal::HistoryFull);
            }
            let act = if refund.has_failed {
                GatewayRefundState::RefundFailed
            } else {
                GatewayRefundState::Refunded
            };
            let status = RefundStatus::AtGateway { name: refund.name.clone(), act };
            self.push_refund(order, refund.amount, status, &Cause::system(LOST_REFUND_REASON));
            if !refund.has_failed {
                paid.push(refund);
            }
        }
        let amount: i64 = paid.iter().map(|refund| refund.amount).sum();
        self.add_posting(order, &[(Gateway, -amount), (Goodwill, amount)]);

        let is_all = order.balance(Gateway) <= 0 && paid.iter().any(|refund| refund.void_tickets.is_none());
        let named: BTreeSet<usize> = paid
            .iter()
            .flat_map(|refund| refund.void_tickets.iter().flatten())
            .map(|index| usize::from(*index))
            .collect();
        let mut tickets = order.valid_ticket_indices();
        tickets.retain(|index| is_all || named.contains(index));
        let price = order.price_of(&tickets);
        let covered = amount.min(price);

        let mut rest = amount - covered;
        for refund in paid.iter().filter(|refund| refund.key.is_some()) {
            let debt = order.refunds.iter().position(|entry| {
                matches!(entry.status, RefundStatus::Unpaid { .. }) && entry.amount == refund.amount
            });
            if let Some(index) = debt.filter(|_index| refund.amount <= rest) {
                order.refunds[index].status = RefundStatus::Retried;
                self.add_posting(order, &[(Goodwill, -refund.amount), (Owed, refund.amount)]);
                rest -= refund.amount;
            }
        }

        let fees = paid.iter().map(|refund| refund.fees).max().unwrap_or(0);
        let fee = fees.saturating_add(order.balance(Fees)).clamp(0, price - covered);
        let owed = (price - covered - fee).min(order.refundable()).max(0);
        self.add_posting(
            order,
            &[(Sales, price), (Fees, -fee), (Goodwill, fee + owed - price), (Owed, -owed)],
        );
        if owed > 0 {
            // This refund is not sent automatically, because an offline box office may still send the original.
            let status = RefundStatus::Unpaid { message: UNSENT_REFUND_MESSAGE.to_owned() };
            self.push_refund(order, owed, status, &Cause::system(LOST_REFUND_REASON));
        }
        self.drop_covered_debts(order);
        Ok(tickets)
    }
}
