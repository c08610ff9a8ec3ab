//! Reads the cells of a worksheet. Its declared dimension is ignored: programs often include empty cells in it.

use std::collections::BTreeMap;
use std::ops::Range;

use jiff::civil::DateTime;

use super::package::{Part, Xml, attribute, walk};
use super::{
    CellContext, CellStyle, CellText, STRUCK, Table, TableKind, TextBuffer, check_limit, damaged, is_true,
};
use crate::csv_writer::CsvDialect;

/// Last row that may have a value.
const ROWS_MAX: usize = 200_000;
/// Last column that may have a value.
const COLUMNS_MAX: usize = 1_000;
/// Stands in for a formula that was never calculated, so that a column that needs its value reports an error.
pub const NO_RESULT: &str = "(formula without a saved result)";

/// Converts a worksheet to CSV.
pub(super) fn read(xml: Part<'_>, context: &CellContext, kind: TableKind) -> Result<Table, String> {
    let mut grid = Grid { bytes_max: kind.sheet_bytes_max, cells_max: kind.cells_max, ..Grid::default() };
    let mut cell = Cell::default();
    let mut text = CellText::default();
    let mut row = 0_usize;
    let mut column = 0_usize;
    let mut is_hidden = false;
    let mut has_conditional_format = false;
    walk(Some(xml), &mut |event| {
        text.feed(event)?;
        match event {
            Xml::Open(b"row", tag) => {
                row = attribute(tag, "r").and_then(|row| row.parse().ok()).unwrap_or(row.saturating_add(1));
                column = 0;
                is_hidden = is_true(attribute(tag, "hidden").as_deref());
            }
            Xml::Open(b"c", tag) => {
                let reference = attribute(tag, "r").and_then(|reference| parse_reference(&reference));
                (row, column) = reference.unwrap_or((row, column.saturating_add(1)));
                cell = Cell {
                    kind: attribute(tag, "t").unwrap_or_default(),
                    style: attribute(tag, "s").and_then(|style| style.parse().ok()).unwrap_or(0),
                    has_formula: false,
                };
            }
            Xml::Open(b"f", _) => cell.has_formula = true,
            Xml::Close(b"c") => {
                let (value, is_rounded) = cell.format(text.take_decoded(), context, kind.has_codes)?;
                if is_rounded {
                    grid.note(row, "numbers are rounded to the decimal places that their cells display");
                }
                if value == NO_RESULT {
                    grid.note(
                        row,
                        "formulas have no saved result until a spreadsheet program saves the file",
                    );
                }
                if !value.trim().is_empty() {
                    if is_hidden {
                        grid.note(row, "hidden rows are imported too");
                    }
                    grid.put(row, column, &value)?;
                }
            }
            Xml::Open(b"cfRule", _) => has_conditional_format = true,
            Xml::Open(b"mergeCell", tag) => grid.fill_merged(&attribute(tag, "ref").unwrap_or_default())?,
            Xml::Open(..) | Xml::Close(_) | Xml::Text(_) => {}
        }
        Ok(())
    })?;
    let mut table = grid.into_table();
    if has_conditional_format && context.has_conditional_strike {
        table.notes.push((1, "rows that a conditional format strikes through are imported too".to_owned()));
    }
    Ok(table)
}

#[derive(Default)]
struct Cell {
    /// The `t` attribute.
    kind: String,
    style: usize,
    has_formula: bool,
}

impl Cell {
    /// Returns the cell's text, and whether a number was rounded for it.
    fn format(&self, raw: String, context: &CellContext, has_codes: bool) -> Result<(String, bool), String> {
        if raw.is_empty() {
            let is_missing = self.has_formula && self.kind != "str";
            return Ok((if is_missing { NO_RESULT.to_owned() } else { raw }, false));
        }
        let general = CellStyle::default();
        let CellStyle { format, is_struck } = context.styles.get(self.style).unwrap_or(&general);
        if *is_struck {
            return Ok((STRUCK.to_owned(), false));
        }
        let text = match self.kind.as_str() {
            "s" => {
                let shared = raw.trim().parse::<usize>().ok().and_then(|nth| context.strings.get(nth));
                context.shared_text.get(shared.ok_or_else(|| damaged("a cell's text is missing"))?).to_owned()
            }
            "b" => (if is_true(Some(raw.trim())) { "yes" } else { "no" }).to_owned(),
            "d" => match raw.trim_end_matches('Z').parse::<DateTime>() {
                Ok(at) => format.format_date_time(at),
                Err(_time_only) => raw,
            },
            "" | "n" => match raw.trim().parse::<f64>().ok().filter(|number| number.is_finite()) {
                Some(number) => match format.format_code(number).filter(|_code| has_codes) {
                    Some(code) => code,
                    None => return Ok(format.format(number, context.is_1904)),
                },
                None => raw,
            },
            _text_or_error => raw,
        };
        Ok((text.trim().to_owned(), false))
    }
}

