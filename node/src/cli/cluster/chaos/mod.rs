//! `marquee cluster drill chaos`: measures availability under faults, on a throwaway cluster.
//!
//! The drill starts three [nodes](node) as child processes and puts a show on sale ([`cluster`]). While the
//! [`workload`] reads and buys, it injects one [fault](faults) per interval. At the end it [audits](audit) every
//! order and prints a [`report`].
//!
//! The nodes are set up only through their command line and their API, so they can run another release. They know
//! no URL but those of each other and of the drill's own gateway and mail server.

mod api;
mod audit;
mod cluster;
mod faults;
mod host;
mod node;
mod proxy;
mod report;
mod workload;

use std::fs::DirBuilder;
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Duration;

use clap::Args;
use marquee_config::Settings;
use marquee_ledger::plural::counted;
use marquee_state::keys::random_bytes;
use tokio::time::{Instant, sleep_until};

use self::cluster::Cluster;
use self::faults::{FaultKind, InjectedFault};
use self::report::{DrillReport, RunReport};
use self::workload::Workload;
use crate::cli::{CliError, build_runtime, output, signals};

/// Time under load before the first fault.
const WARM_UP: Duration = Duration::from_secs(2);
/// A fault lasts for a quarter of the interval, but no longer than this.
const FAULT_DURATION_MAX: Duration = Duration::from_secs(5);

/// Options of the chaos drill.
#[derive(Debug, Args)]
pub(in crate::cli) struct ChaosArgs {
    /// Time during which faults are injected, up to 4 hours.
    #[arg(long, default_value_t = 120, value_name = "SECONDS", value_parser = clap::value_parser!(u64).range(1..=14_400))]
    duration: u64,
    /// Time from one fault to the next. It is extended until the cluster has recovered.
    #[arg(long, default_value_t = 20, value_name = "SECONDS", value_parser = clap::value_parser!(u64).range(1..=14_400))]
    interval: u64,
    /// Seed that determines the order of the faults and their targets. Default: random.
    #[arg(long)]
    seed: Option<u64>,
    /// Kinds of fault, separated by commas.
    #[arg(
        long,
        value_name = "KIND",
        value_delimiter = ',',
        default_value = "kill,pause,restart,gateway,mail"
    )]
    faults: Vec<FaultKind>,
    /// The `marquee` binary that the nodes run. Default: this one.
    #[arg(long, value_name = "FILE")]
    binary: Option<PathBuf>,
    /// Start the nodes with this older binary, and upgrade one node in each of the first three intervals.
    #[arg(long, value_name = "FILE", conflicts_with = "compare")]
    upgrade_from: Option<PathBuf>,
    /// First run the same faults on nodes of this binary, and compare the cost of losing a leader.
    #[arg(long, value_name = "FILE")]
    compare: Option<PathBuf>,
    /// A setting in `limits` or `cluster.replication` for all nodes, as a line of TOML. Can be repeated.
    #[arg(long = "set", value_name = "KEY=VALUE", value_parser = parse_setting)]
    settings: Vec<String>,
    /// A directory with room for the nodes' data. Default: the system's temporary directory.
    #[arg(long, value_name = "DIR")]
    temp_dir: Option<PathBuf>,
    /// Print the report as JSON.
    #[arg(long)]
    json: bool,
}

/// Accepts only the tables that cannot point a node at another server, port or directory.
fn parse_setting(line: &str) -> Result<String, String> {
    let is_allowed = ["limits.", "cluster.replication."].iter().any(|table| line.starts_with(table));
    if !is_allowed || line.contains(['\n', '\r']) {
        return Err("write one setting that begins with `limits.` or `cluster.replication.`".to_owned());
    }
    let settings = Settings::parse(line, "--set").map_err(|error| error.to_string())?;
    if settings.cluster.replication.replicas != 3 {
        return Err("the drill needs three replicas".to_owned());
    }
    Ok(line.to_owned())
}

/// The binaries of one run.
struct Binaries {
    /// The binary that the nodes start with.
    initial: PathBuf,
    /// The binary that replaces it during the run.
    upgrade: Option<PathBuf>,
}

