//! Reads the Fluent files of the built-in languages and of an operator's directory.
//!
//! Messages live as long as the process, so the text of each file is leaked.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::OnceLock;
use std::{fs, io};

use fluent_syntax::ast::{Entry, Message};
use fluent_syntax::parser::{self, ParserError};
use rust_embed::Embed;
use unic_langid::LanguageIdentifier;

use crate::check::Finding;
use crate::language::Language;

/// The languages that are written from right to left, which pages and tickets have no layout for.
const RIGHT_TO_LEFT: [&str; 11] = ["ar", "ckb", "dv", "fa", "he", "iw", "ps", "sd", "ug", "ur", "yi"];

/// A complete language needs a small part of this. The limit stops a misnamed file from filling the memory.
const FILE_BYTES_MAX: u64 = 4 << 20;
/// The parser recurses for each open brace or parenthesis, and a stack overflow would end the process.
const NESTING_MAX: usize = 100;

/// The message files of all built-in languages, such as `en/buying.ftl`.
#[derive(Embed)]
#[folder = "languages/"]
struct EmbeddedFiles;

/// The files of one language.
pub(crate) struct Folder {
    pub(crate) tag: &'static str,
    pub(crate) files: Vec<MessageFile>,
}

/// A parsed file. Entries with a syntax error are missing.
pub(crate) struct MessageFile {
    pub(crate) path: String,
    text: &'static str,
    /// The byte offset of each line feed, indexed for the first finding.
    line_ends: OnceLock<Vec<usize>>,
    pub(crate) entries: &'static [Entry<&'static str>],
    pub(crate) errors: Vec<ParserError>,
}

impl MessageFile {
    pub(crate) fn parse(path: String, text: &str) -> Self {
        // Some editors start a file with a byte order mark.
        let text = encoding_rs::UTF_8.decode_with_bom_removal(text.as_bytes()).0;
        let text: &'static str = indent_with_spaces(&text).leak();
        let (resource, errors) = match parser::parse(text) {
            Ok(resource) => (resource, Vec::new()),
            Err(partial) => partial,
        };
        Self { path, text, line_ends: OnceLock::new(), entries: resource.body.leak(), errors }
    }

    /// Returns the name without the folder, such as `buying.ftl`.
    pub(crate) fn name(&self) -> &str {
        self.path.rsplit('/').next().unwrap_or_default()
    }

    pub(crate) fn messages(&self) -> impl Iterator<Item = &'static Message<&'static str>> + use<> {
        self.entries
            .iter()
            .filter_map(|entry| if let Entry::Message(message) = entry { Some(message) } else { None })
    }

    /// Returns the line of a name in the syntax tree, which borrows from the file's text.
    pub(crate) fn line_of(&self, name: &str) -> usize {
        self.line_at(name.as_ptr().addr().saturating_sub(self.text.as_ptr().addr()))
    }

    /// Returns the line of a byte offset, starting at 1.
    pub(crate) fn line_at(&self, offset: usize) -> usize {
        let ends = self.line_ends.get_or_init(|| self.text.match_indices('\n').map(|(at, _)| at).collect());
        ends.partition_point(|end| *end < offset) + 1
    }
}

/// Replaces the tabs at the start of each line, because Fluent accepts only spaces there.
fn indent_with_spaces(text: &str) -> String {
    if !text.contains('\t') {
        return text.to_owned();
    }
    let mut indented = String::with_capacity(text.len());
    for line in text.split_inclusive('\n') {
        let rest = line.trim_start_matches('\t');
        indented.push_str(&"    ".repeat(line.len() - rest.len()));
        indented.push_str(rest);
    }
    indented
}

/// Returns the name and content of each built-in file of a language, sorted by name.
#[must_use]
pub fn message_files(language: Language) -> Vec<(String, String)> {
    embedded_files()
        .remove(language.tag())
        .unwrap_or_default()
        .into_iter()
        .filter_map(read_embedded)
        .collect()
}

/// Returns the built-in languages: the complete ones, starting with English, and then the others.
pub(crate) fn built_in_folders() -> Vec<Folder> {
    let parse = |(tag, paths): (String, Vec<String>)| {
        let files = paths.into_iter().filter_map(read_embedded);
        Folder { tag: tag.leak(), files: files.map(|(path, text)| MessageFile::parse(path, &text)).collect() }
    };
    let mut folders: Vec<Folder> = embedded_files().into_iter().map(parse).collect();
    folders.sort_by_key(|folder| Language::by_tag(folder.tag).map_or(usize::MAX, Language::index));
    folders
}

/// Returns the sorted paths of the embedded files, by language tag.
fn embedded_files() -> BTreeMap<String, Vec<String>> {
    let mut paths: Vec<_> = EmbeddedFiles::iter().filter(|path| path.ends_with(".ftl")).collect();
    paths.sort();
    let mut folders = BTreeMap::<String, Vec<String>>::new();
    for path in paths {
        if let Some((tag, _name)) = path.split_once('/') {
            folders.entry(tag.to_owned()).or_default().push(path.to_string());
        }
    }
    folders
}

fn read_embedded(path: String) -> Option<(String, String)> {
    let text = String::from_utf8_lossy(&EmbeddedFiles::get(&path)?.data).into_owned();
    Some((path, text))
}

