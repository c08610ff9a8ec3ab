//! Extracts dates from query text: "tonight", "this weekend", "next friday", "dec 24", "2026-12-24". German
//! and Spanish are supported too: "morgen Abend", "4. Juni", "fin de semana".

use jiff::civil::{Date, Time, Weekday, time};
use jiff::{ToSpan as _, ZonedDateTime};

use super::{Habits, Meaning, Span, Typed as Chunks};

/// Boundaries of the parts of a day.
const EVENING: Time = time(17, 0, 0, 0);
const NIGHT_END: Time = time(4, 0, 0, 0);
const MORNING: Time = time(6, 0, 0, 0);
const NOON: Time = time(12, 0, 0, 0);
const AFTERNOON_END: Time = time(18, 0, 0, 0);
const TARDE_END: Time = time(21, 0, 0, 0);

/// Words that mark the following date as the last day. Some can also precede a maximum price.
const UNTIL: &[&str] = &["until", "till", "up to", "bis", "bis zum", "hasta", "hasta el"];
/// German and Spanish weekday abbreviations, recognized only before a date.
const SHORT_WEEKDAYS: &[&str] =
    &["mo", "di", "mi", "do", "fr", "sa", "so", "lun", "mie", "jue", "vie", "sab", "dom"];

/// English date words, each with its folded German and Spanish equivalents.
const WORDS: &[(&str, &[&str])] = &[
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
struct Typed<'a>(&'a Chunks<'a>);

impl Typed<'_> {
    fn word(&self, at: usize) -> &str {
        english(self.0.word(at))
    }

    /// Parses a part of the day at `at`. Returns the number of chunks consumed and the part.
    fn part_of_day(&self, at: usize) -> (usize, Part) {
        let lead = self.0.phrase(at, &["por la", "en la", "in the", "am"]).unwrap_or(0);
        // After a day, "Morgen" and "mañana" mean morning rather than tomorrow.
        let part = if matches!(self.0.word(at + lead), "morgen" | "manana") {
            Some(Part::Morning)
        } else {
            part_of_day(self.word(at + lead))
        };
        part.map_or((0, Part::Whole), |part| (lead + 1, part))
    }

    fn raw(&self, at: usize) -> &str {
        self.0.raw(at)
    }
}

fn english(word: &str) -> &str {
    WORDS.iter().find(|(_english, others)| others.contains(&word)).map_or(word, |(english, _)| english)
}

/// Parses a date expression at `at`. Returns the number of chunks consumed and their meaning.
pub(super) fn read(chunks: &Chunks<'_>, at: usize, habits: &Habits) -> Option<(usize, Meaning)> {
    let now = &habits.now;
    let typed = &Typed(chunks);
    // Consume a preposition as in "on friday" or "in december", but only if a date follows.
    let lead = usize::from(matches!(typed.word(at), "on" | "in" | "for" | "la"));
    let calendar = Calendar::new(habits);
    let (length, span) = calendar
        .relative(typed, at + lead)
        .or_else(|| calendar.until(typed, at + lead))
        .or_else(|| calendar.dated(typed, at + lead))
        .or_else(|| calendar.weekday(typed, at + lead, lead == 1))
        .or_else(|| calendar.month(typed, at + lead, lead == 1))?;
    // Exclude the part of the range that has already passed.
    let from = if span.to > now.timestamp() { span.from.max(now.timestamp()) } else { span.from };
    Some((lead + length, Meaning::Days(Span { from, to: span.to })))
}

/// Returns whether the chunks at `at` specify an end date: "bis 4 Juni".
pub(super) fn is_last_day(chunks: &Chunks<'_>, at: usize, habits: &Habits) -> bool {
    Calendar::new(habits).until(&Typed(chunks), at).is_some()
}

struct Calendar<'a> {
    now: &'a ZonedDateTime,
    today: Date,
    is_day_first: bool,
}

/// A part of a day.
#[derive(Clone, Copy)]
enum Part {
    Whole,
    Morning,
    Afternoon,
    /// The Spanish afternoon, which lasts until dinner.
    Tarde,
    Night,
}

impl<'a> Calendar<'a> {
    fn new(habits: &'a Habits) -> Self {
        Self { now: &habits.now, today: habits.now.date(), is_day_first: habits.is_day_first }
    }

