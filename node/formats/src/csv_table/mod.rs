//! Import and export of performances as CSV (RFC 4180): a header row, then one row per performance.
//!
//! | column | contents | required |
//! |---|---|---|
//! | `event` | key, id or title of one of your events | yes |
//! | `hall` | key, id or name of one of your halls, or the name of a venue with one hall | yes |
//! | `starts_at` | local time at the venue: `2026-12-05T19:30`; add the UTC offset if it is ambiguous | yes |
//! | `date`, `time` | the start in two columns | |
//! | `status` | rows marked `cancelled`, `postponed` or `sold out` are skipped | |
//! | `currency` | ISO 4217 code | |
//! | `prices` | `stalls=45.00; stalls/child=20.00; floor=30.00`: price category, concession unless `adult`, amount; or one amount for all seats | |
//! | `adult`, `child`, `price:patron` | the prices of one ticket type | |
//! | `price_list` | name or id of a price list, `auto` or `none` | |
//! | `key` | your own identifier for the performance; defaults to a combination of event, hall and start | |
//! | `id` | the performance id from an export; prevents duplicates | |
//! | `doors_minutes` | minutes before the start at which the doors open | |
//! | `on_sale_days` | days before the start at which the sale begins; by default it begins immediately | |
//! | `ticket_limit` | maximum tickets per customer; 0 for no limit | |
//! | `refund_until_hours`, `refund_percent` | cancellation deadline in hours before the start, and the percentage refunded | |
//! | `accessibility` | accessibility services: `captions; sign_language` | |
//! | `formats` | screening formats: `3D; original; subtitled` | |
//! | `image` | URL of the event's image | |
//! | `shares_hall` | `yes` to allow an overlap with other performances in the hall, which is otherwise rejected | |
//! | `on_sale_from` | start of the sale, as local time at the venue, or `planned`; overrides `on_sale_days` | |
//! | `capacity`, `withheld` | tickets of each general admission area: `floor=600; terrace=80`, or one number if the hall is one area | |
//!
//! Columns may be in any order. Their names are case-insensitive, and some have aliases (`COLUMN_ALIASES`).
//! Unknown columns are ignored with a note. The delimiter is a comma, semicolon, tab or pipe, whichever
//! yields the most known columns. As in spreadsheet exports, title lines may precede the header and empty
//! lines may appear anywhere.
//!
//! Times are parsed leniently ([`datetime`]). The order of day and month in `2/6/2027` is inferred
//! from other rows or else from the venue's country, and is reported in a note.
//!
//! A row is a patch: values that it does not state are kept or inherited.

pub mod header;
pub mod start_time;
mod terms;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use csv::StringRecord;
use marquee_ledger::PerformanceId;
use marquee_ledger::plural::counted;
use marquee_ledger::store::tables::AreaCount;
use marquee_search::fold::fold;
use marquee_state::catalog::CatalogSource;
use marquee_state::catalog::cache::CatalogIndex;
use marquee_state::catalog::entity::Performance;
use marquee_state::catalog::validation::FieldFault;
use marquee_state::quoted::{MESSAGE_BYTES_MAX, QuotedText, abbreviate};

pub(crate) use self::header::has_header_row;
use self::header::{
    DATE_COLUMN, HEADER_RULE, PRICE_LIST_COLUMN, STATUS_COLUMN, TICKET_TYPE_PREFIX, TIME_COLUMN,
    check_header, map_columns, split_currency,
};
use self::start_time::StartTimeCells;
use super::amount::{format_decimal, parse_minor_units};
use crate::csv_writer::CsvDialect;
use crate::datetime::{self, ConventionDetector, DateTimeConventions};
use crate::file_format::ImportParams;
use crate::forms::TermsForm;
use crate::forms::terms::PriceForm;
use crate::import::builder::{
    FilePosition, ImportBuilder, ImportContext, ParsedPerformance, format_local_time,
};
use crate::import::patch::capacity::{CAPACITY_COLUMN, WITHHELD_COLUMN, format_cell};
use crate::import::{CheckedImport, Diagnostic};
use crate::numbers;
use crate::sale_status::SkipReason;
use crate::table::{TableReader, starts_with_totals_word};

