//! The transactions of a cash drawer: its float, cash paid in or out, and the count at closing.

use crate::accounting::TaxClass;
use crate::apply::LedgerEntry;
use crate::commerce::{
    Amount, Charge, ChargeKind, Initiator, Movement, Seller, Tender, Transaction, TransactionCause,
};
use crate::error::FatalError;
use crate::ids::TillId;
use crate::office::rows::{CashFromSafe, OfficeRows};
use crate::office::till::{Receipt, ReceiptEvent};

impl LedgerEntry<'_> {
    /// Journals a receipt of one of the venue's own tills, unless it concerns an order. A closing empties the drawer.
    pub(in crate::apply) fn journal_drawer(
        &mut self,
        till: TillId,
        receipt: &Receipt,
    ) -> Result<(), FatalError> {
        let closed = match &receipt.event {
            ReceiptEvent::Opened | ReceiptEvent::Moved { .. } => None,
            ReceiptEvent::Closed { session } => Some(session),
            ReceiptEvent::Traded { .. } | ReceiptEvent::HandedOut { .. } => return Ok(()),
        };
        let (office, rows) = (till.office(), &mut self.tables.offices);
        let CashFromSafe(journaled) = rows.one::<CashFromSafe>(till.0, 0)?.unwrap_or_default();
        let (from_safe, surplus) = if let Some(session) = closed {
            rows.delete_record::<CashFromSafe>(till.0, 0)?;
            // The journal lacks the float and movements from before feature level 15.
            let missing = session.float + session.moved - journaled;
            (missing - receipt.amount, receipt.amount - session.drawer_balance())
        } else {
            rows.put_record(till.0, 0, &CashFromSafe(journaled.saturating_add(receipt.amount)))?;
            (receipt.amount, 0)
        };
        // The drawer belongs to the venue's owner, whom the record of any event names.
        let record = rows.some::<Seller>(office.0, 0, 1)?.pop();
        let organization = record.and_then(|(_event, seller)| seller.host.or(seller.organization));
        let (seller, by) =
            (Seller { organization, host: None }, Initiator::Clerk(Some((till, receipt.number))));
        let cash_transaction = |cause, amount| Transaction {
            movements: vec![Movement::new(Tender::Cash, amount)],
            ..Transaction::new(receipt.at_ms, seller, cause, by, receipt.currency)
        };
        if surplus != 0 {
            let mut count = cash_transaction(TransactionCause::DrawerCount, surplus);
            let (kind, amount) = (ChargeKind::CashDifference, Amount::new(surplus, 0));
            count.charges.push(Charge { kind, line: None, rate: TaxClass::None, amount });
            self.append_transaction(office.venue(), &count)?;
        }
        if from_safe != 0 {
            let mut transfer = cash_transaction(TransactionCause::DrawerMovement, from_safe);
            transfer.movements.push(Movement::new(Tender::Safe, -from_safe));
            self.append_transaction(office.venue(), &transfer)?;
        }
        Ok(())
    }
}
