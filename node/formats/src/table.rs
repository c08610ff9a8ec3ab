//! Performances as CSV (RFC 4180): a line each, below a line with the names of the columns.
//!
//! | column | what | needed |
//! |---|---|---|
//! | `event` | an event of yours: its key, id or title | yes |
//! | `hall` | a hall of yours: its key, id or name, or that of a venue with one hall | yes |
//! | `starts_at` | by the clock of the venue: `2026-12-05T19:30`; where that comes twice with its offset | yes |
//! | `date`, `time` | the same in two columns | |
//! | `currency` | ISO 4217 code | |
//! | `prices` | `stalls=45.00; stalls/child=20.00; floor=30.00`: price category, concession if it is not `adult`, amount; or one amount for all | |
//! | `key` | your own name for the performance; made of event, hall and start unless it is said | |
//! | `id` | its id, where it was exported: nothing is made twice | |
//! | `doors_minutes` | the doors open so many minutes before the start | |
//! | `on_sale_days` | the sale begins so many days before the start; at once unless it is said | |
//! | `ticket_limit` | the most tickets of one customer; 0 for no limit | |
//! | `refund_until_hours`, `refund_percent` | until how long before the start how much comes back | |
//! | `accessibility` | what there is for those who need it: `captions; sign_language` | |
//! | `formats` | in which version it is shown: `3D; original; subtitled` | |
//! | `image` | the web address of the event's picture | |
//! | `shares_hall` | `yes` if it is meant to have its hall at the same time as others: else that is refused | |
//! | `on_sale_from` | when the sale begins, by the clock of the venue; counts more than `on_sale_days` | |
//!
//! Columns stand in any order, under names of whatever case; some go by other names as well ([`ALIASES`]), and the rest is left out,
//! which is told. Fields are parted by commas, or by semicolons or tabs if the line with the names has more of them. That line may
//! stand below a title, and empty lines anywhere, as spreadsheets write them. Times are read as people write them
//! ([`moments`]): which number of `2/6/2027` is the month is known from another line, else from the country of the venue, and told.
//!
//! What the table has no column for is what who imports it gives; without prices it is sold as the event was sold last in the hall.

use std::collections::BTreeSet;

use csv::{ReaderBuilder, StringRecord, Trim};
use marquee_ledger::PerformanceId;
use marquee_state::catalog::checks::Fault;
use marquee_state::catalog::copy::CatalogIndex;
use marquee_state::catalog::entity::Performance;
use marquee_state::quoted::Quoted;

use super::amount::{decimal, minor};
use crate::forms::TermsForm;
use crate::forms::terms::{PriceForm, RefundPolicyForm};
use crate::import::intake::{Intake, Reader, Spot, Wanted, local};
use crate::import::{Checked, Mistake};
use crate::moments::{self, Hand};
use crate::reading::Given;

/// The names of the columns, in the order in which they are written.
pub const COLUMNS: [&str; 16] = [
    "id",
    "key",
    "event",
    "hall",
    "starts_at",
    "doors_minutes",
    "on_sale_days",
    "currency",
    "prices",
    "ticket_limit",
    "refund_until_hours",
    "refund_percent",
    "accessibility",
    "shares_hall",
    "on_sale_from",
    "formats",
];
/// What is read instead of the start.
const DATE: &str = "date";
const TIME: &str = "time";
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
/// The concession of a price that names none.
const USUAL: &str = "adult";
/// Within so many lines stand the names of the columns.
const LINES_ABOVE_MAX: usize = 10;

