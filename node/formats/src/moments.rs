//! Lenient date and time parsing, shared by imports, forms and the API.
//!
//! `06.02.2027 19.30 Uhr`, `Feb 6, 2027 at 7:30 PM` and `2027-02-06 7:30 pm` all parse as `2027-02-06T19:30`.
//! Ambiguous input such as `7:30` or `2/6/2027` returns an [`Unclear`] error with both interpretations,
//! unless the author's [`Habits`] are known.
//!
//! The `read_…` functions return such errors. [`moment`], [`day`], [`days()`] and [`times`] normalize text to
//! ISO 8601 and leave unparsable text unchanged for later validation to report.

mod clock;
mod days;

use jiff::Timestamp;
use jiff::civil::{Date, DateTime, Time, Weekday};
use jiff::tz::TimeZone;
use marquee_state::catalog::checks;
use marquee_state::visible::plain;
use marquee_texts::Language;

use self::clock::{Clock, WrittenTime};
use self::days::WrittenDay;

/// Separators between list items.
const BETWEEN_ITEMS: [char; 5] = [',', ';', ' ', '、', '&'];
const AND: [&str; 3] = ["and", "und", "y"];
/// Words allowed between a date and its time.
const BEFORE_TIME: [&str; 10] = ["", "t", "at", "um", "ab", "a las", "a la", "@", "-", "·"];
/// Maximum number of input characters quoted in an error message.
const EXCERPT_CHARS_MAX: usize = 60;
/// Countries that write the month first.
const MONTH_FIRST: [&str; 11] = ["AS", "FM", "GU", "MH", "MP", "PH", "PR", "PW", "UM", "US", "VI"];
/// Countries in which both day-first and month-first dates are common.
const BOTH_WAYS: [&str; 3] = ["CA", "KE", "ZA"];

/// Order of day and month in a date such as `2/6/2027`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Order {
    /// Day first, as in most countries.
    DayFirst,
    /// Month first, as in the United States.
    MonthFirst,
}

impl Order {
    /// Returns the order of day and month used in a country, or `None` if both orders are common there.
    #[must_use]
    pub fn of_country(country: &str) -> Option<Self> {
        match country {
            country if MONTH_FIRST.contains(&country) => Some(Self::MonthFirst),
            country if BOTH_WAYS.contains(&country) => None,
            _most => Some(Self::DayFirst),
        }
    }

    /// Returns the order of day and month if the user's language and the venue's country agree on it.
    #[must_use]
    pub fn of_reader(language: Language, country: &str) -> Option<Self> {
        let own = match language {
            // The English pages use US conventions.
            Language::English => Self::MonthFirst,
            Language::German | Language::Spanish => Self::DayFirst,
        };
        Self::of_country(country).filter(|there| *there == own)
    }
}

/// Error for an invalid or ambiguous date or time.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Unclear {
    /// The text is not a date, or has no year.
    #[error("{0} is not a day: write days such as 2026-12-24")]
    NoDay(String),
    /// The text is not a time.
    #[error("{0} is not a time: write times such as 19:30")]
    NoTime(String),
    /// The date does not exist, such as February 30.
    #[error("{0} is not in the calendar")]
    NoSuchDay(String),
    /// The weekday does not match the date.
    #[error("{0} falls on another day of the week")]
    OtherWeekday(String),
    /// Either number may be the month.
    #[error("{text} may be {day_first} or {month_first}: write the one that is meant")]
    DayOrMonth {
        /// The input, such as `1/10/2027`.
        text: String,
        /// The day-first interpretation: 1 October.
        day_first: Date,
        /// The month-first interpretation: 10 January.
        month_first: Date,
    },
    /// The time has no AM or PM, and either has a one-digit hour or appears among times that use AM and PM.
    #[error("{text} may be {morning} or {evening}: write the one that is meant")]
    MorningOrEvening {
        /// The input, such as `7:30`.
        text: String,
        /// The morning interpretation: `07:30`.
        morning: String,
        /// The evening interpretation: `19:30`.
        evening: String,
    },
    /// A time range such as `19:30-21:30`. ISO 8601 would misread its end as a UTC offset.
    #[error("{0} reads as two times: write only the first")]
    Span(String),
    /// A spreadsheet's serial date. It counts days since either 1900 or 1904, and the file does not specify
    /// which.
    #[error("{0} is a spreadsheet's number for a day: format the column as dates, and save it again")]
    Serial(String),
}

