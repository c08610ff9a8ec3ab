//! Secrets and their sources.

use std::fmt;
use std::path::PathBuf;

use serde::{Deserialize, Deserializer, de};
use zeroize::Zeroizing;

use crate::redaction::redact_message;

/// A secret string, such as an API key or a webhook signing secret. It is redacted in debug output and zeroed
/// on drop.
#[derive(Clone, PartialEq, Eq, Deserialize)]
#[serde(from = "String")]
pub struct Secret(Zeroizing<String>);

impl Secret {
    /// Wraps a string as a secret.
    #[must_use]
    pub fn new(text: String) -> Self {
        Self(Zeroizing::new(text))
    }

    /// Returns the secret value. The name makes such uses easy to spot in code.
    #[must_use]
    pub fn expose(&self) -> &str {
        &self.0
    }
}

impl From<String> for Secret {
    fn from(text: String) -> Self {
        Self::new(text)
    }
}

impl fmt::Debug for Secret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Secret(…)")
    }
}

/// The source of a secret. In TOML: `{ file = "/run/secrets/x" }`, `{ env = "X" }` or `{ text = "…" }`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum SecretSource {
    /// A file, ideally readable only by the node's user. Surrounding whitespace is ignored.
    File(PathBuf),
    /// An environment variable.
    Env(String),
    /// A literal value in the configuration file, for tests and demos.
    Text(Secret),
}

#[derive(Deserialize)]
#[serde(remote = "SecretSource", rename_all = "snake_case")]
enum SecretForms {
    File(PathBuf),
    Env(String),
    Text(Secret),
}

impl<'de> Deserialize<'de> for SecretSource {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        // The derived errors quote the value.
        SecretForms::deserialize(deserializer).map_err(|_quotes_secret| {
            de::Error::custom(
                r#"is a secret; write { file = "PATH" }, { env = "NAME" } or { text = "SECRET" }"#,
            )
        })
    }
}

/// Error returned when a secret cannot be read.
#[derive(Debug, thiserror::Error)]
pub enum SecretError {
    /// The file could not be read.
    #[error("cannot read the secret in {}", redact_message(&.file.to_string_lossy()))]
    File {
        /// Path of the file.
        file: PathBuf,
        /// The underlying I/O error.
        source: std::io::Error,
    },
    /// The environment variable is missing, or is not UTF-8.
    #[error("cannot read the secret in the environment variable {}", redact_message(.name))]
    Env {
        /// Name of the variable.
        name: String,
        /// The underlying error.
        source: std::env::VarError,
    },
    /// The secret is empty or only whitespace.
    #[error("the secret is empty")]
    Empty,
}

impl SecretSource {
    /// Reads the secret.
    ///
    /// # Errors
    /// [`SecretError`] if it cannot be read or is empty.
    pub fn read(&self) -> Result<Secret, SecretError> {
        let text = match self {
            Self::File(file) => Zeroizing::new(
                std::fs::read_to_string(file)
                    .map_err(|source| SecretError::File { file: file.clone(), source })?,
            ),
            Self::Env(name) => Zeroizing::new(
                std::env::var(name).map_err(|source| SecretError::Env { name: name.clone(), source })?,
            ),
            Self::Text(secret) => secret.0.clone(),
        };
        match text.trim() {
            "" => Err(SecretError::Empty),
            text => Ok(Secret::new(text.to_owned())),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_secret_does_not_show_in_debug_output() {
        let source = SecretSource::Text(Secret::new("hunter2".to_owned()));
        assert!(!format!("{source:?}").contains("hunter2"));
    }

    #[test]
    fn a_secret_in_a_wrong_form_is_not_printed() {
        for value in [r#""7734""#, "7734", "{ text = 7734 }", r#"{ 7734 = "" }"#, r#"["7734"]"#] {
            for key in ["cluster.payments.api_key", "cluster.archive.session_token"] {
                let error = crate::Settings::parse(&format!("{key} = {value}"), "x").unwrap_err().to_string();
                assert!(error.contains(&format!("{key}: is a secret; write")), "{error}");
                assert!(!error.contains("7734"), "{error}");
            }
        }
    }

    #[test]
    fn secrets_are_read_from_the_configured_source() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("key");
        std::fs::write(&file, "  s3cret\n").unwrap();
        assert_eq!(SecretSource::File(file.clone()).read().unwrap().expose(), "s3cret");
        std::fs::write(&file, "\n").unwrap();
        assert!(matches!(SecretSource::File(file).read(), Err(SecretError::Empty)));
        assert!(matches!(
            SecretSource::Env("MARQUEE_NOT_SET".to_owned()).read(),
            Err(SecretError::Env { .. })
        ));
    }
}
