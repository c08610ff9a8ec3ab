//! Findings that let the seller check a file: sample rows, unused columns, and codes that a spreadsheet has damaged.

use std::collections::BTreeMap;

use marquee_state::quoted::{QuotedText, abbreviate};
use serde::Serialize;
use utoipa::ToSchema;

use super::OrderFile;
use super::columns::SheetField;
use super::mapping::CELL_BYTES_MAX;
use super::table::Table;
use crate::problem::FieldError;

const SAMPLE_ROWS: usize = 5;
/// A spreadsheet replaces the further digits of a number with zeros.
const SPREADSHEET_DIGITS: usize = 15;

/// A row, or a subscriber, as it will be imported.
#[derive(Debug, Clone, Serialize, ToSchema)]
pub struct ImportSample {
    /// Line number in the file, starting at 1.
    pub line: usize,
    /// Texts for people to read, by field. Empty ones are omitted.
    pub cells: BTreeMap<String, String>,
}

/// A column that has values, but is not imported.
#[derive(Debug, Clone, Serialize, ToSchema)]
pub struct UnusedColumn {
    /// The name in the header. A column without one has its number, such as `(5)`, and cannot be mapped.
    pub name: String,
    /// The column's first value.
    pub example: String,
}

/// Traces that a spreadsheet leaves when it treats a column of codes as numbers.
#[derive(Default)]
struct NumericCodes {
    /// The first line by number of digits.
    lengths: BTreeMap<usize, usize>,
    has_leading_zero: bool,
    has_unrounded_code: bool,
}

impl OrderFile {
    /// Reports the columns that none of `fields` reads, and damage to the columns of `codes`.
    pub(crate) fn inspect<F: SheetField>(&mut self, table: &Table<F>, fields: &[&str], codes: &[F]) {
        self.columns.retain(|field, _column| fields.contains(&field.as_str()));
        let names = &table.columns.names;
        let is_used = |name: &String| !name.is_empty() && self.columns.values().any(|used| used == name);
        let mut empty: Vec<usize> = (0..names.len()).filter(|position| !is_used(&names[*position])).collect();
        let mut examples = BTreeMap::new();
        let mut numbers: Vec<NumericCodes> = codes.iter().map(|_field| NumericCodes::default()).collect();
        for row in table.rows() {
            empty.retain(|position| {
                let cell = row.cell(*position);
                if !cell.is_empty() {
                    examples.insert(*position, abbreviate(cell, CELL_BYTES_MAX).into_owned());
                }
                cell.is_empty()
            });
            for (field, numbers) in codes.iter().zip(&mut numbers) {
                numbers.add(row.code(*field).unwrap_or_default(), row.line);
            }
        }
        for (field, numbers) in codes.iter().zip(numbers) {
            for (line, detail) in numbers.findings() {
                self.add_note(line, field.api_name(), detail);
            }
        }
        for (position, example) in examples {
            let name = &names[position];
            let name = if name.is_empty() { format!("({})", position + 1) } else { name.clone() };
            self.unused_columns.push(UnusedColumn { name, example });
        }
        if !self.unused_columns.is_empty() {
            let names: Vec<String> =
                self.unused_columns.iter().map(|column| QuotedText(&column.name).to_string()).collect();
            let detail = format!("these columns have values, but are not imported: {}", names.join(", "));
            self.notes.push(FieldError { pointer: String::new(), detail, line: None });
        }
    }

    pub(crate) fn needs_sample(&self) -> bool {
        self.is_interactive && self.sample.len() < SAMPLE_ROWS
    }

    pub(crate) fn add_sample<F: SheetField>(&mut self, line: usize, cells: Vec<(F, String)>) {
        let filled = cells.into_iter().filter(|(_field, text)| !text.is_empty());
        let cells = filled.map(|(field, text)| {
            (field.api_name().to_owned(), abbreviate(&text, CELL_BYTES_MAX).into_owned())
        });
        self.sample.push(ImportSample { line, cells: cells.collect() });
    }
}

impl NumericCodes {
    fn add(&mut self, code: &str, line: usize) {
        let code = without_zero_decimals(code);
        if !code.is_empty() && code.bytes().all(|byte| byte.is_ascii_digit()) {
            self.lengths.entry(code.len()).or_insert(line);
            self.has_leading_zero |= code.starts_with('0');
            self.has_unrounded_code |= code.bytes().skip(SPREADSHEET_DIGITS).any(|digit| digit != b'0');
        }
    }

    /// Returns each suspicion with the line of an example.
    fn findings(&self) -> Vec<(usize, String)> {
        let mut findings = Vec::new();
        let Some(((shortest, short_line), (longest, long_line))) =
            self.lengths.first_key_value().zip(self.lengths.last_key_value())
        else {
            return findings;
        };
        let advice = "compare one with its printed original, and use an export that no spreadsheet has saved";
        if shortest < longest && !self.has_leading_zero {
            let cause = "a spreadsheet may have dropped leading zeros";
            findings.push((
                *short_line,
                format!("the numbers have {shortest} to {longest} digits, so {cause}: {advice}"),
            ));
        }
        if *longest > SPREADSHEET_DIGITS && !self.has_unrounded_code {
            let cause = format!("a spreadsheet has probably rounded them to {SPREADSHEET_DIGITS} digits");
            findings.push((*long_line, format!("all long numbers end in 0, so {cause}: {advice}")));
        }
        findings
    }
}

/// Removes the `.0` or `,00` that a spreadsheet adds to a whole number.
pub(crate) fn without_zero_decimals(text: &str) -> &str {
    match text.split_once(['.', ',']) {
        Some((whole, "0" | "00")) if whole.bytes().all(|byte| byte.is_ascii_digit()) => whole,
        Some(_) | None => text,
    }
}

/// Returns the digits of a number such as `9,044`, or `None` for any other text.
pub(crate) fn without_digit_grouping(text: &str, separators: &[char]) -> Option<String> {
    let (first, rest) = text.split_once(separators)?;
    let digits = text.replace(separators, "");
    let is_grouped = (1..=3).contains(&first.len())
        && !first.starts_with('0')
        && rest.split(separators).all(|group| group.len() == 3)
        && digits.bytes().all(|byte| byte.is_ascii_digit());
    is_grouped.then_some(digits)
}
