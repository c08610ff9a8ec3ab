//! Parses coordinates and times in query parameters.

use jiff::Timestamp;
use marquee_formats::datetime;
use marquee_formats::datetime::ParseDateTimeError;
use marquee_search::places::Point;
use marquee_services::problem::Problem;
use marquee_services::reports::params::{invalid_param, non_empty_param};
use marquee_state::catalog::query::TimeBound;

/// Parses a date, or a timestamp with an offset. An absent or empty parameter is `None`.
///
/// # Errors
/// `invalid-query`, naming `parameter`, if the text is malformed or ambiguous.
pub fn parse_time_param(parameter: &str, text: &Option<String>) -> Result<Option<TimeBound>, Problem> {
    let Some(text) = non_empty_param(text) else { return Ok(None) };
    let wrong = || {
        invalid_param(
            parameter,
            "enter a date such as 2026-12-01, or a timestamp such as 2026-12-01T19:30:00Z",
        )
    };
    if let Ok(at) = text.parse::<Timestamp>() {
        // No performance predates 1970, so clamp earlier times.
        return Ok(Some(TimeBound::Instant(u64::try_from(at.as_millisecond()).unwrap_or(0))));
    }
    match datetime::parse_date(text, None) {
        Ok(day) => Ok(Some(TimeBound::Day(day))),
        // This includes a timestamp without an offset.
        Err(ParseDateTimeError::NoDay(_)) => Err(wrong()),
        Err(unclear) => Err(invalid_param(parameter, &unclear.to_string())),
    }
}

/// Parses `latitude,longitude` from a query parameter.
///
/// # Errors
/// `invalid-query` if the text is malformed or out of range.
pub fn parse_point(parameter: &str, text: &str) -> Result<Point, Problem> {
    let point = text
        .split_once(',')
        .and_then(|(lat, lon)| Point::new(lat.trim().parse().ok()?, lon.trim().parse().ok()?));
    point.ok_or_else(|| {
        invalid_param(
            parameter,
            "enter latitude (-90 to 90) and longitude (-180 to 180) in degrees, such as 40.7,-74.0",
        )
    })
}
