//! Loading a purchase, and committing a [plan](fn@crate::money::plan) for it. This is the only writer of a purchase's
//! money.
//!
//! A commit saves the other orders of the purchase, so callers must not keep a second one in memory.

use crate::apply::state_updates::{FREE_SEAT, booked_by, without_prices};
use crate::apply::{ApplyError, LedgerEntry};
use crate::change::{OrderNotice, SellerEvent, TicketNotice};
use crate::command::CancellingParty;
use crate::ids::OrderId;
use crate::money;
use crate::money::{
    ChangeContext, Effect, OrderAccount, Plan, PurchaseChange, PurchaseState, Transaction, TransactionCause,
    plan,
};
use crate::orders::history::{Actor, OrderAction};
use crate::orders::order::{Order, OrderStatus, RefundStatus, TicketStatus};
use crate::orders::rules::history::Cause;
use crate::store::error::FatalError;
use crate::store::tables;

/// The treatment of the seats of the tickets that a plan cancels or replaces.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum SeatRelease {
    /// The seats go back on sale.
    All,
    /// Used tickets are listed for the organizer. Their seats stay off sale, unless `frees_used` is set.
    Checked { frees_used: bool },
    /// The order never got its seats.
    NeverBooked,
}

impl ApplyError {
    /// Treats a refusal as an inconsistency, because the change to `order` was already checked.
    pub(crate) fn into_fatal(self, order: OrderId) -> FatalError {
        match self {
            Self::Refused(refusal) => FatalError::contradiction(format!("{order}: {refusal}")),
            Self::Broken(error) => error,
        }
    }
}

