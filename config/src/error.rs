//! Configuration errors and their positions in the file.

use std::borrow::Cow;
use std::fmt;
use std::ops::Range;

use serde_path_to_error::{Path, Segment};
use toml::Spanned;
use toml::de::{DeTable, DeValue};

use crate::Settings;
use crate::redaction::redact_message;

/// Error returned when the configuration cannot be loaded.
#[derive(Debug, thiserror::Error)]
pub enum LoadError {
    /// The file could not be read.
    #[error("cannot read {file}")]
    Unreadable {
        /// Path of the file.
        file: String,
        /// The underlying I/O error.
        source: std::io::Error,
    },
    /// The file is empty.
    #[error(
        "{file} is empty; the disk may have been full when it was saved (`marquee demo` needs no \
     configuration file)"
    )]
    Empty {
        /// Path of the file.
        file: String,
    },
    /// The file has an invalid setting or is not valid TOML.
    #[error(transparent)]
    Mistaken(#[from] ConfigError),
}

/// An error at a specific position in a configuration file.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub struct ConfigError {
    /// The file name, as passed to [`Settings::load`](crate::Settings::load).
    pub file: String,
    /// Line number, starting at 1.
    pub line: usize,
    /// Column in characters, starting at 1.
    pub column: usize,
    /// The full dotted key, such as `http.listen`. Empty if the error is not inside a setting.
    pub key: String,
    /// Description of the problem and of the accepted values.
    pub detail: String,
}

impl fmt::Display for ConfigError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { file, line, column, key, detail } = self;
        write!(f, "{file}:{line}:{column}: ")?;
        if !key.is_empty() {
            write!(f, "{key}: ")?;
        }
        f.write_str(detail)
    }
}

/// A validation rule on parsed settings, with its error message.
pub(crate) struct ValidationRule {
    /// Whether the settings satisfy the rule.
    pub(crate) holds: bool,
    /// The key to report on failure, such as `http.listen` or `http.trusted_proxies[1]`.
    pub(crate) key: Cow<'static, str>,
    /// Error message that describes the accepted values.
    pub(crate) detail: &'static str,
}

/// Creates a rule that reports `detail` for `key` unless `holds` is true.
pub(crate) fn rule(key: impl Into<Cow<'static, str>>, holds: bool, detail: &'static str) -> ValidationRule {
    ValidationRule { holds, key: key.into(), detail }
}

/// A parsed TOML file with the position of each value.
pub(crate) struct TomlDocument<'a> {
    text: &'a str,
    file: &'a str,
    root: DeTable<'a>,
}

impl<'a> TomlDocument<'a> {
    pub(crate) fn new(text: &'a str, file: &'a str) -> Result<Self, ConfigError> {
        match DeTable::parse(text) {
            Ok(root) => Ok(Self { text, file, root: root.into_inner() }),
            Err(error) => {
                let offset = error.span().map_or(0, |span| span.start);
                let (line, column) = line_and_column(text, offset);
                // Parse as much as possible to find the setting that contains the error.
                let (readable, _errors) = DeTable::parse_recoverable(text);
                let key = key_at_offset(readable.get_ref(), offset).unwrap_or_default();
                let detail = format!("invalid TOML ({}); strings must be quoted", error.message());
                Err(ConfigError { file: file.to_owned(), line, column, key, detail })
            }
        }
    }

    /// Deserializes the settings.
    pub(crate) fn parse_settings(&self) -> Result<Settings, ConfigError> {
        let reader = toml::Deserializer::from(Spanned::new(0..0, self.root.clone()));
        serde_path_to_error::deserialize(reader).map_err(|error| {
            let inner = error.inner();
            // For an invalid array element, `toml` reports the span of the whole array. The path is more
            // precise.
            let closer = self.span_of_path(error.path()).filter(|span| {
                inner.span().is_none_or(|wide| wide.start <= span.start && span.end <= wide.end)
            });
            self.error_at(closer.or(inner.span()), &format_key_path(error.path()), inner.message())
        })
    }

    /// Returns the error for a violation of `rule`.
    pub(crate) fn error_for_rule(&self, rule: &ValidationRule) -> ConfigError {
        self.error_at(self.span_of_key(&rule.key), &rule.key, rule.detail)
    }

