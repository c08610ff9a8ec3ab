//! Timestamp formatting for the API.

use jiff::Timestamp;
use jiff::tz::TimeZone;

/// Formats Unix milliseconds as RFC 3339 in UTC, with second precision.
#[must_use]
pub fn format_timestamp(millis: u64) -> String {
    let mut text = format_local_time(millis, &TimeZone::UTC);
    text.push('Z');
    text
}

/// Formats a timestamp as local time without an offset, as on a ticket.
#[must_use]
pub fn format_local_time(millis: u64, zone: &TimeZone) -> String {
    // Only times after the year 9999 are outside jiff's range.
    let instant = i64::try_from(millis).ok().and_then(|millis| Timestamp::from_millisecond(millis).ok());
    let at = zone.to_datetime(instant.unwrap_or(Timestamp::MAX));
    // Every order has several timestamps, and `strftime` would parse its format for each of them.
    let pairs = [
        ("", (at.year() / 100) as i8),
        ("", (at.year() % 100) as i8),
        ("-", at.month()),
        ("-", at.day()),
        ("T", at.hour()),
        (":", at.minute()),
        (":", at.second()),
    ];
    let mut text = String::with_capacity("2026-01-01T00:00:00Z".len());
    for (separator, number) in pairs {
        let number = number.unsigned_abs();
        text.push_str(separator);
        text.push(char::from(b'0' + number / 10));
        text.push(char::from(b'0' + number % 10));
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn timestamps_are_padded_and_truncated_to_seconds() {
        assert_eq!(format_timestamp(0), "1970-01-01T00:00:00Z");
        assert_eq!(format_timestamp(981_173_106_999), "2001-02-03T04:05:06Z");
        assert_eq!(format_timestamp(u64::MAX), Timestamp::MAX.strftime("%Y-%m-%dT%H:%M:%SZ").to_string());
        assert_eq!(format_local_time(0, &TimeZone::get("America/New_York").unwrap()), "1969-12-31T19:00:00");
    }
}
