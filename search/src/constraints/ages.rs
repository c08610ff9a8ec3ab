//! Extracts an audience from query text: "for kids", "my 5-year-old", "ab 6 Jahren", "para toda la familia", "21+".

use super::scanner::Scanner;
use crate::age_rating::AgeRating;
use crate::audience::{AGE_MAX, Audience, CHILD_AGE_MAX};

const GROUPS: &[(Audience, &str)] = &[
    (
        Audience::Children,
        "kid|kids|kiddo|kiddos|kiddies|child|children|childrens|childs|grandkids|grandchild|grandchildren|\
         little one|little ones|youngsters|schoolchildren|family|families|kidfriendly|familyfriendly|\
         kind|kinder|kindern|enkel|enkeln|enkelkinder|enkelkindern|familie|familien|kinderfreundlich|\
         kinderfreundliche|familienfreundlich|familienfreundliche|kindgerecht|kindgerechte|kindertauglich|\
         familientauglich|nino|ninos|nina|ninas|hijos|nietos|peque|peques|pequenos|infantil|infantiles|familia|\
         familias|familiar|familiares",
    ),
    (
        Audience::Aged(0),
        "all ages|all age|any age|babies|infants|babys|jedes alter|alle altersgruppen|ohne altersbeschrankung|\
         bebes|todos los publicos|todo publico|todas las edades",
    ),
    (Audience::Aged(3), "toddler|toddlers|kleinkind|kleinkinder|kleinkindern"),
    (Audience::Aged(4), "preschool|preschooler|preschoolers|vorschulkinder|kindergartenkinder|preescolares"),
    (Audience::Aged(11), "tween|tweens|preteen|preteens"),
    (
        Audience::Aged(13),
        "teen|teens|teenager|teenagers|teenagern|jugendliche|jugendlichen|adolescente|adolescentes",
    ),
    (Audience::Adults, "adults|grown ups|grownups|erwachsene|adultos|child free|kid free|kinderfrei"),
    (
        Audience::AdultsOnly,
        "adults only|adult only|only adults|only for adults|nur erwachsene|nur fur erwachsene|solo adultos|\
         solo para adultos",
    ),
];
const NEGATIONS: &str = "no|not|non|not for|nothing|without|without the|without my|not suitable for|ohne|kein|keine|\
    nicht|nicht fur|nichts fur|sin|sin los|no para|no apto para|no apta para";
/// These words introduce a subject, not an audience: "a film about a family".
const SUBJECT_PREPOSITIONS: &str = "about|uber|sobre";
const AGE_UNITS: &str = "year old|year olds|years old|yr old|yr olds|yrs old|yo|y o|years of age|jahre|jahren|\
    jahre alt|jahrig|jahrige|jahriger|jahrigen|jahriges|jahrigem|ano|anos|anitos|anos de edad";
const AGE_LEADS: &str = "age|ages|aged|im alter von|edad";
const AND_OLDER: &str = "+|plus|and up|and over|and older|or older|up|o mas|en adelante";
const AND_YOUNGER: &str = "and under|or under|and younger|or younger|or lower|or below|and below|or less";
/// Words that complete an audience without changing it.
const TRAILING_WORDS: &str = "friendly|appropriate|safe|suitable|geeignet|son|daughter|boy|boys|girl|girls|niece|\
    nephew|grandson|granddaughter|twins|sohn|tochter|jungen|madchen";

pub(super) fn parse_audience(scanner: &mut Scanner<'_>) -> Option<Audience> {
    let is_negated = scanner.take(NEGATIONS);
    let audience = scanner
        .attempt(parse_rating)
        .or_else(|| scanner.attempt(|scanner| parse_age(scanner, false)))
        .or_else(|| parse_group(scanner))?;
    scanner.take(TRAILING_WORDS);
    match audience {
        _ if !is_negated => Some(audience),
        _ if audience.is_children() => Some(Audience::Adults),
        Audience::Rated(age) => Some(Audience::Aged(age - 1)),
        Audience::AdultsOnly => Some(Audience::Aged(17)),
        Audience::Children | Audience::Aged(_) | Audience::Adults | Audience::ParentalGuidance => None,
    }
}

