//! The executor of the commit pipeline: one thread per file, or tokio tasks in simulation.
//!
//! The work on each file is one async loop. On a dedicated thread the loop never yields: its receiver blocks
//! and there is no [`PipelinePacer`], so it runs to completion in its first poll. As a task, it shares one
//! thread with everything else and its receiver yields. The [`PipelinePacer`] can then delay the loop at each
//! [`PipelineStep`], either to simulate disk latency or indefinitely to simulate a crash.

use std::fmt;
use std::sync::{Arc, mpsc};
use std::thread::{self, JoinHandle};

use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use tokio::sync::mpsc as tasks;
use tokio::time::Instant;

use super::DatabaseFile;
use super::failure::FailureFlag;

/// A point in the commit pipeline at which a simulation can pause it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum PipelineStep {
    /// Jobs for `log.redb` were dequeued, but nothing is written yet.
    LogTaken,
    /// The log jobs are durable, but no sender has been notified yet.
    LogWritten,
    /// The sender of one log job has been notified.
    LogNotified,
    /// Jobs for `state.redb` were dequeued, but nothing is applied yet.
    StateTaken,
    /// The state jobs are committed but not synced, and no sender has been notified yet.
    StateCommitted,
    /// The sender of one state job has been notified.
    StateNotified,
    /// The state is about to be synced to disk.
    StateSyncing,
    /// The state is durable, but no group has been notified yet.
    StateSynced,
}

impl PipelineStep {
    /// All steps.
    pub const ALL: [Self; 8] = [
        Self::LogTaken,
        Self::LogWritten,
        Self::LogNotified,
        Self::StateTaken,
        Self::StateCommitted,
        Self::StateNotified,
        Self::StateSyncing,
        Self::StateSynced,
    ];
}

/// Controls the speed of a simulated pipeline, and can halt it.
pub trait PipelinePacer: Send + Sync + 'static {
    /// Called when the pipeline reaches `step`. The pipeline continues when the future resolves.
    fn reached(&self, step: PipelineStep) -> BoxFuture<'static, ()>;
}

/// Bugs that a simulation injects to prove that its checks detect them. A store that runs on threads never
/// enables any.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct InjectedBugs {
    /// Commits `log.redb` without syncing.
    pub log_unsynced: bool,
    /// Occasionally omits a group's progress from a state transaction, so that a restart reapplies entries.
    pub progress_unwritten: bool,
    /// Applies each entry's commands twice.
    pub applied_twice: bool,
    /// Grants votes regardless of the term.
    pub term_ignored: bool,
    /// Responds as the leader without confirming leadership.
    pub epoch_unchecked: bool,
    /// Advances the state machine's time by 15 minutes at this index, in every group. From the next command
    /// on, its state differs from that of unaffected nodes.
    pub time_jumps_at: Option<u64>,
    /// Makes a follower skip the last command of the entry at this index, in every group with three or more
    /// voters.
    pub leaves_out_at: Option<u64>,
    /// Disables state comparison between replicas.
    pub uncompared: bool,
    /// Trusts the local clock without comparing it with the peers' clocks.
    pub clock_uncompared: bool,
    /// Disables the exchange of restart counters with peers, so that outdated copies of a node are not
    /// detected.
    pub starts_uncompared: bool,
    /// Disables page checksums for `state.redb`.
    pub pages_unchecked: bool,
}

/// Settings for running the pipeline as tasks on the current runtime, for simulation.
#[derive(Clone)]
pub struct SimulationOptions {
    /// Controls the pipeline's speed.
    pub pace: Arc<dyn PipelinePacer>,
    /// The bugs to inject.
    pub sabotage: InjectedBugs,
}

impl fmt::Debug for SimulationOptions {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("SimulationOptions").field("sabotage", &self.sabotage).finish_non_exhaustive()
    }
}

/// Runs the loops that write `log.redb` and `state.redb`, either on dedicated threads or as tokio tasks.
#[derive(Clone)]
pub(super) enum PipelineExecutor {
    Threads,
    Tasks(SimulationOptions),
}

impl PipelineExecutor {
    pub(super) fn injected_bugs(&self) -> InjectedBugs {
        match self {
            Self::Threads => InjectedBugs::default(),
            Self::Tasks(tasks) => tasks.sabotage,
        }
    }

    /// Creates the channel that carries jobs to a writer loop.
    pub(super) fn job_channel<T>(&self) -> (JobSender<T>, JobReceiver<T>) {
        match self {
            Self::Threads => {
                let (sender, receiver) = mpsc::channel();
                (JobSender::Thread(sender), JobReceiver::Thread(receiver))
            }
            Self::Tasks(_) => {
                let (sender, receiver) = tasks::unbounded_channel();
                (JobSender::Task(sender), JobReceiver::Task(receiver))
            }
        }
    }

