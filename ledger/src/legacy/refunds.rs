//! Ticket cancellations and refunds.
//!
//! **Postings** (debits are positive, and each row sums to zero). The amounts of a cancellation are those of its
//! [`RefundQuote`](crate::money::quote::RefundQuote).
//!
//! | event | Gateway | Receivable | Sales | Fees | Goodwill | Owed |
//! |---|---|---|---|---|---|---|
//! | payment captured, seats booked | +total | | −total | | | |
//! | sale on invoice | | +total | −total | | | |
//! | payment captured, seats unavailable | +amount | | | | | −amount |
//! | tickets cancelled | | −credited | +price | −fee | −already returned | −amount |
//! | goodwill refund requested | | | | | +amount | −amount |
//! | refund settled | −amount | | | | | +amount |
//! | settled refund failed | +amount | | | | | −amount |
//!
//! A failed refund stays owed; see `debts`. Below feature level 9, it moved from Owed to Goodwill instead.

use crate::apply::{ApplyError, CommandResult, LedgerEntry};
use crate::change::OrderNotice;
use crate::command::{CancellingParty, Outcome};
use crate::ids::OrderId;
use crate::legacy::quotes::refund_quote;
use crate::money::commit::SeatRelease;
use crate::money::currency::PostingAccount;
use crate::money::quote::{Payout, RefundQuote};
use crate::orders::order::{Order, REFUNDS_MAX, Refund, RefundId, RefundStatus};
use crate::orders::rules::history::Cause;
use crate::refunds::rules::cancellations::Refunded;
use crate::refusal::Refusal;
use crate::store::error::FatalError;

