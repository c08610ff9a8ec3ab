//! Applying payment results from the gateway.
//!
//! Webhooks, API responses and polls can report a result early, late, twice or never. Every combination of
//! order status and payment result is therefore handled, and none is treated as an error. Each order is
//! charged with a single idempotency key, so it is paid at most once and a second capture is a duplicate of
//! the first.

use super::commit::SeatRelease;
use super::gateway_updates::AMOUNT_MAX;
use super::history::Cause;
use super::orders::set_booked;
use super::state_updates::{FREE_SEAT, booked_by, held_by, without_prices};
use super::ticket_limits::key_difference;
use super::{ApplyError, CommandResult, LedgerEntry};
use crate::change::OrderNotice;
use crate::command::{Outcome, PaymentResult, PricedSeat};
use crate::commerce::PurchaseChange;
use crate::error::FatalError;
use crate::hold::{CustomerKey, Hold};
use crate::ids::OrderId;
use crate::inventory::SeatOwner;
use crate::order::{Order, OrderStatus, PaymentStatus, TicketStatus};
use crate::refusal::Refusal;
use crate::tables;
use crate::terms::PerformanceStatus;

/// Time for which a buyer is assumed to be watching the checkout page. A later decline triggers a
/// notification.
const LATE_DECLINE_THRESHOLD_MS: u64 = 60_000;
const LIMIT_REASON: &str = "the ticket limit was reached when the payment arrived";

/// Timing of a reported capture.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum CaptureTiming {
    /// The capture is current and is recorded at the time of this entry.
    Now,
    /// The capture belongs to a restored order that was already confirmed to the buyer. The value is the
    /// capture time to record, in Unix milliseconds.
    Earlier(u64),
}

/// Availability of an order's seats when its payment is captured.
pub(super) enum SeatAvailability {
    /// The order's hold still has the seats.
    Held(Hold),
    /// The hold is gone, but the seats are free.
    Free,
    /// The seats cannot be booked, for the given reason.
    Gone(&'static str),
}

impl LedgerEntry<'_> {
    pub(super) fn settle_payment(&mut self, id: OrderId, result: &PaymentResult) -> CommandResult {
        self.apply_payment_result(id, result, CaptureTiming::Now)
    }

    /// Applies a payment result that may predate this command.
    pub(super) fn apply_payment_result(
        &mut self,
        id: OrderId,
        result: &PaymentResult,
        came: CaptureTiming,
    ) -> CommandResult {
        use OrderStatus::{AwaitingPayment, Booked, Cancelled, Declined, Lapsed, Unfulfilled};
        let mut order = self.load_order(id)?;
        if order.is_paid_by_transfer() {
            // No gateway knows the order.
            return Err(Refusal::UnknownOrder.into());
        }
        match (order.status, result) {
            (AwaitingPayment | Lapsed, PaymentResult::Processing { intent }) => {
                self.update_pending_payment(&mut order, intent, PaymentStatus::Pending)?;
            }
            (AwaitingPayment | Lapsed, PaymentResult::ActionRequired { intent, url }) => {
                self.update_pending_payment(
                    &mut order,
                    intent,
                    PaymentStatus::ActionRequired { url: url.clone() },
                )?;
            }
            (AwaitingPayment | Lapsed | Declined, PaymentResult::Captured { intent, amount }) => {
                self.record_capture(&mut order, (intent, *amount), came)?;
            }
            (AwaitingPayment, PaymentResult::Declined { code, message }) => {
                let payment = PaymentStatus::Declined { code: code.clone(), message: message.clone() };
                self.decline_order(&mut order, payment)?;
            }
            (Lapsed, PaymentResult::Declined { code, message }) => {
                let is_known = matches!(order.payment, PaymentStatus::Declined { .. });
                order.payment = PaymentStatus::Declined { code: code.clone(), message: message.clone() };
                self.remove_task(order.charge_task.take())?;
                if !is_known {
                    self.notify_late_decline(&order)?;
                }
                self.save_order(&mut order)?;
            }
            (Booked | Unfulfilled | Cancelled, PaymentResult::Captured { .. }) => {
                if order.payment == PaymentStatus::Free {
                    return Err(Refusal::AmountMismatch.into());
                }
            }
            // Ignore a stale result.
            (
                Booked | Declined | Unfulfilled | Cancelled,
                PaymentResult::Processing { .. }
                | PaymentResult::ActionRequired { .. }
                | PaymentResult::Declined { .. },
            ) => {}
        }
        Ok(Outcome::Settled { status: order.status })
    }

