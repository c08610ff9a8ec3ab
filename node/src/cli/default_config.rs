//! Lets a command find the node of this machine, so that those in logs, pages and e-mails work without options.

use std::ffi::OsString;
use std::fs::File;
use std::path::PathBuf;

use clap::CommandFactory as _;

use super::{Arguments, output};

pub(super) const DEFAULT_FILE: &str = "/etc/marquee/node.toml";
/// Names another default file. An empty value turns the default off.
const VARIABLE: &str = "MARQUEE_DEFAULT_CONFIG";
/// These commands must never touch a real node by accident.
const EXCLUDED_COMMANDS: [&str; 4] = ["demo", "drill", "edge", "gateway"];
/// The arguments that name a node, a directory or a backup.
const TARGET_ARGUMENTS: [&str; 5] = ["config", "data", "node", "from", "archive"];
const CREDENTIAL_ARGUMENTS: [&str; 2] = ["email", "access_token"];

/// Adds `--config` with the default file, if that is readable and the command line selects nothing else.
pub(super) fn add(mut arguments: Vec<OsString>) -> Vec<OsString> {
    let file = PathBuf::from(std::env::var_os(VARIABLE).unwrap_or_else(|| DEFAULT_FILE.into()));
    if File::open(&file).is_ok() && needs_config(&arguments) {
        output::notice(&format!("Using the configuration file {}.", file.display()));
        let end = arguments.iter().position(|argument| argument == "--").unwrap_or(arguments.len());
        arguments.splice(end..end, ["--config".into(), file.into()]);
    }
    arguments
}

fn needs_config(arguments: &[OsString]) -> bool {
    // `--config` may be required.
    let Ok(parsed) = Arguments::command().ignore_errors(true).try_get_matches_from(arguments) else {
        return false;
    };
    let root = Arguments::command();
    let mut command = &root;
    let mut matches = &parsed;
    while let Some((name, inner)) = matches.subcommand() {
        let Some(subcommand) =
            command.find_subcommand(name).filter(|_found| !EXCLUDED_COMMANDS.contains(&name))
        else {
            return false;
        };
        command = subcommand;
        matches = inner;
    }
    let accepts = |id: &str| command.get_arguments().any(|argument| argument.get_id() == id);
    let is_given = |id: &&str| accepts(id) && matches.contains_id(id);
    // `account create` has an `--email` that is no credential.
    let has_credential = accepts("access_token") && CREDENTIAL_ARGUMENTS.iter().any(is_given);
    accepts("config") && !has_credential && !TARGET_ARGUMENTS.iter().any(is_given)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_default_applies_only_if_nothing_else_is_selected() {
        let needs = |line: &str| {
            needs_config(&format!("marquee {line}").split(' ').map(OsString::from).collect::<Vec<_>>())
        };
        for line in [
            "doctor",
            "cluster status",
            "backup --to b",
            "backup verify",
            "restore confirm",
            "account create --email a@b.example",
        ] {
            assert!(needs(line), "{line}");
        }
        for line in [
            "doctor --config other.toml",
            "doctor --help",
            "cluster status --node https://tickets.example.com",
            "cluster status --email ops@example.com",
            "ledger verify --data data",
            "restore --from monday",
            "restore --recovery-file marquee-recovery.toml",
            "init",
            "demo",
            "edge",
            "cluster drill chaos",
        ] {
            assert!(!needs(line), "{line}");
        }
    }
}
