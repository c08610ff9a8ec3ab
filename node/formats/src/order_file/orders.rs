//! Turns rows into tickets, and groups them into orders.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet, HashMap};

use marquee_cluster::replica::Replica;
use marquee_ledger::command::{SeatOrArea, Secret};
use marquee_ledger::imported_orders::{ImportedOrder, ImportedTicket, MAX_BATCH_TICKETS};
use marquee_ledger::{HallId, PerformanceId};
use marquee_search::fold::fold;
use marquee_services::selling::order_imports::FileOrder;
use marquee_state::catalog::entity::Performance;
use marquee_state::catalog::seat_map::SeatMap;
use marquee_state::keys::random_bytes;
use marquee_state::quoted::QuotedText;

use super::columns::Field;
use super::performances::PerformanceFinder;
use super::seats::SeatFinder;
use super::table::{Row, Table};
use super::values::{Status, parse_past_ms};
use super::{CellError, OrderFile, ReadOptions};
use crate::datetime::ConventionDetector;
use crate::import::patch::common_ticket_type;

/// Maximum number of seats in all halls of a file, which bounds the memory for their labels.
const HALL_SEATS_MAX: usize = 300_000;
/// Maximum number of different notes about rows.
const NOTES_MAX: usize = 100;
/// Stands in for the seat of a canceled row, which its barcode identifies.
const UNKNOWN_SEAT: SeatOrArea = SeatOrArea::Seat(u32::MAX);

pub(super) struct OrderBuilder<'a> {
    replica: &'a Replica,
    performances: PerformanceFinder<'a>,
    /// Folded names.
    skipped_types: BTreeSet<String>,
    order_times: ConventionDetector,
    halls: BTreeMap<(HallId, u32), SeatFinder>,
    hall_seats: usize,
    seen: BTreeMap<PerformanceId, SeenRows>,
    notes: BTreeSet<String>,
    /// Each order with the line numbers of its tickets.
    orders: Vec<(Box<ImportedOrder>, Vec<usize>)>,
    file: OrderFile,
}

/// The rows of one performance so far.
#[derive(Default)]
struct SeenRows {
    /// The position in [`OrderBuilder::orders`] by reference.
    orders: HashMap<String, usize>,
    /// The line numbers of valid tickets.
    barcodes: HashMap<String, usize>,
    seats: BTreeMap<SeatOrArea, usize>,
}

impl<'a> OrderBuilder<'a> {
    pub(super) fn new(
        replica: &'a Replica,
        performances: PerformanceFinder<'a>,
        options: &ReadOptions,
        file: OrderFile,
    ) -> Self {
        let skipped_types = options.skipped_types.iter().map(|name| fold(name));
        Self {
            replica,
            performances,
            skipped_types: skipped_types.filter(|name| !name.is_empty()).collect(),
            order_times: ConventionDetector::default(),
            halls: BTreeMap::new(),
            hall_seats: 0,
            seen: BTreeMap::new(),
            notes: BTreeSet::new(),
            orders: Vec::new(),
            file,
        }
    }

    pub(super) fn read(mut self, table: &Table) -> OrderFile {
        if table.columns.has(Field::OrderDate) {
            table.rows().for_each(|row| self.order_times.add_sample(&row.order_time()));
        }
        for row in table.rows() {
            if let Err((field, detail)) = self.add_row(&row) {
                self.file.report.add_error(row.line, field.name(), detail);
            }
        }
        self.file.orders =
            self.orders.into_iter().map(|(order, lines)| FileOrder::new(order, &lines)).collect();
        self.file
    }

