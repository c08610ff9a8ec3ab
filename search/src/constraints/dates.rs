//! Extracts dates from query text: "tonight", "this weekend", "next friday", "dec 24", "2026-12-24". German
//! and Spanish are supported too: "morgen Abend", "4. Juni", "fin de semana".

mod ranges;

use jiff::civil::{Date, Time, Weekday, time};
use jiff::{ToSpan as _, ZonedDateTime};

use super::{ChunkedInput as Chunks, LocaleContext, QueryConstraint, TimeRange};
use crate::synonyms;
use crate::time_of_day::TimeOfDay;

/// A weekend starts on Friday at this time.
const EVENING_START: Time = time(17, 0, 0, 0);
/// The start of the catalog's program day.
const NIGHT_END: Time = time(6, 0, 0, 0);
/// From this time, "tonight" means the coming evening, because hardly anything starts later in a night.
const LAST_LATE_SHOW: Time = time(3, 0, 0, 0);

/// Words that mark the following date as the last day. Some can also precede a maximum price.
const UNTIL_WORDS: &[&str] = &["until", "till", "up to", "bis", "bis zum", "hasta", "hasta el"];
/// German and Spanish weekday abbreviations, recognized only before a date.
const WEEKDAY_ABBREVIATIONS: &[&str] =
    &["mo", "di", "mi", "do", "fr", "sa", "so", "lun", "mie", "jue", "vie", "sab", "dom"];

/// English date words, each with its folded German and Spanish equivalents.
const DATE_WORD_TRANSLATIONS: &[(&str, &[&str])] = &[
    ("today", &["heute", "hoy"]),
    ("tomorrow", &["morgen", "manana"]),
    ("weekend", &["wochenende"]),
    ("week", &["woche", "semana"]),
    ("month", &["monat", "mes"]),
    ("this", &["diese", "diesen", "dieser", "dieses", "diesem", "kommenden", "kommendes", "este", "esta"]),
    ("next", &["nachste", "nachsten", "nachster", "nachstes", "kommende", "proximo", "proxima"]),
    ("evening", &["abend", "abends"]),
    ("night", &["nacht", "noche"]),
    ("afternoon", &["nachmittag", "nachmittags"]),
    ("morning", &["vormittag", "vormittags", "fruh"]),
    ("monday", &["montag", "lunes"]),
    ("tuesday", &["dienstag", "martes"]),
    ("wednesday", &["mittwoch", "miercoles"]),
    ("thursday", &["donnerstag", "jueves"]),
    ("friday", &["freitag", "viernes"]),
    ("saturday", &["samstag", "sonnabend", "sabado"]),
    ("sunday", &["sonntag", "domingo"]),
    ("january", &["januar", "janner", "enero"]),
    ("february", &["februar", "febrero"]),
    ("march", &["marz", "marzo"]),
    ("april", &["abril"]),
    ("may", &["mai", "mayo"]),
    ("june", &["juni", "junio"]),
    ("july", &["juli", "julio"]),
    ("august", &["agosto"]),
    ("september", &["septiembre"]),
    ("october", &["oktober", "octubre"]),
    ("november", &["noviembre"]),
    ("december", &["dezember", "diciembre"]),
    ("oct", &["okt"]),
    ("dec", &["dez", "dic"]),
    ("jan", &["ene"]),
    ("apr", &["abr"]),
    ("on", &["am", "el"]),
    ("in", &["im", "en"]),
    ("of", &["de"]),
];

/// A view of the chunks that translates date words to English.
struct TranslatedChunks<'a>(&'a Chunks<'a>);

impl TranslatedChunks<'_> {
    fn word(&self, at: usize) -> &str {
        to_english(self.0.word(at))
    }

    /// Parses a part of the day at `at`. Returns the number of chunks consumed and the part.
    fn parse_day_part(&self, at: usize) -> (usize, DayPart) {
        let lead = self.0.match_phrase(at, &["por la", "en la", "in the", "am"]).unwrap_or(0);
        // After a day, "Morgen" and "mañana" mean morning rather than tomorrow.
        let part = if matches!(self.0.word(at + lead), "morgen" | "morgens" | "manana") {
            Some(DayPart::Morning)
        } else {
            day_part_from_word(self.word(at + lead))
        };
        part.map_or((0, DayPart::Whole), |part| (lead + 1, part))
    }

    /// Returns whether the query ends at `at`, or continues with a preposition such as "near".
    fn is_end_of_phrase(&self, at: usize) -> bool {
        matches!(self.word(at), "" | "in" | "near" | "under")
    }

    fn raw(&self, at: usize) -> &str {
        self.0.raw(at)
    }
}

