//! `feed.redb`: the node's local copy of the objects that all groups publish.
//!
//! It has its own file and thread, so that catalog updates and sales never wait for each other. Transactions
//! are not synced, because anything lost in a crash is pulled again. The thread syncs to disk periodically
//! and on shutdown.
//!
//! A file that is unreadable, has a corrupt record, or was written with another key is deleted, since the
//! cluster has all of its data. If the file fails at runtime, the feed continues with an empty in-memory
//! store until the next restart.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock, mpsc};
use std::thread::{self, JoinHandle};
use std::{fmt, fs};

use parking_lot::{Mutex, RwLock};
use redb::backends::InMemoryBackend;
use redb::{Builder, Database, Durability, ReadTransaction, ReadableDatabase, ReadableTable, StorageBackend};
use tokio::sync::oneshot;

use super::error::FeedStoreError;
use super::object::{FeedKey, FeedObject, FeedState, FeedVersion};
use super::record::{HeadRecord, decode_object};
use super::tables::{
    CLEAN_SHUTDOWN_TABLE, FeedTables, GroupHeads, HEADS_TABLE, LOG_ORDER_TABLE, OBJECTS_TABLE,
    OVERWRITE_BEGUN, OVERWRITE_FINISHED, OVERWRITTEN_TABLE,
};
use crate::identity::GroupId;
use crate::store::{
    ChecksummedBackend, DatabaseFile, FileOverwriter, Pause, StorageKey, StoreError, StoreOptions,
    open_overwritable_file, rewrite_table, unless_interrupted,
};

/// The location and settings of the local feed copy.
#[derive(Clone, Debug)]
pub struct FeedStoreOptions {
    /// The folder that contains `feed.redb`. Created if missing.
    pub data_dir: PathBuf,
    /// The page cache size, in bytes.
    pub cache_bytes: usize,
    /// The key for encryption at rest. With `None`, the file is not encrypted.
    pub key: Option<StorageKey>,
}

/// The local copy of the feed. Clones are handles to the same store.
#[derive(Clone)]
pub struct FeedStore {
    keeper: Arc<FeedDatabase>,
    driver: Arc<JobExecutor>,
    /// `None` if the store is not backed by a file.
    overwriter: Option<FileOverwriter>,
}

impl fmt::Debug for FeedStore {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("FeedStore")
    }
}

enum JobExecutor {
    /// Jobs run on a dedicated thread.
    Thread { jobs: Mutex<Option<mpsc::Sender<QueuedJob>>>, thread: Mutex<Option<JoinHandle<()>>> },
    /// Jobs run on the caller's thread.
    Inline,
}

struct QueuedJob {
    job: StoreJob,
    done: oneshot::Sender<Result<JobOutcome, FeedStoreError>>,
}

/// A range of a group's log for which no change is missing: each is among the accompanying objects or was
/// delivered earlier.
#[derive(Clone, Copy, Debug)]
pub(super) struct CompleteRange {
    pub(super) group: GroupId,
    pub(super) from: FeedVersion,
    pub(super) to: FeedVersion,
}

/// An operation on the local copy.
#[derive(Debug)]
pub(super) enum StoreJob {
    /// Stores the objects that are newer than the local ones.
    Accept { objects: Vec<FeedObject>, claim: Option<CompleteRange> },
    /// Replaces a group's objects with those of a replica's state.
    Replace { group: GroupId, state: FeedState },
    /// Completes a snapshot pull. `forget` lists the keys that the peer has neither in the snapshot nor in
    /// any other group.
    Settle { group: GroupId, forget: Vec<FeedKey>, complete_to: FeedVersion, watermark: u64 },
    /// Deletes the tombstones below these indexes.
    Prune { below: Vec<(GroupId, u64)> },
    /// Marks every group's local copy as incomplete, so that all objects are pulled again.
    Distrust,
    /// Syncs to disk.
    Sync,
    /// Syncs to disk and marks the file as cleanly closed.
    Close,
}

/// The result of a job.
#[derive(Debug, Default)]
pub(super) struct JobOutcome {
    /// The objects that changed, in order.
    pub(super) changes: Vec<FeedObject>,
    /// Whether the log position up to which the group's local copy is complete advanced.
    pub(super) is_advanced: bool,
    /// Whether changes are missing: the received range starts after the end of the local copy, or a full
    /// state refers to objects that the copy has lost.
    pub(super) is_gap: bool,
    /// Whether the job is known to have written nothing, so that it needs no commit and no sync.
    is_unchanged: bool,
}

