//! Lenient date and time parsing, shared by imports, forms and the API.
//!
//! `06.02.2027 19.30 Uhr`, `Feb 6, 2027 at 7:30 PM` and `2027-02-06 7:30 pm` all parse as `2027-02-06T19:30`.
//! Ambiguous input such as `7:30` or `2/6/2027` returns a [`ParseDateTimeError`] with both interpretations,
//! unless the author's [`DateTimeConventions`] are known.
//!
//! The `parse_…` functions return such errors. [`normalize_date_time`], [`normalize_date`], [`normalize_dates`] and
//! [`normalize_times`] normalize text to ISO 8601 and leave unparsable text unchanged for later validation to report.

mod dates;
mod time_of_day;

use std::ops::RangeInclusive;

use jiff::Timestamp;
use jiff::civil::{Date, DateTime, Time, Weekday};
use jiff::tz::TimeZone;
use marquee_state::catalog::validation;
use marquee_state::sanitize::normalize_to_ascii;
use marquee_texts::Language;

use self::dates::ParsedDate;
use self::time_of_day::{ClockConvention, ParsedTime};

/// Separators between list items.
const LIST_SEPARATORS: [char; 5] = [',', ';', ' ', '、', '&'];
const LIST_CONJUNCTIONS: [&str; 3] = ["and", "und", "y"];
/// Words allowed between a date and its time.
const WORDS_BEFORE_TIME: [&str; 12] = ["", "t", "at", "um", "ab", "a las", "a la", "à", "às", "@", "-", "·"];
/// Signs and words between the first and the last date of a range.
const RANGE_SEPARATORS: [&str; 9] = ["-", "..", "to ", "through ", "until ", "bis ", "a ", "al ", "hasta "];
/// Maximum number of input characters quoted in an error message.
const EXCERPT_CHARS_MAX: usize = 60;
/// Countries that write the month first.
const MONTH_FIRST_COUNTRIES: [&str; 11] = ["AS", "FM", "GU", "MH", "MP", "PH", "PR", "PW", "UM", "US", "VI"];
/// Countries in which both day-first and month-first dates are common.
const MIXED_ORDER_COUNTRIES: [&str; 3] = ["CA", "KE", "ZA"];

/// Order of day and month in a date such as `2/6/2027`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DayMonthOrder {
    /// Day first, as in most countries.
    DayFirst,
    /// Month first, as in the United States.
    MonthFirst,
}

impl DayMonthOrder {
    /// Returns the order of day and month used in a country, or `None` if both orders are common there.
    #[must_use]
    pub(crate) fn for_country(country: &str) -> Option<Self> {
        match country {
            country if MONTH_FIRST_COUNTRIES.contains(&country) => Some(Self::MonthFirst),
            country if MIXED_ORDER_COUNTRIES.contains(&country) => None,
            _most => Some(Self::DayFirst),
        }
    }

    /// Returns the order of day and month if the user's language and the venue's country agree on it.
    #[must_use]
    pub fn for_locale(language: Language, country: &str) -> Option<Self> {
        let own = match language {
            // The English pages use US conventions.
            Language::English => Self::MonthFirst,
            Language::German | Language::Spanish => Self::DayFirst,
        };
        Self::for_country(country).filter(|there| *there == own)
    }
}

/// Error for an invalid or ambiguous date or time.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ParseDateTimeError {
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
    /// The last date of a range precedes the first.
    #[error("{0} ends before it begins")]
    BackwardRange(String),
    /// A spreadsheet's serial date. It counts days since either 1900 or 1904, and the file does not specify
    /// which.
    #[error("{0} is a spreadsheet's number for a day: format the column as dates, and save it again")]
    Serial(String),
}

/// The date and time conventions of the input's author.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct DateTimeConventions {
    /// Order of day and month, if known.
    pub order: Option<DayMonthOrder>,
    /// Whether the author uses the 24-hour clock, so that `7:30` is in the morning.
    pub counts_to_24: bool,
}

