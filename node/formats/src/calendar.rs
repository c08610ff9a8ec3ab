//! Import and export of performances as iCalendar (RFC 5545).
//!
//! On import, each `VEVENT` becomes a performance of one event in one hall. `DTSTART` is in UTC (with `Z`),
//! in the time zone of its `TZID` (common non-IANA names are accepted), or otherwise in the venue's time
//! zone. Entries are identified by `UID`, so importing one with a new time reschedules its performance.
//!
//! Cancelled entries are skipped with a note. If some entries have the event's title, entries with other
//! titles are skipped in the same way. A recurring entry must have an end, and yields one performance per
//! occurrence (`repeats`). An occurrence that has its own entry uses that entry instead.

mod repeats;
mod zone;

use std::collections::{BTreeMap, BTreeSet};

use chrono::{DateTime, Utc};
use icalendar::{Calendar, Component, EventLike, EventStatus};
use jiff::civil;
use jiff::tz::{AmbiguousOffset, TimeZone};
use marquee_ledger::terms::PerformanceStatus;
use marquee_search::fold::fold;
use marquee_state::catalog::checks;
use marquee_state::catalog::copy::CatalogIndex;
use marquee_state::catalog::entity::{Event, Performance, VenueFacts};
use marquee_state::quoted::Quoted;

use crate::forms::TermsForm;
use crate::import::intake::{Intake, Reader, Spot, Wanted, local};
use crate::import::{Checked, Mistake};
use crate::status::NotSold;
use crate::zones;

/// Maximum length of a performance key, in characters.
const KEY_CHARS_MAX: usize = 200;
/// Default duration of an event, in minutes.
const DURATION_MIN: u32 = 120;

/// Import parameters that an iCalendar file does not contain.
#[derive(Debug, Clone, Default)]
pub struct Given {
    /// Key or id of the event.
    pub event: String,
    /// Key or id of the hall.
    pub hall: String,
    /// Sale terms. Defaults to the terms of the event's last performance in the hall.
    pub terms: Option<TermsForm>,
}