/// The date and time conventions of the input's author.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Habits {
    /// Order of day and month, if known.
    pub order: Option<Order>,
    /// Whether the author uses the 24-hour clock, so that `7:30` is in the morning.
    pub counts_to_24: bool,
}

/// Infers an author's [`Habits`] from sample dates and times.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Hand {
    has_day_first: bool,
    has_month_first: bool,
    has_24_hours: bool,
    has_12_hours: bool,
}

impl Hand {
    /// Adds a sample: a date, a time or both.
    pub fn look_at(&mut self, text: &str) {
        let text = plain(text);
        let (day, rest) = WrittenDay::leading(&text).unzip();
        if let Some(day) = day.filter(|day| day.may_swap) {
            self.has_day_first |= day.day > 12;
            self.has_month_first |= day.month > 12;
        }
        match WrittenTime::of(time_in(rest.unwrap_or(&text))).map(|time| time.clock) {
            Some(Clock::WholeDay) => self.has_24_hours = true,
            Some(Clock::Morning | Clock::Afternoon) => self.has_12_hours = true,
            Some(Clock::Unsaid) | None => {}
        }
    }

    /// Returns an error if `text` has a morning time without AM or PM, such as `07:30`, although other
    /// samples from the same author use AM and PM.
    pub(crate) fn doubt(self, text: &str) -> Option<Unclear> {
        let text = plain(text);
        let (_day, rest) = WrittenDay::leading(&text)?;
        let time = WrittenTime::of(time_in(rest)).filter(|_time| self.has_12_hours && !rest.starts_with('T'));
        time?.in_either_half()
    }

    /// Returns the inferred conventions. `country` supplies the default date order.
    #[must_use]
    pub fn habits(self, country: &str) -> Habits {
        Habits { order: self.order(country), counts_to_24: self.has_24_hours && !self.has_12_hours }
    }

    /// Returns the order of day and month that the samples show, or the order used in `country` if they are
    /// inconclusive. Returns `None` if the samples contain both orders.
    #[must_use]
    pub fn order(self, country: &str) -> Option<Order> {
        match (self.has_day_first, self.has_month_first) {
            (true, true) => None,
            (true, false) => Some(Order::DayFirst),
            (false, true) => Some(Order::MonthFirst),
            (false, false) => Order::of_country(country),
        }
    }
}

/// Parses a time with a UTC offset, or a local time in `zone`, to Unix milliseconds. A date alone means the
/// start of that day.
///
/// # Errors
/// Returns a message if the text is [`Unclear`] or [`checks::instant`] rejects it.
pub fn instant(text: &str, zone: &TimeZone) -> Result<u64, String> {
    checks::instant(&for_checks(text, zone)?, zone)
}

/// Like [`instant`], but requires a time of day.
///
/// # Errors
/// Also fails for a date without a time.
pub fn start(text: &str, zone: &TimeZone) -> Result<u64, String> {
    checks::time_of_day(&for_checks(text, zone)?, zone)
}

/// Parses a date with an optional time and offset, and returns it as ISO 8601.
///
/// # Errors
/// Returns the leftmost error.
pub fn read_moment(text: &str, habits: Habits) -> Result<String, Unclear> {
    let text = plain(text);
    let is_iso = text.parse::<DateTime>().is_ok() || text.parse::<Timestamp>().is_ok();
    if is_iso && text.contains(['T', 't']) {
        return Ok(text);
    }
    match spelled_moment(&text, habits) {
        Err(Unclear::NoDay(_) | Unclear::NoTime(_)) if is_iso => Ok(text),
        read => read,
    }
}

/// Parses a date without a time.
///
/// # Errors
/// Fails if the date is invalid or ambiguous. Trailing text causes [`Unclear::NoDay`].
pub fn read_day(text: &str, order: Option<Order>) -> Result<Date, Unclear> {
    let text = plain(text);
    match WrittenDay::leading(&text) {
        Some((day, "" | ".")) => day.date(order),
        _other => Err(no_day(&text)),
    }
}

