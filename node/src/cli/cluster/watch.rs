//! `marquee cluster watch`.

use std::io::IsTerminal;
use std::process::ExitCode;
use std::time::Duration;

use super::client::Client;
use super::show;
use crate::cli::{Failed, output, signals};

/// Refresh interval.
const EVERY: Duration = Duration::from_secs(1);

// ECMA-48 and xterm sequences that enter and leave the alternate screen, hiding the cursor meanwhile.
const ENTER: &str = "\x1b[?1049h\x1b[?25l";
const LEAVE: &str = "\x1b[?25h\x1b[?1049l";

/// Shows the cluster until interrupted. Prints it once with `--json` or if output is not a terminal.
pub(super) async fn watch(client: &mut Client, json: bool) -> Result<ExitCode, Failed> {
    let first = client.cluster(0).await?;
    if json || !std::io::stdout().is_terminal() {
        return Ok(show::everything(&first).print(json));
    }
    let mut asked = std::pin::pin!(signals::asked_to_stop()?);
    let mut words = show::everything(&first).words;
    output::text(ENTER);
    loop {
        output::text(&screen(&words));
        let looked = async {
            tokio::time::sleep(EVERY).await;
            client.cluster(0).await
        };
        tokio::select! {
            () = asked.as_mut() => break,
            looked = looked => match looked {
                Ok(cluster) => words = show::everything(&cluster).words,
                Err(failed) => words = behind(&words, &failed.words),
            },
        }
    }
    output::text(LEAVE);
    Ok(ExitCode::SUCCESS)
}

/// Puts an error above the last known status, replacing any earlier error.
fn behind(words: &str, why: &str) -> String {
    let seen = words.split_once(MARK_END).map_or(words, |(_mark, seen)| seen);
    format!("{MARK}{why}{MARK_END}{seen}")
}

const MARK: &str = "! ";
const MARK_END: &str = "\n! Last known status:\n\n";

/// Returns the text with escape sequences that draw it over the previous screen. To avoid flicker, they clear
/// only the rest of each line and the area below the text.
fn screen(words: &str) -> String {
    format!("\x1b[H{}\n\x1b[K\nPress Ctrl-C to exit.\x1b[K\x1b[J", words.trim_end().replace('\n', "\x1b[K\n"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn error_is_shown_above_the_last_known_status() {
        let once = behind("seen\n", "gone");
        assert_eq!(once, "! gone\n! Last known status:\n\nseen\n");
        assert_eq!(behind(&once, "still gone"), "! still gone\n! Last known status:\n\nseen\n");
    }

    #[test]
    fn a_screen_is_drawn_over_the_last_one() {
        assert_eq!(screen("a\nb\n"), "\x1b[Ha\x1b[K\nb\n\x1b[K\nPress Ctrl-C to exit.\x1b[K\x1b[J");
    }
}
