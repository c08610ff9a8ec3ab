//! Localized dates and times, shown in the venue's time zone with the zone's name.

use std::cell::RefCell;
use std::collections::VecDeque;

use icu_calendar::{Date, Gregorian};
use icu_datetime::fieldsets::{self, zone};
use icu_datetime::{FixedCalendarDateTimeFormatter, NoCalendarFormatter};
use icu_time::zone::{IanaParser, UtcOffset};
use icu_time::{DateTime, Time, TimeZone as KnownZone};
use jiff::tz::TimeZone;
use jiff::{Timestamp, ZonedDateTime};
use marquee_ledger::gift_cards::products::UNDATED_MS;

use super::Texts;
use super::language::Language;
use crate::language_tags::{canonical_locale, primary_subtag};
use crate::locale::Locale;

/// An instant in the formats that pages use.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct FormattedTime {
    /// ISO 8601, with the UTC offset.
    pub iso: String,
    /// For example `Sat, Dec 5, 7:30 PM EST`. Includes the year unless it is the current one.
    pub text: String,
    /// For example `7:30 PM`.
    pub time: String,
    /// For example `EST`.
    pub zone: String,
    /// For example `Saturday, December 5`. Includes the year unless it is the current one.
    pub date: String,
    /// For example `Dec`.
    pub month: String,
    /// For example `5`.
    pub day: String,
    /// For example `Sat`.
    pub weekday: String,
}

impl FormattedTime {
    /// Formats an instant in English, for feeds and other untranslated output.
    pub fn new(at_ms: u64, zone: &TimeZone, now_ms: u64) -> Self {
        Texts::for_language(Language::English).format_time(at_ms, zone, now_ms)
    }

    /// Returns [`text`](Self::text) without the time zone, for readers who work at the venue.
    #[must_use]
    pub fn without_zone(&self) -> &str {
        self.text.strip_suffix(self.zone.as_str()).map_or(self.text.as_str(), str::trim_end)
    }
}

type DateFormatter<F> = FixedCalendarDateTimeFormatter<Gregorian, F>;

/// The date and time formatters of a locale.
pub(crate) struct DateTimeFormatters {
    text: DateFormatter<fieldsets::MDET>,
    text_with_year: DateFormatter<fieldsets::YMDET>,
    date: DateFormatter<fieldsets::MDE>,
    date_with_year: DateFormatter<fieldsets::YMDE>,
    time: NoCalendarFormatter<fieldsets::T>,
    month: DateFormatter<fieldsets::M>,
    weekday: DateFormatter<fieldsets::E>,
    zone: NoCalendarFormatter<zone::SpecificShort>,
}

impl DateTimeFormatters {
    /// A language without data gets the English formats.
    pub(crate) fn new(tag: &str) -> Self {
        let known = canonical_locale(if has_date_formats(tag) { tag } else { Language::English.tag() });
        let locale = || (&known).into();
        // The data is compiled in, and falls back to the root locale.
        let there = "formats of dates are compiled in";
        Self {
            text: DateFormatter::try_new(locale(), fieldsets::MDE::medium().with_time_hm()).expect(there),
            text_with_year: DateFormatter::try_new(locale(), fieldsets::YMDE::medium().with_time_hm())
                .expect(there),
            date: DateFormatter::try_new(locale(), fieldsets::MDE::long()).expect(there),
            date_with_year: DateFormatter::try_new(locale(), fieldsets::YMDE::long()).expect(there),
            time: NoCalendarFormatter::try_new(locale(), fieldsets::T::hm()).expect(there),
            month: DateFormatter::try_new(locale(), fieldsets::M::medium()).expect(there),
            weekday: DateFormatter::try_new(locale(), fieldsets::E::short()).expect(there),
            zone: NoCalendarFormatter::try_new(locale(), zone::SpecificShort).expect(there),
        }
    }
}

/// Returns whether a language has formats of its own. Those of the root locale write January as `M01`.
pub(crate) fn has_date_formats(tag: &str) -> bool {
    let sample = |tag: &str| {
        let format = DateFormatter::try_new(canonical_locale(tag).into(), fieldsets::MDE::long()).ok()?;
        let date = Date::try_new_gregorian(2000, 1, 15).ok()?;
        Some(format.format(&date).to_string())
    };
    sample(tag) != sample("und")
}

const RECENT_TIMES_MAX: usize = 64;

/// Everything that a [`FormattedTime`] depends on.
#[derive(PartialEq, Eq)]
struct TimeKey {
    at_ms: u64,
    locale: Locale,
    current_year: i16,
    zone: TimeZone,
}

thread_local! {
    /// Newest first. Every page and e-mail of a sale shows the same few times.
    static RECENT_TIMES: RefCell<VecDeque<(TimeKey, FormattedTime)>> = const { RefCell::new(VecDeque::new()) };
}

