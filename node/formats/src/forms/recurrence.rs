//! The input form for a series of performances: weekdays and times of day within a date range.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;

use jiff::civil::{Date, DateTime, Time, Weekday};
use jiff::tz::TimeZone;
use jiff::{SignedDuration, Timestamp};
use marquee_ledger::plural::counted;
use marquee_state::catalog::program_day;
use marquee_state::catalog::validation::{self, FieldFaults};

use crate::datetime::{self, ParseDateTimeError};

/// Maximum number of performances created at once.
pub(crate) const RECURRENCE_PERFORMANCES_MAX: usize = 5_000;
/// The shortest and the longest interval between the starts of a day, in minutes.
pub const INTERVAL_MINUTES: RangeInclusive<u32> = 5..=720;
/// Maximum length of a series, in days.
const DAYS_MAX: i32 = 5 * 366;
/// Maximum number of listed start times per day.
const TIMES_PER_DAY_MAX: usize = 24;
/// Maximum number of errors reported for nonexistent or ambiguous local times.
const REPORTED_ERRORS_MAX: usize = 5;
const DAY: SignedDuration = SignedDuration::from_hours(24);

/// A recurring schedule of performances.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct RecurrenceForm {
    /// The first day: `2026-12-01`.
    pub from: String,
    /// The last day.
    pub until: String,
    /// Weekdays, `mon` to `sun`.
    pub weekdays: Vec<String>,
    /// Start times in the venue's time zone, separated by commas or spaces: `15:00, 19:30`.
    pub times: String,
    /// Dates to exclude, separated by commas or spaces.
    pub except: String,
    /// Ranges to exclude, such as `2026-12-24 – 2026-12-26`. A form needs both fields, because a date picker cannot
    /// hold a range.
    pub except_ranges: String,
    /// Whether the days are [program days](program_day), so that a time after midnight is on the next calendar day.
    pub uses_program_day: bool,
}

/// Start time of one performance in the series.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct RecurrenceStart {
    /// Unix time in milliseconds.
    pub at_ms: u64,
    /// Local time at the venue.
    pub local: DateTime,
}

/// Weekdays with their form values, starting with Monday.
pub const WEEKDAYS: [(&str, Weekday); 7] = [
    ("mon", Weekday::Monday),
    ("tue", Weekday::Tuesday),
    ("wed", Weekday::Wednesday),
    ("thu", Weekday::Thursday),
    ("fri", Weekday::Friday),
    ("sat", Weekday::Saturday),
    ("sun", Weekday::Sunday),
];

impl RecurrenceForm {
    /// Returns all start times in order, adding errors to `faults`. A local time that is skipped or repeated
    /// by a daylight saving transition is an error: that date must be excluded.
    pub fn start_times(
        &self,
        zone: &TimeZone,
        now_ms: u64,
        faults: &mut FieldFaults,
    ) -> Option<Vec<RecurrenceStart>> {
        let days = self.expand_days(faults);
        let times = self.parse_times(faults);
        let starts = Self::combine(&days?, &times?, zone, faults)?;
        check_first_start(&starts, now_ms, faults);
        Some(starts)
    }

    /// Like [`start_times`](Self::start_times), with the [`interval_times`](Self::interval_times) instead of the listed
    /// ones. Omits the starts that have already passed today.
    pub fn start_times_every(
        &self,
        times: &[SignedDuration],
        zone: &TimeZone,
        now_ms: u64,
        faults: &mut FieldFaults,
    ) -> Option<Vec<RecurrenceStart>> {
        let days = self.expand_days(faults)?;
        let mut starts = Self::combine(&days, times, zone, faults)?;
        let now = to_local(now_ms, zone);
        let today = if self.uses_program_day { program_day::of(now) } else { now.date() };
        if days.first().is_some_and(|first| *first >= today)
            && starts.last().is_some_and(|last| last.at_ms > now_ms)
        {
            starts.retain(|start| start.at_ms > now_ms);
        }
        check_first_start(&starts, now_ms, faults);
        Some(starts)
    }

