//! Completes the recovery commands that the CLI prints, so that an operator can run them as printed.

use std::path::Path;

use super::ConnectionArgs;

/// The commands that run on the same machine and with the same credentials as the command that prints them.
const COMPLETED_COMMANDS: [&str; 15] = [
    "marquee payments list",
    "marquee payments reconcile",
    "marquee cluster assign",
    "marquee cluster conflicts",
    "marquee cluster edge-credential",
    "marquee cluster move",
    "marquee cluster promote",
    "marquee cluster rebalance",
    "marquee cluster remove",
    "marquee cluster reopen-sales",
    "marquee cluster status",
    "marquee cluster token",
    "marquee cluster unassign",
    "marquee cluster venues",
    "marquee cluster watch",
];

/// The connection options of the running command, quoted for a shell. They never include a password or token.
pub(in crate::cli) struct ConnectionOptions(String);

impl ConnectionOptions {
    pub(in crate::cli) fn new(connection: &ConnectionArgs) -> Self {
        let config = connection.config.as_ref().map(|path| path.display().to_string());
        let email = connection.email.clone().filter(|_email| config.is_none());
        let mut options = String::new();
        for (name, value) in [("node", connection.node.clone()), ("config", config), ("email", email)] {
            if let Some(value) = value {
                options.push_str(&format!(" --{name} {}", shell_quote(&value)));
            }
        }
        Self(options)
    }

    /// Appends the options to each of the recovery commands that `text` has between backticks.
    pub(in crate::cli) fn complete(&self, text: &str) -> String {
        let parts = text.split('`').map(|part| {
            let is_command = COMPLETED_COMMANDS.iter().any(|command| part.starts_with(command));
            let is_complete = part.contains(" --config ") || part.contains(" --node ");
            if is_command && !is_complete { format!("{part}{}", self.0) } else { part.to_owned() }
        });
        parts.collect::<Vec<_>>().join("`")
    }
}

/// Replaces the placeholder in `--config FILE` with the running command's own configuration file, if it has one.
pub(super) fn fill_in_config(text: &str, config: Option<&Path>) -> String {
    let Some(config) = config else { return text.to_owned() };
    text.replace("--config FILE", &format!("--config {}", shell_quote(&config.to_string_lossy())))
}

/// Returns `text` as one word of a POSIX shell.
pub(in crate::cli) fn shell_quote(text: &str) -> String {
    if text.chars().all(|letter| letter.is_ascii_alphanumeric() || "/._-:@+".contains(letter)) {
        return text.to_owned();
    }
    format!("'{}'", text.replace('\'', r"'\''"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_placeholder_stays_unless_the_configuration_file_is_known() {
        let text = "marquee cluster recover --config FILE --lost n2";
        assert_eq!(fill_in_config(text, None), text);
        assert_eq!(
            fill_in_config(text, Some(Path::new("/srv/my node.toml"))),
            "marquee cluster recover --config '/srv/my node.toml' --lost n2"
        );
    }

    #[test]
    fn commands_get_the_quoted_options_but_no_secret() {
        let text = "Run `marquee cluster conflicts 7`, then `marquee serve`.";
        let local = ConnectionArgs::local(Path::new("/srv/Ada's $(id)/node.toml"));
        assert_eq!(
            ConnectionOptions::new(&local).complete(text),
            r"Run `marquee cluster conflicts 7 --config '/srv/Ada'\''s $(id)/node.toml'`, then `marquee serve`."
        );
        let remote = ConnectionArgs {
            node: Some("https://example.com".to_owned()),
            email: Some("ops@example.com".to_owned()),
            password: Some("secret".to_owned()),
            ..ConnectionArgs::default()
        };
        assert_eq!(
            ConnectionOptions::new(&remote).complete(text),
            "Run `marquee cluster conflicts 7 --node https://example.com --email ops@example.com`, then `marquee serve`."
        );
    }
}