/// Infers an author's [`DateTimeConventions`] from sample dates and times.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct ConventionDetector {
    has_day_first: bool,
    has_month_first: bool,
    has_24_hours: bool,
    has_12_hours: bool,
}

impl ConventionDetector {
    /// Adds a sample: a date, a time or both.
    pub fn add_sample(&mut self, text: &str) {
        let text = normalize_to_ascii(text);
        let (day, rest) = ParsedDate::parse_leading(&text).unzip();
        if let Some(day) = day.filter(|day| day.may_swap) {
            self.has_day_first |= day.day > 12;
            self.has_month_first |= day.month > 12;
        }
        match ParsedTime::parse(strip_time_prefix(rest.unwrap_or(&text))).map(|time| time.clock) {
            Some(ClockConvention::WholeDay) => self.has_24_hours = true,
            Some(ClockConvention::Morning | ClockConvention::Afternoon) => self.has_12_hours = true,
            Some(ClockConvention::Unsaid) | None => {}
        }
    }

    /// Returns an error if `text` has a morning time without AM or PM, such as `07:30`, although other
    /// samples from the same author use AM and PM.
    #[must_use]
    pub fn find_am_pm_ambiguity(self, text: &str) -> Option<ParseDateTimeError> {
        let text = normalize_to_ascii(text);
        let (_day, rest) = ParsedDate::parse_leading(&text)?;
        let time = ParsedTime::parse(strip_time_prefix(rest))
            .filter(|_time| self.has_12_hours && !rest.starts_with('T'));
        time?.am_pm_ambiguity()
    }

    /// Returns the inferred conventions. `country` supplies the default date order.
    #[must_use]
    pub fn conventions(self, country: &str) -> DateTimeConventions {
        DateTimeConventions {
            order: self.day_month_order(country),
            counts_to_24: self.has_24_hours && !self.has_12_hours,
        }
    }

    /// Returns the order of day and month that the samples show, or the order used in `country` if they are
    /// inconclusive. Returns `None` if the samples contain both orders.
    #[must_use]
    pub fn day_month_order(self, country: &str) -> Option<DayMonthOrder> {
        match (self.has_day_first, self.has_month_first) {
            (true, true) => None,
            (true, false) => Some(DayMonthOrder::DayFirst),
            (false, true) => Some(DayMonthOrder::MonthFirst),
            (false, false) => DayMonthOrder::for_country(country),
        }
    }
}

/// Parses a time with a UTC offset, or a local time in `zone`, to Unix milliseconds. A date alone means the
/// start of that day.
///
/// # Errors
/// Returns a message if the text is [`ParseDateTimeError`] or
/// [`validation::parse_instant`] rejects it.
pub fn parse_instant_ms(text: &str, zone: &TimeZone) -> Result<u64, String> {
    validation::parse_instant(&normalize_for_validation(text, zone)?, zone)
}

/// Like [`parse_instant_ms`], for the exclusive end of a period. A date alone includes that whole day.
///
/// # Errors
/// See [`parse_instant_ms`].
pub fn parse_end_ms(text: &str, zone: &TimeZone) -> Result<u64, String> {
    let text = normalize_for_validation(text, zone)?;
    let date = text.parse::<Date>().ok().filter(|_date| !text.contains(['T', 't', ' ']));
    // Where the clocks change at midnight, the next day may begin at 01:00.
    let end = date.and_then(|date| date.tomorrow().ok()?.to_zoned_datetime(zone.clone()).ok());
    validation::parse_instant(&end.map_or(text, |end| end.timestamp().to_string()), zone)
}

/// Like [`parse_instant_ms`], but requires a time of day.
///
/// # Errors
/// Also fails for a date without a time.
pub fn parse_start_time_ms(text: &str, zone: &TimeZone) -> Result<u64, String> {
    validation::parse_start_time(&normalize_for_validation(text, zone)?, zone)
}

