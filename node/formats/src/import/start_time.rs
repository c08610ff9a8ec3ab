//! Start times in catalog documents: absolute, or relative to the day of the import.

use std::str::FromStr;

use jiff::civil::{Date, Time, Weekday};
use jiff::tz::TimeZone;
use jiff::{Span, ToSpan};

use crate::datetime::{self, DateTimeConventions, ParseDateTimeError};

/// Maximum number of days or weeks in a relative start.
const DAYS_MAX: u32 = 3_660;

/// A parsed start time.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum StartTime {
    /// An absolute time, in a format that [`datetime::parse_start_time_ms`](crate::datetime::parse_start_time_ms)
    /// accepts.
    Fixed(String),
    /// A number of days after the import.
    Days(u32, Time),
    /// A number of weeks after the first occurrence of the given weekday that follows the day of the import.
    Weeks(u32, Weekday, Time),
}

impl StartTime {
    /// Returns whether the start depends on the day of the import.
    pub const fn is_relative(&self) -> bool {
        !matches!(self, Self::Fixed(_))
    }

    /// Resolves the start to Unix milliseconds, for an import on the venue's local date `today`.
    ///
    /// # Errors
    /// Returns a message if a fixed local time is nonexistent or ambiguous. A relative start in a daylight
    /// saving gap is shifted instead, because the author did not choose that day.
    pub fn to_unix_ms(&self, today: Date, zone: &TimeZone) -> Result<u64, String> {
        let (span, time) = match self {
            Self::Fixed(text) => return datetime::parse_start_time_ms(text, zone),
            Self::Days(days, time) => (i64::from(*days).days(), *time),
            Self::Weeks(weeks, weekday, time) => {
                let ahead = i64::from(today.weekday().until(*weekday));
                // If today is that weekday, use the one in the next week.
                let ahead = if ahead == 0 { 7 } else { ahead };
                (Span::new().days(ahead + 7 * i64::from(*weeks)), *time)
            }
        };
        let date = today.checked_add(span).map_err(|error| error.to_string())?;
        let at = zone.to_timestamp(date.to_datetime(time)).map_err(|error| error.to_string())?;
        u64::try_from(at.as_millisecond()).map_err(|_negative| "must not be before 1970".to_owned())
    }
}

impl FromStr for StartTime {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let wrong = || {
            "must be a time such as 2026-12-01T19:30, or +12d 19:30, or +1w sat 19:30, by the clock of the venue"
                .to_owned()
        };
        let Some(relative) = text.trim().strip_prefix('+') else {
            // Other errors are reported later, when the time zone is known.
            return match datetime::parse_to_iso(text, DateTimeConventions::default()) {
                Err(ParseDateTimeError::NoDay(_)) => Err(wrong()),
                _has_day => Ok(Self::Fixed(text.to_owned())),
            };
        };
        let words: Vec<&str> = relative.split_whitespace().collect();
        let count = |text: &str, unit| {
            let count: u32 = text.strip_suffix(unit)?.parse().ok()?;
            (count <= DAYS_MAX).then_some(count)
        };
        match words.as_slice() {
            [days, _time, ..] if days.ends_with('d') => {
                Ok(Self::Days(count(days, 'd').ok_or_else(wrong)?, parse_time(&words[1..].join(" "))?))
            }
            [weeks, day, _time, ..] => {
                let weeks = count(weeks, 'w').ok_or_else(wrong)?;
                Ok(Self::Weeks(weeks, parse_weekday(day)?, parse_time(&words[2..].join(" "))?))
            }
            _ => Err(wrong()),
        }
    }
}

pub(super) fn parse_time(text: &str) -> Result<Time, String> {
    datetime::parse_time(text).map_err(|unclear| unclear.to_string())
}

pub(super) fn parse_weekday(text: &str) -> Result<Weekday, String> {
    datetime::parse_weekday(text)
        .ok_or_else(|| format!("{text} is not a weekday: use mon, tue, wed, thu, fri, sat or sun"))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the local start time for an import on Tuesday, 24 November 2026, in New York.
    fn resolve_local_start(text: &str) -> String {
        let zone = TimeZone::get("America/New_York").unwrap();
        let start: StartTime = text.parse().unwrap();
        let millis = start.to_unix_ms(jiff::civil::date(2026, 11, 24), &zone).unwrap();
        let at = jiff::Timestamp::from_millisecond(i64::try_from(millis).unwrap()).unwrap();
        zone.to_datetime(at).strftime("%a %Y-%m-%d %H:%M").to_string()
    }

    #[test]
    fn starts_are_relative_to_the_day_of_the_import() {
        assert_eq!(resolve_local_start("+0d 09:05"), "Tue 2026-11-24 09:05");
        assert_eq!(resolve_local_start("+12d 19:30"), "Sun 2026-12-06 19:30");
        assert_eq!(resolve_local_start("+0w sat 20:00"), "Sat 2026-11-28 20:00");
        assert_eq!(resolve_local_start("+0w tue 20:00"), "Tue 2026-12-01 20:00");
        assert_eq!(resolve_local_start("+2w mon 20:00"), "Mon 2026-12-14 20:00");
        assert_eq!(resolve_local_start("2026-12-01T19:30"), "Tue 2026-12-01 19:30");
        assert_eq!(resolve_local_start("2026-12-02T00:30:00Z"), "Tue 2026-12-01 19:30");
        assert_eq!(resolve_local_start("+0w Saturday 8 PM"), "Sat 2026-11-28 20:00");
        assert_eq!(resolve_local_start("1.12.2026 19.30 Uhr"), "Tue 2026-12-01 19:30");
        // The clocks go forward on 14 March 2027, 110 days later.
        assert_eq!(resolve_local_start("+110d 02:30"), "Sun 2027-03-14 03:30");
    }

    #[test]
    fn invalid_starts_are_rejected() {
        for text in ["", "tomorrow", "+12d", "+12 19:30", "+1w 19:30", "+9999d 19:30", "+-1d 10:00"] {
            assert!(text.parse::<StartTime>().unwrap_err().contains("must be a time such as"), "{text}");
        }
        assert!("+1d 25:00".parse::<StartTime>().unwrap_err().contains("is not a time"));
        assert!("+1d 19:30 sharp".parse::<StartTime>().unwrap_err().contains("is not a time"));
        let day: StartTime = "2026-12-01".parse().unwrap();
        assert!(day.to_unix_ms(Date::MIN, &TimeZone::UTC).unwrap_err().contains("must be a time"));
        assert!("+1d 7:30".parse::<StartTime>().unwrap_err().contains("may be 07:30 or 19:30"));
        assert!("+1w someday 19:30".parse::<StartTime>().unwrap_err().contains("not a weekday"));
    }
}