impl Texts {
    /// Formats an instant in a time zone. `now_ms` determines whether the year is shown.
    ///
    /// For the start of an undated performance, `text` and `date` say so, and the other fields are empty.
    pub fn format_time(self, at_ms: u64, zone: &TimeZone, now_ms: u64) -> FormattedTime {
        if at_ms == UNDATED_MS {
            let text = self.t("card-sale-undated").into_owned();
            return FormattedTime { date: text.clone(), text, ..FormattedTime::default() };
        }
        let current_year = to_zoned(now_ms, zone).year();
        let key = TimeKey { at_ms, locale: self.locale(), current_year, zone: zone.clone() };
        RECENT_TIMES.with_borrow_mut(|recent| {
            if let Some((_key, time)) = recent.iter().find(|(known, _time)| *known == key) {
                return time.clone();
            }
            let time = self.format_time_uncached(at_ms, zone, current_year);
            recent.truncate(RECENT_TIMES_MAX - 1);
            recent.push_front((key, time.clone()));
            time
        })
    }

    fn format_time_uncached(self, at_ms: u64, zone: &TimeZone, current_year: i16) -> FormattedTime {
        let at = to_zoned(at_ms, zone);
        let is_this_year = at.year() == current_year;
        let formats = &self.locale().data().dates;
        let shown = to_icu_date_time(&at);
        let zone = self.zone_abbreviation(&at);
        let text = match is_this_year {
            true => formats.text.format(&shown).to_string(),
            false => formats.text_with_year.format(&shown).to_string(),
        };
        let date = match is_this_year {
            true => formats.date.format(&shown.date).to_string(),
            false => formats.date_with_year.format(&shown.date).to_string(),
        };
        // French writes the first of a month as an ordinal, which the locale data does not.
        let is_ordinal = at.day() == 1 && primary_subtag(self.tag()) == "fr";
        let with_ordinal = |text: String| if is_ordinal { text.replacen(" 1 ", " 1er ", 1) } else { text };
        FormattedTime {
            iso: at.strftime("%Y-%m-%dT%H:%M:%S%:z").to_string(),
            text: with_ordinal(replace_no_break_spaces(&format!("{text} {zone}"))),
            time: replace_no_break_spaces(&formats.time.format(&shown.time).to_string()),
            date: with_ordinal(replace_no_break_spaces(&date)),
            zone,
            month: formats.month.format(&shown.date).to_string(),
            day: if is_ordinal { "1er".to_owned() } else { at.day().to_string() },
            weekday: formats.weekday.format(&shown.date).to_string(),
        }
    }

    /// Returns the zone's abbreviation in this language, such as `EST` or `MEZ`, or "local time" if there is
    /// none.
    fn zone_abbreviation(self, at: &ZonedDateTime) -> String {
        let formats = &self.locale().data().dates;
        let known = at.time_zone().iana_name().map(|name| IanaParser::new().parse(name));
        let Some(known) = known.filter(|known| *known != KnownZone::UNKNOWN) else {
            return at.strftime("%Z").to_string();
        };
        let zone = known.with_offset(to_icu_offset(at));
        let shown = to_icu_date_time(at);
        let name = formats.zone.format(&zone.at_date_time(shown)).to_string();
        let is_name = |name: &str| name.bytes().all(|byte| byte.is_ascii_alphabetic());
        if is_name(&name) {
            return name;
        }
        // English readers know the abbreviations of the time zone database.
        let abbreviation = at.strftime("%Z").to_string();
        if self.locale().is_english() && is_name(&abbreviation) {
            return abbreviation;
        }
        // Fall back to "local time". The city in a time zone's name is rarely the venue's city.
        self.t("time-at-venue").into_owned()
    }
}

fn to_zoned(at_ms: u64, zone: &TimeZone) -> ZonedDateTime {
    let at = i64::try_from(at_ms).ok().and_then(|at| Timestamp::from_millisecond(at).ok());
    ZonedDateTime::new(at.unwrap_or(Timestamp::MAX), zone.clone())
}

/// Converts a date and time to the formatters' types.
fn to_icu_date_time(at: &ZonedDateTime) -> DateTime<Gregorian> {
    let month = at.month().unsigned_abs();
    let day = at.day().unsigned_abs();
    let date = Date::try_new_gregorian(at.year().into(), month, day);
    let time =
        Time::try_new(at.hour().unsigned_abs(), at.minute().unsigned_abs(), at.second().unsigned_abs(), 0);
    // This cannot fail, because `jiff` and ICU use the same calendar and time ranges.
    DateTime { date: date.expect("a valid date converts"), time: time.expect("a valid time converts") }
}

