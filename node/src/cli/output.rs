//! All terminal output goes through this module.

#![allow(clippy::print_stdout, clippy::print_stderr, reason = "this module is the CLI's output")]

use std::io::{IsTerminal, Write};

use serde::Serialize;

/// Prints text unchanged. A closed pipe, as in `marquee … | head`, is not an error.
pub(super) fn text(text: &str) {
    _ = std::io::stdout().write_all(text.as_bytes());
}

/// Prints a line.
pub(super) fn line(line: &str) {
    _ = writeln!(std::io::stdout(), "{line}");
}

/// Prints a value as one line of JSON.
pub(super) fn json(value: &impl Serialize) {
    // Serialization cannot fail: the values are structs of strings and numbers.
    let text = serde_json::to_string(value).unwrap_or_default();
    line(&text);
    _ = std::io::stdout().flush();
}

/// Prints an error message to standard error.
pub(super) fn error(words: &str) {
    eprintln!("marquee: {words}");
}

/// Prints an informational message to standard error.
pub(super) fn notice(words: &str) {
    eprintln!("{words}");
}

/// Creates a progress bar on standard error. It is hidden if that is not a terminal.
pub(super) fn progress(total: u64, what: &'static str) -> indicatif::ProgressBar {
    if !std::io::stderr().is_terminal() {
        return indicatif::ProgressBar::hidden();
    }
    let bar = indicatif::ProgressBar::new(total).with_message(what);
    let style = indicatif::ProgressStyle::with_template("{msg:>14} [{bar:40}] {human_pos}/{human_len} {eta}");
    if let Ok(style) = style {
        bar.set_style(style.progress_chars("=> "));
    }
    bar
}
