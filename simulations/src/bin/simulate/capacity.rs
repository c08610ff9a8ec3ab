//! Measures how throughput, startup time and disk usage of the commit pipeline change with the number of
//! booked tickets.

use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::{Duration, Instant};

use anyhow::Context as _;
use clap::{Args, value_parser};
use indicatif::{ProgressBar, ProgressStyle};
use marquee_ledger::Command;
use marquee_ledger::audit::audit;
use marquee_simulations::pipeline::{KeySource, Pipeline, STADIUM_SEATS, Stadium, propose};
use marquee_simulations::{chain, node, past_sales};
use marquee_state::keys::KeyFolder;
use serde::Serialize;
use tokio::task::JoinSet;

/// Number of concurrent purchases while filling the ledger.
const CONCURRENT_PURCHASES: u32 = 2_048;

/// Books tickets through the commit pipeline, without HTTP. At each ticket count, measures holds per second
/// with 1, 64 and 1,024 callers, the startup time and the size of the data directory.
///
/// The ledger is audited at the end. The exit status is 1 if the audit fails or an acknowledged ticket is
/// missing.
#[derive(Debug, Args)]
pub(crate) struct Options {
    /// Ticket counts at which to measure, in ascending order. Each should be a multiple of the tickets per
    /// order.
    #[arg(long, value_delimiter = ',', default_value = "10000,1000000")]
    tickets: Vec<u64>,
    /// Number of tickets in each order.
    #[arg(long, default_value_t = 2, value_parser = value_parser!(u32).range(1..=50))]
    tickets_per_order: u32,
    /// Number of holds in each measurement; a single caller places at most 3,000.
    #[arg(long, default_value_t = STADIUM_SEATS, value_parser = value_parser!(u32).range(1..=i64::from(STADIUM_SEATS)))]
    holds: u32,
    /// Print one line of JSON for each ticket count.
    #[arg(long)]
    json: bool,
    /// Data directory. Defaults to a temporary directory in /var/tmp that is removed afterward.
    #[arg(long, value_name = "DIR")]
    data: Option<PathBuf>,
    /// At the end, measure the time and peak memory of `marquee backup` and `marquee restore`, and print them as
    /// JSON.
    #[arg(long)]
    backup: bool,
    /// Instead, sell the tickets for past performances of 300 seats, and measure the anonymous memory and startup
    /// time of `marquee serve`. Ratios are relative to the first ticket count.
    #[arg(long, conflicts_with_all = ["backup", "data"])]
    past: bool,
    /// With --past, the node's `storage.cache` in MiB.
    #[arg(long, default_value_t = 16, value_parser = value_parser!(u32).range(16..))]
    cache_mib: u32,
    /// With --past, the number of starts whose median is reported.
    #[arg(long, default_value_t = 5, value_parser = value_parser!(u32).range(1..))]
    starts: u32,
    /// With --past, how long the node must be idle before its memory is read.
    #[arg(long, default_value_t = 3_000)]
    settle_ms: u64,
    /// Instead, generate a cinema chain in the empty directory --data, and print its logins, sample ids and true
    /// totals as JSON.
    #[arg(long, requires = "data", conflicts_with_all = ["backup", "past"])]
    chain: bool,
    #[command(flatten, next_help_heading = "Options for --chain")]
    chain_options: chain::ChainOptions,
}

/// Measurements at one ticket count.
#[derive(Debug, Serialize)]
struct CapacityMeasurement {
    tickets: u64,
    /// Tickets booked per second while filling the ledger.
    booked_per_s: f64,
    /// Single-seat holds per second. The suffix is the number of concurrent callers.
    holds_per_s_1: f64,
    holds_per_s_64: f64,
    holds_per_s_1024: f64,
    /// Time from opening the directory to the first response, after a clean shutdown.
    open_ms: f64,
    bytes: u64,
    bytes_per_ticket: f64,
}

