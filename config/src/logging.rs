//! Logging settings.

use serde::Deserialize;

use crate::error::{ValidationRule, rule};

/// Logging settings.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Logging {
    /// Log level, with optional overrides per module, as in `info,marquee_http=debug`. Default: `info`.
    pub filter: String,
    /// Log format. Default: text.
    pub format: LogFormat,
}

/// Format of log lines, which are written to standard error.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum LogFormat {
    /// Human-readable text.
    Text,
    /// One JSON object per line.
    Json,
}

impl Default for Logging {
    fn default() -> Self {
        Self { filter: "info".to_owned(), format: LogFormat::Text }
    }
}

impl Logging {
    pub(crate) fn validation_rules(&self) -> [ValidationRule; 1] {
        [rule(
            "logging.filter",
            !self.filter.trim().is_empty(),
            "must specify a log level: error, warn, info, debug or trace",
        )]
    }
}