/// Returns whether a folded word is a German or Spanish word for a day, a month or the like.
pub(crate) fn is_date_word(word: &str) -> bool {
    to_english(word) != word
}

/// Returns whether a folded word is a month, in any language.
pub(super) fn is_month(word: &str) -> bool {
    month_from_word(to_english(word)).is_some()
}

fn to_english(word: &str) -> &str {
    DATE_WORD_TRANSLATIONS
        .iter()
        .find(|(_english, others)| others.contains(&word))
        .map_or(word, |(english, _)| english)
}

/// Parses a date expression at `at`. Returns the number of chunks consumed and their meaning.
pub(super) fn parse_dates(
    chunks: &Chunks<'_>,
    at: usize,
    habits: &LocaleContext,
) -> Option<(usize, QueryConstraint)> {
    let now = &habits.now;
    let typed = &TranslatedChunks(chunks);
    // Consume a preposition as in "on friday" or "in december", but only if a date follows.
    let lead = usize::from(matches!(typed.word(at), "on" | "in" | "for" | "la"));
    let calendar = DateParser::new(habits);
    let (length, span) = calendar
        .parse_relative(typed, at + lead)
        .or_else(|| calendar.parse_until(typed, at + lead))
        .or_else(|| calendar.parse_range(typed, at + lead))
        .or_else(|| calendar.parse_part_of_month(typed, at + lead))
        .or_else(|| calendar.parse_date_with_weekday(typed, at + lead))
        .or_else(|| calendar.parse_weekday(typed, at + lead, lead == 1))
        .or_else(|| calendar.parse_month(typed, at + lead, lead == 1))?;
    // Exclude the part of the range that has already passed.
    let from = if span.to > now.timestamp() { span.from.max(now.timestamp()) } else { span.from };
    Some((lead + length, QueryConstraint::Days(TimeRange { from, ..span })))
}

/// Returns whether the chunks at `at` specify an end date: "bis 4 Juni".
pub(super) fn is_end_date(chunks: &Chunks<'_>, at: usize, habits: &LocaleContext) -> bool {
    DateParser::new(habits).parse_until(&TranslatedChunks(chunks), at).is_some()
}

struct DateParser<'a> {
    now: &'a ZonedDateTime,
    today: Date,
    is_day_first: bool,
}

/// A part of a day.
#[derive(Clone, Copy)]
enum DayPart {
    Whole,
    Morning,
    Afternoon,
    /// The Spanish afternoon, which lasts until dinner.
    Tarde,
    Night,
}

impl<'a> DateParser<'a> {
    fn new(habits: &'a LocaleContext) -> Self {
        Self { now: &habits.now, today: habits.now.date(), is_day_first: habits.is_day_first }
    }

