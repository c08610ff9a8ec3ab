//! Query understanding: extracts a location, dates, times, an audience, accessibility features, a price and event
//! kinds from the text.
//!
//! "jazz near 60601 this weekend under $50" yields the word `jazz`, a location, three days and a price. This
//! module only parses. The [search](crate::search) decides whether a match is actually part of a name
//! ("Midnight in Paris", "Friday Night Lights"), because it has access to the indexed names.

mod access;
mod ages;
mod dates;
mod glossary;
mod place;
mod price;
mod scanner;
mod times;

use std::ops::Range;

use jiff::{Timestamp, ZonedDateTime};

pub(crate) use self::dates::is_date_word;
pub use self::glossary::QueryLanguage;
pub(crate) use self::glossary::{add_glosses, detect_language};
pub(crate) use self::place::{CITY_WORDS_MAX, could_be_city};
pub use self::price::parse_amount;
use self::scanner::Tokens;
use crate::audience::Audience;
use crate::document::{Accessibility, Currency, Kind};
use crate::places::{LocalitySource, Zip};
use crate::synonyms;
use crate::text::QueryChunk;
use crate::time_of_day::TimeOfDay;

const AVAILABLE_PHRASES: &[&str] = &[
    "not sold out",
    "isnt sold out",
    "arent sold out",
    "still available",
    "tickets available",
    "seats available",
    "tickets left",
    "seats left",
    "nicht ausverkauft",
    "noch karten",
    "entradas disponibles",
    "no agotado",
    "no agotados",
    "no agotadas",
];

/// Folded words that belong to a following audience or time: "suitable for my little", "that starts in the".
const LEADING_WORDS: &str = "a an the my our for with to in at on that which is are and during suitable appropriate \
    ok okay safe good whole entire young younger little small start starts starting begin begins beginning \
    fur mit von am um der den dem die das ein eine einen einem einer mein meine meinen meinem meiner unsere unseren und \
    ganze kleine kleinen geeignet beginn beginnt para por con en de del al la las el los mi mis un una y toda mas \
    apto apta aptos aptas que empiece empiecen empieza empiezan publico";

/// An amount in minor units.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Money {
    /// Currency of the amount.
    pub currency: Currency,
    /// The amount in minor units.
    pub minor: u64,
}

/// A time range with an exclusive end.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct TimeRange {
    pub(crate) from: Timestamp,
    pub(crate) to: Timestamp,
    /// Set if the range is a part of one day: "Friday night".
    pub(crate) part: Option<TimeOfDay>,
}

/// A constraint extracted from the query text.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum QueryConstraint {
    /// A known postal code as typed, including any city or country that follows it.
    Code(String),
    UnknownZip(Zip),
    /// A known city's folded name, with its state or country if given.
    City {
        name: String,
        region: Option<String>,
    },
    /// The user's own location.
    NearMe,
    Days(TimeRange),
    Time(TimeOfDay),
    Audience(Audience),
    Access(Accessibility),
    /// Not sold out.
    Available,
    /// A maximum price, or 0 for free events.
    PriceMax(Money),
    /// An event kind. Its word also remains a search term.
    Kind(Kind),
}

impl QueryConstraint {
    pub(crate) const fn is_location(&self) -> bool {
        match self {
            Self::Code(_) | Self::UnknownZip(_) | Self::City { .. } | Self::NearMe => true,
            Self::Days(_)
            | Self::Time(_)
            | Self::Audience(_)
            | Self::Access(_)
            | Self::Available
            | Self::PriceMax(_)
            | Self::Kind(_) => false,
        }
    }

    pub(crate) const fn is_time_or_audience(&self) -> bool {
        matches!(self, Self::Time(_) | Self::Audience(_))
    }
}

/// An extracted constraint, with the range of query chunks that it was parsed from.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct ConstraintSpan {
    pub(crate) chunks: Range<usize>,
    pub(crate) meaning: QueryConstraint,
}

