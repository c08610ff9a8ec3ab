//! Reads a row's buyer.

use marquee_ledger::customers::contact::ContactInput;
use marquee_ledger::orders::order::Buyer;
use marquee_state::accounts::EmailAddress;

use super::columns::Field;
use super::table::Row;
use super::{CellError, OrderFile};
use crate::sales::input::{NAME_CHARS_MAX, validate_line};

/// A file gets no further notes about single cells once it has this many notes.
const NOTES_MAX: usize = 1_000;

impl OrderFile {
    /// The name and the e-mail address may both be empty.
    pub(super) fn read_buyer(&mut self, row: &Row<'_>) -> Result<Buyer, CellError> {
        let name = match [Field::Name, Field::FirstName, Field::LastName].map(|field| row.get(field)) {
            _attendee if !row.get(Field::BillingName).is_empty() => row.get(Field::BillingName).to_owned(),
            ["", first, last] => format!("{first} {last}"),
            // Beside a column of first names, "Name" often means the last name.
            [last, first, ""] if !last.contains(first) => format!("{first} {last}"),
            [full, _first, _last] => full.to_owned(),
        };
        let name = name.lines().map(str::trim).collect::<Vec<_>>().join(" ");
        let name =
            validate_line(&name, "", NAME_CHARS_MAX).map_err(|problem| (Field::Name, problem.message()))?;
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
