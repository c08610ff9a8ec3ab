//! Creates the export's files, which only their owner can read.

use std::fs::{DirBuilder, File, OpenOptions};
use std::io::{self, Write};
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt};
use std::path::Path;

use super::ExportError;
use crate::back_office::spreadsheet::{Cell, Row, format_csv, with_byte_order_mark};

/// An empty directory for the files.
pub struct ExportFolder<'f> {
    path: &'f Path,
    report: &'f dyn Fn(Progress<'_>),
}

/// The state of one table.
#[derive(Debug, Clone, Copy)]
pub struct Progress<'p> {
    /// The path within the export.
    pub file: &'p str,
    /// The rows so far, without the header.
    pub rows: u64,
    /// Whether no further row follows.
    pub is_complete: bool,
}

/// A table that is written batch by batch.
pub(super) struct CsvFile<'f> {
    name: String,
    file: File,
    rows: u64,
    report: &'f dyn Fn(Progress<'_>),
}

impl<'f> ExportFolder<'f> {
    /// `report` is called after each batch of rows.
    #[must_use]
    pub fn new(path: &'f Path, report: &'f dyn Fn(Progress<'_>)) -> Self {
        Self { path, report }
    }

    pub(super) fn write_file(&self, name: &str, content: &[u8]) -> Result<(), ExportError> {
        self.create(name)?.write_all(content).map_err(write_error(name))
    }

    pub(super) fn table(&self, name: &str, columns: &[&str]) -> Result<CsvFile<'f>, ExportError> {
        self.table_with_header(name, columns.iter().copied().map(Cell::text).collect())
    }

    pub(super) fn table_with_header(&self, name: &str, header: Row) -> Result<CsvFile<'f>, ExportError> {
        self.table_from_text(name, &format_csv(&[header]))
    }

    /// `header` is a line of CSV.
    pub(super) fn table_from_text(&self, name: &str, header: &str) -> Result<CsvFile<'f>, ExportError> {
        let mut table =
            CsvFile { name: name.to_owned(), file: self.create(name)?, rows: 0, report: self.report };
        table.write_text(&with_byte_order_mark(header), 0)?;
        Ok(table)
    }

    fn create(&self, name: &str) -> Result<File, ExportError> {
        let path = self.path.join(name);
        let parent = path.parent().unwrap_or(self.path);
        DirBuilder::new().recursive(true).mode(0o700).create(parent).map_err(write_error(name))?;
        OpenOptions::new().write(true).create_new(true).mode(0o600).open(&path).map_err(write_error(name))
    }
}

impl CsvFile<'_> {
    pub(super) fn write(&mut self, rows: &[Row]) -> Result<(), ExportError> {
        self.write_text(&format_csv(rows), rows.len())
    }

    /// Appends `text`, which has this number of `rows`.
    pub(super) fn write_text(&mut self, text: &str, rows: usize) -> Result<(), ExportError> {
        self.file.write_all(text.as_bytes()).map_err(write_error(&self.name))?;
        self.rows += rows as u64;
        (self.report)(Progress { file: &self.name, rows: self.rows, is_complete: false });
        Ok(())
    }

    pub(super) fn finish(self) -> Result<(), ExportError> {
        self.file.sync_all().map_err(write_error(&self.name))?;
        (self.report)(Progress { file: &self.name, rows: self.rows, is_complete: true });
        Ok(())
    }
}

fn write_error(file: &str) -> impl FnOnce(io::Error) -> ExportError {
    move |source| ExportError::Write { file: file.to_owned(), source }
}
