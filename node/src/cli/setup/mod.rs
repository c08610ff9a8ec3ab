//! `marquee init` and `marquee join`, which create a node's configuration file and data directory.
//!
//! Both validate their arguments first and write the configuration file last. If a step fails, they remove
//! the files that they created.

mod configuration;
pub(super) mod files;
mod location;
mod questions;
pub(super) mod recovery;

use std::path::Path;
use std::process::ExitCode;

use clap::Args;
use marquee_cluster::membership::identity::ClusterMembership;
use marquee_cluster::membership::join_protocol;
use marquee_cluster::payments::payment_mode::PaymentMode;
use marquee_cluster::settings::SettingsFile;
use marquee_config::{ClusterSettingsExport, Settings};
use marquee_replication::trust::JoinToken;
use marquee_services::accounts::NewAccount;
use marquee_state::accounts::{EmailAddress, PersonName, Role, Roles};
use marquee_state::secret_files::SecretFiles;
use serde_json::json;

use self::configuration::{NewNode, NodeArgs, Topology};
use self::files::{NewFiles, NodePaths};
use super::cluster::bootstrap::{resolve_address, try_members};
use super::{CliError, account, build_runtime, load_settings, output};

#[derive(Debug, Args)]
pub(super) struct InitArgs {
    /// E-mail address of the first operator.
    #[arg(long, value_name = "EMAIL")]
    operator: Option<EmailAddress>,
    /// The operator's name.
    #[arg(long, value_name = "NAME", default_value = "Operator")]
    operator_name: String,
    /// The operator's password. If omitted, you are prompted for it.
    #[arg(long, env = "MARQUEE_PASSWORD", hide_env_values = true)]
    password: Option<String>,
    /// Read the password from the first line of standard input. Overrides --password.
    #[arg(long)]
    password_stdin: bool,
    /// Name of the new cluster.
    #[arg(long, value_name = "NAME", default_value = "marquee")]
    cluster_name: String,
    /// Create no cluster and open no cluster port. `marquee cluster init` can create one later.
    #[arg(long, conflicts_with_all = ["cluster_name", "cluster_listen", "advertise"])]
    standalone: bool,
    #[command(flatten)]
    node: NodeArgs,
    /// Print the result as JSON.
    #[arg(long)]
    json: bool,
}

#[derive(Debug, Args)]
pub(super) struct JoinArgs {
    /// Host and cluster port of a full node, whose cluster settings are used.
    #[arg(value_name = "ADDRESS")]
    address: String,
    /// Join token from `marquee cluster token`.
    #[arg(long, env = "MARQUEE_JOIN_TOKEN", hide_env_values = true)]
    token: String,
    /// Keep selling offline, without automatic failover. A box office token implies this.
    #[arg(long)]
    solo: bool,
    #[command(flatten)]
    node: NodeArgs,
    /// Print the result as JSON.
    #[arg(long)]
    json: bool,
}

pub(super) fn init(args: &InitArgs) -> Result<ExitCode, CliError> {
    let paths = args.node.paths()?;
    let topology = if args.standalone { Topology::Standalone } else { Topology::Member };
    let name: PersonName =
        args.operator_name.parse().map_err(|error| CliError::usage(format!("--operator-name: {error}")))?;
    paths.require_unused()?;
    let is_scripted = args.json || args.password.is_some() || args.password_stdin;
    let new_node = questions::complete_node(&args.node, is_scripted)?;
    let text = new_node.render(&paths, topology)?;
    let settings = parse_generated(&text)?;
    let email = questions::operator_email(args)?;
    let password = questions::operator_password(args, &email)?;

    let mut files = NewFiles::prepare(&paths)?;
    // Create the account before the cluster, so that this command opens no port.
    let operator = NewAccount { email: email.clone(), password, name, zip: None };
    let standalone = Settings { network: None, ..settings.clone() };
    let roles = Roles::default().with(Role::Operator);
    account::create_on_stopped_node(standalone, operator, roles, Some(PaymentMode::Sandbox))?;
    if !args.standalone {
        let lifetime = settings.cluster.trust.certificate_lifetime;
        let secret_files = SecretFiles::from_settings(&settings.storage);
        ClusterMembership::create_cluster_with(&paths.data_dir, &secret_files, &args.cluster_name, lifetime)?;
        SettingsFile::new(&paths.data_dir, &secret_files).start_new_cluster()?;
    }
    files.commit(&format!("{text}{}", configuration::CLUSTER_EXAMPLES))?;

    if args.json {
        let cluster = (!args.standalone).then_some(&args.cluster_name);
        output::json(&json!({"paths": paths, "cluster": cluster, "operator": email.as_str()}));
        return Ok(ExitCode::SUCCESS);
    }
    output::text(&format!(
        "Created {}, the encrypted data directory {} of the node {}, and the operator {}.\n\nNext steps:\n{}",
        paths.config.display(),
        paths.data_dir.display(),
        new_node.name,
        email.as_str(),
        steps_after_init(&new_node, &paths, topology),
    ));
    Ok(ExitCode::SUCCESS)
}

