//! The commands that reverse a recorded payment, record the payment of refunds or settle a balance at a till, and their
//! limits.

use marquee_schema::Stored;
use serde::Deserialize;

use super::PurchaseState;
use crate::box_office::member::ClerkPermissions;
use crate::box_office::till::{DeviceJob, Tender};
use crate::ids::{AccountId, OrderId, TillId};
use crate::legacy::Steps;
use crate::money::quote::Payout;
use crate::orders::eligibility::DisputeState;
use crate::orders::history::{Actor, OrderAction};
use crate::orders::order::{Order, RefundStatus};
use crate::payments::debts::Debt;

/// Arguments of [`Command::ReversePayment`](crate::Command::ReversePayment).
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 20, fields = 4)]
pub struct PaymentReversal {
    pub(crate) order: OrderId,
    pub(crate) amount: Option<i64>,
    pub(crate) reason: String,
    pub(crate) by: AccountId,
}

/// Arguments of [`Command::MarkRefundsPaid`](crate::Command::MarkRefundsPaid).
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 22, fields = 4)]
pub struct RefundsPayment {
    pub(crate) order: OrderId,
    pub(crate) amount: Option<i64>,
    pub(crate) reason: String,
    pub(crate) by: AccountId,
}

/// Arguments of [`Command::SettleAtTill`](crate::Command::SettleAtTill).
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 20, fields = 7)]
pub struct TillSettlement {
    /// An open till of the venue's own office.
    pub till: TillId,
    /// The order that has the balance.
    pub order: OrderId,
    /// Minor units, before cash rounding. A payout is negative, and must cover all that a till can pay.
    pub amount: i64,
    /// Cash, or a card that the terminal has already approved.
    pub tender: Tender,
    /// Name of the clerk.
    pub clerk: String,
    /// The clerk's permissions. A payout needs the one for refunds.
    pub permissions: ClerkPermissions,
    /// Signing and printing to queue for the receipt.
    pub job: DeviceJob,
}

impl PaymentReversal {
    /// `amount` is in minor units, or `None` for as much as possible.
    #[must_use]
    pub const fn new(order: OrderId, amount: Option<i64>, reason: String, by: AccountId) -> Self {
        Self { order, amount, reason, by }
    }
}

impl RefundsPayment {
    /// `order` is any order of the purchase. `amount` is the sum that was paid, in minor units. If it is set, it must
    /// equal the sum that is owed.
    #[must_use]
    pub const fn new(order: OrderId, amount: Option<i64>, reason: String, by: AccountId) -> Self {
        Self { order, amount, reason, by }
    }
}

impl TillSettlement {
    /// Creates a settlement whose receipt is neither signed nor printed.
    #[must_use]
    pub fn new(
        till: TillId,
        order: OrderId,
        amount: i64,
        tender: Tender,
        clerk: String,
        permissions: ClerkPermissions,
    ) -> Self {
        Self { till, order, amount, tender, clerk, permissions, job: DeviceJob::default() }
    }
}

impl PurchaseState {
    /// Returns the bank payments that staff recorded for an invoice or transfer, except money that has since been paid
    /// out or has paid for an exchange other than a seat move.
    pub(crate) fn reversible_payment(&self, order: &Order, steps: Steps) -> i64 {
        if self.purchase.account(order.id).is_none() || !order.is_on_invoice() {
            return 0;
        }
        let recorded = order.remarks().filter_map(|(_at_ms, remark)| {
            let OrderAction::InvoicePaid(amount) = remark.action else { return None };
            (!matches!(remark.actor, Some(Actor::Clerk { .. }))).then_some(amount)
        });
        // The receivable on `order` can exceed the lines that have not moved, so the sum comes before the lower limit.
        let paid = match steps.paid_for_moved_seats(self, order) {
            0 => steps.covered_by_payments(self, order),
            moved => (self.paid_for_checkout(order) + moved).max(0),
        };
        recorded.sum::<i64>().min(order.owed() + paid.min(self.funds(order))).max(0)
    }
}

impl Order {
    /// Returns the debts that a [`TillSettlement`] pays. A return pays those of a till's own sales.
    pub(crate) fn debts_for_till(&self) -> Vec<Debt> {
        if self.payout() == Payout::BoxOffice { Vec::new() } else { self.payable_debts() }
    }

    /// Returns the debts that can be paid together. That excludes those that the gateway or a bank may have paid, and
    /// refunds that failed below feature level 9.
    #[must_use]
    pub fn payable_debts(&self) -> Vec<Debt> {
        if self.dispute_state() == DisputeState::Open {
            return Vec::new();
        }
        let mut debts = self.debts();
        debts.retain(|debt| {
            let refund = &self.refunds[usize::from(debt.refund.0)];
            matches!(refund.status, RefundStatus::Requested | RefundStatus::Unpaid { .. })
                && !refund.is_unconfirmed()
        });
        debts
    }

    pub(crate) fn owed_at_till(&self) -> i64 {
        self.debts_for_till().iter().map(|debt| debt.amount).sum()
    }

    /// Returns whether staff took back a recorded payment of the order.
    #[must_use]
    pub fn has_reversed_payment(&self) -> bool {
        self.remarks().any(|(_at_ms, remark)| matches!(remark.action, OrderAction::InvoicePaid(..0)))
    }

    /// Returns whether a till took a payment for the order's invoice or bank transfer.
    pub(crate) fn has_invoice_payment_at_till(&self) -> bool {
        self.remarks().any(|(_at_ms, remark)| {
            matches!((remark.action, &remark.actor), (OrderAction::InvoicePaid(_), Some(Actor::Clerk { .. })))
        })
    }
}
