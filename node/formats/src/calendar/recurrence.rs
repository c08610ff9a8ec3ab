//! Expands bounded daily, weekly, monthly and yearly recurrence rules.

use jiff::ToSpan;
use jiff::civil::{Date, DateTime, Weekday};

/// Maximum number of occurrences per entry.
pub(super) const OCCURRENCES_MAX: usize = 2_000;
/// Occurrences more than this many days after the start are ignored.
const HORIZON_DAYS: usize = 20 * 366;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Frequency {
    Daily,
    Weekly,
    Monthly,
    Yearly,
}

/// A parsed `RRULE`.
struct RecurrenceRule {
    pace: Frequency,
    interval: i32,
    months: Vec<i8>,
    month_days: Vec<i8>,
    /// `BYDAY` values: the ordinal within the month (negative from the end, 0 for every week) and the
    /// weekday.
    days: Vec<(i8, Weekday)>,
    first_of_week: Weekday,
}

/// Returns all occurrences, including `start`. `is_until` tests whether an occurrence is at or before
/// `UNTIL`.
///
/// # Errors
/// Returns a message if the rule has no end, has too many occurrences or is unsupported.
pub(super) fn expand_rule(
    rule: &str,
    start: DateTime,
    is_until: impl Fn(DateTime, &str) -> bool,
) -> Result<Vec<DateTime>, String> {
    let (mut count, mut until) = (None, None);
    let mut read = RecurrenceRule {
        pace: Frequency::Daily,
        interval: 1,
        months: Vec::new(),
        month_days: Vec::new(),
        days: Vec::new(),
        first_of_week: Weekday::Monday,
    };
    for part in rule.split(';').filter(|part| !part.trim().is_empty()) {
        let other = || {
            format!(
                "this recurrence rule is not supported ({part}): add a separate entry for each performance"
            )
        };
        let (name, value) = part.split_once('=').ok_or_else(other)?;
        let value = value.trim();
        match name.trim().to_ascii_uppercase().as_str() {
            "FREQ" => {
                read.pace = match value.to_ascii_uppercase().as_str() {
                    "DAILY" => Frequency::Daily,
                    "WEEKLY" => Frequency::Weekly,
                    "MONTHLY" => Frequency::Monthly,
                    "YEARLY" => Frequency::Yearly,
                    _shorter => return Err(other()),
                }
            }
            "INTERVAL" => {
                let interval = value.parse::<i32>().ok().filter(|interval| (1..=10_000).contains(interval));
                read.interval = interval.ok_or_else(other)?;
            }
            "COUNT" => count = Some(value.parse::<usize>().map_err(|_none| other())?),
            "UNTIL" => until = Some(normalize_until(value).ok_or_else(other)?),
            "BYMONTH" => read.months = parse_numbers(value).ok_or_else(other)?,
            "BYMONTHDAY" => read.month_days = parse_numbers(value).ok_or_else(other)?,
            "BYDAY" => {
                read.days = value.split(',').map(parse_weekday).collect::<Option<_>>().ok_or_else(other)?
            }
            "WKST" => read.first_of_week = parse_weekday(value).ok_or_else(other)?.1,
            _more => return Err(other()),
        }
    }
    if read.pace == Frequency::Yearly
        && read.months.is_empty()
        && !(read.days.is_empty() && read.month_days.is_empty())
    {
        return Err(
            "yearly recurrence by day is not supported without BYMONTH: add a separate entry for each \
         performance"
                .to_owned(),
        );
    }
    if count.is_none() && until.is_none() {
        return Err("repeats without an end: set an end date, or add a separate entry for each performance"
            .to_owned());
    }
    let mut dates = vec![start];
    let ahead = start
        .date()
        .series(1.day())
        .skip(1)
        .take(HORIZON_DAYS)
        .filter(|day| read.occurs_on(*day, start.date()));
    for date in ahead.map(|day| day.to_datetime(start.time())) {
        if count.is_some_and(|count| dates.len() >= count)
            || until.as_deref().is_some_and(|until| !is_until(date, until))
        {
            break;
        }
        if dates.len() == OCCURRENCES_MAX {
            return Err(format!("repeats more than {OCCURRENCES_MAX} times: set an earlier end date"));
        }
        dates.push(date);
    }
    Ok(dates)
}

/// Normalizes an `UNTIL` date or date-time. Some applications include `-` and `:`, which iCalendar omits.
fn normalize_until(text: &str) -> Option<String> {
    let end: String = text.chars().filter(|letter| !matches!(letter, '-' | ':')).collect();
    let (day, time) = end.split_at_checked(8)?;
    let is_time = time.trim_end_matches(['Z', 'z']).strip_prefix('T').is_some_and(|time| time.len() == 6);
    let is_day = day.bytes().all(|digit| digit.is_ascii_digit());
    (is_day && (time.is_empty() || is_time)).then_some(end)
}

fn parse_numbers(text: &str) -> Option<Vec<i8>> {
    text.split(',').map(|number| number.trim().parse().ok()).collect()
}