/// An unfolded iCalendar content line.
#[derive(Debug)]
struct Line {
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
pub fn read(text: &str, file: &str, given: &Given, reader: Reader<'_>) -> Result<Checked, Vec<Mistake>> {
    let mut intake = Intake::new(reader, file);
    let spot = |line: usize, field: &str| Spot { line, column: 1, field: field.to_owned() };
    let event = intake.event(&given.event);
    let hall = intake.hall(&given.hall);
    let (event, hall) = match (event, hall) {
        (Ok(event), Ok(hall)) => (event, hall),
        (event, hall) => {
            let words = [event.err(), hall.err()];
            words.into_iter().flatten().for_each(|words| intake.mistake(&spot(1, ""), words));
            return intake.finish();
        }
    };
    let Some(terms) = given.terms.clone().or_else(|| intake.usual_terms(event, hall)) else {
        intake.mistake(&spot(1, ""), "calendar files contain no prices: specify a currency and prices");
        return intake.finish();
    };
    let lines = lines(text);
    if !lines.first().is_some_and(|line| line.name == "BEGIN" && line.value.eq_ignore_ascii_case("VCALENDAR"))
    {
        intake.mistake(&spot(1, ""), "this is not an iCalendar file: it must begin with BEGIN:VCALENDAR");
        return intake.finish();
    }
    let titles: Vec<&str> =
        lines.iter().filter(|line| line.name == "SUMMARY").map(|line| &*line.value).collect();
    let title = intake.facts(event).title.clone();
    // Choose how entry titles are matched against the event's title. A venue's full calendar also lists other
    // shows, whose titles may contain this one. So match exactly if any entry matches exactly, and by
    // substring otherwise.
    let is_it: fn(&str, &str) -> bool = match titles.iter().any(|other| is_same(&title, other)) {
        true => is_same,
        false => is_alike,
    };
    let others: BTreeSet<String> = titles.iter().map(|other| fold(other)).collect();
    let title = match titles.iter().any(|other| is_it(&title, other)) {
        true => Some(title),
        false if others.len() > 1 => {
            let words = format!(
                "no entry has the title {}: specify the event that these entries belong to",
                Quoted(&title)
            );
            intake.mistake(&spot(1, "SUMMARY"), words);
            return intake.finish();
        }
        false => {
            if let Some(other) = titles.first() {
                let words = format!("{} is imported as the event {}", Quoted(other), Quoted(&title));
                intake.note(&spot(1, "SUMMARY"), words);
            }
            None
        }
    };
    let entries = entries(&lines);
    if entries.is_empty() {
        intake.mistake(&spot(1, ""), "the calendar has no entry (VEVENT)");
    }
    let clocks = Clocks { venue: intake.zone(hall).clone(), own: zone::defined(&lines) };
    let apart = entries.iter().filter_map(|entry| entry.replaced(&clocks)).collect();
    let programme = Programme { event, title, is_it, hall, terms, clocks, apart };
    entries.iter().for_each(|entry| entry.read(&programme, &mut intake));
    intake.finish()
}

fn entries(lines: &[Line]) -> Vec<Entry<'_>> {
    let mut entries = Vec::new();
    let mut open: Vec<&Line> = Vec::new();
    let mut start = 0;
    for line in lines {
        match (line.name.as_str(), line.value.to_ascii_uppercase().as_str()) {
            ("BEGIN", "VEVENT") => (start, open) = (line.number, Vec::new()),
            ("END", "VEVENT") if start > 0 => {
                entries.push(Entry { start, lines: std::mem::take(&mut open) });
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

fn lines(text: &str) -> Vec<Line> {
    let mut whole: Vec<(usize, String)> = Vec::new();
    for (nth, line) in text.trim_start_matches('\u{feff}').lines().enumerate() {
        match (line.strip_prefix([' ', '\t']), whole.last_mut()) {
            (Some(rest), Some((_number, before))) => before.push_str(rest),
            _begins => whole.push((nth + 1, line.to_owned())),
        }
    }
    whole.into_iter().filter_map(|(number, line)| parse(number, &line)).collect()
}

/// Parses `NAME;PARAMETER="value":value`. Returns `None` for a line without a colon, such as an empty one.
fn parse(number: usize, line: &str) -> Option<Line> {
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
        Some((name.to_ascii_uppercase(), value.trim_matches('"').to_owned()))
    });
    Some(Line { number, name, parameters: parameters.collect(), value: value[1..].trim().to_owned() })
}

/// Context shared by all entries: event, hall, sale terms and time zones.
struct Programme {
    event: usize,
    /// The event's title, if entries are filtered by title.
    title: Option<String>,
    /// Compares the event's title with an entry's title.
    is_it: fn(&str, &str) -> bool,
    hall: usize,
    terms: TermsForm,
    clocks: Clocks,
    /// `UID` and timestamp of each occurrence that is overridden by its own entry.
    apart: BTreeSet<(String, u64)>,
}

/// Included and excluded occurrences of a recurring entry.
type Dates = (Vec<String>, Vec<String>);

/// Time zones used to interpret the calendar's times.
struct Clocks {
    venue: TimeZone,
    /// Time zones that the file defines in `VTIMEZONE` components.
    own: BTreeMap<String, TimeZone>,
}

/// A `VEVENT` with its lines.
struct Entry<'l> {
    start: usize,
    lines: Vec<&'l Line>,
}

impl Entry<'_> {
    fn read(&self, programme: &Programme, intake: &mut Intake<'_>) {
        let spot = |line: usize, field: &str| Spot { line, column: 1, field: field.to_owned() };
        let summary = self.line("SUMMARY").map_or("", |line| &*line.value);
        let title = Quoted(summary);
        // iCalendar has no "postponed" status, so look for a status word in the entry's title.
        let own = &intake.facts(programme.event).title;
        let marked = NotSold::in_title(summary).filter(|_why| NotSold::in_title(own).is_none());
        let is_it = if marked.is_some() { is_alike } else { programme.is_it };
        if programme.title.as_ref().is_some_and(|title| !is_it(title, summary)) {
            return intake
                .note(&spot(self.start, "SUMMARY"), format!("{title} is a different event and was skipped"));
        }
        let key = self.key();
        if let Some(why) = self.line("STATUS").and_then(|line| NotSold::of(&line.value)).or(marked) {
            let words = why.note(summary, key.as_deref().and_then(|key| intake.on_sale(key)));
            return intake.note(&spot(self.start, "STATUS"), words);
        }
        let Some(line) = self.line("DTSTART") else {
            return intake.mistake(&spot(self.start, "DTSTART"), "the entry has no start time");
        };
        let clocks = &programme.clocks;
        let starts = match self.dates(line, clocks) {
            Ok(None) => start_of(line, &line.value, clocks).map(|starts_at| vec![(starts_at, key)]),
            Ok(Some((dates, left_out))) => {
                let on_sale = |date: &String| {
                    let known = self.key_of(Some(date)).and_then(|key| intake.on_sale(&key))?;
                    Some(format!(
                        "{title} does not take place on {date} but is still on sale as {known}: cancel \
                         it on its page to refund all buyers"
                    ))
                };
                let told: Vec<String> = left_out.iter().filter_map(on_sale).collect();
                told.into_iter().for_each(|words| intake.note(&spot(self.start, "EXDATE"), words));
                dates
                    .iter()
                    .filter(|date| !self.is_apart(line, date, programme))
                    .map(|date| Ok((start_of(line, date, clocks)?, self.key_of(Some(date.as_str())))))
                    .collect()
            }
            Err((line, words)) => return intake.mistake(&spot(line.number, &line.name), words),
        };
        let starts = match starts {
            Ok(starts) => starts,
            Err(words) => return intake.mistake(&spot(line.number, "DTSTART"), words),
        };
        let id = self.line("UID").and_then(|line| line.value.parse().ok());
        for (starts_at, key) in starts {
            let Programme { event, hall, terms, .. } = programme;
            let key = key.filter(|_key| id.is_none());
            let (event, hall, terms) = (*event, *hall, terms.clone());
            let wanted = Wanted { id, key, event, hall, starts_at, terms, ..Wanted::default() };
            for fault in intake.performance(wanted).err().unwrap_or_default() {
                let field = match fault.pointer.as_str() {
                    "/starts_at" | "/key" => "DTSTART".to_owned(),
                    "/id" => "UID".to_owned(),
                    _terms => fault.pointer,
                };
                intake.mistake(&spot(line.number, &field), fault.detail);
            }
        }
    }

