//! The setup of the three-node demo. The first start creates the cluster, joins two nodes, loads the catalog and
//! moves the cinema to its box office. Later starts bring the sample data up to date.
//!
//! Each step opens its nodes in a child process. A closed node releases its cluster port only when its last
//! background task has ended, but a process that has exited holds no port and no file lock.

use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode};
use std::time::Duration;

use clap::ValueEnum;
use futures_util::future::try_join_all;
use marquee_cluster::membership::identity::ClusterMembership;
use marquee_cluster::membership::join_protocol;
use marquee_config::Settings;
use marquee_launcher::Process;
use marquee_replication::trust::JoinToken;
use marquee_server::node::Node;
use marquee_state::directory;
use marquee_state::secret_files::SecretFiles;
use tokio::time::Instant;

use super::three_nodes::{FULL_NODES, POLL_INTERVAL, config_files};
use super::{DemoArguments, add_sample_data, box_office, create_demo_accounts, warn_if_incomplete};
use crate::cli::cluster::bootstrap::describe_joining_node;
use crate::cli::{CliError, build_runtime, load_settings, logging};

/// Timeout for the nodes to form a cluster, and for each import.
const READY_TIMEOUT: Duration = Duration::from_secs(180);
/// Shorter, because the organizer's edits can make a refresh fail permanently.
const REFRESH_TIMEOUT: Duration = Duration::from_secs(20);

#[derive(Debug, Clone, Copy, ValueEnum)]
pub(in crate::cli) enum SetupStep {
    History,
    Cluster,
    Refresh,
}

/// Returns whether the demo has a box office, or gets one from this start.
pub(super) fn has_box_office(arguments: &DemoArguments) -> bool {
    let is_first_start = !marker_file(&arguments.data).exists();
    box_office::config_file(&arguments.data).exists() || (is_first_start && !arguments.empty)
}

fn marker_file(data: &Path) -> PathBuf {
    config_files(data)[0].with_file_name("demo-is-set-up")
}

/// Sets up the nodes whose configuration files are in the data directory, skipping what is already done.
pub(super) async fn set_up(arguments: &DemoArguments) -> Result<(), CliError> {
    let marker = marker_file(&arguments.data);
    if marker.exists() {
        if !arguments.empty || has_box_office(arguments) {
            warn_if_incomplete(spawn_step("refresh", arguments).await);
        }
        return Ok(());
    }
    if !arguments.empty && !arguments.no_history {
        spawn_step("history", arguments).await?;
    }
    spawn_step("cluster", arguments).await?;
    Ok(std::fs::write(marker, "")?)
}

