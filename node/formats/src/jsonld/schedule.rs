//! Expands a schema.org `eventSchedule` by translating it to an iCalendar recurrence rule.

use std::collections::BTreeSet;

use jiff::civil::{Date, DateTime, Time};
use jiff::tz::TimeZone;
use marquee_state::quoted::QuotedText;

use crate::calendar::local_time;
use crate::calendar::recurrence::{self, OCCURRENCES_MAX};
use crate::import::builder::format_local_time;
use crate::json_node::JsonNode;
use crate::{datetime, time_zones};

/// Maximum number of schedules per event, and of values in a schedule's `byDay` and `byMonthWeek`.
const ITEMS_MAX: usize = 50;
/// Maximum size of a value in `byDay` and `byMonthWeek`. The rule has a copy for each pair of them.
const DAY_BYTES_MAX: usize = 100;

/// A parsed `Schedule`.
pub(super) struct Schedule {
    rule: String,
    start: DateTime,
    /// `None` for the venue's time zone.
    zone: Option<TimeZone>,
    exceptions: Vec<String>,
}

/// Parses the schedules in an `eventSchedule`. A schedule without a `startDate` uses that of `event`.
///
/// # Errors
/// Returns the reason why a schedule does not define start times.
pub(super) fn parse(schedules: &JsonNode<'_>, event: &JsonNode<'_>) -> Result<Vec<Schedule>, String> {
    let schedules = schedules.one_or_many();
    if !(1..=ITEMS_MAX).contains(&schedules.len()) {
        return Err(format!("it must have 1 to {ITEMS_MAX} schedules"));
    }
    schedules.iter().map(|schedule| parse_schedule(schedule, event)).collect()
}

/// Returns the start times, local to `venue`, and a note for each schedule that was cut off.
///
/// # Errors
/// Returns a message if a schedule is unsupported or has too many dates.
pub(super) fn expand(
    schedules: &[Schedule],
    venue: &TimeZone,
    now_ms: u64,
) -> Result<(BTreeSet<String>, Vec<String>), String> {
    let mut starts = BTreeSet::new();
    let mut notes = Vec::new();
    for schedule in schedules {
        let zone = schedule.zone.as_ref().unwrap_or(venue);
        let is_until = |date: DateTime, until: &str| date.strftime("%Y%m%d").to_string().as_str() <= until;
        let today = local_time(now_ms, zone).date();
        let expansion = recurrence::expand_rule(&schedule.rule, schedule.start, today, false, &is_until)?;
        notes.extend(expansion.horizon_note());
        if expansion.dates.is_empty() {
            notes.push("a schedule in eventSchedule has no dates".to_owned());
        }
        let mut days = BTreeSet::new();
        let mut instants = BTreeSet::new();
        for text in &schedule.exceptions {
            if text.contains(':') {
                instants.insert(datetime::parse_instant_ms(text, zone)?);
            } else {
                days.insert(parse_day(text)?);
            }
        }
        for date in expansion.dates.into_iter().filter(|date| !days.contains(&date.date())) {
            let at_ms = datetime::parse_instant_ms(&date.to_string(), zone)?;
            if !instants.contains(&at_ms) {
                starts.insert(format_local_time(at_ms, venue));
            }
        }
        if starts.len() > OCCURRENCES_MAX {
            return Err(format!("has more than {OCCURRENCES_MAX} dates: set an earlier endDate"));
        }
    }
    Ok((starts, notes))
}

