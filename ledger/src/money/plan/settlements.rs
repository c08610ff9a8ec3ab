//! Reversing a recorded payment, and settling a balance at a till.

use super::draft::Draft;
use super::refunds::take;
use crate::money::{Movement, Tender, TransactionCause};
use crate::orders::history::OrderAction;
use crate::orders::order::PaymentStatus;
use crate::orders::purchase::TillPayment;
use crate::refusal::Refusal;

impl Draft<'_> {
    pub(super) fn reverse_payment(&mut self, order: usize, amount: i64) -> Result<(), Refusal> {
        if !(1..=self.state.reversible_payment(self.order(order), self.context.steps)).contains(&amount) {
            return Err(Refusal::AmountMismatch);
        }
        self.move_money(order, Movement::new(Tender::Bank, -amount));
        self.add_remark(order, OrderAction::InvoicePaid(-amount), self.context.reason);
        let mut unpaid = self.drop_refunds(order, amount);
        // The payment settled its own invoice first, so that is reopened last.
        for (other, mut settled) in self.state.settled_by_excess(self.order(order)) {
            self.reopen_invoice(other, take(&mut unpaid, &mut settled));
        }
        self.reopen_invoice(order, unpaid);
        Ok(())
    }

    fn reopen_invoice(&mut self, order: usize, amount: i64) {
        self.account(order).receivable += amount;
        if amount > 0 && self.order(order).was_booked() {
            self.order_mut(order).payment = PaymentStatus::Invoiced;
        }
    }

    pub(super) fn settle_at_till(
        &mut self,
        order: usize,
        payment: TillPayment,
    ) -> Result<TransactionCause, Refusal> {
        let cause = if (1..=self.account(order).receivable).contains(&payment.amount) {
            self.account(order).receivable -= payment.amount;
            self.add_remark(order, OrderAction::InvoicePaid(payment.amount), "");
            TransactionCause::Payment
        } else if payment.amount < 0 && payment.amount == -self.order(order).owed_at_till() {
            for debt in self.order(order).debts_for_till() {
                self.mark_paid_otherwise(order, debt.refund)?;
            }
            TransactionCause::Refund
        } else {
            return Err(Refusal::AmountMismatch);
        };
        self.move_money(order, Movement::from(&payment));
        self.account(order).cash_rounding += payment.rounding;
        self.changes[order].settled_at_till = payment.amount;
        Ok(cause)
    }
}