struct FeedDatabase {
    /// Whether the file was not closed cleanly, so that its most recent writes may be lost.
    is_in_doubt: bool,
    /// The groups whose full state has been published since the file was opened.
    published: Mutex<BTreeSet<GroupId>>,
    /// `None` when the store is closed.
    database: RwLock<Option<Arc<Database>>>,
    heads: RwLock<GroupHeads>,
    /// `None` if the store is not backed by a file.
    file: Option<PathBuf>,
    is_dirty: AtomicBool,
    /// See [`FeedStore::set_erasure_test`].
    erases: OnceLock<fn(&FeedObject, &FeedObject) -> bool>,
    /// Set when a corrupt record is found or the file fails.
    is_rotten: AtomicBool,
}

impl FeedStore {
    /// Opens the local copy, or starts with an empty one if the file is missing or unusable.
    ///
    /// # Errors
    /// Fails if the file is in use or cannot be created.
    pub fn open(options: &FeedStoreOptions) -> Result<Self, FeedStoreError> {
        let store_options = StoreOptions {
            cache_bytes: options.cache_bytes,
            key: options.key.clone(),
            ..StoreOptions::new(&options.data_dir)
        };
        let file = options.data_dir.join(DatabaseFile::Feed.to_string());
        let open = || -> Result<(FeedDatabase, FileOverwriter), FeedStoreError> {
            let (database, overwriter) = open_overwritable_file(&store_options, DatabaseFile::Feed)?;
            Ok((FeedDatabase::open(database, Some(file.clone()))?, overwriter))
        };
        let (keeper, overwriter) = match open() {
            Err(FeedStoreError::Open(error)) if error.is_environmental() => return Err(error.into()),
            Err(error) => {
                tracing::warn!(%error, "feed.redb is unusable; deleting it and rebuilding it from the cluster");
                fs::remove_file(&file).map_err(|source| StoreError::Io { file: file.clone(), source })?;
                open()?
            }
            Ok(opened) => opened,
        };
        let keeper = Arc::new(keeper);
        let (jobs, orders) = mpsc::channel();
        let thread = {
            let keeper = Arc::clone(&keeper);
            thread::Builder::new()
                .name("marquee-feed".to_owned())
                .spawn(move || keeper.process_jobs(&orders))
                .map_err(|source| StoreError::Io { file, source })?
        };
        let driver = JobExecutor::Thread { jobs: Mutex::new(Some(jobs)), thread: Mutex::new(Some(thread)) };
        Ok(Self { keeper, driver: Arc::new(driver), overwriter: Some(overwriter) })
    }

    /// Creates an empty in-memory copy that runs its jobs on the caller's thread, for single-threaded
    /// simulation.
    ///
    /// # Errors
    /// Returns the database's error.
    pub fn in_memory() -> Result<Self, FeedStoreError> {
        Self::open_with(InMemoryBackend::new())
    }

    /// Opens a copy on this backend that runs its jobs on the caller's thread, for single-threaded
    /// simulation. If the backend's contents are unusable, retry with an empty backend.
    ///
    /// # Errors
    /// Fails on a database error or a corrupt record.
    pub fn open_with(backend: impl StorageBackend) -> Result<Self, FeedStoreError> {
        let mut builder = Builder::new();
        builder.set_cache_size(1 << 20);
        let keeper =
            FeedDatabase::open(builder.create_with_backend(ChecksummedBackend::new(backend))?, None)?;
        Ok(Self { keeper: Arc::new(keeper), driver: Arc::new(JobExecutor::Inline), overwriter: None })
    }

    /// Sets the function that decides whether replacing its first argument by the second erases data that must be
    /// overwritten. By default, every change of a body does. Only the first call has an effect.
    pub fn set_erasure_test(&self, erases: fn(&FeedObject, &FeedObject) -> bool) {
        let _ = self.keeper.erases.set(erases);
    }

    /// See [`Feed::has_erased_bytes`](super::Feed::has_erased_bytes).
    pub(super) fn has_erased_bytes(&self) -> Result<bool, FeedStoreError> {
        let read = self.keeper.database()?.begin_read()?;
        let table = match read.open_table(OVERWRITTEN_TABLE) {
            Err(redb::TableError::TableDoesNotExist(_)) => return Ok(false),
            table => table?,
        };
        Ok(table.get(OVERWRITE_FINISHED)?.is_none())
    }