/// Parses a time of day: `19:30`, `7:30 PM`, `7pm`, `7:30 p. m.`, `19.30 Uhr`, `19h30`.
///
/// # Errors
/// Returns [`Unclear::NoTime`] or [`Unclear::MorningOrEvening`].
pub fn read_time(text: &str) -> Result<Time, Unclear> {
    let text = plain(text);
    WrittenTime::of(&text).ok_or_else(|| Unclear::NoTime(excerpt(&text)))?.time(false)
}

/// Parses a list of dates.
#[must_use]
pub fn read_days(text: &str, order: Option<Order>) -> Vec<Result<Date, Unclear>> {
    listed_days(&plain(text)).into_iter().map(|item| read_day(item, order)).collect()
}

/// Parses a list of times.
#[must_use]
pub fn read_times(text: &str) -> Vec<Result<Time, Unclear>> {
    listed_times(&plain(text)).iter().map(|item| read_time(item)).collect()
}

/// Normalizes a date and time to ISO 8601, leaving unparsable text unchanged. If the time is invalid and the
/// date is ambiguous without `order`, the date alone is normalized. Later validation then reports the invalid
/// time instead of the ambiguous date.
#[must_use]
pub fn moment(text: &str, order: Option<Order>) -> String {
    let day_only = || {
        let text = plain(text);
        let (day, rest) = WrittenDay::leading(&text).filter(|_day| needs_order(&text))?;
        Some(format!("{}{rest}", day.date(order).ok()?))
    };
    let read = read_moment(text, Habits { order, ..Habits::default() });
    read.ok().or_else(day_only).unwrap_or_else(|| text.trim().to_owned())
}

/// Normalizes a date.
#[must_use]
pub fn day(text: &str, order: Option<Order>) -> String {
    read_day(text, order).map_or_else(|_unclear| text.trim().to_owned(), |day| day.to_string())
}

/// Normalizes a list of dates and joins them with commas.
#[must_use]
pub fn days(text: &str, order: Option<Order>) -> String {
    listed_days(&plain(text)).into_iter().map(|item| day(item, order)).collect::<Vec<_>>().join(", ")
}

/// Normalizes a list of times: `3 PM, 7:30 PM` becomes `15:00, 19:30`.
#[must_use]
pub fn times(text: &str) -> String {
    let rewritten = |item: String| time(&item).map_or(item, written);
    listed_times(&plain(text)).into_iter().map(rewritten).collect::<Vec<_>>().join(", ")
}

/// Parses a time of day. Returns `None` if it is invalid or ambiguous.
#[must_use]
pub fn time(text: &str) -> Option<Time> {
    read_time(text).ok()
}

/// Parses a full or abbreviated weekday name.
#[must_use]
pub fn weekday(text: &str) -> Option<Weekday> {
    Weekday::from_monday_zero_offset(days::weekday(plain(text).trim_end_matches('.'))?).ok()
}

/// Returns whether the date is ambiguous without an [`Order`].
#[must_use]
pub fn needs_order(text: &str) -> bool {
    matches!(read_moment(text, Habits::default()), Err(Unclear::DayOrMonth { .. }))
}

/// Returns the date at the start of the text as written, and whether a time other than midnight follows it.
pub(crate) fn leading_day(text: &str) -> Option<(String, bool)> {
    let text = plain(text);
    let (day, rest) = WrittenDay::leading(&text)?;
    Some((day.text.to_owned(), !rest.is_empty() && time(time_in(rest)) != Some(Time::midnight())))
}

/// Returns an error if the text is not a time with an optional offset. This catches input that ISO 8601 would
/// accept after a date, such as `1930` or `20:00+12`.
pub(crate) fn no_time(text: &str) -> Option<Unclear> {
    spelled_time(&plain(text), Habits::default())
        .err()
        .filter(|unclear| matches!(unclear, Unclear::NoTime(_)))
}

/// Formats an ISO 8601 time unambiguously for people: `Friday, 7 May 2027, 19:30`.
pub(crate) fn in_words(iso: &str) -> String {
    let words = |at: DateTime| at.strftime("%A, %-d %B %Y, %H:%M").to_string();
    iso.parse().map_or_else(|_instant| iso.to_owned(), words)
}

