//! The total of a purchase, the parts of a refund, and cancellation deadlines. Amounts are in minor units.
//!
//! Quote a refund with [`PurchaseView`](crate::money::PurchaseView).
//! `refund_quote` and
//! `full_refund_quote` are the rules below feature level 15, which see only
//! one order.

use crate::catalog::terms::{Rescheduling, Terms};
use crate::command::PricedSeat;
use crate::orders::eligibility::{Action, DisputeState, Party};
use crate::orders::order::Order;
use crate::refusal::Refusal;

/// The cost of some seats.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Quote {
    /// Number of tickets.
    pub tickets: u32,
    /// The amount that the buyer pays.
    pub total: i64,
}

/// The result of canceling tickets. `price` is the sum of the other four amounts.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RefundQuote {
    /// The amount that the tickets cost. It includes the order's extras if no valid ticket remains.
    pub price: i64,
    /// The part that the seller keeps under the refund policy.
    pub fee: i64,
    /// The part that reduces an unpaid invoice.
    pub credited: i64,
    /// The part that earlier refunds or chargebacks have already returned, or that was written off unpaid.
    pub already_returned: i64,
    /// The part that is refunded.
    pub amount: i64,
    /// How `amount` reaches the buyer.
    pub payout: Payout,
}

/// How a refund reaches the buyer.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Payout {
    /// Through the payment gateway.
    Gateway,
    /// Through the payment gateway, once the bank has decided the open dispute.
    AfterDispute,
    /// The buyer collects it at the box office.
    BoxOffice,
    /// The seller transfers it, because the buyer paid an invoice or the order was imported.
    BankTransfer,
}

/// Returns the cost of `seats`.
#[must_use]
pub fn quote<'s>(seats: impl IntoIterator<Item = &'s PricedSeat>) -> Quote {
    let add =
        |sum: Quote, seat: &PricedSeat| Quote { tickets: sum.tickets + 1, total: sum.total + seat.price };
    seats.into_iter().fold(Quote::default(), add)
}

impl Order {
    /// Returns how a refund that is granted now reaches the buyer.
    #[must_use]
    pub fn payout(&self) -> Payout {
        if self.is_refunded_by_transfer() {
            return Payout::BankTransfer;
        }
        if self.is_paid_at_counter() {
            return Payout::BoxOffice;
        }
        match self.dispute_state() {
            DisputeState::Open => Payout::AfterDispute,
            DisputeState::Undisputed | DisputeState::Lost => Payout::Gateway,
        }
    }

    /// Returns whether neither a gateway nor a till has the order's money, so that the seller transfers its refunds.
    #[must_use]
    pub fn is_refunded_by_transfer(&self) -> bool {
        self.is_on_invoice() || self.is_imported()
    }

    /// Extends the cancellation deadlines if the performance was rescheduled after the purchase. The result is
    /// never stored.
    #[must_use]
    pub(crate) fn with_current_deadlines(mut self, terms: &Terms) -> Self {
        let until_ms = self.cancel_until_ms.max(terms.cancel_until_ms(self.refund_policy));
        self.whole_until_ms = self.rescheduling(terms).map_or(0, |moved| moved.whole_until_ms);
        self.cancel_until_ms = until_ms.max(self.whole_until_ms);
        self
    }

    /// Returns the performance's last rescheduling, if the order or the tickets that it replaced are older.
    pub(crate) fn rescheduling(&self, terms: &Terms) -> Option<Rescheduling> {
        terms.last_rescheduling().filter(|moved| {
            self.placed_at_ms < moved.bought_before_ms
                || (self.whole_until_ms > 0 && self.replacement().is_some())
        })
    }

    /// Checks the buyer's cancellation deadline. The order needs its current deadlines.
    ///
    /// # Errors
    /// If the deadline has passed at `now_ms`.
    pub const fn check_cancellation_deadline(&self, now_ms: u64) -> Result<(), Refusal> {
        let until_ms = self.cancel_until_ms;
        if now_ms < until_ms { Ok(()) } else { Err(Refusal::TooLateToCancel { until_ms }) }
    }

    /// Returns the indices of the tickets that the buyer can cancel at `now_ms`. `used` lists the indices of the
    /// tickets that were used for entry. The order needs its current deadlines.
    #[must_use]
    pub fn cancellable_by_buyer(&self, used: &[usize], now_ms: u64) -> Vec<usize> {
        if self.check_cancellation_deadline(now_ms).is_err() {
            return Vec::new();
        }
        let is_allowed =
            |index: &usize| self.permits(Action::Cancel, Party::Buyer, *index, used.contains(index)).is_ok();
        let tickets: Vec<usize> = (0..self.tickets.len()).filter(is_allowed).collect();
        if self.allows_return_of(&tickets) { tickets } else { Vec::new() }
    }
}