/// Reads performances.
///
/// # Errors
/// Everything that is wrong, each with its line and its column's name.
pub fn read(text: &str, file: &str, given: &Given, reader: Reader<'_>) -> Result<Checked, Vec<Mistake>> {
    let mut intake = Intake::new(reader, file);
    let (skipped, separator) = begins(text);
    let table: String = text.split_inclusive('\n').skip(skipped).collect();
    let above = skipped as u64;
    let lines = || {
        let mut lines = ReaderBuilder::new();
        lines.delimiter(separator).trim(Trim::All).flexible(true).from_reader(table.as_bytes())
    };
    let header = match lines().headers() {
        Ok(header) => columns(header, above, &mut intake),
        Err(error) => {
            intake.mistake(&spot(1, ""), format!("this is no table: {error}"));
            return intake.finish();
        }
    };
    if !check_header(&header, above, given, &mut intake) {
        return intake.finish();
    }
    let mut table =
        Table { given, header, above, hand: Hand::default(), only: [None, None], told: BTreeSet::new() };
    table.look_through(lines().records().filter_map(Result::ok));
    let mut is_empty = true;
    for line in lines().records() {
        match line {
            Ok(record) if record.iter().all(str::is_empty) => continue,
            Ok(record) => table.read(&record, &mut intake),
            Err(error) => {
                let at = error.position().map_or(1, csv::Position::line);
                intake.mistake(&spot(above + at, ""), format!("this is no line of a table: {error}"));
            }
        }
        is_empty = false;
        if intake.is_full() {
            break;
        }
    }
    if is_empty {
        intake.note(&spot(above + 1, ""), "there is no performance below the names of the columns");
    }
    intake.finish()
}

/// How many lines stand above the one with the names of the columns, and what parts its fields.
fn begins(text: &str) -> (usize, u8) {
    let count = |line: &str, separator: u8| line.bytes().filter(|byte| *byte == separator).count();
    let separator = |line: &str| {
        let each = [b',', b';', b'\t'];
        // Of several that are there as often, the first.
        each.into_iter().rev().max_by_key(|separator| count(line, *separator)).unwrap_or(b',')
    };
    let has_names = |line: &&str| {
        let names = line.split([',', ';', '\t']).map(|name| column(name.trim().trim_matches('"')));
        let names: BTreeSet<String> = names.collect();
        ["event", "hall", "starts_at", DATE].iter().filter(|name| names.contains(**name)).count() >= 2
    };
    let found = text.lines().take(LINES_ABOVE_MAX).enumerate().find(|(_nth, line)| has_names(line));
    let (nth, line) = found.unwrap_or((0, text.lines().next().unwrap_or_default()));
    (nth, separator(line))
}

/// What a column is called here.
fn column(name: &str) -> String {
    let name = name.to_lowercase();
    let ours = ALIASES.iter().find(|(alias, _ours)| *alias == name);
    ours.map_or(name, |(_alias, ours)| (*ours).to_owned())
}

/// The names of the columns as they are called here; empty for those that are left out.
fn columns(header: &StringRecord, above: u64, intake: &mut Intake<'_>) -> Vec<String> {
    let written: Vec<String> = header.iter().map(str::to_lowercase).collect();
    let mut named: Vec<String> = Vec::with_capacity(written.len());
    for name in &written {
        let ours = column(name);
        // What has our own name counts, whatever else may mean the same.
        let is_taken = ours != *name && (written.contains(&ours) || named.contains(&ours));
        let is_known = COLUMNS.contains(&ours.as_str()) || ours == DATE || ours == TIME || ours == "image";
        if is_known && !is_taken {
            named.push(ours);
            continue;
        }
        if !name.is_empty() {
            let words = format!("the column {} is not known, and is left out", Quoted(name));
            intake.note(&spot(above + 1, name), words);
        }
        named.push(String::new());
    }
    named
}

fn spot(line: u64, field: &str) -> Spot {
    Spot { line: usize::try_from(line).unwrap_or(usize::MAX), column: 1, field: field.to_owned() }
}

fn check_header(header: &[String], above: u64, given: &Given, intake: &mut Intake<'_>) -> bool {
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

/// A table, and what its lines tell of each other.
struct Table<'t> {
    given: &'t Given,
    header: Vec<String>,
    /// How many lines stand above the table.
    above: u64,
    /// How its days are written.
    hand: Hand,
    /// The only event and the only hall that it names, if all lines name the same.
    only: [Option<String>; 2],
    /// What was told, and is not told of every line.
    told: BTreeSet<&'static str>,
}

