//! Runs deterministic cluster simulations and reports the seeds that find a violation.
//!
//! Each seed runs in its own process, so process-wide counters and random numbers depend on the seed alone.
//! By default, one seed runs per core.
//!
//! `simulate cluster` runs this executable. It must stay separate, because `mad-turmoil` replaces libc's clock and
//! random numbers at link time: outside a simulation, its clock always returns zero.

use std::collections::{BTreeMap, BTreeSet};
use std::io::Write as _;
use std::process::{Command, ExitCode, Output};
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use anyhow::Context as _;
use clap::builder::PossibleValuesParser;
use clap::{Parser, ValueEnum};
use mad_turmoil::time::SimClocksGuard;
use marquee_replication::InjectedBugs;
use marquee_simulations::cluster::office::Scenario;
use marquee_simulations::cluster::plan::PlanConstraints;
use marquee_simulations::cluster::recovery::{self, RecoveryBug};
use marquee_simulations::cluster::script::Script;
use marquee_simulations::cluster::self_repair::{self, RepairBug};
use marquee_simulations::cluster::situation::{self, Situation};
use marquee_simulations::cluster::trace::now_ms;
use marquee_simulations::cluster::world::{self, Outcome};
use rand::SeedableRng as _;
use rand::rngs::StdRng;
use rustix::time::{ClockId, clock_gettime};
use tracing_subscriber::fmt::format::Writer;
use tracing_subscriber::fmt::time::FormatTime;
use tracing_subscriber::layer::SubscriberExt as _;
use tracing_subscriber::util::SubscriberInitExt as _;
use tracing_subscriber::{EnvFilter, Layer as _};

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// A run is stuck once it has used this much CPU time, or has been blocked for this long.
const STUCK_AFTER: Duration = Duration::from_secs(300);
const WATCHDOG_INTERVAL: Duration = Duration::from_secs(10);
/// A process that uses less CPU time in one interval is blocked. The watchdog itself uses a little.
const BLOCKED_CPU_TIME: Duration = Duration::from_millis(1);
/// Precedes the situations of the self-repair scenario in the output of a run.
const SELF_REPAIR_PREFIX: &str = "self-repair: ";

