//! Measures a node's memory and startup time as a function of the tickets that it sold in the past.
//!
//! The data directory is filled through the commit pipeline, with the clock set back. A real `marquee serve`
//! then starts on it. Memory is read from `/proc`, so this needs Linux.

use std::net::{SocketAddr, TcpListener};
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use anyhow::{Context as _, bail, ensure};
use futures_util::future::try_join_all;
use marquee_cluster::replica::{Clock, Replica};
use marquee_launcher::{Process, ReservedPort};
use marquee_ledger::audit::audit;
use marquee_ledger::catalog::terms::RefundPolicy;
use marquee_ledger::{AccountId, Command, EventId, HallId, PerformanceId};
use marquee_state::catalog::command::{OfferedPrice, PerformanceOffer};
use marquee_state::catalog::entity::{EventDetails, HoldTimeouts, Schedule, VenueDetails};
use marquee_state::catalog::seat_map::{MapRow, SeatColumns, SeatFlags};
use marquee_state::catalog::{Action, Actor, CreatedEntity, EventKind, SeatMap, VenueKind, example};
use marquee_state::keys::KeyFolder;
use serde::Serialize;

use crate::fleet::Executable;
use crate::load::connection::Connection;
use crate::load::request::Request;
use crate::pipeline::{KeySource, Pipeline, Stadium, propose, system_clock};

const ROWS: u32 = 15;
const SEATS_PER_ROW: u32 = 20;
const SEATS: u32 = ROWS * SEATS_PER_ROW;
/// The performances of an event, which are sold concurrently.
const PERFORMANCES_PER_EVENT: u64 = 10;
const PERFORMANCE_INTERVAL_MS: u64 = 4 * 3_600_000;
/// The time between the last performance and the measurement.
const AGE_MS: u64 = 90 * 24 * 3_600_000;
const START_TIMEOUT: Duration = Duration::from_secs(60);
/// Maximum number of settling periods to wait for the node to stop writing.
const SETTLE_PERIODS_MAX: u32 = 20;

/// Parameters of a measurement.
#[derive(Debug)]
pub struct Options {
    /// Number of tickets in each order.
    pub tickets_per_order: u32,
    /// The node's `storage.cache`, in MiB.
    pub cache_mib: u32,
    /// Number of measured starts. One more start precedes them, to finish one-time work.
    pub starts: u32,
    /// How long the node must run without writing to its log before its memory is read.
    pub settle: Duration,
}

/// The medians of all starts at one ticket count.
#[derive(Debug, Serialize)]
pub struct Measurement {
    /// Number of past tickets.
    pub tickets: u64,
    /// Number of past performances.
    pub performances: u64,
    /// `RssAnon` of the idle node, in millions of bytes.
    pub anonymous_mb: f64,
    /// Time from process start to the first response about a past performance.
    pub ready_ms: f64,
}

/// Creates `tickets` past tickets in the empty directory `folder`, and measures a node that starts on them.
///
/// # Errors
/// Fails if a sale is rejected, the ledger audit fails, or the node does not serve the last performance.
pub async fn measure(folder: &Path, tickets: u64, options: &Options) -> anyhow::Result<Measurement> {
    ensure!(options.starts > 0 && options.tickets_per_order > 0, "starts and order size must be positive");
    let last = fill(&folder.join("data"), tickets, options.tickets_per_order).await?;
    run_node(folder, last, options).await?;
    let mut memory = Vec::new();
    let mut times = Vec::new();
    for _start in 0..options.starts {
        let (anonymous_mb, ready_ms) = run_node(folder, last, options).await?;
        memory.push(anonymous_mb);
        times.push(ready_ms);
    }
    let performances = tickets.div_ceil(SEATS.into());
    Ok(Measurement { tickets, performances, anonymous_mb: median(memory), ready_ms: median(times) })
}

fn median(mut values: Vec<f64>) -> f64 {
    values.sort_by(f64::total_cmp);
    (values[values.len() / 2] * 10.0).round() / 10.0
}

