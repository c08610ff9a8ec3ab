//! A node's commit pipeline: two files with one thread each, shared by all groups.
//!
//! `log.redb` stores Raft's entries and votes, with one fsync for all queued writes. `state.redb` stores the
//! state machines' tables; its commits are unsynced, and it is synced to disk once per sync interval. See
//! [`log`] and [`state`] for details.

mod backend_checksummed;
mod backend_encrypted;
mod commit_witness;
mod conversion;
mod corruption;
mod erasure_marks;
mod error;
mod executor;
mod failure;
mod file_mismatch;
mod free_pages;
mod inspection;
mod interrupted_creation;
mod key;
mod key_check;
mod locks;
pub(crate) mod log;
mod offline_files;
mod overwrite;
mod parity;
pub(crate) mod progress;
pub(crate) mod record;
mod snapshot_cache;
pub(crate) mod state;
mod upgrade;
mod xts;

use std::any::Any;
use std::fmt;
use std::fs::{self, File, OpenOptions, Permissions};
use std::io;
use std::os::unix::fs::{OpenOptionsExt, PermissionsExt};
use std::path::{Path, PathBuf};
use std::sync::atomic::Ordering;
use std::sync::{Arc, Weak, mpsc};
use std::time::Duration;

use bytes::Bytes;
use parking_lot::{Mutex, RwLock};
use redb::backends::FileBackend;
use redb::{Builder, Database, ReadTransaction, ReadableDatabase, StorageBackend};
use tokio::sync::{oneshot, watch};

pub(crate) use self::backend_checksummed::ChecksummedBackend;
use self::backend_checksummed::scrub::{SCRUB_INTERVAL, SharedBackend, run_scrub};
use self::backend_encrypted::EncryptedBackend;
use self::commit_witness::CommitWitness;
pub use self::conversion::compaction::compact_store;
pub use self::conversion::{encrypt_store, reencrypt_store};
pub(crate) use self::corruption::CorruptionFlag;
pub use self::corruption::{QuarantinedFile, quarantine_corrupt_state};
pub(crate) use self::erasure_marks::ErasureMarks;
pub use self::error::{StoreError, StoreFailure};
pub use self::executor::{InjectedBugs, PipelinePacer, PipelineStep, SimulationOptions};
use self::executor::{JobReceiver, JobSender, PipelineExecutor, WorkerHandle};
use self::failure::FailureFlag;
pub use self::file_mismatch::FileMismatch;
pub(crate) use self::inspection::LogInspection;
pub use self::inspection::{StateInspection, inspect_log, inspect_state};
use self::interrupted_creation::CreationRecoveryBackend;
pub use self::key::{StorageKey, WeakKeyError};
pub use self::key_check::check_storage_key;
use self::log::{LogCounters, LogJob, LogMetadata, LogReadError, LogWriter};
pub(crate) use self::offline_files::OfflineFiles;
pub use self::overwrite::Pause;
use self::overwrite::TrackedBackend;
pub(crate) use self::overwrite::{FileOverwriter, rewrite_table, unless_interrupted};
use self::parity::Parity;
use self::progress::ApplyProgress;
use self::record::LogRecord;
use self::snapshot_cache::SnapshotCache;
use self::state::{DurableProgressSenders, StateCounters, StateJob, StateMessage, StateWriter};

/// The total cache size is divided by this number to get the cache of `log.redb`.
const LOG_CACHE_DIVISOR: usize = 8;
/// redb caches every page that it writes, but appending needs only the last ones. Groups cache their own recent
/// entries for lagging replicas.
const LOG_CACHE_BYTES_MAX: usize = 4 << 20;