    fn relative(&self, typed: &Typed<'_>, at: usize) -> Option<(usize, Span)> {
        let monday =
            self.today.checked_sub(i64::from(self.today.weekday().to_monday_zero_offset()).days()).ok()?;
        let next_monday = monday.checked_add(7.days()).ok()?;
        if let Some(length) = typed.0.phrase(at, &["ubermorgen", "pasado manana", "day after tomorrow"]) {
            let (more, part) = typed.part_of_day(at + length);
            return Some((length + more, self.part(self.today.checked_add(2.days()).ok()?, part)?));
        }
        if let Some(length) = typed.0.phrase(at, &["proximo fin de semana", "fin de semana que viene"]) {
            return Some((length, self.weekend(next_monday)?));
        }
        // "la semana que viene" is "next week".
        let (words, more) = match typed.0.phrase(at + 1, &["que viene"]) {
            Some(_) => (("next", typed.word(at)), 1),
            None => ((typed.word(at), typed.word(at + 1)), 0),
        };
        let (length, span) = match words {
            ("tonight", _) => (1, self.part(self.evening_of()?, Part::Night)),
            ("today", _) => {
                let (more, part) = typed.part_of_day(at + 1);
                (1 + more, self.part(self.today, part))
            }
            ("this", "night") => (2, self.part(self.evening_of()?, Part::Night)),
            // "fin de semana", with its article or without one.
            ("fin", "of") if typed.word(at + 2) == "week" => (3, self.weekend(monday)),
            ("this", "fin") if typed.word(at + 2) == "of" && typed.word(at + 3) == "week" => {
                (4, self.weekend(monday))
            }
            ("tomorrow", _) => {
                let (more, part) = typed.part_of_day(at + 1);
                (1 + more, self.part(self.today.tomorrow().ok()?, part))
            }
            ("this", "evening") => (2, self.part(self.today, Part::Night)),
            ("this", "afternoon") => (2, self.part(self.today, Part::Afternoon)),
            ("this", "tarde") => (2, self.part(self.today, Part::Tarde)),
            ("this" | "the", "weekend") => (2, self.weekend(monday)),
            ("weekend", _) => (1, self.weekend(monday)),
            ("next", "weekend") => (2, self.weekend(next_monday)),
            ("this", "week") => (2, self.days(self.today, next_monday)),
            ("next", "week") => (2, self.days(next_monday, next_monday.checked_add(7.days()).ok()?)),
            ("this", "month") => (2, self.days(self.today, month_after(self.today)?)),
            ("next", "month") => {
                let first = month_after(self.today)?;
                (2, self.days(first, month_after(first)?))
            }
            (_, _) => return None,
        };
        span.map(|span| (length + more, span))
    }

    fn weekday(&self, typed: &Typed<'_>, at: usize, is_led: bool) -> Option<(usize, Span)> {
        let (lead, in_next_week) = match typed.word(at) {
            "next" => (1, true),
            "this" => (1, false),
            _ => (0, false),
        };
        let word = typed.word(at + lead);
        let (word, joined) = without_part(word);
        let weekday = weekday(word, is_led || lead == 1)?;
        let day = if in_next_week {
            let offset = i64::from(self.today.weekday().to_monday_zero_offset());
            let next_monday = self.today.checked_add((7 - offset).days()).ok()?;
            next_monday.checked_add(i64::from(weekday.to_monday_zero_offset()).days()).ok()?
        } else {
            self.today.checked_add(i64::from(self.today.weekday().until(weekday)).days()).ok()?
        };
        let (more, part) = joined.map_or_else(|| typed.part_of_day(at + lead + 1), |part| (0, part));
        Some((lead + 1 + more, self.part(day, part)?))
    }

    /// Parses a range from now through a date: "hasta 4 de junio".
    fn until(&self, typed: &Typed<'_>, at: usize) -> Option<(usize, Span)> {
        let lead = typed.0.phrase(at, UNTIL)?;
        // "up to 20 dec 24" is a price followed by a date.
        if self.spelled(typed, at + lead + 1).is_some() && ordinal(typed.word(at + lead)).is_some() {
            return None;
        }
        // A currency symbol also marks a price, as in "up to $25 december".
        if typed.raw(at + lead).contains(['$', '€', '£', '¥']) {
            return None;
        }
        let (length, last) = self.dated(typed, at + lead)?;
        Some((lead + length, Span { from: last.from.min(self.now.timestamp()), to: last.to }))
    }