pub(crate) fn run(options: &Options) -> anyhow::Result<()> {
    anyhow::ensure!(options.tickets.is_sorted(), "--tickets must be in ascending order");
    let fresh = match options.data {
        Some(_) => None,
        // Unlike /tmp, /var/tmp is conventionally on disk, and the measurements should include disk writes.
        None => Some(tempfile::Builder::new().prefix("marquee-capacity-").tempdir_in("/var/tmp")?),
    };
    let given = options.data.as_deref().or(fresh.as_ref().map(tempfile::TempDir::path));
    let folder = given.context("no data directory")?;
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    if options.chain {
        let truth = runtime.block_on(chain::generate(folder, options.chain_options))?;
        writeln!(std::io::stdout(), "{}", serde_json::to_string(&truth)?)?;
        return Ok(());
    }
    if options.past {
        return runtime.block_on(measure_past_sales(folder, options));
    }
    runtime.block_on(async {
        let mut filler = LedgerFiller::open(folder, options.tickets_per_order).await?;
        for tickets in &options.tickets {
            let measured;
            (filler, measured) = filler.measure(*tickets, options.holds).await?;
            print_measurement(&measured, options.json)?;
        }
        filler.audit()?;
        filler.pipeline.close().await
    })?;
    if options.backup { measure_backup(folder) } else { Ok(()) }
}

async fn measure_past_sales(folder: &Path, options: &Options) -> anyhow::Result<()> {
    let parameters = past_sales::Options {
        tickets_per_order: options.tickets_per_order,
        cache_mib: options.cache_mib,
        starts: options.starts,
        settle: Duration::from_millis(options.settle_ms),
    };
    let mut baseline = None;
    for count in &options.tickets {
        let folder = tempfile::tempdir_in(folder)?;
        let measured = Box::pin(past_sales::measure(folder.path(), *count, &parameters)).await?;
        let past_sales::Measurement { tickets, performances, anonymous_mb, ready_ms } = measured;
        let (first_mb, first_ms) = *baseline.get_or_insert((anonymous_mb, ready_ms));
        let memory_ratio = anonymous_mb / first_mb;
        let ready_ratio = ready_ms / first_ms;
        let line = if options.json {
            let mut report = serde_json::to_value(&measured)?;
            report["memory_ratio"] = memory_ratio.into();
            report["ready_ratio"] = ready_ratio.into();
            report.to_string()
        } else {
            format!(
                "{tickets} tickets in {performances} past performances: {anonymous_mb} MB of anonymous memory \
                 ({memory_ratio:.2} times), ready in {ready_ms} ms ({ready_ratio:.2} times)"
            )
        };
        writeln!(std::io::stdout(), "{line}")?;
    }
    Ok(())
}

/// Backs up the stopped node in `data`, and restores it.
fn measure_backup(data: &Path) -> anyhow::Result<()> {
    // A node does not open existing data without a ticket key.
    KeyFolder::open(data)?.numbered_secrets("ticket")?;
    let folder = tempfile::Builder::new().prefix("marquee-capacity-").tempdir_in("/var/tmp")?;
    let backup = folder.path().join("backup");
    let restored = folder.path().join("restored");
    for (command, flag, data) in [("backup", "--to", data), ("restore", "--from", restored.as_path())] {
        let began = Instant::now();
        let mut peak_kib = 0;
        let mut marquee = std::process::Command::new(std::env::current_exe()?);
        marquee.args([node::SUBCOMMAND, command, flag]).arg(&backup).arg("--data").arg(data);
        let mut child = marquee.stdout(std::process::Stdio::null()).spawn()?;
        while child.try_wait()?.is_none() {
            peak_kib = peak_memory_kib(child.id()).unwrap_or(peak_kib);
            std::thread::sleep(Duration::from_millis(20));
        }
        anyhow::ensure!(child.wait()?.success(), "marquee {command} failed");
        let seconds = began.elapsed().as_secs_f64();
        let line = serde_json::json!({"command": command, "seconds": seconds, "peak_memory_kib": peak_kib});
        writeln!(std::io::stdout(), "{line}")?;
    }
    Ok(())
}

