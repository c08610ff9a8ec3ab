//! Reads tickets that another system sold from a CSV or `.xlsx` file with one row per ticket.
//!
//! The reader resolves performances and seats in the catalog, and finds duplicates within the file. The
//! [use case](marquee_services::selling::order_imports) compares the result with the ledger.

pub(crate) mod columns;
mod decisions;
mod mapping;
mod orders;
mod performances;
mod seats;
pub mod subscribers;
pub(crate) mod table;
#[cfg(test)]
mod tests;
mod values;

use std::collections::BTreeMap;

use marquee_cluster::replica::Replica;
use marquee_services::problem::FieldError;
use marquee_services::selling::order_imports::{FileOrder, ImportReport};
use marquee_state::organizations::Grant;

pub use self::columns::FIELD_NAMES;
use self::columns::{Columns, Field, SheetField};
pub use self::mapping::{ChosenTargets, ImportValue, ImportValueKind};
use self::orders::OrderBuilder;
use self::performances::PerformanceFinder;
use self::table::Table;
#[cfg(test)]
pub(crate) use self::table::WORKBOOK;
use crate::import::Encoding;

/// Maximum number of rows below the header.
pub const ROWS_MAX: usize = 150_000;
/// Maximum size of a file after gzip decompression, and of the text in a worksheet.
pub const TEXT_BYTES_MAX: usize = 40 << 20;

type CellError = (Field, String);

/// The organizer's choices for a file.
#[derive(Debug, Default)]
#[non_exhaustive]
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
}

/// The content of a file.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct OrderFile {
    /// The system whose export was recognized.
    pub source: Option<&'static str>,
    /// The column names that can be mapped.
    pub header: Vec<String>,
    /// The column name of every field; empty if it has no column.
    pub columns: BTreeMap<String, String>,
    /// The distinct performances, statuses and products, with their targets.
    pub values: Vec<ImportValue>,
    /// The number of rows that are errors because one of their values has no target.
    pub undecided_rows: usize,
    /// The rows without errors.
    pub orders: Vec<FileOrder>,
    /// The other rows.
    pub report: ImportReport,
    /// Guesses and defaults that were applied.
    pub notes: Vec<FieldError>,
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
    let table = Table::<Field>::open(bytes, options.encoding, &options.columns)?;
    let mut file = OrderFile::new(&table);
    for (field, detail) in missing_columns(&table.columns, options) {
        file.report.add_error(table.header_line, field.name(), detail.to_owned());
    }
    if file.report.error_count > 0 {
        return Ok(file);
    }
    if !table.columns.has(Field::Price) {
        let detail = "without a price column, every ticket costs 0, and refunds and exchanges credit nothing";
        file.add_note(table.header_line, Field::Price.name(), detail.to_owned());
    }
    let performances = PerformanceFinder::new(replica, grant, &table, options.performance.as_deref())?;
    Ok(OrderBuilder::new(replica, performances, options, file).read(&table))
}

impl OrderFile {
    pub(crate) fn new<F: SheetField>(table: &Table<F>) -> Self {
        let Columns { export, names, positions, .. } = &table.columns;
        let mut file = Self {
            source: export.map(|export| export.name),
            header: names.iter().filter(|name| !name.is_empty()).cloned().collect(),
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
