//! The parts of a door's manifest that list series barcodes and the old barcodes of imported tickets.

use std::collections::BTreeMap;

use data_encoding::BASE64URL_NOPAD;
use marquee_ledger::command::PricedSeat;
use marquee_ledger::packages::SeriesTicket;
use marquee_ledger::read::Reader;
use marquee_ledger::{FatalError, TicketId};
use marquee_services::office::old_barcodes::barcode_digest;
use marquee_texts::Texts;
use serde::Serialize;
use utoipa::ToSchema;

use super::bookings::OfficeSeat;
use crate::selling::selection::SeatResolver;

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
    /// Concession and price category.
    kind: String,
    /// Index of the price category, as used in `bars`.
    category: u8,
    /// The serial number of a series barcode. That of an old barcode is always 0.
    #[serde(skip_serializing_if = "Option::is_none")]
    serial: Option<u32>,
}

impl DoorBarcodes {
    pub(super) fn read(
        ledger: &Reader<'_>,
        shop: &SeatResolver,
        known_version: Option<&str>,
        texts: Texts,
    ) -> Result<Self, FatalError> {
        let performance = shop.performance.id;
        let mut barcodes = ledger.old_barcodes(performance)?;
        // A ticket never changes its barcode, so its id is enough to detect a change.
        let version = list_version(shop, texts, barcodes.iter().map(|old| old.ticket.0.to_be_bytes()));
        if known_version == Some(version.as_str()) {
            return Ok(Self { version, tickets: None });
        }
        barcodes.sort_unstable_by_key(|old| old.ticket);
        let mut tickets = BTreeMap::new();
        for of_order in barcodes.chunk_by(|one, other| one.ticket.order() == other.ticket.order()) {
            let Some(order) = ledger.order(of_order[0].ticket.order())? else { continue };
            tickets.extend(of_order.iter().filter_map(|old| {
                let seat = &order.tickets.get(usize::from(old.ticket.index()?))?.place;
                let OfficeSeat { place, kind, .. } = OfficeSeat::new(shop, texts, seat);
                let ticket =
                    DoorBarcodeTicket { id: old.ticket, place, kind, category: seat.category, serial: None };
                Some((barcode_digest(performance, &old.barcode), ticket))
            }));
        }
        Ok(Self { version, tickets: Some(tickets) })
    }

    pub(super) fn for_series(
        series: &[(SeriesTicket, PricedSeat)],
        shop: &SeatResolver,
        known_version: Option<&str>,
        texts: Texts,
    ) -> Self {
        let entries = series.iter().map(|(entry, _seat)| format!("{}:{}", entry.barcode, entry.serial));
        let version = list_version(shop, texts, entries);
        let tickets = series.iter().map(|(entry, seat)| {
            let OfficeSeat { place, kind, .. } = OfficeSeat::new(shop, texts, seat);
            let ticket = DoorBarcodeTicket {
                id: entry.ticket,
                place,
                kind,
                category: seat.category,
                serial: Some(entry.serial),
            };
            (barcode_digest(shop.performance.id, &entry.barcode), ticket)
        });
        Self { tickets: (known_version != Some(version.as_str())).then(|| tickets.collect()), version }
    }
}

fn list_version(
    shop: &SeatResolver,
    texts: Texts,
    entries: impl Iterator<Item = impl AsRef<[u8]>>,
) -> String {
    let mut hasher = blake3::Hasher::new();
    hasher.update(texts.language().tag().as_bytes());
    hasher.update(&shop.performance.stamp.version.to_be_bytes());
    for entry in entries {
        hasher.update(entry.as_ref());
    }
    BASE64URL_NOPAD.encode(&hasher.finalize().as_bytes()[..16])
}