/// Column names in export order.
pub const COLUMNS: [&str; 18] = [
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
    CAPACITY_COLUMN,
    WITHHELD_COLUMN,
];
/// The ticket type of a price that names none.
pub(crate) const DEFAULT_CONCESSION: &str = "adult";
/// The value of `on_sale_from` for a performance that awaits publication.
pub(crate) const PLANNED: &str = "planned";

/// Parses a CSV file of performances.
///
/// # Errors
/// Returns all errors, each with its line number and column name.
pub fn read(
    text: &str,
    file: &str,
    given: &ImportParams,
    reader: ImportContext<'_>,
) -> Result<CheckedImport, Vec<Diagnostic>> {
    read_into(text, given, ImportBuilder::new(reader, file))
}

pub(crate) fn read_into(
    text: &str,
    given: &ImportParams,
    mut intake: ImportBuilder<'_>,
) -> Result<CheckedImport, Vec<Diagnostic>> {
    let reader = match TableReader::open(text.into(), HEADER_RULE, intake.is_upload()) {
        Ok(reader) => reader,
        Err((line, detail)) => {
            intake.add_error(&file_position(line as u64, ""), detail);
            return intake.finish();
        }
    };
    let header_line = reader.header_line as u64;
    let names = trimmed(reader.header.clone());
    let header = map_columns(&names, header_line, &mut intake);
    if !check_header(&header, header_line, given, &mut intake) {
        return intake.finish();
    }
    let prices = names
        .iter()
        .zip(&header)
        .filter(|(_name, ours)| *ours == "prices" || ours.starts_with(TICKET_TYPE_PREFIX));
    let units = prices.filter_map(|(name, _ours)| split_currency(name)).map(|(_name, unit)| unit).collect();
    let mut table = CsvParser {
        given,
        header,
        units,
        hand: ConventionDetector::default(),
        only: [None, None],
        reported: BTreeSet::new(),
        statuses: BTreeSet::new(),
    };
    table.prescan_rows(reader.rows().map(|(_line, record)| trimmed(record)));
    let mut is_empty = true;
    for (line, record) in reader.rows() {
        table.read_row(&trimmed(record), line as u64, &mut intake);
        is_empty = false;
        if intake.should_stop() {
            break;
        }
    }
    if is_empty {
        intake.add_note(&file_position(header_line, ""), "there is no performance below the header row");
    }
    intake.finish()
}

fn trimmed(mut record: StringRecord) -> StringRecord {
    record.trim();
    record
}

fn file_position(line: u64, field: &str) -> FilePosition {
    FilePosition { line: usize::try_from(line).unwrap_or(usize::MAX), column: 1, field: field.to_owned() }
}

/// Parser state, including the information inferred across rows.
struct CsvParser<'t> {
    given: &'t ImportParams,
    header: Vec<String>,
    /// The currency codes or symbols in the headers of the price columns.
    units: BTreeSet<String>,
    /// The date and time conventions seen in the file.
    hand: ConventionDetector,
    /// The event name and the hall name, each set only if all rows agree on it.
    only: [Option<String>; 2],
    /// Topics already reported, so that they are not repeated for every row.
    reported: BTreeSet<&'static str>,
    /// Normalized values of the status column that already have a note saying that their rows are imported.
    /// The limit on notes bounds the size of this set.
    statuses: BTreeSet<String>,
}

