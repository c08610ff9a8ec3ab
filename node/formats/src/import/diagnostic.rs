//! Import errors with their positions.

use std::fmt;

use super::locate::{TextPosition, locate_pointer};
use super::source::SourceFile;

/// Maximum number of errors reported per import.
pub const DIAGNOSTICS_MAX: usize = 100;

/// An error or note about a position in a document.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Diagnostic {
    /// Name of the file.
    pub file: String,
    /// Line number, starting at 1.
    pub line: usize,
    /// Column number, starting at 1.
    pub column: usize,
    /// JSON pointer to the field; empty for the whole document.
    pub pointer: String,
    /// Description of the problem and how to fix it.
    pub detail: String,
}

impl fmt::Display for Diagnostic {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}:{}: ", self.file, self.line, self.column)?;
        if !self.pointer.is_empty() {
            write!(f, "{}: ", self.pointer)?;
        }
        f.write_str(&self.detail)
    }
}

/// Collects the errors of a set of documents.
pub(super) struct ErrorCollector<'s> {
    sources: &'s [SourceFile],
    list: Vec<Diagnostic>,
}

impl<'s> ErrorCollector<'s> {
    pub(super) const fn new(sources: &'s [SourceFile]) -> Self {
        Self { sources, list: Vec::new() }
    }

    /// Records an error at `pointer` in the document with index `source`.
    pub(super) fn add_at_pointer(&mut self, source: usize, pointer: &str, detail: impl Into<String>) {
        if !self.is_full() {
            let place = locate_pointer(&self.sources[source].text, pointer);
            self.push(source, place, pointer, detail.into());
        }
    }

    /// Records a JSON syntax error.
    pub(super) fn add_syntax_error(&mut self, source: usize, error: &serde_json::Error) {
        let line = error.line();
        let column = error.column();
        let words = error.to_string();
        let words = words.strip_suffix(&format!(" at line {line} column {column}")).unwrap_or(&words);
        self.push(source, TextPosition { line, column }, "", format!("invalid JSON: {words}"));
    }

    fn push(&mut self, source: usize, place: TextPosition, pointer: &str, detail: String) {
        if self.is_full() {
            return;
        }
        self.list.push(Diagnostic {
            file: self.sources[source].name.clone(),
            line: place.line,
            column: place.column,
            pointer: pointer.to_owned(),
            detail,
        });
    }

    /// Returns whether the error limit has been reached.
    pub(super) const fn is_full(&self) -> bool {
        self.list.len() >= DIAGNOSTICS_MAX
    }

    /// Returns the errors in document order, or `Ok` if there are none.
    pub(super) fn finish(mut self) -> Result<(), Vec<Diagnostic>> {
        if self.list.is_empty() {
            return Ok(());
        }
        let position = |file: &str| self.sources.iter().position(|source| source.name == file);
        self.list.sort_by_key(|mistake| (position(&mistake.file), mistake.line, mistake.column));
        Err(self.list)
    }
}