/// Parses a `BYDAY` value such as `TH`, `2TH` or `-1TH`.
fn parse_weekday(text: &str) -> Option<(i8, Weekday)> {
    let text = text.trim();
    let (nth, day) = text.split_at_checked(text.len().checked_sub(2)?)?;
    let day = match day.to_ascii_uppercase().as_str() {
        "MO" => Weekday::Monday,
        "TU" => Weekday::Tuesday,
        "WE" => Weekday::Wednesday,
        "TH" => Weekday::Thursday,
        "FR" => Weekday::Friday,
        "SA" => Weekday::Saturday,
        "SU" => Weekday::Sunday,
        _ => return None,
    };
    Some((if nth.is_empty() { 0 } else { nth.parse().ok()? }, day))
}

impl RecurrenceRule {
    /// Returns whether the rule has an occurrence on `day`.
    fn occurs_on(&self, day: Date, start: Date) -> bool {
        let months = i32::from(day.year() - start.year()) * 12 + i32::from(day.month() - start.month());
        let since = match self.pace {
            Frequency::Daily => days_between(start, day),
            Frequency::Weekly => days_between(self.week_start(start), self.week_start(day)) / 7,
            Frequency::Monthly => months,
            Frequency::Yearly => i32::from(day.year() - start.year()),
        };
        let is_month = if self.months.is_empty() {
            self.pace != Frequency::Yearly || day.month() == start.month()
        } else {
            self.months.contains(&day.month())
        };
        let from_end = day.day() - day.days_in_month() - 1;
        let is_day_of_month = self.month_days.is_empty()
            || self.month_days.iter().any(|nth| *nth == day.day() || *nth == from_end);
        let is_weekday = self.days.is_empty()
            || self.days.iter().any(|(nth, weekday)| {
                let of_month = [0, (day.day() - 1) / 7 + 1, (from_end + 1) / 7 - 1];
                *weekday == day.weekday()
                    && (matches!(self.pace, Frequency::Daily | Frequency::Weekly) || of_month.contains(nth))
            });
        let is_said = !self.days.is_empty() || !self.month_days.is_empty();
        let is_usual = match self.pace {
            Frequency::Daily => true,
            Frequency::Weekly => is_said || day.weekday() == start.weekday(),
            Frequency::Monthly | Frequency::Yearly => is_said || day.day() == start.day(),
        };
        since % self.interval == 0 && is_month && is_day_of_month && is_weekday && is_usual
    }

    fn week_start(&self, day: Date) -> Date {
        day.saturating_sub(i32::from(self.first_of_week.until(day.weekday())).days())
    }
}

fn days_between(from: Date, to: Date) -> i32 {
    from.until(to).map_or(0, |span| span.get_days())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn expand_to_strings(rule: &str, start: &str) -> Result<Vec<String>, String> {
        let start: DateTime = start.parse().unwrap();
        let dates =
            expand_rule(rule, start, |date, until| date.strftime("%Y%m%d").to_string().as_str() <= until)?;
        Ok(dates.into_iter().map(|date| date.strftime("%m-%d").to_string()).collect())
    }

    #[test]
    fn recurrence_rule_expands_to_its_occurrences() {
        for (rule, dates) in [
            ("FREQ=WEEKLY;COUNT=3;BYDAY=TH", "04-01 04-08 04-15"),
            ("FREQ=WEEKLY;INTERVAL=2;UNTIL=20270418;BYDAY=TH,SU", "04-01 04-04 04-15 04-18"),
            ("FREQ=WEEKLY;INTERVAL=2;UNTIL=20270418;BYDAY=TH,SU;WKST=SU", "04-01 04-11 04-15"),
            ("FREQ=DAILY;COUNT=1", "04-01"),
            ("FREQ=WEEKLY;UNTIL=2027-04-15", "04-01 04-08 04-15"),
            ("FREQ=DAILY;UNTIL=20270405;BYDAY=FR,SA", "04-01 04-02 04-03"),
            ("FREQ=MONTHLY;COUNT=3;BYDAY=1TH", "04-01 05-06 06-03"),
            ("FREQ=MONTHLY;COUNT=3;BYDAY=-1FR", "04-01 04-30 05-28"),
            ("FREQ=MONTHLY;COUNT=3;BYMONTHDAY=-1", "04-01 04-30 05-31"),
            ("FREQ=MONTHLY;COUNT=2", "04-01 05-01"),
            ("FREQ=YEARLY;COUNT=2", "04-01 04-01"),
        ] {
            assert_eq!(expand_to_strings(rule, "2027-04-01T20:00").unwrap().join(" "), dates, "{rule}");
        }
        for (rule, words) in [
            ("FREQ=DAILY", "repeats without an end"),
            ("FREQ=HOURLY;COUNT=3", "not supported (FREQ=HOURLY)"),
            ("FREQ=MONTHLY;COUNT=3;BYSETPOS=1", "not supported (BYSETPOS=1)"),
            ("FREQ=DAILY;COUNT=9999", "more than 2000 times"),
            ("FREQ=DAILY;INTERVAL=0;COUNT=3", "not supported"),
        ] {
            assert!(expand_to_strings(rule, "2027-04-01T20:00").unwrap_err().contains(words), "{rule}");
        }
    }
}
