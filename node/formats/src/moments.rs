//! Days and times as people and spreadsheets write them: the one reader of imports, forms and the API.
//!
//! `06.02.2027 19.30 Uhr`, `Feb 6, 2027 at 7:30 PM` and `2027-02-06 7:30 pm` are `2027-02-06T19:30`. What may mean two things is
//! [`Unclear`], which names both: `7:30` and `2/6/2027`, unless the writer's [`Habits`] are known.
//!
//! The functions called `read_…` say what is unclear. [`moment`], [`day`], [`days()`] and [`times`] rewrite a text as ISO 8601 and
//! leave what is unclear as it is, to be told where it is checked.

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

/// What parts the items of a list.
const BETWEEN_ITEMS: [char; 5] = [',', ';', ' ', '、', '&'];
const AND: [&str; 3] = ["and", "und", "y"];
/// What may stand between a day and its time.
const BEFORE_TIME: [&str; 10] = ["", "t", "at", "um", "ab", "a las", "a la", "@", "-", "·"];
/// How much of a text is repeated in a message.
const EXCERPT_CHARS_MAX: usize = 60;
/// Countries that write the month first.
const MONTH_FIRST: [&str; 11] = ["AS", "FM", "GU", "MH", "MP", "PH", "PR", "PW", "UM", "US", "VI"];
/// Countries that write it both ways.
const BOTH_WAYS: [&str; 3] = ["CA", "KE", "ZA"];

/// Which number of `2/6/2027` is the month.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Order {
    /// The second, as in most countries.
    DayFirst,
    /// The first, as in the United States.
    MonthFirst,
}

impl Order {
    /// As a country writes; none if it writes both ways.
    #[must_use]
    pub fn of_country(country: &str) -> Option<Self> {
        match country {
            country if MONTH_FIRST.contains(&country) => Some(Self::MonthFirst),
            country if BOTH_WAYS.contains(&country) => None,
            _most => Some(Self::DayFirst),
        }
    }

    /// As somebody writes who reads a language, of a place in a country; none if the two differ.
    #[must_use]
    pub fn of_reader(language: Language, country: &str) -> Option<Self> {
        let own = match language {
            // Our English is that of the United States.
            Language::English => Self::MonthFirst,
            Language::German | Language::Spanish => Self::DayFirst,
        };
        Self::of_country(country).filter(|there| *there == own)
    }
}

/// Why a text is no day or time, or more than one.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Unclear {
    /// It has no form of a day, or lacks the year.
    #[error("{0} is not a day: write days such as 2026-12-24")]
    NoDay(String),
    /// It has no form of a time.
    #[error("{0} is not a time: write times such as 19:30")]
    NoTime(String),
    /// Such as the 30th of February.
    #[error("{0} is not in the calendar")]
    NoSuchDay(String),
    /// Weekday and date contradict each other.
    #[error("{0} falls on another day of the week")]
    OtherWeekday(String),
    /// Either number may be the month.
    #[error("{text} may be {day_first} or {month_first}: write the one that is meant")]
    DayOrMonth {
        /// `1/10/2027`
        text: String,
        /// 1 October.
        day_first: Date,
        /// 10 January.
        month_first: Date,
    },
    /// An hour of one digit, or among times with AM and PM, and no word of the half of the day.
    #[error("{text} may be {morning} or {evening}: write the one that is meant")]
    MorningOrEvening {
        /// `7:30`
        text: String,
        /// `07:30`
        morning: String,
        /// `19:30`
        evening: String,
    },
    /// `19:30-21:30`, whose end ISO 8601 would take for an offset from UTC.
    #[error("{0} reads as two times: write only the first")]
    Span(String),
    /// Days since 1900, or since 1904: the file does not say which.
    #[error("{0} is a spreadsheet's number for a day: format the column as dates, and save it again")]
    Serial(String),
}