    /// Starts a writer loop. A panic in the loop is reported as a store failure.
    pub(super) fn spawn_worker(
        &self,
        name: &str,
        volume: DatabaseFile,
        failure: &FailureFlag,
        work: impl Future<Output = ()> + Send + 'static,
    ) -> std::io::Result<WorkerHandle> {
        let failure = failure.clone();
        match self {
            Self::Threads => {
                let work = move || {
                    let _guard = failure.panic_guard(volume);
                    let through = work.now_or_never();
                    // Nothing that the loop awaits on a thread ever yields; see the module documentation.
                    debug_assert!(through.is_some(), "a loop on a dedicated thread must not yield");
                };
                thread::Builder::new().name(name.to_owned()).spawn(work).map(WorkerHandle::Thread)
            }
            Self::Tasks(_) => Ok(WorkerHandle::Task(tokio::spawn(async move {
                let _guard = failure.panic_guard(volume);
                work.await;
            }))),
        }
    }

    pub(super) async fn pause_at(&self, step: PipelineStep) {
        if let Self::Tasks(tasks) = self {
            tasks.pace.reached(step).await;
        }
    }
}

/// The join handle of a running writer loop.
pub(super) enum WorkerHandle {
    Thread(JoinHandle<()>),
    Task(tokio::task::JoinHandle<()>),
}

impl WorkerHandle {
    /// Waits for the writer loops to finish.
    pub(super) async fn join_all(workers: Vec<Self>) {
        let mut threads = Vec::new();
        for worker in workers {
            match worker {
                Self::Thread(thread) => threads.push(thread),
                // A panic in the task has already been raised as a store failure.
                Self::Task(task) => _ = task.await,
            }
        }
        if threads.is_empty() {
            return;
        }
        let joined = tokio::task::spawn_blocking(move || {
            for thread in threads {
                // A panic in the thread has already been raised as a store failure.
                let _ = thread.join();
            }
        });
        // The closure does not panic, and if the runtime is shutting down the result no longer matters.
        let _ = joined.await;
    }
}

/// The sending half of a job channel. It is unbounded because producers are limited elsewhere: a group has
/// only a few entries in flight and one pending apply job.
pub(super) enum JobSender<T> {
    Thread(mpsc::Sender<T>),
    Task(tasks::UnboundedSender<T>),
}

impl<T> JobSender<T> {
    /// Sends a job. Returns `false` if the loop has exited.
    pub(super) fn send(&self, job: T) -> bool {
        match self {
            Self::Thread(sender) => sender.send(job).is_ok(),
            Self::Task(sender) => sender.send(job).is_ok(),
        }
    }
}

/// The receiving half of a job channel.
pub(super) enum JobReceiver<T> {
    Thread(mpsc::Receiver<T>),
    Task(tasks::UnboundedReceiver<T>),
}

/// The result of waiting for a job with a deadline.
pub(super) enum NextJob<T> {
    Job(T),
    Due,
    /// All senders have been dropped.
    End,
}

impl<T> JobReceiver<T> {
    /// Waits for the next job. Returns `None` once all senders have been dropped.
    pub(super) async fn recv(&mut self) -> Option<T> {
        match self {
            Self::Thread(receiver) => receiver.recv().ok(),
            Self::Task(receiver) => receiver.recv().await,
        }
    }

    /// Waits for the next job until `due`.
    pub(super) async fn recv_until(&mut self, due: Instant) -> NextJob<T> {
        match self {
            Self::Thread(receiver) => {
                match receiver.recv_timeout(due.saturating_duration_since(Instant::now())) {
                    Ok(job) => NextJob::Job(job),
                    Err(mpsc::RecvTimeoutError::Timeout) => NextJob::Due,
                    Err(mpsc::RecvTimeoutError::Disconnected) => NextJob::End,
                }
            }
            Self::Task(receiver) => match tokio::time::timeout_at(due, receiver.recv()).await {
                Ok(Some(job)) => NextJob::Job(job),
                Ok(None) => NextJob::End,
                Err(_due) => NextJob::Due,
            },
        }
    }

    /// Returns a queued job, if any, without waiting.
    pub(super) fn try_recv(&mut self) -> Option<T> {
        match self {
            Self::Thread(receiver) => receiver.try_recv().ok(),
            Self::Task(receiver) => receiver.try_recv().ok(),
        }
    }
}