fn for_checks(text: &str, zone: &TimeZone) -> Result<String, String> {
    let has_own_offset = || {
        text.parse::<Timestamp>().is_ok_and(|at| text.parse::<DateTime>().ok() == Some(zone.to_datetime(at)))
    };
    match read_moment(text, Habits::default()) {
        Ok(iso) => Ok(iso),
        // Pass the text through. The caller's validation rejects it with a message that shows the expected
        // format.
        Err(Unclear::NoDay(_)) => Ok(text.to_owned()),
        // In text such as `01:30-05:00`, the second part could be an end time or a UTC offset. If it equals
        // the zone's own offset, both readings give the same start, so accept it.
        Err(Unclear::Span(_)) if has_own_offset() => Ok(text.to_owned()),
        Err(unclear) => Err(unclear.to_string()),
    }
}

fn spelled_moment(text: &str, habits: Habits) -> Result<String, Unclear> {
    let (day, rest) = WrittenDay::leading(text).ok_or_else(|| no_day(text))?;
    let day = day.date(habits.order)?;
    if rest.is_empty() {
        return Ok(day.to_string());
    }
    Ok(format!("{day}T{}", spelled_time(rest, habits)?))
}

/// Converts the text after a date to an ISO 8601 time, with its offset if it has one.
fn spelled_time(rest: &str, habits: Habits) -> Result<String, Unclear> {
    // A `T` separator implies machine-generated input, with a 24-hour clock and real offsets.
    let (is_of_program, rest) = (rest.starts_with('T'), time_in(rest));
    if !is_of_program && clock::is_span(rest) {
        return Err(Unclear::Span(excerpt(rest)));
    }
    let (time, offset) = clock::without_offset(rest);
    let time = WrittenTime::of(time).ok_or_else(|| Unclear::NoTime(excerpt(rest)))?;
    Ok(format!("{}{offset}", written(time.time(habits.counts_to_24 || is_of_program)?)))
}

/// Strips connecting words such as "at" from the text after a date.
fn time_in(rest: &str) -> &str {
    let rest = rest.trim_start_matches([',', ' ']);
    let (before, time) = rest.split_at(rest.find(|letter: char| letter.is_ascii_digit()).unwrap_or(0));
    if BEFORE_TIME.iter().any(|word| word.eq_ignore_ascii_case(before.trim())) { time } else { rest }
}

fn no_day(text: &str) -> Unclear {
    let first = text.split(' ').next().unwrap_or_default();
    // This range covers the years 2009 to 2091.
    let is_serial =
        first.replace(',', ".").parse::<f64>().is_ok_and(|days| (40_000.0..70_000.0).contains(&days));
    if is_serial { Unclear::Serial(excerpt(first)) } else { Unclear::NoDay(excerpt(text)) }
}

/// Splits a list of dates. A valid date may contain commas and spaces. Any other item ends at the next
/// separator.
fn listed_days(text: &str) -> Vec<&str> {
    let mut items = Vec::new();
    let mut rest = text.trim_start_matches(BETWEEN_ITEMS);
    while !rest.is_empty() {
        let day = WrittenDay::leading(rest).map_or(0, |(day, _after)| day.text.len());
        let (item, after) = rest.split_at(rest[day..].find(BETWEEN_ITEMS).map_or(rest.len(), |at| day + at));
        if !AND.contains(&item) {
            items.push(item);
        }
        rest = after.trim_start_matches(BETWEEN_ITEMS);
    }
    items
}

fn listed_times(text: &str) -> Vec<String> {
    let mut items: Vec<String> = Vec::new();
    let words = text.split(BETWEEN_ITEMS).flat_map(|word| word.split('/'));
    for word in words.filter(|word| !word.is_empty() && !AND.contains(word)) {
        // `PM`, `Uhr` and both parts of `p. m.` belong to the preceding time.
        let is_suffix = |before: &str| {
            word.starts_with(char::is_alphabetic)
                && (time(word).is_none() || before == "12")
                && WrittenTime::of(&format!("{before} {word}")).is_some()
        };
        match items.last_mut() {
            Some(before) if is_suffix(before) => before.push_str(word),
            _begins => items.push(word.to_owned()),
        }
    }
    items
}

/// Formats a time as `19:30`, adding seconds if they are not zero.
fn written(time: Time) -> String {
    time.strftime(if time.second() == 0 { "%H:%M" } else { "%H:%M:%S" }).to_string()
}

fn excerpt(text: &str) -> String {
    text.chars().filter(|letter| !letter.is_control()).take(EXCERPT_CHARS_MAX).collect()
}

#[cfg(test)]
mod tests;
