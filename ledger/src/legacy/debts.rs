//! Failed refunds, invoices, and the commands that settle them. Requires feature level 9.
//!
//! | event | Bank | Receivable | Goodwill | Owed |
//! |---|---|---|---|---|
//! | debt paid another way | −amount | | | +amount |
//! | debt written off, or covered by a refund at the gateway | | | −amount | +amount |
//! | invoice paid | +amount | −open part | −part that was written off | −overpayment |
//! | invoice written off | | −amount | +amount | |

use crate::apply::{ApplyError, CommandResult, LedgerEntry};
use crate::change::OrderNotice;
use crate::command::Outcome;
use crate::money::currency::PostingAccount::{Bank, Goodwill, Owed, Receivable};
use crate::orders::eligibility::DisputeState;
use crate::orders::history::{Actor, MAX_REMARKS, OrderAction};
use crate::orders::order::{Order, REFUNDS_MAX, RefundId, RefundStatus};
use crate::orders::rules::history::Cause;
use crate::payments::debts::{Debt, DebtAction, DebtKind, OVERPAID_REASON};
use crate::payments::rules::debts::{INVOICE_MAX, find_debt, invalid_payment};
use crate::payments::rules::payment_results::CaptureTiming;
use crate::refusal::Refusal;
use crate::store::error::FatalError;