/// Place lookups needed by the parser.
pub(crate) trait Gazetteer {
    /// Returns whether the folded name is a known city, in the given state or country if there is one.
    fn knows_city(&self, name: &str, region: Option<&str>) -> bool;
    /// Returns whether any town has this folded name, however obscure.
    fn is_any_town(&self, name: &str) -> bool;
    /// Returns whether this is an alternate name of a city with venues that a plain word search would miss:
    /// "Londres".
    fn is_other_name(&self, name: &str) -> bool;
    /// Returns where a postal code was found (a venue, a table or only a prefix match), or `None` if it is
    /// unknown.
    fn code(&self, text: &str) -> Option<LocalitySource>;
}

/// Locale context for interpreting a query.
pub(crate) struct LocaleContext {
    pub(crate) now: ZonedDateTime,
    /// Currency of an amount that has no symbol.
    pub(crate) currency: Currency,
    /// Whether numeric dates put the day first, so that `4/6` means June 4.
    pub(crate) is_day_first: bool,
}

/// Parses the chunks from left to right. Only the first location, date range and price are extracted.
pub(crate) fn parse_constraints(
    chunks: &[QueryChunk],
    habits: &LocaleContext,
    places: &dyn Gazetteer,
) -> Vec<ConstraintSpan> {
    let words: Vec<String> = chunks.iter().map(QueryChunk::unquoted_text).collect();
    let typed = ChunkedInput { chunks, words: &words };
    let tokens = Tokens::new(chunks);
    let mut readings: Vec<ConstraintSpan> = Vec::new();
    let mut has_place = false;
    let mut has_days = false;
    let mut has_price = false;
    let mut at = 0;
    while at < chunks.len() {
        let days = (!has_days).then(|| dates::parse_dates(&typed, at, habits)).flatten();
        let audience = tokens
            .parse(at, ages::parse_audience)
            .map(|(length, who)| (length, QueryConstraint::Audience(who)));
        let time = tokens
            .parse(at, times::parse_time_of_day)
            .map(|(length, times)| (length, QueryConstraint::Time(times)));
        // The longest reading wins, and the last of equals: "late February" is a date, "am Morgen" a time, "ab 18" an age.
        let found = [days, time, audience]
            .into_iter()
            .flatten()
            .max_by_key(|(length, _meaning)| *length)
            .or_else(|| Some((typed.match_phrase(at, AVAILABLE_PHRASES)?, QueryConstraint::Available)))
            .or_else(|| {
                let (length, feature) = tokens.parse(at, access::parse_accessibility)?;
                Some((length, QueryConstraint::Access(feature)))
            })
            .or_else(|| (!has_place).then(|| place::parse_location(&typed, at, places)).flatten())
            .or_else(|| (!has_price).then(|| price::parse_max_price(&typed, at, habits)).flatten())
            .or_else(|| synonyms::kind_for_word(typed.word(at)).map(|kind| (1, QueryConstraint::Kind(kind))));
        let Some((length, meaning)) = found else {
            at += 1;
            continue;
        };
        has_place |= meaning.is_location();
        has_days |= matches!(meaning, QueryConstraint::Days(_));
        has_price |= matches!(meaning, QueryConstraint::PriceMax(_));
        readings.push(ConstraintSpan { chunks: at..at + length, meaning });
        at += length;
    }
    if let [only] = &readings[..]
        && only.chunks.len() == 1
        && access::is_ambiguous(&chunks[only.chunks.start].words.concat())
    {
        readings.clear();
    }
    readings
}

/// Returns whether a folded word belongs to an audience or time that follows it.
pub(crate) fn is_leading_word(word: &str) -> bool {
    LEADING_WORDS.split(' ').any(|listed| listed == word)
}

/// Extends each audience, time and accessibility feature over the words that lead to it. Call this after looking for
/// names, because "for" is not part of the title in "tickets for Children of Men".
pub(crate) fn add_leading_words(chunks: &[QueryChunk], spans: &mut [ConstraintSpan]) {
    let mut previous_end = 0;
    for span in spans {
        while (span.meaning.is_time_or_audience() || matches!(span.meaning, QueryConstraint::Access(_)))
            && span.chunks.start > previous_end
            && is_leading_word(&chunks[span.chunks.start - 1].unquoted_text())
        {
            span.chunks.start -= 1;
        }
        previous_end = span.chunks.end;
    }
}

