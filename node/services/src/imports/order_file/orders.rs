//! Turns rows into tickets, and groups them into orders.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, HashMap};
use std::rc::Rc;

use marquee_cluster::replica::Replica;
use marquee_formats::amount::format_decimal;
use marquee_formats::datetime::ConventionDetector;
use marquee_ledger::command::{SeatOrArea, Secret};
use marquee_ledger::customers::contact::ContactInput;
use marquee_ledger::customers::is_same_text;
use marquee_ledger::imports::{ImportedOrder, ImportedTicket, MAX_BATCH_TICKETS};
use marquee_ledger::orders::order::Buyer;
use marquee_ledger::{HallId, PerformanceId, levels};
use marquee_state::catalog::entity::Performance;
use marquee_state::catalog::seat_map::SeatMap;
use marquee_state::keys::random_bytes;
use marquee_state::quoted::QuotedText;

use super::buyers::{describe_buyer, read_attendee, remove_repeated_attendees};
use super::columns::Field;
use super::decisions::{RowDecider, RowTarget};
use super::mapping::{Omission, require};
use super::parties::split_barcodes;
use super::performances::PerformanceFinder;
use super::seats::{SeatFinder, describe_places};
use super::table::{Row, Table};
use super::values::{Status, is_ambiguous_date, parse_past_ms};
use super::{CellError, OrderFile, ReadOptions};
use crate::imports::orders::{AttendeeEmails, FileOrder, contradicts};

/// Maximum number of seats in all halls of a file, which bounds the memory for their labels.
const HALL_SEATS_MAX: usize = 300_000;
/// Stands in for the seat of a canceled row, which its barcode identifies.
const UNKNOWN_SEAT: SeatOrArea = SeatOrArea::Seat(u32::MAX);

