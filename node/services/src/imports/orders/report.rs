//! The totals and errors of an import.

use std::collections::{BTreeMap, BTreeSet};

use marquee_ledger::Currency;
use marquee_ledger::imports::RowVerdict;
use serde::Serialize;
use utoipa::ToSchema;

use super::FileOrder;
use crate::imports::order_file::ImportSample;
use crate::problem::FieldError;
use crate::{Problem, kinds};

/// Maximum number of errors that a report lists, and of notes. It counts all errors.
const LISTED_ERRORS_MAX: usize = 1_000;

/// The number of rows by their result. Rows with errors are not included.
#[derive(Debug, Clone, Copy, Default, Serialize, ToSchema)]
pub struct OrderImportCounts {
    /// Tickets that remain to be imported.
    pub new: usize,
    /// Tickets that this request or an earlier one imported.
    pub imported: usize,
    /// Tickets of an earlier import to which the file adds a check-in.
    pub checked_in: usize,
    /// Tickets of an earlier import that are canceled, because the file no longer lists them as paid.
    pub canceled: usize,
    /// Other rows that are blocked, or whose performance, status, product or area is left out.
    pub skipped: usize,
}

/// The result of reading, previewing or importing a file.
#[derive(Debug, Clone, Default)]
pub struct ImportReport {
    /// The rows without errors.
    pub tickets: OrderImportCounts,
    /// The prices of the valid tickets, in minor units.
    pub amounts: BTreeMap<Currency, i64>,
    /// The number of errors, which is at most one for each row below the header.
    pub error_count: usize,
    /// The lines of erased people: each row of their orders, and the first row of a subscriber.
    pub erased_lines: BTreeSet<usize>,
    /// The first errors, by line and field.
    errors: BTreeMap<(usize, &'static str), String>,
    notes: Vec<FieldError>,
}

impl ImportReport {
    /// Counts an error, and keeps it if it is among the first in the file.
    pub fn add_error(&mut self, line: usize, field: &'static str, detail: String) {
        self.error_count += 1;
        self.errors.insert((line, field), detail);
        if self.errors.len() > LISTED_ERRORS_MAX {
            self.errors.pop_last();
        }
    }

    /// Returns the first errors in line order.
    #[must_use]
    pub fn errors(&self) -> Vec<FieldError> {
        let errors = self.errors.iter().map(|(&(line, field), detail)| FieldError {
            pointer: field.to_owned(),
            detail: detail.clone(),
            line: Some(line),
        });
        errors.collect()
    }

    /// Returns the contact details that are left out because of another row or a stored customer.
    #[must_use]
    pub fn notes(&self) -> &[FieldError] {
        &self.notes
    }

    /// Removes the rows of erased people from a sample, because they are not imported as it shows them.
    #[must_use]
    pub fn without_erased_people(&self, mut sample: Vec<ImportSample>) -> Vec<ImportSample> {
        sample.retain(|row| !self.erased_lines.contains(&row.line));
        sample
    }

    /// Returns the problem that rejects a file for its errors.
    #[must_use]
    pub fn into_problem(self) -> Problem {
        let problem = Problem::new(kinds::INVALID).with_extension("error_count", self.error_count);
        self.errors.into_iter().fold(problem, |problem, ((line, field), detail)| {
            problem.with_field_error_at(line, field, detail)
        })
    }

    pub(super) fn add_note(&mut self, line: usize, field: &str, detail: String) {
        let detail = match self.notes.len() {
            ..LISTED_ERRORS_MAX => detail,
            LISTED_ERRORS_MAX => "further contact details that are not imported are not listed".to_owned(),
            _ => return,
        };
        self.notes.push(FieldError { pointer: field.to_owned(), detail, line: Some(line) });
    }

    pub(super) fn with_verdicts(mut self, orders: &[FileOrder]) -> Self {
        for entry in orders {
            if entry.has_erased_buyer {
                self.erased_lines.extend(entry.rows.iter().map(|row| row.line));
            }
            for row in &entry.rows {
                if let Err((field, detail)) = self.count(row.verdict, entry.submitted_in.is_some()) {
                    self.add_error(row.line, field, detail.to_owned());
                } else if row.is_valid {
                    let amount = self.amounts.entry(entry.currency).or_default();
                    *amount = amount.saturating_add(row.price);
                }
            }
        }
        self
    }

    /// Returns the field and the message if the verdict is an error.
    fn count(&mut self, verdict: RowVerdict, is_submitted: bool) -> Result<(), (&'static str, &'static str)> {
        let counts = &mut self.tickets;
        let count = match verdict {
            RowVerdict::Imported if !is_submitted => Ok(&mut counts.new),
            RowVerdict::Imported | RowVerdict::AlreadyImported => Ok(&mut counts.imported),
            RowVerdict::CheckedIn => Ok(&mut counts.checked_in),
            RowVerdict::Canceled => Ok(&mut counts.canceled),
            RowVerdict::Skipped => Ok(&mut counts.skipped),
            RowVerdict::CancelByHand => {
                Err(("status", "the order has had an exchange: cancel the ticket by hand"))
            }
            RowVerdict::Differs => {
                Err(("seat", "an earlier import gave this ticket another seat, or canceled it"))
            }
            RowVerdict::SeatTaken => Err(("seat", "the seat is already sold, held or off sale")),
            RowVerdict::AreaFull => Err(("area", "the area is full")),
            RowVerdict::DuplicateBarcode => {
                Err(("barcode", "another ticket for the performance has this barcode"))
            }
            RowVerdict::UnknownSeat => Err(("seat", "the seat is not in the performance's seat map")),
            RowVerdict::PerformanceUnavailable => {
                Err(("performance", "the performance was canceled or changed"))
            }
            RowVerdict::Invalid => {
                Err(("price", "the price or the order's number of tickets is out of range"))
            }
        };
        count.map(|count| *count += 1)
    }
}
