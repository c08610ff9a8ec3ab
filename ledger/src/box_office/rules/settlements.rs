//! A till takes the payment of an invoice or bank transfer, or pays out refunds of a payment that it did not take.

use super::check_same_venue;
use super::tills::{check_currency, check_drawer_balance};
use crate::apply::{ApplyError, CommandResult, LedgerEntry};
use crate::box_office::OfficeRefusal;
use crate::box_office::member::ClerkPermission;
use crate::box_office::payments::round_cash;
use crate::box_office::till::{Receipt, ReceiptEvent, ReceiptLines, Session, Tender, Till};
use crate::catalog::terms::PRICE_MAX;
use crate::money::{PurchaseChange, TillSettlement};
use crate::orders::history::Actor;
use crate::orders::order::Order;
use crate::orders::purchase::{TillMethod, TillPayment};
use crate::orders::rules::history::Cause;
use crate::payments::rules::bank_payments::PaymentSource;
use crate::refusal::Refusal;
use crate::store::rows::OfficeRows;

impl LedgerEntry<'_> {
    pub(crate) fn settle_at_till(&mut self, settlement: &TillSettlement) -> CommandResult {
        let TillSettlement { till: id, amount, .. } = *settlement;
        if !id.office().is_venue_office() {
            return Err(OfficeRefusal::OtherOffice.into());
        }
        check_same_venue(id.office(), settlement.order.partition(), Refusal::UnknownOrder)?;
        let mut till: Till = self.tables.offices.one(id.office().0, id.number().into())?.unwrap_or_default();
        let session = till.session.ok_or(OfficeRefusal::TillClosed)?;
        let mut order = self.payer_of(self.load_order(settlement.order)?)?;
        let payment = check_payment(settlement, &session, &order)?;
        // The receipt has no tax, because the sale or cancellation has already recorded it.
        let lines = ReceiptLines {
            order: order.id,
            performance: order.performance,
            places: Vec::new(),
            amount: amount.abs(),
            used: 0,
            lines: Vec::new(),
            payments: Vec::from_iter((payment.rounding != 0).then_some(payment)),
        };
        let number = self.next_receipt_number(id, &mut till);
        let cause = Cause::by(Actor::Clerk { name: settlement.clerk.clone(), receipt: Some((id, number)) });
        let (sold, returned) = if amount > 0 {
            self.record_bank_payment(order, Some(amount), PaymentSource::Till(payment), &cause)?;
            (Some(lines), None)
        } else {
            settlement.permissions.require(ClerkPermission::Refund)?;
            self.check_refunds_open(&order)?;
            self.change_purchase(&mut order, PurchaseChange::SettleAtTill(payment), &cause)?;
            (None, Some(lines))
        };
        // No rejection past this point.
        let receipt = Receipt {
            number,
            session: till.sessions,
            at_ms: self.at.now_ms,
            clerk: settlement.clerk.clone(),
            currency: session.currency,
            amount,
            event: ReceiptEvent::Transacted {
                sold,
                returned,
                reason: String::new(),
                tender: settlement.tender.clone(),
            },
            follows: till.hash,
            original_hash: None,
            cash_increment: 0,
        };
        self.issue_receipt(id, &mut till, &receipt, &settlement.job)
    }
}

/// Validates the amount and tender, and returns the money that moves.
fn check_payment(
    settlement: &TillSettlement,
    session: &Session,
    order: &Order,
) -> Result<TillPayment, ApplyError> {
    let amount = settlement.amount;
    let due = if amount < 0 { -order.owed_at_till() } else { order.open_amount() };
    if due == 0 {
        return Err(Refusal::NoDebt.into());
    }
    if amount != due && !(1..due).contains(&amount) {
        return Err(OfficeRefusal::OtherAmount { due }.into());
    }
    check_currency(session, order.currency)?;
    match settlement.tender {
        Tender::Card => Ok(TillPayment { method: TillMethod::Card, amount, rounding: 0 }),
        Tender::Cash { given } => {
            let cash = amount.signum() * round_cash(amount.abs(), session.cash_increment);
            if given.is_some_and(|given| !(cash.max(0)..=PRICE_MAX).contains(&given)) {
                return Err(OfficeRefusal::OtherAmount { due: amount }.into());
            }
            check_drawer_balance(session, cash)?;
            Ok(TillPayment { method: TillMethod::Cash, amount, rounding: cash - amount })
        }
        Tender::Invoice { .. } | Tender::Free { .. } | Tender::Split { .. } => {
            Err(OfficeRefusal::OtherTender { method: "cash".to_owned() }.into())
        }
    }
}
