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

use super::DatabaseFile;
use super::error::StoreFailure;
use super::executor::{JobReceiver, NextJob, PipelineExecutor, PipelineStep};
use super::failure::FailureFlag;
use super::progress::ApplyProgress;
use super::snapshot_cache::SnapshotCache;
use crate::machine::MachineError;

/// The maximum number of jobs per transaction, which bounds latency.
const BATCH_JOBS_MAX: usize = 1024;
/// An early sync waits this many times as long as the previous sync took, so that a slow disk leaves time for jobs.
const SYNC_PAUSE_FACTOR: u32 = 3;

/// A write to a group's state. A job that is dropped without a call to [`committed`](Self::committed) has
/// failed: its waiter sees the channel close, and [`Store::stopped_error`](super::Store::stopped_error) returns the
/// reason.
pub(crate) trait StateJob: Send {
    /// Writes to the transaction, including the group's progress, and returns that progress.
    fn apply(&mut self, state: &WriteTransaction) -> Result<GroupProgress, MachineError>;

    /// Updates the [marks](super::ErasureMarks) for the data that [`apply`](Self::apply) erased, in its transaction.
    fn mark_erasures(&self, _state: &WriteTransaction) -> Result<(), redb::Error> {
        Ok(())
    }

    /// Called once the transaction is committed and visible to readers.
    fn committed(self: Box<Self>);
}

/// The progress of one group.
pub(crate) struct GroupProgress {
    pub(crate) group: u64,
    pub(crate) progress: ApplyProgress,
}

/// The watch channels that publish each group's durable progress.
pub(super) type DurableProgressSenders = Arc<Mutex<BTreeMap<u64, watch::Sender<ApplyProgress>>>>;

/// The state thread's counters.
#[derive(Debug, Default)]
pub(super) struct StateCounters {
    pub(super) commits: AtomicU64,
    pub(super) syncs: AtomicU64,
}

/// A message to the state thread.
pub(crate) enum StateMessage {
    Job(Box<dyn StateJob>),
    /// Syncs to disk immediately, then notifies the sender.
    Sync(oneshot::Sender<()>),
    /// Brings the next periodic sync forward, as far as [`SYNC_PAUSE_FACTOR`] allows.
    SyncEarly,
}

/// The worker that writes `state.redb`.
pub(super) struct StateWriter {
    /// Declared first, so that its transactions end before the database closes.
    pub(super) snapshots: Arc<SnapshotCache>,
    pub(super) database: Arc<Database>,
    pub(super) failure: FailureFlag,
    pub(super) durable: DurableProgressSenders,
    pub(super) counts: Arc<StateCounters>,
    pub(super) sync_interval: Duration,
    /// Whether the store has files in which erased data is overwritten.
    pub(super) marks_erasures: bool,
    pub(super) drive: PipelineExecutor,
}

/// Messages that have been dequeued but not completed.
#[derive(Default)]
struct MessageBatch {
    jobs: Vec<Box<dyn StateJob>>,
    /// The callers waiting for a sync.
    syncs: Vec<oneshot::Sender<()>>,
}

/// Progress that is committed but not yet synced.
#[derive(Default)]
struct UnsyncedProgress {
    progress: BTreeMap<u64, ApplyProgress>,
    /// The deadline for the next sync.
    due: Option<Instant>,
    /// The earliest time for an early sync. `None` before the first sync.
    early_sync_from: Option<Instant>,
}

impl StateWriter {
    /// Runs until all senders are dropped, then syncs to disk. Stops early if a transaction fails.
    pub(super) async fn run(self, mut messages: JobReceiver<StateMessage>) {
        let mut unsynced = UnsyncedProgress::default();
        // A waiter looks up the failure as soon as its job is dropped. Declare `taken` before the guard, so
        // that jobs are dropped after the failure is recorded, even on a panic.
        let mut taken = MessageBatch::default();
        let _guard = self.failure.panic_guard(DatabaseFile::State);
        if let Err(failure) = self.process_messages(&mut messages, &mut taken, &mut unsynced).await {
            self.failure.raise(failure);
        }
    }

    async fn process_messages(
        &self,
        messages: &mut JobReceiver<StateMessage>,
        taken: &mut MessageBatch,
        unsynced: &mut UnsyncedProgress,
    ) -> Result<(), StoreFailure> {
        loop {
            let next = match unsynced.due {
                None => messages.recv().await.map_or(NextJob::End, NextJob::Job),
                Some(due) => messages.recv_until(due).await,
            };
            match next {
                NextJob::Job(message) => self.process_batch(message, messages, taken, unsynced).await?,
                NextJob::Due => self.sync(unsynced).await?,
                NextJob::End => return self.sync(unsynced).await,
            }
            if unsynced.due.is_some_and(|due| due <= Instant::now()) {
                self.sync(unsynced).await?;
            }
        }
    }

