//! Parses and looks up international postal codes.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use super::table::{self, Table};
use super::{Country, Locality, Source, Zip, us};
use crate::fold::fold;

/// Minimum length of a usable prefix. One character covers a tenth of a country, which is too imprecise.
const PREFIX_CHARS_MIN: usize = 2;

/// A normalized postal code: uppercase ASCII without spaces, hyphens or `〒`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PostalCode(String);

impl PostalCode {
    /// Parses a postal code. Requires two to ten letters and digits, at least one digit, and no run of five
    /// letters.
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
            // The space in British codes is significant: `W1 1AA` is not in `W11`.
            code.insert(code.len() - 3, ' ');
        }
        Some(Self(code))
    }

    /// Returns the normalized code.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Returns the code's pattern, with `9` for each digit and `A` for each letter.
    pub(super) fn shape(&self) -> String {
        shape(&self.0)
    }

    pub(super) fn zip(&self) -> Option<Zip> {
        self.0.parse().ok()
    }

    /// Returns the countries that use this code's pattern.
    pub(super) fn countries(&self) -> BTreeSet<Country> {
        let shape = self.shape();
        table::all()
            .flat_map(|table| table.countries_with(&shape))
            .chain(self.zip().map(|_| Country::US))
            .collect()
    }

    /// Looks up the code in one of [its countries](Self::countries), falling back to the code with the
    /// longest common prefix. There is no fallback for the United States: its table is complete, so an
    /// unknown code is a typo.
    pub(super) fn place_in(&self, country: Country) -> Option<Locality> {
        let is_us = country == Country::US;
        if is_us && let Some(place) = self.zip().and_then(us::locality) {
            return Some(place);
        }
        let found = table::all().filter_map(|table| self.closest(table, country));
        let (_, place) = found.min_by_key(|(shared, place)| (place.source, Reverse(*shared)))?;
        Some(place).filter(|place| !is_us || place.source == Source::Table)
    }

    /// Returns the row whose postal code has the longest common prefix with this one, and the length of that
    /// prefix.
    fn closest(&self, table: &Table, country: Country) -> Option<(usize, Locality)> {
        let head = format!("#{country} ");
        let neighbours = table.around(&format!("{head}{}", self.0)).filter_map(|(key, place)| {
            let code = key.strip_prefix(&head)?;
            let shared = code.bytes().zip(self.0.bytes()).take_while(|(a, b)| a == b).count();
            // For countries with many codes, such as Mexico, a row omits the last digit and counts as an
            // exact match for ten codes.
            let is_among = shared == code.len() && shared >= 4 && shared + 1 == self.0.len();
            let source = if code == self.0 || is_among { Source::Table } else { Source::Prefix };
            (shared >= PREFIX_CHARS_MIN).then_some((shared, Locality { source, ..place }))
        });
        neighbours.min_by_key(|(shared, _)| Reverse(*shared))
    }
}

/// Splits a country prefix from a code: `DE-10115`, or the traditional `D-10115`.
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
