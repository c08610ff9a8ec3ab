//! Expands daily, weekly, monthly and yearly recurrence rules.

use jiff::ToSpan;
use jiff::civil::{Date, DateTime, Weekday};

/// Maximum number of occurrences per entry.
pub(crate) const OCCURRENCES_MAX: usize = 2_000;
/// A rule with an end is expanded for this many days after its start.
const BOUNDED_HORIZON_DAYS: i32 = 20 * 366;
/// A rule without an end is expanded for this many days after its start or today, whichever is later.
const ENDLESS_HORIZON_DAYS: i32 = 366;
/// Maximum length of a rule, which bounds the work per day.
const RULE_BYTES_MAX: usize = 1_000;

/// The occurrences of a rule.
pub(crate) struct Expansion {
    /// The occurrences in order. A rule without an end omits past ones.
    pub(crate) dates: Vec<DateTime>,
    /// The last day that was expanded, if the rule continues after it.
    horizon: Option<Date>,
}

impl Expansion {
    /// Returns a note for the user if the rule was cut off.
    pub(crate) fn horizon_note(&self) -> Option<String> {
        let horizon = self.horizon?;
        Some(format!(
            "the series is imported up to {horizon}: set an end date, or import the file again later to add more"
        ))
    }
}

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
    /// `BYSETPOS` values: the positions to keep among the days of each period, negative from the end.
    positions: Vec<i16>,
}

