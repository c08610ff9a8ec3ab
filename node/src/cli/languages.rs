//! `marquee languages …`, and the loading of `node.languages` at startup.

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use clap::Subcommand;
use marquee_ledger::plural::counted;
use marquee_texts::{LanguageReport, Locale, built_in_source, check_languages, install_languages};
use serde_json::json;

use super::{CliError, output};

/// Language file commands.
#[derive(Debug, Subcommand)]
pub(super) enum LanguagesCommand {
    /// Check the keys and variables in a directory of Fluent files, and report each language's coverage.
    ///
    /// Coverage counts the messages that buyers can see. Exits with 3 if a message or file has an error, which
    /// makes a node ignore it.
    #[command(after_help = "Example:\n  marquee languages check /etc/marquee/languages")]
    Check {
        /// The directory, with one subdirectory per language. Without it, only the built-in languages are reported.
        #[arg(value_name = "DIR")]
        directory: Option<PathBuf>,
        /// List the keys that each language lacks.
        #[arg(long)]
        missing: bool,
        /// Print the result as JSON.
        #[arg(long)]
        json: bool,
    },
    /// Print the built-in messages that buyers can see as a Fluent file, to translate or to copy from.
    #[command(after_help = "Example:\n  marquee languages print > /etc/marquee/languages/it/buyers.ftl")]
    Print {
        /// The tag of a built-in language.
        #[arg(default_value = "en")]
        language: String,
        /// Include the messages for staff.
        #[arg(long)]
        all: bool,
    },
}

pub(super) fn run(command: LanguagesCommand) -> Result<ExitCode, CliError> {
    match command {
        LanguagesCommand::Check { directory, missing, json } => check(directory.as_deref(), missing, json),
        LanguagesCommand::Print { language, all } => {
            let source = built_in_source(&language, all).ok_or_else(|| {
                let tags: Vec<_> = Locale::all_built_in().map(Locale::tag).collect();
                CliError::usage(format!(
                    "{language:?} is not a built-in language; choose one of: {}",
                    tags.join(", ")
                ))
            })?;
            output::raw(&source);
            Ok(ExitCode::SUCCESS)
        }
    }
}

/// Puts `node.languages` into effect. A mistake in a file does not stop the node, because an upgrade can cause one.
pub(super) fn install(directory: Option<&Path>) -> Result<(), CliError> {
    let Some(directory) = directory else { return Ok(()) };
    let findings = install_languages(directory).map_err(|error| {
        CliError::usage(format!("node.languages: cannot read {}: {error}", directory.display()))
    })?;
    let mut errors = findings.iter().filter(|finding| finding.is_error);
    if let Some(first) = errors.next() {
        tracing::warn!(
            %first,
            others = errors.count(),
            "ignoring invalid texts in node.languages; run `marquee languages check` to list them"
        );
    }
    Ok(())
}

fn check(directory: Option<&Path>, lists_missing: bool, as_json: bool) -> Result<ExitCode, CliError> {
    let report = check_languages(directory).map_err(|error| {
        CliError::usage(format!("cannot read {}: {error}", directory.unwrap_or(Path::new("")).display()))
    })?;
    if as_json {
        print_json(&report);
    } else {
        print_text(&report, lists_missing);
    }
    let has_errors = report.findings.iter().any(|finding| finding.is_error);
    Ok(if has_errors { ExitCode::from(3) } else { ExitCode::SUCCESS })
}

fn print_text(report: &LanguageReport, lists_missing: bool) {
    for finding in &report.findings {
        output::line(&finding.to_string());
    }
    let total = report.buyer_messages;
    for locale in &report.locales {
        let translated = total - locale.missing.len();
        let percent = translated * 100 / total;
        let own = match locale.from_directory {
            0 => String::new(),
            count => format!("; {} from the directory", counted(count, "message", "messages")),
        };
        output::line(&format!(
            "{:<8}{percent:>3}%  {translated} of {total} messages for buyers{own}",
            locale.tag
        ));
        for key in locale.missing.iter().filter(|_key| lists_missing) {
            output::line(&format!("  missing: {key}"));
        }
    }
}

fn print_json(report: &LanguageReport) {
    let findings = report.findings.iter().map(|finding| {
        let severity = if finding.is_error { "error" } else { "warning" };
        json!({ "file": finding.file, "line": finding.line, "severity": severity, "text": finding.text })
    });
    let languages = report.locales.iter().map(|locale| {
        json!({ "tag": locale.tag, "from_directory": locale.from_directory, "missing": locale.missing })
    });
    output::json(&json!({
        "findings": findings.collect::<Vec<_>>(),
        "buyer_messages": report.buyer_messages,
        "languages": languages.collect::<Vec<_>>(),
    }));
}