/// Simulate whole clusters on virtual time, with crashes, network partitions, lost writes, disk corruption
/// and operator actions while customers buy. If a seed finds a violation, print the command that replays it
/// and exit with status 1.
#[derive(Clone, Debug, Parser)]
#[command(name = "simulate-cluster")]
struct Options {
    /// Number of seeds to run.
    #[arg(long, default_value_t = 100)]
    seeds: u64,
    /// First seed to run.
    #[arg(long, default_value_t = 1)]
    first_seed: u64,
    /// Start no new seeds after this many seconds.
    #[arg(long, value_name = "SECONDS")]
    time_limit: Option<u64>,
    /// Initial number of nodes. By default, the seed decides.
    #[arg(long, value_parser = clap::value_parser!(u64).range(3..=9))]
    nodes: Option<u64>,
    /// Inject no faults.
    #[arg(long)]
    calm: bool,
    /// Simulate three nodes and a box office with tills, gates and allotments. Seeds alternate between moving
    /// venues, promoting a replica of the box office, and seizing allotments.
    #[arg(long, conflicts_with_all = ["nodes", "calm", "prove"])]
    box_office: bool,
    /// Add web, till and reseller sales with returns, transfers, disputes, failed refunds and reschedules. Implies
    /// --box-office.
    #[arg(long, conflicts_with_all = ["nodes", "calm", "prove", "reach"])]
    after_sales: bool,
    /// Buy with taxes, fees, promo codes, exchanges, a waitlist and documents. With --recovery, add only documents to
    /// that scenario.
    #[arg(long, conflicts_with_all = ["after_sales", "prove", "reach"])]
    commerce: bool,
    /// Take backups during faults, then lose nodes and recover. Seeds alternate between a restore, two restores
    /// of one backup, and `recover`. With --box-office, a promotion replaces `recover`.
    #[arg(long, conflicts_with_all = ["nodes", "after_sales", "prove", "reach"])]
    recovery: bool,
    /// Run the self-repair controller, shard moves and changes of settings while nodes die, return and join.
    #[arg(long, conflicts_with_all = ["box_office", "after_sales", "commerce", "recovery", "script", "prove", "reach"])]
    self_repair: bool,
    /// Run a fixed sequence of faults and sales. The seed decides only delays and ids.
    #[arg(
        long,
        value_parser = PossibleValuesParser::new(Script::ALL.iter().map(Script::name)),
        conflicts_with_all = ["nodes", "calm", "box_office", "after_sales", "commerce", "recovery", "prove", "reach"],
    )]
    script: Option<String>,
    /// Number of seeds to run in parallel. Defaults to the number of cores.
    #[arg(long)]
    jobs: Option<usize>,
    /// Print the trace of each seed, one line per event.
    #[arg(long)]
    trace: bool,
    /// Also print the nodes' logs, using this filter. Examples: `info`, `marquee_replication=debug`.
    #[arg(long, value_name = "FILTER")]
    log: Option<String>,
    /// Inject a bug into the nodes to confirm that the checks detect it.
    #[arg(long, value_enum)]
    sabotage: Option<InjectedBug>,
    /// Inject each bug in turn, or only that of --sabotage, and require its script to report the violation that
    /// the bug causes.
    #[arg(long)]
    prove: bool,
    /// Search for seeds that reach these situations, and stop when each has one. Runs only seeds whose plans
    /// have the necessary faults, the most promising first, so give it many --seeds. With --sabotage, a seed
    /// must also detect that bug.
    #[arg(long, value_enum, value_delimiter = ',', value_name = "SITUATIONS", conflicts_with_all = ["prove", "box_office"])]
    reach: Vec<Situation>,
    /// Run only this seed, in the current process.
    #[arg(long, hide = true)]
    alone: Option<u64>,
}

impl Options {
    const fn plan_constraints(&self) -> PlanConstraints {
        PlanConstraints { nodes: self.nodes, calm: self.calm }
    }

    const fn seed_range(&self) -> std::ops::Range<u64> {
        self.first_seed..self.first_seed.saturating_add(self.seeds)
    }
}

/// A bug that can be injected into the nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum InjectedBug {
    /// The log is not synced to disk.
    LogUnsynced,
    /// The applied index is not always written together with the state.
    ProgressUnwritten,
    /// Entries are applied twice.
    AppliedTwice,
    /// Votes are granted regardless of the term.
    TermIgnored,
    /// A node answers as leader without confirming that it still is.
    EpochUnchecked,
    /// Replicas do not compare their states, so divergence goes undetected.
    Uncompared,
    /// A node trusts its own clock without comparing it with its peers'.
    ClockUncompared,
    /// Nodes do not check their peers' restart counters, so a node with an outdated data directory can
    /// rejoin.
    StartsUncompared,
    /// Pages of the state are read without checking for corruption.
    PagesUnchecked,
    /// A venue takes back an allotment that its branch has not returned in time. Implies --script
    /// unanswered-recall.
    SeizedByTimeout,
    /// A backup copies replicas that stopped following their leaders. Implies --recovery.
    StaleBackup,
    /// Refund keys lack the rollback epoch, so they recur. Implies --recovery.
    RefundKeyReused,
    /// A restore combines the groups of two backups without checking them against each other. Implies
    /// --recovery.
    BackupsMixed,
    /// The status ignores a leader that responds but cannot commit. Implies --self-repair.
    StallUnreported,
    /// A dead node's replica is dropped before it has a replacement. Implies --self-repair.
    RemovedFirst,
    /// A dead node is removed from the cluster. Implies --self-repair.
    DeadNodeBanned,
    /// A pause of self-repair ends by itself. Implies --self-repair.
    PauseForgotten,
    /// A shard moves although the cluster is stable. Implies --self-repair.
    NeedlessMove,
    /// An account disappears from its shard. Implies --self-repair.
    AccountLost,
    /// An account also appears in another group. Implies --self-repair.
    AccountDuplicated,
    /// A change of settings writes back an outdated value. Implies --self-repair.
    SettingOverwritten,
    /// The valid part of an invalid change of settings takes effect. Implies --self-repair.
    InvalidHalfApplied,
}

