//! Assigns the unpaid refunds of a purchase to the orders that granted them.
//!
//! A refund is stored with the payment that it draws on, which in a basket is that of the first order. The order that
//! granted it has only a remark with the time and amount.

use super::read_other_orders;
use crate::error::FatalError;
use crate::history::OrderAction;
use crate::ids::OrderId;
use crate::order::{Order, Refund, RefundId, RefundStatus};
use crate::read::Reader;

/// A refund that is granted and not yet paid.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub struct OwedRefund {
    /// The order whose tickets or lines are refunded.
    pub order: OrderId,
    /// The order whose payment is refunded.
    pub payer: OrderId,
    /// The refund's number in `payer`.
    pub id: RefundId,
    /// Minor units.
    pub amount: i64,
}

/// Returns the unpaid refunds of a purchase, given all of its orders.
#[must_use]
pub fn owed_refunds(orders: &[Order]) -> Vec<OwedRefund> {
    let mut owed = Vec::new();
    for payer in orders.iter().filter(|payer| payer.owed() > 0) {
        let refunds = (0..=u16::MAX).map(RefundId).zip(&payer.refunds);
        for ((id, refund), order) in refunds.zip(granting_orders(payer, orders)) {
            if refund.status.is_owed() {
                owed.push(OwedRefund { order, payer: payer.id, id, amount: refund.amount });
            }
        }
    }
    owed
}

impl OwedRefund {
    /// Returns whether the refund is for `order`. The refund of a basket that was never booked is for all its orders.
    #[must_use]
    pub fn is_for(&self, order: &Order) -> bool {
        self.order == order.id || (!order.was_booked() && self.payer == order.payer_id())
    }
}

impl Order {
    /// Returns `false` if the order is owed exactly its own refunds, so that [`owed_refunds`] needs no other order.
    #[must_use]
    pub fn may_share_refunds(&self) -> bool {
        self.has_other_orders()
            && (self.owed() > 0 || !self.was_booked() || self.drawn_refunds().next().is_some())
    }

    /// Returns the payer, time and amount of each refund that the order drew from another order's payment.
    fn drawn_refunds(&self) -> impl Iterator<Item = (OrderId, u64, i64)> {
        self.remarks().filter_map(|(at_ms, remark)| {
            let OrderAction::RefundedThrough { order, amount } = remark.deed else { return None };
            Some((order, at_ms, amount))
        })
    }
}

impl Reader<'_> {
    /// Returns the unpaid refunds that are [for](OwedRefund::is_for) `order`, whichever payment they draw on.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn refunds_owed_for(&self, order: &Order) -> Result<Vec<OwedRefund>, FatalError> {
        let mut owed = if order.may_share_refunds() {
            let mut orders = read_other_orders(self.open_office_table()?, order, |id| self.linked_order(id))?;
            orders.push(order.clone());
            orders.sort_by_key(|other| other.id);
            owed_refunds(&orders)
        } else {
            owed_refunds(std::slice::from_ref(order))
        };
        owed.retain(|refund| refund.is_for(order));
        Ok(owed)
    }
}

/// Returns the order that granted each refund of `payer`, given the `orders` of its purchase.
#[must_use]
pub fn granting_orders(payer: &Order, orders: &[Order]) -> Vec<OrderId> {
    let mut remarks = Vec::new();
    for order in orders {
        remarks.extend(order.drawn_refunds().map(|drawn| (drawn, order.id)));
    }
    let mut replaced: Vec<(&Refund, OrderId)> = Vec::new();
    let mut granting = Vec::with_capacity(payer.refunds.len());
    for refund in &payer.refunds {
        let drawn = (payer.id, refund.requested_at_ms, refund.amount);
        let order = if let Some(index) = remarks.iter().position(|remark| remark.0 == drawn) {
            remarks.remove(index).1
        } else if let Some(index) = replaced.iter().rposition(|earlier| is_successor(refund, earlier.0)) {
            replaced.remove(index).1
        } else {
            payer.id
        };
        if matches!(refund.status, RefundStatus::Retried | RefundStatus::Dropped) {
            replaced.push((refund, order));
        }
        granting.push(order);
    }
    granting
}

/// A retry repeats the amount of the `earlier` refund, and the rest of a partly dropped one repeats its reason.
fn is_successor(refund: &Refund, earlier: &Refund) -> bool {
    if earlier.status == RefundStatus::Retried {
        refund.amount == earlier.amount
    } else {
        refund.amount < earlier.amount && refund.reason == earlier.reason
    }
}
