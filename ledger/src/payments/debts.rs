//! Money that is still owed in either direction, and orders that need a person's attention.
//!
//! A *debt* is a refund that is owed and that no outbox task is paying: it failed, waits for a dispute, or waits
//! for the buyer at the box office. A *receivable* is the unpaid part of an invoice. Both last until they are paid or
//! a named account writes them off.

use marquee_schema::Stored;
use serde::Deserialize;

use crate::catalog::terms::PerformanceStatus;
use crate::door::TicketAttendance;
use crate::ids::{AccountId, OfficeId, OrderId};
use crate::money::currency::PostingAccount;
use crate::orders::history::OrderAction;
use crate::orders::order::{
    GatewayRefundState, Order, PaymentStatus, Posting, Refund, RefundId, RefundStatus, TicketStatus,
};
use crate::store::error::FatalError;
use crate::store::read::Reader;
use crate::store::rows::{OfficeRecord, OfficeRows, OpenBalance, UsedReturn};

/// The start of the failure message of a refund that the gateway may have paid. It is stored, so it must not change.
pub const UNCONFIRMED_REFUND: &str = "Check at the gateway whether this refund was paid";
/// Reason of the refund that returns an overpayment.
pub(crate) const OVERPAID_REASON: &str = "The invoice was overpaid.";

/// Arguments of [`Command::SettleDebt`](crate::Command::SettleDebt).
#[derive(Debug, Clone, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 9, fields = 4)]
pub struct DebtSettlement {
    /// The order that has the debt or receivable.
    pub order: OrderId,
    /// The debt or receivable, and what happens to it.
    pub action: DebtAction,
    /// Free text, such as the reference of a bank transfer.
    pub reason: String,
    /// The account that is responsible for the decision.
    pub by: AccountId,
}

/// A way to settle a debt or receivable.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum DebtAction {
    /// Sends a failed refund to the gateway again, as a new refund with its own idempotency key. An
    /// [unconfirmed](Refund::is_unconfirmed) refund keeps its key.
    #[stored(since = 9)]
    Retry(RefundId),
    /// Records that the buyer was paid without the gateway or a till, for example by bank transfer.
    #[stored(since = 9)]
    PaidOtherwise(RefundId),
    /// Records that the refund will never be paid.
    #[stored(since = 9)]
    WriteOff(RefundId),
    /// Records a payment of the invoice in minor units, or with `None` of the whole open amount. A payment after a
    /// write-off reverses it, and an overpayment becomes a debt. The payment that completes an online order
    /// [books its seats](crate::payments::bank_transfer).
    #[stored(since = 9)]
    InvoicePaid(Option<i64>),
    /// Records that the rest of the invoice will never be paid. The tickets stay valid. A partly paid bank transfer
    /// gets its tickets.
    #[stored(since = 9)]
    WriteOffInvoice,
}

/// The reason why an owed refund is not being paid.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum DebtKind {
    /// The gateway could not pay the refund.
    #[stored(since = 9)]
    Failed,
    /// The refund waits for the bank's decision on a dispute.
    #[stored(since = 9)]
    Held,
    /// The order was not paid online, so the box office or the seller must pay the refund.
    #[stored(since = 9)]
    Manual,
}

/// A refund that is owed and that no outbox task is paying.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Debt {
    /// The refund within its order.
    pub refund: RefundId,
    /// The reason why it is not being paid.
    pub kind: DebtKind,
    /// Amount in minor units.
    pub amount: i64,
    /// Time the refund was requested, in Unix milliseconds.
    pub since_ms: u64,
}

/// A wrong state that a release below feature level 9 could leave an order in.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Stored, Deserialize)]
pub enum LegacyFault {
    /// A refund failed and was no longer recorded as owed.
    #[stored(since = 9)]
    FailedRefundNotOwed,
    /// A dispute was lost, but the tickets still occupy their seats.
    #[stored(since = 9)]
    ChargebackKeepsSeats,
    /// The payment was both refunded and charged back, and the chargeback may be recorded too low.
    #[stored(since = 9)]
    RefundedAndChargedBack,
    /// The buyer canceled tickets from a box office online and was refunded nothing.
    #[stored(since = 9)]
    CounterCancellationNotRefunded,
    /// Tickets were canceled although they were used for entry, without a record of that.
    #[stored(since = 9)]
    UsedTicketsCancelled,
}

