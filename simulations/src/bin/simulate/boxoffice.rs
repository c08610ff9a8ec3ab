//! Tests that a box office sells and scans while offline, and measures the resources it needs and how long it
//! takes to open and close.

use std::io::Write;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::ensure;
use clap::{Args, Subcommand, value_parser};
use marquee_simulations::fleet::Executable;
use marquee_simulations::fleet::office::{self, VenueLocation, partition, resources, switching};
use marquee_simulations::load::audit::Findings;

/// Run a box office and two regional nodes, each in its own network namespace. Requires root, iproute2 and
/// nftables.
///
/// At the end, every acknowledged sale is read back and the ledgers of all nodes are verified. The exit
/// status is 1 if a seat was sold twice, a sale was lost or a scan got the wrong result, and 2 if the run
/// could not finish. Timings and memory use are reported but do not affect the exit status.
#[derive(Debug, Args)]
pub(crate) struct Options {
    #[command(subcommand)]
    trial: BoxOfficeTest,
    /// Data directory for the nodes. Defaults to a temporary directory on disk that is removed afterward.
    #[arg(long, global = true, value_name = "DIR")]
    data: Option<PathBuf>,
    /// The `marquee` executable that the nodes run. Defaults to the copy of the node inside this program.
    #[arg(long, global = true, value_name = "FILE")]
    marquee: Option<PathBuf>,
    /// Print each report as one line of JSON.
    #[arg(long, global = true)]
    json: bool,
}

#[derive(Debug, Subcommand)]
enum BoxOfficeTest {
    /// Sell out a venue from both sides of a network partition, and scan at three gates, one of them offline.
    Cut {
        /// Where the venue is hosted. Each listed setup is run in turn.
        #[arg(long, value_delimiter = ',', default_value = "box-office,region")]
        venue_at: Vec<VenueLocation>,
        /// Number of single-seat sales. Half of them come from an allotment.
        #[arg(long, default_value_t = 2_000, value_parser = value_parser!(u32).range(50..=5_000))]
        sales: u32,
        /// Number of scans. Every tenth repeats a ticket that was already admitted.
        #[arg(long, default_value_t = 1_000)]
        scans: u32,
        /// Minimum duration of the partition, in seconds.
        #[arg(long, default_value_t = 60)]
        seconds: u16,
    },
    /// Sell and scan a whole venue at the box office, and measure check-ins, memory and restarts. If
    /// libfaketime is installed, also restart with a wrong clock.
    Machine {
        /// Number of seats in the venue.
        #[arg(long, default_value_t = 5_000, value_parser = value_parser!(u32).range(50..))]
        seats: u32,
        /// Scans per second, sent without waiting for earlier responses. One scanner is limited to 200.
        #[arg(long, default_value_t = 100, value_parser = value_parser!(u32).range(1..=200))]
        rate: u32,
    },
    /// Move a venue to the box office and back over a slow uplink, while a till sells at the box office.
    Switch {
        /// Number of till orders that the venue has before the first move.
        #[arg(long, default_value_t = 100_000)]
        orders: u32,
        /// The box office's uplink, in kbit/s. Both standby replicas share it.
        #[arg(long, default_value_t = 10_000, value_parser = value_parser!(u32).range(100..))]
        uplink_kbit: u32,
        /// Number of moves. A third one reopens the box office while it still deletes its old copy.
        #[arg(long, default_value_t = 2)]
        switches: u32,
    },
}

