//! Removes the bytes of deleted rows from a database file while it is in use.
//!
//! redb leaves such bytes in two places:
//!
//! * Pages in use: the unused end of a leaf that one transaction changed more than once, and the separators of
//!   branches. [`rewrite_table`] replaces these pages, which frees them.
//! * Free pages. [`FileOverwriter`] fills them with zeros, below the database and above encryption, checksums and
//!   parity. It skips pages that are blank already, so neither the file nor its disk usage grows.
//!
//! **Architecture invariant**: a page is overwritten only if it was [free](super::free_pages) at a durable commit
//! and has not been written since before that commit. No reader and no crash recovery needs such a page. If the
//! database has allocated it in the meantime, its own write is still to come.

mod rewrite;

use std::cell::Cell;
use std::collections::BTreeSet;
use std::sync::atomic::Ordering;
use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};
use std::{fmt, io};

use parking_lot::Mutex;
use redb::backends::FileBackend;
use redb::{Database, Key, ReadableDatabase, StorageBackend, TableDefinition, Value};

pub(crate) use self::rewrite::rewrite_table;
use super::backend_checksummed::{ChecksummedBackend, PAGE_BYTES};
use super::corruption::CorruptionFlag;
use super::free_pages::DurableCommit;
use super::locks::delegate_locks;
use super::{DatabaseFile, Store, StoreError, log};

/// The number of pages between two syncs.
const STEP_PAGES: usize = 512;
/// How often to retry if another commit comes between saving the allocator and reading it.
const ALLOCATOR_ATTEMPTS: usize = 100;
const BLANK_PAGE: [u8; PAGE_BYTES] = [0; PAGE_BYTES];

/// Called with the duration of each step of a long, blocking operation. It may sleep, and returns `false` to end
/// the operation early.
pub type Pause<'p> = &'p dyn Fn(Duration) -> bool;