    /// See [`Feed::overwrite_deleted_objects`](super::Feed::overwrite_deleted_objects).
    pub(super) fn overwrite_deleted_objects(&self, pause: Pause<'_>) -> Result<(), FeedStoreError> {
        let Some(overwriter) = &self.overwriter else { return Ok(()) };
        let database = self.keeper.database()?;
        let mut write = database.begin_write()?;
        write.set_quick_repair(true);
        write.open_table(OVERWRITTEN_TABLE)?.remove(OVERWRITE_FINISHED)?;
        write.open_table(OVERWRITTEN_TABLE)?.insert(OVERWRITE_BEGUN, ())?;
        write.commit()?;
        let is_complete = unless_interrupted(pause, |pause| {
            rewrite_table(&database, OBJECTS_TABLE, pause)
                .and_then(|()| overwriter.overwrite_free_pages(&database, pause))
        });
        if is_complete.map_err(FeedStoreError::from_database_error)? != Some(true) {
            return Ok(());
        }
        let mut write = database.begin_write()?;
        write.set_quick_repair(true);
        let mut table = write.open_table(OVERWRITTEN_TABLE)?;
        if table.get(OVERWRITE_BEGUN)?.is_some() {
            table.insert(OVERWRITE_FINISHED, ())?;
        }
        drop(table);
        Ok(write.commit()?)
    }

    /// Returns whether the store has its own thread, in which case sinks get threads too.
    pub(super) fn has_thread(&self) -> bool {
        match *self.driver {
            JobExecutor::Thread { .. } => true,
            JobExecutor::Inline => false,
        }
    }

    pub(super) async fn run_job(&self, job: StoreJob) -> Result<JobOutcome, FeedStoreError> {
        match &*self.driver {
            JobExecutor::Inline => self.keeper.execute(job),
            JobExecutor::Thread { jobs, .. } => {
                let (done, outcome) = oneshot::channel();
                let jobs = jobs.lock().clone().ok_or(FeedStoreError::Closed)?;
                jobs.send(QueuedJob { job, done }).map_err(|_gone| FeedStoreError::Closed)?;
                outcome.await.map_err(|_gone| FeedStoreError::Closed)?
            }
        }
    }

    /// Runs a read on the blocking thread pool, or inline if the store has no thread.
    pub(super) async fn read<T: Send + 'static>(
        &self,
        read: impl FnOnce(&FeedReader) -> Result<T, FeedStoreError> + Send + 'static,
    ) -> Result<T, FeedStoreError> {
        let reader = self.reader()?;
        match &*self.driver {
            JobExecutor::Inline => read(&reader),
            JobExecutor::Thread { .. } => tokio::task::spawn_blocking(move || read(&reader))
                .await
                .map_err(|_panicked| FeedStoreError::Closed)?,
        }
    }

    pub(super) fn reader(&self) -> Result<FeedReader, FeedStoreError> {
        let database = self.keeper.database()?;
        Ok(FeedReader { read: database.begin_read()?, keeper: Arc::clone(&self.keeper) })
    }

    pub(super) fn group_heads(&self) -> GroupHeads {
        self.keeper.heads.read().clone()
    }

    pub(super) fn group_head(&self, group: GroupId) -> HeadRecord {
        self.keeper.heads.read().get(&group).copied().unwrap_or_default()
    }

    /// Returns whether corruption was found since the last call.
    pub(super) fn take_corruption_flag(&self) -> bool {
        self.keeper.is_rotten.swap(false, Ordering::Relaxed)
    }

    /// Syncs to disk and closes the store. The file is released when the last reader is dropped.
    pub async fn close(&self) {
        // An error means that the file was already discarded, or that there is none.
        let _ = self.run_job(StoreJob::Close).await;
        if let JobExecutor::Thread { jobs, thread } = &*self.driver {
            drop(jobs.lock().take());
            let thread = thread.lock().take();
            if let Some(thread) = thread {
                // The runtime has already reported any panic in the thread.
                let _ = tokio::task::spawn_blocking(move || thread.join()).await;
            }
        }
        // Release the database explicitly, because other handles may outlive this one, for example in a
        // `Switch`.
        drop(self.keeper.database.write().take());
    }
}