impl InjectedBug {
    fn to_sabotage(self) -> InjectedBugs {
        let none = InjectedBugs::default();
        match self {
            Self::LogUnsynced => InjectedBugs { log_unsynced: true, ..none },
            Self::ProgressUnwritten => InjectedBugs { progress_unwritten: true, ..none },
            Self::AppliedTwice => InjectedBugs { applied_twice: true, ..none },
            Self::TermIgnored => InjectedBugs { term_ignored: true, ..none },
            Self::EpochUnchecked => InjectedBugs { epoch_unchecked: true, ..none },
            Self::Uncompared => InjectedBugs { uncompared: true, ..none },
            Self::ClockUncompared => InjectedBugs { clock_uncompared: true, ..none },
            Self::StartsUncompared => InjectedBugs { starts_uncompared: true, ..none },
            Self::PagesUnchecked => InjectedBugs { pages_unchecked: true, ..none },
            Self::SeizedByTimeout
            | Self::StaleBackup
            | Self::RefundKeyReused
            | Self::BackupsMixed
            | Self::StallUnreported
            | Self::RemovedFirst
            | Self::DeadNodeBanned
            | Self::PauseForgotten
            | Self::NeedlessMove
            | Self::AccountLost
            | Self::AccountDuplicated
            | Self::SettingOverwritten
            | Self::InvalidHalfApplied => none,
        }
    }

    /// Returns the script that exposes the bug, and part of the violation that it must report. The bugs of
    /// self-repair bring their own steps, so their script is empty.
    const fn proof(self) -> (&'static str, &'static str) {
        match self {
            Self::LogUnsynced => ("power-cut", "was acknowledged but is missing from the ledger"),
            Self::ProgressUnwritten => ("log-replay", "comes after entry"),
            Self::AppliedTwice => ("log-replay", "but only 1 tickets were requested"),
            Self::TermIgnored => ("lagging-candidate", "lacks an acknowledged sale was elected"),
            Self::EpochUnchecked => ("deposed-leader", "is not linearizable"),
            Self::Uncompared => ("diverged-follower", "differ between nodes"),
            Self::ClockUncompared => ("wrong-clock", "ms ahead"),
            Self::StartsUncompared => ("outdated-disks", "a node with outdated disks was not rejected"),
            Self::PagesUnchecked => ("flipped-keys", "the hashes of group g2 on node n3 differ"),
            Self::SeizedByTimeout => ("unanswered-recall", "a seat was sold twice"),
            Self::StaleBackup => ("restore", "is lost after a rollback"),
            Self::RefundKeyReused => ("restore", "-refund-0 was issued twice"),
            Self::BackupsMixed => ("restore", "no restored group has venue"),
            Self::StallUnreported => ("", "is healthy although"),
            Self::RemovedFirst => ("", "lost a voter before"),
            Self::DeadNodeBanned => ("", "was removed from the cluster"),
            Self::PauseForgotten => ("", "acted while it was paused"),
            Self::NeedlessMove => ("", "a stable cluster changed"),
            Self::AccountLost => ("", "but has 0 copies"),
            Self::AccountDuplicated => ("", "but has 2 copies"),
            Self::SettingOverwritten => ("", "went back"),
            Self::InvalidHalfApplied => ("", "no valid change has set"),
        }
    }