pub(super) struct OrderBuilder<'a> {
    replica: &'a Replica,
    decider: RowDecider<'a>,
    order_times: ConventionDetector,
    halls: BTreeMap<(HallId, u32), Rc<SeatFinder>>,
    hall_seats: usize,
    seen: BTreeMap<PerformanceId, SeenRows>,
    /// Each order with the line numbers of its tickets.
    orders: Vec<(Box<ImportedOrder>, Vec<usize>, AttendeeEmails)>,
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
            orders: Vec::new(),
            file,
        }
    }

    pub(super) fn read(mut self, table: &Table) -> OrderFile {
        if table.columns.has(Field::OrderDate) {
            table.rows().for_each(|row| self.order_times.add_sample(&row.order_time()));
        }
        for row in table.rows() {
            if let Err(omission) = self.add_row(&row) {
                self.file.count_omission(row.line, omission);
            }
        }
        for (detail, line) in self.decider.performances.notes {
            self.file.add_note(line, Field::Performance.name(), detail.to_owned());
        }
        self.decider.list.finish(&mut self.file, table.header_line());
        let can_store_attendees = self.replica.feature_level() >= levels::IMPORTED_ATTENDEES;
        for (order, ..) in &mut self.orders {
            remove_repeated_attendees(order);
            if !can_store_attendees && order.tickets.iter().any(|ticket| !ticket.attendee.is_empty()) {
                order.remove_attendees();
                let detail = "the names on tickets are not imported until all nodes are upgraded";
                self.file.note_once(table.header_line(), Field::Attendee, detail);
            }
        }
        self.file.orders = self
            .orders
            .into_iter()
            .map(|(order, lines, emails)| FileOrder::new(order, &lines, emails))
            .collect();
        self.file
    }

    fn add_row(&mut self, row: &Row<'_>) -> Result<(), Omission> {
        row.check_length(Field::Order)?;
        let target = require(self.decider.decide(row))?;
        let reference = row.code(Field::Order)?;
        if reference.is_empty() {
            return Err(Omission::Invalid(Field::Order, "the order reference is missing".to_owned()));
        }
        let tickets = self.read_tickets(row, &target)?;
        let performance = target.performance;
        let buyer = tickets[0].is_valid.then(|| self.file.read_buyer(row)).transpose()?;
        let is_valid = buyer.is_some();
        let placed_at_ms = self.order_time_ms(row, &performance);
        let contact = if is_valid { self.read_contact(row, &performance) } else { ContactInput::default() };
        let seen = self.seen.entry(performance.id).or_default();
        let orders = &mut self.orders;
        seen.claim(row, &tickets)?;
        // Like the ledger, ignore a reference's leading zeros.
        let position =
            *seen.orders.entry(reference.trim_start_matches('0').to_owned()).or_insert(orders.len());
        if position == orders.len() {
            orders.push((Box::new(new_order(&performance, reference)), Vec::new(), AttendeeEmails::new()));
        }
        let (order, lines, attendee_emails) = &mut orders[position];
        if lines.len() + tickets.len() > MAX_BATCH_TICKETS {
            let detail = format!("has more than {MAX_BATCH_TICKETS} tickets: split it");
            return Err(row.error(Field::Order, &detail).into());
        }
        if let Some(buyer) = buyer {
            if !buyer.email.is_empty() && !order.buyer.email.is_empty() && buyer.email != order.buyer.email {
                let positions = lines.len()..lines.len() + tickets.len();
                attendee_emails.extend(positions.map(|position| (position, buyer.email.clone())));
            }
            add_buyer(order, buyer, &contact, row, &mut self.file);
        }
        order.placed_at_ms = order.placed_at_ms.or(placed_at_ms);
        // Most orders have one or two tickets, and `push` alone would allocate room for four.
        order.tickets.reserve_exact(tickets.len());
        order.tickets.extend_from_slice(&tickets);
        lines.resize(order.tickets.len(), row.line);
        if is_valid && self.file.needs_sample() {
            self.add_sample(row.line, position, &tickets, &performance);
        }
        Ok(())
    }

    /// Returns at least one ticket.
    fn read_tickets(&mut self, row: &Row<'_>, target: &RowTarget) -> Result<Vec<ImportedTicket>, Omission> {
        let performance = &*target.performance;
        let status = row.status_with_flags(target.status)?;
        let barcode = row.code(Field::Barcode)?;
        let seats = self.seat_finder(performance)?;
        let list = &mut self.decider.list;
        let is_valid = status != Status::Void;
        let mut places = match list.places(row, &seats) {
            Err(_omission) if !is_valid => vec![UNKNOWN_SEAT],
            places => places?,
        };
        let quantity = list.apply_quantity(row, &mut places);
        let barcodes = split_barcodes(barcode, places.len());
        let mut prices = vec![0; places.len()];
        if is_valid {
            quantity?;
            if barcode.is_empty() {
                self.file.note_once(
                    row.line,
                    Field::Barcode,
                    "without a barcode, the old ticket cannot be scanned",
                );
            } else if barcodes.contains(&"") {
                let detail =
                    "a barcode admits only one person of its row: e-mail the new tickets to their buyers";
                self.file.note_once(row.line, Field::Barcode, detail);
            }
            if row.has(Field::Price) && row.get(Field::Price).is_empty() {
                self.file.note_once(row.line, Field::Price, "tickets with an empty price cost 0");
            }
            prices = list.prices(row, places.len(), performance.sale.currency)?;
        }
        let checked_in_at_ms = (status == Status::CheckedIn).then(|| {
            self.past_ms(row.get(Field::CheckedIn), performance).unwrap_or_else(|| self.replica.clock_ms())
        });
        let attendee = if is_valid { read_attendee(row)? } else { String::new() };
        let tickets = places.into_iter().zip(prices).zip(barcodes).map(|((place, price), barcode)| {
            let mut ticket = ImportedTicket::new(place, target.concession, price, barcode.to_owned());
            ticket.is_valid = is_valid;
            ticket.checked_in_at_ms = checked_in_at_ms;
            ticket.attendee.clone_from(&attendee);
            ticket
        });
        Ok(tickets.collect())
    }

    fn add_sample(
        &mut self,
        line: usize,
        position: usize,
        tickets: &[ImportedTicket],
        performance: &Performance,
    ) {
        let Ok(Some(map)) = self.replica.seat_map(performance.hall, performance.seat_map_version) else {
            return;
        };
        let order = &self.orders[position].0;
        let prices = tickets.chunk_by(|one, other| one.price == other.price).map(|same| {
            format!("{} × {} {}", same.len(), format_decimal(same[0].price, order.currency), order.currency)
        });
        let ticket_type = performance.sale.concessions.get(usize::from(tickets[0].concession));
        let mut cells = vec![
            (Field::Order, order.reference.clone()),
            (Field::Barcode, tickets[0].barcode.clone()),
            (Field::Event, self.decider.performances.label(performance)),
            (Field::Seat, describe_places(&map, tickets.iter().map(|ticket| ticket.place))),
            (Field::TicketType, ticket_type.cloned().unwrap_or_default()),
            (Field::Price, prices.collect::<Vec<_>>().join(" + ")),
            (Field::CheckedIn, tickets[0].checked_in_at_ms.map_or("", |_at_ms| "✓").to_owned()),
        ];
        if !is_same_text(&tickets[0].attendee, &order.buyer.name) {
            cells.push((Field::Attendee, tickets[0].attendee.clone()));
        }
        cells.extend(describe_buyer(&order.buyer, &order.contact));
        self.file.add_sample(line, cells);
    }

    fn read_contact(&mut self, row: &Row<'_>, performance: &Performance) -> ContactInput {
        let country = self
            .replica
            .catalog_cache()
            .read()
            .venue(performance.venue)
            .map(|venue| venue.facts.country.clone());
        self.file.read_contact(row, &country.unwrap_or_default())
    }

    fn order_time_ms(&mut self, row: &Row<'_>, performance: &Performance) -> Option<u64> {
        let placed_at_ms = self.past_ms(&row.order_time(), performance);
        if placed_at_ms.is_none() && row.has(Field::OrderDate) {
            self.file.note_once(
                row.line,
                Field::OrderDate,
                "orders without a readable date get today's date",
            );
        } else if is_ambiguous_date(row.get(Field::OrderDate), self.order_times) {
            let detail = "day and month could be swapped, and are read in the order of the venue's country";
            self.file.note_once(row.line, Field::OrderDate, detail);
        }
        placed_at_ms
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
        let hall = performance.hall;
        let version = performance.seat_map_version;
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
}