impl FeedDatabase {
    fn open(database: Database, file: Option<PathBuf>) -> Result<Self, FeedStoreError> {
        let write = database.begin_write()?;
        if file.is_some() {
            let is_new = write.list_tables()?.next().is_none();
            let mut overwritten = write.open_table(OVERWRITTEN_TABLE)?;
            if is_new {
                overwritten.insert(OVERWRITE_FINISHED, ())?;
            }
        }
        drop(FeedTables::open(&write)?);
        let was_closed = write.open_table(CLEAN_SHUTDOWN_TABLE)?.remove(0)?.is_some();
        write.commit()?;
        let mut keeper = Self {
            is_in_doubt: false,
            published: Mutex::default(),
            database: RwLock::new(Some(Arc::new(database))),
            heads: RwLock::default(),
            file,
            is_dirty: AtomicBool::new(false),
            erases: OnceLock::new(),
            is_rotten: AtomicBool::new(false),
        };
        keeper.verify_records()?;
        keeper.is_in_doubt = !was_closed && !keeper.heads.read().is_empty();
        Ok(keeper)
    }

    /// Verifies every record at startup, so that corruption that occurred while the node was down is found
    /// immediately.
    fn verify_records(&self) -> Result<(), FeedStoreError> {
        let read = self.database()?.begin_read()?;
        for row in read.open_table(OBJECTS_TABLE)?.iter()? {
            let (key, record) = row?;
            decode_object(key.value(), record.value())?;
        }
        let mut heads = self.heads.write();
        for row in read.open_table(HEADS_TABLE)?.iter()? {
            let (group, record) = row?;
            heads.insert(GroupId(group.value()), HeadRecord::decode(group.value(), record.value())?);
        }
        Ok(())
    }

    fn database(&self) -> Result<Arc<Database>, FeedStoreError> {
        self.database.read().clone().ok_or(FeedStoreError::Closed)
    }

    fn process_jobs(&self, orders: &mpsc::Receiver<QueuedJob>) {
        while let Ok(QueuedJob { job, done }) = orders.recv() {
            // The caller may have stopped waiting.
            let _ = done.send(self.execute(job));
        }
    }

    fn execute(&self, job: StoreJob) -> Result<JobOutcome, FeedStoreError> {
        let result = match job {
            StoreJob::Sync => self.sync().map(|()| JobOutcome::default()),
            StoreJob::Close => self.sync_and_mark_closed().map(|()| JobOutcome::default()),
            StoreJob::Accept { .. }
            | StoreJob::Replace { .. }
            | StoreJob::Settle { .. }
            | StoreJob::Prune { .. }
            | StoreJob::Distrust => self.write(job),
        };
        if let Err(error) = &result {
            // Return early if the store is closed, so that it is not reopened in memory.
            self.database()?;
            tracing::error!(%error, "feed.redb failed; the feed continues in memory until the next start");
            self.reset_to_memory()?;
        }
        result
    }

    fn write(&self, job: StoreJob) -> Result<JobOutcome, FeedStoreError> {
        let database = self.database()?;
        let mut write = database.begin_write()?;
        write.set_durability(Durability::None)?;
        let mut tables = FeedTables::open(&write)?;
        tables.erases = self.erases.get().copied();
        let replaced = if let StoreJob::Replace { group, .. } = &job { Some(*group) } else { None };
        let has_lost =
            replaced.is_some_and(|group| self.is_in_doubt && !self.published.lock().contains(&group));
        let outcome = apply_job(&mut tables, job, has_lost)?;
        if std::mem::take(&mut tables.is_rotten) {
            self.is_rotten.store(true, Ordering::Relaxed);
        }
        if outcome.is_unchanged {
            return Ok(outcome);
        }
        if tables.has_erased && self.file.is_some() {
            let mut overwritten = write.open_table(OVERWRITTEN_TABLE)?;
            overwritten.remove(OVERWRITE_BEGUN)?;
            overwritten.remove(OVERWRITE_FINISHED)?;
        }
        let come = std::mem::take(&mut tables.come);
        drop(tables);
        write.commit()?;
        self.is_dirty.store(true, Ordering::Relaxed);
        self.heads.write().extend(come);
        self.published.lock().extend(replaced);
        Ok(outcome)
    }

    fn sync(&self) -> Result<(), FeedStoreError> {
        if self.is_dirty.swap(false, Ordering::Relaxed) {
            let database = self.database()?;
            let mut write = database.begin_write()?;
            write.set_durability(Durability::Immediate)?;
            write.set_quick_repair(true);
            write.commit()?;
        }
        Ok(())
    }

