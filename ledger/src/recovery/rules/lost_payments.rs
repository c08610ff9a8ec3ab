//! Booking the [payments and refunds](crate::recovery::lost_payments) that a rollback lost.
//!
//! A recovered refund is stored like one from the gateway's dashboard, under the gateway's id, because its number may
//! belong to another refund by now.

use std::collections::BTreeSet;

use crate::apply::state_updates::{FREE_SEAT, booked_by, without_prices};
use crate::apply::{ApplyError, CommandResult, LedgerEntry};
use crate::catalog::terms::PerformanceStatus;
use crate::change::{OrderNotice, OutboxTask};
use crate::checkout::rules::orders::{new_order, set_booked};
use crate::command::{CancellingParty, Outcome, PaymentChoice, PricedSeat, SeatOrArea};
use crate::exchanges::{ExchangeRefusal, Replacement};
use crate::holds::hold::Hold;
use crate::holds::inventory::Inventory;
use crate::holds::rules::hold_resizing::surplus;
use crate::ids::{HoldId, OrderId};
use crate::levels;
use crate::money::commit::SeatRelease;
use crate::money::currency::Money;
use crate::money::{ChangeContext, Effect, PurchaseChange, plan};
use crate::orders::history::Actor;
use crate::orders::order::{Order, OrderStatus, PaymentStatus};
use crate::orders::rules::history::Cause;
use crate::payments::rules::gateway_updates::AMOUNT_MAX;
use crate::pricing::Pricing;
use crate::recovery::lost_payments::{GatewayRefund, LostPurchase, PaymentRecovery, PurchaseHistory};
use crate::refusal::Refusal;
use crate::store::error::FatalError;
use crate::store::tables;
use crate::store::tables::order_key;

/// Maximum number of tickets in a recovered order. A ticket's index must fit in its id.
const TICKETS_MAX: usize = 200;

pub(crate) const LOST_REFUND_REASON: &str = "Recovered from the payment gateway after a data loss.";
pub(crate) const LOST_ORDER_REASON: &str = "The booking was lost in a system failure.";

