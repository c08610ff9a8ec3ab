//! Reads a row's phone numbers, postal address and notes.

use marquee_formats::datetime;
use marquee_ledger::customers::contact::ContactInput;
use marquee_search::places::Country;

use super::OrderFile;
use super::columns::Field;
use super::postal::{PostalAddress, lacks_leading_zero, lacks_trunk_prefix};
use super::preview::{without_digit_grouping, without_zero_decimals};
use super::table::Row;
use super::values::{is_unreadable, unprotect};
use crate::imports::orders::join_details;

/// The results of broken formulas. A spreadsheet reads a phone number with a plus sign as a formula.
const SPREADSHEET_ERRORS: [&str; 11] = [
    "#ERROR!",
    "#N/A",
    "#NAME?",
    "#REF!",
    "#VALUE!",
    "#NV",
    "#BEZUG!",
    "#WERT!",
    "#N/D",
    "#¿NOMBRE?",
    "#¡VALOR!",
];
/// Cells that mean "unknown". As values, they would split one person's rows.
const PLACEHOLDERS: [&str; 8] = ["-", "--", "–", "?", "n/a", "none", "null", "unknown"];

impl OrderFile {
    /// `country` is the venue's. An invalid value is only noted, so that nobody loses a seat over it.
    pub(super) fn read_contact(&mut self, row: &Row<'_>, country: &str) -> ContactInput {
        let (address, country) = self.read_address(row, country);
        let mut values = vec![(Field::Address, ContactInput::filled("", &address, ""))];
        for field in [Field::Phone, Field::Phone2, Field::Phone3] {
            let phone = self.read_number(row, field);
            if lacks_trunk_prefix(&phone, &country) {
                let detail = "some phone numbers have no leading zero or plus sign, which a spreadsheet may have dropped";
                self.note_once(row.line, field, detail);
            }
            let numbers = phone.lines().map(|number| (field, ContactInput::filled(number, "", "")));
            values.extend(numbers);
        }
        for field in [Field::Note, Field::Note2] {
            values.push((field, ContactInput::filled("", "", self.read_text(row, field))));
        }
        let mut contact = ContactInput::default();
        for (field, value) in values {
            match value.check() {
                Ok(()) => self.add_details(row, &mut contact, &value),
                Err(invalid) => {
                    self.note_cell(row, field.name(), format!("{invalid}, so it is not imported"))
                }
            }
        }
        contact
    }

    /// Joins a row's details with those of the same person, and notes the values that are left out.
    pub(super) fn add_details(&mut self, row: &Row<'_>, known: &mut ContactInput, new: &ContactInput) {
        for (field, detail) in join_details(known, new) {
            self.note_cell(row, field, detail);
        }
    }

    /// Returns the postal address, and the code of its country.
    fn read_address(&mut self, row: &Row<'_>, venue_country: &str) -> (String, String) {
        let stated = self.read_text(row, Field::Country);
        let country = Country::from_name(stated);
        let code = country.as_ref().map_or(venue_country, Country::code);
        let postal_code = self.read_number(row, Field::PostalCode);
        if lacks_leading_zero(&postal_code, code) {
            let detail = "some postal codes are too short, so a spreadsheet may have dropped their leading zeros: \
                use an export that no spreadsheet has saved";
            self.note_once(row.line, Field::PostalCode, detail);
        }
        let house_number = self.read_number(row, Field::HouseNumber);
        if house_number.contains(':') || datetime::leading_date(&house_number).is_some() {
            let (field, detail) =
                row.error(Field::HouseNumber, "looks like a date or time from a spreadsheet");
            self.note_cell(row, field.name(), detail);
        }
        let address = PostalAddress {
            street: self.read_text(row, Field::Address),
            house_number: &house_number,
            more_lines: [Field::Address2, Field::Address3].map(|field| self.read_text(row, field)),
            postal_code: &postal_code,
            city: self.read_text(row, Field::City),
            state: self.read_text(row, Field::State),
            foreign_country: match &country {
                Some(_own) if code == venue_country => "",
                Some(foreign) if stated.len() == code.len() => foreign.name("en"),
                Some(_) | None => stated,
            },
        };
        (address.format(code), code.to_owned())
    }

    /// Removes the formatting that a spreadsheet gives to a number.
    fn read_number(&mut self, row: &Row<'_>, field: Field) -> String {
        let text = without_zero_decimals(unprotect(self.read_text(row, field)));
        // Periods also group the digits of phone numbers.
        let separators: &[char] = if field == Field::PostalCode { &[',', '.'] } else { &[','] };
        without_digit_grouping(text, separators).unwrap_or_else(|| text.to_owned())
    }

    /// Returns an empty text for a placeholder, and for a value that a spreadsheet has destroyed.
    fn read_text<'r>(&mut self, row: &'r Row<'_>, field: Field) -> &'r str {
        let text = row.get(field);
        if is_unreadable(text) || SPREADSHEET_ERRORS.contains(&text) {
            let (field, detail) = row.error(field, "was changed by a spreadsheet, so it is not imported");
            self.note_cell(row, field.name(), detail);
            return "";
        }
        if PLACEHOLDERS.iter().any(|placeholder| text.eq_ignore_ascii_case(placeholder)) { "" } else { text }
    }
}
