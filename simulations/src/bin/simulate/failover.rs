//! Measures how long sales are interrupted when a leader crashes, hangs or is partitioned, and checks that no
//! acknowledged sale is lost.

use std::io::Write as _;
use std::path::PathBuf;

use clap::Args;
use marquee_simulations::fleet::Executable;
use marquee_simulations::fleet::failover::{FailoverReport, Fault, SaleOptions};
use marquee_simulations::load::audit::Findings;

use crate::print_to_stderr;

/// Kill, pause and partition leaders during a sale, then verify every order.
///
/// Three nodes run as separate processes, each in its own network namespace if possible (requires root,
/// iproute2 and nftables). Buyers purchase single seats through the two followers. The report gives the time
/// from each fault to the first hold and to the first complete purchase (hold, order, payment, ticket)
/// started after it. At the end, every acknowledged order is read back and the ledgers of all three nodes are
/// verified. The exit status is 1 if a seat was sold twice, an acknowledged sale was lost, or a buyer was
/// rejected.
#[derive(Debug, Args)]
pub(crate) struct Options {
    /// Kinds of faults to inject.
    #[arg(long, value_delimiter = ',', default_value = "kill,pause,cut,deaf")]
    faults: Vec<Fault>,
    /// Number of times to kill the leader.
    #[arg(long, default_value_t = 20)]
    rounds: u32,
    /// Number of times to inject each of the other faults.
    #[arg(long, default_value_t = 3)]
    others: u32,
    /// Number of buyers at each of the two followers.
    #[arg(long, default_value_t = 8)]
    buyers: usize,
    #[command(flatten)]
    sale: SaleOptions,
    /// Data directory for the nodes. Defaults to a temporary directory on disk that is removed afterward.
    #[arg(long, value_name = "DIR")]
    data: Option<PathBuf>,
    /// Print the report as JSON.
    #[arg(long)]
    json: bool,
}

/// Returns whether all checks passed.
pub(crate) fn run(options: &Options) -> anyhow::Result<bool> {
    // Unlike /tmp, /var/tmp is conventionally on disk, and the measurements should include disk writes.
    let folder = tempfile::Builder::new().prefix("marquee-failover-").tempdir_in("/var/tmp")?;
    let data = options.data.as_deref().unwrap_or(folder.path());
    std::fs::create_dir_all(data)?;
    let times = |fault: &Fault| if *fault == Fault::Kill { options.rounds } else { options.others };
    let faults: Vec<_> = options.faults.iter().map(|fault| (*fault, times(fault))).collect();
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let selling = options
        .sale
        .sell(Executable::current()?, data, &faults, options.buyers, |words| print_to_stderr(&words));
    let sold = runtime.block_on(selling)?;
    let mut out = std::io::stdout().lock();
    if options.json {
        writeln!(out, "{}", serde_json::to_string(&sold)?)?;
    } else {
        write_report(&sold, &mut out)?;
    }
    Ok(sold.is_correct())
}

fn write_report(sold: &FailoverReport, out: &mut impl std::io::Write) -> std::io::Result<()> {
    let ground = if sold.has_links { "network namespaces" } else { "loopback addresses" };
    writeln!(out, "three nodes on {ground}, buyers on the same machine; times in ms after the fault\n")?;
    writeln!(out, "{:8} {:>6} {:>20} {:>20}", "", "", "first hold", "first booking")?;
    writeln!(
        out,
        "{:8} {:>6} {:>10}{:>10} {:>10}{:>10}",
        "fault", "times", "median", "worst", "median", "worst"
    )?;
    for outage in &sold.outages {
        let name = format!("{:?}", outage.fault).to_lowercase();
        let [held, held_worst] = median_and_worst(&outage.held_ms);
        let [booked, booked_worst] = median_and_worst(&outage.booked_ms);
        let times = outage.held_ms.len();
        writeln!(out, "{name:8} {times:>6} {held:>10}{held_worst:>10} {booked:>10}{booked_worst:>10}")?;
    }
    let Findings { double_booked, lost, unclaimed, examples } = &sold.findings;
    let bought = sold.bought;
    let again = sold.asked_again;
    let refused = sold.refused.len();
    writeln!(out, "\n{bought} bought, {again} requests retried, {refused} rejected")?;
    writeln!(
        out,
        "sold twice {double_booked}, lost {lost}, booked without a buyer {unclaimed}; all ledgers \
         verified"
    )?;
    for words in examples.iter().chain(&sold.refused) {
        writeln!(out, "  {words}")?;
    }
    Ok(())
}

/// Returns the median and the maximum of a sorted slice.
fn median_and_worst(ms: &[u64]) -> [u64; 2] {
    let at = |index: usize| ms.get(index).copied().unwrap_or_default();
    [at(ms.len() / 2), at(ms.len().saturating_sub(1))]
}
