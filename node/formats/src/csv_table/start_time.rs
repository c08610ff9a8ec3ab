//! Combines a row's start, date and time cells into one start time.

use jiff::tz::TimeZone;
use marquee_state::quoted::QuotedText;

use crate::datetime::{self, ConventionDetector, DayMonthOrder};
use crate::import::builder::format_local_time;

/// The cells that determine a row's start. A "start" column may hold a date, a time or both.
#[derive(Debug, Clone, Copy)]
pub struct StartTimeCells<'r> {
    /// The cell of the start column, or an empty string.
    pub start: &'r str,
    /// The cell of the date column, or an empty string.
    pub date: &'r str,
    /// `None` if the file has no time column.
    pub time: Option<&'r str>,
}

impl<'r> StartTimeCells<'r> {
    /// Returns the date and time as one string.
    pub fn combined_text(self) -> String {
        let (day, time) = self.date_and_time();
        format!("{day} {time}").trim().to_owned()
    }

    /// Returns whether the start cell has a time that overrides a different one in the time column.
    pub(crate) fn overrides_time_column(self) -> bool {
        self.time.is_some_and(|time| !self.combined_text().ends_with(time.trim()))
    }

    /// Returns an error message for cells that are invalid even though their [text](Self::combined_text) might parse.
    pub fn validation_error(self, hand: ConventionDetector, zone: &TimeZone) -> Option<String> {
        if self.has_conflicting_dates(zone) {
            let start = QuotedText(self.start);
            let date = QuotedText(self.date);
            return Some(format!("{start} and {date} are different days: correct one, or remove its column"));
        }
        let (day, time) = self.date_and_time();
        let no_time =
            if day.is_empty() || time.is_empty() { None } else { datetime::invalid_time_error(time) };
        no_time
            .or_else(|| hand.find_am_pm_ambiguity(&self.combined_text()))
            .map(|unclear| unclear.to_string())
    }

    /// Returns the date and the time. The time is empty unless it comes from a separate cell.
    fn date_and_time(self) -> (String, &'r str) {
        let time = self.time.unwrap_or_default();
        let (day, time, is_start) = match self.start {
            "" => (self.date, time, false),
            start if !self.date.is_empty() && datetime::leading_date(start).is_none() => {
                (self.date, start, false)
            }
            start => (start, time, true),
        };
        match datetime::leading_date(day) {
            // Spreadsheets append midnight to plain dates. Treat it as a real time only in a start column
            // when there is no time column.
            Some((alone, false)) if !is_start || self.time.is_some() => (alone, time),
            Some(_whole) if is_start => (day.to_owned(), ""),
            Some(_) | None => (day.to_owned(), time),
        }
    }

    fn has_conflicting_dates(self, zone: &TimeZone) -> bool {
        // A start in UTC may fall on a different date than the venue's local date.
        let there = || Some(format_local_time(datetime::parse_instant_ms(self.start, zone).ok()?, zone));
        [DayMonthOrder::DayFirst, DayMonthOrder::MonthFirst].into_iter().all(|order| {
            let day = |text: &str| datetime::parse_date(&datetime::leading_date(text)?.0, Some(order)).ok();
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
        for (start, date, time, other_line, expected) in [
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
            let cells = StartTimeCells { start, date, time };
            let mut hand = ConventionDetector::default();
            hand.add_sample(other_line);
            let found =
                cells.validation_error(hand, &york).unwrap_or_else(|| format!("{}.", cells.combined_text()));
            assert!(found.starts_with(expected), "{cells:?}: {found}");
        }
    }
}
