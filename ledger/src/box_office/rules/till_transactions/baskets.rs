//! The steps that all of a till's [basket trades](crate::box_office::till_basket) share: checks, the quote and
//! receipts.

use super::check_cash;
use crate::apply::{ApplyError, CommandResult, LedgerEntry};
use crate::box_office::payments::PaymentTotals;
use crate::box_office::till::{DeviceJob, Receipt, ReceiptEvent, ReceiptLines, Session, Tender, Till};
use crate::box_office::till_basket::{BasketTransaction, ReceiptSupplement, TillBasket};
use crate::box_office::{OfficeOutcome, OfficeRefusal};
use crate::ids::CardId;
use crate::orders::history::Actor;
use crate::store::rows::OfficeRows;

/// A request with the state of its till.
pub(super) struct OpenTill<'r> {
    pub(super) request: &'r TillBasket,
    pub(super) till: Till,
    pub(super) session: Session,
}

/// The content of one order's receipt.
pub(super) struct ReceiptPart {
    pub(super) lines: ReceiptLines,
    pub(super) tender: Tender,
    pub(super) cards: Vec<(CardId, i64)>,
    pub(super) issued: Option<CardId>,
}

impl OpenTill<'_> {
    /// Returns the number that the receipt of the order at `index` will get.
    pub(super) const fn receipt(&self, index: usize) -> u64 {
        self.till.receipts + 1 + index as u64
    }

    pub(super) fn clerk(&self, index: usize) -> Actor {
        Actor::Clerk {
            name: self.request.clerk.clone(),
            receipt: Some((self.request.till, self.receipt(index))),
        }
    }

    /// Checks the trade's money against the clerk's screen, the customer's cash and the drawer.
    pub(super) fn check_totals(
        &self,
        due: i64,
        totals: PaymentTotals,
        given: Option<i64>,
    ) -> Result<(), ApplyError> {
        if self.request.expected.is_some_and(|expected| expected != due) {
            return Err(OfficeRefusal::OtherAmount { due }.into());
        }
        Ok(check_cash(&self.session, totals, given, due)?)
    }
}

impl LedgerEntry<'_> {
    pub(crate) fn transact_at_till(&mut self, request: &TillBasket) -> CommandResult {
        let id = request.till;
        if !id.office().is_venue_office() {
            return Err(OfficeRefusal::OtherOffice.into());
        }
        let mut till: Till = self.tables.offices.one(id.office().0, id.number().into())?.unwrap_or_default();
        let session = till.session.ok_or(OfficeRefusal::TillClosed)?;
        self.next_receipt_number(id, &mut till);
        let at = OpenTill { request, till, session };
        match &request.till_transaction {
            BasketTransaction::Sale(sale) => self.sell_till_basket(at, &self.complete_basket_sale(sale)?),
            BasketTransaction::Void { receipt, reason, frees_used_seats } => {
                self.void_till_basket(at, *receipt, reason, *frees_used_seats)
            }
            BasketTransaction::Credit(back) => self.return_for_credit(at, back),
            BasketTransaction::Exchange(sale, back, cards) => self.exchange_with_cards(at, sale, back, cards),
            BasketTransaction::PaymentLink { sale, minutes, until_ms_before } => {
                self.reserve_with_link(&at, &self.complete_basket_sale(sale)?, *minutes, *until_ms_before)
            }
        }
    }

    /// Issues the receipts of a sale, or those of a return if there is a `reason`. Returns the last one.
    pub(super) fn issue_basket_receipts(
        &mut self,
        mut at: OpenTill<'_>,
        parts: Vec<ReceiptPart>,
        reason: Option<&str>,
    ) -> CommandResult {
        let first_receipt = at.receipt(0);
        let last_receipt = at.receipt(parts.len() - 1);
        for ReceiptPart { lines, tender, cards, issued } in parts {
            let (amount, sold, returned) = if reason.is_some() {
                (-lines.amount, None, Some(lines))
            } else {
                (lines.amount, Some(lines), None)
            };
            let reason = reason.unwrap_or_default().to_owned();
            let event = ReceiptEvent::Transacted { sold, returned, reason, tender };
            let supplement =
                ReceiptSupplement { first_receipt, last_receipt, cards, issued, confirmed_at_ms: None };
            self.issue_basket_receipt(&mut at, amount, event, &supplement)?;
        }
        Ok(OfficeOutcome::Receipt(last_receipt).into())
    }

    /// Issues the till's next receipt. Only the last one of a trade is printed.
    pub(super) fn issue_basket_receipt(
        &mut self,
        at: &mut OpenTill<'_>,
        amount: i64,
        event: ReceiptEvent,
        supplement: &ReceiptSupplement,
    ) -> CommandResult {
        let request = at.request;
        let number = at.receipt(0);
        let receipt = Receipt {
            number,
            session: at.till.sessions,
            at_ms: self.at.now_ms,
            clerk: request.clerk.clone(),
            currency: at.session.currency,
            amount,
            event,
            follows: at.till.hash,
            original_hash: None,
            cash_increment: 0,
        };
        self.tables.offices.put_record(request.till.0, number.into(), supplement)?;
        let prints = request.job.prints.clone().filter(|_language| number == supplement.last_receipt);
        self.issue_receipt(
            request.till,
            &mut at.till,
            &receipt,
            &DeviceJob { prints, signs: request.job.signs },
        )
    }
}