    /// Returns the included and excluded occurrences in the format of `DTSTART`, or `None` if the entry does
    /// not recur.
    fn dates(&self, start: &Line, clocks: &Clocks) -> Result<Option<Dates>, (&Line, String)> {
        let rule = self.line("RRULE");
        let Some(first) = rule.or_else(|| self.line("RDATE")) else { return Ok(None) };
        let at_of = |line: &Line, text: &str| at(line, text, clocks).ok();
        let is_utc = start.value.ends_with(['Z', 'z']);
        let Some(begin) = time_of(&start.value) else { return Ok(None) };
        let written = |date: civil::DateTime| {
            format!("{}{}", date.strftime("%Y%m%dT%H%M%S"), if is_utc { "Z" } else { "" })
        };
        let mut dates = match rule {
            Some(rule) => {
                // `UNTIL` is either a date-time or a date in the entry's time zone.
                let is_until = |date: civil::DateTime, until: &str| match time_of(until) {
                    Some(_time) => at_of(start, &written(date)) <= at_of(start, until),
                    None => date.strftime("%Y%m%d").to_string().as_str() <= until,
                };
                let dates = repeats::dates(&rule.value, begin, is_until).map_err(|words| (rule, words))?;
                dates.into_iter().map(written).collect()
            }
            None => vec![start.value.clone()],
        };
        for line in self.lines.iter().filter(|line| line.name == "RDATE") {
            for more in line.value.split(',') {
                let Some(at_ms) = at_of(line, more) else {
                    return Err((
                        *line,
                        format!("{} is not a valid time: use the format 20261205T193000", Quoted(more)),
                    ));
                };
                if dates.len() < repeats::DATES_MAX
                    && !dates.iter().any(|date| at_of(start, date) == Some(at_ms))
                {
                    // Convert to the entry's time zone, like the other occurrences.
                    let zone = clock(start, &start.value, clocks).map_err(|words| (first, words))?;
                    let ms = i64::try_from(at_ms).unwrap_or(i64::MAX);
                    let stamp = jiff::Timestamp::from_millisecond(ms).unwrap_or(jiff::Timestamp::MAX);
                    dates.push(written(zone.to_datetime(stamp)));
                }
            }
        }
        let exceptions = self.lines.iter().filter(|line| line.name == "EXDATE");
        let exceptions = exceptions.flat_map(|line| line.value.split(',').map(move |but| (line, but)));
        let (mut instants, mut days) = (BTreeSet::new(), Vec::new());
        for (line, but) in exceptions.filter(|(_line, but)| !but.is_empty()) {
            match at_of(line, but) {
                Some(at_ms) => _ = instants.insert(at_ms),
                None => days.push(but),
            }
        }
        let is_left_out = |date: &String| {
            at_of(start, date).is_some_and(|at_ms| instants.contains(&at_ms))
                || days.iter().any(|day| date.starts_with(day))
        };
        let (left_out, dates) = dates.into_iter().partition(is_left_out);
        Ok(Some((dates, left_out)))
    }

