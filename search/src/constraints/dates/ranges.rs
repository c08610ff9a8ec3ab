//! Parses several days: "Jan 8-10", "vom 8. bis 10. Januar", "mid February".

use jiff::ToSpan as _;
use jiff::civil::Date;

use super::{DateParser, TimeRange, TranslatedChunks, month_from_word, parse_day_of_month};

const RANGE_START_WORDS: &[&str] =
    &["from", "between", "vom", "von", "zwischen", "zwischen dem", "de", "del", "entre el"];
const RANGE_JOINING_WORDS: &[&str] = &["to", "through", "until", "bis", "bis zum", "al"];
/// These form a range only after a word such as "between".
const AND_WORDS: &[&str] = &["and", "und", "und dem", "y el", "a"];

/// Names of the parts of a month, each with its first and last day.
const MONTH_PARTS: [(&[&str], i8, i8); 3] = [
    (&["early", "beginning of", "start of", "anfang", "principios de"], 1, 10),
    (&["mid", "middle of", "mitte", "mediados de"], 10, 20),
    (&["late", "end of", "ende", "finales de", "fines de"], 20, 31),
];

impl DateParser<'_> {
    /// Parses two dates. One of them may omit the month.
    pub(super) fn parse_range(&self, typed: &TranslatedChunks<'_>, at: usize) -> Option<(usize, TimeRange)> {
        let lead = typed.0.match_phrase(at, RANGE_START_WORDS).unwrap_or(0);
        let (length, first, last) = self
            .parse_hyphenated_days(typed, at + lead)
            .or_else(|| self.parse_joined_dates(typed, at + lead, lead > 0))?;
        Some((lead + length, self.day_range(first, last.tomorrow().ok()?)?))
    }

    pub(super) fn parse_part_of_month(
        &self,
        typed: &TranslatedChunks<'_>,
        at: usize,
    ) -> Option<(usize, TimeRange)> {
        MONTH_PARTS.iter().find_map(|(names, first, last)| {
            let lead = typed.0.match_phrase(at, names)?;
            let month = month_from_word(typed.word(at + lead))?;
            let (year_length, year) = self.parse_year(typed.word(at + lead + 1));
            let has_passed = (month, *last) < (self.today.month(), self.today.day());
            let year = year.unwrap_or(self.today.year() + i16::from(has_passed));
            let start = Date::new(year, month, *first).ok()?;
            let end = Date::new(year, month, start.days_in_month().min(*last)).ok()?;
            Some((lead + 1 + year_length, self.day_range(start, end.tomorrow().ok()?)?))
        })
    }

    /// Parses "Jan 8-10" or "8.-10. Januar".
    fn parse_hyphenated_days(&self, typed: &TranslatedChunks<'_>, at: usize) -> Option<(usize, Date, Date)> {
        [(at, at + 1), (at + 1, at)].into_iter().find_map(|(month, days)| {
            let month = month_from_word(typed.word(month))?;
            let (first, last) =
                typed.word(days).split_once(' ').filter(|_| typed.raw(days).contains(['-', '–']))?;
            let (year_length, year) = self.parse_year(typed.word(at + 2));
            let last = self.resolve_date(year, month, parse_day_of_month(last)?)?;
            let first = with_day(last, first).filter(|first| *first <= last)?;
            Some((2 + year_length, first, last))
        })
    }

    fn parse_joined_dates(
        &self,
        typed: &TranslatedChunks<'_>,
        at: usize,
        is_led: bool,
    ) -> Option<(usize, Date, Date)> {
        let first = self.parse_date(typed, at);
        let join_at = at + first.map_or(1, |(length, _)| length);
        let and = typed.0.match_phrase(join_at, AND_WORDS).filter(|_| is_led);
        let last_at = join_at + and.or(typed.0.match_phrase(join_at, RANGE_JOINING_WORDS))?;
        let (length, first, last) = match (first, self.parse_date(typed, last_at)) {
            (Some((_, first)), Some((length, last))) => (length, first, last),
            (None, Some((length, last))) => (length, with_day(last, typed.word(at))?, last),
            // "until 9 pm" and "bis 30" name no day.
            (Some((2, first)), None) if !matches!(typed.word(join_at), "until" | "bis") => {
                let day = parse_day_of_month(typed.raw(last_at)).filter(|day| *day > first.day())?;
                (1, first, self.resolve_date(None, first.month(), day)?)
            }
            (_, None) => return None,
        };
        // In a range that has begun, the first day was resolved to next year. A longer one is probably reversed.
        let year_before = first.checked_sub(1.year()).ok()?;
        let has_begun = first > last && year_before >= last.checked_sub(6.months()).ok()?;
        let first = if has_begun { year_before } else { first };
        (first <= last).then_some((last_at + length - at, first, last))
    }
}

fn with_day(date: Date, day: &str) -> Option<Date> {
    Date::new(date.year(), date.month(), parse_day_of_month(day)?).ok()
}