/// Runs `work`, and returns `None` if `pause` ended it early.
pub(crate) fn unless_interrupted<T, E>(
    pause: Pause<'_>,
    work: impl FnOnce(Pause<'_>) -> Result<T, E>,
) -> Result<Option<T>, E> {
    let is_running = Cell::new(true);
    let result = work(&|step: Duration| {
        is_running.set(is_running.get() && pause(step));
        is_running.get()
    })?;
    Ok(is_running.get().then_some(result))
}

impl Store {
    /// Removes the bytes of purged and truncated entries from `log.redb`, if it can have any. Blocks.
    ///
    /// # Errors
    /// Fails if the store is closed, or if the file cannot be read or written.
    pub fn overwrite_purged_entries(&self, pause: Pause<'_>) -> Result<(), StoreError> {
        let Some([overwriter, _state]) = &self.inner.overwriters else { return Ok(()) };
        let database = self.with_databases(|open| Arc::clone(&open.log))?;
        let is_overwritten = &self.inner.log_counts.is_overwritten;
        if is_overwritten.swap(true, Ordering::SeqCst) {
            return Ok(());
        }
        let result = unless_interrupted(pause, |pause| {
            rewrite_table(&database, log::ENTRIES_TABLE, pause)
                .and_then(|()| overwriter.overwrite_free_pages(&database, pause))
        });
        is_overwritten.fetch_and(matches!(result, Ok(Some(true))), Ordering::SeqCst);
        result.map(drop).map_err(|error| self.database_error(DatabaseFile::Log, error))
    }

    /// Runs [`FileOverwriter::overwrite_free_pages`] on the state.
    pub(super) fn overwrite_state_pages(&self, pause: Pause<'_>) -> Result<bool, StoreError> {
        let Some([_log, overwriter]) = &self.inner.overwriters else { return Ok(true) };
        let (database, snapshots) =
            self.with_databases(|open| (Arc::clone(&open.state), Arc::clone(&open.snapshots)))?;
        snapshots.clear();
        let overwritten = overwriter.overwrite_free_pages(&database, &|step: Duration| {
            snapshots.clear();
            pause(step)
        });
        overwritten.map_err(|error| self.database_error(DatabaseFile::State, error))
    }

    /// Runs [`rewrite_table`] on the state. It bypasses the state thread, because no row changes.
    pub(crate) fn rewrite_state_table<K: Key + 'static, V: Value + 'static>(
        &self,
        table: TableDefinition<'_, K, V>,
        pause: Pause<'_>,
    ) -> Result<(), StoreError> {
        let (database, snapshots) =
            self.with_databases(|open| (Arc::clone(&open.state), Arc::clone(&open.snapshots)))?;
        // On an idle node, a cached snapshot would keep every old page allocated.
        let pause = |step: Duration| {
            snapshots.clear();
            pause(step)
        };
        rewrite_table(&database, table, &pause)
            .map_err(|error| self.database_error(DatabaseFile::State, error))
    }
}

/// Makes all commits durable, and saves the page allocator with them.
fn save_allocator(database: &Database) -> Result<(), redb::Error> {
    let mut write = database.begin_write()?;
    write.set_quick_repair(true);
    Ok(write.commit()?)
}

/// The topmost storage layer of a database. It tells its [`FileOverwriter`] which pages the database writes.
pub(super) struct TrackedBackend {
    inner: Arc<dyn StorageBackend>,
    tracker: Arc<WriteTracker>,
}

#[derive(Default)]
struct WriteTracker {
    /// The pages written since the overwriter began, or `None` if it is not running. Locked during each write.
    written: Mutex<Option<BTreeSet<u64>>>,
    /// Held while the file is synced or resized. The layers below expect no overlap.
    has_sync_failed: Mutex<bool>,
    /// Held while the overwriter runs.
    running: Mutex<()>,
}

impl WriteTracker {
    /// Syncs the file, unless an earlier sync has failed. The OS reports a lost write only once. If it reports it
    /// to the overwriter, the database's next sync would otherwise succeed and acknowledge a lost commit.
    fn sync(&self, file: &dyn StorageBackend) -> io::Result<()> {
        let mut has_failed = self.has_sync_failed.lock();
        if *has_failed {
            return Err(io::Error::other("an earlier sync of the file failed"));
        }
        let result = file.sync_data();
        *has_failed = result.is_err();
        result
    }
}

impl TrackedBackend {
    pub(super) fn new(inner: Arc<dyn StorageBackend>, corruption: CorruptionFlag) -> (Self, FileOverwriter) {
        let tracker = Arc::<WriteTracker>::default();
        let overwriter = FileOverwriter {
            file: Arc::downgrade(&inner),
            tracker: Arc::clone(&tracker),
            corruption,
            checksummed: Weak::new(),
        };
        (Self { inner, tracker }, overwriter)
    }
}

impl fmt::Debug for TrackedBackend {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("TrackedBackend")
    }
}

impl StorageBackend for TrackedBackend {
    fn len(&self) -> io::Result<u64> {
        self.inner.len()
    }

    fn read(&self, offset: u64, out: &mut [u8]) -> io::Result<()> {
        self.inner.read(offset, out)
    }

    fn set_len(&self, length: u64) -> io::Result<()> {
        let _syncs = self.tracker.has_sync_failed.lock();
        let _written = self.tracker.written.lock();
        self.inner.set_len(length)
    }

    fn sync_data(&self) -> io::Result<()> {
        self.tracker.sync(&*self.inner)
    }

    fn write(&self, offset: u64, data: &[u8]) -> io::Result<()> {
        let mut written = self.tracker.written.lock();
        if let Some(pages) = written.as_mut() {
            let page_bytes = PAGE_BYTES as u64;
            pages.extend(offset / page_bytes..(offset + data.len() as u64).div_ceil(page_bytes));
        }
        self.inner.write(offset, data)
    }

    fn close(&self) -> io::Result<()> {
        self.inner.close()
    }

    delegate_locks!();
}

/// Overwrites the free pages of one file. It does not keep the file open.
#[derive(Clone)]
pub(crate) struct FileOverwriter {
    file: Weak<dyn StorageBackend>,
    tracker: Arc<WriteTracker>,
    corruption: CorruptionFlag,
    /// The layer of the file that has its checksums and parity, if any.
    pub(super) checksummed: Weak<ChecksummedBackend<FileBackend>>,
}

