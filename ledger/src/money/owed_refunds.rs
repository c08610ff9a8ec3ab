//! Assigns the unpaid refunds of a purchase to the orders that granted them.
//!
//! A refund is stored with the payment that it draws on, which in a basket is that of the first order. The order that
//! granted it has only a remark with the time and amount.

use std::collections::VecDeque;

use super::read_other_orders;
use crate::ids::OrderId;
use crate::money::currency::PostingAccount;
use crate::orders::history::{AuditRemark, OrderAction};
use crate::orders::order::{Order, RefundId, RefundStatus};
use crate::store::error::FatalError;
use crate::store::read::Reader;

/// A refund that is granted and not yet paid.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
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

    /// Returns the time and amount of each fall in the order's owed refunds that was no payout, oldest first. Such a fall
    /// comes with a payment reversal or with a new entry among the refunds.
    fn dropped_amounts(&self) -> impl Iterator<Item = (u64, i64)> {
        let is_drop = move |at_ms: u64| {
            let is_reversal = |(remarked_ms, remark): (u64, &AuditRemark)| {
                remarked_ms == at_ms
                    && matches!(remark.action, OrderAction::InvoicePaid(amount) if amount < 0)
            };
            self.remarks().any(is_reversal)
                || self.refunds.iter().any(|refund| refund.requested_at_ms == at_ms)
        };
        self.postings.iter().filter_map(move |posting| {
            let line = posting.lines.iter().find(|line| line.0 == PostingAccount::Owed && line.1 > 0)?;
            is_drop(posting.at_ms).then_some((posting.at_ms, line.1))
        })
    }

    /// Returns the payer, time and amount of each refund that the order drew from another order's payment.
    fn drawn_refunds(&self) -> impl Iterator<Item = (OrderId, u64, i64)> {
        self.remarks().filter_map(|(at_ms, remark)| {
            let OrderAction::RefundedThrough { order, amount } = remark.action else { return None };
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
    let mut drops = payer.dropped_amounts().peekable();
    let mut dropped = VecDeque::new();
    let mut retried: Vec<(i64, OrderId)> = Vec::new();
    let mut granting = Vec::with_capacity(payer.refunds.len());
    for refund in &payer.refunds {
        while let Some((at_ms, amount)) = drops.next_if(|(at_ms, _amount)| *at_ms <= refund.requested_at_ms) {
            let rest = take_dropped(&mut dropped, amount);
            remarks.extend(rest.map(|(rest, order)| ((payer.id, at_ms, rest), order)));
        }
        let drawn = (payer.id, refund.requested_at_ms, refund.amount);
        let order = if let Some(index) = remarks.iter().position(|remark| remark.0 == drawn) {
            remarks.remove(index).1
        } else if let Some(index) = retried.iter().rposition(|earlier| earlier.0 == refund.amount) {
            retried.remove(index).1
        } else {
            payer.id
        };
        if refund.status == RefundStatus::Retried {
            retried.push((refund.amount, order));
        } else if refund.status == RefundStatus::Dropped {
            dropped.push_back((refund.amount, order));
        }
        granting.push(order);
    }
    granting
}

/// Takes `amount` from the oldest `dropped` refunds, as the ledger did. If one was dropped only in part, returns its
/// rest, which became a new refund, with the order that granted it.
fn take_dropped(dropped: &mut VecDeque<(i64, OrderId)>, mut amount: i64) -> Option<(i64, OrderId)> {
    while amount > 0 {
        let (whole, order) = dropped.pop_front()?;
        amount -= whole;
        if amount < 0 {
            return Some((-amount, order));
        }
    }
    None
}
