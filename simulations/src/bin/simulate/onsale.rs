//! Load test that sends buyers to a node over real HTTP and verifies every acknowledged sale.

use std::io::Write as _;
use std::net::SocketAddr;
use std::path::PathBuf;

use anyhow::Context as _;
use clap::{Args, ValueEnum};
use indicatif::{ProgressBar, ProgressStyle};
use marquee_simulations::cpu;
use marquee_simulations::fleet::{Executable, archive_cost};
use marquee_simulations::load::audit::{self, Findings};
use marquee_simulations::load::chart;
use marquee_simulations::load::customer::{CustomerTask, PurchaseParams};
use marquee_simulations::load::generator::{ArrivalPattern, LoadGenerator, Outcome};
use marquee_simulations::load::meter::LoadStats;
use marquee_simulations::load::report::{Report, ScenarioReport};
use marquee_simulations::load::session::Session;
use marquee_simulations::node::{self, ChildNode, Login};
use marquee_simulations::venue_setup::{Hall, LoadTestVenue};

/// Load-test a node with buyers. Report throughput and latency, and verify that each seat was sold once, to
/// the buyer it was promised to.
///
/// Without --url, a node is started with the sandbox gateway and its data on disk. At the end, everything
/// that was acknowledged is read back. The exit status is 1 if a seat was sold twice, an acknowledged sale
/// was lost, a seat was booked without a buyer, a request got no response, or the node returned a server
/// error (5xx).
#[derive(Debug, Args)]
pub(crate) struct Options {
    /// URL of the node to test, such as `http://127.0.0.1:8080`. The node must allow many requests from one
    /// IP address (`limits.loopback_exempt`) and accept the sandbox gateway's test cards.
    #[arg(long, value_name = "URL")]
    url: Option<String>,
    /// Login of the organizer who creates the event.
    #[arg(long, value_name = "EMAIL:PASSWORD", default_value = "organizer@marquee.example:marquee-demo")]
    organizer: Login,
    /// Scenarios to run.
    #[arg(long, value_delimiter = ',', default_value = "purchases,holds,half,rush")]
    scenario: Vec<ScenarioKind>,
    /// Number of buyers in the purchases, half and rush scenarios.
    #[arg(long, default_value_t = 10_000)]
    buyers: u64,
    /// Seats per performance in the purchases and half scenarios.
    #[arg(long, default_value_t = 20_000)]
    seats: u32,
    /// Number of performances in the purchases and half scenarios.
    #[arg(long, default_value_t = 1)]
    performances: u32,
    /// Number of adjacent seats per buyer.
    #[arg(long, default_value_t = 1)]
    tickets: u32,
    /// Number of connections in the purchases scenario.
    #[arg(long, default_value_t = 512)]
    connections: usize,
    /// Number of seats in the holds scenario. Each is held by a different buyer.
    #[arg(long, default_value_t = 60_000)]
    holds: u32,
    /// Number of connections in the holds scenario.
    #[arg(long, default_value_t = 512)]
    hold_connections: usize,
    /// Number of seats in the rush scenario, in which every buyer has a separate connection.
    #[arg(long, default_value_t = 500)]
    rush_seats: u32,
    /// Purchases per second in the half scenario. Defaults to half the rate reached in the purchases
    /// scenario.
    #[arg(long, value_name = "PER_SECOND")]
    rate: Option<f64>,
    /// Sandbox test card that all buyers pay with.
    #[arg(long, default_value = "card_ok")]
    card: String,
    /// Write a chart of latency over time to this file.
    #[arg(long, value_name = "FILE")]
    svg: Option<PathBuf>,
    /// Print the report as one line of JSON.
    #[arg(long)]
    json: bool,
    /// Data directory for the started node. Defaults to a temporary directory in /var/tmp that is removed
    /// afterward.
    #[arg(long, value_name = "DIR", conflicts_with = "url")]
    data: Option<PathBuf>,
    /// Process id of the node at --url, used to report its CPU time.
    #[arg(long, requires = "url")]
    pid: Option<u32>,
    /// Instead of the scenarios, measure purchases per second with and without continuous backup, this many
    /// times each, and print the rates and their ratio as JSON.
    #[arg(long, value_name = "ROUNDS", conflicts_with_all = ["url", "data"], value_parser = clap::value_parser!(u32).range(1..=20))]
    archive_cost: Option<u32>,
}

/// A load scenario.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum ScenarioKind {
    /// Complete purchases (hold, order, payment, ticket), each started as soon as the previous one ends.
    Purchases,
    /// Single-seat best-available holds on one performance.
    Holds,
    /// Purchases at a fixed rate of half the maximum, which shows the latency on a busy day.
    Half,
    /// All buyers at once, each on a separate connection, competing for a few hundred seats.
    Rush,
}

