//! Compares the replicated commit rate of three Marquee replicas with that of three etcd members.

use std::io::Write as _;
use std::path::Path;
use std::time::Duration;

use clap::Args;
use marquee_simulations::consensus::Workload;
use marquee_simulations::consensus::etcd::{self, EtcdCluster};
use marquee_simulations::consensus::measure::Measurement;
use marquee_simulations::consensus::member::{self, BenchCluster};
use serde::Serialize;

use crate::print_to_stderr;

/// Benchmarks three replicas in separate processes, and etcd for comparison if it is installed (Debian
/// package `etcd-server`).
///
/// The exit status is 1 unless every replica stores exactly the commands that were acknowledged.
#[derive(Debug, Args)]
pub(crate) struct Options {
    /// Numbers of concurrent callers to measure with.
    #[arg(long, value_delimiter = ',', default_value = "1,64,1024")]
    callers: Vec<usize>,
    /// Duration of each measurement, in seconds.
    #[arg(long, default_value_t = 8)]
    seconds: u64,
    /// Workloads to run on the Marquee replicas.
    #[arg(long, value_delimiter = ',', default_value = "record,hold")]
    work: Vec<Workload>,
    /// Stadiums of 50,000 seats to put on sale. Each hold takes one seat.
    #[arg(long, default_value_t = member::DEFAULT_STADIUM_COUNT)]
    stadiums: u64,
    /// Print the results as JSON.
    #[arg(long)]
    json: bool,
}

#[derive(Debug, Serialize)]
struct ResultRow {
    what: String,
    #[serde(flatten)]
    measured: Measurement,
}

pub(crate) fn run(options: &Options) -> anyhow::Result<()> {
    let folder = tempfile::Builder::new().prefix("marquee-consensus-").tempdir_in("/var/tmp")?;
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build()?;
    let rows = runtime.block_on(measure_all(options, folder.path()))?;
    let mut out = std::io::stdout().lock();
    if options.json {
        writeln!(out, "{}", serde_json::to_string(&rows)?)?;
        return Ok(());
    }
    writeln!(
        out,
        "{:40} {:>8} {:>12} {:>10} {:>10}",
        "three members", "callers", "per second", "p50 ms", "p99 ms"
    )?;
    for ResultRow { what, measured } in rows {
        let Measurement { callers, per_second, p50_us, p99_us } = measured;
        let p50 = p50_us as f64 / 1000.0;
        let p99 = p99_us as f64 / 1000.0;
        writeln!(out, "{what:40} {callers:>8} {per_second:>12.0} {p50:>10.2} {p99:>10.2}")?;
    }
    Ok(())
}

async fn measure_all(options: &Options, folder: &Path) -> anyhow::Result<Vec<ResultRow>> {
    let lasts = Duration::from_secs(options.seconds);
    let mut rows = Vec::new();
    let mut add = |what: &str, measured: Measurement| {
        print_to_stderr(&format!("{what}, {} callers: {:.0}/s", measured.callers, measured.per_second));
        rows.push(ResultRow { what: what.to_owned(), measured });
    };
    match etcd::version() {
        Some(version) => {
            let folder = folder.join("etcd");
            std::fs::create_dir_all(&folder)?;
            let etcd = EtcdCluster::start(&folder).await?;
            for callers in &options.callers {
                add(&format!("etcd {version}: puts over gRPC"), etcd.measure(*callers, lasts).await?);
            }
        }
        None => print_to_stderr("etcd is not installed (Debian package etcd-server); measuring Marquee only"),
    }
    for work in &options.work {
        let name = format!("{work:?}").to_lowercase();
        let folder = folder.join(&name);
        let mut three = BenchCluster::start_with(&folder, *work, options.stadiums)?;
        for callers in &options.callers {
            add(&format!("marquee: {name}s, over QUIC"), three.measure_over_quic(*callers, lasts).await?);
            let inside = tokio::task::block_in_place(|| three.measure_in_leader(*callers, lasts))?;
            add(&format!("marquee: {name}s, callers in the leader"), inside);
        }
        let stored = tokio::task::block_in_place(|| three.audit())?;
        print_to_stderr(&format!("audit passed: {stored} {name}s on each replica"));
        three.stop()?;
    }
    Ok(rows)
}
