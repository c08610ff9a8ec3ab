//! Refunds that a box office pays out, and their tax.

use crate::apply::{ApplyError, LedgerEntry};
use crate::box_office::till_basket::{OwedPayout, ReceiptSupplement};
use crate::box_office::till_exchange::{PricedReturn, RefundSource};
use crate::box_office::till_tax::{RefundTax, TaxShares};
use crate::change::OrderNotice;
use crate::command::CancellingParty;
use crate::ids::{OfficeId, OrderId, TillId};
use crate::levels;
use crate::money::commit::SeatRelease;
use crate::money::quote::Payout;
use crate::money::{PlannedRefund, PurchaseChange, Transaction};
use crate::orders::history::Actor;
use crate::orders::order::{Order, RefundId, RefundStatus};
use crate::orders::rules::history::Cause;
use crate::store::error::FatalError;
use crate::store::rows::OfficeRows;

impl LedgerEntry<'_> {
    /// Cancels `tickets`, which must be valid, and records that the box office paid out everything it owed
    /// for the order.
    pub(super) fn refund_at_till(
        &mut self,
        order: &mut Order,
        tickets: &[usize],
        frees_used_seats: bool,
        cash_increment: i64,
        cause: &Cause<'_>,
    ) -> Result<(), FatalError> {
        if !tickets.is_empty() {
            let seats = SeatRelease::Checked { frees_used: frees_used_seats };
            let refund =
                self.book_cancellation(order, tickets, CancellingParty::Seller, seats, cause)?.refund;
            if refund.is_none() {
                self.add_cancellation_remark(order, tickets, cause);
            }
            self.notify_buyer(order, OrderNotice::Cancelled { refund })?;
        }
        self.pay_out(order, cash_increment, &cause.actor)?;
        self.save_order(order)
    }

    pub(crate) fn refund_by_plan(&self, order: &Order) -> Result<RefundSource, FatalError> {
        Ok(RefundSource::Purchase(Box::new(self.load_purchase(order)?), self.steps))
    }

    pub(crate) fn commit_payout(
        &mut self,
        order: &mut Order,
        cash_increment: i64,
        clerk: &Actor,
    ) -> Result<(), FatalError> {
        self.commit_paid_refunds(order, None, cash_increment, clerk)
    }

    pub(crate) fn commit_shares(
        &mut self,
        payers: &[(OrderId, i64)],
        cash_increment: i64,
        clerk: &Actor,
    ) -> Result<(), FatalError> {
        for &(id, amount) in payers {
            let mut payer = self.load_linked_order(id)?;
            // An exchange pays out only its own refund, which is the newest. A return pays out all of them.
            let newest = payer.refunds.iter().rposition(|refund| refund.status == RefundStatus::Requested);
            // The cast is safe: the index is a refund's id.
            let only = newest
                .filter(|index| payer.refunds[*index].amount == amount)
                .map(|index| RefundId(index as u16));
            self.commit_paid_refunds(&mut payer, only, cash_increment, clerk)?;
            self.save_order(&mut payer)?;
        }
        Ok(())
    }

    /// Stores the tax of those new refunds that a till will pay out later. Clerks and resellers pay theirs at once.
    pub(crate) fn store_refund_tax(
        &mut self,
        transactions: &[Transaction],
        refunds: &[PlannedRefund],
        actor: &Actor,
    ) -> Result<(), FatalError> {
        if refunds.is_empty() || matches!(actor, Actor::Clerk { .. } | Actor::Reseller(_)) {
            return Ok(());
        }
        let mut released = TaxShares::released_by(transactions);
        for refund in refunds.iter().filter(|refund| refund.payout == Payout::BoxOffice) {
            let office = OfficeId::for_venue(refund.order.partition());
            let tax = released.take(refund.amount);
            // A refund that also returns earlier amounts gets the purchase's average tax when it is paid out.
            if self.steps.covers(&tax, refund.amount) {
                let mut stored: RefundTax =
                    self.tables.offices.one(office.0, refund.order.0)?.unwrap_or_default();
                stored.0.push((refund.id, tax));
                self.tables.offices.put_record(office.0, refund.order.0, &stored)?;
            }
        }
        Ok(())
    }

    /// Stores the tax of the amount that a receipt returns, its refunds to cards, and its payout of earlier refunds.
    pub(super) fn store_returned_tax(
        &mut self,
        till: TillId,
        receipt: u64,
        priced: &PricedReturn,
    ) -> Result<(), FatalError> {
        if !priced.earlier_refunds.is_empty() && self.level >= levels::OWED_PAYOUTS {
            let payout = OwedPayout(priced.earlier_refunds.iter().map(|refund| refund.amount).sum());
            self.tables.offices.put_record(till.0, receipt.into(), &payout)?;
        }
        if !priced.cards.is_empty() {
            let cards = priced.cards.clone();
            let supplement = ReceiptSupplement {
                first_receipt: receipt,
                last_receipt: receipt,
                cards,
                issued: None,
                confirmed_at_ms: None,
            };
            self.tables.offices.put_record(till.0, receipt.into(), &supplement)?;
        }
        let Some(tax) = self.tax_of_return(till, priced)? else { return Ok(()) };
        self.tables.offices.put_record(till.0, receipt.into(), &tax)
    }

    /// Includes the earlier refunds that the return pays out. Returns `None` if no plan returns money through the till.
    pub(super) fn tax_of_return(
        &self,
        till: TillId,
        priced: &PricedReturn,
    ) -> Result<Option<TaxShares>, FatalError> {
        let Some(mut tax) =
            priced.tax.clone().filter(|_tax| priced.lines.amount != 0 || !priced.cards.is_empty())
        else {
            return Ok(None);
        };
        for refund in &priced.earlier_refunds {
            let stored: RefundTax =
                self.tables.offices.one(till.office().0, refund.order.0)?.unwrap_or_default();
            let own = stored.0.iter().find(|(id, _tax)| *id == refund.id);
            tax.add(own.map_or(&refund.average_tax, |(_id, tax)| tax));
        }
        Ok(Some(tax))
    }

    fn commit_paid_refunds(
        &mut self,
        order: &mut Order,
        refund: Option<RefundId>,
        cash_increment: i64,
        clerk: &Actor,
    ) -> Result<(), FatalError> {
        let cause = Cause::by(clerk.clone());
        match self.plan(order, PurchaseChange::PayOut { refund, cash_increment }, &cause) {
            Ok(plan) => self.commit(order, plan, SeatRelease::All, &cause).map(drop),
            // Nothing is owed.
            Err(ApplyError::Refused(_)) => Ok(()),
            Err(ApplyError::Broken(error)) => Err(error),
        }
    }
}
