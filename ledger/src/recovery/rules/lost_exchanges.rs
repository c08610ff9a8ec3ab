//! Recording a purchase's [history](PurchaseHistory) for the gateway, and booking its exchanges again after a rollback.

use super::lost_payments::LOST_ORDER_REASON;
use crate::apply::{ApplyError, CommandResult, LedgerEntry};
use crate::change::OrderNotice;
use crate::command::PricedSeat;
use crate::exchanges::{ExchangeRefusal, Replacement};
use crate::ids::TicketId;
use crate::money::commit::SeatRelease;
use crate::money::{Item, PurchaseChange, read_purchase};
use crate::orders::eligibility::Party;
use crate::orders::history::Actor;
use crate::orders::order::{Buyer, Order, OrderStatus, PaymentStatus, RefundId, TicketStatus};
use crate::orders::rules::history::Cause;
use crate::payments::rules::gateway_updates::AMOUNT_MAX;
use crate::recovery::lost_payments::{
    ExchangeHistory, LostPurchase, OrderHistory, PaymentRecovery, PurchaseHistory, RecoveryCommand,
    TaskHistories,
};
use crate::refusal::Refusal;
use crate::store::error::FatalError;
use crate::store::rows::OfficeRows;

impl LedgerEntry<'_> {
    pub(crate) fn apply_recovery(&mut self, command: &RecoveryCommand) -> CommandResult {
        match command {
            RecoveryCommand::Exchange(lost, replacement) => self.recover_exchange(lost, replacement, &[]),
            RecoveryCommand::ReducedExchange(lost, replacement, reductions) => {
                self.recover_exchange(lost, replacement, reductions)
            }
            RecoveryCommand::Refunds { order, intent, refunds, history } => {
                let order = if refunds.is_empty() {
                    self.load_order(*order)?
                } else {
                    self.load_paid_order(*order, intent)?
                };
                self.commit_lost_history(order, refunds, Some(history))
            }
        }
    }

    /// Stores the history that the charge of an exchange sends to the gateway. Does nothing for another order.
    pub(crate) fn record_charge_history(&mut self, order: &Order) -> Result<(), FatalError> {
        let Some(replacement) = order.replacement() else { return Ok(()) };
        let mut orders = self.load_purchase(&self.load_linked_order(replacement.order)?)?.orders;
        orders.push(order.clone());
        self.record_task_history(order, None, &orders)
    }

    /// Stores the history of `orders` for a refund or the charge of `payer`, and drops those of its finished tasks.
    pub(crate) fn record_task_history(
        &mut self,
        payer: &Order,
        refund: Option<RefundId>,
        orders: &[Order],
    ) -> Result<(), FatalError> {
        let mut history = PurchaseHistory { orders: Vec::new() };
        for order in orders {
            let void = (0..=u8::MAX).zip(&order.tickets).filter(|(index, ticket)| {
                ticket.status == TicketStatus::Cancelled
                    && !ticket.is_charged_back
                    && order.exchanged_for(usize::from(*index)).is_none()
            });
            history.orders.push(OrderHistory {
                id: order.id,
                exchange: self.describe_exchange(order)?,
                void_tickets: void.map(|(index, _ticket)| index).collect(),
                fees: order.cancellation_fees(orders) - self.retained_by_chargebacks(order)?,
            });
        }
        if let Some(last) = history.orders.last_mut().filter(|_last| refund.is_some()) {
            last.void_tickets.extend(self.steps.ended_extras(self, orders)?);
        }
        let scope = payer.performance.office().0;
        let mut row: TaskHistories = self.tables.offices.one(scope, payer.id.0)?.unwrap_or_default();
        let is_pending =
            |id: RefundId| payer.refunds.get(usize::from(id.0)).is_some_and(|entry| entry.task.is_some());
        row.0.retain(|(known, _history)| *known != refund && known.is_some_and(is_pending));
        row.0.push((refund, history));
        self.tables.offices.put_record(scope, payer.id.0, &row)
    }

    fn describe_exchange(&mut self, order: &Order) -> Result<Option<ExchangeHistory>, FatalError> {
        let Some(mut replacement) = order.replacement().cloned() else { return Ok(None) };
        // A clerk's name does not belong at the gateway.
        if matches!(replacement.by, Actor::Clerk { .. }) {
            replacement.by = Actor::System;
        }
        let purchase = LostPurchase {
            performance: order.performance,
            layout_version: self.inventory_mut(order.performance)?.offer.terms.layout_version,
            hold: order.hold,
            seats: order.tickets.iter().map(|ticket| ticket.place).collect(),
            buyer: Buyer::default(),
            secret: order.retired_secret().unwrap_or(order.secret),
            seller: order.choice.seller.clone(),
            connected: order.choice.connected.clone(),
            pricing: order.pricing.clone(),
            replaces: Some(replacement.order),
        };
        let intent = order.intent.clone().filter(|_intent| !order.is_paid_without_gateway());
        Ok(Some(ExchangeHistory {
            purchase,
            replacement,
            intent,
            reductions: self.steps.inherited_reductions(self, order)?,
        }))
    }

    /// Returns [`ExchangeHistory::reductions`], also for an order that still awaits its payment.
    pub(crate) fn inherited_reductions(&mut self, order: &Order) -> Result<Vec<i64>, FatalError> {
        let purchase = match read_purchase(&*self.tables.offices, order)? {
            Some(stored) if stored.account(order.id).is_some() => stored,
            _ if order.was_booked() => return Ok(Vec::new()),
            _ => self.plan_checked(order, PurchaseChange::Sale, &Cause::by(Actor::System))?.state.purchase,
        };
        let tickets = purchase
            .account(order.id)
            .into_iter()
            .flat_map(|account| &account.lines)
            .filter(|line| line.item == Item::Ticket);
        let reductions: Vec<i64> = tickets.map(|line| line.inherited).collect();
        Ok(if reductions.iter().all(|amount| *amount == 0) { Vec::new() } else { reductions })
    }

    fn recover_exchange(
        &mut self,
        lost: &PaymentRecovery,
        replacement: &Replacement,
        reductions: &[i64],
    ) -> CommandResult {
        let old = self.load_order(replacement.order)?;
        let mut lost = lost.clone();
        lost.purchase.buyer = old.buyer.clone();
        let mut order = self.rebuild_order(&lost, Some(replacement))?;
        order.details.clone_from(&old.details);
        let amounts = [replacement.price, replacement.refund, replacement.fee];
        let max = self.steps.max_replaced_price(self, &old)?;
        if old.id.partition() != order.id.partition()
            || !amounts.iter().all(|amount| (0..=max).contains(amount))
            || ![0, order.tickets.len()].contains(&reductions.len())
            || !reductions.iter().all(|amount| (0..=AMOUNT_MAX).contains(amount))
            || !lost.refunds.is_empty()
            || (lost.paid.amount == 0 && !lost.rebooks)
        {
            return Err(Refusal::AmountMismatch.into());
        }
        let mut seats: Vec<PricedSeat> = Vec::new();
        if lost.rebooks {
            self.check_replaced_tickets(&old, &order, replacement)?;
            seats.clone_from(&lost.purchase.seats);
        }
        let hold = self.check_lost_seats(&lost.purchase, &seats)?;
        // All checks passed; no rejection past this point.
        if lost.paid.amount == 0 {
            order.payment = PaymentStatus::Free;
            order.intent = None;
        }
        self.join_purchase(&mut order, replacement.clone())?;
        if lost.rebooks {
            self.take_lost_seats(&mut order, hold.as_ref(), &seats)?;
            self.retire_staff_secret(&mut order)?;
            let cause = Cause::by(replacement.by.clone());
            let plan = self
                .plan_checked(&order, PurchaseChange::Sale, &cause)?
                .without_sending_refunds()
                .with_inherited_reductions(reductions);
            self.commit(&mut order, plan, SeatRelease::Checked { frees_used: false }, &cause)?;
            self.inherit_door_note(&old, &order)?;
            self.inherit_names(&order)?;
        } else {
            order.status = OrderStatus::Unfulfilled;
            order.tickets.iter_mut().for_each(|ticket| ticket.status = TicketStatus::Cancelled);
            self.take_lost_seats(&mut order, hold.as_ref(), &[])?;
            self.book_unfulfilled(&mut order, lost.paid.amount, LOST_ORDER_REASON)?;
        }
        let notice = if lost.rebooks { OrderNotice::Exchanged } else { OrderNotice::Unfulfilled };
        self.save_lost_order(order, Some(notice))
    }

    /// Returns an upper bound for [`Replacement::price`], which can include the add-ons of other orders.
    pub(crate) fn max_replaced_price(&self, old: &Order) -> Result<i64, FatalError> {
        Ok(old.total + self.other_orders(old)?.iter().map(Order::extras).sum::<i64>())
    }

    /// Rejects the exchange if a replaced ticket was canceled, transferred or used since the rollback.
    fn check_replaced_tickets(
        &mut self,
        old: &Order,
        new: &Order,
        replacement: &Replacement,
    ) -> Result<(), ApplyError> {
        let valid = old.valid_ticket_indices();
        let indices = replacement.indices();
        if indices.len() != new.tickets.len() || !indices.iter().all(|index| valid.contains(index)) {
            return Err(ExchangeRefusal::TicketsChanged.into());
        }
        let ids: Vec<TicketId> =
            replacement.tickets.iter().map(|ticket| old.id.ticket(ticket.index)).collect();
        let current = self.check_exchange(old.clone(), &ids, Party::Seller, new.performance)?.tickets;
        let quoted = self.steps.tickets_by_index(replacement);
        let is_unchanged = current.len() == ids.len()
            && current.iter().zip(&quoted).all(|(now, then)| {
                now.index == then.index && now.serial <= then.serial && (then.is_used || !now.is_used)
            });
        if is_unchanged { Ok(()) } else { Err(ExchangeRefusal::TicketsChanged.into()) }
    }
}