impl ScenarioKind {
    const fn name(self) -> &'static str {
        match self {
            Self::Purchases => "purchases",
            Self::Holds => "holds",
            Self::Half => "half",
            Self::Rush => "rush",
        }
    }

    const fn workload(self) -> CustomerTask {
        match self {
            Self::Holds => CustomerTask::Hold,
            Self::Purchases | Self::Half | Self::Rush => CustomerTask::Purchase,
        }
    }
}

/// Returns whether all checks passed.
pub(crate) fn run(options: Options) -> anyhow::Result<bool> {
    match options.archive_cost {
        Some(rounds) => print_archive_cost(rounds, options.connections).map(|()| true),
        None => run_load_test(options).map(|report| report.is_correct()),
    }
}

fn print_archive_cost(rounds: u32, buyers: usize) -> anyhow::Result<()> {
    let _sockets = node::raise_socket_limit();
    let folder = tempfile::Builder::new().prefix("marquee-onsale-").tempdir_in("/var/tmp")?;
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let cost =
        runtime.block_on(archive_cost::measure(Executable::current()?, folder.path(), rounds, buyers))?;
    Ok(writeln!(std::io::stdout(), "{}", serde_json::to_string(&cost)?)?)
}

fn run_load_test(options: Options) -> anyhow::Result<Report> {
    let sockets = node::raise_socket_limit();
    let needed = options.buyers + 1_000;
    anyhow::ensure!(
        !options.scenario.contains(&ScenarioKind::Rush) || sockets >= needed,
        "a rush of {} buyers needs {needed} open files, but the limit is {sockets}; raise `ulimit -n` or \
         lower --buyers",
        options.buyers
    );
    let folder = match (&options.url, &options.data) {
        // Unlike /tmp, /var/tmp is conventionally on disk, and the measurements should include disk writes.
        (None, None) => Some(tempfile::Builder::new().prefix("marquee-onsale-").tempdir_in("/var/tmp")?),
        _given => None,
    };
    let own = match (&options.url, &folder, &options.data) {
        (Some(_url), _, _) => None,
        (None, Some(folder), _) => Some(ChildNode::start(&folder.path().join("data"))?),
        (None, None, Some(data)) => Some(ChildNode::start(data)?),
        (None, None, None) => None,
    };
    let target = TargetNode::from_options(&options, own.as_ref())?;
    let json = options.json;
    let svg = options.svg.clone();
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let (report, counts) = runtime.block_on(LoadTest::run_all(options, target))?;
    if let Some(own) = own {
        own.stop().context("failed to stop the node after the run")?;
    }
    if let Some(file) = svg {
        let scenarios: Vec<_> = counts.iter().map(|(name, counts)| (*name, counts)).collect();
        std::fs::write(&file, chart::draw(&scenarios)).with_context(|| file.display().to_string())?;
    }
    let mut out = std::io::stdout().lock();
    if json {
        writeln!(out, "{}", serde_json::to_string(&report)?)?;
    } else {
        report.write(&mut out)?;
    }
    Ok(report)
}

/// The node under test.
struct TargetNode {
    address: SocketAddr,
    organizer: Login,
    pid: Option<u32>,
}

impl TargetNode {
    fn from_options(options: &Options, own: Option<&ChildNode>) -> anyhow::Result<Self> {
        match (own, &options.url) {
            (Some(own), _) => {
                let node = own.ready.nodes.first().context("the node did not report its URL")?;
                let organizer = own.ready.accounts.iter().find(|login| login.role == "organizer");
                let organizer = organizer.unwrap_or(&options.organizer).clone();
                Ok(Self { address: node::resolve_url(&node.http)?, organizer, pid: Some(node.pid) })
            }
            (None, Some(url)) => {
                let address = node::resolve_url(url)?;
                Ok(Self { address, organizer: options.organizer.clone(), pid: options.pid })
            }
            (None, None) => anyhow::bail!("no node to test"),
        }
    }
}

/// State shared by all scenarios of a run.
struct LoadTest {
    options: Options,
    target: TargetNode,
    session: Session,
    stage: LoadTestVenue,
    run: String,
    /// The hall shared by the `purchases` and `half` scenarios.
    hall: Option<Hall>,
    reached_per_second: Option<f64>,
}