/// Reads an operator's directory. A folder or file that is unusable is skipped, and added to `findings`.
pub(crate) fn read_directory(directory: &Path, findings: &mut Vec<Finding>) -> io::Result<Vec<Folder>> {
    let mut folders = Vec::new();
    for path in visible_entries(directory)? {
        let result = if path.is_dir() {
            read_folder(&path, findings).map(|folder| folders.push(folder))
        } else if is_fluent_file(&path) {
            Err("move this file into a folder that is named after its language, such as `it`".to_owned())
        } else {
            Ok(())
        };
        findings.extend(result.err().map(|text| Finding::error(&path.to_string_lossy(), None, text)));
    }
    Ok(folders)
}

fn read_folder(folder: &Path, findings: &mut Vec<Finding>) -> Result<Folder, String> {
    let tag = parse_tag(&folder.file_name().unwrap_or_default().to_string_lossy())?;
    let paths = visible_entries(folder).map_err(|error| format!("cannot read the folder: {error}"))?;
    let mut files = Vec::new();
    for path in paths.iter().filter(|path| is_fluent_file(path)) {
        match read_file(path) {
            Ok(file) => files.push(file),
            Err(finding) => findings.push(finding),
        }
    }
    if files.is_empty() {
        return Err("the folder has no readable file whose name ends in .ftl".to_owned());
    }
    Ok(Folder { tag: tag.leak(), files })
}

/// Accepts only the canonical form of a tag, so that one language cannot have two folders.
fn parse_tag(name: &str) -> Result<String, String> {
    let is_plain = |id: &LanguageIdentifier| {
        !id.language.is_empty() && id.language.as_str().len() <= 3 && id.variants().len() == 0
    };
    let Some(id) = name.parse::<LanguageIdentifier>().ok().filter(is_plain) else {
        return Err("name the folder with a language tag, such as `it` or `pt-PT`".to_owned());
    };
    if RIGHT_TO_LEFT.contains(&id.language.as_str()) {
        return Err("languages that are written from right to left are not supported".to_owned());
    }
    let tag = id.to_string();
    if tag == name { Ok(tag) } else { Err(format!("rename the folder to `{tag}`")) }
}

/// Lists a directory in order, without hidden entries such as `.git`.
fn visible_entries(directory: &Path) -> io::Result<Vec<PathBuf>> {
    let mut paths = Vec::new();
    for entry in fs::read_dir(directory)? {
        let entry = entry?;
        if !entry.file_name().to_string_lossy().starts_with('.') {
            paths.push(entry.path());
        }
    }
    paths.sort();
    Ok(paths)
}

fn is_fluent_file(path: &Path) -> bool {
    path.extension().is_some_and(|extension| extension == "ftl")
}

fn read_file(path: &Path) -> Result<MessageFile, Finding> {
    let name = path.to_string_lossy().into_owned();
    let bytes = read_bytes(path)
        .map_err(|error| Finding::error(&name, None, format!("cannot read the file: {error}")))?;
    parse_bytes(name, &bytes)
}

fn read_bytes(path: &Path) -> io::Result<Vec<u8>> {
    let metadata = path.metadata()?;
    // Reading a pipe would block.
    if !metadata.is_file() {
        return Err(io::Error::other("it is not a regular file"));
    }
    if metadata.len() > FILE_BYTES_MAX {
        return Err(io::Error::other(format!("it is larger than {} MiB", FILE_BYTES_MAX >> 20)));
    }
    fs::read(path)
}

fn parse_bytes(path: String, bytes: &[u8]) -> Result<MessageFile, Finding> {
    let error_at = |offset, text: String| Finding::error(&path, Some(line_at(bytes, offset)), text);
    let text = std::str::from_utf8(bytes).map_err(|error| {
        error_at(error.valid_up_to(), "invalid character; save the file as UTF-8".to_owned())
    })?;
    let mut depth = 0_usize;
    for (offset, byte) in bytes.iter().enumerate() {
        match byte {
            b'{' | b'(' => depth += 1,
            b'}' | b')' => depth = depth.saturating_sub(1),
            _ => {}
        }
        if depth > NESTING_MAX {
            return Err(error_at(offset, format!("more than {NESTING_MAX} braces or parentheses are open")));
        }
    }
    Ok(MessageFile::parse(path, text))
}

fn line_at(text: &[u8], offset: usize) -> usize {
    text[..offset.min(text.len())].split(|byte| *byte == b'\n').count()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_built_in_file_parses() {
        for file in built_in_folders().iter().flat_map(|folder| &folder.files) {
            assert!(file.errors.is_empty(), "{}: {:?}", file.path, file.errors);
        }
    }

    #[test]
    fn a_file_that_cannot_be_parsed_is_reported_with_its_line() {
        let nested = format!("help = Aiuto\nsearch = {}", "{".repeat(1_000_000));
        for bytes in [nested.as_bytes(), b"help = Aiuto\ncity = Citt\xe0\n".as_slice()] {
            let finding = parse_bytes("it/a.ftl".to_owned(), bytes).err().unwrap();
            assert_eq!((finding.line, finding.is_error), (Some(2), true), "{finding}");
        }
        assert!(
            parse_bytes("en/a.ftl".to_owned(), crate::built_in_source("en", true).unwrap().as_bytes())
                .is_ok()
        );
    }

    #[test]
    fn a_folder_is_named_with_a_canonical_tag() {
        for tag in ["it", "pt-PT", "zh-Hant", "es-419", "fil"] {
            assert_eq!(parse_tag(tag).as_deref(), Ok(tag));
        }
        assert_eq!(parse_tag("pt_br"), Err("rename the folder to `pt-BR`".to_owned()));
        for name in ["italian", "und", "it copy", "ar-EG", "de-1996"] {
            assert!(parse_tag(name).is_err(), "{name}");
        }
    }
}
