//! Verifies that imported orders agree with the indexes of their references and barcodes.

use crate::ids::{OrderId, PerformanceId};
use crate::imports::OldBarcode;
use crate::imports::records::{OrderOrigin, ReferencedOrders, barcode_key};
use crate::store::error::FatalError;
use crate::store::read::Reader;

pub(super) fn check_origin(
    ledger: &Reader<'_>,
    id: OrderId,
    origin: &OrderOrigin,
) -> Result<Option<String>, FatalError> {
    let Some(order) = ledger.order(id)?.filter(|order| order.is_imported() && !order.is_undone_import())
    else {
        return Ok(Some(format!("{id} has an import's records, but is not an imported order")));
    };
    let orders = ledger.read_office_record::<ReferencedOrders>(order.performance.0, origin.reference)?;
    let mut is_indexed = orders.is_some_and(|orders| orders.0.contains(&id));
    for barcode in origin.barcodes.iter().filter(|barcode| !barcode.is_empty()) {
        is_indexed &= ledger.ticket_by_barcode(order.performance, barcode)?.is_some();
    }
    Ok((!is_indexed).then(|| format!("the reference or an old barcode of {id} is not indexed")))
}

pub(super) fn check_barcode(
    ledger: &Reader<'_>,
    performance: PerformanceId,
    key: u128,
    old: &OldBarcode,
) -> Result<Option<String>, FatalError> {
    let origin: OrderOrigin =
        ledger.read_office_record(performance.office().0, old.ticket.order().0)?.unwrap_or_default();
    let imported = old.ticket.index().and_then(|index| origin.barcodes.get(usize::from(index)));
    let is_right = imported == Some(&old.barcode) && key == barcode_key(&old.barcode);
    Ok((!is_right).then(|| format!("{} has an old barcode that it was not imported with", old.ticket)))
}