    fn parse_relative(&self, typed: &TranslatedChunks<'_>, at: usize) -> Option<(usize, TimeRange)> {
        let monday =
            self.today.checked_sub(i64::from(self.today.weekday().to_monday_zero_offset()).days()).ok()?;
        let next_monday = monday.checked_add(7.days()).ok()?;
        if let Some(length) = typed.0.match_phrase(at, &["ubermorgen", "pasado manana", "day after tomorrow"])
        {
            let (more, part) = typed.parse_day_part(at + length);
            return Some((length + more, self.day_part_range(self.today.checked_add(2.days()).ok()?, part)?));
        }
        if let Some(length) = typed.0.match_phrase(at, &["proximo fin de semana", "fin de semana que viene"])
        {
            return Some((length, self.weekend_range(next_monday)?));
        }
        // "la semana que viene" is "next week".
        let (words, more) = match typed.0.match_phrase(at + 1, &["que viene"]) {
            Some(_) => (("next", typed.word(at)), 1),
            None => ((typed.word(at), typed.word(at + 1)), 0),
        };
        let (length, span) = match words {
            ("tonight", _) => (1, self.day_part_range(self.tonight_date()?, DayPart::Night)),
            ("today", _) => {
                let (more, part) = typed.parse_day_part(at + 1);
                (1 + more, self.day_part_range(self.today, part))
            }
            ("this", "night") => (2, self.day_part_range(self.tonight_date()?, DayPart::Night)),
            // "fin de semana", with its article or without one.
            ("fin", "of") if typed.word(at + 2) == "week" => (3, self.weekend_range(monday)),
            ("this", "fin") if typed.word(at + 2) == "of" && typed.word(at + 3) == "week" => {
                (4, self.weekend_range(monday))
            }
            ("tomorrow", _) => {
                let (more, part) = typed.parse_day_part(at + 1);
                (1 + more, self.day_part_range(self.today.tomorrow().ok()?, part))
            }
            ("this", "evening") => (2, self.day_part_range(self.today, DayPart::Night)),
            // "esta mañana" is translated as "this tomorrow".
            ("this", "morning" | "tomorrow") => (2, self.day_part_range(self.today, DayPart::Morning)),
            ("this", "afternoon") => (2, self.day_part_range(self.today, DayPart::Afternoon)),
            ("this", "tarde") => (2, self.day_part_range(self.today, DayPart::Tarde)),
            ("this" | "the", "weekend" | "finde") => (2, self.weekend_range(monday)),
            ("weekend", _) => (1, self.weekend_range(monday)),
            ("next", "weekend") => (2, self.weekend_range(next_monday)),
            ("this", "week") => (2, self.day_range(self.today, next_monday)),
            ("next", "week") => (2, self.day_range(next_monday, next_monday.checked_add(7.days()).ok()?)),
            ("this", "month") => (2, self.day_range(self.today, first_of_next_month(self.today)?)),
            ("next", "month") => {
                let first = first_of_next_month(self.today)?;
                (2, self.day_range(first, first_of_next_month(first)?))
            }
            (_, _) => return None,
        };
        span.map(|span| (length + more, span))
    }

    fn parse_weekday(
        &self,
        typed: &TranslatedChunks<'_>,
        at: usize,
        is_led: bool,
    ) -> Option<(usize, TimeRange)> {
        let (lead, in_next_week) = match typed.word(at) {
            "next" => (1, true),
            "this" => (1, false),
            _ => (0, false),
        };
        let word = typed.word(at + lead);
        let (word, joined) = split_day_part(word);
        let has_part = day_part_from_word(typed.word(at + lead + 1)).is_some();
        let weekday = weekday_from_word(word, is_led || lead == 1 || has_part)?;
        let day = if in_next_week {
            let offset = i64::from(self.today.weekday().to_monday_zero_offset());
            let next_monday = self.today.checked_add((7 - offset).days()).ok()?;
            next_monday.checked_add(i64::from(weekday.to_monday_zero_offset()).days()).ok()?
        } else {
            self.today.checked_add(i64::from(self.today.weekday().until(weekday)).days()).ok()?
        };
        let (more, part) = joined.map_or_else(|| typed.parse_day_part(at + lead + 1), |part| (0, part));
        Some((lead + 1 + more, self.day_part_range(day, part)?))
    }

    /// Parses a range from now through a date: "hasta 4 de junio".
    fn parse_until(&self, typed: &TranslatedChunks<'_>, at: usize) -> Option<(usize, TimeRange)> {
        let lead = typed.0.match_phrase(at, UNTIL_WORDS)?;
        // "up to 20 dec 24" is a price followed by a date.
        if self.parse_month_name_date(typed, at + lead + 1).is_some()
            && parse_day_of_month(typed.word(at + lead)).is_some()
        {
            return None;
        }
        // A currency symbol also marks a price, as in "up to $25 december".
        if typed.raw(at + lead).contains(['$', '€', '£', '¥']) {
            return None;
        }
        let (length, last) = self.parse_date_with_weekday(typed, at + lead)?;
        Some((
            lead + length,
            TimeRange { from: last.from.min(self.now.timestamp()), to: last.to, part: None },
        ))
    }

