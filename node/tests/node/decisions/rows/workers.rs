//! Counts the rows that each worker reads. Virtual time gives a worker equally many rounds in both chains.

use std::collections::BTreeMap;
use std::time::Duration;

use marquee_cluster::replica::Replica;
use marquee_ledger::store::rows_read;
use marquee_ledger::store::rows_read::{RowCounter, WORKER_SCOPE};
use marquee_ledger::{Command, Request};
use tokio::time::{Instant, advance, sleep};

use super::Cost;
use crate::decisions::scenario::Scenario;

/// Longer than the pause between any worker's rounds.
const CLOCK_JUMP: Duration = Duration::from_secs(7 * 3_600);
const CYCLE_DURATION: Duration = Duration::from_secs(20);
const CYCLES: u32 = 3;

/// Returns each worker's cheapest cycle. Periodic work recurs in every cycle, unlike the work after a start or at a
/// time of day.
pub(super) async fn measure(scenario: &mut Scenario) -> BTreeMap<String, Cost> {
    tokio::time::pause();
    let costs = tokio::select! {
        costs = Box::pin(run_cycles(scenario)) => costs,
        () = advance_slowly() => unreachable!("the ticks never end"),
    };
    tokio::time::resume();
    costs
}

async fn run_cycles(scenario: &mut Scenario) -> BTreeMap<String, Cost> {
    let replica = scenario.node().app.replica.clone();
    // E-mails in flight would time out during a jump.
    finish_cycle(&replica, Instant::now()).await;
    let mut cheapest = BTreeMap::<String, Cost>::new();
    for _cycle in 0..CYCLES {
        let before = rows_by_worker();
        advance(CLOCK_JUMP).await;
        let start = Instant::now();
        sleep(Duration::from_secs(1)).await;
        without_skipping(scenario.run_once("changes")).await;
        finish_cycle(&replica, start).await;
        for (name, rows) in rows_by_worker() {
            let rows = rows - before.get(&name).copied().unwrap_or_default();
            if cheapest.get(&name).is_none_or(|cost| rows < cost.rows) {
                cheapest.insert(name, Cost { rows, size: start.elapsed().as_secs() });
            }
        }
    }
    cheapest
}

/// Commits an entry every second. It waits for the workers' own commands, and wakes workers that watch the log.
async fn finish_cycle(replica: &Replica, start: Instant) {
    while start.elapsed() < CYCLE_DURATION {
        let request = Request { key: None, command: Command::FinishTasks { tasks: Vec::new() } };
        without_skipping(replica.submit_ledger(request)).await.unwrap().result.unwrap();
        sleep(Duration::from_secs(1)).await;
    }
}

/// Runs work that waits for the store's threads. Tokio does not skip to the next timer while a blocking task runs.
async fn without_skipping<T>(work: impl Future<Output = T>) -> T {
    let (_running, finished) = std::sync::mpsc::channel::<()>();
    tokio::task::spawn_blocking(move || finished.recv());
    work.await
}

/// Lets short timers expire while Tokio does not skip.
async fn advance_slowly() {
    let (sender, mut ticks) = tokio::sync::mpsc::channel(1);
    std::thread::spawn(move || {
        while sender.blocking_send(()).is_ok() {
            std::thread::sleep(Duration::from_millis(2));
        }
    });
    while ticks.recv().await.is_some() {
        advance(Duration::from_millis(1)).await;
    }
}

pub(super) fn rows_by_worker() -> BTreeMap<String, u64> {
    let workers = RowCounter::all().into_iter().filter(|counter| counter.scope == WORKER_SCOPE);
    let others = ("<changes>, and tasks outside any worker".to_owned(), rows_read::unattributed());
    workers.map(|counter| (format!("worker {}", counter.name), counter.rows())).chain([others]).collect()
}
