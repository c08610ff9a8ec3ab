//! Applying payment results from the gateway.
//!
//! Webhooks, API responses and polls can report a result early, late, twice or never. Every combination of
//! order status and payment result is therefore handled, and none is treated as an error. Each order is
//! charged with a single idempotency key, so it is paid at most once and a second capture is a duplicate of
//! the first.

use super::gateway_updates::AMOUNT_MAX;
use crate::apply::state_updates::{FREE_SEAT, booked_by, held_by, without_prices};
use crate::apply::{ApplyError, CommandResult, LedgerEntry};
use crate::catalog::terms::PerformanceStatus;
use crate::change::OrderNotice;
use crate::checkout::rules::orders::set_booked;
use crate::command::{Outcome, PaymentResult, PricedSeat};
use crate::holds::hold::{CustomerKey, Hold};
use crate::holds::inventory::SeatOwner;
use crate::holds::rules::ticket_limits::key_difference;
use crate::ids::OrderId;
use crate::money::PurchaseChange;
use crate::money::commit::SeatRelease;
use crate::orders::order::{Order, OrderStatus, PaymentStatus, TicketStatus};
use crate::orders::rules::history::Cause;
use crate::refusal::Refusal;
use crate::store::error::FatalError;
use crate::store::tables;

/// Time for which a buyer is assumed to be watching the checkout page. A later decline triggers a
/// notification.
const LATE_DECLINE_THRESHOLD_MS: u64 = 60_000;
pub(super) const CARD_REASON: &str =
    "a gift card or pass no longer covered its part when the payment arrived";
const LIMIT_REASON: &str = "the ticket limit was reached when the payment arrived";

/// Timing of a reported capture.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum CaptureTiming {
    /// The capture is current and is recorded at the time of this entry.
    Now,
    /// The capture belongs to a restored order that was already confirmed to the buyer. The value is the
    /// capture time to record, in Unix milliseconds.
    Earlier(u64),
}

/// Availability of an order's seats when its payment is captured.
pub(crate) enum SeatAvailability {
    /// The order's hold still has the seats.
    Held(Hold),
    /// The hold is gone, but the seats are free.
    Free,
    /// The seats cannot be booked, for the given reason.
    Gone(&'static str),
}

impl LedgerEntry<'_> {
    pub(crate) fn settle_payment(&mut self, id: OrderId, result: &PaymentResult) -> CommandResult {
        self.apply_payment_result(id, result, CaptureTiming::Now)
    }

    /// Applies a payment result that may predate this command.
    pub(crate) fn apply_payment_result(
        &mut self,
        id: OrderId,
        result: &PaymentResult,
        came: CaptureTiming,
    ) -> CommandResult {
        let order = self.load_order(id)?;
        if order.is_paid_by_transfer() || order.is_basket_member() {
            // No gateway knows the order.
            return Err(Refusal::UnknownOrder.into());
        }
        if !matches!(result, PaymentResult::Captured { .. }) {
            for member in self.basket_members(&order)? {
                self.settle_order(member, result, came)?;
            }
        }
        self.settle_order(order, result, came)
    }

