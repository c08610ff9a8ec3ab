//! Extracts a time of day from query text: "matinee", "after 9pm", "zwischen 18 und 20 Uhr", "a las ocho".

use super::dates::is_date_word;
use super::scanner::Scanner;
use crate::time_of_day::{FIRST_MINUTE, LAST_MINUTE, MINUTES_PER_DAY, TimeOfDay, program_minute};

const NOON: u16 = 12 * 60;

const PARTS_OF_DAY: &[(TimeOfDay, &str)] = &[
    (TimeOfDay::hours(6, 10), "early morning|fruhmorgens|fruhen morgen"),
    (
        TimeOfDay::MORNING,
        "morning|mornings|before lunch|morgens|am morgen|vormittag|vormittags|por la manana|en la manana|de la manana|\
         por las mananas|mananas",
    ),
    (TimeOfDay::hours(10, 12), "late morning|spaten vormittag"),
    (TimeOfDay::hours(6, 14), "matinal|matinales"),
    (TimeOfDay::hours(10, 17), "matinee|matinees|matineen|matine|matines"),
    (TimeOfDay::hours(11, 14), "noon|midday|lunchtime|lunch time|mittag|mittags|mittagszeit|mediodia"),
    (TimeOfDay::hours(6, 18), "daytime|during the day|early|tagsuber|fruh|durante el dia|de dia|temprano"),
    (TimeOfDay::hours(12, 15), "early afternoon|fruhen nachmittag"),
    (TimeOfDay::AFTERNOON, "afternoon|afternoons|nachmittag|nachmittags"),
    (TimeOfDay::TARDE, "tarde|tardes"),
    (
        TimeOfDay::hours(15, 18),
        "late afternoon|after school|spaten nachmittag|nach der schule|despues del cole",
    ),
    (TimeOfDay::hours(17, 20), "early evening|fruhen abend|fruher abend|vorabend"),
    (
        TimeOfDay::hours(17, 24),
        "evening|evenings|after work|abend|abends|feierabend|nach feierabend|nach der arbeit|despues del trabajo",
    ),
    (TimeOfDay::NIGHT, "night|nights|nighttime|night time|noche|noches|nocturno|nocturna"),
    (
        TimeOfDay::LATE,
        "late|late night|late nights|latenight|late at night|late evening|late in the evening|spat|spate|\
         spaten abend|spatabends|spat abends|spat am abend|nacht|nachts|muy tarde|tarde en la noche|\
         tarde por la noche|golfa|golfas|trasnoche",
    ),
    (TimeOfDay::hours(6, 21), "not late|not too late|nicht spat|nicht zu spat|nicht so spat|no muy tarde"),
    (TimeOfDay::hours(23, 26), "midnight|mitternacht|mitternachts|medianoche"),
    (TimeOfDay::hours(24, 30), "madrugada"),
    (TimeOfDay::hours(19, 30), "after dinner|after dark|nach dem abendessen|despues de cenar"),
    (TimeOfDay::hours(6, 19), "before dinner|before bedtime|vor dem abendessen|antes de cenar"),
    (TimeOfDay::hours(13, 18), "after lunch|nach dem mittagessen|despues de comer"),
];

/// The relation of a start to the time that follows.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Bound {
    After,
    Before,
    /// Like `Before`, but inclusive.
    Until,
    At,
    Around,
}

const BOUNDS: &[(Bound, &str)] = &[
    (
        Bound::After,
        "after|past|from|later than|not before|no earlier than|not earlier than|nach|ab|nicht vor|fruhestens|\
         fruhestens um|spater als|despues de|despues del|desde|a partir de|a partir del|no antes de|pasadas",
    ),
    (Bound::Before, "before|earlier than|vor|fruher als|antes de|antes del"),
    (
        Bound::Until,
        "by|until|till|til|no later than|not later than|not after|bis|bis spatestens|spatestens|spatestens um|\
         nicht nach|nicht spater als|hasta|no mas tarde de|no despues de",
    ),
    (Bound::At, "at|um|a"),
    (Bound::Around, "around|about|at around|at about|gegen|um etwa|sobre|hacia|alrededor de|a eso de"),
];
/// After these words, a number alone is an hour: "after 9".
const WORDS_BEFORE_HOURS: &str = "after|before|at|around|than|nach|ab|vor|um|gegen";

