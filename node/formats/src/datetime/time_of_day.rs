//! Parses a time of day on the 12-hour or 24-hour clock.

use jiff::civil::Time;

use super::{ParseDateTimeError, excerpt};

/// The largest negative UTC offset of any time zone, in hours. A larger value, as in `20:00-24:00`, must be
/// the end of a time range.
const NEGATIVE_OFFSET_HOURS_MAX: u8 = 12;
/// Suffixes allowed after the digits, without spaces and periods, and the clock that each implies.
const SUFFIXES: [(&str, ClockConvention); 14] = [
    ("", ClockConvention::Unsaid),
    ("am", ClockConvention::Morning),
    ("a", ClockConvention::Morning),
    ("pm", ClockConvention::Afternoon),
    ("p", ClockConvention::Afternoon),
    ("uhr", ClockConvention::WholeDay),
    ("h", ClockConvention::WholeDay),
    ("hs", ClockConvention::WholeDay),
    ("hrs", ClockConvention::WholeDay),
    ("horas", ClockConvention::WholeDay),
    ("heures", ClockConvention::WholeDay),
    ("時", ClockConvention::WholeDay),
    ("分", ClockConvention::WholeDay),
    ("noon", ClockConvention::Afternoon),
];

/// The clock convention of a time: AM, PM, 24-hour or unspecified.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum ClockConvention {
    Morning,
    Afternoon,
    /// The 24-hour clock.
    WholeDay,
    Unsaid,
}

/// A parsed time that may still be ambiguous.
#[derive(Debug, Clone, Copy)]
pub(super) struct ParsedTime<'t> {
    text: &'t str,
    time: Time,
    pub(super) clock: ClockConvention,
    /// Whether it has a one-digit hour and no suffix, like `7:30`, which often means the evening.
    may_be_evening: bool,
}

impl<'t> ParsedTime<'t> {
    /// Parses a normalized text that consists of exactly one time.
    pub(super) fn parse(text: &'t str) -> Option<Self> {
        let lower =
            if text.eq_ignore_ascii_case("noon") { "12 noon".to_owned() } else { text.to_lowercase() };
        let digits = lower.trim_end_matches(|letter: char| !letter.is_ascii_digit());
        let said = parse_suffix(&lower[digits.len()..])?;
        // Databases write `19:30:00.000`.
        let whole = digits.trim_end_matches('0').strip_suffix('.');
        let digits = whole.filter(|whole| whole.matches(':').count() == 2).unwrap_or(digits);
        let clock = if matches!(said, ClockConvention::Unsaid) && digits.contains(['h', '時']) {
            ClockConvention::WholeDay
        } else {
            said
        };
        let parts: Vec<&str> = digits.split([':', '.', 'h', '時']).map(str::trim).take(4).collect();
        let [hours, minutes, seconds] = match parts[..] {
            [hours] if clock != ClockConvention::Unsaid => [hours, "00", "00"],
            [hours, minutes] => [hours, minutes, "00"],
            // Three numbers separated by periods would be a date.
            [hours, minutes, seconds] if !digits.contains('.') => [hours, minutes, seconds],
            _ => return None,
        };
        let number = |text: &str, digits_min: usize| {
            let is_number =
                (digits_min..=2).contains(&text.len()) && text.bytes().all(|digit| digit.is_ascii_digit());
            text.parse::<i8>().ok().filter(|_number| is_number)
        };
        let (hour, clock) = match (number(hours, 1)?, clock) {
            (hour @ 1..=12, ClockConvention::Morning) => (hour % 12, clock),
            (hour @ 1..=12, ClockConvention::Afternoon) => (hour % 12 + 12, clock),
            (_, ClockConvention::Morning | ClockConvention::Afternoon) => return None,
            (hour @ 1..=12, ClockConvention::Unsaid) => (hour, clock),
            (hour, ClockConvention::Unsaid | ClockConvention::WholeDay) => (hour, ClockConvention::WholeDay),
        };
        let time = Time::new(hour, number(minutes, 2)?, number(seconds, 2)?, 0).ok()?;
        Some(Self { text, time, clock, may_be_evening: clock == ClockConvention::Unsaid && hours.len() == 1 })
    }

