//! The program day, which lasts from 6:00 to 6:00 in the venue's time zone, so that a show after midnight belongs
//! to the evening before it.
//!
//! The planner, price lists, timetables and the door use program days. Tickets, the books and the API's date filters
//! use calendar dates.

use jiff::Timestamp;
use jiff::civil::{Date, DateTime};
use jiff::tz::TimeZone;

/// The local hour at which a program day starts. Price lists depend on it, so a change needs a feature level.
pub const START_HOUR: i8 = 6;

/// Returns the program day of a local time.
#[must_use]
pub fn of(local: DateTime) -> Date {
    let date = local.date();
    if local.hour() < START_HOUR { date.yesterday().unwrap_or(date) } else { date }
}

/// Returns the program day of an instant, given in Unix milliseconds.
#[must_use]
pub fn at(zone: &TimeZone, at_ms: u64) -> Date {
    let instant = i64::try_from(at_ms).ok().and_then(|ms| Timestamp::from_millisecond(ms).ok());
    of(zone.to_datetime(instant.unwrap_or(Timestamp::MAX)))
}

/// Returns the start of a program day in Unix milliseconds, or `None` if it is out of range.
#[must_use]
pub fn start_ms(zone: &TimeZone, day: Date) -> Option<u64> {
    let start = zone.to_timestamp(day.at(START_HOUR, 0, 0, 0)).ok()?;
    u64::try_from(start.as_millisecond()).ok()
}
