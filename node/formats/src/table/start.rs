//! Combines a row's start, date and time cells into one start time.

use jiff::tz::TimeZone;
use marquee_state::quoted::Quoted;

use crate::import::intake::local;
use crate::moments::{self, Hand, Order};

/// The cells that determine a row's start. A "start" column may hold a date, a time or both.
#[derive(Debug, Clone, Copy)]
pub(super) struct StartCells<'r> {
    pub(super) start: &'r str,
    pub(super) date: &'r str,
    /// `None` if the file has no time column.
    pub(super) time: Option<&'r str>,
}

impl<'r> StartCells<'r> {
    /// Returns the date and time as one string.
    pub(super) fn text(self) -> String {
        let (day, time) = self.day_and_time();
        format!("{day} {time}").trim().to_owned()
    }

    /// Returns whether the start cell has a time that overrides a different one in the time column.
    pub(super) fn overrules_time(self) -> bool {
        self.time.is_some_and(|time| !self.text().ends_with(time.trim()))
    }

    /// Returns an error message for cells that are invalid even though their [text](Self::text) might parse.
    pub(super) fn mistake(self, hand: Hand, zone: &TimeZone) -> Option<String> {
        if self.names_two_days(zone) {
            let (start, date) = (Quoted(self.start), Quoted(self.date));
            return Some(format!("{start} and {date} are different days: correct one, or remove its column"));
        }
        let (day, time) = self.day_and_time();
        let no_time = if day.is_empty() || time.is_empty() { None } else { moments::no_time(time) };
        no_time.or_else(|| hand.doubt(&self.text())).map(|unclear| unclear.to_string())
    }

    /// Returns the date and the time. The time is empty unless it comes from a separate cell.
    fn day_and_time(self) -> (String, &'r str) {
        let time = self.time.unwrap_or_default();
        let (day, time, is_start) = match self.start {
            "" => (self.date, time, false),
            start if !self.date.is_empty() && moments::leading_day(start).is_none() => {
                (self.date, start, false)
            }
            start => (start, time, true),
        };
        match moments::leading_day(day) {
            // Spreadsheets append midnight to plain dates. Treat it as a real time only in a start column
            // when there is no time column.
            Some((alone, false)) if !is_start || self.time.is_some() => (alone, time),
            Some(_whole) if is_start => (day.to_owned(), ""),
            Some(_) | None => (day.to_owned(), time),
        }
    }

    fn names_two_days(self, zone: &TimeZone) -> bool {
        // A start in UTC may fall on a different date than the venue's local date.
        let there = || Some(local(moments::instant(self.start, zone).ok()?, zone));
        [Order::DayFirst, Order::MonthFirst].into_iter().all(|order| {
            let day = |text: &str| moments::read_day(&moments::leading_day(text)?.0, Some(order)).ok();
            day(self.date).zip(day(self.start)).is_some_and(|(date, start)| {
                date != start && there().and_then(|there| day(&there)) != Some(date)
            })
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cells_combine_into_one_start_or_are_rejected() {
        let york = TimeZone::get("America/New_York").unwrap();
        for (start, date, time, other_line, told) in [
            ("20:00", "2027-05-07", Some("19:00"), "", "2027-05-07 20:00"),
            (
                "05.03.2027",
                "07.05.2027",
                Some("19:30"),
                "",
                "\"05.03.2027\" and \"07.05.2027\" are different",
            ),
            ("2027-05-07 19:30", "7/5/2027", None, "", "2027-05-07 19:30"),
            ("2027-05-08T00:30Z", "2027-05-07", None, "", "2027-05-08T00:30Z"),
            ("", "2027-05-08 00:00:00", Some(""), "", "2027-05-08."),
            ("", "2027-05-08 00:00:00.000", None, "", "2027-05-08."),
            ("2027-05-08 00:00:00", "", Some(""), "", "2027-05-08."),
            ("2027-05-08 00:00", "", None, "", "2027-05-08 00:00"),
            ("", "2027-05-08", Some("00:00"), "", "2027-05-08 00:00"),
            ("", "2027-05-08", Some("07:30"), "7:30 PM", "07:30 may be 7:30 AM or 7:30 PM"),
            ("2027-05-08 11:00", "", None, "7pm", "11:00 may be 11:00 AM or 11:00 PM"),
            ("2027-05-08T07:30", "", None, "7pm", "2027-05-08T07:30"),
            ("", "2027-05-08", Some("12:30"), "7pm", "2027-05-08 12:30"),
            ("", "2027-05-08", Some("07:30"), "19:30", "2027-05-08 07:30"),
            ("", "2027-05-08", Some("20:00+12"), "", "20:00+12 is not a time"),
            ("", "2027-05-08", Some("1930"), "", "1930 is not a time: write times such as 19:30"),
            ("", "2027-05-08", Some("19:30:00.000"), "", "2027-05-08 19:30:00.000"),
            ("", "2027-05-08", Some("19:30:00-04:00"), "", "2027-05-08 19:30:00-04:00"),
        ] {
            let (cells, mut hand) = (StartCells { start, date, time }, Hand::default());
            hand.look_at(other_line);
            let found = cells.mistake(hand, &york).unwrap_or_else(|| format!("{}.", cells.text()));
            assert!(found.starts_with(told), "{cells:?}: {found}");
        }
    }
}
