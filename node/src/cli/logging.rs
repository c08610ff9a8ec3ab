//! Logging to standard error.

use std::io::IsTerminal;

use marquee_config::{LogFormat, Logging};
use tracing_subscriber::EnvFilter;

use super::CliError;
use super::log_targets::with_current_paths;

/// Initializes logging from the configuration. The `MARQUEE_LOG` environment variable overrides the filter.
pub(super) fn start(logging: &Logging) -> Result<(), CliError> {
    let filter = std::env::var("MARQUEE_LOG").unwrap_or_else(|_unset| logging.filter.clone());
    // Silence `openraft` by default, because it logs every sync and every missed heartbeat. The operator's
    // filter comes later and takes precedence.
    let filter = EnvFilter::try_new(format!("openraft=off,{}", with_current_paths(&filter)))
        .map_err(|error| CliError::usage(format!("invalid logging.filter {filter:?}: {error}")))?;
    let lines = tracing_subscriber::fmt().with_env_filter(filter).with_writer(std::io::stderr);
    // Disable colors for files and journals.
    let lines = if std::io::stderr().is_terminal() { lines } else { lines.with_ansi(false) };
    match logging.format {
        LogFormat::Text => lines.init(),
        LogFormat::Json => lines.json().init(),
    }
    Ok(())
}
