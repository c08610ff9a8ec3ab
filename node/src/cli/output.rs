//! All terminal output goes through this module. Messages may quote files and other users' input, so control
//! and direction characters are escaped: a terminal would interpret them.

#![allow(clippy::print_stdout, clippy::print_stderr, reason = "this module is the CLI's output")]

use std::io::{IsTerminal, Write};

use marquee_state::quoted::is_invisible;
use serde::Serialize;

/// Prints text unchanged, for file contents and the program's own escape sequences. A closed pipe, as in
/// `marquee … | head`, is not an error.
pub(super) fn raw(text: &str) {
    _ = std::io::stdout().write_all(text.as_bytes());
}

/// Prints text without appending a line break.
pub(super) fn text(text: &str) {
    raw(&escape(text));
}

/// Prints a line.
pub(super) fn line(line: &str) {
    _ = writeln!(std::io::stdout(), "{}", escape(line));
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
    eprintln!("marquee: {}", escape(words));
}

/// Prints an informational message to standard error.
pub(super) fn notice(words: &str) {
    eprintln!("{}", escape(words));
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

/// Like [`progress`], for work of unknown length. It shows its message and position.
pub(super) fn counter() -> indicatif::ProgressBar {
    let bar = progress(0, "");
    if let Ok(style) = indicatif::ProgressStyle::with_template("{msg}: {human_pos}") {
        bar.set_style(style);
    }
    bar
}

/// Escapes invisible characters other than line breaks and tabs. It uses JSON's notation, so that escaped
/// JSON keeps its meaning.
pub(super) fn escape(text: &str) -> String {
    let mut escaped = String::with_capacity(text.len());
    for letter in text.chars() {
        if is_invisible(letter) && !matches!(letter, '\n' | '\t') {
            escaped.push_str(&format!("\\u{:04x}", u32::from(letter)));
        } else {
            escaped.push(letter);
        }
    }
    escaped
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn terminal_controls_are_escaped_and_json_keeps_its_meaning() {
        let text = "Zoë\t\u{1b}[2J\r\u{9b}\u{202e}\n";
        assert_eq!(escape(text), "Zoë\t\\u001b[2J\\u000d\\u009b\\u202e\n");
        let json = escape(&serde_json::to_string(text).unwrap());
        assert_eq!(serde_json::from_str::<String>(&json).unwrap(), text);
    }
}