/// Parses a date with an optional time and offset, and returns it as ISO 8601.
///
/// # Errors
/// Returns the leftmost error.
pub fn parse_to_iso(text: &str, habits: DateTimeConventions) -> Result<String, ParseDateTimeError> {
    let text = normalize_to_ascii(text);
    let is_iso = text.parse::<DateTime>().is_ok() || text.parse::<Timestamp>().is_ok();
    if is_iso && text.contains(['T', 't']) {
        return Ok(text);
    }
    match informal_date_time_to_iso(&text, habits) {
        Err(ParseDateTimeError::NoDay(_) | ParseDateTimeError::NoTime(_)) if is_iso => Ok(text),
        read => read,
    }
}

/// Parses a date without a time.
///
/// # Errors
/// Fails if the date is invalid or ambiguous. Trailing text causes [`ParseDateTimeError::NoDay`].
pub fn parse_date(text: &str, order: Option<DayMonthOrder>) -> Result<Date, ParseDateTimeError> {
    let text = normalize_to_ascii(text);
    match ParsedDate::parse_leading(&text) {
        Some((day, "" | ".")) => day.resolve(order),
        _other => Err(invalid_date_error(&text)),
    }
}

/// Parses a time of day: `19:30`, `7:30 PM`, `7pm`, `7:30 p. m.`, `19.30 Uhr`, `19h30`.
///
/// # Errors
/// Returns [`ParseDateTimeError::NoTime`] or [`ParseDateTimeError::MorningOrEvening`].
pub fn parse_time(text: &str) -> Result<Time, ParseDateTimeError> {
    let text = normalize_to_ascii(text);
    ParsedTime::parse(&text).ok_or_else(|| ParseDateTimeError::NoTime(excerpt(&text)))?.resolve(false)
}

/// Parses a list of dates and ranges, such as `2027-12-24 – 2027-12-26`. A date is a range of one day.
#[must_use]
pub fn parse_date_ranges(text: &str) -> Vec<Result<RangeInclusive<Date>, ParseDateTimeError>> {
    split_date_list(&normalize_to_ascii(text)).into_iter().map(parse_date_range).collect()
}

fn parse_date_range(text: &str) -> Result<RangeInclusive<Date>, ParseDateTimeError> {
    let (first, last) = split_date_range(text).unwrap_or((text, text));
    let range = parse_date(first, None)?..=parse_date(last, None)?;
    if range.is_empty() { Err(ParseDateTimeError::BackwardRange(excerpt(text))) } else { Ok(range) }
}

/// Parses a list of times.
#[must_use]
pub fn parse_times(text: &str) -> Vec<Result<Time, ParseDateTimeError>> {
    split_time_list(&normalize_to_ascii(text)).iter().map(|item| parse_time(item)).collect()
}

/// Normalizes a date and time to ISO 8601, leaving unparsable text unchanged. If the time is invalid and the
/// date is ambiguous without `order`, the date alone is normalized. Later validation then reports the invalid
/// time instead of the ambiguous date.
#[must_use]
pub fn normalize_date_time(text: &str, order: Option<DayMonthOrder>) -> String {
    let day_only = || {
        let text = normalize_to_ascii(text);
        let (day, rest) = ParsedDate::parse_leading(&text).filter(|_day| is_day_month_ambiguous(&text))?;
        Some(format!("{}{rest}", day.resolve(order).ok()?))
    };
    let read = parse_to_iso(text, DateTimeConventions { order, ..DateTimeConventions::default() });
    read.ok().or_else(day_only).unwrap_or_else(|| text.trim().to_owned())
}

/// Normalizes a date.
#[must_use]
pub fn normalize_date(text: &str, order: Option<DayMonthOrder>) -> String {
    parse_date(text, order).map_or_else(|_unclear| text.trim().to_owned(), |day| day.to_string())
}

/// Normalizes a list of dates and ranges, and joins them with commas.
#[must_use]
pub fn normalize_dates(text: &str, order: Option<DayMonthOrder>) -> String {
    let normalize = |item: &str| match split_date_range(item) {
        Some((first, last)) => format!("{} – {}", normalize_date(first, order), normalize_date(last, order)),
        None => normalize_date(item, order),
    };
    split_date_list(&normalize_to_ascii(text)).into_iter().map(normalize).collect::<Vec<_>>().join(", ")
}