impl LedgerEntry<'_> {
    pub(crate) fn commit_lost_refunds(
        &mut self,
        id: OrderId,
        intent: &str,
        refunds: &[GatewayRefund],
    ) -> CommandResult {
        self.commit_lost_history(self.load_paid_order(id, intent)?, refunds, None)
    }

    pub(super) fn commit_lost_history(
        &mut self,
        mut order: Order,
        refunds: &[GatewayRefund],
        history: Option<&PurchaseHistory>,
    ) -> CommandResult {
        let cause = Cause::system(LOST_REFUND_REASON);
        let plan = self.plan(&order, PurchaseChange::LostRefunds(refunds, history), &cause)?;
        // All checks passed; no rejection past this point.
        if self.commit(
            &mut order,
            plan.without_sending_refunds(),
            SeatRelease::Checked { frees_used: false },
            &cause,
        )? {
            self.save_order(&mut order)?;
        }
        Ok(Outcome::Done)
    }

    pub(crate) fn commit_lost_payment(&mut self, lost: &PaymentRecovery) -> CommandResult {
        let mut order = self.rebuild_order(lost, None)?;
        // A charge's metadata omits plain lines.
        order
            .pricing
            .get_or_insert_with(|| Box::new(Pricing::plain(&lost.purchase.seats, order.placed_at_ms)));
        let by_buyer = Cause::by(Actor::Buyer);
        let cause = Cause::system(LOST_REFUND_REASON);
        let refunds = PurchaseChange::LostRefunds(&lost.refunds, None);
        let sold = self.plan(&order, PurchaseChange::Sale, &by_buyer)?.state;
        let preview = plan(sold, order.id, refunds, ChangeContext::new(&cause.actor, self.at.now_ms))?;
        let mut tickets = order.valid_ticket_indices();
        for (_order, effect) in &preview.effects {
            if let Effect::Cancel(canceled, _party) = effect {
                tickets.retain(|index| !canceled.contains(index));
            }
        }
        let rebooked = tickets.iter().filter(|_index| lost.rebooks);
        let seats: Vec<PricedSeat> = rebooked.map(|index| order.tickets[*index].place).collect();
        let hold = self.check_lost_seats(&lost.purchase, &seats)?;
        // All checks passed; no rejection past this point.
        self.take_lost_seats(&mut order, hold.as_ref(), &seats)?;
        self.book_sale(&mut order, false)?;
        let mut refunded = self.plan_checked(&order, refunds, &cause)?.without_sending_refunds();
        // The buyer was notified of these cancellations before the rollback.
        refunded.effects.retain(|(_order, effect)| !matches!(effect, Effect::Notify(_)));
        self.commit(&mut order, refunded, SeatRelease::NeverBooked, &cause)?;
        if tickets.is_empty() {
            return self.save_lost_order(order, None);
        }
        order.status = OrderStatus::Booked;
        if lost.rebooks {
            return self.save_lost_order(order, Some(OrderNotice::Booked));
        }
        let party = CancellingParty::Seller;
        let cause = Cause::system(LOST_ORDER_REASON);
        let refund =
            self.book_cancellation(&mut order, &tickets, party, SeatRelease::NeverBooked, &cause)?.refund;
        self.save_lost_order(order, Some(OrderNotice::Cancelled { refund }))
    }

    pub(crate) fn load_paid_order(&self, id: OrderId, intent: &str) -> Result<Order, ApplyError> {
        let order = self.load_order(id)?;
        if !matches!(order.payment, PaymentStatus::Captured { .. }) || order.intent.as_deref() != Some(intent)
        {
            return Err(Refusal::AmountMismatch.into());
        }
        Ok(order)
    }

    /// Checks a lost payment, and returns its order as booked, without any money. Writes nothing.
    pub(crate) fn rebuild_order(
        &mut self,
        lost: &PaymentRecovery,
        replacement: Option<&Replacement>,
    ) -> Result<Order, ApplyError> {
        let id = lost.order;
        let purchase = &lost.purchase;
        let performance = purchase.performance;
        if tables::read_order(&*self.tables.orders, id)?.is_some() {
            return Err(Refusal::AlreadyExists.into());
        }
        if purchase.replaces != replacement.map(|replacement| replacement.order) {
            return Err(ExchangeRefusal::NotImportable.into());
        }
        // Without an epoch, the id and the refund keys of the order could be issued again.
        if self.rollback_epoch(id.partition()) == 0 {
            return Err(Refusal::Invalid("the venue was never restored or taken over".to_owned()).into());
        }
        let inventory = self.inventory(performance)?;
        check_purchase(lost, replacement, inventory)?;
        let terms = inventory.offer.terms.clone();
        if self.steps.has_impossible_amount(lost) {
            return Err(Refusal::AmountMismatch.into());
        }
        let choice = PaymentChoice {
            gateway: lost.gateway.clone(),
            method: String::new(),
            return_url: String::new(),
            seller: purchase.seller.clone(),
            connected: purchase.connected.clone(),
            marketing: None,
            checkout: None,
        };
        let mut order = new_order(id, purchase, &terms, &choice, id.millis());
        if terms.ticket_limit > 0 {
            order.customers = self.customer_keys(&order.buyer);
        }
        order.payment = PaymentStatus::Captured { at_ms: id.millis().min(self.at.now_ms) };
        order.intent = Some(lost.intent.clone());
        set_booked(&mut order);
        Ok(order)
    }

    /// Checks that `seats` can be booked, unless there are none. Returns the purchase's hold if it still exists.
    pub(crate) fn check_lost_seats(
        &mut self,
        purchase: &LostPurchase,
        seats: &[PricedSeat],
    ) -> Result<Option<Hold>, ApplyError> {
        let performance = purchase.performance;
        let rebooks = !seats.is_empty();
        let status = self.inventory(performance)?.offer.status;
        // The buyer's hold may have survived the rollback, possibly with its earlier prices or quantities.
        let hold: Option<Hold> = tables::read_hold(&*self.tables.holds, purchase.hold.0)?.filter(|hold| {
            let is_repriced = self.level >= levels::ORDER_LINES
                && without_prices(&hold.places).eq(without_prices(&purchase.seats));
            hold.order.is_none()
                && hold.performance == performance
                && (is_repriced || hold.places == purchase.seats || self.was_resized(hold, &purchase.seats))
        });
        if rebooks && status == PerformanceStatus::Cancelled {
            return Err(Refusal::PerformanceCancelled.into());
        }
        let missing = match &hold {
            Some(hold) if self.was_resized(hold, &purchase.seats) => surplus(seats, &hold.places),
            Some(_) => Vec::new(),
            None => seats.to_vec(),
        };
        if !self.inventory(performance)?.are_unsold(&missing) {
            return Err(Refusal::Invalid("the seats are no longer free".to_owned()).into());
        }
        Ok(hold)
    }

    /// Frees the order's surviving hold, counts the order, and books `seats` for it.
    pub(crate) fn take_lost_seats(
        &mut self,
        order: &mut Order,
        hold: Option<&Hold>,
        seats: &[PricedSeat],
    ) -> Result<(), FatalError> {
        let performance = order.performance;
        if let Some(hold) = hold {
            if !seats.is_empty() {
                self.forget_held_back(order.hold, hold)?;
            }
            self.free_hold(order.hold, hold)?;
        }
        if order.was_booked() {
            self.consume_code(performance, order.pricing.as_deref())?;
        }
        order.hold = HoldId(self.next_id(performance));
        self.count_hold(performance, order.hold)?;
        if !seats.is_empty() {
            self.inventory_mut(performance)?.transition_seats(
                without_prices(seats),
                FREE_SEAT,
                booked_by(order.id),
            )?;
            self.add_live_tickets(performance, &order.customers, seats.len())?;
        }
        Ok(())
    }

    pub(crate) fn save_lost_order(&mut self, mut order: Order, notice: Option<OrderNotice>) -> CommandResult {
        if let Some(notice) = notice {
            self.notify_buyer(&order, notice)?;
        }
        if let Some(account) = order.buyer.account {
            self.add_task(OutboxTask::IndexOrder { account, order: order.id })?;
        }
        self.tables.performance_orders.insert(&order_key(order.performance, order.id), ())?;
        self.save_order(&mut order)?;
        let total = Money { amount: order.total, currency: order.currency };
        Ok(Outcome::Ordered { order: order.id, status: order.status, total })
    }
}

