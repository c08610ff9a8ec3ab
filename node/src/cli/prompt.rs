//! Questions to the person at the terminal.

use std::io::{self, IsTerminal};

use super::output;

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