impl FileOverwriter {
    /// Fills the free pages with zeros. `database` is the one that uses the file. Returns `false` if pages that were
    /// released before the call remain, because a reader still needs them or `pause` ended the operation.
    pub(crate) fn overwrite_free_pages(
        &self,
        database: &Database,
        pause: Pause<'_>,
    ) -> Result<bool, redb::Error> {
        Ok(unless_interrupted(pause, |pause| self.run_pass(database, pause))? == Some(true))
    }

    fn run_pass(&self, database: &Database, pause: Pause<'_>) -> Result<bool, redb::Error> {
        let Some(file) = self.file.upgrade() else { return Ok(true) };
        let _running = self.tracker.running.lock();
        save_allocator(database)?;
        let released_until = durable_transaction(&*file, database)?;
        // A page becomes free up to two durable commits after the transaction that released it.
        for _commit in 0..2 {
            let begun = Instant::now();
            save_allocator(database)?;
            if !pause(begun.elapsed()) {
                return Ok(false);
            }
        }
        *self.tracker.written.lock() = Some(BTreeSet::new());
        let result = find_free_pages(&*file, database, pause).and_then(|(free, oldest_pending)| {
            self.overwrite_pages(&*file, &free, pause)?;
            Ok(oldest_pending > released_until)
        });
        *self.tracker.written.lock() = None;
        result
    }

    fn overwrite_pages(&self, file: &dyn StorageBackend, free: &[bool], pause: Pause<'_>) -> io::Result<()> {
        for (step, first) in free.chunks(STEP_PAGES).zip((0_u64..).step_by(STEP_PAGES)) {
            let begun = Instant::now();
            for (_is_free, page) in step.iter().zip(first..).filter(|(is_free, _page)| **is_free) {
                self.overwrite_page(file, page)?;
            }
            self.tracker.sync(file)?;
            if !pause(begun.elapsed()) {
                return Ok(());
            }
        }
        while let Some(checksummed) = self.checksummed.upgrade().filter(|file| file.has_unverified_parity()) {
            let begun = Instant::now();
            checksummed.scrub_step();
            if !pause(begun.elapsed()) {
                break;
            }
        }
        Ok(())
    }

    fn overwrite_page(&self, file: &dyn StorageBackend, page: u64) -> io::Result<()> {
        let written = self.tracker.written.lock();
        let offset = page * PAGE_BYTES as u64;
        if written.as_ref().is_none_or(|pages| pages.contains(&page)) || offset >= file.len()? {
            return Ok(());
        }
        let mut contents = BLANK_PAGE;
        let was_corrupt = self.corruption.is_set();
        match file.read(offset, &mut contents) {
            Ok(()) if contents == BLANK_PAGE => return Ok(()),
            Ok(()) => {}
            // A crash can leave a free page with a wrong checksum, which is not corruption of the data.
            Err(error) if error.kind() == io::ErrorKind::InvalidData => {
                if !was_corrupt {
                    self.corruption.clear();
                }
            }
            Err(error) => return Err(error),
        }
        file.write(offset, &BLANK_PAGE)
    }
}

fn failed(reason: &str) -> redb::Error {
    io::Error::other(format!("no page was overwritten: {reason}")).into()
}

fn unreadable() -> redb::Error {
    failed("the list of free pages is unreadable or includes a page that is in use")
}

/// Returns the id of the last durable transaction.
fn durable_transaction(file: &dyn StorageBackend, database: &Database) -> Result<u64, redb::Error> {
    // An open write transaction keeps other commits from replacing the header and the saved allocator.
    let writer = database.begin_write()?;
    let transaction = DurableCommit::read(file).ok_or_else(unreadable)?.transaction;
    writer.abort()?;
    Ok(transaction)
}

