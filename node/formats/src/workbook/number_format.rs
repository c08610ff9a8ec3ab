//! Interprets a cell's number format, which is all that distinguishes a date or a percentage from a number.

use jiff::Timestamp;
use jiff::civil::DateTime;
use jiff::tz::TimeZone;

use crate::forms::amount::{CURRENCY_SYMBOLS, currency_from_word};

/// Serial number of 1970-01-01 in the 1900 date system.
const UNIX_EPOCH_1900: f64 = 25_569.0;
/// Serial number of 1970-01-01 in the 1904 date system.
const UNIX_EPOCH_1904: f64 = 24_107.0;
/// Maximum length of a format code in Excel.
const CODE_CHARS_MAX: usize = 255;

#[derive(Debug, Clone, Default)]
pub(super) struct NumberFormat {
    has_date: bool,
    has_time: bool,
    has_seconds: bool,
    is_percent: bool,
    /// Number of decimal places displayed.
    decimals: usize,
    currency: Option<String>,
}

impl NumberFormat {
    /// Returns a format that workbooks use without defining it (ECMA-376 part 1, 18.8.30). The symbol of the
    /// built-in currency formats depends on the reader's locale, so they have none.
    pub(super) fn built_in(id: u32) -> Self {
        Self::parse(match id {
            2 | 4 | 7 | 8 | 39 | 40 | 43 | 44 => "0.00",
            9 | 10 => "0%",
            14..=17 | 27..=31 | 34..=36 | 50..=58 => "y-m-d",
            18 | 20 | 32 => "h:mm",
            19 | 21 | 33 | 45..=47 => "h:mm:ss",
            22 => "y-m-d h:mm",
            _ => "",
        })
    }

    /// Parses the section of a format code that applies to positive numbers.
    pub(super) fn parse(code: &str) -> Self {
        let (mut symbols, mut literals) = (String::new(), Vec::<String>::new());
        let mut letters = code.chars().take(CODE_CHARS_MAX);
        while let Some(letter) = letters.next() {
            match letter {
                ';' => break,
                '"' => literals.push(letters.by_ref().take_while(|next| *next != '"').collect()),
                '\\' => literals.extend(letters.next().map(String::from)),
                // Padding, followed by its character.
                '_' | '*' => _ = letters.next(),
                '[' => {
                    let inner: String = letters.by_ref().take_while(|next| *next != ']').collect();
                    if let Some(currency) = inner.strip_prefix('$') {
                        literals.extend(currency.split('-').next().map(str::to_owned));
                    } else if inner.chars().all(|next| next.eq_ignore_ascii_case(&'h')) {
                        symbols.push('h');
                    }
                }
                _ if CURRENCY_SYMBOLS.contains(&letter) => literals.push(letter.to_string()),
                _ => symbols.push(letter.to_ascii_lowercase()),
            }
        }
        let is_number = symbols.contains('#') || symbols.trim_start().starts_with('0');
        let has_time = !is_number && symbols.contains(['h', 's']);
        let is_currency = |word: &&str| {
            word.chars().count() <= 3
                && (word.contains(CURRENCY_SYMBOLS) || currency_from_word(word).is_some())
        };
        let fraction = symbols.split_once('.').map_or("", |(_whole, fraction)| fraction);
        Self {
            // `m` means minutes next to hours or seconds, and otherwise the month.
            has_date: !is_number && (symbols.contains(['y', 'd']) || (!has_time && symbols.contains('m'))),
            has_time,
            has_seconds: symbols.contains('s'),
            is_percent: symbols.contains('%'),
            decimals: fraction.chars().take_while(|digit| matches!(digit, '0' | '#')).count().min(9),
            currency: literals.iter().map(|word| word.trim()).find(is_currency).map(str::to_owned),
        }
    }

    /// Formats a number in a notation that the CSV parser accepts. Also returns whether it was rounded to the
    /// displayed decimal places. A format without cents never rounds, because that would change a price.
    pub(super) fn format(&self, number: f64, is_1904: bool) -> (String, bool) {
        if let Some(text) = self.format_serial(number, is_1904) {
            return (text, false);
        }
        if self.is_percent {
            return (format!("{}%", without_noise(number * 100.0)), false);
        }
        let exact = without_noise(number);
        let scale = 10_f64.powi(self.decimals as i32);
        let shown = if self.decimals < 2 { exact } else { without_noise(exact * scale).round() / scale };
        let text = match &self.currency {
            Some(currency) => format!("{shown} {currency}"),
            None => shown.to_string(),
        };
        (text, shown != exact)
    }

    /// Formats the parts of a date and time that the cell displays.
    pub(super) fn format_date_time(&self, at: DateTime) -> String {
        let time = if at.second() == 0 { "%H:%M" } else { "%H:%M:%S" };
        let pattern = match (self.has_date, self.has_time) {
            (true, false) => "%Y-%m-%d".to_owned(),
            (false, true) => time.to_owned(),
            _both => format!("%Y-%m-%d {time}"),
        };
        at.strftime(&pattern).to_string()
    }

    fn format_serial(&self, serial: f64, is_1904: bool) -> Option<String> {
        if !(self.has_date || self.has_time) || serial < 0.0 {
            return None;
        }
        let days = serial - if is_1904 { UNIX_EPOCH_1904 } else { UNIX_EPOCH_1900 };
        let unit_ms = if self.has_time && !self.has_seconds { 60_000.0 } else { 1_000.0 };
        let at_ms = (days * 86_400_000.0 / unit_ms).round() * unit_ms;
        let at = TimeZone::UTC.to_datetime(Timestamp::from_millisecond(at_ms as i64).ok()?);
        // A value below 1 is a time without a date.
        let time_only = Self { has_time: true, ..Self::default() };
        Some(if serial < 1.0 { time_only.format_date_time(at) } else { self.format_date_time(at) })
    }
}

/// Rounds to 13 significant digits, which removes the error of binary arithmetic: 24.499999999999996 is 24.5.
/// Whole numbers stay exact, because they may be keys.
fn without_noise(number: f64) -> f64 {
    if number.fract() == 0.0 { number } else { format!("{number:.12e}").parse().unwrap_or(number) }
}