/// The location and settings of a store.
#[derive(Clone, Debug)]
pub struct StoreOptions {
    /// The folder that contains `log.redb` and `state.redb`. Created if missing.
    pub data_dir: PathBuf,
    /// The page cache size for both files together, in bytes.
    pub cache_bytes: usize,
    /// The key for encryption at rest. With `None`, the files are not encrypted.
    pub key: Option<StorageKey>,
    /// How long changes to `state.redb` may stay unsynced. No data is at risk: after a crash, the entries of
    /// at most this interval are replayed from the log.
    pub sync_interval: Duration,
    /// Whether to maintain a parity file for repairing damaged state pages. It reduces command throughput by
    /// up to 10%, and is meant for nodes that have no peers to fetch the state from.
    pub has_parity: bool,
    /// Set when corruption is found in the state. Shared between clones of the options.
    pub rot: CorruptionFlag,
}

impl StoreOptions {
    /// Returns the default options for this folder: no encryption, a 256 MiB cache, a state sync every
    /// second, and parity.
    #[must_use]
    pub fn new(data_dir: impl Into<PathBuf>) -> Self {
        Self {
            data_dir: data_dir.into(),
            cache_bytes: 256 << 20,
            key: None,
            sync_interval: Duration::from_secs(1),
            has_parity: true,
            rot: CorruptionFlag::default(),
        }
    }

    fn file_path(&self, volume: DatabaseFile) -> PathBuf {
        self.data_dir.join(volume.file_name())
    }

    fn cache_bytes(&self, volume: DatabaseFile) -> usize {
        let log = LOG_CACHE_BYTES_MAX.min(self.cache_bytes / LOG_CACHE_DIVISOR);
        match volume {
            DatabaseFile::Log => log,
            DatabaseFile::State => self.cache_bytes - log,
            DatabaseFile::Feed => self.cache_bytes,
        }
    }
}

/// One of a node's database files.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DatabaseFile {
    /// `log.redb`.
    Log,
    /// `state.redb`.
    State,
    /// `feed.redb`, the local copy of the cluster's published data. It is not part of the store.
    Feed,
}

impl DatabaseFile {
    fn file_name(self) -> &'static str {
        match self {
            Self::Log => "log.redb",
            Self::State => "state.redb",
            Self::Feed => "feed.redb",
        }
    }

    /// Returns the number that identifies this file in the XTS encryption tweak, so that equal data encrypts
    /// differently in each file. These values must never change.
    fn encryption_tweak_id(self) -> u64 {
        match self {
            Self::Log => 1,
            Self::State => 2,
            Self::Feed => 3,
        }
    }
}

impl fmt::Display for DatabaseFile {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.file_name())
    }
}

/// A store's counters since it was opened.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct StoreMetrics {
    /// Transactions committed to `log.redb`, each with one fsync.
    pub log_commits: u64,
    /// Transactions committed to `state.redb`.
    pub state_commits: u64,
    /// The number of times the state was synced to disk.
    pub state_syncs: u64,
}

/// An open store. Clones are handles to the same store.
#[derive(Clone)]
pub struct Store {
    inner: Arc<StoreInner>,
}

struct StoreInner {
    options: StoreOptions,
    /// `None` when the store is closed.
    open: RwLock<Option<OpenDatabases>>,
    drive: PipelineExecutor,
    workers: Mutex<Vec<WorkerHandle>>,
    failure: FailureFlag,
    durable: DurableProgressSenders,
    log_counts: Arc<LogCounters>,
    state_counts: Arc<StateCounters>,
    /// For the log and the state. `None` if the store is not backed by files.
    overwriters: Option<[FileOverwriter; 2]>,
}

struct OpenDatabases {
    /// Declared first, so that its transactions end before the database closes.
    snapshots: Arc<SnapshotCache>,
    log: Arc<Database>,
    state: Arc<Database>,
    log_jobs: JobSender<LogJob>,
    state_messages: JobSender<StateMessage>,
    /// Dropping it ends the scrub.
    _scrub: mpsc::Sender<()>,
}

impl fmt::Debug for Store {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Store({})", self.inner.options.data_dir.display())
    }
}