impl CsvParser<'_> {
    fn prescan_rows(&mut self, records: impl Iterator<Item = StringRecord>) {
        let mut named = [BTreeSet::new(), BTreeSet::new()];
        for record in records {
            if self.is_totals_row(&record) || is_month_heading(&record) {
                continue;
            }
            for (names, column) in named.iter_mut().zip(["event", "hall"]) {
                let name = self.field(&record, column);
                let name =
                    if column == "event" { SkipReason::strip_from_title(name) } else { name.to_owned() };
                // Two names are enough to know that there is more than one.
                if !name.is_empty() && names.len() < 2 {
                    names.insert(name);
                }
            }
            self.hand.add_sample(&self.start_cells(&record).combined_text());
            // Sample only the date of the sale start. A time such as 00:00 would suggest a 24-hour clock, and
            // a show at 7:30 would then be read as a morning show.
            if let Some((day, _has_time)) = datetime::leading_date(self.field(&record, "on_sale_from")) {
                self.hand.add_sample(&day);
            }
        }
        self.only = named.map(|names| if names.len() == 1 { names.into_iter().next() } else { None });
    }

    fn read_row(&mut self, record: &StringRecord, at: u64, intake: &mut ImportBuilder<'_>) {
        let fields = record.len();
        let columns = self.header.len();
        let status = self.field(record, STATUS_COLUMN);
        if self.is_totals_row(record) {
            intake.add_note(&file_position(at, ""), "skipped a totals row");
        } else if is_month_heading(record) {
            intake.add_note(&file_position(at, ""), "skipped a month heading");
        } else if fields > columns
            || (fields < columns && self.start_cells(record).combined_text().is_empty())
        {
            let hint = if fields > columns {
                ": put quotes around values that contain a comma or a semicolon"
            } else {
                ""
            };
            intake.add_error(
                &file_position(at, ""),
                format!("has {}, but the header row has {columns}{hint}", counted(fields, "field", "fields")),
            );
        } else if let Some(why) = self.find_status_marker(record, intake) {
            let title = SkipReason::strip_from_title(self.field(record, "event"));
            self.note_skipped_row(record, &title, &file_position(at, "event"), why, intake);
        } else if let Some(why) = SkipReason::from_status(status) {
            self.note_skipped_row(
                record,
                self.field(record, "event"),
                &file_position(at, STATUS_COLUMN),
                why,
                intake,
            );
        } else {
            if !status.is_empty()
                && intake.has_room_for_notes()
                && self.statuses.insert(fold(&abbreviate(status, MESSAGE_BYTES_MAX)))
            {
                let words = "is imported, like every status except cancelled, postponed and sold out";
                intake.add_note(&file_position(at, STATUS_COLUMN), format!("{} {words}", QuotedText(status)));
            }
            if fields < columns {
                let detail =
                    || "the row is shorter than the header, so its last cells count as empty".to_owned();
                self.note_once("", at, detail, intake);
            }
            self.read_performance(record, at, intake);
        }
    }

    fn is_totals_row(&self, record: &StringRecord) -> bool {
        starts_with_totals_word(record)
            && datetime::leading_date(&self.start_cells(record).combined_text()).is_none()
    }

    /// Returns the status marker in a row's title, unless it is part of the event's real title.
    fn find_status_marker(
        &self,
        record: &StringRecord,
        intake: &mut ImportBuilder<'_>,
    ) -> Option<SkipReason> {
        let title = self.field(record, "event");
        let why =
            SkipReason::find_in_title(title).filter(|_why| intake.resolve_event_by_title(title).is_err())?;
        let given = self.given.event.as_deref().and_then(|given| intake.resolve_event(given).ok());
        given
            .is_none_or(|given| SkipReason::find_in_title(&intake.event_facts(given).title) != Some(why))
            .then_some(why)
    }

    fn note_skipped_row(
        &mut self,
        record: &StringRecord,
        title: &str,
        broadcast_at: &FilePosition,
        why: SkipReason,
        intake: &mut ImportBuilder<'_>,
    ) {
        let at = broadcast_at.line as u64;
        let event = self.resolve_event(title, at, intake).ok();
        let hall = self.resolve_hall(record, at, intake).ok();
        let named = ["id", "key"]
            .into_iter()
            .find_map(|name| intake.find_scheduled_performance(self.field(record, name)));
        let on_sale = named.or_else(|| {
            let start =
                self.normalize_date_time(&self.start_cells(record).combined_text(), hall?, at, intake);
            intake.performance_at(event?, hall?, &start)
        });
        let words = why.skip_message(event.map_or(title, |event| &intake.event_facts(event).title), on_sale);
        intake.add_note(broadcast_at, words);
    }

    fn start_cells<'r>(&self, record: &'r StringRecord) -> StartTimeCells<'r> {
        let [start, date, time] =
            ["starts_at", DATE_COLUMN, TIME_COLUMN].map(|name| self.field(record, name));
        StartTimeCells { start, date, time: self.has_column(TIME_COLUMN).then_some(time) }
    }

    /// Returns a row's start as normalized by [`Self::normalize_date_time`], or an error message.
    fn read_start_time(
        &mut self,
        record: &StringRecord,
        hall: usize,
        at: u64,
        intake: &mut ImportBuilder<'_>,
    ) -> Result<String, String> {
        let cells = self.start_cells(record);
        if let Some(words) = cells.validation_error(self.hand, intake.time_zone(hall)) {
            return Err(words);
        }
        if cells.overrides_time_column() && self.reported.insert("two times") {
            let start = QuotedText(cells.start);
            let time = QuotedText(self.field(record, TIME_COLUMN));
            intake.add_note(
                &file_position(at, TIME_COLUMN),
                format!("the start is {start}, so {time} is ignored; the same applies to similar rows"),
            );
        }
        Ok(self.normalize_date_time(&cells.combined_text(), hall, at, intake))
    }

    fn read_performance(&mut self, record: &StringRecord, at: u64, intake: &mut ImportBuilder<'_>) {
        let mut wrong: Vec<(&str, String)> = Vec::new();
        let mut need = |name: &'static str, found: Result<usize, String>| {
            found.map_err(|words| wrong.push((name, words))).ok()
        };
        let event = need("event", self.resolve_event(self.field(record, "event"), at, intake));
        let hall = need("hall", self.resolve_hall(record, at, intake));
        let mut patch = self.read_terms(record, &mut wrong);
        let id = self.field(record, "id");
        let known = (!id.is_empty()).then(|| id.parse::<PerformanceId>());
        if matches!(known, Some(Err(_))) && !id.starts_with(PerformanceId::PREFIX) {
            // Such ids are often row numbers, which would match other performances in the next file.
            let detail = || {
                "your own ids are ignored: to identify performances by them, name the column key".to_owned()
            };
            self.note_once("id", at, detail, intake);
        } else if matches!(known, Some(Err(_))) {
            wrong.push(("id", format!("{} is not a performance id: leave it empty", QuotedText(id))));
        }
        if self.field(record, "key") == crate::workbook::STRUCK {
            wrong.push(("key", "is struck through: restore or delete it".to_owned()));
        }
        let doors_minutes = self.read_integer(record, "doors_minutes", &mut wrong);
        let on_sale_days = self.read_integer(record, "on_sale_days", &mut wrong);
        let starts_at = hall.map(|hall| self.read_start_time(record, hall, at, intake));
        let starts_at =
            starts_at.and_then(|read| read.map_err(|words| wrong.push(("starts_at", words))).ok());
        if let (Some(event), Some(hall), Some(starts_at)) = (event, hall, starts_at) {
            intake.add_image_url(event, self.field(record, "image"));
            let on_sale_from = Some(self.field(record, "on_sale_from")).filter(|from| !from.is_empty());
            let on_sale_from = on_sale_from.map(|from| {
                if from.eq_ignore_ascii_case(PLANNED) {
                    PLANNED.to_owned()
                } else {
                    self.normalize_date_time(from, hall, at, intake)
                }
            });
            let wanted = ParsedPerformance {
                id: known.and_then(Result::ok),
                key: Some(self.field(record, "key").to_owned()).filter(|key| !key.is_empty()),
                event,
                hall,
                starts_at,
                doors_minutes,
                on_sale_days,
                on_sale_from,
            };
            let price_error = self.read_prices(record, at, &wanted, &mut patch, intake).err();
            let has_price_error = price_error.is_some();
            wrong.extend(price_error);
            if let Err(faults) = intake.add_patch(wanted, Arc::new(patch)) {
                for fault in faults {
                    // Do not also report an unparsable value as missing.
                    let column = column_for_error(&fault);
                    let is_reported = (has_price_error && column == "prices")
                        || wrong.iter().any(|(name, _words)| *name == column);
                    if !is_reported {
                        wrong.push((column, fault.detail));
                    }
                }
            }
        }
        wrong.sort_by_key(|(name, _words)| self.header.iter().position(|column| column == *name));
        wrong.into_iter().for_each(|(name, words)| intake.add_error(&file_position(at, name), words));
    }

    /// Adds a note only once per file.
    fn note_once(
        &mut self,
        what: &'static str,
        at: u64,
        words: impl FnOnce() -> String,
        intake: &mut ImportBuilder<'_>,
    ) {
        if self.reported.insert(what) {
            intake.add_note(&file_position(at, what), words());
        }
    }

    /// Resolves a row's event. An unknown name falls back to the caller's event if it is the only event name
    /// in the file.
    fn resolve_event(
        &mut self,
        word: &str,
        at: u64,
        intake: &mut ImportBuilder<'_>,
    ) -> Result<usize, String> {
        let given = self.given.event.as_deref();
        match given {
            Some(given) if word.is_empty() => return intake.resolve_event(given),
            None if word.is_empty() => return Err("must name an event".to_owned()),
            _both => {}
        }
        let unknown = match intake.resolve_event_by_title(word) {
            Ok(event) => return Ok(event),
            Err(unknown) => unknown,
        };
        let given = given.filter(|_given| self.only[0].is_some()).ok_or(unknown)?;
        self.note_once(
            "event",
            at,
            || format!("{} is imported as the event {}", QuotedText(word), QuotedText(given)),
            intake,
        );
        intake.resolve_event(given)
    }

    /// Resolves a row's hall, with the same fallback as for events.
    fn resolve_hall(
        &mut self,
        record: &StringRecord,
        at: u64,
        intake: &mut ImportBuilder<'_>,
    ) -> Result<usize, String> {
        let word = self.field(record, "hall").to_owned();
        let given = self.given.hall.as_deref();
        match given {
            Some(given) if word.is_empty() => return intake.resolve_hall(given),
            None if word.is_empty() => return Err("must name a hall".to_owned()),
            _both => {}
        }
        let unknown = match intake.resolve_hall_by_name(&word) {
            Ok(hall) => return Ok(hall),
            Err(unknown) => unknown,
        };
        let given = given.filter(|_given| self.only[1].is_some()).ok_or(unknown)?;
        self.note_once(
            "hall",
            at,
            || format!("{} is imported as the hall {}", QuotedText(&word), QuotedText(given)),
            intake,
        );
        intake.resolve_hall(given)
    }

    /// Normalizes a time to ISO 8601, or leaves it for validation if it is ambiguous. Adds a note the first
    /// time that the result depends on inferred conventions.
    fn normalize_date_time(
        &mut self,
        text: &str,
        hall: usize,
        at: u64,
        intake: &mut ImportBuilder<'_>,
    ) -> String {
        let text = text.trim();
        if let Ok(read) = datetime::parse_to_iso(text, DateTimeConventions::default()) {
            return read;
        }
        let habits = self.hand.conventions(intake.country(hall));
        let Ok(read) = datetime::parse_to_iso(text, habits) else {
            return datetime::normalize_date_time(text, habits.order);
        };
        let without = [
            ("starts_at", DateTimeConventions { order: None, ..habits }),
            (TIME_COLUMN, DateTimeConventions { counts_to_24: false, ..habits }),
        ];
        for (column, fewer) in without {
            if datetime::parse_to_iso(text, fewer).is_err() {
                let words = || {
                    format!(
                        "{} is read as {}; the same applies to similar rows",
                        QuotedText(text),
                        datetime::format_long(&read)
                    )
                };
                self.note_once(column, at, words, intake);
            }
        }
        read
    }

    fn field<'r>(&self, record: &'r StringRecord, name: &str) -> &'r str {
        let column = self.header.iter().position(|column| column == name);
        column.and_then(|column| record.get(column)).unwrap_or_default()
    }

    fn has_column(&self, name: &str) -> bool {
        self.header.iter().any(|column| column == name)
    }

    fn read_yes_no(
        &self,
        record: &StringRecord,
        name: &'static str,
        wrong: &mut Vec<(&str, String)>,
    ) -> bool {
        let text = self.field(record, name);
        numbers::parse_yes_no(text).unwrap_or_else(|| {
            wrong.push((name, format!("{} is neither yes nor no", QuotedText(text))));
            false
        })
    }

    fn read_integer(
        &self,
        record: &StringRecord,
        name: &'static str,
        wrong: &mut Vec<(&str, String)>,
    ) -> Option<u32> {
        let text = self.field(record, name);
        if text.is_empty() {
            return None;
        }
        let number = numbers::parse_integer_cell(text, name);
        if number.is_none() {
            wrong.push((name, format!("{} is not a whole number", QuotedText(text))));
        }
        number
    }
}

