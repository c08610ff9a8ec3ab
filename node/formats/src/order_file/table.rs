//! Decodes a spreadsheet and iterates over its rows, without storing them.

use std::collections::{BTreeMap, BTreeSet};
use std::io::Read;
use std::path::Path;

use csv::{Reader, ReaderBuilder, StringRecord};
use flate2::bufread::MultiGzDecoder;
use marquee_search::fold::fold;

use super::columns::{Columns, Field, SheetField};
use super::mapping::CELL_BYTES_MAX;
use super::{ROWS_MAX, TEXT_BYTES_MAX};
use crate::csv_table::header::{COLUMNS_MAX, HEADER_SEARCH_LINES, detect_separator};
use crate::csv_table::{TOTALS_ROW_WORDS, record_line_number, size};
use crate::import::source::ZIP_SIGNATURE;
use crate::import::{Encoding, SourceFile};
use crate::workbook::{self, TableKind};

/// The limits fit 100,000 rows of 64 columns. The XML is streamed, so its size only costs time.
pub(crate) const WORKBOOK: TableKind = TableKind {
    has_header_row: is_wanted_sheet::<Field>,
    has_codes: true,
    cells_max: 6_500_000,
    sheet_bytes_max: TEXT_BYTES_MAX,
    shared_bytes_max: TEXT_BYTES_MAX / 2,
    unpacked_bytes_max: 400 << 20,
};
const GZIP_SIGNATURE: &[u8] = b"\x1f\x8b";
/// Cells that mean "the same as above". With a capital letter, Ditto is a surname.
const DITTO_MARKS: [&str; 9] = ["\"", "''", "”", "“", "„", "〃", "-\"-", "ditto", "dito"];

pub(crate) struct Table<F: 'static = Field> {
    /// The CSV text from the header row on.
    text: String,
    separator: u8,
    header: StringRecord,
    pub(crate) header_line: usize,
    pub(crate) columns: Columns<F>,
    /// Notes on the decoding, each with its line number.
    pub(crate) notes: Vec<(usize, String)>,
    has_ditto_marks: bool,
}

pub(crate) struct Row<'t, F: 'static = Field> {
    pub(crate) line: usize,
    table: &'t Table<F>,
    record: StringRecord,
}

impl<F: SheetField> Table<F> {
    pub(crate) fn open(
        bytes: &[u8],
        encoding: Option<Encoding>,
        chosen: &BTreeMap<String, String>,
    ) -> Result<Self, String> {
        let workbook::Table { csv: mut text, notes } = decode::<F>(bytes, encoding)?;
        let above = find_header_row::<F>(&text).ok_or("the file is empty")?;
        let above_bytes: usize = text.split_inclusive('\n').take(above).map(str::len).sum();
        text.replace_range(..above_bytes, "");
        let separator = detect_separator(text.lines().next().unwrap_or_default());
        size::check(&text, separator, false)
            .map_err(|(line, detail)| format!("line {}: {detail}", line + above as u64))?;
        let header = reader(&text, separator).headers().map_err(|error| error.to_string())?.clone();
        let columns = Columns::new(&header, chosen)?;
        let header_line = above + 1;
        let mut table = Self { text, separator, header, header_line, columns, notes, has_ditto_marks: false };
        let mut ditto_line = None;
        for (index, row) in table.rows().enumerate() {
            if index == ROWS_MAX {
                return Err(format!("the file has more than {ROWS_MAX} rows: split it into several files"));
            }
            if ditto_line.is_none() && row.record.iter().any(is_ditto_mark) {
                ditto_line = Some(row.line);
            }
        }
        if let Some(line) = ditto_line {
            table.has_ditto_marks = true;
            table.notes.push((line, "ditto marks are read as the value above them".to_owned()));
        }
        Ok(table)
    }

    /// Leaves out blank rows, repeated header rows and totals, and replaces ditto marks.
    pub(crate) fn rows(&self) -> impl Iterator<Item = Row<'_, F>> {
        // A flexible reader cannot fail on text in memory.
        let records = reader(&self.text, self.separator).into_records().map_while(Result::ok);
        let rows = records.filter_map(move |record| {
            let first = record.iter().find(|cell| !cell.trim().is_empty())?;
            let may_be_total = TOTALS_ROW_WORDS.contains(&fold(first).as_str());
            let line = self.header_line - 1 + record_line_number(&record, &self.text) as usize;
            let row = Row { line, table: self, record };
            let is_total = may_be_total
                && F::NOT_IN_TOTALS.iter().all(|field| {
                    row.get(*field).is_empty() || TOTALS_ROW_WORDS.contains(&fold(row.get(*field)).as_str())
                });
            (!is_total && row.record != self.header).then_some(row)
        });
        let mut above = StringRecord::new();
        rows.map(move |mut row| {
            if self.has_ditto_marks {
                above = replace_ditto_marks(&row.record, &above);
                row.record.clone_from(&above);
            }
            row
        })
    }
}