impl Store {
    /// Opens the two files in a data folder, creating them if needed.
    ///
    /// # Errors
    /// [`StoreError::InUse`] if a node has them open, [`StoreError::Refused`] if the key is wrong, or an I/O
    /// or database error.
    pub fn open(options: StoreOptions) -> Result<Self, StoreError> {
        // Open the log first: its file lock guards the whole data folder.
        let (log, log_overwriter) = open_overwritable_file(&options, DatabaseFile::Log)?;
        upgrade::add_checksums(&options, DatabaseFile::State)?;
        let (state, state_overwriter) = open_overwritable_file(&options, DatabaseFile::State)?;
        sync_folder(&options.data_dir)?;
        let commits = log::create_tables(&log).and_then(|()| log::commit_count(&log));
        let commits = commits
            .map_err(|error| StoreError::from_database_error(options.file_path(DatabaseFile::Log), error))?;
        let witness = CommitWitness::open(&options, commits)?;
        let overwriters = Some([log_overwriter, state_overwriter]);
        Self::start(log, state, Some(witness), overwriters, options, PipelineExecutor::Threads)
    }

    /// Opens a store on these backends instead of files, for fault injection or simulation. The data folder
    /// in the options is only used as a name.
    ///
    /// # Errors
    /// Same as [`open`](Self::open).
    pub fn open_with(
        log: impl StorageBackend,
        state: impl StorageBackend,
        options: StoreOptions,
    ) -> Result<Self, StoreError> {
        Self::start_on_backends(log, state, options, PipelineExecutor::Threads)
    }

    /// Opens a store on these backends and runs its pipeline as tasks on the current runtime, for
    /// single-threaded simulation. The store uses the runtime's clock.
    ///
    /// # Errors
    /// Same as [`open`](Self::open).
    pub fn open_simulated(
        log: impl StorageBackend,
        state: impl StorageBackend,
        options: StoreOptions,
        tasks: SimulationOptions,
    ) -> Result<Self, StoreError> {
        Self::start_on_backends(log, state, options, PipelineExecutor::Tasks(tasks))
    }

    fn start_on_backends(
        log: impl StorageBackend,
        state: impl StorageBackend,
        options: StoreOptions,
        drive: PipelineExecutor,
    ) -> Result<Self, StoreError> {
        let log = open_database(log, &options, DatabaseFile::Log)?;
        let state = match drive.injected_bugs().pages_unchecked {
            true => open_without_checksums(state, &options, DatabaseFile::State)?,
            false => open_database(state, &options, DatabaseFile::State)?,
        };
        log::create_tables(&log)
            .map_err(|error| StoreError::from_database_error(options.file_path(DatabaseFile::Log), error))?;
        Self::start(log, state, None, None, options, drive)
    }

    fn start(
        log: Database,
        state: Database,
        witness: Option<CommitWitness>,
        overwriters: Option<[FileOverwriter; 2]>,
        options: StoreOptions,
        drive: PipelineExecutor,
    ) -> Result<Self, StoreError> {
        let log = Arc::new(log);
        let state = Arc::new(state);

        let (log_jobs, log_receiver) = drive.job_channel();
        let (state_messages, state_receiver) = drive.job_channel();
        let (scrub, scrub_stop) = mpsc::channel();
        let inner = StoreInner {
            options,
            open: RwLock::new(Some(OpenDatabases {
                snapshots: Arc::default(),
                log,
                state,
                log_jobs,
                state_messages,
                _scrub: scrub,
            })),
            drive,
            workers: Mutex::default(),
            failure: FailureFlag::new(),
            durable: DurableProgressSenders::default(),
            log_counts: Arc::default(),
            state_counts: Arc::default(),
            overwriters,
        };
        inner.start_workers(log_receiver, state_receiver, witness)?;
        inner.start_scrub(scrub_stop)?;
        Ok(Self { inner: Arc::new(inner) })
    }

