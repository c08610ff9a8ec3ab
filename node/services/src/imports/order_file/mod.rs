//! Reads tickets that another system sold from a CSV or `.xlsx` file with one row per ticket or party.
//!
//! The reader resolves performances and seats in the catalog, and finds duplicates within the file. The
//! [use case](crate::imports::orders) compares the result with the ledger.

mod buyers;
pub(crate) mod columns;
#[cfg(test)]
mod contact_tests;
mod contacts;
#[cfg(test)]
mod decision_tests;
mod decisions;
pub(crate) mod mapping;
mod orders;
mod parties;
mod performances;
mod postal;
pub(crate) mod preview;
mod seats;
pub mod subscribers;
pub(crate) mod table;
#[cfg(test)]
mod tests;
pub(crate) mod values;

use std::collections::{BTreeMap, BTreeSet};

use marquee_cluster::replica::Replica;
use marquee_formats::import::{Encoding, EncodingHints};
use marquee_state::organizations::Grant;

use self::columns::{Columns, Field, SheetField};
pub use self::mapping::ImportValue;
pub(crate) use self::mapping::{ChosenTargets, ImportValueKind};
use self::orders::OrderBuilder;
use self::performances::PerformanceFinder;
pub use self::preview::{ImportSample, UnusedColumn};
use self::table::Table;
use crate::imports::orders::{FileOrder, ImportReport};
use crate::problem::FieldError;

/// The fields to which a column can be mapped.
pub const FIELD_NAMES: &[&str] = columns::FIELD_NAMES.split_at(Field::Series as usize).0;
/// Maximum number of rows below the header.
pub const ROWS_MAX: usize = 150_000;
/// Maximum size of a file after gzip decompression, and of the text in a worksheet.
pub const TEXT_BYTES_MAX: usize = 40 << 20;

type CellError = (Field, String);

/// The organizer's choices for a file.
#[derive(Debug, Default)]
pub struct ReadOptions {
    /// Detected if `None`.
    pub encoding: Option<Encoding>,
    /// Column names by [field](FIELD_NAMES). An empty name leaves a field unmapped, and omitted fields are detected.
    pub columns: BTreeMap<String, String>,
    /// The id or key of the performance for the whole file.
    pub performance: Option<String>,
    /// Whether a file without a status column lists only paid tickets.
    pub is_all_paid: bool,
    /// Names in the ticket type column that are not admissions, such as merchandise.
    pub skipped_types: Vec<String>,
    /// Overrides the preselected targets of [`OrderFile::values`].
    pub values: ChosenTargets,
    /// Whether a person checks the preview. The reader then returns sample rows, expands quantities and seat ranges,
    /// and asks for a decision where it would otherwise guess or reject the row.
    pub is_interactive: bool,
    /// The ISO 3166 code of a series' venue, which orders its subscribers' postal addresses. Tickets use their own venue's.
    pub country: String,
}

/// The content of a file.
#[derive(Debug, Default)]
pub struct OrderFile {
    /// The system whose export was recognized.
    pub source: Option<&'static str>,
    /// The column names that can be mapped.
    pub header: Vec<String>,
    /// The column name of every field; empty if it has no column.
    pub columns: BTreeMap<String, String>,
    /// The distinct values, such as statuses, with their targets.
    pub values: Vec<ImportValue>,
    /// The number of rows that are errors because one of their values has no target.
    pub undecided_rows: usize,
    /// The rows without errors.
    pub orders: Vec<FileOrder>,
    /// The other rows.
    pub report: ImportReport,
    /// Guesses and defaults that were applied.
    pub notes: Vec<FieldError>,
    /// The columns that have values, but are not imported.
    pub unused_columns: Vec<UnusedColumn>,
    /// The first valid rows, if the import [is interactive](ReadOptions::is_interactive).
    pub sample: Vec<ImportSample>,
    is_interactive: bool,
    /// Clients that make no decisions see undecided cards and subscribers only as errors.
    pub(crate) lists_all_undecided: bool,
    /// The texts of [`Self::note_once`] so far.
    noted: BTreeSet<&'static str>,
}

