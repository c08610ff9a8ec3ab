//! Applies the outcome of a dispute to an order's tickets and refunds. Requires feature level 9.
//!
//! A chargeback is money that the buyer already has, so it pays for the tickets that it cancels and for refunds that
//! were not sent. The `Chargebacks` account holds the difference. A positive balance is the seller's loss. A negative
//! balance is owed to the buyer, so [`offset_chargebacks`](LedgerEntry::offset_chargebacks) turns it into a refund.
//!
//! | event | Gateway | Chargebacks | Sales | Owed |
//! |---|---|---|---|---|
//! | dispute lost | −amount | +amount | | |
//! | its tickets canceled | | −price | +price | |
//! | unsent refund dropped | | −refund | | +refund |
//! | lost dispute won | +amount | −amount | | |
//! | its tickets reissued | | +price | −price | |
//! | negative balance refunded | | +balance | | −balance |

use crate::apply::LedgerEntry;
use crate::catalog::terms::PerformanceStatus;
use crate::change::{OrderNotice, TicketNotice};
use crate::command::PricedSeat;
use crate::legacy::quotes::full_refund_quote;
use crate::money::currency::PostingAccount::{Chargebacks, Goodwill, Owed, Sales};
use crate::orders::eligibility::DisputeState;
use crate::orders::history::Actor;
use crate::orders::order::{Order, RefundId, RefundStatus};
use crate::orders::rules::history::Cause;
use crate::store::error::FatalError;

const REMAINDER_REASON: &str = "Owed after the bank's decision on a dispute.";

impl LedgerEntry<'_> {
    /// Cancels the tickets of an order whose chargeback is already posted. The caller must save the order.
    pub(super) fn apply_lost_dispute(&mut self, order: &mut Order) -> Result<(), FatalError> {
        self.cancel_charged_back_tickets(order)?;
        self.close_dispute(order)
    }

    /// Cancels all valid tickets and posts their price against the chargeback. The caller must save the order.
    pub(super) fn cancel_charged_back_tickets(&mut self, order: &mut Order) -> Result<(), FatalError> {
        let tickets = order.valid_ticket_indices();
        let price = full_refund_quote(order).price;
        if !tickets.is_empty() {
            // The seats are always freed. An occupied seat matters only while a till can still sell it.
            let level = self.level();
            if self.at.now_ms <= self.inventory_mut(order.performance)?.offer.terms.default_closing_ms(level)
            {
                self.record_used_returns(order, &tickets, true, &Cause::by(Actor::Gateway))?;
            }
            self.revoke_tickets(order, &tickets, &[])?;
            tickets.iter().for_each(|index| order.tickets[*index].is_charged_back = true);
            self.add_posting(order, &[(Sales, price), (Chargebacks, -price)]);
            self.add_cancellation_remark(order, &tickets, &Cause::by(Actor::Gateway));
            self.notify_buyer(order, OrderNotice::ChargedBack)?;
        }
        Ok(())
    }

    /// Unblocks or reissues the tickets of an order whose money is back at the gateway. The caller must save the
    /// order.
    pub(super) fn apply_won_dispute(
        &mut self,
        order: &mut Order,
        was_blocked: bool,
    ) -> Result<(), FatalError> {
        if was_blocked && !order.is_blocked() {
            self.notify_holders(order, &order.valid_ticket_indices(), TicketNotice::ValidAgain)?;
        }
        if !order.is_charged_back() {
            self.reissue_tickets(order)?;
        }
        self.close_dispute(order)
    }

    /// Drops unsent refunds that chargebacks have paid, and refunds what chargebacks have not paid. The caller must
    /// save the order.
    pub(super) fn offset_chargebacks(&mut self, order: &mut Order) -> Result<(), FatalError> {
        for index in 0..order.refunds.len() {
            if order.balance(Chargebacks) > 0 && order.refunds[index].status.is_unsent() {
                order.refunds[index].status = RefundStatus::Dropped;
                let amount = order.refunds[index].amount;
                self.add_posting(order, &[(Owed, amount), (Chargebacks, -amount)]);
            }
        }
        let shortfall = (-order.balance(Chargebacks)).max(0);
        let owed = shortfall.min(order.refundable()).max(0);
        self.add_posting(order, &[(Chargebacks, shortfall), (Goodwill, owed - shortfall), (Owed, -owed)]);
        if let Some(refund) = self.request_refund(order, owed, &Cause::system(REMAINDER_REASON))?
            && order.refunds[usize::from(refund.0)].task.is_some()
        {
            self.notify_buyer(order, OrderNotice::RefundSent { refund })?;
        }
        Ok(())
    }

    /// Sends the refunds that are still owed, unless another dispute is open.
    pub(super) fn close_dispute(&mut self, order: &mut Order) -> Result<(), FatalError> {
        self.offset_chargebacks(order)?;
        self.drop_covered_debts(order);
        if order.dispute_state() == DisputeState::Open {
            return Ok(());
        }
        for index in 0..order.refunds.len() {
            if order.refunds[index].status != RefundStatus::Held {
                continue;
            }
            if order.has_exchanges() && order.own_funds() < 0 {
                // The chargeback emptied the order's own payment, so the refund must draw on the others.
                let amount = order.refunds[index].amount;
                let reason = order.refunds[index].reason.clone();
                order.refunds[index].status = RefundStatus::Retried;
                if let Some(refund) = self.request_refund(order, amount, &Cause::system(&reason))? {
                    self.notify_buyer(order, OrderNotice::RefundSent { refund })?;
                }
            } else {
                let refund = RefundId(index as u16);
                self.send_refund(order, refund)?;
                self.notify_buyer(order, OrderNotice::RefundSent { refund })?;
            }
        }
        Ok(())
    }

    /// Makes the tickets that a chargeback canceled valid again, with new codes. Does so only if all of their seats
    /// are free and no part of their price has been refunded since.
    pub(super) fn reissue_tickets(&mut self, order: &mut Order) -> Result<(), FatalError> {
        let count = order.tickets.len();
        let is_affected = |index: &usize| std::mem::take(&mut order.tickets[*index].is_charged_back);
        let tickets: Vec<usize> = (0..count).filter(is_affected).collect();
        let places: Vec<PricedSeat> = tickets.iter().map(|index| order.tickets[*index].place).collect();
        let price = order.price_of(&tickets);
        if tickets.is_empty() || order.balance(Chargebacks) + price > 0 {
            return Ok(());
        }
        let inventory = self.inventory_mut(order.performance)?;
        if inventory.offer.status == PerformanceStatus::Cancelled || !inventory.are_free(&places) {
            return Ok(());
        }
        self.add_posting(order, &[(Chargebacks, price), (Sales, -price)]);
        self.reissue(order, &tickets)?;
        self.notify_holders(order, &tickets, TicketNotice::ValidAgain)
    }
}