    /// Returns a read transaction on the current state of all groups. It includes every acknowledged commit.
    ///
    /// # Errors
    /// [`StoreError::Closed`] after [`close`](Self::close).
    pub fn snapshot(&self) -> Result<ReadTransaction, StoreError> {
        let state = self.with_databases(|open| Arc::clone(&open.state))?;
        state.begin_read().map_err(|error| self.database_error(DatabaseFile::State, error))
    }

    /// Like [`snapshot`](Self::snapshot), but the group's readers share the result until the next commit.
    pub(crate) fn shared_snapshot<T: Any + Send + Sync>(
        &self,
        group: u64,
        wrap: impl FnOnce(ReadTransaction) -> T,
    ) -> Result<Arc<T>, StoreError> {
        self.with_databases(|open| open.snapshots.get_or_open(group, || open.state.begin_read().map(wrap)))?
            .map_err(|error| self.database_error(DatabaseFile::State, error))
    }

    /// Returns the unique id of this node's data files. If they have none yet, durably stores and returns
    /// `fresh`. A group member that lost its files has forgotten its votes and must not rejoin under its old
    /// node id. Recording this id elsewhere makes it possible to detect that.
    ///
    /// # Errors
    /// Fails if the log is closed or cannot be read or written.
    pub fn files_id(&self, fresh: u64) -> Result<u64, StoreError> {
        let log = self.with_databases(|open| Arc::clone(&open.log))?;
        log::get_or_init_files_id(&log, fresh).map_err(|error| self.log_error(error))
    }

    /// Resolves when storage or a state machine fails. The node must then stop. Acknowledged commands are in
    /// the log and are replayed on the next start.
    pub async fn wait_for_failure(&self) -> StoreFailure {
        self.inner.failure.wait_until_raised().await
    }

    /// Returns the current counters.
    #[must_use]
    pub fn metrics(&self) -> StoreMetrics {
        let inner = &self.inner;
        StoreMetrics {
            log_commits: inner.log_counts.commits.load(Ordering::Relaxed),
            state_commits: inner.state_counts.commits.load(Ordering::Relaxed),
            state_syncs: inner.state_counts.syncs.load(Ordering::Relaxed),
        }
    }

    /// Finishes the queued jobs, syncs the state to disk and releases the files. Close the groups first. The
    /// files stay locked while a [`snapshot`](Self::snapshot) is alive.
    ///
    /// # Errors
    /// Fails if the store failed before or while closing.
    pub async fn close(self) -> Result<(), StoreError> {
        drop(self.inner.open.write().take());
        let workers = std::mem::take(&mut *self.inner.workers.lock());
        WorkerHandle::join_all(workers).await;
        match self.inner.failure.reason() {
            None => Ok(()),
            Some(failure) => Err(failure.into()),
        }
    }

    /// Returns the groups that have or had a log.
    pub(crate) fn log_group_ids(&self) -> Result<Vec<u64>, StoreError> {
        let log = self.with_databases(|open| Arc::clone(&open.log))?;
        log::group_ids(&log).map_err(|error| self.database_error(DatabaseFile::Log, error))
    }

    pub(crate) fn log_metadata(&self, group: u64) -> Result<LogMetadata, StoreError> {
        let log = self.with_databases(|open| Arc::clone(&open.log))?;
        log::read_metadata(&log, group).map_err(|error| self.log_error(error))
    }

    pub(crate) fn read_log(
        &self,
        group: u64,
        first: u64,
        end: u64,
        bytes_max: usize,
    ) -> Result<Vec<LogRecord<Bytes>>, StoreError> {
        let log = self.with_databases(|open| Arc::clone(&open.log))?;
        log::read_entries(&log, group, first, end, bytes_max).map_err(|error| self.log_error(error))
    }

    pub(crate) fn submit_log_job(&self, job: LogJob) -> Result<(), StoreError> {
        self.submit_job(|open| open.log_jobs.send(job))
    }

