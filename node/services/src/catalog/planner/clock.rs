//! Times within a [program day](program_day), as wall-clock minutes after the midnight of its date.

use std::ops::Range;

use jiff::civil::{Date, DateTime, Time};
use jiff::tz::TimeZone;
use jiff::{SignedDuration, Timestamp};
use marquee_ledger::HallId;
use marquee_state::catalog::program_day;

/// The minutes of a program day.
pub const DAY_MINUTES: Range<i64> =
    program_day::START_HOUR as i64 * 60..(program_day::START_HOUR as i64 + 24) * 60;

/// A hall and a local start time.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Slot {
    /// The hall's id.
    pub hall: HallId,
    /// The program day.
    pub day: Date,
    /// The start, within [`DAY_MINUTES`].
    pub minute: i64,
}

impl Slot {
    /// Creates a slot; see [`minute_of`].
    #[must_use]
    pub const fn new(hall: HallId, day: Date, minute: i64) -> Self {
        Self { hall, day, minute }
    }
}

/// Converts between Unix milliseconds and a venue's program days.
#[derive(Debug, Clone)]
pub struct Clock {
    /// The venue's time zone.
    pub zone: TimeZone,
}

impl Clock {
    pub(super) const fn new(zone: TimeZone) -> Self {
        Self { zone }
    }

    /// Returns the program day of an instant.
    #[must_use]
    pub fn day(&self, at_ms: u64) -> Date {
        program_day::at(&self.zone, at_ms)
    }

    /// Returns an instant as a minute of `day`, which is outside [`DAY_MINUTES`] if it is on another day.
    #[must_use]
    pub fn minute(&self, day: Date, at_ms: u64) -> i64 {
        self.local(at_ms).duration_since(day.at(0, 0, 0, 0)).as_mins()
    }

    /// Returns the instant of a local time: the first if it occurs twice, and a later one if the clocks skip it.
    #[must_use]
    pub fn instant_ms(&self, day: Date, minute: i64) -> u64 {
        self.resolve_ms(day.at(0, 0, 0, 0).saturating_add(SignedDuration::from_mins(minute)))
    }

    /// Moves an instant by calendar days, so that its local time survives a change of clocks.
    pub(super) fn add_days_ms(&self, at_ms: u64, days: i64) -> u64 {
        self.resolve_ms(self.local(at_ms).saturating_add(SignedDuration::from_hours(24 * days)))
    }

    /// Returns the instant at which `other` shows the local time that this clock shows at `at_ms`.
    pub(crate) fn same_local_time_ms(&self, at_ms: u64, other: &Self) -> u64 {
        other.resolve_ms(self.local(at_ms))
    }

    fn resolve_ms(&self, local: DateTime) -> u64 {
        u64::try_from(self.zone.to_timestamp(local).unwrap_or(Timestamp::MAX).as_millisecond()).unwrap_or(0)
    }

    pub(super) fn period_ms(&self, first: Date, days: i64) -> Range<u64> {
        self.instant_ms(first, DAY_MINUTES.start)..self.instant_ms(add_days(first, days), DAY_MINUTES.start)
    }

    fn local(&self, at_ms: u64) -> DateTime {
        let at = i64::try_from(at_ms).ok().and_then(|ms| Timestamp::from_millisecond(ms).ok());
        self.zone.to_datetime(at.unwrap_or(Timestamp::MAX))
    }
}

/// Returns a time of day as one of the [`DAY_MINUTES`].
#[must_use]
pub fn minute_of(time: Time) -> i64 {
    let minute = i64::from(time.hour()) * 60 + i64::from(time.minute());
    if minute < DAY_MINUTES.start { minute + 24 * 60 } else { minute }
}

/// Adds calendar days, which may be negative.
#[must_use]
pub fn add_days(day: Date, days: i64) -> Date {
    day.saturating_add(SignedDuration::from_hours(24 * days))
}