    fn add_row(&mut self, row: &Row<'_>) -> Result<(), CellError> {
        if row.is_too_long() {
            let detail =
                "the row is longer than the header: put quotes around values that contain the separator";
            return Err((Field::Order, detail.to_owned()));
        }
        let product = row.get(Field::TicketType);
        if !row.get(Field::AddOnTo).is_empty() || self.skipped_types.contains(&fold(product)) {
            let detail = format!(
                "{} is skipped as an add-on or other product, and admits nobody",
                QuotedText(product)
            );
            self.note_once(row, Field::TicketType, detail);
            self.file.report.tickets.skipped += 1;
            return Ok(());
        }
        let status = row.status()?;
        let performance = match self.performances.find(row) {
            Err(_unknown) if status == Status::Void => {
                self.file.report.tickets.skipped += 1;
                return Ok(());
            }
            found => found?,
        };
        let reference = row.code(Field::Order)?;
        if reference.is_empty() {
            return Err((Field::Order, "the order reference is missing".to_owned()));
        }
        let ticket = self.read_ticket(row, &performance, status)?;
        let buyer = ticket.is_valid.then(|| row.buyer()).transpose()?;
        let placed_at_ms = self.past_ms(&row.order_time(), &performance);
        if placed_at_ms.is_none() && row.has(Field::OrderDate) {
            self.note_once(
                row,
                Field::OrderDate,
                "orders without a readable date get today's date".to_owned(),
            );
        }
        let (seen, orders) = (self.seen.entry(performance.id).or_default(), &mut self.orders);
        seen.claim(row, &ticket)?;
        // Like the ledger, ignore a reference's leading zeros.
        let position =
            *seen.orders.entry(reference.trim_start_matches('0').to_owned()).or_insert(orders.len());
        if position == orders.len() {
            orders.push((Box::new(new_order(&performance, reference)), Vec::new()));
        }
        let (order, lines) = &mut orders[position];
        if lines.len() == MAX_BATCH_TICKETS {
            return Err(
                row.error(Field::Order, &format!("has more than {MAX_BATCH_TICKETS} tickets: split it"))
            );
        }
        // The first valid row with an e-mail address names the buyer. Consent applies only to its own row's address.
        match buyer {
            Some(buyer) if !order.buyer.email.is_empty() => {
                order.has_consent &= buyer.email != order.buyer.email || row.has_consent();
            }
            Some(buyer) if !buyer.email.is_empty() || order.buyer.name.is_empty() => {
                order.has_consent = !buyer.email.is_empty() && row.has_consent();
                order.buyer = buyer;
            }
            Some(_) | None => {}
        }
        order.placed_at_ms = order.placed_at_ms.or(placed_at_ms);
        // Most orders have one or two tickets, and `push` alone would allocate room for four.
        order.tickets.reserve_exact(1);
        order.tickets.push(ticket);
        lines.push(row.line);
        Ok(())
    }

    fn read_ticket(
        &mut self,
        row: &Row<'_>,
        performance: &Performance,
        status: Status,
    ) -> Result<ImportedTicket, CellError> {
        let barcode = row.code(Field::Barcode)?.to_owned();
        let seat = self.seat_finder(performance)?.find(row);
        let (types, type_name) = (&performance.sale.concessions, row.get(Field::TicketType));
        let concession =
            find_ticket_type(types, row.get(Field::Variation)).or_else(|| find_ticket_type(types, type_name));
        if status == Status::Void {
            let mut ticket =
                ImportedTicket::new(seat.unwrap_or(UNKNOWN_SEAT), concession.unwrap_or(0), 0, barcode);
            ticket.is_valid = false;
            return Ok(ticket);
        }
        if !matches!(row.get(Field::Quantity), "" | "1" | "1.0" | "1,0" | "1.00" | "1,00") {
            return Err(row.error(Field::Quantity, "must be 1: export one row per ticket"));
        }
        if concession.is_none() && !type_name.is_empty() {
            let (name, default) =
                (QuotedText(type_name), QuotedText(types.first().map_or("", String::as_str)));
            self.note_once(
                row,
                Field::TicketType,
                format!("rows with {name} become tickets of the type {default}"),
            );
        }
        if barcode.is_empty() {
            self.note_once(
                row,
                Field::Barcode,
                "without a barcode, the old ticket cannot be scanned".to_owned(),
            );
        }
        let price = row.price(performance.sale.currency.code())?;
        let mut ticket = ImportedTicket::new(seat?, concession.unwrap_or(0), price, barcode);
        ticket.checked_in_at_ms = (status == Status::CheckedIn).then(|| {
            self.past_ms(row.get(Field::CheckedIn), performance).unwrap_or_else(|| self.replica.clock_ms())
        });
        Ok(ticket)
    }

