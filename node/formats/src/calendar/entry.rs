//! Turns calendar entries into performances.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use jiff::civil::{Date, DateTime, Time};
use jiff::tz::TimeZone;
use marquee_ledger::PerformanceId;
use marquee_state::quoted::QuotedText;

use super::recurrence::{self, OCCURRENCES_MAX};
use super::series::{self, Occurrence};
use super::{
    CalendarContext, ContentLine, KEY_CHARS_MAX, is_same_title, is_similar_title, local_time,
    parse_date_time, position, resolve_time_zone, to_unix_ms,
};
use crate::datetime::format_long;
use crate::import::builder::{ImportBuilder, PERFORMANCES_MAX, ParsedPerformance, format_local_time};
use crate::sale_status::SkipReason;

/// A `VEVENT` with its lines.
pub(super) struct CalendarEntry<'l> {
    pub(super) start: usize,
    pub(super) lines: Vec<&'l ContentLine>,
}

/// An error message and the line that caused it.
type LineError<'l> = (&'l ContentLine, String);

/// Adds the performances of all entries.
pub(super) fn import(
    entries: &[CalendarEntry<'_>],
    context: &CalendarContext,
    intake: &mut ImportBuilder<'_>,
) {
    let mut reader = EntryReader {
        context,
        title: intake.event_facts(context.event).title.clone(),
        series_starts: BTreeMap::new(),
        overridden: BTreeSet::new(),
        ranges: BTreeMap::new(),
        noted_titles: BTreeSet::new(),
        occurrences: Vec::new(),
        excluded: Vec::new(),
    };
    for entry in entries {
        match entry.property("RECURRENCE-ID") {
            None => reader.series_starts.extend(entry.property("DTSTART").map(|start| (entry.uid(), start))),
            Some(line) => {
                let Ok(at_ms) = to_unix_ms(line, &line.value, &context.clocks) else { continue };
                reader.overridden.insert((entry.uid(), at_ms));
                let mut parameters = line.parameters.iter();
                if parameters
                    .any(|(name, value)| name == "RANGE" && value.eq_ignore_ascii_case("THISANDFUTURE"))
                {
                    reader.ranges.insert((entry.uid(), at_ms), entry);
                }
            }
        }
    }
    for entry in entries {
        if let Err((line, words)) = reader.read(entry, intake) {
            intake.add_error(&position(line.number, &line.name), words);
        }
        // Resolving each date's terms takes most of the time, so check the count first.
        if let Some(excess) = reader.occurrences.get(intake.performances_max()) {
            let detail = intake.too_many_performances();
            intake.add_error(&position(excess.line, ""), detail);
            return;
        }
        if intake.should_stop() {
            break;
        }
    }
    reader.add_performances(intake);
}

struct EntryReader<'e> {
    context: &'e CalendarContext,
    /// The event's title.
    title: String,
    /// The `DTSTART` of each series, by `UID`.
    series_starts: BTreeMap<&'e str, &'e ContentLine>,
    /// `UID` and original start of each occurrence that has its own entry.
    overridden: BTreeSet<(&'e str, u64)>,
    /// The overriding entries that also apply to all later occurrences.
    ranges: BTreeMap<(&'e str, u64), &'e CalendarEntry<'e>>,
    noted_titles: BTreeSet<&'e str>,
    /// Upcoming dates that the file schedules.
    occurrences: Vec<Occurrence>,
    /// Upcoming dates that the file excludes or marks as not on sale.
    excluded: Vec<Occurrence>,
}

impl<'e> EntryReader<'e> {
    fn read(
        &mut self,
        entry: &'e CalendarEntry<'e>,
        intake: &mut ImportBuilder<'_>,
    ) -> Result<(), LineError<'e>> {
        let clocks = &self.context.clocks;
        let summary = entry.summary();
        if self.is_other_event(entry) {
            let words = format!("{} is a different event and was skipped", QuotedText(summary));
            intake.add_note(&position(entry.start, "SUMMARY"), words);
            return Ok(());
        }
        if let Some(why) = self.skip_reason(entry) {
            let start = entry.property("RECURRENCE-ID").or_else(|| entry.property("DTSTART"));
            let at_ms = start.and_then(|line| to_unix_ms(line, &line.value, clocks).ok());
            let date = self.single_occurrence(entry, entry.start, at_ms.unwrap_or(0));
            let mut keys = date.key.iter().chain(&date.literal_key);
            let on_sale = keys.find_map(|key| intake.find_scheduled_performance(key));
            intake.add_note(&position(entry.start, "STATUS"), why.skip_message(summary, on_sale));
            self.excluded.push(date);
            return Ok(());
        }
        let Some(start) = entry.property("DTSTART") else {
            intake.add_error(&position(entry.start, "DTSTART"), "the entry has no start time");
            return Ok(());
        };
        let today = local_time(intake.now_ms(), &clocks.venue).date();
        if entry.is_past_all_day(start, today) {
            intake.count_past_performance();
            return Ok(());
        }
        let before = self.occurrences.len();
        let is_recurring = entry.property("RRULE").or_else(|| entry.property("RDATE")).is_some();
        match parse_date_time(&start.value).filter(|_first| is_recurring) {
            Some(first) => self.read_series(entry, start, first, intake)?,
            None => {
                let at_ms = to_unix_ms(start, &start.value, clocks).map_err(|words| (start, words))?;
                let date = self.single_occurrence(entry, start.number, at_ms);
                self.schedule(date, intake);
            }
        }
        if self.occurrences.len() > before
            && !summary.is_empty()
            && !is_same_title(&self.title, summary)
            && self.noted_titles.insert(summary)
        {
            let words =
                format!("{} is imported as the event {}", QuotedText(summary), QuotedText(&self.title));
            intake.add_note(&position(entry.start, "SUMMARY"), words);
        }
        Ok(())
    }

    fn read_series(
        &mut self,
        entry: &'e CalendarEntry<'e>,
        start: &'e ContentLine,
        first: DateTime,
        intake: &mut ImportBuilder<'_>,
    ) -> Result<(), LineError<'e>> {
        let clocks = &self.context.clocks;
        let uid = entry.uid();
        let zone = resolve_time_zone(start, &start.value, clocks).map_err(|words| (start, words))?;
        let to_ms = |date: DateTime| to_unix_ms(start, &format_like(start, date), clocks);
        let mut instants = BTreeSet::new();
        let mut days = BTreeSet::new();
        for (line, text) in entry.values("EXDATE") {
            match (to_unix_ms(line, text, clocks), Date::strptime("%Y%m%d", text)) {
                (Ok(at_ms), _) => _ = instants.insert(at_ms),
                (Err(_), Ok(day)) => _ = days.insert(day),
                (Err(words), Err(_)) => {
                    intake.add_note(&position(line.number, "EXDATE"), format!("ignored: {words}"))
                }
            }
        }
        for date in self.expand(entry, start, first, &zone, intake)? {
            if intake.should_stop() {
                break;
            }
            let written = format_like(start, date);
            let key = occurrence_key(uid, Some(&written));
            let original_ms = match to_ms(date) {
                Ok(at_ms) => at_ms,
                Err(_nonexistent) if days.contains(&date.date()) => continue,
                Err(words) => return Err((start, words)),
            };
            if !uid.is_empty() && self.overridden.contains(&(uid, original_ms)) {
                continue;
            }
            let range = self.ranges.range((uid, 0)..(uid, original_ms)).next_back();
            let range = range.map(|(&(_uid, from_ms), &range)| (from_ms, range));
            let mut at_ms = original_ms;
            if let Some((from_ms, range)) = range
                && let Some(line) = range.property("DTSTART")
                && let Ok(moved_ms) = to_unix_ms(line, &line.value, clocks)
            {
                let moved = shift(date, local_time(from_ms, &zone), local_time(moved_ms, &zone));
                at_ms = to_ms(moved.unwrap_or(date)).map_err(|words| (line, words))?;
            }
            let is_excluded = instants.contains(&original_ms)
                || days.contains(&date.date())
                || range.is_some_and(|(_ms, range)| {
                    self.is_other_event(range) || self.skip_reason(range).is_some()
                });
            // Each date stores the `UID`. A longer one is in no key, so the rest of it is never compared.
            let series = uid.chars().take(KEY_CHARS_MAX + 1).collect();
            let date = Occurrence { line: start.number, uid: series, key, literal_key: None, at_ms };
            if !is_excluded {
                self.schedule(date, intake);
            } else if at_ms > intake.now_ms() && self.excluded.len() < PERFORMANCES_MAX {
                if let Some(known) =
                    date.key.as_deref().and_then(|key| intake.find_scheduled_performance(key))
                {
                    let words = format!(
                        "{} does not take place on {written} but is still on sale as {known}: cancel it on its \
                         page to refund all buyers",
                        QuotedText(entry.summary())
                    );
                    intake.add_note(&position(entry.start, "EXDATE"), words);
                }
                intake.charge(&date);
                self.excluded.push(date);
            }
        }
        Ok(())
    }

    /// Returns the dates of `RRULE` and `RDATE` in the time zone of `DTSTART`.
    fn expand(
        &self,
        entry: &'e CalendarEntry<'e>,
        start: &ContentLine,
        first: DateTime,
        zone: &TimeZone,
        intake: &mut ImportBuilder<'_>,
    ) -> Result<BTreeSet<DateTime>, LineError<'e>> {
        let clocks = &self.context.clocks;
        let mut dates = BTreeSet::from([first]);
        if let Some(rule) = entry.property("RRULE") {
            // `UNTIL` is either a date-time or a date in the entry's time zone.
            let is_until = |date: DateTime, until: &str| match to_unix_ms(start, until, clocks) {
                Ok(until_ms) => date <= local_time(until_ms, zone),
                Err(_date) => date.strftime("%Y%m%d").to_string().as_str() <= until,
            };
            let today = local_time(intake.now_ms(), zone).date();
            let expansion = recurrence::expand_rule(&rule.value, first, today, true, &is_until)
                .map_err(|words| (rule, words))?;
            if let Some(words) = expansion.horizon_note() {
                intake.add_note(&position(rule.number, "RRULE"), words);
            }
            dates.extend(expansion.dates);
        }
        let more_rules = entry.lines.iter().filter(|line| line.name == "RRULE").skip(1);
        for line in more_rules.chain(entry.lines.iter().filter(|line| line.name == "EXRULE")) {
            let words = "this rule is ignored: only an entry's first RRULE is supported";
            intake.add_note(&position(line.number, &line.name), words);
        }
        for (line, text) in entry.values("RDATE") {
            // A period consists of a start, a slash and an end.
            let at_ms = to_unix_ms(line, text.split('/').next().unwrap_or(text), clocks);
            dates.insert(local_time(at_ms.map_err(|words| (line, words))?, zone));
            if dates.len() > OCCURRENCES_MAX {
                return Err((line, format!("has more than {OCCURRENCES_MAX} dates: split the entry")));
            }
        }
        Ok(dates)
    }

    /// Returns the occurrence of an entry that does not recur. If it overrides a date of a series, it has that
    /// date's key, in whichever time zone `RECURRENCE-ID` is written.
    fn single_occurrence(&self, entry: &CalendarEntry<'_>, line: usize, at_ms: u64) -> Occurrence {
        let clocks = &self.context.clocks;
        let uid = entry.uid();
        let original = entry.property("RECURRENCE-ID");
        let literal_key = occurrence_key(uid, original.map(|line| line.value.as_str()));
        let key = original.and_then(|original| {
            let start = self.series_starts.get(uid)?;
            let zone = resolve_time_zone(start, &start.value, clocks).ok()?;
            let date = local_time(to_unix_ms(original, &original.value, clocks).ok()?, &zone);
            occurrence_key(uid, Some(&format_like(start, date)))
        });
        Occurrence { line, uid: uid.to_owned(), key: key.or_else(|| literal_key.clone()), literal_key, at_ms }
    }

    fn schedule(&mut self, date: Occurrence, intake: &mut ImportBuilder<'_>) {
        if date.at_ms > intake.now_ms() {
            self.occurrences.push(date);
        } else {
            intake.count_past_performance();
        }
    }

    fn add_performances(&self, intake: &mut ImportBuilder<'_>) {
        let CalendarContext { event, hall, terms, clocks, .. } = self.context;
        let stored = intake.stored_performances(*event, *hall);
        let used: BTreeSet<&str> = stored.iter().map(|old| old.key.as_str()).collect();
        let matches = series::match_occurrences(&self.occurrences, &self.excluded, &stored, &clocks.venue);
        for (date, found) in self.occurrences.iter().zip(matches) {
            // In an exported calendar, the `UID` is the id of a performance, which may be in any hall.
            let hall = date.uid.parse().ok().and_then(|id| intake.resolve_hall_of(id)).unwrap_or(*hall);
            let starts_at = format_local_time(date.at_ms, intake.time_zone(hall));
            let (id, key) = match (date.uid.parse::<PerformanceId>(), found) {
                (Ok(id), _) => (Some(id), None),
                (Err(_), None) => (None, date.key.as_deref().map(|key| series::unused_key(key, &used))),
                (Err(_), Some(found)) => {
                    let old = &stored[found.stored];
                    if found.is_guess {
                        let from = format_long(&format_local_time(old.at_ms, &clocks.venue));
                        let to = format_long(&starts_at);
                        let words =
                            format!("the series no longer includes {from}; assuming that it moved to {to}");
                        intake.add_note(&position(date.line, "DTSTART"), words);
                        intake.mark_inferred_move(old.id);
                    }
                    (Some(old.id), Some(old.key.clone()))
                }
            };
            let wanted =
                ParsedPerformance { id, key, event: *event, hall, starts_at, ..ParsedPerformance::default() };
            for fault in intake.add_patch(wanted, Arc::clone(terms)).err().unwrap_or_default() {
                let field = match fault.pointer.as_str() {
                    "/starts_at" | "/key" => "DTSTART",
                    "/id" => "UID",
                    terms => terms,
                };
                intake.add_error(&position(date.line, field), fault.detail);
            }
        }
    }

    fn is_other_event(&self, entry: &CalendarEntry<'_>) -> bool {
        let Some(is_match) = self.context.title_filter else { return false };
        match self.title_marker(entry) {
            Some(_marker) => !is_similar_title(&self.title, entry.summary()),
            None => !is_match(&self.title, entry.summary()),
        }
    }

    fn skip_reason(&self, entry: &CalendarEntry<'_>) -> Option<SkipReason> {
        let status = entry.property("STATUS").and_then(|line| SkipReason::from_status(&line.value));
        status.or_else(|| self.title_marker(entry))
    }

    /// Returns the status word in an entry's title. iCalendar has no status for a postponed entry.
    fn title_marker(&self, entry: &CalendarEntry<'_>) -> Option<SkipReason> {
        SkipReason::find_in_title(entry.summary())
            .filter(|_why| SkipReason::find_in_title(&self.title).is_none())
    }
}