    /// Performs the final sync and marks the file as cleanly closed.
    fn sync_and_mark_closed(&self) -> Result<(), FeedStoreError> {
        let mut write = self.database()?.begin_write()?;
        write.set_durability(Durability::Immediate)?;
        write.set_quick_repair(true);
        write.open_table(CLEAN_SHUTDOWN_TABLE)?.insert(0, ())?;
        write.commit()?;
        Ok(())
    }

    /// Deletes the file and continues with an empty in-memory database.
    fn reset_to_memory(&self) -> Result<(), FeedStoreError> {
        if let Some(file) = &self.file {
            // If this fails, the file is discarded on the next start.
            let _ = fs::remove_file(file);
        }
        let database = Builder::new().create_with_backend(InMemoryBackend::new())?;
        let write = database.begin_write()?;
        drop(FeedTables::open(&write)?);
        write.commit()?;
        *self.database.write() = Some(Arc::new(database));
        self.heads.write().clear();
        self.is_rotten.store(true, Ordering::Relaxed);
        Ok(())
    }
}

fn apply_job(
    tables: &mut FeedTables<'_>,
    job: StoreJob,
    has_lost: bool,
) -> Result<JobOutcome, FeedStoreError> {
    let mut outcome = JobOutcome::default();
    match job {
        StoreJob::Accept { objects, claim } => {
            for object in objects {
                outcome.changes.extend(tables.put_if_newer(object)?);
            }
            if let Some(CompleteRange { group, from, to }) = claim {
                let head = tables.group_head(group)?;
                let is_contiguous = from.epoch == head.head.epoch && from.index <= head.head.index;
                outcome.is_gap = !is_contiguous && to > head.head;
                if is_contiguous && to > head.head {
                    tables.set_head(group, HeadRecord { head: to, ..head })?;
                    outcome.is_advanced = true;
                }
            }
        }
        StoreJob::Replace { group, state } => {
            let to = state.head;
            outcome.is_gap = !tables.has_all(&state.kept)?;
            outcome.changes = tables.replace_group(group, state, has_lost)?;
            if outcome.is_gap {
                return Ok(outcome);
            }
            let head = tables.group_head(group)?;
            // Do not advance the head if no object changed, because that would make peers pull needlessly.
            let is_news = has_lost || !outcome.changes.is_empty() || head.head == FeedVersion::default();
            if to > head.head && (is_news || to.epoch > head.head.epoch) {
                tables.set_head(group, HeadRecord { head: to, ..head })?;
                outcome.is_advanced = true;
            }
        }
        StoreJob::Settle { group, forget, complete_to, watermark } => {
            outcome.changes = tables.tombstone_missing(group, &forget, complete_to)?;
            let head = tables.group_head(group)?;
            if complete_to > head.head {
                let watermark = watermark.max(head.watermark);
                tables.set_head(group, HeadRecord { head: complete_to, watermark })?;
                outcome.is_advanced = true;
            }
        }
        StoreJob::Prune { below } => {
            outcome.is_unchanged = true;
            for (group, below) in below {
                outcome.is_unchanged &= !tables.prune_tombstones(group, below)?;
            }
        }
        StoreJob::Distrust => tables.reset_heads()?,
        StoreJob::Sync | StoreJob::Close => {}
    }
    Ok(outcome)
}

/// A point-in-time view of the local copy.
pub(super) struct FeedReader {
    read: ReadTransaction,
    keeper: Arc<FeedDatabase>,
}

/// A chunk of a group's objects, in index order.
#[derive(Debug)]
pub(super) struct ObjectChunk {
    pub(super) objects: Vec<FeedObject>,
    /// The start of the next chunk, or `None` after the last.
    pub(super) next: Option<(u64, Vec<u8>)>,
    pub(super) head: HeadRecord,
}

impl FeedReader {
    pub(super) fn object(&self, key: &FeedKey) -> Result<Option<FeedObject>, FeedStoreError> {
        let key = key.encode();
        let objects = self.read.open_table(OBJECTS_TABLE)?;
        let record = objects.get(key.as_slice())?;
        Ok(record.and_then(|record| self.decode_record(&key, record.value())))
    }

