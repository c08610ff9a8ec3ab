//! Countries, from `data/countries.tsv`. A line has, between tabs: the code, the currency, the time zone of most cities,
//! whether that is the only `one`, the names in English, German and Spanish, and other names.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::LazyLock;

use crate::document::Currency;
use crate::fold::fold;

/// The column of the first name.
const NAMES: usize = 4;

static ROWS: LazyLock<BTreeMap<Country, Vec<&str>>> = LazyLock::new(|| {
    let rows =
        include_str!("../../data/countries.tsv").lines().map(|line| line.split('\t').collect::<Vec<_>>());
    rows.filter_map(|row| Some((Country::new(row.first()?)?, row))).collect()
});

static BY_NAME: LazyLock<BTreeMap<String, Country>> = LazyLock::new(|| {
    let named = ROWS.iter().flat_map(|(country, row)| {
        row.iter().take(1).chain(row.iter().skip(NAMES)).map(|name| (fold(name), *country))
    });
    named.collect()
});

/// A country, by its two letters of ISO 3166.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Country([u8; 2]);

impl Country {
    /// The United States.
    pub const US: Self = Self(*b"US");

    /// Two letters, whatever their case, assigned or not.
    #[must_use]
    pub fn new(code: &str) -> Option<Self> {
        let letters: [u8; 2] = code.as_bytes().try_into().ok()?;
        letters.iter().all(u8::is_ascii_alphabetic).then(|| Self(letters.map(|b| b.to_ascii_uppercase())))
    }

    /// By its code or a name: `de`, `Germany`, `Alemania`, `UK`.
    #[must_use]
    pub fn named(text: &str) -> Option<Self> {
        BY_NAME.get(&fold(text)).copied()
    }

    /// All that have a town, by their codes.
    pub fn all() -> impl Iterator<Item = Self> {
        ROWS.keys().copied()
    }

    /// In capitals.
    #[must_use]
    pub fn code(&self) -> &str {
        // Only letters of ASCII are let in.
        std::str::from_utf8(&self.0).unwrap_or_default()
    }

    /// Its name in `de` or `es`, else in English; its code if it has none.
    #[must_use]
    pub fn name(&self, language: &str) -> &str {
        let nth = ["en", "de", "es"].iter().position(|known| *known == language).unwrap_or(0);
        self.column(NAMES + nth).unwrap_or(self.code())
    }

    /// What people pay with there.
    #[must_use]
    pub fn currency(self) -> Option<Currency> {
        Currency::new(self.column(1)?)
    }

    pub(super) fn main_zone(self) -> Option<&'static str> {
        self.column(2)
    }

    pub(super) fn only_zone(self) -> Option<&'static str> {
        self.main_zone().filter(|_| self.column(3) == Some("one"))
    }

    fn column(self, nth: usize) -> Option<&'static str> {
        ROWS.get(&self)?.get(nth).copied()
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