    fn to_recovery_bug(self) -> Option<RecoveryBug> {
        let bugs = [
            (Self::StaleBackup, RecoveryBug::StaleBackup),
            (Self::RefundKeyReused, RecoveryBug::RefundKeyReused),
            (Self::BackupsMixed, RecoveryBug::BackupsMixed),
        ];
        bugs.into_iter().find_map(|(injected, bug)| (injected == self).then_some(bug))
    }

    fn to_repair_bug(self) -> Option<RepairBug> {
        RepairBug::from_str(&self.name(), false).ok()
    }

    fn name(self) -> String {
        self.to_possible_value().map(|value| value.get_name().to_owned()).unwrap_or_default()
    }
}

fn main() -> ExitCode {
    let options = Options::parse();
    let done = match options.alone {
        Some(seed) => run_in_process(seed, &options),
        None if options.prove => prove_bugs_caught(&options),
        None if !options.reach.is_empty() => search_seeds(&options),
        None => run_all(&options),
    };
    match done {
        Ok(true) => ExitCode::SUCCESS,
        Ok(false) => ExitCode::FAILURE,
        Err(error) => {
            // Ignore write errors: the pipe may be closed.
            let _written = writeln!(std::io::stderr(), "simulate: {error:#}");
            ExitCode::from(2)
        }
    }
}

/// Runs one seed in this process and returns whether it passed.
fn run_in_process(seed: u64, options: &Options) -> anyhow::Result<bool> {
    // Set up logging before the first random number is drawn, so that logging does not change the run.
    // An absent layer would enable every span, which costs a tenth of the run's time.
    let filter = EnvFilter::try_new(options.log.as_deref().unwrap_or("off")).context("--log")?;
    let log =
        tracing_subscriber::fmt::layer().with_timer(VirtualTimeFormat).with_ansi(false).with_filter(filter);
    tracing_subscriber::registry().with(situation::probe_layer()).with(log).init();
    mad_turmoil::rand::set_rng(StdRng::seed_from_u64(seed));
    let _clocks = SimClocksGuard::init();
    std::thread::spawn(move || {
        wait_until_stuck();
        let _written = writeln!(std::io::stderr(), "seed {seed} is stuck");
        std::process::exit(2);
    });
    let wishes = options.plan_constraints();
    let sabotage = options.sabotage.map(InjectedBug::to_sabotage).unwrap_or_default();
    let seizes_by_timeout = options.sabotage == Some(InjectedBug::SeizedByTimeout);
    let has_after_sales = options.after_sales;
    let office = (options.box_office || has_after_sales || seizes_by_timeout)
        .then_some(Scenario { seizes_by_timeout, has_after_sales });
    let bug = options.sabotage.and_then(InjectedBug::to_recovery_bug);
    let recovery = (options.recovery || bug.is_some())
        .then_some(recovery::Scenario { has_box_office: options.box_office, bug });
    let commerce = options.commerce;
    let prints_trace = options.trace;
    anyhow::ensure!(
        !commerce || office.is_none() || recovery.is_some(),
        "--commerce combines with a box office only in --recovery"
    );
    let script = options.script.as_deref().and_then(Script::named);
    let repair_bug = options.sabotage.and_then(InjectedBug::to_repair_bug);
    let is_self_repair = options.self_repair || repair_bug.is_some();
    // Use a new thread, so that its `HashMap` hash keys are drawn from the seeded generator.
    let run =
        std::thread::Builder::new().name("cluster".to_owned()).stack_size(16 << 20).spawn(move || {
            let options = world::Options { wishes, sabotage, office, recovery, commerce, prints_trace };
            let outcome = match script {
                _ if is_self_repair => return self_repair::run(seed, options, repair_bug),
                Some(script) => script.run(seed, options),
                None => world::run(seed, options),
            };
            outcome.map(|outcome| (outcome, Vec::new()))
        })?;
    let (outcome, reached) = run.join().map_err(|_panicked| anyhow::anyhow!("the simulation panicked"))??;
    if is_self_repair {
        writeln!(std::io::stdout(), "seed {seed}: {SELF_REPAIR_PREFIX}{}", reached.join(", "))?;
    }
    print_outcome(seed, &outcome)?;
    Ok(outcome.violations.is_empty())
}

