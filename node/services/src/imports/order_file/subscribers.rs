//! Reads the subscribers of a series from a file with one row per seat or party.

use std::collections::{BTreeMap, BTreeSet};

use marquee_ledger::command::SeatOrArea;
use marquee_ledger::customers::contact::ContactInput;
use marquee_ledger::orders::order::Buyer;
use marquee_ledger::packages::{PackagePrice, Subscriber};
use marquee_search::fold::fold;
use marquee_state::catalog::seat_map::SeatMap;

use super::buyers::describe_buyer;
use super::columns::Field;
use super::decisions::find_ticket_type;
use super::mapping::{Decision, IMPORT, ImportValueKind, Omission, ValueList, require};
use super::seats::{SeatFinder, describe_places};
use super::table::{Row, Table};
use super::values::Status;
use super::{CellError, OrderFile, ReadOptions};
use crate::imports::orders::{People, contradicts};

/// The fields to which a column can be mapped.
pub const FIELD_NAMES: &[&str] = &[
    "name",
    "first_name",
    "last_name",
    "email",
    "section",
    "row",
    "seat",
    "area",
    "ticket_type",
    "quantity",
    "status",
    "order_status",
    "blocked",
    "billing_name",
    "series",
    "customer_no",
    "phone",
    "phone_2",
    "phone_3",
    "address",
    "house_number",
    "address_2",
    "address_3",
    "postal_code",
    "city",
    "state",
    "country",
    "note",
    "note_2",
];

const NOTED_STATUSES_MAX: usize = 20;

struct SubscriberReader<'a> {
    map: &'a SeatMap,
    prices: &'a [PackagePrice],
    /// The folded name of the series.
    series: String,
    finder: SeatFinder,
    list: ValueList<'a>,
    file: OrderFile,
    /// The line of each numbered seat so far.
    lines: BTreeMap<SeatOrArea, usize>,
    people: People,
    /// By their index in `people`.
    subscribers: BTreeMap<usize, Person>,
    /// The first line of each name and customer number.
    first_lines: BTreeMap<[String; 2], usize>,
    /// The buyer, the customer number and the details so far of the previous row's person.
    previous: (Buyer, String, ContactInput),
    noted_statuses: BTreeSet<String>,
}

struct Person {
    first_line: usize,
    subscriber: Subscriber,
    is_valid: bool,
}

/// Like [`read_with_options`], with only the columns chosen.
///
/// # Errors
/// Returns a message if the file is unreadable or too large, or a chosen column does not exist.
pub fn read(
    bytes: &[u8],
    columns: &BTreeMap<String, String>,
    map: &SeatMap,
    prices: &[PackagePrice],
) -> Result<(Vec<(usize, Subscriber)>, OrderFile), String> {
    let options = ReadOptions { columns: columns.clone(), ..ReadOptions::default() };
    read_with_options(bytes, &options, map, "", prices)
}

/// Returns each subscriber with their first line, and the file's columns and errors. Rows with the same name, e-mail
/// address and customer number are one subscriber, unless their contact details contradict each other. A subscriber is
/// left out if any of their seats is invalid. `series` is the name of the series.
///
/// # Errors
/// Returns a message if the file is unreadable or too large, or a chosen column does not exist.
pub fn read_with_options(
    bytes: &[u8],
    options: &ReadOptions,
    map: &SeatMap,
    series: &str,
    prices: &[PackagePrice],
) -> Result<(Vec<(usize, Subscriber)>, OrderFile), String> {
    let table =
        Table::<Field>::open(bytes, options.encoding_hints(&options.country), &options.buyer_columns())?;
    let mut file = OrderFile::new(&table, options);
    file.lists_all_undecided = !options.is_interactive;
    file.inspect(&table, FIELD_NAMES, &[]);
    let mut reader = SubscriberReader {
        map,
        prices,
        series: fold(series),
        finder: SeatFinder::new(map),
        list: ValueList::new(options),
        file,
        lines: BTreeMap::new(),
        people: People::default(),
        subscribers: BTreeMap::new(),
        first_lines: BTreeMap::new(),
        previous: Default::default(),
        noted_statuses: BTreeSet::new(),
    };
    for row in table.rows() {
        if let Err(omission) = reader.add_row(&row) {
            reader.file.count_omission(row.line, omission);
        }
    }
    let mut file = reader.file;
    reader.list.finish(&mut file, table.header_line());
    let valid = reader.subscribers.into_values().filter(|person| person.is_valid);
    let found: Vec<(usize, Subscriber)> =
        valid.map(|person| (person.first_line, person.subscriber)).collect();
    add_samples(&mut file, &found, map);
    Ok((found, file))
}

