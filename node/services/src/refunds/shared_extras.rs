//! The fees and donations that end with a purchase's last ticket, although another of its orders may have them.
//!
//! A cancellation has no id. Its postings and refunds share its time, as can those of another one in the same log entry.

use marquee_ledger::Order;
use marquee_ledger::change::OrderNotice;
use marquee_ledger::money::currency::PostingAccount;
use marquee_ledger::money::granting_orders;
use marquee_ledger::orders::history::OrderAction;
use marquee_ledger::orders::order::Posting;

use crate::orders::history::sum;

/// Returns whether the notice for `order` is about the cancellation that granted the last refund when the last lines
/// of the `purchase` ended.
#[must_use]
pub fn is_last_cancellation(order: &Order, notice: OrderNotice, purchase: &[Order]) -> bool {
    let OrderNotice::Cancelled { refund } = notice else { return false };
    let Some(at_ms) = purchase.iter().filter_map(last_reversal_ms).max() else { return false };
    let mut refunds = Vec::new();
    for payer in purchase {
        let granted = payer.refunds.iter().zip(granting_orders(payer, purchase)).enumerate();
        let granted = granted.filter(|(_index, (refund, _granting))| refund.requested_at_ms == at_ms);
        refunds.extend(granted.map(|(index, (_refund, granting))| (index, granting)));
    }
    let own = refund.and_then(|id| order.refunds.get(usize::from(id.0)));
    own.is_none_or(|own| own.requested_at_ms == at_ms)
        && refunds.into_iter().max().is_some_and(|(_index, granting)| granting == order.id)
}

/// Returns the part of the last cancellation of `order` that refunded lines of other performances, in minor units.
pub(crate) fn refund_for_other_performances(order: &Order, purchase: &[Order]) -> i64 {
    // The cancellation of free tickets reverses nothing.
    let drawn = order
        .remarks()
        .filter(|(_at_ms, remark)| matches!(remark.action, OrderAction::RefundedThrough { .. }));
    let Some(at_ms) = drawn.map(|(at_ms, _remark)| at_ms).chain(last_reversal_ms(order)).max() else {
        return 0;
    };
    let mut granted = 0_i64;
    for payer in purchase {
        for (refund, granting) in payer.refunds.iter().zip(granting_orders(payer, purchase)) {
            if granting == order.id && refund.requested_at_ms == at_ms {
                granted += refund.amount;
            }
        }
    }
    let others = purchase.iter().filter(|other| other.performance != order.performance);
    let released: i64 = others.map(|other| released_at(other, at_ms)).sum();
    (granted - released_at(order, at_ms)).min(released).max(0)
}

fn last_reversal_ms(order: &Order) -> Option<u64> {
    let reversals = order.postings.iter().filter(|posting| sum(posting, PostingAccount::Sales) > 0);
    reversals.map(|posting| posting.at_ms).max()
}

/// Returns the amount by which the order's price fell at one time.
fn released_at(order: &Order, at_ms: u64) -> i64 {
    let released = |posting: &Posting| {
        sum(posting, PostingAccount::Sales)
            + sum(posting, PostingAccount::Fees)
            + sum(posting, PostingAccount::Goodwill)
    };
    order.postings.iter().filter(|posting| posting.at_ms == at_ms).map(released).sum()
}