    pub(crate) fn submit_state_job(&self, job: Box<dyn StateJob>) -> Result<(), StoreError> {
        self.submit_job(|open| open.state_messages.send(StateMessage::Job(job)))
    }

    /// Syncs the state to disk immediately.
    pub(crate) async fn sync_state(&self) -> Result<(), StoreError> {
        let (done, synced) = oneshot::channel();
        self.submit_job(|open| open.state_messages.send(StateMessage::Sync(done)))?;
        synced.await.map_err(|_dropped| self.stopped_error())
    }

    /// Brings the next periodic sync of the state forward.
    pub(crate) fn request_early_sync(&self) {
        // A stopped store reports its error to the next write.
        let _ = self.submit_job(|open| open.state_messages.send(StateMessage::SyncEarly));
    }

    /// Returns a watch on the group's durable progress, starting at `from`.
    pub(crate) fn watch_durable_progress(
        &self,
        group: u64,
        from: ApplyProgress,
    ) -> watch::Receiver<ApplyProgress> {
        let (sender, receiver) = watch::channel(from);
        self.inner.durable.lock().insert(group, sender);
        receiver
    }

    /// Removes the watch created by [`watch_durable_progress`](Self::watch_durable_progress).
    pub(crate) fn unwatch_durable_progress(&self, group: u64) {
        self.inner.durable.lock().remove(&group);
    }

    /// Returns the bugs that are injected into this store's groups.
    pub(crate) fn injected_bugs(&self) -> InjectedBugs {
        self.inner.drive.injected_bugs()
    }

    pub(crate) fn failure(&self) -> Option<StoreFailure> {
        self.inner.failure.reason()
    }

    /// Returns the error for a job that will not be processed: the store has failed or is closed.
    pub(crate) fn stopped_error(&self) -> StoreError {
        self.failure().map_or(StoreError::Closed, StoreError::Broken)
    }

    fn submit_job(&self, send: impl FnOnce(&OpenDatabases) -> bool) -> Result<(), StoreError> {
        if self.with_databases(send)? { Ok(()) } else { Err(self.stopped_error()) }
    }

    fn with_databases<T>(&self, take: impl FnOnce(&OpenDatabases) -> T) -> Result<T, StoreError> {
        self.inner.open.read().as_ref().map(take).ok_or_else(|| self.stopped_error())
    }

    fn log_error(&self, error: LogReadError) -> StoreError {
        error.into_store_error(self.inner.options.file_path(DatabaseFile::Log))
    }

    fn database_error(&self, volume: DatabaseFile, error: impl Into<redb::Error>) -> StoreError {
        StoreError::from_database_error(self.inner.options.file_path(volume), error)
    }
}

impl StoreInner {
    fn start_workers(
        &self,
        log_jobs: JobReceiver<LogJob>,
        state_messages: JobReceiver<StateMessage>,
        witness: Option<CommitWitness>,
    ) -> Result<(), StoreError> {
        let open = self.open.read();
        // The store was just opened and is not shared yet, so it cannot be closed.
        let Some(open) = open.as_ref() else {
            return Err(StoreError::Closed);
        };
        let log = LogWriter {
            database: Arc::clone(&open.log),
            failure: self.failure.clone(),
            counts: Arc::clone(&self.log_counts),
            witness,
            drive: self.drive.clone(),
        };
        let state = StateWriter {
            snapshots: Arc::clone(&open.snapshots),
            database: Arc::clone(&open.state),
            failure: self.failure.clone(),
            durable: Arc::clone(&self.durable),
            counts: Arc::clone(&self.state_counts),
            sync_interval: self.options.sync_interval,
            marks_erasures: self.overwriters.is_some(),
            drive: self.drive.clone(),
        };
        let mut workers = self.workers.lock();
        workers.push(self.spawn_worker("marquee-log", DatabaseFile::Log, log.run(log_jobs))?);
        workers.push(self.spawn_worker("marquee-state", DatabaseFile::State, state.run(state_messages))?);
        Ok(())
    }

