//! `marquee cluster edge-credential …`: create, list and revoke the credentials of edge nodes.

use std::process::ExitCode;

use clap::Subcommand;
use marquee_api::operations::edge_credentials::{
    EdgeCredentialsBody, EdgeRevocationBody, NewEdgeCredentialBody,
};
use serde_json::json;

use super::table::Table;
use super::{ConnectionArgs, encode_path_segment, request_and_print};
use crate::cli::{CliError, output};

const CREDENTIALS_PATH: &str = "/v1/cluster/edge-credentials";

/// Commands for edge credentials.
#[derive(Debug, Subcommand)]
pub(in crate::cli) enum EdgeCredentialCommand {
    /// Create a reusable credential for `marquee edge`, and print it once.
    #[command(
        after_help = "Example:\n  marquee cluster edge-credential create eu-west --email ops@example.com > credential"
    )]
    Create {
        /// A label for the edge nodes that will use the credential.
        name: String,
        #[command(flatten)]
        asking: ConnectionArgs,
    },
    /// List the credentials, without their secrets.
    List {
        #[command(flatten)]
        asking: ConnectionArgs,
    },
    /// Revoke a credential and disconnect its edge nodes.
    Revoke {
        /// The credential's id.
        id: String,
        #[command(flatten)]
        asking: ConnectionArgs,
    },
}

pub(super) fn run(command: EdgeCredentialCommand) -> Result<ExitCode, CliError> {
    match command {
        EdgeCredentialCommand::Create { name, asking } => {
            let form = json!({"name": name});
            request_and_print(
                &asking,
                "POST",
                CREDENTIALS_PATH,
                Some(&form),
                |created: NewEdgeCredentialBody| {
                    output::notice(&format!(
                        "Created edge credential {}. It is shown only once.",
                        created.id
                    ));
                    output::line(&created.credential);
                },
            )
        }
        EdgeCredentialCommand::List { asking } => {
            request_and_print(&asking, "GET", CREDENTIALS_PATH, None, |list: EdgeCredentialsBody| {
                let mut table = Table::new(&["id", "name", "created", "revoked"]);
                for item in list.credentials {
                    table.add_row([item.id, item.name, item.created_at, item.revoked_at.unwrap_or_default()]);
                }
                output::text(&table.render());
            })
        }
        EdgeCredentialCommand::Revoke { id, asking } => {
            let path = format!("{CREDENTIALS_PATH}/{}/revocation", encode_path_segment(&id));
            request_and_print(&asking, "POST", &path, None, |revoked: EdgeRevocationBody| {
                output::line(&format!("Revoked edge credential {}.", revoked.id));
            })
        }
    }
}
