//! Supervises background work.
//!
//! A [`Worker`] has a name and runs a loop, [on every replica](Worker::run) or [on the leader
//! only](Worker::run_on_leader). If the loop panics or returns unexpectedly, it is restarted with backoff.
//! The loop marks each unit of work as a [round](Worker::run_round) and is idle in between. Rounds determine the
//! worker's [status](WorkerStatus), and a shutdown waits for them.
//!
//! A loop must be safe to cancel and to restart at any `await`: its pending work belongs in the replicated
//! state.
//!
//! **Architecture invariant**: supervision uses no randomness and only tokio's clock, so simulations stay
//! deterministic.

mod health;
#[cfg(test)]
mod tests;

use std::any::Any;
use std::collections::BTreeMap;
use std::convert::Infallible;
use std::panic::AssertUnwindSafe;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use futures_util::FutureExt;
use futures_util::future::{OptionFuture, join_all};
use health::Health;
use marquee_compile_once::compile_once;
use marquee_ledger::store::rows_read::{RowCounter, WORKER_SCOPE};
use marquee_replication::gossip::Gossip;
use marquee_replication::{GroupId, LeaderView};
use marquee_retry::Backoff;
use parking_lot::{Mutex, MutexGuard};
use tokio::sync::watch;
use tokio::time::{Instant, sleep, timeout};
use tokio_util::sync::CancellationToken;

/// Delays between restarts.
const RESTART_BACKOFF: Backoff = Backoff::exponential(Duration::from_millis(100), Duration::from_secs(30));
/// If a loop ran this long before crashing, its restart backoff is reset.
const STABLE_AFTER: Duration = Duration::from_secs(60);
/// How long rounds in progress may continue after a shutdown begins.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(2);
/// Replaces [`DRAIN_TIMEOUT`] for workers that send messages to people.
const SEND_DRAIN_TIMEOUT: Duration = Duration::from_secs(20);
const DRAIN_POLL_INTERVAL: Duration = Duration::from_millis(5);
/// The gossip key that lists a node's failing workers, separated by commas. It is absent if there are none.
const FAILING_GOSSIP_KEY: &str = "failing-workers";
const GOSSIP_INTERVAL: Duration = Duration::from_secs(1);
/// Maximum number of failing workers listed in gossip. It also bounds the warnings that one node can cause on
/// others.
const MAX_REPORTED_FAILING: usize = 64;

/// The workers of a node.
#[derive(Default)]
pub struct Workers(Mutex<BTreeMap<WorkerId, Arc<Mutex<Health>>>>);

impl Workers {
    /// Returns the handle of a group's worker, or of a node-wide one. Handles with the same group and name
    /// share their status. The name consists of lowercase ASCII letters and hyphens.
    #[must_use]
    pub fn register(&self, group: Option<GroupId>, name: &'static str) -> Worker {
        let id = WorkerId { group, name: name.to_owned() };
        let health = Arc::clone(self.0.lock().entry(id.clone()).or_default());
        let rows = RowCounter::named(WORKER_SCOPE, name);
        Worker { id, health, rows, leadership: None, stopping: CancellationToken::new() }
    }

    /// The status of every worker, ordered by group and name.
    #[must_use]
    pub fn statuses(&self) -> Vec<WorkerStatus> {
        self.0.lock().iter().map(|(id, health)| health.lock().status(id.clone())).collect()
    }

    /// The workers that keep failing.
    #[must_use]
    pub fn failing(&self) -> Vec<WorkerId> {
        self.statuses().into_iter().filter(|status| status.is_failing).map(|status| status.id).collect()
    }

    /// Stops the workers of all groups from starting rounds, and waits a limited time for the rounds in
    /// progress. The caller then cancels their tasks. A second call does not wait for the same workers again.
    pub async fn drain_groups(&self) {
        let all = self.0.lock().clone();
        let drains = all.iter().filter(|(id, _health)| id.group.is_some()).filter_map(|(id, health)| {
            let was_closed = std::mem::replace(&mut health.lock().is_closed, true);
            (!was_closed).then(|| drain(id, health))
        });
        join_all(drains).await;
    }

