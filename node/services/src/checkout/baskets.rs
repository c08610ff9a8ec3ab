//! Several holds that expire together and are ordered with one payment.

use marquee_cluster::replica::Failure;
use marquee_ledger::checkout::basket::{BasketOrder, BasketRefusal, MAX_HOLDS, MAX_TICKETS};
use marquee_ledger::{Hold, HoldId, Order, OrderId};

use crate::box_office::office_level;
use crate::orders::lifecycle::OrderWithReceipt;
use crate::orders::permissions::CallerCredentials;
use crate::organizations::payouts::payment_blocks::seller_id;
use crate::sales::SalesService;
use crate::{Problem, kinds};

impl SalesService {
    /// Sorts orders by the start of their performances.
    pub fn sort_by_start(&self, orders: &mut [Order]) {
        orders.sort_by_cached_key(|order| {
            self.performance_or_draft(order.performance).map(|known| known.schedule.starts_at_ms)
        });
    }

    /// Returns the orders that share a ticket PDF and a calendar file with `order`, by start time. For a basket, these
    /// are all orders for performances in its purchase that the caller may read.
    ///
    /// # Errors
    /// If storage fails.
    pub fn dated_orders(&self, order: &Order, caller: &CallerCredentials) -> Result<Vec<Order>, Failure> {
        let mut orders =
            if order.may_be_in_basket() { self.purchase_view(order)?.orders().to_vec() } else { Vec::new() };
        if !orders.iter().any(Order::is_basket_member) {
            orders = vec![order.clone()];
        }
        orders.retain(|other| {
            let caller = caller.within_purchase(std::slice::from_ref(order), other);
            other.kind().is_admission() && (other.id == order.id || self.order_role(other, &caller).is_some())
        });
        self.sort_by_start(&mut orders);
        Ok(orders)
    }

    /// Reads orders from one snapshot, so that they agree about their shared payment.
    ///
    /// # Errors
    /// If storage fails or the orders' venue has moved to another group.
    pub fn orders_with_receipts(&self, ids: &[OrderId]) -> Result<Vec<OrderWithReceipt>, Failure> {
        let snapshot = self.0.replica.snapshot()?;
        let ledger = snapshot.ledger()?;
        let mut orders = Vec::new();
        for id in ids {
            let order = ledger.order(*id)?.ok_or(Failure::Moved { group: self.0.replica.id() })?;
            orders.push(OrderWithReceipt { receipt: ledger.chain_link_at(order.changed_at_index)?, order });
        }
        Ok(orders)
    }

    /// Rejects holds of different sellers. The ledger can compare only the sellers that it has recorded.
    pub(super) fn check_one_seller(&self, basket: &BasketOrder) -> Result<(), Problem> {
        let mut basket_seller = None;
        for item in &basket.holds {
            let Some(hold) = self.find_hold(item.hold)? else { continue };
            let seller = seller_id(&self.0.replica.catalog_cache().read(), hold.performance);
            if *basket_seller.get_or_insert(seller) != seller {
                return Err(BasketRefusal::PaidSeparately(item.hold).into());
            }
        }
        Ok(())
    }

    /// Gives several holds the order fees that they would have as one basket.
    pub fn price_as_basket(&self, holds: &mut [Hold]) -> Result<(), Failure> {
        let [first, _second, ..] = holds else { return Ok(()) };
        let level = office_level(&self.0.replica, first.performance.office());
        Ok(self.0.replica.snapshot()?.ledger()?.price_basket_at_level(level, holds)?)
    }

    /// Returns the orders that were placed together with `order`, starting with the one that carries the payment.
    pub fn checkout_orders(&self, order: &Order) -> Result<Vec<Order>, Failure> {
        if !order.may_be_in_basket() {
            return Ok(vec![order.clone()]);
        }
        Ok(self.0.replica.snapshot()?.ledger()?.checkout_orders(order)?)
    }
}

pub(crate) fn about_hold(problem: Problem, hold: HoldId) -> Problem {
    problem.with_extension("hold_id", hold.to_string())
}

pub(crate) fn basket_limit() -> Problem {
    Problem::new(kinds::BASKET_LIMIT)
        .detail(format!("a purchase has 1 to {MAX_HOLDS} holds and at most {MAX_TICKETS} tickets"))
}