impl SubscriberReader<'_> {
    fn add_row(&mut self, row: &Row<'_>) -> Result<(), Omission> {
        if row.is_blocked() {
            return Err(Omission::LeftOut);
        }
        let series = self.series(row).transpose().ok_or(Omission::LeftOut)?;
        let status = self.status(row).transpose().ok_or(Omission::LeftOut)?;
        let (buyer, number, contact) = self.read_person(row)?;
        // Reading the seats of an undecided row lists its other values, so that the seller can decide them together.
        let seats = self.read_seats(row);
        let seats = require(series.and(status).map(Some)).and(seats).and_then(|seats| self.claim(row, seats));
        if matches!(seats, Err(Omission::LeftOut)) {
            self.previous = (buyer, number, contact);
            return Err(Omission::LeftOut);
        }
        let index = self.people.find(&buyer, &number, &contact);
        self.file.add_details(row, self.people.details(index), &contact);
        self.previous = (buyer.clone(), number.clone(), self.people.details(index).clone());
        let key = [buyer.name.to_lowercase(), number];
        let namesake = *self.first_lines.entry(key).or_insert(row.line);
        if namesake != row.line && !buyer.name.is_empty() && !self.subscribers.contains_key(&index) {
            let detail = format!(
                "line {namesake} has the same name, but other contact details, so this is a separate subscriber"
            );
            self.file.note_cell(row, Field::Name.name(), detail);
        }
        let person = self.subscribers.entry(index).or_insert_with(|| Person {
            first_line: row.line,
            subscriber: Subscriber::new(buyer, Vec::new()),
            is_valid: true,
        });
        person.subscriber.contact.clone_from(self.people.details(index));
        person.is_valid &= seats.is_ok();
        person.subscriber.seats.extend(seats?);
        Ok(())
    }

    fn series(&mut self, row: &Row<'_>) -> Decision<usize> {
        if !row.has(Field::Series) {
            return Ok(Some(0));
        }
        let preselected = if fold(row.get(Field::Series)) == self.series {
            Ok(Some(0))
        } else {
            Err(row.error(
                Field::Series,
                "is not this series' name: choose to import such rows or to leave them out",
            ))
        };
        self.list.choose(
            ImportValueKind::Series,
            Field::Series,
            &row.value(&[Field::Series]),
            &[IMPORT],
            preselected,
        )
    }

    fn status(&mut self, row: &Row<'_>) -> Decision<Status> {
        let mut stated = row.stated_status();
        let value = row.value(&[Field::Status, Field::OrderStatus]);
        let is_chosen = self.list.chosen(ImportValueKind::Status, &value).is_some();
        if stated.is_err() && !self.list.options.is_interactive && !is_chosen {
            stated = Ok(Status::Paid);
            if self.noted_statuses.len() < NOTED_STATUSES_MAX && self.noted_statuses.insert(value.clone()) {
                let detail = format!(
                    "rows with the status \"{value}\" are imported: delete those of former subscribers"
                );
                self.file.add_note(row.line, Field::Status.name(), detail);
            }
        }
        self.list.status(row, stated)
    }

    /// Returns a row's buyer, customer number and contact details.
    fn read_person(&mut self, row: &Row<'_>) -> Result<(Buyer, String, ContactInput), CellError> {
        row.check_length(Field::Name)?;
        let mut buyer = self.file.read_buyer(row)?;
        // A doubled or non-breaking space must not split a subscriber in two.
        buyer.name = buyer.name.split_whitespace().collect::<Vec<_>>().join(" ");
        if buyer.name.is_empty() && buyer.email.is_empty() {
            return Err((Field::Name, "every row needs a name or an e-mail address".to_owned()));
        }
        let mut number = row.get(Field::CustomerNo).to_owned();
        let contact = self.file.read_contact(row, &self.list.options.country);
        let (previous, previous_number, previous_contact) = &self.previous;
        // Lists often have the e-mail address and the number only beside a person's first seat.
        if buyer.name == previous.name
            && (number.is_empty() || number == *previous_number)
            && (buyer.email.is_empty() || buyer.email == previous.email)
            && !contradicts(&buyer, previous_contact, &contact)
        {
            buyer.email.clone_from(&previous.email);
            number.clone_from(previous_number);
        }
        Ok((buyer, number, contact))
    }

    /// Returns a row's seats, each with the key of its ticket type, which defaults to the first one with a price.
    fn read_seats(&mut self, row: &Row<'_>) -> Result<Vec<(SeatOrArea, String)>, Omission> {
        let mut places = self.list.places(row, &self.finder)?;
        self.list.apply_quantity(row, &mut places)?;
        let types = self.ticket_types(places[0])?;
        let preselected = match row.get(Field::TicketType) {
            "" => Ok(Some(0)),
            name => find_ticket_type(&types, name).map(Some).ok_or_else(|| {
                row.error(
                    Field::TicketType,
                    &format!("is not a ticket type of the series: use {}", types.join(", ")),
                )
            }),
        };
        let value = row.value(&[Field::TicketType]);
        let decision =
            self.list.choose(ImportValueKind::Product, Field::TicketType, &value, &types, preselected);
        let ticket_type = &types[require(decision)?];
        for place in &places[1..] {
            if !self.ticket_types(*place)?.contains(ticket_type) {
                return Err(row
                    .error(Field::Seat, &format!("has a seat without a price for {ticket_type}"))
                    .into());
            }
        }
        Ok(places.into_iter().map(|place| (place, ticket_type.clone())).collect())
    }

    /// Returns the ticket types that have a price for a seat or area.
    fn ticket_types(&self, place: SeatOrArea) -> Result<Vec<String>, CellError> {
        let category = match place {
            SeatOrArea::Seat(seat) => self.map.seats.categories[seat as usize],
            SeatOrArea::Area(area) => self.map.areas[usize::from(area)].category,
        };
        let category = &self.map.categories[usize::from(category)];
        let priced = self.prices.iter().filter(|price| price.category == category.key);
        let types: Vec<String> = priced.map(|price| price.ticket_type.clone()).collect();
        if types.is_empty() {
            return Err((Field::Seat, format!("the series has no price for the category {}", category.name)));
        }
        Ok(types)
    }

    /// Records a row's numbered seats, unless an earlier row has one of them.
    fn claim(
        &mut self,
        row: &Row<'_>,
        seats: Vec<(SeatOrArea, String)>,
    ) -> Result<Vec<(SeatOrArea, String)>, Omission> {
        for (place, _ticket_type) in seats.iter().filter(|seat| matches!(seat.0, SeatOrArea::Seat(_))) {
            if let Some(line) = self.lines.insert(*place, row.line) {
                return Err(Omission::Invalid(Field::Seat, format!("line {line} has the same seat")));
            }
        }
        Ok(seats)
    }
}

fn add_samples(file: &mut OrderFile, found: &[(usize, Subscriber)], map: &SeatMap) {
    let mut by_line: Vec<&(usize, Subscriber)> = found.iter().collect();
    by_line.sort_by_key(|(line, _subscriber)| *line);
    for (line, subscriber) in by_line {
        if !file.needs_sample() {
            break;
        }
        let types: Vec<&str> = subscriber.seats.iter().map(|seat| seat.1.as_str()).collect();
        let mut cells = describe_buyer(&subscriber.buyer, &subscriber.contact);
        cells.push((Field::Seat, describe_places(map, subscriber.seats.iter().map(|seat| seat.0))));
        cells.push((Field::TicketType, types.join(", ")));
        file.add_sample(*line, cells);
    }
}