    /// Returns the times at a fixed interval from `first_time` to at most `last_time`, adding errors to `faults`. Each is
    /// the wall-clock time since the midnight of its day's date.
    pub fn interval_times(
        &self,
        first_time: &str,
        last_time: &str,
        every_minutes: u32,
        faults: &mut FieldFaults,
    ) -> Option<Vec<SignedDuration>> {
        let first = parse_time_field("/first_time", first_time, faults);
        let last = parse_time_field("/last_time", last_time, faults);
        if !INTERVAL_MINUTES.contains(&every_minutes) {
            let (least, most) = INTERVAL_MINUTES.into_inner();
            faults.add("/every_minutes", format!("must be between {least} and {most} minutes"));
            return None;
        }
        let mut first = self.since_midnight(first?);
        let last = self.since_midnight(last?);
        // An interval such as 5:00 to 9:00 or 5:00 to 1:00 begins in the morning of its day, not in the night after it.
        if first >= DAY && last < first {
            first -= DAY;
        }
        if last < first {
            faults.add("/last_time", "must not be before the first time");
            return None;
        }
        let step = SignedDuration::from_mins(every_minutes.into());
        let times = std::iter::successors(Some(first), |time| time.checked_add(step));
        Some(times.take_while(|time| *time <= last).collect())
    }

    fn since_midnight(&self, time: Time) -> SignedDuration {
        let elapsed = time.duration_since(Time::midnight());
        if self.uses_program_day && time.hour() < program_day::START_HOUR { elapsed + DAY } else { elapsed }
    }

    /// Adds an error for each excluded date or range that lies wholly outside the period, as after a mistyped year.
    /// API clients may send the same holidays for every period, so this is not part of the expansion.
    pub fn reject_exceptions_outside_period(&self, faults: &mut FieldFaults) {
        let [Ok(from), Ok(until)] = [&self.from, &self.until].map(|text| datetime::parse_date(text, None))
        else {
            return;
        };
        if until < from {
            return;
        }
        for (pointer, text) in self.exception_fields() {
            for range in datetime::parse_date_ranges(text).into_iter().flatten() {
                let (first, last) = range.into_inner();
                if last < from || first > until {
                    faults.add(pointer, format!("{first} is not between the first and the last day"));
                }
            }
        }
    }

