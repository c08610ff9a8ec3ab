//! Recognizes and maps the column names of a table of performances.

use std::collections::BTreeSet;

use csv::StringRecord;
use marquee_search::fold::fold;
use marquee_state::quoted::QuotedText;
use marquee_state::sanitize::normalize_to_ascii;

use super::{COLUMNS, file_position};
use crate::file_format::ImportParams;
use crate::forms::amount::{CURRENCY_SYMBOLS, currency_from_word};
use crate::import::builder::ImportBuilder;
use crate::import::patch::capacity::{CAPACITY_COLUMN, WITHHELD_COLUMN};
use crate::import::patch::common_ticket_type;
use crate::table::{COLUMNS_MAX, HeaderRule, NAME_BYTES_MAX, header_candidates};

/// Columns accepted in place of `starts_at`.
pub(super) const DATE_COLUMN: &str = "date";
pub(super) const TIME_COLUMN: &str = "time";
/// The column that marks a row as cancelled, postponed or sold out. Exports do not have it.
pub(super) const STATUS_COLUMN: &str = "status";
/// The column that chooses a price list. Exports do not have it.
pub(super) const PRICE_LIST_COLUMN: &str = "price_list";
/// Begins the canonical name of a column with the prices of one ticket type: `price:child`.
pub(super) const TICKET_TYPE_PREFIX: &str = "price:";
/// Words that may accompany a ticket type in a column name.
const PRICE_WORDS: [&str; 6] = ["price", "prices", "preis", "preise", "precio", "precios"];
/// Column names used by calendar plugins and ticket shops, with their canonical names.
pub(crate) const COLUMN_ALIASES: [(&str, &str); 21] = [
    ("event name", "event"),
    ("event title", "event"),
    ("title", "event"),
    ("subject", "event"),
    ("event venue name", "hall"),
    ("venue name", "hall"),
    ("venue", "hall"),
    ("location", "hall"),
    ("start", "starts_at"),
    ("starts at", "starts_at"),
    ("event start date", DATE_COLUMN),
    ("start date", DATE_COLUMN),
    (DATE_COLUMN, DATE_COLUMN),
    ("event start time", TIME_COLUMN),
    ("start time", TIME_COLUMN),
    (TIME_COLUMN, TIME_COLUMN),
    ("event cost", "prices"),
    ("cost", "prices"),
    ("price", "prices"),
    ("event currency code", "currency"),
    ("currency code", "currency"),
];
/// Informal column names in the supported languages, in lowercase and without accents, by canonical name.
/// They apply only if no canonical name or alias maps to the same column.
const INFORMAL_COLUMN_NAMES: [(&str, &str); 11] = [
    ("event", "show,film,movie,veranstaltung,titel,stuck,evento,titulo,obra,pelicula"),
    ("hall", "room,screen,auditorium,saal,ort,spielstatte,sala,lugar,recinto"),
    ("starts_at", "starts,date time,datetime,beginn,termin,inicio,fecha y hora"),
    (DATE_COLUMN, "datum,fecha"),
    (TIME_COLUMN, "showtime,uhrzeit,zeit,hora"),
    ("prices", "ticket price,preis,preise,eintritt,precio,precios"),
    (PRICE_LIST_COLUMN, "preisliste,lista de precios"),
    ("currency", "wahrung,moneda"),
    (STATUS_COLUMN, "event status,estado"),
    (CAPACITY_COLUMN, "kapazitat,aforo,capacidad"),
    (WITHHELD_COLUMN, "withheld tickets"),
];
/// A German column name that can mean the start, a deadline or a remark. It is ignored if other columns
/// provide both the date and the time.
const AMBIGUOUS_START_COLUMN: &str = "termin";
/// Maximum length of a currency symbol with its country prefix: `CA$`.
const CURRENCY_SYMBOL_CHARS_MAX: usize = 3;
/// A table needs only a start column if the import's parameters name the event and the hall.
pub(super) const HEADER_RULE: HeaderRule =
    HeaderRule { count_known: count_known_columns, known_min: 1, takes_first: false };