impl LedgerEntry<'_> {
    pub(super) fn post_cancellation(
        &mut self,
        order: &mut Order,
        tickets: &[usize],
        party: CancellingParty,
        seats: SeatRelease,
        cause: &Cause<'_>,
    ) -> Result<Refunded, FatalError> {
        let quote = refund_quote(order, tickets, party, self.at.now_ms);
        self.release_tickets(order, tickets, seats, cause)?;
        Ok(Refunded { refund: self.post_quote(order, &quote, cause)?, amount: quote.amount })
    }

    /// Posts a cancellation and requests its refund, if it has one. The caller must save the order.
    pub(super) fn post_quote(
        &mut self,
        order: &mut Order,
        quote: &RefundQuote,
        cause: &Cause<'_>,
    ) -> Result<Option<RefundId>, FatalError> {
        self.add_posting(
            order,
            &[
                (PostingAccount::Sales, quote.price),
                (PostingAccount::Fees, -quote.fee),
                (PostingAccount::Goodwill, -quote.already_returned),
                (PostingAccount::Receivable, -quote.credited),
                (PostingAccount::Owed, -quote.amount),
            ],
        );
        order.update_invoice_status(self.at.now_ms);
        self.request_refund(order, quote.amount, cause)
    }

    pub(super) fn post_goodwill(
        &mut self,
        order: &mut Order,
        amount: Option<i64>,
        cause: &Cause<'_>,
    ) -> Result<Refunded, ApplyError> {
        let max = order.refundable();
        let amount = amount.unwrap_or(max);
        if amount > max || max <= 0 {
            return Err(Refusal::RefundTooHigh { max: max.max(0) }.into());
        }
        if amount <= 0 {
            return Err(Refusal::Invalid("the amount of a refund is positive".to_owned()).into());
        }
        if order.refunds.len() >= REFUNDS_MAX {
            return Err(Refusal::Invalid(format!("an order has at most {REFUNDS_MAX} refunds")).into());
        }
        // All checks passed; no rejection past this point.
        self.add_posting(order, &[(PostingAccount::Goodwill, amount), (PostingAccount::Owed, -amount)]);
        let refund = self.request_refund(order, amount, cause)?;
        if let Some(refund) = refund {
            self.notify_buyer(order, OrderNotice::Refunded { refund })?;
        }
        Ok(Refunded { refund, amount })
    }

    /// Records the gateway's result for a refund. From feature level 9 on, a failure is final: the gateway never
    /// revives a failed refund, so a success reported after it is stale.
    pub(super) fn post_refund_result(
        &mut self,
        id: OrderId,
        refund: RefundId,
        result: &Result<(), String>,
    ) -> CommandResult {
        use crate::money::currency::PostingAccount::{Gateway, Goodwill, Owed};
        use crate::orders::order::RefundStatus::{
            AtGateway, Dropped, Failed, Held, PaidOtherwise, Requested, Retried, Settled, Unpaid, WrittenOff,
        };
        let mut order = self.load_order(id)?;
        let known = order.refunds.get_mut(usize::from(refund.0)).ok_or(Refusal::UnknownRefund)?;
        // All checks passed; no rejection past this point.
        let amount = known.amount;
        let stays_owed = self.has_after_sales_rules();
        let failed_account = if stays_owed { Owed } else { Goodwill };
        let lines = match (&known.status, result) {
            (Requested, Ok(())) => vec![(Gateway, -amount), (Owed, amount)],
            (Requested, Err(_)) if stays_owed => Vec::new(),
            (Requested, Err(_)) => vec![(Goodwill, -amount), (Owed, amount)],
            (Settled, Err(_)) => vec![(Gateway, amount), (failed_account, -amount)],
            (Failed { .. }, Ok(())) if !stays_owed => vec![(Gateway, -amount), (Goodwill, amount)],
            (Settled, Ok(()))
            | (
                Failed { .. }
                | AtGateway { .. }
                | Held
                | Unpaid { .. }
                | Retried
                | Dropped
                | PaidOtherwise
                | WrittenOff,
                Ok(()) | Err(_),
            ) => return Ok(Outcome::Done),
        };
        known.status = match result {
            Ok(()) => Settled,
            Err(message) if stays_owed => Unpaid { message: message.clone() },
            Err(message) => Failed { message: message.clone() },
        };
        let task = known.task.take();
        self.remove_task(task)?;
        self.add_posting(&mut order, &lines);
        if let (Err(message), true) = (result, stays_owed) {
            self.handle_failed_refund(&mut order, refund, message)?;
        }
        self.save_order(&mut order)?;
        Ok(Outcome::Done)
    }

    /// Adds a refund whose amount is already posted as owed, and sends it if its [`Payout`] allows. Returns `None`
    /// for an amount of zero, or if other payments of the purchase refund all of it. The caller must save the order.
    pub(super) fn request_refund(
        &mut self,
        order: &mut Order,
        amount: i64,
        cause: &Cause<'_>,
    ) -> Result<Option<RefundId>, FatalError> {
        let amount = self.draw_on_purchase(order, amount, cause, true)?;
        if amount == 0 {
            return Ok(None);
        }
        let id = self.push_refund(order, amount, RefundStatus::Requested, cause);
        match order.payout() {
            Payout::AfterDispute if self.has_after_sales_rules() => {
                order.refunds[usize::from(id.0)].status = RefundStatus::Held;
            }
            Payout::Gateway | Payout::AfterDispute => self.send_refund(order, id)?,
            Payout::BoxOffice | Payout::BankTransfer => {}
        }
        Ok(Some(id))
    }

    /// Appends an entry to the order's refunds.
    pub(super) fn push_refund(
        &self,
        order: &mut Order,
        amount: i64,
        status: RefundStatus,
        cause: &Cause<'_>,
    ) -> RefundId {
        order.refunds.push(Refund {
            amount,
            reason: cause.reason.to_owned(),
            requested_at_ms: self.at.now_ms,
            status,
            task: None,
            by: cause.actor.account(),
            actor: self.stored_actor(&cause.actor),
            epoch: self.rollback_epoch(order.id.partition()),
        });
        // The cast is safe: manual refunds, tickets and gateway entries are limited, and each causes few entries.
        RefundId((order.refunds.len() - 1) as u16)
    }

    pub(super) fn add_posting(&self, order: &mut Order, lines: &[(PostingAccount, i64)]) {
        order.add_posting(self.at.now_ms, lines);
    }
}
