//! Verifies the invariants of [`documents`](crate::accounting::documents).

use crate::accounting::documents::{Document, DocumentNumber, amounts, read_order_documents};
use crate::ids::{OfficeId, OrderId};
use crate::money::read_purchase;
use crate::store::error::FatalError;
use crate::store::read::Reader;
use crate::store::record;

/// Checks that the document in a row has that row's number, and that the number before it exists.
pub(super) fn check_series(ledger: &Reader<'_>, key: u128, row: &[u8]) -> Result<Option<String>, FatalError> {
    let number = record::decode::<Document>(row)?.number;
    if number.key() != key || number.sequence == 0 {
        return Ok(Some(format!("document {number} is stored under another number")));
    }
    let previous = DocumentNumber { sequence: number.sequence - 1, ..number };
    let office = OfficeId::for_venue(number.venue).0;
    let is_missing =
        previous.sequence > 0 && ledger.read_office_record::<Document>(office, previous.key())?.is_none();
    Ok(is_missing.then(|| format!("document {previous} is missing from its series")))
}

pub(super) fn check_order(ledger: &Reader<'_>, id: OrderId) -> Result<Option<String>, FatalError> {
    let Some(order) = ledger.order(id)? else {
        return Ok(Some(format!("{id} has documents, but does not exist")));
    };
    let documents = ledger.order_documents(id)?.into_iter().filter(|document| document.order == id);
    let lines: Vec<_> = documents.flat_map(|document| document.lines).collect();
    if ledger
        .with_office_table(|rows| read_order_documents(rows, id))?
        .is_some_and(|known| known.follows_charges)
    {
        let billed = amounts::nonzero_by_rate(&lines);
        let charged =
            amounts::nonzero_by_rate(&amounts::charged_lines(&order, &ledger.order_account(&order)?, &[]));
        return Ok((billed != charged)
            .then(|| format!("the documents of {id} sum to {billed:?}, not to {charged:?}")));
    }
    // Only a change from feature level 15 on stores the purchase.
    let billable = match ledger.with_office_table(|rows| read_purchase(rows, &order))? {
        Some(_purchase) => {
            amounts::total(&amounts::charged_lines(&order, &ledger.order_account(&order)?, &[]))
        }
        None => order.billable_amount(),
    };
    let billed = amounts::total(&lines);
    Ok((billed != billable).then(|| format!("the documents of {id} sum to {billed}, not to {billable}")))
}