/// Returns when this process is in an endless loop or a deadlock. A run that a busy machine slows down is in neither.
fn wait_until_stuck() {
    let mut used = Duration::ZERO;
    let mut blocked = Duration::ZERO;
    while used < STUCK_AFTER && blocked < STUCK_AFTER {
        std::thread::sleep(WATCHDOG_INTERVAL);
        let before = used;
        used = Duration::try_from(clock_gettime(ClockId::ProcessCPUTime)).unwrap_or_default();
        blocked = if used < before + BLOCKED_CPU_TIME { blocked + WATCHDOG_INTERVAL } else { Duration::ZERO };
    }
}

/// Formats log timestamps as simulated time.
struct VirtualTimeFormat;

impl FormatTime for VirtualTimeFormat {
    fn format_time(&self, writer: &mut Writer<'_>) -> std::fmt::Result {
        write!(writer, "{:>8}", now_ms())
    }
}

fn print_outcome(seed: u64, outcome: &Outcome) -> anyhow::Result<()> {
    let Outcome {
        violations,
        hash,
        lines,
        virtual_ms,
        nodes,
        crashes,
        counts,
        office,
        recovery,
        commerce,
        situations,
    } = outcome;
    let mut out = std::io::stdout();
    for violation in violations {
        writeln!(out, "seed {seed}: {violation}")?;
    }
    if let Some(tally) = office {
        writeln!(out, "seed {seed}: {tally}")?;
    }
    if let Some(stats) = recovery {
        writeln!(out, "seed {seed}: {stats}")?;
    }
    if let Some(stats) = commerce {
        writeln!(out, "seed {seed}: {stats}")?;
    }
    writeln!(out, "seed {seed}: {}", situation::format_report(situations))?;
    let seconds = *virtual_ms as f64 / 1_000.0;
    writeln!(
        out,
        "seed {seed}: {} trace {hash} of {lines} lines, {seconds:.1} s, {nodes} nodes, {crashes} crashes, {} responses, {} booked, {} cancelled, \
         {} commits, {} leader checks, {} diverged entries",
        if violations.is_empty() { "ok" } else { "FAILED" },
        counts.answers,
        counts.booked,
        counts.cancelled,
        counts.commits,
        counts.examined,
        counts.strayed,
    )?;
    Ok(())
}

/// Builds the command that runs a seed in a child process.
fn child_command(seed: u64, options: &Options, mistake: Option<InjectedBug>) -> anyhow::Result<Command> {
    let mut command = Command::new(std::env::current_exe().context("failed to find the current executable")?);
    command.args(["--alone", &seed.to_string()]);
    command.args(seed_flags(options, mistake));
    if options.trace {
        command.arg("--trace");
    }
    if let Some(filter) = &options.log {
        command.args(["--log", filter]);
    }
    Ok(command)
}

/// Returns the flags that affect the outcome of a seed.
fn seed_flags(options: &Options, mistake: Option<InjectedBug>) -> Vec<String> {
    let mut flags = Vec::new();
    if let Some(script) = &options.script {
        flags.extend(["--script".to_owned(), script.clone()]);
    }
    if let Some(nodes) = options.nodes {
        flags.extend(["--nodes".to_owned(), nodes.to_string()]);
    }
    if options.box_office {
        flags.push("--box-office".to_owned());
    }
    if options.after_sales {
        flags.push("--after-sales".to_owned());
    }
    if options.commerce {
        flags.push("--commerce".to_owned());
    }
    if options.recovery {
        flags.push("--recovery".to_owned());
    }
    if options.self_repair {
        flags.push("--self-repair".to_owned());
    }
    if options.calm {
        flags.push("--calm".to_owned());
    }
    if let Some(mistake) = mistake {
        flags.extend(["--sabotage".to_owned(), mistake.name()]);
    }
    flags
}