/// Sells out performances until there are `tickets` tickets. Returns the last performance.
async fn fill(data: &Path, tickets: u64, tickets_per_order: u32) -> anyhow::Result<PerformanceId> {
    let count = tickets.div_ceil(SEATS.into());
    let behind_ms = Arc::new(AtomicU64::new(AGE_MS + (count + 1) * PERFORMANCE_INTERVAL_MS));
    let behind = Arc::clone(&behind_ms);
    let system = system_clock();
    let clock: Clock = Arc::new(move || system().saturating_sub(behind.load(Ordering::Relaxed)));
    let first_start_ms = clock() + PERFORMANCE_INTERVAL_MS;
    let pipeline = Pipeline::open_with_clock(data, clock).await?;
    let replica = pipeline.replica();
    let keys = KeySource::new()?;
    replica.raise_feature_level().await?;

    let hall = create_hall(&replica).await?;
    let mut last = None;
    for first in (0..count).step_by(PERFORMANCES_PER_EVENT as usize) {
        let event = create_event(&replica, first).await?;
        let mut purchases = Vec::new();
        for nth in first..count.min(first + PERFORMANCES_PER_EVENT) {
            let starts_at_ms = first_start_ms + nth * PERFORMANCE_INTERVAL_MS;
            let performance = create_performance(&replica, event, hall, starts_at_ms).await?;
            last = Some(performance);
            let seats = u32::try_from((tickets - nth * u64::from(SEATS)).min(SEATS.into()))?;
            for seat in (0..seats).step_by(tickets_per_order as usize) {
                let size = tickets_per_order.min(seats - seat);
                purchases.push(Stadium::of(performance).purchase(&replica, &keys, seat, size));
            }
        }
        try_join_all(purchases).await?;
        // A node would have sent the confirmations long ago.
        let tasks = replica.snapshot()?.ledger()?.tasks(0, 100 * SEATS as usize)?;
        let tasks = tasks.into_iter().map(|(number, _task)| number).collect();
        propose(&replica, None, Command::FinishTasks { tasks }).await?;
    }
    // End the log in the present, so that the node sees no jump of its clock.
    behind_ms.store(0, Ordering::Relaxed);
    propose(&replica, None, Command::FinishTasks { tasks: Vec::new() }).await?;

    let report = audit(&replica.group().snapshot()?, &replica.id().table_prefix(), &mut |_progress| {})?;
    ensure!(report.is_clean(), "the ledger audit failed: {:?}", report.violations);
    ensure!(report.tickets_valid == tickets, "{} of {tickets} tickets are stored", report.tickets_valid);
    drop(replica);
    pipeline.close().await?;
    // A node does not open existing data without a ticket key.
    KeyFolder::open(data)?.numbered_secrets("ticket")?;
    last.context("the number of tickets must be positive")
}

async fn create(replica: &Replica, action: Action) -> anyhow::Result<Option<CreatedEntity>> {
    create_as(replica, Actor { account: AccountId::from_parts(1, 1, 1), operator: true }, action).await
}

pub(crate) async fn create_as(
    replica: &Replica,
    by: Actor,
    action: Action,
) -> anyhow::Result<Option<CreatedEntity>> {
    let outcome =
        Box::pin(replica.submit_catalog(None, marquee_state::catalog::ActionRequest { by, action }))
            .await??;
    let marquee_state::catalog::Outcome::Created(created) = outcome else { return Ok(None) };
    Ok(created.first().copied())
}

async fn create_hall(replica: &Replica) -> anyhow::Result<HallId> {
    let facts = VenueDetails {
        name: "Repertory Theater".to_owned(),
        kind: VenueKind::Theater,
        address: "1 Main Street".to_owned(),
        city: "Chicago".to_owned(),
        region: "IL".to_owned(),
        country: "US".to_owned(),
        zip: "60601".to_owned(),
        point: None,
        time_zone: "America/Chicago".to_owned(),
        tax: None,
    };
    let action = Action::CreateVenue { number: None, key: None, facts };
    let Some(CreatedEntity::Venue(venue)) = create(replica, action).await? else {
        bail!("no venue was created")
    };
    let action =
        Action::CreateHall { venue, key: None, name: "Main".to_owned(), seat_map: Box::new(seat_map()) };
    let Some(CreatedEntity::Hall(hall)) = create(replica, action).await? else {
        bail!("no hall was created")
    };
    Ok(hall)
}

pub(crate) fn seat_map() -> SeatMap {
    let row = |rank: u32| MapRow { section: 0, label: (rank + 1).to_string(), rank, seats: SEATS_PER_ROW };
    let seats = SeatColumns {
        x: (0..SEATS).map(|seat| 100 + seat % SEATS_PER_ROW * 40).collect(),
        y: (0..SEATS).map(|seat| 150 + seat / SEATS_PER_ROW * 40).collect(),
        labels: (0..SEATS).map(|seat| (1 + seat % SEATS_PER_ROW).to_string()).collect(),
        categories: vec![0; SEATS as usize],
        flags: vec![SeatFlags::default(); SEATS as usize],
    };
    SeatMap { rows: (0..ROWS).map(row).collect(), seats, areas: Vec::new(), ..example::small_map() }
}