impl Table<'_> {
    fn look_through(&mut self, records: impl Iterator<Item = StringRecord>) {
        let mut named = [BTreeSet::new(), BTreeSet::new()];
        for record in records {
            for (names, column) in named.iter_mut().zip(["event", "hall"]) {
                let name = self.field(&record, column);
                // Whether there is more than one is enough to know.
                if !name.is_empty() && names.len() < 2 {
                    names.insert(name.to_owned());
                }
            }
            for column in ["starts_at", DATE, "on_sale_from"] {
                self.hand.look_at(self.field(&record, column));
            }
        }
        self.only = named.map(|names| if names.len() == 1 { names.into_iter().next() } else { None });
    }

    fn read(&mut self, record: &StringRecord, intake: &mut Intake<'_>) {
        let at = self.above + record.position().map_or(1, csv::Position::line);
        if record.len() != self.header.len() {
            let words = format!("has {} fields, and the first line {}", record.len(), self.header.len());
            return intake.mistake(&spot(at, ""), words);
        }
        let mut wrong: Vec<(&str, String)> = Vec::new();
        let mut need = |name: &'static str, found: Result<usize, String>| {
            found.map_err(|words| wrong.push((name, words))).ok()
        };
        let event = need("event", self.event(record, at, intake));
        let hall = need("hall", self.hall(record, at, intake));
        let terms = self.terms((record, at), event.zip(hall), &mut wrong, intake);
        let id = self.field(record, "id");
        let known = (!id.is_empty()).then(|| id.parse::<PerformanceId>());
        if matches!(known, Some(Err(_))) {
            wrong.push(("id", format!("{} is no id of a performance: leave it empty", Quoted(id))));
        }
        let doors_minutes = self.number(record, "doors_minutes", &mut wrong);
        let on_sale_days = self.number(record, "on_sale_days", &mut wrong);
        if let (Some(event), Some(hall), Some(terms)) = (event, hall, terms) {
            intake.image(event, self.field(record, "image"));
            let starts = match self.field(record, "starts_at") {
                "" => format!("{} {}", self.field(record, DATE), self.field(record, TIME)),
                starts => starts.to_owned(),
            };
            let on_sale_from = Some(self.field(record, "on_sale_from")).filter(|from| !from.is_empty());
            let on_sale_from = on_sale_from.map(|from| self.moment(from, hall, at, intake));
            let wanted = Wanted {
                id: known.and_then(Result::ok),
                key: Some(self.field(record, "key").to_owned()).filter(|key| !key.is_empty()),
                event,
                hall,
                starts_at: self.moment(&starts, hall, at, intake),
                doors_minutes,
                on_sale_days,
                on_sale_from,
                terms,
            };
            if let Err(faults) = intake.performance(wanted) {
                for fault in faults {
                    // What could not be read is not also told to be missing.
                    let column = column_of(&fault);
                    if !wrong.iter().any(|(name, _words)| *name == column) {
                        wrong.push((column, fault.detail));
                    }
                }
            }
        }
        wrong.sort_by_key(|(name, _words)| self.header.iter().position(|column| column == *name));
        wrong.into_iter().for_each(|(name, words)| intake.mistake(&spot(at, name), words));
    }

    /// Tells something once of the whole table.
    fn note(&mut self, what: &'static str, at: u64, words: impl FnOnce() -> String, intake: &mut Intake<'_>) {
        if self.told.insert(what) {
            intake.note(&spot(at, what), words());
        }
    }

    /// The event of a line. One that the catalog does not have is the one that was given, if it is the only one of the table.
    fn event(&mut self, record: &StringRecord, at: u64, intake: &mut Intake<'_>) -> Result<usize, String> {
        let word = self.field(record, "event").to_owned();
        let given = self.given.event.as_deref();
        match given {
            Some(given) if word.is_empty() => return intake.event(given),
            None if word.is_empty() => return Err("must name an event".to_owned()),
            _both => {}
        }
        let unknown = match intake.event_called(&word) {
            Ok(event) => return Ok(event),
            Err(unknown) => unknown,
        };
        let given = given.filter(|_given| self.only[0].is_some()).ok_or(unknown)?;
        self.note("event", at, || format!("{} is sold as {}", Quoted(&word), Quoted(given)), intake);
        intake.event(given)
    }

    /// The hall of a line, in the same way.
    fn hall(&mut self, record: &StringRecord, at: u64, intake: &mut Intake<'_>) -> Result<usize, String> {
        let word = self.field(record, "hall").to_owned();
        let given = self.given.hall.as_deref();
        match given {
            Some(given) if word.is_empty() => return intake.hall(given),
            None if word.is_empty() => return Err("must name a hall".to_owned()),
            _both => {}
        }
        let unknown = match intake.hall_called(&word) {
            Ok(hall) => return Ok(hall),
            Err(unknown) => unknown,
        };
        let given = given.filter(|_given| self.only[1].is_some()).ok_or(unknown)?;
        self.note("hall", at, || format!("{} is taken for {}", Quoted(&word), Quoted(given)), intake);
        intake.hall(given)
    }

    /// A time of a line as the checks read it.
    fn moment(&mut self, text: &str, hall: usize, at: u64, intake: &mut Intake<'_>) -> String {
        let order = self.hand.order(intake.country(hall));
        let read = moments::moment(text, order);
        if order.is_some() && moments::needs_order(text) {
            let long = read.parse::<jiff::civil::DateTime>();
            let long =
                long.map_or_else(|_date| read.clone(), |at| at.strftime("%A, %-d %B %Y, %H:%M").to_string());
            self.note(
                "starts_at",
                at,
                || format!("{} is read as {long}, and others alike", Quoted(text)),
                intake,
            );
        }
        read
    }

    fn field<'r>(&self, record: &'r StringRecord, name: &str) -> &'r str {
        let column = self.header.iter().position(|column| column == name);
        column.and_then(|column| record.get(column)).unwrap_or_default()
    }

    fn has(&self, name: &str) -> bool {
        self.header.iter().any(|column| column == name)
    }

    fn yes(&self, record: &StringRecord, name: &'static str, wrong: &mut Vec<(&str, String)>) -> bool {
        match self.field(record, name).to_lowercase().as_str() {
            "yes" | "true" | "1" => true,
            "" | "no" | "false" | "0" => false,
            other => {
                wrong.push((name, format!("{} is neither yes nor no", Quoted(other))));
                false
            }
        }
    }

    fn number(
        &self,
        record: &StringRecord,
        name: &'static str,
        wrong: &mut Vec<(&str, String)>,
    ) -> Option<u32> {
        let text = self.field(record, name);
        if text.is_empty() {
            return None;
        }
        let number = text.parse();
        number.map_err(|_none| wrong.push((name, format!("{} is no whole number", Quoted(text))))).ok()
    }

    /// The terms of a line; none if it has no prices and nobody knows any.
    fn terms(
        &mut self,
        (record, at): (&StringRecord, u64),
        of: Option<(usize, usize)>,
        wrong: &mut Vec<(&str, String)>,
        intake: &mut Intake<'_>,
    ) -> Option<TermsForm> {
        let usual = || of.and_then(|(event, hall)| intake.usual_terms(event, hall));
        let mut terms = TermsForm::default();
        if self.has("prices") {
            let currency = match self.field(record, "currency") {
                "" if self.has("currency") => String::new(),
                "" => self
                    .given
                    .currency
                    .clone()
                    .or_else(|| usual().map(|usual| usual.currency))
                    .unwrap_or_default(),
                currency => currency.to_owned(),
            };
            let text = self.field(record, "prices");
            let read = match (minor(text, &currency), of) {
                // One amount is what every place costs.
                (Ok(amount), Some((_event, hall))) => {
                    let categories = &intake.map(hall).categories;
                    let keys: Vec<String> = categories.iter().map(|category| category.key.clone()).collect();
                    let words = || format!("{} is what every place costs: {}", Quoted(text), keys.join(", "));
                    self.note("prices", at, words, intake);
                    let price = |category: String| PriceForm { category, concession: None, amount };
                    Ok((Vec::new(), keys.into_iter().map(price).collect()))
                }
                (Ok(_amount), None) => Ok(Prices::default()),
                (Err(_several), _) => prices(text, &currency),
            };
            terms.currency = currency;
            match read {
                Ok((concessions, prices)) => (terms.concessions, terms.prices) = (concessions, prices),
                Err(words) => wrong.push(("prices", words)),
            }
        } else if let Some(known) = self.given.terms.clone().or_else(usual) {
            terms = known;
        } else {
            // Told of the first line: the others lack the same.
            if of.is_some() && self.told.insert("no prices") {
                let words = "there are no prices: add the columns currency and prices, or give --currency and --prices";
                wrong.push(("prices", words.to_owned()));
            }
            return None;
        }
        let limit = self.number(record, "ticket_limit", wrong);
        let hours = self.number(record, "refund_until_hours", wrong);
        let percent = self.number(record, "refund_percent", wrong);
        let small = |number: Option<u32>| number.map(|number| u16::try_from(number).unwrap_or(u16::MAX));
        let usual = RefundPolicyForm { until_hours_before: 24, share_percent: 100 };
        Some(TermsForm {
            refund_policy: (hours.is_some() || percent.is_some())
                .then(|| RefundPolicyForm {
                    until_hours_before: hours.unwrap_or(usual.until_hours_before),
                    share_percent: small(percent).unwrap_or(usual.share_percent),
                })
                .or(terms.refund_policy),
            ticket_limit: small(limit).or(terms.ticket_limit),
            accessibility: words(self.field(record, "accessibility")),
            formats: self
                .has("formats")
                .then(|| words(&self.field(record, "formats").replace([',', ' '], ";"))),
            shares_hall: self.yes(record, "shares_hall", wrong),
            ..terms
        })
    }
}