/// Returns whether a row's only value is a month, such as `March` or `März 2027`.
fn is_month_heading(record: &StringRecord) -> bool {
    let mut values = record.iter().filter(|value| !value.is_empty());
    let (Some(value), None) = (values.next(), values.next()) else { return false };
    let value = value.trim_matches(|letter: char| !letter.is_alphanumeric());
    value.starts_with(char::is_alphabetic)
        && ["", " 2000"].iter().any(|year| datetime::parse_date(&format!("1 {value}{year}"), None).is_ok())
}

/// Maps a validation error to its column name.
fn column_for_error(fault: &FieldFault) -> &'static str {
    let first = fault.pointer.trim_start_matches('/').split('/').next().unwrap_or_default();
    match first {
        "starts_at" | "doors_at" | "on_sale_until" => "starts_at",
        "on_sale_from" => "on_sale_from",
        "currency" => "currency",
        "ticket_limit" => "ticket_limit",
        "refund_policy" if fault.pointer.ends_with("percent") => "refund_percent",
        "refund_policy" => "refund_until_hours",
        "key" => "key",
        "price_list" => PRICE_LIST_COLUMN,
        "accessibility" => "accessibility",
        "formats" => "formats",
        "id" => "id",
        CAPACITY_COLUMN => CAPACITY_COLUMN,
        WITHHELD_COLUMN => WITHHELD_COLUMN,
        // The error applies to the whole row.
        "" => "",
        _prices => "prices",
    }
}

