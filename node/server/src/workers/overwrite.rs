//! Removes erased data from this node's database files within `storage.erase_within`.
//!
//! A round starts every eighth of that time. It purges the log entries that are older than half of it, and
//! overwrites them in `log.redb`. If data was erased from `state.redb` or `feed.redb`, a round also overwrites
//! it there, at most once in a third of that time. The rest of the time is a margin for slow rounds, for on-sales,
//! during which a round waits, and for pages that a backup was still reading.

use std::cell::Cell;
use std::path::Path;
use std::time::{Duration, Instant};

use marquee_http::App;
use marquee_replication::feed::FeedStoreError;
use marquee_replication::{Pause, Store, StoreError};
use tokio::runtime::Handle;
use tokio::time::sleep;

use crate::workers::forecast::RUSH_VISITORS_MIN;

/// An empty file in the data directory. Its modification time is the end of the last round that included the state.
const MARKER_FILE: &str = "last-overwrite";
/// The longest wait for the first round, so that a node that is restarted often still has rounds.
const FIRST_ROUND_DELAY_MAX: Duration = Duration::from_secs(600);
/// The time that Raft gets to carry out a purge. A later purge is overwritten by the next round.
const PURGE_DELAY: Duration = Duration::from_millis(200);
/// Each step is followed by a pause this many times as long, which leaves most of the disk's time to requests.
const PAUSE_FACTOR: u32 = 4;
/// How often a pause checks for a shutdown and for the end of an on-sale.
const POLL_INTERVAL: Duration = Duration::from_millis(200);

#[derive(Debug, thiserror::Error)]
enum RoundError {
    #[error(transparent)]
    Store(#[from] StoreError),
    #[error(transparent)]
    Feed(#[from] FeedStoreError),
    #[error("cannot write {MARKER_FILE}: {0}")]
    Marker(#[from] std::io::Error),
}

/// Runs until the node stops. When it returns, it no longer uses the files.
pub(crate) async fn run_overwrite_worker(app: App, store: Store) {
    if app.settings.storage.erase_within.is_zero() {
        return;
    }
    let worker =
        app.replica.context().workers.register(None, "overwrite").with_stop_token(app.stopping.clone());
    worker.run(|| run_rounds(app.clone(), store.clone())).await;
}

async fn run_rounds(app: App, store: Store) {
    let interval = app.settings.storage.erase_within / 8;
    let mut delay = interval.min(FIRST_ROUND_DELAY_MAX);
    while app.stopping.run_until_cancelled(sleep(delay)).await.is_some() {
        let app = app.clone();
        let store = store.clone();
        let runtime = Handle::current();
        let round = tokio::task::spawn_blocking(move || {
            let begun = Instant::now();
            let wait_left = Cell::new(interval);
            let pause = |step: Duration| pause_after_step(&app, step, &wait_left);
            // A failure in one file must not keep the data in the others.
            let log = overwrite_log(&app, &store, &runtime, &pause);
            let state = overwrite_state(&app, &store, &pause);
            for error in [log, state].into_iter().filter_map(Result::err) {
                tracing::error!(%error, "failed to overwrite erased data in the database files; will retry");
            }
            if begun.elapsed() > 2 * interval {
                tracing::warn!(
                    seconds = begun.elapsed().as_secs(),
                    "overwriting erased data took over a quarter of storage.erase_within, so data can remain \
                     for longer than that setting; increase it"
                );
            }
        });
        // After a panic, the supervisor restarts the worker.
        if round.await.is_err() {
            return;
        }
        delay = interval;
    }
}

/// Sleeps after a step, and then for as long as an on-sale lasts and `wait_left` allows. Returns `false` if the node
/// is stopping.
fn pause_after_step(app: &App, step: Duration, wait_left: &Cell<Duration>) -> bool {
    let mut pause_left = step * PAUSE_FACTOR;
    while !app.stopping.is_cancelled() {
        let delay = if !pause_left.is_zero() {
            pause_left.min(POLL_INTERVAL)
        } else if !wait_left.get().is_zero() && has_on_sale(app) {
            wait_left.set(wait_left.get().saturating_sub(POLL_INTERVAL));
            POLL_INTERVAL
        } else {
            return true;
        };
        std::thread::sleep(delay);
        pause_left = pause_left.saturating_sub(delay);
    }
    false
}

/// Returns whether a group with a replica on this node has or expects many visitors.
fn has_on_sale(app: &App) -> bool {
    let replicas = app.replica.context().replicas();
    let now_ms = app.now_ms();
    replicas.iter().any(|replica| app.demand.visitors(replica.id(), now_ms) >= RUSH_VISITORS_MIN)
}

fn overwrite_log(app: &App, store: &Store, runtime: &Handle, pause: Pause<'_>) -> Result<(), RoundError> {
    for replica in app.replica.context().replicas() {
        match replica.group().last_entry_older_than(app.settings.storage.erase_within / 2) {
            Ok(Some(index)) => runtime.block_on(replica.group().purge_log(index)),
            Ok(None) => {}
            Err(error) => {
                tracing::warn!(group = %replica.id(), %error, "failed to find the expired log entries; will retry");
            }
        }
    }
    std::thread::sleep(PURGE_DELAY);
    Ok(store.overwrite_purged_entries(pause)?)
}

fn overwrite_state(app: &App, store: &Store, pause: Pause<'_>) -> Result<(), RoundError> {
    let storage = &app.settings.storage;
    let marker = storage.data_dir.join(MARKER_FILE);
    if file_age(&marker).is_some_and(|age| age < storage.erase_within / 3) {
        return Ok(());
    }
    // The feed goes first, because it reads the marks that the rewrite removes.
    let feed = overwrite_feed(app, pause);
    for replica in app.replica.context().replicas() {
        replica.group().rewrite_erased_tables(pause)?;
    }
    let has_overwritten = store.overwrite_erased_pages(pause)? | feed?;
    let damaged = storage.data_dir.join("state.redb.damaged");
    if damaged.exists() {
        tracing::warn!(
            file = %damaged.display(),
            "this copy of a corrupt state can contain erased data; delete it once the cluster is healthy"
        );
    }
    // A shutdown ends each step early, so the round is incomplete.
    if has_overwritten && !app.stopping.is_cancelled() {
        std::fs::write(marker, "")?;
    }
    Ok(())
}

/// Returns whether the feed had anything to overwrite.
fn overwrite_feed(app: &App, pause: Pause<'_>) -> Result<bool, RoundError> {
    let Some(net) = &app.net else { return Ok(false) };
    let mut is_due = net.feed.has_erased_bytes()?;
    for replica in app.replica.context().replicas() {
        // A version that did not record its erasures in the state did not record them in the feed either.
        is_due |= replica.group().erased_tables()?.iter().any(String::is_empty);
    }
    if is_due {
        net.feed.overwrite_deleted_objects(pause)?;
    }
    Ok(is_due)
}

/// Returns `None` if the file is missing or dated in the future.
fn file_age(file: &Path) -> Option<Duration> {
    std::fs::metadata(file).ok()?.modified().ok()?.elapsed().ok()
}
