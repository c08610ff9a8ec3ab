//! Import and export of performances as iCalendar (RFC 5545).
//!
//! On import, each `VEVENT` becomes a performance of one event in one hall. `DTSTART` is in UTC (with `Z`),
//! in the time zone of its `TZID` (common non-IANA names are accepted), or otherwise in the venue's time
//! zone. Entries are identified by `UID`, so importing one with a new time reschedules its performance.
//!
//! Cancelled entries are skipped with a note. If some entries have the event's title, entries with other
//! titles are skipped in the same way. A recurring entry yields one performance per occurrence
//! (`recurrence`). An occurrence that has its own entry uses that entry instead. When a series changes, its
//! dates are matched to the existing performances (`series`).

mod entry;
pub(crate) mod recurrence;
mod series;
mod vtimezone;

use std::collections::BTreeMap;
use std::sync::Arc;

use chrono::{DateTime, Utc};
use icalendar::{Calendar, Component, EventLike, EventStatus};
use jiff::civil;
use jiff::tz::{AmbiguousOffset, TimeZone};
use marquee_ledger::catalog::terms::PerformanceStatus;
use marquee_search::fold::fold;
use marquee_state::catalog::cache::CatalogIndex;
use marquee_state::catalog::entity::{Event, Performance, VenueDetails};
use marquee_state::catalog::validation;
use marquee_state::quoted::{QuotedText, abbreviate};

use self::entry::CalendarEntry;
use crate::forms::TermsForm;
use crate::import::builder::{FilePosition, ImportBuilder, ImportContext};
use crate::import::patch::TermsPatch;
use crate::import::{CheckedImport, Diagnostic, VALUE_BYTES_MAX, scale_limit};
use crate::performance_end::performance_end_ms;
use crate::time_zones;

/// Maximum length of a performance key, in characters.
const KEY_CHARS_MAX: usize = 200;
/// Maximum number of properties and parameters in an upload.
const UPLOAD_VALUES_MAX: usize = 300_000;

/// Import parameters that an iCalendar file does not contain.
#[derive(Debug, Clone, Default)]
pub struct CalendarParams {
    /// Key or id of the event.
    pub event: String,
    /// Key or id of the hall.
    pub hall: String,
    /// Sale terms of new performances. By default, they are inherited.
    pub terms: Option<TermsForm>,
}

/// An unfolded iCalendar content line.
#[derive(Debug)]
struct ContentLine {
    /// Number of its first line in the file, starting at 1.
    number: usize,
    name: String,
    parameters: Vec<(String, String)>,
    value: String,
}

/// Parses a calendar into performances of one event.
///
/// # Errors
/// Returns all errors, each with its line number and property name.
pub fn read(
    text: &str,
    file: &str,
    given: &CalendarParams,
    reader: ImportContext<'_>,
) -> Result<CheckedImport, Vec<Diagnostic>> {
    read_into(text, given, ImportBuilder::new(reader, file))
}

pub(crate) fn read_into(
    text: &str,
    given: &CalendarParams,
    mut intake: ImportBuilder<'_>,
) -> Result<CheckedImport, Vec<Diagnostic>> {
    let event = intake.resolve_event(&given.event);
    let hall = intake.resolve_hall(&given.hall);
    let (event, hall) = match (event, hall) {
        (Ok(event), Ok(hall)) => (event, hall),
        (event, hall) => {
            let words = [event.err(), hall.err()];
            words.into_iter().flatten().for_each(|words| intake.add_error(&position(1, ""), words));
            return intake.finish();
        }
    };
    let terms = Arc::new(TermsPatch::from_params(given.terms.as_ref()));
    let values_max = scale_limit(UPLOAD_VALUES_MAX, text, intake.is_upload());
    let lines = match parse_lines(text, values_max) {
        Ok(lines) => lines,
        Err(line) => {
            let detail =
                format!("the calendar has more than {values_max} properties and parameters: split it");
            intake.add_error(&position(line, ""), detail);
            return intake.finish();
        }
    };
    if !lines.first().is_some_and(|line| line.name == "BEGIN" && line.value.eq_ignore_ascii_case("VCALENDAR"))
    {
        intake
            .add_error(&position(1, ""), "this is not an iCalendar file: it must begin with BEGIN:VCALENDAR");
        return intake.finish();
    }
    let titles: Vec<&str> =
        lines.iter().filter(|line| line.name == "SUMMARY").map(|line| &*line.value).collect();
    let title = intake.event_facts(event).title.clone();
    // Choose how entry titles are matched against the event's title. A venue's full calendar also lists other
    // shows, whose titles may contain this one. So match exactly if any entry matches exactly, and by
    // substring otherwise.
    let is_it: TitleFilter = match titles.iter().any(|other| is_same_title(&title, other)) {
        true => is_same_title,
        false => is_similar_title,
    };
    let title_filter = match titles.iter().any(|other| is_it(&title, other)) {
        true => Some(is_it),
        false if titles.windows(2).any(|pair| !is_same_title(pair[0], pair[1])) => {
            let words = format!(
                "no entry has the title {}: specify the event that these entries belong to",
                QuotedText(&title)
            );
            intake.add_error(&position(1, "SUMMARY"), words);
            return intake.finish();
        }
        false => None,
    };
    let entries = parse_entries(&lines);
    if entries.is_empty() {
        intake.add_error(&position(1, ""), "the calendar has no entry (VEVENT)");
    }
    let clocks =
        CalendarTimeZones { venue: intake.time_zone(hall).clone(), own: vtimezone::parse_time_zones(&lines) };
    let is_floating = |line: &&ContentLine| {
        line.name == "DTSTART" && line.parameters.is_empty() && !line.value.ends_with(['Z', 'z'])
    };
    if let Some(line) = lines.iter().find(|line| line.name == "X-WR-TIMEZONE")
        && entries.iter().any(|entry| entry.lines.iter().any(is_floating))
    {
        let words = "is ignored: times without a time zone are local to the venue";
        intake.add_note(&position(line.number, &line.name), words);
    }
    entry::import(&entries, &CalendarContext { event, title_filter, hall, terms, clocks }, &mut intake);
    intake.finish()
}