/// Rejects a purchase that does not fit the performance or the payment. Users of the gateway can edit its metadata.
fn check_purchase(
    lost: &PaymentRecovery,
    replacement: Option<&Replacement>,
    inventory: &Inventory,
) -> Result<(), Refusal> {
    let purchase = &lost.purchase;
    let terms = &inventory.offer.terms;
    let mut numbered = BTreeSet::new();
    let mut exists = |seat: &PricedSeat| {
        usize::from(seat.concession) < terms.concessions.len()
            && usize::from(seat.category) < inventory.plan.category_keys.len()
            && match seat.place {
                SeatOrArea::Seat(index) => inventory.status(index).is_some() && numbered.insert(index),
                SeatOrArea::Area(area) => usize::from(area) < inventory.plan.areas.len(),
            }
    };
    let fits = purchase.performance.partition() == lost.order.partition()
        && purchase.layout_version == terms.layout_version
        && (1..=TICKETS_MAX).contains(&purchase.seats.len())
        && purchase.seats.iter().all(&mut exists);
    if !fits {
        return Err(Refusal::Invalid("the performance does not have these seats or prices".to_owned()));
    }
    let add = |sum: i64, seat: &PricedSeat| sum.checked_add(seat.price).filter(|_sum| seat.price >= 0);
    let credit = replacement.map_or(0, |replacement| replacement.credit);
    let total = lost.paid.amount.checked_add(credit).ok_or(Refusal::AmountMismatch)?;
    let adds_up = match &purchase.pricing {
        Some(pricing) => pricing.is_consistent_with(purchase.seats.iter().map(|seat| seat.price), total),
        None => purchase.seats.iter().try_fold(0, add) == Some(total),
    };
    // Only an exchange can be free, and it always has lines, which limit its total.
    let is_in_range = match replacement {
        Some(_) => purchase.pricing.is_some() && credit.min(lost.paid.amount) >= 0,
        None => lost.paid.amount > 0,
    };
    let is_paid = adds_up && is_in_range && lost.paid.currency == terms.currency;
    if is_paid { Ok(()) } else { Err(Refusal::AmountMismatch) }
}

impl PaymentRecovery {
    pub(crate) const fn has_impossible_amount(&self) -> bool {
        self.paid.amount > AMOUNT_MAX
    }
}
