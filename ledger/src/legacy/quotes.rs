//! Refund quotes from the postings of one order. Current code uses [`PurchaseView`](crate::money::PurchaseView), except
//! at a branch, which has no purchases.

use crate::box_office::payments::SPLIT_METHOD;
use crate::command::CancellingParty;
use crate::money::currency::PostingAccount;
use crate::money::quote::{Payout, RefundQuote};
use crate::orders::order::Order;
use crate::pricing::{LineRefund, OrderLine};

/// Returns the refund for canceling the tickets at the indices `tickets` at `now_ms`. It does not check whether
/// the cancellation is allowed.
///
/// For [`CancellingParty::Buyer`], the order needs its [current deadlines](Order::with_current_deadlines), which
/// [`Reader::order`](crate::store::read::Reader::order) provides.
#[must_use]
pub(crate) fn refund_quote(
    order: &Order,
    tickets: &[usize],
    party: CancellingParty,
    now_ms: u64,
) -> RefundQuote {
    let seats = || tickets.iter().filter_map(|index| order.tickets.get(*index)).map(|ticket| &ticket.place);
    let line_refund = |line: &OrderLine| match line.refund {
        LineRefund::ByPolicy => order.refund_for_price(line.amount(), now_ms),
        LineRefund::Refunded => line.amount(),
        LineRefund::Retained => 0,
    };
    let price = order.price_of(tickets);
    let granted = match party {
        CancellingParty::Seller => price,
        // The performance was rescheduled, so even retained fees are refunded.
        CancellingParty::Buyer if now_ms < order.whole_until_ms => price,
        CancellingParty::Buyer if order.pricing.is_some() => {
            let granted: i64 = order.lines_reversed_by(tickets).map(line_refund).sum();
            let step = order.currency.price_step();
            ((granted + step - 1) / step * step).min(price)
        }
        CancellingParty::Buyer => seats().map(|seat| order.refund_for_price(seat.price, now_ms)).sum(),
    };
    RefundQuote::split(order, price, granted)
}

/// Returns the refund if the seller cancels all valid tickets.
#[must_use]
pub(crate) fn full_refund_quote(order: &Order) -> RefundQuote {
    let price = order.live_amount();
    RefundQuote::split(order, price, price)
}

impl RefundQuote {
    /// Divides the `granted` part of `price`. A buyer never gets back more than they paid.
    pub(crate) fn split(order: &Order, price: i64, granted: i64) -> Self {
        let credited = granted.min(order.receivable()).max(0);
        let amount = (granted - credited - order.written_off_invoice()).min(order.refundable()).max(0);
        let already_returned = granted - credited - amount;
        Self { price, fee: price - granted, credited, already_returned, amount, payout: order.payout() }
    }
}

impl Order {
    /// Returns the amount that can still be refunded, in minor units: the captured amount and exchange credit, minus
    /// settled and pending refunds. It is negative if a bank charged back money that was already refunded.
    #[must_use]
    pub fn refundable(&self) -> i64 {
        self.net_revenue() - self.receivable()
    }

    /// Returns what the order's own payment can still refund, in minor units. Unlike [`refundable`](Self::refundable),
    /// it ignores the credit that exchanges moved.
    #[must_use]
    pub(crate) fn own_funds(&self) -> i64 {
        self.refundable() - self.balance(PostingAccount::Exchange)
    }

    /// Returns the amount in minor units that passes through a till for returned tickets worth `price`: their
    /// refund and any refund already owed, or the credit on an unpaid invoice. Returns 0 for an order paid online.
    #[must_use]
    pub fn counter_refund_amount(&self, price: i64) -> i64 {
        let quote = RefundQuote::split(self, price, price);
        match quote.payout {
            Payout::BoxOffice => {
                quote.amount.min(self.own_funds().max(0)) - self.balance(PostingAccount::Owed)
            }
            Payout::BankTransfer => quote.credited,
            Payout::Gateway | Payout::AfterDispute => 0,
        }
    }
}

/// Divides a refund of `order` among the payments of its purchase, as the ledger does below feature level 15.
/// Returns the parts that were paid at a till in cash or by card.
pub(crate) fn till_shares<'o>(order: &'o Order, others: &'o [Order], mut rest: i64) -> Vec<(&'o Order, i64)> {
    let mut shares = Vec::new();
    for payer in std::iter::once(order).chain(others) {
        let part = rest.min(payer.own_funds()).max(0);
        rest -= part;
        let is_in_till = matches!(payer.choice.method.as_str(), "cash" | "card" | SPLIT_METHOD);
        if part > 0 && is_in_till && payer.payout() == Payout::BoxOffice {
            shares.push((payer, part));
        }
    }
    shares
}
