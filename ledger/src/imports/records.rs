//! The rows of the record table that link imported orders to their imports, references and barcodes.

use marquee_schema::Stored;
use serde::Deserialize;

use super::{ImportKey, OLD_BARCODE_SERIAL};
use crate::door::TicketAttendance;
use crate::holds::person;
use crate::ids::{OrderId, OrganizationId, PerformanceId, pack};
use crate::orders::order::{Order, RefundStatus, TicketStatus};
use crate::store::error::FatalError;
use crate::store::rows::OfficeRows;

/// The [scan key](crate::door::Scan::key) of an imported check-in.
pub(crate) const CHECK_IN_KEY: u128 = u128::from_be_bytes(*b"imported checkin");

/// Index entry for an order that its import's undo has yet to visit.
#[derive(Stored, Deserialize)]
#[stored(since = 18)]
pub(crate) struct UndoableOrder;

/// The orders that were imported under one reference for one performance.
#[derive(Default, Stored, Deserialize)]
#[stored(since = 18)]
pub(crate) struct ReferencedOrders(pub(crate) Vec<OrderId>);

/// The identity of an order's tickets in the other system.
#[derive(Debug, Clone, Default, PartialEq, Eq, Stored, Deserialize)]
#[stored(since = 18, fields = 3)]
pub(crate) struct OrderOrigin {
    /// See [`reference_key`].
    pub(crate) reference: u128,
    /// The barcode of each ticket, which may be empty.
    pub(crate) barcodes: Vec<String>,
    /// The indices of the tickets that a later import canceled.
    pub(crate) canceled: Vec<u8>,
}

/// Marks a reference whose buyer was erased. It outlasts an undo.
#[derive(Stored, Deserialize)]
#[stored(since = 20)]
pub(crate) struct ErasedReference;

impl ErasedReference {
    /// Returns the scope and item of two marks: one for the performance, and one for the whole venue, in case the
    /// ticket moves. Other files can use the same reference for other people, so the second includes one byte of the
    /// mailbox's hash, which is too little to identify anyone.
    pub(crate) fn keys(performance: PerformanceId, reference: &str, email: &str) -> [(u128, u128); 2] {
        let key = reference_key(reference);
        let check = digest(person::mailbox(&email.to_ascii_lowercase()).as_bytes()) & 0xff;
        [(performance.0, key), (performance.office().0, key ^ check)]
    }
}

impl OrderOrigin {
    pub(crate) fn read(rows: &impl OfficeRows, order: &Order) -> Result<Self, FatalError> {
        Ok(rows.one(order.performance.office().0, order.id.0)?.unwrap_or_default())
    }
}

impl ImportKey {
    pub(crate) fn orders_scope(self) -> u128 {
        venue_scope(self.venue, [self.seller.0, self.id.0].map(u128::to_be_bytes).as_flattened())
    }
}

pub(crate) fn seller_scope(venue: u32, seller: OrganizationId) -> u128 {
    venue_scope(venue, &seller.0.to_be_bytes())
}

pub(crate) fn reference_key(reference: &str) -> u128 {
    digest(reference.trim_start_matches('0').as_bytes())
}

pub(crate) fn barcode_key(barcode: &str) -> u128 {
    digest(barcode.as_bytes())
}

/// Returns whether anything but an import has scanned, canceled, refunded, exchanged or reissued a ticket.
pub(crate) fn is_touched(rows: &impl OfficeRows, order: &Order) -> Result<bool, FatalError> {
    // Only an import settles a refund of money that was paid elsewhere.
    if order.has_exchanges() || order.refunds.iter().any(|refund| refund.status != RefundStatus::Settled) {
        return Ok(true);
    }
    let origin = OrderOrigin::read(rows, order)?;
    for (index, ticket) in (0..=u8::MAX).zip(&order.tickets) {
        let attendance: TicketAttendance =
            rows.one(order.performance.0, order.id.ticket(index).0)?.unwrap_or_default();
        if ticket.serial != OLD_BARCODE_SERIAL
            || (ticket.status != TicketStatus::Valid && !origin.canceled.contains(&index))
            || attendance.passages.iter().any(|passage| passage.key != CHECK_IN_KEY)
        {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Returns a scope whose owner field is the venue, so that its rows move with the venue.
fn venue_scope(venue: u32, subject: &[u8]) -> u128 {
    let hash = digest(subject);
    pack((hash >> 64) as u64, venue, hash as u64, 0)
}

fn digest(bytes: &[u8]) -> u128 {
    let hash = blake3::hash(bytes);
    u128::from_be_bytes(std::array::from_fn(|index| hash.as_bytes()[index]))
}
