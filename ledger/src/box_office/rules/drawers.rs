//! The transactions of a cash drawer: its float, cash paid in or out, the count at closing, and adopted cash.

use crate::accounting::{Channel, TaxClass};
use crate::apply::LedgerEntry;
use crate::box_office::till::{Receipt, ReceiptEvent, Till};
use crate::ids::{OfficeId, TillId};
use crate::money::{
    Amount, Charge, ChargeKind, Initiator, Movement, Seller, Tender, Transaction, TransactionCause,
};
use crate::orders::order::Order;
use crate::store::error::FatalError;
use crate::store::rows::{CashFromSafe, OfficeRows};

impl LedgerEntry<'_> {
    /// Journals a receipt of one of the venue's own tills, unless it concerns an order. A closing empties the drawer.
    pub(crate) fn journal_drawer(&mut self, till: TillId, receipt: &Receipt) -> Result<(), FatalError> {
        let closed = match &receipt.event {
            ReceiptEvent::Opened | ReceiptEvent::Moved { .. } => None,
            ReceiptEvent::Closed { session } => Some(session),
            ReceiptEvent::Transacted { .. } | ReceiptEvent::HandedOut { .. } => return Ok(()),
        };
        let office = till.office();
        let rows = &mut self.tables.offices;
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
        let seller = Seller { organization, host: None };
        let by = Initiator::Clerk(Some((till, receipt.number)));
        let blank = |cause| Transaction::new(receipt.at_ms, seller, cause, by, receipt.currency);
        if surplus != 0 {
            let count = with_surplus(blank(TransactionCause::DrawerCount), surplus);
            self.append_transaction(office.venue(), &count)?;
        }
        if from_safe != 0 {
            let transfer = with_cash_from_safe(blank(TransactionCause::DrawerMovement), from_safe);
            self.append_transaction(office.venue(), &transfer)?;
        }
        Ok(())
    }

    /// Takes the cash of an adopted purchase's `transactions` out of the drawers, because no session expects it.
    ///
    /// If a session was open when the cash moved, its count has the cash as a difference. The opposite difference
    /// cancels that, whether the till closes before or after the adoption. Otherwise the session itself is lost and is
    /// never counted, so the cash goes to the safe. Orders do not name their till, so any till of the venue qualifies.
    pub(crate) fn journal_adopted_cash(
        &mut self,
        transactions: &[Transaction],
        orders: &[Order],
    ) -> Result<(), FatalError> {
        // A branch owes its takings instead, and its drawers are not journaled.
        let cash: i64 = transactions
            .iter()
            .filter(|transaction| transaction.order.is_some_and(|order| order.channel != Channel::Branch))
            .flat_map(|transaction| &transaction.movements)
            .filter(|movement| movement.tender == Tender::Cash)
            .map(|movement| movement.amount.saturating_add(movement.rounding))
            .fold(0, i64::saturating_add);
        let Some((sale, order)) = transactions.first().zip(orders.first()).filter(|_first| cash != 0) else {
            return Ok(());
        };
        let postings = orders.iter().flat_map(|order| &order.postings);
        let moved_at_ms = postings.map(|posting| posting.at_ms).max().unwrap_or(order.placed_at_ms);
        let seller = Seller { organization: sale.seller.host.or(sale.seller.organization), host: None };
        let blank =
            Transaction::new(sale.at_ms, seller, TransactionCause::Import, Initiator::System, sale.currency);
        let office = order.performance.office();
        let transaction = if self.had_open_till(office, moved_at_ms)? {
            with_surplus(blank, cash.saturating_neg())
        } else {
            with_cash_from_safe(blank, cash.saturating_neg())
        };
        self.append_transaction(office.venue(), &transaction)
    }

    /// Returns whether the office's receipts show a session that was open at `at_ms`.
    fn had_open_till(&self, office: OfficeId, at_ms: u64) -> Result<bool, FatalError> {
        let rows = &self.tables.offices;
        for (number, till) in rows.all::<Till>(office.0)? {
            // A binary search for the first later receipt. The numbers can have gaps.
            let mut low = 0;
            let mut high = u128::from(till.receipts) + 1;
            let mut was_open = till.session.is_some();
            while low < high {
                let middle = low + (high - low) / 2;
                match rows.some::<Receipt>(office.till(number as u8).0, middle, 1)?.pop() {
                    Some((found, receipt)) if receipt.at_ms <= at_ms => low = found + 1,
                    Some((_found, receipt)) => {
                        was_open = receipt.event != ReceiptEvent::Opened;
                        high = middle;
                    }
                    None => high = middle,
                }
            }
            if was_open {
                return Ok(true);
            }
        }
        Ok(false)
    }
}

/// A negative `surplus` is a shortage.
fn with_surplus(mut transaction: Transaction, surplus: i64) -> Transaction {
    let kind = ChargeKind::CashDifference;
    let amount = Amount::new(surplus, 0);
    transaction.charges.push(Charge { kind, line: None, rate: TaxClass::None, amount });
    transaction.movements.push(Movement::new(Tender::Cash, surplus));
    transaction
}

/// A negative `amount` goes to the safe.
fn with_cash_from_safe(mut transaction: Transaction, amount: i64) -> Transaction {
    transaction.movements.extend([Movement::new(Tender::Cash, amount), Movement::new(Tender::Safe, -amount)]);
    transaction
}