/// Reads `captions; sign_language`.
fn words(text: &str) -> Vec<String> {
    text.split(';').map(str::trim).filter(|word| !word.is_empty()).map(str::to_owned).collect()
}

/// In which column something is wrong.
fn column_of(fault: &Fault) -> &'static str {
    let first = fault.pointer.trim_start_matches('/').split('/').next().unwrap_or_default();
    match first {
        "starts_at" | "doors_at" | "on_sale_until" => "starts_at",
        "on_sale_from" => "on_sale_from",
        "currency" => "currency",
        "ticket_limit" => "ticket_limit",
        "refund_policy" if fault.pointer.ends_with("percent") => "refund_percent",
        "refund_policy" => "refund_until_hours",
        "key" => "key",
        "accessibility" => "accessibility",
        "formats" => "formats",
        "id" => "id",
        // The whole line.
        "" => "",
        _prices => "prices",
    }
}

/// Concessions, the default one first, and prices.
type Prices = (Vec<String>, Vec<PriceForm>);

/// Reads `stalls=45.00; stalls/child=20.00`.
///
/// # Errors
/// In words, when it is something else.
pub fn prices(text: &str, currency: &str) -> Result<Prices, String> {
    let mut concessions: Vec<String> = Vec::new();
    let mut prices = Vec::new();
    for item in text.split(';').map(str::trim).filter(|item| !item.is_empty()) {
        let (what, amount) = item.rsplit_once('=').ok_or_else(|| {
            format!("{} is no price: write stalls=45.00, and a semicolon between two", Quoted(item))
        })?;
        let (category, concession) = match what.trim().rsplit_once('/') {
            Some((category, concession)) => (category.trim(), Some(concession.trim().to_owned())),
            None => (what.trim(), None),
        };
        let amount = minor(amount.trim(), currency)?;
        let named = concession.clone().unwrap_or_else(|| USUAL.to_owned());
        if !concessions.contains(&named) {
            concessions.push(named);
        }
        let concession = Some(concession.unwrap_or_else(|| USUAL.to_owned()));
        prices.push(PriceForm { category: category.to_owned(), concession, amount });
    }
    usual_first(&mut concessions);
    Ok((concessions, prices))
}

