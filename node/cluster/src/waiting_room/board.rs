//! A node's cache of room statuses, and its samples of the visitors who poll it.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use marquee_compile_once::compile_once;
use marquee_ledger::PerformanceId;
use marquee_replication::GroupId;
use parking_lot::{Mutex, RwLock};
use serde::{Deserialize, Serialize};
use tokio::time::Instant;

use super::RoomQuery;
use crate::context::NodeContext;
use crate::replica::{Clock, Failure};
use crate::waiting_room::queue::{
    NODE_SAMPLE_PERIOD_MS, REPORT_INTERVAL_MS, RollingSample, RoomMode, RoomStatus, SaleState,
};

/// A cached status is used for this long before the leader is asked again.
const STATUS_MAX_AGE: Duration = Duration::from_secs(1);
/// The same for a performance without a room. It is shorter, so that a new room takes effect quickly.
const OPEN_STATUS_MAX_AGE: Duration = Duration::from_millis(200);
/// Timeout for a report, and for refreshing a status that is cached.
const LEADER_TIMEOUT: Duration = Duration::from_millis(1_500);
/// After this time without an update, the node is assumed to be disconnected from the leader.
const STALE_AFTER: Duration = Duration::from_secs(5);
/// The status of a performance without an active room is dropped after this time without an update.
const INACTIVE_RETENTION: Duration = Duration::from_secs(60);

/// A status with the version that orders it.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct StatusUpdate {
    /// The venue's epoch and the leader's term in one number, the log index, and the leader's time in milliseconds.
    pub version: (u64, u64, u64),
    /// The state of the room at that version.
    pub status: RoomStatus,
}

/// The rooms that a node knows, whether or not it has a replica of their venue.
#[derive(Default)]
pub struct RoomBoard {
    statuses: RwLock<BTreeMap<PerformanceId, CachedStatus>>,
    /// This node's visitors by room id, with a performance of that room.
    samples: Mutex<BTreeMap<u128, (PerformanceId, RollingSample)>>,
}

struct CachedStatus {
    version: (u64, u64, u64),
    status: Arc<RoomStatus>,
    received: Instant,
    /// The time of the last update, or of the last attempt to get one.
    checked: Instant,
}

impl RoomBoard {
    /// Returns the last known status of a performance, without asking the leader.
    #[must_use]
    pub fn cached(&self, performance: PerformanceId) -> Option<Arc<RoomStatus>> {
        self.statuses.read().get(&performance).map(|cached| Arc::clone(&cached.status))
    }

    /// Returns whether the leader has not confirmed the status for several seconds. After [`fetch_status`], this
    /// means that the queue is frozen at this node.
    #[must_use]
    pub fn is_stale(&self, performance: PerformanceId) -> bool {
        self.statuses.read().get(&performance).is_some_and(|cached| cached.received.elapsed() > STALE_AFTER)
    }

    /// Calls `serve` with this node's sample of a room. Visitors that it adds are reported to the leader.
    pub fn with_sample<T>(
        &self,
        status: &RoomStatus,
        performance: PerformanceId,
        serve: impl FnOnce(&mut RollingSample) -> T,
    ) -> T {
        if status.mode == RoomMode::Open {
            return serve(&mut RollingSample::default());
        }
        let mut samples = self.samples.lock();
        let entry = samples.entry(status.room).or_insert_with(|| (performance, RollingSample::default()));
        entry.0 = performance;
        serve(&mut entry.1)
    }

    /// Caches a status unless a newer one is known. `is_confirmed` marks a leader's direct response. It also replaces
    /// a stale status with a higher version, because versions restart after a restore from a backup.
    pub fn store(&self, performance: PerformanceId, update: StatusUpdate, is_confirmed: bool) {
        let mut statuses = self.statuses.write();
        let is_newer = statuses.get(&performance).is_none_or(|cached| {
            update.version >= cached.version || (is_confirmed && cached.received.elapsed() > STALE_AFTER)
        });
        if is_newer {
            let status = Arc::new(update.status);
            let now = Instant::now();
            statuses.insert(
                performance,
                CachedStatus { version: update.version, status, received: now, checked: now },
            );
        }
    }

