//! Completes the commands that the CLI prints, so that an operator can run them as printed.

use std::path::Path;

use clap::{ArgMatches, CommandFactory as _};

use super::ConnectionArgs;
use crate::cli::Arguments;

/// The connection options of the running command, by name. They never include a password or token.
pub(in crate::cli) struct ConnectionOptions(Vec<(&'static str, String)>);

impl ConnectionOptions {
    pub(in crate::cli) fn new(connection: &ConnectionArgs) -> Self {
        let config = connection.config.as_ref().map(|path| path.display().to_string());
        let email = connection.email.clone().filter(|_email| config.is_none());
        let options = [("--node", connection.node.clone()), ("--config", config), ("--email", email)];
        Self(options.into_iter().filter_map(|(name, value)| Some((name, value?))).collect())
    }

    pub(in crate::cli) fn local(config: &Path) -> Self {
        Self::new(&ConnectionArgs::local(config))
    }

    pub(in crate::cli) fn for_data_dir(data_dir: &Path) -> Self {
        Self(vec![("--data", data_dir.display().to_string())])
    }

    /// Reads the options of any command.
    pub(in crate::cli) fn of_command(matches: &ArgMatches) -> Self {
        if let Some((_name, subcommand)) = matches.subcommand() {
            return Self::of_command(subcommand);
        }
        let config = matches.try_get_one("config").ok().flatten().cloned();
        // Other commands have options with these names and another meaning.
        let is_client = matches.try_contains_id("access_token").is_ok();
        let text = |id: &str| matches.try_get_one(id).ok().flatten().cloned().filter(|_text| is_client);
        Self::new(&ConnectionArgs {
            node: text("node"),
            email: text("email"),
            config,
            ..ConnectionArgs::default()
        })
    }

    /// Adds the options to each command that `text` has between backticks, as far as that command accepts them.
    pub(in crate::cli) fn complete(&self, text: &str) -> String {
        text.split('`').map(|part| self.complete_command(part)).collect::<Vec<_>>().join("`")
    }

    fn complete_command(&self, command: &str) -> String {
        // `init` and `join` are for another machine.
        let is_for_new_node = command.starts_with("marquee init") || command.starts_with("marquee join");
        if !command.starts_with("marquee ") || is_for_new_node || command.contains(" --node ") {
            return command.to_owned();
        }
        let config = self.0.iter().find(|(name, _value)| *name == "--config");
        if command.contains(" --config ") {
            let Some((_name, file)) = config else { return command.to_owned() };
            return command.replace("--config FILE", &format!("--config {}", shell_quote(file)));
        }
        let placeholder = ("--config", "FILE".to_owned());
        for options in [&self.0[..], std::slice::from_ref(config.unwrap_or(&placeholder))] {
            let options: Vec<_> = options.iter().filter(|(name, _value)| !command.contains(name)).collect();
            let added = options.iter().flat_map(|(name, value)| [*name, value]);
            if is_valid(command.split(' ').chain(added)) {
                let quoted = options.iter().map(|(name, value)| format!(" {name} {}", shell_quote(value)));
                return command.to_owned() + &quoted.collect::<String>();
            }
        }
        command.to_owned()
    }
}

/// Returns whether the words are a whole command. The value of an option may be a placeholder.
fn is_valid<'w>(words: impl Iterator<Item = &'w str>) -> bool {
    use clap::error::ErrorKind::{InvalidValue, ValueValidation};
    let parsed = Arguments::command().try_get_matches_from(words);
    parsed.err().is_none_or(|error| matches!(error.kind(), InvalidValue | ValueValidation))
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
        let text = "`marquee cluster recover --config FILE --lost n2`";
        let remote = ConnectionOptions::new(&ConnectionArgs::default());
        assert_eq!(remote.complete(text), text);
        assert_eq!(remote.complete("`marquee doctor`"), "`marquee doctor --config FILE`");
        assert_eq!(
            ConnectionOptions::local(Path::new("/srv/my node.toml")).complete(text),
            "`marquee cluster recover --config '/srv/my node.toml' --lost n2`"
        );
    }

    #[test]
    fn every_command_in_the_texts_of_the_status_is_complete() {
        let texts = [
            include_str!("../../../texts/languages/en/operating.ftl"),
            include_str!("../../../texts/languages/de/operating.ftl"),
            include_str!("../../../texts/languages/es/operating.ftl"),
        ];
        let options = ConnectionOptions::local(Path::new("node.toml"));
        let mut count = 0;
        for command in
            texts.iter().flat_map(|text| text.split('`')).filter(|part| part.starts_with("marquee "))
        {
            // Each variable becomes one word.
            let command = command.replace("{ $options }", "--to NODE").replace("{ $", "").replace(" }", "");
            let command = options.complete(&command);
            assert!(command.contains(" --config ") && is_valid(command.split(' ')), "{command}");
            count += 1;
        }
        assert!(count > 100, "{count}");
    }

    #[test]
    fn commands_get_the_quoted_options_but_no_secret() {
        let text = "Run `marquee cluster conflicts 7`, then `marquee init`.";
        let local = ConnectionArgs::local(Path::new("/srv/Ada's $(id)/node.toml"));
        assert_eq!(
            ConnectionOptions::new(&local).complete(text),
            r"Run `marquee cluster conflicts 7 --config '/srv/Ada'\''s $(id)/node.toml'`, then `marquee init`."
        );
        let remote = ConnectionArgs {
            node: Some("https://example.com".to_owned()),
            email: Some("ops@example.com".to_owned()),
            password: Some("secret".to_owned()),
            ..ConnectionArgs::default()
        };
        assert_eq!(
            ConnectionOptions::new(&remote).complete(text),
            "Run `marquee cluster conflicts 7 --node https://example.com --email ops@example.com`, then `marquee init`."
        );
    }
}
