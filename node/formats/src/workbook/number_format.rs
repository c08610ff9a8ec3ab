//! Interprets a cell's number format, which is all that distinguishes a date or a percentage from a number.

use jiff::Timestamp;
use jiff::civil::DateTime;
use jiff::tz::TimeZone;

use crate::forms::amount::CURRENCY_SYMBOLS;

/// Serial number of 1970-01-01 in the 1900 date system.
const UNIX_EPOCH_1900: f64 = 25_569.0;
/// Serial number of 1970-01-01 in the 1904 date system.
const UNIX_EPOCH_1904: f64 = 24_107.0;
/// Maximum length of a format code in Excel.
const CODE_CHARS_MAX: usize = 255;
/// Maximum length of the text that is kept before or after a number. Every cell style has a copy.
const LABEL_CHARS_MAX: usize = 12;
/// A smaller serial number, which would be before 1927, was not meant as a date.
const DATE_SERIAL_MIN: f64 = 10_000.0;
/// Spreadsheets keep 15 digits of a number.
const INEXACT_MIN: f64 = 1e15;

#[derive(Debug, Clone, Default)]
pub(super) struct NumberFormat {
    has_date: bool,
    /// Whether a date is displayed as its month, as in a heading.
    hides_day: bool,
    has_time: bool,
    has_seconds: bool,
    is_percent: bool,
    /// Number of decimal places displayed.
    decimals: usize,
    /// Number of digits of a format such as `000000`, or 0 for any other format.
    padded_digits: usize,
    hours: HourStyle,
    /// Text displayed before and after a number, such as a currency or a unit.
    labels: [String; 2],
}

/// The notation of the hour, from which the parser tells whether a time is ambiguous.
#[derive(Debug, Clone, Copy, Default)]
enum HourStyle {
    #[default]
    Padded,
    Unpadded,
    AmPm,
}

impl NumberFormat {
    /// Returns a format that workbooks use without defining it (ECMA-376 part 1, 18.8.30). The symbol of the
    /// built-in currency formats depends on the reader's locale, so they have none.
    pub(super) fn built_in(id: u32) -> Self {
        Self::parse(match id {
            2 | 4 | 7 | 8 | 39 | 40 | 43 | 44 => "0.00",
            9 | 10 => "0%",
            17 => "mmm-yy",
            14..=16 | 27..=31 | 34..=36 | 50..=58 => "y-m-d",
            18 => "h:mm AM/PM",
            19 => "h:mm:ss AM/PM",
            20 | 32 => "h:mm",
            21 | 33 | 45..=47 => "h:mm:ss",
            22 => "y-m-d h:mm",
            _ => "",
        })
    }

