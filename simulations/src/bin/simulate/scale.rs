//! Measures change propagation time and network traffic in clusters of three to a thousand nodes.

use std::io::Write as _;
use std::path::PathBuf;

use anyhow::Context as _;
use clap::Args;
use marquee_replication::transport::TrafficKind;
use marquee_simulations::scale::cluster::{ScaleMeasurement, measure};
use marquee_simulations::scale::plot;

/// Simulate the production membership, gossip, feed and clock protocols on one thread and on virtual time, with
/// the latencies between forty cities. Raft heartbeats and QUIC connections are modeled. Print tables of
/// propagation times and of idle traffic, and optionally write plots.
#[derive(Debug, Args)]
pub(crate) struct Options {
    /// Cluster sizes to measure.
    #[arg(long, value_delimiter = ',', default_value = "10,100,1000", value_parser = clap::value_parser!(u64).range(2..=1_000))]
    nodes: Vec<u64>,
    /// Random seed.
    #[arg(long, default_value_t = 1)]
    seed: u64,
    /// Directory to write `scale-times.svg` and `scale-bytes.svg` to. By default, no plots are written.
    #[arg(long, value_name = "DIR")]
    plots: Option<PathBuf>,
}

pub(crate) fn run(options: &Options) -> anyhow::Result<()> {
    let mut out = std::io::stdout();
    let mut measured: Vec<ScaleMeasurement> = Vec::new();
    for nodes in &options.nodes {
        let notify = |what: &str| {
            let _written = writeln!(std::io::stderr(), "{nodes}: {what}");
        };
        measured.push(measure(*nodes, options.seed, notify)?);
    }
    writeln!(out, "{}", format_table(&measured))?;
    writeln!(out, "{}", format_traffic(&measured))?;
    if let Some(folder) = &options.plots {
        std::fs::create_dir_all(folder)?;
        for (name, svg) in [("times", plot::plot_times(&measured)), ("bytes", plot::plot_traffic(&measured))]
        {
            let file = folder.join(format!("scale-{name}.svg"));
            std::fs::write(&file, svg).with_context(|| file.display().to_string())?;
        }
    }
    Ok(())
}

/// Formats the idle traffic and connections of a node as a Markdown table, with one column per cluster size.
fn format_traffic(measured: &[ScaleMeasurement]) -> String {
    let row = |name: &str, decimals: usize, value: &dyn Fn(&ScaleMeasurement) -> f64| {
        let cells: Vec<String> = measured.iter().map(|at| format!("{:.decimals$}", value(at))).collect();
        format!("| {name} | {} |\n", cells.join(" | "))
    };
    let sent = |at: &ScaleMeasurement, kind: TrafficKind| at.rest.get(&kind).copied().unwrap_or_default();
    let total = |at: &ScaleMeasurement| {
        at.rest.values().sum::<f64>() + at.connections.handshake_bytes + at.connections.keep_alive_bytes
    };
    [
        row("Nodes", 0, &|at| at.nodes as f64),
        format!("|---|{}\n", "---|".repeat(measured.len())),
        row("Membership, B/s", 0, &|at| sent(at, TrafficKind::Membership)),
        row("Gossip, B/s", 0, &|at| sent(at, TrafficKind::Gossip)),
        row("Feed, B/s", 0, &|at| sent(at, TrafficKind::FeedBroadcast) + sent(at, TrafficKind::FeedPull)),
        row("Clock comparison, B/s", 0, &|at| sent(at, TrafficKind::Admin)),
        row("Raft heartbeats (modeled), B/s", 0, &|at| sent(at, TrafficKind::Consensus)),
        row("QUIC keep-alives (modeled), B/s", 0, &|at| at.connections.keep_alive_bytes),
        row("QUIC handshakes (modeled), B/s", 0, &|at| at.connections.handshake_bytes),
        row("Total sent per node, B/s", 0, &total),
        row("Connections per node (modeled), mean", 0, &|at| at.connections.mean),
        row("Connections per node (modeled), maximum", 0, &|at| at.connections.max as f64),
        row("New connections dialed per second (modeled)", 1, &|at| at.connections.dials_per_s),
    ]
    .concat()
}

/// Formats the propagation times as a Markdown table.
fn format_table(measured: &[ScaleMeasurement]) -> String {
    let mut table = String::from(
        "| nodes | change reaches 50 % | 99 % | all | slowest of 10 | failure suspected | down at 99 % | \
         gossip reaches all | cluster formed | membership B/s | gossip B/s | feed B/s | bytes per change |\n\
         |---|---|---|---|---|---|---|---|---|---|---|---|---|\n",
    );
    for at in measured {
        let rest = |kind: TrafficKind| at.rest.get(&kind).copied().unwrap_or_default();
        table.push_str(&format!(
            "| {} | {:.2} s | {:.2} s | {:.2} s | {:.2} s | {:.1} s | {:.1} s | {:.1} s | {:.1} s | {:.0} | {:.0} | {:.0} | {:.0} |\n",
            at.nodes,
            at.half_s,
            at.most_s,
            at.all_s,
            at.slowest_s,
            at.suspected_s,
            at.down_s,
            at.gossip_s,
            at.formed_s,
            rest(TrafficKind::Membership),
            rest(TrafficKind::Gossip),
            rest(TrafficKind::FeedBroadcast) + rest(TrafficKind::FeedPull),
            at.bytes_per_change,
        ));
    }
    table
}
