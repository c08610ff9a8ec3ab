//! Generates the data directory of a cinema chain that has been selling for weeks or years.
//!
//! The generator sets the clock back and submits each day's commands to the real state machine. `marquee serve` can
//! open the result. A day's sales depend only on the seed and on the day's age, so chains that differ only in
//! [`weeks`](ChainOptions::weeks) have the same upcoming program and the same recent sales. Their ids differ.
//!
//! All venues use UTC and sell in USD. Each hall has one performance a day, and changes its film every week.

mod box_office;
mod people;
mod program;
mod sales;
mod truth;

use std::collections::{BTreeMap, HashMap};
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use anyhow::{Context as _, ensure};
use futures_util::future::try_join_all;
use jiff::Timestamp;
use marquee_cluster::replica::{Clock, Replica};
use marquee_config::PasswordCost;
use marquee_ledger::change::OutboxTask;
use marquee_ledger::{AccountId, Command, Outcome};
use marquee_state::accounts::passwords::PasswordHash;
use marquee_state::accounts::{self, Password, PasswordHasher};
use marquee_state::keys::KeyFolder;

pub use self::truth::Login;
pub(crate) use self::truth::{SampleOrder, SampleVenue, SellerTruth, Truth};
use crate::pipeline::{Pipeline, propose, system_clock};

/// The password of every account.
const PASSWORD: &str = "marquee-demo";
const HOUR_MS: u64 = 3_600_000;
const DAY_MS: u64 = 24 * HOUR_MS;
/// The maximum number of commands in flight.
const BATCH_SIZE: usize = 4_096;

/// A day relative to today, which is 0.
type DayOffset = i64;

/// The size of a chain. It has about `7 × weeks × venues × halls × orders_per_performance` orders.
#[derive(Debug, Clone, Copy, clap::Args)]
pub struct ChainOptions {
    /// Number of the chain's venues, from 1 to 500.
    #[arg(long, default_value_t = 60)]
    pub venues: u16,
    /// Number of halls in each venue, from 1 to 20.
    #[arg(long, default_value_t = 2)]
    pub halls: u16,
    /// Weeks of sales before today, from 1 to 1,000.
    #[arg(long, default_value_t = 120)]
    pub weeks: u16,
    /// Weeks for which performances are scheduled in advance, from 1 to 52.
    #[arg(long, default_value_t = 4)]
    pub upcoming_weeks: u16,
    /// Average number of orders for a performance, from 1 to 25.
    #[arg(long, default_value_t = 10)]
    pub orders_per_performance: u16,
    /// Seed for the choice of customers, performances and order sizes.
    #[arg(long, default_value_t = 1)]
    pub seed: u64,
}

impl ChainOptions {
    /// Returns the options of a small chain, with one hall in each venue and one upcoming week.
    #[must_use]
    pub const fn new(venues: u16, weeks: u16, orders_per_performance: u16) -> Self {
        Self { venues, halls: 1, weeks, upcoming_weeks: 1, orders_per_performance, seed: 1 }
    }

    fn validate(&self) -> anyhow::Result<()> {
        for (name, value, max) in [
            ("venues", self.venues, 500),
            ("halls", self.halls, 20),
            ("weeks", self.weeks, 1_000),
            ("upcoming weeks", self.upcoming_weeks, 52),
            ("orders per performance", self.orders_per_performance, 25),
        ] {
            ensure!((1..=max).contains(&value), "the number of {name} must be from 1 to {max}");
        }
        Ok(())
    }
}

/// Fills the empty data directory `data`, and returns the figures that a node on it must report.
///
/// # Errors
/// Fails if an option is out of range, the directory is not empty, or the state machine rejects a command.
pub async fn generate(data: &Path, options: ChainOptions) -> anyhow::Result<Truth> {
    options.validate()?;
    ensure!(!data.exists() || data.read_dir()?.next().is_none(), "{} is not empty", data.display());
    let password = PasswordHasher::new(&PasswordCost::default(), 1)?.hash(Password::new(PASSWORD)).await?;
    let present_ms = system_clock()();
    let first_day = -7 * i64::from(options.weeks);
    let clock_ms = Arc::new(AtomicU64::new(present_ms - (first_day.unsigned_abs() + 1) * DAY_MS));
    let shared_ms = Arc::clone(&clock_ms);
    let clock: Clock = Arc::new(move || shared_ms.load(Ordering::Relaxed));
    let pipeline = Pipeline::open_with_clock(data, clock).await?;
    let replica = pipeline.replica();
    replica.raise_feature_level().await?;

    let truth = Box::pin(people::create_sellers(&replica, &password)).await?;
    let generator = Generator {
        options,
        replica,
        clock_ms,
        present_ms,
        password,
        truth,
        accounts: HashMap::new(),
        screens: Vec::new(),
        program: BTreeMap::new(),
        follow_ups: BTreeMap::new(),
        admissions: BTreeMap::new(),
    };
    let truth = Box::pin(generator.run(first_day)).await?;
    pipeline.close().await?;
    // A node does not open existing data without a ticket key.
    KeyFolder::open(data)?.numbered_secrets("ticket")?;
    Ok(truth)
}

