//! The separate invoices of a basket that a till sold on invoice.
//!
//! Each order has its own receivable and payments, and a cancellation leaves the other invoices alone. Only the excess
//! of a payment settles them. A basket with a package has one debt, on its first order, like bank transfers and earlier
//! baskets.

use super::{OrderAccount, Payment, PurchaseState};
use crate::money::currency::PostingAccount;
use crate::orders::order::{Order, PaymentStatus};

impl Order {
    /// Returns whether the order is a member of a basket, but is invoiced and paid by itself.
    #[must_use]
    pub fn has_own_invoice(&self) -> bool {
        self.is_basket_member()
            && self
                .capture_posting()
                .is_some_and(|sale| sale.lines.iter().any(|line| line.0 == PostingAccount::Receivable))
    }

    /// Returns the payments with which a till collects `due` for this order and the `members` of its basket.
    pub(crate) fn basket_payments(&self, members: &[Self], due: i64) -> Vec<Payment> {
        if self.payment != PaymentStatus::Invoiced {
            return vec![self.payment_of(due)];
        }
        let invoiced = std::iter::once(self).chain(members).filter(|order| order.total > 0);
        invoiced.map(|order| order.payment_of(order.total)).collect()
    }

    /// Like [`basket_payments`](Self::basket_payments), for a basket with a package. Returns `None` unless it is
    /// invoiced.
    pub(crate) fn package_payments(&self, due: i64) -> Option<Vec<Payment>> {
        (self.payment == PaymentStatus::Invoiced).then(|| vec![self.payment_of(due)])
    }

    /// Returns whether the excess of a payment for another invoice has settled the order's invoice.
    pub(crate) fn is_paid_by_excess(&self) -> bool {
        self.is_invoice()
            && self.replacement().is_none()
            && self.receivable() == 0
            && self.balance(PostingAccount::Exchange) > 0
    }
}

impl OrderAccount {
    /// Returns the open amount that is neither receivable nor written off. It is negative if the order also has the debt
    /// of its basket.
    pub(crate) fn paid(&self) -> i64 {
        self.open().gross() - self.receivable - self.bad_debt
    }
}

impl PurchaseState {
    pub(crate) fn has_separate_invoices(&self) -> bool {
        self.orders.iter().any(Order::has_own_invoice)
    }

    /// Returns the indices of the separate invoices, except the one that billed the tickets of `order`.
    pub(super) fn other_invoices(&self, order: &Order) -> Vec<usize> {
        if !self.has_separate_invoices() {
            return Vec::new();
        }
        let own = self.origin(order).payer_id();
        let is_other =
            |other: &Order| other.replacement().is_none() && other.payer_id() == other.id && other.id != own;
        (0..self.orders.len()).filter(|index| is_other(&self.orders[*index])).collect()
    }

    /// Returns how much the payments of `invoice` have paid for other invoices. It is negative if those paid for it.
    pub(super) fn lent_by(&self, invoice: &Order) -> i64 {
        let billed = self.orders.iter().filter(|order| self.origin(order).payer_id() == invoice.id);
        -billed.map(|order| order.balance(PostingAccount::Exchange)).sum::<i64>()
    }

    /// Returns the index of each other invoice that the payments of `order` have settled, with the amount.
    pub(super) fn settled_by_excess(&self, order: &Order) -> Vec<(usize, i64)> {
        let mut excess = self.lent_by(order);
        let mut settled = Vec::new();
        for index in self.other_invoices(order) {
            let other = &self.orders[index];
            let amount = excess.min(-self.lent_by(other)).min(self.paid_for_checkout(other));
            if amount > 0 {
                excess -= amount;
                settled.push((index, amount));
            }
        }
        settled
    }

    /// Returns the paid amount of all lines that fall due again if the payments of `order` are reversed.
    pub(crate) fn covered_by_payments(&self, order: &Order) -> i64 {
        let excess: i64 = self.settled_by_excess(order).iter().map(|(_index, amount)| amount).sum();
        self.paid_for_checkout(order).max(0) + excess
    }

    /// Returns the paid amount of the tickets that seat moves gave for those whose debt is on `payer`. It is 0 beside
    /// separate invoices, whose debt cannot exceed their own lines.
    pub(crate) fn paid_for_moved_seats(&self, payer: &Order) -> i64 {
        if self.has_separate_invoices() {
            return 0;
        }
        let is_covered = |moved: &Order| {
            let chain = std::iter::successors(self.predecessor(moved), |later| self.predecessor(later));
            let bought = chain.take(self.orders.len()).find(|earlier| !earlier.is_seat_move());
            bought.is_some_and(|bought| bought.payer_id() == payer.id)
        };
        let accounts = self.orders.iter().zip(&self.purchase.accounts);
        accounts
            .filter(|(order, _account)| order.is_seat_move() && is_covered(order))
            .map(|(_order, account)| account.paid())
            .sum()
    }

    /// Sums the paid amounts of the orders whose debt is on `payer`.
    pub(super) fn paid_for_checkout(&self, payer: &Order) -> i64 {
        let accounts = self.orders.iter().zip(&self.purchase.accounts);
        accounts
            .filter(|(order, _account)| order.payer_id() == payer.id)
            .map(|(_order, account)| account.paid())
            .sum()
    }
}