/// The first concession is what somebody gets who chooses none: a grown-up's, wherever it stands.
pub fn usual_first(concessions: &mut [String]) {
    if let Some(usual) = concessions.iter().position(|concession| concession == USUAL) {
        concessions[..=usual].rotate_right(1);
    }
}

/// Writes performances below the names of the columns; those whose hall is not known are left out.
#[must_use]
pub fn write(catalog: &CatalogIndex, performances: &[std::sync::Arc<Performance>]) -> String {
    head() + &lines(catalog, performances)
}

/// The names of the columns.
#[must_use]
pub fn head() -> String {
    written([COLUMNS.map(str::to_owned)])
}

/// Performances, a line each.
#[must_use]
pub fn lines(catalog: &CatalogIndex, performances: &[std::sync::Arc<Performance>]) -> String {
    written(performances.iter().filter_map(|performance| record(catalog, performance)))
}

/// Lines of a table.
#[must_use]
pub fn written<const COLUMNS: usize>(records: impl IntoIterator<Item = [String; COLUMNS]>) -> String {
    let mut lines = csv::WriterBuilder::new().terminator(csv::Terminator::CRLF).from_writer(Vec::new());
    for record in records {
        // Writing to memory does not fail.
        _ = lines.write_record(record);
    }
    let bytes = lines.into_inner().unwrap_or_default();
    String::from_utf8(bytes).unwrap_or_default()
}

