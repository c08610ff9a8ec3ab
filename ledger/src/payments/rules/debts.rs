//! Failed refunds, invoices, and the commands that settle them. Requires feature level 9.

use super::bank_payments::PaymentSource;
use crate::apply::{ApplyError, CommandResult, LedgerEntry};
use crate::catalog::terms::PRICE_MAX;
use crate::command::Outcome;
use crate::ids::TICKETS_PER_ORDER_MAX;
use crate::money::commit::SeatRelease;
use crate::money::{OrderAccount, PurchaseChange, RefundsPayment, read_purchase};
use crate::orders::eligibility::{DisputeState, Prohibition};
use crate::orders::history::{Actor, MAX_REMARKS, OrderAction};
use crate::orders::order::{Order, PaymentStatus, REFUNDS_MAX, Refund, RefundId};
use crate::orders::rules::history::Cause;
use crate::payments::debts::{Debt, DebtAction, DebtSettlement};
use crate::refusal::Refusal;
use crate::store::error::FatalError;
use crate::store::rows::OpenBalance;

/// The highest amount that an order can cost, in minor units.
pub(crate) const INVOICE_MAX: i64 = PRICE_MAX * TICKETS_PER_ORDER_MAX as i64;

impl LedgerEntry<'_> {
    pub(crate) fn settle_debt(&mut self, settlement: &DebtSettlement) -> CommandResult {
        let DebtSettlement { order, action, reason, by } = settlement;
        self.book_debt_action(
            self.load_order(*order)?,
            *action,
            &Cause { reason, actor: Actor::Account(*by) },
        )
    }

    pub(crate) fn commit_debt_action(
        &mut self,
        mut order: Order,
        action: DebtAction,
        cause: &Cause<'_>,
    ) -> CommandResult {
        let change = match action {
            DebtAction::Retry(refund) => {
                find_debt(&order, refund)?;
                if is_unconfirmed_remainder(&order, refund) {
                    return Err(Refusal::NoDebt.into());
                }
                if order.refunds.len() >= REFUNDS_MAX {
                    return Err(Refusal::HistoryFull.into());
                }
                self.check_refunds_open(&order)?;
                PurchaseChange::RetryRefund(refund)
            }
            DebtAction::PaidOtherwise(refund) => {
                find_debt(&order, refund)?;
                self.check_refunds_open(&order)?;
                PurchaseChange::RefundPaidOtherwise(refund)
            }
            DebtAction::WriteOff(refund) => PurchaseChange::ForfeitRefund(find_debt(&order, refund)?.refund),
            DebtAction::InvoicePaid(amount) => {
                return self.record_bank_payment(order, amount, PaymentSource::Bank(None), cause);
            }
            DebtAction::WriteOffInvoice if order.is_unpaid_transfer() => {
                return self.write_off_transfer(order, cause);
            }
            DebtAction::WriteOffInvoice => PurchaseChange::WriteOff,
        };
        self.change_purchase(&mut order, change, cause)?;
        Ok(Outcome::Done)
    }

    pub(crate) fn mark_refunds_paid(&mut self, payment: &RefundsPayment) -> CommandResult {
        let mut debts = Vec::new();
        for payer in &self.load_purchase(&self.load_order(payment.order)?)?.orders {
            for debt in payer.payable_debts() {
                self.check_refunds_open(payer)?;
                debts.push((payer.id, debt));
            }
        }
        if debts.is_empty() {
            return Err(Refusal::NoDebt.into());
        }
        let owed: i64 = debts.iter().map(|(_payer, debt)| debt.amount).sum();
        if payment.amount.is_some_and(|amount| amount != owed) {
            return Err(Refusal::AmountMismatch.into());
        }
        // All checks passed; no rejection past this point.
        let cause = Cause { reason: &payment.reason, actor: Actor::Account(payment.by) };
        for (id, debt) in &debts {
            let mut payer = self.load_linked_order(*id)?;
            self.change_purchase(&mut payer, PurchaseChange::RefundPaidOtherwise(debt.refund), &cause)
                .map_err(|error| error.into_fatal(*id))?;
        }
        Ok(Outcome::Treated { count: debts.len() as u32 })
    }

    /// Returns whether a rollback may have lost a chargeback of the order, and the bank transfer that repaid it.
    pub(crate) fn may_lack_repayment(&self, order: &Order) -> bool {
        matches!(order.payment, PaymentStatus::Captured { .. })
            && !order.is_paid_without_gateway()
            && (order.recovered_refunds() > 0 || self.check_sales_open(order.id.partition()).is_err())
    }

    /// Returns the amount of a payment for an invoice, or for tickets whose payment was charged back.
    pub(super) fn check_bank_payment(&self, order: &Order, amount: Option<i64>) -> Result<i64, ApplyError> {
        let account = self.order_account(order)?;
        let open = account.receivable + account.charged_back;
        let accepts_excess = order.is_on_invoice() || self.steps.may_lack_repayment(self, order);
        if open == 0 && (amount.is_none() || !accepts_excess) {
            return Err(Refusal::NoDebt.into());
        }
        let amount = amount.unwrap_or(open);
        let max = if accepts_excess { INVOICE_MAX } else { open };
        if !(1..=max).contains(&amount) {
            return Err(invalid_payment().into());
        }
        self.check_history_length(order, MAX_REMARKS)?;
        Ok(amount)
    }

    pub(crate) fn commit_retry(
        &mut self,
        order: &mut Order,
        debt: Debt,
        cause: &Cause<'_>,
    ) -> Result<(), FatalError> {
        if is_unconfirmed_remainder(order, debt.refund) {
            return Ok(());
        }
        let plan = self.plan_checked(order, PurchaseChange::RetryRefund(debt.refund), cause)?;
        self.commit(order, plan, SeatRelease::All, cause).map(drop)
    }

    /// Keeps the index of orders with a debt, receivable or chargeback balance in step with the order.
    pub(crate) fn index_open_balance(&mut self, order: &Order) -> Result<(), FatalError> {
        let may_be_disputed = order.has_other_orders() || order.is_charged_back();
        let purchase = if may_be_disputed { read_purchase(&*self.tables.offices, order)? } else { None };
        let account = purchase.as_ref().and_then(|purchase| purchase.account(order.id));
        if order.is_paid_by_transfer() {
            self.index_open_transfer(order)?;
        } else if !self.has_after_sales_rules()
            || (order.refunds.is_empty() && !order.is_on_invoice() && account.is_none())
        {
            // Most orders never had either, and need no lookup.
            return Ok(());
        }
        let office = order.performance.office().0;
        match order.has_open_balance() || account.is_some_and(OrderAccount::has_chargeback_balance) {
            true => self.tables.offices.put_record(office, order.id.0, &OpenBalance),
            false => self.tables.offices.delete_record::<OpenBalance>(office, order.id.0),
        }
    }
}

pub(crate) fn invalid_payment() -> Refusal {
    Refusal::Invalid("the amount of the payment is not positive, or is too high".to_owned())
}

/// Returns a debt that a person may settle. While a dispute is open, the bank may still return the same money.
pub(crate) fn find_debt(order: &Order, refund: RefundId) -> Result<Debt, Refusal> {
    order.refunds.get(usize::from(refund.0)).ok_or(Refusal::UnknownRefund)?;
    let debt = order.debts().into_iter().find(|debt| debt.refund == refund).ok_or(Refusal::NoDebt)?;
    match order.dispute_state() {
        DisputeState::Open => Err(Prohibition::Disputed.into()),
        DisputeState::Undisputed | DisputeState::Lost => Ok(debt),
    }
}

/// Returns whether the entry is the rest of a partly offset refund that the gateway may have paid. It has another
/// idempotency key than that refund, so sending it could pay the buyer twice.
fn is_unconfirmed_remainder(order: &Order, id: RefundId) -> bool {
    order.refunds.get(usize::from(id.0)).is_some_and(Refund::is_unconfirmed)
        && !order.remarks().any(|(_at_ms, remark)| remark.action == OrderAction::RefundFailed(id))
}