/// Runs the chosen test and returns whether all checks passed.
#[tokio::main(flavor = "current_thread")]
pub(crate) async fn run(options: Options) -> anyhow::Result<bool> {
    // Unlike /tmp, /var/tmp is conventionally on disk, and the measurements should include disk writes.
    let folder = tempfile::Builder::new().prefix("marquee-boxoffice-").tempdir_in("/var/tmp")?;
    let data = options.data.as_deref().unwrap_or(folder.path());
    std::fs::create_dir_all(data)?;
    let program = match options.marquee {
        Some(file) => Executable { file, before: Vec::new() },
        None => Executable::current()?,
    };
    let mut fleet = office::start(program, data).await?;
    ensure!(
        fleet.network().can_cut_links(),
        "simulating a network partition requires root, iproute2 and nftables"
    );
    let mut out = std::io::stdout();
    let mut is_right = true;
    match options.trial {
        BoxOfficeTest::Cut { venue_at, sales, scans, seconds } => {
            let sizes = partition::RunSize { sales, scans, cut: Duration::from_secs(seconds.into()) };
            for venue_at in venue_at {
                let report = partition::sell_during_partition(&fleet, venue_at, sizes).await?;
                is_right &= report.is_correct();
                match options.json {
                    true => writeln!(out, "{}", serde_json::to_string(&report)?)?,
                    false => write_partition_report(&report, scans, &mut out)?,
                }
            }
        }
        BoxOfficeTest::Machine { seats, rate } => {
            let report = resources::measure(&mut fleet, seats, rate).await?;
            is_right = report.findings.is_clean();
            match options.json {
                true => writeln!(out, "{}", serde_json::to_string(&report)?)?,
                false => write_resource_report(&report, rate, &mut out)?,
            }
        }
        BoxOfficeTest::Switch { orders, uplink_kbit, switches } => {
            let report = switching::measure(&fleet, orders, uplink_kbit, switches).await?;
            is_right = report.findings.is_clean();
            if options.json {
                writeln!(out, "{}", serde_json::to_string(&report)?)?;
            } else {
                write_switching_report(&report, &mut out)?;
            }
        }
    }
    office::verify(fleet).await?;
    if !options.json {
        writeln!(out, "all ledgers verified")?;
    }
    Ok(is_right)
}

fn write_partition_report(
    report: &partition::Report,
    scans: u32,
    out: &mut impl Write,
) -> std::io::Result<()> {
    let partition::Report { cut_seconds, sold_by_venue, sold_by_branch, reported_late, misjudged, .. } =
        report;
    let arrangement = match report.venue_at {
        VenueLocation::BoxOffice => "venue at the box office, branch in a region",
        VenueLocation::Region => "venue in a region, branch at the box office",
    };
    writeln!(out, "{arrangement}; partitioned for {cut_seconds:.1} s")?;
    writeln!(out, "{sold_by_venue} sold by the venue, {sold_by_branch} by the branch")?;
    write!(out, "{scans} scans, {reported_late} uploaded late, {misjudged} with a wrong result; ")?;
    writeln!(
        out,
        "{} of {} deliberate duplicates detected",
        report.duplicates_listed, report.duplicates_planted
    )?;
    match report.visible_seconds {
        Some(seconds) => writeln!(out, "visible on all nodes {seconds:.2} s after reconnecting")?,
        None => writeln!(out, "NOT visible on all nodes after reconnecting")?,
    }
    write_findings(&report.findings, report.double as u64, out)
}

fn write_resource_report(report: &resources::Report, rate: u32, out: &mut impl Write) -> std::io::Result<()> {
    let [median, p99, worst] = report.check_in_ms;
    let scans = report.scans;
    writeln!(out, "{scans} check-ins at {rate}/s: p50 {median:.1} ms, p99 {p99:.1} ms, max {worst:.1} ms")?;
    let [joined, signed_in] = report.resident_mb_before;
    let peak = report.resident_mb_max;
    writeln!(
        out,
        "peak resident memory {peak:.0} MB ({joined:.0} after joining, {signed_in:.0} after sign-in)\n"
    )?;
    writeln!(out, "restart after          first response   first sale  clock skew")?;
    for resources::RestartResult { after, answer_ms, sale_ms, ahead_minutes } in &report.restarts {
        writeln!(out, "{after:24} {answer_ms:>9} ms {sale_ms:>9} ms {ahead_minutes:>+7} min")?;
    }
    write_findings(&report.findings, 0, out)
}

fn write_switching_report(report: &switching::Report, out: &mut impl Write) -> std::io::Result<()> {
    writeln!(out, "switch    duration     frozen  slowest sale  sales")?;
    for switching::Switch { is_opening, seconds, frozen_ms, slowest_sale_ms, sales, .. } in &report.switches {
        let name = if *is_opening { "opening" } else { "closing" };
        writeln!(out, "{name} {seconds:>8.1} s {frozen_ms:>7} ms {slowest_sale_ms:>10} ms {sales:>6}")?;
    }
    write_findings(&report.findings, 0, out)
}

fn write_findings(findings: &Findings, acknowledged_twice: u64, out: &mut impl Write) -> std::io::Result<()> {
    let Findings { double_booked, lost, unclaimed, examples } = findings;
    writeln!(
        out,
        "sold twice {}, lost {lost}, booked without a buyer {unclaimed}",
        acknowledged_twice.max(*double_booked)
    )?;
    examples.iter().try_for_each(|words| writeln!(out, "  {words}"))?;
    writeln!(out)
}