    /// Parses a date with an optional weekday before or after it: "Saturday, January 9", "Samstagabend, den
    /// 9.1.". The date takes precedence over the weekday.
    fn parse_date_with_weekday(&self, typed: &TranslatedChunks<'_>, at: usize) -> Option<(usize, TimeRange)> {
        if let Some((length, date)) = self.parse_date(typed, at) {
            let more = usize::from(weekday_from_word(typed.word(at + length), false).is_some());
            let (part_length, part) = typed.parse_day_part(at + length + more);
            // In "Jan 13 Night of the Living Dead", the night belongs to the title.
            if typed.word(at + length + more) == "night"
                && !typed.is_end_of_phrase(at + length + more + part_length)
            {
                return Some((length + more, self.day_part_range(date, DayPart::Whole)?));
            }
            return Some((length + more + part_length, self.day_part_range(date, part)?));
        }
        let lead = usize::from(matches!(typed.word(at), "this" | "next"));
        let (word, joined) = split_day_part(typed.word(at + lead));
        if weekday_from_word(word, true).is_none() && !WEEKDAY_ABBREVIATIONS.contains(&word) {
            return None;
        }
        let (more, part) = joined.map_or_else(|| typed.parse_day_part(at + lead + 1), |part| (0, part));
        let before = lead + 1 + more;
        let before =
            before + usize::from(matches!(typed.word(at + before), "the" | "den" | "dem" | "der" | "on"));
        let (length, date) = self.parse_date(typed, at + before)?;
        Some((before + length, self.day_part_range(date, part)?))
    }

    fn parse_date(&self, typed: &TranslatedChunks<'_>, at: usize) -> Option<(usize, Date)> {
        self.parse_month_name_date(typed, at).or_else(|| Some((1, self.parse_numeric_date(typed, at)?)))
    }

    /// Parses a date with a month name: "dec 24", "december 24th, 2026", "24th of december".
    fn parse_month_name_date(&self, typed: &TranslatedChunks<'_>, at: usize) -> Option<(usize, Date)> {
        if let Some(day) = parse_day_of_month(typed.word(at)) {
            let of = usize::from(typed.word(at + 1) == "of");
            let month = month_from_word(typed.word(at + 1 + of))?;
            let of_year = usize::from(typed.word(at + 2 + of) == "of");
            let (more, year) = self.parse_year(typed.word(at + 2 + of + of_year));
            let more = if year.is_some() { more + of_year } else { 0 };
            return Some((2 + of + more, self.resolve_date(year, month, day)?));
        }
        let month = month_from_word(typed.word(at))?;
        let day = parse_day_of_month(typed.word(at + 1))?;
        let (more, year) = self.parse_year(typed.word(at + 2));
        Some((2 + more, self.resolve_date(year, month, day)?))
    }

    /// Parses a whole month: "december", "december 2026".
    fn parse_month(
        &self,
        typed: &TranslatedChunks<'_>,
        at: usize,
        is_led: bool,
    ) -> Option<(usize, TimeRange)> {
        let word = typed.word(at);
        let month = month_from_word(word)?;
        let (more, year) = self.parse_year(typed.word(at + 1));
        // "may", "march" and some abbreviations are also ordinary words, so they need a preposition, a kind
        // of event or a year.
        let is_word = matches!(word, "may" | "march" | "august" | "mar" | "jan" | "jun" | "dec" | "sept");
        let follows_kind = at > 0
            && typed.is_end_of_phrase(at + 1)
            && synonyms::kind_matched_by(typed.word(at - 1)).is_some();
        if is_word && !is_led && !follows_kind && more == 0 {
            return None;
        }
        let year = year.unwrap_or_else(|| match month.cmp(&self.today.month()) {
            // An earlier month refers to next year, except for the previous month, which refers to this year.
            std::cmp::Ordering::Less if self.today.month() - month > 1 => self.today.year() + 1,
            std::cmp::Ordering::Less | std::cmp::Ordering::Equal | std::cmp::Ordering::Greater => {
                self.today.year()
            }
        });
        let first = Date::new(year, month, 1).ok()?;
        Some((1 + more, self.day_range(first, first_of_next_month(first)?)?))
    }