/// Moves line folds that split a UTF-8 character (RFC 5545, 3.1) to the end of that character, which
/// preserves line numbers. Returns `None` unless this turns invalid UTF-8 into valid UTF-8.
pub(crate) fn repair_folded_utf8(bytes: &[u8]) -> Option<Vec<u8>> {
    if str::from_utf8(bytes).is_ok() {
        return None;
    }
    let mut repaired = bytes.to_vec();
    for at in 0..bytes.len() {
        if let [b'\n', b' ' | b'\t', rest @ ..] = &bytes[at..] {
            let continuation = rest.iter().take(3).take_while(|byte| **byte & 0xc0 == 0x80).count();
            let fold = if bytes[..at].ends_with(b"\r") { at - 1 } else { at };
            repaired[fold..at + 2 + continuation].rotate_right(continuation);
        }
    }
    str::from_utf8(&repaired).is_ok().then_some(repaired)
}

fn position(line: usize, field: &str) -> FilePosition {
    FilePosition { line, column: 1, field: field.to_owned() }
}

fn parse_entries(lines: &[ContentLine]) -> Vec<CalendarEntry<'_>> {
    let mut entries = Vec::new();
    let mut open: Vec<&ContentLine> = Vec::new();
    let mut start = 0;
    for line in lines {
        match (line.name.as_str(), line.value.to_ascii_uppercase().as_str()) {
            ("BEGIN", "VEVENT") => (start, open) = (line.number, Vec::new()),
            ("END", "VEVENT") if start > 0 => {
                entries.push(CalendarEntry { start, lines: std::mem::take(&mut open) });
                start = 0;
            }
            // Skip the delimiters of nested components, such as alarms.
            ("BEGIN" | "END", _inner) => {}
            (_property, _value) if start > 0 => open.push(line),
            (_property, _value) => {}
        }
    }
    entries
}

/// Unfolds and parses all lines. Fails with the number of the line that exceeds `values_max` properties and parameters.
fn parse_lines(text: &str, values_max: usize) -> Result<Vec<ContentLine>, usize> {
    let mut folded = text.lines().zip(1_usize..).peekable();
    let mut lines = Vec::new();
    let mut values_left = values_max;
    while let Some((first, number)) = folded.next() {
        let mut unfolded = first.to_owned();
        while let Some((rest, _number)) = folded.next_if(|(line, _number)| line.starts_with([' ', '\t'])) {
            unfolded.push_str(&rest[1..]);
        }
        if let Some(line) = parse_line(number, &unfolded, values_left) {
            values_left = values_left.checked_sub(1 + line.parameters.len()).ok_or(number)?;
            lines.push(line);
        }
    }
    Ok(lines)
}

/// Parses `NAME;PARAMETER="value":value`. Returns `None` for a line without a colon, such as an empty one.
fn parse_line(number: usize, line: &str, parameters_max: usize) -> Option<ContentLine> {
    let mut is_quoted = false;
    let colon = line.char_indices().find(|(_at, letter)| {
        is_quoted ^= *letter == '"';
        *letter == ':' && !is_quoted
    });
    let (head, value) = line.split_at(colon?.0);
    let mut parts = head.split(';');
    let name = parts.next().unwrap_or_default().trim().to_ascii_uppercase();
    let parameters = parts.filter_map(|part| {
        let (name, value) = part.split_once('=')?;
        Some((name.to_ascii_uppercase(), abbreviate(value.trim_matches('"'), VALUE_BYTES_MAX).into_owned()))
    });
    // Lists of dates are read one date at a time, and must stay complete.
    let bytes_max = if matches!(name.as_str(), "EXDATE" | "RDATE") { usize::MAX } else { VALUE_BYTES_MAX };
    let value = abbreviate(value[1..].trim(), bytes_max).into_owned();
    Some(ContentLine { number, name, parameters: parameters.take(parameters_max).collect(), value })
}