async fn create_event(replica: &Replica, nth: u64) -> anyhow::Result<EventId> {
    let facts = EventDetails {
        kind: EventKind::Concert,
        title: format!("Production {nth}"),
        description: "An evening of music, with one intermission. ".repeat(10),
        performers: vec![format!("Ensemble {nth}")],
        language: "en".to_owned(),
        duration_min: Some(120),
        ..EventDetails::default()
    };
    let action = Action::CreateEvents { events: vec![(None, facts)] };
    let Some(CreatedEntity::Event(event)) = create(replica, action).await? else {
        bail!("no event was created")
    };
    Ok(event)
}

async fn create_performance(
    replica: &Replica,
    event: EventId,
    hall: HallId,
    starts_at_ms: u64,
) -> anyhow::Result<PerformanceId> {
    let offer = plain_offer(starts_at_ms, 4_500)?;
    let action = Action::CreatePerformance { key: None, event, event_owner: None, hall, offer };
    let Some(CreatedEntity::Performance(performance)) = create(replica, action).await? else {
        bail!("no performance was created");
    };
    Ok(performance)
}

/// Returns an offer with one price for the seats of [`seat_map`].
pub(crate) fn plain_offer(starts_at_ms: u64, amount: i64) -> anyhow::Result<PerformanceOffer> {
    Ok(PerformanceOffer {
        seat_map_version: None,
        schedule: Schedule {
            starts_at_ms,
            doors_at_ms: None,
            on_sale_from_ms: 0,
            on_sale_until_ms: starts_at_ms,
            occupancy: None,
        },
        currency: "USD".parse().context("failed to parse the currency USD")?,
        concessions: vec!["adult".to_owned()],
        prices: vec![OfferedPrice { category: "best".to_owned(), concession: "adult".to_owned(), amount }],
        refund: RefundPolicy { until_ms_before: 0, share_basis_points: 10_000, halves_up: false },
        ticket_limit: 0,
        pace: HoldTimeouts { hold_ms: 600_000, extension_ms: 300_000, payment_ms: 600_000 },
        accessibility: std::collections::BTreeSet::new(),
        formats: None,
        rules: Vec::new(),
    })
}

/// Starts and stops a node. Returns its anonymous memory in MB and its startup time in milliseconds.
async fn run_node(
    folder: &Path,
    performance: PerformanceId,
    options: &Options,
) -> anyhow::Result<(f64, f64)> {
    // No payment is made. The listener only reserves the gateway's port.
    let gateway = TcpListener::bind("127.0.0.1:0")?;
    let address = ReservedPort::find()?.keep();
    let config = folder.join("node.toml");
    let log = folder.join("node.log");
    let data = folder.join("data");
    let settings = format!(
        "[http]\nlisten = \"{address}\"\n[storage]\ndata_dir = {data:?}\ncache = \"{}MiB\"\n\
         [cluster.payments]\ngateway = \"sandbox\"\nurl = \"http://{}\"\n",
        options.cache_mib,
        gateway.local_addr()?
    );
    std::fs::write(&config, settings)?;

    let path = format!("/v1/performances/{performance}");
    let began = Instant::now();
    let mut node = Process::serve("the node", &mut Executable::current()?.command(), &config, Some(&log))?;
    while !is_served(address, &path).await {
        node.check_running()?;
        ensure!(began.elapsed() < START_TIMEOUT, "the node does not serve {path}:\n{}", node.log_tail());
        tokio::time::sleep(Duration::from_millis(2)).await;
    }
    let ready_ms = began.elapsed().as_secs_f64() * 1e3;

    let last_write = || std::fs::metadata(data.join("log.redb"))?.modified();
    for _period in 0..SETTLE_PERIODS_MAX {
        let before = last_write()?;
        tokio::time::sleep(options.settle).await;
        if last_write()? == before {
            break;
        }
    }
    let status = std::fs::read_to_string(format!("/proc/{}/status", node.pid()))?;
    let kib = status.lines().find_map(|line| line.strip_prefix("RssAnon:")?.strip_suffix("kB"));
    let anonymous_mb =
        kib.context("the process status has no RssAnon")?.trim().parse::<f64>()? * 1_024.0 / 1e6;

    // Fail any call that waits for the gateway, so that it does not delay the shutdown.
    drop(gateway);
    node.terminate()?;
    Ok((anonymous_mb, ready_ms))
}

async fn is_served(address: SocketAddr, path: &str) -> bool {
    let status = async {
        let mut connection = Connection::open(address).await.ok()?;
        let request = Request { method: "GET", path, ..Request::default() };
        Some(connection.exchange(&request).await.ok()?.status)
    };
    tokio::time::timeout(START_TIMEOUT, status).await.ok().flatten() == Some(200)
}
