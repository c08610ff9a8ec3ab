//! Start times for display. A show after midnight names its night, so that nobody comes a day late.

use jiff::tz::TimeZone;
use marquee_state::catalog::program_day;
use marquee_texts::{FormattedTime, Texts};

/// Formats a performance's start with its calendar date. A late show's `text` and `date` end with its night.
#[must_use]
pub fn format_start(texts: Texts, starts_at_ms: u64, zone: &TimeZone, now_ms: u64) -> FormattedTime {
    let mut start = texts.format_time(starts_at_ms, zone, now_ms);
    if let Some(night) =
        late_show_label(texts, &format_program_day(texts, starts_at_ms, zone, now_ms), &start)
    {
        start.text = format!("{} ({night})", start.text);
        start.date = format!("{} ({night})", start.date);
    }
    start
}

/// Formats the beginning of the program day that contains an instant.
#[must_use]
pub fn format_program_day(texts: Texts, at_ms: u64, zone: &TimeZone, now_ms: u64) -> FormattedTime {
    texts.format_time(
        program_day::start_ms(zone, program_day::at(zone, at_ms)).unwrap_or(at_ms),
        zone,
        now_ms,
    )
}

/// Returns a label such as `night from Fri to Sat` if `start` is after the midnight of its program `day`.
#[must_use]
pub fn late_show_label(texts: Texts, day: &FormattedTime, start: &FormattedTime) -> Option<String> {
    (!start.day.is_empty() && day.day != start.day)
        .then(|| texts.with2("late-show", "evening", &day.weekday, "morning", &start.weekday))
}