/// Context shared by all entries: event, hall, sale terms and time zones.
struct CalendarContext {
    event: usize,
    /// `None` if entries are imported whatever their title.
    title_filter: Option<TitleFilter>,
    hall: usize,
    terms: Arc<TermsPatch>,
    clocks: CalendarTimeZones,
}

/// Compares the event's title with an entry's title.
type TitleFilter = fn(&str, &str) -> bool;

/// Time zones used to interpret the calendar's times.
struct CalendarTimeZones {
    venue: TimeZone,
    /// Time zones that the file defines in `VTIMEZONE` components.
    own: BTreeMap<String, TimeZone>,
}

fn is_same_title(title: &str, other: &str) -> bool {
    fold(title) == fold(other)
}

/// Returns whether one title contains the other, ignoring case and accents.
fn is_similar_title(title: &str, other: &str) -> bool {
    let title = fold(title);
    let other = fold(other);
    !other.is_empty() && (title.contains(&other) || other.contains(&title))
}

fn parse_date_time(text: &str) -> Option<civil::DateTime> {
    civil::DateTime::strptime("%Y%m%dT%H%M%S", text.trim_end_matches(['Z', 'z'])).ok()
}

/// Returns the time zone of a time value in `line`.
fn resolve_time_zone(line: &ContentLine, text: &str, clocks: &CalendarTimeZones) -> Result<TimeZone, String> {
    let named = line.parameters.iter().find(|(name, _value)| name == "TZID").map(|(_name, value)| value);
    match named {
        _any if text.ends_with(['Z', 'z']) => Ok(TimeZone::UTC),
        None => Ok(clocks.venue.clone()),
        Some(name) => time_zones::resolve_name(name, clocks.own.get(name)).ok_or_else(|| {
            format!("TZID {} is not an IANA time zone such as America/New_York", QuotedText(name))
        }),
    }
}

/// Converts a time value in `line` to Unix milliseconds.
fn to_unix_ms(line: &ContentLine, text: &str, clocks: &CalendarTimeZones) -> Result<u64, String> {
    let time = parse_date_time(text).ok_or_else(|| match civil::Date::strptime("%Y%m%d", text) {
        Ok(_date) => format!("{text} is a date: a performance needs a time of day"),
        Err(_) => format!("{} is not a valid time: use the format 20261205T193000", QuotedText(text)),
    })?;
    let zone = resolve_time_zone(line, text, clocks)?;
    // In iCalendar, an ambiguous local time means its first occurrence.
    let there = zone.to_ambiguous_timestamp(time);
    if matches!(there.offset(), AmbiguousOffset::Fold { .. }) {
        let first = there.earlier().map_err(|error| error.to_string())?;
        return u64::try_from(first.as_millisecond())
            .map_err(|_negative| "must not be before 1970".to_owned());
    }
    validation::parse_instant(&time.to_string(), &zone)
}

/// Converts Unix milliseconds to the wall-clock time in `zone`.
pub fn local_time(at_ms: u64, zone: &TimeZone) -> civil::DateTime {
    let at = i64::try_from(at_ms).ok().and_then(|ms| jiff::Timestamp::from_millisecond(ms).ok());
    zone.to_datetime(at.unwrap_or(jiff::Timestamp::MAX))
}

/// Creates an empty calendar.
pub fn new_calendar(name: &str) -> Calendar {
    let mut calendar = Calendar::new();
    calendar.name(name);
    calendar
}

/// Converts a performance to a calendar entry.
pub fn to_calendar_entry(
    catalog: &CatalogIndex,
    event: &Event,
    performance: &Performance,
    front: &str,
) -> icalendar::Event {
    let starts_ms = performance.schedule.starts_at_ms;
    let ends_ms =
        performance_end_ms(event, performance).unwrap_or_else(|| performance.schedule.occupied_until_ms());
    let url = format!("{front}/performances/{}", performance.id);
    let venue = catalog.venue(performance.venue);
    // Calendar apps ignore an update unless its `SEQUENCE` is higher, and the entry also shows details of the
    // event and the venue. Versions start at 1.
    let parents = || std::iter::once(&event.stamp).chain(venue.map(|venue| &venue.stamp));
    let sequence =
        performance.stamp.version + parents().map(|stamp| stamp.version.saturating_sub(1)).sum::<u64>();
    let updated_ms = parents().map(|stamp| stamp.updated_ms).fold(performance.stamp.updated_ms, u64::max);
    let mut entry = icalendar::Event::new();
    entry
        .uid(&performance.id.to_string())
        .timestamp(utc_from_ms(updated_ms))
        .summary(&event.facts.title)
        .starts(utc_from_ms(starts_ms))
        .ends(utc_from_ms(ends_ms))
        .sequence(u32::try_from(sequence).unwrap_or(u32::MAX))
        .url(&url)
        .status(match performance.status {
            PerformanceStatus::Scheduled => EventStatus::Confirmed,
            PerformanceStatus::Cancelled => EventStatus::Cancelled,
        });
    if !event.facts.description.is_empty() {
        entry.description(&event.facts.description);
    }
    if let Some(venue) = venue {
        entry.location(&format!("{}, {}", venue.facts.name, format_street_address(&venue.facts)));
    }
    entry.done()
}

