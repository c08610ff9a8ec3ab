//! Timestamp formatting for the API.

/// Formats Unix milliseconds as RFC 3339 in UTC, with second precision.
#[must_use]
pub fn format_timestamp(millis: u64) -> String {
    // Only times after the year 9999 are outside jiff's range.
    let instant =
        i64::try_from(millis).ok().and_then(|millis| jiff::Timestamp::from_millisecond(millis).ok());
    instant.unwrap_or(jiff::Timestamp::MAX).strftime("%Y-%m-%dT%H:%M:%SZ").to_string()
}