impl Order {
    /// Returns the order's debts. A refund that failed below feature level 9 counts as far as the order still
    /// has money to refund.
    #[must_use]
    pub fn debts(&self) -> Vec<Debt> {
        let mut unassigned = self.refundable().max(0);
        let debts = (0..).zip(&self.refunds).filter_map(|(index, refund)| {
            let (kind, amount) = match refund.status {
                RefundStatus::Requested if self.is_paid_without_gateway() => {
                    (DebtKind::Manual, refund.amount)
                }
                RefundStatus::Held => (DebtKind::Held, refund.amount),
                RefundStatus::Unpaid { .. } => (DebtKind::Failed, refund.amount),
                RefundStatus::Failed { .. } => {
                    let amount = refund.amount.min(unassigned);
                    unassigned -= amount;
                    (DebtKind::Failed, amount)
                }
                RefundStatus::Requested
                | RefundStatus::Settled
                | RefundStatus::AtGateway { .. }
                | RefundStatus::Retried
                | RefundStatus::Dropped
                | RefundStatus::PaidOtherwise
                | RefundStatus::WrittenOff => return None,
            };
            let since_ms = refund.requested_at_ms;
            (amount > 0).then_some(Debt { refund: RefundId(index), kind, amount, since_ms })
        });
        debts.collect()
    }

    /// Returns whether the gateway may have paid a refund that is no longer pending: it is
    /// [unconfirmed](Refund::is_unconfirmed), or was dropped although the gateway never confirmed a failure.
    #[must_use]
    pub fn may_have_paid(&self, id: RefundId) -> bool {
        let has_failed = self.remarks().any(|(_at_ms, remark)| {
            remark.action == OrderAction::RefundFailed(id) && !remark.reason.starts_with(UNCONFIRMED_REFUND)
        });
        self.refunds.get(usize::from(id.0)).is_some_and(|refund| {
            refund.is_unconfirmed() || (refund.status == RefundStatus::Dropped && !has_failed)
        })
    }

    /// Sums the unconfirmed refunds that were dropped, less their remainders that are still owed.
    pub(crate) fn offset_unconfirmed_amount(&self) -> i64 {
        let was_sent =
            |id| self.remarks().any(|(_at_ms, remark)| remark.action == OrderAction::RefundFailed(id));
        let mut amount = 0;
        for (id, refund) in (0..=u16::MAX).map(RefundId).zip(&self.refunds) {
            if refund.status == RefundStatus::Dropped && was_sent(id) && self.may_have_paid(id) {
                amount += refund.amount;
            } else if refund.is_unconfirmed() && !was_sent(id) {
                amount -= refund.amount;
            }
        }
        amount.max(0)
    }

    /// Returns whether the order was sold on invoice at feature level 9 or later. Earlier invoices count as paid. An
    /// order by bank transfer is one even before it is paid, unless it was placed below feature level 15.
    #[must_use]
    pub fn is_on_invoice(&self) -> bool {
        let sale = self.capture_posting();
        sale.is_some_and(|sale| {
            self.is_paid_by_transfer()
                || (self.is_basket_member() && self.is_invoice())
                || sale.lines.iter().any(|line| line.0 == PostingAccount::Receivable)
        })
    }

    /// Returns the unpaid part of the order's invoice, in minor units.
    #[must_use]
    pub fn receivable(&self) -> i64 {
        self.balance(PostingAccount::Receivable)
    }

    /// Returns whether an invoice or bank transfer is neither untouched nor paid exactly through the bank, so that
    /// [`Command::Restore`](crate::Command::Restore) cannot repeat its money.
    #[must_use]
    pub fn is_partly_settled(&self) -> bool {
        (self.payment == PaymentStatus::Invoiced && self.receivable() != self.total)
            || (self.is_paid_by_transfer() && ![0, self.total].contains(&self.invoice_payments()))
            || self.has_reversed_payment()
            || self.has_invoice_payment_at_till()
    }

    /// Marks an invoice as paid once money has arrived and nothing is open.
    pub(crate) fn update_invoice_status(&mut self, at_ms: u64) {
        if self.payment == PaymentStatus::Invoiced
            && self.receivable() == 0
            && self.balance(PostingAccount::Bank) > 0
        {
            self.payment = PaymentStatus::Captured { at_ms };
        }
    }

