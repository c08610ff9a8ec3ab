//! Checks a batch from an untrusted source, row by row. These checks are not rules of the log, so they can change at any
//! feature level.

use super::{RowBatch, RowKey, TableKind, decode_for_venue, venue_from_key};
use crate::catalog::compiled_layout::validate_layout;
use crate::change::OutboxTask;
use crate::holds::hold::Hold;
use crate::orders::order::Order;
use crate::payments::gateway_calls::GatewayCall;
use crate::refusal::Refusal;
use crate::reports::sales_totals::SalesTotals;
use crate::store::error::FatalError;
use crate::store::rows::{check_record, has_id_as_item};
use crate::store::tables::{InventoryCounts, KillRecord, PerformanceRecord, SeatBlock, split_pair};
use crate::store::{codec, record};

/// The most price categories that a layout can have.
const CATEGORIES_MAX: u16 = 256;

/// Checks that every row and stored response of a batch is well-formed and refers only to `venue`. The step itself
/// checks the batch's sequence number, and the length and venue of each key.
///
/// # Errors
/// Returns a description of the first fault.
pub fn check_untrusted_batch(venue: u32, batch: &RowBatch) -> Result<(), String> {
    for row in &batch.rows {
        let Some(value) = &row.value else { continue };
        decode_for_venue(venue, || check_row(venue, &row.name, &value.0))
            .map_err(|fault| format!("a row of the table {:?} is invalid: {fault}", row.name.shelf))?;
    }
    for stored in &batch.answers {
        decode_for_venue(venue, || codec::decode_result(&stored.answer.0).map(drop))
            .map_err(|fault| format!("a stored response is invalid: {fault}"))?;
    }
    Ok(())
}

fn check_row(venue: u32, name: &RowKey, bytes: &[u8]) -> Result<(), FatalError> {
    let invalid = |refusal: Refusal| FatalError::damaged(refusal.to_string());
    let require_venue = |owner: u32| {
        (owner == venue)
            .then_some(())
            .ok_or_else(|| FatalError::damaged(format!("it belongs to venue {owner}")))
    };
    match name.shelf {
        TableKind::Layout => validate_layout(&record::decode(bytes)?).map_err(invalid),
        TableKind::Offer => {
            record::decode::<PerformanceRecord>(bytes)?.terms.check(CATEGORIES_MAX).map_err(invalid)
        }
        TableKind::Header => record::decode::<InventoryCounts>(bytes).map(drop),
        TableKind::Seats => SeatBlock::decode(bytes).map(drop),
        TableKind::Kill => require_venue(record::decode::<KillRecord>(bytes)?.performance.partition()),
        TableKind::Hold => require_venue(record::decode::<Hold>(bytes)?.performance.partition()),
        TableKind::Order => {
            let order: Order = record::decode(bytes)?;
            if order.id.0.to_be_bytes() != *name.key()? {
                return Err(FatalError::damaged(format!("{} is stored under another id", order.id)));
            }
            require_venue(order.performance.partition())
        }
        TableKind::Customer => record::decode::<u32>(bytes).map(drop),
        TableKind::Task => require_venue(record::decode::<OutboxTask>(bytes)?.partition()),
        TableKind::Turnover => record::decode::<SalesTotals>(bytes).map(drop),
        TableKind::Calls => record::decode::<Vec<GatewayCall>>(bytes).map(drop),
        TableKind::Office => {
            let (scope, item) = split_pair(name.key()?);
            // The last byte of the scope is the kind of the record.
            let kind = scope as u8;
            if has_id_as_item(kind) {
                require_venue(venue_from_key(&item.to_be_bytes()))?;
            }
            check_record(kind, bytes)
        }
    }
}
