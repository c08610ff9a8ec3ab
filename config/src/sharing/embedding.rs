//! Puts secrets and files into the values of settings, and takes them out again.
//!
//! | Setting | Embedded form |
//! |---|---|
//! | A secret, or the archive's key | `{ text = "…" }` |
//! | The Apple Pay file | `{ content = "…" }` |
//! | The legal pages | `{ "terms.md" = "…" }` |

use std::path::Path;
use std::{fs, io};

use toml::{Table, Value};

use super::values::{InvalidSetting, TOTAL_BYTES_MAX};
use super::{read_limited, secret_source};
use crate::redaction::{REDACTED, redact_url};
use crate::{SecretSource, archive};

pub(super) const ARCHIVE_KEY: &str = "cluster.archive.key_file";
const APPLE_PAY: &str = "cluster.payments.apple_pay_file";
const PAGES: &str = "cluster.seller.pages";
/// The settings whose files each node writes to its disk.
pub(super) const PUBLIC_FILE_KEYS: [&str; 2] = [APPLE_PAY, PAGES];
const PAGES_MAX: usize = 100;

pub(super) fn table_of(name: &str, text: &str) -> Value {
    Value::Table(Table::from_iter([(name.to_owned(), Value::from(text))]))
}

/// Leaves `value` unchanged on failure.
pub(super) fn embed(key: &str, value: &mut Value) -> Result<(), InvalidSetting> {
    let embedded = match (key, value.as_str().map(Path::new)) {
        (ARCHIVE_KEY, Some(path)) => read_secret(SecretSource::File(path.to_owned())),
        (APPLE_PAY, Some(path)) => read_text(path).map(|text| table_of("content", &text)),
        (PAGES, Some(path)) => read_pages(path),
        _ => map_secrets(value, &read_secret),
    };
    *value = embedded.map_err(|detail| InvalidSetting::new(key, detail))?;
    Ok(())
}

pub(super) fn check_embedded(key: &str, value: &Value) -> Result<(), InvalidSetting> {
    let is_valid_secret = |source: SecretSource| {
        let is_valid = matches!(source, SecretSource::Text(_)) && source.read().is_ok();
        is_valid.then_some(Value::Boolean(true)).ok_or_else(String::new)
    };
    let is_page = |(name, text): (&String, &Value)| is_page_name(name) && text.is_str();
    let (is_valid, detail) = match key {
        ARCHIVE_KEY => {
            (archive_key(value).is_some(), "must be the content of a file with 64 hexadecimal digits")
        }
        APPLE_PAY => (value.get("content").is_some_and(Value::is_str), "must be the content of a text file"),
        PAGES => (
            value.as_table().is_some_and(|pages| pages.len() <= PAGES_MAX && pages.iter().all(is_page)),
            "must be the content of a directory with at most 100 Markdown files",
        ),
        _ => (
            map_secrets(value, &is_valid_secret).is_ok(),
            "a secret is empty, or was not read from its source",
        ),
    };
    if is_valid { Ok(()) } else { Err(InvalidSetting::new(key, detail)) }
}

/// Replaces an embedded file with the path at which this process finds it.
pub(super) fn locate(key: &str, value: &Value, directory: &Path) -> Value {
    match archive_key(value).filter(|_digits| key == ARCHIVE_KEY) {
        Some(digits) => Value::String(archive::register_key(digits)),
        None if PUBLIC_FILE_KEYS.contains(&key) && value.is_table() => {
            Value::String(directory.join(key).to_string_lossy().into_owned())
        }
        None => value.clone(),
    }
}

pub(super) fn public_files<'v>(key: &str, value: &'v Value) -> Vec<(String, &'v str)> {
    let entries = value.as_table().into_iter().flatten();
    entries
        .filter_map(|(name, text)| match key {
            APPLE_PAY if name == "content" => Some((key.to_owned(), text.as_str()?)),
            PAGES if is_page_name(name) => Some((format!("{key}/{name}"), text.as_str()?)),
            _ => None,
        })
        .collect()
}

pub(super) fn redact(key: &str, value: &Value) -> String {
    match (key, value.as_table()) {
        (APPLE_PAY, Some(_file)) => "<file>".to_owned(),
        (PAGES, Some(pages)) => format!("<files: {}>", Vec::from_iter(pages.keys().cloned()).join(", ")),
        _ => {
            let redacted = map_secrets(value, &|_source| Ok(Value::from(REDACTED)));
            redacted.map(|value| redact_url(&value.to_string())).unwrap_or_default()
        }
    }
}

fn map_secrets(value: &Value, map: &dyn Fn(SecretSource) -> Result<Value, String>) -> Result<Value, String> {
    if let Some(source) = secret_source(value) {
        return map(source);
    }
    let mut mapped = value.clone();
    for (_name, inner) in mapped.as_table_mut().into_iter().flat_map(Table::iter_mut) {
        *inner = map_secrets(inner, map)?;
    }
    for inner in mapped.as_array_mut().into_iter().flatten() {
        *inner = map_secrets(inner, map)?;
    }
    Ok(mapped)
}

fn archive_key(value: &Value) -> Option<&str> {
    let digits = value.get("text")?.as_str()?;
    (digits.len() == 64 && digits.bytes().all(|digit| digit.is_ascii_hexdigit())).then_some(digits)
}

fn is_page_name(name: &str) -> bool {
    let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte);
    name.len() <= 100 && name.ends_with(".md") && !name.starts_with('.') && name.bytes().all(is_plain)
}

fn read_secret(mut source: SecretSource) -> Result<Value, String> {
    if let SecretSource::File(path) = &source {
        source = SecretSource::Text(read_text(path)?.into());
    }
    source.read().map(|secret| table_of("text", secret.expose())).map_err(|error| error.to_string())
}

fn read_pages(directory: &Path) -> Result<Value, String> {
    let unreadable = |error: io::Error| format!("cannot read {}: {error}", directory.display());
    let mut pages = Table::new();
    for entry in fs::read_dir(directory).map_err(unreadable)? {
        let entry = entry.map_err(unreadable)?;
        if let Some(name) = entry.file_name().to_str().filter(|name| is_page_name(name)) {
            pages.insert(name.to_owned(), Value::String(read_text(&entry.path())?));
        }
    }
    Ok(Value::Table(pages))
}

pub(super) fn read_text(path: &Path) -> Result<String, String> {
    let read = || -> io::Result<String> {
        // Reading a pipe would block, or take its content from the node.
        if !path.metadata()?.is_file() {
            return Err(io::Error::other("it is not a regular file"));
        }
        let content = read_limited(path)?;
        if content.len() > TOTAL_BYTES_MAX {
            return Err(io::Error::other(format!("it exceeds {} MiB", TOTAL_BYTES_MAX >> 20)));
        }
        String::from_utf8(content).map_err(|_binary| io::Error::other("it is not UTF-8 text"))
    };
    read().map_err(|error| format!("cannot read {}: {error}", path.display()))
}
