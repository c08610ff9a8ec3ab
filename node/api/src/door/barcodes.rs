//! The parts of a door's manifest that list series barcodes and the old barcodes of imported tickets.

use std::collections::BTreeMap;

use marquee_ledger::TicketId;
use marquee_services::door::lists::{BarcodeList, BarcodeTicket};
use marquee_services::door::snapshot::Door;
use serde::Serialize;
use utoipa::ToSchema;

use crate::box_office::bookings::OfficeSeat;

/// Barcodes that stand for tickets of a performance. Treat each as its ticket's code.
#[derive(Debug, Serialize, ToSchema)]
pub(super) struct DoorBarcodes {
    /// Send this as `barcodes_version` or `series_version` with the next request.
    version: String,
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

impl DoorBarcodes {
    pub(crate) fn new(door: &Door<'_>, list: BarcodeList) -> Self {
        let describe = |(digest, BarcodeTicket { id, seat, serial })| {
            let OfficeSeat { place, kind, seat_kind, .. } = OfficeSeat::new(&door.seating, door.texts, &seat);
            (digest, DoorBarcodeTicket { id, place, kind, seat_kind, category: seat.category, serial })
        };
        Self {
            version: list.version,
            tickets: list.tickets.map(|tickets| tickets.into_iter().map(describe).collect()),
        }
    }

    pub(super) fn entry_count(&self) -> usize {
        self.tickets.as_ref().map_or(0, BTreeMap::len)
    }
}
