//! Turns rows into tickets, and groups them into orders.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::rc::Rc;

use marquee_cluster::replica::Replica;
use marquee_ledger::command::{SeatOrArea, Secret};
use marquee_ledger::imported_orders::{ImportedOrder, ImportedTicket, MAX_BATCH_TICKETS};
use marquee_ledger::{HallId, PerformanceId};
use marquee_services::selling::order_imports::FileOrder;
use marquee_state::catalog::entity::Performance;
use marquee_state::catalog::seat_map::SeatMap;
use marquee_state::keys::random_bytes;

use super::columns::Field;
use super::decisions::{RowDecider, RowTarget};
use super::mapping::{Decision, LISTED_VALUES_MAX};
use super::performances::PerformanceFinder;
use super::seats::SeatFinder;
use super::table::{Row, Table};
use super::values::{Status, parse_past_ms};
use super::{CellError, OrderFile, ReadOptions};
use crate::datetime::ConventionDetector;

/// Maximum number of seats in all halls of a file, which bounds the memory for their labels.
const HALL_SEATS_MAX: usize = 300_000;
/// Further undecided rows are only counted, so that they cannot push other errors out of the report.
const LISTED_UNDECIDED_MAX: usize = 100;
/// Stands in for the seat of a canceled row, which its barcode identifies.
const UNKNOWN_SEAT: SeatOrArea = SeatOrArea::Seat(u32::MAX);

pub(super) struct OrderBuilder<'a> {
    replica: &'a Replica,
    decider: RowDecider<'a>,
    order_times: ConventionDetector,
    halls: BTreeMap<(HallId, u32), Rc<SeatFinder>>,
    hall_seats: usize,
    seen: BTreeMap<PerformanceId, SeenRows>,
    notes: BTreeSet<&'static str>,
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
        options: &'a ReadOptions,
        file: OrderFile,
    ) -> Self {
        Self {
            replica,
            order_times: performances.conventions,
            decider: RowDecider::new(performances, options),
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
        for (detail, line) in self.decider.performances.notes {
            self.file.add_note(line, Field::Performance.name(), detail.to_owned());
        }
        if self.decider.list.is_truncated {
            let detail =
                format!("only the first {LISTED_VALUES_MAX} statuses, products and areas are listed");
            self.file.add_note(table.header_line, "", detail);
        }
        self.file.values = self.decider.list.values;
        self.file.values.sort_by_key(|value| value.kind);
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
        let decision = self.decider.decide(row);
        let Some(target) = self.count_unless_imported(row, decision) else { return Ok(()) };
        let reference = row.code(Field::Order)?;
        if reference.is_empty() {
            return Err((Field::Order, "the order reference is missing".to_owned()));
        }
        let Some(ticket) = self.read_ticket(row, &target)? else { return Ok(()) };
        let performance = target.performance;
        let buyer = ticket.is_valid.then(|| row.buyer()).transpose()?;
        let placed_at_ms = self.past_ms(&row.order_time(), &performance);
        if placed_at_ms.is_none() && row.has(Field::OrderDate) {
            self.note_once(row, Field::OrderDate, "orders without a readable date get today's date");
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

    /// Returns a decision's target, or counts the row as skipped or undecided.
    fn count_unless_imported<T>(&mut self, row: &Row<'_>, decision: Decision<T>) -> Option<T> {
        match decision {
            Ok(Some(target)) => return Some(target),
            Ok(None) => self.file.report.tickets.skipped += 1,
            Err((field, detail)) => {
                self.file.undecided_rows += 1;
                if self.file.undecided_rows <= LISTED_UNDECIDED_MAX {
                    self.file.report.add_error(row.line, field.name(), detail);
                } else {
                    self.file.report.error_count += 1;
                }
            }
        }
        None
    }

    /// Returns `None` if the row's area is left out or undecided.
    fn read_ticket(
        &mut self,
        row: &Row<'_>,
        target: &RowTarget,
    ) -> Result<Option<ImportedTicket>, CellError> {
        let performance = &*target.performance;
        let status = row.status_with_flags(target.status)?;
        let barcode = row.code(Field::Barcode)?.to_owned();
        let seats = self.seat_finder(performance)?;
        let needs_area = seats.needs_area(row);
        let seat = if needs_area { self.decider.area(row, &seats) } else { seats.find(row).map(Some) };
        if status == Status::Void {
            let seat = seat.ok().flatten().unwrap_or(UNKNOWN_SEAT);
            let mut ticket = ImportedTicket::new(seat, target.concession, 0, barcode);
            ticket.is_valid = false;
            return Ok(Some(ticket));
        }
        let seat = if needs_area { self.count_unless_imported(row, seat) } else { seat? };
        let Some(seat) = seat else { return Ok(None) };
        if !matches!(row.get(Field::Quantity), "" | "1" | "1.0" | "1,0" | "1.00" | "1,00") {
            return Err(row.error(Field::Quantity, "must be 1: export one row per ticket"));
        }
        if barcode.is_empty() {
            self.note_once(row, Field::Barcode, "without a barcode, the old ticket cannot be scanned");
        }
        let price = row.price(performance.sale.currency.code())?;
        let mut ticket = ImportedTicket::new(seat, target.concession, price, barcode);
        ticket.checked_in_at_ms = (status == Status::CheckedIn).then(|| {
            self.past_ms(row.get(Field::CheckedIn), performance).unwrap_or_else(|| self.replica.clock_ms())
        });
        Ok(Some(ticket))
    }

    fn past_ms(&self, text: &str, performance: &Performance) -> Option<u64> {
        if text.is_empty() {
            return None;
        }
        let catalog = self.replica.catalog_cache().read();
        let conventions = self.order_times.conventions(&catalog.venue(performance.venue)?.facts.country);
        parse_past_ms(text, conventions, &catalog.time_zone(performance.venue))
    }

    fn seat_finder(&mut self, performance: &Performance) -> Result<Rc<SeatFinder>, CellError> {
        let (hall, version) = (performance.hall, performance.seat_map_version);
        let entry = match self.halls.entry((hall, version)) {
            Entry::Occupied(known) => return Ok(Rc::clone(known.get())),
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
        Ok(Rc::clone(entry.insert(Rc::new(SeatFinder::new(&map)))))
    }

    fn note_once(&mut self, row: &Row<'_>, field: Field, detail: &'static str) {
        if self.notes.insert(detail) {
            self.file.add_note(row.line, field.name(), detail.to_owned());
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
