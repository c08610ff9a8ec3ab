//! `state.redb`: the state of all groups, written by one thread.
//!
//! The thread applies all queued jobs, of any group, in one unsynced write transaction (`Durability::None`).
//! That is safe because the entries are in the log and are replayed after a crash. Once per sync interval, an
//! empty transaction with `Durability::Immediate` and quick repair makes everything durable. The groups are
//! then notified and may purge their logs up to that point. Every transaction stores the groups' progress
//! with their state, so the state that survives a crash records which entries it includes.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use redb::{Database, Durability, WriteTransaction};
use tokio::sync::{oneshot, watch};
use tokio::time::Instant;

use super::Volume;
use super::drive::{Drive, Jobs, Next, Step};
use super::error::StoreFailure;
use super::failure::FailureFlag;
use super::progress::Progress;
use crate::machine::MachineError;

/// The maximum number of jobs per transaction, which bounds latency.
const JOBS_MAX: usize = 1024;

/// A write to a group's state. A job that is dropped without a call to [`committed`](Self::committed) has
/// failed: its waiter sees the channel close, and [`Store::stopped`](super::Store::stopped) returns the
/// reason.
pub(crate) trait StateJob: Send {
    /// Writes to the transaction, including the group's progress, and returns that progress.
    fn apply(&mut self, state: &WriteTransaction) -> Result<GroupProgress, MachineError>;

    /// Called once the transaction is committed and visible to readers.
    fn committed(self: Box<Self>);
}

/// The progress of one group.
pub(crate) struct GroupProgress {
    pub(crate) group: u64,
    pub(crate) progress: Progress,
}

/// The watch channels that publish each group's durable progress.
pub(super) type DurableWatches = Arc<Mutex<BTreeMap<u64, watch::Sender<Progress>>>>;

/// The state thread's counters.
#[derive(Debug, Default)]
pub(super) struct StateCounts {
    pub(super) commits: AtomicU64,
    pub(super) syncs: AtomicU64,
}

/// A message to the state thread.
pub(crate) enum StateMessage {
    Job(Box<dyn StateJob>),
    /// Syncs to disk immediately, then notifies the sender.
    Sync(oneshot::Sender<()>),
}

/// The worker that writes `state.redb`.
pub(super) struct StateWork {
    pub(super) database: Arc<Database>,
    pub(super) failure: FailureFlag,
    pub(super) durable: DurableWatches,
    pub(super) counts: Arc<StateCounts>,
    pub(super) sync_interval: Duration,
    pub(super) drive: Drive,
}

/// Messages that have been dequeued but not completed.
#[derive(Default)]
struct Taken {
    jobs: Vec<Box<dyn StateJob>>,
    /// The callers waiting for a sync.
    syncs: Vec<oneshot::Sender<()>>,
}

/// Progress that is committed but not yet synced.
#[derive(Default)]
struct Unsynced {
    progress: BTreeMap<u64, Progress>,
    /// The deadline for the next sync.
    due: Option<Instant>,
}

impl StateWork {
    /// Runs until all senders are dropped, then syncs to disk. Stops early if a transaction fails.
    pub(super) async fn run(self, mut messages: Jobs<StateMessage>) {
        let mut unsynced = Unsynced::default();
        // A waiter looks up the failure as soon as its job is dropped. Declare `taken` before the guard, so
        // that jobs are dropped after the failure is recorded, even on a panic.
        let mut taken = Taken::default();
        let _guard = self.failure.guard(Volume::State);
        if let Err(failure) = self.work(&mut messages, &mut taken, &mut unsynced).await {
            self.failure.raise(failure);
        }
    }

    async fn work(
        &self,
        messages: &mut Jobs<StateMessage>,
        taken: &mut Taken,
        unsynced: &mut Unsynced,
    ) -> Result<(), StoreFailure> {
        loop {
            let next = match unsynced.due {
                None => messages.next().await.map_or(Next::End, Next::Job),
                Some(due) => messages.next_until(due).await,
            };
            match next {
                Next::Job(message) => self.take(message, messages, taken, unsynced).await?,
                Next::Due => self.sync(unsynced).await?,
                Next::End => return self.sync(unsynced).await,
            }
            if unsynced.due.is_some_and(|due| due <= Instant::now()) {
                self.sync(unsynced).await?;
            }
        }
    }