#[derive(Clone, Copy)]
enum HalfOfDay {
    Am,
    Pm,
    /// From the evening into the small hours.
    Night,
}

const HALVES_OF_DAY: &[(HalfOfDay, &str)] = &[
    (HalfOfDay::Am, "am|a m|in the morning|morgens|vormittags|fruh|de la manana|de la madrugada"),
    (HalfOfDay::Pm, "pm|p m|in the afternoon|nachmittags|de la tarde|del mediodia"),
    (HalfOfDay::Night, "in the evening|at night|abends|nachts|de la noche"),
];

/// A time as typed.
#[derive(Clone, Copy)]
struct Clock {
    /// The two readings, in minutes of the program day and ascending. They are equal if the time is unambiguous.
    readings: [u16; 2],
    /// Whether it has a unit, minutes or an article that other numbers lack.
    is_marked: bool,
    /// Whether the notation suggests the 24-hour clock.
    is_24_hour: bool,
}

pub(super) fn parse_time_of_day(scanner: &mut Scanner<'_>) -> Option<TimeOfDay> {
    if scanner.is_at("early music") || scanner.is_at("night") && scanner.follows("date", 1) {
        return None;
    }
    let first = parse_one(scanner)?;
    let second = scanner.attempt(|scanner| scanner.take("or|oder|o").then(|| parse_one(scanner))?);
    Some(second.map_or(first, |second| first.widened_by(second)))
}

fn parse_one(scanner: &mut Scanner<'_>) -> Option<TimeOfDay> {
    scanner
        .attempt(parse_range)
        .or_else(|| scanner.attempt(parse_bounded))
        .or_else(|| scanner.take_from(PARTS_OF_DAY))
}

/// Parses "between 6 and 9", "7-9pm" or "von 18 bis 20 Uhr".
fn parse_range(scanner: &mut Scanner<'_>) -> Option<TimeOfDay> {
    let is_between = scanner.take("between|zwischen|entre");
    let is_led = is_between || scanner.take("from|von|ab|de|desde");
    let start = parse_clock(scanner)?;
    // "Toy Story 5 a las 7" has no range.
    let is_joined = scanner.take("-|to|until|till|through|bis")
        || (is_led || start.is_marked) && scanner.take("a|hasta")
        || is_between && scanner.take("and|und|y");
    let end = parse_clock(scanner)?;
    // A dash between spaces is not a token: "7pm - 9pm".
    let is_range = if is_joined {
        start.is_marked || end.is_marked || is_led && start.is_ambiguous() && end.is_ambiguous()
    } else {
        start.is_marked && end.is_marked
    };
    let first = if end.is_ambiguous() {
        start.likeliest(Bound::At, scanner)
    } else {
        start.readings.into_iter().rfind(|first| *first < end.readings[0])?
    };
    let last = end.readings.into_iter().find(|last| *last > first).unwrap_or(LAST_MINUTE);
    TimeOfDay::new(first, last).filter(|_range| is_range)
}

/// Parses "after 9", "bis 22 Uhr", "8pm" or "9pm or later".
fn parse_bounded(scanner: &mut Scanner<'_>) -> Option<TimeOfDay> {
    let before = scanner.take_from(BOUNDS);
    let expects_hour = before.is_some() && scanner.follows(WORDS_BEFORE_HOURS, 1);
    let is_named = scanner.is_at("noon|midday|midnight|mittag|mitternacht|mediodia|medianoche");
    let clock = parse_clock(scanner).filter(|clock| clock.is_marked || expects_hour)?;
    let behind = scanner.take_from(&[
        (Bound::After, "+|or later|and later|or after|onward|onwards|oder spater|en adelante|o mas tarde"),
        (Bound::Until, "or earlier|or before|at the latest|oder fruher|o antes"),
        (Bound::Around, "ish"),
    ]);
    let bound = behind.or(before).unwrap_or(Bound::At);
    let minute = clock.likeliest(bound, scanner);
    match bound {
        Bound::After => TimeOfDay::new(minute, LAST_MINUTE),
        Bound::Before => TimeOfDay::new(FIRST_MINUTE, minute - 1),
        Bound::Until => TimeOfDay::new(FIRST_MINUTE, minute),
        // "Midnight" is a part of the day.
        Bound::At if is_named => None,
        Bound::At => TimeOfDay::new(minute - 30, minute + 30),
        Bound::Around => TimeOfDay::new(minute - 60, minute + 60),
    }
}