/// Returns which pages were free at a commit that began after this call, or none if `pause` ends the operation.
/// Also returns the oldest transaction whose released pages were not yet free.
fn find_free_pages(
    file: &dyn StorageBackend,
    database: &Database,
    pause: Pause<'_>,
) -> Result<(Vec<bool>, u64), redb::Error> {
    let earlier = durable_transaction(file, database)?;
    for _attempt in 0..ALLOCATOR_ATTEMPTS {
        let begun = Instant::now();
        // Keeps the commit's trees intact while they are checked, which takes too long to block other writers.
        let reader = database.begin_read()?;
        save_allocator(database)?;
        let writer = database.begin_write()?;
        let commit =
            DurableCommit::read(file).filter(|commit| commit.transaction > earlier).ok_or_else(unreadable)?;
        let system = commit.read_system_tables().ok_or_else(unreadable)?;
        writer.abort()?;
        let oldest_pending = system.oldest_pending;
        let free =
            if system.has_allocator { Some(commit.free_pages(system).ok_or_else(unreadable)?) } else { None };
        drop(reader);
        if !pause(begun.elapsed()) {
            return Ok((Vec::new(), 0));
        }
        if let Some(free) = free {
            return Ok((free, oldest_pending));
        }
    }
    Err(failed("the database did not save its list of free pages"))
}

#[cfg(test)]
mod power_failure_tests;

#[cfg(test)]
mod tests {
    use std::fs;
    use std::path::Path;

    use redb::{ReadableTable, ReadableTableMetadata};

    use super::*;
    use crate::store::{StoreOptions, open_overwritable_file};
    use crate::testing::{PowerSupply, SimulatedDisk};

    const TABLE: TableDefinition<'_, u64, &str> = TableDefinition::new("orders");
    const ROWS: u64 = 1_200;
    const SECRET: &str = "erased@example.org";

    /// Every third row has the secret. Some rows are larger than a page.
    fn value(row: u64, has_secret: bool) -> String {
        let text = if has_secret && row.is_multiple_of(3) { SECRET } else { "kept" };
        format!("{row}{}", text.repeat(if row.is_multiple_of(50) { 1_500 } else { 4 }))
    }

    fn write_rows(database: &Database, rows: impl Iterator<Item = u64>, has_secret: bool) {
        let write = database.begin_write().unwrap();
        let mut table = write.open_table(TABLE).unwrap();
        for row in rows {
            table.insert(row, value(row, has_secret).as_str()).unwrap();
        }
        drop(table);
        write.commit().unwrap();
    }

    fn assert_rows(read: &redb::ReadTransaction, count: u64, has_secret: bool) {
        let table = read.open_table(TABLE).unwrap();
        let rows: Vec<String> = table.iter().unwrap().map(|row| row.unwrap().1.value().to_owned()).collect();
        assert!(rows == (0..count).map(|row| value(row, has_secret)).collect::<Vec<_>>());
    }

    fn folder_has_secret(folder: &Path) -> bool {
        let mut files = fs::read_dir(folder).unwrap().map(|file| fs::read(file.unwrap().path()).unwrap());
        files.any(|bytes| String::from_utf8_lossy(&bytes).contains(SECRET))
    }

    #[test]
    fn replaced_rows_leave_the_files_but_not_an_open_snapshot() {
        for file in [DatabaseFile::Log, DatabaseFile::State, DatabaseFile::Feed] {
            let folder = tempfile::tempdir().unwrap();
            // Without a cache, every read comes from the file.
            let options = StoreOptions { cache_bytes: 0, ..StoreOptions::new(folder.path()) };
            let (mut database, overwriter) = open_overwritable_file(&options, file).unwrap();
            write_rows(&database, 0..ROWS, true);
            let snapshot = database.begin_read().unwrap();
            write_rows(&database, (0..ROWS).step_by(3), false);
            assert!(!overwriter.overwrite_free_pages(&database, &|_step| true).unwrap(), "{file}");
            assert_rows(&snapshot, ROWS, true);
            assert!(folder_has_secret(folder.path()), "{file}");
            drop(snapshot);

            rewrite_table(&database, TABLE, &|_step| true).unwrap();
            assert!(overwriter.overwrite_free_pages(&database, &|_step| true).unwrap(), "{file}");
            assert!(!folder_has_secret(folder.path()), "{file}");
            assert_rows(&database.begin_read().unwrap(), ROWS, false);
            assert!(database.check_integrity().unwrap(), "{file}");
        }
    }