    /// Runs `transfer`, which hands a group's leadership to another node. The group's workers that
    /// [send messages](Worker::sending_messages) first commit their results, and stay paused until it returns.
    pub(crate) async fn pause_sending_during<T>(
        &self,
        group: GroupId,
        transfer: impl Future<Output = T>,
    ) -> T {
        let mut senders = self.0.lock().clone();
        senders.retain(|id, health| id.group == Some(group) && health.lock().sends_messages);
        let _paused: Vec<PauseGuard> = senders.values().map(PauseGuard::new).collect();
        for (id, health) in &senders {
            drain(id, health).await;
        }
        transfer.await
    }

    /// Stops the named workers of a group from starting rounds, and returns when none is in progress. A caller that
    /// polls their loops in the same task can then drop them without interrupting any work.
    pub async fn finish_rounds(&self, group: GroupId, names: &[&str]) {
        let mut named = self.0.lock().clone();
        named.retain(|id, _health| id.group == Some(group) && names.contains(&id.name.as_str()));
        let _paused: Vec<PauseGuard> = named.values().map(PauseGuard::new).collect();
        while named.values().any(|health| health.lock().rounds > 0) {
            sleep(DRAIN_POLL_INTERVAL).await;
        }
    }

    /// Publishes the failing workers to the other nodes. Never returns.
    pub async fn gossip_failing(&self, gossip: &Gossip) {
        loop {
            let failing: Vec<_> =
                self.failing().iter().take(MAX_REPORTED_FAILING).map(ToString::to_string).collect();
            match failing.is_empty() {
                true => gossip.remove(FAILING_GOSSIP_KEY),
                false => gossip.set(FAILING_GOSSIP_KEY, failing.join(",")),
            }
            sleep(GOSSIP_INTERVAL).await;
        }
    }
}

/// Reads the failing workers from another node's gossip. Malformed entries are skipped.
#[must_use]
pub fn failing_in_gossip(values: &BTreeMap<String, String>) -> Vec<WorkerId> {
    let entries = values.get(FAILING_GOSSIP_KEY).into_iter().flat_map(|list| list.split(','));
    entries.filter_map(WorkerId::parse).take(MAX_REPORTED_FAILING).collect()
}

/// Identifies a worker within a node. Displayed as `g1/email`, or as `search-index` for a node-wide worker.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct WorkerId {
    /// `None` for a node-wide worker.
    pub group: Option<GroupId>,
    /// Appears in metrics, so it must stay stable across versions.
    pub name: String,
}

impl WorkerId {
    fn parse(text: &str) -> Option<Self> {
        let (group, name) = match text.split_once('/') {
            Some((group, name)) => (Some(GroupId(group.strip_prefix('g')?.parse().ok()?)), name),
            None => (None, text),
        };
        // The name is printed on an operator's terminal.
        let is_valid =
            (1..=40).contains(&name.len()) && name.bytes().all(|byte| matches!(byte, b'a'..=b'z' | b'-'));
        is_valid.then(|| Self { group, name: name.to_owned() })
    }
}

impl std::fmt::Display for WorkerId {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self.group {
            Some(group) => write!(f, "{group}/{}", self.name),
            None => f.write_str(&self.name),
        }
    }
}

/// The health of a worker. Counters start at zero when the process starts.
#[derive(Debug, Clone)]
pub struct WorkerStatus {
    /// The worker's group and name.
    pub id: WorkerId,
    /// True after three consecutive crashes, after three item panics less than five minutes apart, or after
    /// at least three errors and a minute without a success.
    pub is_failing: bool,
    /// Time since the last success. Zero while a healthy worker is idle, or waits to become the leader.
    pub since_success: Duration,
    /// How often the loop was restarted after a panic or an unexpected exit.
    pub restarts: u64,
    /// Panics of the loop and of [isolated](Worker::catch_panic) items.
    pub panics: u64,
}

/// Error returned when processing one item panicked. The panic has been logged and counted.
#[derive(Debug, thiserror::Error)]
#[error("internal error")]
pub struct PanicError;

/// Supervises one loop and records its health.
#[derive(Clone)]
pub struct Worker {
    id: WorkerId,
    health: Arc<Mutex<Health>>,
    rows: &'static RowCounter,
    /// `None` if the worker has no replica.
    leadership: Option<watch::Receiver<LeaderView>>,
    stopping: CancellationToken,
}

impl Worker {
    pub(crate) fn with_leadership(self, leadership: watch::Receiver<LeaderView>) -> Self {
        Self { leadership: Some(leadership), ..self }
    }