impl SeenRows {
    /// Records the barcodes and seats of a row's valid tickets, unless an earlier row has one of them.
    fn claim(&mut self, row: &Row<'_>, tickets: &[ImportedTicket]) -> Result<(), CellError> {
        let valid = || tickets.iter().filter(|ticket| ticket.is_valid);
        if let Some(line) = valid().find_map(|ticket| self.barcodes.get(&ticket.barcode)) {
            return Err((Field::Barcode, format!("line {line} has the same barcode")));
        }
        if let Some(line) = valid().find_map(|ticket| self.seats.get(&ticket.place)) {
            return Err((Field::Seat, format!("line {line} has the same seat")));
        }
        for ticket in valid() {
            if !ticket.barcode.is_empty() {
                self.barcodes.insert(ticket.barcode.clone(), row.line);
            }
            if matches!(ticket.place, SeatOrArea::Seat(_)) {
                self.seats.insert(ticket.place, row.line);
            }
        }
        Ok(())
    }
}

/// The first valid row with an e-mail address names the buyer. Consent applies only to its own row's e-mail address,
/// and contact details only to its own row's person.
fn add_buyer(
    order: &mut ImportedOrder,
    buyer: Buyer,
    contact: &ContactInput,
    row: &Row<'_>,
    file: &mut OrderFile,
) {
    // Exports often have the buyer only in an order's first row.
    let is_anonymous = buyer.name.is_empty() && buyer.email.is_empty();
    let agrees = if buyer.email.is_empty() || order.buyer.email.is_empty() {
        !contradicts(&buyer, &order.contact, contact)
    } else {
        buyer.email == order.buyer.email
    };
    let is_same_person = agrees && (is_anonymous || is_same_text(&buyer.name, &order.buyer.name));
    let replaces_buyer =
        order.buyer.email.is_empty() && (!buyer.email.is_empty() || order.buyer.name.is_empty());
    if replaces_buyer {
        order.has_consent = !buyer.email.is_empty() && row.has_consent();
        order.buyer = buyer;
    } else if !order.buyer.email.is_empty() {
        order.has_consent &= buyer.email != order.buyer.email || row.has_consent();
    }
    if is_same_person {
        file.add_details(row, &mut order.contact, contact);
        return;
    }
    let other =
        if replaces_buyer { std::mem::replace(&mut order.contact, contact.clone()) } else { contact.clone() };
    // Many exports repeat the buyer's details beside each attendee.
    for (field, own, other) in [
        (Field::Phone, &order.contact.phone, other.phone),
        (Field::Address, &order.contact.address, other.address),
        (Field::Note, &order.contact.note, other.note),
    ] {
        if let Some(value) =
            other.filter(|value| !own.as_ref().is_some_and(|own| own.contains(value.as_str())))
        {
            let value = value.replace('\n', ", ");
            let detail = format!(
                "{} is not imported, because it belongs to another person than the order's buyer",
                QuotedText(&value)
            );
            file.note_cell(row, field.name(), detail);
        }
    }
}

fn new_order(performance: &Performance, reference: &str) -> ImportedOrder {
    let secret = Secret(u128::from_be_bytes(random_bytes()));
    let version = performance.seat_map_version;
    let currency = performance.sale.currency;
    ImportedOrder::new(performance.id, version, currency, reference.to_owned(), secret)
}