    /// Parses a date with an optional weekday before or after it: "Saturday, January 9", "Samstagabend, den
    /// 9.1.". The date takes precedence over the weekday.
    fn dated(&self, typed: &Typed<'_>, at: usize) -> Option<(usize, Span)> {
        let date = |at: usize| self.spelled(typed, at).or_else(|| Some((1, self.numeric(typed, at)?)));
        if let Some((length, date)) = date(at) {
            let more = usize::from(weekday(typed.word(at + length), false).is_some());
            return Some((length + more, self.part(date, Part::Whole)?));
        }
        let lead = usize::from(matches!(typed.word(at), "this" | "next"));
        let (word, joined) = without_part(typed.word(at + lead));
        if weekday(word, true).is_none() && !SHORT_WEEKDAYS.contains(&word) {
            return None;
        }
        let (more, part) = joined.map_or_else(|| typed.part_of_day(at + lead + 1), |part| (0, part));
        let before = lead + 1 + more;
        let before =
            before + usize::from(matches!(typed.word(at + before), "the" | "den" | "dem" | "der" | "on"));
        let (length, date) = date(at + before)?;
        Some((before + length, self.part(date, part)?))
    }

    /// Parses a date with a month name: "dec 24", "december 24th, 2026", "24th of december".
    fn spelled(&self, typed: &Typed<'_>, at: usize) -> Option<(usize, Date)> {
        if let Some(day) = ordinal(typed.word(at)) {
            let of = usize::from(typed.word(at + 1) == "of");
            let month = month(typed.word(at + 1 + of))?;
            let of_year = usize::from(typed.word(at + 2 + of) == "of");
            let (more, year) = self.year(typed.word(at + 2 + of + of_year));
            let more = if year.is_some() { more + of_year } else { 0 };
            return Some((2 + of + more, self.date(year, month, day)?));
        }
        let (month, day) = (month(typed.word(at))?, ordinal(typed.word(at + 1))?);
        let (more, year) = self.year(typed.word(at + 2));
        Some((2 + more, self.date(year, month, day)?))
    }

