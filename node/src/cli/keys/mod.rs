//! `marquee keys …`: list, rotate and retire keys.

mod storage;

use std::process::ExitCode;
use std::time::Duration;

use clap::{Args, Subcommand};
use marquee_api::operations::signing_keys::{KeyRetirementBody, KeyRotationBody, SigningKeysBody};
use marquee_http::routes;
use marquee_state::directory::KeyKind;
use serde_json::json;

use super::cluster::table::Table;
use super::cluster::{ConnectionArgs, request_and_print, with_client};
use super::deadline::Deadline;
use super::{CliError, output};

/// How long `rotate` waits for the new key to appear or, without a delay, to sign.
const ROTATION_TIMEOUT: Duration = Duration::from_secs(60);
const POLL_INTERVAL: Duration = Duration::from_millis(250);

/// Commands for keys.
#[derive(Debug, Subcommand)]
pub(super) enum KeysCommand {
    /// List the token keys and ticket keys, without their secrets.
    List {
        #[command(flatten)]
        connection: ConnectionArgs,
    },
    /// Replace a key with a new one.
    #[command(subcommand)]
    Rotate(RotateCommand),
    /// Reject everything that a replaced key has signed. This cannot be undone.
    ///
    /// Printed tickets, PDFs and wallet passes with a code from a retired ticket key no longer admit their holders.
    /// Retiring a pending key cancels its rotation.
    #[command(after_help = "Example:\n  marquee keys retire ticket 1 --config node.toml")]
    Retire {
        /// The kind of key.
        #[arg(value_parser = ["token", "ticket"])]
        kind: String,
        /// The key's number, from `marquee keys list`.
        number: u32,
        #[command(flatten)]
        connection: ConnectionArgs,
    },
}

/// The keys that can be rotated.
#[derive(Debug, Subcommand)]
pub(super) enum RotateCommand {
    /// Rotate the key that signs access tokens, on all nodes and without a restart. Sessions continue.
    #[command(after_help = "Example:\n  marquee keys rotate token --config node.toml")]
    Token(RotateArgs),
    /// Rotate the key that signs ticket codes, on all nodes and without a restart. Issued tickets stay valid.
    #[command(after_help = "Example:\n  marquee keys rotate ticket --config node.toml")]
    Ticket(RotateArgs),
    /// Re-encrypt the data of a stopped node with a new storage key.
    ///
    /// By default, the command generates the key and replaces the configured key file. The disk needs room for
    /// a copy of the databases. If the command is interrupted, run it again with the same options.
    #[command(after_help = "Example:\n  marquee keys rotate storage --config /etc/marquee/node.toml")]
    Storage(storage::Args),
}

/// Options for rotating a signing key.
#[derive(Debug, Args)]
pub(super) struct RotateArgs {
    /// Minimum time before the new key signs. Default: 0 for a token key, and one day for a ticket key, so that
    /// door scanners can download it first.
    #[arg(long, value_name = "SECONDS")]
    delay: Option<u64>,
    #[command(flatten)]
    connection: ConnectionArgs,
}

pub(super) fn run(command: KeysCommand) -> Result<ExitCode, CliError> {
    match command {
        KeysCommand::List { connection } => {
            request_and_print(&connection, "GET", routes::SIGNING_KEYS.path, None, print_keys)
        }
        KeysCommand::Rotate(RotateCommand::Token(arguments)) => rotate(KeyKind::Token, &arguments),
        KeysCommand::Rotate(RotateCommand::Ticket(arguments)) => rotate(KeyKind::Ticket, &arguments),
        KeysCommand::Rotate(RotateCommand::Storage(arguments)) => storage::run(&arguments),
        KeysCommand::Retire { kind, number, connection } => {
            let path = routes::KEY_RETIREMENTS.path;
            let form = json!({"kind": kind, "number": number});
            request_and_print(&connection, "POST", path, Some(&form), |key: KeyRetirementBody| {
                output::line(&format!("Retired {} key {}.", key.kind, key.number));
            })
        }
    }
}

fn print_keys(list: SigningKeysBody) {
    let mut table = Table::new(&["kind", "number", "state", "signs from", "expires", "public key"]);
    for key in list.keys {
        let from = key.signs_from.unwrap_or_default();
        let until = key.expires_at.unwrap_or_default();
        table.add_row([key.kind, key.number.to_string(), key.state, from, until, key.public_key]);
    }
    output::text(&table.render());
}

fn rotate(kind: KeyKind, arguments: &RotateArgs) -> Result<ExitCode, CliError> {
    let kind = kind.name();
    let form = match arguments.delay {
        Some(seconds) => json!({"kind": kind, "delay_seconds": seconds}),
        None => json!({"kind": kind}),
    };
    with_client(&arguments.connection, async |client| {
        let started: KeyRotationBody =
            client.request_json("POST", routes::KEY_ROTATIONS.path, Some(&form)).await?;
        let advice = "It continues; check `marquee keys list` and the nodes' logs";
        let mut deadline = Deadline::new("the rotation", ROTATION_TIMEOUT, advice);
        let key = loop {
            let list: SigningKeysBody = client.request_json("GET", routes::SIGNING_KEYS.path, None).await?;
            match list.keys.into_iter().find(|key| key.public_key == started.public_key) {
                Some(key) if key.state == "retired" => {
                    return Err(CliError::new("the new key was retired, or replaced by another rotation"));
                }
                Some(key) if key.state == "signing" || started.delay_seconds > 0 => break key,
                Some(_) | None => {}
            }
            deadline.check(0, "the new key does not sign yet, because a running node has not stored it")?;
            tokio::time::sleep(POLL_INTERVAL).await;
        };
        if arguments.connection.json {
            output::json(&key);
        } else {
            let number = key.number;
            let from = key.signs_from.unwrap_or_default();
            output::line(&format!(
                "Created {kind} key {number}. It signs from {from}. Issued {kind}s stay valid."
            ));
        }
        Ok(ExitCode::SUCCESS)
    })
}