    /// Returns whether an occurrence is overridden by its own entry.
    fn is_apart(&self, start: &Line, date: &str, programme: &Programme) -> bool {
        let uid = self.line("UID").map(|line| line.value.clone());
        let at_ms = at(start, date, &programme.clocks).ok();
        uid.zip(at_ms).is_some_and(|date| programme.apart.contains(&date))
    }

    /// Returns the `UID` and timestamp of the occurrence that this entry overrides.
    fn replaced(&self, clocks: &Clocks) -> Option<(String, u64)> {
        let line = self.line("RECURRENCE-ID")?;
        Some((self.line("UID")?.value.clone(), at(line, &line.value, clocks).ok()?))
    }

    /// Returns the performance key: the `UID`, followed by the `RECURRENCE-ID` if there is one.
    fn key(&self) -> Option<String> {
        self.key_of(self.line("RECURRENCE-ID").map(|line| line.value.as_str()))
    }

    fn key_of(&self, date: Option<&str>) -> Option<String> {
        let uid = self.line("UID").map(|line| line.value.trim()).filter(|uid| !uid.is_empty())?;
        let date = date.map_or_else(String::new, |date| format!("/{date}"));
        Some(format!("{uid}{date}")).filter(|key| key.chars().count() <= KEY_CHARS_MAX)
    }

    fn line(&self, name: &str) -> Option<&Line> {
        self.lines.iter().find(|line| line.name == name).copied()
    }
}

fn is_same(title: &str, other: &str) -> bool {
    fold(title) == fold(other)
}

/// Returns whether one title contains the other, ignoring case and accents.
fn is_alike(title: &str, other: &str) -> bool {
    let (title, other) = (fold(title), fold(other));
    !other.is_empty() && (title.contains(&other) || other.contains(&title))
}

fn time_of(text: &str) -> Option<civil::DateTime> {
    civil::DateTime::strptime("%Y%m%dT%H%M%S", text.trim_end_matches(['Z', 'z'])).ok()
}

/// Returns the time zone of a time value in `line`.
fn clock(line: &Line, text: &str, clocks: &Clocks) -> Result<TimeZone, String> {
    let named = line.parameters.iter().find(|(name, _value)| name == "TZID").map(|(_name, value)| value);
    match named {
        _any if text.ends_with(['Z', 'z']) => Ok(TimeZone::UTC),
        None => Ok(clocks.venue.clone()),
        Some(name) => zones::named(name, clocks.own.get(name)).ok_or_else(|| {
            format!("TZID {} is not an IANA time zone such as America/New_York", Quoted(name))
        }),
    }
}

/// Converts a time value in `line` to Unix milliseconds.
fn at(line: &Line, text: &str, clocks: &Clocks) -> Result<u64, String> {
    let time = time_of(text).ok_or_else(|| match civil::Date::strptime("%Y%m%d", text) {
        Ok(_date) => format!("{text} is a date: a performance needs a time of day"),
        Err(_) => format!("{} is not a valid time: use the format 20261205T193000", Quoted(text)),
    })?;
    let zone = clock(line, text, clocks)?;
    // In iCalendar, an ambiguous local time means its first occurrence.
    let there = zone.to_ambiguous_timestamp(time);
    if matches!(there.offset(), AmbiguousOffset::Fold { .. }) {
        let first = there.earlier().map_err(|error| error.to_string())?;
        return u64::try_from(first.as_millisecond())
            .map_err(|_negative| "must not be before 1970".to_owned());
    }
    checks::instant(&time.to_string(), &zone)
}

