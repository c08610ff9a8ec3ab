//! Reads a guest list that has a header row, which decides what each column means.

use csv::StringRecord;
use marquee_formats::numbers::{parse_integer_cell, parse_yes_no};
use marquee_formats::table::{HeaderRule, TableReader, is_totals_word, starts_with_totals_word};
use marquee_search::fold::fold;

use super::guest_lines::{Doubt, GuestLine, parse_quantity, split_long_numbers, split_marked_quantity};

/// The meaning of a column.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Column {
    FirstName,
    /// The whole name, or the part that no other column has.
    Name,
    LastName,
    /// Beside a name, it may count the party or the companions, or name a companion.
    Guests,
    Tickets,
    Companions,
    Email,
    /// Its numbers are never quantities.
    Unrelated,
    Unknown,
}

/// The folded headings of each column, separated by commas.
const HEADINGS: [(Column, &str); 8] = [
    (Column::FirstName, "first, first name, firstname, given name, forename, vorname"),
    (
        Column::Name,
        "name, names, full name, guest name, attendee, attendee name, namen, nombre, nombre completo, \
         nombre y apellidos",
    ),
    (Column::LastName, "last, last name, lastname, surname, family name, nachname, apellido, apellidos"),
    (Column::Guests, "guest, guests, number of guests, gast, gaste, invitado, invitados"),
    (
        Column::Tickets,
        "tickets, tix, quantity, qty, count, number of tickets, no of tickets, of tickets, total, total tickets, \
         comps, people, pax, party size, anzahl, karten, personen, cantidad, entradas, personas",
    ),
    (
        Column::Companions,
        "plus, plus one, plus ones, plus 1, plus 1s, companion, companions, additional guests, extra guests, \
         begleitung, begleitpersonen, acompanante, acompanantes",
    ),
    (
        Column::Email,
        "email, e mail, mail, email address, e mail address, e mail adresse, correo, correo electronico",
    ),
    (
        Column::Unrelated,
        "phone, phone number, mobile, tel, table, table number, seat, row, date, telefon, tisch, platz, reihe, \
         datum, telefono, mesa, asiento, fila, fecha",
    ),
];
/// The folded headings of a first column with row numbers. `#` folds to nothing.
const ROW_NUMBER_HEADINGS: [&str; 5] = ["", "no", "nr", "n", "id"];

const HEADER_RULE: HeaderRule = HeaderRule { count_known, known_min: 1, takes_first: true };

/// Returns up to `limit` guests, and the titles, column headings and totals that were not read. Returns `None` if the
/// text has no header row.
pub(super) fn read(text: &str, limit: usize) -> Option<(Vec<GuestLine>, Vec<String>)> {
    let table = TableReader::open(text.into(), HEADER_RULE, false).ok()?;
    if count_known(&table.header) == 0 {
        return None;
    }
    let columns = map_columns(&table.header);
    let titles = text.lines().take(table.header_line - 1);
    let headings = table.header.iter().zip(&columns);
    let unread = headings.filter(|(_heading, column)| is_unread(**column));
    let mut ignored: Vec<String> = titles
        .chain(unread.map(|(heading, _column)| heading))
        .map(|part| part.trim_matches([' ', '\t', ',', ';', '"']).to_owned())
        .filter(|part| !part.is_empty())
        .collect();
    let mut lines = Vec::new();
    let mut rows = table.rows().peekable();
    while lines.len() < limit
        && let Some((number, row)) = rows.next()
    {
        let mut line = read_row(number, &columns, &row);
        line.unread.extend(unread_cells(&table.header, &columns, &row));
        let has_no_name = line.name.is_empty() || is_totals_word(&line.name);
        if has_no_name && starts_with_totals_word(&row) && rows.peek().is_none() {
            ignored.extend(row.iter().find(|cell| is_totals_word(cell)).map(str::to_owned));
        } else {
            lines.push(line);
        }
    }
    Some((lines, ignored))
}

/// Returns whether a line is the heading of a single column of names.
pub(super) fn is_name_heading(line: &str) -> bool {
    !line.contains(['\t', ',', ';']) && column_of(0, line) == Column::Name
}

fn column_of(index: usize, heading: &str) -> Column {
    let folded = fold(heading);
    if heading.trim().starts_with('+') && ["", "1", "1s"].contains(&folded.as_str()) {
        return Column::Companions;
    }
    if index == 0 && ROW_NUMBER_HEADINGS.contains(&folded.as_str()) {
        return Column::Unrelated;
    }
    let known = HEADINGS.iter().find(|(_column, headings)| headings.split(", ").any(|known| known == folded));
    known.map_or(Column::Unknown, |(column, _headings)| *column)
}

