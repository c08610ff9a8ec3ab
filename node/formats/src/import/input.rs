//! Decodes the files of an import and detects their format.

use std::path::Path;

use marquee_config::SalesDefaults;

use super::builder::ImportContext;
use super::source::{self, FILE_BYTES_MAX, ZIP_SIGNATURE};
use super::{
    CheckedImport, Diagnostic, Encoding, EncodingHints, SourceError, SourceFile, UPLOAD_BYTES_MAX, check,
};
use crate::file_format::{ImportFormat, ImportParams, parse_files};
use crate::{calendar, workbook};

/// The decoded files of an import. All methods block, for seconds if a file is large.
#[derive(Debug)]
pub struct ImportInput {
    /// The text of each file. A workbook has been converted to CSV.
    pub sources: Vec<SourceFile>,
    /// The requested or detected format.
    pub format: ImportFormat,
    /// The name and encoding of each file whose encoding had to be guessed.
    pub guessed_encodings: Vec<(String, Encoding)>,
    /// Notes on how a workbook was read. Show them with any errors, which they may explain.
    pub notes: Vec<Diagnostic>,
}

impl ImportInput {
    /// Decodes a file. `name` is used for messages and format detection, and is never opened.
    ///
    /// # Errors
    /// Fails if the file is too large, or is neither text nor a readable `.xlsx` workbook.
    pub fn from_bytes(
        name: &str,
        bytes: &[u8],
        format: Option<ImportFormat>,
        encoding: EncodingHints<'_>,
    ) -> Result<Self, SourceError> {
        Self::decode(name, bytes, format, encoding, FILE_BYTES_MAX as usize)
    }

    /// Like [`Self::from_bytes`], but stops reading a workbook at the limits for uploads.
    ///
    /// # Errors
    /// Same as [`Self::from_bytes`].
    pub fn from_upload(
        name: &str,
        bytes: &[u8],
        format: Option<ImportFormat>,
        encoding: EncodingHints<'_>,
    ) -> Result<Self, SourceError> {
        Self::decode(name, bytes, format, encoding, UPLOAD_BYTES_MAX)
    }

    fn decode(
        name: &str,
        bytes: &[u8],
        format: Option<ImportFormat>,
        encoding: EncodingHints<'_>,
        sheet_bytes_max: usize,
    ) -> Result<Self, SourceError> {
        let path = Path::new(name);
        if bytes.len() as u64 > FILE_BYTES_MAX {
            return Err(SourceError::TooLarge { path: path.to_owned(), bytes: bytes.len() as u64 });
        }
        if !bytes.starts_with(ZIP_SIGNATURE) {
            let input = Self::from_sources(vec![SourceFile::decode(path, bytes, encoding)?], format);
            if input.format == ImportFormat::Calendar
                && let Some(repaired) = calendar::repair_folded_utf8(bytes)
            {
                return Ok(Self::from_sources(
                    vec![SourceFile::decode(path, &repaired, encoding)?],
                    Some(input.format),
                ));
            }
            return Ok(input);
        }
        let table = workbook::read(bytes, workbook::TableKind::program(sheet_bytes_max))
            .map_err(|reason| SourceError::Workbook { path: path.to_owned(), reason })?;
        Ok(Self {
            sources: vec![SourceFile { name: name.to_owned(), text: table.csv }],
            format: ImportFormat::Csv,
            guessed_encodings: Vec::new(),
            notes: table.notes.into_iter().map(|(row, detail)| note_at(name, row, detail)).collect(),
        })
    }

    /// Reads a local file, or the catalog documents of a folder.
    ///
    /// # Errors
    /// Like [`Self::from_bytes`], and if the path cannot be read.
    pub fn from_path(
        path: &Path,
        format: Option<ImportFormat>,
        encoding: EncodingHints<'_>,
    ) -> Result<Self, SourceError> {
        if path.is_dir() {
            return Ok(Self::from_sources(SourceFile::read_with_encoding(path, encoding)?, format));
        }
        Self::from_bytes(&path.display().to_string(), &source::read_bytes(path)?, format, encoding)
    }

    /// Parses and validates the files against the catalog. The result includes the notes from decoding.
    ///
    /// # Errors
    /// Returns all errors with their positions.
    pub fn check(
        &self,
        params: &ImportParams,
        context: ImportContext<'_>,
    ) -> Result<CheckedImport, Vec<Diagnostic>> {
        parse_files(&self.sources, self.format, params, context, context.selling)
            .map(|checked| self.with_notes(checked))
    }

    /// Returns the notes on guessed encodings and on a workbook. Show them with any errors, which they may explain.
    pub fn decoding_notes(&self) -> impl Iterator<Item = Diagnostic> {
        let guesses = self.guessed_encodings.iter().map(|(name, encoding)| {
            note_at(name, 1, format!("the file is not UTF-8 and was read as {encoding}"))
        });
        guesses.chain(self.notes.iter().cloned())
    }

    pub(super) fn with_notes(&self, mut checked: CheckedImport) -> CheckedImport {
        checked.notes = self.decoding_notes().chain(checked.notes).collect();
        checked
    }

    /// Validates catalog documents, which needs no node. Returns `None` for other formats.
    #[must_use]
    pub fn check_documents(&self, selling: &SalesDefaults) -> Option<Result<CheckedImport, Vec<Diagnostic>>> {
        (self.format == ImportFormat::Catalog).then(|| check(&self.sources, selling))
    }

    fn from_sources(files: Vec<(SourceFile, Option<Encoding>)>, format: Option<ImportFormat>) -> Self {
        let guessed_encodings =
            files.iter().filter_map(|(source, guess)| Some((source.name.clone(), (*guess)?))).collect();
        let sources: Vec<SourceFile> = files.into_iter().map(|(source, _guess)| source).collect();
        let format =
            format.or_else(|| sources.first().map(ImportFormat::detect)).unwrap_or(ImportFormat::Catalog);
        Self { sources, format, guessed_encodings, notes: Vec::new() }
    }
}

pub(super) fn note_at(file: &str, line: usize, detail: String) -> Diagnostic {
    Diagnostic { file: file.to_owned(), line, column: 1, pointer: String::new(), detail }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_calendar_may_fold_a_line_within_a_character() {
        let decode = |start: &str| {
            let bytes = [start.as_bytes(), b"\r\na\xe2\r\n \x80\x94b"].concat();
            ImportInput::from_bytes("file", &bytes, None, EncodingHints::default()).unwrap()
        };
        let calendar = decode("\u{feff}BEGIN:VCALENDAR");
        assert_eq!(calendar.sources[0].text, "BEGIN:VCALENDAR\na—\n b");
        assert_eq!(decode("BEGIN:VCALENDAR").sources, calendar.sources);
        assert_eq!(decode("BEGIN:VCALENDAR").decoding_notes().count(), 0);
        assert_eq!(decode("date,time").decoding_notes().count(), 1);
    }
}