    fn error_at(&self, span: Option<Range<usize>>, key: &str, message: &str) -> ConfigError {
        let (line, column) = line_and_column(self.text, span.map_or(0, |span| span.start));
        ConfigError {
            file: self.file.to_owned(),
            line,
            column,
            key: key.to_owned(),
            detail: redact_message(&reword_unknown_field(message)),
        }
    }

    /// Returns the span of the value at `path`, if the whole path exists in the file.
    fn span_of_path(&self, path: &Path) -> Option<Range<usize>> {
        let mut segments = path.iter();
        let Segment::Map { key } = segments.next()? else { return None };
        let mut value = self.root.get(key.as_str())?;
        for segment in segments {
            value = match (segment, value.get_ref()) {
                (Segment::Map { key }, DeValue::Table(table)) => table.get(key.as_str())?,
                (Segment::Seq { index }, DeValue::Array(elements)) => elements.get(*index)?,
                (Segment::Map { .. } | Segment::Seq { .. } | Segment::Enum { .. } | Segment::Unknown, _) => {
                    return None;
                }
            };
        }
        Some(value.span())
    }

    /// Returns the span of the value of `key`, or of the enclosing table if the key is missing.
    fn span_of_key(&self, key: &str) -> Option<Range<usize>> {
        let mut table = &self.root;
        let mut found = None;
        for part in key.split('.') {
            let (part, index) = match part.strip_suffix(']').and_then(|part| part.split_once('[')) {
                Some((part, index)) => (part, index.parse::<usize>().ok()),
                None => (part, None),
            };
            let Some((_, value)) = table.iter().find(|(name, _)| name.get_ref().as_ref() == part) else {
                break;
            };
            let element = match (value.get_ref(), index) {
                (DeValue::Array(elements), Some(index)) => elements.get(index),
                _ => None,
            };
            found = Some(element.unwrap_or(value).span());
            let DeValue::Table(inner) = value.get_ref() else { break };
            table = inner;
        }
        found
    }
}

/// Returns the key of the setting at byte `offset`.
fn key_at_offset(table: &DeTable<'_>, offset: usize) -> Option<String> {
    table.iter().find_map(|(name, value)| {
        let within = match value.get_ref() {
            DeValue::Table(inner) => {
                key_at_offset(inner, offset).map(|key| format!("{name}.{key}", name = name.get_ref()))
            }
            DeValue::String(_)
            | DeValue::Integer(_)
            | DeValue::Float(_)
            | DeValue::Boolean(_)
            | DeValue::Datetime(_)
            | DeValue::Array(_) => None,
        };
        let here =
            || (name.span().start..=value.span().end).contains(&offset).then(|| name.get_ref().to_string());
        within.or_else(here)
    })
}

/// Returns the line and column, both starting at 1, of the byte at `offset`.
fn line_and_column(text: &str, offset: usize) -> (usize, usize) {
    let before = &text[..text.floor_char_boundary(offset)];
    let line_start = before.rfind('\n').map_or(0, |at| at + 1);
    (before.matches('\n').count() + 1, before[line_start..].chars().count() + 1)
}

/// Formats a path as a TOML key, such as `http.trusted_proxies[1]`.
fn format_key_path(path: &Path) -> String {
    let mut text = String::new();
    for segment in path {
        match segment {
            Segment::Seq { index } => text.push_str(&format!("[{index}]")),
            Segment::Map { key } => {
                if !text.is_empty() {
                    text.push('.');
                }
                text.push_str(key);
            }
            // Omit enum variants (`file` in `{ file = … }`) from the key, because the error's line and column
            // already point to them.
            Segment::Enum { .. } | Segment::Unknown => {}
        }
    }
    text
}

/// Rewords serde's "unknown field" error for someone editing a configuration file.
fn reword_unknown_field(message: &str) -> String {
    let Some(rest) = message.strip_prefix("unknown field `") else { return message.to_owned() };
    let Some((_, known)) = rest.split_once("`, expected ") else { return message.to_owned() };
    let known = known.trim_start_matches("one of ").replace('`', "").replace(" or ", ", ");
    format!("unknown setting; expected one of: {known}")
}