fn parse_clock(scanner: &mut Scanner<'_>) -> Option<Clock> {
    let named = [
        (NOON, "noon|12 noon|midday|mittag|mediodia|el mediodia"),
        (MINUTES_PER_DAY, "midnight|12 midnight|mitternacht|medianoche|la medianoche"),
    ];
    if let Some(minute) = scanner.take_from(&named) {
        return Some(Clock { readings: [minute; 2], is_marked: true, is_24_hour: false });
    }
    // "Las dos torres" is no time, but "a las dos" is one.
    let has_article =
        scanner.follows("a|de|desde|hasta|entre|y|sobre|hacia|pasadas", 1) && scanner.take("las|la");
    let is_half_before = scanner.take("halb");
    let is_half_past = scanner.take("half past");
    let has_leading_zero = scanner.peek().starts_with('0');
    let hour = u16::from(scanner.take_number().filter(|hour| *hour <= 24)?);
    let minutes = scanner.attempt(|scanner| {
        let has_minutes = scanner.take(":|h") && scanner.peek().len() == 2;
        has_minutes.then(|| scanner.take_number())?.filter(|minutes| *minutes < 60)
    });
    let is_half_past = is_half_past || scanner.take("y media");
    let is_24_hour = scanner.take("uhr|h|hrs") || (has_article || hour > 12) && scanner.take("horas");
    let has_unit = scanner.take("oclock|o clock") || is_24_hour;
    let half = scanner.attempt(|scanner| {
        // In "um 8 am Samstag" and "für 2 am 4. Juni", "am" is German.
        let half = scanner.take_from(HALVES_OF_DAY)?;
        let next = scanner.peek();
        let is_before_date = is_date_word(next) || next == "?" || next.parse::<u8>().is_ok();
        (!scanner.follows("am", 1) || !is_before_date).then_some(half)
    });
    let is_quantity = scanner.is_at("$|:|euro|euros|dollars|year|years|jahre|jahren|anos")
        || minutes.is_none() && scanner.is_at_currency_or_month();
    if is_quantity && half.is_none() && !has_unit {
        return None;
    }
    let past = if is_half_past { 30 } else { minutes.map_or(0, u16::from) };
    let reading = |hour: u16| {
        let minute = hour * 60 + past + MINUTES_PER_DAY - if is_half_before { 30 } else { 0 };
        program_minute(minute % MINUTES_PER_DAY)
    };
    let [am, pm] = [hour % 12, hour % 12 + 12].map(reading);
    let readings = match half {
        _ if hour > 12 || has_leading_zero && half.is_none() => [reading(hour); 2],
        Some(HalfOfDay::Am) => [am; 2],
        Some(HalfOfDay::Night) if hour % 12 < 5 => [am; 2],
        Some(HalfOfDay::Pm | HalfOfDay::Night) => [pm; 2],
        None => [am.min(pm), am.max(pm)],
    };
    let is_marked =
        has_article || has_unit || half.is_some() || minutes.is_some() || is_half_before || is_half_past;
    Some(Clock { readings, is_marked, is_24_hour })
}

impl Clock {
    const fn is_ambiguous(self) -> bool {
        self.readings[0] != self.readings[1]
    }

    /// Chooses a reading by the query's other words, or else by when events usually start.
    fn likeliest(self, bound: Bound, query: &Scanner<'_>) -> u16 {
        let [early, late] = self.readings;
        let hour = early / 60;
        let is_late = if query.has_anywhere("morning|morgens|vormittag|vormittags|fruh|matinee|matinal") {
            false
        } else if query.has_anywhere("tonight|night|evening|late|abend|abends|nacht|nachts|noche") {
            hour < 17
        } else if self.is_24_hour {
            hour < 9
        } else {
            match bound {
                Bound::After => hour < 12,
                Bound::Before | Bound::Until => hour < 11,
                Bound::At | Bound::Around => hour < 10,
            }
        };
        if is_late { late } else { early }
    }
}