struct Generator {
    options: ChainOptions,
    replica: Replica,
    clock_ms: Arc<AtomicU64>,
    /// The real time at the start. No sale is later.
    present_ms: u64,
    password: PasswordHash,
    truth: Truth,
    /// Customers' accounts by e-mail address.
    accounts: HashMap<String, AccountId>,
    /// The chain's halls by venue, followed by the guest's.
    screens: Vec<program::Screen>,
    /// The performances that have not started, in the order of `screens`.
    program: BTreeMap<DayOffset, Vec<program::Screening>>,
    /// Orders by the day of their refund, their bank transfer or their dispute's end.
    follow_ups: BTreeMap<DayOffset, Vec<sales::PlacedOrder>>,
    /// Orders by the day on which their tickets are scanned.
    admissions: BTreeMap<DayOffset, Vec<sales::PlacedOrder>>,
}

impl Generator {
    async fn run(mut self, first_day: DayOffset) -> anyhow::Result<Truth> {
        self.truth.today = self.date(0)?;
        self.create_venues().await?;
        let mut next_week = first_day / 7;
        for day in first_day..=0 {
            self.set_clock(day, 8);
            while 7 * next_week < day + 7 * i64::from(self.options.upcoming_weeks) {
                self.schedule_week(next_week).await?;
                next_week += 1;
            }
            self.follow_up(day).await?;
            let (at_tills, online): (Vec<_>, Vec<_>) =
                self.plan_orders(day)?.into_iter().partition(|plan| plan.kind == sales::OrderKind::Till);
            self.set_clock(day, 12);
            self.sell_online(day, online).await?;
            self.set_clock(day, program::START_HOUR - 1);
            self.sell_at_tills(day, at_tills).await?;
            self.scan_tickets(day).await?;
            self.empty_outbox().await?;
            self.program.remove(&day);
        }
        // End the log in the present, so that the node sees no jump of its clock.
        self.clock_ms.store(system_clock()(), Ordering::Relaxed);
        self.submit(vec![Command::FinishTasks { tasks: Vec::new() }]).await?;
        Ok(self.truth)
    }

    const fn time_ms(&self, day: DayOffset, hour: u64) -> u64 {
        (self.present_ms / DAY_MS).saturating_add_signed(day) * DAY_MS + hour * HOUR_MS
    }

    fn set_clock(&self, day: DayOffset, hour: u64) {
        self.clock_ms.store(self.time_ms(day, hour).min(self.present_ms), Ordering::Relaxed);
    }

    fn date(&self, day: DayOffset) -> anyhow::Result<String> {
        let mut text = Timestamp::from_millisecond(i64::try_from(self.time_ms(day, 0))?)?.to_string();
        text.truncate("YYYY-MM-DD".len());
        Ok(text)
    }

    /// Submits commands that do not depend on each other, and returns their outcomes in the same order.
    async fn submit(&self, commands: Vec<Command>) -> anyhow::Result<Vec<Outcome>> {
        run_batched(commands.into_iter().map(|command| propose(&self.replica, None, command))).await
    }

    /// Links orders to accounts as the outbox would, and drops the notifications.
    async fn empty_outbox(&self) -> anyhow::Result<()> {
        loop {
            let pending = self.replica.snapshot()?.ledger()?.tasks(0, BATCH_SIZE)?;
            if pending.is_empty() {
                return Ok(());
            }
            let mut tasks = Vec::new();
            let mut links = Vec::new();
            for (number, task) in pending {
                tasks.push(number);
                if let OutboxTask::IndexOrder { account, order } = task {
                    links.push(people::submit(
                        &self.replica,
                        accounts::Command::IndexOrder { account, order },
                    ));
                }
            }
            run_batched(links.into_iter()).await?;
            self.submit(vec![Command::FinishTasks { tasks }]).await.context("failed to empty the outbox")?;
        }
    }
}

/// Runs submissions concurrently, so that they share log entries.
async fn run_batched<T>(
    mut submissions: impl Iterator<Item = impl Future<Output = anyhow::Result<T>>>,
) -> anyhow::Result<Vec<T>> {
    let mut results = Vec::new();
    loop {
        let batch: Vec<_> = submissions.by_ref().take(BATCH_SIZE).collect();
        if batch.is_empty() {
            return Ok(results);
        }
        results.extend(try_join_all(batch).await?);
    }
}