/// Expands a rule. With `includes_start`, `start` is an occurrence even if the rule does not match it, as in
/// iCalendar. `is_until` tests whether an occurrence is at or before `UNTIL`.
///
/// # Errors
/// Returns a message if the rule has too many occurrences or is unsupported.
pub(crate) fn expand_rule(
    rule: &str,
    start: DateTime,
    today: Date,
    includes_start: bool,
    is_until: &dyn Fn(DateTime, &str) -> bool,
) -> Result<Expansion, String> {
    if rule.len() > RULE_BYTES_MAX {
        return Err(format!("the recurrence rule is longer than {RULE_BYTES_MAX} bytes"));
    }
    let mut count = None;
    let mut until = None;
    let mut read = RecurrenceRule {
        pace: Frequency::Daily,
        interval: 1,
        months: Vec::new(),
        month_days: Vec::new(),
        days: Vec::new(),
        first_of_week: Weekday::Monday,
        positions: Vec::new(),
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
            "BYSETPOS" => read.positions = parse_numbers(value).ok_or_else(other)?,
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
    let is_endless = count.is_none() && until.is_none();
    let from = if is_endless { start.date().max(today) } else { start.date() };
    let horizon_days = if is_endless { ENDLESS_HORIZON_DAYS } else { BOUNDED_HORIZON_DAYS };
    let horizon = from.saturating_add(horizon_days.days());
    let is_after_end = |date: DateTime| until.as_deref().is_some_and(|until| !is_until(date, until));
    let mut dates = if includes_start { vec![start] } else { Vec::new() };
    let (mut period, mut length) = read.period_of(from);
    while period <= horizon {
        for day in read.days_in_period(period, length, start.date()) {
            let date = day.to_datetime(start.time());
            if day < from || day > horizon || (includes_start && date == start) {
                continue;
            }
            if count.is_some_and(|count| dates.len() >= count) || is_after_end(date) {
                return Ok(Expansion { dates, horizon: None });
            }
            if dates.len() == OCCURRENCES_MAX {
                return Err(format!("repeats more than {OCCURRENCES_MAX} times: set an earlier end date"));
            }
            dates.push(date);
        }
        let Ok(next) = period.checked_add(i32::from(length).days()) else { break };
        (period, length) = read.period_of(next);
    }
    let has_ended =
        count.is_some_and(|count| dates.len() >= count) || is_after_end(horizon.to_datetime(start.time()));
    Ok(Expansion { dates, horizon: (!has_ended).then_some(horizon) })
}

/// Normalizes an `UNTIL` date or date-time. Some applications include `-` and `:`, which iCalendar omits.
fn normalize_until(text: &str) -> Option<String> {
    let end: String = text.chars().filter(|letter| !matches!(letter, '-' | ':')).collect();
    let (day, time) = end.split_at_checked(8)?;
    let is_time = time.trim_end_matches(['Z', 'z']).strip_prefix('T').is_some_and(|time| time.len() == 6);
    let is_day = day.bytes().all(|digit| digit.is_ascii_digit());
    (is_day && (time.is_empty() || is_time)).then_some(end)
}

fn parse_numbers<T: std::str::FromStr>(text: &str) -> Option<Vec<T>> {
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
    /// Returns the first day and the number of days of the day, week, month or year that contains `day`.
    fn period_of(&self, day: Date) -> (Date, i16) {
        match self.pace {
            Frequency::Daily => (day, 1),
            Frequency::Weekly => (self.week_start(day), 7),
            Frequency::Monthly => (day.first_of_month(), i16::from(day.days_in_month())),
            Frequency::Yearly => (day.first_of_year(), day.days_in_year()),
        }
    }

    /// Returns the days with an occurrence among the `length` days from `first`.
    fn days_in_period(&self, first: Date, length: i16, start: Date) -> Vec<Date> {
        let days = (0..length).filter_map(|nth| first.checked_add(i32::from(nth).days()).ok());
        let days: Vec<Date> = days.filter(|day| self.occurs_on(*day, start)).collect();
        // A period has at most 366 days.
        let count = days.len() as i16;
        let is_kept = |nth: i16| {
            self.positions.is_empty()
                || self.positions.contains(&nth)
                || self.positions.contains(&(nth - count - 1))
        };
        days.into_iter().zip(1_i16..).filter(|(_day, nth)| is_kept(*nth)).map(|(day, _nth)| day).collect()
    }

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
        let is_default = match self.pace {
            Frequency::Daily => true,
            Frequency::Weekly => is_said || day.weekday() == start.weekday(),
            Frequency::Monthly | Frequency::Yearly => is_said || day.day() == start.day(),
        };
        since % self.interval == 0 && is_month && is_day_of_month && is_weekday && is_default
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
        let is_until = |date: DateTime, until: &str| date.strftime("%Y%m%d").to_string().as_str() <= until;
        let dates = expand_rule(rule, start, start.date(), true, &is_until)?.dates;
        Ok(dates.into_iter().map(|date| date.strftime("%m-%d").to_string()).collect())
    }

    #[test]
    fn endless_rule_is_expanded_for_a_year_from_today() {
        let start = "2001-04-01T20:00".parse().unwrap();
        let today = Date::constant(2030, 1, 1);
        let expansion = expand_rule("FREQ=DAILY", start, today, false, &|_date, _until| true).unwrap();
        assert_eq!((expansion.dates[0].date(), expansion.dates.len()), (today, 367));
        assert!(expansion.horizon_note().unwrap().contains("up to 2031-01-02"));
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
            ("FREQ=MONTHLY;COUNT=3;BYDAY=TH;BYSETPOS=1", "04-01 05-06 06-03"),
            ("FREQ=MONTHLY;COUNT=4;BYDAY=MO,TU,WE,TH,FR;BYSETPOS=1,-1", "04-01 04-30 05-03 05-31"),
            ("FREQ=YEARLY;COUNT=2", "04-01 04-01"),
        ] {
            assert_eq!(expand_to_strings(rule, "2027-04-01T20:00").unwrap().join(" "), dates, "{rule}");
        }
        for (rule, words) in [
            ("FREQ=HOURLY;COUNT=3", "not supported (FREQ=HOURLY)"),
            ("FREQ=DAILY;COUNT=9999", "more than 2000 times"),
            ("FREQ=DAILY;INTERVAL=0;COUNT=3", "not supported"),
        ] {
            assert!(expand_to_strings(rule, "2027-04-01T20:00").unwrap_err().contains(words), "{rule}");
        }
    }
}