    fn exception_fields(&self) -> [(&'static str, &str); 2] {
        [("/except", self.except.as_str()), ("/except_ranges", self.except_ranges.as_str())]
    }

    fn combine(
        days: &[Date],
        times: &[SignedDuration],
        zone: &TimeZone,
        faults: &mut FieldFaults,
    ) -> Option<Vec<RecurrenceStart>> {
        if days.is_empty() {
            faults.add("/weekdays", "none of these weekdays falls between the first and the last day");
            return None;
        }
        if days.len() * times.len() > RECURRENCE_PERFORMANCES_MAX {
            let count = days.len() * times.len();
            faults.add(
                "/until",
                format!(
                    "{} the limit of {RECURRENCE_PERFORMANCES_MAX}",
                    counted(count, "performance exceeds", "performances exceed")
                ),
            );
            return None;
        }
        let mut starts = Vec::with_capacity(days.len() * times.len());
        let mut skipped = 0;
        for (day, time) in days.iter().flat_map(|day| times.iter().map(move |time| (*day, *time))) {
            let local = day.to_datetime(Time::midnight()).saturating_add(time);
            match validation::parse_instant(&local.to_string(), zone) {
                Ok(at_ms) => starts.push(RecurrenceStart { at_ms, local }),
                Err(_wrong) if skipped == REPORTED_ERRORS_MAX => {}
                Err(_wrong) if time >= DAY && zone.to_ambiguous_timestamp(local).is_ambiguous() => {
                    skipped += 1;
                    faults.add(
                        "/times",
                        format!("the clocks change in the night after {day}: choose another time, or leave that day out"),
                    );
                }
                Err(wrong) => {
                    skipped += 1;
                    faults.add("/times", format!("{wrong}, or leave that day out"));
                }
            }
        }
        Some(starts)
    }

    fn expand_days(&self, faults: &mut FieldFaults) -> Option<Vec<Date>> {
        let from = parse_date_field("/from", &self.from, faults);
        let until = parse_date_field("/until", &self.until, faults);
        let weekdays: Vec<Weekday> =
            self.weekdays.iter().filter_map(|word| datetime::parse_weekday(word)).collect();
        if weekdays.is_empty() {
            faults.add("/weekdays", "choose at least one day of the week");
        }
        let mut exceptions: Vec<RangeInclusive<Date>> = Vec::new();
        for (pointer, text) in self.exception_fields() {
            let ranges = datetime::parse_date_ranges(text).into_iter();
            exceptions.extend(ranges.filter_map(|range| faults.ok_or_record(pointer, range)));
        }
        let from = from?;
        let until = until?;
        if until < from {
            faults.add("/until", "must not be before the first day");
            return None;
        }
        if from.until(until).map_or(DAYS_MAX, |span| span.get_days()) >= DAYS_MAX {
            faults.add("/until", "must be within five years of the first day");
            return None;
        }
        let days = from.series(jiff::Span::new().days(1)).take_while(|day| *day <= until);
        let mut days: Vec<Date> = days.filter(|day| weekdays.contains(&day.weekday())).collect();
        for range in exceptions {
            let start = days.partition_point(|day| day < range.start());
            let end = days.partition_point(|day| day <= range.end());
            days.drain(start..end);
        }
        Some(days)
    }

    fn parse_times(&self, faults: &mut FieldFaults) -> Option<Vec<SignedDuration>> {
        let read = datetime::parse_times(&self.times);
        let is_fit = read.iter().all(Result::is_ok);
        let times = read.into_iter().filter_map(|time| faults.ok_or_record("/times", time));
        let times: BTreeSet<SignedDuration> = times.map(|time| self.since_midnight(time)).collect();
        if is_fit && times.is_empty() {
            faults.add("/times", "write at least one time, such as 19:30");
        }
        if times.len() > TIMES_PER_DAY_MAX {
            faults.add("/times", format!("must be at most {TIMES_PER_DAY_MAX}"));
        }
        (is_fit && (1..=TIMES_PER_DAY_MAX).contains(&times.len())).then(|| times.into_iter().collect())
    }
}

/// Formats a timestamp as local time for an input field: `2026-12-05T19:30`.
#[must_use]
pub fn format_local_minute(at_ms: u64, zone: &TimeZone) -> String {
    to_local(at_ms, zone).strftime("%Y-%m-%dT%H:%M").to_string()
}

fn to_local(at_ms: u64, zone: &TimeZone) -> DateTime {
    let at = i64::try_from(at_ms).ok().and_then(|at| Timestamp::from_millisecond(at).ok());
    zone.to_datetime(at.unwrap_or(Timestamp::MAX))
}

fn check_first_start(starts: &[RecurrenceStart], now_ms: u64, faults: &mut FieldFaults) {
    if starts.first().is_some_and(|first| first.at_ms <= now_ms) {
        faults.add("/from", "the first performance would begin in the past");
    }
}

fn parse_time_field(pointer: &str, text: &str, faults: &mut FieldFaults) -> Option<Time> {
    if text.trim().is_empty() {
        return faults.ok_or_record(pointer, Err("must not be empty"));
    }
    faults.ok_or_record(pointer, datetime::parse_time(text))
}

fn parse_date_field(pointer: &str, text: &str, faults: &mut FieldFaults) -> Option<Date> {
    match datetime::parse_date(text, None) {
        Err(ParseDateTimeError::NoDay(_)) => {
            faults.ok_or_record(pointer, Err("must be a day such as 2026-12-01"))
        }
        read => faults.ok_or_record(pointer, read),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn recurrence_form(
        from: &str,
        until: &str,
        weekdays: &[&str],
        times: &str,
        except: &str,
    ) -> RecurrenceForm {
        RecurrenceForm {
            from: from.to_owned(),
            until: until.to_owned(),
            weekdays: weekdays.iter().map(|day| (*day).to_owned()).collect(),
            times: times.to_owned(),
            except: except.to_owned(),
            except_ranges: String::new(),
            uses_program_day: false,
        }
    }

    fn expand_recurrence(form: &RecurrenceForm, now_ms: u64) -> Result<Vec<String>, Vec<String>> {
        let mut faults = FieldFaults::default();
        let york = TimeZone::get("America/New_York").unwrap();
        let starts = form.start_times(&york, now_ms, &mut faults);
        match faults.finish() {
            Ok(()) => Ok(starts.unwrap().iter().map(|start| start.local.to_string()).collect()),
            Err(faults) => {
                Err(faults.into_iter().map(|fault| format!("{} {}", fault.pointer, fault.detail)).collect())
            }
        }
    }

    /// Returns each start's day and time, or the field of the first error.
    fn expand_interval(form: &RecurrenceForm, first: &str, last: &str, minutes: u32, now: &str) -> String {
        let now_ms = validation::parse_instant(now, &TimeZone::UTC).unwrap();
        let mut faults = FieldFaults::default();
        let times = form.interval_times(first, last, minutes, &mut faults);
        let starts =
            times.and_then(|times| form.start_times_every(&times, &TimeZone::UTC, now_ms, &mut faults));
        let starts = starts.unwrap_or_default().into_iter();
        let starts: Vec<_> = starts.map(|start| start.local.strftime("%d %H:%M").to_string()).collect();
        faults.finish().map_or_else(|faults| faults[0].pointer.clone(), |()| starts.join(", "))
    }

    #[test]
    fn a_program_day_includes_the_night_after_it() {
        let calendar =
            recurrence_form("2026-12-04", "2026-12-05", &["fri", "sat"], "00:00 22:00", "2026-12-05");
        let form = RecurrenceForm { uses_program_day: true, ..calendar.clone() };
        assert_eq!(expand_recurrence(&calendar, 0).unwrap(), ["2026-12-04T00:00:00", "2026-12-04T22:00:00"]);
        assert_eq!(expand_recurrence(&form, 0).unwrap(), ["2026-12-04T22:00:00", "2026-12-05T00:00:00"]);

        let earlier = "2026-12-01T12:00";
        for (first, last, now, expected) in [
            ("23:00", "01:00", earlier, "04 23:00, 05 00:00, 05 01:00"),
            ("23:00", "01:00", "2026-12-05T00:30", "05 01:00"),
            ("00:00", "01:00", earlier, "05 00:00, 05 01:00"),
            ("05:00", "07:00", earlier, "04 05:00, 04 06:00, 04 07:00"),
            ("05:00", "07:00", "2026-12-04T06:30", "04 07:00"),
            ("05:00", "01:00", "2026-12-04T22:30", "04 23:00, 05 00:00, 05 01:00"),
            ("10:00", "09:00", earlier, "/last_time"),
        ] {
            assert_eq!(expand_interval(&form, first, last, 60, now), expected, "{first} to {last} at {now}");
        }
        assert_eq!(expand_interval(&calendar, "23:00", "01:00", 60, earlier), "/last_time");
    }

    #[test]
    fn series_expands_weekdays_and_times_minus_exceptions() {
        let form =
            recurrence_form("2026-12-04", "2026-12-13", &["sat", "sun"], "19:30 15:00, 19:30", "2026-12-06");
        assert_eq!(
            expand_recurrence(&form, 0).unwrap(),
            [
                "2026-12-05T15:00:00",
                "2026-12-05T19:30:00",
                "2026-12-12T15:00:00",
                "2026-12-12T19:30:00",
                "2026-12-13T15:00:00",
                "2026-12-13T19:30:00",
            ]
        );
    }

    #[test]
    fn ranges_are_skipped_and_exceptions_outside_the_period_are_found() {
        let with_ranges = |ranges: &str| RecurrenceForm {
            except_ranges: ranges.to_owned(),
            ..recurrence_form("2026-12-04", "2026-12-20", &["sat", "sun"], "19:30", "2025-12-05")
        };
        let form = with_ranges("6.12.2026 bis 12.12.2026, 2026-12-20 – 2027-01-06, 2027-02-01..2027-02-03");
        assert_eq!(
            expand_recurrence(&form, 0).unwrap(),
            ["2026-12-05T19:30:00", "2026-12-13T19:30:00", "2026-12-19T19:30:00"]
        );
        let mut faults = FieldFaults::default();
        form.reject_exceptions_outside_period(&mut faults);
        let faults = faults.finish().unwrap_err().into_iter();
        assert_eq!(
            Vec::from_iter(faults.map(|fault| format!("{} {}", fault.pointer, fault.detail))),
            [
                "/except 2025-12-05 is not between the first and the last day",
                "/except_ranges 2027-02-01 is not between the first and the last day",
            ]
        );
        assert_eq!(
            expand_recurrence(&with_ranges("2026-12-12 to 2026-12-06"), 0).unwrap_err(),
            ["/except_ranges 2026-12-12 to 2026-12-06 ends before it begins"]
        );
    }

    #[test]
    fn interval_fills_each_day_and_omits_what_has_passed_today() {
        let form = recurrence_form("2026-12-05", "2026-12-06", &["sat", "sun"], "", "");
        let expand = |first, last, minutes, now| expand_interval(&form, first, last, minutes, now);
        let morning = "2026-12-05T10:10";
        assert_eq!(expand("10:00", "11:00", 30, morning), "05 10:30, 05 11:00, 06 10:00, 06 10:30, 06 11:00");
        assert_eq!(expand("23:00", "23:59", 45, morning), "05 23:00, 05 23:45, 06 23:00, 06 23:45");
        assert_eq!(expand("10:00", "11:00", 30, "2026-12-06T09:00"), "/from");
        assert_eq!(expand("10:00", "09:00", 30, morning), "/last_time");
        assert_eq!(expand("", "11:00", 30, morning), "/first_time");
        assert_eq!(expand("10:00", "11:00", 0, morning), "/every_minutes");
    }

    #[test]
    fn dst_gap_or_fold_is_rejected_unless_day_is_excluded() {
        // In 2027, daylight saving time in New York starts on March 14 and ends on November 7.
        let gap = recurrence_form("2027-03-07", "2027-03-21", &["sun"], "02:30", "");
        let reported = expand_recurrence(&gap, 0).unwrap_err();
        assert_eq!(reported.len(), 1);
        assert!(
            reported[0].starts_with("/times there is no 2027-03-14T02:30:00 in America/New_York"),
            "{reported:?}"
        );
        assert!(reported[0].ends_with("or leave that day out"), "{reported:?}");
        let around = recurrence_form("2027-03-07", "2027-03-21", &["sun"], "02:30", "2027-03-14");
        assert_eq!(expand_recurrence(&around, 0).unwrap().len(), 2);
        let fold = recurrence_form("2027-11-07", "2027-11-07", &["sun"], "01:30", "");
        assert!(expand_recurrence(&fold, 0).unwrap_err()[0].contains("comes twice"));
    }

    #[test]
    fn errors_point_to_their_field() {
        let reported =
            |form: &RecurrenceForm| expand_recurrence(form, 1_900_000_000_000).unwrap_err().join("\n");
        let all = reported(&recurrence_form("tomorrow", "", &[], "8:00, 25:00, 19", "xmas"));
        for words in [
            "/from must be a day",
            "/until must be a day",
            "/weekdays choose at least one",
            "/times 8:00 may be 08:00 or 20:00",
            "/times 25:00 is not",
            "/times 19 is not",
            "/except xmas is not a day",
        ] {
            assert!(all.contains(words), "{words}: {all}");
        }
        let week = &["mon", "tue", "wed", "thu", "fri", "sat", "sun"];
        let none = reported(&recurrence_form("2031-01-06", "2031-01-07", &["sun"], "20:00", ""));
        assert!(none.starts_with("/weekdays none of these weekdays"), "{none}");
        let backwards = reported(&recurrence_form("2031-01-06", "2031-01-05", week, "20:00", ""));
        assert!(backwards.starts_with("/until must not be before"), "{backwards}");
        let hours = "00:00 01:00 02:00 03:00 04:00 05:00";
        let many = reported(&recurrence_form("2031-01-01", "2033-12-31", week, hours, ""));
        assert!(many.contains("6576 performances exceed the limit of 5000"), "{many}");
        let long = reported(&recurrence_form("2031-01-01", "2041-01-01", week, "20:00", ""));
        assert!(long.starts_with("/until must be within five years"), "{long}");
        let past = reported(&recurrence_form("2026-12-01", "2026-12-01", week, "20:00", ""));
        assert!(past.starts_with("/from the first performance would begin in the past"), "{past}");
    }
}