impl LoadTest {
    async fn run_all(
        options: Options,
        target: TargetNode,
    ) -> anyhow::Result<(Report, Vec<(&'static str, LoadStats)>)> {
        let run = random_run_name()?;
        let mut session = Session::open(target.address, &target.organizer).await?;
        let stage = LoadTestVenue::build(&mut session, &run).await?;
        let mut all = Self { options, target, session, stage, run, hall: None, reached_per_second: None };
        let mut scenarios = Vec::new();
        let mut counts = Vec::new();
        for kind in all.options.scenario.clone() {
            let (scenario, counted) = all.run_scenario(kind).await.with_context(|| kind.name())?;
            scenarios.push(scenario);
            counts.push((kind.name(), counted));
        }
        Ok((Report::new(scenarios), counts))
    }

    async fn run_scenario(&mut self, kind: ScenarioKind) -> anyhow::Result<(ScenarioReport, LoadStats)> {
        let crowd = self.prepare_load(kind).await?;
        let wish = crowd.wish.clone();
        let customers = crowd.customers;
        let before = self.cpu_time();
        let bar = progress_bar(kind.name(), customers);
        let Outcome { counts, possessions } = crowd.run(|done| bar.set_position(done)).await?;
        bar.finish_and_clear();
        let after = self.cpu_time();
        if kind == ScenarioKind::Purchases {
            self.reached_per_second = Some(counts.per_second());
        }
        let reading = ["reading back ", kind.name()].concat();
        let bar = progress_bar(&reading, possessions.len() as u64);
        let read = audit::read_back(&mut self.session, &wish, kind.workload(), possessions, |done| {
            bar.set_position(done);
        });
        let findings: Findings = read.await?;
        bar.finish_and_clear();
        let used = |after: Option<std::time::Duration>, before| Some(after?.saturating_sub(before?));
        let scenario = ScenarioReport::new(kind.name(), customers, &counts, findings)
            .with_processor_time(used(after.0, before.0), used(after.1, before.1));
        Ok((scenario, counts))
    }

    /// Puts seats on sale for a scenario and configures its buyers.
    async fn prepare_load(&mut self, kind: ScenarioKind) -> anyhow::Result<LoadGenerator> {
        let options = &self.options;
        let buyers = options.buyers;
        let performances = options.performances;
        let (customers, connections, seats) = match kind {
            ScenarioKind::Purchases => (buyers, options.connections, options.seats),
            // Enough connections for the buyers that arrive during a one-second stall.
            ScenarioKind::Half => (buyers, options.connections.max(2_048), options.seats),
            ScenarioKind::Holds => (u64::from(options.holds), options.hold_connections, options.holds),
            ScenarioKind::Rush => (buyers, usize::try_from(buyers)?, options.rush_seats),
        };
        let (hall, performances) = match (kind, &self.hall) {
            (ScenarioKind::Purchases | ScenarioKind::Half, Some(hall)) => (hall.clone(), performances),
            (ScenarioKind::Purchases | ScenarioKind::Half, None) => {
                let hall = self.stage.add_hall(&mut self.session, seats).await?;
                self.hall = Some(hall.clone());
                (hall, performances)
            }
            (ScenarioKind::Holds | ScenarioKind::Rush, _) => {
                (self.stage.add_hall(&mut self.session, seats).await?, 1)
            }
        };
        let tickets = if kind == ScenarioKind::Holds { 1 } else { self.options.tickets };
        let wish = PurchaseParams {
            performances: self.stage.add_performances(&mut self.session, &hall, performances).await?,
            tickets,
            card: self.options.card.clone(),
            run: format!("{}-{}", self.run, kind.name()),
        };
        let pace = match kind {
            ScenarioKind::Half => ArrivalPattern::Scheduled { per_second: self.half_rate()? },
            ScenarioKind::Purchases | ScenarioKind::Holds | ScenarioKind::Rush => ArrivalPattern::AsAnswered,
        };
        let address = self.target.address;
        Ok(LoadGenerator { address, errand: kind.workload(), wish, customers, connections, pace })
    }

    fn half_rate(&self) -> anyhow::Result<f64> {
        let reached = self.reached_per_second.map(|reached| reached / 2.0);
        let rate = self.options.rate.or(reached).filter(|rate| *rate > 0.0);
        rate.context("the half scenario needs --rate or an earlier purchases scenario")
    }

    /// Returns the CPU time used by the node and by this process.
    fn cpu_time(&self) -> (Option<std::time::Duration>, Option<std::time::Duration>) {
        (self.target.pid.and_then(cpu::time_used), cpu::time_used(std::process::id()))
    }
}

/// Returns a random name that distinguishes this run's data from other runs on the same node.
fn random_run_name() -> anyhow::Result<String> {
    let mut bytes = [0; 4];
    getrandom::fill(&mut bytes).map_err(|error| anyhow::anyhow!("failed to get random bytes: {error}"))?;
    Ok(format!("{:08x}", u32::from_le_bytes(bytes)))
}

fn progress_bar(name: &str, length: u64) -> ProgressBar {
    // The template is a valid constant, so the fallback is never used.
    let style = ProgressStyle::with_template("{msg:24} {wide_bar} {pos}/{len} {per_sec} {eta}")
        .unwrap_or_else(|_error| ProgressStyle::default_bar());
    ProgressBar::new(length).with_style(style).with_message(name.to_owned())
}