fn steps_after_init(node: &NewNode<'_>, paths: &NodePaths, topology: Topology) -> String {
    let url = &node.public_url;
    let start = node.next_steps(paths);
    let sandbox = format!(
        "  To try test cards without a Stripe account, keep this running: marquee gateway --node {url}\n"
    );
    if topology == Topology::Standalone {
        // Only a cluster stores the settings that the setup page changes.
        return format!(
            "  Add your payment gateway, mail server and seller details to {}.\n{start}  \
             Configure [cluster.archive], and download the recovery file at {url}/cluster/setup\n{sandbox}",
            paths.config.display(),
        );
    }
    format!("{start}  Sign in, and follow the steps at {url}/cluster/setup\n{sandbox}")
}

/// Only a box office needs a copy of its storage key, because no other node or archive has its offline sales.
fn key_copy_step(paths: &NodePaths) -> String {
    let key_file = paths.key_file.display();
    format!("  Keep a copy of {key_file} on another machine. The data cannot be read without it.\n")
}

pub(super) fn join(args: &JoinArgs) -> Result<ExitCode, CliError> {
    let token: JoinToken =
        args.token.parse().map_err(|error| CliError::usage(format!("--token: {error}")))?;
    let paths = args.node.paths()?;
    if paths.config.exists() && super::cluster::reenrollment::is_box_office(&paths.data_dir) {
        return super::cluster::bootstrap::join(
            &paths.config,
            (&args.address, &args.token),
            args.solo,
            args.json,
        );
    }
    let topology = if args.solo { Topology::BoxOffice } else { Topology::Member };
    paths.require_unused()?;
    let members = resolve_address(&args.address)?;
    let new_node = questions::complete_node(&args.node, args.json)?;
    let settings = parse_generated(&new_node.render(&paths, topology)?)?;

    let mut files = NewFiles::prepare(&paths)?;
    // This also shows that the configuration's directory is writable, before the token is spent.
    files.create_cluster_files_dir()?;
    let mut may_have_joined = false;
    let joined = build_runtime()?.block_on(try_members(&settings, &members, async |facts, member| {
        let result =
            join_protocol::join_with_settings(&settings, facts, member, &token, &paths.cluster_files).await;
        may_have_joined |= result.as_ref().is_err_and(join_protocol::JoinError::may_have_joined);
        Ok(result)
    }));
    if joined.is_err() && may_have_joined {
        files.keep_join_key();
    }
    let (membership, export) = joined?;

    let node = membership.node();
    let topology = if membership.is_confined() { Topology::BoxOffice } else { topology };
    let text = new_node.render(&paths, topology)?;
    let is_replicated = SettingsFile::exists(&paths.data_dir);
    let heading = if is_replicated { configuration::REPLICATED_NOTE } else { configuration::CLUSTER_HEADING };
    let text = format!("{text}{heading}{}", export.toml);
    files.write_cluster_files(&export.files).and_then(|()| files.commit(&text)).map_err(|error| {
        let words = error.words;
        CliError::new(format!("{words}; run `marquee cluster remove {node}`, then join with a new token"))
    })?;
    if is_replicated {
        // The directory is empty, so it does no harm if it stays.
        let _ = std::fs::remove_dir(&paths.cluster_files);
    }
    // A member with another version may have a setting that this version lacks.
    load_settings(&paths.config).map_err(|error| {
        CliError::new(format!("joined as {node}, but the configuration needs a correction: {}", error.words))
    })?;

    report_omissions(&export, &paths.cluster_files);
    let cluster = membership.cluster_name();
    let confined = membership.is_confined();
    if args.json {
        output::json(
            &json!({"paths": paths, "cluster": cluster, "node": node.to_string(), "confined": confined}),
        );
    } else {
        output::text(&format!(
            "Joined as {node} of the cluster {cluster:?}{}, and created {}.\n\nNext steps:\n{}{}",
            if confined { ", as a confined box office" } else { "" },
            paths.config.display(),
            if topology == Topology::BoxOffice { key_copy_step(&paths) } else { String::new() },
            new_node.next_steps(&paths),
        ));
        if confined && new_node.acme {
            let url = &new_node.public_url;
            output::line(&format!(
                "  For its certificate, point the public DNS record of {} at a full node, and run there: \
                 marquee cluster assign --to {node} --staff-url {url}",
                url.host()
            ));
        } else if confined {
            output::line(&format!(
                "  On a full node, assign its venue: marquee cluster assign VENUE --to {node} --staff-url {}",
                new_node.public_url
            ));
        }
    }
    Ok(ExitCode::SUCCESS)
}

fn parse_generated(text: &str) -> Result<Settings, CliError> {
    Settings::parse(text, "").map_err(|error| CliError::usage(format!("{}: {}", error.key, error.detail)))
}

fn report_omissions(export: &ClusterSettingsExport, directory: &Path) {
    for name in &export.missing {
        let file = directory.join(name);
        output::notice(&format!("The member could not send {}. Create it before the start.", file.display()));
    }
    // Full nodes make its gateway calls, send its messages and archive its group.
    for name in export
        .withheld
        .iter()
        .filter(|name| !["payments", "mail", "relay", "archive"].contains(&name.as_str()))
    {
        output::notice(&format!(
            "A box office does not receive [cluster.{name}]. Add it if this node needs it."
        ));
    }
}
