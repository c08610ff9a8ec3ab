//! The line with the names of a table's columns: where it stands, what parts its fields, and what the names mean.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use csv::StringRecord;
use marquee_search::fold::fold;
use marquee_state::quoted::Quoted;
use marquee_state::visible::plain;

use super::{COLUMNS, spot};
use crate::forms::amount::{SIGNS, currency_named};
use crate::import::intake::Intake;
use crate::reading::Given;

/// What is read instead of the start.
pub(super) const DATE: &str = "date";
pub(super) const TIME: &str = "time";
/// Read, and never written.
pub(super) const STATUS: &str = "status";
/// What others call columns, as calendar plug-ins and ticket shops write them.
pub const ALIASES: [(&str, &str); 21] = [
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
    ("event start date", DATE),
    ("start date", DATE),
    (DATE, DATE),
    ("event start time", TIME),
    ("start time", TIME),
    (TIME, TIME),
    ("event cost", "prices"),
    ("cost", "prices"),
    ("price", "prices"),
    ("event currency code", "currency"),
    ("currency code", "currency"),
];
/// What people call columns in the languages of the pages, folded. These count only where no name above does.
const EVERYDAY: [(&str, &str); 8] = [
    ("event", "show,film,movie,veranstaltung,titel,stuck,evento,titulo,obra,pelicula"),
    ("hall", "room,screen,auditorium,saal,ort,spielstatte,sala,lugar,recinto"),
    ("starts_at", "starts,date time,datetime,beginn,termin,inicio,fecha y hora"),
    (DATE, "datum,fecha"),
    (TIME, "showtime,uhrzeit,zeit,hora"),
    ("prices", "ticket price,preis,preise,eintritt,precio,precios"),
    ("currency", "wahrung,moneda"),
    (STATUS, "event status,estado"),
];
/// A name for the start that also heads a deadline or a remark, folded. It counts only where other columns lack day or time.
const VAGUE_START: &str = "termin";
/// The longest sign of a currency with its country: `CA$`.
const SIGN_CHARS_MAX: usize = 3;
/// Within so many lines stand the names of the columns.
const LINES_ABOVE_MAX: usize = 30;
/// What may part fields. Of several that are there as often, the last.
const SEPARATORS: [u8; 4] = *b"|\t;,";
/// Columns beyond these are left out.
const COLUMNS_MAX: usize = 1_000;

/// Whether a text has a line with the names of columns.
pub(crate) fn is_table(text: &str) -> bool {
    text.lines().take(LINES_ABOVE_MAX).any(|line| known_names(line) >= 2)
}

/// How many lines stand above the one that names most columns, and what parts its fields.
pub(super) fn begins(text: &str) -> (usize, u8) {
    let lines = text.lines().take(LINES_ABOVE_MAX).enumerate();
    let (nth, line) = lines.min_by_key(|(_nth, line)| Reverse(known_names(line))).unwrap_or_default();
    (nth, separator(line))
}

/// The names of the columns as they are called here; empty for those that are left out.
pub(super) fn columns(header: &StringRecord, above: u64, intake: &mut Intake<'_>) -> Vec<String> {
    let meant: Vec<_> = header.iter().take(COLUMNS_MAX).map(column).collect();
    let has_better = |ours: &str, naming: Naming| {
        meant.iter().flatten().any(|(other, its)| *other == ours && *its < naming)
    };
    let count = |ours: &str| meant.iter().flatten().filter(|(other, _its)| *other == ours).count();
    let has_day_and_time = count(DATE) > 0 && (count(TIME) > 0 || count("starts_at") > 1);
    let mut named: Vec<String> = Vec::with_capacity(header.len());
    for (nth, name) in header.iter().enumerate() {
        let why = match meant.get(nth).copied().flatten() {
            None => "is not known".to_owned(),
            Some((ours, naming)) => {
                let is_in_two = has_day_and_time && fold(name) == VAGUE_START;
                let is_outranked = is_in_two || has_better(ours, naming);
                let is_second = naming != Naming::Ours && named.iter().any(|other| other == ours);
                if !is_outranked && !is_second {
                    named.push(ours.to_owned());
                    continue;
                }
                format!("is a second one for {ours}")
            }
        };
        if !name.is_empty() {
            let name = name.to_lowercase();
            intake.note(
                &spot(above + 1, &name),
                format!("the column {} {why}, and is left out", Quoted(&name)),
            );
        }
        named.push(String::new());
    }
    named
}