/// Returns the shell command that replays a seed.
fn replay_command(seed: u64, options: &Options) -> String {
    // Use the same build profile, because debug assertions can make a run fail at a different point.
    let profile = if cfg!(debug_assertions) { "" } else { "--release " };
    let mut words = format!(
        "cargo run {profile}-p marquee-simulations --bin simulate-cluster -- --seeds 1 --first-seed {seed} --trace"
    );
    for flag in seed_flags(options, options.sabotage) {
        words.push(' ');
        words.push_str(&flag);
    }
    words
}

/// Returns the real monotonic time in seconds. In this program, the standard library's clock is simulated.
fn real_time_seconds() -> u64 {
    u64::try_from(clock_gettime(ClockId::Monotonic).tv_sec).unwrap_or_default()
}

fn job_count(options: &Options) -> usize {
    let cores = || std::thread::available_parallelism().map_or(1, usize::from);
    options.jobs.unwrap_or_else(cores).max(1)
}

/// Runs seeds in parallel until none are left or `is_enough` returns true, and passes each output to `take`.
fn run_seeds(
    options: &Options,
    mistake: Option<InjectedBug>,
    seeds: impl Iterator<Item = u64> + Send,
    is_enough: &(dyn Fn() -> bool + Sync),
    take: &(dyn Fn(u64, &Output) + Sync),
) -> anyhow::Result<()> {
    let seeds = parking_lot::Mutex::new(seeds);
    let failed: Mutex<Option<anyhow::Error>> = Mutex::default();
    let work = || -> anyhow::Result<()> {
        while !is_enough() {
            let Some(seed) = seeds.lock().next() else { return Ok(()) };
            let output = child_command(seed, options, mistake)?
                .output()
                .context("failed to run the process for a seed")?;
            take(seed, &output);
        }
        Ok(())
    };
    std::thread::scope(|scope| {
        for _job in 0..job_count(options) {
            scope.spawn(|| {
                if let Err(error) = work()
                    && let Ok(mut failed) = failed.lock()
                {
                    failed.get_or_insert(error);
                }
            });
        }
    });
    failed.into_inner().ok().flatten().map_or(Ok(()), Err)
}

/// Runs the requested seeds and returns whether all passed.
fn run_all(options: &Options) -> anyhow::Result<bool> {
    let begin = real_time_seconds();
    let limit = options.time_limit;
    let ran = AtomicU64::new(0);
    let wrong = Mutex::new(Vec::new());
    let reached = parking_lot::Mutex::new(BTreeMap::<String, u64>::new());
    let take = |seed: u64, output: &Output| {
        ran.fetch_add(1, Ordering::Relaxed);
        let text = String::from_utf8_lossy(&output.stdout);
        let prefix = format!("seed {seed}: {SELF_REPAIR_PREFIX}");
        let names = text.lines().find_map(|line| line.strip_prefix(prefix.as_str())).unwrap_or_default();
        for name in names.split_terminator(", ") {
            *reached.lock().entry(name.to_owned()).or_default() += 1;
        }
        // Ignore write errors: the pipe may be closed.
        let _written = std::io::stdout().write_all(&output.stdout);
        let _written = std::io::stderr().write_all(&output.stderr);
        if !output.status.success() {
            let _written = writeln!(std::io::stdout(), "replay: {}", replay_command(seed, options));
            if let Ok(mut wrong) = wrong.lock() {
                wrong.push(seed);
            }
        }
    };
    let is_enough = || limit.is_some_and(|limit| real_time_seconds() - begin >= limit);
    run_seeds(options, options.sabotage, options.seed_range(), &is_enough, &take)?;
    let mut wrong = wrong.into_inner().unwrap_or_default();
    wrong.sort_unstable();
    let ran = ran.into_inner();
    let took = real_time_seconds() - begin;
    if ran > 1 {
        for (name, seeds) in reached.into_inner() {
            writeln!(std::io::stdout(), "{seeds:>6} seeds reached {name}")?;
        }
    }
    writeln!(std::io::stdout(), "{ran} seeds in {took} s, {} failed {wrong:?}", wrong.len())?;
    Ok(wrong.is_empty())
}