/// Formats a venue's street address on one line.
pub fn format_street_address(facts: &VenueDetails) -> String {
    let parts = [&facts.address, &facts.city, &facts.region, &facts.zip];
    let parts: Vec<&str> = parts.into_iter().map(String::as_str).filter(|part| !part.is_empty()).collect();
    parts.join(", ")
}

fn utc_from_ms(ms: u64) -> DateTime<Utc> {
    let at = i64::try_from(ms).ok().and_then(DateTime::from_timestamp_millis);
    at.unwrap_or(DateTime::<Utc>::MAX_UTC)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::import::builder::format_local_time;

    fn local_start(line: &ContentLine, text: &str, clocks: &CalendarTimeZones) -> Result<String, String> {
        Ok(format_local_time(to_unix_ms(line, text, clocks)?, &clocks.venue))
    }

    #[test]
    fn ambiguous_local_time_means_first_occurrence() {
        let berlin = TimeZone::get("Europe/Berlin").unwrap();
        let clocks = CalendarTimeZones { venue: berlin.clone(), own: BTreeMap::new() };
        let start = |line: &str| {
            let line = parse_line(1, line, usize::MAX).unwrap();
            local_start(&line, &line.value, &clocks)
        };
        for line in [
            "DTSTART:20261025T023000",
            "DTSTART;TZID=Europe/Berlin:20261025T023000",
            "DTSTART:20261025T003000Z",
        ] {
            assert_eq!(
                validation::parse_instant(&start(line).unwrap(), &berlin),
                Ok(1_792_888_200_000),
                "{line}"
            );
        }
        let skipped = start("DTSTART;TZID=Europe/Berlin:20270328T023000").unwrap_err();
        assert!(skipped.contains("the clocks go forward"), "{skipped}");
    }

    #[test]
    fn parses_folded_lines_and_quoted_parameters() {
        let lines = parse_lines(
            "BEGIN:VCALENDAR\r\nDTSTART;TZID=\"America/New:York\";X=1:2026\r\n 1205\r\n\r\nend:vcalendar",
            usize::MAX,
        )
        .unwrap();
        let reported: Vec<_> =
            lines.iter().map(|line| (line.number, line.name.as_str(), line.value.as_str())).collect();
        assert_eq!(
            reported,
            [(1, "BEGIN", "VCALENDAR"), (2, "DTSTART", "20261205"), (5, "END", "vcalendar")]
        );
        assert_eq!(lines[1].parameters[0], ("TZID".to_owned(), "America/New:York".to_owned()));
    }

    #[test]
    fn start_is_utc_zoned_or_venue_local() {
        let angeles = TimeZone::get("America/Los_Angeles").unwrap();
        let clocks = CalendarTimeZones { venue: angeles, own: BTreeMap::new() };
        let start = |text: &str| {
            let line = parse_line(1, text, usize::MAX).unwrap();
            local_start(&line, &line.value, &clocks)
        };
        assert_eq!(start("DTSTART:20261205T193000"), Ok("2026-12-05T19:30".to_owned()));
        assert_eq!(start("DTSTART:20261206T033000Z"), Ok("2026-12-05T19:30".to_owned()));
        assert_eq!(start("DTSTART:20261101T013000"), Ok("2026-11-01T01:30:00-07:00".to_owned()));
        assert_eq!(start("DTSTART;TZID=America/New_York:20261205T223000"), Ok("2026-12-05T19:30".to_owned()));
        let wrong = |text: &str| start(text).unwrap_err();
        assert!(wrong("DTSTART;VALUE=DATE:20261205").contains("needs a time of day"));
        assert!(wrong("DTSTART;TZID=Eastern Time:20261205T223000").contains("not an IANA time zone"));
        assert!(wrong("DTSTART;TZID=America/New_York:20270314T023000").contains("clocks go forward"));
        assert!(wrong("DTSTART:tomorrow").contains("is not a valid time"));
    }
}
