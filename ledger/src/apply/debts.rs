//! Failed refunds, invoices, and the commands that settle them. Requires feature level 9.
//!
//! | event | Bank | Receivable | Goodwill | Owed |
//! |---|---|---|---|---|
//! | debt paid another way | −amount | | | +amount |
//! | debt written off, or covered by a refund at the gateway | | | −amount | +amount |
//! | invoice paid | +amount | −open part | −part that was written off | −overpayment |
//! | invoice written off | | −amount | +amount | |

use super::history::Cause;
use super::payments::CaptureTiming;
use super::refunds::REFUNDS_MAX;
use super::{ApplyError, CommandResult, LedgerEntry};
use crate::change::OrderNotice;
use crate::command::Outcome;
use crate::debts::{Debt, DebtAction, DebtKind, DebtSettlement};
use crate::error::FatalError;
use crate::history::{Actor, MAX_REMARKS, OrderAction};
use crate::ids::TICKETS_PER_ORDER_MAX;
use crate::money::PostingAccount::{Bank, Goodwill, Owed, Receivable};
use crate::office::rows::OpenBalance;
use crate::order::{Order, PaymentStatus, RefundId, RefundStatus};
use crate::refusal::Refusal;
use crate::rules::{DisputeState, Prohibition};
use crate::terms::PRICE_MAX;

/// The highest amount that an order can cost, in minor units.
pub(super) const INVOICE_MAX: i64 = PRICE_MAX * TICKETS_PER_ORDER_MAX as i64;
/// Reason of the refund that returns an overpayment.
pub(super) const OVERPAID_REASON: &str = "The invoice was overpaid.";

impl LedgerEntry<'_> {
    pub(super) fn settle_debt(&mut self, settlement: &DebtSettlement) -> CommandResult {
        let DebtSettlement { order, action, reason, by } = settlement;
        let mut order = self.load_order(*order)?;
        let cause = Cause { reason, actor: Actor::Account(*by) };
        match *action {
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
                self.retry_refund(&mut order, debt, &cause)?;
            }
            DebtAction::PaidOtherwise(refund) => {
                let debt = find_debt(&order, refund)?;
                self.check_refunds_open(&order)?;
                // All checks passed; no rejection past this point.
                self.close_debt(&mut order, debt, RefundStatus::PaidOtherwise);
                self.add_posting(&mut order, &[(Bank, -debt.amount), (Owed, debt.amount)]);
                self.add_remark(&mut order, OrderAction::RefundPaidOtherwise(refund), &cause);
                self.notify_buyer(&order, OrderNotice::RefundSent { refund })?;
            }
            DebtAction::WriteOff(refund) => {
                let debt = find_debt(&order, refund)?;
                // All checks passed; no rejection past this point.
                self.close_debt(&mut order, debt, RefundStatus::WrittenOff);
                self.add_posting(&mut order, &[(Goodwill, -debt.amount), (Owed, debt.amount)]);
                self.add_remark(&mut order, OrderAction::RefundWrittenOff(refund), &cause);
            }
            DebtAction::InvoicePaid(amount) if order.awaits_transfer() || order.has_missed_transfer() => {
                self.record_transfer(&mut order, amount, CaptureTiming::Now, &cause)?;
            }
            DebtAction::InvoicePaid(amount) => self.record_invoice_payment(&mut order, amount, &cause)?,
            DebtAction::WriteOffInvoice => {
                let open = order.receivable();
                if open == 0 {
                    return Err(Refusal::NoDebt.into());
                }
                // All checks passed; no rejection past this point.
                self.add_posting(&mut order, &[(Goodwill, open), (Receivable, -open)]);
                self.add_remark(&mut order, OrderAction::InvoiceWrittenOff(open), &cause);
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
            let (amount, reason) = (order.refunds[index].amount, order.refunds[index].reason.clone());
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
    pub(super) fn retry_refund(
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
            let (covered, rest) = (refund.amount.min(excess), refund.amount - excess);
            let (status, reason) =
                (std::mem::replace(&mut refund.status, RefundStatus::Dropped), refund.reason.clone());
            self.add_posting(order, &[(Goodwill, -covered), (Owed, covered)]);
            if rest > 0 {
                self.push_refund(order, rest, status, &Cause::system(&reason));
            }
        }
    }

    /// Keeps the index of orders with a debt or receivable in step with the order.
    pub(super) fn index_open_balance(&mut self, order: &Order) -> Result<(), FatalError> {
        if order.is_paid_by_transfer() {
            self.index_open_transfer(order)?;
        } else if !self.has_after_sales_rules() || (order.refunds.is_empty() && !order.is_on_invoice()) {
            // Most orders never had either, and need no lookup.
            return Ok(());
        }
        let office = order.performance.office().0;
        match order.has_open_balance() {
            true => self.tables.offices.put_record(office, order.id.0, &OpenBalance),
            false => self.tables.offices.delete_record::<OpenBalance>(office, order.id.0),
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

impl Order {
    /// Marks an invoice as paid once money has arrived and nothing is open.
    pub(super) fn update_invoice_status(&mut self, at_ms: u64) {
        if self.payment == PaymentStatus::Invoiced && self.receivable() == 0 && self.balance(Bank) > 0 {
            self.payment = PaymentStatus::Captured { at_ms };
        }
    }
}

pub(super) fn invalid_payment() -> Refusal {
    Refusal::Invalid("the amount of the payment is not positive, or is too high".to_owned())
}

/// Returns a debt that a person may settle. While a dispute is open, the bank may still return the same money.
fn find_debt(order: &Order, refund: RefundId) -> Result<Debt, Refusal> {
    order.refunds.get(usize::from(refund.0)).ok_or(Refusal::UnknownRefund)?;
    let debt = order.debts().into_iter().find(|debt| debt.refund == refund).ok_or(Refusal::NoDebt)?;
    match order.dispute_state() {
        DisputeState::Open => Err(Prohibition::Disputed.into()),
        DisputeState::Undisputed | DisputeState::Lost => Ok(debt),
    }
}