/// Returns whether the text has a recognizable header row.
pub(crate) fn has_header_row(text: &str) -> bool {
    header_candidates(text).any(|names| count_known_columns(&names) >= 2)
}

/// Returns the canonical name of each column, or an empty string for ignored columns.
pub(super) fn map_columns(
    header: &StringRecord,
    header_line: u64,
    intake: &mut ImportBuilder<'_>,
) -> Vec<String> {
    let meant: Vec<_> = header.iter().take(COLUMNS_MAX).map(canonical_column).collect();
    let has_better = |ours: &str, naming: ColumnMatchKind| {
        meant.iter().flatten().any(|(other, its)| *other == ours && *its < naming)
    };
    let count = |ours: &str| meant.iter().flatten().filter(|(other, _its)| *other == ours).count();
    let has_day_and_time = count(DATE_COLUMN) > 0 && (count(TIME_COLUMN) > 0 || count("starts_at") > 1);
    let mut named: Vec<String> = Vec::with_capacity(header.len());
    for (nth, name) in header.iter().enumerate() {
        if matches!(meant.get(nth), Some(None))
            && let Some(key) = ticket_type_of_column(name)
        {
            let detail = format!("the column {} is read as the prices of a ticket type", QuotedText(name));
            intake.add_note(&file_position(header_line, "prices"), detail);
            named.push(format!("{TICKET_TYPE_PREFIX}{key}"));
            continue;
        }
        let why = match meant.get(nth).copied().flatten() {
            None => "is unknown".to_owned(),
            Some((ours, naming)) => {
                let is_in_two = has_day_and_time && fold(name) == AMBIGUOUS_START_COLUMN;
                let is_outranked = is_in_two || has_better(ours, naming);
                let is_second = naming != ColumnMatchKind::Ours && named.iter().any(|other| other == ours);
                if !is_outranked && !is_second {
                    named.push(ours.to_owned());
                    continue;
                }
                format!("is a second column for {ours}")
            }
        };
        if !name.is_empty() {
            let name = name.to_lowercase();
            intake.add_note(
                &file_position(header_line, &name),
                format!("the column {} {why} and was ignored", QuotedText(&name)),
            );
        }
        named.push(String::new());
    }
    named
}

/// Splits a column name from its currency, which is returned as written: `Price (EUR)`, `Preis in €`,
/// `Preis/€`, `$ Price`.
pub fn split_currency(name: &str) -> Option<(String, String)> {
    let name = normalize_to_ascii(name);
    let is_unit = |unit: &str| {
        currency_from_word(unit).is_some()
            || unit.ends_with(CURRENCY_SYMBOLS) && unit.chars().count() <= CURRENCY_SYMBOL_CHARS_MAX
    };
    let last = name.trim_end_matches([')', ']']).rsplit_once([' ', '(', '[', '_', '/']);
    // Otherwise accept a currency symbol anywhere in the name. It need not be removed, because `fold` drops
    // symbols before names are compared.
    let anywhere = || Some((name.as_str(), name.matches(CURRENCY_SYMBOLS).next()?));
    let (name, unit) = last.filter(|(_name, unit)| is_unit(unit)).or_else(anywhere)?;
    let name = name.trim_end_matches(|letter: char| !letter.is_alphanumeric());
    Some((name.trim_end_matches(" in").trim_end_matches(" en").to_owned(), unit.to_owned()))
}

