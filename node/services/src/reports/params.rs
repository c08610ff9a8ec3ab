//! The query parameters that reports and lists share.

use std::fmt::Display;
use std::ops::Range;
use std::str::FromStr;

use jiff::ToSpan;
use jiff::civil::Date;
use jiff::tz::TimeZone;
use marquee_formats::datetime;
use marquee_formats::datetime::ParseDateTimeError;
use serde::Deserialize;

use crate::accounting::settlement::local_date;
use crate::{Problem, kinds};

/// The period of a report, in the venue's time zone.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
pub struct ReportPeriod {
    /// First day, such as `2026-12-01`. Defaults to the first day of the month of `to`.
    pub from: Option<String>,
    /// Last day, inclusive. Defaults to today, or to `from` if that is later.
    pub to: Option<String>,
}

impl ReportPeriod {
    /// Returns the first and last day, with the defaults for the time `now_ms` in `zone`.
    ///
    /// # Errors
    /// `invalid-query`.
    pub fn days(&self, zone: &TimeZone, now_ms: u64) -> Result<(Date, Date), Problem> {
        let today = local_date(now_ms, zone);
        let from = parse_date_param("from", &self.from)?;
        let to = parse_date_param("to", &self.to)?.unwrap_or_else(|| from.unwrap_or(today).max(today));
        let from = from.unwrap_or_else(|| to.first_of_month());
        if from > to {
            return Err(invalid_param("to", "the last day is before the first day"));
        }
        Ok((from, to))
    }
}

/// Returns the time from the start of `from` to the end of `to`, in Unix milliseconds.
#[must_use]
pub fn time_of_days(from: Date, to: Date, zone: &TimeZone) -> Range<u64> {
    let start_ms = |day: Date| match day.to_zoned_datetime(zone.clone()) {
        Ok(start) => u64::try_from(start.timestamp().as_millisecond()).unwrap_or(0),
        Err(_out_of_range) => u64::MAX,
    };
    start_ms(from)..start_ms(to.saturating_add(1.day()))
}

/// Parses an optional date.
///
/// # Errors
/// `invalid-query`.
pub fn parse_date_param(parameter: &str, text: &Option<String>) -> Result<Option<Date>, Problem> {
    let Some(text) = non_empty_param(text) else { return Ok(None) };
    match datetime::parse_date(text, None) {
        Ok(day) => Ok(Some(day)),
        Err(ParseDateTimeError::NoDay(_)) => Err(invalid_param(parameter, "enter a date such as 2026-12-01")),
        Err(unclear) => Err(invalid_param(parameter, &unclear.to_string())),
    }
}

/// Returns a trimmed parameter. An empty value, which HTML forms send, counts as absent.
#[must_use]
pub fn non_empty_param(parameter: &Option<String>) -> Option<&str> {
    parameter.as_deref().map(str::trim).filter(|text| !text.is_empty())
}

/// Parses an optional parameter, such as an id. A blank value counts as absent.
///
/// # Errors
/// `invalid-query`, with the parameter's name and the parser's message.
pub fn parse_param<T: FromStr<Err: Display>>(
    parameter: &str,
    text: &Option<String>,
) -> Result<Option<T>, Problem> {
    let parsed = non_empty_param(text).map(str::parse::<T>).transpose();
    parsed.map_err(|error| invalid_param(parameter, &error.to_string()))
}

/// Returns the `invalid-query` problem for a parameter.
#[must_use]
pub fn invalid_param(parameter: &str, detail: &str) -> Problem {
    Problem::new(kinds::INVALID_QUERY).detail(format!("{parameter}: {detail}"))
}