fn map_columns(header: &StringRecord) -> Vec<Column> {
    let mut columns: Vec<Column> = Vec::new();
    for (index, heading) in header.iter().enumerate() {
        let column = column_of(index, heading);
        let is_second_name = matches!(column, Column::Name | Column::FirstName) && columns.contains(&column);
        columns.push(if is_second_name { Column::Guests } else { column });
    }
    let has_name = columns.iter().copied().any(is_name);
    let has_both_parts = columns.contains(&Column::FirstName) && columns.contains(&Column::LastName);
    if !has_name && let Some(first) = columns.iter_mut().find(|column| **column == Column::Guests) {
        *first = Column::Name;
    }
    if has_both_parts && let Some(whole) = columns.iter_mut().find(|column| **column == Column::Name) {
        *whole = Column::Unknown;
    }
    columns
}

const fn is_name(column: Column) -> bool {
    matches!(column, Column::FirstName | Column::Name | Column::LastName)
}

const fn is_unread(column: Column) -> bool {
    matches!(column, Column::Unrelated | Column::Unknown)
}

/// Returns the cells that are not read, each after its heading if it has one.
fn unread_cells(header: &StringRecord, columns: &[Column], row: &StringRecord) -> Vec<String> {
    let mut unread = Vec::new();
    for (index, cell) in row.iter().map(str::trim).enumerate() {
        if !cell.is_empty() && columns.get(index).copied().is_none_or(is_unread) {
            let heading = header.get(index).unwrap_or_default().trim();
            unread.push(if heading.is_empty() { cell.to_owned() } else { format!("{heading}: {cell}") });
        }
    }
    unread
}

/// A header row has several cells, and one of them heads the names. "Gast, Peter" and "Guest, 2" are guests.
fn count_known(cells: &StringRecord) -> usize {
    let columns = map_columns(cells);
    let known = columns.iter().filter(|column| **column != Column::Unknown).count();
    let is_certain = known > 1 || cells.iter().any(is_name_heading);
    if cells.len() > 1 && is_certain && columns.into_iter().any(is_name) { known } else { 0 }
}

fn read_row(number: usize, columns: &[Column], row: &StringRecord) -> GuestLine {
    let cells = |wanted: Column| {
        let found = columns.iter().zip(row).filter(move |(column, _cell)| **column == wanted);
        found.map(|(_column, cell)| cell.trim()).filter(|cell| !cell.is_empty())
    };
    let parts = [Column::FirstName, Column::Name, Column::LastName].into_iter().flat_map(cells);
    let words: Vec<&str> = parts.flat_map(str::split_whitespace).collect();
    let (words, unread) = split_long_numbers(&words);
    let mut name = words.join(" ");
    let mut quantities: Vec<Option<u16>> = cells(Column::Tickets).map(parse_quantity).collect();
    // A line break or a surplus cell means that a quote or a delimiter has shifted the cells.
    let is_shifted = row.iter().any(|cell| cell.trim().contains('\n'))
        || row.iter().skip(columns.len()).any(|cell| !cell.trim().is_empty());
    let mut is_quantity_unclear = false;
    for cell in cells(Column::Companions) {
        let count = parse_yes_no(cell).map(u16::from).or_else(|| parse_integer_cell(cell, "companions"));
        // Any other text is probably the companion's name.
        is_quantity_unclear |= count.is_none();
        quantities.push(count.unwrap_or(1).checked_add(1));
    }
    for cell in cells(Column::Guests) {
        is_quantity_unclear = true;
        quantities.push(Some(parse_quantity(cell).unwrap_or(2).max(1)));
    }
    if let Some((rest, quantity)) = split_marked_quantity(&name) {
        name = rest;
        quantities.push(quantity);
    }
    let quantity = quantities.first().copied().unwrap_or(Some(1));
    let may_be_quantity = |cell: &str| {
        split_marked_quantity(cell).is_some_and(|(_rest, noted)| noted != quantity)
            || (quantities.is_empty() && parse_quantity(cell).is_some())
    };
    is_quantity_unclear |=
        quantities.iter().any(|other| *other != quantity) || cells(Column::Unknown).any(may_be_quantity);
    let email = cells(Column::Email).collect::<Vec<_>>().join(" ");
    let mut guest = GuestLine { quantity, unread, ..GuestLine::new(number, &name, 1, &email) };
    guest.mark_if(is_shifted, Doubt::ShiftedCells);
    guest.mark_if(!guest.unread.is_empty(), Doubt::LongNumber);
    guest.mark_if(is_quantity_unclear, Doubt::Quantity);
    guest
}