/// Normalizes a list of times: `3 PM, 7:30 PM` becomes `15:00, 19:30`.
#[must_use]
pub fn normalize_times(text: &str) -> String {
    let rewritten = |item: String| parse_time_opt(&item).map_or(item, format_time);
    split_time_list(&normalize_to_ascii(text)).into_iter().map(rewritten).collect::<Vec<_>>().join(", ")
}

/// Parses a time of day. Returns `None` if it is invalid or ambiguous.
#[must_use]
pub(crate) fn parse_time_opt(text: &str) -> Option<Time> {
    parse_time(text).ok()
}

/// Parses a full or abbreviated weekday name.
#[must_use]
pub fn parse_weekday(text: &str) -> Option<Weekday> {
    Weekday::from_monday_zero_offset(dates::parse_weekday_index(
        normalize_to_ascii(text).trim_end_matches('.'),
    )?)
    .ok()
}

/// Returns whether the date is ambiguous without an [`DayMonthOrder`].
#[must_use]
pub(crate) fn is_day_month_ambiguous(text: &str) -> bool {
    matches!(parse_to_iso(text, DateTimeConventions::default()), Err(ParseDateTimeError::DayOrMonth { .. }))
}

/// Returns the date at the start of the text as written, and whether a time other than midnight follows it.
#[must_use]
pub fn leading_date(text: &str) -> Option<(String, bool)> {
    let text = normalize_to_ascii(text);
    let (day, rest) = ParsedDate::parse_leading(&text)?;
    Some((
        day.text.to_owned(),
        !rest.is_empty() && parse_time_opt(strip_time_prefix(rest)) != Some(Time::midnight()),
    ))
}

/// Returns an error if the text is not a time with an optional offset. This catches input that ISO 8601 would
/// accept after a date, such as `1930` or `20:00+12`.
#[must_use]
pub(crate) fn invalid_time_error(text: &str) -> Option<ParseDateTimeError> {
    informal_time_to_iso(&normalize_to_ascii(text), DateTimeConventions::default())
        .err()
        .filter(|unclear| matches!(unclear, ParseDateTimeError::NoTime(_)))
}

/// Formats an ISO 8601 time unambiguously for people: `Friday, 7 May 2027, 19:30`.
#[must_use]
pub fn format_long(iso: &str) -> String {
    let words = |at: DateTime| at.strftime("%A, %-d %B %Y, %H:%M").to_string();
    iso.parse().map_or_else(|_instant| iso.to_owned(), words)
}

fn normalize_for_validation(text: &str, zone: &TimeZone) -> Result<String, String> {
    let has_own_offset = || {
        text.parse::<Timestamp>().is_ok_and(|at| text.parse::<DateTime>().ok() == Some(zone.to_datetime(at)))
    };
    match parse_to_iso(text, DateTimeConventions::default()) {
        Ok(iso) => Ok(iso),
        // Pass the text through. The caller's validation rejects it with a message that shows the expected
        // format.
        Err(ParseDateTimeError::NoDay(_)) => Ok(text.to_owned()),
        // In text such as `01:30-05:00`, the second part could be an end time or a UTC offset. If it equals
        // the zone's own offset, both readings give the same start, so accept it.
        Err(ParseDateTimeError::Span(_)) if has_own_offset() => Ok(text.to_owned()),
        Err(unclear) => Err(unclear.to_string()),
    }
}

fn informal_date_time_to_iso(text: &str, habits: DateTimeConventions) -> Result<String, ParseDateTimeError> {
    let (day, rest) = ParsedDate::parse_leading(text).ok_or_else(|| invalid_date_error(text))?;
    let day = day.resolve(habits.order)?;
    if rest.is_empty() {
        return Ok(day.to_string());
    }
    Ok(format!("{day}T{}", informal_time_to_iso(rest, habits)?))
}