    /// Marks a worker that sends messages to people, who would get duplicates if the next leader repeated its
    /// work. A shutdown waits longer for it, and a planned leadership transfer pauses it first.
    #[must_use]
    pub fn sending_messages(self) -> Self {
        self.health().sends_messages = true;
        self
    }

    /// Sets the stop token. A loop that returns after `stopping` is cancelled is not restarted.
    #[must_use]
    pub fn with_stop_token(self, stopping: CancellationToken) -> Self {
        Self { stopping, ..self }
    }

    /// Runs the loop that `start` creates, and creates another after a panic or an unexpected exit. Returns
    /// only if the loop ends after its replica was closed or its [stop token](Self::with_stop_token) was cancelled.
    pub async fn run<F: Future<Output = ()>>(&self, mut start: impl FnMut() -> F) {
        let _running = RunGuard(self);
        let mut crashes = 0_u32;
        loop {
            let started = Instant::now();
            // Boxed, because some loops are too large to nest on the stack.
            let end = AssertUnwindSafe(CountRows(self.rows, Box::pin(async { start().await })))
                .catch_unwind()
                .await;
            if self.is_stopping() {
                return;
            }
            if started.elapsed() >= STABLE_AFTER {
                crashes = 0;
            }
            let delay = RESTART_BACKOFF.delay(crashes);
            crashes = crashes.saturating_add(1);
            self.health().record_crash(crashes, end.is_err());
            let cause = end.as_ref().err().map_or("unexpected exit", |panic| panic_message(panic.as_ref()));
            tracing::error!(worker = %self.id, cause, ?delay, "background worker crashed; will restart");
            if self.stopping.run_until_cancelled(sleep(delay)).await.is_none() {
                return;
            }
        }
    }

    /// Like [`run`](Self::run), but only while this node leads the group. Each term gets a fresh loop. When
    /// the term ends, rounds in progress finish before the loop is dropped, so that they can commit what they
    /// sent. Returns when the replica is closed.
    pub async fn run_on_leader<F: Future<Output = ()>>(&self, mut start: impl FnMut() -> F) {
        let Some(mut views) = self.leadership.clone() else { return self.run(start).await };
        while let Ok(term) = views.wait_for(|view| view.is_home).await.map(|view| view.term) {
            self.health().is_deposed = false;
            let deposed = async {
                _ = views.wait_for(|view| !view.is_home || view.term != term).await;
                self.health().is_deposed = true;
                while self.health().rounds > 0 && !self.is_stopping() {
                    sleep(DRAIN_POLL_INTERVAL).await;
                }
            };
            tokio::select! {
                biased;
                () = deposed => if self.is_stopping() { return },
                () = self.run(&mut start) => return,
            }
        }
    }

    /// Does one unit of work and records its result. During a shutdown or after a loss of leadership, the
    /// work is not started and the future never resolves.
    ///
    /// # Errors
    /// The error of `work`. The caller logs it and retries.
    pub fn try_round<T, E>(
        &self,
        work: impl Future<Output = Result<T, E>>,
    ) -> impl Future<Output = Result<T, E>> {
        // An `async fn` would hold `work` twice, and some rounds are large.
        let work = Box::pin(work);
        async move {
            let _busy = self.begin_work().await;
            self.record_result(work.await)
        }
    }

    /// Like [`try_round`](Self::try_round), for work that handles its own errors.
    pub fn run_round<T>(&self, work: impl Future<Output = T>) -> impl Future<Output = T> {
        self.try_round(work.map(Ok::<T, Infallible>)).map(|Ok(done)| done)
    }

    /// Does a [round](Self::run_round) if this node leads the group. For loops that poll on every replica and
    /// whose rounds handle a change of leader themselves.
    pub fn run_round_if_leader<T>(&self, work: impl Future<Output = T>) -> impl Future<Output = Option<T>> {
        let is_leader = self.leadership.as_ref().is_none_or(|views| views.borrow().is_home);
        if !is_leader {
            self.health().clear();
        }
        OptionFuture::from(is_leader.then(|| self.run_round(work)))
    }

    /// Processes one item, such as an e-mail or a payment, so that its panic affects neither the loop nor
    /// other items.
    ///
    /// # Errors
    /// If `work` panicked. The caller schedules the item for a retry.
    pub fn catch_panic<T>(
        &self,
        work: impl Future<Output = T>,
    ) -> impl Future<Output = Result<T, PanicError>> {
        // An item may run in a task of its own.
        AssertUnwindSafe(CountRows(self.rows, Box::pin(work))).catch_unwind().map(|end| {
            end.map_err(|panic| {
                self.health().record_item_panic();
                let cause = panic_message(panic.as_ref());
                tracing::error!(worker = %self.id, cause, "background worker panicked on an item; will retry it");
                PanicError
            })
        })
    }