/// Returns an entry's start in the venue's local time, in the format that [`checks::instant`] parses.
fn start_of(line: &Line, text: &str, clocks: &Clocks) -> Result<String, String> {
    Ok(local(at(line, text, clocks)?, &clocks.venue))
}

/// Creates an empty calendar.
pub fn begin(name: &str) -> Calendar {
    let mut calendar = Calendar::new();
    calendar.name(name);
    calendar
}

/// Converts a performance to a calendar entry.
pub fn entry(
    catalog: &CatalogIndex,
    event: &Event,
    performance: &Performance,
    front: &str,
) -> icalendar::Event {
    let starts_ms = performance.schedule.starts_at_ms;
    let lasts_ms = u64::from(event.facts.duration_min.unwrap_or(DURATION_MIN)) * 60_000;
    let url = format!("{front}/performances/{}", performance.id);
    let mut entry = icalendar::Event::new();
    entry
        .uid(&performance.id.to_string())
        .timestamp(instant(performance.stamp.updated_ms))
        .summary(&event.facts.title)
        .starts(instant(starts_ms))
        .ends(instant(starts_ms + lasts_ms))
        .sequence(u32::try_from(performance.stamp.version).unwrap_or(u32::MAX))
        .url(&url)
        .status(match performance.status {
            PerformanceStatus::Scheduled => EventStatus::Confirmed,
            PerformanceStatus::Cancelled => EventStatus::Cancelled,
        });
    if !event.facts.description.is_empty() {
        entry.description(&event.facts.description);
    }
    if let Some(venue) = catalog.venue(performance.venue) {
        entry.location(&format!("{}, {}", venue.facts.name, address(&venue.facts)));
    }
    entry.done()
}

/// Formats a venue's street address on one line.
pub fn address(facts: &VenueFacts) -> String {
    let parts = [&facts.address, &facts.city, &facts.region, &facts.zip];
    let parts: Vec<&str> = parts.into_iter().map(String::as_str).filter(|part| !part.is_empty()).collect();
    parts.join(", ")
}

fn instant(ms: u64) -> DateTime<Utc> {
    let at = i64::try_from(ms).ok().and_then(DateTime::from_timestamp_millis);
    at.unwrap_or(DateTime::<Utc>::MAX_UTC)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ambiguous_local_time_means_first_occurrence() {
        let berlin = TimeZone::get("Europe/Berlin").unwrap();
        let clocks = Clocks { venue: berlin.clone(), own: BTreeMap::new() };
        let start = |line: &str| {
            let line = parse(1, line).unwrap();
            start_of(&line, &line.value, &clocks)
        };
        for line in [
            "DTSTART:20261025T023000",
            "DTSTART;TZID=Europe/Berlin:20261025T023000",
            "DTSTART:20261025T003000Z",
        ] {
            assert_eq!(checks::instant(&start(line).unwrap(), &berlin), Ok(1_792_888_200_000), "{line}");
        }
        let skipped = start("DTSTART;TZID=Europe/Berlin:20270328T023000").unwrap_err();
        assert!(skipped.contains("the clocks go forward"), "{skipped}");
    }

    #[test]
    fn parses_folded_lines_and_quoted_parameters() {
        let lines = lines(
            "BEGIN:VCALENDAR\r\nDTSTART;TZID=\"America/New:York\";X=1:2026\r\n 1205\r\n\r\nend:vcalendar",
        );
        let told: Vec<_> =
            lines.iter().map(|line| (line.number, line.name.as_str(), line.value.as_str())).collect();
        assert_eq!(told, [(1, "BEGIN", "VCALENDAR"), (2, "DTSTART", "20261205"), (5, "END", "vcalendar")]);
        assert_eq!(lines[1].parameters[0], ("TZID".to_owned(), "America/New:York".to_owned()));
    }

    #[test]
    fn start_is_utc_zoned_or_venue_local() {
        let angeles = TimeZone::get("America/Los_Angeles").unwrap();
        let clocks = Clocks { venue: angeles, own: BTreeMap::new() };
        let start = |text: &str| {
            let line = parse(1, text).unwrap();
            start_of(&line, &line.value, &clocks)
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