    /// Parses a numeric date: `2026-12-24`, `12/24/2026`, `12/24`, `24.12.2026`, `24.12.26`, `24.12.`.
    fn parse_numeric_date(&self, typed: &TranslatedChunks<'_>, at: usize) -> Option<Date> {
        let raw = typed.raw(at).trim_matches([',', '.', '(', ')']);
        let whole_year = |year: &str| match year.len() {
            4 => parse_digits(year),
            2 => self.parse_year(&format!("20{year}")).1,
            _ => None,
        };
        let date = if raw.contains('-') {
            let parts: Vec<&str> = raw.split('-').collect();
            let [year, month, day] = parts[..] else { return None };
            let is_iso = year.len() == 4 && month.len() == 2 && day.len() == 2;
            Date::new(
                parse_digits(year).filter(|_| is_iso)?,
                parse_two_digits(month)?,
                parse_two_digits(day)?,
            )
            .ok()?
        } else {
            let parts: Vec<&str> = raw.split('/').collect();
            // Accept `4.6.` and `04.06.2027`, but not the price `4.60`.
            let dotted: Vec<&str> = raw.split('.').collect();
            match parts[..] {
                [_] => match dotted[..] {
                    [day, month] if typed.raw(at).trim_end_matches(',').ends_with('.') => {
                        self.resolve_date(None, parse_two_digits(month)?, parse_two_digits(day)?)?
                    }
                    [day, month, year] => {
                        Date::new(whole_year(year)?, parse_two_digits(month)?, parse_two_digits(day)?).ok()?
                    }
                    [..] => return None,
                },
                [first, second] => {
                    self.resolve_day_month_order(None, parse_two_digits(first)?, parse_two_digits(second)?)?
                }
                [first, second, year] => self.resolve_day_month_order(
                    Some(whole_year(year)?),
                    parse_two_digits(first)?,
                    parse_two_digits(second)?,
                )?,
                [..] => return None,
            }
        };
        Some(date)
    }

    /// Uses the user's order of day and month, unless only the other order gives a valid date.
    fn resolve_day_month_order(&self, year: Option<i16>, first: i8, second: i8) -> Option<Date> {
        let (month, day) = if self.is_day_first { (second, first) } else { (first, second) };
        self.resolve_date(year, month, day).or_else(|| self.resolve_date(year, day, month))
    }

    /// Parses a year within ten years of today. Also returns the number of chunks consumed.
    fn parse_year(&self, word: &str) -> (usize, Option<i16>) {
        let year =
            parse_digits(word).filter(|year| word.len() == 4 && (year - self.today.year()).abs() <= 10);
        (usize::from(year.is_some()), year)
    }

    /// Returns the date in `year`, or its next occurrence if there is no year.
    fn resolve_date(&self, year: Option<i16>, month: i8, day: i8) -> Option<Date> {
        if let Some(year) = year {
            return Date::new(year, month, day).ok();
        }
        let years = self.today.year()..=self.today.year() + 1;
        years.filter_map(|year| Date::new(year, month, day).ok()).find(|date| *date >= self.today)
    }

    /// Returns the date that "tonight" refers to. Shortly after midnight, that is yesterday.
    fn tonight_date(&self) -> Option<Date> {
        if self.now.time() < LAST_LATE_SHOW { self.today.yesterday().ok() } else { Some(self.today) }
    }

    /// Returns the range from Friday evening to the start of Monday.
    fn weekend_range(&self, monday: Date) -> Option<TimeRange> {
        let friday = monday.checked_add(4.days()).ok()?;
        self.time_range((friday, EVENING_START), (monday.checked_add(7.days()).ok()?, Time::midnight()))
    }

    fn day_range(&self, first: Date, end: Date) -> Option<TimeRange> {
        self.time_range((first, Time::midnight()), (end, Time::midnight()))
    }