    /// Returns the sum of the payments recorded for the order's invoice, in minor units.
    #[must_use]
    pub fn invoice_payments(&self) -> i64 {
        let amount = |action| if let OrderAction::InvoicePaid(amount) = action { amount } else { 0 };
        self.remarks().map(|(_at_ms, remark)| amount(remark.action)).sum()
    }

    /// Returns the price of the valid tickets that no invoice payment covers and that is no longer receivable.
    pub(crate) fn written_off_invoice(&self) -> i64 {
        if !self.is_on_invoice() {
            return 0;
        }
        (-self.balance(PostingAccount::Sales) - self.invoice_payments() - self.receivable()).max(0)
    }

    /// Returns the time and amount of everything that reduced the order's revenue: paid and owed refunds,
    /// chargebacks, and cancellations or write-offs that reduced its invoice. A refund counts for the order that granted
    /// it, whichever payment of the purchase it draws on. The [exchanged amount](Self::exchanged_amount) does not
    /// count.
    ///
    /// This is the frozen rule of sales totals below feature level 15. Prefer [`refunded_total`](Self::refunded_total).
    pub fn returned_amounts(&self) -> impl Iterator<Item = (u64, i64)> {
        let refunds =
            self.refunds.iter().filter(|refund| refund.status.is_refunded() || refund.status.is_owed());
        let is_transfer = self.is_paid_by_transfer();
        let money = self.postings.iter().filter(|posting| posting.remark.is_none());
        // The bank line of a sale that cards paid is no overpayment.
        let credits = money.skip(usize::from(self.paid_by_cards() > 0)).filter_map(move |posting| {
            let line = |account| posting.lines.iter().find(|line| line.0 == account).map_or(0, |line| line.1);
            let bank = line(PostingAccount::Bank);
            let receivable = line(PostingAccount::Receivable);
            // An overpayment counts as negative, because its refund does not reduce the revenue.
            let credit = if bank > 0 {
                -bank - receivable
            } else if is_transfer && receivable != 0 && line(PostingAccount::Sales) != 0 {
                // An unpaid transfer ends or is sold again. It had no tickets, so its money counts like an overpayment.
                line(PostingAccount::Owed)
            } else {
                (-receivable).max(0)
            };
            let drawn = if line(PostingAccount::Sales) == 0 { line(PostingAccount::Exchange) } else { 0 };
            let credit = credit - drawn;
            (credit != 0).then_some((posting.at_ms, credit))
        });
        refunds.map(|refund| (refund.requested_at_ms, refund.amount)).chain(credits)
    }

    /// Returns the order's revenue in minor units: the amount paid or invoiced, minus refunds and chargebacks.
    #[must_use]
    pub fn net_revenue(&self) -> i64 {
        self.postings.iter().map(Posting::net_revenue).sum()
    }

    /// Returns whether the order has a debt or a receivable, or awaits a bank transfer.
    #[must_use]
    pub fn has_open_balance(&self) -> bool {
        self.receivable() > 0
            || !self.debts().is_empty()
            || (self.awaits_transfer() && !self.is_basket_member())
    }
}

impl Posting {
    /// Returns the posting's part of its order's [revenue](Order::net_revenue).
    #[must_use]
    pub fn net_revenue(&self) -> i64 {
        use crate::money::currency::PostingAccount::{Bank, Exchange, Gateway, Owed, Receivable};
        let lines =
            self.lines.iter().filter(|line| [Gateway, Bank, Owed, Exchange, Receivable].contains(&line.0));
        lines.map(|line| line.1).sum()
    }
}

impl Refund {
    /// Returns whether the refund is a debt although the gateway may have paid it.
    #[must_use]
    pub fn is_unconfirmed(&self) -> bool {
        matches!(&self.status, RefundStatus::Unpaid { message } if message.starts_with(UNCONFIRMED_REFUND))
    }

    /// Returns whether this is a dispute that was lost below feature level 9, which capped its amount and left the
    /// tickets in place.
    #[must_use]
    pub fn is_legacy_chargeback(&self) -> bool {
        self.status.gateway_state() == Some(GatewayRefundState::DisputeLost) && self.actor.is_none()
    }
}

