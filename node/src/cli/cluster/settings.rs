//! `marquee cluster settings …`: show, change, compare and adopt the replicated settings.

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use clap::Subcommand;
use marquee_api::operations::settings::ClusterSettingsBody;
use marquee_config::{InvalidSetting, SharedSettings};
use serde_json::{Value, json};

use super::table::Table;
use super::{ChangeArgs, ConnectionArgs, request_and_print, with_client};
use crate::cli::{CliError, output};

const SETTINGS_PATH: &str = "/v1/cluster/settings";

/// Commands for the cluster settings.
#[derive(Debug, Subcommand)]
pub(in crate::cli) enum SettingsCommand {
    /// Show the settings in effect, without their secrets.
    Show {
        #[command(flatten)]
        connection: ConnectionArgs,
    },
    /// Validate a change and apply it on all nodes, without a restart.
    ///
    /// Values are written as in the configuration file, but a plain string needs no quotes. This command reads the
    /// secrets and files that they refer to, and sends their content.
    #[command(after_help = "Examples:\n  marquee cluster settings set cluster.selling.hold=7m\n  \
        marquee cluster settings set cluster.payments.api_key.file=stripe.key\n  \
        marquee cluster settings set --unset cluster.mail --from-file mail.toml")]
    Set {
        /// The new values.
        #[arg(value_name = "KEY=VALUE")]
        assignments: Vec<String>,
        /// First reset this key or section to its default. Can be repeated.
        #[arg(long, value_name = "KEY")]
        unset: Vec<String>,
        /// Set all cluster settings that this TOML file contains.
        #[arg(long, value_name = "FILE")]
        from_file: Option<PathBuf>,
        /// Change the kind of payment gateway even though refunds of earlier orders will fail.
        #[arg(long)]
        force: bool,
        #[command(flatten)]
        change: ChangeArgs,
    },
    /// List the keys in which nodes differ. Exits with 1 if a node differs or cannot be compared.
    Diff {
        #[command(flatten)]
        connection: ConnectionArgs,
    },
    /// Replicate the cluster settings of the contacted node's file to all nodes. This cannot be undone.
    Adopt {
        /// Adopt even if another full node has different settings.
        #[arg(long)]
        force: bool,
        #[command(flatten)]
        change: ChangeArgs,
    },
}

pub(super) fn run(command: SettingsCommand) -> Result<ExitCode, CliError> {
    match command {
        SettingsCommand::Show { connection } => {
            request_and_print(&connection, "GET", SETTINGS_PATH, None, |settings: ClusterSettingsBody| {
                output::line(&match settings.version {
                    0 => format!("# From the file of {}. Other keys have their defaults.", settings.node),
                    version => format!("# Replicated, version {version}. Other keys have their defaults."),
                });
                for (key, value) in settings.values {
                    output::text(&format!("{key} = {value}\n"));
                }
            })
        }
        SettingsCommand::Set { assignments, unset, from_file, force, change } => {
            let set = read_values(&assignments, from_file.as_deref())?;
            if set.keys().next().is_none() && unset.is_empty() {
                let advice = "specify KEY=VALUE, --unset, or a --from-file that has cluster settings";
                return Err(CliError::usage(advice.to_owned()));
            }
            submit(&change, "PUT", SETTINGS_PATH, &json!({"set": set, "unset": unset, "force": force}))
        }
        SettingsCommand::Diff { connection } => with_client(&connection, async |client| {
            let settings: ClusterSettingsBody = client.request_json("GET", SETTINGS_PATH, None).await?;
            let differences = format_differences(&settings);
            if connection.json {
                output::json(&settings);
            } else {
                output::text(differences.as_deref().unwrap_or("All nodes have the same cluster settings.\n"));
            }
            Ok(if differences.is_none() { ExitCode::SUCCESS } else { ExitCode::FAILURE })
        }),
        SettingsCommand::Adopt { force, change } => {
            submit(&change, "POST", &format!("{SETTINGS_PATH}/adoption"), &json!({"force": force}))
        }
    }
}

fn read_values(assignments: &[String], file: Option<&Path>) -> Result<SharedSettings, CliError> {
    let invalid = |error: InvalidSetting| CliError::usage(error.to_string());
    let mut values = SharedSettings::default();
    if let Some(file) = file {
        let name = file.display().to_string();
        let text = std::fs::read_to_string(file)
            .map_err(|error| CliError::usage(format!("cannot read {name}: {error}")))?;
        values = SharedSettings::parse_file(&text, &name).map_err(invalid)?;
    }
    for assignment in assignments {
        // The argument is not quoted, because it may be a secret.
        let malformed = || CliError::usage("write each setting as KEY=VALUE".to_owned());
        let (key, value) = assignment.split_once('=').ok_or_else(malformed)?;
        values.assign(key.trim(), value.trim()).map_err(invalid)?;
    }
    values.embed_files().map_err(invalid)?;
    Ok(values)
}

fn submit(change: &ChangeArgs, method: &str, path: &str, form: &Value) -> Result<ExitCode, CliError> {
    let path = format!("{path}?plan={}", change.plan);
    with_client(&change.asking, async |client| {
        // A node that must not see the secrets rejects this request before they are sent.
        let _before: ClusterSettingsBody = client.request_json("GET", SETTINGS_PATH, None).await?;
        let settings: ClusterSettingsBody = client.request_json(method, &path, Some(form)).await?;
        let keys =
            if settings.changed.is_empty() { "no key".to_owned() } else { settings.changed.join(", ") };
        if change.asking.json {
            output::json(&settings);
        } else if change.plan {
            output::line(&format!("The change is valid and affects {keys}. Run without --plan to apply it."));
        } else {
            output::line(&format!("Changed {keys}. The cluster settings have version {}.", settings.version));
            output::text(&format_differences(&settings).unwrap_or_default());
        }
        Ok(ExitCode::SUCCESS)
    })
}

/// Returns a table of the nodes that differ, if there are any.
fn format_differences(settings: &ClusterSettingsBody) -> Option<String> {
    let mut table = None;
    for node in &settings.nodes {
        let keys = node.differing_keys.iter();
        let differences: Vec<String> = match node.version {
            None => vec!["unknown: the node is down or runs an older release".to_owned()],
            Some(version) if version != settings.version => {
                vec![format!("has version {version} instead of {}", settings.version)]
            }
            Some(0) => keys.map(|key| format!("{key} differs from {}", settings.node)).collect(),
            Some(_) => keys.map(|key| format!("{key} was edited in its file, which has no effect")).collect(),
        };
        for difference in differences {
            let table = table.get_or_insert_with(|| Table::new(&["node", "name", "difference"]));
            table.add_row([node.id.clone(), node.name.clone(), difference]);
        }
    }
    table.as_ref().map(Table::render)
}