    fn past_ms(&self, text: &str, performance: &Performance) -> Option<u64> {
        if text.is_empty() {
            return None;
        }
        let catalog = self.replica.catalog_cache().read();
        let conventions = self.order_times.conventions(&catalog.venue(performance.venue)?.facts.country);
        parse_past_ms(text, conventions, &catalog.time_zone(performance.venue))
    }

    fn seat_finder(&mut self, performance: &Performance) -> Result<&SeatFinder, CellError> {
        let (hall, version) = (performance.hall, performance.seat_map_version);
        let entry = match self.halls.entry((hall, version)) {
            Entry::Occupied(known) => return Ok(known.into_mut()),
            Entry::Vacant(new) => new,
        };
        if self.hall_seats > HALL_SEATS_MAX {
            return Err((
                Field::Hall,
                format!("the file's halls have more than {HALL_SEATS_MAX} seats: split it"),
            ));
        }
        let map =
            self.replica.seat_map(hall, version).map_err(|failure| (Field::Hall, failure.to_string()))?;
        let map = map.filter(SeatMap::is_consistent);
        let map =
            map.ok_or_else(|| (Field::Hall, "the seat map is not available yet: try again".to_owned()))?;
        self.hall_seats += map.seats.len();
        Ok(entry.insert(SeatFinder::new(&map)))
    }

    fn note_once(&mut self, row: &Row<'_>, field: Field, detail: String) {
        if self.notes.len() < NOTES_MAX && self.notes.insert(detail.clone()) {
            let is_last = self.notes.len() == NOTES_MAX;
            let detail = if is_last { "further notes are left out".to_owned() } else { detail };
            self.file.add_note(row.line, field.name(), detail);
        }
    }
}

impl SeenRows {
    /// Records a valid ticket's barcode and seat, unless an earlier row has one of them.
    fn claim(&mut self, row: &Row<'_>, ticket: &ImportedTicket) -> Result<(), CellError> {
        if !ticket.is_valid {
            return Ok(());
        }
        if let Some(line) = self.barcodes.get(&ticket.barcode) {
            return Err((Field::Barcode, format!("line {line} has the same barcode")));
        }
        if let Some(line) = self.seats.get(&ticket.place) {
            return Err((Field::Seat, format!("line {line} has the same seat")));
        }
        if !ticket.barcode.is_empty() {
            self.barcodes.insert(ticket.barcode.clone(), row.line);
        }
        if matches!(ticket.place, SeatOrArea::Seat(_)) {
            self.seats.insert(ticket.place, row.line);
        }
        Ok(())
    }
}

fn new_order(performance: &Performance, reference: &str) -> ImportedOrder {
    let secret = Secret(u128::from_be_bytes(random_bytes()));
    let (version, currency) = (performance.seat_map_version, performance.sale.currency);
    ImportedOrder::new(performance.id, version, currency, reference.to_owned(), secret)
}

/// Matches the whole name, or else a usual word in it, such as "Kids" for `child`.
fn find_ticket_type(keys: &[String], name: &str) -> Option<u8> {
    let position = |name: &str| keys.iter().position(|key| fold(key) == name);
    let name = fold(name);
    let found = position(&name).or_else(|| name.split(' ').filter_map(common_ticket_type).find_map(position));
    u8::try_from(found?).ok()
}