/// A parsed price list: the ticket types (concessions) with the default one first, and the prices.
type ParsedPrices = (Vec<String>, Vec<PriceForm>);

/// Parses prices such as `stalls=45.00; stalls/child=20.00`.
///
/// # Errors
/// Returns a message if the syntax or an amount is invalid.
pub fn parse_prices(text: &str, currency: &str) -> Result<ParsedPrices, String> {
    let mut concessions: Vec<String> = Vec::new();
    let mut prices = Vec::new();
    for item in price_items(text) {
        let (category, concession, amount) = split_price(item)?;
        let amount = parse_minor_units(amount, currency)?;
        let concession = concession.unwrap_or(DEFAULT_CONCESSION).to_owned();
        if !concessions.contains(&concession) {
            concessions.push(concession.clone());
        }
        prices.push(PriceForm { category: category.to_owned(), concession: Some(concession), amount });
    }
    move_default_first(&mut concessions);
    Ok((concessions, prices))
}

fn price_items(text: &str) -> impl Iterator<Item = &str> {
    text.split([';', '\n', '\r']).map(str::trim).filter(|item| !item.is_empty())
}

/// Splits `stalls/child=20` into its category, ticket type and amount.
fn split_price(item: &str) -> Result<(&str, Option<&str>, &str), String> {
    let (ticket, amount) = item.rsplit_once(['=', ':']).ok_or_else(|| {
        format!(
            "{} is not a valid price: write stalls=45.00, and separate prices with semicolons",
            QuotedText(item)
        )
    })?;
    let (category, concession) = ticket.rsplit_once('/').unzip();
    Ok((category.unwrap_or(ticket).trim(), concession.map(str::trim), amount.trim()))
}

