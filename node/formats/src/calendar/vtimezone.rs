//! Time zones that a calendar defines in `VTIMEZONE` components.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use jiff::tz::{Offset, TimeZone};

use super::{ContentLine, parse_date_time};

/// A transition to standard time or daylight saving time.
#[derive(Default)]
struct ZoneTransition {
    /// New UTC offset, in seconds.
    offset: Option<i32>,
    /// Time of the transition in POSIX `TZ` syntax: `M3.5.0/01:00:00`.
    rule: Option<String>,
}

/// Returns the file's time zones by name. Zones whose transitions are not yearly are omitted, so they are
/// looked up in the time zone databases instead.
pub(super) fn parse_time_zones(lines: &[ContentLine]) -> BTreeMap<String, TimeZone> {
    let mut zones = BTreeMap::new();
    let mut name = None;
    let mut winter = None;
    let mut summer = None;
    let mut open: Vec<&ContentLine> = Vec::new();
    for line in lines {
        match (line.name.as_str(), line.value.to_ascii_uppercase().as_str()) {
            ("BEGIN", "VTIMEZONE") => (name, winter, summer) = (Some(""), None, None),
            ("BEGIN", "STANDARD" | "DAYLIGHT") => open.clear(),
            // Use the last definition: earlier ones are historical.
            ("END", "STANDARD") => winter = Some(parse_transition(&open)),
            ("END", "DAYLIGHT") => summer = Some(parse_transition(&open)),
            ("END", "VTIMEZONE") => {
                let zone = winter.take().and_then(|winter| build_time_zone(&winter, summer.take().as_ref()));
                if let (Some(name), Some(zone)) = (name.take(), zone) {
                    zones.insert(name.to_owned(), zone);
                }
            }
            ("TZID", _name) if name.is_some() => name = Some(line.value.as_str()),
            _property if name.is_some() => open.push(line),
            _entry => {}
        }
    }
    zones
}

fn parse_transition(lines: &[&ContentLine]) -> ZoneTransition {
    let value = |name: &str| lines.iter().find(|line| line.name == name).map(|line| line.value.as_str());
    ZoneTransition {
        offset: value("TZOFFSETTO").and_then(parse_offset_seconds),
        rule: to_posix_rule(value("RRULE"), value("DTSTART")),
    }
}

/// Converts an offset such as `+0100` to seconds.
fn parse_offset_seconds(offset: &str) -> Option<i32> {
    let (sign, digits) = match offset.split_at_checked(1)? {
        ("-", digits) => (-1, digits),
        ("+", digits) => (1, digits),
        _other => return None,
    };
    let part = |at: usize| digits.get(at..at + 2).map_or(Some(0), |part| part.parse::<i32>().ok());
    (digits.len() >= 4).then_some(sign * (part(0)? * 3_600 + part(2)? * 60 + part(4)?))
}

/// Converts a rule such as `FREQ=YEARLY;BYMONTH=3;BYDAY=-1SU` and the start's time of day to POSIX `TZ`
/// syntax.
fn to_posix_rule(rule: Option<&str>, start: Option<&str>) -> Option<String> {
    let part = |name: &str| {
        let mut parts = rule?.split(';').filter_map(|part| part.split_once('='));
        parts.find(|(known, _value)| known.eq_ignore_ascii_case(name)).map(|(_name, value)| value)
    };
    let month: u8 = part("BYMONTH")?.parse().ok()?;
    let (nth, day) = part("BYDAY")?.split_at_checked(part("BYDAY")?.len().checked_sub(2)?)?;
    let day = ["SU", "MO", "TU", "WE", "TH", "FR", "SA"]
        .iter()
        .position(|known| known.eq_ignore_ascii_case(day))?;
    let week = match (nth, part("BYMONTHDAY")) {
        ("-1", _) => 5,
        // The first such weekday on or after a given day of the month.
        ("", Some(days)) => {
            (days.split(',').filter_map(|day| day.parse::<u8>().ok()).min()?.checked_sub(1)?) / 7 + 1
        }
        (nth, _) => nth.parse::<u8>().ok()?,
    };
    Some(format!("M{month}.{week}.{day}/{}", parse_date_time(start?)?.strftime("%H:%M:%S")))
}

fn build_time_zone(winter: &ZoneTransition, summer: Option<&ZoneTransition>) -> Option<TimeZone> {
    let offset = winter.offset?;
    let Some(summer) = summer else { return Some(TimeZone::fixed(Offset::from_seconds(offset).ok()?)) };
    let mut posix = String::new();
    for (name, offset) in [("AAA", offset), ("BBB", summer.offset?)] {
        // POSIX offsets are positive west of UTC.
        let sign = if offset > 0 { "-" } else { "" };
        let offset = offset.unsigned_abs();
        write!(posix, "{name}{sign}{}:{:02}:{:02}", offset / 3_600, offset / 60 % 60, offset % 60).ok()?;
    }
    TimeZone::posix(&format!("{posix},{},{}", summer.rule.as_ref()?, winter.rule.as_ref()?)).ok()
}

#[cfg(test)]
mod tests {
    use super::super::parse_lines;
    use super::*;

    #[test]
    fn vtimezone_defines_offsets_and_transitions() {
        let change = |kind: &str, start: &str, to: &str, rule: &str| {
            format!("BEGIN:{kind}\nDTSTART:{start}\nTZOFFSETFROM:+0000\nTZOFFSETTO:{to}\n{rule}END:{kind}\n")
        };
        let file = |changes: &str| format!("BEGIN:VTIMEZONE\nTZID:Office\n{changes}END:VTIMEZONE\n");
        let yearly = |month: u8, day: &str| format!("RRULE:FREQ=YEARLY;BYMONTH={month};BYDAY={day}\n");
        let local = |changes: &str, at: &str| {
            let zone =
                parse_time_zones(&parse_lines(&file(changes), usize::MAX).unwrap()).remove("Office")?;
            Some(zone.to_datetime(at.parse::<jiff::Timestamp>().unwrap()).to_string())
        };
        let berlin = change("STANDARD", "19961027T030000", "+0100", &yearly(10, "-1SU"))
            + &change("DAYLIGHT", "19810329T020000", "+0200", &yearly(3, "-1SU"));
        let york = change("DAYLIGHT", "20070311T020000", "-0400", &yearly(3, "2SU"))
            + &change(
                "STANDARD",
                "20071104T020000",
                "-0500",
                "RRULE:FREQ=YEARLY;BYMONTH=11;BYMONTHDAY=1,2,3,4,5,6,7;BYDAY=SU\n",
            );
        for (changes, at, time) in [
            (&berlin, "2027-07-17T12:00:00Z", "2027-07-17T14:00:00"),
            (&berlin, "2027-03-28T00:59:59Z", "2027-03-28T01:59:59"),
            (&berlin, "2027-03-28T01:00:00Z", "2027-03-28T03:00:00"),
            (&york, "2027-11-07T05:59:00Z", "2027-11-07T01:59:00"),
            (&york, "2027-11-07T06:00:00Z", "2027-11-07T01:00:00"),
            (
                &change("STANDARD", "19700101T000000", "+0530", ""),
                "2027-01-01T00:00:00Z",
                "2027-01-01T05:30:00",
            ),
        ] {
            assert_eq!(local(changes, at).as_deref(), Some(time), "{at}");
        }
        // A zone without yearly rules is ignored, because its transitions say nothing about later years.
        let once = change("STANDARD", "20261025T030000", "+0100", "")
            + &change("DAYLIGHT", "20260329T020000", "+0200", "");
        assert_eq!(local(&once, "2027-07-17T12:00:00Z"), None);
    }
}