    fn update_pending_payment(
        &mut self,
        order: &mut Order,
        intent: &str,
        payment: PaymentStatus,
    ) -> Result<(), FatalError> {
        if matches!(order.payment, PaymentStatus::Declined { .. })
            || (order.intent.as_deref() == Some(intent) && order.payment == payment)
        {
            return Ok(());
        }
        order.intent = Some(intent.to_owned());
        order.payment = payment;
        self.save_order(order)
    }

    /// Marks the order as declined. The buyer can place a new order for the same hold until it expires.
    fn decline_order(&mut self, order: &mut Order, payment: PaymentStatus) -> Result<(), FatalError> {
        let mut hold = tables::read_hold(&*self.tables.holds, order.hold.0)?.ok_or_else(|| {
            FatalError::contradiction(format!("{} awaits payment without a hold", order.id))
        })?;
        let more = key_difference(&order.customers, &hold.customers);
        self.subtract_live_tickets(order.performance, &more, order.tickets.len())?;
        hold.order = None;
        if let Some(link) = self.load_payment_link(order.hold, &hold)? {
            self.set_expiry(order.hold, &mut hold, link.expires_at_ms);
        }
        self.steps.mark_declined(self, order.hold, &hold)?;
        self.save_hold(order.hold, &hold)?;
        order.status = OrderStatus::Declined;
        order.payment = payment;
        self.remove_task(order.charge_task.take())?;
        self.notify_late_decline(order)?;
        self.save_order(order)
    }

    /// Notifies the buyer of a failed payment if it failed so late that they may have missed it.
    fn notify_late_decline(&mut self, order: &Order) -> Result<(), FatalError> {
        if self.writes_to_all && self.at.now_ms.saturating_sub(order.placed_at_ms) > LATE_DECLINE_THRESHOLD_MS
        {
            self.notify_buyer(order, OrderNotice::Declined)?;
        }
        Ok(())
    }

    /// Records a capture. Books all of the order's seats if possible, and otherwise refunds the payment.
    fn record_capture(
        &mut self,
        order: &mut Order,
        (intent, amount): (&str, i64),
        came: CaptureTiming,
    ) -> Result<(), ApplyError> {
        if self.steps.is_impossible_payment(order, amount) {
            return Err(Refusal::AmountMismatch.into());
        }
        let places: Vec<PricedSeat> = order.tickets.iter().map(|ticket| ticket.place).collect();
        let whereabouts = self.seat_availability(order, &places, came)?;
        let obstacle = if came == CaptureTiming::Now && self.is_claim_displaced(order)? {
            Some(LIMIT_REASON)
        } else if amount == self.amount_due(order)? {
            self.exchange_obstacle(order, !matches!(whereabouts, SeatAvailability::Held(_)))?
        } else {
            Some("another amount was paid than the order costs")
        };
        // All checks passed; no rejection past this point.
        self.remove_task(order.charge_task.take())?;
        order.intent = Some(intent.to_owned());
        let at_ms = match came {
            CaptureTiming::Now => self.at.now_ms,
            CaptureTiming::Earlier(at_ms) => at_ms,
        };
        order.payment = PaymentStatus::Captured { at_ms };
        let refund_reason = if obstacle.is_none() {
            match whereabouts {
                SeatAvailability::Held(hold) => {
                    // If an earlier decline detached the hold from this order, the tickets are counted under
                    // the hold's customer keys and must move to the order's. The two sets can differ: the
                    // order may add the buyer's keys, or have none after anonymization.
                    let counted = if hold.order.is_some() { &order.customers } else { &hold.customers };
                    let (less, more) = (
                        key_difference(counted, &order.customers),
                        key_difference(&order.customers, counted),
                    );
                    self.subtract_live_tickets(order.performance, &less, places.len())?;
                    self.remove_hold(order.hold, &hold)?;
                    self.book_seats(order, &places, held_by(order.hold), &more)?;
                    None
                }
                SeatAvailability::Free => {
                    let customers = order.customers.clone();
                    self.book_seats(order, &places, FREE_SEAT, &customers)?;
                    None
                }
                SeatAvailability::Gone(why) => Some(why),
            }
        } else {
            if let SeatAvailability::Held(hold) = whereabouts
                && hold.order.is_some()
            {
                self.free_hold(order.hold, &hold)?;
            }
            obstacle
        };
        if let Some(reason) = refund_reason {
            order.status = OrderStatus::Unfulfilled;
            order.tickets.iter_mut().for_each(|ticket| ticket.status = TicketStatus::Cancelled);
            self.book_unfulfilled(order, amount, reason)?;
        }
        let notice =
            if refund_reason.is_none() { self.book_online_sale(order)? } else { OrderNotice::Unfulfilled };
        match (refund_reason, came) {
            // Also notify the buyer of a restored order, who already received tickets from the diverged
            // replica.
            (Some(_), CaptureTiming::Now | CaptureTiming::Earlier(_)) | (None, CaptureTiming::Now) => {
                self.notify_buyer(order, notice)?;
            }
            (None, CaptureTiming::Earlier(_)) => {}
        }
        Ok(self.save_order(order)?)
    }

