//! `marquee cluster scale`: runs the operator's program whenever a region needs another number of edge nodes.
//!
//! The command adds no delay of its own, because `cluster.planning.peak_hold` already keeps the number from flapping.

use std::io;
use std::process::{ExitCode, Stdio};
use std::time::Duration;

use clap::{Args, value_parser};
use marquee_api::operations::onsale_plan::OnSalePlanBody;
use marquee_http::routes;
use marquee_retry::Backoff;
use serde::Serialize;
use tokio::process::{Child, Command};
use tokio_util::sync::CancellationToken;

use super::client::OperatorClient;
use super::{ConnectionArgs, with_client};
use crate::cli::{CliError, output, serve, signals};

const COUNT_PLACEHOLDER: &str = "{count}";
const RETRY_BACKOFF: Backoff = Backoff::exponential(Duration::from_secs(1), Duration::from_secs(60));

#[derive(Debug, Args)]
pub(in crate::cli) struct ScaleArgs {
    /// Region name.
    region: String,
    /// The most edge nodes to ask for. Visitors can inflate the demand, so this limits the cost.
    #[arg(long, value_name = "COUNT")]
    max: u32,
    /// Seconds between checks of the demand.
    #[arg(long, value_name = "SECONDS", default_value_t = 15, value_parser = value_parser!(u64).range(1..=3_600))]
    interval: u64,
    /// Seconds after which a run is killed and counts as failed.
    #[arg(long, value_name = "SECONDS", default_value_t = 300, value_parser = value_parser!(u64).range(1..=86_400))]
    timeout: u64,
    /// Stop when standard input closes, which means that the parent process has exited.
    #[arg(long, hide = true)]
    stop_with_input: bool,
    #[command(flatten)]
    connection: ConnectionArgs,
    /// The program and its arguments, which no shell interprets. The number of edge nodes replaces {count}, or else
    /// becomes the last argument.
    #[arg(last = true, required = true, value_name = "PROGRAM")]
    program: Vec<String>,
}

/// One run of the program, as `--json` prints it.
#[derive(Serialize)]
struct RunReport<'a> {
    region: &'a str,
    /// The edge nodes that the region needs, which can exceed the maximum.
    needed: u64,
    /// The number that the program got.
    count: u64,
    /// `None` if the run succeeded.
    error: Option<String>,
}

pub(super) fn run(arguments: &ScaleArgs) -> Result<ExitCode, CliError> {
    with_client(&arguments.connection, async |client| {
        // Wrong credentials or an unknown region end the command only here.
        let needed = fetch_needed(client, &arguments.region).await?;
        let stopping = CancellationToken::new();
        if arguments.stop_with_input {
            serve::stop_at_end_of_input(stopping.clone());
        }
        let signal = signals::shutdown_signal()?;
        let stop = stopping.clone();
        tokio::spawn(async move {
            signal.await;
            stop.cancel();
        });
        follow_demand(client, arguments, needed, &stopping).await
    })
}

/// Runs until `stopping` is cancelled, but never interrupts the program.
async fn follow_demand(
    client: &mut OperatorClient,
    arguments: &ScaleArgs,
    mut needed: u64,
    stopping: &CancellationToken,
) -> Result<ExitCode, CliError> {
    // A failed run may have changed anything, so it resets this.
    let mut applied = None;
    let mut retries = RETRY_BACKOFF.delays();
    let mut is_first_run = true;
    let mut is_reachable = true;
    loop {
        let count = needed.min(arguments.max.into());
        let mut delay = Duration::from_secs(arguments.interval);
        if applied != Some(count) {
            let error = match spawn_program(&arguments.program, count) {
                Ok(child) => wait_for_success(child, arguments.timeout).await.err(),
                Err(error) if is_first_run => {
                    return Err(CliError::usage(format!("cannot run {:?}: {error}", arguments.program[0])));
                }
                Err(error) => Some(error),
            };
            is_first_run = false;
            applied = error.is_none().then_some(count);
            if applied.is_some() {
                retries.reset();
            } else {
                delay = retries.advance();
            }
            let error = error.map(|error| error.to_string());
            RunReport { region: &arguments.region, needed, count, error }.print(arguments, delay);
        }
        let check = async {
            tokio::time::sleep(delay).await;
            refetch_needed(client, arguments).await
        };
        let Some(result) = stopping.run_until_cancelled(check).await else { return Ok(ExitCode::SUCCESS) };
        match &result {
            Ok(_needed) if !is_reachable => output::notice("The demand is available again."),
            Err(error) if is_reachable => output::error(&format!(
                "failed to read the demand, so the number of edge nodes stays at {count}; will retry: {}",
                error.words
            )),
            Ok(_) | Err(_) => {}
        }
        is_reachable = result.is_ok();
        needed = result.unwrap_or(needed);
    }
}