impl Reader<'_> {
    /// Returns up to `limit` of a venue's orders that have a debt or a receivable, oldest first, starting after the
    /// cursor `after`. Orders that have not changed since before feature level 9 are missing;
    /// [`legacy_faults`](Self::legacy_faults) finds their failed refunds.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn open_balances(
        &self,
        venue: u32,
        after: Option<OrderId>,
        limit: usize,
    ) -> Result<Vec<Order>, FatalError> {
        self.indexed_orders::<OpenBalance>(venue, after, limit)
    }

    /// Returns up to `limit` of a venue's orders of which used tickets were returned, oldest first, starting after the
    /// cursor `after`.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn used_returns(
        &self,
        venue: u32,
        after: Option<OrderId>,
        limit: usize,
    ) -> Result<Vec<Order>, FatalError> {
        self.indexed_orders::<UsedReturn>(venue, after, limit)
    }

    /// Returns the indices of the order's tickets that were used for entry.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn used_tickets(&self, order: &Order) -> Result<Vec<usize>, FatalError> {
        if !self.has_office_records::<TicketAttendance>(order.performance.0)? {
            return Ok(Vec::new());
        }
        self.with_office_table(|rows| rows.used_tickets(order))
    }

    /// Returns the ways in which a release below feature level 9 left the order wrong.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn legacy_faults(&self, order: &Order) -> Result<Vec<LegacyFault>, FatalError> {
        let has_status =
            |test: fn(&RefundStatus) -> bool| order.refunds.iter().any(|refund| test(&refund.status));
        let is_charged_back = order.refunds.iter().any(Refund::is_legacy_chargeback);
        let is_failed = |debt: &Debt| {
            matches!(order.refunds[usize::from(debt.refund.0)].status, RefundStatus::Failed { .. })
        };
        let written_off = order.refunds.iter().filter(|refund| refund.status == RefundStatus::WrittenOff);
        let written_off: i64 = written_off.map(|refund| refund.amount).sum();
        let withheld = -(order.balance(PostingAccount::Fees) + order.balance(PostingAccount::Goodwill));
        let faults = [
            (LegacyFault::FailedRefundNotOwed, order.debts().iter().any(is_failed)),
            (LegacyFault::ChargebackKeepsSeats, is_charged_back && order.valid_tickets().next().is_some()),
            (
                LegacyFault::RefundedAndChargedBack,
                is_charged_back && has_status(|status| status.is_refunded() && !status.is_dispute()),
            ),
            (
                LegacyFault::CounterCancellationNotRefunded,
                order.is_paid_at_counter() && withheld > written_off,
            ),
            (LegacyFault::UsedTicketsCancelled, self.has_unlisted_used_return(order)?),
        ];
        Ok(faults.into_iter().filter_map(|(fault, applies)| applies.then_some(fault)).collect())
    }

    /// Ignores canceled performances, chargebacks, and offline entries with a ticket that was already canceled.
    fn has_unlisted_used_return(&self, order: &Order) -> Result<bool, FatalError> {
        let is_cancelled = |index: &usize| order.tickets[*index].status == TicketStatus::Cancelled;
        if order.is_charged_back() || !(0..order.tickets.len()).any(|index| is_cancelled(&index)) {
            return Ok(false);
        }
        let mut was_admitted = false;
        for index in self.used_tickets(order)?.into_iter().filter(is_cancelled) {
            // The cast is safe: an order has at most 200 tickets.
            let attendance = self.attendance(order.performance, order.id.ticket(index as u8))?;
            was_admitted |= attendance.passages.iter().any(|scan| !scan.is_exit && scan.objection.is_none());
        }
        Ok(was_admitted
            && self.read_office_record::<UsedReturn>(order.performance.office().0, order.id.0)?.is_none()
            && self
                .performance(order.performance)?
                .is_some_and(|sold| sold.status == PerformanceStatus::Scheduled))
    }

    fn indexed_orders<T: OfficeRecord>(
        &self,
        venue: u32,
        after: Option<OrderId>,
        limit: usize,
    ) -> Result<Vec<Order>, FatalError> {
        let Some(rows) = self.open_office_table()? else { return Ok(Vec::new()) };
        let first = after.map_or(0, |order| order.0.saturating_add(1));
        let ids = rows.some::<T>(OfficeId::for_venue(venue).0, first, limit)?;
        self.orders(&ids.into_iter().map(|(id, _row)| OrderId(id)).collect::<Vec<_>>())
    }
}
