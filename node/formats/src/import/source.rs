//! Loads documents from a file, a folder or the embedded demo catalog.

use std::path::{Path, PathBuf};
use std::{fs, io};

use rust_embed::RustEmbed;

use super::encoding::{Encoding, EncodingHints};

/// Magic bytes of ZIP archives, such as `.xlsx`, `.ods` and `.numbers` files.
pub const ZIP_SIGNATURE: &[u8] = b"PK\x03\x04";
/// Magic bytes of ZIP archives, legacy or encrypted Office files, and PDFs.
const BINARY_FILE_SIGNATURES: [&[u8]; 3] = [ZIP_SIGNATURE, b"\xd0\xcf\x11\xe0", b"%PDF-"];
/// Maximum file size, in bytes.
pub const FILE_BYTES_MAX: u64 = 64 << 20;
/// Maximum size of one cell or other value, which bounds the memory to normalize or split it. It exceeds a full cell in
/// Excel and every text in the catalog.
pub(crate) const VALUE_BYTES_MAX: usize = 128 << 10;

/// A document's name and text.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SourceFile {
    /// The name used in error messages: the file's path.
    pub name: String,
    /// The decoded text.
    pub text: String,
}

/// Error from reading a file or folder.
#[derive(Debug, thiserror::Error)]
pub enum SourceError {
    /// An I/O error occurred.
    #[error("cannot read {}: {source}", path.display())]
    Io {
        /// The path that could not be read.
        path: PathBuf,
        /// The cause.
        source: io::Error,
    },
    /// The folder has no documents.
    #[error("{} has no files that end in .json", path.display())]
    Empty {
        /// The folder.
        path: PathBuf,
    },
    /// The file is not text.
    #[error("{} is not a text file: save its table as .xlsx without a password or as \"CSV UTF-8\", and import that", path.display())]
    NoText {
        /// The file.
        path: PathBuf,
    },
    /// The file is a ZIP archive, but no readable `.xlsx` workbook within the limits.
    #[error("cannot import {}: {reason}", path.display())]
    Workbook {
        /// The file.
        path: PathBuf,
        /// The problem and how to fix it.
        reason: String,
    },
    /// The file is too large.
    #[error("{} has {bytes} bytes, but the limit is {FILE_BYTES_MAX}: split it", path.display())]
    TooLarge {
        /// The file.
        path: PathBuf,
        /// Size of the file.
        bytes: u64,
    },
}

/// The demo catalog, embedded from `config/demo/`.
#[derive(RustEmbed)]
#[folder = "../../config/demo"]
struct EmbeddedDemoCatalog;

impl SourceFile {
    /// Reads one document, or all `.json` documents of a folder in name order.
    ///
    /// # Errors
    /// Fails if a file cannot be read or the folder has no documents.
    pub fn read(path: &Path) -> Result<Vec<Self>, SourceError> {
        Ok(Self::read_with_encoding(path, EncodingHints::default())?
            .into_iter()
            .map(|(source, _guess)| source)
            .collect())
    }

    /// Like [`Self::read`], with hints about the encoding. Returns each document with its encoding if
    /// that had to be guessed.
    ///
    /// # Errors
    /// Same as [`Self::read`].
    pub(crate) fn read_with_encoding(
        path: &Path,
        encoding: EncodingHints<'_>,
    ) -> Result<Vec<(Self, Option<Encoding>)>, SourceError> {
        let io = |source| SourceError::Io { path: path.to_owned(), source };
        if !fs::metadata(path).map_err(io)?.is_dir() {
            return Ok(vec![Self::read_file(path, encoding)?]);
        }
        let mut files = Vec::new();
        for entry in fs::read_dir(path).map_err(io)? {
            let file = entry.map_err(io)?.path();
            if file.extension().is_some_and(|extension| extension.eq_ignore_ascii_case("json")) {
                files.push(file);
            }
        }
        files.sort();
        if files.is_empty() {
            return Err(SourceError::Empty { path: path.to_owned() });
        }
        files.iter().map(|file| Self::read_file(file, encoding)).collect()
    }

    /// Returns the demo catalog embedded in the binary.
    #[must_use]
    pub fn demo() -> Vec<Self> {
        let mut names: Vec<_> = EmbeddedDemoCatalog::iter().filter(|name| name.ends_with(".json")).collect();
        names.sort();
        let read = |name: &str| {
            let data = EmbeddedDemoCatalog::get(name)?.data;
            Some(Self {
                name: format!("config/demo/{name}"),
                text: String::from_utf8_lossy(&data).into_owned(),
            })
        };
        names.iter().filter_map(|name| read(name)).collect()
    }

    fn read_file(path: &Path, encoding: EncodingHints<'_>) -> Result<(Self, Option<Encoding>), SourceError> {
        Self::decode(path, &read_bytes(path)?, encoding)
    }

    /// Decodes the contents of the file at `path`. Also returns the encoding if that had to be guessed.
    ///
    /// # Errors
    /// Fails if the file is a workbook, an archive or a PDF.
    pub fn decode(
        path: &Path,
        bytes: &[u8],
        encoding: EncodingHints<'_>,
    ) -> Result<(Self, Option<Encoding>), SourceError> {
        if BINARY_FILE_SIGNATURES.iter().any(|mark| bytes.starts_with(mark)) {
            return Err(SourceError::NoText { path: path.to_owned() });
        }
        let (text, guess) = Encoding::decode(bytes, encoding);
        Ok((Self { name: path.display().to_string(), text }, guess))
    }
}

/// Reads a file after checking its size.
pub(super) fn read_bytes(path: &Path) -> Result<Vec<u8>, SourceError> {
    let io = |source| SourceError::Io { path: path.to_owned(), source };
    let bytes = fs::metadata(path).map_err(io)?.len();
    if bytes > FILE_BYTES_MAX {
        return Err(SourceError::TooLarge { path: path.to_owned(), bytes });
    }
    fs::read(path).map_err(io)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn guessed_encoding_is_reported_and_can_be_overridden() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let read = |bytes: &[u8], named: &str| {
            fs::write(&file, bytes).unwrap();
            let hints = EncodingHints { chosen: named.parse().ok(), country: "" };
            let (source, guess) = SourceFile::read_with_encoding(file.path(), hints)?.remove(0);
            Ok::<_, SourceError>((source.text, guess))
        };
        assert_eq!(read(b"Caf\xe9", "").unwrap(), ("Café".to_owned(), "windows-1252".parse().ok()));
        assert_eq!(read(b"Caf\x8e", "macintosh").unwrap(), ("Café".to_owned(), None));
        assert!(matches!(read(b"PK\x03\x04", ""), Err(SourceError::NoText { .. })));
    }

    #[test]
    fn folder_is_read_in_name_order() {
        let folder = tempfile::tempdir().unwrap();
        assert!(matches!(SourceFile::read(folder.path()), Err(SourceError::Empty { .. })));
        for name in ["b.json", "a.json", "README.md"] {
            fs::write(folder.path().join(name), name).unwrap();
        }
        let texts: Vec<_> =
            SourceFile::read(folder.path()).unwrap().into_iter().map(|source| source.text).collect();
        assert_eq!(texts, ["a.json", "b.json"]);
        assert_eq!(SourceFile::read(&folder.path().join("a.json")).unwrap().len(), 1);
        let missing = SourceFile::read(&folder.path().join("c.json")).unwrap_err().to_string();
        assert!(missing.contains("c.json"), "{missing}");
    }
}