fn parse_schedule(node: &JsonNode<'_>, event: &JsonNode<'_>) -> Result<Schedule, String> {
    let first = |name: &str| texts(node, name).into_iter().next();
    let start = first("startDate").or_else(|| texts(event, "startDate").into_iter().next());
    let start = start.ok_or("it has no startDate")?;
    let time = first("startTime").or_else(|| start.contains('T').then(|| start.clone()));
    if texts(node, "startTime").len() > 1 {
        return Err("it has several values for startTime: add a schedule for each".to_owned());
    }
    let time = parse_time(&time.ok_or("it has no startTime")?)?;
    let day = parse_day(&start)?;
    let end = first("endDate").map(|end| parse_day(&end)).transpose()?;
    let zone = first("scheduleTimezone").map(|name| {
        time_zones::resolve_name(&name, None)
            .ok_or_else(|| format!("{} is not a time zone", QuotedText(&name)))
    });

    let weekdays = texts(node, "byDay");
    let weeks = texts(node, "byMonthWeek");
    if weekdays.len().max(weeks.len()) > ITEMS_MAX
        || weekdays.iter().chain(&weeks).any(|text| text.len() > DAY_BYTES_MAX)
        || (weekdays.is_empty() && !weeks.is_empty())
    {
        return Err("its byDay and byMonthWeek do not name days of a month".to_owned());
    }
    let is_monthly = !weeks.is_empty() || node.get("byMonthDay").is_some();
    let mut rule = match first("repeatFrequency") {
        Some(text) => parse_frequency(&text)
            .ok_or_else(|| format!("its repeatFrequency {} is not supported", QuotedText(&text)))?,
        None if is_monthly => "FREQ=MONTHLY".to_owned(),
        None if !weekdays.is_empty() => "FREQ=WEEKLY".to_owned(),
        None if end.is_none_or(|end| end == day) => "FREQ=DAILY;COUNT=1".to_owned(),
        None => return Err("it has no repeatFrequency".to_owned()),
    };
    // Weekly rules ignore the position of a weekday in its month.
    if !weeks.is_empty() && rule == "FREQ=WEEKLY;INTERVAL=1" {
        "FREQ=MONTHLY".clone_into(&mut rule);
    }
    let mut by_day = Vec::new();
    for weekday in &weekdays {
        // The value is a URL such as `https://schema.org/Friday`, or iCalendar's `FR` or `2FR`.
        let name = weekday.rsplit(['/', ':']).next().unwrap_or(weekday);
        let code = if name.ends_with("day") { name.get(..2).unwrap_or(name) } else { name };
        if weeks.is_empty() {
            by_day.push(code.to_owned());
        }
        by_day.extend(weeks.iter().map(|week| format!("{week}{code}")));
    }
    for (name, values) in [
        ("BYDAY", by_day),
        ("BYMONTH", texts(node, "byMonth")),
        ("BYMONTHDAY", texts(node, "byMonthDay")),
        ("COUNT", texts(node, "repeatCount")),
        ("UNTIL", end.iter().map(Date::to_string).collect()),
    ] {
        if !values.is_empty() {
            rule = format!("{rule};{name}={}", values.join(","));
        }
    }
    Ok(Schedule {
        rule,
        start: day.to_datetime(time),
        zone: zone.transpose()?,
        exceptions: texts(node, "exceptDate"),
    })
}

/// Returns the strings, numbers and `@id` references of a property.
fn texts(node: &JsonNode<'_>, name: &str) -> Vec<String> {
    let values = node.get(name).map_or_else(Vec::new, |values| values.one_or_many());
    values
        .iter()
        .map(|item| item.value.get("@id").unwrap_or(item.value).to_string().trim().to_owned())
        .collect()
}

/// Converts a duration such as `P2W`, or a word such as `Weekly`.
fn parse_frequency(text: &str) -> Option<String> {
    let text = text.to_ascii_uppercase();
    [('D', "DAILY"), ('W', "WEEKLY"), ('M', "MONTHLY"), ('Y', "YEARLY")].into_iter().find_map(
        |(unit, word)| {
            let interval: u32 =
                if text == word { 1 } else { text.strip_prefix('P')?.strip_suffix(unit)?.parse().ok()? };
            Some(format!("FREQ={word};INTERVAL={interval}"))
        },
    )
}

fn parse_day(text: &str) -> Result<Date, String> {
    let day = text.split('T').next().unwrap_or(text);
    day.parse().map_err(|_invalid| format!("{} is not a date such as 2026-12-05", QuotedText(text)))
}

/// Parses a local time. A UTC offset is rejected, because it cannot be right on both sides of a clock change.
fn parse_time(text: &str) -> Result<Time, String> {
    let time = text.rsplit('T').next().unwrap_or(text);
    if time.contains(['+', '-', 'Z']) {
        return Err(format!(
            "{} has a UTC offset: use a local startTime and scheduleTimezone",
            QuotedText(text)
        ));
    }
    let iso = time.parse::<Time>().ok().filter(|_time| time.contains(':'));
    iso.map_or_else(|| datetime::parse_time(time).map_err(|error| error.to_string()), Ok)
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;
    use crate::json_document::JsonDocument;

    /// Expands a schedule that begins on Wednesday, 1 May 2030, for a venue in UTC.
    fn starts(mut schedule: Value) -> Result<String, String> {
        schedule["startDate"] = json!("2030-05-01");
        let document: JsonDocument = serde_json::from_value(schedule).unwrap();
        let node = JsonNode::root(&document);
        let (starts, _notes) = expand(&parse(&node, &node)?, &TimeZone::UTC, 0)?;
        Ok(starts.iter().map(|start| &start[5..]).collect::<Vec<_>>().join(" "))
    }

    #[test]
    fn schedule_expands_to_its_dates() {
        let weekly = json!({"repeatFrequency": "P1W", "byDay": "https://schema.org/Friday", "endDate": "2030-05-17",
            "startTime": "21:00:00", "scheduleTimezone": "Europe/Berlin", "exceptDate": ["2030-05-10"]});
        assert_eq!(starts(weekly).unwrap(), "05-03T19:00 05-17T19:00");
        let monthly = json!({"byDay": ["Monday"], "byMonthWeek": 2, "repeatCount": 2, "startTime": "20:00"});
        assert_eq!(starts(monthly).unwrap(), "05-13T20:00 06-10T20:00");
        assert_eq!(starts(json!({"repeatFrequency": "P1D"})).unwrap_err(), "it has no startTime");
    }
}
