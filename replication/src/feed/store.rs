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
use std::fmt;
use std::fs;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc;
use std::thread::{self, JoinHandle};

use parking_lot::{Mutex, RwLock};
use redb::backends::InMemoryBackend;
use redb::{Builder, Database, Durability, ReadTransaction, ReadableDatabase, ReadableTable, StorageBackend};
use tokio::sync::oneshot;

use super::error::FeedStoreError;
use super::object::{FeedKey, FeedObject, FeedState, FeedVersion};
use super::record::{HeadRecord, decode_object};
use super::tables::{CLOSED, HEADS, Heads, OBJECTS, ORDER, Tables};
use crate::identity::GroupId;
use crate::store::{
    ChecksummedBackend, StorageKey, StoreError, StoreOptions, Volume, open_database, open_file,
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
    keeper: Arc<Keeper>,
    driver: Arc<Driver>,
}

impl fmt::Debug for FeedStore {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("FeedStore")
    }
}

enum Driver {
    /// Jobs run on a dedicated thread.
    Thread { jobs: Mutex<Option<mpsc::Sender<Order>>>, thread: Mutex<Option<JoinHandle<()>>> },
    /// Jobs run on the caller's thread.
    Inline,
}

struct Order {
    job: Job,
    done: oneshot::Sender<Result<Outcome, FeedStoreError>>,
}

/// A range of a group's log for which no change is missing: each is among the accompanying objects or was
/// delivered earlier.
#[derive(Clone, Copy, Debug)]
pub(super) struct Claim {
    pub(super) group: GroupId,
    pub(super) from: FeedVersion,
    pub(super) to: FeedVersion,
}

/// An operation on the local copy.
#[derive(Debug)]
pub(super) enum Job {
    /// Stores the objects that are newer than the local ones.
    Accept { objects: Vec<FeedObject>, claim: Option<Claim> },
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
pub(super) struct Outcome {
    /// The objects that changed, in order.
    pub(super) changes: Vec<FeedObject>,
    /// Whether the log position up to which the group's local copy is complete advanced.
    pub(super) is_advanced: bool,
    /// Whether changes are missing: the received range starts after the end of the local copy, or a full
    /// state refers to objects that the copy has lost.
    pub(super) is_gap: bool,
}

struct Keeper {
    /// Whether the file was not closed cleanly, so that its most recent writes may be lost.
    is_in_doubt: bool,
    /// The groups whose full state has been published since the file was opened.
    told: Mutex<BTreeSet<GroupId>>,
    /// `None` when the store is closed.
    database: RwLock<Option<Arc<Database>>>,
    heads: RwLock<Heads>,
    /// `None` if the store is not backed by a file.
    file: Option<PathBuf>,
    is_dirty: AtomicBool,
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
        let file = options.data_dir.join(Volume::Feed.to_string());
        let open = || -> Result<Keeper, FeedStoreError> {
            let backend = open_file(&store_options, Volume::Feed)?;
            Keeper::open(open_database(backend, &store_options, Volume::Feed)?, Some(file.clone()))
        };
        let keeper = match open() {
            Err(FeedStoreError::Open(error)) if is_of_the_system(&error) => return Err(error.into()),
            Err(error) => {
                tracing::warn!(%error, "feed.redb is unusable; deleting it and rebuilding it from the cluster");
                fs::remove_file(&file).map_err(|source| StoreError::Io { file: file.clone(), source })?;
                open()?
            }
            Ok(keeper) => keeper,
        };
        let keeper = Arc::new(keeper);
        let (jobs, orders) = mpsc::channel();
        let thread = {
            let keeper = Arc::clone(&keeper);
            thread::Builder::new()
                .name("marquee-feed".to_owned())
                .spawn(move || keeper.work(&orders))
                .map_err(|source| StoreError::Io { file, source })?
        };
        let driver = Driver::Thread { jobs: Mutex::new(Some(jobs)), thread: Mutex::new(Some(thread)) };
        Ok(Self { keeper, driver: Arc::new(driver) })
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
        let keeper = Keeper::open(builder.create_with_backend(ChecksummedBackend::new(backend))?, None)?;
        Ok(Self { keeper: Arc::new(keeper), driver: Arc::new(Driver::Inline) })
    }