pub(super) fn run(arguments: &ChaosArgs) -> Result<ExitCode, CliError> {
    let binary = find_binary(&arguments.binary.clone().map_or_else(std::env::current_exe, Ok)?)?;
    let binaries = match arguments.upgrade_from.as_deref().map(find_binary).transpose()? {
        Some(initial) => Binaries { initial, upgrade: Some(binary) },
        None => Binaries { initial: binary, upgrade: None },
    };
    let baseline = arguments.compare.as_deref().map(find_binary).transpose()?;
    host::prepare(&arguments.faults)?;
    let seed = arguments.seed.unwrap_or_else(|| u32::from_be_bytes(random_bytes()).into());
    let both_runs = Box::pin(async {
        let baseline = match baseline {
            Some(initial) => Some(run_once(arguments, &Binaries { initial, upgrade: None }, seed).await?),
            None => None,
        };
        let run = run_once(arguments, &binaries, seed).await?;
        Ok::<_, CliError>(DrillReport { seed, run, baseline })
    });
    let report = build_runtime()?.block_on(async {
        let interrupted = signals::shutdown_signal()?;
        // Dropping a run kills its nodes and deletes their data.
        tokio::select! {
            report = both_runs => report,
            () = interrupted => Err(CliError::new("interrupted; the drill's nodes and data are removed")),
        }
    })?;
    if arguments.json {
        output::json(&report);
    } else {
        output::text(&report.render());
    }
    Ok(if report.run.passed { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

fn find_binary(path: &Path) -> Result<PathBuf, CliError> {
    let found = path.canonicalize().ok().filter(|path| path.is_file());
    found.ok_or_else(|| {
        CliError::usage(format!("{} is not a file; specify a `marquee` binary", path.display()))
    })
}

async fn run_once(arguments: &ChaosArgs, binaries: &Binaries, seed: u64) -> Result<RunReport, CliError> {
    let mut directory = WorkDirectory::create(arguments.temp_dir.as_deref())?;
    output::notice(&format!("Starting three nodes of {} (seed {seed}).", binaries.initial.display()));
    let mut cluster = Box::pin(Cluster::start(arguments, &binaries.initial, &directory.path)).await?;
    let show = Box::pin(cluster.create_show(workload::seats_needed(arguments.duration))).await?;
    let terms_before = cluster.wait_until_settled().await?.terms;
    let workload = Workload::start(&cluster, show);

    let mut faults = Vec::new();
    let mut failures = Vec::new();
    let injected = Box::pin(inject_faults(arguments, binaries, seed, &mut cluster, &mut faults)).await;
    failures.extend(injected.err().map(|error| format!("the drill ended early: {}", error.words)));
    let elections = cluster.fetch_status().await.ok().map(|status| status.terms.saturating_sub(terms_before));
    let record = workload.stop().await;

    output::notice(&format!("Auditing {}.", counted(record.orders.len(), "order", "orders")));
    let audit = Box::pin(audit::audit(&mut cluster, &record.orders, &mut failures)).await;
    let binary = binaries.upgrade.as_ref().unwrap_or(&binaries.initial);
    let mut report = RunReport::new(binary, &faults, &record, audit, elections, failures);
    if !report.passed {
        directory.is_kept = true;
        report.directory = Some(directory.path.display().to_string());
    }
    Ok(report)
}

/// Injects faults until the drill's duration is over. Fails if the cluster does not recover from one.
async fn inject_faults(
    arguments: &ChaosArgs,
    binaries: &Binaries,
    seed: u64,
    cluster: &mut Cluster,
    injected: &mut Vec<InjectedFault>,
) -> Result<(), CliError> {
    let interval = Duration::from_secs(arguments.interval);
    let fault_duration = (interval / 4).min(FAULT_DURATION_MAX);
    let start = Instant::now() + WARM_UP;
    let end = start + Duration::from_secs(arguments.duration);
    let count = arguments.duration.div_ceil(arguments.interval);
    let mut next = start;
    for planned in faults::plan(seed, &arguments.faults, binaries.upgrade.as_deref(), count) {
        // An upgrade is completed even if time is up.
        if next >= end && !planned.is_upgrade() {
            break;
        }
        sleep_until(next).await;
        let leader = cluster.wait_until_settled().await?.leader;
        let fault = planned.begin(leader, start);
        output::notice(&format!("{:>6.0} s  {} {}", fault.at_seconds, fault.name, fault.target()));
        next = fault.began + interval;
        injected.push(fault);
        planned.inject(cluster, leader, fault_duration).await?;
        cluster.wait_until_settled().await?;
        next = next.max(Instant::now());
    }
    sleep_until(next.min(end)).await;
    Ok(())
}

/// The directory for one run's configurations, data and logs. It is deleted on drop, unless it is kept.
struct WorkDirectory {
    path: PathBuf,
    is_kept: bool,
}

impl WorkDirectory {
    fn create(parent: Option<&Path>) -> Result<Self, CliError> {
        let parent = parent.map_or_else(std::env::temp_dir, Path::to_path_buf);
        let name = format!("marquee-chaos-{:08x}", u32::from_be_bytes(random_bytes()));
        let path = std::path::absolute(parent)?.join(name);
        DirBuilder::new().mode(0o700).create(&path).map_err(|error| {
            CliError::usage(format!("cannot create {}: {error}; choose another --temp-dir", path.display()))
        })?;
        Ok(Self { path, is_kept: false })
    }
}

impl Drop for WorkDirectory {
    fn drop(&mut self) {
        if !self.is_kept
            && let Err(error) = std::fs::remove_dir_all(&self.path)
        {
            output::notice(&format!("Failed to delete {}: {error}", self.path.display()));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn extra_settings_cannot_name_other_servers() {
        assert!(parse_setting("cluster.replication.election_timeout=\"1s\"").is_ok());
        for line in [
            "cluster.payments.url = \"http://127.0.0.1:1\"",
            "limits.load_shedding = false\ndns.zone = \"tickets.example\"",
            "cluster.replication.election_timeout = \"1ms\"",
            "cluster.replication.replicas = 1",
            "limits.no_such_setting = 1",
        ] {
            assert!(parse_setting(line).is_err(), "{line}");
        }
    }
}