    async fn process_batch(
        &self,
        first: StateMessage,
        messages: &mut JobReceiver<StateMessage>,
        taken: &mut MessageBatch,
        unsynced: &mut UnsyncedProgress,
    ) -> Result<(), StoreFailure> {
        let MessageBatch { jobs, syncs } = taken;
        let mut next = Some(first);
        while let Some(message) = next {
            match message {
                StateMessage::Job(job) => jobs.push(job),
                StateMessage::Sync(done) => syncs.push(done),
                StateMessage::SyncEarly => {
                    let earliest = unsynced.early_sync_from.unwrap_or_else(Instant::now);
                    unsynced.due = unsynced.due.map(|due| due.min(earliest));
                }
            }
            next = if jobs.len() < BATCH_JOBS_MAX { messages.try_recv() } else { None };
        }
        if !jobs.is_empty() {
            self.drive.pause_at(PipelineStep::StateTaken).await;
            self.commit(jobs, unsynced)?;
            self.drive.pause_at(PipelineStep::StateCommitted).await;
            for job in jobs.drain(..) {
                job.committed();
                self.drive.pause_at(PipelineStep::StateNotified).await;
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

    fn commit(
        &self,
        jobs: &mut [Box<dyn StateJob>],
        unsynced: &mut UnsyncedProgress,
    ) -> Result<(), StoreFailure> {
        let mut state = self.database.begin_write().map_err(storage_failure)?;
        state.set_durability(Durability::None).map_err(storage_failure)?;
        let mut come = Vec::with_capacity(jobs.len());
        for job in jobs {
            let progress =
                job.apply(&state).map_err(|error| StoreFailure::Machine { reason: error.format_chain() })?;
            if self.marks_erasures {
                job.mark_erasures(&state).map_err(storage_failure)?;
            }
            come.push(progress);
        }
        self.snapshots.suspend_during(|| state.commit().map_err(storage_failure))?;
        self.counts.commits.fetch_add(1, Ordering::Relaxed);
        for GroupProgress { group, progress } in come {
            unsynced.progress.insert(group, progress);
        }
        unsynced.due.get_or_insert_with(|| Instant::now() + self.sync_interval);
        Ok(())
    }

    /// Syncs the committed state to disk and notifies the groups.
    async fn sync(&self, unsynced: &mut UnsyncedProgress) -> Result<(), StoreFailure> {
        if unsynced.due.take().is_none() {
            return Ok(());
        }
        let started = Instant::now();
        self.drive.pause_at(PipelineStep::StateSyncing).await;
        let mut state = self.database.begin_write().map_err(storage_failure)?;
        state.set_durability(Durability::Immediate).map_err(storage_failure)?;
        state.set_quick_repair(true);
        self.snapshots.suspend_during(|| state.commit().map_err(storage_failure))?;
        self.counts.syncs.fetch_add(1, Ordering::Relaxed);
        unsynced.early_sync_from = Some(Instant::now() + started.elapsed() * SYNC_PAUSE_FACTOR);
        self.drive.pause_at(PipelineStep::StateSynced).await;
        let watches = self.durable.lock();
        for (group, progress) in std::mem::take(&mut unsynced.progress) {
            if let Some(watch) = watches.get(&group) {
                watch.send_replace(progress);
            }
        }
        Ok(())
    }
}

fn storage_failure(error: impl Into<redb::Error>) -> StoreFailure {
    StoreFailure::Storage { volume: DatabaseFile::State, reason: error.into().to_string() }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::store::{Store, StoreError, StoreOptions};

    /// A job that fails, and looks up the store's failure when it is dropped.
    struct FailingJob {
        panics: bool,
        store: Store,
        notify: Option<oneshot::Sender<StoreError>>,
    }

    impl StateJob for FailingJob {
        fn apply(&mut self, _state: &WriteTransaction) -> Result<GroupProgress, MachineError> {
            assert!(!self.panics, "it panics");
            Err(std::io::Error::other("it fails").into())
        }

        fn committed(self: Box<Self>) {}
    }

    impl Drop for FailingJob {
        fn drop(&mut self) {
            let notify = self.notify.take().map(|notify| notify.send(self.store.stopped_error()));
            assert!(notify.is_some_and(|notify| notify.is_ok()), "the test should still be waiting");
        }
    }

    /// A job of group 1 that writes nothing, and reports its commit.
    struct EmptyJob(oneshot::Sender<()>);

    impl StateJob for EmptyJob {
        fn apply(&mut self, _state: &WriteTransaction) -> Result<GroupProgress, MachineError> {
            Ok(GroupProgress { group: 1, progress: ApplyProgress::default() })
        }

        fn committed(self: Box<Self>) {
            self.0.send(()).unwrap();
        }
    }

    #[tokio::test]
    async fn early_sync_does_not_wait_for_the_interval() {
        let folder = tempfile::tempdir().unwrap();
        let options =
            StoreOptions { sync_interval: Duration::from_hours(24), ..StoreOptions::new(folder.path()) };
        let store = Store::open(options).unwrap();
        let mut durable = store.watch_durable_progress(1, ApplyProgress::default());
        for earlier_syncs in 0..2 {
            let (sender, committed) = oneshot::channel();
            store.submit_state_job(Box::new(EmptyJob(sender))).unwrap();
            committed.await.unwrap();
            assert_eq!(store.metrics().state_syncs, earlier_syncs);
            store.request_early_sync();
            tokio::time::timeout(Duration::from_secs(600), durable.changed()).await.unwrap().unwrap();
        }
        store.close().await.unwrap();
    }

    #[tokio::test]
    async fn failure_is_recorded_before_a_failed_job_is_dropped() {
        for (panics, reason) in [(false, "it fails"), (true, "panicked")] {
            let folder = tempfile::tempdir().unwrap();
            let store = Store::open(StoreOptions::new(folder.path())).unwrap();
            let (notify, reasons) = oneshot::channel();
            let job = FailingJob { panics, store: store.clone(), notify: Some(notify) };
            store.submit_state_job(Box::new(job)).unwrap();
            let found = reasons.await.unwrap().to_string();
            assert!(found.contains(reason), "{found}");
            let closed = store.close().await.unwrap_err().to_string();
            assert!(closed.contains(reason), "{closed}");
        }
    }
}
