//! Lets a door find out what has changed without reading a performance's orders and scans.
//!
//! A performance's *checksum* is the sum of the hashes of the rows that its door lists are built from. It depends only
//! on their content, so it is the same on every replica and after a venue move, and no rollback can reuse it for other
//! content. Doors belong to the venue, so the scope has no seller.
//!
//! | View | Key |
//! |---|---|
//! | [`View::DoorChecksums`] | performance, or [`WHOLE_VENUE`] |
//! | [`View::DoorScans`] | performance, time of the last change, ticket |

use marquee_ledger::box_office::till::DoorNote;
use marquee_ledger::imports::OldBarcode;
use marquee_ledger::orders::order::TicketStatus;
use marquee_ledger::orders::supplement::OrderSupplement;
use marquee_ledger::store::record::encode_without_checksum;
use marquee_ledger::{FatalError, Order, OrderId, OrganizationId, PerformanceId, TicketId};
use serde::Serialize;

use crate::sales_index::entries::Entries;
use crate::sales_index::{Direction, KeyRange, SalesIndex, Scope, View, id_at};

/// The key of the rows that name no performance. They count for all performances of their venue.
const WHOLE_VENUE: PerformanceId = PerformanceId(0);
/// The position of the ticket in a key of [`View::DoorScans`].
const TICKET_POSITION: usize = 16 + 8;

impl SalesIndex {
    /// Returns a value that changes with a performance's issued tickets, their orders, names, door notes and barcodes.
    /// Scans do not change it. It is `None` while the index is incomplete.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt row.
    pub fn door_checksum(&self, performance: PerformanceId) -> Result<Option<[i64; 2]>, FatalError> {
        let venue = performance.partition();
        if !self.covers(&[venue])? {
            return Ok(None);
        }
        let mut checksum = [0_i64; 2];
        for key in [performance, WHOLE_VENUE] {
            let keys = KeyRange::prefixed(&key.0.to_be_bytes());
            for row in self.scan(View::DoorChecksums, &[scope(venue)], &keys, Direction::Ascending)? {
                let sums = row?.sums::<2>()?;
                checksum = [0, 1].map(|half| checksum[half].wrapping_add(sums[half]));
            }
        }
        Ok(Some(checksum))
    }

    /// Returns the tickets whose scans changed at or after `since_ms`, in ascending order. It is `None` while the index
    /// is incomplete.
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt row.
    pub fn tickets_scanned_since(
        &self,
        performance: PerformanceId,
        since_ms: u64,
    ) -> Result<Option<Vec<TicketId>>, FatalError> {
        let venue = performance.partition();
        if !self.covers(&[venue])? {
            return Ok(None);
        }
        let prefix = performance.0.to_be_bytes();
        let keys = KeyRange::prefixed(&prefix).starting_at(&[&prefix[..], &since_ms.to_be_bytes()].concat());
        let mut tickets = Vec::new();
        for row in self.scan(View::DoorScans, &[scope(venue)], &keys, Direction::Ascending)? {
            tickets.push(TicketId(id_at(row?.key(), TICKET_POSITION)?));
        }
        tickets.sort_unstable();
        Ok(Some(tickets))
    }
}

pub(super) fn add_order(entries: &mut Entries, order: &Order) {
    // Unpaid tickets have no code, so no door list contains them.
    if order.is_imported() || order.tickets.iter().any(|ticket| ticket.status != TicketStatus::Pending) {
        add(entries, order.id.partition(), order.performance, order);
    }
}

/// Adds the attendees, and the fields that series barcodes are derived from.
pub(super) fn add_supplement(entries: &mut Entries, order: OrderId, supplement: &OrderSupplement) {
    if !supplement.attendees.is_empty() {
        add(entries, order.partition(), supplement.attendees.performance, &(order, &supplement.attendees));
    }
    let Some(sale) = supplement.package.as_ref().filter(|sale| sale.is_fixed) else { return };
    if let Some((performance, _order)) = sale.orders.iter().find(|(_performance, listed)| *listed == order) {
        add(entries, order.partition(), *performance, &(order, sale.orders.first()));
    }
}

pub(super) fn add_note(entries: &mut Entries, performance: PerformanceId, order: OrderId, note: &DoorNote) {
    add(entries, order.partition(), performance, &(order, note));
}

pub(super) fn add_barcode(entries: &mut Entries, old: &OldBarcode) {
    add(entries, old.ticket.partition(), WHOLE_VENUE, old);
}

pub(super) fn post_scans(
    entries: &mut Entries,
    performance: PerformanceId,
    ticket: TicketId,
    changed_at_ms: u64,
) {
    let key: [&[u8]; 3] =
        [&performance.0.to_be_bytes(), &changed_at_ms.to_be_bytes(), &ticket.0.to_be_bytes()];
    entries.post(View::DoorScans, scope(performance.partition()), &key, Vec::new());
}

fn add(entries: &mut Entries, venue: u32, key: PerformanceId, content: &impl Serialize) {
    let hash = blake3::hash(&encode_without_checksum(content));
    let (words, _rest) = hash.as_bytes().as_chunks::<8>();
    let halves = [words[0], words[1]].map(i64::from_be_bytes);
    entries.add(View::DoorChecksums, scope(venue), &[&key.0.to_be_bytes()], &halves);
}

const fn scope(venue: u32) -> Scope {
    Scope::new(venue, OrganizationId(0))
}