impl<'l> CalendarEntry<'l> {
    fn property(&self, name: &str) -> Option<&'l ContentLine> {
        self.lines.iter().find(|line| line.name == name).copied()
    }

    /// Returns the comma-separated values of all lines with this name.
    fn values(&self, name: &'static str) -> impl Iterator<Item = (&'l ContentLine, &'l str)> {
        let lines = self.lines.iter().copied().filter(move |line| line.name == name);
        let values = lines.flat_map(|line| line.value.split(',').map(move |text| (line, text)));
        values.filter(|(_line, text)| !text.is_empty())
    }

    /// Returns the `UID`, or an empty string if it is missing.
    fn uid(&self) -> &'l str {
        self.property("UID").map_or("", |line| line.value.as_str())
    }

    fn summary(&self) -> &'l str {
        self.property("SUMMARY").map_or("", |line| line.value.as_str())
    }

    /// Returns whether this is an all-day entry whose occurrences all began before `today`.
    fn is_past_all_day(&self, start: &ContentLine, today: Date) -> bool {
        let is_past = |text: &str| Date::strptime("%Y%m%d", text).is_ok_and(|day| day < today);
        let Ok(first) = Date::strptime("%Y%m%d", &start.value) else { return false };
        let is_until = |date: DateTime, until: &str| date.strftime("%Y%m%d").to_string().as_str() <= until;
        let has_ended = |rule: &ContentLine| {
            recurrence::expand_rule(&rule.value, first.to_datetime(Time::midnight()), today, true, &is_until)
                .is_ok_and(|expansion| expansion.dates.iter().all(|date| date.date() < today))
        };
        first < today
            && self.values("RDATE").all(|(_line, text)| is_past(text))
            && self.property("RRULE").is_none_or(has_ended)
    }
}

/// Returns a performance key: the `UID`, followed by the original start if the entry is part of a series.
fn occurrence_key(uid: &str, date: Option<&str>) -> Option<String> {
    let key = date.map_or_else(|| uid.to_owned(), |date| format!("{uid}/{date}"));
    (!uid.is_empty() && key.chars().count() <= KEY_CHARS_MAX).then_some(key)
}

/// Formats a time in the same way as the value of `start`.
fn format_like(start: &ContentLine, date: DateTime) -> String {
    format!("{}{}", date.strftime("%Y%m%dT%H%M%S"), if start.value.ends_with(['Z', 'z']) { "Z" } else { "" })
}

/// Moves `date` by the wall-clock difference between `from` and `to`.
fn shift(date: DateTime, from: DateTime, to: DateTime) -> Option<DateTime> {
    let ms = |date: DateTime| TimeZone::UTC.to_timestamp(date).ok().map(|at| at.as_millisecond());
    Some(local_time(u64::try_from(ms(date)? + ms(to)? - ms(from)?).ok()?, &TimeZone::UTC))
}