    /// Parses the section of a format code that applies to positive numbers.
    pub(super) fn parse(code: &str) -> Self {
        let mut symbols = String::new();
        let mut labels = [String::new(), String::new()];
        let mut letters = code.chars().take(CODE_CHARS_MAX);
        while let Some(letter) = letters.next() {
            let mut literal = String::new();
            match letter {
                ';' => break,
                '"' => literal.extend(letters.by_ref().take_while(|next| *next != '"')),
                '\\' => literal.extend(letters.next()),
                // Padding, followed by its character.
                '_' | '*' => _ = letters.next(),
                '[' => {
                    let inner: String = letters.by_ref().take_while(|next| *next != ']').collect();
                    if let Some(currency) = inner.strip_prefix('$') {
                        literal.extend(currency.split('-').next());
                    } else if inner.chars().all(|next| next.eq_ignore_ascii_case(&'h')) {
                        symbols.push_str(&inner.to_ascii_lowercase());
                    }
                }
                _ if letter == '$' || !letter.is_ascii() => literal.push(letter),
                _ => symbols.push(letter.to_ascii_lowercase()),
            }
            if literal.contains(char::is_alphabetic) || literal.contains(CURRENCY_SYMBOLS) {
                let label = &mut labels[usize::from(!symbols.trim().is_empty())];
                let room = LABEL_CHARS_MAX.saturating_sub(label.chars().count());
                label.extend(literal.trim_start_matches([',', '.', '-']).trim().chars().take(room));
            }
        }
        let is_number = symbols.contains('#') || symbols.trim_start().starts_with('0');
        let has_time = !is_number && symbols.contains(['h', 's']);
        let hours = if symbols.contains("am/pm") || symbols.contains("a/p") {
            HourStyle::AmPm
        } else if has_time && !symbols.contains("hh") && labels[1].is_empty() {
            HourStyle::Unpadded
        } else {
            // A label such as "Uhr" implies the 24-hour clock.
            HourStyle::Padded
        };
        let fraction = symbols.split_once('.').map_or("", |(_whole, fraction)| fraction);
        Self {
            // `m` means minutes next to hours or seconds, and otherwise the month.
            has_date: !is_number && (symbols.contains(['y', 'd']) || (!has_time && symbols.contains('m'))),
            hides_day: !symbols.contains('d'),
            has_time,
            has_seconds: symbols.contains('s'),
            is_percent: symbols.contains('%'),
            decimals: fraction.chars().take_while(|digit| matches!(digit, '0' | '#')).count().min(9),
            padded_digits: if symbols.bytes().all(|symbol| symbol == b'0') { symbols.len() } else { 0 },
            hours,
            labels,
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
        let mut digits = shown.to_string();
        // `19.30` may be a time. More zeros are left out, because `45.000` would be ambiguous.
        if self.decimals >= 2 && digits.split_once('.').is_none_or(|(_whole, fraction)| fraction.len() < 2) {
            digits = format!("{shown:.2}");
        }
        let [before, after] = &self.labels;
        (format!("{before}{digits} {after}").trim_end().to_owned(), shown != exact)
    }

    /// Formats a number that may be a barcode: with its displayed leading zeros, or as `1.23E+17` if it has lost
    /// digits. Returns `None` if neither applies.
    pub(super) fn format_code(&self, number: f64) -> Option<String> {
        if number >= INEXACT_MIN {
            return Some(format!("{number:E}").replace('E', "E+"));
        }
        let width = self.padded_digits;
        (width > 1 && number.fract() == 0.0).then(|| format!("{number:0width$}"))
    }

    /// Formats the parts of a date and time that the cell displays.
    pub(super) fn format_date_time(&self, at: DateTime) -> String {
        let seconds = if at.second() == 0 { "" } else { ":%S" };
        let time = match self.hours {
            HourStyle::Padded => format!("%H:%M{seconds}"),
            HourStyle::Unpadded => format!("%-H:%M{seconds}"),
            HourStyle::AmPm => format!("%-I:%M{seconds} %p"),
        };
        let pattern = match (self.has_date, self.has_time) {
            (true, false) if self.hides_day => "%B %Y".to_owned(),
            (true, false) => "%Y-%m-%d".to_owned(),
            (false, true) => time,
            _both => format!("%Y-%m-%d {time}"),
        };
        at.strftime(&pattern).to_string()
    }

    fn format_serial(&self, serial: f64, is_1904: bool) -> Option<String> {
        if !(self.has_date || self.has_time) || serial < 0.0 {
            return None;
        }
        let minutes = (serial * 1_440.0).round() as i64;
        if self.has_time && minutes >= 1_440 && serial < DATE_SERIAL_MIN {
            // Without its whole days, 24:30 would be a day early, and the number 19.30 would be 07:12.
            return Some(if serial < 2.0 {
                format!("{}:{:02}", minutes / 60, minutes % 60)
            } else {
                format!("(the number {} in a time cell)", without_noise(serial))
            });
        }
        let days = serial - if is_1904 { UNIX_EPOCH_1904 } else { UNIX_EPOCH_1900 };
        let unit_ms = if self.has_time && !self.has_seconds { 60_000.0 } else { 1_000.0 };
        let at_ms = (days * 86_400_000.0 / unit_ms).round() * unit_ms;
        let at = TimeZone::UTC.to_datetime(Timestamp::from_millisecond(at_ms as i64).ok()?);
        // A value below 1 is a time without a date.
        let time_only = Self { has_time: true, hours: self.hours, ..Self::default() };
        Some(if serial < 1.0 { time_only.format_date_time(at) } else { self.format_date_time(at) })
    }
}

/// Rounds to 13 significant digits, which removes the error of binary arithmetic: 24.499999999999996 is 24.5.
/// Whole numbers stay exact, because they may be keys.
fn without_noise(number: f64) -> f64 {
    if number.fract() == 0.0 { number } else { format!("{number:.12e}").parse().unwrap_or(number) }
}
