//! Decodes a spreadsheet of tickets, subscribers or cards, and reads its cells by field.

use std::collections::{BTreeMap, BTreeSet};
use std::io::Read;
use std::path::Path;

use csv::StringRecord;
use flate2::bufread::MultiGzDecoder;
use marquee_formats::import::source::ZIP_SIGNATURE;
use marquee_formats::import::{Encoding, EncodingHints, SourceFile};
use marquee_formats::table::{
    HeaderRule, TableReader, header_candidates, is_blank, is_totals_word, starts_with_totals_word,
};
use marquee_formats::workbook;
use marquee_formats::workbook::TableKind;

use super::columns::{Columns, Field, SheetField};
use super::mapping::CELL_BYTES_MAX;
use super::{ROWS_MAX, TEXT_BYTES_MAX};

/// The limits fit 100,000 rows of 64 columns. The XML is streamed, so its size only costs time.
const WORKBOOK: TableKind = TableKind {
    has_header_row: is_wanted_sheet::<Field>,
    has_codes: true,
    cells_max: 6_500_000,
    sheet_bytes_max: TEXT_BYTES_MAX,
    shared_bytes_max: TEXT_BYTES_MAX / 2,
    unpacked_bytes_max: 400 << 20,
};
const GZIP_SIGNATURE: &[u8] = b"\x1f\x8b";
/// The byte order marks of UTF-8 and UTF-16. They override a chosen encoding.
const BYTE_ORDER_MARKS: [&[u8]; 3] = [b"\xef\xbb\xbf", b"\xff\xfe", b"\xfe\xff"];
/// Cells that mean "the same as above". With a capital letter, Ditto is a surname.
const DITTO_MARKS: [&str; 9] = ["\"", "''", "”", "“", "„", "〃", "-\"-", "ditto", "dito"];

pub(crate) struct Table<F: 'static = Field> {
    reader: TableReader<'static>,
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
        encoding: EncodingHints<'_>,
        chosen: &BTreeMap<String, String>,
    ) -> Result<Self, String> {
        let workbook::Table { csv, notes } = decode::<F>(bytes, encoding)?;
        let rule = HeaderRule {
            count_known: |names| known_fields::<F>(names).len(),
            known_min: F::HEADER_FIELDS_MIN,
            takes_first: true,
        };
        let reader = TableReader::open(csv.into(), rule, false)
            .map_err(|(line, detail)| format!("line {line}: {detail}"))?;
        if is_blank(&reader.header) {
            return Err("the file is empty".to_owned());
        }
        let columns = Columns::new(&reader.header, chosen)?;
        let mut table = Self { reader, columns, notes, has_ditto_marks: false };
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

    pub(crate) const fn header_line(&self) -> usize {
        self.reader.header_line
    }

    /// Leaves out blank rows, repeated header rows and totals, and replaces ditto marks.
    pub(crate) fn rows(&self) -> impl Iterator<Item = Row<'_, F>> {
        let rows = self.reader.rows().map(move |(line, record)| Row { line, table: self, record });
        let rows = rows.filter(|row| !row.is_totals_row());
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
        if self.record.iter().skip(self.table.reader.header.len()).any(|cell| !cell.trim().is_empty()) {
            let detail =
                "the row is longer than the header: put quotes around values that contain the separator";
            return Err((field, detail.to_owned()));
        }
        Ok(())
    }

    fn is_totals_row(&self) -> bool {
        let mut cells = F::NOT_IN_TOTALS.iter().map(|field| self.get(*field));
        starts_with_totals_word(&self.record) && cells.all(|cell| cell.is_empty() || is_totals_word(cell))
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

fn decode<F: SheetField>(bytes: &[u8], encoding: EncodingHints<'_>) -> Result<workbook::Table, String> {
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
    if encoding.chosen == "utf-8".parse::<Encoding>().ok()
        && !BYTE_ORDER_MARKS.iter().any(|mark| bytes.starts_with(mark))
        && str::from_utf8(bytes).is_err()
    {
        return Err("the file is not UTF-8: choose another encoding, such as windows-1252".to_owned());
    }
    let note = guess.map(|guess| (1, format!("the file is not UTF-8 and was read as {guess}")));
    Ok(workbook::Table { csv: source.text, notes: note.into_iter().collect() })
}

fn is_wanted_sheet<F: SheetField>(text: &str) -> bool {
    header_candidates(text).map(|names| known_fields::<F>(&names)).any(|fields| {
        fields.len() >= F::HEADER_FIELDS_MIN && F::SHEET_MARKERS.iter().any(|field| fields.contains(field))
    })
}

fn known_fields<F: SheetField>(names: &StringRecord) -> BTreeSet<F> {
    names.iter().filter(|name| !name.is_empty()).filter_map(F::from_column).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_sheet_of_tickets_is_wanted() {
        assert!((WORKBOOK.has_header_row)("Order code,Status,Ticket secret\n"));
        assert!(!(WORKBOOK.has_header_row)("Order code,Status,Email\n"));
    }

    #[test]
    fn a_file_is_rejected_if_it_is_not_the_chosen_utf_8() {
        let hints = EncodingHints { chosen: "UTF-8".parse::<Encoding>().ok(), country: "" };
        let error = decode::<Field>(b"price\n\xa318.00\n", hints).err().unwrap();
        assert!(error.contains("not UTF-8"), "{error}");
        assert!(decode::<Field>("price\n£18.00\n".as_bytes(), hints).is_ok());
        assert!(decode::<Field>(b"\xff\xfe\xa3\x00", hints).is_ok());
    }
}