async fn spawn_step(step: &str, arguments: &DemoArguments) -> Result<(), CliError> {
    let mut command = Command::new(std::env::current_exe()?);
    command.args(["demo", "--setup-step", step, "--data"]).arg(&arguments.data);
    command.args(arguments.no_history.then_some("--no-history"));
    let mut child =
        Process::spawn("the demo's setup", command.args(arguments.empty.then_some("--empty")), None)?;
    // The step has its own timeouts.
    while child.exit_status()?.is_none() {
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    child.wait_for_success().await?;
    Ok(())
}

pub(super) fn run_step(step: SetupStep, arguments: &DemoArguments) -> Result<ExitCode, CliError> {
    std::thread::spawn(|| {
        // Standard input closes if the demo is killed.
        _ = std::io::copy(&mut std::io::stdin(), &mut std::io::sink());
        std::process::exit(1);
    });
    let mut files = config_files(&arguments.data).to_vec();
    files.extend(Some(box_office::config_file(&arguments.data)).filter(|file| file.exists()));
    let mut settings = files.iter().map(|file| load_settings(file)).collect::<Result<Vec<_>, _>>()?;
    // The import keeps the machine busy, which would cause elections with the shorter timeouts.
    settings.iter_mut().for_each(|settings| settings.cluster.replication.wan = true);
    let first = &settings[0];
    logging::start(&first.logging)?;
    if !is_member(first)? {
        let files = SecretFiles::from_settings(&first.storage);
        let lifetime = first.cluster.trust.certificate_lifetime;
        ClusterMembership::create_cluster_with(&first.storage.data_dir, &files, "demo", lifetime)?;
    }
    build_runtime()?.block_on(async {
        match step {
            SetupStep::History => super::history::create(first, first.http.listen.socket_addr()).await,
            SetupStep::Cluster => form_cluster(&settings, arguments).await,
            SetupStep::Refresh => refresh(&settings, arguments).await,
        }
    })?;
    Ok(ExitCode::SUCCESS)
}

fn is_member(settings: &Settings) -> Result<bool, CliError> {
    let files = SecretFiles::from_settings(&settings.storage);
    Ok(ClusterMembership::read_with(&settings.storage.data_dir, &files)?.is_some())
}

async fn form_cluster(settings: &[Settings], arguments: &DemoArguments) -> Result<(), CliError> {
    let open = |settings: &Settings| Node::open(settings.clone(), settings.http.listen.socket_addr());
    let mut nodes = vec![open(&settings[0]).await?];
    wait_until(&nodes, |node| !node.app().replica.context().views.current().nodes().is_empty()).await?;
    for joining in &settings[1..] {
        Box::pin(join_cluster(&nodes[0], joining)).await?;
    }
    for joining in &settings[1..] {
        nodes.push(open(joining).await?);
    }
    // Wait for three voters, so that all later writes are replicated to every node.
    wait_until(&nodes[..FULL_NODES], |node| node.app().replica.group().members().voters.len() == FULL_NODES)
        .await?;
    retry(READY_TIMEOUT, async || create_demo_accounts(&nodes[0]).await).await?;
    retry(READY_TIMEOUT, async || add_sample_data(&nodes[0], arguments).await).await?;
    if let Some(office) = nodes.get(FULL_NODES).filter(|_office| !arguments.empty) {
        retry(READY_TIMEOUT, async || box_office::assign_cinema(&nodes[0], office).await).await?;
        wait_until(&nodes, box_office::has_cinema_moved).await?;
    }
    for node in nodes {
        node.close().await?;
    }
    Ok(())
}

async fn refresh(settings: &[Settings], arguments: &DemoArguments) -> Result<(), CliError> {
    let open =
        |settings: &Settings| Box::pin(Node::open(settings.clone(), settings.http.listen.socket_addr()));
    let nodes = try_join_all(settings.iter().map(open)).await?;
    let refreshed = retry(REFRESH_TIMEOUT, async || {
        if let Some(office) = nodes.get(FULL_NODES) {
            box_office::update_staff_url(&nodes[0], office).await?;
        }
        add_sample_data(&nodes[0], arguments).await
    })
    .await;
    try_join_all(nodes.into_iter().map(Node::close)).await?;
    refreshed
}

/// Retries a resumable operation until it succeeds or times out. On a busy machine, a group may briefly lose
/// its leader.
async fn retry(timeout: Duration, todo: impl AsyncFn() -> Result<(), CliError>) -> Result<(), CliError> {
    let deadline = Instant::now() + timeout;
    loop {
        match todo().await {
            Err(_not_yet) if Instant::now() < deadline => tokio::time::sleep(POLL_INTERVAL).await,
            done => return done,
        }
    }
}

async fn join_cluster(member: &Node, settings: &Settings) -> Result<(), CliError> {
    if is_member(settings)? {
        return Ok(());
    }
    let Some(net) = member.net() else { return Err(CliError::new("the first node has no cluster network")) };
    let replica = &member.app().replica;
    let token = JoinToken::generate(net.belonging.identity().fingerprint())?;
    let expires_ms = replica.now_ms() + 60_000;
    let hash = token.secret_hash();
    let issue = if settings.node.name.to_string() == box_office::NAME {
        directory::Command::IssueOfficeToken { hash, expires_ms }
    } else {
        directory::Command::IssueToken { hash, expires_ms }
    };
    replica.submit_directory(None, issue).await??;
    let facts = describe_joining_node(settings, net.address)?;
    join_protocol::join(settings, facts, net.address, &token).await?;
    Ok(())
}

/// Waits until a condition holds on all nodes.
async fn wait_until(nodes: &[Node], holds: impl Fn(&Node) -> bool) -> Result<(), CliError> {
    let all = async {
        while !nodes.iter().all(&holds) {
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    };
    tokio::time::timeout(READY_TIMEOUT, all)
        .await
        .map_err(|_elapsed| CliError::new("timed out waiting for the nodes to form a cluster"))
}