    async fn take(
        &self,
        first: StateMessage,
        messages: &mut Jobs<StateMessage>,
        taken: &mut Taken,
        unsynced: &mut Unsynced,
    ) -> Result<(), StoreFailure> {
        let Taken { jobs, syncs } = taken;
        let mut next = Some(first);
        while let Some(message) = next {
            match message {
                StateMessage::Job(job) => jobs.push(job),
                StateMessage::Sync(done) => syncs.push(done),
            }
            next = if jobs.len() < JOBS_MAX { messages.waiting() } else { None };
        }
        if !jobs.is_empty() {
            self.drive.reached(Step::StateTaken).await;
            self.commit(jobs, unsynced)?;
            self.drive.reached(Step::StateCommitted).await;
            for job in jobs.drain(..) {
                job.committed();
                self.drive.reached(Step::StateTold).await;
            }
        }
        if !syncs.is_empty() {
            self.sync(unsynced).await?;
            for done in syncs.drain(..) {
                // The caller may have stopped waiting.
                let _ = done.send(());
            }
        }
        Ok(())
    }

    fn commit(&self, jobs: &mut [Box<dyn StateJob>], unsynced: &mut Unsynced) -> Result<(), StoreFailure> {
        let mut state = self.database.begin_write().map_err(broken)?;
        state.set_durability(Durability::None).map_err(broken)?;
        let mut come = Vec::with_capacity(jobs.len());
        for job in jobs {
            let progress =
                job.apply(&state).map_err(|error| StoreFailure::Machine { reason: error.chain() })?;
            come.push(progress);
        }
        state.commit().map_err(broken)?;
        self.counts.commits.fetch_add(1, Ordering::Relaxed);
        for GroupProgress { group, progress } in come {
            unsynced.progress.insert(group, progress);
        }
        unsynced.due.get_or_insert_with(|| Instant::now() + self.sync_interval);
        Ok(())
    }

    /// Syncs the committed state to disk and notifies the groups.
    async fn sync(&self, unsynced: &mut Unsynced) -> Result<(), StoreFailure> {
        if unsynced.due.take().is_none() {
            return Ok(());
        }
        self.drive.reached(Step::StateSyncing).await;
        let mut state = self.database.begin_write().map_err(broken)?;
        state.set_durability(Durability::Immediate).map_err(broken)?;
        state.set_quick_repair(true);
        state.commit().map_err(broken)?;
        self.counts.syncs.fetch_add(1, Ordering::Relaxed);
        self.drive.reached(Step::StateSynced).await;
        let watches = self.durable.lock();
        for (group, progress) in std::mem::take(&mut unsynced.progress) {
            if let Some(watch) = watches.get(&group) {
                watch.send_replace(progress);
            }
        }
        Ok(())
    }
}

fn broken(error: impl Into<redb::Error>) -> StoreFailure {
    StoreFailure::Storage { volume: Volume::State, reason: error.into().to_string() }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::store::{Store, StoreError, StoreOptions};

    /// A job that fails, and looks up the store's failure when it is dropped.
    struct Failing {
        panics: bool,
        store: Store,
        told: Option<oneshot::Sender<StoreError>>,
    }

    impl StateJob for Failing {
        fn apply(&mut self, _state: &WriteTransaction) -> Result<GroupProgress, MachineError> {
            assert!(!self.panics, "it panics");
            Err(std::io::Error::other("it fails").into())
        }

        fn committed(self: Box<Self>) {}
    }

    impl Drop for Failing {
        fn drop(&mut self) {
            let told = self.told.take().map(|told| told.send(self.store.stopped()));
            assert!(told.is_some_and(|told| told.is_ok()), "the test should still be waiting");
        }
    }

    #[tokio::test]
    async fn failure_is_recorded_before_a_failed_job_is_dropped() {
        for (panics, reason) in [(false, "it fails"), (true, "panicked")] {
            let folder = tempfile::tempdir().unwrap();
            let store = Store::open(StoreOptions::new(folder.path())).unwrap();
            let (told, reasons) = oneshot::channel();
            let job = Failing { panics, store: store.clone(), told: Some(told) };
            store.send_state(Box::new(job)).unwrap();
            let found = reasons.await.unwrap().to_string();
            assert!(found.contains(reason), "{found}");
            let closed = store.close().await.unwrap_err().to_string();
            assert!(closed.contains(reason), "{closed}");
        }
    }
}