/// Reparses the dates and prices in `readings` with another locale context.
pub(crate) fn reparse_dates_and_prices(
    chunks: &[QueryChunk],
    habits: &LocaleContext,
    readings: &mut [ConstraintSpan],
) {
    let words: Vec<String> = chunks.iter().map(QueryChunk::unquoted_text).collect();
    let typed = ChunkedInput { chunks, words: &words };
    for reading in readings
        .iter_mut()
        .filter(|reading| matches!(reading.meaning, QueryConstraint::Days(_) | QueryConstraint::PriceMax(_)))
    {
        let at = reading.chunks.start;
        if let Some((_, meaning)) =
            dates::parse_dates(&typed, at, habits).or_else(|| price::parse_max_price(&typed, at, habits))
        {
            reading.meaning = meaning;
        }
    }
}

/// Parses the dates that start at chunk `at`.
pub(crate) fn parse_dates_at(chunks: &[QueryChunk], at: usize, habits: &LocaleContext) -> Option<TimeRange> {
    let words: Vec<String> = chunks.iter().map(QueryChunk::unquoted_text).collect();
    let (_, meaning) = dates::parse_dates(&ChunkedInput { chunks, words: &words }, at, habits)?;
    if let QueryConstraint::Days(dates) = meaning { Some(dates) } else { None }
}

/// The chunks being parsed, with their folded words.
struct ChunkedInput<'a> {
    chunks: &'a [QueryChunk],
    words: &'a [String],
}