    /// Parses a whole month: "december", "december 2026".
    fn month(&self, typed: &Typed<'_>, at: usize, is_led: bool) -> Option<(usize, Span)> {
        let word = typed.word(at);
        let month = month(word)?;
        let (more, year) = self.year(typed.word(at + 1));
        // "may", "march" and some abbreviations are also ordinary words, so they need a preposition or a
        // year.
        let is_word = matches!(word, "may" | "march" | "august" | "mar" | "jan" | "jun" | "dec" | "sept");
        if is_word && !is_led && more == 0 {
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
        Some((1 + more, self.days(first, month_after(first)?)?))
    }

    /// Parses a numeric date: `2026-12-24`, `12/24/2026`, `12/24`, `24.12.2026`, `24.12.26`, `24.12.`.
    fn numeric(&self, typed: &Typed<'_>, at: usize) -> Option<Date> {
        let raw = typed.raw(at).trim_matches([',', '.', '(', ')']);
        let whole_year = |year: &str| match year.len() {
            4 => digits(year),
            2 => self.year(&format!("20{year}")).1,
            _ => None,
        };
        let date = if raw.contains('-') {
            let parts: Vec<&str> = raw.split('-').collect();
            let [year, month, day] = parts[..] else { return None };
            let is_iso = year.len() == 4 && month.len() == 2 && day.len() == 2;
            Date::new(digits(year).filter(|_| is_iso)?, small(month)?, small(day)?).ok()?
        } else {
            let parts: Vec<&str> = raw.split('/').collect();
            // Accept `4.6.` and `04.06.2027`, but not the price `4.60`.
            let dotted: Vec<&str> = raw.split('.').collect();
            match parts[..] {
                [_] => match dotted[..] {
                    [day, month] if typed.raw(at).trim_end_matches(',').ends_with('.') => {
                        self.date(None, small(month)?, small(day)?)?
                    }
                    [day, month, year] => Date::new(whole_year(year)?, small(month)?, small(day)?).ok()?,
                    [..] => return None,
                },
                [first, second] => self.slashed(None, small(first)?, small(second)?)?,
                [first, second, year] => {
                    self.slashed(Some(whole_year(year)?), small(first)?, small(second)?)?
                }
                [..] => return None,
            }
        };
        Some(date)
    }

    /// Uses the user's order of day and month, unless only the other order gives a valid date.
    fn slashed(&self, year: Option<i16>, first: i8, second: i8) -> Option<Date> {
        let (month, day) = if self.is_day_first { (second, first) } else { (first, second) };
        self.date(year, month, day).or_else(|| self.date(year, day, month))
    }

    /// Parses a year within ten years of today. Also returns the number of chunks consumed.
    fn year(&self, word: &str) -> (usize, Option<i16>) {
        let year = digits(word).filter(|year| word.len() == 4 && (year - self.today.year()).abs() <= 10);
        (usize::from(year.is_some()), year)
    }

    /// Returns the date in `year`, or its next occurrence if there is no year.
    fn date(&self, year: Option<i16>, month: i8, day: i8) -> Option<Date> {
        if let Some(year) = year {
            return Date::new(year, month, day).ok();
        }
        let years = self.today.year()..=self.today.year() + 1;
        years.filter_map(|year| Date::new(year, month, day).ok()).find(|date| *date >= self.today)
    }

    /// Returns the date that "tonight" refers to. Before 4 AM, that is yesterday.
    fn evening_of(&self) -> Option<Date> {
        if self.now.time() < NIGHT_END { self.today.yesterday().ok() } else { Some(self.today) }
    }

    /// Returns the range from Friday evening to the start of Monday.
    fn weekend(&self, monday: Date) -> Option<Span> {
        let friday = monday.checked_add(4.days()).ok()?;
        self.span((friday, EVENING), (monday.checked_add(7.days()).ok()?, Time::midnight()))
    }

    fn days(&self, first: Date, end: Date) -> Option<Span> {
        self.span((first, Time::midnight()), (end, Time::midnight()))
    }

    fn part(&self, day: Date, part: Part) -> Option<Span> {
        match part {
            Part::Whole => self.days(day, day.tomorrow().ok()?),
            Part::Morning => self.span((day, MORNING), (day, NOON)),
            Part::Afternoon => self.span((day, NOON), (day, AFTERNOON_END)),
            Part::Tarde => self.span((day, NOON), (day, TARDE_END)),
            Part::Night => self.span((day, EVENING), (day.tomorrow().ok()?, NIGHT_END)),
        }
    }

    fn span(&self, from: (Date, Time), to: (Date, Time)) -> Option<Span> {
        let instant = |(date, time): (Date, Time)| {
            date.to_datetime(time)
                .to_zoned_datetime(self.now.time_zone().clone())
                .ok()
                .map(|zoned| zoned.timestamp())
        };
        Some(Span { from: instant(from)?, to: instant(to)? })
    }
}

fn month_after(date: Date) -> Option<Date> {
    date.last_of_month().tomorrow().ok()
}

/// Splits a compound such as "Samstagabend" into its day and part of day.
fn without_part(word: &str) -> (&str, Option<Part>) {
    let joined = ["abend", "nacht", "nachmittag", "vormittag"]
        .iter()
        .find_map(|part| Some((english(word.strip_suffix(part)?), part_of_day(english(part)))));
    joined.unwrap_or((word, None))
}

fn part_of_day(word: &str) -> Option<Part> {
    Some(match word {
        "morning" => Part::Morning,
        "afternoon" | "matinee" => Part::Afternoon,
        "tarde" => Part::Tarde,
        "night" | "evening" => Part::Night,
        _ => return None,
    })
}

/// Parses a weekday. Abbreviations that are also ordinary words must follow "on", "this" or "next".
fn weekday(word: &str, is_led: bool) -> Option<Weekday> {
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

fn month(word: &str) -> Option<i8> {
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
fn ordinal(word: &str) -> Option<i8> {
    let number = ["st", "nd", "rd", "th"].iter().find_map(|end| word.strip_suffix(end)).unwrap_or(word);
    small(number).filter(|day| (1..=31).contains(day))
}

/// Parses a number of one or two digits.
fn small(text: &str) -> Option<i8> {
    digits(text).filter(|_| text.len() <= 2).and_then(|number| i8::try_from(number).ok())
}

fn digits(text: &str) -> Option<i16> {
    let is_number = !text.is_empty() && text.bytes().all(|b| b.is_ascii_digit());
    is_number.then(|| text.parse().ok()).flatten()
}
