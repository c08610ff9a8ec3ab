//! Applying payment results from the gateway.
//!
//! Webhooks, API responses and polls can report a result early, late, twice or never. Every combination of
//! order status and payment result is therefore handled, and none is treated as an error. Each order is
//! charged with a single idempotency key, so it is paid at most once and a second capture is a duplicate of
//! the first.

use super::effects::{FREE, booked, held, places_of};
use super::orders::set_booked;
use super::refunds::Why;
use super::{Decided, LedgerEntry, Stop};
use crate::broken::Broken;
use crate::change::Notice;
use crate::command::{Outcome, PaymentResult, PricedPlace};
use crate::hold::{CustomerKey, Hold};
use crate::ids::OrderId;
use crate::inventory::Owner;
use crate::money::Account;
use crate::order::{Order, OrderStatus, PaymentStatus, TicketStatus};
use crate::refusal::Refusal;
use crate::tables;
use crate::terms::PerformanceStatus;

/// Time for which a buyer is assumed to be watching the checkout page. A later decline triggers a
/// notification.
const LOOKS_MS: u64 = 60_000;

/// Timing of a reported capture.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Came {
    /// The capture is current and is recorded at the time of this entry.
    Now,
    /// The capture belongs to a restored order that was already confirmed to the buyer. The value is the
    /// capture time to record, in Unix milliseconds.
    Earlier(u64),
}

/// Availability of an order's seats when its payment is captured.
enum Whereabouts {
    /// The order's hold still has the seats.
    Held(Hold),
    /// The hold is gone, but the seats are free.
    Free,
    /// The seats cannot be booked, for the given reason.
    Gone(&'static str),
}

impl LedgerEntry<'_> {
    pub(super) fn settle_payment(&mut self, id: OrderId, result: &PaymentResult) -> Decided {
        self.settle_payment_of(id, result, Came::Now)
    }

