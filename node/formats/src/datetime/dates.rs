//! Parses a date at the start of a text, either numeric or with a month name in a supported language.

use jiff::civil::Date;

use super::{DayMonthOrder, ParseDateTimeError, excerpt};

/// Month names in English, German, Spanish, French and Portuguese, starting with January.
const MONTHS: [&str; 12] = [
    "january jan januar jänner jän enero ene janvier janv janeiro",
    "february feb februar febr febrero février fevrier févr fevr fév fev fevereiro",
    "march mar märz mär mrz maerz marzo mars março marco",
    "april apr abril abr avril avr",
    "may mai mayo maio",
    "june jun juni junio juin junho",
    "july jul juli julio juillet juil julho",
    "august aug agosto ago août aout",
    "september sep sept septiembre setiembre septembre setembro set",
    "october oct oktober okt octubre octobre outubro out",
    "november nov noviembre novembre novembro",
    "december dec dezember dez diciembre dic décembre decembre déc dezembro",
];
/// Weekday names, starting with Monday.
const WEEKDAYS: [&str; 7] = [
    "monday mon montag mo lunes lun lundi segunda seg",
    "tuesday tue tues dienstag di martes mar mardi terça terca ter",
    "wednesday wed mittwoch mi miércoles miercoles mié mie mercredi mer quarta qua",
    "thursday thu thur thurs donnerstag do jueves jue jeudi jeu quinta qui",
    "friday fri freitag fr viernes vie vendredi ven sexta sex",
    "saturday sat samstag sonnabend sa sábado sabado sáb sab samedi sam",
    "sunday sun sonntag so domingo dom dimanche dim",
];
/// The optional end of a Portuguese weekday, as in `sexta-feira`.
const WEEKDAY_SUFFIX: &str = "-feira";
/// Filler words that are ignored between the parts of a date.
const FILLER_WORDS: [&str; 14] =
    [",", "st", "nd", "rd", "th", "the", "of", "den", "de", "del", "el", "º", "le", "er"];
/// Maximum number of tokens in a date: a weekday, three numbers and two separators.
const TOKENS_MAX: usize = 6;

/// A parsed date that may be invalid or ambiguous.
#[derive(Debug, Clone, Copy)]
pub(super) struct ParsedDate<'t> {
    pub(super) text: &'t str,
    year: i16,
    pub(super) month: i8,
    pub(super) day: i8,
    /// Whether day and month could be swapped.
    pub(super) may_swap: bool,
    /// The weekday written before the date, if any. Monday is 0.
    weekday: Option<i8>,
}

impl<'t> ParsedDate<'t> {
    /// Parses the date at the start of a normalized text and returns it with the remaining text.
    pub(super) fn parse_leading(text: &'t str) -> Option<(Self, &'t str)> {
        let tokens = tokenize(text);
        let (first, others) = tokens.split_first()?;
        // `mar` is Spanish for Tuesday if a complete date follows. Otherwise it is March.
        let named = parse_weekday_index(first.0).and_then(|day| Self::from_tokens(text, others, Some(day)));
        let day = named.or_else(|| Self::from_tokens(text, &tokens, None))?;
        Some((day, text[day.text.len()..].trim_start_matches(['日', '일'])))
    }

    /// Converts to a calendar date. If day and month could be swapped, a written weekday decides between the
    /// two readings, and otherwise `order` does.
    pub(super) fn resolve(self, order: Option<DayMonthOrder>) -> Result<Date, ParseDateTimeError> {
        let day_first = Date::new(self.year, self.month, self.day).ok();
        let month_first = Date::new(self.year, self.day, self.month).ok().filter(|_date| self.may_swap);
        if day_first.or(month_first).is_none() {
            return Err(ParseDateTimeError::NoSuchDay(excerpt(self.text)));
        }
        let fits = |date: &Date| self.weekday.is_none_or(|day| day == date.weekday().to_monday_zero_offset());
        match (day_first.filter(fits), month_first.filter(fits)) {
            (Some(day_first), Some(month_first)) if day_first != month_first => match order {
                Some(DayMonthOrder::DayFirst) => Ok(day_first),
                Some(DayMonthOrder::MonthFirst) => Ok(month_first),
                None => {
                    Err(ParseDateTimeError::DayOrMonth { text: excerpt(self.text), day_first, month_first })
                }
            },
            (Some(date), _) | (None, Some(date)) => Ok(date),
            (None, None) => Err(ParseDateTimeError::OtherWeekday(excerpt(self.text))),
        }
    }