    /// Starts the thread that scrubs `state.redb`, if the store is backed by files.
    fn start_scrub(&self, stop: mpsc::Receiver<()>) -> Result<(), StoreError> {
        let Some([_log, state]) = &self.overwriters else { return Ok(()) };
        let file = Weak::clone(&state.checksummed);
        let thread = std::thread::Builder::new()
            .name("marquee-scrub".to_owned())
            .spawn(move || run_scrub(&file, &stop, SCRUB_INTERVAL))
            .map_err(|source| StoreError::Io { file: self.options.data_dir.clone(), source })?;
        self.workers.lock().push(WorkerHandle::Thread(thread));
        Ok(())
    }

    fn spawn_worker(
        &self,
        name: &str,
        volume: DatabaseFile,
        work: impl Future<Output = ()> + Send + 'static,
    ) -> Result<WorkerHandle, StoreError> {
        self.drive
            .spawn_worker(name, volume, &self.failure, work)
            .map_err(|source| StoreError::Io { file: self.options.data_dir.clone(), source })
    }
}

pub(crate) fn open_file(options: &StoreOptions, volume: DatabaseFile) -> Result<FileBackend, StoreError> {
    let io_error = |file: &Path| {
        let file = file.to_owned();
        move |source| StoreError::Io { file, source }
    };
    fs::create_dir_all(&options.data_dir).map_err(io_error(&options.data_dir))?;
    let path = options.file_path(volume);
    let file = open_path(&path).map_err(io_error(&path))?;
    FileBackend::new(file).map_err(|error| StoreError::from_database_error(path, error))
}

fn open_path(path: &Path) -> io::Result<File> {
    let file =
        OpenOptions::new().read(true).write(true).create(true).truncate(false).mode(0o600).open(path)?;
    restrict_permissions(&file)?;
    // Otherwise the scrub's reads update the access time, which is a disk write. Only the file's owner may set the
    // flag, so a failure is ignored.
    #[cfg(target_os = "linux")]
    let _ = rustix::fs::fcntl_setfl(&file, rustix::fs::OFlags::NOATIME);
    Ok(file)
}

/// Removes the permissions for other users from a file created by an older version, because it contains
/// personal data.
fn restrict_permissions(file: &File) -> io::Result<()> {
    let mode = file.metadata()?.permissions().mode();
    if mode & 0o007 == 0 {
        return Ok(());
    }
    match file.set_permissions(Permissions::from_mode(mode & 0o770)) {
        // A process that can write the file but does not own it may continue to use it.
        Err(error) if error.kind() == io::ErrorKind::PermissionDenied => Ok(()),
        done => done,
    }
}

/// Syncs a folder, which makes the names of new files durable.
fn sync_folder(folder: &Path) -> Result<(), StoreError> {
    File::open(folder)
        .and_then(|folder| folder.sync_all())
        .map_err(|source| StoreError::Io { file: folder.to_owned(), source })
}

/// Opens one of the files, creating it if needed.
fn open_database_file(options: &StoreOptions, volume: DatabaseFile) -> Result<Database, StoreError> {
    Ok(open_overwritable_file(options, volume)?.0)
}

/// Like [`open_database_file`], and also returns the overwriter of the file's free pages.
pub(crate) fn open_overwritable_file(
    options: &StoreOptions,
    volume: DatabaseFile,
) -> Result<(Database, FileOverwriter), StoreError> {
    let backend = open_file(options, volume)?;
    let inner = Arc::new(match volume {
        DatabaseFile::Log => return open_with_overwriter(backend, options, volume),
        DatabaseFile::State => checksummed_state_backend(backend, options),
        DatabaseFile::Feed => ChecksummedBackend::new(backend),
    });
    let checksummed = Arc::downgrade(&inner);
    let (database, mut overwriter) = open_with_overwriter(SharedBackend { inner }, options, volume)?;
    overwriter.checksummed = checksummed;
    Ok((database, overwriter))
}