/// Returns the number of edge nodes that a region needs in addition to its full nodes.
async fn fetch_needed(client: &mut OperatorClient, region: &str) -> Result<u64, CliError> {
    let plan: OnSalePlanBody = client.request_json("GET", routes::ON_SALE_PLAN.path, None).await?;
    let Some(wanted) = plan.nodes_wanted.get(region) else {
        let regions = plan.nodes_wanted.into_keys().collect::<Vec<_>>().join(", ");
        return Err(CliError::usage(format!(
            "the region {region:?} has no full node; choose one of {regions}"
        )));
    };
    let status = client.fetch_status(0).await?;
    let full_nodes =
        status.nodes.iter().filter(|node| node.region == region && !status.is_box_office(&node.id));
    Ok(wanted.saturating_sub(full_nodes.count() as u64))
}

/// Like [`fetch_needed`], and replaces the access token of `--config`, which expires after an hour.
async fn refetch_needed(client: &mut OperatorClient, arguments: &ScaleArgs) -> Result<u64, CliError> {
    let result = fetch_needed(client, &arguments.region).await;
    if result.is_ok() || arguments.connection.config.is_none() {
        return result;
    }
    *client = OperatorClient::new(&arguments.connection)?;
    fetch_needed(client, &arguments.region).await
}

fn spawn_program(words: &[String], count: u64) -> io::Result<Child> {
    let count = count.to_string();
    let mut command = Command::new(&words[0]);
    command.args(words[1..].iter().map(|word| word.replace(COUNT_PLACEHOLDER, &count)));
    if !words[1..].iter().any(|word| word.contains(COUNT_PLACEHOLDER)) {
        command.arg(count);
    }
    command.env_remove("MARQUEE_PASSWORD").env_remove("MARQUEE_ACCESS_TOKEN");
    // Standard output is reserved for the reports.
    command.stdin(Stdio::null()).stdout(io::stderr()).spawn()
}

async fn wait_for_success(mut child: Child, timeout_seconds: u64) -> io::Result<()> {
    let Ok(status) = tokio::time::timeout(Duration::from_secs(timeout_seconds), child.wait()).await else {
        child.kill().await?;
        return Err(io::Error::other(format!("killed after {timeout_seconds} s")));
    };
    let status = status?;
    if status.success() { Ok(()) } else { Err(io::Error::other(status.to_string())) }
}

impl RunReport<'_> {
    fn print(&self, arguments: &ScaleArgs, retry_delay: Duration) {
        let Self { region, needed, count, error } = self;
        if arguments.connection.json {
            output::json(self);
        } else if let Some(error) = error {
            output::error(&format!(
                "failed to set the edge nodes of {region} to {count}: {}: {error}; will retry in {} s",
                arguments.program[0],
                retry_delay.as_secs()
            ));
        } else if needed > count {
            output::line(&format!(
                "Set the edge nodes of {region} to {count}, the maximum. It needs {needed}."
            ));
        } else {
            output::line(&format!("Set the edge nodes of {region} to {count}."));
        }
    }
}