/// Runs promising seeds until each situation of `--reach` has one. Returns `false` if a situation is left without a seed.
fn search_seeds(options: &Options) -> anyhow::Result<bool> {
    let begin = real_time_seconds();
    let wanted: BTreeSet<Situation> = options.reach.iter().copied().collect();
    let candidates = situation::candidate_seeds(options.seed_range(), options.plan_constraints(), &wanted);
    let missing = parking_lot::Mutex::new(wanted);
    let seeds = candidates.into_iter().filter(|(_seed, likely)| !likely.is_disjoint(&missing.lock()));
    let take = |seed: u64, output: &Output| {
        // The reader may have closed the pipe.
        let _written = std::io::stdout().write_all(&output.stdout);
        let _written = std::io::stderr().write_all(&output.stderr);
        let reached = situation::parse_report(&String::from_utf8_lossy(&output.stdout)).unwrap_or_default();
        let is_useful = output.status.success() && !reached.is_disjoint(&missing.lock());
        if is_useful && options.sabotage.is_none_or(|mistake| seed_catches_bug(seed, options, mistake)) {
            for situation in missing.lock().extract_if(.., |situation| reached.contains(situation)) {
                let _written = writeln!(std::io::stdout(), "found: {situation:?} in seed {seed}");
            }
        }
    };
    let is_enough = || {
        missing.lock().is_empty()
            || options.time_limit.is_some_and(|limit| real_time_seconds() - begin >= limit)
    };
    run_seeds(options, None, seeds.map(|(seed, _likely)| seed), &is_enough, &take)?;
    let missing = missing.into_inner();
    for situation in &missing {
        writeln!(std::io::stdout(), "not found: {situation:?}")?;
    }
    Ok(missing.is_empty())
}

/// Runs a seed with an injected bug, prints the result, and returns whether a check failed.
fn seed_catches_bug(seed: u64, options: &Options, mistake: InjectedBug) -> bool {
    let output = child_command(seed, options, Some(mistake)).and_then(|mut child| Ok(child.output()?));
    output.is_ok_and(|output| {
        // The reader may have closed the pipe.
        let _written = std::io::stdout().write_all(&output.stdout);
        output.status.code() == Some(1)
    })
}

/// Runs the script of each bug with that bug. Returns whether all of them reported the expected violation.
fn prove_bugs_caught(options: &Options) -> anyhow::Result<bool> {
    let seed = options.first_seed;
    let mut is_proven = true;
    for bug in
        InjectedBug::value_variants().iter().filter(|bug| options.sabotage.is_none_or(|only| only == **bug))
    {
        let name = bug.name();
        let (script, violation) = bug.proof();
        let script = (!script.is_empty()).then(|| script.to_owned());
        let options = Options { script, sabotage: Some(*bug), nodes: None, calm: false, ..options.clone() };
        let output = child_command(seed, &options, options.sabotage)?
            .output()
            .context("failed to run the process for a script")?;
        std::io::stderr().write_all(&output.stderr)?;
        let text = String::from_utf8_lossy(&output.stdout);
        match text.lines().find(|line| output.status.code() == Some(1) && line.contains(violation)) {
            Some(line) => writeln!(std::io::stdout(), "{name}: caught by {line}")?,
            None => {
                let replay = replay_command(seed, &options);
                writeln!(
                    std::io::stdout(),
                    "{name}: NOT CAUGHT; expected {violation:?}\n{text}replay: {replay}"
                )?;
                is_proven = false;
            }
        }
    }
    Ok(is_proven)
}
