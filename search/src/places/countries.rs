//! Country data from `data/countries.tsv`. The columns are: code, currency, the time zone of most cities,
//! `one` if that is the only zone, the names in English, German and Spanish, and alternate names.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::LazyLock;

use crate::document::Currency;
use crate::fold::fold;

/// Index of the first name column.
const FIRST_NAME_COLUMN: usize = 4;

static COUNTRY_ROWS: LazyLock<BTreeMap<Country, Vec<&str>>> = LazyLock::new(|| {
    let rows =
        include_str!("../../data/countries.tsv").lines().map(|line| line.split('\t').collect::<Vec<_>>());
    rows.filter_map(|row| Some((Country::new(row.first()?)?, row))).collect()
});

static BY_NAME: LazyLock<BTreeMap<String, Country>> = LazyLock::new(|| {
    let named = COUNTRY_ROWS.iter().flat_map(|(country, row)| {
        row.iter().take(1).chain(row.iter().skip(FIRST_NAME_COLUMN)).map(|name| (fold(name), *country))
    });
    named.collect()
});

/// A two-letter ISO 3166 country code.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Country([u8; 2]);

impl Country {
    /// The United States.
    pub const US: Self = Self(*b"US");

    /// Parses two letters, ignoring case. The code need not be assigned.
    #[must_use]
    pub fn new(code: &str) -> Option<Self> {
        let letters: [u8; 2] = code.as_bytes().try_into().ok()?;
        letters.iter().all(u8::is_ascii_alphabetic).then(|| Self(letters.map(|b| b.to_ascii_uppercase())))
    }

    /// Looks up a country by code or name: `de`, `Germany`, `Alemania`, `UK`.
    #[must_use]
    pub fn from_name(text: &str) -> Option<Self> {
        BY_NAME.get(&fold(text)).copied()
    }

    /// Returns all countries that have a town in the tables, ordered by code.
    pub fn all() -> impl Iterator<Item = Self> {
        COUNTRY_ROWS.keys().copied()
    }

    /// Returns the uppercase code.
    #[must_use]
    pub fn code(&self) -> &str {
        // The constructor accepts only ASCII letters.
        std::str::from_utf8(&self.0).unwrap_or_default()
    }

    /// Returns the name in `de` or `es`, or in English for other languages. Falls back to the code.
    #[must_use]
    pub fn name(&self, language: &str) -> &str {
        let nth = ["en", "de", "es"].iter().position(|known| *known == language).unwrap_or(0);
        self.column(FIRST_NAME_COLUMN + nth).unwrap_or(self.code())
    }

    /// Returns the country's currency.
    #[must_use]
    pub fn currency(self) -> Option<Currency> {
        Currency::new(self.column(1)?)
    }

    pub(super) fn main_time_zone(self) -> Option<&'static str> {
        self.column(2)
    }

    pub(super) fn sole_time_zone(self) -> Option<&'static str> {
        self.main_time_zone().filter(|_| self.column(3) == Some("one"))
    }

    fn column(self, nth: usize) -> Option<&'static str> {
        COUNTRY_ROWS.get(&self)?.get(nth).copied()
    }
}

impl fmt::Display for Country {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.code())
    }
}

impl fmt::Debug for Country {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}
