//! The orders of a purchase that a notice is about. The ledger addresses a notice to one order, which for a refund is
//! the one that has the payment. E-mails and in-app notifications name the orders that changed instead.

use marquee_cluster::replica::{Failure, Replica};
use marquee_ledger::change::OrderNotice;
use marquee_ledger::money::currency::PostingAccount;
use marquee_ledger::orders::history::OrderAction;
use marquee_ledger::orders::order::{Refund, RefundId};
use marquee_ledger::refunds::remaining_dates::PurchaseCancellation;
use marquee_ledger::{Order, OrderId, PerformanceId};

use crate::orders::history::sum;

/// Returns those orders of a `purchase` that the notice for `order` is about. `cancellation` is the purchase's latest
/// cancellation of all remaining dates.
#[must_use]
pub fn concerned_orders<'o>(
    order: &Order,
    notice: OrderNotice,
    purchase: &'o [Order],
    cancellation: Option<&PurchaseCancellation>,
) -> Vec<&'o Order> {
    let select = |keep: &dyn Fn(&Order) -> bool| -> Vec<&'o Order> {
        purchase.iter().filter(|other| keep(other)).collect()
    };
    let payment = || select(&|other| other.payer_id() == order.payer_id());
    let own = || select(&|other| other.id == order.id);
    match notice {
        OrderNotice::Booked => select(&|other| other.valid_tickets().next().is_some()),
        OrderNotice::Declined | OrderNotice::Expired | OrderNotice::PaymentDue | OrderNotice::Unfulfilled => {
            payment()
        }
        OrderNotice::Refunded { refund }
        | OrderNotice::RefundFailed { refund }
        | OrderNotice::RefundSent { refund } => {
            let Some(refund) = order.refunds.get(usize::from(refund.0)) else { return own() };
            let mut refunds = vec![refund];
            for (payer, id) in refunds_paid_together(order, notice, purchase) {
                let payer = purchase.iter().find(|other| other.id == payer);
                refunds.extend(payer.and_then(|payer| payer.refunds.get(usize::from(id.0))));
            }
            let reduced = select(&|other| refunds.iter().any(|refund| is_reduced_by(other, refund)));
            if reduced.is_empty() { payment() } else { reduced }
        }
        OrderNotice::Cancelled { .. } => {
            match cancellation.filter(|all| all.is_announced_by(order.id, notice)) {
                Some(all) => select(&|other| all.tickets.iter().any(|ticket| ticket.order() == other.id)),
                None => own(),
            }
        }
        OrderNotice::ChargedBack => match charged_back_at_ms(order) {
            Some(at_ms) => select(&|other| charged_back_at_ms(other) == Some(at_ms)),
            None => own(),
        },
        OrderNotice::Exchanged => select(&|other| {
            other.id == order.id || (other.was_moved_with(order) && other.valid_tickets().next().is_some())
        }),
        OrderNotice::Moved { .. }
        | OrderNotice::VenueChanged(_)
        | OrderNotice::Reissued
        | OrderNotice::Ticket { .. } => own(),
    }
}

/// If the notice reports a refund as paid by hand, returns all refunds of the `purchase` that the same command paid to
/// that buyer, each with its payer. Webhooks need a notice for each, but only that of the last becomes an e-mail.
#[must_use]
pub fn refunds_paid_together(
    order: &Order,
    notice: OrderNotice,
    purchase: &[Order],
) -> Vec<(OrderId, RefundId)> {
    let OrderNotice::RefundSent { refund } = notice else { return Vec::new() };
    let own =
        order.remarks().find(|(_at_ms, remark)| remark.action == OrderAction::RefundPaidOtherwise(refund));
    let Some((paid_at_ms, own)) = own else { return Vec::new() };
    let mut refunds = Vec::new();
    for payer in purchase.iter().filter(|other| other.buyer.email.eq_ignore_ascii_case(&order.buyer.email)) {
        for (at_ms, remark) in payer.remarks() {
            if let OrderAction::RefundPaidOtherwise(id) = remark.action
                && at_ms == paid_at_ms
                && remark.actor == own.actor
                && remark.reason == own.reason
            {
                refunds.push((payer.id, id));
            }
        }
    }
    refunds
}

/// Returns whether the notice needs no e-mail, because that of a refund that was [paid together](refunds_paid_together)
/// with its own states the sum.
pub(crate) fn is_paid_with_later_refund(
    replica: &Replica,
    order: &Order,
    notice: OrderNotice,
) -> Result<bool, Failure> {
    let OrderNotice::RefundSent { refund } = notice else { return Ok(false) };
    let snapshot = replica.snapshot()?;
    let purchase = snapshot.ledger()?.purchase_state(order.id)?.map(|state| state.orders).unwrap_or_default();
    Ok(refunds_paid_together(order, notice, &purchase).last().is_some_and(|last| *last != (order.id, refund)))
}

/// Returns the performance that a notification names, or `None` if it is the only one about several.
pub(crate) fn concerned_performance(
    replica: &Replica,
    order: &Order,
    notice: OrderNotice,
) -> Result<Option<PerformanceId>, Failure> {
    let may_name_others = matches!(
        notice,
        OrderNotice::Cancelled { .. }
            | OrderNotice::Refunded { .. }
            | OrderNotice::RefundFailed { .. }
            | OrderNotice::RefundSent { .. }
    );
    if !may_name_others || order.purchase.is_none() {
        return Ok(Some(order.performance));
    }
    let snapshot = replica.snapshot()?;
    let ledger = snapshot.ledger()?;
    let purchase = ledger.purchase_state(order.id)?.map(|state| state.orders).unwrap_or_default();
    let cancellation = ledger.order_supplement(order.purchase_id())?.cancellation;
    let orders = concerned_orders(order, notice, &purchase, cancellation.as_ref());
    let first = orders.first().map_or(order.performance, |first| first.performance);
    Ok(orders.iter().all(|other| other.performance == first).then_some(first))
}

/// Returns whether the change that granted `refund` took something off the order's price.
fn is_reduced_by(order: &Order, refund: &Refund) -> bool {
    order.postings.iter().filter(|posting| posting.at_ms == refund.requested_at_ms).any(|posting| {
        let action = posting.remark.as_ref().map(|remark| &remark.action);
        sum(posting, PostingAccount::Sales) > 0 || matches!(action, Some(OrderAction::RefundedThrough { .. }))
    })
}

/// Returns the time of the latest cancellation of an order that has charged-back tickets.
fn charged_back_at_ms(order: &Order) -> Option<u64> {
    let cancellations =
        order.remarks().filter(|(_at_ms, remark)| matches!(remark.action, OrderAction::Cancelled { .. }));
    let latest = cancellations.map(|(at_ms, _remark)| at_ms).max();
    latest.filter(|_at_ms| order.tickets.iter().any(|ticket| ticket.is_charged_back))
}
