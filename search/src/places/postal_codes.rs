//! Parses and looks up international postal codes.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use super::table::{self, PlaceTable};
use super::{Country, Locality, LocalitySource, Zip, us};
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
        let shape = digit_letter_pattern(&code);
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
    pub(super) fn format_pattern(&self) -> String {
        digit_letter_pattern(&self.0)
    }

    pub(super) fn to_us_zip(&self) -> Option<Zip> {
        self.0.parse().ok()
    }

    /// Returns the countries that use this code's pattern.
    pub(super) fn candidate_countries(&self) -> BTreeSet<Country> {
        let shape = self.format_pattern();
        table::all_tables()
            .flat_map(|table| table.countries_with_pattern(&shape))
            .chain(self.to_us_zip().map(|_| Country::US))
            .collect()
    }

    /// Looks up the code in one of [its countries](Self::candidate_countries), falling back to the code with the
    /// longest common prefix. There is no fallback for the United States: its table is complete, so an
    /// unknown code is a typo.
    pub(super) fn locate_in_country(&self, country: Country) -> Option<Locality> {
        let is_us = country == Country::US;
        if is_us && let Some(place) = self.to_us_zip().and_then(us::zip_locality) {
            return Some(place);
        }
        let found = table::all_tables().filter_map(|table| self.closest_table_row(table, country));
        let (_, place) = found.min_by_key(|(shared, place)| (place.source, Reverse(*shared)))?;
        Some(place).filter(|place| !is_us || place.source == LocalitySource::Table)
    }

    /// Returns the row whose postal code has the longest common prefix with this one, and the length of that
    /// prefix.
    fn closest_table_row(&self, table: &PlaceTable, country: Country) -> Option<(usize, Locality)> {
        let head = format!("#{country} ");
        let neighbours = table.neighboring_rows(&format!("{head}{}", self.0)).filter_map(|(key, place)| {
            let code = key.strip_prefix(&head)?;
            let shared = code.bytes().zip(self.0.bytes()).take_while(|(a, b)| a == b).count();
            // For countries with many codes, such as Mexico, a row omits the last digit and counts as an
            // exact match for ten codes.
            let is_among = shared == code.len() && shared >= 4 && shared + 1 == self.0.len();
            let source =
                if code == self.0 || is_among { LocalitySource::Table } else { LocalitySource::Prefix };
            (shared >= PREFIX_CHARS_MIN).then_some((shared, Locality { source, ..place }))
        });
        neighbours.min_by_key(|(shared, _)| Reverse(*shared))
    }
}

/// Splits a country prefix from a code: `DE-10115`, or the traditional `D-10115`.
pub(super) fn split_country_prefix(text: &str) -> Option<(&str, &str)> {
    const PLATES: [(&str, &str); 7] =
        [("d", "DE"), ("a", "AT"), ("f", "FR"), ("i", "IT"), ("e", "ES"), ("b", "BE"), ("l", "LU")];
    let (country, code) = text.split_once('-')?;
    let plate = PLATES.iter().find(|(plate, _)| plate.eq_ignore_ascii_case(country.trim()));
    Some((plate.map_or_else(|| country.trim(), |(_, country)| country), code))
}

fn digit_letter_pattern(code: &str) -> String {
    code.replace(|c: char| c.is_ascii_digit(), "9").replace(|c: char| c.is_ascii_alphabetic(), "A")
}
