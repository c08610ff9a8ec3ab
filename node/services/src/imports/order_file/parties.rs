//! Expands a row that stands for a whole party, with a quantity or with seats such as `1-2`, into its tickets.

use marquee_formats::datetime;
use marquee_formats::numbers::parse_integer_cell;
use marquee_ledger::Currency;
use marquee_ledger::command::SeatOrArea;
use marquee_ledger::imports::MAX_BATCH_TICKETS;

use super::CellError;
use super::columns::Field;
use super::mapping::{Decision, ImportValueKind, Omission, ValueList, require};
use super::seats::SeatFinder;
use super::table::Row;

/// Maximum number of tickets that quantities and seat ranges add to a file's rows.
const ADDED_TICKETS_MAX: usize = 100_000;
const PRICE_TARGETS: [&str; 2] = ["per_ticket", "per_row"];

impl ValueList<'_> {
    /// Returns a row's seats, or its standing area.
    pub(super) fn places(&mut self, row: &Row<'_>, seats: &SeatFinder) -> Result<Vec<SeatOrArea>, Omission> {
        if seats.needs_area(row) {
            return Ok(vec![require(self.area(row, seats))?]);
        }
        let found = seats.find(row);
        let text = row.get(Field::Seat);
        if found.is_ok() || text.is_empty() || !self.options.is_interactive {
            return Ok(vec![found?]);
        }
        let section = require(self.section(row, seats))?;
        let find = |seat: &str| seats.find_seat(section, row.get(Field::Row), seat);
        if let Ok(seat) = find(text) {
            return Ok(vec![seat]);
        }
        if !text.contains(',') && datetime::leading_date(text).is_some() {
            let detail = "is a date, so a spreadsheet has changed the seats: use the original export";
            return Err(row.error(Field::Seat, detail).into());
        }
        Ok(self.seat_list(row, find)?)
    }

    /// Reads seats such as `1-4` or `1, 2 & 5`.
    fn seat_list(
        &mut self,
        row: &Row<'_>,
        find: impl Fn(&str) -> Result<SeatOrArea, CellError>,
    ) -> Result<Vec<SeatOrArea>, CellError> {
        let text = row.get(Field::Seat);
        let mut places = Vec::new();
        for part in text.split([',', ';', '&', '+', '/']).map(str::trim).filter(|part| !part.is_empty()) {
            match (find(part), parse_range(part)) {
                (Err(_unknown), Some((prefix, first, last))) => {
                    let seat = |number: u16| find(&format!("{prefix}{number}"));
                    let step = numbering_step((first, seat(first)?), (last, seat(last)?));
                    self.add_tickets(usize::from(last - first), Field::Seat)?;
                    // A row may skip a number, such as 13.
                    places.extend((first..=last).step_by(step).filter_map(|number| seat(number).ok()));
                }
                (seat, _range) => {
                    self.add_tickets(usize::from(!places.is_empty()), Field::Seat)?;
                    places.push(seat?);
                }
            }
        }
        let mut distinct = places.clone();
        distinct.sort_unstable();
        distinct.dedup();
        if places.is_empty() || distinct.len() < places.len() {
            return Err(row.error(Field::Seat, "must name each seat once"));
        }
        Ok(places)
    }

    /// Repeats a standing area by the row's quantity, and compares seats with it.
    pub(super) fn apply_quantity(
        &mut self,
        row: &Row<'_>,
        places: &mut Vec<SeatOrArea>,
    ) -> Result<(), CellError> {
        let text = row.get(Field::Quantity);
        let quantity =
            if text.is_empty() { Some(places.len()) } else { parse_integer_cell::<usize>(text, "") };
        let detail = match (quantity, places.as_slice()) {
            (Some(quantity), _) if quantity == places.len() => return Ok(()),
            _any if !self.options.is_interactive => "must be 1: export one row per ticket".to_owned(),
            (Some(quantity @ 2..=MAX_BATCH_TICKETS), &[area @ SeatOrArea::Area(_)]) => {
                self.add_tickets(quantity - 1, Field::Quantity)?;
                places.resize(quantity, area);
                return Ok(());
            }
            (Some(1..=MAX_BATCH_TICKETS), _) => format!("is not the number of seats, {}", places.len()),
            _invalid => format!("must be a whole number from 1 to {MAX_BATCH_TICKETS}"),
        };
        Err(row.error(Field::Quantity, &detail))
    }

    /// Returns the price of each of a row's tickets. The first one takes the remainder of a total.
    pub(super) fn prices(
        &mut self,
        row: &Row<'_>,
        count: usize,
        currency: Currency,
    ) -> Result<Vec<i64>, Omission> {
        let price = row.price(currency.code())?;
        let mut prices = vec![price; count];
        if count > 1 && price != 0 {
            let undecided: Decision<usize> =
                Err(row.error(Field::Price, "may be for one ticket or for the whole row: choose which"));
            let column = row.column_name(Field::Price);
            if require(self.choose(ImportValueKind::Price, Field::Price, column, &PRICE_TARGETS, undecided))?
                == 1
            {
                let share = price / currency.price_step() / count as i64 * currency.price_step();
                prices.fill(share);
                prices[0] += price - share * count as i64;
            }
        }
        Ok(prices)
    }

    fn add_tickets(&mut self, count: usize, field: Field) -> Result<(), CellError> {
        if self.added_tickets + count > ADDED_TICKETS_MAX {
            let detail = format!(
                "quantities and seat ranges add more than {ADDED_TICKETS_MAX} tickets: split the file"
            );
            return Err((field, detail));
        }
        self.added_tickets += count;
        Ok(())
    }
}

/// Returns a barcode for each of `count` tickets. Unless the cell lists that many, only the first ticket has one.
pub(super) fn split_barcodes(text: &str, count: usize) -> Vec<&str> {
    let mut codes: Vec<&str> = text.split([',', ';', ' ']).filter(|code| !code.is_empty()).collect();
    if count == 1 || codes.len() != count {
        codes = vec![text];
        codes.resize(count, "");
    }
    codes
}

/// Parses `1-4`, `A1-4` and `A1–A4`.
fn parse_range(text: &str) -> Option<(&str, u16, u16)> {
    let (first, last) = text.split_once(['-', '–', '—'])?;
    let first = first.trim();
    let last = last.trim();
    let prefix = first.trim_end_matches(|letter: char| letter.is_ascii_digit());
    let first: u16 = first[prefix.len()..].parse().ok()?;
    let last: u16 = last.strip_prefix(prefix).unwrap_or(last).parse().ok()?;
    Some((prefix, first.min(last), first.max(last)))
}

/// Returns 2 if only every other number lies between two seats, as in a row with odd numbers on one side.
fn numbering_step(first: (u16, SeatOrArea), last: (u16, SeatOrArea)) -> usize {
    match (first.1, last.1) {
        (SeatOrArea::Seat(from), SeatOrArea::Seat(to))
            if 2 * from.abs_diff(to) == u32::from(last.0 - first.0) =>
        {
            2
        }
        _consecutive => 1,
    }
}