impl<F: SheetField> Row<'_, F> {
    /// Returns a field's cell, which is empty if the field has no column.
    pub(crate) fn get(&self, field: F) -> &str {
        self.table.columns.positions.get(&field).map_or("", |position| self.cell(*position))
    }

    pub(super) fn cell(&self, position: usize) -> &str {
        self.record.get(position).unwrap_or_default().trim()
    }

    pub(crate) fn has(&self, field: F) -> bool {
        self.table.columns.has(field)
    }

    pub(crate) fn column_name(&self, field: F) -> &str {
        let columns = &self.table.columns;
        columns.positions.get(&field).map_or("", |position| columns.names[*position].as_str())
    }

    pub(crate) fn is_on_check_in_list(&self) -> bool {
        self.table.columns.has_check_in_lists && F::CHECK_IN.is_some_and(|field| !self.get(field).is_empty())
    }

    /// Reports values beyond the header, as after an unquoted separator, as an error of `field`.
    pub(crate) fn check_length(&self, field: F) -> Result<(), (F, String)> {
        if self.record.iter().skip(self.table.header.len()).any(|cell| !cell.trim().is_empty()) {
            let detail =
                "the row is longer than the header: put quotes around values that contain the separator";
            return Err((field, detail.to_owned()));
        }
        Ok(())
    }
}

fn is_ditto_mark(cell: &str) -> bool {
    DITTO_MARKS.contains(&cell.trim())
}

/// A mark below a long cell stays, because repeating that cell could multiply the file's size.
fn replace_ditto_marks(record: &StringRecord, above: &StringRecord) -> StringRecord {
    let cells = record.iter().enumerate().map(|(position, cell)| {
        let upper = above.get(position).unwrap_or_default();
        if is_ditto_mark(cell) && upper.len() <= CELL_BYTES_MAX { upper } else { cell }
    });
    cells.collect()
}

fn reader(text: &str, separator: u8) -> Reader<&[u8]> {
    ReaderBuilder::new().delimiter(separator).flexible(true).from_reader(text.as_bytes())
}

fn decode<F: SheetField>(bytes: &[u8], encoding: Option<Encoding>) -> Result<workbook::Table, String> {
    let mut unpacked = Vec::new();
    let bytes = if bytes.starts_with(GZIP_SIGNATURE) {
        let mut decoder = MultiGzDecoder::new(bytes).take(TEXT_BYTES_MAX as u64 + 1);
        decoder.read_to_end(&mut unpacked).map_err(|error| format!("the gzip file is damaged: {error}"))?;
        unpacked.as_slice()
    } else {
        bytes
    };
    if bytes.len() > TEXT_BYTES_MAX {
        return Err(format!(
            "the file has more than {} MiB: split it into several files",
            TEXT_BYTES_MAX >> 20
        ));
    }
    if bytes.starts_with(ZIP_SIGNATURE) {
        let kind = TableKind { has_header_row: is_wanted_sheet::<F>, ..WORKBOOK };
        return workbook::read(bytes, kind).map_err(|reason| format!("cannot import the file: {reason}"));
    }
    let (source, guess) =
        SourceFile::decode(Path::new("the file"), bytes, encoding).map_err(|error| error.to_string())?;
    let note = guess.map(|guess| (1, format!("the file is not UTF-8 and was read as {guess}")));
    Ok(workbook::Table { csv: source.text, notes: note.into_iter().collect() })
}

/// Returns the index of the header row. Without known column names, it is the first line that is too wide for a title.
fn find_header_row<F: SheetField>(text: &str) -> Option<usize> {
    let lines = || text.lines().take(HEADER_SEARCH_LINES);
    let width_max = lines().map(|line| cells(line).count()).max()?;
    lines()
        .position(|line| known_fields::<F>(line).len() >= F::HEADER_FIELDS_MIN)
        .or_else(|| lines().position(|line| 2 * cells(line).count() > width_max))
}

fn is_wanted_sheet<F: SheetField>(text: &str) -> bool {
    text.lines().take(HEADER_SEARCH_LINES).map(known_fields::<F>).any(|fields| {
        fields.len() >= F::HEADER_FIELDS_MIN && F::SHEET_MARKERS.iter().any(|field| fields.contains(field))
    })
}

fn known_fields<F: SheetField>(line: &str) -> BTreeSet<F> {
    cells(line).filter_map(F::from_column).collect()
}

fn cells(line: &str) -> impl Iterator<Item = &str> {
    let cells = line.split(char::from(detect_separator(line))).take(COLUMNS_MAX);
    cells.map(|cell| cell.trim().trim_matches('"')).filter(|cell| !cell.is_empty())
}