    /// Returns whether the caller should ask the leader. Of the callers who find a status outdated, only one does.
    fn claim_refresh(&self, performance: PerformanceId) -> bool {
        let is_outdated = |cached: &CachedStatus| {
            let is_open = cached.status.mode == RoomMode::Open;
            cached.checked.elapsed() >= if is_open { OPEN_STATUS_MAX_AGE } else { STATUS_MAX_AGE }
        };
        if self.statuses.read().get(&performance).is_some_and(|cached| !is_outdated(cached)) {
            return false;
        }
        let mut statuses = self.statuses.write();
        let Some(cached) = statuses.get_mut(&performance) else { return true };
        let is_claimed = is_outdated(cached);
        if is_claimed {
            cached.checked = Instant::now();
        }
        is_claimed
    }

    /// Returns a report for each room with waiting visitors, and forgets inactive rooms.
    pub fn take_reports(&self, now_ms: u64) -> Vec<RoomQuery> {
        self.statuses.write().retain(|_performance, cached| {
            let is_active =
                cached.status.mode != RoomMode::Open && cached.status.sale.state < SaleState::Over;
            is_active || cached.received.elapsed() < INACTIVE_RETENTION
        });
        let mut reports = Vec::new();
        self.samples.lock().retain(|room, (performance, sample)| {
            let status = self.cached(*performance);
            let Some(status) = status.filter(|status| status.room == *room && status.mode != RoomMode::Open)
            else {
                return false;
            };
            let waiting = sample.collect(status.seed, status.threshold, NODE_SAMPLE_PERIOD_MS, now_ms);
            if waiting.is_empty() {
                return false;
            }
            reports.push(RoomQuery { performance: *performance, report: Some((*room, waiting)) });
            true
        });
        reports
    }
}

/// Returns the status of a performance, or `None` if the performance does not exist. Asks the leader at most once per
/// second, or at once if the cached status is not about `expected_room`. If the leader does not respond, returns the
/// cached status, which freezes the queue.
///
/// # Errors
/// If the leader does not respond and no status is cached.
#[compile_once]
pub async fn fetch_status(
    context: &NodeContext,
    here: GroupId,
    performance: PerformanceId,
    expected_room: Option<u128>,
) -> Result<Option<Arc<RoomStatus>>, Failure> {
    let board = &context.spread.rooms;
    let query = RoomQuery { performance, report: None };
    match board.cached(performance) {
        None => ask_leader(context, here, query).await?,
        Some(cached)
            if expected_room.is_some_and(|room| room != cached.room) || board.claim_refresh(performance) =>
        {
            ask_leader_briefly(context, here, query).await;
        }
        Some(cached) => return Ok(Some(cached)),
    }
    Ok(board.cached(performance))
}

/// Reports this node's waiting visitors to their leaders, and measures the gateway's backlog. Run one per node.
pub async fn run_report_worker(context: Arc<NodeContext>, here: GroupId, clock: Clock) {
    let worker = context.workers.register(None, "waiting-room-reports");
    let interval = Duration::from_millis(REPORT_INTERVAL_MS);
    let report = || async {
        loop {
            let reports = context.spread.rooms.take_reports(clock());
            let sent = join_all(reports.into_iter().map(|query| ask_leader_briefly(&context, here, query)));
            tokio::join!(sent, tokio::time::sleep(interval));
            worker.record_success();
        }
    };
    let measure = async {
        loop {
            tokio::time::sleep(interval).await;
            context.rooms.gateway.measure(interval);
        }
    };
    tokio::select! {
        () = worker.run(report) => {}
        () = measure => {}
    }
}

/// Sends a query to the leader and caches the status in its response. A failure leaves the cached status in place.
pub async fn ask_leader_briefly(context: &NodeContext, here: GroupId, query: RoomQuery) {
    let performance = query.performance;
    if !matches!(tokio::time::timeout(LEADER_TIMEOUT, ask_leader(context, here, query)).await, Ok(Ok(()))) {
        tracing::debug!(%performance, "failed to get a waiting room's status from the leader; keeping the cached one");
    }
}

async fn ask_leader(context: &NodeContext, here: GroupId, query: RoomQuery) -> Result<(), Failure> {
    let board = &context.spread.rooms;
    let performance = query.performance;
    let update = context.query_venue(here, performance.partition(), &query).await?;
    match update {
        Some(update) => board.store(performance, *update, true),
        None => _ = board.statuses.write().remove(&performance),
    }
    Ok(())
}