/// Reads a file, which may be compressed with gzip. Blocks for seconds if it is large.
///
/// # Errors
/// Returns a message if the file is unreadable or too large, or an option is invalid. Missing columns and invalid
/// rows are in the [report](OrderFile::report) instead.
pub fn read(
    bytes: &[u8],
    options: &ReadOptions,
    replica: &Replica,
    grant: &Grant,
) -> Result<OrderFile, String> {
    let country = replica.catalog_cache().read().seller_country(grant.organization);
    let table = Table::<Field>::open(bytes, options.encoding_hints(&country), &options.buyer_columns())?;
    let mut file = OrderFile::new(&table, options);
    file.inspect(&table, FIELD_NAMES, &[Field::Barcode]);
    for (field, detail) in missing_columns(&table.columns, options) {
        file.report.add_error(table.header_line(), field.name(), detail.to_owned());
    }
    if file.report.error_count > 0 {
        return Ok(file);
    }
    if !table.columns.has(Field::Price) {
        let detail = "without a price column, every ticket costs 0, and refunds and exchanges credit nothing";
        file.add_note(table.header_line(), Field::Price.name(), detail.to_owned());
    }
    let performances = PerformanceFinder::new(replica, grant, &table, options.performance.as_deref())?;
    Ok(OrderBuilder::new(replica, performances, options, file).read(&table))
}

impl ReadOptions {
    pub(crate) const fn encoding_hints<'a>(&self, country: &'a str) -> EncodingHints<'a> {
        EncodingHints { chosen: self.encoding, country }
    }

    /// Returns the chosen columns, and unmaps the other fields that these options must not detect.
    fn buyer_columns(&self) -> BTreeMap<String, String> {
        let undetected: &[Field] =
            if self.is_interactive { &[] } else { &[Field::Series, Field::CustomerNo] };
        let unmapped = undetected.iter().map(|field| (field.name().to_owned(), String::new()));
        unmapped.chain(self.columns.clone()).collect()
    }
}

impl OrderFile {
    pub(crate) fn new<F: SheetField>(table: &Table<F>, options: &ReadOptions) -> Self {
        let Columns { export, names, positions, .. } = &table.columns;
        let mut file = Self {
            source: export.map(|export| export.name),
            header: names.iter().filter(|name| !name.is_empty()).cloned().collect(),
            is_interactive: options.is_interactive,
            ..Self::default()
        };
        for ((field, _aliases), name) in F::ALIASES.iter().zip(F::NAMES) {
            let column = positions.get(field).map(|position| names[*position].clone());
            file.columns.insert((*name).to_owned(), column.unwrap_or_default());
        }
        for (line, detail) in &table.notes {
            file.add_note(*line, "", detail.clone());
        }
        file
    }

    pub(crate) fn add_note(&mut self, line: usize, field: &str, detail: String) {
        self.notes.push(FieldError { pointer: field.to_owned(), detail, line: Some(line) });
    }

    pub(crate) fn note_once<F: SheetField>(&mut self, line: usize, field: F, detail: &'static str) {
        if self.noted.insert(detail) {
            self.add_note(line, field.api_name(), detail.to_owned());
        }
    }
}

fn missing_columns(columns: &Columns, options: &ReadOptions) -> Vec<(Field, &'static str)> {
    let has_status = options.is_all_paid
        || columns.has(Field::Status)
        || columns.has(Field::OrderStatus)
        || columns.export.is_some_and(|export| export.lists_valid_tickets);
    let required = [
        (columns.has(Field::Order), Field::Order, "choose the column with the order reference"),
        (
            has_status,
            Field::Status,
            "choose the column with the status, or confirm that all tickets are paid",
        ),
    ];
    required
        .into_iter()
        .filter_map(|(is_present, field, detail)| (!is_present).then_some((field, detail)))
        .collect()
}