/// What is known of how somebody writes.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Habits {
    /// Which number is the month.
    pub order: Option<Order>,
    /// Whether `7:30` is in the morning.
    pub counts_to_24: bool,
}

/// What days and times that one hand wrote show of its habits.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Hand {
    has_day_first: bool,
    has_month_first: bool,
    has_24_hours: bool,
    has_12_hours: bool,
}

impl Hand {
    /// Looks at another day, time, or both.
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

    /// What is unclear of a day with its time only because this hand writes AM and PM elsewhere: `07:30`.
    pub(crate) fn doubt(self, text: &str) -> Option<Unclear> {
        let text = plain(text);
        let (_day, rest) = WrittenDay::leading(&text)?;
        let time = WrittenTime::of(time_in(rest)).filter(|_time| self.has_12_hours && !rest.starts_with('T'));
        time?.in_either_half()
    }

    /// Its habits, for a place in a country.
    #[must_use]
    pub fn habits(self, country: &str) -> Habits {
        Habits { order: self.order(country), counts_to_24: self.has_24_hours && !self.has_12_hours }
    }

    /// The order that one of them has for sure, else that of a country; none if both are there.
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

/// Milliseconds since 1970 of a time with its offset, or by the clock of `zone`. A day alone is its beginning.
///
/// # Errors
/// In words: what is [`Unclear`], and what [`checks::instant`] refuses.
pub fn instant(text: &str, zone: &TimeZone) -> Result<u64, String> {
    checks::instant(&for_checks(text, zone)?, zone)
}

/// The same of when something begins.
///
/// # Errors
/// Also for a day alone.
pub fn start(text: &str, zone: &TimeZone) -> Result<u64, String> {
    checks::time_of_day(&for_checks(text, zone)?, zone)
}

/// A day, with its time and offset if it has them, as ISO 8601.
///
/// # Errors
/// The first thing that is unclear, from the left.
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

/// A day without a time.
///
/// # Errors
/// [`Unclear::NoDay`] also if anything follows it.
pub fn read_day(text: &str, order: Option<Order>) -> Result<Date, Unclear> {
    let text = plain(text);
    match WrittenDay::leading(&text) {
        Some((day, "" | ".")) => day.date(order),
        _other => Err(no_day(&text)),
    }
}

/// A time of day: `19:30`, `7:30 PM`, `7pm`, `7:30 p. m.`, `19.30 Uhr`, `19h30`.
///
/// # Errors
/// [`Unclear::NoTime`] or [`Unclear::MorningOrEvening`].
pub fn read_time(text: &str) -> Result<Time, Unclear> {
    let text = plain(text);
    WrittenTime::of(&text).ok_or_else(|| Unclear::NoTime(excerpt(&text)))?.time(false)
}

/// Each day of a list.
#[must_use]
pub fn read_days(text: &str, order: Option<Order>) -> Vec<Result<Date, Unclear>> {
    listed_days(&plain(text)).into_iter().map(|item| read_day(item, order)).collect()
}

/// Each time of a list.
#[must_use]
pub fn read_times(text: &str) -> Vec<Result<Time, Unclear>> {
    listed_times(&plain(text)).iter().map(|item| read_time(item)).collect()
}

/// A day and a time, rewritten. If only the time is unclear, a day that needs `order` is rewritten still, so that the time is asked about.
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

/// A day, rewritten.
#[must_use]
pub fn day(text: &str, order: Option<Order>) -> String {
    read_day(text, order).map_or_else(|_unclear| text.trim().to_owned(), |day| day.to_string())
}

/// A list of days, rewritten with commas between them.
#[must_use]
pub fn days(text: &str, order: Option<Order>) -> String {
    listed_days(&plain(text)).into_iter().map(|item| day(item, order)).collect::<Vec<_>>().join(", ")
}

/// A list of times, rewritten: `3 PM, 7:30 PM` becomes `15:00, 19:30`.
#[must_use]
pub fn times(text: &str) -> String {
    let rewritten = |item: String| time(&item).map_or(item, written);
    listed_times(&plain(text)).into_iter().map(rewritten).collect::<Vec<_>>().join(", ")
}

/// A time of day, if it is clear.
#[must_use]
pub fn time(text: &str) -> Option<Time> {
    read_time(text).ok()
}

/// A day of the week by its name, whole or short.
#[must_use]
pub fn weekday(text: &str) -> Option<Weekday> {
    Weekday::from_monday_zero_offset(days::weekday(plain(text).trim_end_matches('.'))?).ok()
}

/// Whether a day stands there that only its order makes a day.
#[must_use]
pub fn needs_order(text: &str) -> bool {
    matches!(read_moment(text, Habits::default()), Err(Unclear::DayOrMonth { .. }))
}

/// The day with which a text begins, as it is written, and whether a time other than midnight follows.
pub(crate) fn leading_day(text: &str) -> Option<(String, bool)> {
    let text = plain(text);
    let (day, rest) = WrittenDay::leading(&text)?;
    Some((day.text.to_owned(), !rest.is_empty() && time(time_in(rest)) != Some(Time::midnight())))
}

/// Refuses what is no time, with or without an offset, although ISO 8601 may read it behind a day: `1930`, `20:00+12`.
pub(crate) fn no_time(text: &str) -> Option<Unclear> {
    spelled_time(&plain(text), Habits::default())
        .err()
        .filter(|unclear| matches!(unclear, Unclear::NoTime(_)))
}

/// ISO 8601 as nobody misreads it: `Friday, 7 May 2027, 19:30`.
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
        // The checks say what a day with its time looks like.
        Err(Unclear::NoDay(_)) => Ok(text.to_owned()),
        // Then it begins at the same instant, whether an end or an offset is meant.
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

/// What follows a day as ISO 8601, with its offset if it has one.
fn spelled_time(rest: &str, habits: Habits) -> Result<String, Unclear> {
    // Only programs write a T, and they count to 24 and mean offsets.
    let (is_of_program, rest) = (rest.starts_with('T'), time_in(rest));
    if !is_of_program && clock::is_span(rest) {
        return Err(Unclear::Span(excerpt(rest)));
    }
    let (time, offset) = clock::without_offset(rest);
    let time = WrittenTime::of(time).ok_or_else(|| Unclear::NoTime(excerpt(rest)))?;
    Ok(format!("{}{offset}", written(time.time(habits.counts_to_24 || is_of_program)?)))
}

/// What follows a day, without the words that lead to its time.
fn time_in(rest: &str) -> &str {
    let rest = rest.trim_start_matches([',', ' ']);
    let (before, time) = rest.split_at(rest.find(|letter: char| letter.is_ascii_digit()).unwrap_or(0));
    if BEFORE_TIME.iter().any(|word| word.eq_ignore_ascii_case(before.trim())) { time } else { rest }
}

fn no_day(text: &str) -> Unclear {
    let first = text.split(' ').next().unwrap_or_default();
    // The years 2009 to 2091.
    let is_serial =
        first.replace(',', ".").parse::<f64>().is_ok_and(|days| (40_000.0..70_000.0).contains(&days));
    if is_serial { Unclear::Serial(excerpt(first)) } else { Unclear::NoDay(excerpt(text)) }
}

/// A day may have commas and blanks within; whatever else stands there ends at the next one.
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
        // `PM`, `Uhr` and both halves of `p. m.` belong to the time before them.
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

/// `19:30`, and with seconds if there are any.
fn written(time: Time) -> String {
    time.strftime(if time.second() == 0 { "%H:%M" } else { "%H:%M:%S" }).to_string()
}

fn excerpt(text: &str) -> String {
    text.chars().filter(|letter| !letter.is_control()).take(EXCERPT_CHARS_MAX).collect()
}

#[cfg(test)]
mod tests;