    /// Applies a payment result that may predate this command.
    pub(super) fn settle_payment_of(&mut self, id: OrderId, result: &PaymentResult, came: Came) -> Decided {
        use OrderStatus::{AwaitingPayment, Booked, Cancelled, Declined, Lapsed, Unfulfilled};
        let mut order = self.order(id)?;
        match (order.status, result) {
            (AwaitingPayment | Lapsed, PaymentResult::Processing { intent }) => {
                self.note_payment(&mut order, intent, PaymentStatus::Pending)?;
            }
            (AwaitingPayment | Lapsed, PaymentResult::ActionRequired { intent, url }) => {
                self.note_payment(&mut order, intent, PaymentStatus::ActionRequired { url: url.clone() })?;
            }
            (AwaitingPayment | Lapsed | Declined, PaymentResult::Captured { intent, amount }) => {
                self.capture(&mut order, (intent, *amount), came)?;
            }
            (AwaitingPayment, PaymentResult::Declined { code, message }) => {
                let payment = PaymentStatus::Declined { code: code.clone(), message: message.clone() };
                self.decline(&mut order, payment)?;
            }
            (Lapsed, PaymentResult::Declined { code, message }) => {
                let is_known = matches!(order.payment, PaymentStatus::Declined { .. });
                order.payment = PaymentStatus::Declined { code: code.clone(), message: message.clone() };
                self.remove_task(order.charge_task.take())?;
                if !is_known {
                    self.notify_unpaid(&order)?;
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

    fn note_payment(
        &mut self,
        order: &mut Order,
        intent: &str,
        payment: PaymentStatus,
    ) -> Result<(), Broken> {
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
    fn decline(&mut self, order: &mut Order, payment: PaymentStatus) -> Result<(), Broken> {
        let mut hold = tables::hold_of(&*self.tables.holds, order.hold.0)?
            .ok_or_else(|| Broken::contradiction(format!("{} awaits payment without a hold", order.id)))?;
        let more = beside(&order.customers, &hold.customers);
        self.take_live_tickets(order.performance, &more, order.tickets.len())?;
        hold.order = None;
        self.save_hold(order.hold, &hold)?;
        order.status = OrderStatus::Declined;
        order.payment = payment;
        self.remove_task(order.charge_task.take())?;
        self.notify_unpaid(order)?;
        self.save_order(order)
    }

    /// Notifies the buyer of a failed payment if it failed so late that they may have missed it.
    fn notify_unpaid(&mut self, order: &Order) -> Result<(), Broken> {
        if self.writes_to_all && self.at.now_ms.saturating_sub(order.placed_at_ms) > LOOKS_MS {
            self.notify(order, Notice::Declined)?;
        }
        Ok(())
    }

    /// Records a capture. Books all of the order's seats if possible, and otherwise refunds the payment.
    fn capture(&mut self, order: &mut Order, (intent, amount): (&str, i64), came: Came) -> Result<(), Stop> {
        if amount <= 0 {
            return Err(Refusal::AmountMismatch.into());
        }
        let places: Vec<PricedPlace> = order.tickets.iter().map(|ticket| ticket.place).collect();
        let whereabouts = self.whereabouts(order, &places, came)?;
        // All checks passed; no rejection past this point.
        self.remove_task(order.charge_task.take())?;
        order.intent = Some(intent.to_owned());
        let at_ms = match came {
            Came::Now => self.at.now_ms,
            Came::Earlier(at_ms) => at_ms,
        };
        order.payment = PaymentStatus::Captured { at_ms };
        let refund_reason = if amount == order.total {
            match whereabouts {
                Whereabouts::Held(hold) => {
                    // If an earlier decline detached the hold from this order, the tickets are counted under
                    // the hold's customer keys and must move to the order's. The two sets can differ: the
                    // order may add the buyer's keys, or have none after anonymization.
                    let counted = if hold.order.is_some() { &order.customers } else { &hold.customers };
                    let (less, more) = (beside(counted, &order.customers), beside(&order.customers, counted));
                    self.take_live_tickets(order.performance, &less, places.len())?;
                    self.remove_hold(order.hold, &hold)?;
                    self.book(order, &places, held(order.hold), &more)?;
                    None
                }
                Whereabouts::Free => {
                    let customers = order.customers.clone();
                    self.book(order, &places, FREE, &customers)?;
                    None
                }
                Whereabouts::Gone(why) => Some(why),
            }
        } else {
            if let Whereabouts::Held(hold) = whereabouts
                && hold.order.is_some()
            {
                self.let_go(order.hold, &hold)?;
            }
            Some("another amount was paid than the order costs")
        };
        if let Some(reason) = refund_reason {
            order.status = OrderStatus::Unfulfilled;
            order.tickets.iter_mut().for_each(|ticket| ticket.status = TicketStatus::Cancelled);
            self.post(order, &[(Account::Gateway, amount), (Account::Owed, -amount)]);
            self.request_refund(order, amount, &Why { reason, by: None })?;
        }
        match (refund_reason, came) {
            // Also notify the buyer of a restored order, who already received tickets from the diverged
            // replica.
            (Some(_reason), Came::Now | Came::Earlier(_)) => self.notify(order, Notice::Unfulfilled)?,
            (None, Came::Now) => self.notify(order, Notice::Booked)?,
            (None, Came::Earlier(_)) => {}
        }
        Ok(self.save_order(order)?)
    }

    fn book(
        &mut self,
        order: &mut Order,
        places: &[PricedPlace],
        from: (crate::change::SeatStatus, Owner),
        customers: &[CustomerKey],
    ) -> Result<(), Broken> {
        let to = booked(order.id);
        self.inventory_mut(order.performance)?.pass(places_of(places), from, to)?;
        self.add_live_tickets(order.performance, customers, places.len())?;
        set_booked(order);
        let total = order.total;
        self.post(order, &[(Account::Gateway, total), (Account::Sales, -total)]);
        Ok(())
    }

    fn whereabouts(
        &mut self,
        order: &Order,
        places: &[PricedPlace],
        came: Came,
    ) -> Result<Whereabouts, Stop> {
        let hold = tables::hold_of(&*self.tables.holds, order.hold.0)?;
        let now_ms = self.at.now_ms;
        let inventory = self.inventory(order.performance)?;
        match inventory.offer.status {
            PerformanceStatus::Cancelled => return Ok(Whereabouts::Gone("the performance was cancelled")),
            PerformanceStatus::Scheduled => {}
        }
        Ok(match hold {
            // The hold belongs to this order, or was detached from it by an earlier decline.
            Some(hold) if hold.order.is_none_or(|by| by == order.id) => Whereabouts::Held(hold),
            Some(_) => Whereabouts::Gone("the places were ordered again"),
            None if came == Came::Now && inventory.offer.terms.is_over(now_ms) => {
                Whereabouts::Gone("the performance was over when the payment came")
            }
            None if inventory.are_free(places) => Whereabouts::Free,
            None => Whereabouts::Gone("the places were gone when the payment came"),
        })
    }
}

/// Returns the keys in `customers` that are not in `others`.
fn beside(customers: &[CustomerKey], others: &[CustomerKey]) -> Vec<CustomerKey> {
    customers.iter().copied().filter(|key| !others.contains(key)).collect()
}
