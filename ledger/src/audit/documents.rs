//! Verifies the invariants of [`documents`](crate::documents).

use crate::documents::{Document, DocumentNumber};
use crate::error::FatalError;
use crate::ids::{OfficeId, OrderId};
use crate::read::Reader;
use crate::record;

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
    let documents = ledger.order_documents(id)?;
    let billed: i64 = documents.iter().filter(|document| document.order == id).map(Document::total).sum();
    let billable = ledger.order(id)?.map(|order| order.billable_amount());
    Ok((billable != Some(billed))
        .then(|| format!("the documents of {id} sum to {billed}, not to {billable:?}")))
}
