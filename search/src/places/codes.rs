//! Postal codes of any country, and where the tables have them.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use super::table::{self, Table};
use super::{Country, Locality, Source, Zip, us};
use crate::fold::fold;

/// One character names a tenth of a country, which is no place.
const PREFIX_CHARS_MIN: usize = 2;

/// A postal code without what people write differently: case, blanks, hyphens, `〒`, wide digits.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PostalCode(String);

impl PostalCode {
    /// None unless the text has two to ten letters and digits, at least one digit, and no word.
    #[must_use]
    pub fn new(text: &str) -> Option<Self> {
        let mut code = fold(text).replace([' ', 'ー'], "").to_ascii_uppercase();
        let shape = shape(&code);
        if !(2..=10).contains(&code.len())
            || !code.is_ascii()
            || !shape.contains('9')
            || shape.contains("AAAAA")
        {
            return None;
        }
        if shape == "999999999" {
            // ZIP+4.
            code.truncate(5);
        } else if shape.starts_with('A') && shape.ends_with("9AA") && matches!(code.len(), 5..=7) {
            // The blank of British codes counts: `W1 1AA` is not in `W11`.
            code.insert(code.len() - 3, ' ');
        }
        Some(Self(code))
    }

    /// As it is compared.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// With `9` for each digit and `A` for each letter.
    pub(super) fn shape(&self) -> String {
        shape(&self.0)
    }

    pub(super) fn zip(&self) -> Option<Zip> {
        self.0.parse().ok()
    }

    /// The countries whose codes look like this one.
    pub(super) fn countries(&self) -> BTreeSet<Country> {
        let shape = self.shape();
        table::all()
            .flat_map(|table| table.countries_with(&shape))
            .chain(self.zip().map(|_| Country::US))
            .collect()
    }

    /// Where it is in one of [its countries](Self::countries); else where the code is that shares most of its beginning. The table of the United States is
    /// complete, so that what it lacks is a typing error.
    pub(super) fn place_in(&self, country: Country) -> Option<Locality> {
        let is_us = country == Country::US;
        if is_us && let Some(place) = self.zip().and_then(us::locality) {
            return Some(place);
        }
        let found = table::all().filter_map(|table| self.closest(table, country));
        let (_, place) = found.min_by_key(|(shared, place)| (place.source, Reverse(*shared)))?;
        Some(place).filter(|place| !is_us || place.source == Source::Table)
    }

    /// With how many characters are shared.
    fn closest(&self, table: &Table, country: Country) -> Option<(usize, Locality)> {
        let head = format!("#{country} ");
        let neighbours = table.around(&format!("{head}{}", self.0)).filter_map(|(key, place)| {
            let code = key.strip_prefix(&head)?;
            let shared = code.bytes().zip(self.0.bytes()).take_while(|(a, b)| a == b).count();
            // Where codes are dense, as in Mexico, one row stands for ten.
            let is_among = shared == code.len() && shared >= 4 && shared + 1 == self.0.len();
            let source = if code == self.0 || is_among { Source::Table } else { Source::Prefix };
            (shared >= PREFIX_CHARS_MIN).then_some((shared, Locality { source, ..place }))
        });
        neighbours.min_by_key(|(shared, _)| Reverse(*shared))
    }
}

/// The country before a code, and the rest: `DE-10115`, and `D-10115` as it was written for decades.
pub(super) fn prefixed(text: &str) -> Option<(&str, &str)> {
    const PLATES: [(&str, &str); 7] =
        [("d", "DE"), ("a", "AT"), ("f", "FR"), ("i", "IT"), ("e", "ES"), ("b", "BE"), ("l", "LU")];
    let (country, code) = text.split_once('-')?;
    let plate = PLATES.iter().find(|(plate, _)| plate.eq_ignore_ascii_case(country.trim()));
    Some((plate.map_or_else(|| country.trim(), |(_, country)| country), code))
}

fn shape(code: &str) -> String {
    code.replace(|c: char| c.is_ascii_digit(), "9").replace(|c: char| c.is_ascii_alphabetic(), "A")
}