/// Moves `adult` to the front, because the first concession is the default.
pub(crate) fn move_default_first(concessions: &mut [String]) {
    if let Some(default) =
        concessions.iter().position(|concession| concession.eq_ignore_ascii_case(DEFAULT_CONCESSION))
    {
        concessions[..=default].rotate_right(1);
    }
}

/// Exports performances with a header row. Performances whose hall is unknown are omitted.
///
/// # Errors
/// See [`format_rows`].
pub fn write(source: &dyn CatalogSource, performances: &[Arc<Performance>]) -> Result<String, String> {
    Ok(format_header_row() + &format_rows(source, performances, &BTreeMap::new())?)
}

/// Returns the header row.
#[must_use]
pub fn format_header_row() -> String {
    CsvDialect::COMMA.format_row(COLUMNS)
}

/// Returns one row per performance. `remote` has the area counts of those whose venue has no replica in `source`.
///
/// # Errors
/// Returns a message if reading the state fails.
pub fn format_rows(
    source: &dyn CatalogSource,
    performances: &[Arc<Performance>],
    remote: &BTreeMap<PerformanceId, Vec<AreaCount>>,
) -> Result<String, String> {
    let catalog = source.catalog().read();
    let mut maps = BTreeMap::new();
    let mut records = Vec::new();
    for performance in performances {
        let counts = source.stored_area_counts(performance.id)?;
        let counts = counts.or_else(|| remote.get(&performance.id).cloned()).unwrap_or_default();
        let version = (performance.hall, performance.seat_map_version);
        if !counts.is_empty() && !maps.contains_key(&version) {
            maps.insert(version, source.stored_seat_map(version.0, version.1)?);
        }
        let map = maps.get(&version).and_then(Option::as_ref);
        let cell = |number: fn(AreaCount) -> u32| {
            map.map(|map| format_cell(map, &counts, number)).unwrap_or_default()
        };
        let numbers = [cell(|count| count.capacity), cell(AreaCount::withheld_with_comps)];
        records.extend(performance_record(&catalog, performance, numbers));
    }
    Ok(CsvDialect::COMMA.format_rows(records))
}