fn to_icu_offset(at: &ZonedDateTime) -> Option<UtcOffset> {
    UtcOffset::try_from_seconds(at.offset().seconds()).ok()
}

/// Replaces the locale data's no-break spaces, which some fonts lack and text searches do not match.
fn replace_no_break_spaces(text: &str) -> String {
    text.replace(['\u{202f}', '\u{a0}'], " ")
}

#[cfg(test)]
mod tests {
    use super::*;

    /// December 5, 2025, 7:30 PM in New York.
    const START_MS: u64 = 1_764_981_000_000;
    const NOW_MS: u64 = 1_764_000_000_000;

    fn format_start(language: Language, zone: &str, now_ms: u64) -> FormattedTime {
        Texts::for_language(language).format_time(START_MS, &TimeZone::get(zone).unwrap(), now_ms)
    }

    #[test]
    fn cached_times_depend_on_language_zone_and_current_year() {
        for texts in Locale::all().map(Texts::for_locale) {
            for name in ["America/New_York", "Europe/Berlin", "America/New_York"] {
                let zone = TimeZone::get(name).unwrap();
                for (now_ms, year) in [(NOW_MS, 2025), (1_700_000_000_000, 2023)] {
                    let expected = texts.format_time_uncached(START_MS, &zone, year);
                    assert_eq!(texts.format_time(START_MS, &zone, now_ms), expected);
                }
            }
        }
    }

    #[test]
    fn times_are_local_and_name_their_zone() {
        let english = format_start(Language::English, "America/New_York", NOW_MS);
        assert_eq!(english.text, "Fri, Dec 5, 7:30 PM EST");
        assert_eq!(english.iso, "2025-12-05T19:30:00-05:00");
        assert_eq!(english.date, "Friday, December 5");
        assert_eq!(
            (english.month.as_str(), english.day.as_str(), english.weekday.as_str()),
            ("Dec", "5", "Fri")
        );
        let german = format_start(Language::German, "America/New_York", NOW_MS);
        assert_eq!(german.text, "Fr., 5. Dez., 19:30 Ortszeit");
        assert_eq!(german.date, "Freitag, 5. Dezember");
        let spanish = format_start(Language::Spanish, "America/New_York", NOW_MS);
        assert_eq!(spanish.text, "vie, 5 dic, 19:30 hora local");
        let date = |tag| Texts::for_tag(tag).format_time(START_MS, &TimeZone::UTC, NOW_MS).date;
        assert_eq!(["fr", "pt-BR"].map(date), ["samedi 6 décembre", "sábado, 6 de dezembro"]);
    }

    #[test]
    fn french_writes_the_first_of_a_month_as_an_ordinal() {
        let first_ms = START_MS - 5 * 86_400_000;
        let first = |tag| Texts::for_tag(tag).format_time(first_ms, &TimeZone::UTC, NOW_MS);
        let french = first("fr");
        assert_eq!([french.date, french.day], ["lundi 1er décembre", "1er"]);
        assert!(french.text.starts_with("lun. 1er déc."), "{}", french.text);
        assert_eq!(first("pt-BR").date, "segunda-feira, 1 de dezembro");
    }

    #[test]
    fn a_language_without_data_has_english_dates() {
        let date = Date::try_new_gregorian(2027, 1, 15).unwrap();
        let formats = DateTimeFormatters::new("tlh");
        assert_eq!(formats.date.format(&date).to_string(), "Friday, January 15");
    }

    #[test]
    fn zones_have_the_name_that_readers_know() {
        let zone = |language, zone| format_start(language, zone, NOW_MS).zone;
        assert_eq!(zone(Language::German, "Europe/Berlin"), "MEZ");
        assert_eq!(zone(Language::English, "Europe/Berlin"), "CET");
        assert_eq!(zone(Language::English, "Asia/Tokyo"), "JST");
        assert_eq!(zone(Language::English, "Asia/Dubai"), "local time");
        assert_eq!(zone(Language::German, "UTC"), "UTC");
        assert_eq!(zone(Language::English, "America/Los_Angeles"), "PST");
        assert_eq!(zone(Language::Spanish, "Asia/Tokyo"), "hora local");
    }

    #[test]
    fn year_is_shown_unless_it_is_the_current_one() {
        let later = format_start(Language::English, "America/New_York", NOW_MS + 90 * 86_400_000);
        assert_eq!(later.text, "Fri, Dec 5, 2025, 7:30 PM EST");
        assert_eq!(later.date, "Friday, December 5, 2025");
        assert_eq!(
            Texts::for_language(Language::English).format_time(u64::MAX, &TimeZone::UTC, NOW_MS).iso.len(),
            25
        );
    }
}