/// Parses "kids", "Kinder ab 6" or "hija de 5 años".
fn parse_group(scanner: &mut Scanner<'_>) -> Option<Audience> {
    let is_subject = scanner.follows(SUBJECT_PREPOSITIONS, 3) && !scanner.follows("for|fur|para|how|what", 2);
    // "El niño" begins a title, whereas "para el niño" names the audience.
    let is_one_child =
        scanner.is_at("nino|nina") && scanner.follows("el|la", 1) && !scanner.follows("para|con|a", 2);
    if is_subject || is_one_child || scanner.is_at("kind of|family drama|family dramas|family saga") {
        return None;
    }
    // A son or daughter can have any age.
    if scanner.take("son|daughter|sohn|tochter|hijo|hija|nieto|nieta") {
        scanner.take("is|who is|ist|tiene");
        return parse_age(scanner, true);
    }
    if scanner.follows("for|with|my|a|mit|con|mi", 1) && scanner.take("baby|bebe") {
        return Some(Audience::Aged(0));
    }
    // In "with two kids", the number is neither an age nor a part of a title.
    let is_counted = scanner.follows("1|2|3|4|5|6|two|three|four|zwei|drei|vier|dos|tres|cuatro", 1)
        || scanner.follows("for|with|my|and|fur|mit|und|para|con|y", 1) && scanner.take_number().is_some();
    let group = scanner.take_from(GROUPS)?;
    if group == Audience::Adults {
        // "Two adults" is a number of tickets.
        return (!is_counted).then_some(group);
    }
    // "Kids under 16" is still a search for children.
    let age = scanner.attempt(|scanner| parse_age(scanner, true));
    Some(age.filter(|age| age.is_children() || !group.is_children()).unwrap_or(group))
}

/// Parses "PG-13", "rated R", "FSK 16" or "bis FSK 12".
fn parse_rating(scanner: &mut Scanner<'_>) -> Option<Audience> {
    let is_maximum = scanner.take("up to|max|at most|bis|maximal|hochstens|hasta");
    let is_labeled = scanner.take("rated|rating|fsk|fsk ab|clasificacion");
    let codes = [
        ("PG", "pg"),
        ("PG-13", "pg 13"),
        ("NC-17", "nc 17"),
        ("12A", "12 a"),
        ("G", "g"),
        ("U", "u"),
        ("R", "r"),
    ];
    let rating = match scanner.take_from(&codes) {
        Some(code) => {
            let is_labeled = scanner.take("rated|rating") || is_labeled;
            // A single letter, or "12 a" as in "de 12 a 14", needs the label.
            AgeRating::parse(code, "").filter(|_rating| is_labeled || code.starts_with(['P', 'N']))?
        }
        None if is_labeled => {
            let age = scanner.take_number().filter(|age| *age <= AGE_MAX && !scanner.is_at("star|stars"))?;
            scanner.take("+");
            AgeRating::From(age)
        }
        None => return None,
    };
    let is_maximum = scanner.take(AND_YOUNGER) || is_maximum;
    Some(match rating {
        AgeRating::From(age) if is_maximum => Audience::Aged(age),
        AgeRating::From(age) => Audience::Rated(age),
        AgeRating::ParentalGuidance if is_maximum => Audience::Children,
        AgeRating::ParentalGuidance => Audience::ParentalGuidance,
    })
}

/// Parses "5 years old", "ages 4-7", "under 5s", "ab 6" or "18+". After a word such as "kids", the number needs no unit.
fn parse_age(scanner: &mut Scanner<'_>, follows_group: bool) -> Option<Audience> {
    let has_lead = scanner.take(AGE_LEADS);
    let is_below = scanner.take("under|younger than|unter|menores de");
    let is_from = scanner.take("ab|a partir de|a partir de los|mayores de");
    let is_over = scanner.take("over|older than");
    let is_linked = follows_group && scanner.take("from|between|von|zwischen|bis|up to|de|entre|hasta");
    // "+18" is usual in Spanish.
    let has_plus = scanner.take("+");
    let first = scanner.take_number().filter(|age| *age <= AGE_MAX)?;
    let second = scanner.attempt(|scanner| {
        scanner.take("-|to|and|bis|und|a|y");
        scanner.take_number()
    });
    let has_unit = scanner.take(AGE_UNITS) || (is_below || is_over) && scanner.take("s");
    if scanner.is_at_currency_or_month() && !has_unit || scanner.is_at("uhr|h|pm|p m|oclock|tickets|seats") {
        return None;
    }
    let has_unit = has_unit || (has_lead || is_below || follows_group) && scanner.take("years");
    let is_minimum = scanner.take(AND_OLDER);
    let has_plus = has_plus || is_minimum && !scanner.follows("up", 1) || is_minimum && first >= 16;
    let is_maximum = (follows_group || has_lead || has_unit) && scanner.take(AND_YOUNGER);
    let is_age = has_lead
        || has_unit
        || has_plus
        // "ab 20" is an hour, "kids under 20" a price, and "kids 10 am" a time.
        || is_from && first <= 18
        || is_over && matches!(first, 18 | 21)
        || follows_group && first < 18 && (is_below || is_over || is_linked || is_minimum || is_maximum || second.is_some())
            && !scanner.is_at("am");
    let youngest = first.min(second.unwrap_or(first));
    let is_rating =
        (is_from || is_over || is_minimum || has_plus) && youngest >= CHILD_AGE_MAX && !follows_group;
    is_age.then(|| match youngest {
        age if is_below => Audience::Aged(age.saturating_sub(1)),
        age if is_rating => Audience::Rated(age),
        age => Audience::Aged(age),
    })
}