fn peak_memory_kib(pid: u32) -> Option<u64> {
    let status = std::fs::read_to_string(format!("/proc/{pid}/status")).ok()?;
    status.lines().find_map(|line| line.strip_prefix("VmHWM:"))?.split_whitespace().next()?.parse().ok()
}

/// Fills the ledger one stadium at a time.
struct LedgerFiller {
    folder: PathBuf,
    pipeline: Pipeline,
    keys: Arc<KeySource>,
    stadiums: u64,
    tickets_per_order: u32,
    booked: u64,
    /// The stadium that is being filled, and its first free seat.
    current: Option<(Stadium, u32)>,
}

impl LedgerFiller {
    async fn open(folder: &Path, tickets_per_order: u32) -> anyhow::Result<Self> {
        let pipeline = Pipeline::open(folder).await?;
        let keys = Arc::new(KeySource::new()?);
        let folder = folder.to_owned();
        Ok(Self { folder, pipeline, keys, stadiums: 0, tickets_per_order, booked: 0, current: None })
    }

    /// Books tickets until the total reaches `tickets`, then takes the measurements.
    async fn measure(mut self, tickets: u64, holds: u32) -> anyhow::Result<(Self, CapacityMeasurement)> {
        let before = self.booked;
        let began = Instant::now();
        self.fill(tickets).await?;
        let booked_per_s = (self.booked - before) as f64 / began.elapsed().as_secs_f64();
        let holds_per_s_1 = self.holds_per_second(1, holds.min(3_000)).await?;
        let holds_per_s_64 = self.holds_per_second(64, holds).await?;
        let holds_per_s_1024 = self.holds_per_second(1_024, holds).await?;
        let Self { folder, pipeline, stadiums, .. } = self;
        pipeline.close().await?;
        let began = Instant::now();
        let pipeline = Pipeline::open(&folder).await?;
        let nothing = Command::FinishTasks { tasks: Vec::new() };
        propose(&pipeline.replica(), None, nothing).await?;
        let open_ms = began.elapsed().as_secs_f64() * 1_000.0;
        let bytes = directory_size(&folder)?;
        let measured = CapacityMeasurement {
            tickets: self.booked,
            booked_per_s: booked_per_s.round(),
            holds_per_s_1: holds_per_s_1.round(),
            holds_per_s_64: holds_per_s_64.round(),
            holds_per_s_1024: holds_per_s_1024.round(),
            open_ms: (open_ms * 10.0).round() / 10.0,
            bytes,
            bytes_per_ticket: (bytes as f64 / self.booked.max(1) as f64).round(),
        };
        Ok((Self { folder, pipeline, stadiums, ..self }, measured))
    }

    /// Checks that the ledger is consistent and has exactly the tickets that were acknowledged.
    fn audit(&self) -> anyhow::Result<()> {
        let replica = self.pipeline.replica();
        let report = audit(&replica.group().snapshot()?, &replica.id().table_prefix(), &mut |_progress| {})?;
        anyhow::ensure!(report.is_clean(), "the ledger audit failed: {:?}", report.violations);
        let stored = report.tickets_valid;
        let booked = self.booked;
        anyhow::ensure!(stored == booked, "{booked} tickets were acknowledged, but {stored} are stored");
        Ok(writeln!(std::io::stderr(), "audit passed: {stored} tickets")?)
    }

    async fn fill(&mut self, tickets: u64) -> anyhow::Result<()> {
        let bar = ProgressBar::new(tickets)
            .with_style(ProgressStyle::with_template("{msg} {wide_bar} {pos}/{len} {per_sec} {eta}")?)
            .with_message("booking");
        bar.set_position(self.booked);
        bar.reset_eta();
        while self.booked < tickets {
            let (stadium, first) = match self.current {
                Some(current) => current,
                None => (self.open_next_stadium().await?, 0),
            };
            let left = u32::try_from(tickets - self.booked).unwrap_or(u32::MAX);
            let orders = (left.min(STADIUM_SEATS - first)).div_ceil(self.tickets_per_order);
            let orders = orders.min((STADIUM_SEATS - first) / self.tickets_per_order);
            self.book_orders(stadium, first, orders, &bar).await?;
            let sold = orders * self.tickets_per_order;
            self.booked += u64::from(sold);
            let next = first + sold;
            let is_full = next + self.tickets_per_order > STADIUM_SEATS;
            self.current = if is_full { None } else { Some((stadium, next)) };
        }
        bar.finish_and_clear();
        Ok(())
    }