/// Wraps the state file in page checksums, below the database and its encryption. If the parity file cannot
/// be opened, the state still works, but damaged pages cannot be reconstructed.
fn checksummed_state_backend(
    backend: FileBackend,
    options: &StoreOptions,
) -> ChecksummedBackend<FileBackend> {
    let file = options.data_dir.join("state.parity");
    let checksummed = ChecksummedBackend::new(backend).with_corruption_flag(options.rot.clone());
    if !options.has_parity {
        // Remove any existing parity file, since it would become stale.
        let _ = fs::remove_file(file);
        return checksummed.with_parity(Some(Parity::scrub_only()));
    }
    let parity = Parity::open(&file).unwrap_or_else(|error| {
        tracing::warn!(%error, "failed to open state.parity; continuing without parity");
        Parity::scrub_only()
    });
    checksummed.with_parity(Some(parity))
}

pub(crate) fn open_database(
    backend: impl StorageBackend,
    options: &StoreOptions,
    volume: DatabaseFile,
) -> Result<Database, StoreError> {
    match volume {
        // The log needs no page checksums, because its record checksums cover their keys. They would also
        // break crash recovery: a power failure can tear a log commit, and the database must be able to read
        // the torn pages to roll that commit back.
        DatabaseFile::Log => open_without_checksums(backend, options, volume),
        DatabaseFile::State => open_without_checksums(
            ChecksummedBackend::new(backend).with_corruption_flag(options.rot.clone()),
            options,
            volume,
        ),
        DatabaseFile::Feed => open_without_checksums(ChecksummedBackend::new(backend), options, volume),
    }
}

fn open_without_checksums(
    backend: impl StorageBackend,
    options: &StoreOptions,
    volume: DatabaseFile,
) -> Result<Database, StoreError> {
    Ok(open_with_overwriter(backend, options, volume)?.0)
}

fn open_with_overwriter(
    backend: impl StorageBackend,
    options: &StoreOptions,
    volume: DatabaseFile,
) -> Result<(Database, FileOverwriter), StoreError> {
    let mut builder = Builder::new();
    builder.set_cache_size(options.cache_bytes(volume));
    let backend: Arc<dyn StorageBackend> = match &options.key {
        None => Arc::new(CreationRecoveryBackend::new(backend)),
        Some(key) => Arc::new(CreationRecoveryBackend::new(EncryptedBackend::new(backend, key, volume))),
    };
    let (backend, overwriter) = TrackedBackend::new(backend, options.rot.clone());
    let database = builder
        .create_with_backend(backend)
        .map_err(|error| StoreError::from_database_error(options.file_path(volume), error))?;
    Ok((database, overwriter))
}

#[cfg(test)]
mod tests {
    use super::{DatabaseFile, StoreOptions};

    #[test]
    fn log_cache_is_capped_and_state_gets_the_rest() {
        for (total_mib, expected_mib) in [(16, [2, 14]), (512, [4, 508])] {
            let options = StoreOptions { cache_bytes: total_mib << 20, ..StoreOptions::new("unused") };
            let mib = [DatabaseFile::Log, DatabaseFile::State].map(|file| options.cache_bytes(file) >> 20);
            assert_eq!(mib, expected_mib);
        }
    }

    #[cfg(target_os = "linux")]
    #[test]
    fn reading_a_store_file_keeps_its_access_time() {
        use std::fs::FileTimes;
        use std::os::unix::fs::FileExt;
        use std::time::UNIX_EPOCH;

        let folder = tempfile::tempdir().unwrap();
        let file = super::open_path(&folder.path().join("state.redb")).unwrap();
        file.write_all_at(&[1], 0).unwrap();
        file.set_times(FileTimes::new().set_accessed(UNIX_EPOCH)).unwrap();
        file.read_exact_at(&mut [0], 0).unwrap();
        assert_eq!(file.metadata().unwrap().accessed().unwrap(), UNIX_EPOCH);
    }
}