    /// Returns whether the store has its own thread, in which case sinks get threads too.
    pub(super) fn has_thread(&self) -> bool {
        match *self.driver {
            Driver::Thread { .. } => true,
            Driver::Inline => false,
        }
    }

    pub(super) async fn run(&self, job: Job) -> Result<Outcome, FeedStoreError> {
        match &*self.driver {
            Driver::Inline => self.keeper.execute(job),
            Driver::Thread { jobs, .. } => {
                let (done, outcome) = oneshot::channel();
                let jobs = jobs.lock().clone().ok_or(FeedStoreError::Closed)?;
                jobs.send(Order { job, done }).map_err(|_gone| FeedStoreError::Closed)?;
                outcome.await.map_err(|_gone| FeedStoreError::Closed)?
            }
        }
    }

    /// Runs a read on the blocking thread pool, or inline if the store has no thread.
    pub(super) async fn read<T: Send + 'static>(
        &self,
        read: impl FnOnce(&Reader) -> Result<T, FeedStoreError> + Send + 'static,
    ) -> Result<T, FeedStoreError> {
        let reader = self.reader()?;
        match &*self.driver {
            Driver::Inline => read(&reader),
            Driver::Thread { .. } => tokio::task::spawn_blocking(move || read(&reader))
                .await
                .map_err(|_panicked| FeedStoreError::Closed)?,
        }
    }

    pub(super) fn reader(&self) -> Result<Reader, FeedStoreError> {
        let database = self.keeper.database()?;
        Ok(Reader { read: database.begin_read()?, keeper: Arc::clone(&self.keeper) })
    }

    pub(super) fn heads(&self) -> Heads {
        self.keeper.heads.read().clone()
    }

    pub(super) fn head(&self, group: GroupId) -> HeadRecord {
        self.keeper.heads.read().get(&group).copied().unwrap_or_default()
    }

    /// Returns whether corruption was found since the last call.
    pub(super) fn take_rot(&self) -> bool {
        self.keeper.is_rotten.swap(false, Ordering::Relaxed)
    }

    /// Syncs to disk and closes the store. The file is released when the last reader is dropped.
    pub async fn close(&self) {
        // An error means that the file was already discarded, or that there is none.
        let _ = self.run(Job::Close).await;
        if let Driver::Thread { jobs, thread } = &*self.driver {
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

impl Keeper {
    fn open(database: Database, file: Option<PathBuf>) -> Result<Self, FeedStoreError> {
        let write = database.begin_write()?;
        drop(Tables::open(&write)?);
        let was_closed = write.open_table(CLOSED)?.remove(0)?.is_some();
        write.commit()?;
        let mut keeper = Self {
            is_in_doubt: false,
            told: Mutex::default(),
            database: RwLock::new(Some(Arc::new(database))),
            heads: RwLock::default(),
            file,
            is_dirty: AtomicBool::new(false),
            is_rotten: AtomicBool::new(false),
        };
        keeper.check()?;
        keeper.is_in_doubt = !was_closed && !keeper.heads.read().is_empty();
        Ok(keeper)
    }

    /// Verifies every record at startup, so that corruption that occurred while the node was down is found
    /// immediately.
    fn check(&self) -> Result<(), FeedStoreError> {
        let read = self.database()?.begin_read()?;
        for row in read.open_table(OBJECTS)?.iter()? {
            let (key, record) = row?;
            decode_object(key.value(), record.value())?;
        }
        let mut heads = self.heads.write();
        for row in read.open_table(HEADS)?.iter()? {
            let (group, record) = row?;
            heads.insert(GroupId(group.value()), HeadRecord::decode(group.value(), record.value())?);
        }
        Ok(())
    }

    fn database(&self) -> Result<Arc<Database>, FeedStoreError> {
        self.database.read().clone().ok_or(FeedStoreError::Closed)
    }

    fn work(&self, orders: &mpsc::Receiver<Order>) {
        while let Ok(Order { job, done }) = orders.recv() {
            // The caller may have stopped waiting.
            let _ = done.send(self.execute(job));
        }
    }

    fn execute(&self, job: Job) -> Result<Outcome, FeedStoreError> {
        let result = match job {
            Job::Sync => self.sync().map(|()| Outcome::default()),
            Job::Close => self.sync_closed().map(|()| Outcome::default()),
            Job::Accept { .. }
            | Job::Replace { .. }
            | Job::Settle { .. }
            | Job::Prune { .. }
            | Job::Distrust => self.write(job),
        };
        if let Err(error) = &result {
            // Return early if the store is closed, so that it is not reopened in memory.
            self.database()?;
            tracing::error!(%error, "feed.redb failed; the feed continues in memory until the next start");
            self.begin_anew()?;
        }
        result
    }

    fn write(&self, job: Job) -> Result<Outcome, FeedStoreError> {
        let database = self.database()?;
        let mut write = database.begin_write()?;
        write.set_durability(Durability::None)?;
        let mut tables = Tables::open(&write)?;
        let replaced = if let Job::Replace { group, .. } = &job { Some(*group) } else { None };
        let has_lost = replaced.is_some_and(|group| self.is_in_doubt && !self.told.lock().contains(&group));
        let outcome = apply(&mut tables, job, has_lost)?;
        if std::mem::take(&mut tables.is_rotten) {
            self.is_rotten.store(true, Ordering::Relaxed);
        }
        let come = std::mem::take(&mut tables.come);
        drop(tables);
        write.commit()?;
        self.is_dirty.store(true, Ordering::Relaxed);
        self.heads.write().extend(come);
        self.told.lock().extend(replaced);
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
    fn sync_closed(&self) -> Result<(), FeedStoreError> {
        let mut write = self.database()?.begin_write()?;
        write.set_durability(Durability::Immediate)?;
        write.set_quick_repair(true);
        write.open_table(CLOSED)?.insert(0, ())?;
        write.commit()?;
        Ok(())
    }

    /// Deletes the file and continues with an empty in-memory database.
    fn begin_anew(&self) -> Result<(), FeedStoreError> {
        if let Some(file) = &self.file {
            // If this fails, the file is discarded on the next start.
            let _ = fs::remove_file(file);
        }
        let database = Builder::new().create_with_backend(InMemoryBackend::new())?;
        let write = database.begin_write()?;
        drop(Tables::open(&write)?);
        write.commit()?;
        *self.database.write() = Some(Arc::new(database));
        self.heads.write().clear();
        self.is_rotten.store(true, Ordering::Relaxed);
        Ok(())
    }
}

/// Returns whether the error comes from the environment, so that recreating the file would not help.
fn is_of_the_system(error: &StoreError) -> bool {
    match error {
        StoreError::InUse { .. } => true,
        StoreError::Io { source, .. } => source.kind() != std::io::ErrorKind::InvalidData,
        StoreError::Missing { .. }
        | StoreError::Refused { .. }
        | StoreError::Damaged { .. }
        | StoreError::Closed
        | StoreError::Broken(_)
        | StoreError::Database { .. } => false,
    }
}

fn apply(tables: &mut Tables<'_>, job: Job, has_lost: bool) -> Result<Outcome, FeedStoreError> {
    let mut outcome = Outcome::default();
    match job {
        Job::Accept { objects, claim } => {
            for object in objects {
                outcome.changes.extend(tables.offer(object)?);
            }
            if let Some(Claim { group, from, to }) = claim {
                let head = tables.head(group)?;
                let is_contiguous = from.epoch == head.head.epoch && from.index <= head.head.index;
                outcome.is_gap = !is_contiguous && to > head.head;
                if is_contiguous && to > head.head {
                    tables.set_head(group, HeadRecord { head: to, ..head })?;
                    outcome.is_advanced = true;
                }
            }
        }
        Job::Replace { group, state } => {
            let to = state.head;
            outcome.is_gap = !tables.has_all(&state.kept)?;
            outcome.changes = tables.replace(group, state, has_lost)?;
            if outcome.is_gap {
                return Ok(outcome);
            }
            let head = tables.head(group)?;
            // Do not advance the head if no object changed, because that would make peers pull needlessly.
            let is_news = has_lost || !outcome.changes.is_empty() || head.head == FeedVersion::default();
            if to > head.head && (is_news || to.epoch > head.head.epoch) {
                tables.set_head(group, HeadRecord { head: to, ..head })?;
                outcome.is_advanced = true;
            }
        }
        Job::Settle { group, forget, complete_to, watermark } => {
            outcome.changes = tables.forget(group, &forget, complete_to)?;
            let head = tables.head(group)?;
            if complete_to > head.head {
                let watermark = watermark.max(head.watermark);
                tables.set_head(group, HeadRecord { head: complete_to, watermark })?;
                outcome.is_advanced = true;
            }
        }
        Job::Prune { below } => {
            for (group, below) in below {
                tables.prune(group, below)?;
            }
        }
        Job::Distrust => tables.reset_heads()?,
        Job::Sync | Job::Close => {}
    }
    Ok(outcome)
}

/// A point-in-time view of the local copy.
pub(super) struct Reader {
    read: ReadTransaction,
    keeper: Arc<Keeper>,
}

/// A chunk of a group's objects, in index order.
#[derive(Debug)]
pub(super) struct Piece {
    pub(super) objects: Vec<FeedObject>,
    /// The start of the next chunk, or `None` after the last.
    pub(super) next: Option<(u64, Vec<u8>)>,
    pub(super) head: HeadRecord,
}

impl Reader {
    pub(super) fn object(&self, key: &FeedKey) -> Result<Option<FeedObject>, FeedStoreError> {
        let key = key.encode();
        let objects = self.read.open_table(OBJECTS)?;
        let record = objects.get(key.as_slice())?;
        Ok(record.and_then(|record| self.decoded(&key, record.value())))
    }

    /// Reads a group's objects starting at `from`, up to about `bytes_max` bytes but at least one object.
    pub(super) fn piece(
        &self,
        group: GroupId,
        from: &(u64, Vec<u8>),
        bytes_max: usize,
    ) -> Result<Piece, FeedStoreError> {
        let objects = self.read.open_table(OBJECTS)?;
        let order = self.read.open_table(ORDER)?;
        let head = self.read.open_table(HEADS)?.get(group.0)?;
        let head = head.map(|head| HeadRecord::decode(group.0, head.value())).transpose()?;
        let mut piece = Piece { objects: Vec::new(), next: None, head: head.unwrap_or_default() };
        let mut bytes = 0;
        for row in order.range((group.0, from.0, from.1.as_slice())..)? {
            let row = row?.0;
            let (row_group, index, key) = row.value();
            if row_group != group.0 {
                break;
            }
            let record = objects.get(key)?;
            let object = record.and_then(|record| self.decoded(key, record.value()));
            let Some(object) = object.filter(|object| object.group == group && object.version.index == index)
            else {
                continue;
            };
            bytes += object.bytes() + 64;
            if bytes > bytes_max && !piece.objects.is_empty() {
                piece.next = Some((index, key.to_vec()));
                break;
            }
            piece.objects.push(object);
        }
        Ok(piece)
    }

    /// Returns the keys of a group's live objects up to `index_max` that are not in `seen`.
    pub(super) fn others(
        &self,
        group: GroupId,
        index_max: u64,
        seen: &BTreeSet<FeedKey>,
    ) -> Result<Vec<FeedKey>, FeedStoreError> {
        let mut others = Vec::new();
        let mut from = Some((0, Vec::new()));
        while let Some(place) = from {
            let piece = self.piece(group, &place, 1 << 20)?;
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
    pub(super) fn all(
        &self,
        bytes_max: usize,
        mut take: impl FnMut(&[FeedObject]),
    ) -> Result<(), FeedStoreError> {
        let (mut piece, mut bytes) = (Vec::new(), 0);
        for row in self.read.open_table(OBJECTS)?.iter()? {
            let (key, record) = row?;
            let Some(object) = self.decoded(key.value(), record.value()) else { continue };
            bytes += object.bytes() + 64;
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

    fn decoded(&self, key: &[u8], record: &[u8]) -> Option<FeedObject> {
        let object = decode_object(key, record).ok();
        if object.is_none() {
            self.keeper.is_rotten.store(true, Ordering::Relaxed);
        }
        object
    }
}