    /// Places `orders` orders for consecutive seats, starting at seat `first`.
    async fn book_orders(
        &self,
        stadium: Stadium,
        first: u32,
        orders: u32,
        bar: &ProgressBar,
    ) -> anyhow::Result<()> {
        let next = Arc::new(AtomicU32::new(0));
        let mut lanes = JoinSet::new();
        for _filler in 0..CONCURRENT_PURCHASES.min(orders) {
            let home = self.pipeline.replica();
            let keys = self.keys.clone();
            let next = next.clone();
            let bar = bar.clone();
            let tickets = self.tickets_per_order;
            lanes.spawn(async move {
                loop {
                    let nth = next.fetch_add(1, Ordering::Relaxed);
                    if nth >= orders {
                        return anyhow::Ok(());
                    }
                    stadium.purchase(&home, &keys, first + nth * tickets, tickets).await?;
                    bar.inc(u64::from(tickets));
                }
            });
        }
        try_join_tasks(lanes).await
    }

    /// Measures the hold rate in a new, empty stadium.
    async fn holds_per_second(&mut self, callers: u32, count: u32) -> anyhow::Result<f64> {
        let stadium = self.open_next_stadium().await?;
        let next = Arc::new(AtomicU32::new(0));
        let mut lanes = JoinSet::new();
        let began = Instant::now();
        for _caller in 0..callers {
            let home = self.pipeline.replica();
            let keys = self.keys.clone();
            let next = next.clone();
            lanes.spawn(async move {
                loop {
                    let nth = next.fetch_add(1, Ordering::Relaxed);
                    if nth >= count {
                        return anyhow::Ok(());
                    }
                    propose(&home, Some(keys.next()), stadium.hold_chosen(nth)).await?;
                }
            });
        }
        try_join_tasks(lanes).await?;
        Ok(f64::from(count) / began.elapsed().max(Duration::from_nanos(1)).as_secs_f64())
    }

    async fn open_next_stadium(&mut self) -> anyhow::Result<Stadium> {
        let stadium = Stadium::open(&self.pipeline.replica(), self.stadiums).await?;
        self.stadiums += 1;
        Ok(stadium)
    }
}

async fn try_join_tasks(mut lanes: JoinSet<anyhow::Result<()>>) -> anyhow::Result<()> {
    while let Some(lane) = lanes.join_next().await {
        lane??;
    }
    Ok(())
}

/// Returns the total size of the files in a directory tree, in bytes.
fn directory_size(folder: &Path) -> anyhow::Result<u64> {
    let mut bytes = 0;
    for entry in std::fs::read_dir(folder)? {
        let entry = entry?;
        let metadata = entry.metadata()?;
        bytes += if metadata.is_dir() { directory_size(&entry.path())? } else { metadata.len() };
    }
    Ok(bytes)
}

fn print_measurement(measured: &CapacityMeasurement, json: bool) -> anyhow::Result<()> {
    let mut out = std::io::stdout().lock();
    if json {
        writeln!(out, "{}", serde_json::to_string(measured)?)?;
    } else {
        let CapacityMeasurement { tickets, booked_per_s, bytes, bytes_per_ticket, .. } = measured;
        writeln!(
            out,
            "{tickets} tickets, booked at {booked_per_s}/s; {bytes} bytes, {bytes_per_ticket} per ticket"
        )?;
        let CapacityMeasurement { holds_per_s_1, holds_per_s_64, holds_per_s_1024, open_ms, .. } = measured;
        writeln!(
            out,
            "  holds/s with 1, 64, 1,024 callers: {holds_per_s_1}, {holds_per_s_64}, {holds_per_s_1024}"
        )?;
        writeln!(out, "  opens in {open_ms} ms")?;
    }
    Ok(())
}
