//! The parts of a door's manifest that list series barcodes and the old barcodes of imported tickets.

use std::collections::BTreeMap;

use marquee_ledger::command::PricedSeat;
use marquee_ledger::{FatalError, TicketId};
use marquee_services::office::old_barcodes::barcode_digest;
use serde::Serialize;
use utoipa::ToSchema;

use super::bookings::OfficeSeat;
use super::door_manifest::Door;
use super::door_summary::{OrderSummary, for_each_order, version_of};

/// Barcodes that stand for tickets of a performance. Treat each as its ticket's code.
#[derive(Debug, Serialize, ToSchema)]
pub(super) struct DoorBarcodes {
    /// Send this as `barcodes_version` or `series_version` with the next request.
    pub(super) version: String,
    /// The tickets by digest: the first 16 bytes of the SHA-256 of the performance's id, `:` and the barcode, in
    /// base64url. Omitted if that version is current.
    #[serde(skip_serializing_if = "Option::is_none")]
    tickets: Option<BTreeMap<String, DoorBarcodeTicket>>,
}

/// A ticket, without personal data.
#[derive(Debug, Serialize, ToSchema)]
struct DoorBarcodeTicket {
    #[schema(value_type = String)]
    id: TicketId,
    /// Section, row and seat.
    place: String,
    /// Concession, price category, and any wheelchair space, companion seat or restricted view.
    kind: String,
    /// `wheelchair` for a wheelchair space, or `companion` for a companion seat. Otherwise omitted.
    #[serde(skip_serializing_if = "Option::is_none")]
    seat_kind: Option<&'static str>,
    /// Index of the price category, as used in `bars`.
    category: u8,
    /// The serial number of a series barcode. That of an old barcode is always 0.
    #[serde(skip_serializing_if = "Option::is_none")]
    serial: Option<u32>,
}

type TicketsByDigest = BTreeMap<String, DoorBarcodeTicket>;

impl DoorBarcodes {
    pub(super) fn of_imports(
        door: &Door<'_>,
        summary: &OrderSummary,
        known_version: Option<&str>,
    ) -> Result<Option<Self>, FatalError> {
        let list = summary.old_barcodes.as_deref();
        list.map(|entries| Self::new(door, entries, known_version, read_old_barcodes)).transpose()
    }

    pub(super) fn of_series(
        door: &Door<'_>,
        summary: &OrderSummary,
        known_version: Option<&str>,
    ) -> Result<Option<Self>, FatalError> {
        let list = summary.series_barcodes.as_deref();
        list.map(|entries| Self::new(door, entries, known_version, read_series_barcodes)).transpose()
    }

    pub(super) fn entry_count(&self) -> usize {
        self.tickets.as_ref().map_or(0, BTreeMap::len)
    }

    fn new(
        door: &Door<'_>,
        entries_version: &str,
        known_version: Option<&str>,
        read: fn(&Door<'_>) -> Result<TicketsByDigest, FatalError>,
    ) -> Result<Self, FatalError> {
        let version = version_of(&(door.labels_version(), entries_version));
        let tickets = (known_version != Some(version.as_str())).then(|| read(door)).transpose()?;
        Ok(Self { version, tickets })
    }
}

impl DoorBarcodeTicket {
    fn new(door: &Door<'_>, id: TicketId, seat: &PricedSeat, serial: Option<u32>) -> Self {
        let OfficeSeat { place, kind, seat_kind, .. } = OfficeSeat::new(&door.shop, door.texts, seat);
        Self { id, place, kind, seat_kind, category: seat.category, serial }
    }
}

fn read_old_barcodes(door: &Door<'_>) -> Result<TicketsByDigest, FatalError> {
    let mut barcodes = door.ledger.old_barcodes(door.id())?;
    barcodes.sort_unstable_by_key(|old| old.ticket);
    let mut tickets = BTreeMap::new();
    for of_order in barcodes.chunk_by(|one, other| one.ticket.order() == other.ticket.order()) {
        let Some(order) = door.ledger.order(of_order[0].ticket.order())? else { continue };
        tickets.extend(of_order.iter().filter_map(|old| {
            let seat = &order.tickets.get(usize::from(old.ticket.index()?))?.place;
            Some((
                barcode_digest(door.id(), &old.barcode),
                DoorBarcodeTicket::new(door, old.ticket, seat, None),
            ))
        }));
    }
    Ok(tickets)
}

fn read_series_barcodes(door: &Door<'_>) -> Result<TicketsByDigest, FatalError> {
    let mut tickets = BTreeMap::new();
    for_each_order(&door.ledger, door.id(), &mut |order| {
        for (entry, ticket) in door.ledger.series_tickets(order)?.into_iter().zip(&order.tickets) {
            let listed = DoorBarcodeTicket::new(door, entry.ticket, &ticket.place, Some(entry.serial));
            tickets.insert(barcode_digest(door.id(), &entry.barcode), listed);
        }
        Ok(())
    })?;
    Ok(tickets)
}