fn record(catalog: &CatalogIndex, performance: &Performance) -> Option<[String; COLUMNS.len()]> {
    let hall = catalog.hall(performance.hall)?;
    let event = catalog.event_or_draft(performance.event)?;
    let terms = TermsForm::of_performance(performance, hall.map(performance.seat_map_version)?);
    let schedule = &performance.schedule;
    let currency = performance.sale.currency;
    let prices = terms.prices.iter().map(|price| {
        let concession = price.concession.as_ref().filter(|concession| **concession != USUAL);
        let concession = concession.map_or_else(String::new, |concession| format!("/{concession}"));
        format!("{}{concession}={}", price.category, decimal(price.amount, currency))
    });
    let doors =
        schedule.doors_at_ms.map(|doors_ms| (schedule.starts_at_ms.saturating_sub(doors_ms)) / 60_000);
    let number = |number: Option<u64>| number.map_or_else(String::new, |number| number.to_string());
    let refund = terms.refund_policy;
    Some([
        performance.id.to_string(),
        performance.stamp.key.clone().unwrap_or_default(),
        event.stamp.key.clone().unwrap_or_else(|| event.id.to_string()),
        hall.stamp.key.clone().unwrap_or_else(|| hall.id.to_string()),
        local(schedule.starts_at_ms, &catalog.zone(performance.venue)),
        number(doors),
        String::new(),
        currency.code().to_owned(),
        prices.collect::<Vec<_>>().join("; "),
        number(terms.ticket_limit.map(u64::from)),
        number(refund.map(|refund| u64::from(refund.until_hours_before))),
        number(refund.map(|refund| u64::from(refund.share_percent))),
        terms.accessibility.join("; "),
        if terms.shares_hall { "yes" } else { "" }.to_owned(),
        // A sale that began when the performance was made began at once.
        Some(schedule.on_sale_from_ms)
            .filter(|from_ms| from_ms % 60_000 == 0 && *from_ms > performance.stamp.created_ms)
            .map_or_else(String::new, |from_ms| local(from_ms, &catalog.zone(performance.venue))),
        terms.formats.unwrap_or_default().join("; "),
    ])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn prices_are_read_with_their_concessions() {
        let (concessions, read) = prices("stalls=45.00; stalls/child=20; a/b/senior = 3.5", "USD").unwrap();
        assert_eq!(concessions, ["adult", "child", "senior"]);
        let told: Vec<_> = read
            .iter()
            .map(|price| (price.category.as_str(), price.concession.as_deref(), price.amount))
            .collect();
        assert_eq!(
            told,
            [
                ("stalls", Some("adult"), 4_500),
                ("stalls", Some("child"), 2_000),
                ("a/b", Some("senior"), 350)
            ]
        );
        assert!(prices("stalls 45", "USD").unwrap_err().contains("is no price"));
        assert_eq!(prices("stalls=45,00; floor=$20", "USD").unwrap().1[1].amount, 2_000);
        assert!(prices("stalls=45 or so", "USD").unwrap_err().contains("is no amount"));
        assert_eq!(prices("", "USD").unwrap().1, []);
    }
}
