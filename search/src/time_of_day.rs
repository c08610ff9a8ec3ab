//! A range of start times on the venue's clock, such as "after 9pm".

use std::fmt;

use jiff::Timestamp;
use jiff::civil::{Time, time};
use jiff::tz::TimeZone;

pub(crate) const MINUTES_PER_DAY: u16 = 24 * 60;
/// The catalog's program day starts at this hour, so that a show after midnight belongs to the evening before it.
const DAY_START_HOUR: i8 = 6;
pub(crate) const FIRST_MINUTE: u16 = DAY_START_HOUR as u16 * 60;
pub(crate) const LAST_MINUTE: u16 = FIRST_MINUTE + MINUTES_PER_DAY - 1;

/// A range of local start times within one program day, which lasts from 06:00 to 05:59.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct TimeOfDay {
    /// Minutes since the midnight before the program day, so 01:00 is 1,500. Both ends are inclusive. If `first` is
    /// greater, the range has the end and the beginning of a day.
    first: u16,
    last: u16,
}

impl TimeOfDay {
    /// 06:00 to 11:59.
    pub const MORNING: Self = Self::hours(6, 12);
    /// 12:00 to 17:59.
    pub const AFTERNOON: Self = Self::hours(12, 18);
    /// 17:00 to 05:59.
    pub const NIGHT: Self = Self::hours(17, 30);
    /// 21:00 to 05:59.
    pub const LATE: Self = Self::hours(21, 30);
    /// The Spanish afternoon, which lasts until dinner.
    pub(crate) const TARDE: Self = Self::hours(12, 21);

    /// Parses two inclusive times, of which one may be omitted: `18:00-20:30`, `21:00-`, `-16:59`. A range can span 06:00,
    /// as in `05:00-09:00`.
    #[must_use]
    pub fn parse(text: &str) -> Option<Self> {
        let minute = |text: &str, default: u16| {
            if text.is_empty() {
                return Some(default);
            }
            let (hour, minute) = text.split_once(':')?;
            let hour = hour.parse::<u16>().ok().filter(|hour| *hour < 24)?;
            Some(program_minute(hour * 60 + minute.parse::<u16>().ok().filter(|minute| *minute < 60)?))
        };
        let (first, last) = text.split_once('-').filter(|_ends| text != "-")?;
        Some(Self { first: minute(first, FIRST_MINUTE)?, last: minute(last, LAST_MINUTE)? })
    }

    /// Returns the earliest start, or `None` if the range begins with the day.
    #[must_use]
    pub fn earliest(self) -> Option<Time> {
        (self.first > FIRST_MINUTE).then(|| clock_time(self.first))
    }

    /// Returns the latest start, or `None` if the range ends with the night.
    #[must_use]
    pub fn latest(self) -> Option<Time> {
        (self.last < LAST_MINUTE).then(|| clock_time(self.last))
    }

    /// The end is exclusive. Hours after midnight count on from 24.
    pub(crate) const fn hours(from: u16, to: u16) -> Self {
        Self { first: from * 60, last: to * 60 - 1 }
    }

    /// Cuts the range off at the ends of the program day. Returns `None` if it is empty.
    pub(crate) fn new(first: u16, last: u16) -> Option<Self> {
        Some(Self { first: first.max(FIRST_MINUTE), last: last.min(LAST_MINUTE) })
            .filter(|range| range.first <= range.last)
    }

    /// Returns the times in both ranges, or `other` if there are none.
    pub(crate) fn narrowed_by(self, other: Self) -> Self {
        Self::new(self.first.max(other.first), self.last.min(other.last)).unwrap_or(other)
    }

    /// Returns the shortest range that contains both.
    pub(crate) fn widened_by(self, other: Self) -> Self {
        Self { first: self.first.min(other.first), last: self.last.max(other.last) }
    }

    /// `start` is in Unix seconds.
    pub(crate) fn contains(self, start: i64, zone: &TimeZone) -> bool {
        Timestamp::from_second(start).is_ok_and(|at| {
            let local_s = start + i64::from(zone.to_offset(at).seconds());
            let minute = local_s.div_euclid(60).rem_euclid(i64::from(MINUTES_PER_DAY)) as u16;
            let has_begun = self.first <= program_minute(minute);
            let has_not_ended = program_minute(minute) <= self.last;
            if self.first <= self.last { has_begun && has_not_ended } else { has_begun || has_not_ended }
        })
    }

    /// If the range passes midnight, moves a boundary between calendar days to that between program days. "Friday after
    /// 10pm" then includes 00:30 on Saturday, and excludes 00:30 on Friday.
    pub(crate) fn day_boundary(self, boundary: Timestamp, zone: &TimeZone) -> Timestamp {
        let local = zone.to_datetime(boundary);
        if self.last < MINUTES_PER_DAY || local.time() != Time::midnight() {
            return boundary;
        }
        zone.to_timestamp(local.date().at(DAY_START_HOUR, 0, 0, 0)).unwrap_or(boundary)
    }
}

impl fmt::Display for TimeOfDay {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let [first, last] = [self.first, self.last].map(|minute| minute % MINUTES_PER_DAY);
        write!(f, "{:02}:{:02}-{:02}:{:02}", first / 60, first % 60, last / 60, last % 60)
    }
}

/// Converts minutes since midnight to minutes of the program day.
pub(crate) const fn program_minute(minute: u16) -> u16 {
    if minute < FIRST_MINUTE { minute + MINUTES_PER_DAY } else { minute }
}

fn clock_time(minute: u16) -> Time {
    // The casts are safe: both values are below 60.
    time((minute / 60 % 24) as i8, (minute % 60) as i8, 0, 0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_range_can_span_the_start_of_the_day() {
        let times = TimeOfDay::parse("05:00-09:00").unwrap();
        let contained = [4, 5, 9, 10].map(|hour| times.contains(hour * 3_600, &TimeZone::UTC));
        assert_eq!(contained, [false, true, true, false]);
    }
}