/// Converts the text after a date to an ISO 8601 time, with its offset if it has one.
fn informal_time_to_iso(rest: &str, habits: DateTimeConventions) -> Result<String, ParseDateTimeError> {
    // A `T` separator implies machine-generated input, with a 24-hour clock and real offsets.
    let is_of_program = rest.starts_with('T');
    let rest = strip_time_prefix(rest);
    if !is_of_program && time_of_day::is_time_range(rest) {
        return Err(ParseDateTimeError::Span(excerpt(rest)));
    }
    let (time, offset) = time_of_day::split_utc_offset(rest);
    let time = ParsedTime::parse(time).ok_or_else(|| ParseDateTimeError::NoTime(excerpt(rest)))?;
    Ok(format!("{}{offset}", format_time(time.resolve(habits.counts_to_24 || is_of_program)?)))
}

/// Strips connecting words such as "at" from the text after a date.
fn strip_time_prefix(rest: &str) -> &str {
    let rest = rest.trim_start_matches([',', ' ']);
    let (before, time) = rest.split_at(rest.find(|letter: char| letter.is_ascii_digit()).unwrap_or(0));
    if WORDS_BEFORE_TIME.iter().any(|word| word.eq_ignore_ascii_case(before.trim())) { time } else { rest }
}

fn invalid_date_error(text: &str) -> ParseDateTimeError {
    let first = text.split(' ').next().unwrap_or_default();
    // This range covers the years 2009 to 2091.
    let is_serial =
        first.replace(',', ".").parse::<f64>().is_ok_and(|days| (40_000.0..70_000.0).contains(&days));
    if is_serial {
        ParseDateTimeError::Serial(excerpt(first))
    } else {
        ParseDateTimeError::NoDay(excerpt(text))
    }
}

/// Splits a text that starts with a range into the first date, and the text from the last date on.
fn split_date_range(text: &str) -> Option<(&str, &str)> {
    let (first, rest) = ParsedDate::parse_leading(text)?;
    let rest = rest.trim_start();
    let last = RANGE_SEPARATORS.into_iter().find_map(|separator| rest.strip_prefix(separator))?.trim_start();
    ParsedDate::parse_leading(last).is_some().then_some((first.text, last))
}

/// Splits a list of dates and ranges. A valid one may contain commas and spaces. Any other item ends at the next
/// separator.
fn split_date_list(text: &str) -> Vec<&str> {
    let mut items = Vec::new();
    let mut rest = text.trim_start_matches(LIST_SEPARATORS);
    while !rest.is_empty() {
        let last = split_date_range(rest).map_or(rest, |(_first, last)| last);
        let day = ParsedDate::parse_leading(last).map_or(0, |(day, _after)| day.text.len());
        let end = rest.len() - last.len() + day;
        let (item, after) =
            rest.split_at(rest[end..].find(LIST_SEPARATORS).map_or(rest.len(), |at| end + at));
        if !LIST_CONJUNCTIONS.contains(&item) {
            items.push(item);
        }
        rest = after.trim_start_matches(LIST_SEPARATORS);
    }
    items
}

fn split_time_list(text: &str) -> Vec<String> {
    let mut items: Vec<String> = Vec::new();
    let words = text.split(LIST_SEPARATORS).flat_map(|word| word.split('/'));
    for word in words.filter(|word| !word.is_empty() && !LIST_CONJUNCTIONS.contains(word)) {
        // `PM`, `Uhr` and both parts of `p. m.` belong to the preceding time.
        let is_suffix = |before: &str| {
            word.starts_with(char::is_alphabetic)
                && (parse_time_opt(word).is_none() || before == "12")
                && ParsedTime::parse(&format!("{before} {word}")).is_some()
        };
        match items.last_mut() {
            Some(before) if is_suffix(before) => before.push_str(word),
            _begins => items.push(word.to_owned()),
        }
    }
    items
}

/// Formats a time as `19:30`, adding seconds if they are not zero.
fn format_time(time: Time) -> String {
    time.strftime(if time.second() == 0 { "%H:%M" } else { "%H:%M:%S" }).to_string()
}

fn excerpt(text: &str) -> String {
    text.chars().filter(|letter| !letter.is_control()).take(EXCERPT_CHARS_MAX).collect()
}

#[cfg(test)]
mod tests;