fn performance_record(
    catalog: &CatalogIndex,
    performance: &Performance,
    [capacity, withheld]: [String; 2],
) -> Option<[String; COLUMNS.len()]> {
    let hall = catalog.hall(performance.hall)?;
    let event = catalog.event_or_draft(performance.event)?;
    let terms = TermsForm::from_performance(performance, hall.map_summary(performance.seat_map_version)?);
    let schedule = &performance.schedule;
    let currency = performance.sale.currency;
    let prices = terms.prices.iter().map(|price| {
        let concession = price.concession.as_ref().filter(|concession| **concession != DEFAULT_CONCESSION);
        let concession = concession.map_or_else(String::new, |concession| format!("/{concession}"));
        format!("{}{concession}={}", price.category, format_decimal(price.amount, currency))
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
        format_local_time(schedule.starts_at_ms, &catalog.time_zone(performance.venue)),
        number(doors),
        String::new(),
        currency.code().to_owned(),
        prices.collect::<Vec<_>>().join("; "),
        number(terms.ticket_limit.map(u64::from)),
        number(refund.map(|refund| u64::from(refund.until_hours_before))),
        number(refund.map(|refund| u64::from(refund.share_percent))),
        terms.accessibility.join("; "),
        if terms.shares_hall { "yes" } else { "" }.to_owned(),
        match schedule.on_sale_from_ms {
            _ if schedule.is_planned() => PLANNED.to_owned(),
            from_ms if from_ms.is_multiple_of(60_000) && from_ms > performance.stamp.created_ms => {
                format_local_time(from_ms, &catalog.time_zone(performance.venue))
            }
            // The sale began when the performance was created.
            _ => String::new(),
        },
        terms.formats.unwrap_or_default().join("; "),
        capacity,
        withheld,
    ])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn prices_are_read_with_their_concessions() {
        let (concessions, read) =
            parse_prices("stalls=45.00; stalls/child=20; a/b/senior = 3.5", "USD").unwrap();
        assert_eq!(concessions, ["adult", "child", "senior"]);
        let reported: Vec<_> = read
            .iter()
            .map(|price| (price.category.as_str(), price.concession.as_deref(), price.amount))
            .collect();
        assert_eq!(
            reported,
            [
                ("stalls", Some("adult"), 4_500),
                ("stalls", Some("child"), 2_000),
                ("a/b", Some("senior"), 350)
            ]
        );
        assert!(parse_prices("stalls 45", "USD").unwrap_err().contains("is not a valid price"));
        assert_eq!(parse_prices("stalls=45,00; floor=$20", "USD").unwrap().1[1].amount, 2_000);
        assert!(parse_prices("stalls=45 or so", "USD").unwrap_err().contains("is not a valid USD amount"));
        assert_eq!(parse_prices("", "USD").unwrap().1, []);
    }
}
