//! Shows below each field how its input was interpreted before saving: `1/10/2027` as "Sunday, January 10,
//! 2027".
//!
//! `organizer/understood.js` re-requests the page as the user types, so the browser needs no parser of its
//! own.

use std::ops::RangeInclusive;

use jiff::civil::{Date, DateTime, Time};
use jiff::tz::TimeZone;
use marquee_formats::datetime::{self, ParseDateTimeError};
use marquee_texts::FormattedTime;

use super::form::{Field, FormView};
use crate::back_office::localizer::Localizer;

impl FormView {
    /// Adds the interpretation of each date and time, or the reason it is ambiguous. The values must have been
    /// normalized by [`Localizer::normalize_time_fields`].
    pub(crate) fn with_input_previews(mut self, localizer: &Localizer, zone: &TimeZone) -> Self {
        let line = |typed: &str, fault: Option<&String>, read: Result<String, String>| match fault {
            None if !typed.is_empty() => read.unwrap_or_else(|words| localizer.translate_error(&words)),
            _nothing_to_add => String::new(),
        };
        for field in self.groups.iter_mut().flat_map(|group| &mut group.fields) {
            field.understood = describe_time_field(localizer, zone, field)
                .map(|read| line(&field.value, field.fault.as_ref(), read));
            let cells = field.grid.iter_mut().flat_map(|grid| &mut grid.rows).flat_map(|row| &mut row.cells);
            cells.filter(|cell| cell.fault.is_some()).for_each(|cell| cell.understood.clear());
        }
        self
    }
}

/// Returns `None` for a field that holds no dates or times.
fn describe_time_field(
    localizer: &Localizer,
    zone: &TimeZone,
    field: &Field,
) -> Option<Result<String, String>> {
    let text = &field.value;
    let instant = |at_ms: u64| localizer.format_time(at_ms, zone).text;
    let day = |day: Date| {
        format_civil_time(localizer, day.into()).map_or_else(|| day.to_string(), |when| when.date)
    };
    let days = |range: RangeInclusive<Date>| {
        let (first, last) = range.into_inner();
        if first == last { day(first) } else { format!("{} – {}", day(first), day(last)) }
    };
    let time = |time: Time| {
        format_civil_time(localizer, time.on(2000, 1, 1)).map_or_else(|| time.to_string(), |when| when.time)
    };
    Some(match field.name.as_str() {
        "starts_at" | "doors_at" => datetime::parse_start_time_ms(text, zone).map(instant),
        "on_sale_until" => datetime::parse_end_ms(text, zone).map(instant),
        "on_sale_from" => datetime::parse_instant_ms(text, zone).map(instant),
        "from" | "until" => join_parsed_items(vec![datetime::parse_date(text, None)], day),
        "except" | "except_ranges" => join_parsed_items(datetime::parse_date_ranges(text), days),
        "times" => join_parsed_items(datetime::parse_times(text), time),
        _other => return None,
    })
}

fn join_parsed_items<T>(
    items: Vec<Result<T, ParseDateTimeError>>,
    describe: impl Fn(T) -> String,
) -> Result<String, String> {
    let said: Result<Vec<String>, ParseDateTimeError> =
        items.into_iter().map(|item| item.map(&describe)).collect();
    said.map(|said| said.join(" · ")).map_err(|unclear| unclear.to_string())
}

/// Formats a date and time without a time zone. Returns `None` before 1970.
fn format_civil_time(localizer: &Localizer, at: DateTime) -> Option<FormattedTime> {
    let at_ms = u64::try_from(TimeZone::UTC.to_timestamp(at).ok()?.as_millisecond()).ok()?;
    Some(localizer.format_time(at_ms, &TimeZone::UTC))
}