impl LedgerEntry<'_> {
    pub(super) fn post_debt_action(
        &mut self,
        mut order: Order,
        action: DebtAction,
        cause: &Cause<'_>,
    ) -> CommandResult {
        match action {
            DebtAction::Retry(refund) => {
                let debt = find_debt(&order, refund)?;
                if debt.kind != DebtKind::Failed {
                    return Err(Refusal::NoDebt.into());
                }
                if order.refunds.len() >= REFUNDS_MAX {
                    return Err(Refusal::HistoryFull.into());
                }
                self.check_refunds_open(&order)?;
                // All checks passed; no rejection past this point.
                self.post_retry(&mut order, debt, cause)?;
            }
            DebtAction::PaidOtherwise(refund) => {
                let debt = find_debt(&order, refund)?;
                self.check_refunds_open(&order)?;
                // All checks passed; no rejection past this point.
                self.close_debt(&mut order, debt, RefundStatus::PaidOtherwise);
                self.add_posting(&mut order, &[(Bank, -debt.amount), (Owed, debt.amount)]);
                self.add_remark(&mut order, OrderAction::RefundPaidOtherwise(refund), cause);
                self.notify_buyer(&order, OrderNotice::RefundSent { refund })?;
            }
            DebtAction::WriteOff(refund) => {
                let debt = find_debt(&order, refund)?;
                // All checks passed; no rejection past this point.
                self.close_debt(&mut order, debt, RefundStatus::WrittenOff);
                self.add_posting(&mut order, &[(Goodwill, -debt.amount), (Owed, debt.amount)]);
                self.add_remark(&mut order, OrderAction::RefundWrittenOff(refund), cause);
            }
            DebtAction::InvoicePaid(amount) if order.awaits_transfer() || order.has_missed_transfer() => {
                self.record_transfer(&mut order, amount, CaptureTiming::Now, cause)?;
            }
            DebtAction::InvoicePaid(amount) => self.record_invoice_payment(&mut order, amount, cause)?,
            DebtAction::WriteOffInvoice => {
                let open = order.receivable();
                if open == 0 {
                    return Err(Refusal::NoDebt.into());
                }
                // All checks passed; no rejection past this point.
                self.add_posting(&mut order, &[(Goodwill, open), (Receivable, -open)]);
                self.add_remark(&mut order, OrderAction::InvoiceWrittenOff(open), cause);
                order.update_invoice_status(self.at.now_ms);
            }
        }
        self.save_order(&mut order)?;
        Ok(Outcome::Done)
    }

    /// Decides what happens to a refund that has just become [`RefundStatus::Unpaid`]. The caller must save the
    /// order.
    pub(super) fn handle_failed_refund(
        &mut self,
        order: &mut Order,
        id: RefundId,
        message: &str,
    ) -> Result<(), FatalError> {
        let index = usize::from(id.0);
        self.add_remark(
            order,
            OrderAction::RefundFailed(id),
            &Cause { reason: message, actor: Actor::Gateway },
        );
        if order.dispute_state() == DisputeState::Open {
            // Gateways reject refunds of a disputed payment. Its idempotency key is spent, so a new refund waits.
            order.refunds[index].status = RefundStatus::Retried;
            let amount = order.refunds[index].amount;
            let reason = order.refunds[index].reason.clone();
            self.request_refund(order, amount, &Cause::system(&reason))?;
        }
        let entries = order.refunds.len();
        self.offset_chargebacks(order)?;
        self.drop_covered_debts(order);
        // If only a part of the refund is still owed, that part is a new entry.
        for index in std::iter::once(index).chain(entries..order.refunds.len()) {
            if matches!(order.refunds[index].status, RefundStatus::Unpaid { .. }) {
                self.notify_buyer(order, OrderNotice::RefundFailed { refund: RefundId(index as u16) })?;
            }
        }
        Ok(())
    }

    /// Replaces a failed refund with a new one. The caller must save the order.
    pub(super) fn post_retry(
        &mut self,
        order: &mut Order,
        debt: Debt,
        cause: &Cause<'_>,
    ) -> Result<(), FatalError> {
        self.close_debt(order, debt, RefundStatus::Retried);
        if let Some(refund) = self.request_refund(order, debt.amount, cause)? {
            self.notify_buyer(order, OrderNotice::RefundSent { refund })?;
        }
        Ok(())
    }

    /// Drops unsent refunds as far as paying them would return more than the buyer paid. The caller must save the
    /// order.
    pub(super) fn drop_covered_debts(&self, order: &mut Order) {
        for index in 0..order.refunds.len() {
            let excess = -order.refundable();
            let refund = &mut order.refunds[index];
            if excess <= 0 || !refund.status.is_unsent() {
                continue;
            }
            let covered = refund.amount.min(excess);
            let rest = refund.amount - excess;
            let status = std::mem::replace(&mut refund.status, RefundStatus::Dropped);
            let reason = refund.reason.clone();
            self.add_posting(order, &[(Goodwill, -covered), (Owed, covered)]);
            if rest > 0 {
                self.push_refund(order, rest, status, &Cause::system(&reason));
            }
        }
    }

    /// Gives a debt its final status. A refund that failed below feature level 9 is first posted as owed again.
    fn close_debt(&self, order: &mut Order, debt: Debt, status: RefundStatus) {
        let refund = &mut order.refunds[usize::from(debt.refund.0)];
        refund.amount = debt.amount;
        if let RefundStatus::Failed { .. } = std::mem::replace(&mut refund.status, status) {
            self.add_posting(order, &[(Goodwill, debt.amount), (Owed, -debt.amount)]);
        }
    }

    fn record_invoice_payment(
        &mut self,
        order: &mut Order,
        amount: Option<i64>,
        cause: &Cause<'_>,
    ) -> Result<(), ApplyError> {
        let open = order.receivable();
        if !order.is_on_invoice() || (open == 0 && amount.is_none()) {
            return Err(Refusal::NoDebt.into());
        }
        let amount = amount.unwrap_or(open);
        if !(1..=INVOICE_MAX).contains(&amount) {
            return Err(invalid_payment().into());
        }
        self.check_history_length(order, MAX_REMARKS)?;
        // All checks passed; no rejection past this point.
        let settled = amount.min(open);
        let recovered = (amount - settled).min(order.written_off_invoice());
        let overpaid = amount - settled - recovered;
        let lines = [(Bank, amount), (Receivable, -settled), (Goodwill, -recovered), (Owed, -overpaid)];
        self.add_posting(order, &lines);
        self.add_remark(order, OrderAction::InvoicePaid(amount), cause);
        order.update_invoice_status(self.at.now_ms);
        self.request_refund(order, overpaid, &Cause { reason: OVERPAID_REASON, ..cause.clone() })?;
        Ok(())
    }
}