    /// Applies a payment result to one order. Only a capture can be rejected, and it covers the order's whole basket.
    fn settle_order(
        &mut self,
        mut order: Order,
        result: &PaymentResult,
        came: CaptureTiming,
    ) -> CommandResult {
        use crate::orders::order::OrderStatus::{
            AwaitingPayment, Booked, Cancelled, Declined, Expired, Unfulfilled,
        };
        match (order.status, result) {
            (AwaitingPayment | Expired, PaymentResult::Processing { intent }) => {
                self.update_pending_payment(&mut order, intent, PaymentStatus::Pending)?;
            }
            (AwaitingPayment | Expired, PaymentResult::ActionRequired { intent, url }) => {
                self.update_pending_payment(
                    &mut order,
                    intent,
                    PaymentStatus::ActionRequired { url: url.clone() },
                )?;
            }
            (AwaitingPayment | Expired | Declined, PaymentResult::Captured { intent, amount }) => {
                self.record_capture(&mut order, (intent, *amount), came)?;
            }
            (AwaitingPayment, PaymentResult::Declined { code, message }) => {
                let payment = PaymentStatus::Declined { code: code.clone(), message: message.clone() };
                self.decline_order(&mut order, payment)?;
            }
            (Expired, PaymentResult::Declined { code, message }) => {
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
        let intent = (!order.is_basket_member()).then_some(intent);
        if matches!(order.payment, PaymentStatus::Declined { .. })
            || (order.intent.as_deref() == intent && order.payment == payment)
        {
            return Ok(());
        }
        order.intent = intent.map(str::to_owned);
        order.payment = payment;
        self.save_order(order)
    }

    /// Marks the order as declined. The buyer can place a new order for the same hold until it expires.
    fn decline_order(&mut self, order: &mut Order, payment: PaymentStatus) -> Result<(), FatalError> {
        let mut hold = self.pending_hold(order)?;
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

    /// Records a capture. Books all seats of the order and its basket if possible, and otherwise refunds the payment.
    fn record_capture(
        &mut self,
        order: &mut Order,
        (intent, amount): (&str, i64),
        came: CaptureTiming,
    ) -> Result<(), ApplyError> {
        if self.steps.is_impossible_payment(order, amount) {
            return Err(Refusal::AmountMismatch.into());
        }
        let whereabouts = self.seat_availability(order, &ordered_seats(order), came)?;
        let members = self.member_seats(order, came)?;
        let obstacle = if came == CaptureTiming::Now && self.is_claim_displaced(order)? {
            Some(LIMIT_REASON)
        } else if !self.can_debit_cards(&self.reserved_cards(order)?)? {
            Some(CARD_REASON)
        } else if amount == self.amount_due(order)? {
            self.exchange_obstacle(order, !matches!(whereabouts, SeatAvailability::Held(_)))?
                .or_else(|| members.iter().find_map(|(_member, seats)| seats.obstacle()))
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
        let refund_reason = obstacle.or_else(|| whereabouts.obstacle());
        let notice = if let Some(reason) = refund_reason {
            if let SeatAvailability::Held(hold) = whereabouts
                && hold.order.is_some()
            {
                self.free_hold(order.hold, &hold)?;
            }
            set_unfulfilled(order);
            self.fail_members(order)?;
            self.book_unfulfilled(order, amount, reason)?;
            OrderNotice::Unfulfilled
        } else {
            self.take_seats(order, whereabouts)?;
            let mut booked = Vec::with_capacity(members.len());
            for (mut member, seats) in members {
                self.take_seats(&mut member, seats)?;
                booked.push(member);
            }
            self.book_checkout(order, booked)?
        };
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

    /// Returns the members of the basket of `first`, each with the availability of its seats.
    pub(super) fn member_seats(
        &mut self,
        first: &Order,
        came: CaptureTiming,
    ) -> Result<Vec<(Order, SeatAvailability)>, ApplyError> {
        let mut members: Vec<(Order, SeatAvailability)> = Vec::new();
        for member in self.basket_members(first)? {
            // Each order is checked by itself, which cannot show that one capacity or code has room for two.
            let competes = shares_limits(&member, first)
                || members.iter().any(|(other, _seats)| shares_limits(&member, other));
            let seats = if competes && !member.occupies_seats() {
                SeatAvailability::Gone("the basket had expired when the payment arrived")
            } else if came == CaptureTiming::Now && self.is_claim_displaced(&member)? {
                SeatAvailability::Gone(LIMIT_REASON)
            } else {
                self.seat_availability(&member, &ordered_seats(&member), came)?
            };
            members.push((member, seats));
        }
        Ok(members)
    }

    /// Ends the members of a basket whose payment books nothing, and frees their seats.
    pub(super) fn fail_members(&mut self, first: &Order) -> Result<(), FatalError> {
        for mut member in self.basket_members(first)? {
            if member.status == OrderStatus::AwaitingPayment {
                self.free_hold(member.hold, &self.pending_hold(&member)?)?;
            }
            member.payment.clone_from(&first.payment);
            set_unfulfilled(&mut member);
            self.notify_buyer(&member, OrderNotice::Unfulfilled)?;
            self.save_order(&mut member)?;
        }
        Ok(())
    }

    /// Gives a paid order its held or free seats. The caller must book the sale.
    pub(super) fn take_seats(
        &mut self,
        order: &mut Order,
        seats: SeatAvailability,
    ) -> Result<(), FatalError> {
        let places = ordered_seats(order);
        let SeatAvailability::Held(mut hold) = seats else {
            let customers = order.customers.clone();
            return self.book_seats(order, &places, FREE_SEAT, &customers);
        };
        // If an earlier decline detached the hold from this order, the tickets are counted under the hold's customer keys
        // and must move to the order's. The two sets can differ: the order may add the buyer's keys, or have none after
        // anonymization.
        let counted = if hold.order.is_some() { &order.customers } else { &hold.customers };
        let less = key_difference(counted, &order.customers);
        let more = key_difference(&order.customers, counted);
        self.subtract_live_tickets(order.performance, &less, places.len())?;
        self.remove_booked_hold(order, &mut hold)?;
        self.book_seats(order, &places, held_by(order.hold), &more)
    }

    /// Removes the hold whose seats `order` gets. The order takes over its stock, even if a basket changed the order fee.
    pub(crate) fn remove_booked_hold(&mut self, order: &Order, hold: &mut Hold) -> Result<(), FatalError> {
        if order.is_in_basket()
            && hold.order.is_some()
            && let Some((held, ordered)) = hold.pricing.as_mut().zip(order.pricing.as_ref())
        {
            held.lines.clone_from(&ordered.lines);
        }
        self.end_canceled_link_holds(order.hold, hold)?;
        self.remove_hold(order.hold, hold)
    }

    /// Gives an order its seats. The caller must book the sale.
    pub(crate) fn book_seats(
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

    pub(crate) fn commit_unfulfilled(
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

    pub(crate) fn seat_availability(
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
            && self.load_supplement(order.id)?.taken_by.is_some();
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

impl SeatAvailability {
    pub(super) const fn obstacle(&self) -> Option<&'static str> {
        if let Self::Gone(reason) = self { Some(*reason) } else { None }
    }
}

impl Order {
    pub(crate) fn is_impossible_payment(&self, amount: i64) -> bool {
        amount <= 0 || amount > AMOUNT_MAX.max(self.total)
    }
}

pub(super) fn ordered_seats(order: &Order) -> Vec<PricedSeat> {
    order.tickets.iter().map(|ticket| ticket.place).collect()
}

pub(super) fn set_unfulfilled(order: &mut Order) {
    order.status = OrderStatus::Unfulfilled;
    order.tickets.iter_mut().for_each(|ticket| ticket.status = TicketStatus::Cancelled);
}

/// Returns whether two orders draw on the same performance, or on promo codes of the same event.
fn shares_limits(one: &Order, other: &Order) -> bool {
    let has_code = |order: &Order| order.pricing.as_ref().is_some_and(|pricing| pricing.code.is_some());
    one.performance == other.performance || (one.event == other.event && has_code(one) && has_code(other))
}
