//! Refunds and disputes in a [purchase](crate::orders::purchase) with several orders.
//!
//! Each payment stays with its order. Money that another order needs moves through the `Exchange` account, by a pair
//! of opposite postings:
//!
//! | event | first order | second order |
//! |---|---|---|
//! | a refund draws on the second order's payment | Owed +, Exchange − | Owed −, Exchange + |
//! | a chargeback pays for the second order's tickets | Chargebacks −, Exchange + | Chargebacks +, Exchange − |
//! | a refund at the gateway returned the second order's credit | Goodwill −, Exchange + | Goodwill +, Exchange − |
//!
//! These functions load and save other orders than the one that they are given. Callers must therefore not keep a
//! second order of the purchase in memory.

use crate::apply::LedgerEntry;
use crate::change::{OrderNotice, TicketNotice};
use crate::ids::OrderId;
use crate::money::currency::PostingAccount;
use crate::money::currency::PostingAccount::{Chargebacks, Exchange, Goodwill, Owed};
use crate::orders::history::OrderAction;
use crate::orders::order::{GatewayRefundState, Order};
use crate::orders::rules::history::Cause;
use crate::store::error::FatalError;

impl LedgerEntry<'_> {
    /// Moves the part of a refund that the order's own payment cannot cover to the other payments of its purchase, and
    /// requests it there. `amount` must already be posted as owed. Returns the part that stays with the order.
    pub(super) fn draw_on_purchase(
        &mut self,
        order: &mut Order,
        amount: i64,
        cause: &Cause<'_>,
        notifies: bool,
    ) -> Result<i64, FatalError> {
        let excess = if order.has_exchanges() { amount.min(-order.own_funds()) } else { 0 };
        if excess <= 0 {
            return Ok(amount);
        }
        // A chargeback has paid this part. It is owed again if the bank reverses the chargeback.
        let charged_back = excess.min(order.balance(Chargebacks)).max(0);
        self.add_posting(order, &[(Owed, charged_back), (Chargebacks, -charged_back)]);
        let mut rest = excess - charged_back;
        for mut payer in self.other_orders(order)? {
            let part = rest.min(payer.own_funds());
            if part <= 0 || !self.claim_for_refund(payer.id)? {
                continue;
            }
            rest -= part;
            self.transfer(&mut payer, order, Owed, part);
            self.add_remark(order, OrderAction::RefundedThrough { order: payer.id, amount: part }, cause);
            if let Some(refund) = self.request_refund(&mut payer, part, cause)?
                && notifies
            {
                self.notify_buyer(&payer, OrderNotice::Refunded { refund })?;
            }
            self.save_order(&mut payer)?;
        }
        // No payment here holds the rest: the buyer already has it, or it pays for tickets at the venue's new owner.
        self.add_posting(order, &[(Owed, rest), (Goodwill, -rest)]);
        Ok(amount - excess)
    }

    /// Takes back credit that the gateway or a bank has returned to the buyer, so that it is not refunded twice. The
    /// caller must save the order.
    pub(super) fn reclaim_credit(&mut self, order: &mut Order) -> Result<(), FatalError> {
        for mut other in self.other_orders(order)?.into_iter().rev() {
            let amount = (-order.refundable()).min(-order.balance(Exchange)).min(other.balance(Exchange));
            if amount > 0 {
                self.transfer(order, &mut other, Goodwill, amount);
                self.drop_covered_debts(&mut other);
                self.save_order(&mut other)?;
            }
        }
        Ok(())
    }

    /// Applies a dispute's new state, which is already stored in `disputed`, to every order of its purchase, and saves
    /// them all.
    pub(super) fn apply_purchase_dispute(
        &mut self,
        mut disputed: Order,
        state: GatewayRefundState,
        was_blocked: bool,
    ) -> Result<(), FatalError> {
        let mut others = self.other_orders(&disputed)?;
        share_dispute_states(&mut disputed, &mut others);
        for order in std::iter::once(&mut disputed).chain(&mut others) {
            if state == GatewayRefundState::DisputeLost {
                self.cancel_charged_back_tickets(order)?;
            } else if was_blocked != order.is_blocked() {
                let notice = if was_blocked { TicketNotice::ValidAgain } else { TicketNotice::Blocked };
                self.notify_holders(order, &order.valid_ticket_indices(), notice)?;
            }
        }
        if state == GatewayRefundState::DisputeWon && !disputed.is_charged_back() {
            self.reissue_purchase(&mut disputed, &mut others)?;
        }
        others.insert(0, disputed);
        let mut orders = others;
        self.net_chargebacks(&mut orders);
        orders.iter_mut().try_for_each(|order| self.save_order(order))?;
        // Closing one order can change the others, so each is loaded again.
        for id in orders.iter().map(|order| order.id).filter(|_id| state != GatewayRefundState::Disputed) {
            let mut order = self.load_linked_order(id)?;
            self.close_dispute(&mut order)?;
            self.reclaim_credit(&mut order)?;
            self.save_order(&mut order)?;
        }
        Ok(())
    }

    /// Reissues each order's charged-back tickets, as far as the money that the bank returned pays for them.
    fn reissue_purchase(&mut self, disputed: &mut Order, others: &mut [Order]) -> Result<(), FatalError> {
        self.reissue_tickets(disputed)?;
        for order in others {
            let is_affected = |index: &usize| order.tickets[*index].is_charged_back;
            let tickets: Vec<usize> = (0..order.tickets.len()).filter(is_affected).collect();
            let needed = order.price_of(&tickets) + order.balance(Chargebacks);
            if !tickets.is_empty() && needed + disputed.balance(Chargebacks) <= 0 {
                self.transfer(order, disputed, Chargebacks, needed);
            }
            self.reissue_tickets(order)?;
        }
        Ok(())
    }

    /// Lets the chargebacks of some orders pay for the canceled tickets of others.
    fn net_chargebacks(&self, orders: &mut [Order]) {
        for index in 1..orders.len() {
            let (earlier, later) = orders.split_at_mut(index);
            let second = &mut later[0];
            for first in earlier {
                let left = first.balance(Chargebacks);
                let right = second.balance(Chargebacks);
                if left.signum() == -right.signum() {
                    self.transfer(first, second, Chargebacks, left.signum() * left.abs().min(right.abs()));
                }
            }
        }
    }

    /// Moves `amount` of the balance of `account` from one order to another.
    fn transfer(&self, from: &mut Order, to: &mut Order, account: PostingAccount, amount: i64) {
        self.add_posting(from, &[(account, -amount), (Exchange, amount)]);
        self.add_posting(to, &[(account, amount), (Exchange, -amount)]);
    }
}

/// Stores in each order the state of the other orders' disputes.
fn share_dispute_states(disputed: &mut Order, others: &mut [Order]) {
    let having = |state| -> Vec<OrderId> {
        let orders = others.iter().chain([&*disputed]);
        orders.filter(|order| order.has_gateway_state(state)).map(|order| order.id).collect()
    };
    let open = having(GatewayRefundState::Disputed);
    let lost = having(GatewayRefundState::DisputeLost);
    for order in others.iter_mut().chain([disputed]) {
        let has_other = |ids: &[OrderId]| ids.iter().any(|id| *id != order.id);
        let states = (has_other(&open), has_other(&lost));
        if let Some(part) = &mut order.purchase {
            (part.has_open_dispute, part.has_lost_dispute) = states;
        }
    }
}
