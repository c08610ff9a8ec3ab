//! Questions to the person at the terminal.

use std::io::{self, IsTerminal};

use super::{CliError, output};

pub(super) fn is_interactive() -> bool {
    io::stdin().is_terminal()
}

/// Asks a question on standard error. The answer is no by default, and without a terminal.
pub(super) fn ask(question: &str) -> io::Result<bool> {
    if !is_interactive() {
        return Ok(false);
    }
    output::notice(&format!("{question} [y/N]"));
    let mut answer = String::new();
    io::stdin().read_line(&mut answer)?;
    Ok(matches!(answer.trim().to_lowercase().as_str(), "y" | "yes"))
}

/// Asks a question that has no default, until the answer is yes or no.
pub(super) fn choose(question: &str) -> Result<bool, CliError> {
    read(question, |answer| match answer.to_lowercase().as_str() {
        "y" | "yes" => Ok(true),
        "n" | "no" => Ok(false),
        _ => Err("answer y or n".to_owned()),
    })
}

/// Asks a question on standard error until `parse` accepts the trimmed answer. The end of the input counts as a last,
/// empty answer.
pub(super) fn read<T>(question: &str, parse: impl Fn(&str) -> Result<T, String>) -> Result<T, CliError> {
    loop {
        output::notice(question);
        let mut answer = String::new();
        let has_ended = io::stdin().read_line(&mut answer)? == 0;
        match parse(answer.trim()) {
            Ok(value) => return Ok(value),
            Err(_reason) if has_ended => {
                return Err(CliError::usage("the input ended, so nothing was changed".to_owned()));
            }
            Err(reason) => output::error(&reason),
        }
    }
}