    /// Records the result of a step that is not a round of its own, and passes the result on.
    ///
    /// # Errors
    /// The error in `result`.
    pub fn record_result<T, E>(&self, result: Result<T, E>) -> Result<T, E> {
        match result {
            Ok(_) => self.record_success(),
            Err(_) => self.record_error(),
        }
        result
    }

    /// Records a success of work that does not run inside [`run_round`](Self::run_round).
    pub fn record_success(&self) {
        self.health().record_success();
    }

    /// Records an error of work that does not run inside [`run_round`](Self::run_round).
    pub fn record_error(&self) {
        self.health().record_error();
    }

    /// Like [`mark_busy`](Self::mark_busy), but never resolves during a shutdown or after a loss of leadership.
    /// A paused worker waits. Otherwise it resolves without yielding.
    #[compile_once]
    pub async fn begin_work(&self) -> BusyGuard<'_> {
        while self.is_paused() {
            sleep(DRAIN_POLL_INTERVAL).await;
        }
        let busy = self.mark_busy();
        if self.is_ending() {
            drop(busy);
            return std::future::pending().await;
        }
        busy
    }

    /// Marks work in progress that spans several iterations of the loop. A drain waits until the guard is
    /// dropped.
    #[must_use]
    pub fn mark_busy(&self) -> BusyGuard<'_> {
        self.health().begin_round();
        BusyGuard(self)
    }

    /// Whether the loop is about to be dropped or is paused, and must not start more work.
    #[must_use]
    pub fn is_draining(&self) -> bool {
        self.is_paused() || self.is_ending()
    }

    fn is_paused(&self) -> bool {
        self.health().transfers > 0
    }

    fn is_ending(&self) -> bool {
        let health = self.health();
        health.is_closed || health.is_deposed
    }

    fn is_stopping(&self) -> bool {
        self.stopping.is_cancelled()
            || self.leadership.as_ref().is_some_and(|views| views.has_changed().is_err())
    }

    fn health(&self) -> MutexGuard<'_, Health> {
        self.health.lock()
    }
}

/// Work in progress; see [`Worker::mark_busy`].
pub struct BusyGuard<'w>(&'w Worker);

impl Drop for BusyGuard<'_> {
    fn drop(&mut self) {
        self.0.health().rounds -= 1;
    }
}

/// Keeps a worker paused.
struct PauseGuard(Arc<Mutex<Health>>);

impl PauseGuard {
    fn new(health: &Arc<Mutex<Health>>) -> Self {
        health.lock().transfers += 1;
        Self(Arc::clone(health))
    }
}

impl Drop for PauseGuard {
    fn drop(&mut self) {
        self.0.lock().transfers -= 1;
    }
}

/// Clears a worker's failures when it stops running, so that a former leader is not reported.
struct RunGuard<'w>(&'w Worker);

impl Drop for RunGuard<'_> {
    fn drop(&mut self) {
        self.0.health().clear();
    }
}

/// Attributes the rows that a future reads to a worker.
struct CountRows<F>(&'static RowCounter, Pin<Box<F>>);

impl<F: Future> Future for CountRows<F> {
    type Output = F::Output;

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<F::Output> {
        let _attribution = self.0.enter();
        self.1.as_mut().poll(context)
    }
}

async fn drain(id: &WorkerId, health: &Mutex<Health>) {
    let idle = async {
        while health.lock().rounds > 0 {
            sleep(DRAIN_POLL_INTERVAL).await;
        }
    };
    let limit = if health.lock().sends_messages { SEND_DRAIN_TIMEOUT } else { DRAIN_TIMEOUT };
    if timeout(limit, idle).await.is_err() {
        tracing::warn!(worker = %id, "background worker did not finish in time; the next leader repeats its work");
    }
}

fn panic_message(panic: &(dyn Any + Send)) -> &str {
    let formatted = panic.downcast_ref::<String>().map(String::as_str);
    formatted.or_else(|| panic.downcast_ref::<&str>().copied()).unwrap_or("panic")
}