impl ChunkedInput<'_> {
    /// Returns a chunk's folded words, or an empty string past the end.
    fn word(&self, at: usize) -> &str {
        self.words.get(at).map_or("", String::as_str)
    }

    /// Returns a chunk as typed, or an empty string if it is quoted or past the end.
    fn raw(&self, at: usize) -> &str {
        match self.chunks.get(at) {
            Some(chunk) if chunk.phrase.is_none() => &chunk.raw,
            Some(_) | None => "",
        }
    }

    /// Returns the length in chunks of the longest of `phrases` that matches at `at`.
    fn match_phrase(&self, at: usize, phrases: &[&str]) -> Option<usize> {
        let is_there =
            |phrase: &&&str| (at..).zip(phrase.split(' ')).all(|(nth, word)| self.word(nth) == word);
        phrases.iter().filter(is_there).map(|phrase| phrase.split(' ').count()).max()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::text::parse;

    /// A Wednesday.
    const NOW: &str = "2026-12-02T10:00:00[America/Chicago]";

    struct FakeGazetteer;

    impl Gazetteer for FakeGazetteer {
        fn knows_city(&self, name: &str, region: Option<&str>) -> bool {
            match name {
                "chicago" => region.is_none_or(|region| region == "il"),
                "portland" => region.is_none_or(|region| matches!(region, "or" | "me")),
                "new york" | "paris" | "san francisco" | "montreal" => region.is_none(),
                _ => false,
            }
        }

        fn is_any_town(&self, name: &str) -> bool {
            self.knows_city(name, None)
        }

        fn is_other_name(&self, name: &str) -> bool {
            name == "nueva york"
        }

        fn code(&self, text: &str) -> Option<LocalitySource> {
            ["60601", "60601-1234", "1984", "SW7 2AP", "M83"].contains(&text).then_some(LocalitySource::Table)
        }
    }

    fn describe_constraints(text: &str) -> String {
        let now: ZonedDateTime = NOW.parse().unwrap();
        let mut chunks = parse(text).unwrap();
        if let Some(language) = detect_language(&chunks, None) {
            chunks = add_glosses(&chunks, language);
        }
        let zone = now.time_zone().clone();
        let time = |t: Timestamp| t.to_zoned_datetime(zone.clone()).strftime("%m-%d %H:%M").to_string();
        let mut reported = Vec::new();
        let mut rest: Vec<Option<String>> = chunks.iter().map(|chunk| Some(chunk.words.join(" "))).collect();
        let habits = LocaleContext { now, currency: Currency::USD, is_day_first: false };
        let mut readings = parse_constraints(&chunks, &habits, &FakeGazetteer);
        add_leading_words(&chunks, &mut readings);
        for reading in readings {
            reported.push(match reading.meaning {
                QueryConstraint::Code(code) => format!("zip {code}"),
                QueryConstraint::UnknownZip(zip) => format!("unknown {zip}"),
                QueryConstraint::City { name, region: None } => format!("city {name}"),
                QueryConstraint::City { name, region: Some(region) } => format!("city {name}, {region}"),
                QueryConstraint::NearMe => "near me".to_owned(),
                QueryConstraint::Days(span) => format!("{} to {}", time(span.from), time(span.to)),
                QueryConstraint::Time(times) => times.to_string(),
                QueryConstraint::Audience(audience) => audience.to_string(),
                QueryConstraint::Access(feature) => format!("access {}", feature.bits()),
                QueryConstraint::Available => "available".to_owned(),
                QueryConstraint::PriceMax(money) => format!("max {} {:?}", money.minor, money.currency),
                QueryConstraint::Kind(kind) => format!("kind {kind}"),
            });
            rest[reading.chunks].fill(None);
        }
        let rest: Vec<String> = rest.into_iter().flatten().collect();
        format!("{} | {}", rest.join(" "), reported.join("; "))
    }

    /// Each row has the expected description and texts that mean the same.
    #[test]
    fn times_and_audiences_are_understood() {
        let cases = [
            (
                " | 21:00-05:59",
                "after 9pm;after 9;after 9 p.m.;starting after nine;9pm or later;not before 21:00;late",
            ),
            (
                " | 21:00-05:59",
                "ab 21 Uhr;nach 9 Uhr abends;spät;después de las 9;a partir de las 21h;late-night",
            ),
            (" | 06:00-16:59", "before 5pm;before 5;vor 17 Uhr;antes de las cinco de la tarde"),
            (" | 06:00-22:00", "by 10pm;no later than 10;bis 22 Uhr;hasta las 22:00"),
            (" | 06:00-11:59", "before noon;in the morning;am Morgen;vormittags;por la mañana"),
            (
                " | 18:00-21:00",
                "between 6 and 9;6-9pm;6pm - 9pm;from 6pm to 9;zwischen 18 und 21 Uhr;entre las 6 y las 9",
            ),
            (" | 11:00-14:00", "11-2pm;between 11 and 2;von 11 bis 14 Uhr"),
            (" | 22:00-02:00", "10pm to 2am;22:00-02:00"),
            (" | 19:00-20:00", "at 7:30;7.30pm;um 19.30 Uhr;um halb acht;a las siete y media;19h30"),
            (" | 19:00-21:00", "around 8;gegen 20 Uhr;sobre las ocho"),
            (" | 00:00-05:59", "after midnight;nach Mitternacht;de madrugada"),
            (" | 23:00-01:59", "at midnight;um Mitternacht;a medianoche"),
            (" | 12:00-23:59", "afternoon or evening"),
            (" | 19:30-20:30; 12-05 00:00 to 12-06 00:00", "um 8 am Samstag;8pm saturday"),
            (" | 12-05 00:00 to 12-06 00:00; 10:00-16:59", "saturday matinee"),
            (" | 12-05 06:00 to 12-05 12:00", "Samstagmorgen;Samstag morgens"),
            (" | 12-02 10:00 to 12-02 12:00", "this morning;esta mañana"),
            (
                " | children",
                "for kids;kid-friendly;suitable for young children;für die ganze Familie;with 2 kids;para niños;infantil",
            ),
            (
                " | age-5",
                "for my 5-year-old daughter;five year old;5yo;kids aged 5 and 9;ages 5-8;kids under 6;5+",
            ),
            (
                " | age-5",
                "ab 5;für Fünfjährige;Kinder ab 5 Jahren;para mi hija de 5 años;niños de 5 a 8 años;under 6s;von 5 bis 8 Jahren",
            ),
            (" | age-0", "all ages;para todos los públicos;with a baby"),
            (" | age-13", "for teens;für Jugendliche;PG-13 or lower"),
            (" | age-16", "not rated R;for a 16 year old"),
            (" | adults", "no kids;not for children;ohne Kinder;sin niños;for adults"),
            (" | adults-only", "adults only;nur für Erwachsene;solo para adultos"),
            (" | rated-18", "18+;ab 18;FSK 18;+18;mayores de 18 años;over 18s;NC-17"),
            (" | rated-17", "rated R;R-rated"),
            (" | children; max 1000 USD", "for kids under $10;kids under 10 dollars"),
            (" | children; 16:00-05:59", "für Kinder ab 16 Uhr;kids after 4"),
            (" | children; 14:00-16:00", "kids between 2 and 4pm"),
            (" | 12-24 00:00 to 12-25 00:00", "24.12.;am 24.12."),
            (" | 12-02 10:00 to 12-21 00:00", "bis 20.12."),
            (" | children", "kids under 16;Kinder bis 14"),
            ("story 5 | 06-04 00:00 to 06-05 00:00", "story 5 am 4. Juni;story 5 am 4.6."),
            ("story 5 | 18:30-19:30", "story 5 a las 7"),
            ("for 2 adults | ", "for 2 adults"),
            ("early | kind concert", "early music"),
            ("date night | ", "date night"),
            (" | available", "not sold out;nicht ausverkauft"),
            ("after | 01-05 00:00 to 01-06 00:00", "after 5 january"),
            ("ab 10 euro | ", "ab 10 Euro"),
            ("between 10 and 12 dollars | ", "between 10 and 12 dollars"),
            ("about a crime family | ", "about a crime family"),
            ("las dos torres | ", "las dos torres"),
            ("el nino | ", "El Niño"),
            (" | children", "para el niño;con la niña"),
            ("llevar | children", "llevar a la niña"),
            ("12 years a slave | ", "12 years a slave"),
            ("r b | ", "R&B"),
            ("late kids | ", r#""late" "kids""#),
        ];
        let texts =
            cases.iter().flat_map(|(expected, texts)| texts.split(';').map(move |text| (text, *expected)));
        assert_descriptions(texts);
    }

    /// Each row has an English text, and others that mean the same.
    #[test]
    fn french_and_portuguese_are_understood_like_english() {
        let cases = [
            ("today", "aujourd’hui;hoje"),
            ("tonight", "ce soir;hoje à noite;esta noite"),
            ("tomorrow morning", "demain matin;amanhã de manhã"),
            ("day after tomorrow", "après-demain;depois de amanhã"),
            ("this weekend", "ce week-end;ce weekend;le week end;neste fim de semana;no final de semana"),
            ("next week", "la semaine prochaine;na semana que vem"),
            ("next friday", "vendredi prochain;na próxima sexta-feira;sexta que vem"),
            ("saturday afternoon", "samedi après-midi;no sábado à tarde"),
            ("jan 1", "le 1er janvier;dia 1º de janeiro"),
            ("jan 8-10", "du 8 au 10 janvier;entre le 8 et le 10 janvier;de 8 a 10 de janeiro"),
            ("in march", "en mars;em março"),
            ("late february", "fin février;fim de fevereiro"),
            ("until june 4", "jusqu’au 4 juin;até 4 de junho"),
            ("after 9pm", "après 21h;après 9 heures du soir;depois das 21h;a partir das 9 da noite"),
            ("tomorrow at 8:30pm", "demain à 20h30;amanhã às 20h30"),
            ("at midnight", "à minuit;à meia-noite"),
            ("movies for kids", "cinéma pour enfants;films pour toute la famille;filmes para crianças"),
            ("for a 5 year old", "pour ma fille de 5 ans;enfants de moins de 6 ans;crianças de 5 anos"),
            ("no kids", "sans enfants;sem crianças"),
            ("all ages", "tout public;classificação livre"),
            ("adults only", "réservé aux adultes;só para adultos"),
            ("under €20", "à moins de 20 euros;moins de 20 €;abaixo de 20 euros"),
            ("today under 50 BRL", "hoje até 50 reais;hoje até R$ 50;hoje até R$50"),
            ("free", "gratuit;de graça"),
            ("not sold out", "pas complet;não esgotado"),
            ("near me", "près de chez moi;perto de mim"),
            ("near Paris", "près de Paris;perto de Paris"),
            (
                "wheelchair accessible",
                "accessible en fauteuil roulant;acessível para cadeirantes;barrierefrei",
            ),
            ("sign language", "en langue des signes;língua de sinais;en lengua de signos"),
        ];
        for (english, texts) in cases {
            let expected = describe_constraints(english);
            assert!(expected.starts_with(" | "), "{english:?} is {expected:?}");
            for text in texts.split(';') {
                assert_eq!(describe_constraints(text), expected, "{text}");
            }
        }
    }

    #[test]
    fn texts_are_understood() {
        let cases = [
            ("jazz", "jazz | "),
            ("wheelchair accessible opera", " | access 1; kind opera"),
            ("wheelchair basketball", "wheelchair basketball | "),
            ("Mardi Gras", "mardi gras | "),
            ("Rio de Janeiro hoje", "rio de janeiro | 12-02 10:00 to 12-03 00:00"),
            ("la quinta de Beethoven", "la quinta de beethoven | "),
            ("concert mars", "mars | kind concert"),
            ("60601", " | zip 60601"),
            ("jazz near 60601 this weekend", "jazz | zip 60601; 12-04 17:00 to 12-07 00:00"),
            ("jazz 60601-1234", "jazz | zip 60601-1234"),
            ("1984", "1984 | "),
            ("near 1984", " | zip 1984"),
            ("in 1984", "in 1984 | "),
            ("M83", "m83 | "),
            ("jazz SW7 2AP", "jazz | zip SW7 2AP"),
            ("jazz 60600", "jazz | unknown 60600"),
            ("jazz Nueva York", "jazz | city nueva york"),
            ("Konzerte in der Nähe von Paris", " | kind concert; city paris"),
            ("Kino in meiner Nähe", " | kind movie; near me"),
            ("jazz cerca de mí", "jazz | near me"),
            ("conciertos en París", " | kind concert; city paris"),
            ("übermorgen", " | 12-04 00:00 to 12-05 00:00"),
            ("pasado mañana", " | 12-04 00:00 to 12-05 00:00"),
            ("mañana por la mañana", " | 12-03 06:00 to 12-03 12:00"),
            ("heute Morgen", " | 12-02 10:00 to 12-02 12:00"),
            ("Samstagabend", " | 12-05 17:00 to 12-06 06:00"),
            ("el sábado por la tarde", " | 12-05 12:00 to 12-05 21:00"),
            ("la próxima semana", " | 12-07 00:00 to 12-14 00:00"),
            ("la semana que viene", " | 12-07 00:00 to 12-14 00:00"),
            ("el próximo fin de semana", " | 12-11 17:00 to 12-14 00:00"),
            ("4 de junio de 2027", " | 06-04 00:00 to 06-05 00:00"),
            ("24. Dez.", " | 12-24 00:00 to 12-25 00:00"),
            ("Saturday, January 9", " | 01-09 00:00 to 01-10 00:00"),
            ("Sat Jan 9", " | 01-09 00:00 to 01-10 00:00"),
            ("January 9, Saturday", " | 01-09 00:00 to 01-10 00:00"),
            ("Samstag, 9. Januar", " | 01-09 00:00 to 01-10 00:00"),
            ("am Samstagabend, den 9.1.", " | 01-09 17:00 to 01-10 06:00"),
            ("el sábado 9 de enero", " | 01-09 00:00 to 01-10 00:00"),
            ("samstag 9.1.2027", " | 01-09 00:00 to 01-10 00:00"),
            ("Sa. 9.1.27", " | 01-09 00:00 to 01-10 00:00"),
            ("friday the 13th", "the 13th | 12-04 00:00 to 12-05 00:00"),
            ("jazz 4.6.27", "jazz | 06-04 00:00 to 06-05 00:00"),
            ("jazz 6/4/27", "jazz | 06-04 00:00 to 06-05 00:00"),
            ("1.2.99", "1 2 99 | "),
            ("hasta 4 de junio", " | 12-02 10:00 to 06-05 00:00"),
            ("jazz bis 4 Juni", "jazz | 12-02 10:00 to 06-05 00:00"),
            ("jazz bis zum 4.6.", "jazz | 12-02 10:00 to 06-05 00:00"),
            ("morgen bis 4 Juni", "bis 4 juni | 12-03 00:00 to 12-04 00:00"),
            ("up to 20 dec 24", " | max 2000 USD; 12-24 00:00 to 12-25 00:00"),
            ("up to $25 december", " | max 2500 USD; 12-02 10:00 to 01-01 00:00"),
            ("under 20 in june", " | max 2000 USD; 06-01 00:00 to 07-01 00:00"),
            ("jan 9 evening", " | 01-09 17:00 to 01-10 06:00"),
            ("jazz Jan 8-10", "jazz | 01-08 00:00 to 01-11 00:00"),
            ("between dec 1 and dec 5", " | 12-02 10:00 to 12-06 00:00"),
            ("jan 8 to 10", " | 01-08 00:00 to 01-11 00:00"),
            ("vom 8. bis 10. Januar", " | 01-08 00:00 to 01-11 00:00"),
            ("del 30 de diciembre al 2 de enero", " | 12-30 00:00 to 01-03 00:00"),
            ("4. Juni bis 30 Euro", " | 06-04 00:00 to 06-05 00:00; max 3000 EUR"),
            ("in late February", " | 02-20 00:00 to 03-01 00:00"),
            ("sat night", " | 12-05 17:00 to 12-06 06:00"),
            ("concerts march", " | kind concert; 03-01 00:00 to 04-01 00:00"),
            ("$50 or less", " | max 5000 USD"),
            ("jan 20 to jan 12", "to jan 12 | 01-20 00:00 to 01-21 00:00"),
            ("jan 9 and 12 tickets", "and 12 tickets | 01-09 00:00 to 01-10 00:00"),
            ("jan 9 night fever", "fever | 01-09 00:00 to 01-10 00:00; 17:00-05:59"),
            ("play august wilson", "august wilson | kind theatre"),
            ("oct 1 to jan 9", " | 12-02 10:00 to 01-10 00:00"),
            ("jan 9 evening jazz", "jazz | 01-09 17:00 to 01-10 06:00"),
            ("24/12", " | 12-24 00:00 to 12-25 00:00"),
            ("unter 19,50 €", " | max 1950 EUR"),
            ("bis zu 30 Euro", " | max 3000 EUR"),
            ("por menos de 20 libras", " | max 2000 GBP"),
            ("under ¥5,000", " | max 5000 JPY"),
            ("hasta 1.500", " | max 150000 USD"),
            ("Eintritt frei", " | max 0 USD"),
            ("gratis", " | max 0 USD"),
            ("jazz in Chicago", "jazz | city chicago"),
            ("jazz in Chicago, IL", "jazz | city chicago, il"),
            ("jazz Chicago, Illinois", "jazz | city chicago, il"),
            ("jazz in portland or", "jazz | city portland, or"),
            ("jazz in portland maine", "jazz | city portland, me"),
            ("jazz Portland, ME tonight", "jazz | city portland, me; 12-02 17:00 to 12-03 06:00"),
            ("rock close to new york", "rock | city new york"),
            ("rock around San Francisco", "rock | city san francisco"),
            ("jazz in Montréal", "jazz | city montreal"),
            ("in the heights", "in the heights | "),
            ("alive in concert", "alive in | kind concert"),
            ("comedy near me", " | kind comedy; near me"),
            ("movies nearby", " | kind movie; near me"),
            ("jazz chicago", "jazz chicago | "),
            ("jazz today", "jazz | 12-02 10:00 to 12-03 00:00"),
            ("tonight", " | 12-02 17:00 to 12-03 06:00"),
            ("jazz tomorrow", "jazz | 12-03 00:00 to 12-04 00:00"),
            ("jazz tomorrow night", "jazz | 12-03 17:00 to 12-04 06:00"),
            ("Jazz heute Abend", "jazz | 12-02 17:00 to 12-03 06:00"),
            ("Theater morgen", "theater | 12-03 00:00 to 12-04 00:00"),
            ("Jazz am Samstag", "jazz | 12-05 00:00 to 12-06 00:00"),
            ("Jazz nächsten Freitag", "jazz | 12-11 00:00 to 12-12 00:00"),
            ("Jazz am 4. Juni", "jazz | 06-04 00:00 to 06-05 00:00"),
            ("Jazz 04.06.2027", "jazz | 06-04 00:00 to 06-05 00:00"),
            ("Jazz 4.6.", "jazz | 06-04 00:00 to 06-05 00:00"),
            ("jazz mañana por la noche", "jazz | 12-03 17:00 to 12-04 06:00"),
            ("jazz esta noche", "jazz | 12-02 17:00 to 12-03 06:00"),
            ("jazz este fin de semana", "jazz | 12-04 17:00 to 12-07 00:00"),
            ("jazz el 4 de junio", "jazz | 06-04 00:00 to 06-05 00:00"),
            ("Mar de Plata", "mar de plata | "),
            ("this week", " | 12-02 10:00 to 12-07 00:00"),
            ("next week", " | 12-07 00:00 to 12-14 00:00"),
            ("next weekend", " | 12-11 17:00 to 12-14 00:00"),
            ("this month", " | 12-02 10:00 to 01-01 00:00"),
            ("next month", " | 01-01 00:00 to 02-01 00:00"),
            ("friday", " | 12-04 00:00 to 12-05 00:00"),
            ("jazz on Friday night", "jazz | 12-04 17:00 to 12-05 06:00"),
            ("wednesday", " | 12-02 10:00 to 12-03 00:00"),
            ("next friday", " | 12-11 00:00 to 12-12 00:00"),
            ("saturday afternoon", " | 12-05 12:00 to 12-05 18:00"),
            ("sun records", "sun records | "),
            ("jazz on sun", "jazz | 12-06 00:00 to 12-07 00:00"),
            ("jazz in december", "jazz | 12-02 10:00 to 01-01 00:00"),
            ("jazz november", "jazz | 11-01 00:00 to 12-01 00:00"),
            ("jazz in may", "jazz | 05-01 00:00 to 06-01 00:00"),
            ("may flowers", "may flowers | "),
            ("jazz dec 24", "jazz | 12-24 00:00 to 12-25 00:00"),
            ("december 24th, 2026", " | 12-24 00:00 to 12-25 00:00"),
            ("24th of december", " | 12-24 00:00 to 12-25 00:00"),
            ("may 5", " | 05-05 00:00 to 05-06 00:00"),
            ("2026-12-24", " | 12-24 00:00 to 12-25 00:00"),
            ("on 12/24/2026", " | 12-24 00:00 to 12-25 00:00"),
            ("12/24", " | 12-24 00:00 to 12-25 00:00"),
            ("2026-13-45 2026-02-30", "2026 13 45 2026 02 30 | "),
            ("12/99", "12 99 | "),
            ("feb 30", "30 | 02-01 00:00 to 03-01 00:00"),
            ("under $50", " | max 5000 USD"),
            ("jazz under 50", "jazz | max 5000 USD"),
            ("less than 19.99", " | max 1999 USD"),
            ("up to €30", " | max 3000 EUR"),
            ("below 30 dollars", " | max 3000 USD"),
            ("free concert", " | max 0 USD; kind concert"),
            ("under pressure", "under pressure | "),
            ("under $99999999999999999999", "under 99999999999999999999 | "),
            (r#""free" "in chicago" "tonight""#, "free in chicago tonight | "),
            ("near", "near | "),
            ("near nowhere", "near nowhere | "),
            ("in", "in | "),
            ("tonight tomorrow", "tomorrow | 12-02 17:00 to 12-03 06:00"),
        ];
        assert_descriptions(cases.into_iter());
    }

    fn assert_descriptions(cases: impl Iterator<Item = (&'static str, &'static str)>) {
        let wrong: Vec<String> = cases
            .map(|(text, expected)| (text, describe_constraints(text), expected))
            .filter(|(_, reported, expected)| reported != expected)
            .map(|(text, reported, expected)| format!("{text:?} is {reported:?}, not {expected:?}"))
            .collect();
        assert!(wrong.is_empty(), "{}", wrong.join("\n"));
    }
}