    fn from_tokens(text: &'t str, tokens: &[(&str, usize)], weekday: Option<i8>) -> Option<Self> {
        let words: Vec<&str> = tokens.iter().map(|(word, _end)| *word).collect();
        let is_month = |word: &str| find_name_index(&MONTHS, word).is_some();
        let (count, [year, month, day], may_swap) = match words[..] {
            [month, day, year, ..] if is_month(month) && year.len() == 4 => (3, [year, month, day], false),
            [day, month, year, ..] if is_month(month) && year.len() == 4 => (3, [year, month, day], false),
            [day, ".", month, year, ..] if is_month(month) && year.len() == 4 => {
                (4, [year, month, day], false)
            }
            [year, "年" | "년", month, "月" | "월", day, ..] => (5, [year, month, day], false),
            [first, sign @ ("." | "/" | "-"), month, again, last, ..] if sign == again => match sign {
                _any if first.len() == 4 => (5, [first, month, last], false),
                // In `27-02-06`, even the position of the year is ambiguous.
                "-" if last.len() != 4 && !is_month(month) => return None,
                _ => (5, [last, month, first], sign != "." && !is_month(month)),
            },
            _ => return None,
        };
        let year = match year.len() {
            2 => 2_000 + year.parse::<i16>().ok()?,
            4 => year.parse().ok()?,
            _ => return None,
        };
        let month = find_name_index(&MONTHS, month).map(|nth| nth + 1).or_else(|| month.parse().ok())?;
        Some(Self {
            text: &text[..tokens[count - 1].1],
            year,
            month,
            day: day.parse().ok()?,
            may_swap,
            weekday,
        })
    }
}

/// Parses a weekday name to the number of days after Monday.
pub(super) fn parse_weekday_index(word: &str) -> Option<i8> {
    find_name_index(&WEEKDAYS, word.strip_suffix(WEEKDAY_SUFFIX).unwrap_or(word))
}

fn find_name_index(names: &[&str], word: &str) -> Option<i8> {
    let word = word.starts_with(char::is_alphabetic).then(|| word.to_lowercase())?;
    let nth = names.iter().position(|names| names.split(' ').any(|name| name == word))?;
    i8::try_from(nth).ok()
}

/// Returns the first numbers, words and separators of a text, each with its end offset in bytes.
fn tokenize(text: &str) -> Vec<(&str, usize)> {
    let mut tokens = Vec::with_capacity(TOKENS_MAX);
    let mut rest = text.trim_start();
    while let Some(first) = rest.chars().next().filter(|_first| tokens.len() < TOKENS_MAX) {
        let after = match first {
            '0'..='9' => rest.trim_start_matches(|letter: char| letter.is_ascii_digit()),
            letter if letter.is_alphabetic() => rest.trim_start_matches(char::is_alphabetic),
            sign => &rest[sign.len_utf8()..],
        };
        let word = &rest[..rest.len() - after.len()];
        if !FILLER_WORDS.iter().any(|filler| filler.eq_ignore_ascii_case(word)) {
            tokens.push((word, text.len() - after.len()));
        }
        let after = after.strip_prefix(WEEKDAY_SUFFIX).unwrap_or(after);
        // The period after an abbreviation is not a separator.
        rest = after.strip_prefix('.').filter(|_rest| first.is_alphabetic()).unwrap_or(after).trim_start();
    }
    tokens
}