/// Checks that the required columns are present and that no column is duplicated.
pub(super) fn check_header(
    header: &[String],
    header_line: u64,
    given: &ImportParams,
    intake: &mut ImportBuilder<'_>,
) -> bool {
    let mut is_sound = true;
    for (nth, name) in header.iter().enumerate().filter(|(_nth, name)| !name.is_empty()) {
        if header[..nth].contains(name) {
            is_sound = false;
            intake.add_error(&file_position(header_line, name), format!("the column {name} occurs twice"));
        }
    }
    let has = |name: &str| header.iter().any(|column| column == name);
    let needed = [
        ("event", has("event") || given.event.is_some()),
        ("hall", has("hall") || given.hall.is_some()),
        ("starts_at", has("starts_at") || has(DATE_COLUMN)),
    ];
    let missing: Vec<&str> =
        needed.iter().filter(|(_name, is_there)| !is_there).map(|(name, _)| *name).collect();
    if !missing.is_empty() {
        is_sound = false;
        let words = format!(
            "the header row must include the columns {}; supported columns: {}",
            missing.join(", "),
            COLUMNS.join(", ")
        );
        intake.add_error(&file_position(header_line, ""), words);
    }
    is_sound
}

/// How a column name matched. If two columns have the same meaning, the earlier variant wins.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum ColumnMatchKind {
    Ours,
    Alias,
    Everyday,
}

/// Maps a column name to its canonical name.
fn canonical_column(name: &str) -> Option<(&'static str, ColumnMatchKind)> {
    if name.len() > NAME_BYTES_MAX {
        return None;
    }
    let mut own =
        COLUMNS.into_iter().chain([DATE_COLUMN, TIME_COLUMN, STATUS_COLUMN, PRICE_LIST_COLUMN, "image"]);
    if let Some(ours) = own.clone().find(|ours| ours.eq_ignore_ascii_case(name)) {
        return Some((ours, ColumnMatchKind::Ours));
    }
    let name = split_currency(name).map_or_else(|| fold(name), |(name, _unit)| fold(&name)).replace(' ', "");
    let is_it = |known: &str| known.chars().filter(char::is_ascii_alphanumeric).eq(name.chars());
    let alias = COLUMN_ALIASES.iter().find(|(alias, _ours)| is_it(alias)).map(|(_alias, ours)| *ours);
    let everyday = INFORMAL_COLUMN_NAMES.iter().find(|(_ours, names)| names.split(',').any(is_it));
    let everyday = everyday.map(|(ours, _names)| (*ours, ColumnMatchKind::Everyday));
    own.find(|ours| is_it(ours)).or(alias).map(|ours| (ours, ColumnMatchKind::Alias)).or(everyday)
}

/// Returns the ticket type of a column such as `Adult`, `Preis Kinder (€)` or, for any type, `Price: Patron`.
fn ticket_type_of_column(name: &str) -> Option<String> {
    if name.len() > NAME_BYTES_MAX {
        return None;
    }
    let name = split_currency(name).map_or_else(|| name.to_owned(), |(name, _unit)| name);
    if let Some((label, key)) = name.split_once(':')
        && PRICE_WORDS.contains(&fold(label).as_str())
    {
        return Some(key.trim().to_owned());
    }
    let name = fold(&name);
    let words: Vec<&str> = name.split(' ').filter(|word| !PRICE_WORDS.contains(word)).collect();
    common_ticket_type(&words.join(" ")).map(str::to_owned)
}

fn count_known_columns(names: &StringRecord) -> usize {
    let known = names.iter().filter_map(|name| {
        canonical_column(name)
            .map(|(ours, _naming)| ours)
            .or_else(|| ticket_type_of_column(name).map(|_key| "prices"))
    });
    known.collect::<BTreeSet<_>>().len()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn currency_in_price_header_is_extracted() {
        for (name, unit) in [
            ("Price", None),
            ("Price (EUR)", Some("EUR")),
            ("price_usd", Some("usd")),
            ("Preis in €", Some("€")),
            ("Preis/€", Some("€")),
            ("Preis / CHF", Some("CHF")),
            ("Preis€", Some("€")),
            ("€-Preis", Some("€")),
            ("Price (￥)", Some("¥")),
            ("Price ( $ )", Some("$")),
            ("Price [CA$]", Some("CA$")),
        ] {
            assert_eq!(canonical_column(name).map(|(ours, _naming)| ours), Some("prices"), "{name}");
            assert_eq!(split_currency(name).map(|(_name, unit)| unit).as_deref(), unit, "{name}");
        }
    }
}