    /// Adjacent keys with the secret differ only at their end, so the separators between them contain it. Leaves stay
    /// too full to merge.
    #[test]
    fn deleted_keys_do_not_remain_as_separators() {
        const INDEX: TableDefinition<'_, &[u8], &[u8]> = TableDefinition::new("index");
        let folder = tempfile::tempdir().unwrap();
        let (mut database, overwriter) =
            open_overwritable_file(&StoreOptions::new(folder.path()), DatabaseFile::State).unwrap();
        let key =
            |row: usize| format!("{:0200}{}{}", row / 5, if row % 5 < 2 { SECRET } else { "kept" }, row % 5);
        let write = database.begin_write().unwrap();
        let mut table = write.open_table(INDEX).unwrap();
        for row in 0..6_000 {
            table.insert(key(row).as_bytes(), vec![1_u8; row % 13 * 9].as_slice()).unwrap();
        }
        for row in (0..6_000).filter(|row| row % 5 < 2) {
            table.remove(key(row).as_bytes()).unwrap();
        }
        assert!(table.stats().unwrap().tree_height() >= 3);
        drop(table);
        write.commit().unwrap();

        // Reinserting the rows cleans the leaves, so only the separators keep the secret.
        let kept = || (0..6_000).filter(|row| row % 5 >= 2).map(key);
        let write = database.begin_write().unwrap();
        let mut table = write.open_table(INDEX).unwrap();
        for key in kept() {
            table.remove(key.as_bytes()).unwrap();
            table.insert(key.as_bytes(), b"value".as_slice()).unwrap();
        }
        drop(table);
        write.commit().unwrap();
        assert!(overwriter.overwrite_free_pages(&database, &|_step| true).unwrap());
        assert!(folder_has_secret(folder.path()));

        rewrite_table(&database, INDEX, &|_step| true).unwrap();
        assert!(overwriter.overwrite_free_pages(&database, &|_step| true).unwrap());
        assert!(!folder_has_secret(folder.path()));
        assert!(database.check_integrity().unwrap());
        let table = database.begin_read().unwrap().open_table(INDEX).unwrap();
        assert_eq!(table.len().unwrap(), 3_600);
        for key in kept() {
            assert_eq!(table.get(key.as_bytes()).unwrap().unwrap().value(), b"value");
        }
    }

    #[test]
    fn failed_sync_of_the_overwriter_fails_the_next_commit() {
        let folder = tempfile::tempdir().unwrap();
        let (database, overwriter) =
            open_overwritable_file(&StoreOptions::new(folder.path()), DatabaseFile::Log).unwrap();
        let failing = SimulatedDisk::new(Vec::new(), &PowerSupply::cut_at(0));
        assert!(overwriter.overwrite_pages(&failing, &[false], &|_step| true).is_err());
        assert!(save_allocator(&database).is_err());
    }

    #[test]
    fn pages_that_are_reused_in_the_meantime_are_not_overwritten() {
        let folder = tempfile::tempdir().unwrap();
        let options = StoreOptions { cache_bytes: 0, ..StoreOptions::new(folder.path()) };
        let (mut database, overwriter) = open_overwritable_file(&options, DatabaseFile::Log).unwrap();
        write_rows(&database, 0..ROWS, true);
        write_rows(&database, 0..ROWS, false);
        let file = overwriter.file.upgrade().unwrap();
        *overwriter.tracker.written.lock() = Some(BTreeSet::new());
        let (free, _oldest_pending) = find_free_pages(&*file, &database, &|_step| true).unwrap();
        write_rows(&database, ROWS..2 * ROWS, false);
        let is_reused = |page: &u64| free.get(*page as usize) == Some(&true);
        assert!(overwriter.tracker.written.lock().iter().flatten().any(is_reused));
        overwriter.overwrite_pages(&*file, &free, &|_step| true).unwrap();
        assert_rows(&database.begin_read().unwrap(), 2 * ROWS, false);
        assert!(database.check_integrity().unwrap());
    }
}
