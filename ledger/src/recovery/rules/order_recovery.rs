//! Restoring an order that existed only on a replica that diverged from the majority.
//!
//! The buyer received a confirmation and may have paid. The order is imported as if its hold had expired, and
//! its payment is applied as a late payment. It books the same seats if they are free and is refunded
//! otherwise.

use crate::apply::state_updates::{FREE_SEAT, booked_by, without_prices};
use crate::apply::{ApplyError, CommandResult, LedgerEntry};
use crate::catalog::terms::PerformanceStatus;
use crate::change::{OrderNotice, OutboxTask};
use crate::checkout::rules::orders::set_booked;
use crate::command::{Outcome, PaymentResult, PricedSeat};
use crate::exchanges::ExchangeRefusal;
use crate::ids::{HoldId, OrderId};
use crate::levels;
use crate::money::currency::Money;
use crate::operations::migration::OrderImport;
use crate::orders::eligibility::Prohibition;
use crate::orders::history::{AuditRemark, OrderAction};
use crate::orders::order::{Order, OrderStatus, PaymentStatus, TicketStatus};
use crate::orders::rules::history::Cause;
use crate::payments::bank_transfer::EXPIRED_CODE;
use crate::payments::rules::gateway_updates::AMOUNT_MAX;
use crate::payments::rules::payment_results::CaptureTiming;
use crate::refusal::Refusal;
use crate::store::tables;
use crate::store::tables::order_key;

impl LedgerEntry<'_> {
    pub(crate) fn restore_order(&mut self, lost: &OrderImport) -> CommandResult {
        let offer = &self.inventory(lost.order.performance)?.offer;
        if offer.terms.layout_version != lost.layout_version {
            let words = "the hall has another seat map than when the order was placed";
            return Err(Refusal::Invalid(words.to_owned()).into());
        }
        if lost.order.replacement().is_some() || lost.order.has_other_orders() {
            return Err(ExchangeRefusal::NotImportable.into());
        }
        // The command lacks the old barcodes. Repeating the import restores them with the order.
        if self.level >= levels::IMPORTED_ORDERS && lost.order.is_imported() {
            return Err(Prohibition::WrongParty.into());
        }
        if !lost.order.refunds.is_empty() || lost.order.is_partly_settled() {
            let words = "money of the order went back, or is on its way";
            return Err(Refusal::Invalid(words.to_owned()).into());
        }
        if !self.steps.has_consistent_amounts(&lost.order) {
            return Err(Refusal::AmountMismatch.into());
        }
        let known = tables::read_order(&*self.tables.orders, lost.order.id)?;
        if known.as_ref().is_some_and(|known| known.is_same_purchase(&lost.order)) {
            return Err(Refusal::AlreadyExists.into());
        }
        // All checks passed; no rejection past this point. Assign a new id if another order has taken this
        // one.
        let id = match known {
            Some(_other) => OrderId(self.next_id(lost.order.performance)),
            None => lost.order.id,
        };
        let mut order = self.copy_as_expired(id, &lost.order);
        let total = Money { amount: order.total, currency: order.currency };
        if let Some(account) = order.buyer.account {
            self.add_task(OutboxTask::IndexOrder { account, order: id })?;
        }
        self.count_order_hold(&order)?;
        self.tables.performance_orders.insert(&order_key(order.performance, id), ())?;
        self.save_order(&mut order)?;
        match (&lost.order.payment, &lost.order.intent) {
            (PaymentStatus::Captured { at_ms }, _) if order.is_paid_by_transfer() => {
                self.record_transfer(&mut order, None, CaptureTiming::Earlier(*at_ms), &Cause::system(""))?;
                self.save_order(&mut order)?;
            }
            _ if lost.order.awaits_transfer() => self.notify_buyer(&order, OrderNotice::Expired)?,
            (PaymentStatus::Captured { at_ms }, Some(intent)) => {
                let now_ms = self.at.now_ms;
                let paid_ms = if lost.keeps_day { (*at_ms).min(now_ms) } else { now_ms };
                let paid = PaymentResult::Captured { intent: intent.clone(), amount: order.total };
                self.apply_payment_result(id, &paid, CaptureTiming::Earlier(paid_ms))?;
            }
            (payment @ (PaymentStatus::Free | PaymentStatus::Invoiced), _) => {
                self.book_without_payment(&mut order, payment)?
            }
            // Leave the order expired. A later result from the gateway will still find it.
            (
                PaymentStatus::Captured { .. }
                | PaymentStatus::Pending
                | PaymentStatus::ActionRequired { .. }
                | PaymentStatus::Declined { .. },
                _,
            ) => {}
        }
        let status = self.load_order(id)?.status;
        Ok(Outcome::Ordered { order: id, status, total })
    }

    /// Returns a copy of the order in the expired, unpaid state. The tickets' code versions are preserved, so
    /// the codes that the buyer already has work once the order is booked.
    fn copy_as_expired(&mut self, id: OrderId, lost: &Order) -> Order {
        let mut order = Order {
            id,
            // Use an unused hold id, because another buyer's hold may have taken the original one.
            hold: HoldId(self.next_id(lost.performance)),
            status: OrderStatus::Expired,
            payment: PaymentStatus::Pending,
            postings: lost.postings.iter().filter(|posting| posting.remark.is_some()).cloned().collect(),
            charge_task: None,
            ..lost.clone()
        };
        order.tickets.iter_mut().for_each(|ticket| ticket.status = TicketStatus::Pending);
        if order.is_paid_by_transfer() {
            order.status = OrderStatus::Declined;
            order.decline_transfer(EXPIRED_CODE);
            // The payment is recorded again.
            let is_payment = |remark: &AuditRemark| matches!(remark.action, OrderAction::InvoicePaid(_));
            order.postings.retain(|posting| !posting.remark.as_ref().is_some_and(is_payment));
        }
        order
    }

    /// Books a free order or one on invoice, if its seats are free.
    fn book_without_payment(&mut self, order: &mut Order, payment: &PaymentStatus) -> Result<(), ApplyError> {
        let places: Vec<PricedSeat> = order.tickets.iter().map(|ticket| ticket.place).collect();
        let inventory = self.inventory(order.performance)?;
        if inventory.offer.status == PerformanceStatus::Scheduled && inventory.are_unsold(&places) {
            self.inventory_mut(order.performance)?.transition_seats(
                without_prices(&places),
                FREE_SEAT,
                booked_by(order.id),
            )?;
            self.add_live_tickets(order.performance, &order.customers, places.len())?;
            order.payment = payment.clone();
            self.consume_code(order.performance, order.pricing.as_deref())?;
            set_booked(order);
            self.book_sale(order, false)?;
            self.save_order(order)?;
        }
        Ok(())
    }
}

impl Order {
    /// Returns whether the total is in range, and equals the sums of the order's lines and of its till payments.
    pub(crate) fn has_consistent_amounts(&self) -> bool {
        let total = i128::from(self.total);
        let listed = self.till_payments();
        let paid: i128 = listed.iter().map(|payment| i128::from(payment.amount)).sum();
        let prices = self.tickets.iter().map(|ticket| ticket.place.price);
        let adds_up = match &self.pricing {
            Some(pricing) => pricing.is_consistent_with(prices, self.total),
            None => prices.map(i128::from).sum::<i128>() == total,
        };
        let min = i64::from(matches!(self.payment, PaymentStatus::Captured { .. }));
        adds_up && (min..=AMOUNT_MAX).contains(&self.total) && (listed.is_empty() || paid == total)
    }
}