/// The rows that have values, by row number.
#[derive(Default)]
struct Grid {
    rows: BTreeMap<usize, Vec<Range<u32>>>,
    width: usize,
    /// Number and text of the values stored so far. Shared strings and merged cells repeat a value, so
    /// the size of the XML does not bound these.
    values: usize,
    text: TextBuffer,
    bytes_max: usize,
    cells_max: usize,
    /// The first row and the number of cells to which each note applies.
    notes: BTreeMap<&'static str, (usize, usize)>,
}

impl Grid {
    fn note(&mut self, row: usize, detail: &'static str) {
        self.notes.entry(detail).or_insert((row, 0)).1 += 1;
    }

    fn put(&mut self, row: usize, column: usize, value: &str) -> Result<(), String> {
        if row == 0 || column == 0 {
            return Err(damaged("a cell is outside the sheet"));
        }
        check_limit(row, ROWS_MAX, "rows")?;
        check_limit(column, COLUMNS_MAX, "columns")?;
        self.width = self.width.max(column);
        self.values += 1;
        let position = self.text.push(value, self.bytes_max)?;
        let cells = self.rows.entry(row).or_insert_with(|| Vec::with_capacity(self.width));
        cells.resize(cells.len().max(column), 0..0);
        cells[column - 1] = position;
        check_limit(self.values.max(self.rows.len() * self.width), self.cells_max, "cells")
    }

    /// Repeats the value of a range such as `A2:A5` in each of its rows that has other values.
    fn fill_merged(&mut self, range: &str) -> Result<(), String> {
        let Some((first, last)) = range.split_once(':') else { return Ok(()) };
        let Some(((top, column), (bottom, _right))) = parse_reference(first).zip(parse_reference(last))
        else {
            return Ok(());
        };
        let value = self.rows.get(&top).and_then(|cells| cells.get(column.checked_sub(1)?));
        let Some(value) = value.filter(|value| !value.is_empty() && bottom > top) else { return Ok(()) };
        let below: Vec<usize> = self.rows.range(top + 1..=bottom).map(|(row, _cells)| *row).collect();
        if below.is_empty() {
            return Ok(());
        }
        let value = self.text.get(value).to_owned();
        for row in below {
            self.note(top, "a merged cell's value applies to each of its rows");
            self.put(row, column, &value)?;
        }
        Ok(())
    }

    fn into_table(mut self) -> Table {
        // Growing would copy the text while the cells are still in memory. Any value may need two quotes.
        let bytes = self.text.0.len() + self.rows.len() * self.width + 2 * self.values;
        let mut csv = String::with_capacity(bytes);
        let mut line = 1;
        for (row, mut cells) in std::mem::take(&mut self.rows) {
            let struck = cells.iter().filter(|cell| self.text.get(cell) == STRUCK).count();
            let is_skipped = struck == cells.iter().filter(|cell| cell.start < cell.end).count();
            let detail = if is_skipped {
                "struck-through rows are skipped"
            } else {
                "struck-through cells are not read"
            };
            for _cell in 0..struck {
                self.note(row, detail);
            }
            if is_skipped {
                continue;
            }
            csv.push_str(&"\n".repeat(row - line));
            line = row + 1;
            cells.resize(self.width, 0..0);
            // Within a cell, a line break becomes `\r`, which does not count as a line.
            let fields = cells.iter().map(|cell| self.text.get(cell).replace('\n', "\r"));
            csv.push_str(&CsvDialect::WORKSHEET.format_row(fields));
        }
        let notes = self.notes.into_iter();
        let notes = notes.map(|(detail, (row, count))| (row, format!("{detail} (cells affected: {count})")));
        Table { csv, notes: notes.collect() }
    }
}

/// Parses a reference such as `C7` into its row and column, both starting at 1.
fn parse_reference(text: &str) -> Option<(usize, usize)> {
    let (letters, row) = text.split_at(text.find(|letter: char| !letter.is_ascii_alphabetic())?);
    let column = letters.bytes().fold(0_usize, |column, letter| {
        column.saturating_mul(26).saturating_add(usize::from(letter.to_ascii_uppercase() - b'A') + 1)
    });
    Some((row.parse().ok()?, column))
}