impl LedgerEntry<'_> {
    /// Loads an order that another record names.
    pub(crate) fn load_linked_order(&self, id: OrderId) -> Result<Order, FatalError> {
        tables::read_order(&*self.tables.orders, id)?.ok_or_else(|| {
            FatalError::contradiction(format!("{id} is part of a purchase, but does not exist"))
        })
    }

    /// See [`money::read_other_orders`](crate::money::read_other_orders).
    pub(crate) fn other_orders(&self, order: &Order) -> Result<Vec<Order>, FatalError> {
        money::read_other_orders(Some(&*self.tables.offices), order, |id| self.load_linked_order(id))
    }

    /// See [`Reader::order_account`](crate::store::read::Reader::order_account).
    pub(crate) fn order_account(&self, order: &Order) -> Result<OrderAccount, FatalError> {
        money::read_account(&*self.tables.offices, order)
    }

    /// See [`money::Purchase::amount_due`](crate::money::Purchase::amount_due). A plain order needs no read.
    pub(crate) fn amount_due(&self, order: &Order) -> Result<i64, FatalError> {
        if order.purchase.is_none() {
            return Ok(order.amount_due());
        }
        money::read_amount_due(&*self.tables.offices, order)
    }

    /// Returns what chargebacks left of an order's lines. Only a stored purchase has such an amount.
    pub(crate) fn retained_by_chargebacks(&self, order: &Order) -> Result<i64, FatalError> {
        let purchase = money::read_purchase(&*self.tables.offices, order)?;
        Ok(purchase.map_or(0, |purchase| purchase.retained_by_chargebacks(order.id)))
    }

    /// Returns the [markers](crate::recovery::lost_payments::extra_marker) that a refund sends for the purchase of
    /// `orders`.
    pub(crate) fn ended_extras(&self, orders: &[Order]) -> Result<Vec<u8>, FatalError> {
        let purchase = money::read_purchase(&*self.tables.offices, &orders[0])?;
        let is_final = |account: &OrderAccount| {
            orders.iter().any(|order| order.id == account.order && self.steps.is_final(account, order))
        };
        Ok(purchase.map(|purchase| purchase.ended_extras(is_final)).unwrap_or_default())
    }

    /// Loads the purchase of an order. The order's tickets and postings must still match each other.
    pub(crate) fn load_purchase(&self, order: &Order) -> Result<PurchaseState, FatalError> {
        let mut state =
            PurchaseState::read(Some(&*self.tables.offices), order, |id| self.load_linked_order(id))?;
        for other in state.orders.iter().filter(|other| other.id != order.id) {
            if !self.may_draw_on(other.id)? {
                state.surrendered.push(other.id);
            }
        }
        Ok(state)
    }

    /// Loads the purchase that an order joins when it is sold.
    fn load_purchase_for_sale(&mut self, order: &Order) -> Result<PurchaseState, FatalError> {
        if order.is_in_basket() || (order.is_paid_by_transfer() && order.capture_posting().is_some()) {
            return self.load_purchase(order);
        }
        let mut state = match order.replacement() {
            Some(replacement) => self.load_purchase(&self.load_linked_order(replacement.order)?)?,
            None => PurchaseState::empty(self.seller_of(order)?),
        };
        state.orders.push(order.clone());
        Ok(state)
    }

    /// Plans a change to an order. Writes nothing.
    pub(crate) fn plan(
        &mut self,
        order: &Order,
        change: PurchaseChange<'_>,
        cause: &Cause<'_>,
    ) -> Result<Plan, ApplyError> {
        let state = match matches!(change, PurchaseChange::Sale) {
            true => self.load_purchase_for_sale(order)?,
            false => self.load_purchase(order)?,
        };
        self.plan_in(state, order, change, cause)
    }

    /// Like [`plan`](Self::plan), for a purchase that the caller has loaded.
    pub(crate) fn plan_in(
        &mut self,
        mut state: PurchaseState,
        order: &Order,
        change: PurchaseChange<'_>,
        cause: &Cause<'_>,
    ) -> Result<Plan, ApplyError> {
        if matches!(change, PurchaseChange::Sale) {
            state.purchase.card_payments.extend(self.reserved_cards(order)?);
        }
        let now_ms = self.at.now_ms;
        let epoch = self.rollback_epoch(order.id.partition());
        let imported_rate = match state.predecessor(order) {
            Some(old) => self.imported_rate(old)?,
            None => None,
        };
        let context = ChangeContext {
            actor: &cause.actor,
            now_ms,
            reason: cause.reason,
            epoch,
            steps: self.steps,
            imported_rate,
            credit: self.credit.map(|(card, _secret)| card),
        };
        Ok(plan(state, order.id, change, context)?)
    }

    /// Plans a change that the caller has already checked.
    pub(crate) fn plan_checked(
        &mut self,
        order: &Order,
        change: PurchaseChange<'_>,
        cause: &Cause<'_>,
    ) -> Result<Plan, FatalError> {
        self.plan(order, change, cause).map_err(|error| error.into_fatal(order.id))
    }

    /// Commits a plan for `order`, unless it changes nothing. Returns whether the caller must save the order.
    pub(crate) fn commit(
        &mut self,
        order: &mut Order,
        plan: Plan,
        seats: SeatRelease,
        cause: &Cause<'_>,
    ) -> Result<bool, FatalError> {
        let Plan { state, transactions, refunds, changed, effects, .. } = plan;
        let PurchaseState { purchase, mut orders, is_stored, .. } = state;
        if changed.is_empty() {
            return Ok(false);
        }
        for transaction in &transactions {
            self.append_transaction(order.performance.partition(), transaction)?;
        }
        self.store_refund_tax(&transactions, &refunds, &cause.actor)?;
        if is_stored {
            if purchase.has_cards() {
                self.update_cards(&purchase, &orders, (&cause.actor).into())?;
            }
            self.tables.offices.put_record(order.performance.office().0, orders[0].id.0, &purchase)?;
        }
        for refund in refunds.iter().filter(|refund| refund.order != order.id) {
            self.claim_for_refund(refund.order)?;
        }
        let mut sent = Vec::new();
        for (index, effect) in effects {
            if let Effect::SendRefund(refund) = effect
                && orders.len() > 1
            {
                sent.push((index, refund));
            }
            self.apply_effect(&mut orders[index], effect, seats, cause)?;
        }
        for (index, refund) in sent {
            self.record_task_history(&orders[index], Some(refund), &orders)?;
        }
        self.steps.bill_conversion(self, &transactions, &orders, &changed)?;
        for (index, was_blocked) in changed {
            let changed = &mut orders[index];
            for refund in changed.refunds.iter_mut().filter(|refund| refund.status != RefundStatus::Requested)
            {
                self.remove_task(refund.task.take())?;
            }
            if was_blocked != changed.is_blocked() {
                let notice = if was_blocked { TicketNotice::ValidAgain } else { TicketNotice::Blocked };
                self.notify_holders(changed, &changed.valid_ticket_indices(), notice)?;
            }
            match changed.id == order.id {
                true => std::mem::swap(order, changed),
                false => self.save_order(changed)?,
            }
        }
        Ok(true)
    }

    /// Plans and commits a change that cancels no ticket at anyone's request, and saves the order.
    pub(crate) fn change_purchase(
        &mut self,
        order: &mut Order,
        change: PurchaseChange<'_>,
        cause: &Cause<'_>,
    ) -> Result<(), ApplyError> {
        let plan = self.plan(order, change, cause)?;
        // All checks passed; no rejection past this point.
        if self.commit(order, plan, SeatRelease::All, cause)? {
            self.save_order(order)?;
        }
        Ok(())
    }

    /// Amends the documents of the unchanged `orders` if `transactions` convert their purchase. Saving a changed order
    /// amends its own.
    pub(crate) fn bill_conversion(
        &mut self,
        transactions: &[Transaction],
        orders: &[Order],
        changed: &[(usize, bool)],
    ) -> Result<(), FatalError> {
        if transactions.iter().any(|transaction| transaction.cause == TransactionCause::Correction) {
            for (index, other) in orders.iter().enumerate() {
                if changed.iter().all(|change| change.0 != index) {
                    self.bill_charges(other)?;
                }
            }
        }
        Ok(())
    }

    fn apply_effect(
        &mut self,
        order: &mut Order,
        effect: Effect,
        seats: SeatRelease,
        cause: &Cause<'_>,
    ) -> Result<(), FatalError> {
        match effect {
            Effect::Cancel(mut tickets, party) => {
                // The tickets of an unpaid bank transfer are still pending.
                tickets.retain(|index| order.tickets[*index].status == TicketStatus::Valid);
                if tickets.is_empty() {
                    return Ok(());
                }
                if party == CancellingParty::Seller {
                    self.return_code_uses(order, &tickets)?;
                }
                self.release_tickets(order, &tickets, seats, cause)
            }
            Effect::Replace(tickets) => self.release_tickets(order, &tickets, seats, cause),
            Effect::ChargeBack(tickets) => {
                self.revoke_tickets(order, &tickets, &[])?;
                tickets.iter().for_each(|index| order.tickets[*index].is_charged_back = true);
                self.add_cancellation_remark(order, &tickets, cause);
                self.notify_buyer(order, OrderNotice::ChargedBack)
            }
            Effect::Reissue(tickets) => {
                // Otherwise the commit finds the order unblocked, and notifies all holders.
                if order.valid_tickets().next().is_some() {
                    self.notify_holders(order, &tickets, TicketNotice::ValidAgain)?;
                }
                self.reissue(order, &tickets)
            }
            Effect::SendRefund(refund) => self.send_refund(order, refund),
            Effect::Notify(notice) => self.notify_buyer(order, notice),
            Effect::ReportDispute(refund) => {
                self.enqueue_webhook_event(SellerEvent::Disputed { order: order.id, refund })
            }
        }
    }

    /// Makes canceled tickets valid again, with new codes, and notifies the buyer. Their seats must be free.
    pub(crate) fn reissue(&mut self, order: &mut Order, tickets: &[usize]) -> Result<(), FatalError> {
        let places: Vec<_> = tickets.iter().map(|index| order.tickets[*index].place).collect();
        self.inventory_mut(order.performance)?.transition_seats(
            without_prices(&places),
            FREE_SEAT,
            booked_by(order.id),
        )?;
        self.add_live_tickets(order.performance, &order.customers, places.len())?;
        order.status = OrderStatus::Booked;
        let epoch = self.rollback_epoch(order.id.partition());
        for index in tickets {
            let ticket = &mut order.tickets[*index];
            ticket.status = TicketStatus::Valid;
            ticket.offered = None;
            ticket.comes_ms = 0;
            ticket.replace_code(epoch);
        }
        // The cast is safe: an order has at most 200 tickets.
        self.add_remark(
            order,
            OrderAction::TicketsReissued(tickets.len() as u16),
            &Cause::by(Actor::Gateway),
        );
        self.notify_buyer(order, OrderNotice::Reissued)
    }
}