    /// Reads a group's objects starting at `from`, up to about `bytes_max` bytes but at least one object.
    pub(super) fn read_chunk(
        &self,
        group: GroupId,
        from: &(u64, Vec<u8>),
        bytes_max: usize,
    ) -> Result<ObjectChunk, FeedStoreError> {
        let objects = self.read.open_table(OBJECTS_TABLE)?;
        let order = self.read.open_table(LOG_ORDER_TABLE)?;
        let head = self.read.open_table(HEADS_TABLE)?.get(group.0)?;
        let head = head.map(|head| HeadRecord::decode(group.0, head.value())).transpose()?;
        let mut piece = ObjectChunk { objects: Vec::new(), next: None, head: head.unwrap_or_default() };
        let mut bytes = 0;
        for row in order.range((group.0, from.0, from.1.as_slice())..)? {
            let row = row?.0;
            let (row_group, index, key) = row.value();
            if row_group != group.0 {
                break;
            }
            let record = objects.get(key)?;
            let object = record.and_then(|record| self.decode_record(key, record.value()));
            let Some(object) = object.filter(|object| object.group == group && object.version.index == index)
            else {
                continue;
            };
            bytes += object.size_bytes() + 64;
            if bytes > bytes_max && !piece.objects.is_empty() {
                piece.next = Some((index, key.to_vec()));
                break;
            }
            piece.objects.push(object);
        }
        Ok(piece)
    }

    /// Returns the keys of a group's live objects up to `index_max` that are not in `seen`.
    pub(super) fn unseen_keys(
        &self,
        group: GroupId,
        index_max: u64,
        seen: &BTreeSet<FeedKey>,
    ) -> Result<Vec<FeedKey>, FeedStoreError> {
        let mut others = Vec::new();
        let mut from = Some((0, Vec::new()));
        while let Some(place) = from {
            let piece = self.read_chunk(group, &place, 1 << 20)?;
            let live = piece
                .objects
                .into_iter()
                .filter(|object| object.body.is_some() && object.version.index <= index_max);
            others.extend(live.map(|object| object.key).filter(|key| !seen.contains(key)));
            from = piece.next;
        }
        Ok(others)
    }

    /// Passes all objects to `take` in key order, in batches of about `bytes_max` bytes.
    pub(super) fn for_each_batch(
        &self,
        bytes_max: usize,
        mut take: impl FnMut(&[FeedObject]),
    ) -> Result<(), FeedStoreError> {
        let mut piece = Vec::new();
        let mut bytes = 0;
        for row in self.read.open_table(OBJECTS_TABLE)?.iter()? {
            let (key, record) = row?;
            let Some(object) = self.decode_record(key.value(), record.value()) else { continue };
            bytes += object.size_bytes() + 64;
            piece.push(object);
            if bytes >= bytes_max {
                take(&piece);
                piece.clear();
                bytes = 0;
            }
        }
        if !piece.is_empty() {
            take(&piece);
        }
        Ok(())
    }

    fn decode_record(&self, key: &[u8], record: &[u8]) -> Option<FeedObject> {
        let object = decode_object(key, record).ok();
        if object.is_none() {
            self.keeper.is_rotten.store(true, Ordering::Relaxed);
        }
        object
    }
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;

    use super::*;

    fn publish(store: &FeedStore, index: u64, body: &'static str) {
        let key = FeedKey { kind: 1, id: Bytes::from_static(b"1") };
        let version = FeedVersion { epoch: 0, index };
        let objects = vec![FeedObject { key, group: GroupId(1), version, body: Some(body.into()) }];
        store.keeper.execute(StoreJob::Accept { objects, claim: None }).unwrap();
    }

    #[tokio::test]
    async fn only_erased_bodies_need_an_overwrite() {
        let folder = tempfile::tempdir().unwrap();
        let options =
            FeedStoreOptions { data_dir: folder.path().to_owned(), cache_bytes: 1 << 20, key: None };
        let store = FeedStore::open(&options).unwrap();
        store.set_erasure_test(|old, _new| old.version.index > 1);
        for (index, body) in [(1, "counter"), (2, "Ada"), (3, "Ada")] {
            publish(&store, index, body);
            assert!(!store.has_erased_bytes().unwrap());
        }
        publish(&store, 4, "Grace");
        store.close().await;

        let store = FeedStore::open(&options).unwrap();
        assert!(store.has_erased_bytes().unwrap());
        store.overwrite_deleted_objects(&|_step| false).unwrap();
        assert!(store.has_erased_bytes().unwrap(), "the pass was interrupted");
        store
            .overwrite_deleted_objects(&|_step| {
                publish(&store, 5, "Edith");
                true
            })
            .unwrap();
        assert!(store.has_erased_bytes().unwrap(), "an erasure came during the pass");
        store.overwrite_deleted_objects(&|_step| true).unwrap();
        assert!(!store.has_erased_bytes().unwrap());
        store.close().await;
    }
}
