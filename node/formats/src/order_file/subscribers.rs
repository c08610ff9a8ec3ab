//! Reads the subscribers of a series from a file with one row per seat.

use std::collections::{BTreeMap, BTreeSet};

use marquee_ledger::command::SeatOrArea;
use marquee_ledger::order::Buyer;
use marquee_ledger::packages::{PackagePrice, Subscriber};
use marquee_state::catalog::seat_map::SeatMap;

use super::columns::Field;
use super::decisions::find_ticket_type;
use super::seats::SeatFinder;
use super::table::{Row, Table};
use super::values::Status;
use super::{CellError, OrderFile};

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
];

const NOTED_STATUSES_MAX: usize = 20;

struct SeatReader<'a> {
    map: &'a SeatMap,
    prices: &'a [PackagePrice],
    finder: SeatFinder,
    /// The line of each numbered seat so far.
    lines: BTreeMap<SeatOrArea, usize>,
}

/// Returns each subscriber with their first line, and the file's columns and errors. Rows with the same name and e-mail
/// address are one subscriber, who is left out if any of their seats is invalid.
///
/// # Errors
/// Returns a message if the file is unreadable or too large, or a chosen column does not exist.
pub fn read(
    bytes: &[u8],
    columns: &BTreeMap<String, String>,
    map: &SeatMap,
    prices: &[PackagePrice],
) -> Result<(Vec<(usize, Subscriber)>, OrderFile), String> {
    let table = Table::<Field>::open(bytes, None, columns)?;
    let mut file = OrderFile::new(&table);
    file.columns.retain(|field, _column| FIELD_NAMES.contains(&field.as_str()));
    let mut reader = SeatReader { map, prices, finder: SeatFinder::new(map), lines: BTreeMap::new() };
    let mut people: BTreeMap<(String, String), (usize, Subscriber, bool)> = BTreeMap::new();
    let mut previous = Buyer::default();
    let mut statuses = BTreeSet::new();
    for row in table.rows() {
        if row.is_blocked() || matches!(row.stated_status(), Ok(Status::Void)) {
            file.report.tickets.skipped += 1;
            continue;
        }
        let status = row.value(&[Field::Status, Field::OrderStatus]);
        if row.stated_status().is_err()
            && statuses.len() < NOTED_STATUSES_MAX
            && statuses.insert(status.clone())
        {
            let detail =
                format!("rows with the status \"{status}\" are imported: delete those of former subscribers");
            file.add_note(row.line, Field::Status.name(), detail);
        }
        let added = read_buyer(&row).and_then(|mut buyer| {
            // Lists often have the e-mail address only beside a person's first seat.
            if buyer.email.is_empty() && buyer.name == previous.name {
                buyer.email.clone_from(&previous.email);
            }
            previous.clone_from(&buyer);
            let key = (buyer.email.to_lowercase(), buyer.name.to_lowercase());
            let (_line, subscriber, is_valid) =
                people.entry(key).or_insert_with(|| (row.line, Subscriber::new(buyer, Vec::new()), true));
            subscriber.seats.push(reader.read(&row).inspect_err(|_error| *is_valid = false)?);
            Ok(())
        });
        if let Err((field, detail)) = added {
            file.report.add_error(row.line, field.name(), detail);
        }
    }
    let valid = people
        .into_values()
        .filter_map(|(line, subscriber, is_valid)| is_valid.then_some((line, subscriber)));
    Ok((valid.collect(), file))
}

fn read_buyer(row: &Row<'_>) -> Result<Buyer, CellError> {
    if row.is_too_long() {
        let detail = "the row is longer than the header: put quotes around values that contain the separator";
        return Err((Field::Name, detail.to_owned()));
    }
    let mut buyer = row.buyer()?;
    // A doubled or non-breaking space must not split a subscriber in two.
    buyer.name = buyer.name.split_whitespace().collect::<Vec<_>>().join(" ");
    if buyer.name.is_empty() && buyer.email.is_empty() {
        return Err((Field::Name, "every row needs a name or an e-mail address".to_owned()));
    }
    Ok(buyer)
}

impl SeatReader<'_> {
    /// Returns a row's seat and the key of its ticket type, which defaults to the first one with a price.
    fn read(&mut self, row: &Row<'_>) -> Result<(SeatOrArea, String), CellError> {
        if !matches!(row.get(Field::Quantity), "" | "1") {
            return Err(row.error(Field::Quantity, "must be 1: use one row per seat"));
        }
        let place = self.finder.find(row)?;
        let category = match place {
            SeatOrArea::Seat(seat) => {
                if let Some(line) = self.lines.insert(place, row.line) {
                    return Err((Field::Seat, format!("line {line} has the same seat")));
                }
                self.map.seats.categories[seat as usize]
            }
            SeatOrArea::Area(area) => self.map.areas[usize::from(area)].category,
        };
        let category = &self.map.categories[usize::from(category)];
        let priced = self.prices.iter().filter(|price| price.category == category.key);
        let types: Vec<String> = priced.map(|price| price.ticket_type.clone()).collect();
        if types.is_empty() {
            return Err((Field::Seat, format!("the series has no price for the category {}", category.name)));
        }
        let index = match row.get(Field::TicketType) {
            "" => 0,
            name => find_ticket_type(&types, name).ok_or_else(|| {
                row.error(
                    Field::TicketType,
                    &format!("is not a ticket type of the series: use {}", types.join(", ")),
                )
            })?,
        };
        Ok((place, types[usize::from(index)].clone()))
    }
}