/// A column's name without its currency, and that as it is written: `Price (EUR)`, `Preis in €`, `Preis/€`, `$ Price`.
pub(super) fn priced_in(name: &str) -> Option<(String, String)> {
    let name = plain(name);
    let is_unit = |unit: &str| {
        currency_named(unit).is_some() || unit.ends_with(SIGNS) && unit.chars().count() <= SIGN_CHARS_MAX
    };
    let last = name.trim_end_matches([')', ']']).rsplit_once([' ', '(', '[', '_', '/']);
    // Folding drops a sign wherever it stands, so the name is known with it.
    let anywhere = || Some((name.as_str(), name.matches(SIGNS).next()?));
    let (name, unit) = last.filter(|(_name, unit)| is_unit(unit)).or_else(anywhere)?;
    let name = name.trim_end_matches(|letter: char| !letter.is_alphanumeric());
    Some((name.trim_end_matches(" in").trim_end_matches(" en").to_owned(), unit.to_owned()))
}

/// Whether the columns that are needed are there, each once.
pub(super) fn check_header(header: &[String], above: u64, given: &Given, intake: &mut Intake<'_>) -> bool {
    let mut is_sound = true;
    for (nth, name) in header.iter().enumerate().filter(|(_nth, name)| !name.is_empty()) {
        if header[..nth].contains(name) {
            is_sound = false;
            intake.mistake(&spot(above + 1, name), format!("the column {name} is there twice"));
        }
    }
    let has = |name: &str| header.iter().any(|column| column == name);
    let needed = [
        ("event", has("event") || given.event.is_some()),
        ("hall", has("hall") || given.hall.is_some()),
        ("starts_at", has("starts_at") || has(DATE)),
    ];
    let missing: Vec<&str> =
        needed.iter().filter(|(_name, is_there)| !is_there).map(|(name, _)| *name).collect();
    if !missing.is_empty() {
        is_sound = false;
        let words = format!(
            "the first line must name the columns {}; there are: {}",
            missing.join(", "),
            COLUMNS.join(", ")
        );
        intake.mistake(&spot(above + 1, ""), words);
    }
    is_sound
}

/// How a column is named. Of two that mean the same, the one that comes first here counts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Naming {
    Ours,
    Alias,
    Everyday,
}

/// What a column is called here.
fn column(name: &str) -> Option<(&'static str, Naming)> {
    let mut own = COLUMNS.into_iter().chain([DATE, TIME, STATUS, "image"]);
    if let Some(ours) = own.clone().find(|ours| ours.eq_ignore_ascii_case(name)) {
        return Some((ours, Naming::Ours));
    }
    let name = priced_in(name).map_or_else(|| fold(name), |(name, _unit)| fold(&name)).replace(' ', "");
    let is_it = |known: &str| known.chars().filter(char::is_ascii_alphanumeric).eq(name.chars());
    let alias = ALIASES.iter().find(|(alias, _ours)| is_it(alias)).map(|(_alias, ours)| *ours);
    let everyday = EVERYDAY.iter().find(|(_ours, names)| names.split(',').any(is_it));
    let everyday = everyday.map(|(ours, _names)| (*ours, Naming::Everyday));
    own.find(|ours| is_it(ours)).or(alias).map(|ours| (ours, Naming::Alias)).or(everyday)
}

fn known_names(line: &str) -> usize {
    let names = line.split(char::from(separator(line))).take(COLUMNS_MAX);
    let known = names.filter_map(|name| column(name.trim().trim_matches('"')));
    known.map(|(ours, _naming)| ours).collect::<BTreeSet<_>>().len()
}

fn separator(line: &str) -> u8 {
    let count = |separator: &u8| line.bytes().filter(|byte| byte == separator).count();
    SEPARATORS.into_iter().max_by_key(count).unwrap_or(b',')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_currency_in_the_name_of_the_prices_is_kept() {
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
            assert_eq!(column(name).map(|(ours, _naming)| ours), Some("prices"), "{name}");
            assert_eq!(priced_in(name).map(|(_name, unit)| unit).as_deref(), unit, "{name}");
        }
    }
}