    fn day_part_range(&self, day: Date, part: DayPart) -> Option<TimeRange> {
        let times = match part {
            DayPart::Whole => return self.day_range(day, day.tomorrow().ok()?),
            DayPart::Morning => TimeOfDay::MORNING,
            DayPart::Afternoon => TimeOfDay::AFTERNOON,
            DayPart::Tarde => TimeOfDay::TARDE,
            DayPart::Night => TimeOfDay::NIGHT,
        };
        let end = match times.latest() {
            Some(latest) => (day, latest.wrapping_add(1.minute())),
            None => (day.tomorrow().ok()?, NIGHT_END),
        };
        let range = self.time_range((day, times.earliest().unwrap_or(NIGHT_END)), end)?;
        Some(TimeRange { part: Some(times), ..range })
    }

    fn time_range(&self, from: (Date, Time), to: (Date, Time)) -> Option<TimeRange> {
        let instant = |(date, time): (Date, Time)| {
            date.to_datetime(time)
                .to_zoned_datetime(self.now.time_zone().clone())
                .ok()
                .map(|zoned| zoned.timestamp())
        };
        Some(TimeRange { from: instant(from)?, to: instant(to)?, part: None })
    }
}

fn first_of_next_month(date: Date) -> Option<Date> {
    date.last_of_month().tomorrow().ok()
}

/// Splits a compound such as "Samstagabend" into its day and part of day.
fn split_day_part(word: &str) -> (&str, Option<DayPart>) {
    let joined = ["abend", "nacht", "nachmittag", "vormittag"]
        .iter()
        .find_map(|part| Some((to_english(word.strip_suffix(part)?), day_part_from_word(to_english(part)))));
    let morning = || Some((to_english(word.strip_suffix("morgen")?), Some(DayPart::Morning)));
    joined.or_else(morning).unwrap_or((word, None))
}

fn day_part_from_word(word: &str) -> Option<DayPart> {
    Some(match word {
        "morning" => DayPart::Morning,
        "afternoon" => DayPart::Afternoon,
        "tarde" => DayPart::Tarde,
        "night" | "evening" => DayPart::Night,
        _ => return None,
    })
}

/// Parses a weekday. Abbreviations that are also ordinary words need a context, as in "on sat" or "sat night".
fn weekday_from_word(word: &str, is_led: bool) -> Option<Weekday> {
    Some(match word {
        "monday" | "mondays" => Weekday::Monday,
        "tuesday" | "tuesdays" | "tue" | "tues" => Weekday::Tuesday,
        "wednesday" | "wednesdays" => Weekday::Wednesday,
        "thursday" | "thursdays" | "thu" | "thurs" => Weekday::Thursday,
        "friday" | "fridays" | "fri" => Weekday::Friday,
        "saturday" | "saturdays" => Weekday::Saturday,
        "sunday" | "sundays" => Weekday::Sunday,
        "mon" if is_led => Weekday::Monday,
        "wed" if is_led => Weekday::Wednesday,
        "sat" if is_led => Weekday::Saturday,
        "sun" if is_led => Weekday::Sunday,
        _ => return None,
    })
}

fn month_from_word(word: &str) -> Option<i8> {
    const MONTHS: [(&str, &str); 12] = [
        ("january", "jan"),
        ("february", "feb"),
        ("march", "mar"),
        ("april", "apr"),
        ("may", "may"),
        ("june", "jun"),
        ("july", "jul"),
        ("august", "aug"),
        ("september", "sep"),
        ("october", "oct"),
        ("november", "nov"),
        ("december", "dec"),
    ];
    if word == "sept" {
        return Some(9);
    }
    (1..).zip(MONTHS).find(|(_, (long, short))| word == *long || word == *short).map(|(number, _)| number)
}

/// Parses a day of the month: `24`, `24th`.
fn parse_day_of_month(word: &str) -> Option<i8> {
    let number = ["st", "nd", "rd", "th"].iter().find_map(|end| word.strip_suffix(end)).unwrap_or(word);
    parse_two_digits(number).filter(|day| (1..=31).contains(day))
}

/// Parses a number of one or two digits.
fn parse_two_digits(text: &str) -> Option<i8> {
    parse_digits(text).filter(|_| text.len() <= 2).and_then(|number| i8::try_from(number).ok())
}

fn parse_digits(text: &str) -> Option<i16> {
    let is_number = !text.is_empty() && text.bytes().all(|b| b.is_ascii_digit());
    is_number.then(|| text.parse().ok()).flatten()
}
