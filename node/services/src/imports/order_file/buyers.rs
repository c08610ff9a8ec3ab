//! Reads a row's buyer and attendee.

use marquee_ledger::customers::contact::ContactInput;
use marquee_ledger::customers::is_same_text;
use marquee_ledger::imports::ImportedOrder;
use marquee_ledger::orders::order::Buyer;
use marquee_state::accounts::EmailAddress;

use super::columns::Field;
use super::table::Row;
use super::{CellError, OrderFile};
use crate::sales::input::{NAME_CHARS_MAX, validate_line};

/// A file gets no further notes about single cells once it has this many notes.
const NOTES_MAX: usize = 1_000;
const NAME_FIELDS: [Field; 3] = [Field::Name, Field::FirstName, Field::LastName];
const ATTENDEE_FIELDS: [Field; 3] = [Field::Attendee, Field::AttendeeFirstName, Field::AttendeeLastName];

impl OrderFile {
    /// The name and the e-mail address may both be empty.
    pub(super) fn read_buyer(&mut self, row: &Row<'_>) -> Result<Buyer, CellError> {
        let name = match row.get(Field::BillingName) {
            "" => read_name(row, NAME_FIELDS)?,
            billing => validate_name(billing, Field::Name)?,
        };
        Ok(Buyer { email: self.read_email(row)?, name, ..Buyer::default() })
    }

    fn read_email(&mut self, row: &Row<'_>) -> Result<String, CellError> {
        let parse = |text: &str| Some(text.parse::<EmailAddress>().ok()?.as_str().to_owned());
        let text = row.get(Field::Email);
        if text.is_empty() {
            return Ok(String::new());
        }
        if let Some(email) = parse(text) {
            return Ok(email);
        }
        if !self.is_interactive {
            return Err(row.error(Field::Email, "is not an e-mail address"));
        }
        // A space separates only whole e-mail addresses, because `ada king@example.org` is a typing mistake.
        let has_several = text.matches('@').count() > 1;
        let mut parts =
            text.split(|letter: char| ",;/<>\n".contains(letter) || (has_several && letter == ' '));
        let first = parts.find_map(|part| parse(part.trim()));
        let detail = match &first {
            Some(email) => format!("is imported as {email}"),
            None => "is not an e-mail address, so the row is imported without one".to_owned(),
        };
        let (field, detail) = row.error(Field::Email, &detail);
        self.note_cell(row, field.name(), detail);
        Ok(first.unwrap_or_default())
    }

    pub(super) fn note_cell(&mut self, row: &Row<'_>, field: &str, detail: String) {
        if self.notes.len() < NOTES_MAX {
            self.add_note(row.line, field, detail);
        } else {
            self.note_once(
                row.line,
                Field::Name,
                "further e-mail addresses and contact details are not listed",
            );
        }
    }
}

/// Returns the name on a row's tickets, which may be empty. A file without attendee columns often has it in the columns
/// of the buyer's name, beside a billing name or in an order's further rows.
pub(super) fn read_attendee(row: &Row<'_>) -> Result<String, CellError> {
    let has_columns = ATTENDEE_FIELDS.into_iter().any(|field| row.has(field));
    read_name(row, if has_columns { ATTENDEE_FIELDS } else { NAME_FIELDS })
}

/// Removes an order's attendees if they only repeat the buyer, whose name a ticket shows anyway.
pub(super) fn remove_repeated_attendees(order: &mut ImportedOrder) {
    let is_buyer = |name: &str| name.is_empty() || is_same_text(name, &order.buyer.name);
    if order.tickets.iter().all(|ticket| is_buyer(&ticket.attendee)) {
        order.remove_attendees();
    }
}

/// `fields` are those of the full, the first and the last name.
fn read_name(row: &Row<'_>, fields: [Field; 3]) -> Result<String, CellError> {
    let name = match fields.map(|field| row.get(field)) {
        ["", first, last] => format!("{first} {last}"),
        // Beside a column of first names, "Name" often means the last name.
        [last, first, ""] if !last.contains(first) => format!("{first} {last}"),
        [full, _first, _last] => full.to_owned(),
    };
    validate_name(&name, fields[0])
}

fn validate_name(name: &str, field: Field) -> Result<String, CellError> {
    let name = name.lines().map(str::trim).collect::<Vec<_>>().join(" ");
    validate_line(&name, "", NAME_CHARS_MAX).map_err(|problem| (field, problem.message()))
}

/// Returns the cells of a sample row.
pub(super) fn describe_buyer(buyer: &Buyer, contact: &ContactInput) -> Vec<(Field, String)> {
    vec![
        (Field::Name, buyer.name.clone()),
        (Field::Email, buyer.email.clone()),
        (Field::Phone, contact.phone.clone().unwrap_or_default()),
        (Field::Address, contact.address.clone().unwrap_or_default()),
        (Field::Note, contact.note.clone().unwrap_or_default()),
    ]
}