    /// Resolves the time. `counts_to_24` is whether the author is known to use the 24-hour clock.
    pub(super) fn resolve(self, counts_to_24: bool) -> Result<Time, ParseDateTimeError> {
        if self.may_be_evening && !counts_to_24 {
            let hour = self.time.hour();
            let minute = self.time.minute();
            let [morning, evening] = [hour, hour + 12].map(|hour| format!("{hour:02}:{minute:02}"));
            return Err(ParseDateTimeError::MorningOrEvening { text: excerpt(self.text), morning, evening });
        }
        Ok(self.time)
    }

    /// Returns an ambiguity error for an hour before noon without AM or PM. Used when the author writes AM or
    /// PM elsewhere.
    pub(super) fn am_pm_ambiguity(self) -> Option<ParseDateTimeError> {
        let [morning, evening] = ["AM", "PM"].map(|half| format!("{} {half}", self.time.strftime("%-H:%M")));
        (self.clock == ClockConvention::Unsaid && self.time.hour() < 12)
            .then(|| ParseDateTimeError::MorningOrEvening { text: excerpt(self.text), morning, evening })
    }
}

/// Returns the clock that a lowercase suffix implies.
fn parse_suffix(word: &str) -> Option<ClockConvention> {
    let word = word.replace([' ', '.'], "");
    SUFFIXES.iter().find(|(known, _clock)| *known == word).map(|(_word, clock)| *clock)
}

/// Splits off the UTC offset and normalizes it to ISO 8601. The offset is empty if there is none.
pub(super) fn split_utc_offset(text: &str) -> (&str, String) {
    fn before_utc(text: &str) -> Option<&str> {
        ["UTC", "GMT", "Z"].into_iter().find_map(|name| text.strip_suffix(name)).map(str::trim_end)
    }
    let numbered = text.rfind(['+', '-']).and_then(|at| {
        let time = text[..at].trim_end();
        let sign = &text[at..=at];
        let digits = &text[at + 1..];
        // These are not offsets: `20:00 +12` is an age rating, and `01:00 +1` means the next day.
        if digits.len() <= 2 && before_utc(time).is_none() && time.matches(':').count() < 2 {
            return None;
        }
        let packed = || digits.split_at_checked(2).filter(|_parts| digits.len() == 4);
        let (hours, minutes) = digits.split_once(':').or_else(packed).unwrap_or((digits, "0"));
        let hours = hours.parse::<u8>().ok()?;
        let minutes = minutes.parse::<u8>().ok()?;
        Some((before_utc(time).unwrap_or(time), format!("{sign}{hours:02}:{minutes:02}")))
    });
    numbered.or_else(|| Some((before_utc(text)?, "Z".to_owned()))).unwrap_or((text, String::new()))
}

/// Returns whether the text is a time range such as `19:30-21:30` or `19:30-22`, rather than a time with a
/// negative UTC offset. Text such as `13:30:00-05:00`, where only the first part has seconds, counts as an
/// offset.
pub(super) fn is_time_range(text: &str) -> bool {
    text.split_once('-').is_some_and(|(from, until)| {
        let is_time = |text: &str| ParsedTime::parse(text.trim()).is_some();
        let hours = until.trim().get(..2).and_then(|hours| hours.parse::<u8>().ok());
        let is_no_offset = hours.is_some_and(|hours| hours > NEGATIVE_OFFSET_HOURS_MAX);
        let has_seconds = |text: &str| text.matches(':').count() >= 2;
        let is_end = has_seconds(until) || !has_seconds(from) && (is_time(until) || until.len() <= 2);
        is_time(from) && (is_no_offset || is_end)
    })
}