    /// Gives an order its seats. The caller must book the sale.
    pub(super) fn book_seats(
        &mut self,
        order: &mut Order,
        places: &[PricedSeat],
        from: (crate::change::SeatStatus, SeatOwner),
        customers: &[CustomerKey],
    ) -> Result<(), FatalError> {
        self.release_claimed_seats(order)?;
        let to = booked_by(order.id);
        self.inventory_mut(order.performance)?.transition_seats(without_prices(places), from, to)?;
        self.add_live_tickets(order.performance, customers, places.len())?;
        self.consume_code(order.performance, order.pricing.as_deref())?;
        self.settle_counts(order)?;
        set_booked(order);
        self.drop_party_of_buyer(order)
    }

    pub(super) fn commit_unfulfilled(
        &mut self,
        order: &mut Order,
        amount: i64,
        reason: &str,
    ) -> Result<(), FatalError> {
        let cause = Cause::system(reason);
        let plan =
            self.plan_checked(order, PurchaseChange::Payment { tender: order.tender(), amount }, &cause)?;
        self.commit(order, plan, SeatRelease::NeverBooked, &cause).map(drop)
    }

    pub(super) fn seat_availability(
        &mut self,
        order: &Order,
        places: &[PricedSeat],
        came: CaptureTiming,
    ) -> Result<SeatAvailability, ApplyError> {
        let hold = tables::read_hold(&*self.tables.holds, order.hold.0)?;
        let now_ms = self.at.now_ms;
        // A restored order was already confirmed to its buyer, so it may exceed the limits of its promo code.
        let released = hold.as_ref().and_then(|hold| hold.pricing.as_deref());
        if came == CaptureTiming::Now
            && self.check_code_limits(order.performance, order.pricing.as_deref(), released)?.is_err()
        {
            return Ok(SeatAvailability::Gone("the promo code was used up when the payment arrived"));
        }
        if came == CaptureTiming::Now && !self.has_stock_for(order, hold.as_ref())? {
            return Ok(SeatAvailability::Gone("a tier or an add-on was sold out when the payment arrived"));
        }
        if came == CaptureTiming::Now && self.exceeds_limit_by_now(order, hold.as_ref())? {
            return Ok(SeatAvailability::Gone(LIMIT_REASON));
        }
        // A till may have sold the reservation of a phone order. Other standing tickets would then be a second purchase.
        let has_lost_reservation = hold.is_none()
            && came == CaptureTiming::Now
            && order.replacement().is_none()
            && self.load_extension(order.id)?.taken_by.is_some();
        let is_resized = hold.as_ref().is_some_and(|hold| self.was_resized(hold, places));
        let needed = if hold.is_none() { self.unclaimed_seats(order, places)? } else { Vec::new() };
        let inventory = self.inventory(order.performance)?;
        match inventory.offer.status {
            PerformanceStatus::Cancelled => {
                return Ok(SeatAvailability::Gone("the performance was cancelled"));
            }
            PerformanceStatus::Scheduled => {}
        }
        Ok(match hold {
            // The hold belongs to this order, or was detached from it by an earlier decline.
            Some(hold) if !is_resized && hold.order.is_none_or(|by| by == order.id) => {
                SeatAvailability::Held(hold)
            }
            Some(_) => SeatAvailability::Gone("the places were ordered again"),
            None if came == CaptureTiming::Now && inventory.offer.terms.has_ended(now_ms) => {
                SeatAvailability::Gone("the performance was over when the payment came")
            }
            None if !has_lost_reservation && inventory.are_free(&needed) => SeatAvailability::Free,
            None => SeatAvailability::Gone("the places were gone when the payment came"),
        })
    }
}

impl Order {
    pub(super) fn is_impossible_payment(&self, amount: i64) -> bool {
        amount <= 0 || amount > AMOUNT_MAX.max(self.total)
    }
}
